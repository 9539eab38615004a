/* The model that test_compact.c compares with. A record's value is its own offset. */
#include "compact_model.h"

#include <ctype.h>
#include "log/state/damage.h"
#include "log/write/txn.h"

struct rw_log *model_open(struct model *m, struct rw_log_open_args args)
{
    struct rw_log *log;
    assert_int_equal(rw_log_open(&m->sim.env, "/t-0", &m->config, &args, &log), RW_OK);
    return log;
}

struct model *model_new(uint64_t seed)
{
    struct model *m = rw_zalloc(sizeof(*m));
    rw_sim_env_init(&m->sim, seed, &(struct rw_sim_disk_options){0});
    rw_log_config_init(&m->config);
    m->config.segment_bytes = 1200;
    m->config.index_interval_bytes = 150;
    m->config.retention_ms = -1;
    m->config.zeros_ahead_bytes = 0;
    m->config.delete_retention_ms = RETENTION_MS;
    m->args = (struct rw_compaction_args){.map_bytes = 4096, .map_load_factor = 0.9};
    m->log = model_open(m, (struct rw_log_open_args){0});
    return m;
}

void model_free(struct model *m)
{
    (void)rw_log_close(m->log, false);
    rw_sim_env_deinit(&m->sim);
    rw_free(m);
}

int model_random(struct model *m, int below)
{
    return (int)(rw_rand_u64(m->sim.env.rand) % (uint64_t)below);
}

int64_t model_now(struct model *m)
{
    return rw_wall_ms(m->sim.env.clock);
}

void model_wait(struct model *m, int64_t ms)
{
    rw_sim_clock_advance(&m->sim.clock, ms * 1000);
}

void model_write(struct model *m, int producer, const char *keys)
{
    struct rw_builder b;
    struct rw_slice batch;
    struct rw_append_info info;
    rw_builder_init(&b);
    b.codec = model_random(m, 4) ? RW_CODEC_NONE : RW_CODEC_SNAPPY;
    if (producer != PLAIN) {
        b.attributes = RW_ATTR_TRANSACTIONAL;
        b.producer_id = producer;
        b.producer_epoch = 0;
        b.base_sequence = m->sequence[producer];
        m->sequence[producer] += (int32_t)strlen(keys);
    }
    for (int64_t offset = rw_log_end(m->log); *keys; keys++, offset++) {
        assert_true(offset < OFFSETS_MAX - 1);
        struct written *w = &m->written[offset];
        *w = (struct written){tolower(*keys) - 'a', producer, isupper(*keys) != 0,
                              producer == PLAIN ? COMMITTED : OPEN, model_now(m)};
        const struct rw_record r = {
            .timestamp = w->timestamp,
            .key = rw_slice(&w->key, w->key ? sizeof(w->key) : 0), /* an empty key is a key */
            .value = w->tombstone ? rw_slice(NULL, 0) : rw_slice(&offset, sizeof(offset))};
        const struct rw_record_header header = {RW_STR_LIT("h"), r.key};
        assert_int_equal(rw_builder_add(&b, &r, &header, 1), RW_OK);
        model_wait(m, 1);
    }
    assert_int_equal(rw_builder_finish(&b, &batch), RW_OK);
    const struct rw_append_args args = {
        .leader_epoch = m->leader_epoch, .as_leader = true, .now_ms = model_now(m)};
    assert_int_equal(rw_log_append(m->log, b.finished->p, batch.n, &args, &info), RW_OK);
    assert_false(info.duplicate);
    rw_builder_deinit(&b);
}

void model_end_txn(struct model *m, int producer, bool commit)
{
    const struct rw_txn_marker marker = {.producer_id = producer, .commit = commit};
    const int64_t end = rw_log_end(m->log);
    assert_int_equal(rw_log_append_marker(m->log, &marker, 0, model_now(m)), RW_OK);
    m->written[end] = (struct written){.fate = MARKER, .timestamp = model_now(m)};
    for (int64_t i = 0; i < end; i++)
        if (m->written[i].fate == OPEN && m->written[i].producer == producer)
            m->written[i].fate = commit ? COMMITTED : ABORTED;
}

void model_write_something(struct model *m)
{
    char keys[8] = "";
    const int producer = model_random(m, PRODUCERS + 1) - 1;
    for (int i = model_random(m, 6); i >= 0; i--)
        keys[i] =
            (char)((model_random(m, 5) ? 'a' : 'A') + model_random(m, 1 + model_random(m, KEYS)));
    if (producer != PLAIN && model_random(m, 3) == 0)
        model_end_txn(m, producer, model_random(m, 2));
    else
        model_write(m, producer, keys);
    log_test_check_invariants(m->log);
}

void model_roll(struct model *m)
{
    assert_int_equal(rw_log_roll(m->log), RW_OK);
}

static int64_t last_stable(const struct model *m, int64_t end)
{
    int64_t offset = 0;
    while (offset < end && m->written[offset].fate != OPEN)
        offset++;
    return offset;
}

struct rw_compaction_backlog model_backlog(struct model *m)
{
    struct rw_compaction_backlog backlog;
    rw_log_configure(m->log, &m->config);
    rw_compaction_backlog(m->log, last_stable(m, rw_log_end(m->log)), model_now(m), &backlog);
    return backlog;
}

