/*
 * A column: the values of one field in a stripe's records, which are its rows. It has a dictionary
 * of texts, and bit-packed blocks of rows (docs/formats/search.md). Pure.
 *
 * A datum is the value of one row in 64 bits: a number above a tag. Each text has exactly one datum
 * in a column, and each datum gives its text back byte for byte, so 1.5, 1.50 and 15e-1 differ.
 */
#pragma once

#include "base/code.h"
#include "search/pack.h"

enum { RW_COLUMN_BLOCK_ROWS = 1024, RW_DATUM_TAG_BITS = 5, RW_DATUM_TEXT_SIZE = 56 };

enum rw_datum_tag {
    RW_DATUM_MISSING, /* the record has no such field; the whole datum is the tag */
    RW_DATUM_UNKNOWN, /* only the record can tell; likewise */
    RW_DATUM_TEXT,    /* the number is a position in the dictionary */
    RW_DATUM_DECIMAL  /* and above: the tag less this many of the digits are behind the point */
};

static inline int64_t rw_datum(int64_t number, unsigned tag)
{
    return (int64_t)((uint64_t)number << RW_DATUM_TAG_BITS | tag);
}

static inline unsigned rw_datum_tag(int64_t datum)
{
    return (unsigned)((uint64_t)datum % (1U << RW_DATUM_TAG_BITS));
}

static inline int64_t rw_datum_number(int64_t datum)
{
    return datum >> RW_DATUM_TAG_BITS;
}

/* RW_DATUM_UNKNOWN: it has too many digits. */
int64_t rw_datum_of_integer(int64_t v);
/* False: the text is no plain decimal of up to 17 digits, or would be written differently. */
bool rw_datum_of_decimal(struct rw_str text, int64_t *ret_datum);

extern const double rw_datum_divisors[1U << RW_DATUM_TAG_BITS];

/* A decimal whose digits fit a double. */
static inline bool rw_datum_is_short(int64_t datum)
{
    const uint64_t limit = UINT64_C(1) << (53 + RW_DATUM_TAG_BITS - 1);
    return rw_datum_tag(datum) >= RW_DATUM_DECIMAL && (uint64_t)datum + limit < 2 * limit;
}

/* Of a short datum. Both operands are exact, so this is the rw_text_number() of its text. */
static inline double rw_datum_double(int64_t datum)
{
    return (double)rw_datum_number(datum) / rw_datum_divisors[rw_datum_tag(datum)];
}

/* Appends a block of 1 to RW_COLUMN_BLOCK_ROWS rows. */
void rw_column_write_block(const int64_t *data, size_t n, struct rw_buf *out);

/* ---- reading ---- */

struct rw_column_block {
    unsigned kinds;  /* a bit for each enum rw_datum_tag that occurs */
    double min, max; /* of its decimals */
    /* The rest is private. */
    const uint8_t *tags, *numbers;
    uint64_t base, step;
    uint8_t first_tag, tag_bits, number_bits;
};

/* Views of the stored bytes. Constant once it is read. */
struct rw_column {
    struct rw_column_block *blocks;
    size_t n_blocks, n_texts;
    /* The rest is private. */
    struct rw_slice stored;
    uint32_t *texts_at;
};

/* RW_BITS_PADDING bytes behind `stored` must be readable. To be deinitialised in any case.
 * RW_E_CORRUPT, RW_E_NOMEM. */
RW_MUST int rw_column_init(struct rw_column *c, struct rw_slice stored, size_t rows);
void rw_column_deinit(struct rw_column *c);
/* The n rows from `row` on, which lie in one block. */
void rw_column_unpack(const struct rw_column *c, size_t row, size_t n, int64_t *ret_data);
/* Null if it is missing or unknown. A decimal is written into `room`. */
struct rw_str rw_column_text(const struct rw_column *c, int64_t datum,
                             char room[RW_DATUM_TEXT_SIZE]);

/* How many of the rows [row, end) lie in the first one's block. */
static inline size_t rw_column_rows_in_block(size_t row, size_t end)
{
    const size_t left = RW_COLUMN_BLOCK_ROWS - row % RW_COLUMN_BLOCK_ROWS;
    return left < end - row ? left : end - row;
}
