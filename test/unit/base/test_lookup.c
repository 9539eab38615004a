/* A lookup against a linear search, and how many items it looks at. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>
#include "base/lookup.h"
#include "base/mem.h"

enum { N = 3000, NAMES = 500, NUMBERS = 4 };

static char names[N][8];
static size_t looks;

/* The keys repeat after NAMES * NUMBERS items. */
static struct rw_lookup_key key_at(const void *array, size_t i)
{
    looks++;
    return (struct rw_lookup_key){rw_str((const char *)array + i * sizeof(*names)),
                                  (int32_t)(i / NAMES % NUMBERS)};
}

static struct rw_lookup_items first(size_t n)
{
    for (size_t i = 0; i < n; i++)
        (void)snprintf(names[i], sizeof(*names), "t%u", (unsigned)(i % NAMES));
    return (struct rw_lookup_items){names, n, key_at};
}

static void check_all(const struct rw_lookup *l, struct rw_lookup_items items)
{
    for (size_t i = 0; i < items.n; i++)
        assert_int_equal(rw_lookup_find(l, items, key_at(names, i)), i % ((size_t)NAMES * NUMBERS));
    assert_int_equal(rw_lookup_find(l, items, (struct rw_lookup_key){rw_str("t1"), NUMBERS}),
                     items.n);
    assert_int_equal(rw_lookup_find(l, items, (struct rw_lookup_key){rw_str("t"), 0}), items.n);
}

static void the_first_item_with_a_key_is_found_whether_or_not_it_is_indexed(void **state)
{
    (void)state;
    struct rw_lookup l = {0};
    for (size_t n = 0; n < N; n = 2 * n + 1) {
        check_all(&l, first(n));
        rw_lookup_extend(&l, first(n));
        check_all(&l, first(n));
    }
    rw_lookup_deinit(&l);
}

static void each_item_costs_a_few_looks(void **state)
{
    (void)state;
    struct rw_lookup l = {0};
    const struct rw_lookup_items items = first(N);
    looks = 0;
    rw_lookup_extend(&l, items);
    check_all(&l, items);
    assert_in_range(looks, N, 5 * N);
    rw_lookup_deinit(&l);
}

static void lack_of_memory_changes_no_result(void **state)
{
    (void)state;
    for (unsigned at = 1; at < 5; at++) {
        struct rw_lookup l = {0};
        rw_mem_fail_at(at, 0);
        rw_lookup_extend(&l, first(100));
        rw_mem_fail_at(0, 0);
        assert_true(l.n_indexed < 100);
        check_all(&l, first(100));
        rw_lookup_deinit(&l);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_item_with_a_key_is_found_whether_or_not_it_is_indexed),
        cmocka_unit_test(each_item_costs_a_few_looks),
        cmocka_unit_test(lack_of_memory_changes_no_result),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
