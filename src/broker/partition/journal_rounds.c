/*
 * Rounds: at the end of a turn a shard queues its partitions that wait for a sync. One job at a
 * time writes the rounds of all shards that are queued, and syncs once. So syncs serve more
 * partitions, and do not become more, as shards are added.
 *
 * That job belongs to the first round in the queue. It sends the others back to their shards and
 * submits the job of the next one, so no shard waits for another shard's loop.
 */
#include "broker/partition/journal_private.h"

#include "base/order.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/sync_rounds.h"

enum { PAUSE_AFTER_FAILURE_US = 60000000 };

static struct rw_partition *queued_partition(struct rw_link *link)
{
    return RW_CONTAINER(link, struct rw_partition, journal.queue);
}

static struct rw_journal_shard *queued_round(struct rw_link *link)
{
    return RW_CONTAINER(link, struct rw_journal_shard, round.link);
}

static void submit_round(struct rw_journal_shard *js)
{
    rw_shard_submit(js->shard, RW_JOB_SYNC, &js->round.job);
}

/* ---- on the shard ---- */

static void take_waiting(struct rw_journal_shard *js)
{
    for (struct rw_link *it; (it = rw_list_pop(&js->waiting));) {
        struct rw_partition *p = queued_partition(it);
        if (p->part.offline || !p->log || p->part.durable == p->part.end ||
            p->part.durable < p->journal.alone_until)
            continue;
        p->journal.begin = p->journal.end = p->part.durable;
        p->journal.is_in_round = true;
        rw_partition_hold(p);
        rw_list_push(&js->in_round, it);
    }
}

/* Shards take turns with the job. Who waited for the next round would wait for two syncs more. */
static void join_queued_round(struct rw_journal_shard *js)
{
    rw_journal_lock(js->journal);
    if (js->round.generation == 0)
        take_waiting(js);
    rw_journal_unlock(js->journal);
}

static bool begin_round(struct rw_hook *h)
{
    struct rw_journal_shard *js = RW_CONTAINER(h, struct rw_journal_shard, end_of_turn);
    struct rw_journal *j = js->journal;
    if (rw_list_empty(&js->waiting))
        return false;
    if (js->round.is_under_way) {
        join_queued_round(js);
        return false;
    }
    take_waiting(js);
    if (rw_list_empty(&js->in_round))
        return false;
    js->round.is_under_way = true;
    js->round.began_us = rw_mono_us(j->env->clock);
    rw_journal_lock(j);
    const bool is_first = !j->is_writing;
    j->is_writing = true;
    rw_list_push(&j->queue, &js->round.link);
    rw_journal_unlock(j);
    if (is_first)
        submit_round(js);
    return false;
}

/* ---- in the job ---- */

/* [L] The generation is not erased before the shard has seen the end of this round. */
static void enter_generation(struct rw_journal_shard *js, uint64_t generation)
{
    struct rw_generation *g = &js->journal->generations[generation % 2];
    const uintptr_t first = (uintptr_t)js->in_round.next;
    if (g->holders == 0) {
        g->began_us = js->round.began_us;
        g->first = first;
    }
    g->is_shared |= first != g->first || js->in_round.next != js->in_round.prev;
    g->holders += !js->holds[generation % 2];
    js->holds[generation % 2] = true;
    js->round.generation = generation;
}

/* A partition whose batches cannot be taken keeps its `end`. True: the file is full. */
static bool copy_batches(struct rw_journal_file *file, struct rw_link *rounds)
{
    bool is_full = false;
    RW_LIST_EACH (round, rounds)
        RW_LIST_EACH (it, &queued_round(round)->in_round) {
            struct rw_partition *p = queued_partition(it);
            p->journal.end_bytes = atomic_load(&p->flusher.bytes.appended);
            is_full |= rw_journal_file_add(file, p->log, p->index, p->journal.begin,
                                           &p->journal.end) == RW_E_TOO_BIG;
        }
    return is_full;
}

static void pause_after_failure(struct rw_journal *j, const struct rw_journal_file *file, int code)
{
    rw_diag(j->env->diag, RW_WARN, "flush",
            "cannot write the journal; logs are synced one by one for a minute",
            rw_kv_str("dir", file->dir), rw_kv_code("error", code));
    atomic_store(&j->paused_until_us, rw_mono_us(j->env->clock) + PAUSE_AFTER_FAILURE_US);
}

