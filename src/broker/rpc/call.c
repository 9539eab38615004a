/*
 * The life of calls. A call with news is "due"; the end of the turn runs its step, then tells its
 * door. It is freed there too, once it has ended, its door has let go and nothing is away.
 */
#include "broker/rpc/door.h"

#include <stdatomic.h>
#include <stdio.h>
#include "base/mem.h"
#include "broker/authorization/access.h"
#include "broker/audit/audit.h"
#include "broker/metrics/metrics.h"
#include "broker/rpc/to_brokers.h"

enum {
    UNARY_US = 60000000, /* the deadline of a call that has none and is no stream */
    GRACE_US = 5000000,  /* for calls to end by themselves, at a stop or when the client has left */
    SWEEP_US = 250000,
    STALLED_US = 2000000,
    KEPT_BYTES = 4096, /* of the output of a stream that has nothing to say */
    SCRATCH_BYTES = 256 << 10,
    SMALL_BYTES = 64 << 10,
    MEMORY_BYTES = 64 << 20,
    LENT_BYTES = 2816,
    ARENA_BYTES = 128 << 20
};

/* A call is too large for malloc's fast lists. The sanitizer must see each one go. */
#ifdef __SANITIZE_ADDRESS__
#define SPARES_MAX 0
#else
#define SPARES_MAX 128
#endif

/* ---- steps ---- */

void rw_rpc_wake(struct rw_rpc_call *call)
{
    if (rw_list_empty(&call->due))
        rw_list_push(&call->hub->due, &call->due);
}

void rw_rpc_then(struct rw_rpc_call *call, rw_rpc_step *step)
{
    call->step = step;
    call->step_repeats = false;
    rw_rpc_wake(call);
}

void rw_rpc_repeat(struct rw_rpc_call *call, rw_rpc_step *step)
{
    rw_rpc_then(call, step);
    call->step_repeats = true;
}

static void ring_alarm(struct rw_timer *t)
{
    rw_rpc_wake(RW_CONTAINER(t, struct rw_rpc_call, alarm));
}

void rw_rpc_wake_in(struct rw_rpc_call *call, int64_t us)
{
    if (!call->alarm.armed || call->alarm.at_us > rw_rpc_now_us(call) + us)
        rw_timer_start_in(call->shard->loop, &call->alarm, us);
}

bool rw_rpc_is_time(struct rw_rpc_call *call, int64_t at_us)
{
    const int64_t left_us = at_us - rw_rpc_now_us(call);
    if (left_us > 0)
        rw_rpc_wake_in(call, left_us);
    return left_us <= 0;
}

static void run_step(struct rw_rpc_call *call)
{
    rw_rpc_step *step = call->step;
    if (!step || (!call->step_repeats && call->awaited) || !rw_rpc_is_time(call, call->step_at_us))
        return;
    if (call->in &&
        call->rights_seen != rw_access_changes(call->shard)) { /* it may have lost some */
        call->rights_seen = rw_access_changes(call->shard);
        if (!rw_rpc_check_rights(call, call->in))
            return;
    }
    if (!call->step_repeats)
        call->step = NULL;
    step(call);
}

/* ---- ends ---- */

void rw_rpc_end(struct rw_rpc_call *call)
{
    call->has_ended = true;
    rw_rpc_wake(call);
}

void rw_rpc_fail(struct rw_rpc_call *call, enum rw_rpc_status status, const char *format, ...)
{
    char text[800];
    va_list args;
    if (call->has_ended)
        return;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    rw_pb_mend_text((uint8_t *)text, strlen(text));
    const char *why = rw_arena_cstr(&call->arena, rw_str(text));
    call->why = why ? why : "the broker is out of memory";
    call->status = status;
    rw_metric_add(call->shard->metrics, RW_METRIC_RPC_FAILURES,
                  status != RW_RPC_CANCELLED && !call->caller.is_twin);
    rw_rpc_end(call);
}

