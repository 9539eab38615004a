/*
 * A broker's life as the controller decides it (KIP-631):
 *
 *   registered, fenced --caught up--> active --wants to stop--> handing over --all know--> fenced
 *                    ^-- no heartbeat for a session, or it wants to be --'
 *
 * As in decide.h the image is not changed; sessions are.
 */
#pragma once

#include "meta/decide.h"
#include "meta/sessions.h"

/* What these decisions go by. */
struct rw_roster {
    const struct rw_meta *meta;
    const struct rw_meta_policy *policy;
    struct rw_sessions *sessions;
    int64_t now_us;
    int64_t log_end; /* the offset that the first record will get */
};

/* The levels of this feature, in a registration, end at the session that the broker asks for, in
 * ms. Apache Kafka's controllers pass over it, and its brokers keep the long one that they need. */
#define RW_SESSION_FEATURE "rollway.session.ms"
/* The same for the min.insync.replicas of its file, which a controller's own file may lack. 0: it
 * is not set. */
#define RW_IN_SYNC_MIN_FEATURE "rollway.min.insync.replicas"

/* Its data directory ignores the letter case of names. */
#define RW_CASELESS_FEATURE "rollway.caseless"

int64_t rw_session_length_us(const struct rw_roster *r, int32_t id);

/* is_own: it comes from the controller's own process. */
RW_MUST int rw_decide_registration(const struct rw_roster *r, bool is_own,
                                   const struct rw_broker_registration_request *in,
                                   struct rw_broker_registration_response *out,
                                   struct rw_meta_records *list);
RW_MUST int rw_decide_heartbeat(const struct rw_roster *r,
                                const struct rw_broker_heartbeat_request *in,
                                struct rw_broker_heartbeat_response *out,
                                struct rw_meta_records *list);
/* The unfenced broker whose session ends first; NULL: no session can end. */
const struct rw_session *rw_next_to_expire(const struct rw_roster *r);
/* Its leaders move, and it leaves the in-sync sets. */
RW_MUST int rw_decide_fence(const struct rw_roster *r, int32_t id, struct rw_meta_records *list);
RW_MUST int rw_decide_unregister_broker(const struct rw_meta *meta,
                                        const struct rw_meta_policy *policy,
                                        const struct rw_unregister_broker_request *in,
                                        struct rw_unregister_broker_response *out,
                                        struct rw_meta_records *list);

/* Of those: a broker gives up what it leads, and leaves the in-sync sets. */
RW_MUST int rw_meta_add_leaving(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                int32_t id, struct rw_meta_records *list);
