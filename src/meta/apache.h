/* Apache Kafka's brokers among ours, as they are while a cluster moves in or out. They answer none
 * of Rollway's own requests. */
#pragma once

#include "meta/image.h"

/* b may be NULL. */
bool rw_meta_is_apache(const struct rw_meta_broker *b);
/* One that is not fenced; NULL: there is none. */
const struct rw_meta_broker *rw_meta_any_apache(const struct rw_meta *meta);
