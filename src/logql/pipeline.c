/* Filters, and the stages that change labels or the line. */
#include "logql/pipeline.h"

#include <math.h>
#include "base/mem.h"
#include "line/text.h"
#include "search/header_labels.h"

#define LINE_MEMORY_MAX (32u << 20)
#define DETAILS_LABEL   RW_STR_LIT("__error_details__")
#define ERROR_LABEL     RW_STR_LIT("__error__")

/* A series may add `level` and `severity_number` after the last stage. */
enum { SERIES_LABELS = 2 };

/* A placeholder for the value of detected_level, recognized by its address. */
static const char deferred_level[] = "deferred";

struct rw_logql_pipeline *rw_logql_pipeline_new(const struct rw_logql_selection *selection,
                                                const atomic_bool *stop)
{
    struct rw_logql_pipeline *p = rw_zalloc(sizeof(*p));
    if (!p)
        return NULL;
    p->selection = selection;
    p->wrappers = selection ? rw_logql_wrappers(selection) : 0;
    p->stop = stop;
    rw_arena_init(&p->arena, LINE_MEMORY_MAX);
    rw_line_record_init(&p->pairs);
    return p;
}

void rw_logql_pipeline_free(struct rw_logql_pipeline *p)
{
    if (!p)
        return;
    for (size_t i = 0; i < RW_LOGQL_REGEXES_MAX; i++)
        rw_regex_free(p->regexes[i]);
    for (size_t i = 0; i < RW_LOGQL_KEPT_REGEXES; i++) {
        rw_regex_free(p->kept[i].compiled);
        rw_buf_deinit(&p->kept[i].text);
    }
    rw_logql_picker_deinit(&p->line_picker);
    rw_logql_picker_deinit(&p->wrapper_picker);
    rw_zone_deinit(&p->zone);
    rw_line_record_deinit(&p->pairs);
    rw_arena_deinit(&p->arena);
    rw_free(p);
}

char *rw_logql_allocate(struct rw_logql_pipeline *p, size_t n)
{
    char *room = rw_arena_alloc(&p->arena, n + 1);
    if (!room)
        p->failure = "the pipeline needs more than 32 MiB for one line";
    return room;
}

struct rw_str rw_logql_copy(struct rw_logql_pipeline *p, struct rw_str text)
{
    char *copy = text.n > 0 ? rw_logql_allocate(p, (size_t)text.n) : NULL;
    return copy ? (struct rw_str){memcpy(copy, text.p, (size_t)text.n), text.n} : RW_STR_LIT("");
}

/* ---- labels ---- */

struct rw_search_field *rw_logql_find_label(struct rw_logql_pipeline *p, struct rw_str name)
{
    for (size_t i = 0; i < p->n_labels; i++)
        if (rw_str_eq(p->labels[i].name, name))
            return &p->labels[i];
    return NULL;
}

static struct rw_str detect_level(struct rw_logql_pipeline *p)
{
    return rw_str(rw_search_level_name(rw_search_record_level(p->record)));
}

struct rw_str rw_logql_label(struct rw_logql_pipeline *p, struct rw_str name)
{
    const struct rw_search_field *f = rw_logql_find_label(p, name);
    if (f && f->value.p == deferred_level && f->value.n)
        return detect_level(p);
    if (!f && p->severity_number.p && rw_str_is(name, "severity_number"))
        return p->severity_number;
    if (f || !rw_str_is(name, "level"))
        return f ? f->value : RW_STR_LIT("");
    const struct rw_str detected = rw_logql_label(p, RW_STR_LIT("detected_level"));
    return rw_str_is(detected, "unknown") ? RW_STR_LIT("") : detected; /* as in a selector */
}

