/*
 * Rows are found a page at a time. Pieces are read in the order of the soonest row they can have;
 * once the page is full, its last row is a cutoff that rules out most of the others unread. The
 * next page begins behind that row. So memory is bounded however late records are, and a reader
 * that pauses holds no file.
 */
#include <inttypes.h>
#include <stdlib.h>
#include "base/mem.h"
#include "search/run/state.h"

enum { LOOK_AHEAD = 256, CONTEXT_PAGE_ROWS = 256, COLD_WIDENING = 4, FIRST_TASKS = 2 };

static int check_arguments(const struct rw_query *q, const struct rw_run_args *args,
                           struct rw_err *err)
{
    if (args->follow && (q->kind != RW_QUERY_ROWS || q->sort.n > 0))
        return rw_err_set(err, RW_E_INVAL, "a query that counts or sorts can not be followed");
    return rw_totals_check(q, err);
}

static int prepare(struct rw_run *run, struct rw_err *err)
{
    const struct rw_run_args *args = &run->args;
    struct rw_query *q = run->query;
    uint64_t seed;
    run->rows_left = q->limit < 0 || q->kind != RW_QUERY_ROWS ? UINT64_MAX : (uint64_t)q->limit;
    if (args->follow) {
        q->ascending = false;
        run->rows_left = q->limit < 0 || args->position.n > 0 ? 0 : run->rows_left;
    }
    int rc = check_arguments(q, args, err);
    if (!rc)
        rc = rw_plan_init(&run->plan, q, args->no_cache ? NULL : args->cache, err);
    if (!rc)
        rc = rw_matcher_copy(run->plan.compiled->matcher, &run->stop, &run->matcher, err);
    if (!rc && args->follow && args->position.n > 0)
        rc = rw_run_read_position(run, args->position, err);
    if (rc)
        return rc;
    run->cold_reach = rw_run_reads_all(run) ? SIZE_MAX : 1;
    run->tasks = rw_alloc_array(args->tasks_max, sizeof(*run->tasks));
    if (!run->tasks)
        return rw_err_set(err, RW_E_NOMEM, "out of memory");
    args->env->rand->fill(args->env->rand, &seed, sizeof(seed));
    for (size_t i = 0; i < args->tasks_max; i++)
        rw_task_init(&run->tasks[i], run, seed);
    return RW_OK;
}

int rw_run_new_for(struct rw_query *query, const struct rw_run_args *args, struct rw_run **ret_run,
                   struct rw_err *ret_err)
{
    struct rw_run *run = rw_alloc(sizeof(*run));
    if (!run)
        return rw_err_set(ret_err, RW_E_NOMEM, "out of memory");
    *run = (struct rw_run){.args = *args,
                           .query = query,
                           .started_ms = rw_wall_ms(args->env->clock),
                           .started_us = rw_mono_us(args->env->clock),
                           .cursor = RW_RANK_FIRST,
                           .pieces_per_task = RW_TASK_PIECES_MAX};
    rw_search_record_init(&run->record);
    int rc = prepare(run, ret_err);
    if (rc) {
        run->query = NULL;
        rw_run_free(run);
        return rc;
    }
    *ret_run = run;
    return RW_OK;
}

int rw_run_new(struct rw_query *take_query, const struct rw_run_args *args, struct rw_run **ret_run,
               struct rw_err *ret_err)
{
    const int rc = rw_run_new_for(take_query, args, ret_run, ret_err);
    if (rc)
        rw_query_free(take_query);
    return rc;
}

void rw_run_free(struct rw_run *run)
{
    if (!run)
        return;
    for (size_t i = 0; run->tasks && i < run->args.tasks_max; i++)
        rw_task_deinit(&run->tasks[i]);
    for (size_t i = 0; i < run->pieces.n; i++)
        rw_piece_free_spans(&run->pieces.at[i]);
    for (size_t i = 0; i < run->n_shared; i++)
        rw_buf_deinit(&run->shared[i]);
    rw_free(run->shared);
    rw_free(run->tasks);
    rw_free(run->pieces.at);
    rw_run_free_targets(run);
    rw_free(run->rows);
    rw_page_deinit(&run->page);
    rw_search_record_deinit(&run->record);
    rw_matcher_free(run->matcher);
    rw_plan_deinit(&run->plan);
    rw_query_free(run->query);
    rw_free(run);
}

/* ---- from phase to phase ---- */

void rw_run_fail(struct rw_run *run, const struct rw_err *err)
{
    if (run->phase != RW_RUN_OVER)
        run->err = *err;
    run->phase = RW_RUN_OVER;
    atomic_store(&run->stop, true);
}

