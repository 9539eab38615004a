/*
 * Creates, opens, indexes and deletes the files of one segment. When to do so is decided elsewhere.
 */
#include "log/segment/segment.h"

#include "base/assert.h"
#include "base/mem.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "log/segment/files.h"

#define SAMPLES 8 /* index entries looked at when an index is opened */
/* How much of the log is looked at for the last time entry: at one place, and in pieces of. */
#define TIMES_LOOK  (256u << 10)
#define TIMES_CHUNK (8u << 10)

static int segment_new(const struct rw_log *log, int64_t base, const struct rw_log_config *config,
                       struct rw_segment **ret_segment)
{
    const struct rw_env *env = log->env;
    struct rw_segment *s = rw_zalloc(sizeof(*s));
    if (!s)
        return RW_E_NOMEM;
    s->env = env;
    s->files = log->files.cache;
    atomic_init(&s->refs, 1);
    s->base = base;
    s->batches.last = rw_entry_origin(base);
    s->aborted_lost_from = INT64_MAX;
    s->max_timestamp = s->max_timestamp_offset = s->first_timestamp = s->noted_timestamp = -1;
    s->created_ms = rw_wall_ms(env->clock);
    rw_checked_init(&s->checked, 0, rw_mono_us(env->clock));
    if (config->segment_jitter_ms > 0)
        s->jitter_ms = (int64_t)(rw_rand_u64(env->rand) % (uint64_t)config->segment_jitter_ms);
    rw_index_init(&s->offsets, RW_OFFSET_ENTRY_SIZE, (uint64_t)config->index_bytes_max);
    rw_index_init(&s->times, RW_TIME_ENTRY_SIZE, (uint64_t)config->index_bytes_max);
    *ret_segment = s;
    return RW_OK;
}

static int open_log_file(struct rw_segment *s, const char *stage, unsigned flags)
{
    return rw_file_cache_open(s->files, s->base, RW_SUFFIX_LOG, stage, flags, &s->file);
}

int rw_segment_stat(const struct rw_env *env, const char *dir, int64_t base,
                    struct rw_stat *ret_stat)
{
    struct rw_path path;
    int rc = rw_path_of(&path, dir, base, RW_SUFFIX_LOG, NULL);
    return rc ? rc : env->vfs->ops->stat(env->vfs, path.s, ret_stat);
}

/* As retention sees it (retain.c). An index may have said so: it is looked at again before it
 * counts. */
int64_t rw_log_newest_ms(struct rw_log *log, const struct rw_segment *s)
{
    struct rw_stat st;
    rw_log_lock(log);
    const int64_t newest = s->max_timestamp;
    rw_log_unlock(log);
    if (newest >= 0)
        return newest;
    return rw_segment_stat(log->env, log->dir, s->base, &st) ? INT64_MAX : st.mtime_ms;
}

int rw_segment_file_id(const struct rw_env *env, const char *dir, int64_t base, const char *stage,
                       uint64_t *ret_id)
{
    struct rw_stat st;
    struct rw_path path;
    int rc = rw_path_of(&path, dir, base, RW_SUFFIX_LOG, stage);
    if (!rc)
        rc = env->vfs->ops->stat(env->vfs, path.s, &st);
    if (!rc)
        *ret_id = st.id;
    return rc;
}

static int create_staged(const struct rw_log *log, int64_t base, const char *stage,
                         const struct rw_log_config *config, struct rw_segment **ret_segment)
{
    struct rw_segment *s;
    int rc = segment_new(log, base, config, &s);
    if (rc)
        return rc;
    rc = rw_batch_index_create(s, stage ? RW_SUFFIX_SWAP : NULL);
    if (!rc)
        rc = open_log_file(s, stage, RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC);
    if (rc) {
        if (stage) /* or the next open does */
            (void)!rw_segment_remove_file(log->env, log->dir, base,
                                          RW_SUFFIX_BATCHINDEX RW_SUFFIX_SWAP);
        rw_segment_unref(s);
        return rc;
    }
    if (stage)
        rw_segment_new_indexes_aside(s, log->dir, config);
    else
        rw_segment_new_indexes(s, log->dir, config);
    *ret_segment = s;
    return RW_OK;
}

int rw_segment_create(const struct rw_log *log, int64_t base, const struct rw_log_config *config,
                      struct rw_segment **ret_segment)
{
    return create_staged(log, base, NULL, config, ret_segment);
}

