/* See fetch.h. Secrets, internal topics and Rollway's own state never become items. */
#include "cli/declared/fetch.h"

#include "admin/access.h"
#include "admin/topics.h"
#include "alert/document.h"
#include "base/bisect.h"
#include "base/order.h"
#include "cli/access/acls.h"
#include "cli/access/limits.h"
#include "cli/access/quotas.h"
#include "client/admin/configure.h"
#include "config/config.h"
#include "config/hidden.h"
#include "meta/alerts.h"
#include "meta/decide.h"
#include "meta/schemas.h"

enum { SETTINGS_AT_ONCE = 200 };

struct fetch {
    struct rw_admin *admin;
    const struct rw_selection *wanted;
    struct rw_items *all;
};

/* Takes the last item back unless it is wanted. */
static bool keep_if_wanted(struct fetch *f)
{
    const struct rw_item *item = &f->all->at[f->all->n - 1];
    const struct rw_items *named = f->wanted->named;
    const size_t n = named ? named->n : 0;
    const size_t at = RW_BISECT(i, n, rw_item_compare(&named->at[i], item) < 0);
    const bool is_wanted = f->wanted->is_all || rw_item_matches(item, f->wanted->patterns) ||
                           (at < n && rw_item_compare(&named->at[at], item) == 0);
    f->all->n -= !is_wanted;
    return is_wanted;
}

/* ---- settings ---- */

static bool is_declarable(const struct rw_describe_configs_response_config *c)
{
    return !c->is_sensitive && c->value.n >= 0 && !rw_config_is_state(c->name) &&
           !rw_key_is_limits(c->name);
}

static int fetch_settings(struct fetch *f)
{
    const struct rw_describe_configs_response_resource *m;
    const int rc = rw_admin_settings_of_all(f->admin, RW_ANY_NODE, f->all->arena, &m);
    for (int32_t i = 0; !rc && i < m->n_configs; i++) {
        const struct rw_describe_configs_response_config *c = &m->configs[i];
        if (!is_declarable(c) || rw_config_may_be_secret(c->name))
            continue;
        rw_item_add_value(f->all, rw_items_add(f->all, RW_SECTION_SETTINGS, c->name), c->name,
                          c->value);
        keep_if_wanted(f);
    }
    return rc;
}

static int fetch_limits(struct fetch *f)
{
    struct rw_limit_set set = {0};
    const int rc = rw_cli_limits_ask(f->admin, f->all->arena, &set);
    for (size_t i = 0; !rc && i < set.n; i++) {
        struct rw_item *item =
            rw_items_add(f->all, RW_SECTION_LIMITS, rw_limits_pattern(&set.at[i]));
        rw_item_add_limits(f->all, item, set.at[i].of);
        keep_if_wanted(f);
    }
    return rc;
}

/* ---- topics and groups ---- */

static void take_own_settings(struct fetch *f, struct rw_item *items, int32_t n,
                              const struct rw_describe_configs_response_resource *m)
{
    struct rw_item *item = items;
    while (item < items + n && !rw_str_eq(item->name, m->resource_name)) /* Kafka may reorder */
        item++;
    for (int32_t i = 0; item < items + n && i < m->n_configs; i++) {
        const struct rw_describe_configs_response_config *c = &m->configs[i];
        if ((c->config_source == RW_SOURCE_TOPIC || c->config_source == RW_SOURCE_GROUP) &&
            is_declarable(c))
            rw_item_add_value(f->all, item, c->name, c->value);
    }
}

/* Every key is named, because only then do all broker versions return Rollway's own. */
static struct rw_settings_query query_all_keys(int8_t type, struct rw_arena *arena)
{
    size_t n;
    const struct rw_config_key *keys = rw_config_table(&n);
    struct rw_settings_query q = {.of.type = type,
                                  .keys = rw_arena_array(arena, n, sizeof(*q.keys))};
    for (size_t i = 0; i < n; i++)
        if (keys[i].scope == (type == RW_RESOURCE_TOPIC ? RW_SCOPE_TOPIC : RW_SCOPE_GROUP))
            q.keys[q.n_keys++] = rw_str(keys[i].name);
    return q;
}

