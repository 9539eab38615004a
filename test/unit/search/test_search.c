/* The engine on the simulated disk, with a granule for each batch: a wrong look-up loses a line. */
#include "simulated.h"

#include <stdio.h>
#include <stdlib.h>
#include "base/assert.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "base/utf8.h"
#include "log/format/checkpoint.h"
#include "os/os.h"
#include "search/needle.h"

enum { LINES = 1200, LINE_SIZE = 800 };

static struct rw_index_state indexed;

static int below(int n)
{
    uint32_t v;
    sim.env.rand->fill(sim.env.rand, &v, sizeof(v));
    return (int)(v % (uint32_t)n);
}

static void random_line(char *p)
{
    static const char *const alphabets[] = {"0123456789abcdef", "0f",  "0123456789",
                                            "abXY_1",           "12.", "\xc3\xa4\xb6 a"};
    static const char *const pieces[] = {"я", "Я", "ü", "Ü", "ς",   "Σ",   "连",      "𐐀",
                                         "𐐨", "a", "1", "/", "\\/", "\\n", "\\u00dc", "\033[m"};
    static const int lengths[] = {1, 2, 3, 4, 7, 8, 9, 15, 16, 16, 17, 33, 63, 64, 65, 80};
    for (int word = 0; word < 4; word++) {
        const char *alphabet = alphabets[below(6)];
        if (below(6) == 0)
            for (int n = lengths[below(12)]; n > 0; n--)
                p += sprintf(p, "%s", pieces[below(RW_COUNT(pieces))]);
        else if (below(8) == 0)
            p += sprintf(p, "%d.%d.%d.%d", below(300), below(3), below(3), below(300));
        else
            for (int n = lengths[below(below(10) ? 10 : 16)]; n > 0; n--)
                *p++ = alphabet[below((int)strlen(alphabet))];
        *p++ = "  .-"[below(4)];
    }
    *p = 0;
}

static void every_part_of_a_line_is_found(void **state)
{
    (void)state;
    static char lines[LINES][LINE_SIZE];
    char query[LINE_SIZE + 32];
    uint64_t read = 0;
    rig.build.stripe_bytes = 1 << 20;
    for (int i = 0; i < LINES; i++) {
        random_line(lines[i]);
        search_rig_add(&rig, i, rw_str(lines[i]));
        search_rig_end_batch(&rig);
    }
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    for (int i = 0; i < LINES; i++) {
        const char *line = lines[i];
        const int n = (int)strlen(line), left = below(2), right = below(2);
        int from = below(n), to = from + 1 + below(n - from < 20 ? n - from : 20);
        while (!left && from > 0 && line[from - 1] != ' ')
            from--;
        while (!right && to < n && line[to] != ' ')
            to++;
        snprintf(query, sizeof(query), "%.*s`%.*s`%.*s | count", left, "*", to - from, line + from,
                 right, "*");
        answer(query);
        if (!rig.progress.matches ||
            (int64_t)rig.progress.matches != search_rig_count_plainly(&rig, rw_str(query)))
            fail_msg("%s", query);
        if (rw_utf8_valid(query, strlen(query)))
            read += rig.progress.granules_read;
    }
    assert_true(read < LINES * LINES / 4);
}

static void escapes_hide_nothing_from_a_scan(void **state)
{
    (void)state;
    static const char *const forms[] = {
        "k=\"<\\%c00000041>\"", "k=\"<\\%c41>\"", "{\"k\":\"<\\%c0041>\"}",
        "{\"log\":\"k=\\\"<\\\\%c0041>\\\"\"}", "<11>1 - h a - - [s k=\"<\\%c>\"] m"};
    struct rw_search_record r;
    char line[64], query[96];
    rw_search_record_init(&r);
    for (int i = 0; i < 95 * (int)RW_COUNT(forms); i++) {
        const char *form = forms[i / 95], *mark = strchr(form, '%'),
                   *name = *form == '<' ? "s.k" : "k";
        const char c = (char)(' ' + i % 95), quote = c == '`' ? '\'' : '`';
        snprintf(line, sizeof(line), "%.*s%c%s", (int)(mark - form), form, c, mark + 2);
        search_rig_add(&rig, i, rw_str(line));
        search_rig_end_batch(&rig);
        rw_search_record_set(&r, rw_str("logs"), 0,
                             &(struct rw_record){.value = rw_slice(line, strlen(line))});
        const struct rw_str value = rw_search_record_get(&r, rw_str(name));
        if (value.n <= 0 || memchr(value.p, 0, (size_t)value.n))
            continue;
        snprintf(query, sizeof(query), "_offset:%d %s:=%c%.*s%c", i, name, quote, value.n, value.p,
                 quote);
        if (!*answer(query))
            fail_msg("%s", line);
    }
    rw_search_record_deinit(&r);
}

