/*
 * Schemas come back through the registry's writer, before the records that use them. Only another
 * registry's topic, in a cluster where Rollway is not the writer either, comes back as a topic.
 *
 * A registry that was lost may have given ids of which no source knows, even its first ones. So
 * every other registry gets a floor for its ids, also from a source without schemas. One that does
 * not exist yet is not made for that: it will see that the cluster was restored (meta/restoring.h).
 */
#include "backup/restore/steps.h"

#include <stdio.h>
#include "backup/ask.h"
#include "backup/record_reader.h"
#include "backup/schemas/call.h"
#include "backup/schemas/choice.h"
#include "backup/schemas/merge.h"
#include "backup/schemas/stored.h"
#include "base/order.h"
#include "cold/schemas.h"
#include "meta/rollback.h"
#include "serde/record.h"

enum { CLOSINGS_MAX = 3 }; /* then it is no accident */

_Static_assert((int)RW_SCHEMA_ID_LEAP >= (int)RW_VERSIONS_MAX,
               "a lost registry may have been full");

static struct rw_schema_merge begin_merge(struct rw_restore *r)
{
    return (struct rw_schema_merge){r->caller->admin,
                                    r->caller->tell_fault,
                                    r->source ? "the backup" : "the bucket",
                                    "restore into another cluster; with --no-schemas the records "
                                    "are restored, and are decoded with this registry's schemas",
                                    .displaces = true,
                                    .is_beside = r->args.suffix != NULL};
}

/* ---- those that named topics need ---- */

static int choose_by_records(struct rw_restore *r, const struct rw_backup_log *log,
                             struct rw_schema_choice *choice)
{
    struct rw_record_reader reader;
    struct rw_framed f;
    int rc = rw_record_reader_open(&reader, &r->source->generation, log, 0);
    while (rc >= 0 && (rc = rw_record_reader_next(&reader)) == 1)
        for (int part = RW_RECORD_KEY; part <= RW_RECORD_VALUE; part++)
            if (rw_framed_find(&reader.record, (enum rw_record_part)part, &f))
                rw_schema_choice_add_id(choice, f.by_guid ? (struct rw_schema_key){-1, f.guid}
                                                          : (struct rw_schema_key){.id = f.id});
    rw_record_reader_close(&reader);
    /* Damage costs only that topic, and is told with it. */
    return rc && rc != RW_E_CORRUPT ? rw_restore_unreadable(r->caller, log->name, rc) : RW_OK;
}

/* A record may name any subject's id, so the records are read once more for that. */
static int choose_for_topics(struct rw_restore *r)
{
    struct rw_schema_choice choice = {0};
    const bool has_ids = r->schemas.n_versions + r->schemas.n_erased > 0;
    int rc = rw_schema_choice_begin(&choice, &r->schemas) ? rw_client_no_memory(rw_restore_err(r))
                                                          : RW_OK;
    for (size_t i = 0; !rc && i < r->saved.n_topics; i++) {
        const struct rw_saved_topic *t = &r->saved.topics[i];
        rw_schema_choice_add_topic(&choice, t->name);
        if (!r->source || rw_saved_lacks_cold(t))
            rw_schema_choice_add_unbound(&choice);
        for (int32_t k = 0; !rc && has_ids && k < t->n_partitions; k++)
            rc = t->partitions[k].log ? choose_by_records(r, t->partitions[k].log, &choice) : RW_OK;
    }
    rw_schema_choice_end(&choice, &r->schemas);
    return rc;
}

/* ---- from a generation ---- */

enum writer { NO_WRITER, ROLLWAY_WRITES, ANOTHER_WRITES };

static int find_writer(struct rw_restore *r, enum writer *ret_writer)
{
    const struct rw_describe_configs_response_resource *all = NULL;
    const int rc = rw_restore_find_topic(r, RW_SCHEMAS_TOPIC)
                       ? rw_backup_describe_settings(r->caller->admin, RW_ANY_NODE,
                                                     RW_OF_TOPIC(RW_SCHEMAS_TOPIC), &r->arena, &all)
                       : RW_OK;
    *ret_writer = !all                                                         ? NO_WRITER
                  : rw_str_is(rw_settings_value(all, RW_SCHEMAS_MARK), "true") ? ROLLWAY_WRITES
                                                                               : ANOTHER_WRITES;
    return rc;
}

