/* The start, the end and the durable offset of a log, and what else its handle tells at once. */
#include "log/state/state.h"

int64_t rw_log_start(const struct rw_log *log)
{
    return atomic_load(&log->start);
}

int64_t rw_log_end(const struct rw_log *log)
{
    return atomic_load(&log->end);
}

int64_t rw_log_durable(const struct rw_log *log)
{
    return atomic_load(&log->durable);
}

/* Taking the mutex changes nothing that a caller of a const function could see. */
static struct rw_log *unconst(const struct rw_log *log)
{
    union {
        const struct rw_log *in;
        struct rw_log *out;
    } u = {.in = log};
    return u.out;
}

int64_t rw_log_recovery_point(const struct rw_log *log)
{
    struct rw_log *l = unconst(log);
    rw_log_lock(l);
    int64_t point = atomic_load(&l->durable);
    if (l->deleted_unsynced.first < point)
        point = l->deleted_unsynced.first;
    rw_log_unlock(l);
    return point;
}

uint64_t rw_log_bytes(const struct rw_log *log)
{
    struct rw_log *l = unconst(log);
    rw_log_lock(l);
    uint64_t bytes = l->bytes;
    rw_log_unlock(l);
    return bytes;
}

size_t rw_log_segments(const struct rw_log *log)
{
    struct rw_log *l = unconst(log);
    rw_log_lock(l);
    size_t n = l->segments_n;
    rw_log_unlock(l);
    return n;
}

int32_t rw_log_latest_epoch(const struct rw_log *log)
{
    struct rw_log *l = unconst(log);
    rw_log_lock(l);
    int32_t epoch = rw_epochs_latest(&l->epochs);
    rw_log_unlock(l);
    return epoch;
}

struct rw_uuid rw_log_topic_id(const struct rw_log *log)
{
    return log->topic_id;
}

const char *rw_log_dir(const struct rw_log *log)
{
    return log->dir;
}
