/*
 * Retention goes by timestamps, so an old record that is written to a topic could be deleted at the
 * next check, unread. Such a record is renewed: it gets the current time, and keeps its own in the
 * header RW_DLQ_TIMESTAMP.
 */
#pragma once

#include "batch/batch.h"

enum {
    /* For a topic whose retention is not known. It is short enough for any practical retention, and
     * long enough to leave live records alone. */
    RW_GUESSED_AGE_LIMIT_MS = 2 * 60 * 1000,
    RW_RENEWAL_DIGITS = 24
};

/* A record needs at least half of the retention left to be consumed in. */
static inline bool rw_record_expires_soon(int64_t limit_ms, int64_t timestamp, int64_t now_ms)
{
    return limit_ms >= 0 && timestamp >= 0 && now_ms - timestamp > limit_ms / 2;
}

/* `headers` has *n entries and room for one more, whose value is written to `digits`. */
void rw_record_renew(struct rw_record *record, int64_t now_ms, struct rw_record_header *headers,
                     size_t *n, char digits[RW_RENEWAL_DIGITS]);