int rw_segment_create_spare(const struct rw_log *log, int64_t base,
                            const struct rw_log_config *config, uint64_t reserve,
                            struct rw_segment **ret_segment)
{
    struct rw_segment *s;
    int rc = segment_new(log, base, config, &s);
    if (rc)
        return rc;
    rc = open_log_file(s, RW_SUFFIX_TMP, RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC);
    if (!rc)
        rc = s->file->ops->reserve(s->file, reserve);
    if (rc) {
        rw_segment_discard_spare(s, log->dir);
        return rc;
    }
    s->reserved = reserve;
    *ret_segment = s;
    return RW_OK;
}

int rw_segment_use_spare(struct rw_segment *s, const char *dir, const struct rw_log_config *config)
{
    struct rw_path from, to;
    int rc = rw_path_of(&from, dir, s->base, RW_SUFFIX_LOG, RW_SUFFIX_TMP);
    if (!rc)
        rc = rw_path_of(&to, dir, s->base, RW_SUFFIX_LOG, NULL);
    if (!rc)
        rc = rw_batch_index_create(s, NULL);
    if (!rc)
        rc = s->env->vfs->ops->rename(s->env->vfs, from.s, to.s);
    if (rc)
        return rc;
    if (s->reserved && s->batches.file) /* without it, only a break needs new space */
        (void)s->batches.file->ops->reserve(s->batches.file, s->reserved / 2);
    rw_cached_file_placed(s->file);
    rw_segment_new_indexes(s, dir, config);
    return RW_OK;
}

void rw_segment_discard_spare(struct rw_segment *s, const char *dir)
{
    struct rw_path path;
    if (rw_path_of(&path, dir, s->base, RW_SUFFIX_LOG, RW_SUFFIX_TMP) == RW_OK)
        (void)!rw_file_remove(s->env, path.s); /* or the next open does */
    rw_segment_unref(s);
}

int rw_segment_create_cleaned(const struct rw_log *log, int64_t base,
                              const struct rw_log_config *config, struct rw_segment **ret_segment)
{
    return create_staged(log, base, RW_SUFFIX_CLEANED, config, ret_segment);
}

static int open_staged(struct rw_log *log, int64_t base, const char *stage,
                       const struct rw_log_config *config, bool read_only,
                       struct rw_segment **ret_segment)
{
    struct rw_segment *s;
    int rc = segment_new(log, base, config, &s);
    if (rc)
        return rc;
    rc = open_log_file(s, stage, read_only ? RW_OPEN_READ : RW_OPEN_WRITE);
    if (!rc)
        rc = s->file->ops->size(s->file, &s->size);
    s->is_swap = stage != NULL;
    if (!rc && !s->is_swap)
        rc = rw_segment_load_aborted(s, log->dir, read_only);
    if (!rc && !s->is_swap)
        rc = rw_batch_index_load(log, s);
    if (rc) {
        rw_segment_unref(s);
        return rc;
    }
    s->synced = s->size;
    s->reserved = s->file_end = s->size;
    *ret_segment = s;
    return RW_OK;
}

int rw_segment_open(struct rw_log *log, int64_t base, const struct rw_log_config *config,
                    bool read_only, struct rw_segment **ret_segment)
{
    return open_staged(log, base, NULL, config, read_only, ret_segment);
}

int rw_segment_open_swap(struct rw_log *log, int64_t base, const struct rw_log_config *config,
                         struct rw_segment **ret_segment)
{
    return open_staged(log, base, RW_SUFFIX_SWAP, config, true, ret_segment);
}

void rw_segment_ref(struct rw_segment *s)
{
    atomic_fetch_add_explicit(&s->refs, 1, memory_order_relaxed);
}

void rw_segment_unref(struct rw_segment *s)
{
    if (!s || atomic_fetch_sub_explicit(&s->refs, 1, memory_order_acq_rel) != 1)
        return;
    rw_index_deinit(&s->offsets);
    rw_index_deinit(&s->times);
    rw_txn_index_deinit(&s->aborted);
    rw_file_close(s->batches.file);
    rw_buf_deinit(&s->batches.waiting);
    rw_file_close(s->file);
    rw_free(s);
}

int rw_segment_activate(struct rw_segment *s)
{
    /* An index that cannot be opened now is tried again at each use. */
    (void)!rw_cached_file_activate(s->offsets.file);
    (void)!rw_cached_file_activate(s->times.file);
    (void)!rw_cached_file_activate(s->batches.file);
    return rw_cached_file_activate(s->file);
}

