/* What a search does on other shards. A partition is held for one task only, so a search never
 * keeps a topic from being deleted, a log from resting or the broker from stopping. */
#include <inttypes.h>
#include "base/mem.h"
#include "base/order.h"
#include "broker/partition/cold.h"
#include "broker/registry/schemas.h"
#include "broker/search/engine.h"
#include "broker/search/guests.h"
#include "search/run/share.h"

enum { SCHEMAS_PATIENCE_US = 5000000 };

static bool is_serving(struct rw_shard *s, struct rw_err *err)
{
    if (rw_search_engine_of(s)->indexers[s->index].is_stopped)
        rw_err_set(err, RW_E_CANCELED, "the broker is stopping");
    else if (!s->partitions)
        rw_err_set(err, RW_E_AGAIN, "the broker is starting");
    return !err->code;
}

/* ---- gathering partitions ---- */

static void offer_partition(struct rw_search *search, const struct rw_partition *p)
{
    struct rw_run_partition offered = {rw_str(p->topic),
                                       p->topic_id,
                                       p->index,
                                       p->part.start,
                                       rw_part_last_stable(&p->part),
                                       .owner = p->shard->index};
    const bool is_opening = rw_partition_is_recovering(p) || rw_partition_seeks_rows(p);
    const bool is_empty = !is_opening && !rw_partition_log_error(p) && offered.start == offered.end;
    const int64_t held_back =
        rw_max(p->part.high_watermark - rw_max(offered.start, offered.end), 0);
    if (!rw_partition_is_searchable(p) || (is_empty && !held_back) ||
        !rw_run_wants(search->run, &offered) || !rw_search_takes_topic(search, p->shard, p->topic))
        return;
    const enum rw_holds_logs logs = offered.named ? RW_LOGS_YES : rw_partition_holds_logs(p);
    search->met_recovery |= is_opening;
    if (is_empty) { /* nothing can be read yet, so nobody knows whether it holds logs */
        if (rw_topic_may_be_searched(p->topic, &p->config, offered.named))
            search->held_back += (uint64_t)held_back;
    } else if (!is_opening && logs != RW_LOGS_NO) {
        search->held_back += (uint64_t)held_back;
        offered.is_small =
            !rw_partition_log_error(p) && rw_partition_is_small(p) && logs == RW_LOGS_YES;
        rw_run_add_partition(search->run, &offered);
    }
}

/* A new leader may at first show less than the old one did. */
static bool is_led_here(const struct rw_partition *p)
{
    return p && p->part.role == RW_PART_LEADER &&
           (rw_partition_log_error(p) || rw_part_knows_high_watermark(&p->part));
}

static void offer_listed(struct rw_shard *s, struct rw_search *search, struct rw_err *err)
{
    for (size_t i = 0; !err->code && i < search->n_listed; i++) {
        const struct rw_listed_partition *l = &search->listed[i];
        if (rw_partition_shard(s->broker, l->topic_id, l->index) != s->index)
            continue;
        const struct rw_partition *p = rw_partition_find(s, l->topic_id, l->index);
        if (is_led_here(p))
            offer_partition(search, p);
        else if (p)
            rw_err_set(err, RW_E_AGAIN, "it is not ready to lead %s-%" PRId32, p->topic, p->index);
        else
            rw_err_set(err, RW_E_AGAIN, "it has no replica of one of them");
    }
}

static void partitions_gathered(struct rw_shard *front, struct rw_msg *m)
{
    (void)front;
    struct rw_search *search = RW_CONTAINER(m, struct rw_search, gather);
    search->is_gathering = false;
    if (!search->met_recovery) {
        search->has_begun = true;
        rw_run_set_held_back(search->run, search->held_back);
        rw_run_begin(search->run);
    }
    rw_search_returned(search);
}

