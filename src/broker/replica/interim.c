/* Replicas without copies: the partitions take the image as it is. */
#include "base/mem.h"
#include "broker/metadata/view.h"
#include "broker/partition/partitions.h"
#include "broker/replica/replicas.h"

int rw_replicas_start(struct rw_shard *s)
{
    return rw_partitions_start(s, &s->view->meta);
}

static void forget(struct rw_batch_gone *gone)
{
    rw_free(gone);
}

int rw_replicas_apply(struct rw_shard *s, const struct rw_meta_delta *delta)
{
    struct rw_batch_gone *gone = rw_zalloc(sizeof(*gone));
    if (!gone)
        return RW_E_NOMEM;
    gone->done = forget;
    return rw_partitions_apply(s, &s->view->meta, delta, gone);
}

void rw_partitions_when_tidy(struct rw_shard *s, struct rw_msg *m)
{
    rw_shard_send(s, m);
}
