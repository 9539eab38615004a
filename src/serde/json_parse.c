/*
 * Turns the tree of a JSON Schema into rules, and then follows each $ref. Unknown keywords are
 * ignored, and so are those that are newer than the draft which $schema names. A schema that names
 * none has the keywords of all drafts.
 */
#include "serde/json_schema.h"

#include <stdlib.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/text.h"
#include "serde/json_address.h"
#include "serde/json_meta.h"
#include "serde/number.h"

enum { ADDRESS_BYTES_MAX = 2000, NEWEST = 2020 };

const char *const rw_rule_type_names[] = {"null",   "boolean", "integer", "number",
                                          "string", "array",   "object"};
const char *const rw_rule_count_names[][2] = {{"minLength", "maxLength"},
                                              {"minItems", "maxItems"},
                                              {"minProperties", "maxProperties"},
                                              {"minContains", "maxContains"}};

struct keyword {
    const char *name;
    int since; /* the first draft that has it */
};

static const struct keyword keywords_of_one[RW_RULE_ONES] = {
    [RW_RULE_NOT] = {"not", 4},
    [RW_RULE_IF] = {"if", 7},
    [RW_RULE_THEN] = {"then", 7},
    [RW_RULE_ELSE] = {"else", 7},
    [RW_RULE_OTHER_ITEMS] = {"items", 4},
    [RW_RULE_CONTAINS] = {"contains", 6},
    [RW_RULE_UNEVALUATED_ITEMS] = {"unevaluatedItems", 2019},
    [RW_RULE_OTHER_PROPERTIES] = {"additionalProperties", 4},
    [RW_RULE_PROPERTY_NAMES] = {"propertyNames", 6},
    [RW_RULE_UNEVALUATED_PROPERTIES] = {"unevaluatedProperties", 2019}};
static const struct keyword keywords_of_many[RW_RULE_MANYS] = {
    [RW_RULE_ALL_OF] = {"allOf", 4},
    [RW_RULE_ANY_OF] = {"anyOf", 4},
    [RW_RULE_ONE_OF] = {"oneOf", 4},
    [RW_RULE_DEPENDENCIES] = {"dependencies", 4},
    [RW_RULE_DEPENDENT_SCHEMAS] = {"dependentSchemas", 2019},
    [RW_RULE_DEPENDENT_REQUIRED] = {"dependentRequired", 2019},
    [RW_RULE_FIRST_ITEMS] = {"prefixItems", 2020},
    [RW_RULE_PROPERTIES] = {"properties", 4},
    [RW_RULE_PATTERN_PROPERTIES] = {"patternProperties", 4}};

static const struct rw_json_rule anything = {0};
static const struct rw_json_rule nothing = {.refused_types = RW_RULE_ALL_TYPES,
                                            .has_own_keywords = true};

/* Where a rule stands: in this schema, or in a reference at a place that no keyword leads to. */
struct scope {
    const struct rw_json_schema *schema;
    struct rw_str base;
    int draft;
};

struct place {
    const struct rw_tree *tree;
    const struct rw_json_rule *rule;
    struct scope scope;
};

struct address {
    struct rw_str resource, anchor; /* the anchor may be empty */
    const struct place *place;
};

struct ref {
    struct rw_str text;
    struct scope scope;
    const struct rw_json_rule **target;
};

struct parser {
    struct rw_json_schema *schema;
    struct rw_buf refs;
    size_t n_reused; /* rules that were met again */
    struct rw_err *err;
};

/* ---- what a $ref can name ---- */

static bool is_place_of(const void *place, const void *tree)
{
    return ((const struct place *)place)->tree == tree;
}

static uint64_t hash_tree(const struct rw_tree *tree)
{
    return rw_hash(&tree, sizeof(const struct rw_tree *));
}

static const struct place *place_of(const struct rw_json_schema *s, const struct rw_tree *tree)
{
    return rw_map_get(&s->places, hash_tree(tree), is_place_of, tree);
}

