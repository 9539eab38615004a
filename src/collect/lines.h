/*
 * Turns the next bytes of a log into records, as an import would. It takes only so much that
 * nothing is held back afterwards: no unfinished line, and no piece that waits for its rest. The
 * caller shows the rest again, so a position is all that has to survive a kill.
 *
 * One reader serves all logs; what it remembers of each is a context. Pure.
 */
#pragma once

#include "collect/form.h"
#include "collect/parts.h"
#include "ingest/reader.h"

/* What earlier lines of a log mean for later ones. All zero: there were none. */
struct rw_collect_context {
    struct rw_buf entries; /* the used part of a struct rw_line_entries */
    struct rw_buf w3c_names;
    uint64_t plain_opening;
    enum rw_line_order order;
    int time_column;
};

void rw_collect_context_deinit(struct rw_collect_context *c);
/* The log has been quiet: its last entry no longer lends its time. */
void rw_collect_context_pause(struct rw_collect_context *c);

struct rw_collect_text {
    struct rw_slice bytes;
    enum rw_collect_form form;
    struct rw_slice labels; /* labels.h */
    struct rw_collect_context *context;
    struct rw_str log; /* its name, which outlasts rotations and starts */
    int64_t now_ms;
    bool ends_pieces;   /* pieces are stored although their rest has not come */
    bool ends_line;     /* the same for a last line without its end */
    bool begins_inside; /* of a line */
    bool is_review;     /* these lines are stored already, and only make the context */
};

struct rw_collect_taken {
    size_t bytes;
    bool waits_for_piece; /* whole lines are left */
    bool has_long_line;   /* it was stored in parts */
};

struct rw_collect_lines {
    struct rw_ingest_reader reader;
    void (*emit)(void *arg, const struct rw_record *record);
    void *emit_arg;
    struct rw_buf text, line; /* converted to UTF-8 */
    struct rw_buf pending;    /* records of lines behind a piece that is held */
    struct rw_collect_parts parts;
    bool is_part;     /* the line that is being added */
    bool was_holding; /* before that line */
    bool is_muted;
};

/* As rw_ingest_reader_init(). `l` must not move. */
RW_MUST int rw_collect_lines_init(struct rw_collect_lines *l, const struct rw_ingest_options *o);
void rw_collect_lines_deinit(struct rw_collect_lines *l);
/* RW_E_NOMEM: some of the records may have been emitted. */
RW_MUST int rw_collect_lines_take(struct rw_collect_lines *l, const struct rw_collect_text *text,
                                  struct rw_collect_taken *ret_taken);
