/* Requests for ACLs, SCRAM users and quotas, under the rules of decide.h. Those that describe make
 * no records, and copy all that they tell out of the image, into the arena. */
#pragma once

#include "meta/security.h"

#define RW_NO_AUTHORIZER "No Authorizer is configured: set authorizer.class.name on all nodes"

/* decide_acls.c */
RW_MUST int rw_decide_create_acls(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                  const struct rw_create_acls_request *in,
                                  struct rw_create_acls_response *out,
                                  struct rw_meta_records *list);
RW_MUST int rw_decide_delete_acls(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                  const struct rw_delete_acls_request *in,
                                  struct rw_delete_acls_response *out,
                                  struct rw_meta_records *list);
RW_MUST int rw_meta_describe_acls(const struct rw_meta *meta,
                                  const struct rw_describe_acls_request *in,
                                  struct rw_describe_acls_response *out, struct rw_arena *arena);

/* decide_users.c */
RW_MUST int rw_decide_alter_users(const struct rw_meta *meta,
                                  const struct rw_alter_user_scram_credentials_request *in,
                                  struct rw_alter_user_scram_credentials_response *out,
                                  struct rw_meta_records *list);
RW_MUST int rw_meta_describe_users(const struct rw_meta *meta,
                                   const struct rw_describe_user_scram_credentials_request *in,
                                   struct rw_describe_user_scram_credentials_response *out,
                                   struct rw_arena *arena);

/* first_users.c. The records for rollway.initial.users (`text` may be NULL), if the image has no
 * user. `random` makes the salts. Takes milliseconds for each password. RW_E_INVAL with words that
 * show no secret, RW_E_NOMEM. */
RW_MUST int rw_decide_first_users(const struct rw_meta *meta, const char *text,
                                  struct rw_uuid random, struct rw_meta_records *list,
                                  struct rw_err *ret_err);

/* decide_quotas.c */
RW_MUST int rw_decide_alter_quotas(const struct rw_meta *meta,
                                   const struct rw_alter_client_quotas_request *in,
                                   struct rw_alter_client_quotas_response *out,
                                   struct rw_meta_records *list);
RW_MUST int rw_meta_describe_quotas(const struct rw_meta *meta,
                                    const struct rw_describe_client_quotas_request *in,
                                    struct rw_describe_client_quotas_response *out,
                                    struct rw_arena *arena);

/* A copy in the arena; null stays null. *is_whole becomes false when there is no memory. */
static inline struct rw_str rw_meta_tell(struct rw_arena *arena, struct rw_str s, bool *is_whole)
{
    const struct rw_str copy = {rw_arena_cstr(arena, s), s.n};
    *is_whole &= s.n < 0 || copy.p;
    return copy;
}
