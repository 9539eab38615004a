/* Follows a topic through the generations of a backup, by its id. Generations are given by their
 * index, and SIZE_MAX is none. Those that cannot be read are skipped. */
#pragma once

#include "backup/restore/restore.h"

/* Loads the manifest and the metadata. `into` needs rw_history_unload() in any case. */
RW_MUST int rw_history_load(const struct rw_backup_history *h, size_t index,
                            struct rw_generation_source *into);
void rw_history_unload(struct rw_generation_source *s);

/* The generation was made while the topic was being restored. It has the records of an earlier one,
 * but not their committed offsets. */
bool rw_history_is_carried_over(const struct rw_backup *manifest, const char *topic);
/* The last one below `end` that has read a topic of that name from the cluster. */
size_t rw_history_last_with(const struct rw_backup_history *h, size_t end, const char *topic);

struct rw_topic_history {
    size_t last;        /* as above */
    size_t of_deleted;  /* the last with an earlier topic, if clients have since recreated it */
    bool is_recreated;  /* the cluster has that recreated topic, and nothing was restored into it */
    bool wants_deleted; /* that, or it has been replaced */
};

/* Both need the metadata of all topics in the client, and set admin->err. */
RW_MUST int rw_history_of_topic(struct rw_restore *r, const struct rw_backup_history *h,
                                const char *topic, struct rw_topic_history *ret_history);
/* The generation of an unfinished restore, if all later ones were made during that restore. */
RW_MUST int rw_history_of_unfinished(struct rw_restore *r, const struct rw_backup_history *h,
                                     size_t *ret_index);

/* Warns of the saved topics that clients had recreated, if a generation has the deleted topic. It
 * reads O(log n) manifests, so it may miss a topic that existed briefly and long ago. */
void rw_history_warn_of_recreated(struct rw_restore *r);
