/* A name has one spelling, so whatever else lies in a bucket is never taken for an object. */
#include "cold/name.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/text.h"

void rw_cold_name_folder(struct rw_uuid topic_id, int32_t partition,
                         char ret_text[RW_COLD_NAME_SIZE])
{
    char id[RW_UUID_TEXT_SIZE];
    rw_uuid_format(topic_id, id);
    if (partition < 0)
        snprintf(ret_text, RW_COLD_NAME_SIZE, "%s/", id);
    else
        snprintf(ret_text, RW_COLD_NAME_SIZE, "%s/%" PRId32 "/", id, partition);
}

void rw_cold_name_format(const struct rw_cold_name *name, char ret_text[RW_COLD_NAME_SIZE])
{
    rw_cold_name_folder(name->topic_id, name->partition, ret_text);
    const size_t n = strlen(ret_text);
    snprintf(ret_text + n, RW_COLD_NAME_SIZE - n,
             "%020" PRId64 "-%020" PRId64 "-%" PRId32 "-%016" PRIx64 "%s", name->from, name->to,
             name->epoch, name->random, name->is_tail ? ".tail" : "");
}

/* Takes digits and the separator behind them. */
static bool take_number(struct rw_str *rest, char separator, int64_t max, int64_t *ret_number)
{
    const bool is_negative = rw_text_skip(rest, "-");
    const struct rw_str digits = rw_text_cut(rest, separator);
    int64_t v = 0;
    for (int32_t i = 0; i < digits.n; i++)
        if (!rw_text_is_digit(digits.p[i]) || __builtin_mul_overflow(v, 10, &v) ||
            __builtin_add_overflow(v, digits.p[i] - '0', &v) || v > max)
            return false;
    *ret_number = is_negative ? -v : v;
    return rest->n > 0;
}

bool rw_cold_name_parse(struct rw_str text, struct rw_cold_name *ret_name)
{
    struct rw_cold_name name = {0};
    struct rw_str rest = text;
    int64_t partition, epoch;
    char again[RW_COLD_NAME_SIZE];
    if (!rw_uuid_parse(rw_text_cut(&rest, '/'), &name.topic_id) ||
        !take_number(&rest, '/', INT32_MAX, &partition) ||
        !take_number(&rest, '-', INT64_MAX, &name.from) ||
        !take_number(&rest, '-', INT64_MAX, &name.to) ||
        !take_number(&rest, '-', INT32_MAX, &epoch) || rest.n < 16)
        return false;
    name.partition = (int32_t)partition;
    name.epoch = (int32_t)epoch;
    name.random = (uint64_t)rw_text_hex(rest.p, rest.p + 8, 8) << 32 |
                  (uint64_t)rw_text_hex(rest.p + 8, rest.p + 16, 8);
    name.is_tail = rest.n > 16;
    rw_cold_name_format(&name, again);
    if (partition < 0 || name.from < 0 || name.to <= name.from || !rw_str_is(text, again))
        return false;
    *ret_name = name;
    return true;
}

bool rw_cold_name_eq(const struct rw_cold_name *a, const struct rw_cold_name *b)
{
    return rw_uuid_eq(a->topic_id, b->topic_id) && a->partition == b->partition &&
           a->from == b->from && a->to == b->to && a->epoch == b->epoch && a->random == b->random &&
           a->is_tail == b->is_tail;
}
