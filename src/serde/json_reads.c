/*
 * Whether the reader's JSON Schema accepts all that the writer's does. Where that cannot be shown,
 * as with two different patterns, it does not. Two rules are Confluent's, and more lenient: a
 * reader's oneOf counts as anyOf, and a property with a default may become required. And what a
 * reader's branch or condition names counts as evaluated, whether or not that applies.
 */
#include "serde/json_writer.h"

#include "serde/number.h"

enum { CHECK_STEPS_MAX = 50000000 };

/* A rule of the reader, and what is written at its place. */
struct meeting {
    struct rw_json_comparison *j;
    const struct rw_json_rule *r;
    const struct rw_json_writer *w;
    const struct rw_place *place;
};

static bool compare_rule(struct rw_comparison *c, const void *reader, const void *writer,
                         const struct rw_place *place);

static bool rule_reads(const struct meeting *m, const struct rw_json_rule *r,
                       const struct rw_json_writer *w, const struct rw_place *place)
{
    return !r || w->types == 0 || rw_comparison_pair(&m->j->c, compare_rule, r, w, place);
}

static bool rule_would_read(const struct meeting *m, const struct rw_json_rule *r,
                            const struct rw_json_writer *w)
{
    m->j->c.trying++;
    const bool reads = rule_reads(m, r, w, m->place);
    m->j->c.trying--;
    return reads;
}

static const struct rw_json_writer *writer_alone(const struct meeting *m,
                                                 const struct rw_json_rule *r)
{
    return rw_json_writer_and(m->j, &rw_json_any_writer, r);
}

static bool is_stricter(const struct meeting *m, const char *keyword)
{
    return rw_comparison_fault(
        &m->j->c, m->place, "the reader's \"%s\" rejects values that the writer allows", keyword);
}

/* ---- numbers, strings and counts ---- */

static bool count_is_within(const struct rw_json_rule *part, const struct rw_json_rule *r,
                            enum rw_rule_count what, int side)
{
    const uint64_t written = rw_rule_count(part, what, side), read = rw_rule_count(r, what, side);
    return side == RW_RULE_MIN ? written >= read : written <= read;
}

static bool counts_read(const struct meeting *m, enum rw_rule_count what)
{
    bool reads = true;
    for (int side = RW_RULE_MIN; side <= RW_RULE_MAX; side++) {
        bool holds = count_is_within(&(struct rw_json_rule){0}, m->r, what, side);
        for (uint32_t i = 0; i < m->w->n; i++)
            holds |= count_is_within(m->w->parts[i], m->r, what, side);
        reads &= holds || is_stricter(m, rw_rule_count_names[what][side]);
    }
    return reads;
}

static bool numbers_read(const struct meeting *m)
{
    const struct rw_tree *step = m->r->multiple_of;
    bool reads = true;
    for (int side = RW_RULE_MIN; side <= RW_RULE_MAX; side++) {
        const struct rw_tree *bound = m->r->bounds[side].number;
        bool holds = !bound;
        for (uint32_t i = 0; i < m->w->n; i++)
            holds |= rw_rule_bound_within(m->w->parts[i]->bounds[side], m->r->bounds[side], side);
        reads &= holds || is_stricter(m, side == RW_RULE_MIN ? "minimum" : "maximum");
    }
    bool holds = !step || (!(m->w->types >> RW_RULE_FRACTION & 1) &&
                           rw_number_is_multiple(RW_STR_LIT("1"), step->text));
    for (uint32_t i = 0; !holds && i < m->w->n; i++)
        holds = m->w->parts[i]->multiple_of &&
                rw_number_is_multiple(m->w->parts[i]->multiple_of->text, step->text);
    return (holds || is_stricter(m, "multipleOf")) && reads;
}

static bool strings_read(const struct meeting *m)
{
    bool holds = !m->r->pattern;
    for (uint32_t i = 0; !holds && i < m->w->n; i++)
        holds = m->w->parts[i]->pattern &&
                rw_str_eq(m->w->parts[i]->pattern->text, m->r->pattern->text);
    if (!holds)
        rw_comparison_fault(&m->j->c, m->place,
                            "the reader has a \"pattern\" that the writer lacks");
    return counts_read(m, RW_RULE_LENGTH) && holds;
}

