/* Each task has counted into its own table. Large tables are merged in pairs, on several threads;
 * then one task merges what is left, and sorts it. */
#include "search/pack.h"
#include "search/run/state.h"

/* A table with less of the memory that it may take is not worth a task. */
enum { LARGE_TABLE_PARTS = 256 };

/* The first idle task from `t` on that has a large table. NULL: none. */
static struct rw_task *with_large_table(const struct rw_run *run, struct rw_task *t)
{
    for (; t < run->tasks + run->args.tasks_max; t++)
        if (!t->is_out && rw_totals_bytes(&t->totals) > run->args.memory_bytes / LARGE_TABLE_PARTS)
            return t;
    return NULL;
}

struct rw_task *rw_sum_next_task(struct rw_run *run)
{
    struct rw_task *t = with_large_table(run, run->tasks);
    struct rw_task *other = t ? with_large_table(run, t + 1) : NULL;
    if (other) {
        const struct rw_totals empty = t->piece_totals;
        t->piece_totals = other->totals;
        other->totals = empty;
        rw_buf_deinit(&other->packed);
        return t;
    }
    if (run->tasks_out)
        return NULL;
    run->phase = RW_RUN_SUM;
    return t ? t : run->tasks;
}

/* ---- on workers ---- */

int rw_task_merge(struct rw_task *t, struct rw_totals *other)
{
    if (rw_totals_bytes(&t->totals) == 0 && !t->totals.records && !t->totals.code) {
        const struct rw_totals empty = t->totals;
        t->totals = *other;
        *other = empty;
        return t->totals.code;
    }
    rw_buf_clear(&t->packed);
    rw_totals_pack(other, &t->packed);
    rw_totals_clear(other);
    if (t->packed.failed)
        return RW_E_NOMEM;
    rw_totals_merge(&t->totals, rw_packed(&t->packed));
    rw_buf_deinit(&t->packed);
    return t->totals.code;
}

int rw_task_sum(struct rw_task *t)
{
    const struct rw_run *run = t->run;
    for (struct rw_task *other = run->tasks; other < run->tasks + run->args.tasks_max; other++) {
        if (other == t)
            continue;
        rw_buf_deinit(&other->packed);
        const int rc = rw_task_merge(t, &other->totals);
        if (rc)
            return rc;
    }
    for (size_t i = 0; i < run->n_shared; i++)
        rw_totals_merge(&t->totals, rw_packed(&run->shared[i]));
    if (run->args.is_share) {
        rw_buf_clear(&t->packed);
        if (!t->totals.code)
            rw_totals_pack(&t->totals, &t->packed);
        const int rc = t->packed.failed ? RW_E_NOMEM : t->totals.code;
        rw_totals_clear(&t->totals);
        return rc;
    }
    rw_buf_deinit(&t->packed);
    return rw_totals_finish(&t->totals, run->started_ms, &t->groups, &t->n_groups);
}
