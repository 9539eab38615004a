/* Goes by the markers: the index of aborted transactions lags behind in a log that is being
 * written. */
#include "cli/log/uncommitted.h"

#include <stdlib.h>
#include "base/mem.h"
#include "cli/log/replica.h"

struct rw_txn_batch {
    int64_t producer_id, first, last;
    enum { RECORDS, COMMIT, ABORT } kind;
    bool is_committed;
};

static int by_offset(const void *left, const void *right)
{
    const struct rw_txn_batch *a = left, *b = right;
    return (a->first > b->first) - (a->first < b->first);
}

static int by_producer(const void *left, const void *right)
{
    const struct rw_txn_batch *a = left, *b = right;
    const int order = (a->producer_id > b->producer_id) - (a->producer_id < b->producer_id);
    return order ? order : by_offset(a, b);
}

static void add_batch(struct rw_uncommitted *u, const struct rw_replica_reader *r,
                      struct rw_records *records)
{
    struct rw_txn_batch b = {r->batch.producer_id, r->batch.base_offset,
                             rw_batch_last_offset(&r->batch), .kind = RECORDS};
    struct rw_record marker;
    if (rw_batch_is_control(&r->batch)) {
        if (rw_records_open(records, r->bytes.p, r->bytes.n) ||
            rw_records_next(records, &marker) != 1)
            return; /* emptied by compaction, after the records of its transaction */
        b.kind = marker.key.n >= 4 && rw_load_be16(marker.key.p + 2) == RW_CONTROL_COMMIT ? COMMIT
                                                                                          : ABORT;
    }
    u->batches = rw_array_grow(u->batches, u->n, &u->cap, sizeof(b));
    u->batches[u->n++] = b;
}

/* Each batch gets the outcome of its producer's next marker. */
static void decide(struct rw_uncommitted *u)
{
    qsort(u->batches, u->n, sizeof(*u->batches), by_producer);
    for (size_t i = u->n; i-- > 0;) {
        struct rw_txn_batch *b = &u->batches[i];
        b->is_committed = b->kind == RECORDS ? i + 1 < u->n && b[1].producer_id == b->producer_id &&
                                                   b[1].is_committed
                                             : b->kind == COMMIT;
    }
    qsort(u->batches, u->n, sizeof(*u->batches), by_offset);
}

int rw_uncommitted_find(struct rw_uncommitted *u, const char *dir, struct rw_client_err *err)
{
    struct rw_replica_reader r;
    struct rw_records records = {0};
    int rc = rw_replica_open_folder(&r, NULL, dir, err);
    u->unstable = r.end = rc ? 0 : rw_log_end(r.log);
    while (!rc && (rc = rw_replica_next(&r, err)) == 1) {
        if (r.batch.attributes & RW_ATTR_TRANSACTIONAL)
            add_batch(u, &r, &records);
        rc = RW_OK;
    }
    if (!rc && u->n > 0)
        decide(u);
    rw_records_deinit(&records);
    rw_replica_close(&r);
    return rc;
}

bool rw_uncommitted_has(struct rw_uncommitted *u, int64_t offset)
{
    while (u->at < u->n && u->batches[u->at].last < offset)
        u->at++;
    return offset >= u->unstable ||
           (u->at < u->n && u->batches[u->at].first <= offset && !u->batches[u->at].is_committed);
}

void rw_uncommitted_deinit(struct rw_uncommitted *u)
{
    rw_free(u->batches);
}
