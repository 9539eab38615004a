/* The room on this node's disk, for those who decide where replicas go. (disk_pressure.c) */
#pragma once

#include "broker/shard.h"
#include "meta/disk.h"

/* So many more bytes would not make this node delete records early. */
bool rw_partitions_have_room_for(const struct rw_shard *s, int64_t bytes);
/* space NULL: as this shard has measured it last. */
struct rw_disk rw_partitions_disk_room(const struct rw_shard *s, const struct rw_space *space);
