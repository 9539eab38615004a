/*
 * Drives a run (search/run/run.h) from the front shard. Every event ends in proceed(), which hands
 * out what is ready, sends the next tasks, and frees the search when nothing of it is under way.
 */
#include "broker/search/search.h"

#include "base/human.h"
#include "base/mem.h"
#include "base/order.h"
#include "config/threads.h"
#include "broker/authorization/access.h"
#include "broker/metrics/metrics.h"
#include "broker/search/engine.h"
#include "broker/standing/standing.h"

enum {
    SEARCHES_MAX = 256,
    READING_MAX = 8,             /* the others wait */
    TASK_SHARE_BYTES = 12 << 20, /* a search gets a thread for so much of the searches' share */
    GROUP_BYTES = 64,            /* about what one takes in an answer, without its values */
    PART_BYTES = 128 << 10,
    PAGE_ROWS = 10000,
    TICK_US = 50000,
    LONG_US = 20 * TICK_US,
    PROGRESS_US = 200000
};

static const struct rw_broker_config *settings(const struct rw_shard *s)
{
    return rw_config_broker(s->broker->config);
}

static bool is_reading(const struct rw_search *search)
{
    return !search->is_paused && !search->is_following;
}

/* It waits for other searches, and so must not keep them from running. */
static bool reads_by_others(const struct rw_search *search)
{
    return search->spread || search->subqueries || search->context;
}

/* In halves of a place. A long search takes one, so that short ones can pass a whole dashboard. */
static size_t room_taken(const struct rw_search *search)
{
    if (!is_reading(search) || reads_by_others(search) || search->memory.state == RW_SEARCH_WAITS)
        return 0;
    return search->is_admitted && search->active_us >= LONG_US ? 1 : 2;
}

static void admit_waiting(struct rw_search_engine *e)
{
    size_t taken = 0;
    RW_LIST_EACH (it, &e->searches) {
        struct rw_search *search = RW_CONTAINER(it, struct rw_search, link);
        taken += room_taken(search);
        if ((taken <= (size_t)2 * READING_MAX || reads_by_others(search)) && !search->is_admitted) {
            search->is_admitted = true;
            rw_search_wake(search);
        }
    }
}

/* True: it must end, as err says. */
static bool is_due_to_end(struct rw_search *search, struct rw_err *err)
{
    const int64_t timeout_ms = settings(search->shard)->search_timeout_ms;
    char limit[RW_HUMAN_SIZE];
    if (search->is_silent ||
        rw_search_engine_of(search->shard)->indexers[search->shard->index].is_stopped)
        rw_err_set(err, RW_E_CANCELED, "the broker is stopping");
    else if (search->memory.is_evicted)
        rw_err_set(err, RW_E_AGAIN,
                   "the results were not read, and other searches needed their memory "
                   "(rollway.memory.bytes)");
    else if (search->active_us / 1000 > timeout_ms)
        rw_err_set(err, RW_E_TIMEOUT,
                   "the search took longer than rollway.search.timeout.ms (%s): %s",
                   rw_exact_ms(limit, timeout_ms),
                   !search->is_admitted ? "too many others are running"
                   : search->memory.state == RW_SEARCH_WAITS
                       ? "it waited for memory that others hold (rollway.memory.bytes)"
                   : !search->has_begun
                       ? "logs are still being recovered"
                       : "add a time range (_time:1h), a topic, or a word that every match has");
    else
        return rw_reading_check(&search->reading, search->shard, err) ||
               rw_routes_seen_check(&search->reading.routes, search->shard, &search->reading.who,
                                    err);
    return true;
}

static bool take_rows(struct rw_search *search, const struct rw_search_row **rows, size_t *n)
{
    if (search->context)
        return rw_context_take_rows(search->context, rows, n);
    return search->spread ? rw_spread_take_rows(search, rows, n)
                          : rw_run_take_rows(search->run, rows, n);
}

/* One chunk in a turn of the loop, which has connections to serve too. */
static void hand_out_rows(struct rw_search *search)
{
    const struct rw_search_row *rows;
    size_t n;
    if (search->is_paused || !take_rows(search, &rows, &n))
        return;
    search->memory.has_handed_out = true;
    rw_search_set_ceiling(search);
    const struct rw_account_scope outer = rw_account_enter(search->memory.account, RW_NO_CEILING);
    search->is_paused = !search->args.rows(search->args.arg, rows, n);
    rw_account_leave(outer);
    if (search->context)
        rw_context_release_rows(search->context);
    else if (!search->spread)
        rw_run_release_rows(search->run);
    search->active_us = 0;
    search->is_following = search->args.follow;
    if (search->is_following)
        rw_reading_count_time(&search->reading, search->shard);
    rw_search_wake(search);
    admit_waiting(rw_search_engine_of(search->shard));
}

