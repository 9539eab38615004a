/* See voters.h. */
#include "cli/cluster/voters.h"

#include "wire/error.h"
#include "wire/messages.h"

enum { CATCH_UP_MS = 15000, TRIES = 3 };

static bool never_moved(const void *response)
{
    (void)response; /* the broker looks for the leader */
    return false;
}

/* A controller that has just started follows the quorum a moment before it registers. */
static bool has_not_registered(const void *response)
{
    const struct rw_add_raft_voter_response *m = response;
    return m->error_code == RW_KERR_UNKNOWN_CONTROLLER_ID;
}

static int refused(struct rw_cli_client *c, int16_t error, struct rw_str why)
{
    if (why.n > 0)
        return rw_client_fail(&c->err, RW_E_BROKER, "%.*s (%s)", why.n, why.p, rw_kerr_name(error));
    return rw_client_fail(&c->err, RW_E_BROKER, "the quorum answers %s", rw_kerr_name(error));
}

static struct rw_cli_quorum_member member_of(
    const struct rw_describe_quorum_response *m,
    const struct rw_describe_quorum_response_replica_state *s, bool is_voter, int64_t now_ms)
{
    const int64_t committed = m->topics->partitions->high_watermark;
    struct rw_cli_quorum_member member = {
        .id = s->replica_id,
        .directory = s->replica_directory_id,
        .is_voter = is_voter,
        .lag = s->log_end_offset < 0           ? -1
               : s->log_end_offset < committed ? committed - s->log_end_offset
                                               : 0,
        .silent_ms = s->last_fetch_timestamp < 0 || now_ms < s->last_fetch_timestamp
                         ? -1
                         : now_ms - s->last_fetch_timestamp,
        .host = RW_STR_NULL};
    for (int32_t i = 0; is_voter && i < m->n_nodes; i++)
        if (m->nodes[i].node_id == member.id && m->nodes[i].n_listeners > 0) {
            member.host = m->nodes[i].listeners->host;
            member.port = m->nodes[i].listeners->port;
        }
    return member;
}

int rw_cli_quorum_members(struct rw_cli_client *c, struct rw_arena *arena,
                          struct rw_cli_quorum *ret_quorum)
{
    struct rw_describe_quorum_request_partition log = {0};
    struct rw_describe_quorum_request_topic topic = {RW_STR_LIT("__cluster_metadata"),
                                                     .partitions = &log, .n_partitions = 1};
    const struct rw_describe_quorum_request request = {.topics = &topic, .n_topics = 1};
    void *response = NULL;
    const int rc = rw_cli_controller_call(c, RW_API_DESCRIBE_QUORUM, INT16_MAX, &request, arena,
                                          never_moved, &response);
    if (rc)
        return rc;
    const struct rw_describe_quorum_response *m = response;
    if (m->error_code || m->n_topics != 1 || m->topics->n_partitions != 1)
        return refused(c, m->error_code, m->error_message);
    const struct rw_describe_quorum_response_partition *p = m->topics->partitions;
    if (p->error_code)
        return refused(c, p->error_code, p->error_message);
    struct rw_cli_quorum q = {p->leader_id, p->leader_epoch, p->high_watermark, 0, NULL};
    q.members = rw_arena_array(arena, (size_t)p->n_current_voters + (size_t)p->n_observers + 1,
                               sizeof(*q.members));
    if (!q.members)
        return rw_client_no_memory(&c->err);
    int64_t now_ms = -1; /* by the leader's clock */
    for (int32_t i = 0; i < p->n_current_voters; i++)
        if (p->current_voters[i].replica_id == p->leader_id)
            now_ms = p->current_voters[i].last_fetch_timestamp;
    for (int32_t i = 0; i < p->n_current_voters; i++)
        q.members[q.n++] = member_of(m, &p->current_voters[i], true, now_ms);
    for (int32_t i = 0; i < p->n_observers; i++)
        q.members[q.n++] = member_of(m, &p->observers[i], false, now_ms);
    *ret_quorum = q;
    return RW_OK;
}