void rw_run_out_of_memory(struct rw_run *run)
{
    rw_run_fail(run, &(struct rw_err){RW_E_NOMEM, "out of memory"});
}

/* What could be read has been handed out; damage that was skipped is reported after it. */
static void end_run(struct rw_run *run)
{
    run->progress.records_done = run->progress.records_total;
    rw_run_fail(run, &run->damage);
}

void rw_run_begin(struct rw_run *run)
{
    if (run->phase != RW_RUN_NEW)
        return;
    rw_run_sort_targets(run);
    run->phase = RW_RUN_SURVEY;
    run->next_target = run->rows_left ? 0 : run->n_targets;
    rw_run_advance(run);
}

bool rw_run_restart(struct rw_run *run)
{
    if (run->tasks_out)
        return false;
    for (struct rw_task *t = run->tasks; t < run->tasks + run->args.tasks_max; t++) {
        const uint64_t seed = t->totals.seed;
        rw_task_deinit(t);
        rw_task_init(t, run, seed);
    }
    while (run->pieces.n > 0)
        rw_piece_free_spans(&run->pieces.at[--run->pieces.n]);
    rw_page_deinit(&run->page);
    if (run->n_targets > 0) /* else it is that of the shares, whose totals it keeps */
        run->progress =
            (struct rw_search_progress){.records_held_back = run->progress.records_held_back};
    run->was_restarted = true;
    run->cursor = RW_RANK_FIRST;
    run->err = (struct rw_err){0};
    run->phase = RW_RUN_NEW;
    atomic_store(&run->stop, false);
    rw_run_begin(run);
    return true;
}

void rw_run_shrink(struct rw_run *run)
{
    for (struct rw_task *t = run->tasks; t < run->tasks + run->args.tasks_max; t++) {
        if (t->is_out)
            continue;
        rw_batches_deinit(&t->batches);
        t->batches = (struct rw_batches){0};
        rw_decoding_deinit(&t->decoding);
    }
}

static int by_soonest(const void *a, const void *b)
{
    const struct rw_piece *x = a, *y = b;
    int order = rw_rank_compare(x->soonest, y->soonest);
    return order ? order : (x->from < y->from) - (x->from > y->from);
}

static void begin_page(struct rw_run *run)
{
    const struct rw_query *q = run->query;
    struct rw_page *page = &run->page;
    page->by_field = q->kind == RW_QUERY_ROWS && q->sort.n > 0;
    page->n_max = run->args.page_rows + page->by_field; /* one more tells that there are too many */
    if ((q->before || q->after) && !page->by_field && !run->args.follow &&
        page->n_max > CONTEXT_PAGE_ROWS)
        page->n_max = CONTEXT_PAGE_ROWS;
    if (page->n_max > run->rows_left)
        page->n_max = run->rows_left;
    page->bytes_max = run->args.memory_bytes / 4;
    page->cutoff = RW_RANK_LAST;
    run->ahead_bytes_per_offset =
        (double)run->args.memory_bytes / (double)(run->progress.records_total + 1);
    for (size_t i = 0; i < run->pieces.n; i++) {
        struct rw_piece *p = &run->pieces.at[i];
        p->state = p->has_spans && !p->n_spans ? RW_PIECE_DONE : RW_PIECE_DUE;
        if (p->n_spans)
            p->soonest = p->spans[0].soonest;
    }
    if (run->pieces.n > 1)
        qsort(run->pieces.at, run->pieces.n, sizeof(*run->pieces.at), by_soonest);
    rw_list_init(&run->splits);
    run->page_work_us = 0;
    run->first_open = 0;
    run->phase = RW_RUN_READ;
}

bool rw_run_has_pages(const struct rw_run *run)
{
    const struct rw_query *q = run->query;
    return q->kind == RW_QUERY_ROWS && q->sort.n <= 0 && (uint64_t)q->limit > run->args.page_rows;
}

bool rw_run_reads_all(const struct rw_run *run)
{
    const struct rw_query *q = run->query;
    return q->kind != RW_QUERY_ROWS || q->sort.n > 0 || q->limit < 0;
}

/* It covers at most twice the time of the page before. Without a cutoff from the start, a task
 * would fill its page with late records that belong to pages far ahead. */
static void begin_next_page(struct rw_run *run)
{
    const uint64_t covered_ms = (uint64_t)run->page.cutoff.ms - (uint64_t)run->cursor.ms;
    int64_t until_ms;
    run->cursor = run->page.cutoff;
    begin_page(run);
    if (rw_run_has_pages(run) && covered_ms < INT64_MAX / 4 &&
        !__builtin_add_overflow(run->cursor.ms, 2 * (int64_t)covered_ms + 1, &until_ms))
        run->page.cutoff.ms = until_ms;
}

