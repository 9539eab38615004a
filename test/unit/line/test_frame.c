/* Octet-counted syslog messages, and lines that only look like them. */
#include "unit.h"

#include "line/frame.h"

static void test_frames(void **state)
{
    (void)state;
    static const char *const cases[][3] = {{"7 <13>one", "<13>one", ""},
                                           {"7 <13>on27 <13>two", "<13>on2", "7 <13>two"},
                                           {"7 <13>one7 <", "<13>one", "7 <"},
                                           {"7 <13>a\nb\r\nmore", "<13>a\nb", "more"},
                                           {"8 <13>one\n<13>two", "<13>one", "<13>two"}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *in = cases[i][0];
        struct rw_slice message;
        size_t used;
        for (size_t n = 0; n < 9; n++)
            assert_int_equal(rw_line_frame(rw_slice(in, n), &message, &used),
                             RW_LINE_FRAME_INCOMPLETE);
        assert_int_equal(rw_line_frame(rw_slice(in, strlen(in)), &message, &used), RW_LINE_FRAME);
        assert_int_equal(message.n, strlen(cases[i][1]));
        assert_memory_equal(message.p, cases[i][1], message.n);
        assert_string_equal(in + used, cases[i][2]);
    }
}

static void test_lines(void **state)
{
    (void)state;
    static const char *const lines[] = {"<13>one\n",
                                        "12\n",
                                        "3 < 4\n",
                                        "0 <13>a\n",
                                        "2 <13>a\n",
                                        "4 <>ab\n",
                                        "7 <13>a numbered line\n",
                                        "1700000000 <13>a\n"};
    struct rw_slice message;
    size_t used;
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
        assert_int_equal(rw_line_frame(rw_slice(lines[i], strlen(lines[i])), &message, &used),
                         RW_LINE_NO_FRAME);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_frames), cmocka_unit_test(test_lines)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
