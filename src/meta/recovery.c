/*
 * A last known replica had every committed record when it crashed, but its disk may have come back
 * with fewer: cut at a wrong byte, or from an old snapshot. Such a disk need not know of its loss,
 * so one report proves nothing. A witness is a candidate that has reported its log and can be
 * elected. Of two witnesses, one has every committed record unless both disks are faulty.
 *
 *   witnesses   other candidates that still have their log   the controller
 *   two         any                                          compares the logs
 *   one         none                                         compares the logs
 *   one         some                                         waits, without a time limit
 *
 * Before it compares, it waits 3 s for the remaining replicas, whose reports matter only if a
 * second disk is faulty or there is one candidate. Then:
 *
 * 1. A log is out if another one's high watermark proves that it lacks a committed record.
 * 2. Of the last known replicas that are left, the one with the latest record is taken. One that
 *    calls itself unfit comes last, unless it continues a log that may have lost committed records,
 *    or is intact and may have committed records that the only other witness lacks.
 *    Where two have different records at one offset, an epoch with whose leader a log has agreed
 *    counts like a record of that epoch (part/part.h).
 * 3. Any other replica takes its place if its log is known to continue that one, or is committed
 *    beyond its end; an unfit one only as in rule 2. Not so one that has missed an unclean
 *    election, nor one that would bring deleted records back while two last known replicas show no
 *    sign of a loss.
 * 4. Missing evidence proves nothing. A log whose epochs are unknown refutes no other, and a
 *    log that has lost records cannot stand in for a candidate that has not reported.
 *
 * "The latest record of all replicas" would lose records without any damage. Broker 1 leads in
 * epoch 1 and writes a; 2 leads in epoch 2, writes b at the same offset and is cut off; 1 leads in
 * epoch 3, and a is committed when 3 has copied it. The latest record is b. And if it was 2 that
 * cut b and copied a, its disk can be rolled back to b: then only 1's agreement with epoch 3 tells.
 */
#include "meta/recovery.h"

#include "base/order.h"
#include "meta/decide_private.h"
#include "meta/reports.h"

enum { WAIT_US = 3000000 };

/* NULL: the process that runs as this broker has not reported. */
static const struct rw_report *report_of(const struct rw_plan *p, int32_t id)
{
    if (!rw_plan_has_reports(p) || id == p->going || !rw_plan_has_its_disk(p, id))
        return NULL;
    const struct rw_report *r =
        rw_report_of(p->policy->reports, p->topic->id, p->index, p->was->leader_epoch, id);
    return r && rw_meta_is_current(p->meta, id, r->broker_epoch) ? r : NULL;
}

static const rw_log_report *log_of(const struct rw_plan *p, int32_t id)
{
    const struct rw_report *r = report_of(p, id);
    return r && r->log.log_state != RW_LOG_PENDING && r->log.log_state != RW_LOG_FAILED ? &r->log
                                                                                        : NULL;
}

/* The log of a fenced broker cannot win, so its report must not let another log win. */
static bool is_heard(const struct rw_plan *p, int32_t id)
{
    return log_of(p, id) && rw_plan_is_eligible(p, id);
}

/* ---- comparing ---- */

static bool is_unfit(const rw_log_report *log)
{
    return log->log_state == RW_LOG_UNFIT || log->log_state == RW_LOG_UNREACHED;
}

static bool is_short(const rw_log_report *log)
{
    return log->log_state == RW_LOG_SHORT || log->was_short;
}

static int32_t latest_epoch(const rw_log_report *log)
{
    return log->n_epoch_ends > 0 ? log->epoch_ends[0].epoch : -1;
}

/* A short or unfit log may lack epochs too, though its state is not RW_LOG_UNPROVEN. */
static bool knows_epochs(const rw_log_report *log)
{
    return log->log_state != RW_LOG_UNPROVEN &&
           (log->n_epoch_ends > 0 || log->log_start == log->log_end);
}

