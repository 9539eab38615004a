/*
 * Runs metadata changes: decide on shard 0, make the records durable, then apply them on each shard
 * in turn (the "tour").
 *
 * Invariants: a change is applied nowhere before its records are durable; all shards apply the same
 * batches in the same order; at most one change is between decide and the end of its tour. When the
 * metadata log fails, changes are refused from then on; what is there stays readable.
 */
#include "broker/controller/tour.h"

#include <stdlib.h>
#include "base/assert.h"
#include "base/mem.h"
#include "broker/connection/conn.h"
#include "broker/partition/store.h"
#include "meta/kafka_only_records.h"
#include "meta/replay.h"
#include "meta/takeover.h"

static bool is_configured(const struct rw_meta_delta *delta)
{
    for (size_t i = 0; i < delta->n; i++)
        if (delta->changes[i].kind == RW_META_BROKERS_CONFIGURED)
            return true;
    return false;
}

int rw_tour_start_shard(struct rw_shard *s, struct rw_tour *c)
{
    struct rw_view *v = rw_alloc(sizeof(*v));
    if (!v)
        return RW_E_NOMEM;
    rw_view_init(v);
    s->view = v;
    int rc = rw_view_apply_batches(v, rw_slice(c->boot.p, c->boot.n), NULL);
    if (s->index != 0 || !c->leftovers) /* else open deleted what was left of them */
        rw_meta_forget_removed(&v->meta, 0);
    if (s->index != 0) /* which makes no snapshots */
        rw_meta_forget_kept(&v->meta);
    if (atomic_fetch_sub(&c->shards_to_start, 1) == 1)
        rw_buf_deinit(&c->boot);
    return rc == RW_OK && v->meta.n_broker_configs > 0 ? rw_view_configure(s) : rc;
}

/* ---- the tour ---- */

static void change_decide_next(struct rw_tour *c);
static bool snapshot_begin(struct rw_tour *c);

static struct rw_tour *controller_of(const struct rw_shard *s)
{
    return s->broker->tour;
}

static void answer_back(struct rw_shard *self, struct rw_msg *m)
{
    (void)self;
    struct rw_change *change = RW_CONTAINER(m, struct rw_change, msg);
    change->done(change);
}

static void change_answer(struct rw_tour *c, int code)
{
    struct rw_change *change = c->current;
    c->current = NULL;
    change->code = code;
    change->msg.run = answer_back;
    rw_shard_send(change->origin, &change->msg);
}

static void tour_end(struct rw_shard *self, struct rw_msg *m)
{
    struct rw_tour *c = RW_CONTAINER(m, struct rw_tour, tour);
    struct rw_store *n = c->broker->store;
    /* Directories that could not be deleted are tried again at the next start. */
    if (atomic_load(&n->undeleted) == c->undeleted)
        rw_meta_forget_removed(&self->view->meta, c->removed);
    change_answer(c, RW_OK);
    if (!snapshot_begin(c))
        change_decide_next(c);
}

static void tour_visit(struct rw_shard *self, struct rw_msg *m);

static void tour_next(struct rw_batch_gone *gone)
{
    struct rw_tour *c = RW_CONTAINER(gone, struct rw_tour, gone);
    struct rw_broker *b = c->broker;
    bool last = ++c->at == b->n_shards;
    c->tour.run = last ? tour_end : tour_visit;
    rw_shard_send(b->shards[last ? 0 : c->at], &c->tour);
}

static void tour_visit(struct rw_shard *self, struct rw_msg *m)
{
    struct rw_tour *c = RW_CONTAINER(m, struct rw_tour, tour);
    struct rw_meta_delta delta = {0};
    if (self->index == 0) {
        struct rw_store *n = c->broker->store;
        c->removed = self->view->meta.n_removed;
        c->undeleted = atomic_load(&n->undeleted);
    }
    int rc = rw_view_apply_batches(self->view, c->store.batch, &delta);
    if (rc == RW_OK && is_configured(&delta))
        rc = rw_view_configure(self);
    c->gone.done = tour_next;
    int rc2 = c->changed(self, &delta, &c->gone);
    rw_meta_delta_deinit(&delta);
    if (self->index != 0) /* shard 0 keeps them for the snapshot */
        rw_meta_forget_removed(&self->view->meta, 0);
    /* Committed records that can not be applied leave a shard with a wrong image: better no
     * broker. */
    RW_ASSERT(rc == RW_OK && rc2 == RW_OK);
}

/* ---- commit ---- */

