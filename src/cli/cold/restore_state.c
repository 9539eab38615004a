/* Finds the state to restore. A broker reads the bucket, so the command needs no keys to it. */
#include "base/datetime.h"
#include "base/json.h"
#include "cli/cold/restore.h"
#include "cli/move/settings.h"
#include "cli/table.h"

#define NO_ORIGIN "the bucket has no state of the cluster that was backed up"

enum {
    TRIES = 4
}; /* bytes can be damaged on their way, and a running cluster replaces its state */

struct lives {
    struct rw_cold_life *at;
    size_t n;
};

static int ask_broker(struct rw_restore *r, struct rw_uuid life,
                      const struct rw_describe_cluster_response **ret_answer)
{
    const struct rw_describe_cluster_request request = {
        .endpoint_type = 1, .include_cold_states = true, .cold_state_of = life};
    for (int attempt = 1;; attempt++) {
        void *response;
        const int rc = rw_cli_client_call(r->client, RW_ANY_NODE, RW_API_DESCRIBE_CLUSTER,
                                          INT16_MAX, &request, r->arena, &response);
        if (rc)
            return rw_cli_client_fail(r->client, rc);
        const struct rw_describe_cluster_response *m = *ret_answer = response;
        if (m->cold_error_code == RW_KERR_NONE)
            return RW_EXIT_OK;
        if (m->cold_error_code < 0)
            return rw_cli_fail(r->cli, RW_EXIT_FAILED, NULL, "this broker has no cold storage");
        if (m->cold_error_code != RW_KERR_KAFKA_STORAGE_ERROR)
            return rw_cli_client_fail_kafka(r->client, m->cold_error_code, m->cold_error_message,
                                            "the bucket");
        if (attempt == TRIES)
            return rw_cli_fail(r->cli, RW_EXIT_FAILED, "run `rollway cold check` on a broker",
                               "the bucket cannot be read: %.*s", m->cold_error_message.n,
                               m->cold_error_message.p);
    }
}

static int take_lives(struct rw_restore *r, const struct rw_describe_cluster_response *m,
                      bool with_own, struct lives *ret)
{
    const size_t n = m->n_cold_states > 0 ? (size_t)m->n_cold_states : 0;
    struct rw_cold_state_name *names = rw_arena_array(r->arena, n + 1, sizeof(*names));
    *ret = (struct lives){.at = rw_arena_array(r->arena, n + 1, sizeof(*ret->at))};
    if (!names || !ret->at)
        return rw_cli_out_of_memory(r->cli);
    for (size_t i = 0; i < n; i++)
        names[i] = (struct rw_cold_state_name){m->cold_states[i].life,
                                               .time_ms = m->cold_states[i].time_ms};
    ret->n = rw_cold_lives(names, n, with_own ? (struct rw_uuid){0} : m->cold_life, ret->at);
    return RW_EXIT_OK;
}

static int ask_for_lives(struct rw_restore *r, struct lives *ret)
{
    const struct rw_describe_cluster_response *m = NULL;
    int status = ask_broker(r, (struct rw_uuid){0}, &m);
    if (status || !m || (status = take_lives(r, m, false, ret)))
        return status;
    r->own = (struct rw_ownership){m->cold_restored_ms, m->cold_taken_over_ms};
    r->own_life = m->cold_life;
    r->lives = ret->at;
    r->n_lives = ret->n;
    return RW_EXIT_OK;
}

static bool has_origin(struct lives all, struct rw_uuid of_backup)
{
    for (size_t i = 0; i < all.n; i++)
        if (rw_cold_life_may_be_origin(all.at[i].newest.life, of_backup))
            return true;
    return false;
}