static bool is_sound(const rw_log_report *log)
{
    return log->log_state == RW_LOG_KNOWN && knows_epochs(log);
}

/* A tiered log has cold_offsets more records below log_start, in the bucket. */
static int64_t deleted_below(const rw_log_report *log)
{
    return log->cold_offsets > 0 && log->cold_offsets <= log->log_start
               ? log->log_start - log->cold_offsets
               : log->log_start;
}

static bool ends_later(const rw_log_report *a, const rw_log_report *b)
{
    if (latest_epoch(a) != latest_epoch(b))
        return latest_epoch(a) > latest_epoch(b);
    return a->log_end != b->log_end ? a->log_end > b->log_end : deleted_below(a) < deleted_below(b);
}

/* A suspect epoch counts only if a sound log has the same one at that offset. */
static bool confirms_last_epoch(const rw_log_report *a, const rw_log_report *b)
{
    int32_t epoch = -1;
    for (int32_t i = 0; i < a->n_epoch_ends && a->epoch_ends[i].end_offset >= b->log_end; i++)
        epoch = a->epoch_ends[i].epoch;
    return is_sound(a) && is_short(b) && b->n_epoch_ends <= 0 && epoch >= 0 &&
           epoch == b->last_epoch;
}

static bool continues(const rw_log_report *a, const rw_log_report *b)
{
    return a->log_end > b->log_end &&
           (rw_logs_agree_below(a, b) == b->log_end || confirms_last_epoch(a, b));
}

/* Records that one of the two has deleted, or has no epoch for, prove nothing. */
static bool differs_below(const rw_log_report *a, const rw_log_report *b, int64_t offset)
{
    const int64_t deleted = rw_min(rw_max(a->log_start, b->log_start), a->log_end);
    return a->n_epoch_ends > 0 && b->n_epoch_ends > 0 &&
           rw_max(rw_logs_agree_below(a, b), deleted) < offset;
}

/* What was committed before it has been given up, and other records may have taken its offsets. */
static bool has_missed_unclean_election(const struct rw_plan *p, int32_t id)
{
    return !rw_meta_is_candidate(p->was, id) && p->was->unclean_epoch > 0 &&
           latest_epoch(log_of(p, id)) < p->was->unclean_epoch;
}

/* Only committed records are deleted, and no record after them has an older epoch. */
static bool predates_deleted(const rw_log_report *log, const rw_log_report *witness)
{
    return is_sound(witness) && is_sound(log) && latest_epoch(log) >= 0 &&
           latest_epoch(log) < witness->last_epoch;
}

static bool lacks_committed(const struct rw_plan *p, const rw_log_report *log)
{
    for (int32_t i = 0; i < p->replicas.n; i++) {
        const int32_t id = p->replicas.id[i];
        const rw_log_report *witness = log_of(p, id);
        if (!witness || (witness != log && has_missed_unclean_election(p, id)))
            continue;
        const int64_t shown =
            witness->high_watermark < witness->log_end ? witness->high_watermark : witness->log_end;
        /* The offsets and epochs of a damaged log may be wrong; its checkpoint has a checksum. */
        const bool can_refute = knows_epochs(witness) && (is_sound(witness) || !is_sound(log));
        if (log->log_end < witness->high_watermark || predates_deleted(log, witness) ||
            (can_refute && differs_below(log, witness, shown)))
            return true;
    }
    return false;
}

static int32_t agreed_epoch(const rw_log_report *log)
{
    return log->agreed_epoch > latest_epoch(log) ? log->agreed_epoch : latest_epoch(log);
}

/* An agreement says nothing of how much a log has: one that was cut short keeps it. */
static bool is_later(const rw_log_report *a, const rw_log_report *b)
{
    if (a->agreed_epoch >= 0 && b->agreed_epoch >= 0 && agreed_epoch(a) != agreed_epoch(b) &&
        differs_below(a, b, rw_min(a->log_end, b->log_end)))
        return agreed_epoch(a) > agreed_epoch(b);
    return ends_later(a, b);
}

