/*
 * See loads.h. A first look at a partition costs one block. A reader that comes back for the offset
 * at which a load ended is on a run: its window grows, and while it reads one window the next is
 * loaded.
 *
 *   asked for        loads
 *   0                block 0
 *   1                blocks 1-4, a window of 4 MiB
 *   1, now there     blocks 5-20, ahead
 *   5                blocks 21-52, ahead
 *
 * Nothing here points to a partition. Once a second each source looks for its own, and the cache
 * gives up what was deleted.
 */
#include "broker/cold/loads.h"

#include "base/backoff.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/cold/load.h"
#include "broker/cold/tier.h"
#include "config/memory.h"
#include "config/threads.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/troubles.h"

enum {
    RUNS = 4, /* of one partition: groups read at different places */
    FIRST_WINDOW_BYTES = 4 << 20,
    WINDOW_BYTES_MAX = 32 << 20,
    BLOCK_BYTES = 1 << 20,
    ACTIVE_MAX = 32, /* loads of a broker; each has a head in memory */
    ACTIVE_MIN = 4,  /* of a shard */
    UNPACKERS_MAX = 4,
    POLL_US = 5000, /* for room, which other shards and jobs free */
    REVIEW_US = 1000000,
    FIRST_PAUSE_US = 100000,
    PAUSE_MAX_US = 2000000,
    REPLACED_FAILURES = 5,
    SLOW_US = 5000000,
    FORGIVEN_US = 15000000, /* a trouble ends when no reader has met it for so long */
    UNUSED_US = 900000000   /* then the cache gives a partition's blocks up */
};

struct run {
    int64_t from, to; /* of its last load */
    uint64_t window;  /* 0: that was a first look */
    int64_t used_us;
};

/* A partition whose cold records were asked for. */
struct source {
    struct rw_cold_loads *all;
    struct rw_link link, tasks;
    struct rw_uuid topic_id;
    int32_t index;
    int failures;  /* in a row */
    int64_t start; /* the cache has nothing that lies below */
    int64_t asked_us;
    int64_t troubled_us;          /* 0: it has no trouble */
    struct rw_cold_name troubled; /* by this object */
    struct run runs[RUNS];
    bool has_hole; /* a reader waits for a row */
};

struct task {
    struct rw_cold_load load;
    struct source *source;
    struct rw_link of_source;
    struct rw_link link;   /* in `queued` or `active` */
    struct rw_timer pause; /* after a failure it stays, so that nobody tries again at once */
    int64_t began_us;
    bool is_of_run;
};

struct rw_cold_loads {
    struct rw_shard *shard;
    struct rw_map by_partition;
    struct rw_link sources, queued, active;
    struct rw_timer advance, review;
    struct rw_job sweep;
    int n_active, active_max;
    bool is_stopped, is_sweeping, needs_sweep;
};

static uint64_t hash_of(struct rw_uuid topic_id, int32_t index)
{
    return rw_hash_int(rw_hash(&topic_id, sizeof(topic_id)), index);
}

static struct rw_partition *partition_of(const struct source *s)
{
    return s->all->is_stopped ? NULL : rw_partition_find(s->all->shard, s->topic_id, s->index);
}

static int64_t now_of(const struct source *s)
{
    return rw_shard_now_us(s->all->shard);
}

/* They may ask again at once. */
static void wake_readers(const struct source *s)
{
    struct rw_partition *p = partition_of(s);
    if (p)
        rw_partition_wake_readers(p);
}

/* ---- troubles ---- */

static void begin_trouble(struct rw_partition *p, const struct task *t, const char *why)
{
    char name[RW_COLD_NAME_SIZE];
    rw_cold_name_format(&t->load.key.name, name);
    t->source->troubled = t->load.key.name;
    t->source->troubled_us = now_of(t->source);
    rw_partition_trouble_begin(p, RW_TROUBLE_COLD_UNREADABLE, "%s (the object %s)", why, name);
}

static void end_trouble(struct source *s)
{
    const struct rw_partition *p = partition_of(s);
    if (p && s->troubled_us)
        rw_partition_trouble_end(p, RW_TROUBLE_COLD_UNREADABLE);
    s->troubled_us = 0;
    s->failures = 0;
}

/* ---- tasks ---- */

static void free_task(struct task *t)
{
    rw_timer_stop(t->load.shard->loop, &t->pause);
    rw_list_remove(&t->link);
    rw_list_remove(&t->of_source);
    rw_free(t);
}

