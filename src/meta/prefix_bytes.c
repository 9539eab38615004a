/* See prefix_bytes.h. */
#include "meta/prefix_bytes.h"

#include <stdlib.h>
#include "base/order.h"

struct replica {
    struct rw_str topic;
    int32_t partition;
    int64_t bytes;
};

static int by_partition(const void *left, const void *right)
{
    const struct replica *a = left, *b = right;
    const int order = rw_text_compare(a->topic, b->topic);
    return order ? order : rw_order_int32(&a->partition, &b->partition);
}

static void list_replicas(const struct rw_describe_log_dirs_response_dir *dir, struct rw_buf *list)
{
    for (int32_t i = 0; i < dir->n_topics; i++)
        for (int32_t k = 0; k < dir->topics[i].n_partitions; k++) {
            const struct rw_describe_log_dirs_response_partition *p = &dir->topics[i].partitions[k];
            const int64_t tiered = p->cold_bytes < 0 ? 0 : p->cold_bytes + p->cold_lag_bytes;
            const struct replica r = {dir->topics[i].name, p->partition_index,
                                      rw_max(p->partition_size, tiered)};
            rw_buf_add(list, &r, sizeof(r));
        }
}

static void add_largest(struct rw_limit_set *set, struct replica *all, size_t n)
{
    int64_t largest = 0;
    if (n > 1)
        qsort(all, n, sizeof(*all), by_partition);
    for (size_t i = 0; i < n; i++) {
        largest = rw_max(largest, all[i].bytes);
        if (i + 1 < n && by_partition(&all[i], &all[i + 1]) == 0)
            continue;
        for (struct rw_prefix_limits *p = rw_limits_of_topic(set, all[i].topic); p; p = p->parent)
            p->bytes += largest;
        largest = 0;
    }
}

int rw_limit_set_count_bytes(struct rw_limit_set *set,
                             const struct rw_describe_log_dirs_response *const *told, size_t n_told)
{
    struct rw_buf list = {0};
    for (size_t i = 0; i < n_told; i++)
        for (int32_t k = 0; told[i] && k < told[i]->n_results; k++)
            list_replicas(&told[i]->results[k], &list);
    const int rc = list.failed ? RW_E_NOMEM : RW_OK;
    for (size_t i = 0; !rc && i < set->n; i++)
        set->at[i].bytes = 0;
    if (!rc)
        add_largest(set, (struct replica *)(void *)list.p, list.n / sizeof(struct replica));
    rw_buf_deinit(&list);
    return rc;
}

bool rw_topic_has_byte_limit(const struct rw_limit_set *set, struct rw_str topic)
{
    const struct rw_prefix_limits *p = rw_limits_of_topic(set, topic);
    while (p && p->of[RW_LIMIT_BYTES] < 0)
        p = p->parent;
    return p != NULL;
}
