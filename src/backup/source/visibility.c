/* Finds out whether ACLs hide topics from this user. A broker silently omits such topics from its
 * list, but denies a request that names one, whether or not it exists. */
#include "backup/source/source.h"

#include <inttypes.h>
#include "admin/topics.h"
#include "meta/alerts.h"
#include "meta/schemas.h"

/* A name that the ACL applies to. */
static struct rw_str name_under(const struct rw_acl *acl, const char *unused,
                                struct rw_arena *arena)
{
    if (acl->pattern == RW_ACL_LITERAL)
        return rw_str_is(acl->name, "*") ? rw_str(unused) : acl->name;
    return rw_str(rw_arena_printf(arena, "%.*s%s", acl->name.n, acl->name.p, unused));
}

/* One name that no ACL has, and one for each ACL of topics. */
static void list_probes(const struct rw_source *s, struct rw_str *names, int32_t *n)
{
    const char *unused =
        rw_arena_printf(s->arena, "%016" PRIx64, rw_rand_u64(s->admin->cluster->env->rand));
    names[(*n)++] = rw_str(unused);
    for (size_t i = 0; i < s->access.n_acls; i++) {
        if (s->access.acls[i].resource != RW_ON_TOPIC)
            continue;
        const struct rw_str name = name_under(&s->access.acls[i], unused, s->arena);
        /* These two have warnings of their own. */
        if (!rw_str_is(name, RW_ALERTS_TOPIC) && !rw_str_is(name, RW_SCHEMAS_TOPIC))
            names[(*n)++] = name;
    }
}

int rw_source_probe_hidden_topics(struct rw_source *s)
{
    struct rw_str *names = rw_arena_array(s->arena, s->access.n_acls + 1, sizeof(*names));
    int32_t n = 0;
    void *response = NULL;
    list_probes(s, names, &n);
    const int rc = rw_admin_ask(s->admin, RW_ANY_NODE,
                                rw_build_describe_topics(s->arena, names, n, false), &response);
    const struct rw_metadata_response *m = response;
    if (!rc && !s->can_list_acls)
        s->outcomes[RW_STATE_HIDDEN_TOPICS] = RW_STATE_UNVERIFIED;
    for (int32_t i = 0; !rc && i < m->n_topics; i++)
        if (m->topics[i].error_code == RW_KERR_TOPIC_AUTHORIZATION_FAILED)
            s->outcomes[RW_STATE_HIDDEN_TOPICS] = RW_STATE_DENIED;
    return rc;
}

/* Operators and the authors of rules see such a topic, but need not be able to read it. */
int rw_source_probe_topic(struct rw_source *s, enum rw_state_kind kind, const char *name,
                          bool *ret_may_exist)
{
    const int32_t needed = 1 << RW_OP_READ | 1 << RW_OP_DESCRIBE_CONFIGS;
    const struct rw_str topic = rw_str(name);
    void *response = NULL;
    int rc = rw_admin_ask(s->admin, RW_ANY_NODE,
                          rw_build_describe_topics(s->arena, &topic, 1, true), &response);
    if (rc == RW_E_UNSUPPORTED) /* Kafka reports the operations from 2.3 on */
        rc = rw_admin_ask(s->admin, RW_ANY_NODE,
                          rw_build_describe_topics(s->arena, &topic, 1, false), &response);
    const struct rw_metadata_response *m = response;
    if (rc || m->n_topics != 1)
        return rc;
    const int32_t allowed = m->topics->topic_authorized_operations; /* negative: not reported */
    *ret_may_exist = m->topics->error_code != RW_KERR_UNKNOWN_TOPIC_OR_PARTITION;
    if (m->topics->error_code == RW_KERR_TOPIC_AUTHORIZATION_FAILED ||
        (!m->topics->error_code && allowed >= 0 && (allowed & needed) != needed))
        s->outcomes[kind] = RW_STATE_DENIED;
    return RW_OK;
}