static bool is_address(const void *item, const void *key)
{
    const struct address *a = item, *b = key;
    return rw_str_eq(a->resource, b->resource) && rw_str_eq(a->anchor, b->anchor);
}

static uint64_t hash_address(const struct address *a)
{
    return rw_hash_str(a->resource) * 31 + rw_hash_str(a->anchor);
}

static const struct place *place_at(const struct rw_json_schema *s, struct rw_str resource,
                                    struct rw_str anchor)
{
    const struct address key = {resource, anchor, NULL};
    const struct address *found = rw_map_get(&s->addresses, hash_address(&key), is_address, &key);
    return found ? found->place : NULL;
}

/* Generators give several rules one $id. The first keeps it. */
static int add_address(struct parser *p, const struct place *place, struct rw_str anchor)
{
    if (anchor.n < 0 || place->scope.schema != p->schema ||
        place_at(p->schema, place->scope.base, anchor))
        return RW_OK;
    struct address *a = rw_arena_alloc(&p->schema->arena, sizeof(*a));
    if (!a)
        return RW_E_NOMEM;
    *a = (struct address){place->scope.base, anchor, place};
    return rw_map_put(&p->schema->addresses, hash_address(a), a);
}

static int draft_of(const struct rw_tree *tree, int otherwise)
{
    static const struct keyword drafts[] = {
        {"draft-04", 4}, {"draft-06", 6}, {"draft-07", 7}, {"2019-09", 2019}, {"2020-12", 2020}};
    const struct rw_str name = rw_tree_string(tree, "$schema");
    for (size_t i = 0; name.n > 0 && i < RW_COUNT(drafts); i++)
        if (memmem(name.p, (size_t)name.n, drafts[i].name, strlen(drafts[i].name)))
            return drafts[i].since;
    return otherwise;
}

/* Up to draft 7, nothing counts beside a $ref. */
static bool is_bare_ref(const struct place *place)
{
    return place->scope.draft <= 7 && rw_tree_get(place->tree, "$ref");
}

static int add_place(struct parser *p, struct place *place, const struct rw_place *where)
{
    const struct rw_tree *tree = place->tree;
    place->scope.draft = draft_of(tree, place->scope.draft);
    struct rw_str anchor = rw_tree_string(tree, place->scope.draft == 4 ? "id" : "$id");
    if (is_bare_ref(place) && tree != p->schema->tree)
        anchor = RW_STR_NULL;
    const struct rw_str id = rw_text_cut(&anchor, '#');
    if (id.n > 0)
        place->scope.base = rw_json_address_resolve(&p->schema->arena, place->scope.base, id);
    if (place->scope.base.n > ADDRESS_BYTES_MAX)
        return rw_place_wrong(where, p->err, "the $id has more than %d bytes", ADDRESS_BYTES_MAX);
    if (place->scope.base.n < 0 || rw_map_put(&p->schema->places, hash_tree(tree), place))
        return RW_E_NOMEM;
    const struct rw_str dynamic = rw_tree_string(tree, "$dynamicAnchor");
    const struct rw_str anchors[] = {id.n > 0 || tree == p->schema->tree ? RW_STR_LIT("")
                                                                         : RW_STR_NULL,
                                     anchor, rw_tree_string(tree, "$anchor"), dynamic};
    p->schema->n_dynamic_anchors +=
        dynamic.n >= 0 || rw_tree_is_true(rw_tree_get(tree, "$recursiveAnchor"));
    int rc = RW_OK;
    for (size_t i = 0; !rc && i < RW_COUNT(anchors); i++)
        rc = add_address(p, place, anchors[i]);
    return rc;
}

/* ---- keywords about the value itself ---- */

static int must_be(struct parser *p, const struct rw_tree *member, const struct rw_place *where,
                   const char *what)
{
    return rw_place_wrong(where, p->err, "\"%.*s\" must be %s", member->name.n, member->name.p,
                          what);
}

