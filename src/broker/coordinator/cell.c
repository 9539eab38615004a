/*
 * One cell. Whatever happens to it (an ask, a deadline, a finished sync or job) only schedules a
 * turn, and a turn does what is possible then: load, decide, append, release answers.
 *
 * The log may be at rest while the machine is active. It is opened for writes only, so heartbeats
 * and reads keep no files open. Writes go on while producers are refused for lack of disk space:
 * that is what lets consumers catch up. For a disk without any free block, the log has space
 * allocated ahead. When that cannot be renewed, it is left to changes of membership and to expiry.
 */
#include "base/backoff.h"
#include "broker/coordinator/cell_private.h"

#include "base/mem.h"
#include "broker/metadata/view.h"
#include "broker/partition/partitions_private.h"
#include "broker/route/visit.h"
#include "wire/error.h"

enum { READ_BYTES = 256 << 10, KEPT_BYTES = 16 << 10, RESERVE_BYTES = 64 << 10 };
enum { PATIENCE_US = 5000000, RELOAD_US = 500000, RELOAD_DAMAGED_US = 60000000 };
enum { REPORT_EVERY_MS = 60000 };

static void schedule_turn(struct rw_cell *c)
{
    if (!c->turn_due)
        rw_shard_send(c->shard, &c->turn);
    c->turn_due = true;
}

static struct rw_cell_ask *ask_of(struct rw_link *link)
{
    return RW_CONTAINER(link, struct rw_cell_ask, ask.link);
}

static void refuse_all(struct rw_link *asks, int16_t error)
{
    for (struct rw_link *it; (it = rw_list_pop(asks));)
        rw_cell_reply(ask_of(it), error);
}

static void skip_as_broken(struct rw_cell *c)
{
    RW_LIST_EACH_SAFE (it, next, &c->queue) {
        struct rw_cell_ask *a = ask_of(it);
        if (!a->skips_broken)
            continue;
        a->found_broken = true;
        rw_list_remove(it);
        rw_cell_reply(a, RW_KERR_COORDINATOR_NOT_AVAILABLE);
    }
}

/* Forgets the state, and with it everything that is not in the log. */
static void unload(struct rw_cell *c, int16_t error)
{
    if (c->state == RW_CELL_ACTIVE)
        rw_machine_deinit(&c->machine, &c->queue);
    c->state = RW_CELL_UNLOADED;
    refuse_all(&c->queue, error);
    rw_list_remove(&c->on_log.link);
    rw_list_remove(&c->on_commit.link);
    rw_timer_stop(c->shard->loop, &c->wakeup);
    rw_timer_stop(c->shard->loop, &c->patience);
    rw_timer_stop(c->shard->loop, &c->stall);
}

/* Another replica repairs damage, as a rule within moments; or the operator gives it up. */
static int64_t await_repair(struct rw_cell *c)
{
    struct rw_partition *p = rw_partition_find(c->shard, c->topic_id, c->index);
    if (!p)
        return RELOAD_DAMAGED_US;
    rw_tell_damage(p, c->machine.end);
    return rw_backoff_after(RELOAD_US, RELOAD_DAMAGED_US, c->reload_us);
}

static void reload_later(struct rw_cell *c, int code)
{
    if (code != RW_E_FULL || !c->full)
        rw_diag(c->shard->env->diag, rw_is_shortage(code) ? RW_WARN : RW_ERROR, "coordinator",
                "cannot read or write a coordinator's log; it will be loaded again",
                rw_kv_str("topic", c->topic), rw_kv_int("partition", c->index),
                rw_kv_int("offset", c->machine.end), rw_kv_code("error", code));
    c->full = code == RW_E_FULL;
    c->damaged = code == RW_E_CORRUPT;
    if (c->damaged)
        skip_as_broken(c);
    c->reload_us = c->damaged ? await_repair(c) : RELOAD_US;
    unload(c, RW_KERR_COORDINATOR_NOT_AVAILABLE);
    rw_timer_start_in(c->shard->loop, &c->wakeup, c->reload_us);
}

/* False: a turn follows when the log is open. */
static bool open_log(struct rw_cell *c, struct rw_partition *p)
{
    if (p->log && !rw_partition_is_recovering(p))
        return p->used = true;
    if (rw_list_empty(&c->on_log.link))
        rw_partition_wait_log(p, &c->on_log);
    return false;
}

