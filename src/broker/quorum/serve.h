/*
 * The leader's side of the quorum's requests (KIP-595, KIP-630), for a quorum of one voter.
 * Observers get only what is committed, so they never have to take anything back.
 */
#pragma once

#include "broker/config/config.h"
#include "broker/quorum/metalog.h"
#include "log/identity.h"
#include "wire/messages.h"

/* A broker that fetches. */
struct rw_observer {
    int32_t id;
    struct rw_uuid directory;
    int64_t offset; /* the next that it needs */
    int64_t fetched_ms, caught_up_ms;
};

struct rw_quorum {
    struct rw_metalog store;
    int64_t committed; /* the high watermark */
    const struct rw_log_dir_identity *self;
    struct rw_endpoint endpoint; /* where this node is asked */
    struct rw_observer *observers;
    size_t n_observers, cap_observers;
};

/* Notes how far the asker is; NULL if it is no broker, or will get no records. */
const struct rw_observer *rw_quorum_note_fetch(struct rw_quorum *q,
                                               const struct rw_fetch_request *in, int64_t now_ms);
/* Its answer would say nothing but that there is nothing new. */
bool rw_quorum_has_no_news(const struct rw_quorum *q, const struct rw_fetch_request *in);
/* An observer that has fetched since then has not reached this offset. */
bool rw_quorum_is_needed(const struct rw_quorum *q, int64_t offset, int64_t since_ms);

/* `out` is initialised; what goes into it lies in the arena or in `in`. RW_E_NOMEM, and the codes
 * of reading. */
RW_MUST int rw_quorum_fetch(const struct rw_quorum *q, const struct rw_fetch_request *in,
                            struct rw_arena *arena, struct rw_fetch_response *out);
RW_MUST int rw_quorum_fetch_snapshot(const struct rw_quorum *q,
                                     const struct rw_fetch_snapshot_request *in,
                                     struct rw_arena *arena,
                                     struct rw_fetch_snapshot_response *out);
RW_MUST int rw_quorum_describe(const struct rw_quorum *q,
                               const struct rw_describe_quorum_request *in, int64_t now_ms,
                               struct rw_arena *arena, struct rw_describe_quorum_response *out);