static int parse_types(struct parser *p, struct rw_json_rule *r, const struct rw_place *where)
{
    const struct rw_tree *t = rw_tree_get(r->source, "type");
    if (!t)
        return RW_OK;
    const bool is_list = t->kind == RW_JSON_ARRAY;
    r->refused_types = RW_RULE_ALL_TYPES;
    for (uint32_t i = 0; i < (is_list ? t->n : 1); i++) {
        const struct rw_tree *name = is_list ? &t->items[i] : t;
        unsigned type = 0;
        while (type < RW_RULE_TYPES && !rw_str_is(name->text, rw_rule_type_names[type]))
            type++;
        if (type == RW_RULE_TYPES || name->kind != RW_JSON_STRING)
            return must_be(
                p, t, where,
                "null, boolean, integer, number, string, array or object, or an array of those");
        r->refused_types &= ~(type == RW_RULE_FRACTION ? RW_RULE_NUMBERS : 1U << type);
    }
    return RW_OK;
}

static int parse_values(struct parser *p, struct rw_json_rule *r, int draft,
                        const struct rw_place *where)
{
    const struct rw_tree *list = rw_tree_get(r->source, "enum");
    const struct rw_tree *only = draft >= 6 ? rw_tree_get(r->source, "const") : NULL;
    if (list && list->kind != RW_JSON_ARRAY)
        return must_be(p, list, where, "an array");
    if (!list && !only)
        return RW_OK;
    const uint32_t n = list ? list->n : 1;
    if (!(r->values = rw_arena_array(&p->schema->arena, n, sizeof(const struct rw_tree *))))
        return RW_E_NOMEM;
    for (uint32_t i = 0; i < n; i++)
        if (!list || !only || rw_tree_compare(&list->items[i], only) == 0)
            r->values[r->n_values++] = list ? &list->items[i] : only;
    qsort(r->values, r->n_values, sizeof(const struct rw_tree *), rw_tree_order);
    return RW_OK;
}

bool rw_rule_bound_within(struct rw_rule_bound a, struct rw_rule_bound b, int side)
{
    if (!a.number || !b.number)
        return !b.number;
    const int order = rw_number_compare(a.number->text, b.number->text);
    return order ? (order > 0) == (side == RW_RULE_MIN) : a.is_exclusive || !b.is_exclusive;
}

/* In draft 4, exclusiveMinimum is a boolean that changes the meaning of minimum. */
static int parse_bound(struct parser *p, struct rw_json_rule *r, int side,
                       const struct rw_place *where)
{
    const struct rw_tree *plain =
        rw_tree_get(r->source, side == RW_RULE_MIN ? "minimum" : "maximum");
    const struct rw_tree *exclusive =
        rw_tree_get(r->source, side == RW_RULE_MIN ? "exclusiveMinimum" : "exclusiveMaximum");
    if (plain && plain->kind != RW_JSON_NUMBER)
        return must_be(p, plain, where, "a number");
    r->bounds[side] = (struct rw_rule_bound){plain, rw_tree_is_true(exclusive)};
    if (!exclusive || exclusive->kind == RW_JSON_BOOL)
        return RW_OK;
    if (exclusive->kind != RW_JSON_NUMBER)
        return must_be(p, exclusive, where, "a number");
    if (rw_rule_bound_within((struct rw_rule_bound){exclusive, true}, r->bounds[side], side))
        r->bounds[side] = (struct rw_rule_bound){exclusive, true};
    return RW_OK;
}

uint64_t rw_rule_count(const struct rw_json_rule *r, enum rw_rule_count what, int side)
{
    uint64_t n = UINT64_MAX;
    if (!r->counts[what][side])
        return side == RW_RULE_MAX ? n : what == RW_RULE_N_CONTAINED;
    return rw_number_to_uint(r->counts[what][side]->text, &n) ? n : UINT64_MAX;
}

