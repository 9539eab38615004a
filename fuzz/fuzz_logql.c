/* A LogQL query and, after a newline, a log line: formatted, planned, applied and evaluated. */
#include "base/utf8.h"
#include "fuzz.h"
#include "logql/metrics.h"
#include "logql/patterns.h"
#include "logql/pipeline.h"
#include "line/text.h"

static void apply_stage(const struct rw_query *q, struct rw_slice line)
{
    struct rw_search_record r;
    struct rw_err err;
    void *state = q->stage->open(q->stage, NULL);
    rw_search_record_init(&r);
    rw_search_record_set(&r, RW_STR_LIT("t"), 0,
                         &(struct rw_record){.timestamp = 5, .value = line});
    int rc = q->stage->apply(state, &r, &err);
    RW_ASSERT(rc == 0 || rc == 1 || rc == RW_E_TOO_BIG);
    rw_search_record_deinit(&r);
    q->stage->close(state);
}

static void run_query(const struct rw_logql *query, struct rw_slice line, struct rw_arena *arena)
{
    struct rw_logql_bucket buckets[] = {
        {RW_STR_LIT("{\"a\":\"1\"}"), 1, 2, 3, 5},
        {RW_STR_LIT("{\"a\":\"1\",\"b\":\"\\\"\"}"), 1001, 1, -1, 1}};
    struct rw_logql_evaluation v = {.grid = {1000, 1000, 3}, .arena = arena};
    bool lines = query->root->kind == RW_LOGQL_LINES;
    for (size_t i = 0; i < query->n_leaves; i++) {
        struct rw_query *q = lines ? rw_logql_plan_lines(query, 1, INT64_MAX)
                                   : rw_logql_plan_range(query, i, &v.grid);
        RW_ASSERT(q);
        if (q->stage)
            apply_stage(q, line);
        rw_query_free(q);
        v.buckets[i] = (struct rw_logql_buckets){buckets, RW_COUNT(buckets)};
    }
    if (!lines)
        rw_logql_evaluate(&v, query->root);
}

static struct rw_str text_of(const struct rw_buf *b)
{
    return rw_text_of(rw_slice(b->p, b->n));
}

/* A formatted query is a query, and formatting it again changes nothing. */
static void check_layout(struct rw_str text, struct rw_arena *arena)
{
    struct rw_buf once = {0}, twice = {0};
    struct rw_err err;
    if (rw_logql_lay_out(text, arena, &once, &err) == RW_OK && once.n <= RW_LOGQL_QUERY_BYTES_MAX) {
        RW_ASSERT(rw_logql_lay_out(text_of(&once), arena, &twice, &err) == RW_OK);
        RW_ASSERT(rw_str_eq(text_of(&once), text_of(&twice)));
    }
    rw_buf_deinit(&once);
    rw_buf_deinit(&twice);
}

/* A line passes the filter that is made of its pattern. */
static void check_pattern(struct rw_str other, struct rw_str line, struct rw_arena *arena)
{
    struct rw_patterns all = {.arena = arena};
    struct rw_buf filter = {0};
    struct rw_logql query;
    struct rw_err err;
    RW_ASSERT(rw_patterns_learn(&all, other) && rw_patterns_learn(&all, line));
    const size_t index = rw_patterns_find(&all, line);
    if (index == all.n || !rw_utf8_valid(line.p, (size_t)line.n))
        return;
    rw_buf_add_str(&filter, "{} |> `");
    rw_patterns_put_text(&all, index, &filter);
    rw_buf_add_u8(&filter, '`');
    RW_ASSERT(rw_logql_parse(text_of(&filter), 0, arena, &query, &err) == RW_OK);
    struct rw_logql_pipeline *p = rw_logql_pipeline_new(query.root->selection, NULL);
    RW_ASSERT(rw_logql_matches(p, 0, line));
    rw_logql_pipeline_free(p);
    rw_buf_deinit(&filter);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *newline = size ? memchr(data, '\n', size) : NULL;
    size_t n = newline ? (size_t)(newline - data) : size;
    char *text = (char *)fuzz_copy(data, n);
    struct rw_arena arena = {0};
    struct rw_logql query;
    struct rw_err err;
    const struct rw_str first = {text, (int32_t)n};
    const struct rw_slice line = newline ? rw_slice(newline + 1, size - n - 1) : rw_slice("", 0);
    if (rw_logql_parse(first, 0, &arena, &query, &err) == RW_OK) {
        run_query(&query, line, &arena);
        check_layout(first, &arena);
    }
    check_pattern(first, rw_text_of(line), &arena);
    rw_arena_deinit(&arena);
    free(text);
    return 0;
}
