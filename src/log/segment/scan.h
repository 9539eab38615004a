/*
 * Walks the batches of a segment file from header to header, and holds each header against its
 * entry in the batch index. The file is read in chunks into one buffer; hopping over large batches
 * reads only their headers.
 */
#pragma once

#include <stdbool.h>
#include "base/code.h"
#include "log/segment/batch_index.h"
#include "log/format/ranges.h"
#include "log/format/index.h"

/* Batches above this are taken for damage: Kafka's request limit is 100 MiB. */
#define RW_SCAN_BATCH_MAX (256u << 20)

struct rw_scan {
    struct rw_file *file;
    uint64_t next;         /* where the next header starts */
    uint64_t limit;        /* the end of what may be looked at */
    uint64_t at;           /* where the current batch starts */
    struct rw_batch batch; /* the current one */
    int64_t offset;        /* lowest base offset that may come next */
    int64_t below;         /* no batch ends at or above it */
    int32_t epoch;         /* of the batch before the next one; INT32_MIN: unknown */
    bool contiguous;       /* offsets have no gaps */
    bool placed;           /* the batch before the next one ends at `offset` */
    bool has_batch;        /* at and batch are set, and `next` is its end */
    bool has_entry;        /* entries.next is that of the batch which was tried last */
    bool is_break;         /* without one: that batch does not follow from its predecessor */
    size_t chunk;          /* bytes per read */
    size_t batch_bytes;    /* of the last batch seen; 0: unknown */
    uint8_t *p;            /* what was read: [p_at, p_at + p_n) of the file */
    size_t p_cap, p_n;
    uint64_t p_at;
    bool p_owned;
    struct rw_entry_cursor entries;
};

/* `room` is memory of the caller for the chunks (chunk = its size), so that a short look-up does
 * not allocate; NULL: the scan allocates `chunk` bytes when it starts. It has no entries. */
void rw_scan_init(struct rw_scan *s, struct rw_file *file, uint64_t at, uint64_t limit, void *room,
                  size_t chunk);
void rw_scan_deinit(struct rw_scan *s);

/*
 * What is known of the offsets of batches that have no entry: they
 * start at or above `offset`, ascend, and end below `below`. `contiguous`: and there are no
 * gaps, so that the first batch of a file starts exactly at `offset`. Without this call nothing is
 * known but that they ascend.
 */
void rw_scan_expect(struct rw_scan *s, int64_t offset, int64_t below, bool contiguous);
/* The batch before `at` has ended there. */
static inline void rw_scan_continue(struct rw_scan *s, int64_t offset)
{
    s->offset = offset;
    s->placed = true;
}
/*
 * Moves to the next batch: 1 and s->at, s->batch are set. 0: exactly at the limit. RW_E_SHORT: the
 * bytes up to the limit are not a whole batch. RW_E_CORRUPT: not a batch, or not the one that
 * belongs there. RW_E_NOMEM, RW_E_IO. After an error `next` stays where the damage is. A corrupt
 * header of an otherwise intact batch is restored from its entry, unless the log is read-only.
 */
int rw_scan_next(struct rw_scan *s);
/* Continues after the batch that this entry describes. */
void rw_scan_skip(struct rw_scan *s, const struct rw_entry *e);
/* Is [from, to) of the file nothing but zeros? They are no damage behind the last batch: a writer
 * puts some there ahead of its appends (zeros_ahead.c). */
RW_MUST int rw_scan_is_zero(struct rw_file *file, uint64_t from, uint64_t to, bool *ret_zero);
/* Is there an intact message of a format before record batch v2 (magic 0 or 1, Kafka before 0.11)
 * at `at`? */
RW_MUST int rw_scan_is_old_format(struct rw_file *file, uint64_t at, uint64_t limit, bool *ret_old);
/* 1: an intact batch within these offsets, but not the entry's, lies in the entry's place. */
int rw_scan_has_other_batch(struct rw_file *file, uint64_t limit, const struct rw_entry *e,
                            struct rw_range offsets);
/* The whole current batch in memory, valid until the next call. */
RW_MUST int rw_scan_body(struct rw_scan *s, const uint8_t **ret_p);
/* rw_scan_body() and the CRC. RW_E_CORRUPT when it is wrong. */
RW_MUST int rw_scan_check(struct rw_scan *s, const uint8_t **ret_p);
/*
 * After a batch has failed, finds the next intact one. 1: the scan stands before it. 0: there is
 * none. The bytes are searched only where no entry follows.
 */
int rw_scan_resync(struct rw_scan *s);
/* rw_scan_next() that passes over corrupt headers. */
int rw_scan_next_readable(struct rw_scan *s);
/* Moves to the next batch whose CRC is right: 1, or 0 when there is none. Sets *skipped when it has
 * passed over damage. RW_E_NOMEM, RW_E_IO. */
int rw_scan_next_intact(struct rw_scan *s, const uint8_t **ret_p, bool *skipped);

/* Does the entry point at a batch that ends with its offset, or (a follower of Apache Kafka writes
 * one entry for all that it appends at once) at the first of several that do? */
bool rw_offset_entry_is_true(struct rw_offset_entry e, int64_t base, struct rw_file *log,
                             uint64_t size);
