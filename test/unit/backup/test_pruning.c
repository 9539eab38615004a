/* Pieces are written, joined, verified and pruned on the simulated disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include "backup/piece_reader.h"
#include "backup/piece_writer.h"
#include "backup/pruning.h"
#include "base/mem.h"
#include "batch/batch.h"
#include "sim/env.h"

#define DEST     "/b"
#define DATA     DEST "/data"
#define DIR      DATA "/t-0"
#define OK(call) assert_int_equal(call, RW_OK)

struct world {
    struct rw_sim_env sim;
    struct rw_backup_copy copy;
    struct rw_loaded_generation g;
    struct rw_piece_writer writer;
    int damaged;
};

static void begin(struct world *w)
{
    *w = (struct world){
        .g = {&w->copy, .manifest = {.data = true, .is_generation = true}, .data = {DATA}},
        .writer = {&w->copy, .dir = DIR}};
    rw_sim_env_init(&w->sim, 1, NULL);
    rw_backup_copy_init(&w->copy, &w->sim.env);
    OK(rw_backup_make_dir(&w->copy, DEST));
    OK(rw_backup_make_dir(&w->copy, DATA));
    rw_backup_add_log(&w->g.manifest, &(struct rw_backup_log){.name = "t-0"});
    w->writer.log = w->g.manifest.logs;
}

static void end(struct world *w)
{
    rw_piece_writer_deinit(&w->writer);
    rw_backup_deinit(&w->g.manifest);
    rw_backup_copy_deinit(&w->copy);
    rw_sim_env_deinit(&w->sim);
}

/* Returns the size of the stage. */
static uint64_t add_generation(struct world *w, int records, size_t record_bytes)
{
    static const uint8_t zeros[1 << 16];
    struct rw_builder builder;
    uint64_t staged = 0;
    rw_builder_init(&builder);
    OK(rw_vfs_open(w->sim.env.vfs, "/stage", RW_OPEN_WRITE | RW_OPEN_CREATE, &w->writer.stage));
    OK(rw_piece_writer_join(&w->writer));
    for (int i = 0; i < records; i++) {
        struct rw_slice bytes;
        struct rw_batch batch;
        rw_builder_reset(&builder, w->writer.log->end);
        OK(rw_builder_add(
            &builder,
            &(struct rw_record){.offset = w->writer.log->end, .value = {zeros, record_bytes}}, NULL,
            0));
        OK(rw_builder_finish(&builder, &bytes));
        OK(rw_batch_check(bytes.p, bytes.n, &batch));
        OK(rw_piece_writer_add(&w->writer, &batch, bytes));
    }
    OK(rw_piece_writer_flush(&w->writer));
    OK(w->writer.stage->ops->size(w->writer.stage, &staged));
    rw_file_close(w->writer.stage);
    rw_builder_deinit(&builder);
    w->writer.log->recovery = w->writer.log->end;
    w->g.manifest.made_ms++;
    OK(rw_generation_save(DEST, &w->g));
    return staged;
}

/* Reads every record of every generation, and returns how many of those there are. */
static size_t count_whole(struct world *w)
{
    struct rw_generations all;
    OK(rw_generations_list(&w->copy, DEST, &all));
    for (size_t i = 0; i < all.n; i++) {
        struct rw_loaded_generation g;
        struct rw_piece_reader r;
        OK(rw_generation_load(&w->copy, DEST, &all.at[i], &g));
        rw_piece_reader_init(&r, &w->copy, DIR, g.manifest.logs, 0);
        for (int64_t at = g.manifest.logs->start; at < g.manifest.logs->end; at++) {
            assert_int_equal(rw_piece_reader_next(&r), 1);
            assert_int_equal(r.batch.base_offset, at);
        }
        rw_piece_reader_deinit(&r);
        rw_backup_deinit(&g.manifest);
    }
    rw_free(all.at);
    return all.n;
}

static void count_damage(void *arg, const char *path)
{
    (void)path;
    ((struct world *)arg)->damaged++;
}

static int keep_last(struct world *w, int64_t n)
{
    struct rw_pruning p = {
        {&w->copy, count_damage, .arg = w}, DEST, .rule.last = n, .forgotten = SIZE_MAX};
    int rc = rw_generations_list(&w->copy, DEST, &p.all);
    rc = rc ? rc : rw_prune_plan(&p);
    rc = rc ? rc : rw_prune_carry_out(&p);
    rw_free(p.items);
    rw_free(p.all.at);
    return rc;
}

static void small_pieces_are_joined_and_a_full_one_is_stored(void **state)
{
    struct world w;
    (void)state;
    begin(&w);
    for (int i = 0; i < 33; i++)
        add_generation(&w, 1, 1);
    assert_int_equal(w.writer.log->files.n, 1);
    assert_true(add_generation(&w, RW_PIECE_BYTES >> 16, 1 << 16) <= RW_PIECE_BYTES);
    assert_int_equal(w.writer.log->files.n, 3);
    assert_int_equal(count_whole(&w), 34);
    end(&w);
}

static void a_power_cut_leaves_only_whole_generations(void **state)
{
    (void)state;
    for (uint64_t cut = 1, is_cut = true; is_cut; cut++) {
        struct world w;
        begin(&w);
        for (int i = 0; i < 4; i++) {
            w.writer.log->files.n = 0;
            w.writer.log->start = i;
            add_generation(&w, 1, 1);
        }
        rw_sim_disk_arm(w.sim.disk, &(struct rw_sim_faults){.cut_at = cut});
        const int rc = keep_last(&w, 2);
        is_cut = rw_sim_disk_is_cut(w.sim.disk);
        assert_true(is_cut || rc == RW_OK);
        rw_sim_disk_restart(w.sim.disk, cut);
        assert_in_range(count_whole(&w), 2, is_cut ? 4 : 2);
        end(&w);
    }
}

static void no_intact_generation_goes_for_a_damaged_one(void **state)
{
    struct world w;
    char name[80], path[100];
    (void)state;
    begin(&w);
    add_generation(&w, 1, 1);
    add_generation(&w, 1, 1);
    rw_backup_stored_name(&w.writer.log->files.at[1], name);
    (void)snprintf(path, sizeof(path), DIR "/%s", name);
    OK(rw_sim_disk_rot(w.sim.disk, path, 30, 1));
    assert_int_equal(keep_last(&w, 1), RW_PRUNE_NOT_WHOLE);
    w.copy.care = RW_READ_CHANGED;
    w.copy.checked_ms = INT64_MAX;
    assert_int_equal(keep_last(&w, 1), RW_PRUNE_NO_SUCCESSOR);
    OK(keep_last(&w, 2));
    assert_int_equal(w.damaged, 2);
    end(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(small_pieces_are_joined_and_a_full_one_is_stored),
        cmocka_unit_test(a_power_cut_leaves_only_whole_generations),
        cmocka_unit_test(no_intact_generation_goes_for_a_damaged_one)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
