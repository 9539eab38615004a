/* See group_survey.h. The coordinators are asked first, then the leaders of what they have named.
 */
#include "broker/rpc/group_survey.h"

#include <stdlib.h>
#include "admin/groups.h"
#include "base/order.h"
#include "broker/rpc/methods.h"

const char *const rw_rpc_group_types[RW_RPC_GROUP_KINDS] = {"classic", "consumer", "share"};

/* About groups of one kind at one node. */
struct rw_rpc_question {
    struct rw_rpc_group *groups;
    int32_t n;
    struct rw_rpc_request *members, *offsets;
};

bool rw_rpc_group_init(struct rw_rpc_call *call, struct rw_rpc_group *g, const char *name,
                       enum rw_rpc_group_kind kind, int32_t node)
{
    *g = (struct rw_rpc_group){kind, node, .out = PB__GET_GROUP_RESPONSE__INIT, .subscribes = true};
    if (!(g->out.group = rw_rpc_new(call, &pb__group__descriptor)))
        return false;
    g->out.group->name = name;
    g->out.group->type = rw_rpc_group_types[kind];
    return true;
}

/* ---- members ---- */

/* NULL: the group was not described, or the call has ended. */
static Pb__Member **count_members(struct rw_rpc_call *call, struct rw_rpc_group *g, int16_t error,
                                  struct rw_str state, int32_t n)
{
    if ((g->error = error))
        return NULL;
    g->out.group->state = rw_rpc_text(call, state);
    RW_PB_SET(g->out.group, members, n);
    g->out.n_members = (size_t)n;
    return g->out.members = rw_rpc_list(call, &pb__member__descriptor, (size_t)n);
}

static bool name_member(struct rw_rpc_call *call, Pb__Member *m, struct rw_str id,
                        struct rw_str client_id, struct rw_str host, int32_t n_topics)
{
    m->id = rw_rpc_text(call, id);
    m->client_id = rw_rpc_text(call, client_id);
    m->host = rw_rpc_text(call, host);
    m->host += *m->host == '/'; /* as Java prints an address */
    m->assignment = rw_rpc_list(call, &pb__topic_partitions__descriptor, (size_t)n_topics);
    return m->assignment != NULL;
}

static void assign_topic(struct rw_rpc_call *call, Pb__Member *m, struct rw_str topic,
                         const int32_t *partitions, int32_t n)
{
    Pb__TopicPartitions *t = m->assignment[m->n_assignment];
    t->topic = rw_rpc_text(call, topic);
    t->partitions = rw_rpc_ids(call, partitions, n, &t->n_partitions);
    m->n_assignment += rw_rpc_may(call, RW_API_OFFSET_FETCH, RW_ON_TOPIC, t->topic);
}

/* Only consumers' assignments have a form that brokers know. */
static struct rw_consumer_protocol_assignment read_assignment(struct rw_rpc_call *call,
                                                              struct rw_str protocol,
                                                              struct rw_slice bytes)
{
    struct rw_consumer_protocol_assignment a;
    struct rw_reader r;
    rw_reader_init(&r, bytes.p, bytes.n, &call->arena);
    (void)rw_read_i16(&r); /* all versions are the same */
    if (!rw_str_is(protocol, "consumer") || rw_consumer_protocol_assignment_read(&r, 0, &a))
        return (struct rw_consumer_protocol_assignment){0};
    return a;
}

static void take_classic(struct rw_rpc_call *call, struct rw_rpc_group *g,
                         const struct rw_describe_groups_response_group *row)
{
    Pb__Member **all = count_members(call, g, row->error_code, row->group_state, row->n_members);
    g->subscribes = rw_str_is(row->protocol_type, "consumer");
    for (int32_t i = 0; all && i < row->n_members; i++) {
        const struct rw_describe_groups_response_member *m = &row->members[i];
        const struct rw_consumer_protocol_assignment a =
            read_assignment(call, row->protocol_type, m->member_assignment);
        if (!name_member(call, all[i], m->member_id, m->client_id, m->client_host,
                         a.n_assigned_partitions))
            return;
        for (int32_t k = 0; k < a.n_assigned_partitions; k++)
            assign_topic(call, all[i], a.assigned_partitions[k].topic,
                         a.assigned_partitions[k].partitions,
                         a.assigned_partitions[k].n_partitions);
    }
}

