/*
 * Lines to a Kafka-compatible broker, through the spool: write() puts them there and is done; a
 * thread of its own ships them (spool/ship.h). So the appender never waits for a broker, and a kill
 * of the application loses nothing that was spooled.
 *
 * A chunk becomes batches per lane: one lane, or RW_LG_THREAD_LANES when lines are spread. The
 * value of a record is the line without its line end; broker_lanes.c finds its key.
 */
#include "logger/sink/broker.h"

#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "base/varint.h"
#include "client/security.h"
#include "logger/engine.h"
#include "os/os.h"
#include "os/socket_out.h"
#include "os/task.h"
#include "os/ticks.h"
#include "os/web.h"
#include "os/word.h"
#include "tls/web.h"

enum { BATCH_BYTES = 256 * 1024, DRAIN_MS = 2000, TIMEOUT_MS = 30000, FAILURES = 5 };
#define TELL_EVERY_NS 10000000000ll
#define SPOOL_BYTES   (1024 * 1024 * 1024)
#define MARK          0x726f6c6c77617921ull /* "this is no device" */

static struct rw_lg_broker *broker_of(struct rw_lg_sink *s)
{
    return (struct rw_lg_broker *)s;
}

static void named(struct rw_lg_sink *s, const char *application, const char *appender)
{
    struct rw_lg_broker *b = broker_of(s);
    snprintf(b->ship.service, sizeof(b->ship.service), "%s", application);
    snprintf(b->ship.appender, sizeof(b->ship.appender), "%s", appender);
    snprintf(b->service, sizeof(b->service), "%s", application);
    rw_os_host_name(b->host, sizeof(b->host));
}

/* ---- from lines to batches ---- */

static int32_t lane_number(const struct rw_lg_broker *b, unsigned i)
{
    return b->ship.target == RW_LG_BY_NUMBER ? b->ship.partition : (int32_t)i;
}

static int open_lane(struct rw_lg_broker *b, unsigned i)
{
    if (b->lanes[i])
        return RW_OK;
    int rc = rw_lg_spool_lane(b->spool, b->topic, lane_number(b, i), &b->lanes[i]);
    if (rc == RW_E_LIMIT && b->spool->n_lanes == RW_LG_LANES)
        rw_lg_report(
            "earlier topics hold all lanes of the spool; restart once their lines are sent",
            b->ship.appender, rc);
    return rc;
}

static int finish_batch(struct rw_lg_broker *b, unsigned i)
{
    struct rw_builder *builder = &b->builders[i];
    struct rw_slice finished;
    struct rw_lg_spooled *out = rw_array_grow(b->out, b->n_out, &b->out_cap, sizeof(*out));
    if (!out)
        return RW_E_NOMEM;
    b->out = out;
    int rc = rw_builder_finish(builder, &finished);
    if (rc)
        return rc;
    b->out[b->n_out++] = (struct rw_lg_spooled){.lane = b->lanes[i],
                                                .bytes = *builder->finished,
                                                .header = builder->header,
                                                .count = builder->count};
    rw_buf_init(builder->finished);
    rw_builder_reset(builder, 0);
    return RW_OK;
}

static void encode_text(struct rw_buf *out, const char *text)
{
    uint8_t length[10];
    rw_buf_add(out, length, rw_uvarint_put(length, rw_zigzag32((int32_t)strlen(text))));
    rw_buf_add(out, text, strlen(text));
}

static void encode_header(struct rw_lg_origin *origin, const char *key, const char *value)
{
    encode_text(&origin->bytes, key);
    encode_text(&origin->bytes, value);
    origin->count++;
}

/* A header would hide the line's own field from a search. */
static int encode_origins(struct rw_lg_broker *b)
{
    for (unsigned names = 0; names < RW_LG_ORIGINS; names++) {
        struct rw_lg_origin *origin = &b->origins[names];
        if (b->service[0] && !(names & RW_LG_NAMES_SERVICE))
            encode_header(origin, "service_name", b->service);
        if (b->host[0] && !(names & RW_LG_NAMES_HOST))
            encode_header(origin, "host", b->host);
        if (origin->bytes.failed)
            return RW_E_NOMEM;
    }
    return RW_OK;
}

