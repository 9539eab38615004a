/* What nobody may do to the schema registry's topic. Apache Kafka's controllers know nothing of its
 * mark, so the broker that is asked takes the topic out of the request, as it does for rights. */
#pragma once

#include "broker/connection/request.h"

/* For DeleteTopics and CreatePartitions. False: nothing else was asked, and the answer is complete.
 */
bool rw_spare_registry_topic(struct rw_request *req);
