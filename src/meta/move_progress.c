/* See move_progress.h. */
#include "meta/move_progress.h"

#include <stdio.h>
#include "meta/image.h"

/* A replica that its broker does not list yet has nothing. */
static int64_t bytes_in(const struct rw_describe_log_dirs_response *told, const struct rw_move *m)
{
    for (int32_t d = 0; d < told->n_results; d++)
        for (int32_t t = 0; t < told->results[d].n_topics; t++) {
            const struct rw_describe_log_dirs_response_topic *topic = &told->results[d].topics[t];
            const int32_t n = rw_str_eq(topic->name, m->topic) ? topic->n_partitions : 0;
            for (int32_t i = 0; i < n; i++)
                if (topic->partitions[i].partition_index == m->index)
                    return topic->partitions[i].partition_size;
        }
    return 0;
}

static bool refuses_writes(const struct rw_describe_log_dirs_response *told)
{
    return told->n_results == 1 && told->results->is_cordoned;
}

struct rw_move_progress rw_move_progress(const struct rw_move *m, rw_sizes_of *sizes_of, void *arg)
{
    const struct rw_describe_log_dirs_response *source =
        m->leader >= 0 ? sizes_of(arg, m->leader) : NULL;
    const int64_t size = source ? bytes_in(source, m) : -1;
    struct rw_move_progress p = {.bytes = source ? size * m->n_adding : -1};
    bool is_copied = true, is_known = source;
    for (int32_t i = 0; i < m->n_adding; i++) {
        const int32_t id = m->adding[i];
        const struct rw_describe_log_dirs_response *told = sizes_of(arg, id);
        const bool is_in_sync = rw_meta_has_id(m->isr, m->n_isr, id);
        const int64_t has = told ? bytes_in(told, m) : 0;
        p.copied += is_in_sync || has > size ? size : has;
        is_copied &= is_in_sync;
        is_known &= told || is_in_sync;
        if (!is_in_sync && (!told || refuses_writes(told)))
            (void)snprintf(p.obstacle, sizeof(p.obstacle), "broker %d %s", id,
                           told ? "has a full disk" : "is down or does not answer");
    }
    if (m->leader < 0 || is_copied)
        (void)snprintf(p.obstacle, sizeof(p.obstacle), "%s",
                       m->leader < 0 ? "it has no leader" : "a replica that stays is not in sync");
    p.copied = is_known ? p.copied : -1;
    return p;
}
