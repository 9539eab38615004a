/* ACLs, SCRAM users and quotas in the image, and their changes. decide.h says how to decide. */
#pragma once

#include "meta/decide.h"

/* The numbers of the wire. */
enum { RW_META_SCRAM_SHA_256 = 1, RW_META_SCRAM_SHA_512 = 2 };

enum { RW_META_ITERATIONS_MIN = 4096, RW_META_ITERATIONS_MAX = 16384 };

/* A user's password for one mechanism (RFC 5802). Its bytes follow the struct. */
struct rw_meta_scram {
    struct rw_str user;
    int8_t mechanism;
    int32_t iterations;
    struct rw_slice salt, stored_key, server_key;
};

/* NULL: there is none. Valid until the image changes. */
const struct rw_meta_scram *rw_meta_scram(const struct rw_meta *meta, struct rw_str user,
                                          int8_t mechanism);
/* All meta->scrams.n of them, by user and mechanism, in the arena. NULL: no memory. */
const struct rw_meta_scram **rw_meta_scrams(const struct rw_meta *meta, struct rw_arena *arena);

/* Gives an empty image the ACLs, users and quotas of another. RW_E_NOMEM. */
RW_MUST int rw_meta_copy_security(struct rw_meta *to, const struct rw_meta *from);

/* ---- for the other files of meta/ ---- */

void rw_meta_security_deinit(struct rw_meta *meta);
/* Whether a quota's key and entity are known ones. */
bool rw_meta_knows_quota(const struct rw_client_quota_record *r);
/* The part of rw_meta_apply() and of rw_meta_snapshot(). RW_E_NOMEM. */
RW_MUST int rw_meta_apply_security(struct rw_meta *meta, int16_t type, const void *m);
RW_MUST int rw_meta_snapshot_security(const struct rw_meta *meta, struct rw_meta_records *list);
/* Records; strings are not copied. A quota's value 0 takes it away. RW_E_NOMEM. */
RW_MUST int rw_meta_add_acl(struct rw_meta_records *list, struct rw_uuid id,
                            const struct rw_acl *acl);
RW_MUST int rw_meta_add_scram(struct rw_meta_records *list, const struct rw_meta_scram *scram);
/* Makes the keys from a salted password, which is as long as the mechanism's hash. */
RW_MUST int rw_meta_add_password(struct rw_meta_records *list, struct rw_str user, int8_t mechanism,
                                 int32_t iterations, struct rw_slice salt, struct rw_slice salted);
RW_MUST int rw_meta_add_quota(struct rw_meta_records *list, const struct rw_quota_entity *entity,
                              enum rw_quota_key key, double value);
