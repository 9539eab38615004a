/* Ways to inspect and corrupt the batch indexes of the replica in replica_test.h. */
#pragma once

#include "replica_test.h"

#include "log/format/checkpoint.h"
#include "log/state/damage.h"
#include "log/format/entry.h"

enum { SEGMENTS = BATCHES / PER_SEGMENT, GAPS = 5 /* a stride */ };

static inline struct rw_path index_of(const struct replica *r, int batch)
{
    struct rw_path path = segment_of(r, batch);
    memcpy(strrchr(path.s, '.'), RW_SUFFIX_BATCHINDEX, sizeof(RW_SUFFIX_BATCHINDEX));
    return path;
}

static inline bool exists(struct replica *r, const char *path)
{
    struct rw_stat st;
    return r->t.env.vfs->ops->stat(r->t.env.vfs, path, &st) == RW_OK;
}

/* As a broker without other replicas opens it. */
static inline void open_alone(struct replica *r, bool clean, int64_t recovery_point)
{
    const struct rw_log_open_args args = {
        .clean = clean, .recovery_point = recovery_point, .resumes = true};
    assert_int_equal(rw_log_open(&r->t.env, r->t.dir, &r->t.config, &args, &r->t.log), RW_OK);
}

/* Returns 0 at the end of the log. */
static inline int scrub_to_damage(struct replica *r, struct rw_scrub *s)
{
    int rc;
    while ((rc = rw_scrub_step(r->t.log, s, rw_log_end(r->t.log), 1 << 20)) == 1)
        continue;
    return rc;
}

static inline void assert_scrub_finds_nothing(struct replica *r)
{
    struct rw_scrub s = {0};
    assert_int_equal(scrub_to_damage(r, &s), 0);
    rw_scrub_deinit(&s);
    assert_false(rw_log_is_damaged(r->t.log));
}

/* The index has a valid entry for each batch of the segment, and at most a closing one besides. */
static inline void assert_entries_match(struct replica *r, const char *segment, const char *index)
{
    struct rw_buf batches = {0}, entries = {0};
    struct rw_entry e;
    size_t slot = 0;
    assert_int_equal(rw_file_load(&r->t.env, segment, &batches), RW_OK);
    assert_int_equal(rw_file_load(&r->t.env, index, &entries), RW_OK);
    for (size_t at = 0; at < batches.n; at += rw_entry_size(&e), slot += RW_ENTRY_BYTES) {
        assert_true(slot + RW_ENTRY_BYTES <= entries.n);
        assert_true(rw_entry_decode(entries.p + slot, &e));
        assert_int_equal(e.at, at);
        assert_true(rw_entry_equals_header(&e, batches.p + at));
    }
    assert_in_range(entries.n, slot, slot + RW_ENTRY_BYTES);
    if (slot + RW_ENTRY_BYTES == entries.n && rw_entry_decode(entries.p + slot, &e))
        assert_true(e.length == 0 && e.at == batches.n);
    rw_buf_deinit(&batches);
    rw_buf_deinit(&entries);
}

static inline int check_if_segment(void *arg, const char *name)
{
    struct replica *r = arg;
    struct rw_path segment, index;
    const char *suffix;
    int64_t base;
    if (!rw_name_parse(name, &base, &suffix) || strcmp(suffix, RW_SUFFIX_LOG) != 0)
        return RW_OK;
    assert_int_equal(rw_path_of(&segment, r->t.dir, base, RW_SUFFIX_LOG, NULL), RW_OK);
    assert_int_equal(rw_path_of(&index, r->t.dir, base, RW_SUFFIX_BATCHINDEX, NULL), RW_OK);
    if (rw_sim_disk_written(r->t.disk, segment.s).n > 0)
        assert_entries_match(r, segment.s, index.s);
    return RW_OK;
}

static inline void assert_indexes_match(struct replica *r)
{
    struct rw_vfs *vfs = r->t.env.vfs;
    assert_int_equal(vfs->ops->list(vfs, r->t.dir, check_if_segment, r), RW_OK);
}

static inline void assert_epochs(struct replica *r)
{
    for (int batch = 0; batch < BATCHES; batch++)
        assert_int_equal(rw_scrub_epoch_at(r->t.log, batch * r->stride), epoch_of(batch));
}

/* It has all that fill() has written, and knows the epochs. */
static inline void assert_whole(struct replica *r)
{
    assert_int_equal(rw_log_end(r->t.log), end_of(r));
    assert_int_equal(read_batches(r), BATCHES);
    assert_epochs(r);
    const bool has_adopted_gap = r->stride == GAPS && rw_log_was_short(r->t.log);
    assert_false(rw_log_is_damaged(r->t.log));
    assert_true(has_adopted_gap || !rw_log_must_be_copied(r->t.log));
}
