/* "Being restored" is a state of a topic, which its settings hold. */
#pragma once

#include "admin/settings.h"
#include "wire/backup.h"

/* Where a restore has the topic's records from: the old id, a comma, and the generation. It stays
 * when the restore ends. */
#define RW_RESTORE_ORIGIN_KEY "rollway.restore.origin"
/* Until it ends: the value that RW_CLOSING_KEY gets then, or RW_RESTORE_INHERITS. */
#define RW_RESTORE_PENDING_KEY "rollway.restore.pending"
#define RW_RESTORE_INHERITS    "inherited"
/* Retention by age counts from this time at the earliest. It stays when the restore ends. */
#define RW_RESTORE_TIME_KEY "rollway.restore.time.ms"
/* A mirror is a restore that goes on until the promotion. Until then: the source's brokers. */
#define RW_MIRROR_SOURCE_KEY "rollway.restore.source"
/* Its mirror takes all topics of the source, so a promotion of all has to. */
#define RW_MIRROR_ALL_KEY "rollway.restore.all.topics"
/* The copy has every tombstone that the source had at this time. */
#define RW_MIRROR_CURRENT_KEY "rollway.restore.current.ms"

/* By the values of the two keys. An operator may close a topic for other reasons, and may give a
 * restore up by opening the topic. */
static inline bool rw_is_being_restored(struct rw_str closing, struct rw_str pending)
{
    return rw_str_is(closing, "0") && pending.n > 0;
}

/* Both keys must have been asked for by name. */
static inline bool rw_settings_are_restoring(
    const struct rw_describe_configs_response_resource *topic)
{
    return rw_is_being_restored(rw_settings_value(topic, RW_CLOSING_KEY),
                                rw_settings_value(topic, RW_RESTORE_PENDING_KEY));
}

/* The same, and RW_MIRROR_SOURCE_KEY. */
static inline bool rw_settings_are_mirroring(
    const struct rw_describe_configs_response_resource *topic)
{
    return rw_settings_are_restoring(topic) && rw_settings_value(topic, RW_MIRROR_SOURCE_KEY).n > 0;
}
