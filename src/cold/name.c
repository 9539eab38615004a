/* A name has one spelling, so whatever else lies in a bucket is never taken for an object. */
#include "cold/name.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/text.h"

static const char *const endings[] = {[RW_COLD_RECORDS] = "",
                                      [RW_COLD_CATALOG] = ".rows",
                                      [RW_COLD_START] = ".start",
                                      [RW_COLD_CLAIM] = ".owner"};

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
             "%s%020" PRId64 "-%020" PRId64 "-%" PRId32 "-%016" PRIx64 "%s", name->note ? "." : "",
             name->from, name->to, name->epoch, name->random,
             name->is_tail ? ".tail" : endings[name->note]);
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

bool rw_cold_key_parse(struct rw_str text, struct rw_cold_name *ret_name)
{
    struct rw_cold_name name = {0};
    struct rw_str rest = text;
    int64_t partition, epoch;
    char again[RW_COLD_NAME_SIZE];
    if (!rw_uuid_parse(rw_text_cut(&rest, '/'), &name.topic_id) ||
        !take_number(&rest, '/', INT32_MAX, &partition))
        return false;
    (void)rw_text_skip(&rest, ".");
    if (!take_number(&rest, '-', INT64_MAX, &name.from) ||
        !take_number(&rest, '-', INT64_MAX, &name.to) ||
        !take_number(&rest, '-', INT32_MAX, &epoch) || rest.n < 16)
        return false;
    name.partition = (int32_t)partition;
    name.epoch = (int32_t)epoch;
    name.random = (uint64_t)rw_text_hex(rest.p, rest.p + 8, 8) << 32 |
                  (uint64_t)rw_text_hex(rest.p + 8, rest.p + 16, 8);
    const struct rw_str ending = {rest.p + 16, rest.n - 16};
    name.is_tail = rw_str_is(ending, ".tail");
    for (size_t i = 0; i < RW_COUNT(endings); i++)
        name.note = rw_str_is(ending, endings[i]) ? (uint8_t)i : name.note;
    rw_cold_name_format(&name, again);
    if (partition < 0 || name.from < 0 || name.to <= name.from || !rw_str_is(text, again))
        return false;
    *ret_name = name;
    return true;
}

bool rw_cold_name_parse(struct rw_str text, struct rw_cold_name *ret_name)
{
    struct rw_cold_name name;
    if (!rw_cold_key_parse(text, &name) || name.note != RW_COLD_RECORDS)
        return false;
    *ret_name = name;
    return true;
}

bool rw_cold_key_is_garbled(struct rw_str key, bool (*is_valid)(struct rw_str key))
{
    char mended[RW_COLD_NAME_SIZE];
    if (key.n <= 0 || key.n >= RW_COLD_NAME_SIZE)
        return false;
    memcpy(mended, key.p, (size_t)key.n);
    for (int32_t i = 0; i < key.n; i++) {
        for (const char *other = "01A-/.tail"; *other; other++) {
            mended[i] = *other;
            if (is_valid((struct rw_str){mended, key.n}))
                return true;
        }
        mended[i] = key.p[i];
    }
    return false;
}

bool rw_cold_name_eq(const struct rw_cold_name *a, const struct rw_cold_name *b)
{
    return rw_uuid_eq(a->topic_id, b->topic_id) && a->partition == b->partition &&
           a->from == b->from && a->to == b->to && a->epoch == b->epoch && a->random == b->random &&
           a->is_tail == b->is_tail && a->note == b->note;
}
