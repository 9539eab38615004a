/*
 * "Schema Declaration". Types are made first, and names are looked up afterwards, so that a name
 * may come before its definition, as in Apache Avro 1.12. Unions and defaults are checked last.
 */
#include "serde/avro.h"
#include "serde/decimal.h"

#include <stdlib.h>
#include "base/assert.h"
#include "base/mem.h"
#include "base/text.h"
#include "serde/comparison.h"
#include "serde/number.h"

enum { NAME_BYTES_MAX = 1000, DEFAULT_STEPS_MAX = 10000000 };

const char *const rw_avro_kind_names[] = {"null",   "boolean", "int",    "long",  "float",
                                          "double", "bytes",   "string", "array", "map",
                                          "union",  "record",  "enum",   "fixed"};

static const struct rw_avro_type primitives[] = {{.kind = RW_AVRO_NULL},  {.kind = RW_AVRO_BOOLEAN},
                                                 {.kind = RW_AVRO_INT},   {.kind = RW_AVRO_LONG},
                                                 {.kind = RW_AVRO_FLOAT}, {.kind = RW_AVRO_DOUBLE},
                                                 {.kind = RW_AVRO_BYTES}, {.kind = RW_AVRO_STRING}};

/* A name that stands for a type. */
struct use {
    struct rw_str space, name;
    const struct rw_avro_type **type;
};

struct parser {
    struct rw_avro *avro;
    struct rw_err *err;
    struct rw_buf uses, types; /* arrays of struct use, and of pointers to records and unions */
    /* References, and theirs, are opened one by one until a name is found. */
    struct rw_buf waiting;
    size_t n_opened;
    struct rw_map seen, foreign;
};

/* ---- names ---- */

struct rw_avro_name rw_avro_name_in(struct rw_str space, struct rw_str name)
{
    const char *dot = memrchr(name.p, '.', (size_t)name.n);
    if (!dot)
        return (struct rw_avro_name){space, name};
    const int32_t n = (int32_t)(dot - name.p);
    return (struct rw_avro_name){{name.p, n}, {dot + 1, name.n - n - 1}};
}

bool rw_avro_name_eq(struct rw_avro_name a, struct rw_avro_name b)
{
    return rw_str_eq(a.name, b.name) && rw_str_eq(a.space, b.space);
}

struct rw_avro_name rw_avro_name_of(const struct rw_avro_type *t)
{
    return t->kind >= RW_AVRO_RECORD
               ? t->name
               : (struct rw_avro_name){RW_STR_LIT(""), rw_str(rw_avro_kind_names[t->kind])};
}

static uint64_t hash_name(struct rw_avro_name name)
{
    return rw_hash_str(name.space) * 31 + rw_hash_str(name.name);
}

static bool has_name(const void *type, const void *name)
{
    return rw_avro_name_eq(rw_avro_name_of(type), *(const struct rw_avro_name *)name);
}

static struct rw_avro_type *type_named(const struct rw_map *types, struct rw_avro_name name)
{
    return rw_map_get(types, hash_name(name), has_name, &name);
}

static int kind_named(struct rw_str name)
{
    for (int kind = 0; kind <= RW_AVRO_FIXED; kind++)
        if (kind != RW_AVRO_UNION && rw_str_is(name, rw_avro_kind_names[kind]))
            return kind;
    return rw_str_is(name, "error") ? RW_AVRO_RECORD : -1;
}

static bool is_primitive(int kind)
{
    return kind >= 0 && kind <= RW_AVRO_STRING;
}

static int note_flaw(struct parser *p, const struct rw_err *flaw)
{
    if (!p->avro->flaw)
        p->avro->flaw = rw_arena_cstr(&p->avro->arena, rw_str(flaw->text));
    return p->avro->flaw ? RW_OK : RW_E_NOMEM;
}

/* Java takes the letters of all alphabets. */
static int check_name(struct parser *p, struct rw_str name, const struct rw_place *place)
{
    struct rw_err flaw;
    if (name.n <= 0 || name.n > NAME_BYTES_MAX)
        return rw_place_wrong(place, p->err, "a name is missing, empty, or longer than %d bytes",
                              NAME_BYTES_MAX);
    for (int32_t i = 0; i < name.n; i++) {
        const char c = name.p[i];
        if (!rw_text_is_letter(c) && c != '_' && !(c & 0x80) && !(i && rw_text_is_digit(c))) {
            rw_place_wrong(
                place, &flaw,
                "the name \"%.*s\" must be letters, digits and _, and not begin with a digit",
                name.n, name.p);
            return note_flaw(p, &flaw);
        }
    }
    return RW_OK;
}

