/*
 * How a child that has given up root, or its root directory, finishes what its ended writer had
 * collected and not written.
 *
 * It can read the writer's journal through an inherited mapping. It must not write there, since a
 * living writer trusts its own file. So it says how far it has come in a file of one word beside
 * it, `.<name of the rings>.claim`, whose mapping it has inherited too. Whoever opens the rings
 * later goes on from there.
 */
#pragma once

#include "logger/shared_file.h"

struct rw_lg_claim;

/* By the writer, for its own rings. NULL: there is none to be had, and the next start does all. */
struct rw_lg_claim *rw_lg_claim_new(struct rw_lg_map *m);
/* Unmaps it. May be NULL. */
void rw_lg_claim_free(struct rw_lg_claim *c);
void rw_lg_claim_remove(const char *rings_path);

/* By a child. False: a sibling was first, or somebody who could open the rings. */
bool rw_lg_claim_take(struct rw_lg_claim *c);
/* It has the journal up to this position. False: somebody else goes on. */
bool rw_lg_claim_advance(struct rw_lg_claim *c, uint64_t upto);
/* It takes no more. */
void rw_lg_claim_finish(struct rw_lg_claim *c);

/* By who has opened the rings: moves their cursors behind what a child has so far. */
void rw_lg_claim_apply(struct rw_lg_map *dead, const char *rings_path);
/* Before that one takes records: waits until a child has finished the one that it is copying. */
void rw_lg_claim_stop(const struct rw_lg_map *dead);
