/* See history.h. */
#include "lib/lib.h"

#include "base/bytes.h"
#include "base/order.h"
#include "log/format/checkpoint.h"

#define HISTORY_NAME ".truncated-to"

enum { ENTRY_BYTES = 8, ENTRIES_BITS = 40, ENTRIES_AT_ONCE = 512 };

static uint64_t entries_of(uint64_t version)
{
    return version & ((UINT64_C(1) << ENTRIES_BITS) - 1);
}

int rollway_history_lowest(const struct rollway_log *log, uint64_t from, uint64_t to,
                           int64_t *ret_offset)
{
    uint8_t bytes[ENTRIES_AT_ONCE * ENTRY_BYTES];
    struct rw_file *file = NULL;
    int64_t lowest = from >> ENTRIES_BITS == to >> ENTRIES_BITS ? INT64_MAX : -1;
    int rc = lowest < 0 || from == to
                 ? RW_OK
                 : rw_file_open_in(log->env, log->dir, HISTORY_NAME, RW_OPEN_READ, &file);
    for (uint64_t at = from; file && !rc && at < to; at += ENTRIES_AT_ONCE) {
        const size_t n = (to - at < ENTRIES_AT_ONCE ? to - at : ENTRIES_AT_ONCE) * ENTRY_BYTES;
        size_t got = 0;
        rc = rw_file_read_at(file, entries_of(at) * ENTRY_BYTES, bytes, n, &got);
        for (size_t i = 0; !rc && i < n; i += ENTRY_BYTES)
            lowest = rw_min(lowest, got == n ? (int64_t)rw_load_be64(bytes + i) : -1);
    }
    rw_file_close(file);
    if (rc && rc != RW_E_NOT_FOUND)
        return rc;
    *ret_offset = rc ? -1 : lowest;
    return RW_OK;
}

/* ---- the writer ---- */

static int add_entry(struct rollway_log *log, int64_t offset)
{
    uint8_t bytes[ENTRY_BYTES];
    struct rw_file *file = NULL;
    rw_store_be64(bytes, (uint64_t)offset);
    int rc =
        rw_file_open_in(log->env, log->dir, HISTORY_NAME, RW_OPEN_WRITE | RW_OPEN_CREATE, &file);
    if (!rc)
        rc = rw_file_write_at(file, log->history.version * ENTRY_BYTES, bytes, sizeof(bytes));
    rw_file_close(file);
    if (!rc)
        log->history.version++;
    return rc;
}

/* The two entries share a disk block, so the second needs no space. */
int rollway_history_end(struct rollway_log *log)
{
    const uint64_t version = log->history.version;
    int64_t offset;
    if (!rollway_history_is_truncating(version))
        return RW_OK;
    const int rc = rollway_history_lowest(log, version - 1, version, &offset);
    return rc ? rc : add_entry(log, offset);
}

int rollway_history_begin(struct rollway_log *log, int64_t offset)
{
    int rc = rollway_history_end(log);
    if (!rc)
        rc = add_entry(log, offset);
    if (rc == RW_E_FULL && rollway_reserve_release(log)) {
        rc = add_entry(log, offset);
        rollway_reserve_fill(log);
    }
    return rc;
}

/* A broker's partition gets the file only if the library truncates it. A full disk must not keep a
 * log closed: the next truncation makes up for what is left out. */
int rollway_history_open(struct rollway_log *log)
{
    const unsigned flags = log->is_partition ? RW_OPEN_READ : RW_OPEN_READ | RW_OPEN_CREATE;
    struct rw_file *file = NULL;
    uint64_t size = 0;
    int rc = rw_file_open_in(log->env, log->dir, HISTORY_NAME, flags, &file);
    if (!rc)
        rc = file->ops->size(file, &size);
    rw_file_close(file);
    log->history.version = size / ENTRY_BYTES;
    if (!rc)
        rc = rollway_history_end(log);
    return rc == RW_E_NOT_FOUND || rc == RW_E_FULL ? RW_OK : rc;
}

/* ---- a read-only handle ---- */

struct sight {
    struct rw_path path;
    struct rw_stat file, dir;
    bool has_file;
};

static int look_at_files(const struct rollway_log *log, struct sight *s)
{
    const struct rollway_history *h = &log->history;
    struct rw_vfs *vfs = log->env->vfs;
    s->file = s->dir = (struct rw_stat){0};
    int rc = rw_path_join(&s->path, log->dir, HISTORY_NAME, NULL);
    if (!rc)
        rc = vfs->ops->stat(vfs, s->path.s, &s->file);
    s->has_file = rc == RW_OK;
    if (rc == RW_E_NOT_FOUND || (!rc && !h->has_file))
        rc = vfs->ops->stat(vfs, log->dir, &s->dir);
    if (rc)
        return rc;
    const uint64_t entries = s->file.size / ENTRY_BYTES, known = entries_of(h->version);
    if ((h->has_file ? s->file.id : s->dir.id) != h->anchor_id || entries < known)
        return ROLLWAY_REPLACED;
    return entries > known ? ROLLWAY_TRUNCATED : ROLLWAY_UNCHANGED;
}

int rollway_history_check(const struct rollway_log *log)
{
    struct sight s;
    return look_at_files(log, &s);
}

static int move_anchor(struct rollway_log *log, const struct sight *s)
{
    struct rollway_history *h = &log->history;
    struct rw_file *anchor = NULL;
    const int rc =
        rw_vfs_open(log->env->vfs, s->has_file ? s->path.s : log->dir, RW_OPEN_READ, &anchor);
    /* A reader may have been given access to the segments alone. */
    if (rc && rc != RW_E_PERM)
        return rc;
    rw_file_close(h->anchor);
    h->anchor = anchor;
    h->anchor_id = s->has_file ? s->file.id : s->dir.id;
    h->has_file = s->has_file;
    return RW_OK;
}

int rollway_history_update(struct rollway_log *log)
{
    struct rollway_history *h = &log->history;
    struct sight s;
    const int change = look_at_files(log, &s);
    const bool is_replaced = change == ROLLWAY_REPLACED;
    const int rc = change < 0                                 ? change
                   : is_replaced || s.has_file != h->has_file ? move_anchor(log, &s)
                                                              : RW_OK;
    if (rc)
        return rc;
    const uint64_t replacements = (h->version >> ENTRIES_BITS) + is_replaced;
    h->version = replacements << ENTRIES_BITS | s.file.size / ENTRY_BYTES;
    return change;
}
