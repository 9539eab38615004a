/* Moves logs to the trash, and erases them there: see trash.h. */
#include "broker/partition/trash.h"

#include "base/mem.h"
#include "base/order.h"
#include "broker/partition/cold.h"
#include "broker/partition/partitions_private.h"
#include "log/datadir/trash.h"
#include "log/format/checkpoint.h"
#include "log/repair/write_again.h"
#include "metalog/reserve.h"

/* ---- which logs have records ---- */

struct trashed_log {
    struct rw_uuid topic_id;
    int32_t index;
    int64_t end;
};

static bool is_trashed_log(const void *item, const void *key)
{
    const struct trashed_log *a = item, *b = key;
    return a->index == b->index && rw_uuid_eq(a->topic_id, b->topic_id);
}

static struct trashed_log *find_log(const struct rw_shard *s, struct rw_uuid id, int32_t index)
{
    return rw_map_get(&s->partitions->trash.logs, rw_partition_hash(id, index), is_trashed_log,
                      &(struct trashed_log){id, .index = index});
}

int rw_trash_remember(struct rw_shard *s, struct rw_uuid topic_id, int32_t index, int64_t end)
{
    (void)rw_trash_forget(s, topic_id, index);
    if (end <= 0)
        return RW_OK;
    struct trashed_log *log = rw_alloc(sizeof(*log));
    if (log)
        *log = (struct trashed_log){topic_id, index, end};
    if (log && !rw_map_put(&s->partitions->trash.logs, rw_partition_hash(topic_id, index), log))
        return RW_OK;
    rw_free(log);
    return RW_E_NOMEM;
}

int64_t rw_trash_forget(struct rw_shard *s, struct rw_uuid topic_id, int32_t index)
{
    struct trashed_log *log = find_log(s, topic_id, index);
    if (!log)
        return 0;
    const int64_t end = log->end;
    rw_map_remove(&s->partitions->trash.logs, rw_partition_hash(topic_id, index), log);
    rw_free(log);
    return end;
}

void rw_trash_add_to_checkpoint(const struct rw_shard *s, struct rw_checkpoint_set *set)
{
    const struct trashed_log *log;
    RW_LIST_EACH (it, &s->partitions->trash.arriving)
        rw_checkpoint_add(set, RW_CONTAINER(it, struct rw_partition, trash.link));
    for (size_t at = 0; (log = rw_map_next(&s->partitions->trash.logs, &at));) {
        struct rw_summary_entry entry = {.topic_id = log->topic_id, .partition = log->index};
        rw_log_summary_init(&entry.summary);
        entry.summary.end = log->end;
        rw_checkpoint_add_summary(set, &entry);
    }
}

void rw_trash_stop(struct rw_shard *s)
{
    struct trashed_log *log;
    rw_trash_add_to_checkpoint(s, &s->broker->store->finals[s->index]);
    for (size_t at = 0; (log = rw_map_next(&s->partitions->trash.logs, &at));)
        rw_free(log);
    rw_map_deinit(&s->partitions->trash.logs);
}

/* ---- into the trash ---- */

void rw_trash_begin_move(struct rw_partition *p)
{
    rw_checkpoint_offsets(p, p->trash.offsets);
    p->work.config = p->config.log;
    p->work.retention_now_ms = -1;
    rw_partition_cold_before_open(p);
}

/* The journal of an earlier run may have the only copy of its newest records. */
static int sync_and_close(struct rw_partition *p)
{
    int rc = RW_OK;
    if (!p->work.log && p->journal.needs_restore) {
        rw_partition_open_work(&p->work.job);
        rc = p->work.code;
    }
    if (!p->work.log)
        return rc;
    const int64_t end = rw_log_end(p->work.log);
    rc = rw_log_state(p->work.log) ? rw_log_write_again(p->work.log) : RW_OK;
    const int closed = rw_log_close(p->work.log, true);
    p->work.log = NULL;
    if (!rc && !closed)
        p->trash.offsets[RW_CHECKPOINT_RECOVERY_POINT] = end;
    return rc ? rc : closed;
}

static int write_note(const struct rw_partition *p)
{
    const struct rw_env *env = p->shard->env;
    struct rw_trash_note note = {0};
    int rc;
    memcpy(note.offsets, p->trash.offsets, sizeof(note.offsets));
    if (p->config.tier.is_enabled || p->cold.floor > 0 || rw_file_is_in(env, p->dir, RW_ROWS_NAME))
        rw_buf_add(&note.folders, p->topic_id.b, sizeof(p->topic_id.b));
    rw_partition_list_sources(p, &note.folders);
    do
        rc = rw_trash_note_write(env, p->dir, &note);
    while (rw_reserve_spend_on_partition(env, p->dir, rc));
    rw_buf_deinit(&note.folders);
    return rc;
}

static int move_directory(const struct rw_partition *p)
{
    const char *root = rw_log_dir_path(p->shard->broker->store->dir);
    struct rw_path trash;
    int rc = rw_trash_path(root, p->topic_id, p->index, &trash);
    if (rc)
        return rc;
    do
        rc = rw_trash_move(p->shard->env, root, p->dir, trash.s);
    while (rc == RW_E_FULL && rw_reserve_spend_on_partition(p->shard->env, p->dir, rc));
    return rc;
}

/* A failure does not keep the directory from making way for a new topic of its name. The log is
 * opened as after a crash in any case, and the note's offsets then show what it lacks. */
