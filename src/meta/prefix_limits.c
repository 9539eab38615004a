/* See prefix_limits.h. Apache Kafka's controller stores any key and value, so what cannot be read
 * is skipped: a key whole, and a value limit by limit. */
#include "meta/prefix_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "admin/settings.h"
#include "base/bisect.h"
#include "base/human.h"
#include "base/order.h"
#include "base/trim.h"
#include "base/typed_time.h"
#include "base/units.h"
#include "meta/decide.h"
#include "meta/schemas.h"

const char *const rw_limit_names[RW_LIMIT_KINDS] = {"partitions", "retention", "bytes", "replicas",
                                                    "min-isr"};

/* ---- keys and values ---- */

const char *rw_limits_pattern_problem(struct rw_str pattern)
{
    if (pattern.n <= 0 || pattern.p[pattern.n - 1] != '*')
        return "a prefix must end with *, as in 'shop.*'";
    if (pattern.n > RW_TOPIC_NAME_MAX + 1)
        return "the prefix is longer than a topic name can be";
    for (const char *c = pattern.p; c < pattern.p + pattern.n - 1; c++)
        if (!rw_text_is_letter(*c) && !rw_text_is_digit(*c) && !rw_text_is_among(*c, "._-"))
            return "a prefix has only ASCII letters, digits, '.', '_' and '-' before its *";
    return NULL;
}

int rw_limit_named(struct rw_str name)
{
    for (int kind = 0; kind < RW_LIMIT_KINDS; kind++)
        if (rw_str_is(name, rw_limit_names[kind]))
            return kind;
    return -1;
}

void rw_limits_clear(int64_t of[RW_LIMIT_KINDS])
{
    for (int kind = 0; kind < RW_LIMIT_KINDS; kind++)
        of[kind] = -1;
}

static bool read_number(int kind, struct rw_str text, int64_t *ret_number)
{
    if (kind == RW_LIMIT_RETENTION)
        return rw_typed_span(text, RW_SPAN_MS, ret_number) == RW_TYPED_CLEAR && *ret_number > 0;
    if (kind == RW_LIMIT_BYTES)
        return rw_units_parse_bytes(text, ret_number) && *ret_number >= 0;
    return rw_units_parse_int(text, ret_number) &&
           (kind == RW_LIMIT_PARTITIONS ? *ret_number >= 0
                                        : *ret_number >= 1 && *ret_number <= RW_REPLICAS_MAX);
}

int rw_limit_read(struct rw_pair limit, int64_t of[RW_LIMIT_KINDS], struct rw_err *ret_err)
{
    static const char *const expected[RW_LIMIT_KINDS] = {
        "a number such as 100", "a time such as 12h or 7d", "a size such as 500MB or 10GiB",
        "a number from 1 to 32", "a number from 1 to 32"};
    const int kind = rw_limit_named(limit.name);
    const struct rw_str text = limit.value.n > 0 ? limit.value : RW_STR_LIT("");
    int64_t number;
    if (kind < 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "unknown limit '%.*s': the limits are " RW_LIMIT_NAMES_TEXT,
                          (int)rw_min(limit.name.n, 100), limit.name.p);
    if (!read_number(kind, text, &number))
        return rw_err_set(ret_err, RW_E_INVAL, "the limit %s needs %s, not '%.*s'",
                          rw_limit_names[kind], expected[kind], (int)rw_min(text.n, 100), text.p);
    of[kind] = number;
    return RW_OK;
}

/* Reads all that it can, and reports the last mistake. */
static int read_value(struct rw_str value, int64_t of[RW_LIMIT_KINDS], struct rw_err *ret_err)
{
    int rc = RW_OK;
    rw_limits_clear(of);
    while (value.n > 0) {
        struct rw_str rest = rw_trim(rw_text_cut(&value, ','), " ");
        const struct rw_str name = rw_text_cut(&rest, '=');
        if (rw_limit_read((struct rw_pair){name, rest}, of, ret_err))
            rc = RW_E_INVAL;
    }
    return rc;
}

