/*
 * The step function of one replica: apply the event, then move the high watermark as far as the
 * rules allow. Does not append, sync or answer anybody: it only says when.
 */
#include "part/part.h"

#include "base/assert.h"
#include "base/order.h"

void rw_part_init(struct rw_part *p)
{
    *p = (struct rw_part){.leader = -1,
                          .leader_epoch = -1,
                          .is_outside = true,
                          .in_sync_min = 1,
                          .told_epoch = -1,
                          .first_unstable = INT64_MAX};
}

/* ---- questions ---- */

static bool is_alone(const struct rw_part *p)
{
    return p->role == RW_PART_LEADER && p->isr.n_followers == 0;
}

int64_t rw_part_mark(const struct rw_part *p, enum rw_mark mark)
{
    if (mark == RW_MARK_DURABLE && !p->durable_policy && p->durable < p->gaps_below)
        return rw_max(p->durable, p->gaps_from);
    if (mark == RW_MARK_DURABLE)
        return p->durable_policy ? p->durable : p->end;
    if (mark == RW_MARK_COMMITTED)
        return p->high_watermark;
    return p->awaits_others ? 0 : rw_min(p->start, rw_isr_least_start(&p->isr));
}

int64_t rw_part_last_stable(const struct rw_part *p)
{
    const int64_t held = p->holds[0].until ? p->holds[0].floor : INT64_MAX;
    return rw_min(p->high_watermark, rw_max(rw_min(p->first_unstable, held), p->local_start));
}

int64_t rw_part_readable(const struct rw_part *p, bool read_committed)
{
    return read_committed ? rw_part_last_stable(p) : p->high_watermark;
}

int64_t rw_part_checkpoint(const struct rw_part *p)
{
    if (p->had > p->end || p->is_filling)
        return p->had > p->end ? p->had : p->start;
    const int64_t stable = is_alone(p) ? p->high_watermark : rw_part_last_stable(p);
    /* Recovery takes it as proof of a sync, and a follower can learn it before its own sync ends.
     */
    return p->role == RW_PART_LEADER ? stable : rw_min(stable, rw_part_mark(p, RW_MARK_DURABLE));
}

/* Replicas on their way in do not count, so that adding some never stops the writers. */
int32_t rw_part_in_sync_min(const struct rw_part *p)
{
    const int32_t replicas = 1 + p->isr.n_followers - p->isr.n_adding;
    return p->in_sync_min < replicas ? p->in_sync_min : replicas;
}

/* The controller may elect any candidate, so nothing is committed that one of them lacks. */
bool rw_part_too_few_in_sync(const struct rw_part *p)
{
    return p->awaits_others || rw_isr_size(&p->isr) < rw_part_in_sync_min(p);
}

bool rw_part_is_drained(const struct rw_part *p)
{
    return rw_min(p->acknowledged, p->end) <= rw_max(p->high_watermark, rw_isr_least_end(&p->isr));
}

bool rw_part_knows_high_watermark(const struct rw_part *p)
{
    return p->high_watermark >= p->epoch_start;
}

enum rw_part_epoch rw_part_check_epoch(const struct rw_part *p, int32_t current_leader_epoch)
{
    if (current_leader_epoch < 0 || current_leader_epoch == p->leader_epoch)
        return RW_EPOCH_FINE;
    return current_leader_epoch < p->leader_epoch ? RW_EPOCH_FENCED : RW_EPOCH_UNKNOWN;
}

/* ---- events ---- */

void rw_part_acknowledge(struct rw_part *p, int64_t offset)
{
    p->acknowledged = rw_max(p->acknowledged, offset);
}

static void take_role(struct rw_part *p, const struct rw_part_event *e)
{
    RW_ASSERT(e->leader_epoch >= p->leader_epoch);
    const bool same_epoch = e->leader_epoch == p->leader_epoch && e->role == p->role;
    if (!same_epoch) {
        p->epoch_start = p->end;
        p->deleted = p->start;
        p->needs_new_epoch = false;
    }
    /* One that was catching up has been told of records that only others have synced. */
    if (e->role == RW_PART_LEADER && p->is_outside && p->leader_epoch >= 0)
        p->high_watermark =
            rw_max(rw_min(p->high_watermark, rw_part_mark(p, RW_MARK_DURABLE)), p->start);
    p->has_lost |= p->has_lost_outside && !e->is_outside;
    p->has_lost_outside &= same_epoch && (e->is_outside || e->is_doubted);
    /* The last leader may have acknowledged any of its records. */
    if (e->role != p->role)
        p->acknowledged = p->end;
    p->role = e->role;
    p->leader = e->leader;
    p->leader_epoch = e->leader_epoch;
    p->is_outside = e->is_outside;
    p->is_doubted = e->is_doubted;
    p->awaits_others = e->awaits_others && e->role == RW_PART_LEADER;
    rw_isr_assign(&p->isr, e->isr, same_epoch, e->now_ms);
}

