/*
 * Whether a log has all that it should: what its directory says of it (inventory.h), against what
 * was found in its files. Pure. The first row that applies decides.
 *
 *   a log that is there                                        verdict
 *   ends below its entries in the journal                      SHORT
 *   has bad batches, or bad bytes below what was synced        DAMAGED
 *   has jumped past the end at which it was closed             DAMAGED
 *   ends below what was synced                                 SHORT
 *   has bad bytes behind that                                  TORN
 *
 * A line in a checkpoint proves no loss, since it outlasts its partition until the next checkpoint.
 *
 *   a log that is absent
 *   had no records, or was deleted or moved away               WHOLE
 *   on a node whose metadata cannot be read                    MISSING
 *   on a node without metadata                                 MISSING after a clean stop, UNKNOWN
 *   has records in a summary under today's topic id            MISSING
 *   has none in summaries that are as new as its line          WHOLE: the line is a namesake's
 *   in a cluster that never deleted a topic                    MISSING, else UNKNOWN
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* An offset that is 0 or -1 demands nothing. */
struct rw_log_facts {
    int64_t start, recovery_point, high_watermark; /* -1: no checkpoint has a line for it */
    int64_t closed_end;                            /* it was closed there, and not written since */
    int64_t journal_end;
    int64_t summary_end; /* a truncation does not lower it, so it only shows that there was a log */
    bool are_summaries_whole;
    bool is_stopped; /* cleanly, so the checkpoints are final */
};

/* What the metadata says of a partition. */
enum rw_log_claim {
    RW_CLAIM_HERE,
    RW_CLAIM_NOT_HERE, /* deleted, moved away, or still to be copied */
    RW_CLAIM_UNREADABLE,
    RW_CLAIM_NO_METADATA /* the node is only a broker */
};

struct rw_log_found {
    int64_t end;
    bool has_bad_batches;
    bool has_bad_tail; /* bytes behind the end that are neither batches nor zeros */
    bool is_absent;    /* then only the following count */
    enum rw_log_claim claim;
    bool may_have_namesake; /* some topic was deleted */
};

enum rw_log_verdict_kind {
    RW_LOG_IS_WHOLE,
    RW_LOG_IS_TORN,
    RW_LOG_IS_SHORT,
    RW_LOG_IS_DAMAGED,
    RW_LOG_IS_MISSING,
    RW_LOG_IS_UNKNOWN
};

struct rw_log_verdict {
    enum rw_log_verdict_kind kind;
    /* A clause for a message. UNKNOWN: what must have happened if nothing is lost. */
    const char *reason;
};

/* Everything below is known to have been on stable storage. */
int64_t rw_log_synced_end(const struct rw_log_facts *facts);
struct rw_log_verdict rw_log_judge(const struct rw_log_facts *facts,
                                   const struct rw_log_found *found);
