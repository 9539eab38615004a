/*
 * Carries leaders' proposals for their in-sync sets to the controller (AlterPartition, KIP-497).
 * part/isr.c makes them. An accepted one takes effect when the image shows it.
 */
#include "broker/replica/replicas_private.h"

#include "wire/error.h"
#include "broker/partition/lack_of_room.h"

#define TOGETHER 1000

/* ---- the request ---- */

static bool describe_proposal(struct rw_errand *e, const struct rw_partition *p,
                              struct rw_alter_partition_request_partition *row)
{
    const struct rw_isr *isr = &p->part.isr;
    struct rw_alter_partition_request_new_isr_with_epoch *members =
        rw_arena_array(&e->arena, (size_t)isr->n_followers + 1, sizeof(*members));
    int32_t n = 0;
    if (!members)
        return false;
    members[n].broker_id = p->part.leader;
    members[n++].broker_epoch = e->shard->view->broker_epoch;
    for (int32_t i = 0; i < isr->n_followers; i++)
        if (isr->followers[i].proposed) {
            members[n].broker_id = isr->followers[i].id;
            members[n++].broker_epoch = isr->followers[i].proposed_epoch;
        }
    *row = (struct rw_alter_partition_request_partition){.partition_index = p->index,
                                                         .leader_epoch = p->part.leader_epoch,
                                                         .partition_epoch = isr->partition_epoch,
                                                         .leader_recovery_state = RW_META_RECOVERED,
                                                         .new_isr_with_epochs = members,
                                                         .n_new_isr_with_epochs = n};
    return true;
}

static bool prepare_request(struct rw_errand *e)
{
    struct rw_alter_partition_request *q = rw_arena_zalloc(&e->arena, sizeof(*q));
    struct rw_alter_partition_request_topic *topics =
        rw_arena_array(&e->arena, TOGETHER, sizeof(*topics));
    struct rw_alter_partition_request_partition *rows =
        rw_arena_array(&e->arena, TOGETHER, sizeof(*rows));
    if (!q || !topics || !rows)
        return false;
    *q = (struct rw_alter_partition_request){.broker_id = e->shard->replicas->self,
                                             .broker_epoch = e->shard->view->broker_epoch,
                                             .topics = topics};
    for (int n = 0; n < TOGETHER && !rw_list_empty(&e->due);) {
        struct rw_partition *p = RW_CONTAINER(e->due.next, struct rw_replica, proposing)->partition;
        const bool is_due = p->part.isr.proposal == RW_PROPOSAL_DUE;
        if (is_due && !describe_proposal(e, p, &rows[n]))
            break;
        rw_list_remove(&p->replica->proposing);
        if (!is_due)
            continue;
        if (q->n_topics == 0 || !rw_uuid_eq(topics[q->n_topics - 1].topic_id, p->topic_id))
            topics[q->n_topics++] = (struct rw_alter_partition_request_topic){
                .topic_id = p->topic_id, .partitions = &rows[n]};
        topics[q->n_topics - 1].n_partitions++;
        n++;
        rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_PROPOSAL_SENT});
    }
    e->ask.base.api_key = RW_API_ALTER_PARTITION;
    e->ask.base.version = 3;
    e->ask.base.body = q;
    return q->n_topics > 0;
}

/* ---- the answer ---- */

/* REQUEST_TIMED_OUT: it has no word on this partition. */
static int16_t outcome_of(const struct rw_link_request *a, struct rw_uuid topic_id, int32_t index)
{
    const struct rw_alter_partition_response *answer = a->base.response;
    for (int32_t t = 0; !a->base.code && !answer->error_code && t < answer->n_topics; t++)
        for (int32_t i = 0;
             rw_uuid_eq(answer->topics[t].topic_id, topic_id) && i < answer->topics[t].n_partitions;
             i++)
            if (answer->topics[t].partitions[i].partition_index == index)
                return answer->topics[t].partitions[i].error_code;
    return RW_KERR_REQUEST_TIMED_OUT;
}

/*
 *   outcome                                   the proposal
 *   none, or "your state is outdated"         stands until the image shows a newer state
 *   a member may not join                     is withdrawn
 *   anything else                             may have been taken: it stands and is sent again
 */
