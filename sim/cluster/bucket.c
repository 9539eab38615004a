/* See bucket.h. */
#include "sim/cluster/bucket.h"

#include "sim/plan.h"
#include "sim/store.h"

static struct rw_sim_event change;

static unsigned some(void)
{
    return rw_sim_chance(25) ? (unsigned)rw_sim_spread(3, 50) : 0;
}

static void change_faults(struct rw_sim_event *e)
{
    struct rw_sim_store_faults *f = &rw_sim_store()->faults;
    f->latency_us = rw_sim_spread(RW_SIM_MS, 200 * RW_SIM_MS);
    f->is_away = rw_sim_chance(12);
    unsigned *const rates[] = {&f->refused, &f->slow, &f->lost, &f->late, &f->damaged, &f->paged};
    for (size_t i = 0; i < sizeof(rates) / sizeof(rates[0]); i++)
        *rates[i] = some();
    rw_sim_tell("the store is %s", f->is_away ? "away" : "there");
    rw_sim_event_in(e, rw_sim_between(300 * RW_SIM_MS, 2 * RW_SIM_SECOND));
}

void rw_sim_bucket_storm_begin(void)
{
    change = (struct rw_sim_event){.run = change_faults};
    if (rw_sim_has(RW_SIM_TIERED) && rw_sim_chance(70))
        rw_sim_event_in(&change, rw_sim_between(0, 2 * RW_SIM_SECOND));
}

void rw_sim_bucket_storm_end(void)
{
    rw_sim_event_cancel(&change);
    rw_sim_store()->faults = (struct rw_sim_store_faults){.latency_us = 10 * RW_SIM_MS};
}