static int parse_numbers(struct parser *p, struct rw_json_rule *r, int draft,
                         const struct rw_place *where)
{
    const struct rw_tree *t = r->multiple_of = rw_tree_get(r->source, "multipleOf");
    if (t && (t->kind != RW_JSON_NUMBER || rw_number_compare(t->text, RW_STR_LIT("0")) <= 0 ||
              rw_number_of(t->text).n > RW_NUMBER_DIVISOR_DIGITS_MAX))
        return must_be(p, t, where, "a number above 0, of at most 36 digits");
    for (int what = 0; what < (draft >= 2019 ? RW_RULE_COUNTS : RW_RULE_N_CONTAINED); what++)
        for (int side = RW_RULE_MIN; side <= RW_RULE_MAX; side++) {
            t = r->counts[what][side] = rw_tree_get(r->source, rw_rule_count_names[what][side]);
            if (t && (t->kind != RW_JSON_NUMBER || !rw_number_is_integer(t->text) ||
                      rw_number_of(t->text).is_negative))
                return must_be(p, t, where, "a whole number from 0 up");
            r->has_own_keywords |= t != NULL;
        }
    const int rc = parse_bound(p, r, RW_RULE_MIN, where);
    return rc ? rc : parse_bound(p, r, RW_RULE_MAX, where);
}

static int parse_required(struct parser *p, struct rw_json_rule *r, const struct rw_tree *names,
                          const struct rw_place *where)
{
    bool is_good = !names || names->kind == RW_JSON_ARRAY;
    for (uint32_t i = 0; names && i < names->n; i++)
        is_good &= names->items[i].kind == RW_JSON_STRING;
    r->required = names;
    r->has_own_keywords |= names != NULL;
    return is_good ? RW_OK : must_be(p, names, where, "an array of names");
}

static int parse_assertions(struct parser *p, struct rw_json_rule *r, int draft,
                            const struct rw_place *where)
{
    const struct rw_tree *pattern = rw_tree_get(r->source, "pattern");
    const struct rw_tree *unique = rw_tree_get(r->source, "uniqueItems");
    if (pattern && pattern->kind != RW_JSON_STRING)
        return must_be(p, pattern, where, "a string");
    if (unique && unique->kind != RW_JSON_BOOL)
        return must_be(p, unique, where, "true or false");
    r->is_unique = rw_tree_is_true(unique);
    int rc = parse_types(p, r, where);
    rc = rc ? rc : parse_values(p, r, draft, where);
    rc = rc ? rc : parse_numbers(p, r, draft, where);
    rc = rc ? rc : parse_required(p, r, rw_tree_get(r->source, "required"), where);
    if (!rc && pattern)
        rc = rw_json_pattern_add(&p->schema->patterns, &p->schema->arena, pattern->text,
                                 &r->pattern, p->err);
    r->has_own_keywords |= r->refused_types || r->values || r->multiple_of || r->is_unique ||
                           pattern || r->bounds[RW_RULE_MIN].number ||
                           r->bounds[RW_RULE_MAX].number;
    return rc;
}

/* ---- keywords with rules ---- */

static int parse_rule(struct parser *p, const struct rw_tree *tree, struct scope scope,
                      const struct rw_place *where, const struct rw_json_rule **ret_rule);

