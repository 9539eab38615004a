/*
 * Snapshots, on every voter. Only the encoding of the image happens between two decisions; files
 * are written by jobs while the log goes on. Records stay until the brokers that follow have them.
 *
 * A snapshot also repairs damaged files, since the image has all that they held.
 */
#include "broker/controller/controller_private.h"

/* Beyond the session: a broker may ask for a longer one, and an election renews them all. */
#define FENCED_WITHIN_US 120000000

#define REPAIR_EVERY_US 1000000

#define CHANGE_BYTES       32 /* about one PartitionChangeRecord */
#define MANY_CHANGES_BYTES (512u << 10)

static struct rw_controller *controller_of(struct rw_job *job)
{
    return RW_CONTAINER(job, struct rw_controller, upkeep.job);
}

static void job_done(struct rw_job *job)
{
    struct rw_controller *c = controller_of(job);
    c->quorum.is_pinned = false;
    rw_quorum_nudge(&c->quorum);
}

static void submit(struct rw_controller *c, void (*work)(struct rw_job *),
                   void (*done)(struct rw_job *))
{
    c->quorum.is_pinned = true;
    c->upkeep.job = (struct rw_job){.work = work, .done = done};
    rw_shard_submit(c->shard, RW_JOB_BACKGROUND, &c->upkeep.job);
}

/* Also when every partition may have changed: a start shall read little more than the image. */
bool rw_upkeep_is_snapshot_due(const struct rw_controller *c)
{
    const uint64_t since = c->quorum.store.since;
    if (c->image.has_undeleted)
        return true;
    if (since >= MANY_CHANGES_BYTES && since >= CHANGE_BYTES * c->image.n_partitions)
        return true;
    const struct rw_broker_config *b = rw_config_broker(c->broker->config);
    return since >= (uint64_t)b->metadata_snapshot_bytes;
}

void rw_upkeep_tell_snapshot(const struct rw_controller *c, int code)
{
    rw_diag(c->broker->env->diag, code ? RW_WARN : RW_INFO, "metadata",
            code ? "could not make a snapshot of the metadata" : "made a snapshot of the metadata",
            rw_kv_int("offset", c->quorum.store.snapshot), rw_kv_code("result", code));
}

/* Brokers that start need a leader whose log can be read, and another voter's may be. */
static void give_way_if_damaged(struct rw_controller *c, int code)
{
    if (code && c->quorum.has_damage && c->active_epoch >= 0)
        rw_quorum_resign(&c->quorum);
}

static void capture(struct rw_controller *c)
{
    struct rw_metalog *m = &c->quorum.store;
    /* A damaged segment would stay if it got records behind the snapshot. */
    int rc = c->quorum.has_damage ? rw_log_roll(m->log) : RW_OK;
    if (rc == RW_OK)
        rc = rw_metalog_capture(m, &c->image, rw_shard_wall_ms(c->shard), &c->upkeep.snapshot);
    c->upkeep.has_snapshot = rc == RW_OK;
    c->upkeep.is_repair = rc == RW_OK && c->quorum.has_damage;
    if (c->quorum.has_damage)
        c->upkeep.next_repair_us = rw_shard_now_us(c->shard) + REPAIR_EVERY_US;
    c->image.has_undeleted = false;
    m->since = 0; /* also after a failure: not again with the next change, but with as many more */
    give_way_if_damaged(c, rc);
    if (rc)
        rw_upkeep_tell_snapshot(c, rc);
}

static void store_snapshot(struct rw_job *job)
{
    struct rw_controller *c = controller_of(job);
    c->upkeep.code = rw_metalog_store(&c->quorum.store, &c->upkeep.snapshot);
}

static void snapshot_stored(struct rw_job *job)
{
    struct rw_controller *c = controller_of(job);
    c->upkeep.has_snapshot = false;
    c->upkeep.is_repair &= c->upkeep.code == RW_OK;
    if (c->upkeep.code == RW_OK) {
        rw_metalog_adopt(&c->quorum.store, &c->upkeep.snapshot);
        c->upkeep.is_trim_due = true;
    }
    give_way_if_damaged(c, c->upkeep.code);
    rw_upkeep_tell_snapshot(c, c->upkeep.code);
    job_done(job);
}

static void sweep(struct rw_job *job)
{
    rw_metalog_sweep(&controller_of(job)->quorum.store);
}

static bool may_trim(const struct rw_controller *c)
{
    const int64_t since_ms =
        rw_shard_wall_ms(c->shard) - rw_config_broker(c->broker->config)->session_ms;
    return c->is_stopping || c->quorum.has_damage ||
           !rw_quorum_is_needed(&c->quorum, c->quorum.store.snapshot, since_ms);
}

static void trim(struct rw_controller *c)
{
    int rc = rw_metalog_trim(&c->quorum.store);
    c->upkeep.is_trim_due = false;
    if (c->upkeep.is_repair && !c->upkeep.has_snapshot && rc == RW_OK)
        rw_quorum_note_repair(&c->quorum);
    c->upkeep.is_repair &= c->upkeep.has_snapshot;
    if (rc)
        rw_diag(c->broker->env->diag, RW_WARN, "metadata",
                "records that are in a snapshot could not be deleted", rw_kv_code("error", rc));
    else
        submit(c, sweep, job_done);
}

static void forget_deleted_topics(struct rw_controller *c)
{
    const struct rw_meta_broker *away =
        rw_removed_age(&c->upkeep.removed, &c->image, rw_shard_now_us(c->shard),
                       c->policy.session_us + FENCED_WITHIN_US);
    if (away)
        rw_diag(c->broker->env->diag, RW_WARN, "metadata",
                "too many topics were deleted while a broker is away, so it may rename their logs "
                "to *-stray when it returns: start it, or remove it from the cluster",
                rw_kv_int("broker", away->id), rw_kv_int("limit", RW_REMOVED_KEPT_MAX));
}

void rw_upkeep_go_on(struct rw_controller *c)
{
    struct rw_upkeep *u = &c->upkeep;
    struct rw_quorum *q = &c->quorum;
    /* A snapshot is named after the last epoch, so it waits until that is confirmed. */
    if (q->is_pinned || rw_controller_failed(c) || !rw_quorum_is_at_rest(q) ||
        rw_quorum_doubts_epochs(q))
        return;
    forget_deleted_topics(c);
    if (u->is_trim_due && may_trim(c))
        trim(c);
    const bool is_repair_due = q->has_damage && rw_shard_now_us(c->shard) >= u->next_repair_us;
    if (!u->has_snapshot && !c->is_stopping && !c->image.in_transaction &&
        (is_repair_due || rw_upkeep_is_snapshot_due(c)))
        capture(c);
    if (!q->is_pinned && u->has_snapshot && u->snapshot.offset <= q->raft.committed &&
        u->snapshot.offset <= q->raft.durable)
        submit(c, store_snapshot, snapshot_stored);
}
