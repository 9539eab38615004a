/* What the entries of a batch index cost, and what they restore. */
#include "indexed_log.h"

#include "base/crc32c.h"

static void an_entry_has_the_documented_bytes(void **state)
{
    (void)state;
    const struct rw_entry e = {.offset = 0x0102030405060708,
                               .length = 0x11121314,
                               .epoch = 0x21222324,
                               .crc = 0xb1b2b3b4,
                               .last_offset_delta = 0x41424344,
                               .at = 0x51525354,
                               .is_synced = true};
    uint8_t expected[RW_ENTRY_BYTES + 1] = "\x01\x02\x03\x04\x05\x06\x07\x08"
                                           "\x11\x12\x13\x14\x21\x22\x23\x24"
                                           "\xb1\xb2\xb3\xb4\x41\x42\x43\x44"
                                           "\xd1\x52\x53\x54";
    uint8_t bytes[RW_ENTRY_BYTES];
    struct rw_entry decoded;
    rw_store_be32(expected + 28, rw_crc32c(0, expected, 28));
    rw_entry_encode(&e, bytes);
    assert_memory_equal(bytes, expected, sizeof(bytes));
    assert_true(rw_entry_decode(expected, &decoded));
    rw_entry_encode(&decoded, bytes);
    assert_memory_equal(bytes, expected, sizeof(bytes));
    for (unsigned bit = 0; bit < 8 * sizeof(bytes); bit++) {
        memcpy(bytes, expected, sizeof(bytes));
        bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
        assert_false(rw_entry_decode(bytes, &decoded));
    }
    memset(bytes, 0, sizeof(bytes));
    assert_false(rw_entry_decode(bytes, &decoded));
}

/* ---- corruption ---- */

enum opening { CLEAN, KILLED, KILLED_AFTER_CHECKPOINT, OPENINGS };

static void reopen(struct replica *r, enum opening how)
{
    open_replica(r, how == CLEAN, how == KILLED ? 0 : end_of(r));
}

static void any_flipped_bit_of_a_header_is_restored(void **state)
{
    (void)state;
    struct replica r;
    for (int i = 0; i < OPENINGS * BATCHES * 8 * RW_BATCH_CRC_FROM; i++) {
        const enum opening how = (enum opening)(i % OPENINGS);
        const int batch = i / OPENINGS % BATCHES, bit = i / OPENINGS / BATCHES;
        fill(&r, GAPS);
        log_test_close(&r.t, how == CLEAN);
        flip(&r, batch, (size_t)bit / 8, bit % 8);
        reopen(&r, how);
        assert_whole(&r);
        assert_false(rw_log_was_short(r.t.log));
        log_test_power_cut(&r.t, 1);
        assert_false(rw_sim_disk_has_rot(r.t.disk));
        log_test_deinit(&r.t);
    }
}

static void a_reader_reports_a_flipped_header_and_writes_nothing(void **state)
{
    (void)state;
    const struct rw_log_open_args args = {.read_only = true};
    struct replica r;
    for (int batch = 0; batch < BATCHES; batch++) {
        fill(&r, GAPS);
        log_test_close(&r.t, true);
        flip(&r, batch, LENGTH_AT - 1, 0);
        assert_int_equal(rw_log_open(&r.t.env, r.t.dir, &r.t.config, &args, &r.t.log), RW_OK);
        assert_int_equal(read_batches(&r), batch);
        assert_true(rw_sim_disk_has_rot(r.t.disk));
        log_test_deinit(&r.t);
    }
}

enum { INDEX_BYTES = (PER_SEGMENT + 1) * RW_ENTRY_BYTES, HARMS = 9 * INDEX_BYTES + 1 };

