/* Asks auth/rights.h with this node's settings and ACLs, and tells the operator of refusals. */
#include "broker/authorization/access.h"

#include "base/mem.h"
#include "broker/authorization/needs.h"
#include "broker/audit/audit.h"
#include "broker/metrics/metrics.h"
#include "meta/reserved.h"

struct rw_rules rw_access_rules(const struct rw_shard *s)
{
    const struct rw_access_settings *settings = &rw_config_broker(s->config)->access;
    const struct rw_meta *image = rw_access_image(s);
    return (struct rw_rules){image ? &image->acls : NULL, settings->super_users,
                             settings->is_open_without_acl, rw_meta_reserved_topics(image)};
}

/* ---- what was allowed lately: clients ask the same again and again ---- */

enum { GRANTS = 256, GRANT_TEXT_BYTES = 220 };

struct rw_grant {
    uint64_t changes; /* rw_access_changes() when it was decided; 0: the place is free */
    uint8_t ip[16];
    uint8_t operation, resource, name_bytes, user_bytes, groups_bytes;
    char text[GRANT_TEXT_BYTES]; /* the resource's name, the user's, then the groups */
};

struct access_check {
    const uint8_t *ip;
    uint8_t operation, resource;
    struct rw_str name, user, groups;
};

/* NULL: it is not remembered. Before the shard's own image counts, changes are counted otherwise.
 */
static struct rw_grant *place_of(struct rw_shard *s, const struct access_check *q)
{
    struct rw_view *v = s->view;
    if (!v || v->broker_epoch < 0 || q->name.n + q->user.n + q->groups.n > GRANT_TEXT_BYTES ||
        (!v->grants && !(v->grants = rw_zalloc(GRANTS * sizeof(*v->grants)))))
        return NULL;
    const uint64_t hash =
        rw_hash_str(q->name) + 3 * rw_hash_str(q->user) + q->operation + (uint64_t)q->ip[15] * 16;
    return &v->grants[hash % GRANTS];
}

static bool answers(const struct rw_grant *g, const struct access_check *q, uint64_t changes)
{
    return g->changes == changes && g->operation == q->operation && g->resource == q->resource &&
           memcmp(g->ip, q->ip, sizeof(g->ip)) == 0 &&
           rw_str_eq((struct rw_str){g->text, g->name_bytes}, q->name) &&
           rw_str_eq((struct rw_str){g->text + g->name_bytes, g->user_bytes}, q->user) &&
           rw_str_eq((struct rw_str){g->text + g->name_bytes + g->user_bytes, g->groups_bytes},
                     q->groups);
}

static void remember_grant(struct rw_grant *g, const struct access_check *q, uint64_t changes)
{
    char *at = g->text;
    g->changes = changes;
    memcpy(g->ip, q->ip, sizeof(g->ip));
    g->operation = q->operation;
    g->resource = q->resource;
    g->name_bytes = (uint8_t)rw_text_move(q->name, &at).n;
    g->user_bytes = (uint8_t)rw_text_move(q->user, &at).n;
    g->groups_bytes = (uint8_t)rw_text_move(q->groups, &at).n;
}

/* ---- refusals ---- */

static void audit_denial(struct rw_shard *s, const struct rw_principal *who,
                         enum rw_acl_operation operation, enum rw_acl_resource resource,
                         struct rw_str name, const struct rw_verdict *verdict)
{
    struct rw_buf why = {0};
    rw_verdict_print(verdict, &why);
    rw_audit(s, &(struct rw_audit_event){RW_AUDIT_DENIED, who, rw_acl_operation_name(operation),
                                         rw_acl_resource_name(resource), name,
                                         .why = rw_str(rw_buf_cstr(&why))});
    rw_buf_deinit(&why);
}

/* ---- the questions ---- */

bool rw_may(struct rw_shard *s, const struct rw_principal *who, enum rw_acl_operation operation,
            enum rw_acl_resource resource, struct rw_str name)
{
    if (!rw_access_is_checked(s) || who->is_broker)
        return true;
    if (name.n < 0)
        name = RW_STR_LIT("");
    const struct access_check q = {who->ip,
                                   (uint8_t)operation,
                                   (uint8_t)resource,
                                   name,
                                   rw_str(rw_principal_name(who)),
                                   rw_str(who->groups ? who->groups : "")};
    struct rw_grant *grant = place_of(s, &q);
    if (grant && answers(grant, &q, rw_access_changes(s)))
        return true;
    const struct rw_rules rules = rw_access_rules(s);
    const struct rw_verdict verdict = rw_rights_decide(&rules, who, operation, resource, name);
    if (verdict.is_allowed && grant)
        remember_grant(grant, &q, rw_access_changes(s));
    if (verdict.is_allowed)
        return true;
    rw_metric_add(s->metrics, RW_METRIC_ACCESS_DENIED, 1);
    audit_denial(s, who, operation, resource, name, &verdict);
    return false;
}

bool rw_may_quietly(const struct rw_shard *s, const struct rw_principal *who,
                    enum rw_acl_operation operation, enum rw_acl_resource resource,
                    struct rw_str name)
{
    if (!rw_access_is_checked(s))
        return true;
    const struct rw_rules rules = rw_access_rules(s);
    return rw_rights_decide(&rules, who, operation, resource, name).is_allowed;
}

bool rw_may_create_topic(struct rw_shard *s, const struct rw_principal *who, struct rw_str name)
{
    return rw_may_ask(s, who, &rw_needs[RW_API_CREATE_TOPICS], RW_ON_TOPIC, name);
}

bool rw_may_on_any(const struct rw_shard *s, const struct rw_principal *who,
                   enum rw_acl_operation operation, enum rw_acl_resource resource)
{
    const struct rw_rules rules = rw_access_rules(s);
    return !rw_access_is_checked(s) || rw_rights_on_any(&rules, who, operation, resource);
}

int32_t rw_allowed_operations(const struct rw_shard *s, const struct rw_principal *who,
                              enum rw_acl_resource resource, struct rw_str name)
{
    uint32_t bits = rw_acl_operations_of(resource);
    for (enum rw_acl_operation op = RW_OP_READ; bits >> op; op++)
        if (bits >> op & 1 && !rw_may_quietly(s, who, op, resource, name))
            bits &= ~(1u << op);
    return (int32_t)bits;
}
