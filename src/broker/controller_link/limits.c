/* See limits.h. What is wrong in another way is left for the controller to report. */
#include "broker/controller_link/limits.h"

#include "broker/controller_link/own_keys.h"
#include "broker/controller_link/uplink.h"
#include "broker/metadata/view.h"
#include "config/rules.h"
#include "meta/limit_checks.h"
#include "meta/replication.h"

#define NO_MEMORY RW_STR_LIT("Out of memory")

struct judge {
    struct rw_meta_policy policy;
    struct rw_limit_checks checks;
};

/* Under Rollway's controller, it finds no limits. False: no memory. */
static bool begin_judging(struct judge *j, const struct rw_shard *s, struct rw_arena *arena)
{
    const struct rw_meta *meta = &s->view->meta;
    *j = (struct judge){.policy.default_replication =
                            (int16_t)rw_config_broker(s->config)->default_replication_factor};
    rw_rules_topic_defaults(s->config, &j->policy);
    /* Only Rollway's controllers know maintenance. */
    return !rw_own_keys_travel_apart(s) || s->broker->uplink->member.knows_maintenance ||
           rw_limit_checks_init(&j->checks, meta, &j->policy, arena) == RW_OK;
}

static struct rw_str naming(struct rw_str topic, struct rw_str why, struct rw_arena *arena)
{
    const char *text = why.p ? rw_arena_printf(arena, "Nothing was done, because of %.*s: %.*s",
                                               topic.n, topic.p, why.n, why.p)
                             : NULL;
    return text ? rw_str(text) : why;
}

static struct rw_str judge_topic(struct judge *j, const struct rw_shard *s,
                                 struct rw_create_topics_request_topic *t, struct rw_arena *arena)
{
    if (t->n_assignments <= 0 && t->num_partitions == -1)
        t->num_partitions = rw_config_broker(s->config)->num_partitions;
    if (t->n_assignments <= 0 && t->replication_factor == -1)
        t->replication_factor = rw_meta_default_replication(&s->view->meta, &j->policy, arena);
    struct rw_topic_spec spec = {t->name, t->num_partitions, t->replication_factor,
                                 .settings =
                                     rw_admin_rows(arena, t->n_configs, sizeof(*spec.settings))};
    if (t->n_assignments > 0) {
        spec.partitions = t->n_assignments;
        spec.replicas = (int16_t)t->assignments[0].n_broker_ids;
    }
    if (!spec.settings)
        return NO_MEMORY;
    for (int32_t i = 0; i < t->n_configs; i++)
        spec.settings[spec.n_settings++] =
            (struct rw_pair){t->configs[i].name, t->configs[i].value};
    return spec.partitions > 0 ? rw_limits_admit_topic(&j->checks, &spec, false) : RW_STR_NULL;
}

struct rw_str rw_link_creation_problem(const struct rw_shard *s,
                                       struct rw_create_topics_request *sent,
                                       struct rw_arena *arena)
{
    struct judge j;
    struct rw_str why = begin_judging(&j, s, arena) ? RW_STR_NULL : NO_MEMORY;
    for (int32_t i = 0; !why.p && i < sent->n_topics; i++) {
        struct rw_create_topics_request_topic *t = &sent->topics[i];
        if (rw_limits_of_topic(&j.checks.set, t->name) && !rw_meta_topic(&s->view->meta, t->name))
            why = naming(t->name, judge_topic(&j, s, t, arena), arena);
    }
    return why;
}

struct rw_str rw_link_growth_problem(const struct rw_shard *s,
                                     const struct rw_create_partitions_request *in,
                                     struct rw_arena *arena)
{
    struct judge j;
    struct rw_str why = begin_judging(&j, s, arena) ? RW_STR_NULL : NO_MEMORY;
    for (int32_t i = 0; !why.p && i < in->n_topics; i++) {
        const struct rw_meta_topic *t = rw_meta_topic(&s->view->meta, in->topics[i].name);
        if (t && in->topics[i].count > t->n_partitions)
            why = naming(
                in->topics[i].name,
                rw_limits_admit_partitions(&j.checks, t, in->topics[i].count - t->n_partitions),
                arena);
    }
    return why;
}

struct rw_str rw_link_reassignment_problem(
    const struct rw_shard *s, const struct rw_alter_partition_reassignments_request *in,
    struct rw_arena *arena)
{
    struct judge j;
    struct rw_str why = begin_judging(&j, s, arena) ? RW_STR_NULL : NO_MEMORY;
    for (int32_t i = 0; !why.p && i < in->n_topics; i++) {
        const struct rw_meta_topic *t = rw_meta_topic(&s->view->meta, in->topics[i].name);
        for (int32_t k = 0; t && !why.p && k < in->topics[i].n_partitions; k++) {
            const struct rw_alter_partition_reassignments_request_partition *p =
                &in->topics[i].partitions[k];
            if (p->n_replicas > 0 && rw_meta_partition(&s->view->meta, t->id, p->partition_index))
                why = naming(
                    in->topics[i].name,
                    rw_limits_replicas_problem(&j.checks, t, p->partition_index, p->n_replicas),
                    arena);
        }
    }
    return why;
}
