/* The dictionary of a column that is being written: it numbers texts in the order in which they
 * come. Pure. */
#pragma once

#include "search/pack.h"

enum { RW_COLUMN_TEXT_BYTES_MAX = 255 };

/* Zero-initialise. */
struct rw_column_texts {
    struct rw_buf packed; /* `failed` if memory has run out */
    size_t n;
    /* The rest is private. */
    struct rw_column_text_slot *slots;
    unsigned slot_bits;
};

void rw_column_texts_deinit(struct rw_column_texts *t);
/* The number of a text of at most RW_COLUMN_TEXT_BYTES_MAX bytes. The seed must stay the same. */
uint32_t rw_column_texts_add(struct rw_column_texts *t, uint64_t seed, struct rw_str text);
size_t rw_column_texts_memory(const struct rw_column_texts *t);
