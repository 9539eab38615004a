/* logfmt, as Go's and our own loggers write it. */
#include "unit.h"

static void test_pairs(void **state)
{
    (void)state;
    unit_parses(RW_LINE_LOGFMT, "level=info msg=\"hello world\" n=12 f=-0.5 ok=true none=null flag",
                "level:s=info msg:s=hello world n:n=12 f:n=-0.5 ok:b=true none:z=null flag:b=true");
    unit_parses(RW_LINE_LOGFMT, "  a=  b=\"\"\tc=x=y ", "a:s= b:s= c:s=x=y");
    /* What is quoted is text; leading zeros are no number. */
    unit_parses(RW_LINE_LOGFMT, "a=\"1\" b=007 c=1.2.3", "a:s=1 b:s=007 c:s=1.2.3");
}

static void test_escapes(void **state)
{
    (void)state;
    unit_parses(RW_LINE_LOGFMT, "a=\"x\\\"y\\\\z\\n\\u00e9\\u00\"", "a:s=x\"y\\z\n\xc3\xa9\\u00");
    unit_parses(RW_LINE_LOGFMT, "a=\"\\x1b[31m\\a\\b\\f\\v\\r\\t \\U0001f600\\ud83d\\ude00\"",
                "a:s=\x1b[31m\a\b\f\v\r\t \xf0\x9f\x98\x80\xf0\x9f\x98\x80");
    /* What is no escape keeps its backslash. */
    unit_parses(RW_LINE_LOGFMT, "a=\"C:\\dir \\xg1 \\ud83d \\Uffffffff\"",
                "a:s=C:\\dir \\xg1 \\ud83d \\Uffffffff");
}

static void test_single_quotes(void **state)
{
    (void)state;
    unit_parses(RW_LINE_AUTO, "status=200 request='\"GET / HTTP/1.1\"' n=1",
                "status:n=200 request:s=\"GET / HTTP/1.1\" n:n=1");
    unit_parses(RW_LINE_LOGFMT, "a='x' b='y", "a:s='x' b:s='y");
    unit_parses(RW_LINE_LOGFMT, "a='tis b=it's c=1", "a:s='tis b:s=it's c:n=1");
}

static void test_refusals(void **state)
{
    (void)state;
    unit_refuses(RW_LINE_LOGFMT, "a=\"open", "character 3: a quote is not closed");
    unit_refuses(RW_LINE_LOGFMT, "a=\"open\\\"", "character 3: a quote is not closed");
    unit_refuses(RW_LINE_LOGFMT, "=1", "character 1: a name was expected");
    unit_refuses(RW_LINE_LOGFMT, "a=\"x\"y", "character 6: a blank was expected behind the quote");
    unit_refuses(RW_LINE_LOGFMT, "a\"b=1", "character 2: a quote in a name");
    unit_refuses(RW_LINE_LOGFMT, "only a sentence", "no name=value in the line");
}

static void has_pairs(enum rw_line_logfmt how, const char *line, const char *expected)
{
    struct rw_line_record r;
    struct rw_buf out = {0};
    rw_line_record_init(&r);
    assert_int_equal(rw_line_parse_logfmt(rw_str(line), how, &r, NULL), RW_OK);
    unit_show(&r, &out);
    assert_string_equal(rw_buf_cstr(&out), expected);
    rw_buf_deinit(&out);
    rw_line_record_deinit(&r);
}

static void test_sentences(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"opened by root(uid=0)", "uid:n=0"},
        {"got {code=0,parts=[{a=1,b=2}],n=3}.", "code:n=0 parts:s=[{a=1,b=2}] n:n=3"},
        {"Retry(max=10, sleep=5 ms)", "max:n=10 sleep:n=5"},
        {"up,ready=true,policy=3;x=", "ready:b=true policy:n=3 x:s="},
        {"[a=1][b=\"x)\",c=]", "a:n=1 b:s=x) c:s="},
        {"as dn=cn=a,dc=b isr=0,2 v[0]=f(x)", "dn:s=cn=a,dc=b isr:s=0,2 v[0]:s=f(x)"},
        {"if (a==b) (=1) c=1,", "c:n=1"}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        has_pairs(RW_LINE_LOGFMT_SENTENCE, cases[i][0], cases[i][1]);
    has_pairs(RW_LINE_LOGFMT_PAIRS, "a=1,b=2 c=:)", "a:s=1,b=2 c:s=:)");
    assert_true(unit_finds("{\"log\":\"a=1,b=2 c=:)\"}", "c", ":)"));
    assert_true(unit_finds("try=2 failed (uid=0)", "uid", "0"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_pairs), cmocka_unit_test(test_escapes),
                                       cmocka_unit_test(test_single_quotes),
                                       cmocka_unit_test(test_refusals),
                                       cmocka_unit_test(test_sentences)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