/* The groups that fit into a part of the answer, and at least one. */
static size_t groups_in_part(const struct rw_search *search, const struct rw_search_group *groups,
                             size_t n)
{
    size_t taken = 0;
    for (size_t bytes = 0; taken < n && bytes < PART_BYTES; taken++) {
        bytes += GROUP_BYTES;
        for (size_t i = 0; i < search->n_by; i++)
            bytes += (size_t)rw_max(groups[taken].values[i].n, 0);
    }
    return taken;
}

static void hand_out_groups(struct rw_search *search, const struct rw_search_group *all, size_t n)
{
    const struct rw_search_args *args = &search->args;
    const struct rw_search_group *next = all + search->groups_out;
    const size_t part = args->is_full ? groups_in_part(search, next, n - search->groups_out) : n;
    search->groups_out += part;
    search->groups_are_out = search->groups_out == n;
    search->is_paused = !search->groups_are_out && args->is_full && args->is_full(args->arg);
    search->active_us = 0;
    args->groups(args->arg, next, part);
    if (search->groups_are_out)
        return;
    rw_search_wake(search);
    admit_waiting(rw_search_engine_of(search->shard));
}

/* `due`, unless it is NULL, ends a search that has handed out only a part of its groups. */
static void report_end(struct rw_search *search, const struct rw_err *due)
{
    size_t n;
    rw_reading_count_time(&search->reading, search->shard);
    const struct rw_search_group *groups = rw_run_groups(search->run, &n);
    const bool is_cut_off = due && search->groups_out > 0 && !search->groups_are_out;
    search->groups_are_out |= !groups || search->is_silent || is_cut_off;
    if (!search->groups_are_out && !search->is_paused)
        hand_out_groups(search, groups, n);
    if (search->offloaded_work || !search->groups_are_out)
        return;
    if (!search->is_silent)
        search->args.done(search->args.arg, is_cut_off ? due : rw_run_error(search->run));
    search->is_silent = true;
}

static void free_parts(struct rw_search *search)
{
    rw_run_free(search->run);
    rw_spread_free(search->spread);
    rw_subqueries_free(search->subqueries);
    rw_context_free(search->context);
    rw_query_free(search->waiting_query);
    rw_reading_deinit(&search->reading);
}

static void free_search(struct rw_search *search)
{
    struct rw_shard *s = search->shard;
    rw_metric_add(s->metrics, RW_METRIC_SEARCHES_TOTAL, !search->listed);
    if (!reads_by_others(search))
        rw_metric_add(s->metrics, RW_METRIC_SEARCH_SCANNED,
                      (int64_t)rw_run_progress(search->run)->bytes_scanned);
    rw_timer_stop(s->loop, &search->tick);
    rw_list_remove(&search->link);
    free_parts(search);
    if (!search->args.account)
        rw_search_pass_turn(rw_search_engine_of(s), search->memory.account);
    rw_account_unref(search->memory.account);
    rw_free(search->listed);
    rw_free(search);
    admit_waiting(rw_search_engine_of(s));
    rw_search_engine_left(rw_search_engine_of(s));
}

/* At the start, and for a search that follows once in a tick if any partition has changed. */
static void gather_if_due(struct rw_search *search)
{
    const struct rw_search_engine *e = rw_search_engine_of(search->shard);
    uint64_t changes = rw_access_changes(search->shard); /* a right may bring more partitions */
    if (reads_by_others(search) || !search->may_gather || !search->is_admitted ||
        (search->has_begun && !rw_run_is_waiting(search->run)))
        return;
    for (int i = 0; i < e->broker->n_shards; i++)
        changes += atomic_load_explicit(&e->indexers[i].changes, memory_order_relaxed);
    if (search->has_begun && changes == search->changes_seen)
        return;
    search->changes_seen = changes;
    search->may_gather = false;
    rw_search_gather(search);
}

static bool topic_exists(void *meta, struct rw_uuid topic_id)
{
    return rw_meta_topic_by_id(meta, topic_id);
}

/* A search may follow for months, and its position is carried from one search to the next. */
static void forget_deleted_topics(struct rw_search *search)
{
    enum { EVERY_US = 5000000 }; /* an image that is current learns of a new topic sooner */
    struct rw_shard *s = search->shard;
    struct rw_err doubt;
    if (rw_shard_now_us(s) >= search->forgets_us && rw_standing_check_image(s, &doubt) == RW_OK &&
        rw_run_forget_deleted(search->run, topic_exists, &s->view->meta))
        search->forgets_us = rw_shard_now_us(s) + EVERY_US;
}

