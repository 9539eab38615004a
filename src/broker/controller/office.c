/*
 * The controller takes office when its node is elected, and leaves it when that leads no more.
 *
 * The image is that of the log's end on every voter, so a new leader can decide at once; its
 * answers wait until its epoch is committed. When records are taken back, the image is made anew.
 */
#include "broker/controller/controller_private.h"
#include "broker/quorum/waiting.h"
#include "broker/metadata/view.h"
#include "meta/decide_security.h"
#include "meta/levels.h"
#include "meta/replay.h"

static struct rw_controller *controller_of(struct rw_quorum *q)
{
    return RW_CONTAINER(q, struct rw_controller, quorum);
}

static int apply_batches(struct rw_quorum *q, struct rw_slice batches, bool replace,
                         struct rw_err *ret_err)
{
    struct rw_controller *c = controller_of(q);
    if (replace) {
        rw_meta_deinit(&c->image);
        rw_meta_init(&c->image);
        c->image.is_shared = true;
        rw_buf_deinit(&c->upkeep.snapshot.bytes);
        c->upkeep.has_snapshot = c->upkeep.is_repair = false;
    }
    const int rc = rw_meta_replay_batches(&c->image, batches, NULL);
    return rc ? rw_meta_replay_explain(&c->image, rc, ret_err) : RW_OK;
}

int rw_controller_decide_first(const struct rw_controller *c, struct rw_meta_records *list,
                               struct rw_err *ret_err)
{
    const char *users = rw_config_broker(c->broker->config)->access.initial_users;
    struct rw_rand *rand = c->broker->env->rand;
    struct rw_uuid random;
    const bool is_aborted = list->n > 0 && list->items[0].type == RW_ABORT_TRANSACTION_RECORD;
    if (c->image.in_transaction && !is_aborted && !rw_meta_add(list, RW_ABORT_TRANSACTION_RECORD))
        return RW_E_NOMEM;
    const int rc = rw_decide_first_features(&c->image, list);
    if (rc || !users)
        return rc;
    rand->fill(rand, &random, sizeof(random));
    return rw_decide_first_users(&c->image, users, random, list, ret_err);
}

static void take_office(struct rw_controller *c)
{
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    rw_arena_init(&arena, 0);
    int rc = rw_controller_decide_first(c, &list, NULL);
    if (rc == RW_OK)
        rc = rw_restored_decide(c->restored, &c->image, &list);
    if (rc == RW_OK)
        rc = rw_controller_write(c, &list);
    rw_arena_deinit(&arena);
    if (rc == RW_E_FULL) /* it resigns */
        return;
    if (rc || rw_controller_configure(c) || rw_members_open(c)) {
        rw_quorum_fail(&c->quorum, RW_E_OFFLINE, "no memory is left for the controller");
        return;
    }
    c->active_epoch = c->quorum.raft.ballot.epoch;
    rw_members_start(c);
}

/* What it has decided may yet be committed by the next one, or be taken back. */
static void leave_office(struct rw_controller *c)
{
    rw_members_stop(c);
    rw_planned_moves_cancel(c);
    rw_sessions_deinit(&c->sessions);
    rw_reports_deinit(&c->reports);
    c->active_epoch = -1;
    rw_controller_answer_all(&c->waiting, RW_E_CLOSED);
    rw_quorum_cancel_confirmations(&c->quorum);
}

static void report_if_failed(struct rw_controller *c)
{
    const struct rw_err *failure = &c->quorum.failure;
    __typeof__(c->failed) failed = c->failed;
    if (!failed || !failure->code || c->is_stopping)
        return;
    c->failed = NULL;
    failed(c->shard, failure->code, failure);
}

/* Metrics are wanted most while the broker cannot join, and a scrape may have to log in. */
static void lend_rights(struct rw_controller *c)
{
    struct rw_shard *front = c->broker->front;
    const uint64_t changes = c->image.security_changes + 1;
    if (front != c->shard && !c->is_stopping && c->shard->view->broker_epoch < 0 &&
        c->rights_lent != changes && rw_view_lend_rights(front, &c->image) == RW_OK)
        c->rights_lent = changes;
}

