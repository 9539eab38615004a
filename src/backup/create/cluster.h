/* Makes a generation of a running cluster. Its logs are those of a single broker's data directory.
 * Functions return a result code and set admin->err. Notes go to admin->tell. */
#pragma once

#include <stdio.h>
#include "backup/copiers.h"
#include "backup/create/moment.h"
#include "backup/create/reader.h"
#include "backup/generations.h"
#include "backup/source/source.h"
#include "meta/records.h"

/* A partition on its way into the generation. */
struct rw_taken_log {
    struct rw_backup_log log;
    size_t copied;
    bool needs_later_moment;
    const char *fault; /* why it cannot be had, to follow "which"; or NULL */
};

struct rw_taken_settings {
    const struct rw_topic *topic;
    int16_t error; /* Kafka's, for this topic */
    struct rw_meta_records own;
    bool is_compacted, is_closed, is_restoring;
};

/* All are called on the caller's thread. */
struct rw_backup_caller {
    /* The log is in the generation, and `copied` of its files were new. */
    void (*tell_log)(void *arg, const struct rw_backup_log *log, size_t copied);
    /* A call of files.h has failed on this file or log. The run ends without setting admin->err. */
    void (*tell_file_failure)(void *arg, const char *what, int code);
    rw_pause_fn *pause;
    void *arg;
};

struct rw_cluster_copy {
    struct rw_backup_caller caller;
    struct rw_admin *admin;
    struct rw_backup_copy *files;
    struct rw_arena *arena;
    struct rw_path stage; /* where files are put together; it is removed afterwards */
    int n_copiers;
    struct rw_copiers *copiers;
    struct rw_file *pieces[RW_COPIERS_MAX]; /* in the stage, one for each of them */
    struct rw_loaded_generation before, now;
    struct rw_moment moment;
    struct rw_buf passphrase; /* empty: there is none */
    bool skips_cold, skips_users, accepts_loss;
    bool skips_alerts, skips_schemas; /* this user may not read them */
    bool has_cold;                    /* records were left to cold storage */
    bool reports_loss;                /* the cluster has lost records, and that was not accepted */
    size_t n_faults;                  /* partitions that it lacks, or has an older copy of */
    bool has_waited;                  /* for an election, in vain */
    bool has_met_restore;
    bool is_kafka; /* as far as the settings that were read show */
};

/* A copier's task: one partition up to the moment. Done again after a later one was fixed, it goes
 * on. Set the first four. */
struct rw_log_fetch {
    struct rw_copy_task task;
    const struct rw_cluster_copy *copy;
    struct rw_taken_log *taken;
    struct rw_partition_reader reader; /* the task closes it */

    /* pieces.c's. */
    int failure; /* of the backup's files, which ends the run */
    bool stage_failed, reports_loss;
    char loss[RW_FACT_BYTES], fault[80]; /* "": none */
};

/* cluster.c. Writes meta.properties into the stage. The ids follow from the cluster's. */
RW_MUST int rw_cluster_copy_begin(struct rw_cluster_copy *c);
/* Fills `now`, and stores its files. */
RW_MUST int rw_cluster_copy_all(struct rw_cluster_copy *c);
/* Adds a sentence to the generation, once. */
void rw_cluster_copy_remark(struct rw_cluster_copy *c, enum rw_backup_fact_kind kind,
                            const char *format, ...) __attribute__((format(printf, 3, 4)));
RW_MUST int rw_cluster_copy_cannot_write(const struct rw_cluster_copy *c, int code);
RW_MUST int rw_cluster_copy_file_failed(const struct rw_cluster_copy *c, const char *what,
                                        int code);
/* Where a log comes in a backup: from 0 to RW_BACKUP_RANKS - 1. */
int rw_backup_rank(const char *name);

enum { RW_BACKUP_RANK_OF_SCHEMAS = 2, RW_BACKUP_RANKS = 4 };
enum { RW_BACKUP_NODE_ID = 1 };

/* loss.c. Also of a topic that has none. */
struct rw_uuid rw_cluster_copy_id_of(const struct rw_cluster_copy *c, const struct rw_topic *t);
/* Before anything is written: refuses a cluster that has begun anew without the records of
 * `before`. */
RW_MUST int rw_cluster_copy_check_life(struct rw_cluster_copy *c);
/* When `now` is filled: notes the topics that only `before` has. */
void rw_cluster_copy_tell_missing(const struct rw_cluster_copy *c);

/* topics.c. Stores the logs of all topics, and adds their metadata to the list. */
RW_MUST int rw_cluster_copy_topics(struct rw_cluster_copy *c, struct rw_meta_records *list);
/* Adds a topic of the schema registry that consists of these batches. */
RW_MUST int rw_cluster_copy_enter_schemas(struct rw_cluster_copy *c, struct rw_slice batches,
                                          struct rw_meta_records *list);

/* visible_schemas.c. For c->skips_schemas, after the topics and the rights. */
RW_MUST int rw_cluster_copy_visible_schemas(struct rw_cluster_copy *c,
                                            struct rw_meta_records *list);

/* pieces.c. Where that task will probably begin to read. */
int64_t rw_taken_log_first_read(const struct rw_cluster_copy *c, const struct rw_taken_log *taken,
                                const struct rw_partition_reader *r);
/* The work of that task, and what the command's thread makes of its outcome. */
RW_MUST int rw_log_fetch_work(struct rw_copy_task *task);
RW_MUST int rw_log_fetch_end(struct rw_cluster_copy *c, const struct rw_log_fetch *f);
/* Makes admin->err the partition's fault, unless it has to end the run. */
RW_MUST int rw_taken_log_fail(struct rw_cluster_copy *c, struct rw_taken_log *taken, int code);
/* Adds it to `now`, or after a fault its older copy. */
void rw_taken_log_enter(struct rw_cluster_copy *c, struct rw_taken_log *taken);
/* Adds a log of `before` to `now`. */
void rw_cluster_copy_keep(struct rw_cluster_copy *c, const struct rw_backup_log *old);
/* Stores the batches as that log, adds it to `now`, and releases it. */
RW_MUST int rw_taken_log_store(struct rw_cluster_copy *c, struct rw_taken_log *taken,
                               struct rw_slice batches);
/* Stores the metadata log that lies in the stage. */
RW_MUST int rw_cluster_copy_metadata(struct rw_cluster_copy *c, const char *dir);

/* cluster_settings.c. Fills in each from its `topic`, with one request for all. What the topics
 * inherit goes to `now`. */
RW_MUST int rw_cluster_copy_topic_settings(struct rw_cluster_copy *c,
                                           struct rw_taken_settings *const *topics, int32_t n);
/* Those for all brokers, and those of groups. */
RW_MUST int rw_cluster_copy_other_settings(struct rw_cluster_copy *c, struct rw_meta_records *list);

/* rights.c. Describes s->copied into s->arena, and adds its warnings to the generation. */
RW_MUST int rw_cluster_copy_describe(struct rw_cluster_copy *c, struct rw_source *s);
/* ACLs and quotas. */
RW_MUST int rw_cluster_copy_rights(struct rw_cluster_copy *c, struct rw_meta_records *list);
/* Sets c->skips_alerts, with a remark the first time, and c->skips_schemas. */
RW_MUST int rw_cluster_copy_check_reserved(struct rw_cluster_copy *c, struct rw_arena *arena);
/* Writes them into the stage, encrypted, if there are any and they can be had. */
RW_MUST int rw_cluster_copy_users(struct rw_cluster_copy *c, bool *ret_is_written);
