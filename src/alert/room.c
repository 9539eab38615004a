/* See room.h. */
#include "alert/room.h"

enum { SHARES_OF_RESERVE = 10 };

static struct rw_book_use use_of(const struct rw_book *b, const struct rw_principal *who)
{
    struct rw_book_use use = {0};
    for (size_t i = 0; i < b->n_groups; i++) {
        const struct rw_book_group *g = b->groups[i];
        if (!rw_book_is_author(g, who))
            continue;
        use.groups++;
        use.rules += (int64_t)g->rules.n_rules;
        use.bytes += (int64_t)g->text.n;
    }
    return use;
}

static bool fits(size_t all, int64_t own, int64_t more, int64_t limit)
{
    const bool has_little = own + more <= limit / SHARES_OF_RESERVE;
    return more <= 0 || (int64_t)all + more <= (has_little ? 2 * limit : limit);
}

bool rw_book_has_room(const struct rw_book *b, const struct rw_principal *who,
                      struct rw_book_use more, bool is_restore, struct rw_err *ret_err)
{
    const struct rw_book_use own =
        is_restore ? (struct rw_book_use){-more.groups, -more.rules, -more.bytes} : use_of(b, who);
    if (fits(b->n_groups, own.groups, more.groups, RW_RULES_MAX) &&
        fits(b->n_rules, own.rules, more.rules, RW_RULES_MAX) &&
        fits(b->bytes, own.bytes, more.bytes, RW_BOOK_BYTES_MAX))
        return true;
    rw_err_set(ret_err, RW_E_LIMIT,
               "a cluster has at most %d rules, of %d MiB in total, plus an equal reserve for "
               "users who own at most a tenth of these limits: delete some rules",
               RW_RULES_MAX, RW_BOOK_BYTES_MAX >> 20);
    return false;
}
