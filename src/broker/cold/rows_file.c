/* The jobs that write and remove a replica's file of rows. They hold the log open, so that nothing
 * cuts or deletes it meanwhile. */
#include "broker/cold/tier_private.h"

#include "base/mem.h"
#include "log/checkpoint.h"
#include "log/path.h"

struct saving {
    struct rw_job job;
    struct rw_tier *tier;
    struct rw_partition *held;
    struct rw_cold_file file;
    int code;
};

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
                         .file = {.topic_id = p->topic_id,
                                  .partition = p->index,
                                  .start = p->part.start,
                                  .floor = p->cold.floor,
                                  .off_seen = p->cold.off_seen,
                                  .rows = rw_cold_rows_ref(p->rows)}};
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

static void save_work(struct rw_job *job)
{
    struct saving *s = RW_CONTAINER(job, struct saving, job);
    const struct rw_partition *p = s->held;
    struct rw_buf bytes = {0};
    struct rw_path path;
    rw_cold_file_encode(&s->file, &bytes);
    s->code = bytes.failed ? RW_E_NOMEM : rw_log_dir_mark_cold(p->shard->broker->store->dir);
    if (!s->code)
        s->code = rw_path_join(&path, p->dir, RW_ROWS_NAME, NULL);
    if (!s->code)
        s->code = rw_file_replace(p->shard->env, path.s, bytes.p, bytes.n, true);
    rw_buf_deinit(&bytes);
}

static void save_done(struct rw_job *job)
{
    struct saving *s = RW_CONTAINER(job, struct saving, job);
    struct rw_tier *t = s->tier;
    const int64_t start = s->file.start;
    struct rw_err err;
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
    s->code = rw_file_remove_in(s->held->shard->env, s->held->dir, RW_ROWS_NAME);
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
