/* The log of a broker without replicas: nothing below the synced mark is cut, served wrong or given
 * again, and damage there can be filled or given up. */
#include "log_test.h"

#include "log/format/checked.h"
#include "log/format/checkpoint.h"
#include "log/state/damage.h"
#include "log/format/path.h"
#include "log/repair/reopen.h"
#include "log/repair/splice.h"
#include "log/repair/substitute.h"
#include "log/datadir/summary.h"
#include "sim/disk.h"

enum { BATCHES = 6, RECORDS = 2, END = BATCHES * RECORDS, VALUE_AT = 70 };

struct lone {
    struct log_test t;
    struct rw_path segment;
    uint64_t batch_bytes;
};

static void open_log(struct lone *l, struct rw_log_open_args args)
{
    args.resumes = true;
    assert_int_equal(rw_log_open(&l->t.env, l->t.dir, &l->t.config, &args, &l->t.log), RW_OK);
}

/* It is synced, and then killed. */
static void fill(struct lone *l, int64_t flush_messages)
{
    log_test_init_sim(&l->t, 1, false);
    l->t.config.flush_messages = flush_messages;
    open_log(l, (struct rw_log_open_args){0});
    for (int i = 0; i < BATCHES; i++)
        log_test_append(&l->t, RECORDS, 1000, 20);
    assert_int_equal(rw_log_flush_now(l->t.log, NULL), RW_OK);
    l->batch_bytes = (uint64_t)rw_log_bytes(l->t.log) / BATCHES;
    assert_int_equal(rw_path_of(&l->segment, l->t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
    log_test_close(&l->t, false);
}

static void flip(const struct lone *l, int batch, uint64_t at)
{
    at += (uint64_t)batch * l->batch_bytes;
    assert_int_equal(rw_sim_disk_rot(l->t.disk, l->segment.s, at, 4), RW_OK);
}

static int read_at(const struct lone *l, int64_t offset)
{
    struct rw_log_range range;
    const int rc = rw_log_read(l->t.log, offset, INT64_MAX, 1, true, &range);
    if (rc == RW_OK)
        rw_log_range_release(&range);
    return rc;
}

static void assert_only_damage(const struct lone *l, int batch)
{
    struct rw_ranges damage;
    rw_log_damage(l->t.log, &damage);
    assert_int_equal(rw_log_end(l->t.log), END);
    assert_int_equal(damage.n, 1);
    assert_int_equal(damage.at[0].from, batch * RECORDS);
    assert_int_equal(damage.at[0].below, (batch + 1) * RECORDS);
    for (int64_t offset = 0; offset < END; offset++)
        assert_int_equal(read_at(l, offset), offset / RECORDS == batch ? RW_E_CORRUPT : RW_OK);
}

static void a_wrong_bit_below_the_high_watermark_costs_only_its_batch(void **state)
{
    (void)state;
    struct lone l;
    const uint64_t places[] = {22, 26, 60, VALUE_AT};
    for (size_t i = 0; i < BATCHES * sizeof(places) / sizeof(*places); i++) {
        const int batch = (int)(i % BATCHES);
        fill(&l, 1);
        flip(&l, batch, places[i / BATCHES]);
        open_log(&l, (struct rw_log_open_args){.committed = END});
        assert_only_damage(&l, batch);
        log_test_power_cut(&l.t, i);
        open_log(&l, (struct rw_log_open_args){0});
        assert_only_damage(&l, batch);
        log_test_deinit(&l.t);
    }
}

static void so_does_one_that_only_its_entry_shows_to_be_synced(void **state)
{
    (void)state;
    struct lone l;
    fill(&l, 1);
    flip(&l, 2, VALUE_AT);
    open_log(&l, (struct rw_log_open_args){0});
    assert_only_damage(&l, 2);
    log_test_deinit(&l.t);
}

static void a_wrong_offset_behind_damage_does_not_move_the_end_of_a_compacted_log(void **state)
{
    (void)state;
    struct lone l;
    for (unsigned bit = 0; bit < 8; bit++) {
        fill(&l, 1);
        l.t.config.cleanup_compact = true;
        flip(&l, BATCHES - 2, VALUE_AT);
        const uint64_t at = (BATCHES - 1) * l.batch_bytes + 7;
        assert_int_equal(rw_sim_disk_rot(l.t.disk, l.segment.s, at, (uint8_t)(1U << bit)), RW_OK);
        assert_int_equal(rw_file_remove_in(&l.t.env, l.t.dir, RW_MANIFEST_NAME), RW_OK);
        open_log(&l, (struct rw_log_open_args){.committed = END});
        assert_int_equal(rw_log_end(l.t.log), END);
        log_test_deinit(&l.t);
    }
}

static void a_wrong_length_costs_no_batch(void **state)
{
    (void)state;
    struct lone l;
    for (unsigned bit = 0; bit < 8; bit++) {
        fill(&l, 1);
        const uint64_t at = l.batch_bytes + 11;
        assert_int_equal(rw_sim_disk_rot(l.t.disk, l.segment.s, at, (uint8_t)(1U << bit)), RW_OK);
        open_log(&l, (struct rw_log_open_args){.is_replica = true, .committed = 2L * RECORDS});
        assert_false(rw_log_is_damaged(l.t.log));
        assert_int_equal(log_test_read_all(&l.t, 0, NULL), END);
        log_test_deinit(&l.t);
    }
}

static void two_wrong_offsets_cost_no_batch(void **state)
{
    (void)state;
    struct lone l;
    fill(&l, 1);
    flip(&l, 1, 7);
    assert_int_equal(rw_sim_disk_rot(l.t.disk, l.segment.s, 3 * l.batch_bytes + 7, 2), RW_OK);
    open_log(&l, (struct rw_log_open_args){.committed = END});
    assert_int_equal(log_test_read_all(&l.t, 0, NULL), END);
    log_test_deinit(&l.t);
}

/* That read fails in the first attempt to open the log; 0: none does. */
static void open_with_wrong_epoch_before_lost_segment(uint64_t failing_read)
{
    struct lone l;
    struct rw_path second;
    fill(&l, 1);
    open_log(&l, (struct rw_log_open_args){.is_replica = true});
    for (int i = 0; i < 2; i++) {
        assert_int_equal(rw_log_roll(l.t.log), RW_OK);
        log_test_append(&l.t, RECORDS, 1000, 20);
    }
    assert_int_equal(rw_log_flush_now(l.t.log, NULL), RW_OK);
    log_test_close(&l.t, false);
    flip(&l, BATCHES - 1, 15);
    assert_int_equal(rw_path_of(&second, l.t.dir, END, RW_SUFFIX_LOG, NULL), RW_OK);
    rw_sim_disk_shorten(l.t.disk, second.s, VALUE_AT);
    const struct rw_log_open_args args = {.is_replica = true, .resumes = true};
    rw_sim_disk_arm(l.t.disk, &(struct rw_sim_faults){.read_at = failing_read});
    const int rc = rw_log_open(&l.t.env, l.t.dir, &l.t.config, &args, &l.t.log);
    rw_sim_disk_arm(l.t.disk, &(struct rw_sim_faults){0});
    if (rc)
        open_log(&l, args);
    assert_int_equal(rw_log_end(l.t.log), END + 2 * RECORDS);
    assert_int_equal(read_at(&l, END - 1), RW_OK);
    assert_int_equal(read_at(&l, END + RECORDS), RW_OK);
    log_test_deinit(&l.t);
}

static void a_wrong_epoch_before_a_lost_segment_costs_no_later_segment(void **state)
{
    (void)state;
    for (uint64_t failing_read = 0; failing_read < 50; failing_read++)
        open_with_wrong_epoch_before_lost_segment(failing_read);
}

static void under_a_lazy_flush_policy_the_high_watermark_is_no_witness(void **state)
{
    (void)state;
    struct lone l;
    fill(&l, 1000);
    open_log(&l, (struct rw_log_open_args){0});
    log_test_append(&l.t, RECORDS, 1000, 20);
    log_test_close(&l.t, false);
    rw_sim_disk_shorten(l.t.disk, l.segment.s, BATCHES * l.batch_bytes + VALUE_AT);
    open_log(&l, (struct rw_log_open_args){.committed = END + RECORDS});
    assert_false(rw_log_is_damaged(l.t.log));
    assert_int_equal(rw_log_end(l.t.log), END);
    log_test_deinit(&l.t);
}

static void offsets_of_a_lost_end_are_not_given_again(void **state)
{
    (void)state;
    struct lone l;
    for (uint64_t batches = 0; batches < BATCHES; batches++) {
        fill(&l, 1);
        rw_sim_disk_shorten(l.t.disk, l.segment.s, batches * l.batch_bytes);
        open_log(&l, (struct rw_log_open_args){.committed = END});
        assert_true(rw_log_is_damaged(l.t.log));
        assert_int_equal(log_test_append(&l.t, RECORDS, 1000, 20), END);
        log_test_deinit(&l.t);
    }
}

static void a_lost_end_leaves_the_producers_before_it_known(void **state)
{
    (void)state;
    struct lone l;
    struct rw_append_info info;
    fill(&l, 1);
    open_log(&l, (struct rw_log_open_args){0});
    assert_int_equal(log_test_produce(&l.t, 7, 0, 0, 1, &info), RW_OK);
    assert_int_equal(rw_log_flush_now(l.t.log, NULL), RW_OK);
    log_test_close(&l.t, false);
    open_log(&l, (struct rw_log_open_args){.recovery_point = END + 5, .synced = END + 5});
    assert_int_equal(log_test_produce(&l.t, 7, 0, 0, 1, &info), RW_OK);
    assert_int_equal(info.first_offset, END);
    log_test_deinit(&l.t);
}

static int give_up_damage(struct lone *l)
{
    struct rw_scrub scrub = {0};
    struct rw_splice *splice = NULL;
    struct rw_buf empty = {0};
    int rc = rw_scrub_step(l->t.log, &scrub, END, UINT32_MAX);
    const struct rw_range lost = {scrub.offset, scrub.damage_below};
    if (rc == RW_E_CORRUPT)
        rc = rw_substitute_lost(l->t.log, scrub.segment, lost, &empty);
    if (rc == RW_OK && empty.n)
        rc = rw_splice_begin(l->t.log, &scrub, &splice);
    if (splice) {
        splice->loses_records = true;
        rc = rw_splice_add(l->t.log, splice, rw_slice(empty.p, empty.n));
        rc = rc ? rc : rw_splice_finish(l->t.log, splice);
        rc = rc ? rc : rw_log_mend(&l->t.log, splice);
    }
    rw_splice_free(splice);
    rw_scrub_deinit(&scrub);
    rw_buf_deinit(&empty);
    return rc;
}

static void giving_up_loses_nothing_else_wherever_the_power_fails(void **state)
{
    (void)state;
    struct lone l;
    bool was_cut = true;
    for (uint64_t i = 0; was_cut; i++) {
        int64_t records = 0;
        fill(&l, 1);
        flip(&l, 2, VALUE_AT);
        open_log(&l, (struct rw_log_open_args){.committed = END});
        rw_sim_disk_arm(l.t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 4});
        const int rc = give_up_damage(&l);
        was_cut = rw_sim_disk_is_cut(l.t.disk);
        assert_true(rc == RW_OK || was_cut);
        log_test_power_cut(&l.t, i);
        open_log(&l, (struct rw_log_open_args){.committed = END});
        assert_int_equal(give_up_damage(&l), RW_OK);
        assert_int_equal(give_up_damage(&l), RW_OK); /* finds none, and says so */
        assert_int_equal(log_test_read_all(&l.t, 0, &records), END);
        assert_int_equal(records, END - RECORDS);
        assert_false(rw_log_is_damaged(l.t.log));
        log_test_deinit(&l.t);
    }
}

static void a_log_that_begins_anew_keeps_its_former_copy_wherever_the_power_fails(void **state)
{
    (void)state;
    struct lone l;
    bool was_cut = true;
    for (uint64_t i = 0; was_cut; i++) {
        struct rw_log_range range;
        fill(&l, 1);
        open_log(&l, (struct rw_log_open_args){.committed = END});
        rw_sim_disk_arm(l.t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 4});
        const int rc = rw_log_reset_aside(&l.t.log, 0);
        was_cut = rw_sim_disk_is_cut(l.t.disk);
        assert_true(rc == RW_OK || was_cut);
        log_test_power_cut(&l.t, i);
        open_log(&l, (struct rw_log_open_args){.is_replica = true});
        if (rw_log_end(l.t.log) < END || !was_cut) {
            int64_t dropped_below = -1;
            assert_int_equal(rw_log_read_former(l.t.log, 0, UINT32_MAX, &range, &dropped_below),
                             RW_OK);
            assert_int_equal(dropped_below, 0);
            assert_int_equal(range.n, BATCHES * l.batch_bytes);
            rw_log_range_release(&range);
        }
        log_test_deinit(&l.t);
    }
}

