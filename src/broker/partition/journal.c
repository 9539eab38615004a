/* When the journal is used, and how partitions get their entries out of it. See journal.h. */
#include "broker/partition/journal_private.h"

#include "base/mem.h"
#include "broker/partition/sync_rounds.h"

enum { REMOVE_AGAIN_US = 50000 };

struct rw_journal_file rw_journal_new_file(const struct rw_broker *b)
{
    return (struct rw_journal_file){.env = b->env,
                                    .dir = rw_config_broker(b->config)->log_dirs,
                                    .id = rw_rand_u64(b->env->rand)};
}

void rw_journal_job_submit(struct rw_journal_shard *js, struct rw_journal_job *job)
{
    job->is_running = true;
    rw_shard_hold(js->shard);
    rw_shard_submit(js->shard, RW_JOB_SYNC, &job->job);
}

bool rw_journal_job_ended(struct rw_journal_shard *js, struct rw_journal_job *job)
{
    job->is_running = false;
    rw_shard_release(js->shard);
    return js->is_running;
}

/* ---- joining ---- */

bool rw_journal_is_refusing(const struct rw_journal_shard *js)
{
    const struct rw_partitions *ps = js->shard->partitions;
    return atomic_load(&js->journal->is_refusing) ||
           rw_shard_now_us(js->shard) < atomic_load(&js->journal->paused_until_us) ||
           ps->disk.refuse || rw_idle_is_crowded(ps);
}

/* The journal must not hide that a log's own sync hangs: replica/watch.c looks at part.durable.
 * On a slow disk, the several syncs of a roll are no sign of that. */
static bool is_sync_overdue(const struct rw_partition *p)
{
    const int64_t now_us = rw_shard_now_us(p->shard);
    return p->flusher.running &&
           now_us - p->flusher.began_us >
               RW_JOURNAL_PATIENCE_US +
                   rw_slow_sync_delay_us(&p->shard->broker->store->vitals.ended, now_us);
}

static bool can_use_journal(const struct rw_journal_shard *js, const struct rw_partition *p)
{
    return p->part.durable >= p->journal.alone_until && js->is_running &&
           !rw_journal_is_refusing(js) && p->log && !rw_partition_log_error(p) &&
           !is_sync_overdue(p);
}

/* Whether other partitions need syncs too, or have of late. */
static bool has_company(struct rw_journal *j, const struct rw_partition *p)
{
    return atomic_load(&j->is_needed) || atomic_load(&j->syncing_alone) > p->journal.syncs_alone;
}

static void note_syncing_alone(struct rw_partition *p, bool syncs_alone)
{
    if (p->journal.syncs_alone != syncs_alone)
        atomic_fetch_add(&rw_journal_of(p->shard)->journal->syncing_alone, syncs_alone ? 1 : -1);
    p->journal.syncs_alone = syncs_alone;
}

void rw_journal_note_append(struct rw_partition *p, size_t n)
{
    struct rw_flusher *f = &p->flusher;
    const int64_t bytes = (int64_t)n,
                  appended = atomic_fetch_add(&f->bytes.appended, bytes) + bytes;
    p->journal.backlog = rw_sync_backlog(p->journal.backlog, bytes, appended - f->bytes.durable);
    rw_sync_rounds_note_append(f, bytes);
    rw_disk_pressure_note_written(p->shard, n);
}

void rw_partition_request_sync(struct rw_partition *p)
{
    struct rw_journal_shard *js = rw_journal_of(p->shard);
    const bool is_alone = !has_company(js->journal, p);
    /* Commits must not wait for a round of bulk syncs. */
    const enum rw_sync_target preferred =
        p->is_internal && !is_alone ? RW_SYNC_JOURNAL : rw_sync_rounds_preferred(p->flusher.rounds);
    if (!can_use_journal(js, p) ||
        rw_sync_choose(preferred, p->journal.backlog, is_alone) == RW_SYNC_LOG) {
        note_syncing_alone(p, !rw_partition_is_leaving(p));
        rw_flusher_request_below(&p->flusher, p->part.end);
        return;
    }
    if (!is_alone && !atomic_load(&js->journal->is_needed))
        atomic_store(&js->journal->is_needed, true);
    /* One that is in the running round asks again when that ends. */
    if (rw_list_empty(&p->journal.queue))
        rw_list_push(&js->waiting, &p->journal.queue);
    if (rw_flusher_idle(&p->flusher) &&
        rw_sync_is_writeback_due(p->flusher.bytes.durable - p->flusher.bytes.synced))
        rw_flusher_request(&p->flusher);
}

/* ---- leaving ---- */

void rw_journal_log_synced(struct rw_partition *p)
{
    if (rw_flusher_idle(&p->flusher))
        note_syncing_alone(p, false);
    if (!rw_journal_has_member(p))
        return;
    rw_journal_remove_member(p, rw_log_durable(p->log));
    rw_journal_review(rw_journal_of(p->shard));
}

static void hurry(struct rw_journal_shard *js, uint64_t generation)
{
    rw_journal_lock(js->journal);
    rw_journal_hurry(js->journal, generation, rw_shard_now_us(js->shard));
    rw_journal_unlock(js->journal);
}

void rw_journal_note_deleted(struct rw_partition *p)
{
    struct rw_journal_shard *js = rw_journal_of(p->shard);
    if (p->files.fate == RW_FATE_STAY || p->files.fate == RW_FATE_CLOSE || !p->journal.generation)
        return;
    /* A recycled file keeps its bytes, so either file may have the records, however old. */
    rw_journal_lock(js->journal);
    js->journal->last_to_delete = js->journal->current + 1;
    rw_journal_unlock(js->journal);
    /* A replica that moves away may come back, to a log that these entries do not fit. */
    if (!rw_config_broker(p->shard->config)->is_clustered ||
        p->journal.generation <= js->left_generation)
        return;
    js->left_generation = p->journal.generation;
    hurry(js, js->left_generation);
}