/* False: a turn follows when more is. */
static bool is_all_committed(struct rw_cell *c, struct rw_partition *p)
{
    const bool all = rw_partition_has_reached(p, RW_MARK_COMMITTED, p->part.end);
    if (!all && rw_list_empty(&c->on_commit.link))
        rw_partition_wait_readable(p, &c->on_commit);
    return all;
}

static void set_clocks(struct rw_cell *c)
{
    const struct rw_times now = rw_clocks_now(c->shard);
    c->machine.wall_ms = now.agreed_ms;
    c->machine.doubt_ms = now.agreed_ms - now.passed_ms;
    c->machine.now_ms = rw_shard_now_us(c->shard) / 1000;
}

/* ---- load ---- */

/* Applies what the log has beyond the machine's end. */
static void replay_log(struct rw_cell *c, struct rw_log *log)
{
    struct rw_machine *m = &c->machine;
    struct rw_buf bytes = {0};
    const int64_t end = rw_log_end(log);
    while (m->code == RW_OK && m->end < end && !atomic_load(&c->retired)) {
        struct rw_log_range range;
        size_t n = 0;
        rw_machine_fail(m, rw_log_read(log, m->end, end, READ_BYTES, true, &range));
        if (m->code)
            break;
        int rc = rw_buf_reserve(&bytes, range.n) ? RW_OK : RW_E_NOMEM;
        if (range.n == 0) /* compaction left nothing behind this offset */
            m->end = end;
        else if (rc == RW_OK)
            rc = rw_file_read_at(range.file, range.at, bytes.p, range.n, &n);
        if (rc == RW_OK)
            rc = n == range.n ? rw_machine_replay(m, rw_slice(bytes.p, n)) : RW_E_CORRUPT;
        rw_log_range_release(&range);
        rw_machine_fail(m, rc);
    }
    rw_buf_deinit(&bytes);
}

static void activate(struct rw_cell *c)
{
    c->state = RW_CELL_ACTIVE;
    if (c->machine.code || atomic_load(&c->retired))
        return;
    c->machine.meta = &c->shard->view->meta;
    c->machine.ids_max = (size_t)rw_config_broker(c->shard->config)->coordinator_ids_max;
    set_clocks(c);
    if (c->kind->configure)
        c->kind->configure(&c->machine, c->shard->config);
    rw_machine_loaded(&c->machine);
}

static void load_on_worker(struct rw_partition_job *job)
{
    struct rw_cell *c = RW_CONTAINER(job, struct rw_cell, load);
    replay_log(c, job->partition->log);
}

static void load_finished(struct rw_partition_job *job)
{
    struct rw_cell *c = RW_CONTAINER(job, struct rw_cell, load);
    activate(c);
    schedule_turn(c);
}

/* An earlier leader may have acknowledged anything that the log has, also above the high watermark
 * that this replica has heard of. */
static void begin_load(struct rw_cell *c, struct rw_partition *p)
{
    struct rw_machine *m = &c->machine;
    const bool empty = !rw_partition_is_recovering(p) && p->part.start == p->part.end;
    if (c->wakeup.armed || (empty ? rw_list_empty(&c->queue) : !open_log(c, p)) ||
        !is_all_committed(c, p))
        return;
    rw_machine_fail(m, rw_machine_init(m, c->kind->machine, rw_rand_u64(c->shard->env->rand)));
    m->end = p->part.start;
    m->epoch = c->epoch;
    m->index = c->index;
    if (empty) {
        activate(c);
        return;
    }
    c->state = RW_CELL_LOADING;
    rw_partition_run(p, RW_JOB_READ, &c->load, load_on_worker, load_finished);
}

/* ---- decide and append ---- */

/* Between one and two times RESERVE_BYTES, so that the file system is rarely asked. */
static void renew_reserve(struct rw_cell *c, struct rw_partition *p)
{
    struct rw_log *log = p->log;
    const uint64_t ahead = 2 * RESERVE_BYTES - rw_log_bytes(log) % RESERVE_BYTES;
    const bool was_full = c->full;
    c->full = rw_log_reserve(log, ahead) == RW_E_FULL;
    if (c->full) /* another replica may have room */
        RW_TELL_LISTENERS(p, found_full);
    if (!c->full || was_full)
        return;
    rw_partitions_found_full(c->shard);
    rw_diag(c->shard->env->diag, RW_WARN, "coordinator",
            "the disk is full: commits are refused until there is space",
            rw_kv_str("topic", c->topic), rw_kv_int("partition", c->index));
}

