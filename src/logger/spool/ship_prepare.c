/*
 * Prepares a lane for sending: its topic (created if the broker allows), partition and producer
 * identity. Also handles a refused batch.
 */
#include <string.h>
#include "base/murmur2.h"
#include "logger/spool/ship.h"
#include "wire/error.h"

enum { RETURN_US = 10000000 };

bool rw_lg_ship_is_ready(struct rw_lg_ship *s, struct rw_lg_lane *l)
{
    const struct rw_lg_flight *f = l->flight;
    return !s->stale && !f->draining && !f->refused && !f->awaits_topic && l->at.partition >= 0 &&
           (s->plain || rw_lg_ship_has_identity(l, f->next)) && f->next >= rw_lg_ship_acked(l) &&
           rw_cluster_topic(s->cluster, l->topic);
}

/* A partition is kept as long as something of it is in doubt, and so through the life of an
 * identity. */
static int32_t choose(const struct rw_lg_ship *s, const struct rw_lg_lane *l, int32_t n)
{
    uint32_t hash = rw_murmur2(rw_slice(s->o.service, strlen(s->o.service))) & INT32_MAX;
    if (s->o.target == RW_LG_BY_NUMBER)
        return s->o.partition;
    if (s->o.target == RW_LG_BY_KEY) /* a key meets its like from other applications */
        return l->number % n;
    if (s->o.target != RW_LG_BY_SERVICE)
        hash = (hash + (uint32_t)l->number) & INT32_MAX;
    return (int32_t)(hash % (uint32_t)n);
}

/* The first that has a leader, from the usual one on. */
static int32_t choose_living(const struct rw_topic *t, int32_t usual)
{
    for (int32_t i = 0; i < t->n_partitions; i++)
        if (t->partitions[(usual + i) % t->n_partitions].leader >= 0)
            return (usual + i) % t->n_partitions;
    return -1;
}

/* Lines that go by thread or time may lie anywhere. */
static void avoid_dead_partition(struct rw_lg_ship *s, struct rw_lg_lane *l,
                                 const struct rw_topic *t)
{
    struct rw_lg_flight *f = l->flight;
    if (!f->return_us && t->partitions[l->at.partition].leader >= 0)
        return;
    const int32_t usual = choose(s, l, t->n_partitions), living = choose_living(t, usual);
    if (living >= 0 && living != l->at.partition && !f->doubtful) {
        pthread_mutex_lock(&l->spool->lock);
        l->at.partition = living;
        l->at.producer_id = RW_NO_PRODUCER_ID;
        pthread_mutex_unlock(&l->spool->lock);
    }
    f->return_us = l->at.partition == usual ? 0 : rw_mono_us(s->env->clock) + RETURN_US;
}

/* A topic that was made again knows nothing of the identity, and may lack its partition. */
static void follow_topic_id(struct rw_lg_lane *l, const struct rw_topic *t)
{
    const bool has_ids = !rw_uuid_is_zero(l->at.topic_id) && !rw_uuid_is_zero(t->id);
    pthread_mutex_lock(&l->spool->lock);
    if (has_ids ? !rw_uuid_eq(l->at.topic_id, t->id) : l->at.partition >= t->n_partitions) {
        l->at.producer_id = RW_NO_PRODUCER_ID;
        l->at.partition = -1;
    }
    l->at.topic_id = t->id;
    pthread_mutex_unlock(&l->spool->lock);
}

static int topic(struct rw_lg_ship *s, struct rw_lg_lane *l, struct rw_client_err *err)
{
    struct rw_topic *t;
    int rc = rw_cluster_get_topic(s->cluster, l->topic, !s->o.creates_no_topic, &t, err);
    if (rc)
        return rc;
    follow_topic_id(l, t);
    if (l->at.partition < 0)
        l->at.partition = choose(s, l, t->n_partitions);
    if (l->at.partition >= t->n_partitions)
        return rw_client_fail(err, RW_E_NOT_FOUND, "topic %s has no partition %d (it has %d)",
                              l->topic, l->at.partition, t->n_partitions);
    if (s->o.target == RW_LG_BY_THREAD || s->o.target == RW_LG_BY_TIME)
        avoid_dead_partition(s, l, t);
    return RW_OK;
}

