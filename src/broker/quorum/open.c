/*
 * Reads the metadata log and finds out who the voters are. Runs before there are shards.
 *
 * A Voters record in the log says it best. Without one they are those of controller.quorum.voters;
 * without those, a node that founds a cluster is its only voter, and any other only follows.
 * `cluster quorum recover` and `log restore` leave word in quorum-state that overrules all these.
 */
#include <ctype.h>
#include <stdio.h>
#include <strings.h>
#include "base/mem.h"
#include "broker/advertised_address.h"
#include "broker/partition/store.h"
#include "broker/quorum/quorum_private.h"

/* Beyond any that the lost voters may have reached, so that who followed them notices. */
enum { EPOCHS_SKIPPED = 1000 };

static struct rw_raft_voter voter_at(int32_t id, const char *listener, const char *host,
                                     int32_t port)
{
    struct rw_raft_voter v = {.key.id = id, .at.port = (uint16_t)port};
    (void)snprintf(v.at.listener, sizeof(v.at.listener), "%s", listener);
    (void)snprintf(v.at.host, sizeof(v.at.host), "%s", host);
    for (char *p = v.at.listener; *p; p++)
        *p = (char)toupper((unsigned char)*p);
    return v;
}

/* That by which this node calls the others, else the first controller's, else the first. */
static size_t main_listener(const struct rw_broker_config *b)
{
    size_t first = 0;
    for (size_t i = b->n_listeners; i-- > 0 && b->listeners[i].kind == RW_LISTENER_CONTROLLER;) {
        if (strcasecmp(b->listeners[i].name, b->to_controllers.name) == 0)
            return i;
        first = i;
    }
    return first;
}

static struct rw_raft_voter describe_self(const struct rw_quorum *q,
                                          const struct rw_broker_config *b)
{
    struct rw_advertised_address at;
    const size_t i = main_listener(b);
    if (!q->broker->addresses) /* rw_quorum_inspect() tells nobody */
        return (struct rw_raft_voter){.key = {b->node_id, q->self->directory_id}};
    rw_addresses_of(q->broker->addresses, (int)i, NULL, &at);
    struct rw_raft_voter self = voter_at(b->node_id, b->listeners[i].name, at.host, at.port);
    for (size_t k = 0; k < b->n_voters; k++)
        if (b->voters[k].id == b->node_id)
            self = voter_at(b->node_id, b->listeners[i].name, b->voters[k].host, b->voters[k].port);
    for (size_t k = 0; k < b->n_listeners && !self.also.host[0]; k++) {
        if (k == i || b->listeners[k].kind != RW_LISTENER_CONTROLLER)
            continue;
        rw_addresses_of(q->broker->addresses, (int)k, NULL, &at);
        /* The name by which the others know this node is better than a guess. */
        const char *host = rw_endpoint_is_any(&b->advertised[k]) ? self.at.host : at.host;
        self.also = voter_at(b->node_id, b->listeners[k].name, host, at.port).at;
    }
    self.key.directory = q->self->directory_id;
    return self;
}

static void read_settings(struct rw_quorum *q, const struct rw_broker_config *b,
                          struct rw_raft_settings *s, struct rw_raft_voters *voters)
{
    const struct rw_env *env = q->broker->env;
    *s = (struct rw_raft_settings){
        .self = describe_self(q, b),
        .fetch_timeout_us = b->quorum_fetch_timeout_ms * 1000,
        .election_timeout_us = b->quorum_election_timeout_ms * 1000,
        .founding_wait_us = b->quorum_founding_wait_ms < 0 ? -1 : b->quorum_founding_wait_ms * 1000,
        /* Less than for partitions, whose wait follows this one. */
        .restart_wait_us = b->recovery_wait_ms * 1000 / 3,
        /* A new epoch would cost each start four syncs. */
        .resumes = !b->is_clustered && q->state.writer == RW_STATE_OURS && !q->state.begins_alone};
    env->rand->fill(env->rand, &s->seed, sizeof(s->seed));
    voters->n = 0;
    for (size_t i = 0; i < b->n_voters && i < RW_RAFT_VOTERS_MAX; i++) {
        const struct rw_voter *v = &b->voters[i];
        struct rw_raft_voters *into = v->id >= 0 ? voters : &s->seeds;
        into->items[into->n++] = voter_at(v->id, s->self.at.listener, v->host, v->port);
    }
    const bool is_new = q->state.writer == RW_STATE_NONE && rw_log_end(q->store.log) == 0;
    if (is_new)
        q->state.has_joined = voters->n == 0 && !b->founds_cluster;
    if (voters->n == 0 && !q->state.has_joined) {
        voters->items[voters->n++] = s->self;
        voters->items[0].key.directory = (struct rw_uuid){0};
    }
    if (is_new)
        q->state.is_new = voters->n != 1;
}

