/* How far a reassignment has come, by the sizes that its brokers tell. */
#pragma once

#include "wire/messages.h"

struct rw_move {
    struct rw_str topic;
    int32_t index, leader;
    int32_t n_adding, n_isr;
    const int32_t *adding, *isr;
};

struct rw_move_progress {
    int64_t bytes, copied; /* of all new replicas together; -1: not known */
    char obstacle[64];     /* "": none is known */
};

/* A broker's answer to DescribeLogDirs; NULL: it has given none. */
typedef const struct rw_describe_log_dirs_response *rw_sizes_of(void *arg, int32_t broker);

struct rw_move_progress rw_move_progress(const struct rw_move *m, rw_sizes_of *sizes_of, void *arg);
