/* See letter.h. */
#include "batch/letter.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/murmur2.h"
#include "base/text.h"
#include "base/units.h"

static bool has_suffix(const char *name, const char *suffix)
{
    const size_t n = strlen(name), m = strlen(suffix);
    return n > m && strcmp(name + n - m, suffix) == 0;
}

/* Spring Kafka appends -dlt, and older versions of it .DLT. */
bool rw_dead_is_topic_name(const char *topic)
{
    return has_suffix(topic, RW_DLQ_SUFFIX) || has_suffix(topic, "-dlq") ||
           has_suffix(topic, "-dlt") || has_suffix(topic, ".DLT");
}

int64_t rw_dead_number(struct rw_slice text)
{
    int64_t v;
    struct rw_str s = {(const char *)text.p, (int32_t)(text.n < 32 ? text.n : 0)};
    return text.p && rw_units_parse_int(s, &v) && v >= 0 ? v : -1;
}

bool rw_dead_is(struct rw_slice text, const char *value)
{
    return text.p && text.n == strlen(value) && memcmp(text.p, value, text.n) == 0;
}

void rw_dead_take_headers(struct rw_dead_letter *l)
{
    struct rw_slice replayed = {NULL, 0}, timestamp = {NULL, 0}, key = {0}, value = {0};
    const struct {
        const char *key;
        struct rw_slice *to;
    } known[] = {{RW_DLQ_REASON, &l->reason},
                 {RW_DLQ_CODE, &l->code},
                 {RW_DLQ_TOPIC, &l->from_topic},
                 {RW_DLQ_PARTITION, &l->from_partition},
                 {RW_DLQ_OFFSET, &l->from_offset},
                 {RW_DLQ_TIME, &l->time},
                 {RW_DLQ_REPLAYED, &replayed},
                 {RW_DLQ_TIMESTAMP, &timestamp},
                 {RW_DLQ_REFUSED, &l->refused},
                 {RW_DLQ_KEY, &key},
                 {RW_DLQ_VALUE, &value}};
    for (int i = 0; i < l->n_headers; i++)
        for (size_t k = 0; k < sizeof(known) / sizeof(known[0]); k++)
            if (rw_str_is(l->headers[i].key, known[k].key))
                *known[k].to = l->headers[i].value;
    if (!l->from_topic.p && !l->reason.p && !l->code.p)
        rw_dead_take_framework_headers(l);
    if (l->refused.p) {
        l->key = key;
        l->value = value;
    }
    if (rw_dead_number(timestamp) >= 0)
        l->timestamp = rw_dead_number(timestamp);
    l->replayed = rw_dead_number(replayed);
    if (l->replayed < 0)
        l->replayed = 0;
}

/* ---- replaying ---- */

bool rw_dead_has_record(const struct rw_dead_letter *l)
{
    for (int i = 0; i < l->n_headers; i++)
        if (rw_str_is(l->headers[i].key, RW_DLQ_OMITTED))
            return l->refused.p;
    return true;
}

bool rw_dead_source_topic(const struct rw_dead_letter *l, char ret_topic[RW_DEAD_TOPIC_SIZE])
{
    struct rw_slice name = l->from_topic;
    if (!name.p && has_suffix(l->topic, RW_DLQ_SUFFIX))
        name = rw_slice(l->topic, strlen(l->topic) - strlen(RW_DLQ_SUFFIX));
    if (!name.p || name.n == 0 || name.n >= RW_DEAD_TOPIC_SIZE || memchr(name.p, 0, name.n))
        return false;
    memcpy(ret_topic, name.p, name.n);
    ret_topic[name.n] = 0;
    return true;
}

int32_t rw_dead_replay_partition(const struct rw_dead_letter *l, int32_t n, bool is_to_source)
{
    const int64_t partition = rw_dead_number(l->from_partition);
    if (is_to_source && partition >= 0 && partition < n)
        return (int32_t)partition;
    return l->key.p ? rw_murmur2_partition(l->key, n) : l->partition % n;
}

size_t rw_dead_replay_headers(const struct rw_dead_letter *l, struct rw_record_header *to,
                              char count[RW_DEAD_DIGITS])
{
    size_t n = 0;
    for (int i = 0; i < l->n_headers; i++)
        if (!rw_text_begins(l->headers[i].key, RW_DLQ_PREFIX) &&
            !rw_dead_is_framework_header(l, l->headers[i].key))
            to[n++] = l->headers[i];
    const int len = snprintf(count, RW_DEAD_DIGITS, "%" PRId64,
                             l->replayed < INT32_MAX ? l->replayed + 1 : INT32_MAX);
    to[n++] = (struct rw_record_header){RW_STR_LIT(RW_DLQ_REPLAYED), rw_slice(count, (size_t)len)};
    return n;
}
