/*
 * A GET takes tens of milliseconds, so a task that has to wait for one also asks for what it will
 * probably need next: more spans of its piece, and the heads and terms of its other pieces. To
 * learn which those are, it looks for their spans on trial. A guess changes no result.
 */
#include "search/run/state.h"

enum { FEW_SPANS = 4, WIDENING = 4 };

static void want_spans(struct rw_task *t, const struct rw_piece *p, size_t first, size_t n)
{
    for (size_t i = first;
         i < rw_task_end_span(t, p) && i - first < n && rw_fetched_has_room(&t->fetched); i++)
        if (!p->spans[i].end_row && !rw_rank_before(t->page.cutoff, p->spans[i].soonest))
            rw_fetched_want_blocks(&t->source, p->spans[i].from, p->spans[i].to);
}

/* True: there is nothing more to guess of it. */
static bool try_piece(struct rw_task *t, const struct rw_piece *p)
{
    const struct rw_search_progress progress = t->progress;
    const struct rw_totals totals = t->piece_totals;
    struct rw_piece trial = *p;
    int rc = RW_OK;
    if (!p->has_spans) {
        trial.spans = NULL;
        trial.spans_cap = 0;
        t->piece_totals = t->trial_totals;
        rc = rw_task_find_spans(t, &trial);
        rw_totals_clear(&t->piece_totals);
        t->trial_totals = t->piece_totals;
        t->piece_totals = totals;
        t->progress = progress;
    }
    if (!rc && trial.n_spans <= FEW_SPANS && t->run->plan.required)
        want_spans(t, &trial, 0, FEW_SPANS);
    if (!p->has_spans)
        rw_piece_free_spans(&trial);
    return rc != RW_E_AGAIN;
}

void rw_task_guess(struct rw_task *t)
{
    const size_t current = t->n_pieces - t->pieces_left;
    if (t->is_in_span) {
        /* A query with a limit may be done after one block. */
        want_spans(t, t->pieces[current], t->next_span + 1,
                   rw_run_reads_all(t->run) ? SIZE_MAX : t->guessed_spans);
        if (t->guessed_spans < RW_GRANULES_MAX)
            t->guessed_spans = WIDENING * t->guessed_spans + WIDENING - 1;
    }
    for (size_t i = current + 1; i < t->n_pieces && rw_fetched_has_room(&t->fetched); i++) {
        const struct rw_piece *p = t->pieces[i];
        if (rw_rank_before(t->page.cutoff, p->soonest))
            break;
        if (p->is_cold && !t->is_guessed[i])
            t->is_guessed[i] = rw_task_has_result(t, p) || try_piece(t, p);
    }
    t->fetched.err.code = RW_OK; /* it comes again if the range is needed */
}
