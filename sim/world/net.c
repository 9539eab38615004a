/*
 * A connection is two ends, made together and kept until the world ends. Each end has a queue of
 * packets to the other, of which the first is on its way.
 */
#include "sim/world/net.h"

#include <stdio.h>
#include <stdlib.h>
#include "base/assert.h"
#include "base/mem.h"

enum packet_kind { SYN, SYN_ACK, DATA, FIN, RST };

struct packet {
    struct rw_link link;
    enum packet_kind kind;
    int64_t sent_us, due_us;
    size_t n, n_read;
    uint8_t bytes[];
};

struct end {
    struct rw_sock sock; /* first: the interface */
    struct rw_sim_host *host;
    uint16_t port;
    struct end *other;
    struct rw_link link; /* in its host's sockets or its listener's backlog */
    struct rw_link outgoing, incoming;
    struct rw_sim_event delivery;
    size_t unread;        /* of what it sent */
    int64_t next_late_us; /* of the next packet that it sends */
    bool is_caller, is_connected, has_ended, is_reset, is_lost, is_closed;
    struct rw_loop *loop;
    struct rw_sim_source source;
    unsigned wanted;
    void (*ready)(void *arg, unsigned events);
    void *arg;
};

struct listener {
    struct rw_listener listener; /* first: the interface */
    struct rw_sim_host *host;
    uint16_t port;
    struct rw_link link, backlog;
    bool is_paused;
    struct rw_loop *loop; /* NULL: not open */
    struct rw_sim_source source;
    void (*accepted)(void *arg, struct rw_sock *take_sock);
    void *arg;
};

struct rw_lookup {
    struct rw_net_lookup found;
    int64_t due_us;
};

static struct rw_sim_weather weather;
static struct rw_sim_host hosts[RW_SIM_HOSTS];

static struct rw_net_peer without_text(int host, uint16_t port)
{
    return (struct rw_net_peer){.ip = {[10] = 0xff, 0xff, 10, 0, 0, (uint8_t)host}, .port = port};
}

static void address_of(int host, uint16_t port, struct rw_net_peer *ret_address)
{
    *ret_address = without_text(host, port);
    snprintf(ret_address->text, sizeof(ret_address->text), "10.0.0.%d:%u", host, port);
}

/* ---- what an end has to tell ---- */

static unsigned events_of(const struct end *e)
{
    if (e->is_reset)
        return e->wanted ? RW_NET_READ | RW_NET_WRITE | RW_NET_HANGUP : 0;
    unsigned events = 0;
    if (!rw_list_empty(&e->incoming) || e->has_ended)
        events |= RW_NET_READ;
    if (e->is_connected && e->unread < weather.window)
        events |= RW_NET_WRITE;
    return events & e->wanted;
}

static void notify_end(struct end *e)
{
    if (e->loop && events_of(e))
        rw_sim_loop_notify(e->loop, &e->source);
}

static void poll_end(struct rw_sim_source *s)
{
    struct end *e = RW_CONTAINER(s, struct end, source);
    unsigned events = events_of(e);
    if (e->is_reset)
        e->wanted = 0; /* as libuv, which stops watching */
    if (events)
        e->ready(e->arg, events);
    notify_end(e);
}

static void notify_listener(struct listener *l)
{
    if (!l->is_paused && !rw_list_empty(&l->backlog))
        rw_sim_loop_notify(l->loop, &l->source);
}

static void poll_listener(struct rw_sim_source *s)
{
    struct listener *l = RW_CONTAINER(s, struct listener, source);
    struct rw_link *next = l->is_paused ? NULL : rw_list_pop(&l->backlog);
    if (!next)
        return;
    rw_list_push(&l->host->sockets, next);
    notify_listener(l);
    l->accepted(l->arg, &RW_CONTAINER(next, struct end, link)->sock);
}

/* ---- packets ---- */

static bool is_struck(int ppm)
{
    return ppm && rw_sim_below(1000000) < ppm;
}

static struct packet *first_packet(const struct rw_link *queue)
{
    return rw_list_empty(queue) ? NULL : RW_CONTAINER(queue->next, struct packet, link);
}

