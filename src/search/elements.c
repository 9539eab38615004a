/* Arrays stay text when a line is parsed, and are only read for a filter that asks. */
#include "search/elements.h"

#include "base/json_scan.h"
#include "line/text.h"
#include "base/list.h"

static bool visit_scalar(struct rw_elements *e, const struct rw_json_value *v)
{
    e->visited++;
    if (v->kind != RW_JSON_STRING || !v->escapes)
        return e->visit(e, v->text);
    char *room = rw_arena_alloc(&e->record->arena, (size_t)v->text.n);
    e->record->failed |= !room;
    return !room || e->visit(e, rw_text_decode(v->text, room));
}

/* `path` is empty or like ".a.b". */
static bool begins_with_member(struct rw_str path, struct rw_str name)
{
    return path.n > name.n && memcmp(path.p + 1, name.p, (size_t)name.n) == 0 &&
           (path.n == name.n + 1 || path.p[name.n + 1] == '.');
}

/* The scanner limits the depth. */
static bool descend(struct rw_elements *e, const struct rw_json_scan *outer,
                    const struct rw_json_value *v, struct rw_str path)
{
    if (v->kind != RW_JSON_ARRAY && v->kind != RW_JSON_OBJECT)
        return path.n == 0 && v->kind != RW_JSON_NULL && visit_scalar(e, v);
    struct rw_json_scan scan = rw_json_inside(outer, v);
    struct rw_json_value name, inner;
    while (v->kind == RW_JSON_ARRAY && rw_json_next_element(&scan, &inner) == RW_OK)
        if (descend(e, &scan, &inner, path))
            return true;
    while (v->kind == RW_JSON_OBJECT && rw_json_next_member(&scan, &name, &inner) == RW_OK)
        if (begins_with_member(path, name.text) &&
            descend(e, &scan, &inner, rw_text_between(path.p + 1 + name.text.n, path.p + path.n)))
            return true;
    return false;
}

static bool visit_array(struct rw_elements *e, struct rw_str text, struct rw_str path)
{
    if (text.n <= 0 || text.p[0] != '[')
        return false;
    struct rw_json_scan scan = rw_json_scan(text, NULL);
    struct rw_json_value array;
    return rw_json_next(&scan, &array) == RW_OK && rw_json_end_of_text(&scan) == RW_OK &&
           descend(e, &scan, &array, path);
}

void rw_elements_of_value(struct rw_elements *e, struct rw_str value)
{
    visit_array(e, value, RW_STR_LIT(""));
}

void rw_elements_of_path(struct rw_elements *e, struct rw_str name)
{
    const char *end = name.p + name.n;
    for (const char *dot = name.p; (dot = memchr(dot, '.', (size_t)(end - dot))); dot++)
        if (visit_array(e, rw_search_record_get(e->record, rw_text_between(name.p, dot)),
                        rw_text_between(dot, end)))
            return;
}

struct joined {
    struct rw_elements elements;
    struct rw_buf text;
};

static bool join_element(struct rw_elements *e, struct rw_str value)
{
    struct rw_buf *text = &RW_CONTAINER(e, struct joined, elements)->text;
    rw_buf_add_str(text, e->visited > 1 ? "," : "");
    rw_buf_add(text, value.p, (size_t)value.n);
    return false;
}

struct rw_str rw_elements_get(struct rw_search_record *r, struct rw_str name)
{
    struct rw_str value = rw_search_record_get(r, name);
    struct joined all = {.elements = {r, .visit = join_element}};
    if (value.p || name.n <= 0)
        return value;
    rw_elements_of_path(&all.elements, name);
    if (all.text.n) {
        value = rw_str(rw_arena_cstr(&r->arena, rw_text_of(rw_slice(all.text.p, all.text.n))));
        r->failed |= !value.p;
    }
    r->failed |= all.text.failed;
    rw_buf_deinit(&all.text);
    return value;
}
