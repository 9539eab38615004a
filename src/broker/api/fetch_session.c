/*
 * Fetch sessions (KIP-227): the broker remembers a client's partitions, so that requests and
 * answers only name those that changed. The items stay with their partitions' shards between
 * requests (fetch_watch.c); this file finds them by name, and knows what the client was told.
 *
 * A session belongs to its connection and ends with it, so none is ever evicted, and it serves one
 * request at a time. Losing a session is always safe: the client falls back to a full request.
 *
 * A partition with an error is a "stray": it belongs to no shard, and every request looks it up
 * anew. That is how a session follows a topic that was deleted and made again.
 */
#include <string.h>
#include "base/hash.h"
#include "base/mem.h"
#include "broker/api/fetch.h"

#define PARTITIONS_MIN 8 /* fewer are not worth a consumer's slot */
/* Consumers' sessions get a quarter of queued.max.request.bytes on top of it, and followers' too.
 */
#define MEMORY_SHARE 4
#define EPOCH_OPEN   0
#define EPOCH_CLOSE  (-1)

struct key {
    struct rw_str topic; /* its name, or the bytes of its id */
    int32_t partition;
};

struct entry {
    struct rw_fetch_item item; /* first: its shard frees it */
    struct rw_link stray;
    struct key key;
    char topic[];
};

struct rw_fetch_session {
    int32_t id, epoch; /* the epoch that the next request must have */
    int32_t follower;
    bool by_id, committed;
    struct rw_fetch *current; /* NULL: it is free */
    struct rw_link queue;     /* requests that came meanwhile */
    atomic_size_t *bytes;     /* of all sessions of its kind */
    uint64_t seed, next_turn;
    struct rw_map entries;
    struct rw_link strays;
    struct rw_fetch_watch *watches[]; /* by shard */
};

static struct entry *entry_of(struct rw_fetch_item *item)
{
    return RW_CONTAINER(item, struct entry, item);
}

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

/* It begins as a stray. NULL: no memory. */
static struct entry *entry_new(struct rw_fetch_session *s, struct key k, uint64_t hash)
{
    struct entry *e = rw_zalloc(sizeof(*e) + (size_t)k.topic.n);
    if (!e || rw_map_put(&s->entries, hash, e)) {
        rw_free(e);
        return NULL;
    }
    e->key = k;
    e->key.topic.p = memcpy(e->topic, k.topic.p, (size_t)k.topic.n);
    e->item.turn = s->next_turn++;
    e->item.told.log_start = -1;
    rw_list_push(&s->strays, &e->stray);
    *s->bytes += entry_bytes(k.topic);
    return e;
}

static void entry_release(struct rw_fetch_session *s, struct entry *e)
{
    *s->bytes -= entry_bytes(e->key.topic);
    rw_list_remove(&e->stray);
    if (!e->item.watch) {
        rw_free(e);
        return;
    }
    e->item.watch->n_items--;
    e->item.is_forgotten = true;
    rw_fetch_watch_change(&e->item);
}

static bool remember_partition(struct rw_fetch_session *s, struct rw_str topic,
                               const struct rw_fetch_request_partition *asked)
{
    struct key k = {topic, asked->partition};
    uint64_t hash = hash_key(s, k);
    struct entry *e = rw_map_get(&s->entries, hash, has_key, &k);
    if (!e && !(e = entry_new(s, k, hash)))
        return false;
    rw_fetch_item_ask(&e->item, asked);
    /* A follower that names a partition may have forgotten all about it. */
    if (s->follower >= 0) {
        e->item.is_told = false;
        e->item.told.log_start = -1;
    }
    if (e->item.watch)
        rw_fetch_watch_change(&e->item);
    return true;
}

static void forget_partition(struct rw_fetch_session *s, struct key k)
{
    uint64_t hash = hash_key(s, k);
    struct entry *e = rw_map_get(&s->entries, hash, has_key, &k);
    if (!e)
        return;
    rw_map_remove(&s->entries, hash, e);
    entry_release(s, e);
}

/* ---- opening and closing ---- */

static void session_close(struct rw_conn *c)
{
    struct rw_fetch_session *s = c->fetch_session;
    if (!s)
        return;
    size_t at = 0;
    for (struct entry *e; (e = rw_map_next(&s->entries, &at));)
        entry_release(s, e);
    for (int i = 0; i < c->shard->broker->n_shards; i++)
        if (s->watches[i])
            rw_fetch_watch_close(s->watches[i]);
    c->shard->broker->api->fetch_sessions -= s->follower < 0;
    rw_map_deinit(&s->entries);
    rw_free(s);
    c->fetch_session = NULL;
}

/* Followers need none. */
static bool take_slot(const struct rw_request *req)
{
    const struct rw_fetch_request *in = req->in;
    atomic_int *taken = &req->shard->broker->api->fetch_sessions;
    int64_t n = 0;
    for (int32_t i = 0; i < in->n_topics; i++)
        n += in->topics[i].n_partitions;
    if (n < PARTITIONS_MIN)
        return false;
    if ((*taken)++ < rw_api_config(req)->fetch_sessions_max)
        return true;
    (*taken)--;
    return false;
}