/* Consumers were promised the high watermark, so it holds even when the policy became stricter
 * since; but records may have been taken away. */
static void take_positions(struct rw_part *p, const struct rw_part_event *e, int64_t high_watermark)
{
    p->recovered = true;
    p->was_short |= e->was_short;
    p->start = p->deleted = e->start;
    p->local_start = rw_max(e->start, e->local_start);
    p->end = p->epoch_start = e->end;
    p->durable = e->durable;
    p->gaps_from = rw_min(p->gaps_from, p->end);
    p->gaps_below = p->gaps_from < p->end ? rw_min(p->gaps_below, p->end) : 0;
    p->agree_from = e->agree_from;
    p->first_unstable = e->first_unstable;
    p->high_watermark = rw_max(rw_min(high_watermark, p->end), p->local_start);
    p->everywhere = rw_min(p->everywhere, p->end);
    if (p->start == p->end) /* no key is left whose tombstone it could lack */
        p->lost_below = 0;
    for (int i = 0; i < 2; i++)
        p->holds[i].until = rw_min(p->holds[i].until, p->end);
}

/* A log that has failed may come back shorter. Others count on what it has called durable, unless
 * it is the last in sync. And followers may have copied all that a leader had, so in this epoch no
 * other records may take its place. */
static void compare_with_failed_log(struct rw_part *p, int64_t end)
{
    const bool is_leader = p->role == RW_PART_LEADER;
    const bool is_last = is_leader && rw_isr_size(&p->isr) == 1;
    const int64_t reported = rw_part_mark(p, RW_MARK_DURABLE);
    p->has_lost |= end < (is_last ? p->durable : reported);
    if (end < reported)
        p->lost_below = rw_max(p->lost_below, reported);
    p->needs_new_epoch |= is_leader && !is_alone(p) && end < p->end;
}

/* Markers above the checkpoint may be on this replica alone. Their transactions begin above it
 * too: see rw_part_checkpoint(). */
static void take_recovery(struct rw_part *p, const struct rw_part_event *e)
{
    if (p->offline && p->recovered)
        compare_with_failed_log(p, e->end);
    p->has_lost |= e->has_lost;
    p->has_hole |= e->has_hole;
    p->offline = false;
    take_positions(p, e, e->high_watermark);
    p->had = p->durable_policy ? e->high_watermark : 0; /* else a power cut may take them */
    p->is_filling = e->high_watermark <= p->local_start;
    p->holds[0] = (struct rw_part_hold){.floor = p->high_watermark, .until = p->end};
    p->holds[1].until = 0;
}

/* A candidate that is copied again, or loses its end in a repair, is short until it has its
 * committed records back. */
static void take_cut(struct rw_part *p, const struct rw_part_event *e)
{
    if (e->has_lost) {
        compare_with_failed_log(p, e->end);
        p->has_lost = true;
        p->had = p->durable_policy ? rw_max(p->had, p->high_watermark) : 0;
    }
    take_positions(p, e, p->high_watermark);
    /* A repair may reveal that the transaction of an uncommitted marker began earlier. */
    for (int i = 0; i < 2 && e->has_markers; i++)
        p->holds[i].floor = p->local_start;
}

/* A marker that only this replica has can be lost with it, and its transaction is open again. And
 * some consumers deliver aborted records unless the marker comes in the same response. */
static void hold_last_stable(struct rw_part *p, int64_t until)
{
    struct rw_part_hold *hold = &p->holds[p->holds[0].until ? 1 : 0];
    if (!hold->until)
        hold->floor = rw_min(p->first_unstable, p->end);
    hold->until = until;
}

