/* The times and levels that lines of text begin with. */
#include "line/date.h"
#include "line/head.h"
#include "unit.h"

#define T "2026-11-23T06:32:30"

static void test_times(void **state)
{
    (void)state;
    static const char *const lines[][2] = {
        {"2026-11-23T06:32:30Z ERROR boom", T "Z"},
        {"[2026-11-23 06:32:30,437] INFO", T ".437"},
        {"2026/11/23 06:32:30 Zone is up", T},
        {"2026-11-23 06:32:30 UTC+8 x", T "+08:00"},
        {"2026-11-23 06:32:30.1234567891234 -05:00 x", T ".123456789-05:00"},
        {"2026-11-23 06:32:30.123 -03 [869] LOG:", T ".123-03:00"},
        {"2026-11-23 06:32:30 CEST [869] LOG:", T "+02:00"},
        {"2026-11-23 06:32:30 POST /", T},
        {"2026-11-23 06:32:30 -1.5 degrees", T},
        {"2026-11-23 06:32:30 PM x", "2026-11-23T18:32:30"},
        {"Nov 23, 2026 12:32:30 AM org.Main run", "2026-11-23T00:32:30"},
        {"[Sun Dec  4 04:47:44.123456 2005] [notice]", "2005-12-04T04:47:44.123456"},
        {"Mon Nov 23 06:32:30 PST 2026 done", T "-08:00"},
        {"Mon, 23 Nov 2026 06:32:30 GMT app", T "Z"},
        {"Nov 23 06:32:30 web1 sshd[1]: x", "0000-11-23T06:32:30"},
        {"23-Nov-2026 06:32:30.123 SEVERE [main]", T ".123"},
        {"1:M 23 Nov 2026 06:32:30.123 * Ready", T ".123"},
        {"23.11.2026 06:32:30 x", T},
        {"11/23/2026 6:32:30 AM x", T},
        {"23/11/2026 06:32:30 x", T},
        {"20261123-6:32:30:7|Step|", T ".007"},
        {"261123 063230 148 INFO dfs.DataNode: x", T},
        {"26/11/23 06:32:30 INFO spark.Executor: x", T},
        {"11-23 06:32:30.811  1702  2395 D Tag: x", "0000-11-23T06:32:30.811"},
        {"E1123 06:32:30.000001 1 main.go:42] x", "0000-11-23T06:32:30.000001"},
        {"INFO  [main thread] 2026-11-23 06:32:30,123 x", T ".123"},
        {"I, [2026-11-23T06:32:30.5 #12]  INFO -- : x", T ".5"},
        {"ERROR:root:2026-11-23 06:32:30,123 x", T ".123"},
        {"main ERROR 2026-11-23 06:32:30 x", T},
        {"shop: 2026/11/23 06:32:30 started", T},
        {"[WARN][2026-11-23 06:32:30] x", T},
        {"web  | 2026-11-23 06:32:30 x", T},
        {"[GIN] 2026/11/23 - 06:32:30 | 200 |", T},
        {"1795415550.123 12 10.0.0.1 TCP_MISS/200", T ".123Z"},
        {"- 1795415550 2026.11.23 node7 x", T ".000Z"},
        {"type=LOGIN msg=audit(1795415550.123:7): x", T ".123Z"},
        {"::1 - bob [23/Nov/2026:06:32:30 +0200] \"GET", T "+02:00"},
        /* Not the line's time, or none at all. */
        {"msg=\"::1 - - [17/May/2015:10:05:03 +0200]\"", ""},
        {"expires 2026-11-23T06:32:30Z", ""},
        {"WARN token expires: 2026-11-23T06:32:30Z", ""},
        {"order 1795415550 placed", ""},
        {"1795415550 bytes", ""},
        {"261123 063230 bytes were sent", ""},
        {"23/11/26 06:32:30 INFO started", ""},
        {"2026-02-29 06:32:30 x", ""},
        {"2026-11-23 is a Monday", ""},
        {"Sun Dec 04 04:47:44", ""}};
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        struct rw_line_time t;
        char date[RW_LINE_DATE] = "";
        if (rw_line_head_time(rw_str(lines[i][0]), NULL, &t))
            assert_true(rw_line_date(t.text, date));
        if (strcmp(date, lines[i][1]) != 0)
            fail_msg("%s: %s", lines[i][0], date);
        assert_true(!date[0] || rw_line_may_have_time(rw_str(lines[i][0])));
    }
}

