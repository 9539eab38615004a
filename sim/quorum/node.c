/* The disk keeps the ballot, the snapshot and what was flushed; of the rest, a power cut leaves
 * some beginning. */
#include "sim/quorum/node.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "sim/quorum/checks.h"

enum { ENTRIES_MAX = 64 };

struct rw_qsim_plan rw_qsim_plan;
static struct rw_qsim_node nodes[RW_QSIM_NODES + 1];

struct rw_qsim_node *rw_qsim_node(int id)
{
    RW_ASSERT(id >= 1 && id <= rw_qsim_plan.n_nodes);
    return &nodes[id];
}

struct rw_raft_voter rw_qsim_voter_of(const struct rw_qsim_node *n)
{
    return (struct rw_raft_voter){.key = n->disk.key, .at = {.host = "host", .port = n->port}};
}

bool rw_qsim_leads(const struct rw_qsim_node *n)
{
    return n->process.is_alive && n->raft.role == RW_RAFT_LEADER;
}

/* ---- the disk ---- */

static int64_t sync_us(const struct rw_qsim_node *n)
{
    return rw_sim_between(10, rw_sim_now_us() < n->slow_until_us ? 2 * rw_qsim_plan.timeout_us
                                                                 : n->sync_us);
}

static bool is_full(const struct rw_qsim_node *n)
{
    return rw_sim_now_us() < n->full_until_us;
}

static void flush_soon(struct rw_qsim_node *n)
{
    if (n->flush.timer.armed || n->disk.durable == n->disk.last)
        return;
    n->flushing = n->disk.last;
    rw_sim_event_in(&n->flush, sync_us(n));
}

static void replace_log(struct rw_qsim_node *n, const struct rw_qsim_batch *next)
{
    rw_qsim_check_replacement(n, next);
    rw_sim_event_cancel(&n->flush);
    n->disk.last = n->disk.durable = next;
}

/* ---- actions ---- */

/* The event that an action is answered with. */
struct report {
    struct rw_raft_event event;
    struct rw_raft_entry entries[ENTRIES_MAX];
};

/* Appends the batches up to `last`. */
static void write_batches(struct rw_qsim_node *n, const struct rw_qsim_batch *last,
                          struct report *ret_report)
{
    struct rw_raft_entry *first = ret_report->entries + ENTRIES_MAX;
    last = is_full(n) ? n->disk.last : last;
    for (const struct rw_qsim_batch *b = last; b != n->disk.last; b = b->before)
        *--first = rw_qsim_entry_of(b);
    ret_report->event =
        (struct rw_raft_event){.kind = RW_RAFT_WRITTEN,
                               .entries = first,
                               .n_entries = (size_t)(ret_report->entries + ENTRIES_MAX - first)};
    n->disk.last = last;
    flush_soon(n);
}

static void write_own(struct rw_qsim_node *n, const struct rw_raft_voters *voters,
                      struct report *ret_report)
{
    write_batches(n, rw_qsim_batch_new(n->disk.last, n->raft.ballot.epoch, voters), ret_report);
    rw_sim_tell("has written up to %" PRId64 ", with %zu voters", n->disk.last->mark.end,
                voters ? voters->n : n->raft.log.voters.n);
}

static void cut_log(struct rw_qsim_node *n, int64_t end)
{
    const struct rw_qsim_batch *next = rw_qsim_batch_at(n->disk.last, end);
    rw_sim_tell("cuts its log from %" PRId64 " to %" PRId64, n->disk.last->mark.end, end);
    RW_SIM_CHECK(next->mark.end == end, "gap: a cut at %" PRId64 " lies inside of a batch", end);
    replace_log(n, next);
}

static void take_piece(struct rw_qsim_node *n, int64_t at, const struct rw_qsim_message *m)
{
    RW_SIM_CHECK(m && m->request.position == at &&
                     (at == 0 || (n->download == m->last && n->downloaded == at)),
                 "gap: a piece of a snapshot does not belong at %" PRId64, at);
    n->download = m->last;
    n->downloaded = m->reply.position;
}

static void install_snapshot(struct rw_qsim_node *n, struct report *ret_report)
{
    ret_report->event =
        (struct rw_raft_event){.kind = RW_RAFT_INSTALLED, .entries = ret_report->entries};
    if (is_full(n))
        return;
    rw_sim_tell("installs the snapshot at %" PRId64, n->download->mark.end);
    replace_log(n, n->download);
    n->disk.snapshot = n->download;
    ret_report->entries[ret_report->event.n_entries++] =
        (struct rw_raft_entry){n->download->mark, n->download->voters};
}

