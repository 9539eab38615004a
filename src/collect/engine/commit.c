/*
 * Why each line is stored once. Reading moves positions and stages batches, both in memory.
 * A commit
 *
 *   1. appends the batches to the spool, and syncs it;
 *   2. writes the positions together with the spool's end, and syncs them;
 *   3. lets the shipper send up to that end.
 *
 * After a crash before 2 is done, the spool is cut back and the same lines are read again; none of
 * them was sent. After it, they are in the spool, which a broker takes once (logger/spool/ship.h).
 */
#include "base/mem.h"
#include "collect/engine/collect.h"
#include "log/format/checkpoint.h"
#include "log/format/path.h"
#include "os/os.h"

enum {
    BATCH_BYTES = 128 << 10, /* a search reads whole batches */
    RECORD_OVERHEAD = 64,
    STAGED_BYTES_MAX = 2 << 20,
    REWRITE_BYTES_MIN = 256 << 10,
    REWRITE_FACTOR = 4,
    FULL_TOLD_AFTER_MS = 2000
};

/* ---- staging ---- */

/* NULL: the collector has failed. */
static struct rw_lg_lane *lane_of(struct rw_collector *c, int topic)
{
    struct rw_collect_outlet *out = &c->store.outlets[topic];
    char name[RW_LG_TOPIC];
    if (out->lane || topic == 0)
        return out->lane;
    const struct rw_str wanted = c->routing.topics.names[topic - 1];
    snprintf(name, sizeof(name), "%.*s", wanted.n, wanted.p);
    rw_collect_fail(c, rw_collect_open_lane(c, name, RW_COLLECT_ROUTED_LANE, &out->lane));
    return out->lane;
}

static void end_batch(struct rw_collector *c, int topic)
{
    struct rw_collect_store *s = &c->store;
    struct rw_builder *b = &s->outlets[topic].builder;
    struct rw_slice finished;
    if (b->count == 0)
        return;
    s->staged = rw_array_grow(s->staged, s->n_staged, &s->staged_cap, sizeof(*s->staged));
    struct rw_lg_lane *lane = lane_of(c, topic);
    const int rc = rw_builder_finish(b, &finished);
    rw_collect_fail(c, rc);
    if (!rc && lane) {
        struct rw_lg_spooled *batch = &s->staged[s->n_staged++];
        *batch = (struct rw_lg_spooled){lane, .header = b->header, .count = b->count};
        rw_buf_add(&batch->bytes, finished.p, finished.n);
        s->staged_bytes += finished.n;
    }
    rw_builder_reset(b, 0);
}

static void end_batches(struct rw_collector *c)
{
    for (int topic = 0; topic <= c->routing.topics.n; topic++)
        end_batch(c, topic);
}

void rw_collect_stage(struct rw_collector *c, int topic, const struct rw_record *record)
{
    struct rw_builder *b = &c->store.outlets[topic].builder;
    const struct rw_collect_rules *rules = topic ? &c->routing.routes.rules[topic - 1] : &c->rules;
    const size_t size = rw_builder_size(b) + record->value.n + record->headers.n + RECORD_OVERHEAD;
    if (size > BATCH_BYTES || size + size / 64 > (size_t)rules->batch_bytes_max)
        end_batch(c, topic);
    const int rc = rw_builder_copy(b, record);
    if (rc)
        rw_collect_fail(c, rc);
}

bool rw_collect_has_much_staged(const struct rw_collector *c)
{
    return c->store.staged_bytes >= STAGED_BYTES_MAX ||
           (int64_t)c->store.staged_bytes >= c->o.spool_bytes_max / 8;
}

bool rw_collect_has_room(struct rw_collector *c)
{
    if (!c->store.is_full && rw_collect_has_much_staged(c))
        rw_collect_commit(c);
    return !rw_collect_is_paused(c) && !c->failure;
}

/* ---- 1: the spool ---- */

int rw_collect_write_spool(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    bool is_dropped;
    end_batches(c);
    if (c->failure || s->n_staged == 0)
        return c->failure;
    const int rc = rw_lg_spool_write(s->spool, s->staged, s->n_staged, &is_dropped);
    if (rc)
        return rc;
    while (s->n_staged > 0)
        rw_buf_deinit(&s->staged[--s->n_staged].bytes);
    s->staged_bytes = 0;
    s->is_dirty = true;
    return RW_OK;
}

/* RW_E_IO also for a full disk: a failed sync is never tried again. */
static int sync_spool(struct rw_lg_spool *spool)
{
    for (unsigned i = 0; i < spool->n_lanes; i++) {
        struct rw_log *log = spool->lanes[i]->log;
        if (rw_log_durable(log) < rw_log_end(log) && rw_log_flush(log, NULL))
            return RW_E_IO;
    }
    return RW_OK;
}

/* ---- 2: the positions ---- */

static struct rw_str text_of(const struct rw_buf *b)
{
    return (struct rw_str){(const char *)b->p, (int32_t)b->n};
}

static struct rw_collect_head_routing routing_of(const struct rw_collector *c)
{
    const struct rw_lg_spool *spool = c->store.spool;
    struct rw_collect_head_routing r = {text_of(&c->routing.routes.text), c->store.spool_start,
                                        .n_rules = c->routing.topics.n};
    memcpy(r.rules, c->routing.routes.rules, sizeof(r.rules));
    for (unsigned i = 0; i < spool->n_lanes; i++)
        if (spool->lanes[i]->number == RW_COLLECT_ROUTED_LANE)
            r.lanes[r.n_lanes++] = (struct rw_collect_lane_end){rw_str(spool->lanes[i]->topic),
                                                                rw_log_end(spool->lanes[i]->log)};
    return r;
}

