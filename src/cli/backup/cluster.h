/* Makes a generation of a running cluster. Its logs are those of a single broker's data directory.
 * Functions return an exit code unless they are RW_MUST, which set client->err. */
#pragma once

#include "cli/backup/generations.h"
#include "cli/backup/moment.h"
#include "cli/connect.h"
#include "meta/records.h"

struct rw_cluster_copy {
    struct rw_cli_client *client;
    struct rw_backup_place place;
    struct rw_path stage; /* where each log is put together; it is removed afterwards */
    struct rw_loaded_generation before, now;
    struct rw_moment moment;
    struct rw_buf passphrase; /* empty: there is none */
    bool skips_cold, accepts_loss;
    bool has_cold;     /* records were left to cold storage */
    bool reports_loss; /* the generation is made, and the command ends with RW_EXIT_UNHEALTHY */
};

/* cluster.c. Writes meta.properties into the stage. The ids follow from the cluster's. */
int rw_cluster_copy_begin(struct rw_cluster_copy *c);
/* Fills `now`, and stores its files. Ends at the first failure. */
int rw_cluster_copy_all(struct rw_cluster_copy *c);
/* Adds a sentence to the generation. */
RW_MUST int rw_cluster_copy_remark(struct rw_cluster_copy *c, enum rw_backup_fact_kind kind,
                                   const char *format, ...) __attribute__((format(printf, 3, 4)));
RW_MUST int rw_cluster_copy_cannot_write(const struct rw_cluster_copy *c, int code);
/* Where a log comes in a backup: from 0 to RW_BACKUP_RANKS - 1. */
int rw_backup_rank(const char *name);

enum { RW_BACKUP_RANK_OF_SCHEMAS = 2, RW_BACKUP_RANKS = 4 };

/* loss.c. Before anything is written: refuses a cluster that has begun anew without the records of
 * `before`. */
int rw_cluster_copy_check_life(struct rw_cluster_copy *c);
/* When `now` is filled: notes the topics that only `before` has. */
void rw_cluster_copy_tell_missing(const struct rw_cluster_copy *c);

/* pieces.c. *epoch is raised to the latest leader epoch of the partition's batches. */
int rw_cluster_copy_partition(struct rw_cluster_copy *c, struct rw_topic *t, int32_t partition,
                              bool is_compacted, int32_t *epoch);
/* A whole log that lies in the stage. */
int rw_cluster_copy_staged(struct rw_cluster_copy *c, const char *dir);

/* cluster_settings.c. A topic's own settings go to the list, and what it inherits to `now`. */
RW_MUST int rw_cluster_copy_topic_settings(struct rw_cluster_copy *c, const struct rw_topic *t,
                                           struct rw_meta_records *list, bool *ret_is_compacted);
/* Those for all brokers, and those of groups. */
RW_MUST int rw_cluster_copy_other_settings(struct rw_cluster_copy *c, struct rw_meta_records *list);
/* Every key of a topic, a group or a broker, also Rollway's own. */
RW_MUST int rw_backup_describe_settings(
    struct rw_cli_client *client, int32_t node, struct rw_meta_resource of, struct rw_arena *arena,
    const struct rw_describe_configs_response_resource **ret_settings);

/* rights.c. ACLs and quotas. */
RW_MUST int rw_cluster_copy_rights(struct rw_cluster_copy *c, struct rw_meta_records *list);
/* Writes them into the stage, encrypted, if there are any and they can be had. */
RW_MUST int rw_cluster_copy_users(struct rw_cluster_copy *c, bool *ret_is_written);
