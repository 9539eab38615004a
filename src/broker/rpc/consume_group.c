/*
 * ConsumeGroup: the call is the group's member, on its client's behalf. A partition goes through
 *
 *   FOREIGN -> STARTING (its offset is looked up) -> READING -> LEAVING -> FOREIGN
 *
 * and leaves when the client has committed what it was given, so that the next member repeats
 * nothing; or after a while, so that a client that never commits does not hold the group up.
 */
#include <inttypes.h>
#include "base/mem.h"
#include "broker.pb-c.h"
#include "broker/rpc/commits.h"
#include "broker/rpc/member.h"
#include "broker/rpc/methods.h"
#include "broker/rpc/reader.h"
#include "broker/rpc/spans.h"

enum { COMMITTED = 3, ASSIGNMENT = 4, ASSIGNMENT_PARTITIONS = 1 };
enum { LEAVING_US = 10000000 };

struct claim {
    enum { FOREIGN, STARTING, READING, LEAVING } phase;
    int64_t settled; /* where reading began, or the last commit that is stored */
    int64_t wanted;  /* a commit that is not stored yet; -1: none */
    int64_t leave_at_us;
};

struct group_reading {
    struct rw_rpc_member member;
    struct rw_rpc_reader reader;
    struct claim *claims;
    int32_t n_claims;
    int32_t *list; /* room for a list of partitions */
    bool has_told_assignment;

    /* Partitions that start together. */
    bool is_starting, has_commits;
    struct rw_rpc_spans spans;
    struct rw_rpc_commits found, storing;
    struct rw_rpc_ask *finding, *store;
    int64_t ask_at_us, failing_since_us;
};

static bool make_room(struct rw_rpc_call *call, struct group_reading *g)
{
    if (!rw_rpc_reader_look(call, &g->reader) || g->n_claims == g->reader.n_cursors)
        return !call->has_ended;
    const size_t n = (size_t)g->reader.n_cursors;
    void *claims = rw_realloc_array(g->claims, n, sizeof(*g->claims));
    void *list = rw_realloc_array(g->list, n, sizeof(*g->list));
    void *found = rw_realloc_array(g->found.of, n, sizeof(*g->found.of));
    void *storing = rw_realloc_array(g->storing.of, n, sizeof(*g->storing.of));
    g->claims = claims ? claims : g->claims;
    g->list = list ? list : g->list;
    g->found.of = found ? found : g->found.of;
    g->storing.of = storing ? storing : g->storing.of;
    if (!claims || !list || !found || !storing)
        rw_rpc_no_memory(call);
    while (!call->has_ended && g->n_claims < g->reader.n_cursors)
        g->claims[g->n_claims++] = (struct claim){.wanted = -1};
    return !call->has_ended;
}

static int32_t list_partitions(struct group_reading *g, unsigned phases)
{
    int32_t n = 0;
    for (int32_t i = 0; i < g->n_claims; i++)
        if (phases >> g->claims[i].phase & 1)
            g->list[n++] = i;
    return n;
}

/* True: no error. */
static bool went_well(struct rw_rpc_call *call, struct group_reading *g, int16_t error)
{
    if (error == RW_KERR_STALE_MEMBER_EPOCH) { /* a heartbeat has overtaken the commit */
        g->member.beat_at_us = 0;
        error = RW_KERR_COORDINATOR_LOAD_IN_PROGRESS;
    }
    if (!error)
        g->failing_since_us = 0;
    else if (rw_rpc_bears(call, error, RW_STR_NULL, &g->failing_since_us))
        g->ask_at_us = rw_rpc_now_us(call) + RW_RPC_PAUSE_US;
    return !error;
}

/* ---- commits ---- */

static void take_commits(struct rw_rpc_call *call, struct group_reading *g,
                         const Pb__ConsumeGroupRequest *in)
{
    for (size_t i = 0; i < in->n_commit; i++) {
        const int32_t index = in->commit[i]->key;
        const int64_t offset = in->commit[i]->value;
        if (index < 0 || index >= g->n_claims || offset < 0)
            rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                        "commit: there is no partition %d, or no offset %" PRId64, index, offset);
        else if (g->claims[index].phase >= READING)
            g->claims[index].wanted = offset;
    }
}

