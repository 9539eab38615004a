/* The fast ways to write values, beside the plain ones. */
#include <stdio.h>
#include <stdlib.h>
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_read_back_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
