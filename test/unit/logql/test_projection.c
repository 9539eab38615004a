/* Random queries give the same results on random records with and without their projection.
 * Usage: test_logql_projection [SEEDS]. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <inttypes.h>
#include <stdlib.h>
#include "base/assert.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/varint.h"
#include "logql/metrics.h"
#include "logql/pipeline.h"
#include "random.h"

#define PICK(random, list) ((list)[rw_random_below(random, RW_COUNT(list))])
/* As the last stage, this changes no series, but needs every label. */
#define READ_ALL "| line_format `{{range $}}{{break}}{{end}}`"

enum { RECORDS_PER_SEED = 60 };

static uint64_t n_seeds = 1000;

static const char *const labels[] = {"a",
                                     "a",
                                     "b",
                                     "b",
                                     "a_b",
                                     "a_a",
                                     "_1",
                                     "a_extracted",
                                     "a_extracted_extracted",
                                     "extracted",
                                     "level",
                                     "level",
                                     "detected_level",
                                     "service_name",
                                     "service_name_extracted",
                                     "topic_extracted",
                                     "severity_number",
                                     "stream",
                                     "log",
                                     "__error__",
                                     "__error_details__",
                                     "__warning__"};
static const char *const keys[] = {"a",
                                   "a",
                                   "a",
                                   "b",
                                   "b",
                                   "b",
                                   "a_b",
                                   "a.b",
                                   "1",
                                   "",
                                   "\\u0061",
                                   "a_extracted",
                                   "level",
                                   "severity",
                                   "detected_level",
                                   "app",
                                   "service_name",
                                   "topic",
                                   "severity_number",
                                   "stream",
                                   "_entry",
                                   "__error__"};
static const char *const strings[] = {"\"x\"", "\"\"",        "\"error\"", "\"7\"",
                                      "\"[\"", "\"a=2 b=x\"", "\"2ms\""};
static const char *const unquoted[] = {"0", "3", "-1.5e3", "true", "[1,{\"a\":2}]"};
static const char *const unusual[] = {"null",      "{}",       "01",          "NaN",
                                      "",          " 4",       "[",           "\"\t\"",
                                      "\"\\x41\"", "\"\xff\"", "\"\\u0078\"", "\"{\\\"a\\\":5}\""};
/* Each @ stands for a label. */
static const char *const parsers[] = {"| json", "| json", "| json", "| logfmt", "| json | logfmt"};
static const char *const stages[] = {"| json",
                                     "| json @, @=`a.b`",
                                     "| logfmt --strict",
                                     "| logfmt @=`b`",
                                     "| unpack",
                                     "| regexp `(?P<@>[0-9])`",
                                     "| __error__=``",
                                     "| drop __error__",
                                     "| @!=`x`",
                                     "| @>2 or @=``",
                                     "| level=~`unknown|error`",
                                     "!= `x`",
                                     "| drop @, @=`x`",
                                     "| keep @, @, @",
                                     "| label_format @=@",
                                     "| label_format @=`{{.@}}-{{$.@.a}}`",
                                     "| label_format @=`{{.a.b}}`",
                                     "| label_format @=`{{index . \"@\"}}`",
                                     "| label_format @=`{{range $k, $v := .}}{{$k}}{{end}}`",
                                     "| label_format @=`{{div 6 .@}}`",
                                     "| line_format `{{.@}}` | json",
                                     "| line_format `b={{.@|upper}}` | logfmt"};
static const struct {
    const char *before, *unwrap, *after;
} forms[] = {
    {"sum by (@) (count_over_time(", "", "[1s]))"},   {"sum by (@, @, @) (rate(", "", "[1s]))"},
    {"sum by (@, @, @, @, @) (rate(", "", "[1s]))"},  {"sum without (@) (rate(", "", "[1s]))"},
    {"avg_over_time(", "| unwrap @", "[1s]) by (@)"}, {"", "| @=``", ""}};

static bool one_in(struct rw_random *random, uint64_t n)
{
    return rw_random_below(random, n) == 0;
}

/* ---- records ---- */

/* A repeated `layout` gives lines of one shape, with different values. */
static void put_members(struct rw_buf *out, struct rw_random *layout, struct rw_random *values,
                        bool is_json)
{
    for (uint64_t n = 1 + rw_random_below(layout, 6); n > 0; n--) {
        rw_buf_printf(out, is_json ? "\"%s\":" : "%s=", PICK(layout, keys));
        if (is_json && out->n < 200 && one_in(layout, 6)) {
            rw_buf_add_u8(out, '{');
            put_members(out, layout, values, true);
            rw_buf_add_u8(out, '}');
        } else {
            const char *usual = one_in(layout, 10)  ? "null"
                                : one_in(layout, 3) ? PICK(values, unquoted)
                                                    : PICK(values, strings);
            rw_buf_add_str(out, one_in(values, 25) ? PICK(values, unusual) : usual);
        }
        rw_buf_add_str(out, n == 1 ? "" : is_json ? "," : " ");
    }
}

