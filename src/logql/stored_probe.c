/* See stored_probe.h. */
#include "logql/stored_probe.h"

#include "base/order.h"
#include "line/wrapper.h"
#include "logql/pipeline.h"

enum { NS_PER_MS = 1000000 };

/* This filter lets the index skip logs without wrappers. Because it quotes a wrapper, it also
 * selects the stored line, even on a broker that does not know __line__. */
#define ONLY_WRAPPED "|= ` stdout ` or ` stderr ` or `\"stream\":` or `\"__CURSOR\"`"

static bool can_reject_lines(const struct rw_logql_selection *selection)
{
    for (const struct rw_logql_stage *s = selection->stages; s; s = s->next)
        if (s->kind == RW_LOGQL_FILTER || s->kind == RW_LOGQL_UNWRAP)
            return true;
    return false;
}

static bool filters_text(const struct rw_logql_condition *c)
{
    return c->child ? filters_text(c->child) : c->name.n <= 0;
}

/* The parsers json and logfmt find no more in a stored document than in an unwrapped one. */
static bool reads_text(const struct rw_logql_selection *selection)
{
    for (const struct rw_logql_stage *s = selection->stages; s; s = s->next)
        if (s->kind == RW_LOGQL_REGEXP || s->kind == RW_LOGQL_LINE_FORMAT ||
            (s->kind == RW_LOGQL_FILTER && filters_text(s->condition)))
            return true;
    return false;
}

struct rw_query *rw_logql_probe_stored_lines(const struct rw_logql_selection *selection,
                                             int64_t from_ns, int64_t to_ns, struct rw_arena *arena)
{
    struct rw_buf text = {0};
    struct rw_logql probe;
    struct rw_err err;
    struct rw_query *q = NULL;
    if (selection->line != RW_LOGQL_LINE_UNSPECIFIED || !rw_logql_wrappers(selection) ||
        !can_reject_lines(selection))
        return NULL;
    /* A line end closes a comment. */
    rw_buf_printf(&text, "%.*s\n" ONLY_WRAPPED, selection->selector.n, selection->selector.p);
    for (const struct rw_line_holder *h = rw_line_holders; h->name.p; h++)
        if (!h->needs_shipper || reads_text(selection))
            rw_buf_printf(&text, " or `\"%s\":`", h->name.p);
    for (const struct rw_logql_stage *s = selection->stages; s; s = s->next) {
        if (s->kind == RW_LOGQL_UNWRAP)
            rw_buf_printf(&text, "\n| %.*s =~ `[-+.]*[0-9].*`", s->text.n, s->text.p);
        else
            rw_buf_printf(&text, "\n%.*s", s->source.n, s->source.p);
    }
    const char *source = rw_buf_cstr(&text);
    if (!text.failed && !rw_logql_parse(rw_str(source), selection->now_ms, arena, &probe, &err)) {
        rw_logql_use_zones(&probe, selection->zone_files);
        q = rw_logql_plan_lines(&probe, from_ns, to_ns);
    }
    if (q)
        q->limit = 1;
    rw_buf_deinit(&text);
    return q;
}

static int64_t clamped_ns(int64_t ms)
{
    return rw_min(rw_max(ms, 0), INT64_MAX / NS_PER_MS) * NS_PER_MS;
}

struct rw_query *rw_logql_probe_stored_range(const struct rw_logql_expr *leaf,
                                             const struct rw_logql_grid *grid,
                                             struct rw_arena *arena)
{
    const int64_t first_end_ms = grid->start_ms - leaf->offset_ms + 1;
    const int64_t last_end_ms = first_end_ms + (int64_t)(grid->n - 1) * grid->step_ms;
    return rw_logql_probe_stored_lines(leaf->selection, clamped_ns(first_end_ms - leaf->range_ms),
                                       clamped_ns(last_end_ms), arena);
}
