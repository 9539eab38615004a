/* The size of metadata fetches follows the speed of the link. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "broker/peer/piece.h"
#include "wire/messages.h"

enum { TIMEOUT_US = 2000000, QUICK_US = 50000, LARGEST = 1 << 20 };

static void fetch_records(struct rw_piece *piece, size_t bytes, int64_t took_us)
{
    struct rw_fetch_response_partition row = {.records.n = bytes};
    struct rw_fetch_response_topic topic = {.n_partitions = 1, .partitions = &row};
    struct rw_fetch_response response = {.n_responses = 1, .responses = &topic};
    const struct rw_node_request fetch = {.api_key = RW_API_FETCH, .response = &response};
    rw_piece_took(piece, &fetch, took_us, TIMEOUT_US);
}

/* False: it has timed out. */
static bool fetch_snapshot(struct rw_piece *piece, int64_t us_per_kib)
{
    const int32_t bytes = rw_piece_bytes(*piece);
    const int64_t took_us = QUICK_US + bytes / 1024 * us_per_kib;
    struct rw_fetch_snapshot_response_partition row = {.unaligned_records.n = (size_t)bytes};
    struct rw_fetch_snapshot_response_topic topic = {.n_partitions = 1, .partitions = &row};
    struct rw_fetch_snapshot_response response = {.n_topics = 1, .topics = &topic};
    const struct rw_node_request fetch = {.api_key = RW_API_FETCH_SNAPSHOT,
                                          .code = took_us < TIMEOUT_US ? RW_OK : RW_E_TIMEOUT,
                                          .response = &response};
    rw_piece_took(piece, &fetch, took_us, TIMEOUT_US);
    return fetch.code == RW_OK;
}

/* After each time-out, one fetch finds the leader, and another names its snapshot. */
static void small_responses_do_not_undo_a_time_out(void **state)
{
    (void)state;
    enum { SLOW_US_PER_KIB = 50000 };
    struct rw_piece piece = {0};
    for (int attempt = 0; !fetch_snapshot(&piece, SLOW_US_PER_KIB); attempt++) {
        assert_in_range(attempt, 0, 2);
        fetch_records(&piece, 0, QUICK_US);
        fetch_records(&piece, 0, QUICK_US);
    }
    for (int i = 0; i < 20; i++)
        assert_true(fetch_snapshot(&piece, SLOW_US_PER_KIB));
}

static void large_and_quick_responses_restore_the_size(void **state)
{
    (void)state;
    struct rw_piece piece = {0};
    for (int i = 0; i < 10; i++)
        fetch_records(&piece, 0, TIMEOUT_US);
    assert_int_equal(rw_piece_bytes(piece), 1024);
    for (int i = 0; i < 5; i++) {
        fetch_records(&piece, (size_t)rw_piece_bytes(piece) - 100, QUICK_US);
        assert_true(fetch_snapshot(&piece, 1));
    }
    assert_int_equal(rw_piece_bytes(piece), LARGEST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(small_responses_do_not_undo_a_time_out),
        cmocka_unit_test(large_and_quick_responses_restore_the_size),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
