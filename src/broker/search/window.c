/* The line behind the last neighbour is needed too: it tells whether two contexts adjoin. */
#include "broker/search/window.h"

#include "base/code.h"
#include "base/map.h"
#include "base/mem.h"
#include "broker/search/rows.h"
#include "search/neighbours.h"

bool rw_row_list_add(struct rw_row_list *list, const struct rw_search_row *row)
{
    struct rw_search_row *grown = rw_array_grow(list->at, list->n, &list->cap, sizeof(*grown));
    if (!grown)
        return false;
    list->at = grown;
    const struct rw_search_row *copy = rw_rows_copy(&list->arena, row, 1);
    if (copy)
        grown[list->n++] = *copy;
    return copy;
}

void rw_row_list_clear(struct rw_row_list *list)
{
    rw_arena_deinit(&list->arena);
    rw_free(list->at);
    *list = (struct rw_row_list){0};
}

bool rw_window_fill(struct rw_window *w, const struct rw_search_row *match,
                    const struct rw_row_list sides[RW_SIDES])
{
    bool has_memory = true;
    rw_row_list_clear(&w->lines);
    for (size_t i = sides[RW_EARLIER].n; has_memory && i-- > 0;)
        has_memory = rw_row_list_add(&w->lines, &sides[RW_EARLIER].at[i]);
    has_memory = has_memory && rw_row_list_add(&w->lines, match);
    for (size_t i = 0; has_memory && i < sides[RW_LATER].n; i++)
        has_memory = rw_row_list_add(&w->lines, &sides[RW_LATER].at[i]);
    w->is_fresh = true;
    return has_memory;
}

static struct rw_row_place place_of(const struct rw_search_row *row)
{
    return (struct rw_row_place){rw_hash_str(row->topic) | 1, row->partition, row->raw.offset};
}

static bool is_at(const struct rw_search_row *row, struct rw_row_place place)
{
    return row->raw.offset == place.offset && row->partition == place.partition &&
           place_of(row).topic == place.topic;
}

/* NULL: the window ends there. */
static const struct rw_search_row *next_to(const struct rw_window *w,
                                           const struct rw_search_row *row, enum rw_side side)
{
    if (side == RW_LATER)
        return row + 1 < w->lines.at + w->lines.n ? row + 1 : NULL;
    return row > w->lines.at ? row - 1 : NULL;
}

/* The farthest line of the context on one side. NULL: the window does not tell. */
static const struct rw_search_row *end_of_context(const struct rw_window *w,
                                                  const struct rw_search_row *match,
                                                  enum rw_side side, int32_t lines)
{
    const struct rw_search_row *end = match, *next;
    for (; (next = next_to(w, end, side)); end = next) {
        const uint64_t gap_ms = (uint64_t)next->raw.timestamp - (uint64_t)match->raw.timestamp;
        if (lines-- == 0 || !next->context || is_at(next, w->shown[!side]) ||
            (side == RW_LATER ? gap_ms : -gap_ms) > RW_NEIGHBOURS_WITHIN_MS)
            return end;
    }
    return w->is_fresh ? end : NULL;
}

int rw_window_show(struct rw_window *w, const struct rw_search_row *match,
                   struct rw_context_shape *shape, struct rw_row_list *out)
{
    const struct rw_row_place place = place_of(match);
    const enum rw_side toward = shape->toward, back = toward == RW_LATER ? RW_EARLIER : RW_LATER;
    size_t i = 0;
    while (i < w->lines.n && !is_at(&w->lines.at[i], place))
        i++;
    if (i == w->lines.n)
        return 0;
    const struct rw_search_row *own = &w->lines.at[i];
    const struct rw_search_row *first = end_of_context(w, own, back, shape->lines[back]);
    const struct rw_search_row *last = end_of_context(w, own, toward, shape->lines[toward]);
    if (!first || !last)
        return 0;
    const struct rw_search_row *before = next_to(w, first, back);
    const bool follows_gap = shape->last.topic && !(before && is_at(before, shape->last));
    for (const struct rw_search_row *at = first; at;
         at = at == last ? NULL : next_to(w, at, toward)) {
        struct rw_search_row row = *at;
        row.context = at != own;
        row.follows_gap = follows_gap && at == first;
        if (!rw_row_list_add(out, &row))
            return RW_E_NOMEM;
    }
    w->is_fresh = false;
    w->shown[back] = place_of(first);
    w->shown[toward] = shape->last = place_of(last);
    return 1;
}