bool rw_run_page_is_complete(struct rw_run *run)
{
    const struct rw_pieces *pieces = &run->pieces;
    while (run->first_open < pieces->n && pieces->at[run->first_open].state == RW_PIECE_DONE)
        run->first_open++;
    return run->first_open == pieces->n ||
           rw_rank_before(run->page.cutoff, pieces->at[run->first_open].soonest);
}

/* The lines before following are one page. Loki's limit for them is only an upper bound. */
static void follow_if_complete(struct rw_run *run)
{
    struct rw_err err;
    if (run->page.n >= run->rows_left || !rw_rank_before(run->page.cutoff, RW_RANK_LAST) ||
        run->query->origin.kind != RW_ORIGIN_OWN) {
        rw_run_begin_following(run);
        return;
    }
    rw_err_set(&err, RW_E_TOO_BIG,
               "only %zu of these lines can come before following (one page, of at most a quarter "
               "of rollway.search.memory.bytes): lower the limit",
               run->page.n);
    rw_run_fail(run, &err);
}

void rw_run_advance(struct rw_run *run)
{
    rw_small_skip_surveys(run);
    if (run->phase == RW_RUN_SURVEY && run->next_target == run->n_targets && !run->tasks_out)
        begin_page(run);
    if (run->phase == RW_RUN_READ && !run->rows_left && !run->args.follow)
        end_run(run);
    while (run->phase == RW_RUN_READ && rw_run_page_is_complete(run) && !run->tasks_out) {
        if (run->query->kind != RW_QUERY_ROWS) {
            run->phase = RW_RUN_MERGE;
        } else if (run->args.follow) {
            follow_if_complete(run);
        } else if (run->page.n > 0) {
            break;
        } else if (rw_rank_before(run->page.cutoff, RW_RANK_LAST)) {
            begin_next_page(run);
        } else {
            end_run(run);
        }
    }
}

/* ---- handing out tasks ---- */

static bool may_get_cutoff(const struct rw_run *run)
{
    return run->query->kind == RW_QUERY_ROWS && !run->page.by_field;
}

/*
 * A task that begins before the page has its cutoff reads what may not be needed. So a page begins
 * with two tasks, and gets another for each turn of work that it has taken: what is read in vain
 * stays in proportion. Tasks that wait for the store take no thread.
 */
static bool has_room_for_task(const struct rw_run *run)
{
    const bool is_narrow =
        run->phase == RW_RUN_READ && may_get_cutoff(run) && !run->waits_for_store;
    return run->tasks_out < run->args.tasks_max &&
           (!is_narrow || run->tasks_out < FIRST_TASKS + run->page_work_us / RW_TASK_TURN_US);
}

/* A count reads every piece, so the first task must leave some for the other threads. */
static size_t pieces_for_a_task(const struct rw_run *run, size_t most)
{
    const size_t threads = run->args.tasks_max;
    const size_t share = (run->pieces.n - run->first_open + threads - 1) / threads;
    return run->query->kind != RW_QUERY_ROWS && share < most ? share : most;
}

/*
 * The soonest piece that is due, and more of its partition or of other small logs: a look-up in a
 * stripe takes less time than handing a task to a thread. A task gets the bytes of its cold pieces
 * together, so it takes many of those. But the newest lines must not depend on the store: under a
 * limit, the first cold piece waits until all before it are done.
 */
static void assign_pieces(struct rw_run *run, struct rw_task *t)
{
    const size_t wanted = pieces_for_a_task(run, run->pieces_per_task);
    const size_t wanted_cold = pieces_for_a_task(run, RW_TASK_PIECES_MAX);
    size_t end = run->pieces.n;
    for (size_t i = run->first_open; i < end && t->n_pieces < RW_TASK_PIECES_MAX; i++) {
        struct rw_piece *p = &run->pieces.at[i];
        if (rw_rank_before(run->page.cutoff, p->soonest) ||
            t->n_pieces >= (p->is_cold ? wanted_cold : wanted))
            break;
        if (p->state != RW_PIECE_DUE ||
            (t->target && p->target != t->target && !rw_small_may_join(t, p->target)) ||
            (p->is_cold && i - run->first_open >= run->cold_reach))
            continue;
        if (!t->target && end > i + LOOK_AHEAD)
            end = i + LOOK_AHEAD;
        t->target = t->target ? t->target : p->target;
        t->pieces[t->n_pieces++] = p;
        p->state = RW_PIECE_OUT;
    }
}