static void end_pause(struct rw_timer *timer)
{
    struct task *t = RW_CONTAINER(timer, struct task, pause);
    const struct source *s = t->source;
    free_task(t);
    wake_readers(s);
}

/* An object may be gone because the start has passed it meanwhile. */
static bool still_counts(const struct rw_partition *p, const struct rw_cold_load *l)
{
    const struct rw_cold_row *row = rw_cold_rows_find(p->rows, l->row.to - 1);
    return row && row->to > p->part.start && rw_cold_name_eq(&row->object.name, &l->key.name);
}

static void task_ended(struct task *t)
{
    struct source *s = t->source;
    const struct rw_cold_load *l = &t->load;
    struct rw_partition *p = partition_of(s);
    s->all->n_active--;
    rw_list_remove(&t->link);
    if (l->code == RW_OK && l->from != RW_COLD_HEAD && rw_cold_name_eq(&s->troubled, &l->key.name))
        end_trouble(s);
    if (l->code == RW_OK || l->code == RW_E_CANCELED || !p) {
        free_task(t);
        wake_readers(s);
        return;
    }
    rw_metric_add(l->shard->metrics, RW_METRIC_COLD_READ_ERRORS, 1);
    const bool counts = still_counts(p, l);
    /* The cluster that wrote a tail replaces it while a drill reads it; the row follows soon. */
    const bool is_replaced =
        l->code == RW_E_NOT_FOUND && l->key.name.is_tail && s->failures < REPLACED_FAILURES;
    if (counts && !is_replaced)
        begin_trouble(p, t, l->err.text);
    if (counts && l->cache_code == RW_E_FULL)
        RW_TELL_LISTENERS(p, found_full); /* another replica can serve the readers */
    if (counts && l->cache_code == RW_E_IO)
        RW_TELL_LISTENERS(p, cache_failed);
    t->pause.fire = end_pause;
    rw_timer_start_in(l->shard->loop, &t->pause,
                      rw_backoff(FIRST_PAUSE_US, PAUSE_MAX_US, s->failures++));
    if (counts && l->code == RW_E_NOT_FOUND)
        rw_tier_object_missing(p, &l->key.name);
}

/* The one that ends at `offset`, else the one that was used longest ago. */
static struct run *run_for(struct source *s, int64_t offset)
{
    struct run *found = s->runs;
    for (struct run *r = s->runs; r < s->runs + RUNS; r++) {
        if (r->used_us && r->to == offset)
            return r;
        found = r->used_us < found->used_us ? r : found;
    }
    return found;
}

static void advance_task(struct task *t)
{
    struct rw_cold_load *l = &t->load;
    const int64_t from = l->from, to = l->to;
    rw_cold_load_advance(l);
    const bool has_chosen = l->to != to;
    if (has_chosen && t->is_of_run)
        *run_for(t->source, from) =
            (struct run){l->from, rw_min(l->to, l->below), l->window, now_of(t->source)};
    if (l->stage == RW_LOAD_ENDED)
        task_ended(t);
    else if (has_chosen)
        wake_readers(t->source); /* some may need other blocks of the object */
}

static void advance_soon(struct rw_cold_loads *all, int64_t in_us)
{
    if (!all->is_stopped && (!all->advance.armed || in_us == 0))
        rw_timer_start_in(all->shard->loop, &all->advance, in_us);
}

/* Room goes to the loads in their order, so that a large block gets its turn. */
static void advance_all(struct rw_timer *timer)
{
    struct rw_cold_loads *all = RW_CONTAINER(timer, struct rw_cold_loads, advance);
    for (; all->n_active < all->active_max && !rw_list_empty(&all->queued); all->n_active++)
        rw_list_push(&all->active, rw_list_pop(&all->queued));
    bool lacks_room = false, waits = !rw_list_empty(&all->queued);
    RW_LIST_EACH_SAFE (it, next, &all->active) {
        struct task *t = RW_CONTAINER(it, struct task, link);
        const int n_before = all->n_active;
        if (t->load.stage == RW_LOAD_QUEUED)
            t->began_us = rw_shard_now_us(all->shard);
        /* One that has memory already must go on, for the others may be waiting for that. */
        if (!lacks_room || t->load.stage != RW_LOAD_ROOM || t->load.reserved.memory)
            advance_task(t);
        if (all->n_active < n_before)
            continue; /* it has ended */
        lacks_room |= t->load.stage == RW_LOAD_ROOM;
        waits |= rw_cold_load_waits(&t->load);
    }
    if (waits)
        advance_soon(all, POLL_US);
}

