/*
 * KIP-848 groups ("consumer" groups): the broker assigns, and each member moves on its own.
 *
 * The group epoch grows when members, subscriptions or subscribed topics change. The target is the
 * assignment computed for an epoch. A member reaches that epoch once it has given up what is not in
 * its target, and gets a partition only when no other member holds it. All but deadlines is stored.
 */
#pragma once

#include "group/assignor.h"
#include "group/claims.h"
#include "meta/group_configs.h"

enum { RW_EPOCH_JOIN = 0, RW_EPOCH_LEAVE = -1, RW_EPOCH_PAUSE = -2 };

enum rw_member_state {
    RW_MEMBER_STABLE,
    RW_MEMBER_UNREVOKED, /* it must give partitions up */
    RW_MEMBER_UNRELEASED /* it waits for partitions that others hold */
};

struct rw_assignment {
    int32_t epoch, previous_epoch;
    enum rw_member_state state;
    struct rw_claims assigned, revoking;
};

/* What a member has said about itself. */
typedef struct rw_consumer_group_member_metadata_value rw_profile;

struct rw_member {
    struct rw_str id;
    struct rw_consumer_group *group;
    unsigned records; /* bits by enum rw_group_record; with none left it is freed */
    rw_profile profile;
    struct rw_slice profile_record;
    struct rw_arena profile_memory;
    struct rw_claims target;
    struct rw_assignment current;
    struct rw_deadline session, rebalance;
    struct rw_principal *viewer; /* whose rights its pattern has; not stored. NULL: not known */
};

struct rw_consumer_group {
    struct rw_group *group;
    unsigned records; /* as a member's */
    int32_t epoch, target_epoch;
    int64_t topics_hash;
    int64_t changed_ms; /* when the epoch last grew */
    struct rw_map members;
    struct rw_map held;        /* struct rw_claim of all members, assigned or being revoked */
    uint64_t metadata_version; /* for which topics_hash was last checked */
    uint64_t security_changes; /* likewise */
    int64_t next_target_ms;    /* a large group gets no new target before */
};

static inline bool rw_member_is_classic(const struct rw_member *member)
{
    return member->profile.classic_member_metadata != NULL;
}

/* ---- consumer_records.c ---- */

RW_MUST int rw_consumer_apply(struct rw_machine *m, struct rw_group *g, int type,
                              const struct rw_machine_record *r);
void rw_consumer_group_free(struct rw_machine *m, struct rw_group *g);
bool rw_consumer_is_held(const struct rw_machine *m, const struct rw_consumer_group *c,
                         const struct rw_claim *claim);
void rw_consumer_write_epoch(struct rw_machine *m, const struct rw_group *g, int32_t epoch,
                             int64_t topics_hash);
void rw_consumer_write_target_epoch(struct rw_machine *m, const struct rw_group *g, int32_t epoch);
/* Creates the member or updates it, if anything differs. NULL: the machine has failed. */
struct rw_member *rw_member_write_profile(struct rw_machine *m, const struct rw_group *g,
                                          struct rw_str id, const rw_profile *profile);
void rw_member_write_target(struct rw_machine *m, const struct rw_member *member,
                            struct rw_claims target);
void rw_member_write_assignment(struct rw_machine *m, const struct rw_member *member,
                                const struct rw_assignment *next);
/* Tombstones, which free the member or g->consumer (which may be NULL). */
void rw_member_erase(struct rw_machine *m, struct rw_member *member);
void rw_consumer_erase(struct rw_machine *m, struct rw_group *g);

/* ---- consumer_target.c ---- */

/* Who subscribes to which existing topic, in scratch memory. */
struct rw_subscriptions {
    void *const *members; /* struct rw_member: static ones by instance id, then the others by id */
    struct rw_assignor_topic **topics;
    size_t n_topics;
};

bool rw_subscriptions_resolve(struct rw_machine *m, const struct rw_consumer_group *c,
                              struct rw_subscriptions *ret);
/* Changes when the subscribed topics or their partition counts do. */
int64_t rw_subscriptions_hash(const struct rw_subscriptions *s);
/* The one that most members ask for. */
enum rw_assignor rw_consumer_assignor(const struct rw_machine *m,
                                      const struct rw_consumer_group *c);
