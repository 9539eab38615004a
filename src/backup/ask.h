/* What both a backup and a restore ask of a cluster. */
#pragma once

#include "backup/plan/saved.h"
#include "client/admin/configure.h"
#include "config/config.h"
#include "meta/records.h"

enum rw_config_scope rw_backup_scope_of(int8_t resource_type);

enum { RW_SETTINGS_BATCH = 200 }; /* topics; their response has about a megabyte */

struct rw_settings_batch {
    int32_t node;
    const struct rw_resource *of; /* of one type */
    int32_t n;
    bool is_kafka; /* request the broker's own list of keys, instead of those that Rollway has */
};

/* One request, with a result for each resource in their order. A result may have an error. */
RW_MUST int rw_source_describe_settings(
    struct rw_admin *a, struct rw_settings_batch batch, struct rw_arena *arena,
    const struct rw_describe_configs_response_resource **ret_results);
/* Fails with that error. */
RW_MUST int rw_source_check_settings(struct rw_admin *a,
                                     const struct rw_describe_configs_response_resource *result);
/* They point into the result. */
void rw_source_known_settings(const struct rw_describe_configs_response_resource *result,
                              struct rw_arena *arena, struct rw_known_settings *into);
/* Every key of a topic, a group or a broker, also Rollway's own. */
RW_MUST int rw_backup_describe_settings(
    struct rw_admin *a, int32_t node, struct rw_resource of, struct rw_arena *arena,
    const struct rw_describe_configs_response_resource **ret_settings);
/* Appends a line for each stored SCRAM key (wire/backup.h). RW_E_UNSUPPORTED: the broker tells
 * none. */
RW_MUST int rw_backup_fetch_users(struct rw_admin *a, struct rw_buf *out);
RW_MUST int rw_backup_parse_users(struct rw_str lines, struct rw_meta_records *list);
