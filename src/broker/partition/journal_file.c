/* Journal files: see journal_file.h. */
#include "broker/partition/journal_file.h"

#include <stdatomic.h>
#include "base/mem.h"
#include "log/state/cut_file.h"
#include "log/state/damage.h"
#include "log/datadir/journal.h"
#include "log/repair/reopen.h"
#include "log/repair/scrub.h"

enum { READ_BYTES = 256 << 10, ZEROS_MIN = 4 << 10, ZEROS_MAX = 256 << 10 };

/* ---- writing ---- */

static int add_entry(struct rw_journal_file *f, struct rw_uuid topic_id, int32_t partition,
                     const uint8_t *batch, size_t n)
{
    uint8_t *entry = rw_buf_extend(&f->entries, RW_JOURNAL_AT_BATCH + n);
    if (!entry)
        return RW_E_NOMEM;
    memcpy(entry + RW_JOURNAL_AT_TOPIC, &topic_id, sizeof(topic_id));
    rw_store_be32(entry + RW_JOURNAL_AT_PARTITION, (uint32_t)partition);
    memcpy(entry + RW_JOURNAL_AT_BATCH, batch, n);
    rw_store_be32(entry, rw_journal_checksum(f->id, entry, n));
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
    int rc = rw_journal_path(&path, f->dir, f->id);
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
    int rc = rw_journal_path(&from, f->dir, f->id);
    if (rc == RW_OK)
        rc = rw_journal_path(&to, f->dir, f->id + 1);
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
    int rc = rw_journal_path(&path, dir, id);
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

struct rw_journal_recovery {
    struct rw_journal_entries entries;
    struct rw_journal_entries owners; /* one for each partition, without a batch; these stay */
    atomic_int holds;
    atomic_bool is_finished;
    atomic_bool is_removal_due; /* it has failed, and nobody is trying again */
};

/* While a file stays its logs are not cut. */
static int try_removing_files(struct rw_journal_recovery *r)
{
    const struct rw_journal_entries *j = &r->entries;
    int rc = RW_OK;
    for (size_t i = 0; i < j->n_files && rc == RW_OK; i++)
        rc = unlink_file(j->env, j->dir, j->files[i].id);
    if (rc == RW_OK && j->n_files > 0)
        rc = j->env->vfs->ops->sync_dir(j->env->vfs, j->dir);
    atomic_store(rc ? &r->is_removal_due : &r->is_finished, true);
    return rc;
}

static void remove_files(struct rw_journal_recovery *r)
{
    rw_journal_entries_forget(&r->entries);
    const int rc = try_removing_files(r);
    if (rc)
        rw_diag(r->entries.env->diag, RW_WARN, "flush", "cannot delete an old journal",
                rw_kv_str("dir", r->entries.dir), rw_kv_code("error", rc));
}

void rw_journal_files_remove(const struct rw_env *env, const char *dir)
{
    struct rw_journal_recovery r = {.entries = {.env = env, .dir = dir}};
    (void)!rw_journal_entries_list(&r.entries);
    remove_files(&r);
    rw_journal_entries_deinit(&r.entries);
}

/* ---- recovery ---- */

static void report_invalid_entries(const struct rw_journal_entries *j)
{
    size_t later = 0;
    for (size_t i = 0; i < j->n; i++)
        later += j->at[i].follows_invalid;
    if (later > 0)
        rw_diag(j->env->diag, RW_WARN, "flush",
                "the journal has an invalid entry, which is an interrupted write or corruption; "
                "the entries after it are replayed",
                rw_kv_str("dir", j->dir), rw_kv_uint("entries", later));
}

static int note_owners(struct rw_journal_recovery *r)
{
    struct rw_journal_entries *owners = &r->owners;
    for (size_t at = 0; at < r->entries.n;) {
        const struct rw_journal_entry *e = &r->entries.at[at];
        struct rw_journal_entry *grown =
            rw_array_grow(owners->at, owners->n, &owners->cap, sizeof(*grown));
        if (!grown)
            return RW_E_NOMEM;
        owners->at = grown;
        owners->at[owners->n++] =
            (struct rw_journal_entry){.topic_id = e->topic_id, .partition = e->partition};
        at += rw_journal_entries_of(&r->entries, e->topic_id, e->partition, &e);
    }
    return RW_OK;
}

int rw_journal_recovery_load(const struct rw_env *env, const char *dir, int holds,
                             struct rw_journal_recovery **ret_recovery)
{
    struct rw_journal_recovery *r = rw_alloc(sizeof(*r));
    if (!r)
        return RW_E_NOMEM;
    *r = (struct rw_journal_recovery){.entries = {.env = env, .dir = dir}, .holds = holds};
    int rc = rw_journal_entries_load(&r->entries);
    if (rc == RW_OK)
        rc = note_owners(r);
    if (rc) {
        rw_journal_recovery_free(r);
        return rc;
    }
    report_invalid_entries(&r->entries);
    *ret_recovery = r;
    return RW_OK;
}

bool rw_journal_recovery_has(const struct rw_journal_recovery *r, struct rw_uuid topic_id,
                             int32_t partition)
{
    const struct rw_journal_entry *first;
    return !rw_journal_recovery_is_finished(r) &&
           rw_journal_entries_of(&r->owners, topic_id, partition, &first) > 0;
}

bool rw_journal_recovery_claim(struct rw_journal_recovery *r, struct rw_uuid topic_id,
                               int32_t partition)
{
    if (!rw_journal_recovery_has(r, topic_id, partition))
        return false;
    atomic_fetch_add(&r->holds, 1);
    return true;
}

int64_t rw_journal_recovery_cover(const struct rw_journal_recovery *r, struct rw_uuid topic_id,
                                  int32_t partition, int64_t high_watermark)
{
    return rw_journal_entries_cover(&r->entries, topic_id, partition, high_watermark);
}

int64_t rw_journal_recovery_start(const struct rw_journal_recovery *r, struct rw_uuid topic_id,
                                  int32_t partition)
{
    const struct rw_journal_entry *first;
    return rw_journal_entries_of(&r->entries, topic_id, partition, &first) > 0 ? first->offset : 0;
}

int rw_journal_file_collect(struct rw_journal_file *f, struct rw_uuid topic_id, int32_t partition)
{
    struct rw_journal_entries all = {.env = f->env, .dir = f->dir};
    const struct rw_journal_entry *e;
    int rc = rw_journal_entries_load(&all);
    const size_t n = rw_journal_entries_of(&all, topic_id, partition, &e);
    for (size_t i = 0; rc == RW_OK && i < n; i++)
        if (i == 0 || e[i].offset != e[i - 1].offset)
            rc = add_entry(f, topic_id, partition, e[i].batch, e[i].n);
    rw_journal_entries_deinit(&all);
    if (rc == RW_OK)
        rc = rw_journal_file_sync(f);
    rw_journal_file_close(f);
    return rc;
}

/* DeleteRecords has moved the log start into this batch, and the log has lost it. */
static int restore_across_start(struct rw_log *log, const struct rw_journal_entry *e,
                                const struct rw_append_args *args)
{
    const int64_t start = rw_log_start(log);
    struct rw_append_info info;
    int rc = rw_log_reset(log, e->offset);
    if (rc == RW_OK)
        rc = rw_log_append(log, e->batch, e->n, args, &info);
    return rc ? rc : rw_log_trim(log, start);
}

static void report_kept(const struct rw_journal_recovery *r, struct rw_log *log, int64_t records)
{
    if (records > 0)
        rw_diag(r->entries.env->diag, RW_WARN, "partition",
                "records in the journal do not fit into their log, and are kept beside it",
                rw_kv_str("dir", rw_log_dir(log)), rw_kv_int("end", rw_log_end(log)),
                rw_kv_int("records", records));
}

int rw_journal_recovery_restore(const struct rw_journal_recovery *r, struct rw_log *log,
                                int32_t partition)
{
    const struct rw_journal_entry *first;
    const size_t n = rw_journal_entries_of(&r->entries, rw_log_topic_id(log), partition, &first);
    const struct rw_append_args args = {.now_ms = rw_wall_ms(r->entries.env->clock)};
    const int64_t old_end = rw_log_end(log);
    int64_t kept = 0;
    struct rw_append_info info;
    int rc = RW_OK;
    for (size_t i = 0; rc == RW_OK && i < n; i++) {
        const struct rw_journal_entry *e = &first[i];
        /* A later epoch in the log: it was continued without this entry. */
        if (e->leader_epoch < rw_log_latest_epoch(log))
            continue;
        if (e->offset > rw_log_end(log)) {
            kept += e->last_offset + 1 - e->offset;
            rc = rw_log_keep_cut_batch(log, rw_slice(e->batch, e->n));
        } else if (e->offset == rw_log_end(log)) {
            rc = rw_log_append(log, e->batch, e->n, &args, &info);
        } else if (e->last_offset >= rw_log_end(log) && rw_log_start(log) == rw_log_end(log)) {
            rc = restore_across_start(log, e, &args);
        }
    }
    if (rw_log_end(log) > old_end)
        rw_diag(r->entries.env->diag, RW_INFO, "partition", "records restored from the journal",
                rw_kv_str("dir", rw_log_dir(log)), rw_kv_int("records", rw_log_end(log) - old_end));
    report_kept(r, log, kept);
    return rc;
}

int rw_journal_recovery_fill(const struct rw_journal_recovery *r, struct rw_log **log,
                             int32_t partition)
{
    const struct rw_journal_entry *first;
    const size_t n = rw_journal_entries_of(&r->entries, rw_log_topic_id(*log), partition, &first);
    struct rw_ranges damage;
    bool has_patched = false;
    int64_t kept = 0;
    int rc = RW_OK;
    rw_log_damage(*log, &damage);
    for (size_t i = 0; rc == RW_OK && i < n; i++) {
        const struct rw_slice batch = {first[i].batch, first[i].n};
        if (!rw_ranges_overlap(&damage,
                               (struct rw_range){first[i].offset, first[i].last_offset + 1}))
            continue;
        rc = rw_scrub_restore(*log, batch);
        has_patched |= rc == RW_OK;
        if (rc == RW_E_RANGE) {
            kept += first[i].last_offset + 1 - first[i].offset;
            rc = rw_log_keep_cut_batch(*log, batch);
        }
    }
    report_kept(r, *log, kept);
    return rc || !has_patched ? rc : rw_log_mend(log, NULL);
}

int64_t rw_journal_recovery_end(const struct rw_journal_recovery *r, struct rw_log *log,
                                int32_t partition)
{
    return rw_journal_entries_end(&r->entries, log, partition);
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
    rw_journal_entries_deinit(&r->entries);
    rw_journal_entries_deinit(&r->owners);
    rw_free(r);
}
