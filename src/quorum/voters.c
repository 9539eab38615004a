/* Look-ups in a set of voters. */
#include "quorum/voters.h"

#include <string.h>

bool rw_raft_key_names(struct rw_raft_key wanted, struct rw_raft_key node)
{
    return wanted.id == node.id &&
           (rw_uuid_is_zero(wanted.directory) || rw_uuid_eq(wanted.directory, node.directory));
}

bool rw_raft_address_eq(const struct rw_raft_address *a, const struct rw_raft_address *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0;
}

const struct rw_raft_voter *rw_raft_voter_of(const struct rw_raft_voters *v, int32_t id)
{
    for (size_t i = 0; i < v->n; i++)
        if (v->items[i].key.id == id)
            return &v->items[i];
    return NULL;
}

bool rw_raft_voters_have(const struct rw_raft_voters *v, struct rw_raft_key node)
{
    const struct rw_raft_voter *voter = rw_raft_voter_of(v, node.id);
    return voter && rw_raft_key_names(voter->key, node);
}
