/* What the handlers of all shards share. rw_broker.api points to it. */
#pragma once

#include <stdatomic.h>
#include "base/buf.h"
#include "broker/shard.h"

enum { RW_API_VERSIONS_LAST = 4 };

struct rw_api_shared {
    /* Sums over all shards; fetch_session.c. */
    atomic_int fetch_sessions;
    atomic_size_t fetch_session_bytes, follower_session_bytes;
    /* What ApiVersions answers, as bytes, by version; constant after open. */
    struct rw_buf api_versions[RW_API_VERSIONS_LAST + 1];
};

/* NULL: no memory. (api_versions.c) */
struct rw_api_shared *rw_api_shared_new(void);
/* shared may be NULL. */
void rw_api_shared_free(struct rw_api_shared *shared);
