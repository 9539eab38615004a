/*
 * CreateTopics and CreatePartitions. Rules and error codes as in Apache Kafka's
 * ReplicationControlManager; a name that differs from an existing one only in '.' and '_' is
 * refused, because metric names can not tell them apart. So is one that differs only in letter
 * case, if a broker's file system can not.
 */
#include "meta/decide_private.h"

#include "base/same.h"
#include "base/text.h"
#include "meta/brokers.h"
#include "meta/guards.h"
#include "meta/limit_checks.h"
#include "meta/replication.h"
#include "meta/reserved.h"
#include "meta/schemas.h"
#include "meta/tiering.h"
#include "wire/error.h"

#define INTERNAL_PARTITIONS_MAX 10000

typedef struct rw_create_topics_request_topic topic_in;
typedef struct rw_create_topics_response_topic topic_out;

const char *rw_topic_name_problem(struct rw_str name)
{
    if (name.n <= 0)
        return "the topic name is empty";
    if (name.n > RW_TOPIC_NAME_MAX)
        return "the topic name is longer than 249 characters";
    if (rw_str_is(name, ".") || rw_str_is(name, ".."))
        return "a topic can not be called '.' or '..'";
    for (int32_t i = 0; i < name.n; i++) {
        char c = name.p[i];
        bool fine = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                    c == '.' || c == '_' || c == '-';
        if (!fine)
            return "the topic name has a character other than ASCII letters, digits, '.', '_' and "
                   "'-'";
    }
    return NULL;
}

static void refuse(topic_out *out, int16_t error, const char *why)
{
    out->error_code = error;
    out->error_message = rw_str(why);
}

static bool has_caseless_broker(const struct rw_meta *meta)
{
    for (size_t i = 0; i < meta->n_brokers; i++)
        if (rw_meta_highest_level(&meta->brokers[i], RW_CASELESS_FEATURE) > 0)
            return true;
    return false;
}

static bool check_name(const struct rw_meta *meta, struct rw_str name, bool twice, topic_out *out,
                       struct rw_arena *arena)
{
    if (twice) {
        refuse(out, RW_KERR_INVALID_REQUEST, "the request names this topic twice");
        return false;
    }
    const char *problem = rw_topic_name_problem(name);
    if (problem) {
        refuse(out, RW_KERR_INVALID_TOPIC_EXCEPTION, problem);
        return false;
    }
    if (rw_str_is(name, "__cluster_metadata")) {
        refuse(out, RW_KERR_INVALID_TOPIC_EXCEPTION, "this name is the broker's own");
        return false;
    }
    if (rw_meta_topic(meta, name)) {
        refuse(out, RW_KERR_TOPIC_ALREADY_EXISTS,
               rw_arena_printf(arena, "Topic '%.*s' already exists.", (int)name.n, name.p));
        return false;
    }
    const struct rw_meta_topic *other = rw_meta_topic_like(meta, name);
    const char *difference = "'.' and '_'";
    if (!other && has_caseless_broker(meta)) {
        other = rw_meta_topic_in_any_case(meta, name);
        difference = "letter case, which a broker's file system ignores";
    }
    if (other)
        refuse(out, RW_KERR_INVALID_TOPIC_EXCEPTION,
               rw_arena_printf(arena,
                               "Topic '%.*s' collides with existing topic '%s': they differ "
                               "only in %s",
                               (int)name.n, name.p, other->name, difference));
    return other == NULL;
}

/* Fills in out->num_partitions and out->replication_factor. */
static bool check_numbers(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                          const struct rw_placer *placer, const topic_in *in, topic_out *out,
                          struct rw_arena *arena)
{
    out->num_partitions =
        in->num_partitions == -1 ? policy->default_partitions : in->num_partitions;
    out->replication_factor = in->replication_factor;
    if (in->replication_factor == -1)
        out->replication_factor = rw_meta_default_replication(meta, policy, arena);
    if (out->num_partitions <= 0)
        refuse(out, RW_KERR_INVALID_PARTITIONS,
               "Number of partitions must be larger than 0, or -1 for the default");
    else if (out->replication_factor <= 0)
        refuse(out, RW_KERR_INVALID_REPLICATION_FACTOR,
               "Replication factor must be larger than 0, or -1 for the default");
    else if (in->replication_factor == -1 && out->replication_factor > (int64_t)meta->n_brokers)
        refuse(out, RW_KERR_INVALID_REPLICATION_FACTOR,
               "Not all brokers have started yet: try again, or specify a replication factor");
    else if (rw_placer_problem(placer, out->replication_factor))
        refuse(out, RW_KERR_INVALID_REPLICATION_FACTOR,
               rw_placer_problem(placer, out->replication_factor));
    return out->error_code == 0;
}

