/*
 * The one table of rights: what each of Kafka's requests needs. rights.h finds the names in a
 * request; a method of gRPC or a route of HTTP names the row of the request that does the same.
 */
#pragma once

#include "broker/authorization/access.h"
#include "wire/messages.h"

/* The operation on each resource of a kind that a request names. 0: none. */
struct rw_needs {
    enum rw_acl_operation topic, group, transaction, cluster;
    enum rw_acl_operation instead; /* on the cluster: it does in the place of the others */
};

/* By API key. What only nodes ask has no row: it needs ClusterAction. */
extern const struct rw_needs rw_needs[];

/* The row must have one for this kind. */
enum rw_acl_operation rw_needed(const struct rw_needs *needs, enum rw_acl_resource resource);
bool rw_needs_are_waived(const struct rw_shard *s, const struct rw_principal *who,
                         const struct rw_needs *needs);
/* new_name may be null. */
bool rw_may_undelete_topic(struct rw_shard *s, const struct rw_principal *who, struct rw_str name,
                           struct rw_str new_name);
/* As rw_may() and rw_may_quietly(). */
bool rw_may_ask(struct rw_shard *s, const struct rw_principal *who, const struct rw_needs *needs,
                enum rw_acl_resource resource, struct rw_str name);
bool rw_may_ask_quietly(const struct rw_shard *s, const struct rw_principal *who,
                        const struct rw_needs *needs, enum rw_acl_resource resource,
                        struct rw_str name);