static int check_aliases(struct parser *p, const struct rw_tree *source,
                         const struct rw_place *place)
{
    const struct rw_tree *aliases = rw_tree_get(source, "aliases");
    bool is_good = !aliases || aliases->kind == RW_JSON_ARRAY;
    for (uint32_t i = 0; aliases && i < aliases->n; i++)
        is_good &= aliases->items[i].kind == RW_JSON_STRING;
    return is_good ? RW_OK : rw_place_wrong(place, p->err, "\"aliases\" must be an array of names");
}

/* A type may be defined again in the same way. */
static bool repeats(const struct rw_tree *source, const struct rw_tree *other)
{
    for (const struct rw_tree *m = source->items; m < source->items + source->n; m++) {
        const struct rw_tree *twin = rw_tree_find(other, m->name);
        if (!rw_str_is(m->name, "name") && !rw_str_is(m->name, "namespace") &&
            !rw_str_is(m->name, "doc") && !rw_str_is(m->name, "aliases") &&
            (!twin || rw_tree_compare(m, twin) != 0))
            return false;
    }
    return true;
}

static int define_name(struct parser *p, struct rw_avro_type *t, struct rw_str space,
                       const struct rw_place *place)
{
    const struct rw_str name = rw_tree_string(t->source, "name");
    const struct rw_str own_space = rw_tree_string(t->source, "namespace");
    if (name.n < 0)
        return rw_place_wrong(place, p->err, "the %s has no \"name\"", rw_avro_kind_names[t->kind]);
    t->name = rw_avro_name_in(own_space.n >= 0 ? own_space : space, name);
    t->number = p->avro->n_named++;
    if (t->name.space.n > NAME_BYTES_MAX)
        return rw_place_wrong(place, p->err, "the namespace is longer than %d bytes",
                              NAME_BYTES_MAX);
    if (!t->name.space.n && is_primitive(kind_named(t->name.name)))
        return rw_place_wrong(place, p->err, "a type cannot be named %.*s", name.n, name.p);
    int rc = check_name(p, t->name.name, place);
    if (rc || (rc = check_aliases(p, t->source, place)))
        return rc;
    const struct rw_avro_type *first = type_named(&p->avro->named, t->name);
    if (!first)
        return rw_map_put(&p->avro->named, hash_name(t->name), t);
    t->number = first->number;
    if (repeats(t->source, first->source) && repeats(first->source, t->source))
        return RW_OK;
    return rw_place_wrong(place, p->err, "%.*s%s%.*s is defined twice, and differently",
                          RW_AVRO_NAME(t->name));
}

/* ---- members ---- */

static int by_member_name(const void *a, const void *b)
{
    return rw_text_compare((*(const struct rw_avro_member *const *)a)->name,
                           (*(const struct rw_avro_member *const *)b)->name);
}

const struct rw_avro_member *rw_avro_member(const struct rw_avro_type *t, struct rw_str name)
{
    const struct rw_avro_member wanted = {.name = name}, *key = &wanted;
    const struct rw_avro_member *const *found =
        bsearch(&key, t->by_name, t->n, sizeof(const struct rw_avro_member *), by_member_name);
    return found ? *found : NULL;
}

static int make_members(struct parser *p, struct rw_avro_type *t, uint32_t n)
{
    t->n = n;
    t->members = rw_arena_array(&p->avro->arena, n, sizeof(*t->members));
    return t->members ? RW_OK : RW_E_NOMEM;
}

static int make_label(struct parser *p, struct rw_avro_member *m)
{
    struct rw_buf text = {0};
    rw_buf_add_str(&text, m->source ? "," : "");
    rw_json_add_string(&text, m->name.p, (size_t)m->name.n);
    rw_buf_add_str(&text, m->source ? ":" : "");
    char *label = text.failed
                      ? NULL
                      : rw_arena_zalloc(&p->avro->arena,
                                        text.n < RW_AVRO_LABEL_MIN ? RW_AVRO_LABEL_MIN : text.n);
    if (label)
        m->label = (struct rw_str){memcpy(label, text.p, text.n), (int32_t)text.n};
    rw_buf_deinit(&text);
    return label ? RW_OK : RW_E_NOMEM;
}