static bool take_outcome(struct rw_partition *p, int16_t error)
{
    if (!error || error == RW_KERR_INVALID_UPDATE_VERSION || error == RW_KERR_FENCED_LEADER_EPOCH ||
        error == RW_KERR_NEW_LEADER_ELECTED)
        return true;
    const bool refused = error == RW_KERR_INELIGIBLE_REPLICA;
    rw_partition_step(p, (struct rw_part_event){.kind = refused ? RW_PART_PROPOSAL_REFUSED
                                                                : RW_PART_PROPOSAL_LOST});
    return false;
}

static bool take_answer(struct rw_errand *e)
{
    const struct rw_alter_partition_request *q = e->ask.base.body;
    bool went_well = true;
    for (int32_t t = 0; t < q->n_topics; t++)
        for (int32_t i = 0; i < q->topics[t].n_partitions; i++) {
            const struct rw_alter_partition_request_partition *row = &q->topics[t].partitions[i];
            struct rw_partition *p =
                rw_partition_find(e->shard, q->topics[t].topic_id, row->partition_index);
            if (p && p->part.isr.proposal == RW_PROPOSAL_SENT &&
                p->part.isr.partition_epoch == row->partition_epoch)
                went_well &= take_outcome(p, outcome_of(&e->ask, p->topic_id, p->index));
        }
    return went_well;
}

struct rw_errand *rw_proposals_new(struct rw_shard *s)
{
    return rw_errand_new(s, prepare_request, take_answer);
}

/* ---- looking for followers that lag ---- */

/* A follower refuses a damaged batch, and cannot say so: it only stays where it is. */
static void look_for_stuck_follower(struct rw_partition *p)
{
    int64_t slowest = INT64_MAX;
    for (int32_t i = 0; i < p->part.isr.n_followers; i++) {
        const struct rw_part_follower *f = &p->part.isr.followers[i];
        if (f->live_epoch >= 0 && f->end >= p->part.local_start && f->end < slowest)
            slowest = f->end;
    }
    if (slowest < p->part.high_watermark && slowest == p->replica->slowest)
        rw_tell_damage(p, slowest);
    p->replica->slowest = slowest;
}

static void check_lag(struct rw_timer *t)
{
    struct rw_replicas *rs = RW_CONTAINER(t, struct rw_replicas, lag_check);
    const int64_t lag_max_ms = rw_config_broker(rs->shard->config)->replica_lag_ms;
    const bool is_full = rw_partitions_may_lack_room(rs->shard);
    struct rw_partition *p;
    rw_watch_look_at_node(rs);
    rw_watch_send_clients_away(rs);
    /* Also those whose logs are being cut: nothing else would bring them back after a full disk. */
    for (size_t at = 0; (p = rw_partitions_each(rs->shard, &at));) {
        rw_partition_review_readers(p);
        if (p->replica && (is_full || rs->was_full))
            rw_directories_check(p->replica);
        /* A late fetch of a closed connection may have left its leader with an older end. */
        if (p->replica && p->replica->fetcher && !p->replica->fitness.is_in_sync)
            rw_fetcher_changed(p->replica);
        if (!p->replica || p->part.role != RW_PART_LEADER)
            continue;
        if (rw_copy_is_cutting(p))
            rw_log_reports_look_at_followers(p->replica);
        if (rw_partition_is_recovering(p))
            continue;
        if (rw_isr_least_end(&p->part.isr) < p->part.end)
            rw_partition_step(
                p, (struct rw_part_event){.kind = RW_PART_LAG_CHECKED, .lag_max_ms = lag_max_ms});
        look_for_stuck_follower(p);
        rw_log_reports_look_at_followers(p->replica);
    }
    rs->was_full = is_full;
    rw_proposals_watch_lag(rs);
}

void rw_proposals_watch_lag(struct rw_replicas *rs)
{
    const int64_t quarter_ms = rw_config_broker(rs->shard->config)->replica_lag_ms / 4;
    rs->lag_check.fire = check_lag;
    rw_timer_start_in(rs->shard->loop, &rs->lag_check,
                      (quarter_ms < 10     ? 10
                       : quarter_ms > 2500 ? 2500
                                           : quarter_ms) *
                          1000);
}
