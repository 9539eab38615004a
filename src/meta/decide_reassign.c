/*
 * Reassignments (KIP-455). While one goes on, the replicas are those of the target and then those
 * that will go. It ends with the AlterPartition that takes the last new replica into the in-sync
 * set, or at once when there is nothing to copy.
 */
#include "meta/decide_private.h"
#include "meta/limit_checks.h"
#include "meta/once.h"
#include "meta/plan.h"
#include "meta/replication.h"
#include "wire/error.h"

typedef struct rw_alter_partition_reassignments_request_partition partition_in;
typedef struct rw_alter_partition_reassignments_response_partition partition_out;

struct asked {
    const struct rw_meta *meta;
    const struct rw_meta_policy *policy;
    bool may_change_factor;
    struct rw_map seen;
    struct rw_limit_checks limits;
    struct rw_meta_records *list;
};

static bool is_moving(const struct rw_meta_partition *p)
{
    return p->n_adding + p->n_removing > 0;
}

static void refuse(partition_out *out, int16_t error, const char *why)
{
    out->error_code = error;
    out->error_message = rw_str(why);
}

static void plan_cancel(struct rw_plan *p, partition_out *out)
{
    if (!is_moving(p->was)) {
        refuse(out, RW_KERR_NO_REASSIGNMENT_IN_PROGRESS, NULL);
        return;
    }
    bool drops_a_candidate = false;
    for (int32_t i = 0; i < p->adding.n; i++) {
        rw_ids_remove(&p->replicas, p->adding.id[i]);
        rw_ids_remove(&p->isr, p->adding.id[i]);
        drops_a_candidate |= rw_meta_is_candidate(p->was, p->adding.id[i]);
    }
    p->adding.n = p->removing.n = 0;
    rw_plan_elect(p, RW_ELECT_IF_NEEDED);
    bool keeps_a_candidate = p->isr.n > 0;
    for (int32_t i = 0; i < p->replicas.n; i++)
        keeps_a_candidate |= rw_meta_is_candidate(p->was, p->replicas.id[i]);
    if (!keeps_a_candidate)
        refuse(out, RW_KERR_INVALID_REPLICA_ASSIGNMENT,
               "Only new replicas are in sync: to cancel would lose records");
    else if (drops_a_candidate && rw_plan_has_too_few(p))
        refuse(out, RW_KERR_INVALID_REPLICA_ASSIGNMENT,
               "Too few old replicas are in sync to do without the new ones: wait for them, or "
               "move the partition to brokers that run");
}

static void plan_move(struct rw_plan *p, const partition_in *in, bool may_change_factor,
                      partition_out *out)
{
    const struct rw_meta_partition *was = p->was;
    const char *problem = rw_meta_replicas_problem(p->meta, in->replicas, in->n_replicas);
    if (problem) {
        refuse(out, RW_KERR_INVALID_REPLICA_ASSIGNMENT, problem);
        return;
    }
    if (!may_change_factor && in->n_replicas != was->n_replicas - was->n_removing) {
        refuse(out, RW_KERR_INVALID_REPLICATION_FACTOR,
               "This would change the replication factor, which the request does not allow");
        return;
    }
    rw_ids_set(&p->replicas, in->replicas, in->n_replicas);
    p->adding.n = p->removing.n = 0;
    for (int32_t i = 0; i < in->n_replicas; i++)
        if (!rw_meta_has_id(was->replicas, was->n_replicas, in->replicas[i]) ||
            rw_meta_has_id(was->adding, was->n_adding, in->replicas[i]))
            p->adding.id[p->adding.n++] = in->replicas[i];
    for (int32_t i = 0; i < was->n_replicas; i++) {
        if (rw_ids_have(&p->replicas, was->replicas[i]))
            continue;
        if (p->replicas.n == RW_REPLICAS_MAX) {
            refuse(out, RW_KERR_INVALID_REPLICA_ASSIGNMENT,
                   "Too many old and new replicas together: move them in two steps");
            return;
        }
        p->replicas.id[p->replicas.n++] = p->removing.id[p->removing.n++] = was->replicas[i];
    }
    rw_plan_complete_reassignment(p);
    rw_plan_elect(p, RW_ELECT_IF_NEEDED);
}

static int reassign(struct asked *a, const struct rw_meta_topic *t, const partition_in *in,
                    partition_out *out)
{
    struct rw_plan p;
    *out = (partition_out){.partition_index = in->partition_index, .error_message = RW_STR_NULL};
    if (!rw_meta_has_partition(t, in->partition_index)) {
        refuse(out, RW_KERR_UNKNOWN_TOPIC_OR_PARTITION, RW_NO_SUCH_PARTITION);
        return RW_OK;
    }
    rw_plan_begin(&p, a->meta, a->policy, t, in->partition_index);
    if (in->n_replicas < 0)
        plan_cancel(&p, out);
    else
        plan_move(&p, in, a->may_change_factor, out);
    if (out->error_code)
        return RW_OK;
    const struct rw_str why =
        in->n_replicas < 0
            ? RW_STR_NULL /* to cancel restores what was allowed before */
            : rw_limits_replicas_problem(&a->limits, t, in->partition_index, in->n_replicas);
    if (why.p) {
        refuse(out, RW_KERR_POLICY_VIOLATION, why.p);
        return RW_OK;
    }
    int rc = rw_name_once(&a->seen, t, in->partition_index);
    if (rc != RW_E_EXISTS)
        return rc ? rc : rw_plan_finish(&p, a->list);
    refuse(out, RW_KERR_INVALID_REQUEST, RW_NAMED_TWICE);
    return RW_OK;
}

/* The default minimum ISR follows the replication factor: up with the first partition that gets a
 * third replica, and down with the last that loses it. */
