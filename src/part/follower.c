/* See follower.h. */
#include "part/follower.h"

#include "base/assert.h"
#include "base/backoff.h"
#include "base/order.h"

enum { FIRST_PAUSE_US = 2000, TELL_AFTER = 12 /* failures */ };

struct step {
    struct rw_following *f;
    const struct rw_follower_event *event;
    const struct rw_follower_facts *facts;
    const struct rw_part *part;
    struct rw_follower_out *out;
};

void rw_follower_init(struct rw_following *f)
{
    *f = (struct rw_following){
        .source = -1, .fetched_epoch = -1, .served_epoch = -1, .leaders_start = RW_START_UNKNOWN};
}

static void enter(const struct step *s, enum rw_follower_state state,
                  enum rw_follower_action action)
{
    s->f->state = state;
    s->out->action = action;
}

static void back_off(const struct step *s, enum rw_follower_state state,
                     enum rw_follower_action action)
{
    enter(s, state, action);
    s->out->pauses = true;
    s->out->pause_us = rw_backoff(FIRST_PAUSE_US, s->facts->pause_max_us, s->f->failures);
    s->f->failures += s->f->failures < INT16_MAX;
    s->out->keeps_failing = s->f->failures == TELL_AFTER;
}

static void cut_log(const struct step *s, struct rw_follower_cut cut)
{
    s->f->fetch_from = 0;
    s->out->cut = cut;
    back_off(s, cut.everything ? RW_FOLLOWER_REFILLING : RW_FOLLOWER_TRUNCATING,
             RW_FOLLOWER_TRUNCATE);
}

static void begin_anew(const struct step *s, int64_t offset, enum rw_cut_reason reason)
{
    cut_log(s, (struct rw_follower_cut){.reason = reason, .everything = true, .offset = offset});
}

static bool is_all_durable(const struct rw_part *part)
{
    return rw_part_mark(part, RW_MARK_DURABLE) >= part->end;
}

/* ---- before a fetch ---- */

/* Compaction waits for a replica only from the moment that it fetches. So a log that was kept from
 * before a removal that the replica has missed may have keys whose tombstones are gone. */
static void take_assignment(const struct step *s)
{
    struct rw_following *f = s->f;
    f->begins_anew |= s->facts->compacts && s->event->is_adding && !f->is_adding;
    f->begins_anew &= s->part->is_outside;
    f->is_adding = s->event->is_adding;
}

/* A new leader may itself have lost records that this log has. Such a leader serves no fetch. */
static bool may_replace_corrupt_log(const struct step *s)
{
    return s->facts->must_not_fetch ||
           (s->facts->has_stepped_back && s->f->served_epoch == s->part->leader_epoch);
}

/* A compacted log must be filled by one leader: another may have dropped the tombstones of keys
 * that the first has sent. A candidate whose disk was emptied waits until it sees a sign of that.
 */
static void consider_beginning_anew(const struct step *s)
{
    struct rw_following *f = s->f;
    const struct rw_part *p = s->part;
    if (p->start == p->end || s->facts->is_in_sync) {
        f->source = p->leader;
        f->is_refilled = !s->facts->is_in_sync;
    } else if (f->is_refilled && !p->is_filling && f->source != p->leader) {
        f->source = -1;
    }
    f->begins_anew |=
        p->is_filling && s->facts->compacts && f->source >= 0 && f->source != p->leader;
    f->begins_anew |= p->has_hole && p->local_start < p->end && may_replace_corrupt_log(s);
    f->begins_anew &= p->end > 0;
}

/* A candidate's log is counted on, and any fetch may have made this replica a candidate. */
static bool is_counted_on(const struct step *s)
{
    return !s->part->is_outside || s->f->fetched_epoch == s->part->leader_epoch;
}

