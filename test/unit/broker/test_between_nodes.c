/* Numbers that nodes of different releases send each other. None may change, and none be used
 * again; a new one is sent only to a broker that has it (broker/route/versions.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include "base/assert.h"
#include "broker/route/versions.h"
#include "broker/search/share.h"
#include "meta/levels.h"
#include "search/query_pack.h"
#include "search/result.h"
#include "wire/api.h"

static void count_up(const size_t *numbers, size_t n)
{
    for (size_t i = 0; i < n; i++)
        assert_int_equal(numbers[i], i);
}

#define COUNT_UP(...)                                                                              \
    count_up((size_t[]){__VA_ARGS__}, sizeof((size_t[]){__VA_ARGS__}) / sizeof(size_t))
#define AT(field) (offsetof(struct rw_search_progress, field) / 8)

static void numbers_of_a_search_stay(void **state)
{
    (void)state;
    COUNT_UP(RW_FILTER_AND, RW_FILTER_OR, RW_FILTER_NOT, RW_FILTER_TEXT, RW_FILTER_REGEX,
             RW_FILTER_COMPARE, RW_FILTER_IN);
    COUNT_UP(RW_EDGE_ANYWHERE, RW_EDGE_WORD, RW_EDGE_VALUE, RW_EDGE_NUMBER);
    COUNT_UP(0, RW_LESS, RW_EQUAL, 3, RW_GREATER);
    COUNT_UP(RW_STAT_COUNT, RW_STAT_RATE, RW_STAT_SUM, RW_STAT_AVG, RW_STAT_MIN, RW_STAT_MAX,
             RW_STAT_FIRST, RW_STAT_LAST, RW_STAT_HISTOGRAM, RW_STAT_QUANTILE, RW_STAT_VALUES,
             RW_STAT_DISTINCT);
    COUNT_UP(RW_QUERY_ROWS, RW_QUERY_GROUPS, RW_QUERY_FIELD_NAMES);
    COUNT_UP(RW_ORIGIN_NONE, RW_ORIGIN_OWN, RW_ORIGIN_LOGQL_LINES, RW_ORIGIN_LOGQL_RANGE,
             RW_ORIGIN_PATTERNS);
    COUNT_UP(RW_SHARE_BEGIN, RW_SHARE_MORE, RW_SHARE_KEEP, RW_SHARE_END);
    COUNT_UP(RW_SHARE_GOES_ON, RW_SHARE_DONE, RW_SHARE_DAMAGED, RW_SHARE_ELSEWHERE,
             RW_SHARE_REFUSED, RW_SHARE_TOO_BIG, RW_SHARE_TIMED_OUT, RW_SHARE_FAILED);
    COUNT_UP(AT(partitions), AT(records_total), AT(records_done), AT(records_unindexed),
             AT(records_scanned), AT(bytes_scanned), AT(bytes_skipped), AT(matches), AT(stripes),
             AT(stripes_outside), AT(stripes_cached), AT(stripes_damaged), AT(granules_read),
             AT(granules_cached), AT(granules_counted), AT(skipped_by_time), AT(skipped_by_words),
             AT(skipped_by_labels), AT(work_us), AT(elapsed_us), AT(records_held_back),
             AT(records_undecoded), AT(granules_from_columns), AT(skipped_by_columns),
             AT(lacking_columns));
}

static int travel(const struct rw_query *q)
{
    struct rw_buf packed = {0};
    struct rw_query *again = rw_query_new();
    rw_query_pack(q, &packed);
    struct rw_unpack in = rw_unpack(rw_packed(&packed));
    (void)rw_query_unpack_origin(&in);
    const int rc = rw_query_unpack_members(&in, again);
    assert_true(rc || (again->only_fields == q->only_fields && !again->filter->ignore_case));
    rw_query_free(again);
    rw_buf_deinit(&packed);
    return rc;
}

static void an_unknown_number_is_refused(void **state)
{
    struct rw_query *q;
    struct rw_err err;
    (void)state;
    assert_int_equal(rw_query_parse(RW_STR_LIT("word | stats avg(took)"), 0, &q, &err), RW_OK);
    assert_int_equal(travel(q), RW_OK);
    q->only_fields = true;
    assert_int_equal(travel(q), RW_OK);
    struct rw_filter *word = q->filter->child;
    const struct rw_filter known = *word;
    word->kind = RW_FILTER_IN + 1;
    assert_int_equal(travel(q), RW_E_INVAL);
    *word = known;
    word->right = RW_EDGE_NUMBER + 1;
    assert_int_equal(travel(q), RW_E_INVAL);
    *word = known;
    q->stats[0].kind = RW_STAT_DISTINCT + 1;
    assert_int_equal(travel(q), RW_E_INVAL);
    rw_query_free(q);
}

static void each_version_has_its_level(void **state)
{
    static const int16_t own[] = {RW_API_SHARE_EXCHANGE, RW_API_SHARE_TASK, RW_API_SEARCH_SHARE,
                                  RW_API_FIND_GROUP, RW_API_RECENT_TRAFFIC};
    char name[] = RW_OWN_FEATURE;
    struct rw_meta_range range = {.name = name, .max = RW_LEVEL_LATEST};
    const struct rw_meta_broker oldest = {0}, newest = {.n_ranges = 1, .ranges = &range};
    (void)state;
    assert_int_equal(rw_meta_broker_level(&newest), RW_LEVEL_LATEST);
    for (size_t i = 0; i < RW_COUNT(own); i++) {
        assert_int_equal(rw_route_version(&oldest, own[i]), 0);
        assert_int_equal(rw_route_version(&newest, own[i]), rw_api_find(own[i])->max);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(numbers_of_a_search_stay),
                                       cmocka_unit_test(an_unknown_number_is_refused),
                                       cmocka_unit_test(each_version_has_its_level)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
