/*
 * A partition whose leader does not answer gets -1 for its start and end, and holds nothing up. The
 * groups must be whole, since a group that is missing would start anew after a restore: they are
 * asked of one coordinator after the other, and no coordinator may move meanwhile.
 */
#include "broker/cold_state/gathering.h"

#include <stdlib.h>
#include "base/order.h"
#include "broker/cold_state/listing.h"
#include "config/ownership.h"
#include "broker/connection/inner.h"
#include "broker/metadata/view.h"
#include "broker/partition/store.h"
#include "meta/log_topics.h"
#include "meta/tiering.h"
#include "wire/error.h"

enum { ANSWER_US = 15000000, LIST_GROUPS_VERSION = 5, OFFSET_FETCH_VERSION = 8 };
enum { RENEWAL_MIN_MS = 300000 };

static void *new_rows(struct rw_state_gathering *g, size_t n, size_t size)
{
    void *rows = rw_arena_array(g->arena, n + 1, size);
    if (!rows)
        g->code = rw_err_set(&g->problem, RW_E_NOMEM, "out of memory");
    return rows;
}

/* The image changes, and answers are released, before the state is written. */
static struct rw_str copy_of(struct rw_state_gathering *g, struct rw_str text)
{
    char *copy = text.n < 0 ? NULL : new_rows(g, (size_t)text.n, 1);
    if (copy && text.n > 0)
        memcpy(copy, text.p, (size_t)text.n);
    return copy ? (struct rw_str){copy, text.n} : RW_STR_NULL;
}

static bool is_tiered(const struct rw_meta_topic *t)
{
    return t && rw_settings_are_tiered(t->configs, t->n_configs);
}

size_t rw_state_count_tiered_topics(const struct rw_shard *s)
{
    const struct rw_meta_topic *t;
    size_t n = 0;
    for (size_t at = 0; (t = rw_map_next(&s->view->meta.by_id, &at));)
        n += is_tiered(t);
    return n;
}

int64_t rw_state_renewal_ms(const struct rw_shard *s)
{
    return rw_max(rw_config_broker(s->config)->cold.lag_ms, RENEWAL_MIN_MS);
}

/* ---- the image ---- */

static void add_topic(struct rw_state_gathering *g, const struct rw_meta_topic *t)
{
    struct rw_cold_state_topic *to = &g->state.topics[g->state.n_topics++];
    *to = (struct rw_cold_state_topic){
        .name = copy_of(g, rw_str(t->name)),
        .topic_id = t->id,
        .configs = new_rows(g, t->n_configs, sizeof(*to->configs)),
        .partitions = new_rows(g, (size_t)t->n_partitions, sizeof(*to->partitions))};
    for (size_t i = 0; to->configs && !g->code && i < t->n_configs; i++)
        if (!rw_str_is(t->configs[i].name, RW_RESTORED_ENDS_KEY) && /* not for a restored topic */
            !rw_str_is(t->configs[i].name, RW_LOGS_MARK))
            to->configs[to->n_configs++] = (struct rw_cold_state_config){
                copy_of(g, t->configs[i].name), copy_of(g, t->configs[i].value)};
    for (int32_t i = 0; to->partitions && !g->code && i < t->n_partitions; i++) {
        to->replication_factor =
            (int16_t)(t->partitions[i].n_replicas - t->partitions[i].n_removing);
        g->ends.rows[g->ends.n++] = (struct rw_offsets_row){
            .topic_id = t->id, .partition = i, .item = &to->partitions[to->n_partitions++]};
    }
}

static void add_topics(struct rw_state_gathering *g, const struct rw_meta *meta)
{
    size_t n;
    struct rw_meta_topic **all = rw_meta_topics(meta, g->arena, &n);
    g->state.topics = new_rows(g, n, sizeof(*g->state.topics));
    g->ends.rows = new_rows(g, meta->n_partitions, sizeof(*g->ends.rows));
    if (!all && n > 0)
        g->code = rw_err_set(&g->problem, RW_E_NOMEM, "out of memory");
    for (size_t i = 0; all && !g->code && i < n; i++)
        if (is_tiered(all[i]))
            add_topic(g, all[i]);
}

/* What decides when records go must not be left to the defaults of another cluster. */
static bool is_kept_by_restore(const struct rw_config_key *key, enum rw_config_source source)
{
    if (key->scope != RW_SCOPE_TOPIC || key->flags & RW_CONFIG_COMPAT)
        return false;
    return source != RW_SOURCE_DEFAULT || strcmp(key->name, "cleanup.policy") == 0 ||
           strncmp(key->name, "retention.", strlen("retention.")) == 0 ||
           strncmp(key->name, "local.retention.", strlen("local.retention.")) == 0;
}

