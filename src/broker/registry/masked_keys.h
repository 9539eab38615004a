/* For masks: which keys have a schema, by this broker's copy. */
#pragma once

#include "broker/shard.h"
#include "serde/key_judge.h"

/* The name must last as long as the judge. */
struct rw_key_judge rw_schemas_key_judge(const struct rw_broker *b, struct rw_str topic);
