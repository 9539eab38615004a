/* Requests to the controller: see link.h. */
#include "broker/link/link.h"

static void ask_returned(struct rw_shard *s, struct rw_msg *m)
{
    (void)s;
    struct rw_link_ask *a = RW_CONTAINER(m, struct rw_link_ask, msg);
    a->done(a);
}

void rw_link_ask(struct rw_shard *s, struct rw_link_ask *a)
{
    a->origin = s;
    a->code = RW_E_UNSUPPORTED; /* the controller takes no requests of this form yet */
    a->msg.run = ask_returned;
    rw_shard_send(s, &a->msg);
}