/* The caller may lack the right to read a broker's settings. */
static int fail_without_origin(struct rw_restore *r, const char *hint)
{
    struct rw_cluster *cluster = r->client->cluster;
    const struct rw_describe_configs_response_resource *all = NULL;
    const struct rw_describe_configs_response_config *prefix = NULL;
    if (!rw_cluster_refresh(cluster, NULL, 0, false, &r->client->err) && cluster->n_nodes > 0 &&
        !rw_settings_of_broker(r->client, cluster->nodes[0].id, r->arena, &all))
        prefix = rw_settings_find(all, "rollway.cold.prefix");
    if (!prefix || !prefix->value.p)
        return rw_cli_fail(r->cli, RW_EXIT_NOT_FOUND, hint, NO_ORIGIN);
    return rw_cli_fail(r->cli, RW_EXIT_NOT_FOUND, hint, NO_ORIGIN " under the prefix \"%.*s\"",
                       prefix->value.n, prefix->value.p);
}

int rw_cold_restore_check_origin(struct rw_cli_client *client, struct rw_arena *arena,
                                 struct rw_uuid life, const char *hint)
{
    struct rw_restore r = {.cli = client->cli, .client = client, .arena = arena};
    struct lives all = {0};
    const int status = ask_for_lives(&r, &all);
    return status || has_origin(all, life) ? status : fail_without_origin(&r, hint);
}

/* A take-over lets the producers of a copy go on, so the state of a stranger must not do for it. */
static int list_lives(struct rw_restore *r, struct lives *ret)
{
    const struct rw_cold_restore_args *args = r->args;
    const int status = ask_for_lives(r, ret);
    if (status || args->is_optional)
        return status || ret->n > 0 ? status : RW_EXIT_NOT_FOUND;
    r->lacks_origin = rw_ownership_is_copy(r->own) && !has_origin(*ret, r->own_life) &&
                      (ret->n == 0 || (args->takes_over && !args->from));
    if (r->lacks_origin && args->is_forced) {
        rw_cli_note(r->cli, NO_ORIGIN ", so its topics go on from where the backup ends");
        return RW_EXIT_NOT_FOUND;
    }
    if (r->lacks_origin)
        return fail_without_origin(r, "check rollway.cold.bucket and rollway.cold.prefix; if that "
                                      "cluster and its objects are gone, use --take-over --force");
    if (ret->n == 0)
        return rw_cli_fail(r->cli, RW_EXIT_NOT_FOUND,
                           "give the brokers the rollway.cold.bucket and rollway.cold.prefix of "
                           "the lost cluster. A partition of this cluster whose replicas are all "
                           "lost needs no restore: it takes up its objects when it gets a leader",
                           "the bucket has no state of another cluster");
    return RW_EXIT_OK;
}

int rw_restore_load_life(struct rw_restore *r, struct rw_uuid life)
{
    int rc = RW_E_CORRUPT;
    for (int attempt = 0; rc == RW_E_CORRUPT && attempt < TRIES; attempt++) {
        const struct rw_describe_cluster_response *m = NULL;
        struct lives all = {0};
        int status = ask_broker(r, life, &m);
        if (status || !m || (status = take_lives(r, m, true, &all)))
            return status;
        for (size_t i = 0; i < all.n; i++)
            if (rw_uuid_eq(all.at[i].newest.life, life))
                r->from = all.at[i].newest;
        rc = rw_cold_state_decode(m->cold_state, r->arena, &r->state);
    }
    char key[RW_COLD_STATE_KEY_SIZE];
    rw_cold_state_key(&r->from, key);
    if (rc == RW_E_UNSUPPORTED)
        return rw_cli_fail(r->cli, RW_EXIT_FAILED, NULL, "a newer Rollway has written %s", key);
    if (rc == RW_E_CORRUPT)
        return rw_cli_fail(r->cli, RW_EXIT_FAILED,
                           "remove that object from the bucket, and the state before it is taken",
                           "%s is damaged", key);
    return rc ? rw_cli_out_of_memory(r->cli) : RW_EXIT_OK;
}

