/* See copy_budget.h. */
#include "part/copy_budget.h"

#include "base/order.h"

enum { ROUNDS = 4, BEYOND_MIN_US = 20000, BUDGET_MAX = 1 << 30 };

void rw_copy_budget_note_round(struct rw_copy_budget *b, int64_t bytes, int64_t us)
{
    us = rw_max(us, 1);
    /* Where even the smallest rounds are slow, the link or the machine has become slower. */
    if (b->least_us == 0 || us < b->least_us ||
        (b->bytes == RW_COPY_BUDGET_MIN && bytes <= RW_COPY_BUDGET_MIN))
        b->least_us = us;
    const int64_t aim_us = rw_max(ROUNDS * b->least_us, b->least_us + BEYOND_MIN_US);
    const int64_t fitting = bytes * aim_us / us;
    /* A small answer says nothing of a large one, unless it was too slow. */
    const int64_t next = us > aim_us ? fitting : rw_max(b->bytes, rw_min(fitting, 2 * bytes));
    b->bytes = rw_min(rw_max(next, RW_COPY_BUDGET_MIN), BUDGET_MAX);
}