/* May do nothing. */
static void session_open(const struct rw_fetch *f)
{
    struct rw_request *req = f->fan.req;
    struct rw_broker *b = req->shard->broker;
    if (f->follower < 0 && !take_slot(req))
        return;
    struct rw_fetch_session *s =
        rw_zalloc(sizeof(*s) + (size_t)b->n_shards * sizeof(struct rw_fetch_watch *));
    if (!s) {
        b->api->fetch_sessions -= f->follower < 0;
        return;
    }
    b->env->rand->fill(b->env->rand, &s->seed, sizeof(s->seed));
    s->id = (int32_t)(rw_hash_seeded(s->seed, "id", 2) % INT32_MAX) + 1;
    s->follower = f->follower;
    s->by_id = f->version >= 13;
    s->committed = f->committed;
    s->bytes = f->follower < 0 ? &b->api->fetch_session_bytes : &b->api->follower_session_bytes;
    rw_list_init(&s->queue);
    rw_list_init(&s->strays);
    req->conn->fetch_session = s;
    req->conn->close_fetch_session = session_close;
}

/* ---- a request enters ---- */

bool rw_fetch_session_is_free(struct rw_fetch *f)
{
    struct rw_fetch_session *s = f->fan.req->conn->fetch_session;
    if (!s || !s->current)
        return true;
    rw_list_push(&s->queue, &f->queue);
    return false;
}

void rw_fetch_session_keep_waiting(struct rw_conn *c, int32_t n)
{
    struct rw_fetch_session *s = c->fetch_session;
    if (!s || !s->current)
        return;
    for (struct rw_link *it = s->queue.prev; it != &s->queue; it = it->prev)
        if (n-- <= 0)
            rw_fetch_hurry(RW_CONTAINER(it, struct rw_fetch, queue));
    if (n <= 0)
        rw_fetch_hurry(s->current);
}

/* Assumes that every partition named is a new one. A name that no topic can
 * have does not fit either: it would be hashed once for each of its partitions. */