static int parse_list(struct parser *p, const struct rw_tree *source, enum rw_rule_many keyword,
                      struct scope scope, const struct rw_place *parent,
                      const struct rw_rules_of **ret_list)
{
    const struct rw_place where = {parent, source->name, 0};
    const bool is_array = keyword <= RW_RULE_ONE_OF || keyword == RW_RULE_FIRST_ITEMS;
    const bool takes_names =
        keyword == RW_RULE_DEPENDENCIES || keyword == RW_RULE_DEPENDENT_REQUIRED;
    if (source->kind != (is_array ? RW_JSON_ARRAY : RW_JSON_OBJECT))
        return must_be(p, source, parent, is_array ? "an array" : "an object");
    struct rw_rules_of *list = rw_arena_zalloc(
        &p->schema->arena, sizeof(*list) + source->n * sizeof(struct rw_json_rule *));
    if (!list)
        return RW_E_NOMEM;
    list->source = source;
    list->n = source->n;
    *ret_list = list;
    int rc = RW_OK;
    for (uint32_t i = 0; !rc && i < source->n; i++) {
        const struct rw_tree *item = &source->items[i];
        if (takes_names && item->kind == RW_JSON_ARRAY) {
            struct rw_json_rule *names = rw_arena_zalloc(&p->schema->arena, sizeof(*names));
            rc = names ? parse_required(p, names, item, &where) : RW_E_NOMEM;
            list->rules[i] = names;
        } else {
            rc = parse_rule(p, item, scope, &(struct rw_place){&where, item->name, i},
                            &list->rules[i]);
        }
    }
    return rc;
}

static int parse_property_patterns(struct parser *p, struct rw_json_rule *r)
{
    const struct rw_rules_of *list = r->many[RW_RULE_PATTERN_PROPERTIES];
    if (!list)
        return RW_OK;
    r->property_patterns =
        rw_arena_array(&p->schema->arena, list->n, sizeof(struct rw_json_pattern *));
    int rc = r->property_patterns ? RW_OK : RW_E_NOMEM;
    for (uint32_t i = 0; !rc && i < list->n; i++)
        rc = rw_json_pattern_add(&p->schema->patterns, &p->schema->arena,
                                 list->source->items[i].name, &r->property_patterns[i], p->err);
    return rc;
}

static const struct rw_tree *get_keyword(const struct rw_json_rule *r, struct keyword keyword,
                                         int draft)
{
    return keyword.name && keyword.since <= draft ? rw_tree_get(r->source, keyword.name) : NULL;
}

/* Before 2020-12, the first items are an array under "items", and the rest "additionalItems". */
static int parse_applicators(struct parser *p, struct rw_json_rule *r, struct scope scope,
                             const struct rw_place *where)
{
    const struct rw_tree *items = rw_tree_get(r->source, "items");
    const bool is_tuple = rw_tree_is(items, RW_JSON_ARRAY);
    int rc = RW_OK;
    for (int k = 0; !rc && k < RW_RULE_ONES; k++) {
        const struct rw_tree *t = is_tuple && k == RW_RULE_OTHER_ITEMS
                                      ? rw_tree_get(r->source, "additionalItems")
                                      : get_keyword(r, keywords_of_one[k], scope.draft);
        if (t)
            rc = parse_rule(p, t, scope, &(struct rw_place){where, t->name, 0}, &r->one[k]);
        r->has_own_keywords |= t != NULL;
    }
    for (int k = 0; !rc && k < RW_RULE_MANYS; k++) {
        const struct rw_tree *t = is_tuple && k == RW_RULE_FIRST_ITEMS
                                      ? items
                                      : get_keyword(r, keywords_of_many[k], scope.draft);
        if (t)
            rc = parse_list(p, t, (enum rw_rule_many)k, scope, where, &r->many[k]);
        r->has_own_keywords |= t && k > RW_RULE_ONE_OF;
    }
    return rc ? rc : parse_property_patterns(p, r);
}

static int parse_refs_and_definitions(struct parser *p, struct rw_json_rule *r, struct scope scope,
                                      const struct rw_place *where)
{
    static const struct keyword refs[] = {
        {"$ref", 4}, {"$recursiveRef", 2019}, {"$dynamicRef", 2020}};
    static const char *const definitions[] = {"$defs", "definitions"};
    const struct rw_rules_of *unused;
    unsigned n_refs = 0;
    int rc = RW_OK;
    for (size_t i = 0; i < RW_COUNT(refs); i++) {
        const struct rw_tree *t = get_keyword(r, refs[i], scope.draft);
        if (!t)
            continue;
        if (t->kind != RW_JSON_STRING || n_refs++)
            return must_be(p, t, where, "a string, and the only reference in its object");
        p->schema->has_dynamic_refs |= i > 0;
        rw_buf_add(&p->refs, &(struct ref){t->text, scope, &r->one[RW_RULE_REF]},
                   sizeof(struct ref));
    }
    for (size_t i = 0; !rc && i < RW_COUNT(definitions); i++)
        if (rw_tree_is(rw_tree_get(r->source, definitions[i]), RW_JSON_OBJECT))
            rc = parse_list(p, rw_tree_get(r->source, definitions[i]), RW_RULE_PROPERTIES, scope,
                            where, &unused);
    return rc;
}

