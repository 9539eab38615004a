/* Fetches and prints the configuration of topics and brokers. */
#include "cli/admin/describe_configs.h"

#include <stdlib.h>
#include "admin/settings.h"
#include "base/assert.h"
#include "base/text.h"
#include "cli/table.h"
#include "config/config.h"
#include "config/hidden.h"
#include "meta/masking.h"

static const char *source_name(int8_t source)
{
    static const char *const names[] = {"unknown",         "topic",          "dynamic broker",
                                        "dynamic default", "static broker",  "default",
                                        "dynamic logger",  "client metrics", "group"};
    return source >= 0 && source < (int8_t)RW_COUNT(names) ? names[source] : "unknown";
}

static const char *type_name(int8_t type)
{
    static const char *const names[] = {"-",    "boolean", "string", "int",   "short",
                                        "long", "double",  "list",   "class", "password"};
    return type >= 0 && type < (int8_t)RW_COUNT(names) ? names[type] : "-";
}

/* What it would be if nobody had set it, or the key that it would come from, whose unit may be
 * another. False: not known. */
static bool add_default(struct rw_buf *out, const struct rw_describe_configs_response_config *c)
{
    const struct rw_describe_configs_response_synonym *last = NULL;
    for (int32_t i = 0; i < c->n_synonyms; i++)
        if (c->synonyms[i].source == RW_SOURCE_DEFAULT)
            last = &c->synonyms[i];
    if (!last && (c->config_source != RW_SOURCE_DEFAULT || c->is_sensitive))
        return false;
    if (last && !rw_str_eq(last->name, c->name))
        rw_buf_printf(out, "%.*s=", last->name.n, last->name.p);
    struct rw_str value = last ? last->value : c->value;
    rw_buf_add(out, value.p, value.n > 0 ? (size_t)value.n : 0);
    return true;
}

/* Brokers list them only when they are named, because Kafka 4 removed them; our JSON always has
 * them. */
static struct rw_str removed_keys[][3] = {
    {RW_STR_LIT("message.downconversion.enable"), RW_STR_LIT("message.format.version"),
     RW_STR_LIT("message.timestamp.difference.max.ms")},
    {RW_STR_LIT("auto.include.jmx.reporter"), RW_STR_LIT("zookeeper.connect"),
     RW_STR_LIT("zookeeper.connection.timeout.ms")}};

static bool is_removed(int8_t type, struct rw_str name)
{
    for (size_t i = 0; i < RW_COUNT(*removed_keys); i++)
        if (rw_str_eq(name, removed_keys[type == RW_RESOURCE_BROKER][i]))
            return true;
    return false;
}

/* Scripts compare and copy a topic's "configs", so keys that it never had go in another member. */
static bool is_listed_apart(int8_t type, const struct rw_describe_configs_response_config *c)
{
    return type == RW_RESOURCE_TOPIC && rw_config_is_hidden(type, c->name) &&
           !is_removed(type, c->name) && !(rw_key_is_mask(c->name) && c->value.n > 0);
}

static void add_json(struct rw_json *j, const struct rw_describe_configs_response_resource *m,
                     const char *only, bool apart)
{
    struct rw_buf fallback;
    rw_buf_init(&fallback);
    rw_json_object(j, apart ? "hidden_configs" : "configs");
    for (int32_t i = 0; i < m->n_configs; i++) {
        const struct rw_describe_configs_response_config *c = &m->configs[i];
        char name[256];
        if ((only && !rw_str_is(c->name, only)) || is_listed_apart(m->resource_type, c) != apart)
            continue;
        snprintf(name, sizeof(name), "%.*s", c->name.n, c->name.p);
        rw_json_object(j, name);
        rw_json_str(j, "value", c->value.n < 0 ? RW_STR_LIT("") : c->value); /* always a string */
        rw_json_cstr(j, "source", source_name(c->config_source));
        rw_json_bool(j, "read_only", c->read_only);
        rw_json_bool(j, "sensitive", c->is_sensitive);
        rw_json_cstr(j, "type", type_name(c->config_type));
        rw_buf_clear(&fallback);
        bool known = add_default(&fallback, c);
        rw_json_cstr(j, "default", known ? rw_buf_cstr(&fallback) : NULL);
        rw_json_end(j);
    }
    rw_json_end(j);
    rw_buf_deinit(&fallback);
}

static void add_text(struct rw_cli *cli, const struct rw_describe_configs_response_resource *m,
                     const char *only, bool wide)
{
    static const char *const names[] = {"KEY", "VALUE", "SOURCE", NULL};
    static const char *const all[] = {"KEY",  "VALUE",     "SOURCE", "DEFAULT",
                                      "TYPE", "READ-ONLY", NULL};
    struct rw_table t;
    struct rw_buf fallback;
    rw_buf_init(&fallback);
    rw_table_init(&t, wide ? all : names);
    for (int32_t i = 0; i < m->n_configs; i++) {
        const struct rw_describe_configs_response_config *c = &m->configs[i];
        if (only && !rw_str_is(c->name, only))
            continue;
        rw_table_cell_n(&t, c->name.p, c->name.n);
        if (c->is_sensitive)
            rw_table_cell(&t, "(hidden)");
        else
            rw_table_cell_n(&t, c->value.p, c->value.n);
        rw_table_cell(&t, "%s", source_name(c->config_source));
        if (!wide)
            continue;
        rw_buf_clear(&fallback);
        if (add_default(&fallback, c))
            rw_table_cell_n(&t, rw_buf_cstr(&fallback), (int32_t)fallback.n);
        else
            rw_table_cell(&t, "-");
        rw_table_cell(&t, "%s", type_name(c->config_type));
        rw_table_cell(&t, "%s", c->read_only ? "yes" : "-");
    }
    rw_cli_print_table(cli, &t);
    rw_table_deinit(&t);
    rw_buf_deinit(&fallback);
}