static void add_defaults(struct rw_state_gathering *g)
{
    struct rw_buf room = {0};
    size_t n;
    const struct rw_config_key *keys = rw_config_table(&n);
    g->state.defaults = new_rows(g, n, sizeof(*g->state.defaults));
    for (size_t i = 0; !g->code && i < n; i++) {
        enum rw_config_source source = RW_SOURCE_DEFAULT;
        const char *value =
            keys[i].scope == RW_SCOPE_TOPIC
                ? rw_topic_config_value(g->shard->config, &keys[i], NULL, 0, &room, &source)
                : NULL;
        if (room.failed)
            g->code = rw_err_set(&g->problem, RW_E_NOMEM, "out of memory");
        else if (value && is_kept_by_restore(&keys[i], source))
            g->state.defaults[g->state.n_defaults++] =
                (struct rw_cold_state_config){rw_str(keys[i].name), copy_of(g, rw_str(value))};
    }
    rw_buf_deinit(&room);
}

static void add_addresses(struct rw_state_gathering *g, const struct rw_meta *meta)
{
    size_t n = 0;
    for (size_t i = 0; i < meta->n_brokers; i++)
        n += (size_t)meta->brokers[i].n_endpoints;
    g->state.addresses = new_rows(g, n, sizeof(*g->state.addresses));
    for (const struct rw_meta_broker *b = meta->brokers; b < meta->brokers + meta->n_brokers; b++)
        for (int32_t i = 0; !g->code && i < b->n_endpoints; i++)
            g->state.addresses[g->state.n_addresses++] = (struct rw_cold_state_address){
                b->id, copy_of(g, rw_str(b->endpoints[i].host)), b->endpoints[i].port};
}

static void add_acls(struct rw_state_gathering *g, const struct rw_meta *meta)
{
    size_t n = 0;
    const struct rw_acl_entry **all = rw_acls_select(&meta->acls, &RW_ACL_FILTER_ALL, g->arena, &n);
    g->state.acls = new_rows(g, n, sizeof(*g->state.acls));
    if (!all)
        g->code = rw_err_set(&g->problem, RW_E_NOMEM, "out of memory");
    for (size_t i = 0; all && !g->code && i < n; i++) {
        const struct rw_acl *a = &all[i]->acl;
        g->state.acls[g->state.n_acls++] =
            (struct rw_cold_state_acl){.resource_type = a->resource,
                                       .resource_name = copy_of(g, a->name),
                                       .pattern_type = a->pattern,
                                       .principal = copy_of(g, a->principal),
                                       .host = copy_of(g, a->host),
                                       .operation = a->operation,
                                       .permission_type = a->permission};
    }
}

static void add_quota(struct rw_state_gathering *g, const struct rw_quota *q)
{
    struct rw_cold_state_entity *entity = new_rows(g, RW_QUOTA_PARTS, sizeof(*entity));
    int32_t n = 0;
    for (int part = 0; entity && part < RW_QUOTA_PARTS; part++)
        if (q->entity.has[part])
            entity[n++] = (struct rw_cold_state_entity){rw_str(rw_quota_part_names[part]),
                                                        copy_of(g, q->entity.names[part])};
    for (int key = 0; key < RW_QUOTA_KEYS; key++)
        if (q->values[key] != 0)
            g->state.quotas[g->state.n_quotas++] =
                (struct rw_cold_state_quota){.entity = entity,
                                             .n_entity = n,
                                             .key = rw_str(rw_quota_key_names[key]),
                                             .value = q->values[key]};
}

static void add_quotas(struct rw_state_gathering *g, const struct rw_meta *meta)
{
    const size_t n = meta->quotas.by_entity.n;
    const struct rw_quota **all = rw_quotas_sorted(&meta->quotas, g->arena);
    g->state.quotas = new_rows(g, n * RW_QUOTA_KEYS, sizeof(*g->state.quotas));
    if (!all)
        g->code = rw_err_set(&g->problem, RW_E_NOMEM, "out of memory");
    for (size_t i = 0; all && !g->code && i < n; i++)
        add_quota(g, all[i]);
}

/* ---- groups ---- */

static int64_t sum_epochs(const struct rw_meta_topic *t)
{
    int64_t sum = 0;
    for (int32_t i = 0; t && i < t->n_partitions; i++)
        sum += t->partitions[i].leader_epoch;
    return t ? sum : -1;
}

