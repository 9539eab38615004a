/* Kafka's requests between controllers as the machine's events, and its replies as their answers.
 */
#include <strings.h>
#include "broker/quorum/quorum_private.h"

enum { CHANGE_MS = 30000, CHANGE_MAX_MS = 300000 };

#define TOPIC RW_STR_LIT(RW_QUORUM_TOPIC)

bool rw_quorum_serves(int16_t api_key)
{
    return api_key == RW_API_FETCH || api_key == RW_API_FETCH_SNAPSHOT ||
           (api_key >= RW_API_VOTE && api_key <= RW_API_DESCRIBE_QUORUM) ||
           (api_key >= RW_API_ADD_RAFT_VOTER && api_key <= RW_API_UPDATE_RAFT_VOTER);
}

bool rw_quorum_is_stranger(const struct rw_quorum *q, struct rw_str cluster_id)
{
    return cluster_id.n >= 0 && !rw_str_is(cluster_id, q->self->cluster_id);
}

/* ---- requests: each returns the error of the whole ---- */

static int16_t read_vote(const struct rw_quorum *q, const struct rw_vote_request *in,
                         struct rw_raft_request *r)
{
    const int16_t error = rw_quorum_check_origin(q, in->cluster_id, in->founding_id);
    if (error)
        return error;
    if (in->n_topics != 1 || in->topics->n_partitions != 1 ||
        !rw_str_eq(in->topics->topic_name, TOPIC) || in->topics->partitions->partition_index)
        return RW_KERR_INVALID_REQUEST;
    const struct rw_vote_request_partition *p = in->topics->partitions;
    *r = (struct rw_raft_request){.kind = RW_RAFT_VOTE,
                                  .epoch = p->replica_epoch,
                                  .from.key = {p->replica_id, p->replica_directory_id},
                                  .to = {in->voter_id, p->voter_directory_id},
                                  .mark = {p->last_offset, p->last_offset_epoch},
                                  .is_pre_vote = p->pre_vote};
    return 0;
}

static int16_t read_begin(const struct rw_quorum *q, const struct rw_begin_quorum_epoch_request *in,
                          struct rw_raft_request *r)
{
    const int16_t error = rw_quorum_check_origin(q, in->cluster_id, in->founding_id);
    if (error)
        return error;
    if (in->n_topics != 1 || in->topics->n_partitions != 1 ||
        !rw_str_eq(in->topics->topic_name, TOPIC) || in->topics->partitions->partition_index)
        return RW_KERR_INVALID_REQUEST;
    const struct rw_begin_quorum_epoch_request_partition *p = in->topics->partitions;
    *r = (struct rw_raft_request){.kind = RW_RAFT_BEGIN_EPOCH,
                                  .epoch = p->leader_epoch,
                                  .from.key.id = p->leader_id,
                                  .to = {in->voter_id, p->voter_directory_id}};
    for (int32_t i = 0; i < in->n_leader_endpoints; i++)
        rw_quorum_choose_address(&r->from.at, rw_quorum_listener(q), in->leader_endpoints[i].name,
                                 in->leader_endpoints[i].host, in->leader_endpoints[i].port);
    return 0;
}

static int16_t read_end(const struct rw_quorum *q, const struct rw_end_quorum_epoch_request *in,
                        struct rw_raft_request *r)
{
    const int16_t error = rw_quorum_check_origin(q, in->cluster_id, in->founding_id);
    if (error)
        return error;
    if (in->n_topics != 1 || in->topics->n_partitions != 1 ||
        !rw_str_eq(in->topics->topic_name, TOPIC) || in->topics->partitions->partition_index)
        return RW_KERR_INVALID_REQUEST;
    const struct rw_end_quorum_epoch_request_partition *p = in->topics->partitions;
    *r = (struct rw_raft_request){
        .kind = RW_RAFT_END_EPOCH, .epoch = p->leader_epoch, .from.key.id = p->leader_id};
    for (int32_t i = 0; i < p->n_preferred_successors && i < RW_RAFT_VOTERS_MAX; i++)
        r->successors[r->n_successors++].id = p->preferred_successors[i];
    for (int32_t i = 0; i < p->n_preferred_candidates && r->n_successors < RW_RAFT_VOTERS_MAX; i++)
        r->successors[r->n_successors++] =
            (struct rw_raft_key){p->preferred_candidates[i].candidate_id,
                                 p->preferred_candidates[i].candidate_directory_id};
    for (int32_t i = 0; i < in->n_leader_endpoints; i++)
        rw_quorum_choose_address(&r->from.at, rw_quorum_listener(q), in->leader_endpoints[i].name,
                                 in->leader_endpoints[i].host, in->leader_endpoints[i].port);
    return 0;
}

