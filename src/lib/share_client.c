/*
 * A request has a connection to itself, which is kept for the next one. If the connection breaks,
 * the request goes to the next host, together with the promise that the last one made (request.h).
 * An append that fails is in doubt exactly if it holds a promise.
 */
#include "lib/share_client.h"

#include <stdio.h>
#include <time.h>

#include "base/mem.h"
#include "base/order.h"
#include "lib/share_host.h"
#include "os/local_socket.h"
#include "os/task.h"

struct client {
    struct rollway_share share;
    struct rollway_host *host;
    pthread_mutex_t mutex;
    struct rw_os_local **idle; /* with the mutex */
    size_t idle_n, idle_cap;
};

static struct client *client_of(const struct rollway_log *log)
{
    return RW_CONTAINER(log->share, struct client, share);
}

static int64_t deadline_after(const struct rollway_log *log, int64_t ms)
{
    return ms < 0 || ms > INT64_MAX / 2000 ? INT64_MAX : rw_mono_us(log->env->clock) + ms * 1000;
}

static bool has_passed(const struct rollway_log *log, int64_t until_us)
{
    return rw_mono_us(log->env->clock) >= until_us;
}

static void pause_briefly(void)
{
    nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

/* ---- connections ---- */

/* One attempt. RW_E_LOCKED: another process has the lock, and accepts no connection.
 * RW_E_AGAIN: this process tries to take over. */
static int try_connect(struct rollway_log *log, bool may_create, struct rw_os_local **ret_socket)
{
    int rc = rw_os_local_connect(log->dir, ROLLWAY_SOCKET_NAME, ret_socket);
    if (rc == RW_E_AGAIN)
        return RW_E_LOCKED;
    if (rc != RW_E_REFUSED)
        return rollway_fail_code(log, rc, "sharing the log");
    rc = rollway_host_try(client_of(log)->host, may_create);
    return rc ? rc : RW_E_AGAIN;
}

static struct rw_os_local *take_idle(struct client *c)
{
    pthread_mutex_lock(&c->mutex);
    struct rw_os_local *socket = c->idle_n ? c->idle[--c->idle_n] : NULL;
    pthread_mutex_unlock(&c->mutex);
    return socket;
}

static void keep_idle(struct client *c, struct rw_os_local *take_socket)
{
    pthread_mutex_lock(&c->mutex);
    struct rw_os_local **idle =
        rw_array_grow(c->idle, c->idle_n, &c->idle_cap, sizeof(struct rw_os_local *));
    if (idle) {
        c->idle = idle;
        c->idle[c->idle_n++] = take_socket;
    } else {
        rw_os_local_close(take_socket);
    }
    pthread_mutex_unlock(&c->mutex);
}

/* ---- requests ---- */

struct exchange {
    struct rollway_request *request;
    struct rw_slice batch;
    int64_t until_us;
    struct rollway_reply result;
    char why[ROLLWAY_REPLY_TEXT_BYTES];
};

static int receive_result(struct rw_os_local *socket, struct exchange *x, int64_t until_us)
{
    int rc;
    while (!(rc = rw_os_local_receive(socket, &x->result, sizeof(x->result), until_us)) &&
           x->result.kind == ROLLWAY_REPLY_PROMISE)
        x->request->promise = x->result.promise;
    return rc || !x->result.code ? rc
                                 : rw_os_local_receive(socket, x->why, sizeof(x->why), until_us);
}

/* RW_OK: x->result is there. Otherwise the request's promise is final: the host can make no other
 * on this connection, and without one it does not write. */
static int exchange_on(struct client *c, struct rw_os_local *take_socket, struct exchange *x)
{
    int rc = rw_os_local_send(take_socket, rw_slice(x->request, sizeof(*x->request)), x->batch,
                              x->until_us);
    if (!rc)
        rc = receive_result(take_socket, x, x->until_us);
    if (!rc) {
        keep_idle(c, take_socket);
        return RW_OK;
    }
    rw_os_local_stop_receiving(take_socket);
    if (receive_result(take_socket, x, 0) == RW_OK)
        rc = RW_OK;
    rw_os_local_close(take_socket);
    return rc;
}

static int exchange(struct rollway_log *log, struct exchange *x)
{
    struct client *c = client_of(log);
    for (;;) {
        struct rw_os_local *socket = take_idle(c);
        const bool is_new = !socket;
        int rc = is_new ? try_connect(log, false, &socket) : RW_OK;
        if (rc && rc != RW_E_LOCKED && rc != RW_E_AGAIN)
            return rc;
        if (!rc && exchange_on(c, socket, x) == RW_OK)
            return RW_OK;
        if (has_passed(log, x->until_us))
            return rollway_fail(log, RW_E_TIMEOUT,
                                "the process that writes %s has not answered within %lld ms; it is "
                                "paused, waits for the disk, or does not share the log",
                                log->dir, (long long)log->options.write_timeout_ms);
        if (is_new)
            pause_briefly();
    }
}

static void note_result(struct rollway_log *log, const struct rollway_reply *result)
{
    int64_t known = log->share->durable;
    while (known < result->durable &&
           !atomic_compare_exchange_weak(&log->share->durable, &known, result->durable))
        ;
    if (result->is_too_large && log->options.retention_check_ms > 0) {
        rollway_lock_append(log);
        if (log->retainer.wake)
            log->env->sync->broadcast(log->env->sync, log->retainer.wake);
        rollway_unlock_append(log);
    }
}

static int call(struct rollway_log *log, struct rollway_request *request, struct rw_slice batch,
                int64_t *ret_value)
{
    const int64_t timeout_ms =
        request->kind == ROLLWAY_COMPACT ? -1 : log->options.write_timeout_ms;
    struct exchange x = {request, batch, deadline_after(log, timeout_ms), {0}, ""};
    request->version = ROLLWAY_REQUEST_VERSION;
    request->batch_bytes = (uint32_t)batch.n;
    request->limits = rollway_limits_of(log);
    int rc = exchange(log, &x);
    if (rc) {
        snprintf(x.why, sizeof(x.why), "%s", rollway_log_error(log));
    } else {
        note_result(log, &x.result);
        rc = x.result.code;
    }
    if (rc && request->promise.term)
        return rollway_fail(log, ROLLWAY_E_IN_DOUBT,
                            "the records may have been stored at offset %lld: %.399s",
                            (long long)request->promise.offset, x.why);
    if (rc)
        return rollway_fail(log, rc, "%s%.399s", batch.p ? "nothing was stored: " : "", x.why);
    if (ret_value)
        *ret_value = x.result.value;
    return RW_OK;
}

/* ---- opening and closing ---- */

/* The log exists and is recovered once somebody listens. Like any open, this one waits for its own
 * recovery without a limit. */
static int find_host(struct rollway_log *log)
{
    const struct rollway_log_options *o = &log->options;
    const int64_t until_us =
        deadline_after(log, o->lock_timeout_ms ? o->lock_timeout_ms : o->write_timeout_ms);
    struct rw_os_local *socket;
    int rc;
    while ((rc = try_connect(log, !o->must_exist, &socket)) == RW_E_AGAIN ||
           (rc == RW_E_LOCKED && !has_passed(log, until_us)))
        pause_briefly();
    if (rc == RW_E_LOCKED)
        return rollway_fail(log, rc,
                            "%s is locked by a writer that does not answer: it is paused, runs on "
                            "another machine, or did not set the option shared",
                            log->dir);
    if (!rc)
        keep_idle(client_of(log), socket);
    return rc;
}

/* A failure's words are for the NULL log. */
static int close_client(struct client *c)
{
    while (c->idle_n)
        rw_os_local_close(c->idle[--c->idle_n]);
    const int rc = rollway_host_close(c->host);
    rw_free(c->idle);
    rw_free(c);
    return rc;
}

/* Frees everything after the failure `code`, and keeps its words. */
static int abandon(struct rollway_log *log, int code)
{
    char why[ROLLWAY_REPLY_TEXT_BYTES];
    snprintf(why, sizeof(why), "%s", rollway_log_error(log));
    (void)close_client(client_of(log)); /* the first failure is the one to report */
    return rollway_handle_abandon(log, rollway_fail(log, code, "%s", why));
}

int rollway_shared_open(struct rollway_log *log)
{
    if (log->is_partition)
        return rollway_handle_abandon(
            log, rollway_fail(log, RW_E_UNSUPPORTED,
                              "%s is a broker's partition, which cannot be shared", log->dir));
    struct client *c = rw_alloc(sizeof(*c));
    if (!c)
        return rollway_handle_abandon(log, rollway_fail_code(log, RW_E_NOMEM, log->dir));
    *c = (struct client){.share = {.call = call, .process = rw_os_process_id(), .handle = log},
                         .mutex = PTHREAD_MUTEX_INITIALIZER};
    log->share = &c->share;
    log->options.read_only = 1;
    int rc = rollway_fail_code(log, rollway_host_new(log, &c->host), log->dir);
    if (!rc)
        rc = find_host(log);
    if (!rc)
        rc = rollway_handle_load(log);
    if (!rc) {
        c->share.cut_bytes = rollway_host_cut_bytes(c->host);
        c->share.durable = rw_min(log->saved_point, rw_log_end(log->log));
        rc = rollway_threads_start(log);
    }
    return rc ? abandon(log, rc) : RW_OK;
}

int rollway_shared_close(struct rollway_log *log)
{
    if (log->share->process != rw_os_process_id())
        return RW_OK; /* the parent's threads may have been changing it at the fork */
    rollway_threads_stop(log);
    int rc = rollway_flush_own(log);
    if (!rc && log->options.retention_check_ms > 0) {
        rc = rollway_retain(log);
        /* The next writer makes up for it. An error would make the caller append again. */
        if (rc == RW_E_FULL || rc == RW_E_TIMEOUT)
            rc = RW_OK;
    }
    if (rc)
        return abandon(log, rc);
    rc = close_client(client_of(log));
    (void)rw_log_close(log->log, false); /* it only reads */
    rollway_handle_free(log);
    return rc;
}
