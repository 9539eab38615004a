/*
 * The rules of layout.h that are about bytes. With the default thresholds, and the others' disks
 * less than 70 % full on average:
 *
 *   a disk that is used to      is       and
 *   less than 75 %              roomy    takes what evens the cluster out
 *   less than 80 %              tight    takes only what no roomy one can
 *   less than 95 %              crowded  also gives replicas to roomy ones
 *   more                        full     takes nothing
 *
 * In a fuller cluster, tight begins 5 points above the mean, and crowded 10.
 */
#include "meta/layout_private.h"

#include "meta/image.h"

#define ROOMY_FROM    0.20 /* these two count from the 95 % at which the room ends */
#define CROWDED_BELOW 0.15
#define BAND          (ROOMY_FROM - CROWDED_BELOW)
#define UNEVEN        1.25 /* one host's share of its disk over another's */

/* ---- weighing ---- */

static int64_t bytes_to_copy(const struct rw_placed *p, int32_t id)
{
    return rw_meta_has_id(p->holders, p->n_holders, id) ? 0 : p->bytes;
}

void rw_layout_add_bytes(struct rw_layout *l, const struct rw_placed *p, int sign)
{
    for (int32_t i = 0; p->bytes > 0 && i < p->n; i++) {
        struct rw_host *h = rw_layout_host(l, p->ids[i]);
        if (!h)
            continue;
        h->planned += sign * p->bytes;
        h->arriving += sign * bytes_to_copy(p, h->id);
    }
}

/* A copy under way counts as arriving in full, so the room that it has taken is given back. */
void rw_layout_take_size(struct rw_host *h, struct rw_placed *p, int64_t bytes)
{
    if (rw_meta_has_id(p->holders, p->n_holders, h->id))
        p->bytes = bytes > p->bytes ? bytes : p->bytes;
    else if (rw_layout_slot_of(p, h->id) >= 0 && !rw_disk_is_full(h->disk))
        h->disk.room += bytes;
}

static bool is_weighed(const struct rw_host *h)
{
    return h->state == RW_HOST_SERVES && h->disk.size > 0;
}

static double between_0_and(double most, double x)
{
    return x < 0 ? 0 : x > most ? most : x;
}

/* No move changes the mean. */
static void draw_lines(struct rw_layout *l)
{
    double room = 0, size = 0;
    for (const struct rw_host *h = l->hosts; h < l->hosts + l->n_hosts; h++) {
        room += is_weighed(h) && h->disk.room > 0 ? (double)h->disk.room : 0;
        size += is_weighed(h) ? (double)h->disk.size : 0;
    }
    const double mean = size > 0 ? room / size : 0;
    l->roomy_from = between_0_and(ROOMY_FROM, mean - BAND);
    l->crowded_below = between_0_and(CROWDED_BELOW, mean - 2 * BAND);
}

void rw_layout_weigh(struct rw_layout *l, const struct rw_placed_topic *topics, int32_t n_topics)
{
    for (int32_t t = 0; t < n_topics; t++)
        for (int32_t i = 0; i < topics[t].n; i++) {
            const struct rw_placed *p = &topics[t].partitions[i];
            rw_layout_add_bytes(l, p, 1);
            for (int32_t k = 0; k < p->n_holders; k++)
                rw_layout_host(l, p->holders[k])->held += p->bytes;
        }
    draw_lines(l);
}

/* When all that is planned has moved. */
static int64_t room_after(const struct rw_host *h)
{
    return h->disk.room + h->held - h->planned;
}

enum rw_fit rw_layout_fit(const struct rw_layout *l, const struct rw_host *h,
                          const struct rw_placed *p)
{
    if (h->disk.size == 0)
        return RW_FIT_ROOMY;
    if (!rw_host_has_room(h, bytes_to_copy(p, h->id)))
        return RW_FIT_NO_ROOM;
    const double left = (double)(room_after(h) - p->bytes);
    return left > l->roomy_from * (double)h->disk.size ? RW_FIT_ROOMY : RW_FIT_TIGHT;
}

/* ---- crowded disks ---- */

/* What it must give away; 0 or less: it is not crowded. */
static int64_t excess_of(const struct rw_layout *l, const struct rw_host *h)
{
    return is_weighed(h) ? (int64_t)(l->crowded_below * (double)h->disk.size) - room_after(h) + 1
                         : 0;
}

