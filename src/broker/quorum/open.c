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
#include "metalog/stored_log.h"
#include "log/state/damage.h"
#include "log/format/path.h"
#include "quorum/stored.h"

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
    const bool is_new =
        q->state.writer == RW_STATE_NONE && q->store.log && rw_log_end(q->store.log) == 0;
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
        are_same = state->has_joined || state->is_damaged || rw_log_end(q->store.log) == 0 ||
                   log->voters.n == 1;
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

/* A voter saves an epoch before it takes a record of it, unless it is alone. An epoch that nothing
 * confirms may be corrupt, and one that is too high would win every election. */
static bool may_have_wrong_epoch(const struct rw_quorum *q, const struct rw_raft_outline *log)
{
    const bool is_unsaved = q->state.writer == RW_STATE_OURS &&
                            q->state.leader_id == RW_RAFT_NOBODY &&
                            rw_raft_outline_last(log).epoch > q->state.leader_epoch;
    return log->voters.n > 2 && (is_unsaved || rw_log_has_adopted(q->store.log));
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
        const bool is_new = q->state.is_new || may_have_wrong_epoch(q, &log) ||
                            (q->state.is_damaged && log.voters.n > 2); /* its vote is lost */
        rw_raft_init(&q->raft, &settings, ballot, &log);
        rw_raft_recall(&q->raft, is_new, q->state.committed);
        rw_quorum_note_founding(q);
    }
    rw_raft_outline_deinit(&log);
    q->store.leader_epoch = q->raft.ballot.epoch;
    return rc;
}

/* ---- a damaged log ---- */

static void find_last_voters(struct rw_slice rest, const char *listener,
                             struct rw_raft_voters *voters)
{
    struct rw_raft_voters named;
    struct rw_batch b;
    while (rest.n > 0 && rw_batch_decode(rest.p, rest.n, &b) == RW_OK) {
        const struct rw_slice batch = rw_slice(rest.p, rw_batch_size(&b));
        if (rw_batch_is_control(&b) && rw_quorum_read_voters(batch, listener, &named) == RW_OK)
            *voters = named;
        rest = rw_slice(rest.p + batch.n, rest.n - batch.n);
    }
}

static int refuse_damage(const struct rw_broker_config *b, const struct rw_remains *found,
                         struct rw_err *ret_err)
{
    struct rw_gap gap = {0};
    (void)rw_remains_find_gap(found, 0, &gap);
    return rw_err_set(ret_err, RW_E_CORRUPT,
                      "the metadata log is damaged: offsets %lld to %lld were synced and cannot be "
                      "read, and no other voter has them. Nothing was changed. Check the disk, "
                      "then run 'rollway cluster quorum recover %s', which keeps the topics' "
                      "records",
                      (long long)gap.from, (long long)gap.below - 1, b->log_dirs);
}

static int sync_mark(const struct rw_quorum *q, const struct rw_broker_config *b)
{
    struct rw_path dir;
    const int rc = rw_path_join(&dir, b->log_dirs, RW_METALOG_NAME, NULL);
    return rc || !q->state.has_synced
               ? rc
               : rw_quorum_state_mark(q->broker->env, dir.s, q->state.synced, true);
}

/* Until the log is whole the machine only knows the voters, and tells that it has no vote. */
static int begin_mending(struct rw_quorum *q, const struct rw_broker_config *b,
                         struct rw_remains *found, struct rw_err *ret_err)
{
    struct rw_quorum_state *state = &q->state;
    struct rw_raft_settings settings;
    struct rw_raft_voters voters;
    struct rw_raft_outline log;
    read_settings(q, b, &settings, &voters);
    const char *listener = settings.self.at.listener;
    find_last_voters(rw_slice(found->snapshot_bytes.p, found->snapshot_bytes.n), listener, &voters);
    find_last_voters(rw_slice(found->batches.p, found->batches.n), listener, &voters);
    /* Only a sole voter stores itself as the leader. */
    const bool was_alone = state->writer == RW_STATE_OURS
                               ? state->leader_id == b->node_id
                               : voters.n == 1 && voters.items[0].key.id == b->node_id;
    if (!b->is_clustered || was_alone || state->begins_alone)
        return refuse_damage(b, found, ret_err);
    if (!q->broker->store)
        return RW_OK;
    if (found->corrected_epochs > 0)
        rw_diag(q->broker->env->diag, RW_WARN, "quorum",
                "the repair of the metadata log corrects corrupt leader epochs",
                rw_kv_int("batches", found->corrected_epochs));
    /* A power cut must not make the damage look like a torn end. */
    int rc = sync_mark(q, b);
    if (rc)
        return rw_err_set(ret_err, rc, "cannot write the metadata log in %s: %s", b->log_dirs,
                          rw_code_text(rc));
    if (state->writer != RW_STATE_OURS && state->leader_id == b->node_id)
        state->vote = settings.self.key;
    state->is_new |= state->writer == RW_STATE_NONE && voters.n > 2; /* its vote is lost */
    state->leader_id = RW_RAFT_NOBODY;
    rc = rw_raft_outline_init(&log, &voters);
    if (rc == RW_OK) {
        rw_raft_init(&q->raft, &settings, (struct rw_raft_ballot){state->leader_epoch, state->vote},
                     &log);
        rw_raft_recall(&q->raft, true, 0);
        rc = rw_mend_begin(q, found);
    }
    return rc ? rw_err_set(ret_err, rc, "out of memory") : RW_OK;
}

/* ---- the log ---- */

