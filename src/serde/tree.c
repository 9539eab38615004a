/* See tree.h. The scanner reads strings, numbers and words; brackets are counted here. */
#include "serde/tree.h"

#include <stdlib.h>
#include "base/text.h"
#include "base/utf8.h"
#include "serde/number.h"
#include "serde/schema.h"
#include "serde/write.h"

struct parser {
    struct rw_arena *arena;
    struct rw_json_scan scan;
    enum rw_tree_dialect dialect;
    struct rw_buf open; /* the items of all objects and arrays that have not ended */
};

static bool skip_comment(struct rw_json_scan *s)
{
    if (s->end - s->at < 2 || s->at[0] != '/' || !rw_text_is_among(s->at[1], "/*"))
        return false;
    const char *closer = s->at[1] == '/' ? "\n" : "*/";
    const char *end = memmem(s->at + 2, (size_t)(s->end - s->at - 2), closer, strlen(closer));
    s->at = end ? end + strlen(closer) : s->end;
    return true;
}

static char peek_past_blanks(struct parser *p)
{
    struct rw_json_scan *s = &p->scan;
    do {
        while (s->at < s->end && *s->at <= ' ' && rw_text_is_among(*s->at, " \t\r\n"))
            s->at++;
    } while (p->dialect == RW_TREE_WITH_COMMENTS && skip_comment(s));
    return (char)(s->at < s->end ? *s->at : 0);
}

static inline char peek(struct parser *p)
{
    const char *at = p->scan.at;
    if (at == p->scan.end || *at <= ' ' || *at == '/')
        return peek_past_blanks(p);
    return *at;
}

static inline bool skip(struct parser *p, char c)
{
    const bool is_there = peek(p) == c;
    p->scan.at += is_there;
    return is_there;
}

static int parse_scalar(struct parser *p, struct rw_tree *t)
{
    struct rw_json_value v;
    const int rc = rw_json_next(&p->scan, &v);
    if (rc)
        return rc;
    t->kind = v.kind;
    t->text = v.text;
    if (v.escapes) {
        uint8_t *plain = rw_arena_alloc(p->arena, (size_t)v.text.n);
        if (!plain)
            return RW_E_NOMEM;
        t->text = (struct rw_str){(char *)plain, (int32_t)rw_json_decode(v.text, plain, NULL)};
    }
    return RW_OK;
}

static int parse_name(struct parser *p, struct rw_tree *member)
{
    if (peek(p) != '"')
        return rw_json_wrong(&p->scan, "a name in double quotes was expected");
    const int rc = parse_scalar(p, member);
    member->name = member->text;
    return rc || skip(p, ':') ? rc : rw_json_wrong(&p->scan, "a colon was expected");
}

static int by_name_and_place(const void *a, const void *b)
{
    const struct rw_tree *x = *(const struct rw_tree *const *)a;
    const struct rw_tree *y = *(const struct rw_tree *const *)b;
    const int order = rw_text_compare(x->name, y->name);
    return order ? order : (x > y) - (x < y);
}

static void sort_members(struct rw_tree *t)
{
    for (uint32_t i = 0; i < t->n; i++)
        t->by_name[i] = &t->items[i];
    qsort(t->by_name, t->n, sizeof(const struct rw_tree *), by_name_and_place);
}

static int index_members(struct parser *p, struct rw_tree *t)
{
    t->by_name = rw_arena_alloc(p->arena, t->n * sizeof(const struct rw_tree *));
    if (!t->by_name)
        return RW_E_NOMEM;
    sort_members(t);
    bool has_repeats = false;
    for (uint32_t i = t->n - 1; i > 0; i--)
        if (rw_str_eq(t->by_name[i - 1]->name, t->by_name[i]->name)) {
            t->items[t->by_name[i - 1] - t->items] = *t->by_name[i];
            t->items[t->by_name[i] - t->items].name = RW_STR_NULL;
            has_repeats = true;
        }
    if (has_repeats) {
        uint32_t kept = 0;
        for (uint32_t i = 0; i < t->n; i++)
            if (t->items[i].name.n >= 0)
                t->items[kept++] = t->items[i];
        t->n = kept;
        sort_members(t);
    }
    return RW_OK;
}

static int take_items(struct parser *p, size_t from, struct rw_tree *t)
{
    const size_t size = p->open.n - from;
    t->items = p->open.failed ? NULL : rw_arena_alloc(p->arena, size);
    if (!t->items)
        return RW_E_NOMEM;
    memcpy(t->items, p->open.p + from, size);
    t->n = (uint32_t)(size / sizeof(*t));
    p->open.n = from;
    return t->kind == RW_JSON_OBJECT ? index_members(p, t) : RW_OK;
}

