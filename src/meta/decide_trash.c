/* Which topics go to the trash, when they are erased, and UndeleteTopic. */
#include "meta/trash.h"

#include "base/order.h"
#include "meta/decide_private.h"
#include "meta/deleted.h"
#include "meta/plan.h"
#include "meta/restoring.h"
#include "wire/error.h"

/* ---- delete ---- */

bool rw_settings_protect(const struct rw_pair *own, size_t n)
{
    return rw_str_is(rw_own_value(own, n, RW_STR_LIT(RW_PROTECTION_KEY)), "true");
}

const char *rw_topic_deletion_problem(const struct rw_meta_topic *t)
{
    return t && rw_settings_protect(t->configs, t->n_configs)
               ? "This topic is protected: set " RW_PROTECTION_KEY "=false before you delete it"
               : NULL;
}

/* Replicas can be undeleted safely only where their logs are compared before an election. */
static bool can_keep(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                     struct rw_arena *arena)
{
    return policy->deletion_delay_ms &&
           rw_meta_find_node_below(meta, policy, RW_TRASH_FEATURE, 1, arena) < 0 &&
           (rw_meta_level(meta) >= RW_LEVEL_TRUST || meta->n_brokers == 1);
}

int rw_trash_add_keeping(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                         const struct rw_meta_topic *t, struct rw_meta_records *list)
{
    int64_t delay_ms = 0;
    if (rw_topic_is_internal(rw_str(t->name)) || !can_keep(meta, policy, list->arena))
        return RW_OK;
    const int rc = policy->deletion_delay_ms(policy->arg, t, &delay_ms);
    if (rc || delay_ms == 0)
        return rc;
    const int64_t now_ms = rw_max(policy->wall_ms, 0);
    return rw_trash_add_key(t, RW_TRASH_KEY, now_ms, now_ms + rw_min(delay_ms, INT64_MAX - now_ms),
                            list);
}

/* ---- erase ---- */

int rw_trash_add_erasure(const struct rw_meta_topic *t, struct rw_meta_records *list)
{
    const struct rw_meta_resource of = {RW_RESOURCE_TOPIC, rw_str(t->name), t->id};
    return rw_meta_add_config(list, &of, RW_STR_LIT(RW_TRASH_KEY), RW_STR_NULL);
}

int rw_decide_trash_expiry(const struct rw_meta *meta, int64_t now_ms, int64_t age_ms,
                           struct rw_meta_records *list, int64_t *ret_wait_ms)
{
    struct rw_meta_topic **all = rw_meta_trash(meta, list->arena);
    int64_t wait_ms = INT64_MAX, topics = 0, partitions = 0;
    if (!all)
        return RW_E_NOMEM;
    for (size_t i = meta->trash.n; i-- > 0;) {
        const struct rw_meta_topic *t = all[i];
        const int64_t left_ms = t->trash.erase_ms - rw_max(now_ms, t->trash.deleted_ms + age_ms);
        const bool is_due = left_ms <= 0;
        topics += !is_due;
        partitions += is_due ? 0 : t->n_partitions;
        const bool fits =
            topics <= RW_TRASH_TOPICS_MAX && (partitions <= RW_TRASH_PARTITIONS_MAX || topics == 1);
        if (fits && !is_due)
            wait_ms = rw_min(wait_ms, left_ms);
        else if (rw_trash_add_erasure(t, list))
            return RW_E_NOMEM;
    }
    *ret_wait_ms = wait_ms;
    return RW_OK;
}

/* ---- undelete ---- */

static void refuse_undeletion(struct rw_undelete_topic_response *out, int16_t error,
                              const char *why)
{
    out->error_code = error;
    out->error_message = rw_str(why);
}

/* A producer often creates the topic again right after a deletion, so the newest of a name need not
 * be the one that is missed. */
static const struct rw_meta_topic *find_wanted(const struct rw_meta *meta,
                                               const struct rw_undelete_topic_request *in,
                                               struct rw_undelete_topic_response *out)
{
    const struct rw_meta_topic *t, *found = NULL;
    size_t n = 0;
    for (size_t at = 0; (t = rw_map_next(&meta->trash, &at));)
        if (rw_str_is(in->topic, t->name) &&
            (rw_uuid_is_zero(in->topic_id) || rw_uuid_eq(in->topic_id, t->id))) {
            found = t;
            n++;
        }
    if (n == 0)
        refuse_undeletion(out, RW_KERR_UNKNOWN_TOPIC_OR_PARTITION, RW_NOT_IN_TRASH);
    if (n > 1)
        refuse_undeletion(out, RW_KERR_INVALID_REQUEST,
                          "Several deleted topics have this name: specify the id of one");
    return n == 1 ? found : NULL;
}