/* ---- items and properties ---- */

static bool slot_rule_reads(const struct meeting *m, const struct rw_json_rule *r,
                            const struct rw_json_writer *w, struct rw_json_slot slot)
{
    const struct rw_place place = {m->place,
                                   slot.is_item || slot.name.n >= 0 ? slot.name : RW_STR_LIT("*"),
                                   slot.index == UINT32_MAX ? -1 : (int64_t)slot.index};
    const bool is_refused = r->refused_types == RW_RULE_ALL_TYPES;
    if (slot.is_item || m->j->c.trying || (!is_refused && w->n > 0))
        return rule_reads(m, r, w, &place);
    if (rule_would_read(m, r, w))
        return true;
    if (slot.name.n < 0)
        return is_stricter(m, "additionalProperties");
    return rw_comparison_fault(
        &m->j->c, &place, "%s",
        is_refused ? "the writer has this property, and the reader's object is closed to it"
                   : "the reader adds this property, but the writer's object is open and may hold "
                     "anything under its name; only one with \"additionalProperties\": false can "
                     "gain properties");
}

static bool slot_reads(const struct meeting *m, struct rw_json_slot slot)
{
    const struct rw_json_writer *w = rw_json_writer_in(m->j, m->w, slot);
    const struct rw_json_rule *r;
    bool reads = true;
    for (uint32_t at = 0; (r = rw_json_slot_next(m->j, m->r, slot, &at));)
        reads &= slot_rule_reads(m, r, w, slot);
    if ((r = rw_json_slot_unevaluated(m->j, m->r, slot)))
        reads &= slot_rule_reads(m, r, w, slot);
    return reads;
}

static bool contains_reads(const struct meeting *m, const struct rw_json_rule *part)
{
    const struct rw_json_rule *read = m->r->one[RW_RULE_CONTAINS],
                              *written = part->one[RW_RULE_CONTAINS];
    return written && count_is_within(part, m->r, RW_RULE_N_CONTAINED, RW_RULE_MIN) &&
           count_is_within(part, m->r, RW_RULE_N_CONTAINED, RW_RULE_MAX) &&
           rule_would_read(m, read, writer_alone(m, written)) &&
           (!m->r->counts[RW_RULE_N_CONTAINED][RW_RULE_MAX] ||
            rule_would_read(m, written, writer_alone(m, read)));
}

/* How many items have rules of their own, or n if that is more. */
static uint32_t count_first_items(struct rw_comparison *c, const struct rw_json_rule *r,
                                  bool also_beside, uint32_t n)
{
    also_beside |= r->one[RW_RULE_UNEVALUATED_ITEMS] != NULL;
    c->depth++;
    for (uint32_t i = 0; also_beside && rw_json_rule_beside(r, i) && rw_comparison_spend(c, 1); i++)
        n = count_first_items(c, rw_json_rule_beside(r, i), true, n);
    c->depth--;
    return n > rw_rule_n(r, RW_RULE_FIRST_ITEMS) ? n : rw_rule_n(r, RW_RULE_FIRST_ITEMS);
}

static bool arrays_read(const struct meeting *m)
{
    bool is_unique = !m->r->is_unique, contains = !m->r->one[RW_RULE_CONTAINS];
    uint32_t n_first = count_first_items(&m->j->c, m->r, false, 0);
    uint64_t most = UINT64_MAX;
    for (uint32_t i = 0; i < m->w->n; i++) {
        const struct rw_json_rule *part = m->w->parts[i];
        is_unique |= part->is_unique;
        contains = contains || contains_reads(m, part);
        n_first = count_first_items(&m->j->c, part, false, n_first);
        if (rw_rule_count(part, RW_RULE_N_ITEMS, RW_RULE_MAX) < most)
            most = rw_rule_count(part, RW_RULE_N_ITEMS, RW_RULE_MAX);
    }
    bool reads = counts_read(m, RW_RULE_N_ITEMS);
    reads &= is_unique || is_stricter(m, "uniqueItems");
    reads &= contains || is_stricter(m, "contains");
    for (uint32_t i = 0; i <= n_first && i < most && rw_comparison_spend(&m->j->c, 1); i++)
        reads &=
            slot_reads(m, (struct rw_json_slot){true, i < n_first ? i : UINT32_MAX, RW_STR_NULL});
    return reads;
}

