/* Whether a topic's retention would delete records that are written with their old timestamps. */
#pragma once

#include "batch/renewal.h"
#include "client/cluster.h"

/* The age at which the topic deletes a record, by the timestamp that its producer gave it. -1: at
 * none, because retention.ms is unlimited, the topic is only compacted, or it has LogAppendTime.
 * False: the broker does not tell, for example to a client that may only write. */
bool rw_topic_age_limit(struct rw_cluster *c, const char *topic, int64_t *ret_limit_ms);
