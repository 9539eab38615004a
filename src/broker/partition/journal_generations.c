/*
 * When a generation of the journal is closed and erased. No shard is in charge: whoever finds that
 * something is due does it under the mutex, and tells the shards to review their part.
 *
 *   the current generation                   if none is closed     if one is
 *   is a second old                          it is closed
 *   has a quarter of what its file may have  it is closed          members sync without pauses
 *   has entries of a log that is to be cut   it is closed          members sync at once
 *   is full, has failed, or is 30 s old      it is closed          the same; nobody may join
 */
#include "broker/partition/journal_private.h"

#include "base/order.h"

enum {
    CLOSE_AFTER_US = 1000000,
    GIVE_UP_AFTER_US = 30000000,
    ERASE_AGAIN_US = 1000000,
    PRESSING_BYTES = RW_JOURNAL_FILE_BYTES_MAX / 4
};

/* ---- closing ---- */

/* [L] */
static void tell_shards(struct rw_journal *j)
{
    for (int i = 0; i < j->n_shards; i++) {
        struct rw_journal_shard *js = &j->shards[i];
        if (js->is_running && !js->has_news) {
            js->has_news = true;
            rw_shard_send(js->shard, &js->news);
        }
    }
}

static bool is_due_to_close(const struct rw_journal *j, int64_t now_us)
{
    const struct rw_generation *g = &j->generations[j->current % 2];
    return !rw_journal_closed(j) && g->holders > 0 &&
           (now_us - g->began_us >= CLOSE_AFTER_US || g->bytes >= PRESSING_BYTES ||
            j->wanted >= j->current);
}

void rw_journal_advance(struct rw_journal *j, int64_t now_us)
{
    const bool closes = is_due_to_close(j, now_us);
    if (closes) {
        atomic_store(&j->is_needed, j->generations[j->current % 2].is_shared);
        atomic_store(&j->is_refusing, false);
        j->current++;
    }
    const enum rw_journal_pace pace = j->wanted > atomic_load(&j->erased) ? RW_JOURNAL_AT_ONCE
                                      : j->generations[j->current % 2].bytes >= PRESSING_BYTES
                                          ? RW_JOURNAL_WITHOUT_PAUSES
                                          : RW_JOURNAL_WITH_PAUSES;
    if (closes || pace != j->pace)
        tell_shards(j);
    j->pace = pace;
}

void rw_journal_hurry(struct rw_journal *j, uint64_t generation, int64_t now_us)
{
    if (generation > j->wanted)
        j->wanted = generation;
    rw_journal_advance(j, now_us);
}

void rw_journal_give_up(struct rw_journal *j, uint64_t generation, int64_t now_us)
{
    if (generation == j->current && !atomic_exchange(&j->is_refusing, true))
        tell_shards(j);
    rw_journal_hurry(j, generation, now_us);
}

/* ---- erasing ---- */

/* When nothing has been written since the generation was closed, both files go. */
static void erase_generation(struct rw_job *job)
{
    struct rw_journal_shard *js = RW_CONTAINER(job, struct rw_journal_shard, erasing.job);
    struct rw_journal *j = js->journal;
    struct rw_journal_file spare = rw_journal_new_file(js->shard->broker);
    rw_journal_lock(j);
    struct rw_generation *g = &j->generations[rw_journal_closed(j) % 2],
                         *current = &j->generations[j->current % 2];
    const bool is_idle = current->holders == 0;
    const bool deletes =
        is_idle || g->has_failed || js->erasing.code || rw_journal_closed(j) <= j->last_to_delete;
    if (is_idle) {
        const struct rw_journal_file unused = current->file;
        current->file = spare;
        spare = unused;
    }
    rw_journal_unlock(j);
    if (is_idle)
        (void)!rw_journal_file_delete(&spare); /* it has no entries; the next start tries again */
    js->erasing.code =
        deletes ? rw_journal_file_delete(&g->file) : rw_journal_file_recycle(&g->file);
}