/* Rarely, members that come close to the limit on labels, on a name's length, or on nesting. */
static void put_extremes(struct rw_buf *out, struct rw_random *random)
{
    const int more = (int)rw_random_below(random, 12);
    if (one_in(random, 1000)) {
        for (int i = 0; i < RW_LOGQL_LABELS_MAX - more; i++)
            rw_buf_printf(out, "\"k%d\":1,", i);
    } else if (one_in(random, 100)) {
        rw_buf_printf(out, "\"%0*d\":{\"a\":1},", 505 + more, 0);
    } else if (one_in(random, 100)) {
        const bool is_array = one_in(random, 2);
        const int depth = RW_JSON_SCAN_DEPTH - more;
        rw_buf_add_str(out, "\"deep\":");
        for (int i = 0; i < depth; i++)
            rw_buf_add_str(out, is_array ? "[" : "{\"a\":");
        rw_buf_add_u8(out, '1');
        for (int i = 0; i < depth; i++)
            rw_buf_add_u8(out, is_array ? ']' : '}');
        rw_buf_add_u8(out, ',');
    }
}

static void put_line(struct rw_buf *out, struct rw_random layout, struct rw_random *values)
{
    struct rw_buf line = {0};
    const bool is_json = !one_in(&layout, 5);
    const bool is_docker = one_in(&layout, 8);
    rw_buf_add_str(&line, one_in(&layout, 8) ? "2026-01-02T03:04:05.6Z stderr F " : "");
    if (is_json) {
        rw_buf_add_u8(&line, '{');
        put_extremes(&line, values);
    }
    put_members(&line, &layout, values, is_json);
    rw_buf_add_str(&line, !is_json ? "" : one_in(values, 30) ? "} b=1" : "}");
    if (one_in(values, 20))
        line.n = 1 + rw_random_below(values, line.n);
    if (one_in(values, 20)) {
        const uint8_t damage = (uint8_t)PICK(values, "{}[\",: \\");
        line.p[rw_random_below(values, line.n)] = damage;
    }
    if (is_docker) {
        rw_buf_add_str(out, "{\"log\":");
        rw_json_quote(out, line.p, line.n);
        rw_buf_add_str(out, ",\"stream\":\"stdout\"");
        if (one_in(&layout, 2)) { /* a shipper's */
            rw_buf_add_u8(out, ',');
            put_members(out, &layout, values, true);
        }
        rw_buf_add_u8(out, '}');
    } else {
        rw_buf_add(out, line.p, line.n);
    }
    rw_buf_deinit(&line);
}

static void put_headers(struct rw_buf *out, struct rw_random *random)
{
    static const char *const values[] = {"", "warn", "9"};
    while (one_in(random, 2)) {
        const char *prefix = one_in(random, 3) ? RW_SEARCH_HEADER_META : "";
        const char *key = one_in(random, 10) ? RW_SEARCH_HEADER_LEVEL : PICK(random, keys);
        const char *value = PICK(random, values);
        rw_buf_add_u8(out, (uint8_t)rw_zigzag32(rw_str(prefix).n + rw_str(key).n));
        rw_buf_printf(out, "%s%s", prefix, key);
        rw_buf_add_u8(out, (uint8_t)rw_zigzag32(rw_str(value).n));
        rw_buf_add_str(out, value);
    }
}

/* ---- queries ---- */

static void put_with_labels(struct rw_buf *out, const char *form, struct rw_random *random)
{
    for (; *form; form++) {
        if (*form == '@')
            rw_buf_add_str(out, PICK(random, labels));
        else
            rw_buf_add(out, form, 1);
    }
    rw_buf_add_u8(out, ' ');
}

static void put_query(struct rw_buf *out, struct rw_random random, const char *last_stage)
{
    const size_t form = rw_random_below(&random, RW_COUNT(forms));
    put_with_labels(out, forms[form].before, &random);
    rw_buf_add_str(out, one_in(&random, 10) ? "{__line__=`stored`}" : "{topic=`t`}");
    if (one_in(&random, 5))
        put_with_labels(out, PICK(&random, stages), &random);
    put_with_labels(out, PICK(&random, parsers), &random);
    for (uint64_t n = rw_random_below(&random, 4); n > 0; n--)
        put_with_labels(out, PICK(&random, stages), &random);
    put_with_labels(out, forms[form].unwrap, &random);
    rw_buf_add_str(out, last_stage);
    put_with_labels(out, forms[form].after, &random);
}

static struct rw_logql parse(const char *text, struct rw_arena *arena)
{
    struct rw_logql query;
    struct rw_err err;
    if (rw_logql_parse(rw_str(text), 0, arena, &query, &err))
        fail_msg("%s: %s", text, err.text);
    return query;
}

struct evaluator {
    struct rw_buf text, result;
    struct rw_query *query;
    void *stage; /* NULL: the query does not need the pipeline */
    struct rw_search_record record;
};

