/*
 * See find_time.h. The newest record is found by the same walk, whose `ms` rises with all that it
 * learns. So the store is not asked at all when the log has the newest record, as it nearly always
 * does.
 */
#include "broker/cold/find_time.h"

#include "base/order.h"
#include "broker/cold/loads.h"

bool rw_cold_search_is_ready(struct rw_cold_search *s, struct rw_partition *p)
{
    if (!rw_cold_has(p, s->at))
        s->needs = RW_COLD_NEEDS_NOTHING;
    return s->needs == RW_COLD_NEEDS_HEAD    ? rw_cold_ask_head(p, s->at)
           : s->needs == RW_COLD_NEEDS_BLOCK ? rw_cold_ask(p, s->at, false) > s->at
                                             : true;
}

/* Moves to the first block below `to` that may have the record, or to `to`. */
static int look_at_head(struct rw_cold_search *s, const struct rw_cold_view *v,
                        const struct rw_cold_key *key, int64_t to)
{
    struct rw_buf bytes = {0};
    struct rw_cold_piece piece;
    struct rw_cold_head head;
    s->needs = RW_COLD_NEEDS_HEAD;
    int rc = rw_cold_cache_read(v->cache, key, RW_COLD_HEAD, &bytes, &piece, NULL);
    if (rc == RW_OK)
        rc = rw_cold_head_read(rw_slice(bytes.p, bytes.n), NULL, &head);
    for (size_t i = 0; !rc && s->is_newest && i < head.n_blocks; i++) {
        const struct rw_cold_block b = rw_cold_head_block(&head, i);
        if (b.from >= s->at && b.to <= to)
            s->ms = rw_max(s->ms, b.max_ms);
    }
    if (rc == RW_OK) {
        const size_t i = rw_cold_find_time(&head, s->at, s->ms);
        const int64_t from = i < head.n_blocks ? rw_cold_head_block(&head, i).from : to;
        s->at = rw_max(s->at, rw_min(from, to));
        s->needs = from < to ? RW_COLD_NEEDS_BLOCK : RW_COLD_NEEDS_NOTHING;
        rw_cold_cache_done(v->cache, key, RW_COLD_HEAD);
    }
    rw_buf_deinit(&bytes);
    return rc;
}

static bool is_over(const struct rw_cold_search *s)
{
    return s->has_found && (!s->is_newest || s->found.timestamp == INT64_MAX);
}

static int look_at_batch(struct rw_cold_search *s, struct rw_records *records, const uint8_t *p,
                         const struct rw_batch *batch)
{
    struct rw_record r;
    int rc = rw_records_open(records, p, rw_batch_size(batch));
    while (rc >= 0 && !is_over(s) && (rc = rw_records_next(records, &r)) == 1) {
        if (r.offset < s->at || r.timestamp < s->ms)
            continue;
        s->has_found = true;
        s->found = (struct rw_log_position){r.offset, r.timestamp, batch->leader_epoch};
        if (!is_over(s))
            s->ms = r.timestamp + 1;
    }
    return rc < 0 ? rc : RW_OK;
}

static int look_at_block(struct rw_cold_search *s, const struct rw_cold_view *v)
{
    struct rw_cold_batches b = {0};
    struct rw_records records = {0};
    struct rw_batch batch;
    int rc = rw_cold_read(v, s->at, &b);
    for (size_t at = b.at; !rc && !is_over(s) && at < b.end; at += rc ? 0 : rw_batch_size(&batch))
        if ((rc = rw_batch_decode(b.bytes.p + at, b.end - at, &batch)) == RW_OK &&
            batch.max_timestamp >= s->ms)
            rc = look_at_batch(s, &records, b.bytes.p + at, &batch);
    if (rc == RW_OK) {
        rw_cold_read_done(v, s->at);
        s->at = b.to;
        s->needs = RW_COLD_NEEDS_NOTHING;
    }
    rw_records_deinit(&records);
    rw_cold_batches_deinit(&b);
    return rc;
}

static int search_cold(struct rw_cold_search *s, const struct rw_cold_view *v)
{
    for (size_t i = 0; s->is_newest && i < rw_cold_rows_count(v->rows); i++) {
        const struct rw_cold_row *row = &v->rows->at[i];
        if (row->object.name.from >= rw_max(row->from, s->at) &&
            row->object.name.to <= rw_min(row->to, v->local_start))
            s->ms = rw_max(s->ms, row->object.max_ms);
    }
    int rc = RW_OK;
    while (!rc && !is_over(s) && s->at < v->local_start) {
        struct rw_cold_key key;
        int64_t to;
        const struct rw_cold_row *row = rw_cold_view_row(v, s->at, &key, &to);
        if (!row) {
            s->needs = RW_COLD_NEEDS_HEAD;
            rc = RW_E_AGAIN;
        } else if (row->object.max_ms < s->ms) {
            s->at = to;
            s->needs = RW_COLD_NEEDS_NOTHING;
        } else {
            rc = s->needs == RW_COLD_NEEDS_BLOCK ? look_at_block(s, v)
                                                 : look_at_head(s, v, &key, to);
        }
    }
    return rc;
}

int rw_cold_search_run(struct rw_cold_search *s, const struct rw_cold_view *v, struct rw_log *log,
                       int64_t below, struct rw_log_position *ret_position)
{
    struct rw_log_position local = {-1, -1, -1};
    if (s->is_newest && s->at < v->start) /* what it has learned may have been deleted */
        *s = (struct rw_cold_search){.is_newest = true};
    s->at = rw_max(s->at, v->start);
    int rc = s->is_newest ? rw_log_max_time(log, below, &local) : RW_OK;
    s->ms = rw_max(s->ms, local.timestamp);
    if (rc || (rc = search_cold(s, v)))
        return rc;
    if (s->has_found && !s->is_newest) {
        *ret_position = s->found;
        return RW_OK;
    }
    if (!s->is_newest && (rc = rw_log_find_time(log, s->ms, below, &local)))
        return rc;
    if (v->is_tiered && rw_log_start(log) > v->local_start)
        return RW_E_AGAIN; /* segments have left since the view was taken */
    *ret_position = s->has_found && s->found.timestamp >= local.timestamp ? s->found : local;
    return RW_OK;
}
