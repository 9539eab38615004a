/* See splice.h. */
#include "log/splice.h"

#include "base/mem.h"
#include "base/order.h"
#include "log/checkpoint.h"
#include "log/state.h"
#include "log/substitute.h"

/* An open removes it, as every temporary file. */
#define SUFFIX_DRAFT ".spliced" RW_SUFFIX_TMP

static int64_t base_of(const struct rw_splice *splice)
{
    return splice->is_tail ? splice->damage.from : splice->segment->base;
}

static uint64_t corrected_epochs(struct rw_log *log, const struct rw_segment *s)
{
    rw_log_lock(log);
    const uint64_t n = s->corrected_epochs;
    rw_log_unlock(log);
    return n;
}

int rw_splice_begin(struct rw_log *log, const struct rw_scrub *s, struct rw_splice **ret_splice)
{
    struct rw_path path;
    const bool is_tail = s->at + s->damage_bytes == s->segment->size;
    int rc = s->segment == rw_log_active(log) ? rw_log_roll(log) : RW_OK;
    if (!rc)
        rc = rw_path_of(&path, log->dir, s->offset, RW_SUFFIX_LOG, SUFFIX_DRAFT);
    struct rw_splice *splice = rc ? NULL : rw_alloc(sizeof(*splice));
    if (!splice)
        return rc ? rc : RW_E_NOMEM;
    rw_segment_ref(s->segment);
    *splice = (struct rw_splice){.segment = s->segment,
                                 .from = s->at,
                                 .to = s->at + s->damage_bytes,
                                 .corrected_epochs = corrected_epochs(log, s->segment),
                                 .damage = {s->offset, s->damage_below},
                                 .next = s->offset,
                                 .is_tail = is_tail,
                                 .allows_gaps = !log->contiguous || log->config.cleanup_compact,
                                 .path = rw_strdup(path.s)};
    if (!splice->path) {
        rw_splice_free(splice);
        return RW_E_NOMEM;
    }
    *ret_splice = splice;
    return RW_OK;
}

void rw_splice_make_atomic(struct rw_splice *splice)
{
    if (splice->is_tail)
        splice->to = UINT64_MAX; /* nothing is copied from behind the damage */
    splice->is_tail = false;
}

static int write_bytes(struct rw_splice *splice, const void *p, size_t n)
{
    int rc = RW_OK;
    if (!splice->file) {
        rc = rw_vfs_open(splice->segment->env->vfs, splice->path,
                         RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC, &splice->file);
        if (!rc && !splice->is_tail)
            rc = rw_copy_bytes(splice->segment->file, 0, splice->from, splice->file, &splice->size);
    }
    if (!rc)
        rc = rw_file_write_at(splice->file, splice->size, p, n);
    splice->size += n;
    return rc;
}

static int add_empty(struct rw_log *log, struct rw_splice *splice, int64_t below)
{
    struct rw_buf batches = {0};
    int rc = rw_substitute_empty(log, (struct rw_range){splice->next, below}, &batches);
    if (!rc)
        rc = write_bytes(splice, batches.p, batches.n);
    rw_buf_deinit(&batches);
    splice->next = below;
    return rc;
}

static bool has_room(struct rw_log *log, const struct rw_splice *splice, const struct rw_batch *b)
{
    rw_log_lock(log);
    const uint64_t limit = (uint64_t)log->config.segment_bytes;
    rw_log_unlock(log);
    return !splice->is_tail || splice->size == 0 ||
           (splice->size + rw_batch_size(b) <= limit &&
            rw_batch_last_offset(b) - base_of(splice) <= INT32_MAX);
}

/* An empty batch may reach into offsets that another replica has given up, and this one has. */
static int add_batch(struct rw_log *log, struct rw_splice *splice, const struct rw_batch *b,
                     const uint8_t *bytes)
{
    const int64_t below = rw_batch_last_offset(b) + 1;
    if (b->base_offset > splice->next && !splice->allows_gaps)
        return RW_E_RANGE;
    if (b->base_offset >= splice->damage.below)
        return add_empty(log, splice, splice->damage.below);
    if (b->base_offset < splice->next || below > splice->damage.below)
        return b->records_count || below <= splice->next
                   ? RW_E_RANGE
                   : add_empty(log, splice, rw_min(below, splice->damage.below));
    splice->has_gaps |= b->base_offset > splice->next;
    splice->next = below;
    return write_bytes(splice, bytes, rw_batch_size(b));
}