static void append_batches(struct rw_cell *c, struct rw_partition *p)
{
    struct rw_machine *m = &c->machine;
    struct rw_batch b;
    rw_machine_seal(m);
    if (m->code || m->batches.n == 0 || !open_log(c, p))
        return;
    for (size_t at = 0; at < m->batches.n; at += rw_batch_size(&b)) {
        rw_machine_fail(m, rw_batch_decode(m->batches.p + at, m->batches.n - at, &b));
        if (m->code)
            break;
        struct rw_append append = {.bytes = m->batches.p + at,
                                   .n = rw_batch_size(&b),
                                   .args = {.built = &b, .internal = true, .now_ms = m->wall_ms}};
        rw_partition_append_now(p, c->epoch, &append);
        rw_machine_fail(m, append.code);
    }
    if (rw_log_end(p->log) != m->end) /* the machine has counted on other offsets */
        rw_machine_fail(m, RW_E_RANGE);
    if (m->code == RW_OK)
        renew_reserve(c, p);
    if (m->batches.cap > KEPT_BYTES)
        rw_buf_deinit(&m->batches);
    rw_buf_clear(&m->batches);
}

/* Followers ask all the time. When none does, this broker may be cut off, and it falls silent
 * before the controller would name another coordinator: its clients then go and look for that one.
 */
static bool may_be_deposed(const struct rw_cell *c, const struct rw_partition *p)
{
    if (rw_isr_size(&p->part.isr) == 1)
        return false;
    const struct rw_broker_config *config = rw_config_broker(c->shard->config);
    const int64_t heard_us =
        atomic_load_explicit(&c->shard->broker->store->followed_us, memory_order_relaxed);
    const int64_t silent_ms =
        (rw_shard_now_us(c->shard) - (heard_us > c->began_us ? heard_us : c->began_us)) / 1000;
    const int64_t session_ms = config->short_session_ms;
    return silent_ms > session_ms - 2 * config->heartbeat_ms && silent_ms > session_ms * 2 / 3 &&
           silent_ms > 3 * config->replica_fetch_wait_ms;
}

/* Only an unclean election can replace a leader that is the only candidate. */
static bool needs_barrier(const struct rw_partition *p, const struct rw_cell_ask *a)
{
    return a->write_barrier &&
           (p->part.awaits_others || rw_isr_least_end(&p->part.isr) != INT64_MAX);
}

static bool always_writes(const struct rw_partition *p, const struct rw_cell_ask *a)
{
    return a->needs_space || needs_barrier(p, a);
}

static int16_t admit_ask(struct rw_cell *c, struct rw_partition *p, struct rw_cell_ask *a)
{
    const bool writes = always_writes(p, a);
    /* Nobody hears of the outcome of an uncommitted ask: it reports a task, and is not repeated. */
    if ((!a->uncommitted && may_be_deposed(c, p)) ||
        ((writes || a->with_log) && rw_partition_too_few_in_sync(p)))
        return RW_KERR_COORDINATOR_NOT_AVAILABLE;
    if (c->full && writes)
        renew_reserve(c, p);
    if (c->full && writes)
        return RW_KERR_COORDINATOR_NOT_AVAILABLE;
    /* Any record serves that no follower can have yet, so all reads of a turn share one. */
    if (needs_barrier(p, a) && c->machine.end == p->part.end)
        a->write_barrier(&c->machine);
    if (!a->with_log)
        return RW_KERR_NONE;
    append_batches(c, p);
    if (c->machine.code)
        return RW_KERR_COORDINATOR_NOT_AVAILABLE;
    int16_t error = a->with_log(a, p);
    replay_log(c, p->log);
    return error;
}

static void decide_queue(struct rw_cell *c, struct rw_partition *p)
{
    while (c->machine.code == RW_OK && !rw_list_empty(&c->queue)) {
        struct rw_cell_ask *a = ask_of(c->queue.next);
        if ((a->with_log || (c->full && always_writes(p, a))) && !open_log(c, p))
            return;
        rw_list_remove(&a->ask.link);
        int16_t error = admit_ask(c, p, a);
        if (!error)
            rw_machine_ask(&c->machine, &a->ask);
        /* Decided all the same: a rebalance must advance while joins are hurried for memory. */
        if (a->unwanted && rw_ask_withdraw(&a->ask))
            error = RW_KERR_COORDINATOR_NOT_AVAILABLE;
        if (error || (a->uncommitted && !a->ask.slot && c->machine.code == RW_OK)) {
            rw_list_remove(&a->ask.link);
            rw_cell_reply(a, error);
        }
    }
}