static int16_t read_update(const struct rw_quorum *q, const struct rw_update_raft_voter_request *in,
                           struct rw_raft_request *r)
{
    *r = (struct rw_raft_request){.kind = RW_RAFT_UPDATE_VOTER,
                                  .epoch = in->current_leader_epoch,
                                  .from.key = {in->voter_id, in->voter_directory_id}};
    for (int32_t i = 0; i < in->n_listeners; i++)
        rw_quorum_add_address(&r->from, rw_quorum_listener(q), in->listeners[i].name,
                              in->listeners[i].host, in->listeners[i].port);
    return rw_quorum_is_stranger(q, in->cluster_id) ? RW_KERR_INCONSISTENT_CLUSTER_ID : 0;
}

static int16_t read_request(const struct rw_quorum *q, struct rw_controller_request *a,
                            struct rw_raft_request *r)
{
    switch (a->base.api_key) {
    case RW_API_VOTE:
        return ((struct rw_vote_response *)a->base.response)->error_code =
                   read_vote(q, a->base.body, r);
    case RW_API_BEGIN_QUORUM_EPOCH:
        return ((struct rw_begin_quorum_epoch_response *)a->base.response)->error_code =
                   read_begin(q, a->base.body, r);
    case RW_API_END_QUORUM_EPOCH:
        return ((struct rw_end_quorum_epoch_response *)a->base.response)->error_code =
                   read_end(q, a->base.body, r);
    default:
        return ((struct rw_update_raft_voter_response *)a->base.response)->error_code =
                   read_update(q, a->base.body, r);
    }
}

/* ---- changes of the voters ---- */

void rw_quorum_reply_changed(struct rw_controller_request *a, int16_t error, const char *why)
{
    if (a->base.api_key == RW_API_ADD_RAFT_VOTER)
        *(struct rw_add_raft_voter_response *)a->base.response =
            (struct rw_add_raft_voter_response){.error_code = error, .error_message = rw_str(why)};
    else
        *(struct rw_remove_raft_voter_response *)a->base.response =
            (struct rw_remove_raft_voter_response){.error_code = error,
                                                   .error_message = rw_str(why)};
    rw_controller_answer(a, RW_OK);
}

static bool change_voters(struct rw_quorum *q, struct rw_controller_request *a,
                          struct rw_str cluster_id, struct rw_raft_event e)
{
    if (rw_quorum_is_stranger(q, cluster_id)) {
        rw_quorum_reply_changed(a, RW_KERR_INCONSISTENT_CLUSTER_ID, "This is another cluster");
    } else if (!rw_config_broker(q->broker->config)->is_clustered) {
        rw_quorum_reply_changed(a, RW_KERR_INVALID_REQUEST,
                                "This node has no controller's listener, by which other voters "
                                "would reach it: see controller.listener.names");
    } else if (q->failure.code) {
        rw_controller_answer(a, q->failure.code);
    } else if (q->raft.role != RW_RAFT_LEADER && !a->is_remote) {
        rw_controller_answer(a, RW_E_AGAIN);
    } else {
        rw_quorum_step(q, e);
        return true;
    }
    return false;
}