static void every_letter_is_found_in_its_other_case_at_every_place(void **state)
{
    (void)state;
    int letters = 0;
    for (int32_t code = 0; code < 0x20000; code++) {
        const int32_t folded = rw_unicode_fold(code);
        char forms[2][4], text[160];
        if (folded == code)
            continue;
        const size_t n = rw_utf8_put((uint8_t *)forms[0], (uint32_t)code);
        assert_int_equal(rw_utf8_put((uint8_t *)forms[1], (uint32_t)folded), n);
        assert_true(rw_unicode_is_word(folded) && rw_unicode_fold(folded) == folded);
        for (int i = 0; i < 2; i++) {
            const struct rw_needle needle = rw_needle((struct rw_str){forms[i], (int32_t)n}, true);
            memset(text, '-', sizeof(text));
            const char *place = memcpy(text + letters % 150, forms[!i], n);
            assert_ptr_equal(rw_needle_find(&needle, text, place + n), place);
            assert_ptr_equal(rw_needle_find(&needle, text, text + sizeof(text)), place);
            assert_null(rw_needle_find(&needle, text, place + n - 1));
        }
        letters++;
    }
    assert_true(letters > 1000);
}

static void batches_of_any_size_are_read_across_the_ends_of_reads(void **state)
{
    (void)state;
    static char line[600000];
    memset(line, '-', sizeof(line));
    memcpy(line + sizeof(line) - 3, "end", 3);
    for (int i = 0; i < 20000; i++) { /* tiny ones, so that headers are cut too */
        const int32_t n = 3 + below(i % 5000 ? 9 : (int)sizeof(line) - 3);
        search_rig_add(&rig, i, (struct rw_str){line + sizeof(line) - n, n});
        search_rig_end_batch(&rig);
    }
    assert_string_equal(answer("end | count"), "20000 ");
}

/* LogQL has no words: Grafana asks for a trace id as a part of the line. */
static void a_trace_id_is_found_as_a_part_without_a_scan(void **state)
{
    (void)state;
    char line[64];
    for (unsigned i = 0; i < 50; i++) {
        snprintf(line, sizeof(line), "trace=%s%016x%016x", i == 47 ? "ff" : "", i % 40, i % 40);
        search_rig_add(&rig, i, rw_str(line));
        search_rig_end_batch(&rig);
    }
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    assert_string_equal(answer("*00000000000000070000000000000007*"), "47 7 ");
    assert_int_equal(rig.progress.granules_read, 2);
}

static void pages_are_in_order_however_late_records_are(void **state)
{
    (void)state;
    int times[400];
    struct rw_buf wanted = {0};
    rig.build.stripe_bytes = 200;
    for (int i = 0; i < 400; i++) {
        times[i] = below(10) ? i / 20 : below(20);
        search_rig_add(&rig, times[i] * 1000, rw_str(i % 3 ? "hit" : "miss"));
        if (below(4) == 0 || i == 399)
            search_rig_end_batch(&rig);
        if (i == 350)
            assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    }
    for (int round = 0; round < 40; round++) {
        const int up = round % 2, limit = 1 + below(300), from = below(6), to = 14 + below(7);
        char query[160];
        rw_buf_clear(&wanted);
        for (int k = 0, n = 0; k < 20 * 400; k++) {
            const int at = up ? k : 20 * 400 - 1 - k, i = at % 400;
            if (times[i] == at / 400 && i % 3 && times[i] >= from && times[i] < to && n++ < limit)
                rw_buf_printf(&wanted, "%d ", i);
        }
        snprintf(query, sizeof(query),
                 "hit _time:[1970-01-01T00:00:%02d,1970-01-01T00:00:%02d)"
                 " | sort _time %s | limit %d",
                 from, to, up ? "asc" : "desc", limit);
        rig.run.memory_bytes = round % 3 ? 1 << 20 : 2000;
        assert_string_equal(answer(query), rw_buf_cstr(&wanted));
    }
    rw_buf_deinit(&wanted);
}

