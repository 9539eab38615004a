/* Many threads give the answers of one: stripes that are built at once, split or merged in pairs.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <cmocka.h>
#include "base/assert.h"
#include "base/mem.h"
#include "os/os.h"
#include "rig.h"

enum { LINES = 1500, MANY = 16 };

static struct search_rig rig;

static const char *const queries[] = {
    "took:>10 -absent | count by user", /* a word has no column, so this one scans */
    "took:>10 | count",
    "| stats by (user) sum(took) as s, quantile(0.5, took), count_uniq(id) | sort by s | limit 9",
    "| count by _time:1s, level",
    "_time:>=1970-01-01T00:00:04 took:<50 | count by level",
    "took:>97",
    "took:>60 | limit 150",
    "took:>90 | sort by _time asc",
    "took:>98 | limit 5 | context 2",
    "level:error | sort by took desc | limit 20",
};

/* The later lines are longer, which misleads an estimate, and some come late. */
static int set_up(void **state)
{
    (void)state;
    char dir[] = "/tmp/rollway-search-XXXXXX", line[200]; /* the simulated disk needs memory */
    assert_non_null(mkdtemp(dir));
    search_rig_open(&rig, rw_os_env(), dir);
    rig.build.stripe_bytes = 1 << 20;
    rig.run.page_rows = 50;
    for (int i = 0; i < LINES; i++) {
        snprintf(line, sizeof(line), "level=%s user=u%d took=%d id=%0*d", i % 7 ? "info" : "error",
                 i * 31 % 211, i * 37 % 100, i < 1000 ? 4 : 90, i);
        search_rig_add(&rig, i % 97 ? i * 10 : i, rw_str(line));
        if (i % 10 == 9)
            search_rig_end_batch(&rig);
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    search_rig_close(&rig);
    return 0;
}

static void index_anew(size_t stripe_bytes, size_t threads)
{
    struct rw_index_state indexed;
    assert_int_equal(rw_catalog_prune(rig.source.env, rw_log_dir(rig.source.log), INT64_MAX),
                     RW_OK);
    rig.build.stripe_bytes = stripe_bytes;
    rig.index_helpers = threads - 1;
    rig.index_rounds = 0;
    assert_int_equal(search_rig_index(&rig, &indexed), RW_OK);
}

static const char *answer(const char *query)
{
    assert_int_equal(search_rig_search(&rig, rw_str(query)), RW_OK);
    return rw_buf_cstr(&rig.answer);
}

static char *answer_of_one_scan(const char *query)
{
    const struct rw_run_args args = rig.run;
    rig.run.tasks_max = 1;
    rig.run.no_index = rig.run.no_cache = true;
    char *copy = strdup(answer(query));
    rig.run = args;
    return copy;
}

static void answers_are_those_of_one_scan(void **state)
{
    (void)state;
    for (size_t stripe_bytes = 8000; stripe_bytes <= 200000; stripe_bytes *= 5) {
        index_anew(stripe_bytes, MANY);
        for (size_t i = 0; i < RW_COUNT(queries); i++) {
            char *wanted = answer_of_one_scan(queries[i]);
            for (size_t tasks = 2; tasks <= 32; tasks *= 2) {
                search_rig_make_long(&rig, tasks);
                rw_cache_clear(rig.source.cache);
                assert_string_equal(answer(queries[i]), wanted);
                assert_string_equal(answer(queries[i]), wanted); /* from the cache */
            }
            free(wanted);
        }
    }
}

static void a_limit_gives_the_first_of_all_groups(void **state)
{
    (void)state;
    char query[80], *all = strdup(answer("| stats by (user) sum(took) as s | sort by s"));
    const char *end = all;
    for (int limit = 1; *end; limit++) {
        end = strchr(end, ' ') + 1;
        snprintf(query, sizeof(query), "| stats by (user) sum(took) as s | sort by s | limit %d",
                 limit);
        assert_int_equal(strlen(answer(query)), end - all);
        assert_memory_equal(rig.answer.p, all, rig.answer.n);
    }
    free(all);
}

static void a_long_stripe_is_split_and_cached_as_a_whole(void **state)
{
    (void)state;
    index_anew(1 << 20, 1);
    search_rig_make_long(&rig, MANY);
    answer(queries[0]);
    assert_int_equal(rig.most_tasks, MANY);
    assert_int_equal(rig.progress.records_scanned, LINES);
    answer(queries[0]);
    assert_int_equal(rig.progress.stripes_cached, 1);
    assert_int_equal(rig.progress.records_scanned, 0);
}

static void a_search_for_lines_widens_only_if_it_is_long(void **state)
{
    (void)state;
    index_anew(500, MANY);
    search_rig_make_long(&rig, MANY);
    rig.tick_us = 0;
    answer("took:>10 | limit 5");
    assert_int_equal(rig.most_tasks, 2);
    index_anew(1 << 20, 1);
    search_rig_make_long(&rig, MANY);
    answer("took:>98 id:>1 | limit 40");
    assert_in_range(rig.most_tasks, MANY / 2, MANY);
}

static void damage_in_a_part_is_reported_each_time(void **state)
{
    (void)state;
    struct rw_path path;
    index_anew(1 << 20, 1);
    assert_int_equal(rw_path_of(&path, rw_log_dir(rig.source.log), 0, RW_SUFFIX_LOG, NULL), RW_OK);
    FILE *log = fopen(path.s, "r+");
    assert_non_null(log);
    assert_int_equal(fseek(log, 40000, SEEK_SET), 0);
    fputs("rot that is longer than the unchecked start of a batch", log);
    assert_int_equal(fclose(log), 0);
    search_rig_make_long(&rig, MANY);
    for (int i = 0; i < 2; i++)
        assert_int_equal(search_rig_search(&rig, rw_str(queries[0])), RW_E_CORRUPT);
}

static void upload_once_split(struct search_rig *r)
{
    if (r->most_tasks < 3 || r->n_objects)
        return;
    assert_int_equal(search_rig_upload(r, 1200, RW_INDEX_ALWAYS), RW_OK);
    search_rig_drop(r, 1200);
}

static void parts_follow_their_records_into_the_bucket(void **state)
{
    for (size_t i = 0; i < RW_COUNT(queries); i += 5) {
        char *wanted = answer_of_one_scan(queries[i]);
        index_anew(1 << 20, 1);
        search_rig_make_long(&rig, MANY);
        rig.meanwhile = upload_once_split;
        assert_string_equal(answer(queries[i]), wanted);
        assert_true(rig.gets > 0);
        free(wanted);
        tear_down(state);
        set_up(state);
    }
}

static void without_memory_a_search_fails_or_is_right(void **state)
{
    (void)state;
    index_anew(60000, MANY);
    search_rig_make_long(&rig, MANY);
    for (size_t i = 0; i < RW_COUNT(queries); i += 5) {
        char *wanted = answer_of_one_scan(queries[i]);
        for (uint64_t n = 1, made = 1; n <= made + 1; n += 1 + n / 50) {
            rw_cache_clear(rig.source.cache);
            rw_mem_fail_at(n, 0);
            const int rc = search_rig_search(&rig, rw_str(queries[i]));
            made = rc ? UINT32_MAX : rw_mem_count();
            rw_mem_fail_at(0, 0);
            if (!rc && !rig.answer.failed)
                assert_string_equal(rw_buf_cstr(&rig.answer), wanted);
            assert_string_equal(answer(queries[i]), wanted);
        }
        free(wanted);
    }
}

static void a_backlog_takes_few_rounds_and_its_stripes_adjoin(void **state)
{
    (void)state;
    struct rw_catalog c = {0};
    index_anew(8000, 1);
    const size_t full_stripes = rig.index_rounds;
    index_anew(8000, MANY);
    assert_in_range(rig.index_rounds, 1, full_stripes / 4);
    assert_int_equal(rw_catalog_load(&c, &rig.source), RW_OK);
    assert_in_range(c.n, full_stripes, full_stripes * 3 / 2);
    for (size_t i = 0; i < c.n; i++)
        assert_int_equal(c.at[i].from, i > 0 ? c.at[i - 1].to : 0);
    rw_catalog_deinit(&c);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(answers_are_those_of_one_scan),
        TEST(a_limit_gives_the_first_of_all_groups),
        TEST(a_long_stripe_is_split_and_cached_as_a_whole),
        TEST(a_search_for_lines_widens_only_if_it_is_long),
        TEST(damage_in_a_part_is_reported_each_time),
        TEST(parts_follow_their_records_into_the_bucket),
        TEST(without_memory_a_search_fails_or_is_right),
        TEST(a_backlog_takes_few_rounds_and_its_stripes_adjoin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