static void take_append(struct rw_part *p, const struct rw_part_event *e)
{
    RW_ASSERT(e->end >= p->end);
    if (e->has_markers)
        hold_last_stable(p, e->end);
    if (e->end > p->end)
        rw_isr_appended(&p->isr, p->end, e->now_ms);
    if (!p->must_agree) /* a power cut may take these records, and leave the older ones */
        p->agree_from = e->agree_from;
    p->end = e->end;
    p->first_unstable = e->first_unstable;
}

static void take_trim(struct rw_part *p, const struct rw_part_event *e)
{
    p->start = rw_max(p->start, e->start);
    p->local_start = rw_max(p->local_start, rw_max(e->start, e->local_start));
    p->end = rw_max(p->end, p->local_start);
    p->durable = rw_max(p->durable, p->local_start);
    p->high_watermark = rw_max(p->high_watermark, p->local_start);
}

static void take_fetch(struct rw_part *p, const struct rw_part_event *e)
{
    struct rw_part_follower *f = rw_isr_follower(&p->isr, e->follower);
    RW_ASSERT(f && e->end <= p->end);
    if (e->broker_epoch != f->broker_epoch || e->end < f->end) { /* it has started anew */
        f->keeps_up = false;
        f->goal = INT64_MAX;
    }
    /* A fetch that arrives late has an older start, and an idle follower names its own only once.
     */
    const bool is_same_log = e->broker_epoch == f->broker_epoch && e->copy_number == f->copy_number;
    f->broker_epoch = e->broker_epoch;
    f->copy_number = e->copy_number;
    f->start = is_same_log ? rw_max(f->start, e->start) : e->start;
    f->end = e->end;
    rw_isr_fetched(f, p->end, e->now_ms);
}

static bool leads(const struct rw_part *p)
{
    return p->role == RW_PART_LEADER && p->recovered && !p->offline && !rw_part_is_short(p);
}

bool rw_part_can_agree(const struct rw_part *p)
{
    return p->must_agree && p->recovered && !p->offline &&
           (p->role == RW_PART_FOLLOWER ? p->told_epoch == p->leader_epoch : leads(p));
}

static void apply_event(struct rw_part *p, const struct rw_part_event *e)
{
    switch (e->kind) {
    case RW_PART_ASSIGNED:
        take_role(p, e);
        break;
    case RW_PART_POLICY:
        p->durable_policy = e->durable_policy;
        p->in_sync_min = e->in_sync_min;
        break;
    case RW_PART_RECOVERED:
        take_recovery(p, e);
        break;
    case RW_PART_APPENDED:
        take_append(p, e);
        break;
    case RW_PART_GAPS_COPIED:
        p->gaps_from = p->durable < p->gaps_below ? p->gaps_from : p->end;
        p->gaps_below = e->end;
        break;
    case RW_PART_FLUSHED:
        p->durable = rw_max(p->durable, rw_min(e->durable, p->end));
        break;
    case RW_PART_TRIMMED:
        take_trim(p, e);
        break;
    case RW_PART_CUTTING:
        p->recovered = false;
        break;
    case RW_PART_CUT:
        take_cut(p, e);
        break;
    case RW_PART_AGREED:
        p->agree_from = e->agree_from;
        break;
    case RW_PART_HOLE_FOUND:
        p->has_hole = true;
        p->has_lost |= e->has_lost;
        break;
    case RW_PART_FAILED:
        p->offline = true;
        break;
    case RW_PART_TOLD:
        RW_ASSERT(p->role == RW_PART_FOLLOWER);
        p->told_epoch = p->leader_epoch;
        p->has_hole &= p->local_start < p->end; /* the leader knows now that it has begun anew */
        p->has_lost_outside &= p->end < e->high_watermark;
        p->high_watermark = rw_max(p->high_watermark, rw_min(e->high_watermark, p->end));
        p->everywhere = rw_max(rw_min(e->everywhere, p->end), 0);
        break;
    case RW_PART_FETCHED:
        take_fetch(p, e);
        break;
    case RW_PART_LAG_CHECKED:
        if (leads(p))
            rw_isr_consider_shrinking(&p->isr, p->end, e->now_ms - e->lag_max_ms);
        break;
    case RW_PART_PROPOSAL_SENT:
        p->isr.proposal = RW_PROPOSAL_SENT;
        break;
    case RW_PART_PROPOSAL_LOST:
        p->isr.proposal = RW_PROPOSAL_DUE;
        break;
    case RW_PART_PROPOSAL_REFUSED:
        rw_isr_withdraw(&p->isr);
        break;
    }
}

