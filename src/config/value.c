/*
 * One value of one key: its check and its canonical form, and the search for the nearest name.
 *
 * Canonical: integers in plain decimal (durations in ms, sizes in bytes), booleans true/false,
 * lists without blanks, names of a set as the table spells them. What canonical accepts is what the
 * broker stores and reports.
 */
#include "base/edit_distance.h"
#include "base/trim.h"
#include "base/typed_time.h"
#include "config/config.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/assert.h"
#include "base/units.h"
#include "config/config_private.h"

#define BLANKS " \t\r\n"

static bool same_ignoring_case(struct rw_str a, struct rw_str b)
{
    if (a.n != b.n)
        return false;
    for (int32_t i = 0; i < a.n; i++)
        if (rw_text_lower(a.p[i]) != rw_text_lower(b.p[i]))
            return false;
    return true;
}

/* The element of "a|b|c" that equals v but for case; null when none does. */
static struct rw_str pick(const char *one_of, struct rw_str v)
{
    for (const char *p = one_of; p;) {
        const char *bar = strchr(p, '|');
        struct rw_str name = {p, (int32_t)(bar ? (size_t)(bar - p) : strlen(p))};
        if (same_ignoring_case(name, v))
            return name;
        p = bar ? bar + 1 : NULL;
    }
    return RW_STR_NULL;
}

static int bad(const struct rw_config_key *key, struct rw_str v, struct rw_err *ret_err,
               const char *expected)
{
    if (key->type == RW_CONFIG_PASSWORD)
        return rw_err_set(ret_err, RW_E_INVAL, "Invalid value for %s: expected %s", key->name,
                          expected);
    return rw_err_set(ret_err, RW_E_INVAL, "Invalid value '%.*s' for %s: expected %s",
                      v.n > 100 ? 100 : (int)v.n, v.p ? v.p : "", key->name, expected);
}

static int canonical_integer(const struct rw_config_key *key, struct rw_str v, struct rw_buf *out,
                             struct rw_err *ret_err)
{
    int64_t number;
    bool fine = key->unit == RW_UNIT_MS
                    ? rw_typed_span(v, RW_SPAN_MS, &number) != RW_TYPED_UNREADABLE
                : key->unit == RW_UNIT_BYTES ? rw_units_parse_bytes(v, &number)
                                             : rw_units_parse_int(v, &number);
    if (!fine)
        return bad(key, v, ret_err,
                   key->unit == RW_UNIT_MS      ? "a duration: milliseconds, or 500ms, 30s, 12h, 7d"
                   : key->unit == RW_UNIT_BYTES ? "a size: bytes, or 64KiB, 1GiB"
                                                : "a whole number");
    int64_t low = key->min, high = key->max;
    if (low == 0 && high == 0) {
        low = key->type == RW_CONFIG_LONG ? INT64_MIN : INT32_MIN;
        high = key->type == RW_CONFIG_LONG ? INT64_MAX : INT32_MAX;
    }
    if (number < low || number > high) {
        char words[80];
        (void)snprintf(words, sizeof(words),
                       key->unit == RW_UNIT_BYTES ? "a size from %lld to %lld bytes"
                                                  : "a number from %lld to %lld",
                       (long long)low, (long long)high);
        return bad(key, v, ret_err, words);
    }
    rw_buf_printf(out, "%lld", (long long)number);
    return RW_OK;
}

/* 1.0, 0.001, 1.0E-4, as Kafka reports them: tools that manage topics compare settings as text. */
static void print_java_double(struct rw_buf *out, double d)
{
    char text[32];
    int decimals = -1;
    do
        (void)snprintf(text, sizeof(text), "%.*E", ++decimals, d);
    while (strtod(text, NULL) != d && decimals < DBL_DECIMAL_DIG);
    const int mantissa = (int)strcspn(text, "E");
    const int exponent = (int)strtol(text + mantissa + 1, NULL, 10);
    if (exponent >= -3 && exponent < 7)
        rw_buf_printf(out, "%.*f", decimals > exponent ? decimals - exponent : 1, d);
    else
        rw_buf_printf(out, "%.*s%sE%d", mantissa, text, decimals ? "" : ".0", exponent);
}

static int canonical_double(const struct rw_config_key *key, struct rw_str v, struct rw_buf *out,
                            struct rw_err *ret_err)
{
    char text[64], *end;
    if (v.n <= 0 || (size_t)v.n >= sizeof(text))
        return bad(key, v, ret_err, "a number");
    memcpy(text, v.p, (size_t)v.n);
    text[v.n] = 0;
    double d = strtod(text, &end);
    if (end > text && *end && strchr("dDfF", *end)) /* Java reads 0.5d */
        end++;
    if (strcmp(text, "Infinity") == 0)
        d = DBL_MAX;
    if (*end || !isfinite(d))
        return bad(key, v, ret_err, "a number");
    if ((key->min || key->max) && (d < (double)key->min || d > (double)key->max))
        return bad(key, v, ret_err, "a number in the allowed range");
    print_java_double(out, d);
    return RW_OK;
}

