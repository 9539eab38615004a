/* What every match of a regular expression contains, in a form that is quick to look for. */
#pragma once

#include "base/buf.h"
#include "base/slice.h"

enum { RW_CLUE_BYTES_MAX = 20, RW_CLUE_WINDOW = 6 };

struct rw_byte_set {
    uint64_t bits[4];
};

static inline bool rw_byte_set_has(const struct rw_byte_set *s, uint8_t byte)
{
    return s->bits[byte >> 6] >> (byte & 63) & 1;
}

static inline void rw_byte_set_add(struct rw_byte_set *s, uint8_t byte)
{
    s->bits[byte >> 6] |= UINT64_C(1) << (byte & 63);
}

/* n bytes in a row, each of its set. */
struct rw_clue {
    struct rw_byte_set sets[RW_CLUE_BYTES_MAX];
    struct rw_byte_set lead; /* all that a match may have before them */
    int n;
    int window; /* where its rarest RW_CLUE_WINDOW bytes begin */
    uint64_t tag;
};

/* Appends a struct rw_clue for each alternative of a valid pattern: a text without any of them has
 * no match. False, with nothing appended: the pattern gives none away. */
bool rw_clues_of_pattern(struct rw_str pattern, uint64_t tag, struct rw_buf *clues);
/* The character that a valid pattern begins with a run of, as the \w of \w+@. Null: there is none.
 */
struct rw_str rw_pattern_first_run(struct rw_str pattern);