static int count_stray(void *count, const char *name)
{
    *(int *)count += rw_name_ends(name, "-stray");
    return RW_OK;
}

/* Its records have epoch 0. */
static bool is_former_kept(int32_t agreed_epoch, int32_t unclean_epoch, struct rw_range not_copied)
{
    const struct rw_uuid id = {0};
    struct lone l;
    struct rw_path parent;
    int strays = 0;
    fill(&l, 1);
    open_log(&l, (struct rw_log_open_args){.is_replica = true, .committed = END});
    rw_log_agree(l.t.log, agreed_epoch);
    assert_int_equal(rw_log_reset_aside(&l.t.log, 0), RW_OK);
    assert_true(rw_log_has_former(&l.t.env, l.t.dir, id));
    assert_int_equal(rw_log_remove_former(&l.t.env, l.t.dir, id, unclean_epoch, not_copied), RW_OK);
    assert_false(rw_log_has_former(&l.t.env, l.t.dir, id));
    assert_int_equal(rw_path_parent(&parent, l.t.dir), RW_OK);
    assert_int_equal(l.t.env.vfs->ops->list(l.t.env.vfs, parent.s, count_stray, &strays), RW_OK);
    log_test_deinit(&l.t);
    return strays > 0;
}

static void a_former_copy_is_kept_only_if_it_may_be_the_last_copy(void **state)
{
    (void)state;
    const struct rw_range none = {0};
    assert_false(is_former_kept(0, 0, none));
    assert_true(is_former_kept(1, 2, none));
    assert_false(is_former_kept(2, 2, none));
    assert_true(is_former_kept(2, 2, (struct rw_range){END - 1, END + 1}));
    assert_false(is_former_kept(0, 0, (struct rw_range){END, END + 1}));
}