static void write_rounds(struct rw_job *job)
{
    struct rw_journal_shard *own = RW_CONTAINER(job, struct rw_journal_shard, round.job);
    struct rw_journal *j = own->journal;
    struct rw_link rounds;
    rw_list_init(&rounds);
    rw_journal_lock(j);
    const uint64_t generation = j->current;
    struct rw_generation *g = &j->generations[generation % 2];
    const bool had_failed = g->has_failed; /* a later sync of that file would prove nothing */
    rw_list_push_all(&rounds, &j->queue);
    RW_LIST_EACH (it, &rounds)
        enter_generation(queued_round(it), generation);
    rw_journal_unlock(j);

    const int64_t began_us = rw_mono_us(j->env->clock);
    const bool is_full = !had_failed && copy_batches(&g->file, &rounds);
    const int64_t bytes = (int64_t)g->file.entries.n;
    const int code = had_failed ? RW_E_OFFLINE : rw_journal_file_sync(&g->file);
    if (code && !had_failed)
        pause_after_failure(j, &g->file, code);

    const int64_t now_us = rw_mono_us(j->env->clock);
    if (code == RW_OK)
        rw_sync_rounds_note_journal(own->shard->broker->store->sync_rounds,
                                    (struct rw_sync_round){bytes, now_us - began_us});
    rw_journal_lock(j);
    g->bytes = g->file.end;
    g->has_failed = code != RW_OK;
    if (code || is_full)
        rw_journal_give_up(j, generation, now_us);
    else
        rw_journal_advance(j, now_us);
    struct rw_journal_shard *next = rw_list_empty(&j->queue) ? NULL : queued_round(j->queue.next);
    j->is_writing = next != NULL;
    rw_journal_unlock(j);
    if (next)
        submit_round(next);
    for (struct rw_link *it; (it = rw_list_pop(&rounds));) {
        struct rw_journal_shard *js = queued_round(it);
        js->round.code = code;
        if (js != own)
            rw_shard_send(js->shard, &js->round.served);
    }
}

/* ---- back on the shard ---- */

/* Also a round that failed may have left entries. */
static void note_entries(struct rw_journal_shard *js, struct rw_partition *p)
{
    p->journal.generation = js->round.generation;
    if (js->round.code)
        p->journal.end = p->journal.begin;
    if (p->journal.end > p->journal.begin)
        p->flusher.bytes.durable = rw_max(p->flusher.bytes.durable, p->journal.end_bytes);
    if (rw_partition_is_leaving(p))
        rw_journal_note_deleted(p);
    else if (p->journal.end > p->journal.begin)
        rw_journal_add_member(p, js->round.generation);
    else
        p->journal.alone_until = p->part.end;
}

static void finish_round(struct rw_journal_shard *js)
{
    struct rw_journal *j = js->journal;
    struct rw_link finished;
    rw_store_synced(js->shard->broker->store, js->round.began_us, rw_shard_now_us(js->shard));
    RW_LIST_EACH (it, &js->in_round)
        note_entries(js, queued_partition(it));
    rw_list_init(&finished);
    rw_list_push_all(&finished, &js->in_round);
    js->round.is_under_way = false;
    rw_journal_lock(j);
    const bool is_current = js->round.generation == j->current;
    js->round.generation = 0;
    rw_journal_unlock(j);
    if (!is_current || !js->timer.armed)
        rw_journal_review(js);
    for (struct rw_link *it; (it = rw_list_pop(&finished));) {
        struct rw_partition *p = queued_partition(it);
        p->journal.is_in_round = false;
        if (!rw_partition_release(p))
            rw_partition_step(
                p, (struct rw_part_event){.kind = RW_PART_FLUSHED, .durable = p->journal.end});
    }
}

static void own_job_ended(struct rw_job *job)
{
    struct rw_journal_shard *js = RW_CONTAINER(job, struct rw_journal_shard, round.job);
    if (js->round.code == RW_OK)
        rw_metric_flush(js->shard->metrics, rw_mono_us(js->shard->env->clock) - js->round.began_us);
    finish_round(js);
}

static void served_by_other_job(struct rw_shard *s, struct rw_msg *m)
{
    (void)m;
    finish_round(rw_journal_of(s));
}

void rw_journal_rounds_init(struct rw_journal_shard *js)
{
    js->end_of_turn.run = begin_round;
    js->round.job = (struct rw_job){.work = write_rounds, .done = own_job_ended};
    js->round.served.run = served_by_other_job;
    rw_list_init(&js->waiting);
    rw_list_init(&js->in_round);
}