static int refresh(struct rw_lg_ship *s, struct rw_client_err *err)
{
    struct rw_lg_lane *lanes[RW_LG_LANES];
    int rc = RW_OK;
    for (unsigned i = 0; i < s->n_spools && !rc; i++) {
        unsigned n = rw_lg_ship_lanes_of(s->spools[i], lanes);
        for (unsigned k = 0; k < n && !rc; k++) {
            const char *name = lanes[k]->topic;
            rc = rw_cluster_refresh(s->cluster, &name, 1, !s->o.creates_no_topic, err);
        }
    }
    s->stale = rc != RW_OK;
    return rc;
}

int rw_lg_ship_ask_identity(struct rw_lg_ship *s, int64_t *ret_id, int16_t *ret_epoch,
                            struct rw_client_err *err)
{
    struct rw_init_producer_id_request request;
    void *response;
    rw_init_producer_id_request_init(&request);
    request.transactional_id = RW_STR_NULL;
    request.transaction_timeout_ms = INT32_MAX;
    rw_arena_reset(&s->arena);
    int rc = rw_cluster_call(s->cluster, RW_ANY_NODE, RW_API_INIT_PRODUCER_ID, INT16_MAX, &request,
                             false, &s->arena, &response, err);
    if (rc)
        return rc;
    const struct rw_init_producer_id_response *m = response;
    if (m->error_code)
        return rw_client_fail_kafka(err, m->error_code, NULL, 0, "asking for a producer id");
    *ret_id = m->producer_id;
    *ret_epoch = m->producer_epoch;
    return RW_OK;
}

/* Stored, durably, before anything is sent under it: what follows a kill must not be sent under
 * another. */
static int identity(struct rw_lg_ship *s, struct rw_lg_lane *l, struct rw_client_err *err)
{
    int64_t id = RW_NO_PRODUCER_ID;
    int16_t epoch = RW_NO_PRODUCER_EPOCH;
    int rc = rw_lg_ship_ask_identity(s, &id, &epoch, err);
    if (rc == RW_E_UNSUPPORTED) {
        s->plain = true;
        return RW_OK;
    }
    if (rc)
        return rc;
    pthread_mutex_lock(&l->spool->lock);
    l->at.producer_id = id;
    l->at.epoch = epoch;
    l->at.inherited_end = 0;
    l->at.base = l->at.acked;
    rc = rw_lg_lane_save(l, true);
    l->flight->next = l->at.acked;
    l->flight->unsaved = 0;
    l->flight->doubtful = 0;
    if (rc)
        l->at.producer_id = RW_NO_PRODUCER_ID;
    pthread_mutex_unlock(&l->spool->lock);
    return rc ? rw_client_fail(err, rc, "storing the producer id: %s", rw_code_text(rc)) : RW_OK;
}

/* The oldest lines were dropped: the next sequence number does not follow any more. */
static void close_gap(struct rw_lg_lane *l)
{
    pthread_mutex_lock(&l->spool->lock);
    if (l->flight->next < l->at.acked) {
        l->flight->next = l->at.acked;
        l->at.producer_id = RW_NO_PRODUCER_ID;
    }
    pthread_mutex_unlock(&l->spool->lock);
}

/* A batch that was refused is taken apart; a record that was refused goes where such records go. */
static void refused(struct rw_lg_ship *s, struct rw_lg_lane *l)
{
    struct rw_lg_flight *f = l->flight;
    int16_t error = f->refused;
    int64_t first = rw_lg_ship_acked(l);
    f->refused = 0;
    if (f->refused_end <= first)
        return; /* dropped meanwhile */
    if (f->refused_end > first + 1) {
        pthread_mutex_lock(&l->spool->lock);
        l->at.split_until = f->refused_end;
        f->unsaved++;
        if (rw_lg_lane_save(l, false) == RW_OK)
            f->unsaved = 0;
        pthread_mutex_unlock(&l->spool->lock);
        f->next = first;
        return;
    }
    rw_lg_ship_dead_letter(s, l, error);
    pthread_mutex_lock(&l->spool->lock);
    if (l->at.acked < f->refused_end)
        l->at.acked = f->refused_end;
    f->next = l->at.acked;
    l->at.producer_id = RW_NO_PRODUCER_ID; /* its sequence number will not come */
    pthread_mutex_unlock(&l->spool->lock);
    f->unsaved++;
}

int rw_lg_ship_prepare(struct rw_lg_ship *s, struct rw_lg_lane *l, struct rw_client_err *err)
{
    int rc = s->stale ? refresh(s, err) : RW_OK;
    if (!rc)
        rc = topic(s, l, err);
    if (rc)
        return rc;
    if (l->flight->refused)
        refused(s, l);
    close_gap(l);
    return s->plain || rw_lg_ship_has_identity(l, l->flight->next) ? RW_OK : identity(s, l, err);
}
