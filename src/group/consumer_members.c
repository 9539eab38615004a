/* A member of a KIP-848 group, whichever protocol it speaks: it joins, reconciles, and is removed.
 */
#include "group/consumer.h"

#include <stdlib.h>

struct rw_member *rw_consumer_find_static(const struct rw_consumer_group *c, struct rw_str instance)
{
    struct rw_member *member;
    for (size_t at = 0; instance.n >= 0 && (member = rw_map_next(&c->members, &at));)
        if (rw_str_eq(member->profile.instance_id, instance))
            return member;
    return NULL;
}

int16_t rw_consumer_identify(const struct rw_machine *m, const struct rw_consumer_group *c,
                             struct rw_str id, struct rw_str instance,
                             struct rw_member **ret_member)
{
    struct rw_member *member = rw_named_get(m, &c->members, id);
    if (!member || (instance.n >= 0 && !rw_str_eq(member->profile.instance_id, instance)))
        return rw_consumer_find_static(c, instance) ? RW_KERR_FENCED_INSTANCE_ID
                                                    : RW_KERR_UNKNOWN_MEMBER_ID;
    *ret_member = member;
    return RW_KERR_NONE;
}

/* ---- joining ---- */

static void sort_names(struct rw_machine *m, rw_profile *p)
{
    const size_t n = (size_t)p->n_subscribed_topic_names;
    struct rw_str *names = n ? rw_group_scratch(m, n, sizeof(*names)) : NULL;
    if (!names)
        return;
    p->subscribed_topic_names = memcpy(names, p->subscribed_topic_names, n * sizeof(*names));
    qsort(names, n, sizeof(*names), rw_order_strs);
    p->n_subscribed_topic_names = 1;
    for (size_t i = 1; i < n; i++)
        if (!rw_str_eq(names[i], names[p->n_subscribed_topic_names - 1]))
            names[p->n_subscribed_topic_names++] = names[i];
}

static bool subscribes_alike(struct rw_machine *m, rw_profile old, const rw_profile *sorted)
{
    sort_names(m, &old);
    bool same = old.n_subscribed_topic_names == sorted->n_subscribed_topic_names &&
                rw_str_eq(old.subscribed_topic_regex, sorted->subscribed_topic_regex);
    for (int32_t i = 0; same && i < old.n_subscribed_topic_names; i++)
        same = rw_str_eq(old.subscribed_topic_names[i], sorted->subscribed_topic_names[i]);
    return same;
}

/* A static member has restarted: its partitions pass to the new id, and nobody else notices. */
static struct rw_member *replace_member(struct rw_machine *m, struct rw_member *old,
                                        struct rw_str id, const rw_profile *profile)
{
    const struct rw_group *g = old->group->group;
    const struct rw_claims target = rw_claims_copy(m, old->target);
    const struct rw_assignment current = {.assigned = rw_claims_copy(m, old->current.assigned)};
    for (size_t i = 0; i < current.assigned.n; i++)
        current.assigned.items[i].epoch = RW_EPOCH_JOIN;
    rw_member_erase(m, old);
    struct rw_member *member = rw_member_write_profile(m, g, id, profile);
    if (member) {
        rw_member_write_target(m, member, target);
        rw_member_write_assignment(m, member, &current);
    }
    return member;
}

struct rw_member *rw_consumer_admit(struct rw_machine *m, struct rw_group *g, struct rw_member *old,
                                    struct rw_str id, const rw_profile *profile)
{
    rw_profile sorted = *profile;
    sort_names(m, &sorted);
    const bool is_new = !old, changed = is_new || !subscribes_alike(m, old->profile, &sorted);
    const bool votes_anew =
        !changed && !rw_str_eq(old->profile.server_assignor, sorted.server_assignor);
    const enum rw_assignor assignor = votes_anew ? rw_consumer_assignor(m, g->consumer) : 0;
    struct rw_member *member = old && !rw_str_eq(old->id, id)
                                   ? replace_member(m, old, id, &sorted)
                                   : rw_member_write_profile(m, g, id, &sorted);
    if (member && (changed || (votes_anew && assignor != rw_consumer_assignor(m, g->consumer)))) {
        rw_consumer_raise_epoch(m, g->consumer);
        rw_group_log(m, g, is_new ? "member joined" : "subscription changed", id, RW_STR_NULL);
    }
    return m->code ? NULL : member;
}

/* ---- reconciling ---- */

