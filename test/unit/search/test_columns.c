/* Columns: every answer equals that of a scan, and the log is not read where they can give it. */
#include "simulated.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/hash.h"
#include "line/text.h"
#include "log/format/checkpoint.h"
#include "search/index/bits.h"
#include "search/index/column_list.h"

enum { LINES = 2600, ODD_LINES = 1100, LINES_PER_GRANULE = 37, TEXT_SIZE = 1024 };

#define PICK(choices) (choices)[below(RW_COUNT(choices))]

static int64_t draws;

static size_t below(size_t n)
{
    return rw_hash_int(7, draws++) % n;
}

static void index_all(void)
{
    struct rw_index_state indexed;
    rig.build.stripe_bytes = 1 << 20;
    rig.run.page_rows = 500;
    rig.run.no_cache = rig.shows_values = true;
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
}

/* Returns how many records the search with the index has read. */
static uint64_t compare_with_scan(const char *query)
{
    rig.run.no_index = true;
    answer(query);
    struct rw_buf scanned = rig.answer;
    rig.answer = (struct rw_buf){0};
    rig.run.no_index = false;
    if (strcmp(answer(query), rw_buf_cstr(&scanned)) != 0)
        fail_msg("%s: %.300s, not %.300s", query, rw_buf_cstr(&rig.answer), rw_buf_cstr(&scanned));
    rw_buf_deinit(&scanned);
    return rig.progress.records_scanned;
}

/* ---- one column ---- */

static void a_decimal_gives_its_text_and_its_value_back(void **state)
{
    (void)state;
    char text[32];
    char room[RW_DATUM_TEXT_SIZE];
    size_t decimals = 0;
    for (int i = 0; i < 100000; i++) {
        const struct rw_str written = {text, (int32_t)below(i % 2 ? 6 : sizeof(text))};
        int64_t datum;
        for (int32_t k = 0; k < written.n; k++)
            text[k] = "0000123456789-.."[below(k < 2 || i % 2 ? 16 : i % 4 ? 13 : 5)];
        if (!rw_datum_of_decimal(written, &datum))
            continue;
        decimals++;
        assert_true(rw_str_eq(rw_column_text(&(struct rw_column){0}, datum, room), written));
        assert_true(!rw_datum_is_short(datum) ||
                    rw_datum_double(datum) == rw_text_quantity(written));
    }
    assert_true(decimals > 10000);
}

static void blocks_of_every_width_and_slope_are_read_back(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 58 * 6; round++) {
        const size_t n = round % 5 ? 1 + below(RW_COLUMN_BLOCK_ROWS) : RW_COLUMN_BLOCK_ROWS;
        const size_t range = (size_t)1 << round / 6;
        const int64_t step = round % 3 ? 0 : (int64_t)below(2000) - 1000;
        int64_t data[RW_COLUMN_BLOCK_ROWS];
        int64_t got[RW_COLUMN_BLOCK_ROWS];
        struct rw_buf stored = {0};
        struct rw_column c;
        for (size_t i = 0; i < n; i++) {
            const unsigned tag = round % 2 ? RW_DATUM_DECIMAL : (unsigned)below(8);
            const int64_t v = (int64_t)below(range) - (int64_t)(range / 2) + step * (int64_t)i;
            data[i] = rw_datum(tag < RW_DATUM_TEXT ? 0 : v, tag);
        }
        rw_pack_number(&stored, 0);
        rw_column_write_block(data, n, &stored);
        const size_t size = stored.n;
        rw_buf_add(&stored, (char[RW_BITS_PADDING]){0}, RW_BITS_PADDING);
        assert_int_equal(rw_column_init(&c, rw_slice(stored.p, size), n), RW_OK);
        const size_t from = below(n);
        rw_column_unpack(&c, from, n - from, got);
        assert_memory_equal(got, data + from, (n - from) * sizeof(*got));
        rw_column_deinit(&c);
        rw_buf_deinit(&stored);
    }
}

/* ---- regular lines ---- */

