/*
 * A search for matches with the context of their streams. It reads no log itself. An inner search
 * finds the matches, and pauses while each of them gets its context:
 *
 *   1. The window of the match's stream may have the lines already (window.h).
 *   2. Otherwise two more searches read the window anew, one on each side of the match. They look
 *      farther in time until they have enough, and read ahead where matches lie close together.
 *   3. A job finds out which of those lines match too, since a context ends at them.
 */
#include <math.h>
#include "base/mem.h"
#include "base/order.h"
#include "broker/search/engine.h"
#include "broker/search/routed.h"
#include "broker/search/window.h"
#include "line/text.h"
#include "logql/unpack.h"
#include "search/match.h"
#include "search/neighbours.h"
#include "search/query_pack.h"
#include "search/run/share.h"
#include "search/zones.h"

enum { NEAR_LINES = 256, AHEAD_MAX = 1024, AHEAD_BYTES_MAX = 1 << 20 };
/* The index is asked about all of a time range, however few lines are wanted. */
enum { FIRST_WITHIN_MS = 1000, WIDENING = 48 };
enum { STREAMS_MAX = 4096, PART_BYTES = 64 << 10 };

struct stream {
    struct rw_buf name;
    struct rw_window window;
    double ms_per_line; /* 0: not known */
    int64_t read_ahead; /* lines beyond those that its first match needed */
};

struct side_search {
    struct rw_context *context;
    struct rw_search *search; /* NULL: none runs */
    int64_t limit, within_ms;
};

struct rw_context {
    struct rw_search *search;
    struct rw_query *query; /* a copy that no run has changed */
    struct rw_context_shape shape;
    size_t bytes_max;
    struct rw_err err;

    struct rw_search *finder; /* of the matches; NULL: it has ended, as `end` says */
    struct rw_err end;
    bool has_started, has_part; /* the finder waits until its part has been handed out */
    struct rw_row_list matches, out;
    size_t next_match, matches_out;
    struct rw_buf position;

    struct rw_map streams;
    size_t window_bytes;
    struct stream *reading; /* NULL: none */
    struct side_search sides[RW_SIDES];
    struct rw_row_list found[RW_SIDES];

    /* While the job is out, these and the window that is being read are its own. */
    struct rw_job job;
    bool is_on_worker;
    atomic_bool stop;
    struct rw_matcher *compiled, *matcher;
    struct rw_search_record record;
    struct rw_err job_err;
};

static void fail_context(struct rw_context *x, const struct rw_err *err)
{
    if (!x->err.code)
        x->err = *err;
    rw_search_wake(x->search);
}

static void out_of_memory(struct rw_context *x)
{
    fail_context(x, &(struct rw_err){RW_E_NOMEM, "out of memory"});
}

static void check_size(struct rw_context *x, const struct rw_row_list *list)
{
    static const struct rw_err too_big = {
        RW_E_TOO_BIG,
        "the context is larger than rollway.search.memory.bytes: ask for fewer lines"};
    if (list->arena.used > x->bytes_max)
        fail_context(x, &too_big);
}

static void keep_rows(struct rw_context *x, struct rw_row_list *list,
                      const struct rw_search_row *rows, size_t n)
{
    const struct rw_account_scope outer =
        rw_search_memory_enter(x->search->shard, x->search->memory.account);
    for (size_t i = 0; i < n && !x->err.code; i++)
        if (!rw_row_list_add(list, &rows[i]))
            out_of_memory(x);
    rw_account_leave(outer);
    check_size(x, list);
}

/* ---- from start to end ---- */

static int copy_query(struct rw_shard *s, const struct rw_query *q, struct rw_query **ret_copy,
                      struct rw_err *err)
{
    struct rw_buf packed = {0};
    rw_query_pack(q, &packed);
    const int rc = packed.failed
                       ? rw_err_set(err, RW_E_NOMEM, "out of memory")
                       : rw_logql_unpack_query(rw_packed(&packed), rw_search_zone_files(s->env),
                                               ret_copy, err);
    rw_buf_deinit(&packed);
    return rc;
}

