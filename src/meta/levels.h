/* Feature levels (KIP-584): what a cluster begins with, and which records its level allows. */
#pragma once

#include "meta/records.h"

#define RW_METADATA_VERSION "metadata.version"

/* Levels of metadata.version that brought a field. */
enum { RW_METADATA_SHUTDOWN_STATE = 7, RW_METADATA_DIRECTORIES = 17 };

static inline bool rw_meta_has_directories(const struct rw_meta *meta)
{
    return rw_meta_feature(meta, RW_METADATA_VERSION) >= RW_METADATA_DIRECTORIES;
}

/* The levels of a new cluster; nothing where there is a metadata.version. RW_E_NOMEM. */
RW_MUST int rw_decide_first_features(const struct rw_meta *meta, struct rw_meta_records *list);
