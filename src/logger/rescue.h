/*
 * What a process that was killed has left: the records that lie in the journal and were not written
 * by every appender, and those that were still in the rings. Read in the order in which they would
 * have been written. Or what a process that lives has in its rings, when it leaves the writing to
 * this one (fork.h). The file may hold anything, and change at any moment: nothing in it is
 * believed without a check, and what was checked is a copy.
 */
#pragma once

#include "logger/entry.h"
#include "logger/shared_file.h"

struct rw_lg_collector;

struct rw_lg_rescue {
    struct rw_lg_map map;
    struct rw_lg_shared *live; /* the header as its process sees it; NULL: it is dead */
    uint64_t at, head;         /* in the journal */
    uint32_t *places; /* by ring: where the last record ended that the journal has (entry.h) */
    uint64_t *record; /* a copy of one from a ring, and what it becomes */
    struct rw_lg_entry *entry;
    struct rw_lg_leftover *rings,
        *last; /* `last`: where the last record was; NULL: in the journal */
    unsigned n_rings;
    uint64_t lost; /* records that can not be read */
};

/* RW_E_LOCKED: the process lives. RW_E_CORRUPT, RW_E_NOMEM, and what the system says. */
RW_MUST int rw_lg_rescue_open(const char *path, struct rw_lg_rescue *ret_rescue,
                              struct rw_err *ret_err);
/* Before records of an opened file are taken: no child of its process takes any more (claim.h). */
void rw_lg_rescue_stop_children(struct rw_lg_rescue *r);
/* As rw_lg_rescue_open(), to look only: from a copy, the file stays as it is and is held for no
 * longer than copying takes. `all`: what every appender has written too, as far as the journal
 * still has it. */
RW_MUST int rw_lg_rescue_look(const char *path, bool all, struct rw_lg_rescue *ret_rescue,
                              struct rw_err *ret_err);
/* The journal of a writer that has ended, through the view that its child has (claim.h). Takes the
 * map, also when it fails. */
RW_MUST int rw_lg_rescue_inherit(struct rw_lg_map *map, struct rw_lg_rescue *ret_rescue);
/* A process that lives and leaves its writing to `writer`. Nothing is there before the first
 * rw_lg_rescue_refresh(). RW_E_NOT_FOUND: it does not, or has nothing yet. */
RW_MUST int rw_lg_rescue_attach(const char *path, uint64_t writer, struct rw_lg_rescue *ret_rescue);
/* What is in its rings by now can be read. False: nothing. */
bool rw_lg_rescue_refresh(struct rw_lg_rescue *r);
/* After reading, before it logs on: it may have to drop something itself. */
void rw_lg_rescue_pause(struct rw_lg_rescue *r);
/* The next record, valid until the next call; its time in *ret_ns; *ret_done: a bit for each cursor
 * of the dead process that is past it. NULL: there is none any more. */
const struct rw_lg_entry *rw_lg_rescue_next(struct rw_lg_rescue *r, int64_t *ret_ns,
                                            uint8_t *ret_done);
/* The record that was read last, from a ring, comes again after the next refresh. */
void rw_lg_rescue_put_back(struct rw_lg_rescue *r);
/* Notes in the file that what was read last, and all before it, is in other hands. */
void rw_lg_rescue_settle(struct rw_lg_rescue *r);
/* Publishes the copy, of `size` bytes, of the record that was read last, and settles the record. */
void rw_lg_rescue_hand_over(struct rw_lg_rescue *r, struct rw_lg_collector *to, uint32_t size);
/* Its first step: notes in `to` which record is under way. */
void rw_lg_rescue_begin_handover(const struct rw_lg_rescue *r, struct rw_lg_shared *to,
                                 uint32_t size);
/* If the process of `r` died between these steps, settles the record in its source. */
void rw_lg_rescue_finish_handover(struct rw_lg_rescue *r);
/* The same by the source, a child that takes its rings back from this writer. */
void rw_lg_rescue_finish_own_handover(const struct rw_lg_shared *writer, struct rw_lg_map *own);
/* `remove`: the file too; everything in it was read. */
void rw_lg_rescue_close(struct rw_lg_rescue *r, bool remove);
