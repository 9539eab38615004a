/* See cut_lines.h. */
#include "broker/ingest/cut_lines.h"

#include "base/mem.h"

struct rw_cut_lines {
    struct rw_sync *sync;
    struct rw_mutex *mutex;
    struct rw_ingest_cuts cuts;
};

struct rw_cut_lines *rw_cut_lines_new(struct rw_sync *sync)
{
    struct rw_cut_lines *l = rw_zalloc(sizeof(*l));
    if (!l || sync->mutex_new(sync, &l->mutex)) {
        rw_free(l);
        return NULL;
    }
    l->sync = sync;
    return l;
}

void rw_cut_lines_free(struct rw_cut_lines *l)
{
    if (l)
        l->sync->mutex_free(l->sync, l->mutex);
    rw_free(l);
}

struct rw_ingest_cuts *rw_cut_lines_copy(struct rw_cut_lines *l)
{
    l->sync->lock(l->sync, l->mutex);
    struct rw_ingest_cuts *copy = rw_ingest_cuts_copy(&l->cuts);
    l->sync->unlock(l->sync, l->mutex);
    return copy;
}

void rw_cut_lines_merge(struct rw_cut_lines *l, const struct rw_ingest_cuts *copy)
{
    l->sync->lock(l->sync, l->mutex);
    rw_ingest_cuts_merge(&l->cuts, copy);
    l->sync->unlock(l->sync, l->mutex);
}
