/* The decision tables of a backup. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "backup/create/decide.h"

static const struct rw_backup_log old = {.end = 10, .epoch = 5, .seam = 77};
static const struct rw_batch batch = {.leader_epoch = 6, .records_count = 1};
static const struct rw_partition_facts grown = {&old, .has_pieces = true, .end = 12,
                                                .found = &batch, .found_seam = 77};

static void old_pieces_need_the_same_seam(void **state)
{
    struct rw_partition_facts p = grown;
    (void)state;
    assert_int_equal(rw_seam_offset(&p), 9);
    assert_int_equal(rw_first_offset_to_read(&p), 9);
    assert_int_equal(rw_decide_pieces(&p), RW_PIECES_APPEND);
    p.found_seam = 79;
    assert_int_equal(rw_decide_pieces(&p), RW_PIECES_DIVERGED);
    p.first = 9;
    p.end = 10;
    p.found = NULL;
    assert_int_equal(rw_decide_pieces(&p), RW_PIECES_DIVERGED);
    p.first = 10; /* retention */
    assert_int_equal(rw_seam_offset(&p), -1);
    assert_int_equal(rw_decide_pieces(&p), RW_PIECES_APPEND);
    p.has_pieces = false;
    assert_int_equal(rw_decide_pieces(&p), RW_PIECES_NEW);
    p.old = NULL;
    assert_int_equal(rw_decide_pieces(&p), RW_PIECES_NEW);
}

static void a_shorter_log_replaces_nothing_until_accepted(void **state)
{
    struct rw_partition_facts p = grown;
    (void)state;
    p.end = 9;
    assert_int_equal(rw_seam_offset(&p), -1);
    assert_int_equal(rw_decide_pieces(&p), RW_PIECES_KEEP_OLD);
    p.accepts_loss = true;
    assert_int_equal(rw_decide_pieces(&p), RW_PIECES_TRUNCATED);
    p.accepts_loss = p.has_pieces = false;
    assert_int_equal(rw_decide_pieces(&p), RW_PIECES_TRUNCATED);
}

static void compaction_explains_another_seam_unless_restored(void **state)
{
    (void)state;
    for (int is_now = 0; is_now < 2; is_now++) {
        struct rw_partition_facts p = grown;
        struct rw_backup_log was = old;
        p.old = &was;
        p.is_compacted = is_now;
        was.is_compacted = !is_now;
        assert_int_equal(rw_decide_pieces(&p), RW_PIECES_REFETCH);
        assert_int_equal(rw_first_offset_to_read(&p), 0);
        p.end = 10;
        assert_int_equal(rw_decide_pieces(&p), RW_PIECES_APPEND);
        p.found_seam = 0;
        assert_int_equal(rw_decide_pieces(&p), RW_PIECES_REFETCH);
        p.found = &(struct rw_batch){.max_timestamp = RW_NO_TIMESTAMP};
        assert_int_equal(rw_decide_pieces(&p), RW_PIECES_RESTORED);
        p.found = &(struct rw_batch){.leader_epoch = 1005, .records_count = 1};
        assert_int_equal(rw_decide_pieces(&p), RW_PIECES_RESTORED);
    }
}

static void a_new_cluster_must_have_the_saved_record(void **state)
{
    static const struct {
        struct rw_sample_facts facts;
        enum rw_loss_decision plain, accepted;
    } rows[] = {
        {{10, 10, false, {8, 1}, {8, 1}}, RW_LOSS_NONE, RW_LOSS_NONE},
        {{10, 10, false, {-1, 1}, {-1, 0}}, RW_LOSS_NONE, RW_LOSS_NONE},
        {{10, 9, false, {8, 1}, {8, 1}}, RW_LOSS_REJECT, RW_LOSS_MARK},
        {{10, 20, false, {8, 1}, {8, 2}}, RW_LOSS_REJECT, RW_LOSS_MARK},
        {{10, 20, false, {8, 0}, {-1, 0}}, RW_LOSS_MARK, RW_LOSS_MARK},
        {{10, 20, true, {-1, 0}, {-1, 0}}, RW_LOSS_MARK, RW_LOSS_MARK},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        const enum rw_likeness likeness = rw_decide_likeness(&rows[i].facts);
        assert_int_equal(rw_decide_loss(likeness, false), rows[i].plain);
        assert_int_equal(rw_decide_loss(likeness, true), rows[i].accepted);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_pieces_need_the_same_seam),
        cmocka_unit_test(a_shorter_log_replaces_nothing_until_accepted),
        cmocka_unit_test(compaction_explains_another_seam_unless_restored),
        cmocka_unit_test(a_new_cluster_must_have_the_saved_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
