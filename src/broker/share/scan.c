/* Tells the machine which offsets hold records to deliver: no markers, gaps or aborted records. */
#include "broker/cold/loads.h"
#include "broker/share/reader.h"
#include "broker/share/runner.h"

#define SCAN_BYTES (4u << 20)

/* Moves the task's position over the batch, or as far as there is room. */
static int scan_batch(struct rw_share_runner *runner, struct rw_records *records, bool is_aborted)
{
    struct rw_share_task *t = runner->task;
    const struct rw_batch *b = &records->batch;
    const bool is_hidden = is_aborted || rw_batch_is_control(b);
    const ptrdiff_t bytes = records->end - records->at + RW_BATCH_HEADER_SIZE;
    struct rw_record r;
    int rc = RW_OK;
    while (!is_hidden && (rc = rw_records_next(records, &r)) == 1) {
        if (r.offset < t->next)
            continue;
        if (t->n == RW_SHARE_SCAN_MAX)
            return RW_OK;
        bool is_unreadable;
        t->entries[t->n++] = (struct rw_share_entry){.offset = r.offset,
                                                     .due_ms = rw_share_due_ms(&r, &is_unreadable),
                                                     .bytes = (int32_t)(bytes / b->records_count)};
        if (is_unreadable && runner->unreadable_delays++ == 0)
            runner->first_unreadable = r.offset;
        t->next = r.offset + 1;
    }
    if (!rc)
        t->next = rw_batch_last_offset(b) + 1;
    return rc;
}

static int scan_log(struct rw_share_runner *r, const struct rw_partition *p)
{
    struct rw_share_task *t = r->task;
    struct rw_share_reader reader = {.log = p->log, .cold = &r->cold};
    t->entries = (void *)rw_buf_extend(&r->found, RW_SHARE_SCAN_MAX * sizeof(*t->entries));
    int rc = t->entries ? RW_OK : RW_E_NOMEM;
    for (size_t bytes = 0;
         !rc && t->next < r->below && t->n < RW_SHARE_SCAN_MAX && bytes < SCAN_BYTES;
         bytes += reader.batch.n) {
        const struct rw_batch *b = &reader.records.batch;
        rc = rw_share_read_batch(&reader, t->next);
        if (rc < 0)
            break;
        if (rc == 0 || b->base_offset >= r->below) {
            t->next = r->below;
            break;
        }
        rc = t->read_committed ? rw_share_is_aborted(&reader) : 0;
        if (rc >= 0)
            rc = scan_batch(r, &reader.records, rc == 1);
    }
    if (rc == RW_E_AGAIN && reader.missing > t->next) /* behind a gap */
        t->next = reader.missing;
    rw_share_reader_deinit(&reader);
    /* What lies before damage is delivered; the next scan meets the error again. */
    return rc < 0 && t->n == 0 ? rc : RW_OK;
}

static int find_start_by_time(struct rw_share_runner *r, const struct rw_partition *p)
{
    struct rw_log_position found;
    int rc = rw_cold_search_run(&r->start, &r->cold, p->log, r->below, &found);
    if (!rc)
        r->task->next = found.offset < 0 ? r->below : found.offset;
    return rc;
}

void rw_share_scan(struct rw_share_runner *r, struct rw_partition *p)
{
    struct rw_share_task *t = r->task;
    const int64_t start = p->part.start;
    r->below = rw_part_readable(&p->part, t->read_committed);
    if (t->next < 0 && t->start_ms >= 0 && start < r->below) {
        r->start.ms = t->start_ms;
        if (rw_cold_search_is_ready(&r->start, p))
            rw_share_runner_read(r, p, find_start_by_time, NULL);
        else
            rw_share_runner_wait(r, p);
    } else if (t->next < start || t->next > p->part.end) {
        const bool at_end = t->next < 0 ? t->start_ms == RW_SHARE_LATEST : t->next > start;
        rw_share_report_expired(r->shard, t->group, t->id, t->next < 0 ? 0 : start - t->next);
        t->next = at_end ? r->below : start;
        rw_share_runner_finish(r, RW_OK);
    } else if (t->next < r->below &&
               (!rw_cold_has(p, t->next) || rw_cold_ask(p, t->next, true) > t->next)) {
        rw_share_runner_read(r, p, scan_log, NULL);
    } else {
        rw_share_runner_wait(r, p);
    }
}