static int index_members(struct parser *p, struct rw_avro_type *t, const struct rw_place *place)
{
    t->by_name = rw_arena_array(&p->avro->arena, t->n, sizeof(const struct rw_avro_member *));
    int rc = t->by_name ? RW_OK : RW_E_NOMEM;
    for (uint32_t i = 0; !rc && i < t->n; i++) {
        t->by_name[i] = &t->members[i];
        rc = check_name(p, t->members[i].name, place);
        rc = rc ? rc : make_label(p, &t->members[i]);
    }
    if (rc)
        return rc;
    qsort(t->by_name, t->n, sizeof(const struct rw_avro_member *), by_member_name);
    for (uint32_t i = 1; i < t->n; i++)
        if (rw_str_eq(t->by_name[i - 1]->name, t->by_name[i]->name))
            return rw_place_wrong(place, p->err, "%.*s has %.*s twice", t->name.name.n,
                                  t->name.name.p, t->by_name[i]->name.n, t->by_name[i]->name.p);
    return RW_OK;
}

/* ---- types ---- */

static int parse_type(struct parser *p, const struct rw_tree *source, struct rw_str space,
                      const struct rw_place *place, const struct rw_avro_type **ret_type);

static int parse_field(struct parser *p, const struct rw_tree *source, struct rw_str space,
                       const struct rw_place *record, struct rw_avro_member *field)
{
    const struct rw_place place = {record, rw_tree_string(source, "name"), 0};
    *field = (struct rw_avro_member){
        .name = place.name, .source = source, .fallback = rw_tree_get(source, "default")};
    if (place.name.n < 0)
        return rw_place_wrong(record, p->err, "a field has no \"name\"");
    if (!rw_tree_get(source, "type"))
        return rw_place_wrong(&place, p->err, "the field has no \"type\"");
    const int rc = check_aliases(p, source, &place);
    return rc ? rc : parse_type(p, rw_tree_get(source, "type"), space, &place, &field->type);
}

static int parse_record(struct parser *p, struct rw_avro_type *t, const struct rw_place *place)
{
    const struct rw_tree *fields = rw_tree_get(t->source, "fields");
    if (!rw_tree_is(fields, RW_JSON_ARRAY))
        return rw_place_wrong(place, p->err, "a record needs an array of \"fields\"");
    int rc = make_members(p, t, fields->n);
    for (uint32_t i = 0; !rc && i < t->n; i++)
        rc = parse_field(p, &fields->items[i], t->name.space, place, &t->members[i]);
    return rc ? rc : index_members(p, t, place);
}

static int parse_enum(struct parser *p, struct rw_avro_type *t, const struct rw_place *place)
{
    const struct rw_tree *symbols = rw_tree_get(t->source, "symbols");
    const struct rw_str fallback = rw_tree_string(t->source, "default");
    if (!rw_tree_is(symbols, RW_JSON_ARRAY))
        return rw_place_wrong(place, p->err, "an enum needs an array of \"symbols\"");
    int rc = make_members(p, t, symbols->n);
    for (uint32_t i = 0; !rc && i < t->n; i++) {
        if (symbols->items[i].kind != RW_JSON_STRING)
            return rw_place_wrong(place, p->err, "an enum's symbols must be strings");
        t->members[i].name = symbols->items[i].text;
    }
    if (rc || (rc = index_members(p, t, place)) || fallback.n < 0 || rw_avro_member(t, fallback))
        return rc;
    return rw_place_wrong(place, p->err, "the default %.*s is not among the enum's symbols",
                          fallback.n, fallback.p);
}

/* -1 unless it is a whole number that is not negative. */
static int32_t count_in(const struct rw_tree *source, const char *name)
{
    const struct rw_tree *t = rw_tree_get(source, name);
    uint64_t v;
    return rw_tree_is(t, RW_JSON_NUMBER) && rw_number_to_uint(t->text, &v) && v <= INT32_MAX
               ? (int32_t)v
               : -1;
}

