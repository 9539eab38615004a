/*
 * Tails: copies of the committed records that no object has yet, so that the bucket is at most
 * rollway.cold.lag.ms behind. One gets a row only where the log that it was copied from is lost.
 * A survey removes it when other rows have its offsets.
 */
#include "broker/cold/tier_private.h"

#include "base/order.h"
#include "broker/metadata/view.h"

enum { SMALL_BYTES = 1 << 20 }; /* a smaller one is replaced, so that a quiet log has few */

int64_t rw_tails_end(const struct rw_tier *t)
{
    return rw_max(rw_partition_uncopied(t->partition), t->tails.last.to);
}

bool rw_tails_are_due(struct rw_tier *t)
{
    const struct rw_partition *p = t->partition;
    const int64_t now_us = rw_shard_now_us(p->shard), stable = rw_part_last_stable(&p->part);
    if (!rw_partition_copies(p) || rw_tails_end(t) >= stable) {
        t->tails.below = 0;
        return false;
    }
    if (rw_tails_end(t) >= t->tails.below) {
        t->tails.since_us = now_us;
        t->tails.below = stable;
    }
    if (rw_tails_end(t) < t->flush_below)
        return true;
    /* The records may have come just after the look before. */
    const int64_t lag_ms = rw_config_broker(p->shard->config)->cold.lag_ms;
    const int64_t waited_us = now_us - t->tails.since_us;
    return waited_us > 0 && (waited_us + rw_cold_interval_us(p->shard)) / 1000 >= lag_ms &&
           waited_us / 1000 >= lag_ms / 2;
}

int64_t rw_tails_next(const struct rw_tier *t)
{
    const bool replaces = t->tails.last_bytes > 0 && t->tails.last_bytes < SMALL_BYTES &&
                          t->tails.last.from >= rw_partition_uncopied(t->partition);
    return replaces ? t->tails.last.from : rw_tails_end(t);
}

static void note_in_bucket(struct rw_tier *t, const struct rw_cold_name *tail)
{
    if (t->tails.least_to == 0 || tail->to < t->tails.least_to)
        t->tails.least_to = tail->to;
}

void rw_tails_add(struct rw_tier *t, const struct rw_cold_object *tail, int64_t below)
{
    note_in_bucket(t, &tail->name);
    t->tails.last = tail->name;
    t->tails.last_bytes = tail->log_bytes;
    if (tail->name.to < below)
        t->tails.below = rw_max(t->tails.below, below);
}

void rw_tails_forget(struct rw_tier *t)
{
    t->tails.last = (struct rw_cold_name){0};
    t->tails.last_bytes = 0;
    t->tails.least_to = 0;
}

/* One from before an unclean election, or of the folder's former owner, may have other records. */
void rw_tails_see(struct rw_tier *t, const struct rw_cold_name *tail)
{
    const struct rw_partition *p = t->partition;
    const struct rw_meta_partition *m =
        rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
    const bool is_of_this_log =
        m && tail->to <= p->part.end && rw_cold_stamp(tail) >= t->least_stamp &&
        (tail->epoch >= m->unclean_epoch || tail->epoch == rw_partition_latest_epoch(p));
    if (rw_cold_stamp(tail) <= rw_tier_stamp(p))
        note_in_bucket(t, tail);
    if (is_of_this_log && tail->from <= rw_tails_end(t) && tail->to > rw_tails_end(t))
        t->tails.last = *tail;
}