/* In turn, so that a busy partition does not hide the others. NULL: none has unread records. */
static struct rw_target *next_to_follow(const struct rw_run *run)
{
    for (size_t i = 0; i < run->n_targets; i++) {
        struct rw_target *t = run->targets[(run->next_target + i) % run->n_targets];
        if (t->followed < t->partition.end)
            return t;
    }
    return NULL;
}

static bool may_follow_on(const struct rw_run *run)
{
    return run->phase == RW_RUN_FOLLOW && !run->tasks_out && !run->position_moved;
}

struct rw_task *rw_run_next_task(struct rw_run *run)
{
    if (!has_room_for_task(run))
        return NULL;
    const bool merges = run->phase == RW_RUN_MERGE;
    struct rw_task *t = merges ? rw_sum_next_task(run) : run->tasks;
    if (!t)
        return NULL;
    while (t->is_out)
        t++;
    t->target = NULL;
    t->part = NULL;
    t->n_pieces = t->pieces_left = 0;
    if (run->phase == RW_RUN_SURVEY && run->next_target < run->n_targets) {
        t->target = run->targets[run->next_target++];
        rw_small_skip_surveys(run);
    } else if (run->phase == RW_RUN_READ) {
        if (!rw_split_assign_part(run, t))
            assign_pieces(run, t);
    } else if (may_follow_on(run) && (t->target = next_to_follow(run))) {
        run->next_target = (size_t)t->target->position + 1;
        t->followed = t->target->partition.end;
    }
    if (!t->target && !merges)
        return NULL;
    const struct rw_page *page = &run->page;
    rw_page_deinit(&t->page);
    t->page =
        (struct rw_page){page->n_max, page->bytes_max, page->by_field, .cutoff = page->cutoff};
    t->phase = run->phase;
    t->progress = (struct rw_search_progress){0};
    t->turn_us = !may_get_cutoff(run) && rw_split_is_likely(run, t) ? RW_TASK_SHORT_TURN_US
                                                                    : RW_TASK_TURN_US;
    t->work_told_us = 0;
    t->surveyed.n = t->batches.damaged = 0;
    t->is_out = true;
    run->tasks_out++;
    return t;
}

/* ---- taking them back ---- */

void rw_search_progress_add(struct rw_search_progress *sum, const struct rw_search_progress *more)
{
    uint64_t a[sizeof(*sum) / sizeof(uint64_t)], b[sizeof(*sum) / sizeof(uint64_t)];
    memcpy(a, sum, sizeof(a));
    memcpy(b, more, sizeof(b));
    for (size_t i = 0; i < sizeof(a) / sizeof(a[0]); i++)
        a[i] += b[i];
    memcpy(sum, a, sizeof(a));
}

static void count_work(struct rw_run *run, struct rw_task *t)
{
    run->page_work_us += t->progress.work_us - t->work_told_us;
    t->work_told_us = t->progress.work_us;
}

/* A task that has used up a turn leaves to others what it has not begun. A run that was restarted
 * is short of memory, which the results of parts would take. */
void rw_run_task_waits(struct rw_run *run, struct rw_task *t)
{
    if (run->phase != RW_RUN_READ)
        return;
    count_work(run, t);
    t->turn_us = RW_TASK_TURN_US;
    run->waits_for_store |= t->fetched.n > 0;
    if (!t->has_paused || t->has_read || t->fetched.n > 0 || !has_room_for_task(run))
        return;
    for (; t->pieces_left > 1; t->pieces_left--)
        t->pieces[--t->n_pieces]->state = RW_PIECE_DUE;
    run->pieces_per_task = t->n_pieces;
    if (!run->was_restarted)
        rw_split_begin(run, t);
}

static void piece_done(struct rw_run *run, struct rw_piece *p)
{
    p->state = RW_PIECE_DONE;
    if (!p->was_done)
        run->progress.records_done += (uint64_t)(p->to - p->from);
    p->was_done = true;
    if (p->is_cold && run->cold_reach < run->pieces.n)
        run->cold_reach *= COLD_WIDENING;
}

static void take_back_pieces(struct rw_run *run, const struct rw_task *t)
{
    const size_t done = t->n_pieces - t->pieces_left;
    for (size_t i = 0; i < t->n_pieces; i++) {
        struct rw_piece *p = t->pieces[i];
        if (t->part && i == t->n_pieces - 1)
            p->split->parts_out--;
        else if (i < done)
            piece_done(run, p);
        else
            p->state = RW_PIECE_DUE;
    }
    if (t->progress.work_us >= RW_TASK_SLICE_US)
        run->pieces_per_task = done;
    else if (run->pieces_per_task <= RW_TASK_PIECES_MAX / 2)
        run->pieces_per_task *= 2;
}

