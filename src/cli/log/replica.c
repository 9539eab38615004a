/* See replica.h. */
#include "cli/log/replica.h"

#include <inttypes.h>
#include "cli/log/checkpoints.h"
#include "os/machine.h"
#include "os/os.h"
#include "wire/error.h"

enum { READ_BYTES = 4 << 20 };

static int fail_at(const struct rw_replica_reader *r, int code, const char *why,
                   struct rw_client_err *err)
{
    return rw_client_fail(err, code, "cannot read offset %" PRId64 ": %s", r->at, why);
}

/* ---- from a broker ---- */

static int fail_remote(const struct rw_replica_reader *r, struct rw_client_err *err)
{
    const struct rw_client_err *why = &r->fetched->err;
    if (why->code == RW_E_RANGE)
        return fail_at(r, RW_E_RANGE, "it was deleted meanwhile", err);
    if (r->fetched->kafka_error)
        return fail_at(r, why->code == RW_E_CORRUPT ? RW_E_CORRUPT : RW_E_BROKER,
                       rw_kerr_name(r->fetched->kafka_error), err);
    *err = *why;
    return rw_code_is_connection(why->code) ? why->code : fail_at(r, why->code, why->text, err);
}

static int next_remote(struct rw_replica_reader *r, struct rw_fetched_batch *ret_batch,
                       struct rw_client_err *err)
{
    if (r->at > r->fetched->position)
        rw_fetcher_seek(r->fetched, r->at, r->end);
    const int rc = rw_fetcher_next_batch(r->fetcher, ret_batch, err);
    return rc < 0 && r->fetched->err.code ? fail_remote(r, err) : rc;
}

/* A Fetch response has the replica's start and end, even if its offset is out of range. */
int rw_replica_open_remote(struct rw_replica_reader *r, struct rw_cluster *c, struct rw_topic *t,
                           int32_t partition, int32_t node, struct rw_client_err *err)
{
    const struct rw_fetcher_options options = {
        .max_bytes = 1, .reads_replica = true, .replica = node};
    const struct rw_fetch_range first = {t, partition, .start = 0, .end = 1};
    struct rw_fetch_event event;
    *r = (struct rw_replica_reader){0};
    int rc = rw_fetcher_new(c, &options, &r->fetcher, err);
    if (rc || (rc = rw_fetcher_assign(r->fetcher, &first, &r->fetched, err)) != RW_OK ||
        (rc = rw_fetcher_next(r->fetcher, &event, err)) < 0)
        return rc;
    if (r->fetched->log_start_offset < 0)
        return r->fetched->err.code ? fail_remote(r, err)
                                    : fail_at(r, RW_E_BROKER, "its start offset is unknown", err);
    r->at = r->start = r->fetched->log_start_offset;
    r->end = r->fetched->high_watermark;
    rw_fetcher_set_max_bytes(r->fetcher, READ_BYTES);
    rw_fetcher_seek(r->fetched, r->start, r->end);
    return RW_OK;
}

/* ---- from a folder ---- */

static int read_folder(struct rw_replica_reader *r, struct rw_client_err *err)
{
    struct rw_log_range range;
    size_t n = 0;
    int rc = rw_log_read(r->log, r->at, INT64_MAX, READ_BYTES, true, &range);
    if (rc)
        return fail_at(r, rc, rw_code_text(rc), err);
    rw_arena_reset(&r->arena);
    uint8_t *p = rw_arena_alloc(&r->arena, range.n + 1);
    rc = range.n ? rw_file_read_at(range.file, range.at, p, range.n, &n) : RW_OK;
    rw_log_range_release(&range);
    r->batches.left = rw_slice(p, n);
    return rc ? fail_at(r, rc, rw_code_text(rc), err) : RW_OK;
}

static int next_in_folder(struct rw_replica_reader *r, struct rw_fetched_batch *ret_batch,
                          struct rw_client_err *err)
{
    for (bool is_fresh = false;; is_fresh = true) {
        int rc;
        while ((rc = rw_fetch_cursor_next(&r->batches, ret_batch)) == 1)
            if (rw_batch_last_offset(&ret_batch->header) >= r->at)
                return 1;
        if (rc < 0 || (is_fresh && r->batches.left.n > 0))
            return fail_at(r, RW_E_CORRUPT, "the batch is damaged", err);
        if (is_fresh)
            return 0; /* compaction has left nothing here */
        if ((rc = read_folder(r, err)) != RW_OK)
            return rc;
    }
}

int rw_replica_open_folder(struct rw_replica_reader *r, struct rw_log_home *home, const char *dir,
                           struct rw_client_err *err)
{
    struct rw_log_beside beside;
    struct rw_log_config config;
    *r = (struct rw_replica_reader){.name = dir};
    rw_arena_init(&r->arena, 0);
    rw_log_config_init(&config);
    int rc = rw_log_beside_read(home, dir, &beside);
    if (!rc)
        rc = rw_log_open(rw_os_env(), dir, &config,
                         &(struct rw_log_open_args){.read_only = true,
                                                    .idle_files_max = (size_t)rw_os_files_max() / 4,
                                                    .recovery_point = beside.recovery,
                                                    .start_offset = beside.start},
                         &r->log);
    if (rc)
        return rw_client_fail(err, rc, "cannot open it: %s", rw_code_text(rc));
    r->at = r->start = rw_log_start(r->log);
    r->end = rw_log_end(r->log);
    if (beside.facts.high_watermark >= r->start && beside.facts.high_watermark < r->end)
        r->end = beside.facts.high_watermark;
    r->high_watermark = beside.facts.high_watermark;
    r->is_compacted = !rw_log_is_contiguous(r->log);
    return RW_OK;
}

int rw_replica_check_end(const struct rw_replica_reader *r, struct rw_client_err *err)
{
    uint64_t unreadable = 0;
    int rc = r->end < r->high_watermark ? rw_log_trailing_bytes(r->log, &unreadable) : RW_OK;
    if (unreadable)
        rc = RW_E_CORRUPT;
    return rc ? rw_client_fail(err, rc, "cannot read offset %" PRId64 ": %s", r->end,
                               rw_code_text(rc))
              : RW_OK;
}

void rw_replica_close(struct rw_replica_reader *r)
{
    (void)rw_log_close(r->log, false); /* read-only: nothing to lose */
    rw_fetcher_free(r->fetcher);
    rw_arena_deinit(&r->arena);
}

int rw_replica_next(struct rw_replica_reader *r, struct rw_client_err *err)
{
    struct rw_fetched_batch next = {0};
    if (r->at >= r->end)
        return 0;
    const int rc = r->log ? next_in_folder(r, &next, err) : next_remote(r, &next, err);
    if (rc != 1)
        return rc;
    r->batch = next.header;
    r->bytes = next.bytes;
    r->at = rw_batch_last_offset(&r->batch) + 1;
    return r->batch.base_offset < r->end;
}