/* From the last shard with partitions down to shard 0. */
static void gather_on_shard(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_search *search = RW_CONTAINER(m, struct rw_search, gather);
    const struct rw_partition *p;
    struct rw_err err = {0};
    if (is_serving(s, &err) && search->listed)
        offer_listed(s, search, &err);
    for (size_t at = 0; !err.code && !search->listed && (p = rw_partitions_each(s, &at));)
        offer_partition(search, p);
    if (err.code)
        rw_run_fail(search->run, &err);
    if (s->index == 0)
        m->run = partitions_gathered;
    rw_shard_send(s->index > 0 ? s->broker->shards[s->index - 1] : search->shard, m);
}

void rw_search_gather(struct rw_search *search)
{
    const struct rw_broker *b = search->shard->broker;
    search->away++;
    search->is_gathering = true;
    search->met_recovery = search->schemas_are_current = false;
    search->held_back = 0;
    search->gather.run = gather_on_shard;
    rw_shard_send(b->shards[b->n_owners - 1], &search->gather);
}

/* ---- a task's way to a worker and back ---- */

struct errand {
    struct rw_search *search;
    struct rw_task *task;
    struct rw_shard *owner;
    struct rw_msg msg;
    struct rw_waiter opener;
    struct rw_job job;
    struct rw_log_visit visit;
    struct rw_cold_rows *rows; /* a reference, for the job */
    struct rw_cold_view cold;
    struct rw_search_gets gets;
    struct rw_schemas_wait catch_up;
    struct rw_search_guests guests;
    struct rw_small_log closed; /* if the visit has no log */
    bool needs_log;             /* it could not be read while it was closed */
    bool has_cold, task_waits, wants_schemas, schemas_are_current;
    bool index_needs_work;
    bool has_only_older_logs;
    bool dates_log; /* it finds out latest_ms */
    int64_t latest_ms;
    struct rw_err err;
};

static void send_to_owner(struct errand *e);

/* At least one granule. It tells a quiet topic from none. */
static void count_as_skipped(struct rw_search *search)
{
    struct rw_search_progress progress = *rw_search_progress(search);
    progress.skipped_by_time++;
    rw_run_set_progress(search->run, &progress);
}

static void end_errand(struct errand *e)
{
    struct rw_search *search = e->search;
    rw_search_check_memory(search);
    if (e->err.code)
        rw_run_fail(search->run, &e->err);
    if (e->has_only_older_logs)
        count_as_skipped(search);
    rw_run_task_done(search->run, e->task);
    rw_free(e);
    rw_search_returned(search);
}

static void ranges_came(struct rw_search_gets *gets)
{
    struct errand *e = RW_CONTAINER(gets, struct errand, gets);
    if (rw_run_is_over(e->search->run))
        end_errand(e);
    else
        send_to_owner(e);
}

static void prepare_next_turn(struct errand *e)
{
    rw_run_task_waits(e->search->run, e->task);
    rw_search_wake(e->search);
    rw_search_get_ranges(e->search, rw_task_waits_for(e->task), &e->gets);
}

static void go_on(struct errand *e)
{
    if (e->err.code || rw_run_is_over(e->search->run) || !(e->task_waits || e->wants_schemas))
        end_errand(e);
    else if (e->task_waits)
        prepare_next_turn(e);
    else
        send_to_owner(e);
}

/* Without the writer the copy's word has to do, and what it lacks is counted as not decoded. */
static void schemas_came(struct rw_schemas_wait *w)
{
    struct errand *e = RW_CONTAINER(w, struct errand, catch_up);
    if (w->code && rw_schemas_state(e->search->shard->broker).is_loading)
        rw_err_set(&e->err, RW_E_AGAIN,
                   "the records of %.100s have schemas, which are not loaded yet: see whether "
                   "_schemas has a leader",
                   rw_task_partition(e->task)->topic.p);
    else
        e->search->schemas_are_current = true;
    go_on(e);
}

static void errand_returned(struct rw_shard *front, struct rw_msg *m)
{
    struct errand *e = RW_CONTAINER(m, struct errand, msg);
    if (!e->wants_schemas || e->search->schemas_are_current || rw_run_is_over(e->search->run)) {
        go_on(e);
        return;
    }
    e->catch_up =
        (struct rw_schemas_wait){.patience_us = SCHEMAS_PATIENCE_US, .done = schemas_came};
    rw_schemas_wait(front, &e->catch_up);
}