/* The brokers of each partition of a manual assignment, which may come in any order; NULL: the
 * assignment has none for it. Out of range or twice the same, it leaves a gap elsewhere. */
static int32_t **index_assignment(const topic_in *in, struct rw_arena *arena)
{
    int32_t **by_index = rw_arena_array(arena, (size_t)in->n_assignments + 1, sizeof(*by_index));
    for (int32_t i = 0; by_index && i < in->n_assignments; i++) {
        int32_t k = in->assignments[i].partition_index;
        if (k >= 0 && k < in->n_assignments)
            by_index[k] = in->assignments[i].broker_ids;
    }
    return by_index;
}

static bool check_assignment(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                             const topic_in *in, int32_t *const *by_index, topic_out *out)
{
    if (in->num_partitions != -1 || in->replication_factor != -1) {
        refuse(out, RW_KERR_INVALID_REQUEST,
               "A manual assignment excludes a number of partitions and a replication factor");
        return false;
    }
    int32_t n = in->n_assignments, expected = in->assignments[0].n_broker_ids;
    for (int32_t i = 0; i < n; i++) {
        const char *problem =
            by_index[i] ? rw_meta_assignment_problem(meta, policy, in->assignments[i].broker_ids,
                                                     in->assignments[i].n_broker_ids, expected)
                        : "the partitions of the assignment are not numbered 0, 1, 2 ...";
        if (problem) {
            refuse(out, RW_KERR_INVALID_REPLICA_ASSIGNMENT, problem);
            return false;
        }
    }
    out->num_partitions = n;
    out->replication_factor = (int16_t)expected;
    return true;
}

/* What the answer says of the topic's own settings; who answers adds the others. */
static int tell_configs(const struct rw_pair *own, int32_t n, struct rw_arena *arena,
                        topic_out *out)
{
    out->configs = rw_arena_array(arena, (size_t)n + 1, sizeof(*out->configs));
    if (!out->configs)
        return RW_E_NOMEM;
    for (out->n_configs = 0; out->n_configs < n; out->n_configs++) {
        struct rw_create_topics_response_config *c = &out->configs[out->n_configs];
        rw_create_topics_response_config_init(c);
        c->name = own[out->n_configs].name;
        c->value = own[out->n_configs].value;
    }
    return RW_OK;
}

/* Checks the settings and, when they are fine, adds their records. */
static int take_configs(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                        const topic_in *in, topic_out *out, struct rw_meta_topic *made,
                        struct rw_meta_records *list)
{
    struct rw_pair *own = rw_arena_array(list->arena, (size_t)in->n_configs + 1, sizeof(*own));
    if (!own)
        return RW_E_NOMEM;
    struct rw_str why = RW_STR_NULL;
    int rc = RW_OK;
    for (int32_t i = 0; i < in->n_configs && rc == RW_OK; i++) {
        own[i].name = in->configs[i].name;
        rc = policy->check_value(policy->arg, RW_META_TOPIC_SETTING, own[i].name,
                                 in->configs[i].value, list->arena, &own[i].value, &why);
        for (int32_t j = 0; j < i && rc == RW_OK; j++)
            if (rw_str_eq(own[i].name, own[j].name)) {
                why = RW_STR_LIT("the request sets a key twice");
                rc = RW_E_INVAL;
            }
    }
    if (rc == RW_OK)
        rc = policy->check_all(policy->arg, RW_META_TOPIC_SETTING, own, (size_t)in->n_configs,
                               list->arena, &why);
    if (rc == RW_OK && in->n_configs > 0 && rw_settings_are_tiered(own, (size_t)in->n_configs) &&
        rw_tiering_obstacle(meta, policy)) {
        why = rw_str(rw_tiering_obstacle(meta, policy));
        rc = RW_E_INVAL;
    }
    if (rc == RW_OK) {
        why = rw_guards_change_problem(meta, NULL, 0, own, (size_t)in->n_configs, list->arena);
        if (!why.p)
            why = rw_reserved_settings_problem(in->name, own, (size_t)in->n_configs);
        if (!why.p)
            why = rw_schemas_mark_problem(meta, in->name, out->num_partitions, own,
                                          (size_t)in->n_configs, list->arena);
        rc = why.p ? RW_E_INVAL : RW_OK;
    }
    if (rc == RW_E_INVAL) {
        out->error_code = RW_KERR_INVALID_CONFIG;
        out->error_message = why;
        return RW_OK;
    }
    const struct rw_meta_resource topic = {RW_RESOURCE_TOPIC, in->name, out->topic_id};
    made->configs = own;
    made->n_configs = in->n_configs > 0 ? (size_t)in->n_configs : 0;
    for (int32_t i = 0; i < in->n_configs && rc == RW_OK; i++)
        rc = rw_meta_add_config(list, &topic, own[i].name, own[i].value);
    return rc ? rc : tell_configs(own, in->n_configs, list->arena, out);
}