static void add_requests(void)
{
    char line[TEXT_SIZE];
    for (int i = 0; i < LINES; i++) {
        snprintf(line, sizeof(line),
                 "{\"level\":\"%s\",\"app\":\"s%zu\",\"user\":\"u%zu\",\"took\":%zu.%02zu,\"n\":%d,"
                 "\"http\":{\"status\":%d},\"id\":\"x%016zx%016zx\",%s\"msg\":\"%0100d\"}",
                 below(9) ? "info" : "error", below(4), below(900), below(1000), 25 * below(4), i,
                 below(20) ? 200 : 503, below(SIZE_MAX), below(SIZE_MAX),
                 i % 50 ? "" : "\"cause\":\"disk\",", 0);
        search_rig_add(&rig, (int64_t)i * 100 + (int64_t)below(300), rw_str(line));
        if (i % LINES_PER_GRANULE == 0)
            search_rig_end_batch(&rig);
    }
    index_all();
}

static const char *const answered[] = {
    "| stats by (app) avg(took)",
    "took:>900 | count",
    "took:>=250.25 took:<=260.250 | count",
    "| top 10 user",
    "-user:u1* http.status:>=500 | stats by (app, level, topic) max(took), count_uniq(user)",
    "| stats by (_time:7s, app) quantile(0.9, took), sum(_bytes), count(cause)",
    "_time:[1970-01-01T00:00:31, 1970-01-01T00:04:03) _offset:[401, 2222) | count by user",
    "{service_name=\"s1\"} cause:\"\" | stats min(took)",
    "| fields user, took, cause, _time, level, service_name",
    "took:<500 | fields user | sort took | limit 30"};

static void check_answered(void)
{
    for (size_t i = 0; i < RW_COUNT(answered); i++)
        if (compare_with_scan(answered[i]) > 0 || !rig.progress.granules_from_columns)
            fail_msg("%s scans %" PRIu64, answered[i], rig.progress.records_scanned);
}

static void queries_on_fields_do_not_read_the_log(void **state)
{
    (void)state;
    add_requests();
    check_answered();
    search_rig_make_long(&rig, 8);
    check_answered();
}

static void only_granules_with_a_match_are_read_for_their_lines(void **state)
{
    (void)state;
    add_requests();
    assert_in_range(compare_with_scan("n:>2590"), 1, 2 * LINES_PER_GRANULE);
    assert_true(rig.progress.skipped_by_columns > 60);
}

static void a_field_beyond_the_budget_is_scanned_and_named(void **state)
{
    (void)state;
    add_requests();
    assert_int_equal(compare_with_scan("took:>=0 | stats by (id) count() | limit 3"), LINES);
    assert_non_null(strstr(rw_buf_cstr(&rig.explanation), "for lack of a column: \"id\"\n"));
}

static void trimmed_records_are_left_out(void **state)
{
    (void)state;
    add_requests();
    search_rig_drop(&rig, 333);
    check_answered();
}

static void an_object_is_searched_by_ranges_of_its_columns(void **state)
{
    (void)state;
    add_requests();
    assert_int_equal(search_rig_upload(&rig, LINES, RW_INDEX_ALWAYS), RW_OK);
    search_rig_drop(&rig, LINES);
    check_answered();
    rw_cache_clear(rig.source.cache);
    answer(answered[0]);
    assert_int_equal(rig.rounds, 2);
    assert_int_equal(rig.gets, 1 + 3); /* the head; app, took and the lines' sizes */
}

