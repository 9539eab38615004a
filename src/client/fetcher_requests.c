/*
 * Sends the fetcher's requests, and waits for their responses.
 *
 * In a fetch session (KIP-227) a request names only the partitions whose offset has changed. Any
 * other change closes the session. A new one is opened once the set of partitions is stable and one
 * of them has caught up, so a short read takes no slot in the broker's session cache.
 *
 * A response has records of only so many partitions. If far more are behind, a request names just a
 * window of them, and those then go to the back. Otherwise each request would cost the broker as
 * much as all partitions, and catching up would take quadratic time.
 */
#include "client/fetcher_private.h"

#include "base/assert.h"
#include "base/order.h"

enum { FETCH_BY_NAME = 12, FETCH_BY_ID = 13 };
enum { SESSION_OPEN = 0, SESSION_CLOSE = -1 }; /* as session epochs */
/* A follower answers a Fetch whose replica id is that of Kafka's debugging tools. */
enum { CONSUMER = -1, DEBUGGING_REPLICA = -2 };
enum {
    SHARE_BYTES_MIN = 1 << 20,
    QUOTA_BYTES = 1 << 20, /* Kafka never sends a response that is larger than a quota allows */
    CHECK_US = 250000,     /* the longest wait before timeouts are checked */
    WINDOW = 1024,         /* of the partitions that are behind */
    WATCHED_MAX = 256      /* further connections are read after that wait */
};

/* ---- building a request ---- */

struct summary {
    int32_t n, n_behind, cold_wait_ms;
    bool lacks_ids, is_probe, is_window;
};

static struct summary summarize(const struct rw_fetch_broker *b)
{
    struct summary s = {0};
    RW_LIST_EACH (it, &b->partitions) {
        const struct rw_fetch_state *p = rw_fetch_state_of(it);
        const bool is_behind = p->known_end < 0 || p->fetch_at < p->known_end;
        s.is_window = is_behind && s.n_behind == WINDOW;
        if (s.is_window)
            break;
        s.n++;
        s.n_behind += is_behind;
        s.cold_wait_ms = (int32_t)rw_max(s.cold_wait_ms, p->cold_wait_ms);
        s.lacks_ids |= rw_uuid_is_zero(p->topic_id);
        s.is_probe |= p->needs_probe;
    }
    return s;
}

static void choose_session(struct rw_fetch_broker *b, const struct summary *s,
                           struct rw_fetch_request *m)
{
    if (b->needs_full_request || s->is_probe || s->is_window)
        b->session_epoch = SESSION_CLOSE;
    else if (b->session_id)
        b->session_epoch = b->session_epoch % INT32_MAX + 1;
    else
        b->session_epoch = s->n_behind < s->n ? SESSION_OPEN : SESSION_CLOSE;
    b->is_probe = s->is_probe;
    b->is_window = s->is_window && !s->is_probe;
    b->needs_full_request = s->is_probe || s->is_window;
    m->session_id = b->session_id;
    m->session_epoch = b->session_epoch;
}

/* With the leader epoch and the topic id, the broker rejects the request after every change that
 * could have replaced records. */
static int add_partitions(struct rw_fetcher *f, struct rw_fetch_broker *b, const struct summary *s,
                          struct rw_fetch_request *m)
{
    const int32_t share = (int32_t)rw_max(rw_min(SHARE_BYTES_MIN, m->max_bytes),
                                          m->max_bytes / (s->n_behind > 0 ? s->n_behind : 1));
    const struct rw_topic *last = NULL;
    int32_t place = 0;
    rw_arena_reset(&f->scratch);
    struct rw_fetch_request_partition *row =
        rw_arena_array(&f->scratch, (size_t)s->n, sizeof(*row));
    if (!row || !(m->topics = rw_arena_array(&f->scratch, (size_t)s->n, sizeof(*m->topics))))
        return RW_E_NOMEM;
    RW_LIST_EACH (it, &b->partitions) {
        struct rw_fetch_state *p = rw_fetch_state_of(it);
        const struct rw_topic *t = p->pub.range.topic;
        p->is_requested = place++ < s->n && (!s->is_probe || (p->needs_probe && m->n_topics == 0));
        p->needs_probe &= !p->is_requested;
        if (!p->is_requested || (m->session_epoch > 0 && p->requested_at == p->fetch_at))
            continue;
        if (!last || t != last || !rw_uuid_eq(m->topics[m->n_topics - 1].topic_id, p->topic_id))
            m->topics[m->n_topics++] =
                (struct rw_fetch_request_topic){rw_str(t->name), p->topic_id, .partitions = row};
        last = t;
        m->topics[m->n_topics - 1].n_partitions++;
        rw_fetch_request_partition_init(row);
        row->partition = p->pub.range.partition;
        row->current_leader_epoch = p->leader_epoch;
        row->fetch_offset = p->requested_at = p->fetch_at;
        row++->partition_max_bytes =
            f->options.partition_max_bytes ? f->options.partition_max_bytes : share;
    }
    return RW_OK;
}