static void confirm_commits(struct rw_rpc_call *call, struct group_reading *g)
{
    const size_t begun = rw_rpc_begin(call);
    for (const struct rw_rpc_commit *c = g->storing.of; c < g->storing.of + g->storing.n; c++) {
        struct claim *claim = &g->claims[c->partition];
        claim->settled = c->offset;
        if (claim->wanted == c->offset)
            claim->wanted = -1;
        rw_pb_put_offset(&call->out, COMMITTED, c->partition, c->offset);
    }
    rw_rpc_send(call, begun);
}

static void store_commits(struct rw_rpc_call *call, struct group_reading *g)
{
    if (g->store && !g->store->is_done)
        return;
    if (g->store && went_well(call, g, rw_rpc_commits_outcome(g->store, &g->storing)))
        confirm_commits(call, g);
    rw_rpc_drop(&g->store);
    g->storing.n = 0;
    g->storing.epoch = g->member.epoch;
    for (int32_t i = 0; i < g->n_claims; i++)
        if (g->claims[i].wanted >= 0)
            g->storing.of[g->storing.n++] = (struct rw_rpc_commit){i, g->claims[i].wanted};
    if (g->storing.n && rw_rpc_is_time(call, g->ask_at_us))
        g->store = rw_rpc_commits_write(call, &g->storing);
}

/* ---- partitions come and go ---- */

static bool may_leave(struct rw_rpc_call *call, struct group_reading *g, int32_t index)
{
    const struct claim *c = &g->claims[index];
    if (c->wanted >= 0 || g->store)
        return false;
    return c->settled >= g->reader.cursors[index].next || rw_rpc_input_is_over(call) ||
           rw_rpc_is_time(call, c->leave_at_us);
}

static void tell_assignment(struct rw_rpc_call *call, struct group_reading *g)
{
    const int32_t n = list_partitions(g, 1 << STARTING | 1 << READING);
    const size_t begun = rw_rpc_begin(call), opened = rw_pb_open(&call->out, ASSIGNMENT);
    for (int32_t i = 0; i < n; i++)
        rw_pb_put_int(&call->out, ASSIGNMENT_PARTITIONS, g->list[i]);
    rw_pb_close(&call->out, opened);
    rw_rpc_send(call, begun);
    g->has_told_assignment = true;
}

static void follow_assignment(struct rw_rpc_call *call, struct group_reading *g)
{
    for (int32_t i = 0; i < g->n_claims; i++) {
        struct claim *c = &g->claims[i];
        const bool is_ours = rw_rpc_member_has(&g->member, i);
        if (is_ours && c->phase == FOREIGN) {
            c->phase = STARTING;
            g->has_told_assignment = false;
        } else if (!is_ours && (c->phase == READING || (c->phase == STARTING && !g->is_starting))) {
            rw_rpc_reader_forget(&g->reader);
            g->reader.cursors[i].is_on = false;
            c->leave_at_us = c->phase == READING ? rw_rpc_now_us(call) + LEAVING_US : 0;
            c->phase = LEAVING;
            g->has_told_assignment = false;
        } else if (c->phase == READING && g->reader.cursors[i].is_out_of_range) {
            c->phase = STARTING;
        }
        if (c->phase == LEAVING && may_leave(call, g, i)) {
            c->phase = FOREIGN;
            g->reader.cursors[i].is_out_of_range = false;
            g->member.beat_at_us = 0;
            rw_rpc_wake(call);
        }
    }
    if (!g->has_told_assignment)
        tell_assignment(call, g);
}

static void begin_starting(struct rw_rpc_call *call, struct group_reading *g)
{
    const Pb__ConsumeGroupRequest *in = call->in;
    g->found.n = (size_t)list_partitions(g, 1 << STARTING);
    for (size_t i = 0; i < g->found.n; i++)
        g->found.of[i].partition = g->list[i];
    g->has_commits = false;
    g->is_starting = g->found.n && rw_rpc_spans_begin(call, &g->spans, in->topic, g->list,
                                                      g->found.n, in->start, !in->uncommitted);
}

