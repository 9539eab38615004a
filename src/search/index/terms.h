/* The inverted index of a stripe while it is built: which granules have which tokens. Pure. */
#pragma once

#include "base/arena.h"
#include "base/code.h"
#include "search/index/bits.h"
#include "search/index/pairs.h"
#include "search/index/tokens.h"

/* Granules for which the dictionary is incomplete. */
struct rw_term_gaps {
    struct rw_granule_set any;             /* candidates for every query */
    struct rw_granule_set cut_words;       /* candidates for a part or the end of any token */
    struct rw_granule_set long_numbers;    /* the same, if that is all hexadecimal digits */
    struct rw_granule_set longer_than_ids; /* the same, if that is as long as a trace id */
};

struct __attribute__((packed)) rw_posting {
    uint64_t term; /* a number, or a position in `words` */
    uint16_t granule;
};

struct rw_postings {
    struct rw_posting *at;
    size_t n, cap;
    size_t most; /* that it has had, in earlier stripes too: so much of it takes memory */
};

struct rw_word {
    uint64_t key;
    const char *text;
    uint32_t id, last_record;
    uint32_t records, bytes; /* that have it, and of their lines */
    uint16_t n, last_granule;
};

enum { RW_TERMS_RECENT = 512, RW_TERMS_SEEN_BITS = 11 };

/* A token of up to eight bytes, not all decimal digits, that the current granule has already. */
struct rw_seen_token {
    uint64_t bytes;
    struct rw_word *word; /* NULL: a number */
};

struct rw_terms {
    struct rw_postings classes[RW_TERM_CLASSES];
    uint8_t precisions[RW_TERM_CLASSES]; /* set by sorting */
    struct rw_word *words;
    size_t n_words;
    struct rw_term_gaps gaps;
    size_t memory;          /* roughly */
    bool failed;            /* memory ran out */
    void (*give_way)(void); /* called between small steps of sorting and writing */
    /* Where the next texts come from; set by the caller. Records are numbered from 1. */
    uint16_t granule;
    uint32_t record, line_bytes;
    /* The rest is private. */
    uint64_t seed;
    uint32_t *slots;
    size_t n_slots;
    struct rw_arena texts;
    struct rw_tokens tokens;
    struct rw_posting recent[RW_TERMS_RECENT]; /* other numbers and addresses */
    bool has_three_digits[0x999 + 1];          /* the decimal numbers of this granule */
    struct rw_seen_token seen[1 << RW_TERMS_SEEN_BITS];
    struct rw_word_pair pairs[RW_PAIRS];
};

/* NULL: no memory. */
struct rw_terms *rw_terms_new(uint64_t seed, void (*give_way)(void));
void rw_terms_free(struct rw_terms *t); /* NULL is fine */
/* Frees `old`, which may be NULL, and gives the memory of its postings to the new t. */
void rw_terms_inherit(struct rw_terms *t, struct rw_terms *old);
/* counted: a search for one of its words, without a field, matches the record. */
void rw_terms_add(struct rw_terms *t, struct rw_str text, bool counted);
void rw_terms_end_granule(struct rw_terms *t);
/* Reduces numbers (precision.h), and puts words and postings in ascending order, without repeats.
 * Nothing can be added after it. */
RW_MUST int rw_terms_sort(struct rw_terms *t);

/* For step i of a long loop. */
static inline void rw_terms_step(const struct rw_terms *t, size_t i)
{
    if (i % 4096 == 128)
        t->give_way();
}
