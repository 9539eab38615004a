/* See source.h. */
#include "backup/source/source.h"

#include <stdarg.h>
#include <stdio.h>
#include "base/assert.h"
#include "meta/alerts.h"
#include "meta/schemas.h"

void rw_source_fault(const struct rw_source *s, const char *hint, const char *format, ...)
{
    char text[RW_ADMIN_TEXT_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    if (s->tell_fault)
        s->tell_fault(s->admin->tell_arg, text, hint);
}

/* Clears *may_exist if the source is known to have nothing of this kind. */
static int request_kind(struct rw_source *s, enum rw_state_kind kind, bool *may_exist)
{
    int rc = RW_OK;
    switch (kind) {
    case RW_STATE_OFFSETS:
        return s->copied & RW_STATE(OFFSETS) ? rw_source_ask_offsets(s) : RW_OK;
    case RW_STATE_OFFSETS_TOPIC:
        return rw_source_probe_topic(s, kind, "__consumer_offsets", may_exist);
    case RW_STATE_GROUP_SETTINGS:
        return rw_source_ask_group_settings(s);
    case RW_STATE_TOPICS:
        rc = rw_seen_topics_ask(s->admin, s->args, s->cached, s->arena, &s->topics);
        return rc ? rc : rw_seen_offsets_ask(s->admin, s->arena, &s->topics);
    case RW_STATE_ACLS:
        rc = rw_source_ask_acls(s);
        s->can_list_acls = !rc;
        *may_exist = rc || s->access.n_acls > 0;
        /* Without the same permission, a broker lists only the groups that the user may see. */
        if (rc && s->copied & RW_STATE(OFFSETS))
            s->outcomes[RW_STATE_OFFSETS] = RW_STATE_UNVERIFIED;
        return rc;
    case RW_STATE_QUOTAS:
        rc = rw_source_ask_quotas(s);
        *may_exist = rc || s->access.n_quotas > 0;
        return rc;
    case RW_STATE_HIDDEN_TOPICS:
        return rw_source_probe_hidden_topics(s);
    case RW_STATE_USERS:
        rc = rw_source_count_users(s);
        *may_exist = rc || s->n_users > 0;
        return rc;
    case RW_STATE_ALERT_RULES:
        return rw_source_probe_topic(s, kind, RW_ALERTS_TOPIC, may_exist);
    case RW_STATE_SCHEMAS:
        return rw_source_probe_topic(s, kind, RW_SCHEMAS_TOPIC, may_exist);
    }
    return RW_E_INVAL;
}

static int describe_kind(struct rw_source *s, enum rw_state_kind kind)
{
    enum rw_state_outcome *outcome = &s->outcomes[kind];
    bool may_exist = true;
    const int rc = request_kind(s, kind, &may_exist);
    const bool is_denied = rc && s->admin->err->kafka == RW_KERR_CLUSTER_AUTHORIZATION_FAILED;
    if (rc == RW_E_CANCELED)
        return rc;
    if (!(s->copied & 1U << kind))
        *outcome = may_exist ? RW_STATE_NOT_REQUESTED : RW_STATE_COMPLETE;
    else if (rc == RW_E_UNSUPPORTED)
        *outcome = RW_STATE_UNSUPPORTED;
    else if (is_denied && !(s->required & 1U << kind))
        *outcome = RW_STATE_DENIED;
    /* Nothing is missing in silence: it is either a warning or an error. */
    if (rw_state_warning(kind, *outcome))
        return RW_OK;
    RW_ASSERT(rc || *outcome == RW_STATE_COMPLETE);
    if (is_denied)
        rw_client_hint(s->admin->err,
                       "this user needs Describe and DescribeConfigs on the cluster");
    return rc;
}

int rw_source_describe(struct rw_source *s)
{
    int rc = RW_OK;
    for (int kind = 0; !rc && kind < RW_STATE_KINDS; kind++)
        if ((s->copied | s->omitted) & 1U << kind)
            rc = describe_kind(s, (enum rw_state_kind)kind);
    return rc;
}

const char *rw_source_next_warning(const struct rw_source *s, int *at)
{
    const char *text = NULL;
    for (; !text && *at < RW_STATE_KINDS; ++*at)
        text = rw_state_warning((enum rw_state_kind) * at, s->outcomes[*at]);
    return text;
}