/* Flips each bit, truncates at each byte, or removes the file. False: the file is shorter. */
static bool harm_index(struct replica *r, int segment, int harm)
{
    const struct rw_path path = index_of(r, segment * PER_SEGMENT);
    const int size = INDEX_BYTES - (segment == SEGMENTS - 1 ? RW_ENTRY_BYTES : 0), at = harm / 9;
    if (at >= size && at < INDEX_BYTES)
        return false;
    if (at == INDEX_BYTES)
        rw_sim_disk_lose(r->t.disk, path.s);
    else if (harm % 9 == 8)
        rw_sim_disk_shorten(r->t.disk, path.s, (uint64_t)at);
    else
        assert_int_equal(rw_sim_disk_rot(r->t.disk, path.s, (uint64_t)at, (uint8_t)(1 << harm % 9)),
                         RW_OK);
    return true;
}

/* The checkpoint confirms new epochs, but nothing confirms a gap. */
static void a_corrupt_batch_index_costs_no_record_and_is_refilled(void **state)
{
    (void)state;
    struct replica r;
    for (int i = 0; i < 4 * SEGMENTS * HARMS; i++) {
        const enum opening how = i % 2 ? CLEAN : KILLED_AFTER_CHECKPOINT;
        fill(&r, i / 2 % 2 ? GAPS : RECORDS);
        log_test_close(&r.t, how == CLEAN);
        if (harm_index(&r, i / 4 % SEGMENTS, i / 4 / SEGMENTS)) {
            reopen(&r, how);
            assert_whole(&r);
            assert_scrub_finds_nothing(&r);
            assert_true(r.stride == GAPS || !rw_log_was_short(r.t.log));
            log_test_power_cut(&r.t, 1);
            reopen(&r, KILLED_AFTER_CHECKPOINT);
            assert_whole(&r);
            log_test_close(&r.t, true);
            assert_indexes_match(&r);
        }
        log_test_deinit(&r.t);
    }
}

static void a_replica_that_adopts_a_break_is_no_witness(void **state)
{
    (void)state;
    struct replica r;
    for (int segment = 0; segment < SEGMENTS; segment++) {
        fill(&r, GAPS);
        log_test_close(&r.t, true);
        rw_sim_disk_lose(r.t.disk, index_of(&r, segment * PER_SEGMENT).s);
        reopen(&r, CLEAN);
        assert_scrub_finds_nothing(&r);
        assert_true(rw_log_has_adopted(r.t.log));
        log_test_power_cut(&r.t, 1);
        reopen(&r, KILLED_AFTER_CHECKPOINT);
        assert_true(rw_log_was_short(r.t.log));
        assert_true(rw_log_must_be_copied(r.t.log));
        log_test_deinit(&r.t);
    }
}

enum { SECTOR = 512, LARGE_BATCHES = 4, LARGE_END = LARGE_BATCHES * RECORDS };

/* No checkpoint knows of the sync before the kill. Returns the size of a batch. */
static uint64_t kill_and_zero_a_sector(struct replica *r, int batch, int64_t flush_messages)
{
    static const uint8_t zeros[SECTOR];
    log_test_init_sim(&r->t, 1, false);
    r->t.config.flush_messages = flush_messages;
    open_alone(r, false, 0);
    for (int i = 0; i < LARGE_BATCHES; i++)
        log_test_append(&r->t, RECORDS, 1000, SECTOR);
    assert_int_equal(rw_log_flush(r->t.log, NULL), RW_OK);
    const uint64_t size = rw_log_bytes(r->t.log) / LARGE_BATCHES;
    log_test_close(&r->t, false);
    struct rw_file *f = log_test_open_file(&r->t, "00000000000000000000.log");
    const uint64_t at = ((uint64_t)batch * size + SECTOR - 1) / SECTOR * SECTOR;
    assert_int_equal(rw_file_write_at(f, at, zeros, SECTOR), RW_OK);
    rw_file_close(f);
    return size;
}