int rw_context_choose_topics(const struct rw_shard *s, const struct rw_principal *who,
                             struct rw_query *q, struct rw_err *ret_err)
{
    struct rw_filter *own = q->filter;
    struct rw_filter *topics =
        rw_neighbours_topics(q, NULL, q->context_topics ? q->context_topics : own);
    if (!topics)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    q->context_topics = q->filter = topics;
    const int rc = rw_search_cover_routes(s, who, q, ret_err);
    q->filter = own;
    return rc;
}

int rw_context_new(struct rw_search *search, const struct rw_query *q,
                   struct rw_context **ret_context, struct rw_err *ret_err)
{
    struct rw_context *x = rw_zalloc(sizeof(*x));
    if (!x)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    x->search = search;
    x->shape.lines[RW_EARLIER] = q->before;
    x->shape.lines[RW_LATER] = q->after;
    x->shape.toward = q->ascending || search->args.follow || q->sort.n > 0 ? RW_LATER : RW_EARLIER;
    x->bytes_max = (size_t)rw_config_broker(search->shard->broker->config)->search_memory_bytes;
    x->sides[RW_EARLIER].context = x->sides[RW_LATER].context = x;
    rw_search_record_init(&x->record);
    int rc = copy_query(search->shard, q, &x->query, ret_err);
    if (!rc && !(x->query->context_topics = rw_query_add_tree(x->query, NULL, q->context_topics)))
        rc = rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    if (!rc && (rc = rw_matcher_new(x->query->filter, &x->compiled, ret_err)) == RW_OK)
        rc = rw_matcher_copy(x->compiled, &x->stop, &x->matcher, ret_err);
    if (rc)
        rw_context_free(x);
    else
        *ret_context = x;
    return rc;
}

static void cancel_inner(struct rw_search **search)
{
    if (*search)
        rw_search_cancel(*search);
    *search = NULL;
}

void rw_context_end(struct rw_context *x)
{
    atomic_store(&x->stop, true);
    cancel_inner(&x->finder);
    cancel_inner(&x->sides[RW_EARLIER].search);
    cancel_inner(&x->sides[RW_LATER].search);
}

static void forget_streams(struct rw_context *x)
{
    struct stream *s;
    for (size_t at = 0; (s = rw_map_next(&x->streams, &at));) {
        rw_buf_deinit(&s->name);
        rw_row_list_clear(&s->window.lines);
        rw_free(s);
    }
    rw_map_deinit(&x->streams);
    x->streams = (struct rw_map){0};
    x->window_bytes = 0;
}

void rw_context_free(struct rw_context *x)
{
    if (!x)
        return;
    forget_streams(x);
    rw_row_list_clear(&x->matches);
    rw_row_list_clear(&x->out);
    rw_row_list_clear(&x->found[RW_EARLIER]);
    rw_row_list_clear(&x->found[RW_LATER]);
    rw_buf_deinit(&x->position);
    rw_search_record_deinit(&x->record);
    rw_matcher_free(x->matcher);
    rw_matcher_free(x->compiled);
    rw_query_free(x->query);
    rw_free(x);
}

/* ---- the matches ---- */

static void forget_windows(struct rw_context *x)
{
    struct stream *s;
    for (size_t at = 0; (s = rw_map_next(&x->streams, &at));)
        rw_row_list_clear(&s->window.lines);
    x->window_bytes = 0;
}

static void take_progress(void *arg, const struct rw_search_progress *progress)
{
    rw_run_set_progress(((struct rw_context *)arg)->search->run, progress);
}

