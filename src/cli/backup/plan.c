/* Opens a log read-only, possibly beside its writer, finds its end and checks every batch. */
#include "cli/backup/plan.h"

#include "backup/files.h"
#include "base/order.h"
#include "cli/log/common.h"
#include "log/format/checkpoint.h"
#include "log/compact/compact.h"
#include "log/state/damage.h"
#include "log/segment/scan.h"
#include "metalog/control.h"
#include "os/machine.h"
#include "os/os.h"

#define DAMAGE_MAX 1000 /* places at the end of a log */

/* How much of the last segment's file holds whole batches. The last one may be damaged where its
 * place was to be found: then the file is copied as it lies. */
static int find_last_size(struct rw_backup_plan *p, struct rw_log *log, struct rw_file *f,
                          int64_t base)
{
    struct rw_log_range range;
    p->last_size = 0;
    if (p->end <= base)
        return RW_OK;
    int rc = rw_log_read(log, p->end - 1, INT64_MAX, 1, true, &range);
    if (rc == RW_E_CORRUPT)
        return f->ops->size(f, &p->last_size);
    if (rc)
        return rc;
    p->last_size = range.at + range.n;
    rw_log_range_release(&range);
    return RW_OK;
}

/* Is there anything behind that: zeros, an append in progress, the rest of one that failed, or
 * damage with intact batches behind it (*ret_intact: the first one's offset, else -1)? */
static int look_behind(struct rw_backup_plan *p, struct rw_file *f, uint64_t *ret_rest,
                       int64_t *ret_intact)
{
    uint64_t size;
    bool zeros = true;
    int rc = f->ops->size(f, &size);
    if (!rc && size > p->last_size)
        rc = rw_scan_is_zero(f, p->last_size, size, &zeros);
    if (rc || zeros)
        return rc;
    struct rw_scan scan;
    rw_scan_init(&scan, f, p->last_size, size, NULL, RW_BACKUP_CHUNK);
    rw_scan_expect(&scan, p->end, INT64_MAX, false);
    rc = rw_scan_resync(&scan);
    if (rc == 1)
        rc = rw_scan_next(&scan);
    if (rc == 1)
        *ret_intact = scan.batch.base_offset;
    rw_scan_deinit(&scan);
    *ret_rest = size - p->last_size;
    return rc == 1 ? RW_OK : rc;
}

/* Where the log ends. What can not be read counts when the log was known to go on behind it: it is
 * damaged then, not unfinished. */
static int measure(struct rw_backup_plan *p, struct rw_log *log, int64_t *ret_intact)
{
    int64_t base;
    struct rw_file *f = rw_log_segment_file(log, rw_log_segments(log) - 1, &base);
    uint64_t sealed_rest = 0, rest = 0;
    p->segments = rw_log_segments(log);
    p->end = rw_log_end(log);
    p->damaged = 0;
    int rc = find_last_size(p, log, f, base);
    if (!rc)
        rc = look_behind(p, f, &rest, ret_intact);
    if (!rc)
        rc = rw_log_sealed_trailing_bytes(log, &sealed_rest);
    const struct rw_log_found found = {.end = p->end, .has_bad_tail = rest > 0};
    p->tail = rw_log_judge(&p->beside.facts, &found).kind == RW_LOG_IS_DAMAGED;
    if (p->tail)
        p->last_size += rest;
    /* Of the other segments everything is copied; what is no batch there is damage. */
    p->damaged = (p->tail ? 1 : 0) + (sealed_rest ? 1u : 0u);
    return rc;
}

static bool is_footer(const uint8_t *batch, size_t n)
{
    struct rw_records records = {0};
    struct rw_record record;
    int16_t type = -1;
    int32_t epoch;
    const bool is_read = !rw_records_open(&records, batch, n) &&
                         rw_records_next(&records, &record) == 1 &&
                         !rw_control_type(&record, &type, &epoch);
    rw_records_deinit(&records);
    return is_read && type == RW_QUORUM_SNAPSHOT_FOOTER;
}

/* Only the footer shows that it was not cut between two batches. */
static bool is_whole_snapshot(const struct rw_buf *bytes)
{
    struct rw_batch batch;
    for (size_t at = 0; at < bytes->n; at += rw_batch_size(&batch)) {
        if (rw_batch_check(bytes->p + at, bytes->n - at, &batch))
            return false;
        if (at + rw_batch_size(&batch) == bytes->n)
            return rw_batch_is_control(&batch) && is_footer(bytes->p + at, bytes->n - at);
    }
    return false;
}

