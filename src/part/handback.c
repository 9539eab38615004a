/* See handback.h. */
#include "part/handback.h"

enum { STEPPED_BACK_MAX_US = 10000000 };

static bool ends_later(const struct rw_handback *h)
{
    const bool epochs_decide =
        h->follower_epoch != h->own_epoch && h->follower_epoch <= h->leader_epoch;
    return epochs_decide ? h->follower_epoch > h->own_epoch : h->follower_end > h->own_end;
}

enum rw_handback_verdict rw_handback_decide(const struct rw_handback *h)
{
    const bool is_unwritten = h->unheard_epoch > 0 && h->own_epoch < h->unheard_epoch;
    if (!is_unwritten || !ends_later(h) || h->follower_epoch < h->unclean_epoch ||
        h->broker_epoch <= h->compared_broker_epoch || h->stepped_back_us >= STEPPED_BACK_MAX_US)
        return RW_HANDBACK_NO;
    return h->is_electable ? RW_HANDBACK_NOW : RW_HANDBACK_LATER;
}