static void take_consumer(struct rw_rpc_call *call, struct rw_rpc_group *g,
                          const struct rw_consumer_group_describe_response_group *row)
{
    Pb__Member **all = count_members(call, g, row->error_code, row->group_state, row->n_members);
    for (int32_t i = 0; all && i < row->n_members; i++) {
        const struct rw_consumer_group_describe_response_member *m = &row->members[i];
        const struct rw_consumer_group_describe_response_topic_partitions *t =
            m->assignment.topic_partitions;
        const int32_t n = m->assignment.n_topic_partitions;
        if (!name_member(call, all[i], m->member_id, m->client_id, m->client_host, n))
            return;
        for (int32_t k = 0; k < n; k++)
            assign_topic(call, all[i], t[k].topic_name, t[k].partitions, t[k].n_partitions);
    }
}

static void take_workers(struct rw_rpc_call *call, struct rw_rpc_group *g,
                         const struct rw_share_group_describe_response_group *row)
{
    Pb__Member **all = count_members(call, g, row->error_code, row->group_state, row->n_members);
    for (int32_t i = 0; all && i < row->n_members; i++) {
        const struct rw_share_group_describe_response_member *m = &row->members[i];
        const struct rw_share_group_describe_response_topic_partitions *t =
            m->assignment.topic_partitions;
        const int32_t n = m->assignment.n_topic_partitions;
        if (!name_member(call, all[i], m->member_id, m->client_id, m->client_host, n))
            return;
        for (int32_t k = 0; k < n; k++)
            assign_topic(call, all[i], t[k].topic_name, t[k].partitions, t[k].n_partitions);
    }
}

/* The row with this id among n, or NULL. Our brokers answer in the order of the request, so the
 * search begins at the group's place there; Apache Kafka answers in any order. */
static const void *find_row(const void *rows, int32_t n, size_t size, size_t id_at,
                            const struct rw_rpc_group *g, int32_t place)
{
    for (int32_t i = 0; i < n; i++) {
        const char *row = (const char *)rows + (size_t)((place + i) % n) * size;
        if (rw_str_is(*(const struct rw_str *)(const void *)(row + id_at), g->out.group->name))
            return row;
    }
    return NULL;
}

#define ROW_OF(m, g, place)                                                                        \
    ((m) ? find_row((m)->groups, (m)->n_groups, sizeof(*(m)->groups),                              \
                    offsetof(__typeof__(*(m)->groups), group_id), g, place)                        \
         : NULL)

static void take_members(struct rw_rpc_call *call, const struct rw_rpc_question *q, int32_t i)
{
    const struct rw_describe_groups_response *classic = q->members->response;
    const struct rw_consumer_group_describe_response *consumer = q->members->response;
    const struct rw_share_group_describe_response *share = q->members->response;
    struct rw_rpc_group *g = &q->groups[i];
    const void *row;
    g->error =
        (int16_t)(q->members->response ? RW_KERR_COORDINATOR_NOT_AVAILABLE : q->members->error);
    if (g->kind == RW_RPC_CLASSIC && (row = ROW_OF(classic, g, i)))
        take_classic(call, g, row);
    else if (g->kind == RW_RPC_CONSUMER && (row = ROW_OF(consumer, g, i)))
        take_consumer(call, g, row);
    else if (g->kind == RW_RPC_SHARE && (row = ROW_OF(share, g, i)))
        take_workers(call, g, row);
}

/* ---- offsets ---- */

