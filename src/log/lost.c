/* See lost.h. */
#include "log/lost.h"

#include <stdlib.h>
#include <string.h>

#include "base/order.h"
#include "log/checkpoint.h"
#include "log/inventory.h"
#include "log/state.h"

static int parse_mark(void *arg, char *line)
{
    struct rw_close_mark *mark = arg;
    char *second, *rest;
    mark->end = strtoll(line, &second, 10);
    mark->bytes = strtoull(second, &rest, 10);
    return rest > second ? RW_OK : RW_E_CORRUPT;
}

int rw_close_mark_load(const struct rw_env *env, const char *dir, struct rw_close_mark *ret_mark)
{
    struct rw_path path;
    struct rw_buf text = {0};
    struct rw_close_mark mark = {0};
    int rc = rw_path_join(&path, dir, RW_CLOSE_MARK_NAME, NULL);
    if (!rc)
        rc = rw_file_load(env, path.s, &text);
    if (!rc)
        rc = rw_checkpoint_parse((const char *)text.p, text.n, parse_mark, &mark);
    rw_buf_deinit(&text);
    if (!rc)
        *ret_mark = mark;
    return rc;
}

static int has_shrunk(const struct rw_log *log, int64_t synced)
{
    struct rw_close_mark mark = {0};
    const int rc = rw_close_mark_load(log->env, log->dir, &mark);
    if (rc)
        return rc == RW_E_NOT_FOUND || rc == RW_E_CORRUPT ? 0 : rc;
    return mark.end >= synced && mark.bytes > log->bytes;
}

/* A writer lowers the checkpoint before it truncates, so a reader loads it again after its scan. */
static int is_still_synced(const struct rw_log *log, int64_t synced)
{
    struct rw_inventory inventory = {.env = log->env, .dir = log->dir, .is_own = true};
    struct rw_log_facts facts;
    const char *slash = strrchr(log->dir, '/');
    const int rc = rw_inventory_look_up(&inventory, slash ? slash + 1 : log->dir, &facts);
    rw_inventory_deinit(&inventory);
    return rc ? rc : facts.recovery_point >= synced;
}

int rw_log_is_end_lost(struct rw_log *log, int64_t synced, bool is_contiguous)
{
    if (!log->is_standalone)
        return 0;
    return is_contiguous ? is_still_synced(log, synced) : has_shrunk(log, synced);
}

int rw_log_note_losses(struct rw_log *log)
{
    if (!log->is_standalone || !log->contiguous)
        return RW_OK;
    for (size_t i = 0; i + 1 < log->segments_n; i++) {
        struct rw_segment *s = log->segments[i];
        struct rw_range gap = {.below = rw_log_segment_end(log, i)};
        const int rc = rw_log_batches_end(log, s, s->size, gap.below, &gap.from);
        if (rc)
            return rc;
        rw_log_note_damage(log, gap);
    }
    return RW_OK;
}

/* Extending a file needs no free space. */
static int pad_segment(const struct rw_log *log, struct rw_segment *s)
{
    struct rw_path path;
    struct rw_file *file = NULL;
    uint64_t size = 0;
    if (s->keep_tail)
        return RW_OK;
    int rc = rw_path_of(&path, log->dir, s->base, RW_SUFFIX_LOG, NULL);
    if (!rc)
        rc = rw_vfs_open(log->env->vfs, path.s, RW_OPEN_WRITE, &file);
    if (!rc)
        rc = file->ops->size(file, &size);
    if (!rc)
        rc = file->ops->truncate(file, size + RW_BATCH_HEADER_SIZE);
    if (!rc)
        rc = file->ops->sync_full(file);
    rw_file_close(file);
    s->keep_tail = true;
    return rc;
}

int rw_log_preserve_losses(struct rw_log *log, int64_t synced, bool is_contiguous)
{
    const bool is_short = rw_max(rw_log_start(log), rw_log_end(log)) < synced;
    int rc = is_short ? rw_log_is_end_lost(log, synced, is_contiguous) : 0;
    if (rc == 1)
        rc = pad_segment(log, rw_log_active(log));
    if (rc || !rw_log_active(log)->keep_tail || !is_contiguous)
        return rc;
    rc = rw_log_note_losses(log);
    for (size_t i = 0; i + 1 < log->segments_n && !rc; i++) {
        const int64_t end = rw_log_segment_end(log, i);
        if (rw_log_has_damage_in(log, (struct rw_range){end - 1, end}))
            rc = pad_segment(log, log->segments[i]);
    }
    return rc;
}