static void quorum_changed(struct rw_quorum *q)
{
    struct rw_controller *c = controller_of(q);
    void (*stopped)(struct rw_shard *) = c->stopped;
    const bool leads = rw_quorum_leads(q) && !c->is_stopping;
    if (c->active_epoch >= 0 && (!leads || c->active_epoch != q->raft.ballot.epoch))
        leave_office(c);
    if (c->active_epoch < 0 && leads && !q->failure.code && !q->is_resign_due)
        take_office(c);
    if (rw_meta_level(&c->image) >= RW_LEVEL_TRUST)
        rw_quorum_pin_voters(q);
    rw_controller_review_waiting(c);
    rw_upkeep_go_on(c);
    rw_registry_go_on(c);
    rw_stall_watch(c);
    lend_rights(c);
    report_if_failed(c);
    if (stopped && rw_quorum_is_idle(q) && !q->is_pinned) {
        c->stopped = NULL;
        stopped(c->shard);
    }
}

static void broker_fetched(struct rw_quorum *q, int32_t id, int64_t offset)
{
    struct rw_session *session = rw_session_of(&controller_of(q)->sessions, id);
    if (session && session->has_offset < offset - 1) /* sooner than by its next heartbeat */
        session->has_offset = offset - 1;
}

const struct rw_quorum_hooks rw_controller_hooks = {apply_batches, quorum_changed, broker_fetched};

/* ---- start and stop ---- */

void rw_controller_start(struct rw_shard *zero)
{
    struct rw_controller *c = zero->broker->controller;
    c->shard = zero;
    zero->view->controller_image = &c->image;
    lend_rights(c);
    rw_quorum_start(&c->quorum, zero);
}

const struct rw_err *rw_controller_failure(const struct rw_shard *zero)
{
    return &zero->broker->controller->quorum.failure;
}

void rw_controller_report_failure(struct rw_shard *zero,
                                  void (*failed)(struct rw_shard *zero, int code,
                                                 const struct rw_err *err))
{
    zero->broker->controller->failed = failed;
    report_if_failed(zero->broker->controller);
}

const struct rw_meta *rw_controller_image(const struct rw_shard *zero)
{
    return &zero->broker->controller->image;
}

bool rw_controller_is_active(const struct rw_shard *zero)
{
    return zero->broker->controller && zero->broker->controller->active_epoch >= 0;
}

bool rw_controller_is_in_touch(const struct rw_shard *zero)
{
    return rw_raft_is_in_touch(&zero->broker->controller->quorum.raft, rw_shard_now_us(zero));
}

static void explain_leaderless(const struct rw_controller *c, struct rw_buf *reasons)
{
    rw_buf_add_str(reasons, "waiting for the quorum to have a leader: ");
    rw_quorum_explain_wait(&c->quorum, reasons);
}

void rw_controller_unready(const struct rw_shard *zero, struct rw_buf *reasons)
{
    const struct rw_controller *c = zero->broker->controller;
    if (rw_controller_failed(c))
        rw_buf_add_str(reasons, "the metadata log has failed\n");
    else if (c->quorum.mending)
        rw_buf_add_str(reasons, "the metadata log is damaged: waiting for another voter's copy. "
                                "Start the other voters; if none has it intact, see 'rollway "
                                "cluster quorum recover'\n");
    else if (c->quorum.raft.leader < 0 && (!zero->broker->uplink || reasons->n > 0))
        explain_leaderless(c, reasons); /* a broker that serves stays ready without a leader */
}

void rw_controller_end_waits(struct rw_shard *zero)
{
    struct rw_controller *c = zero->broker->controller;
    if (c->shard)
        rw_quorum_retire(&c->quorum);
}

void rw_controller_stop(struct rw_shard *zero, void (*stopped)(struct rw_shard *zero))
{
    struct rw_controller *c = zero->broker->controller;
    if (!c->shard) {
        stopped(zero);
        return;
    }
    c->is_stopping = true;
    c->stopped = stopped;
    rw_registry_stop(c);
    rw_seekers_stop(c);
    rw_quorum_stop(&c->quorum);
}
