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
        {"level", "50", 5},          {"level", "60", 8},          {"level", "3", -1},
        {"PRIORITY", "0", 8},        {"PRIORITY", "7", 1},        {"level", "400", 5},
        {"level", "900", 4},         {"level", "40000", 5},       {"level", "9", -1},
        {"level", "99999", -1},      {"levelno", "30", 4},        {"levelno", "50", 6},
        {"severityNumber", "17", 5}, {"severity_number", "9", 2}, {"severityNumber", "0", -1},
        {"severity", "ERROR", 5},    {"level", "-4", -1},         {"level", "9999999999", -1}};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
        assert_int_equal(rw_line_level_in(rw_str(numbers[i].field), rw_str(numbers[i].text)),
                         numbers[i].rank);
}

static void test_scales(void **state)
{
    (void)state;
    static const struct {
        const char *scale, *text;
        int rank;
    } levels[] = {{"syslog", "0", 8},
                  {"nextcloud", "0", 1},
                  {"nextcloud", "5", -1},
                  {"dotnet", "5", 6},
                  {"python", "30", 4},
                  {"pino", "30", 2},
                  {"otel", "17", 5},
                  {"syslog", "warn", 4},
                  {"-4:debug,0:info", "-1", 1},
                  {"-4:debug,0:info", "-5", -1},
                  {"-4:debug,0:info", "9", 2},
                  {"", "3", -1}};
    static const char *const malformed[] = {"Syslog",
                                            "0",
                                            "0:",
                                            "0:loud",
                                            ":info",
                                            "1:info,1:warn",
                                            "1:info,,2:warn",
                                            "1:i,2:i,3:i,4:i,5:i,6:i,7:i,8:i,9:i,10:i,11:i,12:i,13:"
                                            "i,14:i,15:i,16:i,17:i,18:i,19:i,20:i,21:i"};
    struct rw_line_scale scale;
    for (size_t i = 0; i < sizeof(levels) / sizeof(levels[0]); i++) {
        assert_true(rw_line_scale_read(rw_str(levels[i].scale), &scale));
        assert_int_equal(rw_line_level_on(&scale, rw_str(levels[i].text)), levels[i].rank);
    }
    for (size_t i = 0; i < sizeof(malformed) / sizeof(malformed[0]); i++)
        assert_false(rw_line_scale_read(rw_str(malformed[i]), &scale));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_names), cmocka_unit_test(test_numbers),
                                       cmocka_unit_test(test_scales)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
