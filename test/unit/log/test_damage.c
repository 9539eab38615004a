/* Files that the disk or an operator has changed: transaction indexes, swap files, batches. */
#include "compact_model.h"

#include "log/format/checkpoint.h"
#include "log/repair/repair.h"
#include "log/recovery/recovery.h"

#define FIRST  "/t-0/00000000000000000000"
#define SECOND "/t-0/00000000000000000002"

static int64_t close_log(struct model *m)
{
    const int64_t end = rw_log_end(m->log);
    assert_int_equal(rw_log_close(m->log, true), RW_OK);
    return end;
}

static struct view open_and_check(struct model *m, int64_t end)
{
    m->log = model_open(m, (struct rw_log_open_args){.clean = true, .recovery_point = end});
    assert_int_equal(rw_log_end(m->log), end);
    return model_check(m, m->log);
}

static bool exists(struct model *m, const char *path)
{
    struct rw_stat st;
    return m->sim.env.vfs->ops->stat(m->sim.env.vfs, path, &st) == RW_OK;
}

static void load(struct model *m, const char *path, struct rw_buf *out)
{
    assert_int_equal(rw_file_load(&m->sim.env, path, out), RW_OK);
}

static void store(struct model *m, const char *path, struct rw_buf *take_bytes)
{
    assert_int_equal(rw_file_replace(&m->sim.env, path, take_bytes->p, take_bytes->n, true), RW_OK);
    rw_buf_deinit(take_bytes);
}

static void a_changed_transaction_index_is_rebuilt(void **state)
{
    enum { DELETED, EMPTIED, CUT_AT_A_ROW, OTHER_PRODUCER, HARMS };
    (void)state;
    for (int i = 0; i < 2 * HARMS; i++) {
        const int harm = i % HARMS;
        struct model *m = model_new(1);
        struct rw_buf index = {0};
        for (int producer = 0; producer < 2; producer++) {
            model_write(m, producer, "a");
            model_end_txn(m, producer, false);
        }
        const int64_t end = close_log(m);
        if (i >= HARMS) { /* as Kafka leaves it */
            assert_int_equal(rw_file_remove(&m->sim.env, FIRST ".txncrc"), RW_OK);
            open_and_check(m, end);
            close_log(m);
        }
        load(m, FIRST ".txnindex", &index);
        index.p[9] ^= harm == OTHER_PRODUCER ? 2 : 0;
        index.n = harm == EMPTIED ? 0 : harm == CUT_AT_A_ROW ? RW_TXN_INDEX_ROW : index.n;
        store(m, FIRST ".txnindex", &index);
        if (harm == DELETED)
            assert_int_equal(rw_file_remove(&m->sim.env, FIRST ".txnindex"), RW_OK);
        open_and_check(m, end);
        model_free(m);
    }
}

/* ---- repair ---- */

/* A lost marker must come back; the records in the range no longer count. */
static void forget_lost(void *arg, int64_t from, int64_t below, uint64_t bytes)
{
    struct model *m = arg;
    assert_in_range(below - from, 1, 2);
    assert_true(bytes > RW_BATCH_HEADER_SIZE);
    for (; from < below; from++)
        m->written[from].fate = MARKER;
}

static int open_and_repair(struct model *m, int64_t end)
{
    m->log = model_open(m, (struct rw_log_open_args){.recovery_point = end});
    assert_int_equal(rw_log_find_damage(m->log, forget_lost, m), RW_OK);
    return rw_log_repair(m->log);
}

/* Returns the size of the first segment. */
static uint64_t write_history(struct model *m)
{
    model_write(m, PLAIN, "ab");
    model_write(m, 0, "cd");
    model_end_txn(m, 0, false);
    model_write(m, PLAIN, "ae");
    model_roll(m);
    model_write(m, 0, "f");
    model_end_txn(m, 0, true);
    return m->log->state.segments[0]->size;
}

static void any_damaged_byte_costs_at_most_its_batch(void **state)
{
    (void)state;
    for (uint64_t at = 0, size = 1; at < size; at++) {
        struct model *m = model_new(1);
        size = write_history(m);
        const int64_t end = close_log(m);
        assert_int_equal(rw_sim_disk_rot(m->sim.disk, FIRST ".log", at, 1), RW_OK);
        assert_int_equal(open_and_repair(m, end), RW_OK);
        const struct view view = open_and_check(m, close_log(m));
        assert_true(view.records >= 5 && view.markers == 2);
        assert_int_equal(model_compact(m), RW_OK);
        model_check(m, m->log);
        model_free(m);
    }
}

static void a_raised_base_offset_costs_no_record(void **state)
{
    struct model *m = model_new(1);
    struct rw_buf segment = {0};
    (void)state;
    write_history(m);
    assert_int_equal(rw_log_unmark_contiguous(m->log), RW_OK);
    const int64_t end = close_log(m);
    load(m, FIRST ".log", &segment);
    rw_batch_set_base_offset(segment.p, 4);
    store(m, FIRST ".log", &segment);
    assert_int_equal(open_and_repair(m, end), RW_OK);
    assert_int_equal(open_and_check(m, close_log(m)).records, 7);
    model_free(m);
}

