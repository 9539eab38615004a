/*
 * One thread takes over and accepts connections, and each connection gets a thread of its own. So
 * the appends of several processes share syncs just as those of several threads do, and a process
 * that is paused in the middle of a request blocks nobody else.
 */
#include "lib/share_host.h"

#include <stdio.h>

#include "base/mem.h"
#include "lib/parent_only.h"
#include "lib/share_serve.h"
#include "log/format/checkpoint.h"

enum { CHECK_US = 1000 * 1000 };

enum host_state {
    IDLE,     /* there is no thread */
    STARTING, /* the thread takes the lock and recovers the log */
    FAILED,   /* the thread has ended with `code` and `why` */
    SERVING,
    CLOSING
};

struct connection {
    struct rollway_host *host;
    struct rw_os_local *socket;
    pthread_t thread;
    bool has_ended; /* with the host's mutex; its socket is closed then */
    struct rw_link link;
};

struct rollway_host {
    const struct rollway_log *shared;
    pthread_mutex_t mutex;
    enum host_state state;        /* with the mutex, like the next two */
    struct rw_os_local *listener; /* only the thread changes it */
    bool may_create;
    pthread_t thread;
    int code;
    char why[ROLLWAY_REPLY_TEXT_BYTES];
    struct rollway_service service;
    struct rw_link connections; /* of the thread */
};

static void free_host(struct rollway_host *host)
{
    rollway_cohort_deinit(&host->service.cohort, host->shared->env->sync);
    rw_free(host);
}

int rollway_host_new(const struct rollway_log *log, struct rollway_host **ret_host)
{
    struct rollway_host *host = rw_alloc(sizeof(*host));
    if (!host)
        return RW_E_NOMEM;
    *host = (struct rollway_host){.shared = log, .mutex = PTHREAD_MUTEX_INITIALIZER};
    rw_list_init(&host->connections);
    const int rc = rollway_cohort_init(&host->service.cohort, log->env->sync);
    if (rc)
        free_host(host);
    else
        *ret_host = host;
    return rc;
}

/* ---- connections ---- */

static void *connection_thread(void *arg)
{
    struct connection *c = arg;
    struct rollway_host *host = c->host;
    rollway_serve(&host->service, c->socket);
    pthread_mutex_lock(&host->mutex);
    rw_os_local_close(c->socket);
    c->has_ended = true;
    pthread_mutex_unlock(&host->mutex);
    return NULL;
}

/* A writer whose connection is closed for lack of memory or threads tries again until its timeout.
 */
static void add_connection(struct rollway_host *host, struct rw_os_local *take_socket)
{
    struct connection *c = rw_alloc(sizeof(*c));
    if (c)
        *c = (struct connection){.host = host, .socket = take_socket};
    if (c && rollway_thread_spawn(&c->thread, connection_thread, c) == RW_OK) {
        rw_list_push(&host->connections, &c->link);
        return;
    }
    rw_os_local_close(take_socket);
    rw_free(c);
}

static void free_connection(struct connection *c)
{
    pthread_join(c->thread, NULL);
    rw_list_remove(&c->link);
    rw_free(c);
}

static void free_ended_connections(struct rollway_host *host)
{
    pthread_mutex_lock(&host->mutex);
    RW_LIST_EACH_SAFE (it, next, &host->connections) {
        struct connection *c = RW_CONTAINER(it, struct connection, link);
        if (c->has_ended)
            free_connection(c);
    }
    pthread_mutex_unlock(&host->mutex);
}

static void end_connections(struct rollway_host *host)
{
    pthread_mutex_lock(&host->mutex);
    RW_LIST_EACH (it, &host->connections) {
        struct connection *c = RW_CONTAINER(it, struct connection, link);
        if (!c->has_ended)
            rw_os_local_stop_receiving(c->socket);
    }
    pthread_mutex_unlock(&host->mutex);
    RW_LIST_EACH_SAFE (it, next, &host->connections)
        free_connection(RW_CONTAINER(it, struct connection, link));
}

/* ---- the host's thread ---- */

/* Durability and limits come with each request, so the writer has none of its own. */
static int open_writer(struct rollway_host *host)
{
    const struct rollway_log_options *given = &host->shared->options;
    const struct rollway_log_options options = {.size = sizeof(options),
                                                .must_exist = !host->may_create,
                                                .durability = ROLLWAY_DURABLE_OS,
                                                .index_interval_bytes = given->index_interval_bytes,
                                                .index_bytes = given->index_bytes,
                                                .no_cut = given->no_cut};
    struct rollway_log *writer;
    int rc = rollway_handle_new(host->shared->dir, &options, &writer);
    if (rc)
        return rc;
    writer->env = rollway_parent_only_env();
    rc = rollway_unshared_open(writer);
    if (!rc)
        host->service.writer = writer;
    return rc;
}

