/*
 * The checkpoint files of the data directory: recovery points and log start offsets every minute,
 * high watermarks every five seconds. A message walks through the shards and collects the numbers,
 * a job writes the file, then the timer starts anew; so there is one writer at a time.
 * DeleteRecords asks for a round of its own and waits for it: what was deleted must not come back
 * after a crash.
 *
 * With the recovery points go the summaries of the logs (summaries.h). A file is written only when
 * a partition has moved since.
 *
 * A recovery point is the durable offset (rw_log_recovery_point() has the exception): nothing below
 * it needs to be scanned after a crash.
 */
#include "base/bytes.h"
#include "base/mem.h"
#include "base/order.h"
#include "broker/partition/cold.h"
#include "broker/partition/partitions_private.h"

enum { SUMMARIES = 1 << RW_CHECKPOINTS }; /* among what is wanted: without the recovery points */

struct rw_checkpointer {
    struct rw_shard *home;
    struct rw_timer timer;
    uint64_t written; /* see sum_up_written() */
    struct rw_msg tour;
    struct rw_job job;
    int at;
    int64_t due_us[RW_CHECKPOINTS]; /* per file */
    int64_t period_us[RW_CHECKPOINTS];
    unsigned wanted;     /* bits of the files that this round writes */
    uint64_t generation; /* of the directory, when the round began */
    bool busy;
    int code; /* of the last round's job */
    struct rw_checkpoint_set set;
    struct rw_link waiting; /* struct rw_checkpoint_wait, for the next round */
    struct rw_link served;  /* and for this one */
    void (*stopped)(struct rw_shard *s);
};

/* ---- a set of numbers ---- */

static bool grow(struct rw_checkpoint_set *set)
{
    size_t cap = set->cap ? set->cap * 2 : 64;
    for (int i = 0; i < RW_CHECKPOINTS; i++) {
        struct rw_checkpoint_entry *grown = rw_realloc_array(set->entries[i], cap, sizeof(*grown));
        if (!grown)
            return false;
        set->entries[i] = grown;
    }
    set->cap = cap;
    return true;
}

static void add_offsets(struct rw_checkpoint_set *set, const char *topic, int32_t partition,
                        const int64_t offsets[RW_CHECKPOINTS])
{
    const char *name = rw_arena_str(&set->arena, topic).p;
    if (!name || (set->n == set->cap && !grow(set))) {
        set->failed = true;
        return;
    }
    for (int i = 0; i < RW_CHECKPOINTS; i++)
        set->entries[i][set->n] = (struct rw_checkpoint_entry){name, partition, offsets[i]};
    set->n++;
}

void rw_checkpoint_add_summary(struct rw_checkpoint_set *set, const struct rw_summary_entry *entry)
{
    struct rw_summary_entry *grown =
        rw_array_grow(set->summaries, set->summaries_n, &set->summaries_cap, sizeof(*grown));
    if (!grown) {
        set->failed = true;
        return;
    }
    set->summaries = grown;
    grown[set->summaries_n++] = *entry;
}

void rw_checkpoint_offsets(const struct rw_partition *p, int64_t ret_offsets[RW_CHECKPOINTS])
{
    const bool is_open = p->log != NULL, is_known = p->part.recovered;
    int64_t point = is_open ? rw_log_recovery_point(p->log) : p->found.recovery_point;
    if (is_open && point > p->part.durable)
        point = p->part.durable;
    ret_offsets[RW_CHECKPOINT_RECOVERY_POINT] = point;
    ret_offsets[RW_CHECKPOINT_LOG_START] =
        rw_isr_limit_start(&p->part.isr, is_open ? p->part.start : p->found.start);
    ret_offsets[RW_CHECKPOINT_HIGH_WATERMARK] =
        is_open || is_known ? rw_part_checkpoint(&p->part) : p->found.high_watermark;
    for (int i = 0; i < RW_CHECKPOINTS; i++)
        if (ret_offsets[i] < 0) /* there was none */
            ret_offsets[i] = 0;
}

