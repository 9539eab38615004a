/* The parser stages, which make labels of what a line holds. */
#include "base/json_scan.h"
#include "base/units.h"
#include "logql/label_name.h"
#include "logql/pipeline.h"
#include "line/parse.h"
#include "line/text.h"
#include "line/mend.h"

/* first_second, with "_" for what a name may not have. Empty when it is too long. */
static struct rw_str join_name(struct rw_logql_pipeline *p, struct rw_str first,
                               struct rw_str second)
{
    int32_t n = first.n + 1 + second.n;
    char *name = n <= RW_LOGQL_NAME_BYTES_MAX && second.n ? rw_logql_allocate(p, (size_t)n) : NULL;
    if (!name)
        return RW_STR_LIT("");
    memcpy(name, first.p, (size_t)first.n);
    return rw_logql_extend_name(name, first.n, second);
}

static void add_legal_label(struct rw_logql_pipeline *p, struct rw_str name, struct rw_str value,
                            enum rw_search_origin origin)
{
    const struct rw_search_field *other = rw_logql_find_label(p, name);
    if (other && p->written.stream.p && other->value.p == p->written.stream.p &&
        other->origin == RW_SEARCH_METADATA)
        other = NULL; /* the wrapper's stream hides no field */
    if (other && other->origin <= RW_SEARCH_METADATA) {
        name = join_name(p, name, RW_STR_LIT("extracted"));
        other = rw_logql_find_label(p, name);
    }
    if (name.n && !(other && other->value.n && p->set_by[other - p->labels] == p->parser))
        rw_logql_set_label(p, name, value, origin);
}

void rw_logql_add_label(struct rw_logql_pipeline *p, struct rw_str name, struct rw_str value,
                        enum rw_search_origin origin)
{
    if (p->n_labels > RW_LOGQL_LABELS_MAX)
        return;
    name = join_name(p, RW_STR_LIT(""), name);
    if (!rw_logql_skip_label(p, name))
        add_legal_label(p, name, value, origin);
}

/* ---- JSON ---- */

struct rw_str rw_logql_json_text(struct rw_logql_pipeline *p, const struct rw_json_value *v)
{
    char *room =
        v->kind == RW_JSON_STRING && v->escapes ? rw_logql_allocate(p, (size_t)v->text.n) : NULL;
    if (room)
        return rw_text_between(room, room + rw_json_decode(v->text, (uint8_t *)room, NULL));
    return v->kind == RW_JSON_NULL ? RW_STR_LIT("") : v->text;
}

static void flatten(struct rw_logql_pipeline *p, struct rw_json_scan members, struct rw_str prefix,
                    bool unpack)
{
    struct rw_json_value key, v;
    while (p->n_labels <= RW_LOGQL_LABELS_MAX && rw_json_next_member(&members, &key, &v) == RW_OK) {
        struct rw_str name = join_name(p, prefix, rw_logql_json_text(p, &key));
        if (unpack && rw_str_is(name, "_entry"))
            p->line = rw_logql_json_text(p, &v);
        else if (v.kind == RW_JSON_OBJECT && name.n)
            flatten(p, rw_json_inside(&members, &v), name, false);
        else if (v.kind != RW_JSON_ARRAY)
            rw_logql_add_label(p, name, rw_logql_json_text(p, &v), RW_SEARCH_JSON);
    }
}

/* Moves *v to its member or element. */
static bool descend(struct rw_logql_pipeline *p, struct rw_json_scan *scan, struct rw_json_value *v,
                    struct rw_str step)
{
    struct rw_json_value key;
    int64_t index;
    if (v->kind == RW_JSON_OBJECT) {
        *scan = rw_json_inside(scan, v);
        while (rw_json_next_member(scan, &key, v) == RW_OK)
            if (rw_str_eq(rw_logql_json_text(p, &key), step))
                return true;
    } else if (v->kind == RW_JSON_ARRAY && rw_units_parse_int(step, &index) && index >= 0) {
        *scan = rw_json_inside(scan, v);
        while (rw_json_next_element(scan, v) == RW_OK)
            if (index-- == 0)
                return true;
    }
    return false;
}

struct rw_str rw_logql_json_part(struct rw_logql_pipeline *p, struct rw_str json, struct rw_str key,
                                 bool *ret_is_typed)
{
    struct rw_json_scan scan = rw_json_scan(json, NULL);
    struct rw_json_value v;
    bool found = rw_json_next(&scan, &v) == RW_OK && descend(p, &scan, &v, key);
    *ret_is_typed = found && v.kind != RW_JSON_STRING;
    return found ? rw_logql_json_text(p, &v) : RW_STR_LIT("");
}

