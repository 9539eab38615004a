/* When a follower of a tiered partition may discard its log and begin from a seed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "broker/cold/tier_private.h"

enum { EPOCH = 3, END = 10 };

/* A follower outside the ISR, whose local log ends at END. */
static void follow(struct rw_partition *p, struct rw_tier *t, int64_t local_start)
{
    *t = (struct rw_tier){.partition = p, .behind_epoch = -1};
    *p = (struct rw_partition){.cold.tier = t,
                               .config.tier.is_enabled = true,
                               .part = {.role = RW_PART_FOLLOWER,
                                        .leader_epoch = EPOCH,
                                        .is_outside = true,
                                        .local_start = local_start,
                                        .end = END}};
}

/* The leader may add the follower to the ISR because of that fetch. */
static void an_empty_log_keeps_the_end_that_it_reported_to_this_leader(void **state)
{
    (void)state;
    struct rw_partition p;
    struct rw_tier t;
    for (int64_t local_start = 0; local_start <= END; local_start += END) {
        follow(&p, &t, local_start);
        p.cold.tier = NULL; /* tiering is enabled only after the fetch */
        rw_tier_note_fetch(&p);
        p.cold.tier = &t;
        p.part.local_start = END;
        assert_false(rw_tier_needs_seed(&p));
        p.part.leader_epoch++;
        assert_true(rw_tier_needs_seed(&p));
    }
}

static void a_log_that_a_truncation_has_emptied_needs_a_seed(void **state)
{
    (void)state;
    struct rw_partition p;
    struct rw_tier t;
    follow(&p, &t, END / 2);
    rw_tier_note_fetch(&p);
    p.part.end = p.part.local_start;
    assert_true(rw_tier_needs_seed(&p));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_empty_log_keeps_the_end_that_it_reported_to_this_leader),
        cmocka_unit_test(a_log_that_a_truncation_has_emptied_needs_a_seed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
