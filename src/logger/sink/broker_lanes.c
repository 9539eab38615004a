/* Which lane of the spool a line takes, and the key of its record: the setting `partition`. */
#include <string.h>
#include "base/murmur2.h"
#include "logger/format/out.h"
#include "logger/sink/broker.h"

/* Up to the closing quote, or without quotes up to what ends a word or a number. */
static struct rw_slice value_at(const char *p, const char *end)
{
    const bool is_quoted = p < end && *p == '"';
    const char *from = p += is_quoted;
    while (p < end && (is_quoted ? *p != '"' : !strchr(" ,}", *p)))
        p += is_quoted && *p == '\\' && p + 1 < end ? 2 : 1;
    return rw_slice(from, (size_t)(p - from));
}

/* The sink has only the formatted line: "name":value as in JSON, or name=value as in the other
 * formats. Of the latter the last counts, since fields come behind the message. */
static struct rw_slice find_field(struct rw_slice line, const char *name)
{
    const char *text = (const char *)line.p, *end = text + line.n;
    const bool is_json = line.n > 0 && text[0] == '{';
    const size_t n = strlen(name);
    struct rw_slice found = {0};
    for (const char *p = text; (p = memmem(p, (size_t)(end - p), name, n)) && p + n + 1 < end;
         p++) {
        if (is_json && p > text && p[-1] == '"' && p[n] == '"' && p[n + 1] == ':')
            return value_at(p + n + 2, end);
        if (!is_json && (p == text || p[-1] == ' ') && p[n] == '=')
            found = value_at(p + n + 1, end);
    }
    return found;
}

/* The usual lane, or the next that is not stuck. */
static unsigned moving_lane(const struct rw_lg_broker *b, uint64_t number)
{
    for (unsigned i = 0; i < RW_LG_THREAD_LANES; i++) {
        const unsigned lane = (unsigned)((number + i) % RW_LG_THREAD_LANES);
        if (!b->lanes[lane] || !atomic_load(&b->lanes[lane]->is_stuck))
            return lane;
    }
    return (unsigned)(number % RW_LG_THREAD_LANES);
}

/* A thread's lines come in runs, so its key is formatted and hashed once for each run. */
static unsigned lane_of_thread(struct rw_lg_broker *b, uint32_t thread, struct rw_slice *ret_key)
{
    struct rw_lg_thread_key *k = &b->thread_key;
    if (k->n == 0 || k->thread != thread) {
        struct rw_lg_out number = {.p = k->text, .cap = sizeof(k->text)};
        rw_lg_put_uint(&number, thread);
        k->thread = thread;
        k->n = number.n;
        k->hash = rw_murmur2(rw_slice(k->text, k->n));
    }
    *ret_key = rw_slice(k->text, k->n);
    return moving_lane(b, k->hash);
}

unsigned rw_lg_broker_lane(struct rw_lg_broker *b, const struct rw_lg_line *line,
                           struct rw_record *record)
{
    record->key = rw_slice(b->ship.service, strlen(b->ship.service));
    switch (b->ship.target) {
    case RW_LG_BY_THREAD:
        return lane_of_thread(b, line->thread, &record->key);
    case RW_LG_BY_KEY: {
        const struct rw_slice value = find_field(record->value, b->key_field);
        record->key = value.n > 0 ? value : record->key;
        break;
    }
    case RW_LG_BY_TIME:
        return moving_lane(b, (uint64_t)(record->timestamp / b->slice_ms));
    case RW_LG_BY_SERVICE:
    case RW_LG_BY_NUMBER:
        return 0;
    }
    return rw_murmur2(record->key) % RW_LG_THREAD_LANES;
}
