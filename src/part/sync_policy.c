/* See sync_policy.h. */
#include "part/sync_policy.h"

#include "base/order.h"

enum {
    /* A log's sync rewrites its last block and its inode, so a copy of this size costs no more. */
    SMALL_BYTES = 8 << 10,
    /* A full device write: the journal would save none. */
    LARGE_BYTES = 256 << 10,
    /* Just under two device writes. Larger bursts would delay the journal's rounds. */
    WRITEBACK_BYTES = 480 << 10,

    /* A measurement period has this much sync time, and either so many rounds or so many bytes. */
    PERIOD_US = 100000,
    PERIOD_ROUNDS = 6,
    PERIOD_BYTES = 2 << 20,

    /* The journal has to be clearly faster to be worth twice the bytes and the CPU time. */
    JOURNAL_PENALTY_PERCENT = 20,
    JOURNAL_PENALTY_US = 300, /* per round */

    FIRST_RETRY_PERIODS = 2,
    RETRY_PERIODS_MIN = 16,
    RETRY_PERIODS_MAX = 512,
    RETRY_BACKOFF = 4
};

struct rw_sync_policy rw_sync_policy_new(void)
{
    return (struct rw_sync_policy){
        .preferred = RW_SYNC_LOG,
        .targets[RW_SYNC_JOURNAL] = {.cost_us = INT64_MAX, .retry_periods = FIRST_RETRY_PERIODS}};
}

static enum rw_sync_target other_target(const struct rw_sync_policy *p)
{
    return p->preferred == RW_SYNC_LOG ? RW_SYNC_JOURNAL : RW_SYNC_LOG;
}

static bool are_log_rounds_small(const struct rw_sync_policy *p)
{
    return p->targets[RW_SYNC_LOG].round_bytes == RW_SYNC_TRANSFER_BYTES;
}

/* A target that did not last is retried less often. One that did may only have had a bad moment. */
static void switch_target(struct rw_sync_policy *p)
{
    int64_t *retry = &p->targets[p->preferred].retry_periods;
    *retry = p->periods >= RETRY_PERIODS_MIN ? 0 : *retry * RETRY_BACKOFF;
    *retry = rw_min(rw_max(*retry, RETRY_PERIODS_MIN), RETRY_PERIODS_MAX);
    p->preferred = other_target(p);
    /* The logs first write what only the journal had synced. The journal first creates its file,
     * and extends it in each of its first small rounds. */
    p->rounds_to_skip = p->preferred == RW_SYNC_LOG ? 3 : are_log_rounds_small(p) ? 8 : 1;
    p->periods = 0;
}

/* The logs become cheaper with a larger backlog or a faster disk. The journal does when a backlog
 * has gone. */
static bool is_other_cost_outdated(const struct rw_sync_policy *p)
{
    const int64_t journal_bytes = p->targets[RW_SYNC_JOURNAL].round_bytes;
    if (p->preferred == RW_SYNC_LOG)
        return are_log_rounds_small(p) &&
               rw_max(journal_bytes, p->first_round_bytes) > RW_SYNC_TRANSFER_BYTES * 3 / 2;
    return journal_bytes >= 2 * p->first_round_bytes ||
           2 * p->targets[RW_SYNC_JOURNAL].cost_us <= p->first_cost_us;
}

static void end_period(struct rw_sync_policy *p)
{
    const int64_t round_bytes = p->period.bytes / p->period.rounds;
    const int64_t measured_us = p->period.took_us * (1 << 20) / p->period.bytes;
    int64_t *cost_us = &p->targets[p->preferred].cost_us;
    p->period.rounds = p->period.bytes = p->period.took_us = 0;
    if (p->periods++ == 0) {
        p->first_cost_us = *cost_us = measured_us;
        p->first_round_bytes = round_bytes;
    }
    *cost_us += (measured_us - *cost_us) / 2;
    p->targets[p->preferred].round_bytes = round_bytes;
    if (*cost_us > p->targets[other_target(p)].cost_us || is_other_cost_outdated(p) ||
        p->periods >= p->targets[other_target(p)].retry_periods)
        switch_target(p);
}

void rw_sync_policy_note(struct rw_sync_policy *p, enum rw_sync_target target,
                         struct rw_sync_round round)
{
    if (target != p->preferred || round.bytes <= SMALL_BYTES)
        return;
    if (p->rounds_to_skip > 0) {
        p->rounds_to_skip--;
        return;
    }
    /* Small rounds thus compete by their latency, and large ones by their throughput. */
    p->period.bytes += rw_max(round.bytes, RW_SYNC_TRANSFER_BYTES);
    p->period.took_us += round.took_us;
    if (target == RW_SYNC_JOURNAL)
        p->period.took_us += round.took_us * JOURNAL_PENALTY_PERCENT / 100 + JOURNAL_PENALTY_US;
    p->period.rounds++;
    if (p->period.took_us >= PERIOD_US &&
        (p->period.rounds >= PERIOD_ROUNDS || p->period.bytes >= PERIOD_BYTES))
        end_period(p);
}

int64_t rw_sync_backlog(int64_t average, int64_t appended, int64_t waiting)
{
    return rw_max(appended, average + (rw_min(waiting, 2 * (int64_t)LARGE_BYTES) - average) / 4);
}

enum rw_sync_target rw_sync_choose(enum rw_sync_target preferred, int64_t backlog, bool is_alone)
{
    if (backlog > LARGE_BYTES)
        return RW_SYNC_LOG;
    if (backlog > SMALL_BYTES)
        return preferred;
    /* With zeros ahead of its end, a lone log syncs as fast as the journal. */
    return is_alone ? RW_SYNC_LOG : RW_SYNC_JOURNAL;
}

bool rw_sync_is_writeback_due(int64_t bytes)
{
    return bytes > WRITEBACK_BYTES;
}
