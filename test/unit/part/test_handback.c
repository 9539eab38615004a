/* When a leader gives the lead back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "part/handback.h"

/* Elected in epoch 5 without this follower, which has three more records of epoch 2. */
static const struct rw_handback overtaken = {.unheard_epoch = 5,
                                             .leader_epoch = 5,
                                             .own_epoch = 2,
                                             .own_end = 10,
                                             .follower_epoch = 2,
                                             .follower_end = 13,
                                             .broker_epoch = 40,
                                             .is_electable = true};

static void a_later_log_gets_it(void **state)
{
    (void)state;
    struct rw_handback h = overtaken;
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NOW);
    h.follower_end = 10;
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NO);
    h.follower_epoch = 258; /* corrupt */
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NO);
    h.follower_epoch = 3;
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NOW);
    h = overtaken;
    h.follower_epoch = 1;
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NO);
    h.own_epoch = -1; /* an empty log */
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NOW);
}

static void only_while_nothing_was_written_since_such_an_election(void **state)
{
    (void)state;
    struct rw_handback h = overtaken;
    h.own_epoch = h.follower_epoch = 5;
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NO);
    h.own_epoch = -1;
    h.unheard_epoch = 0;
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NO);
}

static void records_that_were_given_up_stay_so(void **state)
{
    (void)state;
    struct rw_handback h = overtaken;
    h.unclean_epoch = 2;
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NOW);
    h.unclean_epoch = 3;
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NO);
}

static void a_follower_waits_until_it_can_be_elected_and_has_one_chance(void **state)
{
    (void)state;
    struct rw_handback h = overtaken;
    h.is_electable = false;
    h.compared_broker_epoch = 39;
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_LATER);
    h.stepped_back_us = 10000000; /* a corrupt replica waits for the leader in turn */
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NO);
    h.stepped_back_us = 9000000;
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_LATER);
    h.compared_broker_epoch = 40;
    assert_int_equal(rw_handback_decide(&h), RW_HANDBACK_NO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_later_log_gets_it),
        cmocka_unit_test(only_while_nothing_was_written_since_such_an_election),
        cmocka_unit_test(records_that_were_given_up_stay_so),
        cmocka_unit_test(a_follower_waits_until_it_can_be_elected_and_has_one_chance),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
