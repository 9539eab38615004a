/* The one path by which topics are created: for CreateTopics, and for any client or shipper that
 * names a topic that is missing. */
#pragma once

#include "broker/controller_link/own_keys.h"
#include "broker/partition/partitions.h"
#include "meta/decide.h"

struct rw_creation {
    const struct rw_create_topics_request *in;
    struct rw_create_topics_response *out; /* filled when code is RW_OK */
    struct rw_arena *arena;
    bool unlimited; /* a nearly full disk does not hold it back */
    bool automatic; /* the client did not ask for it: refusals are logged, and the wait is short */
    struct rw_str client_id;
    const struct rw_principal *by;       /* the audit log names it for what is made; may be NULL */
    int code;                            /* of struct rw_link_request, or RW_E_FULL */
    void (*done)(struct rw_creation *c); /* later, always; what was made is in the images then */

    /* creation.c's. */
    struct rw_shard *shard;
    struct rw_link_request ask;
    struct rw_create_topics_request sent;
    struct rw_own_edits edits;
    bool keys_go_along; /* our own ones, to a controller elsewhere */
};

void rw_creation_submit(struct rw_shard *s, struct rw_creation *c);
/* Why a missing topic may not be created automatically, which is also logged. NULL: it may. */
const char *rw_creation_refusal(struct rw_shard *s, struct rw_str client_id, struct rw_str name);
/* Gives a topic that shall be made, if it is internal, the number of partitions and the settings
 * that it has in Kafka, unless others are asked for. False: no memory. */
bool rw_creation_of_internal_topic(const struct rw_shard *shard, struct rw_arena *arena,
                                   struct rw_create_topics_request_topic *t);
