/*
 * The requests of consumer groups and their offsets. src/group decides them; this file says which
 * cells are asked, and how each answer carries an error of the runtime.
 */
#include "broker/api/to_coordinator.h"
#include "group/group.h"
#include "share/share.h"

/* ---- members ---- */

static void refuse_join(struct rw_ask *a, int16_t error)
{
    const struct rw_join_group_request *in = a->in;
    struct rw_join_group_response *out = a->out;
    rw_join_group_response_init(out);
    out->error_code = error;
    out->member_id = in->member_id;
}

void rw_handle_join_group(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, rw_group_join, refuse_join,
                                          .parks = true,
                                          .id_taken = RW_KERR_INCONSISTENT_GROUP_PROTOCOL};
    const struct rw_join_group_request *in = req->in;
    rw_api_ask(req, &how, in->group_id);
}

/* Java consumers stop at COORDINATOR_LOAD_IN_PROGRESS in SyncGroup and Heartbeat. */
static void refuse_sync(struct rw_ask *a, int16_t error)
{
    struct rw_sync_group_response *out = a->out;
    rw_sync_group_response_init(out);
    out->error_code = error;
    if (error == RW_KERR_COORDINATOR_LOAD_IN_PROGRESS)
        out->error_code = RW_KERR_REBALANCE_IN_PROGRESS;
}

void rw_handle_sync_group(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, rw_group_sync, refuse_sync,
                                          .parks = true};
    const struct rw_sync_group_request *in = req->in;
    rw_api_ask(req, &how, in->group_id);
}

static void refuse_heartbeat(struct rw_ask *a, int16_t error)
{
    struct rw_heartbeat_response *out = a->out;
    if (error != RW_KERR_COORDINATOR_LOAD_IN_PROGRESS)
        out->error_code = error;
}

void rw_handle_heartbeat(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, rw_group_heartbeat,
                                          .refuse = refuse_heartbeat};
    const struct rw_heartbeat_request *in = req->in;
    rw_api_ask(req, &how, in->group_id);
}

void rw_handle_leave_group(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, .decide = rw_group_leave};
    const struct rw_leave_group_request *in = req->in;
    rw_api_ask(req, &how, in->group_id);
}

void rw_handle_consumer_group_heartbeat(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, rw_group_consumer_heartbeat,
                                          .id_taken = RW_KERR_GROUP_ID_NOT_FOUND};
    const struct rw_consumer_group_heartbeat_request *in = req->in;
    rw_api_ask(req, &how, in->group_id);
}

/* ---- offsets ---- */

void rw_handle_offset_commit(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, rw_group_offset_commit,
                                          rw_group_offset_commit_refuse, .needs_space = true};
    const struct rw_offset_commit_request *in = req->in;
    rw_api_ask(req, &how, in->group_id);
}

/* Room for the answers about n groups. NULL: the request has ended for lack of memory. */
static void *make_rows(struct rw_request *req, int32_t n, size_t size)
{
    void *rows = rw_arena_array(&req->arena, (size_t)n + 1, size);
    if (!rows)
        rw_api_no_memory(req);
    return rows;
}

enum { MANY_GROUPS_SINCE = 8, BARRIER_US = 2000000 };

static void fetch_offsets(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, rw_group_offset_fetch,
                                          .refuse = rw_group_offset_fetch_refuse,
                                          .write_barrier = rw_group_write_barrier};
    /* The periodic copy for the bucket is outdated anyway, and must not make idle logs grow. */
    static const struct rw_api_ask for_bucket = {RW_COORDINATOR_GROUP, rw_group_offset_fetch,
                                                 .refuse = rw_group_offset_fetch_refuse};
    const struct rw_offset_fetch_request *in = req->in;
    struct rw_offset_fetch_response *out = req->out;
    if (req->header.api_version < MANY_GROUPS_SINCE) {
        rw_api_ask(req, &how, in->group_id);
        return;
    }
    struct rw_str *ids = make_rows(req, in->n_groups, sizeof(*ids));
    if (!ids || !(out->groups = make_rows(req, in->n_groups, sizeof(*out->groups))))
        return;
    for (; out->n_groups < in->n_groups; out->n_groups++)
        ids[out->n_groups] = in->groups[out->n_groups].group_id;
    rw_api_ask_each(req, rw_api_is_passed_on(req) ? &for_bucket : &how, ids, in->n_groups);
}

static bool names_unknown_topic(const struct rw_request *req)
{
    const struct rw_offset_fetch_request *in = req->in;
    const struct rw_meta *meta = rw_api_meta(req);
    for (int32_t i = 0; i < in->n_topics; i++)
        if (!rw_meta_topic(meta, in->topics[i].name))
            return true;
    for (int32_t g = 0; g < in->n_groups; g++)
        for (int32_t i = 0; i < in->groups[g].n_topics; i++)
            if (rw_uuid_is_zero(in->groups[g].topics[i].topic_id) &&
                !rw_meta_topic(meta, in->groups[g].topics[i].name))
                return true;
    return false;
}

struct barrier {
    struct rw_link_request ask;
    struct rw_request *req;
};

/* Also if no controller has answered: an unknown topic must not hold up the others for long. */
static void image_is_current(struct rw_node_request *a)
{
    fetch_offsets(RW_CONTAINER(a, struct barrier, ask.base)->req);
}

/* Another broker may have told the consumer of an undeleted topic already. With no offset for that
 * topic, the consumer would skip or repeat its records. */
