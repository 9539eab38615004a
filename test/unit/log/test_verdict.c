/* Properties of recovery's verdict over every combination of evidence. */
#include "log_test.h"

#include "log/verdict.h"

enum { BASE = 20, LAST_BASE = 30, SYNCED = 5, COMMITTED = 25, CRC = 77, OTHER_CRC = 78 };

/* Takes the next digit, of base n, from the number of a combination. */
static int pick(int *number, int n)
{
    const int digit = *number % n;
    *number /= n;
    return digit;
}

static void pick_files(int *number, struct rw_log_evidence *e, struct rw_manifest *m)
{
    const int64_t stored[] = {RW_NO_EPOCHS_CRC, RW_NO_EPOCHS_FILE_CRC, CRC};
    const int64_t first_starts[] = {0, BASE, INT64_MAX};
    int manifest = pick(number, 2 + 3 * 2 * 2 * 2 * 2) - 2,
        epochs = pick(number, 2 + 3 * 2 * 2) - 2;
    e->manifest_state = manifest < 0 ? (enum rw_file_state)(manifest + 2) : RW_FILE_READABLE;
    e->epochs_state = epochs < 0 ? (enum rw_file_state)(epochs + 2) : RW_FILE_READABLE;
    if (manifest >= 0) {
        m->epochs_crc = stored[pick(&manifest, 3)];
        m->outdated_epochs_crc = pick(&manifest, 2) ? CRC : 0;
        m->first = pick(&manifest, 2) ? BASE : 0;
        m->sealed_below = BASE;
        e->has_bad_slot = pick(&manifest, 2);
        e->was_synced_always = pick(&manifest, 2);
    }
    if (epochs >= 0) {
        e->first_epoch_start = first_starts[pick(&epochs, 3)];
        e->epochs_crc = pick(&epochs, 2) ? CRC : OTHER_CRC;
        e->previous_epochs_crc = pick(&epochs, 2) ? CRC : RW_NO_EPOCHS_CRC;
    }
}

/* False: there are fewer combinations. */
static bool make_evidence(int number, struct rw_log_evidence *e, struct rw_manifest *m)
{
    enum { READER, LIBRARY, SINGLE_BROKER, REPLICA, OPENERS };
    const int opener = pick(&number, OPENERS);
    *e = (struct rw_log_evidence){.read_only = opener == READER,
                                  .is_served = opener >= SINGLE_BROKER,
                                  .is_replica = opener == REPLICA,
                                  .synced = SYNCED,
                                  .committed = COMMITTED,
                                  .first_base = BASE,
                                  .last_base = LAST_BASE,
                                  .manifest = m,
                                  .previous_epochs_crc = RW_NO_EPOCHS_CRC,
                                  .first_epoch_start = INT64_MAX};
    rw_manifest_init(m);
    e->start = pick(&number, 2) ? BASE : 0;
    e->is_synced_always = pick(&number, 2);
    e->is_compacted = pick(&number, 2);
    e->is_untiered = pick(&number, 2);
    e->is_contiguous = pick(&number, 2);
    e->is_empty = pick(&number, 2);
    e->has_own_files = pick(&number, 2);
    e->has_old_labels = pick(&number, 2);
    m->kafka_cleaned = pick(&number, 2) - 1;
    pick_files(&number, e, m);
    return number == 0;
}

static void check_epochs(const struct rw_log_evidence *e, const struct rw_recovery_verdict *v)
{
    const int64_t stored = e->manifest->epochs_crc;
    const bool matches = stored == CRC && (e->epochs_crc == CRC ||
                                           (e->previous_epochs_crc == CRC && !e->has_bad_slot));
    const bool is_unflushed =
        stored == RW_NO_EPOCHS_FILE_CRC && e->epochs_state == RW_FILE_MISSING && !e->has_bad_slot;
    assert_int_equal(v->epochs == RW_EPOCHS_VERIFIED, matches || is_unflushed);
    /* The next open must not take more for proven than this one. */
    assert_int_equal(v->epochs_crc != RW_NO_EPOCHS_CRC, v->epochs == RW_EPOCHS_VERIFIED);
    const bool has_changed = e->manifest->outdated_epochs_crc == CRC && e->epochs_crc != CRC;
    if (stored != RW_NO_EPOCHS_CRC || has_changed || e->manifest_state == RW_FILE_CORRUPT)
        assert_int_not_equal(v->epochs, RW_EPOCHS_UNCHECKED);
}

