/* How a key or value names its schema. */
#include "schemas.h"
#include "serde/record.h"

#define BYTES(text) rw_slice(text, sizeof(text) - 1)

static void a_prefix_names_the_schema(void **state)
{
    (void)state;
    struct rw_buf value = {0};
    struct rw_framed f;
    rw_framed_add_prefix(&value, 258);
    rw_buf_add_str(&value, "data");
    const struct rw_record record = {.value = rw_slice(value.p, value.n)};
    assert_true(rw_slice_eq(record.value, BYTES("\0\0\0\1\2data")));
    assert_true(rw_framed_find(&record, RW_RECORD_VALUE, &f));
    assert_true(!f.by_guid && f.id == 258 && rw_slice_eq(f.data, BYTES("data")));
    assert_false(rw_framed_find(&record, RW_RECORD_KEY, &f));
    assert_false(rw_framed_by_prefix(BYTES("\0\0\0\1"), &f));
    assert_false(rw_framed_by_prefix(BYTES("{\"a\":1}"), &f));
    rw_buf_deinit(&value);
}

static void a_header_comes_first(void **state)
{
    (void)state;
    struct rw_record record = {.key = BYTES("\0\0\0\0\1"),
                               .value = BYTES("\0\0\0\0\2"),
                               .headers = BYTES("\42__value_schema_id\44\1sixteen bytes ..p")};
    struct rw_framed f;
    assert_true(rw_framed_find(&record, RW_RECORD_VALUE, &f));
    assert_true(f.by_guid && rw_slice_eq(f.path, BYTES("p")) && rw_slice_eq(f.data, record.value));
    assert_memory_equal(f.guid.b, "sixteen bytes ..", 16);
    assert_true(rw_framed_find(&record, RW_RECORD_KEY, &f) && f.id == 1);
    record.value = rw_slice(NULL, 0);
    assert_false(rw_framed_find(&record, RW_RECORD_VALUE, &f));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_prefix_names_the_schema),
        cmocka_unit_test(a_header_comes_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
