/* See outline.h. */
#include "quorum/outline.h"

#include <string.h>
#include "base/mem.h"

int rw_raft_outline_init(struct rw_raft_outline *o, const struct rw_raft_voters *voters)
{
    *o = (struct rw_raft_outline){.voters = *voters, .voters_end = -1};
    o->epochs = rw_array_grow(NULL, 0, &o->cap_epochs, sizeof(*o->epochs));
    if (!o->epochs)
        return RW_E_NOMEM;
    rw_raft_outline_reset(o, (struct rw_raft_mark){0, 0}, NULL);
    return RW_OK;
}

void rw_raft_outline_deinit(struct rw_raft_outline *o)
{
    rw_free(o->epochs);
    o->epochs = NULL;
}

static void take_back_voters(struct rw_raft_outline *o)
{
    o->voters = o->previous;
    o->voters_end = o->previous_end;
}

void rw_raft_outline_reset(struct rw_raft_outline *o, struct rw_raft_mark snapshot,
                           const struct rw_raft_voters *voters)
{
    o->snapshot = o->epochs[0] = snapshot;
    o->n_epochs = 1;
    o->start = snapshot.end;
    if (voters) {
        o->voters = *voters;
        o->voters_end = snapshot.end;
    } else if (o->voters_end >= 0) {
        take_back_voters(o);
    }
    o->previous = o->voters;
    o->previous_end = o->voters_end;
}

int rw_raft_outline_append(struct rw_raft_outline *o, struct rw_raft_mark mark,
                           const struct rw_raft_voters *voters)
{
    if (mark.epoch != rw_raft_outline_last(o).epoch) {
        struct rw_raft_mark *grown =
            rw_array_grow(o->epochs, o->n_epochs, &o->cap_epochs, sizeof(*grown));
        if (!grown)
            return RW_E_NOMEM;
        o->epochs = grown;
        o->n_epochs++;
    }
    o->epochs[o->n_epochs - 1] = mark;
    if (voters) {
        o->previous = o->voters;
        o->previous_end = o->voters_end;
        o->voters = *voters;
        o->voters_end = mark.end;
    }
    return RW_OK;
}

void rw_raft_outline_cut(struct rw_raft_outline *o, int64_t end)
{
    while (o->n_epochs > 1 && o->epochs[o->n_epochs - 2].end >= end)
        o->n_epochs--;
    o->epochs[o->n_epochs - 1].end = end;
    if (o->voters_end > end)
        take_back_voters(o);
}

void rw_raft_outline_trim(struct rw_raft_outline *o, struct rw_raft_mark snapshot, int64_t start)
{
    size_t gone = 0;
    o->snapshot = snapshot;
    if (start > o->start)
        o->start = start;
    while (gone + 1 < o->n_epochs && o->epochs[gone].end < o->start)
        gone++;
    o->n_epochs -= gone;
    memmove(o->epochs, o->epochs + gone, o->n_epochs * sizeof(*o->epochs));
}

struct rw_raft_mark rw_raft_outline_end_of(const struct rw_raft_outline *o, int32_t epoch)
{
    for (size_t i = o->n_epochs; i-- > 0;)
        if (o->epochs[i].epoch <= epoch)
            return o->epochs[i];
    return RW_RAFT_NO_MARK;
}

struct rw_raft_mark rw_raft_outline_mark_at(const struct rw_raft_outline *o, int64_t end)
{
    size_t i = o->n_epochs - 1;
    while (i > 0 && o->epochs[i - 1].end >= end)
        i--;
    return (struct rw_raft_mark){end, o->epochs[i].epoch};
}