/* Raises the epoch for a change of members. */
void rw_consumer_raise_epoch(struct rw_machine *m, struct rw_consumer_group *c);
/* Raises it if subscribed topics have changed, and brings the target up to it. In a large group
 * that may be put off for a moment, so that members who come together are assigned together. */
void rw_consumer_update_target(struct rw_machine *m, struct rw_consumer_group *c);

/* ---- consumer_members.c ---- */

struct rw_member *rw_consumer_find_static(const struct rw_consumer_group *c,
                                          struct rw_str instance);
/* A Kafka error unless these ids name a member. */
int16_t rw_consumer_identify(const struct rw_machine *m, const struct rw_consumer_group *c,
                             struct rw_str id, struct rw_str instance,
                             struct rw_member **ret_member);
/* Adds or updates member `id`; from `old` (NULL: none) it takes over. NULL: the machine failed. */
struct rw_member *rw_consumer_admit(struct rw_machine *m, struct rw_group *g, struct rw_member *old,
                                    struct rw_str id, const rw_profile *profile);
/* One step towards the target. owned NULL: not told. True: its assigned partitions have changed. */
bool rw_member_reconcile(struct rw_machine *m, struct rw_member *member,
                         const struct rw_claims *owned);
/* Takes the member out. The group may be a classic one afterwards. */
void rw_member_remove(struct rw_machine *m, struct rw_member *member, const char *reason);
void rw_member_renew_session(struct rw_machine *m, struct rw_member *member);
/* It is removed unless member->rebalance is stopped within its rebalance timeout. */
void rw_member_expect_progress(struct rw_machine *m, struct rw_member *member);
/* Starts the deadlines of all members. */
void rw_consumer_resume(struct rw_machine *m, const struct rw_consumer_group *c);
bool rw_consumer_is_stable(const struct rw_consumer_group *c);

/* ---- mixed.c: classic members of a KIP-848 group; these return a Kafka error ---- */

int16_t rw_mixed_join(struct rw_machine *m, struct rw_consumer_group *c, struct rw_ask *a);
int16_t rw_mixed_sync(struct rw_machine *m, struct rw_consumer_group *c, struct rw_ask *a);
int16_t rw_mixed_heartbeat(struct rw_machine *m, struct rw_consumer_group *c,
                           const struct rw_heartbeat_request *in);
int16_t rw_mixed_leave(struct rw_machine *m, struct rw_consumer_group *c,
                       const struct rw_leave_group_request_member *in);

/* ---- migration.c ---- */

struct rw_classic_member;

/* A classic consumer's subscription. False: the bytes are something else. */
bool rw_subscription_read(struct rw_machine *m, struct rw_slice bytes,
                          struct rw_consumer_protocol_subscription *ret);
/* A classic member's profile, and the partitions that it says it owns. False as above. */
bool rw_profile_of_classic(struct rw_machine *m, const struct rw_classic_member *from,
                           rw_profile *ret_profile, struct rw_claims *ret_owned);
/* The member's assigned partitions as the classic protocol sends them. */
struct rw_slice rw_member_classic_assignment(struct rw_machine *m, const struct rw_member *member);
/* Converts a classic group. NULL, or why that is not possible. */
const char *rw_group_upgrade(struct rw_machine *m, struct rw_group *g);
/* Converts a group back if only classic members are left. */
bool rw_group_try_downgrade(struct rw_machine *m, struct rw_group *g, bool rebalance);

/* ---- pattern.c: regular expressions in RE2's syntax, for whole topic names ---- */

/* NULL, or what is wrong with it, in scratch memory. */
const char *rw_pattern_problem(struct rw_machine *m, struct rw_str pattern);
/* At each heartbeat, before the target is updated. */
void rw_pattern_note_viewer(struct rw_machine *m, struct rw_member *member,
                            const struct rw_principal *who);
/* Whether the member's pattern may bring it this topic. */
bool rw_pattern_shows(const struct rw_machine *m, const struct rw_member *member,
                      struct rw_str topic);
/* False only if it is sure that the pattern does not match. */
bool rw_pattern_may_match(struct rw_machine *m, struct rw_str pattern, const char *name);
/* Returns the number of matching topics. Internal ones never match. */
int32_t rw_pattern_topics(struct rw_machine *m, const struct rw_group *g, struct rw_str pattern,
                          struct rw_str **ret_names);
