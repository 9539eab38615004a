/* The leaders of a restored topic take up the old objects by themselves, and tell their ends only
 * when they have. So do those of a topic that came from a backup with its old id. */
#include "backup/restore/steps.h"

#include <inttypes.h>
#include "admin/nodes.h"
#include "backup/plan/objects.h"
#include "base/order.h"
#include "client/admin/configure.h"
#include "client/admin/one_topic.h"

/* The start of a topic that was there is left alone: it may have new records at those offsets. */
static int settle_partition(struct rw_restore *r, size_t topic, const struct rw_topic *there,
                            int32_t i)
{
    struct rw_admin *a = r->caller->admin;
    const struct rw_planned_topic *t = &r->plan.topics[topic];
    const struct rw_saved_partition *was = &t->was->partitions[i];
    const char *name = t->is->name;
    const int64_t first = t->is->starts[i], end = t->is->ends[i];
    const int64_t start = t->is->exists ? first : rw_max(first, rw_min(was->start, end));
    const int64_t last_had = rw_max(end, was->start);
    r->topics[topic].records += end - start;
    if (was->end > last_had) {
        const bool was_restored = t->is->exists && !rw_uuid_eq(t->is->id, t->was->id);
        r->topics[topic].missing += was->end - last_had;
        rw_admin_tell(a, "%s-%d: %s lacks the offsets %" PRId64 " to %" PRId64, name, i,
                      was_restored ? "the earlier restore" : "the bucket", last_had, was->end - 1);
    }
    if (was->start >= 0 && first > was->start)
        rw_admin_tell(a, "%s-%d: it began at offset %" PRId64 ", and now begins at %" PRId64, name,
                      i, was->start, first);
    if (start < was->start)
        rw_admin_tell(a, "%s-%d: the old cluster had deleted the offsets below %" PRId64, name, i,
                      was->start);
    /* An object can have records below the start that the old partition had. */
    return start > first ? rw_admin_trim(a, there, i, start, name, &r->arena) : RW_OK;
}

static void tell_refused(struct rw_restore *r, const struct rw_planned_topic *t)
{
    const struct rw_str sources = rw_objects_sources(t->was, &r->arena);
    const char *hint = rw_arena_printf(
        &r->arena,
        "to read the bucket's records, run: rollway topic create %s.bucket -p %" PRId32
        " --config remote.storage.enable=true --config " RW_SOURCE_KEY "=%.*s",
        t->is->name, t->was->n_partitions, sources.n, sources.p);
    rw_restore_fault(r->caller, hint, "%s gets neither records nor committed offsets: %s",
                     t->is->name, t->why);
}

int rw_restore_take_up(struct rw_restore *r, size_t topic)
{
    struct rw_admin *a = r->caller->admin;
    const struct rw_saved_topic *was = &r->saved.topics[topic];
    struct rw_present_topic *is = &r->present.topics[topic];
    struct rw_topic *there = NULL;
    if (r->plan.topics[topic].fate == RW_TOPIC_REFUSED) {
        tell_refused(r, &r->plan.topics[topic]);
        return RW_OK;
    }
    int rc = rw_admin_await_topic(a, is->name, was->n_partitions, RW_UNTIL_THE_DEADLINE, &there);
    rc = rc ? rc : rw_restore_list_offsets(r, there, was->n_partitions, is->starts, is->ends);
    for (int32_t i = 0; !rc && i < was->n_partitions; i++)
        rc = settle_partition(r, topic, there, i);
    if (rc || rw_uuid_eq(is->id, was->id))
        return rc;
    const struct rw_pair starts = {RW_STR_LIT(RW_STARTS_KEY),
                                   rw_objects_starts(was, is->ends, &r->arena)};
    return rw_admin_alter_settings(a, RW_OF_TOPIC(is->name), &starts, 1, is->name, &r->arena);
}

/* A leader has this fault before it tells the end of a partition with a hole. */
int rw_restore_check_holes(struct rw_restore *r)
{
    const struct rw_cluster *cluster = rw_restore_cluster(r);
    int rc = RW_OK;
    for (int i = 0; !rc && i < cluster->n_nodes; i++) {
        void *response = NULL;
        rc = rw_admin_ask(r->caller->admin, cluster->nodes[i].id,
                          rw_build_describe_cluster(&r->arena, RW_WITH_FAULTS), &response);
        const struct rw_describe_cluster_response *m = response;
        for (int32_t k = 0; !rc && k < m->n_troubles; k++)
            if (rw_str_is(m->troubles[k].cause, "cold_missing"))
                rw_restore_fault(r->caller, NULL, "%.*s", m->troubles[k].text.n,
                                 m->troubles[k].text.p);
    }
    return rc;
}