static int prepare_run(struct rw_search *search, struct rw_err *err);

/* The query stays valid until done(), also if no run takes it. */
static void resolve_subqueries(struct rw_search *search)
{
    struct rw_run *idle = search->run;
    struct rw_err err;
    if (!rw_subqueries_proceed(search->subqueries))
        return;
    if (prepare_run(search, &err)) {
        rw_run_fail(idle, &err);
        return;
    }
    rw_run_replace(search->run, idle);
    rw_run_free(idle);
    rw_subqueries_free(search->subqueries);
    search->subqueries = NULL;
    search->is_admitted = false;
    admit_waiting(rw_search_engine_of(search->shard));
}

static void proceed(struct rw_search *search)
{
    struct rw_task *task;
    struct rw_err err;
    if (search->is_gathering || search->offloaded_work)
        return;
    rw_search_check_memory(search);
    if (search->memory.state == RW_SEARCH_GIVES_BACK) {
        if (!rw_search_give_back(search))
            return;
        admit_waiting(rw_search_engine_of(search->shard));
    }
    const bool must_end = is_due_to_end(search, &err);
    if (must_end)
        rw_run_fail(search->run, &err);
    else if (search->memory.state == RW_SEARCH_WAITS)
        return;
    if (search->subqueries && !rw_run_is_over(search->run))
        resolve_subqueries(search);
    if (search->context && !rw_run_is_over(search->run))
        rw_context_proceed(search->context);
    hand_out_rows(search);
    if (search->args.follow && search->has_begun && !rw_run_is_over(search->run))
        forget_deleted_topics(search);
    if (search->spread)
        rw_spread_proceed(search);
    while (!search->is_paused && (task = rw_run_next_task(search->run)))
        rw_search_send_task(search, task);
    if (!rw_run_is_over(search->run)) {
        gather_if_due(search);
        return;
    }
    rw_search_cancel_gets(search);
    const struct rw_account_scope outer = rw_account_enter(search->memory.account, RW_NO_CEILING);
    report_end(search, must_end ? &err : NULL);
    rw_account_leave(outer);
    if (search->spread)
        rw_spread_end(search);
    if (search->subqueries)
        rw_subqueries_end(search->subqueries);
    if (search->context)
        rw_context_end(search->context);
    if (search->away == 0 && search->is_silent)
        free_search(search);
}

void rw_search_returned(struct rw_search *search)
{
    search->away--;
    proceed(search);
}

static void search_woken(struct rw_shard *front, struct rw_msg *m)
{
    (void)front;
    struct rw_search *search = RW_CONTAINER(m, struct rw_search, wake);
    search->wake_is_sent = false;
    rw_search_returned(search);
}

void rw_search_wake(struct rw_search *search)
{
    if (search->wake_is_sent)
        return;
    search->wake_is_sent = true;
    search->away++;
    search->wake.run = search_woken;
    rw_shard_send(search->shard, &search->wake);
}

static void search_ticked(struct rw_timer *timer)
{
    struct rw_search *search = RW_CONTAINER(timer, struct rw_search, tick);
    rw_timer_start_in(search->shard->loop, timer, TICK_US);
    search->may_gather = true;
    rw_search_memory_tick(search, TICK_US);
    if (is_reading(search) && !search->is_silent && !search->offloaded_work) {
        search->active_us += TICK_US;
        if (search->active_us == LONG_US)
            admit_waiting(rw_search_engine_of(search->shard));
        if (search->args.progress && search->has_begun && search->active_us % PROGRESS_US == 0)
            search->args.progress(search->args.arg, rw_run_progress(search->run));
    }
    proceed(search);
}

static int check_room(struct rw_shard *s, struct rw_err *err)
{
    if (!s->partitions || rw_search_engine_of(s)->indexers[s->index].is_stopped)
        return rw_err_set(err, RW_E_AGAIN, "the broker is starting or stopping");
    if (rw_search_engine_of(s)->n_searches == SEARCHES_MAX)
        return rw_err_set(err, RW_E_AGAIN, "%d searches are running already", SEARCHES_MAX);
    return RW_OK;
}

