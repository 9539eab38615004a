/* See document.h. The tree is built from libyaml's events, since its own loader has no limits. */
#include "alert/document.h"

#include <yaml.h>
#include "base/encoding.h"
#include "line/text.h"

enum { DEPTH_MAX = 16, KEYS_MAX = 128, ANCHORS_MAX = 1000 };

struct reader {
    yaml_parser_t parser;
    yaml_event_t event;
    struct rw_arena *arena;
    struct rw_yaml anchors; /* a map; the newest comes first */
    struct rw_err err;
};

static int line_of(const struct reader *r)
{
    return (int)r->event.start_mark.line + 1;
}

static void refuse(struct reader *r, int line, const char *why)
{
    if (!r->err.code)
        rw_err_set(&r->err, RW_E_INVAL, "line %d: %s", line, why);
}

static void *allocate(struct reader *r, size_t size)
{
    void *p = rw_arena_zalloc(r->arena, size);
    if (!p)
        refuse(r, line_of(r), "the file is too large");
    return p;
}

static bool next_event(struct reader *r)
{
    const yaml_parser_t *p = &r->parser;
    yaml_event_delete(&r->event);
    if (r->err.code || yaml_parser_parse(&r->parser, &r->event))
        return !r->err.code;
    if (!p->problem)
        rw_err_set(&r->err, RW_E_NOMEM, "out of memory");
    else if (p->error == YAML_READER_ERROR)
        rw_err_set(&r->err, RW_E_INVAL, "invalid YAML: %s, at byte %zu", p->problem,
                   p->problem_offset);
    else
        rw_err_set(&r->err, RW_E_INVAL,
                   "line %zu: %s %s (indent with spaces, and put a query or template in 'quotes')",
                   p->problem_mark.line + 1, p->problem, p->context ? p->context : "here");
    return false;
}

const struct rw_yaml *rw_yaml_get(const struct rw_yaml *map, struct rw_str key)
{
    for (const struct rw_yaml_item *item = map->first; item; item = item->next)
        if (rw_str_eq(item->key, key))
            return item->value;
    return NULL;
}

static void add_item(struct reader *r, struct rw_yaml *to, struct rw_yaml_item item)
{
    if (to->kind == RW_YAML_MAP && to->n == KEYS_MAX)
        refuse(r, item.line, "a mapping has more than 128 keys");
    struct rw_yaml_item *copy = r->err.code ? NULL : allocate(r, sizeof(*copy));
    if (!copy)
        return;
    *copy = item;
    copy->next = NULL;
    *(to->last ? &to->last->next : &to->first) = copy;
    to->last = copy;
    to->n++;
}

static void merge_map(struct reader *r, struct rw_yaml *to, const struct rw_yaml *from)
{
    if (from->kind != RW_YAML_MAP)
        refuse(r, from->line, "<< takes mappings");
    for (const struct rw_yaml_item *item = from->first; item && !r->err.code; item = item->next)
        if (!rw_yaml_get(to, item->key))
            add_item(r, to, *item);
}

static void merge_maps(struct reader *r, struct rw_yaml *to, const struct rw_yaml *from)
{
    if (from->kind != RW_YAML_LIST || from->n > DEPTH_MAX)
        merge_map(r, to, from);
    else
        for (const struct rw_yaml_item *item = from->first; item; item = item->next)
            merge_map(r, to, item->value);
}

static const struct rw_yaml *read_node(struct reader *r, int depth);

static void read_map(struct reader *r, struct rw_yaml *map, int depth)
{
    const struct rw_yaml *merged = NULL;
    while (next_event(r) && r->event.type != YAML_MAPPING_END_EVENT) {
        const struct rw_yaml *key = read_node(r, depth + 1);
        const struct rw_yaml *value = key && next_event(r) ? read_node(r, depth + 1) : NULL;
        if (!value)
            return;
        if (key->kind != RW_YAML_TEXT)
            refuse(r, key->line, "a key is not a string: put a query or template in 'quotes'");
        else if (rw_yaml_get(map, key->text))
            rw_err_set(&r->err, RW_E_INVAL, "line %d: %.100s is a duplicate key", key->line,
                       key->text.p);
        else if (rw_str_is(key->text, "<<"))
            merged = value;
        else
            add_item(r, map, (struct rw_yaml_item){NULL, key->text, key->line, value});
    }
    if (merged)
        merge_maps(r, map, merged);
}

static void read_list(struct reader *r, struct rw_yaml *list, int depth)
{
    while (next_event(r) && r->event.type != YAML_SEQUENCE_END_EVENT) {
        const int line = line_of(r);
        add_item(r, list, (struct rw_yaml_item){.line = line, .value = read_node(r, depth + 1)});
    }
}

