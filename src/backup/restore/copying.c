/* Gives the partitions of a generation to the copiers, and tells what has become of each topic. */
#include "backup/restore/records.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/mem.h"
#include "base/order.h"
#include "meta/masking.h"
#include "wire/backup.h"

enum { TASK_PARTITIONS_MAX = 256, TASK_BYTES = 16 << 20 };

/* ---- the outcomes ---- */

/* A topic whose files turn out to be damaged stays closed, and costs no other. */
static int judge_failure(struct rw_restore *r, const struct rw_partition_copy *p)
{
    const int rc = p->task.code;
    if (!p->unreadable) {
        *rw_restore_err(r) = *p->task.copier->admin.err;
        return rc;
    }
    if (rc != RW_E_CORRUPT && rc != RW_E_NOT_FOUND)
        return rw_restore_unreadable(r->caller, p->unreadable, rc);
    rw_restore_fault(
        r->caller, "rollway backup verify shows which generations are intact",
        "%s is not restored, and rejects writes: %s is corrupt or missing in the backup",
        r->plan.topics[p->topic->index].is->name, p->unreadable);
    r->caller->has_damage = r->topics[p->topic->index].lacks_records = true;
    return RW_OK;
}

static void add_outcome(struct rw_restore *r, const struct rw_partition_copy *p)
{
    const struct rw_planned_topic *t = &r->plan.topics[p->topic->index];
    const struct rw_saved_partition *was = &t->was->partitions[p->partition];
    struct rw_restored_topic *sum = &r->topics[p->topic->index];
    if (p->outcome.lacks_records && !p->outcome.is_overtaken)
        rw_restore_fault(r->caller,
                         "delete the topic, and give the brokers the old cluster's bucket and "
                         "prefix; or continue without these records with --no-cold",
                         "%s: the offsets from %" PRId64 " to below %" PRId64
                         " are neither in the backup nor in tiered storage",
                         was->log->name, rw_max(was->start, t->is->ends[p->partition]),
                         was->first_held);
    sum->withheld += p->outcome.withheld;
    sum->lacks_records |= p->outcome.lacks_records;
    sum->is_overtaken |= p->outcome.is_overtaken;
}

/* A partition without a log was either empty, or could not be read. -1: all could be read. */
static int32_t find_unsaved(const struct rw_restore *r, const struct rw_saved_topic *was)
{
    char fact[RW_FACT_BYTES];
    for (int32_t i = 0; i < was->n_partitions; i++) {
        (void)snprintf(fact, sizeof(fact), "%s-%" PRId32 RW_LEFT_OUT_WHICH, was->name, i);
        if (!was->partitions[i].log &&
            rw_generation_leaves_out(&r->source->generation.manifest, fact))
            return i;
    }
    return -1;
}

static void release_topic(struct rw_restore *r, struct rw_topic_copy *t, int code)
{
    const struct rw_restored_topic *outcome = &r->topics[t->index];
    const char *name = r->plan.topics[t->index].is->name;
    if (--t->holders > 0)
        return;
    const int32_t unsaved = code ? -1 : find_unsaved(r, r->plan.topics[t->index].was);
    if (unsaved >= 0)
        rw_admin_tell(r->caller->admin,
                      "%s lacks the records of partition %" PRId32
                      ", which the backup could not read",
                      name, unsaved);
    if (outcome->withheld)
        rw_restore_fault(r->caller,
                         "the backup has the original records; a generation older than the masks "
                         "restores them unchanged",
                         "%s: its masks withheld %" PRId64 " of the restored records; the "
                         "value is ***, and the header " RW_MASK_WITHHELD_HEADER " says why",
                         name, outcome->withheld);
    else if (!code && unsaved < 0 && !outcome->lacks_records && r->caller->tell_progress)
        rw_admin_tell(r->caller->admin, "%s: its records are restored", name);
    rw_restore_masking_close(&t->masking);
}

/* ---- the tasks ---- */

static void show_progress(const struct rw_restore *r)
{
    const struct rw_restore_caller *caller = r->caller;
    if (caller->tell_progress)
        caller->tell_progress(caller->admin->tell_arg, caller->copiers->progress,
                              r->planned_offsets);
}

/* Only the first failure counts, and stops the other copiers. */
static int await_partition(struct rw_restore *r, int code)
{
    struct rw_copiers *copiers = r->caller->copiers;
    copiers->is_stopping = code != RW_OK;
    struct rw_copy_task *task = copiers->await(copiers);
    show_progress(r);
    if (!task)
        return code;
    struct rw_partition_copy *p = RW_CONTAINER(task, struct rw_partition_copy, task);
    add_outcome(r, p);
    code = code || !task->code ? code : judge_failure(r, p);
    release_topic(r, p->topic, code);
    rw_free(p);
    return code;
}

/* Small partitions share a task, and so their round trips. Every copier still gets work. */
static int32_t task_size(const struct rw_restore *r, const struct rw_topic_copy *t, int32_t first)
{
    const struct rw_planned_topic *planned = &r->plan.topics[t->index];
    const int32_t total = planned->was->n_partitions;
    const int64_t share = rw_min(TASK_PARTITIONS_MAX, (total - 1) / r->caller->copiers->n + 1);
    uint64_t bytes = 0;
    int32_t n = 0;
    while (n < share && first + n < total && bytes < TASK_BYTES) {
        const int32_t index = first + n++;
        const struct rw_saved_partition *was = &planned->was->partitions[index];
        /* No other partition is written before this one has shown that the topic is closed. */
        if (t->is_untouched && planned->is->ends[index] < was->floor)
            break;
        for (size_t i = 0; was->log && i < was->log->files.n; i++)
            bytes += was->log->files.at[i].size;
    }
    return n;
}

/* Returns when the next one may start. */
static int start_task(struct rw_restore *r, struct rw_topic_copy *t, int32_t first, int32_t n)
{
    struct rw_copiers *copiers = r->caller->copiers;
    int rc = RW_OK;
    struct rw_partition_copy *p = rw_alloc(sizeof(*p));
    *p = (struct rw_partition_copy){{.work = rw_partition_copy_work}, t, .first = first, .n = n};
    t->holders++;
    copiers->start(copiers, &p->task);
    while (copiers->n_busy == copiers->n || (t->is_untouched && t->holders > 1))
        rc = await_partition(r, rc);
    return rc;
}

int rw_restore_copy_records(struct rw_restore *r, size_t topic)
{
    const struct rw_planned_topic *planned = &r->plan.topics[topic];
    const struct rw_present_topic *is = planned->is;
    struct rw_topic_copy *t = rw_arena_alloc(&r->arena, sizeof(*t));
    *t = (struct rw_topic_copy){r, topic, .holders = 1};
    t->is_untouched = is->exists && !rw_str_is(rw_known_own(is->settings, RW_CLOSING_KEY), "0");
    int rc = rw_restore_masking_open(r, is->name, &t->masking);
    for (int32_t i = 0; !rc && !r->topics[topic].lacks_records && i < planned->was->n_partitions;) {
        const int32_t n = task_size(r, t, i);
        rc = start_task(r, t, i, n);
        i += n;
    }
    release_topic(r, t, rc);
    return rc;
}

int rw_restore_await_records(struct rw_restore *r, int code)
{
    while (r->caller->copiers->n_busy > 0)
        code = await_partition(r, code);
    /* Only the copiers have seen which brokers came and went meanwhile. */
    return code ? code
                : rw_cluster_refresh(rw_restore_cluster(r), NULL, 0, false, rw_restore_err(r));
}
