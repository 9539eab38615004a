/* Journal files: see journal_file.h. */
#include "broker/partition/journal_file.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/crc32c.h"
#include "base/mem.h"
#include "log/checkpoint.h"
#include "log/path.h"

#define NAME_PREFIX "rollway-journal-"

enum { ID_DIGITS = 16 };
enum { AT_TOPIC = 4, AT_PARTITION = 20, AT_BATCH = 24 }; /* an entry starts with its checksum */
enum { READ_BYTES = 256 << 10, ZEROS_MIN = 4 << 10, ZEROS_MAX = 256 << 10 };

static int path_of(struct rw_path *path, const char *dir, uint64_t id)
{
    char digits[ID_DIGITS + 1];
    (void)snprintf(digits, sizeof(digits), "%016" PRIx64, id);
    return rw_path_join(path, dir, NAME_PREFIX, digits);
}

/* The last entry is followed by the middle of an older one, whose bytes a client may have chosen.
 * The file's id keeps them from passing for an entry. */
static uint32_t checksum_entry(uint64_t id, const uint8_t *entry, size_t batch_bytes)
{
    return rw_crc32c((uint32_t)id, entry + AT_TOPIC, AT_BATCH - AT_TOPIC + batch_bytes);
}

/* ---- writing ---- */

static int add_entry(struct rw_journal_file *f, struct rw_uuid topic_id, int32_t partition,
                     const uint8_t *batch, size_t n)
{
    uint8_t *entry = rw_buf_extend(&f->entries, AT_BATCH + n);
    if (!entry)
        return RW_E_NOMEM;
    memcpy(entry + AT_TOPIC, &topic_id, sizeof(topic_id));
    rw_store_be32(entry + AT_PARTITION, (uint32_t)partition);
    memcpy(entry + AT_BATCH, batch, n);
    rw_store_be32(entry, checksum_entry(f->id, entry, n));
    return RW_OK;
}

/* What comes from the file may have been damaged there. */
static int add_range(struct rw_journal_file *f, const struct rw_log_range *range,
                     struct rw_uuid topic_id, int32_t partition, int64_t *offset)
{
    struct rw_slice all = {range->bytes, range->n};
    struct rw_batch b;
    int rc = RW_OK;
    if (!range->bytes) {
        if (!rw_buf_reserve(&f->batches, range->n))
            return RW_E_NOMEM;
        all.p = f->batches.p;
        rc = rw_log_range_read(range, f->batches.p, range->n, &all.n);
    }
    for (size_t at = 0; rc == RW_OK && at < all.n; at += rw_batch_size(&b)) {
        if (range->bytes ? rw_batch_decode(all.p + at, all.n - at, &b)
                         : rw_batch_check(all.p + at, all.n - at, &b))
            return RW_E_CORRUPT;
        if (b.base_offset > *offset) /* a follower has copied a gap meanwhile, and syncs its log */
            break;
        rc = add_entry(f, topic_id, partition, all.p + at, rw_batch_size(&b));
        *offset = rw_batch_last_offset(&b) + 1;
    }
    return rc;
}

int rw_journal_file_add(struct rw_journal_file *f, struct rw_log *log, int32_t partition,
                        int64_t offset, int64_t *ret_end)
{
    struct rw_log_range range;
    int rc = rw_log_read(log, offset, INT64_MAX, READ_BYTES, true, &range);
    if (rc)
        return rc;
    rw_buf_clear(&f->batches);
    if (range.n == 0)
        rc = RW_E_RANGE;
    else if (f->end + f->entries.n + range.n > RW_JOURNAL_FILE_BYTES_MAX)
        rc = RW_E_TOO_BIG;
    else
        rc = add_range(f, &range, rw_log_topic_id(log), partition, &offset);
    rw_log_range_release(&range);
    if (rc == RW_OK)
        *ret_end = offset;
    return rc;
}

static int open_file(struct rw_journal_file *f)
{
    struct rw_vfs *vfs = f->env->vfs;
    struct rw_path path;
    int rc = path_of(&path, f->dir, f->id);
    if (rc == RW_OK)
        rc = rw_vfs_open(vfs, path.s, RW_OPEN_WRITE | RW_OPEN_CREATE, &f->file);
    if (rc == RW_OK)
        rc = f->file->ops->size(f->file, &f->size);
    return rc || (f->is_named && f->size > 0) ? rc : vfs->ops->sync_dir(vfs, f->dir);
}