static int parse_rule(struct parser *p, const struct rw_tree *tree, struct scope scope,
                      const struct rw_place *where, const struct rw_json_rule **ret_rule)
{
    if (tree->kind != RW_JSON_OBJECT && tree->kind != RW_JSON_BOOL)
        return rw_place_wrong(where, p->err, "a schema is an object, true or false, and not %s",
                              rw_tree_kind_text(tree));
    const struct place *known = place_of(p->schema, tree);
    if (known || tree->n == 0) {
        p->n_reused += known != NULL;
        *ret_rule = known                                                  ? known->rule
                    : tree->kind == RW_JSON_BOOL && !rw_tree_is_true(tree) ? &nothing
                                                                           : &anything;
        return RW_OK;
    }
    struct rw_json_rule *r = rw_arena_zalloc(&p->schema->arena, sizeof(*r));
    struct place *place = rw_arena_alloc(&p->schema->arena, sizeof(*place));
    if (!r || !place)
        return RW_E_NOMEM;
    r->source = tree;
    *place = (struct place){tree, r, scope};
    *ret_rule = r;
    const size_t links = p->refs.n + p->n_reused, used = p->schema->arena.used;
    int rc = add_place(p, place, where);
    if (rc || (rc = parse_refs_and_definitions(p, r, place->scope, where)) || is_bare_ref(place))
        return rc;
    rc = parse_assertions(p, r, place->scope.draft, where);
    rc = rc ? rc : parse_applicators(p, r, place->scope, where);
    r->draft = links == p->refs.n + p->n_reused ? place->scope.draft : 0;
    r->size = (uint32_t)((p->schema->arena.used - used) / 8);
    return rc;
}

/* ---- $ref ---- */

static struct place top_of(const struct rw_json_schema *s)
{
    const struct place *top = place_of(s, s->tree);
    return top ? *top : (struct place){s->tree, s->top, {s, RW_STR_LIT(""), NEWEST}};
}

/* A reference is found by its name, which counts from the top or is the $ref's very text, or else
 * by an $id in it. */
static int find_resource(const struct ref *ref, struct rw_str written, struct place *ret_place)
{
    const struct rw_json_schema *s = ref->scope.schema;
    struct rw_arena scratch = {0};
    const struct rw_str wanted = rw_json_address_resolve(&scratch, ref->scope.base, written);
    const struct place *found = wanted.n < 0 ? NULL : place_at(s, wanted, RW_STR_LIT(""));
    int rc = wanted.n < 0 ? RW_E_NOMEM : RW_E_NOT_FOUND;
    for (size_t i = 0; !found && rc == RW_E_NOT_FOUND && i < s->n_references; i++) {
        struct rw_str rest = s->references[i].name;
        const struct rw_str name = rw_text_cut(&rest, '#');
        const struct rw_str full = rw_json_address_resolve(&scratch, top_of(s).scope.base, name);
        if (full.n < 0) {
            rc = RW_E_NOMEM;
        } else if (rw_str_eq(name, written) || rw_str_eq(full, wanted)) {
            *ret_place = top_of(s->references[i].parsed);
            rc = RW_OK;
        }
    }
    for (size_t i = 0; !found && rc == RW_E_NOT_FOUND && i < s->n_references; i++)
        found = place_at(s->references[i].parsed, wanted, RW_STR_LIT(""));
    if (found)
        *ret_place = *found;
    rw_arena_deinit(&scratch);
    return found ? RW_OK : rc;
}