/* "Logical Types": one that is unknown or invalid is ignored. */
static void find_meaning(struct rw_avro_type *t)
{
    static const struct {
        const char *name;
        enum rw_avro_kind kind;
        enum rw_time_shape shape;
        int32_t digits;
    } times[] = {{"date", RW_AVRO_INT, RW_TIME_DATE, 0},
                 {"time-millis", RW_AVRO_INT, RW_TIME_OF_DAY, 3},
                 {"time-micros", RW_AVRO_LONG, RW_TIME_OF_DAY, 6},
                 {"timestamp-millis", RW_AVRO_LONG, RW_TIME_UTC, 3},
                 {"timestamp-micros", RW_AVRO_LONG, RW_TIME_UTC, 6},
                 {"timestamp-nanos", RW_AVRO_LONG, RW_TIME_UTC, 9},
                 {"local-timestamp-millis", RW_AVRO_LONG, RW_TIME_LOCAL, 3},
                 {"local-timestamp-micros", RW_AVRO_LONG, RW_TIME_LOCAL, 6},
                 {"local-timestamp-nanos", RW_AVRO_LONG, RW_TIME_LOCAL, 9}};
    const struct rw_str name = rw_tree_string(t->source, "logicalType");
    for (size_t i = 0; i < RW_COUNT(times); i++)
        if (t->kind == times[i].kind && rw_str_is(name, times[i].name)) {
            t->meaning = RW_AVRO_TIME;
            t->shape = times[i].shape;
            t->digits = times[i].digits;
        }
    if (rw_str_is(name, "uuid") && t->kind == RW_AVRO_FIXED && t->size == 16)
        t->meaning = RW_AVRO_UUID;
    if (rw_str_is(name, "decimal") && (t->kind == RW_AVRO_BYTES || t->size > 0)) {
        t->precision = count_in(t->source, "precision");
        t->digits = rw_tree_get(t->source, "scale") ? count_in(t->source, "scale") : 0;
        if (t->precision > 0 && t->digits >= 0 && t->digits <= t->precision &&
            t->digits <= RW_DECIMAL_DIGITS_MAX && t->size <= RW_DECIMAL_BYTES_MAX)
            t->meaning = RW_AVRO_DECIMAL;
    }
}

static int parse_inside(struct parser *p, struct rw_avro_type *t, struct rw_str space,
                        const struct rw_place *place)
{
    int rc = RW_OK;
    if (t->kind == RW_AVRO_RECORD)
        return parse_record(p, t, place);
    if (t->kind == RW_AVRO_ENUM)
        return parse_enum(p, t, place);
    if (t->kind == RW_AVRO_UNION) {
        rc = make_members(p, t, t->source->n);
        for (uint32_t i = 0; !rc && i < t->n; i++)
            rc = parse_type(p, &t->source->items[i], space, place, &t->members[i].type);
    } else if (t->kind == RW_AVRO_ARRAY || t->kind == RW_AVRO_MAP) {
        const char *key = t->kind == RW_AVRO_ARRAY ? "items" : "values";
        const struct rw_tree *inner = rw_tree_get(t->source, key);
        if (!inner)
            return rw_place_wrong(place, p->err, "the %s has no \"%s\"",
                                  rw_avro_kind_names[t->kind], key);
        rc = make_members(p, t, 1);
        rc = rc ? rc : parse_type(p, inner, space, place, &t->members[0].type);
    } else if (t->kind == RW_AVRO_FIXED) {
        if (count_in(t->source, "size") < 0)
            return rw_place_wrong(place, p->err, "a fixed needs a \"size\" in bytes");
        t->size = (uint32_t)count_in(t->source, "size");
    }
    find_meaning(t);
    return rc;
}

