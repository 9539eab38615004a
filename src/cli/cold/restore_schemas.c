/* The schemas of the chosen life, which a broker fetches from the bucket. */
#include "cli/cold/restore.h"

#include "cli/schema/choice.h"
#include "cli/schema/merge.h"
#include "cli/schema/registry.h"
#include "cold/schemas.h"

enum { CLOSINGS_MAX = 3 }; /* then it is no accident */

static int fetch_schemas(struct rw_restore *r, struct rw_schema_set *into)
{
    char life[RW_UUID_TEXT_SIZE], target[sizeof(RW_COLD_SCHEMAS_TARGET) + sizeof(life)];
    struct rw_arena arena = {0};
    struct rw_registry_reply reply;
    struct rw_err err;
    int rc = RW_E_CLOSED;
    rw_uuid_format(r->from.life, life);
    (void)snprintf(target, sizeof(target), RW_COLD_SCHEMAS_TARGET "%s", life);
    for (int i = 0; i < CLOSINGS_MAX && rc == RW_E_CLOSED; i++)
        rc = rw_cli_registry_call(r->client, "GET", target, RW_STR_NULL, &arena, &reply);
    if (!rc && (rc = rw_schema_set_read(into, reply.body, &err)))
        rw_client_fail(&r->client->err, rc, "the schemas in the bucket: %s", err.text);
    rw_arena_deinit(&arena);
    if (rc == RW_E_CLOSED)
        rw_cli_note(r->cli, "these brokers have no schema registry: if the bucket has schemas, "
                            "upgrade them and run this again");
    if (!rc || rc == RW_E_CLOSED || reply.status == 404)
        return RW_EXIT_OK;
    rw_cli_note(r->cli, "--no-schemas goes on without the schemas");
    return rw_cli_client_fail(r->client, rc);
}

static int choose_for_topics(struct rw_restore *r, struct rw_schema_set *all)
{
    struct rw_schema_choice choice = {0};
    const int rc = rw_schema_choice_begin(&choice, all);
    for (int32_t i = 0; i < r->n_topics; i++)
        rw_schema_choice_add_topic(&choice, r->topics[i].name);
    rw_schema_choice_add_unbound(&choice);
    rw_schema_choice_end(&choice, all);
    return rc ? rw_cli_out_of_memory(r->cli) : RW_EXIT_OK;
}

int rw_restore_schemas(struct rw_restore *r, bool is_dry)
{
    struct rw_schema_set all = {0};
    int status = r->args->no_schemas ? RW_EXIT_OK : fetch_schemas(r, &all);
    if (r->args->ret_schemas)
        *r->args->ret_schemas = (struct rw_cold_schemas_age){all.highest_id, r->from.time_ms};
    if (r->args->only_dates_schemas)
        rw_schema_set_deinit(&all);
    if (!status && r->args->n_topics > 0)
        status = choose_for_topics(r, &all);
    if (all.highest_id > 0 && !rw_uuid_eq(r->from.life, r->own_life))
        all.highest_id = rw_id_behind_lost_ones(all.highest_id);
    status = status ? status : rw_schemas_restore(r->client, "the bucket", &all, false, is_dry);
    rw_schema_set_deinit(&all);
    return status;
}
