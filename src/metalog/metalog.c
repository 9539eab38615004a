/*
 * Stores the metadata log and its snapshots.
 *
 * Invariant: a crash leaves either the records or a snapshot of them. A snapshot is written to a
 * temporary file, synced and renamed, and the directory is synced; only then are older segments,
 * and after them older snapshots, removed. It is valid when its footer and all checksums are.
 */
#include "metalog/metalog.h"

#include "base/mem.h"
#include "metalog/control.h"
#include "metalog/reserve.h"
#include "metalog/snapshot_file.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"

#define RESERVE     (1u << 20)
#define BATCH_BYTES (1u << 20) /* of a snapshot */

/* ---- writing ---- */

/* The parts of a batch are in place: it becomes the next of the snapshot. */
static int finish_batch(struct rw_builder *b, struct rw_buf *out)
{
    struct rw_slice batch;
    int rc = rw_builder_finish(b, &batch);
    if (rc)
        return rc;
    rw_buf_add(out, batch.p, batch.n);
    int64_t next = b->last_offset + 1;
    b->attributes = 0;
    rw_builder_reset(b, next);
    return out->failed ? RW_E_NOMEM : RW_OK;
}

/* SnapshotHeaderRecord, version 0: int16 version, int64 timestamp, no tagged fields. Then the
 * voters. */
static int add_header(const struct rw_metalog *m, struct rw_builder *b, int64_t now_ms,
                      struct rw_buf *out)
{
    uint8_t value[11] = {0};
    rw_store_be64(value + 2, (uint64_t)now_ms);
    int rc =
        rw_quorum_add_record(b, RW_QUORUM_SNAPSHOT_HEADER, now_ms, rw_slice(value, sizeof(value)));
    for (int i = 0; i < 2 && rc == RW_OK; i++)
        if (m->quorum[i].n)
            rc = rw_quorum_add_record(b, i ? RW_QUORUM_VOTERS : RW_QUORUM_KRAFT_VERSION, now_ms,
                                      rw_slice(m->quorum[i].p, m->quorum[i].n));
    return rc ? rc : finish_batch(b, out);
}

/* SnapshotFooterRecord, version 0: int16 version, no tagged fields. */
static int add_footer(struct rw_builder *b, int64_t now_ms, struct rw_buf *out)
{
    const uint8_t value[3] = {0};
    int rc =
        rw_quorum_add_record(b, RW_QUORUM_SNAPSHOT_FOOTER, now_ms, rw_slice(value, sizeof(value)));
    return rc ? rc : finish_batch(b, out);
}

static int add_record(struct rw_builder *b, const struct rw_meta_record *record, int64_t now_ms,
                      struct rw_buf *scratch)
{
    rw_buf_clear(scratch);
    int rc = rw_meta_record_encode(record, scratch);
    struct rw_record r = {.offset = -1, .timestamp = now_ms, .value = {scratch->p, scratch->n}};
    return rc ? rc : rw_builder_add(b, &r, NULL, 0);
}

static int encode(const struct rw_metalog *m, int32_t epoch, const struct rw_meta_records *list,
                  int64_t now_ms, struct rw_buf *out)
{
    struct rw_builder b;
    struct rw_buf scratch;
    rw_builder_init(&b);
    rw_buf_init(&scratch);
    b.leader_epoch = epoch;
    rw_builder_reset(&b, 0);
    int rc = add_header(m, &b, now_ms, out);
    for (size_t i = 0; i < list->n && rc == RW_OK; i++) {
        rc = add_record(&b, &list->items[i], now_ms, &scratch);
        if (rc == RW_OK && (rw_builder_size(&b) > BATCH_BYTES || i + 1 == list->n))
            rc = finish_batch(&b, out);
    }
    if (rc == RW_OK)
        rc = add_footer(&b, now_ms, out);
    rw_buf_deinit(&scratch);
    rw_builder_deinit(&b);
    return rc;
}

static int encode_image(const struct rw_metalog *m, const struct rw_meta *meta, int64_t now_ms,
                        struct rw_snapshot *s)
{
    struct rw_arena arena;
    rw_arena_init(&arena, 0);
    struct rw_meta_records list = {.arena = &arena};
    int rc = rw_meta_snapshot(meta, &list);
    if (rc == RW_OK)
        rc = encode(m, s->epoch, &list, now_ms, &s->bytes);
    rw_arena_deinit(&arena);
    return rc;
}