static int parse_type(struct parser *p, const struct rw_tree *source, struct rw_str space,
                      const struct rw_place *place, const struct rw_avro_type **ret_type)
{
    const bool is_word = source->kind == RW_JSON_STRING, is_union = source->kind == RW_JSON_ARRAY;
    const struct rw_str name = is_word ? source->text : rw_tree_string(source, "type");
    if (name.n < 0 && !is_union)
        return rw_place_wrong(
            place, p->err,
            "a type is a name in quotes, an array, or an object whose \"type\" is a name");
    const int kind = is_union ? RW_AVRO_UNION : kind_named(name);
    if (is_word && is_primitive(kind)) {
        *ret_type = &primitives[kind];
        return RW_OK;
    }
    if (is_word || kind < 0) {
        rw_buf_add(&p->uses, &(struct use){space, name, ret_type}, sizeof(struct use));
        return RW_OK;
    }
    struct rw_avro_type *t = rw_arena_alloc(&p->avro->arena, sizeof(*t));
    if (!t)
        return RW_E_NOMEM;
    *t = (struct rw_avro_type){.kind = (enum rw_avro_kind)kind, .source = source, .owner = p->avro};
    *ret_type = t;
    if (kind == RW_AVRO_RECORD || kind == RW_AVRO_UNION)
        rw_buf_add(&p->types, &t, sizeof(struct rw_avro_type *));
    const int rc = kind >= RW_AVRO_RECORD ? define_name(p, t, space, place) : RW_OK;
    return rc ? rc : parse_inside(p, t, space, place);
}

/* ---- names are looked up ---- */

static void await_references(struct parser *p, const struct rw_avro *avro)
{
    if (avro->n_references)
        rw_buf_add(&p->waiting, avro->references, avro->n_references * sizeof(struct rw_avro *));
}

static bool is_itself(const void *item, const void *key)
{
    return item == key;
}

/* RW_E_NOT_FOUND: all are open. */
static int open_next_reference(struct parser *p)
{
    struct rw_avro_type *t;
    if (p->waiting.failed || p->n_opened * sizeof(struct rw_avro *) == p->waiting.n)
        return p->waiting.failed ? RW_E_NOMEM : RW_E_NOT_FOUND;
    struct rw_avro *next = ((struct rw_avro **)(void *)p->waiting.p)[p->n_opened++];
    const uint64_t hash = rw_hash(&next, sizeof(struct rw_avro *));
    if (rw_map_get(&p->seen, hash, is_itself, next))
        return RW_OK;
    int rc = rw_map_put(&p->seen, hash, next);
    for (size_t at = 0; !rc && (t = rw_map_next(&next->named, &at));)
        if (!type_named(&p->foreign, t->name))
            rc = rw_map_put(&p->foreign, hash_name(t->name), t);
    await_references(p, next);
    return rc;
}

static int look_up(struct parser *p, struct rw_avro_name name, const struct rw_avro_type **type)
{
    int rc = RW_OK;
    *type = type_named(&p->avro->named, name);
    while (!rc && !*type && !(*type = type_named(&p->foreign, name)))
        rc = open_next_reference(p);
    return rc;
}

static int resolve_use(struct parser *p, const struct use *use)
{
    const struct rw_avro_name name = rw_avro_name_in(use->space, use->name);
    int rc = look_up(p, name, use->type);
    if (rc == RW_E_NOT_FOUND)
        rc = look_up(p, rw_avro_name_in(RW_STR_LIT(""), use->name), use->type);
    if (rc != RW_E_NOT_FOUND)
        return rc;
    if (kind_named(use->name) >= 0)
        return rw_err_set(p->err, RW_E_INVAL,
                          "\"%.*s\" alone is not a type; write {\"type\": \"%.*s\", ...}",
                          use->name.n, use->name.p, use->name.n, use->name.p);
    return rw_err_set(p->err, RW_E_INVAL,
                      "the type %.*s%s%.*s is defined neither in the schema nor in its references",
                      RW_AVRO_NAME(name));
}

/* ---- the last checks ---- */

static int check_union(struct parser *p, struct rw_avro_type *t)
{
    struct rw_map names = {0};
    uint32_t kinds = 0;
    int rc = RW_OK;
    for (uint32_t i = 0; !rc && i < t->n; i++) {
        const struct rw_avro_type *branch = t->members[i].type;
        const struct rw_avro_name name = rw_avro_name_of(branch);
        const bool is_named = branch->kind >= RW_AVRO_RECORD;
        if (branch->kind == RW_AVRO_UNION)
            rc = rw_err_set(p->err, RW_E_INVAL, "a union cannot be a branch of a union");
        else if (is_named ? type_named(&names, name) != NULL : kinds >> branch->kind & 1)
            rc = rw_err_set(p->err, RW_E_INVAL, "a union has %.*s%s%.*s twice", RW_AVRO_NAME(name));
        else if (is_named)
            rc = rw_map_put(&names, hash_name(name), (void *)(uintptr_t)branch); /* NOLINT */
        kinds |= 1U << branch->kind;
    }
    rw_map_deinit(&names);
    return rc;
}