void rw_rpc_deny(struct rw_rpc_call *call, const char *why)
{
    if (!call->has_ended)
        rw_audit(call->shard,
                 &(struct rw_audit_event){RW_AUDIT_DENIED, &call->caller.who, .why = rw_str(why),
                                          .client = rw_str(call->method->path)});
    rw_rpc_fail(call, RW_RPC_PERMISSION_DENIED, "%s", why);
}

void rw_rpc_no_memory(struct rw_rpc_call *call)
{
    rw_rpc_fail(call, rw_rpc_busy_status(call->method), "the broker is out of memory");
}

void rw_rpc_end_if_left(struct rw_rpc_call *call)
{
    if (call->is_left)
        rw_rpc_fail(call, RW_RPC_CANCELLED, "the client has left");
}

/* Does not wait for the client to read what was sent. */
static void cut_off(struct rw_rpc_call *call, enum rw_rpc_status status, const char *why)
{
    rw_rpc_fail(call, status, "%s", why);
    if (rw_rpc_output(call).n) {
        call->is_cut = true;
        call->status = status;
        call->why = why;
    }
    rw_buf_deinit(&call->out);
    call->out_at = 0;
    rw_rpc_wake(call);
}

static void deadline_passed(struct rw_timer *t)
{
    cut_off(RW_CONTAINER(t, struct rw_rpc_call, deadline), RW_RPC_DEADLINE_EXCEEDED,
            "the deadline has passed");
}

static void report_if_stopped(struct rw_rpc_hub *hub)
{
    void (*stopped)(void *) = hub->stopped;
    if (!stopped || hub->n_calls)
        return;
    hub->stopped = NULL;
    rw_timer_stop(hub->shard->loop, &hub->sweep);
    rw_timer_stop(hub->shard->loop, &hub->grace);
    stopped(hub->stopped_arg);
}

/* What the method holds goes before the client has read the rest. */
static void release_state(struct rw_rpc_call *call)
{
    rw_rpc_free_asks(call);
    if (call->release)
        call->release(call);
    call->release = NULL;
    rw_rpc_drop_messages(call);
    if (call->inner.shard)
        rw_inner_close(&call->inner);
    call->inner.shard = NULL;
}

/* False: there are too many. */
static bool count_calls(struct rw_rpc_hub *hub, const struct rw_rpc_caller *caller, int more)
{
    hub->n_calls += more;
    if (caller->is_twin)
        return true;
    rw_metric_add(hub->shard->metrics, RW_METRIC_RPC_OPEN, more);
    return atomic_fetch_add(&hub->all->n_calls, more) + more <= RW_RPC_CALLS_MAX;
}

static void free_call(struct rw_rpc_call *call)
{
    struct rw_rpc_hub *hub = call->hub;
    rw_timer_stop(call->shard->loop, &call->alarm);
    rw_timer_stop(call->shard->loop, &call->deadline);
    rw_list_remove(&call->link);
    rw_list_remove(&call->due);
    rw_buf_deinit(&call->out);
    rw_arena_deinit(&call->arena);
    hub->held -= call->held;
    hub->all->held -= call->held;
    count_calls(hub, &call->caller, -1);
    if (hub->n_spares < SPARES_MAX) {
        rw_list_push(&hub->spares, &call->link);
        hub->n_spares++;
    } else {
        rw_free(call);
    }
    report_if_stopped(hub);
}

/* ---- the end of a turn ---- */

static void attend_to(struct rw_rpc_call *call)
{
    if (!call->has_ended)
        run_step(call);
    if (call->out.failed)
        cut_off(call, rw_rpc_busy_status(call->method), "the broker is out of memory");
    if (call->has_ended && !call->has_said_ending) {
        call->has_said_ending = true;
        rw_rpc_cancel_asks(call);
        if (call->ending)
            call->ending(call);
    }
    if (!call->out.n && call->out.cap > KEPT_BYTES)
        rw_buf_deinit(&call->out);
    rw_rpc_sweep_asks(call);
    if (call->tell_door)
        call->tell_door(call);
    rw_rpc_hold(call, &call->out_held, call->out.cap);
    if (!call->has_said_ending || call->away)
        return;
    release_state(call);
    if (!call->tell_door)
        free_call(call);
}

