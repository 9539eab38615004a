/* What the decisions of meta/ may know of the configuration: limits, defaults, and which values
 * keys take. */
#include <stdlib.h>
#include "config/by_name.h"
#include "config/rules.h"
#include "broker/controller/controller_private.h"
#include "broker/metadata/view.h"
#include "config/hidden.h"

static const struct rw_config *settings_of(const struct rw_controller *c)
{
    return c->overlay ? c->overlay : c->broker->config;
}

static struct rw_uuid new_id(void *arg)
{
    const struct rw_controller *c = arg;
    uint8_t random[16];
    c->broker->env->rand->fill(c->broker->env->rand, random, sizeof(random));
    return rw_uuid_v4(random);
}

/* Apache Kafka keeps a deleted topic's files for file.delete.delay.ms, so an operator who has set
 * that to 0 wants them gone. */
static int deletion_delay_ms(void *arg, const struct rw_meta_topic *t, int64_t *ret_ms)
{
    struct rw_topic_config c;
    const int rc = rw_topic_config_of(settings_of(arg), t, &c);
    if (rc == RW_OK)
        *ret_ms = c.log.file_delete_delay_ms == 0 ? 0 : c.deletion_delay_ms;
    return rc;
}

/* Apache Kafka 4 ends at its start when a topic has smaller segments, and may get the directory
 * back. */
static int check_segments_for_kafka(const struct rw_controller *c, const char *value,
                                    struct rw_arena *arena, struct rw_str *ret_why)
{
    const long long least = 1 << 20;
    if (!c->quorum.state.was_kafkas || strtoll(value, NULL, 10) >= least)
        return RW_OK;
    *ret_why = rw_str(
        rw_arena_printf(arena,
                        "Invalid value %s for segment.bytes: at least %lld here, since this data "
                        "directory was Apache Kafka's, which does not start again with less",
                        value, least));
    return RW_E_INVAL;
}

static int check_value(void *arg, enum rw_meta_setting kind, struct rw_str name,
                       struct rw_str value, struct rw_arena *arena, struct rw_str *ret_value,
                       struct rw_str *ret_why)
{
    const int rc = rw_rules_check_value(kind, name, value, arena, ret_value, ret_why);
    if (rc || kind != RW_META_TOPIC_SETTING || !rw_str_is(name, "segment.bytes"))
        return rc;
    return check_segments_for_kafka(arg, ret_value->p, arena, ret_why);
}

static int check_all(void *arg, enum rw_meta_setting kind, const struct rw_pair *own, size_t n_own,
                     struct rw_arena *arena, struct rw_str *ret_why)
{
    const struct rw_controller *c = arg;
    return rw_rules_check_all(c->broker->config, settings_of(c), kind, own, n_own, arena, ret_why);
}

static bool is_list(void *arg, enum rw_meta_setting kind, struct rw_str name,
                    struct rw_str *ret_value)
{
    const struct rw_controller *c = arg;
    return rw_rules_is_list(c->broker->config, kind, name, ret_value);
}

static const char *value_of(const struct rw_controller *c, const char *name)
{
    return rw_config_text(settings_of(c), name);
}

void rw_controller_note_voters(struct rw_controller *c)
{
    const struct rw_raft_voters *voters = &c->quorum.raft.log.voters;
    for (size_t i = 0; i < voters->n; i++)
        c->voters[i] = voters->items[i].key.id;
    c->policy.voters = c->voters;
    c->policy.n_voters = (int32_t)voters->n;
}

int rw_controller_configure(struct rw_controller *c)
{
    int rc = rw_view_overlay(c->broker->config, &c->image, &c->overlay);
    const struct rw_broker_config *b = rw_config_broker(settings_of(c));
    c->policy = (struct rw_meta_policy){
        .default_partitions = b->num_partitions,
        .default_replication = (int16_t)b->default_replication_factor,
        .request_partitions_max = (int32_t)b->topic_partitions_max,
        .partitions_max = (size_t)b->partitions_max,
        .has_authorizer = b->access.has_authorizer,
        .delete_enabled = b->delete_topics,
        .unclean_by_default = strcmp(value_of(c, "unclean.leader.election.enable"), "true") == 0,
        .reports = &c->reports,
        .sessions = &c->sessions,
        .node_id = b->node_id,
        .is_broker = b->is_broker,
        .cluster_id = c->quorum.self->cluster_id,
        .session_us = b->session_ms * 1000,
        .grants_short_sessions = !b->is_session_set,
        .arg = c,
        .new_id = new_id,
        .deletion_delay_ms = deletion_delay_ms,
        .check_value = check_value,
        .check_all = check_all,
        .is_hidden = rw_config_is_hidden,
        .is_list = is_list,
    };
    rw_rules_topic_defaults(settings_of(c), &c->policy);
    return rc;
}