static int parse_document(struct parser *p, struct rw_str text, const struct rw_tree **ret_tree,
                          const struct rw_json_rule **ret_rule)
{
    struct rw_json_schema *s = p->schema;
    text.p = rw_arena_cstr(&s->arena, text);
    const int rc =
        text.p ? rw_tree_parse(&s->arena, text, RW_TREE_STRICT, ret_tree, p->err) : RW_E_NOMEM;
    return rc ? rc
              : parse_rule(p, *ret_tree, (struct scope){s, RW_STR_LIT(""), NEWEST}, NULL, ret_rule);
}

/* At its first use, a meta-schema becomes a resource of this schema. */
static int find_meta_schema(struct parser *p, struct rw_str address, struct place *ret_place)
{
    struct rw_json_schema *s = p->schema;
    const int draft = rw_json_meta_draft(address);
    if (!draft)
        return RW_E_NOT_FOUND;
    if (draft >= 2019 && s->n_dynamic_anchors > 0) { /* these would extend the meta-schema */
        s->n_dynamic_anchors++;
        s->has_dynamic_refs = true;
    }
    if (!place_at(s, address, RW_STR_LIT(""))) {
        struct rw_buf text = {0};
        struct place top;
        rw_json_meta_write(address, &text);
        const int rc = text.failed
                           ? RW_E_NOMEM
                           : parse_document(p, rw_str(rw_buf_cstr(&text)), &top.tree, &top.rule);
        rw_buf_deinit(&text);
        if (rc)
            return rc;
    }
    *ret_place = *place_at(s, address, RW_STR_LIT(""));
    return RW_OK;
}

static int follow_fragment(struct rw_str fragment, struct place *at)
{
    const struct place *found;
    if (fragment.n <= 0 || rw_str_is(fragment, "/"))
        return RW_OK;
    if (!rw_text_skip(&fragment, "/")) {
        if ((found = place_at(at->scope.schema, at->scope.base, fragment)))
            *at = *found;
        return found ? RW_OK : RW_E_NOT_FOUND;
    }
    while (fragment.n >= 0) {
        const int rc = rw_json_address_step(&fragment, &at->tree);
        if (rc)
            return rc;
        at->rule = NULL;
        if ((found = place_of(at->scope.schema, at->tree)))
            *at = *found;
    }
    return RW_OK;
}

static int follow_ref(struct parser *p, struct ref ref)
{
    struct rw_str fragment = ref.text;
    struct place at = {0};
    const struct rw_str resource = rw_text_cut(&fragment, '#');
    int rc = find_resource(&ref, resource, &at);
    if (rc == RW_E_NOT_FOUND)
        rc = find_meta_schema(p, resource, &at);
    if (rc == RW_E_NOT_FOUND)
        return rw_err_set(
            p->err, RW_E_INVAL,
            "a $ref is not among the schema's references, and URLs are not fetched: %.*s",
            ref.text.n, ref.text.p);
    if (rc || (rc = follow_fragment(fragment, &at)))
        return rw_err_set(p->err, rc == RW_E_NOMEM ? rc : RW_E_INVAL,
                          "there is nothing at the $ref %.*s", ref.text.n, ref.text.p);
    *ref.target = at.rule;
    return at.rule ? RW_OK
                   : parse_rule(p, at.tree, at.scope, &(struct rw_place){NULL, ref.text, 0},
                                ref.target);
}

