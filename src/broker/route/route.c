/* See route.h. */
#include "broker/route/routes_private.h"

#include "base/mem.h"
#include "broker/connection/inner.h"
#include "broker/metadata/view.h"
#include "broker/route/versions.h"
#include "meta/apache.h"
#include "wire/error.h"

enum { IDLE_US = 60000000 };

static const struct lane {
    const char *purpose;
    size_t connections_max; /* for each broker and shard */
    bool is_alone, is_for_clients;
} lanes[] = {[RW_LANE_ALONE] = {"ask", 1024, .is_alone = true},
             [RW_LANE_QUICK] = {"quick", 1},
             [RW_LANE_APPENDS] = {"append", 16},
             [RW_LANE_MARKERS] = {"markers", 8},
             [RW_LANE_COORDINATORS] = {"coordinators", 16},
             [RW_LANE_CALLS] = {"calls", 4096, .is_alone = true, .is_for_clients = true},
             [RW_LANE_MEMBERS] = {"members", 16, .is_for_clients = true}};

struct rw_route_connection {
    struct rw_link link;
    struct rw_shard *shard;
    struct rw_peer *peer;
    int32_t broker;
    enum rw_lane lane;
    struct rw_link requests;
    int64_t asked_us; /* when it became busy: the later, the less likely that it is stuck */
    struct rw_timer idle;
};

static struct rw_route_connection *connection_of(struct rw_link *link)
{
    return RW_CONTAINER(link, struct rw_route_connection, link);
}

static void request_ended(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_route_request *r = RW_CONTAINER(m, struct rw_route_request, ending);
    (void)s;
    r->base.done(&r->base);
}

void rw_route_end_later(struct rw_shard *s, struct rw_route_request *r, int code)
{
    r->connection = NULL;
    r->base.code = code;
    r->ending.run = request_ended;
    rw_shard_send(s, &r->ending);
}

static void close_connection(struct rw_route_connection *c, int code)
{
    rw_peer_free(c->peer);
    for (struct rw_link *it; (it = rw_list_pop(&c->requests));)
        rw_route_end_later(c->shard, RW_CONTAINER(it, struct rw_route_request, link), code);
    rw_timer_stop(c->shard->loop, &c->idle);
    rw_list_remove(&c->link);
    rw_free(c);
}

static void idle_too_long(struct rw_timer *t)
{
    close_connection(RW_CONTAINER(t, struct rw_route_connection, idle), RW_E_CLOSED);
}

static int find_connection(struct rw_shard *s, const struct rw_route_request *r,
                           struct rw_route_connection **ret_connection)
{
    struct rw_route_connection *last = NULL;
    size_t busy = 0;
    RW_LIST_EACH (it, &s->routes->connections) {
        struct rw_route_connection *c = connection_of(it);
        if (c->broker != r->broker || c->lane != r->lane)
            continue;
        if (rw_list_empty(&c->requests)) {
            *ret_connection = c;
            return RW_OK;
        }
        if (!last || c->asked_us > last->asked_us)
            last = c;
        busy++;
    }
    if (last && busy >= lanes[r->lane].connections_max) {
        *ret_connection = last;
        return lanes[r->lane].is_alone ? RW_E_LIMIT : RW_OK;
    }
    struct rw_route_connection *c = rw_alloc(sizeof(*c));
    struct rw_peer *peer = c ? rw_peer_new(s, lanes[r->lane].purpose) : NULL;
    if (!peer) {
        rw_free(c);
        return RW_E_NOMEM;
    }
    if (lanes[r->lane].is_for_clients)
        rw_peer_act_as_client(peer);
    *c = (struct rw_route_connection){
        .shard = s, .peer = peer, .broker = r->broker, .lane = r->lane, .idle.fire = idle_too_long};
    rw_list_init(&c->requests);
    rw_list_push(&s->routes->connections, &c->link);
    *ret_connection = c;
    return RW_OK;
}

static void call_ended(struct rw_node_request *call)
{
    struct rw_route_request *r = RW_CONTAINER(call, struct rw_route_request, call.base);
    struct rw_route_connection *c = r->connection;
    if (c)
        rw_list_remove(&r->link);
    if (c && rw_list_empty(&c->requests))
        rw_timer_start_in(c->shard->loop, &c->idle, IDLE_US);
    r->connection = NULL;
    r->base.code = call->code;
    r->base.response = call->response;
    r->base.done(&r->base);
}

