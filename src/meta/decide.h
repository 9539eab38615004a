/*
 * Changes of the metadata, decided: a request and the image go in, records and the answer come out.
 * Nothing is changed here; the records take effect when they were committed and applied
 * (rw_meta_apply()), and the answer may leave only then. With validate_only no records come out.
 *
 * `out` is an initialised response; what goes into it lies in list->arena or in `in`. Errors of
 * single topics are in the answer; the returned code is RW_OK or RW_E_NOMEM (then records and
 * answer are to be thrown away). Records of a topic with an error are not in the list.
 */
#pragma once

#include "meta/image.h"
#include "meta/records.h"
#include "wire/messages.h"

struct rw_reports;
struct rw_sessions;

/* Which keys are meant. */
enum rw_meta_setting { RW_META_TOPIC_SETTING, RW_META_BROKER_SETTING, RW_META_GROUP_SETTING };

/* What the broker's configuration says, and what a pure function can not have by itself. */
struct rw_meta_policy {
    int32_t default_partitions;
    int16_t default_replication;
    int32_t request_partitions_max; /* that one request may create */
    size_t partitions_max;          /* in the cluster */
    bool delete_enabled, has_authorizer;
    bool unclean_by_default;    /* unclean.leader.election.enable */
    int32_t node_id;            /* the controller's */
    int32_t in_sync_min;        /* min.insync.replicas of brokers that have not told theirs */
    int64_t retention_ms;       /* of a topic without a setting of its own */
    const char *cleanup_policy; /* the same */
    struct rw_reports *reports; /* the one thing that a decision changes (reports.h) */
    const struct rw_sessions *sessions; /* for who is avoided (links.h); may be NULL */
    int32_t n_voters;
    const int32_t *voters;
    bool has_only_log; /* there is no other voter */
    bool is_broker;    /* its process is a broker too */
    bool is_a_guess;   /* of a broker, at what a controller elsewhere will say */
    const char *cluster_id;
    int64_t session_us;         /* broker.session.timeout.ms */
    bool grants_short_sessions; /* that is not set: a broker may ask for less */
    int64_t wall_ms;            /* of this decision */
    void *arg;
    struct rw_uuid (*new_id)(void *arg);
    /* For how long the topic stays in the trash (trash.h). RW_E_NOMEM. NULL: no topic does. */
    int (*deletion_delay_ms)(void *arg, const struct rw_meta_topic *t, int64_t *ret_ms);
    /* Canonical form of a setting, in the arena; RW_E_INVAL with words, RW_E_NOMEM. Of a broker's
     * those that may change while it runs. */
    int (*check_value)(void *arg, enum rw_meta_setting kind, struct rw_str name,
                       struct rw_str value, struct rw_arena *arena, struct rw_str *ret_value,
                       struct rw_str *ret_why);
    /* Rules between the settings of one topic or broker. */
    int (*check_all)(void *arg, enum rw_meta_setting kind, const struct rw_pair *own, size_t n_own,
                     struct rw_arena *arena, struct rw_str *ret_why);
    /* True when AlterConfigs keeps the setting although the request omits it. */
    bool (*is_hidden)(int8_t resource_type, struct rw_str name);
    /* True when the setting is a list (append and subtract are allowed); *ret_value: what it is
     * without an own value. */
    bool (*is_list)(void *arg, enum rw_meta_setting kind, struct rw_str name,
                    struct rw_str *ret_value);
};

#define RW_TOPIC_NAME_MAX 249
#define RW_REPLICAS_MAX   32 /* of a partition, also while it is reassigned */

/* NULL when the name is legal, else words that say why not. */
const char *rw_topic_name_problem(struct rw_str name);
/* One that only brokers write. */
bool rw_topic_is_internal(struct rw_str name);

RW_MUST int rw_decide_create_topics(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                    const struct rw_create_topics_request *in,
                                    struct rw_create_topics_response *out,
                                    struct rw_meta_records *list);
