/* See json_writer.h. */
#include "serde/json_writer.h"

#include <stdlib.h>

enum { PARTS_MAX = 512, WRITERS_BYTES_MAX = 128 << 20 };

const struct rw_json_writer rw_json_any_writer = {.types = RW_RULE_ALL_TYPES};

struct parts {
    uint32_t n;
    const struct rw_json_rule *rules[PARTS_MAX];
};

bool rw_json_comparison_takes(struct rw_json_comparison *j, int rc)
{
    if (!j->c.code && rc < 0 && rc != RW_E_INVAL)
        j->c.code = rc == RW_E_NOMEM ? rc : RW_E_INVAL;
    return !j->c.code;
}

static int by_address(const void *a, const void *b)
{
    const uintptr_t x = (uintptr_t) * (const struct rw_json_rule *const *)a;
    const uintptr_t y = (uintptr_t) * (const struct rw_json_rule *const *)b;
    return (x > y) - (x < y);
}

static bool is_part(const struct parts *parts, const struct rw_json_rule *r)
{
    for (uint32_t i = 0; i < parts->n; i++)
        if (parts->rules[i] == r)
            return true;
    return false;
}

static void add_part(struct rw_json_comparison *j, struct parts *parts,
                     const struct rw_json_rule *r)
{
    if (!r || !rw_comparison_spend(&j->c, 1 + parts->n / 8) || is_part(parts, r) ||
        !rw_json_comparison_takes(j, parts->n == PARTS_MAX ? RW_E_TOO_BIG : RW_OK))
        return;
    parts->rules[parts->n++] = r;
    add_part(j, parts, r->one[RW_RULE_REF]);
    for (uint32_t i = 0; i < rw_rule_n(r, RW_RULE_ALL_OF); i++)
        add_part(j, parts, r->many[RW_RULE_ALL_OF]->rules[i]);
}

static bool is_open(struct rw_json_comparison *j, const struct parts *parts,
                    const struct rw_rules_of *choice)
{
    if (!choice || !rw_comparison_spend(&j->c, choice->n / 4))
        return false;
    for (uint32_t i = 0; i < choice->n; i++)
        if (bsearch(&choice->rules[i], parts->rules, parts->n, sizeof(struct rw_json_rule *),
                    by_address))
            return false;
    return true;
}

static bool has_parts(const void *writer, const void *key)
{
    const struct rw_json_writer *w = writer;
    const struct parts *parts = key;
    return w->n == parts->n &&
           memcmp(w->parts, parts->rules, w->n * sizeof(struct rw_json_rule *)) == 0;
}

/* The parts stay in the order in which they were met, so that reasons do not depend on addresses.
 */
static const struct rw_json_writer *writer_of(struct rw_json_comparison *j, struct parts *parts)
{
    const size_t size = parts->n * sizeof(struct rw_json_rule *);
    if (parts->n == 0 ||
        !rw_json_comparison_takes(j, j->c.arena.used > WRITERS_BYTES_MAX ? RW_E_TOO_BIG : RW_OK))
        return &rw_json_any_writer;
    const uint64_t hash = rw_hash(parts->rules, size);
    struct rw_json_writer *w = rw_map_get(&j->writers, hash, has_parts, parts);
    if (w)
        return w;
    if (!(w = rw_arena_alloc(&j->c.arena, sizeof(*w) + size)) || rw_map_put(&j->writers, hash, w)) {
        j->c.code = RW_E_NOMEM;
        return &rw_json_any_writer;
    }
    *w = (struct rw_json_writer){.types = RW_RULE_ALL_TYPES, .n = parts->n};
    memcpy(w->parts, parts->rules, size);
    qsort(parts->rules, parts->n, sizeof(struct rw_json_rule *), by_address);
    for (uint32_t i = 0; i < w->n; i++) {
        w->types &= ~w->parts[i]->refused_types; /* NOLINT: no part is NULL */
        for (int k = RW_RULE_ANY_OF; !w->open && k <= RW_RULE_ONE_OF; k++)
            if (is_open(j, parts, w->parts[i]->many[k]))
                w->open = w->parts[i]->many[k];
    }
    return w;
}

const struct rw_json_writer *rw_json_writer_and(struct rw_json_comparison *j,
                                                const struct rw_json_writer *w,
                                                const struct rw_json_rule *r)
{
    struct parts parts;
    parts.n = w->n;
    memcpy(parts.rules, w->parts, w->n * sizeof(struct rw_json_rule *));
    add_part(j, &parts, r);
    return writer_of(j, &parts);
}

const struct rw_json_writer *rw_json_writer_of_type(struct rw_json_comparison *j,
                                                    const struct rw_json_writer *w,
                                                    enum rw_rule_type type)
{
#define ONLY(type)                                                                                 \
    [type] = {.refused_types = RW_RULE_ALL_TYPES & ~(1U << (type)), .has_own_keywords = true }
    static const struct rw_json_rule only[] = {
        ONLY(RW_RULE_NULL),   ONLY(RW_RULE_BOOLEAN), ONLY(RW_RULE_INTEGER), ONLY(RW_RULE_FRACTION),
        ONLY(RW_RULE_STRING), ONLY(RW_RULE_ARRAY),   ONLY(RW_RULE_OBJECT)};
    return rw_json_writer_and(j, w, &only[type]);
}

