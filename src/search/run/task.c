/* One turn of a task, on a worker thread. It is short, so that other searches get their turn. */
#include <inttypes.h>
#include "base/mem.h"
#include "search/run/state.h"

void rw_task_init(struct rw_task *t, struct rw_run *run, uint64_t seed)
{
    *t = (struct rw_task){.run = run};
    rw_search_record_init(&t->record);
    rw_totals_init(&t->totals, run->query, run->args.memory_bytes, seed);
    rw_totals_init(&t->piece_totals, run->query, run->args.memory_bytes, seed);
    rw_totals_init(&t->trial_totals, run->query, run->args.memory_bytes, seed);
    t->fetched.keeps_blocks = run->query->kind == RW_QUERY_ROWS;
}

void rw_task_deinit(struct rw_task *t)
{
    if (t->stage)
        t->run->query->stage->close(t->stage);
    rw_matcher_free(t->matcher);
    rw_free(t->surveyed.at);
    rw_page_deinit(&t->page);
    rw_totals_deinit(&t->totals);
    rw_totals_deinit(&t->piece_totals);
    rw_totals_deinit(&t->trial_totals);
    rw_fetched_deinit(&t->fetched);
    rw_batches_deinit(&t->batches);
    rw_decoding_deinit(&t->decoding);
    rw_search_record_deinit(&t->record);
    rw_candidates_deinit(&t->candidates);
    rw_buf_deinit(&t->offsets.bits);
    rw_buf_deinit(&t->key);
    rw_buf_deinit(&t->packed);
}

void rw_task_end_turn(struct rw_task *t)
{
    if (t->fetched.is_waiting || !t->has_begun) /* it was left out, or its run has failed */
        t->pieces_left = rw_small_guests_left(t);
    if (t->fetched.is_waiting)
        rw_totals_clear(&t->piece_totals);
    rw_page_deinit(&t->ahead);
    rw_fetched_drop(&t->fetched, NULL);
    rw_decoding_forget_names(&t->decoding);
    t->fetched.is_waiting = t->has_begun = t->has_read = t->has_paused = t->is_in_span = false;
    t->next_hit = t->hits_bytes = t->guessed_spans = 0;
    memset(t->is_guessed, 0, sizeof(t->is_guessed));
}

const struct rw_run_partition *rw_task_partition(const struct rw_task *task)
{
    return task->target ? &task->target->partition : NULL;
}

int64_t rw_task_earliest_ms(const struct rw_task *task)
{
    return task->phase == RW_RUN_SURVEY && !task->run->args.no_index ? task->run->plan.min_ms
                                                                     : INT64_MIN;
}

static int compile_once(struct rw_task *t)
{
    const struct rw_query *q = t->run->query;
    if (q->stage && !t->stage && !(t->stage = q->stage->open(q->stage, &t->run->stop)))
        return RW_E_NOMEM;
    return t->matcher ? RW_OK
                      : rw_matcher_copy(t->run->plan.compiled->matcher, &t->run->stop, &t->matcher,
                                        &t->err);
}

/* Spans are kept only for a run of several pages; else they can be found again. */
void rw_piece_end_reading(struct rw_piece *p, const struct rw_run *run,
                          struct rw_search_progress *progress)
{
    if (p->undecoded > p->undecoded_told) {
        progress->records_undecoded += p->undecoded - p->undecoded_told;
        p->undecoded_told = p->undecoded;
    }
    rw_piece_free_split(p);
    if (run->query->kind == RW_QUERY_ROWS)
        rw_piece_tidy_spans(p, run->cursor);
    if (rw_run_has_pages(run) && p->n_spans)
        return;
    p->has_spans &= p->n_spans == 0;
    rw_piece_free_spans(p);
}

static int read_piece(struct rw_task *t, struct rw_piece *p)
{
    const int rc =
        t->run->query->kind == RW_QUERY_ROWS ? rw_task_read_rows(t, p) : rw_task_read_groups(t, p);
    if (t->has_paused)
        return rc;
    if (rc == RW_E_AGAIN && t->source.fetched && !t->fetched.err.code) {
        rw_fetched_drop_used_blocks(&t->fetched);
        rw_task_guess(t);
        return rc;
    }
    if (rc == RW_E_AGAIN && t->decoding.wants_current)
        return rc;
    rw_decoding_forget_names(&t->decoding);
    const struct rw_cold_row *row =
        t->source.fetched ? rw_cold_rows_find(t->fetched.view->rows, p->to - 1) : NULL;
    if (row)
        rw_fetched_drop(&t->fetched, &row->object.name);
    if (!t->part)
        rw_piece_end_reading(p, t->run, &t->progress);
    t->pieces_left--;
    return rc;
}