static bool attend_to_due(struct rw_hook *h)
{
    struct rw_rpc_hub *hub = RW_CONTAINER(h, struct rw_rpc_hub, hook);
    const bool any = !rw_list_empty(&hub->due) || !rw_list_empty(&hub->flushes);
    for (struct rw_link *it; (it = rw_list_pop(&hub->due));)
        attend_to(RW_CONTAINER(it, struct rw_rpc_call, due));
    for (struct rw_link *it; (it = rw_list_pop(&hub->flushes));) {
        struct rw_rpc_flush *f = RW_CONTAINER(it, struct rw_rpc_flush, link);
        f->run(f);
    }
    if (hub->scratch.cap > SCRATCH_BYTES)
        rw_buf_deinit(&hub->scratch);
    if (any)
        rw_metric_set(hub->shard->metrics, RW_METRIC_RPC_MEMORY, (int64_t)hub->held);
    return any;
}

void rw_rpc_flush_later(struct rw_rpc_hub *hub, struct rw_rpc_flush *f)
{
    if (rw_list_empty(&f->link))
        rw_list_push(&hub->flushes, &f->link);
}

/* ---- memory ---- */

void rw_rpc_hold(struct rw_rpc_call *call, size_t *held, size_t now)
{
    struct rw_rpc_hub *hub = call->hub;
    if (now == *held)
        return;
    hub->all->held += now - *held;
    call->held += now - *held;
    hub->held += now - *held;
    *held = now;
    if (!hub->sweep.armed) /* also below the bound, which calls of another shard may pass */
        rw_timer_start_in(hub->shard->loop, &hub->sweep, SWEEP_US);
}

bool rw_rpc_is_short_of_memory(const struct rw_rpc_call *call)
{
    return call->hub->all->held > call->hub->all->memory_bytes;
}

bool rw_rpc_has_room(struct rw_rpc_call *call)
{
    if (rw_rpc_is_short_of_memory(call))
        rw_rpc_wake_in(call, RW_RPC_PAUSE_US);
    return !rw_rpc_is_short_of_memory(call);
}

bool rw_rpc_check_memory(struct rw_rpc_call *call)
{
    /* A batch of logs may exceed the bound by itself, and must still get its turn. */
    const size_t exempt = call->method->guard == RW_HTTP_INGEST ? call->held : 0;
    if ((call->hub->all->held - exempt) / 2 > call->hub->all->memory_bytes &&
        call->held > SMALL_BYTES)
        rw_rpc_fail(call, rw_rpc_busy_status(call->method),
                    "too many large messages are in the broker's memory; try again");
    return !call->has_ended;
}

/* A stream that has nothing to send, or waits for room, is not to blame. */
static bool is_stalled(const struct rw_rpc_call *call)
{
    const bool waits_for_client = rw_rpc_output(call).n || call->input_is_partial;
    return waits_for_client && !call->caller.is_twin &&
           rw_rpc_now_us(call) - call->moved_us >= STALLED_US;
}

static void end_stalled_calls(struct rw_timer *t)
{
    struct rw_rpc_hub *hub = RW_CONTAINER(t, struct rw_rpc_hub, sweep);
    size_t left = hub->all->held;
    RW_LIST_EACH (it, &hub->calls) {
        struct rw_rpc_call *call = RW_CONTAINER(it, struct rw_rpc_call, link);
        if (left <= hub->all->memory_bytes)
            break;
        if (!is_stalled(call))
            continue;
        left -= call->held;
        cut_off(call, rw_rpc_busy_status(call->method),
                "the broker's memory for calls is short, and this client neither reads nor sends");
    }
    if (hub->held > 0)
        rw_timer_start_in(hub->shard->loop, t, SWEEP_US);
}

