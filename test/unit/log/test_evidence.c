/* Opens a broker's log whose evidence is missing or corrupt: recovery must not guess. */
#include "corrupt_log.h"

#include "log/compact/compact.h"
#include "log/state/damage.h"
#include "log/format/manifest.h"
#include "log/format/path.h"
#include "log/repair/reopen.h"
#include "log/repair/scrub.h"
#include "log/retention/tiered.h"
#include "log/write/txn.h"
#include "log/recovery/recovery.h"
#include "sim/disk.h"

enum { COMBINATIONS = FATES * (CORRUPT + 1) };

static void damage_evidence(const struct log_test *t, int combination)
{
    damage(t, RW_MANIFEST_NAME, (enum fate)(combination % FATES));
    damage(t, RW_EPOCHS_NAME, (enum fate)(combination / FATES));
}

static void assert_intact(struct log_test *t, int64_t end)
{
    int64_t records = 0;
    assert_int_equal(log_test_read_all(t, 0, &records), end);
    assert_int_equal(records, end);
    assert_int_equal(rw_log_end(t->log), end);
    assert_int_equal(rw_log_latest_epoch(t->log), 0);
    assert_false(rw_log_is_damaged(t->log) || rw_log_must_be_copied(t->log));
}

static void lost_evidence_costs_no_record(void **state)
{
    (void)state;
    struct log_test t;
    for (int i = 0; i < 4 * COMBINATIONS; i++) {
        const int end = i / 2 % 2 ? END : RECORDS;
        fill(&t, end);
        damage_evidence(&t, i / 4);
        open_log(&t, (struct rw_log_open_args){.is_replica = i % 2});
        assert_intact(&t, end);
        log_test_deinit(&t);
    }
}

static void a_replica_never_takes_a_lost_first_segment_for_deleted(void **state)
{
    (void)state;
    struct log_test t;
    for (int i = 0; i < COMBINATIONS; i++) {
        fill(&t, END);
        damage_evidence(&t, i);
        damage(&t, "00000000000000000000.log", LOST);
        open_log(&t, (struct rw_log_open_args){.is_replica = true, .committed = END});
        assert_int_equal(rw_log_start(t.log), 0);
        assert_int_equal(rw_log_end(t.log), END);
        assert_true(rw_log_is_damaged(t.log));
        log_test_deinit(&t);
    }
}

static void a_flipped_epoch_is_restored_without_other_evidence(void **state)
{
    (void)state;
    struct log_test t;
    for (int i = 0; i < 4 * COMBINATIONS; i++) {
        fill(&t, END);
        damage_evidence(&t, i / 4);
        t.config.cleanup_compact = i / 2 % 2;
        damage(&t, RW_CONTIGUOUS_NAME, t.config.cleanup_compact ? LOST : INTACT);
        flip(&t, END - RECORDS, EPOCH_AT, 0x10);
        open_log(&t,
                 (struct rw_log_open_args){.is_replica = true, .recovery_point = i % 2 ? END : 0});
        assert_intact(&t, END);
        log_test_deinit(&t);
    }
}

static void a_flipped_last_offset_of_a_compacted_replica_is_restored_without_the_manifest(
    void **state)
{
    (void)state;
    struct log_test t;
    for (int i = 4 * LOST; i < 4 * FATES; i++) {
        const bool is_flipped = i % 2;
        fill(&t, END);
        t.config.cleanup_compact = true;
        damage(&t, RW_CONTIGUOUS_NAME, LOST);
        damage(&t, RW_MANIFEST_NAME, (enum fate)(i / 4));
        flip(&t, END - RECORDS, OFFSET_AT, is_flipped ? 0x20 : 0);
        open_log(&t, (struct rw_log_open_args){.is_replica = true, .clean = i / 2 % 2});
        assert_intact(&t, END);
        log_test_deinit(&t);
    }
}

static void a_replica_without_a_manifest_does_not_believe_its_checkpoint(void **state)
{
    (void)state;
    enum { FIRST_EPOCH_AT = 4 };
    struct log_test t;
    char path[128];
    fill(&t, END);
    damage(&t, RW_MANIFEST_NAME, LOST);
    log_test_file(&t, RW_EPOCHS_NAME, path, sizeof(path));
    assert_int_equal(rw_sim_disk_rot(t.disk, path, FIRST_EPOCH_AT, 2), RW_OK);
    open_log(&t, (struct rw_log_open_args){.is_replica = true, .recovery_point = END});
    assert_int_equal(rw_log_latest_epoch(t.log), 0);
    log_test_deinit(&t);
}