/* Of the items from `first` on. */
static int fetch_own_settings(struct fetch *f, int8_t type, size_t first)
{
    struct rw_settings_query queries[SETTINGS_AT_ONCE];
    const struct rw_settings_query like = query_all_keys(type, f->all->arena);
    int rc = RW_OK;
    for (size_t at = first; !rc && at < f->all->n; at += SETTINGS_AT_ONCE) {
        const int32_t n = (int32_t)rw_min((int64_t)(f->all->n - at), SETTINGS_AT_ONCE);
        struct rw_arena scratch = {0};
        void *response = NULL;
        for (int32_t i = 0; i < n; i++) {
            queries[i] = like;
            queries[i].of.name = f->all->at[at + (size_t)i].name;
        }
        rc = rw_admin_demand(f->admin, RW_ANY_NODE,
                             rw_build_describe_settings(&scratch, queries, n, 0), "the settings",
                             &response);
        const struct rw_describe_configs_response *m = response;
        for (int32_t i = 0; !rc && i < m->n_results; i++)
            take_own_settings(f, &f->all->at[at], n, &m->results[i]);
        rw_arena_deinit(&scratch);
    }
    return rc;
}

static int fetch_topics(struct fetch *f)
{
    struct rw_cluster *c = f->admin->cluster;
    const size_t first = f->all->n;
    const int rc = rw_cluster_refresh(c, NULL, -1, false, f->admin->err);
    for (int i = 0; !rc && i < c->n_topics; i++) {
        const struct rw_topic *t = c->topics[i];
        if (t->n_partitions == 0 || t->internal || rw_topic_is_internal(rw_str(t->name)) ||
            strcmp(t->name, RW_SCHEMAS_TOPIC) == 0)
            continue;
        struct rw_item *item = rw_items_add(f->all, RW_SECTION_TOPICS, rw_str(t->name));
        item->topic.partitions = t->n_partitions;
        item->topic.replicas = INT32_MAX;
        for (int32_t k = 0; k < t->n_partitions; k++) /* one that is being reassigned has more */
            item->topic.replicas =
                (int32_t)rw_min(item->topic.replicas, t->partitions[k].n_replicas);
        keep_if_wanted(f);
    }
    return rc ? rc : fetch_own_settings(f, RW_RESOURCE_TOPIC, first);
}

/* A group is an item only while it has settings. */
static int fetch_groups(struct fetch *f)
{
    const size_t first = f->all->n;
    size_t kept = first;
    void *response = NULL;
    int rc = rw_admin_demand(f->admin, RW_ANY_NODE,
                             rw_build_list_resources(f->all->arena, RW_RESOURCE_GROUP),
                             "the groups with settings", &response);
    const struct rw_list_config_resources_response *m = response;
    for (int32_t i = 0; !rc && i < m->n_config_resources; i++) {
        rw_items_add(f->all, RW_SECTION_GROUPS, m->config_resources[i].resource_name);
        keep_if_wanted(f);
    }
    rc = rc ? rc : fetch_own_settings(f, RW_RESOURCE_GROUP, first);
    for (size_t i = first; i < f->all->n; i++)
        if (f->all->at[i].values.n > 0)
            f->all->at[kept++] = f->all->at[i];
    f->all->n = kept;
    return rc;
}

/* ---- quotas and ACLs ---- */

static int fetch_quotas(struct fetch *f)
{
    void *response = NULL;
    const int rc = rw_admin_demand(f->admin, RW_ANY_NODE, rw_build_describe_quotas(f->all->arena),
                                   "the quotas", &response);
    const struct rw_describe_client_quotas_response *m = response;
    for (int32_t i = 0; !rc && i < m->n_entries; i++) {
        const struct rw_describe_client_quotas_response_entry *e = &m->entries[i];
        struct rw_str whose[RW_QUOTA_PARTS];
        for (int part = 0; part < RW_QUOTA_PARTS; part++)
            whose[part] = rw_cli_quota_name(e, part);
        struct rw_item *item = rw_items_add_quota(f->all, whose);
        for (int32_t k = 0; k < e->n_values; k++)
            rw_item_add_rate(f->all, item, e->values[k].key, e->values[k].value);
        keep_if_wanted(f);
    }
    return rc;
}

static bool names_acls(const struct rw_selection *wanted)
{
    for (size_t i = 0; wanted->named && i < wanted->named->n; i++)
        if (wanted->named->at[i].section == RW_SECTION_ACLS)
            return true;
    return false;
}

