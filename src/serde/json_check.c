/*
 * Checks a value against a rule, and stops at the first fault. For the keywords "unevaluated...",
 * `seen` has a byte for each item of the value, which is set once a rule has applied to that item.
 * It is NULL where no such keyword waits for it.
 */
#include "serde/json_schema.h"

#include <stdlib.h>
#include "base/mem.h"
#include "serde/number.h"

enum { DEPTH_MAX = 8 * RW_SCHEMA_DEPTH_MAX, STEPS_FREE = 1000000, STEPS_PER_BYTE = 64 };

struct checker {
    struct rw_json_work *work;
    unsigned depth;
    struct rw_err *err; /* NULL while one of several ways is tried */
};

struct value {
    const struct rw_tree *tree;
    const struct rw_place *place;
    uint8_t *seen;
};

static int check_rule(struct checker *c, const struct rw_json_rule *r, struct value v);

static enum rw_rule_type type_of(const struct rw_tree *t)
{
    static const enum rw_rule_type types[] = {
        [RW_JSON_NULL] = RW_RULE_NULL,       [RW_JSON_BOOL] = RW_RULE_BOOLEAN,
        [RW_JSON_NUMBER] = RW_RULE_FRACTION, [RW_JSON_STRING] = RW_RULE_STRING,
        [RW_JSON_OBJECT] = RW_RULE_OBJECT,   [RW_JSON_ARRAY] = RW_RULE_ARRAY};
    return t->kind == RW_JSON_NUMBER && rw_number_is_integer(t->text) ? RW_RULE_INTEGER
                                                                      : types[t->kind];
}

static int breaks_keyword(const struct checker *c, struct value v, const struct rw_tree *keyword)
{
    return rw_place_wrong(v.place, c->err, "the value breaks the schema's \"%.*s\": %.*s",
                          keyword->name.n, keyword->name.p, keyword->text.n, keyword->text.p);
}

static int check_count(const struct checker *c, const struct rw_json_rule *r,
                       enum rw_rule_count what, uint64_t n, struct value v)
{
    if (r->counts[what][RW_RULE_MIN] && n < rw_rule_count(r, what, RW_RULE_MIN))
        return breaks_keyword(c, v, r->counts[what][RW_RULE_MIN]);
    if (n > rw_rule_count(r, what, RW_RULE_MAX))
        return breaks_keyword(c, v, r->counts[what][RW_RULE_MAX]);
    return RW_OK;
}

static int check_number(const struct checker *c, const struct rw_json_rule *r, struct value v)
{
    for (int side = RW_RULE_MIN; side <= RW_RULE_MAX; side++) {
        if (!r->bounds[side].number)
            continue;
        c->work->steps_left -= r->bounds[side].number->text.n / 16;
        if (!rw_rule_bound_within((struct rw_rule_bound){v.tree, false}, r->bounds[side], side))
            return breaks_keyword(c, v, r->bounds[side].number);
    }
    if (r->multiple_of && !rw_number_is_multiple(v.tree->text, r->multiple_of->text))
        return breaks_keyword(c, v, r->multiple_of);
    return RW_OK;
}

static int check_string(const struct checker *c, const struct rw_json_rule *r, struct value v)
{
    const bool is_counted =
        r->counts[RW_RULE_LENGTH][RW_RULE_MIN] || r->counts[RW_RULE_LENGTH][RW_RULE_MAX];
    uint64_t n_characters = 0;
    for (int32_t i = 0; is_counted && i < v.tree->text.n; i++)
        n_characters += (v.tree->text.p[i] & 0xc0) != 0x80;
    const int found = r->pattern ? rw_json_pattern_find(r->pattern, v.tree->text, c->work) : 1;
    if (found <= 0)
        return found ? found : breaks_keyword(c, v, rw_tree_get(r->source, "pattern"));
    return check_count(c, r, RW_RULE_LENGTH, n_characters, v);
}

