/* See remains.h. */
#include "metalog/remains.h"

#include "base/bisect.h"
#include "base/mem.h"
#include "base/order.h"

void rw_remains_deinit(struct rw_remains *r)
{
    rw_buf_deinit(&r->snapshot_bytes);
    rw_buf_deinit(&r->batches);
    rw_free(r->rows);
    rw_free(r->epoch_ends);
    *r = (struct rw_remains){0};
}

/* The end of what precedes row i. */
static struct rw_raft_mark mark_before(const struct rw_remains *r, size_t i)
{
    return i > 0 ? r->rows[i - 1].mark : r->snapshot;
}

struct rw_raft_mark rw_remains_last(const struct rw_remains *r)
{
    return mark_before(r, r->n);
}

struct rw_raft_mark rw_remains_reach(const struct rw_remains *r)
{
    const struct rw_raft_mark last = rw_remains_last(r);
    if (r->is_last_epoch_unknown)
        return (struct rw_raft_mark){rw_max(last.end, r->synced.end), -1};
    /* A checksum covers the epoch of the synced mark, but not that of a batch. */
    const bool is_confirmed = r->synced.end == last.end && r->synced.epoch >= 0;
    return r->synced.end > last.end || is_confirmed ? r->synced : last;
}

static int add_row(struct rw_remains *r, const uint8_t *bytes, struct rw_remains_row row)
{
    if (row.base < rw_remains_last(r).end)
        return RW_OK;
    struct rw_remains_row *rows = rw_array_grow(r->rows, r->n, &r->cap, sizeof(*rows));
    if (!rows)
        return RW_E_NOMEM;
    r->rows = rows;
    row.at = r->batches.n;
    rw_buf_add(&r->batches, bytes, row.size);
    if (r->batches.failed)
        return RW_E_NOMEM;
    rows[r->n++] = row;
    return RW_OK;
}

int rw_remains_add(struct rw_remains *r, const uint8_t *bytes, const struct rw_batch *b)
{
    /* A crash may leave the log that a leader's snapshot was to replace. */
    if (r->snapshot.end > 0 && b->leader_epoch < r->snapshot.epoch)
        return RW_OK;
    return add_row(r, bytes,
                   (struct rw_remains_row){.base = b->base_offset,
                                           .mark = {rw_batch_last_offset(b) + 1, b->leader_epoch},
                                           .size = rw_batch_size(b)});
}

void rw_remains_witness(struct rw_remains *r, struct rw_raft_mark synced)
{
    if (synced.end > r->synced.end || (synced.end == r->synced.end && r->synced.epoch < 0))
        r->synced = synced;
}

void rw_remains_drop_torn_end(struct rw_remains *r)
{
    for (size_t i = 0; i < r->n; i++) {
        const int64_t end = mark_before(r, i).end;
        if (r->rows[i].base > end && end >= r->synced.end) {
            r->batches.n = r->rows[i].at;
            r->n = i;
        }
    }
}

bool rw_remains_find_gap(const struct rw_remains *r, int64_t offset, struct rw_gap *ret_gap)
{
    for (size_t i = 0; i <= r->n; i++) {
        const struct rw_gap gap = {mark_before(r, i).end,
                                   i < r->n ? r->rows[i].base : r->synced.end};
        if (gap.from >= offset && gap.from < gap.below) {
            *ret_gap = gap;
            return true;
        }
    }
    return false;
}

bool rw_remains_are_whole(const struct rw_remains *r)
{
    struct rw_gap gap;
    return !rw_remains_find_gap(r, 0, &gap);
}

static size_t count_below(const struct rw_remains *r, int64_t offset)
{
    return RW_BISECT(i, r->n, r->rows[i].base < offset);
}

bool rw_remains_have(const struct rw_remains *r, struct rw_raft_mark mark)
{
    const struct rw_raft_mark own = mark_before(r, count_below(r, mark.end));
    return own.end == mark.end && own.epoch == mark.epoch;
}

struct rw_slice rw_remains_read(const struct rw_remains *r, int64_t offset, size_t max_bytes)
{
    const size_t first = count_below(r, offset);
    if (first == r->n)
        return rw_slice("", 0);
    size_t bytes = r->rows[first].size;
    for (size_t i = first + 1; i < r->n && bytes + r->rows[i].size <= max_bytes; i++)
        bytes += r->rows[i].size;
    return rw_slice(r->batches.p + r->rows[first].at, bytes);
}

