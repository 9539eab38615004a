/*
 * Fetch sessions (KIP-227): the broker remembers a consumer's partitions, so that requests and
 * answers only name those that changed.
 *
 * A session belongs to its connection and ends with it, so it needs neither sharing between shards
 * nor eviction. Losing a session is always safe: the client falls back to a full request.
 *
 * Invariant: while a ticket matches the session, the rows of its answer are the entries of `order`,
 * one to one.
 */
#include "broker/api/fetch_session.h"

#include "base/hash.h"
#include "base/mem.h"
#include "broker/api/api.h"

#define PARTITIONS_MIN 8 /* fewer are not worth a slot */
#define MEMORY_SHARE   4 /* all sessions: a quarter of queued.max.request.bytes, on top of it */
#define EPOCH_OPEN     0
#define EPOCH_CLOSE    (-1)

struct key {
    struct rw_str topic; /* its name, or the bytes of its id */
    int32_t partition;
};

struct entry {
    struct rw_link link;
    struct key key;
    struct rw_fetch_request_partition asked;
    bool reported; /* the client has the three positions below */
    int64_t high_watermark, last_stable, log_start;
    char topic[];
};

struct rw_fetch_session {
    struct rw_api_shared *shared;
    int32_t id, epoch; /* the epoch that the next request must have */
    bool by_id;
    uint64_t seed;
    struct rw_map entries;
    struct rw_link order; /* partitions that gave records move to the end, so none starves */
};

/* ---- entries ---- */

static struct rw_str topic_key(const struct rw_fetch_session *s, struct rw_str name,
                               const struct rw_uuid *id)
{
    return s->by_id ? (struct rw_str){(const char *)id->b, sizeof(id->b)} : name;
}

static uint64_t hash_key(const struct rw_fetch_session *s, struct key k)
{
    return rw_hash_seeded(s->seed + (uint32_t)k.partition, k.topic.p, (size_t)k.topic.n);
}

static bool has_key(const void *item, const void *key)
{
    const struct key *a = &((const struct entry *)item)->key, *b = key;
    return a->partition == b->partition && rw_str_eq(a->topic, b->topic);
}

static size_t entry_bytes(struct rw_str topic)
{
    return sizeof(struct entry) + (size_t)topic.n + 2 * sizeof(struct rw_map_slot);
}

static bool remember_partition(struct rw_fetch_session *s, struct rw_str topic,
                               const struct rw_fetch_request_partition *asked)
{
    struct key k = {topic, asked->partition};
    uint64_t hash = hash_key(s, k);
    struct entry *e = rw_map_get(&s->entries, hash, has_key, &k);
    if (!e) {
        e = rw_zalloc(sizeof(*e) + (size_t)topic.n);
        if (!e || rw_map_put(&s->entries, hash, e)) {
            rw_free(e);
            return false;
        }
        e->key = k;
        e->key.topic.p = memcpy(e->topic, topic.p, (size_t)topic.n);
        rw_list_push(&s->order, &e->link);
        s->shared->fetch_session_bytes += entry_bytes(topic);
    }
    e->asked = *asked;
    return true;
}

static void forget_partition(struct rw_fetch_session *s, struct key k)
{
    uint64_t hash = hash_key(s, k);
    struct entry *e = rw_map_get(&s->entries, hash, has_key, &k);
    if (!e)
        return;
    s->shared->fetch_session_bytes -= entry_bytes(k.topic);
    rw_map_remove(&s->entries, hash, e);
    rw_list_remove(&e->link);
    rw_free(e);
}

/* ---- the request ---- */

static void session_close(struct rw_conn *c)
{
    struct rw_fetch_session *s = c->fetch_session;
    if (!s)
        return;
    while (!rw_list_empty(&s->order))
        forget_partition(s, RW_CONTAINER(s->order.next, struct entry, link)->key);
    s->shared->fetch_sessions--;
    rw_map_deinit(&s->entries);
    rw_free(s);
    c->fetch_session = NULL;
}

