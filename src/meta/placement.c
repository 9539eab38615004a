/*
 * The brokers of new partitions, by the rules of layout.h, and the records of those partitions. A
 * broker that is fenced, drained, in maintenance or full gets a replica only when there are too few
 * others.
 */
#include "meta/decide_private.h"
#include "meta/deleted.h"
#include "meta/maintenance.h"
#include "meta/plan.h"
#include "meta/sessions.h"

static void count_partitions(struct rw_layout *layout, const struct rw_meta *meta)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        for (const struct rw_meta_partition *p = t->partitions;
             p && p < t->partitions + t->n_partitions; p++)
            rw_layout_count(layout, p->replicas, p->n_replicas - p->n_removing);
}

int rw_placer_init(struct rw_placer *p, const struct rw_meta *meta,
                   const struct rw_meta_policy *policy, struct rw_arena *arena)
{
    struct rw_host *hosts = rw_arena_array(arena, meta->n_brokers + 1, sizeof(*hosts));
    if (!hosts)
        return RW_E_NOMEM;
    *p = (struct rw_placer){0};
    for (size_t i = 0; i < meta->n_brokers; i++) {
        const struct rw_meta_broker *b = &meta->brokers[i];
        const bool serves = rw_meta_serves(meta, policy, b->id) && !rw_meta_is_drained(meta, b->id);
        const struct rw_session *s =
            policy->sessions ? rw_session_of(policy->sessions, b->id) : NULL;
        hosts[i] = (struct rw_host){b->id, b->rack, serves ? RW_HOST_SERVES : RW_HOST_AWAY,
                                    .disk = s ? s->disk : (struct rw_disk){0}};
        if (serves && rw_meta_in_maintenance(meta, b->id))
            hosts[i].state = RW_HOST_RESTS;
        p->n_serving += serves;
    }
    rw_layout_init(&p->layout, hosts, (int32_t)meta->n_brokers);
    if (meta->n_brokers > 1)
        count_partitions(&p->layout, meta);
    rw_layout_weigh(&p->layout, NULL, 0);
    return RW_OK;
}

#define TOO_MANY_REPLICAS "A partition has at most 32 replicas"
_Static_assert(RW_REPLICAS_MAX == 32, "the words above name it");

const char *rw_placer_problem(const struct rw_placer *p, int32_t replication)
{
    if (replication > p->layout.n_hosts)
        return "Replication factor is larger than the number of brokers";
    if (replication > RW_REPLICAS_MAX)
        return TOO_MANY_REPLICAS;
    return p->n_serving == 0 ? "All brokers are fenced, shutting down or drained" : NULL;
}

struct rw_placed *rw_placer_place(struct rw_placer *p, struct rw_str topic, int32_t first,
                                  int32_t n, int32_t replication, struct rw_arena *arena)
{
    struct rw_placed_topic t = {rw_arena_cstr(arena, topic),
                                rw_arena_array(arena, (size_t)n, sizeof(*t.partitions)), first, n};
    int32_t *ids = rw_arena_array(arena, (size_t)n * (size_t)replication, sizeof(*ids));
    if (!t.name || !t.partitions || !ids)
        return NULL;
    for (int32_t i = 0; i < n; i++, ids += replication)
        t.partitions[i] = (struct rw_placed){ids, .wanted = replication};
    return rw_layout_create(&p->layout, &t, arena) ? NULL : t.partitions;
}

const char *rw_meta_replicas_problem(const struct rw_meta *meta, const int32_t *ids, int32_t n)
{
    if (n <= 0)
        return "a partition of the assignment has no replicas";
    for (int32_t i = 0; i < n; i++) {
        if (!rw_meta_broker(meta, ids[i]))
            return "the assignment names a broker that does not exist";
        if (rw_meta_has_id(ids, i, ids[i]))
            return "a partition of the assignment names a broker twice";
    }
    return n > RW_REPLICAS_MAX ? TOO_MANY_REPLICAS : NULL;
}

const char *rw_meta_assignment_problem(const struct rw_meta *meta,
                                       const struct rw_meta_policy *policy, const int32_t *ids,
                                       int32_t n, int32_t expected)
{
    if (n > 0 && expected > 0 && n != expected)
        return "the partitions of the assignment have different numbers of replicas";
    const char *problem = rw_meta_replicas_problem(meta, ids, n);
    for (int32_t i = 0; !problem && i < n; i++)
        if (rw_meta_serves(meta, policy, ids[i]))
            return NULL;
    return problem ? problem
                   : "all brokers of a partition of the assignment are fenced or shutting down";
}

int rw_meta_add_partition(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                          const struct rw_meta_topic *topic, int32_t index, int32_t *replicas,
                          int32_t n_replicas, struct rw_meta_records *list)
{
    struct rw_partition_record *r = rw_meta_add(list, RW_PARTITION_RECORD);
    int32_t *isr = rw_meta_rows(list, n_replicas, sizeof(*isr));
    struct rw_uuid *directories = rw_meta_rows(list, n_replicas, sizeof(*directories));
    if (!r || !isr || !directories)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < n_replicas; i++) {
        directories[i] = rw_meta_directory_of(meta, replicas[i]);
        if (rw_meta_serves(meta, policy, replicas[i]))
            isr[r->n_isr++] = replicas[i];
    }
    r->partition_id = index;
    r->topic_id = topic->id;
    r->replicas = replicas;
    r->n_replicas = n_replicas;
    r->directories = directories;
    r->n_directories = rw_meta_has_directories(meta) ? n_replicas : 0;
    r->isr = isr;
    r->leader = isr[0];
    for (int32_t i = 1; i < r->n_isr && rw_meta_in_maintenance(meta, r->leader); i++)
        r->leader = rw_meta_in_maintenance(meta, isr[i]) ? r->leader : isr[i];
    /* librdkafka ignores a leader whose epoch is below one that it has seen under this name. */
    const struct rw_meta_deleted *namesake = rw_meta_deleted(meta, rw_str(topic->name));
    r->leader_epoch = namesake ? namesake->first_epoch : 0;
    r->partition_epoch = 0;
    return rw_plan_first_eligible(meta, policy, topic, list->arena, r);
}
