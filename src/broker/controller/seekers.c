/*
 * An active controller that the voters reach may be out of reach for brokers. It fences them, and
 * cannot tell them from dead ones. But they keep asking the other controllers who leads, and those
 * tell it so. One such broker may be the sick node itself. So the controller resigns for two, or
 * for one that a partition cannot do without.
 */
#include "base/backoff.h"
#include "broker/controller/controller_private.h"
#include "meta/levels.h"
#include "meta/links.h"

enum {
    GATHER_US = 500000,
    ANSWER_US = 2000000,
    /* Between two resignations of one node; it doubles, in case that no voter does better. */
    PAUSE_US = 4000000,
    PAUSE_MAX_US = 16 * PAUSE_US,
    FORGOTTEN_US = 300000000
};

/* ---- at the others ---- */

static void hang_up(struct rw_seekers *s)
{
    if (!s->peer)
        return;
    rw_peer_free(s->peer);
    s->peer = NULL;
    rw_arena_deinit(&s->arena);
}

static void leader_told(struct rw_node_request *call)
{
    hang_up(RW_CONTAINER(call, struct rw_seekers, call.base));
}

static bool follows(const struct rw_raft *raft)
{
    return raft->role == RW_RAFT_FOLLOWER && raft->has_fetched;
}

/* Apache Kafka takes it for the heartbeat of a broker that does not exist. */
static void tell_leader(struct rw_timer *t)
{
    struct rw_controller *c = RW_CONTAINER(t, struct rw_controller, seekers.timer);
    struct rw_seekers *s = &c->seekers;
    const struct rw_raft *raft = &c->quorum.raft;
    struct rw_broker_heartbeat_request request;
    rw_broker_heartbeat_request_init(&request);
    request.broker_id = -1;
    request.seekers = s->ids;
    request.n_seekers = s->n;
    s->n = 0;
    if (s->peer || !follows(raft) || !(s->peer = rw_peer_new_to_controller(c->shard, "seekers")))
        return;
    rw_arena_init(&s->arena, 0);
    s->call = (struct rw_peer_request){
        .base = {RW_API_BROKER_HEARTBEAT, 0, &request, &s->arena, ANSWER_US, .done = leader_told}};
    rw_peer_aim(s->peer, raft->leader_at.host, raft->leader_at.port);
    rw_peer_call(s->peer, &s->call);
}

/* A broker that is a voter too asks for votes when it has lost the leader. */
static int32_t sender_of(const struct rw_controller_request *a)
{
    if (a->base.api_key == RW_API_FETCH)
        return ((const struct rw_fetch_request *)a->base.body)->replica_state.replica_id;
    const struct rw_vote_request *in = a->base.api_key == RW_API_VOTE ? a->base.body : NULL;
    return in && in->n_topics > 0 && in->topics->n_partitions > 0
               ? in->topics->partitions->replica_id
               : -1;
}

void rw_seekers_notice(struct rw_controller *c, const struct rw_controller_request *a)
{
    struct rw_seekers *s = &c->seekers;
    if (!a->is_remote || !follows(&c->quorum.raft) || rw_meta_level(&c->image) < RW_LEVEL_TRUST)
        return;
    const struct rw_meta_broker *b = rw_meta_broker(&c->image, sender_of(a));
    if (!b || !b->fenced || s->n == RW_UNREACHED_MAX || rw_meta_has_id(s->ids, s->n, b->id))
        return;
    s->ids[s->n++] = b->id;
    s->timer.fire = tell_leader;
    if (!s->timer.armed)
        rw_timer_start_in(c->shard->loop, &s->timer, GATHER_US);
}

void rw_seekers_stop(struct rw_controller *c)
{
    rw_timer_stop(c->shard->loop, &c->seekers.timer);
    hang_up(&c->seekers);
}

/* ---- at the active one ---- */

int rw_seekers_take(struct rw_controller *c, const struct rw_broker_heartbeat_request *in)
{
    struct rw_seekers *s = &c->seekers;
    const int64_t now_us = rw_shard_now_us(c->shard);
    for (int32_t i = 0; i < in->n_seekers && i < RW_UNREACHED_MAX; i++)
        if (rw_links_take_seeker(&c->sessions, &c->image, in->seekers[i], now_us))
            return RW_E_NOMEM;
    const int32_t n = rw_links_count_seekers(&c->sessions, now_us);
    if (now_us - s->resigned_us > FORGOTTEN_US)
        s->resignations = 0;
    const int64_t pause_us = rw_backoff(PAUSE_US, PAUSE_MAX_US, s->resignations - 1);
    const bool is_to_blame =
        n >= 2 || rw_links_is_seeker_missed(&c->sessions, &c->image, &c->policy, now_us);
    const bool pauses = s->resignations > 0 && now_us - s->resigned_us < pause_us;
    if (c->quorum.raft.log.voters.n < 2 || !is_to_blame || pauses)
        return RW_OK;
    s->resignations++;
    s->resigned_us = now_us;
    rw_diag(c->broker->env->diag, RW_WARN, "controller",
            "resigning: brokers reach other controllers, but not this one; look at the network to "
            "its listener",
            rw_kv_int("brokers", n));
    rw_quorum_resign(&c->quorum);
    return RW_OK;
}