/* If not, it begins what has to come first. */
static bool make_ready(const struct step *s)
{
    if (s->f->state != RW_FOLLOWER_FETCHING || s->part->offline || s->facts->is_held)
        return false;
    /* The stored summary of an earlier replica would make a missing directory look like a loss. */
    const bool needs_directory = s->f->is_adding && s->facts->lacks_directory;
    if (s->facts->is_being_written || s->facts->is_recovering || needs_directory) {
        enter(s, RW_FOLLOWER_OPENING, RW_FOLLOWER_AWAIT_LOG);
        return false;
    }
    consider_beginning_anew(s);
    if (s->f->begins_anew)
        begin_anew(s, 0, s->part->has_hole || is_counted_on(s) ? RW_CUT_ANEW : RW_CUT_TOMBSTONES);
    else if (s->facts->needs_seed)
        s->out->action = RW_FOLLOWER_TAKE_SEED;
    return s->out->action == RW_FOLLOWER_NOTHING;
}

static void prepare_fetch(const struct step *s)
{
    if (!make_ready(s))
        return;
    if (!is_all_durable(s->part)) {
        enter(s, RW_FOLLOWER_SYNCING, RW_FOLLOWER_AWAIT_SYNC);
        return;
    }
    s->f->fetched_epoch = s->part->leader_epoch;
    s->out->action = RW_FOLLOWER_FETCH;
}

/* ---- in a stream ---- */

/* The offset of one that must agree does not count yet, which only a fetch can say. */
static bool is_in_stream(const struct step *s)
{
    return s->facts->is_streamed && !s->part->must_agree;
}

/* An acknowledgement has no epoch of its last batch, so the leader must have compared the logs. */
static void consider_acknowledging(const struct step *s)
{
    if (is_in_stream(s) && s->part->told_epoch == s->part->leader_epoch &&
        s->f->state == RW_FOLLOWER_FETCHING && !s->part->offline && !s->facts->is_recovering)
        s->out->action = RW_FOLLOWER_ACKNOWLEDGE;
    else
        s->out->has_news = true;
}

/* ---- the leader's log continues this one ---- */

int64_t rw_follower_start_to_take(const struct rw_part *part, struct rw_told told)
{
    return rw_min(told.log_start, part->high_watermark);
}

static bool has_start_to_take(const struct step *s)
{
    return rw_follower_start_to_take(s->part, s->event->told) > s->part->start;
}

/* After a restart nobody knows which leader has filled the log so far, or whether its disk has lost
 * tombstones that the others have dropped since. A failed log can lose them without a restart. The
 * log is kept for as long as this leader has all that follows. */
static bool may_miss_tombstones(const struct step *s)
{
    const struct rw_part *p = s->part;
    return s->event->is_compacted && (s->f->source < 0 || p->end < p->lost_below) &&
           (p->is_filling || s->facts->compacts);
}

/* Not a candidate that has all that its leader calls committed. The gap may be damage at the
 * leader, and this the last intact copy; or the leader has forgotten its high watermark in a crash.
 */
static bool is_dispensable(const struct step *s)
{
    return s->part->is_outside || s->part->end < s->event->told.high_watermark;
}

/* No fetch can ever continue such a log. Its last offset is probably corrupt. */
static bool ends_inside_batch(const struct step *s)
{
    return s->event->straddles && !s->facts->is_in_sync;
}

static void take_batches(const struct step *s)
{
    const struct rw_part *p = s->part;
    if (s->event->overlaps && p->start == p->end) {
        /* The leader's log starts inside of this batch, so it has to be asked for by that start. */
        begin_anew(s, s->event->offset, RW_CUT_EMPTY);
        s->f->fetch_from = p->end;
    } else if (may_miss_tombstones(s) && is_dispensable(s)) {
        begin_anew(s, 0, RW_CUT_TOMBSTONES);
    } else if ((may_miss_tombstones(s) || ends_inside_batch(s)) && !p->has_hole) {
        /* A restart must not find the gap without the note. */
        enter(s, RW_FOLLOWER_FETCHING, RW_FOLLOWER_NOTE_HOLE);
    } else {
        s->out->action = RW_FOLLOWER_APPEND;
    }
}

