/* Properties of recovery's verdict over every combination of evidence. */
#include "log_test.h"

#include "log/format/verdict.h"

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
    const int64_t crcs[] = {RW_NO_EPOCHS_CRC, CRC, OTHER_CRC};
    const int64_t first_starts[] = {0, BASE, INT64_MAX};
    int manifest = pick(number, 2 + 2 * 2 * 2 * 2) - 2;
    e->manifest_state = manifest < 0 ? (enum rw_file_state)(manifest + 2) : RW_FILE_READABLE;
    if (manifest >= 0) {
        m->old.epochs_crc = crcs[pick(&manifest, 2)];
        m->first = pick(&manifest, 2) ? BASE : 0;
        m->indexed_from = pick(&manifest, 2) ? 0 : INT64_MAX;
        e->was_synced_always = pick(&manifest, 2);
    }
    e->first_epoch_start = first_starts[pick(number, 3)];
    e->epochs_crc = crcs[pick(number, 3)];
}

/* False: there are fewer combinations. */
static bool make_evidence(int number, struct rw_log_evidence *e, struct rw_manifest *m)
{
    enum { LIBRARY, SINGLE_BROKER, REPLICA, OPENERS };
    const int opener = pick(&number, OPENERS);
    *e = (struct rw_log_evidence){.is_served = opener >= SINGLE_BROKER,
                                  .is_replica = opener == REPLICA,
                                  .synced = SYNCED,
                                  .committed = COMMITTED,
                                  .first_base = BASE,
                                  .last_base = LAST_BASE,
                                  .manifest = m};
    rw_manifest_init(m);
    e->start = pick(&number, 2) ? BASE : 0;
    e->is_compacted = pick(&number, 2);
    e->is_untiered = pick(&number, 2);
    e->is_empty = pick(&number, 2);
    e->has_own_files = pick(&number, 2);
    e->has_old_labels = pick(&number, 2);
    m->kafka_cleaned = pick(&number, 2) - 1;
    pick_files(&number, e, m);
    return number == 0;
}

static void check_old_data(const struct rw_log_evidence *e, const struct rw_recovery_verdict *v)
{
    const bool has_crc = e->manifest->old.epochs_crc == CRC;
    assert_int_equal(v->is_checkpoint_verified, has_crc && e->epochs_crc == CRC);
    assert_int_equal(v->is_checkpoint_refuted, has_crc && e->epochs_crc != CRC);
    if (e->manifest_state == RW_FILE_READABLE)
        assert_int_equal(v->are_entries_outdated, e->manifest->indexed_from == INT64_MAX);
    else /* losing the manifest alone does not cost the entries */
        assert_int_equal(v->are_entries_outdated,
                         e->has_old_labels || e->manifest->kafka_cleaned >= 0);
}

static void check_start(const struct rw_log_evidence *e, const struct rw_recovery_verdict *v)
{
    const bool is_proven_deleted =
        e->start == BASE || (e->manifest_state == RW_FILE_READABLE ? e->manifest->first == BASE
                                                                   : e->first_epoch_start == BASE);
    if (e->manifest->kafka_cleaned < 0)
        assert_int_equal(v->first >= BASE || e->start == BASE, is_proven_deleted);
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
        assert_int_equal(v.synced == COMMITTED,
                         e.manifest_state == RW_FILE_READABLE ? e.was_synced_always : e.is_served);
        if (e.manifest_state == RW_FILE_READABLE || !e.is_served)
            assert_true(v.first == m.first && !v.is_start_unknown);
        check_old_data(&e, &v);
        if (!e.is_replica || e.is_empty || e.has_old_labels)
            continue;
        if (e.has_own_files || e.is_compacted || e.is_untiered)
            check_start(&e, &v);
        if (m.kafka_cleaned < 0)
            assert_int_equal(v.must_confirm_gaps, e.manifest_state != RW_FILE_READABLE);
    }
    assert_true(n > 50000);
}

/* The table of verdict.h. */
static void each_row_has_its_verdicts(void **state)
{
    (void)state;
    static const struct {
        struct rw_batch_evidence evidence;
        enum rw_batch_verdict below, above;
    } rows[] = {
        {{.has_entry = true, .is_intact = true}, RW_BATCH_KEEP, RW_BATCH_KEEP},
        {{.has_entry = true, .is_other_batch = true}, RW_BATCH_REWRITTEN, RW_BATCH_REWRITTEN},
        {{.has_entry = true}, RW_BATCH_CORRUPT, RW_BATCH_END},
        {{.has_entry = true, .is_old = true}, RW_BATCH_CORRUPT, RW_BATCH_END},
        {{.is_intact = true}, RW_BATCH_INDEX, RW_BATCH_INDEX},
        {{.is_intact = true, .is_break = true, .is_old = true}, RW_BATCH_INDEX, RW_BATCH_INDEX},
        {{.is_intact = true, .is_break = true, .is_in_checkpoint = true},
         RW_BATCH_INDEX,
         RW_BATCH_INDEX},
        {{.is_intact = true, .is_break = true, .ends_below_mark = true},
         RW_BATCH_ADOPT,
         RW_BATCH_END},
        {{.is_intact = true, .is_break = true}, RW_BATCH_SEARCH, RW_BATCH_END},
        {{.is_old = true}, RW_BATCH_SEARCH, RW_BATCH_END},
        {{.has_entry = false}, RW_BATCH_SEARCH, RW_BATCH_END},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        struct rw_batch_evidence e = rows[i].evidence;
        assert_int_equal(rw_verdict_of_batch(&e), rows[i].above);
        e.is_below_mark = true;
        assert_int_equal(rw_verdict_of_batch(&e), rows[i].below);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_proven_facts_are_believed),
        cmocka_unit_test(each_row_has_its_verdicts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
