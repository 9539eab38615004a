/*
 * Listening: one port at every address that a name stands for. Clients choose among the addresses
 * of "localhost" by chance, so one that is missing looks like a broker that fails now and then.
 *
 *   "", "*"      every address: one IPv6 socket that takes IPv4 as well; without IPv6, one for IPv4
 *   other hosts  a socket for each address that this machine has; those of other machines behind
 *                the same name, and of a family that the system lacks, are left out
 *
 * A closed listener's memory lives until libuv has let go of all its handles, on a later turn of
 * the loop.
 */
#include "os/listen.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "base/assert.h"
#include "base/loopback.h"
#include "base/mem.h"
#include "os/loop_uv.h"
#include "os/net.h"
#include "os/os.h"

#define PLACES_MAX         16
#define ACCEPTS_PER_TURN   64
#define DATAGRAMS_PER_TURN 256
/* How long accepting rests after the OS refused a descriptor. */
#define REST_US 100000
/* A port that the system chose for one address may be taken at another. */
#define CHOICES_MAX 32

struct os_listener;

struct place {
    struct os_listener *listener;
    struct rw_fd_watch watch;
    int fd;
};

struct os_listener {
    struct rw_listener base;
    struct place places[PLACES_MAX];
    int type; /* SOCK_STREAM or SOCK_DGRAM */
    int n_places;
    int n_watched;        /* of places, from the first on */
    struct rw_loop *loop; /* NULL: not open yet */
    struct rw_timer rest;
    bool paused, closed;
    void (*accepted)(void *arg, struct rw_sock *take_sock);
    rw_net_receiver *received;
    void *arg;
};

static struct os_listener *listener_of(struct rw_listener *l)
{
    return (struct os_listener *)(void *)l;
}

/* ---- bind ---- */

static uint16_t *port_in(struct sockaddr_storage *a)
{
    return a->ss_family == AF_INET6 ? &((struct sockaddr_in6 *)(void *)a)->sin6_port
                                    : &((struct sockaddr_in *)(void *)a)->sin_port;
}

uint16_t rw_os_listener_port(struct rw_listener *listener)
{
    struct sockaddr_storage a = {0};
    socklen_t n = sizeof(a);
    if (getsockname(listener_of(listener)->places[0].fd, (struct sockaddr *)&a, &n))
        return 0;
    return ntohs(*port_in(&a));
}

static void release(struct os_listener *l)
{
    while (l->n_places > 0)
        close(l->places[--l->n_places].fd);
}

