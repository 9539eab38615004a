/*
 * What one replica of a tiered partition does next, as a step machine: one action at a time. Pure.
 *
 *   it          does                                          when
 *   any         SAVE    its rows and its start                they have changed
 *   leads       SURVEY  list, take up rows, remove garbage    before it counts on the bucket, when
 *                                                             the start has moved, and
 *                                                             while records are missing
 *               SAVE    a file without rows                   before its first upload
 *               UPLOAD  pack, put, read back, add a row       a sealed segment is due, or a tail
 *               CATALOG put the latest rows, for a restore    enough of them are in no catalog
 *   follows     ASK     the leader for its rows               it has records that no row has
 *   is off      SURVEY  which removes everything              again and again for some minutes,
 *                                                             because a PUT may arrive late
 *               FORGET  the file of rows                      after that
 *
 * Invariants: nothing is uploaded before a survey of this term; an object is removed only below a
 * start that this replica and all others that may lead have stored, or because it is void.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum rw_tiering_role {
    RW_TIERING_NONE, /* it has no leader, or its log cannot be used now */
    RW_TIERING_LEADS,
    RW_TIERING_FOLLOWS,
    RW_TIERING_OFF /* the topic is no longer tiered */
};

enum rw_tiering_action {
    RW_TIERING_WAIT,
    RW_TIERING_CANCEL, /* the action under way belongs to an earlier term; it still has to end */
    RW_TIERING_SAVE,
    RW_TIERING_SURVEY,
    RW_TIERING_UPLOAD,
    RW_TIERING_CATALOG,
    RW_TIERING_ASK,
    RW_TIERING_FORGET
};

/* What the machine has learned holds for as long as these stay the same. */
struct rw_tiering_term {
    enum rw_tiering_role role;
    int32_t leader_epoch;
    int64_t floor;
    int64_t taken_over_ms; /* rollway.cold.taken.over.ms */
    bool takes_over;       /* rollway.cold.take.over */
    bool is_copy; /* it was restored with the ids of another cluster, and has not taken over */
};

bool rw_tiering_is_same_term(const struct rw_tiering_term *a, const struct rw_tiering_term *b);

/* The replica at this moment. */
struct rw_tiering_facts {
    struct rw_tiering_term term;
    int64_t now_us, interval_us;
    int64_t trimmed;       /* RW_MARK_TRIMMED */
    bool is_unsaved;       /* its file of rows is behind */
    bool lacks_file;       /* it has never begun to write that file */
    bool has_hole;         /* no row has some offsets between start and local start */
    bool has_rows_ahead;   /* rows reach into its segments */
    bool has_uncopied;     /* committed records that the bucket is not known to have */
    bool has_covered_tail; /* an object has its records now */
    bool awaits_sources;   /* it was restored or lost, and has yet to find where it goes on */
    bool is_note_awaited;  /* a DeleteRecords waits until the bucket has its start */
    bool is_upload_due, is_catalog_due;
    bool was_never_written;
};

enum rw_tiering_event_kind {
    RW_TIERING_LOOK,    /* the facts may have changed */
    RW_TIERING_MISSING, /* a reader has not found an object */
    RW_TIERING_DONE,
    RW_TIERING_FAILED
};

struct rw_tiering_event {
    enum rw_tiering_event_kind kind;
    int32_t pages;   /* SURVEY: of its listing */
    int64_t offset;  /* SAVE: the start. SURVEY, UPLOAD: the least end of the objects it has left */
    bool is_missing; /* SURVEY: records are */
    bool has_more;   /* ASK: the leader has further rows */
    bool has_left_garbage;    /* SURVEY: for the next one ... */
    bool has_failed_removals; /* ... because the store refused */
};

/* Zero-initialise. */
struct rw_tiering {
    struct rw_tiering_term term;
    int64_t saved_start;
    int64_t noting, noted; /* the start that the last SURVEY was to note, and the last that was */
    int64_t note_us;       /* no SURVEY only for a note before */
    int64_t save_us;       /* no SAVE before, after a failure */
    int64_t retry_us;      /* the same for all else */
    int64_t survey_us;     /* no further SURVEY before */
    int64_t garbage_to;    /* an object can be removed when the start has come here */
    enum rw_tiering_action busy, last;
    int32_t failures, surveys_in_vain; /* in a row */
    bool is_stale;                     /* the action under way */
    bool has_surveyed;                 /* in this term: the bucket has the objects of its rows */
    bool is_unsure;                    /* what it has put since */
    bool has_garbage, is_missing;
    bool is_clean; /* off: nothing more is expected */
};

enum rw_tiering_action rw_tiering_step(struct rw_tiering *m, const struct rw_tiering_event *event,
                                       const struct rw_tiering_facts *facts);
/* Objects that end here or below may be removed. */
int64_t rw_tiering_removable(const struct rw_tiering *m, const struct rw_tiering_facts *facts);

/* A PUT that was given up may still arrive, so a folder that is to be empty is looked at several
 * times. The pause after `passes` of them; -1: that was the last. */
int64_t rw_tiering_purge_pause_us(int64_t interval_us, int32_t passes);