static void end_change(struct rw_qsim_node *n, int16_t error)
{
    rw_sim_tell("the change of the voters ends with error %d", error);
    RW_SIM_CHECK(n->is_changing, "a change of the voters ends that nobody has asked for");
    RW_SIM_CHECK(error || n->raft.log.voters_end <= n->raft.committed,
                 "acknowledged early: the new voters are not committed");
    n->is_changing = false;
}

/* m: the reply that the step was about, or NULL. */
static void carry_out(struct rw_qsim_node *n, const struct rw_raft_action *a,
                      const struct rw_qsim_message *m, struct report *ret_report)
{
    switch (a->kind) {
    case RW_RAFT_SAVE:
        rw_sim_tell("is in epoch %d, with its vote for %d", n->raft.ballot.epoch,
                    n->raft.ballot.vote.id);
        n->disk.state = rw_raft_to_store(&n->raft);
        n->process.paused_until_us = rw_sim_now_us() + sync_us(n);
        break;
    case RW_RAFT_SEND:
        rw_qsim_check_request(n, &a->request);
        rw_qsim_call(n, a);
        break;
    case RW_RAFT_CUT:
        cut_log(n, a->offset);
        break;
    case RW_RAFT_TAKE_PIECE:
        take_piece(n, a->offset, m);
        break;
    case RW_RAFT_CHANGED:
        end_change(n, a->error);
        break;
    case RW_RAFT_LOST:
        rw_sim_fail("lost: it finds that its leader lacks committed records");
    case RW_RAFT_TAKE_RECORDS:
        RW_SIM_CHECK(m && m->after == n->disk.last,
                     "gap: it takes records that do not continue its log at %" PRId64,
                     n->disk.last->mark.end);
        write_batches(n, m->last, ret_report);
        break;
    case RW_RAFT_WRITE_EPOCH:
        write_own(n, a->voters, ret_report);
        break;
    case RW_RAFT_WRITE_VOTERS:
        write_own(n, &n->raft.change.voters, ret_report);
        break;
    case RW_RAFT_INSTALL:
        install_snapshot(n, ret_report);
        break;
    }
    if (rw_qsim_plan.notice && a->kind != RW_RAFT_SEND)
        rw_qsim_plan.notice(n, a->kind);
}

/* ---- steps ---- */

static void risk_death(struct rw_qsim_node *n)
{
    if (n->dies_at && --n->dies_at == 0)
        rw_sim_die();
}

/* True: `ret_report` is the next event. */
static bool step_once(struct rw_qsim_node *n, struct rw_raft_event *e,
                      const struct rw_qsim_message *m, struct rw_raft_out *out,
                      struct report *ret_report)
{
    e->now_us = n->process.clock.mono_us;
    RW_ASSERT(rw_raft_step(&n->raft, e, out) == RW_OK);
    if (e->voter && !out->reply.error)
        n->is_changing = true;
    for (size_t i = 0; i < out->n; i++) {
        risk_death(n);
        carry_out(n, &out->actions[i], m, ret_report);
    }
    return out->n > 0 && out->actions[out->n - 1].kind >= RW_RAFT_TAKE_RECORDS;
}

static int64_t news_of(const struct rw_raft *r)
{
    return rw_raft_end(r) + r->committed + r->ballot.epoch + (r->role == RW_RAFT_LEADER ? 0 : -99);
}

/* `out` is that of the event itself; reports follow in steps of their own. */
static void step_and_report(struct rw_qsim_node *n, struct rw_raft_event e,
                            const struct rw_qsim_message *m, struct rw_raft_out *out)
{
    static struct rw_raft_out later;
    static struct report report;
    const int64_t news = news_of(&n->raft);
    for (bool goes_on = step_once(n, &e, m, out, &report); goes_on;) {
        e = report.event;
        goes_on = step_once(n, &e, NULL, &later, &report);
    }
    rw_qsim_check_node(n);
    if (n->raft.wake_us != RW_RAFT_NEVER)
        rw_sim_event_within(&n->tick, rw_sim_process_delay_us(&n->process, n->raft.wake_us));
    if (news != news_of(&n->raft))
        RW_LIST_EACH (link, &n->held)
            rw_sim_event_within(&RW_CONTAINER(link, struct rw_qsim_message, link)->event, 1);
}