void rw_checkpoint_add(struct rw_checkpoint_set *set, const struct rw_partition *p)
{
    int64_t offsets[RW_CHECKPOINTS];
    struct rw_summary_entry entry = {.topic_id = p->topic_id, .partition = p->index};
    /* The next start must miss the directory too. */
    if (!p->files.exist && (p->part.had > 0 || p->part.was_short)) {
        const int64_t had = rw_max(p->part.had, 0);
        add_offsets(set, p->topic, p->index,
                    (int64_t[RW_CHECKPOINTS]){[RW_CHECKPOINT_HIGH_WATERMARK] = had});
        rw_log_summary_init(&entry.summary);
        entry.summary.end = rw_max(had, 1);
        rw_checkpoint_add_summary(set, &entry);
    }
    if (!p->files.exist)
        return;
    rw_checkpoint_offsets(p, offsets);
    add_offsets(set, p->topic, p->index, offsets);
    /* Only a recovery reads the rows. */
    const bool has_rows =
        p->cold.is_kept || rw_partition_has_cold(p) || p->cold.work.reads_file || p->cold.work.seed;
    if (p->found.is_traced && !has_rows) { /* else a job may be writing the traces */
        entry.summary = p->summary;
    } else { /* says only that there are records, should the directory be missing */
        rw_log_summary_init(&entry.summary);
        entry.summary.start = offsets[RW_CHECKPOINT_LOG_START];
        entry.summary.end = offsets[RW_CHECKPOINT_RECOVERY_POINT];
        if (entry.summary.end < p->summary.end)
            entry.summary.end = p->summary.end;
    }
    rw_checkpoint_add_summary(set, &entry);
}

void rw_checkpoint_add_all(struct rw_checkpoint_set *set, const struct rw_checkpoint_set *from)
{
    set->failed |= from->failed;
    for (size_t i = 0; i < from->n; i++) {
        int64_t offsets[RW_CHECKPOINTS];
        for (int k = 0; k < RW_CHECKPOINTS; k++)
            offsets[k] = from->entries[k][i].offset;
        add_offsets(set, from->entries[0][i].topic, from->entries[0][i].partition, offsets);
    }
    for (size_t i = 0; i < from->summaries_n; i++)
        rw_checkpoint_add_summary(set, &from->summaries[i]);
}

void rw_checkpoint_set_deinit(struct rw_checkpoint_set *set)
{
    for (int i = 0; i < RW_CHECKPOINTS; i++)
        rw_free(set->entries[i]);
    rw_free(set->summaries);
    rw_arena_deinit(&set->arena);
    *set = (struct rw_checkpoint_set){0};
}

int rw_checkpoint_write(struct rw_broker *b, const struct rw_checkpoint_set *set, unsigned wanted,
                        uint64_t generation)
{
    struct rw_store *store = b->store;
    int first = RW_OK;
    for (int i = 0; i < RW_CHECKPOINTS; i++) {
        if (!(wanted & 1u << i))
            continue;
        int rc = rw_log_dir_write_collected(store->dir, (enum rw_checkpoint)i, set->entries[i],
                                            set->n, generation);
        if (rc && rc != RW_E_AGAIN) /* an older checkpoint only means a longer scan after a crash */
            rw_diag(b->env->diag, RW_WARN, "checkpoint", "could not write a checkpoint",
                    rw_kv_str("file", rw_checkpoint_name((enum rw_checkpoint)i)),
                    rw_kv_code("error", rc));
        first = first ? first : rc;
    }
    if (!(wanted & (SUMMARIES | 1u << RW_CHECKPOINT_RECOVERY_POINT)))
        return first;
    int rc =
        rw_summaries_write(b->env, rw_log_dir_path(store->dir), set->summaries, set->summaries_n);
    if (rc) /* the next start opens more logs than it needs */
        rw_diag(b->env->diag, RW_WARN, "checkpoint", "could not write the summaries of logs",
                rw_kv_code("error", rc));
    return first ? first : rc;
}

/* ---- rounds ---- */

static void checkpoint_arm_timer(struct rw_checkpointer *c);
static void start_round(struct rw_checkpointer *c);

static void write_work(struct rw_job *job)
{
    struct rw_checkpointer *c = RW_CONTAINER(job, struct rw_checkpointer, job);
    c->code = rw_checkpoint_write(c->home->broker, &c->set, c->wanted, c->generation);
}

static void checkpointer_free(struct rw_checkpointer *c)
{
    struct rw_store *store = c->home->broker->store;
    rw_checkpoint_set_deinit(&c->set);
    store->checkpointer = NULL;
    rw_free(c);
}

