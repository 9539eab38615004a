/*
 * What the formats' comparisons of a reader with a writer share: they remember pairs of types,
 * which ends recursion and keeps the work polynomial; their work is limited; and each reason is a
 * line that begins with its place, as in "to.town: ...".
 */
#pragma once

#include "base/arena.h"
#include "base/buf.h"
#include "base/code.h"
#include "base/map.h"

/* The way from the top to a value. Its steps lie on the stack; NULL is the top. */
struct rw_place {
    const struct rw_place *parent;
    struct rw_str name; /* null: an element */
    int64_t index;      /* of an element; negative: any */
};

/* "items[2].name: ", cut at the front if it is long; "" for the top. */
enum { RW_PLACE_SIZE = 160 };
const char *rw_place_text(const struct rw_place *place, char text[RW_PLACE_SIZE]);
/* Sets an error that begins with the place. Always RW_E_INVAL. */
int rw_place_wrong(const struct rw_place *place, struct rw_err *ret_err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

struct rw_compared;

/* Begins as all zero, but for `reasons`. */
struct rw_comparison {
    struct rw_buf *reasons;
    unsigned trying; /* above 0 while one of several ways is tried, which gives no reasons */
    unsigned n_reasons, depth;
    uint64_t steps;
    int code; /* not RW_OK: it was given up, and every pair fails */
    struct rw_map pairs;
    struct rw_arena arena;
    struct rw_compared *last_success;
};

typedef bool rw_compare_fn(struct rw_comparison *c, const void *reader, const void *writer,
                           const struct rw_place *place);

/* What `compare` says of the pair. A pair that is being compared already counts as readable. */
bool rw_comparison_pair(struct rw_comparison *c, rw_compare_fn *compare, const void *reader,
                        const void *writer, const struct rw_place *place);
/* Counts other work against the limit. False: it was given up. */
bool rw_comparison_spend(struct rw_comparison *c, uint64_t steps);
/* Adds a reason. Always false. */
bool rw_comparison_fault(struct rw_comparison *c, const struct rw_place *place, const char *format,
                         ...) __attribute__((format(printf, 3, 4)));
/* Frees it. RW_E_INVAL if it was past a limit; RW_E_NOMEM. */
RW_MUST int rw_comparison_end(struct rw_comparison *c, struct rw_err *ret_err);
