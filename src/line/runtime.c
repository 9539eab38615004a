/* See runtime.h. Only wrapper.c knows what a wrapper looks like. */
#include "line/runtime.h"

#include "line/json.h"
#include "line/nested.h"
#include "line/parse.h"
#include "line/text.h"
#include "line/wrapper.h"

static void take_cri_prefix(struct rw_line_written *w)
{
    struct rw_str text = w->text;
    const struct rw_str stream = rw_line_take_prefix(&text).stream;
    if (stream.p)
        *w = (struct rw_line_written){text, stream, .json = RW_STR_NULL, .kept = RW_STR_NULL};
}

static bool holds_bytes(const struct rw_line_record *r, const struct rw_line_wrapping *w)
{
    for (size_t i = 0; i < r->n; i++)
        if (r->fields[i].name.p == w->member.p)
            return r->fields[i].value.kind == RW_LINE_NESTED;
    return false;
}

/* Null: the line stays whole. A prefix that is not CRI's stays, as it does on a bare line. */
static struct rw_str text_inside(struct rw_line_record *r, const struct rw_line_wrapping *w)
{
    if (!w->text.p || rw_line_may_be_programs_own(r, w))
        return RW_STR_NULL;
    const struct rw_str text = rw_text_without_line_end(w->prefix.stream.p ? w->text : w->message);
    if (!holds_bytes(r, w))
        return text;
    /* The index has only the journal's bytes as text, and without their colours. */
    return rw_line_is_of_journal(w) ? rw_line_without_colours(text, &r->arena) : RW_STR_NULL;
}

/* Of two wrappers, the outer one's members are kept. False: no memory. */
static bool go_inside(struct rw_line_written *written, struct rw_line_record *wrapper,
                      struct rw_str text, struct rw_str stream)
{
    if (!written->json.p) {
        const size_t bytes = wrapper->n * sizeof(*wrapper->fields);
        void *members = rw_arena_alloc(&wrapper->arena, bytes);
        if (!members)
            return false;
        written->json = written->text;
        written->members = memcpy(members, wrapper->fields, bytes);
        written->n_members = wrapper->n;
    }
    written->text = text;
    written->stream = stream;
    return true;
}

/* Parses with the caller's arena and without an allocation of its own, because a query comes here
 * for each line. False: no memory. */
static bool take_json(unsigned wrappers, struct rw_arena *arena, struct rw_line_written *written)
{
    struct rw_line_field fields[RW_LINE_FIELDS_MAX];
    struct rw_line_record r = {fields, .cap = RW_LINE_FIELDS_MAX, .form = RW_LINE_JSON,
                               .arena = *arena};
    const int rc = rw_line_json_object(written->text, &r, NULL);
    const struct rw_line_wrapping w = rc ? (struct rw_line_wrapping){0} : rw_line_unwrap(&r);
    const struct rw_str text = text_inside(&r, &w);
    bool has_memory = rc != RW_E_TOO_BIG || r.n == RW_LINE_FIELDS_MAX;
    if (text.p &&
        wrappers & (rw_line_is_of_journal(&w) ? RW_WRAPPERS_OF_JOURNAL : RW_WRAPPERS_OF_CONTAINERS))
        has_memory = go_inside(written, &r, text, rw_line_output(&r, &w));
    else
        written->kept = text;
    *arena = r.arena;
    return has_memory;
}

bool rw_line_as_written(struct rw_str line, unsigned wrappers, struct rw_arena *arena,
                        struct rw_line_written *written)
{
    *written =
        (struct rw_line_written){line, RW_STR_NULL, .json = RW_STR_NULL, .kept = RW_STR_NULL};
    if (!wrappers || line.n <= 0)
        return true;
    if (wrappers & RW_WRAPPERS_OF_CONTAINERS && rw_text_is_digit(line.p[0]))
        take_cri_prefix(written);
    if (line.p[0] != '{' || !rw_line_may_hold_line(line))
        return true;
    if (!take_json(wrappers, arena, written))
        return false;
    /* A shipper that reads Docker's files as text wraps their lines once more. */
    return !written->json.p || written->stream.p || !rw_text_begins(written->text, "{\"log\":") ||
           take_json(wrappers, arena, written);
}

int rw_line_behind_head(struct rw_str line, struct rw_line_record *scratch, struct rw_str *ret_text)
{
    const int rc = rw_line_parse(RW_LINE_AUTO, NULL, line, scratch, NULL);
    if (rc == RW_OK)
        *ret_text = scratch->form == RW_LINE_JSON ? RW_STR_NULL : rw_line_unwrap(scratch).text;
    return rc;
}
