/* What the topics of each limited prefix store, from the brokers' DescribeLogDirs responses. A
 * partition counts once, with its largest replica, and with what it has in tiered storage. */
#pragma once

#include "meta/prefix_limits.h"
#include "wire/messages.h"

/* Sets `bytes` of every prefix. Entries of `told` may be NULL. RW_E_NOMEM. */
RW_MUST int rw_limit_set_count_bytes(struct rw_limit_set *set,
                                     const struct rw_describe_log_dirs_response *const *told,
                                     size_t n_told);
/* Whether one of the topic's prefixes has a limit on bytes. */
bool rw_topic_has_byte_limit(const struct rw_limit_set *set, struct rw_str topic);
