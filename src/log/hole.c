/*
 * Holes in a replica's log: segments that are missing, and the marker file that says there is a
 * hole. Only one open may see the signs of damage, since that one builds the indexes anew; the
 * marker tells later ones, until the log begins anew.
 *
 * Our compaction keeps the header of a segment's last batch, so its gaps lie inside of segments.
 * Apache Kafka's does not, and neither does a cut inside of a gap. Each such gap gets an empty file
 * that names both of its ends, so any other is a loss. RW_LABEL_WHOLE_FROM stays above all of them,
 * because earlier releases know only that label.
 */
#include "log/state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/order.h"
#include "log/checkpoint.h"

void rw_log_suspect(struct rw_log *log, const char *why, int64_t offset)
{
    log->has_hole = log->is_suspect = true;
    rw_diag(log->env->diag, RW_ERROR, "log", why, rw_kv_str("dir", log->dir),
            rw_kv_int("offset", offset));
}

/* ---- what the labels promise ---- */

static int64_t label_or_max(const struct rw_log *log, enum rw_label label)
{
    const int64_t value = log->labels[label];
    return value == RW_NO_LABEL ? INT64_MAX : value;
}

int64_t rw_log_whole_from(const struct rw_log *log, int64_t start)
{
    return rw_max(start, rw_min(label_or_max(log, RW_LABEL_WHOLE_FROM),
                                label_or_max(log, RW_LABEL_LISTED_FROM)));
}

static int raise_label(struct rw_log *log, enum rw_label label, int64_t offset)
{
    return label_or_max(log, label) < offset ? rw_log_change_label(log, label, offset) : RW_OK;
}

int rw_log_promise_whole_from(struct rw_log *log, int64_t offset)
{
    const int rc = raise_label(log, RW_LABEL_WHOLE_FROM, offset);
    return rc ? rc : raise_label(log, RW_LABEL_LISTED_FROM, offset);
}

/* ---- gaps between segments ---- */

int rw_log_batches_end(struct rw_log *log, struct rw_segment *s, uint64_t size, int64_t below,
                       int64_t *ret_end)
{
    struct rw_locate last;
    struct rw_scan scan;
    int rc = rw_log_locate(log, s, size, below, below - 1, &last);
    if (!rc && last.at < size) {
        *ret_end = below;
        return RW_OK;
    }
    int64_t end = s->base;
    rw_log_scan(log, s, 0, size, below, NULL, 64u << 10, &scan);
    while ((rc = rw_scan_next(&scan)) == 1)
        end = rw_batch_last_offset(&scan.batch) + 1;
    rw_scan_deinit(&scan);
    if (rc == RW_E_IO || rc == RW_E_NOMEM) /* damage is for readers to report */
        return rc;
    *ret_end = end;
    return RW_OK;
}

static int path_of_gap(const struct rw_log *log, int64_t from, int64_t to, struct rw_path *ret_path)
{
    char number[24];
    (void)snprintf(number, sizeof(number), "%" PRId64, from);
    return rw_path_of(ret_path, log->dir, to, RW_SUFFIX_GAP_FROM, number);
}

static int create_gap_file(struct rw_log *log, int64_t from, int64_t to)
{
    struct rw_path path;
    struct rw_file *f = NULL;
    int rc = path_of_gap(log, from, to, &path);
    if (!rc)
        rc = rw_vfs_open(log->env->vfs, path.s, RW_OPEN_WRITE | RW_OPEN_CREATE, &f);
    rw_file_close(f);
    rw_log_lock(log);
    log->dir_changes++;
    rw_log_unlock(log);
    return rc;
}

/* RW_E_NOT_FOUND: it has none. */
static int find_gap_file(const struct rw_log *log, int64_t from, int64_t to)
{
    struct rw_path path;
    uint64_t size;
    const int rc = path_of_gap(log, from, to, &path);
    return rc ? rc : log->env->vfs->ops->path_size(log->env->vfs, path.s, &size);
}

int rw_log_list_gap(struct rw_log *log, int64_t from, int64_t to)
{
    const int64_t promised = rw_log_whole_from(log, 0);
    if (promised == INT64_MAX)
        return RW_OK;
    int rc = create_gap_file(log, from, to);
    if (!rc && promised < label_or_max(log, RW_LABEL_LISTED_FROM))
        rc = rw_log_create_label(log, RW_LABEL_LISTED_FROM, promised);
    return rc ? rc : raise_label(log, RW_LABEL_WHOLE_FROM, to);
}

static int forget_gap(void *arg, const char *name)
{
    struct rw_log *log = arg;
    struct rw_path path;
    int64_t to;
    const char *suffix;
    if (!rw_name_parse(name, &to, &suffix) || !strstr(suffix, RW_SUFFIX_GAP_FROM) ||
        (to > log->segments[0]->base && to <= atomic_load(&log->end)))
        return RW_OK;
    rw_log_lock(log);
    log->dir_changes++;
    rw_log_unlock(log);
    const int rc = rw_path_join(&path, log->dir, name, NULL);
    return rc ? rc : rw_file_remove(log->env, path.s);
}

int rw_log_forget_gaps(struct rw_log *log)
{
    struct rw_vfs *vfs = log->env->vfs;
    return log->labels[RW_LABEL_LISTED_FROM] == RW_NO_LABEL
               ? RW_OK
               : vfs->ops->list(vfs, log->dir, forget_gap, log);
}