static int add_partitions(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                          struct rw_placer *placer, int32_t *const *by_index, const topic_out *out,
                          const struct rw_meta_topic *made, struct rw_meta_records *list)
{
    const int32_t n = out->replication_factor;
    const struct rw_placed *placed =
        by_index ? NULL
                 : rw_placer_place(placer, out->name, 0, out->num_partitions, n, list->arena);
    if (!by_index && !placed)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < out->num_partitions; i++) {
        int32_t *ids = placed ? placed[i].ids : by_index[i];
        if (!ids || rw_meta_add_partition(meta, policy, made, i, ids, n, list))
            return RW_E_NOMEM;
    }
    return RW_OK;
}

static const char too_many_words[] =
    "Too many partitions: see rollway.topic.partitions.max and rollway.partitions.max";

/* How many partitions a request may make. */
static int64_t partition_budget(const struct rw_meta *meta, const struct rw_meta_policy *policy)
{
    int64_t left = (int64_t)policy->partitions_max - (int64_t)meta->n_partitions;
    return left < policy->request_partitions_max ? left : policy->request_partitions_max;
}

static void check_limits(struct rw_limit_checks *limits, const struct rw_meta_topic *made,
                         topic_out *out)
{
    const struct rw_topic_spec spec = {out->name, out->num_partitions, out->replication_factor,
                                       made->configs, (int32_t)made->n_configs};
    const struct rw_str why = rw_limits_admit_topic(limits, &spec, made->has_default_isr_of_2);
    if (!why.p)
        return;
    refuse(out, RW_KERR_POLICY_VIOLATION, why.p);
    out->n_configs = 0;
}

static int create_topic(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                        const struct rw_create_topics_request *in, int32_t i, bool twice,
                        topic_out *out, int64_t *budget, struct rw_placer *placer,
                        struct rw_limit_checks *limits, struct rw_meta_records *list)
{
    const topic_in *t = &in->topics[i];
    out->name = t->name;
    if (!check_name(meta, t->name, twice, out, list->arena))
        return RW_OK;
    bool too_many = t->n_assignments > 0 && t->n_assignments > *budget;
    int32_t **by_index = NULL;
    if (t->n_assignments > 0 && !too_many) {
        by_index = index_assignment(t, list->arena);
        if (!by_index)
            return RW_E_NOMEM;
    }
    if (!too_many && (by_index ? !check_assignment(meta, policy, t, by_index, out)
                               : !check_numbers(meta, policy, placer, t, out, list->arena)))
        return RW_OK;
    /* Groups and transactions must work on a broker that is full of partitions. */
    const bool is_exempt =
        rw_topic_is_internal(t->name) && out->num_partitions <= INTERNAL_PARTITIONS_MAX;
    if (too_many || (out->num_partitions > *budget && !is_exempt)) {
        refuse(out, RW_KERR_POLICY_VIOLATION, too_many_words);
        return RW_OK;
    }
    size_t mark = list->n;
    out->topic_id = policy->new_id(policy->arg);
    struct rw_topic_record *r = rw_meta_add(list, RW_TOPIC_RECORD);
    if (!r)
        return RW_E_NOMEM;
    r->name = t->name;
    r->topic_id = out->topic_id;
    struct rw_meta_topic made = {.id = out->topic_id,
                                 .name = rw_arena_cstr(list->arena, t->name),
                                 .has_default_isr_of_2 =
                                     rw_replicas_get_isr_of_2(out->replication_factor)};
    if (!made.name || (made.has_default_isr_of_2 && rw_meta_add_default_min_isr(&made, true, list)))
        return RW_E_NOMEM;
    int rc = take_configs(meta, policy, t, out, &made, list);
    if (rc == RW_OK && out->error_code == 0)
        check_limits(limits, &made, out);
    if (rc == RW_OK && out->error_code == 0)
        rc = add_partitions(meta, policy, placer, by_index, out, &made, list);
    if (out->error_code || in->validate_only)
        list->n = mark;
    if (!out->error_code) /* also when it is only asked: the answer is what creating would get */
        *budget -= out->num_partitions;
    if (out->error_code || in->validate_only)
        out->topic_id = (struct rw_uuid){{0}};
    return rc;
}