static void a_power_cut_alone_leaves_nothing_unknown_in_a_new_log(void **state)
{
    (void)state;
    struct log_test t;
    for (uint64_t seed = 0; seed < 50; seed++) {
        create(&t);
        append_up_to(&t, END);
        log_test_power_cut(&t, seed);
        open_log(&t, (struct rw_log_open_args){.is_replica = true});
        assert_false(rw_log_must_be_copied(t.log) || rw_log_is_damaged(t.log) ||
                     rw_log_was_short(t.log));
        int64_t records = 0;
        log_test_read_all(&t, 0, &records);
        assert_int_equal(records, rw_log_end(t.log));
        log_test_deinit(&t);
    }
}

static void a_replica_never_ends_inside_of_a_corrupt_batch(void **state)
{
    (void)state;
    struct log_test t;
    for (unsigned bit = 0; bit < 8; bit++) {
        fill(&t, END);
        flip(&t, END - RECORDS, LAST_OFFSET_DELTA_AT, (uint8_t)(1U << bit));
        open_log(&t, (struct rw_log_open_args){.is_replica = true, .committed = END});
        assert_int_equal(rw_log_end(t.log), END - RECORDS);
        log_test_deinit(&t);
    }
}

static void a_corrupt_batch_opens_no_transaction(void **state)
{
    (void)state;
    struct log_test t;
    for (int64_t point = 0; point <= END; point += END) {
        fill(&t, END);
        flip(&t, END - RECORDS, ATTRIBUTES_AT, RW_ATTR_TRANSACTIONAL);
        open_log(&t, (struct rw_log_open_args){.recovery_point = point, .committed = END});
        assert_true(rw_log_is_damaged(t.log));
        assert_int_equal(rw_log_first_txn(t.log), -1);
        log_test_deinit(&t);
    }
}

static void the_producer_of_a_corrupt_batch_waits_only_if_a_repair_is_expected(void **state)
{
    (void)state;
    const struct rw_append_args waiting = {.awaits_repair = true};
    const struct rw_append_args alone = {0};
    struct log_test t;
    fill(&t, END);
    flip(&t, END - RECORDS, RW_BATCH_HEADER_SIZE, 1);
    open_log(&t, (struct rw_log_open_args){.recovery_point = END});
    assert_int_equal(produce(&t, 7, END - RECORDS, waiting), RW_E_SEQUENCE);
    assert_int_equal(produce(&t, 8, 0, alone), RW_OK);
    assert_int_equal(produce(&t, 7, END + RECORDS, alone), RW_E_SEQUENCE);
    assert_int_equal(produce(&t, 7, END, alone), RW_OK);
    assert_int_equal(rw_log_end(t.log), END + 2 * RECORDS);
    log_test_deinit(&t);
}

static void adjacent_flipped_offsets_are_restored(void **state)
{
    (void)state;
    struct log_test t;
    fill(&t, SECOND_BASE);
    t.config.cleanup_compact = true;
    damage(&t, RW_MANIFEST_NAME, LOST);
    flip(&t, 0, OFFSET_AT, 0x01);
    flip(&t, RECORDS, OFFSET_AT, 0x20);
    open_log(&t, (struct rw_log_open_args){.is_replica = true, .committed = SECOND_BASE});
    assert_intact(&t, SECOND_BASE);
    log_test_deinit(&t);
}

/* ---- producer state that was rebuilt across corruption ---- */

/* Producer 7 fills the first segment, and producer 8 writes one batch to the second. */
static void open_with_corrupt_batch(struct log_test *t, int64_t offset)
{
    create(t);
    append_up_to(t, SECOND_BASE);
    assert_int_equal(produce(t, 8, 0, (struct rw_append_args){0}), RW_OK);
    assert_int_equal(rw_log_flush_now(t->log, NULL), RW_OK);
    log_test_close(t, false);
    flip(t, offset, RW_BATCH_HEADER_SIZE, 1);
    open_log(t, (struct rw_log_open_args){.committed = SECOND_BASE + RECORDS});
    assert_true(rw_log_has_unread_producers(t->log));
}