static int examine(struct rw_quorum *q, const struct rw_broker_config *b, struct rw_remains *found)
{
    const struct rw_env *env = q->broker->env;
    const struct rw_store *store = q->broker->store;
    const struct rw_examination how = {.state = &q->state, .was_clean = store && store->was_clean};
    struct rw_path dir;
    int rc = store ? rw_stored_log_settle(env, b->log_dirs) : RW_OK;
    if (rc == RW_OK)
        rc = rw_path_join(&dir, b->log_dirs, RW_METALOG_NAME, NULL);
    if (rc == RW_OK)
        rc = rw_quorum_state_read(env, dir.s, b->node_id, &q->state);
    if (rc && rc != RW_E_CORRUPT) /* kafka_takeover.c has judged that one */
        return rc;
    if (q->state.is_damaged)
        rw_diag(env->diag, RW_ERROR, "quorum", "quorum-state is damaged, and is not used",
                rw_kv_str("dir", dir.s));
    return rw_stored_log_examine(env, b->log_dirs, how, found);
}

/* Damage to what is no longer needed, as to records below the snapshot, may still bar the way to
 * the others. Then the log is written anew. */
static int open_store(struct rw_quorum *q, const struct rw_broker_config *b,
                      const struct rw_remains *whole, struct rw_buf *batches)
{
    const struct rw_env *env = q->broker->env;
    const int64_t synced = whole->n > 0 ? whole->synced.end : 0;
    struct rw_log_open_args how = {.clean = q->broker->store->was_clean,
                                   .is_replica = b->is_clustered,
                                   .recovery_point = synced,
                                   .synced = synced};
    int rc = rw_metalog_open(&q->store, env, b->log_dirs, how, batches);
    if (rc == RW_OK && rw_log_end(q->store.log) < whole->synced.end)
        rc = RW_E_CORRUPT;
    if (rc != RW_E_CORRUPT || q->state.writer != RW_STATE_OURS)
        return rc;
    (void)rw_metalog_close(&q->store); /* all of it is in memory */
    rw_buf_clear(batches);
    how.clean = false;
    rc = rw_stored_log_replace(env, b->log_dirs, whole, q->state, false);
    return rc ? rc : rw_metalog_open(&q->store, env, b->log_dirs, how, batches);
}

static int take_batches(struct rw_quorum *q, const struct rw_broker_config *b,
                        struct rw_slice batches, struct rw_err *ret_err)
{
    int rc = make_machine(q, b, batches);
    if (rc)
        return rw_err_set(ret_err, rc, "cannot read the metadata log in %s: %s", b->log_dirs,
                          rw_code_text(rc));
    rc = q->hooks->apply(q, batches, false, ret_err);
    return rc ? rc : check_voters(q, b, ret_err);
}

/* Without a store, the directory is only looked at. The log stays closed if it is damaged, or if
 * the start is yet to begin it. */
static int read_log(struct rw_quorum *q, const struct rw_broker_config *b, struct rw_err *ret_err)
{
    struct rw_remains found = {0};
    struct rw_buf batches = {0};
    int rc = examine(q, b, &found);
    const bool is_whole = rw_remains_are_whole(&found);
    if (rc == RW_OK && is_whole)
        rc = q->broker->store
                 ? open_store(q, b, &found, &batches)
                 : rw_metalog_inspect(&q->store, q->broker->env, b->log_dirs, &batches);
    if (rc)
        (void)rw_err_set(ret_err, rc, "cannot read the metadata log in %s: %s", b->log_dirs,
                         rw_code_text(rc));
    else if (!is_whole)
        rc = begin_mending(q, b, &found, ret_err);
    else if (q->store.log)
        rc = take_batches(q, b, rw_slice(batches.p, batches.n), ret_err);
    rw_remains_deinit(&found);
    rw_buf_deinit(&batches);
    return rc;
}

int rw_quorum_take_up(struct rw_quorum *q, struct rw_slice batches, struct rw_err *ret_err)
{
    rw_raft_deinit(&q->raft);
    q->state.writer = RW_STATE_OURS;
    q->is_state_due = true;
    return take_batches(q, rw_config_broker(q->broker->config), batches, ret_err);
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
    struct rw_quorum_state state = q->state;
    state.synced = rw_raft_outline_mark_at(&q->raft.log, q->raft.durable);
    const int rc = rw_quorum_state_write(q->broker->env, q->store.dir, &state);
    rw_diag(q->broker->env->diag, RW_WARN, "quorum", "quorum-state was missing; writing a new one",
            rw_kv_code("result", rc));
}

/* What the next start would judge differently must be on disk before anything else is. */
static int settle_state(struct rw_quorum *q)
{
    const struct rw_env *env = q->broker->env;
    const bool is_short = rw_raft_must_store_at_start(&q->raft, q->state.is_new);
    if (!is_short && !q->state.begins_alone) {
        replace_lost_state(q);
        return RW_OK;
    }
    if (is_short || q->former.n > 1)
        rw_diag(env->diag, RW_WARN, "quorum",
                is_short
                    ? "the metadata log has lost committed records: this node has no vote until "
                      "it has copied them from a leader"
                    : "this node begins the quorum anew as its only voter: start the others "
                      "without their old metadata logs, and run 'rollway cluster grow'",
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
    rw_list_init(&q->confirm.current);
    rw_list_init(&q->confirm.next);
    rw_list_init(&q->replies);
    rw_list_init(&q->calls);
    int rc = read_log(q, config, ret_err);
    if (rc || q->mending)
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
    const int rc = read_log(q, config, ret_err);
    (void)rw_quorum_close(q); /* read-only: nothing to lose */
    return rc;
}

int rw_quorum_close(struct rw_quorum *q)
{
    rw_raft_deinit(&q->raft);
    rw_mend_free(q);
    rw_free(q->fetchers);
    rw_buf_deinit(&q->download);
    rw_buf_deinit(&q->work.batches);
    return rw_metalog_close(&q->store);
}
