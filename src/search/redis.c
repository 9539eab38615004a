/* One command at a time on one connection. hiredis speaks the protocol; the socket is the
 * environment's, which gives a whole exchange one deadline. */
#include "search/redis.h"

#include <stdio.h>
#include "base/assert.h"
#include "base/mem.h"
#include "search/hiredis.h"
#include "line/text.h"

enum { BUDGET_US = 100000, PAUSE_US = 5000000, REPLY_MAX = 1 << 20, READ_BYTES = 16384 };
enum { WORDS_MAX = 5 };

struct rw_redis {
    struct rw_redis_args args;
    struct rw_mutex *mutex;
    struct rw_hiredis hiredis;
    struct rw_stream *stream;
    int64_t paused_until_us;
    bool is_failing;
};

struct rw_redis *rw_redis_new(const struct rw_redis_args *args)
{
    struct rw_redis *r = rw_zalloc(sizeof(*r));
    if (!r || args->env->sync->mutex_new(args->env->sync, &r->mutex)) {
        rw_free(r);
        return NULL;
    }
    r->args = *args;
    return r;
}

void rw_redis_free(struct rw_redis *r)
{
    if (!r)
        return;
    rw_stream_close(r->stream);
    rw_hiredis_unload(&r->hiredis);
    r->args.env->sync->mutex_free(r->args.env->sync, r->mutex);
    rw_free(r);
}

static int send_command(struct rw_redis *r, const struct rw_str *words, size_t n)
{
    const char *texts[WORDS_MAX];
    size_t lengths[WORDS_MAX];
    char *bytes;
    for (size_t i = 0; i < n; i++) {
        texts[i] = words[i].p;
        lengths[i] = (size_t)words[i].n;
    }
    const long long size = r->hiredis.format_command(&bytes, (int)n, texts, lengths);
    if (size < 0)
        return RW_E_NOMEM;
    const int rc = rw_stream_send(r->stream, bytes, (size_t)size, BUDGET_US);
    r->hiredis.free_command(bytes);
    return rc;
}

static int receive_reply(struct rw_redis *r, int64_t deadline_us, void **reply, struct rw_err *err)
{
    redisReader *reader = r->hiredis.new_reader();
    char bytes[READ_BYTES];
    int rc = RW_OK;
    if (!reader)
        return RW_E_NOMEM;
    for (size_t total = 0, got = 0; !rc && !*reply; total += got) {
        const int64_t left_us = deadline_us - rw_mono_us(r->args.env->clock);
        rc = total > REPLY_MAX
                 ? RW_E_TOO_BIG
                 : rw_stream_recv(r->stream, bytes, sizeof(bytes), left_us > 0 ? left_us : 0, &got);
        /* None of our commands returns an array, for which hiredis allocates whatever is asked. */
        if (!rc && total == 0 && !memchr("+-$", bytes[0], 3))
            rc = rw_err_set(err, RW_E_CORRUPT, "the answer is not that of a Redis server");
        if (!rc && (r->hiredis.feed(reader, bytes, got) || r->hiredis.get_reply(reader, reply)))
            rc = rw_err_set(err, RW_E_CORRUPT, "%s", reader->errstr);
    }
    r->hiredis.free_reader(reader);
    return rc;
}

/* `value` stays empty for OK and nil. */
static int exchange(struct rw_redis *r, const struct rw_str *words, size_t n, struct rw_buf *value,
                    struct rw_err *err)
{
    const int64_t deadline_us = rw_mono_us(r->args.env->clock) + BUDGET_US;
    void *received = NULL;
    int rc = send_command(r, words, n);
    if (rc || (rc = receive_reply(r, deadline_us, &received, err)) != RW_OK)
        return rc;
    const redisReply *reply = received;
    rw_buf_clear(value);
    if (reply->type == REDIS_REPLY_ERROR)
        rc = rw_err_set(err, RW_E_REFUSED, "%s", reply->str);
    else if (reply->type == REDIS_REPLY_STRING)
        rw_buf_add(value, reply->str, reply->len);
    r->hiredis.free_reply(received);
    return value->failed ? RW_E_NOMEM : rc;
}

static int connect_and_log_in(struct rw_redis *r, struct rw_buf *buf, struct rw_err *err)
{
    const struct rw_str auth[] = {RW_STR_LIT("AUTH"), rw_str(r->args.password)};
    int rc = rw_hiredis_load(&r->hiredis, err);
    if (!rc)
        rc = rw_dial(r->args.dialer, r->args.host, r->args.port, BUDGET_US, &r->stream, err);
    return rc || auth[1].n <= 0 ? rc : exchange(r, auth, RW_COUNT(auth), buf, err);
}

static void pause_after_failure(struct rw_redis *r, const char *why)
{
    if (!r->is_failing)
        rw_diag(r->args.env->diag, RW_WARN, "search",
                "Redis can not be used; searches go on without it", rw_kv_str("error", why));
    rw_stream_close(r->stream);
    r->stream = NULL;
    r->paused_until_us = rw_mono_us(r->args.env->clock) + PAUSE_US;
}

/* Redis and proxies close idle connections, which shows only when one is used. */
static int exchange_anew_if_closed(struct rw_redis *r, const struct rw_str *words, size_t n,
                                   struct rw_buf *reply, struct rw_err *err)
{
    int rc = r->stream ? exchange(r, words, n, reply, err) : RW_E_CLOSED;
    if (rc != RW_E_CLOSED)
        return rc;
    rw_stream_close(r->stream);
    r->stream = NULL;
    rc = connect_and_log_in(r, reply, err);
    return rc ? rc : exchange(r, words, n, reply, err);
}

static bool command(struct rw_redis *r, const struct rw_str *words, size_t n, struct rw_buf *reply)
{
    const struct rw_env *env = r->args.env;
    struct rw_err err = {0};
    int rc = RW_E_AGAIN;
    env->sync->lock(env->sync, r->mutex);
    if (!r->is_failing || rw_mono_us(env->clock) >= r->paused_until_us) {
        if ((rc = exchange_anew_if_closed(r, words, n, reply, &err)) != RW_OK)
            pause_after_failure(r, err.code ? err.text : rw_code_text(rc));
        r->is_failing = rc != RW_OK;
    }
    env->sync->unlock(env->sync, r->mutex);
    return rc == RW_OK;
}

bool rw_redis_get(struct rw_redis *r, const char *key, struct rw_buf *value)
{
    const struct rw_str words[] = {RW_STR_LIT("GET"), rw_str(key)};
    return command(r, words, RW_COUNT(words), value) && value->n > 0;
}

void rw_redis_set(struct rw_redis *r, const char *key, struct rw_slice value, int ttl_s)
{
    char ttl[16];
    snprintf(ttl, sizeof(ttl), "%d", ttl_s);
    const struct rw_str words[] = {RW_STR_LIT("SET"), rw_str(key), rw_text_of(value),
                                   RW_STR_LIT("EX"), rw_str(ttl)};
    struct rw_buf reply = {0};
    command(r, words, RW_COUNT(words), &reply);
    rw_buf_deinit(&reply);
}