static int send_request(struct rw_fetcher *f, struct rw_fetch_broker *b, struct rw_client_err *err)
{
    const struct rw_fetcher_options *o = &f->options;
    const struct summary s = summarize(b);
    struct rw_fetch_request m;
    rw_fetch_request_init(&m);
    m.replica_id = o->reads_replica ? DEBUGGING_REPLICA : CONSUMER;
    const int32_t poll_ms = s.is_window ? 0 : o->max_wait_ms; /* the next window may have records */
    m.max_wait_ms = b->wait_ms = s.is_probe ? 0 : (int32_t)rw_max(poll_ms, s.cold_wait_ms);
    m.min_bytes = s.n_behind > 0 ? 1 : o->min_bytes;
    m.max_bytes = b->max_bytes =
        b->has_quota ? (int32_t)rw_min(o->max_bytes, QUOTA_BYTES) : o->max_bytes;
    m.isolation_level = (int8_t)o->read_committed;
    m.rack_id = RW_STR_LIT("");
    choose_session(b, &s, &m);
    if (add_partitions(f, b, &s, &m))
        return rw_client_no_memory(err);
    b->requested_ms = rw_wall_ms(f->cluster->env->clock);
    b->sent_us = b->heard_us = rw_cluster_now(f->cluster);
    return rw_conn_send(b->conn, RW_API_FETCH, s.lacks_ids ? FETCH_BY_NAME : FETCH_BY_ID, &m, NULL,
                        true, rw_cluster_request_us(f->cluster), err);
}

/* ---- connections ---- */

/* Takes the cluster's connection if it is idle, which saves a handshake and a login. */
static int take_connection(struct rw_cluster *c, struct rw_fetch_broker *b,
                           struct rw_client_err *err)
{
    struct rw_node *node = rw_cluster_node(c, b->node);
    if (!node)
        return rw_client_fail(err, RW_E_REFUSED, "the broker is down");
    struct rw_client_conn *busy = node->conn && node->conn->sent_n > 0 ? node->conn : NULL;
    if (busy)
        node->conn = NULL;
    const int rc = rw_cluster_conn(c, b->node, &b->conn, err);
    node->conn = busy;
    return rc;
}

static void lose_connection(struct rw_fetcher *f, struct rw_fetch_broker *b,
                            const struct rw_client_err *why)
{
    RW_LIST_EACH_SAFE (it, later, &b->partitions) {
        struct rw_fetch_state *p = rw_fetch_state_of(it);
        p->timeouts += b->conn && why->code == RW_E_TIMEOUT;
        /* The only broker cannot be reached at the first try: its address is probably wrong. */
        if (!b->conn && p->failures == 0 && f->cluster->n_nodes == 1 && !rw_fetch_is_at_follower(p))
            rw_fetcher_finish(p, why);
        else
            rw_fetcher_retry(p, why);
    }
    /* The cluster's next call would wait on its own connection to this broker in vain. */
    const struct rw_node *node = rw_cluster_node(f->cluster, b->node);
    if (why->code == RW_E_TIMEOUT && node && node->conn && node->conn->sent_n == 0)
        rw_cluster_drop(f->cluster, node->conn);
    rw_conn_close(f->broken);
    f->broken = b->conn;
    b->conn = NULL;
    b->session_id = 0;
}

