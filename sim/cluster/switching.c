/*
 * The kind `switching`. Simulated appends are so small that the sync policy would always make the
 * same choice. Here they count as larger, and the preferred target changes many times a second.
 */
#include "broker/partition/journal.h"
#include "broker/partition/sync_rounds.h"
#include "sim/plan.h"
#include "sim/world/world.h"

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
__typeof__(rw_journal_note_append) __real_rw_journal_note_append, __wrap_rw_journal_note_append;
__typeof__(rw_sync_rounds_preferred) __real_rw_sync_rounds_preferred,
    __wrap_rw_sync_rounds_preferred;

void __wrap_rw_journal_note_append(struct rw_partition *p, size_t n)
{
    __real_rw_journal_note_append(p, rw_sim_has(RW_SIM_SWITCHING) ? n << (4 + rw_sim_below(7)) : n);
}

enum rw_sync_target __wrap_rw_sync_rounds_preferred(const struct rw_sync_rounds *r)
{
    if (!rw_sim_has(RW_SIM_SWITCHING))
        return __real_rw_sync_rounds_preferred(r);
    const int64_t every_us = RW_SIM_MS << rw_sim_plan.think_us % 10;
    return rw_sim_now_us() / every_us % 2 ? RW_SYNC_JOURNAL : RW_SYNC_LOG;
}
/* NOLINTEND(bugprone-reserved-identifier) */
