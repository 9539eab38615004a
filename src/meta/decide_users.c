/* AlterUserScramCredentials and DescribeUserScramCredentials (KIP-554). The client has salted the
 * password; what is stored is not enough to log in. */
#include "base/same.h"
#include "meta/decide_security.h"
#include "sasl/scram_keys.h"
#include "wire/error.h"

typedef struct rw_alter_user_scram_credentials_response_result altered;
typedef struct rw_describe_user_scram_credentials_response_result described;

static int refuse_change(altered *row, int16_t error, const char *why)
{
    row->error_code = error;
    row->error_message = rw_str(why);
    return RW_OK;
}

static bool is_well_named(altered *row, int8_t mechanism)
{
    if (row->user.n <= 0 || memchr(row->user.p, 0, (size_t)row->user.n))
        refuse_change(row, RW_KERR_UNACCEPTABLE_CREDENTIAL,
                      "Username must not be empty, or have a NUL in it");
    else if (mechanism != RW_META_SCRAM_SHA_256 && mechanism != RW_META_SCRAM_SHA_512)
        refuse_change(row, RW_KERR_UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism");
    return !row->error_code;
}

static int delete_password(const struct rw_meta *meta,
                           const struct rw_alter_user_scram_credentials_request_deletion *d,
                           altered *row, struct rw_meta_records *list)
{
    if (!is_well_named(row, d->mechanism))
        return RW_OK;
    if (!rw_meta_scram(meta, d->name, d->mechanism))
        return refuse_change(row, RW_KERR_RESOURCE_NOT_FOUND,
                             "Attempt to delete a user credential that does not exist");
    struct rw_remove_user_scram_credential_record *r =
        rw_meta_add(list, RW_REMOVE_USER_SCRAM_CREDENTIAL_RECORD);
    if (!r)
        return RW_E_NOMEM;
    r->name = d->name;
    r->mechanism = d->mechanism;
    return RW_OK;
}

static int set_password(const struct rw_alter_user_scram_credentials_request_upsertion *u,
                        altered *row, struct rw_meta_records *list)
{
    if (!is_well_named(row, u->mechanism))
        return RW_OK;
    if (u->iterations < RW_META_ITERATIONS_MIN)
        return refuse_change(row, RW_KERR_UNACCEPTABLE_CREDENTIAL,
                             "Too few iterations: 4096 to 16384 are allowed");
    if (u->iterations > RW_META_ITERATIONS_MAX)
        return refuse_change(row, RW_KERR_UNACCEPTABLE_CREDENTIAL,
                             "Too many iterations: 4096 to 16384 are allowed");
    const size_t n = rw_scram_size(u->mechanism);
    const uint8_t *keys = u->salted_password.p;
    /* A restore has only the stored key and the server key, and sends both in its place. */
    if (u->salted_password.n == 2 * n)
        return rw_meta_add_scram(
            list, &(struct rw_meta_scram){
                      u->name, u->mechanism, u->iterations, u->salt, {keys, n}, {keys + n, n}});
    if (u->salted_password.n != n)
        return refuse_change(row, RW_KERR_UNACCEPTABLE_CREDENTIAL,
                             "The salted password is not as long as this mechanism's hash");
    return rw_meta_add_password(list, u->name, u->mechanism, u->iterations, u->salt,
                                u->salted_password);
}

int rw_meta_add_password(struct rw_meta_records *list, struct rw_str user, int8_t mechanism,
                         int32_t iterations, struct rw_slice salt, struct rw_slice salted)
{
    const size_t n = rw_scram_size(mechanism);
    uint8_t *keys = rw_arena_array(list->arena, 2, n);
    if (!keys)
        return RW_E_NOMEM;
    rw_scram_keys(mechanism, salted, keys, keys + n);
    return rw_meta_add_scram(
        list, &(struct rw_meta_scram){user, mechanism, iterations, salt, {keys, n}, {keys + n, n}});
}

int rw_decide_alter_users(const struct rw_meta *meta,
                          const struct rw_alter_user_scram_credentials_request *in,
                          struct rw_alter_user_scram_credentials_response *out,
                          struct rw_meta_records *list)
{
    const int32_t n = in->n_deletions + in->n_upsertions;
    struct rw_str *users = rw_arena_array(list->arena, (size_t)n + 1, sizeof(*users));
    int32_t *same;
    out->results = rw_arena_array(list->arena, (size_t)n + 1, sizeof(*out->results));
    for (int32_t i = 0; users && i < n; i++)
        users[i] =
            i < in->n_deletions ? in->deletions[i].name : in->upsertions[i - in->n_deletions].name;
    int rc = users && out->results ? rw_find_same(users, n, list->arena, &same) : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < n; i++) {
        if (same[i] >= 0 && same[i] < i)
            continue;
        altered *row = &out->results[out->n_results++];
        *row = (altered){.user = users[i], .error_message = RW_STR_NULL};
        if (same[i] >= 0)
            rc = refuse_change(row, RW_KERR_DUPLICATE_RESOURCE,
                               "A user credential cannot be altered twice in the same request");
        else if (i < in->n_deletions)
            rc = delete_password(meta, &in->deletions[i], row, list);
        else
            rc = set_password(&in->upsertions[i - in->n_deletions], row, list);
    }
    return rc;
}

