/*
 * The name of an object below the bucket's prefix: TOPICID/PARTITION/FROM-TO-EPOCH-RANDOM. Offsets
 * have 20 digits, so a listing is in their order. Pure.
 */
#pragma once

#include "base/uuid.h"

enum { RW_COLD_NAME_SIZE = 112 }; /* with the final NUL */

/* A folder also has notes. They are named like objects, with an ending of their own and a dot in
 * front, so they come first in a listing and whoever looks for records passes them over. */
enum rw_cold_note {
    RW_COLD_RECORDS, /* it is no note */
    RW_COLD_CATALOG, /* ".rows": the rows of the offsets [from, to) */
    RW_COLD_START,   /* ".start", empty: the offsets below `to` were deleted on purpose */
    RW_COLD_CLAIM    /* ".owner", empty: a cluster took the folder over at the time `to` */
};

struct rw_cold_name {
    struct rw_uuid topic_id;
    int64_t from, to; /* the offsets [from, to) */
    uint64_t random;  /* no name is used twice */
    int32_t partition;
    int32_t epoch; /* the leader epoch of its last batch; -1: that has none */
    bool is_tail;  /* a copy of the log's end for a restore; the name ends in ".tail" */
    uint8_t note;  /* enum rw_cold_note */
};

void rw_cold_name_format(const struct rw_cold_name *name, char ret_text[RW_COLD_NAME_SIZE]);
/* False for anything that rw_cold_name_format() does not write. */
bool rw_cold_key_parse(struct rw_str text, struct rw_cold_name *ret_name);
/* False for a note, too. */
bool rw_cold_name_parse(struct rw_str text, struct rw_cold_name *ret_name);
/* Whether one other character would make it a valid key. Then it was probably damaged on its way,
 * and else it is somebody else's file. */
bool rw_cold_key_is_garbled(struct rw_str key, bool (*is_valid)(struct rw_str key));
bool rw_cold_name_eq(const struct rw_cold_name *a, const struct rw_cold_name *b);
/* What the names of a partition begin with, up to the last "/". partition -1: of the topic. */
void rw_cold_name_folder(struct rw_uuid topic_id, int32_t partition,
                         char ret_text[RW_COLD_NAME_SIZE]);