static void start_partitions(struct rw_rpc_call *call, struct group_reading *g)
{
    if (!g->is_starting)
        begin_starting(call, g);
    if (!g->is_starting)
        return;
    if (g->finding && g->finding->is_done) {
        g->has_commits = went_well(call, g, rw_rpc_commits_take(g->finding, &g->found));
        rw_rpc_drop(&g->finding);
    }
    if (!g->has_commits && !g->finding && rw_rpc_is_time(call, g->ask_at_us))
        g->finding = rw_rpc_commits_read(call, &g->found);
    if (!rw_rpc_spans_are_ready(call, &g->spans) || !g->has_commits)
        return;
    rw_rpc_reader_forget(&g->reader);
    for (size_t i = 0; i < g->found.n; i++) {
        const struct rw_rpc_span *s = &g->spans.of[i];
        const int64_t stored = g->found.of[i].offset;
        const bool counts = stored >= s->start && !g->reader.cursors[s->partition].is_out_of_range;
        if (!counts && (s->at < s->start || s->at > s->end))
            rw_rpc_spans_check(call, &g->spans);
        g->claims[s->partition].phase = READING;
        g->claims[s->partition].settled = counts ? stored : s->at;
        rw_rpc_reader_seek(&g->reader, s->partition, counts ? stored : s->at);
    }
    g->is_starting = false;
    rw_rpc_wake(call); /* some may have been taken away meanwhile */
}

/* ---- the call ---- */

static void serve_member(struct rw_rpc_call *call)
{
    struct group_reading *g = call->state;
    if (!make_room(call, g))
        return;
    for (struct rw_rpc_message *m; !rw_rpc_is_full(call) && (m = rw_rpc_next(call));) {
        const Pb__ConsumeGroupRequest *in = m->in;
        if (rw_rpc_member_check(call, &g->member, in->group, in->topic))
            take_commits(call, g, in);
        rw_rpc_message_free(call, m);
    }
    if (!rw_rpc_member_beat(call, &g->member, g->list, list_partitions(g, ~(1u << FOREIGN))))
        return;
    store_commits(call, g);
    follow_assignment(call, g);
    start_partitions(call, g);
    g->reader.out_of_range = 0;
    rw_rpc_reader_stream(call, &g->reader);
    if (g->reader.out_of_range)
        rw_rpc_wake(call);
}

static void leave_group(struct rw_rpc_call *call)
{
    rw_rpc_member_leave(call, &((struct group_reading *)call->state)->member);
}

static void release_group(struct rw_rpc_call *call)
{
    struct group_reading *g = call->state;
    rw_rpc_member_deinit(&g->member);
    rw_rpc_reader_deinit(&g->reader);
    rw_rpc_spans_deinit(&g->spans);
    rw_free(g->claims);
    rw_free(g->list);
    rw_free(g->found.of);
    rw_free(g->storing.of);
}

void rw_rpc_consume_group(struct rw_rpc_call *call)
{
    const Pb__ConsumeGroupRequest *in = call->in;
    struct group_reading *g = rw_rpc_array(call, 1, sizeof(*g));
    if (!g)
        return;
    call->state = g;
    call->ending = leave_group;
    call->release = release_group;
    if (in->n_commit)
        rw_rpc_fail(call, RW_RPC_INVALID_ARGUMENT,
                    "the first message cannot commit: the member has no partitions yet");
    /* Nothing is asked: it checks the topic and the start before the group is disturbed. */
    if (!rw_rpc_spans_begin(call, &g->spans, in->topic, NULL, 0, in->start, !in->uncommitted))
        return;
    g->member = (struct rw_rpc_member){in->group, in->topic, .topic_id = g->spans.topic_id};
    g->reader =
        (struct rw_rpc_reader){in->topic, g->spans.topic_id, !in->uncommitted, .waits = true};
    g->found = g->storing = (struct rw_rpc_commits){in->group, in->topic, .member = g->member.id};
    rw_rpc_repeat(call, serve_member);
}
