/* Results of the native routes as lines of JSON, CSV or text. Pure. */
#pragma once

#include "search/query.h"
#include "search/result.h"

enum rw_output_format { RW_OUTPUT_NDJSON, RW_OUTPUT_CSV, RW_OUTPUT_TEXT };

enum { RW_WARNING_SIZE = 480 };

struct rw_result_output {
    struct rw_buf buf;
    enum rw_output_format format;
    const struct rw_query *query;
    bool all_fields;
    bool has_cells;                /* in NDJSON, rows are those of search/cells.h */
    bool has_details;              /* ... and begin with enum rw_detail */
    const char *advice;            /* goes with the lines of rw_result_put_status(); NULL: none */
    char warning[RW_WARNING_SIZE]; /* likewise; empty: none */
    struct rw_search_record record;
    void *stage; /* the state of the query's, which may end before this */
    void (*close_stage)(void *state);
};

/* Why the answer may lack lines, in words that need no escaping. False, and empty: it lacks none.
 */
bool rw_result_warning(const struct rw_search_progress *progress, char ret_text[RW_WARNING_SIZE]);

void rw_result_output_deinit(struct rw_result_output *o);
/* The names of the columns, in formats that have them. */
void rw_result_put_heading(struct rw_result_output *o);
void rw_result_put_row(struct rw_result_output *o, const struct rw_search_row *row);
void rw_result_put_group(struct rw_result_output *o, const struct rw_search_group *group);

/* For other formats. Makes o->record the row as the query sees it. */
void rw_result_look_at(struct rw_result_output *o, const struct rw_search_row *row);
/* The fields of that row that were asked for; of a name that comes twice, the last counts. */
void rw_result_each_field(struct rw_result_output *o,
                          void (*visit)(void *arg, struct rw_str name, struct rw_str value),
                          void *arg);
/* The names of a group's values. */
size_t rw_result_count_keys(const struct rw_query *q);
struct rw_str rw_result_key_name(const struct rw_query *q, size_t i);

/* NDJSON only: {"type": type, the counters, key: text}. `progress` and `key` may be NULL. */
void rw_result_put_status(struct rw_result_output *o, const char *type,
                          const struct rw_search_progress *progress, const char *key,
                          const char *text);
