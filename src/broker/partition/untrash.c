/* Brings the log of an undeleted topic back from the trash: see trash.h. */
#include "broker/partition/trash.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/partition/partitions_private.h"
#include "log/datadir/trash.h"
#include "log/format/checkpoint.h"
#include "log/format/producers.h"

struct untrashing {
    struct rw_partition_job job;
    struct rw_checkpoint_wait checkpoints;
    struct rw_trash_note note;
    int code; /* RW_E_NOT_FOUND: it has no log */
    bool has_log;
};

static int find_trash(const struct rw_partition *p, struct rw_path *ret_path)
{
    const struct rw_env *env = p->shard->env;
    struct rw_stat st;
    const int rc = rw_trash_path(rw_log_dir_path(p->shard->broker->store->dir), p->topic_id,
                                 p->index, ret_path);
    return rc ? rc : env->vfs->ops->stat(env->vfs, ret_path->s, &st);
}

/* ---- the note and the checkpoints ---- */

/* If the directory could not be renamed, it may still be in its place. */
static void read_note(struct rw_partition_job *job)
{
    struct untrashing *u = RW_CONTAINER(job, struct untrashing, job);
    const struct rw_partition *p = job->partition;
    const struct rw_env *env = p->shard->env;
    struct rw_path trash;
    struct rw_uuid id;
    const char *dir = trash.s;
    u->code = find_trash(p, &trash);
    if (u->code == RW_E_NOT_FOUND) {
        dir = p->dir;
        u->code = rw_partition_meta_load(env, dir, &id);
        if (u->code == RW_OK ? !rw_uuid_eq(id, p->topic_id) : u->code == RW_E_CORRUPT)
            u->code = RW_E_NOT_FOUND;
    }
    u->has_log = u->code == RW_OK;
    const int rc = u->code ? RW_OK : rw_trash_note_read(env, dir, &u->note);
    if (rc == RW_E_NOT_FOUND || rc == RW_E_CORRUPT)
        rw_diag(env->diag, RW_WARN, "partition",
                "the offsets of an undeleted log are lost, so it is opened as without checkpoints",
                rw_kv_str("dir", dir), rw_kv_code("error", rc));
    else if (rc)
        u->code = rc;
    rw_buf_deinit(&u->note.folders);
}

static void go_on_opening(struct rw_partition *p, int code)
{
    if (rw_partition_is_leaving(p))
        return;
    p->work.code = code;
    if (code)
        rw_partition_wait_for_room(p, code);
    else if (p->part.offline || p->trash.note_error)
        rw_partition_queue_to_open(p);
    else
        rw_partition_files_step(p, RW_FILES_DEQUEUE);
}

static void checkpoints_written(struct rw_checkpoint_wait *w)
{
    struct untrashing *u = RW_CONTAINER(w, struct untrashing, checkpoints);
    struct rw_partition *p = u->job.partition;
    if (w->code == RW_OK) {
        p->trash.awaits_offsets = false;
        p->trash.is_to_move_back = true;
    }
    go_on_opening(p, w->code);
    rw_free(u);
    (void)rw_partition_release(p);
}

static void note_read(struct rw_partition_job *job)
{
    struct untrashing *u = RW_CONTAINER(job, struct untrashing, job);
    struct rw_partition *p = job->partition;
    const int code = u->code;
    if (code == RW_OK && !rw_partition_is_leaving(p)) {
        const int64_t end = rw_trash_forget(p->shard, p->topic_id, p->index);
        p->summary.end = p->found.has_replicas ? 0 : rw_max(p->summary.end, end);
        p->files.exist = true;
        rw_partition_take_checkpoints(p, u->note.offsets);
        rw_partition_hold(p);
        u->checkpoints.done = checkpoints_written;
        rw_checkpoint_all(p->shard, &u->checkpoints);
        return;
    }
    const bool has_failed = (u->has_log || p->part.offline) && !rw_is_shortage(code);
    rw_free(u);
    if (has_failed) { /* an election does not wait for a failed log */
        p->trash.note_error = code;
        go_on_opening(p, RW_OK);
        return;
    }
    if (code == RW_E_NOT_FOUND && !rw_partition_is_leaving(p)) {
        p->trash.awaits_offsets = false;
        rw_partition_lacks_files(p, rw_trash_forget(p->shard, p->topic_id, p->index));
    }
    go_on_opening(p, code == RW_E_NOT_FOUND ? RW_OK : code);
}

/* A round of checkpoints before every shard has read its own would drop their lines. */
bool rw_untrash_may_begin(const struct rw_partition *p)
{
    const struct rw_broker *b = p->shard->broker;
    return rw_tidy_for(p) && atomic_load(&b->store->shards_started) == b->n_shards;
}

void rw_untrash_begin(struct rw_partition *p)
{
    struct untrashing *u = rw_zalloc(sizeof(*u));
    if (!u) {
        go_on_opening(p, RW_E_NOMEM);
        return;
    }
    for (size_t i = 0; i < RW_COUNT(u->note.offsets); i++)
        u->note.offsets[i] = -1;
    rw_partition_run(p, RW_JOB_RECOVER, &u->job, read_note, note_read);
}

/* ---- the directory ---- */

int rw_untrash_move_back(struct rw_partition *p)
{
    const struct rw_env *env = p->shard->env;
    const char *root = rw_log_dir_path(p->shard->broker->store->dir);
    struct rw_path trash;
    struct rw_stat st;
    int rc = find_trash(p, &trash);
    if (rc == RW_OK && env->vfs->ops->stat(env->vfs, p->dir, &st) == RW_OK)
        rc = rw_log_set_aside(env, p->dir); /* the disk has failed a namesake's deletion */
    if (rc == RW_OK)
        rc = rw_trash_move(env, root, trash.s, p->dir);
    else if (rc == RW_E_NOT_FOUND) /* an earlier attempt may have failed only in its sync */
        rc = env->vfs->ops->sync_dir(env->vfs, root);
    if (rc == RW_OK)
        rc = rw_file_remove_in(env, p->dir, RW_TRASH_NOTE_NAME);
    p->trash.is_to_move_back = rc != RW_OK;
    return rc;
}

/* ---- transactions ---- */

/* Its coordinator has dropped the marker, or will not let it commit (txn/end.c). */
static const struct rw_producer *find_interrupted(const struct rw_partition *p)
{
    int32_t epoch = rw_log_latest_epoch(p->log);
    int64_t old_end = INT64_MAX;
    if (epoch >= p->trash.undeleted_epoch)
        rw_log_epoch_end(p->log, p->trash.undeleted_epoch - 1, &epoch, &old_end);
    const struct rw_producer *oldest = rw_log_producers(p->log)->oldest_txn;
    return oldest && oldest->txn_first_offset < old_end ? oldest : NULL;
}

bool rw_untrash_find_abort(const struct rw_partition *p, struct rw_txn_marker *ret_marker)
{
    const struct rw_producer *open =
        p->trash.undeleted_epoch > 0 && p->log && !rw_partition_error(p) ? find_interrupted(p)
                                                                         : NULL;
    if (open)
        *ret_marker = (struct rw_txn_marker){open->id, open->epoch,
                                             .coordinator_epoch = open->coordinator_epoch};
    return open != NULL;
}
