/* See letters.h. A replay is only prepared here: the caller produces it, with its own rights. */
#include "broker/rpc/letters.h"

#include "base/mem.h"
#include "batch/letter.h"
#include "batch/renewal.h"
#include "broker/rpc/methods.h"

enum { PARTITION = 5, OFFSET = 6, DEAD_LETTER = 14, REASON = 1 };
enum { REPLAYS = 6, REPLAY_TOPIC = 1, REPLAY_PARTITION = 2, REPLAY_RECORD = 3 };

/* The message is this broker's own, so false means that memory is lacking. */
static bool read_letter(struct rw_slice message, struct rw_rpc_record *scratch,
                        struct rw_dead_letter *ret_letter)
{
    if (rw_rpc_record_read(message, scratch))
        return false;
    *ret_letter = (struct rw_dead_letter){.timestamp = scratch->record.timestamp,
                                          .key = scratch->record.key,
                                          .value = scratch->record.value,
                                          .headers = scratch->headers,
                                          .n_headers = (int)scratch->n_headers};
    for (struct rw_pb_field f; rw_pb_next(&message, &f);)
        if (f.number == PARTITION)
            ret_letter->partition = (int32_t)f.value;
        else if (f.number == OFFSET)
            ret_letter->offset = (int64_t)f.value;
    rw_dead_take_headers(ret_letter);
    return true;
}

void rw_rpc_put_dead_letter(struct rw_buf *out, struct rw_slice record,
                            struct rw_rpc_record *scratch)
{
    struct rw_dead_letter l;
    if (!read_letter(record, scratch, &l)) {
        out->failed = true;
        return;
    }
    const struct rw_slice why = l.reason.p ? l.reason : l.code;
    if (!why.p && !l.from_topic.p)
        return;
    const size_t opened = rw_pb_open(out, DEAD_LETTER);
    if (why.p)
        rw_pb_put_text(out, REASON, (struct rw_str){(const char *)why.p, (int32_t)why.n});
    rw_pb_close(out, opened);
}

/* ---- replays ---- */

/* Where the last letter went. Most letters of a page go to the same topic. */
struct target {
    char name[RW_DEAD_TOPIC_SIZE];
    int32_t n_partitions; /* 0: not known to the caller */
    int64_t age_limit_ms; /* -1: none */
};

static void find_target(struct rw_rpc_call *call, const char *name, struct target *to)
{
    const struct rw_meta_topic *t = rw_meta_topic(rw_rpc_meta(call), rw_str(name));
    struct rw_topic_config config;
    *to = (struct target){.age_limit_ms = RW_GUESSED_AGE_LIMIT_MS};
    memcpy(to->name, name, strlen(name) + 1);
    if (!t || !rw_rpc_may(call, RW_API_METADATA, RW_ON_TOPIC, name))
        return;
    to->n_partitions = t->n_partitions;
    if (rw_rpc_may(call, RW_API_DESCRIBE_CONFIGS, RW_ON_TOPIC, name) &&
        rw_topic_config_of(call->shard->config, t, &config) == RW_OK)
        to->age_limit_ms =
            config.log.cleanup_delete && !config.log.log_append_time ? config.log.retention_ms : -1;
}

static void put_place(struct rw_buf *out, const struct rw_dead_letter *l)
{
    rw_pb_put_int(out, PARTITION, l->partition);
    rw_pb_put_int(out, OFFSET, l->offset);
}

static void put_record(struct rw_buf *out, const struct rw_dead_letter *l, int64_t age_limit_ms,
                       int64_t now_ms)
{
    char count[RW_DEAD_DIGITS], own_time[RW_RENEWAL_DIGITS];
    struct rw_rpc_record r = {
        .record = {.timestamp = l->timestamp, .key = l->key, .value = l->value},
        .headers = rw_alloc_array((size_t)l->n_headers + 2, sizeof(*r.headers))};
    if (!r.headers) {
        out->failed = true;
        return;
    }
    r.n_headers = rw_dead_replay_headers(l, r.headers, count);
    if (rw_record_expires_soon(age_limit_ms, l->timestamp, now_ms))
        rw_record_renew(&r.record, now_ms, r.headers, &r.n_headers, own_time);
    rw_rpc_record_put_contents(out, &r);
    rw_free(r.headers);
}

static void put_replay(struct rw_rpc_call *call, const struct rw_dead_letter *l, struct target *to,
                       struct rw_buf *out)
{
    char name[RW_DEAD_TOPIC_SIZE];
    const bool is_possible = rw_dead_has_record(l) && rw_dead_source_topic(l, name);
    const size_t replay = rw_pb_open(out, REPLAYS);
    if (is_possible) {
        if (strcmp(name, to->name) != 0)
            find_target(call, name, to);
        rw_pb_put_text(out, REPLAY_TOPIC, rw_str(name));
        if (to->n_partitions > 0)
            rw_pb_put_int(out, REPLAY_PARTITION,
                          rw_dead_replay_partition(l, to->n_partitions, true));
    }
    const size_t record = rw_pb_open(out, REPLAY_RECORD);
    if (is_possible)
        put_record(out, l, to->age_limit_ms, rw_shard_wall_ms(call->shard));
    put_place(out, l);
    rw_pb_close(out, record);
    rw_pb_close(out, replay);
}

void rw_rpc_put_replays(struct rw_rpc_call *call, const char *topic, struct rw_slice page,
                        struct rw_buf *out)
{
    struct rw_rpc_record scratch = {0};
    struct target to = {0};
    struct rw_dead_letter l;
    for (struct rw_pb_field f; !out->failed && rw_pb_next(&page, &f);) {
        if (!read_letter(f.bytes, &scratch, &l)) {
            out->failed = true;
            break;
        }
        l.topic = topic;
        put_replay(call, &l, &to, out);
    }
    rw_free(scratch.headers);
}
