/* A record as a message: numbers of every width, and nothing written beyond the buffer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "broker/rpc/records.h"

enum { VALUE = 2, TIME_MS = 4, PARTITION = 5, OFFSET = 6 };

static void expect_field(struct rw_slice *rest, uint64_t number, struct rw_pb_field *f)
{
    assert_true(rw_pb_next(rest, f));
    assert_int_equal(f->number, number);
}

static void expect_round_trip(uint64_t number, size_t value_bytes)
{
    static const uint8_t value[300];
    const struct rw_record record = {.value = rw_slice(value, value_bytes),
                                     .timestamp = (int64_t)number,
                                     .offset = (int64_t)number};
    struct rw_buf out = {0};
    struct rw_pb_field f = {0};
    rw_rpc_record_write(&out, 1, (int32_t)(number & INT32_MAX), &record);
    struct rw_slice rest = rw_slice(out.p, out.n);
    expect_field(&rest, 1, &f);
    assert_int_equal(rest.n, 0);
    rest = f.bytes;
    expect_field(&rest, VALUE, &f);
    assert_int_equal(f.bytes.n, value_bytes);
    expect_field(&rest, TIME_MS, &f);
    assert_int_equal(f.value, number);
    expect_field(&rest, PARTITION, &f);
    assert_int_equal(f.value, number & INT32_MAX);
    expect_field(&rest, OFFSET, &f);
    assert_int_equal(f.value, number);
    assert_int_equal(rest.n, 0);
    rw_buf_deinit(&out);
}

static void numbers_of_every_width(void **state)
{
    (void)state;
    for (unsigned shift = 0; shift < 64; shift++)
        for (size_t value_bytes = 0; value_bytes < 300; value_bytes++) {
            expect_round_trip(UINT64_MAX >> shift, value_bytes);
            expect_round_trip(UINT64_C(1) << shift, value_bytes);
            expect_round_trip(UINT64_C(0xa3c5967e1d2b48f1) >> shift, value_bytes);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(numbers_of_every_width)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