static int follow_replication(const struct rw_meta_topic *t,
                              const struct rw_alter_partition_reassignments_request_topic *in,
                              const partition_out *results, struct rw_meta_records *list)
{
    int32_t gains = 0, losses = 0, with_three = 0;
    for (int32_t i = 0; i < in->n_partitions; i++) {
        if (results[i].error_code)
            continue;
        const partition_in *asked = &in->partitions[i];
        const struct rw_meta_partition *p = &t->partitions[asked->partition_index];
        const bool had = rw_replicas_get_isr_of_2(p->n_replicas - p->n_removing);
        const bool gets = rw_replicas_get_isr_of_2(
            asked->n_replicas < 0 ? p->n_replicas - p->n_adding : asked->n_replicas);
        gains += gets && !had;
        losses += had && !gets;
    }
    for (int32_t i = 0; losses && i < t->n_partitions; i++)
        with_three +=
            rw_replicas_get_isr_of_2(t->partitions[i].n_replicas - t->partitions[i].n_removing);
    if (!gains && !(losses && losses == with_three))
        return RW_OK;
    return t->has_default_isr_of_2 == (gains > 0) ? RW_OK
                                                  : rw_meta_add_default_min_isr(t, gains > 0, list);
}

static int reassign_topic(struct asked *a,
                          const struct rw_alter_partition_reassignments_request_topic *in,
                          struct rw_alter_partition_reassignments_response_topic *out)
{
    const struct rw_meta_topic *t = rw_meta_topic(a->meta, in->name);
    out->name = in->name;
    out->partitions = rw_meta_rows(a->list, in->n_partitions, sizeof(*out->partitions));
    int rc = out->partitions ? RW_OK : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < in->n_partitions; i++)
        rc = reassign(a, t, &in->partitions[i], &out->partitions[out->n_partitions++]);
    return rc || !t ? rc : follow_replication(t, in, out->partitions, a->list);
}

int rw_decide_reassign(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                       const struct rw_alter_partition_reassignments_request *in,
                       struct rw_alter_partition_reassignments_response *out,
                       struct rw_meta_records *list)
{
    struct asked a = {meta, policy, in->allow_replication_factor_change, .list = list};
    out->allow_replication_factor_change = in->allow_replication_factor_change;
    out->error_message = RW_STR_NULL;
    out->responses = rw_meta_rows(list, in->n_topics, sizeof(*out->responses));
    int rc =
        out->responses ? rw_limit_checks_init(&a.limits, meta, policy, list->arena) : RW_E_NOMEM;
    for (int32_t i = 0; rc == RW_OK && i < in->n_topics; i++)
        rc = reassign_topic(&a, &in->topics[i], &out->responses[out->n_responses++]);
    rw_map_deinit(&a.seen);
    return rc;
}

/* ---- ListPartitionReassignments ---- */

static int list_partition(const struct rw_meta_partition *p, int32_t index, struct rw_arena *arena,
                          struct rw_list_partition_reassignments_response_partition *out)
{
    *out = (struct rw_list_partition_reassignments_response_partition){
        .partition_index = index,
        .n_replicas = p->n_replicas,
        .replicas = rw_meta_copy_ids(arena, p->replicas, p->n_replicas),
        .n_adding_replicas = p->n_adding,
        .adding_replicas = rw_meta_copy_ids(arena, p->adding, p->n_adding),
        .n_removing_replicas = p->n_removing,
        .removing_replicas = rw_meta_copy_ids(arena, p->removing, p->n_removing)};
    return out->replicas && out->adding_replicas && out->removing_replicas ? RW_OK : RW_E_NOMEM;
}

/* Adds the topic if one of these n partitions moves; NULL stands for 0 to n - 1. */
static int list_topic(const struct rw_meta_topic *t, const int32_t *indexes, int32_t n,
                      struct rw_list_partition_reassignments_response *out,
                      struct rw_meta_records *list)
{
    struct rw_list_partition_reassignments_response_topic *row = NULL;
    for (int32_t i = 0; i < n; i++) {
        const int32_t index = indexes ? indexes[i] : i;
        if (!rw_meta_has_partition(t, index) || !is_moving(&t->partitions[index]))
            continue;
        if (!row) {
            row = &out->topics[out->n_topics++];
            row->name = rw_arena_str(list->arena, t->name);
            row->partitions = rw_meta_rows(list, n - i, sizeof(*row->partitions));
        }
        if (row->name.n < 0 || !row->partitions ||
            list_partition(&t->partitions[index], index, list->arena,
                           &row->partitions[row->n_partitions++]))
            return RW_E_NOMEM;
    }
    return RW_OK;
}

int rw_decide_list_reassignments(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                 const struct rw_list_partition_reassignments_request *in,
                                 struct rw_list_partition_reassignments_response *out,
                                 struct rw_meta_records *list)
{
    const bool all = in->n_topics < 0;
    const struct rw_meta_topic *t;
    (void)policy;
    out->error_message = RW_STR_NULL;
    out->topics =
        rw_meta_rows(list, all ? (int32_t)meta->by_id.n : in->n_topics, sizeof(*out->topics));
    int rc = out->topics ? RW_OK : RW_E_NOMEM;
    for (size_t at = 0; all && rc == RW_OK && (t = rw_map_next(&meta->by_id, &at));)
        rc = list_topic(t, NULL, t->n_partitions, out, list);
    for (int32_t i = 0; rc == RW_OK && i < in->n_topics; i++)
        rc = list_topic(rw_meta_topic(meta, in->topics[i].name), in->topics[i].partition_indexes,
                        in->topics[i].n_partition_indexes, out, list);
    return rc;
}