static void tell_machine(struct rw_qsim_node *n, struct rw_raft_event e,
                         const struct rw_qsim_message *m)
{
    static struct rw_raft_out out;
    step_and_report(n, e, m, &out);
}

static void tick(struct rw_sim_event *e)
{
    tell_machine(&nodes[e->process->host], (struct rw_raft_event){.kind = RW_RAFT_TICK}, NULL);
}

static void flushed(struct rw_sim_event *e)
{
    struct rw_qsim_node *n = &nodes[e->process->host];
    n->disk.durable = n->flushing;
    flush_soon(n);
    tell_machine(
        n, (struct rw_raft_event){.kind = RW_RAFT_FLUSHED, .offset = n->disk.durable->mark.end},
        NULL);
}

void rw_qsim_node_replied(struct rw_qsim_node *n, uint64_t number, const struct rw_qsim_message *m)
{
    tell_machine(n,
                 (struct rw_raft_event){
                     .kind = RW_RAFT_REPLY, .number = number, .reply = m ? &m->reply : NULL},
                 m);
}

/* ---- serving ---- */

static void attach_batches(const struct rw_qsim_node *n, struct rw_qsim_message *m)
{
    const int64_t from = m->request.mark.end;
    m->after = rw_qsim_batch_at(n->disk.last, from);
    m->last = rw_qsim_batch_at(n->disk.last, m->reply.below);
    RW_SIM_CHECK(m->after->mark.end == from && from >= n->raft.log.start,
                 "gap: it is to send records from %" PRId64 ", where no batch begins", from);
    int too_many = -rw_qsim_weather.batches_max;
    for (const struct rw_qsim_batch *b = m->last; b != m->after; b = b->before)
        too_many++;
    for (; too_many > 0; too_many--)
        m->last = m->last->before;
    m->reply.below = m->last->mark.end;
}

static void attach_piece(const struct rw_qsim_node *n, struct rw_qsim_message *m)
{
    m->last = n->disk.snapshot;
    m->reply.position = m->request.position + 1;
    m->reply.size = 1 + m->last->mark.end % 3;
}

static void serve_again(struct rw_sim_event *e)
{
    struct rw_qsim_message *m = RW_CONTAINER(e, struct rw_qsim_message, event);
    rw_list_remove(&m->link);
    rw_qsim_node_serve(&nodes[e->process->host], m);
}

void rw_qsim_node_serve(struct rw_qsim_node *n, struct rw_qsim_message *take_message)
{
    static struct rw_raft_out out;
    struct rw_qsim_message *m = take_message;
    step_and_report(n,
                    (struct rw_raft_event){.kind = RW_RAFT_REQUEST,
                                           .request = &m->request,
                                           .is_repeat = m->held_until_us != 0},
                    NULL, &out);
    m->held_until_us = m->held_until_us ? m->held_until_us : out.hold_us;
    if (out.hold_us && m->held_until_us > n->process.clock.mono_us) {
        m->event = (struct rw_sim_event){.run = serve_again, .process = &n->process};
        rw_list_push(&n->held, &m->link);
        rw_sim_event_in(&m->event, rw_sim_process_delay_us(&n->process, m->held_until_us));
        return;
    }
    risk_death(n);
    m->reply = out.reply;
    if (rw_qsim_plan.hides_directories)
        m->reply.directory = (struct rw_uuid){0};
    if (m->request.kind == RW_RAFT_FETCH && !m->reply.error && m->reply.below > m->request.mark.end)
        attach_batches(n, m);
    else if (m->request.kind == RW_RAFT_FETCH_SNAPSHOT && !m->reply.error)
        attach_piece(n, m);
    rw_qsim_check_reply(n, m);
    rw_qsim_answer(m);
}

/* ---- what the world asks for ---- */

struct errand {
    struct rw_qsim_node *node;
    struct rw_raft_event event;
};

static void run_errand(void *arg)
{
    const struct errand *e = arg;
    tell_machine(e->node, e->event, NULL);
}

/* It does not die in these: the event of the world that asks must come to its end. */
static void tell_from_outside(struct rw_qsim_node *n, struct rw_raft_event e)
{
    const int dies_at = n->dies_at;
    n->dies_at = 0;
    rw_sim_process_call(&n->process, run_errand, &(struct errand){n, e});
    n->dies_at = dies_at;
}