void rw_logql_set_label(struct rw_logql_pipeline *p, struct rw_str name, struct rw_str value,
                        enum rw_search_origin origin)
{
    struct rw_search_field *f = rw_logql_find_label(p, name);
    if (!f && p->n_labels == RW_LOGQL_LABELS_MAX) {
        /* With __error__, the usual filter on that would hide the line. */
        name = RW_STR_LIT("__warning__");
        value = RW_STR_LIT("labels beyond 1024 are left out: tell the parser which ones you need");
        origin = RW_SEARCH_ADDED;
    }
    if (!f && p->n_labels <= RW_LOGQL_LABELS_MAX)
        f = &p->labels[p->n_labels++];
    if (!f)
        return;
    *f = (struct rw_search_field){name, value, origin};
    p->set_by[f - p->labels] = p->parser;
}

void rw_logql_set_error(struct rw_logql_pipeline *p, const char *error, const char *details)
{
    if (rw_logql_label(p, ERROR_LABEL).n)
        return;
    rw_logql_set_label(p, ERROR_LABEL, rw_str(error), RW_SEARCH_ADDED);
    rw_logql_set_label(p, DETAILS_LABEL, rw_str(details), RW_SEARCH_ADDED);
}

/* Null: there is none. */
static struct rw_str take_label(struct rw_logql_pipeline *p, struct rw_str name)
{
    const struct rw_str value = rw_logql_label(p, name);
    if (!value.n)
        return RW_STR_NULL;
    rw_logql_set_label(p, name, RW_STR_LIT(""), RW_SEARCH_ADDED);
    return value;
}

/* ---- filters ---- */

struct rw_regex *rw_logql_compile(struct rw_logql_pipeline *p, struct rw_str pattern,
                                  enum rw_regex_at at)
{
    struct rw_regex *regex = NULL;
    char why[RW_REGEX_WHY];
    const int rc = rw_regex_new(pattern.p, (size_t)pattern.n, at, &regex, why);
    if (rc)
        p->failure = rc == RW_E_NOMEM ? "out of memory" : "a function has a bad regular expression";
    else
        rw_regex_watch(regex, p->stop);
    return regex;
}

static bool run_regex(struct rw_logql_pipeline *p, size_t regex, struct rw_str text,
                      bool with_groups)
{
    enum rw_regex_at at = p->selection->is_whole[regex] ? RW_REGEX_WHOLE : RW_REGEX_ANYWHERE;
    struct rw_regex **compiled = &p->regexes[regex];
    if (!*compiled && !(*compiled = rw_logql_compile(p, p->selection->regexes[regex], at)))
        return false;
    const int rc = with_groups ? rw_regex_find(*compiled, text.p, (size_t)text.n, 0)
                               : rw_regex_test(*compiled, text.p, (size_t)text.n);
    if (rc < 0)
        p->failure = "a regular expression takes too many steps; make it simpler";
    return rc == 1;
}

bool rw_logql_matches(struct rw_logql_pipeline *p, size_t regex, struct rw_str text)
{
    return run_regex(p, regex, text, false);
}

bool rw_logql_captures(struct rw_logql_pipeline *p, size_t regex, struct rw_str text)
{
    return run_regex(p, regex, text, true);
}

/* A value that is no number passes with an error, as LogQL has it. */
static bool compares(struct rw_logql_pipeline *p, const struct rw_logql_condition *c,
                     struct rw_str text)
{
    if (!text.n)
        return false;
    double value = c->is_size ? rw_text_size(text) : rw_text_number(text);
    if (isnan(value))
        rw_logql_set_error(p, "LabelFilterErr",
                           "a compared label is not a number, duration or size");
    return isnan(value) || (c->order & (value < c->number   ? RW_LESS
                                        : value > c->number ? RW_GREATER
                                                            : RW_EQUAL));
}

bool rw_logql_asks_for_unknown_level(const struct rw_logql_condition *c)
{
    return !c->child && c->text.n > 0 && rw_str_is(c->name, "level") &&
           memmem(c->text.p, (size_t)c->text.n, "unknown", strlen("unknown"));
}

