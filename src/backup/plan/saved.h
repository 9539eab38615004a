/* A cluster as a source has kept it, in one form for all sources. It has only the topics that are
 * wanted. */
#pragma once

#include "auth/acl.h"
#include "wire/messages.h"

enum rw_setting_origin {
    RW_SETTING_IS_OWN,
    RW_SETTING_IS_TOLD, /* inherited from what somebody has set for the brokers */
    RW_SETTING_IS_BUILT_IN
};

struct rw_known_setting {
    struct rw_str key, value;
    enum rw_setting_origin origin;
};

struct rw_known_settings {
    struct rw_known_setting *at;
    size_t n;
};

/* NULL: it is not among them. */
const struct rw_known_setting *rw_known_find(struct rw_known_settings all, struct rw_str key);
/* Null: it is inherited, or not among them. */
struct rw_str rw_known_own(struct rw_known_settings all, const char *key);
/* As rw_is_being_restored() and rw_is_mirrored(). */
bool rw_known_are_restoring(struct rw_known_settings all);
bool rw_known_are_mirroring(struct rw_known_settings all);
/* The RW_CLOSING_KEY of such a topic once it is opened. Null: inherited. */
struct rw_str rw_known_pending(struct rw_known_settings all);
/* That of the source of its last restore. Null: it has had none. */
struct rw_str rw_known_moment(struct rw_known_settings all);
/* RW_MIRROR_CURRENT_KEY; 0: it has none. */
int64_t rw_known_current_ms(struct rw_known_settings all);

struct rw_backup_log;

struct rw_saved_partition {
    int64_t start, end;
    /* Where records are copied. */
    int64_t first_held;              /* the source has left the records below it to cold storage */
    int64_t floor;                   /* no new record gets an offset below it */
    const struct rw_backup_log *log; /* where a generation has them; NULL: there never was one */
};

struct rw_saved_topic {
    const char *name;
    struct rw_uuid id;
    int32_t replicas; /* -1: not known */
    int32_t n_partitions;
    struct rw_saved_partition *partitions;
    struct rw_known_settings settings;      /* its own */
    const struct rw_saved_topic *successor; /* has its name in a later source; NULL: none */
    /* A source whose records are copied behind those that are taken up, and the topic's id there.
     * NULL: none. */
    const struct rw_saved_cluster *completed_from;
    struct rw_uuid completed_id;
};

/* Since a mirror has last stored it. The first is also for one of which that is not known. */
enum rw_position_trend { RW_POSITION_ADVANCES, RW_POSITION_STANDS, RW_POSITION_WENT_BACK };

/* Where a group or queue stood in a partition. */
struct rw_saved_position {
    const char *group;
    bool is_queue;
    size_t topic; /* its index */
    int32_t partition;
    int64_t offset;
    const char *metadata;
    enum rw_position_trend trend;
};

struct rw_saved_quota {
    struct rw_pair *whose;
    int32_t n_whose;
    struct rw_str key;
    double value;
};

/* All brokers, or one group. */
struct rw_saved_resource {
    int8_t type;
    struct rw_str name;
    struct rw_known_settings settings;
};

/* What a cluster has besides topics. */
struct rw_saved_access {
    struct rw_acl *acls;
    struct rw_saved_quota *quotas;
    struct rw_user_scram_credential_record *users; /* one for each name and mechanism, by name */
    struct rw_saved_resource *resources;
    size_t n_acls, n_quotas, n_users, n_resources;
};

enum rw_saved_records {
    RW_RECORDS_ARE_COPIED,   /* the restore reads them, and writes them into the cluster */
    RW_RECORDS_ARE_TAKEN_UP, /* the leaders find them in the bucket */
    RW_RECORDS_ARE_MIRRORED  /* the source lives, and they are copied beside the plan's actions */
};

struct rw_saved_cluster {
    enum rw_saved_records records;
    const char *moment; /* of copied records: tells this state of the source from its others */
    int64_t time_ms;
    struct rw_saved_topic *topics;       /* sorted by name */
    struct rw_saved_position *positions; /* those of a group follow each other, and so by topic */
    size_t n_topics, n_positions;
    struct rw_known_settings defaults; /* that its topics inherited */
    struct rw_saved_access access;
    bool has_alert_rules;
    const char *brokers; /* of a source that lives, whose `moment` names the cluster */
};

/* NULL: there is none. */
const struct rw_saved_topic *rw_saved_topic(const struct rw_saved_cluster *s, const char *name);
/* Its own or inherited value. Null: not known. */
struct rw_str rw_saved_setting(const struct rw_saved_cluster *s, const struct rw_saved_topic *t,
                               const char *key);
/* Its cleanup.policy has that word. */
bool rw_saved_has_policy(const struct rw_saved_cluster *s, const struct rw_saved_topic *t,
                         const char *word);
bool rw_saved_lacks_cold(const struct rw_saved_topic *t);
/* NULL: there is none. mechanism 0: any. */
const struct rw_user_scram_credential_record *rw_saved_user(const struct rw_saved_access *a,
                                                            struct rw_str name, int8_t mechanism);
/* False if either is NULL. */
bool rw_saved_keys_are_same(const struct rw_user_scram_credential_record *a,
                            const struct rw_user_scram_credential_record *b);
/* Its contents come back as positions. */
bool rw_restore_is_of_coordinators(const char *topic);
