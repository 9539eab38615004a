/*
 * The connection of a syslog or journald sink. A local socket is connected at the start and kept
 * until there is a new one, because its path is out of reach after chroot(2). A remote one is
 * connected with the first record.
 */
#include "logger/sink/socket.h"

#include <stdio.h>
#include "os/descriptor.h"

enum { TIMEOUT_MS = 1000 };

void *rw_lg_socket_new(size_t size, const struct rw_lg_sink_ops *ops, const char *path)
{
    struct rw_lg_socket *s = rw_zalloc(size);
    if (!s)
        return NULL;
    s->sink.ops = ops;
    s->out.fd = -1;
    s->timeout_ms = TIMEOUT_MS;
    rw_buf_init(&s->message);
    rw_buf_init(&s->framed);
    snprintf(s->host, sizeof(s->host), "%s", path);
    return s;
}

void rw_lg_socket_borrow(struct rw_lg_sink *sink, const struct rw_lg_sink *from, bool forked)
{
    struct rw_lg_socket *s = (struct rw_lg_socket *)sink;
    const struct rw_lg_socket *old = (const struct rw_lg_socket *)from;
    /* On a stream, the messages of two processes would mix. */
    if (old->over != RW_LG_LOCAL || strcmp(s->host, old->host) != 0 || (forked && old->out.stream))
        return;
    s->out = old->out;
    s->out.fd = rw_os_fd_copy(old->out.fd, old->out.device, old->out.inode);
}

int rw_lg_socket_open(struct rw_lg_sink *sink, struct rw_err *ret_err)
{
    (void)ret_err; /* a daemon that is away may come */
    rw_lg_socket_reopen(sink);
    return RW_OK;
}

void rw_lg_socket_reopen(struct rw_lg_sink *sink)
{
    struct rw_lg_socket *s = (struct rw_lg_socket *)sink;
    struct rw_os_out next = {.fd = -1};
    if (s->over == RW_LG_LOCAL && rw_os_out_unix(s->host, &next) != RW_OK)
        return;
    rw_os_out_close(&s->out);
    s->out = next;
}

static int connect_if_closed(struct rw_lg_socket *s, int wait_ms)
{
    if (rw_os_fd_is(s->out.fd, s->out.device, s->out.inode))
        return RW_OK;
    return s->over == RW_LG_LOCAL
               ? rw_os_out_unix(s->host, &s->out)
               : rw_os_out_inet(s->host, s->port, s->over == RW_LG_TCP, wait_ms, &s->out);
}

int rw_lg_socket_deliver(struct rw_lg_socket *s, int (*send)(struct rw_lg_socket *s, int wait_ms))
{
    int wait_ms = s->timeout_ms < INT32_MAX ? (int)s->timeout_ms : INT32_MAX;
    for (int i = 0; i < 2 && connect_if_closed(s, wait_ms) == RW_OK; i++) {
        atomic_store(&s->sink.absent_socket, NULL);
        int rc = send(s, wait_ms);
        if (!rc || rc == RW_E_AGAIN || rc == RW_E_TOO_BIG || rc == RW_E_NOMEM)
            return rc;
        rw_os_out_close(&s->out);
    }
    atomic_store(&s->sink.absent_socket, s->over == RW_LG_LOCAL ? s->host : NULL);
    return RW_E_AGAIN;
}

void rw_lg_socket_free(struct rw_lg_sink *sink)
{
    struct rw_lg_socket *s = (struct rw_lg_socket *)sink;
    rw_os_out_close(&s->out);
    rw_buf_deinit(&s->message);
    rw_buf_deinit(&s->framed);
    rw_free(s->text.p);
    rw_free(s);
}
