/*
 * Copies all committed records of a closed topic to another closed topic, at their offsets.
 *
 * The original is deleted afterwards, so its end must be final. The high watermark is no proof: the
 * leader may not know yet that the topic is closed, or may still be replicating a write. But it
 * accepts a restored batch only in a closed topic and at its log end offset, so an empty batch that
 * is acknowledged there seals the partition.
 *
 * Records can still follow the seal if an operator opens the topic for a while. So all partitions
 * are sealed and read again, until a pass finds no record.
 */
#include "backup/restore/steps.h"

#include "backup/live_reader.h"
#include "backup/restore/batcher.h"
#include "backup/writer.h"
#include "client/admin/one_topic.h"
#include "client/consumer.h"

enum { PASSES_MAX = 4, COMMIT_US = 10000000 };

struct preserving {
    struct rw_admin *admin;
    struct rw_topic *from, *to;
    int32_t partition;
    int64_t sealed_at;   /* -1: not yet */
    int64_t abort_at_us; /* until then, open transactions may end by themselves */
    struct rw_batcher batcher;
    struct rw_batch_writer writer;
    struct rw_write_partition out;
    bool found_records; /* in this pass */
    bool may_retry;     /* after the last failure */
};

static int find_topic(struct rw_admin *a, const struct rw_present_topic *t,
                      struct rw_topic **ret_topic)
{
    const int rc = rw_admin_await_topic(a, t->name, t->n_partitions, RW_FOR_AN_OUTAGE, ret_topic);
    return rc || rw_uuid_eq((*ret_topic)->id, t->id)
               ? rc
               : rw_admin_refuse(a, RW_E_EXISTS, "run the command again",
                                 "%s was recreated meanwhile", t->name);
}

static int list_offset(struct preserving *p, struct rw_topic *t, int64_t which, bool read_committed,
                       int64_t *ret_offset)
{
    return rw_list_offsets(p->admin->cluster, t, &p->partition, 1, which, read_committed,
                           ret_offset, p->admin->err);
}

/* ---- writing ---- */

static int begin_writing(struct preserving *p, struct rw_topic *t, int64_t *ret_end)
{
    const int rc = list_offset(p, t, RW_OFFSET_LATEST, false, ret_end);
    if (rc)
        return rc;
    rw_write_partition_open(&p->out, t, p->partition, *ret_end);
    rw_batcher_begin(&p->batcher, *ret_end);
    return RW_OK;
}

/* Each batch is flushed, because the reader uses the same cluster. */
static int write_batch(struct rw_batcher *b, struct rw_slice batch)
{
    struct preserving *p = RW_CONTAINER(b, struct preserving, batcher);
    const int rc = rw_batch_writer_add(&p->writer, &p->out, batch);
    rw_batch_writer_flush(&p->writer);
    if (!rc && !p->out.err.code)
        return RW_OK;
    p->may_retry = p->out.is_retriable;
    *p->admin->err = p->out.err;
    return p->out.err.code;
}

/* ---- one partition ---- */

static int seal(struct preserving *p)
{
    int64_t end = 0;
    int rc = begin_writing(p, p->from, &end);
    rc = rc ? rc : rw_batcher_reach(&p->batcher, end + 1);
    p->sealed_at = rc ? -1 : end;
    return rc;
}

/* Without the permission, the transaction's timeout ends the wait. */
static int abort_transactions(struct preserving *p, int64_t *next_us)
{
    const int64_t now_us = rw_cluster_now(p->admin->cluster);
    if (now_us < *next_us)
        return RW_OK;
    *next_us = now_us + COMMIT_US;
    const int rc = rw_restore_abort_blocking_txns(p->admin, p->from, p->partition);
    if (rc && rc != RW_E_CANCELED)
        rw_admin_tell(p->admin, "the transaction cannot be aborted (%s); see rollway txn abort",
                      p->admin->err->text);
    return rc == RW_E_CANCELED ? rc : RW_OK;
}