static bool take_matches(void *arg, const struct rw_search_row *rows, size_t n)
{
    struct rw_context *x = arg;
    take_progress(x, rw_search_progress(x->finder));
    keep_rows(x, &x->matches, rows, n);
    if (x->search->args.follow) {
        rw_search_position(x->finder, &x->position);
        forget_windows(x); /* lines may have arrived between theirs */
    }
    if (x->position.failed)
        out_of_memory(x);
    x->has_part = true;
    rw_search_wake(x->search);
    return false;
}

static void finder_ended(void *arg, const struct rw_err *err)
{
    struct rw_context *x = arg;
    take_progress(x, rw_search_progress(x->finder));
    x->end = err ? *err : (struct rw_err){0};
    x->finder = NULL;
    rw_search_wake(x->search);
}

static void start_finder(struct rw_context *x)
{
    struct rw_search_args args = {.follow = x->search->args.follow,
                                  .arg = x,
                                  .rows = take_matches,
                                  .progress = take_progress,
                                  .done = finder_ended};
    struct rw_buf position = {0};
    struct rw_query *q = NULL;
    struct rw_err err = {RW_E_NOMEM, "out of memory"};
    x->has_started = true;
    if (x->search->args.position.n > 0) {
        rw_run_position(x->search->run, &position);
        args.position = rw_text_of(rw_packed(&position));
    }
    if (!position.failed && copy_query(x->search->shard, x->query, &q, &err) == RW_OK && q) {
        q->before = q->after = 0;
        q->only_fields = false;
    }
    if (!q || rw_search_start_inner(x->search, q, args, &x->finder, &err))
        fail_context(x, &err);
    rw_buf_deinit(&position);
}

/* ---- reading a window ---- */

static enum rw_side side_of(const struct side_search *s)
{
    return s == &s->context->sides[RW_LATER] ? RW_LATER : RW_EARLIER;
}

static bool take_neighbours(void *arg, const struct rw_search_row *rows, size_t n)
{
    struct side_search *s = arg;
    struct rw_context *x = s->context;
    struct rw_row_list *found = &x->found[side_of(s)];
    keep_rows(x, found, rows, n);
    if (found->n > (size_t)x->shape.lines[side_of(s)] && found->arena.used > AHEAD_BYTES_MAX) {
        cancel_inner(&s->search);
        rw_search_wake(x->search);
    }
    return true;
}

static void side_ended(void *arg, const struct rw_err *err)
{
    struct side_search *s = arg;
    s->search = NULL;
    if (err)
        fail_context(s->context, err);
    rw_search_wake(s->context->search);
}

static void search_side(struct rw_context *x, enum rw_side side, int64_t within_ms)
{
    struct side_search *s = &x->sides[side];
    const struct rw_search_args args = {.arg = s, .rows = take_neighbours, .done = side_ended};
    struct rw_err err = {RW_E_NOMEM, "out of memory"};
    s->within_ms = rw_min(within_ms, RW_NEIGHBOURS_WITHIN_MS);
    rw_row_list_clear(&x->found[side]);
    struct rw_query *q =
        rw_neighbours_query(x->query, rw_packed(&x->reading->name), &x->matches.at[x->next_match],
                            side == RW_LATER ? s->within_ms : -s->within_ms);
    if (q)
        q->limit = s->limit;
    if (!q || rw_search_start_inner(x->search, q, args, &s->search, &err))
        fail_context(x, &err);
}