void rw_qsim_node_ask(struct rw_qsim_node *n, enum rw_raft_event_kind kind,
                      const struct rw_raft_voter *voter)
{
    if (n->process.is_alive)
        tell_from_outside(n, (struct rw_raft_event){.kind = kind,
                                                    .voter = voter,
                                                    .timeout_us = 2 * rw_qsim_plan.timeout_us});
}

void rw_qsim_node_append(struct rw_qsim_node *n)
{
    struct report report;
    if (!rw_qsim_leads(n) || is_full(n))
        return;
    write_own(n, NULL, &report);
    tell_from_outside(n, report.event);
}

void rw_qsim_node_take_snapshot(struct rw_qsim_node *n)
{
    if (!n->process.is_alive)
        return;
    const struct rw_qsim_batch *b = rw_qsim_batch_at(n->disk.durable, n->raft.committed);
    if (b->mark.end <= n->disk.snapshot->mark.end)
        return;
    const int64_t start = rw_sim_chance(60) ? b->mark.end : rw_sim_between(0, b->mark.end);
    rw_sim_tell("node %d takes a snapshot at %" PRId64, n->id, b->mark.end);
    n->disk.snapshot = b;
    tell_from_outside(n, (struct rw_raft_event){.kind = RW_RAFT_TRIMMED,
                                                .mark = b->mark,
                                                .offset = rw_qsim_batch_at(b, start)->mark.end});
}

/* ---- life ---- */

void rw_qsim_node_kill(struct rw_qsim_node *n, bool lost_power)
{
    struct rw_qsim_disk *d = &n->disk;
    if (!n->process.is_alive)
        return;
    rw_sim_tell("node %d %s", n->id, lost_power ? "loses power" : "is killed");
    rw_sim_process_end(&n->process);
    n->has_power = !lost_power;
    for (struct rw_link *link; !lost_power && (link = rw_list_pop(&n->held));)
        rw_qsim_refuse(RW_CONTAINER(link, struct rw_qsim_message, link));
    if (lost_power)
        d->last =
            rw_qsim_batch_at(d->last, rw_sim_between(d->durable->mark.end, d->last->mark.end));
    d->durable = d->last;
    if (rw_qsim_plan.down_us)
        rw_sim_event_in(&n->start, rw_sim_chance(50) ? rw_sim_spread(50, rw_qsim_plan.down_us)
                                                     : rw_sim_between(0, rw_qsim_plan.down_us));
}

static void die_in_step(struct rw_sim_process *p)
{
    rw_qsim_node_kill(&nodes[p->host], true);
}

static void add_nodes(struct rw_raft_voters *v, int n, bool with_directories)
{
    for (v->n = 0; v->n < (size_t)n; v->n++) {
        v->items[v->n] = rw_qsim_voter_of(&nodes[v->n + 1]);
        if (!with_directories)
            v->items[v->n].key.directory = (struct rw_uuid){0};
    }
}

static void read_log(const struct rw_qsim_disk *d, struct rw_raft_outline *o)
{
    rw_raft_outline_reset(o, d->snapshot->mark, d->snapshot->voters);
    for (const struct rw_qsim_batch *read = d->snapshot; read != d->last;) {
        const struct rw_qsim_batch *next = d->last;
        while (next->before != read)
            next = next->before;
        RW_ASSERT(rw_raft_outline_append(o, next->mark, rw_qsim_entry_of(next).voters) == RW_OK);
        read = next;
    }
}

static void make_machine(void *arg)
{
    static struct rw_raft_settings settings;
    static struct rw_raft_voters voters;
    struct rw_qsim_node *n = arg;
    struct rw_raft_outline log;
    const struct rw_qsim_plan *p = &rw_qsim_plan;
    settings.self = rw_qsim_voter_of(n);
    settings.fetch_timeout_us = p->timeout_us;
    settings.election_timeout_us = p->election_us;
    settings.founding_wait_us = p->founding_wait_us;
    settings.restart_wait_us = p->restart_wait_us;
    settings.seed = rw_sim_random();
    add_nodes(&settings.seeds, p->n_nodes, false);
    add_nodes(&voters, p->is_formatted || n->id > p->n_voters ? 0 : p->n_voters, false);
    RW_ASSERT(rw_raft_outline_init(&log, &voters) == RW_OK);
    read_log(&n->disk, &log);
    rw_raft_init(&n->raft, &settings, n->disk.state.ballot, &log);
    rw_raft_recall(&n->raft, n->disk.state.is_new, n->disk.state.committed);
    if (rw_raft_must_store_at_start(&n->raft, n->disk.state.is_new))
        n->disk.state = rw_raft_to_store(&n->raft);
}

