/* Entries of several lines. Each line here begins with what is expected of it: + goes on with the
 * entry; a letter begins one of that level, - one without. */
#include "line/entry.h"
#include "line/head.h"
#include "unit.h"

static void check(const char *const *lines)
{
    struct rw_line_entry e = {0};
    struct rw_line_record r;
    struct rw_line_time time;
    rw_line_record_init(&r);
    for (; *lines; lines++) {
        const struct rw_str line = rw_str(*lines + 1);
        assert_int_equal(rw_line_parse(RW_LINE_AUTO, NULL, line, &r, NULL), RW_OK);
        const bool goes_on =
            rw_line_entry_next(&e, &r, rw_line_head_time(line, NULL, &time)) == RW_LINE_GOES_ON;
        if (**lines != (goes_on ? '+' : e.level.p ? e.level.p[0] : '-'))
            fail_msg("%s", *lines);
    }
    rw_line_record_deinit(&r);
}

static void test_with_times(void **state)
{
    (void)state;
    check((const char *const[]){
        "e2026-11-23 06:32:30 ERROR query failed",
        "+SELECT *",
        "+  FROM t WHERE a IN (",
        "+  '2026-01-01 00:00:00')",
        "+java.sql.SQLException: no",
        "+\tat a.B.c(B.java:1)",
        "+Caused by: x",
        "i2026-11-23 06:32:31 INFO next",
        "eTraceback (most recent call last):",
        "+  File \"a.py\"",
        "+KeyError: 'id'",
        "+During handling of the above exception, another exception occurred:",
        "+Traceback (most recent call last):",
        "i2026/11/23 06:32:32 INFO serving",
        "fpanic: runtime error: index out of range",
        "+goroutine 1 [running]:",
        "+main.main()",
        "+\t/src/main.go:8 +0x1d",
        "w{\"level\":\"warn\"}",
        "-text",
        NULL});
}

static void test_without_times(void **state)
{
    (void)state;
    check((const char *const[]){"efail: Shop.Orders[0]", "+      Order failed",
                                "+      System.Exception: no", "iinfo: Shop.Orders[0]", "-hello",
                                "eERROR:root:boom",
                                "+Traceback (most recent call last):", "+ValueError: x",
                                "iINFO again", "i INFO started", "e ERROR stopped", NULL});
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_with_times),
                                       cmocka_unit_test(test_without_times)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