static size_t find_path(struct rw_logql_pipeline *p, struct rw_json_scan members,
                        struct rw_str prefix, struct rw_str wanted, struct rw_str *keys)
{
    for (struct rw_json_value key, v; rw_json_next_member(&members, &key, &v) == RW_OK;) {
        keys[0] = rw_logql_json_text(p, &key);
        struct rw_str name = join_name(p, prefix, keys[0]);
        if (!name.n || name.n > wanted.n || memcmp(name.p, wanted.p, (size_t)name.n) != 0)
            continue;
        struct rw_str rest = {wanted.p + name.n, wanted.n - name.n};
        if (v.kind != RW_JSON_OBJECT && (!rest.n || rw_str_is(rest, "_extracted")))
            return 1;
        size_t n = v.kind == RW_JSON_OBJECT
                       ? find_path(p, rw_json_inside(&members, &v), name, wanted, keys + 1)
                       : 0;
        if (n)
            return 1 + n;
    }
    return 0;
}

size_t rw_logql_json_path(struct rw_logql_pipeline *p, struct rw_str json, struct rw_str name,
                          struct rw_str ret_keys[RW_JSON_SCAN_DEPTH])
{
    struct rw_json_scan scan = rw_json_scan(json, NULL);
    struct rw_json_value v;
    if (rw_json_next(&scan, &v) || v.kind != RW_JSON_OBJECT)
        return 0;
    return find_path(p, rw_json_inside(&scan, &v), RW_STR_LIT(""), name, ret_keys);
}

/* a.b[0]["c d"] */
static struct rw_str follow_path(struct rw_logql_pipeline *p, struct rw_json_scan scan,
                                 struct rw_json_value v, const char *path)
{
    while (*(path += strspn(path, ".[]"))) {
        bool quoted = *path == '"';
        struct rw_str step = {path + quoted,
                              (int32_t)strcspn(path + quoted, quoted ? "\"" : ".[]")};
        if (!descend(p, &scan, &v, step))
            return RW_STR_LIT("");
        path = step.p + step.n + (step.p[step.n] == '"');
    }
    return rw_logql_json_text(p, &v);
}

/* The members before the place where a line was cut off count, beside the error. */
static bool read_mended(struct rw_logql_pipeline *p, struct rw_json_scan *scan,
                        struct rw_json_value *ret_whole)
{
    struct rw_line_mended mended;
    if (!rw_line_mend_json(p->line, &p->arena, &mended))
        return false;
    if (mended.is_cut)
        rw_logql_set_error(p, "JSONParserErr", "the line is not a whole JSON object");
    *scan = rw_json_scan(mended.json, NULL);
    return rw_json_next(scan, ret_whole) == RW_OK;
}

static void add_members(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage,
                        struct rw_json_scan scan, struct rw_json_value whole)
{
    if (!stage->items)
        flatten(p, rw_json_inside(&scan, &whole), RW_STR_LIT(""), stage->kind == RW_LOGQL_UNPACK);
    for (const struct rw_logql_item *item = stage->items; item; item = item->next)
        rw_logql_add_label(p, item->name, follow_path(p, scan, whole, item->text.p),
                           RW_SEARCH_JSON);
}

/* False: the fast path does not apply, and nothing was added. */
static bool add_picks(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage,
                      struct rw_logql_picker *picker, struct rw_str json)
{
    if (!p->projection || stage->kind != RW_LOGQL_JSON || stage->items)
        return false;
    const struct rw_logql_picks *picks = rw_logql_pick(picker, p->projection, json);
    if (!picks)
        return false;
    p->n_skipped += picks->n_skipped;
    for (const struct rw_logql_pick *pick = picks->at; pick < picks->at + picks->n; pick++) {
        const struct rw_json_value v = {RW_JSON_STRING, pick->escapes, pick->text};
        if (!pick->is_array)
            add_legal_label(p, pick->name, rw_logql_json_text(p, &v), RW_SEARCH_JSON);
    }
    return true;
}

/* False: it is none, and nothing was added. */
static bool add_object(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage,
                       struct rw_logql_picker *picker, struct rw_str json)
{
    if (json.n <= 0 || json.p[0] != '{')
        return false;
    if (add_picks(p, stage, picker, json))
        return true;
    struct rw_json_scan scan = rw_json_scan(json, NULL);
    struct rw_json_value whole;
    if (rw_json_next(&scan, &whole))
        return false;
    add_members(p, stage, scan, whole);
    return true;
}

/* No stage has changed the line, and the query does not ask for it as it is stored. */
static bool may_look_inside(const struct rw_logql_pipeline *p)
{
    return p->wrappers && p->line.p == p->written.text.p;
}

