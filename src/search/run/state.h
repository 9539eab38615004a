/* Private to run/. While a task is out, it and the spans of its pieces are its thread's; of a
 * piece that is split, only those of its part. */
#pragma once

#include "base/list.h"
#include "base/order.h"
#include "search/decoding.h"
#include "search/index/candidates.h"
#include "search/index/levels.h"
#include "search/match.h"
#include "search/plan.h"
#include "search/run/page.h"
#include "search/run/run.h"
#include "search/run/small.h"
#include "search/run/totals.h"

/* The offsets that were handed out last as a match and its context. */
struct rw_shown {
    uint64_t stream;
    int64_t from, to;
};

enum { RW_SHOWN_STREAMS = 16 };

struct rw_target {
    struct rw_run_partition partition;
    char *topic;                             /* the memory of partition.topic */
    bool was_missing;                        /* at the last rw_run_forget_deleted() */
    int32_t position;                        /* in run.targets */
    int64_t followed;                        /* everything below has been read */
    struct rw_shown shown[RW_SHOWN_STREAMS]; /* by the hit's stream, which may displace another */
};

/* Offsets that have to be read, and between which ranks their remaining matches lie. */
struct rw_span {
    int64_t from, to;
    struct rw_rank soonest, latest;
    struct rw_read_ahead *ahead; /* may be NULL */
    uint32_t first_row, end_row; /* in its piece's columns; end_row 0: it is read from the log */
};

/* The offsets of one stripe or one cold object, or a few megabytes without an index. */
struct rw_piece {
    struct rw_target *target;
    int64_t from, to;
    int64_t stripe_from, stripe_to; /* both 0: none */
    uint32_t stripe_crc;
    int64_t min_ms, max_ms;
    struct rw_rank soonest;
    enum { RW_PIECE_DUE, RW_PIECE_OUT, RW_PIECE_DONE } state; /* for the current page */
    bool was_done, has_spans, is_cold;
    /* Found with its spans. A stripe that serves knows the records that do not decode. */
    bool has_stripe, is_plain;
    uint64_t undecoded;
    uint64_t undecoded_told; /* a piece may be read several times */
    struct rw_span *spans;
    size_t n_spans, spans_cap;
    struct rw_split *split;     /* NULL: one task reads it */
    struct rw_columns *columns; /* for its spans; may be NULL */
};

struct rw_piece_part {
    struct rw_split *split;
    size_t end_span;
    struct rw_buf result; /* of a query for groups; empty: its task was left out */
    bool is_complete;     /* that result */
};

/* split.c */
struct rw_split {
    struct rw_link link; /* in run.splits, until all parts are back */
    struct rw_piece *piece;
    struct rw_offset_filter offsets; /* taken from the task that asked the stripe */
    size_t next_span, spans_per_part;
    size_t n_parts, parts_out;
    struct rw_piece_part parts[];
};

struct rw_pieces {
    struct rw_piece *at;
    size_t n, cap;
};

enum rw_run_phase {
    RW_RUN_NEW,
    RW_RUN_SURVEY, /* each partition is cut into pieces */
    RW_RUN_READ,
    RW_RUN_MERGE, /* the tasks' groups, in pairs */
    RW_RUN_SUM,   /* the last of them are merged, and sorted */
    RW_RUN_FOLLOW,
    RW_RUN_OVER
};

enum { RW_TASK_PIECES_MAX = 32, RW_TASK_SLICE_US = 2000 };
/* Of scanning. A short turn is for work that idle threads could share. */
enum { RW_TASK_TURN_US = 20000, RW_TASK_SHORT_TURN_US = 5000 };