static bool is_required(const struct meeting *m, struct rw_str name, uint32_t likely_index)
{
    for (uint32_t i = 0; i < m->w->n; i++) {
        const struct rw_tree *names = m->w->parts[i]->required;
        for (uint32_t k = 0; names && k < names->n && rw_comparison_spend(&m->j->c, k % 8 == 0);
             k++)
            if (rw_str_eq(names->items[(likely_index + k) % names->n].text, name))
                return true;
    }
    return false;
}

static bool required_reads(const struct meeting *m)
{
    const struct rw_tree *properties = rw_tree_get(m->r->source, "properties");
    bool reads = true;
    for (uint32_t i = 0;
         m->r->required && i < m->r->required->n && rw_comparison_spend(&m->j->c, 1); i++) {
        const struct rw_str name = m->r->required->items[i].text;
        if (!is_required(m, name, i) && !rw_tree_get(rw_tree_find(properties, name), "default"))
            reads = rw_comparison_fault(&m->j->c, &(struct rw_place){m->place, name, 0},
                                        "the reader requires this property and the writer does "
                                        "not; make it optional, or give it a default");
    }
    return reads;
}

/* A pattern that only one side has is taken to stand for names of the other's additionalProperties.
 */
static bool patterns_read(const struct meeting *m, const struct rw_json_rule *side)
{
    const struct rw_rules_of *patterns = side->many[RW_RULE_PATTERN_PROPERTIES];
    const struct rw_json_slot other = {.name = RW_STR_NULL};
    bool reads = true;
    for (uint32_t k = 0; patterns && k < patterns->n && rw_comparison_spend(&m->j->c, m->w->n);
         k++) {
        const struct rw_str pattern = patterns->source->items[k].name;
        const struct rw_json_rule *r = rw_rule_named(m->r, RW_RULE_PATTERN_PROPERTIES, pattern);
        const struct rw_json_writer *w = &rw_json_any_writer;
        for (uint32_t i = 0; i < m->w->n; i++)
            w = rw_json_writer_and(
                m->j, w, rw_rule_named(m->w->parts[i], RW_RULE_PATTERN_PROPERTIES, pattern));
        r = r ? r : m->r->one[RW_RULE_OTHER_PROPERTIES];
        if (!r && !m->r->one[RW_RULE_REF] && !m->r->many[RW_RULE_ALL_OF])
            r = rw_json_slot_unevaluated(m->j, m->r, other);
        reads &= rule_reads(m, r, w->n ? w : rw_json_writer_in(m->j, m->w, other),
                            &(struct rw_place){m->place, pattern, 0});
    }
    return reads;
}

static bool properties_read(const struct meeting *m, const struct rw_json_rule *side)
{
    const struct rw_rules_of *properties = side->many[RW_RULE_PROPERTIES];
    bool reads = patterns_read(m, side);
    for (uint32_t i = 0; properties && i < properties->n && rw_comparison_spend(&m->j->c, 1); i++) {
        const struct rw_str name = properties->source->items[i].name;
        if (side == m->r || !rw_rule_named(m->r, RW_RULE_PROPERTIES, name))
            reads &= slot_reads(m, (struct rw_json_slot){.name = name});
    }
    return reads;
}