/* 0 or errno. Port 0: that of the places there are, or any. */
static int add_place(struct os_listener *l, const struct addrinfo *ai, uint16_t port)
{
    static const int on = 1, off = 0;
    struct sockaddr_storage a = {0};
    memcpy(&a, ai->ai_addr, ai->ai_addrlen);
    *port_in(&a) = htons(port || l->n_places == 0 ? port : rw_os_listener_port(&l->base));
    int fd = socket(ai->ai_family, l->type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return errno;
    if (l->type == SOCK_STREAM) /* with UDP it would let two programs share the port */
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (ai->ai_family == AF_INET6)
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
    if (bind(fd, (struct sockaddr *)&a, ai->ai_addrlen)) {
        int err = errno;
        close(fd);
        return err;
    }
    struct rw_net_peer bound = {0};
    rw_os_set_peer(&bound, &a);
    l->base.is_loopback = rw_ip_is_loopback(bound.ip) && (l->n_places == 0 || l->base.is_loopback);
    l->places[l->n_places].listener = l;
    l->places[l->n_places++].fd = fd;
    return 0;
}

/* A hosts file may name an address twice. */
static bool comes_again(const struct addrinfo *ai)
{
    for (const struct addrinfo *next = ai->ai_next; next; next = next->ai_next)
        if (next->ai_addrlen == ai->ai_addrlen &&
            memcmp(next->ai_addr, ai->ai_addr, ai->ai_addrlen) == 0)
            return true;
    return false;
}

static bool is_lacking(int err)
{
    return err == EADDRNOTAVAIL || err == EAFNOSUPPORT;
}

static int bind_each(struct os_listener *l, const struct addrinfo *all, uint16_t port)
{
    for (const struct addrinfo *ai = all; ai && l->n_places < PLACES_MAX; ai = ai->ai_next) {
        int err = comes_again(ai) ? 0 : add_place(l, ai, port);
        if (err && !is_lacking(err))
            return err;
    }
    return l->n_places ? 0 : EADDRNOTAVAIL;
}

static int bind_every(struct os_listener *l, const struct addrinfo *all, uint16_t port)
{
    int err = EADDRNOTAVAIL;
    for (int pass = 0; pass < 2 && is_lacking(err); pass++)
        for (const struct addrinfo *ai = all; ai && is_lacking(err); ai = ai->ai_next)
            if ((ai->ai_family == AF_INET6) == (pass == 0))
                err = add_place(l, ai, port);
    return err;
}

static int bind_all(struct os_listener *l, const struct addrinfo *all, bool every, uint16_t port)
{
    int err = EADDRINUSE;
    for (int i = 0; i < (port ? 1 : CHOICES_MAX) && err == EADDRINUSE; i++) {
        err = every ? bind_every(l, all, port) : bind_each(l, all, port);
        if (err)
            release(l);
    }
    return err;
}

static int bind_code(int err, const char *host, uint16_t port, struct rw_err *ret_err)
{
    switch (err) {
    case EADDRINUSE:
        return rw_err_set(ret_err, RW_E_EXISTS, "%s:%u is already in use by another process", host,
                          port);
    case EACCES:
        return rw_err_set(ret_err, RW_E_PERM, "no permission to listen on %s:%u%s", host, port,
                          port < 1024 ? " (ports below 1024 need privileges)" : "");
    case EADDRNOTAVAIL:
        return rw_err_set(ret_err, RW_E_INVAL, "%s is not an address of this machine", host);
    default:
        return rw_err_set(ret_err, rw_os_code(err), "cannot listen on %s:%u: %s", host, port,
                          strerror(err));
    }
}

/* host NULL: this machine itself, as clients see it from within (loopback). */
static int bind_name(struct os_listener *l, const char *host, bool every, uint16_t port,
                     struct rw_err *ret_err)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = every ? AI_PASSIVE : 0};
    struct addrinfo *all;
    int rc = getaddrinfo(host, host ? NULL : "0", &hints, &all);
    const char *shown = every ? "*" : host ? host : "localhost";
    if (rc)
        return rw_err_set(ret_err, RW_E_DNS, "cannot resolve the listen address '%s': %s", shown,
                          gai_strerror(rc));
    int err = bind_all(l, all, every, port);
    freeaddrinfo(all);
    return err ? bind_code(err, shown, port, ret_err) : RW_OK;
}

static int bind_type(struct rw_net *net, int type, const char *host, uint16_t port,
                     struct rw_listener **ret_listener, struct rw_err *ret_err)
{
    bool every = !*host || !strcmp(host, "*");
    struct os_listener *l = rw_zalloc(sizeof(*l));
    if (!l)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    l->type = type;
    int code = bind_name(l, every ? NULL : host, every, port, ret_err);
    /* A hosts file without localhost, or with an address for it that this machine lacks. */
    if ((code == RW_E_DNS || code == RW_E_INVAL) && strcmp(host, "localhost") == 0)
        code = bind_name(l, NULL, false, port, ret_err);
    if (code) {
        rw_free(l);
        return code;
    }
    l->base.ops = net->ops;
    *ret_listener = &l->base;
    return RW_OK;
}

int rw_os_listener_bind(struct rw_net *net, const char *host, uint16_t port,
                        struct rw_listener **ret_listener, struct rw_err *ret_err)
{
    return bind_type(net, SOCK_STREAM, host, port, ret_listener, ret_err);
}

int rw_os_listener_bind_datagrams(struct rw_net *net, const char *host, uint16_t port,
                                  struct rw_listener **ret_listener, struct rw_err *ret_err)
{
    return bind_type(net, SOCK_DGRAM, host, port, ret_listener, ret_err);
}

/* Accepted sockets inherit them. The receive buffer must be set before listen(), because it decides
 * which window scale is offered. */
void rw_os_listener_buffers(struct rw_listener *listener, int send_bytes, int receive_bytes)
{
    const struct os_listener *l = listener_of(listener);
    for (int i = 0; i < l->n_places; i++) {
        int fd = l->places[i].fd;
        if (send_bytes >= 0)
            setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &send_bytes, sizeof(send_bytes));
        if (receive_bytes >= 0)
            setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_bytes, sizeof(receive_bytes));
    }
}