static uint64_t unchecked(struct rw_checked *c, uint64_t from, uint64_t to, int64_t now_us)
{
    const struct rw_stretch rest = rw_checked_rest(c, from, to, 2000, now_us);
    return rest.to - rest.from;
}

static void readers_share_a_check_until_it_is_old_or_its_pages_are_gone(void **state)
{
    (void)state;
    struct rw_checked c;
    rw_checked_init(&c, 1000, 0);
    assert_int_equal(unchecked(&c, 0, 2000, 1), 1000); /* the rest has just been written */
    rw_checked_add(&c, (struct rw_stretch){0, 400, -1, 1});
    assert_int_equal(unchecked(&c, 100, 400, 2), 0);
    assert_int_equal(unchecked(&c, 100, 500, 2), 100);
    rw_checked_forget(&c, 300, 301, 2000);
    assert_int_equal(unchecked(&c, 100, 400, 2), 300);
    rw_checked_add(&c, (struct rw_stretch){0, 1000, -1, 2});
    assert_int_equal(unchecked(&c, 0, 2000, 2 + RW_CHECKED_US), 2000);
}

static void a_roll_waits_for_no_sync_and_a_power_cut_costs_no_index(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 50; seed++) {
        struct lone l;
        struct rw_log_position found;
        log_test_init_sim(&l.t, 1, false);
        open_log(&l, (struct rw_log_open_args){0});
        for (int i = 1; i <= BATCHES; i++)
            log_test_append(&l.t, RECORDS, INT64_C(1000) * i, 3000);
        assert_int_equal(rw_log_flush_now(l.t.log, NULL), RW_OK);
        rw_sim_disk_arm(l.t.disk, &(struct rw_sim_faults){.sync_at = 1, .repeats = 100});
        assert_int_equal(rw_log_roll(l.t.log), RW_OK);
        log_test_power_cut(&l.t, seed);
        open_log(&l, (struct rw_log_open_args){.recovery_point = END});
        assert_int_equal(rw_log_find_time(l.t.log, INT64_C(1000) * BATCHES, END, &found), RW_OK);
        assert_int_equal(found.offset, END - RECORDS);
        log_test_deinit(&l.t);
    }
}