/* Does nothing when the request is small or all slots are taken. */
static void session_open(struct rw_request *req)
{
    const struct rw_fetch_request *in = req->in;
    struct rw_api_shared *shared = req->shard->broker->api;
    int64_t n = 0;
    for (int32_t i = 0; i < in->n_topics; i++)
        n += in->topics[i].n_partitions;
    if (n < PARTITIONS_MIN)
        return;
    bool has_slot = shared->fetch_sessions++ < rw_api_config(req)->fetch_sessions_max;
    struct rw_fetch_session *s = has_slot ? rw_zalloc(sizeof(*s)) : NULL;
    if (!s) {
        shared->fetch_sessions--;
        return;
    }
    struct rw_rand *rand = req->shard->env->rand;
    rand->fill(rand, &s->seed, sizeof(s->seed));
    s->shared = shared;
    s->id = (int32_t)(rw_hash_seeded(s->seed, "id", 2) % INT32_MAX) + 1;
    s->by_id = req->header.api_version >= 13;
    rw_list_init(&s->order);
    req->conn->fetch_session = s;
    req->conn->close_fetch_session = session_close;
}

/* Assumes that every partition named is a new one. A name that no topic can have does not fit
 * either: it would be hashed once for each of its partitions. */
static bool request_fits(const struct rw_fetch_session *s, const struct rw_request *req)
{
    const struct rw_fetch_request *in = req->in;
    size_t bytes = s->shared->fetch_session_bytes;
    for (int32_t i = 0; !s->by_id && i < in->n_forgotten_topics_data; i++)
        if (rw_topic_name_problem(in->forgotten_topics_data[i].topic))
            return false;
    for (int32_t i = 0; i < in->n_topics; i++) {
        const struct rw_fetch_request_topic *t = &in->topics[i];
        if (!s->by_id && rw_topic_name_problem(t->topic))
            return false;
        bytes += (size_t)t->n_partitions * entry_bytes(topic_key(s, t->topic, &t->topic_id));
    }
    return bytes <= req->shard->conns->limits->memory_bytes / MEMORY_SHARE;
}

static bool session_update(struct rw_fetch_session *s, const struct rw_fetch_request *in)
{
    for (int32_t i = 0; i < in->n_topics; i++) {
        const struct rw_fetch_request_topic *t = &in->topics[i];
        for (int32_t k = 0; k < t->n_partitions; k++)
            if (!remember_partition(s, topic_key(s, t->topic, &t->topic_id), &t->partitions[k]))
                return false;
    }
    for (int32_t i = 0; s->epoch != EPOCH_OPEN && i < in->n_forgotten_topics_data; i++) {
        const struct rw_fetch_request_forgotten_topic *t = &in->forgotten_topics_data[i];
        for (int32_t k = 0; k < t->n_partitions; k++)
            forget_partition(s,
                             (struct key){topic_key(s, t->topic, &t->topic_id), t->partitions[k]});
    }
    s->epoch = s->epoch == INT32_MAX ? 1 : s->epoch + 1;
    return true;
}

static bool starts_topic(const struct rw_fetch_session *s, struct rw_link *it)
{
    return it->prev == &s->order ||
           !rw_str_eq(RW_CONTAINER(it, struct entry, link)->key.topic,
                      RW_CONTAINER(it->prev, struct entry, link)->key.topic);
}

/* Copies everything, because a later request may close the session while this one waits. */
static bool write_full_request(struct rw_fetch_session *s, struct rw_request *req)
{
    int32_t n = 0;
    RW_LIST_EACH (it, &s->order)
        n += starts_topic(s, it);
    struct rw_fetch_request_topic *topics = rw_api_array(req, n, sizeof(*topics));
    struct rw_fetch_request_partition *next =
        rw_api_array(req, (int32_t)s->entries.n, sizeof(*next));
    if (!topics || !next)
        return false;
    n = 0;
    RW_LIST_EACH (it, &s->order) {
        const struct entry *e = RW_CONTAINER(it, struct entry, link);
        if (starts_topic(s, it)) {
            struct rw_fetch_request_topic *t = &topics[n++];
            t->partitions = next;
            if (s->by_id)
                memcpy(t->topic_id.b, e->topic, sizeof(t->topic_id.b));
            else
                t->topic = rw_str(rw_arena_cstr(&req->arena, e->key.topic));
            if (t->topic.n < 0)
                return false;
        }
        *next++ = e->asked;
        topics[n - 1].n_partitions++;
    }
    struct rw_fetch_request *in = req->in;
    in->topics = topics;
    in->n_topics = n;
    return true;
}