static void finish_answer(const struct step *s)
{
    if (s->f->state == RW_FOLLOWER_TAKING && s->part->offline) {
        s->f->state = RW_FOLLOWER_FETCHING;
        return;
    }
    s->f->failures = 0;
    s->out->action = RW_FOLLOWER_FINISH;
}

static void take_records(const struct step *s)
{
    const bool has_records = s->event->has_records;
    if (!has_records && !has_start_to_take(s)) {
        s->f->failures = 0;
        s->f->state = RW_FOLLOWER_FETCHING;
        return;
    }
    s->f->lacks_room = has_records && s->facts->is_disk_full;
    if (s->f->lacks_room)
        back_off(s, RW_FOLLOWER_PAUSED, RW_FOLLOWER_REPORT_FULL);
    else if (!s->facts->is_open) /* it asks again when the log is open */
        enter(s, RW_FOLLOWER_OPENING, RW_FOLLOWER_AWAIT_LOG);
    else if (has_records)
        take_batches(s);
    else
        finish_answer(s);
    s->out->has_news = !is_in_stream(s) || s->out->action != RW_FOLLOWER_APPEND;
}

static void sync_received(const struct step *s)
{
    if (is_in_stream(s) && !s->part->offline) {
        enter(s, RW_FOLLOWER_FETCHING, RW_FOLLOWER_WATCH_SYNC);
        return;
    }
    if (s->part->offline || is_all_durable(s->part)) {
        s->f->state = RW_FOLLOWER_FETCHING;
        return;
    }
    s->out->holds_round = s->f->state == RW_FOLLOWER_TAKING; /* a write has done so already */
    enter(s, RW_FOLLOWER_SYNCING, RW_FOLLOWER_AWAIT_SYNC);
}

/* ---- the leader has another log ---- */

/* Without a sync for each write, a power cut may take committed records from any leader. */
static bool may_lose_committed(const struct step *s)
{
    return !s->part->durable_policy || s->facts->missed_unclean_election;
}

/* The own high watermark may be old: a crash takes it back to the last checkpoint. A leader that
 * was elected uncleanly may lack committed records above it too. */
static bool has_committed_above(const struct step *s, int64_t offset)
{
    const int64_t committed =
        s->facts->missed_unclean_election ? s->part->end : s->part->high_watermark;
    return committed > offset && committed > s->part->start;
}

/* The leader lacks records that were committed, from cut.offset on. These may be the last copy. */
static void cut_committed(const struct step *s, struct rw_follower_cut cut)
{
    if (may_lose_committed(s)) {
        cut.reason = RW_CUT_GIVEN_UP;
        cut_log(s, cut);
        return;
    }
    enter(s, RW_FOLLOWER_REFUSING, RW_FOLLOWER_REFUSE);
    s->out->pauses = true;
    s->out->pause_us = s->facts->pause_max_us;
}

/* Compaction may have left the leader nothing of an epoch: then it has these offsets all the same.
 */
static int64_t leader_has_below(const struct step *s)
{
    return s->facts->compacts ? s->event->offset : s->event->common_end;
}

static void cut_at_divergence(const struct step *s)
{
    /* Such a leader's disk may have been rolled back. Then it lacks committed records, and the
     * stored high watermark does not show the newest of them. */
    const bool is_in_doubt = s->facts->missed_election_with_unheard &&
                             s->event->common_end < s->part->end &&
                             s->part->local_start < s->part->end;
    const struct rw_follower_cut cut = {.reason =
                                            is_in_doubt ? RW_CUT_IN_DOUBT : RW_CUT_UNCOMMITTED,
                                        .epoch = s->event->epoch,
                                        .offset = s->event->offset};
    if (!s->facts->is_open) /* it asks again when the log is open */
        enter(s, RW_FOLLOWER_OPENING, RW_FOLLOWER_AWAIT_LOG);
    else if (has_committed_above(s, leader_has_below(s)))
        cut_committed(s, cut);
    else
        cut_log(s, cut);
}

/* A log that reaches beyond the leader's start may have committed records there, whatever its high
 * watermark says. A member of the ISR can be elected at any moment, so it keeps them until the
 * leader has removed it for lagging. */
