/*
 * Writes the committed records of some partitions of one topic. Each attempt asks where they end,
 * checks that the backup's records may follow, and gives the rest to the writer.
 */
#include "backup/restore/records.h"

#include "admin/topics.h"
#include "backup/restore/batcher.h"
#include "backup/writer.h"
#include "base/order.h"
#include "client/admin/one_topic.h"
#include "client/offsets.h"
#include "wire/offsets.h"

struct partition {
    int32_t index;
    const struct rw_saved_partition *was;
    int64_t *end;  /* that it has in the cluster */
    int64_t start; /* that it has yet to get; 0: none */
    struct rw_write_partition out;
    /* The offsets of values that masks withhold, until those records are known to be stored. The
     * list outlives an attempt, because a write whose response was lost may show up later. */
    struct rw_buf withheld;
    int64_t masked_end; /* the records below it were examined for that list */
};

struct filling {
    struct rw_partition_copy *task;
    struct rw_restore *restore; /* the copier's view */
    struct rw_admin *admin;
    size_t topic;
    const char *name;
    struct rw_topic *there;
    struct rw_restored_topic *outcome;
    struct rw_restore_masking masking;

    struct partition *partitions;
    int32_t n;
    struct partition *current; /* is being checked or written, or has failed */
    struct rw_batcher batcher;
    struct rw_batch_writer writer;
    struct rw_arena scratch; /* of one attempt */
    struct rw_retry retry;
    bool may_retry; /* after the last failure */
};

/* ---- counting what is stored ---- */

static int note_withheld(struct filling *f, struct rw_record record)
{
    struct partition *p = f->current;
    if (!f->masking.masks || record.offset < p->masked_end)
        return RW_OK;
    p->masked_end = record.offset + 1;
    const int rc = rw_mask_record(&f->masking.masker, &record);
    if (rc == RW_E_RECORD)
        rw_buf_add_be64(&p->withheld, (uint64_t)record.offset);
    return rc == RW_E_NOMEM ? rw_client_no_memory(rw_restore_err(f->restore)) : RW_OK;
}

static int64_t within_backup(const struct partition *p, int64_t offset)
{
    return rw_max(p->was->start, rw_min(offset, p->was->end));
}

static void note_end(struct filling *f, struct partition *p, int64_t end)
{
    size_t at = 0;
    for (; at < p->withheld.n && (int64_t)rw_load_be64(p->withheld.p + at) < end; at += sizeof(end))
        f->outcome->withheld++;
    rw_buf_consume(&p->withheld, at);
    f->restore->caller->copiers->progress += within_backup(p, end) - within_backup(p, *p->end);
    if (end > *p->end)
        f->retry.pauses = 0;
    *p->end = end;
}

static void note_acknowledged(struct filling *f, struct partition *p)
{
    if (p->out.may_have_stored)
        f->task->topic->is_untouched = false;
    if (p->out.end > *p->end)
        note_end(f, p, p->out.end);
}

/* ---- 1. where the partitions end ---- */

/* Whether the backup's records may follow what the partition has now. */
static int check_end(struct filling *f, struct partition *p, int64_t end)
{
    const struct rw_compared_range range = {f->topic, f->there, p->index, .end = end};
    const int64_t compared = *p->end;
    enum rw_match match = RW_MATCH_SAME;
    f->current = p;
    note_end(f, p, end);
    if (p->was->first_held > rw_max(p->was->start, end) && !f->restore->args.no_cold) {
        f->outcome->lacks_records = true;
        return RW_OK;
    }
    /* A partition that had nothing also begins behind the cold records that were given up. */
    p->start = rw_max(p->start, end <= p->was->start ? p->was->first_held : p->was->start);
    const int rc = end == compared ? RW_OK : rw_restore_compare(f->restore, range, &match);
    if (rc || match != RW_MATCH_OTHER)
        return rc;
    return rw_admin_refuse(f->admin, RW_E_EXISTS, "delete the topic, and stop its producers",
                           "it has received records that are not from the backup");
}