/* The mutex is held. */
static int start_listening(struct rollway_host *host)
{
    struct rw_os_local *listener;
    int rc = rw_os_local_listen(host->service.writer->dir, ROLLWAY_SOCKET_NAME, &listener);
    if (rc)
        return rollway_fail_code(host->service.writer, rc, "sharing the log");
    rw_os_local_close(host->listener);
    host->listener = listener;
    return RW_OK;
}

/* Returns whether the host serves. The mutex is held while it begins to listen, so that whoever has
 * connected finds it in that state. */
static bool take_over(struct rollway_host *host)
{
    int rc = open_writer(host);
    if (!rc)
        rc = rollway_term_begin(host->service.writer, &host->service.term);
    pthread_mutex_lock(&host->mutex);
    if (!rc && host->state == STARTING)
        rc = start_listening(host);
    host->code = rc;
    snprintf(host->why, sizeof(host->why), "%s", rollway_log_error(host->service.writer));
    const bool serves = !rc && host->state == STARTING;
    if (serves)
        host->state = SERVING;
    pthread_mutex_unlock(&host->mutex);
    return serves;
}

/* Nobody could connect or take over if the socket were deleted. A directory that has lost the log
 * too may hold another one by now, whose socket is not this host's to make. */
static void restore_socket(struct rollway_host *host)
{
    struct rollway_log *writer = host->service.writer;
    if (rw_file_is_in(writer->env, writer->dir, ROLLWAY_SOCKET_NAME) ||
        !rollway_is_locked_directory(writer))
        return;
    pthread_mutex_lock(&host->mutex);
    if (host->state == SERVING)
        (void)start_listening(host); /* it is tried again with the next check */
    pthread_mutex_unlock(&host->mutex);
}

static void accept_connections(struct rollway_host *host)
{
    for (int rc = RW_OK; rc != RW_E_CLOSED;) {
        struct rw_os_local *socket;
        rc = rw_os_local_accept(host->listener,
                                rw_mono_us(host->service.writer->env->clock) + CHECK_US, &socket);
        free_ended_connections(host);
        if (!rc)
            add_connection(host, socket);
        else if (rc == RW_E_TIMEOUT)
            restore_socket(host);
        else if (rc != RW_E_CLOSED) /* out of descriptors or memory */
            rollway_pause(host->service.writer);
    }
}

static void *host_thread(void *arg)
{
    struct rollway_host *host = arg;
    if (take_over(host)) {
        accept_connections(host);
        end_connections(host);
        return NULL;
    }
    if (host->service
            .writer) /* it has appended nothing, so the first failure is the one to report */
        (void)!rollway_unshared_close(host->service.writer);
    pthread_mutex_lock(&host->mutex);
    host->service.writer = NULL;
    if (host->state == STARTING)
        host->state = FAILED;
    pthread_mutex_unlock(&host->mutex);
    return NULL;
}

/* ---- for the handle's threads ---- */

int rollway_host_try(struct rollway_host *host, bool may_create)
{
    int rc = RW_OK;
    pthread_mutex_lock(&host->mutex);
    if (host->state == FAILED) {
        pthread_join(host->thread, NULL);
        host->state = IDLE;
        rc = rollway_fail(host->shared, host->code, "%s", host->why);
    } else if (host->state == IDLE) {
        host->may_create = may_create;
        rc = rollway_thread_spawn(&host->thread, host_thread, host);
        if (rc)
            rc = rollway_fail(host->shared, rc, "cannot start a background thread");
        else
            host->state = STARTING;
    }
    pthread_mutex_unlock(&host->mutex);
    return rc;
}

uint64_t rollway_host_cut_bytes(struct rollway_host *host)
{
    pthread_mutex_lock(&host->mutex);
    const uint64_t bytes = host->state == SERVING ? rw_log_cut_bytes(host->service.writer->log) : 0;
    pthread_mutex_unlock(&host->mutex);
    return bytes;
}

int rollway_host_close(struct rollway_host *host)
{
    if (!host)
        return RW_OK;
    pthread_mutex_lock(&host->mutex);
    const enum host_state state = host->state;
    host->state = CLOSING;
    if (state == SERVING)
        rw_os_local_stop_receiving(host->listener);
    pthread_mutex_unlock(&host->mutex);
    if (state != IDLE)
        pthread_join(host->thread, NULL);
    rw_os_local_close(host->listener);
    int rc = RW_OK;
    if (host->service.writer) {
        /* A socket that stays behind refuses connections, as it does after a kill. */
        if (rollway_is_locked_directory(host->service.writer))
            (void)!rw_file_unlink_in(host->service.writer->env, host->service.writer->dir,
                                     ROLLWAY_SOCKET_NAME);
        rc = rollway_unshared_close(host->service.writer);
    }
    free_host(host);
    return rc;
}