static void put_commit(struct rw_collector *c, bool is_whole, struct rw_buf *out)
{
    struct rw_collect_store *s = &c->store;
    struct rw_buf cursor = {0};
    rw_collect_machines_write(&c->journal.machines, &cursor);
    const struct rw_collect_head head = {rw_log_end(s->outlets[0].lane->log),
                                         c->rules,
                                         rw_str(c->o.topic),
                                         text_of(&cursor),
                                         text_of(&c->o.patterns),
                                         text_of(&c->lines.parts.cuts),
                                         routing_of(c)};
    const size_t begin = rw_collect_begin_commit(out, &head);
    rw_buf_deinit(&cursor);
    if (!is_whole && s->forgotten.n > 0)
        rw_buf_add(out, s->forgotten.p, s->forgotten.n);
    rw_buf_clear(&s->forgotten);
    for (size_t i = 0; i < c->n_trails; i++) {
        struct rw_collect_trail *t = c->trails[i];
        if (!t->log || t->role != RW_COLLECT_FOLLOWED || !(is_whole || t->is_dirty))
            continue;
        struct rw_collect_place place = t->at;
        place.pattern = t->log->pattern;
        place.path = rw_str(t->path);
        place.log = rw_str(t->log->path);
        place.label = rw_str(t->log->label);
        place.has_linked_by = !rw_str_eq(place.log, place.label);
        place.linked_by = t->log->linked_by;
        if (t->is_sought) /* the next process is to miss it by itself */
            place.lost_ms = 0;
        if (!t->at.lost_ms) { /* a later change has not been verified */
            place.file.size = t->read.size;
            place.file.changed_ns = t->read.changed_ns;
        }
        rw_collect_put_place(out, &place);
        t->is_dirty = false;
        t->is_stored = true;
    }
    rw_collect_end_commit(out, begin);
}

static int replace_positions(struct rw_collector *c, const struct rw_buf *commit)
{
    struct rw_collect_store *s = &c->store;
    struct rw_path path;
    rw_file_close(s->positions);
    s->positions = NULL;
    s->positions_bytes = 0;
    s->snapshot_bytes = commit->n;
    int rc = rw_path_join(&path, c->o.state, "positions", NULL);
    if (!rc)
        rc = rw_file_replace(rw_os_env(), path.s, commit->p, commit->n, true);
    return rc ? rc : rw_vfs_open(rw_os_env()->vfs, path.s, RW_OPEN_WRITE, &s->positions);
}

static int append_positions(struct rw_collect_store *s, const struct rw_buf *commit)
{
    const int rc = rw_file_write_at(s->positions, s->positions_bytes, commit->p, commit->n);
    return rc ? rc : s->positions->ops->sync_data(s->positions);
}

/* After a failure the file is written anew. */
static int write_positions(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    struct rw_buf commit = {0};
    const bool is_whole =
        s->positions_bytes == 0 ||
        s->positions_bytes > REWRITE_BYTES_MIN + REWRITE_FACTOR * s->snapshot_bytes;
    put_commit(c, is_whole, &commit);
    const int rc = is_whole ? replace_positions(c, &commit) : append_positions(s, &commit);
    s->positions_bytes = rc ? 0 : s->positions_bytes + commit.n;
    rw_buf_deinit(&commit);
    return rc;
}

/* ---- the commit ---- */

/* A spool that is only just keeping up is full again and again. */
static void tell_fullness(struct rw_collector *c, bool is_full)
{
    struct rw_collect_store *s = &c->store;
    if (is_full && !s->is_full)
        s->full_ms = c->now_ms;
    s->is_full = is_full;
    if (is_full && !s->has_told_full && c->now_ms - s->full_ms >= FULL_TOLD_AFTER_MS) {
        s->has_told_full = true;
        rw_collect_note(c, "the spool in %s, or its disk, is full: reading pauses", c->o.state);
    } else if (!is_full && s->has_told_full) {
        s->has_told_full = false;
        rw_collect_note(c, "the spool has free space again: reading resumes");
    }
}

void rw_collect_commit(struct rw_collector *c)
{
    struct rw_collect_store *s = &c->store;
    end_batches(c);
    s->committed_ms = c->now_ms;
    if (c->failure || (!s->is_dirty && s->n_staged == 0))
        return;
    int rc = rw_collect_write_spool(c);
    if (!rc)
        rc = sync_spool(s->spool);
    if (!rc)
        rc = write_positions(c);
    tell_fullness(c, rc == RW_E_FULL);
    if (rc) {
        rw_collect_fail(c, s->is_full ? RW_OK : rc);
        return;
    }
    s->is_dirty = false;
    rw_collect_fail(c, rw_collect_skip_routed_lines(c));
    for (unsigned i = 0; !c->failure && i < s->spool->n_lanes; i++)
        rw_lg_lane_release(s->spool->lanes[i]);
    if (s->shipper)
        rw_lg_shipper_wake(s->shipper);
}

int64_t rw_collect_waiting_lines(struct rw_collector *c)
{
    struct rw_lg_spool *spool = c->store.spool;
    int64_t n = 0;
    pthread_mutex_lock(&spool->lock);
    for (unsigned i = 0; i < spool->n_lanes; i++)
        n += spool->lanes[i]->ready - spool->lanes[i]->at.acked;
    pthread_mutex_unlock(&spool->lock);
    return n;
}