/* A producer may have come between the plan and the closing, in any partition. */
static int check_untouched(struct filling *f)
{
    struct rw_restore *r = f->restore;
    const struct rw_planned_topic *t = &r->plan.topics[f->topic];
    int64_t *ends = rw_restore_array(r, (size_t)t->was->n_partitions, sizeof(*ends));
    const int rc = rw_restore_list_offsets(r, f->there, t->was->n_partitions, t->is->starts, ends);
    for (int32_t i = 0; !rc && i < t->was->n_partitions; i++)
        if (ends[i] > t->is->ends[i] && t->is->ends[i] < t->was->partitions[i].end)
            f->outcome->is_overtaken = f->outcome->lacks_records = true;
    return rc;
}

static int check_ends(struct filling *f, bool has_new_metadata)
{
    struct rw_offset_lookup *ends = rw_arena_array(&f->scratch, (size_t)f->n, sizeof(*ends));
    bool has_moved = false;
    for (int32_t i = 0; i < f->n; i++)
        ends[i] = (struct rw_offset_lookup){f->there, f->partitions[i].index, -1};
    int rc = rw_look_up_offsets(f->admin->cluster, ends, f->n, RW_OFFSET_LATEST, false, false,
                                f->admin->err);
    for (int32_t i = 0; i < f->n; i++)
        has_moved |= ends[i].offset != *f->partitions[i].end;
    if (!rc && f->task->topic->is_untouched && (has_new_metadata || has_moved))
        rc = check_untouched(f);
    for (int32_t i = 0; !rc && !f->outcome->lacks_records && i < f->n; i++)
        rc = check_end(f, &f->partitions[i], ends[i].offset);
    return rc;
}

/* ---- 2. their records ---- */

static int write_batch(struct rw_batcher *b, struct rw_slice batch)
{
    struct filling *f = RW_CONTAINER(b, struct filling, batcher);
    if (f->restore->caller->copiers->is_stopping)
        return RW_E_CANCELED;
    const int rc = rw_batch_writer_add(&f->writer, &f->current->out, batch);
    note_acknowledged(f, f->current);
    rw_restore_masking_next_batch(&f->masking);
    return rc;
}

static int write_records(struct filling *f, const struct rw_backup_log *log, int64_t from)
{
    struct rw_restore *r = f->restore;
    struct rw_record_reader reader;
    int read = rw_record_reader_open(&reader, &r->source->generation, log, from);
    int rc = read ? RW_OK : rw_batcher_reach(&f->batcher, log->start);
    while (!rc && read >= 0 && (read = rw_record_reader_next(&reader)) == 1) {
        rc = rw_batcher_add(&f->batcher, &reader);
        rc = rc ? rc : note_withheld(f, reader.record);
    }
    f->batcher.gap = reader.gap;
    rw_record_reader_close(&reader);
    return read < 0 ? rw_restore_unreadable(r->caller, log->name, read) : rc;
}

/* A failed write stays in p->out, and does not stop the other partitions. */
static int write_partition(struct filling *f, struct partition *p)
{
    f->current = p;
    rw_batcher_begin(&f->batcher, *p->end);
    int rc = *p->end < p->was->end ? write_records(f, p->was->log, *p->end) : RW_OK;
    rc = rc ? rc : rw_batcher_reach(&f->batcher, p->was->floor);
    return p->out.err.code ? RW_OK : rc;
}

static int write_partitions(struct filling *f)
{
    struct partition *const all = f->partitions, *failed = NULL;
    int rc = RW_OK;
    for (struct partition *p = all; p < all + f->n; p++)
        rw_write_partition_open(&p->out, f->there, p->index, *p->end);
    for (struct partition *p = all; !rc && p < all + f->n; p++)
        rc = write_partition(f, p);
    rw_batch_writer_flush(&f->writer);
    for (struct partition *p = all; p < all + f->n; p++) {
        note_acknowledged(f, p);
        if (p->out.err.code && (!failed || failed->out.is_retriable))
            failed = p;
    }
    if (rc || !failed)
        return rc;
    f->current = failed;
    f->may_retry = failed->out.is_retriable;
    *f->admin->err = failed->out.err;
    return failed->out.err.code;
}

/* ---- 3. their start offsets ---- */

/* Also trims the later partitions that have the same leader. A topic that is only compacted refuses
 * it, and begins with offsets that have no records. */