/* Beside unevaluatedProperties, the writer also has the properties of rules that only may apply. */
static bool possible_properties_read(const struct meeting *m, const struct rw_json_rule *side)
{
    if (!rw_comparison_spend(&m->j->c, 1))
        return false;
    bool reads = properties_read(m, side);
    m->j->c.depth++;
    for (uint32_t i = 0; rw_json_rule_beside(side, i); i++)
        reads &= possible_properties_read(m, rw_json_rule_beside(side, i));
    m->j->c.depth--;
    return reads;
}

static bool dependency_reads(const struct meeting *m, const struct rw_json_rule *r,
                             struct rw_str name)
{
    const struct rw_json_writer *w = rw_json_writer_of_type(m->j, m->w, RW_RULE_OBJECT);
    for (uint32_t i = 0; i < m->w->n; i++)
        for (int k = RW_RULE_DEPENDENCIES; k <= RW_RULE_DEPENDENT_REQUIRED; k++)
            w = rw_json_writer_and(m->j, w,
                                   rw_rule_named(m->w->parts[i], (enum rw_rule_many)k, name));
    return rw_json_writer_in(m->j, m->w, (struct rw_json_slot){.name = name})->types == 0 ||
           rule_would_read(m, r, w) ||
           rw_comparison_fault(
               &m->j->c, &(struct rw_place){m->place, name, 0},
               "the reader has stricter dependencies for this property than the writer");
}

static bool objects_read(const struct meeting *m)
{
    const struct rw_json_writer *names =
        rw_json_writer_of_type(m->j, &rw_json_any_writer, RW_RULE_STRING);
    bool reads = counts_read(m, RW_RULE_N_PROPERTIES);
    reads &= required_reads(m);
    reads &= properties_read(m, m->r);
    for (uint32_t i = 0; i < m->w->n; i++) {
        reads &= m->w->parts[i]->one[RW_RULE_UNEVALUATED_PROPERTIES]
                     ? possible_properties_read(m, m->w->parts[i])
                     : properties_read(m, m->w->parts[i]);
        if (m->w->parts[i]->one[RW_RULE_PROPERTY_NAMES])
            names = rw_json_writer_and(m->j, names, m->w->parts[i]->one[RW_RULE_PROPERTY_NAMES]);
    }
    reads &= slot_reads(m, (struct rw_json_slot){.name = RW_STR_NULL});
    reads &= rule_would_read(m, m->r->one[RW_RULE_PROPERTY_NAMES], names) ||
             is_stricter(m, "propertyNames");
    for (int k = RW_RULE_DEPENDENCIES; k <= RW_RULE_DEPENDENT_REQUIRED; k++)
        for (uint32_t i = 0; i < rw_rule_n(m->r, (enum rw_rule_many)k) && !m->j->c.code; i++)
            reads &=
                dependency_reads(m, m->r->many[k]->rules[i], m->r->many[k]->source->items[i].name);
    return reads;
}

/* ---- not, if ---- */

static bool negation_reads(const struct meeting *m, const struct rw_json_rule *refused)
{
    const struct rw_json_writer *w = writer_alone(m, refused);
    bool holds = !(w->types & m->w->types);
    for (uint32_t i = 0; !holds && i < m->w->n; i++)
        holds = m->w->parts[i]->one[RW_RULE_NOT] &&
                rule_would_read(m, m->w->parts[i]->one[RW_RULE_NOT], w);
    return holds || is_stricter(m, "not");
}

/* Each outcome must read the writer, or the writer's outcome of the same condition. */
static bool outcome_reads(const struct meeting *m, enum rw_rule_one outcome)
{
    const struct rw_json_rule *condition = m->r->one[RW_RULE_IF];
    const struct rw_json_writer *w = m->w;
    for (uint32_t i = 0; m->r->one[outcome] && i < m->w->n; i++) {
        const struct rw_json_rule *theirs = m->w->parts[i]->one[RW_RULE_IF];
        if (theirs && rule_would_read(m, theirs, writer_alone(m, condition)) &&
            rule_would_read(m, condition, writer_alone(m, theirs)))
            w = rw_json_writer_and(m->j, w, m->w->parts[i]->one[outcome]);
    }
    return rule_would_read(m, m->r->one[outcome], w) ||
           is_stricter(m, outcome == RW_RULE_THEN ? "then" : "else");
}

