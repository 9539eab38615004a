/*
 * DescribeConfigs for topics, groups, brokers and loggers, from the one table of keys: every key,
 * its effective value, where it comes from and what it would be otherwise (synonyms). A default is
 * reported as DEFAULT_CONFIG even when a broker key stands behind it; only what somebody set is
 * reported as set.
 */
#include <stdio.h>
#include <string.h>
#include "base/assert.h"
#include "broker/api/logger_levels.h"
#include "broker/api/scram_keys.h"
#include "config/hidden.h"
#include "meta/group_configs.h"
#include "wire/backup.h"

/* What a topic or a group has set for itself. */
struct own_settings {
    enum rw_config_scope scope;
    const struct rw_pair *configs;
    size_t n_configs;
    bool has_default_isr_of_2;
};

typedef struct rw_describe_configs_response_resource resource_out;
typedef struct rw_describe_configs_response_config config_out;
typedef struct rw_describe_configs_response_synonym synonym_out;

/* Null and none at all both ask for everything, as in Kafka. For keys that Kafka 4 does not know,
 * see config/hidden.h. */
static bool is_asked(const struct rw_describe_configs_request_resource *in, const char *name,
                     unsigned flags)
{
    if (in->n_configuration_keys <= 0)
        return !(flags & RW_CONFIG_UNLISTED);
    const struct rw_str key = rw_str(name);
    for (int32_t i = 0; i < in->n_configuration_keys; i++)
        if (rw_str_eq(in->configuration_keys[i], key))
            return true;
    return false;
}

bool rw_api_topic_value(const struct rw_request *req, struct rw_arena *arena,
                        const struct rw_config_key *key, const struct rw_pair *own, size_t n_own,
                        bool has_default_isr_of_2, struct rw_str *ret_value,
                        enum rw_config_source *ret_source)
{
    struct rw_buf buf;
    rw_buf_init(&buf);
    const char *text = rw_topic_config_value(req->shard->config, key, own, n_own, &buf, ret_source);
    if (has_default_isr_of_2 && *ret_source == RW_SOURCE_DEFAULT &&
        strcmp(key->name, "min.insync.replicas") == 0)
        text = "2";
    bool fine = !buf.failed;
    if (fine && text)
        *ret_value = rw_arena_str(arena, text);
    fine &= !text || ret_value->n >= 0;
    rw_buf_deinit(&buf);
    return fine;
}

/* In this order they win. */
static const enum rw_config_source sources[] = {RW_SOURCE_DYNAMIC_BROKER,
                                                RW_SOURCE_DYNAMIC_DEFAULT_BROKER,
                                                RW_SOURCE_STATIC_BROKER, RW_SOURCE_DEFAULT};

/* Gathered here and kept in their number: one request asks for the keys of thousands of topics. */
struct synonyms {
    synonym_out rows[(RW_SYNONYMS_MAX + 1) * RW_COUNT(sources) + 1];
    int32_t n;
};

static void add_synonym(struct synonyms *list, const char *name, struct rw_str value,
                        enum rw_config_source source)
{
    synonym_out *s = &list->rows[list->n++];
    rw_describe_configs_response_synonym_init(s);
    s->name = rw_str(name);
    s->value = value;
    s->source = (int8_t)source;
}

static bool keep_synonyms(struct rw_request *req, const struct synonyms *list, config_out *c)
{
    if (list->n == 0)
        return true;
    c->synonyms = rw_arena_array(&req->arena, (size_t)list->n, sizeof(*c->synonyms));
    if (!c->synonyms)
        return false;
    memcpy(c->synonyms, list->rows, (size_t)list->n * sizeof(*c->synonyms));
    c->n_synonyms = list->n;
    return true;
}

/* What the sources say of a broker's key and of those behind it (`own` NULL: only those), strongest
 * first. False: no memory. */
static bool add_layers(struct rw_request *req, const struct rw_config_key *key,
                       const struct rw_config_key *own, struct synonyms *list)
{
    for (size_t s = 0; s < RW_COUNT(sources); s++)
        for (size_t i = 0; i <= RW_SYNONYMS_MAX; i++) {
            const struct rw_config_key *other = own;
            if (i > 0 && !key->synonyms[i - 1].name)
                break;
            if (i > 0)
                other = rw_config_find(RW_SCOPE_BROKER, rw_str(key->synonyms[i - 1].name));
            const char *text =
                other ? rw_config_layer(req->shard->config, other, sources[s]) : NULL;
            if (!text)
                continue;
            /* The configuration may be another one when the answer is encoded. */
            struct rw_str value = RW_STR_NULL;
            if (other->type != RW_CONFIG_PASSWORD) {
                value = rw_arena_str(&req->arena, text);
                if (value.n < 0)
                    return false;
            }
            add_synonym(list, other->name, value, sources[s]);
        }
    return true;
}

