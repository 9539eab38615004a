/*
 * Which settings of topics, groups and brokers may be stored while the cluster runs. The controller
 * decides by these rules. A broker applies them too before it asks a controller elsewhere, because
 * Apache Kafka's takes keys and values that mean nothing here.
 *
 * The first three functions are those of struct rw_meta_policy, which describes them.
 */
#pragma once

#include "config/config.h"
#include "meta/decide.h"

/* The canonical value of a key that the table has ends with a NUL. */
RW_MUST int rw_rules_check_value(enum rw_meta_setting kind, struct rw_str name, struct rw_str value,
                                 struct rw_arena *arena, struct rw_str *ret_value,
                                 struct rw_str *ret_why);
/* file: the node's own configuration; current: that with the stored settings on top. */
RW_MUST int rw_rules_check_all(const struct rw_config *file, const struct rw_config *current,
                               enum rw_meta_setting kind, const struct rw_pair *own, size_t n_own,
                               struct rw_arena *arena, struct rw_str *ret_why);
bool rw_rules_is_list(const struct rw_config *file, enum rw_meta_setting kind, struct rw_str name,
                      struct rw_str *ret_value);
/* Fills in what a topic inherits. The policy is valid as long as `current`. */
void rw_rules_topic_defaults(const struct rw_config *current, struct rw_meta_policy *policy);
