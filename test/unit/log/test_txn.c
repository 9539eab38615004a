/* Transactions in a log: verification tokens, and the aborted ones against a model. */
#include "../../property/property.h"

#include "log/format/checkpoint.h"
#include "log/state/damage.h"
#include "log/format/path.h"
#include "log/write/producers_memo.h"
#include "log/write/txn.h"
#include "log_test.h"
#include "sim/disk.h"

enum { STEPS = 150, PRODUCERS = 3 };

enum kind { DATA, COMMIT, ABORT };

/* By offset: each batch has one record. */
struct entry {
    int64_t producer;
    enum kind kind;
};

static void append_entry(struct log_test *t, struct entry e)
{
    const struct rw_txn_marker marker = {.producer_id = e.producer, .commit = e.kind == COMMIT};
    const struct rw_append_args args = {.as_leader = true, .internal = true, .now_ms = 1};
    struct rw_append_info info;
    struct rw_buf b = {0};
    if (e.kind != DATA) {
        assert_int_equal(rw_log_append_marker(t->log, &marker, 0, 1), RW_OK);
        return;
    }
    log_test_producer_batch(&b, e.producer, 0, 0, 1, 10);
    rw_store_be16(b.p + RW_BATCH_CRC_FROM, RW_ATTR_TRANSACTIONAL);
    rw_store_be32(b.p + RW_BATCH_CRC_FROM - 4, rw_batch_crc(b.p, b.n));
    assert_int_equal(rw_log_append(t->log, b.p, b.n, &args, &info), RW_OK);
    rw_buf_deinit(&b);
}

static void a_marker_outdates_the_token(void **state)
{
    struct log_test t;
    (void)state;
    log_test_init_sim(&t, 1, false);
    assert_int_equal(log_test_open(&t, false, 0), RW_OK);
    assert_int_equal(rw_log_check_txn(t.log, 7, 0, RW_TXN_NO_TOKEN), RW_E_AGAIN);
    append_entry(&t, (struct entry){8, ABORT});
    assert_int_equal(rw_log_check_txn(t.log, 7, 0, 0), RW_OK);
    append_entry(&t, (struct entry){7, ABORT});
    for (int reopened = 0; reopened < 2; reopened++) {
        assert_int_equal(rw_log_check_txn(t.log, 7, 0, 1), RW_E_AGAIN);
        assert_int_equal(rw_log_check_txn(t.log, 7, 0, 2), RW_OK);
        log_test_close(&t, true);
        assert_int_equal(log_test_open(&t, true, 2), RW_OK);
    }
    append_entry(&t, (struct entry){7, DATA});
    assert_int_equal(rw_log_check_txn(t.log, 7, 0, RW_TXN_NO_TOKEN), RW_OK);
    assert_int_equal(rw_log_check_txn(t.log, 7, 1, RW_TXN_NO_TOKEN), RW_E_AGAIN);
    log_test_deinit(&t);
}

static void a_memo_does_not_reject_a_marker_that_was_truncated(void **state)
{
    struct rw_txn_marker marker = {.producer_id = 7, .commit = true};
    struct rw_producers_memo *memo = NULL;
    struct log_test t;
    (void)state;
    log_test_open_sim(&t, 1);
    while (marker.sent_at < 2) {
        marker.sent_at++;
        append_entry(&t, (struct entry){7, DATA});
        assert_int_equal(rw_log_append_marker(t.log, &marker, 0, 1), RW_OK);
    }
    assert_int_equal(rw_producers_memo_new(t.log, &memo), RW_OK);
    assert_int_equal(rw_log_truncate(t.log, 3), RW_OK);
    rw_producers_memo_apply(memo, t.log);
    assert_int_equal(rw_log_append_marker(t.log, &marker, 0, 1), RW_OK);
    rw_free(memo);
    log_test_deinit(&t);
}

