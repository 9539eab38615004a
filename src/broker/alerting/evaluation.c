/* See evaluation.h. Lines are an addition: if they are slow or fail, the alert goes without them,
 * and the next evaluation looks again. */
#include "broker/alerting/evaluation.h"

#include "base/mem.h"
#include "base/order.h"
#include "broker/alerting/topics.h"
#include "broker/coordinator/cell.h"
#include "broker/search/engine.h"
#include "broker/search/memory.h"
#include "broker/search/search.h"
#include "line/runtime.h"
#include "line/text.h"
#include "search/zones.h"

enum { MEMORY_MAX = 128 << 20, LINES = 3 };
/* After the first no further finding is looked up, and after the second none is waited for. */
enum { LINES_US = 1000000, LINES_US_MAX = 10000000 };

struct rw_evaluation {
    struct rw_shard *shard;
    struct rw_evaluation_args args;
    struct rw_arena arena;
    struct rw_rule rule;
    struct rw_rule_group group;
    struct rw_principal who;

    struct rw_condition condition;
    struct rw_account *account;
    struct rw_search *search;     /* that runs */
    const struct rw_query *query; /* its own */
    size_t n_searched;
    struct rw_job job;
    struct rw_timer time_limit;
    bool is_on_worker, is_canceled;

    struct rw_evaluation_result result;
    size_t n_looked_up; /* findings */
    int64_t lines_until_us;
    struct rw_buf lines;
    bool has_stream; /* the selector that is being probed */
    size_t n_probed_stored;
};

static void end_evaluation(struct rw_evaluation *e)
{
    if (e->search)
        rw_search_cancel(e->search);
    rw_timer_stop(e->shard->loop, &e->time_limit);
    rw_search_memory_end(e->shard, e->account);
    e->result.err = e->condition.v.err;
    /* This may be inside a search's callback, and alerts are not to be charged to it. */
    const struct rw_account_scope outer = rw_account_enter(NULL, RW_NO_CEILING);
    if (!e->is_canceled)
        e->args.done(e->args.arg, &e->result);
    rw_account_leave(outer);
    rw_cells_release(e->shard);
    rw_buf_deinit(&e->lines);
    rw_arena_deinit(&e->arena);
    rw_free(e);
}

void rw_evaluation_cancel(struct rw_evaluation *e)
{
    e->is_canceled = true;
    e->condition.v.stop = true;
    if (!e->is_on_worker)
        end_evaluation(e);
}

static int start_search(struct rw_evaluation *e, struct rw_query *take_query,
                        struct rw_search_args args, struct rw_err *ret_err)
{
    if (!take_query || !rw_query_of_tenants(take_query, e->args.place.tenant.p)) {
        rw_query_free(take_query);
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    }
    args.who = &e->who;
    args.arg = e;
    e->query = take_query;
    return rw_search_start(e->shard, take_query, &args, &e->search, ret_err);
}

/* ---- the last step: selections that have found nothing (logql/stored_probe.h) ---- */

static void probe_stored_lines(struct rw_evaluation *e);

static bool take_stored_line(void *arg, const struct rw_search_row *rows, size_t n)
{
    (void)rows;
    ((struct rw_evaluation *)arg)->result.matches_only_stored |= n > 0;
    return true;
}

/* The findings are complete, so a probe that fails costs only its warning. */
static void stored_probe_ended(void *arg, const struct rw_err *err)
{
    struct rw_evaluation *e = arg;
    (void)err;
    e->search = NULL;
    probe_stored_lines(e);
}

static void probe_stored_lines(struct rw_evaluation *e)
{
    const struct rw_search_args args = {.rows = take_stored_line, .done = stored_probe_ended};
    const struct rw_condition *c = &e->condition;
    struct rw_err err;
    while (c->logql.root && e->n_probed_stored < c->n_searches) {
        const size_t i = e->n_probed_stored++;
        e->result.has_matches |= c->v.buckets[i].n > 0;
        struct rw_query *q = c->v.buckets[i].n > 0 ? NULL : rw_condition_probe_stored(c, i);
        if (q && start_search(e, q, args, &err) == RW_OK)
            return;
    }
    end_evaluation(e);
}

