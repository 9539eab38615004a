/* Private to run/: one query's look at one stripe. */
#pragma once

#include "search/index/granules.h"
#include "search/run/state.h"

enum rw_need { RW_NOT_ASKED, RW_SKIP, RW_COUNT_ONLY, RW_READ };

/* The records of one cell id, and those that were counted but not yet added. */
struct rw_kind {
    enum rw_need need[2]; /* in a granule without hidden hosts, and in one with them */
    int64_t bucket;
    uint64_t records, bytes;
};

/* By level alone, by level and labels, or by level and the value of a facet. */
struct rw_kinds {
    enum rw_search_extent extent;
    struct rw_str facet;
    struct rw_str *texts;
    size_t n_texts;
    struct rw_kind *at; /* n_texts * RW_SEARCH_LEVELS */
};

struct rw_sieve {
    struct rw_task *task;
    const struct rw_search_plan *plan;
    struct rw_piece *piece;
    struct rw_stripe stripe;
    struct rw_granule_set left; /* neither ruled out nor counted */
    bool may_count;
    bool is_foreign; /* another version has read its levels and fields, so they are not used */
    struct rw_kinds levels, series;
    struct rw_tally *cells; /* room for RW_CELLS_MAX */
};

/* counts.c. What they count goes into the task's piece_totals. Errors are the stripe's. */

/* True: the dictionary had the count for the whole stripe. */
bool rw_sieve_count_word(struct rw_sieve *s);
/* Takes out of `left` what a facet rules out or counts. */
void rw_sieve_use_facets(struct rw_sieve *s);
/* By its levels and labels. */
enum rw_need rw_sieve_judge(struct rw_sieve *s, const struct rw_granule *g);
/* A bit for each level that a match may have. */
unsigned rw_sieve_levels(struct rw_sieve *s);
void rw_sieve_end_counting(struct rw_sieve *s);
