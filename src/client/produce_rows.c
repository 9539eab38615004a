/* See produce_rows.h. */
#include "client/produce_rows.h"

const struct rw_produce_response_partition *rw_produce_find_row(const struct rw_produce_response *m,
                                                                struct rw_produce_cursor *at,
                                                                struct rw_str name,
                                                                struct rw_uuid id,
                                                                int32_t partition)
{
    /* The first topic is visited twice, the second time from its first row. */
    for (int32_t tried = 0; m->n_responses > 0 && tried <= m->n_responses; tried++) {
        const struct rw_produce_response_topic *t = &m->responses[at->topic];
        const bool is_topic = name.p ? rw_str_eq(t->name, name) : rw_uuid_eq(t->topic_id, id);
        for (; is_topic && at->partition < t->n_partition_responses; at->partition++)
            if (t->partition_responses[at->partition].index == partition)
                return &t->partition_responses[at->partition++];
        *at = (struct rw_produce_cursor){.topic = (at->topic + 1) % m->n_responses};
    }
    return NULL;
}