struct rw_task {
    struct rw_run *run; /* of which it reads only what is constant or atomic */
    bool is_out;
    /* What to do: */
    enum rw_run_phase phase;
    struct rw_target *target;
    struct rw_piece *pieces[RW_TASK_PIECES_MAX];
    size_t n_pieces;
    struct rw_piece_part *part; /* of the last piece; NULL: all of it */
    int64_t turn_us;
    struct rw_log_copy copy;      /* see rw_task_set_small_logs() */
    struct rw_small_logs *guests; /* may be NULL */
    /* What came of it: */
    size_t pieces_left; /* at the end of `pieces`, when its time was up */
    struct rw_pieces surveyed;
    int64_t followed;
    struct rw_page page;
    struct rw_totals totals; /* of all its turns */
    struct rw_search_group *groups;
    size_t n_groups;
    struct rw_search_progress progress;
    uint64_t work_told_us; /* of progress.work_us, to run.page_work_us */
    bool index_is_incomplete;
    struct rw_err err;
    /* Kept from turn to turn: */
    struct rw_search_source source;
    struct rw_matcher *matcher;
    void *stage;
    struct rw_batches batches;
    struct rw_decoding decoding;
    bool schemas_are_current;
    struct rw_search_record record;
    struct rw_candidates candidates;
    struct rw_offset_filter offsets; /* from the stripe that was asked last; kept over a pause */
    struct rw_totals piece_totals;
    struct rw_buf key, packed;
    struct rw_span *span; /* being read */
    bool reads_again;     /* that span */
    struct rw_page ahead; /* its next matches; n_max 0: they are not wanted */
    /* scan.c's, of this turn: */
    int64_t started_us, pause_us;        /* pause_us 0: no record was tested yet */
    size_t bytes_tested, clock_at_bytes; /* the clock costs as much as a cheap record */
    bool has_paused;                     /* in a span, to let other searches have the thread */
    /* Where it goes on after that, or after it has waited for cold records: */
    struct rw_fetched fetched;
    bool has_begun, has_read; /* its pieces */
    bool is_in_span;
    bool probes_all;             /* records of its piece for names of schemas, so far */
    size_t next_span;            /* of the first piece that is left */
    int64_t next_offset;         /* in that span */
    size_t next_hit, hits_bytes; /* those before have their context, and take so much with it */
    /* guess.c's: */
    size_t guessed_spans;
    bool is_guessed[RW_TASK_PIECES_MAX];
    struct rw_totals trial_totals;
};

struct rw_run {
    struct rw_run_args args;
    struct rw_query *query;
    struct rw_search_plan plan;
    int64_t started_ms, started_us;
    atomic_bool stop;
    atomic_size_t column_bytes; /* that its pieces hold */
    struct rw_rank cursor; /* earlier pages had the rows up to here; constant while tasks are out */
    double ahead_bytes_per_offset; /* constant too: each span has its share of the memory */

    enum rw_run_phase phase;
    struct rw_err err, damage;
    struct rw_search_progress progress;
    uint64_t inner_held_back, inner_undecoded; /* the most that a subquery has reported */
    struct rw_matcher *matcher;
    struct rw_search_record record;
    struct rw_target **targets;
    size_t n_targets, targets_cap, next_target;
    struct rw_map targets_by_id;
    struct rw_task *tasks;
    size_t tasks_out;

    struct rw_pieces pieces; /* by `soonest` */
    size_t first_open;       /* all pieces before it are done */
    size_t pieces_per_task;
    size_t cold_reach; /* no cold piece is handed out that lies so far behind first_open */
    struct rw_link splits;
    uint64_t page_work_us; /* spent on the current page */
    bool waits_for_store, was_restarted;

    struct rw_page page;
    uint64_t rows_left;
    size_t hits_taken;
    bool position_moved;
    struct rw_search_row *rows;
    size_t n_rows, rows_cap;
    struct rw_search_group *groups;
    size_t n_groups;

    struct rw_slice packed_totals; /* of a share, in place of its groups */
    struct rw_buf *shared;         /* those that shares have sent */
    size_t n_shared;
};

/* run.c */
/* It may have more rows than a page, and keeps its spans. */
bool rw_run_has_pages(const struct rw_run *run);
/* No limit can end it before it has been through every piece. */
bool rw_run_reads_all(const struct rw_run *run);
void rw_run_out_of_memory(struct rw_run *run);
/* Goes on to the next page or phase, if it is time. */
void rw_run_advance(struct rw_run *run);
/* No piece that is due or out can add to it. */
bool rw_run_page_is_complete(struct rw_run *run);

/* split.c */
/* The task has a stripe, and there are too few to keep the threads busy. */
bool rw_split_is_likely(const struct rw_run *run, const struct rw_task *t);
/* Splits the last piece of a task that has paused in it, if that is worth it. */
void rw_split_begin(struct rw_run *run, struct rw_task *t);
/* False: no part is due. */
bool rw_split_assign_part(struct rw_run *run, struct rw_task *t);
/* A piece of which no part is out or due any more, once. NULL: none. */
struct rw_piece *rw_split_take_ended(struct rw_run *run);
void rw_piece_free_split(struct rw_piece *piece);