/* ---- release ---- */

static void release_committed(struct rw_cell *c, struct rw_partition *p)
{
    struct rw_machine *m = &c->machine;
    const int64_t committed = rw_part_mark(&p->part, RW_MARK_COMMITTED);
    while (!rw_list_empty(&m->effects)) {
        struct rw_effect *e = RW_CONTAINER(m->effects.next, struct rw_effect, link);
        if (e->offset > committed)
            break;
        rw_list_remove(&e->link);
        c->kind->effect(c->shard, e);
    }
    while (!rw_list_empty(&m->answered) && ask_of(m->answered.next)->ask.offset <= committed) {
        rw_cell_reply(ask_of(rw_list_pop(&m->answered)), RW_KERR_NONE);
        rw_timer_stop(c->shard->loop, &c->stall);
    }
    /* The state stays: its records are in the log, and will be committed or end with the epoch. */
    if (!is_all_committed(c, p) && rw_partition_too_few_in_sync(p))
        refuse_all(&m->answered, RW_KERR_COORDINATOR_NOT_AVAILABLE);
    if (rw_list_empty(&m->answered))
        rw_timer_stop(c->shard->loop, &c->stall);
    else if (!c->stall.armed)
        rw_timer_start_in(c->shard->loop, &c->stall, RW_COMMIT_PATIENCE_MS * 1000L);
}

/* ---- a turn ---- */

/* Most answers have no room for words, so the log names the limit. */
static void report_id_limit(struct rw_cell *c)
{
    struct rw_machine *m = &c->machine;
    int64_t *quiet_until_ms = m->refused_id ? &c->quiet_until_ms : &c->forgets_quietly_until_ms;
    if ((m->refused_id || m->forgot_id) && m->now_ms >= *quiet_until_ms) {
        *quiet_until_ms = m->now_ms + REPORT_EVERY_MS;
        rw_diag(c->shard->env->diag, RW_WARN, "coordinator",
                m->refused_id ? "new groups or transactional ids are refused: "
                                "rollway.coordinator.ids.max is reached, and all are in use"
                              : "the groups or transactional ids that were used longest ago expire "
                                "early: rollway.coordinator.ids.max is reached",
                rw_kv_str("topic", c->topic), rw_kv_int("partition", c->index));
    }
    m->refused_id = m->forgot_id = false;
}

static void serve(struct rw_cell *c, struct rw_partition *p)
{
    struct rw_machine *m = &c->machine;
    set_clocks(c);
    decide_queue(c, p); /* first: a heartbeat that has arrived counts, however late this turn is */
    report_id_limit(c);
    rw_machine_tick(m);
    append_batches(c, p);
    if (m->code || rw_partition_error(p)) {
        reload_later(c, m->code ? m->code : RW_E_OFFLINE);
        return;
    }
    release_committed(c, p);
    int64_t next_ms = rw_machine_next_deadline(m);
    if (next_ms != INT64_MAX && (!c->wakeup.armed || next_ms * 1000 < c->wakeup.at_us))
        rw_timer_start_at(c->shard->loop, &c->wakeup, next_ms * 1000);
}

/* The replica can lose its role before the image says so: when the broker stops. */
static int16_t why_unfit(const struct rw_cell *c, const struct rw_partition *p)
{
    if (!p || p->part.offline)
        return RW_KERR_COORDINATOR_NOT_AVAILABLE;
    if (c->state == RW_CELL_UNLOADED && rw_partition_is_recovering(p))
        return RW_KERR_NONE;
    if (p->part.role != RW_PART_LEADER || p->part.leader_epoch != c->epoch)
        return RW_KERR_NOT_COORDINATOR;
    return RW_KERR_NONE;
}

