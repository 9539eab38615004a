/*
 * Reads the log, as far as its records are there to stay.
 *
 * A record that the writer has synced is shipped at once. A writer may also sync late or never, or
 * be killed before it does. The shipper then syncs the files itself, after a second. That is safe
 * on a full disk too: the library writes one batch at a time, and cuts off only an incomplete one.
 */
#include "cli/ship/shipment.h"

#include <inttypes.h>
#include <time.h>
#include "base/order.h"
#include "lib/lib.h"
#include "lib/sent_offset.h"
#include "log/follow/refresh.h"

enum { SETTLE_US = 1000 * 1000, PAUSE_MIN_US = 1000, PAUSE_MAX_US = 50 * 1000, IDLE_WAIT_MS = 250 };

int rw_ship_log_result(struct rw_shipment *s, int code)
{
    if (code >= 0)
        return code;
    const char *text = rollway_log_error(s->source.log);
    rw_client_fail(&s->err, code, "%s", *text ? text : rw_code_text(code));
    /* While a log is being truncated or replaced, a call can fail in many ways. */
    return s->is_resumed && rollway_reader_check_fence(s->source.log, s->reader) == RW_E_FENCED
               ? RW_E_FENCED
               : code;
}

static int sync_file(const struct rollway_log *log, int64_t base, const char *suffix)
{
    struct rw_path path;
    struct rw_file *file = NULL;
    int rc = rw_path_of(&path, log->dir, base, suffix, NULL);
    if (!rc)
        rc = rw_vfs_open(log->env->vfs, path.s, RW_OPEN_READ, &file);
    if (!rc)
        rc = file->ops->sync_data(file);
    rw_file_close(file);
    /* Whoever deletes or replaces a segment has made its records durable, or unnecessary. */
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

static int sync_segments(const struct rollway_log *log, int64_t from)
{
    int64_t base = INT64_MAX;
    int rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    for (size_t i = rw_log_segments(log->log); i-- > 0 && base > from && !rc;) {
        (void)rw_log_segment_file(log->log, i, &base);
        rc = sync_file(log, base, RW_SUFFIX_BATCHINDEX);
        if (!rc)
            rc = sync_file(log, base, RW_SUFFIX_LOG);
    }
    return rollway_fail_code(log, rc, "syncing the log");
}

static int sync_settled_records(struct rw_ship_source *s)
{
    const int64_t now_us = rw_mono_us(s->log->env->clock);
    const bool is_waiting = s->unsynced.end > s->synced && s->unsynced.cuts == rollway_cuts(s->log);
    if (is_waiting && now_us - s->unsynced.seen_us < SETTLE_US)
        return RW_OK;
    const int rc = is_waiting ? sync_segments(s->log, s->synced) : RW_OK;
    if (is_waiting && !rc)
        s->synced = s->unsynced.end;
    s->unsynced.end = rollway_log_end_offset(s->log);
    s->unsynced.seen_us = now_us;
    s->unsynced.cuts = rollway_cuts(s->log);
    return rc;
}

int rw_ship_source_refresh(struct rw_shipment *s)
{
    struct rw_ship_source *source = &s->source;
    struct rollway_log *log = source->log;
    int rc = rollway_log_refresh(log);
    int64_t synced = rw_max(source->synced, rw_max(log->saved_point, rw_log_start(log->log)));
    if (!rc)
        rc = rollway_fail_code(log, rw_log_raise_to_synced(log->log, &synced), log->dir);
    if (rc)
        return rw_ship_log_result(s, rc);
    source->synced = rw_min(synced, rollway_log_end_offset(log));
    return rw_ship_log_result(s, sync_settled_records(source));
}

int rw_ship_source_seek(struct rw_shipment *s, int64_t offset)
{
    struct rw_ship_source *source = &s->source;
    return rw_ship_log_result(s, source->cursor
                                     ? rollway_cursor_seek(source->cursor, offset)
                                     : rollway_cursor_new(source->log, offset, &source->cursor));
}

static int skip_corruption(struct rw_shipment *s)
{
    const int64_t offset = rollway_cursor_offset(s->source.cursor);
    int64_t intact = offset;
    const int rc = rollway_log_find_intact(s->source.log, offset, &intact);
    if (rc)
        return rw_ship_log_result(s, rc);
    intact = rw_max(intact, offset + 1);
    rw_client_fail(&s->err, RW_E_CORRUPT, "%s: offsets %" PRId64 " to %" PRId64 " are corrupt",
                   s->dir, offset, intact - 1);
    rw_client_hint(&s->err, "--on-error skip continues after them; a backup may have them intact");
    if (!s->skips_bad_records)
        return RW_E_CORRUPT;
    rw_cli_note(s->cli, "skipped: %s", s->err.text);
    return rw_ship_source_seek(s, intact);
}

int rw_ship_source_next(struct rw_shipment *s, int64_t end, struct rollway_record *ret_record)
{
    while (rollway_cursor_offset(s->source.cursor) < end) {
        int rc = rollway_cursor_next(s->source.cursor, ret_record);
        if (rc != RW_E_CORRUPT)
            return rc == 1 ? ret_record->offset < end : rw_ship_log_result(s, rc);
        if (rollway_cursor_offset(s->source.cursor) >= end) /* after a gap */
            break;
        rc = skip_corruption(s);
        if (rc)
            return rc;
    }
    return 0;
}

int rw_ship_source_wait(struct rw_shipment *s)
{
    struct rw_ship_source *source = &s->source;
    if (source->synced < rollway_log_end_offset(source->log)) {
        /* A writer that syncs each append has done so within milliseconds. */
        const int64_t waited_us = rw_mono_us(source->log->env->clock) - source->unsynced.seen_us;
        const int64_t pause_us = rw_min(PAUSE_MIN_US + waited_us / 2, PAUSE_MAX_US);
        nanosleep(&(struct timespec){.tv_nsec = pause_us * 1000}, NULL);
        return RW_OK;
    }
    int rc = rw_ship_source_seek(s, source->synced);
    if (!rc)
        rc = rw_ship_log_result(s, rollway_cursor_wait(source->cursor, IDLE_WAIT_MS));
    return rc < 0 ? rc : RW_OK;
}
