/*
 * The shipper as a named reader. Its committed offset is an ordinary one, which others may move:
 *
 *   found when resuming                 because                     so the shipper
 *   no committed offset                 it is new, or forgotten     commits the log start offset
 *   no progress                         a program has committed     begins there
 *   the progress of another log id      the log was restored        fails: it may have been further
 *   the progress of another file        the log was copied          fails, for the same reason
 *   a sent offset below the progress    the log was truncated       lowers the progress to it
 *   a lower committed offset            somebody has moved it back  lowers the progress to it
 *   a higher committed offset           the last round succeeded    raises the progress to it
 */
#include "cli/ship/shipment.h"

#include <inttypes.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "lib/lib.h"
#include "lib/sent_offset.h"
#include "log/format/checkpoint.h"
#include "log/format/reader_name.h"

static int path_of(const struct rw_shipment *s, const char *suffix, struct rw_path *ret_path)
{
    char name[sizeof(RW_READER_PREFIX) + RW_READER_BYTES_MAX];
    snprintf(name, sizeof(name), RW_READER_PREFIX "%s", s->reader);
    return rw_path_join(ret_path, s->source.log->dir, name, suffix);
}

static int file_result(struct rw_shipment *s, int code)
{
    return rw_ship_log_result(s, rollway_fail_code(s->source.log, code, s->dir));
}

int rw_ship_reader_lock(struct rw_shipment *s)
{
    struct rollway_log *log = s->source.log;
    struct rw_path path;
    int64_t offset;
    /* This validates the name, and rejects a broker's partition. */
    int rc = rollway_log_committed(log, s->reader, &offset);
    if (rc == RW_E_INVAL)
        s->exit_code = RW_EXIT_USAGE;
    if (rc && rc != RW_E_NOT_FOUND && rc != RW_E_CORRUPT)
        return rw_ship_log_result(s, rc);
    rc = path_of(s, RW_READER_PROGRESS_SUFFIX, &path);
    if (!rc)
        rc = rw_vfs_open(log->env->vfs, path.s, RW_OPEN_WRITE | RW_OPEN_CREATE, &s->file.file);
    if (!rc)
        rc = s->file.file->ops->lock(s->file.file);
    if (rc != RW_E_LOCKED)
        return file_result(s, rc);
    rw_client_fail(&s->err, rc, "another process is shipping %s as reader %s", s->dir, s->reader);
    rw_client_hint(&s->err, "stop it first; a second destination needs a --reader of its own");
    return rc;
}

static int store_progress(struct rw_shipment *s)
{
    const struct rollway_log *log = s->source.log;
    int rc = rw_ship_progress_store(&s->file, log->dir, &s->progress);
    if (rc == RW_E_FULL && rollway_reserve_release(log)) {
        rc = rw_ship_progress_store(&s->file, log->dir, &s->progress);
        rollway_reserve_fill(log);
    }
    return file_result(s, rc);
}

/* A progress with nothing but the identity of the log and of the file. */
static int new_progress(struct rw_shipment *s, struct rw_ship_progress *ret_progress)
{
    struct rollway_log *log = s->source.log;
    struct rw_path path;
    struct rw_stat st = {0};
    int rc = path_of(s, RW_READER_PROGRESS_SUFFIX, &path);
    if (!rc)
        rc = log->env->vfs->ops->stat(log->env->vfs, path.s, &st);
    if (rc)
        return file_result(s, rc);
    *ret_progress = (struct rw_ship_progress){.file_id = st.id, .producer_id = RW_NO_PRODUCER_ID};
    return rw_ship_log_result(s, rollway_identity_fetch(log, &ret_progress->log_id));
}

static int begin_at(struct rw_shipment *s, int64_t offset)
{
    rw_free(s->progress.partitions);
    s->progress.partitions = NULL;
    int rc = new_progress(s, &s->progress);
    s->progress.committed = offset;
    if (!rc)
        rc = store_progress(s);
    return rc ? rc : rw_ship_log_result(s, rollway_log_commit(s->source.log, s->reader, offset));
}

static int fail_without_progress(struct rw_shipment *s, const char *why, int64_t committed)
{
    s->exit_code = RW_EXIT_UNHEALTHY;
    rw_client_fail(&s->err, RW_E_CORRUPT,
                   "%s %s, so the topic may already have records from offset %" PRId64 " on",
                   s->dir, why, committed);
    rw_client_hint(&s->err, "run this command once with --reset-to committed to ship them all, or "
                            "with --reset-to OFFSET to skip those that the topic has");
    return RW_E_CORRUPT;
}

static int check_origin(struct rw_shipment *s, int64_t committed)
{
    struct rw_ship_progress now = {0};
    const int rc = new_progress(s, &now);
    if (rc)
        return rc;
    if (!rw_uuid_eq(now.log_id, s->progress.log_id))
        return fail_without_progress(s, "was restored from a backup", committed);
    if (now.file_id != s->progress.file_id)
        return fail_without_progress(s, "is a copy of a log that was being shipped", committed);
    return RW_OK;
}

