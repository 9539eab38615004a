/* The task in which a copier restores the records of consecutive partitions of one topic. */
#pragma once

#include "backup/copiers.h"
#include "backup/restore/steps.h"

/* What the tasks of one topic share. */
struct rw_topic_copy {
    const struct rw_restore *restore;
    size_t index;
    struct rw_restore_masking masking;
    /* It was open to producers, and no batch of ours can be in it. Meanwhile it has only one task,
     * which may look at all its partitions. */
    atomic_bool is_untouched;
    int holders; /* copying.c's: its tasks, and one while more may be started */
};

struct rw_partition_copy {
    struct rw_copy_task task;
    struct rw_topic_copy *topic;
    int32_t first, n; /* its partitions */

    /* If it lacks records and is not overtaken, they are below those that the backup has. */
    struct rw_restored_topic outcome;
    int32_t partition;      /* the one that lacks them */
    const char *unreadable; /* as that of the caller */
};

/* It moves the partitions' ends in restore->present. */
int rw_partition_copy_work(struct rw_copy_task *task);