/* ---- lines ---- */

static void look_up_lines(struct rw_evaluation *e);

static struct rw_str keep_text(struct rw_evaluation *e, struct rw_buf *take_text)
{
    const char *text = rw_buf_cstr(take_text);
    const struct rw_str kept = take_text->failed ? RW_STR_NULL : rw_arena_str(&e->arena, text);
    rw_buf_deinit(take_text);
    rw_buf_init(take_text);
    return kept;
}

static bool take_lines(void *arg, const struct rw_search_row *rows, size_t n)
{
    struct rw_evaluation *e = arg;
    for (size_t i = 0; i < n; i++) {
        struct rw_line_written w;
        e->lines.failed |=
            !rw_line_as_written(rw_text_of(rows[i].raw.value), RW_WRAPPERS_ALL, &e->arena, &w);
        if (w.text.n > 0)
            rw_finding_put_line(&e->lines, w.text);
    }
    return true;
}

static void go_to_next_finding(struct rw_evaluation *e)
{
    e->n_looked_up++;
    e->n_searched = 0;
    rw_buf_clear(&e->lines);
}

static void lines_ended(void *arg, const struct rw_err *err)
{
    struct rw_evaluation *e = arg;
    e->search = NULL;
    if (err)
        go_to_next_finding(e);
    look_up_lines(e);
}

/* Of the first of the condition's searches that has any. False: all is found that there is. */
static bool search_lines(struct rw_evaluation *e, const struct rw_finding *f,
                         struct rw_err *ret_err)
{
    const struct rw_search_args args = {.rows = take_lines, .done = lines_ended};
    while (e->lines.n == 0 && e->n_searched < e->condition.n_searches && !ret_err->code) {
        struct rw_query *q = rw_condition_lines(&e->condition, e->n_searched++, f->series);
        if (!q)
            continue;
        q->limit = LINES;
        if (start_search(e, q, args, ret_err) == RW_OK)
            return true;
    }
    return false;
}

static void look_up_lines(struct rw_evaluation *e)
{
    for (; e->n_looked_up < e->result.found.n; go_to_next_finding(e)) {
        struct rw_finding *f = &e->result.found.at[e->n_looked_up];
        struct rw_err err = {0};
        struct rw_buf link = {0};
        if (e->n_searched == 0 && rw_shard_now_us(e->shard) > e->lines_until_us)
            break;
        if (e->n_searched == 0 && !e->args.wants_lines(e->args.arg, f->labels))
            continue;
        if (!f->link.p) {
            rw_finding_put_link(&link, &e->args.place, &e->condition, f->series);
            f->link = keep_text(e, &link);
        }
        if (search_lines(e, f, &err))
            return;
        if (!err.code)
            f->lines = keep_text(e, &e->lines);
    }
    probe_stored_lines(e);
}

static void lines_are_late(struct rw_timer *t)
{
    end_evaluation(RW_CONTAINER(t, struct rw_evaluation, time_limit));
}

/* ---- selectors. A probe that is slow or fails only gives no warning. ---- */

static void probe_next_selector(struct rw_evaluation *e);

static bool take_probed(void *arg, const struct rw_search_row *rows, size_t n)
{
    (void)rows;
    ((struct rw_evaluation *)arg)->has_stream |= n > 0;
    return true;
}

static void probe_ended(void *arg, const struct rw_err *err)
{
    struct rw_evaluation *e = arg;
    e->search = NULL;
    if (!err && !e->has_stream)
        e->result.streams = RW_STREAMS_LACKING;
    probe_next_selector(e);
}