static int check_defaults(struct parser *p, const struct rw_avro_type *t, int64_t *steps)
{
    struct rw_err why, flaw;
    for (uint32_t i = 0; i < t->n && !p->avro->flaw; i++) {
        const int rc =
            t->members[i].fallback ? rw_avro_check_default(&t->members[i], steps, &why) : RW_OK;
        if (rc == RW_E_INVAL) {
            rw_err_set(&flaw, rc, "a default does not fit its type: %.*s.%s", t->name.name.n,
                       t->name.name.p, why.text);
            return note_flaw(p, &flaw);
        }
        if (rc)
            return rc;
    }
    return RW_OK;
}

static int parse_text(struct parser *p, struct rw_str text)
{
    const struct rw_tree *tree;
    int64_t steps = DEFAULT_STEPS_MAX;
    text.p = rw_arena_cstr(&p->avro->arena, text);
    int rc = text.p ? rw_tree_parse(&p->avro->arena, text, RW_TREE_WITH_COMMENTS, &tree, p->err)
                    : RW_E_NOMEM;
    if (rc || (rc = parse_type(p, tree, RW_STR_LIT(""), NULL, &p->avro->top)))
        return rc;
    if (p->uses.failed || p->types.failed)
        return RW_E_NOMEM;
    await_references(p, p->avro);
    const struct use *uses = (void *)p->uses.p;
    for (size_t i = 0; !rc && i < p->uses.n / sizeof(*uses); i++)
        rc = resolve_use(p, &uses[i]);
    struct rw_avro_type **types = (void *)p->types.p;
    for (size_t i = 0; !rc && i < p->types.n / sizeof(struct rw_avro_type *); i++)
        rc = types[i]->kind == RW_AVRO_UNION ? check_union(p, types[i])
                                             : check_defaults(p, types[i], &steps);
    return rc;
}

static void avro_free(void *parsed)
{
    struct rw_avro *avro = parsed;
    rw_map_deinit(&avro->named);
    rw_arena_deinit(&avro->arena);
    rw_free(avro);
}

static size_t avro_bytes(const void *parsed)
{
    const struct rw_avro *avro = parsed;
    return sizeof(*avro) + avro->arena.used + (size_t)(avro->arena.end - avro->arena.at) +
           avro->named.cap * sizeof(struct rw_map_slot);
}

static int avro_parse(struct rw_str text, const struct rw_parsed_reference *references,
                      size_t n_references, void **ret_parsed, struct rw_err *ret_err)
{
    struct rw_avro *avro = rw_zalloc(sizeof(*avro));
    if (!avro)
        return RW_E_NOMEM;
    struct parser p = {.avro = avro, .err = ret_err};
    avro->references = rw_arena_array(&avro->arena, n_references, sizeof(struct rw_avro *));
    for (; avro->references && avro->n_references < n_references; avro->n_references++)
        avro->references[avro->n_references] = references[avro->n_references].parsed;
    const int rc = avro->references ? parse_text(&p, text) : RW_E_NOMEM;
    rw_buf_deinit(&p.uses);
    rw_buf_deinit(&p.types);
    rw_buf_deinit(&p.waiting);
    rw_map_deinit(&p.seen);
    rw_map_deinit(&p.foreign);
    if (rc)
        avro_free(avro);
    else
        *ret_parsed = avro;
    return rc;
}

static const char *avro_flaw(const void *parsed)
{
    return ((const struct rw_avro *)parsed)->flaw;
}

static struct rw_record_name avro_record_name(const void *parsed, struct rw_slice path)
{
    const struct rw_avro_name name = rw_avro_name_of(((const struct rw_avro *)parsed)->top);
    (void)path;
    return (struct rw_record_name){name.space, name.name};
}

const struct rw_format rw_avro_format = {.parse = avro_parse,
                                         .free = avro_free,
                                         .bytes = avro_bytes,
                                         .print = rw_avro_print,
                                         .reads = rw_avro_reads,
                                         .to_json = rw_avro_to_json,
                                         .from_json = rw_avro_from_json,
                                         .record_name = avro_record_name,
                                         .flaw = avro_flaw};
