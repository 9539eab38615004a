/* The settings by which a topic demands schemas of its records. */
#pragma once

#include "meta/image.h"

/* Which subject must have a record's id: TOPIC-key or TOPIC-value, TYPE, or TOPIC-TYPE. */
enum rw_subject_strategy { RW_UNCHECKED, RW_BY_TOPIC, RW_BY_RECORD, RW_BY_TOPIC_AND_RECORD };

/* All zero: the topic takes anything. */
struct rw_schema_rules {
    enum rw_subject_strategy parts[2]; /* of the key and of the value */
    bool checks_content;
};

static inline bool rw_schema_rules_demand(struct rw_schema_rules r)
{
    return r.parts[0] || r.parts[1];
}

static inline bool rw_schema_rules_eq(struct rw_schema_rules a, struct rw_schema_rules b)
{
    return a.parts[0] == b.parts[0] && a.parts[1] == b.parts[1] &&
           a.checks_content == b.checks_content;
}

/* t may be NULL. */
struct rw_schema_rules rw_schema_rules_of(const struct rw_meta_topic *t);
/* Any of these settings, in Confluent's, Redpanda's or our spelling. */
bool rw_key_is_validation(struct rw_str key);
bool rw_setting_demands_schemas(const struct rw_pair *setting);
