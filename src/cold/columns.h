/*
 * Private to cold/: lists of numbers and columns of texts, as a block of columns stores them
 * (docs/formats/cold.md). Each is spread over three sections, so that like bytes are compressed
 * together: the plan has counts and flags, the planes have numbers, the texts have the rest.
 */
#pragma once

#include "base/arena.h"
#include "base/buf.h"
#include "base/code.h"
#include "base/varint.h"

enum { RW_NUMBERS_PLANES = 0x0f, RW_NUMBERS_DIFFERENCES = 0x10 };

enum rw_column_kind {
    RW_COLUMN_ENDED,   /* each text is followed by a zero byte */
    RW_COLUMN_COUNTED, /* their lengths are a list of numbers */
    RW_COLUMN_DECIMAL,
    RW_COLUMN_HEX,
    RW_COLUMN_CAPITAL_HEX
};

/* How a column names a value that it has had before. */
enum rw_column_repeats { RW_REPEATS_NONE, RW_REPEATS_BY_NUMBER, RW_REPEATS_BY_DISTANCE };

enum {
    RW_DECIMAL_DIGITS_MAX = 19,
    RW_COLUMNS_SLACK = 32 /* bytes behind the texts and the output, for copying in whole words */
};

/* Some bytes of a buffer that whoever has the span knows. */
struct rw_span32 {
    uint32_t at, n;
};

/* ---- columns_write.c ---- */

/* Zero-initialise. Without memory, `plan.failed` or that of another buffer is set. */
struct rw_columns_out {
    struct rw_buf plan, planes, texts;
    struct rw_buf cuts; /* uint32_t: where in the planes the statistics change */
    struct rw_buf numbers, codes, slots;
};

void rw_columns_out_clear(struct rw_columns_out *o);
void rw_columns_out_deinit(struct rw_columns_out *o);
bool rw_columns_out_failed(const struct rw_columns_out *o);
void rw_count_write(struct rw_columns_out *o, uint64_t count);
/* The reader has to know n. */
void rw_numbers_write(struct rw_columns_out *o, const uint64_t *numbers, size_t n);
/* n > 0 spans of `bytes`, which it overwrites. */
void rw_column_write(struct rw_columns_out *o, const uint8_t *bytes, struct rw_span32 *values,
                     size_t n);

/* For tables in which a collision costs only some compression. Reads up to 7 bytes too many. */
static inline uint64_t rw_span_hash(uint64_t h, const uint8_t *p, size_t n)
{
    const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
    uint64_t word;
    for (h += n; n >= 8; p += 8, n -= 8) {
        memcpy(&word, p, 8);
        h = (h ^ h >> 32 ^ word) * odd;
    }
    memcpy(&word, p, 8);
    h = (h ^ h >> 32 ^ (word & ((UINT64_C(1) << 8 * n) - 1))) * odd;
    return (h ^ h >> 32) * odd; /* the high bits are the good ones */
}

/* ---- columns_read.c ---- */

/* After the first error, which stays in `code`, everything gives zeros. */
struct rw_columns_in {
    uint8_t *bytes; /* the three sections, and room for values that are made from numbers */
    struct rw_span32 plan, planes, texts, room; /* what is left of each */
    struct rw_buf *distinct;                    /* scratch */
    int code;
};

struct rw_numbers {
    const uint8_t *planes;
    uint64_t base;
    uint32_t n, next;
    uint8_t n_planes;
    bool are_differences;
};

static inline bool rw_columns_check(struct rw_columns_in *in, bool holds)
{
    if (!holds && !in->code)
        in->code = RW_E_CORRUPT;
    return !in->code;
}

uint64_t rw_varint_read(struct rw_columns_in *in);
uint32_t rw_count_read(struct rw_columns_in *in, size_t max);
/* The next n bytes of a section. */
struct rw_span32 rw_bytes_read(struct rw_columns_in *in, struct rw_span32 *section, uint64_t n);
struct rw_numbers rw_numbers_read(struct rw_columns_in *in, uint32_t n);
/* Gives n spans of in->bytes. */
void rw_column_read(struct rw_columns_in *in, uint32_t n, struct rw_span32 *ret_values);

/* There must be one: l->next < l->n. */
static inline uint64_t rw_numbers_next(struct rw_numbers *l)
{
    const size_t i = l->next++;
    uint64_t v = 0;
    for (size_t plane = 0; plane < l->n_planes; plane++)
        v |= (uint64_t)l->planes[plane * l->n + i] << 8 * plane;
    return l->are_differences ? (l->base += (uint64_t)rw_unzigzag64(v)) : l->base + v;
}