static int by_name(const void *a, const void *b)
{
    struct rw_str x = ((const struct rw_describe_configs_response_config *)a)->name;
    struct rw_str y = ((const struct rw_describe_configs_response_config *)b)->name;
    return rw_text_compare(x, y);
}

/* Hidden keys have to be named too; they are shown where they are set. */
static void query_hidden_keys(struct rw_resource of, struct rw_arena *arena,
                              struct rw_settings_query *ret_query)
{
    size_t n_keys;
    const struct rw_config_key *keys = rw_config_table(&n_keys);
    struct rw_settings_query query = {of, rw_arena_array(arena, n_keys, sizeof(*query.keys)), 0};
    for (size_t i = 0; i < n_keys; i++)
        if (rw_config_is_hidden(of.type, rw_str(keys[i].name)))
            query.keys[query.n_keys++] = rw_str(keys[i].name);
    *ret_query = query;
}

static void join(struct rw_describe_configs_response_resource *r,
                 const struct rw_describe_configs_response_resource *more, bool is_json,
                 struct rw_arena *arena)
{
    struct rw_describe_configs_response_config *all =
        rw_arena_array(arena, (size_t)(r->n_configs + more->n_configs) + 1, sizeof(*all));
    int32_t n = 0;
    for (int32_t i = 0; i < r->n_configs + more->n_configs; i++) {
        all[n] = i < r->n_configs ? r->configs[i] : more->configs[i - r->n_configs];
        bool is_new = true; /* the first response may list it already */
        for (int32_t k = 0; i >= r->n_configs && k < r->n_configs; k++)
            is_new &= !rw_str_eq(all[k].name, all[n].name);
        n += is_new && (i < r->n_configs || all[n].config_source == RW_SOURCE_TOPIC ||
                        (is_json && is_removed(r->resource_type, all[n].name)));
    }
    r->configs = all;
    r->n_configs = n;
}

int rw_cli_configs(struct rw_cli_client *client, int8_t type, const char *name, const char *only,
                   bool wide, struct rw_json *j)
{
    const struct rw_resource of = {type, rw_str(name)};
    struct rw_str key = rw_str(only);
    struct rw_settings_query queries[3] = {{of, only ? &key : NULL, 1}};
    int32_t n = 1;
    struct rw_arena arena;
    void *response;
    rw_arena_init(&arena, 0);
    if (j && type != RW_RESOURCE_GROUP && !only)
        queries[n++] = (struct rw_settings_query){of, removed_keys[type == RW_RESOURCE_BROKER],
                                                  RW_COUNT(*removed_keys)};
    if (type == RW_RESOURCE_TOPIC && !only)
        query_hidden_keys(of, &arena, &queries[n++]);
    const struct rw_admin_request request =
        rw_build_describe_settings(&arena, queries, n, wide || j ? RW_WITH_SYNONYMS : 0);
    int32_t node = type == RW_RESOURCE_BROKER ? (int32_t)strtol(name, NULL, 10) : RW_ANY_NODE;
    int rc = rw_admin_ask(&client->admin, node, request, &response);
    const struct rw_describe_configs_response *m = rc == RW_OK ? response : NULL;
    struct rw_describe_configs_response_resource *r = m && m->n_results > 0 ? &m->results[0] : NULL;
    if (rc == RW_OK && !r)
        rc = rw_client_fail(&client->err, RW_E_CORRUPT,
                            "the broker's response contains no configuration");
    if (r && r->error_code != 0)
        rc = rw_client_fail_kafka(&client->err, r->error_code, r->error_message.p,
                                  r->error_message.n, "configuration");
    for (int32_t i = 1; rc == RW_OK && i < m->n_results; i++)
        join(r, &m->results[i], j != NULL, &arena);
    for (int32_t i = 0; rc == RW_OK && type != RW_RESOURCE_BROKER && i < r->n_configs; i++)
        r->configs[i].read_only = false; /* the mark is only for MirrorMaker's sake */
    bool found = !only;
    for (int32_t i = 0; rc == RW_OK && i < r->n_configs; i++)
        found |= only && rw_str_is(r->configs[i].name, only);
    if (rc == RW_OK && !found)
        rc = rw_client_fail(&client->err, RW_E_NOT_FOUND, "there is no configuration key \"%s\"",
                            only);
    if (rc == RW_OK && r->n_configs > 1)
        qsort(r->configs, (size_t)r->n_configs, sizeof(*r->configs), by_name);
    if (rc == RW_OK && j)
        add_json(j, r, only, false);
    else if (rc == RW_OK)
        add_text(client->cli, r, only, wide);
    if (rc == RW_OK && j && type == RW_RESOURCE_TOPIC)
        add_json(j, r, only, true);
    rw_arena_deinit(&arena);
    return rc;
}