static void for_each_file(struct rw_segment *s, void (*act)(struct rw_file *))
{
    act(s->times.file);
    act(s->offsets.file);
    act(s->batches.file);
    act(s->file);
}

void rw_segment_deactivate(struct rw_segment *s)
{
    for_each_file(s, rw_cached_file_deactivate);
}

void rw_segment_disown(struct rw_log *log, struct rw_segment *s)
{
    rw_batch_index_retire(log, s);
    struct rw_file *entries = s->batches.file;
    const bool is_held = atomic_load(&s->refs) > 1;
    /* If that fails, so does the reader's next call. The deletion must go on. */
    const bool is_pinned = is_held && rw_cached_file_pin(s->file, NULL) == RW_OK;
    const bool are_pinned = is_held && entries && rw_cached_file_pin(entries, NULL) == RW_OK;
    rw_segment_deactivate(s);
    for_each_file(s, is_held ? rw_cached_file_disown : rw_cached_file_discard);
    if (is_pinned)
        rw_cached_file_unpin(s->file);
    if (are_pinned)
        rw_cached_file_unpin(entries);
}

void rw_segment_load_first_timestamp(struct rw_segment *s)
{
    uint8_t room[4096];
    struct rw_scan scan;
    if (s->first_timestamp >= 0 || !s->size)
        return;
    rw_scan_init(&scan, s->file, 0, s->size, room, sizeof(room));
    if (rw_scan_next(&scan) == 1)
        s->first_timestamp = scan.batch.max_timestamp;
    rw_scan_deinit(&scan);
}

/* Opens one index file and hands it over when its size is a whole number of entries. */
static struct rw_file *open_index(struct rw_segment *s, const char *suffix, bool read_only,
                                  uint32_t entry_size, uint32_t *ret_n)
{
    struct rw_file *f;
    uint64_t size;
    if (rw_file_cache_open(s->files, s->base, suffix, NULL,
                           read_only ? RW_OPEN_READ : RW_OPEN_WRITE, &f))
        return NULL;
    if (f->ops->size(f, &size) || size % entry_size || size > INT32_MAX) {
        rw_file_close(f);
        return NULL;
    }
    *ret_n = (uint32_t)(size / entry_size);
    return f;
}

/* Evenly spaced entries, always with the first and the last, into `ret`. Returns how many. */
static uint32_t sample(const struct rw_index_view *v, uint8_t *ret)
{
    uint32_t n = v->n < SAMPLES ? v->n : SAMPLES;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t at = n < 2 ? 0 : (uint32_t)((uint64_t)i * (v->n - 1) / (n - 1));
        if (!rw_index_view_entry(v, at, ret + (size_t)i * v->entry_size))
            return 0;
    }
    return n;
}

static bool offsets_look_right(const struct rw_segment *s, const struct rw_index_view *v,
                               int64_t end)
{
    uint8_t got[SAMPLES * RW_OFFSET_ENTRY_SIZE];
    if (!v->n)
        return true;
    uint32_t n = sample(v, got);
    if (!n || rw_offset_index_valid(got, n, s->size) != n)
        return false;
    for (uint32_t i = 0; i<n; i += n> 2 ? n / 2 : 1) {
        struct rw_offset_entry e = rw_offset_entry_decode(got + (size_t)i * RW_OFFSET_ENTRY_SIZE);
        if (!rw_offset_entry_is_true(e, s->base, s->file, s->size))
            return false;
    }
    struct rw_offset_entry last =
        rw_offset_entry_decode(got + (size_t)(n - 1) * RW_OFFSET_ENTRY_SIZE);
    return s->base + last.relative < end &&
           rw_offset_entry_is_true(last, s->base, s->file, s->size);
}

/* Walks to the batch that the last time entry names. 1: there. 0: it is further than one looks. */
static int walk_to_newest(struct rw_scan *scan, int64_t offset)
{
    const uint64_t stop = scan->next + TIMES_LOOK;
    int rc;
    while ((rc = rw_scan_next(scan)) == 1 && rw_batch_last_offset(&scan->batch) < offset)
        if (scan->next >= stop)
            return 0;
    return rc ? rc : RW_E_CORRUPT;
}

/* Walks on while no batch is newer than ts. False: one is. Damage ends the walk and is told
 * elsewhere. */