static void a_full_disk_does_not_prevent_the_replay_after_a_repair(void **state)
{
    (void)state;
    struct log_test t;
    open_with_corrupt_batch(&t, RECORDS);
    flip(&t, RECORDS, RW_BATCH_HEADER_SIZE, 1);
    rw_log_forget_damage(t.log, (struct rw_range){0, END});
    rw_sim_disk_set_capacity(t.disk, 1);
    assert_int_equal(rw_log_mend(&t.log, NULL), RW_OK);
    assert_false(rw_log_has_unread_producers(t.log));
    assert_int_equal(rw_log_durable(t.log), SECOND_BASE + RECORDS);
    rw_sim_disk_set_capacity(t.disk, 0);
    log_test_deinit(&t);
}

static void drop_first_segment(struct log_test *t)
{
    const struct rw_log_drop drop = {.below = SECOND_BASE, .age_max_ms = -1, .bytes_max = 0};
    int dropped = 0;
    assert_int_equal(rw_log_drop(t->log, 0, &drop, &dropped), RW_OK);
    assert_int_equal(dropped, 1);
}

static void deleting_a_skipped_batch_does_not_make_the_producer_state_valid(void **state)
{
    (void)state;
    const struct rw_range skipped = {SECOND_BASE - RECORDS, SECOND_BASE};
    struct log_test t;
    for (unsigned variant = 0; variant < 4; variant++) {
        const bool is_repaired = variant & 1U;
        const bool crashes = variant & 2U;
        open_with_corrupt_batch(&t, skipped.from);
        if (is_repaired) {
            flip(&t, skipped.from, RW_BATCH_HEADER_SIZE, 1);
            rw_log_forget_damage(t.log, skipped);
        }
        drop_first_segment(&t);
        if (crashes) {
            rw_log_sync_first_snapshot(t.log);
            rw_log_unlink_deleted(t.log, INT64_MAX);
            log_test_power_cut(&t, variant);
            open_log(&t, (struct rw_log_open_args){0});
        } else {
            assert_int_equal(rw_log_mend(&t.log, NULL), RW_OK);
        }
        assert_int_equal(produce(&t, 7, SECOND_BASE, (struct rw_append_args){0}), RW_OK);
        assert_true(rw_log_has_lost_producers(t.log));
        log_test_deinit(&t);
    }
}

static void a_snapshot_before_a_skipped_batch_stays_valid(void **state)
{
    (void)state;
    struct log_test t;
    open_with_corrupt_batch(&t, SECOND_BASE);
    drop_first_segment(&t);
    assert_int_equal(rw_log_mend(&t.log, NULL), RW_OK);
    assert_false(rw_log_has_lost_producers(t.log));
    assert_int_equal(produce(&t, 7, END, (struct rw_append_args){0}), RW_E_SEQUENCE);
    log_test_deinit(&t);
}

static void a_new_replica_gets_no_snapshot_that_lacks_a_skipped_batch(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_buf snapshot = {0};
    int64_t offset;
    open_with_corrupt_batch(&t, SECOND_BASE - RECORDS);
    assert_int_equal(rw_log_find_beginning(t.log, SECOND_BASE, &snapshot, &offset), RW_OK);
    log_test_deinit(&t);
    create(&t);
    assert_int_equal(rw_log_begin_at(t.log, offset, rw_slice(snapshot.p, snapshot.n)), RW_OK);
    assert_int_equal(produce(&t, 7, SECOND_BASE, (struct rw_append_args){0}), RW_OK);
    assert_true(rw_log_has_lost_producers(t.log));
    rw_buf_deinit(&snapshot);
    log_test_deinit(&t);
}

static void restarts_without_the_first_segment_keep_the_first_snapshot(void **state)
{
    (void)state;
    struct log_test t;
    for (unsigned variant = 0; variant < 4; variant++) {
        const struct rw_log_open_args args = {
            .is_replica = variant & 1U, .clean = variant & 2U, .recovery_point = END + RECORDS};
        create(&t);
        append_up_to(&t, SECOND_BASE);
        for (int sequence = 0; sequence <= SECOND_BASE; sequence += RECORDS)
            assert_int_equal(produce(&t, 8, sequence, (struct rw_append_args){0}), RW_OK);
        drop_first_segment(&t);
        rw_log_unlink_deleted(t.log, INT64_MAX);
        for (int restart = 0; restart < 3; restart++) {
            assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
            log_test_close(&t, args.clean);
            damage(&t, "00000000000000000012.log", restart == 0 ? LOST : INTACT);
            open_log(&t, args);
            assert_true(rw_log_is_damaged(t.log));
            assert_false(rw_log_has_lost_producers(t.log));
            assert_non_null(rw_producers_find(rw_log_producers(t.log), 7));
        }
        log_test_deinit(&t);
    }
}