/* What a short log lost was not committed if it still has all records of a sound candidate. */
static bool may_have_lost_committed(const struct rw_plan *p, const rw_log_report *log)
{
    for (int32_t i = 0; i < p->last_known.n; i++) {
        const rw_log_report *other = log_of(p, p->last_known.id[i]);
        if (other && is_sound(other) && !lacks_committed(p, other) &&
            rw_logs_agree_below(log, other) == other->log_end)
            return false;
    }
    return is_short(log);
}

static bool has_what_it_lost(const struct rw_plan *p, const rw_log_report *a,
                             const rw_log_report *b)
{
    return continues(a, b) && may_have_lost_committed(p, b);
}

static int32_t count_sound_candidates(const struct rw_plan *p)
{
    int32_t n = 0;
    for (int32_t i = 0; i < p->last_known.n; i++) {
        const rw_log_report *log = log_of(p, p->last_known.id[i]);
        n += is_heard(p, p->last_known.id[i]) && is_sound(log) && !lacks_committed(p, log);
    }
    return n;
}

/* A leader that its followers cannot reach has no faulty disk, so the other log may be the one. */
static bool wins_though_unfit(const struct rw_plan *p, const rw_log_report *a,
                              const rw_log_report *b)
{
    return has_what_it_lost(p, a, b) ||
           (a->log_state == RW_LOG_UNREACHED && is_later(a, b) && count_sound_candidates(p) < 2);
}

static bool is_better(const struct rw_plan *p, const rw_log_report *a, const rw_log_report *b)
{
    const bool a_lacks = lacks_committed(p, a), b_lacks = lacks_committed(p, b);
    if (a_lacks != b_lacks)
        return b_lacks;
    if (is_unfit(a) == is_unfit(b))
        return is_later(a, b);
    return is_unfit(a) ? wins_though_unfit(p, a, b) : !wins_though_unfit(p, b, a);
}

/* Whatever b has is then in a too, or was never committed. Their reports may have no epoch in
 * common, because they omit those below the high watermark. */
static bool has_committed_beyond(const rw_log_report *a, const rw_log_report *b)
{
    return is_sound(a) && rw_min(a->high_watermark, a->log_end) > b->log_end;
}

static bool takes_place_of(const struct rw_plan *p, const rw_log_report *a, const rw_log_report *b)
{
    return (!is_unfit(a) || has_what_it_lost(p, a, b)) && !predates_deleted(a, b) &&
           (continues(a, b) || has_committed_beyond(a, b)) &&
           (deleted_below(a) >= deleted_below(b) || count_sound_candidates(p) < 2);
}

/* ---- waiting ---- */

static bool is_unheard(const struct rw_plan *p, int32_t id)
{
    return rw_plan_has_its_disk(p, id) && !is_heard(p, id);
}

static bool has_failed(const struct rw_plan *p, int32_t id)
{
    const struct rw_report *r = report_of(p, id);
    return r && r->log.log_state == RW_LOG_FAILED;
}

static bool is_awaited(const struct rw_plan *p, int32_t id)
{
    return is_unheard(p, id) && !has_failed(p, id);
}

/* The time counts from the report of the one that would be elected. */
static bool has_waited(const struct rw_plan *p, int32_t best)
{
    return p->policy->reports->now_us - report_of(p, best)->first_us >= WAIT_US;
}

static bool waits_for_others(const struct rw_plan *p, int32_t best)
{
    for (int32_t i = 0; i < p->replicas.n; i++)
        if (is_awaited(p, p->replicas.id[i]))
            return !has_waited(p, best);
    return false;
}

static bool lacks_second_witness(const struct rw_plan *p)
{
    int32_t witnesses = 0, awaited = 0;
    for (int32_t i = 0; i < p->replicas.n; i++) {
        const int32_t id = p->replicas.id[i];
        if (!rw_meta_is_candidate(p->was, id))
            continue;
        witnesses += is_heard(p, id);
        awaited += is_awaited(p, id);
    }
    return witnesses < 2 && awaited > 0;
}