void rw_handle_offset_fetch(struct rw_request *req)
{
    if (rw_api_meta(req)->trash.n == 0 || !rw_api_config(req)->is_clustered ||
        !names_unknown_topic(req)) {
        fetch_offsets(req);
        return;
    }
    struct barrier *b = rw_arena_alloc(&req->arena, sizeof(*b));
    if (!b || !rw_link_barrier_init(&b->ask, &req->arena, BARRIER_US, image_is_current)) {
        rw_api_no_memory(req);
        return;
    }
    b->req = req;
    rw_request_parks(req);
    rw_link_ask(req->shard, &b->ask);
}

void rw_handle_offset_delete(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, rw_group_offset_delete,
                                          .needs_space = true};
    const struct rw_offset_delete_request *in = req->in;
    rw_api_ask(req, &how, in->group_id);
}

/* ---- administration ---- */

static void refuse_list(struct rw_ask *a, int16_t error)
{
    struct rw_list_groups_response *out = a->out;
    out->error_code = error;
}

static struct rw_api_left_out left_out_of(struct rw_list_groups_response *out)
{
    return (struct rw_api_left_out){&out->n_left_out, &out->left_out};
}

static void list_share_groups(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_SHARE, rw_share_list,
                                          .refuse = refuse_list};
    rw_api_ask_all(req, &how, left_out_of(req->out));
}

void rw_handle_list_groups(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, rw_group_list, refuse_list,
                                          .then = list_share_groups};
    rw_api_ask_all(req, &how, left_out_of(req->out));
}

static void refuse_describe(struct rw_ask *a, int16_t error)
{
    const struct rw_describe_groups_request *in = a->in;
    const struct rw_describe_groups_response *out = a->out;
    rw_describe_groups_response_group_init(&out->groups[a->item]);
    out->groups[a->item].group_id = in->groups[a->item];
    out->groups[a->item].error_code = error;
}

void rw_handle_describe_groups(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, rw_group_describe,
                                          .refuse = refuse_describe};
    const struct rw_describe_groups_request *in = req->in;
    struct rw_describe_groups_response *out = req->out;
    out->n_groups = in->n_groups;
    if ((out->groups = make_rows(req, in->n_groups, sizeof(*out->groups))))
        rw_api_ask_each(req, &how, in->groups, in->n_groups);
}

static void refuse_consumer_describe(struct rw_ask *a, int16_t error)
{
    const struct rw_consumer_group_describe_request *in = a->in;
    const struct rw_consumer_group_describe_response *out = a->out;
    rw_consumer_group_describe_response_group_init(&out->groups[a->item]);
    out->groups[a->item].group_id = in->group_ids[a->item];
    out->groups[a->item].error_code = error;
}

void rw_handle_consumer_group_describe(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, rw_group_consumer_describe,
                                          .refuse = refuse_consumer_describe};
    const struct rw_consumer_group_describe_request *in = req->in;
    struct rw_consumer_group_describe_response *out = req->out;
    out->n_groups = in->n_group_ids;
    if ((out->groups = make_rows(req, in->n_group_ids, sizeof(*out->groups))))
        rw_api_ask_each(req, &how, in->group_ids, in->n_group_ids);
}

static void refuse_delete(struct rw_ask *a, int16_t error)
{
    const struct rw_delete_groups_request *in = a->in;
    const struct rw_delete_groups_response *out = a->out;
    out->results[a->item].group_id = in->groups_names[a->item];
    out->results[a->item].error_code = error;
}

/* Only an id that is no consumer group's may be a share group's. */
static bool narrow_delete(const struct rw_ask *a, void *copy)
{
    const struct rw_delete_groups_response *out = a->out;
    struct rw_delete_groups_request *in = copy;
    in->groups_names += a->item;
    in->n_groups_names = 1;
    return out->results[a->item].error_code == RW_KERR_GROUP_ID_NOT_FOUND;
}

static void merge_delete(struct rw_ask *a, const void *answer)
{
    const struct rw_delete_groups_response *from = answer, *out = a->out;
    if (from->n_results == 1)
        out->results[a->item] = from->results[0];
    else
        a->error = RW_KERR_COORDINATOR_NOT_AVAILABLE;
}

static void delete_share_groups(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_SHARE, rw_share_delete,
                                          .refuse = refuse_delete, .narrow = narrow_delete,
                                          .merge = merge_delete};
    const struct rw_delete_groups_request *in = req->in;
    if (rw_meta_topic(rw_api_meta(req), rw_str(rw_coordinator_topic(how.kind))))
        rw_api_ask_each(req, &how, in->groups_names, in->n_groups_names);
    else
        rw_request_done(req);
}

void rw_handle_delete_groups(struct rw_request *req)
{
    static const struct rw_api_ask how = {RW_COORDINATOR_GROUP, rw_group_delete, refuse_delete,
                                          delete_share_groups, .needs_space = true};
    const struct rw_delete_groups_request *in = req->in;
    struct rw_delete_groups_response *out = req->out;
    out->n_results = in->n_groups_names;
    if (!(out->results = make_rows(req, in->n_groups_names, sizeof(*out->results))))
        return;
    if (!rw_api_is_passed_on(req)) {
        rw_api_ask_each(req, &how, in->groups_names, in->n_groups_names);
        return;
    }
    for (int32_t i = 0; i < out->n_results; i++) /* as the broker that asks has found */
        refuse_delete(&(struct rw_ask){.in = in, .out = out, .item = i},
                      RW_KERR_GROUP_ID_NOT_FOUND);
    delete_share_groups(req);
}