static bool passes(struct rw_logql_pipeline *p, const struct rw_logql_condition *c)
{
    struct rw_str text = c->name.n ? rw_logql_label(p, c->name) : p->line;
    if (text.n == 0 && rw_logql_asks_for_unknown_level(c))
        text = rw_logql_label(p, RW_STR_LIT("detected_level"));
    bool holds = c->test == RW_LOGQL_ALL;
    switch (c->test) {
    case RW_LOGQL_ALL:
    case RW_LOGQL_ANY:
        for (const struct rw_logql_condition *part = c->child;
             part && holds == (c->test == RW_LOGQL_ALL); part = part->next)
            holds = passes(p, part);
        break;
    case RW_LOGQL_EQUALS:
        holds = rw_str_eq(text, c->text);
        break;
    case RW_LOGQL_CONTAINS:
        holds = memmem(text.p, (size_t)text.n, c->text.p, (size_t)c->text.n) != NULL;
        break;
    case RW_LOGQL_MATCHES:
        holds = rw_logql_matches(p, c->regex, text);
        break;
    case RW_LOGQL_COMPARES:
        holds = compares(p, c, text);
        break;
    case RW_LOGQL_IP:
        holds = rw_logql_has_ip(text, &c->addresses);
        break;
    }
    return holds != c->negated;
}

/* ---- the other stages ---- */

static void choose_labels(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage)
{
    for (struct rw_search_field *f = p->labels; f < p->labels + p->n_labels; f++) {
        bool listed = stage->kind == RW_LOGQL_KEEP &&
                      (rw_str_eq(f->name, ERROR_LABEL) || rw_str_eq(f->name, DETAILS_LABEL));
        for (const struct rw_logql_item *item = stage->items; item && !listed; item = item->next)
            listed = rw_str_eq(item->name, f->name) && (!item->only || passes(p, item->only));
        if (listed == (stage->kind == RW_LOGQL_DROP))
            f->value.n = 0;
    }
}

static void decolorize(struct rw_logql_pipeline *p)
{
    char *plain = rw_logql_allocate(p, (size_t)p->line.n), *to = plain;
    if (!plain)
        return;
    for (const char *at = p->line.p, *end = at + p->line.n; at < end; at++) {
        if (*at != RW_TEXT_ESC || end - at < 3 || at[1] != '[')
            *to++ = *at;
        else
            for (at += 2; at + 1 < end && *at >= ' ' && *at < '@';)
                at++;
    }
    p->line = rw_text_between(plain, to);
}

/* What a template fails for, or what is to be renamed from a missing label, stays as it is. */
static void format_line(struct rw_logql_pipeline *p, struct rw_str template)
{
    const struct rw_str line = rw_logql_format(p, template);
    p->line = line.p ? line : p->line;
}

static void format_labels(struct rw_logql_pipeline *p, const struct rw_logql_item *item)
{
    for (; item; item = item->next) {
        const struct rw_str value =
            item->renames ? take_label(p, item->text) : rw_logql_format(p, item->text);
        if (value.p)
            rw_logql_set_label(p, item->name, value, RW_SEARCH_ADDED);
    }
}

static bool apply_stage(struct rw_logql_pipeline *p, const struct rw_logql_stage *stage)
{
    switch (stage->kind) {
    case RW_LOGQL_FILTER:
        return passes(p, stage->condition);
    case RW_LOGQL_JSON:
    case RW_LOGQL_LOGFMT:
    case RW_LOGQL_REGEXP:
    case RW_LOGQL_UNPACK:
        rw_logql_extract(p, stage);
        break;
    case RW_LOGQL_LINE_FORMAT:
        format_line(p, stage->text);
        break;
    case RW_LOGQL_LABEL_FORMAT:
        format_labels(p, stage->items);
        break;
    case RW_LOGQL_DROP:
    case RW_LOGQL_KEEP:
        choose_labels(p, stage);
        break;
    case RW_LOGQL_DECOLORIZE:
        decolorize(p);
        break;
    case RW_LOGQL_UNWRAP:
        p->value = (stage->is_size ? rw_text_size : rw_text_number)(rw_logql_label(p, stage->text));
        return isfinite(p->value);
    }
    return true;
}

