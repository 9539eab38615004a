/* Lists of brokers and patterns. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "backup/mirror/name_list.h"

static void lists_compare_and_join_whole_names(void **state)
{
    struct rw_arena arena = {0};
    (void)state;
    assert_true(rw_name_list_covers(rw_str("a:1,b:2"), rw_str("b:2,a:1")));
    assert_true(rw_name_list_covers(RW_STR_NULL, RW_STR_NULL));
    assert_false(rw_name_list_covers(rw_str("a:10,b:2"), rw_str("b:2,a:1")));
    assert_string_equal(rw_name_list_join(rw_str("a,b,a"), rw_str("b,c,d"), 1, &arena), "a,b,c");
    assert_string_equal(rw_name_list_join(RW_STR_NULL, rw_str("a,b,"), 9, &arena), "a,b");
    rw_arena_deinit(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(lists_compare_and_join_whole_names)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