/* 1 if it passes, 0 if not, or an error. What a rule that fails has seen does not count. */
static int try_rule(struct checker *c, const struct rw_json_rule *r, struct value v)
{
    struct rw_err *const err = c->err;
    struct value trial = {v.tree, v.place, v.seen ? rw_zalloc(v.tree->n) : NULL};
    if (v.seen && !trial.seen)
        return RW_E_NOMEM;
    c->err = NULL;
    const int rc = check_rule(c, r, trial);
    c->err = err;
    for (uint32_t i = 0; !rc && v.seen && i < v.tree->n; i++)
        v.seen[i] |= trial.seen[i];
    rw_free(trial.seen);
    return rc == RW_E_INVAL ? 0 : rc ? rc : 1;
}

static int check_item(struct checker *c, const struct rw_json_rule *r, struct value v, uint32_t i)
{
    const struct rw_place place = {v.place, v.tree->items[i].name, i};
    if (!r)
        return RW_OK;
    if (v.seen)
        v.seen[i] = 1;
    return check_rule(c, r, (struct value){&v.tree->items[i], &place, NULL});
}

static int check_unique(const struct checker *c, struct value v)
{
    const struct rw_tree **sorted = rw_alloc_array(v.tree->n, sizeof(const struct rw_tree *));
    int rc = RW_OK;
    if (!sorted)
        return RW_E_NOMEM;
    c->work->steps_left -= INT64_C(8) * v.tree->n;
    for (uint32_t i = 0; i < v.tree->n; i++)
        sorted[i] = &v.tree->items[i];
    qsort(sorted, v.tree->n, sizeof(const struct rw_tree *), rw_tree_order);
    for (uint32_t i = 1; !rc && i < v.tree->n; i++)
        if (rw_tree_compare(sorted[i - 1], sorted[i]) == 0)
            rc = rw_place_wrong(v.place, c->err, "the items must be unique, and two are equal");
    rw_free(sorted);
    return rc;
}

static int check_contains(struct checker *c, const struct rw_json_rule *r, struct value v)
{
    uint64_t n = 0;
    for (uint32_t i = 0; i < v.tree->n; i++) {
        const int passes =
            try_rule(c, r->one[RW_RULE_CONTAINS], (struct value){.tree = &v.tree->items[i]});
        if (passes < 0)
            return passes;
        n += (unsigned)passes;
        if (v.seen && passes)
            v.seen[i] = 1;
    }
    if (n == 0 && rw_rule_count(r, RW_RULE_N_CONTAINED, RW_RULE_MIN) > 0)
        return rw_place_wrong(v.place, c->err, "no item fits the schema's \"contains\"");
    return check_count(c, r, RW_RULE_N_CONTAINED, n, v);
}

static int check_array(struct checker *c, const struct rw_json_rule *r, struct value v)
{
    const uint32_t n_first = rw_rule_n(r, RW_RULE_FIRST_ITEMS);
    int rc = check_count(c, r, RW_RULE_N_ITEMS, v.tree->n, v);
    for (uint32_t i = 0; !rc && i < v.tree->n; i++)
        rc = check_item(
            c, i < n_first ? r->many[RW_RULE_FIRST_ITEMS]->rules[i] : r->one[RW_RULE_OTHER_ITEMS],
            v, i);
    if (!rc && r->is_unique && v.tree->n > 1)
        rc = check_unique(c, v);
    return rc || !r->one[RW_RULE_CONTAINS] ? rc : check_contains(c, r, v);
}

static int check_property(struct checker *c, const struct rw_json_rule *r, struct value v,
                          uint32_t i)
{
    const struct rw_str name = v.tree->items[i].name;
    const struct rw_json_rule *rule = rw_rule_named(r, RW_RULE_PROPERTIES, name);
    bool is_known = rule != NULL;
    int rc = check_item(c, rule, v, i);
    for (uint32_t k = 0; !rc && k < rw_rule_n(r, RW_RULE_PATTERN_PROPERTIES); k++)
        if ((rc = rw_json_pattern_find(r->property_patterns[k], name, c->work)) == 1) {
            rc = check_item(c, r->many[RW_RULE_PATTERN_PROPERTIES]->rules[k], v, i);
            is_known = true;
        }
    if (!rc && !is_known)
        rc = check_item(c, r->one[RW_RULE_OTHER_PROPERTIES], v, i);
    for (int k = RW_RULE_DEPENDENCIES; !rc && k <= RW_RULE_DEPENDENT_REQUIRED; k++)
        if ((rule = rw_rule_named(r, (enum rw_rule_many)k, name)))
            rc = check_rule(c, rule, v);
    if (!rc && r->one[RW_RULE_PROPERTY_NAMES]) {
        const struct rw_tree text = {.kind = RW_JSON_STRING, .text = name};
        rc = try_rule(c, r->one[RW_RULE_PROPERTY_NAMES], (struct value){.tree = &text});
        if (rc == 0)
            return rw_place_wrong(&(struct rw_place){v.place, name, 0}, c->err,
                                  "the name breaks the schema's \"propertyNames\"");
    }
    return rc < 0 ? rc : RW_OK;
}

