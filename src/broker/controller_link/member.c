/*
 * A broker's life in its cluster (KIP-631): register, catch up, start, be unfenced, serve, leave.
 * enum rw_stage has the steps.
 *
 * No partition is touched before the image shows this very run as the owner of its node id.
 * A broker that cannot do its work (pulse.c) asks to be fenced, if another could do it.
 */
#include "base/order.h"
#include "broker/health/troubles.h"
#include "broker/controller_link/uplink.h"
#include "broker/partition/disk_room.h"
#include "broker/partition/store.h"
#include "meta/leader_drain.h"

enum {
    RETRY_US = 100000, /* after a failure, and while a change of stage is waited for */
    ALONE_EVERY_US = 2000000,
    LEAVE_EVERY_US = 10000,
    LEAVE_SILENT_US = 5000000, /* so long a stop waits for a controller that does not answer */
    LEAVE_US = 30000000,       /* and for one that does */
    ANSWER_US = 4000000,
    ANSWER_MIN_US = 400000
};

static const struct rw_meta_broker *self_in_image(const struct rw_uplink *u)
{
    return rw_meta_broker(&u->zero->view->meta, u->config->node_id);
}

static void send_request(struct rw_uplink *u, int16_t api_key, int16_t version, const void *request,
                         void (*done)(struct rw_node_request *c))
{
    struct rw_member *m = &u->member;
    /* TCP repeats a lost packet too late for a short session, so an overdue heartbeat is repeated
     * on a new connection. */
    const int64_t timeout_us =
        m->stage == RW_STAGE_SERVING && !rw_uplink_is_local(u)
            ? rw_min(rw_max(2 * m->took_us, rw_max(ANSWER_MIN_US, rw_member_interval_us(u))),
                     ANSWER_US)
            : ANSWER_US;
    m->asked_us = rw_shard_now_us(u->zero);
    m->call = (struct rw_link_attempt){
        .base = {api_key, version, request, &m->arena, timeout_us, .done = done}};
    rw_uplink_call(u, RW_WIRE_HEARTBEATS, &m->call);
}

int64_t rw_member_interval_us(const struct rw_uplink *u)
{
    return u->config->is_clustered ? u->config->heartbeat_ms * 1000 : ALONE_EVERY_US;
}

static void ask_again_in(struct rw_uplink *u, int64_t delay_us)
{
    struct rw_member *m = &u->member;
    const int64_t interval_us = rw_member_interval_us(u);
    m->is_asking = false;
    rw_arena_reset(&m->arena);
    rw_uplink_timer(u, &m->timer, delay_us < interval_us ? delay_us : interval_us);
    if (m->is_hurried)
        rw_member_hurry(u);
}

/* The controller in this process cannot write, and no other would take its place. */
static bool is_own_failure(const struct rw_link_attempt *c)
{
    return c->base.code && c->base.code != RW_E_AGAIN && c->base.code != RW_E_CLOSED &&
           c->was_local && c->uplink->config->founds_cluster;
}

/* ---- leaving ---- */

static void finish_leaving(struct rw_uplink *u)
{
    struct rw_member *m = &u->member;
    m->stage = RW_STAGE_LEFT;
    rw_timer_stop(u->zero->loop, &m->leaving);
    if (!rw_uplink_is_local(u))
        rw_asks_give_up(u);
    m->left(u->zero);
}

static bool has_successors(const struct rw_uplink *u, const struct rw_meta *meta)
{
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (meta->brokers[i].id != u->config->node_id && rw_meta_is_active(&meta->brokers[i]))
            return true;
    return false;
}

static bool are_others_fenced(const struct rw_uplink *u, const struct rw_meta *meta)
{
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (meta->brokers[i].id != u->config->node_id && !meta->brokers[i].fenced)
            return false;
    return true;
}

/* When all nodes stop together, the quorum ends before the last has its answer, or hears that the
 * others' leaving is committed. So a controller goes by the end of its own log. The active one
 * stays for brokers that still wait for its word. */
static bool is_waiting_useless(const struct rw_uplink *u)
{
    const struct rw_meta *meta =
        rw_uplink_reads_locally(u) ? rw_controller_image(u->zero) : &u->zero->view->meta;
    if (rw_uplink_is_local(u))
        return are_others_fenced(u, meta);
    return !u->follower.is_found && !has_successors(u, meta);
}