/* ---- two copies ---- */

/* 0: the log is not known to have had a record of that epoch. */
static int64_t known_end_of(const struct rw_remains *r, int32_t epoch)
{
    const size_t n = RW_BISECT(i, r->n, r->rows[i].mark.epoch <= epoch);
    const struct rw_raft_mark intact = mark_before(r, n);
    int64_t end = intact.epoch == epoch ? intact.end : 0;
    const size_t k = RW_BISECT(i, r->n_epoch_ends, r->epoch_ends[i].epoch < epoch);
    if (k < r->n_epoch_ends && r->epoch_ends[k].epoch == epoch)
        end = rw_max(end, r->epoch_ends[k].end);
    return r->synced.epoch == epoch ? rw_max(end, r->synced.end) : end;
}

/* Paper 5.3: a log with a record of some epoch is, up to that record, the log of that epoch's
 * leader. So two logs that share an epoch had the same records, also where one has a gap now. */
static int64_t agree_below(const struct rw_remains *own, const struct rw_remains *other)
{
    int64_t agreed = 0;
    for (size_t i = 0; i <= other->n; i++) {
        const struct rw_raft_mark theirs = mark_before(other, i);
        agreed = rw_max(agreed, rw_min(theirs.end, known_end_of(own, theirs.epoch)));
    }
    return agreed;
}

/* No checksum covers a base offset, so only the batches before the first gap are certain to be in
 * the right place. */
static int64_t contiguous_below(const struct rw_remains *r)
{
    struct rw_gap gap;
    return rw_remains_find_gap(r, 0, &gap) ? gap.from : rw_remains_last(r).end;
}

int rw_remains_fill(struct rw_remains *own, const struct rw_remains *other)
{
    const int64_t agreed = agree_below(own, other);
    const bool takes_snapshot =
        other->snapshot.end > own->snapshot.end && other->snapshot.end <= agreed;
    const struct rw_remains *base = takes_snapshot ? other : own;
    struct rw_remains both = {.snapshot = base->snapshot,
                              .synced = own->synced,
                              .is_last_epoch_unknown = own->is_last_epoch_unknown,
                              .checkpoint_epoch = own->checkpoint_epoch};
    rw_buf_add(&both.snapshot_bytes, base->snapshot_bytes.p, base->snapshot_bytes.n);
    int rc = both.snapshot_bytes.failed ? RW_E_NOMEM : RW_OK;
    const size_t n_other = count_below(other, agreed);
    const struct rw_gap replaced = {rw_max(contiguous_below(own), other->snapshot.end),
                                    rw_min(contiguous_below(other), agreed)};
    size_t i = 0;
    size_t k = 0;
    while (rc == RW_OK && (i < own->n || k < n_other)) {
        const bool is_own =
            k == n_other || (i < own->n && own->rows[i].base <= other->rows[k].base);
        const struct rw_remains *from = is_own ? own : other;
        const struct rw_remains_row row = from->rows[is_own ? i++ : k++];
        if (!is_own || row.base < replaced.from || row.base >= replaced.below)
            rc = add_row(&both, from->batches.p + row.at, row);
    }
    if (rc) {
        rw_remains_deinit(&both);
        return rc;
    }
    both.epoch_ends = own->epoch_ends;
    both.n_epoch_ends = own->n_epoch_ends;
    own->epoch_ends = NULL;
    rw_remains_deinit(own);
    *own = both;
    return RW_OK;
}

/* Paper 5.4.1: a log is as good as another if it ends in a later epoch, or no earlier in the same.
 */
bool rw_remains_supersede(const struct rw_remains *other, const struct rw_remains *own)
{
    const struct rw_raft_mark theirs = rw_remains_last(other);
    const struct rw_raft_mark reach = rw_remains_reach(own);
    if (!rw_remains_are_whole(other))
        return false;
    if (reach.epoch < 0)
        return theirs.end >= reach.end &&
               theirs.epoch >= (own->is_last_epoch_unknown ? own->checkpoint_epoch
                                                           : rw_remains_last(own).epoch);
    return theirs.epoch != reach.epoch ? theirs.epoch > reach.epoch : theirs.end >= reach.end;
}