static int check_object(struct checker *c, const struct rw_json_rule *r, struct value v)
{
    int rc = check_count(c, r, RW_RULE_N_PROPERTIES, v.tree->n, v);
    for (uint32_t i = 0; !rc && r->required && i < r->required->n; i++, c->work->steps_left--)
        if (!rw_tree_find(v.tree, r->required->items[i].text))
            rc = rw_place_wrong(&(struct rw_place){v.place, r->required->items[i].text, 0}, c->err,
                                "the property is required, and missing");
    for (uint32_t i = 0; !rc && i < v.tree->n; i++)
        rc = check_property(c, r, v, i);
    return rc;
}

static int check_own_keywords(struct checker *c, const struct rw_json_rule *r, struct value v)
{
    const enum rw_rule_type type = type_of(v.tree);
    if (r->refused_types == RW_RULE_ALL_TYPES)
        return rw_place_wrong(v.place, c->err, "the schema does not allow this property or item");
    if (r->refused_types >> type & 1)
        return rw_place_wrong(v.place, c->err, "the schema's \"type\" does not allow %s",
                              type == RW_RULE_FRACTION ? "this number" : rw_tree_kind_text(v.tree));
    if (r->values &&
        !bsearch(&v.tree, r->values, r->n_values, sizeof(const struct rw_tree *), rw_tree_order))
        return rw_place_wrong(v.place, c->err,
                              "the value is not in the schema's \"enum\" or \"const\"");
    return v.tree->kind == RW_JSON_NUMBER   ? check_number(c, r, v)
           : v.tree->kind == RW_JSON_STRING ? check_string(c, r, v)
           : v.tree->kind == RW_JSON_ARRAY  ? check_array(c, r, v)
           : v.tree->kind == RW_JSON_OBJECT ? check_object(c, r, v)
                                            : RW_OK;
}

static int check_choice(struct checker *c, const struct rw_rules_of *branches, bool is_one_of,
                        struct value v)
{
    const struct rw_json_rule *likely = NULL;
    unsigned n_passed = 0, n_likely = 0;
    for (uint32_t i = 0; i < branches->n && (is_one_of || v.seen || !n_passed); i++) {
        const int passes = try_rule(c, branches->rules[i], v);
        if (passes < 0)
            return passes;
        n_passed += (unsigned)passes;
        if (!(branches->rules[i]->refused_types >> type_of(v.tree) & 1)) {
            likely = branches->rules[i];
            n_likely++;
        }
    }
    if (n_passed == 1 || (n_passed && !is_one_of))
        return RW_OK;
    /* An optional value has one branch that can be meant, whose own words say more. */
    if (n_likely == 1 && c->err)
        return check_rule(c, likely, v);
    return rw_place_wrong(v.place, c->err, "the value fits %u branches of the schema's \"%s\"",
                          n_passed, is_one_of ? "oneOf" : "anyOf");
}

static int check_conditions(struct checker *c, const struct rw_json_rule *r, struct value v)
{
    int passes =
        r->one[RW_RULE_NOT] ? try_rule(c, r->one[RW_RULE_NOT], (struct value){.tree = v.tree}) : 0;
    if (passes)
        return passes < 0 ? passes
                          : rw_place_wrong(v.place, c->err, "the value fits the schema's \"not\"");
    if (!r->one[RW_RULE_IF] || (passes = try_rule(c, r->one[RW_RULE_IF], v)) < 0)
        return passes;
    const struct rw_json_rule *next = r->one[passes ? RW_RULE_THEN : RW_RULE_ELSE];
    return next ? check_rule(c, next, v) : RW_OK;
}

