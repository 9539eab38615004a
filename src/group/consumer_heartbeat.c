/* ConsumerGroupHeartbeat, the one request of KIP-848. A null field means "as before". */
#include "group/consumer.h"

/* A member that waits for others' partitions or a new target asks again this soon, so that they
 * lie idle only briefly. */
enum { WAITING_INTERVAL_MS = 250 };
enum { OWN_ID_SINCE = 1 };
/* For a member that joins without one, as librdkafka does after unsubscribe(): the default of
 * max.poll.interval.ms. */
enum { REBALANCE_TIMEOUT_MS = 300000 };

typedef struct rw_consumer_group_heartbeat_request request;
typedef struct rw_consumer_group_heartbeat_response response;

/* Returns NULL, for the functions that return a member. */
static struct rw_member *refuse(struct rw_ask *a, int16_t error, const char *why)
{
    response *out = a->out;
    out->error_code = error;
    out->error_message = rw_ask_str(a, rw_str(why));
    return NULL;
}

static const char *find_violation(const request *in, int16_t version)
{
    const bool joins = in->member_epoch == RW_EPOCH_JOIN;
    if (in->group_id.n == 0 || in->instance_id.n == 0 || in->rack_id.n == 0)
        return "The group id, instance id and rack id must not be empty";
    if (in->member_id.n == 0 && (version >= OWN_ID_SINCE || !joins))
        return "The member id must not be empty";
    if (in->member_epoch < RW_EPOCH_PAUSE)
        return "The member epoch must be -2 or more";
    if (in->member_epoch == RW_EPOCH_PAUSE && in->instance_id.n < 0)
        return "Member epoch -2 needs an instance id";
    if (joins && in->n_topic_partitions != 0)
        return "A member that joins must give an empty list of owned partitions";
    if (joins && in->n_subscribed_topic_names < 0 && in->subscribed_topic_regex.n < 0)
        return "A member that joins must give topic names or a regular expression";
    return NULL;
}

static bool check_request(struct rw_machine *m, struct rw_ask *a)
{
    const request *in = a->in;
    const struct rw_group_config *config = rw_group_config_of(m);
    const int assignor = rw_assignor_find(in->server_assignor);
    const char *why;
    if (!config->consumer_protocol)
        refuse(a, RW_KERR_UNSUPPORTED_VERSION,
               "The broker's group.coordinator.rebalance.protocols does not list \"consumer\"");
    else if ((why = find_violation(in, a->version)))
        refuse(a, RW_KERR_INVALID_REQUEST, why);
    else if (in->server_assignor.n >= 0 && (assignor < 0 || !config->has_assignor[assignor]))
        refuse(a, RW_KERR_UNSUPPORTED_ASSIGNOR,
               "The assignor must be uniform or range, and listed in group.consumer.assignors");
    else if (in->subscribed_topic_regex.n > 0 &&
             (why = rw_pattern_problem(m, in->subscribed_topic_regex)))
        refuse(a, RW_KERR_INVALID_REGULAR_EXPRESSION, why);
    else
        return true;
    return false;
}

static rw_profile update_profile(rw_profile p, const struct rw_ask *a)
{
    const request *in = a->in;
    p.client_id = a->client_id;
    p.client_host = a->client_host;
    p.classic_member_metadata = NULL;
    if (in->rack_id.n >= 0)
        p.rack_id = in->rack_id;
    if (in->rebalance_timeout_ms >= 0)
        p.rebalance_timeout_ms = in->rebalance_timeout_ms;
    if (in->server_assignor.n >= 0)
        p.server_assignor = in->server_assignor;
    if (in->subscribed_topic_regex.n >= 0)
        p.subscribed_topic_regex = in->subscribed_topic_regex;
    if (in->n_subscribed_topic_names >= 0) {
        p.n_subscribed_topic_names = in->n_subscribed_topic_names;
        p.subscribed_topic_names = in->subscribed_topic_names;
    }
    return p;
}

static struct rw_member *join_member(struct rw_machine *m, struct rw_ask *a)
{
    const request *in = a->in;
    if (!rw_group_admit(m, in->group_id))
        return refuse(a, RW_KERR_POLICY_VIOLATION,
                      "The broker has too many groups (rollway.coordinator.ids.max)");
    struct rw_group *g = rw_group_ensure(m, in->group_id);
    const char *why = g && g->classic ? rw_group_upgrade(m, g) : NULL;
    if (why || m->code)
        return refuse(a, RW_KERR_GROUP_ID_NOT_FOUND, why);
    const struct rw_consumer_group *c = g->consumer;
    struct rw_str id = in->member_id.n ? in->member_id : rw_group_new_member_id(m, a->client_id);
    struct rw_member *old = c ? rw_named_get(m, &c->members, id) : NULL;
    struct rw_member *holder = c ? rw_consumer_find_static(c, in->instance_id) : NULL;
    if (holder && holder != old &&
        (old || (holder->current.epoch != RW_EPOCH_PAUSE && !rw_member_is_classic(holder))))
        return refuse(a, RW_KERR_UNRELEASED_INSTANCE_ID,
                      "Another member has this group.instance.id and has not left");
    if (!old && !holder && (int64_t)rw_group_size(g) >= rw_group_config_of(m)->consumer_size_max)
        return refuse(a, RW_KERR_GROUP_MAX_SIZE_REACHED,
                      "The group has reached group.consumer.max.size");
    const rw_profile blank = {.instance_id = in->instance_id,
                              .rack_id = RW_STR_NULL,
                              .rebalance_timeout_ms =
                                  old ? old->profile.rebalance_timeout_ms : REBALANCE_TIMEOUT_MS,
                              .subscribed_topic_regex = RW_STR_LIT(""),
                              .server_assignor = RW_STR_NULL};
    const rw_profile profile = update_profile(blank, a);
    return rw_consumer_admit(m, g, holder ? holder : old, id, &profile);
}

