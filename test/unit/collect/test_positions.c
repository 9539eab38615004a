/* The file of positions: its bytes, and what is believed of a torn or damaged one. */
#include "collect/positions.h"
#include "base/crc32c.h"
#include "../line/unit.h"

static void put_commit(struct rw_buf *out, int64_t end)
{
    const struct rw_collect_head head = {end,
                                         {-1, 2, 3, 4, 1},
                                         RW_STR_LIT("logs"),
                                         RW_STR_LIT("s=1"),
                                         RW_STR_LIT("/*.log\0"),
                                         .cuts = RW_STR_LIT("")};
    const struct rw_collect_place place = {.serial = 5,
                                           .file = {6, 7, 8, 9, 0},
                                           .mark = {(uint64_t)end * 10, 11, 12, 13},
                                           .lost_ms = 14,
                                           .pattern = 15,
                                           .form = RW_COLLECT_WITH_LF,
                                           .is_rotated = true,
                                           .path = RW_STR_LIT("/a.log.1"),
                                           .log = RW_STR_LIT("/a.log"),
                                           .label = RW_STR_LIT("/link.log")};
    const size_t begin = rw_collect_begin_commit(out, &head);
    rw_collect_put_place(out, &place);
    rw_collect_end_commit(out, begin);
}

static int keep(void *last, const struct rw_collect_place *place)
{
    *(struct rw_collect_place *)last = *place;
    return RW_OK;
}

/* Collectors that are upgraded have such files. */
static void the_bytes_stay_as_they_are(void **state)
{
    struct rw_buf file = {0}, again = {0};
    struct rw_collect_head head;
    struct rw_collect_place place;
    (void)state;
    put_commit(&file, 1);
    assert_int_equal(rw_crc32c(0, file.p, file.n), 0xdd0bd8f8);
    assert_int_equal(rw_collect_read_commits(rw_slice(file.p, file.n), keep, &place, &head), RW_OK);
    const size_t begin = rw_collect_begin_commit(&again, &head);
    rw_collect_put_place(&again, &place);
    rw_collect_end_commit(&again, begin);
    assert_int_equal(again.n, file.n);
    assert_memory_equal(again.p, file.p, file.n);
    rw_buf_deinit(&again);
    rw_buf_deinit(&file);
}

static void the_maker_of_a_link_is_hidden_from_earlier_releases(void **state)
{
    struct rw_buf file = {0};
    struct rw_collect_head head;
    struct rw_collect_place place;
    (void)state;
    put_commit(&file, 1);
    assert_int_equal(rw_collect_read_commits(rw_slice(file.p, file.n), keep, &place, &head), RW_OK);
    assert_false(place.has_linked_by);
    place.has_linked_by = true;
    place.linked_by = 61001;
    struct rw_buf next = {0};
    const size_t begin = rw_collect_begin_commit(&next, &head);
    rw_collect_put_place(&next, &place);
    rw_collect_end_commit(&next, begin);
    assert_int_equal(rw_collect_read_commits(rw_slice(next.p, next.n), keep, &place, &head), RW_OK);
    assert_true(place.has_linked_by && place.linked_by == 61001);
    assert_true(rw_str_is(place.label, "/link.log"));
    assert_string_equal(place.label.p, "/link.log"); /* as 0.4.0 reads it */
    rw_buf_deinit(&next);
    rw_buf_deinit(&file);
}

static void a_commit_counts_whole_or_not_at_all(void **state)
{
    struct rw_buf file = {0};
    struct rw_collect_head head;
    struct rw_collect_place place;
    (void)state;
    for (int64_t end = 1; end <= 3; end++)
        put_commit(&file, end);
    const size_t each = file.n / 3;
    for (size_t n = 0; n <= file.n; n++) {
        const int rc = rw_collect_read_commits(rw_slice(file.p, n), keep, &place, &head);
        assert_int_equal(rc, n < each ? RW_E_CORRUPT : RW_OK);
        assert_true(
            rc || (head.spool_end == (int64_t)(n / each) && place.mark.position == n / each * 10));
    }
    file.p[each + each / 2] ^= 1;
    assert_int_equal(rw_collect_read_commits(rw_slice(file.p, file.n), keep, &place, &head),
                     RW_E_CORRUPT);
    rw_buf_deinit(&file);
}

static void routes_and_their_lanes_are_read_back(void **state)
{
    const struct rw_collect_head head = {
        .topic = RW_STR_LIT("logs"),
        .routing = {RW_STR_LIT("a -> b"), 7, 1, {{1, 2, 3, 4, 1}}, 1, {{RW_STR_LIT("b"), 9}}}};
    struct rw_collect_head read;
    struct rw_buf file = {0};
    (void)state;
    rw_collect_end_commit(&file, rw_collect_begin_commit(&file, &head));
    assert_int_equal(file.p[8], 2); /* 0.6.0 must not take it over: it would not cut those lanes */
    assert_int_equal(rw_collect_read_commits(rw_slice(file.p, file.n), keep, NULL, &read), RW_OK);
    assert_string_equal(read.routing.routes.p, "a -> b");
    assert_int_equal(read.routing.spool_start, 7);
    assert_memory_equal(read.routing.rules, head.routing.rules, sizeof(head.routing.rules));
    assert_int_equal(read.routing.n_lanes, 1);
    assert_string_equal(read.routing.lanes[0].topic.p, "b");
    assert_int_equal(read.routing.lanes[0].end, 9);
    rw_buf_deinit(&file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_bytes_stay_as_they_are),
        cmocka_unit_test(the_maker_of_a_link_is_hidden_from_earlier_releases),
        cmocka_unit_test(routes_and_their_lanes_are_read_back),
        cmocka_unit_test(a_commit_counts_whole_or_not_at_all)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
