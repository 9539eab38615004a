/* A broker's disk, as those see it who decide where replicas go. */
#pragma once

#include "wire/messages.h"

struct rw_disk {
    int64_t size; /* 0: nothing is known, and everything fits */
    int64_t room; /* until producers are slowed down or refused; 0 or less: it is full */
};

/* From a DescribeLogDirs with include_room. Apache Kafka's brokers pass over that field,
 * and tell only what is free. */
static inline struct rw_disk rw_disk_told(const struct rw_describe_log_dirs_response *m)
{
    struct rw_disk all = {0};
    for (int32_t i = 0; i < m->n_results; i++) {
        const struct rw_describe_log_dirs_response_dir *d = &m->results[i];
        const bool is_exact = d->writable_bytes > 0;
        const int64_t room = is_exact ? d->room_bytes : d->usable_bytes;
        if (!is_exact && d->total_bytes <= 0)
            continue;
        all.size += is_exact ? d->writable_bytes : d->total_bytes;
        all.room += room > 0 && (d->is_cordoned || d->error_code) ? 0 : room;
    }
    return all;
}

static inline bool rw_disk_is_full(struct rw_disk d)
{
    return d.size > 0 && d.room <= 0;
}
