/*
 * See audit_topic.h. One write is under way at a time, and a failed one is tried again, so a node's
 * lines keep their order. No change waits for its line: the change that mends a broken cluster
 * could never be made.
 */
#include "broker/ingest/audit_topic.h"

#include "base/bytes.h"
#include "base/mem.h"
#include "broker/audit/audit.h"
#include "broker/health/troubles.h"
#include "broker/ingest/write.h"

enum { QUEUED_BYTES_MAX = 8 << 20, HEAD_BYTES = 12, RETRY_US = 1000000, OVERDUE_US = 30000000 };

struct audit_topic {
    struct rw_audit_sink sink;
    struct rw_shard *zero;
    struct rw_buf gathered, writing; /* for each line its time, its length and its text */
    struct rw_ingest_write write;
    struct rw_timer timer; /* the next attempt; during a write, when that is overdue */
    bool is_open, is_writing, wraps_lines;
    uint64_t lost;
    void (*closed)(struct rw_shard *zero); /* set while it closes */
};

static void write_gathered(struct rw_timer *timer);

static struct audit_topic *audit_topic_of(const struct rw_broker *b)
{
    return b->audit_sink ? RW_CONTAINER(b->audit_sink, struct audit_topic, sink) : NULL;
}

static void write_in(struct audit_topic *t, int64_t us)
{
    t->timer.fire = write_gathered;
    rw_timer_start_in(t->zero->loop, &t->timer, us);
}

static void take_line(struct rw_audit_sink *sink, int64_t time_ms, struct rw_str line)
{
    struct audit_topic *t = RW_CONTAINER(sink, struct audit_topic, sink);
    if (t->gathered.n >= QUEUED_BYTES_MAX ||
        !rw_buf_reserve(&t->gathered, HEAD_BYTES + (size_t)line.n)) {
        t->gathered.failed = false;
        t->lost++;
        return;
    }
    rw_buf_add_be64(&t->gathered, (uint64_t)time_ms);
    rw_buf_add_be32(&t->gathered, (uint32_t)line.n);
    rw_buf_add(&t->gathered, line.p, (size_t)line.n);
    if (t->is_open && !t->is_writing && !t->timer.armed)
        write_in(t, 0);
}

/* ---- writing ---- */

/* On a worker. */
static void add_lines(struct rw_ingest_write *w)
{
    const struct rw_buf *lines = &RW_CONTAINER(w, struct audit_topic, write)->writing;
    for (const uint8_t *p = lines->p; p < lines->p + lines->n;) {
        const struct rw_str line = {(const char *)p + HEAD_BYTES, (int32_t)rw_load_be32(p + 8)};
        rw_ingest_add(&w->in, (int64_t)rw_load_be64(p) * 1000000, line);
        p += HEAD_BYTES + (size_t)line.n;
    }
}

static void tell_trouble(struct audit_topic *t, const char *why)
{
    rw_trouble_begin(t->zero->broker, RW_TROUBLE_AUDIT_STALLED, "", "%s", why);
}

static void write_is_overdue(struct rw_timer *timer)
{
    tell_trouble(RW_CONTAINER(timer, struct audit_topic, timer), "no leader has taken them");
}

static void tell_losses(struct audit_topic *t)
{
    if (t->lost)
        rw_diag(t->zero->env->diag, RW_ERROR, "audit", "lines are missing in the topic",
                rw_kv_uint("lines", t->lost));
    t->lost = 0;
}

static void end_closing(struct audit_topic *t)
{
    if (t->gathered.n || t->writing.n)
        rw_diag(t->zero->env->diag, RW_ERROR, "audit",
                "the last lines are missing in the topic: the broker stops and cannot write them");
    rw_timer_stop(t->zero->loop, &t->timer);
    t->is_open = false;
    t->closed(t->zero);
}

static void write_ended(struct rw_ingest_write *w)
{
    struct audit_topic *t = RW_CONTAINER(w, struct audit_topic, write);
    const bool has_failed = w->in.err.code;
    t->is_writing = false;
    rw_timer_stop(t->zero->loop, &t->timer);
    if (has_failed) {
        tell_trouble(t, w->in.err.text);
    } else {
        rw_trouble_end(t->zero->broker, RW_TROUBLE_AUDIT_STALLED, "");
        t->lost += w->in.rejected;
        tell_losses(t);
        rw_buf_deinit(&t->writing);
    }
    rw_ingest_write_deinit(w);
    if (t->closed && (has_failed || !t->gathered.n))
        end_closing(t);
    else if (has_failed || t->gathered.n)
        write_in(t, has_failed ? RETRY_US : 0);
}

static void write_gathered(struct rw_timer *timer)
{
    struct audit_topic *t = RW_CONTAINER(timer, struct audit_topic, timer);
    const struct rw_config *config = t->zero->broker->config;
    if (!t->writing.n) {
        t->writing = t->gathered;
        rw_buf_init(&t->gathered);
    }
    t->write = (struct rw_ingest_write){
        .shard = t->zero,
        .topic = rw_str(rw_audit_topic(config)),
        .options = {.sender = (uint64_t)rw_config_broker(config)->node_id, .bytes_max = SIZE_MAX},
        .patient = true,
        .wraps_lines = &t->wraps_lines,
        .always_creates = true,
        .by.is_broker = true,
        .decode = add_lines,
        .done = write_ended};
    t->is_writing = true;
    timer->fire = write_is_overdue;
    rw_timer_start_in(t->zero->loop, timer, OVERDUE_US);
    rw_ingest_write_start(&t->write);
    if (t->closed)
        rw_ingest_write_hurry(&t->write);
}

/* ---- start and stop ---- */

int rw_audit_topic_start(struct rw_shard *zero)
{
    if (!rw_audit_topic(zero->config) || !rw_config_broker(zero->config)->is_broker)
        return RW_OK;
    struct audit_topic *t = rw_alloc(sizeof(*t));
    if (!t)
        return RW_E_NOMEM;
    *t = (struct audit_topic){.sink.take = take_line, .zero = zero};
    zero->broker->audit_sink = &t->sink;
    return RW_OK;
}

void rw_audit_topic_open(struct rw_shard *zero)
{
    struct audit_topic *t = audit_topic_of(zero->broker);
    if (!t)
        return;
    t->is_open = true;
    if (t->gathered.n)
        write_in(t, 0);
}

void rw_audit_topic_close(struct rw_shard *zero, void (*closed)(struct rw_shard *zero))
{
    struct audit_topic *t = audit_topic_of(zero->broker);
    if (!t) {
        closed(zero);
        return;
    }
    t->closed = closed;
    if (t->is_writing)
        rw_ingest_write_hurry(&t->write);
    else if (t->timer.armed)
        write_in(t, 0);
    else
        end_closing(t);
}

void rw_audit_topic_free(struct rw_broker *b)
{
    struct audit_topic *t = audit_topic_of(b);
    if (!t)
        return;
    rw_buf_deinit(&t->gathered);
    rw_buf_deinit(&t->writing);
    rw_free(t);
    b->audit_sink = NULL;
}