/* The pace of the stream's last window tells how far to look, and whether to read ahead. */
static void read_window(struct rw_context *x, struct stream *s, const struct rw_search_row *match)
{
    const struct rw_row_list *last = &s->window.lines;
    if (last->n > 1) {
        const double first_ms = (double)last->at[0].raw.timestamp;
        s->ms_per_line =
            ((double)last->at[last->n - 1].raw.timestamp - first_ms + 1) / (double)(last->n - 1);
        const double lines_away = fabs((double)match->raw.timestamp - first_ms) / s->ms_per_line;
        s->read_ahead = lines_away < (double)last->n + NEAR_LINES
                            ? rw_min(2 * s->read_ahead + NEAR_LINES, AHEAD_MAX)
                            : s->read_ahead / 2;
    }
    x->reading = s;
    for (enum rw_side side = RW_EARLIER; side < RW_SIDES; side++) {
        const int64_t limit =
            x->shape.lines[side] + 1 + (side == x->shape.toward ? s->read_ahead : 0);
        const double expected_ms = fmin(s->ms_per_line * (double)limit, RW_NEIGHBOURS_WITHIN_MS);
        x->sides[side].limit = limit;
        search_side(x, side, expected_ms > 0 ? 2 * (int64_t)expected_ms + 1 : FIRST_WITHIN_MS);
    }
}

/* False: both sides have enough lines, or all that there are. */
static bool look_farther(struct rw_context *x)
{
    bool looks = false;
    for (enum rw_side side = RW_EARLIER; side < RW_SIDES; side++) {
        const int64_t within_ms = x->sides[side].within_ms;
        if (x->found[side].n > (size_t)x->shape.lines[side] || within_ms == RW_NEIGHBOURS_WITHIN_MS)
            continue;
        search_side(x, side, rw_max(within_ms * WIDENING, FIRST_WITHIN_MS));
        looks = true;
    }
    return looks;
}

/* 1: it matches; 0: it does not; < 0: an error, perhaps without words. */
static int test_line(struct rw_context *x, void *stage, const struct rw_search_row *row)
{
    const struct rw_query *q = x->query;
    if (row->raw.timestamp < q->from_ms || row->raw.timestamp >= q->to_ms)
        return 0;
    rw_search_record_set(&x->record, row->topic, row->partition, &row->raw);
    const enum rw_verdict verdict = rw_matcher_test(x->matcher, &x->record, RW_SAME_RECORD);
    if (verdict == RW_VERDICT_MAYBE)
        return rw_err_set(&x->job_err, RW_E_TOO_BIG, "a regular expression takes too many steps");
    if (verdict == RW_VERDICT_NO)
        return 0;
    return stage ? q->stage->apply(stage, &x->record, &x->job_err) : 1;
}

static void mark_matches(struct rw_job *job)
{
    struct rw_context *x = RW_CONTAINER(job, struct rw_context, job);
    const struct rw_query_stage *stage = x->query->stage;
    const struct rw_row_list *lines = &x->reading->window.lines;
    void *state = stage ? stage->open(stage, &x->stop) : NULL;
    int rc = stage && !state ? RW_E_NOMEM : RW_OK;
    for (size_t i = 0; rc >= 0 && i < lines->n && !atomic_load(&x->stop); i++)
        lines->at[i].context = (rc = test_line(x, state, &lines->at[i])) == 0;
    if (state)
        stage->close(state);
    if (rc == RW_E_NOMEM || x->record.failed)
        rw_err_set(&x->job_err, RW_E_NOMEM, "out of memory");
}

static void matches_marked(struct rw_job *job)
{
    struct rw_context *x = RW_CONTAINER(job, struct rw_context, job);
    x->is_on_worker = false;
    x->reading = NULL;
    if (x->job_err.code)
        fail_context(x, &x->job_err);
    rw_search_returned(x->search);
}

static void fill_window(struct rw_context *x)
{
    struct rw_window *w = &x->reading->window;
    if (x->window_bytes > x->bytes_max / 2)
        forget_windows(x);
    x->window_bytes -= w->lines.arena.used;
    const bool is_filled = rw_window_fill(w, &x->matches.at[x->next_match], x->found);
    x->window_bytes += w->lines.arena.used;
    rw_row_list_clear(&x->found[RW_EARLIER]);
    rw_row_list_clear(&x->found[RW_LATER]);
    if (!is_filled) {
        out_of_memory(x);
        return;
    }
    x->job = (struct rw_job){.work = mark_matches, .done = matches_marked};
    x->is_on_worker = true;
    x->search->away++;
    rw_shard_submit(x->search->shard, RW_JOB_SEARCH, &x->job);
}