static void task_moved(struct rw_cold_load *l)
{
    struct task *t = RW_CONTAINER(l, struct task, load);
    if (l->stage != RW_LOAD_UNPACKING)
        advance_soon(t->source->all, 0);
    if (l->stage == RW_LOAD_ENDED)
        task_ended(t);
    else if (l->stage == RW_LOAD_UNPACKING)
        wake_readers(t->source);
}

/* ---- what readers ask for ---- */

static struct rw_cold_key key_of(const struct source *s, const struct rw_cold_row *row)
{
    return (struct rw_cold_key){row->object.name, s->topic_id, s->index};
}

/* The task that brings this offset, may yet choose to, or has just failed to. */
static struct task *task_for(const struct source *s, const struct rw_cold_row *row, int64_t offset)
{
    RW_LIST_EACH (it, &s->tasks) {
        struct task *t = RW_CONTAINER(it, struct task, of_source);
        const struct rw_cold_load *l = &t->load;
        if (rw_cold_name_eq(&l->key.name, &row->object.name) &&
            (l->to == 0 || (l->kept_to <= offset && offset < l->to)))
            return t;
    }
    return NULL;
}

/* No block that another load brings already. */
static int64_t limit_of(const struct source *s, int64_t from, int64_t below)
{
    RW_LIST_EACH (it, &s->tasks) {
        const struct rw_cold_load *l = &RW_CONTAINER(it, struct task, of_source)->load;
        if (l->to && l->from > from)
            below = rw_min(below, l->from);
    }
    return below;
}

/* NULL: no memory; the reader asks again. */
static struct task *add_task(struct source *s, const struct rw_partition *p,
                             const struct rw_cold_row *row, int64_t from, bool is_of_run)
{
    struct task *t = rw_alloc(sizeof(*t));
    if (!t)
        return NULL;
    const struct run *r = run_for(s, from);
    const bool continues = is_of_run && r->used_us && r->to == from;
    const int64_t window =
        rw_min(rw_max(4 * (int64_t)r->window, FIRST_WINDOW_BYTES), WINDOW_BYTES_MAX);
    *t = (struct task){.load = {.shard = p->shard,
                                .key = key_of(s, row),
                                .row = *row,
                                .from = from,
                                .below = limit_of(s, from, rw_min(row->to, p->part.local_start)),
                                .window = continues ? (uint64_t)window : 0,
                                .wanted = -1,
                                .moved = task_moved},
                       .source = s,
                       .is_of_run = is_of_run};
    rw_list_push(&s->tasks, &t->of_source);
    rw_list_push(&s->all->queued, &t->link);
    advance_soon(s->all, 0);
    return t;
}

/* The next window waits until the last one is in the cache: it can then have all of its memory. */
static bool is_loading(const struct source *s, const struct run *r)
{
    RW_LIST_EACH (it, &s->tasks) {
        const struct rw_cold_load *l = &RW_CONTAINER(it, struct task, of_source)->load;
        if (l->to && l->from == r->from)
            return true;
    }
    return false;
}

static void read_ahead(struct source *s, const struct rw_partition *p, int64_t offset)
{
    struct rw_cold_cache *cache = p->shard->broker->cold_cache;
    struct run *r = s->runs;
    while (r < s->runs + RUNS && !(r->window && r->from <= offset && offset < r->to))
        r++;
    const struct rw_cold_row *row =
        r < s->runs + RUNS && rw_cold_has(p, r->to) ? rw_cold_rows_find(p->rows, r->to) : NULL;
    if (!row || is_loading(s, r) || task_for(s, row, r->to))
        return;
    const struct rw_cold_key key = key_of(s, row);
    const int64_t cached_to = rw_cold_cache_find(cache, &key, r->to, false);
    if (cached_to > r->to)
        *r = (struct run){r->to, rw_min(cached_to, row->to), r->window, now_of(s)};
    else if ((int64_t)rw_cold_cache_share(cache).disk >=
             rw_min((int64_t)row->object.log_bytes, BLOCK_BYTES) / 2)
        (void)add_task(s, p, row, r->to, true);
}

static bool is_source_of(const void *item, const void *key)
{
    const struct source *s = item;
    const struct rw_partition *p = key;
    return s->index == p->index && rw_uuid_eq(s->topic_id, p->topic_id);
}

