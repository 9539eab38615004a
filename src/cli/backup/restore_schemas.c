/*
 * Schemas come back through the registry's writer, before the records that use them. Only another
 * registry's topic, in a cluster where Rollway is not the writer either, comes back as a topic.
 */
#include "cli/backup/cluster_restore.h"

#include "base/order.h"
#include "cli/admin/describe_configs.h"
#include "cli/backup/cluster.h"
#include "cli/backup/schemas.h"
#include "cli/move/settings.h"
#include "cli/schema/choice.h"
#include "cli/schema/merge.h"
#include "serde/record.h"
#include "wire/error.h"

static int choose_by_records(struct rw_cluster_restore *r, const struct rw_backup_log *log,
                             struct rw_schema_choice *choice)
{
    struct rw_record_reader reader;
    struct rw_framed f;
    int rc = rw_record_reader_open(&reader, &r->generation, log, 0);
    while (rc >= 0 && (rc = rw_record_reader_next(&reader)) == 1)
        for (int part = RW_RECORD_KEY; part <= RW_RECORD_VALUE; part++)
            if (rw_framed_find(&reader.record, (enum rw_record_part)part, &f))
                rw_schema_choice_add_id(choice, f.by_guid ? (struct rw_schema_key){-1, f.guid}
                                                          : (struct rw_schema_key){.id = f.id});
    rw_record_reader_close(&reader);
    return rc;
}

/* A record may name any subject's id, so the records are read once more for that. */
static int choose_for_topics(struct rw_cluster_restore *r)
{
    struct rw_schema_choice choice = {0};
    const bool has_ids = r->schemas.n_versions + r->schemas.n_erased > 0;
    int status = rw_schema_choice_begin(&choice, &r->schemas) ? rw_cli_out_of_memory(r->cli) : 0;
    for (struct rw_wanted_topic *t = r->topics; !status && t < r->topics + r->n_topics; t++) {
        rw_schema_choice_add_topic(&choice, t->was->name);
        if (t->lacks_cold)
            rw_schema_choice_add_unbound(&choice);
        for (int32_t i = 0; !status && has_ids && i < t->was->n_partitions; i++) {
            const int rc = t->logs[i] ? choose_by_records(r, t->logs[i], &choice) : RW_OK;
            if (rc && rc != RW_E_CORRUPT) /* which costs only that topic, and is told with it */
                status = rw_backup_place_fail(&r->place, t->logs[i]->name, rc);
        }
    }
    rw_schema_choice_end(&choice, &r->schemas);
    return status;
}

enum writer { NO_WRITER, ROLLWAY_WRITES, ANOTHER_WRITES };

static int find_writer(struct rw_cluster_restore *r, enum writer *ret_writer)
{
    const struct rw_describe_configs_response_resource *all = NULL;
    int rc = rw_cluster_refresh(r->client->cluster, NULL, -1, false, &r->client->err);
    const struct rw_topic *t = rw_cluster_topic(r->client->cluster, RW_SCHEMAS_TOPIC);
    const bool exists = !rc && t && t->error != RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    if (exists)
        rc = rw_backup_describe_settings(
            r->client, RW_ANY_NODE,
            (struct rw_meta_resource){RW_RESOURCE_TOPIC, .name = RW_STR_LIT(RW_SCHEMAS_TOPIC)},
            r->arena, &all);
    const struct rw_describe_configs_response_config *mark =
        exists && !rc ? rw_settings_find(all, RW_SCHEMAS_MARK) : NULL;
    *ret_writer = !exists                                  ? NO_WRITER
                  : mark && rw_str_is(mark->value, "true") ? ROLLWAY_WRITES
                                                           : ANOTHER_WRITES;
    return rc ? rw_cli_client_fail(r->client, rc) : RW_EXIT_OK;
}

static struct rw_wanted_topic *find_wanted(struct rw_cluster_restore *r)
{
    for (struct rw_wanted_topic *t = r->topics; t < r->topics + r->n_topics; t++)
        if (strcmp(t->name, RW_SCHEMAS_TOPIC) == 0)
            return t;
    return NULL;
}