static void start_node(struct rw_sim_event *e)
{
    struct rw_qsim_node *n = RW_CONTAINER(e, struct rw_qsim_node, start);
    rw_sim_tell("node %d starts with a log up to %" PRId64, n->id, n->disk.last->mark.end);
    n->incarnation++;
    n->has_power = true;
    n->is_changing = false;
    n->tick = (struct rw_sim_event){.run = tick, .process = &n->process};
    n->flush = (struct rw_sim_event){.run = flushed, .process = &n->process};
    rw_list_init(&n->calls);
    rw_list_init(&n->held);
    rw_sim_process_begin(&n->process);
    rw_sim_process_call(&n->process, make_machine, n);
    tell_from_outside(n, (struct rw_raft_event){.kind = RW_RAFT_TICK});
}

static void set_log(struct rw_qsim_disk *d, const struct rw_qsim_batch *snapshot)
{
    d->snapshot = d->durable = d->last = snapshot;
    d->state.is_new = snapshot == &rw_qsim_empty_log;
    d->state.committed = 0;
    d->state.ballot = (struct rw_raft_ballot){snapshot->mark.epoch, {.id = RW_RAFT_NOBODY}};
}

void rw_qsim_node_replace_disk(struct rw_qsim_node *n)
{
    rw_sim_tell("node %d gets an empty disk", n->id);
    rw_qsim_disk_is_lost(&n->disk);
    n->disk.key.directory.b[1]++;
    set_log(&n->disk, &rw_qsim_empty_log);
}

void rw_qsim_node_lose_log(struct rw_qsim_node *n)
{
    rw_sim_tell("node %d loses its log and its ballot", n->id);
    rw_qsim_disk_is_lost(&n->disk);
    set_log(&n->disk, &rw_qsim_empty_log);
}

void rw_qsim_node_lose_tail(struct rw_qsim_node *n)
{
    struct rw_qsim_disk *d = &n->disk;
    if (d->state.committed <= d->snapshot->mark.end)
        return;
    rw_qsim_disk_is_lost(d);
    const int64_t end = rw_sim_between(d->snapshot->mark.end, d->state.committed - 1);
    while (d->last->mark.end > end)
        d->durable = d->last = d->last->before;
    rw_sim_tell("node %d loses its log from %" PRId64 " on", n->id, d->last->mark.end);
}

void rw_qsim_nodes_begin(void)
{
    static struct rw_raft_voters voters;
    const struct rw_qsim_plan *p = &rw_qsim_plan;
    for (int id = 1; id <= p->n_nodes; id++) {
        struct rw_qsim_node *n = &nodes[id];
        memset(n, 0, offsetof(struct rw_qsim_node, raft));
        n->id = n->process.host = id;
        n->port = (uint16_t)id;
        n->disk.key = (struct rw_raft_key){id, {{(uint8_t)id}}};
        n->sync_us = rw_sim_spread(100, p->timeout_us / 8);
        n->process.died = die_in_step;
        n->start.run = start_node;
        snprintf(n->process.name, sizeof(n->process.name), "node-%d", id);
        rw_sim_event_in(&n->start, rw_sim_spread(10, p->timeout_us));
    }
    add_nodes(&voters, p->n_voters, true);
    const struct rw_qsim_batch *first =
        p->is_formatted ? rw_qsim_batch_new(&rw_qsim_empty_log, 1, &voters) : &rw_qsim_empty_log;
    for (int id = 1; id <= p->n_nodes; id++)
        set_log(&nodes[id].disk, id <= p->n_voters ? first : &rw_qsim_empty_log);
    rw_qsim_checks_begin(first);
}

void rw_qsim_nodes_end(void)
{
    for (int id = 1; id <= rw_qsim_plan.n_nodes; id++)
        if (nodes[id].process.is_alive)
            rw_sim_process_end(&nodes[id].process);
}
