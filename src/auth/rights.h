/* May this user do that? The one decision behind every door, as Kafka's StandardAuthorizer makes
 * it, except on reserved topics, and that the ACLs of the user's groups count too. */
#pragma once

#include "auth/acls.h"
#include "auth/principal.h"

/* A topic on which only an ACL that has its whole name allows something. */
struct rw_reserved_topic {
    const char *name;                /* NULL ends a list */
    enum rw_acl_operation operation; /* RW_OP_ALL, or the only one that is reserved */
};

struct rw_rules {
    const struct rw_acls *acls; /* NULL: not loaded yet, so only super users may anything */
    const char *super_users;    /* "User:a;Group:b"; may be NULL */
    bool is_open_without_acl;   /* allow.everyone.if.no.acl.found */
    const struct rw_reserved_topic *reserved; /* may be NULL */
};

enum rw_reason {
    RW_REASON_SUPER_USER,
    RW_REASON_ACL,       /* the verdict names it */
    RW_REASON_NO_ACL,    /* none of anybody applies to the resource */
    RW_REASON_NOT_GIVEN, /* some do, but none gives this to this user at this address */
    RW_REASON_RESERVED,  /* it would be allowed, if the topic were an ordinary one */
    RW_REASON_NOT_LOADED
};

struct rw_verdict {
    bool is_allowed;
    enum rw_reason reason;
    const struct rw_acl *acl; /* in the set; NULL unless the reason is an ACL */
};

bool rw_rules_reserve(const struct rw_rules *rules, enum rw_acl_operation operation,
                      enum rw_acl_resource resource, struct rw_str name);

/* A super user may; else any ACL that denies refuses; else any that allows allows. Time grows with
 * the number of different lengths of prefixes, and with the logarithm of a resource's ACLs. */
struct rw_verdict rw_rights_decide(const struct rw_rules *rules, const struct rw_principal *who,
                                   enum rw_acl_operation operation, enum rw_acl_resource resource,
                                   struct rw_str name);

/* Whether there is any name for which it is allowed. Looks at every resource's ACLs. */
bool rw_rights_on_any(const struct rw_rules *rules, const struct rw_principal *who,
                      enum rw_acl_operation operation, enum rw_acl_resource resource);

/* Why, in a few words without a full stop. */
void rw_verdict_print(const struct rw_verdict *verdict, struct rw_buf *out);
