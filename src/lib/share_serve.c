/* request.h describes the protocol. */
#include "lib/share_serve.h"

#include <stdio.h>

#include "base/mem.h"
#include "log/segment/scan.h"

/* The next host has to check and sync all unsynced records while the writers wait. */
struct call {
    struct rollway_log *writer;
    struct rollway_service *service;
    struct rw_os_local *socket;
    struct rollway_request request;
    uint8_t *batch;
    struct rollway_reply result;
};

/* A writer has one request at a time, so a reply always fits into the socket's buffer. A paused
 * writer therefore holds nobody up. */
static int send_reply(const struct call *c, const struct rollway_reply *reply, struct rw_slice text)
{
    return rw_os_local_send(c->socket, rw_slice(reply, sizeof(*reply)), text, 0);
}

static int send_promise(const struct call *c, struct rollway_promise promise)
{
    const struct rollway_reply reply = {.kind = ROLLWAY_REPLY_PROMISE, .promise = promise};
    return rollway_fail_code(c->writer, send_reply(c, &reply, (struct rw_slice){0}), "append");
}

/* `append` is held. A promise that is not kept is corrected before another batch can get its
 * offset. After an I/O error it stands: some of the batch may be in the file, and no other follows.
 */
static int write_as_promised(struct call *c, const struct rw_batch *built)
{
    struct rollway_log *log = c->writer;
    struct rw_append_info info;
    const struct rollway_promise promise = {c->service->term.number, rw_log_end(log->log)};
    if (rw_log_state(log->log))
        return rollway_fail_code(log, RW_E_OFFLINE, "append");
    int rc = send_promise(c, promise);
    if (rc)
        return rc;
    rollway_limits_apply(log, &c->request.limits);
    rc = rollway_append_bytes(log, c->batch, c->request.batch_bytes, built, &info);
    if (rc && !rw_log_state(log->log)) {
        const int sent = send_promise(c, (struct rollway_promise){0});
        return sent ? sent : rc;
    }
    if (rc)
        return rc;
    c->result.value = info.first_offset;
    c->result.is_too_large = rw_log_is_too_large(log->log, INT64_MAX);
    return info.duplicate
               ? send_promise(c, (struct rollway_promise){promise.term, info.first_offset})
               : RW_OK;
}

static int write_batch(struct call *c)
{
    struct rw_batch header;
    const bool is_built = c->request.kind == ROLLWAY_APPEND_BUILT;
    int rc = is_built ? rw_batch_check(c->batch, c->request.batch_bytes, &header) : RW_OK;
    if (rc)
        return rollway_fail_code(c->writer, rc, "append");
    rollway_lock_append(c->writer);
    rc = write_as_promised(c, is_built ? &header : NULL);
    rollway_unlock_append(c->writer);
    return rc;
}

static int serve_append(struct call *c)
{
    int rc = RW_OK;
    switch (rollway_term_judge(&c->service->term, c->request.promise)) {
    case ROLLWAY_NOT_STORED:
        rc = write_batch(c);
        break;
    case ROLLWAY_STORED: /* it is promised again, so that the next host can judge it too */
        c->result.value = c->request.promise.offset;
        rc = send_promise(c, (struct rollway_promise){c->service->term.number, c->result.value});
        break;
    case ROLLWAY_UNKNOWN:
        return rollway_fail(c->writer, RW_E_CLOSED,
                            "the process that was writing them has died, and so has the next one");
    }
    if (rc)
        return rc;
    if (!c->request.syncs && atomic_fetch_add(&c->service->unsynced_bytes, c->request.batch_bytes) <
                                 ROLLWAY_UNSYNCED_BYTES)
        return RW_OK;
    c->service->unsynced_bytes = 0;
    rc = rollway_cohort_sync(&c->service->cohort, c->writer, c->result.value);
    if (rc && !rollway_is_locked_directory(c->writer))
        return rollway_fail(c->writer, rc, "%s was moved or replaced: close it in all processes",
                            c->writer->dir);
    return rollway_fail_code(c->writer, rc, "making a record durable");
}

static int serve_retain(struct call *c)
{
    atomic_int deleted = 0;
    const int rc = rollway_retain_within(c->writer, &c->request.limits, &deleted);
    c->result.value = deleted;
    return rc;
}

static int serve_compact(struct call *c)
{
    const struct rollway_compact_options options = {
        .size = sizeof(options),
        .delete_retention_ms = c->request.compaction.delete_retention_ms,
        .min_lag_ms = c->request.compaction.min_lag_ms,
        .memory_bytes = c->request.compaction.memory_bytes};
    return rollway_log_compact(c->writer, &options, &c->result.value);
}

static int carry_out(struct call *c)
{
    switch ((enum rollway_request_kind)c->request.kind) {
    case ROLLWAY_APPEND_BUILT:
    case ROLLWAY_APPEND_FOREIGN:
        return serve_append(c);
    case ROLLWAY_FLUSH:
        return rollway_log_flush(c->writer);
    case ROLLWAY_TRIM:
        return rollway_log_trim(c->writer, c->request.trim_offset);
    case ROLLWAY_RETAIN:
        return serve_retain(c);
    case ROLLWAY_COMPACT:
        return serve_compact(c);
    }
    return rollway_fail(c->writer, RW_E_UNSUPPORTED, "request %u is unknown", c->request.kind);
}

static int send_result(struct call *c, int code)
{
    char text[ROLLWAY_REPLY_TEXT_BYTES] = "";
    c->result.kind = ROLLWAY_REPLY_RESULT;
    c->result.code = code;
    c->result.durable = rw_log_durable(c->writer->log);
    if (code)
        snprintf(text, sizeof(text), "%s", rollway_log_error(c->writer));
    return send_reply(c, &c->result, rw_slice(text, code ? sizeof(text) : 0));
}

static int receive_batch(struct call *c)
{
    const size_t n = c->request.batch_bytes;
    if (c->request.version != ROLLWAY_REQUEST_VERSION || n > RW_SCAN_BATCH_MAX)
        return rollway_fail(c->writer, RW_E_UNSUPPORTED,
                            "%s is written by a process with another version of the library: "
                            "restart all its writers",
                            c->writer->dir);
    c->batch = rw_alloc(n + 1);
    const int rc = c->batch ? rw_os_local_receive(c->socket, c->batch, n, INT64_MAX) : RW_E_NOMEM;
    return rollway_fail_code(c->writer, rc, "append");
}

void rollway_serve(struct rollway_service *service, struct rw_os_local *socket)
{
    for (int rc = RW_OK; !rc;) {
        struct call c = {.writer = service->writer, .service = service, .socket = socket};
        if (rw_os_local_receive(socket, &c.request, sizeof(c.request), INT64_MAX))
            return;
        rc = receive_batch(&c);
        /* A request that was cut off by this host's closing is sent again to the next one. */
        const int sent = rc == RW_E_CLOSED ? rc : send_result(&c, rc ? rc : carry_out(&c));
        rw_free(c.batch);
        rc = rc ? rc : sent;
    }
}