static void review_leaving(struct rw_timer *t)
{
    struct rw_uplink *u = RW_CONTAINER(t, struct rw_uplink, member.leaving);
    const int64_t now_us = rw_shard_now_us(u->zero);
    if (is_waiting_useless(u)) {
        finish_leaving(u);
    } else if (now_us < u->member.leaves_by_us && now_us < u->member.answer_by_us) {
        rw_timer_start_in(u->zero->loop, t, RETRY_US);
    } else {
        rw_diag(u->zero->env->diag, RW_WARN, "link",
                "stopping without the controller's word: leaders that are still here move when the "
                "session has ended");
        finish_leaving(u);
    }
}

static bool may_hand_over(struct rw_uplink *u)
{
    struct rw_member *m = &u->member;
    const struct rw_meta_broker *self = self_in_image(u);
    if (u->drain.is_complete || !self || self->fenced || m->drains_by_us == 0)
        return true;
    if (rw_shard_now_us(u->zero) < m->drains_by_us)
        return false;
    rw_diag(u->zero->env->diag, RW_WARN, "link",
            "stopping although some in-sync followers have not caught up; records written with "
            "acks=1 may be lost");
    m->drains_by_us = 0;
    return true;
}

static void renew_deadline(struct rw_uplink *u)
{
    u->member.answer_by_us = rw_shard_now_us(u->zero) + LEAVE_SILENT_US;
}

void rw_link_leave(struct rw_shard *zero, void (*left)(struct rw_shard *zero))
{
    struct rw_uplink *u = zero->broker->uplink;
    struct rw_member *m = &u->member;
    m->left = left;
    if (m->stage < RW_STAGE_UNFENCING || m->has_failed || !u->config->controlled_shutdown ||
        is_waiting_useless(u)) {
        finish_leaving(u);
        return;
    }
    m->stage = RW_STAGE_LEAVING;
    m->leaving.fire = review_leaving;
    rw_timer_start_in(zero->loop, &m->leaving, RETRY_US);
    m->leaves_by_us = rw_shard_now_us(zero) + LEAVE_US;
    m->drains_by_us = rw_shard_now_us(zero) + RW_DRAIN_TIMEOUT_US;
    renew_deadline(u);
    rw_uplink_begin_drain(u);
    rw_member_hurry(u);
}

/* ---- heartbeats ---- */

void rw_link_tell_unreached(struct rw_shard *zero, const int32_t *ids, int32_t n)
{
    struct rw_member *m = &zero->broker->uplink->member;
    for (m->n_unreached = 0; m->n_unreached < n; m->n_unreached++)
        m->unreached[m->n_unreached] = ids[m->n_unreached];
}

bool rw_link_knows_maintenance(const struct rw_shard *zero)
{
    return zero->broker->uplink->member.knows_maintenance;
}

static void report_avoidance(const struct rw_uplink *u, bool is_avoided)
{
    if (is_avoided)
        rw_trouble_begin(u->broker, RW_TROUBLE_LINK_BROKEN, "",
                         "this one leads only what no other can");
    else
        rw_trouble_end(u->broker, RW_TROUBLE_LINK_BROKEN, "");
}

