/*
 * The name of an object below the bucket's prefix: TOPICID/PARTITION/FROM-TO-EPOCH-RANDOM. Offsets
 * have 20 digits, so a listing is in their order. Pure.
 */
#pragma once

#include "base/uuid.h"

enum { RW_COLD_NAME_SIZE = 112 }; /* with the final NUL */

struct rw_cold_name {
    struct rw_uuid topic_id;
    int64_t from, to; /* the offsets [from, to) */
    uint64_t random;  /* no name is used twice */
    int32_t partition;
    int32_t epoch; /* the leader epoch of its last batch; -1: that has none */
    bool is_tail;  /* a copy of the log's end for a restore; the name ends in ".tail" */
};

void rw_cold_name_format(const struct rw_cold_name *name, char ret_text[RW_COLD_NAME_SIZE]);
/* False for anything that rw_cold_name_format() does not write. */
bool rw_cold_name_parse(struct rw_str text, struct rw_cold_name *ret_name);
bool rw_cold_name_eq(const struct rw_cold_name *a, const struct rw_cold_name *b);
/* What the names of a partition begin with, up to the last "/". partition -1: of the topic. */
void rw_cold_name_folder(struct rw_uuid topic_id, int32_t partition,
                         char ret_text[RW_COLD_NAME_SIZE]);