/* The pass would not read the corrupt batch, which may be the marker of an earlier transaction. */
static void records_before_a_skipped_batch_are_not_compacted(void **state)
{
    (void)state;
    const struct rw_compaction_args args = {
        .below = SECOND_BASE, .map_bytes = 4096, .map_load_factor = 0.9};
    struct rw_compaction *pass;
    struct log_test t;
    open_with_corrupt_batch(&t, SECOND_BASE);
    assert_int_equal(rw_compaction_begin(t.log, &args, &pass), RW_E_CORRUPT);
    log_test_deinit(&t);
}

/* ---- crashes during a repair ---- */

static const struct rw_log_open_args all_synced = {.recovery_point = END};

static bool scrub_finds_damage(struct log_test *t)
{
    struct rw_scrub scrub = {0};
    const int rc = rw_scrub_step(t->log, &scrub, SECOND_BASE, UINT32_MAX);
    rw_scrub_deinit(&scrub);
    return rc == RW_E_CORRUPT;
}

static void found_damage_is_remembered_until_its_repair_is_durable(void **state)
{
    (void)state;
    struct log_test t;
    for (uint64_t seed = 0; seed < 20; seed++) {
        fill(&t, END);
        flip(&t, 0, ATTRIBUTES_AT, 1);
        open_log(&t, all_synced);
        assert_true(scrub_finds_damage(&t));
        struct rw_file *segment = log_test_open_file(&t, "00000000000000000000.log");
        assert_int_equal(rw_file_write_at(segment, ATTRIBUTES_AT, "", 1), RW_OK);
        rw_file_close(segment);
        log_test_close(&t, false); /* killed before that patch was synced */
        open_log(&t, all_synced);
        assert_true(rw_log_is_damaged(t.log));
        assert_false(scrub_finds_damage(&t));
        assert_false(rw_log_is_damaged(t.log));
        log_test_power_cut(&t, seed);
        open_log(&t, all_synced);
        assert_false(scrub_finds_damage(&t));
        log_test_deinit(&t);
    }
}

static void an_idle_log_corrects_epochs_again_after_a_full_disk(void **state)
{
    (void)state;
    struct log_test t;
    uint8_t epoch = 0;
    size_t got = 0;
    fill(&t, END);
    open_log(&t, all_synced);
    assert_int_equal(produce(&t, 7, END, (struct rw_append_args){.leader_epoch = 1}), RW_OK);
    rw_sim_disk_set_capacity(t.disk, 1);
    assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
    log_test_close(&t, false);
    rw_sim_disk_set_capacity(t.disk, 0);
    flip(&t, 0, EPOCH_AT, 0x08);
    open_log(&t, all_synced);
    assert_false(scrub_finds_damage(&t));
    struct rw_file *segment = log_test_open_file(&t, "00000000000000000000.log");
    assert_int_equal(rw_file_read_at(segment, EPOCH_AT, &epoch, 1, &got), RW_OK);
    assert_true(got == 1 && epoch == 0);
    rw_file_close(segment);
    log_test_deinit(&t);
}

static void repairing_a_header_never_removes_the_only_copy(void **state)
{
    (void)state;
    struct log_test t;
    bool was_cut = true;
    for (uint64_t i = 0; was_cut; i++) {
        fill(&t, END);
        open_log(&t, all_synced);
        flip(&t, SECOND_BASE - RECORDS, OFFSET_AT, 0x20);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 4});
        assert_false(scrub_finds_damage(&t));
        was_cut = rw_sim_disk_is_cut(t.disk);
        log_test_power_cut(&t, i);
        open_log(&t, all_synced);
        assert_intact(&t, END);
        log_test_deinit(&t);
    }
}

