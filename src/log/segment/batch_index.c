/* Writes a segment's batch index. See batch_index.h. */
#include "log/segment/files.h"

#include "base/assert.h"

enum { WAITING_MAX = 128, WRITE_BYTES = WAITING_MAX * RW_ENTRY_BYTES };

static uint64_t position_of(uint32_t slot)
{
    return (uint64_t)slot * RW_ENTRY_BYTES;
}

/* [L] */
static uint32_t written_slots(const struct rw_batch_index *x)
{
    return x->n - (uint32_t)(x->waiting.n / RW_ENTRY_BYTES);
}

/* ---- opening ---- */

static int create_file(struct rw_segment *s, const char *stage, struct rw_file **ret_file)
{
    return rw_file_cache_open(s->files, s->base, RW_SUFFIX_BATCHINDEX, stage,
                              RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC, ret_file);
}

int rw_batch_index_create(struct rw_segment *s, const char *stage)
{
    s->batches.is_complete = true;
    const int rc = create_file(s, stage, &s->batches.file);
    /* Retention needs a new segment to free a full disk. The first write tries again. */
    return !stage && (rc == RW_E_FULL || rc == RW_E_LIMIT) ? RW_OK : rc;
}

static int open_file(struct rw_log *log, struct rw_segment *s)
{
    struct rw_file *file = NULL;
    const int rc = rw_file_cache_open(s->files, s->base, RW_SUFFIX_BATCHINDEX, NULL,
                                      log->read_only ? RW_OPEN_READ : RW_OPEN_WRITE, &file);
    rw_log_lock(log);
    s->batches.file = file;
    rw_log_unlock(log);
    /* A reader may have been given access to the segments alone. */
    return rc == RW_E_NOT_FOUND || (rc == RW_E_PERM && log->read_only) ? RW_OK : rc;
}

int rw_batch_index_load(struct rw_log *log, struct rw_segment *s)
{
    struct rw_batch_index *x = &s->batches;
    struct rw_entry_cursor c;
    uint8_t bytes[RW_ENTRY_BYTES];
    uint64_t size = 0;
    size_t got = 0;
    if ((log->read_only && log->files.entries == RW_ENTRIES_OUTDATED) || x->is_retired)
        return RW_OK;
    int rc = x->file ? RW_OK : open_file(log, s);
    if (rc || !x->file || (rc = x->file->ops->size(x->file, &size)) != RW_OK)
        return rc;
    rw_entry_cursor_init(&c, log, s);
    rc = rw_entry_cursor_find_last(&c, (uint32_t)(size / RW_ENTRY_BYTES), true, -1);
    if (!rc && size >= position_of(c.slots_before + 1))
        rc = rw_file_read_at(x->file, position_of((uint32_t)(size / RW_ENTRY_BYTES) - 1), bytes,
                             sizeof(bytes), &got);
    if (rc)
        return rc;
    rw_log_lock(log);
    x->n = c.slots_before;
    x->last = c.before;
    x->is_closed =
        got == sizeof(bytes) && rw_entry_decode(bytes, &x->closing) && x->closing.length == 0;
    rw_log_unlock(log);
    return RW_OK;
}

/* ---- taking turns ---- */

/* [L] */
static void wait_for_turn(struct rw_log *log, const struct rw_batch_index *x)
{
    while (x->is_busy)
        (void)log->env->sync->wait(log->env->sync, log->flushed, log->mutex, -1);
}

/* False: the index is retired. */
static bool begin_turn(struct rw_log *log, struct rw_batch_index *x)
{
    rw_log_lock(log);
    wait_for_turn(log, x);
    const bool may_write = x->is_busy = !x->is_retired && !log->read_only;
    rw_log_unlock(log);
    return may_write;
}

static int end_turn(struct rw_log *log, struct rw_batch_index *x, int rc)
{
    rw_log_lock(log);
    x->is_busy = false;
    log->env->sync->broadcast(log->env->sync, log->flushed);
    rw_log_unlock(log);
    return rc;
}

void rw_batch_index_retire(struct rw_log *log, struct rw_segment *s)
{
    rw_log_lock(log);
    wait_for_turn(log, &s->batches);
    s->batches.is_retired = true;
    rw_log_unlock(log);
}

/* ---- writing ---- */

static int write_slots(struct rw_log *log, struct rw_segment *s, uint32_t slot, const uint8_t *p,
                       size_t n)
{
    struct rw_file *file = s->batches.file;
    if (!file) {
        const int rc = create_file(s, NULL, &file);
        if (rc)
            return rc;
        rw_log_lock(log);
        const bool is_sealed = s->sealed;
        s->batches.file = file;
        rw_log_note_name_change(log);
        rw_log_unlock(log);
        if (is_sealed)
            rw_cached_file_deactivate(file);
    }
    return rw_file_write_at(file, position_of(slot), p, n);
}