/* Without memory, the creation fails later. */
static struct rw_str in_lower_case(struct rw_str name, struct rw_arena *arena)
{
    char *p = rw_arena_cstr(arena, name);
    for (int32_t i = 0; p && i < name.n; i++)
        p[i] = rw_text_lower(p[i]);
    return p ? (struct rw_str){p, name.n} : name;
}

int rw_decide_create_topics(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                            const struct rw_create_topics_request *in,
                            struct rw_create_topics_response *out, struct rw_meta_records *list)
{
    out->topics = rw_arena_array(list->arena, (size_t)in->n_topics, sizeof(*out->topics));
    if (!out->topics && in->n_topics > 0)
        return RW_E_NOMEM;
    struct rw_str *names = rw_arena_array(list->arena, (size_t)in->n_topics + 1, sizeof(*names));
    int32_t *same;
    const bool is_caseless = has_caseless_broker(meta);
    for (int32_t i = 0; names && i < in->n_topics; i++)
        names[i] =
            is_caseless ? in_lower_case(in->topics[i].name, list->arena) : in->topics[i].name;
    if (!names || rw_find_same(names, in->n_topics, list->arena, &same))
        return RW_E_NOMEM;
    int64_t budget = partition_budget(meta, policy);
    struct rw_placer placer;
    struct rw_limit_checks limits;
    if (rw_placer_init(&placer, meta, policy, list->arena) ||
        rw_limit_checks_init(&limits, meta, policy, list->arena))
        return RW_E_NOMEM;
    for (out->n_topics = 0; out->n_topics < in->n_topics; out->n_topics++) {
        topic_out *t = &out->topics[out->n_topics];
        rw_create_topics_response_topic_init(t);
        t->error_message = RW_STR_NULL;
        int rc = create_topic(meta, policy, in, out->n_topics, same[out->n_topics] >= 0, t, &budget,
                              &placer, &limits, list);
        if (rc)
            return rc;
        if (t->error_code) {
            t->num_partitions = -1;
            t->replication_factor = -1;
        }
    }
    return RW_OK;
}

/* ---- CreatePartitions ---- */

typedef struct rw_create_partitions_request_topic grow_in;
typedef struct rw_create_partitions_response_topic grow_out;

static void refuse_grow(grow_out *out, int16_t error, const char *why)
{
    out->error_code = error;
    out->error_message = rw_str(why);
}

/* Of the first partition, as it is meant to be when a reassignment has ended. */
static int32_t replication_of(const struct rw_meta_topic *t)
{
    return t->n_partitions ? t->partitions[0].n_replicas - t->partitions[0].n_removing : 1;
}