static void take_turn(struct rw_shard *s, struct rw_msg *msg)
{
    struct rw_cell *c = RW_CONTAINER(msg, struct rw_cell, turn);
    struct rw_partition *p = rw_partition_find(s, c->topic_id, c->index);
    c->turn_due = false;
    if (c->state != RW_CELL_LOADING && atomic_load(&c->retired)) {
        unload(c, RW_KERR_NOT_COORDINATOR);
        rw_free(c);
        rw_cells_release(s);
        return;
    }
    if ((p && p->part.offline) || (c->damaged && c->state == RW_CELL_UNLOADED && c->wakeup.armed))
        skip_as_broken(c);
    if (c->state != RW_CELL_LOADING && why_unfit(c, p)) {
        unload(c, why_unfit(c, p));
        if (p && p->part.offline) /* its deadlines and open transactions must not wait for an ask */
            rw_timer_start_in(s->loop, &c->wakeup, RELOAD_US);
        return;
    }
    if (c->state == RW_CELL_UNLOADED)
        begin_load(c, p);
    if (c->state == RW_CELL_ACTIVE)
        serve(c, p);
    if (rw_list_empty(&c->queue) && (c->state != RW_CELL_ACTIVE || c->machine.batches.n == 0))
        rw_timer_stop(s->loop, &c->patience);
    else if (!c->patience.armed)
        rw_timer_start_in(s->loop, &c->patience, PATIENCE_US);
}

/* ---- events ---- */

static void log_opened(struct rw_waiter *w)
{
    schedule_turn(RW_CONTAINER(w, struct rw_cell, on_log));
}

static void commit_moved(struct rw_waiter *w)
{
    schedule_turn(RW_CONTAINER(w, struct rw_cell, on_commit));
}

static void wakeup_fired(struct rw_timer *t)
{
    struct rw_cell *c = RW_CONTAINER(t, struct rw_cell, wakeup);
    const struct rw_partition *p = rw_partition_find(c->shard, c->topic_id, c->index);
    if (c->damaged && c->state == RW_CELL_UNLOADED && p && p->damage.below > p->part.start)
        rw_timer_start_in(c->shard->loop, t, RELOAD_US); /* loading it would fail again */
    else
        schedule_turn(c);
}

static void patience_ended(struct rw_timer *t)
{
    struct rw_cell *c = RW_CONTAINER(t, struct rw_cell, patience);
    refuse_all(&c->queue, RW_KERR_COORDINATOR_LOAD_IN_PROGRESS);
    if (c->state == RW_CELL_ACTIVE && c->machine.batches.n > 0 && !c->turn_due)
        reload_later(c, RW_E_TIMEOUT);
}

/* Only followers are given up on: a slow disk of its own is no reason to look for another broker.
 */
static void commit_stalled(struct rw_timer *t)
{
    struct rw_cell *c = RW_CONTAINER(t, struct rw_cell, stall);
    const struct rw_partition *p = rw_partition_find(c->shard, c->topic_id, c->index);
    struct rw_link *answered = &c->machine.answered;
    if (p && !rw_list_empty(answered) &&
        rw_partition_has_reached(p, RW_MARK_DURABLE, ask_of(answered->next)->ask.offset))
        refuse_all(answered, RW_KERR_COORDINATOR_NOT_AVAILABLE);
    schedule_turn(c);
}

struct rw_cell *rw_cell_new(struct rw_shard *s, const struct rw_cell_kind *kind, const char *topic,
                            struct rw_uuid topic_id, int32_t index, int32_t epoch)
{
    struct rw_cell *c = rw_alloc(sizeof(*c));
    if (!c)
        return NULL;
    *c = (struct rw_cell){.shard = s,
                          .kind = kind,
                          .topic = topic,
                          .topic_id = topic_id,
                          .index = index,
                          .epoch = epoch,
                          .began_us = rw_shard_now_us(s),
                          .turn.run = take_turn,
                          .on_log.wake = log_opened,
                          .on_commit.wake = commit_moved,
                          .wakeup.fire = wakeup_fired,
                          .patience.fire = patience_ended,
                          .stall.fire = commit_stalled};
    rw_list_init(&c->queue);
    rw_list_init(&c->on_log.link);
    rw_list_init(&c->on_commit.link);
    rw_cells_hold(s);
    schedule_turn(c);
    return c;
}

void rw_cell_enqueue(struct rw_cell *c, struct rw_cell_ask *a)
{
    rw_list_push(&c->queue, &a->ask.link);
    schedule_turn(c);
}

void rw_cell_metadata_changed(struct rw_cell *c, const struct rw_meta_delta *delta)
{
    if (c->state != RW_CELL_ACTIVE || c->machine.code)
        return; /* loaded() will see the image as it is then */
    set_clocks(c);
    if (c->kind->configure)
        c->kind->configure(&c->machine, c->shard->config);
    rw_machine_metadata_changed(&c->machine, delta);
    schedule_turn(c);
}

void rw_cell_retire(struct rw_cell *c)
{
    atomic_store(&c->retired, true);
    schedule_turn(c);
}