static void a_zeroed_sector_after_a_kill_costs_only_its_batch(void **state)
{
    (void)state;
    struct replica r;
    struct rw_log_range range;
    for (int i = 0; i < 2 * LARGE_BATCHES; i++) {
        const int batch = i / 2;
        const uint64_t size = kill_and_zero_a_sector(&r, batch, i % 2 ? 1 : 1000);
        open_alone(&r, false, 0);
        assert_int_equal(rw_log_bytes(r.t.log), LARGE_BATCHES * size);
        for (int offset = 0; offset < LARGE_END; offset++) {
            const int rc = rw_log_read(r.t.log, offset, INT64_MAX, 1, true, &range);
            assert_int_equal(rc, offset / RECORDS == batch ? RW_E_CORRUPT : RW_OK);
            if (rc == RW_OK)
                rw_log_range_release(&range);
        }
        assert_int_equal(log_test_append(&r.t, RECORDS, 1000, 20), LARGE_END);
        log_test_deinit(&r.t);
    }
}

/* The high watermark is a witness only if the log was written under a durable policy. */
static void recovery_ignores_the_current_flush_policy(void **state)
{
    (void)state;
    const struct rw_log_open_args args = {.resumes = true, .committed = 2L * RECORDS};
    struct replica r;
    for (int i = 0; i < 4; i++) {
        const bool was_durable = i % 2, is_durable = i / 2;
        log_test_init_sim(&r.t, 1, false);
        r.t.config.flush_messages = was_durable ? 1 : 1000;
        open_alone(&r, false, 0);
        copy_batch(&r, 0, 1);
        assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
        copy_batch(&r, RECORDS, 2);
        log_test_close(&r.t, false);
        flip(&r, 1, PRODUCER_ID_AT, 0);
        r.t.config.flush_messages = is_durable ? 1 : 1000;
        assert_int_equal(rw_log_open(&r.t.env, r.t.dir, &r.t.config, &args, &r.t.log), RW_OK);
        assert_int_equal(rw_log_end(r.t.log), was_durable ? 2 * RECORDS : RECORDS);
        assert_int_equal(rw_log_is_damaged(r.t.log), was_durable);
        log_test_deinit(&r.t);
    }
}

/* ---- the order of writes ---- */

static int append_durably(struct replica *r, int64_t offset, int32_t epoch)
{
    struct rw_buf b = {0};
    struct rw_append_info info;
    log_test_batch(&b, RECORDS, 1000, 20);
    rw_batch_set_base_offset(b.p, offset);
    rw_batch_set_leader_epoch(b.p, epoch);
    const int rc = rw_log_append(r->t.log, b.p, b.n, &(struct rw_append_args){0}, &info);
    rw_buf_deinit(&b);
    return rc ? rc : rw_log_flush_now(r->t.log, NULL);
}

/* Each batch follows a gap, so recovery would cut it without its entry. */
static void an_acknowledged_break_survives_every_power_cut(void **state)
{
    (void)state;
    struct replica r = {.stride = GAPS};
    int acknowledged = 0;
    for (uint64_t i = 0; acknowledged < BATCHES; i++) {
        log_test_init_sim(&r.t, i, false);
        r.t.config.cleanup_compact = true;
        r.t.config.segment_bytes = 400;
        open_replica(&r, false, 0);
        rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){.cut_at = 1 + i / 32});
        for (acknowledged = 0; acknowledged < BATCHES; acknowledged++)
            if (append_durably(&r, acknowledged * r.stride, epoch_of(acknowledged)))
                break;
        log_test_power_cut(&r.t, i);
        open_replica(&r, false, 0);
        const int found = read_batches(&r);
        assert_in_range(found, acknowledged, acknowledged + 1);
        assert_int_equal(rw_log_latest_epoch(r.t.log), found ? epoch_of(found - 1) : -1);
        assert_false(rw_log_is_damaged(r.t.log) || rw_log_was_short(r.t.log));
        log_test_deinit(&r.t);
    }
}