/* A file that has to grow grows by more, so that the next syncs have no new size to store. */
static void add_zeros(struct rw_journal_file *f)
{
    const size_t n = f->size < ZEROS_MIN ? ZEROS_MIN : f->size < ZEROS_MAX ? f->size : ZEROS_MAX;
    uint8_t *zeros = rw_buf_extend(&f->entries, n);
    if (zeros)
        memset(zeros, 0, n);
    f->size = f->end + f->entries.n;
}

int rw_journal_file_sync(struct rw_journal_file *f)
{
    const size_t n = f->entries.n;
    int rc = f->file ? RW_OK : open_file(f);
    if (f->end + n > f->size)
        add_zeros(f);
    if (rc == RW_OK)
        rc = rw_file_write_at(f->file, f->end, f->entries.p, f->entries.n);
    f->end += n;
    rw_buf_clear(&f->entries);
    return rc ? rc : f->file->ops->sync_data(f->file);
}

void rw_journal_file_close(struct rw_journal_file *f)
{
    rw_file_close(f->file);
    rw_buf_deinit(&f->batches);
    rw_buf_deinit(&f->entries);
    *f = (struct rw_journal_file){.env = f->env, .dir = f->dir, .id = f->id};
}

int rw_journal_file_recycle(struct rw_journal_file *f)
{
    struct rw_vfs *vfs = f->env->vfs;
    struct rw_path from, to;
    rw_journal_file_close(f);
    int rc = path_of(&from, f->dir, f->id);
    if (rc == RW_OK)
        rc = path_of(&to, f->dir, f->id + 1);
    if (rc == RW_OK)
        rc = vfs->ops->rename(vfs, from.s, to.s);
    if (rc && rc != RW_E_NOT_FOUND)
        return rc;
    f->id++;
    f->is_named = rc == RW_OK;
    return vfs->ops->sync_dir(vfs, f->dir);
}

