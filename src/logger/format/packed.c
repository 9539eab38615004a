/*
 * Records of rollway_log_packed(), whose message and keys are not known to any call site. They all
 * come from one site with one text; only a formatter takes that apart. The text may be foreign, or
 * cut anywhere.
 */
#include <stdlib.h>
#include "logger/format/view.h"

struct strings {
    const char *p, *end;
};

/* False: the text ends before the string's NUL; *ret_n is then what there is of it. */
static bool next_string(struct strings *s, const char **ret_p, size_t *ret_n)
{
    const size_t left = (size_t)(s->end - s->p);
    *ret_p = s->p;
    *ret_n = strnlen(s->p, left);
    s->p += *ret_n < left ? *ret_n + 1 : left;
    return *ret_n < left;
}

static bool take_origin(struct strings *s, struct rw_lg_view *v)
{
    const char *logger, *file, *line, *function;
    size_t logger_n, n;
    if (!next_string(s, &logger, &logger_n) || !next_string(s, &file, &n) ||
        !next_string(s, &line, &n) || !next_string(s, &function, &n))
        return false;
    v->logger = logger;
    v->logger_n = logger_n;
    v->file = file;
    v->line = (uint32_t)strtoul(line, NULL, 10);
    v->function = function;
    return true;
}

static bool take_field(struct strings *s, struct rw_lg_view *v)
{
    struct rw_lg_field field = {.value.type = ROLLWAY_T_TEXT_};
    const char *p;
    size_t n;
    if (!next_string(s, &field.key, &field.key_n))
        return false;
    const bool is_whole = next_string(s, &p, &n);
    if (n == 0)
        return false;
    if (p[0] == 'l') {
        v->is_line = true;
        return is_whole;
    }
    field.value.p = p + 1;
    field.value.n = n - 1;
    if (is_whole && n > 1 && p[0] == 'j') { /* half of it would be no JSON */
        field.value.type = RW_LG_T_JSON;
        if (strcmp(p + 1, "null") == 0)
            field.value = (struct rw_lg_value){.type = ROLLWAY_T_TEXT_};
    }
    v->fields[v->n_fields++] = field;
    return is_whole;
}

bool rw_lg_view_unpack(struct rw_lg_view *v)
{
    const struct rw_lg_value text = v->fields[--v->n_fields].value;
    v->known = NULL;
    v->is_line = false;
    if (!text.p)
        return false;
    struct strings s = {text.p, text.p + text.n};
    bool is_whole = take_origin(&s, v) && next_string(&s, &v->message, &v->message_n);
    for (unsigned i = 0; is_whole && s.p < s.end; i++)
        is_whole = i < RW_LG_PACKED_FIELDS && take_field(&s, v);
    return is_whole;
}
