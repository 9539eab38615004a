/* The jobs that write and remove a replica's file of rows. They hold the log open, so that nothing
 * cuts or deletes it meanwhile.
 *
 * Rows that follow those which were stored last are appended to a second file. The first is written
 * anew when the second has grown as large, so a row costs the same however many there are. */
#include "broker/cold/tier_private.h"

#include "base/bytes.h"
#include "base/mem.h"
#include "broker/partition/shared_start.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "log/retention/tiered.h"

enum { APPENDS_FROM_ROWS = 16 }; /* fewer fit into one page */

struct saving {
    struct rw_job job;
    struct rw_tier *tier;
    struct rw_partition *held;
    struct rw_cold_file file;
    int64_t shared_start;
    struct rw_offloaded offloaded;
    size_t first_new; /* of its rows; 0: the whole file is written */
    uint64_t file_bytes, more_bytes;
    uint32_t file_crc, edition;
    int code;
};

static size_t first_new_row(const struct rw_tier *t)
{
    const struct rw_partition *p = t->partition;
    const bool appends = rw_cold_rows_count(p->rows) >= APPENDS_FROM_ROWS &&
                         rw_cold_rows_continue(p->rows, t->saved.rows) &&
                         t->saved.edition == p->cold.edition && t->saved.floor == p->cold.floor &&
                         t->saved.off_seen == p->cold.off_seen &&
                         t->saved.more_bytes < t->saved.file_bytes;
    return appends ? rw_cold_rows_seek(p->rows, rw_cold_rows_end(t->saved.rows)) : 0;
}

static void submit(struct rw_tier *t, void (*work)(struct rw_job *), void (*done)(struct rw_job *))
{
    struct rw_partition *p = t->partition;
    struct saving *s = rw_tier_has_log(t) ? rw_alloc(sizeof(*s)) : NULL;
    if (!s) {
        rw_tier_failed(t, NULL);
        return;
    }
    rw_partition_clip_rows(p, INT64_MAX);
    *s = (struct saving){.job = {.work = work, .done = done},
                         .tier = t,
                         .held = p,
                         .shared_start = rw_shared_start(p),
                         .offloaded = p->cold.offloaded,
                         .first_new = first_new_row(t),
                         .file_bytes = t->saved.file_bytes,
                         .more_bytes = t->saved.more_bytes,
                         .file_crc = t->saved.file_crc,
                         .edition = p->cold.edition,
                         .file = {.topic_id = p->topic_id,
                                  .partition = p->index,
                                  .start = p->part.start,
                                  .floor = p->cold.floor,
                                  .off_seen = p->cold.off_seen,
                                  .rows = rw_cold_rows_ref(p->rows)}};
    rw_cold_rows_unref(t->saved.rows);
    t->saved.rows = NULL;
    p->cold.is_kept = true;
    p->cold.is_unsaved = false;
    p->held++;
    rw_shard_submit(p->shard, RW_JOB_BACKGROUND, &s->job);
}

/* Returns its code. */
static int end_job(struct saving *s)
{
    const int code = s->code;
    s->held->cold.is_unsaved |= code != RW_OK;
    (void)rw_partition_release(s->held);
    rw_cold_rows_unref(s->file.rows);
    rw_free(s);
    return code;
}

/* ---- SAVE ---- */

static int write_whole(struct saving *s, struct rw_buf *bytes)
{
    const struct rw_partition *p = s->held;
    rw_cold_file_encode(&s->file, bytes);
    if (bytes->failed)
        return RW_E_NOMEM;
    s->file_crc = rw_load_be32(bytes->p + bytes->n - sizeof(s->file_crc));
    s->file_bytes = bytes->n;
    s->more_bytes = 0;
    int rc = rw_log_dir_mark_cold(p->shard->broker->store->dir);
    if (!rc)
        rc = rw_file_replace_in(p->shard->env, p->dir, RW_ROWS_NAME, bytes->p, bytes->n, true);
    return rc || !rw_file_is_in(p->shard->env, p->dir, RW_MORE_ROWS_NAME)
               ? rc
               : rw_file_remove_in(p->shard->env, p->dir, RW_MORE_ROWS_NAME);
}