static void change_committed(struct rw_flusher *f, int code, int64_t durable)
{
    struct rw_tour *c = RW_CONTAINER(f, struct rw_tour, flusher);
    (void)durable;
    if (!c->current)
        return;
    if (code) {
        c->code = code;
        rw_diag(c->broker->env->diag, RW_ERROR, "metadata",
                "the metadata log failed; changes are refused from now on",
                rw_kv_code("error", code));
        change_answer(c, code);
        change_decide_next(c);
        return;
    }
    c->at = 0;
    c->tour.run = tour_visit;
    rw_shard_send(c->broker->shards[0], &c->tour);
}

static void not_stored(struct rw_tour *c, int code)
{
    rw_diag(c->broker->env->diag, RW_WARN, "metadata", "a change could not be stored",
            rw_kv_code("error", code));
    if (rw_log_state(c->store.log))
        c->code = code;
    else if (code == RW_E_FULL)
        rw_partitions_found_full(c->broker->shards[0]);
}

static void change_decide_next(struct rw_tour *c)
{
    struct rw_shard *s = c->broker->shards[0];
    while (!c->current && !c->busy && !rw_list_empty(&c->queue)) {
        c->current = RW_CONTAINER(rw_list_pop(&c->queue), struct rw_change, link);
        struct rw_change *change = c->current;
        int64_t now_ms = rw_shard_wall_ms(s);
        int rc = c->code ? c->code : change->decide(change, &s->view->meta, &c->policy);
        if (rc == RW_OK && change->list.n > 0) {
            rc = rw_metalog_append(&c->store, &change->list, now_ms);
            if (rc == RW_OK) {
                rw_flusher_request(&c->flusher);
                return;
            }
            not_stored(c, rc);
        }
        change_answer(c, rc);
    }
}

static void change_enqueue(struct rw_shard *self, struct rw_msg *m)
{
    struct rw_tour *c = controller_of(self);
    rw_list_push(&c->queue, &RW_CONTAINER(m, struct rw_change, msg)->link);
    if (!c->flusher.shard)
        rw_flusher_init(&c->flusher, self, c->store.log, change_committed);
    change_decide_next(c);
}

void rw_metadata_submit(struct rw_shard *s, struct rw_change *change)
{
    change->origin = s;
    change->code = RW_OK;
    change->msg.run = change_enqueue;
    rw_shard_send(s->broker->shards[0], &change->msg);
}

/* ---- what decisions may know of the configuration ---- */

static struct rw_uuid new_id(void *arg)
{
    const struct rw_tour *c = arg;
    uint8_t random[16];
    c->broker->env->rand->fill(c->broker->env->rand, random, sizeof(random));
    return rw_uuid_v4(random);
}

static struct rw_str unknown_key(enum rw_config_scope scope, struct rw_str name,
                                 struct rw_arena *arena)
{
    static const char *const scopes[] = {"broker", "topic", "group"};
    const char *near = rw_config_nearest(scope, name);
    return rw_str(rw_arena_printf(arena, "Unknown %s config name: %.*s%s%s%s", scopes[scope],
                                  name.n > 100 ? 100 : (int)name.n, name.p,
                                  near ? "; did you mean " : "", near ? near : "",
                                  near ? "?" : ""));
}

static enum rw_config_scope scope_of(enum rw_meta_setting kind)
{
    if (kind == RW_META_GROUP_SETTING)
        return RW_SCOPE_GROUP;
    return kind == RW_META_TOPIC_SETTING ? RW_SCOPE_TOPIC : RW_SCOPE_BROKER;
}

/* Apache Kafka 4 ends at its start when a topic has smaller segments, and may get the directory
 * back. */
static int check_for_kafka(const struct rw_tour *c, const struct rw_config_key *key,
                           const char *value, struct rw_err *ret_err)
{
    const long long least = 1 << 20;
    if (c->broker->shards[0]->view->meta.n_features == 0 ||
        strcmp(key->name, "segment.bytes") != 0 || strtoll(value, NULL, 10) >= least)
        return RW_OK;
    return rw_err_set(ret_err, RW_E_INVAL,
                      "Invalid value %s for segment.bytes: at least %lld here, since this data "
                      "directory was Apache Kafka's, which does not start again with less",
                      value, least);
}

