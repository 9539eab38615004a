/* Numbers against each other, to the last digit. */
#include "line/number.h"
#include "unit.h"

static void test_order(void **state)
{
    (void)state;
    static const char *const up[] = {"-1e400",
                                     "-9007199254740993",
                                     "-9007199254740992",
                                     "-1.5",
                                     "-0.02",
                                     "-0.01",
                                     "0",
                                     "1e-99999999999",
                                     "0.0999",
                                     "0.1",
                                     "1",
                                     "1.00000000000000000001",
                                     "9.9",
                                     "10",
                                     "9007199254740992",
                                     "9007199254740993",
                                     "18446744073709551615",
                                     "18446744073709551616",
                                     "1e99999999999"};
    int n = sizeof(up) / sizeof(up[0]);
    for (int i = 0; i < n; i++)
        for (int j = 0; j < n; j++) {
            int is = rw_line_number_compare(rw_str(up[i]), rw_str(up[j]));
            assert_int_equal((is > 0) - (is < 0), (i > j) - (i < j));
        }
}

static void test_equal(void **state)
{
    (void)state;
    static const char *const same[][2] = {
        {"0", "-0.0e5"},     {"1", "1.0"},      {"1200", "0.0120e5"}, {"1e3", "1000"},
        {"12.5", "1.25E+1"}, {"0.001", "1e-3"}, {"100", "100.00"},    {"-7", "-70e-1"}};
    for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++)
        assert_int_equal(rw_line_number_compare(rw_str(same[i][0]), rw_str(same[i][1])), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_order), cmocka_unit_test(test_equal)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