int rw_ship_reader_load(struct rw_shipment *s)
{
    struct rollway_log *log = s->source.log;
    const int loaded = rw_ship_progress_load(&s->file, &s->progress);
    if (loaded && loaded != RW_E_NOT_FOUND && loaded != RW_E_CORRUPT)
        return file_result(s, loaded);
    int64_t committed = s->progress.committed;
    int rc = rollway_log_committed(log, s->reader, &committed);
    if (rc == RW_E_NOT_FOUND)
        return begin_at(s, rollway_log_start_offset(log));
    if (rc == RW_E_CORRUPT && !loaded) /* the progress knows enough to repair it */
        rc = rollway_log_commit(log, s->reader, rw_min(committed, rollway_log_end_offset(log)));
    if (rc)
        return rw_ship_log_result(s, rc);
    if (loaded == RW_E_CORRUPT)
        return fail_without_progress(s, "has a corrupt record of what was shipped", committed);
    return loaded ? begin_at(s, committed) : check_origin(s, committed);
}

static int store_sent_offset(struct rw_shipment *s, int64_t offset)
{
    const int rc = rollway_sent_offset_store(s->source.log, s->reader, offset);
    if (!rc)
        s->sent_offset = offset;
    return rw_ship_log_result(s, rc);
}

/* A truncation lowers the offsets before it removes the records. In between, the shipper would take
 * the old records for new ones. */
static int load_offsets(struct rw_shipment *s, int64_t *ret_committed, int64_t *ret_sent)
{
    struct rollway_log *log = s->source.log;
    struct rw_file *lock = NULL;
    int rc = rollway_identity_check(log);
    if (!rc)
        rc = rollway_fail_code(log, rollway_fence_lock(log, &lock), s->dir);
    if (!rc)
        rc = rollway_log_committed(log, s->reader, ret_committed);
    if (!rc)
        rc = rollway_sent_offset_load(log, s->reader, ret_sent);
    rw_file_close(lock);
    if (rc != RW_E_FENCED)
        return rw_ship_log_result(s, rc);
    s->exit_code = RW_EXIT_FAILED;
    rw_client_fail(&s->err, rc, "%s was deleted or replaced while it was being shipped", s->dir);
    rw_client_hint(&s->err, "run the command again to ship the new log");
    return rc;
}

int rw_ship_resume(struct rw_shipment *s)
{
    struct rw_ship_progress *p = &s->progress;
    int64_t committed = 0, sent = 0;
    s->is_resumed = false;
    int rc = load_offsets(s, &committed, &sent);
    if (rc)
        return rc;
    rollway_cursor_free(s->source.cursor);
    s->source = (struct rw_ship_source){.log = s->source.log};
    const int64_t high = rw_ship_progress_high(p);
    const int64_t kept = committed < p->committed ? committed : rw_max(sent, committed);
    if (kept < high) {
        rw_cli_note(s->cli,
                    "%s was truncated, or its reader moved back, at offset %" PRId64
                    ": the topic keeps what was shipped up to offset %" PRId64,
                    s->dir, kept, high - 1);
        rw_ship_progress_lower(p, kept);
    }
    rw_ship_progress_raise(p, committed);
    p->committed = committed;
    /* The next round stores a sent offset, since the file may be missing. That erases the evidence
     * of a truncation. */
    s->sent_offset = -1;
    rc = kept < high ? store_progress(s) : RW_OK;
    s->is_resumed = !rc;
    return rc;
}

int rw_ship_check_fence(struct rw_shipment *s)
{
    return rw_ship_log_result(s, rollway_reader_check_fence(s->source.log, s->reader));
}

int rw_ship_save(struct rw_shipment *s)
{
    const int64_t high = rw_ship_progress_high(&s->progress);
    /* One store covers all rounds of a backlog. */
    const int rc = high > s->sent_offset ? store_sent_offset(s, rw_max(high, s->source.synced))
                                         : rw_ship_check_fence(s);
    return rc ? rc : store_progress(s);
}

int rw_ship_commit(struct rw_shipment *s)
{
    const int64_t low = rw_ship_progress_low(&s->progress);
    if (low == s->progress.committed)
        return RW_OK;
    const int rc = rollway_log_commit(s->source.log, s->reader, low);
    if (!rc)
        s->progress.committed = low;
    return rw_ship_log_result(s, rc);
}

int rw_ship_reader_reset(struct rw_shipment *s, int64_t offset)
{
    /* Only for the serial, which the new progress must exceed. */
    int rc = rw_ship_progress_load(&s->file, &s->progress);
    if (rc && rc != RW_E_NOT_FOUND && rc != RW_E_CORRUPT)
        return file_result(s, rc);
    /* Until the offset is committed, the old progress must keep a shipper from starting. */
    rc = rw_ship_log_result(s, rollway_log_commit(s->source.log, s->reader, offset));
    return rc ? rc : begin_at(s, offset);
}

int rw_ship_reader_forget(struct rw_shipment *s)
{
    static const char *const suffixes[] = {RW_READER_SENT_SUFFIX, RW_READER_PROGRESS_SUFFIX};
    int rc = rw_ship_log_result(s, rollway_log_forget(s->source.log, s->reader));
    for (size_t i = 0; i < RW_COUNT(suffixes) && !rc; i++) {
        struct rw_path path;
        rc = path_of(s, suffixes[i], &path);
        rc = file_result(s, rc ? rc : rw_file_remove(s->source.log->env, path.s));
    }
    return rc;
}