static void leave_topic_out(struct rw_saved_cluster *s)
{
    const size_t n = s->n_topics;
    s->n_topics = 0;
    for (size_t i = 0; i < n; i++)
        if (strcmp(s->topics[i].name, RW_SCHEMAS_TOPIC) != 0)
            s->topics[s->n_topics++] = s->topics[i];
}

/* It then knows all ids that it has given. If the backup lacks its id, any other topic's id tells.
 */
static bool has_registry_lived_on(const struct rw_restore *r)
{
    const struct rw_meta_topic *registrys = rw_meta_schemas_topic(&r->source->meta), *was;
    if (rw_generation_leaves_out(&r->source->generation.manifest, RW_LEFT_OUT_SCHEMAS))
        registrys = NULL;
    for (size_t at = 0; (was = rw_map_next(&r->source->meta.by_id, &at));) {
        const struct rw_topic *t =
            !registrys || was == registrys ? rw_restore_find_topic(r, was->name) : NULL;
        if (t && rw_uuid_eq(t->id, was->id))
            return true;
    }
    return false;
}

/* Rollway cannot add to that registry, and the brokers may be too old to tell what it has. */
static int compare_with_other(struct rw_restore *r, enum writer writer, bool comes_as_topic)
{
    struct rw_schema_merge m = begin_merge(r);
    struct rw_schema_set probe = {0};
    const bool can_tell = r->schemas_highest_id > 0 && writer == ANOTHER_WRITES &&
                          !rw_schemas_export(m.admin, &probe);
    const int rc = can_tell ? rw_schema_merge_plan(&m, &r->schemas) : RW_OK;
    const size_t n_doubtful = can_tell ? m.lacking.n_versions : r->schemas.n_versions;
    if (r->source->later_schema_id > r->schemas_highest_id)
        rw_admin_tell(
            m.admin, "later generations have schema ids up to %d, which another registry may reuse",
            r->source->later_schema_id);
    if (!rc && !comes_as_topic && n_doubtful > 0)
        rw_restore_fault(r->caller, "--no-schemas skips them",
                         "the schemas of these records are not restored, and may be missing or "
                         "mean something else here: another registry writes " RW_SCHEMAS_TOPIC);
    rw_schema_merge_deinit(&m);
    rw_schema_set_deinit(&probe);
    return rc;
}

int rw_restore_load_schemas(struct rw_restore *r)
{
    const struct rw_meta_topic *was = rw_meta_schemas_topic(&r->source->meta);
    const bool is_wanted = !r->args.suffix && rw_saved_topic(&r->saved, RW_SCHEMAS_TOPIC);
    const bool is_ours = !was || rw_topic_is_registrys(was);
    const bool has_lived_on = has_registry_lived_on(r);
    enum writer writer = NO_WRITER;
    int rc =
        r->args.no_schemas ? RW_OK : rw_backup_read_schemas(&r->source->generation, &r->schemas);
    if (rc) {
        rw_admin_tell(r->caller->admin, "--no-schemas continues without the schemas");
        return rw_restore_unreadable(r->caller, RW_BACKUP_SCHEMAS_LOG, rc);
    }
    r->schemas_highest_id = r->schemas.highest_id;
    rc = is_wanted || r->args.n_topics == 0 ? RW_OK : choose_for_topics(r);
    const bool has_work =
        !r->args.no_schemas && (is_wanted || r->schemas.highest_id > 0 || !has_lived_on);
    rc = rc || !has_work ? rc : find_writer(r, &writer);
    if (is_wanted && (r->args.no_schemas || is_ours || writer == ROLLWAY_WRITES))
        leave_topic_out(&r->saved);
    if (rc || !has_work)
        return rc;
    const int32_t known_id = (int32_t)rw_max(r->schemas_highest_id, r->source->later_schema_id);
    r->schemas.highest_id =
        has_lived_on ? known_id : rw_floors((struct rw_history){.schema_id = known_id}).schema_id;
    r->has_other_registry = writer == ANOTHER_WRITES || (writer == NO_WRITER && !is_ours);
    if (r->has_other_registry && is_ours && is_wanted)
        return rw_admin_refuse(
            r->caller->admin, RW_E_EXISTS,
            "stop that registry and run rollway schema take-over, or give --no-schemas",
            "nothing was restored, because another registry writes " RW_SCHEMAS_TOPIC);
    return r->has_other_registry ? compare_with_other(r, writer, is_wanted) : RW_OK;
}