/* ---- matches with their context ---- */

static bool has_name(const void *stream, const void *name)
{
    return rw_slice_eq(rw_packed(&((const struct stream *)stream)->name), rw_packed(name));
}

/* NULL: no memory. */
static struct stream *stream_of(struct rw_context *x, const struct rw_search_row *match)
{
    struct rw_buf name = {0};
    rw_search_record_set(&x->record, match->topic, match->partition, &match->raw);
    rw_neighbours_stream(&x->record, &name);
    const uint64_t hash = rw_hash(rw_packed(&name).p, name.n);
    struct stream *s = name.failed ? NULL : rw_map_get(&x->streams, hash, has_name, &name);
    if (s || name.failed) {
        rw_buf_deinit(&name);
        return s;
    }
    if (x->streams.n == STREAMS_MAX)
        forget_streams(x);
    if ((s = rw_zalloc(sizeof(*s))) && rw_map_put(&x->streams, hash, s) == RW_OK) {
        s->name = name;
        return s;
    }
    rw_free(s);
    rw_buf_deinit(&name);
    return NULL;
}

/* False: its window has to be read first. */
static bool show_next_match(struct rw_context *x)
{
    const struct rw_search_row *match = &x->matches.at[x->next_match];
    struct stream *s = stream_of(x, match);
    const int rc = s ? rw_window_show(&s->window, match, &x->shape, &x->out) : RW_E_NOMEM;
    if (rc < 0) {
        out_of_memory(x);
    } else if (rc == 0) {
        read_window(x, s, match);
    } else {
        x->next_match++;
        x->matches_out++;
        check_size(x, &x->out);
    }
    return rc > 0;
}

/* A position stands for all matches of a part, so a search that follows hands it out whole. */
static bool is_ready(const struct rw_context *x)
{
    const bool is_complete = x->has_part && x->next_match == x->matches.n;
    return is_complete || (!x->search->args.follow && x->out.n > 0);
}

static void add_context(struct rw_context *x)
{
    if (x->is_on_worker || x->sides[RW_EARLIER].search || x->sides[RW_LATER].search)
        return;
    if (x->reading) {
        if (!look_farther(x))
            fill_window(x);
        return;
    }
    while (x->next_match < x->matches.n && !x->err.code &&
           (x->search->args.follow || x->out.arena.used < PART_BYTES) && show_next_match(x))
        continue;
}

void rw_context_proceed(struct rw_context *x)
{
    struct rw_search *search = x->search;
    if (x->err.code) {
        rw_run_fail(search->run, &x->err);
        return;
    }
    if (!x->has_started)
        start_finder(x);
    const struct rw_account_scope outer =
        rw_search_memory_enter(search->shard, search->memory.account);
    add_context(x);
    rw_account_leave(outer);
    if (!x->finder && !x->has_part && !x->err.code)
        rw_run_fail(search->run, &x->end);
}

bool rw_context_take_rows(struct rw_context *x, const struct rw_search_row **ret_rows,
                          size_t *ret_n)
{
    if (x->err.code || rw_run_is_over(x->search->run) || !is_ready(x))
        return false;
    if (x->position.n > 0)
        rw_run_add_position(x->search->run, rw_text_of(rw_packed(&x->position)));
    rw_run_count_matches(x->search->run, x->matches_out);
    x->matches_out = x->position.n = 0;
    *ret_rows = x->out.at;
    *ret_n = x->out.n;
    return !rw_run_is_over(x->search->run);
}

void rw_context_release_rows(struct rw_context *x)
{
    rw_row_list_clear(&x->out);
    if (x->next_match < x->matches.n)
        return;
    rw_row_list_clear(&x->matches);
    x->next_match = 0;
    x->has_part = false;
    if (x->finder)
        rw_search_resume(x->finder);
}
