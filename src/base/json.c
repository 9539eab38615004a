/*
 * JSON writer. Invariant: after each call the buffer holds the beginning of a valid document,
 * closed by as many ends as `depth`.
 */
#include "base/json.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/assert.h"
#include "base/base64.h"
#include "base/json_text.h"
#include "base/utf8.h"

void rw_json_init(struct rw_json *j, struct rw_buf *out, unsigned indent)
{
    *j = (struct rw_json){.out = out, .indent = indent};
}

/* Most calls add one of these, so the usual case makes no further call. */
static inline void add_char(struct rw_buf *out, char c)
{
    if (!out->failed && out->cap - out->n > 1)
        out->p[out->n++] = (uint8_t)c;
    else
        rw_buf_add_u8(out, (uint8_t)c);
}

static inline void new_line(struct rw_json *j)
{
    if (!j->indent)
        return;
    add_char(j->out, '\n');
    for (unsigned i = 0; i < j->indent * j->depth; i++)
        add_char(j->out, ' ');
}

static uint64_t bit(const struct rw_json *j)
{
    return UINT64_C(1) << j->depth;
}

/* Everything that comes before a value: comma, line break, key. */
static void before_value(struct rw_json *j, const char *key)
{
    bool member = j->depth > 0 && !(j->arrays & bit(j));
    RW_ASSERT(member == (key != NULL));
    if (j->depth == 0)
        return;
    if (j->nonempty & bit(j))
        add_char(j->out, ',');
    j->nonempty |= bit(j);
    new_line(j);
    if (key) {
        rw_json_quote(j->out, key, strlen(key));
        add_char(j->out, ':');
        if (j->indent)
            add_char(j->out, ' ');
    }
}

static void open_container(struct rw_json *j, const char *key, char c, bool array)
{
    before_value(j, key);
    RW_ASSERT(j->depth < RW_JSON_DEPTH_MAX);
    add_char(j->out, c);
    j->depth++;
    j->nonempty &= ~bit(j);
    j->arrays = array ? j->arrays | bit(j) : j->arrays & ~bit(j);
}

void rw_json_object(struct rw_json *j, const char *key)
{
    open_container(j, key, '{', false);
}

void rw_json_array(struct rw_json *j, const char *key)
{
    open_container(j, key, '[', true);
}

void rw_json_end(struct rw_json *j)
{
    RW_ASSERT(j->depth > 0);
    bool array = (j->arrays & bit(j)) != 0, nonempty = (j->nonempty & bit(j)) != 0;
    j->depth--;
    if (nonempty)
        new_line(j);
    add_char(j->out, array ? ']' : '}');
}

struct rw_json rw_json_begin_object(struct rw_buf *out, unsigned indent)
{
    struct rw_json j = {.out = out, .indent = indent};
    rw_json_object(&j, NULL);
    return j;
}

struct rw_json rw_json_begin_array(struct rw_buf *out, unsigned indent)
{
    struct rw_json j = {.out = out, .indent = indent};
    rw_json_array(&j, NULL);
    return j;
}

void rw_json_finish(struct rw_json *j)
{
    rw_json_end(j);
    add_char(j->out, '\n');
}

void rw_json_null(struct rw_json *j, const char *key)
{
    before_value(j, key);
    rw_buf_add_str(j->out, "null");
}

void rw_json_bool(struct rw_json *j, const char *key, bool v)
{
    before_value(j, key);
    rw_buf_add_str(j->out, v ? "true" : "false");
}

void rw_json_int(struct rw_json *j, const char *key, int64_t v)
{
    before_value(j, key);
    rw_json_add_int(j->out, v);
}

void rw_json_uint(struct rw_json *j, const char *key, uint64_t v)
{
    before_value(j, key);
    rw_json_add_uint(j->out, v);
}

void rw_json_known(struct rw_json *j, const char *key, int64_t v)
{
    if (v < 0)
        rw_json_null(j, key);
    else
        rw_json_int(j, key, v);
}

void rw_json_ids(struct rw_json *j, const char *key, const int32_t *ids, int32_t n)
{
    rw_json_array(j, key);
    for (int32_t i = 0; i < n; i++)
        rw_json_int(j, NULL, ids[i]);
    rw_json_end(j);
}

void rw_json_double(struct rw_json *j, const char *key, double v)
{
    char text[32];
    if (!isfinite(v)) {
        rw_json_null(j, key);
        return;
    }
    before_value(j, key);
    for (int digits = 15; digits <= 17; digits++) {
        snprintf(text, sizeof(text), "%.*g", digits, v);
        if (strtod(text, NULL) == v)
            break;
    }
    rw_buf_add_str(j->out, text);
}

void rw_json_str(struct rw_json *j, const char *key, struct rw_str v)
{
    if (v.n < 0) {
        rw_json_null(j, key);
        return;
    }
    before_value(j, key);
    rw_json_quote(j->out, v.p, (size_t)v.n);
}

void rw_json_cstr(struct rw_json *j, const char *key, const char *v)
{
    rw_json_str(j, key, rw_str(v));
}

void rw_json_bytes(struct rw_json *j, const char *key, struct rw_slice v)
{
    if (!v.p) {
        rw_json_null(j, key);
    } else if (rw_utf8_valid(v.p, v.n)) {
        before_value(j, key);
        rw_json_quote(j->out, v.p, v.n);
    } else {
        before_value(j, key);
        rw_buf_add_str(j->out, "{\"base64\":\"");
        rw_base64_encode(RW_BASE64_STANDARD, v, j->out);
        rw_buf_add_str(j->out, "\"}");
    }
}