static bool request_fits(const struct rw_fetch_session *s, const struct rw_request *req)
{
    const struct rw_fetch_request *in = req->in;
    size_t bytes = *s->bytes;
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

/* Gives each stray to its partition's shard, if its topic exists. False: no memory. */
static bool place_strays(struct rw_fetch_session *s, struct rw_fetch *f)
{
    struct rw_broker *b = f->fan.req->shard->broker;
    RW_LIST_EACH_SAFE (it, next, &s->strays) {
        struct entry *e = RW_CONTAINER(it, struct entry, stray);
        struct rw_fan_item *base = &e->item.base;
        if (s->by_id)
            memcpy(base->topic_id.b, e->topic, sizeof(base->topic_id.b));
        struct rw_api_topic t =
            rw_api_find_topic(f->fan.req, e->key.topic, s->by_id ? &base->topic_id : NULL);
        base->error = t.error;
        f->has_errors |= t.error != 0;
        if (t.error)
            continue;
        base->topic_id = t.meta->id;
        int shard = rw_partition_shard(b, base->topic_id, base->index);
        if (!s->watches[shard]) {
            if (!(s->watches[shard] = rw_alloc(sizeof(struct rw_fetch_watch))))
                return false;
            rw_fetch_watch_init(s->watches[shard], b->shards[shard]);
        }
        rw_list_remove(&e->stray);
        rw_fetch_watch_add(s->watches[shard], &e->item);
    }
    return true;
}

/* A follower with as many shards as this broker asks on each connection for the partitions of one.
 * On that shard, no round has to cross between threads. */
static void place_connection(const struct rw_fetch_session *s, struct rw_conn *c)
{
    const struct rw_broker *b = c->shard->broker;
    c->better_shard = NULL;
    for (int i = 0; i < b->n_owners; i++)
        if (i != c->shard->index && s->watches[i] && s->watches[i]->n_items > s->entries.n / 2)
            c->better_shard = b->shards[i];
}

/* Resting items wait for what the session's first request wanted: a client that changes its mind
 * needs another session. */
static int16_t check_continues(const struct rw_fetch_session *s, const struct rw_fetch *f)
{
    const struct rw_fetch_request *in = f->fan.req->in;
    if (!s || s->id != in->session_id || s->follower != f->follower || s->committed != f->committed)
        return RW_KERR_FETCH_SESSION_ID_NOT_FOUND;
    if (in->session_epoch != s->epoch)
        return RW_KERR_INVALID_FETCH_SESSION_EPOCH;
    return s->by_id == (f->version >= 13) ? RW_KERR_NONE : RW_KERR_FETCH_SESSION_TOPIC_ID_ERROR;
}

int16_t rw_fetch_session_enter(struct rw_fetch *f)
{
    struct rw_request *req = f->fan.req;
    const struct rw_fetch_request *in = req->in;
    struct rw_conn *c = req->conn;
    if (in->session_epoch == EPOCH_CLOSE) {
        if (c->fetch_session && c->fetch_session->id == in->session_id)
            session_close(c);
        return RW_KERR_NONE;
    }
    if (in->session_epoch == EPOCH_OPEN) {
        session_close(c);
        session_open(f);
    } else if (check_continues(c->fetch_session, f)) {
        return check_continues(c->fetch_session, f);
    }
    struct rw_fetch_session *s = c->fetch_session;
    bool kept = s && request_fits(s, req) && session_update(s, in) && place_strays(s, f);
    if (kept && s->entries.n > 0) {
        if (s->follower >= 0)
            place_connection(s, c);
        s->current = f;
        f->session = s;
        f->watches = s->watches;
        return RW_KERR_NONE;
    }
    session_close(c);
    if (in->session_epoch == EPOCH_OPEN)
        return RW_KERR_NONE;
    ((struct rw_fetch_request *)req->in)->n_topics = 0; /* all that it names, it has forgotten */
    return kept ? RW_KERR_NONE : RW_KERR_FETCH_SESSION_ID_NOT_FOUND;
}

/* ---- and leaves ---- */

struct rows {
    struct rw_fetch *fetch;
    struct rw_fetch_response_partition *next;
    const struct entry *last;
};

/* Neighbours of one topic share its name. That is copied: the session may end before the answer is
 * encoded. */
static bool add_row(struct rows *rows, struct entry *e, int16_t error)
{
    struct rw_request *req = rows->fetch->fan.req;
    struct rw_fetch_response *out = req->out;
    if (!rows->last || !rw_str_eq(rows->last->key.topic, e->key.topic)) {
        struct rw_fetch_response_topic *t = &out->responses[out->n_responses++];
        rw_fetch_response_topic_init(t);
        t->partitions = rows->next;
        t->topic_id = e->item.base.topic_id;
        if (!rows->fetch->session->by_id)
            t->topic = rw_str(rw_arena_cstr(&req->arena, e->key.topic));
        if (!rows->fetch->session->by_id && t->topic.n < 0)
            return false;
    }
    rows->last = e;
    out->responses[out->n_responses - 1].n_partitions++;
    e->item.row = rows->next++;
    rw_fetch_row_init(rows->fetch, e->item.row, e->key.partition, error);
    return true;
}

static bool deserves_row(const struct rw_fetch *f, const struct rw_fetch_item *item)
{
    if (item->is_unchecked && f->follower >= 0)
        return false; /* it stays due */
    return item->range.n > 0 || rw_fetch_item_has_news(item);
}

bool rw_fetch_session_rows(struct rw_fetch *f, struct rw_fetch_item **items, size_t n)
{
    struct rw_fetch_session *s = f->session;
    struct rw_fetch_response *out = f->fan.req->out;
    int32_t n_rows = 0;
    for (size_t i = 0; i < n; i++)
        n_rows += deserves_row(f, items[i]);
    RW_LIST_EACH (it, &s->strays)
        n_rows++;
    struct rows rows = {.fetch = f, .next = rw_api_array(f->fan.req, n_rows, sizeof(*rows.next))};
    out->responses = rw_api_array(f->fan.req, n_rows, sizeof(*out->responses));
    out->session_id = s->id;
    bool fine = rows.next && out->responses;
    for (size_t i = 0; fine && i < n; i++) {
        items[i]->row = NULL;
        fine = !deserves_row(f, items[i]) || add_row(&rows, entry_of(items[i]), 0);
    }
    RW_LIST_EACH (it, &s->strays) {
        struct entry *e = RW_CONTAINER(it, struct entry, stray);
        fine = fine && add_row(&rows, e, e->item.base.error);
    }
    return fine;
}

void rw_fetch_session_told(struct rw_fetch *f, struct rw_fetch_item **items, size_t n)
{
    struct rw_fetch_session *s = f->session;
    for (size_t i = 0; i < n; i++) {
        struct rw_fetch_item *item = items[i];
        item->measured_to = item->measured_bytes = 0;
        if (!item->row)
            continue;
        item->is_told = !item->row->error_code && !item->diverges; /* their end is news too */
        item->told = item->at;
        item->was_served = item->row->records.n > 0;
        if (item->was_served)
            item->turn = s->next_turn++;
        if (item->base.error) {
            item->watch->n_items--;
            item->watch = NULL;
            rw_list_push(&s->strays, &entry_of(item)->stray);
        }
    }
}

void rw_fetch_session_leave(struct rw_fetch *f, bool complete)
{
    struct rw_conn *c = f->fan.req->conn;
    struct rw_link queue;
    rw_list_init(&queue);
    rw_list_push_all(&queue, &f->session->queue);
    f->session->current = NULL;
    if (!complete)
        session_close(c);
    for (struct rw_link *it; (it = rw_list_pop(&queue));) {
        struct rw_fetch *next = RW_CONTAINER(it, struct rw_fetch, queue);
        if (rw_fetch_session_is_free(next))
            rw_fetch_begin(next);
    }
}
