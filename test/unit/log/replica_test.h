/* A replica of three segments on a simulated disk, and ways to corrupt and repair it. */
#pragma once

#include "log_test.h"

#include "log/format/path.h"
#include "log/repair/scrub.h"
#include "sim/disk.h"

enum {
    BATCHES = 9,
    PER_SEGMENT = 3,
    RECORDS = 2,
    LENGTH_AT = 8,
    EPOCH_AT = 12,
    CRC_AT = 17,
    LAST_OFFSET_DELTA_AT = 23,
    MAX_TIMESTAMP_AT = 35,
    PRODUCER_ID_AT = 43
};

struct replica {
    struct log_test t;
    int64_t stride; /* from one base offset to the next: above RECORDS, as after a compaction */
    size_t batch_bytes;
};

static inline int32_t epoch_of(int batch)
{
    return 1 + batch / 2;
}

static inline int64_t end_of(const struct replica *r)
{
    return (BATCHES - 1) * r->stride + RECORDS;
}

static inline void open_replica(struct replica *r, bool clean, int64_t recovery_point)
{
    const struct rw_log_open_args args = {
        .clean = clean, .recovery_point = recovery_point, .is_replica = true};
    assert_int_equal(rw_log_open(&r->t.env, r->t.dir, &r->t.config, &args, &r->t.log), RW_OK);
}

static inline void copy_batch(struct replica *r, int64_t offset, int32_t epoch)
{
    struct rw_buf b = {0};
    struct rw_append_info info;
    log_test_batch(&b, RECORDS, 1000, 20);
    rw_batch_set_base_offset(b.p, offset);
    rw_batch_set_leader_epoch(b.p, epoch);
    r->batch_bytes = b.n;
    r->t.config.segment_bytes = (int64_t)(PER_SEGMENT * b.n);
    rw_log_configure(r->t.log, &r->t.config);
    assert_int_equal(rw_log_append(r->t.log, b.p, b.n, &(struct rw_append_args){0}, &info), RW_OK);
    rw_buf_deinit(&b);
}

static inline void fill(struct replica *r, int64_t stride)
{
    log_test_init_sim(&r->t, 1, false);
    r->stride = stride;
    r->t.config.flush_messages = 1;
    r->t.config.cleanup_compact = stride > RECORDS;
    open_replica(r, false, 0);
    for (int i = 0; i < BATCHES; i++)
        copy_batch(r, i * stride, epoch_of(i));
    assert_int_equal(rw_log_flush(r->t.log, NULL), RW_OK);
}

/* A segment begins where the one before it ends. */
static inline struct rw_path segment_of(const struct replica *r, int batch)
{
    const int first = batch / PER_SEGMENT * PER_SEGMENT;
    const int64_t base = first ? (first - 1) * r->stride + RECORDS : 0;
    struct rw_path path;
    assert_int_equal(rw_path_of(&path, r->t.dir, base, RW_SUFFIX_LOG, NULL), RW_OK);
    return path;
}

static inline void flip(struct replica *r, int batch, size_t at, int bit)
{
    at += (size_t)(batch % PER_SEGMENT) * r->batch_bytes;
    assert_int_equal(rw_sim_disk_rot(r->t.disk, segment_of(r, batch).s, at, (uint8_t)(1 << bit)),
                     RW_OK);
}

/* Returns how many batches a reader gets before the end or damage. Each must be the next one. */
static inline int read_batches(struct replica *r)
{
    uint8_t bytes[1024];
    struct rw_log_range range;
    int n = 0;
    for (int64_t offset = 0; offset < rw_log_end(r->t.log);) {
        if (rw_log_read(r->t.log, offset, INT64_MAX, sizeof(bytes), true, &range))
            break;
        size_t got;
        assert_int_equal(rw_file_read_at(range.file, range.at, bytes, range.n, &got), RW_OK);
        rw_log_range_release(&range);
        struct rw_batch b;
        for (size_t at = 0; at < got; at += rw_batch_size(&b), n++) {
            assert_int_equal(rw_batch_check(bytes + at, got - at, &b), RW_OK);
            assert_int_equal(b.base_offset, n * r->stride);
            assert_int_equal(b.leader_epoch, epoch_of(n));
            offset = rw_batch_last_offset(&b) + 1;
        }
    }
    return n;
}

/* Adds the next batch of another replica to those that it has given, and tries them. */
static inline int offer(struct replica *r, const struct rw_scrub *s, struct rw_buf *given,
                        int64_t offset)
{
    struct rw_buf b = {0};
    log_test_batch(&b, RECORDS, offset % r->stride ? 999 : 1000, 20);
    rw_batch_set_base_offset(b.p, offset);
    rw_batch_set_leader_epoch(b.p, epoch_of((int)(offset / r->stride)));
    rw_buf_add(given, b.p, b.n);
    rw_buf_deinit(&b);
    return rw_scrub_patch(r->t.log, s, rw_slice(given->p, given->n));
}
