/* See outcomes.h. */
#include "admin/outcomes.h"

#include "base/assert.h"
#include "base/text.h"
#include "wire/api.h"

struct walk {
    const struct rw_admin_request *request;
    struct rw_outcomes all;    /* without `of`, they are only counted */
    struct rw_outcome refusal; /* the first among them */
};

/* A row is named by its first string, or else like the row above it. False: it has no outcome. */
static bool read_row(const struct rw_desc *d, const char *row, struct rw_outcome *o)
{
    bool has_outcome = false, is_named = false;
    o->error = RW_KERR_NONE;
    o->why = RW_STR_NULL;
    for (const struct rw_field *f = d->fields; f < d->fields + d->n_ordinary; f++) {
        const void *value = row + f->offset;
        if (f->flags & RW_F_ARRAY)
            continue;
        if (f->type == RW_T_I16 && strcmp(f->name, "error_code") == 0) {
            o->error = *(const int16_t *)value;
            has_outcome = true;
        } else if (f->type == RW_T_I32 && rw_text_begins(rw_str(f->name), "partition_")) {
            o->partition = *(const int32_t *)value;
        } else if (f->type == RW_T_STRING && strcmp(f->name, "error_message") == 0) {
            o->why = *(const struct rw_str *)value;
        } else if (f->type == RW_T_STRING && !is_named) {
            o->name = *(const struct rw_str *)value;
            is_named = true;
        }
    }
    return has_outcome;
}

static void note_outcome(struct walk *w, struct rw_outcome o)
{
    if (w->all.of)
        w->all.of[w->all.n] = o;
    w->all.n++;
    if (o.error && !w->refusal.error &&
        !(w->request->is_harmless && w->request->is_harmless(o.error)))
        w->refusal = o;
}

static void walk_lists(struct walk *w, const struct rw_desc *d, const char *row,
                       struct rw_outcome above)
{
    for (const struct rw_field *f = d->fields; f < d->fields + d->n_ordinary; f++) {
        const void *list = row + f->offset, *count = row + f->count;
        for (int32_t i = 0; f->sub && f->flags & RW_F_ARRAY && i < *(const int32_t *)count; i++) {
            const char *inner = *(const char *const *)list + (size_t)i * f->sub->size;
            struct rw_outcome o = above;
            if (read_row(f->sub, inner, &o))
                note_outcome(w, o);
            walk_lists(w, f->sub, inner, o);
        }
    }
}

static struct walk walk_answer(const struct rw_admin_request *request, const void *response,
                               struct rw_outcome *room)
{
    const struct rw_api *api = rw_api_find(request->api_key);
    const struct rw_outcome none = {RW_STR_NULL, -1, RW_KERR_NONE, RW_STR_NULL};
    struct walk w = {request, {none, room, 0}, none};
    RW_ASSERT(api && response);
    (void)read_row(api->response, response, &w.all.whole);
    walk_lists(&w, api->response, response, none);
    if (!w.all.whole.error && w.all.n < request->n_outcomes) {
        w.all.whole.error = RW_KERR_UNKNOWN_SERVER_ERROR;
        w.all.whole.why = RW_STR_LIT("the broker's response omits part of the request");
    }
    return w;
}

struct rw_outcome rw_outcomes_refusal(const struct rw_admin_request *request, const void *response)
{
    const struct walk w = walk_answer(request, response, NULL);
    return w.all.whole.error ? w.all.whole : w.refusal;
}

int rw_outcomes_read(const struct rw_admin_request *request, const void *response,
                     struct rw_outcomes *ret_outcomes)
{
    struct rw_outcome *room =
        rw_admin_rows(request->arena, walk_answer(request, response, NULL).all.n, sizeof(*room));
    if (!room)
        return RW_E_NOMEM;
    *ret_outcomes = walk_answer(request, response, room).all;
    return RW_OK;
}

bool rw_error_is_overtaken(int16_t error)
{
    return error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION ||
           error == RW_KERR_NO_REASSIGNMENT_IN_PROGRESS || error == RW_KERR_ELECTION_NOT_NEEDED;
}