/* NULL: nothing can be loaded now. */
static struct source *source_of(const struct rw_partition *p)
{
    struct rw_cold_loads *all = p->shard->cold_loads;
    if (!all || all->is_stopped)
        return NULL;
    const uint64_t hash = hash_of(p->topic_id, p->index);
    struct source *s = rw_map_get(&all->by_partition, hash, is_source_of, p);
    if (!s) {
        if (!(s = rw_alloc(sizeof(*s))) || rw_map_put(&all->by_partition, hash, s)) {
            rw_free(s);
            return NULL;
        }
        *s = (struct source){all, .topic_id = p->topic_id, .index = p->index,
                             .start = p->part.start};
        rw_list_init(&s->tasks);
        rw_list_push(&all->sources, &s->link);
        if (!all->review.armed)
            rw_timer_start_in(p->shard->loop, &all->review, REVIEW_US);
    }
    s->asked_us = now_of(s);
    return s;
}

/* what: `offset` itself, or RW_COLD_HEAD. Returns as rw_cold_cache_find(). */
static int64_t ask_cache(struct rw_partition *p, int64_t offset, int64_t what, bool goes_on)
{
    struct source *s = source_of(p);
    const struct rw_cold_row *row = rw_cold_rows_find(p->rows, offset);
    if (s && !row)
        s->has_hole = true;
    if (!s || !row)
        return what;
    const struct rw_cold_key key = key_of(s, row);
    const int64_t to = rw_cold_cache_find(p->shard->broker->cold_cache, &key, what, true);
    if (to > what) {
        if (goes_on)
            read_ahead(s, p, offset);
        return rw_min(to, row->to);
    }
    struct task *t = task_for(s, row, what);
    t = t ? t : add_task(s, p, row, what, goes_on);
    if (t && (t->load.to || t->load.from == what))
        t->load.wanted = offset;
    return what;
}

int64_t rw_cold_ask(struct rw_partition *p, int64_t offset, bool goes_on)
{
    return ask_cache(p, offset, offset, goes_on);
}

bool rw_cold_ask_head(struct rw_partition *p, int64_t offset)
{
    return ask_cache(p, offset, RW_COLD_HEAD, false) > RW_COLD_HEAD;
}

/* ---- once a second ---- */

static void sweep(struct rw_job *job)
{
    rw_cold_cache_sweep(RW_CONTAINER(job, struct rw_cold_loads, sweep)->shard->broker->cold_cache);
}

static void swept(struct rw_job *job)
{
    struct rw_cold_loads *all = RW_CONTAINER(job, struct rw_cold_loads, sweep);
    all->is_sweeping = false;
    rw_shard_release(all->shard);
}

static void forget_below(struct source *s, int64_t offset)
{
    rw_cold_cache_forget(s->all->shard->broker->cold_cache, s->topic_id, s->index, offset);
    s->start = offset;
    s->all->needs_sweep = true;
}

static void free_source(struct source *s)
{
    rw_map_remove(&s->all->by_partition, hash_of(s->topic_id, s->index), s);
    rw_list_remove(&s->link);
    rw_free(s);
}

static void review_source(struct source *s)
{
    struct rw_partition *p = partition_of(s);
    if ((!p || now_of(s) - s->asked_us > UNUSED_US) && rw_list_empty(&s->tasks)) {
        forget_below(s, INT64_MAX);
        free_source(s);
        return;
    }
    if (!p)
        return;
    if (p->part.start > s->start)
        forget_below(s, p->part.start);
    RW_LIST_EACH (it, &s->tasks) {
        const struct task *t = RW_CONTAINER(it, struct task, of_source);
        if (t->load.is_getting && now_of(s) - t->began_us > SLOW_US)
            begin_trouble(p, t, "the store has not answered for seconds");
    }
    if (s->troubled_us && now_of(s) - s->troubled_us > FORGIVEN_US)
        end_trouble(s);
    if (s->has_hole) {
        s->has_hole = false;
        rw_partition_wake_readers(p);
    }
}

static void review(struct rw_timer *timer)
{
    struct rw_cold_loads *all = RW_CONTAINER(timer, struct rw_cold_loads, review);
    struct rw_shard *shard = all->shard;
    RW_LIST_EACH_SAFE (it, next, &all->sources)
        review_source(RW_CONTAINER(it, struct source, link));
    if (rw_partitions_throttle_ms(shard) > 0 || rw_partitions_disk_full(shard)) {
        rw_cold_cache_squeeze(shard->broker->cold_cache);
        all->needs_sweep = true;
    }
    if (all->needs_sweep && !all->is_sweeping) {
        all->needs_sweep = false;
        all->is_sweeping = true;
        rw_shard_hold(shard);
        rw_shard_submit(shard, RW_JOB_BACKGROUND, &all->sweep);
    }
    if (!rw_list_empty(&all->sources) || all->needs_sweep)
        rw_timer_start_in(shard->loop, &all->review, REVIEW_US);
}

