/*
 * AssignReplicasToDirs (KIP-858). With one data directory for each broker it says one of two
 * things: a replica is lost, and leaves the lead and the in-sync set; or it is there again, and may
 * catch up. The last replica in sync leaves only if an eligible one takes over. It then stays a
 * last known replica, whose directory tells which disk has the records.
 *
 * A row with a leader epoch moves nothing, and reports the replica's log (reports.h).
 */
#include "meta/decide_private.h"
#include "meta/once.h"
#include "meta/plan.h"
#include "meta/reports.h"
#include "wire/error.h"

struct asked {
    const struct rw_meta *meta;
    const struct rw_meta_policy *policy;
    int32_t broker_id;
    int64_t broker_epoch;
    struct rw_uuid directory;
    struct rw_map seen;
    struct rw_meta_records *list;
};

/* Unless it leaves others in sync, its log may be the best that is left. Its broker also reports
 * that log, and the outcome must not depend on which of the two requests arrives first. */
static bool stays_candidate(const struct rw_plan *p, int32_t id)
{
    const bool leaves_others = rw_ids_have(&p->isr, id) && p->isr.n > 1;
    return !leaves_others && rw_meta_is_candidate(p->was, id) && rw_plan_has_reports(p);
}

static int16_t plan_move(struct rw_plan *p, int32_t id, struct rw_uuid directory)
{
    const int32_t i = rw_meta_index_of(p->replicas.id, p->replicas.n, id);
    if (i < 0)
        return RW_KERR_NOT_LEADER_OR_FOLLOWER;
    const struct rw_uuid was = p->was->directories[i];
    const bool is_lost = rw_uuid_eq(directory, rw_lost_directory());
    if (!is_lost && !rw_uuid_eq(directory, rw_meta_directory_of(p->meta, id)))
        return RW_KERR_LOG_DIR_NOT_FOUND;
    const bool is_doubted = is_lost && stays_candidate(p, id);
    if ((is_lost || (!rw_uuid_is_zero(was) && !rw_uuid_eq(was, directory))) &&
        !rw_plan_give_up(p, id))
        return RW_KERR_ELIGIBLE_LEADERS_NOT_AVAILABLE;
    if (is_doubted) {
        rw_plan_doubt(p, id);
    } else {
        p->moved = id;
        p->directory = directory;
    }
    rw_plan_elect(p, RW_ELECT_IF_NEEDED);
    return 0;
}

/* Each report may be the one that an election has waited for, or end its time. */
static int take_report(struct asked *a, struct rw_plan *p, const rw_log_report *log)
{
    if (log->leader_epoch != p->was->leader_epoch || !rw_plan_has_reports(p) ||
        !rw_ids_have(&p->replicas, a->broker_id) || !rw_plan_has_its_disk(p, a->broker_id))
        return RW_OK;
    if (p->was->leader < 0 &&
        rw_reports_put(a->policy->reports, p->topic->id, a->broker_id, a->broker_epoch, log))
        return RW_E_NOMEM;
    const bool leads = p->was->leader == a->broker_id;
    if (log->log_state == RW_LOG_FAILED || (log->log_state == RW_LOG_UNFIT && leads) ||
        (log->log_state == RW_LOG_SHORT && p->recovery_state == RW_META_RECOVERED))
        rw_plan_doubt(p, a->broker_id);
    rw_plan_elect(p, RW_ELECT_IF_NEEDED);
    return rw_plan_finish(p, a->list);
}

static int assign(struct asked *a, const struct rw_meta_topic *t,
                  const struct rw_assign_replicas_to_dirs_request_partition *in,
                  struct rw_assign_replicas_to_dirs_response_partition *out)
{
    struct rw_plan p;
    if (!rw_meta_has_partition(t, out->partition_index)) {
        out->error_code = t ? RW_KERR_UNKNOWN_TOPIC_OR_PARTITION : RW_KERR_UNKNOWN_TOPIC_ID;
        return RW_OK;
    }
    int rc = rw_name_once(&a->seen, t, out->partition_index);
    if (rc) {
        out->error_code = RW_KERR_INVALID_REQUEST;
        return rc == RW_E_EXISTS ? RW_OK : rc;
    }
    rw_plan_begin(&p, a->meta, a->policy, t, out->partition_index);
    if (in->leader_epoch >= 0)
        return take_report(a, &p, in);
    /* Its log is intact, and its broker may not have heard that another replica has left. */
    if (in->log_state == RW_LOG_UNFIT && !rw_plan_can_spare(&p, a->broker_id))
        out->error_code = RW_KERR_ELIGIBLE_LEADERS_NOT_AVAILABLE;
    else
        out->error_code = plan_move(&p, a->broker_id, a->directory);
    return out->error_code ? RW_OK : rw_plan_finish(&p, a->list);
}

static int assign_topic(struct asked *a, const struct rw_assign_replicas_to_dirs_request_topic *in,
                        struct rw_assign_replicas_to_dirs_response_topic *out)
{
    const struct rw_meta_topic *t = rw_meta_topic_by_id(a->meta, in->topic_id);
    out->topic_id = in->topic_id;
    out->partitions = rw_meta_rows(a->list, in->n_partitions, sizeof(*out->partitions));
    int rc = out->partitions ? RW_OK : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < in->n_partitions; i++) {
        out->partitions[i].partition_index = in->partitions[i].partition_index;
        rc = assign(a, t, &in->partitions[i], &out->partitions[out->n_partitions++]);
    }
    return rc;
}

static int assign_directory(struct asked *a,
                            const struct rw_assign_replicas_to_dirs_request_directory *in,
                            struct rw_assign_replicas_to_dirs_response_directory *out)
{
    out->id = a->directory = in->id;
    out->topics = rw_meta_rows(a->list, in->n_topics, sizeof(*out->topics));
    int rc = out->topics ? RW_OK : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < in->n_topics; i++)
        rc = assign_topic(a, &in->topics[i], &out->topics[out->n_topics++]);
    return rc;
}

int rw_decide_assign_directories(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                 const struct rw_assign_replicas_to_dirs_request *in,
                                 struct rw_assign_replicas_to_dirs_response *out,
                                 struct rw_meta_records *list)
{
    struct asked a = {.meta = meta,
                      .policy = policy,
                      .broker_id = in->broker_id,
                      .broker_epoch = in->broker_epoch,
                      .list = list};
    if (!rw_meta_has_directories(meta))
        out->error_code = RW_KERR_UNSUPPORTED_VERSION;
    else if (!rw_meta_is_current(meta, in->broker_id, in->broker_epoch))
        out->error_code = RW_KERR_STALE_BROKER_EPOCH;
    if (out->error_code)
        return RW_OK;
    out->directories = rw_meta_rows(list, in->n_directories, sizeof(*out->directories));
    int rc = out->directories ? RW_OK : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < in->n_directories; i++)
        rc = assign_directory(&a, &in->directories[i], &out->directories[out->n_directories++]);
    rw_map_deinit(&a.seen);
    return rc;
}
