/* The group machine's settings, events and metrics. */
#include "broker/coordinator/groups.h"

#include <string.h>
#include <strings.h>
#include "base/mem.h"
#include "base/utf8.h"
#include "broker/metadata/view.h"
#include "broker/metrics/groups.h"
#include "group/assignor.h"
#include "group/state.h"
#include "share/state.h"

/* An assignor is named by its word or by Kafka's class, which has the word. The first is the
 * default. Classes of plugins can not be loaded, and are passed over. */
static void read_assignors(const char *list, struct rw_group_config *to)
{
    const char *first = NULL;
    for (int i = 0; i < RW_ASSIGNORS; i++) {
        const char *at = strcasestr(list, rw_assignor_names[i]);
        to->has_assignor[i] = at != NULL;
        if (at && (!first || at < first)) {
            first = at;
            to->default_assignor = (enum rw_assignor)i;
        }
    }
}

void rw_groups_configure(struct rw_machine *m, const struct rw_config *config)
{
    const struct rw_group_settings *s = &rw_config_broker(config)->groups;
    const char *policy = s->migration_policy ? s->migration_policy : "";
    const bool both_ways = strcasecmp(policy, "bidirectional") == 0;
    struct rw_group_config c = {
        .retention_ms = s->retention_minutes * 60000,
        .retention_check_ms = s->retention_check_ms,
        .metadata_bytes_max = s->metadata_bytes_max,
        .initial_delay_ms = s->initial_delay_ms,
        .session_min_ms = s->session_min_ms,
        .session_max_ms = s->session_max_ms,
        .size_max = s->size_max,
        .consumer_protocol = s->protocols && strcasestr(s->protocols, "consumer"),
        .may_upgrade = both_ways || strcasecmp(policy, "upgrade") == 0,
        .may_downgrade = both_ways || strcasecmp(policy, "downgrade") == 0,
        .consumer_session_ms = s->consumer_session_ms,
        .consumer_heartbeat_ms = s->consumer_heartbeat_ms,
        .consumer_size_max = s->consumer_size_max,
    };
    const struct rw_access_settings *access = &rw_config_broker(config)->access;
    c.has_authorizer = access->has_authorizer;
    c.is_open_without_acl = access->is_open_without_acl;
    c.super_users = access->super_users;
    read_assignors(s->assignors ? s->assignors : "", &c);
    rw_group_configure(m, &c);
}

void rw_groups_log_event(struct rw_shard *s, struct rw_effect *take_effect)
{
    struct rw_group_event *e = RW_CONTAINER(take_effect, struct rw_group_event, effect);
    const struct rw_kv group = rw_kv_str("group", e->group);
    const struct rw_kv generation = rw_kv_int("generation", e->generation);
    const struct rw_kv member = rw_kv_str("member", e->member);
    if (*e->reason)
        rw_diag(s->env->diag, RW_INFO, "group", e->what, group, generation, member,
                rw_kv_str("reason", e->reason));
    else if (*e->member)
        rw_diag(s->env->diag, RW_INFO, "group", e->what, group, generation, member);
    else
        rw_diag(s->env->diag, RW_INFO, "group", e->what, group, generation);
    rw_free(e);
}

/* One label that is not text would make Prometheus refuse the whole scrape. */
static bool is_label(struct rw_str id)
{
    return strlen(id.p) == (size_t)id.n && rw_utf8_valid(id.p, (size_t)id.n);
}

static int measure_group(const struct rw_meta *meta, const struct rw_group *g,
                         struct rw_metrics *sum)
{
    const struct rw_offset *o;
    if (!is_label(g->id))
        return RW_OK;
    const struct rw_group_row row = {.id = g->id.p,
                                     .members = (int64_t)rw_group_size(g),
                                     .generation = rw_group_generation(g),
                                     .rebalancing = rw_group_size(g) > 0 &&
                                                    strcmp(rw_group_state_name(g), "Stable") != 0};
    int rc = rw_metrics_group(sum, row);
    for (size_t at = 0; rc == RW_OK && (o = rw_map_next(&g->offsets, &at));) {
        const struct rw_meta_topic *t = rw_meta_topic(meta, o->topic);
        if (t && o->committed && o->committed->offset >= 0)
            rc = rw_metrics_commit(sum, (struct rw_position_row){t->id, o->partition,
                                                                 o->committed->offset,
                                                                 .topic = t->name});
    }
    return rc;
}

/* Its offsets are those that a consumer group with as many unfinished records would have. */
static int measure_share_group(const struct rw_meta *meta, const struct rw_share_group *g,
                               struct rw_metrics *sum)
{
    const struct rw_share_queue *q;
    if (!is_label(g->id))
        return RW_OK;
    int rc = rw_metrics_group(
        sum, (struct rw_group_row){.id = g->id.p, .members = (int64_t)g->members.n});
    for (size_t at = 0; rc == RW_OK && (q = rw_map_next(&g->queues, &at));) {
        const struct rw_meta_topic *t = rw_meta_topic_by_id(meta, q->id.topic);
        if (t && q->next >= 0)
            rc = rw_metrics_commit(sum, (struct rw_position_row){
                                            t->id, q->id.partition, q->next - (int64_t)q->n_entries,
                                            .topic = t->name, .is_of_queue = true});
    }
    return rc;
}

int rw_groups_measure(const struct rw_shard *s, struct rw_metrics *sum)
{
    const struct rw_machine *m;
    const struct rw_group *g;
    const struct rw_share_group *shared;
    int rc = RW_OK;
    if (rw_cells_stopping(s))
        return RW_OK;
    for (size_t cell = 0; (m = rw_cells_next(s, RW_COORDINATOR_GROUP, &cell));)
        for (size_t at = 0; rc == RW_OK && (g = rw_map_next(&rw_groups_of(m)->groups, &at));)
            rc = measure_group(m->meta, g, sum);
    for (size_t cell = 0; (m = rw_cells_next(s, RW_COORDINATOR_SHARE, &cell));)
        for (size_t at = 0; rc == RW_OK && (shared = rw_map_next(&rw_share_of(m)->groups, &at));)
            rc = measure_share_group(m->meta, shared, sum);
    return rc;
}
