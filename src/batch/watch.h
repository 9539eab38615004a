/* A further look at a batch's records. The walk that validates them tells whether any needs it: a
 * walk of its own for every batch would cost several times as much. */
#pragma once

#include "base/little_endian.h"
#include "batch/batch.h"

enum { RW_WATCH_PREFIX_SIZE = 5 };

struct rw_watched_part {
    bool is_watched;
    uint64_t known; /* a prefix; UINT64_MAX: none */
};

/* see() gets each record with headers, or with a watched part that is not null and lacks the known
 * prefix; the first perhaps twice, and before it is validated. It may change the parts. The record
 * has no offset and no time. */
struct rw_record_watch {
    struct rw_watched_part parts[2]; /* the key and the value */
    void (*see)(struct rw_record_watch *w, const struct rw_record *record);
};

/* Of a key or value in a batch, where more than three bytes of its record lie before it. */
static inline uint64_t rw_watch_prefix(const uint8_t *p)
{
    return rw_load_le64(p + RW_WATCH_PREFIX_SIZE - 8) >> 24;
}

/* rw_batch_inspect(). The watch may be NULL, and has seen all only if the batch is fine. */
RW_MUST int rw_batch_inspect_watched(const uint8_t *p, size_t n,
                                     const struct rw_validate_rules *rules,
                                     struct rw_records *scratch, struct rw_record_watch *watch,
                                     struct rw_validate_result *ret_result);