static bool check_grow(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                       const struct rw_placer *placer, const struct rw_meta_topic *t,
                       const grow_in *in, grow_out *out, int64_t budget, struct rw_arena *arena)
{
    int32_t added = t ? in->count - t->n_partitions : 0;
    if (!t)
        refuse_grow(out, RW_KERR_UNKNOWN_TOPIC_OR_PARTITION, "This topic does not exist");
    else if (rw_topic_is_internal(in->name))
        refuse_grow(
            out, RW_KERR_INVALID_TOPIC_EXCEPTION,
            "An internal topic keeps its partition count: groups and transactions are found by it");
    else if (rw_topic_is_registrys(t))
        refuse_grow(out, RW_KERR_INVALID_TOPIC_EXCEPTION, RW_SCHEMAS_IS_KEPT);
    else if (added <= 0)
        refuse_grow(out, RW_KERR_INVALID_PARTITIONS,
                    rw_arena_printf(arena,
                                    added == 0 ? "Topic already has %d partition(s)."
                                               : "The topic currently has %d partition(s); "
                                                 "partitions can not be taken away.",
                                    t->n_partitions));
    else if (added > budget)
        refuse_grow(out, RW_KERR_POLICY_VIOLATION, too_many_words);
    else if (in->n_assignments >= 0 && in->n_assignments != added)
        refuse_grow(out, RW_KERR_INVALID_REPLICA_ASSIGNMENT,
                    "The assignment must have as many entries as there are new partitions");
    else if (in->n_assignments < 0 && rw_placer_problem(placer, replication_of(t)))
        refuse_grow(out, RW_KERR_INVALID_REPLICATION_FACTOR,
                    rw_placer_problem(placer, replication_of(t)));
    for (int32_t i = 0; t && out->error_code == 0 && i < in->n_assignments; i++) {
        const char *problem =
            rw_meta_assignment_problem(meta, policy, in->assignments[i].broker_ids,
                                       in->assignments[i].n_broker_ids, replication_of(t));
        if (problem)
            refuse_grow(out, RW_KERR_INVALID_REPLICA_ASSIGNMENT, problem);
    }
    return out->error_code == 0;
}

static int grow_topic(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                      struct rw_placer *placer, const struct rw_meta_topic *t, const grow_in *in,
                      struct rw_meta_records *list)
{
    const int32_t n = replication_of(t);
    const int32_t first = t->n_partitions, added = in->count - first;
    const struct rw_placed *placed =
        in->n_assignments > 0 ? NULL
                              : rw_placer_place(placer, in->name, first, added, n, list->arena);
    if (in->n_assignments <= 0 && !placed)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < added; i++) {
        int32_t *ids = placed ? placed[i].ids : in->assignments[i].broker_ids;
        if (!ids || rw_meta_add_partition(meta, policy, t, first + i, ids, n, list))
            return RW_E_NOMEM;
    }
    return RW_OK;
}

int rw_decide_create_partitions(const struct rw_meta *meta, const struct rw_meta_policy *policy,
                                const struct rw_create_partitions_request *in,
                                struct rw_create_partitions_response *out,
                                struct rw_meta_records *list)
{
    out->results = rw_arena_array(list->arena, (size_t)in->n_topics, sizeof(*out->results));
    if (!out->results && in->n_topics > 0)
        return RW_E_NOMEM;
    struct rw_str *names = rw_arena_array(list->arena, (size_t)in->n_topics + 1, sizeof(*names));
    int32_t *same;
    for (int32_t i = 0; names && i < in->n_topics; i++)
        names[i] = in->topics[i].name;
    if (!names || rw_find_same(names, in->n_topics, list->arena, &same))
        return RW_E_NOMEM;
    int64_t budget = partition_budget(meta, policy);
    struct rw_placer placer;
    struct rw_limit_checks limits;
    if (rw_placer_init(&placer, meta, policy, list->arena) ||
        rw_limit_checks_init(&limits, meta, policy, list->arena))
        return RW_E_NOMEM;
    for (int32_t i = 0; i < in->n_topics; i++) {
        grow_out *r = &out->results[out->n_results++];
        const struct rw_meta_topic *t = rw_meta_topic(meta, in->topics[i].name);
        rw_create_partitions_response_topic_init(r);
        r->error_message = RW_STR_NULL;
        r->name = in->topics[i].name;
        if (same[i] >= 0)
            refuse_grow(r, RW_KERR_INVALID_REQUEST, "the request names this topic twice");
        if (r->error_code ||
            !check_grow(meta, policy, &placer, t, &in->topics[i], r, budget, list->arena))
            continue;
        const int32_t added = in->topics[i].count - t->n_partitions;
        const struct rw_str why = rw_limits_admit_partitions(&limits, t, added);
        if (why.p) {
            refuse_grow(r, RW_KERR_POLICY_VIOLATION, why.p);
            continue;
        }
        budget -= added;
        if (in->validate_only)
            continue;
        int rc = grow_topic(meta, policy, &placer, t, &in->topics[i], list);
        if (rc)
            return rc;
    }
    return RW_OK;
}
