#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "part/window.h"

static int32_t after_many(struct rw_window *w, struct rw_window_answer answer)
{
    for (int i = 0; i < 100; i++)
        rw_window_note(w, answer);
    return w->fetches;
}

static int32_t after_records(struct rw_window *w, int64_t round_trip_us)
{
    return after_many(w, (struct rw_window_answer){round_trip_us, .has_records = true});
}

static void records_open_it_as_far_as_the_distance_needs(void **state)
{
    (void)state;
    struct rw_window w = rw_window_new();
    assert_int_equal(after_records(&w, 100), 2);
    assert_in_range(after_records(&w, 60000), 20, RW_WINDOW_MAX);
    assert_int_equal(after_records(&w, 5000000), RW_WINDOW_MAX);
    assert_int_equal(after_records(&w, -5), 2);
}

static void only_fetches_that_expire_close_it(void **state)
{
    (void)state;
    struct rw_window w = rw_window_new();
    const int32_t open = after_records(&w, 60000);
    assert_int_equal(after_many(&w, (struct rw_window_answer){.round_trip_us = 60000}), open);
    assert_int_equal(after_many(&w, (struct rw_window_answer){60000, .has_expired = true}), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_open_it_as_far_as_the_distance_needs),
        cmocka_unit_test(only_fetches_that_expire_close_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
