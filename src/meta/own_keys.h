/*
 * Settings of topics and groups that Apache Kafka lacks (rollway.*, and validation.h). Its
 * controller refuses them, but stores any key for all brokers. So that is what they are in the
 * metadata log:
 *
 *     rollway.search@topic:<topic id>        rollway.retry.backoff.ms@group:<group id>
 *
 * The image shows them as the topic's or group's own, and not among the brokers' settings.
 */
#pragma once

#include "base/arena.h"
#include "base/uuid.h"

struct rw_own_key {
    struct rw_str key;   /* as users write it */
    struct rw_str group; /* null: it is a topic's */
    struct rw_uuid topic_id;
};

/* Of a key of a topic or group. */
bool rw_key_is_own(struct rw_str key);
/* The name among the brokers' settings, in the arena; null: no memory. */
struct rw_str rw_own_key_name(const struct rw_own_key *own, struct rw_arena *arena);
/* False: it is an ordinary setting of the brokers. The strings point into `name`. */
bool rw_own_key_parse(struct rw_str name, struct rw_own_key *ret_own);