static void open_evaluator(struct evaluator *e)
{
    struct rw_arena arena = {0};
    const struct rw_logql query = parse(rw_buf_cstr(&e->text), &arena);
    e->query = query.root->kind == RW_LOGQL_LINES
                   ? rw_logql_plan_lines(&query, 0, INT64_MAX)
                   : rw_logql_plan_range(&query, 0, &(struct rw_logql_grid){1000, 1000, 1});
    e->stage = e->query->stage ? e->query->stage->open(e->query->stage, NULL) : NULL;
    rw_search_record_init(&e->record);
    rw_arena_deinit(&arena);
}

static void close_evaluator(struct evaluator *e)
{
    if (e->stage)
        e->query->stage->close(e->stage);
    rw_search_record_deinit(&e->record);
    rw_query_free(e->query);
    rw_buf_deinit(&e->text);
    rw_buf_deinit(&e->result);
}

/* Returns the verdict, followed by the series and the value. */
static const char *evaluate(struct evaluator *e, const struct rw_record *raw)
{
    struct rw_err err;
    rw_search_record_set(&e->record, RW_STR_LIT("t"), 0, raw);
    rw_buf_clear(&e->result);
    rw_buf_printf(&e->result, "%d", e->query->stage->apply(e->stage, &e->record, &err));
    const struct rw_search_fields added = rw_search_record_added(&e->record);
    for (size_t i = 0; i < added.n; i++)
        rw_buf_printf(&e->result, " %.*s", added.at[i].value.n, added.at[i].value.p);
    return rw_buf_cstr(&e->result);
}

/* ---- tests ---- */

/* Returns the number of records that gave a series with labels. */
static uint64_t compare_seed(uint64_t seed)
{
    struct rw_random random = {seed};
    const struct rw_random query = {rw_random_next(&random)}, layout = {rw_random_next(&random)};
    struct evaluator projected = {0}, full = {0};
    uint64_t labelled = 0;
    put_query(&projected.text, query, "");
    put_query(&full.text, query, READ_ALL);
    open_evaluator(&projected);
    open_evaluator(&full);
    for (int i = 0; i < RECORDS_PER_SEED && projected.stage; i++) {
        struct rw_buf line = {0}, headers = {0};
        put_line(&line, one_in(&random, 8) ? (struct rw_random){rw_random_next(&random)} : layout,
                 &random);
        put_headers(&headers, &random);
        void *exact = rw_memdup(line.p, line.n); /* so that sanitizers see a read beyond it */
        const struct rw_record raw = {.value = rw_slice(exact, line.n),
                                      .headers = rw_slice(headers.p, headers.n)};
        const char *actual = evaluate(&projected, &raw), *expected = evaluate(&full, &raw);
        if (strcmp(actual, expected) != 0)
            fail_msg("seed %" PRIu64 ": %s gives %s instead of %s for %s", seed,
                     rw_buf_cstr(&projected.text), actual, expected, rw_buf_cstr(&line));
        labelled += strchr(actual, '"') != NULL;
        rw_free(exact);
        rw_buf_deinit(&line);
        rw_buf_deinit(&headers);
    }
    close_evaluator(&projected);
    close_evaluator(&full);
    return labelled;
}

static void projection_changes_no_result(void **state)
{
    (void)state;
    uint64_t labelled = 0;
    for (uint64_t seed = 0; seed < n_seeds; seed++)
        labelled += compare_seed(seed);
    assert_true(labelled > n_seeds * RECORDS_PER_SEED / 5);
}

static void only_used_labels_are_extracted(void **state)
{
    (void)state;
    static const char line[] = "{\"a\":1,\"b\":{\"c\":2},\"d\":3}";
    static const struct {
        const char *query;
        size_t n_labels;
    } cases[] = {{"sum by (a) (rate({} | json | __error__=`` | drop __error__ [1s]))", 1},
                 {"sum by (a) (rate({} | json | unwrap b_c [1s]))", 2},
                 {"sum by (x) (rate({} | json | line_format `x={{.d}} y=1` | logfmt [1s]))", 2},
                 {"sum by (a) (rate({} | json " READ_ALL " [1s]))", 6}};
    for (size_t i = 0; i < RW_COUNT(cases); i++) {
        struct rw_arena arena = {0};
        struct rw_logql_projection projection;
        struct rw_search_record r;
        const struct rw_logql query = parse(cases[i].query, &arena);
        struct rw_logql_pipeline *p = rw_logql_pipeline_new(query.leaves[0]->selection, NULL);
        rw_logql_projection_init(&projection, query.leaves[0]);
        rw_search_record_init(&r);
        rw_search_record_set(&r, RW_STR_LIT("t"), 0,
                             &(struct rw_record){.value = rw_slice(line, strlen(line))});
        assert_int_equal(rw_logql_pipeline_project(p, &projection, &r, NULL), 1);
        assert_int_equal(p->n_labels, cases[i].n_labels);
        rw_search_record_deinit(&r);
        rw_logql_pipeline_free(p);
        rw_arena_deinit(&arena);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(projection_changes_no_result),
                                       cmocka_unit_test(only_used_labels_are_extracted)};
    if (argc > 1)
        n_seeds = strtoull(argv[1], NULL, 10);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
