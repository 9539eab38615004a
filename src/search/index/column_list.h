/*
 * The list of a stripe's columns. It names every field that the indexer has seen, with or without a
 * column, so that a reader can tell when a field that a record does not list is really missing.
 */
#pragma once

#include "search/index/column.h"
#include "search/index/stripe.h"

/* What every record has. These come first in the list, without names. */
enum rw_fixed_column {
    RW_COLUMN_OFFSET,
    RW_COLUMN_TIME,
    RW_COLUMN_NS,    /* behind the millisecond */
    RW_COLUMN_LEVEL, /* its dictionary has the names in the order of enum rw_search_level */
    RW_COLUMN_BYTES,
    RW_FIXED_COLUMNS
};

enum { RW_COLUMN_NAMES_MAX = 1024 };

/* Of a name: what the value that counts has been in some record. */
enum { RW_SEEN_AS_LABEL = 1, RW_SEEN_AS_OTHER = 2, RW_SEEN_AS_ARRAY = 4 };

enum rw_names_listed {
    RW_NAMES_SOME,    /* there were too many */
    RW_NAMES_OF_GAPS, /* all of the records in which some column has RW_DATUM_MISSING; all labels */
    RW_NAMES_ALL
};

struct rw_column_list {
    size_t rows; /* 0: the stripe has no columns */
    /* The rest is private. */
    enum rw_names_listed listed;
    uint64_t columns_at;
    struct rw_unpack entries;
};

struct rw_column_place {
    enum { RW_NO_COLUMN, RW_COLUMN_IS_STORED, RW_COLUMN_IS_EMPTY } state; /* empty: all missing */
    /* Without it, a query may find the name elsewhere: as an object, in an array, in a header. */
    bool missing_is_certain;
    size_t at, size; /* in RW_SECTION_BLOCKS */
    uint32_t crc;
};

/* Errors are the stripe's. The list is valid until that is closed. */
struct rw_column_list rw_column_list_read(struct rw_stripe *s);
struct rw_column_place rw_column_list_fixed(const struct rw_column_list *list,
                                            enum rw_fixed_column which);
/* For rw_search_record_get(), or with `label` for rw_search_record_label(). The label "level" has
 * the column of levels, although an unknown level is no label. */
struct rw_column_place rw_column_list_find(const struct rw_column_list *list, struct rw_str name,
                                           bool label);
/* Checked bytes for rw_column_init(), to be released. NULL after an error of the stripe. */
struct rw_cached *rw_column_load(struct rw_stripe *s, const struct rw_column_place *place,
                                 bool use_cache);