/* Two majorities of different sets need have no voter in common. */
static int check_voters(struct rw_quorum *q, const struct rw_broker_config *b,
                        struct rw_err *ret_err)
{
    const struct rw_raft_outline *log = &q->raft.log;
    struct rw_quorum_state *state = &q->state;
    bool are_same = state->n_voters == log->voters.n;
    for (size_t i = 0; i < state->n_voters; i++)
        are_same &= rw_raft_voter_of(&log->voters, state->voters[i]) != NULL;
    if (state->n_voters == 0) /* a log without quorum-state is a single node's */
        are_same = state->has_joined || rw_log_end(q->store.log) == 0 || log->voters.n == 1;
    if (!are_same && log->voters_end < 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "%s belongs to a quorum of other voters (%zu) than the settings name now "
                          "(%zu): set controller.quorum.voters as it was, and change voters with "
                          "'rollway cluster quorum add' and 'remove'",
                          b->log_dirs, state->n_voters ? state->n_voters : 1, log->voters.n);
    if (!b->is_clustered && !rw_raft_is_alone(&q->raft))
        return rw_err_set(ret_err, RW_E_INVAL,
                          "%s belongs to a cluster with other controllers: this node needs "
                          "process.roles and its listener of controller.listener.names",
                          b->log_dirs);
    for (size_t i = 0; log->voters_end < 0 && i < log->voters.n; i++) {
        state->voters[i] = log->voters.items[i].key.id;
        state->n_voters = log->voters.n;
    }
    return RW_OK;
}

/* As if it had been formatted so: its first batch as the leader then has these voters. A single
 * node whose log names no voters needs none. */
static void begin_alone(struct rw_quorum *q, const struct rw_broker_config *b,
                        struct rw_raft_ballot *ballot, struct rw_raft_outline *log)
{
    struct rw_quorum_state *state = &q->state;
    state->n_voters = 0;
    state->committed = 0;
    state->is_new = state->has_joined = false;
    q->former = log->voters;
    log->voters = log->previous = (struct rw_raft_voters){1, {q->raft.settings.self}};
    if (!b->is_clustered && log->voters_end < 0)
        return;
    log->voters_end = log->previous_end = 0;
    if (ballot->epoch < INT32_MAX - 2 * EPOCHS_SKIPPED)
        ballot->epoch += EPOCHS_SKIPPED;
}

/* A voter saves an epoch before it takes a record of it, unless it is alone. No checksum covers a
 * batch's epoch, and one that is too high would win every election. */
static bool may_have_wrong_epoch(const struct rw_quorum *q, const struct rw_raft_outline *log)
{
    const bool is_unsaved = q->state.writer == RW_STATE_OURS &&
                            q->state.leader_id == RW_RAFT_NOBODY &&
                            rw_raft_outline_last(log).epoch > q->state.leader_epoch;
    return log->voters.n > 2 && (is_unsaved || rw_log_is_suspect(q->store.log));
}

static int make_machine(struct rw_quorum *q, const struct rw_broker_config *b,
                        struct rw_slice batches)
{
    struct rw_raft_ballot ballot = {q->state.leader_epoch, q->state.vote};
    struct rw_raft_settings settings;
    struct rw_raft_voters voters;
    struct rw_raft_outline log;
    read_settings(q, b, &settings, &voters);
    q->raft.settings = settings;
    if (q->state.writer != RW_STATE_NONE && q->state.leader_id == b->node_id)
        ballot.vote = settings.self.key;
    int rc = rw_raft_outline_init(&log, &voters);
    if (rc == RW_OK)
        rc = rw_quorum_outline(q, batches, &log);
    if (log.voters_end == 0) /* kafka-storage has made it a founder */
        q->state.is_new = false;
    /* A directory that Kafka had alone may have got another id since. */
    if (rc == RW_OK && log.voters.n == 1 && log.voters.items[0].key.id == b->node_id &&
        !q->state.has_joined && !q->state.is_new)
        log.voters.items[0].key.directory = (struct rw_uuid){0};
    if (rc == RW_OK && q->state.begins_alone)
        begin_alone(q, b, &ballot, &log);
    if (rc == RW_OK) {
        const bool is_new = q->state.is_new || may_have_wrong_epoch(q, &log);
        rw_raft_init(&q->raft, &settings, ballot, &log);
        rw_raft_recall(&q->raft, is_new, q->state.committed);
        rw_quorum_note_founding(q);
    }
    rw_raft_outline_deinit(&log);
    q->store.leader_epoch = q->raft.ballot.epoch;
    return rc;
}

