/* It works on a copy of the filter, because it outlives the query. */
#include "search/compiled.h"

#include "base/units.h"
#include "base/utf8.h"
#include "search/choices.h"
#include "search/key.h"
#include "search/literals.h"
#include "search/pack.h"

/* More values are in most granules, and cost more to look up than they save. */
enum { LOOKED_UP_VALUES_MAX = 1000, LOOKED_UP_BYTES_MAX = 64 << 10 };

/* 500 is a word of 500.0, but 1.5 is none of 1.50. */
static enum rw_filter_edge right_edge(const struct rw_filter *f)
{
    if (f->right != RW_EDGE_NUMBER)
        return f->right;
    return memchr(f->text.p, '.', (size_t)f->text.n) ? RW_EDGE_ANYWHERE : RW_EDGE_WORD;
}

static void mark_digits_of_key(struct rw_filter *f)
{
    if (f->kind == RW_FILTER_TEXT && rw_key_may_spell(f->text))
        f->field = RW_STR_LIT("_key");
    for (f = f->child; f; f = f->next)
        mark_digits_of_key(f);
}

/* The digits, or the number's bytes where these are text: 1094861636 also finds the key "ABCD".
 * False: no memory. */
static bool add_forms_of_key(struct rw_query *q, struct rw_filter *parent, struct rw_filter digits)
{
    struct rw_filter *any = rw_query_add(q, parent, (struct rw_filter){.kind = RW_FILTER_OR});
    int64_t number;
    uint8_t bytes[8];
    mark_digits_of_key(&digits);
    if (!any || !rw_query_add(q, any, digits))
        return false;
    if (!rw_units_parse_int(digits.text, &number))
        return true;
    rw_store_be64(bytes, (uint64_t)number);
    const size_t size = number == (int32_t)number ? 4 : 8;
    const struct rw_slice key = rw_slice(bytes + sizeof(bytes) - size, size);
    const struct rw_filter text = {RW_FILTER_TEXT, .text = rw_text_of(key), .left = RW_EDGE_VALUE,
                                   .right = RW_EDGE_VALUE};
    return !rw_key_is_text(key) || rw_query_add(q, any, text);
}

static bool add_required(struct rw_query *q, struct rw_filter *parent, const struct rw_filter *f);

/* False: no memory. */
static bool add_required_value(struct rw_query *q, struct rw_filter *parent,
                               const struct rw_filter *f)
{
    const struct rw_unpack values = rw_unpack(rw_slice(f->text.p, (size_t)f->text.n));
    const bool are_few =
        f->text.n <= LOOKED_UP_BYTES_MAX && rw_choices_count(values) <= LOOKED_UP_VALUES_MAX;
    struct rw_filter *any =
        rw_query_add(q, parent, (struct rw_filter){.kind = are_few ? RW_FILTER_OR : RW_FILTER_AND});
    for (struct rw_unpack in = values; any && are_few && in.n > 0;) {
        const struct rw_filter equal = {RW_FILTER_TEXT, .field = f->field,
                                        .text = rw_unpack_text(&in), .left = RW_EDGE_VALUE,
                                        .right = RW_EDGE_VALUE};
        if (!add_required(q, any, &equal))
            return false;
    }
    return any;
}

/* False: no memory. */
static bool add_required(struct rw_query *q, struct rw_filter *parent, const struct rw_filter *f)
{
    if (f->kind == RW_FILTER_IN)
        return add_required_value(q, parent, f);
    /* A part of a character is neither folded nor split into words as the whole one is. */
    const bool is_literal = !rw_filter_is_operator(f) && f->text.n > 0 &&
                            rw_search_field_is_literal(f->field) &&
                            rw_utf8_valid(f->text.p, (size_t)f->text.n);
    const bool is_key = rw_str_is(f->field, "_key");
    if (is_literal && f->kind == RW_FILTER_TEXT) {
        const struct rw_filter text = {f->kind, .text = f->text, .left = f->left,
                                       .right = right_edge(f)};
        if (is_key && rw_key_may_spell(f->text))
            return add_forms_of_key(q, parent, text);
        return rw_query_add(q, parent, text);
    }
    struct rw_filter *node = rw_query_add(
        q, parent, (struct rw_filter){.kind = f->kind == RW_FILTER_OR ? f->kind : RW_FILTER_AND});
    if (node && is_literal && f->kind == RW_FILTER_REGEX)
        rw_regex_literals(q, node, f->text);
    if (node && is_key)
        mark_digits_of_key(node);
    for (const struct rw_filter *c = f->child; node && f->kind != RW_FILTER_NOT && c; c = c->next)
        if (!add_required(q, node, c))
            return false;
    return node;
}

/* Makes the filters on a line's fields true for every record. */
static void drop_parsed(struct rw_filter *f)
{
    if (!rw_filter_is_operator(f) && f->field.n > 0 && !f->label && !rw_str_is(f->field, "_line") &&
        !rw_str_is(f->field, "_key"))
        *f = (struct rw_filter){RW_FILTER_AND, .next = f->next};
    for (f = f->child; f; f = f->next)
        drop_parsed(f);
}

/* False: no memory. */
static bool find_required(struct rw_query *q, const struct rw_filter *f,
                          const struct rw_filter **ret_required)
{
    struct rw_filter all = {.kind = RW_FILTER_AND};
    if (!add_required(q, &all, f))
        return false;
    rw_filter_simplify(&all);
    *ret_required = all.child;
    return true;
}

static int compile(struct rw_compiled *c, const struct rw_filter *filter, struct rw_err *err)
{
    *c = (struct rw_compiled){.memory = rw_query_new()};
    struct rw_query *scratch = c->memory ? rw_query_new() : NULL;
    struct rw_filter *unparsed = scratch ? rw_query_add_tree(scratch, NULL, filter) : NULL;
    if (unparsed)
        drop_parsed(unparsed);
    const bool has_memory = unparsed && (filter = rw_query_add_tree(c->memory, NULL, filter)) &&
                            find_required(c->memory, filter, &c->required) &&
                            find_required(c->memory, unparsed, &c->required_unparsed);
    rw_query_free(scratch);
    if (!has_memory)
        return rw_err_set(err, RW_E_NOMEM, "out of memory");
    c->prefilter = rw_prefilter_new(c->required, &c->memory->arena);
    return rw_matcher_new(filter, &c->matcher, err);
}

static void free_compiled(void *value)
{
    struct rw_compiled *c = value;
    rw_matcher_free(c->matcher);
    rw_query_free(c->memory);
}

int rw_compile(const struct rw_filter *filter, struct rw_slice key, struct rw_cached **ret_entry,
               struct rw_err *ret_err)
{
    enum { ARENA_SLACK = 8192 };
    struct rw_cached *entry = rw_cached_new(key, sizeof(struct rw_compiled));
    if (!entry)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    struct rw_compiled *c = (void *)entry->p;
    entry->free_owned = free_compiled;
    const int rc = compile(c, filter, ret_err);
    if (rc) {
        rw_cached_release(entry);
        return rc;
    }
    entry->owned_bytes =
        sizeof(*c->memory) + c->memory->arena.used + ARENA_SLACK + rw_matcher_bytes(c->matcher);
    *ret_entry = entry;
    return RW_OK;
}