static void read_text(struct reader *r, struct rw_yaml *node)
{
    static const char *const nulls[] = {"~", "null", "Null", "NULL", NULL};
    const struct rw_slice bytes = {r->event.data.scalar.value, r->event.data.scalar.length};
    if (r->event.data.scalar.plain_implicit &&
        (bytes.n == 0 || rw_text_is_one_of(rw_text_of(bytes), nulls)))
        return;
    char *copy = allocate(r, bytes.n + 1);
    if (memchr(bytes.p, 0, bytes.n))
        refuse(r, node->line, "a string contains a NUL byte");
    node->kind = RW_YAML_TEXT;
    if (copy)
        node->text = (struct rw_str){memcpy(copy, bytes.p, bytes.n), (int32_t)bytes.n};
}

static void add_anchor(struct reader *r, struct rw_str name, const struct rw_yaml *node)
{
    struct rw_yaml_item *item = allocate(r, sizeof(*item));
    if (++r->anchors.n > ANCHORS_MAX)
        refuse(r, node->line, "there are more than 1000 anchors");
    if (!item)
        return;
    *item = (struct rw_yaml_item){r->anchors.first, name, node->line, node};
    r->anchors.first = item;
}

static const struct rw_yaml *follow_alias(struct reader *r)
{
    const struct rw_yaml *node =
        rw_yaml_get(&r->anchors, rw_str((const char *)r->event.data.alias.anchor));
    if (!node)
        refuse(r, line_of(r), "an *alias has no &anchor before it: put a query in 'quotes'");
    return node;
}

/* The one that begins with r->event. NULL after an error. */
static const struct rw_yaml *read_node(struct reader *r, int depth)
{
    const yaml_event_t *e = &r->event;
    if (e->type == YAML_ALIAS_EVENT)
        return follow_alias(r);
    if (depth > DEPTH_MAX)
        refuse(r, line_of(r), "it is nested too deeply");
    struct rw_yaml *node = r->err.code ? NULL : allocate(r, sizeof(*node));
    if (!node)
        return NULL;
    *node = (struct rw_yaml){.line = line_of(r), .text = RW_STR_LIT("")};
    const yaml_char_t *name = e->type == YAML_SCALAR_EVENT          ? e->data.scalar.anchor
                              : e->type == YAML_MAPPING_START_EVENT ? e->data.mapping_start.anchor
                                                                    : e->data.sequence_start.anchor;
    const struct rw_str anchor = rw_arena_str(r->arena, name ? (const char *)name : "");
    if (e->type == YAML_SCALAR_EVENT) {
        read_text(r, node);
    } else if (e->type == YAML_MAPPING_START_EVENT) {
        node->kind = RW_YAML_MAP;
        read_map(r, node, depth);
    } else {
        node->kind = RW_YAML_LIST;
        read_list(r, node, depth);
    }
    if (anchor.n > 0) /* only now, so that no node contains itself */
        add_anchor(r, anchor, node);
    return r->err.code ? NULL : node;
}

static void put_utf8(struct rw_slice bytes, struct rw_buf *out)
{
    const enum rw_encoding encoding = rw_encoding_of(bytes, true);
    if (encoding == RW_ENCODING_UTF16LE || encoding == RW_ENCODING_UTF16BE)
        (void)rw_utf16_to_utf8(encoding, bytes, true, out);
    else if (rw_looks_like_latin(bytes))
        rw_latin_to_utf8(bytes, out);
    else
        rw_buf_add(out, bytes.p, bytes.n);
}

int rw_yaml_read(struct rw_slice bytes, struct rw_arena *arena, struct rw_yaml *ret_list,
                 struct rw_err *ret_err)
{
    struct reader r = {.arena = arena};
    struct rw_yaml list = {.kind = RW_YAML_LIST};
    struct rw_buf text = {0};
    if (bytes.n > 0)
        put_utf8(bytes, &text);
    const char *start = rw_buf_cstr(&text);
    if (text.failed || !yaml_parser_initialize(&r.parser)) {
        rw_buf_deinit(&text);
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    }
    yaml_parser_set_input_string(&r.parser, (const unsigned char *)start, text.n);
    while (next_event(&r) && r.event.type != YAML_STREAM_END_EVENT)
        if (r.event.type == YAML_DOCUMENT_START_EVENT && next_event(&r))
            add_item(&r, &list, (struct rw_yaml_item){.value = read_node(&r, 0)});
    yaml_event_delete(&r.event);
    yaml_parser_delete(&r.parser);
    rw_buf_deinit(&text);
    if (r.err.code)
        *ret_err = r.err;
    else
        *ret_list = list;
    return r.err.code;
}
