/*
 * Reads the metadata log, begins this start's epoch, and makes a log this controller's own that an
 * earlier version of Rollway or Apache Kafka wrote. Runs before there are shards.
 */
#include <stdio.h>
#include "base/mem.h"
#include "broker/controller/controller_private.h"
#include "broker/partition/store.h"
#include "meta/decide_security.h"
#include "meta/levels.h"
#include "meta/replay.h"
#include "meta/takeover.h"

/* The controller's listener; a node without one names its first. */
static void find_endpoint(const struct rw_broker_config *b, struct rw_endpoint *ret_endpoint)
{
    size_t i = 0;
    while (i < b->n_listeners && b->listeners[i].kind != RW_LISTENER_CONTROLLER)
        i++;
    *ret_endpoint = b->advertised[i < b->n_listeners ? i : 0];
    for (size_t k = 0; k < b->n_voters; k++)
        if (b->voters[k].id == b->node_id) {
            (void)snprintf(ret_endpoint->host, sizeof(ret_endpoint->host), "%s", b->voters[k].host);
            ret_endpoint->port = b->voters[k].port;
        }
}

const struct rw_endpoint *rw_controller_endpoint(const struct rw_broker *b)
{
    return &b->controller->quorum.endpoint;
}

static int read_log(struct rw_controller *c, struct rw_err *ret_err)
{
    const struct rw_broker *b = c->broker;
    const struct rw_broker_config *config = rw_config_broker(b->config);
    struct rw_metalog *m = &c->quorum.store;
    struct rw_buf batches = {0};
    int rc = rw_metalog_open(m, b->env, config->log_dirs, b->store->was_clean, &batches);
    if (rc == RW_OK)
        rc = rw_quorum_state_read(b->env, m->dir, config->node_id, &c->state);
    if (rc)
        (void)rw_err_set(ret_err, rc, "cannot read the metadata log in %s: %s", config->log_dirs,
                         rw_code_text(rc));
    else if ((rc = rw_meta_replay_batches(&c->image, rw_slice(batches.p, batches.n), NULL)) !=
             RW_OK)
        (void)rw_meta_replay_explain(&c->image, rc, ret_err);
    rw_buf_deinit(&batches);
    return rc;
}

/* There a registration could stand for new leader epochs, which Kafka's replay does not know. */
static bool is_from_before_clusters(const struct rw_controller *c)
{
    for (size_t i = 0; i < c->image.n_brokers; i++)
        if (rw_uuid_is_zero(c->image.brokers[i].incarnation))
            return true;
    return false;
}

/* Nobody outside the process has seen this log, and a new epoch would cost each start four syncs.
 */
static bool keeps_epoch(const struct rw_controller *c)
{
    return !rw_config_broker(c->broker->config)->is_clustered && c->state.writer == RW_STATE_OURS &&
           c->state.leader_epoch == rw_log_latest_epoch(c->quorum.store.log);
}

static int decide_first_users(const struct rw_controller *c, struct rw_meta_records *list,
                              struct rw_err *ret_err)
{
    const char *users = rw_config_broker(c->broker->config)->access.initial_users;
    struct rw_rand *rand = c->broker->env->rand;
    struct rw_uuid random;
    if (!users)
        return RW_OK;
    rand->fill(rand, &random, sizeof(random));
    return rw_decide_first_users(&c->image, users, random, list, ret_err);
}

/* A mistake in them ends the start, with words. */
static int check_first_users(const struct rw_controller *c, struct rw_err *ret_err)
{
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    const int rc = decide_first_users(c, &(struct rw_meta_records){.arena = &arena}, ret_err);
    rw_arena_deinit(&arena);
    return rc;
}

