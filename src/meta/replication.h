/*
 * The defaults of replication: three replicas, or one on each broker of a smaller cluster, and a
 * minimum ISR of 2 for a topic with three or more.
 *
 * A topic stores its default minimum, so that topics of earlier releases keep theirs. That is not
 * one of its settings, which tools such as Terraform would remove, and any broker's
 * min.insync.replicas overrides it.
 */
#pragma once

#include "meta/decide.h"

#define RW_MIN_ISR_KEY "min.insync.replicas"
/* A topic's `has_default_isr_of_2`, as if it were one of its keys. */
#define RW_DEFAULT_MIN_ISR_KEY "rollway.default.min.insync.replicas"
/* A controller registers it if its process is a broker too. */
#define RW_BROKER_FEATURE "rollway.broker"

static inline bool rw_replicas_get_isr_of_2(int32_t replicas)
{
    return replicas >= 3;
}

/* Without a setting of the topic or a broker. */
static inline int32_t rw_topic_default_min_isr(const struct rw_meta_topic *t)
{
    return t->has_default_isr_of_2 ? 2 : 1;
}

/* What a broker goes by for a topic without its own setting: a value that was set for that broker,
 * or for all, or the one of its file, or the topic's default. */
int64_t rw_inherited_min_isr(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                             const struct rw_meta_topic *t, int32_t broker_id);

/* The policy's default, but at most the number of brokers. One that is down counts, and so does a
 * voter that is about to register as a broker. */
int16_t rw_meta_default_replication(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                    struct rw_arena *arena);
/* The record that sets t->has_default_isr_of_2. RW_E_NOMEM. */
RW_MUST int rw_meta_add_default_min_isr(const struct rw_meta_topic *t, bool is_2,
                                        struct rw_meta_records *list);