static bool none_is_newer(struct rw_scan *scan, int64_t ts)
{
    const uint64_t stop = scan->next + TIMES_LOOK;
    while (scan->next < stop && rw_scan_next(scan) == 1)
        if (scan->batch.max_timestamp > ts)
            return false;
    return true;
}

/* The same from the batch that this entry of the offset index names. */
static bool none_is_newer_from(struct rw_scan *scan, const struct rw_segment *s,
                               const uint8_t *entry, int64_t ts)
{
    scan->next = (uint64_t)rw_offset_entry_decode(entry).position;
    scan->offset = s->base;
    scan->has_batch = false;
    return none_is_newer(scan, ts);
}

/*
 * The last time entry says what the largest timestamp of the segment is, and searches believe it:
 * it is compared with the batch that it names, and that one with what lies behind it and at the end
 * of the segment, as far as a look is cheap. So it is found out when the entry is damaged or others
 * behind it are missing, but for segments whose largest timestamp lies before an end without large
 * ones: those stay `times_trusted`. `growing`: the entries of a writer in another process come
 * late.
 */
static bool last_time_is_true(struct rw_segment *s, const struct rw_index_view *offsets,
                              struct rw_time_entry last, int64_t end, bool growing)
{
    uint8_t room[TIMES_CHUNK], bytes[RW_OFFSET_ENTRY_SIZE];
    const int64_t offset = s->base + last.relative;
    struct rw_scan scan;
    uint64_t at = 0;
    if (rw_index_view_find(offsets, RW_OFFSET_FIELD, last.relative, bytes) == 1)
        at = (uint64_t)rw_offset_entry_decode(bytes).position;
    rw_scan_init(&scan, s->file, at, s->size, room, sizeof(room));
    rw_scan_expect(&scan, s->base, end, false);
    int rc = walk_to_newest(&scan, offset);
    bool right = rc == 0 || (rc == 1 && scan.batch.base_offset <= offset &&
                             scan.batch.max_timestamp == last.timestamp);
    if (right && rc == 1 && !growing)
        right = none_is_newer(&scan, last.timestamp);
    s->times_trusted = scan.next != s->size;
    if (right && s->times_trusted && !growing && offsets->n &&
        rw_index_view_entry(offsets, offsets->n - 1, bytes))
        right = none_is_newer_from(&scan, s, bytes, last.timestamp);
    rw_scan_deinit(&scan);
    return right;
}

/* An empty time index says that no batch has a timestamp. It is believed as far as a last entry
 * is: after a look at the start and the end of the segment. */
static bool has_no_times(struct rw_segment *s, const struct rw_index_view *offsets, int64_t end)
{
    uint8_t room[TIMES_CHUNK], bytes[RW_OFFSET_ENTRY_SIZE];
    struct rw_scan scan;
    rw_scan_init(&scan, s->file, 0, s->size, room, sizeof(room));
    rw_scan_expect(&scan, s->base, end, false);
    bool right =
        rw_scan_next(&scan) == 1 && scan.batch.max_timestamp < 0 && none_is_newer(&scan, -1);
    s->times_trusted = scan.next != s->size;
    if (right && s->times_trusted)
        right = offsets->n && rw_index_view_entry(offsets, offsets->n - 1, bytes) &&
                none_is_newer_from(&scan, s, bytes, -1);
    rw_scan_deinit(&scan);
    return right;
}

static bool times_look_right(struct rw_segment *s, const struct rw_index_view *v,
                             const struct rw_index_view *offsets, int64_t end, bool growing)
{
    uint8_t got[SAMPLES * RW_TIME_ENTRY_SIZE];
    if (!v->n)
        return s->size == 0 || (!growing && has_no_times(s, offsets, end));
    uint32_t n = sample(v, got);
    if (!n || rw_time_index_valid(got, n, end - s->base) != n)
        return false;
    struct rw_time_entry last = rw_time_entry_decode(got + (size_t)(n - 1) * RW_TIME_ENTRY_SIZE);
    s->max_timestamp = s->noted_timestamp = last.timestamp;
    s->max_timestamp_offset = s->base + last.relative;
    return last_time_is_true(s, offsets, last, end, growing);
}