int16_t rw_fetch_session_expand(struct rw_request *req, struct rw_fetch_ticket *ret_ticket)
{
    const struct rw_fetch_request *in = req->in;
    struct rw_conn *c = req->conn;
    bool is_ours = c->fetch_session && c->fetch_session->id == in->session_id;
    *ret_ticket = (struct rw_fetch_ticket){0};
    if (in->session_epoch == EPOCH_CLOSE) {
        if (is_ours)
            session_close(c);
        return RW_KERR_NONE;
    }
    if (in->session_epoch == EPOCH_OPEN) {
        session_close(c);
        session_open(req);
    } else if (!is_ours) {
        return RW_KERR_FETCH_SESSION_ID_NOT_FOUND;
    } else if (in->session_epoch != c->fetch_session->epoch) {
        return RW_KERR_INVALID_FETCH_SESSION_EPOCH;
    } else if (c->fetch_session->by_id != (req->header.api_version >= 13)) {
        return RW_KERR_FETCH_SESSION_TOPIC_ID_ERROR;
    }
    struct rw_fetch_session *s = c->fetch_session;
    bool kept = s && request_fits(s, req) && session_update(s, in) && write_full_request(s, req);
    if (kept && s->entries.n > 0)
        *ret_ticket = (struct rw_fetch_ticket){s->id, s->epoch};
    else
        session_close(c);
    return kept || in->session_epoch == EPOCH_OPEN ? RW_KERR_NONE
                                                   : RW_KERR_FETCH_SESSION_ID_NOT_FOUND;
}

/* ---- the answer ---- */

/* Remembers what the row says. True when the client does not know it yet. */
static bool record_news(struct entry *e, const struct rw_fetch_response_partition *row)
{
    bool news = !e->reported || row->error_code || row->records.n > 0 ||
                row->diverging_epoch.epoch >= 0 || row->high_watermark != e->high_watermark ||
                row->last_stable_offset != e->last_stable || row->log_start_offset != e->log_start;
    e->reported = row->error_code == 0; /* the end of an error is news too */
    e->high_watermark = row->high_watermark;
    e->last_stable = row->last_stable_offset;
    e->log_start = row->log_start_offset;
    return news;
}

void rw_fetch_session_reduce(struct rw_request *req, struct rw_fetch_ticket ticket)
{
    struct rw_fetch_response *out = req->out;
    struct rw_fetch_session *s = req->conn->fetch_session;
    out->session_id = ticket.id;
    if (!s || s->id != ticket.id || s->epoch != ticket.epoch)
        return; /* no session, or a pipelined request has changed it: answer in full */
    struct rw_link *it = s->order.next;
    int32_t n_topics = 0;
    for (int32_t i = 0; i < out->n_responses; i++) {
        struct rw_fetch_response_topic t = out->responses[i];
        int32_t n = 0;
        for (int32_t k = 0; k < t.n_partitions; k++) {
            struct entry *e = RW_CONTAINER(it, struct entry, link);
            it = it->next;
            if (t.partitions[k].records.n > 0) {
                rw_list_remove(&e->link);
                rw_list_push(&s->order, &e->link);
            }
            if (record_news(e, &t.partitions[k]))
                t.partitions[n++] = t.partitions[k];
        }
        t.n_partitions = n;
        if (n > 0)
            out->responses[n_topics++] = t;
    }
    out->n_responses = n_topics;
}
