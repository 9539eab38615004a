/*
 * What a deleted topic leaves to the next topic of its name. Clients remember leader epochs by
 * name, and producers go on sending what the masks removed. Applying the deletion records both, so
 * only snapshots need a record of their own.
 */
#pragma once

#include "meta/image.h"

/* In a snapshot, as a key of the deleted topic (own_keys.h), which earlier releases skip. The value
 * is FIRST_EPOCH,HAD_MASKS,NAME. */
#define RW_DELETED_KEY "rollway.deleted.topic"

/* Names that had masks are kept beyond this. */
enum { RW_DELETED_KEPT = 1000 };

struct rw_meta_deleted {
    char *name;
    uint64_t hash; /* of the name */
    struct rw_uuid id;
    int32_t first_epoch; /* above every leader epoch that a topic of this name has had */
    bool had_masks;
};

/* NULL: no topic of this name is known to have been deleted. */
const struct rw_meta_deleted *rw_meta_deleted(const struct rw_meta *meta, struct rw_str name);

/* For apply*.c and snapshot.c. RW_E_NOMEM. */
struct rw_meta_records;
RW_MUST int rw_deleted_note(struct rw_meta *meta, const struct rw_meta_topic *t);
RW_MUST int rw_deleted_apply(struct rw_meta *meta, struct rw_uuid id, struct rw_str value);
RW_MUST int rw_deleted_snapshot(const struct rw_meta *meta, struct rw_meta_records *list);
