/*
 * TCP sockets that never block, watched by a loop of loop_uv.c. The calls on a socket are ours, not
 * libuv's streams: those copy what they can not write at once and know no sendfile.
 *
 * A closed socket's memory lives until libuv has let go of its handle, on a later turn of the loop.
 * Every send has MSG_NOSIGNAL; sendfile has no such flag, so a program must ignore SIGPIPE
 * (os/signals.h does).
 */
#include "os/net.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/assert.h"
#include "base/mem.h"
#include "os/listen.h"
#include "os/lookup.h"
#include "os/loop_uv.h"
#include "os/os.h"

#define IOV_MAX_HERE 64
#define COPY_BYTES   16384

struct os_sock {
    struct rw_sock base;
    struct rw_fd_watch watch;
    int fd;
    bool attached;
    void (*ready)(void *arg, unsigned events);
    void *arg;
};

static const struct rw_net_ops ops;

static struct os_sock *sock_of(struct rw_sock *s)
{
    return (struct os_sock *)(void *)s;
}

static int io_code(int err)
{
    if (err == EAGAIN || err == EWOULDBLOCK || err == EINTR)
        return RW_E_AGAIN;
    if (err == ENOMEM || err == ENOBUFS)
        return RW_E_NOMEM;
    return RW_E_CLOSED; /* ECONNRESET, EPIPE, ETIMEDOUT: to us all the same */
}

static void on_ready(struct rw_fd_watch *w, int status, int events)
{
    struct os_sock *s = RW_CONTAINER(w, struct os_sock, watch);
    unsigned e = 0;
    if (status < 0)
        e = RW_NET_READ | RW_NET_WRITE | RW_NET_HANGUP;
    if (events & UV_READABLE)
        e |= RW_NET_READ;
    if (events & UV_WRITABLE)
        e |= RW_NET_WRITE;
    s->ready(s->arg, e);
}

static void on_sock_closed(struct rw_fd_watch *w)
{
    rw_free(RW_CONTAINER(w, struct os_sock, watch));
}

static int net_attach(struct rw_sock *sock, struct rw_loop *loop,
                      void (*ready)(void *arg, unsigned events), void *arg)
{
    struct os_sock *s = sock_of(sock);
    RW_ASSERT(!s->attached);
    s->watch.ready = on_ready;
    s->watch.closed = on_sock_closed;
    s->ready = ready;
    s->arg = arg;
    int code = rw_fd_watch_open(&s->watch, loop, s->fd);
    s->attached = code == RW_OK;
    return code;
}

/* The old socket lives on until its loop has let go of it. */
static int net_detach(struct rw_sock **sock)
{
    struct os_sock *old = sock_of(*sock), *s = rw_alloc(sizeof(*s));
    if (!s)
        return RW_E_NOMEM;
    *s = (struct os_sock){.base = old->base, .fd = old->fd};
    rw_fd_watch_close(&old->watch);
    *sock = &s->base;
    return RW_OK;
}

static void net_want(struct rw_sock *sock, unsigned events)
{
    unsigned e = 0;
    if (events & RW_NET_READ)
        e |= UV_READABLE;
    if (events & RW_NET_WRITE)
        e |= UV_WRITABLE;
    rw_fd_watch_want(&sock_of(sock)->watch, e);
}

static int net_recv(struct rw_sock *sock, void *p, size_t n, size_t *ret_n)
{
    ssize_t got = recv(sock_of(sock)->fd, p, n, MSG_DONTWAIT);
    if (got < 0)
        return io_code(errno);
    *ret_n = (size_t)got;
    return RW_OK;
}

static int net_send(struct rw_sock *sock, const struct rw_iov *iov, size_t n_iov, bool more,
                    size_t *ret_n)
{
    struct iovec v[IOV_MAX_HERE];
    if (n_iov > IOV_MAX_HERE) {
        n_iov = IOV_MAX_HERE;
        more = true;
    }
    for (size_t i = 0; i < n_iov; i++) {
        /* sendmsg does not write through it; POSIX forgot the const. */
        v[i].iov_base = (void *)(uintptr_t)iov[i].p;
        v[i].iov_len = iov[i].n;
    }
    struct msghdr m = {.msg_iov = v, .msg_iovlen = n_iov};
    int flags = MSG_NOSIGNAL | MSG_DONTWAIT | (more ? MSG_MORE : 0);
    ssize_t put = n_iov == 1 ? send(sock_of(sock)->fd, v[0].iov_base, v[0].iov_len, flags)
                             : sendmsg(sock_of(sock)->fd, &m, flags);
    if (put < 0)
        return io_code(errno);
    *ret_n = (size_t)put;
    return RW_OK;
}

