/* partition.metadata, which ties a log's directory to a topic id (KIP-516). */
#pragma once

#include "base/uuid.h"
#include "env/env.h"

/* RW_E_NOT_FOUND: the directory has none. */
RW_MUST int rw_partition_meta_load(const struct rw_env *env, const char *dir,
                                   struct rw_uuid *ret_topic_id);
/* is_new: the caller syncs the directory. */
RW_MUST int rw_partition_meta_write(const struct rw_env *env, const char *dir,
                                    struct rw_uuid topic_id, bool is_new);
