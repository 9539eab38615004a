/* The addresses of HTTP servers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "base/assert.h"
#include "tls/web.h"

static void test_addresses(void **state)
{
    (void)state;
    static const char *const wrong[] = {"", "http://:1", "[::1", "a:", "a:0", "a:65536", "a:x"};
    struct rw_web_call c = {.port = 443};
    assert_string_equal(rw_web_take_address(&c, "https://idp?a"), "?a");
    assert_true(c.is_secure && c.port == 443 && !strcmp(c.host, "idp"));
    assert_string_equal(rw_web_take_address(&c, "[::1]:8,b:9"), ",b:9");
    assert_true(c.port == 8 && !strcmp(c.host, "::1"));
    for (size_t i = 0; i < RW_COUNT(wrong); i++)
        assert_null(rw_web_take_address(&c, wrong[i]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_addresses)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