/* A cluster without an authorizer has none, and cannot be given any. */
static int fetch_acls(struct fetch *f)
{
    struct rw_acls set = {0};
    const struct rw_acl_entry *entry;
    const int rc = rw_cli_acls_ask(f->admin, f->all->arena, &RW_ACL_FILTER_ALL, &set);
    for (size_t at = 0; (entry = rw_map_next(&set.by_id, &at));) {
        rw_items_add_acl(f->all, &entry->acl);
        keep_if_wanted(f);
    }
    rw_acls_deinit(&set);
    return rc && f->admin->err->kafka == RW_KERR_SECURITY_DISABLED && !names_acls(f->wanted) ? RW_OK
                                                                                             : rc;
}

/* ---- alert rules ---- */

/* The ruler's list maps each namespace to its groups, and may have more keys than the parser takes.
 * So each namespace becomes a document: only its name begins a line with none of these marks. */
static int parse_namespaces(struct rw_str list, struct rw_arena *arena,
                            struct rw_yaml *ret_documents, struct rw_err *ret_err)
{
    struct rw_buf text = {0};
    while (list.n > 0) {
        const struct rw_str line = rw_text_cut(&list, '\n');
        const bool is_name = line.n > 0 && !rw_text_is_among(line.p[0], " -:.");
        rw_buf_printf(&text, "%s%.*s\n", is_name ? "---\n" : "", line.n, line.p);
    }
    const int rc = rw_yaml_read(rw_slice(text.p, text.n), arena, ret_documents, ret_err);
    rw_buf_deinit(&text);
    return rc;
}

static int take_rules(struct fetch *f, struct rw_str list, struct rw_err *ret_err)
{
    struct rw_yaml documents = {0};
    int rc = parse_namespaces(list, f->all->arena, &documents, ret_err);
    for (const struct rw_yaml_item *d = documents.first; !rc && d; d = d->next) {
        const struct rw_yaml_item *space = d->value->first;
        if (d->value->kind != RW_YAML_MAP || !space)
            return rw_err_set(ret_err, RW_E_CORRUPT, "the response is not a list of rules");
        struct rw_rule_file file = {0};
        rc = rw_rules_of_documents(space->value, f->all->arena, &file, ret_err);
        for (size_t i = 0; !rc && i < file.n_groups; i++) {
            file.groups[i].space = space->key;
            rw_items_add_rules(f->all, &file.groups[i]);
            keep_if_wanted(f);
        }
    }
    return rc;
}

/* A cluster that has never had rules need not have an HTTP port. */
static int fetch_alerts(struct fetch *f, struct rw_declared_cluster *c)
{
    const struct rw_str topic = RW_STR_LIT(RW_ALERTS_TOPIC);
    struct rw_buf *body = &c->ruler.request.call.answer.body;
    struct rw_err err;
    void *response = NULL;
    const int rc =
        rw_admin_ask(f->admin, RW_ANY_NODE,
                     rw_build_describe_topics(f->all->arena, &topic, 1, false), &response);
    const struct rw_metadata_response *m = response;
    if (rc || (m->n_topics == 1 && m->topics->error_code == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION))
        return rw_cli_client_status(c->client, rc);
    rw_buf_clear(&c->ruler.path);
    rw_buf_add_str(&c->ruler.path, "/loki/api/v1/rules");
    c->ruler.may_be_missing = true;
    const int status = rw_alert_ask(&c->ruler, "GET");
    c->ruler.may_be_missing = false;
    if (status || c->ruler.request.call.answer.status == 404)
        return status;
    if (take_rules(f, rw_str(rw_buf_cstr(body)), &err))
        return rw_cli_fail(c->client->cli, RW_EXIT_FAILED, NULL,
                           "cannot read the cluster's alert rules: %s", err.text);
    return RW_EXIT_OK;
}

int rw_declared_fetch(struct rw_declared_cluster *c, enum rw_section section,
                      const struct rw_selection *wanted, struct rw_items *all)
{
    static int (*const fetchers[RW_SECTIONS])(struct fetch *) = {
        [RW_SECTION_SETTINGS] = fetch_settings, [RW_SECTION_LIMITS] = fetch_limits,
        [RW_SECTION_TOPICS] = fetch_topics,     [RW_SECTION_GROUPS] = fetch_groups,
        [RW_SECTION_QUOTAS] = fetch_quotas,     [RW_SECTION_ACLS] = fetch_acls};
    struct fetch f = {&c->client->admin, wanted, all};
    return section == RW_SECTION_ALERTS ? fetch_alerts(&f, c)
                                        : rw_cli_client_status(c->client, fetchers[section](&f));
}
