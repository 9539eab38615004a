/* A .txnindex file: what decodes can be searched, and survives being written again. */
#include "fuzz.h"
#include "log/format/txn_index.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rw_txn_index x = {0}, again = {0};
    struct rw_buf bytes = {0};
    int rc = rw_txn_index_decode(&x, rw_slice(data, size));
    rw_txn_index_encode(&x, &bytes);
    RW_ASSERT(bytes.n == (rc ? 0 : size));
    rc = rw_txn_index_decode(&again, rw_slice(bytes.p, bytes.n));
    RW_ASSERT(rc == RW_OK && again.n == x.n);
    for (size_t i = 0; i < x.n; i++) {
        RW_ASSERT(rw_txn_index_find(&again, x.at[i].last_offset) == i);
        RW_ASSERT(rw_txn_index_covers(&again, x.at[i].producer_id, x.at[i].last_offset));
    }
    rw_txn_index_deinit(&x);
    rw_txn_index_deinit(&again);
    rw_buf_deinit(&bytes);
    return 0;
}