/* Writes the waiting entries among the first `below` slots. The writer may add more meanwhile. */
static int write_waiting(struct rw_log *log, struct rw_segment *s, uint32_t below)
{
    struct rw_batch_index *x = &s->batches;
    uint8_t bytes[WRITE_BYTES];
    size_t n = 0;
    for (;;) {
        rw_log_lock(log);
        rw_buf_consume(&x->waiting, n);
        const uint32_t from = written_slots(x), to = below < x->n ? below : x->n;
        n = from >= to ? 0 : to - from < WAITING_MAX ? position_of(to - from) : WRITE_BYTES;
        if (n)
            memcpy(bytes, x->waiting.p, n);
        rw_log_unlock(log);
        const int rc = n ? write_slots(log, s, from, bytes, n) : RW_OK;
        if (rc || !n)
            return rc;
    }
}

int rw_batch_index_write(struct rw_log *log, struct rw_segment *s)
{
    return begin_turn(log, &s->batches)
               ? end_turn(log, &s->batches, write_waiting(log, s, UINT32_MAX))
               : RW_OK;
}

/* Entries that find no space follow from their predecessors, and go on waiting. */
static int unless_shortage(int rc)
{
    return rc == RW_E_FULL || rc == RW_E_LIMIT || rc == RW_E_NOMEM ? RW_OK : rc;
}

int rw_batch_index_release(struct rw_log *log, struct rw_segment *s)
{
    const int rc = rw_batch_index_write(log, s);
    rw_log_lock(log);
    if (s->batches.waiting.n == 0) {
        rw_buf_deinit(&s->batches.waiting);
        s->batches.room = 0;
    }
    rw_log_unlock(log);
    return unless_shortage(rc);
}

int rw_batch_index_make_room(struct rw_log *log, struct rw_segment *s, size_t n)
{
    struct rw_batch_index *x = &s->batches;
    if (x->room >= n)
        return RW_OK;
    rw_log_lock(log);
    const bool is_due = x->waiting.n + n * RW_ENTRY_BYTES > WRITE_BYTES;
    rw_log_unlock(log);
    const int rc = is_due ? rw_batch_index_write(log, s) : RW_OK;
    rw_log_lock(log);
    const bool has_room = rw_buf_reserve(&x->waiting, n * RW_ENTRY_BYTES);
    x->waiting.failed = false;
    const size_t spare = (x->waiting.cap - x->waiting.n - 1) / RW_ENTRY_BYTES;
    x->room = !has_room ? 0 : n > WAITING_MAX ? n : spare < WAITING_MAX ? spare : WAITING_MAX;
    rw_log_unlock(log);
    return !has_room ? RW_E_NOMEM : rc == RW_E_LIMIT ? RW_E_FULL : rc;
}

void rw_batch_index_add(struct rw_batch_index *x, const struct rw_entry *e)
{
    RW_ASSERT(x->room > 0);
    rw_entry_add(&x->waiting, e);
    x->last = *e;
    x->is_ahead = false;
    x->room--;
    x->n++;
}

static void note_unsynced_break(struct rw_log *log, struct rw_batch_index *x)
{
    rw_log_lock(log);
    x->has_unsynced_break = true;
    rw_log_unlock(log);
}

int rw_batch_index_write_ahead(struct rw_log *log, struct rw_segment *s, struct rw_slice entries)
{
    struct rw_batch_index *x = &s->batches;
    if (!begin_turn(log, x))
        return RW_E_OFFLINE;
    int rc = write_waiting(log, s, UINT32_MAX);
    x->is_ahead = rc == RW_OK;
    if (!rc)
        rc = write_slots(log, s, x->n, entries.p, entries.n);
    note_unsynced_break(log, x);
    return end_turn(log, x, rc);
}

int rw_batch_index_put(struct rw_log *log, struct rw_segment *s, uint32_t slot,
                       const struct rw_entry *e)
{
    struct rw_batch_index *x = &s->batches;
    uint8_t bytes[RW_ENTRY_BYTES];
    rw_log_lock(log);
    const bool is_new = slot == x->n;
    rw_log_unlock(log);
    if (!is_new) {
        rw_entry_encode(e, bytes);
        return begin_turn(log, x)
                   ? end_turn(log, x, write_slots(log, s, slot, bytes, sizeof(bytes)))
                   : RW_OK;
    }
    const int rc = rw_batch_index_make_room(log, s, 1);
    if (rc && rc != RW_E_FULL)
        return rc;
    rw_log_lock(log);
    rw_batch_index_add(x, e);
    rw_log_unlock(log);
    return rc;
}

