/* A fault that lasts has an event that heals it. A node that is down comes back by itself. */
#include "sim/cluster/faults.h"

#include "base/assert.h"
#include "sim/checks/history.h"
#include "sim/clients/client.h"
#include "sim/cluster/ambush.h"
#include "sim/cluster/outage.h"

struct cure {
    struct rw_sim_event event;
    struct rw_link link;
    int from, to; /* hosts */
};

static struct {
    struct rw_sim_event next;
    uint64_t kinds; /* a bit for each row of faults[] */
    struct rw_link cures;
    int node; /* whom the next fault is for */
    struct rw_sim_client *client;
    struct rw_sim_node *wrong_clock; /* NULL: none so far */
    int64_t aims_from_us;  /* no fault is aimed at a request that is held back before that */
    int64_t deleted_below; /* as last seen */
    bool is_on;
} storm;

int64_t rw_sim_some_while_us(void)
{
    int64_t session_us = rw_sim_plan.session_ms * RW_SIM_MS;
    return rw_sim_chance(30) ? rw_sim_spread(RW_SIM_MS, session_us)
                             : rw_sim_between(session_us / 2, 4 * session_us);
}

static struct cure *heal_later(void (*heal)(struct rw_sim_event *e), int from, int to)
{
    struct cure *c = rw_sim_new(sizeof(*c));
    *c = (struct cure){.event.run = heal, .from = from, .to = to};
    rw_list_push(&storm.cures, &c->link);
    rw_sim_event_in(&c->event, rw_sim_some_while_us());
    return c;
}

static struct cure *cure_of(struct rw_sim_event *e)
{
    return RW_CONTAINER(e, struct cure, event);
}

/* ---- processes ---- */

static void kill_node(struct rw_sim_node *n)
{
    rw_sim_node_kill(n, false);
}

static void cut_power(struct rw_sim_node *n)
{
    rw_sim_node_kill(n, true);
}

static void cut_all_power(struct rw_sim_node *n)
{
    (void)n;
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        cut_power(rw_sim_node(id));
}

static void end_all_nodes(struct rw_sim_node *n)
{
    rw_sim_outage(n->id);
}

/* Also in a start, if the node is down now. */
static void die_in_disk_operation(struct rw_sim_node *n)
{
    n->dies_by_power = rw_sim_chance(70);
    rw_sim_disk_arm(n->volume.disk,
                    &(struct rw_sim_faults){.cut_at = (uint64_t)rw_sim_spread(1, 200)});
}

static void pause_process(struct rw_sim_process *p)
{
    p->paused_until_us = rw_sim_now_us() + rw_sim_some_while_us();
    rw_sim_tell("%s is paused until %.3f", p->name, (double)p->paused_until_us / 1e6);
}

static void pause_node(struct rw_sim_node *n)
{
    pause_process(&n->process);
}

static void set_wall_clock(struct rw_sim_node *n)
{
    int64_t ms = rw_sim_between(-5000, 5000);
    rw_sim_tell("the clock of node %d jumps by %lld ms", n->id, (long long)ms);
    n->process.clock.wall_ms += ms;
}

/* One clock of a seed is ahead by more than anything is kept, until it is struck again. Two others
 * must be able to contradict it. */
static void set_wall_clock_far_ahead(struct rw_sim_node *n)
{
    const int64_t day_ms = INT64_C(24) * 3600 * 1000;
    if (rw_sim_plan.n_brokers < 3)
        return;
    n = storm.wrong_clock = storm.wrong_clock ? storm.wrong_clock : n;
    const int64_t ms =
        n->clock_ahead_ms ? -n->clock_ahead_ms : rw_sim_spread(8 * day_ms, 999 * day_ms);
    rw_sim_tell("the clock of node %d jumps by %lld days", n->id, (long long)(ms / day_ms));
    n->clock_ahead_ms += ms;
    n->process.clock.wall_ms += ms;
}

static void kill_client(struct rw_sim_node *n)
{
    (void)n;
    rw_sim_client_kill(storm.client);
}

static void pause_client(struct rw_sim_node *n)
{
    (void)n;
    pause_process(&storm.client->process);
}

/* ---- the network ---- */

static void heal_cut(struct rw_sim_event *e)
{
    rw_sim_tell("the way from %d to %d is open", cure_of(e)->from, cure_of(e)->to);
    rw_sim_weather()->is_cut[cure_of(e)->from][cure_of(e)->to] = false;
}

static struct cure *cut_way(int from, int to)
{
    rw_sim_tell("the way from %d to %d is cut", from, to);
    rw_sim_weather()->is_cut[from][to] = true;
    return heal_later(heal_cut, from, to);
}

