/*
 * Notices damage in the files of the open metadata log: readers report it, and a job reads the
 * files from time to time. While the node runs, its image is a good copy of all that they hold, so
 * a snapshot repairs them (controller/upkeep.c). After a restart only other voters could.
 */
#include "base/order.h"
#include "broker/health/troubles.h"
#include "broker/quorum/quorum_private.h"
#include "log/state/damage.h"
#include "metalog/stored_log.h"

/* The second makes it read at most 100 kB a second, on average. */
enum { PAUSE_MIN_US = 10000000, PAUSE_US_PER_BYTE = 10 };

void rw_quorum_note_damage(struct rw_quorum *q, int64_t offset)
{
    if (q->has_damage)
        return;
    q->has_damage = true;
    rw_trouble_begin(q->broker, RW_TROUBLE_METADATA_DAMAGED, "",
                     "%s cannot be read at offset %lld; it is written anew from memory",
                     q->store.dir, (long long)offset);
    if (!q->is_stopping)
        rw_quorum_nudge(q);
}

bool rw_quorum_doubts_epochs(struct rw_quorum *q)
{
    if (!q->raft.is_new || !rw_log_must_be_copied(q->store.log))
        return false;
    if (!q->has_damage)
        rw_trouble_begin(q->broker, RW_TROUBLE_METADATA_DAMAGED, "",
                         "nothing confirms the leader epochs in %s; a snapshot replaces it when "
                         "this node has caught up, unless it differs from the leader's log",
                         q->store.dir);
    q->has_damage = true;
    return true;
}

void rw_quorum_note_repair(struct rw_quorum *q)
{
    q->has_damage = false;
    rw_trouble_end(q->broker, RW_TROUBLE_METADATA_DAMAGED, "");
}

/* Only what is committed, which no leader has this node cut meanwhile. */
static void plan_reading(struct rw_quorum *q)
{
    const struct rw_raft *r = &q->raft;
    q->scrub.kept = rw_raft_outline_mark_at(&r->log, rw_min(r->committed, r->durable));
    q->scrub.snapshot = q->store.snapshot;
    q->scrub.start = rw_log_start(q->store.log);
}

/* On a worker. It uses nothing of the store but its place, so that nobody waits for it. */
static void read_files(struct rw_job *job)
{
    struct rw_quorum *q = RW_CONTAINER(job, struct rw_quorum, scrub.job);
    struct rw_quorum_scrub *s = &q->scrub;
    const struct rw_quorum_state state = {.synced = s->kept};
    struct rw_remains found = {0};
    struct rw_gap gap = {.from = -1};
    const int rc =
        rw_stored_log_examine(q->broker->env, rw_config_broker(q->broker->config)->log_dirs,
                              (struct rw_examination){.state = &state}, &found);
    if (rc == RW_E_IO || (rc == RW_OK && found.snapshot.end < s->snapshot))
        gap.from = found.snapshot.end;
    else if (rc == RW_OK)
        (void)rw_remains_find_gap(&found, 0, &gap);
    s->damaged_at = gap.from;
    s->bytes = found.snapshot_bytes.n + found.batches.n;
    rw_remains_deinit(&found);
}

static bool are_files_at_rest(const struct rw_quorum *q)
{
    return !q->is_pinned && !q->failure.code && rw_quorum_is_at_rest(q);
}

static void files_read(struct rw_job *job)
{
    struct rw_quorum *q = RW_CONTAINER(job, struct rw_quorum, scrub.job);
    struct rw_quorum_scrub *s = &q->scrub;
    s->is_running = false;
    /* Files that a snapshot has replaced meanwhile were missed rightly. */
    if (s->damaged_at >= 0 && !q->is_stopping && are_files_at_rest(q) &&
        s->snapshot == q->store.snapshot && s->start == rw_log_start(q->store.log))
        rw_quorum_note_damage(q, s->damaged_at);
    if (!q->is_stopping)
        rw_quorum_scrub_start(q);
    rw_quorum_run(q);
}

static void pause_ended(struct rw_timer *t)
{
    struct rw_quorum *q = RW_CONTAINER(t, struct rw_quorum, scrub.timer);
    if (!are_files_at_rest(q)) {
        rw_quorum_scrub_start(q);
        return;
    }
    plan_reading(q);
    q->scrub.is_running = true;
    q->scrub.job = (struct rw_job){.work = read_files, .done = files_read};
    rw_shard_submit(q->shard, RW_JOB_BACKGROUND, &q->scrub.job);
}

void rw_quorum_scrub_start(struct rw_quorum *q)
{
    q->scrub.timer.fire = pause_ended;
    if (rw_config_broker(q->broker->config)->scrub_bytes_per_second > 0)
        rw_timer_start_in(q->shard->loop, &q->scrub.timer,
                          rw_max(PAUSE_MIN_US, (int64_t)q->scrub.bytes * PAUSE_US_PER_BYTE));
}

void rw_quorum_scrub_now(struct rw_quorum *q)
{
    plan_reading(q);
    read_files(&q->scrub.job);
    if (q->scrub.damaged_at >= 0)
        rw_quorum_note_damage(q, q->scrub.damaged_at);
}
