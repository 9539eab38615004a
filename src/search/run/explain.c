/* What a run did, for people. */
#include <inttypes.h>
#include "base/datetime.h"
#include "base/human.h"
#include "base/json.h"
#include "search/run/columns.h"

static void describe_texts(struct rw_buf *out, const struct rw_filter *f)
{
    if (f->kind == RW_FILTER_TEXT) {
        rw_buf_add_str(out, f->left == RW_EDGE_ANYWHERE ? "*" : "");
        rw_json_quote(out, f->text.p, (size_t)f->text.n);
        rw_buf_add_str(out, f->right == RW_EDGE_ANYWHERE ? "*" : "");
    }
    for (const struct rw_filter *c = f->child; c; c = c->next) {
        rw_buf_add_str(out, c->child ? "(" : "");
        describe_texts(out, c);
        rw_buf_add_str(out, c->child ? ")" : "");
        rw_buf_add_str(out, !c->next ? "" : f->kind == RW_FILTER_OR ? " OR " : " AND ");
    }
}

static void describe_plan(const struct rw_run *run, struct rw_buf *out)
{
    const struct rw_query *q = run->query;
    char from[RW_TIME_SIZE], to[RW_TIME_SIZE];
    rw_buf_printf(out, "time:     from %s to %s\nwords:    ",
                  q->from_ms == INT64_MIN ? "the start" : rw_time_format(from, q->from_ms),
                  q->to_ms == INT64_MAX ? "the end" : rw_time_format(to, q->to_ms));
    if (run->plan.required)
        describe_texts(out, run->plan.required);
    else
        rw_buf_add_str(out, "none that every match must have");
    rw_buf_printf(out, "\nplan:     %s\n", run->plan.was_cached ? "cached" : "new");
}

static void describe_columns(const struct rw_run *run, struct rw_buf *out)
{
    const struct rw_search_progress *p = &run->progress;
    struct rw_column_name names[RW_SEARCH_COLUMNS_MAX];
    const size_t n = rw_column_names(run->query, names);
    const char *before = "; scanned for lack of a column: ";
    rw_buf_printf(out, "columns:  %" PRIu64 " granules answered, %" PRIu64 " skipped",
                  p->granules_from_columns, p->skipped_by_columns);
    for (size_t i = 0; i < n; i++) {
        if (!p->lacking_columns[i])
            continue;
        rw_buf_add_str(out, before);
        rw_json_quote(out, names[i].name.p, (size_t)names[i].name.n);
        before = ", ";
    }
    rw_buf_add_u8(out, '\n');
}

void rw_run_explain(struct rw_run *run, struct rw_buf *out)
{
    const struct rw_search_progress *p = rw_run_progress(run);
    char scanned[RW_HUMAN_SIZE], skipped[RW_HUMAN_SIZE];
    describe_plan(run, out);
    rw_buf_printf(
        out, "records:  %" PRIu64 " in %" PRIu64 " partitions, %" PRIu64 " of them not indexed\n",
        p->records_total, p->partitions, p->records_unindexed);
    rw_buf_printf(out,
                  "stripes:  %" PRIu64 "; %" PRIu64 " outside the time range, %" PRIu64
                  " from a cache, %" PRIu64 " damaged\n",
                  p->stripes, p->stripes_outside, p->stripes_cached, p->stripes_damaged);
    rw_buf_printf(out,
                  "skipped:  %s; granules: %" PRIu64 " by time, %" PRIu64 " by words, %" PRIu64
                  " by levels and labels\n",
                  rw_human_bytes(skipped, p->bytes_skipped), p->skipped_by_time,
                  p->skipped_by_words, p->skipped_by_labels);
    rw_buf_printf(out, "counted:  %" PRIu64 " granules from the index alone\n",
                  p->granules_counted);
    describe_columns(run, out);
    rw_buf_printf(out,
                  "scanned:  %s, %" PRIu64 " records; %" PRIu64 " granules, %" PRIu64
                  " batches from the cache\n",
                  rw_human_bytes(scanned, p->bytes_scanned), p->records_scanned, p->granules_read,
                  p->granules_cached);
    rw_buf_printf(out, "matches:  %" PRIu64 " in %.1f ms, %.1f ms of work\n", p->matches,
                  (double)p->elapsed_us / 1000, (double)p->work_us / 1000);
}
