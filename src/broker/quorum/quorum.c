/*
 * Runs the machine: one event, then its actions, then its reply. While an action waits for the
 * disk, events wait too; so nothing is said that rests on a vote or a cut that is not durable.
 *
 * When the log fails, a sole voter still serves what was committed. Any other falls silent.
 */
#include <stdarg.h>
#include <stdio.h>
#include "broker/quorum/quorum_private.h"
#include "quorum/stored.h"

enum { STORE_COMMIT_EVERY_US = 1000000 };

void rw_quorum_fail(struct rw_quorum *q, int code, const char *format, ...)
{
    va_list args;
    if (q->failure.code)
        return;
    q->failure.code = code;
    va_start(args, format);
    (void)vsnprintf(q->failure.text, sizeof(q->failure.text), format, args);
    va_end(args);
    rw_diag(q->broker->env->diag, RW_ERROR, "metadata", q->failure.text, rw_kv_code("error", code));
    rw_quorum_nudge(q);
}

static bool is_silent(const struct rw_quorum *q)
{
    return q->is_stopping || q->failure.code;
}

bool rw_quorum_leads(const struct rw_quorum *q)
{
    const struct rw_raft *r = &q->raft;
    return r->role == RW_RAFT_LEADER && rw_raft_end(r) > r->epoch_start && !q->failure.code;
}

static void tell_of_leader(const struct rw_quorum *q, int32_t was, int32_t was_epoch)
{
    const struct rw_raft *r = &q->raft;
    if ((r->leader == was && (was < 0 || r->ballot.epoch == was_epoch)) || rw_raft_is_alone(r))
        return;
    rw_diag(q->broker->env->diag, RW_INFO, "quorum",
            r->role == RW_RAFT_LEADER ? "this node leads the quorum"
            : r->leader >= 0          ? "another node leads the quorum"
                                      : "the quorum's leader is gone",
            rw_kv_int("leader", r->leader >= 0 ? r->leader : was),
            rw_kv_int("epoch", r->ballot.epoch));
}

/* Nothing waits for it, so a crash may leave an earlier one. That only weakens a check. */
static void store_commit_soon(struct rw_quorum *q)
{
    const int64_t committed = rw_raft_to_store(&q->raft).committed;
    const int64_t founding_end = q->store.founding_end;
    const bool has_founded = q->state.committed < founding_end && committed >= founding_end;
    if (committed == q->state.committed ||
        (q->raft.now_us < q->store_commit_us && !has_founded && !q->ends_waits))
        return;
    q->store_commit_us = q->raft.now_us + STORE_COMMIT_EVERY_US;
    q->is_state_due = true;
}

void rw_quorum_step(struct rw_quorum *q, struct rw_raft_event e)
{
    const bool was_voter = rw_raft_is_voter(&q->raft);
    const int32_t leader = q->raft.leader, epoch = q->raft.ballot.epoch;
    e.now_us = q->shard ? rw_shard_now_us(q->shard) : rw_mono_us(q->broker->env->clock);
    q->n_done = 0;
    if (rw_raft_step(&q->raft, &e, &q->out))
        rw_quorum_fail(q, RW_E_OFFLINE, "no memory is left for the metadata log");
    tell_of_leader(q, leader, epoch);
    if (!was_voter && rw_raft_is_voter(&q->raft))
        rw_diag(q->broker->env->diag, RW_INFO, "quorum", "this node is a voter",
                rw_kv_int("voters", (int64_t)q->raft.log.voters.n));
    rw_quorum_tell_of_founding(q);
    rw_quorum_note_founding(q);
    store_commit_soon(q);
    rw_quorum_note_synced(q);
}

/* ---- actions ---- */

/* False: it has to wait. */
static bool carry_out(struct rw_quorum *q, const struct rw_raft_action *a)
{
    if (a->kind == RW_RAFT_CHANGED) {
        if (q->changing)
            rw_quorum_reply_changed(q->changing, a->error, a->why);
        q->changing = NULL;
    } else if (a->kind == RW_RAFT_LOST) {
        rw_quorum_fail(q, RW_E_CORRUPT,
                       "the quorum's leader lacks changes that were committed below offset %lld: "
                       "most voters have lost their data. The data here is kept: to go on with "
                       "it, see 'rollway cluster quorum recover'; to give it up, empty %s",
                       (long long)q->raft.committed, rw_config_broker(q->broker->config)->log_dirs);
    } else if (a->kind != RW_RAFT_SEND) {
        return rw_quorum_store(q, a);
    } else if (!rw_quorum_call(q, a)) {
        rw_quorum_fail(q, RW_E_OFFLINE, "no memory is left for the metadata quorum");
    }
    return true;
}