bool rw_segment_load_indexes(struct rw_segment *s, bool read_only, int64_t end)
{
    uint32_t offsets_n = 0, times_n = 0;
    struct rw_file *offsets =
        open_index(s, RW_SUFFIX_INDEX, read_only, RW_OFFSET_ENTRY_SIZE, &offsets_n);
    struct rw_file *times =
        open_index(s, RW_SUFFIX_TIMEINDEX, read_only, RW_TIME_ENTRY_SIZE, &times_n);
    const struct rw_index_view v = {
        .file = offsets, .entry_size = RW_OFFSET_ENTRY_SIZE, .n = offsets_n};
    const struct rw_index_view t = {.file = times, .entry_size = RW_TIME_ENTRY_SIZE, .n = times_n};
    const bool growing = read_only && end == INT64_MAX;
    if (!offsets || !times || !offsets_look_right(s, &v, end) ||
        !times_look_right(s, &t, &v, end, growing)) {
        rw_file_close(offsets);
        rw_file_close(times);
        s->max_timestamp = s->max_timestamp_offset = s->noted_timestamp = -1;
        s->times_trusted = false;
        return false;
    }
    rw_index_attach(&s->offsets, offsets, offsets_n);
    rw_index_attach(&s->times, times, times_n);
    uint8_t last[RW_OFFSET_ENTRY_SIZE];
    if (rw_index_last(&s->offsets, last))
        s->indexed_at = (uint64_t)rw_offset_entry_decode(last).position;
    return true;
}

static struct rw_file *create_index(struct rw_segment *s, const char *dir, const char *suffix,
                                    const char *aside)
{
    struct rw_path path;
    struct rw_file *f;
    if (rw_path_of(&path, dir, s->base, suffix, aside) || rw_file_remove(s->env, path.s) ||
        rw_file_cache_open(s->files, s->base, suffix, aside,
                           RW_OPEN_WRITE | RW_OPEN_CREATE | RW_OPEN_TRUNC, &f)) {
        rw_diag(s->env->diag, RW_WARN, "log", "no index file: reads will scan",
                rw_kv_str("dir", dir), rw_kv_int("segment", s->base), rw_kv_str("file", suffix));
        return NULL;
    }
    return f;
}

static void new_indexes(struct rw_segment *s, const char *dir, const struct rw_log_config *config,
                        const char *aside)
{
    rw_index_deinit(&s->offsets);
    rw_index_deinit(&s->times);
    rw_index_init(&s->offsets, RW_OFFSET_ENTRY_SIZE, (uint64_t)config->index_bytes_max);
    rw_index_init(&s->times, RW_TIME_ENTRY_SIZE, (uint64_t)config->index_bytes_max);
    rw_index_attach(&s->offsets, create_index(s, dir, RW_SUFFIX_INDEX, aside), 0);
    rw_index_attach(&s->times, create_index(s, dir, RW_SUFFIX_TIMEINDEX, aside), 0);
    s->indexed_at = 0;
    s->max_timestamp = s->max_timestamp_offset = s->first_timestamp = s->noted_timestamp = -1;
    s->times_trusted = false;
}

void rw_segment_new_indexes(struct rw_segment *s, const char *dir,
                            const struct rw_log_config *config)
{
    new_indexes(s, dir, config, NULL);
}

void rw_segment_new_indexes_aside(struct rw_segment *s, const char *dir,
                                  const struct rw_log_config *config)
{
    new_indexes(s, dir, config, RW_SUFFIX_TMP);
}

static int place_index(struct rw_segment *s, struct rw_file *file, const char *dir,
                       const char *suffix, bool whole)
{
    struct rw_path from, to;
    int rc = rw_path_of(&from, dir, s->base, suffix, RW_SUFFIX_TMP);
    if (!rc)
        rc = rw_path_of(&to, dir, s->base, suffix, NULL);
    if (rc)
        return rc;
    if (!whole)
        return rw_file_remove(s->env, from.s);
    rc = s->env->vfs->ops->rename(s->env->vfs, from.s, to.s);
    if (!rc)
        rw_cached_file_placed(file);
    return rc;
}

int rw_segment_place_indexes(struct rw_segment *s, const char *dir, bool whole)
{
    int rc = whole ? rw_segment_sync_indexes(s) : RW_OK;
    if (!rc)
        rc = place_index(s, s->offsets.file, dir, RW_SUFFIX_INDEX, whole);
    return rc ? rc : place_index(s, s->times.file, dir, RW_SUFFIX_TIMEINDEX, whole);
}

