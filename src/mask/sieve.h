/* Looks for many clues in one pass over a text, so that most lines meet no regular expression. */
#pragma once

#include "base/code.h"
#include "mask/clues.h"

/* Constant once it is made. */
struct rw_sieve {
    struct rw_buf clues; /* struct rw_clue */
    struct rw_sieve_table *tables;
    size_t n_tables;
};

/* After the clues were added. The first ones are found fastest. RW_E_NOMEM. */
RW_MUST int rw_sieve_prepare(struct rw_sieve *s);
void rw_sieve_deinit(struct rw_sieve *s);

struct rw_sifted {
    uint64_t tags; /* of the clues that the text has */
    int32_t from;  /* no match of their patterns begins sooner */
    int32_t last;  /* no clue begins later */
};

struct rw_sifted rw_sieve_find(const struct rw_sieve *s, struct rw_str text);