static int write_first_records(struct rw_controller *c, int64_t now_ms)
{
    struct rw_metalog *m = &c->quorum.store;
    const int32_t node_id = c->quorum.self->node_id;
    struct rw_arena arena;
    struct rw_meta_records list = {.arena = &arena};
    rw_arena_init(&arena, 0);
    int rc = RW_OK;
    if (keeps_epoch(c))
        m->leader_epoch = c->state.leader_epoch;
    else
        rc = rw_metalog_begin_epoch(m, node_id, c->state.leader_epoch, now_ms);
    if (rc == RW_OK && c->state.writer == RW_STATE_KAFKAS)
        rc = rw_decide_take_over(&c->image, node_id, &list);
    if (rc == RW_OK)
        rc = rw_decide_first_features(&c->image, &list);
    if (rc == RW_OK)
        rc = decide_first_users(c, &list, NULL);
    if (rc == RW_OK && list.n > 0)
        rc = rw_metalog_append(m, &list, now_ms);
    if (rc == RW_OK && list.n > 0)
        rc = rw_meta_replay_batches(&c->image, m->batch, NULL);
    rw_arena_deinit(&arena);
    return rc;
}

static int begin_epoch(struct rw_controller *c)
{
    const struct rw_env *env = c->broker->env;
    struct rw_metalog *m = &c->quorum.store;
    const int64_t now_ms = rw_wall_ms(env->clock);
    const bool takes_over = c->state.writer == RW_STATE_KAFKAS;
    const bool needs_snapshot = is_from_before_clusters(c) || rw_upkeep_is_snapshot_due(c);
    int rc = write_first_records(c, now_ms);
    if (rc == RW_OK && (takes_over || needs_snapshot))
        rc = rw_log_flush(m->log, NULL);
    /* Without it, as on a full disk, this version reads the log as before. */
    if (rc == RW_OK && needs_snapshot)
        rw_upkeep_tell_snapshot(c, rw_metalog_snapshot(m, &c->image, now_ms));
    c->quorum.committed = rw_log_durable(m->log);
    c->upkeep.is_state_due = !takes_over && c->state.leader_epoch != m->leader_epoch;
    c->state.leader_epoch = m->leader_epoch;
    c->state.has_voters_record = m->quorum[1].n > 0;
    c->upkeep.is_trim_due = rw_log_start(m->log) < m->snapshot;
    /* Before this broker changes anything that the next start would judge as Kafka's. */
    return rc == RW_OK && takes_over ? rw_quorum_state_write(env, m->dir, &c->state) : rc;
}

int rw_controller_open(struct rw_broker *b, struct rw_err *ret_err)
{
    const struct rw_broker_config *config = rw_config_broker(b->config);
    struct rw_controller *c = rw_zalloc(sizeof(*c));
    if (!c)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    b->controller = c;
    c->broker = b;
    c->quorum.self = &b->store->identity;
    find_endpoint(config, &c->quorum.endpoint);
    rw_list_init(&c->waiting);
    rw_list_init(&c->polls);
    rw_meta_init(&c->image);
    c->image.is_shared = config->is_clustered;
    int rc = read_log(c, ret_err);
    if (rc == RW_OK)
        rc = check_first_users(c, ret_err);
    if (rc == RW_OK && (rc = begin_epoch(c)) != RW_OK)
        (void)rw_err_set(ret_err, rc, "cannot write the metadata log in %s: %s", config->log_dirs,
                         rw_code_text(rc));
    if (rc == RW_OK && (rw_controller_configure(c) || rw_members_open(c)))
        rc = rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    if (rc)
        (void)rw_controller_close(b);
    return rc;
}

int rw_controller_close(struct rw_broker *b)
{
    struct rw_controller *c = b->controller;
    if (!c)
        return RW_OK;
    int rc = rw_metalog_close(&c->quorum.store);
    rw_free(c->quorum.observers);
    rw_buf_deinit(&c->upkeep.snapshot.bytes);
    rw_sessions_deinit(&c->sessions);
    rw_config_free(c->overlay);
    rw_meta_deinit(&c->image);
    rw_free(c);
    b->controller = NULL;
    return rc;
}