static void a_replica_remembers_only_the_loss_of_synced_records(void **state)
{
    (void)state;
    struct log_test t;
    char path[128];
    const struct rw_log_open_args args = {.is_replica = true, .recovery_point = END - RECORDS};
    for (int synced = END - RECORDS; synced <= END; synced += RECORDS) {
        fill(&t, END - RECORDS);
        open_log(&t, args);
        assert_int_equal(produce(&t, 7, END - RECORDS, (struct rw_append_args){0}), RW_OK);
        log_test_close(&t, false);
        log_test_file(&t, "00000000000000000012.log", path, sizeof(path));
        rw_sim_disk_shorten(t.disk, path, (uint64_t)t.config.segment_bytes - 1);
        open_log(&t, (struct rw_log_open_args){.is_replica = true, .recovery_point = synced});
        assert_int_equal(rw_log_end(t.log), END - RECORDS);
        log_test_close(&t, false);
        open_log(&t, args);
        assert_int_equal(rw_log_was_short(t.log), synced == END);
        rw_log_set_short(t.log, false);
        assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
        log_test_close(&t, false);
        open_log(&t, args);
        assert_false(rw_log_was_short(t.log));
        log_test_deinit(&t);
    }
}

static void a_log_inherits_the_short_flag_only_until_it_has_a_manifest(void **state)
{
    (void)state;
    struct log_test t;
    const struct rw_log_open_args args = {.is_replica = true, .was_short = true};
    for (int was_short = 0; was_short < 2; was_short++) {
        fill(&t, END);
        open_log(&t, (struct rw_log_open_args){.is_replica = true});
        rw_log_set_short(t.log, was_short);
        assert_int_equal(rw_log_reset_aside(&t.log, 0), RW_OK);
        log_test_close(&t, false);
        open_log(&t, args);
        assert_int_equal(rw_log_was_short(t.log), was_short);
        log_test_close(&t, false);
        damage(&t, RW_MANIFEST_NAME, LOST);
        open_log(&t, args);
        assert_true(rw_log_was_short(t.log));
        log_test_deinit(&t);
    }
}

static void only_a_possible_retry_of_a_skipped_batch_waits_for_the_repair(void **state)
{
    (void)state;
    const struct rw_append_args waiting = {.awaits_repair = true};
    struct log_test t;
    fill(&t, END);
    flip(&t, END - RECORDS, RW_BATCH_HEADER_SIZE, 1);
    open_log(&t, (struct rw_log_open_args){.recovery_point = END});
    const struct rw_append_args late = {.awaits_repair = true, .now_ms = INT64_C(1) << 50};
    assert_int_equal(produce(&t, 8, 0, waiting), RW_E_SEQUENCE);
    assert_int_equal(produce(&t, 8, 0, late), RW_E_SEQUENCE);
    assert_int_equal(produce(&t, 8, 0, (struct rw_append_args){0}), RW_OK);
    assert_int_equal(produce(&t, 8, RECORDS, waiting), RW_OK);
    log_test_deinit(&t);
}

static void a_corrupt_offset_does_not_hide_the_loss_of_the_last_segment(void **state)
{
    (void)state;
    enum { LAST_KEPT = SECOND_BASE - RECORDS, LAST_LOST = END - RECORDS };
    struct log_test t;
    struct rw_path lost;
    for (int is_flipped = 0; is_flipped < 2; is_flipped++) {
        fill(&t, END);
        t.config.cleanup_compact = true;
        open_log(&t, (struct rw_log_open_args){.is_replica = true});
        log_test_close(&t, true);
        assert_int_equal(rw_path_of(&lost, t.dir, SECOND_BASE, RW_SUFFIX_LOG, NULL), RW_OK);
        rw_sim_disk_lose(t.disk, lost.s);
        flip(&t, LAST_KEPT, OFFSET_AT, is_flipped ? LAST_KEPT ^ LAST_LOST : 0);
        open_log(&t, (struct rw_log_open_args){.is_replica = true, .recovery_point = END});
        assert_intact(&t, SECOND_BASE);
        assert_true(rw_log_was_short(t.log));
        log_test_deinit(&t);
    }
}

