/* The topic of the schema registry, and the mark by which Rollway is its only writer. */
#pragma once

#include "meta/image.h"
#include "meta/log_topics.h"
#include "meta/masking.h"
#include "wire/messages.h"

#define RW_SCHEMAS_TOPIC "_schemas"
#define RW_SCHEMAS_MARK  "rollway.schemas.writer"
/* A broker that obeys the mark, and checks records' schemas, registers it. A level of the cluster
 * would close the way back to the release before for those who register no schema. */
#define RW_SCHEMAS_FEATURE "rollway.schemas"
/* Of the topic that Rollway makes. Apache Kafka's controller stores the mark in a second step, and
 * by this odd size a topic that still waits for it is told from another registry's. */
#define RW_SCHEMAS_SEGMENT_BYTES "16777259"
#define RW_SCHEMAS_IS_KEPT                                                                         \
    "Only the schema registry changes " RW_SCHEMAS_TOPIC ", while it has " RW_SCHEMAS_MARK "=true"

/* t and b may be NULL. */
bool rw_topic_is_registrys(const struct rw_meta_topic *t);
/* Rollway has made it, and it has no mark. */
bool rw_topic_awaits_mark(const struct rw_meta_topic *t);
bool rw_meta_knows_schemas(const struct rw_meta_broker *b);
static inline const struct rw_meta_topic *rw_meta_schemas_topic(const struct rw_meta *meta)
{
    return rw_meta_topic(meta, RW_STR_LIT(RW_SCHEMAS_TOPIC));
}

/* Words that say why a topic may not have these settings now, in the arena; null: it may. */
struct rw_str rw_schemas_mark_problem(const struct rw_meta *meta, struct rw_str topic,
                                      int32_t n_partitions, const struct rw_pair *own, size_t n_own,
                                      struct rw_arena *arena);
/* Such a broker is not let in. (decide_registration.c) */
bool rw_meta_would_ignore_mark(const struct rw_meta *meta,
                               const struct rw_broker_registration_request *in);
