/* The parts of a text that are to be replaced. */
#pragma once

#include "base/buf.h"
#include "base/slice.h"

#define RW_MASK_STARS "***"

struct rw_span {
    int32_t from, to;
    /* It is a value of JSON without quotes, and the stars need some. 1: plain ones; each more
     * stands for a string around that JSON. */
    uint8_t quoting;
    bool is_numbers; /* the stars are written as 42,42,42 */
};

/* A stack: each layer of a text has those from its `first` on. */
struct rw_spans {
    struct rw_span *at;
    size_t n, cap;
    bool failed;
};

/* An empty one is left out. */
void rw_spans_add(struct rw_spans *s, struct rw_span span);
/* Sorts them, and joins those that overlap or touch. */
void rw_spans_join(struct rw_spans *s, size_t first);
/* Appends the text with stars in place of the spans, which must be joined. */
void rw_spans_replace(const struct rw_spans *s, struct rw_str text, struct rw_buf *out);
