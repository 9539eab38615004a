/* Which parser a line is given to. */
#include <stdio.h>
#include "unit.h"

static void test_auto(void **state)
{
    (void)state;
    unit_parses(RW_LINE_AUTO, " {\"a\":1}", "a:n=1");
    unit_parses(
        RW_LINE_AUTO, "<13>Nov 23 06:32:30 h app: x",
        "facility:s=user level:s=notice time:s=Nov 23 06:32:30 host:s=h app:s=app message:s=x");
    unit_parses(RW_LINE_AUTO, "ts=1 level=info", "ts:n=1 level:s=info");
    unit_parses(RW_LINE_AUTO, "GET /x?a=b 200", "message:s=GET /x?a=b 200");
    /* What only looks like it is text. */
    unit_parses(RW_LINE_AUTO, "{not json", "message:s={not json");
    unit_parses(RW_LINE_AUTO, "<999>x", "message:s=<999>x");
    unit_parses(RW_LINE_AUTO, "a=\"open", "message:s=a=\"open");
}

static void test_sentences(void **state)
{
    (void)state;
    static const char *const text[] = {"retry=3 upload failed, the disk is full",
                                       "user=bob id=7 logged in",
                                       "size=10, free=3",
                                       "http://host/?a=1",
                                       "dGVzdA==",
                                       "f(x)=3 y=2",
                                       "Nov 23 Server started: ok",
                                       "Nov 23 06:32:30 Server started",
                                       "Nov 23 06:32:30 ERROR main: it failed",
                                       "2026-11-23T06:32:30.123456789Z stdout F disk: full",
                                       "2026-11-23T06:32:30.123456789Z Server listening: 80",
                                       "2026-11-23 06:32:30,123 ERROR [main] c.e.Shop: it failed"};
    char expected[160];
    for (size_t i = 0; i < sizeof(text) / sizeof(text[0]); i++) {
        snprintf(expected, sizeof(expected), "message:s=%s", text[i]);
        unit_parses(RW_LINE_AUTO, text[i], expected);
    }
}

static void test_files_of_syslog(void **state)
{
    (void)state;
    unit_parses(
        RW_LINE_AUTO, "Nov  3 06:32:30 web1 sshd[411]: Failed password",
        "time:s=Nov  3 06:32:30 host:s=web1 app:s=sshd pid:s=411 message:s=Failed password");
    unit_parses(RW_LINE_AUTO, "Nov  3 06:32:30 web1 kernel: [ 1.5] x",
                "time:s=Nov  3 06:32:30 host:s=web1 app:s=kernel message:s=[ 1.5] x");
    unit_parses(RW_LINE_AUTO, "2026-11-03T06:32:30.123456+00:00 web1 su: x",
                "time:s=2026-11-03T06:32:30.123456+00:00 host:s=web1 app:s=su message:s=x");
    unit_parses(RW_LINE_AUTO, "2026-11-03T06:32:30Z web1 su[1]: x",
                "time:s=2026-11-03T06:32:30Z host:s=web1 app:s=su pid:s=1 message:s=x");
}

static void test_blank_lines(void **state)
{
    (void)state;
    assert_true(rw_line_is_blank(rw_str("")));
    assert_true(rw_line_is_blank(rw_str(" \t ")));
    assert_false(rw_line_is_blank(rw_str("  .")));
    unit_parses(RW_LINE_AUTO, "", "message:s=");
}

static void test_byte_order_marks(void **state)
{
    (void)state;
    unit_parses(RW_LINE_AUTO, "\xef\xbb\xbf{\"a\":1}", "a:n=1");
    unit_parses(RW_LINE_LOGFMT,
                "\xef\xbb\xbf"
                "a=1",
                "a:n=1");
    unit_parses(RW_LINE_TEXT, "\xef\xbb\xbfhello", "message:s=hello");
}

static void test_text(void **state)
{
    (void)state;
    unit_parses(RW_LINE_TEXT, "{\"a\":1}", "message:s={\"a\":1}");
}

static void test_names(void **state)
{
    (void)state;
    enum rw_line_parser p;
    assert_true(rw_line_parser_named("syslog", &p) && p == RW_LINE_SYSLOG);
    assert_true(rw_line_parser_named("auto", &p) && p == RW_LINE_AUTO);
    assert_true(rw_line_parser_named("logfmt", &p) && p == RW_LINE_LOGFMT);
    assert_false(rw_line_parser_named("xml", &p));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_auto),
                                       cmocka_unit_test(test_text),
                                       cmocka_unit_test(test_names),
                                       cmocka_unit_test(test_sentences),
                                       cmocka_unit_test(test_files_of_syslog),
                                       cmocka_unit_test(test_blank_lines),
                                       cmocka_unit_test(test_byte_order_marks)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