static void fill_common(struct rw_request *req, const struct rw_config_key *key, config_out *c)
{
    const struct rw_describe_configs_request *in = req->in;
    c->name = rw_str(key->name);
    c->value = RW_STR_NULL;
    c->is_sensitive = key->type == RW_CONFIG_PASSWORD;
    c->config_type = (int8_t)key->type;
    c->documentation = in->include_documentation ? rw_str(key->doc) : RW_STR_NULL;
}

static bool add_scoped_config(struct rw_request *req, const struct rw_config_key *key,
                              const struct own_settings *own, config_out *c)
{
    const struct rw_describe_configs_request *in = req->in;
    enum rw_config_source source;
    struct synonyms list = {.n = 0};
    fill_common(req, key, c);
    if (!rw_api_topic_value(req, &req->arena, key, own->configs, own->n_configs,
                            own->has_default_isr_of_2, &c->value, &source))
        return false;
    c->config_source = (int8_t)source;
    if (source == RW_SOURCE_TOPIC && own->scope == RW_SCOPE_GROUP)
        c->config_source = RW_SOURCE_GROUP;
    if (!in->include_synonyms)
        return true;
    if (source == RW_SOURCE_TOPIC)
        add_synonym(&list, key->name, c->value, (enum rw_config_source)c->config_source);
    if (key->synonyms[0].name && !add_layers(req, key, NULL, &list))
        return false;
    if (source == RW_SOURCE_DEFAULT && list.n == 1 && key->synonyms[0].factor == 1)
        list.rows[0].value = c->value; /* the topic may have a default of its own */
    if (!key->synonyms[0].name && key->fallback)
        add_synonym(&list, key->name, rw_str(key->fallback), RW_SOURCE_DEFAULT);
    return keep_synonyms(req, &list, c);
}

/* all: what was set for all brokers, and nothing else. */
static bool add_broker_config(struct rw_request *req, const struct rw_config_key *key, bool all,
                              config_out *c)
{
    const struct rw_describe_configs_request *in = req->in;
    const struct rw_config *config = req->shard->config;
    enum rw_config_source source = RW_SOURCE_DYNAMIC_DEFAULT_BROKER;
    struct synonyms list = {.n = 0};
    fill_common(req, key, c);
    const char *value =
        all ? rw_config_layer(config, key, source) : rw_config_value(config, key, &source);
    /* Debezium and others create their topics with this number. */
    if (source == RW_SOURCE_DEFAULT && strcmp(key->name, "default.replication.factor") == 0 &&
        rw_api_meta(req)->n_brokers < 3)
        value = rw_api_meta(req)->n_brokers == 2 ? "2" : "1";
    if (value && !c->is_sensitive) {
        c->value = rw_arena_str(&req->arena, value);
        if (c->value.n < 0)
            return false;
    }
    c->config_source = (int8_t)source;
    c->read_only = !(key->flags & RW_CONFIG_DYNAMIC);
    if (!in->include_synonyms)
        return true;
    if (all)
        add_synonym(&list, key->name, c->value, source);
    else if (!add_layers(req, key, key, &list))
        return false;
    return keep_synonyms(req, &list, c);
}

/* What was set although the table does not have it: of single listeners, and of plugins, whose
 * values may be secrets for all we know. */
static bool add_foreign_configs(struct rw_request *req,
                                const struct rw_describe_configs_request_resource *in,
                                const struct rw_meta_broker_configs *set, resource_out *out)
{
    for (size_t i = 0; set && i < set->n_configs; i++) {
        const struct rw_config_key *key = rw_config_of_listener(set->configs[i].name);
        const char *name = rw_arena_cstr(&req->arena, set->configs[i].name);
        const char *value = rw_arena_cstr(&req->arena, set->configs[i].value);
        if (!name || !value)
            return false;
        if (rw_config_find(RW_SCOPE_BROKER, set->configs[i].name) || !is_asked(in, name, 0))
            continue;
        config_out *c = &out->configs[out->n_configs++];
        rw_describe_configs_response_config_init(c);
        c->name = rw_str(name);
        c->is_sensitive = rw_config_may_be_secret(c->name);
        c->read_only = rw_config_is_returned_read_only(RW_RESOURCE_BROKER, c->name);
        c->value = c->is_sensitive ? RW_STR_NULL : rw_str(value);
        c->config_type = key ? (int8_t)key->type : 0;
        c->config_source = set->id == RW_META_ALL_BROKERS ? RW_SOURCE_DYNAMIC_DEFAULT_BROKER
                                                          : RW_SOURCE_DYNAMIC_BROKER;
    }
    return true;
}