static bool is_in_flight(const struct rw_fetch_broker *b)
{
    return b->conn && b->conn->sent_n > 0;
}

static void send_if_due(struct rw_fetcher *f, struct rw_fetch_broker *b)
{
    struct rw_client_err why;
    if (is_in_flight(b) || rw_list_empty(&b->partitions) ||
        rw_cluster_now(f->cluster) < b->send_at_us)
        return;
    if ((!b->conn && take_connection(f->cluster, b, &why)) || send_request(f, b, &why))
        lose_connection(f, b, &why);
}

/* A large response may take long over a slow link, so only silence counts as a timeout. */
static void receive_if_complete(struct rw_fetcher *f, struct rw_fetch_broker *b)
{
    const struct rw_cluster *c = f->cluster;
    const uint64_t had = b->conn->bytes_in;
    struct rw_conn_reply reply;
    struct rw_client_err why;
    /* This bounds the memory: one response is buffered, and one is in flight per broker. */
    RW_ASSERT(rw_list_empty(&f->ready) && b->conn->sent_n == 1);
    rw_arena_reset(&f->response);
    const int rc = rw_conn_receive(b->conn, &f->response, 0, &reply, &why);
    if (b->conn->bytes_in != had)
        b->heard_us = rw_cluster_now(c);
    const int64_t due_us = b->heard_us + b->wait_ms * INT64_C(1000) + c->options.request_timeout_us;
    if (rc == RW_E_TIMEOUT && rw_cluster_now(c) < due_us)
        rw_fetcher_check_late(f, b);
    else if (rc || rw_fetcher_process(f, b, &reply, &why))
        lose_connection(f, b, &why);
    else if (f->options.prefetches)
        send_if_due(f, b);
}

/* ---- the loop ---- */

static int await_brokers(struct rw_fetcher *f, int64_t until_us)
{
    struct rw_stream *streams[WATCHED_MAX];
    size_t n = 0, which = 0;
    RW_LIST_EACH (it, &f->brokers) {
        const struct rw_fetch_broker *b = rw_fetch_broker_of(it);
        if (is_in_flight(b) && n < WATCHED_MAX)
            streams[n++] = b->conn->stream;
        else if (!is_in_flight(b) && !rw_list_empty(&b->partitions))
            until_us = rw_min(until_us, b->send_at_us);
    }
    const int64_t left_us = rw_min(until_us, f->refresh_at_us) - rw_cluster_now(f->cluster);
    const int rc =
        rw_dial_wait(f->cluster->dialer, streams, n, rw_max(0, rw_min(left_us, CHECK_US)), &which);
    return rc == RW_E_TIMEOUT ? RW_OK : rc;
}

/* The broker that delivers goes to the back, so that a busy one cannot starve the others. */
static bool receive_any(struct rw_fetcher *f)
{
    RW_LIST_EACH (it, &f->brokers) {
        if (is_in_flight(rw_fetch_broker_of(it)))
            receive_if_complete(f, rw_fetch_broker_of(it));
        if (!rw_list_empty(&f->ready)) {
            rw_list_remove(it);
            rw_list_push(&f->brokers, it);
            return true;
        }
    }
    return false;
}

int rw_fetcher_poll(struct rw_fetcher *f, int64_t timeout_us, struct rw_client_err *err)
{
    const int64_t until_us = rw_cluster_now(f->cluster) + timeout_us;
    while (rw_list_empty(&f->ready)) {
        rw_conn_close(f->broken);
        f->broken = NULL;
        rw_fetcher_route(f);
        RW_LIST_EACH (it, &f->brokers)
            send_if_due(f, rw_fetch_broker_of(it));
        if (!rw_list_empty(&f->ready))
            break;
        const int rc = await_brokers(f, until_us);
        if (rc)
            return rw_client_fail(err, rc, "waiting for records: %s", rw_code_text(rc));
        if (!receive_any(f) && rw_cluster_now(f->cluster) >= until_us)
            return 0;
    }
    return 1;
}
