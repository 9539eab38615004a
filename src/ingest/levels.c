/* See levels.h. The result is stored as a header, because a search does not know the parameters of
 * the request that a line came with. */
#include "ingest/levels.h"

/* The wrapped line's field comes before its wrapper's. `name` null: any usual name of a level. */
static bool find_field(struct rw_line_record *r, struct rw_str name, struct rw_line_field *ret)
{
    const size_t n = r->n + r->inner;
    for (size_t i = 0; i < n; i++) {
        const struct rw_line_field *f = &r->fields[(r->n + i) % n];
        const bool is_quoted = i < r->inner && r->inner_is_quoted;
        if (!is_quoted && (name.p ? rw_str_eq(f->name, name) : rw_line_is_level(f->name))) {
            *ret = *f;
            return true;
        }
    }
    return name.p && rw_line_record_find(r, name, ret);
}

struct rw_str rw_ingest_named_level(struct rw_ingest *in)
{
    const struct rw_line_scale *scale = &in->options.level_scale;
    struct rw_str names = in->options.level_field;
    struct rw_line_field f;
    in->batches.failed |= rw_line_record_look(&in->fields) != RW_OK;
    bool found = names.n <= 0 && find_field(&in->fields, RW_STR_NULL, &f);
    while (!found && names.n > 0)
        found = find_field(&in->fields, rw_ingest_take_item(&names, ','), &f);
    if (!found)
        return RW_STR_NULL;
    const int rank = scale->n > 0 ? rw_line_level_on(scale, f.value.text)
                                  : rw_line_level_in(f.name, f.value.text);
    return rw_str(rank < 0 ? "unknown" : rw_line_level_name(rank));
}