/* Of several with this id, the one that has fetched last. */
static const struct rw_cli_quorum_member *find_member(const struct rw_cli_quorum *q, int32_t node,
                                                      bool is_voter)
{
    const struct rw_cli_quorum_member *found = NULL;
    for (const struct rw_cli_quorum_member *m = q->members; m < q->members + q->n; m++)
        if (m->id == node && m->is_voter == is_voter && (!found || m->silent_ms < found->silent_ms))
            found = m;
    return found;
}

static int try_to_add(struct rw_cli_client *c, struct rw_arena *arena, int32_t node)
{
    struct rw_cli_quorum q = {0};
    void *response = NULL;
    int rc = rw_cli_quorum_members(c, arena, &q);
    if (rc)
        return rc;
    const struct rw_cli_quorum_member *voter = find_member(&q, node, true),
                                      *observer = find_member(&q, node, false);
    const bool can_vote = observer && !rw_uuid_is_zero(observer->directory);
    /* A node with a new disk is both, and the leader says what to do. */
    const bool has_new_disk =
        voter && can_vote && (voter->silent_ms < 0 || observer->silent_ms < voter->silent_ms);
    if (voter && !has_new_disk)
        return RW_OK;
    if (!can_vote)
        return rw_client_fail(&c->err, RW_E_NOT_FOUND,
                              "node %d does not follow the quorum as a controller: start it with "
                              "controller in its process.roles, a controller's listener, and "
                              "controller.quorum.bootstrap.servers",
                              node);
    const struct rw_add_raft_voter_request request = {.cluster_id = RW_STR_NULL,
                                                      .timeout_ms = CATCH_UP_MS,
                                                      .voter_id = node,
                                                      .voter_directory_id = observer->directory,
                                                      .ack_when_committed = true};
    rc = rw_cli_controller_call(c, RW_API_ADD_RAFT_VOTER, 0, &request, arena, has_not_registered,
                                &response);
    const struct rw_add_raft_voter_response *m = response;
    return rc || !m->error_code ? rc : refused(c, m->error_code, m->error_message);
}

static int try_to_remove(struct rw_cli_client *c, struct rw_arena *arena, int32_t node)
{
    struct rw_cli_quorum q = {0};
    void *response = NULL;
    int rc = rw_cli_quorum_members(c, arena, &q);
    const struct rw_cli_quorum_member *voter = rc ? NULL : find_member(&q, node, true);
    if (!voter)
        return rc;
    const struct rw_remove_raft_voter_request request = {
        .cluster_id = RW_STR_NULL, .voter_id = node, .voter_directory_id = voter->directory};
    rc = rw_cli_controller_call(c, RW_API_REMOVE_RAFT_VOTER, 0, &request, arena, never_moved,
                                &response);
    const struct rw_remove_raft_voter_response *m = response;
    return rc || !m->error_code ? rc : refused(c, m->error_code, m->error_message);
}

/* The leader may change in the middle. Each try first looks at what has come of the one before. */
static int insist(struct rw_cli_client *c, struct rw_arena *arena, int32_t node,
                  int (*change)(struct rw_cli_client *, struct rw_arena *, int32_t))
{
    int rc = change(c, arena, node);
    for (int i = 1; i < TRIES && rc == RW_E_BROKER && !rw_cluster_backoff(c->cluster, i); i++)
        rc = change(c, arena, node);
    return rc;
}

int rw_cli_quorum_add(struct rw_cli_client *c, struct rw_arena *arena, int32_t node)
{
    return insist(c, arena, node, try_to_add);
}

int rw_cli_quorum_remove(struct rw_cli_client *c, struct rw_arena *arena, int32_t node)
{
    return insist(c, arena, node, try_to_remove);
}
