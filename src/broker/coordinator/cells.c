/* A shard's cells, and the way of an ask from one shard to a cell on another and back. */
#include "broker/coordinator/cell_private.h"

#include "base/java_hash.h"
#include "base/mem.h"
#include "broker/metadata/view.h"
#include "meta/alerts.h"
#include "meta/schemas.h"
#include "wire/error.h"

struct topic_cells {
    struct rw_uuid id;
    int32_t n;
    struct rw_cell **cells; /* by partition; NULL: another shard's or broker's */
};

struct rw_cells {
    const struct rw_cell_kind *kinds;
    struct topic_cells topics[RW_COORDINATORS];
    size_t holds;
    void (*stopped)(struct rw_shard *s);
    struct rw_msg last;
};

const char *rw_coordinator_topic(enum rw_coordinator kind)
{
    static const char *const topics[RW_COORDINATORS] = {
        [RW_COORDINATOR_GROUP] = "__consumer_offsets",
        [RW_COORDINATOR_TXN] = "__transaction_state",
        [RW_COORDINATOR_SHARE] = "__share_group_state",
        [RW_COORDINATOR_ALERTS] = RW_ALERTS_TOPIC,
        [RW_COORDINATOR_SCHEMAS] = RW_SCHEMAS_TOPIC};
    return topics[kind];
}

static const struct rw_meta_topic *topic_of(const struct rw_shard *s, enum rw_coordinator kind)
{
    const struct rw_meta_topic *t =
        rw_meta_topic(&s->view->meta, rw_str(rw_coordinator_topic(kind)));
    if (kind == RW_COORDINATOR_SCHEMAS && !rw_topic_is_registrys(t))
        return NULL;
    return t && t->n_partitions > 0 ? t : NULL;
}

int32_t rw_cell_index(const struct rw_shard *s, enum rw_coordinator kind, struct rw_str key)
{
    const struct rw_meta_topic *t = topic_of(s, kind);
    int32_t hash = rw_java_hash(key);
    return t ? (hash == INT32_MIN ? 0 : hash < 0 ? -hash : hash) % t->n_partitions : -1;
}

struct rw_leader rw_cell_leader(const struct rw_shard *s, enum rw_coordinator kind, int32_t index)
{
    return rw_leader_of(s, topic_of(s, kind), index);
}

/* ---- the set follows the image ---- */

static void retire_cells(struct topic_cells *set)
{
    for (int32_t i = 0; i < set->n; i++)
        if (set->cells[i])
            rw_cell_retire(set->cells[i]);
    rw_free(set->cells);
    *set = (struct topic_cells){0};
}

static int follow_leader(struct rw_shard *s, enum rw_coordinator kind,
                         const struct rw_meta_topic *t, int32_t index)
{
    struct rw_cell **cell = &s->cells->topics[kind].cells[index];
    const struct rw_leader leader = rw_leader_of(s, t, index);
    const bool is_mine = leader.is_here && rw_partition_shard(s->broker, t->id, index) == s->index;
    if (*cell && (!is_mine || (*cell)->epoch != leader.epoch)) {
        rw_cell_retire(*cell);
        *cell = NULL;
    }
    if (is_mine && !*cell)
        *cell = rw_cell_new(s, &s->cells->kinds[kind], rw_coordinator_topic(kind), t->id, index,
                            leader.epoch);
    return is_mine && !*cell ? RW_E_NOMEM : RW_OK;
}

/* After RW_E_NOMEM the next call makes the cells that are missing. */
static int follow_topic(struct rw_shard *s, enum rw_coordinator kind)
{
    const struct rw_meta_topic *t = topic_of(s, kind);
    struct topic_cells *set = &s->cells->topics[kind];
    if (!t || !rw_uuid_eq(t->id, set->id) || set->n != t->n_partitions)
        retire_cells(set);
    if (!t)
        return RW_OK;
    if (!set->cells &&
        !(set->cells = rw_zalloc((size_t)t->n_partitions * sizeof(struct rw_cell *))))
        return RW_E_NOMEM;
    set->id = t->id;
    set->n = t->n_partitions;
    int rc = RW_OK;
    for (int32_t i = 0; i < set->n; i++)
        if (follow_leader(s, kind, t, i))
            rc = RW_E_NOMEM;
    return rc;
}

int rw_cells_start(struct rw_shard *s, const struct rw_cell_kind kinds[RW_COORDINATORS])
{
    s->cells = rw_zalloc(sizeof(*s->cells));
    if (!s->cells)
        return RW_E_NOMEM;
    s->cells->kinds = kinds;
    int rc = RW_OK;
    for (int kind = 0; kind < RW_COORDINATORS && rc == RW_OK; kind++)
        rc = follow_topic(s, (enum rw_coordinator)kind);
    return rc;
}

static bool is_replaced(const struct rw_meta_delta *delta)
{
    for (size_t i = 0; i < delta->n; i++)
        if (delta->changes[i].kind == RW_META_IMAGE_REPLACED)
            return true;
    return false;
}