static void a_compacted_log_rolls_without_a_sync_and_a_power_cut_leaves_no_gap(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 100; seed++) {
        struct lone l;
        int64_t records = 0;
        log_test_init_sim(&l.t, 1, false);
        l.t.config.cleanup_compact = true;
        open_log(&l, (struct rw_log_open_args){.is_replica = true});
        log_test_append(&l.t, RECORDS, 1000, 20);
        assert_int_equal(rw_log_flush_now(l.t.log, NULL), RW_OK);
        rw_sim_disk_arm(l.t.disk, &(struct rw_sim_faults){.sync_at = 1, .repeats = 100});
        log_test_append(&l.t, RECORDS, 1000, 20);
        assert_int_equal(rw_log_roll(l.t.log), RW_OK);
        log_test_append(&l.t, RECORDS, 1000, 20);
        log_test_power_cut(&l.t, seed);
        open_log(&l, (struct rw_log_open_args){.is_replica = true, .recovery_point = RECORDS});
        assert_false(rw_log_is_damaged(l.t.log));
        log_test_read_all(&l.t, 0, &records);
        assert_int_equal(records, rw_log_end(l.t.log));
        log_test_deinit(&l.t);
    }
}

static void without_its_manifest_a_wrong_epoch_checkpoint_changes_no_batch(void **state)
{
    (void)state;
    struct lone l;
    struct rw_path checkpoint, manifest;
    fill(&l, 1);
    assert_int_equal(rw_path_join(&checkpoint, l.t.dir, RW_EPOCHS_NAME, NULL), RW_OK);
    assert_int_equal(rw_path_join(&manifest, l.t.dir, RW_MANIFEST_NAME, NULL), RW_OK);
    assert_int_equal(rw_file_replace(&l.t.env, checkpoint.s, "0\n1\n2 0\n", 8, true), RW_OK);
    assert_int_equal(rw_file_replace(&l.t.env, manifest.s, "cut", 3, true), RW_OK);
    open_log(&l, (struct rw_log_open_args){.recovery_point = END});
    assert_int_equal(rw_log_latest_epoch(l.t.log), 0);
    log_test_deinit(&l.t);
}