/* Those of single listeners that the broker's sources have, and that nothing set since hides. */
static void add_listeners_configs(struct rw_request *req,
                                  const struct rw_describe_configs_request_resource *in,
                                  resource_out *out)
{
    const struct rw_listener_setting *s = NULL;
    while ((s = rw_config_next_of_listeners(req->shard->config, s))) {
        if (!s->origin || !is_asked(in, s->name, 0))
            continue;
        config_out *c = &out->configs[out->n_configs++];
        rw_describe_configs_response_config_init(c);
        fill_common(req, s->key, c);
        c->name = rw_str(s->name);
        c->value = c->is_sensitive ? RW_STR_NULL : rw_str(s->text);
        c->config_source = RW_SOURCE_STATIC_BROKER;
    }
}

static size_t count_listeners_configs(const struct rw_config *config)
{
    size_t n = 0;
    for (const struct rw_listener_setting *s = NULL; (s = rw_config_next_of_listeners(config, s));)
        n++;
    return n;
}

static bool add_broker_configs(struct rw_request *req,
                               const struct rw_describe_configs_request_resource *in,
                               resource_out *out)
{
    size_t n_keys;
    const struct rw_config_key *keys = rw_config_table(&n_keys);
    bool all = in->resource_name.n == 0;
    const struct rw_meta_broker_configs *set = rw_meta_broker_configs(
        rw_api_meta(req), all ? RW_META_ALL_BROKERS : rw_api_config(req)->node_id);
    const size_t n_more =
        (set ? set->n_configs : 0) + count_listeners_configs(req->shard->broker->config);
    out->configs = rw_arena_array(&req->arena, n_keys + n_more, sizeof(*out->configs));
    if (!out->configs)
        return false;
    for (size_t i = 0; i < n_keys; i++) {
        if (keys[i].scope != RW_SCOPE_BROKER || !is_asked(in, keys[i].name, keys[i].flags))
            continue;
        if (all && !rw_config_layer(req->shard->config, &keys[i], RW_SOURCE_DYNAMIC_DEFAULT_BROKER))
            continue;
        config_out *c = &out->configs[out->n_configs++];
        rw_describe_configs_response_config_init(c);
        if (!add_broker_config(req, &keys[i], all, c))
            return false;
    }
    if (!all)
        add_listeners_configs(req, in, out);
    return add_foreign_configs(req, in, set, out);
}

static bool is_shown(const struct rw_describe_configs_request_resource *in,
                     const struct own_settings *own, const struct rw_config_key *key)
{
    bool is_set = false;
    if (key->scope != own->scope)
        return false;
    for (size_t i = 0; key->flags & RW_CONFIG_UNLISTED && i < own->n_configs; i++)
        is_set |= rw_str_is(own->configs[i].name, key->name);
    const bool is_listed =
        is_set && (!rw_config_is_hidden(in->resource_type, rw_str(key->name)) ||
                   rw_config_is_returned_read_only(in->resource_type, rw_str(key->name)));
    return is_asked(in, key->name, is_listed ? 0 : key->flags);
}

static bool add_scoped_configs(struct rw_request *req,
                               const struct rw_describe_configs_request_resource *in,
                               const struct own_settings *own, resource_out *out)
{
    size_t n_keys;
    const struct rw_config_key *keys = rw_config_table(&n_keys);
    size_t n_asked = 0;
    for (size_t i = 0; i < n_keys; i++)
        n_asked += is_shown(in, own, &keys[i]);
    out->configs = rw_arena_array(&req->arena, n_asked + 1, sizeof(*out->configs));
    if (!out->configs)
        return false;
    for (size_t i = 0; i < n_keys; i++) {
        if (!is_shown(in, own, &keys[i]))
            continue;
        config_out *c = &out->configs[out->n_configs++];
        rw_describe_configs_response_config_init(c);
        if (!add_scoped_config(req, &keys[i], own, c))
            return false;
        c->read_only = in->n_configuration_keys <= 0 && keys[i].flags & RW_CONFIG_UNLISTED &&
                       rw_config_is_returned_read_only(in->resource_type, c->name);
    }
    return true;
}

