/* See layout.h. Every hand-over lowers a sum of squared loads, so evening out ends. */
#include "meta/layout_private.h"

#include <stdlib.h>
#include "base/hash.h"

/* ---- hosts ---- */

static int by_id(const void *a, const void *b)
{
    const int32_t x = ((const struct rw_host *)a)->id, y = ((const struct rw_host *)b)->id;
    return (x > y) - (x < y);
}

void rw_layout_init(struct rw_layout *l, struct rw_host *hosts, int32_t n_hosts)
{
    qsort(hosts, (size_t)n_hosts, sizeof(*hosts), by_id);
    for (int32_t i = 0; i < n_hosts; i++) {
        int32_t k = 0;
        while (k < i &&
               !(hosts[i].rack && hosts[k].rack && strcmp(hosts[i].rack, hosts[k].rack) == 0))
            k++;
        hosts[i].rack_number = k;
    }
    *l = (struct rw_layout){.hosts = hosts, .n_hosts = n_hosts};
}

int rw_layout_add_absent(struct rw_layout *l, const int32_t *ids, int32_t n, struct rw_arena *arena)
{
    for (int32_t i = 0; i < n; i++) {
        if (rw_layout_host(l, ids[i]))
            continue;
        struct rw_host *hosts = rw_arena_array(arena, (size_t)l->n_hosts + 1, sizeof(*hosts));
        if (!hosts)
            return RW_E_NOMEM;
        memcpy(hosts, l->hosts, (size_t)l->n_hosts * sizeof(*hosts));
        hosts[l->n_hosts] = (struct rw_host){ids[i], .state = RW_HOST_AWAY};
        rw_layout_init(l, hosts, l->n_hosts + 1);
    }
    return RW_OK;
}

