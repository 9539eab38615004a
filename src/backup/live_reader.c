/* See live_reader.h. */
#include "backup/live_reader.h"

#include "base/order.h"

enum { USUAL_RECORD_BYTES = 1024 };

static int open_fetcher(struct rw_live_reader *r)
{
    const struct rw_live_range *of = &r->range;
    const int64_t records = rw_min(of->end - of->start, RW_LIVE_FETCH_BYTES / USUAL_RECORD_BYTES);
    const struct rw_fetcher_options options = {
        .max_bytes = r->max_bytes ? r->max_bytes : (int32_t)records * USUAL_RECORD_BYTES,
        .read_committed = !r->reads_uncommitted};
    const struct rw_fetch_range range = {of->topic, of->partition, of->start, .end = of->end};
    const int rc = rw_fetcher_new(of->admin->cluster, &options, &r->fetcher, of->admin->err);
    return rc ? rc : rw_fetcher_assign(r->fetcher, &range, &r->fetched, of->admin->err);
}

int rw_live_reader_next(struct rw_live_reader *r)
{
    struct rw_client_err *err = r->range.admin->err;
    struct rw_fetched_batch batch;
    int rc = RW_OK;
    if (r->range.start >= r->range.end || (!r->fetcher && (rc = open_fetcher(r)) != RW_OK))
        return rc;
    while (rc >= 0) {
        rc = r->is_in_batch ? rw_records_next(&r->records, &r->record) : 0;
        if (rc == 1 && r->record.offset >= r->range.start)
            return r->record.offset < r->range.end;
        if (rc)
            continue;
        rc = rw_fetcher_next_batch(r->fetcher, &batch, err);
        r->is_cut_short = rc == RW_E_RANGE || rc == RW_E_CORRUPT;
        r->is_in_batch = rc == 1 && batch.kind == RW_FETCHED_COMMITTED;
        if (r->is_in_batch)
            rc = rw_records_open(&r->records, batch.bytes.p, batch.bytes.n);
        else if (rc < 0 && err->kafka)
            return rw_client_fail_kafka(err, err->kafka, NULL, 0, r->range.topic->name);
        else if (rc <= 0 && rc != RW_E_CORRUPT && rc != RW_E_UNSUPPORTED)
            return rc;
    }
    return rw_client_fail(err, rc, "a batch of %s-%d cannot be read: %s", r->range.topic->name,
                          r->range.partition, rw_code_text(rc));
}

void rw_live_reader_deinit(struct rw_live_reader *r)
{
    rw_records_deinit(&r->records);
    rw_fetcher_free(r->fetcher);
}