/* For files without a descriptor of their own. */
static int send_copy(struct rw_sock *sock, struct rw_file *f, uint64_t at, size_t n, size_t *ret_n)
{
    uint8_t bytes[COPY_BYTES];
    size_t got, put;
    int code = f->ops->read_at(f, at, bytes, n < sizeof(bytes) ? n : sizeof(bytes), &got);
    if (code)
        return code;
    if (got == 0)
        return RW_E_SHORT;
    struct rw_iov iov = {bytes, got};
    code = net_send(sock, &iov, 1, got < n, &put);
    if (code)
        return code;
    *ret_n = put;
    return RW_OK;
}

static int net_send_file(struct rw_sock *sock, struct rw_file *f, uint64_t at, size_t n,
                         size_t *ret_n)
{
    int fd = rw_os_file_fd(f);
    if (fd < 0)
        return send_copy(sock, f, at, n, ret_n);
    off_t from = (off_t)at;
    ssize_t put = sendfile(sock_of(sock)->fd, fd, &from, n);
    if (put == 0)
        return RW_E_SHORT;
    if (put > 0) {
        *ret_n = (size_t)put;
        return RW_OK;
    }
    if (errno == EINVAL || errno == ENOSYS)
        return send_copy(sock, f, at, n, ret_n); /* a file system without it */
    return errno == EIO ? RW_E_IO : io_code(errno);
}

void rw_os_set_peer(struct rw_net_peer *p, const struct sockaddr_storage *a)
{
    char host[INET6_ADDRSTRLEN] = "?";
    if (a->ss_family == AF_INET) {
        const struct sockaddr_in *in = (const struct sockaddr_in *)(const void *)a;
        p->ip[10] = p->ip[11] = 0xff;
        memcpy(p->ip + 12, &in->sin_addr, 4);
        p->port = ntohs(in->sin_port);
        inet_ntop(AF_INET, &in->sin_addr, host, sizeof(host));
        snprintf(p->text, sizeof(p->text), "%s:%u", host, p->port);
    } else if (a->ss_family == AF_INET6) {
        const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)(const void *)a;
        memcpy(p->ip, &in6->sin6_addr, 16);
        p->port = ntohs(in6->sin6_port);
        if (IN6_IS_ADDR_V4MAPPED(&in6->sin6_addr)) {
            inet_ntop(AF_INET, p->ip + 12, host, sizeof(host));
            snprintf(p->text, sizeof(p->text), "%s:%u", host, p->port);
        } else {
            inet_ntop(AF_INET6, &in6->sin6_addr, host, sizeof(host));
            snprintf(p->text, sizeof(p->text), "[%s]:%u", host, p->port);
        }
    }
}

static int net_local(struct rw_sock *sock, struct rw_net_peer *ret_local)
{
    struct sockaddr_storage a = {0};
    socklen_t n = sizeof(a);
    if (getsockname(sock_of(sock)->fd, (struct sockaddr *)&a, &n))
        return RW_E_CLOSED;
    *ret_local = (struct rw_net_peer){0};
    rw_os_set_peer(ret_local, &a);
    return RW_OK;
}

static int net_fd(struct rw_sock *sock)
{
    return sock_of(sock)->fd;
}

static void net_shutdown_write(struct rw_sock *sock)
{
    shutdown(sock_of(sock)->fd, SHUT_WR);
}

static void net_close(struct rw_sock *sock)
{
    struct os_sock *s = sock_of(sock);
    if (s->attached)
        rw_fd_watch_close(&s->watch);
    close(s->fd);
    if (!s->attached)
        rw_free(s);
}

struct rw_sock *rw_os_sock_new(int fd, const struct sockaddr_storage *peer)
{
    static const int on = 1;
    struct os_sock *s = rw_zalloc(sizeof(*s));
    if (!s)
        return NULL;
    s->base.ops = &ops;
    s->fd = fd;
    rw_os_set_peer(&s->base.peer, peer);
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    return &s->base;
}