/* An open transaction may still commit, if it has sent all its records. */
static int await_transactions(struct preserving *p)
{
    int64_t abort_at_us = p->abort_at_us;
    for (struct rw_retry retry = rw_retry(p->admin->cluster, RW_UNTIL_THE_DEADLINE);;) {
        int64_t stable = 0;
        int rc = list_offset(p, p->from, RW_OFFSET_LATEST, true, &stable);
        if (rc || stable >= p->sealed_at)
            return rc;
        if (retry.pauses == 0)
            rw_admin_tell(p->admin, "waiting for an open transaction in %s-%d", p->from->name,
                          p->partition);
        if ((rc = abort_transactions(p, &abort_at_us)) != RW_OK)
            return rc;
        if (!rw_retry_again(&retry))
            return rw_client_fail(p->admin->err, retry.code, "%s-%d still has an open transaction",
                                  p->from->name, p->partition);
    }
}

static int copy_records(struct preserving *p)
{
    int64_t start = 0, copied = 0;
    int rc = list_offset(p, p->from, RW_OFFSET_EARLIEST, false, &start);
    rc = rc ? rc : begin_writing(p, p->to, &copied);
    struct rw_live_reader reader = {
        .range = {p->admin, p->from, p->partition, rw_max(start, copied), p->sealed_at}};
    while (!rc && (rc = rw_live_reader_next(&reader)) == 1) {
        p->found_records = true;
        rc = rw_batcher_add_record(&p->batcher, &reader.records.batch, &reader.record);
    }
    /* The reader also ends at the last stable offset, which may be lower on a new leader. */
    if (!rc && reader.fetched && reader.fetched->position < p->sealed_at)
        rc = rw_client_fail(p->admin->err, RW_E_AGAIN, "%s-%d was not read to its end",
                            p->from->name, p->partition);
    p->may_retry |= rc == RW_E_AGAIN || rc == RW_E_RANGE;
    rw_live_reader_deinit(&reader);
    return rc ? rc : rw_batcher_reach(&p->batcher, 0);
}

static int copy_partitions(struct preserving *p, const struct rw_present_topic *from,
                           const struct rw_present_topic *to)
{
    int rc = RW_OK;
    p->found_records = false;
    for (p->partition = 0; !rc && p->partition < from->n_partitions; p->partition++) {
        struct rw_retry retry = rw_retry(p->admin->cluster, RW_FOR_AN_OUTAGE);
        p->sealed_at = -1;
        do {
            p->may_retry = false;
            rc = find_topic(p->admin, from, &p->from);
            rc = rc ? rc : find_topic(p->admin, to, &p->to);
            rc = rc || p->sealed_at >= 0 ? rc : seal(p);
            rc = rc ? rc : await_transactions(p);
            rc = rc ? rc : copy_records(p);
        } while (rc && p->may_retry && rw_retry_again(&retry));
        rc = rw_retry_result(&retry, rc);
    }
    return rc;
}

int rw_restore_preserve_records(struct rw_admin *a, const struct rw_present_topic *from,
                                const struct rw_present_topic *to)
{
    struct preserving p = {a, .abort_at_us = rw_cluster_now(a->cluster) + COMMIT_US,
                           .batcher = {.take = write_batch, .err = a->err}};
    int rc = RW_OK;
    rw_builder_init(&p.batcher.builder);
    rw_batch_writer_init(&p.writer, a->cluster);
    for (int pass = 0; !rc && (pass < 2 || p.found_records); pass++)
        rc = pass < PASSES_MAX
                 ? copy_partitions(&p, from, to)
                 : rw_admin_refuse(a, RW_E_EXISTS,
                                   "stop the share groups that send dead letters to it, and run "
                                   "the command again",
                                   "%s is closed, but still gets records", from->name);
    rw_batch_writer_deinit(&p.writer);
    rw_builder_deinit(&p.batcher.builder);
    return rc;
}