static int check_value(void *arg, enum rw_meta_setting kind, struct rw_str name,
                       struct rw_str value, struct rw_arena *arena, struct rw_str *ret_value,
                       struct rw_str *ret_why)
{
    const struct rw_config_key *key = rw_config_find(scope_of(kind), name);
    bool foreign = !key && kind == RW_META_BROKER_SETTING;
    if (foreign)
        key = rw_config_of_listener(name);
    if (foreign && !key && rw_config_is_plugins(name)) {
        *ret_value = value; /* whatever it means */
        return RW_OK;
    }
    if (!key) {
        *ret_why = unknown_key(scope_of(kind), name, arena);
        return RW_E_INVAL;
    }
    if (kind == RW_META_BROKER_SETTING && !foreign && !(key->flags & RW_CONFIG_DYNAMIC)) {
        *ret_why =
            rw_str(rw_arena_printf(arena,
                                   "Cannot update %s dynamically: it is read when the broker "
                                   "starts, from its configuration file",
                                   key->name));
        return RW_E_INVAL;
    }
    struct rw_buf text;
    struct rw_err err;
    rw_buf_init(&text);
    int rc = rw_config_canonical(key, value, &text, &err);
    if (rc == RW_OK && kind == RW_META_TOPIC_SETTING)
        rc = check_for_kafka(arg, key, rw_buf_cstr(&text), &err);
    if (rc == RW_OK &&
        text.n > INT16_MAX) /* appending makes values longer than a request can say */
        rc = rw_err_set(&err, RW_E_INVAL, "%s: a value is at most %d bytes long", key->name,
                        INT16_MAX);
    *(rc ? ret_why : ret_value) = rw_arena_str(arena, rc ? err.text : rw_buf_cstr(&text));
    rw_buf_deinit(&text);
    return rc == RW_OK && ret_value->n < 0 ? RW_E_NOMEM : rc;
}

static int check_all(void *arg, enum rw_meta_setting kind, const struct rw_pair *own, size_t n_own,
                     struct rw_arena *arena, struct rw_str *ret_why)
{
    const struct rw_tour *c = arg;
    const struct rw_shard *zero = c->broker->shards[0];
    struct rw_err err;
    int rc = kind == RW_META_TOPIC_SETTING ? rw_topic_config_check(zero->config, own, n_own, &err)
             : kind == RW_META_GROUP_SETTING
                 ? rw_group_config_check(zero->config, own, n_own, &err)
                 : rw_config_overlay_check(c->broker->config, own, n_own, &err);
    if (rc)
        *ret_why = rw_arena_str(arena, err.text);
    return rc;
}

static bool is_list(void *arg, enum rw_meta_setting kind, struct rw_str name,
                    struct rw_str *ret_value)
{
    const struct rw_tour *c = arg;
    enum rw_config_source source;
    const struct rw_config_key *key = rw_config_find(scope_of(kind), name);
    if (!key || key->type != RW_CONFIG_LIST)
        return false;
    *ret_value =
        rw_str(kind == RW_META_TOPIC_SETTING ? key->fallback
                                             : rw_config_value(c->broker->config, key, &source));
    return true;
}

static void init_policy(struct rw_tour *c)
{
    const struct rw_broker_config *b = rw_config_broker(c->broker->config);
    c->policy = (struct rw_meta_policy){
        .default_partitions = b->num_partitions,
        .default_replication = (int16_t)b->default_replication_factor,
        .request_partitions_max = (int32_t)b->topic_partitions_max,
        .partitions_max = (size_t)b->partitions_max,
        .delete_enabled = b->delete_topics,
        .node_id = b->node_id,
        .is_broker = true,
        .arg = c,
        .new_id = new_id,
        .check_value = check_value,
        .check_all = check_all,
        .is_list = is_list,
    };
}

/* ---- snapshots ---- */

static bool snapshot_due(const struct rw_tour *c)
{
    const struct rw_broker_config *b = rw_config_broker(c->broker->config);
    return c->store.since >= (uint64_t)b->metadata_snapshot_bytes;
}

static void log_snapshot_result(const struct rw_tour *c, int code)
{
    rw_diag(c->broker->env->diag, code ? RW_WARN : RW_INFO, "metadata",
            code ? "could not make a snapshot of the metadata" : "made a snapshot of the metadata",
            rw_kv_int("offset", c->store.snapshot), rw_kv_code("result", code));
}

/* No change is decided or applied meanwhile: shard 0's image stays as it is. */
static void snapshot_work(struct rw_job *job)
{
    struct rw_tour *c = RW_CONTAINER(job, struct rw_tour, job);
    const struct rw_shard *zero = c->broker->shards[0];
    c->job_code =
        rw_metalog_snapshot(&c->store, &zero->view->meta, rw_wall_ms(c->broker->env->clock));
}

static void snapshot_done(struct rw_job *job)
{
    struct rw_tour *c = RW_CONTAINER(job, struct rw_tour, job);
    void (*stopped)(struct rw_shard *) = c->stopped;
    c->busy = false;
    log_snapshot_result(c, c->job_code);
    if (c->job_code) {
        c->store.since = 0; /* not again with the next change, but with as many more */
        if (rw_log_state(c->store.log))
            c->code = c->job_code;
    }
    if (stopped)
        stopped(c->broker->shards[0]);
    else
        change_decide_next(c);
}

