/* Levels by the names and numbers of those who write them. */
#include "line/level.h"
#include "unit.h"

static void test_names(void **state)
{
    (void)state;
    static const char *const up[] = {"TRACE", "debug", "Info",  "notice", "WARNING",
                                     "err",   "crit",  "alert", "fatal"};
    for (int i = 0; i < 9; i++)
        assert_int_equal(rw_line_level(rw_str(up[i])), i);
    static const struct {
        const char *text;
        int rank;
    } others[] = {{"SEVERE", 5},    {"W", 4},       {"DPANIC", 6},  {"Information", 2},
                  {"eror", 5},      {"FINE", 1},    {"ERROR ", 5},  {"\x1b[31merror\x1b[39m", 5},
                  {"INFO+2", 2},    {"DEBUG-4", 0}, {"ERROR+4", 5}, {"WARN2", 4},
                  {"warnings", -1}, {"", -1},       {"5", -1},      {"+2", -1},
                  {"\x1b[31m", -1}, {" ", -1}};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        assert_int_equal(rw_line_level(rw_str(others[i].text)), others[i].rank);
}

static void test_numbers(void **state)
{
    (void)state;
    static const struct {
        const char *field, *text;
        int rank;
    } numbers[] = {
        {"level", "10", 0},          {"level", "30", 2},          {"level", "35", 2},
        {"level", "50", 5},          {"level", "60", 8},          {"level", "3", 5},
        {"PRIORITY", "0", 8},        {"PRIORITY", "7", 1},        {"level", "400", 5},
        {"level", "900", 4},         {"level", "40000", 5},       {"level", "9", -1},
        {"level", "99999", -1},      {"levelno", "30", 4},        {"levelno", "50", 6},
        {"severityNumber", "17", 5}, {"severity_number", "9", 2}, {"severityNumber", "0", -1},
        {"severity", "ERROR", 5},    {"level", "-4", -1},         {"level", "9999999999", -1}};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
        assert_int_equal(rw_line_level_in(rw_str(numbers[i].field), rw_str(numbers[i].text)),
                         numbers[i].rank);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_names),
                                       cmocka_unit_test(test_numbers)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
