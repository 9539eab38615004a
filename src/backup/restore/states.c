/* See states.h. */
#include "backup/restore/states.h"

#include "admin/nodes.h"
#include "client/admin/configure.h"

/* Bytes can be damaged on their way, and a running cluster replaces its state. */
enum { TRIES = 4 };

static int ask_broker(struct rw_admin *a, struct rw_uuid life, struct rw_arena *arena,
                      void **ret_response)
{
    for (int attempt = 1;; attempt++) {
        const int rc =
            rw_admin_ask(a, RW_ANY_NODE, rw_build_list_cold_states(arena, life), ret_response);
        const struct rw_describe_cluster_response *m = *ret_response;
        if (rc || m->cold_error_code == RW_KERR_NONE)
            return rc;
        const struct rw_str why = m->cold_error_message;
        if (m->cold_error_code < 0)
            return rw_client_fail(a->err, RW_E_UNSUPPORTED, "this broker has no tiered storage");
        if (m->cold_error_code != RW_KERR_KAFKA_STORAGE_ERROR)
            return rw_client_fail_kafka(a->err, m->cold_error_code, why.p, why.n, "the bucket");
        if (attempt == TRIES)
            return rw_admin_refuse(a, RW_E_BROKER, "run `rollway cold check` on a broker",
                                   "the bucket cannot be read: %.*s", why.n, why.p);
    }
}

static void take_lives(const struct rw_describe_cluster_response *m, struct rw_arena *arena,
                       struct rw_bucket_lives *ret_lives)
{
    const size_t n = m->n_cold_states > 0 ? (size_t)m->n_cold_states : 0;
    struct rw_cold_state_name *names = rw_arena_array(arena, n + 1, sizeof(*names));
    struct rw_cold_life *at = rw_arena_array(arena, n + 1, sizeof(*at));
    for (size_t i = 0; i < n; i++)
        names[i] = (struct rw_cold_state_name){m->cold_states[i].life,
                                               .time_ms = m->cold_states[i].time_ms};
    *ret_lives = (struct rw_bucket_lives){at,
                                          rw_cold_lives(names, n, m->cold_life, at),
                                          {m->cold_restored_ms, m->cold_taken_over_ms},
                                          m->cold_life};
}

int rw_bucket_lives_ask(struct rw_admin *a, struct rw_arena *arena,
                        struct rw_bucket_lives *ret_lives)
{
    void *response = NULL;
    const int rc = ask_broker(a, (struct rw_uuid){0}, arena, &response);
    if (!rc)
        take_lives(response, arena, ret_lives);
    return rc;
}

int rw_bucket_state_load(struct rw_admin *a, struct rw_uuid life, struct rw_arena *arena,
                         struct rw_bucket_state *ret_state)
{
    struct rw_bucket_state s = {.name.life = life};
    char key[RW_COLD_STATE_KEY_SIZE];
    int rc = RW_E_CORRUPT;
    for (int attempt = 0; rc == RW_E_CORRUPT && attempt < TRIES; attempt++) {
        void *response = NULL;
        if ((rc = ask_broker(a, life, arena, &response)) != RW_OK)
            return rc;
        const struct rw_describe_cluster_response *m = response;
        for (int32_t i = 0; i < m->n_cold_states; i++)
            if (rw_uuid_eq(m->cold_states[i].life, life) &&
                m->cold_states[i].time_ms > s.name.time_ms)
                s.name.time_ms = m->cold_states[i].time_ms;
        rc = rw_cold_state_decode(m->cold_state, arena, &s.is);
    }
    rw_cold_state_key(&s.name, key);
    if (rc == RW_E_UNSUPPORTED)
        return rw_client_fail(a->err, rc, "a newer Rollway has written %s", key);
    if (rc == RW_E_CORRUPT)
        return rw_admin_refuse(a, rc,
                               "remove that object from the bucket to use the previous state",
                               "%s is corrupt", key);
    if (rc)
        return rw_client_no_memory(a->err);
    *ret_state = s;
    return RW_OK;
}

bool rw_bucket_has_origin(const struct rw_bucket_lives *all, struct rw_uuid of_backup)
{
    for (size_t i = 0; i < all->n; i++)
        if (rw_cold_life_may_be_origin(all->at[i].newest.life, of_backup))
            return true;
    return false;
}

/* The user may lack the permission to read a broker's settings. */
int rw_bucket_fail_without_origin(struct rw_admin *a, const char *hint, struct rw_arena *arena)
{
    const struct rw_describe_configs_response_resource *all = NULL;
    struct rw_str prefix = RW_STR_NULL;
    if (!rw_cluster_refresh(a->cluster, NULL, 0, false, a->err) && a->cluster->n_nodes > 0 &&
        !rw_admin_settings_of_broker(a, a->cluster->nodes[0].id, arena, &all))
        prefix = rw_settings_value(all, "rollway.cold.prefix");
    if (!prefix.p)
        return rw_admin_refuse(a, RW_E_NOT_FOUND, hint, RW_BUCKET_LACKS_ORIGIN);
    return rw_admin_refuse(a, RW_E_NOT_FOUND, hint,
                           RW_BUCKET_LACKS_ORIGIN " under the prefix \"%.*s\"", prefix.n, prefix.p);
}

int rw_bucket_fail_without_state(struct rw_admin *a, const struct rw_bucket_lives *all,
                                 struct rw_arena *arena)
{
    if (rw_ownership_is_copy(all->own))
        return rw_bucket_fail_without_origin(
            a,
            "check rollway.cold.bucket and rollway.cold.prefix; if that "
            "cluster and its objects are gone, use --take-over --force",
            arena);
    return rw_admin_refuse(a, RW_E_NOT_FOUND,
                           "give the brokers the rollway.cold.bucket and rollway.cold.prefix of "
                           "the lost cluster. A partition of this cluster whose replicas are all "
                           "lost needs no restore: it reloads its objects when it gets a leader",
                           "the bucket has no state of another cluster");
}
