/* The records and groups of an answer, for people and for pipes. */
#pragma once

#include "cli/command.h"
#include "cli/table.h"
#include "search/plan.h"

struct rw_search_printer {
    struct rw_cli *cli;
    const struct rw_search_plan *plan;
    struct rw_line_record message; /* the line of the answer that is being printed */
    struct rw_table table;
    struct rw_buf marks, valid_utf8, place;
    int64_t last_offset;
    bool has_colours, is_long;
};

/* False: a table would have too many columns. To be deinitialised in any case. */
bool rw_search_printer_init(struct rw_search_printer *p, struct rw_cli *cli,
                            const struct rw_search_plan *plan, struct rw_arena *arena);
void rw_search_printer_deinit(struct rw_search_printer *p);
/* A member of the message; empty when there is none. */
struct rw_str rw_search_member(struct rw_search_printer *p, const char *name);
int64_t rw_search_number(struct rw_search_printer *p, const char *name);
void rw_search_print_record(struct rw_search_printer *p, struct rw_buf *out);
/* Whether rows of search/cells.h have to begin with their details. */
bool rw_search_needs_details(const struct rw_search_printer *p);
/* Takes the row of cells that *rest begins with, and prints it as rw_search_print_record() would.
 * RW_E_AGAIN: it has not arrived completely. RW_E_CORRUPT: it has other cells than the query. */
RW_MUST int rw_search_print_cells(struct rw_search_printer *p, struct rw_slice *rest,
                                  struct rw_buf *out);
/* Adds it to the table. */
void rw_search_print_group(struct rw_search_printer *p);
void rw_search_print_table(struct rw_search_printer *p, struct rw_buf *out);