static void a_damaged_manifest_does_not_vouch_that_a_log_has_no_epochs(void **state)
{
    (void)state;
    struct lone l;
    struct rw_path manifest;
    fill(&l, 1);
    assert_int_equal(rw_path_join(&manifest, l.t.dir, RW_MANIFEST_NAME, NULL), RW_OK);
    assert_int_equal(rw_file_replace(&l.t.env, manifest.s, "cut", 3, true), RW_OK);
    assert_int_equal(rw_file_remove_in(&l.t.env, l.t.dir, RW_EPOCHS_NAME), RW_OK);
    open_log(&l, (struct rw_log_open_args){0});
    assert_int_equal(rw_log_end(l.t.log), END);
    log_test_deinit(&l.t);
}

static void a_replica_with_an_unreadable_end_can_take_later_batches_from_the_journal(void **state)
{
    (void)state;
    const struct {
        int64_t journal_from, end;
    } cases[] = {
        {0, END - RECORDS}, {END - RECORDS, END - RECORDS}, {END, END}, {END + 1, END - RECORDS}};
    struct lone l;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        fill(&l, 1);
        flip(&l, BATCHES - 1, VALUE_AT);
        const struct rw_log_open_args args = {
            .is_replica = true, .committed = END, .journal_from = cases[i].journal_from};
        for (int crash = 0; crash < 2; crash++) {
            open_log(&l, args);
            assert_int_equal(rw_log_end(l.t.log), cases[i].end);
            if (cases[i].end == END)
                assert_only_damage(&l, BATCHES - 1);
            log_test_power_cut(&l.t, i);
        }
        log_test_deinit(&l.t);
    }
}

/* The other replicas would follow it, and delete their intact copies. */
static void retention_keeps_a_gap_to_the_journal_whose_age_is_unknown(void **state)
{
    (void)state;
    struct lone l;
    fill(&l, 1);
    assert_int_equal(rw_file_remove(&l.t.env, l.segment.s), RW_OK);
    l.t.config.retention_ms = 1000;
    open_log(&l,
             (struct rw_log_open_args){.is_replica = true, .committed = END, .journal_from = END});
    assert_int_equal(rw_log_end(l.t.log), END);
    const int64_t later_ms = rw_wall_ms(l.t.env.clock) + 2000;
    rw_log_check_times(l.t.log, later_ms);
    assert_int_equal(rw_log_retain(l.t.log, later_ms, END, NULL), RW_OK);
    assert_int_equal(rw_log_start(l.t.log), 0);
    log_test_deinit(&l.t);
}