static void an_export_reads_late_records_only_a_few_times(void **state)
{
    (void)state;
    enum { RECORDS = 8000 };
    static const char *const queries[] = {"*", "| sort _time asc"};
    rig.build.stripe_bytes = 30000;
    for (int i = 0; i < RECORDS; i++) {
        search_rig_add(&rig, RECORDS + i - (below(20) ? 0 : below(RECORDS)), rw_str("line"));
        if (i % 400 == 399)
            search_rig_end_batch(&rig);
    }
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    for (size_t i = 0; i < RW_COUNT(queries); i++) {
        rig.run.page_rows = 2 * RECORDS;
        rig.run.memory_bytes = 32 << 20;
        char *in_one_page = strdup(answer(queries[i]));
        rig.run.page_rows = 100;
        rig.run.memory_bytes = 120000; /* not for all lines */
        assert_string_equal(answer(queries[i]), in_one_page);
        assert_in_range(rig.progress.records_scanned, RECORDS, 10 * RECORDS);
        free(in_one_page);
    }
}

static void frequent_pairs_of_words_are_counted_without_reading(void **state)
{
    (void)state;
    static const char *const words[] = {"job", "JOB", "Über", "über", "错", "错误", "bad", "x1"};
    static const char *const gaps[] = {" ", " ", " ", " ", "  ", "-", "", "\\u0020"};
    char text[LINE_SIZE];
    rig.build.stripe_bytes = 1 << 20;
    for (int i = 0; i < 1000; i++) {
        for (int k = 0, n = 0; k < 20; k++)
            n += sprintf(text + n, "%s%s", words[below(8)], gaps[below(8)]);
        search_rig_add(&rig, i, rw_str(text));
        if (i % 100 == 0)
            search_rig_end_batch(&rig);
    }
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    for (int i = 0; i < 8 * 8 * 4; i++) {
        sprintf(text, "`%s%s%s` | count", words[i % 8], gaps[3 + i / 64], words[i / 8 % 8]);
        answer(text);
        assert_int_equal(rig.progress.matches, search_rig_count_plainly(&rig, rw_str(text)));
    }
    answer("\"Job job\" | count");
    assert_true(rig.progress.matches > 0 && rig.progress.records_scanned == 0);
}

static void small_stripes_are_merged(void **state)
{
    (void)state;
    for (int i = 0; i < 200; i++) {
        search_rig_add(&rig, i, rw_str("word and word"));
        assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    }
    assert_string_equal(answer("word | count"), "200 ");
    assert_int_equal(rig.progress.stripes, 4); /* 3 * 64 + 8 */
    assert_int_equal(rig.progress.records_scanned, 8);
}

static const char *const cases[][2] = {
    {"*abc* OR ~`o\\w`| context 1", "2 1 0 "},
    {"_time:>=1970-01-01T00:00:01 | count by service_name, level", "b,error,1 logs,unknown,1 "},
    {"n.m:>1 | stats quantile(0.5, n.m)", "1 "},
    {"10.0.0.1", "2 "}};

static void add_three_lines(void)
{
    static const char *const lines[] = {"{\"app\":\"a\",\"n\":{\"m\":2},\"msg\":\"x\\n1abc\"}",
                                        "app=b level=error", "10.0.0.1"};
    for (int i = 0; i < 3; i++) {
        search_rig_add(&rig, i * 1000, rw_str(lines[i]));
        search_rig_end_batch(&rig);
    }
}

static void check_cases(void)
{
    rw_cache_clear(rig.source.cache);
    for (size_t i = 0; i < RW_COUNT(cases); i++)
        assert_string_equal(answer(cases[i][0]), cases[i][1]);
}

static void no_damaged_byte_changes_an_answer(void **state)
{
    (void)state;
    struct rw_buf file = {0};
    struct rw_path path;
    add_three_lines();
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    assert_int_equal(rw_stripe_path(&path, DIR, 0, 3), RW_OK);
    assert_int_equal(rw_file_load(&sim.env, path.s, &file), RW_OK);
    for (size_t i = 0; i < file.n; i++) {
        file.p[i] ^= 0x41;
        assert_int_equal(rw_file_replace(&sim.env, path.s, file.p, file.n, false), RW_OK);
        file.p[i] ^= 0x41;
        check_cases();
    }
    rw_buf_deinit(&file);
}

