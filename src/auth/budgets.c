/* The generic cell rate algorithm over a table that shards share: see budgets.h. */
#include "auth/budgets.h"

#define PROBES      16
#define COST_MAX_US 3.6e9 /* of one use: no sum overflows, whatever the rate */

static struct rw_budget *budget_named(struct rw_budgets *all, uint64_t name, int64_t now_us)
{
    const size_t home = (size_t)(name >> 1);
    for (size_t i = 0; i < PROBES; i++) {
        struct rw_budget *b = &all->places[(home + i) % RW_BUDGETS];
        if (__atomic_load_n(&b->name, __ATOMIC_RELAXED) == name)
            return b;
    }
    for (size_t i = 0; i < PROBES; i++) {
        struct rw_budget *b = &all->places[(home + i) % RW_BUDGETS];
        uint64_t was = __atomic_load_n(&b->name, __ATOMIC_RELAXED);
        if (was == name)
            return b;
        if (__atomic_load_n(&b->paid_us, __ATOMIC_RELAXED) < now_us &&
            (__atomic_compare_exchange_n(&b->name, &was, name, false, __ATOMIC_RELAXED,
                                         __ATOMIC_RELAXED) ||
             was == name))
            return b;
    }
    return &all->places[home % RW_BUDGETS];
}

int64_t rw_budgets_spend(struct rw_budgets *all, struct rw_limit limit, double amount,
                         int64_t now_us)
{
    if (limit.rate <= 0)
        return 0;
    struct rw_budget *b = budget_named(all, limit.budget, now_us);
    const double cost_us = amount / limit.rate * 1e6;
    int64_t was = __atomic_load_n(&b->paid_us, __ATOMIC_RELAXED), paid_us;
    do
        paid_us = (was > now_us ? was : now_us) +
                  (int64_t)(cost_us < COST_MAX_US ? cost_us + 0.5 : COST_MAX_US);
    while (!__atomic_compare_exchange_n(&b->paid_us, &was, paid_us, true, __ATOMIC_RELAXED,
                                        __ATOMIC_RELAXED));
    return paid_us - now_us;
}