static bool make_room(struct rw_rpc_call *call, struct rw_rpc_group *g, int32_t n_topics, size_t n)
{
    g->out.offsets = rw_rpc_list(call, &pb__group_offset__descriptor, n);
    g->out.group->topics = rw_rpc_array(call, (size_t)n_topics, sizeof(*g->out.group->topics));
    return g->has_offsets = !call->has_ended;
}

/* NULL: the caller may not know of it. */
static const char *add_topic(struct rw_rpc_call *call, struct rw_rpc_group *g, struct rw_str topic)
{
    const char *name = rw_rpc_text(call, topic);
    if (!rw_rpc_may(call, RW_API_OFFSET_FETCH, RW_ON_TOPIC, name))
        return NULL;
    return g->out.group->topics[g->out.group->n_topics++] = name;
}

static Pb__GroupOffset *add_offset(struct rw_rpc_group *g, const char *topic, int32_t partition,
                                   int64_t committed)
{
    Pb__GroupOffset *o = g->out.offsets[g->out.n_offsets++];
    o->topic = topic;
    o->partition = partition;
    o->committed = committed;
    return o;
}

static void take_commits(struct rw_rpc_call *call, struct rw_rpc_group *g,
                         const struct rw_offset_fetch_response_group *row)
{
    size_t n = 0;
    for (int32_t i = 0; i < row->n_topics; i++)
        n += (size_t)row->topics[i].n_partitions;
    if (row->error_code || !make_room(call, g, row->n_topics, n))
        return;
    for (const struct rw_offset_fetch_response_group_topic *t = row->topics;
         t < row->topics + row->n_topics; t++) {
        const char *topic = add_topic(call, g, t->name);
        for (int32_t k = 0; topic && k < t->n_partitions; k++)
            if (t->partitions[k].committed_offset >= 0)
                add_offset(g, topic, t->partitions[k].partition_index,
                           t->partitions[k].committed_offset);
    }
}

/* A queue knows its lag better than a subtraction would: records beyond its start may be done. */
static void take_positions(struct rw_rpc_call *call, struct rw_rpc_group *g,
                           const struct rw_describe_share_group_offsets_response_group *row)
{
    size_t n = 0;
    for (int32_t i = 0; i < row->n_topics; i++)
        n += (size_t)row->topics[i].n_partitions;
    if (row->error_code || !make_room(call, g, row->n_topics, n))
        return;
    for (const struct rw_describe_share_group_offsets_response_topic *t = row->topics;
         t < row->topics + row->n_topics; t++) {
        const char *topic = add_topic(call, g, t->topic_name);
        for (int32_t k = 0; topic && k < t->n_partitions; k++) {
            const struct rw_describe_share_group_offsets_response_partition *p = &t->partitions[k];
            if (p->start_offset < 0)
                continue;
            Pb__GroupOffset *o = add_offset(g, topic, p->partition_index, p->start_offset);
            if (p->lag >= 0)
                RW_PB_SET(o, lag, p->lag);
        }
    }
}

static void take_offsets(struct rw_rpc_call *call, const struct rw_rpc_question *q, int32_t i)
{
    const struct rw_offset_fetch_response *commits = q->offsets->response;
    const struct rw_describe_share_group_offsets_response *positions = q->offsets->response;
    struct rw_rpc_group *g = &q->groups[i];
    const void *row;
    if (g->kind != RW_RPC_SHARE && (row = ROW_OF(commits, g, i)))
        take_commits(call, g, row);
    else if (g->kind == RW_RPC_SHARE && (row = ROW_OF(positions, g, i)))
        take_positions(call, g, row);
}

/* ---- partitions without a commit ---- */