/* ---- for doors ---- */

static const char *copy_text(struct rw_rpc_call *call, const char *text)
{
    char *copy = *text ? rw_rpc_array(call, strlen(text) + 1, 1) : NULL;
    return copy ? memcpy(copy, text, strlen(text) + 1) : "";
}

static struct rw_rpc_call *take_memory(struct rw_rpc_hub *hub)
{
    struct rw_link *spare = rw_list_pop(&hub->spares);
    if (!spare)
        return rw_alloc(sizeof(struct rw_rpc_call) + LENT_BYTES);
    hub->n_spares--;
    return RW_CONTAINER(spare, struct rw_rpc_call, link);
}

struct rw_rpc_call *rw_rpc_open(struct rw_rpc_hub *hub, const struct rw_rpc_method *method,
                                const struct rw_rpc_caller *caller, int64_t timeout_us,
                                const char **ret_why)
{
    struct rw_rpc_call *call = count_calls(hub, caller, 1) ? take_memory(hub) : NULL;
    if (!call) {
        count_calls(hub, caller, -1);
        *ret_why = "the broker serves 4096 calls at a time; try again, or at another broker";
        rw_metric_add(hub->shard->metrics, RW_METRIC_RPC_FAILURES, 1);
        return NULL;
    }
    *call = (struct rw_rpc_call){.shard = hub->shard,
                                 .method = method,
                                 .caller = *caller,
                                 .hub = hub,
                                 .alarm.fire = ring_alarm,
                                 .deadline.fire = deadline_passed,
                                 .moved_us = rw_shard_now_us(hub->shard)};
    rw_arena_init(&call->arena, ARENA_BYTES);
    rw_arena_lend(&call->arena, call + 1, LENT_BYTES);
    rw_list_init(&call->due);
    rw_list_init(&call->inbox);
    rw_list_init(&call->asks);
    rw_list_push(&hub->calls, &call->link);
    rw_metric_add(hub->shard->metrics, RW_METRIC_RPC_CALLS, !caller->is_twin);
    call->caller.topic = copy_text(call, caller->topic);
    call->caller.tenant = copy_text(call, caller->tenant);
    if (timeout_us || !(method->flags & RW_RPC_STREAMS_OUT))
        rw_timer_start_in(hub->shard->loop, &call->deadline, timeout_us ? timeout_us : UNARY_US);
    if (hub->is_stopping)
        rw_rpc_fail(call, RW_RPC_UNAVAILABLE, "the broker is stopping");
    return call;
}

void rw_rpc_admit(struct rw_rpc_call *call, const struct rw_principal *who)
{
    const struct rw_http_limits *limits = &call->caller.limits;
    call->caller.who = *who;
    if (who->name)
        call->caller.who.name = copy_text(call, who->name);
    if (who->groups)
        call->caller.who.groups = copy_text(call, who->groups);
    if ((call->method->flags & RW_RPC_CHANGES) && limits->why_no_changes)
        rw_rpc_deny(call, limits->why_no_changes);
    if ((call->method->flags & RW_RPC_READS) && limits->why_no_records)
        rw_rpc_fail(call,
                    limits->records_need_token ? RW_RPC_UNAUTHENTICATED : RW_RPC_PERMISSION_DENIED,
                    "without a login, records are subject to the settings of search: %s",
                    limits->why_no_records);
    if (*call->caller.tenant &&
        rw_str_is(rw_rpc_service_of(call->method), "rollway.v1.BrokerService"))
        rw_rpc_deny(call,
                    "the request names a tenant, and this method reads or writes the records of "
                    "all: use Search, or OpenTelemetry's Export");
    call->is_admitted = true;
    rw_rpc_repeat(call, rw_rpc_await_request);
}