static void a_repair_survives_a_crash_at_every_step(void **state)
{
    (void)state;
    for (uint64_t step = 1, crashed = true; crashed; step++) {
        struct model *m = model_new(1);
        model_write(m, PLAIN, "ab");
        model_write(m, PLAIN, "cd");
        assert_int_equal(rw_log_flush(m->log, NULL), RW_OK);
        assert_int_equal(rw_sim_disk_rot(m->sim.disk, FIRST ".log", 70, 1), RW_OK);
        assert_int_equal(rw_log_find_damage(m->log, forget_lost, m), RW_OK);
        rw_sim_disk_arm(m->sim.disk, &(struct rw_sim_faults){.cut_at = step});
        crashed = rw_log_repair(m->log) != 0;
        (void)rw_log_close(m->log, false);
        rw_sim_disk_restart(m->sim.disk, step);
        assert_int_equal(open_and_repair(m, 4), RW_OK);
        assert_int_equal(open_and_check(m, close_log(m)).records, 2);
        assert_true(exists(m, FIRST ".log.removed") && (crashed || step > 5));
        model_free(m);
    }
}

/* ---- swap files ---- */

static void store_entries_of(struct model *m, const struct rw_buf *merged)
{
    struct rw_buf entries = {0};
    struct rw_batch b;
    for (size_t at = 0; at < merged->n; at += rw_batch_size(&b)) {
        assert_int_equal(rw_batch_check(merged->p + at, merged->n - at, &b), RW_OK);
        const struct rw_entry e = rw_entry_of(&b, at);
        rw_entry_add(&entries, &e);
    }
    const struct rw_entry closing = rw_entry_closing(merged->n, rw_batch_last_offset(&b) + 1);
    rw_entry_add(&entries, &closing);
    store(m, FIRST ".batchindex.swap", &entries);
}

/* A closed log of four segments with two records each, and the first two segments merged. */
static struct model *model_with_merge(struct rw_buf *merged)
{
    struct model *m = model_new(1);
    for (char i = 0; i < 8; i++) {
        if (i % 2 == 0)
            model_roll(m);
        model_write(m, PLAIN, (char[]){(char)('a' + i), 0});
    }
    assert_int_equal(rw_log_unmark_contiguous(m->log), RW_OK);
    close_log(m);
    load(m, FIRST ".log", merged);
    load(m, SECOND ".log", merged);
    return m;
}

static void a_damaged_swap_file_replaces_no_complete_sources(void **state)
{
    (void)state;
    for (size_t i = 0, size = 1; i < 2 * size; i++) {
        struct rw_buf merged = {0};
        struct model *m = model_with_merge(&merged);
        size = merged.n;
        store_entries_of(m, &merged);
        merged.p[i / 2] ^= 4;
        merged.n = i % 2 ? size : i / 2;
        store(m, FIRST ".log.swap", &merged);
        assert_int_equal(open_and_check(m, 8).records, 8);
        assert_false(exists(m, FIRST ".log.swap") || exists(m, FIRST ".batchindex.swap"));
        assert_true(i / 2 != 70 || exists(m, FIRST ".log.damaged"));
        model_free(m);
    }
}

static void a_swap_file_of_another_program_needs_no_batch_index(void **state)
{
    struct rw_buf merged = {0};
    struct model *m = model_with_merge(&merged);
    (void)state;
    store(m, FIRST ".log.swap", &merged);
    assert_int_equal(open_and_check(m, 8).records, 8);
    assert_false(exists(m, SECOND ".log"));
    model_free(m);
}

static void a_damaged_swap_file_is_used_when_a_source_is_gone(void **state)
{
    struct rw_buf merged = {0};
    struct model *m = model_with_merge(&merged);
    (void)state;
    memset(merged.p, 0, RW_BATCH_HEADER_SIZE);
    store(m, FIRST ".log.swap", &merged);
    assert_int_equal(rw_file_remove(&m->sim.env, SECOND ".log"), RW_OK);
    assert_int_equal(open_and_repair(m, 8), RW_OK);
    assert_int_equal(open_and_check(m, close_log(m)).records, 7);
    assert_true(exists(m, FIRST ".log.replaced"));
    model_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_changed_transaction_index_is_rebuilt),
        cmocka_unit_test(any_damaged_byte_costs_at_most_its_batch),
        cmocka_unit_test(a_raised_base_offset_costs_no_record),
        cmocka_unit_test(a_repair_survives_a_crash_at_every_step),
        cmocka_unit_test(a_damaged_swap_file_replaces_no_complete_sources),
        cmocka_unit_test(a_swap_file_of_another_program_needs_no_batch_index),
        cmocka_unit_test(a_damaged_swap_file_is_used_when_a_source_is_gone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
