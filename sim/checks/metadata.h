/* Looks at the brokers' images: what the controller has decided, and that all see the same. */
#pragma once

#include "sim/cluster/node.h"

/* After each turn of the shard, before its replicas are checked. */
void rw_sim_check_image(struct rw_sim_node *n, struct rw_shard *s);
/* NULL: all shards of all brokers have the same image, and their replicas its settings. */
const char *rw_sim_why_images_differ(void);
