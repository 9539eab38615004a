/*
 * AlterPartition (KIP-497): a leader asks for another in-sync set. It gets it only if it knew the
 * partition as it is, and every member is the process that the leader took it for (KIP-903) and
 * serves (KIP-841).
 */
#include "meta/decide_private.h"
#include "meta/once.h"
#include "meta/plan.h"
#include "wire/error.h"

typedef struct rw_alter_partition_request_partition partition_in;
typedef struct rw_alter_partition_response_partition partition_out;

struct asked {
    const struct rw_meta *meta;
    const struct rw_meta_policy *policy;
    int32_t broker_id;
    struct rw_map seen;
    struct rw_meta_records *list;
};

static int16_t check_epochs(const struct rw_meta_partition *p, int32_t broker_id,
                            const partition_in *in)
{
    if (in->leader_epoch > p->leader_epoch || in->partition_epoch > p->partition_epoch)
        return RW_KERR_NOT_CONTROLLER; /* it knows more than this controller */
    if (in->leader_epoch < p->leader_epoch)
        return RW_KERR_FENCED_LEADER_EPOCH;
    if (broker_id != p->leader)
        return RW_KERR_INVALID_REQUEST;
    return in->partition_epoch < p->partition_epoch ? RW_KERR_INVALID_UPDATE_VERSION : 0;
}

static int16_t take_isr(struct rw_plan *p, const partition_in *in)
{
    const bool with_epochs = in->n_new_isr_with_epochs > 0;
    const int32_t n = with_epochs ? in->n_new_isr_with_epochs : in->n_new_isr;
    bool eligible = true;
    for (p->isr.n = 0; p->isr.n < n; p->isr.n++) {
        const int32_t i = p->isr.n;
        const int32_t id = with_epochs ? in->new_isr_with_epochs[i].broker_id : in->new_isr[i];
        const int64_t epoch = with_epochs ? in->new_isr_with_epochs[i].broker_epoch : -1;
        if (!rw_ids_have(&p->replicas, id) || rw_ids_have(&p->isr, id))
            return RW_KERR_INVALID_REQUEST;
        p->isr.id[i] = id;
        eligible &=
            rw_plan_is_eligible(p, id) && (epoch == -1 || rw_meta_is_current(p->meta, id, epoch));
    }
    if (!rw_ids_have(&p->isr, p->leader))
        return RW_KERR_INVALID_REQUEST;
    /* KIP-704: only an election begins a recovery, and nobody joins during it. */
    if (in->leader_recovery_state != RW_META_RECOVERED &&
        (in->leader_recovery_state != p->recovery_state || n > 1))
        return RW_KERR_INVALID_REQUEST;
    p->recovery_state = in->leader_recovery_state;
    return eligible ? 0 : RW_KERR_INELIGIBLE_REPLICA;
}

/* The leader withdraws a proposal that is refused, and no longer waits for its new members. An
 * earlier copy of it may still be on its way, and must not be taken when they are eligible again:
 * so the partition epoch grows. Apache Kafka's controller does not do this. */
static int outdate_proposals(const struct rw_plan *p, struct rw_meta_records *list)
{
    struct rw_partition_change_record *r = rw_meta_add(list, RW_PARTITION_CHANGE_RECORD);
    if (!r)
        return RW_E_NOMEM;
    rw_partition_change_record_init(r);
    r->topic_id = p->topic->id;
    r->partition_id = p->index;
    return RW_OK;
}

static int alter(struct asked *a, const struct rw_meta_topic *t, const partition_in *in,
                 partition_out *out)
{
    struct rw_plan p;
    out->partition_index = in->partition_index;
    if (!rw_meta_has_partition(t, in->partition_index)) {
        out->error_code = t ? RW_KERR_UNKNOWN_TOPIC_OR_PARTITION : RW_KERR_UNKNOWN_TOPIC_ID;
        return RW_OK;
    }
    int rc = rw_name_once(&a->seen, t, in->partition_index);
    if (rc) {
        out->error_code = RW_KERR_INVALID_REQUEST;
        return rc == RW_E_EXISTS ? RW_OK : rc;
    }
    rw_plan_begin(&p, a->meta, a->policy, t, in->partition_index);
    out->error_code = check_epochs(p.was, a->broker_id, in);
    if (!out->error_code)
        out->error_code = take_isr(&p, in);
    if (out->error_code)
        return out->error_code == RW_KERR_INELIGIBLE_REPLICA ? outdate_proposals(&p, a->list)
                                                             : RW_OK;
    rw_plan_complete_reassignment(&p);
    rw_plan_elect(&p, RW_ELECT_IF_NEEDED);
    const size_t before = a->list->n;
    if (rw_plan_finish(&p, a->list))
        return RW_E_NOMEM;
    /* A reassignment has ended, and with it the epoch: the image tells the rest. */
    if (p.leader != p.was->leader || p.replicas.n != p.was->n_replicas) {
        out->error_code =
            p.leader != p.was->leader ? RW_KERR_NEW_LEADER_ELECTED : RW_KERR_FENCED_LEADER_EPOCH;
        return RW_OK;
    }
    out->leader_id = p.leader;
    out->leader_epoch = p.was->leader_epoch;
    out->partition_epoch = p.was->partition_epoch + (a->list->n > before);
    out->leader_recovery_state = p.recovery_state;
    out->n_isr = p.isr.n;
    out->isr = rw_meta_copy_ids(a->list->arena, p.isr.id, p.isr.n);
    return out->isr ? RW_OK : RW_E_NOMEM;
}

static int alter_topic(struct asked *a, const struct rw_alter_partition_request_topic *in,
                       struct rw_alter_partition_response_topic *out)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(a->meta, in->topic_id);
    out->topic_id = in->topic_id;
    out->partitions = rw_meta_rows(a->list, in->n_partitions, sizeof(*out->partitions));
    int rc = out->partitions ? RW_OK : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < in->n_partitions; i++)
        rc = alter(a, t, &in->partitions[i], &out->partitions[out->n_partitions++]);
    return rc;
}

int rw_decide_alter_partition(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                              const struct rw_alter_partition_request *in,
                              struct rw_alter_partition_response *out, struct rw_meta_records *list)
{
    struct asked a = {.meta = meta, .policy = policy, .broker_id = in->broker_id, .list = list};
    if (!rw_meta_is_current(meta, in->broker_id, in->broker_epoch)) {
        out->error_code = RW_KERR_STALE_BROKER_EPOCH;
        return RW_OK;
    }
    out->topics = rw_meta_rows(list, in->n_topics, sizeof(*out->topics));
    int rc = out->topics ? RW_OK : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < in->n_topics; i++)
        rc = alter_topic(&a, &in->topics[i], &out->topics[out->n_topics++]);
    rw_map_deinit(&a.seen);
    return rc;
}
