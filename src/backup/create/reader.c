/* See reader.h. */
#include "backup/create/reader.h"

#include <inttypes.h>
#include "client/admin/batches.h"
#include "client/consumer.h"
#include "client/old_format.h"
#include "log/descriptors.h"
#include "wire/error.h"

enum { READ_BYTES = 4 << 20 };

static int fail_at(const struct rw_remote_reader *r, int code, const char *why,
                   struct rw_client_err *err)
{
    return rw_client_fail(err, code, "cannot read offset %" PRId64 ": %s", r->at, why);
}

/* ---- from a broker ---- */

static int fetch(struct rw_remote_reader *r, int32_t bytes,
                 struct rw_fetch_response_partition *ret_row, struct rw_client_err *err)
{
    const struct rw_batch_query q = {r->topic, r->partition, r->at, bytes, .arena = &r->arena};
    return r->node == RW_REPLICA_LEADER
               ? rw_admin_fetch_from_leader(r->cluster, &q, r->end, ret_row, err)
               : rw_admin_fetch_from_replica(r->cluster, r->node, &q, ret_row, err);
}

static int read_remote(struct rw_remote_reader *r, struct rw_client_err *err)
{
    struct rw_fetch_response_partition row = {0};
    const int rc = fetch(r, READ_BYTES, &row, err);
    if (rc)
        return rc;
    if (row.error_code == RW_KERR_OFFSET_OUT_OF_RANGE ||
        row.error_code == RW_KERR_OFFSET_MOVED_TO_TIERED_STORAGE)
        return fail_at(r, RW_E_RANGE, "it was deleted meanwhile", err);
    if (row.error_code)
        return fail_at(r, row.error_code == RW_KERR_CORRUPT_MESSAGE ? RW_E_CORRUPT : RW_E_BROKER,
                       rw_kerr_name(row.error_code), err);
    if (row.high_watermark < r->end)
        return fail_at(r, RW_E_BROKER, "the partition has become shorter", err);
    r->left = rw_slice(row.records.p, row.records.p ? row.records.n : 0);
    return RW_OK;
}

int rw_remote_open_remote(struct rw_remote_reader *r, struct rw_cluster *c, struct rw_topic *t,
                          int32_t partition, int32_t node, struct rw_client_err *err)
{
    struct rw_fetch_response_partition row = {0};
    *r = (struct rw_remote_reader){.cluster = c, .topic = t, .partition = partition, .node = node};
    rw_arena_init(&r->arena, 0);
    int rc = node == RW_REPLICA_LEADER
                 ? rw_list_offsets(c, t, &partition, 1, RW_OFFSET_EARLIEST, false, &r->start, err)
                 : fetch(r, 1, &row, err);
    if (!rc && node == RW_REPLICA_LEADER) {
        rc = rw_list_offsets(c, t, &partition, 1, RW_OFFSET_LATEST, false, &r->end, err);
    } else if (!rc && row.high_watermark >= 0 && row.log_start_offset >= 0) {
        r->start = row.log_start_offset; /* told also when offset 0 is out of range */
        r->end = row.high_watermark;
    } else if (!rc) {
        rc = fail_at(r, RW_E_BROKER, rw_kerr_name(row.error_code), err);
    }
    r->at = r->start;
    return rc;
}

void rw_remote_close(struct rw_remote_reader *r)
{
    (void)rw_log_close(r->log, false); /* read-only: nothing to lose */
    rw_arena_deinit(&r->arena);
}

void rw_remote_seek(struct rw_remote_reader *r, int64_t offset)
{
    r->at = offset;
    r->left = rw_slice(NULL, 0);
}

int rw_remote_next(struct rw_remote_reader *r, struct rw_client_err *err)
{
    for (bool is_fresh = false; r->at < r->end;) {
        const int rc = r->left.n ? rw_batch_check(r->left.p, r->left.n, &r->batch) : RW_E_SHORT;
        if (rc == RW_E_SHORT && is_fresh && r->left.n == 0)
            return 0; /* compaction has left nothing here */
        if (rc == RW_E_SHORT && !is_fresh) {
            const int read = read_remote(r, err);
            if (read)
                return read;
            is_fresh = true;
            continue;
        }
        if (rc == RW_E_UNSUPPORTED && !r->log)
            return fail_at(r, rc, RW_OLD_FORMAT_TEXT, err);
        if (rc)
            return fail_at(r, RW_E_CORRUPT, "the batch is damaged", err);
        r->bytes = rw_slice(r->left.p, rw_batch_size(&r->batch));
        r->left = rw_slice(r->left.p + r->bytes.n, r->left.n - r->bytes.n);
        if (rw_batch_last_offset(&r->batch) < r->at)
            continue;
        r->at = rw_batch_last_offset(&r->batch) + 1;
        return r->batch.base_offset < r->end;
    }
    return 0;
}