static int choose_peer(struct rw_shard *s, struct rw_route_request *r, struct rw_peer **ret_peer)
{
    struct rw_peer **own = r->own_connection;
    if (own && !*own && (*own = rw_peer_new(s, "")))
        rw_peer_act_as_client(*own);
    const int code = !own ? find_connection(s, r, &r->connection) : *own ? RW_OK : RW_E_NOMEM;
    if (code)
        return code;
    *ret_peer = own ? *own : r->connection->peer;
    if (own)
        return RW_OK;
    rw_timer_stop(s->loop, &r->connection->idle);
    if (rw_list_empty(&r->connection->requests))
        r->connection->asked_us = rw_shard_now_us(s);
    rw_list_push(&r->connection->requests, &r->link);
    return RW_OK;
}

void rw_route_ask(struct rw_shard *s, struct rw_route_request *r)
{
    r->base.response = NULL;
    if (s->routes && r->local && r->broker == rw_config_broker(s->config)->node_id) {
        rw_route_ask_locally(s, r);
        return;
    }
    const bool is_apache =
        s->routes && rw_meta_is_apache(rw_meta_broker(&s->view->meta, r->broker));
    struct rw_peer *peer = NULL;
    const char *host = NULL;
    uint16_t port = 0;
    int code = s->routes ? RW_E_NOT_FOUND : RW_E_CANCELED;
    if (is_apache && r->base.api_key >= RW_API_OWN_KEYS)
        code = RW_E_UNSUPPORTED;
    else if (s->routes && rw_view_peer_address(s, r->broker, &host, &port))
        code = choose_peer(s, r, &peer);
    if (code) {
        rw_route_end_later(s, r, code);
        return;
    }
    if (is_apache)
        r->base.version = rw_route_apache_version(r->base.api_key, r->base.version);
    r->call = (struct rw_peer_request){rw_passed_on(&r->base, call_ended),
                                       .is_independent = !r->own_connection};
    rw_peer_aim(peer, host, port);
    rw_peer_call(peer, &r->call);
}

void rw_route_cancel(struct rw_route_request *r)
{
    if (r->handled)
        rw_inner_cancel(r->handled);
    else if (r->own_connection && r->call.peer)
        rw_peer_reset(r->call.peer);
    else if (r->connection && lanes[r->lane].is_alone)
        close_connection(r->connection, RW_E_CANCELED);
}

int16_t rw_route_error(int code)
{
    switch (code) {
    case RW_OK:
        return RW_KERR_NONE;
    case RW_E_TIMEOUT:
        return RW_KERR_REQUEST_TIMED_OUT;
    case RW_E_FULL:
        return RW_KERR_THROTTLING_QUOTA_EXCEEDED;
    case RW_E_NOT_FOUND:
        return RW_KERR_LEADER_NOT_AVAILABLE;
    case RW_E_INVAL:
    case RW_E_TOO_BIG:
    case RW_E_UNSUPPORTED:
        return RW_KERR_INVALID_REQUEST;
    default:
        return code == RW_E_IO ? RW_KERR_KAFKA_STORAGE_ERROR : RW_KERR_NETWORK_EXCEPTION;
    }
}

int rw_routes_start(struct rw_shard *s)
{
    s->routes = rw_zalloc(sizeof(*s->routes));
    if (!s->routes)
        return RW_E_NOMEM;
    rw_list_init(&s->routes->connections);
    s->routes->holds = 1;
    return RW_OK;
}

/* A broker that hangs or is cut off says nothing; that it was fenced is the first sign. */
void rw_routes_metadata_changed(struct rw_shard *s)
{
    if (!s->routes)
        return;
    RW_LIST_EACH_SAFE (it, next, &s->routes->connections) {
        const struct rw_meta_broker *b = rw_meta_broker(&s->view->meta, connection_of(it)->broker);
        if (!b || b->fenced)
            close_connection(connection_of(it), RW_E_CLOSED);
    }
}

void rw_routes_release(struct rw_shard *s, struct rw_routes *routes)
{
    if (--routes->holds > 0)
        return;
    routes->stopped(s);
    rw_free(routes);
}

void rw_routes_cancel(struct rw_shard *s)
{
    if (!s->routes)
        return;
    RW_LIST_EACH_SAFE (it, next, &s->routes->connections)
        close_connection(connection_of(it), RW_E_CANCELED);
}

void rw_routes_stop(struct rw_shard *s, void (*stopped)(struct rw_shard *s))
{
    struct rw_routes *routes = s->routes;
    if (!routes) {
        stopped(s);
        return;
    }
    rw_routes_cancel(s);
    rw_buf_deinit(&s->routes->spare_producers);
    rw_routes_forget_masks(s->routes);
    rw_routes_forget_prefix_usage(s->routes);
    s->routes = NULL;
    routes->stopped = stopped;
    rw_routes_release(s, routes);
}
