/* See damage.h. */
#include "log/state/damage.h"

#include "base/order.h"
#include "log/state/state.h"
#include "base/assert.h"

void rw_log_damage(struct rw_log *log, struct rw_ranges *ret_damage)
{
    rw_log_lock(log);
    *ret_damage = log->state.manifest.damage;
    rw_log_unlock(log);
}

bool rw_log_has_damage_in(struct rw_log *log, struct rw_range range)
{
    rw_log_lock(log);
    const bool has = rw_ranges_overlap(&log->state.manifest.damage, range);
    rw_log_unlock(log);
    return has;
}

bool rw_log_is_damaged(struct rw_log *log)
{
    return rw_log_has_damage_in(log, (struct rw_range){0, INT64_MAX});
}

void rw_log_note_damage(struct rw_log *log, struct rw_range range)
{
    rw_log_lock(log);
    range.from = rw_max(range.from, atomic_load(&log->state.start));
    log->state.manifest_file.is_dirty |= rw_ranges_add(&log->state.manifest.damage, range);
    rw_log_unlock(log);
}

void rw_log_note_damage_below_start(struct rw_log *log, struct rw_range range)
{
    log->state.manifest_file.is_dirty |= rw_ranges_add(&log->state.manifest.damage, range);
}

void rw_log_forget_damage_from(struct rw_log *log, int64_t offset)
{
    RW_ASSERT(log->read_only);
    (void)rw_ranges_remove(&log->state.manifest.damage, (struct rw_range){offset, INT64_MAX});
}

void rw_log_forget_damage(struct rw_log *log, struct rw_range range)
{
    rw_log_lock(log);
    if (rw_ranges_remove(&log->state.manifest.damage, range)) {
        log->state.manifest_file.is_dirty = true;
        atomic_fetch_add(&log->state.repairs, 1);
    }
    rw_log_unlock(log);
}

int rw_log_store_damage(struct rw_log *log)
{
    return rw_log_state(log) ? RW_E_OFFLINE : rw_log_sync_directory(log);
}

bool rw_log_has_unread_producers(struct rw_log *log)
{
    rw_log_lock(log);
    const bool has = log->state.manifest.replay_from != INT64_MAX;
    rw_log_unlock(log);
    return has;
}

void rw_log_note_unread_producers(struct rw_log *log, int64_t from)
{
    rw_log_note_number(log, &log->state.manifest.replay_from,
                       rw_min(log->state.manifest.replay_from, from));
    rw_log_lock(log);
    log->state.skipped_below =
        rw_max(log->state.skipped_below, rw_ranges_end(&log->state.manifest.damage));
    rw_log_unlock(log);
}

void rw_log_forget_unread_producers(struct rw_log *log)
{
    rw_log_note_number(log, &log->state.manifest.replay_from, INT64_MAX);
}

bool rw_log_knows_aborted_from(struct rw_log *log, int64_t offset)
{
    rw_log_lock(log);
    const bool knows =
        log->state.manifest.replay_from == INT64_MAX || offset >= log->state.skipped_below;
    rw_log_unlock(log);
    return knows;
}

/* Makes `all`, which may be empty, cover the range. */
static void widen_range(struct rw_log *log, struct rw_range *all, struct rw_range range)
{
    rw_log_lock(log);
    all->from = all->from < all->below ? rw_min(all->from, range.from) : range.from;
    all->below = rw_max(all->below, range.below);
    rw_log_unlock(log);
}

void rw_log_note_patch(struct rw_log *log, struct rw_range range)
{
    if (!rw_log_knows_aborted_from(log, range.from))
        widen_range(log, &log->state.patched, range);
}

void rw_log_note_undecided(struct rw_log *log, struct rw_range range)
{
    widen_range(log, &log->state.undecided, range);
}

int64_t rw_log_dropped_below(struct rw_log *log)
{
    rw_log_lock(log);
    const int64_t below = log->state.manifest.dropped_below;
    rw_log_unlock(log);
    return below;
}

void rw_log_note_dropped(struct rw_log *log, int64_t below)
{
    rw_log_lock(log);
    log->state.manifest_file.is_dirty |= log->state.manifest.dropped_below < below;
    log->state.manifest.dropped_below = rw_max(log->state.manifest.dropped_below, below);
    rw_log_unlock(log);
}

bool rw_log_must_be_copied(struct rw_log *log)
{
    rw_log_lock(log);
    const bool must = log->state.manifest.must_be_copied;
    rw_log_unlock(log);
    return must;
}

int rw_log_demand_copy(struct rw_log *log)
{
    rw_log_lock(log);
    log->state.manifest.must_be_copied = log->state.manifest_file.is_dirty = true;
    rw_log_unlock(log);
    return rw_log_store_damage(log);
}

/* A truncation inside the first batch leaves offsets but no batch. Intact batches without epochs
 * come from other programs. */
bool rw_log_has_lost_epochs(struct rw_log *log)
{
    return rw_log_latest_epoch(log) < 0 && rw_log_start(log) < rw_log_end(log) &&
           (rw_log_is_damaged(log) || rw_log_bytes(log) == 0);
}

bool rw_log_was_short(struct rw_log *log)
{
    rw_log_lock(log);
    const bool was_short = log->state.manifest.was_short;
    rw_log_unlock(log);
    return was_short;
}

void rw_log_set_short(struct rw_log *log, bool was_short)
{
    rw_log_lock(log);
    if (log->state.manifest.was_short != was_short)
        log->state.manifest_file.is_dirty = log->state.manifest_file.is_due = true;
    log->state.manifest.was_short = was_short;
    rw_log_unlock(log);
}

void rw_log_note_short(struct rw_log *log, int64_t synced)
{
    log->state.missing_below = synced;
    rw_log_set_short(log, true);
}

int64_t rw_log_missing_below(const struct rw_log *log)
{
    return log->state.missing_below > 0 ? log->state.missing_below : INT64_MAX;
}

void rw_log_forget_offsets(struct rw_log *log, struct rw_range range)
{
    rw_log_lock(log);
    log->state.manifest_file.is_dirty |= rw_ranges_remove(&log->state.manifest.gaps, range);
    rw_log_unlock(log);
    rw_log_forget_damage(log, range);
}

void rw_log_forget_beyond_end(struct rw_log *log)
{
    const int64_t end = rw_log_end(log);
    rw_log_forget_offsets(log, (struct rw_range){end, INT64_MAX});
    if (log->state.manifest.dropped_below > end) /* it is stored with the next change */
        log->state.manifest.dropped_below = log->state.contiguous ? 0 : end;
}

bool rw_log_lacks(struct rw_log *log, const struct rw_segment *s, struct rw_range rest)
{
    rw_log_lock(log);
    const bool is_whole = s->sealed ? s->is_whole : !log->state.contiguous;
    rw_log_unlock(log);
    return rest.from < rest.below && (!is_whole || rw_log_has_damage_in(log, rest));
}

/* Its header may be wrong, so a replica must not win an election with it, and is copied again. */
int rw_log_note_unconfirmed(struct rw_log *log)
{
    if (atomic_exchange(&log->state.has_adopted, true) || !log->is_replica)
        return RW_OK;
    if (log->kind != RW_LOG_METADATA) /* a voter keeps that in its quorum state */
        rw_log_set_short(log, true);
    return rw_log_demand_copy(log);
}

bool rw_log_has_adopted(const struct rw_log *log)
{
    return atomic_load(&log->state.has_adopted);
}