/* ---- finding ---- */

static void remove_older(const struct rw_metalog *m)
{
    struct rw_raft_mark id;
    struct rw_path path;
    while (rw_snapshot_find(m->env, m->dir, m->snapshot, &id) == RW_OK && id.end >= 0)
        if (rw_snapshot_path(m->dir, id, &path) || rw_file_remove(m->env, path.s))
            return; /* with the next snapshot */
}

/* What a control batch says of the voters. The last word counts. */
static int note_quorum(struct rw_metalog *m, struct rw_slice batch, const struct rw_batch *b)
{
    struct rw_records records = {0};
    struct rw_record record;
    int16_t type;
    int32_t epoch;
    if (!rw_batch_is_control(b))
        return RW_OK;
    int rc = rw_records_open(&records, batch.p, batch.n);
    while (rc == RW_OK && rw_records_next(&records, &record) == 1) {
        rc = rw_control_type(&record, &type, &epoch);
        if (rc || type < RW_QUORUM_KRAFT_VERSION || type > RW_QUORUM_VOTERS)
            continue;
        struct rw_buf *into = &m->quorum[type - RW_QUORUM_KRAFT_VERSION];
        if (type == RW_QUORUM_KRAFT_VERSION)
            m->founding_end = rw_batch_last_offset(b) + 1;
        rw_buf_clear(into);
        rw_buf_add(into, record.value.p, record.value.n);
        rc = into->failed ? RW_E_NOMEM : RW_OK;
    }
    rw_records_deinit(&records);
    return rc;
}

static int note_all_quorums(struct rw_metalog *m, struct rw_slice rest)
{
    struct rw_batch b;
    int rc = RW_OK;
    while (rc == RW_OK && rest.n > 0 && (rc = rw_batch_decode(rest.p, rest.n, &b)) == RW_OK) {
        rc = note_quorum(m, rw_slice(rest.p, rw_batch_size(&b)), &b);
        rest = rw_slice(rest.p + rw_batch_size(&b), rest.n - rw_batch_size(&b));
    }
    return rc;
}

/* The newest one that is whole, into ret. */
static int load_snapshot(struct rw_metalog *m, struct rw_buf *ret)
{
    struct rw_raft_mark id = {.end = INT64_MAX};
    for (;;) {
        struct rw_path path;
        int rc = rw_snapshot_find(m->env, m->dir, id.end, &id);
        m->snapshot = m->epoch = 0;
        if (rc || id.end < 0)
            return rc;
        rc = rw_snapshot_path(m->dir, id, &path);
        if (rc || (rc = rw_file_load(m->env, path.s, ret)) != RW_OK)
            return rc;
        m->snapshot = id.end;
        m->epoch = id.epoch;
        if (rw_snapshot_is_whole(rw_slice(ret->p, ret->n)))
            return note_all_quorums(m, rw_slice(ret->p, ret->n));
        rw_diag(m->env->diag, RW_ERROR, "metadata", "a damaged snapshot is not used",
                rw_kv_str("file", path.s));
        rw_buf_clear(ret);
    }
}

/* ---- the log ---- */

static int read_range(const struct rw_log_range *range, struct rw_buf *into)
{
    size_t got = 0;
    uint8_t *p = rw_buf_extend(into, range->n);
    if (!p)
        return RW_E_NOMEM;
    int rc = rw_file_read_at(range->file, range->at, p, range->n, &got);
    return rc ? rc : got == range->n ? RW_OK : RW_E_CORRUPT;
}

static int each_of(struct rw_slice bytes, int64_t *at,
                   int (*each)(void *arg, struct rw_slice batch, const struct rw_batch *b),
                   void *arg)
{
    int rc = RW_OK;
    while (rc == RW_OK && bytes.n > 0) {
        struct rw_batch b;
        rc = rw_batch_check(bytes.p, bytes.n, &b);
        if (rc)
            break;
        size_t n = rw_batch_size(&b);
        rc = each(arg, rw_slice(bytes.p, n), &b);
        *at = rw_batch_last_offset(&b) + 1;
        bytes = rw_slice(bytes.p + n, bytes.n - n);
    }
    return rc;
}