/* ---- whole rules ---- */

static bool own_keywords_read(const struct meeting *m)
{
    const unsigned refused = m->w->types & m->r->refused_types, types = m->w->types & ~refused;
    bool reads = true;
    if (m->r->refused_types == RW_RULE_ALL_TYPES)
        return rw_comparison_fault(&m->j->c, m->place, "the reader allows no value here");
    if (refused)
        reads = rw_comparison_fault(
            &m->j->c, m->place, "the reader's \"type\" does not allow the writer's %s",
            m->w->types == RW_RULE_ALL_TYPES ? "values of any type"
                                             : rw_rule_type_names[31 - __builtin_clz(refused)]);
    if (m->r->values)
        reads = is_stricter(m, "enum");
    if (!reads && m->j->c.trying)
        return false;
    reads &= !(types & RW_RULE_NUMBERS) || numbers_read(m);
    reads &= !(types >> RW_RULE_STRING & 1) || strings_read(m);
    reads &= !(types >> RW_RULE_ARRAY & 1) || arrays_read(m);
    reads &= !(types >> RW_RULE_OBJECT & 1) || objects_read(m);
    reads &= !m->r->one[RW_RULE_NOT] || negation_reads(m, m->r->one[RW_RULE_NOT]);
    for (int k = RW_RULE_THEN; m->r->one[RW_RULE_IF] && k <= RW_RULE_ELSE; k++)
        reads &= outcome_reads(m, (enum rw_rule_one)k);
    return reads;
}

static bool a_branch_reads(const struct meeting *m, const struct rw_rules_of *branches)
{
    const struct rw_json_rule *likely = NULL;
    unsigned n_likely = 0;
    /* Mostly, the branch in the same position as the writer's is the one. */
    uint32_t first = 0;
    for (uint32_t i = 0; i < m->w->n; i++)
        for (int k = RW_RULE_ANY_OF; k <= RW_RULE_ONE_OF; k++)
            for (uint32_t b = 0; b < rw_rule_n(m->w->parts[i], (enum rw_rule_many)k); b++)
                for (uint32_t later = i + 1;
                     later < m->w->n && rw_comparison_spend(&m->j->c, b % 8 == 0); later++)
                    first = m->w->parts[i]->many[k]->rules[b] == m->w->parts[later] ? b : first;
    for (uint32_t i = 0; i < branches->n; i++) {
        const struct rw_json_rule *branch = branches->rules[(first + i) % branches->n];
        if (rule_would_read(m, branch, m->w))
            return true;
        if (!m->j->c.trying && writer_alone(m, branch)->types & m->w->types) {
            likely = branch;
            n_likely++;
        }
    }
    if (n_likely == 1)
        return rule_reads(m, likely, m->w, m->place);
    return rw_comparison_fault(&m->j->c, m->place,
                               "no branch of the reader's \"%.*s\" reads the writer's %s",
                               branches->source->name.n, branches->source->name.p,
                               rw_rule_type_names[31 - __builtin_clz(m->w->types)]);
}

static bool keywords_read(const struct meeting *m)
{
    bool reads = !m->r->has_own_keywords || own_keywords_read(m);
    for (int k = RW_RULE_ANY_OF; k <= RW_RULE_ONE_OF; k++)
        reads &= !m->r->many[k] || a_branch_reads(m, m->r->many[k]);
    return reads;
}

/* A value that the writer lists is simply checked. */
static bool value_reads(const struct meeting *m, const struct rw_tree *value)
{
    struct rw_buf text = {0};
    int rc = RW_OK;
    for (uint32_t i = 0; !rc && i < m->w->n; i++)
        rc = rw_rule_check(m->w->parts[i], value, &m->j->work, NULL);
    if (rc)
        return rw_json_comparison_takes(m->j, rc);
    rc = rw_rule_check(m->r, value, &m->j->work, NULL);
    if (!rw_json_comparison_takes(m->j, rc) || !rc || m->j->c.trying)
        return !rc;
    rw_tree_print(value, false, &text);
    if (rw_json_comparison_takes(m->j, text.failed ? RW_E_NOMEM : RW_OK))
        rw_comparison_fault(&m->j->c, m->place, "the reader does not allow the writer's value %s",
                            rw_buf_cstr(&text));
    rw_buf_deinit(&text);
    return false;
}