/* Empty without limits, and null without memory. */
static struct rw_str write_value(const int64_t of[RW_LIMIT_KINDS], struct rw_arena *arena)
{
    char text[RW_LIMIT_KINDS * 40] = "";
    size_t n = 0;
    for (int kind = 0; kind < RW_LIMIT_KINDS; kind++)
        if (of[kind] >= 0)
            n += (size_t)snprintf(text + n, sizeof(text) - n, "%s%s=%" PRId64, n ? "," : "",
                                  rw_limit_names[kind], of[kind]);
    return rw_arena_str(arena, text);
}

struct rw_admin_request rw_build_set_limits(struct rw_arena *arena, struct rw_str pattern,
                                            const int64_t of[RW_LIMIT_KINDS])
{
    const char *key = rw_arena_printf(arena, RW_LIMITS_KEY_BEGINNING "%.*s", pattern.n, pattern.p);
    const struct rw_str value = write_value(of, arena);
    const struct rw_setting_change change =
        rw_setting_becomes(RW_OF_ALL_BROKERS, rw_str(key), value.n > 0 ? value : RW_STR_NULL);
    struct rw_admin_request request = rw_build_alter_settings(arena, &change, 1, false);
    if (!key || value.n < 0)
        request.body = NULL;
    return request;
}

const char *rw_limit_text(char *buf, int kind, int64_t limit)
{
    if (kind == RW_LIMIT_RETENTION)
        return rw_exact_ms(buf, limit);
    static const char *const decimal_units[] = {"", "MB", "GB", "TB"};
    int unit = 0;
    if (kind == RW_LIMIT_BYTES && (limit % 1000000 != 0 || limit % (1 << 20) == 0))
        return rw_exact_bytes(buf, limit);
    if (kind == RW_LIMIT_BYTES)
        for (limit /= 1000000, unit = 1; unit < 3 && limit % 1000 == 0; unit++)
            limit /= 1000;
    (void)snprintf(buf, RW_HUMAN_SIZE, "%" PRId64 "%s", limit, decimal_units[unit]);
    return buf;
}

static int check_setting(const struct rw_meta *meta, struct rw_pair setting,
                         int64_t of[RW_LIMIT_KINDS], struct rw_err *ret_err)
{
    const struct rw_meta_broker_configs *all = rw_meta_broker_configs(meta, RW_META_ALL_BROKERS);
    struct rw_str pattern = setting.name;
    (void)rw_text_skip(&pattern, RW_LIMITS_KEY_BEGINNING);
    if (rw_limits_pattern_problem(pattern))
        return rw_err_set(ret_err, RW_E_INVAL, "%s", rw_limits_pattern_problem(pattern));
    if (setting.value.n <= 0)
        return rw_err_set(ret_err, RW_E_INVAL, "specify one of the limits " RW_LIMIT_NAMES_TEXT);
    for (const struct rw_meta_broker *b = meta->brokers; b < meta->brokers + meta->n_brokers; b++)
        if (rw_meta_highest_level(b, RW_LIMITS_FEATURE) <= 0)
            return rw_err_set(ret_err, RW_E_INVAL,
                              "broker %d would not enforce limits: upgrade or remove it first",
                              b->id);
    size_t others = 0;
    for (size_t i = 0; all && i < all->n_configs; i++)
        others += rw_key_is_limits(all->configs[i].name) &&
                  !rw_str_eq(all->configs[i].name, setting.name);
    if (others >= RW_LIMITED_PREFIXES_MAX)
        return rw_err_set(ret_err, RW_E_INVAL, "at most %d prefixes can have limits",
                          RW_LIMITED_PREFIXES_MAX);
    return read_value(setting.value, of, ret_err);
}

