/* ListGroups and GetGroup. */
#include <stdlib.h>
#include <strings.h>
#include "admin/groups.h"
#include "batch/batch.h"
#include "broker/rpc/group_survey.h"
#include "broker/rpc/methods.h"

/* The age of a record takes a fetch. */
enum { AGES_AT_A_TIME = 8, AGES_US = 1000000 };

/* ---- ListGroups ---- */

struct group_listing {
    struct rw_rpc_group_survey survey;
    struct rw_rpc_round brokers;
    Pb__Group **named; /* those that the caller may list, but not look into */
    size_t n_named;
    Pb__ListGroupsResponse out;
};

static int by_name(const void *a, const void *b)
{
    return strcmp((*(Pb__Group *const *)a)->name, (*(Pb__Group *const *)b)->name);
}

static void answer_groups(struct rw_rpc_call *call)
{
    struct group_listing *l = call->state;
    Pb__Group **all = l->named;
    size_t n = l->n_named;
    for (size_t i = 0; i < l->survey.n; i++)
        if (l->survey.groups[i].error != RW_KERR_GROUP_ID_NOT_FOUND) /* deleted meanwhile */
            all[n++] = l->survey.groups[i].out.group;
    qsort((void *)all, n, sizeof(Pb__Group *), by_name);
    for (size_t i = 0; i < n; i++) /* one whose coordinator has moved may be there twice */
        if (i == 0 || by_name(&all[i], &all[l->out.n_groups - 1]))
            all[l->out.n_groups++] = all[i];
    l->out.groups = all;
    rw_rpc_reply(call, &l->out);
}

static void take_list(struct rw_rpc_call *call, struct group_listing *l,
                      const struct rw_rpc_request *ask)
{
    const struct rw_list_groups_response *m = ask->response;
    const int16_t error = (int16_t)(m ? m->error_code : ask->error);
    if (error)
        RW_RPC_FINDING(call, &l->out, problems, "broker %d has not told all its groups: %s",
                       ask->node, rw_kerr_name(error));
    for (int32_t i = 0; m && i < m->n_left_out; i++)
        RW_RPC_FINDING(call, &l->out, problems, "%s", rw_rpc_text(call, m->left_out[i]));
    for (int kind = 0; m && kind < RW_RPC_GROUP_KINDS; kind++)
        for (const struct rw_list_groups_response_group *row = m->groups;
             row < m->groups + m->n_groups; row++) {
            struct rw_rpc_group *g = &l->survey.groups[l->survey.n];
            if (strcasecmp(rw_rpc_text(call, row->group_type), rw_rpc_group_types[kind]) != 0)
                continue;
            const char *name = rw_rpc_text(call, row->group_id);
            if (!rw_rpc_may(call, RW_API_LIST_GROUPS, RW_ON_GROUP, name) ||
                !rw_rpc_group_init(call, g, name, (enum rw_rpc_group_kind)kind, ask->node))
                continue;
            g->out.group->state = rw_rpc_text(call, row->group_state);
            if (rw_rpc_may(call, RW_API_DESCRIBE_GROUPS, RW_ON_GROUP, name))
                l->survey.n++;
            else
                l->named[l->n_named++] = g->out.group;
        }
}

static void take_lists(struct rw_rpc_call *call)
{
    struct group_listing *l = call->state;
    size_t n = 0;
    for (size_t b = 0; b < l->brokers.n; b++) {
        const struct rw_list_groups_response *m = l->brokers.asks[b]->response;
        n += m ? (size_t)m->n_groups : 0;
    }
    pb__list_groups_response__init(&l->out);
    l->survey.groups = rw_rpc_array(call, n, sizeof(*l->survey.groups));
    l->named = rw_rpc_array(call, n, sizeof(Pb__Group *));
    l->survey.then = answer_groups;
    for (size_t b = 0; !call->has_ended && b < l->brokers.n; b++)
        take_list(call, l, l->brokers.asks[b]);
    if (!call->has_ended)
        rw_rpc_survey_groups(call);
}

void rw_rpc_list_groups(struct rw_rpc_call *call)
{
    struct group_listing *l = call->state = rw_rpc_array(call, 1, sizeof(*l));
    if (l)
        rw_rpc_ask_all(call, &l->brokers, rw_build_list_groups(&call->arena, NULL));
    rw_rpc_then(call, take_lists);
}

/* ---- GetGroup ---- */

