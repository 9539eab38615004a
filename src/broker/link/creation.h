/* The one path by which topics are created: for CreateTopics, and for any client or shipper that
 * names a topic that is missing. */
#pragma once

#include "broker/controller/controller.h"

struct rw_creation {
    struct rw_change change; /* the caller sets list.arena and done */
    const struct rw_create_topics_request *in;
    struct rw_create_topics_response *out;
    bool unlimited; /* neither limits nor a nearly full disk hold it back */
    bool automatic; /* the client did not ask for it, so refusals are logged */
    struct rw_str client_id;
};

/* change.done() comes later, always. */
void rw_creation_submit(struct rw_shard *s, struct rw_creation *c);
/* Why a missing topic may not be created automatically, which is also logged. NULL: it may. */
const char *rw_creation_refusal(struct rw_shard *s, struct rw_str client_id, struct rw_str name);
