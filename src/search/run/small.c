/* See small.h. t->target is always the partition of the piece that the task reads or read last. */
#include "search/run/state.h"

_Static_assert(RW_SMALL_GUESTS_MAX + 1 == RW_TASK_PIECES_MAX, "each piece but one may be a guest");

static void add_whole_piece(struct rw_run *run, struct rw_target *target)
{
    const struct rw_piece piece = {
        .target = target,
        .from = rw_max(target->partition.start, run->plan.from_offset),
        .to = rw_min(target->partition.end, run->plan.to_offset),
        .min_ms = INT64_MIN,
        .max_ms = INT64_MAX,
        .soonest = rw_rank_soonest(INT64_MIN, INT64_MAX, run->query->ascending)};
    run->progress.partitions++;
    if (piece.from >= piece.to)
        return;
    run->progress.records_total += (uint64_t)(piece.to - piece.from);
    run->progress.records_unindexed += (uint64_t)(piece.to - piece.from);
    if (rw_pieces_add(&run->pieces, &piece))
        rw_run_out_of_memory(run);
}

void rw_small_skip_surveys(struct rw_run *run)
{
    while (run->phase == RW_RUN_SURVEY && run->next_target < run->n_targets &&
           run->targets[run->next_target]->partition.is_small)
        add_whole_piece(run, run->targets[run->next_target++]);
}

/* The context of a task's matches is read at its end, from its last log. */
bool rw_small_may_join(const struct rw_task *t, const struct rw_target *target)
{
    const struct rw_run_partition *host = &t->target->partition, *guest = &target->partition;
    return host->is_small && guest->is_small && host->owner == guest->owner &&
           !t->run->query->before && !t->run->query->after;
}

size_t rw_small_guests_left(const struct rw_task *t)
{
    size_t n = 0;
    while (n < t->n_pieces && t->pieces[t->n_pieces - 1 - n]->target != t->target)
        n++;
    return n;
}

const struct rw_run_partition *rw_task_guest(const struct rw_task *task, size_t i)
{
    const size_t left = rw_small_guests_left(task);
    return i < left ? &task->pieces[task->n_pieces - left + i]->target->partition : NULL;
}

void rw_task_set_small_logs(struct rw_task *task, struct rw_log_copy copy,
                            struct rw_small_logs *guests)
{
    task->copy = copy;
    task->guests = guests;
}

/* Corruption is reported with the name of t->target, so it ends the task. */
bool rw_small_turn_to(struct rw_task *t, struct rw_target *target)
{
    struct rw_log *log = NULL;
    if (target == t->target)
        return true;
    if (!t->guests || t->batches.damaged || !t->guests->next(t->guests, &log, &t->copy))
        return false;
    t->target = target;
    t->fetched.view = NULL;
    rw_task_set_source(t, log);
    return true;
}