/* False: one of them has to wait. */
static bool finish_step(struct rw_quorum *q)
{
    while (q->n_done < q->out.n && !is_silent(q)) {
        const struct rw_raft_action a = q->out.actions[q->n_done++]; /* its report replaces `out` */
        if (!carry_out(q, &a)) {
            q->n_done--;
            return false;
        }
    }
    return !is_silent(q);
}

/* ---- events ---- */

static struct rw_quorum_sight sight_of(const struct rw_raft *r)
{
    return (struct rw_quorum_sight){r->committed, rw_raft_end(r), r->ballot.epoch, r->leader,
                                    (int)r->change.stage};
}

/* Fetches that wait are served again when their answer may have changed. */
static bool review_held(struct rw_quorum *q)
{
    const struct rw_quorum_sight now = sight_of(&q->raft), was = q->reviewed;
    if (now.committed == was.committed && now.end == was.end && now.epoch == was.epoch &&
        now.leader == was.leader && now.stage == was.stage &&
        q->held_until_us > rw_shard_now_us(q->shard))
        return false;
    q->reviewed = now;
    q->held_until_us = RW_RAFT_NEVER;
    rw_list_push_all(&q->asks, &q->held);
    return true;
}

/* What has happened to the log since the machine last heard of it. */
static bool report_log(struct rw_quorum *q)
{
    const struct rw_metalog *m = &q->store;
    const struct rw_raft *r = &q->raft;
    const struct rw_raft_entry own = {.mark = {rw_log_end(m->log), m->leader_epoch}};
    const int64_t durable = rw_log_durable(m->log), start = rw_log_start(m->log);
    if (q->failure.code)
        return false;
    if (own.mark.end > rw_raft_end(r))
        rw_quorum_step(q, (struct rw_raft_event){RW_RAFT_WRITTEN, .entries = &own, .n_entries = 1});
    else if (m->snapshot != r->log.snapshot.end || start > r->log.start)
        rw_quorum_step(q, (struct rw_raft_event){RW_RAFT_TRIMMED, .mark = {m->snapshot, m->epoch},
                                                 .offset = start});
    else if (durable > r->durable)
        rw_quorum_step(q, (struct rw_raft_event){RW_RAFT_FLUSHED, .offset = durable});
    else
        return false;
    return true;
}

/* False: there is none. What has arrived comes before what time brings. */
static bool take_next_event(struct rw_quorum *q)
{
    struct rw_link *it;
    if (report_log(q))
        return true;
    if (q->ends_waits && !q->raft.has_retired) {
        rw_quorum_step(q, (struct rw_raft_event){.kind = RW_RAFT_RETIRE});
    } else if (q->is_resign_due) {
        q->is_resign_due = false;
        rw_quorum_step(q, (struct rw_raft_event){.kind = RW_RAFT_RESIGN});
    } else if (q->is_pin_due && !q->raft.pins_voters) {
        rw_quorum_step(q, (struct rw_raft_event){.kind = RW_RAFT_PIN_VOTERS});
    } else if ((it = rw_list_pop(&q->replies))) {
        struct rw_quorum_call *c = q->replied = RW_CONTAINER(it, struct rw_quorum_call, link);
        rw_quorum_step(q, (struct rw_raft_event){RW_RAFT_REPLY, .number = c->number,
                                                 .reply = c->has_reply ? &c->reply : NULL});
    } else if ((it = rw_list_pop(&q->asks))) {
        struct rw_controller_request *a = RW_CONTAINER(it, struct rw_controller_request, link);
        if (!rw_quorum_serve(q, a))
            return true;
        q->serving = a;
        q->reply = q->out.reply;
        q->why = q->out.why;
        q->hold_us = q->out.hold_us;
        if (!q->reply.error && (a->base.api_key == RW_API_ADD_RAFT_VOTER ||
                                a->base.api_key == RW_API_REMOVE_RAFT_VOTER)) {
            q->changing = a;
            q->serving = NULL;
        }
    } else if (q->is_tick_due) {
        q->is_tick_due = false;
        rw_quorum_step(q, (struct rw_raft_event){.kind = RW_RAFT_TICK});
    } else {
        return review_held(q);
    }
    return true;
}

static void fall_silent(struct rw_quorum *q)
{
    const int code = q->failure.code ? q->failure.code : RW_E_CLOSED;
    q->n_done = q->out.n;
    if (q->serving)
        rw_controller_answer(q->serving, code);
    if (q->changing)
        rw_controller_answer(q->changing, code);
    q->serving = q->changing = NULL;
    rw_controller_answer_all(&q->asks, code);
    rw_controller_answer_all(&q->held, code);
    rw_quorum_calls_end(q);
}

static void set_timer(struct rw_quorum *q)
{
    int64_t at_us = q->raft.wake_us < q->held_until_us ? q->raft.wake_us : q->held_until_us;
    if (q->n_done < q->out.n)
        at_us = q->work.retry_us && !q->work.is_running ? q->work.retry_us : RW_RAFT_NEVER;
    if (at_us == RW_RAFT_NEVER || is_silent(q))
        rw_timer_stop(q->shard->loop, &q->timer);
    else
        rw_timer_start_at(q->shard->loop, &q->timer, at_us);
}

