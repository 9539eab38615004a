/*
 * Private to run/: a query's use of the columns of one stripe.
 *
 * A value from a column is judged by the same matcher, and added by the same statistics, as one
 * from a line: it is put into a stand-in record. Only comparisons and sums of short decimals have
 * a faster way. Whatever a column cannot tell is a "maybe", and its granule is scanned.
 */
#pragma once

#include "search/index/column_list.h"
#include "search/run/sieve.h"

/* A name as the query looks it up. */
struct rw_column_name {
    struct rw_str name;
    bool label;
};

struct rw_field_column {
    struct rw_column_name of;
    struct rw_column_place place;
    bool is_wanted;
    const struct rw_column *column; /* once it is loaded; NULL if it is not stored */
};

enum { RW_FIELD_COLUMNS_MAX = RW_FIXED_COLUMNS + RW_SEARCH_COLUMNS_MAX };

struct rw_columns {
    struct rw_task *task; /* while granules are judged */
    size_t rows;
    bool gives_results; /* else it only rules granules out */
    /* The fixed columns, then those of rw_column_names(). */
    struct rw_field_column fields[RW_FIELD_COLUMNS_MAX];
    size_t n_fields;
    const struct rw_field_column *outputs[RW_FIELD_COLUMNS_MAX]; /* of results; fixed ones first */
    size_t n_outputs;
    struct rw_column loaded[RW_FIELD_COLUMNS_MAX];
    struct rw_cached *stored[RW_FIELD_COLUMNS_MAX];
    size_t n_loaded;
    /* While granules are judged: */
    struct rw_column_filter *filter;
    struct rw_column_groups *groups;
    struct rw_buf verdicts; /* an enum rw_verdict for each row of the current granule */
    uint32_t first_rows[RW_GRANULES_MAX + 1];
    /* For a query for rows: */
    uint8_t *matches; /* a bit for each row */
    atomic_size_t *held_bytes;
    size_t bytes; /* its part of that */
};

/* ---- column_plan.c ---- */

/* The first RW_SEARCH_COLUMNS_MAX that the query reads, in the same order on every broker. */
size_t rw_column_names(const struct rw_query *q, struct rw_column_name *ret_names);
/* For the granules that would be scanned. NULL: columns are not worth it, or the stripe has an
 * error. *ret_lacking gets a bit for each of rw_column_names() that has no column. */
struct rw_columns *rw_columns_open(struct rw_sieve *s, const struct rw_granule_set *granules,
                                   uint32_t *ret_lacking);
/* Frees what only judging needs. */
void rw_columns_end_judging(struct rw_columns *c);
void rw_columns_free(struct rw_columns *c); /* NULL is fine */
/* NULL: the name is not among the fields. */
const struct rw_field_column *rw_columns_find(const struct rw_columns *c, struct rw_str name,
                                              bool label);
/* As rw_column_unpack(), for a field with or without a column. What is not certain is unknown. */
void rw_field_unpack(const struct rw_field_column *f, size_t row, size_t n, int64_t *ret_data);
/* The kinds of data that this gives in the row's block. */
unsigned rw_field_kinds(const struct rw_field_column *f, size_t row);
/* The value that a record would give; null: none. */
struct rw_str rw_field_text(const struct rw_field_column *f, int64_t datum,
                            char room[RW_DATUM_TEXT_SIZE]);
/* Every record of a partition has the same value. */
bool rw_field_is_of_partition(struct rw_str name, bool label);

/* ---- column_filter.c ---- */

/* NULL: no memory. */
struct rw_column_filter *rw_column_filter_new(const struct rw_columns *c);
void rw_column_filter_free(struct rw_column_filter *f); /* NULL is fine */
/* RW_SKIP; RW_READ; or RW_COUNT_ONLY: the columns have all its results, and groups were added to
 * the task's piece_totals. Errors are the stripe's. */
enum rw_need rw_columns_judge(struct rw_columns *c, struct rw_sieve *s, size_t granule);

/* ---- column_groups.c ---- */

/* For so many rows. NULL: no memory. */
struct rw_column_groups *rw_column_groups_new(const struct rw_columns *c, size_t rows);
/* Adds those of the n rows, which lie in one block and in the granule, that match. */
void rw_column_groups_add(struct rw_columns *c, const struct rw_granule *g, size_t row, size_t n,
                          const uint8_t *verdicts);

/* ---- column_rows.c ---- */

/* Sets t->record to a record without a line, which has the headers in t->packed. */
void rw_task_set_stand_in(struct rw_task *t, int64_t offset, int64_t ms);
/* As rw_task_scan(), for a span that has rows. It never waits. */
RW_MUST int rw_columns_read_rows(struct rw_task *t, const struct rw_columns *c,
                                 const struct rw_span *span, int (*visit)(struct rw_task *t));