/* The gaps must have their files before the label promises that. */
static int label_listed(struct rw_log *log, int64_t from)
{
    const int rc = rw_log_sync_directory(log);
    return rc ? rc : rw_log_create_label(log, RW_LABEL_LISTED_FROM, from);
}

/* Those of a log that another program, or an earlier release, has written. */
static int list_found_gaps(struct rw_log *log, int64_t below)
{
    int rc = RW_OK;
    for (size_t i = 1; !rc && i < log->segments_n && log->segments[i]->base <= below; i++)
        if (log->segments[i - 1]->found_end < log->segments[i]->base)
            rc = create_gap_file(log, log->segments[i - 1]->found_end, log->segments[i]->base);
    if (!rc)
        rc = label_listed(log, log->segments[0]->base);
    return rc == RW_E_FULL ? RW_OK : rc; /* the next open tries again */
}

/* ---- a log that becomes a replica while it is open ---- */

void rw_log_become_replica(struct rw_log *log)
{
    log->is_replica = true;
    log->is_unlabelled = true;
}

/* Moves *offset to the next segment, and *whole_from too if a gap lies before it. 0: there is none.
 */
static int list_gap_behind(struct rw_log *log, int64_t *offset, int64_t *whole_from)
{
    int64_t end;
    rw_log_lock(log);
    const size_t i = rw_log_segment_at(log, *offset);
    struct rw_segment *s = i + 1 < log->segments_n ? log->segments[i] : NULL;
    const uint64_t size = s ? s->size : 0;
    if (s)
        rw_segment_ref(s);
    *offset = rw_log_segment_end(log, i);
    rw_log_unlock(log);
    if (!s)
        return 0;
    int rc = rw_log_batches_end(log, s, size, *offset, &end);
    rw_segment_unref(s);
    if (!rc && end < *offset) {
        rc = create_gap_file(log, end, *offset);
        *whole_from = *offset;
    }
    return rc ? rc : 1;
}

int rw_log_label_new_replica(struct rw_log *log)
{
    log->is_unlabelled = false;
    rw_log_lock(log);
    const int64_t first = log->segments[0]->base;
    rw_log_unlock(log);
    int64_t offset = first, whole_from = first;
    int rc = log->contiguous ? 0 : 1;
    while (rc == 1)
        rc = list_gap_behind(log, &offset, &whole_from);
    if (!rc && whole_from > first)
        rc = label_listed(log, first);
    /* What fails here is left to the next open. */
    return rc ? rw_log_state(log) : rw_log_change_label(log, RW_LABEL_WHOLE_FROM, whole_from);
}

/* ---- at an open ---- */

/* A log without records waits for room, as it does for its other files. Another must be opened. */
static int label_whole(struct rw_log *log, int64_t whole_from)
{
    const bool is_missing = log->is_replica && log->labels[RW_LABEL_WHOLE_FROM] == RW_NO_LABEL;
    return is_missing && log->bytes == 0
               ? rw_log_create_label(log, RW_LABEL_WHOLE_FROM, whole_from)
               : rw_log_change_label(log, RW_LABEL_WHOLE_FROM, whole_from);
}

int rw_log_look_for_missing_segments(struct rw_log *log, int64_t start)
{
    const int64_t promised = rw_log_whole_from(log, start), first = log->segments[0]->base;
    int64_t whole_from = first, missing_below = 0;
    for (size_t i = 0; i + 1 < log->segments_n; i++) {
        struct rw_segment *s = log->segments[i];
        const int64_t next = log->segments[i + 1]->base;
        if (!s->lacks_end)
            continue;
        const int found = next > promised ? find_gap_file(log, s->found_end, next) : RW_OK;
        if (found && found != RW_E_NOT_FOUND)
            return found;
        s->lacks_end = found == RW_E_NOT_FOUND;
        missing_below = s->lacks_end ? next : missing_below;
        whole_from = next;
    }
    if (missing_below) {
        rw_log_suspect(log, "a segment below this offset is missing, or has lost its end",
                       missing_below);
        return RW_OK;
    }
    int rc = rw_log_forget_gaps(log);
    if (!rc && log->is_replica && whole_from > first && promised > rw_max(first, start))
        rc = list_found_gaps(log, promised);
    return rc ? rc : label_whole(log, whole_from);
}

void rw_log_recall_hole(struct rw_log *log)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rw_path path;
    uint64_t size;
    if (!log->is_replica || log->read_only || rw_path_join(&path, log->dir, RW_HOLE_NAME, NULL))
        return;
    if (vfs->ops->path_size(vfs, path.s, &size) == RW_OK) {
        log->has_hole = true;
        return;
    }
    /* A full disk must not keep the log closed. */
    const int rc = log->has_hole ? rw_file_replace(log->env, path.s, "", 0, true) : RW_OK;
    if (rc)
        rw_diag(log->env->diag, RW_WARN, "log", "cannot note that a log has a hole",
                rw_kv_str("dir", log->dir), rw_kv_code("error", rc));
}

void rw_log_note_hole(struct rw_log *log)
{
    log->has_hole = true;
    rw_log_recall_hole(log);
}

int rw_log_forget_hole(struct rw_log *log)
{
    if (!log->has_hole)
        return RW_OK;
    const int rc = rw_file_remove_in(log->env, log->dir, RW_HOLE_NAME);
    log->has_hole = rc != RW_OK;
    return rc;
}