/* A stored high watermark lags, so it may not show that the lost records were committed. */
static bool needs_unheard_candidate(const struct rw_plan *p)
{
    bool has_unheard = false;
    for (int32_t i = 0; i < p->replicas.n; i++) {
        const int32_t id = p->replicas.id[i];
        if (!rw_meta_is_candidate(p->was, id))
            continue;
        if (is_heard(p, id) && !is_short(log_of(p, id)))
            return false;
        has_unheard |= is_unheard(p, id);
    }
    return has_unheard;
}

/* ---- choosing ---- */

int32_t rw_recovery_choose(const struct rw_plan *p)
{
    int32_t best = RW_NO_BROKER;
    bool is_expected = false;
    for (int32_t i = 0; i < p->replicas.n && rw_plan_has_reports(p); i++) {
        const int32_t id = p->replicas.id[i];
        if (!rw_ids_have(&p->last_known, id) || !rw_plan_is_eligible(p, id))
            continue;
        is_expected |= is_awaited(p, id);
        if (log_of(p, id) && (best < 0 || is_better(p, log_of(p, id), log_of(p, best))))
            best = id;
    }
    if (best < 0)
        return is_expected ? RW_RECOVERY_WAITS : RW_NO_BROKER;
    if (waits_for_others(p, best))
        return RW_RECOVERY_WAITS;
    if (lacks_second_witness(p) || needs_unheard_candidate(p))
        return RW_NO_BROKER;
    for (int32_t i = 0; i < p->replicas.n; i++) {
        const int32_t id = p->replicas.id[i];
        if (is_heard(p, id) && !has_missed_unclean_election(p, id) &&
            takes_place_of(p, log_of(p, id), log_of(p, best)))
            best = id;
    }
    return lacks_committed(p, log_of(p, best)) ? RW_NO_BROKER : best;
}

bool rw_recovery_is_in_doubt(const struct rw_plan *p, int32_t chosen)
{
    const rw_log_report *own = log_of(p, chosen);
    const bool is_proven = knows_epochs(own) && !is_short(own);
    const bool is_confirmed = count_sound_candidates(p) >= 2;
    for (int32_t i = 0; i < p->replicas.n; i++) {
        const rw_log_report *other = log_of(p, p->replicas.id[i]);
        const bool has_more =
            other && other != own && rw_logs_agree_below(own, other) < other->log_end;
        /* An unfit log loses whatever it holds, and the winner may have been rolled back. */
        if ((is_unheard(p, p->replicas.id[i]) && !is_confirmed) ||
            (has_more && (!is_proven || is_unfit(other))))
            return true;
    }
    return false;
}

/* Without reports, a replica that has kept its disk comes before an empty one. */
static bool loses_less(const struct rw_plan *p, int32_t a, int32_t b)
{
    if (log_of(p, a) && log_of(p, b))
        return is_better(p, log_of(p, a), log_of(p, b));
    if (log_of(p, a) || log_of(p, b))
        return log_of(p, a) != NULL;
    return rw_plan_has_its_disk(p, a) && !rw_plan_has_its_disk(p, b);
}

int32_t rw_recovery_choose_unclean(const struct rw_plan *p)
{
    int32_t best = RW_NO_BROKER, choices = 0;
    bool is_expected = false;
    for (int32_t i = 0; i < p->replicas.n; i++) {
        const int32_t id = p->replicas.id[i];
        if (!rw_plan_can_take_office(p, id) || has_failed(p, id))
            continue;
        choices++;
        is_expected |= rw_plan_has_reports(p) && is_unheard(p, id);
        if (best < 0 || loses_less(p, id, best))
            best = id;
    }
    if (choices < 2 || !is_expected)
        return best;
    return log_of(p, best) && has_waited(p, best) ? best : RW_RECOVERY_WAITS;
}