/* Filters see the header of a syslog line, but a parser that fails on it reads what follows. */
static bool add_object_behind_head(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage)
{
    struct rw_str text = RW_STR_NULL;
    if (!may_look_inside(p) || p->line.n < 2 || !memchr(p->line.p + 1, '{', (size_t)p->line.n - 1))
        return false;
    if (rw_line_behind_head(p->line, &p->pairs, &text))
        p->failure = "out of memory";
    return add_object(p, stage, &p->line_picker, rw_logql_copy(p, text));
}

static bool add_line(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage)
{
    if (add_picks(p, stage, &p->line_picker, p->line))
        return true;
    struct rw_json_scan scan = rw_json_scan(p->line, NULL);
    struct rw_json_value whole;
    if ((rw_json_next(&scan, &whole) != RW_OK && !read_mended(p, &scan, &whole)) ||
        (whole.kind != RW_JSON_OBJECT && (whole.kind != RW_JSON_ARRAY || !stage->items)))
        return false;
    add_members(p, stage, scan, whole);
    return true;
}

/* Whether the member of this name, or one inside it, could become this label. */
static bool may_become(struct rw_str member, struct rw_str label)
{
    if (member.n > 0 && rw_text_is_digit(member.p[0]))
        return true;
    if (label.n < member.n)
        return false;
    for (int32_t i = 0; i < member.n; i++)
        if (label.p[i] != member.p[i] && label.p[i] != '_')
            return false;
    return true;
}

/* Most queries read nothing of the wrapper, which then need not be parsed again. */
static bool skip_wrapper(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage)
{
    enum { MEMBER_BYTES_MIN = sizeof("\"\":0,") - 1 };
    const struct rw_line_field *members = p->written.members;
    size_t labels_max = 0;
    if (!p->projection || stage->kind != RW_LOGQL_JSON || stage->items || !members)
        return false;
    for (const struct rw_line_field *f = members; f < members + p->written.n_members; f++) {
        for (size_t i = 0; i < p->projection->n; i++)
            if (may_become(f->name, p->projection->names[i]))
                return false;
        labels_max +=
            f->value.kind == RW_LINE_NESTED ? (size_t)f->value.text.n / MEMBER_BYTES_MIN : 1;
    }
    if (labels_max > RW_LOGQL_LABELS_MAX / 2) /* the estimate could cause a second run */
        return false;
    p->n_skipped += labels_max;
    return true;
}

/* A wrapper's members come first, for `| json | line_format "{{.log}}"`. */
static void extract_json(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage)
{
    const bool is_wrapped =
        may_look_inside(p) &&
        (skip_wrapper(p, stage) || add_object(p, stage, &p->wrapper_picker, p->written.json));
    if (!add_line(p, stage) && !add_object_behind_head(p, stage) && !is_wrapped)
        rw_logql_set_error(p, "JSONParserErr", "the line is not a JSON object");
    if (may_look_inside(p))
        add_object(p, stage, &p->wrapper_picker, p->written.kept);
}

/* ---- the others ---- */

static void extract_logfmt(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage)
{
    const struct rw_str line = may_look_inside(p) && p->written.kept.p ? p->written.kept : p->line;
    /* Grafana asks for `| json | logfmt` when it does not know which it is. */
    if (line.n && line.p[0] == '{' && !stage->strict)
        return;
    rw_line_record_clear(&p->pairs);
    if (rw_line_parse_logfmt(line, stage->strict ? RW_LINE_LOGFMT_KEYS : RW_LINE_LOGFMT_PAIRS,
                             &p->pairs, NULL))
        rw_logql_set_error(p, "LogfmtParserErr", "the line is not logfmt");
    for (size_t i = 0; i < p->pairs.n; i++) {
        const struct rw_line_field *f = &p->pairs.fields[i];
        /* A later logfmt stage reuses the memory of the pairs. */
        struct rw_str value = rw_logql_copy(p, f->value.text);
        if (!stage->items)
            rw_logql_add_label(p, f->name, value, RW_SEARCH_LOGFMT);
        for (const struct rw_logql_item *item = stage->items; item; item = item->next)
            if (rw_str_eq(item->text, f->name))
                rw_logql_add_label(p, item->name, value, RW_SEARCH_LOGFMT);
    }
}

static void extract_groups(struct rw_logql_pipeline *p, size_t regex)
{
    const char *name;
    size_t from, to;
    if (!rw_logql_captures(p, regex, p->line))
        return;
    for (size_t i = 0; (name = rw_regex_group(p->regexes[regex], i, &from, &to)); i++)
        if (from < to)
            rw_logql_add_label(p, rw_str(name), rw_text_between(p->line.p + from, p->line.p + to),
                               RW_SEARCH_ADDED);
}

void rw_logql_extract(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage)
{
    p->parser++;
    if (stage->kind == RW_LOGQL_LOGFMT)
        extract_logfmt(p, stage);
    else if (stage->kind == RW_LOGQL_REGEXP)
        extract_groups(p, stage->regex);
    else
        extract_json(p, stage);
}
