/* The name of an export of the schema registry in the bucket (docs/formats/schemas.md). Pure. */
#pragma once

#include "base/slice.h"
#include "base/uuid.h"

/* With a life behind it: the target of the SchemaRegistry request that fetches its newest. */
#define RW_COLD_SCHEMAS_TARGET "/cold/"

enum { RW_COLD_SCHEMAS_KEY_SIZE = 128 };

struct rw_cold_schemas_name {
    struct rw_uuid life;     /* cold/state.h */
    struct rw_uuid topic_id; /* of _schemas */
    int64_t offset;          /* it has that topic's records below */
    int64_t time_ms;
    uint32_t crc;
    int64_t bytes; /* where a listing has told */
};

void rw_cold_schemas_folder(struct rw_uuid life, char ret_key[RW_COLD_SCHEMAS_KEY_SIZE]);
void rw_cold_schemas_key(const struct rw_cold_schemas_name *name,
                         char ret_key[RW_COLD_SCHEMAS_KEY_SIZE]);
/* False for anything that rw_cold_schemas_key() does not write. */
bool rw_cold_schemas_key_parse(struct rw_str key, struct rw_cold_schemas_name *ret_name);
/* Of that topic the one with the highest offset; NULL: none. Brokers put them in any order, so time
 * only tells one topic from its successor: a zero id stands for that of the latest. */
const struct rw_cold_schemas_name *rw_cold_schemas_newest(const struct rw_cold_schemas_name *all,
                                                          size_t n, struct rw_uuid topic_id);
