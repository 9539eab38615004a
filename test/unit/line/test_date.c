/* Times of log lines in one form. */
#include "line/date.h"
#include "unit.h"

static void test_forms(void **state)
{
    (void)state;
    static const char *const forms[][2] = {
        {"2026", "2026"},
        {"2026-11", "2026-11"},
        {"2026-11-23T06:32:30.123456+02:00", "2026-11-23T06:32:30.123456+02:00"},
        {"2026-11-23 06:32:30,123", "2026-11-23T06:32:30.123"},
        {"2026-11-23 06:32:30 +0100 CET", "2026-11-23T06:32:30+01:00"},
        {"2026-11-23 06:32:30 UTC", "2026-11-23T06:32:30Z"},
        {"2026/11/23 06:32:30", "2026-11-23T06:32:30"},
        {"23/Nov/2026:06:32:30 +0000", "2026-11-23T06:32:30Z"},
        {"23/Nov/2026:06:32:30", "2026-11-23T06:32:30"},
        {"Nov  3 06:32:30", "0000-11-03T06:32:30"},
        {"Nov 23 2026 06:32:30", "2026-11-23T06:32:30"},
        {"1795415550", "2026-11-23T06:32:30.000Z"},
        {"1795415550.123", "2026-11-23T06:32:30.123Z"},
        {"1795415550123", "2026-11-23T06:32:30.123Z"},
        {"1795415550123456", "2026-11-23T06:32:30.123Z"},
        {"1795415550123456789", "2026-11-23T06:32:30.123Z"}};
    char date[RW_LINE_DATE];
    for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
        assert_true(rw_line_date(rw_str(forms[i][0]), date));
        assert_string_equal(date, forms[i][1]);
    }
    static const char *const none[] = {
        "",    "Nov 23 server is up", "23/Foo/2026:06:32:30", "-5", "12:00", "1e300",
        "now", "23/Nov/2026"};
    for (size_t i = 0; i < sizeof(none) / sizeof(none[0]); i++)
        assert_false(rw_line_date(rw_str(none[i]), date));
}

static void test_complete(void **state)
{
    (void)state;
    static const char *const dates[][2] = {
        {"2026", "2026-01-01T00:00:00.000000000"},
        {"2026-11-23", "2026-11-23T00:00:00.000000000"},
        {"2026-11-23T06:32Z", "2026-11-23T06:32:00.000000000"},
        {"2026-11-23T06:32:30.12-01:00", "2026-11-23T06:32:30.120000000"},
        {"2026-11-23T06:32:30.123456789Z", "2026-11-23T06:32:30.123456789"}};
    for (size_t i = 0; i < sizeof(dates) / sizeof(dates[0]); i++) {
        char date[RW_LINE_DATE] = "";
        memcpy(date, dates[i][0], strlen(dates[i][0]));
        rw_line_date_complete(date);
        assert_string_equal(date, dates[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_forms),
                                       cmocka_unit_test(test_complete)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
