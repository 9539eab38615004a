/*
 * N.batchindex has one entry (entry.h) for each batch of a segment, in the order of their
 * positions. Any slot may be invalid. [L], [W]: segment.h.
 *
 *   append       The entry waits in memory until 128 have gathered. A break's entry is written
 *                before its batch.
 *   flush        The file is synced first if it has an unsynced break. After the segment's sync,
 *                the waiting entries are written, the last with the synced bit. That write is not
 *                synced, but survives a kill.
 *   roll, close  The file is synced with the other indexes.
 *   truncation   The file is shortened durably before the segment is.
 *
 * So a crash can leave a synced batch without an entry only if it follows from its predecessor.
 */
#pragma once

#include "env/env.h"
#include "log/format/entry.h"

struct rw_log;
struct rw_segment;

struct rw_batch_index {
    struct rw_file *file;  /* [L] NULL: there is none yet */
    uint32_t n;            /* [L] slots, without the closing entry */
    struct rw_buf waiting; /* [L] the last of them, which the file lacks */
    size_t room;           /* [W] for so many more in `waiting` */
    struct rw_entry last;  /* [L] the last valid entry, or the origin */
    struct rw_entry closing;
    bool is_closed;          /* `closing` was found in the file */
    bool is_complete;        /* [L] every batch was given an entry; otherwise this is old data */
    bool is_ahead;           /* [W] the file has entries of batches that are not in the log */
    bool has_unsynced_break; /* [L] */
    bool is_busy;            /* [L] somebody writes entries, or restores a header */
    bool is_retired;         /* [L] the file may describe other batches now, and is not written */
};

/* ---- batch_index.c ---- */

/* Replaces any leftover with an empty file, under a temporary name if `stage` is not NULL. */
RW_MUST int rw_batch_index_create(struct rw_segment *s, const char *stage);
/* Opens the file, if there is one. A read-only log calls it again to see new entries. */
RW_MUST int rw_batch_index_load(struct rw_log *log, struct rw_segment *s);
/* Nothing is written through this segment any more. */
void rw_batch_index_retire(struct rw_log *log, struct rw_segment *s);

/* [W] Makes room for n entries. RW_E_FULL only says that earlier ones are still waiting. */
RW_MUST int rw_batch_index_make_room(struct rw_log *log, struct rw_segment *s, size_t n);
/* [W] [L] There must be room. */
void rw_batch_index_add(struct rw_batch_index *x, const struct rw_entry *e);
/* Writes the entries that are waiting. */
RW_MUST int rw_batch_index_write(struct rw_log *log, struct rw_segment *s);
/* [W] The same when no more are expected, and frees their memory. A full disk is no error. */
RW_MUST int rw_batch_index_release(struct rw_log *log, struct rw_segment *s);
/* [W] Also writes the entries of batches that are about to be appended. */
RW_MUST int rw_batch_index_write_ahead(struct rw_log *log, struct rw_segment *s,
                                       struct rw_slice entries);
/* Overwrites a slot that is in the file, or the one after the last. */
RW_MUST int rw_batch_index_put(struct rw_log *log, struct rw_segment *s, uint32_t slot,
                               const struct rw_entry *e);
/* Durably writes the first RW_BATCH_CRC_FROM bytes of the batch. RW_E_CORRUPT: it is read-only. */
RW_MUST int rw_batch_index_restore_header(struct rw_log *log, struct rw_segment *s,
                                          const struct rw_entry *e, const uint8_t *header);

RW_MUST int rw_batch_index_sync_breaks(struct rw_log *log, struct rw_segment *s);
/* The segment is synced up to the end of `last`, which is the last of the first n slots. */
RW_MUST int rw_batch_index_mark_synced(struct rw_log *log, struct rw_segment *s, uint32_t n,
                                       struct rw_entry last);
/* Writes all entries, for a sealed segment also the closing one, and syncs them. */
RW_MUST int rw_batch_index_sync(struct rw_log *log, struct rw_segment *s);
/* [W] Durably removes the entries from this position on, and the closing entry. */
RW_MUST int rw_batch_index_cut(struct rw_log *log, struct rw_segment *s, uint64_t at);

/* ---- entry_cursor.c ---- */

enum { RW_CURSOR_SLOTS = 64 };
enum rw_entry_key { RW_BY_POSITION, RW_BY_LAST_OFFSET, RW_BY_EPOCH };

/* Stands between two valid entries. Any thread; the caller holds a reference to the segment. */
struct rw_entry_cursor {
    struct rw_log *log;
    struct rw_segment *segment; /* NULL: there are no entries */
    struct rw_entry before;     /* the origin if there is none */
    struct rw_entry next;
    uint32_t slots_before; /* up to and including `before` */
    uint32_t next_slot;
    bool has_next, is_placed;
    bool is_complete; /* the index's */
    uint32_t slots;   /* of the index, when the cursor was placed */
    uint32_t block_from, block_n;
    uint8_t block[RW_CURSOR_SLOTS * RW_ENTRY_BYTES];
};

void rw_entry_cursor_init(struct rw_entry_cursor *c, struct rw_log *log, struct rw_segment *s);
/* Moves before the first entry whose key is at least `value`. Fails only if a read does. */
RW_MUST int rw_entry_cursor_seek(struct rw_entry_cursor *c, enum rw_entry_key key, int64_t value);
/* Moves past `next`, which must exist. */
RW_MUST int rw_entry_cursor_step(struct rw_entry_cursor *c);
/* Seeks a position, which is fast if that is at most a few entries further. */
RW_MUST int rw_entry_cursor_move(struct rw_entry_cursor *c, uint64_t at);
/* Finds the last entry that is synced, or any valid one if `is_any`, unless it ends at or below
 * `floor`. It becomes `before`; otherwise the origin does. */
RW_MUST int rw_entry_cursor_find_last(struct rw_entry_cursor *c, uint32_t slots, bool is_any,
                                      int64_t floor);
/* Raises *mark to the end of the last synced entry. */
RW_MUST int rw_batch_index_raise_mark(struct rw_log *log, struct rw_segment *s, int64_t *mark);