static int count_damaged_snapshots(struct rw_backup_plan *p)
{
    struct log_names names;
    int rc = rw_log_names(p->beside.real.s, rw_backup_is_metadata_snapshot, &names);
    for (size_t i = 0; i < names.n && !rc; i++) {
        struct rw_buf bytes = {0};
        rc = rw_file_load_in(rw_os_env(), p->beside.real.s, names.at[i], &bytes);
        p->damaged += !rc && !is_whole_snapshot(&bytes);
        rw_buf_deinit(&bytes);
    }
    rw_log_names_free(&names);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc; /* the broker has written a newer one */
}

static struct rw_uuid topic_id_in(const char *dir)
{
    struct rw_uuid id;
    return rw_partition_meta_load(rw_os_env(), dir, &id) ? (struct rw_uuid){0} : id;
}

int rw_backup_plan_make(struct rw_log_home *home, const char *dir, struct rw_backup_plan *p)
{
    struct rw_log *log = NULL;
    struct rw_log_verify v = {.stop = rw_cli_should_stop};
    struct rw_log_config config;
    rw_log_config_init(&config);
    *p = (struct rw_backup_plan){.topic_id = topic_id_in(dir)};
    int rc = rw_log_beside_read(home, dir, &p->beside);
    struct rw_log_open_args args = {.read_only = true,
                                    .idle_files_max = (size_t)rw_os_files_max() / 4,
                                    .clean = true,
                                    .recovery_point = p->beside.recovery};
    int64_t intact = 0;
    for (int i = 0; i < DAMAGE_MAX && !rc && intact >= 0; i++) {
        (void)rw_log_close(log, false); /* read-only: nothing to lose */
        log = NULL;
        intact = -1;
        rc = rw_log_open(rw_os_env(), p->beside.real.s, &config, &args, &log);
        if (!rc)
            rc = measure(p, log, &intact);
        /* Damage, and not in what is being written: what lies behind it counts. */
        args.recovery_point = intact;
    }
    v.deleted_below = p->beside.start;
    if (!rc)
        rc = rw_log_verify(log, &v);
    if (!rc) {
        p->start = rw_log_start(log) > p->beside.start ? rw_log_start(log) : p->beside.start;
        p->start = p->local_start = p->start > p->end ? p->end : p->start;
        /* A later start would make the restored broker remove the objects before it. */
        if (p->beside.start < p->start && rw_file_is_in(rw_os_env(), dir, RW_ROWS_NAME))
            p->start = p->beside.start;
        p->damaged += v.bad_batches;
        p->has_lost_start = rw_max(rw_log_expected_first(log), p->beside.start) < rw_log_start(log);
        const struct rw_log_found found = {.end = p->end, .has_bad_batches = p->damaged > 0};
        p->is_short = rw_log_is_short(home, &p->beside, log, &found);
        rc = count_damaged_snapshots(p);
    }
    p->log = log;
    return rc;
}

int rw_backup_plan_cut(struct rw_backup_plan *p, const struct rw_moment *moment)
{
    struct rw_log_range range;
    int64_t end, base;
    if (!moment->is_fixed || p->damaged)
        return RW_OK;
    int rc = rw_moment_cut(moment, p->beside.name, p->log, &end);
    if (rc)
        return rc;
    end = end > p->local_start ? end : p->local_start;
    p->is_past_moment = end < p->end && end < rw_log_clean_offset(p->log);
    if (end >= p->end || p->is_past_moment)
        return RW_OK;
    if ((rc = rw_log_read(p->log, end, INT64_MAX, 1, true, &range)) != RW_OK)
        return rc;
    if (range.n && range.first_offset == end) { /* else it was trimmed into that batch */
        while (rw_log_segment_file(p->log, p->segments - 1, &base) && base > end)
            p->segments--;
        p->last_size = range.at;
        p->end = end;
    }
    rw_log_range_release(&range);
    return RW_OK;
}

bool rw_backup_plan_is_current(const struct rw_backup_plan *p)
{
    return rw_uuid_eq(p->topic_id, topic_id_in(p->beside.real.s));
}