static bool add_voter(struct rw_quorum *q, struct rw_controller_request *a)
{
    const struct rw_add_raft_voter_request *in = a->base.body;
    struct rw_raft_voter voter = {.key = {in->voter_id, in->voter_directory_id}};
    const int64_t ms = in->timeout_ms < CHANGE_MAX_MS ? in->timeout_ms : CHANGE_MAX_MS;
    for (int32_t i = 0; i < in->n_listeners; i++)
        rw_quorum_add_address(&voter, rw_quorum_listener(q), in->listeners[i].name,
                              in->listeners[i].host, in->listeners[i].port);
    return change_voters(
        q, a, in->cluster_id,
        (struct rw_raft_event){RW_RAFT_ADD_VOTER, .voter = &voter, .timeout_us = ms * 1000});
}

static bool remove_voter(struct rw_quorum *q, struct rw_controller_request *a)
{
    const struct rw_remove_raft_voter_request *in = a->base.body;
    const struct rw_raft_voter voter = {.key = {in->voter_id, in->voter_directory_id}};
    return change_voters(q, a, in->cluster_id,
                         (struct rw_raft_event){RW_RAFT_REMOVE_VOTER, .voter = &voter,
                                                .timeout_us = (int64_t)CHANGE_MS * 1000});
}

bool rw_quorum_serve(struct rw_quorum *q, struct rw_controller_request *a)
{
    struct rw_raft_request request;
    switch (a->base.api_key) {
    case RW_API_FETCH:
        return rw_quorum_serve_fetch(q, a);
    case RW_API_FETCH_SNAPSHOT:
        return rw_quorum_serve_snapshot(q, a);
    case RW_API_ADD_RAFT_VOTER:
        return add_voter(q, a);
    case RW_API_REMOVE_RAFT_VOTER:
        return remove_voter(q, a);
    case RW_API_DESCRIBE_QUORUM:
        rw_controller_answer(a, rw_quorum_describe(q, a));
        return false;
    default:
        if (read_request(q, a, &request)) {
            rw_controller_answer(a, RW_OK);
            return false;
        }
        rw_quorum_step(q, (struct rw_raft_event){RW_RAFT_REQUEST, .request = &request});
        return true;
    }
}

/* ---- answers ---- */

static int write_vote(struct rw_controller_request *a, const struct rw_raft_reply *r)
{
    struct rw_vote_response *out = a->base.response;
    struct {
        struct rw_vote_response_topic t;
        struct rw_vote_response_partition p;
        struct rw_vote_response_node_endpoint e;
        struct rw_raft_address at;
    } *m = rw_arena_zalloc(a->base.arena, sizeof(*m));
    if (!m)
        return RW_E_NOMEM;
    m->at = r->leader_at;
    m->t = (struct rw_vote_response_topic){
        .topic_name = TOPIC, .n_partitions = 1, .partitions = &m->p};
    m->p = (struct rw_vote_response_partition){.error_code = r->error,
                                               .leader_id = r->leader,
                                               .leader_epoch = r->epoch,
                                               .vote_granted = r->is_granted,
                                               .directory_id = r->directory,
                                               .knows_records = r->knows_records,
                                               .is_empty = r->is_empty};
    m->e = (struct rw_vote_response_node_endpoint){r->leader, rw_str(m->at.host), m->at.port};
    *out = (struct rw_vote_response){.n_topics = 1,
                                     .topics = &m->t,
                                     .n_node_endpoints = r->leader >= 0 && m->at.host[0],
                                     .node_endpoints = &m->e};
    return RW_OK;
}

static int write_begin(struct rw_controller_request *a, const struct rw_raft_reply *r)
{
    struct rw_begin_quorum_epoch_response *out = a->base.response;
    struct {
        struct rw_begin_quorum_epoch_response_topic t;
        struct rw_begin_quorum_epoch_response_partition p;
        struct rw_begin_quorum_epoch_response_node_endpoint e;
        struct rw_raft_address at;
    } *m = rw_arena_zalloc(a->base.arena, sizeof(*m));
    if (!m)
        return RW_E_NOMEM;
    m->at = r->leader_at;
    m->t = (struct rw_begin_quorum_epoch_response_topic){
        .topic_name = TOPIC, .n_partitions = 1, .partitions = &m->p};
    m->p = (struct rw_begin_quorum_epoch_response_partition){
        .error_code = r->error, .leader_id = r->leader, .leader_epoch = r->epoch};
    m->e = (struct rw_begin_quorum_epoch_response_node_endpoint){r->leader, rw_str(m->at.host),
                                                                 m->at.port};
    *out =
        (struct rw_begin_quorum_epoch_response){.n_topics = 1,
                                                .topics = &m->t,
                                                .n_node_endpoints = r->leader >= 0 && m->at.host[0],
                                                .node_endpoints = &m->e};
    return RW_OK;
}