static void a_single_broker_reports_a_lost_last_segment_despite_a_corrupt_offset(void **state)
{
    (void)state;
    enum { LAST_KEPT = SECOND_BASE - RECORDS, LAST_LOST = END - RECORDS };
    struct log_test t;
    struct rw_log_range range;
    for (int is_clean = 0; is_clean < 2; is_clean++) {
        fill(&t, END);
        t.config.cleanup_compact = true;
        open_log(&t, all_synced);
        log_test_close(&t, true);
        damage(&t, "00000000000000000012.log", LOST);
        flip(&t, LAST_KEPT, OFFSET_AT, LAST_KEPT ^ LAST_LOST);
        for (int restart = 0; restart < 2; restart++) {
            open_log(&t, (struct rw_log_open_args){
                             .clean = is_clean, .recovery_point = END, .committed = END});
            assert_int_equal(rw_log_end(t.log), END);
            for (int offset = SECOND_BASE; offset < END; offset += RECORDS)
                assert_int_equal(rw_log_read(t.log, offset, END, 1, true, &range), RW_E_CORRUPT);
            log_test_close(&t, is_clean);
        }
        log_test_deinit(&t);
    }
}

/* With a higher epoch, the log would refuse the journal's batches as outdated. */
static void the_epoch_of_a_deleted_batch_is_not_believed(void **state)
{
    (void)state;
    struct log_test t;
    fill(&t, END);
    flip(&t, END - RECORDS, EPOCH_AT, 0x80);
    open_log(&t, (struct rw_log_open_args){.start_offset = END, .recovery_point = END});
    assert_int_equal(rw_log_latest_epoch(t.log), -1);
    assert_int_equal(rw_log_emptied_epoch(t.log), 0);
    log_test_deinit(&t);
}

/* Either a truncation or a power failure removes all records after the start offset. The broker
 * stores that offset later, so after a truncation the power failure may undo the deletion. */
static void an_empty_checkpoint_casts_no_doubt_on_deleted_batches(void **state)
{
    (void)state;
    for (int is_truncated = 0; is_truncated < 2; is_truncated++) {
        struct log_test t;
        struct rw_log_open_args args = {.is_replica = true, .synced = RECORDS};
        fill(&t, RECORDS);
        open_log(&t, args);
        assert_int_equal(produce(&t, 7, RECORDS, (struct rw_append_args){0}), RW_OK);
        assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
        assert_int_equal(rw_log_trim(t.log, RECORDS), RW_OK);
        if (is_truncated)
            assert_int_equal(rw_log_truncate(t.log, RECORDS), RW_OK);
        log_test_close(&t, true); /* writes the checkpoint */
        if (!is_truncated) {
            struct rw_path path;
            assert_int_equal(rw_path_of(&path, t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
            rw_sim_disk_shorten(t.disk, path.s, (uint64_t)t.config.segment_bytes / PER_SEGMENT);
            args.start_offset = RECORDS;
        }
        for (int restart = 0; restart < 2; restart++) {
            open_log(&t, args);
            assert_false(rw_log_must_be_copied(t.log));
            assert_int_equal(rw_log_end(t.log), RECORDS);
            log_test_close(&t, true);
        }
        log_test_deinit(&t);
    }
}

/* The process dies at each step of a flush that cannot write the epoch checkpoint. The next one
 * syncs the batch, and then the power fails. */
static void an_epoch_survives_a_kill_on_a_full_disk_and_a_power_cut(void **state)
{
    (void)state;
    struct log_test t;
    bool was_cut = true;
    for (uint64_t i = 0; was_cut; i++) {
        fill(&t, END - RECORDS);
        open_log(&t, (struct rw_log_open_args){.recovery_point = END - RECORDS});
        assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
        assert_int_equal(produce(&t, 8, 0, (struct rw_append_args){.leader_epoch = 1}), RW_OK);
        rw_sim_disk_set_capacity(t.disk, 1);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 16});
        was_cut = rw_log_flush_now(t.log, NULL) != RW_OK;
        (void)rw_log_close(t.log, false);
        rw_sim_disk_revive(t.disk);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){0});
        open_log(&t, (struct rw_log_open_args){.recovery_point = END - RECORDS});
        assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
        const int64_t end = rw_log_end(t.log);
        log_test_power_cut(&t, i);
        open_log(&t, (struct rw_log_open_args){.recovery_point = END - RECORDS, .synced = end});
        assert_int_equal(rw_log_end(t.log), end);
        assert_int_equal(rw_log_latest_epoch(t.log), end == END);
        log_test_deinit(&t);
    }
}