static void test_what_is_unclear(void **state)
{
    (void)state;
    struct rw_line_time t;
    assert_true(rw_line_head_time(RW_STR_LIT("03/04/2026 06:32:30 CST x"), NULL, &t));
    assert_int_equal(t.order, RW_LINE_UNCLEAR_ORDER);
    assert_int_equal(t.zone, RW_LINE_UNCLEAR_ZONE);
    assert_true(rw_line_head_time(RW_STR_LIT("done at 03/04/26 6h32"), "%d/%m/%y %Hh%M", &t));
    assert_int_equal(rw_line_clock_s(&t, 0), 1775197920);
    assert_non_null(rw_line_time_format_problem("%H:%M"));
    assert_non_null(rw_line_time_format_problem("%F %Q"));
}

static void test_missing_year(void **state)
{
    (void)state;
    const int64_t new_year_2027_ms = 1798761600000;
    struct rw_line_time t;
    assert_true(rw_line_time_read(RW_STR_LIT("Dec 31 23:59:59"), NULL, &t));
    assert_int_equal(rw_line_clock_s(&t, new_year_2027_ms), 1798761599);
    assert_true(rw_line_time_read(RW_STR_LIT("Jan  1 09:00:00"), NULL, &t)); /* in Japan */
    assert_int_equal(rw_line_clock_s(&t, new_year_2027_ms - 1000), 1798794000);
    assert_true(rw_line_time_read(RW_STR_LIT("Feb 29 00:00:00"), NULL, &t));
    assert_int_equal(rw_line_clock_s(&t, new_year_2027_ms), 1709164800);
}

static void test_numbers_keep_nanoseconds(void **state)
{
    (void)state;
    assert_int_equal(rw_line_unix_ns(RW_STR_LIT("1719320068123900001")), 1719320068123900001);
    assert_int_equal(rw_line_unix_ns(RW_STR_LIT("1719320068123900")), 1719320068123900000);
    assert_int_equal(rw_line_unix_ns(RW_STR_LIT("1719320068.1239")), 1719320068123900000);
    assert_int_equal(rw_line_unix_ns(RW_STR_LIT("1719320068123.9")), 1719320068123900000);
    assert_int_equal(rw_line_unix_ns(RW_STR_LIT("999999999")), 999999999000000000);
    assert_int_equal(rw_line_unix_ns(RW_STR_LIT("9999999999")), 0);
}

static void test_levels(void **state)
{
    (void)state;
    static const char *const lines[][2] = {{"fail: Shop.Orders[0]", "fail"},
                                           {"2026-11-23 06:32:30 dbug: Shop[0]", "dbug"},
                                           {"[06:32:30 WRN] x", "WRN"},
                                           {"2026-11-23 06:32:30 UTC [7] LOG:  ready", "LOG"},
                                           {"E1123 06:32:30.1 1 a.go:1] x", "E"},
                                           {"tests that fail: 3", ""},
                                           {"fine weather", ""},
                                           {"no error here", ""}};
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        const struct rw_str level = rw_line_head_level(rw_str(lines[i][0]));
        if (level.p ? !rw_str_is(level, lines[i][1]) : lines[i][1][0])
            fail_msg("%s", lines[i][0]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_times), cmocka_unit_test(test_what_is_unclear),
        cmocka_unit_test(test_missing_year), cmocka_unit_test(test_numbers_keep_nanoseconds),
        cmocka_unit_test(test_levels)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
