/*
 * See markers.h. Markers are written even while producers are refused for lack of disk space: they
 * are small, and read_committed consumers wait for them. Nothing is repeated here; the transaction
 * coordinator does that.
 */
#include "broker/route/markers.h"

#include "base/mem.h"
#include "broker/route/routes_private.h"
#include "meta/apache.h"
#include "wire/error.h"
#include "wire/messages.h"

/* Apache Kafka knows version 2 only since 4.2, and has no use for our tags. */
enum { MARKERS_VERSION = 2, APACHE_MARKERS_VERSION = 1 };

/* ---- at this broker ---- */

int16_t rw_route_marker_write(const struct rw_route_marker *m, struct rw_partition *p)
{
    if (m->leader_epoch >= 0 && m->leader_epoch != p->part.leader_epoch)
        return RW_KERR_NOT_LEADER_OR_FOLLOWER;
    const int code = rw_partition_append_marker(p, p->part.leader_epoch, &m->marker);
    if (code == RW_E_REFUSED)
        return RW_KERR_TRANSACTION_COORDINATOR_FENCED;
    if (code == RW_E_NOT_FOUND)
        return RW_KERR_KAFKA_STORAGE_ERROR;
    return rw_kerr_from_code(code);
}

static void write_marker(struct rw_visit *v, struct rw_partition *p)
{
    const int16_t error = rw_route_marker_write(RW_CONTAINER(v, struct rw_route_marker, visit), p);
    if (error)
        rw_visit_end(v, error);
    else
        rw_visit_await_commit(v, p->part.end);
}

static void visit_ended(struct rw_visit *v)
{
    struct rw_route_marker *m = RW_CONTAINER(v, struct rw_route_marker, visit);
    m->error = v->error;
    m->done(m);
}

void rw_route_marker_refuse(struct rw_shard *s, struct rw_route_marker *m, int16_t error)
{
    m->visit.done = visit_ended;
    rw_visit_refuse(s, &m->visit, error);
}

/* ---- at another: one WriteTxnMarkers, with an entry for each marker ---- */

struct delivery {
    struct rw_route_ask ask;
    struct rw_arena arena;
    struct rw_link markers;
};

static struct rw_route_marker *marker_of(struct rw_link *link)
{
    return RW_CONTAINER(link, struct rw_route_marker, link);
}

enum { NOT_NAMED = INT16_MIN };

static int error_in_entry(const struct rw_write_txn_markers_response_marker *entry,
                          const struct rw_route_marker *m)
{
    for (int32_t t = 0; entry->producer_id == m->marker.producer_id && t < entry->n_topics; t++)
        for (int32_t i = 0; i < entry->topics[t].n_partitions; i++)
            if (entry->topics[t].partitions[i].partition_index == m->visit.index &&
                rw_str_eq(entry->topics[t].name, m->topic))
                return entry->topics[t].partitions[i].error_code;
    return NOT_NAMED;
}

/* Our brokers answer in the order of the request; Apache Kafka's by producer, in any order. That
 * the other broker does not know the partition may only mean that its image is older. */
static int16_t error_in_answer(const struct rw_write_txn_markers_response *out,
                               const struct rw_route_marker *m, int32_t place)
{
    int error = NOT_NAMED;
    for (int32_t i = 0; out && error == NOT_NAMED && i < out->n_markers; i++)
        error = error_in_entry(&out->markers[(place + i) % out->n_markers], m);
    if (error == NOT_NAMED || error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION)
        return RW_KERR_NOT_LEADER_OR_FOLLOWER;
    return (int16_t)error;
}

static void delivery_ended(struct rw_route_ask *ask)
{
    struct delivery *d = RW_CONTAINER(ask, struct delivery, ask);
    int32_t i = 0;
    for (struct rw_link *it; (it = rw_list_pop(&d->markers)); i++) {
        struct rw_route_marker *m = marker_of(it);
        m->error = error_in_answer(ask->code ? NULL : ask->response, m, i);
        m->done(m);
    }
    rw_arena_deinit(&d->arena);
    rw_free(d);
}

