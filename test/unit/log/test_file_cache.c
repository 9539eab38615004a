/* Logs of many segments with few descriptors, and files that change while they are closed. */
#include "compact_model.h"

#include "log/descriptors.h"
#include "log/recovery/recovery.h"

enum { SEGMENTS = 100, LIMIT = 56 };

/* The simulated disk, with a limit of open files. Like ext4 it may give ids again. */
static struct {
    const struct rw_vfs_ops *disk;
    struct rw_vfs_ops ops;
    int open, limit, opens;
    bool has_one_id;
} files;

static int limited_open(struct rw_vfs *v, const char *path, unsigned flags,
                        struct rw_file **ret_file)
{
    const int rc =
        files.open < files.limit ? files.disk->open(v, path, flags, ret_file) : RW_E_LIMIT;
    if (rc)
        return rc;
    (*ret_file)->ops = &files.ops;
    files.open++;
    files.opens++;
    return RW_OK;
}

static void counted_close(struct rw_file *f)
{
    files.open--;
    files.disk->close(f);
}

static int stat_with_id(struct rw_vfs *v, const char *path, struct rw_stat *ret_stat)
{
    const int rc = files.disk->stat(v, path, ret_stat);
    if (!rc && files.has_one_id)
        ret_stat->id = 1;
    return rc;
}

static void add_segments(struct model *m, int n)
{
    for (int i = 0; i < n; i++) {
        model_write(m, PLAIN, "a");
        assert_int_equal(rw_log_roll(m->log), RW_OK);
    }
}

/* Segment i has offset i. Nothing is flushed. */
static int set_up(void **state)
{
    struct model *m = *state = model_new(1);
    assert_int_equal(rw_log_close(m->log, true), RW_OK);
    memset(&files, 0, sizeof(files));
    files.limit = LIMIT;
    files.disk = m->sim.env.vfs->ops;
    files.ops = *files.disk;
    files.ops.open = limited_open;
    files.ops.close = counted_close;
    files.ops.stat = stat_with_id;
    m->sim.env.vfs->ops = &files.ops;
    m->log = model_open(m, (struct rw_log_open_args){.clean = true});
    add_segments(m, SEGMENTS);
    return 0;
}

static int tear_down(void **state)
{
    model_free(*state);
    return files.open;
}

static void assert_batch(struct rw_file *f, int64_t offset)
{
    uint8_t bytes[200];
    struct rw_batch b;
    size_t n;
    assert_int_equal(rw_file_read_at(f, 0, bytes, sizeof(bytes), &n), RW_OK);
    assert_int_equal(rw_batch_check(bytes, n, &b), RW_OK);
    assert_int_equal(b.base_offset, offset);
}

static int try_read(struct rw_log *log, int64_t offset)
{
    struct rw_log_range range;
    const int rc = rw_log_read(log, offset, INT64_MAX, 1, true, &range);
    if (!rc)
        rw_log_range_release(&range);
    return rc;
}

static void the_bound_holds_through_recovery_and_reading(void **state)
{
    struct model *m = *state;
    for (int clean = 0; clean < 2; clean++) {
        assert_int_equal(rw_log_close(m->log, clean), RW_OK);
        m->log = model_open(m, (struct rw_log_open_args){.clean = clean});
        assert_int_equal(model_check(m, m->log).records, SEGMENTS);
        assert_in_range(files.open, RW_LOG_FILES, rw_log_descriptors(SEGMENTS));
    }
    const int opens = files.opens;
    assert_int_equal(try_read(m->log, SEGMENTS - 1), RW_OK);
    assert_int_equal(files.opens, opens);
}

static void a_flush_covers_files_that_were_closed(void **state)
{
    struct model *m = *state;
    assert_int_equal(rw_log_flush(m->log, NULL), RW_OK);
    assert_int_equal(rw_log_close(m->log, false), RW_OK);
    rw_sim_disk_restart(m->sim.disk, 1);
    m->log = model_open(m, (struct rw_log_open_args){0});
    assert_int_equal(model_check(m, m->log).records, SEGMENTS);
}

