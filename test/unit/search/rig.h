/* One log, its index and searches on one thread: for unit tests, fuzz targets and benchmarks. */
#pragma once

#include "search/index/backlog.h"
#include "search/index/of_object.h"
#include "search/run/run.h"

enum { SEARCH_RIG_OBJECTS = 256 };

struct search_rig {
    struct rw_search_source source;
    struct rw_build_args build;
    size_t index_helpers; /* threads beside the first that a round of indexing may take */
    size_t index_rounds;  /* so far */
    struct rw_run_args run;
    bool asks_for_labels; /* names in a query are those of labels, as in LogQL */
    struct rw_builder batch;
    /* Its bucket. */
    struct rw_cold_view cold;
    struct rw_cold_rows *rows;
    struct rw_buf objects[SEARCH_RIG_OBJECTS]; /* by the random part of their names */
    size_t n_objects;
    size_t gets, rounds; /* of the last search */
    /* Before each turn of a task, and for each range that was got. Both may be NULL. */
    void (*meanwhile)(struct search_rig *r);
    void (*spoil)(struct search_rig *r, struct rw_fetched_range *range);
    void (*catch_up)(struct search_rig *r); /* a task wants that of run.schemas; may be NULL */
    bool has_caught_up;
    /* Of search_rig_make_long(). */
    struct rw_env env;
    struct rw_clock clock;
    int64_t now_us, tick_us;
    uint64_t order; /* seed of the order in which tasks end */
    /* Of the last search. The answer is "OFFSET " for each row, "VALUE,...COUNT " for each group.
     */
    struct rw_buf answer, explanation;
    bool shows_values; /* the answer also has rows' times, levels and fields, and all of a group */
    struct rw_search_progress progress;
    size_t most_tasks; /* that were out at a time */
};

/* With tiny granules, stripes and pages. */
void search_rig_open(struct search_rig *r, const struct rw_env *env, const char *dir);
void search_rig_close(struct search_rig *r);
void search_rig_add(struct search_rig *r, int64_t ms, struct rw_str line);
void search_rig_add_labelled(struct search_rig *r, const char *name, const char *value,
                             const char *line);
void search_rig_end_batch(struct search_rig *r);
/* Until everything is indexed. */
int search_rig_index(struct search_rig *r, struct rw_index_state *ret_state);
/* Puts one object, of the offsets from the last one's end up to `below`, with tiny blocks. */
int search_rig_upload(struct search_rig *r, int64_t below, enum rw_object_index index);
/* The log drops what lies below, which the bucket has. */
void search_rig_drop(struct search_rig *r, int64_t below);
/* Searches get so many tasks, and a clock that moves by tick_us whenever they look at it: a task
 * pauses after a few dozen records. */
void search_rig_make_long(struct search_rig *r, size_t tasks);
int search_rig_search(struct search_rig *r, struct rw_str query);
/* Matches by testing every record, without a plan. < 0: the query is refused. */
int64_t search_rig_count_plainly(struct search_rig *r, struct rw_str query);
