/* An image from a metadata log that has lost records, and from the partitions on the same disk. */
#pragma once

#include "meta/image.h"

/* As rw_meta_replay_batches(), for intact batches between which some are missing. */
RW_MUST int rw_salvage_replay(struct rw_meta *meta, struct rw_slice batches);

/* A partition's directory. */
struct rw_found_log {
    struct rw_str topic;
    struct rw_uuid topic_id;
    int32_t partition;
    int32_t latest_epoch; /* of its records; -1: none */
    int32_t node_id;      /* of the broker that has it */
};

/* The image has lost this partition: it neither lists it, nor knows of its deletion or of another
 * topic of that name. */
bool rw_salvage_lacks(const struct rw_meta *meta, const struct rw_found_log *log);
/* Then: adds it, and those of its topic before it, with that broker as their only replica. A topic
 * that is added keeps its records for ever, since its settings are lost. RW_E_NOMEM. */
RW_MUST int rw_salvage_adopt(struct rw_meta *meta, const struct rw_found_log *log);