static int read_pieces(struct rw_task *t, int64_t until_us)
{
    if (!t->has_begun)
        t->pieces_left = t->n_pieces;
    t->has_begun = true;
    while (!t->has_read) {
        const int rc = read_piece(t, t->pieces[t->n_pieces - t->pieces_left]);
        if (rc)
            return rc;
        const bool is_late = rw_mono_us(t->source.env->clock) >= until_us;
        t->has_read =
            !t->pieces_left || (is_late && !t->fetched.n) ||
            rw_rank_before(t->page.cutoff, t->pieces[t->n_pieces - t->pieces_left]->soonest) ||
            !rw_small_turn_to(t, t->pieces[t->n_pieces - t->pieces_left]->target);
        if (is_late && !t->has_read) { /* it keeps the pieces that it has bytes for */
            t->fetched.is_waiting = true;
            return RW_E_AGAIN;
        }
    }
    return rw_task_end_page(t);
}

void rw_task_set_source(struct rw_task *t, struct rw_log *log)
{
    const struct rw_run_partition *p = &t->target->partition;
    t->source = (struct rw_search_source){
        t->run->args.env,
        t->run->args.cache,
        log,
        p->topic,
        p->topic_id,
        p->index,
        t->fetched.view ? &t->fetched : NULL,
        rw_decoding_begin(&t->decoding, t->run->args.schemas, p->topic, t->schemas_are_current),
        t->copy};
}

static int work_on_log(struct rw_task *t, struct rw_log *log, int64_t until_us)
{
    rw_task_set_source(t, log);
    if (t->phase == RW_RUN_SURVEY)
        return rw_task_survey(t);
    int rc = compile_once(t);
    if (!rc)
        rc = t->phase == RW_RUN_FOLLOW ? rw_task_follow(t) : read_pieces(t, until_us);
    rw_batches_release(&t->batches);
    return t->record.failed ? RW_E_NOMEM : rc;
}

static void explain_failure(struct rw_task *t, int rc)
{
    if (rc == RW_E_TOO_BIG)
        rw_err_set(&t->err, rc,
                   "too many groups or values for rollway.search.memory.bytes (%zu): group by "
                   "fields with fewer "
                   "values, or use a longer step or a shorter time range",
                   t->run->args.memory_bytes);
    else if (rc == RW_E_NOMEM || !t->target)
        rw_err_set(&t->err, rc, "%s", rw_code_text(rc));
    else
        rw_err_set(&t->err, rc, "cannot search %s-%" PRId32 ": %s", t->source.topic.p,
                   t->source.partition, rw_code_text(rc));
}

bool rw_task_execute(struct rw_task *t, struct rw_log *log, const struct rw_cold_view *cold)
{
    struct rw_clock *clock = t->run->args.env->clock;
    struct rw_fetched *f = &t->fetched;
    const int64_t started_us = rw_mono_us(clock);
    t->pause_us = 0;
    t->bytes_tested = t->clock_at_bytes = 0;
    if (!t->has_paused)
        t->offsets.n = 0;
    t->index_is_incomplete = t->has_paused = f->is_waiting = false;
    f->view = cold;
    int rc = t->target                  ? work_on_log(t, log, started_us + RW_TASK_SLICE_US)
             : t->phase == RW_RUN_MERGE ? rw_task_merge(t, &t->piece_totals)
                                        : rw_task_sum(t);
    f->view = NULL;
    t->guests = NULL;
    f->is_waiting |= t->target && t->decoding.wants_current;
    f->is_waiting &= rc == RW_E_AGAIN && !f->err.code && !t->err.code;
    if (rc && f->err.code)
        t->err = f->err;
    if (rc && !t->err.code && !f->is_waiting)
        explain_failure(t, rc);
    t->progress.work_us += (uint64_t)(rw_mono_us(clock) - started_us);
    return t->index_is_incomplete;
}

struct rw_fetched *rw_task_waits_for(struct rw_task *t)
{
    return t->fetched.is_waiting ? &t->fetched : NULL;
}

bool rw_task_wants_schemas(const struct rw_task *t)
{
    return t->fetched.is_waiting && t->decoding.wants_current;
}

void rw_task_set_schemas_current(struct rw_task *t, bool is_current)
{
    t->schemas_are_current = is_current;
}