/* Calls each() for the batches from offset `at` on, whole and checked, until it fails. */
static int for_each_batch(struct rw_log *log, int64_t at,
                          int (*each)(void *arg, struct rw_slice batch, const struct rw_batch *b),
                          void *arg)
{
    struct rw_buf bytes;
    int rc = RW_OK;
    rw_buf_init(&bytes);
    while (rc == RW_OK && at < rw_log_end(log)) {
        struct rw_log_range range;
        rc = rw_log_read(log, at, INT64_MAX, 1u << 20, true, &range);
        if (rc)
            break;
        rw_buf_clear(&bytes);
        rc = range.n ? read_range(&range, &bytes) : (int)RW_E_CORRUPT;
        rw_log_range_release(&range);
        if (rc == RW_OK)
            rc = each_of(rw_slice(bytes.p, bytes.n), &at, each, arg);
    }
    rw_buf_deinit(&bytes);
    return rc;
}

struct reading {
    struct rw_metalog *store;
    struct rw_buf *into;
};

static int take_batch(void *arg, struct rw_slice batch, const struct rw_batch *b)
{
    const struct reading *r = arg;
    r->store->since += batch.n;
    rw_checksums_add(&r->store->checksums, b);
    rw_buf_add(r->into, batch.p, batch.n);
    return r->into->failed ? RW_E_NOMEM : note_quorum(r->store, batch, b);
}

static int read_log(struct rw_metalog *m, struct rw_buf *ret)
{
    struct reading r = {m, ret};
    rw_checksums_reset(&m->checksums, m->snapshot);
    return for_each_batch(m->log, m->snapshot, take_batch, &r);
}

/* Log and snapshot must meet. */
static int join(struct rw_metalog *m)
{
    int64_t start = rw_log_start(m->log), end = rw_log_end(m->log);
    if (m->snapshot < start) {
        rw_diag(m->env->diag, RW_ERROR, "metadata",
                "the snapshot is missing that the log goes on from", rw_kv_str("dir", m->dir),
                rw_kv_int("log_start", start), rw_kv_int("snapshot", m->snapshot));
        return RW_E_CORRUPT;
    }
    /* A snapshot from the leader is stored first, and a crash may leave the log that it replaces:
     * too short, or with records of an earlier epoch that were never committed. */
    const int32_t latest = rw_log_latest_epoch(m->log);
    const bool is_older = latest >= 0 && latest < m->epoch;
    if (m->snapshot == end || (m->snapshot < end && !is_older))
        return RW_OK;
    rw_diag(m->env->diag, RW_WARN, "metadata", "the log does not lead to its snapshot: begun anew",
            rw_kv_int("log_end", end), rw_kv_int("snapshot", m->snapshot));
    return rw_log_reset(m->log, m->snapshot);
}

static int open_log(struct rw_metalog *m, struct rw_log_open_args args)
{
    struct rw_log_config config;
    args.start_offset = m->snapshot;
    args.topic_name = "__cluster_metadata";
    rw_log_config_init(&config);
    config.retention_ms = config.retention_bytes = -1;
    config.timestamp_after_max_ms = config.timestamp_before_max_ms = INT64_MAX;
    config.batch_bytes_max = 64 << 20;
    config.flush_messages = 1;
    config.preallocate = true;
    config.keep_reserved = true; /* the disk may be full when the broker starts again */
    config.zeros_ahead_bytes =
        0; /* appends are few, and on a full disk it lives from what is reserved */
    int rc;
    do
        rc = rw_log_open(m->env, m->dir, &config, &args, &m->log);
    while (rw_reserve_spend(m->env, m->dir, rc));
    return rc;
}

/* Space for changes to come: on a disk without one free byte topics can still be deleted. */
static void reserve(const struct rw_metalog *m)
{
    int rc = rw_log_reserve(m->log, RESERVE);
    if (rc && rc != RW_E_UNSUPPORTED)
        rw_diag(m->env->diag, RW_WARN, "metadata", "no space is reserved for changes of topics",
                rw_kv_code("error", rc));
}

static int locate_metalog(struct rw_metalog *m, const struct rw_env *env, const char *root,
                          struct rw_buf *ret_batches)
{
    struct rw_path path;
    *m = (struct rw_metalog){.env = env};
    rw_builder_init(&m->builder);
    int rc = rw_path_join(&path, root, RW_METALOG_NAME, NULL);
    if (rc == RW_OK && !(m->dir = rw_strdup(path.s)))
        rc = RW_E_NOMEM;
    return rc ? rc : load_snapshot(m, ret_batches);
}

