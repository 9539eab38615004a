/*
 * The process keeps a list of its sockets, which a child closes at once. Descriptors are opened and
 * closed only under the list's mutex, which fork() takes too.
 */
#include "os/local_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/list.h"
#include "base/mem.h"
#include "base/order.h"
#include "os/os.h"

enum { FLAGS = SOCK_CLOEXEC | SOCK_NONBLOCK };

struct rw_os_local {
    int fd;
    struct rw_link link;
};

static pthread_mutex_t sockets_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct rw_link sockets = {&sockets, &sockets};
static bool is_watching_forks;

static void lock_sockets(void)
{
    pthread_mutex_lock(&sockets_mutex);
}

static void unlock_sockets(void)
{
    pthread_mutex_unlock(&sockets_mutex);
}

static void close_in_child(void)
{
    struct rw_link *it;
    while ((it = rw_list_pop(&sockets))) {
        struct rw_os_local *s = RW_CONTAINER(it, struct rw_os_local, link);
        close(s->fd);
        s->fd = -1;
    }
    unlock_sockets();
}

static void watch_forks(void)
{
    is_watching_forks = pthread_atfork(lock_sockets, unlock_sockets, close_in_child) == 0;
}

/* The next connection of `listener`, or without one an unconnected socket. */
static int open_socket(const struct rw_os_local *listener, struct rw_os_local **ret_socket)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, watch_forks);
    struct rw_os_local *s = is_watching_forks ? rw_alloc(sizeof(*s)) : NULL;
    if (!s)
        return RW_E_NOMEM;
    lock_sockets();
    s->fd = rw_os_fd_apart(listener ? accept4(listener->fd, NULL, NULL, FLAGS)
                                    : socket(AF_UNIX, SOCK_STREAM | FLAGS, 0));
    const int error = errno;
    if (s->fd >= 0)
        rw_list_push(&sockets, &s->link);
    unlock_sockets();
    if (s->fd < 0) {
        rw_free(s);
        return error == EAGAIN ? RW_E_TIMEOUT : rw_os_fail(error, "open a socket", NULL);
    }
    *ret_socket = s;
    return RW_OK;
}

void rw_os_local_close(struct rw_os_local *s)
{
    if (!s)
        return;
    lock_sockets();
    rw_list_remove(&s->link);
    close(s->fd);
    unlock_sockets();
    rw_free(s);
}

/* The file of a socket gets the mode that the socket has when it is bound. */
static int bind_private(int fd, const struct sockaddr_un *address)
{
    if ((unlink(address->sun_path) < 0 && errno != ENOENT) || fchmod(fd, 0600) < 0 ||
        bind(fd, (const struct sockaddr *)address, sizeof(*address)) < 0)
        return -1;
    return listen(fd, SOMAXCONN);
}

static int connect_now(int fd, const struct sockaddr_un *address)
{
    return connect(fd, (const struct sockaddr *)address, sizeof(*address));
}

/* An address has room for 107 bytes, so a longer path goes through a descriptor of its directory.
 * Returns 0 or an errno. */
static int use_address(int fd, const char *dir, const char *name,
                       int (*use)(int fd, const struct sockaddr_un *address))
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const size_t room = sizeof(address.sun_path);
    if ((size_t)snprintf(address.sun_path, room, "%s/%s", dir, name) < room)
        return use(fd, &address) < 0 ? errno : 0;
    const int dir_fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd < 0)
        return errno;
    snprintf(address.sun_path, room, "/proc/thread-self/fd/%d/%s", dir_fd, name);
    const int error = use(fd, &address) < 0 ? errno : 0;
    close(dir_fd);
    return error;
}

int rw_os_local_listen(const char *dir, const char *name, struct rw_os_local **ret_listener)
{
    struct rw_os_local *s = NULL;
    const int rc = open_socket(NULL, &s);
    if (!s)
        return rc;
    const int error = use_address(s->fd, dir, name, bind_private);
    if (error) {
        rw_os_local_close(s);
        return rw_os_fail(error, "create a socket in", dir);
    }
    *ret_listener = s;
    return RW_OK;
}

