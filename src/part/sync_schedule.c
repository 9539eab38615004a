/* See sync_schedule.h. */
#include "part/sync_schedule.h"

#include "base/assert.h"
#include "base/order.h"

enum {
    SLOW_SYNC_US = 1000, /* a network volume takes longer, and a local SSD less */
    LARGE_SYNC_BYTES = 4 * RW_SYNC_TRANSFER_BYTES,
    TIMEOUT_MIN_US = 10000,
    /* Of the duration of a typical round. */
    TIMEOUT_PERCENT = 400,
    JOIN_PERCENT = 12,
    PAUSE_PERCENT = 60,
    /* Of the bytes of the last round. */
    EXPECTED_PERCENT = 85
};

static int64_t timeout_us(const struct rw_sync_schedule *s)
{
    const int64_t us = s->is_strict ? s->typical_us * TIMEOUT_PERCENT / 100 : 0;
    return rw_min(rw_max(us, TIMEOUT_MIN_US), RW_SYNC_ROUND_TIMEOUT_MAX_US);
}

/* Producers with a limited window send again when they are acknowledged. Without a pause those
 * batches just miss the next round, and every sync covers half a window. Large syncs can afford it.
 */
static bool is_pause_useful(const struct rw_sync_schedule *s)
{
    return s->is_strict && s->running == 0 && s->round.bytes >= RW_SYNC_TRANSFER_BYTES &&
           s->round.bytes < s->logs * RW_SYNC_TRANSFER_BYTES;
}

/* Waiting pays only where the number of syncs is the limit. Elsewhere it leaves the disk idle while
 * the broker receives, and the reverse. */
static void learn_from_round(struct rw_sync_schedule *s, int64_t now_us)
{
    s->typical_us += (rw_min(s->round.took_us, timeout_us(s)) - s->typical_us) / 4;
    s->typical_fastest_us += (rw_min(s->fastest_us, TIMEOUT_MIN_US) - s->typical_fastest_us) / 4;
    s->is_strict =
        s->typical_fastest_us >= SLOW_SYNC_US && s->round.bytes < s->logs * LARGE_SYNC_BYTES;
    s->expected_bytes = is_pause_useful(s) ? s->round.bytes * EXPECTED_PERCENT / 100 : 0;
    s->pause_until_us = now_us + s->typical_us * PAUSE_PERCENT / 100;
}

/* Syncs that are still running count for the round in which they end, and so does their time. */
static void end_round(struct rw_sync_schedule *s, struct rw_sync_policy *policy, int64_t now_us)
{
    s->round.took_us += now_us - s->began_us;
    if (s->logs > 0) {
        rw_sync_policy_note(policy, RW_SYNC_LOG, s->round);
        learn_from_round(s, now_us);
    }
    if (s->logs > 0 || s->running == 0)
        s->round = (struct rw_sync_round){0};
    s->logs = s->running = 0;
    s->number++;
}

int rw_sync_schedule_start(struct rw_sync_schedule *s, struct rw_sync_policy *policy, int queued,
                           int most, int64_t now_us, int64_t *ret_due_us)
{
    RW_ASSERT(queued > 0 && most > 0);
    if (s->running > 0 && now_us >= s->began_us + timeout_us(s))
        end_round(s, policy, now_us);
    if (s->running == 0) {
        *ret_due_us = s->pause_until_us;
        if (queued < most && s->appended_bytes < s->expected_bytes && now_us < s->pause_until_us)
            return 0;
        s->began_us = now_us;
    }
    *ret_due_us = s->began_us + timeout_us(s);
    if (s->is_strict && now_us > s->began_us + s->typical_us * JOIN_PERCENT / 100)
        return 0;
    /* Every round has room for one, however many syncs hang. */
    const int n = (int)rw_min(queued, rw_max(most - s->active, s->running == 0));
    s->running += n;
    s->active += n;
    return n;
}

void rw_sync_schedule_end(struct rw_sync_schedule *s, struct rw_sync_policy *policy,
                          uint64_t number, struct rw_sync_round sync, int64_t now_us)
{
    RW_ASSERT(s->active > 0);
    s->active--;
    if (sync.bytes > 0) {
        if (s->logs++ == 0) { /* the round's first acknowledgement */
            s->appended_bytes = 0;
            s->fastest_us = INT64_MAX;
        }
        s->round.bytes += sync.bytes;
        s->fastest_us = rw_min(s->fastest_us, sync.took_us);
    }
    if (number == s->number && --s->running == 0)
        end_round(s, policy, now_us);
}
