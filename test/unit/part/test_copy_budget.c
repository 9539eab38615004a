#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "part/copy_budget.h"

/* Rounds on a link, with full answers. Returns how long the last one took. */
static int64_t copy(struct rw_copy_budget *b, int64_t empty_us, int64_t bytes_per_us)
{
    int64_t us = 0;
    for (int i = 0; i < 40; i++) {
        us = empty_us + b->bytes / bytes_per_us;
        rw_copy_budget_note_round(b, b->bytes, us);
    }
    return us;
}

static void a_round_takes_about_four_empty_ones(void **state)
{
    (void)state;
    struct rw_copy_budget b = rw_copy_budget_new();
    assert_in_range(copy(&b, 15000, 12), 4 * 15000, 6 * 15000);
    b = rw_copy_budget_new();
    assert_in_range(copy(&b, 250000, 12), 4 * 250000, 5 * 250000);
}

static void a_near_leader_gets_twenty_milliseconds(void **state)
{
    (void)state;
    struct rw_copy_budget b = rw_copy_budget_new();
    assert_in_range(copy(&b, 100, 1000), 19000, 21000);
}

static void the_budget_returns_when_the_link_has_become_longer(void **state)
{
    (void)state;
    struct rw_copy_budget b = rw_copy_budget_new();
    (void)copy(&b, 1000, 100);
    assert_in_range(copy(&b, 200000, 100), 3 * 200000, 5 * 200000);
}

static void small_answers_change_nothing(void **state)
{
    (void)state;
    struct rw_copy_budget b = rw_copy_budget_new();
    (void)copy(&b, 15000, 12);
    const int64_t before = b.bytes;
    rw_copy_budget_note_round(&b, 100, 15000);
    assert_int_equal(b.bytes, before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_round_takes_about_four_empty_ones),
        cmocka_unit_test(a_near_leader_gets_twenty_milliseconds),
        cmocka_unit_test(the_budget_returns_when_the_link_has_become_longer),
        cmocka_unit_test(small_answers_change_nothing)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