/* ---- accept ---- */

static void watch_all(struct os_listener *l)
{
    bool want = !l->paused && !l->rest.armed;
    for (int i = 0; i < l->n_watched; i++)
        rw_fd_watch_want(&l->places[i].watch, want ? UV_READABLE : 0);
}

static void on_datagram(struct rw_fd_watch *w, int status, int events)
{
    struct place *p = RW_CONTAINER(w, struct place, watch);
    struct os_listener *l = p->listener;
    char bytes[UINT16_MAX];
    (void)status;
    (void)events;
    for (int i = 0; i < DATAGRAMS_PER_TURN && !l->paused && !l->closed; i++) {
        struct sockaddr_storage a = {0};
        struct rw_net_peer from = {0};
        socklen_t size = sizeof(a);
        ssize_t n = recvfrom(p->fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&a, &size);
        if (n < 0)
            return;
        rw_os_set_peer(&from, &a);
        l->received(l->arg, (struct rw_str){bytes, (int32_t)n}, &from);
    }
}

static void on_connect(struct rw_fd_watch *w, int status, int events)
{
    struct place *p = RW_CONTAINER(w, struct place, watch);
    struct os_listener *l = p->listener;
    (void)status;
    (void)events;
    for (int i = 0; i < ACCEPTS_PER_TURN && !l->paused && !l->closed; i++) {
        struct sockaddr_storage a = {0};
        socklen_t n = sizeof(a);
        int fd = accept4(p->fd, (struct sockaddr *)&a, &n, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd >= 0) {
            struct rw_sock *s = rw_os_sock_new(fd, &a);
            if (s)
                l->accepted(l->arg, s);
            else
                close(fd); /* the peer sees a reset and comes back */
        } else if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) {
            /* The connection stays in the kernel's queue; without a rest we would spin on it. */
            rw_timer_start_in(l->loop, &l->rest, REST_US);
            watch_all(l);
            return;
        } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
            return;
        } /* else: the peer gave up while it was queued */
    }
}

static void rested(struct rw_timer *t)
{
    watch_all(RW_CONTAINER(t, struct os_listener, rest));
}

static void on_closed(struct rw_fd_watch *w)
{
    struct os_listener *l = RW_CONTAINER(w, struct place, watch)->listener;
    if (--l->n_watched == 0)
        rw_free(l);
}

int rw_os_listener_open(struct rw_listener *listener, struct rw_loop *loop, int backlog,
                        void (*accepted)(void *arg, struct rw_sock *take_sock), void *arg)
{
    struct os_listener *l = listener_of(listener);
    RW_ASSERT(!l->loop);
    l->accepted = accepted;
    l->arg = arg;
    l->rest.fire = rested;
    for (int i = 0; i < l->n_places; i++) {
        struct place *p = &l->places[i];
        if (l->type == SOCK_STREAM && listen(p->fd, backlog))
            return errno == EADDRINUSE ? RW_E_EXISTS : rw_os_code(errno);
        p->watch.ready = l->type == SOCK_STREAM ? on_connect : on_datagram;
        p->watch.closed = on_closed;
        int code = rw_fd_watch_open(&p->watch, loop, p->fd);
        if (code)
            return code;
        l->loop = loop;
        l->n_watched++;
    }
    watch_all(l);
    return RW_OK;
}

int rw_os_listener_receive(struct rw_listener *listener, struct rw_loop *loop,
                           rw_net_receiver *received, void *arg)
{
    listener_of(listener)->received = received;
    return rw_os_listener_open(listener, loop, 0, NULL, arg);
}

void rw_os_listener_pause(struct rw_listener *listener, bool paused)
{
    struct os_listener *l = listener_of(listener);
    l->paused = paused;
    if (l->loop && !l->closed)
        watch_all(l);
}

void rw_os_listener_close(struct rw_listener *listener)
{
    struct os_listener *l = listener_of(listener);
    l->closed = true;
    for (int i = 0; i < l->n_watched; i++)
        rw_fd_watch_close(&l->places[i].watch);
    release(l);
    if (l->loop)
        rw_timer_stop(l->loop, &l->rest);
    else
        rw_free(l);
}