int rw_trash_move_work(struct rw_partition *p)
{
    const struct rw_env *env = p->shard->env;
    struct rw_uuid id = p->topic_id;
    int rc = p->work.log ? RW_OK : rw_partition_meta_load(env, p->dir, &id);
    if (rc == RW_E_NOT_FOUND || (rc == RW_OK && !rw_uuid_eq(id, p->topic_id)))
        return RW_OK; /* it has never left the trash, or has no files */
    rc = sync_and_close(p);
    const int noted = write_note(p), moved = move_directory(p);
    return rc ? rc : noted ? noted : moved;
}

static void start_erasures(struct rw_partitions *ps);

void rw_trash_moved(struct rw_partition *p)
{
    struct rw_shard *s = p->shard;
    const int64_t end = rw_max(p->trash.offsets[RW_CHECKPOINT_RECOVERY_POINT], p->summary.end);
    rw_list_remove(&p->trash.link);
    rw_journal_forget(p);
    if (p->files.exist && rw_trash_remember(s, p->topic_id, p->index, end))
        rw_diag(s->env->diag, RW_WARN, "partition",
                "out of memory: the loss of a deleted topic's log would go unnoticed",
                rw_kv_str("dir", p->dir));
    start_erasures(s->partitions);
}

/* ---- erase ---- */

struct erasure {
    struct rw_link link;
    struct rw_job job;
    struct rw_shard *shard;
    struct rw_uuid topic_id;
    int32_t n_partitions;
    const struct rw_erasure_hooks *hooks;
    bool has_noted;
};

/* Without a note, only the bucket can tell whether the log has objects. */
bool rw_trash_note_folders(const struct rw_broker *b, struct rw_uuid topic_id, const char *dir,
                           rw_folder_noter *note_folder)
{
    struct rw_trash_note note = {0};
    struct rw_uuid id;
    if (rw_trash_note_read(b->env, dir, &note) && b->bucket)
        rw_buf_add(&note.folders, topic_id.b, sizeof(id.b));
    const bool has_some = note.folders.n > 0;
    for (size_t at = 0; at + sizeof(id.b) <= note.folders.n; at += sizeof(id.b)) {
        memcpy(id.b, note.folders.p + at, sizeof(id.b));
        note_folder(b, id, dir);
    }
    rw_buf_deinit(&note.folders);
    return has_some;
}

static void erase_work(struct rw_job *job)
{
    struct erasure *e = RW_CONTAINER(job, struct erasure, job);
    const struct rw_shard *s = e->shard;
    const char *root = rw_log_dir_path(s->broker->store->dir);
    for (int32_t i = 0; i < e->n_partitions; i++) {
        struct rw_path dir;
        struct rw_stat st;
        if (rw_partition_shard(s->broker, e->topic_id, i) != s->index ||
            rw_trash_path(root, e->topic_id, i, &dir) ||
            s->env->vfs->ops->stat(s->env->vfs, dir.s, &st) == RW_E_NOT_FOUND)
            continue;
        e->has_noted |= rw_trash_note_folders(s->broker, e->topic_id, dir.s, e->hooks->note_folder);
        const int rc = rw_log_remove(s->env, dir.s);
        if (rc)
            rw_diag(s->env->diag, RW_ERROR, "partition", "could not delete a log",
                    rw_kv_str("dir", dir.s), rw_kv_code("error", rc));
    }
}

static void erase_done(struct rw_job *job)
{
    struct erasure *e = RW_CONTAINER(job, struct erasure, job);
    struct rw_partitions *ps = e->shard->partitions;
    if (e->has_noted)
        e->hooks->noted(e->shard);
    rw_free(e);
    ps->trash.is_erasing = false;
    start_erasures(ps);
    ps->deleting--;
    rw_tidy_update(ps);
    ps->leaving--;
    rw_partitions_stop_end(ps);
}

static bool is_arriving(const struct rw_partitions *ps, struct rw_uuid topic_id)
{
    RW_LIST_EACH (it, &ps->trash.arriving)
        if (rw_uuid_eq(RW_CONTAINER(it, struct rw_partition, trash.link)->topic_id, topic_id))
            return true;
    return false;
}

/* One at a time, and each after its topic's logs have arrived. */
static void start_erasures(struct rw_partitions *ps)
{
    if (ps->trash.is_erasing || rw_list_empty(&ps->trash.erasures))
        return;
    struct erasure *e = RW_CONTAINER(ps->trash.erasures.next, struct erasure, link);
    if (is_arriving(ps, e->topic_id))
        return;
    rw_list_remove(&e->link);
    for (int32_t i = 0; i < e->n_partitions; i++)
        (void)rw_trash_forget(ps->shard, e->topic_id, i);
    ps->trash.is_erasing = true;
    rw_shard_submit(ps->shard, RW_JOB_BACKGROUND, &e->job);
}

int rw_trash_erase_logs(struct rw_shard *s, struct rw_uuid topic_id, int32_t n,
                        const struct rw_erasure_hooks *hooks)
{
    struct rw_partitions *ps = s->partitions;
    struct erasure *e = rw_alloc(sizeof(*e));
    if (!e)
        return RW_E_NOMEM;
    *e = (struct erasure){.job = {.work = erase_work, .done = erase_done},
                          .shard = s,
                          .topic_id = topic_id,
                          .n_partitions = n,
                          .hooks = hooks};
    ps->deleting++;
    ps->leaving++;
    rw_list_push(&ps->trash.erasures, &e->link);
    start_erasures(ps);
    return RW_OK;
}
