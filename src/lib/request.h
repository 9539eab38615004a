/*
 * What the writers of a shared log send to their host, and its replies. Both sides are on one
 * machine, so the structures travel as they are in memory. They have no padding.
 *
 * The host promises an append its offset before it writes. So a writer without a promise knows that
 * nothing was stored, and one with a promise can ask the next host (term.h):
 *
 *   writer                           host
 *   request, batch        ---->      takes the append mutex
 *                         <----      promise: term 7, offset 120. If this fails, nothing is
 * written. writes
 *                        (<----)     another promise or none, if the batch did not get that offset
 *                                    releases the mutex, and syncs together with the others
 *                         <----      result
 */
#pragma once

#include <stdint.h>

#define ROLLWAY_SOCKET_NAME ".writer"
enum { ROLLWAY_REQUEST_VERSION = 1, ROLLWAY_REPLY_TEXT_BYTES = 400 };

/* A writer's own options, which apply to its own requests. */
struct rollway_limits {
    int64_t segment_bytes, segment_ms, batch_bytes_max;
    int64_t retention_bytes, retention_ms, retention_committed;
};

struct rollway_promise {
    uint64_t term; /* 0: there is no promise */
    int64_t offset;
};

enum rollway_request_kind {
    ROLLWAY_APPEND_BUILT,   /* a batch that the library made */
    ROLLWAY_APPEND_FOREIGN, /* one that the program made */
    ROLLWAY_FLUSH,
    ROLLWAY_TRIM,
    ROLLWAY_RETAIN,
    ROLLWAY_COMPACT
};

struct rollway_request {
    uint32_t version;
    uint32_t kind;
    uint32_t batch_bytes; /* that follow */
    uint32_t syncs;       /* an append waits until it is durable */
    struct rollway_limits limits;
    struct rollway_promise promise; /* that an earlier host has made for this append */
    int64_t trim_offset;
    struct {
        int64_t delete_retention_ms, min_lag_ms, memory_bytes;
    } compaction;
};

enum rollway_reply_kind { ROLLWAY_REPLY_PROMISE, ROLLWAY_REPLY_RESULT };

/* A result whose code is not 0 is followed by ROLLWAY_REPLY_TEXT_BYTES of text. */
struct rollway_reply {
    int32_t code;
    uint16_t kind;
    uint16_t is_too_large; /* retention has work to do */
    struct rollway_promise promise;
    int64_t value; /* the first offset, segments deleted, or bytes freed */
    int64_t durable;
};