static bool is_any_crowded(const struct rw_layout *l)
{
    for (int32_t i = 0; i < l->n_hosts; i++)
        if (excess_of(l, &l->hosts[i]) > 0)
            return true;
    return false;
}

/* Which replicas a crowded host gives away in one pass. */
struct sizes {
    int64_t least, most;
    bool may_overshoot;
};

static bool is_shed(const struct rw_layout *l, const struct rw_host *h, int64_t bytes,
                    struct sizes which)
{
    const int64_t excess = excess_of(l, h);
    if (excess <= 0 || bytes < which.least || bytes > which.most)
        return false;
    /* An empty replica frees nothing, but on a full disk it cannot take a record. */
    return bytes == 0 ? room_after(h) <= 0 : which.may_overshoot || bytes <= excess;
}

static void shed(struct rw_layout *l, struct rw_placed_topic *topics, int32_t n_topics,
                 struct sizes which)
{
    for (int32_t t = 0; t < n_topics; t++) {
        rw_layout_turn_to(l, &topics[t]);
        for (int32_t i = 0; i < topics[t].n; i++) {
            struct rw_placed *p = &topics[t].partitions[i];
            for (int32_t slot = 0; slot < p->n; slot++) {
                const struct rw_host *to =
                    is_shed(l, rw_layout_host(l, p->ids[slot]), p->bytes, which)
                        ? rw_layout_roomy_taker(l, &topics[t], i, slot)
                        : NULL;
                if (to)
                    rw_layout_hand_over(l, p, slot, to->id);
            }
        }
    }
}

/* Large replicas go first, so that few do; then the smallest that is more than enough. */
void rw_layout_relieve(struct rw_layout *l, struct rw_placed_topic *topics, int32_t n_topics)
{
    const int64_t huge = INT64_C(1) << 44;
    for (int64_t least = huge; least >= RW_LAYOUT_TRIFLE && is_any_crowded(l); least /= 4)
        shed(l, topics, n_topics, (struct sizes){least, INT64_MAX, false});
    for (int64_t most = RW_LAYOUT_TRIFLE; most <= huge && is_any_crowded(l); most *= 4)
        shed(l, topics, n_topics, (struct sizes){1, most, true});
    if (is_any_crowded(l))
        shed(l, topics, n_topics, (struct sizes){0, 0, true});
}

/* ---- even shares ---- */

/* What its replicas could grow to: other files on the disk do not count. */
static double capacity_of(const struct rw_host *h)
{
    return (double)(h->held + (h->disk.room > 0 ? h->disk.room : 0)) + 1;
}

static double share_of(const struct rw_host *h)
{
    return (double)h->planned / capacity_of(h);
}

/* The bytes that would make their shares equal, if a gave them to b. */
static double lead_of(const struct rw_host *a, const struct rw_host *b)
{
    return (share_of(a) - share_of(b)) / (1 / capacity_of(a) + 1 / capacity_of(b));
}

bool rw_layout_outweighs(const struct rw_layout *l, const struct rw_host *a,
                         const struct rw_host *b)
{
    return is_weighed(a) && is_weighed(b) && share_of(a) > UNEVEN * share_of(b) &&
           share_of(a) - share_of(b) > l->tolerance && 2 * lead_of(a, b) >= RW_LAYOUT_TRIFLE;
}

/*
 * The heavy host gives a large replica, and gets a small one back unless it has more replicas
 * anyway. Rule 4 holds afterwards if the two are of one topic, or if each host gives of a topic of
 * which it has more than the other.
 */
struct exchange {
    struct rw_layout *layout;
    const struct rw_host *heavy, *light;
    struct rw_placed *large, *small; /* the best so far; small may be NULL */
    double miss;                     /* by which those miss the heavy host's lead */
};

/* How many more replicas of it the heavy host has. */
static int32_t surplus_in(const struct exchange *x, const struct rw_placed_topic *t)
{
    int32_t n = 0;
    for (int32_t i = 0; i < t->n; i++)
        n += (rw_layout_slot_of(&t->partitions[i], x->heavy->id) >= 0) -
             (rw_layout_slot_of(&t->partitions[i], x->light->id) >= 0);
    return n;
}

static bool can_go(const struct rw_layout *l, const struct rw_placed *p, const struct rw_host *from,
                   const struct rw_host *to, enum rw_fit worst)
{
    const int32_t slot = rw_layout_slot_of(p, from->id);
    return slot >= 0 && rw_layout_may_take(l, p, slot, to) && rw_layout_fit(l, to, p) <= worst;
}

