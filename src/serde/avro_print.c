/*
 * Prints a schema as Apache Avro's Java library does, which is what its serializers look up: known
 * members in a fixed order, other properties in theirs, a type defined where it is first used, and
 * no namespace that goes without saying. Types of references are only named.
 */
#include "serde/avro.h"

#include <math.h>
#include <stdlib.h>
#include <strings.h>
#include "base/mem.h"
#include "base/text.h"
#include "serde/number.h"

struct printer {
    const struct rw_avro *avro;
    struct rw_buf *out;
    bool sorted, is_too_deep;
    bool *is_defined; /* by a named type's number */
};

static const char *const type_words[] = {"type",    "name",    "namespace", "doc",
                                         "aliases", "fields",  "items",     "values",
                                         "size",    "symbols", NULL};
static const char *const field_words[] = {"name",  "type",    "doc", "default",
                                          "order", "aliases", NULL};

static void print_text(struct printer *p, const char *before, struct rw_str text)
{
    if (text.n < 0)
        return;
    rw_buf_add_str(p->out, before);
    rw_json_add_string(p->out, text.p, (size_t)text.n);
}

static void print_name(struct printer *p, struct rw_avro_name name, struct rw_str space,
                       bool is_alias)
{
    bool is_short = rw_str_eq(name.space, space);
    for (int kind = 0; kind <= RW_AVRO_FIXED; kind++)
        is_short &= !rw_str_is(name.name, rw_avro_kind_names[kind]) || space.n == 0;
    if (!is_short && (name.space.n || is_alias)) {
        rw_json_add_string(p->out, name.space.p, (size_t)name.space.n);
        const size_t joint = p->out->n;
        rw_json_add_string(p->out, name.name.p, (size_t)name.name.n);
        if (p->out->failed)
            return;
        /* "space""name" becomes "space.name". */
        p->out->p[joint - 1] = '.';
        memmove(p->out->p + joint, p->out->p + joint + 1, --p->out->n - joint);
    } else {
        print_text(p, "", name.name);
    }
}

static int by_full_name(const void *a, const void *b)
{
    const struct rw_avro_name *x = a, *y = b;
    const int order = rw_text_compare(x->space, y->space);
    return order ? order : rw_text_compare(x->name, y->name);
}

static void print_aliases(struct printer *p, const struct rw_tree *source, struct rw_str space)
{
    const struct rw_tree *aliases = rw_tree_get(source, "aliases");
    if (!aliases || aliases->n == 0)
        return;
    struct rw_avro_name *names = rw_alloc_array(aliases->n, sizeof(*names));
    if (!names) {
        p->out->failed = true;
        return;
    }
    for (uint32_t i = 0; i < aliases->n; i++)
        names[i] = rw_avro_name_in(space, aliases->items[i].text);
    if (p->sorted)
        qsort(names, aliases->n, sizeof(*names), by_full_name);
    for (uint32_t i = 0; i < aliases->n; i++) {
        rw_buf_add_str(p->out, i ? "," : ",\"aliases\":[");
        print_name(p, names[i], space, true);
    }
    rw_write_char(p->out, ']');
    rw_free(names);
}

static void print_properties(struct printer *p, const struct rw_tree *source,
                             const char *const *words, bool is_enum)
{
    for (uint32_t i = 0; source && i < source->n; i++) {
        const struct rw_tree *property = p->sorted ? source->by_name[i] : &source->items[i];
        bool is_word = is_enum && rw_str_is(property->name, "default");
        for (const char *const *word = words; *word; word++)
            is_word |= rw_str_is(property->name, *word);
        if (is_word)
            continue;
        print_text(p, ",", property->name);
        rw_write_char(p->out, ':');
        rw_tree_print(property, p->sorted, p->out);
    }
}

static bool has_fraction_or_exponent(const void *text, size_t n)
{
    return memchr(text, '.', n) || memchr(text, 'e', n) || memchr(text, 'E', n);
}

/* Libraries spell 1.50 and 1e3 anew before they send them. */
static void print_default(struct printer *p, const struct rw_tree *value)
{
    rw_buf_add_str(p->out, ",\"default\":");
    const size_t from = p->out->n;
    if (value->kind != RW_JSON_NUMBER ||
        !has_fraction_or_exponent(value->text.p, (size_t)value->text.n) ||
        !isfinite(rw_number_to_double(value->text))) {
        rw_tree_print(value, p->sorted, p->out);
        return;
    }
    rw_write_double(p->out, rw_number_to_double(value->text));
    if (!p->out->failed && !has_fraction_or_exponent(p->out->p + from, p->out->n - from))
        rw_buf_add_str(p->out, ".0");
}

static void print_type(struct printer *p, const struct rw_avro_type *t, struct rw_str space,
                       unsigned depth);