static void answer_back(struct rw_shard *self, struct rw_msg *m)
{
    (void)self;
    struct rw_checkpoint_wait *w = RW_CONTAINER(m, struct rw_checkpoint_wait, msg);
    w->done(w);
}

static void checkpoint_answer_waiter(struct rw_checkpoint_wait *w, int code)
{
    w->code = code;
    w->msg.run = answer_back;
    rw_shard_send(w->origin, &w->msg);
}

static void answer_all(struct rw_link *list, int code)
{
    while (!rw_list_empty(list))
        checkpoint_answer_waiter(RW_CONTAINER(rw_list_pop(list), struct rw_checkpoint_wait, link),
                                 code);
}

static void round_end(struct rw_checkpointer *c)
{
    struct rw_store *store = c->home->broker->store;
    c->busy = false;
    if (c->code)
        atomic_fetch_or(&store->unsaved, c->wanted);
    /* Outdated by a partition that was made meanwhile: once more. */
    while (c->code == RW_E_AGAIN && !rw_list_empty(&c->served))
        rw_list_push(&c->waiting, rw_list_pop(&c->served));
    answer_all(&c->served, c->code);
    if (!c->stopped && !rw_list_empty(&c->waiting)) {
        c->wanted = 0;
        start_round(c);
        return;
    }
    if (!c->stopped) {
        checkpoint_arm_timer(c);
        return;
    }
    answer_all(&c->waiting, RW_E_CLOSED);
    struct rw_shard *home = c->home;
    void (*stopped)(struct rw_shard *) = c->stopped;
    checkpointer_free(c);
    stopped(home);
}

static void write_done(struct rw_job *job)
{
    round_end(RW_CONTAINER(job, struct rw_checkpointer, job));
}

/* Changes when a log gets its first records. */
static uint64_t sum_up_written(const struct rw_checkpoint_set *set)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < set->summaries_n; i++)
        if (set->summaries[i].summary.end > 0)
            sum +=
                rw_load_be64(set->summaries[i].topic_id.b) + (uint64_t)set->summaries[i].partition;
    return sum;
}

static void tour_end(struct rw_shard *self, struct rw_msg *m)
{
    struct rw_checkpointer *c = RW_CONTAINER(m, struct rw_checkpointer, tour);
    if (c->set.failed) {
        c->code = RW_E_NOMEM;
        round_end(c);
        return;
    }
    /* Only a summary tells that a directory is missing, so a new log does not wait for its minute.
     */
    const uint64_t written = sum_up_written(&c->set);
    if (written != c->written)
        c->wanted |= SUMMARIES;
    c->written = written;
    c->job = (struct rw_job){.work = write_work, .done = write_done};
    rw_shard_submit(self, RW_JOB_BACKGROUND, &c->job);
}

static void tour_visit(struct rw_shard *self, struct rw_msg *m)
{
    struct rw_checkpointer *c = RW_CONTAINER(m, struct rw_checkpointer, tour);
    struct rw_broker *b = self->broker;
    struct rw_partition *p;
    size_t at = 0;
    if (!self->partitions || rw_partitions_stopping(self))
        c->set.failed = true;
    while (!c->set.failed && (p = rw_partitions_each(self, &at)))
        rw_checkpoint_add(&c->set, p);
    if (!c->set.failed)
        rw_trash_add_to_checkpoint(self, &c->set);
    bool last = ++c->at == b->n_shards;
    c->tour.run = last ? tour_end : tour_visit;
    rw_shard_send(b->shards[last ? 0 : c->at], &c->tour);
}

static void start_round(struct rw_checkpointer *c)
{
    struct rw_store *store = c->home->broker->store;
    rw_arena_reset(&c->set.arena);
    c->set.n = c->set.summaries_n = 0;
    c->set.failed = false;
    c->generation = rw_log_dir_generation(store->dir);
    c->busy = true;
    c->code = RW_OK;
    while (!rw_list_empty(&c->waiting)) {
        c->wanted |= RW_CONTAINER(c->waiting.next, struct rw_checkpoint_wait, link)->files;
        rw_list_push(&c->served, rw_list_pop(&c->waiting));
    }
    /* Before the first shard is asked: what moves from now on is for the next round. */
    atomic_fetch_and(&store->unsaved, ~c->wanted);
    c->at = 0;
    c->tour.run = tour_visit;
    rw_shard_send(c->home, &c->tour);
}

