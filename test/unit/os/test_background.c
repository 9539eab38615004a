/* When background work yields the processor. The clock and the scheduler are stand-ins. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <pthread.h>
#include <sched.h>

#include "os/background.h"
#include "os/os.h"

enum { STEPS = 100, STEP_US = 1000, SLICE_US = 4000 };

static int64_t now_us;
static int yields;
static _Thread_local void (*run_others)(void);

static int64_t mono_us(struct rw_clock *c)
{
    (void)c;
    return now_us;
}

int sched_getcpu(void)
{
    return 0;
}

int sched_yield(void)
{
    if (run_others) {
        yields++;
        run_others();
    }
    return 0;
}

static int yields_beside(void (*others)(void))
{
    now_us += 1000000;
    yields = 0;
    run_others = others;
    for (int i = 0; i < STEPS; i++) {
        now_us += STEP_US;
        rw_os_background_yield();
    }
    run_others = NULL;
    return yields;
}

static void requests(void)
{
    now_us += yields % 10 == 0 ? SLICE_US : 20;
}

static void busy_program(void)
{
    now_us += SLICE_US;
}

static void *take_step(void *arg)
{
    rw_os_background_enter(RW_OS_GIVES_WAY, 0);
    now_us += SLICE_US;
    rw_os_background_yield();
    return arg;
}

static void other_background_work(void)
{
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, take_step, NULL), 0);
    pthread_join(thread, NULL);
}

static void yields_after_a_long_request(void **state)
{
    (void)state;
    assert_int_equal(yields_beside(requests), STEPS);
}

static void yields_beside_its_own_kind(void **state)
{
    (void)state;
    assert_int_equal(yields_beside(other_background_work), STEPS);
}

static void keeps_its_share_while_a_busy_program_runs(void **state)
{
    (void)state;
    assert_in_range(yields_beside(busy_program), 1, STEPS / 20);
    assert_int_equal(yields_beside(requests), STEPS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(yields_after_a_long_request),
                                       cmocka_unit_test(yields_beside_its_own_kind),
                                       cmocka_unit_test(keeps_its_share_while_a_busy_program_runs)};
    rw_os_env()->clock->mono_us = mono_us;
    rw_os_background_enter(RW_OS_GIVES_WAY, 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