struct getting {
    struct rw_rpc_group_survey survey;
    struct rw_rpc_group kinds[RW_RPC_GROUP_KINDS], *found;
    struct {
        Pb__GroupOffset *of;
        struct rw_rpc_request *ask;
    } ages[AGES_AT_A_TIME];
    size_t next;
    int64_t until_us;
};

static int64_t first_waiting(const Pb__GroupOffset *o)
{
    return o->end - o->lag + o->deleted;
}

/* Below 0: not known. */
static int64_t time_at(const struct rw_rpc_request *fetch, int64_t offset)
{
    struct rw_records records = {0};
    struct rw_record record;
    int64_t time_ms = -1;
    struct rw_slice bytes;
    if (!rw_rpc_fetched(fetch, &bytes) && bytes.n &&
        rw_records_open(&records, bytes.p, bytes.n) == RW_OK)
        while (time_ms < 0 && rw_records_next(&records, &record) == 1)
            time_ms = record.offset >= offset ? record.timestamp : -1;
    rw_records_deinit(&records);
    return time_ms;
}

static void measure_ages(struct rw_rpc_call *call)
{
    struct getting *g = call->state;
    const Pb__GetGroupResponse *out = &g->found->out;
    const int64_t now_ms = rw_shard_wall_ms(call->shard);
    const bool is_queue = g->found->kind == RW_RPC_SHARE;
    size_t n = 0;
    for (size_t i = 0; i < AGES_AT_A_TIME && g->ages[i].ask; i++) {
        Pb__GroupOffset *o = g->ages[i].of;
        const int64_t time_ms = time_at(g->ages[i].ask, is_queue ? o->committed : first_waiting(o));
        if (time_ms >= 0)
            RW_PB_SET(o, lag_ms, now_ms > time_ms ? now_ms - time_ms : 0);
        rw_rpc_drop(&g->ages[i].ask);
    }
    for (; g->next < out->n_offsets && n < AGES_AT_A_TIME; g->next++) {
        Pb__GroupOffset *o = out->offsets[g->next];
        if (o->has_lag_case && o->lag == o->deleted) {
            RW_PB_SET(o, lag_ms, 0);
        } else if (o->has_lag_case && rw_rpc_now_us(call) < g->until_us) {
            g->ages[n].of = o;
            g->ages[n++].ask = rw_rpc_fetch_at(
                call, rw_meta_topic(rw_rpc_meta(call), rw_str(o->topic)), o->partition,
                is_queue ? o->committed : first_waiting(o), 1, RW_RPC_LOOK_US);
        }
    }
    if (n)
        rw_rpc_then(call, measure_ages);
    else
        rw_rpc_reply(call, out);
}

static void choose_kind(struct rw_rpc_call *call)
{
    const Pb__GetGroupRequest *in = call->in;
    struct getting *g = call->state;
    int16_t error = 0;
    for (struct rw_rpc_group *it = g->kinds; it < g->kinds + g->survey.n; it++)
        if (!it->error && it->has_offsets)
            g->found = it;
        else if (it->error != RW_KERR_GROUP_ID_NOT_FOUND)
            error = (int16_t)(it->error ? it->error : RW_KERR_COORDINATOR_NOT_AVAILABLE);
    g->until_us = rw_rpc_now_us(call) + AGES_US;
    if (g->found)
        measure_ages(call);
    else if (error)
        rw_rpc_fail_kafka(call, error, RW_STR_NULL);
    else
        rw_rpc_fail(call, RW_RPC_NOT_FOUND, "group '%.200s' does not exist", in->group);
}

/* Its kind is not known, so it is asked for as each. No coordinator's topic is created for that. */
void rw_rpc_get_group(struct rw_rpc_call *call)
{
    const Pb__GetGroupRequest *in = call->in;
    struct getting *g = call->state = rw_rpc_array(call, 1, sizeof(*g));
    if (!g)
        return;
    g->survey = (struct rw_rpc_group_survey){g->kinds, .then = choose_kind};
    for (int kind = 0; kind < RW_RPC_GROUP_KINDS; kind++) {
        const enum rw_coordinator c =
            kind == RW_RPC_SHARE ? RW_COORDINATOR_SHARE : RW_COORDINATOR_GROUP;
        if (rw_cell_index(call->shard, c, rw_str(in->group)) >= 0 &&
            !rw_rpc_group_init(call, &g->kinds[g->survey.n++], in->group,
                               (enum rw_rpc_group_kind)kind,
                               rw_rpc_coordinator(call, c, in->group)))
            return;
    }
    rw_rpc_survey_groups(call);
}
