/*
 * Kafka's controllers know no resource for subjects. So T-key and T-value count as the topic T, and
 * any other subject as the topic of its name.
 */
#include "registry/call_private.h"

static bool cut_ending(struct rw_str *name, const char *ending)
{
    const int32_t n = (int32_t)strlen(ending);
    if (name->n <= n || memcmp(name->p + name->n - n, ending, (size_t)n) != 0)
        return false;
    name->n -= n;
    return true;
}

static struct rw_str topic_of(struct rw_str subject)
{
    if (!cut_ending(&subject, "-value"))
        cut_ending(&subject, "-key");
    return subject;
}

bool rw_call_need(struct rw_registry_call *c, enum rw_acl_operation operation,
                  struct rw_str subject)
{
    const struct rw_str topic = operation == RW_OP_ALTER ? RW_STR_NULL : topic_of(subject);
    if (c->may(c, operation, topic, false))
        return true;
    if (topic.n < 0)
        rw_call_refuse(c, RW_REGISTRY_DENIED, "That takes the right Alter on the cluster");
    else
        rw_call_refuse(c, RW_REGISTRY_DENIED, "That takes the right %s on the topic '%.*s'",
                       rw_acl_operation_name(operation), topic.n, topic.p);
    return false;
}

bool rw_call_may_list(struct rw_registry_call *c, struct rw_str subject)
{
    return c->may(c, RW_OP_DESCRIBE, topic_of(subject), true);
}

/* Goes from `first` to all that refer to it, each once in a walk. */
static bool finds_readable(struct rw_registry_call *c, struct rw_subject_version *first,
                           uint64_t walk)
{
    struct rw_subject_version *last = first;
    first->next_in_walk = NULL;
    first->walk = walk;
    for (const struct rw_subject_version *v = first; v; v = v->next_in_walk) {
        if (rw_call_may_list(c, v->subject->name))
            return true;
        RW_LIST_EACH (it, &v->subject->referrers) {
            const struct rw_referrer *r = RW_CONTAINER(it, struct rw_referrer, link);
            if (r->to != v->number || r->from->walk == walk)
                continue;
            last = last->next_in_walk = r->from;
            last->next_in_walk = NULL;
            last->walk = walk;
        }
    }
    return false;
}

bool rw_call_may_read(struct rw_registry_call *c, struct rw_subjects *s,
                      struct rw_subject_version *v)
{
    return v && finds_readable(c, v, ++s->walks);
}

bool rw_call_may_read_id(struct rw_registry_call *c, struct rw_subjects *s,
                         const struct rw_schema_id *id)
{
    const uint64_t walk = ++s->walks;
    RW_LIST_EACH (it, &id->versions)
        if (finds_readable(c, RW_CONTAINER(it, struct rw_subject_version, of_id), walk))
            return true;
    return false;
}

bool rw_id_is_of_topic(const struct rw_schema_id *id, struct rw_str topic)
{
    if (!id)
        return false;
    RW_LIST_EACH (it, &id->versions) {
        const struct rw_subject_version *v = RW_CONTAINER(it, struct rw_subject_version, of_id);
        if (rw_str_eq(topic_of(v->subject->name), topic))
            return true;
    }
    return false;
}