static int add_line(struct rw_lg_broker *b, const struct rw_lg_chunk *chunk,
                    const struct rw_lg_line *line)
{
    const struct rw_lg_origin *origin = &b->origins[line->names];
    struct rw_record r = {.timestamp = line->time_ns / 1000000,
                          .value = rw_slice(chunk->p + line->at, line->n - 1),
                          .headers = rw_slice(origin->bytes.p, origin->bytes.n),
                          .headers_count = origin->count};
    unsigned i = rw_lg_broker_lane(b, line, &r);
    struct rw_builder *builder = &b->builders[i];
    int rc = open_lane(b, i);
    if (!rc && builder->count > 0 && rw_builder_size(builder) + line->n > BATCH_BYTES)
        rc = finish_batch(b, i);
    if (!rc)
        rc = rw_builder_copy(builder, &r);
    if (rc != RW_E_TOO_BIG)
        return rc;
    atomic_fetch_add(&b->lost, 1); /* more than two gigabytes in one line */
    return RW_OK;
}

static int build(struct rw_lg_broker *b, const struct rw_lg_chunk *chunk)
{
    int rc = RW_OK;
    for (size_t i = 0; i < chunk->lines && !rc; i++)
        rc = add_line(b, chunk, &chunk->index[i]);
    for (unsigned i = 0; i < RW_LG_THREAD_LANES && !rc; i++)
        if (b->builders[i].count > 0)
            rc = finish_batch(b, i);
    return rc;
}

static void forget(struct rw_lg_broker *b)
{
    for (size_t i = 0; i < b->n_out; i++)
        rw_buf_deinit(&b->out[i].bytes);
    b->n_out = 0;
    for (unsigned i = 0; i < RW_LG_THREAD_LANES; i++)
        rw_builder_reset(&b->builders[i], 0);
}

/* ---- writing ---- */

static int sync_lanes(struct rw_lg_broker *b)
{
    int rc = RW_OK;
    for (unsigned i = 0; i < RW_LG_THREAD_LANES && !rc; i++)
        if (b->lanes[i])
            rc = rw_log_flush(b->lanes[i]->log, NULL);
    b->dirty = false;
    b->synced_ms = rw_os_wall_ns() / 1000000;
    return rc;
}

static bool mark(struct rw_lg_sink *s, size_t n, struct rw_lg_mark *ret_mark)
{
    struct rw_lg_broker *b = broker_of(s);
    (void)n;
    *ret_mark = (struct rw_lg_mark){
        .device = MARK, .inode = b->spool->id, .offset = b->spool->intent.number + 1};
    return true;
}

/* Chunks are whole in the spool or not at all (spool/spool.h): its number says it. */
static bool settled(struct rw_lg_sink *s, const struct rw_lg_mark *m, uint64_t length,
                    uint32_t hash)
{
    struct rw_lg_broker *b = broker_of(s);
    (void)length;
    (void)hash;
    return m->device == MARK && rw_lg_spool_has(b->spool->env, &b->o, m->inode, m->offset);
}

static void tell_dropped(struct rw_lg_broker *b)
{
    int64_t now = rw_os_mono_ns();
    if (b->tell_ns && now < b->tell_ns)
        return;
    b->tell_ns = now + TELL_EVERY_NS;
    rw_lg_report("the spool is full: lines are dropped", b->ship.appender, RW_E_FULL);
}

static int write_chunk(struct rw_lg_sink *s, const struct rw_lg_chunk *chunk, size_t *ret_n)
{
    struct rw_lg_broker *b = broker_of(s);
    uint64_t before = rw_lg_spool_dropped(b->spool);
    bool dropped = false;
    *ret_n = 0;
    int rc = build(b, chunk);
    if (!rc && b->n_out > 0)
        rc = rw_lg_spool_write(b->spool, b->out, b->n_out, &dropped);
    forget(b);
    if (rc)
        return rc;
    if (dropped || rw_lg_spool_dropped(b->spool) > before)
        tell_dropped(b);
    b->dirty = true;
    rw_lg_shipper_wake(b->shipper);
    return RW_OK;
}

static int sync_spool(struct rw_lg_sink *s, bool flush)
{
    struct rw_lg_broker *b = broker_of(s);
    int64_t now = rw_os_wall_ns() / 1000000;
    bool due = b->sync_each ||
               (b->sync_ms && (flush || now - b->synced_ms >= b->sync_ms || now < b->synced_ms));
    return b->dirty && due ? sync_lanes(b) : RW_OK;
}