int rw_splice_add(struct rw_log *log, struct rw_splice *splice, struct rw_slice batches)
{
    const int64_t before = splice->next;
    struct rw_batch b;
    int rc = RW_OK;
    for (size_t at = 0; !rc && splice->next < splice->damage.below &&
                        rw_batch_check(batches.p + at, batches.n - at, &b) == RW_OK;
         at += rw_batch_size(&b)) {
        splice->is_full = !has_room(log, splice, &b);
        rc = splice->is_full ? RW_E_RANGE : add_batch(log, splice, &b, batches.p + at);
    }
    if (rc && rc != RW_E_RANGE)
        return rc;
    return splice->next > before || splice->is_full ? RW_OK : RW_E_RANGE;
}

int rw_splice_finish(struct rw_log *log, struct rw_splice *splice)
{
    const struct rw_segment *s = splice->segment;
    uint64_t file_bytes;
    int rc = s->file->ops->size(s->file, &file_bytes);
    if (!rc && !splice->is_tail)
        rc = rw_copy_bytes(s->file, splice->to, file_bytes, splice->file, &splice->size);
    if (!rc && splice->size > INT32_MAX)
        rc = RW_E_TOO_BIG;
    if (!rc)
        rc = splice->file->ops->sync_data(splice->file);
    if (!rc && splice->loses_records && splice->from < file_bytes)
        rc = rw_save_removed(log, s, splice->from, splice->is_tail ? file_bytes : splice->to);
    return rc;
}

static int remove_index(struct rw_log *log, int64_t base)
{
    struct rw_path path;
    const int rc = rw_path_of(&path, log->dir, base, RW_SUFFIX_INDEX, NULL);
    return rc ? rc : rw_file_remove(log->env, path.s);
}

static int cut_damaged_tail(const struct rw_splice *splice)
{
    struct rw_file *f = splice->segment->file;
    const int rc = f->ops->truncate(f, splice->from);
    return rc ? rc : f->ops->sync_full(f);
}

/* Positions change, so the offset indexes go first. The next open rebuilds them. */
int rw_splice_install(struct rw_log *log, const struct rw_splice *splice)
{
    struct rw_vfs *vfs = log->env->vfs;
    struct rw_path path;
    if (log->segments[rw_log_segment_at(log, splice->segment->base)] != splice->segment ||
        corrected_epochs(log, splice->segment) != splice->corrected_epochs)
        return RW_E_AGAIN;
    int rc = splice->has_gaps ? rw_log_admit_gaps_durably(log, splice->damage.below) : RW_OK;
    if (!rc) /* else a later tombstone would expire without taking the new batches' values along */
        rc = rw_log_compact_again(log, splice->damage.from);
    if (!rc)
        rc = remove_index(log, splice->segment->base);
    if (!rc)
        rc = remove_index(log, base_of(splice));
    if (!rc)
        rc = vfs->ops->sync_dir(vfs, log->dir);
    if (!rc && splice->is_tail)
        rc = cut_damaged_tail(splice);
    if (!rc)
        rc = rw_path_of(&path, log->dir, base_of(splice), RW_SUFFIX_LOG, NULL);
    if (!rc)
        rc = vfs->ops->rename(vfs, splice->path, path.s);
    return rc ? rc : vfs->ops->sync_dir(vfs, log->dir);
}

void rw_splice_free(struct rw_splice *splice)
{
    if (!splice)
        return;
    struct rw_vfs *vfs = splice->segment->env->vfs;
    if (splice->file) /* what stays goes at the next open */
        (void)vfs->ops->unlink(vfs, splice->path);
    rw_file_close(splice->file);
    rw_segment_unref(splice->segment);
    rw_free(splice->path);
    rw_free(splice);
}
