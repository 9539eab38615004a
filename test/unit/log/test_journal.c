/* Reads a journal file that has a corrupt entry. */
#include "log_test.h"

#include "log/format/checkpoint.h"
#include "log/datadir/journal.h"
#include "sim/disk.h"

enum { FILE_ID = 7, PARTITIONS = 2, ENTRIES = 6, RECORDS = 2 };

static const struct rw_uuid topic = {{1}};

/* The partitions take turns. Returns the size of an entry. */
static size_t write_journal(struct log_test *t, struct rw_path *ret_path)
{
    struct rw_buf file = {0};
    for (int i = 0; i < ENTRIES; i++) {
        const size_t at = file.n;
        assert_non_null(rw_buf_extend(&file, RW_JOURNAL_AT_BATCH));
        log_test_batch(&file, RECORDS, 1000, 20);
        uint8_t *entry = file.p + at;
        memcpy(entry + RW_JOURNAL_AT_TOPIC, &topic, sizeof(topic));
        rw_store_be32(entry + RW_JOURNAL_AT_PARTITION, (uint32_t)i % PARTITIONS);
        rw_batch_set_base_offset(entry + RW_JOURNAL_AT_BATCH, (int64_t)(i / PARTITIONS) * RECORDS);
        rw_store_be32(entry,
                      rw_journal_checksum(FILE_ID, entry, file.n - at - RW_JOURNAL_AT_BATCH));
    }
    assert_int_equal(rw_journal_path(ret_path, "/data", FILE_ID), RW_OK);
    assert_int_equal(t->env.vfs->ops->mkdir(t->env.vfs, "/data"), RW_OK);
    assert_int_equal(rw_file_replace(&t->env, ret_path->s, file.p, file.n, true), RW_OK);
    const size_t size = file.n / ENTRIES;
    rw_buf_deinit(&file);
    return size;
}

static void any_flipped_bit_costs_only_its_entry(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_path path;
    log_test_init_sim(&t, 1, false);
    const size_t size = write_journal(&t, &path);
    for (size_t bit = 0; bit < 8 * size * ENTRIES; bit++) {
        struct rw_journal_entries j = {.env = &t.env, .dir = "/data"};
        const int64_t corrupt = (int64_t)(bit / 8 / size);
        const uint8_t mask = (uint8_t)(1U << bit % 8);
        assert_int_equal(rw_sim_disk_rot(t.disk, path.s, bit / 8, mask), RW_OK);
        assert_int_equal(rw_journal_entries_load(&j), RW_OK);
        assert_int_equal(j.n, ENTRIES - 1);
        for (const struct rw_journal_entry *e = j.at; e < j.at + j.n; e++) {
            const int64_t number = e->offset / RECORDS * PARTITIONS + e->partition;
            assert_int_not_equal(number, corrupt);
            assert_int_equal(e->follows_invalid, number > corrupt);
        }
        rw_journal_entries_deinit(&j);
        assert_int_equal(rw_sim_disk_rot(t.disk, path.s, bit / 8, mask), RW_OK);
    }
    log_test_deinit(&t);
}

/* One that leaves a gap may be the rest of an interrupted write, which was never acknowledged. */
static void a_later_entry_counts_only_if_it_continues_the_log(void **state)
{
    (void)state;
    enum { END = ENTRIES / PARTITIONS * RECORDS };
    const struct rw_log_open_args args = {.topic_id = topic};
    struct log_test t;
    struct rw_path path;
    struct rw_journal_entries j = {.env = &t.env, .dir = "/data"};
    log_test_init_sim(&t, 1, false);
    const size_t size = write_journal(&t, &path);
    assert_int_equal(rw_sim_disk_rot(t.disk, path.s, PARTITIONS * size, 1), RW_OK);
    assert_int_equal(rw_journal_entries_load(&j), RW_OK);
    assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &args, &t.log), RW_OK);
    assert_int_equal(rw_journal_entries_end(&j, t.log, 0), RECORDS);
    assert_int_equal(rw_journal_entries_end(&j, t.log, 1), END);
    log_test_append(&t, 2 * RECORDS, 1000, 20);
    assert_int_equal(rw_journal_entries_end(&j, t.log, 0), END);
    rw_journal_entries_deinit(&j);
    log_test_deinit(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_flipped_bit_costs_only_its_entry),
        cmocka_unit_test(a_later_entry_counts_only_if_it_continues_the_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
