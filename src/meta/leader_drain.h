/*
 * Draining a leader before a planned move, so that no record with acks=1 is lost. Pure.
 *
 *   1. A decision would move leadership from a broker that serves. The controller does not write
 *      it, and puts a drain id into that broker's heartbeat responses.
 *   2. The broker stops acknowledging by itself: acks=1 waits like acks=all. When its in-sync
 *      followers have all that it has acknowledged, its heartbeats return the id.
 *   3. The controller decides again, writes the move, and ends the drain.
 *   4. The broker acknowledges by itself again once it has applied the move.
 *
 * Nothing is stored. A broker that is fenced, has broken links, or does not finish in time has
 * failed, and is not waited for. Neither is one whose version cannot drain.
 */
#pragma once

#include "meta/brokers.h"

/* Longer than the default timeouts after which a stalled follower leaves the ISR. */
#define RW_DRAIN_TIMEOUT_US 6000000

/* Removes the moves that must wait from the list, and asks their leaders to drain. Returns how many
 * it has removed. drain_id: positive, and different from that of any drain that has ended. */
size_t rw_drain_defer_moves(const struct rw_roster *r, int64_t drain_id,
                            struct rw_meta_records *list);
/* Some broker is still waited for. */
bool rw_drain_is_pending(const struct rw_roster *r);
/* After the moves are written. */
void rw_drain_end(const struct rw_roster *r);
