/*
 * A shard's members of the journal. Those of the closed generation sync their logs one at a time,
 * so that the rounds always find the disk and the workers free.
 *
 * A member whose log has failed cannot sync, and may have the only copy of acknowledged records.
 * Its entries are saved in a file of their own until it is recovered, so that it stops nobody.
 */
#include "broker/partition/journal_private.h"

#include "base/order.h"

enum {
    PAUSE_US = 50000,    /* between two syncs of the broker, at most */
    ALL_IN_US = 4000000, /* shorter pauses, where there are many members */
    SAVE_AFTER_US = 1000000
};

static struct rw_partition *partition_of(struct rw_link *link)
{
    return RW_CONTAINER(link, struct rw_journal_member, link)->partition;
}

void rw_journal_add_member(struct rw_partition *p, uint64_t generation)
{
    struct rw_journal_member *m = &p->journal.in[generation % 2];
    /* A sync that it was asked for may have begun before these batches were appended. */
    rw_list_remove(&m->link);
    rw_list_push(&rw_journal_of(p->shard)->members[generation % 2], &m->link);
    m->partition = p;
    m->end = p->journal.end;
}

void rw_journal_remove_member(struct rw_partition *p, int64_t durable)
{
    for (size_t i = 0; i < RW_COUNT(p->journal.in); i++) {
        struct rw_journal_member *m = &p->journal.in[i];
        if (rw_list_empty(&m->link) || (m->end > durable && !p->flusher.failed))
            continue;
        rw_list_remove(&m->link);
        if (m->end > durable)
            rw_list_push(&rw_journal_of(p->shard)->failed[i], &m->link);
    }
}

bool rw_journal_has_members(const struct rw_journal_shard *js, uint64_t generation)
{
    const size_t i = generation % 2;
    return !rw_list_empty(&js->members[i]) || !rw_list_empty(&js->asked[i]) ||
           !rw_list_empty(&js->failed[i]);
}

/* ---- members that have failed ---- */

/* Not at once: a replica that leaves its in-sync set meanwhile is excused. */
static void save_soon(struct rw_journal_shard *js, int64_t us)
{
    if (!js->saving.is_running && !js->saving.timer.armed)
        rw_timer_start_in(js->shard->loop, &js->saving.timer, us);
}

static void begin_saving(struct rw_timer *t)
{
    struct rw_journal_shard *js = RW_CONTAINER(t, struct rw_journal_shard, saving.timer);
    const struct rw_link *failed = &js->failed[rw_list_empty(&js->failed[0])];
    if (rw_list_empty(failed))
        return;
    struct rw_partition *p = partition_of(failed->next);
    /* A recovery that reads the files must not miss entries that move from one to another. */
    if (p->journal.is_in_round || p->files.state == RW_FILES_QUEUED ||
        p->files.state == RW_FILES_OPENING) {
        save_soon(js, SAVE_AFTER_US);
        return;
    }
    if (!p->journal.saved_id)
        p->journal.saved_id = rw_journal_new_file(js->shard->broker).id | 1;
    rw_partition_hold(p);
    js->saved = p;
    rw_journal_job_submit(js, &js->saving);
}

static struct rw_journal_file saved_file(const struct rw_partition *p)
{
    struct rw_journal_file file = rw_journal_new_file(p->shard->broker);
    file.id = p->journal.saved_id;
    return file;
}

static void save_entries(struct rw_job *job)
{
    struct rw_journal_shard *js = RW_CONTAINER(job, struct rw_journal_shard, saving.job);
    struct rw_journal_file file = saved_file(js->saved);
    js->saving.code = rw_journal_file_collect(&file, js->saved->topic_id, js->saved->index);
}

static void entries_saved(struct rw_job *job)
{
    struct rw_journal_shard *js = RW_CONTAINER(job, struct rw_journal_shard, saving.job);
    struct rw_partition *p = js->saved;
    if (js->saving.code == RW_OK)
        rw_journal_remove_member(p, INT64_MAX);
    (void)rw_partition_release(p);
    if (!rw_journal_job_ended(js, &js->saving))
        return;
    save_soon(js, js->saving.code ? SAVE_AFTER_US : 0);
    rw_journal_review(js);
}

int rw_journal_delete_saved(const struct rw_partition *p)
{
    if (!p->journal.saved_id)
        return RW_OK;
    struct rw_journal_file file = saved_file(p);
    return rw_journal_file_delete(&file);
}

/* ---- the others ---- */

static void ask_next(struct rw_journal_shard *js, size_t i)
{
    struct rw_link *link = rw_list_pop(&js->members[i]);
    struct rw_partition *p = partition_of(link);
    const bool is_leaving = rw_partition_is_leaving(p); /* its last job syncs it */
    const bool has_failed = !is_leaving && (p->part.offline || p->flusher.failed);
    rw_list_push(has_failed ? &js->failed[i] : &js->asked[i], link);
    if (has_failed)
        return;
    if (!is_leaving)
        rw_flusher_request(&p->flusher);
    js->asked_us = rw_shard_now_us(js->shard);
}

static int64_t pause_between(struct rw_journal_shard *js, uint64_t generation)
{
    if (js->paced != generation) {
        int64_t n = 1;
        RW_LIST_EACH (it, &js->members[generation % 2])
            n++;
        js->paced = generation;
        js->pause_us = rw_min((int64_t)PAUSE_US * js->shard->broker->n_owners, ALL_IN_US / n);
    }
    return js->pause_us;
}

static int64_t next_turn_us(struct rw_journal_shard *js, uint64_t generation,
                            enum rw_journal_pace pace)
{
    if (pace == RW_JOURNAL_AT_ONCE)
        return 0;
    if (!rw_list_empty(&js->asked[generation % 2]))
        return js->asked_us + RW_JOURNAL_PATIENCE_US;
    return pace == RW_JOURNAL_WITH_PAUSES ? js->asked_us + pause_between(js, generation) : 0;
}

int64_t rw_journal_sync_members(struct rw_journal_shard *js, uint64_t generation,
                                enum rw_journal_pace pace)
{
    const size_t i = generation % 2;
    while (!rw_list_empty(&js->members[i]) &&
           next_turn_us(js, generation, pace) <= rw_shard_now_us(js->shard))
        ask_next(js, i);
    if (!rw_list_empty(&js->failed[i]))
        save_soon(js, SAVE_AFTER_US);
    return rw_list_empty(&js->members[i]) ? INT64_MAX : next_turn_us(js, generation, pace);
}

void rw_journal_members_init(struct rw_journal_shard *js)
{
    for (size_t i = 0; i < RW_COUNT(js->members); i++) {
        rw_list_init(&js->members[i]);
        rw_list_init(&js->asked[i]);
        rw_list_init(&js->failed[i]);
    }
    js->saving = (struct rw_journal_job){.job = {.work = save_entries, .done = entries_saved},
                                         .timer.fire = begin_saving};
}
