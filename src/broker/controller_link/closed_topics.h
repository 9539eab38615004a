/*
 * Only a change of rollway.restore.pending opens a topic that is being restored or mirrored.
 * Tools that apply declared settings do not see that key, but set or delete max.message.bytes.
 *
 *   the request                          it is rewritten to
 *   changes only max.message.bytes       store that value as the pending one
 *   deletes only the pending value       also give max.message.bytes that value
 *
 * The stored max.message.bytes therefore stays 0, which brokers of older releases obey too.
 */
#pragma once

#include "meta/image.h"
#include "wire/messages.h"

/* 1 if the request is rewritten or names a frozen topic, 0, or RW_E_NOMEM. */
RW_MUST int rw_closed_topics_rewrite(const struct rw_meta *meta,
                                     const struct rw_incremental_alter_configs_request *in,
                                     struct rw_arena *arena);
/* Whether the change must be rejected: `restore --replace` is about to delete the topic, and may
 * already have read the settings that it carries over. Changes of the pending value pass. */
bool rw_closed_topic_is_frozen(const struct rw_meta *meta,
                               const struct rw_incremental_alter_configs_request_resource *r);
