/* JAAS text as people write it, and its mistakes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "base/assert.h"
#include "sasl/mechanism.h"
#include "sasl/plain.h"

static void test_options(void **state)
{
    (void)state;
    static const char text[] = "a.ScramLoginModule REQUIRED username = 's' user_x=\"no\"; // one\n"
                               "a.PlainLoginModule optional username=p-1 /* ; */\n"
                               "  user_a=\"\\\\ \\\" \\t \\101 ' //\" \"user_b@c\"='' user_d=1";
    struct rw_arena arena = {0};
    struct rw_jaas *jaas;
    assert_int_equal(rw_jaas_parse(rw_str(text), &arena, &jaas, NULL), RW_OK);
    assert_string_equal(rw_jaas_option(jaas, RW_SASL_SCRAM_512, "username"), "s");
    assert_string_equal(rw_jaas_option(jaas, RW_SASL_PLAIN, "username"), "p-1");
    assert_null(rw_jaas_option(jaas, RW_SASL_PLAIN, "password"));
    assert_true(rw_plain_check(jaas, rw_str("a"), rw_str("\\ \" \t A ' //")));
    assert_true(rw_plain_check(jaas, rw_str("d"), rw_str("1")));
    assert_false(rw_plain_check(jaas, rw_str("x"), rw_str("no")));
    assert_false(rw_plain_check(jaas, rw_str("b@c"), rw_str("")));
    assert_false(rw_plain_check(jaas, rw_str("nobody"), rw_str("")));
    rw_arena_deinit(&arena);
}

static void test_mistakes_quote_nothing(void **state)
{
    (void)state;
    static const char *const bad[] = {"",
                                      "M a=secret;",
                                      "M required secret;",
                                      "M required a=;",
                                      "M required a=\"secret",
                                      "M required a=\"secret\\\"",
                                      "M required a=\"secret\\0\";"};
    struct rw_arena arena = {0};
    struct rw_jaas *jaas;
    struct rw_err err;
    for (size_t i = 0; i < RW_COUNT(bad); i++) {
        assert_int_equal(rw_jaas_parse(rw_str(bad[i]), &arena, &jaas, &err), RW_E_INVAL);
        assert_non_null(strstr(err.text, "at character"));
        assert_null(strstr(err.text, "secret"));
    }
    assert_int_equal(rw_jaas_parse_section(rw_str("A { M required; };"), "B", &arena, &jaas, &err),
                     RW_E_NOT_FOUND);
    assert_int_equal(rw_jaas_parse_section(rw_str("A { M required;"), "A", &arena, &jaas, &err),
                     RW_E_INVAL);
    rw_arena_deinit(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_options),
                                       cmocka_unit_test(test_mistakes_quote_nothing)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
