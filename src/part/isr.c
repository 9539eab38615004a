/* Who is in sync, who may join and who has to leave. See isr.h. */
#include "part/isr.h"

#include <stddef.h>

/* Writers wait for a follower that is about to join, so it must not be further behind. */
#define KEEPS_UP_MS 2000

#define EACH_FOLLOWER(f, isr)                                                                      \
    for (struct rw_part_follower * (f) = (isr)->followers;                                         \
         (f) && (f) < (isr)->followers + (isr)->n_followers; (f)++)

struct rw_part_follower *rw_isr_follower(const struct rw_isr *isr, int32_t id)
{
    EACH_FOLLOWER (f, isr)
        if (f->id == id)
            return f;
    return NULL;
}

int32_t rw_isr_size(const struct rw_isr *isr)
{
    int32_t n = 1;
    EACH_FOLLOWER (f, isr)
        n += f->in_sync;
    return n;
}

/* ---- whom the leader waits for ---- */

/* What it fetched before a restart says nothing of its disk now (KIP-903, KIP-841). One
 * that is slow would hold up the writers again. */
static bool is_eligible(const struct rw_part_follower *f)
{
    return f->live_epoch >= 0 && f->broker_epoch == f->live_epoch && !f->pace.hold_ms;
}

/* One that keeps up is waited for before it has joined. Under steady load it would otherwise stay
 * one sync behind the high watermark for ever. */
bool rw_isr_waits_for(const struct rw_part_follower *f)
{
    return f->in_sync || f->proposed || (f->keeps_up && is_eligible(f));
}

int64_t rw_isr_least_end(const struct rw_isr *isr)
{
    int64_t least = INT64_MAX;
    EACH_FOLLOWER (f, isr)
        if (rw_isr_waits_for(f) && f->end < least)
            least = f->end;
    return least;
}

int64_t rw_isr_least_start(const struct rw_isr *isr)
{
    int64_t least = INT64_MAX;
    EACH_FOLLOWER (f, isr)
        if (rw_isr_waits_for(f) && f->start < least)
            least = f->start;
    return least;
}

int64_t rw_isr_least_end_of_all(const struct rw_isr *isr)
{
    int64_t least = INT64_MAX;
    EACH_FOLLOWER (f, isr)
        if (f->end < least)
            least = f->end;
    return least;
}

/* ---- news ---- */

void rw_isr_assign(struct rw_isr *isr, const struct rw_isr *next, bool same_epoch, int64_t now_ms)
{
    /* A proposal names the partition epoch: with a newer one it was taken, or never will be. */
    const bool still_proposed = same_epoch && next->partition_epoch == isr->partition_epoch;
    EACH_FOLLOWER (f, next) {
        const struct rw_part_follower told = *f,
                                      *old = same_epoch ? rw_isr_follower(isr, f->id) : NULL;
        *f = old ? *old
                 : (struct rw_part_follower){.id = told.id,
                                             .broker_epoch = -1,
                                             .start = -1,
                                             .end = -1,
                                             .caught_up_ms = now_ms,
                                             .goal = INT64_MAX};
        /* A replica whose log has failed would otherwise be added and removed without end. One that
         * works fetches again when it sees its removal, which may be before this leader does. */
        if (f->in_sync && !told.in_sync && told.is_doubted && f->is_fetch_used)
            f->keeps_up = false;
        f->in_sync = told.in_sync;
        f->is_doubted = told.is_doubted;
        if (told.live_epoch > f->broker_epoch && f->broker_epoch >= 0) /* it has been restarted */
            f->pace = (struct rw_pace){0};
        f->live_epoch = told.live_epoch;
        f->proposed &= still_proposed;
    }
    const enum rw_proposal proposal = still_proposed ? isr->proposal : RW_PROPOSAL_NONE;
    const struct rw_set_pace pace = same_epoch ? isr->pace : (struct rw_set_pace){.behind = -1};
    const struct rw_isr before = *isr;
    *isr = *next;
    isr->has_shared_start = before.has_shared_start;
    isr->shared_start = before.shared_start;
    isr->pace = pace;
    isr->proposal = proposal;
}