static void a_marker_that_was_overtaken_leaves_the_next_transaction_open(void **state)
{
    struct rw_txn_marker marker = {.producer_id = 7, .commit = true, .sent_at = 20};
    struct log_test t;
    (void)state;
    log_test_init_sim(&t, 1, false);
    assert_int_equal(log_test_open(&t, false, 0), RW_OK);
    append_entry(&t, (struct entry){7, DATA});
    assert_int_equal(rw_log_append_marker(t.log, &marker, 0, 1), RW_OK);
    assert_int_equal(rw_log_append_marker(t.log, &marker, 0, 1), RW_OK);
    append_entry(&t, (struct entry){7, DATA});
    for (marker.sent_at = 19; marker.sent_at <= 20; marker.sent_at++)
        assert_int_equal(rw_log_append_marker(t.log, &marker, 0, 1), RW_E_FENCED);
    assert_int_equal(rw_log_first_txn(t.log), 3);
    assert_int_equal(rw_log_append_marker(t.log, &marker, 0, 1), RW_OK);
    assert_int_equal(rw_log_first_txn(t.log), -1);
    log_test_deinit(&t);
}

static void a_corrupt_offset_after_a_range_hides_no_aborted_transaction(void **state)
{
    struct log_test t;
    struct rw_path segment;
    struct rw_log_range range;
    (void)state;
    log_test_open_sim(&t, 1);
    log_test_append(&t, 6, 1000, 10);
    append_entry(&t, (struct entry){7, DATA});
    const size_t bytes = (size_t)rw_log_bytes(t.log);
    append_entry(&t, (struct entry){8, DATA});
    append_entry(&t, (struct entry){7, ABORT});
    append_entry(&t, (struct entry){8, ABORT});
    log_test_close(&t, true);
    const struct rw_log_open_args args = {.resumes = true, .clean = true, .recovery_point = 10};
    assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
    assert_int_equal(rw_path_of(&segment, t.dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
    for (uint8_t bits = 0; bits < 16; bits++) {
        struct rw_txn_index found = {0};
        assert_int_equal(rw_sim_disk_rot(t.disk, segment.s, bytes + 7, bits), RW_OK);
        assert_int_equal(rw_log_read(t.log, 0, 10, bytes, true, &range), RW_OK);
        assert_int_equal(range.n, bytes);
        assert_int_equal(rw_log_aborted_in(t.log, &range, 10, &found), RW_OK);
        assert_true(rw_txn_index_covers(&found, 7, 6));
        assert_int_equal(found.n, 1);
        rw_txn_index_deinit(&found);
        rw_log_range_release(&range);
    }
    log_test_deinit(&t);
}

enum { MARKER_BYTES = 78, TWO_TXNS_END = 6 };

/* Offsets 2 and 4 are data, 3 and 5 their markers. Returns the position of the first marker. */
static uint64_t write_two_transactions(struct log_test *t, enum kind first)
{
    log_test_open_sim(t, 1);
    log_test_append(t, 2, 1000, 10);
    append_entry(t, (struct entry){7, DATA});
    const uint64_t at = (uint64_t)rw_log_bytes(t->log);
    append_entry(t, (struct entry){7, first});
    assert_int_equal(rw_log_bytes(t->log), at + MARKER_BYTES);
    append_entry(t, (struct entry){7, DATA});
    append_entry(t, (struct entry){7, first == ABORT ? COMMIT : ABORT});
    assert_int_equal(rw_log_flush_now(t->log, NULL), RW_OK);
    return at;
}

static void flip_and_recover(struct log_test *t, uint64_t at)
{
    const struct rw_log_open_args args = {.resumes = true, .synced = TWO_TXNS_END};
    struct rw_path segment;
    log_test_close(t, false);
    assert_int_equal(rw_path_of(&segment, t->dir, 0, RW_SUFFIX_LOG, NULL), RW_OK);
    assert_int_equal(rw_sim_disk_rot(t->disk, segment.s, at, 0x20), RW_OK);
    assert_int_equal(rw_log_open(&t->env, t->dir, &t->config, &args, &t->log), RW_OK);
    assert_int_equal(rw_log_end(t->log), TWO_TXNS_END);
}

static bool is_aborted(struct log_test *t, int64_t offset)
{
    struct rw_txn_index found = {0};
    assert_int_equal(rw_log_first_undecided(t->log, offset), INT64_MAX);
    assert_int_equal(rw_log_aborted(t->log, offset, offset + 1, &found), RW_OK);
    const bool is = rw_txn_index_covers(&found, 7, offset);
    rw_txn_index_deinit(&found);
    return is;
}

/* DATA: its transaction is still open. */
static enum kind outcome_of(const struct entry *model, int64_t offset, int64_t end)
{
    for (int64_t at = offset; at < end; at++)
        if (model[at].producer == model[offset].producer && model[at].kind != DATA)
            return model[at].kind;
    return DATA;
}

static void compare_with_model(struct rw_log *log, const struct entry *model)
{
    const int64_t start = rw_log_start(log), end = rw_log_end(log), open = rw_log_first_txn(log);
    int64_t first_open = -1;
    for (int64_t offset = start; offset < end; offset++) {
        struct rw_txn_index found = {0};
        const enum kind outcome = outcome_of(model, offset, end);
        if (model[offset].kind != DATA)
            continue;
        assert_int_equal(rw_log_aborted(log, offset, offset + 1, &found), RW_OK);
        assert_int_equal(rw_txn_index_covers(&found, model[offset].producer, offset),
                         outcome == ABORT);
        rw_txn_index_deinit(&found);
        if (outcome == DATA && first_open < 0)
            first_open = offset;
    }
    if (open >= 0 && open < start)
        assert_int_equal(outcome_of(model, open, end), DATA);
    else
        assert_int_equal(open, first_open);
}

static void disturb(struct log_test *t, struct rw_random *r)
{
    const int64_t start = rw_log_start(t->log), end = rw_log_end(t->log);
    const int64_t some = (int64_t)rw_random_below(r, (uint64_t)(end - start) / 2 + 1);
    const int64_t point = rw_log_recovery_point(t->log);
    switch (rw_random_below(r, 5)) {
    case 0:
        log_test_close(t, true);
        assert_int_equal(log_test_open(t, true, end), RW_OK);
        break;
    case 1:
        log_test_power_cut(t, rw_random_next(r));
        assert_int_equal(log_test_open(t, false, some & 1 ? point : point / 2), RW_OK);
        break;
    case 2:
        assert_int_equal(rw_log_truncate(t->log, end - some), RW_OK);
        break;
    case 3:
        assert_int_equal(rw_log_trim(t->log, start + some), RW_OK);
        rw_log_unlink_deleted(t->log, INT64_MAX);
        break;
    default:
        assert_int_equal(rw_log_flush(t->log, NULL), RW_OK);
    }
}

static void random_history(struct rw_random *r)
{
    struct log_test t;
    struct entry model[STEPS];
    log_test_init_sim(&t, rw_random_next(r), false);
    t.env.diag = NULL;
    t.config.segment_bytes = 600;
    assert_int_equal(log_test_open(&t, false, 0), RW_OK);
    for (int step = 0; step < STEPS; step++) {
        const uint64_t kind = rw_random_below(r, 5);
        struct entry *e = &model[rw_log_end(t.log)];
        *e = (struct entry){(int64_t)rw_random_below(r, PRODUCERS),
                            kind > ABORT ? DATA : (enum kind)kind};
        append_entry(&t, *e);
        if (rw_random_below(r, 6) == 0) {
            disturb(&t, r);
            compare_with_model(t.log, model);
        }
        log_test_check_invariants(t.log);
    }
    log_test_deinit(&t);
}

static void aborts_survive_power_cuts_truncation_and_retention(void **state)
{
    (void)state;
    for_each_seed(random_history);
}

static void reject_warning(struct rw_diag *d, const struct rw_diag_line *line)
{
    (void)d;
    fail_msg("%s", line->msg);
}

static void an_abort_without_records_causes_no_rebuild_after_a_clean_close(void **state)
{
    struct rw_diag diag = {.write = reject_warning, .min_level = RW_WARN};
    struct log_test t;
    (void)state;
    log_test_init_sim(&t, 1, false);
    assert_int_equal(log_test_open(&t, false, 0), RW_OK);
    append_entry(&t, (struct entry){7, ABORT});
    log_test_close(&t, true);
    t.env.diag = &diag;
    assert_int_equal(log_test_open(&t, true, 1), RW_OK);
    log_test_deinit(&t);
}

/* A roll replaces both files without a sync, and the checksum of an empty index is zero. */
static void an_emptied_index_hides_no_abort_below_an_older_snapshot(void **state)
{
    static const struct entry model[] = {{7, DATA}, {7, ABORT}, {8, DATA}, {8, ABORT}};
    struct log_test t;
    struct rw_path path;
    struct rw_log_open_args args = {.resumes = true};
    (void)state;
    log_test_init_sim(&t, 1, false);
    for (; args.recovery_point < 4; args.recovery_point += 2) {
        if (t.log)
            log_test_close(&t, true);
        assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
        append_entry(&t, model[args.recovery_point]);
        append_entry(&t, model[args.recovery_point + 1]);
    }
    assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
    log_test_close(&t, false);
    assert_int_equal(rw_path_of(&path, t.dir, 0, RW_SUFFIX_TXNINDEX, NULL), RW_OK);
    assert_int_equal(rw_file_replace(&t.env, path.s, "", 0, true), RW_OK);
    assert_int_equal(rw_path_of(&path, t.dir, 0, RW_SUFFIX_TXNCRC, NULL), RW_OK);
    assert_int_equal(rw_file_replace(&t.env, path.s, (const uint8_t[4]){0}, 4, true), RW_OK);
    assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
    compare_with_model(t.log, model);
    log_test_deinit(&t);
}

/* The index of the first abort is on the disk, and may come back in place of that of both. */
static void a_brokers_roll_syncs_no_aborts_and_a_power_cut_exposes_none(void **state)
{
    static const struct entry model[] = {{7, DATA}, {7, ABORT}, {8, DATA}, {8, ABORT}};
    (void)state;
    for (uint64_t seed = 0; seed < 200; seed++) {
        struct log_test t;
        struct rw_log_open_args args = {.resumes = true};
        log_test_init_sim(&t, 1, false);
        for (; args.recovery_point < 4; args.recovery_point += 2) {
            if (t.log)
                log_test_close(&t, true);
            assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
            append_entry(&t, model[args.recovery_point]);
            append_entry(&t, model[args.recovery_point + 1]);
        }
        assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
        rw_sim_disk_arm(t.disk, &(struct rw_sim_faults){.sync_at = 1, .repeats = 100});
        assert_int_equal(rw_log_roll(t.log), RW_OK);
        log_test_power_cut(&t, seed);
        assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
        compare_with_model(t.log, model);
        log_test_deinit(&t);
    }
}

static void a_transaction_with_a_corrupt_marker_is_undecided_until_the_repair(void **state)
{
    struct log_test t;
    (void)state;
    for (uint64_t i = 0; i / 2 < MARKER_BYTES; i++) {
        const enum kind first = i % 2 ? ABORT : COMMIT;
        if (i / 2 < RW_BATCH_CRC_FROM) /* its entry restores these bytes */
            continue;
        const uint64_t at = write_two_transactions(&t, first) + i / 2;
        flip_and_recover(&t, at);
        assert_int_equal(rw_log_first_undecided(t.log, 0), 2);
        assert_int_equal(is_aborted(&t, 4), first != ABORT);
        flip_and_recover(&t, at);
        assert_int_equal(is_aborted(&t, 2), first == ABORT);
        log_test_deinit(&t);
    }
}

static void a_replay_keeps_the_index_entry_of_a_corrupt_abort_marker(void **state)
{
    struct log_test t;
    (void)state;
    const uint64_t at = write_two_transactions(&t, ABORT);
    log_test_close(&t, false);
    assert_int_equal(log_test_open(&t, false, 0), RW_OK); /* this writes the index */
    flip_and_recover(&t, at + RW_BATCH_HEADER_SIZE);
    assert_true(rw_log_has_unread_producers(t.log));
    assert_true(is_aborted(&t, 2));
    assert_false(is_aborted(&t, 4));
    log_test_deinit(&t);
}

static void truncating_a_corrupt_marker_reopens_its_transaction(void **state)
{
    struct log_test t;
    (void)state;
    flip_and_recover(&t, write_two_transactions(&t, ABORT) + RW_BATCH_HEADER_SIZE);
    assert_int_equal(rw_log_truncate(t.log, 3), RW_OK);
    assert_int_equal(rw_log_first_txn(t.log), 2);
    append_entry(&t, (struct entry){7, ABORT});
    assert_true(is_aborted(&t, 2));
    log_test_deinit(&t);
}

static void a_missing_segment_does_not_take_an_abort_along(void **state)
{
    static const char *const suffixes[] = {RW_SUFFIX_LOG, RW_SUFFIX_INDEX, RW_SUFFIX_TXNINDEX,
                                           RW_SUFFIX_TXNCRC};
    static const struct entry model[] = {{7, DATA}, {7, ABORT}, {7, DATA}, {7, COMMIT}};
    const struct rw_log_open_args args = {.resumes = true, .clean = true, .recovery_point = 4};
    struct log_test t;
    struct rw_path path;
    (void)state;
    log_test_init_sim(&t, 1, false);
    assert_int_equal(
        rw_log_open(&t.env, t.dir, &t.config, &(struct rw_log_open_args){.resumes = true}, &t.log),
        RW_OK);
    for (size_t i = 0; i < sizeof(model) / sizeof(*model); i++) {
        append_entry(&t, model[i]);
        assert_int_equal(rw_log_roll(t.log), RW_OK);
        assert_int_equal(rw_log_flush_now(t.log, NULL), RW_OK);
    }
    log_test_close(&t, true);
    for (size_t i = 0; i < sizeof(suffixes) / sizeof(*suffixes); i++) {
        assert_int_equal(rw_path_of(&path, t.dir, 1, suffixes[i], NULL), RW_OK);
        assert_int_equal(rw_file_remove(&t.env, path.s), RW_OK);
    }
    for (int opens = 0; opens < 2; opens++) {
        assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
        assert_int_equal(rw_log_first_undecided(t.log, 0), 0);
        assert_false(is_aborted(&t, 2));
        log_test_close(&t, true);
    }
    log_test_deinit(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_marker_outdates_the_token),
        cmocka_unit_test(a_memo_does_not_reject_a_marker_that_was_truncated),
        cmocka_unit_test(a_marker_that_was_overtaken_leaves_the_next_transaction_open),
        cmocka_unit_test(an_abort_without_records_causes_no_rebuild_after_a_clean_close),
        cmocka_unit_test(an_emptied_index_hides_no_abort_below_an_older_snapshot),
        cmocka_unit_test(a_brokers_roll_syncs_no_aborts_and_a_power_cut_exposes_none),
        cmocka_unit_test(a_corrupt_offset_after_a_range_hides_no_aborted_transaction),
        property_test(aborts_survive_power_cuts_truncation_and_retention),
        property_test(a_transaction_with_a_corrupt_marker_is_undecided_until_the_repair),
        property_test(a_replay_keeps_the_index_entry_of_a_corrupt_abort_marker),
        property_test(truncating_a_corrupt_marker_reopens_its_transaction),
        property_test(a_missing_segment_does_not_take_an_abort_along),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
