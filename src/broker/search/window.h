/*
 * A window: consecutive lines of one stream in time order, which were read around one match and
 * may give their context to further ones. Private to broker/search. Pure.
 */
#pragma once

#include "base/arena.h"
#include "search/result.h"

/* Copies of rows. It starts as zeros. */
struct rw_row_list {
    struct rw_arena arena;
    struct rw_search_row *at;
    size_t n, cap;
};

/* False: no memory. */
bool rw_row_list_add(struct rw_row_list *list, const struct rw_search_row *row);
/* It is empty and usable afterwards. */
void rw_row_list_clear(struct rw_row_list *list);

struct rw_row_place {
    uint64_t topic; /* a hash of its name; 0: no line */
    int32_t partition;
    int64_t offset;
};

enum rw_side { RW_EARLIER, RW_LATER, RW_SIDES };

struct rw_window {
    struct rw_row_list lines;            /* `context` is false in those that match */
    bool is_fresh;                       /* it was read for the next match, and so is enough */
    struct rw_row_place shown[RW_SIDES]; /* the ends of what the stream's last match came with */
};

/* What all matches of a search are shown with. */
struct rw_context_shape {
    int32_t lines[RW_SIDES];
    enum rw_side toward;      /* in which rows are handed out */
    struct rw_row_place last; /* that was handed out */
};

/* Takes over from the lines on each side, which begin with the nearest. False: no memory. */
bool rw_window_fill(struct rw_window *w, const struct rw_search_row *match,
                    const struct rw_row_list sides[RW_SIDES]);
/* Adds the match and its context, up to the next match and to what has been shown. 1: done.
 * 0: the window lacks some of the lines. RW_E_NOMEM. */
int rw_window_show(struct rw_window *w, const struct rw_search_row *match,
                   struct rw_context_shape *shape, struct rw_row_list *out);
