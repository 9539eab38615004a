/*
 * The life of a replica's files, as a step machine. One job at a time works on them.
 *
 *                +--------- no room ---------+            +--> PRUNING --+
 *                v                           |            |              |
 *   CLOSED --> QUEUED --------------> OPENING --> OPEN <--+--------------+
 *     ^ |                                         | |     |              |
 *     | +--> ENDING <-- the replica leaves -------+ |     +--> CUTTING --+
 *     +------------------- CLOSING <-- idle --------+
 *
 * A log that has failed moves only by RW_FILES_RETRY: from OPEN to CLOSED, and from there to OPEN.
 * Wishes (to_prune, to_cut, fate) may be set in any state; a step acts on them when it can.
 */
#pragma once

#include <stdbool.h>

enum rw_files_state {
    RW_FILES_CLOSED,
    RW_FILES_QUEUED, /* to be opened when it is their turn, or when there is room */
    RW_FILES_OPENING,
    RW_FILES_OPEN,
    RW_FILES_PRUNING, /* open, and a job deletes old segments */
    RW_FILES_CUTTING, /* a job has the log to itself, to take its end away */
    RW_FILES_CLOSING,
    RW_FILES_ENDING /* closed for good, trashed or deleted; then the replica is forgotten */
};

enum rw_files_fate { RW_FATE_STAY, RW_FATE_CLOSE, RW_FATE_DELETE, RW_FATE_TRASH };

struct rw_files {
    enum rw_files_state state;
    enum rw_files_fate fate;
    bool exist;   /* or may */
    bool is_kept; /* with RW_FATE_DELETE: they are set aside instead */
    bool to_prune, to_cut;
};

enum rw_files_event {
    RW_FILES_LOOK,    /* a wish or the use has changed */
    RW_FILES_TURN,    /* QUEUED: their job may begin */
    RW_FILES_DEQUEUE, /* QUEUED: see whether they are still wanted */
    RW_FILES_IDLE,    /* OPEN: nobody has used them lately */
    RW_FILES_RETRY,   /* OPEN, CLOSED: the log has failed, and the disk may work again */
    RW_FILES_DONE,    /* the job has ended */
    RW_FILES_NO_ROOM, /* OPENING: no space, descriptors or memory */
    RW_FILES_FAILED   /* OPENING: they stay closed. CLOSING: they stay open */
};

/* What others do with the log at this moment. */
struct rw_files_use {
    bool wanted;     /* somebody waits for it to be open */
    bool busy;       /* a sync, a reading job or a write is under way */
    bool in_journal; /* the journal may have copies of its records */
    bool offline;
};

enum rw_files_action {
    RW_FILES_WAIT,
    RW_FILES_QUEUE,
    RW_FILES_BEGIN_OPEN,
    RW_FILES_BEGIN_PRUNE,
    RW_FILES_EMPTY_JOURNAL,
    RW_FILES_BEGIN_CUT,
    RW_FILES_BEGIN_CLOSE,
    RW_FILES_BEGIN_END,
    RW_FILES_FORGET
};

enum rw_files_action rw_files_step(struct rw_files *f, enum rw_files_event event,
                                   struct rw_files_use use);