static int parse_value(struct parser *p, unsigned depth, struct rw_tree *t)
{
    const bool is_object = skip(p, '{');
    if (!is_object && !skip(p, '['))
        return parse_scalar(p, t);
    if (depth == RW_SCHEMA_DEPTH_MAX)
        return rw_json_wrong(&p->scan, "it is nested more than 256 levels deep");
    const char closer = is_object ? '}' : ']';
    const size_t from = p->open.n;
    t->kind = is_object ? RW_JSON_OBJECT : RW_JSON_ARRAY;
    t->text = RW_STR_NULL;
    if (skip(p, closer))
        return RW_OK;
    do {
        struct rw_tree item = {.name = RW_STR_NULL};
        int rc = is_object ? parse_name(p, &item) : RW_OK;
        if (rc || (rc = parse_value(p, depth + 1, &item)))
            return rc;
        rw_write(&p->open, &item, sizeof(item));
    } while (skip(p, ','));
    if (!skip(p, closer))
        return rw_json_wrong(&p->scan,
                             is_object ? "a comma or } was expected" : "a comma or ] was expected");
    return take_items(p, from, t);
}

int rw_tree_parse(struct rw_arena *arena, struct rw_str text, enum rw_tree_dialect dialect,
                  const struct rw_tree **ret_tree, struct rw_err *ret_err)
{
    struct rw_err why = {0};
    if (text.n <= 0)
        return rw_err_set(ret_err, RW_E_INVAL, "it is empty, and so not JSON");
    const size_t valid = rw_utf8_prefix(text.p, (size_t)text.n);
    if (valid < (size_t)text.n)
        return rw_err_set(ret_err, RW_E_INVAL, "it is not JSON: byte %zu is not UTF-8", valid + 1);
    struct parser p = {.arena = arena, .scan = rw_json_scan(text, &why), .dialect = dialect};
    struct rw_tree *t = rw_arena_zalloc(arena, sizeof(*t));
    int rc = t ? parse_value(&p, 0, t) : RW_E_NOMEM;
    rw_buf_deinit(&p.open);
    (void)peek(&p);
    if (rc || (rc = rw_json_end_of_text(&p.scan)))
        return rc == RW_E_NOMEM
                   ? rw_err_set(ret_err, rc, "out of memory")
                   : rw_err_set(ret_err, rc, "it cannot be read as JSON: %s", why.text);
    t->name = RW_STR_NULL;
    *ret_tree = t;
    return RW_OK;
}

const struct rw_tree *rw_tree_find(const struct rw_tree *object, struct rw_str name)
{
    uint32_t low = 0, high = rw_tree_is(object, RW_JSON_OBJECT) ? object->n : 0;
    while (low < high) {
        const uint32_t middle = (low + high) / 2;
        const int order = rw_text_compare(name, object->by_name[middle]->name);
        if (order == 0)
            return object->by_name[middle];
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return NULL;
}

struct rw_str rw_tree_string(const struct rw_tree *object, const char *name)
{
    const struct rw_tree *t = rw_tree_get(object, name);
    return rw_tree_is(t, RW_JSON_STRING) ? t->text : RW_STR_NULL;
}

const char *rw_tree_kind_text(const struct rw_tree *t)
{
    static const char *const texts[] = {
        [RW_JSON_NULL] = "null",        [RW_JSON_BOOL] = "a boolean",
        [RW_JSON_NUMBER] = "a number",  [RW_JSON_STRING] = "a string",
        [RW_JSON_OBJECT] = "an object", [RW_JSON_ARRAY] = "an array"};
    return texts[t->kind];
}

void rw_tree_print(const struct rw_tree *t, bool sorted, struct rw_buf *out)
{
    const bool is_object = t->kind == RW_JSON_OBJECT;
    if (t->kind == RW_JSON_STRING) {
        rw_json_add_string(out, t->text.p, (size_t)t->text.n);
    } else if (!is_object && t->kind != RW_JSON_ARRAY) {
        rw_write(out, t->text.p, (size_t)t->text.n);
    } else {
        rw_write_char(out, is_object ? '{' : '[');
        for (uint32_t i = 0; i < t->n; i++) {
            const struct rw_tree *item = is_object && sorted ? t->by_name[i] : &t->items[i];
            if (i)
                rw_write_char(out, ',');
            if (is_object) {
                rw_json_add_string(out, item->name.p, (size_t)item->name.n);
                rw_write_char(out, ':');
            }
            rw_tree_print(item, sorted, out);
        }
        rw_write_char(out, is_object ? '}' : ']');
    }
}

int rw_tree_compare(const struct rw_tree *a, const struct rw_tree *b)
{
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    if (a->kind == RW_JSON_NUMBER)
        return rw_number_compare(a->text, b->text);
    int order = a->n != b->n ? (a->n < b->n ? -1 : 1) : rw_text_compare(a->text, b->text);
    for (uint32_t i = 0; !order && i < a->n; i++) {
        const struct rw_tree *x = a->by_name ? a->by_name[i] : &a->items[i];
        const struct rw_tree *y = b->by_name ? b->by_name[i] : &b->items[i];
        order = rw_text_compare(x->name, y->name);
        if (!order)
            order = rw_tree_compare(x, y);
    }
    return order;
}

int rw_tree_order(const void *a, const void *b)
{
    return rw_tree_compare(*(const struct rw_tree *const *)a, *(const struct rw_tree *const *)b);
}