static int other_node(const struct rw_sim_node *n)
{
    return rw_sim_plan.n_nodes == 1
               ? storm.client->process.host
               : 1 + (n->id + rw_sim_below(rw_sim_plan.n_nodes - 1)) % rw_sim_plan.n_nodes;
}

static void cut_one_way(struct rw_sim_node *n)
{
    cut_way(n->id, other_node(n));
}

static void cut_client(struct rw_sim_node *n)
{
    int client = storm.client->process.host;
    if (rw_sim_chance(50))
        cut_way(n->id, client);
    else
        cut_way(client, n->id);
}

static void cut_from_controller(struct rw_sim_node *n)
{
    if (rw_sim_chance(50))
        cut_way(n->id, rw_sim_any_controller());
    else
        cut_way(rw_sim_any_controller(), n->id);
}

/* Clients still reach it. */
static void isolate_node(struct rw_sim_node *n)
{
    int64_t for_us = rw_sim_some_while_us();
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++) {
        if (id == n->id)
            continue;
        rw_sim_event_in(&cut_way(n->id, id)->event, for_us);
        rw_sim_event_in(&cut_way(id, n->id)->event, for_us);
    }
}

/* ---- disks ---- */

static void heal_slow_disk(struct rw_sim_event *e)
{
    rw_sim_node(cure_of(e)->from)->volume.sync_us = RW_SIM_MS;
}

static void slow_disk_down(struct rw_sim_node *n)
{
    rw_sim_tell("the disk of node %d is slow", n->id);
    n->volume.sync_us = rw_sim_spread(100 * RW_SIM_MS, 2 * RW_SIM_SECOND);
    heal_later(heal_slow_disk, n->id, 0);
}

void rw_sim_make_room(struct rw_sim_node *n)
{
    if (n->stays_full || !n->is_starved)
        return;
    rw_sim_tell("the disk of node %d has room", n->id);
    rw_sim_disk_set_capacity(n->volume.disk, 0);
    n->is_starved = false;
}

void rw_sim_fill_disk(struct rw_sim_node *n)
{
    struct rw_sim_disk_stats stats;
    rw_sim_disk_stats(n->volume.disk, &stats);
    rw_sim_tell("the disk of node %d is full", n->id);
    rw_sim_disk_set_capacity(n->volume.disk, stats.used + (uint64_t)rw_sim_spread(1, 16384));
    n->is_starved = n->was_starved = n->was_ever_starved = true;
}

static void heal_full_disk(struct rw_sim_event *e)
{
    rw_sim_make_room(rw_sim_node(cure_of(e)->from));
}

static void fill_disk(struct rw_sim_node *n)
{
    rw_sim_fill_disk(n);
    heal_later(heal_full_disk, n->id, 0);
}

/* ---- the storm ---- */

static void (*const faults[])(struct rw_sim_node *n) = {kill_node,
                                                        cut_power,
                                                        cut_power,
                                                        cut_all_power,
                                                        end_all_nodes,
                                                        die_in_disk_operation,
                                                        die_in_disk_operation,
                                                        rw_sim_node_stop,
                                                        pause_node,
                                                        set_wall_clock,
                                                        set_wall_clock_far_ahead,
                                                        kill_client,
                                                        kill_client,
                                                        pause_client,
                                                        cut_one_way,
                                                        cut_one_way,
                                                        cut_client,
                                                        cut_from_controller,
                                                        isolate_node,
                                                        slow_disk_down,
                                                        fill_disk};

static void choose_victims(struct rw_sim_event *e);

/* NULL: the seed is not about deletions. */
static const struct rw_sim_history *history_of_deletions(void)
{
    return rw_sim_has(RW_SIM_DELETIONS) ? rw_sim_history_find(RW_SIM_TRIMMED, 0) : NULL;
}

/* It goes on taking records, and misses the next deletion. */
static void isolate_leader_of_deletions(void)
{
    const struct rw_sim_history *h = history_of_deletions();
    if (h && h->state.leader > 0 && h->state.isr == h->state.replicas && rw_sim_chance(30))
        isolate_node(rw_sim_node(h->state.leader));
}

static void strike(struct rw_sim_event *e)
{
    int kind;
    do
        kind = rw_sim_below(RW_COUNT(faults));
    while (!(storm.kinds >> kind & 1));
    faults[kind](rw_sim_node(storm.node));
    isolate_leader_of_deletions();
    /* Many mistakes need a second fault while the first is being dealt with. */
    e->run = choose_victims;
    rw_sim_event_in(e, rw_sim_chance(35) ? rw_sim_spread(100, 100 * RW_SIM_MS)
                                         : rw_sim_between(0, rw_sim_plan.fault_every_us));
}