static size_t tasks_max(const struct rw_shard *s)
{
    const int threads = rw_config_threads(s->broker->config, RW_THREADS_SEARCH);
    const int64_t affordable = (int64_t)(rw_search_limits(s).share / TASK_SHARE_BYTES);
    return (size_t)rw_min(threads, rw_max(affordable, 1));
}

/* Plain lines come in as many pages as it takes, so smaller pages cost only time. An export cannot
 * begin again, and several must fit beside each other. */
static size_t table_bytes(const struct rw_shard *s, const struct rw_query *q, bool follows)
{
    const int64_t bytes = settings(s)->search_memory_bytes;
    if (q->kind != RW_QUERY_ROWS || q->sort.n > 0 || q->before || q->after || follows)
        return (size_t)bytes;
    return (size_t)rw_min(bytes, (int64_t)(rw_search_limits(s).share / 32));
}

/* An earlier search of the request may have had the turn, which the shares of this one may need. */
static int open_account(struct rw_search *search, struct rw_err *err)
{
    struct rw_account *given = search->args.account;
    if (given)
        rw_search_pass_turn(rw_search_engine_of(search->shard), given);
    search->memory.account = given ? rw_account_ref(given) : rw_search_memory_begin(search->shard);
    return search->memory.account ? RW_OK : rw_err_set(err, RW_E_NOMEM, "out of memory");
}

static struct rw_run_args run_args_of(const struct rw_search *search, const struct rw_query *q)
{
    struct rw_shard *s = search->shard;
    struct rw_search_engine *e = rw_search_engine_of(s);
    return (struct rw_run_args){.env = s->env,
                                .cache = e->cache,
                                .store = rw_partitions_disk_full(s) ? NULL : e->store,
                                .tasks_max = tasks_max(s),
                                .page_rows = PAGE_ROWS,
                                .memory_bytes = table_bytes(s, q, search->args.follow),
                                .follow = search->args.follow,
                                .no_cache = search->args.no_cache,
                                .no_index = search->args.no_index,
                                .is_share = search->scope == RW_SEARCH_SHARE,
                                .position = search->args.position,
                                .schemas = &e->schemas};
}

/* One that merges inner searches cannot begin again when it is refused memory. */
static void note_begin(struct rw_search *search, bool has_inner_searches)
{
    search->has_begun = search->memory.has_handed_out = has_inner_searches;
    rw_search_set_ceiling(search);
}

/* A broker of an earlier release asks its shares for the context in their partitions. */
static bool has_context_of_streams(const struct rw_query *q, enum rw_search_scope scope)
{
    return (q->before || q->after) && q->context == RW_CONTEXT_OF_STREAM &&
           scope != RW_SEARCH_SHARE;
}

/* Hands the waiting query to a run. */
static int prepare_run(struct rw_search *search, struct rw_err *err)
{
    struct rw_query *q = search->waiting_query;
    const struct rw_run_args args = run_args_of(search, q);
    int rc = RW_OK;
    if (has_context_of_streams(q, search->scope))
        rc = rw_context_new(search, q, &search->context, err);
    else if (search->scope == RW_SEARCH_SPREAD &&
             !(search->spread = rw_spread_new(q, &search->args)))
        rc = rw_err_set(err, RW_E_NOMEM, "out of memory");
    if (rc || (rc = rw_run_new_for(q, &args, &search->run, err)) != RW_OK)
        return rc;
    search->waiting_query = NULL;
    note_begin(search, search->context);
    return RW_OK;
}

static int prepare_subqueries(struct rw_search *search, struct rw_err *err)
{
    if (search->args.follow)
        return rw_err_set(err, RW_E_INVAL,
                          "a query with a subquery cannot be followed, because the subquery's "
                          "values would become outdated");
    const struct rw_run_args args = run_args_of(search, search->waiting_query);
    search->subqueries = rw_subqueries_new(search, search->waiting_query);
    struct rw_query *idle = search->subqueries ? rw_query_new() : NULL;
    if (!idle)
        return rw_err_set(err, RW_E_NOMEM, "out of memory");
    note_begin(search, true);
    return rw_run_new(idle, &args, &search->run, err);
}

