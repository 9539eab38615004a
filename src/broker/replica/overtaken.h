/* A leader meets a follower whose log is no prefix of its own. For api/. */
#pragma once

#include "broker/partition/partitions.h"

struct rw_follower_log {
    int32_t id;
    int64_t broker_epoch;
    int32_t latest_epoch;
    int64_t end;
};

/* True: the follower is to keep its records and ask again, since it may get the lead back. */
bool rw_overtaken_by(struct rw_partition *p, struct rw_follower_log follower);