static bool add_loggers(struct rw_request *req,
                        const struct rw_describe_configs_request_resource *in, resource_out *out)
{
    if (!rw_logger_levels_describe(req, out))
        return false;
    int32_t n = 0;
    for (int32_t i = 0; i < out->n_configs; i++)
        if (is_asked(in, out->configs[i].name.p, 0))
            out->configs[n++] = out->configs[i];
    out->n_configs = n;
    return true;
}

static void refuse(resource_out *out, int16_t error, const char *why)
{
    out->error_code = error;
    out->error_message = rw_str(why);
}

static bool is_this_broker(const struct rw_request *req, struct rw_str name)
{
    char id[16];
    (void)snprintf(id, sizeof(id), "%d", rw_api_config(req)->node_id);
    return rw_str_is(name, id);
}

/* What remains is enough for any one resource, and for the rest of the request's way. */
static bool is_near_limit(const struct rw_request *req)
{
    enum { RESERVE_BYTES = 4 << 20 };
    return req->arena.limit > 0 && req->arena.used + RESERVE_BYTES > req->arena.limit;
}

static bool describe(struct rw_request *req, const struct rw_describe_configs_request_resource *in,
                     resource_out *out)
{
    const struct rw_meta_topic *t = NULL;
    rw_describe_configs_response_resource_init(out);
    out->error_message = RW_STR_NULL;
    out->resource_type = in->resource_type;
    out->resource_name = in->resource_name;
    if (is_near_limit(req)) {
        refuse(out, RW_KERR_INVALID_REQUEST, "The response is too large: describe fewer resources");
        return true;
    }
    if (in->resource_type == RW_API_RESOURCE_TOPIC) {
        t = rw_meta_topic(rw_api_meta(req), in->resource_name);
        if (t)
            return add_scoped_configs(req, in,
                                      &(struct own_settings){RW_SCOPE_TOPIC, t->configs,
                                                             t->n_configs, t->has_default_isr_of_2},
                                      out);
        if (rw_topic_name_problem(in->resource_name))
            refuse(out, RW_KERR_INVALID_TOPIC_EXCEPTION, rw_topic_name_problem(in->resource_name));
        else
            refuse(out, RW_KERR_UNKNOWN_TOPIC_OR_PARTITION, "This topic does not exist");
        return true;
    }
    if (in->resource_type == RW_API_RESOURCE_GROUP && in->resource_name.n > 0) {
        const struct rw_meta_group_configs *g =
            rw_meta_group_configs(rw_api_meta(req), in->resource_name);
        const struct own_settings own = {RW_SCOPE_GROUP, g ? g->configs : NULL,
                                         .n_configs = g ? g->n_configs : 0};
        return add_scoped_configs(req, in, &own, out);
    }
    if (in->resource_type == RW_RESOURCE_SCRAM_KEYS)
        return rw_api_describe_scram_keys(req, out);
    if (in->resource_type != RW_API_RESOURCE_BROKER &&
        in->resource_type != RW_API_RESOURCE_LOGGERS) {
        refuse(out, RW_KERR_INVALID_REQUEST,
               "Configurations are those of topics, named groups and brokers");
        return true;
    }
    if (in->resource_type == RW_API_RESOURCE_BROKER && in->resource_name.n == 0)
        return add_broker_configs(req, in, out);
    if (!is_this_broker(req, in->resource_name)) {
        refuse(out, RW_KERR_INVALID_REQUEST, "This broker has another id: ask that one itself");
        return true;
    }
    return in->resource_type == RW_API_RESOURCE_BROKER ? add_broker_configs(req, in, out)
                                                       : add_loggers(req, in, out);
}

void rw_handle_describe_configs(struct rw_request *req)
{
    const struct rw_describe_configs_request *in = req->in;
    struct rw_describe_configs_response *out = req->out;
    out->results = rw_arena_array(&req->arena, (size_t)in->n_resources + 1, sizeof(*out->results));
    bool fine = out->results != NULL;
    for (int32_t i = 0; fine && i < in->n_resources; i++)
        fine = describe(req, &in->resources[i], &out->results[out->n_results++]);
    if (fine)
        rw_request_done(req);
    else
        rw_api_no_memory(req);
}
