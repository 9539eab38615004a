/* ResetOffsets and DeleteGroup, for consumer groups and queues alike. */
#include "admin.pb-c.h"
#include "admin/groups.h"
#include "broker/rpc/commits.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/spans.h"

enum { BEFORE = 1, AFTER = 2 };

/* ---- ResetOffsets: find the kind, the new offsets and the old ones; write ---- */

struct resetting {
    struct rw_rpc_spans spans;
    struct rw_rpc_commits before, after;
    struct rw_rpc_request *ask;
};

static rw_rpc_step ask_for_kind, read_old_offsets, write_new_offsets;

static void answer_reset(struct rw_rpc_call *call)
{
    const struct resetting *r = call->state;
    const size_t begun = rw_rpc_begin(call);
    for (size_t i = 0; i < r->after.n; i++) {
        if (r->before.of[i].offset >= 0)
            rw_pb_put_offset(&call->out, BEFORE, r->before.of[i].partition, r->before.of[i].offset);
        rw_pb_put_offset(&call->out, AFTER, r->after.of[i].partition, r->after.of[i].offset);
    }
    rw_rpc_send(call, begun);
    rw_rpc_end(call);
}

static void new_offsets_written(struct rw_rpc_call *call)
{
    struct resetting *r = call->state;
    const int16_t error = rw_rpc_commits_outcome(r->ask, &r->after);
    rw_rpc_drop(&r->ask);
    if (error == RW_KERR_UNKNOWN_MEMBER_ID || error == RW_KERR_NON_EMPTY_GROUP)
        rw_rpc_fail(call, RW_RPC_FAILED_PRECONDITION, "group '%.200s' has members: stop them first",
                    r->after.group);
    else if (error == RW_KERR_GROUP_ID_NOT_FOUND)
        rw_rpc_fail(call, RW_RPC_FAILED_PRECONDITION, "group '%.200s' is of the other kind",
                    r->after.group);
    else if (!rw_rpc_retries(call, error, RW_STR_NULL, write_new_offsets))
        answer_reset(call);
}

static void write_new_offsets(struct rw_rpc_call *call)
{
    struct resetting *r = call->state;
    r->ask = rw_rpc_commits_write(call, &r->after);
    rw_rpc_then(call, new_offsets_written);
}

static void old_offsets_read(struct rw_rpc_call *call)
{
    const Pb__ResetOffsetsRequest *in = call->in;
    struct resetting *r = call->state;
    const int16_t error = rw_rpc_commits_take(r->ask, &r->before);
    rw_rpc_drop(&r->ask);
    if (!rw_rpc_retries(call, error, RW_STR_NULL, read_old_offsets))
        rw_rpc_then(call, in->dry_run ? answer_reset : write_new_offsets);
}

static void read_old_offsets(struct rw_rpc_call *call)
{
    struct resetting *r = call->state;
    r->ask = rw_rpc_commits_read(call, &r->before);
    rw_rpc_then(call, old_offsets_read);
}

static void kind_is_known(struct rw_rpc_call *call)
{
    struct resetting *r = call->state;
    const struct rw_share_group_describe_response *m = r->ask->response;
    const int16_t error = (int16_t)(m && m->n_groups == 1 ? m->groups->error_code : r->ask->error);
    rw_rpc_drop(&r->ask);
    r->before.is_queue = r->after.is_queue = error == 0;
    if (error == RW_KERR_GROUP_ID_NOT_FOUND ||
        !rw_rpc_retries(call, error, RW_STR_NULL, ask_for_kind))
        read_old_offsets(call);
}

static void ask_for_kind(struct rw_rpc_call *call)
{
    struct resetting *r = call->state;
    struct rw_str id = rw_str(r->after.group);
    if (r->after.is_queue || rw_cell_index(call->shard, RW_COORDINATOR_SHARE, id) < 0) {
        read_old_offsets(call);
        return;
    }
    r->ask = rw_rpc_ask_admin(call, rw_rpc_here(call),
                              rw_build_describe_queues(&call->arena, &id, 1), RW_RPC_WRITE_US);
    rw_rpc_then(call, kind_is_known);
}

static void await_new_offsets(struct rw_rpc_call *call)
{
    const Pb__ResetOffsetsRequest *in = call->in;
    struct resetting *r = call->state;
    if (!rw_rpc_spans_are_ready(call, &r->spans) || !rw_rpc_spans_check(call, &r->spans))
        return;
    r->before = r->after =
        (struct rw_rpc_commits){in->group, in->topic, in->queue, .n = r->spans.n};
    r->before.of = rw_rpc_array(call, r->spans.n, sizeof(*r->before.of));
    r->after.of = rw_rpc_array(call, r->spans.n, sizeof(*r->after.of));
    for (size_t i = 0; !call->has_ended && i < r->spans.n; i++)
        r->before.of[i] = r->after.of[i] =
            (struct rw_rpc_commit){r->spans.of[i].partition, r->spans.of[i].at};
    rw_rpc_then(call, ask_for_kind);
}

static void release_resetting(struct rw_rpc_call *call)
{
    rw_rpc_spans_deinit(&((struct resetting *)call->state)->spans);
}

void rw_rpc_reset_offsets(struct rw_rpc_call *call)
{
    const Pb__ResetOffsetsRequest *in = call->in;
    struct resetting *r = call->state = rw_rpc_array(call, 1, sizeof(*r));
    if (!in->dry_run && call->caller.limits.why_no_changes)
        rw_rpc_deny(call, call->caller.limits.why_no_changes);
    if (!in->to || !in->to->at_case)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT, "to is missing");
    if (call->has_ended)
        return;
    call->release = release_resetting;
    if (rw_rpc_spans_begin(call, &r->spans, in->topic, in->partitions, in->n_partitions, in->to,
                           false))
        rw_rpc_repeat(call, await_new_offsets);
}

/* ---- DeleteGroup: the coordinator passes a queue's name on ---- */

static void group_was_deleted(struct rw_rpc_call *call)
{
    struct rw_rpc_request *ask = call->state;
    const struct rw_delete_groups_response *m = ask->response;
    const int16_t error = (int16_t)(m && m->n_results == 1 ? m->results->error_code : ask->error);
    rw_rpc_drop(&ask);
    if (!rw_rpc_retries(call, error, RW_STR_NULL, rw_rpc_delete_group))
        rw_rpc_reply(call, NULL);
}

void rw_rpc_delete_group(struct rw_rpc_call *call)
{
    const Pb__DeleteGroupRequest *in = call->in;
    call->state =
        rw_rpc_ask_admin(call, rw_rpc_coordinator(call, RW_COORDINATOR_GROUP, in->group),
                         rw_build_delete_group(&call->arena, rw_str(in->group)), RW_RPC_WRITE_US);
    rw_rpc_then(call, group_was_deleted);
}
