/* What is done to one topic or partition, and waited for. */
#pragma once

#include "admin/topics.h"
#include "client/admin/admin.h"
#include "client/admin/retry.h"

/* Waits until the broker that is asked knows the topic, with so many partitions at least. */
RW_MUST int rw_admin_await_topic(struct rw_admin *a, const char *name, int32_t partitions,
                                 enum rw_patience patience, struct rw_topic **ret_topic);
/* Waits until the deadline for every partition to have a leader that serves it. */
RW_MUST int rw_admin_await_leaders(struct rw_admin *a, const char *name, struct rw_arena *arena);
/* The user may not describe it. Also true if that cannot be found out. */
bool rw_admin_topic_is_hidden(struct rw_admin *a, struct rw_str name, struct rw_arena *arena);
/* Deletes the records below `start`. */
RW_MUST int rw_admin_trim(struct rw_admin *a, const struct rw_topic *t, int32_t index,
                          int64_t start, const char *what, struct rw_arena *arena);
/* Returns when the leader has no damage left from `start` to below `end`, with the number of
 * offsets that were damaged. */
RW_MUST int rw_admin_give_up(struct rw_admin *a, const char *topic, int32_t index, int64_t start,
                             int64_t end, struct rw_arena *arena, int64_t *ret_given_up);