static void probe_next_selector(struct rw_evaluation *e)
{
    const struct rw_search_args args = {.rows = take_probed, .done = probe_ended};
    struct rw_condition *c = &e->condition;
    struct rw_err err;
    while (c->logql.root && e->n_searched < c->n_searches) {
        const size_t i = e->n_searched++;
        e->has_stream = c->v.buckets[i].n > 0;
        if (e->has_stream)
            continue;
        if (!e->args.probes)
            e->result.streams = RW_STREAMS_UNKNOWN;
        else if (start_search(e, rw_condition_probe(c, i), args, &err) == RW_OK)
            return;
    }
    probe_stored_lines(e);
}

/* ---- findings ---- */

static void make_findings(struct rw_job *job)
{
    struct rw_evaluation *e = RW_CONTAINER(job, struct rw_evaluation, job);
    if (e->condition.v.err.code)
        return;
    const struct rw_account_scope outer = rw_search_memory_enter(e->shard, e->account);
    e->result.found = rw_findings_make(&e->condition, &e->args.place);
    rw_account_leave(outer);
}

static void findings_made(struct rw_job *job)
{
    struct rw_evaluation *e = RW_CONTAINER(job, struct rw_evaluation, job);
    struct rw_err *err = &e->condition.v.err;
    e->is_on_worker = false;
    if (e->account)
        (void)rw_search_memory_check(e->shard, e->account, err);
    if (e->condition.v.stop)
        rw_err_set(err, RW_E_TIMEOUT, "it took longer than rollway.search.timeout.ms");
    if (err->code) {
        end_evaluation(e);
        return;
    }
    e->n_searched = 0;
    e->time_limit.fire = lines_are_late;
    e->lines_until_us = rw_shard_now_us(e->shard) + LINES_US;
    rw_timer_start_in(e->shard->loop, &e->time_limit, LINES_US_MAX);
    e->result.streams = RW_STREAMS_FINE;
    if (e->result.found.n > 0)
        look_up_lines(e);
    else
        probe_next_selector(e);
}

static void findings_are_late(struct rw_timer *t)
{
    RW_CONTAINER(t, struct rw_evaluation, time_limit)->condition.v.stop = true;
}

/* ---- the condition's searches ---- */

static void run_next_search(struct rw_evaluation *e);

static void take_groups(void *arg, const struct rw_search_group *groups, size_t n)
{
    struct rw_evaluation *e = arg;
    const struct rw_account_scope outer = rw_search_memory_enter(e->shard, e->account);
    rw_condition_take(&e->condition, e->n_searched - 1, e->query, groups, n);
    rw_account_leave(outer);
}

/* A search passes over a topic that is off, or not taken for logs any more, and would look well. */
static void look_for_gap_in(struct rw_evaluation *e, const struct rw_meta_topic *t)
{
    struct rw_topic_config config;
    int rc = rw_topic_config_of(e->shard->config, t, &config);
    if (rc == RW_OK)
        rc = e->args.has_lost_topic(e->args.arg, t->id, rw_topic_holds_logs(t, &config));
    if (rc < 0)
        rw_err_set(&e->result.gap, rc, "out of memory");
    else if (config.search == RW_SEARCH_OFF && rw_alerting_query_fits(e->query, t))
        rw_err_set(&e->result.gap, RW_E_INVAL,
                   "rollway.search was turned off for %.150s: turn it on, or load the group "
                   "again to do without",
                   t->name);
    else if (rc && rw_alerting_query_fits(e->query, t) && !rw_alerting_query_names(e->query, t))
        rw_err_set(&e->result.gap, RW_E_INVAL,
                   "%.120s does not look like logs any more: set rollway.search=on for it, or "
                   "load the group again to do without",
                   t->name);
}

static void look_for_gap(struct rw_evaluation *e)
{
    size_t at = 0;
    for (const struct rw_meta_topic *t;
         !e->result.gap.code && (t = rw_map_next(&e->shard->view->meta.by_name, &at));)
        if (e->args.knows_topic(e->args.arg, t->name))
            look_for_gap_in(e, t);
}