static void a_failed_sync_before_a_close_is_final(void **state)
{
    struct model *m = *state;
    model_write(m, PLAIN, "a");
    rw_sim_disk_arm(m->sim.disk, &(struct rw_sim_faults){.sync_at = 1});
    assert_int_equal(rw_log_roll(m->log), RW_E_IO);
    assert_int_equal(rw_log_flush(m->log, NULL), RW_E_OFFLINE);
}

static void a_shortage_is_no_damage(void **state)
{
    struct model *m = *state;
    struct rw_log_verify v = {0};
    files.limit = files.open; /* idle files give way */
    assert_int_equal(model_check(m, m->log).records, SEGMENTS);
    files.limit = 0;
    assert_int_equal(try_read(m->log, 1), RW_E_LIMIT);
    assert_int_equal(rw_log_verify(m->log, &v), RW_E_LIMIT);
    assert_int_equal(v.bad_batches, 0);
    assert_int_equal(rw_log_truncate(m->log, 1), RW_E_LIMIT);
    files.limit = LIMIT;
    assert_int_equal(rw_log_state(m->log), RW_OK);
    assert_int_equal(model_check(m, m->log).records, SEGMENTS);
}

static void what_is_held_outlasts_its_files(void **state)
{
    struct model *m = *state;
    struct rw_log_range range;
    struct rw_segment *trimmed = m->log->state.segments[2], *compacted = m->log->state.segments[10],
                      *cut = m->log->state.segments[70];
    rw_segment_ref(trimmed);
    rw_segment_ref(compacted);
    rw_segment_ref(cut);
    assert_int_equal(rw_log_read(m->log, 1, INT64_MAX, 1, true, &range), RW_OK);
    assert_int_equal(rw_log_trim(m->log, 10), RW_OK);
    assert_int_equal(rw_log_truncate(m->log, 30), RW_OK);
    rw_log_unlink_deleted(m->log, INT64_MAX);
    assert_int_equal(model_compact(m), RW_OK);
    assert_true(compacted->replaced);
    assert_int_equal(rw_log_destroy(m->log), RW_OK);
    m->log = NULL;
    assert_batch(range.file, 1);
    assert_batch(trimmed->file, 2);
    assert_batch(compacted->file, 10);
    assert_batch(cut->file, 70);
    rw_log_range_release(&range);
    rw_segment_unref(trimmed);
    rw_segment_unref(compacted);
    rw_segment_unref(cut);
}

static void read_all(struct model *m)
{
    (void)model_check(m, m->log);
}

static void readers_go_on_while_many_segments_are_merged(void **state)
{
    struct model *m = *state;
    m->between_steps = read_all;
    assert_int_equal(model_compact(m), RW_OK);
    assert_int_equal(model_check(m, m->log).records, 1);
    assert_in_range(rw_log_segments(m->log), 2, 5);
}

static void another_process_never_reads_a_namesake(void **state)
{
    struct model *m = *state;
    files.has_one_id = true;
    files.limit = 2 * LIMIT;
    struct rw_log *reader = model_open(m, (struct rw_log_open_args){.read_only = true});
    assert_int_equal(rw_log_truncate(m->log, 5), RW_OK);
    add_segments(m, SEGMENTS - 5);
    assert_int_equal(try_read(reader, 4), RW_OK);
    assert_int_equal(try_read(reader, 6), RW_E_NOT_FOUND);
    assert_int_equal(rw_log_refresh(reader, 0), RW_OK);
    assert_int_equal(model_check(m, reader).records, SEGMENTS);
    assert_int_equal(rw_log_close(reader, false), RW_OK);
}

static void a_file_that_somebody_removed_is_a_failure(void **state)
{
    struct model *m = *state;
    assert_int_equal(files.ops.unlink(m->sim.env.vfs, "/t-0/00000000000000000003.log"), RW_OK);
    assert_int_equal(try_read(m->log, 3), RW_E_IO);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_bound_holds_through_recovery_and_reading),
        TEST(a_flush_covers_files_that_were_closed),
        TEST(a_failed_sync_before_a_close_is_final),
        TEST(a_shortage_is_no_damage),
        TEST(what_is_held_outlasts_its_files),
        TEST(readers_go_on_while_many_segments_are_merged),
        TEST(another_process_never_reads_a_namesake),
        TEST(a_file_that_somebody_removed_is_a_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