/* Without its batch index, the lost segment counts as the end of the one before it. */
static void retention_keeps_the_segment_before_a_lost_one(void **state)
{
    (void)state;
    struct lone l;
    fill(&l, 1);
    open_log(&l, (struct rw_log_open_args){.is_replica = true});
    for (int i = 0; i < 2; i++) {
        assert_int_equal(rw_log_roll(l.t.log), RW_OK);
        log_test_append(&l.t, RECORDS, 5000, 20);
    }
    log_test_close(&l.t, false);
    assert_int_equal(rw_file_remove_in(&l.t.env, l.t.dir, "00000000000000000012.log"), RW_OK);
    assert_int_equal(rw_file_remove_in(&l.t.env, l.t.dir, "00000000000000000012.batchindex"),
                     RW_OK);
    l.t.config.retention_ms = 1000;
    open_log(&l, (struct rw_log_open_args){.is_replica = true, .synced = END + 2 * RECORDS});
    rw_log_check_times(l.t.log, 5000);
    assert_int_equal(rw_log_retain(l.t.log, 5000, END + 2 * RECORDS, NULL), RW_OK);
    assert_int_equal(rw_log_start(l.t.log), 0);
    log_test_deinit(&l.t);
}

static void an_emptied_log_remembers_its_last_epoch(void **state)
{
    (void)state;
    struct lone l;
    fill(&l, 1);
    open_log(&l, (struct rw_log_open_args){.is_replica = true});
    const int32_t epoch = rw_log_latest_epoch(l.t.log);
    assert_true(epoch >= 0);
    assert_int_equal(rw_log_emptied_epoch(l.t.log), -1);
    assert_int_equal(rw_log_trim(l.t.log, END), RW_OK);
    log_test_close(&l.t, true);
    open_log(&l, (struct rw_log_open_args){.is_replica = true, .start_offset = END});
    assert_int_equal(rw_log_emptied_epoch(l.t.log), epoch);
    log_test_append(&l.t, RECORDS, 1000, 20);
    assert_int_equal(rw_log_emptied_epoch(l.t.log), -1);
    log_test_deinit(&l.t);
}

static void no_gap_to_the_journal_begins_inside_a_batch(void **state)
{
    (void)state;
    struct lone l;
    fill(&l, 1);
    assert_int_equal(rw_file_remove(&l.t.env, l.segment.s), RW_OK);
    log_test_remove_batch_indexes(&l.t); /* they would show where that batch begins */
    open_log(&l, (struct rw_log_open_args){
                     .is_replica = true, .committed = END, .journal_from = END, .start_offset = 1});
    assert_int_equal(rw_log_end(l.t.log), 1);
    log_test_deinit(&l.t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_damaged_manifest_does_not_vouch_that_a_log_has_no_epochs),
        cmocka_unit_test(without_its_manifest_a_wrong_epoch_checkpoint_changes_no_batch),
        cmocka_unit_test(a_compacted_log_rolls_without_a_sync_and_a_power_cut_leaves_no_gap),
        cmocka_unit_test(a_roll_waits_for_no_sync_and_a_power_cut_costs_no_index),
        cmocka_unit_test(a_wrong_bit_below_the_high_watermark_costs_only_its_batch),
        cmocka_unit_test(so_does_one_that_only_its_entry_shows_to_be_synced),
        cmocka_unit_test(a_wrong_offset_behind_damage_does_not_move_the_end_of_a_compacted_log),
        cmocka_unit_test(a_wrong_length_costs_no_batch),
        cmocka_unit_test(two_wrong_offsets_cost_no_batch),
        cmocka_unit_test(a_wrong_epoch_before_a_lost_segment_costs_no_later_segment),
        cmocka_unit_test(under_a_lazy_flush_policy_the_high_watermark_is_no_witness),
        cmocka_unit_test(offsets_of_a_lost_end_are_not_given_again),
        cmocka_unit_test(a_lost_end_leaves_the_producers_before_it_known),
        cmocka_unit_test(giving_up_loses_nothing_else_wherever_the_power_fails),
        cmocka_unit_test(a_log_that_begins_anew_keeps_its_former_copy_wherever_the_power_fails),
        cmocka_unit_test(a_former_copy_is_kept_only_if_it_may_be_the_last_copy),
        cmocka_unit_test(readers_share_a_check_until_it_is_old_or_its_pages_are_gone),
        cmocka_unit_test(a_replica_with_an_unreadable_end_can_take_later_batches_from_the_journal),
        cmocka_unit_test(retention_keeps_a_gap_to_the_journal_whose_age_is_unknown),
        cmocka_unit_test(retention_keeps_the_segment_before_a_lost_one),
        cmocka_unit_test(an_emptied_log_remembers_its_last_epoch),
        cmocka_unit_test(no_gap_to_the_journal_begins_inside_a_batch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