int rw_metalog_inspect(struct rw_metalog *m, const struct rw_env *env, const char *root,
                       struct rw_buf *ret_batches)
{
    int rc = locate_metalog(m, env, root, ret_batches);
    if (rc == RW_OK)
        rc = open_log(m, (struct rw_log_open_args){.read_only = true});
    if (rc == RW_E_NOT_FOUND) /* a snapshot alone, or nothing yet */
        return RW_OK;
    return rc ? rc : read_log(m, ret_batches);
}

int rw_metalog_open(struct rw_metalog *m, const struct rw_env *env, const char *root,
                    struct rw_log_open_args how, struct rw_buf *ret_batches)
{
    int rc = locate_metalog(m, env, root, ret_batches);
    if (rc == RW_OK)
        rc = open_log(m, how);
    if (rc == RW_OK)
        rc = join(m);
    /* What only the cache kept over a crash is about to be told to everybody. */
    if (rc == RW_OK)
        rc = rw_log_flush(m->log, NULL);
    if (rc == RW_OK)
        rc = read_log(m, ret_batches);
    if (rc == RW_OK)
        reserve(m);
    return rc;
}

int rw_metalog_close(struct rw_metalog *m)
{
    int rc = m->log ? rw_log_close(m->log, true) : RW_OK;
    rw_builder_deinit(&m->builder);
    rw_buf_deinit(&m->quorum[0]);
    rw_buf_deinit(&m->quorum[1]);
    rw_checksums_reset(&m->checksums, 0);
    rw_free(m->dir);
    *m = (struct rw_metalog){0};
    return rc;
}

struct rw_uuid rw_metalog_founding(const struct rw_metalog *m)
{
    return rw_quorum_read_founding(rw_slice(m->quorum[0].p, m->quorum[0].n));
}

struct rw_uuid rw_metalog_find_founding(struct rw_slice history)
{
    struct rw_metalog m = {0};
    const struct rw_uuid id =
        note_all_quorums(&m, history) ? (struct rw_uuid){0} : rw_metalog_founding(&m);
    (void)rw_metalog_close(&m); /* it has no files */
    return id;
}

static int32_t latest_epoch(const struct rw_metalog *m)
{
    int32_t epoch = rw_log_latest_epoch(m->log);
    return epoch > m->epoch ? epoch : m->epoch;
}

static int note_appended(void *arg, struct rw_slice batch, const struct rw_batch *b)
{
    struct rw_metalog *m = arg;
    rw_checksums_add(&m->checksums, b);
    return note_quorum(m, batch, b);
}

static int append_batches(struct rw_metalog *m, struct rw_slice batches,
                          const struct rw_append_args *args)
{
    struct rw_append_info info;
    int64_t end;
    int rc;
    do
        rc = rw_log_append(m->log, (uint8_t *)(uintptr_t)batches.p, batches.n, args, &info);
    while (rw_reserve_spend(m->env, m->dir, rc));
    if (rc)
        return rc;
    m->since += batches.n;
    return each_of(batches, &end, note_appended, m); /* the next snapshot needs new voters */
}

/* What is in the builder becomes m->batch, and the log's next. */
int rw_metalog_append_built(struct rw_metalog *m, int64_t now_ms)
{
    if (m->leader_epoch < latest_epoch(m))
        m->leader_epoch = latest_epoch(m);
    const struct rw_append_args args = {.leader_epoch = m->leader_epoch,
                                        .as_leader = true,
                                        .allow_zstd = true,
                                        .internal = true,
                                        .now_ms = now_ms};
    const int rc = rw_builder_finish(&m->builder, &m->batch);
    return rc ? rc : append_batches(m, m->batch, &args);
}

int rw_metalog_append(struct rw_metalog *m, const struct rw_meta_records *list, int64_t now_ms)
{
    struct rw_buf scratch;
    int rc = RW_OK;
    rw_buf_init(&scratch);
    m->builder.attributes = 0;
    rw_builder_reset(&m->builder, 0);
    for (size_t i = 0; i < list->n && rc == RW_OK; i++)
        rc = add_record(&m->builder, &list->items[i], now_ms, &scratch);
    rw_buf_deinit(&scratch);
    return rc ? rc : rw_metalog_append_built(m, now_ms);
}

/* ---- following ---- */