int rw_limits_check_setting(const struct rw_meta *meta, struct rw_pair setting,
                            struct rw_arena *arena, struct rw_str *ret_value,
                            struct rw_str *ret_why)
{
    int64_t of[RW_LIMIT_KINDS];
    struct rw_err err;
    rw_limits_clear(of);
    const int rc = check_setting(meta, setting, of, &err);
    const struct rw_str text = rc ? rw_arena_str(arena, err.text) : write_value(of, arena);
    if (text.n < 0)
        return RW_E_NOMEM;
    *(rc ? ret_why : ret_value) = text;
    return rc;
}

/* ---- all prefixes ---- */

static int by_prefix(const void *a, const void *b)
{
    return rw_text_compare(((const struct rw_prefix_limits *)a)->prefix,
                           ((const struct rw_prefix_limits *)b)->prefix);
}

/* In sorted order, each prefix of a name is also a prefix of the last entry before that name. */
static struct rw_prefix_limits *climb(struct rw_prefix_limits *p, struct rw_str name)
{
    while (p && (p->prefix.n > name.n || memcmp(p->prefix.p, name.p, (size_t)p->prefix.n) != 0))
        p = p->parent;
    return p;
}

int rw_limit_set_read(const struct rw_pair *settings, size_t n, struct rw_arena *arena,
                      struct rw_limit_set *ret_set)
{
    struct rw_limit_set set = {0};
    struct rw_err skipped;
    for (size_t i = 0; i < n; i++) {
        struct rw_str pattern = settings[i].name;
        if (!rw_text_skip(&pattern, RW_LIMITS_KEY_BEGINNING) || rw_limits_pattern_problem(pattern))
            continue;
        set.at = set.at ? set.at : rw_arena_array(arena, n - i, sizeof(*set.at));
        const char *copy = set.at ? rw_arena_cstr(arena, pattern) : NULL;
        if (!copy)
            return RW_E_NOMEM;
        set.at[set.n] = (struct rw_prefix_limits){.prefix = {copy, pattern.n - 1}, .bytes = -1};
        (void)read_value(settings[i].value, set.at[set.n++].of, &skipped);
    }
    if (set.n > 1)
        qsort(set.at, set.n, sizeof(*set.at), by_prefix);
    for (size_t i = 1; i < set.n; i++)
        set.at[i].parent = climb(&set.at[i - 1], set.at[i].prefix);
    *ret_set = set;
    return RW_OK;
}

int rw_limit_set_of(const struct rw_meta *meta, struct rw_arena *arena,
                    struct rw_limit_set *ret_set)
{
    const struct rw_meta_broker_configs *all = rw_meta_broker_configs(meta, RW_META_ALL_BROKERS);
    return rw_limit_set_read(all ? all->configs : NULL, all ? all->n_configs : 0, arena, ret_set);
}

static struct rw_prefix_limits *last_up_to(const struct rw_limit_set *set, struct rw_str name)
{
    const size_t after = RW_BISECT(i, set->n, rw_text_compare(set->at[i].prefix, name) <= 0);
    return after > 0 ? &set->at[after - 1] : NULL;
}

struct rw_prefix_limits *rw_limits_of_topic(const struct rw_limit_set *set, struct rw_str topic)
{
    if (set->n == 0 || topic.n <= 0 || rw_topic_is_internal(topic) ||
        rw_str_is(topic, RW_SCHEMAS_TOPIC))
        return NULL;
    return climb(last_up_to(set, topic), topic);
}

struct rw_prefix_limits *rw_limits_of_prefix(const struct rw_limit_set *set, struct rw_str prefix)
{
    struct rw_prefix_limits *p = last_up_to(set, prefix);
    return p && rw_str_eq(p->prefix, prefix) ? p : NULL;
}

void rw_limit_set_add_partitions(struct rw_limit_set *set, struct rw_str topic, int64_t n)
{
    for (struct rw_prefix_limits *p = rw_limits_of_topic(set, topic); p; p = p->parent)
        p->partitions += n;
}

void rw_limit_set_count_partitions(struct rw_limit_set *set, const struct rw_meta *meta)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; set->n > 0 && (t = rw_map_next(&meta->by_id, &at));)
        rw_limit_set_add_partitions(set, rw_str(t->name), t->n_partitions);
}
