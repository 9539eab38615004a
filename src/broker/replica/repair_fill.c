/*
 * Puts batches in the place of one damaged stretch.
 *
 *   the batches                                     what happens
 *   equal the entries of the batch index            they are written over the damaged bytes
 *   do not, and nothing was compacted               they are spliced in (log/repair/splice.h)
 *   may have been compacted differently             the log is copied anew
 *   the same, from a former copy to the leader      they are spliced in
 *   the same, from a backup                         they are spliced in
 *   the same, but a deleted key could come back     they are spliced in on the operator's order
 *   are nowhere, and the operator gives them up     empty batches are spliced in
 *
 * The first replica may begin a splice that none can complete, although a later one has the very
 * batch. So a second round takes only batches that equal the entries.
 *
 * Of two copies that have compacted differently, one may have the value of a key whose tombstone
 * the other has dropped. So they are mixed only if neither has dropped one from the stretch on.
 */
#include "broker/replica/repair.h"

#include "base/order.h"
#include "broker/metrics/metrics.h"
#include "log/compact/compact.h"
#include "log/state/damage.h"
#include "log/repair/substitute.h"

static void report(const struct rw_repair *r, enum rw_level level, const char *words)
{
    rw_diag(r->shard->env->diag, level, "scrubber", words, rw_kv_str("dir", r->partition->dir),
            rw_kv_int("offset", r->scrub.offset), rw_kv_int("below", r->scrub.damage_below),
            rw_kv_uint("bytes", r->scrub.damage_bytes));
}

static void report_success(struct rw_repair *r)
{
    if (r->splice && r->splice->loses_records) {
        report(r, RW_WARN, "gave up damaged records; their bytes are in *.log.removed");
        return;
    }
    rw_metric_add(r->shard->metrics, RW_METRIC_REPAIRED_BATCHES, 1);
    if (r->source == RW_FROM_BACKUP)
        (void)rw_ranges_add(&r->backup.accepted,
                            (struct rw_range){r->scrub.offset, r->scrub.damage_below});
    report(r, RW_WARN,
           r->source == RW_FROM_BACKUP ? "repaired damage with the batches of a backup"
                                       : "repaired damage with the batches of another replica");
}

void rw_repair_end_stretch(struct rw_repair *r)
{
    rw_repair_stop_awaiting(r);
    rw_buf_deinit(&r->backup.batches);
    rw_peer_free(r->peer);
    r->peer = NULL;
    rw_splice_free(r->splice);
    r->splice = NULL;
    rw_buf_deinit(&r->batches);
    rw_arena_deinit(&r->arena);
    rw_arena_init(&r->arena, 0);
}

static bool is_from_elsewhere(const struct rw_repair *r)
{
    return r->source != RW_FROM_SUBSTITUTES;
}

static bool is_given_up(const struct rw_repair *r)
{
    return r->given_up.from <= rw_max(r->scrub.offset, r->partition->part.local_start) &&
           r->given_up.below >= r->scrub.damage_below;
}

/* On a worker. */
static struct rw_slice usable_batches(struct rw_repair *r, struct rw_log *log)
{
    const struct rw_slice last = {r->batches.p + r->received_at, r->batches.n - r->received_at};
    if (is_from_elsewhere(r))
        r->batches.n = r->received_at + rw_scrub_vouched(log, &r->scrub, last, r->committed).n;
    return rw_slice(r->batches.p, r->batches.n);
}

/* ---- splicing ---- */

static void finish_splice(struct rw_repair *r, struct rw_log *log)
{
    r->code = rw_splice_finish(log, r->splice);
}

static void splice_finished(struct rw_repair *r)
{
    if (r->code) {
        rw_repair_left(r);
        return;
    }
    report_success(r);
    rw_repair_spliced(r);
}

static void add_to_splice(struct rw_repair *r, struct rw_log *log)
{
    r->code = rw_splice_add(log, r->splice, usable_batches(r, log));
}

static void added_to_splice(struct rw_repair *r)
{
    if (r->code == RW_E_RANGE && is_from_elsewhere(r)) {
        rw_repair_ask_another(r);
    } else if (r->code) {
        rw_repair_left(r);
    } else if (r->splice->is_full || r->splice->next == r->splice->damage.below) {
        rw_repair_run(r, finish_splice, splice_finished);
    } else { /* those that have refused may have what follows */
        r->obstacles = (struct rw_repair_obstacles){.silent = -1, .intact_from = INT64_MAX};
        r->asked = -1;
        rw_repair_ask_another(r);
    }
}

/* The batches may have been compacted differently, and the operator has not said that they do. */
static bool would_mix(const struct rw_repair *r)
{
    const struct rw_partition *p = r->partition;
    const bool was_never_compacted = !p->config.log.cleanup_compact &&
                                     (rw_log_is_contiguous(p->log) || !rw_log_clean_offset(p->log));
    return !was_never_compacted && is_from_elsewhere(r) &&
           (r->source == RW_FROM_BACKUP || !is_given_up(r));
}

