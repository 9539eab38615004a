/*
 * What clients have used of their quotas, for a whole broker. A budget is one number: the time at
 * which all that was used will have been paid for at the quota's rate. A budget whose time has
 * passed is as good as none, so its place is taken without any cleaning.
 *
 * Thread-safe, without locks. When more budgets are in use at once than there is room for, some
 * are shared: clients are slowed too much, never too little.
 */
#pragma once

#include "auth/quotas.h"

enum { RW_BUDGETS = 1 << 14 };

/* All zero at first; pages that are never used are never touched. */
struct rw_budgets {
    struct rw_budget {
        uint64_t name;
        int64_t paid_us;
    } places[RW_BUDGETS];
};

/* Uses `amount`, in the unit of the limit's rate, and returns how many microseconds the budget is
 * ahead of the time then. With the amount 0 it only asks. now_us is above 0. */
int64_t rw_budgets_spend(struct rw_budgets *all, struct rw_limit limit, double amount,
                         int64_t now_us);