static int unlink_file(const struct rw_env *env, const char *dir, uint64_t id)
{
    struct rw_path path;
    int rc = path_of(&path, dir, id);
    if (rc == RW_OK)
        rc = env->vfs->ops->unlink(env->vfs, path.s);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

int rw_journal_file_delete(struct rw_journal_file *f)
{
    rw_journal_file_close(f);
    const int rc = unlink_file(f->env, f->dir, f->id);
    return rc ? rc : f->env->vfs->ops->sync_dir(f->env->vfs, f->dir);
}

/* ---- the files of a directory ---- */

struct found_file {
    uint64_t id;
    struct rw_buf content;
};

struct entry {
    struct rw_uuid topic_id;
    int32_t partition, leader_epoch;
    int64_t offset, last_offset;
    uint8_t *batch;
    size_t n;
};

struct rw_journal_recovery {
    const struct rw_env *env;
    const char *dir;
    atomic_int holds;
    atomic_bool is_finished;
    atomic_bool is_removal_due; /* it has failed, and nobody is trying again */
    struct found_file *files;
    size_t n_files, files_cap;
    struct entry *entries; /* by partition and offset */
    size_t n_entries, entries_cap;
};

static int note_file(void *arg, const char *name)
{
    struct rw_journal_recovery *r = arg;
    if (strncmp(name, NAME_PREFIX, strlen(NAME_PREFIX)) != 0)
        return RW_OK;
    const char *digits = name + strlen(NAME_PREFIX);
    if (strspn(digits, "0123456789abcdef") != ID_DIGITS || digits[ID_DIGITS])
        return RW_OK;
    struct found_file *grown = rw_array_grow(r->files, r->n_files, &r->files_cap, sizeof(*grown));
    if (!grown)
        return RW_E_NOMEM;
    r->files = grown;
    r->files[r->n_files++] = (struct found_file){.id = strtoull(digits, NULL, 16)};
    return RW_OK;
}

static void forget_entries(struct rw_journal_recovery *r)
{
    for (size_t i = 0; i < r->n_files; i++)
        rw_buf_deinit(&r->files[i].content);
    rw_free(r->entries);
    r->entries = NULL;
}

/* While a file stays its logs are not cut. */
static int try_removing_files(struct rw_journal_recovery *r)
{
    int rc = RW_OK;
    for (size_t i = 0; i < r->n_files && rc == RW_OK; i++)
        rc = unlink_file(r->env, r->dir, r->files[i].id);
    if (rc == RW_OK && r->n_files > 0)
        rc = r->env->vfs->ops->sync_dir(r->env->vfs, r->dir);
    atomic_store(rc ? &r->is_removal_due : &r->is_finished, true);
    return rc;
}

static void remove_files(struct rw_journal_recovery *r)
{
    forget_entries(r);
    const int rc = try_removing_files(r);
    if (rc)
        rw_diag(r->env->diag, RW_WARN, "flush", "cannot delete an old journal",
                rw_kv_str("dir", r->dir), rw_kv_code("error", rc));
}

void rw_journal_files_remove(const struct rw_env *env, const char *dir)
{
    struct rw_journal_recovery r = {.env = env, .dir = dir};
    (void)env->vfs->ops->list(env->vfs, dir, note_file, &r);
    remove_files(&r);
    rw_free(r.files);
}

/* ---- recovery ---- */

/* Up to the first entry that is not whole: nothing behind it was acknowledged. */
static int parse_entries(struct rw_journal_recovery *r, const struct found_file *f)
{
    struct rw_batch b;
    for (size_t at = 0; f->content.n - at > AT_BATCH; at += AT_BATCH + rw_batch_size(&b)) {
        uint8_t *bytes = f->content.p + at;
        if (rw_batch_check(bytes + AT_BATCH, f->content.n - at - AT_BATCH, &b) ||
            rw_load_be32(bytes) != checksum_entry(f->id, bytes, rw_batch_size(&b)))
            break;
        struct entry e = {.partition = (int32_t)rw_load_be32(bytes + AT_PARTITION),
                          .leader_epoch = b.leader_epoch,
                          .offset = b.base_offset,
                          .last_offset = rw_batch_last_offset(&b),
                          .batch = bytes + AT_BATCH,
                          .n = rw_batch_size(&b)};
        memcpy(&e.topic_id, bytes + AT_TOPIC, sizeof(e.topic_id));
        struct entry *grown = rw_array_grow(r->entries, r->n_entries, &r->entries_cap, sizeof(e));
        if (!grown)
            return RW_E_NOMEM;
        r->entries = grown;
        r->entries[r->n_entries++] = e;
    }
    return RW_OK;
}

static int order_partitions(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;
    const int order = memcmp(&x->topic_id, &y->topic_id, sizeof(x->topic_id));
    return order ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

static int order_entries(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;
    const int order = order_partitions(a, b);
    return order ? order : (x->offset > y->offset) - (x->offset < y->offset);
}

int rw_journal_recovery_load(const struct rw_env *env, const char *dir, int holds,
                             struct rw_journal_recovery **ret_recovery)
{
    struct rw_journal_recovery *r = rw_alloc(sizeof(*r));
    if (!r)
        return RW_E_NOMEM;
    *r = (struct rw_journal_recovery){.env = env, .dir = dir, .holds = holds};
    int rc = env->vfs->ops->list(env->vfs, dir, note_file, r);
    for (size_t i = 0; rc == RW_OK && i < r->n_files; i++) {
        struct rw_path path;
        rc = path_of(&path, dir, r->files[i].id);
        if (rc == RW_OK)
            rc = rw_file_load(env, path.s, &r->files[i].content);
        if (rc == RW_OK)
            rc = parse_entries(r, &r->files[i]);
        else if (rc == RW_E_NOT_FOUND) /* a running broker has erased it meanwhile */
            rc = RW_OK;
    }
    if (rc) {
        rw_journal_recovery_free(r);
        return rc;
    }
    if (r->entries)
        qsort(r->entries, r->n_entries, sizeof(*r->entries), order_entries);
    *ret_recovery = r;
    return RW_OK;
}

bool rw_journal_recovery_has_topic(const struct rw_journal_recovery *r, struct rw_uuid topic_id)
{
    for (size_t i = 0; i < r->n_entries; i++)
        if (rw_uuid_eq(r->entries[i].topic_id, topic_id))
            return true;
    return false;
}

bool rw_journal_recovery_is_ahead(const struct rw_journal_recovery *r, struct rw_log *log,
                                  int32_t partition)
{
    const struct entry next = {
        .topic_id = rw_log_topic_id(log), .partition = partition, .offset = rw_log_end(log)};
    return r->entries && bsearch(&next, r->entries, r->n_entries, sizeof(next), order_entries);
}

bool rw_journal_recovery_claim(struct rw_journal_recovery *r, struct rw_uuid topic_id,
                               int32_t partition)
{
    const struct entry key = {.topic_id = topic_id, .partition = partition};
    if (!r->entries || !bsearch(&key, r->entries, r->n_entries, sizeof(key), order_partitions))
        return false;
    atomic_fetch_add(&r->holds, 1);
    return true;
}

static size_t first_entry_of(const struct rw_journal_recovery *r, const struct entry *key)
{
    const struct entry *e =
        r->entries ? bsearch(key, r->entries, r->n_entries, sizeof(*key), order_partitions) : NULL;
    while (e && e > r->entries && order_partitions(e - 1, key) == 0)
        e--;
    return e ? (size_t)(e - r->entries) : r->n_entries;
}

int rw_journal_file_collect(struct rw_journal_file *f, struct rw_uuid topic_id, int32_t partition)
{
    const struct entry key = {.topic_id = topic_id, .partition = partition};
    struct rw_journal_recovery *r;
    int rc = rw_journal_recovery_load(f->env, f->dir, 1, &r);
    if (rc)
        return rc;
    for (size_t i = first_entry_of(r, &key);
         rc == RW_OK && i < r->n_entries && order_partitions(&r->entries[i], &key) == 0; i++)
        if (f->entries.n == 0 || r->entries[i].offset != r->entries[i - 1].offset)
            rc = add_entry(f, topic_id, partition, r->entries[i].batch, r->entries[i].n);
    rw_journal_recovery_free(r);
    if (rc == RW_OK)
        rc = rw_journal_file_sync(f);
    rw_journal_file_close(f);
    return rc;
}

/* DeleteRecords has moved the log start into this batch, and the log has lost it. */
static int restore_across_start(struct rw_log *log, const struct entry *e,
                                const struct rw_append_args *args)
{
    const int64_t start = rw_log_start(log);
    struct rw_append_info info;
    int rc = rw_log_reset(log, e->offset);
    if (rc == RW_OK)
        rc = rw_log_append(log, e->batch, e->n, args, &info);
    return rc ? rc : rw_log_trim(log, start);
}

int rw_journal_recovery_restore(const struct rw_journal_recovery *r, struct rw_log *log,
                                int32_t partition)
{
    const struct entry key = {.topic_id = rw_log_topic_id(log), .partition = partition};
    const struct rw_append_args args = {.now_ms = rw_wall_ms(r->env->clock)};
    const int64_t old_end = rw_log_end(log);
    struct rw_append_info info;
    int rc = RW_OK;
    for (size_t i = first_entry_of(r, &key);
         rc == RW_OK && i < r->n_entries && order_partitions(&r->entries[i], &key) == 0; i++) {
        const struct entry *e = &r->entries[i];
        /* A later epoch in the log: it was continued without this entry. */
        if (e->leader_epoch < rw_log_latest_epoch(log))
            continue;
        if (e->offset > rw_log_end(log)) {
            rw_diag(r->env->diag, RW_WARN, "partition",
                    "records in the journal do not continue their log and are dropped",
                    rw_kv_str("dir", rw_log_dir(log)), rw_kv_int("end", rw_log_end(log)),
                    rw_kv_int("offset", e->offset));
            break;
        }
        if (e->offset == rw_log_end(log))
            rc = rw_log_append(log, e->batch, e->n, &args, &info);
        else if (e->last_offset >= rw_log_end(log) && rw_log_start(log) == rw_log_end(log))
            rc = restore_across_start(log, e, &args);
    }
    if (rw_log_end(log) > old_end)
        rw_diag(r->env->diag, RW_INFO, "partition", "records restored from the journal",
                rw_kv_str("dir", rw_log_dir(log)), rw_kv_int("records", rw_log_end(log) - old_end));
    return rc;
}

void rw_journal_recovery_release(struct rw_journal_recovery *r)
{
    if (atomic_fetch_sub(&r->holds, 1) == 1)
        remove_files(r);
}

void rw_journal_recovery_retry(struct rw_journal_recovery *r)
{
    if (atomic_exchange(&r->is_removal_due, false))
        (void)try_removing_files(r); /* the first failure was reported */
}

bool rw_journal_recovery_is_finished(const struct rw_journal_recovery *r)
{
    return atomic_load(&r->is_finished);
}

void rw_journal_recovery_free(struct rw_journal_recovery *r)
{
    if (!r)
        return;
    forget_entries(r);
    rw_free(r->files);
    rw_free(r);
}
