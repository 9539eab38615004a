/* See splice.h. */
#include "log/repair/splice.h"

#include "base/mem.h"
#include "base/order.h"
#include "log/format/checkpoint.h"
#include "log/recovery/recovery.h"
#include "log/repair/substitute.h"

/* An open removes it, as every temporary file. */
#define SUFFIX_DRAFT RW_SUFFIX_SPLICED RW_SUFFIX_TMP

static int64_t base_of(const struct rw_splice *splice)
{
    return splice->is_tail ? splice->damage.from : splice->segment->base;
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
    *splice =
        (struct rw_splice){.segment = s->segment,
                           .from = s->at,
                           .to = s->at + s->damage_bytes,
                           .damage = {s->offset, s->damage_below},
                           .next = s->offset,
                           .is_tail = is_tail,
                           .allows_gaps = !log->state.contiguous || log->config.cleanup_compact,
                           .path = rw_strdup(path.s)};
    if (!splice->path) {
        rw_splice_free(splice);
        return RW_E_NOMEM;
    }
    *ret_splice = splice;
    return RW_OK;
}

/* Adds the segment's entries in [from, to), for bytes that are copied to the end of the file. */
static int copy_part(struct rw_log *log, struct rw_splice *splice, uint64_t from, uint64_t to)
{
    struct rw_segment *s = splice->segment;
    struct rw_entry_cursor c;
    uint64_t file_bytes = 0;
    rw_entry_cursor_init(&c, log, s);
    int rc = rw_entry_cursor_move(&c, from);
    for (; !rc && c.has_next && c.next.at < to; rc = rw_entry_cursor_step(&c)) {
        splice->last = c.next;
        splice->last.at = (uint32_t)(c.next.at - from + splice->size);
        rw_entry_add(&splice->entries, &splice->last);
    }
    /* The batches that a truncated file has lost stay corrupt. */
    uint64_t at = splice->size;
    splice->size += to - from;
    if (!rc)
        rc = s->file->ops->size(s->file, &file_bytes);
    return rc ? rc
              : rw_copy_bytes(s->file, from, to < file_bytes ? to : file_bytes, splice->file, &at);
}

static int write_batches(struct rw_log *log, struct rw_splice *splice, const uint8_t *p, size_t n)
{
    struct rw_batch b;
    int rc = RW_OK;
    if (!splice->file) {
        splice->last = rw_entry_origin(base_of(splice));
        rc = rw_vfs_open(splice->segment->env->vfs, splice->path,
                         RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC, &splice->file);
        if (!rc && !splice->is_tail)
            rc = copy_part(log, splice, 0, splice->from);
    }
    for (size_t at = 0; !rc && at < n && !(rc = rw_batch_decode(p + at, n - at, &b));
         at += rw_batch_size(&b)) {
        splice->last = rw_entry_of(&b, splice->size + at);
        rw_entry_add(&splice->entries, &splice->last);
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
        rc = write_batches(log, splice, batches.p, batches.n);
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
    return write_batches(log, splice, bytes, rw_batch_size(b));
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

/* What a partial splice leaves out stays missing. */
static void add_closing(struct rw_log *log, struct rw_splice *splice)
{
    rw_log_lock(log);
    struct rw_entry closing = rw_segment_closing(splice->segment, &splice->last);
    rw_log_unlock(log);
    closing.at = (uint32_t)splice->size;
    if (splice->next < splice->damage.below)
        closing.offset = splice->next;
    rw_entry_add(&splice->entries, &closing);
}

int rw_splice_finish(struct rw_log *log, struct rw_splice *splice)
{
    const struct rw_segment *s = splice->segment;
    uint64_t file_bytes, at;
    int rc = s->file->ops->size(s->file, &file_bytes);
    if (!rc && !splice->is_tail)
        rc = copy_part(log, splice, splice->to, s->size);
    add_closing(log, splice);
    at = splice->size;
    if (!rc && !splice->is_tail) /* an unreadable tail */
        rc = rw_copy_bytes(s->file, s->size, file_bytes, splice->file, &at);
    if (!rc && at > INT32_MAX)
        rc = RW_E_TOO_BIG;
    if (!rc)
        rc = splice->file->ops->sync_data(splice->file);
    const uint64_t to = splice->is_tail || splice->to > file_bytes ? file_bytes : splice->to;
    return rc || !splice->loses_records || splice->from >= to
               ? rc
               : rw_save_removed(log, s, splice->from, to);
}

/* The next open drops the entries of the offsets that the new segment has. */
static int cut_damaged_tail(struct rw_log *log, const struct rw_splice *splice)
{
    struct rw_file *f = splice->segment->file;
    int rc = rw_segment_remove_file(log->env, log->dir, splice->segment->base, RW_SUFFIX_INDEX);
    if (!rc)
        rc = log->env->vfs->ops->sync_dir(log->env->vfs, log->dir);
    if (!rc)
        rc = f->ops->truncate(f, splice->from);
    return rc ? rc : f->ops->sync_full(f);
}

int rw_splice_install(struct rw_log *log, const struct rw_splice *splice)
{
    if (log->state.segments[rw_log_segment_at(log, splice->segment->base)] != splice->segment)
        return RW_E_AGAIN;
    int rc = splice->has_gaps ? rw_log_unmark_contiguous(log) : RW_OK;
    if (!rc) /* else a later tombstone would expire without taking the new batches' values along */
        rc = rw_log_compact_again(log, splice->damage.from);
    if (!rc && splice->is_tail)
        rc = cut_damaged_tail(log, splice);
    return rc ? rc : rw_log_install_repaired(log, base_of(splice), splice->path, &splice->entries);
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
    rw_buf_deinit(&splice->entries);
    rw_free(splice->path);
    rw_free(splice);
}
