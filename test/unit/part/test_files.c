/* The life of a replica's files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "part/files.h"

static const struct rw_files_use unused, wanted = {.wanted = true}, busy = {.busy = true};

static void test_opened_on_demand_and_closed_when_idle(void **state)
{
    (void)state;
    struct rw_files f = {0};
    assert_int_equal(rw_files_step(&f, RW_FILES_LOOK, unused), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_LOOK, wanted), RW_FILES_QUEUE);
    assert_int_equal(rw_files_step(&f, RW_FILES_TURN, wanted), RW_FILES_BEGIN_OPEN);
    assert_int_equal(rw_files_step(&f, RW_FILES_NO_ROOM, wanted), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_DEQUEUE, wanted), RW_FILES_QUEUE);
    assert_int_equal(rw_files_step(&f, RW_FILES_TURN, wanted), RW_FILES_BEGIN_OPEN);
    assert_int_equal(rw_files_step(&f, RW_FILES_DONE, wanted), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_IDLE, busy), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_IDLE, unused), RW_FILES_BEGIN_CLOSE);
    assert_int_equal(rw_files_step(&f, RW_FILES_LOOK, wanted), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_DONE, wanted), RW_FILES_QUEUE);
}

static void test_a_cut_waits_for_the_journal_and_for_syncs(void **state)
{
    (void)state;
    struct rw_files f = {.state = RW_FILES_PRUNING, .to_cut = true};
    const struct rw_files_use in_journal = {.in_journal = true};
    assert_int_equal(rw_files_step(&f, RW_FILES_LOOK, unused), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_DONE, in_journal), RW_FILES_EMPTY_JOURNAL);
    assert_int_equal(rw_files_step(&f, RW_FILES_LOOK, busy), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_LOOK, unused), RW_FILES_BEGIN_CUT);
    assert_int_equal(rw_files_step(&f, RW_FILES_DONE, unused), RW_FILES_WAIT);
    assert_int_equal(f.state, RW_FILES_OPEN);
}

static void test_a_failed_log_moves_only_by_retries(void **state)
{
    (void)state;
    struct rw_files f = {.state = RW_FILES_OPEN, .to_cut = true, .to_prune = true};
    const struct rw_files_use offline = {.offline = true, .wanted = true},
                              held = {.offline = true, .busy = true};
    assert_int_equal(rw_files_step(&f, RW_FILES_IDLE, offline), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_RETRY, held), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_RETRY, offline), RW_FILES_BEGIN_CLOSE);
    assert_false(f.to_cut);
    assert_int_equal(rw_files_step(&f, RW_FILES_RETRY, offline), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_FAILED, offline), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_RETRY, offline), RW_FILES_BEGIN_CLOSE);
    assert_int_equal(rw_files_step(&f, RW_FILES_DONE, offline), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_RETRY, held), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_RETRY, offline), RW_FILES_QUEUE);
    assert_int_equal(rw_files_step(&f, RW_FILES_TURN, offline), RW_FILES_BEGIN_OPEN);
    assert_int_equal(rw_files_step(&f, RW_FILES_FAILED, offline), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_RETRY, offline), RW_FILES_QUEUE);
    assert_int_equal(rw_files_step(&f, RW_FILES_TURN, offline), RW_FILES_BEGIN_OPEN);
    assert_int_equal(rw_files_step(&f, RW_FILES_DONE, unused), RW_FILES_BEGIN_PRUNE);
}

static void test_leaving(void **state)
{
    (void)state;
    struct rw_files f = {.state = RW_FILES_QUEUED, .fate = RW_FATE_DELETE};
    assert_int_equal(rw_files_step(&f, RW_FILES_LOOK, wanted), RW_FILES_FORGET); /* it has none */
    f = (struct rw_files){.state = RW_FILES_OPENING, .fate = RW_FATE_DELETE, .exist = true};
    assert_int_equal(rw_files_step(&f, RW_FILES_LOOK, unused), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_FAILED, unused), RW_FILES_BEGIN_END);
    f = (struct rw_files){
        .state = RW_FILES_OPEN, .fate = RW_FATE_CLOSE, .exist = true, .to_cut = true};
    assert_int_equal(rw_files_step(&f, RW_FILES_LOOK, busy), RW_FILES_WAIT);
    assert_int_equal(rw_files_step(&f, RW_FILES_LOOK, unused), RW_FILES_BEGIN_END);
    assert_int_equal(rw_files_step(&f, RW_FILES_DONE, unused), RW_FILES_FORGET);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_opened_on_demand_and_closed_when_idle),
        cmocka_unit_test(test_a_cut_waits_for_the_journal_and_for_syncs),
        cmocka_unit_test(test_a_failed_log_moves_only_by_retries),
        cmocka_unit_test(test_leaving),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