static int parse_text(struct parser *p, struct rw_str text)
{
    struct rw_json_schema *s = p->schema;
    int rc = parse_document(p, text, &s->tree, &s->top);
    for (size_t i = 0; !rc && i < p->refs.n / sizeof(struct ref); i++)
        rc = follow_ref(p, ((struct ref *)(void *)p->refs.p)[i]);
    if (rc || p->refs.failed)
        return rc ? rc : RW_E_NOMEM;
    s->n_dynamic_anchors = s->n_dynamic_anchors > 1 ? 2 : s->n_dynamic_anchors;
    if (s->has_dynamic_refs && s->n_dynamic_anchors > 1)
        return rw_err_set(
            p->err, RW_E_INVAL,
            "$dynamicRef and $recursiveRef are supported with one anchor only; use $ref");
    return RW_OK;
}

static int copy_references(struct rw_json_schema *s, const struct rw_parsed_reference *references,
                           size_t n)
{
    if (!(s->references = rw_arena_array(&s->arena, n, sizeof(*references))))
        return RW_E_NOMEM;
    for (size_t i = 0; i < n; i++) {
        const struct rw_json_schema *other = references[i].parsed;
        s->references[i] = references[i];
        if (!(s->references[i].name.p = rw_arena_cstr(&s->arena, references[i].name)))
            return RW_E_NOMEM;
        s->n_dynamic_anchors += other->n_dynamic_anchors;
        s->has_dynamic_refs |= other->has_dynamic_refs;
    }
    s->n_references = n;
    return RW_OK;
}

static void json_schema_free(void *parsed)
{
    struct rw_json_schema *s = parsed;
    rw_json_patterns_deinit(&s->patterns);
    rw_map_deinit(&s->places);
    rw_map_deinit(&s->addresses);
    rw_arena_deinit(&s->arena);
    rw_free(s);
}

static size_t json_schema_bytes(const void *parsed)
{
    const struct rw_json_schema *s = parsed;
    return sizeof(*s) + s->arena.used + (size_t)(s->arena.end - s->arena.at) + s->patterns.bytes +
           (s->places.cap + s->addresses.cap) * sizeof(struct rw_map_slot);
}

static int json_schema_parse(struct rw_str text, const struct rw_parsed_reference *references,
                             size_t n_references, void **ret_parsed, struct rw_err *ret_err)
{
    struct parser p = {.schema = rw_zalloc(sizeof(*p.schema)), .err = ret_err};
    if (!p.schema)
        return RW_E_NOMEM;
    int rc = copy_references(p.schema, references, n_references);
    rc = rc ? rc : parse_text(&p, text);
    rw_buf_deinit(&p.refs);
    if (rc)
        json_schema_free(p.schema);
    else
        *ret_parsed = p.schema;
    return rc;
}

static int json_schema_print(const void *parsed, enum rw_schema_spelling spelling,
                             struct rw_buf *out, struct rw_err *ret_err)
{
    (void)ret_err;
    rw_tree_print(((const struct rw_json_schema *)parsed)->tree, spelling == RW_SCHEMA_NORMALIZED,
                  out);
    return RW_OK;
}

static int json_schema_from_json(const void *parsed, struct rw_str message, struct rw_str json,
                                 struct rw_buf *out, struct rw_err *ret_err)
{
    if (message.n >= 0)
        return rw_err_set(ret_err, RW_E_INVAL,
                          "only Protobuf has messages, and the schema is a JSON Schema");
    return rw_json_schema_to_json(parsed, rw_slice(json.p, json.n > 0 ? (size_t)json.n : 0), out,
                                  ret_err);
}

static struct rw_record_name json_schema_record_name(const void *parsed, struct rw_slice path)
{
    const struct rw_json_schema *s = parsed;
    (void)path;
    return (struct rw_record_name){RW_STR_LIT(""), rw_tree_string(s->tree, "title")};
}

const struct rw_format rw_json_schema_format = {.parse = json_schema_parse,
                                                .free = json_schema_free,
                                                .bytes = json_schema_bytes,
                                                .print = json_schema_print,
                                                .reads = rw_json_schema_reads,
                                                .to_json = rw_json_schema_to_json,
                                                .from_json = json_schema_from_json,
                                                .record_name = json_schema_record_name};
