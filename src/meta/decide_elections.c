/* Elections that no broker's coming or going causes: ElectLeaders (KIP-460), and the periodic ones.
 */
#include "meta/decide_private.h"
#include "meta/links.h"
#include "meta/maintenance.h"
#include "meta/once.h"
#include "meta/plan.h"
#include "wire/error.h"

enum { TYPE_PREFERRED, TYPE_UNCLEAN };

typedef struct rw_elect_leaders_response_topic topic_out;
typedef struct rw_elect_leaders_response_partition partition_out;

struct asked {
    const struct rw_meta *meta;
    const struct rw_meta_policy *policy;
    bool preferred;
    struct rw_map seen;
    struct rw_meta_records *list;
};

static int refuse(partition_out *out, int16_t error, const char *why)
{
    out->error_code = error;
    out->error_message = rw_str(why);
    return RW_OK;
}

static bool needs_election(const struct rw_meta_partition *p, bool preferred)
{
    return p->n_replicas > 0 && (preferred ? p->leader != p->replicas[0] : p->leader < 0);
}

static const char *why_not_preferred(const struct asked *a, int32_t first)
{
    if (rw_meta_in_maintenance(a->meta, first))
        return "The preferred replica's broker is in maintenance";
    return rw_links_avoid(a->policy->sessions, first)
               ? "The preferred replica's broker and others cannot reach each other"
               : "The preferred replica is not in sync, or its broker does not serve";
}

static int elect(struct asked *a, const struct rw_meta_topic *t, int32_t index, partition_out *out)
{
    struct rw_plan p;
    *out = (partition_out){.partition_id = index, .error_message = RW_STR_NULL};
    if (!rw_meta_has_partition(t, index))
        return refuse(out, RW_KERR_UNKNOWN_TOPIC_OR_PARTITION, RW_NO_SUCH_PARTITION);
    if (!needs_election(&t->partitions[index], a->preferred))
        return refuse(out, RW_KERR_ELECTION_NOT_NEEDED,
                      a->preferred ? "The preferred replica is the leader"
                                   : "The partition has a leader");
    int rc = rw_name_once(&a->seen, t, index);
    if (rc)
        return rc == RW_E_EXISTS ? refuse(out, RW_KERR_INVALID_REQUEST, RW_NAMED_TWICE) : rc;
    rw_plan_begin(&p, a->meta, a->policy, t, index);
    const bool is_decided = rw_plan_elect(&p, a->preferred ? RW_ELECT_PREFERRED : RW_ELECT_UNCLEAN);
    if (a->preferred && p.leader != p.replicas.id[0])
        return refuse(out, RW_KERR_PREFERRED_LEADER_NOT_AVAILABLE,
                      why_not_preferred(a, p.replicas.id[0]));
    if (!is_decided)
        return refuse(out, RW_KERR_LEADER_NOT_AVAILABLE,
                      "The replicas have not all reported their logs yet: try again in a moment");
    if (p.leader < 0)
        return refuse(out, RW_KERR_ELIGIBLE_LEADERS_NOT_AVAILABLE,
                      "No broker with a replica of this partition serves");
    return rw_plan_finish(&p, a->list);
}

static int elect_named(struct asked *a, const struct rw_elect_leaders_request_topic_partition *in,
                       topic_out *out)
{
    const struct rw_meta_topic *t = rw_meta_topic(a->meta, in->topic);
    out->topic = in->topic;
    out->partition_result = rw_meta_rows(a->list, in->n_partitions, sizeof(partition_out));
    int rc = out->partition_result ? RW_OK : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < in->n_partitions; i++)
        rc = elect(a, t, in->partitions[i], &out->partition_result[out->n_partition_result++]);
    return rc;
}

/* Only partitions that need it are in the answer. */
static int elect_all_of(struct asked *a, const struct rw_meta_topic *t, topic_out *out)
{
    int32_t n = 0;
    for (int32_t i = 0; i < t->n_partitions; i++)
        n += needs_election(&t->partitions[i], a->preferred);
    if (n == 0)
        return RW_OK;
    out->topic = rw_arena_str(a->list->arena, t->name);
    out->partition_result = rw_meta_rows(a->list, n, sizeof(partition_out));
    int rc = out->topic.n >= 0 && out->partition_result ? RW_OK : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < t->n_partitions; i++)
        if (needs_election(&t->partitions[i], a->preferred))
            rc = elect(a, t, i, &out->partition_result[out->n_partition_result++]);
    return rc;
}

int rw_decide_elect_leaders(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                            const struct rw_elect_leaders_request *in,
                            struct rw_elect_leaders_response *out, struct rw_meta_records *list)
{
    struct asked a = {meta, policy, in->election_type == TYPE_PREFERRED, .list = list};
    const bool all = in->n_topic_partitions < 0;
    if (in->election_type != TYPE_PREFERRED && in->election_type != TYPE_UNCLEAN) {
        out->error_code = RW_KERR_INVALID_REQUEST;
        return RW_OK;
    }
    topic_out *rows =
        rw_meta_rows(list, all ? (int32_t)meta->by_id.n : in->n_topic_partitions, sizeof(*rows));
    int32_t n = 0;
    int rc = rows ? RW_OK : RW_E_NOMEM;
    const struct rw_meta_topic *t;
    for (size_t at = 0; all && rc == RW_OK && (t = rw_map_next(&meta->by_id, &at));) {
        rc = elect_all_of(&a, t, &rows[n]);
        n += rows[n].n_partition_result > 0;
    }
    for (; rc == RW_OK && n < in->n_topic_partitions; n++)
        rc = elect_named(&a, &in->topic_partitions[n], &rows[n]);
    out->replica_election_results = rows;
    out->n_replica_election_results = n;
    rw_map_deinit(&a.seen);
    return rc;
}

int rw_decide_elections(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                        bool preferred, size_t limit, struct rw_meta_records *list)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions && list->n < limit; i++) {
            struct rw_plan p;
            /* A lower min.insync.replicas ends the wait for the candidates that are not in sync. */
            const bool has_others = t->partitions[i].n_eligible + t->partitions[i].n_last_known > 0;
            if (!needs_election(&t->partitions[i], preferred) && (preferred || !has_others) &&
                !rw_links_avoid(policy->sessions, t->partitions[i].leader) &&
                !rw_meta_in_maintenance(meta, t->partitions[i].leader))
                continue;
            rw_plan_begin(&p, meta, policy, t, i);
            rw_plan_elect(&p, preferred ? RW_ELECT_PREFERRED : RW_ELECT_IF_NEEDED);
            if (rw_plan_finish(&p, list))
                return RW_E_NOMEM;
        }
    return RW_OK;
}

int rw_decide_return(const struct rw_meta *meta, const struct rw_meta_policy *policy, int32_t id,
                     struct rw_meta_records *list)
{
    const struct rw_meta_topic *t;
    for (size_t at = 0; (t = rw_map_next(&meta->by_id, &at));)
        for (int32_t i = 0; i < t->n_partitions; i++) {
            struct rw_plan p;
            if (!needs_election(&t->partitions[i], true) || t->partitions[i].replicas[0] != id)
                continue;
            rw_plan_begin(&p, meta, policy, t, i);
            rw_plan_elect(&p, RW_ELECT_PREFERRED);
            if (rw_plan_finish(&p, list))
                return RW_E_NOMEM;
        }
    return RW_OK;
}