static void heartbeat_answered(struct rw_node_request *c)
{
    struct rw_uplink *u = RW_CONTAINER(c, struct rw_uplink, member.call.base);
    struct rw_member *m = &u->member;
    const struct rw_broker_heartbeat_response *out = c->response;
    const bool is_heard = c->code == RW_OK && out->error_code == RW_KERR_NONE;
    const bool may_stop = is_heard && out->should_shut_down;
    m->took_us = rw_shard_now_us(u->zero) - m->asked_us;
    rw_pulse_answered(u, is_heard);
    if (is_heard) {
        report_avoidance(u, out->is_avoided);
        m->knows_maintenance = out->knows_maintenance;
        u->drain.id = out->drain_id;
        if (out->drain_id > 0)
            rw_uplink_begin_drain(u);
        else if (out->is_caught_up)
            rw_uplink_end_drain(u);
    }
    if (is_heard && out->is_fenced)
        rw_tenure_give_up(u);
    else if (is_heard && out->is_caught_up)
        rw_tenure_confirm(u, m->asked_us);
    /* Before that, a controller that has been deposed may not know the registration. */
    if (c->code == RW_OK && u->follower.offset > m->epoch &&
        (out->error_code == RW_KERR_STALE_BROKER_EPOCH ||
         out->error_code == RW_KERR_BROKER_ID_NOT_REGISTERED))
        rw_uplink_fail(u, RW_E_FENCED,
                       "another process has registered as node %d, or the node was removed from "
                       "the cluster: this one steps down. Each broker needs its own node.id",
                       u->config->node_id);
    else if (is_own_failure(&m->call) && m->stage < RW_STAGE_SERVING)
        rw_uplink_fail(u, c->code, "cannot write the metadata log in %s: %s", u->config->log_dirs,
                       rw_code_text(c->code));
    if (m->stage == RW_STAGE_LEAVING)
        ask_again_in(u, LEAVE_EVERY_US);
    else if (c->code == RW_E_TIMEOUT)
        ask_again_in(u, 0);
    else
        ask_again_in(u, is_heard && !out->is_fenced ? INT64_MAX : RETRY_US);
    if (m->stage == RW_STAGE_LEAVING && (may_stop || m->has_failed))
        finish_leaving(u);
    else if (m->stage == RW_STAGE_LEAVING && is_heard)
        renew_deadline(u);
}

/* An image that stands still does not show who has come back since. */
static bool may_have_successors(const struct rw_uplink *u)
{
    const bool is_old = u->news.round.waiting > 0 || u->pulse.behind_us > 0;
    return has_successors(u, &u->zero->view->meta) || (is_old && u->zero->view->meta.n_brokers > 1);
}

static void send_heartbeat(struct rw_uplink *u)
{
    struct rw_member *m = &u->member;
    struct rw_broker_heartbeat_request *r = rw_arena_alloc(&m->arena, sizeof(*r));
    if (!r || u->is_stopped) {
        ask_again_in(u, RETRY_US);
        return;
    }
    const bool is_fit = rw_pulse_take(u);
    rw_broker_heartbeat_request_init(r);
    r->broker_id = u->config->node_id;
    r->broker_epoch = m->epoch;
    r->current_metadata_offset = u->follower.offset - 1;
    r->want_fence = m->stage < RW_STAGE_UNFENCING || (!is_fit && may_have_successors(u));
    if (r->want_fence)
        rw_tenure_give_up(u);
    r->want_shut_down = m->stage == RW_STAGE_LEAVING && may_hand_over(u);
    r->drained_id = u->drain.is_complete ? u->drain.id : 0;
    r->unreached = m->unreached;
    r->n_unreached = m->n_unreached;
    const struct rw_disk disk = rw_partitions_disk_room(u->zero, NULL);
    r->writable_bytes = disk.size;
    r->room_bytes = disk.room;
    send_request(u, RW_API_BROKER_HEARTBEAT, 1, r, heartbeat_answered);
}

/* ---- the start of the shards ---- */

static void shards_started(struct rw_uplink *u, const struct rw_err *err)
{
    if (err) {
        rw_uplink_fail(u, err->code, "%s", err->text);
        return;
    }
    if (u->member.stage == RW_STAGE_STARTING)
        u->member.stage = RW_STAGE_RECOVERING;
    rw_follow_on(u);
    rw_member_hurry(u);
}

/* On each shard. */
static int start_shard(struct rw_shard *s, struct rw_err *ret_err)
{
    const struct rw_uplink *u = s->broker->uplink;
    s->view->broker_epoch = u->member.epoch;
    int rc = u->hooks->start(s);
    return rc ? rw_err_set(ret_err, rc, "a shard could not start: %s", rw_code_text(rc)) : RW_OK;
}

/* On a worker. */
static void survey(struct rw_job *job)
{
    struct rw_uplink *u = RW_CONTAINER(job, struct rw_uplink, member.survey);
    u->member.survey_code = u->hooks->survey(u->broker, &u->zero->view->meta);
}

static void surveyed(struct rw_job *job)
{
    struct rw_uplink *u = RW_CONTAINER(job, struct rw_uplink, member.survey);
    struct rw_member *m = &u->member;
    struct rw_err err;
    if (m->survey_code) {
        rw_uplink_fail(u, m->survey_code, "cannot tidy up %s: %s", u->config->log_dirs,
                       rw_code_text(m->survey_code));
    } else if (rw_view_check_acls(u->broker->config, &u->zero->view->meta, &err)) {
        rw_link_fail(u->zero, &err);
    } else if (m->stage == RW_STAGE_STARTING) {
        m->has_started = true;
        rw_uplink_round(&m->start, start_shard, shards_started);
    }
    rw_uplink_idle(u);
}

