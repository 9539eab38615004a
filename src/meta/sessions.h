/*
 * What the controller has heard of each broker (KIP-631). None of it is stored: a controller that
 * starts gives every broker a whole session. Safety does not rest on these times, since to fence a
 * broker that lives is always safe.
 */
#pragma once

#include "meta/disk.h"
#include "meta/image.h"

enum { RW_UNREACHED_MAX = 8 };

struct rw_session {
    int32_t id;
    int64_t ends_us;
    bool is_heard;        /* since this controller started */
    bool has_ended;       /* it was told that it may stop */
    struct rw_uuid rival; /* the last process on its disk that has asked for its place */
    int64_t has_offset;   /* it has the metadata log up to and with this record */
    int64_t changed_at;   /* the end of the log after the last decision about it */
    struct rw_disk disk;  /* by its last heartbeat */
    /* No partition that it leads still keeps a candidate because it was unheard. */
    bool has_released_candidates;
    /* leader_drain.h */
    int64_t drain_id;   /* 0: it is not asked to drain */
    int64_t drained_id; /* from its last heartbeat; -1: its version cannot drain */
    int64_t drain_deadline_us;
    bool is_return_deferred; /* its maintenance has ended, and its partitions' leaders drain */
    /* links.h */
    int32_t n_unreached, unreached[RW_UNREACHED_MAX];
    bool is_avoided, was_avoided;
    bool seeks;                       /* since it was last heard */
    int64_t seeks_since_us, seeks_us; /* when that was told first, and last */
};

/* All zero is none. */
struct rw_sessions {
    struct rw_session *items;
    size_t n, cap;
    size_t n_avoided;
};

void rw_sessions_deinit(struct rw_sessions *s);
/* NULL: there is none. */
struct rw_session *rw_session_of(const struct rw_sessions *s, int32_t id);
/* Makes it if there is none; it lasts until ends_us. NULL: no memory. */
struct rw_session *rw_session_renew(struct rw_sessions *s, int32_t id, int64_t ends_us);
/* The controller did not run for so long, and so could hear nobody. */
void rw_sessions_extend(struct rw_sessions *s, int64_t by_us);
/* Every broker that serves has the metadata log below this offset. */
bool rw_sessions_all_know(const struct rw_sessions *s, const struct rw_meta *meta, int64_t end);
