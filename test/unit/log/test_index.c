/*
 * The search in an index file against a walk over its entries, and an index as a follower of Apache
 * Kafka writes it.
 */
#include "log/format/index.h"

#include <stdlib.h>
#include <string.h>
#include "log_test.h"
#include "random.h"

/* n entries that ascend in jumps up to `jump`, in a file. */
static struct rw_file *make_file(struct log_test *t, int64_t *values, uint32_t n, uint64_t jump)
{
    struct rw_file *f;
    uint8_t bytes[RW_TIME_ENTRY_SIZE];
    int64_t value = (int64_t)random_below(100);
    assert_int_equal(rw_vfs_open(t->env.vfs, "/index", RW_OPEN_WRITE | RW_OPEN_CREATE, &f), RW_OK);
    assert_int_equal(f->ops->truncate(f, 0), RW_OK);
    for (uint32_t i = 0; i < n; i++) {
        values[i] = value;
        value += 1 + (int64_t)random_below(random_below(50) ? jump : jump * 1000);
        rw_time_entry_encode((struct rw_time_entry){values[i], (int32_t)i}, bytes);
        assert_int_equal(rw_file_write_at(f, i * sizeof(bytes), bytes, sizeof(bytes)), RW_OK);
    }
    return f;
}

static void finds_what_a_walk_finds(void **state)
{
    (void)state;
    enum { MOST = 3000 };
    static const uint32_t sizes[] = {0, 1, 2, 83, 84, 85, 168, 169, 1000, MOST};
    int64_t *values = malloc(MOST * sizeof(*values));
    struct log_test t;
    log_test_init_sim(&t, 1, false);
    for (size_t k = 0; k < sizeof(sizes) / sizeof(sizes[0]); k++) {
        struct rw_file *f = make_file(&t, values, sizes[k], 1 + random_below(1000));
        const struct rw_index_view v = {.file = f, .entry_size = RW_TIME_ENTRY_SIZE, .n = sizes[k]};
        uint8_t found[RW_TIME_ENTRY_SIZE];
        for (int round = 0; round < 2000; round++) {
            int64_t wanted = sizes[k]
                                 ? values[random_below(sizes[k])] + (int64_t)random_below(3) - 1
                                 : 5,
                    i = -1;
            while (i + 1 < sizes[k] && values[i + 1] <= wanted)
                i++;
            assert_int_equal(rw_index_view_find(&v, RW_TIME_FIELD, wanted, found), i >= 0);
            if (i >= 0)
                assert_int_equal(rw_time_entry_decode(found).relative, i);
        }
        if (sizes[k]) { /* shorter than it was */
            assert_int_equal(f->ops->truncate(f, sizes[k] * RW_TIME_ENTRY_SIZE - 1), RW_OK);
            assert_int_equal(rw_index_view_find(&v, RW_TIME_FIELD, INT64_MAX, found), RW_E_SHORT);
        }
        rw_file_close(f);
    }
    free(values);
    log_test_deinit(&t);
}

enum { BATCHES = 40, AT_ONCE = 4 };

static void write_index(struct log_test *t, const char *name, const uint8_t *p, size_t n)
{
    struct rw_file *f = log_test_open_file(t, name);
    assert_int_equal(f->ops->truncate(f, 0), RW_OK);
    assert_int_equal(rw_file_write_at(f, 0, p, n), RW_OK);
    rw_file_close(f);
}

/* It appends several batches at once, with one entry: the position of the first, the offset of the
 * last. */
static void be_a_follower(struct log_test *t, size_t one)
{
    uint8_t offsets[BATCHES * RW_OFFSET_ENTRY_SIZE], times[BATCHES * RW_TIME_ENTRY_SIZE];
    int n = 0;
    for (int i = AT_ONCE; i + AT_ONCE <= BATCHES; i += AT_ONCE, n++) {
        const int last = i + AT_ONCE - 1;
        rw_offset_entry_encode((struct rw_offset_entry){last, (int32_t)(i * (int32_t)one)},
                               offsets + n * RW_OFFSET_ENTRY_SIZE);
        rw_time_entry_encode((struct rw_time_entry){1000 + last * 10, last},
                             times + n * RW_TIME_ENTRY_SIZE);
    }
    write_index(t, "00000000000000000000.index", offsets, (size_t)n * RW_OFFSET_ENTRY_SIZE);
    write_index(t, "00000000000000000000.timeindex", times, (size_t)n * RW_TIME_ENTRY_SIZE);
}

static void check_lookups(struct log_test *t, int64_t end)
{
    struct rw_log_range range;
    struct rw_log_position at;
    assert_int_equal(rw_log_end(t->log), end);
    for (int64_t i = 0; i < end; i++) {
        assert_int_equal(rw_log_read(t->log, i, i + 1, 1 << 20, true, &range), RW_OK);
        assert_int_equal(range.first_offset, i);
        rw_log_range_release(&range);
        assert_int_equal(rw_log_find_time(t->log, 1000 + i * 10 - 5, INT64_MAX, &at), RW_OK);
        assert_int_equal(at.offset, i);
    }
    struct rw_log_verify v = {0};
    assert_int_equal(rw_log_verify(t->log, &v), RW_OK);
    assert_int_equal(v.bad_batches + v.bad_index_entries, 0);
}

static void a_followers_index_is_sound(void **state)
{
    (void)state;
    struct log_test t;
    struct rw_buf batch;
    log_test_init_sim(&t, 1, false);
    rw_buf_init(&batch);
    log_test_batch(&batch, 1, 1000, 100);
    t.config.index_interval_bytes = 1;
    assert_int_equal(log_test_open(&t, false, 0), RW_OK);
    for (int i = 0; i < BATCHES; i++)
        log_test_append(&t, 1, 1000 + i * 10, 100);
    log_test_close(&t, true);
    be_a_follower(&t, batch.n);
    const struct rw_log_open_args reading = {.read_only = true};
    assert_int_equal(rw_log_open(&t.env, t.dir, &t.config, &reading, &t.log), RW_OK);
    check_lookups(&t, BATCHES);
    log_test_close(&t, false);
    assert_int_equal(log_test_open(&t, true, BATCHES), RW_OK);
    check_lookups(&t, BATCHES);
    for (int64_t end = BATCHES - 1; end > BATCHES / 2; end--) {
        assert_int_equal(rw_log_truncate(t.log, end), RW_OK);
        check_lookups(&t, end);
    }
    log_test_close(&t, false);
    be_a_follower(&t, batch.n);
    assert_int_equal(log_test_open(&t, false, BATCHES / 4), RW_OK); /* after a crash */
    check_lookups(&t, BATCHES / 2 + 1);
    rw_buf_deinit(&batch);
    log_test_deinit(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_what_a_walk_finds),
        cmocka_unit_test(a_followers_index_is_sound),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