/* The sync may take the news of a lost append from the flush, so its failure is the log's. */
int rw_batch_index_restore_header(struct rw_log *log, struct rw_segment *s,
                                  const struct rw_entry *e, const uint8_t *header)
{
    if (!begin_turn(log, &s->batches))
        return RW_E_CORRUPT;
    int rc = rw_file_write_at(s->file, e->at, header, RW_BATCH_CRC_FROM);
    if (!rc && (rc = s->file->ops->sync_data(s->file)) != RW_OK)
        rc = rw_log_fail(log, rc, "syncing a repaired segment", e->offset);
    rw_diag(log->env->diag, RW_WARN, "log", "restored the corrupt header of a batch from its index",
            rw_kv_str("dir", log->dir), rw_kv_int("offset", e->offset), rw_kv_code("result", rc));
    return end_turn(log, &s->batches, rc == RW_E_FULL ? RW_E_CORRUPT : rc ? RW_E_IO : RW_OK);
}

/* ---- syncing ---- */

int rw_batch_index_sync_breaks(struct rw_log *log, struct rw_segment *s)
{
    rw_log_lock(log);
    struct rw_file *file = s->batches.has_unsynced_break ? s->batches.file : NULL;
    s->batches.has_unsynced_break = false;
    rw_log_unlock(log);
    return file ? file->ops->sync_data(file) : RW_OK;
}

int rw_batch_index_mark_synced(struct rw_log *log, struct rw_segment *s, uint32_t n,
                               struct rw_entry last)
{
    struct rw_batch_index *x = &s->batches;
    uint8_t bytes[RW_ENTRY_BYTES];
    if (n == 0 || !begin_turn(log, x))
        return RW_OK;
    last.is_synced = true;
    rw_entry_encode(&last, bytes);
    rw_log_lock(log);
    const bool is_waiting = n > written_slots(x);
    if (is_waiting)
        memcpy(x->waiting.p + position_of(n - 1 - written_slots(x)), bytes, sizeof(bytes));
    rw_log_unlock(log);
    const int rc =
        is_waiting ? write_waiting(log, s, n) : write_slots(log, s, n - 1, bytes, sizeof(bytes));
    return end_turn(log, x, unless_shortage(rc));
}

static int write_closing(struct rw_log *log, struct rw_segment *s)
{
    uint8_t bytes[RW_ENTRY_BYTES];
    rw_log_lock(log);
    const struct rw_entry closing = rw_segment_closing(s, &s->batches.last);
    const uint32_t slot = s->batches.n;
    const bool is_due = s->next_base > 0;
    rw_log_unlock(log);
    rw_entry_encode(&closing, bytes);
    return is_due ? write_slots(log, s, slot, bytes, sizeof(bytes)) : RW_OK;
}

/* The writer may need its turn meanwhile, so the sync is not part of this one. */
int rw_batch_index_sync(struct rw_log *log, struct rw_segment *s)
{
    if (!begin_turn(log, &s->batches))
        return RW_OK;
    int rc = write_waiting(log, s, UINT32_MAX);
    if (!rc)
        rc = write_closing(log, s);
    note_unsynced_break(log, &s->batches);
    rc = end_turn(log, &s->batches, unless_shortage(rc));
    return rc ? rc : rw_batch_index_sync_breaks(log, s);
}

static int shorten_file(struct rw_file *file, uint32_t slots)
{
    uint64_t size = 0;
    int rc = file ? file->ops->size(file, &size) : RW_OK;
    if (rc || size <= position_of(slots))
        return rc;
    rc = file->ops->truncate(file, position_of(slots));
    return rc ? rc : file->ops->sync_full(file);
}

int rw_batch_index_cut(struct rw_log *log, struct rw_segment *s, uint64_t at)
{
    struct rw_batch_index *x = &s->batches;
    struct rw_entry_cursor c;
    rw_entry_cursor_init(&c, log, s);
    int rc = rw_entry_cursor_move(&c, at);
    if (rc)
        return rc;
    const bool may_write = begin_turn(log, x);
    rw_log_lock(log);
    const uint32_t kept = c.slots_before < written_slots(x) ? c.slots_before : written_slots(x);
    x->waiting.n = position_of(c.slots_before - kept);
    x->n = c.slots_before;
    x->last = c.before;
    x->is_closed = x->is_ahead = false;
    rw_log_unlock(log);
    /* The file already has the waiting entries of breaks, and the next flush only syncs them. */
    return may_write ? end_turn(log, x, shorten_file(x->file, c.slots_before)) : RW_OK;
}
