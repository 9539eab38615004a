/*
 * Holes in a replica's log: segments that are missing, and the marker file that says there is a
 * hole. Only one open may see the signs of damage, since that one builds the indexes anew; the
 * marker tells later ones, until the log begins anew.
 */
#include "log/state.h"

#include "log/checkpoint.h"

void rw_log_suspect(struct rw_log *log, const char *why, int64_t offset)
{
    log->has_hole = log->is_suspect = true;
    rw_diag(log->env->diag, RW_ERROR, "log", why, rw_kv_str("dir", log->dir),
            rw_kv_int("offset", offset));
}

int64_t rw_log_whole_from(const struct rw_log *log, int64_t start)
{
    const int64_t label = log->labels[RW_LABEL_WHOLE_FROM];
    return label == RW_NO_LABEL ? INT64_MAX : label > start ? label : start;
}

int rw_log_promise_whole_from(struct rw_log *log, int64_t offset)
{
    const int64_t label = log->labels[RW_LABEL_WHOLE_FROM];
    return label != RW_NO_LABEL && label < offset
               ? rw_log_change_label(log, RW_LABEL_WHOLE_FROM, offset)
               : RW_OK;
}

/* A log without records waits for room, as it does for its other files. Another must be opened. */
static int label_whole(struct rw_log *log, int64_t whole_from)
{
    const bool is_missing = log->is_replica && log->labels[RW_LABEL_WHOLE_FROM] == RW_NO_LABEL;
    return is_missing && log->bytes == 0
               ? rw_log_create_label(log, RW_LABEL_WHOLE_FROM, whole_from)
               : rw_log_change_label(log, RW_LABEL_WHOLE_FROM, whole_from);
}

/* Compaction keeps the header of a segment's last batch, so its gaps lie inside of segments. */
int rw_log_look_for_missing_segments(struct rw_log *log, int64_t start)
{
    const int64_t promised = rw_log_whole_from(log, start);
    int64_t whole_from = log->segments[0]->base;
    for (size_t i = 0; i + 1 < log->segments_n; i++) {
        struct rw_segment *s = log->segments[i];
        whole_from = s->lacks_end ? log->segments[i + 1]->base : whole_from;
        s->lacks_end &= whole_from > promised;
    }
    if (whole_from <= promised)
        return label_whole(log, whole_from);
    rw_log_suspect(log, "a segment below this offset is missing, or has lost its end", whole_from);
    return RW_OK;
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
