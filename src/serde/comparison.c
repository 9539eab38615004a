/* See comparison.h. */
#include "serde/comparison.h"

#include <stdio.h>
#include "base/order.h"
#include "base/utf8.h"

enum { REASONS_MAX = 50, DEPTH_MAX = 2000, PAIRS_MAX = 1000000, STEPS_MAX = 20000000 };

const char *rw_place_text(const struct rw_place *place, char text[RW_PLACE_SIZE])
{
    char *at = text + RW_PLACE_SIZE - 3;
    if (!place)
        return "";
    memcpy(at, ": ", 3);
    for (; place; place = place->parent) {
        char step[72] = "[]";
        if (place->name.n >= 0)
            snprintf(step, sizeof(step), "%s%.*s", place->parent ? "." : "",
                     (int)rw_utf8_prefix(place->name.p, (size_t)rw_min(place->name.n, 64)),
                     place->name.p);
        else if (place->index >= 0)
            snprintf(step, sizeof(step), "[%lld]", (long long)place->index);
        const size_t n = strlen(step);
        if ((size_t)(at - text) < n + 3)
            return memset(at - 3, '.', 3);
        at = memcpy(at - n, step, n); /* NOLINT: the text has its end already */
    }
    return at;
}

int rw_place_wrong(const struct rw_place *place, struct rw_err *ret_err, const char *format, ...)
{
    char where[RW_PLACE_SIZE], what[sizeof(ret_err->text)];
    va_list args;
    if (!ret_err)
        return RW_E_INVAL;
    va_start(args, format);
    vsnprintf(what, sizeof(what), format, args);
    va_end(args);
    return rw_err_set(ret_err, RW_E_INVAL, "%s%s", rw_place_text(place, where), what);
}

struct rw_compared {
    const void *types[2];
    enum { UNKNOWN, READABLE, UNREADABLE, EXPLAINED } verdict;
    struct rw_compared *success_before;
};

static bool is_pair(const void *item, const void *key)
{
    const struct rw_compared *pair = item;
    return memcmp(pair->types, key, sizeof(pair->types)) == 0;
}

static struct rw_compared *find_pair(struct rw_comparison *c, const void *reader,
                                     const void *writer)
{
    const void *types[2] = {reader, writer};
    const uint64_t hash = rw_hash(types, sizeof(types));
    struct rw_compared *pair = rw_map_get(&c->pairs, hash, is_pair, types);
    if (pair)
        return pair;
    pair = rw_arena_alloc(&c->arena, sizeof(*pair));
    if (!pair || rw_map_put(&c->pairs, hash, pair)) {
        c->code = RW_E_NOMEM;
        return NULL;
    }
    *pair = (struct rw_compared){.types = {reader, writer}};
    return pair;
}

bool rw_comparison_spend(struct rw_comparison *c, uint64_t steps)
{
    c->steps += steps;
    if (!c->code && (c->steps > STEPS_MAX || c->depth > DEPTH_MAX || c->pairs.n > PAIRS_MAX))
        c->code = RW_E_INVAL;
    return !c->code;
}

bool rw_comparison_pair(struct rw_comparison *c, rw_compare_fn *compare, const void *reader,
                        const void *writer, const struct rw_place *place)
{
    struct rw_compared *pair = rw_comparison_spend(c, 1) ? find_pair(c, reader, writer) : NULL;
    if (!pair || pair->verdict == EXPLAINED || (pair->verdict == UNREADABLE && c->trying))
        return false;
    if (pair->verdict == READABLE)
        return true;
    struct rw_compared *const before = c->last_success;
    pair->verdict = READABLE;
    c->depth++;
    const bool is_readable = compare(c, reader, writer, place);
    c->depth--;
    if (is_readable) {
        pair->success_before = c->last_success;
        c->last_success = pair;
        return true;
    }
    pair->verdict = c->trying ? UNREADABLE : EXPLAINED;
    /* What succeeded meanwhile may have counted on this pair. That matters if another way is left.
     */
    for (; c->trying && c->last_success != before;
         c->last_success = c->last_success->success_before)
        c->last_success->verdict = UNKNOWN;
    return false;
}

bool rw_comparison_fault(struct rw_comparison *c, const struct rw_place *place, const char *format,
                         ...)
{
    char where[RW_PLACE_SIZE], what[400];
    va_list args;
    if (c->trying || c->n_reasons > REASONS_MAX)
        return false;
    if (c->n_reasons++ == REASONS_MAX) {
        rw_buf_add_str(c->reasons, "there are more reasons than these\n");
        return false;
    }
    va_start(args, format);
    vsnprintf(what, sizeof(what), format, args);
    va_end(args);
    const size_t from = c->reasons->n;
    rw_buf_printf(c->reasons, "%s%s", rw_place_text(place, where), what);
    for (size_t i = from; i < c->reasons->n; i++)
        if (c->reasons->p[i] < ' ')
            c->reasons->p[i] = ' ';
    rw_buf_add_u8(c->reasons, '\n');
    return false;
}

int rw_comparison_end(struct rw_comparison *c, struct rw_err *ret_err)
{
    rw_map_deinit(&c->pairs);
    rw_arena_deinit(&c->arena);
    if (!c->code)
        return RW_OK;
    return rw_err_set(ret_err, c->code, "%s",
                      c->code == RW_E_NOMEM ? "out of memory"
                                            : "the schemas are too complex to be compared");
}
