/* What the files of this folder know of compiled masks. */
#pragma once

#include <stdatomic.h>
#include "mask/masks.h"
#include "mask/pattern.h"
#include "mask/sieve.h"

/* Of a topic and of the one whose dead letters it holds, together. */
enum { RW_MASK_PATTERNS_MAX = 60 };

/* The sieve's tags. The lower bits are the patterns'. */
#define RW_TAG_PATTERNS ((UINT64_C(1) << RW_MASK_PATTERNS_MAX) - 1)
#define RW_TAG_NAME     (UINT64_C(1) << 60)
#define RW_TAG_ESCAPE   (UINT64_C(1) << 61) /* that may hide a clue */
#define RW_TAG_COLUMNS  (UINT64_C(1) << 62) /* a field may be known by its place */

struct rw_masks {
    atomic_int users;
    struct rw_sieve sieve;
    struct rw_sieve marks;   /* by which shippers call a document a piece (line/pieces.c) */
    uint64_t tags_of_all;    /* every text has these: there is no clue to them */
    uint64_t tags_at_edges;  /* such a pattern may match a part of a text, and not the whole */
    struct rw_pattern names; /* without code: no fields are masked */
    struct rw_pattern patterns[RW_MASK_PATTERNS_MAX];
};

static inline struct rw_sifted rw_masks_sift(const struct rw_masks *m, struct rw_str text)
{
    const struct rw_sifted found = rw_sieve_find(&m->sieve, text);
    return m->tags_of_all ? (struct rw_sifted){found.tags | m->tags_of_all, 0, text.n} : found;
}

/* As rw_pattern_find(), for a name by itself, which must be valid UTF-8. */
RW_MUST int rw_masks_have_name(const struct rw_masks *m, struct rw_pattern_runner *r,
                               struct rw_str name);