/* ---- what follows from the state ---- */

/* The high watermark stands while too few are in sync (KIP-966): so whatever lies below it is on
 * min.insync.replicas disks. */
static void lead(struct rw_part *p)
{
    const int64_t own = rw_part_mark(p, RW_MARK_DURABLE);
    if (!rw_part_too_few_in_sync(p) && !p->must_agree)
        p->high_watermark = rw_max(p->high_watermark, rw_min(own, rw_isr_least_end(&p->isr)));
    p->everywhere = rw_max(rw_min(p->high_watermark, rw_isr_least_end_of_all(&p->isr)), 0);
    p->deleted = rw_max(p->deleted, rw_part_mark(p, RW_MARK_TRIMMED));
    rw_isr_consider_growing(&p->isr,
                            &(struct rw_isr_leader){p->high_watermark, p->epoch_start, p->deleted});
}

/* What a short log lacks is given up when no other replica has it, or an unclean election has
 * decided so. One that is no candidate is filled by the leader before anybody counts on it, unless
 * a fetch from before the loss has made it one. So it remembers the loss until it has caught up. */
static void review_log(struct rw_part *p)
{
    const bool is_given_up =
        is_alone(p) || p->isr.recovering || (p->is_outside && p->role != RW_PART_NONE);
    p->had = is_given_up ? 0 : p->had;
    /* Only an election or the return to the ISR proves that it has all committed records. The high
     * watermark of a new leader may be too low for that. */
    const bool is_trusted = p->role != RW_PART_NONE && !p->is_doubted && !rw_part_is_short(p);
    p->was_short = (p->was_short || p->has_lost) && !is_given_up && !is_trusted;
    p->has_lost_outside |=
        p->has_lost && (p->is_outside || p->is_doubted) && p->role == RW_PART_FOLLOWER;
    p->has_lost &= !is_given_up && !p->is_doubted;
    p->is_filling = p->is_outside && (p->is_filling || (p->recovered && p->local_start == p->end));
}

/* A high watermark that it is told of does not let it off: that is stored only seconds later. */
static void review_agreement(struct rw_part *p)
{
    p->must_agree = p->agree_from > 0 && p->agree_from <= p->leader_epoch && !is_alone(p) &&
                    (p->must_agree || p->high_watermark < p->end);
}

static void release_holds(struct rw_part *p)
{
    while (p->holds[0].until && p->holds[0].until <= p->high_watermark) {
        p->holds[0] = p->holds[1];
        p->holds[1].until = 0;
    }
}

static void check_invariants(const struct rw_part *p)
{
    RW_ASSERT(p->start <= p->local_start);
    RW_ASSERT(p->local_start <= p->high_watermark && p->high_watermark <= p->end);
    RW_ASSERT(p->durable <= p->end);
    RW_ASSERT(p->role == RW_PART_LEADER || p->isr.n_followers == 0);
}

void rw_part_step(struct rw_part *p, const struct rw_part_event *event, struct rw_part_out *ret_out)
{
    const struct rw_part before = *p;
    int64_t marks[RW_MARKS];
    for (int m = 0; m < RW_MARKS; m++)
        marks[m] = rw_part_mark(p, (enum rw_mark)m);
    apply_event(p, event);
    review_log(p);
    review_agreement(p);
    if (leads(p))
        lead(p);
    release_holds(p);
    check_invariants(p);

    struct rw_part_out out = {.role_changed = p->role != before.role || p->leader != before.leader,
                              .failed = p->offline && !before.offline,
                              .returned = before.offline && !p->offline,
                              .flush_wanted =
                                  !p->offline && rw_part_mark(p, RW_MARK_DURABLE) < p->end};
    for (int m = 0; m < RW_MARKS; m++)
        out.mark_moved[m] = rw_part_mark(p, (enum rw_mark)m) != marks[m];
    out.readable_moved = out.role_changed || out.returned || p->recovered != before.recovered ||
                         p->leader_epoch != before.leader_epoch ||
                         p->high_watermark != before.high_watermark || p->start != before.start ||
                         rw_part_last_stable(p) != rw_part_last_stable(&before);
    out.copyable_moved =
        out.readable_moved || p->end != before.end || p->everywhere != before.everywhere;
    *ret_out = out;
}