static void extend_splice(struct rw_repair *r)
{
    r->code = r->splice ? RW_OK : rw_splice_begin(r->partition->log, &r->scrub, &r->splice);
    if (r->code || !r->splice) {
        rw_repair_left(r);
        return;
    }
    r->splice->loses_records |= r->source == RW_FROM_SUBSTITUTES;
    rw_repair_run(r, add_to_splice, added_to_splice);
}

static void splice_batches(struct rw_repair *r)
{
    struct rw_partition *p = r->partition;
    const int64_t dropped_below = rw_max(r->dropped_below, rw_log_dropped_below(p->log));
    if (would_mix(r) && dropped_below > rw_max(r->scrub.offset, p->part.local_start)) {
        if (r->source == RW_FROM_BACKUP)
            r->backup.why = "the backup was compacted differently, so deleted keys could come back";
        else
            r->obstacles.could_revive = true;
        /* A new copy from that replica needs no mixing, even if a former copy answered first. */
        r->obstacles.do_not_fit |= r->source == RW_FROM_REPLICA;
        rw_repair_ask_another(r);
        return;
    }
    extend_splice(r);
}

/* A follower need not mix: its leader has to get the batches anyway. */
static bool may_splice(const struct rw_repair *r)
{
    return !would_mix(r) || r->source == RW_FROM_BACKUP ||
           (r->source == RW_FROM_FORMER_COPY && r->partition->part.role == RW_PART_LEADER);
}

/* ---- writing over the damage ---- */

static void patch(struct rw_repair *r, struct rw_log *log)
{
    r->code = rw_scrub_patch(log, &r->scrub, rw_slice(r->batches.p, r->batches.n));
    if (r->code == RW_E_RANGE && usable_batches(r, log).n == r->received_at)
        r->code = RW_E_NOT_FOUND;
}

static void patched(struct rw_repair *r)
{
    const bool does_not_fit = r->code == RW_E_RANGE;
    if (r->code == RW_OK) {
        report_success(r);
        rw_repair_patched(r);
    } else if (does_not_fit && r->round == RW_ASK_FOR_EQUAL) {
        rw_repair_ask_another(r);
    } else if (does_not_fit && may_splice(r)) {
        splice_batches(r);
    } else if (does_not_fit || r->code == RW_E_NOT_FOUND) {
        r->obstacles.do_not_fit |= does_not_fit;
        rw_repair_ask_another(r);
    } else {
        rw_repair_left(r);
    }
}

void rw_repair_take(struct rw_repair *r)
{
    if (r->splice)
        splice_batches(r);
    else
        rw_repair_run(r, patch, patched);
}

/* ---- beginning and end ---- */

void rw_repair_fill(struct rw_repair *r)
{
    const struct rw_range stretch = {r->scrub.offset, r->scrub.damage_below};
    if (rw_ranges_add(&r->counted, stretch)) {
        rw_metric_add(r->shard->metrics, RW_METRIC_DAMAGED_BATCHES, 1);
        report(r, RW_ERROR, "found damage in a log");
    }
    r->obstacles = (struct rw_repair_obstacles){.silent = -1, .intact_from = INT64_MAX};
    r->received_at = 0;
    r->asked = -1;
    r->round = RW_ASK_FOR_ANY;
    rw_repair_ask_another(r);
}

/* Only up to where some replica has intact batches again. */
static void give_up(struct rw_repair *r)
{
    const struct rw_range lost = {r->next, rw_min(r->obstacles.intact_from, r->scrub.damage_below)};
    r->source = RW_FROM_SUBSTITUTES;
    r->received_at = 0;
    r->code = rw_substitute_lost(r->partition->log, r->scrub.segment, lost, &r->batches);
    if (r->code)
        rw_repair_left(r);
    else
        splice_batches(r);
}

void rw_repair_exhausted(struct rw_repair *r)
{
    struct rw_partition *p = r->partition;
    const struct rw_repair_obstacles *o = &r->obstacles;
    /* A splice of records that are given up is always completed. */
    if (r->splice && !rw_splice_is_usable(r->splice) && !is_given_up(r)) {
        rw_splice_free(r->splice);
        r->splice = NULL;
        r->round = RW_ASK_FOR_EQUAL;
        r->asked = -1;
        rw_repair_ask_another(r);
        return;
    }
    r->next = r->splice ? r->splice->next : r->scrub.offset;
    r->code = RW_OK;
    r->silent = o->silent >= 0 ? o->silent : r->silent;
    if (is_given_up(r) && o->silent < 0 && !o->do_not_fit) {
        give_up(r);
        return;
    }
    if (r->splice && rw_splice_is_usable(r->splice)) {
        rw_repair_run(r, finish_splice, splice_finished);
        return;
    }
    /* A successor has deleted them too; or it can serve them; or it has all that is committed, and
     * this one will cut. */
    r->lacked_below = o->are_lacked ? r->scrub.damage_below : r->lacked_below;
    r->could_revive |= o->could_revive;
    r->steps_back |=
        o->were_deleted || o->is_link_broken || r->lacked_below > p->part.high_watermark;
    if (o->do_not_fit && p->replica) {
        rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_HOLE_FOUND});
        if (p->replica->fetcher)
            rw_fetcher_changed(p->replica);
    }
    rw_repair_left(r);
}