static void tick(struct rw_lg_sink *s, int64_t now_ms)
{
    (void)now_ms;
    (void)sync_spool(s, false); /* what failed is told by the next sync */
}

static void breaker(struct rw_lg_sink *s, int64_t failures)
{
    broker_of(s)->ship.breaker_failures = failures;
}

static void counts(struct rw_lg_sink *s, struct rollway_logger_appender_stats *stats)
{
    struct rw_lg_broker *b = broker_of(s);
    const struct rw_lg_ship_counts *c = rw_lg_shipper_counts(b->shipper);
    stats->sent = atomic_load(&c->shipped);
    stats->sent_twice = atomic_load(&c->twice);
    stats->retried = atomic_load(&c->failures);
    stats->dead = atomic_load(&c->dead);
    if (stats->breaker == ROLLWAY_BREAKER_CLOSED) /* the spool takes what comes; does the broker? */
        stats->breaker = atomic_load(&c->breaker);
    pthread_mutex_lock(&b->spool->lock);
    stats->spooled_bytes = rw_lg_spool_bytes(b->spool);
    pthread_mutex_unlock(&b->spool->lock);
}

static uint64_t lost(struct rw_lg_sink *s)
{
    struct rw_lg_broker *b = broker_of(s);
    uint64_t n = atomic_load(&b->lost);
    if (b->spool)
        n += rw_lg_spool_dropped(b->spool);
    return b->shipper ? n + atomic_load(&rw_lg_shipper_counts(b->shipper)->lost) : n;
}

/* ---- opening ---- */

/* A file name of what people call their programs. */
static void name_spool(struct rw_lg_broker *b)
{
    int n = snprintf(b->o.name, sizeof(b->o.name), "%s-%s", b->ship.service, b->ship.appender);
    for (int i = 0; i < n; i++)
        if (b->o.name[i] == '/' || (i == 0 && b->o.name[i] == '.'))
            b->o.name[i] = '_';
}

static int is_complete(struct rw_lg_sink *s, struct rw_err *ret_err)
{
    return broker_of(s)->topic[0]
               ? RW_OK
               : rw_err_set(ret_err, RW_E_INVAL, "topic: a broker appender needs one");
}

/* The library for it is loaded now, before the program may hide it by chroot(2). */
static bool can_compress(enum rw_codec codec)
{
    struct rw_buf out;
    rw_buf_init(&out);
    int rc = codec ? rw_compress(codec, RW_LEVEL_DEFAULT, rw_slice("x", 1), &out) : RW_OK;
    rw_buf_deinit(&out);
    return !rc;
}

/* OpenSSL and libcurl, too, are loaded now. OpenSSL comes first, or libcurl would have it cleaned
 * up at exit. */
static int load_security(struct rw_lg_broker *b, struct rw_err *ret_err)
{
    extern char **environ;
    struct rw_err why;
    if (b->client_config[0] && !b->security &&
        rw_client_security_load(rw_os_env()->vfs, b->client_config, environ, &b->security, &why))
        return rw_err_set(ret_err, why.code, "client.config: %s", why.text);
    const char *url = b->security ? b->security->login.token_url : NULL;
    if (url && !rw_web_path(url) && (rw_openssl_load(&why) || rw_curl_load(&why)))
        return rw_err_set(ret_err, why.code, "client.config: %s", why.text);
    b->ship.security = b->security;
    return RW_OK;
}

