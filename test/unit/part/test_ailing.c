/* Whether a replica that ails steps back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "part/ailing.h"

static void test_it_leaves_only_where_others_can_serve(void **state)
{
    (void)state;
    for (enum rw_ailment a = RW_AILMENT_NONE; a <= RW_AILMENT_ALONE; a++)
        for (int32_t n = 1; n <= 3; n++) {
            struct rw_ailing s = {.ailment = a, .in_sync = n, .enough = 2};
            assert_int_equal(rw_ailing_leaves(&s), a && n == 3);
            assert_int_equal(rw_ailing_stays_out(&s), a && a != RW_AILMENT_ALONE && n >= 2);
            s.leads = true;
            assert_int_equal(rw_ailing_leaves(&s), a && n >= (a == RW_AILMENT_UNWRITABLE ? 3 : 2));
            s.left_us = s.now_us = 1;
            assert_false(rw_ailing_leaves(&s));
            s.is_node_slow = true;
            assert_int_equal(rw_ailing_leaves(&s), n == 3);
        }
}

static void test_a_leader_that_is_alone_hands_over_where_too_few_would_be_left(void **state)
{
    (void)state;
    struct rw_ailing s = {.ailment = RW_AILMENT_ALONE, .leads = true, .can_hand_over = true};
    s.in_sync_min = s.enough = 2;
    for (int32_t n = 1; n <= 3; n++) {
        s.in_sync = s.own_in_sync = n;
        assert_int_equal(rw_ailing_hands_over(&s), n == 2);
        assert_int_equal(rw_ailing_leaves(&s), n == 3);
    }
}

/* Else it would lead for ten seconds at a time, and no other replica could catch up. */
static void test_it_does_not_return_to_lead_while_it_may_not_leave(void **state)
{
    (void)state;
    struct rw_ailing s = {.ailment = RW_AILMENT_UNREADABLE, .in_sync = 1, .enough = 2};
    s.left_us = s.now_us = 1;
    assert_false(rw_ailing_stays_out(&s));
    s.would_lead = true;
    assert_true(rw_ailing_stays_out(&s));
    s.now_us += 10000000;
    assert_false(rw_ailing_stays_out(&s));
    s.leads = true;
    s.in_sync = 2;
    assert_true(rw_ailing_leaves(&s));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_leaves_only_where_others_can_serve),
        cmocka_unit_test(test_a_leader_that_is_alone_hands_over_where_too_few_would_be_left),
        cmocka_unit_test(test_it_does_not_return_to_lead_while_it_may_not_leave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