static int canonical_list(const struct rw_config_key *key, struct rw_str v, struct rw_buf *out,
                          struct rw_err *ret_err)
{
    struct rw_str rest = v;
    bool first = true;
    while (rest.n > 0) {
        struct rw_str item = rw_trim(rw_text_cut(&rest, ','), BLANKS);
        if (item.n == 0 && !key->one_of)
            continue;
        if (key->one_of) {
            item = pick(key->one_of, item);
            if (item.n < 0)
                return bad(key, v, ret_err, key->one_of);
        }
        if (!first)
            rw_buf_add_u8(out, ',');
        rw_buf_add(out, item.p, (size_t)item.n);
        first = false;
    }
    return RW_OK;
}

static int canonical_text(const struct rw_config_key *key, struct rw_str v, struct rw_buf *out,
                          struct rw_err *ret_err)
{
    const char *set = key->type == RW_CONFIG_BOOLEAN ? "true|false" : key->one_of;
    if (set) {
        struct rw_str name = pick(set, v);
        if (name.n < 0)
            return bad(key, v, ret_err, set);
        v = name;
    }
    if (v.n > 0 && memchr(v.p, 0, (size_t)v.n))
        return bad(key, v, ret_err, "text without NUL bytes");
    rw_buf_add(out, v.p, (size_t)v.n);
    return RW_OK;
}

static bool may_mean_months(const struct rw_config_key *key, struct rw_str v)
{
    int64_t ms;
    const bool is_span = key->unit == RW_UNIT_MS || (key->check && rw_text_skip(&v, "time:"));
    return is_span && rw_typed_is_doubtful(rw_typed_span(v, RW_SPAN_MS, &ms));
}

int rw_config_canonical(const struct rw_config_key *key, struct rw_str value, struct rw_buf *out,
                        struct rw_err *ret_err)
{
    if (value.n < 0)
        return bad(key, value, ret_err, "a value, not null");
    struct rw_str v = key->type == RW_CONFIG_PASSWORD ? value : rw_trim(value, BLANKS);
    size_t from = out->n;
    int rc = RW_OK;
    if (may_mean_months(key, v))
        return bad(key, v, ret_err, "a duration without M: " RW_TYPED_WARNING);
    switch (key->type) {
    case RW_CONFIG_INT:
    case RW_CONFIG_SHORT:
    case RW_CONFIG_LONG:
        rc = canonical_integer(key, v, out, ret_err);
        break;
    case RW_CONFIG_DOUBLE:
        rc = canonical_double(key, v, out, ret_err);
        break;
    case RW_CONFIG_LIST:
        rc = canonical_list(key, v, out, ret_err);
        break;
    case RW_CONFIG_BOOLEAN:
    case RW_CONFIG_STRING:
    case RW_CONFIG_CLASS:
    case RW_CONFIG_PASSWORD:
        rc = canonical_text(key, v, out, ret_err);
        break;
    }
    if (rc)
        return rc;
    if (out->failed)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    struct rw_str made = {(const char *)out->p + from, (int32_t)(out->n - from)};
    if (key->check && !key->check(made))
        return bad(key, v, ret_err, key->expected);
    return RW_OK;
}

/* Kafka takes more for these keys than can work here. A file of Kafka's must load all the same. */
int64_t rw_config_usable(const struct rw_config_key *key, int64_t number)
{
    static const struct {
        const char *name;
        int64_t least, for_less, most;
    } usable[] = {
        {"socket.request.max.bytes", 1024, 1024, INT32_MAX},
        {"queued.max.requests", 1, 1, 1000000},
        {"num.recovery.threads.per.data.dir", 1, 1, 256},
        {"num.io.threads", 1, 1, 1024},
        {"log.flush.offset.checkpoint.interval.ms", 1, 60000, INT32_MAX},
        {"log.flush.start.offset.checkpoint.interval.ms", 1, 60000, INT32_MAX},
        {"controller.quorum.fetch.timeout.ms", 10, 10, INT32_MAX},
        {"controller.quorum.election.timeout.ms", 10, 10, INT32_MAX},
        {"replica.fetch.wait.max.ms", 0, 0, INT32_MAX},
    };
    for (size_t i = 0; i < RW_COUNT(usable); i++)
        if (strcmp(key->name, usable[i].name) == 0)
            return number < usable[i].least  ? usable[i].for_less
                   : number > usable[i].most ? usable[i].most
                                             : number;
    return number;
}

struct near {
    struct rw_str word;
    size_t best;
    const char *name;
};

static void offer(struct near *near, const char *written, const char *meant)
{
    size_t d = (size_t)rw_edit_distance(near->word, rw_str(written));
    if (d < near->best) {
        near->best = d;
        near->name = meant;
    }
}

const char *rw_config_nearest(enum rw_config_scope scope, struct rw_str name)
{
    size_t n_keys;
    const struct rw_config_key *keys = rw_config_table(&n_keys);
    /* A third of the letters may be wrong: "retention.hours" still finds its key. */
    struct near near = {.word = name, .best = (size_t)(name.n < 0 ? 0 : name.n) / 3 + 1};
    for (size_t i = 0; i < n_keys; i++) {
        if (keys[i].scope == scope)
            offer(&near, keys[i].name, keys[i].name);
        /* Topics and brokers have names of their own for the same thing. */
        for (int k = 0;
             keys[i].scope == RW_SCOPE_TOPIC && k < RW_SYNONYMS_MAX && keys[i].synonyms[k].name;
             k++)
            if (scope == RW_SCOPE_TOPIC)
                offer(&near, keys[i].synonyms[k].name, keys[i].name);
            else
                offer(&near, keys[i].name, keys[i].synonyms[k].name);
    }
    return near.name;
}
