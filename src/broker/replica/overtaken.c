/* The shell of part/handback.h. reports.c tells the controller that the leader yields. */
#include "broker/replica/overtaken.h"

#include "base/order.h"
#include "broker/replica/replicas_private.h"
#include "part/handback.h"

static void yield_to(struct rw_partition *p, struct rw_follower_log follower)
{
    struct rw_replica *r = p->replica;
    rw_diag(
        p->shard->env->diag, RW_WARN, "replica",
        "a replica has returned with records that this leader lacks; the logs are compared again",
        rw_kv_str("dir", p->dir), rw_kv_int("broker", follower.id),
        rw_kv_int("its_end", follower.end), rw_kv_int("end", p->part.end));
    for (int32_t i = 0; i < p->part.isr.n_followers; i++)
        r->compared_broker_epoch =
            rw_max(r->compared_broker_epoch, p->part.isr.followers[i].live_epoch);
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_OVERTAKEN});
}

/* A log whose records were all deleted has been written to all the same. */
static int32_t epoch_of_last_record(const struct rw_partition *p)
{
    const int64_t emptied = p->log ? rw_log_emptied_epoch(p->log) : p->summary.emptied_epoch;
    return emptied > 0 ? (int32_t)emptied : rw_partition_latest_epoch(p);
}

/* A corrupt replica returns only after a response to its fetch has let it begin its log anew. */
static int64_t time_stepped_back(struct rw_partition *p, const struct rw_meta_partition *m,
                                 struct rw_follower_log follower)
{
    const int32_t at = rw_meta_index_of(m->replicas, m->n_replicas, follower.id);
    const struct rw_meta_broker *broker = rw_meta_broker(&p->shard->view->meta, follower.id);
    struct rw_stepped_back *s = &p->replica->stepped_back;
    const int64_t now_us = rw_shard_now_us(p->shard);
    if (at < 0 || !rw_directory_is_lost(m, at) || !rw_meta_is_active(broker))
        return 0;
    if (s->leader_epoch != p->part.leader_epoch || s->broker_epoch < broker->epoch)
        *s = (struct rw_stepped_back){p->part.leader_epoch, broker->epoch, now_us};
    return now_us - s->since_us;
}

bool rw_overtaken_by(struct rw_partition *p, struct rw_follower_log follower)
{
    const struct rw_meta_partition *m =
        rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
    const struct rw_part_follower *known = rw_isr_follower(&p->part.isr, follower.id);
    if (!m || !known || !p->replica || p->part.isr.recovering || !rw_log_reports_are_possible(p))
        return false;
    const enum rw_handback_verdict verdict = rw_handback_decide(
        &(struct rw_handback){.unheard_epoch = m->unheard_epoch,
                              .unclean_epoch = m->unclean_epoch,
                              .leader_epoch = p->part.leader_epoch,
                              .compared_broker_epoch = p->replica->compared_broker_epoch,
                              .own_epoch = epoch_of_last_record(p),
                              .own_end = p->part.end,
                              .follower_epoch = follower.latest_epoch,
                              .follower_end = follower.end,
                              .broker_epoch = follower.broker_epoch,
                              .is_electable = known->live_epoch == follower.broker_epoch,
                              .stepped_back_us = time_stepped_back(p, m, follower)});
    if (verdict == RW_HANDBACK_NOW)
        yield_to(p, follower);
    return verdict != RW_HANDBACK_NO;
}
