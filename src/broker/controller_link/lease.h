/*
 * Whether this broker is sure that nobody leads in its place (meta/lease.h has the rules). Only
 * then may a leader acknowledge what its followers do not have yet. A drain suspends the lease.
 */
#pragma once

#include "broker/shard.h"

/* From any shard. It reads the clocks, since the process may have stood still within this turn. */
bool rw_link_has_lease(const struct rw_shard *s);

/* On shard 0: asked at that time, no other broker had taken over. Without an answer from any of
 * them, because all have ended, that says nothing of a session that this process has slept through.
 */
void rw_link_confirm_by_brokers(struct rw_shard *zero, int64_t asked_us, bool has_answer);
