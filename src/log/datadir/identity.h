/*
 * meta.properties: whose a data directory is. Reading it changes nothing, and so comes before
 * everything that writes into a directory.
 */
#pragma once

#include "env/env.h"
#include "base/uuid.h"

#define RW_IDENTITY_FILE "meta.properties"

struct rw_log_dir_identity {
    char cluster_id[64];
    int32_t node_id;
    struct rw_uuid directory_id; /* zero: it has none, as those of older versions of Kafka */
    bool has_cold_records;       /* its logs may begin in a bucket, so older releases refuse it */
};

/* RW_E_NOT_FOUND: there is none. RW_E_UNSUPPORTED: an Apache Kafka with ZooKeeper has the
 * directory, or a restore did not end: nothing may be written there. RW_E_CORRUPT. ret_err gets
 * words a person can act on. */
RW_MUST int rw_identity_read(const struct rw_env *env, const char *dir,
                             struct rw_log_dir_identity *ret_identity, struct rw_err *ret_err);
/* RW_E_INVAL: it is another node's. */
RW_MUST int rw_identity_check_node(const char *dir, const struct rw_log_dir_identity *identity,
                                   int32_t node_id, struct rw_err *ret_err);
RW_MUST int rw_identity_write(const struct rw_env *env, const char *dir,
                              const struct rw_log_dir_identity *identity);
/* The directory has no identity: may it get one? RW_E_INVAL: partitions are in it that no metadata
 * log tells of. Fine when there is no directory. */
RW_MUST int rw_identity_check_new(const struct rw_env *env, const char *dir,
                                  struct rw_err *ret_err);
/* Partitions' directories that hold a log, without the metadata log; `names` gets some of them, as
 * words. */
RW_MUST int rw_identity_partitions(const struct rw_env *env, const char *dir, struct rw_buf *names,
                                   size_t *ret_n, bool *ret_metadata);