static int append_new_rows(struct saving *s, struct rw_buf *bytes)
{
    const struct rw_partition *p = s->held;
    struct rw_vfs *vfs = p->shard->env->vfs;
    struct rw_file *file = NULL;
    struct rw_path path;
    rw_cold_addition_encode(&s->file, s->file_crc, s->first_new, bytes);
    int rc = bytes->failed ? RW_E_NOMEM : rw_path_join(&path, p->dir, RW_MORE_ROWS_NAME, NULL);
    if (!rc)
        rc = rw_vfs_open(vfs, path.s, RW_OPEN_WRITE | RW_OPEN_CREATE, &file);
    if (!rc)
        rc = rw_file_write_at(file, s->more_bytes, bytes->p, bytes->n);
    if (!rc)
        rc = file->ops->sync_data(file);
    rw_file_close(file);
    if (!rc && s->more_bytes == 0)
        rc = vfs->ops->sync_dir(vfs, p->dir);
    s->more_bytes += bytes->n;
    return rc;
}

static void save_work(struct rw_job *job)
{
    struct saving *s = RW_CONTAINER(job, struct saving, job);
    struct rw_buf bytes = {0};
    /* The new file no longer has the void rows that explain a follower's hole. */
    s->code = rw_log_store_offloaded(s->held->log, s->offloaded);
    if (!s->code)
        s->code = s->first_new > 0 ? append_new_rows(s, &bytes) : write_whole(s, &bytes);
    /* Otherwise deleted objects would look missing if the rows file is lost. */
    const int rc = rw_log_store_deleted_below(s->held->log, s->shared_start);
    s->code = s->code ? s->code : rc;
    rw_buf_deinit(&bytes);
}

static void save_done(struct rw_job *job)
{
    struct saving *s = RW_CONTAINER(job, struct saving, job);
    struct rw_tier *t = s->tier;
    const int64_t start = s->file.start;
    struct rw_err err;
    if (s->code == RW_OK) {
        t->saved.rows = rw_cold_rows_ref(s->file.rows);
        t->saved.floor = s->file.floor;
        t->saved.off_seen = s->file.off_seen;
        t->saved.file_bytes = s->file_bytes;
        t->saved.more_bytes = s->more_bytes;
        t->saved.file_crc = s->file_crc;
        t->saved.edition = s->edition;
    }
    const int code = end_job(s);
    t->lacks_space = code == RW_E_FULL;
    if (code == RW_OK) {
        rw_tier_done(t, (struct rw_tiering_event){.kind = RW_TIERING_DONE, .offset = start});
        return;
    }
    (void)rw_err_set(&err, code, "cannot write " RW_ROWS_NAME ": %s", rw_code_text(code));
    rw_tier_failed(t, err.text);
}

static void begin_save(struct rw_tier *t)
{
    submit(t, save_work, save_done);
}

void rw_tier_save(struct rw_tier *t)
{
    rw_tier_open_log(t, begin_save);
}

/* ---- FORGET ---- */

static void forget_work(struct rw_job *job)
{
    struct saving *s = RW_CONTAINER(job, struct saving, job);
    s->code = rw_partition_remove_rows_files(s->held);
}

static void retire(struct rw_tier *t)
{
    t->partition->cold.is_kept = t->partition->cold.is_unsaved = false;
    rw_tier_retire(t);
}

static void forget_done(struct rw_job *job)
{
    struct saving *s = RW_CONTAINER(job, struct saving, job);
    struct rw_tier *t = s->tier;
    if (!rw_tier_is_current(t)) /* it is tiered again */
        s->code = RW_E_CANCELED;
    if (end_job(s) == RW_OK)
        retire(t);
    else
        rw_tier_failed(t, NULL);
}

static void begin_forget(struct rw_tier *t)
{
    submit(t, forget_work, forget_done);
}

void rw_tier_forget(struct rw_tier *t)
{
    if (t->partition->files.exist)
        rw_tier_open_log(t, begin_forget);
    else
        retire(t);
}