static socklen_t fill_address(struct sockaddr_storage *a, const uint8_t ip[16], uint16_t port)
{
    struct sockaddr_in6 in6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    struct sockaddr_in in = {.sin_family = AF_INET, .sin_port = htons(port)};
    memcpy(&in6.sin6_addr, ip, 16);
    if (!IN6_IS_ADDR_V4MAPPED(&in6.sin6_addr)) {
        memcpy(a, &in6, sizeof(in6));
        return sizeof(in6);
    }
    memcpy(&in.sin_addr, ip + 12, 4);
    memcpy(a, &in, sizeof(in));
    return sizeof(in);
}

static int connect_code(int err)
{
    if (err == ENOMEM || err == ENOBUFS)
        return RW_E_NOMEM;
    if (err == EMFILE || err == ENFILE || err == EAGAIN)
        return RW_E_LIMIT;
    return err == ETIMEDOUT ? RW_E_TIMEOUT : RW_E_REFUSED;
}

/* The kernel asks an idle connection every second. So firewalls remember it, and a dead one shows
 * in net_silence_us() or ends before it is needed. */
static void probe_when_idle(int fd)
{
    static const int seconds = 1, probes = 5;
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof(seconds));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof(seconds));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof(probes));
}

/* Not TCP_USER_TIMEOUT: that also ends a connection whose other side has only stopped reading. */
static int64_t net_silence_us(struct rw_sock *sock)
{
    struct tcp_info info = {0};
    socklen_t n = sizeof(info);
    if (getsockopt(sock_of(sock)->fd, IPPROTO_TCP, TCP_INFO, &info, &n))
        return 0;
    if (info.tcpi_state == TCP_SYN_SENT)
        return INT64_MAX;
    const bool has_asked = info.tcpi_retransmits >= 2 || info.tcpi_probes >= 2;
    return has_asked ? info.tcpi_last_ack_recv * INT64_C(1000) : 0;
}

static int net_connect(struct rw_net *net, const uint8_t ip[16], uint16_t port,
                       struct rw_sock **ret_sock)
{
    struct sockaddr_storage a = {0};
    const socklen_t n = fill_address(&a, ip, port);
    (void)net;
    int fd = socket(a.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return connect_code(errno);
    /* What was given up must not arrive minutes later, when the network heals. */
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1}, sizeof(struct linger));
    probe_when_idle(fd);
    const bool begun = connect(fd, (struct sockaddr *)&a, n) == 0 || errno == EINPROGRESS;
    const int code = begun ? RW_E_NOMEM : connect_code(errno);
    struct rw_sock *sock = begun ? rw_os_sock_new(fd, &a) : NULL;
    if (!sock) {
        close(fd);
        return code;
    }
    *ret_sock = sock;
    return RW_OK;
}

static int net_connect_result(struct rw_sock *sock)
{
    struct rw_net_peer own;
    int err = 0;
    socklen_t n = sizeof(err);
    if (getsockopt(sock_of(sock)->fd, SOL_SOCKET, SO_ERROR, &err, &n) || err)
        return connect_code(err ? err : errno);
    /* Who keeps calling a free port of the own machine is given that very port in the end, and
     * TCP connects the socket to itself. */
    if (net_local(sock, &own) ||
        (own.port == sock->peer.port && memcmp(own.ip, sock->peer.ip, sizeof(own.ip)) == 0))
        return RW_E_REFUSED;
    return RW_OK;
}

static const struct rw_net_ops ops = {.host_name = rw_os_net_host_name,
                                      .look_up = rw_os_lookup,
                                      .lookup_result = rw_os_lookup_result,
                                      .lookup_free = rw_os_lookup_free,
                                      .bind = rw_os_listener_bind,
                                      .bind_datagrams = rw_os_listener_bind_datagrams,
                                      .listener_receive = rw_os_listener_receive,
                                      .listener_port = rw_os_listener_port,
                                      .listener_buffers = rw_os_listener_buffers,
                                      .listener_open = rw_os_listener_open,
                                      .listener_pause = rw_os_listener_pause,
                                      .listener_close = rw_os_listener_close,
                                      .connect = net_connect,
                                      .connect_result = net_connect_result,
                                      .silence_us = net_silence_us,
                                      .attach = net_attach,
                                      .detach = net_detach,
                                      .want = net_want,
                                      .recv = net_recv,
                                      .send = net_send,
                                      .send_file = net_send_file,
                                      .local = net_local,
                                      .fd = net_fd,
                                      .shutdown_write = net_shutdown_write,
                                      .close = net_close};

struct rw_net *rw_os_net(void)
{
    static struct rw_net net = {&ops};
    return &net;
}
