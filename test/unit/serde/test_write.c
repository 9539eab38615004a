/* The fast ways to write values, beside the plain ones. */
#include <stdio.h>
#include <stdlib.h>
#include "base/json.h"
#include "random.h"
#include "schemas.h"
#include "serde/write.h"

static void numbers_read_back_the_same(void **state)
{
    (void)state;
    struct rw_buf out = {0};
    for (int i = 0; i < 20000; i++) {
        const int64_t n = (int64_t)random_bits() >> random_below(64);
        const double v = (double)(i % 8 ? n : 1) / (double)(UINT64_C(1) << random_below(64));
        char *at;
        rw_buf_clear(&out);
        rw_write_int(&out, n);
        rw_write_char(&out, ' ');
        rw_write_double(&out, v);
        rw_write_char(&out, ' ');
        rw_write_float(&out, (float)v);
        assert_true(strtoll(rw_buf_cstr(&out), &at, 10) == n);
        assert_true(strtod(at, &at) == v);
        assert_true(strtof(at, &at) == (float)v);
    }
    for (uint64_t ten = 1, i = 0; i < 20; i++, ten *= 10)
        for (uint64_t n = ten - 1; n <= ten; n++) {
            char text[21];
            snprintf(text, sizeof(text), "%llu", (unsigned long long)n);
            rw_buf_clear(&out);
            rw_write_uint(&out, n);
            assert_string_equal(rw_buf_cstr(&out), text);
        }
    rw_buf_clear(&out);
    rw_write_double(&out, 19.99);
    assert_string_equal(rw_buf_cstr(&out), "19.99");
    rw_buf_deinit(&out);
}

static void strings_are_escaped_at_any_position(void **state)
{
    (void)state;
    struct rw_buf fast = {0}, plain = {0};
    for (size_t n = 1; n < 50; n++)
        for (size_t at = 0; at < n; at++) {
            char text[50];
            memset(text, 'a', n);
            text[at] = "\"\\\n\x7f\xff"[(n + at) % 5];
            assert_int_equal(rw_write_quoted(&fast, text, n), text[at] != '\xff');
            rw_json_quote(&plain, text, n);
        }
    assert_string_equal(rw_buf_cstr(&fast), rw_buf_cstr(&plain));
    rw_buf_deinit(&fast);
    rw_buf_deinit(&plain);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_read_back_the_same),
        cmocka_unit_test(strings_are_escaped_at_any_position),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
