/* Deep copies of rows. */
#include "broker/search/rows.h"

static bool copy_bytes(struct rw_arena *arena, struct rw_slice *bytes)
{
    if (!bytes->p)
        return true;
    void *copy = rw_arena_alloc(arena, bytes->n + 1);
    bytes->p = copy ? memcpy(copy, bytes->p, bytes->n) : NULL;
    return copy != NULL;
}

struct rw_search_row *rw_rows_copy(struct rw_arena *arena, const struct rw_search_row *rows,
                                   size_t n)
{
    struct rw_search_row *copies = rw_arena_alloc(arena, n * sizeof(*copies) + 1);
    for (size_t i = 0; copies && i < n; i++) {
        struct rw_search_row *row = &copies[i];
        *row = rows[i];
        row->topic.p = rw_arena_cstr(arena, row->topic);
        if (!row->topic.p || !copy_bytes(arena, &row->raw.key) ||
            !copy_bytes(arena, &row->raw.value) || !copy_bytes(arena, &row->raw.headers))
            return NULL;
    }
    return copies;
}
