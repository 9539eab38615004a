/* Self-balancing, and maintenance under Apache Kafka's controllers. All of it on shard 0. */
#pragma once

#include "broker/shard.h"

/* When the shard has its routes. Sets broker->balancing, in a cluster. RW_E_NOMEM. */
RW_MUST int rw_balancing_start(struct rw_shard *zero);
void rw_balancing_metadata_changed(struct rw_shard *zero);
/* Before the link stops. Also when the start was not made. */
void rw_balancing_stop(struct rw_shard *zero);
void rw_balancing_free(struct rw_broker *b);