/* Without a store, the directory is only looked at. */
static int read_log(struct rw_quorum *q, const struct rw_broker_config *b, struct rw_err *ret_err)
{
    const struct rw_env *env = q->broker->env;
    const struct rw_store *store = q->broker->store;
    struct rw_buf batches = {0};
    const struct rw_log_open_args how = {.clean = store && store->was_clean,
                                         .is_replica = b->is_clustered};
    int rc = store ? rw_metalog_open(&q->store, env, b->log_dirs, how, &batches)
                   : rw_metalog_inspect(&q->store, env, b->log_dirs, &batches);
    if (rc == RW_OK && !q->store.log) { /* the start begins it */
        rw_buf_deinit(&batches);
        return RW_OK;
    }
    if (rc == RW_OK)
        rc = rw_quorum_state_read(env, q->store.dir, b->node_id, &q->state);
    if (rc == RW_OK)
        rc = make_machine(q, b, rw_slice(batches.p, batches.n));
    if (rc)
        (void)rw_err_set(ret_err, rc, "cannot read the metadata log in %s: %s", b->log_dirs,
                         rw_code_text(rc));
    else
        rc = q->hooks->apply(q, rw_slice(batches.p, batches.n), false, ret_err);
    rw_buf_deinit(&batches);
    return rc;
}

/* It needs nobody's vote. */
static int lead_alone(struct rw_quorum *q)
{
    rw_quorum_step(q, (struct rw_raft_event){.kind = RW_RAFT_TICK});
    while (q->n_done < q->out.n) {
        const struct rw_raft_action a = q->out.actions[q->n_done++];
        (void)rw_quorum_store(q, &a);
    }
    return rw_quorum_leads(q) ? RW_OK : q->work.code ? q->work.code : RW_E_RANGE;
}

/* For may_have_wrong_epoch() at the next start. Without room for it, the next epoch writes it. */
static void replace_lost_state(struct rw_quorum *q)
{
    if (q->state.writer != RW_STATE_NONE || q->raft.log.voters.n < 2 || rw_raft_end(&q->raft) == 0)
        return;
    rw_quorum_note_state(q);
    const int rc = rw_quorum_state_write(q->broker->env, q->store.dir, &q->state);
    rw_diag(q->broker->env->diag, RW_WARN, "quorum", "quorum-state was missing; writing a new one",
            rw_kv_code("result", rc));
}

/* What the next start would judge differently must be on disk before anything else is. */
static int settle_state(struct rw_quorum *q)
{
    const struct rw_env *env = q->broker->env;
    const bool is_short = q->raft.is_new && !q->state.is_new;
    if (!is_short && !q->state.begins_alone) {
        replace_lost_state(q);
        return RW_OK;
    }
    rw_diag(env->diag, RW_WARN, "quorum",
            is_short ? "the metadata log has lost committed records: this node has no vote until "
                       "it has copied them from a leader"
                     : "this node begins the quorum anew as its only voter: start the others with "
                       "empty folders, and run 'rollway cluster grow'",
            rw_kv_int("log_end", rw_raft_end(&q->raft)));
    const int rc = rw_log_flush(q->store.log, NULL);
    q->state.begins_alone = false;
    rw_quorum_note_state(q);
    return rc ? rc : rw_quorum_state_write(env, q->store.dir, &q->state);
}

int rw_quorum_open(struct rw_quorum *q, struct rw_broker *b, const struct rw_quorum_hooks *hooks,
                   struct rw_err *ret_err)
{
    const struct rw_broker_config *config = rw_config_broker(b->config);
    q->broker = b;
    q->hooks = hooks;
    q->self = &b->store->identity;
    q->told_epoch = -1;
    rw_list_init(&q->asks);
    rw_list_init(&q->held);
    rw_list_init(&q->replies);
    rw_list_init(&q->calls);
    int rc = read_log(q, config, ret_err);
    if (rc == RW_OK)
        rc = check_voters(q, config, ret_err);
    if (rc)
        return rc;
    if (rw_raft_is_alone(&q->raft))
        rc = lead_alone(q);
    if (rc || (rc = settle_state(q)) != RW_OK)
        (void)rw_err_set(ret_err, rc, "cannot write the metadata log in %s: %s", config->log_dirs,
                         rw_code_text(rc));
    return rc;
}

int rw_quorum_inspect(struct rw_quorum *q, struct rw_broker *b,
                      const struct rw_log_dir_identity *self, const struct rw_quorum_hooks *hooks,
                      struct rw_err *ret_err)
{
    const struct rw_broker_config *config = rw_config_broker(b->config);
    q->broker = b;
    q->hooks = hooks;
    q->self = self;
    int rc = read_log(q, config, ret_err);
    if (rc == RW_OK && q->store.log)
        rc = check_voters(q, config, ret_err);
    (void)rw_quorum_close(q); /* read-only: nothing to lose */
    return rc;
}

int rw_quorum_close(struct rw_quorum *q)
{
    rw_raft_deinit(&q->raft);
    rw_free(q->fetchers);
    rw_buf_deinit(&q->download);
    rw_buf_deinit(&q->work.batches);
    return rw_metalog_close(&q->store);
}