/* Deriving the level or the service may parse the line, so it is done only on demand. */
static void load_record(struct rw_logql_pipeline *p, struct rw_search_record *r)
{
    const int32_t prefix = (int32_t)strlen(RW_SEARCH_HEADER_META);
    const struct rw_logql_projection *only = p->projection;
    p->record = r;
    const struct rw_str level =
        !only || only->reads_detected_level ? detect_level(p) : rw_str(deferred_level);
    const struct rw_search_fields labels =
        !only || only->has_service ? rw_search_record_labels(r) : rw_search_record_header_labels(r);
    struct rw_record_header h;
    rw_arena_reset(&p->arena);
    const unsigned wrappers =
        rw_logql_picker_look_ahead(&p->line_picker, r->line) ? 0 : p->wrappers;
    r->failed |= !rw_line_as_written(r->line, wrappers, &r->arena, &p->written);
    if (p->selection->line == RW_LOGQL_LINE_STORED) { /* it keeps the metadata `stream` */
        r->failed |=
            !rw_line_as_written(r->line, RW_WRAPPERS_OF_CONTAINERS, &r->arena, &p->written);
        p->written = (struct rw_line_written){r->line, p->written.stream, .json = RW_STR_NULL,
                                              .kept = RW_STR_NULL};
    }
    p->line = p->written.text;
    p->time_ns = rw_search_record_time_ns(r);
    p->severity_number =
        !only || only->has_severity_number ? rw_search_record_severity_number(r) : RW_STR_NULL;
    p->n_labels = p->n_skipped = 0;
    for (size_t i = 0; i < labels.n; i++)
        if (!rw_logql_skip_label(p, labels.at[i].name))
            rw_logql_set_label(p, labels.at[i].name, labels.at[i].value, RW_SEARCH_LABEL);
    for (struct rw_slice rest = r->raw.headers; rest.n && rw_record_next_header(&rest, &h) == 1;) {
        if (h.key.n <= prefix || memcmp(h.key.p, RW_SEARCH_HEADER_META, (size_t)prefix) != 0)
            continue;
        struct rw_str name = {h.key.p + prefix, h.key.n - prefix};
        rw_logql_add_label(p, name, rw_text_of(h.value), RW_SEARCH_METADATA);
    }
    if (p->written.stream.p && !rw_logql_find_label(p, RW_STR_LIT("stream")))
        rw_logql_set_label(p, RW_STR_LIT("stream"), p->written.stream, RW_SEARCH_METADATA);
    if (!rw_logql_skip_label(p, RW_STR_LIT("detected_level")))
        rw_logql_set_label(p, RW_STR_LIT("detected_level"), level, RW_SEARCH_METADATA);
    if (r->failed)
        p->failure = "out of memory";
}

static bool run_stages(struct rw_logql_pipeline *p, struct rw_search_record *r)
{
    const struct rw_logql_stage *stage = p->selection->stages;
    load_record(p, r);
    rw_logql_allow_work(p, p->line.n);
    while (stage && rw_logql_count_work(p, 0) && apply_stage(p, stage))
        stage = stage->next;
    return stage == NULL;
}

int rw_logql_pipeline_project(struct rw_logql_pipeline *p,
                              const struct rw_logql_projection *projection,
                              struct rw_search_record *r, struct rw_err *ret_err)
{
    const int64_t work = p->work;
    const char *failure = p->failure;
    p->projection = projection->needs_all ? NULL : projection;
    bool passed = run_stages(p, r);
    /* Which labels fall beyond the limit depends on the skipped ones too. */
    if (p->projection && p->n_labels + p->n_skipped + SERIES_LABELS > RW_LOGQL_LABELS_MAX) {
        p->projection = NULL;
        p->work = work;
        p->failure = failure;
        passed = run_stages(p, r);
    }
    if (r->failed)
        p->failure = "out of memory";
    return p->failure ? rw_err_set(ret_err, RW_E_TOO_BIG, "%s", p->failure) : passed;
}

int rw_logql_pipeline_apply(struct rw_logql_pipeline *p, struct rw_search_record *r,
                            struct rw_err *ret_err)
{
    static const struct rw_logql_projection all = {.needs_all = true};
    return rw_logql_pipeline_project(p, &all, r, ret_err);
}