void rw_journal_forget(struct rw_partition *p)
{
    const bool was_member = rw_journal_has_member(p);
    note_syncing_alone(p, false);
    if (!p->journal.is_in_round)
        rw_list_remove(&p->journal.queue);
    /* A log on its way to the trash needs its entries until its last job has synced it. */
    if (rw_list_empty(&p->trash.link) || p->part.offline || p->flusher.failed)
        rw_journal_remove_member(p, INT64_MAX);
    rw_journal_note_deleted(p);
    if (was_member)
        rw_journal_review(rw_journal_of(p->shard));
}

void rw_partition_excuse(struct rw_partition *p)
{
    if (rw_journal_has_member(p))
        rw_journal_forget(p);
}

/* ---- before a cut ---- */

/* The entries of a deleted replica may be those of the one that was here before this one. */
static uint64_t last_generation_of(const struct rw_partition *p)
{
    const uint64_t left = rw_journal_of(p->shard)->left_generation;
    return p->journal.generation > left ? p->journal.generation : left;
}

/* Also a new replica is, if one that was here before the start has moved away since. */
static bool is_in_earlier_files(const struct rw_partition *p)
{
    return rw_journal_recovery_has(p->shard->broker->store->journal_recovery, p->topic_id,
                                   p->index);
}

bool rw_journal_may_have(const struct rw_partition *p)
{
    return last_generation_of(p) > atomic_load(&rw_journal_of(p->shard)->journal->erased) ||
           is_in_earlier_files(p);
}

void rw_journal_erase_entries(struct rw_partition *p)
{
    struct rw_journal_shard *js = rw_journal_of(p->shard);
    js->has_cuts = true;
    hurry(js, last_generation_of(p));
    /* The files of earlier runs go when the last of their logs has been recovered, on any shard. */
    if (is_in_earlier_files(p) && !js->removing.timer.armed && !js->removing.is_running)
        rw_timer_start_in(p->shard->loop, &js->removing.timer, REMOVE_AGAIN_US);
}

void rw_journal_look_at_cuts(struct rw_journal_shard *js)
{
    struct rw_partition *p;
    if (!js->has_cuts)
        return;
    js->has_cuts = false;
    for (size_t at = 0; (p = rw_partitions_each(js->shard, &at));)
        if (p->files.to_cut)
            rw_partition_files_step(p, RW_FILES_LOOK);
}

static void begin_removal(struct rw_timer *t)
{
    struct rw_journal_shard *js = RW_CONTAINER(t, struct rw_journal_shard, removing.timer);
    rw_journal_job_submit(js, &js->removing);
}

static void remove_earlier_files(struct rw_job *job)
{
    const struct rw_journal_shard *js = RW_CONTAINER(job, struct rw_journal_shard, removing.job);
    rw_journal_recovery_retry(js->shard->broker->store->journal_recovery);
}

static void removal_tried(struct rw_job *job)
{
    struct rw_journal_shard *js = RW_CONTAINER(job, struct rw_journal_shard, removing.job);
    if (rw_journal_job_ended(js, &js->removing))
        rw_journal_look_at_cuts(js);
}

/* ---- start and stop ---- */

struct rw_journal *rw_journal_new(struct rw_broker *b)
{
    struct rw_journal *j = rw_zalloc(sizeof(*j) + (size_t)b->n_shards * sizeof(j->shards[0]));
    if (!j || b->env->sync->mutex_new(b->env->sync, &j->mutex)) {
        rw_free(j);
        return NULL;
    }
    j->env = b->env;
    j->n_shards = b->n_shards;
    j->current = 1;
    rw_list_init(&j->queue);
    for (size_t i = 0; i < RW_COUNT(j->generations); i++)
        j->generations[i].file = rw_journal_new_file(b);
    return j;
}

void rw_journal_free(struct rw_journal *j)
{
    if (!j)
        return;
    for (size_t i = 0; i < RW_COUNT(j->generations); i++)
        rw_journal_file_close(&j->generations[i].file);
    j->env->sync->mutex_free(j->env->sync, j->mutex);
    rw_free(j);
}

void rw_journal_start(struct rw_shard *s)
{
    struct rw_journal_shard *js = rw_journal_of(s);
    js->journal = s->broker->store->journal;
    js->shard = s;
    js->removing = (struct rw_journal_job){
        .job = {.work = remove_earlier_files, .done = removal_tried}, .timer.fire = begin_removal};
    rw_journal_rounds_init(js);
    rw_journal_generations_init(js);
    rw_journal_members_init(js);
    rw_loop_hook_add(s->loop, &js->end_of_turn);
    rw_journal_lock(js->journal);
    js->is_running = true;
    rw_journal_unlock(js->journal);
}

void rw_journal_stop(struct rw_shard *s)
{
    struct rw_journal_shard *js = rw_journal_of(s);
    struct rw_timer *const timers[] = {&js->timer, &js->saving.timer, &js->erasing.timer,
                                       &js->removing.timer};
    rw_journal_lock(js->journal);
    js->is_running = false;
    rw_journal_unlock(js->journal);
    rw_loop_hook_remove(s->loop, &js->end_of_turn);
    for (size_t i = 0; i < RW_COUNT(timers); i++)
        rw_timer_stop(s->loop, timers[i]);
}