static void print_field(struct printer *p, const struct rw_avro_member *field, struct rw_str space,
                        unsigned depth)
{
    const struct rw_str order = rw_tree_string(field->source, "order");
    print_text(p, "{\"name\":", field->name);
    rw_buf_add_str(p->out, ",\"type\":");
    print_type(p, field->type, space, depth);
    print_text(p, ",\"doc\":", rw_tree_string(field->source, "doc"));
    if (field->fallback)
        print_default(p, field->fallback);
    if (order.n != 9 || strncasecmp(order.p, "ascending", 9) != 0)
        print_text(p, ",\"order\":", order);
    print_aliases(p, field->source, RW_STR_LIT(""));
    print_properties(p, field->source, field_words, false);
    rw_write_char(p->out, '}');
}

static void print_definition(struct printer *p, const struct rw_avro_type *t, struct rw_str space,
                             unsigned depth)
{
    print_text(p, "{\"type\":", rw_tree_string(t->source, "type"));
    print_text(p, ",\"name\":", t->name.name);
    if (!rw_str_eq(t->name.space, space))
        print_text(p, ",\"namespace\":", t->name.space);
    print_text(p, ",\"doc\":", rw_tree_string(t->source, "doc"));
    if (t->kind == RW_AVRO_FIXED) {
        rw_buf_printf(p->out, ",\"size\":%u", t->size);
    } else if (t->kind == RW_AVRO_ENUM) {
        rw_buf_add_str(p->out, ",\"symbols\":");
        rw_tree_print(rw_tree_get(t->source, "symbols"), false, p->out);
        print_text(p, ",\"default\":", rw_tree_string(t->source, "default"));
    } else {
        rw_buf_add_str(p->out, ",\"fields\":[");
        for (uint32_t i = 0; i < t->n; i++) {
            rw_buf_add_str(p->out, i ? "," : "");
            print_field(p, &t->members[i], t->name.space, depth + 3);
        }
        rw_write_char(p->out, ']');
    }
    print_properties(p, t->source, type_words, t->kind == RW_AVRO_ENUM);
    print_aliases(p, t->source, t->name.space);
    rw_write_char(p->out, '}');
}

static void print_unnamed(struct printer *p, const struct rw_avro_type *t, struct rw_str space,
                          unsigned depth)
{
    const size_t from = p->out->n;
    const struct rw_str name = rw_str(rw_avro_kind_names[t->kind]);
    print_text(p, "{\"type\":", name);
    const size_t bare = p->out->n;
    if (t->n) {
        rw_buf_add_str(p->out, t->kind == RW_AVRO_ARRAY ? ",\"items\":" : ",\"values\":");
        print_type(p, t->members[0].type, space, depth + 1);
    }
    print_properties(p, t->source, type_words, false);
    if (p->out->n > bare) {
        rw_write_char(p->out, '}');
    } else {
        p->out->n = from;
        print_text(p, "", name);
    }
}

static void print_type(struct printer *p, const struct rw_avro_type *t, struct rw_str space,
                       unsigned depth)
{
    if (depth > RW_SCHEMA_DEPTH_MAX) {
        p->is_too_deep = true;
    } else if (t->kind == RW_AVRO_UNION) {
        rw_write_char(p->out, '[');
        for (uint32_t i = 0; i < t->n; i++) {
            rw_buf_add_str(p->out, i ? "," : "");
            print_type(p, t->members[i].type, space, depth + 1);
        }
        rw_write_char(p->out, ']');
    } else if (t->kind < RW_AVRO_RECORD) {
        print_unnamed(p, t, space, depth);
    } else if (t->owner != p->avro || p->is_defined[t->number]) {
        print_name(p, t->name, space, false);
    } else {
        p->is_defined[t->number] = true;
        print_definition(p, t, space, depth);
    }
}

/* A definition that has moved to its first use may lie deeper than it did. */
static int check_depth(const struct printer *p, size_t from, struct rw_err *ret_err)
{
    struct rw_arena arena = {0};
    const struct rw_tree *tree;
    if (p->out->failed)
        return RW_E_NOMEM;
    const struct rw_str text = {(char *)p->out->p + from, (int32_t)(p->out->n - from)};
    const int rc =
        p->is_too_deep ? RW_E_INVAL : rw_tree_parse(&arena, text, RW_TREE_STRICT, &tree, NULL);
    rw_arena_deinit(&arena);
    return rc != RW_E_INVAL
               ? rc
               : rw_err_set(ret_err, rc, "its types are nested more than 256 levels deep");
}

int rw_avro_print(const void *parsed, enum rw_schema_spelling spelling, struct rw_buf *out,
                  struct rw_err *ret_err)
{
    const struct rw_avro *avro = parsed;
    const size_t from = out->n;
    struct printer p = {.avro = avro,
                        .out = out,
                        .sorted = spelling == RW_SCHEMA_NORMALIZED,
                        .is_defined = rw_zalloc(avro->n_named + 1)};
    if (!p.is_defined)
        return RW_E_NOMEM;
    print_type(&p, avro->top, RW_STR_LIT(""), 0);
    rw_free(p.is_defined);
    return check_depth(&p, from, ret_err);
}