int rw_os_local_connect(const char *dir, const char *name, struct rw_os_local **ret_socket)
{
    struct rw_os_local *s = NULL;
    const int rc = open_socket(NULL, &s);
    if (!s)
        return rc;
    const int error = use_address(s->fd, dir, name, connect_now);
    if (!error) {
        *ret_socket = s;
        return RW_OK;
    }
    rw_os_local_close(s);
    if (error == ECONNREFUSED || error == ENOENT)
        return RW_E_REFUSED;
    return error == EAGAIN ? RW_E_AGAIN : rw_os_fail(error, "connect to the socket in", dir);
}

/* Returns the events that have occurred, or a code. It looks once even after the deadline. */
static int wait_for(const struct rw_os_local *s, short events, int64_t until_us)
{
    struct pollfd p = {.fd = s->fd, .events = events};
    for (;;) {
        const int64_t left_us = rw_max(until_us - rw_mono_us(rw_os_env()->clock), 0);
        const int64_t left_ms = rw_min(left_us / 1000 + (left_us > 0), INT_MAX);
        /* A wait without a limit sets no timer. */
        const int n = poll(&p, 1, until_us == INT64_MAX ? -1 : (int)left_ms);
        if (n > 0)
            return p.revents;
        if (n < 0 && errno != EINTR)
            return rw_os_fail(errno, "poll", NULL);
        if (!left_us)
            return RW_E_TIMEOUT;
    }
}

int rw_os_local_accept(struct rw_os_local *listener, int64_t until_us,
                       struct rw_os_local **ret_socket)
{
    const int events = wait_for(listener, POLLIN | POLLRDHUP, until_us);
    if (events < 0)
        return events;
    return events & POLLRDHUP ? RW_E_CLOSED : open_socket(listener, ret_socket);
}

static int transfer_failed(const char *what)
{
    return errno == EPIPE || errno == ECONNRESET ? RW_E_CLOSED : rw_os_fail(errno, what, NULL);
}

static struct iovec vector_of(struct rw_slice bytes)
{
    struct iovec v = {.iov_len = bytes.n};
    memcpy(&v.iov_base, &bytes.p, sizeof(v.iov_base)); /* sendmsg() only reads it */
    return v;
}

int rw_os_local_send(struct rw_os_local *s, struct rw_slice head, struct rw_slice body,
                     int64_t until_us)
{
    struct iovec parts[] = {vector_of(head), vector_of(body)};
    while (parts[0].iov_len + parts[1].iov_len > 0) {
        const struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
        const ssize_t sent = sendmsg(s->fd, &message, MSG_NOSIGNAL);
        const int rc = sent >= 0         ? RW_OK
                       : errno == EAGAIN ? wait_for(s, POLLOUT, until_us)
                                         : transfer_failed("send");
        if (rc < 0)
            return rc;
        for (size_t i = 0, left = sent > 0 ? (size_t)sent : 0; i < 2 && left > 0; i++) {
            const size_t step = left < parts[i].iov_len ? left : parts[i].iov_len;
            parts[i].iov_base = (char *)parts[i].iov_base + step;
            parts[i].iov_len -= step;
            left -= step;
        }
    }
    return RW_OK;
}

int rw_os_local_receive(struct rw_os_local *s, void *p, size_t n, int64_t until_us)
{
    for (size_t done = 0; done < n;) {
        const ssize_t got = recv(s->fd, (char *)p + done, n - done, 0);
        if (got == 0)
            return RW_E_CLOSED;
        const int rc = got > 0           ? RW_OK
                       : errno == EAGAIN ? wait_for(s, POLLIN, until_us)
                                         : transfer_failed("receive");
        if (rc < 0)
            return rc;
        done += got > 0 ? (size_t)got : 0;
    }
    return RW_OK;
}

void rw_os_local_stop_receiving(struct rw_os_local *s)
{
    shutdown(s->fd, SHUT_RD); /* it cannot fail on a local socket */
}
