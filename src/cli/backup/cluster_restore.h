/*
 * The steps of `rollway cluster restore`, which writes a generation into a running cluster. Each
 * returns an exit code, and has told what went wrong.
 *
 * A topic is closed to producers (wire/backup.h) from before its first record until its readers'
 * positions are back. So the cluster itself tells a second run what is left to do.
 */
#pragma once

#include "cli/backup/record_reader.h"
#include "cli/cold/restore.h"
#include "cli/connect.h"
#include "meta/records.h"
#include "registry/set.h"

enum rw_topic_fate {
    RW_TOPIC_CREATED,
    RW_TOPIC_CONTINUED, /* the cluster has a beginning of it, or an empty topic of its name */
    RW_TOPIC_KEPT,      /* the cluster has all of it */
    RW_TOPIC_REFUSED
};

struct rw_wanted_topic {
    const struct rw_meta_topic *was;
    const char *name;
    enum rw_topic_fate fate;
    const char *why;                   /* it is refused */
    const struct rw_backup_log **logs; /* of its partitions; NULL: it never had a record */
    int64_t *ends;                     /* that they have in the cluster */
    int64_t *goals;                    /* where they are to end at least */
    int32_t replicas;                  /* -1: not known */
    bool lacks_cold;                   /* the backup has left records to cold storage */
    bool keeps_settings;               /* the cluster's topic has the old id, or its objects */
    struct rw_str largest_batch;       /* its RW_CLOSING_KEY when it is open; null: the default */
    int64_t withheld;                  /* records of this run that its masks could not check */
};

/* Where a group or queue stood in a partition. */
struct rw_saved_position {
    struct rw_str group;
    struct rw_wanted_topic *topic;
    int32_t partition;
    int64_t offset;
    const char *metadata;
    bool is_queue;
};

struct rw_cluster_restore {
    struct rw_cli *cli;
    struct rw_cli_client *client;
    struct rw_arena *arena;
    struct rw_backup_place place;
    struct rw_generations all;
    struct rw_loaded_generation generation;
    struct rw_meta meta; /* of the generation */
    struct rw_meta_records users;
    struct rw_wanted_topic *topics; /* by the names that they had */
    size_t n_topics;
    struct rw_saved_position *positions; /* by group */
    size_t n_positions;
    struct rw_schema_set schemas; /* that are to go through the registry's writer */
    int32_t schemas_highest_id;   /* of this generation alone */
    struct rw_cold_schemas_age schemas_in_bucket;
    bool has_other_registry; /* in the backup or in the cluster, so Rollway adds no schemas */
    /* Of the cluster. */
    bool has_cold_storage;
    const struct rw_create_topics_response_topic *defaults; /* NULL until they are needed */
};

static inline bool rw_topic_is_written(const struct rw_wanted_topic *t)
{
    return t->fate == RW_TOPIC_CREATED || t->fate == RW_TOPIC_CONTINUED;
}

/* restore_contents.c: loads the generation, and chooses its topics. */
int rw_cluster_restore_load(struct rw_cluster_restore *r);

/* restore_schemas.c: chooses those of the wanted topics, and takes their topic off the list;
 * compares them with the registry's, and adds them. */
int rw_cluster_restore_read_schemas(struct rw_cluster_restore *r);
int rw_cluster_restore_schemas(struct rw_cluster_restore *r, bool is_dry);

/* restore_plan.c: gives each topic its fate, and changes nothing. */
int rw_cluster_restore_plan(struct rw_cluster_restore *r);
/* Waits for a topic that has just been created. */
RW_MUST int rw_cluster_restore_find(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                                    struct rw_topic **ret_topic);

/* Compares the backup's last record below t->ends[partition] with the cluster's at its offset. */
int rw_cluster_restore_compare(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                               struct rw_topic *there, int32_t partition, enum rw_likeness *ret);

/* restore_bucket.c: sets has_cold_storage; takes the steps of `rollway cold restore`. */
int rw_cluster_restore_find_cold_storage(struct rw_cluster_restore *r);
int rw_cluster_restore_from_bucket(struct rw_cluster_restore *r, bool is_dry);

/* restore_access.c: users, ACLs, quotas, and the settings of groups and of all brokers. */
int rw_cluster_restore_access(struct rw_cluster_restore *r);

/* restore_settings.c: creates or closes a topic, with the settings that it had; opens it. */
int rw_cluster_restore_close(struct rw_cluster_restore *r, struct rw_wanted_topic *t);
/* After the last one it waits until the brokers know. */
int rw_cluster_restore_open(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                            bool is_last);
/* Its own or inherited value in the backup. Null: not known. */
struct rw_str rw_cluster_restore_setting(const struct rw_cluster_restore *r,
                                         const struct rw_wanted_topic *t, const char *key);
/* A null value deletes the setting. */
int rw_cluster_restore_alter(struct rw_cluster_restore *r, struct rw_meta_resource of,
                             const struct rw_pair *settings, size_t n);

/* restore_masks.c: those that the brokers will apply to its records. NULL: none. */
struct rw_masks;
int rw_cluster_restore_find_masks(struct rw_cluster_restore *r, const struct rw_wanted_topic *t,
                                  struct rw_masks **ret_masks);
int rw_cluster_restore_warn_of_masks(struct rw_cluster_restore *r);
int rw_cluster_restore_report_withheld(struct rw_cluster_restore *r);

/* restore_records.c */
int rw_cluster_restore_records(struct rw_cluster_restore *r, struct rw_wanted_topic *t);

/* restore_positions.c: reads those of the wanted topics from the backup; commits them. */
int rw_cluster_restore_read_positions(struct rw_cluster_restore *r);
int rw_cluster_restore_positions(struct rw_cluster_restore *r);

/* restore_rules.c: the groups of alert rules that the cluster lacks. */
int rw_cluster_restore_rules(struct rw_cluster_restore *r);
