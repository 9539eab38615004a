/* How far offsets are behind the ends of their partitions, in records and in time. */
#pragma once

#include "client/cluster.h"
#include "client/positions.h"

/* Asks, in one request, for the metadata of those topics of a sorted list that are not known. */
RW_MUST int rw_positions_learn_topics(struct rw_cluster *c, const struct rw_positions *list,
                                      struct rw_arena *arena, struct rw_client_err *err);
/* Adds to a sorted list the other partitions of its topics, without an offset. */
RW_MUST int rw_positions_complete_topics(struct rw_cluster *c, struct rw_positions *list,
                                         struct rw_arena *arena, struct rw_client_err *err);

/* For each entry of a sorted list, what rw_list_offsets() gives for `timestamp`; -1 where the
 * partition does not exist or has no leader. */
RW_MUST int rw_positions_look_up(struct rw_cluster *c, const struct rw_positions *list,
                                 int64_t timestamp, struct rw_arena *arena, int64_t **ret_offsets,
                                 struct rw_client_err *err);

/* For showing: a partition that does not answer soon gets -1 too, and holds nothing up. */
RW_MUST int rw_positions_look_up_briefly(struct rw_cluster *c, const struct rw_positions *list,
                                         int64_t timestamp, bool read_committed,
                                         struct rw_arena *arena, int64_t **ret_offsets,
                                         struct rw_client_err *err);

/* -1: not known. Without an offset, the lag is that of a reader at the start. */
struct rw_offset_lag {
    int64_t start, end; /* of the partition */
    int64_t records;    /* offsets left to read; those that retention has deleted do not count */
    int64_t ms;         /* age of the first unread record by its timestamp; 0: there is none */
    int64_t deleted;    /* offsets that were deleted unread; 0 if that is not known */
};

/* One for each entry of a sorted list, which may have a partition several times, by offset. */
RW_MUST int rw_positions_lag(struct rw_cluster *c, const struct rw_positions *list,
                             struct rw_arena *arena, struct rw_offset_lag **ret_lags,
                             struct rw_client_err *err);