static void drop_packets(struct rw_link *queue)
{
    RW_LIST_EACH_SAFE (link, next, queue)
        rw_free(RW_CONTAINER(link, struct packet, link));
    rw_list_init(queue);
}

static bool is_far(const struct rw_sim_host *h)
{
    return h->number >= 1 && h->number <= weather.n_far;
}

static struct packet *send_packet(struct end *e, enum packet_kind kind, size_t n)
{
    struct packet *p = rw_sim_new(sizeof(*p) + n);
    int64_t delay_us = is_struck(weather.late_ppm) ? rw_sim_spread(5 * RW_SIM_MS, 2 * RW_SIM_SECOND)
                                                   : rw_sim_spread(10, weather.latency_us);
    if (is_far(e->host) && e->other && is_far(e->other->host))
        delay_us += weather.distance_us + (int64_t)n * weather.byte_ns / 1000;
    delay_us += e->next_late_us;
    e->next_late_us = 0;
    p->kind = kind;
    p->n = n;
    p->sent_us = rw_sim_now_us();
    p->due_us = p->sent_us + delay_us;
    if (rw_list_empty(&e->outgoing))
        rw_sim_event_in(&e->delivery, delay_us);
    rw_list_push(&e->outgoing, &p->link);
    return p;
}

static void reset_end(struct end *e)
{
    e->is_reset = true;
    if (rw_sim_chance(50))
        drop_packets(&e->incoming);
    notify_end(e);
}

static struct listener *listener_at(struct rw_sim_host *h, uint16_t port)
{
    RW_LIST_EACH (link, &h->listeners)
        if (RW_CONTAINER(link, struct listener, link)->port == port)
            return RW_CONTAINER(link, struct listener, link);
    return NULL;
}

static void answer_syn(struct end *e)
{
    struct listener *l = listener_at(e->host, e->port);
    if (!l || !l->loop) {
        e->is_closed = true;
        send_packet(e, RST, 0);
        return;
    }
    e->is_connected = true;
    send_packet(e, SYN_ACK, 0);
    rw_list_push(&l->backlog, &e->link);
    notify_listener(l);
}

static void receive_packet(struct end *e, struct packet *take_packet)
{
    enum packet_kind kind = take_packet->kind;
    bool is_gone = e->is_closed || e->is_reset;
    if (kind == DATA && !is_gone)
        rw_list_push(&e->incoming, &take_packet->link);
    else
        rw_free(take_packet);
    if (is_gone) {
        if (kind == DATA)
            send_packet(e, RST, 0);
        return;
    }
    e->is_connected |= kind == SYN_ACK;
    e->has_ended |= kind == FIN;
    if (kind == SYN)
        answer_syn(e);
    if (kind == RST)
        reset_end(e);
    notify_end(e);
}

static bool is_held_back(struct end *e)
{
    e->is_lost |= is_struck(weather.lost_ppm);
    const struct end *caller = e->is_caller ? e : e->other;
    return (e->is_lost && weather.lost_ppm) || e->other->host->is_off ||
           weather.is_blocked[caller->host->number][caller->other->host->number] ||
           weather.is_cut[e->host->number][e->other->host->number];
}

static void deliver_packet(struct rw_sim_event *event)
{
    struct end *e = RW_CONTAINER(event, struct end, delivery);
    if (is_held_back(e)) {
        if (e->is_closed && rw_sim_chance(15))
            drop_packets(&e->outgoing); /* the kernel gives up */
        else
            rw_sim_event_in(event, rw_sim_between(20 * RW_SIM_MS, 400 * RW_SIM_MS));
        return;
    }
    struct packet *p = first_packet(&e->outgoing);
    rw_list_remove(&p->link);
    receive_packet(e->other, p);
    if (e->is_connected && is_struck(weather.reset_ppm)) {
        reset_end(e);
        reset_end(e->other);
    }
    if ((p = first_packet(&e->outgoing)))
        rw_sim_event_in(event, p->due_us > rw_sim_now_us() ? p->due_us - rw_sim_now_us() : 0);
}