static void a_damaged_column_is_noticed(void **state)
{
    (void)state;
    struct rw_buf file = {0};
    struct rw_path path;
    struct rw_stripe s;
    add_requests();
    rw_stripe_open(&s, &rig.source, 0, LINES);
    const struct rw_column_list list = rw_column_list_read(&s);
    const struct rw_column_place took = rw_column_list_find(&list, rw_str("took"), false);
    const size_t to_end = s.header.sizes[RW_SECTION_BLOCKS] - took.at;
    assert_int_equal(rw_stripe_close(&s), RW_OK);
    assert_int_equal(rw_stripe_path(&path, DIR, 0, LINES), RW_OK);
    assert_int_equal(rw_file_load(&sim.env, path.s, &file), RW_OK);
    for (size_t i = 0; i < took.size; i += took.size / 20) {
        file.p[file.n - to_end + i] ^= 1;
        assert_int_equal(rw_file_replace(&sim.env, path.s, file.p, file.n, false), RW_OK);
        file.p[file.n - to_end + i] ^= 1;
        assert_int_equal(compare_with_scan(answered[0]), LINES);
        assert_int_equal(rig.progress.stripes_damaged, 1);
    }
    rw_buf_deinit(&file);
}

/* ---- irregular lines ---- */

static const char *const names[] = {"a",   "b",    "c.d",  "c",   "e.f",
                                    "e_f", "host", "late", "c.x", "severity_number"};
static const char *const values[] = {"1",
                                     "1.0",
                                     "1.50",
                                     "1.5",
                                     "-3",
                                     "0",
                                     "-0",
                                     "15e-1",
                                     "\"007\"",
                                     "\"1\"",
                                     "\"\"",
                                     "null",
                                     "true",
                                     "\"x\"",
                                     "\"X y\"",
                                     "\"\\u0078\"",
                                     "\"250ms\"",
                                     "\"2k\"",
                                     "[1,2]",
                                     "[{\"d\":1}]",
                                     "{\"d\":2}",
                                     "9007199254740993",
                                     "9007199254740992",
                                     "0.30000000000000004",
                                     "18446744073709551615",
                                     "2"};

/* What the lines of one log are made of. With all of it, hardly a granule would be without a value
 * that only its record can tell. */
struct style {
    const char *names[3], *values[6], *header;
    size_t forms; /* one line in so many has each of the other forms */
};

static struct style random_style(void)
{
    static const char *const headers[] = {"host", "meta.a",        "e_f",          "rollway.ns",
                                          "b",    "rollway.level", "service_name", "level"};
    struct style s = {.header = PICK(headers), .forms = below(2) ? 8 : 300};
    for (size_t i = 0; i < RW_COUNT(s.names); i++)
        s.names[i] = PICK(names);
    for (size_t i = 0; i < RW_COUNT(s.values); i++)
        s.values[i] = PICK(values);
    return s;
}

static void add_odd_line(int i, const struct style *s)
{
    static const char *const starts[] = {"{\"msg\":\"a=5 host=x\"", "INFO text {\"z\":1",
                                         "{\"level\":\"warn\""};
    char line[TEXT_SIZE];
    const size_t form = below(s->forms);
    int n = sprintf(line, "%s", starts[form < 2 ? form : 2]);
    for (size_t k = below(8); k > 0; k--) { /* some are repeated, and some missing */
        const char *name = PICK(s->names);
        if (strcmp(name, "late") != 0 || i > ODD_LINES / 2)
            n += sprintf(line + n, ",\"%s\":%s", name, PICK(s->values));
    }
    sprintf(line + n, ",\"%s\":\"%0260d\"}", below(200) ? "padding" : s->names[0], 0);
    if (form == 2)
        sprintf(line, "{\"log\":\"a=%zu b=y %0200d\\n\",\"stream\":\"stderr\"}", below(3), 0);
    const struct rw_record_header header = {rw_str(s->header),
                                            below(2) ? rw_slice("1", 1) : rw_slice("error", 5)};
    const struct rw_record record = {.timestamp = (int64_t)i / 3 * 200 - (int64_t)below(500),
                                     .key = rw_slice("k", below(2)),
                                     .value = rw_slice(line, strlen(line))};
    assert_int_equal(rw_builder_add(&rig.batch, &record, &header, !below(s->forms)), RW_OK);
}

static const char *random_name(const struct style *s)
{
    return below(6) ? PICK(s->names) : below(2) ? PICK(names) : s->header;
}