static void send_back(struct errand *e, int code)
{
    const struct rw_run_partition *p = rw_task_partition(e->task);
    if (code)
        rw_err_set(&e->err, code, "cannot search %s-%" PRId32 ": %s", p->topic.p, p->index,
                   rw_code_text(code));
    e->msg.run = errand_returned;
    rw_shard_send(e->search->shard, &e->msg);
}

/* INT64_MAX: it is not known. Asked after the disk, so that no segment is missed as it leaves. */
static int64_t latest_cold_ms(const struct errand *e)
{
    const struct rw_cold_view *v = &e->cold;
    int64_t latest = INT64_MIN;
    if (rw_log_start(e->visit.source.log) > v->local_start ||
        rw_cold_rows_reach(v->rows, v->start) < v->local_start)
        return INT64_MAX;
    for (size_t i = 0; i < rw_cold_rows_count(v->rows); i++)
        latest = rw_max(latest, v->rows->at[i].object.max_ms);
    return latest;
}

static void execute_task(struct rw_job *job)
{
    struct errand *e = RW_CONTAINER(job, struct errand, job);
    struct rw_log_copy copy = {0};
    const bool is_closed = e->visit.partition && !e->visit.source.log;
    e->needs_log =
        is_closed && !rw_search_guests_copy(&e->guests, e->visit.partition, &e->closed, &copy);
    if (e->needs_log)
        return;
    if (!e->visit.partition || rw_log_visit_judge(&e->visit, e->schemas_are_current)) {
        const struct rw_account_scope outer =
            rw_account_enter(e->search->memory.account, RW_OWN_CEILING);
        rw_task_set_schemas_current(e->task, e->schemas_are_current);
        rw_task_set_small_logs(e->task, copy, e->guests.n > 0 ? &e->guests.logs : NULL);
        e->index_needs_work =
            rw_task_execute(e->task, e->visit.source.log, e->has_cold ? &e->cold : NULL);
        rw_account_leave(outer);
        e->task_waits = rw_task_waits_for(e->task) != NULL;
        e->wants_schemas = rw_task_wants_schemas(e->task);
    } else {
        e->wants_schemas = e->visit.decoding.wants_current;
    }
    if (e->dates_log)
        e->latest_ms = rw_catalog_latest_ms(&e->visit.source, e->visit.end);
    if (e->dates_log && e->has_cold)
        e->latest_ms = rw_max(e->latest_ms, latest_cold_ms(e));
}

static void find_log(struct rw_waiter *w);

static void task_executed(struct rw_job *job)
{
    struct errand *e = RW_CONTAINER(job, struct errand, job);
    struct rw_partition *p = e->visit.partition;
    if (e->index_needs_work) {
        p->search.is_surveyed = false;
        rw_indexer_listener.moved(p);
    }
    if (e->dates_log && e->latest_ms < INT64_MAX) {
        p->search.dated_end = e->visit.end;
        p->search.latest_ms = e->latest_ms;
    }
    rw_cold_rows_unref(e->rows);
    if (p)
        rw_log_visit_end(&e->visit);
    rw_search_guests_release(&e->guests);
    if (e->needs_log)
        find_log(&e->opener);
    else
        send_back(e, e->wants_schemas ? RW_OK : e->visit.code);
}

/* Dashboards ask for the last minutes again and again: that must not keep old logs open. */
static bool is_too_old(const struct errand *e, const struct rw_partition *p)
{
    return p->search.dated_end == rw_part_last_stable(&p->part) &&
           p->search.latest_ms < rw_task_earliest_ms(e->task);
}

