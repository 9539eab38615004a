/* batch/fetch_cursor.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "base/assert.h"
#include "batch/fetch_cursor.h"

/* One batch for each character: a and b are transactional data of two producers, A and B their
 * markers, and . is data of the first outside a transaction. */
static struct rw_buf build(const char *log)
{
    struct rw_buf bytes = {0};
    for (int64_t i = 0; log[i]; i++) {
        const int64_t producer = log[i] == 'b' || log[i] == 'B' ? 'b' : 'a';
        struct rw_builder b;
        struct rw_slice batch;
        rw_builder_init(&b);
        rw_builder_reset(&b, i);
        b.producer_id = producer;
        b.attributes = log[i] == '.' ? 0 : RW_ATTR_TRANSACTIONAL;
        if (log[i] == 'A' || log[i] == 'B')
            assert_int_equal(rw_control_build(&b, RW_CONTROL_ABORT, 0, producer, 0, 0), RW_OK);
        else
            assert_int_equal(rw_builder_copy(&b, &(struct rw_record){.offset = i}), RW_OK);
        assert_int_equal(rw_builder_finish(&b, &batch), RW_OK);
        rw_buf_add(&bytes, batch.p, batch.n);
        rw_builder_deinit(&b);
    }
    return bytes;
}

/* kinds: c is committed, x aborted, and m a marker. */
static void expect(struct rw_fetch_cursor c, const char *kinds, int last)
{
    struct rw_fetched_batch b;
    for (int64_t i = 0; kinds[i]; i++) {
        assert_int_equal(rw_fetch_cursor_next(&c, &b), 1);
        assert_int_equal(b.header.base_offset, i);
        assert_int_equal("cxm"[b.kind], kinds[i]);
    }
    assert_int_equal(rw_fetch_cursor_next(&c, &b), last);
    assert_int_equal(rw_fetch_cursor_next(&c, &b), last);
}

static void interleaved_transactions(void **state)
{
    (void)state;
    struct rw_buf log = build("aAabB.aAaAaA");
    struct rw_fetch_aborted aborted[] = {{'a', 10}, {'a', 2}};
    expect((struct rw_fetch_cursor){rw_slice(log.p, log.n), aborted, .n_aborted = 2},
           "cmxcmcxmcmxm", 0);
    rw_buf_deinit(&log);
}

static void truncated_at_every_byte(void **state)
{
    (void)state;
    struct rw_buf log = build("..");
    for (size_t n = 0; n <= log.n; n++) {
        const struct rw_fetch_cursor c = {.left = rw_slice(log.p, n)};
        const size_t complete = n / (log.n / 2);
        expect(c, &"cc"[2 - complete], 0);
        assert_int_equal(rw_fetch_cursor_end(&c, 0), complete);
        assert_int_equal(rw_fetch_cursor_end(&c, 7), 7);
    }
    rw_buf_deinit(&log);
}

static void damage_and_old_formats(void **state)
{
    (void)state;
    struct rw_buf log = build("..");
    struct rw_fetch_cursor c = {.left = rw_slice(log.p, log.n)};
    log.p[log.n - 1] ^= 1;
    expect(c, "c", RW_E_CORRUPT);
    c.skips_crcs = true;
    expect(c, "cc", 0);
    log.p[log.n / 2 + RW_BATCH_MAGIC_AT] = 1;
    expect(c, "c", RW_E_UNSUPPORTED);
    assert_int_equal(rw_fetch_cursor_end(&c, 0), 1);
    rw_buf_deinit(&log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(interleaved_transactions),
        cmocka_unit_test(truncated_at_every_byte),
        cmocka_unit_test(damage_and_old_formats),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
