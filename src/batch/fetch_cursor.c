/* See fetch_cursor.h. */
#include "batch/fetch_cursor.h"

#include "base/order.h"

static int read_header(struct rw_slice bytes, struct rw_batch *ret_header)
{
    const int rc = rw_batch_decode(bytes.p, bytes.n, ret_header);
    if (rc)
        return rc == RW_E_SHORT ? 0 : rc;
    return rw_batch_size(ret_header) <= bytes.n;
}

/* An entry covers its producer's batches from first_offset up to that producer's next marker. */
static enum rw_fetched_kind classify(struct rw_fetch_cursor *c, const struct rw_batch *b)
{
    for (int32_t i = 0; b->attributes & RW_ATTR_TRANSACTIONAL && i < c->n_aborted; i++) {
        struct rw_fetch_aborted *t = &c->aborted[i];
        if (t->producer_id != b->producer_id || t->first_offset > rw_batch_last_offset(b))
            continue;
        if (!rw_batch_is_control(b))
            return RW_FETCHED_ABORTED;
        t->first_offset = INT64_MAX;
    }
    return rw_batch_is_control(b) ? RW_FETCHED_CONTROL : RW_FETCHED_COMMITTED;
}

int rw_fetch_cursor_next(struct rw_fetch_cursor *c, struct rw_fetched_batch *ret_batch)
{
    struct rw_batch header;
    const int rc = read_header(c->left, &header);
    if (rc != 1)
        return rc;
    const struct rw_slice bytes = rw_slice(c->left.p, rw_batch_size(&header));
    if (!c->skips_crcs && rw_batch_crc(bytes.p, bytes.n) != header.crc)
        return RW_E_CORRUPT;
    c->left = rw_slice(bytes.p + bytes.n, c->left.n - bytes.n);
    *ret_batch = (struct rw_fetched_batch){header, bytes, classify(c, &header)};
    return 1;
}

int64_t rw_fetch_cursor_end(const struct rw_fetch_cursor *c, int64_t from)
{
    struct rw_batch header;
    for (struct rw_slice left = c->left; read_header(left, &header) == 1;) {
        from = rw_max(from, rw_batch_last_offset(&header) + 1);
        left = rw_slice(left.p + rw_batch_size(&header), left.n - rw_batch_size(&header));
    }
    return from;
}
