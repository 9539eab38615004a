/* What disk pressure means for one partition. Topics with rollway.pressure.retention.ms are
 * throttled and rejected before the others. (disk_pressure.c) */
#pragma once

#include "broker/partition/partitions.h"

/* It accepts no records now, from producers or from its leader. Never true for internal topics. */
bool rw_partition_lacks_room(const struct rw_partition *p);
/* That may hold for some partition. */
bool rw_partitions_may_lack_room(const struct rw_shard *s);
/* The delay of its producers, which can exceed rw_partitions_throttle_ms(). */
int32_t rw_partition_throttle_ms(const struct rw_partition *p);