/* A follower at the end is not behind however long it is silent, so idle partitions need no
 * fetches. Its time runs from the first record that it lacks. */
void rw_isr_appended(struct rw_isr *isr, int64_t old_end, int64_t now_ms)
{
    EACH_FOLLOWER (f, isr)
        if (f->end >= old_end)
            f->caught_up_ms = now_ms;
}

/* Under load the leader has always gone on meanwhile: reaching where it was at an earlier fetch
 * counts, as of that time. That goal stays until it is reached, since a stream is acknowledged many
 * times in a round trip. */
void rw_isr_fetched(struct rw_part_follower *f, int64_t leader_end, int64_t now_ms)
{
    f->is_fetch_used = false;
    const bool has_reached = f->end >= leader_end || f->end >= f->goal;
    if (has_reached) {
        const int64_t as_of_ms = f->end >= leader_end ? now_ms : f->goal_ms;
        f->caught_up_ms = as_of_ms > f->caught_up_ms ? as_of_ms : f->caught_up_ms;
        f->keeps_up = true;
    }
    f->keeps_up &= now_ms - f->caught_up_ms <= KEEPS_UP_MS;
    if (has_reached || f->goal == INT64_MAX) {
        f->goal = leader_end;
        f->goal_ms = now_ms;
    }
}

/* ---- proposals ---- */

/* A proposal that is sent again must not vouch for a process that has started since. */
static void propose(struct rw_part_follower *f, bool is_member)
{
    f->proposed = is_member;
    f->is_fetch_used |= is_member && !f->in_sync;
    f->proposed_epoch = f->broker_epoch;
}

/* It needs everything that is committed. A new leader does not know how far that is, only that it
 * lies at or below the start of its epoch. Likewise it must have let go of what was deleted. */
static bool may_join(const struct rw_isr *isr, const struct rw_part_follower *f,
                     const struct rw_isr_leader *leader)
{
    return is_eligible(f) && f->keeps_up && f->end >= leader->high_watermark &&
           f->end >= leader->epoch_start && f->start >= rw_isr_limit_start(isr, leader->deleted);
}

void rw_isr_consider_growing(struct rw_isr *isr, const struct rw_isr_leader *leader)
{
    bool differs = isr->recovering;
    if (isr->proposal != RW_PROPOSAL_NONE)
        return;
    EACH_FOLLOWER (f, isr)
        differs |= !f->in_sync && may_join(isr, f, leader);
    if (!differs)
        return;
    EACH_FOLLOWER (f, isr)
        propose(f, f->in_sync || (!isr->recovering && may_join(isr, f, leader)));
    isr->proposal = RW_PROPOSAL_DUE;
}

static bool lags(const struct rw_part_follower *f, int64_t leader_end, int64_t since_ms)
{
    return f->end < leader_end && f->caught_up_ms < since_ms;
}

void rw_isr_consider_shrinking(struct rw_isr *isr, int64_t leader_end, int64_t since_ms)
{
    bool differs = false;
    EACH_FOLLOWER (f, isr) {
        f->keeps_up &= !lags(f, leader_end, since_ms);
        differs |= f->in_sync && lags(f, leader_end, since_ms);
    }
    if (!differs || isr->proposal != RW_PROPOSAL_NONE)
        return;
    EACH_FOLLOWER (f, isr)
        propose(f, f->in_sync && !lags(f, leader_end, since_ms));
    isr->proposal = RW_PROPOSAL_DUE;
}

bool rw_isr_propose_without(struct rw_isr *isr, const struct rw_part_follower *slow)
{
    if (isr->proposal != RW_PROPOSAL_NONE)
        return false;
    EACH_FOLLOWER (f, isr)
        propose(f, f->in_sync && f != slow);
    isr->proposal = RW_PROPOSAL_DUE;
    return true;
}

void rw_isr_withdraw(struct rw_isr *isr)
{
    EACH_FOLLOWER (f, isr)
        f->proposed = false;
    isr->proposal = RW_PROPOSAL_NONE;
}
