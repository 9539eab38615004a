/* Rings are recognized by the hashes that earlier releases stored. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/crc32c.h"
#include "logger/destination.h"

static bool is_recognized(const char *folder, const char *stored_path)
{
    static struct rw_lg_config config;
    static const char text[] = "appender.f.path = /var/././log//a";
    rw_lg_config_init(&config);
    assert_int_equal(rw_lg_config_add(&config, rw_slice(text, strlen(text)), "test", NULL), RW_OK);
    return rw_lg_has_destination(&config, folder, rw_crc32c(1, stored_path, strlen(stored_path)));
}

static void spellings(void **state)
{
    (void)state;
    assert_true(is_recognized("/var", "/var/log/a"));
    assert_true(is_recognized("/var", "/var/././log//a"));
    assert_true(is_recognized("/", "var/././log//a"));
    assert_false(is_recognized("/var", "var/././log//a"));
    assert_false(is_recognized("/", "/var/log/b"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(spellings)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