static int write_filter(char *p, const struct style *s)
{
    static const char *const tests[] = {":>1",
                                        ":>=1.5",
                                        ":<=0",
                                        ":=1.5",
                                        ":1",
                                        ":=x",
                                        ":x*",
                                        ":*",
                                        ":\"\"",
                                        ":~\"^1\"",
                                        ":<1s",
                                        "=1",
                                        ":>9007199254740992",
                                        ":>0.3"};
    static const char *const others[] = {"level:warn",
                                         "host:=x",
                                         "text",
                                         "_bytes:>300",
                                         "_key:k",
                                         "_offset:>700",
                                         "_time:<1970-01-01T00:00:41",
                                         "*",
                                         "service_name:=logs"};
    const char *name = below(6) ? PICK(s->names) : PICK(names);
    const char *sign = below(3) ? "" : "-";
    return below(4) ? sprintf(p, "%s%s%s", sign, name, PICK(tests))
                    : sprintf(p, "%s", PICK(others));
}

static void write_query(char *p, const struct style *s)
{
    static const char *const statistics[] = {"min", "max", "count", "count_uniq", "median"};
    const char *x = random_name(s);
    const char *y = random_name(s);
    p += write_filter(p, s);
    if (below(2)) {
        p += sprintf(p, below(2) ? " OR " : " ");
        p += write_filter(p, s);
    }
    const size_t form = below(6);
    if (form == 0)
        sprintf(p, " | fields %s, %s", x, y);
    else if (form == 1)
        sprintf(p, " | top 3 %s", x);
    else if (form == 2)
        sprintf(p, " | count by _time:9s, %s", x);
    else if (form == 3)
        sprintf(p, " | limit 20");
    else
        sprintf(p, " | stats by (%s) %s(%s)", x, PICK(statistics), y);
}

static void generated_searches_give_what_a_scan_gives(void **state)
{
    (void)state;
    enum { LOGS = 40, QUERIES = 30 };
    char query[TEXT_SIZE];
    size_t from_columns = 0;
    for (int log = 0; log < LOGS; log++) {
        const struct style s = random_style();
        open_rig(NULL);
        for (int i = 0; i < ODD_LINES; i++) {
            add_odd_line(i, &s);
            if (below(8) == 0)
                search_rig_end_batch(&rig);
        }
        index_all();
        for (int i = 0; i < QUERIES; i++) {
            write_query(query, &s);
            rig.asks_for_labels = i % 5 == 0;
            compare_with_scan(query);
            from_columns += rig.progress.granules_from_columns > 0;
        }
        close_rig(NULL);
    }
    assert_in_range(from_columns, LOGS * QUERIES / 4, LOGS * QUERIES);
}

/* Only the first line of a granule has its message looked at, until a column needs that. */
static void a_field_that_hid_in_messages_is_not_taken_for_missing(void **state)
{
    (void)state;
    for (int i = 0; i < LINES; i++) {
        search_rig_add(&rig, i,
                       rw_str(i == 2000 ? "{\"n\":1,\"a\":2}"
                              : i == 5  ? "{\"n\":1,\"msg\":\"to a=1 b=1\"}"
                                        : "{\"n\":1,\"msg\":\"nothing\"}"));
        if (i % LINES_PER_GRANULE == 0)
            search_rig_end_batch(&rig);
    }
    index_all();
    assert_in_range(compare_with_scan("| stats sum(a)"), 1, 2000 + LINES_PER_GRANULE);
    assert_int_equal(compare_with_scan("| stats sum(b)"), LINES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_decimal_gives_its_text_and_its_value_back),
        cmocka_unit_test(blocks_of_every_width_and_slope_are_read_back),
        TEST(queries_on_fields_do_not_read_the_log),
        TEST(only_granules_with_a_match_are_read_for_their_lines),
        TEST(a_field_beyond_the_budget_is_scanned_and_named),
        TEST(trimmed_records_are_left_out),
        TEST(an_object_is_searched_by_ranges_of_its_columns),
        TEST(a_damaged_column_is_noticed),
        cmocka_unit_test(generated_searches_give_what_a_scan_gives),
        TEST(a_field_that_hid_in_messages_is_not_taken_for_missing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