static int trim_starts(struct filling *f, struct partition *first)
{
    struct rw_admin_partition *rows = rw_arena_array(&f->scratch, (size_t)f->n, sizeof(*rows));
    const struct rw_client_err *err = f->admin->err;
    int32_t n = 0;
    f->current = first;
    for (const struct partition *p = first; p < f->partitions + f->n; p++)
        if (p->start > 0 && p->out.leader == first->out.leader)
            rows[n++] = (struct rw_admin_partition){rw_str(f->name), p->index, .offset = p->start};
    const int rc =
        rw_admin_demand(f->admin, first->out.leader, rw_build_delete_records(&f->scratch, rows, n),
                        "advancing its start offset", NULL);
    if (rc == RW_E_CANCELED)
        return rc;
    if (rc && err->kafka != RW_KERR_POLICY_VIOLATION) {
        f->may_retry = err->kafka ? rw_kerr_retriable(err->kafka) : rw_code_is_connection(rc);
        return rc;
    }
    for (int32_t i = 0; i < n; i++)
        f->partitions[rows[i].index - f->task->first].start = 0;
    return RW_OK;
}

/* ---- the attempts ---- */

static int try_to_fill(struct filling *f)
{
    const int32_t needed = f->task->first + f->n;
    const bool needs_metadata = f->may_retry || !f->there || f->there->n_partitions < needed;
    f->may_retry = false;
    rw_arena_reset(&f->scratch);
    int rc = needs_metadata
                 ? rw_admin_await_topic(f->admin, f->name, needed, RW_FOR_AN_OUTAGE, &f->there)
                 : RW_OK;
    rc = rc ? rc : check_ends(f, needs_metadata);
    if (rc || f->outcome->lacks_records)
        return rc;
    rc = write_partitions(f);
    for (struct partition *p = f->partitions; !rc && p < f->partitions + f->n; p++)
        rc = p->start > 0 ? trim_starts(f, p) : RW_OK;
    return rc;
}

static int fill_partitions(struct filling *f)
{
    struct rw_restore *r = f->restore;
    int rc;
    f->current = f->partitions = rw_restore_array(r, (size_t)f->n, sizeof(*f->partitions));
    for (int32_t i = 0, index = f->task->first; i < f->n; i++, index++)
        f->partitions[i] = (struct partition){index, &r->saved.topics[f->topic].partitions[index],
                                              .end = &r->present.topics[f->topic].ends[index]};
    f->there = rw_restore_find_topic(r, f->name);
    do
        rc = try_to_fill(f);
    while (rc && f->may_retry && rw_retry_again(&f->retry));
    for (int32_t i = 0; i < f->n; i++)
        rw_buf_deinit(&f->partitions[i].withheld);
    f->task->partition = f->current->index;
    if (!rc || r->caller->unreadable)
        return rc;
    const struct rw_client_err why = *f->admin->err;
    return rw_admin_refuse(f->admin, rw_retry_result(&f->retry, rc), why.hint, "%s-%d: %s", f->name,
                           f->current->index, why.text);
}

int rw_partition_copy_work(struct rw_copy_task *task)
{
    struct rw_partition_copy *p = RW_CONTAINER(task, struct rw_partition_copy, task);
    const struct rw_restore *r = p->topic->restore;
    struct rw_restore_caller caller = {&task->copier->admin, .copiers = r->caller->copiers};
    /* The copier's own connections and memory, and what stays as it is while records are copied. */
    struct rw_restore view = {&caller,           r->args,
                              .saved = r->saved, .present = r->present,
                              .plan = r->plan,   .source = r->source};
    struct filling f = {.task = p,
                        .restore = &view,
                        .admin = caller.admin,
                        .topic = p->topic->index,
                        .name = r->plan.topics[p->topic->index].is->name,
                        .outcome = &p->outcome,
                        .n = p->n,
                        .retry = rw_retry(caller.admin->cluster, RW_FOR_AN_OUTAGE),
                        .batcher = {.take = write_batch, .err = caller.admin->err}};
    rw_restore_masking_share(&p->topic->masking, &f.masking);
    rw_builder_init(&f.batcher.builder);
    rw_batch_writer_init(&f.writer, caller.admin->cluster);
    const int rc = fill_partitions(&f);
    rw_batch_writer_deinit(&f.writer);
    p->unreadable = caller.unreadable;
    rw_builder_deinit(&f.batcher.builder);
    rw_restore_masking_close(&f.masking);
    rw_arena_deinit(&f.scratch);
    rw_arena_deinit(&view.arena);
    return rc;
}
