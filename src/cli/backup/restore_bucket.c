/* The bucket of cold storage has a newer state of the backup's cluster, unless this is that
 * cluster. Its tiered topics are restored first, and the backup then adds what they lack. */
#include "cli/backup/cluster_restore.h"

#include "cli/cold/restore.h"
#include "cli/move/settings.h"
#include "meta/tiering.h"

int rw_cluster_restore_find_cold_storage(struct rw_cluster_restore *r)
{
    struct rw_cluster *cluster = r->client->cluster;
    const struct rw_describe_configs_response_resource *all = NULL;
    int rc = rw_cluster_refresh(cluster, NULL, -1, false, &r->client->err);
    if (!rc && cluster->n_nodes == 0)
        rc = rw_client_fail(&r->client->err, RW_E_REFUSED, "the cluster has no broker yet");
    rc = rc ? rc : rw_settings_of_broker(r->client, cluster->nodes[0].id, r->arena, &all);
    if (rc)
        return rw_cli_client_fail(r->client, rc);
    const struct rw_describe_configs_response_config *k =
        rw_settings_find(all, "remote.log.storage.system.enable");
    r->has_cold_storage = k && rw_str_is(k->value, "true");
    return RW_EXIT_OK;
}

/* Such a topic may have gone on in the bucket, and would give those offsets out again. */
static bool writes_tiered_topic(const struct rw_cluster_restore *r)
{
    for (const struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++)
        if (rw_topic_is_written(t) && rw_settings_are_tiered(t->was->configs, t->was->n_configs))
            return true;
    return false;
}

int rw_cluster_restore_from_bucket(struct rw_cluster_restore *r, bool is_dry)
{
    const struct rw_meta_topic *life = rw_meta_topic(&r->meta, RW_STR_LIT("__consumer_offsets"));
    const struct rw_topic *own = rw_cluster_topic(r->client->cluster, "__consumer_offsets");
    const int n = rw_cli_operand_count(r->cli) - 1;
    if (!r->has_cold_storage || rw_cli_has(r->cli, "no-cold") || rw_cli_has(r->cli, "suffix") ||
        !life || (own && rw_uuid_eq(own->id, life->id)))
        return RW_EXIT_OK;
    if (is_dry && writes_tiered_topic(r)) {
        const int status = rw_cold_restore_check_origin(
            r->client, r->arena, life->id,
            "check rollway.cold.bucket and rollway.cold.prefix; if that cluster's objects are gone "
            "or not wanted, use --no-cold");
        if (status)
            return status;
    }
    const char **topics = rw_arena_array(r->arena, (size_t)n + 1, sizeof(*topics));
    if (!topics)
        return rw_cli_out_of_memory(r->cli);
    for (int i = 0; i < n; i++)
        topics[i] = rw_cli_operand(r->cli, i + 1);
    const struct rw_cold_restore_args args = {.life = life->id,
                                              .topics = topics,
                                              .n_topics = n,
                                              .replicas = (int)rw_cli_int(r->cli, "replicas", 0),
                                              .is_dry = is_dry,
                                              .no_acls = true,
                                              .no_schemas = rw_cli_has(r->cli, "no-schemas"),
                                              .only_dates_schemas = r->has_other_registry,
                                              .ret_schemas = &r->schemas_in_bucket,
                                              .takes_over = rw_cli_has(r->cli, "take-over"),
                                              .is_optional = true};
    const int status = rw_cold_restore(r->client, r->arena, &args);
    if (is_dry && r->has_other_registry && r->schemas_in_bucket.highest_id > r->schemas_highest_id)
        rw_cli_note(r->cli,
                    "the bucket has schema ids up to %d, which the backup lacks: before the other "
                    "registry starts, run rollway schema take-over and rollway cold restore",
                    r->schemas_in_bucket.highest_id);
    if (status == RW_EXIT_NOT_FOUND && is_dry)
        rw_cli_note(r->cli, "cold storage has nothing newer of these topics");
    return status == RW_EXIT_NOT_FOUND ? RW_EXIT_OK : status;
}