/* ---- describing ---- */

static bool describe_user(const struct rw_meta *meta, struct rw_str user, described *row,
                          struct rw_arena *arena)
{
    bool fine = true;
    *row = (described){.error_message = RW_STR_NULL};
    row->user = rw_meta_tell(arena, user, &fine);
    row->credential_infos = rw_arena_array(arena, 2, sizeof(*row->credential_infos));
    if (!row->credential_infos)
        return false;
    for (int m = RW_META_SCRAM_SHA_256; m <= RW_META_SCRAM_SHA_512; m++) {
        const struct rw_meta_scram *s = rw_meta_scram(meta, user, (int8_t)m);
        if (!s)
            continue;
        row->credential_infos[row->n_credential_infos].mechanism = s->mechanism;
        row->credential_infos[row->n_credential_infos++].iterations = s->iterations;
    }
    if (row->n_credential_infos == 0) {
        row->error_code = RW_KERR_RESOURCE_NOT_FOUND;
        row->error_message =
            RW_STR_LIT("Attempt to describe a user credential that does not exist");
    }
    return fine;
}

int rw_meta_describe_users(const struct rw_meta *meta,
                           const struct rw_describe_user_scram_credentials_request *in,
                           struct rw_describe_user_scram_credentials_response *out,
                           struct rw_arena *arena)
{
    const bool wants_all = in->n_users <= 0;
    const int32_t n = wants_all ? (int32_t)meta->scrams.n : in->n_users;
    const struct rw_meta_scram **all = wants_all ? rw_meta_scrams(meta, arena) : NULL;
    struct rw_str *users = rw_arena_array(arena, (size_t)n + 1, sizeof(*users));
    int32_t *same;
    out->results = rw_arena_array(arena, (size_t)n + 1, sizeof(*out->results));
    if (!users || !out->results || (wants_all && !all))
        return RW_E_NOMEM;
    for (int32_t i = 0; i < n; i++)
        users[i] = wants_all ? all[i]->user : in->users[i].name;
    int rc = rw_find_same(users, n, arena, &same);
    for (int32_t i = 0; rc == RW_OK && i < n; i++) {
        if (same[i] >= 0 && same[i] < i)
            continue;
        described *row = &out->results[out->n_results++];
        if (!wants_all && same[i] >= 0)
            *row = (described){.user = users[i],
                               .error_code = RW_KERR_DUPLICATE_RESOURCE,
                               .error_message = RW_STR_LIT("The request names this user twice")};
        else if (!describe_user(meta, users[i], row, arena))
            rc = RW_E_NOMEM;
    }
    return rc;
}
