/* What nobody may do to the schema registry's topic, or to one that is protected from deletion.
 * Apache Kafka's controllers know nothing of these settings, so the broker that is asked takes the
 * topic out of the request, as it does for rights. */
#pragma once

#include "broker/connection/request.h"

/* For DeleteTopics and CreatePartitions. False: nothing else was asked, and the answer is complete.
 */
bool rw_spare_topics(struct rw_request *req);
