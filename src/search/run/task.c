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
    rw_batches_deinit(&t->batches);
    rw_search_record_deinit(&t->record);
    rw_candidates_deinit(&t->candidates);
    rw_buf_deinit(&t->offsets.bits);
    rw_buf_deinit(&t->key);
    rw_buf_deinit(&t->packed);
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
static void forget_spans(struct rw_piece *p)
{
    p->has_spans &= p->n_spans == 0;
    rw_piece_free_spans(p);
}

static int read_pieces(struct rw_task *t, int64_t until_us)
{
    const struct rw_query *q = t->run->query;
    int rc;
    t->pieces_left = t->n_pieces;
    do {
        struct rw_piece *p = t->pieces[t->n_pieces - t->pieces_left--];
        rc = q->kind == RW_QUERY_ROWS ? rw_task_read_rows(t, p) : rw_task_read_groups(t, p);
        if (!rw_run_has_pages(t->run) || !p->n_spans)
            forget_spans(p);
    } while (!rc && t->pieces_left && rw_mono_us(t->source.env->clock) < until_us &&
             !rw_rank_before(t->page.cutoff, t->pieces[t->n_pieces - t->pieces_left]->soonest));
    return rc ? rc : rw_task_end_page(t);
}

static int work_on_log(struct rw_task *t, struct rw_log *log, int64_t until_us)
{
    const struct rw_run_partition *p = &t->target->partition;
    t->source = (struct rw_search_source){t->run->args.env, t->run->args.cache, log,
                                          p->topic,         p->topic_id,        p->index};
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

bool rw_task_execute(struct rw_task *t, struct rw_log *log)
{
    struct rw_clock *clock = t->run->args.env->clock;
    const int64_t started_us = rw_mono_us(clock);
    t->index_is_incomplete = false;
    t->offsets.n = 0;
    int rc = t->target ? work_on_log(t, log, started_us + RW_TASK_SLICE_US) : rw_task_sum(t);
    if (rc && !t->err.code)
        explain_failure(t, rc);
    t->progress.work_us = (uint64_t)(rw_mono_us(clock) - started_us);
    return t->index_is_incomplete;
}