static void a_manifest_that_was_never_synced_is_not_relied_on(void **state)
{
    (void)state;
    struct log_test t;
    bool was_cut = true;
    for (uint64_t i = 0; was_cut; i++) {
        fill(&t, END);
        open_log(&t, all_synced);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 16});
        was_cut = rw_log_demand_copy(t.log) != RW_OK;
        (void)rw_log_close(t.log, false);
        rw_sim_disk_revive(t.disk);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){0});
        open_log(&t, all_synced);
        const bool was_stored = rw_log_must_be_copied(t.log);
        log_test_power_cut(&t, i);
        open_log(&t, all_synced);
        assert_int_equal(rw_log_must_be_copied(t.log), was_stored);
        log_test_deinit(&t);
    }
}

/* The second segment was durable only in the journal, which is gone too. */
static void the_epoch_of_a_lost_end_is_known_even_if_it_was_never_synced(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_path path;
    const struct rw_append_args later = {.leader_epoch = 1};
    for (int is_synced = 0; is_synced < 2; is_synced++) {
        fill(&t, SECOND_BASE);
        open_log(&t, (struct rw_log_open_args){.is_replica = true, .synced = SECOND_BASE});
        for (int offset = SECOND_BASE; offset <= END; offset += RECORDS)
            assert_int_equal(produce(&t, 7, offset, later), RW_OK);
        if (is_synced)
            assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
        log_test_close(&t, false);
        for (int base = SECOND_BASE; base <= END; base += SECOND_BASE) {
            assert_int_equal(rw_path_of(&path, t.dir, base, RW_SUFFIX_LOG, NULL), RW_OK);
            rw_sim_disk_shorten(t.disk, path.s, 0);
        }
        open_log(&t, (struct rw_log_open_args){.is_replica = true, .committed = END});
        assert_int_equal(rw_log_end(t.log), END);
        assert_int_equal(rw_log_latest_epoch(t.log), 1);
        assert_false(rw_log_must_be_copied(t.log));
        log_test_deinit(&t);
    }
}

