/* The machine's actions on the log and on quorum-state. Appends happen at once; the rest are jobs.
 */
#include "broker/quorum/quorum_private.h"
#include "quorum/stored.h"

enum { SAVE_AGAIN_US = 500000 };

static int64_t wall_ms(const struct rw_quorum *q)
{
    return rw_wall_ms(q->broker->env->clock);
}

/* ---- batches as the machine sees them ---- */

/* Takes the first batch off `rest`. voters: room for those that it may have. */
static int next_entry(const struct rw_quorum *q, struct rw_slice *rest, struct rw_batch *ret_batch,
                      struct rw_raft_voters *voters, struct rw_raft_entry *ret_entry)
{
    int rc = rw_batch_check(rest->p, rest->n, ret_batch);
    if (rc)
        return rc;
    const struct rw_slice batch = rw_slice(rest->p, rw_batch_size(ret_batch));
    *rest = rw_slice(rest->p + batch.n, rest->n - batch.n);
    rc = rw_batch_is_control(ret_batch)
             ? rw_quorum_read_voters(batch, rw_quorum_listener(q), voters)
             : RW_E_NOT_FOUND;
    *ret_entry = (struct rw_raft_entry){
        {rw_batch_last_offset(ret_batch) + 1, ret_batch->leader_epoch}, rc ? NULL : voters};
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* Takes the store's snapshot off `rest`. */
static int snapshot_entry(const struct rw_quorum *q, struct rw_slice *rest,
                          struct rw_raft_voters *voters, struct rw_raft_entry *ret_entry)
{
    const struct rw_metalog *m = &q->store;
    struct rw_slice snapshot = rw_slice(rest->p, rest->n - (size_t)m->since);
    struct rw_raft_entry e;
    struct rw_batch b;
    int rc = RW_OK;
    *rest = rw_slice(snapshot.n ? rest->p + snapshot.n : rest->p, (size_t)m->since);
    *ret_entry = (struct rw_raft_entry){.mark = {m->snapshot, m->epoch}};
    if (snapshot.n > 0 && (rc = next_entry(q, &snapshot, &b, voters, &e)) == RW_OK)
        ret_entry->voters = e.voters;
    /* Kafka has them in a batch of their own, behind the header's. */
    if (rc == RW_OK && snapshot.n > 0 && (rc = next_entry(q, &snapshot, &b, voters, &e)) == RW_OK &&
        e.voters)
        ret_entry->voters = e.voters;
    return rc;
}

int rw_quorum_outline(const struct rw_quorum *q, struct rw_slice batches, struct rw_raft_outline *o)
{
    struct rw_raft_voters voters;
    struct rw_raft_entry e;
    struct rw_batch b;
    int rc = snapshot_entry(q, &batches, &voters, &e);
    if (rc == RW_OK)
        rw_raft_outline_reset(o, e.mark, e.voters);
    while (rc == RW_OK && batches.n > 0)
        if ((rc = next_entry(q, &batches, &b, &voters, &e)) == RW_OK)
            rc = rw_raft_outline_append(o, e.mark, e.voters);
    return rc;
}

/* ---- appends ---- */

static void report_written(struct rw_quorum *q, int rc, const struct rw_raft_entry *entries,
                           size_t n)
{
    if (rc && rw_log_state(q->store.log))
        rw_quorum_fail(q, rc, "the metadata log failed; start the node again when its disk works");
    else if (rc)
        rw_diag(q->broker->env->diag, RW_WARN, "quorum", "records could not be stored",
                rw_kv_code("error", rc));
    else if (q->shard)
        rw_flusher_request(&q->flusher);
    if (!q->work.is_running) /* one that nobody awaits may be storing quorum-state */
        q->work.code = rc;
    rw_quorum_step(
        q, (struct rw_raft_event){RW_RAFT_WRITTEN, .entries = entries, .n_entries = rc ? 0 : n});
}

/* The batches that go on from the log's end, up to the first with voters; the rest come again. */
static int list_entries(const struct rw_quorum *q, struct rw_slice *batches,
                        struct rw_raft_voters *voters, struct rw_raft_entry *entries, size_t *n)
{
    struct rw_raft_mark last = rw_raft_outline_last(&q->raft.log);
    struct rw_slice rest = *batches;
    struct rw_raft_entry e = {0};
    struct rw_batch b;
    size_t room = *n;
    int rc = RW_OK;
    *n = batches->n = 0;
    while (rest.n > 0 && *n < room && !e.voters &&
           (rc = next_entry(q, &rest, &b, voters, &e)) == RW_OK) {
        if (b.base_offset != last.end || b.leader_epoch < last.epoch ||
            b.leader_epoch > q->raft.ballot.epoch)
            return RW_E_CORRUPT;
        *n += *n == 0 || e.mark.epoch != last.epoch || e.voters;
        entries[*n - 1] = e;
        last = e.mark;
        batches->n += rw_batch_size(&b);
    }
    return rc == RW_E_SHORT && *n > 0 ? RW_OK : rc;
}

static void apply_batches(struct rw_quorum *q, struct rw_slice batches, bool replace)
{
    struct rw_err err;
    if (q->hooks->apply(q, batches, replace, &err))
        rw_quorum_fail(q, RW_E_OFFLINE, "%s", err.text);
}

static void take_records(struct rw_quorum *q)
{
    struct rw_raft_entry entries[16];
    struct rw_raft_voters voters;
    struct rw_slice batches = q->replied->bytes;
    size_t n = RW_COUNT(entries);
    int rc = list_entries(q, &batches, &voters, entries, &n);
    if (rc == RW_OK)
        rc = rw_metalog_take(&q->store, batches);
    if (rc == RW_OK)
        apply_batches(q, batches, false);
    report_written(q, rc, entries, n);
}

static void write_control(struct rw_quorum *q, const struct rw_raft_action *a)
{
    const struct rw_raft *r = &q->raft;
    struct rw_metalog *m = &q->store;
    struct rw_raft_entry e = {.voters = a->voters};
    int rc = RW_OK;
    m->leader_epoch = r->ballot.epoch;
    rw_builder_reset(&m->builder, 0);
    if (a->kind == RW_RAFT_WRITE_EPOCH)
        rc = rw_quorum_add_leader_change(&m->builder, r, wall_ms(q));
    else
        e.voters = &r->change.voters;
    /* Those of kafka-storage's first snapshot, which nobody is ever sent; or a survivor alone. */
    if (a->kind == RW_RAFT_WRITE_EPOCH && r->log.voters_end == 0)
        e.voters = &r->log.voters;
    /* Version 0.2.0 wrote the voters without the id of a founding. */
    const bool lacks_founding =
        r->pins_voters && r->log.voters_end > 0 && rw_uuid_is_zero(rw_metalog_founding(m));
    if (rc == RW_OK && (lacks_founding || (e.voters && r->log.voters_end <= 0)))
        rc = rw_quorum_add_version(&m->builder, rw_quorum_new_founding(q), wall_ms(q));
    if (rc == RW_OK && e.voters)
        rc = rw_quorum_add_voters(&m->builder, e.voters, wall_ms(q));
    if (rc == RW_OK)
        rc = rw_metalog_append_built(m, wall_ms(q));
    e.mark = (struct rw_raft_mark){rw_log_end(m->log), r->ballot.epoch};
    report_written(q, rc, &e, 1);
}

/* ---- the synced mark ---- */

static void sync_mark_soon(struct rw_quorum *q);

/* On a worker. */
static void sync_mark(struct rw_job *job)
{
    struct rw_quorum *q = RW_CONTAINER(job, struct rw_quorum, mark.job);
    q->mark.code = rw_quorum_state_sync(q->broker->env, q->store.dir);
}

/* After a failure the file is written anew, by a job that says what is wrong with it. */
static void mark_synced(struct rw_job *job)
{
    struct rw_quorum *q = RW_CONTAINER(job, struct rw_quorum, mark.job);
    q->mark.is_running = false;
    q->is_state_due |= q->mark.code != RW_OK;
    if (q->mark.is_due)
        sync_mark_soon(q);
    rw_quorum_run(q);
}

/* No answer waits for it, since that would double the time of each change. */
static void sync_mark_soon(struct rw_quorum *q)
{
    q->mark.is_due = q->mark.is_running;
    if (q->mark.is_running || !q->shard)
        return;
    q->mark.is_running = true;
    q->mark.job = (struct rw_job){.work = sync_mark, .done = mark_synced};
    rw_shard_submit(q->shard, RW_JOB_BACKGROUND, &q->mark.job);
}

static void store_mark(struct rw_quorum *q)
{
    if (q->work.may_overwrite) /* work_ended() stores it */
        return;
    if (rw_quorum_state_mark(q->broker->env, q->store.dir, q->state.synced, false) == RW_OK)
        sync_mark_soon(q);
    else if (!(q->work.is_running && q->work.kind == RW_RAFT_SAVE))
        q->is_state_due = true;
}

/* Before any answer that rests on these records, so that the mark outlives a kill. */
void rw_quorum_note_synced(struct rw_quorum *q)
{
    const struct rw_raft *r = &q->raft;
    if (r->durable != q->state.synced.end) {
        q->state.synced = rw_raft_outline_mark_at(&r->log, r->durable);
        store_mark(q);
    }
}

/* A mark beyond the log's end would pass for damage, so it is lowered before the log is. */
static int lower_mark(const struct rw_quorum *q, struct rw_raft_mark mark)
{
    const int rc = rw_quorum_state_mark(q->broker->env, q->store.dir, mark, true);
    return rc == RW_E_NOT_FOUND ? RW_OK : rc;
}

/* ---- jobs ---- */

/* On a worker. */
static void work_on_disk(struct rw_job *job)
{
    struct rw_quorum *q = RW_CONTAINER(job, struct rw_quorum, work.job);
    struct rw_quorum_work *w = &q->work;
    if (w->kind == RW_RAFT_SAVE) {
        w->code = w->may_overwrite
                      ? rw_quorum_state_write(q->broker->env, q->store.dir, &w->state)
                      : rw_quorum_state_replace(q->broker->env, q->store.dir, &w->state);
        return;
    }
    const struct rw_raft_mark id = q->raft.download.snapshot; /* the machine waits for this job */
    w->code = lower_mark(q, w->kind == RW_RAFT_CUT ? w->state.synced : (struct rw_raft_mark){0});
    if (w->code == RW_OK && w->kind == RW_RAFT_CUT)
        w->code = rw_metalog_cut(&q->store, w->offset, &w->batches);
    else if (w->code == RW_OK)
        w->code = rw_metalog_install(
            &q->store, &(struct rw_snapshot){id.end, id.epoch, q->download}, &w->batches);
}

static void work_ended(struct rw_job *job)
{
    struct rw_quorum *q = RW_CONTAINER(job, struct rw_quorum, work.job);
    q->work.may_overwrite =
        q->work.kind == RW_RAFT_SAVE && q->work.code == RW_E_FULL && !q->work.may_overwrite;
    if (q->work.may_overwrite) {
        q->work.state.synced = q->state.synced;
        rw_shard_submit(q->shard, RW_JOB_SYNC, job);
        return;
    }
    q->work.is_running = false;
    if (q->work.kind == RW_RAFT_SAVE && q->work.code)
        rw_diag(q->broker->env->diag, RW_WARN, "metadata", "could not write quorum-state",
                rw_kv_code("error", q->work.code));
    else if (q->work.kind == RW_RAFT_SAVE && q->work.state.synced.end != q->state.synced.end)
        store_mark(q);
    rw_quorum_run(q);
}

static void submit_work(struct rw_quorum *q, enum rw_raft_action_kind kind, bool is_awaited)
{
    struct rw_quorum_work *w = &q->work;
    if (kind == RW_RAFT_SAVE) {
        rw_quorum_note_state(q);
        q->is_state_due = false;
    }
    w->state = q->state;
    w->kind = kind;
    w->is_running = true;
    w->is_awaited = is_awaited;
    w->job = (struct rw_job){.work = work_on_disk, .done = work_ended};
    /* A vote would wait behind it. */
    const bool is_urgent = is_awaited || !rw_raft_is_alone(&q->raft);
    rw_shard_submit(q->shard, is_urgent ? RW_JOB_SYNC : RW_JOB_BACKGROUND, &w->job);
}

void rw_quorum_note_state(struct rw_quorum *q)
{
    const struct rw_raft *r = &q->raft;
    const bool is_alone = rw_raft_is_alone(r);
    const struct rw_raft_stored stored = rw_raft_to_store(r);
    q->state.leader_epoch = stored.ballot.epoch;
    q->state.leader_id = is_alone ? r->settings.self.key.id : RW_RAFT_NOBODY;
    q->state.vote = stored.ballot.vote;
    if (is_alone && r->ballot.vote.id == r->settings.self.key.id) /* leader_id says so */
        q->state.vote = (struct rw_raft_key){.id = RW_RAFT_NOBODY};
    q->state.has_voters_record = r->log.voters_end >= 0;
    q->state.is_new = stored.is_new;
    q->state.committed = stored.committed;
}

void rw_quorum_store_state(struct rw_quorum *q)
{
    submit_work(q, RW_RAFT_SAVE, false);
}

static void report_installed(struct rw_quorum *q, int rc)
{
    struct rw_slice batches = rw_slice(q->work.batches.p, q->work.batches.n);
    struct rw_raft_voters voters;
    struct rw_raft_entry e;
    rw_buf_deinit(&q->download);
    if (rc == RW_OK && (rc = snapshot_entry(q, &batches, &voters, &e)) != RW_OK)
        rw_quorum_fail(q, rc, "the voters in the leader's snapshot cannot be read");
    rw_diag(q->broker->env->diag, rc ? RW_WARN : RW_INFO, "quorum",
            rc ? "the leader's snapshot could not be stored"
               : "the leader's snapshot has replaced the metadata log",
            rw_kv_int("offset", q->raft.download.snapshot.end), rw_kv_code("result", rc));
    rw_quorum_step(q, (struct rw_raft_event){RW_RAFT_INSTALLED, .entries = &e, .n_entries = !rc});
}

/* False: it is to be tried again. */
static bool finish_work(struct rw_quorum *q)
{
    struct rw_quorum_work *w = &q->work;
    w->is_awaited = false;
    w->retry_us = 0;
    if (w->kind == RW_RAFT_SAVE && w->code) {
        w->retry_us = rw_shard_now_us(q->shard) + SAVE_AGAIN_US;
        rw_controller_answer_all(&q->asks, RW_E_AGAIN);
        rw_controller_answer_all(&q->held, RW_E_AGAIN);
        return false;
    }
    if (w->kind == RW_RAFT_SAVE)
        return true;
    if (w->code == RW_OK)
        apply_batches(q, rw_slice(w->batches.p, w->batches.n), true);
    else if (w->kind == RW_RAFT_CUT || w->code == RW_E_OFFLINE)
        rw_quorum_fail(q, w->code,
                       "the metadata log could not be made like the leader's; check the disk and "
                       "restart this node, which then repairs the log from the other voters");
    if (w->kind == RW_RAFT_INSTALL)
        report_installed(q, w->code);
    else if (w->code == RW_OK)
        rw_diag(q->broker->env->diag, RW_INFO, "quorum",
                "changes that were never committed are taken back", rw_kv_int("from", w->offset));
    rw_buf_deinit(&w->batches);
    return true;
}

static bool await_work(struct rw_quorum *q, const struct rw_raft_action *a)
{
    struct rw_quorum_work *w = &q->work;
    if (w->is_running || w->retry_us > rw_shard_now_us(q->shard))
        return false;
    if (w->is_awaited)
        return finish_work(q);
    if (a->kind == RW_RAFT_SAVE || (rw_flusher_idle(&q->flusher) && !q->is_pinned)) {
        w->offset = a->offset;
        submit_work(q, a->kind, true);
    }
    return false;
}

bool rw_quorum_store(struct rw_quorum *q, const struct rw_raft_action *a)
{
    switch (a->kind) {
    case RW_RAFT_SAVE:
        /* Nobody learns of a sole voter's epoch before its log has it. */
        if (q->raft.role != RW_RAFT_LEADER || !rw_raft_is_alone(&q->raft))
            return await_work(q, a);
        q->is_state_due = true;
        return true;
    case RW_RAFT_TAKE_PIECE:
        if (a->offset == 0)
            rw_buf_deinit(&q->download);
        rw_buf_add(&q->download, q->replied->bytes.p, q->replied->bytes.n);
        return true;
    case RW_RAFT_TAKE_RECORDS:
        take_records(q);
        return true;
    case RW_RAFT_WRITE_EPOCH:
    case RW_RAFT_WRITE_VOTERS:
        write_control(q, a);
        return true;
    case RW_RAFT_CUT:
    case RW_RAFT_INSTALL:
        return await_work(q, a);
    case RW_RAFT_SEND:
    case RW_RAFT_CHANGED:
    case RW_RAFT_LOST:
        break;
    }
    return true;
}