static int load_chosen(struct rw_restore *r, struct lives all, const char *wanted)
{
    const struct rw_cold_life *life = wanted ? NULL : rw_cold_latest_life(all.at, all.n);
    for (size_t i = 0; wanted && i < all.n; i++) {
        char id[RW_UUID_TEXT_SIZE];
        rw_uuid_format(all.at[i].newest.life, id);
        life = strcmp(id, wanted) == 0 ? &all.at[i] : life;
    }
    if (!life && wanted)
        return rw_cli_fail(r->cli, RW_EXIT_NOT_FOUND, "rollway cold restore --list shows them",
                           "the bucket has no state of another cluster with the id %s", wanted);
    if (!life)
        return rw_cli_fail(r->cli, RW_EXIT_USAGE,
                           "rollway cold restore --list shows them; choose one with --from",
                           "%zu clusters have written to the bucket at the same time", all.n);
    if (!wanted && all.n > 1)
        rw_cli_note(r->cli,
                    "%zu clusters have written to the bucket, one after the other. The last is "
                    "taken; if that was a drill, see --list and --from.",
                    all.n);
    return rw_restore_load_life(r, life->newest.life);
}

/* The last that came from this __consumer_offsets. */
static int load_related(struct rw_restore *r, struct lives all)
{
    const struct rw_cold_life *life = NULL;
    for (size_t i = 0; i < all.n; i++)
        if (rw_cold_lives_are_related(all.at[i].newest.life, r->args->life) &&
            (!life || all.at[i].first_ms > life->first_ms))
            life = &all.at[i];
    return life ? rw_restore_load_life(r, life->newest.life) : RW_EXIT_NOT_FOUND;
}

/* A drill ends without topics, and must not stand in the way of the restore that it was for. */
int rw_restore_load_state(struct rw_restore *r)
{
    const char *wanted = r->args->from;
    struct lives all = {0};
    int status = list_lives(r, &all);
    if (!status && !rw_uuid_eq(r->args->life, (struct rw_uuid){0}))
        return load_related(r, all);
    while (!status && !(status = load_chosen(r, all, wanted)) && !wanted && all.n > 1 &&
           r->state.n_topics == 0) {
        rw_cli_note(r->cli, "it had no tiered topic in the end, and is passed over");
        const size_t last = (size_t)(rw_cold_latest_life(all.at, all.n) - all.at);
        const struct rw_cold_life passed = all.at[last];
        all.at[last] = all.at[--all.n];
        all.at[all.n] = passed;
    }
    return status;
}

int rw_restore_list_states(struct rw_restore *r)
{
    static const char *const columns[] = {"ID", "CLUSTER", "FIRST", "LAST", ">TOPICS", NULL};
    struct lives all = {0};
    struct rw_table table;
    struct rw_json j;
    int status = list_lives(r, &all);
    if (status)
        return status;
    rw_table_init(&table, columns);
    if (rw_cli_json(r->cli))
        j = rw_json_begin_array(rw_cli_out(r->cli), 2);
    for (size_t i = 0; i < all.n; i++) {
        char id[RW_UUID_TEXT_SIZE], time[RW_TIME_SIZE];
        const int loaded = rw_restore_load_life(r, all.at[i].newest.life);
        status = status ? status : loaded;
        if (loaded)
            continue;
        rw_uuid_format(r->from.life, id);
        if (rw_cli_json(r->cli)) {
            rw_json_object(&j, NULL);
            rw_json_cstr(&j, "id", id);
            rw_json_str(&j, "cluster_id", r->state.cluster_id);
            rw_json_int(&j, "first_ms", all.at[i].first_ms);
            rw_json_int(&j, "last_ms", r->from.time_ms);
            rw_json_int(&j, "topics", r->state.n_topics);
            rw_json_end(&j);
        }
        rw_table_cell(&table, "%s", id);
        rw_table_cell_n(&table, r->state.cluster_id.p, r->state.cluster_id.n);
        rw_table_cell(&table, "%s", rw_time_format(time, all.at[i].first_ms));
        rw_table_cell(&table, "%s", rw_time_format(time, r->from.time_ms));
        rw_table_cell(&table, "%d", r->state.n_topics);
    }
    if (rw_cli_json(r->cli))
        rw_json_finish(&j);
    else
        rw_cli_print_table(r->cli, &table);
    rw_table_deinit(&table);
    return status;
}