static bool snapshot_begin(struct rw_tour *c)
{
    if (!snapshot_due(c) || c->code || c->stopped)
        return false;
    c->busy = true;
    c->job = (struct rw_job){.work = snapshot_work, .done = snapshot_done};
    rw_shard_submit(c->broker->shards[0], RW_JOB_BACKGROUND, &c->job);
    return true;
}

void rw_tour_stop(struct rw_tour *c, void (*stopped)(struct rw_shard *zero))
{
    c->stopped = stopped;
    if (!c->busy)
        stopped(c->broker->shards[0]);
}

/* ---- start and stop ---- */

/* What the start itself changes: this broker's registration, and what Apache Kafka left open.
 * Written before there are shards: by hand. */
static int note_start(struct rw_tour *c, struct rw_view *v, bool was_clean)
{
    const struct rw_broker_config *b = rw_config_broker(c->broker->config);
    struct rw_meta_records list = {.arena = &v->scratch};
    int rc = rw_decide_take_over(&v->meta, b->node_id, &list);
    if (rc == RW_OK)
        rc = rw_decide_register_broker(&v->meta, b->node_id, rw_str(b->advertised[0].host),
                                       (uint16_t)b->advertised[0].port, rw_str(b->rack), !was_clean,
                                       &list);
    if (rc || list.n == 0)
        return rc;
    rc = rw_metalog_append(&c->store, &list, rw_wall_ms(c->broker->env->clock));
    if (rc == RW_OK)
        rc = rw_log_flush(c->store.log, NULL);
    if (rc == RW_OK)
        rw_buf_add(&c->boot, c->store.batch.p, c->store.batch.n);
    rw_arena_reset(&v->scratch);
    if (rc == RW_OK)
        rc = c->boot.failed ? (int)RW_E_NOMEM : rw_view_apply_batches(v, c->store.batch, NULL);
    return rc;
}

int rw_tour_open(struct rw_tour *c, struct rw_broker *b,
                 int (*changed)(struct rw_shard *, const struct rw_meta_delta *,
                                struct rw_batch_gone *),
                 int (*survey)(struct rw_broker *, const struct rw_meta *, bool *ret_kept),
                 struct rw_err *ret_err)
{
    const bool was_clean = b->store->was_clean;
    const char *root = rw_config_broker(b->config)->log_dirs;
    struct rw_view v;
    *c = (struct rw_tour){.broker = b, .changed = changed};
    atomic_init(&c->shards_to_start, b->n_shards);
    rw_list_init(&c->queue);
    rw_buf_init(&c->boot);
    init_policy(c);
    rw_view_init(&v);
    int rc = rw_metalog_open(&c->store, b->env, root, was_clean, &c->boot);
    if (rc == RW_OK)
        rc = rw_view_apply_batches(&v, rw_slice(c->boot.p, c->boot.n), NULL);
    if (rc)
        (void)rw_err_set(ret_err, rc, "cannot read the metadata log in %s: %s", root,
                         rw_code_text(rc));
    if (rc == RW_OK && (rc = survey(b, &v.meta, &c->leftovers)) != RW_OK)
        (void)rw_err_set(ret_err, rc, "cannot tidy up %s: %s", root, rw_code_text(rc));
    if (rc == RW_OK) {
        if (!c->leftovers)
            rw_meta_forget_removed(&v.meta, 0);
        rc = note_start(c, &v, was_clean);
        if (rc)
            (void)rw_err_set(ret_err, rc, "cannot write the metadata log in %s: %s", root,
                             rw_code_text(rc));
    }
    const struct rw_meta_broker *self =
        rc == RW_OK ? rw_meta_broker(&v.meta, rw_config_broker(b->config)->node_id) : NULL;
    if (self)
        rw_log_dir_set_broker_epoch(b->store->dir, self->epoch);
    /* One record stands for the new leader epochs after an unclean stop: Apache Kafka does not know
     * that rule, and reads them in a snapshot if it gets the directory back. */
    bool for_kafka = !was_clean && v.meta.n_features > 0;
    if (rc == RW_OK && (snapshot_due(c) || for_kafka))
        log_snapshot_result(c, rw_metalog_snapshot(&c->store, &v.meta, rw_wall_ms(b->env->clock)));
    rw_view_deinit(&v);
    if (rc)
        (void)rw_tour_close(c);
    return rc;
}

int rw_tour_close(struct rw_tour *c)
{
    int rc = rw_metalog_close(&c->store);
    rw_buf_deinit(&c->boot);
    return rc;
}
