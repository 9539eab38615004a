/* How far a log has been shipped to each partition of a topic. Pure. */
#pragma once

#include "base/uuid.h"

enum { RW_SHIP_CLUSTER_BYTES = 64, RW_SHIP_TOPIC_BYTES = 256 };

/* `next` and `end` are offsets of the log. */
struct rw_ship_partition {
    int64_t next;     /* the partition has all its records below */
    int64_t end;      /* if it is higher, its records in [next, end) are a batch in doubt */
    int64_t earliest; /* the lowest offset in the partition at which that batch can be stored */
    int32_t sequence; /* of that batch, or of the next one */
};

struct rw_ship_progress {
    struct rw_uuid log_id;
    uint64_t file_id;  /* the inode of the file that this was stored in */
    int64_t committed; /* the reader's committed offset, which may have risen since */
    /* The destination. It is unknown while there are no partitions. */
    char cluster_id[RW_SHIP_CLUSTER_BYTES], topic[RW_SHIP_TOPIC_BYTES];
    struct rw_uuid topic_id;
    /* Of the batches in doubt. */
    int64_t producer_id, planned_ms;
    int16_t producer_epoch;
    int32_t n;
    struct rw_ship_partition *partitions;
};

static inline bool rw_ship_partition_is_in_doubt(const struct rw_ship_partition *p)
{
    return p->end > p->next;
}

/* Every record below the first has been acknowledged, and none from the second on was sent. */
int64_t rw_ship_progress_low(const struct rw_ship_progress *p);
int64_t rw_ship_progress_high(const struct rw_ship_progress *p);
bool rw_ship_progress_is_in_doubt(const struct rw_ship_progress *p);
/* The records below `offset` need not be shipped. */
void rw_ship_progress_raise(struct rw_ship_progress *p, int64_t offset);
/* The records from `offset` on have not been shipped. */
void rw_ship_progress_lower(struct rw_ship_progress *p, int64_t offset);
/* Changes the number of partitions, and so where keys go. Low and high must be equal. */
void rw_ship_progress_resize(struct rw_ship_progress *p, int32_t n);