static void search_ended(void *arg, const struct rw_err *err)
{
    struct rw_evaluation *e = arg;
    const struct rw_search_progress *progress = rw_search_progress(e->search);
    if (!err && progress->records_held_back > 0)
        e->result.warning = "an open transaction holds records back from its search";
    else if (!err && progress->records_undecoded > 0)
        e->result.warning = "its search has met records with schemas that it could not decode";
    else if (!err && progress->partitions == 0 && progress->skipped_by_time == 0)
        e->result.warning =
            "it has searched nothing: no topic fits, or has lines that look like logs";
    if (!err && e->args.knows_topic)
        look_for_gap(e);
    e->search = NULL;
    if (err)
        e->condition.v.err = *err;
    run_next_search(e);
}

/* An error takes the way over the worker too, so that done() is always later. */
static void run_next_search(struct rw_evaluation *e)
{
    struct rw_condition *c = &e->condition;
    const struct rw_search_args args = {
        .account = e->account, .groups = take_groups, .done = search_ended};
    if (!c->v.err.code && e->n_searched < c->n_searches &&
        start_search(e, rw_condition_search(c, e->n_searched++), args, &c->v.err) == RW_OK)
        return;
    const int64_t limit_ms = rw_config_broker(e->shard->config)->search_timeout_ms;
    e->time_limit.fire = findings_are_late;
    rw_timer_start_in(e->shard->loop, &e->time_limit, rw_min(limit_ms, INT32_MAX) * 1000);
    e->is_on_worker = true;
    e->job = (struct rw_job){.work = make_findings, .done = findings_made};
    rw_shard_submit(e->shard, RW_JOB_SEARCH, &e->job);
}

/* ---- beginning. A rule may be replaced while a worker has it. ---- */

static bool copy_text(struct rw_arena *arena, struct rw_str *text)
{
    text->p = rw_arena_cstr(arena, *text);
    return text->p;
}

static bool copy_pairs(struct rw_arena *arena, struct rw_pairs *pairs)
{
    struct rw_pair *copies = rw_arena_array(arena, pairs->n + 1, sizeof(*copies));
    for (size_t i = 0; copies && i < pairs->n; i++) {
        copies[i] = pairs->at[i];
        if (!copy_text(arena, &copies[i].name) || !copy_text(arena, &copies[i].value))
            return false;
    }
    pairs->at = copies;
    return copies;
}

static bool copy_args(struct rw_evaluation *e)
{
    struct rw_arena *a = &e->arena;
    struct rw_rule_place *place = &e->args.place;
    e->rule = *place->rule;
    e->group = (struct rw_rule_group){.limit = place->group->limit, .labels = place->group->labels};
    place->rule = &e->rule;
    place->group = &e->group;
    place->console = rw_arena_cstr(a, rw_str(place->console));
    return place->console && rw_principal_copy(e->args.who, a, &e->who) &&
           copy_text(a, &place->tenant) && copy_text(a, &e->rule.name) &&
           copy_text(a, &e->rule.expr) && copy_pairs(a, &e->rule.labels) &&
           copy_pairs(a, &e->rule.annotations) && copy_pairs(a, &e->group.labels);
}

struct rw_evaluation *rw_evaluation_begin(struct rw_shard *s, const struct rw_evaluation_args *args)
{
    struct rw_evaluation *e = rw_zalloc(sizeof(*e));
    if (!e)
        return NULL;
    e->shard = s;
    e->args = *args;
    rw_arena_init(&e->arena, MEMORY_MAX);
    rw_cells_hold(s);
    e->account = rw_search_memory_begin(s);
    if (!e->account || !copy_args(e))
        rw_err_set(&e->condition.v.err, RW_E_NOMEM, "out of memory");
    else if (!rw_condition_init(&e->condition, e->rule.expr,
                                args->at_ms - args->place.group->offset_ms, &e->arena))
        rw_logql_use_zones(&e->condition.logql, rw_search_zone_files(s->env));
    e->result.window_ms = e->condition.window_ms;
    run_next_search(e);
    return e;
}
