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

unsigned rw_lg_broker_lane(const struct rw_lg_broker *b, const struct rw_lg_line *line,
                           struct rw_record *record, char room[RW_LG_KEY_ROOM])
{
    record->key = rw_slice(b->ship.service, strlen(b->ship.service));
    switch (b->ship.target) {
    case RW_LG_BY_THREAD: {
        struct rw_lg_out number = {.p = room, .cap = RW_LG_KEY_ROOM};
        rw_lg_put_uint(&number, line->thread); /* snprintf() would be a sixth of a line's cost */
        record->key = rw_slice(room, number.n);
        return moving_lane(b, rw_murmur2(record->key));
    }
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
