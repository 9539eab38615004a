/* Settings that are stored in the cluster, read and changed for a command's own purposes. */
#pragma once

#include "cli/connect.h"

#define RW_MOVE_ANSWER_MS 30000

struct rw_setting_change {
    const char *topic; /* NULL: for all brokers */
    const char *key;
    const char *value; /* NULL: it is deleted */
};

/* Those of one topic follow each other. A topic that is gone is no error. */
RW_MUST int rw_settings_change(struct rw_cli_client *c, const struct rw_setting_change *changes,
                               int32_t n, struct rw_arena *arena);
/* What was set for all brokers, as this one tells it. */
RW_MUST int rw_settings_of_all(struct rw_cli_client *c, int32_t asked, struct rw_arena *arena,
                               const struct rw_describe_configs_response_resource **ret_settings);
/* Every key of one broker. */
RW_MUST int rw_settings_of_broker(
    struct rw_cli_client *c, int32_t broker, struct rw_arena *arena,
    const struct rw_describe_configs_response_resource **ret_settings);
/* These keys of all topics that the client knows; a result for each. */
RW_MUST int rw_settings_of_topics(struct rw_cli_client *c, struct rw_str *keys, int32_t n_keys,
                                  struct rw_arena *arena,
                                  const struct rw_describe_configs_response **ret_settings);
/* NULL: it is not among them. */
const struct rw_describe_configs_response_config *rw_settings_find(
    const struct rw_describe_configs_response_resource *settings, const char *key);
/* `fallback` if it is not among them, or no number. */
int64_t rw_settings_number(const struct rw_describe_configs_response_resource *settings,
                           const char *key, int64_t fallback);