/* ---- from the bucket, where they may change at any time ---- */

static int fetch_from_bucket(struct rw_restore *r)
{
    struct rw_admin *a = r->caller->admin;
    char life[RW_UUID_TEXT_SIZE], target[sizeof(RW_COLD_SCHEMAS_TARGET) + sizeof(life)];
    struct rw_arena arena = {0};
    struct rw_registry_reply reply;
    struct rw_err err;
    int rc = RW_E_CLOSED;
    rw_uuid_format(r->state.name.life, life);
    (void)snprintf(target, sizeof(target), RW_COLD_SCHEMAS_TARGET "%s", life);
    rw_schema_set_deinit(&r->schemas);
    for (int i = 0; i < CLOSINGS_MAX && rc == RW_E_CLOSED; i++)
        rc = rw_schemas_call(a, "GET", target, RW_STR_NULL, &arena, &reply);
    if (!rc && (rc = rw_schema_set_read(&r->schemas, reply.body, &err)))
        rw_client_fail(a->err, rc, "the schemas in the bucket: %s", err.text);
    rw_arena_deinit(&arena);
    if (rc == RW_E_CLOSED) {
        rw_admin_tell(a, "these brokers have no schema registry: if the bucket has schemas, "
                         "upgrade them and run this again");
        return RW_OK;
    }
    if (rc && reply.status != 404)
        return rc;
    r->schemas_highest_id = r->schemas.highest_id;
    rc = r->args.n_topics > 0 ? choose_for_topics(r) : RW_OK;
    r->schemas.highest_id =
        rw_floors((struct rw_history){.schema_id = r->schemas_highest_id}).schema_id;
    return rc;
}

/* ---- into the cluster ---- */

static int merge(struct rw_restore *r, bool is_dry)
{
    struct rw_schema_merge m = begin_merge(r);
    int rc = rw_schema_merge_plan(&m, &r->schemas);
    if (!rc && is_dry) {
        rw_admin_tell(m.admin,
                      "schemas: %s adds %zu versions, and the registry has %zu already; new ids "
                      "will be above %d",
                      m.source, m.lacking.n_versions, m.n_present, r->schemas.highest_id);
        rw_schema_merge_tell(&m, &r->schemas);
    }
    rc = rc || is_dry ? rc : rw_schema_merge_carry_out(&m);
    rw_schema_merge_deinit(&m);
    return rc;
}

/* Records without schemas do not wait for a registry that this user or these brokers lack. */
static int set_floor(struct rw_restore *r, bool is_dry)
{
    const bool has_known_id =
        r->schemas_highest_id > 0 || (r->source && r->source->later_schema_id > 0);
    const int rc =
        has_known_id || rw_restore_find_topic(r, RW_SCHEMAS_TOPIC) ? merge(r, is_dry) : RW_OK;
    if (!rc || rc == RW_E_CANCELED)
        return rc;
    rw_admin_tell(r->caller->admin, "warning: %s. " RW_SCHEMAS_FLOOR_ADVICE,
                  rw_restore_err(r)->text, r->schemas.highest_id);
    r->args.no_schemas = true;
    return RW_OK;
}

/* Then it answers nothing before the repair, and conflicts show only afterwards. */
static bool is_registry_damaged(const struct rw_restore *r)
{
    const struct rw_damaged_replica *d = r->present.damaged;
    while (d && strcmp(d->topic, RW_SCHEMAS_TOPIC) != 0)
        d = d->next;
    return d;
}

int rw_restore_add_schemas(struct rw_restore *r, bool is_dry)
{
    const struct rw_schema_set *all = &r->schemas;
    if (r->args.no_schemas || (is_dry && is_registry_damaged(r)))
        return RW_OK;
    int rc = r->source ? RW_OK : fetch_from_bucket(r);
    const bool is_empty = all->n_versions + all->n_settings + all->n_erased == 0;
    if (!rc && !r->has_other_registry && (!is_empty || all->highest_id > 0))
        rc = is_empty ? set_floor(r, is_dry) : merge(r, is_dry);
    if (rc && rc != RW_E_EXISTS)
        rw_admin_tell(r->caller->admin,
                      "the schemas are not restored; --no-schemas leaves them out");
    return rc;
}