static void check_start(const struct rw_log_evidence *e, const struct rw_recovery_verdict *v)
{
    const bool is_proven_deleted =
        e->start == BASE || (e->manifest_state == RW_FILE_READABLE ? e->manifest->first == BASE
                                                                   : e->first_epoch_start == BASE);
    if (e->manifest->kafka_cleaned < 0)
        assert_int_equal(v->first >= BASE || e->start == BASE, is_proven_deleted);
}

static void check_lost_manifest(const struct rw_log_evidence *e,
                                const struct rw_recovery_verdict *v)
{
    if (e->is_served && e->manifest->kafka_cleaned < 0)
        assert_int_equal(v->must_confirm_gaps, e->manifest_state != RW_FILE_READABLE);
    if (e->manifest_state == RW_FILE_READABLE)
        return;
    assert_int_equal(v->sealed_below, INT64_MAX); /* no gap is taken for a torn end */
    if (e->epochs_state != RW_FILE_READABLE)
        assert_int_equal(v->epochs, RW_EPOCHS_UNKNOWN);
}

static void only_proven_facts_are_believed(void **state)
{
    (void)state;
    struct rw_log_evidence e;
    struct rw_manifest m;
    int n = 0;
    for (; make_evidence(n, &e, &m); n++) {
        const struct rw_recovery_verdict v = rw_verdict_of_log(&e);
        assert_in_range(v.synced, SYNCED, COMMITTED);
        if (e.is_served && e.manifest_state != RW_FILE_READABLE)
            assert_int_equal(v.synced == COMMITTED, e.is_synced_always);
        if (e.manifest_state == RW_FILE_READABLE || !e.is_served)
            assert_true(v.first == m.first && !v.is_start_unknown);
        if (!e.read_only)
            check_epochs(&e, &v);
        if (!e.is_replica || e.is_empty || e.has_old_labels)
            continue;
        if (e.has_own_files || e.is_compacted || e.is_untiered)
            check_start(&e, &v);
        if (e.has_own_files || e.is_compacted)
            check_lost_manifest(&e, &v);
    }
    assert_true(n > 100000);
}

static void a_corrupt_batch_never_sets_an_end_that_only_one_field_states(void **state)
{
    (void)state;
    int kept = 0;
    for (int n = 0; n < 4 * 4 * 5 * 4 * 16; n++) {
        struct rw_batch_evidence e;
        int number = n;
        e.claimed_end = pick(&number, 4);
        e.known_end = pick(&number, 4);
        e.next_offset = pick(&number, 5) - 1;
        e.synced = pick(&number, 4);
        e.count_agrees = pick(&number, 2);
        e.is_last = pick(&number, 2);
        e.is_next_intact = pick(&number, 2);
        e.may_be_unsynced = pick(&number, 2);
        if (!rw_verdict_keeps_batch(&e))
            continue;
        kept++;
        if (e.next_offset < 0)
            assert_true(e.is_last && e.claimed_end == e.known_end);
        else
            assert_true(e.claimed_end == e.next_offset || e.count_agrees);
        assert_true(e.claimed_end <= e.synced || (e.is_next_intact && !e.may_be_unsynced));
    }
    assert_true(kept > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_proven_facts_are_believed),
        cmocka_unit_test(a_corrupt_batch_never_sets_an_end_that_only_one_field_states),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
