/* JSON as programs get it wrong. */
#include "line/mend.h"
#include "unit.h"

static void test_lines(void **state)
{
    (void)state;
    unit_parses(RW_LINE_AUTO, "{\"a\":NaN,\"b\":[-Infinity],\"c\":1}",
                "a:s=NaN b:j=[\"-Infinity\"] c:n=1");
    unit_parses(RW_LINE_AUTO, "{\"a\":\"\\x22M\\xC3\\xBC\\x5C\",\"b\":,\"c\":-}",
                "a:s=\"Mü\\ b:z=null c:s=-");
    unit_parses(RW_LINE_AUTO, "{\"a\":\"C:\\dir\tx\",}", "a:s=C:\\dir\tx");
    unit_parses(RW_LINE_AUTO, "{a b}", "message:s={a b}");
    unit_parses(RW_LINE_AUTO, "{\"a\":1} x", "message:s={\"a\":1} x");
}

static void test_cut_off(void **state)
{
    (void)state;
    static const char *const texts[][2] = {{"{\"a\":1,\"b\":\"x", "{\"a\":1}"},
                                           {"{\"a\":\"x\"", "{\"a\":\"x\"}"},
                                           {"{\"a\":{\"b\":[1,2", "{\"a\":{\"b\":[1]}}"},
                                           {"{\"a\"", "{}"}};
    struct rw_line_mended mended;
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_true(rw_line_mend_json(rw_str(texts[i][0]), &arena, &mended));
        assert_true(mended.is_cut);
        assert_string_equal(mended.json.p, texts[i][1]);
    }
    rw_arena_deinit(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_lines),
                                       cmocka_unit_test(test_cut_off)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