/* `known`, or a smaller one of this topic that the heavy host can take. */
static struct rw_placed *smallest_in(const struct exchange *x, const struct rw_placed_topic *t,
                                     struct rw_placed *known)
{
    for (int32_t i = 0; i < t->n; i++) {
        struct rw_placed *p = &t->partitions[i];
        if ((!known || p->bytes < known->bytes) &&
            can_go(x->layout, p, x->light, x->heavy, RW_FIT_TIGHT))
            known = p;
    }
    return known;
}

/* It must be worth its copies, and must not just turn the two hosts around. */
static void consider(struct exchange *x, struct rw_placed *large, struct rw_placed *small)
{
    const double lead = lead_of(x->heavy, x->light);
    const double gain = (double)(large->bytes - (small ? small->bytes : 0));
    const double miss = gain > lead ? gain - lead : lead - gain;
    if (2 * gain < (double)large->bytes || gain < lead / 1000 || gain > 1.5 * lead ||
        (x->large && miss >= x->miss) ||
        !can_go(x->layout, large, x->heavy, x->light, RW_FIT_ROOMY))
        return;
    x->large = large;
    x->small = small;
    x->miss = miss;
}

static void find_exchange(struct exchange *x, struct rw_placed_topic *topics, int32_t n_topics)
{
    const bool has_more =
        x->heavy->in_cluster[RW_LOAD_REPLICAS] > x->light->in_cluster[RW_LOAD_REPLICAS];
    struct rw_placed *of_any_topic = NULL;
    for (int32_t t = 0; t < n_topics; t++)
        if (surplus_in(x, &topics[t]) < 0)
            of_any_topic = smallest_in(x, &topics[t], of_any_topic);
    for (int32_t t = 0; t < n_topics; t++) {
        const bool has_surplus = surplus_in(x, &topics[t]) > 0, is_gift = has_surplus && has_more;
        struct rw_placed *small =
            is_gift ? NULL : smallest_in(x, &topics[t], has_surplus ? of_any_topic : NULL);
        for (int32_t i = 0; (small || is_gift) && i < topics[t].n; i++)
            consider(x, &topics[t].partitions[i], small);
    }
}

static bool exchange(struct exchange x, struct rw_placed_topic *topics, int32_t n_topics)
{
    find_exchange(&x, topics, n_topics);
    if (x.large)
        rw_layout_hand_over(x.layout, x.large, rw_layout_slot_of(x.large, x.heavy->id),
                            x.light->id);
    if (x.small)
        rw_layout_hand_over(x.layout, x.small, rw_layout_slot_of(x.small, x.light->id),
                            x.heavy->id);
    return x.large;
}

/* Hosts in the order of their shares, falling (sign 1) or rising (-1). NULL is before the first
 * and after the last. */
static const struct rw_host *next_by_share(const struct rw_layout *l, const struct rw_host *last,
                                           int sign)
{
    const struct rw_host *next = NULL;
    for (const struct rw_host *h = l->hosts; h < l->hosts + l->n_hosts; h++) {
        const double behind = last ? sign * (share_of(last) - share_of(h)) : 1;
        if (is_weighed(h) && (behind > 0 || (behind == 0 && h > last)) &&
            (!next || sign * (share_of(h) - share_of(next)) > 0))
            next = h;
    }
    return next;
}

/* Between the two hosts that are farthest apart and can. */
static bool exchange_once(struct rw_layout *l, struct rw_placed_topic *topics, int32_t n_topics,
                          int *searches_left)
{
    struct exchange x = {.layout = l};
    while ((x.heavy = next_by_share(l, x.heavy, 1)))
        for (x.light = NULL; (x.light = next_by_share(l, x.light, -1)) &&
                             rw_layout_outweighs(l, x.heavy, x.light);) {
            if (--*searches_left < 0)
                return false;
            if (exchange(x, topics, n_topics))
                return true;
        }
    return false;
}

/* Each search reads all partitions. What is left to do after so many is left to the next plan. */
bool rw_layout_even_bytes(struct rw_layout *l, struct rw_placed_topic *topics, int32_t n_topics)
{
    int searches_left = 500;
    bool has_moved = false;
    while (exchange_once(l, topics, n_topics, &searches_left))
        has_moved = true;
    return has_moved;
}