int model_compact(struct model *m)
{
    struct rw_compaction *c;
    m->args.below = model_backlog(m).below;
    int rc = rw_compaction_begin(m->log, &m->args, &c);
    if (rc)
        return rc;
    while ((rc = rw_compaction_step(c, 2000)) > 0) {
        if (m->between_steps)
            m->between_steps(m);
        if (rc == RW_COMPACTION_INSTALL)
            rw_compaction_install(c);
        log_test_check_invariants(m->log);
    }
    m->stats = *rw_compaction_stats(c);
    rw_compaction_end(c);
    return rc;
}

struct consumer {
    struct view view;
    struct rw_txn_index aborted;
    bool in_aborted_txn[PRODUCERS];
    int64_t latest[KEYS]; /* offset + 1 */
    int64_t dropped_below;
    int markers_to_come; /* from there on */
};

static void consume_record(struct model *m, struct consumer *c, const struct rw_record *r)
{
    const struct written *w = &m->written[r->offset];
    assert_int_equal(r->timestamp, w->timestamp);
    assert_int_equal(r->headers_count, 1);
    assert_int_equal(r->value.p == NULL, w->tombstone);
    assert_memory_equal(r->key.p, &w->key, r->key.n);
    if (r->value.p)
        assert_memory_equal(r->value.p, &r->offset, sizeof(r->offset));
    c->view.records++;
    c->view.tombstones += w->tombstone;
    if (w->fate != COMMITTED)
        return;
    if (c->latest[w->key] && m->log)
        assert_true(r->offset >= rw_log_clean_offset(m->log));
    c->latest[w->key] = r->offset + 1;
}

/* As clients do it: an entry starts to count at its first offset, and an abort marker ends it. */
static void consume_batch(struct model *m, struct consumer *c, struct rw_records *records,
                          bool knows_aborts)
{
    const struct rw_batch *b = &records->batch;
    struct rw_record r;
    for (size_t i = 0; i < c->aborted.n; i++)
        if (c->aborted.at[i].first_offset <= rw_batch_last_offset(b)) {
            c->in_aborted_txn[c->aborted.at[i].producer_id] = true;
            c->aborted.at[i].first_offset = INT64_MAX;
        }
    c->view.empty_batches += b->records_count == 0;
    if (rw_batch_is_control(b)) {
        assert_int_equal(rw_records_next(records, &r), 1);
        c->in_aborted_txn[b->producer_id] &= r.key.p[3] != RW_CONTROL_ABORT;
        c->view.markers++;
        c->markers_to_come -= b->base_offset >= c->dropped_below;
    }
    while (rw_records_next(records, &r) == 1) {
        if (knows_aborts && b->producer_id >= 0)
            assert_int_equal(c->in_aborted_txn[b->producer_id],
                             m->written[r.offset].fate == ABORTED);
        consume_record(m, c, &r);
    }
}

static void check_latest(struct model *m, const struct consumer *c, int64_t end)
{
    for (int key = 0; key < KEYS; key++) {
        int64_t at = end - 1;
        while (at >= 0 && (m->written[at].fate != COMMITTED || m->written[at].key != key))
            at--;
        const bool may_be_gone = at >= 0 && at < c->dropped_below && m->written[at].tombstone &&
                                 m->written[at].timestamp + RETENTION_MS <= model_now(m);
        if (c->latest[key] || !may_be_gone)
            assert_int_equal(c->latest[key], at + 1);
    }
}

struct view model_check(struct model *m, struct rw_log *log)
{
    struct consumer c = {.dropped_below = log == m->log ? rw_log_dropped_below(log) : INT64_MAX};
    struct rw_records records = {0};
    struct rw_log_verify verify = {0};
    const int64_t end = rw_log_end(log), stable = last_stable(m, end);
    log_test_check_invariants(log);
    assert_int_equal(rw_log_aborted(log, 0, end, &c.aborted), RW_OK);
    for (int64_t offset = c.dropped_below; offset < end; offset++)
        c.markers_to_come += m->written[offset].fate == MARKER;
    for (int64_t offset = 0; offset < end; offset = rw_batch_last_offset(&records.batch) + 1) {
        struct rw_log_range range;
        uint8_t bytes[2048];
        size_t n;
        assert_int_equal(rw_log_read(log, offset, INT64_MAX, 1, true, &range), RW_OK);
        assert_in_range(range.n, 1, sizeof(bytes));
        assert_int_equal(rw_file_read_at(range.file, range.at, bytes, range.n, &n), RW_OK);
        rw_log_range_release(&range);
        assert_int_equal(rw_records_open(&records, bytes, n), RW_OK);
        consume_batch(m, &c, &records, log == m->log);
    }
    check_latest(m, &c, end);
    assert_int_equal(c.markers_to_come, 0);
    if (log == m->log)
        assert_int_equal(rw_log_first_txn(log), stable < end ? stable : -1);
    assert_int_equal(rw_log_verify(log, &verify), RW_OK);
    assert_int_equal(verify.bad_batches + verify.bad_index_entries, 0);
    rw_records_deinit(&records);
    rw_txn_index_deinit(&c.aborted);
    return c.view;
}
