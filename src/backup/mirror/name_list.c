/* See name_list.h. */
#include "backup/mirror/name_list.h"

#include "base/order.h"
#include "base/text.h"

static bool has_name(struct rw_str list, struct rw_str name)
{
    while (list.n > 0)
        if (rw_str_eq(rw_text_cut(&list, ','), name))
            return true;
    return false;
}

bool rw_name_list_covers(struct rw_str list, struct rw_str part)
{
    while (part.n > 0)
        if (!has_name(list, rw_text_cut(&part, ',')))
            return false;
    return true;
}

const char *rw_name_list_join(struct rw_str first, struct rw_str second, int n_more,
                              struct rw_arena *arena)
{
    char *text = rw_arena_alloc(arena, (size_t)(rw_max(first.n, 0) + rw_max(second.n, 0)) + 2);
    char *end = text;
    while (first.n > 0 || (second.n > 0 && n_more > 0)) {
        struct rw_str *from = first.n > 0 ? &first : &second;
        const struct rw_str name = rw_text_cut(from, ',');
        if (has_name((struct rw_str){text, (int32_t)(end - text)}, name))
            continue;
        n_more -= from == &second;
        if (end > text)
            *end++ = ',';
        (void)rw_text_move(name, &end);
    }
    *end = 0;
    return text;
}
