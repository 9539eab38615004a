/* A sorted array of aborted transactions and its file format. The files are in txn_files.c. */
#include "log/format/txn_index.h"

#include "base/bisect.h"
#include "base/bytes.h"
#include "base/mem.h"

void rw_txn_index_deinit(struct rw_txn_index *x)
{
    rw_free(x->at);
    *x = (struct rw_txn_index){0};
}

int rw_txn_index_reserve(struct rw_txn_index *x, size_t more)
{
    if (x->cap - x->n >= more)
        return RW_OK;
    size_t cap = x->n + x->n / 2 + more;
    struct rw_aborted_txn *at = rw_realloc_array(x->at, cap, sizeof(*at));
    if (!at)
        return RW_E_NOMEM;
    x->at = at;
    x->cap = cap;
    return RW_OK;
}

int rw_txn_index_add(struct rw_txn_index *x, const struct rw_aborted_txn *txn)
{
    int rc = rw_txn_index_reserve(x, 1);
    if (!rc)
        x->at[x->n++] = *txn;
    return rc;
}

size_t rw_txn_index_find(const struct rw_txn_index *x, int64_t offset)
{
    return RW_BISECT(i, x->n, x->at[i].last_offset < offset);
}

bool rw_txn_index_covers(const struct rw_txn_index *x, int64_t producer_id, int64_t offset)
{
    for (size_t i = rw_txn_index_find(x, offset); i < x->n; i++) {
        if (x->at[i].producer_id == producer_id)
            return x->at[i].first_offset <= offset;
        if (x->at[i].last_stable > offset)
            break;
    }
    return false;
}

void rw_txn_index_encode(const struct rw_txn_index *x, struct rw_buf *out)
{
    for (size_t i = 0; i < x->n; i++) {
        rw_buf_add_be16(out, 0);
        rw_buf_add_be64(out, (uint64_t)x->at[i].producer_id);
        rw_buf_add_be64(out, (uint64_t)x->at[i].first_offset);
        rw_buf_add_be64(out, (uint64_t)x->at[i].last_offset);
        rw_buf_add_be64(out, (uint64_t)x->at[i].last_stable);
    }
}

/* The format has no checksum, so a row is checked against everything that must hold for it. */
static int decode_row(struct rw_txn_index *x, const uint8_t *row)
{
    const struct rw_aborted_txn txn = {.producer_id = (int64_t)rw_load_be64(row + 2),
                                       .first_offset = (int64_t)rw_load_be64(row + 10),
                                       .last_offset = (int64_t)rw_load_be64(row + 18),
                                       .last_stable = (int64_t)rw_load_be64(row + 26)};
    if (rw_load_be16(row) != 0 || txn.producer_id < 0 || txn.first_offset < 0 ||
        txn.first_offset >= txn.last_offset || txn.last_stable < 0 ||
        txn.last_stable - 1 > txn.last_offset ||
        (x->n && x->at[x->n - 1].last_offset >= txn.last_offset))
        return RW_E_CORRUPT;
    /* Earlier releases overstated last_stable when they aborted what Kafka had left open. */
    for (size_t i = x->n; i-- > 0 && x->at[i].last_stable > txn.first_offset;)
        x->at[i].last_stable = txn.first_offset;
    return rw_txn_index_add(x, &txn);
}

int rw_txn_index_decode(struct rw_txn_index *x, struct rw_slice bytes)
{
    x->n = 0;
    if (bytes.n % RW_TXN_INDEX_ROW)
        return RW_E_CORRUPT;
    int rc = rw_txn_index_reserve(x, bytes.n / RW_TXN_INDEX_ROW);
    for (size_t at = 0; at < bytes.n && !rc; at += RW_TXN_INDEX_ROW)
        rc = decode_row(x, bytes.p + at);
    if (rc)
        x->n = 0;
    return rc;
}