/* ---- sockets ---- */

static struct end *end_of(struct rw_sock *s)
{
    return (struct end *)s;
}

static struct end *new_end(struct rw_sim_host *h, uint16_t port)
{
    struct end *e = rw_sim_new(sizeof(*e));
    *e = (struct end){.sock.ops = h->net.ops,
                      .host = h,
                      .port = port,
                      .delivery.run = deliver_packet,
                      .source.poll = poll_end};
    rw_list_init(&e->link);
    rw_list_init(&e->outgoing);
    rw_list_init(&e->incoming);
    rw_list_init(&e->source.link);
    return e;
}

static int net_connect(struct rw_net *net, const uint8_t ip[16], uint16_t port,
                       struct rw_sock **ret_sock)
{
    struct end *near = new_end((struct rw_sim_host *)net, (uint16_t)rw_sim_between(32768, 60000));
    struct end *far = new_end(rw_sim_host(ip[15]), port);
    near->is_caller = true;
    near->other = far;
    far->other = near;
    address_of(far->host->number, far->port, &near->sock.peer);
    address_of(near->host->number, near->port, &far->sock.peer);
    rw_list_push(&near->host->sockets, &near->link);
    send_packet(near, SYN, 0);
    *ret_sock = &near->sock;
    return RW_OK;
}

static int net_connect_result(struct rw_sock *s)
{
    return end_of(s)->is_connected ? RW_OK : RW_E_REFUSED;
}

static int net_attach(struct rw_sock *s, struct rw_loop *loop,
                      void (*ready)(void *arg, unsigned events), void *arg)
{
    struct end *e = end_of(s);
    RW_ASSERT(!e->loop && !e->is_closed);
    e->loop = loop;
    e->ready = ready;
    e->arg = arg;
    return RW_OK;
}

static int net_detach(struct rw_sock **s)
{
    struct end *e = end_of(*s);
    e->loop = NULL;
    e->wanted = 0;
    rw_list_remove(&e->source.link);
    return RW_OK;
}

static void net_want(struct rw_sock *s, unsigned events)
{
    RW_ASSERT(!end_of(s)->is_closed);
    end_of(s)->wanted = events;
    notify_end(end_of(s));
}

static int net_recv(struct rw_sock *s, void *into, size_t n, size_t *ret_n)
{
    struct end *e = end_of(s);
    RW_ASSERT(!e->is_closed);
    size_t got = 0;
    for (struct packet *p; got < n && (p = first_packet(&e->incoming));) {
        size_t part = p->n - p->n_read < n - got ? p->n - p->n_read : n - got;
        memcpy((uint8_t *)into + got, p->bytes + p->n_read, part);
        got += part;
        p->n_read += part;
        if (p->n_read == p->n) {
            rw_list_remove(&p->link);
            rw_free(p);
        }
    }
    if (got == 0 && (e->is_reset || !e->has_ended))
        return e->is_reset ? RW_E_CLOSED : RW_E_AGAIN;
    e->other->unread -= got;
    notify_end(e->other);
    *ret_n = got;
    return RW_OK;
}

static void waylay_packet(struct end *e, struct packet *p)
{
    const struct rw_sim_mishap m = weather.waylay(e->host->number, e->other->host->number,
                                                  e->other->port, rw_slice(p->bytes, p->n));
    p->due_us += m.late_us;
    if (p == first_packet(&e->outgoing))
        rw_sim_event_in(&e->delivery, p->due_us - rw_sim_now_us());
    e->other->next_late_us += m.answer_late_us;
    if (m.resets_sender)
        reset_end(e);
}