struct rw_host *rw_layout_host(const struct rw_layout *l, int32_t id)
{
    int32_t low = 0, high = l->n_hosts;
    while (low < high) {
        const int32_t middle = low + (high - low) / 2;
        if (l->hosts[middle].id == id)
            return &l->hosts[middle];
        if (l->hosts[middle].id < id)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

int32_t rw_layout_staying(const struct rw_layout *l)
{
    int32_t n = 0;
    for (int32_t i = 0; i < l->n_hosts; i++)
        n += l->hosts[i].state != RW_HOST_LEAVES;
    return n;
}

/* ---- loads ---- */

static void add_load(struct rw_layout *l, const int32_t *ids, int32_t n, int32_t to_topic,
                     int32_t to_cluster)
{
    for (int32_t i = 0; i < n; i++) {
        struct rw_host *h = rw_layout_host(l, ids[i]);
        for (int load = 0; h && load < (i == 0 ? RW_LOADS : RW_LOAD_LEADERS); load++) {
            h->in_topic[load] += to_topic;
            h->in_cluster[load] += to_cluster;
        }
    }
}

void rw_layout_count(struct rw_layout *l, const int32_t *ids, int32_t n)
{
    add_load(l, ids, n, 0, 1);
}

/* A partition is changed between these two, while it counts for nobody. */
static void lift(struct rw_layout *l, const struct rw_placed *p)
{
    add_load(l, p->ids, p->n, -1, -1);
    rw_layout_add_bytes(l, p, -1);
}

static void put_down(struct rw_layout *l, const struct rw_placed *p)
{
    add_load(l, p->ids, p->n, 1, 1);
    rw_layout_add_bytes(l, p, 1);
}

void rw_layout_turn_to(struct rw_layout *l, const struct rw_placed_topic *t)
{
    for (int32_t i = 0; i < l->n_hosts; i++)
        l->hosts[i].in_topic[RW_LOAD_REPLICAS] = l->hosts[i].in_topic[RW_LOAD_LEADERS] = 0;
    for (int32_t i = 0; i < t->n; i++)
        add_load(l, t->partitions[i].ids, t->partitions[i].n, 1, 0);
}

static int compare_loads(const struct rw_host *a, const struct rw_host *b, enum rw_load load)
{
    const int32_t in_topic = a->in_topic[load] - b->in_topic[load];
    return in_topic ? in_topic : a->in_cluster[load] - b->in_cluster[load];
}

/* ---- one partition ---- */

static uint64_t key_of(const struct rw_placed_topic *t, int32_t i)
{
    return rw_hash_seeded((uint64_t)t->first + (uint64_t)i, t->name, strlen(t->name));
}

static uint64_t score(uint64_t key, const struct rw_host *h)
{
    return rw_hash_int(key, h->id);
}

int32_t rw_layout_slot_of(const struct rw_placed *p, int32_t id)
{
    for (int32_t i = 0; i < p->n; i++)
        if (p->ids[i] == id)
            return i;
    return -1;
}

/* Its replicas in the rack of h, but for the one in slot `without`. */
static int32_t rack_mates(const struct rw_layout *l, const struct rw_placed *p,
                          const struct rw_host *h, int32_t without)
{
    int32_t n = 0;
    for (int32_t i = 0; h->rack && i < p->n; i++)
        n += i != without && rw_layout_host(l, p->ids[i])->rack_number == h->rack_number;
    return n;
}

/* A host as the place of one replica. */
struct option {
    const struct rw_host *host; /* NULL: none */
    int32_t rack_mates;
    enum rw_fit fit;
};

/* A full disk is worse than a host that rests, and better than one that is away. */
static int rank_of(struct option o)
{
    return (int)o.host->state + (o.host->state >= RW_HOST_AWAY ? 2 : 0) +
           (o.fit == RW_FIT_NO_ROOM ? 2 : 0);
}

static bool is_better(const struct rw_layout *l, const struct rw_placed *p, struct option a,
                      struct option b, uint64_t key)
{
    int order = rank_of(a) - rank_of(b);
    if (order == 0)
        order = a.rack_mates - b.rack_mates;
    if (order == 0)
        order = (int)a.fit - (int)b.fit;
    if (order == 0 && p->bytes >= RW_LAYOUT_TRIFLE &&
        a.host->in_topic[RW_LOAD_REPLICAS] == b.host->in_topic[RW_LOAD_REPLICAS])
        order = rw_layout_outweighs(l, a.host, b.host) - rw_layout_outweighs(l, b.host, a.host);
    if (order == 0 && p->n == 0)
        order = compare_loads(a.host, b.host, RW_LOAD_LEADERS);
    if (order == 0)
        order = compare_loads(a.host, b.host, RW_LOAD_REPLICAS);
    return order ? order < 0 : score(key, a.host) > score(key, b.host);
}

/* Among the hosts that have no replica of it, in place of slot `without`. */
static struct option best_option(const struct rw_layout *l, const struct rw_placed *p, uint64_t key,
                                 int32_t without)
{
    struct option best = {0};
    for (const struct rw_host *h = l->hosts; h < l->hosts + l->n_hosts; h++) {
        if (h->state == RW_HOST_LEAVES || rw_layout_slot_of(p, h->id) >= 0)
            continue;
        const struct option o = {h, rack_mates(l, p, h, without), rw_layout_fit(l, h, p)};
        if (!best.host || is_better(l, p, o, best, key))
            best = o;
    }
    return best;
}

static bool can_take(struct option o)
{
    return o.host && o.host->state == RW_HOST_SERVES && o.fit != RW_FIT_NO_ROOM;
}

bool rw_layout_may_take(const struct rw_layout *l, const struct rw_placed *p, int32_t slot,
                        const struct rw_host *to)
{
    return !p->stays && rw_layout_slot_of(p, to->id) < 0 &&
           rack_mates(l, p, to, slot) <= rack_mates(l, p, rw_layout_host(l, p->ids[slot]), slot);
}

const struct rw_host *rw_layout_roomy_taker(const struct rw_layout *l,
                                            const struct rw_placed_topic *t, int32_t index,
                                            int32_t slot)
{
    const struct rw_placed *p = &t->partitions[index];
    const struct option o = best_option(l, p, key_of(t, index), slot);
    return can_take(o) && o.fit == RW_FIT_ROOMY && rw_layout_may_take(l, p, slot, o.host) ? o.host
                                                                                          : NULL;
}

/* Of a partition that is lifted. */
static struct option option_in(const struct rw_layout *l, const struct rw_placed *p, int32_t slot)
{
    const struct rw_host *h = rw_layout_host(l, p->ids[slot]);
    return (struct option){h, rack_mates(l, p, h, slot), rw_layout_fit(l, h, p)};
}

/* Of a partition with several replicas. The first counts only if its host is away. */
static int32_t worst_slot(const struct rw_layout *l, const struct rw_placed *p, uint64_t key)
{
    int32_t worst = option_in(l, p, 0).host->state == RW_HOST_SERVES;
    for (int32_t i = worst + 1; i < p->n; i++)
        if (is_better(l, p, option_in(l, p, worst), option_in(l, p, i), key))
            worst = i;
    return worst;
}

static void remove_slot(struct rw_placed *p, int32_t slot)
{
    memmove(&p->ids[slot], &p->ids[slot + 1], (size_t)(--p->n - slot) * sizeof(*p->ids));
}

/* ---- filling ---- */

static void clear_out(struct rw_layout *l, struct rw_placed *p, uint64_t key)
{
    for (int32_t i = p->n - 1; i >= 0; i--) {
        const struct rw_host *h = rw_layout_host(l, p->ids[i]);
        if (!h || h->state == RW_HOST_LEAVES)
            remove_slot(p, i);
    }
    while (p->n > p->wanted && p->n > 1)
        remove_slot(p, worst_slot(l, p, key));
}

void rw_layout_fill(struct rw_layout *l, struct rw_placed_topic *t)
{
    rw_layout_turn_to(l, t);
    for (int32_t i = 0; i < t->n; i++) {
        struct rw_placed *p = &t->partitions[i];
        const uint64_t key = key_of(t, i);
        lift(l, p);
        clear_out(l, p, key);
        for (struct option o; p->n < p->wanted && (o = best_option(l, p, key, -1)).host;)
            p->ids[p->n++] = o.host->id;
        put_down(l, p);
    }
}

int32_t rw_layout_replace(struct rw_layout *l, struct rw_placed_topic *t)
{
    int32_t stranded = 0;
    rw_layout_turn_to(l, t);
    for (int32_t i = 0; i < t->n; i++) {
        struct rw_placed *p = &t->partitions[i];
        for (int32_t slot = 0; slot < p->n && !p->stays; slot++) {
            if (rw_layout_host(l, p->ids[slot])->state != RW_HOST_LEAVES)
                continue;
            const struct option o = best_option(l, p, key_of(t, i), slot);
            if (can_take(o))
                rw_layout_hand_over(l, p, slot, o.host->id);
            else
                stranded++;
        }
    }
    return stranded;
}

/* ---- evening out ---- */

struct bid {
    uint64_t score;
    int32_t index;
};

/* Who may get a topic's odd replica from whom. With the narrow rules first, few are handed on
 * between brokers that would have ended even anyway. */
enum odd_ones { STAY, CROSS_THE_MEAN, GO_TO_ANY_WITH_LESS };

struct evening {
    struct rw_layout *layout;
    enum rw_load load;
    int32_t first_slot;               /* replicas before it stay */
    const struct rw_host *only_taker; /* NULL: any */
    struct bid *bids;                 /* room for one of each partition of a topic */
    enum odd_ones odd_ones;
    int32_t cluster_mean;
    struct rw_placed_topic *topic;
    int32_t spared; /* who has no more of the topic than this gives nothing away */
};

static bool gives(const struct evening *e, const struct rw_host *from, const struct rw_host *to)
{
    const int32_t gap = from->in_topic[e->load] - to->in_topic[e->load];
    const int32_t more = from->in_cluster[e->load], less = to->in_cluster[e->load];
    if (from->state != RW_HOST_SERVES || from->in_topic[e->load] <= e->spared)
        return false;
    if (gap != 1 || e->odd_ones == STAY)
        return gap > 1;
    return more - less > 1 && (e->odd_ones == GO_TO_ANY_WITH_LESS ||
                               (more > e->cluster_mean && less <= e->cluster_mean));
}

/* The slot that `to` should take over in this partition; -1: none. */
static int32_t slot_for(const struct evening *e, const struct rw_placed *p,
                        const struct rw_host *to)
{
    const struct rw_layout *l = e->layout;
    const bool has_replica = rw_layout_slot_of(p, to->id) >= 0;
    if (e->load == RW_LOAD_LEADERS)
        return has_replica && !p->stays && gives(e, rw_layout_host(l, p->ids[0]), to) ? 0 : -1;
    if (has_replica || rw_layout_fit(l, to, p) != RW_FIT_ROOMY)
        return -1;
    const struct rw_host *fullest = NULL;
    for (int32_t i = e->first_slot; i < p->n; i++) {
        const struct rw_host *from = rw_layout_host(l, p->ids[i]);
        if (gives(e, from, to) && rw_layout_may_take(l, p, i, to) &&
            (!fullest || compare_loads(from, fullest, e->load) > 0))
            fullest = from;
    }
    return fullest ? rw_layout_slot_of(p, fullest->id) : -1;
}

void rw_layout_hand_over(struct rw_layout *l, struct rw_placed *p, int32_t slot, int32_t to)
{
    const int32_t own = rw_layout_slot_of(p, to);
    lift(l, p);
    if (own >= 0)
        p->ids[own] = p->ids[slot];
    p->ids[slot] = to;
    put_down(l, p);
}

static int by_falling_score(const void *a, const void *b)
{
    const struct bid *x = a, *y = b;
    return x->score != y->score ? (x->score < y->score) - (x->score > y->score)
                                : x->index - y->index;
}

/* The host takes from those that have too much, beginning with the partitions that hash highest for
 * it. False: it took nothing. */
static bool take_share(struct evening *e, const struct rw_host *to)
{
    const struct rw_layout *l = e->layout;
    struct rw_placed *partitions = e->topic->partitions;
    bool is_short = false;
    size_t n = 0;
    if (to->state != RW_HOST_SERVES || rw_disk_is_full(to->disk) ||
        (e->only_taker && e->only_taker != to))
        return false;
    for (int32_t i = 0; !is_short && i < l->n_hosts; i++)
        is_short = gives(e, &l->hosts[i], to);
    for (int32_t i = 0; is_short && i < e->topic->n; i++)
        if (slot_for(e, &partitions[i], to) >= 0)
            e->bids[n++] = (struct bid){score(key_of(e->topic, i), to), i};
    qsort(e->bids, n, sizeof(*e->bids), by_falling_score);
    for (size_t i = 0; i < n; i++) {
        struct rw_placed *p = &partitions[e->bids[i].index];
        const int32_t slot = slot_for(e, p, to);
        if (slot >= 0)
            rw_layout_hand_over(e->layout, p, slot, to->id);
    }
    return n > 0;
}

/* Among the hosts that serve, rounded down. */
static int32_t mean_of(const struct evening *e, bool in_topic)
{
    const struct rw_layout *l = e->layout;
    int64_t total = 0, n = 0;
    for (const struct rw_host *h = l->hosts; h < l->hosts + l->n_hosts; h++) {
        if (h->state != RW_HOST_SERVES)
            continue;
        total += (in_topic ? h->in_topic : h->in_cluster)[e->load];
        n++;
    }
    return n ? (int32_t)(total / n) : 0;
}

/* Those above the mean give first, or one would give too much and be given others' in return. */
static bool even_topic(struct evening *e, struct rw_placed_topic *t)
{
    bool moved = false;
    e->topic = t;
    rw_layout_turn_to(e->layout, t);
    const int32_t mean = mean_of(e, true), steps[] = {mean + 1, mean, 0};
    for (int step = 0; step < 3; step++) {
        e->spared = steps[step];
        for (int32_t i = 0; i < e->layout->n_hosts; i++)
            moved |= take_share(e, &e->layout->hosts[i]);
    }
    return moved;
}

static int even_out(struct evening e, struct rw_placed_topic *topics, int32_t n_topics,
                    struct rw_arena *arena)
{
    int32_t most = 1;
    for (int32_t i = 0; i < n_topics; i++)
        most = topics[i].n > most ? topics[i].n : most;
    e.bids = rw_arena_array(arena, (size_t)most, sizeof(*e.bids));
    if (!e.bids)
        return RW_E_NOMEM;
    e.cluster_mean = mean_of(&e, false);
    for (e.odd_ones = STAY; e.odd_ones <= GO_TO_ANY_WITH_LESS;) {
        bool moved = false;
        for (int32_t i = 0; i < n_topics; i++)
            moved |= even_topic(&e, &topics[i]);
        e.odd_ones += !moved;
    }
    return RW_OK;
}

static void spread_over_racks(struct rw_layout *l, struct rw_placed_topic *t)
{
    rw_layout_turn_to(l, t);
    for (int32_t i = 0; i < t->n; i++) {
        struct rw_placed *p = &t->partitions[i];
        for (int32_t slot = p->n - 1; slot > 0 && !p->stays; slot--) {
            const int32_t mates = rack_mates(l, p, rw_layout_host(l, p->ids[slot]), slot);
            const struct option o =
                mates ? best_option(l, p, key_of(t, i), slot) : (struct option){0};
            if (can_take(o) && o.rack_mates < mates)
                rw_layout_hand_over(l, p, slot, o.host->id);
        }
    }
}

/* An exchange for the sake of bytes can make room for what the rules before it want. */
int rw_layout_even(struct rw_layout *l, struct rw_placed_topic *topics, int32_t n_topics,
                   struct rw_arena *arena)
{
    enum { ROUNDS_MAX = 4 };
    int rc, round = 0;
    for (int32_t i = 0; i < n_topics; i++)
        spread_over_racks(l, &topics[i]);
    do {
        rw_layout_relieve(l, topics, n_topics);
        rc = even_out((struct evening){.layout = l, .load = RW_LOAD_REPLICAS}, topics, n_topics,
                      arena);
    } while (rc == RW_OK && round++ < ROUNDS_MAX && rw_layout_even_bytes(l, topics, n_topics));
    return rc ? rc
              : even_out((struct evening){.layout = l, .load = RW_LOAD_LEADERS}, topics, n_topics,
                         arena);
}

int rw_layout_give_leaders(struct rw_layout *l, struct rw_placed_topic *topics, int32_t n_topics,
                           int32_t id, struct rw_arena *arena)
{
    const struct evening e = {
        .layout = l, .load = RW_LOAD_LEADERS, .only_taker = rw_layout_host(l, id)};
    return e.only_taker ? even_out(e, topics, n_topics, arena) : RW_OK;
}

static bool are_all_roomy(const struct rw_layout *l)
{
    const struct rw_placed empty = {0};
    for (int32_t i = 0; i < l->n_hosts; i++)
        if (rw_layout_fit(l, &l->hosts[i], &empty) != RW_FIT_ROOMY)
            return false;
    return true;
}

int rw_layout_create(struct rw_layout *l, struct rw_placed_topic *t, struct rw_arena *arena)
{
    rw_layout_fill(l, t); /* which leaves the leaders even among the roomy hosts */
    const int rc = even_out(
        (struct evening){.layout = l, .load = RW_LOAD_REPLICAS, .first_slot = 1}, t, 1, arena);
    return rc || are_all_roomy(l)
               ? rc
               : even_out((struct evening){.layout = l, .load = RW_LOAD_LEADERS}, t, 1, arena);
}