int rw_metalog_take(struct rw_metalog *m, struct rw_slice batches)
{
    const struct rw_append_args args = {.allow_zstd = true, .internal = true};
    return append_batches(m, batches, &args);
}

static int read_again(struct rw_metalog *m, struct rw_buf *ret_batches)
{
    rw_buf_clear(&m->quorum[0]);
    rw_buf_clear(&m->quorum[1]);
    m->since = 0;
    int rc = load_snapshot(m, ret_batches);
    if (rc == RW_OK)
        rc = join(m);
    if (rc == RW_OK)
        rc = rw_log_flush(m->log, NULL);
    if (rc == RW_OK)
        reserve(m);
    return rc ? rc : read_log(m, ret_batches);
}

int rw_metalog_cut(struct rw_metalog *m, int64_t end, struct rw_buf *ret_batches)
{
    const int rc = rw_log_truncate(m->log, end);
    return rc ? rc : read_again(m, ret_batches);
}

int rw_metalog_install(struct rw_metalog *m, const struct rw_snapshot *s,
                       struct rw_buf *ret_batches)
{
    const struct rw_slice bytes = rw_slice(s->bytes.p, s->bytes.n);
    if (s->bytes.failed || !rw_snapshot_is_whole(bytes))
        return s->bytes.failed ? RW_E_NOMEM : RW_E_CORRUPT;
    int rc;
    do
        rc = rw_snapshot_write(m->env, m->dir, (struct rw_raft_mark){s->offset, s->epoch}, bytes);
    while (rw_reserve_spend(m->env, m->dir, rc));
    if (rc)
        return rc;
    if (rw_log_reset(m->log, s->offset) || read_again(m, ret_batches) || m->snapshot != s->offset)
        return RW_E_OFFLINE;
    rw_metalog_sweep(m);
    return RW_OK;
}

/* ---- a snapshot, step by step ---- */

int rw_metalog_capture(struct rw_metalog *m, const struct rw_meta *meta, int64_t now_ms,
                       struct rw_snapshot *ret_snapshot)
{
    struct rw_snapshot s = {.offset = rw_log_end(m->log), .epoch = latest_epoch(m)};
    int rc = encode_image(m, meta, now_ms, &s);
    if (rc)
        rw_buf_deinit(&s.bytes);
    else
        *ret_snapshot = s;
    return rc;
}

int rw_metalog_store(const struct rw_metalog *m, struct rw_snapshot *s)
{
    const int rc = rw_snapshot_write(m->env, m->dir, (struct rw_raft_mark){s->offset, s->epoch},
                                     rw_slice(s->bytes.p, s->bytes.n));
    rw_buf_deinit(&s->bytes);
    return rc;
}

void rw_metalog_adopt(struct rw_metalog *m, const struct rw_snapshot *s)
{
    m->snapshot = s->offset;
    m->epoch = s->epoch;
}

/* A segment that reaches beyond the snapshot goes with the next one. */
int rw_metalog_trim(struct rw_metalog *m)
{
    rw_checksums_trim(&m->checksums, m->snapshot);
    int rc = rw_log_roll(m->log);
    if (rc == RW_OK)
        rc = rw_log_trim(m->log, m->snapshot);
    if (rc == RW_OK)
        reserve(m);
    return rc;
}

void rw_metalog_sweep(const struct rw_metalog *m)
{
    rw_log_unlink_deleted(m->log, INT64_MAX);
    remove_older(m);
}

int rw_metalog_snapshot(struct rw_metalog *m, const struct rw_meta *meta, int64_t now_ms)
{
    struct rw_snapshot s;
    int rc = rw_metalog_capture(m, meta, now_ms, &s);
    if (rc == RW_OK)
        rc = rw_metalog_store(m, &s);
    if (rc)
        return rc;
    rw_metalog_adopt(m, &s);
    m->since = 0;
    rc = rw_metalog_trim(m);
    if (rc == RW_OK)
        rw_metalog_sweep(m);
    return rc;
}

int rw_metalog_encode(struct rw_slice history, const struct rw_meta *meta, int64_t now_ms,
                      struct rw_snapshot *s)
{
    struct rw_metalog voters = {0};
    int rc = note_all_quorums(&voters, history);
    if (rc == RW_OK)
        rc = encode_image(&voters, meta, now_ms, s);
    (void)rw_metalog_close(&voters); /* it has no files */
    return rc;
}
