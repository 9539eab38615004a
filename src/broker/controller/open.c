/*
 * Opens the quorum, and makes a log this controller's own that an earlier version of Rollway or
 * Apache Kafka wrote. Runs before there are shards.
 */
#include "base/mem.h"
#include "broker/controller/controller_private.h"
#include "metalog/producer_floor.h"
#include "meta/takeover.h"

/* There a registration could stand for new leader epochs, which Kafka's replay does not know. */
static bool is_from_before_clusters(const struct rw_controller *c)
{
    for (size_t i = 0; i < c->image.n_brokers; i++)
        if (rw_uuid_is_zero(c->image.brokers[i].incarnation))
            return true;
    return false;
}

/* A mistake in the settings ends the start, with words; also of a node that does not lead. */
static int write_first_records(struct rw_controller *c, struct rw_err *ret_err)
{
    struct rw_quorum *q = &c->quorum;
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    rw_arena_init(&arena, 0);
    int rc = RW_OK;
    if (q->state.writer == RW_STATE_KAFKAS && rw_quorum_leads(q))
        rc = rw_decide_take_over(&c->image, q->self->node_id, &list);
    if (rc == RW_OK)
        rc = rw_controller_decide_first(c, &list, ret_err);
    if (rc == RW_OK && rw_quorum_leads(q))
        rc = rw_controller_write(c, &list);
    rw_arena_deinit(&arena);
    return rc;
}

/* After a recovery the other voters' disks are lost. They leave the in-sync sets first, or the
 * survivor's broker would leave those to them when it registers after its crash. */
static int fence_former_voters(struct rw_controller *c)
{
    const struct rw_raft_voters *former = &c->quorum.former;
    const struct rw_roster roster = {.meta = &c->image, .policy = &c->policy};
    int rc = former->n > 1 ? rw_controller_configure(c) : RW_OK;
    for (size_t i = 0; former->n > 1 && i < former->n && rc == RW_OK; i++) {
        const struct rw_meta_broker *b = rw_meta_broker(&c->image, former->items[i].key.id);
        struct rw_arena arena;
        struct rw_meta_records list = {.arena = &arena};
        if (!b || b->fenced || b->id == c->quorum.self->node_id)
            continue;
        rw_arena_init(&arena, 0);
        rc = rw_decide_fence(&roster, b->id, &list);
        if (rc == RW_OK)
            rc = rw_controller_write(c, &list);
        rw_arena_deinit(&arena);
    }
    return rc;
}

/* For a sole voter, whose log is committed when it is durable. */
static int convert_log(struct rw_controller *c, bool needs_snapshot)
{
    const struct rw_env *env = c->broker->env;
    struct rw_quorum *q = &c->quorum;
    const bool takes_over = q->state.writer == RW_STATE_KAFKAS;
    const int rc = takes_over || needs_snapshot ? rw_log_flush(q->store.log, NULL) : RW_OK;
    /* Without it, as on a full disk, this version reads the log as before. */
    if (rc == RW_OK && needs_snapshot)
        rw_upkeep_tell_snapshot(c,
                                rw_metalog_snapshot(&q->store, &c->image, rw_wall_ms(env->clock)));
    q->is_state_due = !takes_over && q->state.leader_epoch != q->raft.ballot.epoch;
    rw_quorum_note_state(q);
    /* Before this broker changes anything that the next start would judge as Kafka's. */
    return rc == RW_OK && takes_over ? rw_quorum_state_write(env, q->store.dir, &q->state) : rc;
}

static int prepare_log(struct rw_controller *c, struct rw_err *ret_err)
{
    const struct rw_metalog *m = &c->quorum.store;
    const bool needs_snapshot = is_from_before_clusters(c) || rw_upkeep_is_snapshot_due(c);
    struct rw_err why = {0};
    int rc = write_first_records(c, &why);
    if (rc == RW_OK)
        rc = fence_former_voters(c);
    if (rc == RW_OK && rw_quorum_leads(&c->quorum))
        rc = convert_log(c, needs_snapshot);
    c->upkeep.is_trim_due = rw_log_start(m->log) < m->snapshot;
    if (why.code)
        return rw_err_set(ret_err, rc, "%s", why.text);
    return rc ? rw_err_set(ret_err, rc, "cannot write the metadata log in %s: %s",
                           rw_config_broker(c->broker->config)->log_dirs, rw_code_text(rc))
              : RW_OK;
}

int rw_controller_open(struct rw_broker *b, struct rw_err *ret_err)
{
    struct rw_controller *c = rw_zalloc(sizeof(*c));
    if (!c)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    b->controller = c;
    c->broker = b;
    c->active_epoch = -1;
    rw_list_init(&c->waiting);
    rw_list_init(&c->moves.requests);
    rw_meta_init(&c->image);
    c->image.is_shared = rw_config_broker(b->config)->is_clustered;
    int rc = rw_quorum_open(&c->quorum, b, &rw_controller_hooks, ret_err);
    if (rc == RW_OK)
        rc = rw_producer_floor_read(b->env, rw_config_broker(b->config)->log_dirs,
                                    &c->producer_floor, ret_err);
    if (rc == RW_OK)
        rc = rw_restored_read(b->env, rw_config_broker(b->config)->log_dirs, &c->restored, ret_err);
    if (rc == RW_OK && !c->quorum.mending)
        rc = prepare_log(c, ret_err);
    if (rc)
        (void)rw_controller_close(b);
    return rc;
}

/* The image is a sole voter's only other copy of the metadata, and is about to be freed. */
static void repair_log(struct rw_controller *c)
{
    struct rw_quorum *q = &c->quorum;
    if (!c->shard || !rw_raft_is_alone(&q->raft) || q->failure.code || c->image.in_transaction)
        return;
    rw_quorum_scrub_now(q);
    if (!q->has_damage)
        return;
    int rc = rw_log_flush(q->store.log, NULL);
    if (rc == RW_OK)
        rc = rw_metalog_snapshot(&q->store, &c->image, rw_wall_ms(c->broker->env->clock));
    rw_upkeep_tell_snapshot(c, rc);
}

int rw_controller_close(struct rw_broker *b)
{
    struct rw_controller *c = b->controller;
    if (!c)
        return RW_OK;
    repair_log(c);
    int rc = rw_quorum_close(&c->quorum);
    rw_buf_deinit(&c->upkeep.snapshot.bytes);
    rw_sessions_deinit(&c->sessions);
    rw_config_free(c->overlay);
    rw_meta_deinit(&c->image);
    rw_free(c);
    b->controller = NULL;
    return rc;
}
