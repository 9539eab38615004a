/* How other Kafka clients map a key to a partition, by the names that librdkafka has for them. */
#pragma once

#include "client/producer.h"

#define RW_PARTITIONER_NAMES "murmur2_random|consistent_random|fnv1a_random"

/* Sets the options' partitioner. False: there is none of that name. */
bool rw_partitioner_choose(struct rw_producer_options *o, const char *name);