static bool may_own(const struct rw_claims *owned, struct rw_claims some)
{
    return owned ? rw_claims_count_common(some, *owned) > 0 : some.n > 0;
}

static bool is_settled(const struct rw_member *member)
{
    return member->current.state == RW_MEMBER_STABLE &&
           member->current.epoch == member->group->target_epoch;
}

/* A step either takes partitions away, or moves to the target's epoch and adds the free ones. */
static struct rw_assignment next_step(struct rw_machine *m, const struct rw_member *member,
                                      const struct rw_claims *owned)
{
    const struct rw_assignment *now = &member->current;
    const struct rw_claims surplus = rw_claims_minus(m, now->assigned, member->target);
    const struct rw_claims missing = rw_claims_minus(m, member->target, now->assigned);
    struct rw_assignment next = {.epoch = member->group->target_epoch,
                                 .previous_epoch = now->epoch,
                                 .assigned = rw_claims_minus(m, now->assigned, surplus)};
    if (may_own(owned, surplus)) {
        next.state = RW_MEMBER_UNREVOKED;
        next.revoking = surplus;
        next.epoch = now->epoch;
        return next;
    }
    for (size_t i = 0; i < missing.n; i++) {
        struct rw_claim claim = missing.items[i];
        claim.epoch = next.epoch;
        if (rw_consumer_is_held(m, member->group, &claim) && !rw_claims_find(now->revoking, &claim))
            next.state = RW_MEMBER_UNRELEASED;
        else
            rw_claims_add(m, &next.assigned, claim);
    }
    rw_claims_sort(&next.assigned);
    return next;
}

bool rw_member_reconcile(struct rw_machine *m, struct rw_member *member,
                         const struct rw_claims *owned)
{
    const struct rw_assignment *now = &member->current;
    rw_consumer_update_target(m, member->group);
    if (is_settled(member) || may_own(owned, now->revoking))
        return false;
    const struct rw_assignment next = next_step(m, member, owned);
    const bool changed = !rw_claims_equal(now->assigned, next.assigned);
    if (changed || next.epoch != now->epoch || next.state != now->state)
        rw_member_write_assignment(m, member, &next);
    if (next.state == RW_MEMBER_UNREVOKED)
        rw_member_expect_progress(m, member);
    else
        rw_deadline_stop(m, &member->rebalance);
    return changed;
}

bool rw_consumer_is_stable(const struct rw_consumer_group *c)
{
    const struct rw_member *member;
    for (size_t at = 0; (member = rw_map_next(&c->members, &at));)
        if (!is_settled(member))
            return false;
    return c->epoch == c->target_epoch;
}

/* ---- leaving, and deadlines ---- */

void rw_member_remove(struct rw_machine *m, struct rw_member *member, const char *reason)
{
    struct rw_group *g = member->group->group;
    rw_group_log(m, g, "member removed", member->id, rw_str(reason));
    rw_member_erase(m, member);
    if (m->code == RW_OK && g->consumer && !rw_group_try_downgrade(m, g, true))
        rw_consumer_raise_epoch(m, g->consumer);
}

static void session_ended(struct rw_machine *m, struct rw_deadline *d)
{
    rw_member_remove(m, RW_CONTAINER(d, struct rw_member, session),
                     "no heartbeat within the session timeout");
}

void rw_member_renew_session(struct rw_machine *m, struct rw_member *member)
{
    int64_t ms =
        rw_member_is_classic(member)
            ? member->profile.classic_member_metadata->session_timeout_ms
            : rw_meta_group_number(m->meta, member->group->group->id, "consumer.session.timeout.ms",
                                   rw_group_config_of(m)->consumer_session_ms);
    rw_deadline_start(m, &member->session, ms, session_ended);
}

static void progress_overdue(struct rw_machine *m, struct rw_deadline *d)
{
    rw_member_remove(m, RW_CONTAINER(d, struct rw_member, rebalance),
                     "no progress within the rebalance timeout (max.poll.interval.ms)");
}

void rw_member_expect_progress(struct rw_machine *m, struct rw_member *member)
{
    rw_deadline_start(m, &member->rebalance, member->profile.rebalance_timeout_ms,
                      progress_overdue);
}

void rw_consumer_resume(struct rw_machine *m, const struct rw_consumer_group *c)
{
    struct rw_member *member;
    for (size_t at = 0; (member = rw_map_next(&c->members, &at));) {
        rw_member_renew_session(m, member);
        if (member->current.revoking.n > 0)
            rw_member_expect_progress(m, member);
    }
}
