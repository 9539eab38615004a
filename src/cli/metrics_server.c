/* See metrics_server.h. */
#include "cli/metrics_server.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/mem.h"
#include "client/cluster.h"
#include "line/text.h"
#include "logger/process.h"

enum { CLIENT_MS = 2000, REQUEST_BYTES = 8192, BACKLOG = 16 };

struct rw_metrics_server {
    int fd;
    pthread_t thread;
    pthread_mutex_t lock;
    struct rw_buf text; /* under `lock` */
};

static bool is_ready(int fd, short events, int64_t deadline_ns)
{
    const int64_t ms = (deadline_ns - rw_os_mono_ns()) / 1000000;
    return ms > 0 && poll(&(struct pollfd){fd, events, 0}, 1, (int)ms) > 0;
}

static void make_answer(struct rw_metrics_server *s, const char *request, struct rw_buf *out)
{
    struct rw_str rest = rw_str(request);
    const bool is_known =
        rw_text_skip(&rest, "GET /metrics") && rest.n > 0 && rw_text_is_among(rest.p[0], " ?");
    pthread_mutex_lock(&s->lock);
    const bool has_text = is_known && s->text.n > 0;
    rw_buf_printf(out,
                  "HTTP/1.1 %s\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\n"
                  "Content-Length: %zu\r\nConnection: close\r\n\r\n",
                  has_text   ? "200 OK"
                  : is_known ? "503 Service Unavailable"
                             : "404 Not Found",
                  has_text ? s->text.n : 0);
    if (has_text)
        rw_buf_add(out, s->text.p, s->text.n);
    pthread_mutex_unlock(&s->lock);
}

static void answer_client(struct rw_metrics_server *s, int fd)
{
    const int64_t deadline_ns = rw_os_mono_ns() + (int64_t)CLIENT_MS * 1000000;
    char request[REQUEST_BYTES + 1] = "";
    struct rw_buf out = {0};
    ssize_t moved = 1;
    for (size_t n = 0; !strstr(request, "\r\n\r\n"); n += (size_t)moved)
        if (!is_ready(fd, POLLIN, deadline_ns) ||
            (moved = recv(fd, request + n, REQUEST_BYTES - n, 0)) <= 0)
            return;
    make_answer(s, request, &out);
    for (size_t n = 0; n < out.n; n += (size_t)moved)
        if (!is_ready(fd, POLLOUT, deadline_ns) ||
            (moved = send(fd, out.p + n, out.n - n, MSG_NOSIGNAL)) <= 0)
            break;
    rw_buf_deinit(&out);
}

/* EINVAL: the socket was shut down. */
static void *serve(void *arg)
{
    enum { SHORTAGE_MS = 100 };
    struct rw_metrics_server *s = arg;
    for (;;) {
        const int fd = accept4(s->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (fd >= 0) {
            answer_client(s, fd);
            close(fd);
        } else if (errno == EINVAL) {
            return NULL;
        } else {
            (void)poll(NULL, 0, SHORTAGE_MS);
        }
    }
}

/* Returns why not, or NULL. */
static const char *listen_at(const char *host, uint16_t port, int *ret_fd)
{
    const struct addrinfo wanted = {.ai_flags = AI_PASSIVE, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    char service[8];
    snprintf(service, sizeof(service), "%u", port);
    const int unknown = getaddrinfo(host, service, &wanted, &found);
    if (unknown)
        return gai_strerror(unknown);
    const int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool listens =
        fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) == 0 &&
        bind(fd, found->ai_addr, found->ai_addrlen) == 0 && listen(fd, BACKLOG) == 0;
    const char *why = listens ? NULL : strerror(errno);
    freeaddrinfo(found);
    if (listens)
        *ret_fd = fd;
    else if (fd >= 0)
        close(fd);
    return why;
}

int rw_metrics_server_open(struct rw_cli *cli, const char *address,
                           struct rw_metrics_server **ret_server)
{
    char host[256];
    uint16_t port;
    const char *rest = address, *colon = strrchr(address, ':');
    int fd = -1;
    if (!colon || strchr(colon, ']') || rw_cluster_next_address(&rest, host, &port, NULL) || *rest)
        return rw_cli_usage(cli, "--metrics must look like 127.0.0.1:9645, not \"%s\"", address);
    const char *why = listen_at(host, port, &fd);
    if (why)
        return rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "--metrics: %s: %s", address, why);
    struct rw_metrics_server *s = rw_zalloc(sizeof(*s));
    s->fd = fd;
    pthread_mutex_init(&s->lock, NULL);
    if (rw_lg_start_thread(&s->thread, serve, s)) {
        rw_free(s);
        close(fd);
        return rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "cannot start a thread");
    }
    *ret_server = s;
    return RW_EXIT_OK;
}

void rw_metrics_server_update(struct rw_metrics_server *s, struct rw_buf take_text)
{
    pthread_mutex_lock(&s->lock);
    rw_buf_deinit(&s->text);
    s->text = take_text;
    pthread_mutex_unlock(&s->lock);
}

void rw_metrics_server_close(struct rw_metrics_server *s)
{
    if (!s)
        return;
    shutdown(s->fd, SHUT_RDWR);
    pthread_join(s->thread, NULL);
    close(s->fd);
    pthread_mutex_destroy(&s->lock);
    rw_buf_deinit(&s->text);
    rw_free(s);
}