static int by_place(const void *a, const void *b)
{
    const Pb__GroupOffset *x = *(Pb__GroupOffset *const *)a, *y = *(Pb__GroupOffset *const *)b;
    const int order = strcmp(x->topic, y->topic);
    return order ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

static void add_assigned_topics(struct rw_rpc_call *call, struct rw_rpc_group *g)
{
    Pb__Group *group = g->out.group;
    size_t n = group->n_topics;
    for (size_t i = 0; i < g->out.n_members; i++)
        n += g->out.members[i]->n_assignment;
    const char **all = rw_rpc_array(call, n, sizeof(*all));
    if (!all)
        return;
    for (n = 0; n < group->n_topics; n++)
        all[n] = group->topics[n];
    for (size_t i = 0; i < g->out.n_members; i++)
        for (size_t k = 0; k < g->out.members[i]->n_assignment; k++)
            all[n++] = g->out.members[i]->assignment[k]->topic;
    qsort((void *)all, n, sizeof(*all), rw_order_strings);
    group->topics = all;
    group->n_topics = 0;
    for (size_t i = 0; i < n; i++)
        if (i == 0 || strcmp(all[i], all[group->n_topics - 1]) != 0)
            all[group->n_topics++] = all[i];
}

static int32_t partitions_of(struct rw_rpc_call *call, const char *topic)
{
    const struct rw_meta_topic *t = rw_meta_topic(rw_rpc_meta(call), rw_str(topic));
    return t ? t->n_partitions : 0;
}

static void add_uncommitted(struct rw_rpc_call *call, struct rw_rpc_group *g)
{
    const Pb__Group *group = g->out.group;
    const size_t had = g->out.n_offsets;
    size_t n = had;
    for (size_t i = 0; i < group->n_topics; i++)
        n += (size_t)partitions_of(call, group->topics[i]);
    Pb__GroupOffset **all = rw_rpc_array(call, n, sizeof(Pb__GroupOffset *));
    if (!all)
        return;
    for (size_t i = 0; i < had; i++)
        all[i] = g->out.offsets[i];
    qsort((void *)all, had, sizeof(Pb__GroupOffset *), by_place);
    g->out.offsets = all;
    for (size_t i = 0; i < group->n_topics; i++)
        for (int32_t k = partitions_of(call, group->topics[i]); k-- > 0;) {
            const Pb__GroupOffset *like =
                &(Pb__GroupOffset){.topic = group->topics[i], .partition = k};
            if (bsearch((const void *)&like, (void *)all, had, sizeof(Pb__GroupOffset *), by_place))
                continue;
            if (!(all[g->out.n_offsets] = rw_rpc_new(call, &pb__group_offset__descriptor)))
                return;
            add_offset(g, like->topic, k, -1);
        }
}

/* ---- lag ---- */

static void measure_group(struct rw_rpc_group *g, const struct rw_offsets_row *rows)
{
    bool is_known = true, has_commit = false;
    int64_t sum = 0;
    for (size_t i = 0; i < g->out.n_offsets; i++) {
        Pb__GroupOffset *o = g->out.offsets[i];
        const int64_t waiting = rw_lag(o->committed, rows[i].start, rows[i].end);
        if (rows[i].end >= 0)
            RW_PB_SET(o, end, rows[i].end);
        if (waiting >= 0 && o->committed >= 0 && g->kind != RW_RPC_SHARE) {
            o->deleted = rw_lag_deleted(o->committed, rows[i].start);
            RW_PB_SET(o, lag, waiting + o->deleted);
        }
        if (waiting >= 0 && o->committed < 0)
            RW_PB_SET(o, uncommitted, waiting);
        /* Without a commit, only its member knows where it is: the sum counts all records. */
        is_known &= o->committed < 0 ? waiting >= 0 : o->has_lag_case != 0;
        sum += o->committed < 0 ? waiting : o->lag;
        has_commit |= o->committed >= 0;
    }
    if (is_known && has_commit)
        RW_PB_SET(g->out.group, lag, sum);
    if (g->out.n_offsets)
        qsort((void *)g->out.offsets, g->out.n_offsets, sizeof(Pb__GroupOffset *), by_place);
}

static void measure_groups(struct rw_rpc_call *call)
{
    struct rw_rpc_group_survey *s = call->state;
    for (size_t i = 0, at = 0; i < s->n; at += s->groups[i++].out.n_offsets)
        measure_group(&s->groups[i], &s->offsets.rows[at]);
    s->then(call);
}

static void ask_leaders(struct rw_rpc_call *call, struct rw_rpc_group_survey *s)
{
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++)
        n += s->groups[i].out.n_offsets;
    struct rw_offsets_row *rows = rw_rpc_array(call, n, sizeof(*rows));
    if (!rows)
        return;
    s->offsets =
        (struct rw_list_offsets){rows, n, .arena = &call->arena, .timeout_us = RW_RPC_LOOK_US};
    for (const struct rw_rpc_group *g = s->groups; g < s->groups + s->n; g++)
        for (size_t i = 0; i < g->out.n_offsets; i++) {
            const Pb__GroupOffset *o = g->out.offsets[i];
            const struct rw_meta_topic *t = rw_meta_topic(rw_rpc_meta(call), rw_str(o->topic));
            if (t)
                rows->topic_id = t->id;
            rows++->partition = o->partition;
        }
    rw_rpc_list_offsets(call, &s->offsets);
    rw_rpc_then(call, measure_groups);
}