/* names: version < 6 of the request. */
RW_MUST int rw_decide_delete_topics(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                    const struct rw_delete_topics_request *in,
                                    struct rw_delete_topics_response *out,
                                    struct rw_meta_records *list);
RW_MUST int rw_decide_create_partitions(const struct rw_meta *meta,
                                        const struct rw_meta_policy *policy,
                                        const struct rw_create_partitions_request *in,
                                        struct rw_create_partitions_response *out,
                                        struct rw_meta_records *list);
/* Topics, groups, brokers (by id) and all brokers (""); others are answered INVALID_REQUEST. */
RW_MUST int rw_decide_alter_configs(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                    const struct rw_alter_configs_request *in,
                                    struct rw_alter_configs_response *out,
                                    struct rw_meta_records *list);
RW_MUST int rw_decide_incremental_alter_configs(
    const struct rw_meta *meta, const struct rw_meta_policy *policy,
    const struct rw_incremental_alter_configs_request *in,
    struct rw_incremental_alter_configs_response *out, struct rw_meta_records *list);
/* An answer with every resource of the request and no error, as the two above begin theirs; for
 * whoever can not even ask them. RW_E_NOMEM. */
RW_MUST int rw_alter_configs_begin(const struct rw_alter_configs_request *in,
                                   struct rw_arena *arena, struct rw_alter_configs_response *out);
RW_MUST int rw_incremental_alter_configs_begin(
    const struct rw_incremental_alter_configs_request *in, struct rw_arena *arena,
    struct rw_incremental_alter_configs_response *out);

/* ---- leaders and replicas ---- */

RW_MUST int rw_decide_alter_partition(const struct rw_meta *meta,
                                      const struct rw_meta_policy *policy,
                                      const struct rw_alter_partition_request *in,
                                      struct rw_alter_partition_response *out,
                                      struct rw_meta_records *list);
RW_MUST int rw_decide_assign_directories(const struct rw_meta *meta,
                                         const struct rw_meta_policy *policy,
                                         const struct rw_assign_replicas_to_dirs_request *in,
                                         struct rw_assign_replicas_to_dirs_response *out,
                                         struct rw_meta_records *list);
RW_MUST int rw_decide_elect_leaders(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                    const struct rw_elect_leaders_request *in,
                                    struct rw_elect_leaders_response *out,
                                    struct rw_meta_records *list);
RW_MUST int rw_decide_reassign(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                               const struct rw_alter_partition_reassignments_request *in,
                               struct rw_alter_partition_reassignments_response *out,
                               struct rw_meta_records *list);
RW_MUST int rw_decide_list_reassignments(const struct rw_meta *meta,
                                         const struct rw_meta_policy *policy,
                                         const struct rw_list_partition_reassignments_request *in,
                                         struct rw_list_partition_reassignments_response *out,
                                         struct rw_meta_records *list);
/* What nobody asks for: leaders for partitions without one, where a setting allows that now, others
 * in place of those that are avoided (links.h) or in maintenance, and with `preferred` the first
 * replica in place of another leader. At most `limit` records. */
RW_MUST int rw_decide_elections(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                bool preferred, size_t limit, struct rw_meta_records *list);
/* A broker whose maintenance has ended leads again where it is first and in sync. */
RW_MUST int rw_decide_return(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                             int32_t id, struct rw_meta_records *list);

/* ---- the rest; brokers are in brokers.h ---- */

/* Each id is given once, for ever. */
RW_MUST int rw_decide_allocate_producer_ids(const struct rw_meta *meta,
                                            const struct rw_meta_policy *policy,
                                            const struct rw_allocate_producer_ids_request *in,
                                            struct rw_allocate_producer_ids_response *out,
                                            struct rw_meta_records *list);
RW_MUST int rw_decide_update_features(const struct rw_meta *meta,
                                      const struct rw_meta_policy *policy,
                                      const struct rw_update_features_request *in,
                                      struct rw_update_features_response *out,
                                      struct rw_meta_records *list);