static void leave_topic_out(struct rw_cluster_restore *r, struct rw_wanted_topic *t)
{
    if (t)
        memmove(t, t + 1, (size_t)(r->topics + --r->n_topics - t) * sizeof(*t));
}

/* Rollway cannot add to that registry, and the brokers may be too old to tell what it has. */
static int compare_with_other(struct rw_cluster_restore *r, enum writer writer, bool comes_as_topic)
{
    struct rw_schema_merge m = {r->client, "the backup",
                                "restore into another cluster, or give --no-schemas",
                                .displaces = true};
    struct rw_schema_set probe = {0};
    const bool can_tell = writer == ANOTHER_WRITES && !rw_schemas_export(r->client, &probe);
    const int status = can_tell ? rw_schema_merge_plan(&m, &r->schemas) : RW_EXIT_OK;
    const size_t n_doubtful = can_tell ? m.lacking.n_versions : r->schemas.n_versions;
    if (!status && !comes_as_topic && n_doubtful > 0)
        rw_cli_note(r->cli, "the schemas of these records are not restored, and may be missing or "
                            "mean something else here: another registry writes " RW_SCHEMAS_TOPIC);
    rw_schema_merge_deinit(&m);
    rw_schema_set_deinit(&probe);
    rw_schema_set_deinit(&r->schemas);
    return status;
}

int rw_cluster_restore_read_schemas(struct rw_cluster_restore *r)
{
    const struct rw_meta_topic *was = rw_meta_schemas_topic(&r->meta);
    struct rw_wanted_topic *wanted = find_wanted(r);
    const bool wants_all = wanted || rw_cli_operand_count(r->cli) == 1;
    enum writer writer = NO_WRITER;
    if (rw_cli_has(r->cli, "no-schemas")) {
        leave_topic_out(r, wanted);
        return RW_EXIT_OK;
    }
    const int rc = rw_backup_read_schemas(&r->generation, &r->schemas);
    if (rc) {
        rw_cli_note(r->cli, "--no-schemas goes on without the schemas");
        return rw_backup_place_fail(&r->place, RW_BACKUP_SCHEMAS_LOG, rc);
    }
    const int32_t own_id = r->schemas_highest_id = r->schemas.highest_id;
    const int32_t later_id =
        rw_generations_later_id(r->cli, r->place.path.s, &r->all, &r->generation.name);
    r->schemas.highest_id = (int32_t)rw_max(own_id, later_id);
    int status = wants_all ? RW_EXIT_OK : choose_for_topics(r);
    const bool is_ours = !was || rw_topic_is_registrys(was);
    r->has_other_registry = !is_ours;
    if (status || (!wanted && r->schemas.highest_id == 0) || (status = find_writer(r, &writer)))
        return status;
    if (is_ours || writer == ROLLWAY_WRITES)
        leave_topic_out(r, wanted);
    r->has_other_registry = writer == ANOTHER_WRITES || (writer == NO_WRITER && !is_ours);
    const struct rw_topic *own = rw_cluster_topic(r->client->cluster, RW_SCHEMAS_TOPIC);
    const bool has_lived_on = writer != NO_WRITER && was && own && rw_uuid_eq(own->id, was->id);
    if (r->schemas.highest_id > 0 && !has_lived_on && !r->has_other_registry)
        r->schemas.highest_id = rw_id_behind_lost_ones(r->schemas.highest_id);
    if (!r->has_other_registry)
        return RW_EXIT_OK;
    if (is_ours && wanted)
        return rw_cli_fail(
            r->cli, RW_EXIT_EXISTS,
            "stop that registry and run rollway schema take-over, or give --no-schemas",
            "nothing was restored, because another registry writes " RW_SCHEMAS_TOPIC);
    if (later_id > own_id)
        rw_cli_note(r->cli,
                    "later generations have schema ids up to %d, which another registry may "
                    "give again",
                    later_id);
    return compare_with_other(r, writer, wanted != NULL);
}

int rw_cluster_restore_schemas(struct rw_cluster_restore *r, bool is_dry)
{
    return rw_schemas_restore(r->client, "the backup", &r->schemas, rw_cli_has(r->cli, "suffix"),
                              is_dry);
}