static struct rw_member *find_member(const struct rw_machine *m, struct rw_ask *a)
{
    const request *in = a->in;
    const struct rw_group *g = rw_group_find(m, in->group_id);
    struct rw_member *member = NULL;
    /* Not GROUP_ID_NOT_FOUND: that ends a client, while this makes it join again. */
    int16_t error = RW_KERR_UNKNOWN_MEMBER_ID;
    if (g && g->consumer)
        error = rw_consumer_identify(m, g->consumer, in->member_id, in->instance_id, &member);
    if (error == RW_KERR_FENCED_INSTANCE_ID)
        return refuse(a, error, "Another member has taken this group.instance.id");
    return error ? refuse(a, error, "The group has no such member") : member;
}

static struct rw_member *renew_member(struct rw_machine *m, struct rw_ask *a,
                                      const struct rw_claims *owned)
{
    const request *in = a->in;
    struct rw_member *member = find_member(m, a);
    if (!member)
        return NULL;
    const struct rw_assignment *now = &member->current;
    bool lost_answer = in->member_epoch < now->epoch && in->member_epoch == now->previous_epoch &&
                       owned && rw_claims_count_common(*owned, now->assigned) == owned->n;
    if (in->member_epoch != now->epoch && !lost_answer)
        return refuse(a, RW_KERR_FENCED_MEMBER_EPOCH,
                      "The member epoch is not the current one: give up all partitions and rejoin");
    if (in->rebalance_timeout_ms < 0 && in->n_subscribed_topic_names < 0 && in->rack_id.n < 0 &&
        in->subscribed_topic_regex.n < 0 && in->server_assignor.n < 0)
        return member;
    const rw_profile profile = update_profile(member->profile, a);
    return rw_consumer_admit(m, member->group->group, member, in->member_id, &profile);
}

static void leave_member(struct rw_machine *m, struct rw_ask *a)
{
    const request *in = a->in;
    response *out = a->out;
    struct rw_member *member = find_member(m, a);
    if (!member)
        return;
    out->member_id = in->member_id;
    out->member_epoch = in->member_epoch;
    if (in->member_epoch == RW_EPOCH_LEAVE) {
        rw_member_remove(m, member, "it left");
        return;
    }
    /* A static member keeps its partitions until it is back or its session ends. */
    const struct rw_assignment paused = {.epoch = RW_EPOCH_PAUSE,
                                         .previous_epoch = member->current.epoch,
                                         .assigned = member->current.assigned};
    rw_member_write_assignment(m, member, &paused);
    rw_deadline_stop(m, &member->rebalance);
}

static void tell_assignment(struct rw_machine *m, struct rw_ask *a, struct rw_claims assigned)
{
    response *out = a->out;
    struct rw_topic_claims *t;
    size_t n = rw_claims_by_topic(m, assigned, &t);
    struct rw_consumer_group_heartbeat_response_topic_partitions *topics =
        rw_ask_array(a, n, sizeof(*topics));
    out->assignment = rw_ask_array(a, 1, sizeof(*out->assignment));
    if (a->error)
        return;
    out->assignment->topic_partitions = topics;
    out->assignment->n_topic_partitions = (int32_t)n;
    for (size_t i = 0; i < n; i++) {
        topics[i].topic_id = t[i].topic;
        topics[i].n_partitions = t[i].n;
        topics[i].partitions = rw_claims_answer(a, &t[i]);
    }
}

void rw_group_consumer_heartbeat(struct rw_machine *m, struct rw_ask *a)
{
    const request *in = a->in;
    response *out = a->out;
    if (!check_request(m, a))
        return;
    if (in->member_epoch < 0) {
        leave_member(m, a);
        return;
    }
    struct rw_claims told = {0}, *owned = in->n_topic_partitions < 0 ? NULL : &told;
    for (int32_t i = 0; i < in->n_topic_partitions; i++)
        rw_claims_add_topic(m, &told, in->topic_partitions[i].topic_id,
                            in->topic_partitions[i].partitions,
                            in->topic_partitions[i].n_partitions);
    rw_claims_sort(&told);
    struct rw_member *member =
        in->member_epoch == RW_EPOCH_JOIN ? join_member(m, a) : renew_member(m, a, owned);
    if (!member)
        return;
    /* A client sends all fields after an error, and has perhaps missed an assignment. */
    bool is_full = in->rebalance_timeout_ms >= 0 && owned &&
                   (in->n_subscribed_topic_names >= 0 || in->subscribed_topic_regex.n >= 0);
    rw_pattern_note_viewer(m, member, a->principal);
    bool is_behind = in->member_epoch != member->current.epoch;
    if (rw_member_reconcile(m, member, owned) || is_full || is_behind)
        tell_assignment(m, a, member->current.assigned);
    rw_member_renew_session(m, member);
    out->member_id = rw_ask_str(a, member->id);
    out->member_epoch = member->current.epoch;
    out->heartbeat_interval_ms = (int32_t)rw_meta_group_number(
        m->meta, member->group->group->id, "consumer.heartbeat.interval.ms",
        rw_group_config_of(m)->consumer_heartbeat_ms);
    const bool waits = member->current.state == RW_MEMBER_UNRELEASED ||
                       member->group->epoch != member->group->target_epoch;
    if (waits && out->heartbeat_interval_ms > WAITING_INTERVAL_MS)
        out->heartbeat_interval_ms = WAITING_INTERVAL_MS;
}