static void checkpoint_timer_fired(struct rw_timer *t)
{
    struct rw_checkpointer *c = RW_CONTAINER(t, struct rw_checkpointer, timer);
    const struct rw_store *store = c->home->broker->store;
    int64_t now = rw_shard_now_us(c->home);
    c->wanted = 0;
    for (int i = 0; i < RW_CHECKPOINTS; i++)
        if (c->due_us[i] <= now) {
            c->wanted |= 1u << i;
            c->due_us[i] = now + c->period_us[i];
        }
    c->wanted &= atomic_load(&store->unsaved);
    if (c->wanted)
        start_round(c);
    else
        checkpoint_arm_timer(c);
}

static void checkpoint_arm_timer(struct rw_checkpointer *c)
{
    int64_t first = c->due_us[0];
    for (int i = 1; i < RW_CHECKPOINTS; i++)
        first = c->due_us[i] < first ? c->due_us[i] : first;
    rw_timer_start_at(c->home->loop, &c->timer, first);
}

static int64_t period_us(int64_t ms)
{
    return ms > INT64_MAX / 4000 ? INT64_MAX / 4 : ms * 1000;
}

int rw_checkpointer_start(struct rw_shard *s)
{
    const struct rw_broker_config *b = rw_config_broker(s->broker->config);
    struct rw_store *store = s->broker->store;
    struct rw_checkpointer *c = rw_zalloc(sizeof(*c));
    if (!c)
        return RW_E_NOMEM;
    c->home = s;
    c->timer.fire = checkpoint_timer_fired;
    rw_list_init(&c->waiting);
    rw_list_init(&c->served);
    rw_arena_init(&c->set.arena, 0);
    c->period_us[RW_CHECKPOINT_RECOVERY_POINT] = period_us(b->recovery_checkpoint_ms);
    c->period_us[RW_CHECKPOINT_LOG_START] = period_us(b->start_checkpoint_ms);
    c->period_us[RW_CHECKPOINT_HIGH_WATERMARK] = period_us(b->hw_checkpoint_ms);
    for (int i = 0; i < RW_CHECKPOINTS; i++)
        c->due_us[i] = rw_shard_now_us(s) + c->period_us[i];
    store->checkpointer = c;
    checkpoint_arm_timer(c);
    return RW_OK;
}

void rw_checkpointer_stop(struct rw_shard *s, void (*stopped)(struct rw_shard *s))
{
    struct rw_store *store = s->broker->store;
    struct rw_checkpointer *c = store ? store->checkpointer : NULL;
    if (!c) {
        stopped(s);
        return;
    }
    rw_timer_stop(s->loop, &c->timer);
    c->stopped = stopped;
    if (!c->busy)
        round_end(c);
}

static void checkpoint_add_waiter(struct rw_shard *self, struct rw_msg *m)
{
    struct rw_checkpoint_wait *w = RW_CONTAINER(m, struct rw_checkpoint_wait, msg);
    struct rw_store *store = self->broker->store;
    struct rw_checkpointer *c = store->checkpointer;
    if (!c || c->stopped) {
        checkpoint_answer_waiter(w, RW_E_CLOSED);
        return;
    }
    rw_list_push(&c->waiting, &w->link);
    if (c->busy)
        return;
    rw_timer_stop(self->loop, &c->timer);
    c->wanted = 0;
    start_round(c);
}

static void await_round(struct rw_shard *s, struct rw_checkpoint_wait *w, unsigned files)
{
    w->origin = s;
    w->files = files;
    w->msg.run = checkpoint_add_waiter;
    rw_shard_send(s->broker->shards[0], &w->msg);
}

void rw_checkpoint_starts(struct rw_shard *s, struct rw_checkpoint_wait *w)
{
    await_round(s, w, 1u << RW_CHECKPOINT_LOG_START);
}

void rw_checkpoint_all(struct rw_shard *s, struct rw_checkpoint_wait *w)
{
    await_round(s, w, (1u << RW_CHECKPOINTS) - 1);
}
