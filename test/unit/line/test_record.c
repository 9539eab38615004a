/* Fields as they are added: their types, and how many there may be. */
#include "unit.h"

static void test_types(void **state)
{
    (void)state;
    static const char *const texts[] = {"true", "null", "-1.5e3", "01", "", "x"};
    struct rw_line_record r;
    struct rw_buf out;
    rw_line_record_init(&r);
    rw_buf_init(&out);
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        assert_int_equal(rw_line_record_add_bare(&r, RW_STR_LIT("a"), rw_str(texts[i])), RW_OK);
    unit_show(&r, &out);
    assert_string_equal(rw_buf_cstr(&out), "a:b=true a:z=null a:n=-1.5e3 a:s=01 a:s= a:s=x");
    rw_buf_deinit(&out);
    rw_line_record_deinit(&r);
}

static void test_limit(void **state)
{
    (void)state;
    struct rw_line_record r;
    rw_line_record_init(&r);
    for (int i = 0; i < RW_LINE_FIELDS_MAX; i++)
        assert_int_equal(rw_line_record_add_bare(&r, RW_STR_LIT("a"), RW_STR_LIT("1")), RW_OK);
    assert_int_equal(rw_line_record_add_bare(&r, RW_STR_LIT("a"), RW_STR_LIT("1")), RW_E_TOO_BIG);
    rw_line_record_clear(&r);
    assert_int_equal(rw_line_record_add_bare(&r, RW_STR_LIT("a"), RW_STR_LIT("1")), RW_OK);
    rw_line_record_deinit(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_types), cmocka_unit_test(test_limit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