static int write_end(struct rw_controller_request *a, const struct rw_raft_reply *r)
{
    struct rw_end_quorum_epoch_response *out = a->base.response;
    struct {
        struct rw_end_quorum_epoch_response_topic t;
        struct rw_end_quorum_epoch_response_partition p;
        struct rw_end_quorum_epoch_response_node_endpoint e;
        struct rw_raft_address at;
    } *m = rw_arena_zalloc(a->base.arena, sizeof(*m));
    if (!m)
        return RW_E_NOMEM;
    m->at = r->leader_at;
    m->t = (struct rw_end_quorum_epoch_response_topic){
        .topic_name = TOPIC, .n_partitions = 1, .partitions = &m->p};
    m->p = (struct rw_end_quorum_epoch_response_partition){
        .error_code = r->error, .leader_id = r->leader, .leader_epoch = r->epoch};
    m->e = (struct rw_end_quorum_epoch_response_node_endpoint){r->leader, rw_str(m->at.host),
                                                               m->at.port};
    *out =
        (struct rw_end_quorum_epoch_response){.n_topics = 1,
                                              .topics = &m->t,
                                              .n_node_endpoints = r->leader >= 0 && m->at.host[0],
                                              .node_endpoints = &m->e};
    return RW_OK;
}

static int write_update(struct rw_controller_request *a, const struct rw_raft_reply *r)
{
    struct rw_update_raft_voter_response *out = a->base.response;
    out->error_code = r->error;
    out->current_leader = (struct rw_update_raft_voter_response_current_leader){
        r->leader, r->epoch, rw_arena_str(a->base.arena, r->leader_at.host), r->leader_at.port};
    return out->current_leader.host.n < 0 ? RW_E_NOMEM : RW_OK;
}

/* The asker speaks the protocol of the listener by which it has come. Without an address it asks
 * the next voter; with that of another listener it would never get through. */
static void translate_leader(const struct rw_raft *r, const char *listener,
                             struct rw_raft_reply *reply)
{
    const struct rw_raft_voter *known = rw_raft_voter_of(&r->log.voters, reply->leader);
    const struct rw_raft_voter unknown = {.key.id = reply->leader};
    if (!listener || strcasecmp(listener, r->settings.self.at.listener) == 0)
        return;
    const struct rw_raft_address *at = rw_quorum_address_for(r, known ? known : &unknown, listener);
    reply->leader_at = at ? *at : (struct rw_raft_address){0};
}

void rw_quorum_reply(struct rw_quorum *q, struct rw_controller_request *a)
{
    translate_leader(&q->raft, a->listener, &q->reply);
    if (a->base.api_key == RW_API_FETCH)
        rw_quorum_reply_fetch(q, a, &q->reply, q->hold_us);
    else if (a->base.api_key == RW_API_FETCH_SNAPSHOT)
        rw_quorum_reply_snapshot(q, a, &q->reply);
    else if (a->base.api_key == RW_API_VOTE)
        rw_controller_answer(a, write_vote(a, &q->reply));
    else if (a->base.api_key == RW_API_BEGIN_QUORUM_EPOCH)
        rw_controller_answer(a, write_begin(a, &q->reply));
    else if (a->base.api_key == RW_API_END_QUORUM_EPOCH)
        rw_controller_answer(a, write_end(a, &q->reply));
    else if (a->base.api_key == RW_API_UPDATE_RAFT_VOTER)
        rw_controller_answer(a, write_update(a, &q->reply));
    else
        rw_quorum_reply_changed(a, q->reply.error, q->why);
}