int rw_search_start_as(struct rw_shard *s, enum rw_search_scope scope, struct rw_query *take_query,
                       const struct rw_search_args *args, struct rw_search **ret_search,
                       struct rw_err *ret_err)
{
    int rc = check_room(s, ret_err);
    if (!rc && has_context_of_streams(take_query, scope))
        rc = rw_context_choose_topics(s, args->who, take_query, ret_err);
    if (!rc && scope != RW_SEARCH_SHARE)
        rc = rw_search_cover_routes(s, args->who, take_query, ret_err);
    struct rw_search *search = rc ? NULL : rw_alloc(sizeof(*search));
    if (!search) {
        rw_query_free(take_query);
        return rc ? rc : rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    }
    struct rw_search_engine *e = rw_search_engine_of(s);
    *search = (struct rw_search){.shard = s,
                                 .args = *args,
                                 .has_rows = take_query->kind == RW_QUERY_ROWS,
                                 .scope = scope,
                                 .waiting_query = take_query,
                                 .n_by = take_query->kind == RW_QUERY_GROUPS ? take_query->n_by : 0,
                                 .tick.fire = search_ticked,
                                 .may_gather = true};
    rc = rw_reading_begin(&search->reading, s, args->who, take_query, ret_err);
    if (args->follow && scope != RW_SEARCH_SHARE)
        search->reading.routes = rw_routes_seen_now(s, args->who, take_query);
    if (!rc)
        rc = open_account(search, ret_err);
    if (!rc)
        rc = rw_subquery_next(take_query->filter) ? prepare_subqueries(search, ret_err)
                                                  : prepare_run(search, ret_err);
    if (rc) {
        free_parts(search);
        rw_account_unref(search->memory.account);
        rw_free(search);
        return rc;
    }
    rw_list_init(&search->gets);
    rw_list_push(&e->searches, &search->link);
    e->n_searches++;
    rw_timer_start_in(s->loop, &search->tick, TICK_US);
    admit_waiting(e);
    *ret_search = search;
    return RW_OK;
}

int rw_search_start(struct rw_shard *s, struct rw_query *take_query,
                    const struct rw_search_args *args, struct rw_search **ret_search,
                    struct rw_err *ret_err)
{
    /* This may be inside done() of another, and the plan stays in the cache. */
    const struct rw_account_scope outer = rw_account_enter(NULL, RW_NO_CEILING);
    const int rc =
        rw_search_start_as(s, settings(s)->is_clustered ? RW_SEARCH_SPREAD : RW_SEARCH_NODE,
                           take_query, args, ret_search, ret_err);
    rw_account_leave(outer);
    return rc;
}

int rw_search_start_inner(struct rw_search *outer, struct rw_query *take_query,
                          struct rw_search_args args, struct rw_search **ret_search,
                          struct rw_err *ret_err)
{
    args.who = &outer->reading.who;
    args.no_cache = outer->args.no_cache;
    args.no_index = outer->args.no_index;
    const int rc = rw_search_start(outer->shard, take_query, &args, ret_search, ret_err);
    if (!rc)
        (*ret_search)->reading.time = (struct rw_limit){0}; /* the outer one counts it */
    return rc;
}

static void do_offloaded_work(struct rw_job *job)
{
    struct rw_search *search = RW_CONTAINER(job, struct rw_search, offloaded);
    const struct rw_account_scope outer =
        rw_search_memory_enter(search->shard, search->memory.account);
    search->offloaded_work(search->args.arg);
    rw_account_leave(outer);
}

static void offloaded_work_ended(struct rw_job *job)
{
    struct rw_search *search = RW_CONTAINER(job, struct rw_search, offloaded);
    search->offloaded_work = NULL;
    const struct rw_account_scope outer = rw_account_enter(search->memory.account, RW_NO_CEILING);
    search->offloaded_then(search->args.arg);
    rw_account_leave(outer);
    rw_search_returned(search);
}

void rw_search_offload(struct rw_search *search, void (*work)(void *arg), void (*then)(void *arg))
{
    search->offloaded = (struct rw_job){.work = do_offloaded_work, .done = offloaded_work_ended};
    search->offloaded_work = work;
    search->offloaded_then = then;
    search->away++;
    rw_shard_submit(search->shard, RW_JOB_SEARCH, &search->offloaded);
}

void rw_search_explain_refusal(struct rw_search *search, struct rw_err *err)
{
    rw_search_memory_check(search->shard, search->memory.account, err);
}

void rw_search_resume(struct rw_search *search)
{
    search->memory.stalled_us = 0;
    search->is_paused = false;
    rw_search_wake(search);
}

void rw_search_cancel(struct rw_search *search)
{
    search->is_silent = true;
    rw_search_wake(search);
}

const struct rw_search_progress *rw_search_progress(const struct rw_search *search)
{
    return rw_run_progress(search->run);
}

void rw_search_explain(const struct rw_search *search, struct rw_buf *out)
{
    rw_run_explain(search->run, out);
}

void rw_search_position(const struct rw_search *search, struct rw_buf *out)
{
    rw_run_position(search->run, out);
}
