/* A line that a pattern does not fit gets no fields from it, and goes on. */
#include "search/extract.h"

#include "base/mem.h"
#include "line/parse.h"
#include "line/text.h"
#include "search/match.h"

struct stage {
    struct rw_query_stage stage;
    const struct rw_query *query;
};

/* One worker's. */
struct step {
    struct step *next;
    const struct rw_extraction *extraction;
    struct rw_line_pattern *pattern;
    struct rw_matcher *compiled, *matcher;
    struct rw_line_record fields;
};

static void close_steps(void *state)
{
    for (struct step *s = state, *next; s; s = next) {
        next = s->next;
        rw_line_pattern_free(s->pattern);
        rw_matcher_free(s->matcher);
        rw_matcher_free(s->compiled);
        rw_line_record_deinit(&s->fields);
        rw_free(s);
    }
}

/* The parser has checked patterns and filters, so only memory can fail. */
static void *open_steps(const struct rw_query_stage *stage, const atomic_bool *stop)
{
    const struct rw_extraction *e = ((const struct stage *)(const void *)stage)->query->extractions;
    struct step *first = NULL;
    for (struct step **last = &first, *s; e && (s = *last = rw_zalloc(sizeof(*s))); e = e->next) {
        last = &s->next;
        s->extraction = e;
        rw_line_record_init(&s->fields);
        if (rw_line_pattern_new(e->pattern, &s->pattern, NULL) ||
            rw_matcher_new(e->filter, &s->compiled, NULL) ||
            rw_matcher_copy(s->compiled, stop, &s->matcher, NULL))
            break;
    }
    if (!e)
        return first;
    close_steps(first);
    return NULL;
}

static void extract_fields(struct step *s, struct rw_search_record *r)
{
    const struct rw_str from = s->extraction->from;
    const struct rw_str text = from.n > 0
                                   ? rw_search_record_get(r, from)
                                   : rw_text_without_line_end(rw_search_record_uncoloured(r));
    rw_line_record_clear(&s->fields);
    const int rc = text.p ? rw_line_find_pattern(s->pattern, text, &s->fields) : RW_E_INVAL;
    r->failed |= rc == RW_E_NOMEM;
    for (size_t i = 0; !rc && i < s->fields.n; i++)
        rw_search_record_put(r, s->fields.fields[i].name, s->fields.fields[i].value.text);
}

static int apply_steps(void *state, struct rw_search_record *r, struct rw_err *ret_err)
{
    enum rw_verdict verdict = RW_VERDICT_YES;
    for (struct step *s = state; s && verdict == RW_VERDICT_YES; s = s->next) {
        extract_fields(s, r);
        verdict = rw_matcher_test(s->matcher, r, RW_SAME_RECORD);
    }
    if (r->failed)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    if (verdict == RW_VERDICT_MAYBE)
        return rw_err_set(ret_err, RW_E_TOO_BIG, "a regular expression takes too many steps");
    return verdict == RW_VERDICT_YES;
}

struct rw_extraction *rw_query_extract(struct rw_query *q, struct rw_str pattern,
                                       struct rw_str from)
{
    struct rw_extraction **last = &q->extractions, *e = rw_arena_alloc(&q->arena, sizeof(*e));
    struct stage *stage = rw_arena_alloc(&q->arena, sizeof(*stage));
    struct rw_filter *all = rw_query_add(q, NULL, (struct rw_filter){.kind = RW_FILTER_AND});
    if (!e || !stage || !all)
        return NULL;
    *e = (struct rw_extraction){NULL, pattern, from, all};
    *stage = (struct stage){{.open = open_steps, .apply = apply_steps, .close = close_steps}, q};
    q->stage = &stage->stage;
    while (*last)
        last = &(*last)->next;
    return *last = e;
}