static int net_send(struct rw_sock *s, const struct rw_iov *iov, size_t n_iov, bool more,
                    size_t *ret_n)
{
    (void)more;
    struct end *e = end_of(s);
    RW_ASSERT(!e->is_closed);
    if (e->is_reset)
        return RW_E_CLOSED;
    if (!e->is_connected || e->unread >= weather.window)
        return RW_E_AGAIN;
    size_t n = 0;
    for (size_t i = 0; i < n_iov; i++)
        n += iov[i].n;
    if (n > weather.window - e->unread)
        n = weather.window - e->unread;
    e->next_late_us += e->host->next_late_us;
    e->host->next_late_us = 0;
    struct packet *p = n ? send_packet(e, DATA, n) : NULL;
    for (size_t i = 0, at = 0; i < n_iov && at < n; at += iov[i++].n)
        if (iov[i].n)
            memcpy(p->bytes + at, iov[i].p, iov[i].n < n - at ? iov[i].n : n - at);
    if (p && e->is_caller && weather.waylay)
        waylay_packet(e, p);
    e->unread += n;
    e->host->sent_bytes += n;
    rw_sim_trace(n);
    *ret_n = n;
    return RW_OK;
}

static int net_send_file(struct rw_sock *s, struct rw_file *f, uint64_t at, size_t n, size_t *ret_n)
{
    uint8_t bytes[16384];
    size_t got;
    int code = rw_file_read_at(f, at, bytes, n < sizeof(bytes) ? n : sizeof(bytes), &got);
    if (code || got == 0)
        return code ? code : RW_E_SHORT;
    return net_send(s, &(struct rw_iov){bytes, got}, 1, false, ret_n);
}

static int net_local(struct rw_sock *s, struct rw_net_peer *ret_local)
{
    address_of(end_of(s)->host->number, end_of(s)->port, ret_local);
    return RW_OK;
}

static void net_shutdown_write(struct rw_sock *s)
{
    send_packet(end_of(s), FIN, 0);
}

static void forget_end(struct end *e)
{
    RW_ASSERT(!e->is_closed);
    e->is_closed = true;
    e->loop = NULL;
    drop_packets(&e->incoming);
    rw_list_remove(&e->source.link);
    rw_list_remove(&e->link);
}

static void net_close(struct rw_sock *s)
{
    struct end *e = end_of(s);
    if (!e->is_reset)
        send_packet(e, rw_list_empty(&e->incoming) ? FIN : RST, 0);
    forget_end(e);
}

/* A process that dies in a turn has not sent what it said in that turn: the checks, which look at
 * it between turns, would not know the grounds. */
static void unsend_last_words(struct end *e)
{
    RW_LIST_EACH_SAFE (link, next, &e->outgoing) {
        struct packet *p = RW_CONTAINER(link, struct packet, link);
        if (p->kind == DATA && p->sent_us == rw_sim_now_us()) {
            rw_list_remove(link);
            rw_free(p);
        }
    }
    if (rw_list_empty(&e->outgoing))
        rw_sim_event_cancel(&e->delivery);
}

static size_t close_all(struct rw_link *ends, bool lost_power)
{
    size_t n = 0;
    RW_LIST_EACH_SAFE (link, next, ends) {
        struct end *e = RW_CONTAINER(link, struct end, link);
        if (lost_power)
            forget_end(e);
        else
            net_close(&e->sock);
        n++;
    }
    return n;
}

/* ---- listeners ---- */

static struct listener *listener_of(struct rw_listener *l)
{
    return (struct listener *)l;
}

static int net_bind(struct rw_net *net, const char *host, uint16_t port,
                    struct rw_listener **ret_listener, struct rw_err *ret_err)
{
    struct rw_sim_host *h = (struct rw_sim_host *)net;
    if (listener_at(h, port))
        return rw_err_set(ret_err, RW_E_EXISTS, "%s:%u is taken", host, port);
    struct listener *l = rw_sim_new(sizeof(*l));
    *l = (struct listener){
        .listener.ops = net->ops, .host = h, .port = port, .source.poll = poll_listener};
    rw_list_init(&l->backlog);
    rw_list_init(&l->source.link);
    rw_list_push(&h->listeners, &l->link);
    *ret_listener = &l->listener;
    return RW_OK;
}

static uint16_t listener_port(struct rw_listener *l)
{
    return listener_of(l)->port;
}