const struct rw_json_rule *rw_json_rule_beside(const struct rw_json_rule *r, uint32_t i)
{
    for (int k = RW_RULE_REF; k <= RW_RULE_ELSE; k++)
        if (k != RW_RULE_NOT && r->one[k] && i-- == 0)
            return r->one[k];
    for (int k = RW_RULE_ALL_OF; k <= RW_RULE_DEPENDENT_SCHEMAS; k++) {
        const uint32_t n = rw_rule_n(r, (enum rw_rule_many)k);
        if (i < n)
            return r->many[k]->rules[i];
        i -= n;
    }
    return NULL;
}

/* *at is 0 before the rule by name, then 1 + the next pattern. */
const struct rw_json_rule *rw_json_slot_next(struct rw_json_comparison *j,
                                             const struct rw_json_rule *r, struct rw_json_slot slot,
                                             uint32_t *at)
{
    const bool is_first = *at == 0;
    if (is_first)
        *at = 1;
    if (slot.is_item)
        return !is_first ? NULL
               : slot.index < rw_rule_n(r, RW_RULE_FIRST_ITEMS)
                   ? r->many[RW_RULE_FIRST_ITEMS]->rules[slot.index]
                   : r->one[RW_RULE_OTHER_ITEMS];
    const struct rw_json_rule *named =
        is_first ? rw_rule_named(r, RW_RULE_PROPERTIES, slot.name) : NULL;
    if (named)
        return named;
    while (slot.name.n >= 0 && *at <= rw_rule_n(r, RW_RULE_PATTERN_PROPERTIES)) {
        const uint32_t k = (*at)++ - 1;
        const int found = rw_json_pattern_find(r->property_patterns[k], slot.name, &j->work);
        if (!rw_json_comparison_takes(j, found) || found)
            return r->many[RW_RULE_PATTERN_PROPERTIES]->rules[k];
    }
    return is_first ? r->one[RW_RULE_OTHER_PROPERTIES] : NULL;
}

/* Whether `r`, or a rule that may apply in its place, has a rule for the slot. */
static bool may_evaluate(struct rw_json_comparison *j, const struct rw_json_rule *r,
                         struct rw_json_slot slot, bool is_top)
{
    uint32_t at = 0;
    if (!rw_comparison_spend(&j->c, 1))
        return false;
    bool may = (slot.is_item && r->one[RW_RULE_CONTAINS]) || rw_json_slot_next(j, r, slot, &at) ||
               (!is_top &&
                r->one[slot.is_item ? RW_RULE_UNEVALUATED_ITEMS : RW_RULE_UNEVALUATED_PROPERTIES]);
    j->c.depth++;
    for (uint32_t i = 0; !may && rw_json_rule_beside(r, i); i++)
        may = may_evaluate(j, rw_json_rule_beside(r, i), slot, false);
    j->c.depth--;
    return may;
}

const struct rw_json_rule *rw_json_slot_unevaluated(struct rw_json_comparison *j,
                                                    const struct rw_json_rule *r,
                                                    struct rw_json_slot slot)
{
    const struct rw_json_rule *rest =
        r->one[slot.is_item ? RW_RULE_UNEVALUATED_ITEMS : RW_RULE_UNEVALUATED_PROPERTIES];
    return rest && !may_evaluate(j, r, slot, true) ? rest : NULL;
}

/* Many places refer to one definition, and should have one writer. */
static const struct rw_json_rule *behind_refs(struct rw_json_comparison *j,
                                              const struct rw_json_rule *r)
{
    while (r->one[RW_RULE_REF] && !r->has_own_keywords && !rw_json_rule_beside(r, 1) &&
           !r->many[RW_RULE_ANY_OF] && !r->many[RW_RULE_ONE_OF] && rw_comparison_spend(&j->c, 1))
        r = r->one[RW_RULE_REF];
    return r;
}

const struct rw_json_writer *rw_json_writer_in(struct rw_json_comparison *j,
                                               const struct rw_json_writer *w,
                                               struct rw_json_slot slot)
{
    const struct rw_json_rule *r;
    struct parts parts;
    parts.n = 0;
    for (uint32_t i = 0; i < w->n && rw_comparison_spend(&j->c, 1); i++)
        for (uint32_t at = 0; (r = rw_json_slot_next(j, w->parts[i], slot, &at));)
            add_part(j, &parts, behind_refs(j, r));
    for (uint32_t i = 0; i < w->n; i++)
        add_part(j, &parts, rw_json_slot_unevaluated(j, w->parts[i], slot));
    return writer_of(j, &parts);
}