void rw_cells_metadata_changed(struct rw_shard *s, const struct rw_meta_delta *delta)
{
    const bool replaced = is_replaced(delta);
    for (int kind = 0; kind < RW_COORDINATORS && !rw_cells_stopping(s); kind++) {
        struct topic_cells *set = &s->cells->topics[kind];
        if (replaced) /* nobody knows what has changed; a machine that loads compares everything */
            retire_cells(set);
        (void)follow_topic(s, (enum rw_coordinator)kind); /* an ask tries again */
        for (int32_t i = 0; i < set->n; i++)
            if (set->cells[i])
                rw_cell_metadata_changed(set->cells[i], delta);
    }
}

const struct rw_machine *rw_cells_next(const struct rw_shard *s, enum rw_coordinator kind,
                                       size_t *at)
{
    while (s->cells && *at < (size_t)s->cells->topics[kind].n) {
        const struct rw_cell *c = s->cells->topics[kind].cells[(*at)++];
        if (c && c->state == RW_CELL_ACTIVE && c->machine.code == RW_OK)
            return &c->machine;
    }
    return NULL;
}

/* ---- asks ---- */

static void ask_arrived(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_cell_ask *a = RW_CONTAINER(m, struct rw_cell_ask, msg);
    if (rw_cells_stopping(s)) {
        rw_cell_reply(a, RW_KERR_NOT_COORDINATOR);
        return;
    }
    const struct topic_cells *set = &s->cells->topics[a->kind];
    const struct rw_leader leader = rw_cell_leader(s, a->kind, a->index);
    if (leader.is_here && (a->index >= set->n || !set->cells[a->index]))
        (void)follow_topic(s, a->kind); /* if it fails, the ask does */
    if (leader.exists && !leader.is_here)
        rw_cell_reply(a, RW_KERR_NOT_COORDINATOR);
    else if (leader.exists && a->index < set->n && set->cells[a->index])
        rw_cell_enqueue(set->cells[a->index], a);
    else
        rw_cell_reply(a, RW_KERR_COORDINATOR_NOT_AVAILABLE);
}

void rw_cell_ask(struct rw_shard *s, struct rw_cell_ask *a)
{
    const struct rw_meta_topic *t = topic_of(s, a->kind);
    a->origin = s;
    a->owner = t ? s->broker->shards[rw_partition_shard(s->broker, t->id, a->index)] : s;
    a->ask.error = RW_KERR_NONE;
    a->canceled = a->unwanted = a->found_broken = false;
    a->travelling = 1;
    a->msg.run = ask_arrived;
    rw_cells_hold(s);
    rw_shard_send(a->owner, &a->msg);
}

static void message_returned(struct rw_shard *s, struct rw_cell_ask *a)
{
    if (--a->travelling > 0)
        return;
    a->done(a);
    rw_cells_release(s);
}

static void ask_returned(struct rw_shard *s, struct rw_msg *m)
{
    message_returned(s, RW_CONTAINER(m, struct rw_cell_ask, msg));
}

void rw_cell_reply(struct rw_cell_ask *a, int16_t error)
{
    if (error)
        a->ask.error = error;
    a->msg.run = ask_returned;
    rw_shard_send(a->origin, &a->msg);
}

static void cancel_returned(struct rw_shard *s, struct rw_msg *m)
{
    message_returned(s, RW_CONTAINER(m, struct rw_cell_ask, cancel));
}

static void cancel_arrived(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_cell_ask *a = RW_CONTAINER(m, struct rw_cell_ask, cancel);
    (void)s;
    a->unwanted = true;
    if (rw_ask_withdraw(&a->ask))
        rw_cell_reply(a, RW_KERR_COORDINATOR_NOT_AVAILABLE);
    m->run = cancel_returned;
    rw_shard_send(a->origin, m);
}

void rw_cell_cancel(struct rw_cell_ask *a)
{
    if (a->canceled || a->travelling == 0)
        return;
    a->canceled = true;
    a->travelling++;
    a->cancel.run = cancel_arrived;
    rw_shard_send(a->owner, &a->cancel);
}

/* ---- stop ---- */

bool rw_cells_stopping(const struct rw_shard *s)
{
    return !s->cells || s->cells->stopped;
}

void rw_cells_hold(struct rw_shard *s)
{
    s->cells->holds++;
}

/* In a message of its own, so that whoever released last is not left without partitions. */
static void finish_stop(struct rw_shard *s, struct rw_msg *m)
{
    void (*stopped)(struct rw_shard *) = s->cells->stopped;
    (void)m;
    if (--s->cells->holds > 0)
        return;
    rw_free(s->cells);
    s->cells = NULL;
    stopped(s);
}

void rw_cells_release(struct rw_shard *s)
{
    if (--s->cells->holds > 0 || !s->cells->stopped)
        return;
    rw_cells_hold(s);
    s->cells->last.run = finish_stop;
    rw_shard_send(s, &s->cells->last);
}

void rw_cells_stop(struct rw_shard *s, void (*stopped)(struct rw_shard *s))
{
    if (!s->cells) {
        stopped(s);
        return;
    }
    s->cells->stopped = stopped;
    rw_cells_hold(s);
    for (int kind = 0; kind < RW_COORDINATORS; kind++)
        retire_cells(&s->cells->topics[kind]);
    rw_cells_release(s);
}