static void add_time_entry(struct rw_segment *s)
{
    uint8_t bytes[RW_TIME_ENTRY_SIZE];
    if (s->max_timestamp < 0 || s->times.tail_n == RW_INDEX_TAIL)
        return;
    if (s->noted_timestamp >= s->max_timestamp)
        return;
    rw_time_entry_encode(
        (struct rw_time_entry){s->max_timestamp, (int32_t)(s->max_timestamp_offset - s->base)},
        bytes);
    /* Out of memory: one entry less in a sparse index. */
    if (rw_index_add(&s->times, bytes) == RW_OK)
        s->noted_timestamp = s->max_timestamp;
}

void rw_segment_note(struct rw_segment *s, const struct rw_batch *batch, uint64_t at,
                     int64_t index_interval)
{
    int64_t last = rw_batch_last_offset(batch);
    if (at == 0)
        s->first_timestamp = batch->max_timestamp;
    if (batch->max_timestamp > s->max_timestamp) {
        s->max_timestamp = batch->max_timestamp;
        s->max_timestamp_offset = last;
    }
    if ((int64_t)(at - s->indexed_at) <= index_interval || rw_segment_tails_full(s))
        return;
    uint8_t bytes[RW_OFFSET_ENTRY_SIZE];
    rw_offset_entry_encode((struct rw_offset_entry){(int32_t)(last - s->base), (int32_t)at}, bytes);
    (void)rw_index_add(&s->offsets, bytes);
    add_time_entry(s);
    s->indexed_at = at;
}

void rw_segment_note_end(struct rw_segment *s)
{
    add_time_entry(s);
}

/* Renamed from last to first. Rebuilding the last two also finds lost aborts. */
static const char *const segment_suffixes[] = {RW_SUFFIX_LOG,      RW_SUFFIX_BATCHINDEX,
                                               RW_SUFFIX_TXNINDEX, RW_SUFFIX_TXNCRC,
                                               RW_SUFFIX_INDEX,    RW_SUFFIX_TIMEINDEX};

int rw_segment_open_file(const struct rw_env *env, const char *dir, int64_t base,
                         const char *suffix, unsigned flags, struct rw_file **ret_file)
{
    struct rw_path path;
    const int rc = rw_path_of(&path, dir, base, suffix, NULL);
    return rc ? rc : rw_vfs_open(env->vfs, path.s, flags, ret_file);
}

int rw_segment_load_file(const struct rw_env *env, const char *dir, int64_t base,
                         const char *suffix, struct rw_buf *out)
{
    struct rw_path path;
    const int rc = rw_path_of(&path, dir, base, suffix, NULL);
    return rc ? rc : rw_file_load(env, path.s, out);
}

int rw_segment_remove_file(const struct rw_env *env, const char *dir, int64_t base,
                           const char *suffix)
{
    struct rw_path path;
    const int rc = rw_path_of(&path, dir, base, suffix, NULL);
    return rc ? rc : rw_file_remove(env, path.s);
}

int rw_segment_rename_deleted(const struct rw_env *env, const char *dir, int64_t base)
{
    /* The .log file goes last: until then a crash leaves a segment that only lacks its indexes. */
    for (size_t i = RW_COUNT(segment_suffixes); i-- > 0;) {
        struct rw_path from, to;
        int rc = rw_path_of(&from, dir, base, segment_suffixes[i], NULL);
        if (!rc)
            rc = rw_path_of(&to, dir, base, segment_suffixes[i], RW_SUFFIX_DELETED);
        if (!rc)
            rc = env->vfs->ops->rename(env->vfs, from.s, to.s);
        /* On a disk that is full to the last block there is no room for a longer name. Whoever
         * reads the file has it open and does not need the name. */
        if (rc == RW_E_FULL)
            rc = env->vfs->ops->unlink(env->vfs, from.s);
        if (rc && rc != RW_E_NOT_FOUND) /* else somebody was quicker */
            return rc;
    }
    return RW_OK;
}

int rw_segment_unlink_deleted(const struct rw_env *env, const char *dir, int64_t base)
{
    int first = RW_OK;
    for (size_t i = 0; i < RW_COUNT(segment_suffixes); i++) {
        struct rw_path path;
        int rc = rw_path_of(&path, dir, base, segment_suffixes[i], RW_SUFFIX_DELETED);
        if (!rc)
            rc = rw_file_remove(env, path.s);
        if (rc && !first)
            first = rc;
    }
    return first;
}

int rw_segment_sync_indexes(struct rw_segment *s)
{
    struct rw_file *offsets = s->offsets.file, *times = s->times.file;
    int rc = offsets ? offsets->ops->sync_data(offsets) : RW_OK;
    return !rc && times ? times->ops->sync_data(times) : rc;
}
