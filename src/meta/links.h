/*
 * Links that are broken while the nodes at both ends live
 * (docs/internals/design/failover.md).
 *
 * Each heartbeat names the brokers that its sender cannot reach. The controller then avoids so many
 * brokers that the others all reach each other: they lead only what no other replica in sync can.
 * A broker that cannot reach the controller itself is a seeker, of whom the other controllers tell.
 *
 * Like sessions, none of it is stored, and safety does not rest on it.
 */
#pragma once

#include "meta/sessions.h"

struct rw_meta_policy;

/* What a heartbeat of this broker says. More than RW_UNREACHED_MAX are left out. */
void rw_links_take(struct rw_session *from, const int32_t *unreached, int32_t n);
/* Decides anew who is avoided. False: no link is said to be broken, and nobody is avoided. */
bool rw_links_review(struct rw_sessions *all, const struct rw_meta *meta);
/* all may be NULL. */
bool rw_links_avoid(const struct rw_sessions *all, int32_t id);

/* Another controller has been asked by this node who leads. RW_E_NOMEM. */
RW_MUST int rw_links_take_seeker(struct rw_sessions *all, const struct rw_meta *meta, int32_t id,
                                 int64_t now_us);
/* Fenced brokers that have looked for this controller for a while, and still do. */
int32_t rw_links_count_seekers(const struct rw_sessions *all, int64_t now_us);
/* One has looked for long, and a partition still has too few in sync without it. */
bool rw_links_is_seeker_missed(const struct rw_sessions *all, const struct rw_meta *meta,
                               const struct rw_meta_policy *policy, int64_t now_us);