/* small.c */
/* Gives the small logs at run->next_target their pieces, and moves on past them. */
void rw_small_skip_surveys(struct rw_run *run);
/* A task that has a piece may take that partition's too. */
bool rw_small_may_join(const struct rw_task *t, const struct rw_target *target);
/* How many of its pieces follow those of t->target. */
size_t rw_small_guests_left(const struct rw_task *t);
/* Makes the partition of its next piece the task's. False: it has no log of that one. */
bool rw_small_turn_to(struct rw_task *t, struct rw_target *target);

/* output.c */
void rw_run_begin_following(struct rw_run *run);
void rw_run_add_row(struct rw_run *run, const struct rw_search_row *row);

/* targets.c */
RW_MUST int rw_run_read_position(struct rw_run *run, struct rw_str text, struct rw_err *ret_err);
void rw_run_free_targets(struct rw_run *run);
void rw_run_sort_targets(struct rw_run *run);

/* task.c */
void rw_task_init(struct rw_task *t, struct rw_run *run, uint64_t seed);
void rw_task_deinit(struct rw_task *t);
/* For t->target. */
void rw_task_set_source(struct rw_task *t, struct rw_log *log);
/* Forgets where it was, and what it has of cold objects. */
void rw_task_end_turn(struct rw_task *t);
/* It has been read for the current page. */
void rw_piece_end_reading(struct rw_piece *piece, const struct rw_run *run,
                          struct rw_search_progress *progress);

static inline size_t rw_task_end_span(const struct rw_task *t, const struct rw_piece *piece)
{
    return t->part ? t->part->end_span : piece->n_spans;
}

/* guess.c. For a task that waits while it has pieces left. */
void rw_task_guess(struct rw_task *t);

/* survey.c */
RW_MUST int rw_task_survey(struct rw_task *t);
RW_MUST int rw_pieces_add(struct rw_pieces *pieces, const struct rw_piece *piece);

/* spans.c. What can be counted without reading goes into t->piece_totals instead. */
RW_MUST int rw_task_find_spans(struct rw_task *t, struct rw_piece *piece);
void rw_piece_free_spans(struct rw_piece *piece);

/* scan.c. Calls visit() with each match in t->record, until it returns other than 0. After
 * RW_E_AGAIN, the next call goes on at t->next_offset. `piece` is NULL for a run that follows. */
RW_MUST int rw_task_scan(struct rw_task *t, struct rw_piece *piece, int64_t from, int64_t to,
                         int (*visit)(struct rw_task *t));
/* Sets t->record. 1: it matches; 0: it does not; < 0: an error. */
int rw_task_test(struct rw_task *t, const struct rw_record *raw);

/* read_rows.c */
/* Drops the spans that have nothing behind the cursor, and sorts the others. */
void rw_piece_tidy_spans(struct rw_piece *piece, struct rw_rank cursor);
RW_MUST int rw_task_read_rows(struct rw_task *t, struct rw_piece *piece);
RW_MUST int rw_task_follow(struct rw_task *t);
/* Settles the page and adds the context of its hits. */
RW_MUST int rw_task_end_page(struct rw_task *t);

/* context.c. Gives the hit its neighbours, and says how much memory they take. */
RW_MUST int rw_task_read_context(struct rw_task *t, struct rw_hit *hit, size_t *ret_bytes);

/* read_groups.c */
RW_MUST int rw_task_read_groups(struct rw_task *t, struct rw_piece *piece);
/* Its groups are in the cache. */
bool rw_task_has_result(struct rw_task *t, const struct rw_piece *piece);

/* sum.c */
/* In RW_RUN_MERGE: a task that has another's table as its piece_totals, or the one of RW_RUN_SUM.
 * NULL: none for now. */
struct rw_task *rw_sum_next_task(struct rw_run *run);
/* Moves those groups into its totals. */
RW_MUST int rw_task_merge(struct rw_task *t, struct rw_totals *other);
RW_MUST int rw_task_sum(struct rw_task *t);