/* The header's checksum covers the version, and is a part of the key of every stored result. */
static void an_index_of_version_3_is_built_again(void **state)
{
    (void)state;
    enum { VERSION_AT = 8, CRC_AT = 144 };
    struct rw_buf file = {0};
    struct rw_path path;
    add_three_lines();
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    assert_int_equal(rw_stripe_path(&path, DIR, 0, 3), RW_OK);
    assert_int_equal(rw_file_load(&sim.env, path.s, &file), RW_OK);
    rw_store_be32(file.p + VERSION_AT, 3);
    rw_store_be32(file.p + CRC_AT, rw_crc32c(0, file.p, CRC_AT));
    assert_int_equal(rw_file_replace(&sim.env, path.s, file.p, file.n, false), RW_OK);
    check_cases();
    assert_int_equal(rig.progress.stripes, 0);
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    check_cases();
    assert_int_equal(rig.progress.stripes, 1);
    rw_buf_deinit(&file);
}

static void an_index_of_other_records_is_not_believed(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++)
        search_rig_add(&rig, 0, rw_str("lost in a crash"));
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
    assert_int_equal(rw_log_truncate(rig.source.log, 0), RW_OK);
    add_three_lines();
    check_cases();
}

static void lack_of_memory_never_gives_a_wrong_answer(void **state)
{
    (void)state;
    char dir[] = "/tmp/rollway-search-XXXXXX"; /* the simulated disk can not run out of memory */
    assert_non_null(mkdtemp(dir));
    search_rig_close(&rig);
    search_rig_open(&rig, rw_os_env(), dir);
    add_three_lines();
    for (uint64_t n = 1, made = 1; n <= made + 1; n++) {
        assert_int_equal(rw_catalog_prune(rw_os_env(), dir, INT64_MAX), RW_OK);
        rw_cache_clear(rig.source.cache);
        rw_mem_fail_at(n, 0);
        search_rig_index(&rig, &indexed);
        for (size_t i = 0; i < RW_COUNT(cases); i++)
            if (search_rig_search(&rig, rw_str(cases[i][0])) == RW_OK && !rig.answer.failed)
                assert_string_equal(rw_buf_cstr(&rig.answer), cases[i][1]);
        made = rw_mem_count();
        rw_mem_fail_at(0, 0);
        check_cases();
    }
}

static bool is_cached(struct rw_cache *c, int key)
{
    struct rw_cached *entry = rw_cache_get(c, rw_slice(&key, sizeof(key)));
    const bool found = entry;
    rw_cached_release(entry);
    return found;
}

static void the_cache_drops_the_unused_and_the_expired(void **state)
{
    (void)state;
    static const char value[1000];
    struct rw_cache *c = rw_cache_new(&sim.env, 10000);
    for (int key = 0; key < 20; key++) {
        rw_cache_put(c, rw_slice(&key, sizeof(key)), rw_slice(value, sizeof(value)), key == 19);
        assert_true(is_cached(c, 0) && rw_cache_usage(c).bytes <= 10000);
    }
    assert_true(!is_cached(c, 1) && is_cached(c, 19));
    rw_sim_clock_advance(&sim.clock, 1000);
    assert_true(is_cached(c, 18) && !is_cached(c, 19));
    rw_cache_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_part_of_a_line_is_found),
        TEST(escapes_hide_nothing_from_a_scan),
        TEST(every_letter_is_found_in_its_other_case_at_every_place),
        TEST(batches_of_any_size_are_read_across_the_ends_of_reads),
        TEST(a_trace_id_is_found_as_a_part_without_a_scan),
        TEST(pages_are_in_order_however_late_records_are),
        TEST(frequent_pairs_of_words_are_counted_without_reading),
        TEST(small_stripes_are_merged),
        TEST(an_export_reads_late_records_only_a_few_times),
        TEST(an_index_of_version_3_is_built_again),
        TEST(no_damaged_byte_changes_an_answer),
        TEST(an_index_of_other_records_is_not_believed),
        TEST(lack_of_memory_never_gives_a_wrong_answer),
        TEST(the_cache_drops_the_unused_and_the_expired),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
