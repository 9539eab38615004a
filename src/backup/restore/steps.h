/* What the files of this room share. A topic is given by its index in the saved cluster. */
#pragma once

#include "backup/restore/restore.h"
#include "mask/masker.h"

static inline struct rw_cluster *rw_restore_cluster(const struct rw_restore *r)
{
    return r->caller->admin->cluster;
}

static inline struct rw_client_err *rw_restore_err(const struct rw_restore *r)
{
    return r->caller->admin->err;
}

/* Zeroed. */
static inline void *rw_restore_array(struct rw_restore *r, size_t n, size_t size)
{
    return rw_arena_array(&r->arena, n + 1, size);
}

/* ---- the sources ---- */

/* saved_positions.c: from the coordinators' logs of a generation. */
RW_MUST int rw_restore_load_positions(struct rw_restore *r);
/* schemas.c: those of a generation's wanted topics. It also takes their topic off the list. */
RW_MUST int rw_restore_load_schemas(struct rw_restore *r);
/* from_bucket.c: makes r->newer for a generation that has a plan. */
RW_MUST int rw_restore_load_newer(struct rw_restore *r);

/* ---- the running cluster: survey.c ---- */

/* By the client's last metadata. NULL: it does not exist. */
struct rw_topic *rw_restore_find_topic(const struct rw_restore *r, const char *name);
/* The same with its settings, but without offsets. Its name is set only if it exists. */
RW_MUST int rw_restore_describe_topic(struct rw_restore *r, const char *name,
                                      struct rw_present_topic *into);
RW_MUST int rw_restore_survey_brokers(struct rw_restore *r);
RW_MUST int rw_restore_survey_topics(struct rw_restore *r);
/* The same for a restore of one topic under this name, without listing the others again. */
RW_MUST int rw_restore_survey_copy(struct rw_restore *r, const char *name);
/* The topic then counts as absent, with the settings that it had before a restore closed it. */
void rw_restore_mark_replaced(const struct rw_saved_topic *was, struct rw_present_topic *is);
/* Once more, of the topics that the plan continues. */
RW_MUST int rw_restore_survey_settings(struct rw_restore *r);
/* Of its first n partitions. */
RW_MUST int rw_restore_list_offsets(struct rw_restore *r, struct rw_topic *there, int32_t n,
                                    int64_t *starts, int64_t *ends);
/* The rest needs the topics. */
RW_MUST int rw_restore_survey_defaults(struct rw_restore *r);
RW_MUST int rw_restore_survey_access(struct rw_restore *r);
RW_MUST int rw_restore_survey_users(struct rw_restore *r, struct rw_saved_access *into);
void rw_restore_list_users(struct rw_restore *r, const struct rw_meta_records *list,
                           struct rw_saved_access *into);

/* compare.c: the records of a partition from `start` to below `end`, or only the last saved one. */
struct rw_compared_range {
    size_t topic;
    struct rw_topic *there;
    int32_t partition;
    int64_t start, end;
    bool is_whole;
};

RW_MUST int rw_restore_compare(struct rw_restore *r, struct rw_compared_range range,
                               enum rw_match *ret_match);

/* masks.c: what the brokers will do to a topic's records. Zero-initialise, and do not move it. */
struct rw_restore_masking {
    struct rw_masks *masks; /* NULL: nothing */
    struct rw_masker masker;
    struct rw_subjects schemas;
};

RW_MUST int rw_restore_masking_open(struct rw_restore *r, const char *topic,
                                    struct rw_restore_masking *m);
/* For another thread. Close it before the original. */
void rw_restore_masking_share(const struct rw_restore_masking *of, struct rw_restore_masking *m);
/* As in the broker, each batch has its own credit of time. */
void rw_restore_masking_next_batch(struct rw_restore_masking *m);
void rw_restore_masking_close(struct rw_restore_masking *m);
RW_MUST int rw_restore_warn_of_masks(struct rw_restore *r);

/* ---- the actions ---- */

/* actions.c: those of the plan from `first` to below `end`. */
RW_MUST int rw_restore_act(struct rw_restore *r, size_t first, size_t end);
/* One that creates a topic or changes settings. */
RW_MUST int rw_restore_configure(struct rw_restore *r, const struct rw_action *action,
                                 struct rw_arena *arena);
/* Sets RW_RESTORE_TIME_KEY to now. RW_E_UNSUPPORTED: a node of 0.6.0 rejects that setting. */
RW_MUST int rw_restore_restart_retention(struct rw_admin *a, const char *topic,
                                         struct rw_arena *arena);
/* Until all brokers know that it is open. */
void rw_restore_await_opening(struct rw_admin *a, const char *topic, struct rw_arena *arena);
/* schemas.c: a dry run refuses conflicts, and tells what would be added. */
RW_MUST int rw_restore_add_schemas(struct rw_restore *r, bool is_dry);
/* copying.c: when it returns, it is known whether the topic is overtaken. The copiers may still be
 * at it, and have to be awaited before any other action. A `code` stops them, and is returned. */
RW_MUST int rw_restore_copy_records(struct rw_restore *r, size_t topic);
RW_MUST int rw_restore_await_records(struct rw_restore *r, int code);
/* replace.c: an RW_DO_CREATE of a restore that replaces namesakes. */
RW_MUST int rw_restore_create_in_place(struct rw_restore *r, const struct rw_action *creation);
/* Before the confirmation: checks permissions, and warns if a copy would be open to more users. */
RW_MUST int rw_restore_check_replacing(struct rw_restore *r);
/* Opens the copies of the topic's deleted namesakes. */
RW_MUST int rw_restore_release_copies(struct rw_restore *r, const char *topic);
/* Of the namesake with this id: 1, 0 or a result code. */
RW_MUST int rw_restore_has_copy_of(struct rw_restore *r, const char *topic, struct rw_uuid id);
/* preserve.c */
RW_MUST int rw_restore_preserve_records(struct rw_admin *a, const struct rw_present_topic *from,
                                        const struct rw_present_topic *to);
/* blocking_txns.c: those that have records in the partition, if this user may describe them. */
RW_MUST int rw_restore_abort_blocking_txns(struct rw_admin *a, const struct rw_topic *t,
                                           int32_t partition);
/* take_up.c */
RW_MUST int rw_restore_take_up(struct rw_restore *r, size_t topic);
RW_MUST int rw_restore_check_holes(struct rw_restore *r);
/* take_over.c: refuses if a cluster lives that counts on the objects; makes this one their owner.
 */
RW_MUST int rw_restore_check_owners(struct rw_restore *r);
RW_MUST int rw_restore_take_over(struct rw_restore *r);
/* alert_rules.c */
RW_MUST int rw_restore_add_alert_rules(struct rw_restore *r);
/* repair.c: the survey needs the topics. Damage that stays is told as a fault. */
RW_MUST int rw_restore_survey_damage(struct rw_restore *r);
RW_MUST int rw_restore_repair(struct rw_restore *r, const struct rw_damaged_replica *d);