void rw_quorum_run(struct rw_quorum *q)
{
    if (q->mending) {
        rw_mend_go_on(q);
        q->hooks->changed(q);
        return;
    }
    while (finish_step(q)) {
        if (q->serving)
            rw_quorum_reply(q, q->serving);
        q->serving = NULL;
        rw_quorum_call_free(q->replied);
        q->replied = NULL;
        q->hooks->changed(q);
        if (is_silent(q) || !take_next_event(q))
            break;
    }
    if (is_silent(q))
        fall_silent(q);
    if (q->is_state_due && !q->work.is_running && !q->failure.code && q->n_done == q->out.n)
        rw_quorum_store_state(q);
    set_timer(q);
    if (is_silent(q) || q->n_done < q->out.n)
        q->hooks->changed(q);
}

/* ---- what sets it going ---- */

static void timer_fired(struct rw_timer *t)
{
    struct rw_quorum *q = RW_CONTAINER(t, struct rw_quorum, timer);
    q->is_tick_due = true;
    rw_quorum_run(q);
}

static void log_flushed(struct rw_flusher *f, int code, int64_t durable)
{
    struct rw_quorum *q = RW_CONTAINER(f, struct rw_quorum, flusher);
    (void)durable;
    if (code)
        rw_quorum_fail(q, code,
                       "the metadata log failed; start the node again when its disk works");
    rw_quorum_run(q);
}

static void nudged(struct rw_shard *zero, struct rw_msg *m)
{
    struct rw_quorum *q = RW_CONTAINER(m, struct rw_quorum, nudge);
    (void)zero;
    q->is_nudged = false;
    rw_quorum_run(q);
}

void rw_quorum_nudge(struct rw_quorum *q)
{
    if (q->is_nudged || !q->shard)
        return;
    q->is_nudged = true;
    q->nudge.run = nudged;
    rw_shard_send(q->shard, &q->nudge);
}

void rw_quorum_take(struct rw_quorum *q, struct rw_controller_request *a)
{
    a->until = 0;
    rw_list_push(&q->asks, &a->link);
    rw_quorum_run(q);
}

int rw_quorum_append(struct rw_quorum *q, const struct rw_meta_records *list)
{
    if (q->failure.code || !rw_quorum_leads(q))
        return q->failure.code ? q->failure.code : RW_E_AGAIN;
    const int rc = rw_metalog_append(&q->store, list, rw_wall_ms(q->broker->env->clock));
    if (rc && rw_log_state(q->store.log))
        rw_quorum_fail(q, rc, "the metadata log failed; start the node again when its disk works");
    if (rc == RW_OK && q->shard)
        rw_flusher_request(&q->flusher);
    rw_quorum_nudge(q);
    return rc;
}

void rw_quorum_resign(struct rw_quorum *q)
{
    q->is_resign_due = true;
    rw_quorum_nudge(q);
}

void rw_quorum_pin_voters(struct rw_quorum *q)
{
    q->is_pin_due = true;
}

void rw_quorum_save_state(struct rw_quorum *q)
{
    q->is_state_due = true;
    rw_quorum_nudge(q);
}

/* ---- start and stop ---- */

void rw_quorum_begin_steps(struct rw_quorum *q)
{
    q->timer.fire = timer_fired;
    q->is_tick_due = true;
    rw_flusher_init(&q->flusher, q->shard, q->store.log, log_flushed);
    if (rw_log_durable(q->store.log) < rw_log_end(q->store.log)) /* a sole voter's first records */
        rw_flusher_request(&q->flusher);
    rw_quorum_scrub_start(q);
}

void rw_quorum_start(struct rw_quorum *q, struct rw_shard *zero)
{
    q->shard = zero;
    if (!q->mending)
        rw_quorum_begin_steps(q);
    rw_quorum_run(q);
}

void rw_quorum_retire(struct rw_quorum *q)
{
    q->ends_waits = true;
    q->held_until_us = 0;
    rw_quorum_run(q);
}

void rw_quorum_stop(struct rw_quorum *q)
{
    q->is_stopping = true;
    rw_timer_stop(q->shard->loop, &q->scrub.timer);
    rw_quorum_run(q);
}

bool rw_quorum_is_at_rest(const struct rw_quorum *q)
{
    return !q->mending && q->n_done == q->out.n &&
           !(q->work.is_running && q->work.kind != RW_RAFT_SAVE);
}

bool rw_quorum_is_idle(const struct rw_quorum *q)
{
    return rw_flusher_idle(&q->flusher) && !q->work.is_running && !q->scrub.is_running &&
           !q->mark.is_running && !q->is_nudged;
}