static void begin_at_leaders_start(const struct step *s)
{
    const struct rw_told told = s->event->told;
    const int64_t start = told.log_start >= 0 ? told.log_start : s->f->leaders_start;
    s->f->leaders_start = start >= 0 ? RW_START_UNKNOWN : RW_START_ASKED;
    const bool overlaps = s->part->end > rw_max(start, s->part->start);
    if (start < 0)
        back_off(s, RW_FOLLOWER_PAUSED, RW_FOLLOWER_ASK_START);
    else if (has_committed_above(s, rw_max(start, told.high_watermark)))
        cut_committed(s, (struct rw_follower_cut){.everything = true, .offset = start});
    else if (overlaps && s->facts->is_in_sync)
        back_off(s, RW_FOLLOWER_PAUSED, RW_FOLLOWER_NOTHING);
    else
        begin_anew(s, start, overlaps ? RW_CUT_ANEW : RW_CUT_OUT_OF_RANGE);
}

/* ---- the step ---- */

#define IN(state) (1U << (unsigned)RW_FOLLOWER_##state)
#define ANY_STATE (IN(STATES) - 1)
#define PAUSING   (IN(TRUNCATING) | IN(REFILLING) | IN(REFUSING) | IN(PAUSED))

static bool is_among(enum rw_follower_state state, unsigned states)
{
    return (states >> (unsigned)state & 1U) != 0;
}

bool rw_follower_expects(enum rw_follower_state state, enum rw_follower_event_kind kind)
{
    static const unsigned states[RW_FOLLOWER_EVENTS] = {
        [RW_FOLLOWER_LOOK] = ANY_STATE,
        [RW_FOLLOWER_SENT_ON] = ANY_STATE,
        [RW_FOLLOWER_SYNCED] = ANY_STATE,
        [RW_FOLLOWER_ASSIGNED] = ANY_STATE,
        [RW_FOLLOWER_RESET] = ANY_STATE,
        [RW_FOLLOWER_START_TOLD] = ANY_STATE,
        [RW_FOLLOWER_PAUSE_ENDED] = ANY_STATE,
        [RW_FOLLOWER_CONTINUED] = IN(FETCHING),
        [RW_FOLLOWER_DIVERGED] = IN(FETCHING),
        [RW_FOLLOWER_OUT_OF_RANGE] = IN(FETCHING),
        [RW_FOLLOWER_FAILED] = IN(FETCHING) | IN(TAKING) | IN(WRITING),
        [RW_FOLLOWER_WAIT_ENDED] = IN(OPENING) | IN(WRITING) | IN(SYNCING),
        [RW_FOLLOWER_SEEDED] = IN(FETCHING),
        [RW_FOLLOWER_POSITIONS_TAKEN] = IN(TAKING),
        [RW_FOLLOWER_WRITE_BEGUN] = IN(TAKING),
        [RW_FOLLOWER_APPENDED] = IN(TAKING) | IN(WRITING),
        [RW_FOLLOWER_FINISHED] = IN(TAKING) | IN(WRITING),
    };
    return is_among(state, states[kind]);
}

static bool reason_holds(const struct step *s, struct rw_follower_cut cut)
{
    switch (cut.reason) {
    case RW_CUT_UNCOMMITTED:
    case RW_CUT_IN_DOUBT:
        return !cut.everything && !has_committed_above(s, leader_has_below(s));
    case RW_CUT_GIVEN_UP:
        return may_lose_committed(s);
    case RW_CUT_OUT_OF_RANGE:
        return !has_committed_above(s, cut.offset);
    case RW_CUT_EMPTY:
        return s->part->start == s->part->end;
    case RW_CUT_TOMBSTONES:
        return is_dispensable(s);
    case RW_CUT_ANEW:
        return s->f->begins_anew ||
               !has_committed_above(s, rw_max(cut.offset, s->event->told.high_watermark));
    case RW_CUT_IN_BUCKET:
        return s->event->kind == RW_FOLLOWER_SEEDED;
    case RW_CUT_NONE:
    case RW_CUT_PUT_OFF:
    case RW_CUT_MENDING:
    case RW_CUT_REASONS:
        break;
    }
    return false;
}

