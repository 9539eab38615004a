/* See safeguards.h. They run where a client's request arrives, so they also hold under a controller
 * that does not know them. */
#include "broker/api/safeguards.h"

#include "broker/authentication/gate.h"
#include "broker/authorization/access.h"
#include "broker/authorization/needs.h"
#include "broker/authorization/rights.h"
#include "meta/security.h"
#include "meta/user_groups.h"

static bool reject(struct rw_request *req, const char *why)
{
    rw_answer_with_error(req, RW_KERR_POLICY_VIOLATION, rw_str(why));
    return false;
}

/* ---- the last administrator ---- */

static bool deletes(const struct rw_alter_user_scram_credentials_request *in, struct rw_str user)
{
    for (int32_t i = 0; i < in->n_deletions; i++)
        if (rw_str_eq(in->deletions[i].name, user))
            return true;
    return false;
}

static bool is_administrator(struct rw_request *req, struct rw_str user)
{
    struct rw_principal who = {.name = rw_arena_cstr(&req->arena, user)};
    memcpy(who.ip, req->principal->ip, sizeof(who.ip));
    return who.name &&
           rw_may_quietly(req->shard, &who, rw_needs[RW_API_ALTER_USER_SCRAM_CREDENTIALS].cluster,
                          RW_ON_CLUSTER, RW_CLUSTER_NAME);
}

/* The users of the other listeners are nodes. */
static bool has_plain_administrator(struct rw_request *req)
{
    const struct rw_broker_config *config = rw_api_config(req);
    for (size_t i = 0; i < config->n_listeners; i++) {
        const struct rw_gate *gate = rw_gate_of(req->shard->broker, (int)i);
        if (!gate || config->listeners[i].kind != RW_LISTENER_CLIENTS)
            continue;
        for (const struct rw_jaas *option = gate->plain_users; option; option = option->next) {
            struct rw_str user = rw_str(option->name);
            if (rw_text_skip(&user, "user_") && is_administrator(req, user))
                return true;
        }
    }
    return false;
}

/* Only users with a password are known to exist. */
static bool leaves_administrator(struct rw_request *req, const struct rw_meta *image)
{
    const struct rw_meta_scram *scram;
    for (size_t at = 0; (scram = rw_map_next(&image->scrams, &at));)
        if (is_administrator(req, scram->user) && !deletes(req->in, scram->user))
            return true;
    return has_plain_administrator(req);
}

/* Whoever deletes only others remains as an administrator. Either of a user's two mechanisms may be
 * the only one that the listeners offer. */
static bool check_users(struct rw_request *req, const struct rw_meta *image)
{
    const struct rw_str self = rw_str(req->principal->name);
    if (!req->principal->name || !deletes(req->in, self) ||
        (!rw_meta_scram(image, self, RW_META_SCRAM_SHA_256) &&
         !rw_meta_scram(image, self, RW_META_SCRAM_SHA_512)) ||
        leaves_administrator(req, image))
        return true;
    return reject(req, "you are the last administrator with a password, and would be locked out: "
                       "let another administrator delete this user, or first give another user "
                       "Alter on the cluster");
}

/* ---- a deny that some broker would ignore ---- */

static bool check_acls(struct rw_request *req, const struct rw_meta *image)
{
    const struct rw_create_acls_request *in = req->in;
    const struct rw_meta_broker *ignorant =
        rw_api_config(req)->is_clustered ? rw_meta_broker_without_groups(image) : NULL;
    for (int32_t i = 0; ignorant && i < in->n_creations; i++)
        if (in->creations[i].permission_type == RW_ACL_DENY &&
            rw_text_begins(in->creations[i].principal, RW_GROUP_PREFIX))
            return reject(req, rw_arena_printf(&req->arena,
                                               "broker %d does not know groups, and would ignore "
                                               "this deny: upgrade or remove it first",
                                               (int)ignorant->id));
    return true;
}

bool rw_safeguards_pass(struct rw_request *req)
{
    const struct rw_meta *image = rw_access_image(req->shard);
    if (image && req->api->key == RW_API_ALTER_USER_SCRAM_CREDENTIALS)
        return check_users(req, image);
    return !image || req->api->key != RW_API_CREATE_ACLS || check_acls(req, image);
}