static void note_error(struct rw_state_gathering *g, int16_t error)
{
    if (error && !g->code)
        g->code = rw_err_set(&g->problem, RW_E_AGAIN, "broker %d does not tell its groups: %s",
                             g->request.broker, rw_kerr_text(error));
}

static int compare_texts(struct rw_str a, struct rw_str b)
{
    return a.n != b.n ? (a.n > b.n) - (a.n < b.n) : a.n > 0 ? memcmp(a.p, b.p, (size_t)a.n) : 0;
}

static int compare_offsets(const void *left, const void *right)
{
    const struct rw_cold_state_offset *a = left, *b = right;
    const int order = compare_texts(a->topic, b->topic);
    return order ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

static int compare_groups(const void *left, const void *right)
{
    const struct rw_cold_state_group *a = left, *b = right;
    return compare_texts(a->group_id, b->group_id);
}

static void add_group(struct rw_state_gathering *g, const struct rw_offset_fetch_response_group *m)
{
    size_t n = 0;
    if (m->error_code != RW_KERR_GROUP_ID_NOT_FOUND) /* deleted since it was listed */
        note_error(g, m->error_code);
    for (int32_t t = 0; t < m->n_topics; t++)
        n += (size_t)m->topics[t].n_partitions;
    struct rw_cold_state_group to = {.group_id = copy_of(g, m->group_id),
                                     .offsets = new_rows(g, n, sizeof(*to.offsets))};
    for (int32_t t = 0; to.offsets && !g->code && t < m->n_topics; t++) {
        if (!is_tiered(rw_meta_topic(&g->shard->view->meta, m->topics[t].name)))
            continue;
        const struct rw_str name = copy_of(g, m->topics[t].name);
        for (int32_t k = 0; k < m->topics[t].n_partitions; k++) {
            const struct rw_offset_fetch_response_group_topic_partition *p =
                &m->topics[t].partitions[k];
            note_error(g, p->error_code);
            to.offsets[to.n_offsets++] =
                (struct rw_cold_state_offset){.topic = name,
                                              .partition = p->partition_index,
                                              .offset = p->committed_offset,
                                              .metadata = copy_of(g, p->metadata)};
        }
    }
    if (g->code || to.n_offsets == 0)
        return;
    qsort(to.offsets, (size_t)to.n_offsets, sizeof(*to.offsets), compare_offsets);
    g->state.groups[g->state.n_groups++] = to;
}

static void ask_coordinator(struct rw_state_gathering *g, int32_t broker, int16_t api_key,
                            int16_t version, const void *body,
                            void (*done)(struct rw_node_request *r))
{
    g->request = (struct rw_route_request){
        .base = {api_key, version, body, g->arena, ANSWER_US, .done = done},
        .broker = broker,
        .lane = RW_LANE_ALONE,
        .local = &g->local};
    rw_route_ask(g->shard, &g->request);
}

static void ask_next_coordinator(struct rw_shard *s, struct rw_msg *next);

/* After the routes, a broker that stops gives up its coordinators and its image. */
static void note_stop(struct rw_state_gathering *g)
{
    if (!g->shard->routes && !g->code)
        g->code = rw_err_set(&g->problem, RW_E_CANCELED, "the broker stops");
}

/* A local answer may be released only after its done() has returned. */
static void go_on_later(struct rw_state_gathering *g,
                        void (*then)(struct rw_shard *s, struct rw_msg *next))
{
    g->next = (struct rw_msg){.run = then};
    rw_shard_send(g->shard, &g->next);
}

static void offsets_fetched(struct rw_node_request *r)
{
    struct rw_state_gathering *g = RW_CONTAINER(r, struct rw_state_gathering, request.base);
    const struct rw_offset_fetch_response *m = r->response;
    const struct rw_cold_state_group *before = g->state.groups;
    note_stop(g);
    if (r->code)
        note_error(g, rw_route_error(r->code));
    else
        g->state.groups =
            new_rows(g, (size_t)g->state.n_groups + (size_t)m->n_groups, sizeof(*g->state.groups));
    if (!g->code && before)
        memcpy(g->state.groups, before, (size_t)g->state.n_groups * sizeof(*before));
    for (int32_t i = 0; !r->code && !g->code && i < m->n_groups; i++)
        add_group(g, &m->groups[i]);
    go_on_later(g, ask_next_coordinator);
}

static void fetch_offsets(struct rw_shard *s, struct rw_msg *next)
{
    struct rw_state_gathering *g = RW_CONTAINER(next, struct rw_state_gathering, next);
    note_stop(g);
    if (g->code) {
        ask_next_coordinator(s, next);
        return;
    }
    rw_route_release(&g->request);
    ask_coordinator(g, g->request.broker, RW_API_OFFSET_FETCH, OFFSET_FETCH_VERSION, &g->fetch,
                    offsets_fetched);
}

static void groups_listed(struct rw_node_request *r)
{
    struct rw_state_gathering *g = RW_CONTAINER(r, struct rw_state_gathering, request.base);
    const struct rw_list_groups_response *m = r->response;
    rw_offset_fetch_request_init(&g->fetch);
    if (r->code)
        note_error(g, rw_route_error(r->code));
    else
        note_error(
            g, (int16_t)(m->n_left_out > 0 ? RW_KERR_COORDINATOR_NOT_AVAILABLE : m->error_code));
    if (!r->code)
        g->fetch.groups = new_rows(g, (size_t)m->n_groups, sizeof(*g->fetch.groups));
    for (int32_t i = 0; !r->code && !g->code && i < m->n_groups; i++)
        if (!rw_str_is(m->groups[i].group_type, "share"))
            g->fetch.groups[g->fetch.n_groups++] = (struct rw_offset_fetch_request_group){
                .group_id = copy_of(g, m->groups[i].group_id),
                .member_id = RW_STR_NULL,
                .member_epoch = -1,
                .n_topics = -1};
    go_on_later(g, !g->code && g->fetch.n_groups > 0 ? fetch_offsets : ask_next_coordinator);
}

static bool has_been_asked(const struct rw_meta_topic *t, int32_t partition)
{
    for (int32_t i = 0; i < partition; i++)
        if (t->partitions[i].leader == t->partitions[partition].leader)
            return true;
    return false;
}

static void ask_next_coordinator(struct rw_shard *s, struct rw_msg *next)
{
    static const struct rw_list_groups_request all;
    struct rw_state_gathering *g = RW_CONTAINER(next, struct rw_state_gathering, next);
    note_stop(g);
    const struct rw_meta_topic *t = g->code ? NULL : rw_state_offsets_topic(s);
    rw_route_release(&g->request);
    if (!g->code && sum_epochs(t) != g->epochs_sum)
        g->code = rw_err_set(&g->problem, RW_E_AGAIN, "the coordinators of groups are moving");
    while (!g->code && t && ++g->partition < t->n_partitions) {
        if (has_been_asked(t, g->partition))
            continue;
        ask_coordinator(g, t->partitions[g->partition].leader, RW_API_LIST_GROUPS,
                        LIST_GROUPS_VERSION, &all, groups_listed);
        return;
    }
    if (!g->code && g->state.n_groups > 1) /* so that the same state has the same bytes */
        qsort(g->state.groups, (size_t)g->state.n_groups, sizeof(*g->state.groups), compare_groups);
    rw_inner_close(&g->local);
    g->done(g);
}

/* ---- starts and ends ---- */

static void ends_listed(struct rw_list_offsets *l)
{
    struct rw_state_gathering *g = RW_CONTAINER(l, struct rw_state_gathering, ends);
    for (size_t i = 0; i < l->n; i++)
        *(struct rw_cold_state_partition *)l->rows[i].item =
            (struct rw_cold_state_partition){l->rows[i].start, l->rows[i].end};
    go_on_later(g, ask_next_coordinator);
}

void rw_state_gathering_start(struct rw_state_gathering *g)
{
    const struct rw_meta *meta = &g->shard->view->meta;
    g->state.cluster_id = rw_str(g->shard->broker->store->identity.cluster_id);
    g->partition = -1;
    g->epochs_sum = sum_epochs(rw_state_offsets_topic(g->shard));
    g->ends = (struct rw_list_offsets){.committed_only = true,
                                       .arena = g->arena,
                                       .lane = RW_LANE_ALONE,
                                       .timeout_us = ANSWER_US,
                                       .done = ends_listed};
    rw_inner_open(&g->local, g->shard, &(struct rw_net_peer){0});
    g->local.party = RW_PARTY_BROKERS; /* this broker answers as the others do */
    g->state.renewal_ms = rw_state_renewal_ms(g->shard);
    g->state.taken_over_ms = rw_config_ownership(g->shard->config).taken_over_ms;
    add_topics(g, meta);
    add_defaults(g);
    add_addresses(g, meta);
    add_acls(g, meta);
    add_quotas(g, meta);
    rw_route_list_offsets(g->shard, &g->ends);
}