static void reset(struct rw_following *f)
{
    f->state = RW_FOLLOWER_FETCHING;
    f->leaders_start = RW_START_UNKNOWN;
    f->failures = 0;
    f->fetch_from = 0;
}

static void note_fetch_response(const struct step *s)
{
    s->out->has_news = s->part->has_hole && s->f->served_epoch != s->part->leader_epoch;
    s->f->served_epoch = s->part->leader_epoch;
}

static void take_event(const struct step *s)
{
    struct rw_following *f = s->f;
    switch (s->event->kind) {
    case RW_FOLLOWER_LOOK:
        prepare_fetch(s);
        break;
    case RW_FOLLOWER_SENT_ON:
        if (is_in_stream(s) && make_ready(s))
            s->out->action = RW_FOLLOWER_TAKE;
        break;
    case RW_FOLLOWER_SYNCED:
        consider_acknowledging(s);
        break;
    case RW_FOLLOWER_ASSIGNED:
        take_assignment(s);
        break;
    case RW_FOLLOWER_RESET:
        reset(f);
        break;
    case RW_FOLLOWER_START_TOLD:
        if (f->leaders_start == RW_START_ASKED)
            f->leaders_start = s->event->offset;
        break;
    case RW_FOLLOWER_PAUSE_ENDED:
        if (is_among(f->state, PAUSING))
            f->state = RW_FOLLOWER_FETCHING;
        s->out->has_news = true;
        break;
    case RW_FOLLOWER_CONTINUED:
        note_fetch_response(s);
        f->leaders_start = RW_START_UNKNOWN;
        enter(s, RW_FOLLOWER_TAKING, RW_FOLLOWER_TAKE_POSITIONS);
        break;
    case RW_FOLLOWER_DIVERGED:
        note_fetch_response(s);
        cut_at_divergence(s);
        break;
    case RW_FOLLOWER_OUT_OF_RANGE:
        note_fetch_response(s);
        begin_at_leaders_start(s);
        break;
    case RW_FOLLOWER_FAILED:
        back_off(s, RW_FOLLOWER_PAUSED, RW_FOLLOWER_NOTHING);
        s->out->has_news = s->facts->is_streamed;
        break;
    case RW_FOLLOWER_WAIT_ENDED:
        f->state = RW_FOLLOWER_FETCHING;
        break;
    case RW_FOLLOWER_SEEDED:
        begin_anew(s, s->event->offset, RW_CUT_IN_BUCKET);
        break;
    case RW_FOLLOWER_POSITIONS_TAKEN:
        take_records(s);
        break;
    case RW_FOLLOWER_WRITE_BEGUN:
        s->out->holds_round = true;
        enter(s, RW_FOLLOWER_WRITING, RW_FOLLOWER_AWAIT_WRITE);
        break;
    case RW_FOLLOWER_APPENDED:
        finish_answer(s);
        break;
    case RW_FOLLOWER_FINISHED:
        sync_received(s);
        break;
    case RW_FOLLOWER_EVENTS:
        break;
    }
}

void rw_follower_step(struct rw_following *f, const struct rw_follower_event *event,
                      const struct rw_follower_facts *facts, struct rw_follower_out *ret_out)
{
    const struct step s = {f, event, facts, facts->part, ret_out};
    RW_ASSERT(rw_follower_expects(f->state, event->kind));
    *ret_out = (struct rw_follower_out){0};
    take_event(&s);
    RW_ASSERT(ret_out->action != RW_FOLLOWER_TRUNCATE || reason_holds(&s, ret_out->cut));
    RW_ASSERT(ret_out->action != RW_FOLLOWER_FETCH || is_all_durable(facts->part));
    RW_ASSERT(!ret_out->pauses || is_among(f->state, PAUSING));
}