/* False: the writer has too many values to list them. */
static bool compare_values(const struct meeting *m, bool *ret_reads)
{
    static const struct rw_tree words[] = {{.kind = RW_JSON_NULL, .text = {"null", 4}},
                                           {.kind = RW_JSON_BOOL, .text = {"true", 4}},
                                           {.kind = RW_JSON_BOOL, .text = {"false", 5}}};
    const struct rw_json_rule *lister = NULL;
    for (uint32_t i = 0; i < m->w->n; i++)
        lister = m->w->parts[i]->values ? m->w->parts[i] : lister;
    if (!lister && m->w->types >> RW_RULE_INTEGER)
        return false;
    *ret_reads = true;
    for (uint32_t i = 0; i < (lister ? lister->n_values : 3) && !m->j->c.code; i++)
        *ret_reads &= value_reads(m, lister ? lister->values[i] : &words[i]);
    return true;
}

/* If the writer cannot be read as a whole, each of its branches, or else each of its types, may. */
static bool cases_read(const struct meeting *m)
{
    const bool has_choice = m->r->many[RW_RULE_ANY_OF] || m->r->many[RW_RULE_ONE_OF];
    const struct rw_rules_of *open = m->w->open;
    if (!open && (!has_choice || !(m->w->types & (m->w->types - 1))))
        return keywords_read(m);
    m->j->c.trying++;
    const bool reads_whole = keywords_read(m);
    m->j->c.trying--;
    bool reads = true;
    for (uint32_t i = 0;
         !reads_whole && i < (open ? open->n : RW_RULE_TYPES) && (reads || !m->j->c.trying); i++)
        reads &= rule_reads(m, m->r,
                            open ? rw_json_writer_and(m->j, m->w, open->rules[i])
                                 : rw_json_writer_of_type(m->j, m->w, (enum rw_rule_type)i),
                            m->place);
    return reads;
}

static bool is_same_rule(struct rw_comparison *c, const struct rw_json_rule *a,
                         const struct rw_json_rule *b)
{
    return a == b ||
           (a->draft && a->draft == b->draft && a->size == b->size &&
            rw_comparison_spend(c, a->size / 32) && rw_tree_compare(a->source, b->source) == 0);
}

static bool compare_rule(struct rw_comparison *c, const void *reader, const void *writer,
                         const struct rw_place *place)
{
    const struct meeting m = {(struct rw_json_comparison *)c, reader, writer, place};
    bool reads;
    for (uint32_t i = 0; i < m.w->n; i++)
        if (is_same_rule(c, m.w->parts[i], m.r))
            return true;
    if (compare_values(&m, &reads))
        return reads;
    reads = rule_reads(&m, m.r->one[RW_RULE_REF], m.w, place);
    for (uint32_t i = 0; i < rw_rule_n(m.r, RW_RULE_ALL_OF); i++)
        reads &= rule_reads(&m, m.r->many[RW_RULE_ALL_OF]->rules[i], m.w, place);
    return (reads || !c->trying) && cases_read(&m) && reads;
}

int rw_json_schema_reads(const void *reader, const void *writer, struct rw_buf *reasons,
                         struct rw_err *ret_err)
{
    const struct rw_json_schema *r = reader, *w = writer;
    struct rw_json_comparison j = {.c.reasons = reasons, .work.steps_left = CHECK_STEPS_MAX};
    const struct meeting top = {.j = &j};
    (void)rule_reads(&top, r->top, writer_alone(&top, w->top), NULL);
    rw_map_deinit(&j.writers);
    rw_json_work_deinit(&j.work);
    return rw_comparison_end(&j.c, ret_err);
}