static int check_keywords(struct checker *c, const struct rw_json_rule *r, struct value v)
{
    int rc = r->has_own_keywords ? check_own_keywords(c, r, v) : RW_OK;
    if (!rc && r->one[RW_RULE_REF])
        rc = check_rule(c, r->one[RW_RULE_REF], v);
    for (uint32_t i = 0; !rc && i < rw_rule_n(r, RW_RULE_ALL_OF); i++)
        rc = check_rule(c, r->many[RW_RULE_ALL_OF]->rules[i], v);
    for (int k = RW_RULE_ANY_OF; !rc && k <= RW_RULE_ONE_OF; k++)
        if (r->many[k])
            rc = check_choice(c, r->many[k], k == RW_RULE_ONE_OF, v);
    return rc ? rc : check_conditions(c, r, v);
}

static int check_with_rest(struct checker *c, const struct rw_json_rule *r,
                           const struct rw_json_rule *rest, struct value v)
{
    const struct value own = {v.tree, v.place, rw_zalloc(v.tree->n)};
    if (!own.seen)
        return RW_E_NOMEM;
    int rc = check_keywords(c, r, own);
    for (uint32_t i = 0; !rc && i < v.tree->n; i++)
        if (!own.seen[i])
            rc = check_item(c, rest, own, i);
    if (v.seen)
        memset(v.seen, 1, v.tree->n);
    rw_free(own.seen);
    return rc;
}

static int check_rule(struct checker *c, const struct rw_json_rule *r, struct value v)
{
    const struct rw_json_rule *rest =
        r->one[v.tree->kind == RW_JSON_ARRAY ? RW_RULE_UNEVALUATED_ITEMS
                                             : RW_RULE_UNEVALUATED_PROPERTIES];
    c->work->steps_left -= 1 + (int64_t)v.tree->n / 4 + v.tree->text.n / 16;
    if (c->work->steps_left < 0 || c->depth == DEPTH_MAX)
        return RW_E_TOO_BIG;
    if (v.tree->n == 0)
        v.seen = NULL;
    c->depth++;
    const int rc = rest && v.tree->n ? check_with_rest(c, r, rest, v) : check_keywords(c, r, v);
    c->depth--;
    return rc;
}

int rw_rule_check(const struct rw_json_rule *r, const struct rw_tree *value,
                  struct rw_json_work *work, struct rw_err *ret_err)
{
    struct checker c = {.work = work, .err = ret_err};
    return check_rule(&c, r, (struct value){.tree = value});
}

int rw_json_schema_to_json(const void *parsed, struct rw_slice data, struct rw_buf *out,
                           struct rw_err *ret_err)
{
    const struct rw_json_schema *s = parsed;
    struct rw_json_work work = {.steps_left = STEPS_FREE + STEPS_PER_BYTE * (int64_t)data.n};
    struct rw_arena arena = {0};
    uint64_t small[512];
    const struct rw_tree *value;
    if (data.n > RW_SCHEMA_DECODED_MAX)
        return rw_err_set(ret_err, RW_E_INVAL, "the record has more than 16 MiB as JSON");
    rw_arena_lend(&arena, small, sizeof(small));
    int rc = rw_tree_parse(&arena, (struct rw_str){(const char *)data.p, (int32_t)data.n},
                           RW_TREE_STRICT, &value, ret_err);
    rc = rc ? rc : rw_rule_check(s->top, value, &work, ret_err);
    if (rc == RW_E_TOO_BIG)
        rc = rw_err_set(ret_err, RW_E_INVAL,
                        "checking the record takes too long: a pattern of the schema backtracks, "
                        "or its rules repeat without end");
    else if (rc == RW_E_UNSUPPORTED)
        rc = rw_err_set(
            ret_err, RW_E_INVAL,
            "the record cannot be checked: rewrite the schema's pattern that has an "
            "unknown \\p{...}, nested classes, a look-behind of varying length, or is too large");
    else if (!rc && (memchr(data.p, '\n', data.n) || memchr(data.p, '\r', data.n)))
        rw_tree_print(value, false, out); /* a record is one line */
    else if (!rc)
        rw_buf_add(out, data.p, data.n);
    rw_json_work_deinit(&work);
    rw_arena_deinit(&arena);
    return rc;
}