static void generation_erased(struct rw_job *job)
{
    struct rw_journal_shard *js = RW_CONTAINER(job, struct rw_journal_shard, erasing.job);
    struct rw_journal *j = js->journal;
    if (!rw_journal_job_ended(js, &js->erasing))
        return;
    if (js->erasing.code) {
        rw_diag(j->env->diag, RW_WARN, "flush", "cannot erase the journal: once more in a while",
                rw_kv_str("dir", rw_config_broker(js->shard->config)->log_dirs),
                rw_kv_code("error", js->erasing.code));
        rw_timer_start_in(js->shard->loop, &js->erasing.timer, ERASE_AGAIN_US);
        return;
    }
    rw_journal_lock(j);
    struct rw_generation *g = &j->generations[rw_journal_closed(j) % 2];
    *g = (struct rw_generation){.file = g->file};
    atomic_store(&j->erased, rw_journal_closed(j));
    if (j->generations[j->current % 2].holders == 0)
        atomic_store(&j->is_needed, false);
    rw_journal_advance(j, rw_shard_now_us(js->shard));
    tell_shards(j);
    rw_journal_unlock(j);
}

static void erase_again(struct rw_timer *t)
{
    struct rw_journal_shard *js = RW_CONTAINER(t, struct rw_journal_shard, erasing.timer);
    rw_journal_job_submit(js, &js->erasing);
}

/* ---- a shard's part ---- */

/* [L] True: it was the last holder, and has to erase the generation. */
static bool release_closed(struct rw_journal_shard *js)
{
    struct rw_journal *j = js->journal;
    const uint64_t closed = rw_journal_closed(j);
    if (!closed || !js->holds[closed % 2] || js->round.generation == closed ||
        rw_journal_has_members(js, closed))
        return false;
    js->holds[closed % 2] = false;
    return --j->generations[closed % 2].holders == 0;
}

/* [L] When the age of the current generation calls for a review. */
static int64_t watch_age(struct rw_journal_shard *js, int64_t now_us)
{
    struct rw_journal *j = js->journal;
    const int64_t began_us = j->generations[j->current % 2].began_us;
    if (!js->holds[j->current % 2])
        return INT64_MAX;
    if (!rw_journal_closed(j))
        return began_us + CLOSE_AFTER_US;
    if (now_us - began_us >= GIVE_UP_AFTER_US)
        rw_journal_give_up(j, j->current, now_us);
    return now_us + CLOSE_AFTER_US;
}

void rw_journal_review(struct rw_journal_shard *js)
{
    struct rw_journal *j = js->journal;
    const int64_t now_us = rw_shard_now_us(js->shard);
    if (!js->is_running)
        return;
    rw_journal_lock(j);
    rw_journal_advance(j, now_us);
    int64_t due_us = watch_age(js, now_us);
    const bool erases = release_closed(js);
    const uint64_t closed = rw_journal_closed(j), current = j->current;
    const enum rw_journal_pace pace = j->pace;
    rw_journal_unlock(j);
    if (erases)
        rw_journal_job_submit(js, &js->erasing);
    /* Members must not keep their logs open when descriptors are short, nor trust a bad file. */
    const bool must_leave = rw_journal_is_refusing(js);
    if (must_leave)
        (void)rw_journal_sync_members(js, current, RW_JOURNAL_AT_ONCE);
    if (closed)
        due_us = rw_min(
            due_us, rw_journal_sync_members(js, closed, must_leave ? RW_JOURNAL_AT_ONCE : pace));
    if (due_us < INT64_MAX)
        rw_timer_start_at(js->shard->loop, &js->timer, due_us);
    else
        rw_timer_stop(js->shard->loop, &js->timer);
}

static void review_is_due(struct rw_timer *t)
{
    rw_journal_review(RW_CONTAINER(t, struct rw_journal_shard, timer));
}

static void take_news(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_journal_shard *js = rw_journal_of(s);
    (void)m;
    rw_journal_lock(js->journal);
    js->has_news = false;
    rw_journal_unlock(js->journal);
    rw_journal_review(js);
    if (js->is_running)
        rw_journal_look_at_cuts(js);
}

void rw_journal_generations_init(struct rw_journal_shard *js)
{
    js->timer.fire = review_is_due;
    js->news.run = take_news;
    js->erasing = (struct rw_journal_job){
        .job = {.work = erase_generation, .done = generation_erased}, .timer.fire = erase_again};
}