/* A compacted log whose first segment has lost all but its first batch. */
static void fill_and_truncate_compacted(struct log_test *t)
{
    struct rw_path path;
    fill(t, END);
    t->config.cleanup_compact = true;
    open_log(t, all_synced);
    log_test_close(t, true);
    assert_int_equal(rw_path_of(&path, t->dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
    rw_sim_disk_shorten(t->disk, path.s, (uint64_t)t->config.segment_bytes / PER_SEGMENT);
}

static void a_corrupt_offset_does_not_hide_a_lost_segment(void **state)
{
    (void)state;
    struct log_test t;
    for (int i = 0; i < 4; i++) {
        const bool is_replica = i % 2, is_lost = i / 2;
        create(&t);
        for (int offset = 0; offset < SECOND_BASE; offset += RECORDS) {
            assert_int_equal(rw_log_roll(t.log), RW_OK);
            assert_int_equal(produce(&t, 7, offset, (struct rw_append_args){0}), RW_OK);
        }
        t.config.cleanup_compact = true;
        rw_log_configure(t.log, &t.config);
        log_test_close(&t, true);
        if (is_lost) {
            flip(&t, 0, OFFSET_AT, RECORDS);
            damage(&t, "00000000000000000004.log", LOST);
        }
        open_log(&t, (struct rw_log_open_args){
                         .clean = true, .is_replica = is_replica, .recovery_point = SECOND_BASE});
        assert_int_equal(rw_log_has_damage_in(t.log, (struct rw_range){RECORDS, RECORDS + 1}),
                         is_lost);
        assert_false(rw_log_has_damage_in(t.log, (struct rw_range){0, RECORDS}));
        log_test_deinit(&t);
    }
}

/* The offset of the first batch that the former copy gives, or an error. */
static int64_t read_former(struct log_test *t, int64_t offset)
{
    struct rw_log_range range = {0};
    int64_t dropped_below;
    const int rc = rw_log_read_former(t->log, offset, UINT32_MAX, &range, &dropped_below);
    const int64_t first = rc ? rc : range.first_offset;
    rw_log_range_release(&range);
    return first;
}

/* A leader would take the gap for compaction, and replace its corrupt batch with an empty one. */
static void a_former_copy_does_not_vouch_for_a_gap_before_missing_records(void **state)
{
    (void)state;
    struct log_test t;
    for (int is_flipped = 0; is_flipped < 2; is_flipped++) {
        fill_and_truncate_compacted(&t);
        if (is_flipped)
            flip(&t, 0, OFFSET_AT, RECORDS);
        open_log(&t, (struct rw_log_open_args){.is_replica = true, .synced = END});
        assert_int_equal(rw_log_reset_aside(&t.log, 0), RW_OK);
        assert_int_equal(read_former(&t, 0), 0);
        assert_int_equal(read_former(&t, RECORDS), RW_E_CORRUPT);
        assert_int_equal(read_former(&t, SECOND_BASE), SECOND_BASE);
        log_test_deinit(&t);
    }
}

/* The count then says that the next batch has the offset which it claims to have. */
static void a_flipped_count_does_not_confirm_a_flipped_offset(void **state)
{
    (void)state;
    enum { COUNT_AT = 60, BIT = 0x80 };
    for (int bad = 0; bad < 2 * RECORDS; bad += RECORDS) {
        struct log_test t;
        fill(&t, SECOND_BASE);
        flip(&t, bad, COUNT_AT, BIT);
        flip(&t, bad + RECORDS, OFFSET_AT, BIT);
        open_log(&t, (struct rw_log_open_args){.synced = SECOND_BASE});
        assert_int_equal(rw_log_end(t.log), SECOND_BASE);
        assert_true(rw_log_has_damage_in(t.log, (struct rw_range){bad, bad + 1}));
        assert_false(rw_log_has_damage_in(t.log, (struct rw_range){bad + RECORDS, INT64_MAX}));
        log_test_deinit(&t);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lost_evidence_costs_no_record),
        cmocka_unit_test(a_replica_never_takes_a_lost_first_segment_for_deleted),
        cmocka_unit_test(a_flipped_epoch_is_restored_without_other_evidence),
        cmocka_unit_test(a_power_cut_alone_leaves_nothing_unknown_in_a_new_log),
        cmocka_unit_test(a_replica_never_ends_inside_of_a_corrupt_batch),
        cmocka_unit_test(a_corrupt_batch_opens_no_transaction),
        cmocka_unit_test(adjacent_flipped_offsets_are_restored),
        cmocka_unit_test(
            a_flipped_last_offset_of_a_compacted_replica_is_restored_without_the_manifest),
        cmocka_unit_test(a_replica_without_a_manifest_does_not_believe_its_checkpoint),
        cmocka_unit_test(deleting_a_skipped_batch_does_not_make_the_producer_state_valid),
        cmocka_unit_test(a_full_disk_does_not_prevent_the_replay_after_a_repair),
        cmocka_unit_test(a_snapshot_before_a_skipped_batch_stays_valid),
        cmocka_unit_test(a_new_replica_gets_no_snapshot_that_lacks_a_skipped_batch),
        cmocka_unit_test(restarts_without_the_first_segment_keep_the_first_snapshot),
        cmocka_unit_test(records_before_a_skipped_batch_are_not_compacted),
        cmocka_unit_test(found_damage_is_remembered_until_its_repair_is_durable),
        cmocka_unit_test(repairing_a_header_never_removes_the_only_copy),
        cmocka_unit_test(the_producer_of_a_corrupt_batch_waits_only_if_a_repair_is_expected),
        cmocka_unit_test(an_idle_log_corrects_epochs_again_after_a_full_disk),
        cmocka_unit_test(a_replica_remembers_only_the_loss_of_synced_records),
        cmocka_unit_test(a_log_inherits_the_short_flag_only_until_it_has_a_manifest),
        cmocka_unit_test(only_a_possible_retry_of_a_skipped_batch_waits_for_the_repair),
        cmocka_unit_test(a_corrupt_offset_does_not_hide_the_loss_of_the_last_segment),
        cmocka_unit_test(a_single_broker_reports_a_lost_last_segment_despite_a_corrupt_offset),
        cmocka_unit_test(the_epoch_of_a_deleted_batch_is_not_believed),
        cmocka_unit_test(an_empty_checkpoint_casts_no_doubt_on_deleted_batches),
        cmocka_unit_test(an_epoch_survives_a_kill_on_a_full_disk_and_a_power_cut),
        cmocka_unit_test(a_manifest_that_was_never_synced_is_not_relied_on),
        cmocka_unit_test(the_epoch_of_a_lost_end_is_known_even_if_it_was_never_synced),
        cmocka_unit_test(a_corrupt_offset_does_not_hide_a_lost_segment),
        cmocka_unit_test(a_former_copy_does_not_vouch_for_a_gap_before_missing_records),
        cmocka_unit_test(a_flipped_count_does_not_confirm_a_flipped_offset),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