void rw_rpc_close(struct rw_rpc_call *call)
{
    call->tell_door = NULL;
    if (!call->settles || call->has_ended) {
        cut_off(call, RW_RPC_CANCELLED, "the client has left");
        return;
    }
    call->is_left = true;
    rw_buf_deinit(&call->out);
    call->out_at = 0;
    rw_timer_start_in(call->shard->loop, &call->deadline, GRACE_US);
    rw_rpc_end_input(call);
}

void rw_rpc_close_now(struct rw_rpc_call *call)
{
    rw_rpc_close(call);
    if (call->first || call->has_said_ending || call->hub->is_stopping)
        return;
    release_state(call);
    free_call(call);
}

/* ---- start and stop ---- */

bool rw_rpc_is_stopping(const struct rw_rpc_call *call)
{
    return call->hub->is_stopping;
}

static void grace_is_over(struct rw_timer *t)
{
    RW_LIST_EACH (it, &RW_CONTAINER(t, struct rw_rpc_hub, grace)->calls)
        cut_off(RW_CONTAINER(it, struct rw_rpc_call, link), RW_RPC_UNAVAILABLE,
                "the broker is stopping");
}

struct rw_rpc *rw_rpc_new_hubs(int n_fronts, const struct rw_rpc_method *methods,
                               size_t message_bytes_max, size_t share_bytes)
{
    struct rw_rpc *all = rw_zalloc(sizeof(*all) + (size_t)n_fronts * sizeof(*all->hubs));
    if (!all)
        return NULL;
    all->n_hubs = n_fronts;
    all->methods = methods;
    all->message_bytes_max = message_bytes_max;
    all->memory_bytes = share_bytes < MEMORY_BYTES ? share_bytes : MEMORY_BYTES;
    if (all->memory_bytes < 4 * message_bytes_max)
        all->memory_bytes = 4 * message_bytes_max;
    return all;
}

void rw_rpc_start(struct rw_shard *front)
{
    struct rw_rpc_hub *hub = rw_rpc_hub_of(front);
    *hub = (struct rw_rpc_hub){.all = front->broker->rpc,
                               .shard = front,
                               .turn = (uint32_t)rw_front_number(front),
                               .hook.run = attend_to_due,
                               .sweep.fire = end_stalled_calls,
                               .grace.fire = grace_is_over};
    rw_list_init(&hub->calls);
    rw_list_init(&hub->due);
    rw_list_init(&hub->flushes);
    rw_list_init(&hub->spares);
    rw_loop_hook_add(front->loop, &hub->hook);
}

void rw_rpc_stop(struct rw_shard *front, void (*stopped)(void *arg), void *arg)
{
    struct rw_rpc_hub *hub = rw_rpc_hub_of(front);
    if (!hub->shard) {
        stopped(arg);
        return;
    }
    hub->is_stopping = true;
    hub->stopped = stopped;
    hub->stopped_arg = arg;
    RW_LIST_EACH (it, &hub->calls) {
        struct rw_rpc_call *call = RW_CONTAINER(it, struct rw_rpc_call, link);
        if ((call->method->flags & RW_RPC_STREAMS_OUT) && !call->finishes)
            rw_rpc_fail(call, RW_RPC_UNAVAILABLE, "the broker is stopping");
        rw_rpc_wake(call);
    }
    rw_timer_start_in(front->loop, &hub->grace, GRACE_US);
    report_if_stopped(hub);
}

static void deinit_hub(struct rw_rpc_hub *hub)
{
    rw_timer_stop(hub->shard->loop, &hub->sweep);
    rw_loop_hook_remove(hub->shard->loop, &hub->hook);
    rw_buf_deinit(&hub->scratch);
    rw_buf_deinit(&hub->input);
    while (hub->n_spares)
        rw_free(take_memory(hub));
}

void rw_rpc_free(struct rw_rpc *all)
{
    for (int i = 0; all && i < all->n_hubs; i++)
        if (all->hubs[i].shard)
            deinit_hub(&all->hubs[i]);
    rw_free(all);
}
