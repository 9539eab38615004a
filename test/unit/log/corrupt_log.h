/* A broker's log with batches of equal size, and ways to corrupt it. */
#pragma once

#include "log_test.h"

#include "log/format/manifest.h"
#include "log/format/path.h"
#include "sim/disk.h"

enum { RECORDS = 4, PER_SEGMENT = 3, SECOND_BASE = RECORDS * PER_SEGMENT, END = 2 * SECOND_BASE };
/* The lowest byte of each field. */
enum {
    OFFSET_AT = 7,
    LENGTH_AT = 11,
    EPOCH_AT = 15,
    MAGIC_AT = 16,
    ATTRIBUTES_AT = 22,
    LAST_OFFSET_DELTA_AT = 26
};

/* The last two are for the manifest only. */
enum fate { INTACT, LOST, CORRUPT, FIRST_SLOT_CORRUPT, SECOND_SLOT_CORRUPT, FATES };

static inline void open_log(struct log_test *t, struct rw_log_open_args args)
{
    args.resumes = true;
    assert_int_equal(rw_log_open(&t->env, t->dir, &t->config, &args, &t->log), RW_OK);
}

static inline void create(struct log_test *t)
{
    struct rw_buf batch = {0};
    log_test_init_sim(t, 1, false);
    log_test_producer_batch(&batch, 7, 0, 0, RECORDS, 20);
    t->config.segment_bytes = (int64_t)batch.n * PER_SEGMENT;
    t->config.flush_messages = 1;
    rw_buf_deinit(&batch);
    open_log(t, (struct rw_log_open_args){0});
}

static inline int produce(struct log_test *t, int64_t producer, int sequence,
                          struct rw_append_args args)
{
    struct rw_buf batch = {0};
    struct rw_append_info info;
    args.as_leader = true;
    args.now_ms = args.now_ms ? args.now_ms : 1000;
    log_test_producer_batch(&batch, producer, 0, sequence, RECORDS, 20);
    const int rc = rw_log_append(t->log, batch.p, batch.n, &args, &info);
    rw_buf_deinit(&batch);
    return rc;
}

static inline void append_up_to(struct log_test *t, int end)
{
    for (int offset = 0; offset < end; offset += RECORDS)
        assert_int_equal(produce(t, 7, offset, (struct rw_append_args){0}), RW_OK);
}

static inline void fill(struct log_test *t, int end)
{
    create(t);
    append_up_to(t, end);
    assert_int_equal(rw_log_flush_now(t->log, NULL), RW_OK);
    log_test_close(t, false);
}

static inline void flip(const struct log_test *t, int64_t offset, uint64_t at, uint8_t mask)
{
    struct rw_path path;
    const int64_t within = offset % SECOND_BASE;
    at += (uint64_t)(within / RECORDS * t->config.segment_bytes / PER_SEGMENT);
    assert_int_equal(rw_path_of(&path, t->dir, offset - within, RW_SUFFIX_LOG, NULL), RW_OK);
    assert_int_equal(rw_sim_disk_rot(t->disk, path.s, at, mask), RW_OK);
}

static inline void damage(const struct log_test *t, const char *name, enum fate fate)
{
    struct rw_path path;
    const uint64_t slot = fate == SECOND_SLOT_CORRUPT ? RW_MANIFEST_SLOT_BYTES : 0;
    assert_int_equal(rw_path_join(&path, t->dir, name, NULL), RW_OK);
    if (fate == LOST)
        rw_sim_disk_lose(t->disk, path.s);
    else if (fate == CORRUPT)
        rw_sim_disk_shorten(t->disk, path.s, 3);
    else if (fate != INTACT)
        assert_int_equal(rw_sim_disk_rot(t->disk, path.s, slot, 1), RW_OK);
}
