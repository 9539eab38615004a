/* Sets of labels as JSON text. */
#include "logql/labels.h"

#include <stdlib.h>
#include "base/json.h"
#include "line/text.h"

bool rw_logql_grouping_keeps(const struct rw_logql_grouping *grouping, struct rw_str name)
{
    const struct rw_logql_item *item = grouping->names;
    while (item && !rw_str_eq(item->name, name))
        item = item->next;
    return grouping->only == (item != NULL);
}

static int compare_names(const void *a, const void *b)
{
    return rw_text_compare(((const struct rw_search_field *)a)->name,
                           ((const struct rw_search_field *)b)->name);
}

void rw_logql_sort_labels(struct rw_search_field *labels, size_t n)
{
    if (n > 1)
        qsort(labels, n, sizeof(*labels), compare_names);
}

/* Metric queries call this for every line, so plain ASCII is copied in one step. */
static void put_quoted(struct rw_buf *out, char separator, struct rw_str text)
{
    if (!rw_buf_reserve(out, (size_t)text.n + 3))
        return;
    out->p[out->n++] = (uint8_t)separator;
    uint8_t *to = out->p + out->n;
    *to++ = '"';
    for (int32_t i = 0; i < text.n; i++) {
        const uint8_t c = (uint8_t)text.p[i];
        if (c < ' ' || c > '~' || c == '"' || c == '\\') {
            rw_json_quote(out, text.p, (size_t)text.n);
            return;
        }
        *to++ = c;
    }
    *to++ = '"';
    out->n = (size_t)(to - out->p);
}

void rw_logql_put_labels(struct rw_buf *out, const struct rw_search_field *labels, size_t n,
                         unsigned origins)
{
    const struct rw_search_field *last = NULL;
    for (const struct rw_search_field *f = labels; f < labels + n; f++) {
        if (f->value.n <= 0 || !(origins & 1u << f->origin) ||
            (last && rw_str_eq(last->name, f->name)))
            continue;
        put_quoted(out, last ? ',' : '{', f->name);
        put_quoted(out, ':', f->value);
        last = f;
    }
    if (!last)
        rw_buf_add_u8(out, '{');
    rw_buf_add_u8(out, '}');
}

struct rw_json_scan rw_logql_scan_labels(struct rw_str set)
{
    struct rw_json_scan scan = rw_json_scan(set, NULL);
    return rw_json_inside(&scan, &(struct rw_json_value){.kind = RW_JSON_OBJECT, .text = set});
}

static void put_comma(struct rw_buf *out)
{
    if (!out->failed && out->p[out->n - 1] != '{')
        rw_buf_add_u8(out, ',');
}

/* Both are escaped already. */
static void put_member(struct rw_buf *out, struct rw_str name, struct rw_str value)
{
    put_comma(out);
    rw_buf_printf(out, "\"%.*s\":\"%.*s\"", name.n, name.p, value.n, value.p);
}

void rw_logql_put_grouped(struct rw_buf *out, struct rw_str set,
                          const struct rw_logql_grouping *grouping)
{
    struct rw_json_scan scan = rw_logql_scan_labels(set);
    rw_buf_add_u8(out, '{');
    for (struct rw_json_value name, value; rw_json_next_member(&scan, &name, &value) == RW_OK;)
        if (rw_logql_grouping_keeps(grouping, name.text))
            put_member(out, name.text, value.text);
    rw_buf_add_u8(out, '}');
}

void rw_logql_put_value(struct rw_buf *out, struct rw_str set, struct rw_str name)
{
    struct rw_json_scan scan = rw_logql_scan_labels(set);
    for (struct rw_json_value key, v; rw_json_next_member(&scan, &key, &v) == RW_OK;)
        if (rw_str_eq(key.text, name) && rw_buf_reserve(out, (size_t)v.text.n))
            out->n += rw_json_decode(v.text, out->p + out->n, NULL);
}

static void put_members_beside(struct rw_buf *out, struct rw_str set, struct rw_str name,
                               bool before)
{
    struct rw_json_scan scan = rw_logql_scan_labels(set);
    for (struct rw_json_value key, v; rw_json_next_member(&scan, &key, &v) == RW_OK;) {
        int order = rw_text_compare(key.text, name);
        if (before ? order < 0 : order > 0)
            put_member(out, key.text, v.text);
    }
}

void rw_logql_put_changed(struct rw_buf *out, struct rw_str set, struct rw_str name,
                          struct rw_str value)
{
    rw_buf_add_u8(out, '{');
    put_members_beside(out, set, name, true);
    if (value.n) {
        put_comma(out);
        rw_json_quote(out, name.p, (size_t)name.n);
        rw_buf_add_u8(out, ':');
        rw_json_quote(out, value.p, (size_t)value.n);
    }
    put_members_beside(out, set, name, false);
    rw_buf_add_u8(out, '}');
}

void rw_logql_put_group(struct rw_buf *out, const struct rw_query *q, const struct rw_str *values)
{
    struct rw_search_field labels[RW_QUERY_NAMES_MAX];
    /* A stage, and _stream, give the whole set as one value. */
    if (q->n_by && (!q->by_labels || rw_str_is(q->by[0], "_stream"))) {
        rw_buf_add(out, values[0].p, (size_t)values[0].n);
        return;
    }
    for (size_t i = 0; i < q->n_by; i++)
        labels[i] = (struct rw_search_field){q->by[i], values[i], RW_SEARCH_LABEL};
    rw_logql_sort_labels(labels, q->n_by);
    rw_logql_put_labels(out, labels, q->n_by, ~0u);
}