static int listener_open(struct rw_listener *listener, struct rw_loop *loop, int backlog,
                         void (*accepted)(void *arg, struct rw_sock *take_sock), void *arg)
{
    (void)backlog;
    struct listener *l = listener_of(listener);
    l->loop = loop;
    l->accepted = accepted;
    l->arg = arg;
    return RW_OK;
}

static void listener_pause(struct rw_listener *l, bool paused)
{
    listener_of(l)->is_paused = paused;
    notify_listener(listener_of(l));
}

static void listener_close(struct rw_listener *listener)
{
    struct listener *l = listener_of(listener);
    close_all(&l->backlog, l->host->is_off);
    rw_list_remove(&l->source.link);
    rw_list_remove(&l->link);
    rw_free(l);
}

/* ---- names ---- */

static int net_host_name(struct rw_net *net, char *name, size_t size)
{
    snprintf(name, size, "10.0.0.%d", ((struct rw_sim_host *)net)->number);
    return RW_OK;
}

static int net_look_up(struct rw_net *net, const char *host, struct rw_lookup **ret_lookup)
{
    struct rw_lookup *l = rw_zalloc(sizeof(*l));
    if (!l)
        return RW_E_NOMEM;
    if (weather.lookup_us && is_far(RW_CONTAINER(net, struct rw_sim_host, net)))
        l->due_us = rw_sim_now_us() + rw_sim_spread(1, weather.lookup_us);
    if (strncmp(host, "10.0.0.", 7) == 0) {
        const struct rw_net_peer address = without_text((int)strtol(host + 7, NULL, 10), 0);
        memcpy(l->found.ip[l->found.n++], address.ip, sizeof(address.ip));
        snprintf(l->found.name, sizeof(l->found.name), "%s", host);
    }
    *ret_lookup = l;
    return RW_OK;
}

static int lookup_result(const struct rw_lookup *l, const struct rw_net_lookup **ret_result)
{
    if (rw_sim_now_us() < l->due_us)
        return RW_E_AGAIN;
    if (l->found.n == 0)
        return RW_E_DNS;
    *ret_result = &l->found;
    return RW_OK;
}

static void lookup_free(struct rw_lookup *l)
{
    rw_free(l);
}

/* ---- hosts ---- */

void rw_sim_net_init(void)
{
    static const struct rw_net_ops ops = {.host_name = net_host_name,
                                          .look_up = net_look_up,
                                          .lookup_result = lookup_result,
                                          .lookup_free = lookup_free,
                                          .bind = net_bind,
                                          .listener_port = listener_port,
                                          .listener_open = listener_open,
                                          .listener_pause = listener_pause,
                                          .listener_close = listener_close,
                                          .connect = net_connect,
                                          .connect_result = net_connect_result,
                                          .attach = net_attach,
                                          .detach = net_detach,
                                          .want = net_want,
                                          .recv = net_recv,
                                          .send = net_send,
                                          .send_file = net_send_file,
                                          .local = net_local,
                                          .shutdown_write = net_shutdown_write,
                                          .close = net_close};
    weather = (struct rw_sim_weather){.latency_us = 200, .window = 1 << 16};
    for (int i = 0; i < RW_SIM_HOSTS; i++) {
        hosts[i] = (struct rw_sim_host){.net = {&ops}, .number = i};
        rw_list_init(&hosts[i].listeners);
        rw_list_init(&hosts[i].sockets);
    }
}

struct rw_sim_weather *rw_sim_weather(void)
{
    return &weather;
}

struct rw_sim_host *rw_sim_host(int number)
{
    RW_ASSERT(number >= 0 && number < RW_SIM_HOSTS);
    return &hosts[number];
}

size_t rw_sim_host_release(struct rw_sim_host *h, bool lost_power)
{
    h->is_off = lost_power;
    RW_LIST_EACH (link, &h->sockets)
        unsend_last_words(RW_CONTAINER(link, struct end, link));
    size_t n = close_all(&h->sockets, lost_power);
    RW_LIST_EACH_SAFE (link, next, &h->listeners) {
        listener_close(&RW_CONTAINER(link, struct listener, link)->listener);
        n++;
    }
    return n;
}
