/*
 * What the shards of a node know together of its disk and its followers. All of it may be used on
 * any thread. Times are monotonic.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum { RW_HEARD_PLACES = 64, RW_SLOW_SYNC_US = 250000 };

/* The last one that took RW_SLOW_SYNC_US or more. */
struct rw_slow_sync {
    _Atomic int64_t took_us, at_us;
};

struct rw_vitals {
    struct rw_slow_sync ended, running;
    /* What replica/watch.c has found, and until when it holds. */
    _Atomic int64_t overdue_until_us, slow_until_us, cut_off_until_us, suspect_until_us;
    _Atomic int32_t suspect;
    /* Of followers, by their ids. Two that share a place both count as heard when one is. */
    _Atomic int64_t heard_us[RW_HEARD_PLACES];
    /* Of leaders, likewise: when a follower's connection to it broke. 0: it answers again. */
    _Atomic int64_t lost_us[RW_HEARD_PLACES];
};

static inline void rw_vitals_note_loss(struct rw_vitals *v, int32_t leader, int64_t at_us)
{
    atomic_store_explicit(&v->lost_us[leader % RW_HEARD_PLACES], at_us, memory_order_relaxed);
}

static inline bool rw_vitals_is_lost_since(struct rw_vitals *v, int32_t broker, int64_t since_us)
{
    const int64_t at_us =
        atomic_load_explicit(&v->lost_us[broker % RW_HEARD_PLACES], memory_order_relaxed);
    return at_us > 0 && at_us > since_us;
}

static inline void rw_slow_sync_note(struct rw_slow_sync *s, int64_t took_us, int64_t now_us)
{
    if (took_us < RW_SLOW_SYNC_US)
        return;
    atomic_store(&s->took_us, took_us);
    atomic_store(&s->at_us, now_us);
}

/* How long a shard may be held up, with syncs like that one: after a fault of the disk it may wait
 * for several of them. 0: syncs have been quick of late. */
static inline int64_t rw_slow_sync_delay_us(struct rw_slow_sync *s, int64_t now_us)
{
    enum { SYNCS = 6, MOST_US = 10000000, REMEMBERED_US = 2000000 };
    const int64_t all_us = SYNCS * atomic_load(&s->took_us),
                  delay_us = all_us < MOST_US ? all_us : MOST_US;
    return now_us - atomic_load(&s->at_us) < delay_us + REMEMBERED_US ? delay_us : 0;
}