/* A log that has grown since the last search is not worth it. */
static void decide_on_dating(struct errand *e, struct rw_partition_search *known)
{
    const int64_t end = e->visit.end;
    if (rw_task_earliest_ms(e->task) == INT64_MIN)
        return;
    e->dates_log = known->dated_end != end && (!known->searched_end || known->searched_end == end);
    known->searched_end = end;
}

static bool reads_closed_log(struct errand *e, const struct rw_partition *p,
                             enum rw_holds_logs logs)
{
    return rw_task_partition(e->task)->is_small && logs == RW_LOGS_YES && !e->needs_log &&
           rw_small_log_find(p, &e->closed);
}

static void visit_log(struct errand *e, struct rw_partition *p)
{
    const enum rw_holds_logs logs =
        rw_task_partition(e->task)->named ? RW_LOGS_YES : rw_partition_holds_logs(p);
    if (rw_partition_is_resting(p) && !reads_closed_log(e, p, logs)) {
        rw_partition_wait_log(p, &e->opener);
        return;
    }
    p->used |= p->log != NULL;
    rw_log_visit_begin(&e->visit, p, logs);
    decide_on_dating(e, &p->search);
    e->rows = rw_cold_rows_ref(p->rows);
    e->cold = (struct rw_cold_view){e->rows, p->part.start, p->part.local_start};
    e->has_cold = p->log && (e->owner->broker->bucket || p->part.start < p->part.local_start);
    if (rw_partition_is_small(p))
        rw_search_guests_hold(&e->guests, e->owner, e->task);
    rw_shard_submit(e->owner, RW_JOB_SEARCH, &e->job);
}

/* Again after the log was opened: the partition may have been deleted meanwhile. */
static void find_log(struct rw_waiter *w)
{
    struct errand *e = RW_CONTAINER(w, struct errand, opener);
    const struct rw_run_partition *wanted = rw_task_partition(e->task);
    struct rw_partition *p = is_serving(e->owner, &e->err)
                                 ? rw_partition_find(e->owner, wanted->topic_id, wanted->index)
                                 : NULL;
    rw_list_remove(&w->link);
    if (!p && (e->err.code || !rw_meta_topic_by_id(&e->owner->view->meta, wanted->topic_id))) {
        send_back(e, RW_OK);
    } else if (p && p->part.offline) {
        send_back(e, RW_E_OFFLINE);
    } else if (!p || rw_partition_log_error(p) || p->part.end < wanted->end) {
        send_back(e, RW_E_AGAIN); /* it was moved away, or cut */
    } else if (is_too_old(e, p)) {
        e->has_only_older_logs = wanted->named || rw_partition_holds_logs(p) == RW_LOGS_YES;
        send_back(e, RW_OK);
    } else {
        visit_log(e, p);
    }
}

static void errand_arrived(struct rw_shard *owner, struct rw_msg *m)
{
    struct errand *e = RW_CONTAINER(m, struct errand, msg);
    e->owner = owner;
    find_log(&e->opener);
}

static void send_to_owner(struct errand *e)
{
    const struct rw_broker *b = e->search->shard->broker;
    const struct rw_run_partition *p = rw_task_partition(e->task);
    e->task_waits = e->wants_schemas = e->index_needs_work = false;
    e->schemas_are_current = e->search->schemas_are_current;
    e->msg.run = errand_arrived;
    rw_shard_send(b->shards[rw_partition_shard(b, p->topic_id, p->index)], &e->msg);
}

void rw_search_send_task(struct rw_search *search, struct rw_task *task)
{
    struct errand *e = rw_alloc(sizeof(*e));
    if (!e) {
        rw_run_fail(search->run, &(struct rw_err){RW_E_NOMEM, "out of memory"});
        rw_run_task_done(search->run, task);
        return;
    }
    *e = (struct errand){search, task, .opener.wake = find_log, .gets.done = ranges_came,
                         .job = {.work = execute_task, .done = task_executed}};
    rw_list_init(&e->opener.link);
    search->away++;
    if (rw_task_partition(task))
        send_to_owner(e);
    else
        rw_shard_submit(search->shard, RW_JOB_SEARCH, &e->job);
}