/* ---- the coordinators ---- */

static void take_descriptions(struct rw_rpc_call *call)
{
    struct rw_rpc_group_survey *s = call->state;
    for (struct rw_rpc_question *q = s->questions; q < s->questions + s->n_questions; q++) {
        for (int32_t i = 0; i < q->n; i++) {
            struct rw_rpc_group *g = &q->groups[i];
            take_members(call, q, i);
            if (!g->error)
                take_offsets(call, q, i);
            if (g->has_offsets && g->subscribes)
                add_assigned_topics(call, g);
            if (g->has_offsets && g->subscribes && !call->has_ended)
                add_uncommitted(call, g);
        }
        rw_rpc_drop(&q->members);
        rw_rpc_drop(&q->offsets);
    }
    if (!call->has_ended)
        ask_leaders(call, s);
}

static void ask_coordinator(struct rw_rpc_call *call, struct rw_rpc_question *q)
{
    const size_t n = (size_t)q->n;
    const int32_t node = q->groups->node;
    const int64_t us = rw_rpc_look_us(call, node);
    struct rw_str *ids = rw_rpc_array(call, n, sizeof(*ids));
    struct rw_arena *arena = &call->arena;
    if (call->has_ended)
        return;
    for (size_t i = 0; i < n; i++)
        ids[i] = rw_str(q->groups[i].out.group->name);
    const bool is_queue = q->groups->kind == RW_RPC_SHARE;
    const struct rw_admin_request members =
        is_queue                            ? rw_build_describe_queues(arena, ids, q->n)
        : q->groups->kind == RW_RPC_CLASSIC ? rw_build_describe_classic_groups(arena, ids, q->n)
                                            : rw_build_describe_consumer_groups(arena, ids, q->n);
    const struct rw_admin_request offsets =
        is_queue ? rw_build_list_queue_offsets(arena, ids, q->n, NULL, 0)
                 : rw_build_list_group_offsets(arena, ids, q->n);
    q->members = rw_rpc_ask_admin(call, node, members, us);
    q->offsets = rw_rpc_ask_admin(call, node, offsets, us);
}

void rw_rpc_survey_groups(struct rw_rpc_call *call)
{
    struct rw_rpc_group_survey *s = call->state;
    struct rw_rpc_question *q = NULL;
    s->n_questions = 0;
    if (!(s->questions = rw_rpc_array(call, s->n, sizeof(*s->questions))))
        return;
    for (struct rw_rpc_group *g = s->groups; g < s->groups + s->n; g++) {
        if (!q || q->groups->node != g->node || q->groups->kind != g->kind)
            (q = &s->questions[s->n_questions++])->groups = g;
        q->n++;
    }
    for (size_t i = 0; i < s->n_questions; i++)
        ask_coordinator(call, &s->questions[i]);
    rw_rpc_then(call, take_descriptions);
}