/* The topic must pass every check that a new one with this name and these settings would. */
static int check_as_new(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                        const struct rw_meta_topic *t, struct rw_str name,
                        struct rw_undelete_topic_response *out, struct rw_meta_records *list)
{
    int64_t replicas = (int64_t)meta->n_brokers;
    for (int32_t i = 0; i < t->n_partitions; i++)
        replicas = rw_min(replicas, t->partitions[i].n_replicas);
    struct rw_create_topics_request_topic topic = {
        name, t->n_partitions, (int16_t)replicas,
        .configs = rw_meta_rows(list, (int32_t)t->n_configs, sizeof(*topic.configs))};
    if (!topic.configs)
        return RW_E_NOMEM;
    for (size_t i = 0; i < t->n_configs; i++)
        topic.configs[topic.n_configs++] =
            (struct rw_create_topics_request_config){t->configs[i].name, t->configs[i].value};
    const struct rw_create_topics_request request = {1, &topic, .validate_only = true};
    struct rw_create_topics_response response;
    struct rw_meta_policy for_any_size = *policy;
    for_any_size.request_partitions_max = INT32_MAX;
    rw_create_topics_response_init(&response);
    if (rw_decide_create_topics(meta, &for_any_size, &request, &response, list))
        return RW_E_NOMEM;
    out->error_code = response.topics->error_code;
    out->error_message = response.topics->error_message;
    return RW_OK;
}

/* Above the topic's own leader epochs, and those that clients have seen under the name. */
static int32_t first_epoch_after(const struct rw_meta *meta, const struct rw_meta_topic *t,
                                 struct rw_str name)
{
    const struct rw_meta_deleted *namesake = rw_meta_deleted(meta, name);
    int64_t epoch = rw_max(namesake ? namesake->first_epoch : 0, 1);
    for (int32_t i = 0; i < t->n_partitions; i++)
        epoch = rw_max(epoch, (int64_t)t->partitions[i].leader_epoch + 1);
    return (int32_t)rw_min(epoch, INT32_MAX);
}

/* No crash or lost file was recorded for a topic in the trash. So every candidate counts as one
 * that has crashed, and the logs are compared before one of them leads (recovery.h). */
static int plan_undeleted(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                          const struct rw_meta_topic *t, int32_t index,
                          struct rw_meta_records *list)
{
    struct rw_plan p;
    rw_plan_begin(&p, meta, policy, t, index);
    p.new_epoch = true;
    for (int32_t i = 0; i < p.replicas.n; i++)
        rw_plan_doubt(&p, p.replicas.id[i]);
    if (p.isr.n > 0)
        (void)rw_plan_elect(&p, RW_ELECT_IF_NEEDED); /* a single replica has nothing to wait for */
    else
        p.leader = RW_META_NO_LEADER;
    return rw_plan_finish(&p, list);
}

static int add_undeletion(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                          const struct rw_meta_topic *trashed, struct rw_str name,
                          struct rw_meta_records *list)
{
    struct rw_meta_topic t = *trashed;
    t.name = rw_arena_cstr(list->arena, name);
    t.undeleted = (struct rw_meta_undeletion){first_epoch_after(meta, &t, name), policy->wall_ms};
    t.partitions = rw_meta_rows(list, t.n_partitions, sizeof(*t.partitions));
    if (!t.name || !t.partitions)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < t.n_partitions; i++) {
        t.partitions[i] = trashed->partitions[i];
        t.partitions[i].leader_epoch = t.undeleted.epoch - 1; /* the plan adds one */
    }
    /* The erasure only clears the key, which Apache Kafka would keep among the brokers'. */
    int rc = rw_meta_snapshot_topic(meta, &t, list);
    rc = rc ? rc : rw_trash_add_erasure(&t, list);
    for (int32_t i = 0; rc == RW_OK && i < t.n_partitions; i++)
        rc = plan_undeleted(meta, policy, &t, i, list);
    return rc;
}

int rw_decide_undelete(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                       const struct rw_undelete_topic_request *in,
                       struct rw_undelete_topic_response *out, struct rw_meta_records *list)
{
    const struct rw_str name = in->new_name.n < 0 ? in->topic : in->new_name;
    const struct rw_meta_topic *t = find_wanted(meta, in, out);
    if (!t)
        return RW_OK;
    if (rw_topic_is_internal(name))
        refuse_undeletion(out, RW_KERR_INVALID_TOPIC_EXCEPTION, "This name is the broker's own");
    else if (!can_keep(meta, policy, list->arena))
        refuse_undeletion(out, RW_KERR_UNSUPPORTED_VERSION,
                          "A controller runs an earlier release: upgrade it first");
    else if (check_as_new(meta, policy, t, name, out, list))
        return RW_E_NOMEM;
    if (out->error_code)
        return RW_OK;
    out->topic_id = t->id;
    return add_undeletion(meta, policy, t, name, list);
}