static void a_failed_append_keeps_the_entry_of_an_earlier_break(void **state)
{
    (void)state;
    struct replica r = {.stride = GAPS};
    for (uint64_t seed = 0; seed < 64; seed++) {
        log_test_init_sim(&r.t, seed, false);
        open_replica(&r, false, 0);
        for (int batch = 0; batch < 2; batch++)
            copy_batch(&r, batch * r.stride, epoch_of(batch));
        rw_sim_disk_arm(r.t.disk, &(struct rw_sim_faults){.full_at = 1});
        assert_int_equal(append_durably(&r, r.stride + RECORDS, epoch_of(1)), RW_E_FULL);
        assert_int_equal(rw_log_flush(r.t.log, NULL), RW_OK);
        log_test_power_cut(&r.t, seed);
        open_replica(&r, false, 0);
        assert_int_equal(read_batches(&r), 2);
        log_test_deinit(&r.t);
    }
}

static uint64_t syncs_of_append(struct replica *r, int64_t gap, int32_t epoch)
{
    struct rw_sim_disk_stats before, after;
    rw_sim_disk_stats(r->t.disk, &before);
    assert_int_equal(append_durably(r, rw_log_end(r->t.log) + gap, epoch), RW_OK);
    rw_sim_disk_stats(r->t.disk, &after);
    return after.ops[RW_SIM_OP_SYNC] + after.ops[RW_SIM_OP_SYNC_DIR] - before.ops[RW_SIM_OP_SYNC] -
           before.ops[RW_SIM_OP_SYNC_DIR];
}

static void only_a_break_costs_a_second_sync(void **state)
{
    (void)state;
    struct replica r;
    log_test_init_sim(&r.t, 1, false);
    r.t.config.flush_messages = 1;
    open_replica(&r, false, 0);
    for (int32_t epoch = 1; epoch < 4; epoch++) {
        assert_int_equal(syncs_of_append(&r, 0, epoch), 2);
        for (int i = 0; i < 200; i++)
            assert_int_equal(syncs_of_append(&r, 0, epoch), 1);
    }
    log_test_deinit(&r.t);
}

/* A broker rolls on an event loop. */
static void an_invalid_last_entry_makes_no_roll_sync(void **state)
{
    (void)state;
    struct replica r;
    struct rw_sim_disk_stats before, after;
    fill(&r, RECORDS);
    log_test_close(&r.t, true);
    assert_int_equal(rw_sim_disk_rot(r.t.disk, index_of(&r, 0).s, RW_ENTRY_BYTES, 1), RW_OK);
    open_alone(&r, true, (int64_t)BATCHES * RECORDS);
    assert_int_equal(rw_log_truncate(r.t.log, (int64_t)2 * RECORDS), RW_OK);
    rw_sim_disk_stats(r.t.disk, &before);
    assert_int_equal(rw_log_roll(r.t.log), RW_OK);
    rw_sim_disk_stats(r.t.disk, &after);
    assert_int_equal(after.ops[RW_SIM_OP_SYNC], before.ops[RW_SIM_OP_SYNC]);
    log_test_deinit(&r.t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_entry_has_the_documented_bytes),
        cmocka_unit_test(any_flipped_bit_of_a_header_is_restored),
        cmocka_unit_test(a_reader_reports_a_flipped_header_and_writes_nothing),
        cmocka_unit_test(a_corrupt_batch_index_costs_no_record_and_is_refilled),
        cmocka_unit_test(a_replica_that_adopts_a_break_is_no_witness),
        cmocka_unit_test(a_zeroed_sector_after_a_kill_costs_only_its_batch),
        cmocka_unit_test(recovery_ignores_the_current_flush_policy),
        cmocka_unit_test(an_acknowledged_break_survives_every_power_cut),
        cmocka_unit_test(a_failed_append_keeps_the_entry_of_an_earlier_break),
        cmocka_unit_test(only_a_break_costs_a_second_sync),
        cmocka_unit_test(an_invalid_last_entry_makes_no_roll_sync),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