static void strike_during_call(struct rw_sim_client *c, int node)
{
    storm.client = c;
    if (rw_sim_chance(60))
        storm.node = node;
    rw_sim_event_in(&storm.next, rw_sim_spread(20, 20 * RW_SIM_MS));
}

/* Most of the time nothing goes on, so most faults wait for a request. */
static void choose_victims(struct rw_sim_event *e)
{
    storm.node = 1 + rw_sim_below(rw_sim_plan.n_nodes);
    storm.client = rw_sim_any_client();
    e->run = strike;
    if (rw_sim_chance(60))
        rw_sim_clients_watch(strike_during_call);
    else
        strike(e);
}

/* The node that started last is the one that a request is most likely about. */
static void strike_during_ambush(int from, int to, int64_t for_us)
{
    if (rw_sim_now_us() < storm.aims_from_us || rw_sim_chance(40))
        return;
    storm.aims_from_us = rw_sim_now_us() + rw_sim_plan.fault_every_us;
    storm.node = rw_sim_chance(50) ? rw_sim_youngest_node() : rw_sim_chance(50) ? from : to;
    storm.client = rw_sim_any_client();
    storm.next.run = strike;
    rw_sim_clients_watch(NULL);
    rw_sim_event_in(&storm.next, rw_sim_spread(10, for_us));
}

/* The replica that has missed the deletion then takes part in the comparison of the logs. */
void rw_sim_storm_watch_deletions(void)
{
    const struct rw_sim_history *h = storm.is_on ? history_of_deletions() : NULL;
    if (!h || h->deleted_below == storm.deleted_below)
        return;
    storm.deleted_below = h->deleted_below;
    for (int id = 1; id <= rw_sim_plan.n_brokers; id++)
        if ((h->state.replicas & ~h->state.isr) >> id & 1 && h->replicas[id].durable >= h->end)
            rw_sim_outage(id);
}

static int some_ppm(int64_t max)
{
    return rw_sim_chance(40) ? (int)rw_sim_spread(max / 16, max) : 0;
}

static void move_nodes_apart(struct rw_sim_weather *w)
{
    w->n_far = rw_sim_plan.n_nodes;
    w->distance_us = rw_sim_between(2 * RW_SIM_MS, 25 * RW_SIM_MS);
    w->byte_ns = rw_sim_spread(10, 5000);
    w->lookup_us = rw_sim_chance(50) ? 3 * RW_SIM_SECOND : 0;
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        rw_sim_node(id)->volume.sync_us = rw_sim_between(5 * RW_SIM_MS, 40 * RW_SIM_MS);
}

void rw_sim_storm_begin(void)
{
    struct rw_sim_weather *w = rw_sim_weather();
    w->latency_us = rw_sim_spread(100, 10 * RW_SIM_MS);
    w->window = rw_sim_chance(10) ? 300 : 1 << 16;
    w->late_ppm = some_ppm(20000);
    w->reset_ppm = some_ppm(20000);
    w->lost_ppm = some_ppm(3000);
    if (rw_sim_has(RW_SIM_FAR))
        move_nodes_apart(w);
    storm.kinds = rw_sim_random() | UINT64_C(1) << rw_sim_below(RW_COUNT(faults));
    storm.next = (struct rw_sim_event){.run = choose_victims};
    storm.aims_from_us = storm.deleted_below = 0;
    storm.is_on = true;
    storm.wrong_clock = NULL;
    rw_list_init(&storm.cures);
    rw_sim_outages_begin();
    rw_sim_ambush_begin(strike_during_ambush);
    rw_sim_event_in(&storm.next, rw_sim_spread(RW_SIM_MS, RW_SIM_SECOND));
}

void rw_sim_storm_end(void)
{
    rw_sim_tell("the storm is over");
    storm.is_on = false;
    struct rw_sim_weather *w = rw_sim_weather();
    w->late_ppm = w->reset_ppm = w->lost_ppm = 0;
    w->lookup_us = 0;
    rw_sim_ambush_end();
    rw_sim_clients_watch(NULL);
    rw_sim_event_cancel(&storm.next);
    RW_LIST_EACH (link, &storm.cures) {
        struct rw_sim_event *cure = &RW_CONTAINER(link, struct cure, link)->event;
        if (cure->timer.armed)
            rw_sim_event_within(cure, rw_sim_spread(1, 300 * RW_SIM_MS));
    }
    for (int id = 1; id <= rw_sim_plan.n_nodes; id++)
        rw_sim_disk_arm(rw_sim_node(id)->volume.disk, &(struct rw_sim_faults){0});
}