/* ---- open, stop, close ---- */

int rw_cold_loads_open(struct rw_broker *b)
{
    const struct rw_broker_config *c = rw_config_broker(b->config);
    if (!b->bucket)
        return RW_OK;
    /* Half of the workers that compress are always left to producers. */
    const int unpackers =
        (int)rw_min(rw_max(rw_config_threads(b->config, RW_THREADS_COMPUTE) / 2, 1), UNPACKERS_MAX);
    b->cold_cache = rw_cold_cache_new(
        b->env, c->log_dirs, (uint64_t)c->cold.cache_bytes,
        (uint64_t)rw_config_memory_share(b->config, RW_MEMORY_COLD_READS), unpackers);
    for (int i = 0; b->cold_cache && i < b->n_owners; i++) {
        struct rw_cold_loads *all = b->shards[i]->cold_loads = rw_alloc(sizeof(*all));
        if (!all)
            return RW_E_NOMEM;
        *all =
            (struct rw_cold_loads){.shard = b->shards[i],
                                   .advance.fire = advance_all,
                                   .review.fire = review,
                                   .sweep = {.work = sweep, .done = swept},
                                   .active_max = (int)rw_max(ACTIVE_MAX / b->n_owners, ACTIVE_MIN)};
        rw_list_init(&all->sources);
        rw_list_init(&all->queued);
        rw_list_init(&all->active);
    }
    return b->cold_cache ? RW_OK : RW_E_NOMEM;
}

void rw_cold_loads_stop(struct rw_shard *shard)
{
    struct rw_cold_loads *all = shard->cold_loads;
    if (!all)
        return;
    all->is_stopped = true;
    rw_timer_stop(shard->loop, &all->advance);
    rw_timer_stop(shard->loop, &all->review);
    RW_LIST_EACH (source, &all->sources)
        RW_LIST_EACH_SAFE (it, next, &RW_CONTAINER(source, struct source, link)->tasks) {
            struct task *t = RW_CONTAINER(it, struct task, of_source);
            rw_cold_load_cancel(&t->load);
            if (t->load.stage == RW_LOAD_ENDED)
                free_task(t);
        }
}

void rw_cold_loads_close(struct rw_broker *b)
{
    for (int i = 0; i < b->n_owners && b->shards[i]->cold_loads; i++) {
        struct rw_cold_loads *all = b->shards[i]->cold_loads;
        RW_LIST_EACH_SAFE (it, next, &all->sources)
            free_source(RW_CONTAINER(it, struct source, link));
        rw_map_deinit(&all->by_partition);
        rw_free(all);
        b->shards[i]->cold_loads = NULL;
    }
    rw_cold_cache_free(b->cold_cache);
    b->cold_cache = NULL;
}

void rw_cold_loads_measure(struct rw_shard *shard, struct rw_metrics *sum)
{
    struct rw_bucket_counts counts;
    if (!shard->cold_loads || shard->index != 0)
        return;
    rw_bucket_count(shard->broker->bucket, &counts);
    uint64_t failures = 0;
    for (enum rw_bucket_verb verb = 0; verb < RW_BUCKET_VERBS; verb++) {
        rw_metric_set(sum, RW_METRIC_COLD_PUTS + verb, (int64_t)counts.requests[verb]);
        failures += counts.failures[verb];
    }
    rw_metric_set(sum, RW_METRIC_COLD_FAILED_REQUESTS, (int64_t)failures);
    rw_metric_set(sum, RW_METRIC_COLD_UPLOADED_BYTES, (int64_t)counts.bytes_put);
    rw_metric_set(sum, RW_METRIC_COLD_DOWNLOADED_BYTES, (int64_t)counts.bytes_got);
    rw_metric_set(sum, RW_METRIC_USED_BY_COLD_READS,
                  (int64_t)rw_cold_cache_memory(shard->broker->cold_cache));
    rw_metric_set(sum, RW_METRIC_COLD_CACHE_BYTES,
                  (int64_t)rw_cold_cache_bytes(shard->broker->cold_cache));
}