static bool list_markers(struct delivery *d, size_t n, struct rw_write_txn_markers_request *in)
{
    struct rw_write_txn_markers_request_topic *topics =
        rw_arena_array(&d->arena, n, sizeof(*topics));
    in->markers = rw_arena_array(&d->arena, n, sizeof(*in->markers));
    if (!topics || !in->markers)
        return false;
    RW_LIST_EACH (it, &d->markers) {
        struct rw_route_marker *m = marker_of(it);
        *topics = (struct rw_write_txn_markers_request_topic){
            .name = m->topic, .n_partition_indexes = 1, .partition_indexes = &m->visit.index};
        in->markers[in->n_markers++] = (struct rw_write_txn_markers_request_marker){
            .producer_id = m->marker.producer_id,
            .producer_epoch = m->marker.producer_epoch,
            .transaction_result = m->marker.commit,
            .n_topics = 1,
            .topics = topics++,
            .coordinator_epoch = m->marker.coordinator_epoch,
            .transaction_version = m->marker.raises_epoch ? 2 : 0,
            .leader_epoch = m->leader_epoch,
            .sent_at = m->marker.sent_at};
    }
    return true;
}

/* Takes those for one broker out of `markers`. */
static void deliver(struct rw_shard *s, struct rw_link *markers, int32_t broker)
{
    struct rw_write_txn_markers_request request = {0};
    struct delivery *d = rw_zalloc(sizeof(*d));
    struct rw_link lost, *taken = d ? &d->markers : &lost;
    size_t n = 0;
    rw_list_init(taken);
    RW_LIST_EACH_SAFE (it, next, markers)
        if (marker_of(it)->broker == broker) {
            rw_list_remove(it);
            rw_list_push(taken, it);
            n++;
        }
    if (!d || !list_markers(d, n, &request)) {
        for (struct rw_link *it; (it = rw_list_pop(taken));)
            rw_route_marker_refuse(s, marker_of(it), RW_KERR_NOT_LEADER_OR_FOLLOWER);
        if (d)
            rw_arena_deinit(&d->arena);
        rw_free(d);
        return;
    }
    const bool is_apache = rw_meta_is_apache(rw_meta_broker(&s->view->meta, broker));
    d->ask = (struct rw_route_ask){.broker = broker,
                                   .lane = RW_LANE_MARKERS,
                                   .api_key = RW_API_WRITE_TXN_MARKERS,
                                   .version = is_apache ? APACHE_MARKERS_VERSION : MARKERS_VERSION,
                                   .request = &request,
                                   .arena = &d->arena,
                                   .timeout_us = RW_ROUTE_WRITE_TIMEOUT_US,
                                   .done = delivery_ended};
    rw_route_ask(s, &d->ask);
    d->ask.request = NULL;
}

struct rw_marker_round {
    struct rw_msg turn;
    struct rw_link markers;
};

static void send_round(struct rw_shard *s, struct rw_msg *msg)
{
    struct rw_marker_round *round = RW_CONTAINER(msg, struct rw_marker_round, turn);
    if (s->routes)
        s->routes->round = NULL;
    while (!rw_list_empty(&round->markers))
        deliver(s, &round->markers, marker_of(round->markers.next)->broker);
    rw_free(round);
}

/* NULL: no memory, or the broker stops. */
static struct rw_marker_round *this_round(struct rw_shard *s)
{
    struct rw_routes *r = s->routes;
    if (r && !r->round && (r->round = rw_zalloc(sizeof(*r->round)))) {
        r->round->turn.run = send_round;
        rw_list_init(&r->round->markers);
        rw_shard_send(s, &r->round->turn);
    }
    return r ? r->round : NULL;
}

void rw_route_marker(struct rw_shard *s, struct rw_str topic, int32_t index,
                     struct rw_route_marker *m)
{
    const struct rw_meta_topic *t = rw_meta_topic(&s->view->meta, topic);
    const struct rw_leader leader = rw_leader_of(s, t, index);
    struct rw_marker_round *round;
    m->topic = topic;
    m->broker = leader.broker;
    m->visit = (struct rw_visit){
        .topic_id = t->id, .index = index, .write = write_marker, .done = visit_ended};
    if (leader.is_here)
        rw_visit_begin(s, &m->visit);
    else if (leader.broker != RW_META_NO_LEADER && (round = this_round(s)))
        rw_list_push(&round->markers, &m->link);
    else
        rw_route_marker_refuse(s, m, RW_KERR_NOT_LEADER_OR_FOLLOWER);
}