static int open_sink(struct rw_lg_sink *s, struct rw_err *ret_err)
{
    struct rw_lg_broker *b = broker_of(s);
    if (!can_compress(b->codec))
        return rw_err_set(ret_err, RW_E_UNSUPPORTED,
                          "compression: the library for %s can not be loaded",
                          rw_codec_name(b->codec));
    int rc = b->o.dir[0] ? RW_OK : rw_os_state_dir(b->o.dir, sizeof(b->o.dir));
    if (rc)
        return rw_err_set(ret_err, rc, "spool.dir: there is no default here: set it");
    if ((rc = load_security(b, ret_err)))
        return rc;
    if ((rc = encode_origins(b)))
        return rw_err_set(ret_err, rc, "no memory for the headers");
    if (!b->ship.client_id[0])
        snprintf(b->ship.client_id, sizeof(b->ship.client_id), "%s", b->ship.service);
    name_spool(b);
    for (unsigned i = 0; i < RW_LG_THREAD_LANES; i++) {
        b->builders[i].codec = b->codec;
        b->builders[i].level = b->codec == RW_CODEC_ZSTD ? 1 : RW_LEVEL_DEFAULT;
    }
    rc = rw_lg_spool_open(rw_os_env(), &b->o, &b->spool, ret_err);
    if (rc)
        return rc;
    rc = rw_lg_spool_remove_former(b->spool, b->topic, lane_number(b, 0),
                                   lane_number(b, RW_LG_THREAD_LANES - 1));
    if (rc)
        rw_lg_report("an earlier topic can not be removed from the spool", b->ship.appender, rc);
    rc = rw_lg_shipper_start(b->spool, &b->ship, &b->shipper);
    return rc ? rw_err_set(ret_err, rc, "the shipper could not start: %s", rw_code_text(rc))
              : RW_OK;
}

/* The shipper runs on, because later handlers of the exit may still log. */
static void before_end(struct rw_lg_sink *s, int64_t deadline_ns)
{
    struct rw_lg_broker *b = broker_of(s);
    const int64_t began_ns = rw_os_mono_ns();
    if (!b->shipper)
        return;
    const _Atomic uint64_t *shipped = &rw_lg_shipper_counts(b->shipper)->shipped;
    const uint64_t before = atomic_load(shipped);
    rw_lg_shipper_adopt(b->shipper); /* workers may have ended just now */
    while (rw_lg_shipper_is_busy(b->shipper) && rw_os_mono_ns() < deadline_ns &&
           (rw_os_mono_ns() - began_ns) / 1000000 < b->drain_ms)
        rw_os_pause(1000000);
    const int64_t waited_ms = (rw_os_mono_ns() - began_ns) / 1000000; /* a close may follow */
    if (atomic_load(shipped) == before)
        b->drain_ms = waited_ms < b->drain_ms ? b->drain_ms - waited_ms : 0;
}

static void free_sink(struct rw_lg_sink *s)
{
    struct rw_lg_broker *b = broker_of(s);
    if (b->shipper)
        rw_lg_shipper_stop(b->shipper, b->drain_ms);
    if (b->spool) {
        rw_lg_spool_tidy(b->spool);
        rw_lg_spool_close(b->spool);
    }
    for (unsigned i = 0; i < RW_LG_THREAD_LANES; i++)
        rw_builder_deinit(&b->builders[i]);
    for (unsigned i = 0; i < RW_LG_ORIGINS; i++)
        rw_buf_deinit(&b->origins[i].bytes);
    rw_client_security_free(b->security);
    rw_free(b->out);
    rw_free(b);
}

static const struct rw_lg_sink_ops ops = {.type = "broker",
                                          .lines = true,
                                          .index = true,
                                          .empties = true,
                                          .all_or_none = true,
                                          .named = named,
                                          .set = rw_lg_broker_set,
                                          .check_settings = is_complete,
                                          .open = open_sink,
                                          .mark = mark,
                                          .settled = settled,
                                          .write = write_chunk,
                                          .sync = sync_spool,
                                          .tick = tick,
                                          .breaker = breaker,
                                          .lost = lost,
                                          .counts = counts,
                                          .before_end = before_end,
                                          .free = free_sink};

struct rw_lg_sink *rw_lg_sink_broker(void)
{
    struct rw_lg_broker *b = rw_zalloc(sizeof(*b));
    if (!b)
        return NULL;
    b->sink.ops = &ops;
    snprintf(b->ship.brokers, sizeof(b->ship.brokers), "127.0.0.1:9092");
    b->ship.acks = -1;
    b->ship.request_timeout_us = TIMEOUT_MS * 1000;
    b->ship.breaker_failures = FAILURES;
    b->o.bytes = SPOOL_BYTES;
    b->codec = RW_CODEC_LZ4;
    b->drain_ms = DRAIN_MS;
    for (unsigned i = 0; i < RW_LG_THREAD_LANES; i++)
        rw_builder_init(&b->builders[i]);
    return &b->sink;
}