bool rw_member_review(struct rw_uplink *u)
{
    struct rw_member *m = &u->member;
    const struct rw_meta_broker *self = self_in_image(u);
    /* The log may bring the registration before its answer does. */
    if (m->stage <= RW_STAGE_CATCHING_UP && self && rw_uuid_eq(self->incarnation, m->incarnation)) {
        m->epoch = self->epoch;
        m->stage = RW_STAGE_STARTING;
        rw_log_dir_set_broker_epoch(u->broker->store->dir, m->epoch);
        m->survey = (struct rw_job){.work = survey, .done = surveyed};
        u->busy++;
        rw_shard_submit(u->zero, RW_JOB_BACKGROUND, &m->survey);
        return false;
    }
    if (m->stage == RW_STAGE_UNFENCING && !self->fenced) {
        m->stage = RW_STAGE_SERVING;
        m->joined(u->zero, RW_OK, NULL);
    }
    return true;
}

/* ---- registration ---- */

static void registration_answered(struct rw_node_request *c)
{
    struct rw_uplink *u = RW_CONTAINER(c, struct rw_uplink, member.call.base);
    struct rw_member *m = &u->member;
    const struct rw_broker_registration_response *out = c->response;
    if (m->stage != RW_STAGE_REGISTERING) {
        /* The log was first, or the broker stops. */
    } else if (is_own_failure(&m->call)) {
        rw_uplink_fail(u, c->code, "cannot write the metadata log in %s: %s", u->config->log_dirs,
                       rw_code_text(c->code));
    } else if (c->code == RW_OK && out->error_code == RW_KERR_DUPLICATE_BROKER_REGISTRATION &&
               out->broker_epoch > 0 && out->broker_epoch != m->replaced_epoch) {
        m->replaced_epoch = out->broker_epoch;
        ask_again_in(u, 0);
        return;
    } else if (c->code == RW_OK && out->error_code) {
        rw_registration_refused(u, out->error_code);
    } else if (c->code == RW_OK) {
        m->epoch = out->broker_epoch;
        m->stage = RW_STAGE_CATCHING_UP;
    }
    ask_again_in(u, RETRY_US);
}

void rw_member_hurry(struct rw_uplink *u)
{
    struct rw_member *m = &u->member;
    m->is_hurried = m->is_asking;
    if (m->is_asking || m->has_failed || m->stage == RW_STAGE_LEFT || !u->follower.is_found)
        return;
    rw_timer_stop(u->zero->loop, &m->timer);
    m->is_asking = true;
    if (m->stage != RW_STAGE_REGISTERING) {
        send_heartbeat(u);
        return;
    }
    const struct rw_broker_registration_request *r = rw_registration_request(u);
    if (r)
        send_request(u, RW_API_BROKER_REGISTRATION, 4, r, registration_answered);
    else
        ask_again_in(u, RETRY_US);
}

static void next_request_due(struct rw_timer *t)
{
    rw_member_hurry(RW_CONTAINER(t, struct rw_uplink, member.timer));
}

void rw_link_join(struct rw_shard *zero,
                  void (*joined)(struct rw_shard *zero, int code, const struct rw_err *err))
{
    static const char *const purposes[RW_WIRES] = {"metadata", "heartbeats", "replicas", "admin"};
    struct rw_uplink *u = zero->broker->uplink;
    uint8_t random[16];
    zero->env->rand->fill(zero->env->rand, random, sizeof(random));
    u->member.incarnation = rw_uuid_v4(random);
    u->member.joined = joined;
    u->member.timer.fire = next_request_due;
    for (int i = 0; i < RW_WIRES && u->config->is_clustered; i++) {
        u->wires[i] = rw_peer_new_to_controller(zero, purposes[i]);
        if (!u->wires[i]) {
            rw_uplink_fail(u, RW_E_NOMEM, "out of memory");
            return;
        }
    }
    rw_follow_start(u);
}

bool rw_link_has_started(const struct rw_broker *b)
{
    return b->uplink && b->uplink->member.has_started;
}
