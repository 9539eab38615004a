/* What layout.c, which counts replicas, and layout_bytes.c, which weighs them, share. */
#pragma once

#include "meta/layout.h"

enum { RW_LAYOUT_TRIFLE = 1 << 20 /* bytes for which nothing moves */ };

/* How a disk would be with one more replica. */
enum rw_fit { RW_FIT_ROOMY, RW_FIT_TIGHT, RW_FIT_NO_ROOM };

/* ---- layout.c ---- */

/* -1: it has no replica there. */
int32_t rw_layout_slot_of(const struct rw_placed *p, int32_t id);
/* From now on, the hosts' in_topic are of this one. */
void rw_layout_turn_to(struct rw_layout *l, const struct rw_placed_topic *t);
/* `to` has no replica of it, and in this slot would leave it in as many racks. */
bool rw_layout_may_take(const struct rw_layout *l, const struct rw_placed *p, int32_t slot,
                        const struct rw_host *to);
/* The best of those hosts, if it serves and is roomy; else NULL. */
const struct rw_host *rw_layout_roomy_taker(const struct rw_layout *l,
                                            const struct rw_placed_topic *t, int32_t index,
                                            int32_t slot);
void rw_layout_hand_over(struct rw_layout *l, struct rw_placed *p, int32_t slot, int32_t to);

/* ---- layout_bytes.c ---- */

/* sign: 1 or -1. */
void rw_layout_add_bytes(struct rw_layout *l, const struct rw_placed *p, int sign);
/* The partition must not count for this host at the moment. */
enum rw_fit rw_layout_fit(const struct rw_layout *l, const struct rw_host *h,
                          const struct rw_placed *p);
/* By more than rule 5 allows. */
bool rw_layout_outweighs(const struct rw_layout *l, const struct rw_host *a,
                         const struct rw_host *b);
/* Rule 5, by exchanges that keep rule 4. False: nothing has moved. */
bool rw_layout_even_bytes(struct rw_layout *l, struct rw_placed_topic *topics, int32_t n_topics);
