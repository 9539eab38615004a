/* What the commands for ACLs share. The functions return an exit code, after telling what failed.
 */
#pragma once

#include "auth/acls.h"
#include "auth/typed.h"
#include "cli/connect.h"

/* clang-format off */
#define RW_ACL_RESOURCE_OPTIONS                                                                    \
    {"topic", 't', RW_OPT_LIST, "NAME", "a topic; 'shop.*' is a prefix, '*' is all", "topic"},     \
    {"group", 'g', RW_OPT_LIST, "NAME", "a consumer or share group; * as in --topic", "group"},    \
    {"transactional-id", 0, RW_OPT_LIST, "NAME", "a transactional id; * as in --topic", NULL},     \
    {"cluster", 0, RW_OPT_FLAG, NULL, "the cluster itself", NULL}
/* clang-format on */

/* The resources that the options name, as ACLs with nothing else set; in the arena. With
 * `has_patterns`, a '*' at the end of a name makes it a prefix. */
int rw_cli_acl_resources(struct rw_cli *cli, struct rw_arena *arena, bool has_patterns,
                         struct rw_acl **ret_resources, int *ret_n);
/* A usage error unless somebody can have this principal. */
int rw_cli_acl_check_principal(struct rw_cli *cli, struct rw_str principal);
/* The operation of that name; else a usage error. */
int rw_cli_acl_operation(struct rw_cli *cli, const char *name, int8_t *ret_operation);
/* The operations of that name that the resource has, as bits. "producer" and "consumer" are what
 * kafka-acls gives by these names. False: the name is unknown. */
bool rw_cli_acl_operations(const char *name, int8_t resource, uint32_t *ret_bits);
#define RW_UNKNOWN_OPERATION                                                                       \
    "unknown operation '%s': the operations are read, write, create, delete, alter, "              \
    "describe, describe-configs, alter-configs, cluster-action, idempotent-write and all"

/* Adds the cluster's ACLs that pass the filter to `set`. */
int rw_cli_acls_fetch(struct rw_cli_client *client, struct rw_arena *arena,
                      const struct rw_acl *filter, struct rw_acls *set);
/* The same, but it prints nothing and returns a result code. */
RW_MUST int rw_cli_acls_ask(struct rw_admin *admin, struct rw_arena *arena,
                            const struct rw_acl *filter, struct rw_acls *set);
/* Says on stderr why an ACL is unlikely to do what was meant, if so. */
void rw_cli_acl_warn(struct rw_cli *cli, const struct rw_acl *acl);