static void take_back_page(struct rw_run *run, struct rw_task *t)
{
    struct rw_err err;
    if (!rw_page_merge(&run->page, &t->page))
        rw_run_out_of_memory(run);
    if (run->page.by_field && (run->page.overflowed || run->page.n > run->args.page_rows)) {
        rw_err_set(
            &err, RW_E_TOO_BIG,
            "too many lines to sort by a field (at most %zu, and %zu bytes): add \"| limit 100\"",
            run->args.page_rows, run->page.bytes_max);
        rw_run_fail(run, &err);
    }
}

/* After each task, because any may have brought the cutoff that rules out the remaining parts. */
static void end_splits(struct rw_run *run)
{
    for (struct rw_piece *p; (p = rw_split_take_ended(run));) {
        if (run->query->kind == RW_QUERY_ROWS) {
            rw_piece_end_reading(p, run, &run->progress);
            piece_done(run, p);
        } else {
            p->state = RW_PIECE_DUE;
        }
    }
}

void rw_run_task_done(struct rw_run *run, struct rw_task *t)
{
    rw_task_end_turn(t);
    t->is_out = false;
    run->tasks_out--;
    rw_search_progress_add(&run->progress, &t->progress);
    if (t->batches.damaged && t->batches.was_too_large)
        rw_err_set(&run->damage, RW_E_CORRUPT,
                   "the result is incomplete: %s-%" PRId32 " has a record near offset %" PRId64
                   " that takes more than 32 MB to unpack (rollway consume shows it)",
                   t->target->partition.topic.p, t->target->partition.index, t->batches.damaged_at);
    else if (t->batches.damaged)
        rw_err_set(&run->damage, RW_E_CORRUPT,
                   "the result is incomplete: %s-%" PRId32 " is corrupt at offset %" PRId64
                   " (see rollway log verify)",
                   t->target->partition.topic.p, t->target->partition.index, t->batches.damaged_at);
    if (t->err.code)
        rw_run_fail(run, &t->err);
    for (size_t i = 0; i < t->surveyed.n && run->phase == RW_RUN_SURVEY; i++)
        if (rw_pieces_add(&run->pieces, &t->surveyed.at[i]))
            rw_run_out_of_memory(run);
    if (run->phase == RW_RUN_READ) {
        count_work(run, t);
        take_back_pieces(run, t);
        take_back_page(run, t);
        end_splits(run);
    } else if (run->phase == RW_RUN_FOLLOW) {
        t->target->followed = t->followed;
        run->position_moved = true;
        take_back_page(run, t);
    } else if (run->phase == RW_RUN_SUM) {
        if (run->args.is_share)
            run->packed_totals = rw_slice(t->packed.p, t->packed.n);
        while (run->n_shared > 0)
            rw_buf_deinit(&run->shared[--run->n_shared]);
        run->groups = t->groups;
        run->n_groups = t->n_groups;
        end_run(run);
    }
    rw_run_advance(run);
}

bool rw_run_is_waiting(const struct rw_run *run)
{
    return may_follow_on(run) && !next_to_follow(run);
}

bool rw_run_is_over(const struct rw_run *run)
{
    return run->phase == RW_RUN_OVER;
}

const struct rw_err *rw_run_error(const struct rw_run *run)
{
    return run->err.code ? &run->err : NULL;
}

const struct rw_search_group *rw_run_groups(const struct rw_run *run, size_t *ret_n)
{
    *ret_n = run->n_groups;
    return run->groups;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

void rw_run_add_doubts(struct rw_run *run, const struct rw_search_progress *of_subquery)
{
    run->inner_held_back = larger(run->inner_held_back, of_subquery->records_held_back);
    run->inner_undecoded = larger(run->inner_undecoded, of_subquery->records_undecoded);
}

void rw_run_replace(struct rw_run *run, const struct rw_run *earlier)
{
    run->started_us = earlier->started_us;
    run->inner_held_back = earlier->inner_held_back;
    run->inner_undecoded = earlier->inner_undecoded;
}

void rw_run_count_matches(struct rw_run *run, uint64_t n)
{
    run->progress.matches += n;
}

const struct rw_search_progress *rw_run_progress(struct rw_run *run)
{
    struct rw_search_progress *p = &run->progress;
    if (run->phase == RW_RUN_OVER) {
        p->records_held_back = larger(p->records_held_back, run->inner_held_back);
        p->records_undecoded = larger(p->records_undecoded, run->inner_undecoded);
    }
    run->progress.elapsed_us = (uint64_t)(rw_mono_us(run->args.env->clock) - run->started_us);
    return &run->progress;
}
