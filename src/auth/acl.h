/* One access control entry, as Kafka has it (KIP-11, KIP-290). The numbers are those of the wire.
 */
#pragma once

#include "base/buf.h"
#include "base/text.h"

/* In each of the four lists; only filters have it. */
#define RW_ACL_ANY 1

enum rw_acl_resource {
    RW_ON_TOPIC = 2,
    RW_ON_GROUP,
    RW_ON_CLUSTER,
    RW_ON_TRANSACTIONAL_ID,
    RW_ON_DELEGATION_TOKEN,
    RW_ON_USER
};

enum rw_acl_operation {
    RW_OP_ALL = 2,
    RW_OP_READ,
    RW_OP_WRITE,
    RW_OP_CREATE,
    RW_OP_DELETE,
    RW_OP_ALTER,
    RW_OP_DESCRIBE,
    RW_OP_CLUSTER_ACTION,
    RW_OP_DESCRIBE_CONFIGS,
    RW_OP_ALTER_CONFIGS,
    RW_OP_IDEMPOTENT_WRITE,
    RW_OP_CREATE_TOKENS,
    RW_OP_DESCRIBE_TOKENS,
    RW_OP_TWO_PHASE_COMMIT
};

enum rw_acl_pattern {
    RW_ACL_MATCH = 2, /* in filters: all that apply to the name */
    RW_ACL_LITERAL,
    RW_ACL_PREFIXED
};

enum rw_acl_permission { RW_ACL_DENY = 2, RW_ACL_ALLOW };

#define RW_CLUSTER_NAME RW_STR_LIT("kafka-cluster")

/* As a filter, a null string stands for any. */
struct rw_acl {
    int8_t resource, pattern, operation, permission;
    struct rw_str name;      /* of the resource, or its beginning; the literal "*" is every one */
    struct rw_str principal; /* "User:ann", "User:*", "Group:devs" */
    struct rw_str host;      /* an address, a network as "10.0.0.0/8", or "*" */
};

#define RW_ACL_FILTER_ALL                                                                          \
    ((struct rw_acl){RW_ACL_ANY, RW_ACL_ANY, RW_ACL_ANY, RW_ACL_ANY, RW_STR_NULL, RW_STR_NULL,     \
                     RW_STR_NULL})

/* NULL when it may be stored, else words that say why not. */
const char *rw_acl_problem(const struct rw_acl *acl);
const char *rw_acl_filter_problem(const struct rw_acl *filter);
bool rw_acl_passes(const struct rw_acl *acl, const struct rw_acl *filter);
/* By resource, then by principal and the rest. */
int rw_acl_compare(const struct rw_acl *a, const struct rw_acl *b);

/* The addresses that a host stands for. */
struct rw_acl_hosts {
    uint8_t first[16], last[16];
};
/* False: the text is a name, which no peer has; *ret_hosts is an empty range then. */
bool rw_acl_hosts(struct rw_str host, struct rw_acl_hosts *ret_hosts);

/* The operations that mean something for a kind of resource, as bits by their numbers. */
uint32_t rw_acl_operations_of(enum rw_acl_resource resource);

/* "describe-configs", "transactional-id"; "unknown" for what is none. */
const char *rw_acl_operation_name(int operation);
const char *rw_acl_resource_name(int resource);
/* In any letter case, with '-', '_' or nothing between the words. 0: there is none. */
int rw_acl_operation_named(const char *name);
/* "allow User:ann read on topics that begin with shop from 10.0.0.1" */
void rw_acl_print(const struct rw_acl *acl, struct rw_buf *out);
