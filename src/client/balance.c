/* The consumer protocol, and the strategies that divide partitions. */
#include "client/balance.h"

#include "base/lookup.h"

/* Not 0: a cooperative librdkafka leader crashes on a subscription without owned partitions. */
#define VERSION     1
#define VERSION_MAX 3 /* later versions only append fields */

/* ---- bytes ---- */

static int encode(const struct rw_desc *desc, const void *message, struct rw_arena *arena,
                  struct rw_slice *ret_bytes)
{
    struct rw_writer w;
    rw_writer_init(&w);
    rw_write_i16(&w, VERSION);
    rw_message_write(desc, &w, VERSION, message);
    void *copy = rw_writer_failed(&w) ? NULL : rw_arena_alloc(arena, w.buf.n);
    if (copy)
        *ret_bytes = rw_slice(memcpy(copy, w.buf.p, w.buf.n), w.buf.n);
    rw_writer_deinit(&w);
    return copy ? RW_OK : RW_E_NOMEM;
}

/* Some clients announce a version whose fields they do not write: lower ones are tried too. */
static int decode(const struct rw_desc *desc, struct rw_slice bytes, struct rw_arena *arena,
                  void *ret)
{
    struct rw_reader start;
    if (bytes.n < 2)
        return RW_E_CORRUPT;
    rw_reader_init(&start, bytes.p, bytes.n, arena);
    int16_t announced = rw_read_i16(&start);
    for (int16_t v = announced < VERSION_MAX ? announced : VERSION_MAX; v >= 0; v--) {
        struct rw_reader r = start;
        int rc = rw_message_read(desc, &r, v, ret);
        if (rc == RW_OK || rc == RW_E_NOMEM)
            return rc;
    }
    return RW_E_CORRUPT;
}

int rw_balance_write_subscription(const char *const *topics, int n, struct rw_arena *arena,
                                  struct rw_slice *ret_bytes)
{
    struct rw_consumer_protocol_subscription s;
    rw_consumer_protocol_subscription_init(&s);
    s.user_data = rw_slice("", 0);
    s.topics = rw_arena_array(arena, (size_t)n + 1, sizeof(*s.topics));
    if (!s.topics)
        return RW_E_NOMEM;
    for (; s.n_topics < n; s.n_topics++)
        s.topics[s.n_topics] = rw_str(topics[s.n_topics]);
    return encode(&rw_consumer_protocol_subscription_desc, &s, arena, ret_bytes);
}

int rw_balance_read_subscription(struct rw_slice bytes, struct rw_arena *arena,
                                 struct rw_consumer_protocol_subscription *ret)
{
    return decode(&rw_consumer_protocol_subscription_desc, bytes, arena, ret);
}

int rw_balance_write_assignment(const struct rw_positions *all, int member, struct rw_arena *arena,
                                struct rw_slice *ret_bytes)
{
    struct rw_consumer_protocol_assignment a = {.user_data = rw_slice("", 0)};
    struct rw_positions own = {0};
    for (int i = 0; i < all->n; i++)
        if (all->v[i].member == member &&
            !rw_positions_add(&own, arena, rw_str(all->v[i].topic), all->v[i].partition))
            return RW_E_NOMEM;
    int32_t *numbers = rw_positions_partitions(&own, arena);
    a.assigned_partitions =
        rw_arena_array(arena, (size_t)own.n + 1, sizeof(*a.assigned_partitions));
    if (!numbers || !a.assigned_partitions)
        return RW_E_NOMEM;
    for (int i = 0, n; i < own.n; i += n) {
        n = rw_positions_of_topic(&own, i);
        a.assigned_partitions[a.n_assigned_partitions++] =
            (struct rw_consumer_protocol_assignment_assigned_partition){
                .topic = rw_str(own.v[i].topic), .partitions = numbers + i, .n_partitions = n};
    }
    return encode(&rw_consumer_protocol_assignment_desc, &a, arena, ret_bytes);
}

int rw_balance_read_assignment(struct rw_slice bytes, int member, struct rw_arena *arena,
                               struct rw_positions *list)
{
    struct rw_consumer_protocol_assignment a;
    if (bytes.n == 0)
        return RW_OK; /* the leader left this member out */
    int rc = decode(&rw_consumer_protocol_assignment_desc, bytes, arena, &a);
    for (int32_t i = 0; rc == RW_OK && i < a.n_assigned_partitions; i++)
        rc = rw_positions_add_owned(list, arena, a.assigned_partitions[i].topic,
                                    a.assigned_partitions[i].partitions,
                                    a.assigned_partitions[i].n_partitions, member);
    return rc;
}

/* ---- strategies ---- */

/* The last is KafkaJS's name for round robin. */
const char *const rw_balance_strategies[RW_BALANCE_STRATEGIES] = {
    "range", "roundrobin", "cooperative-sticky", "RoundRobinAssigner"};

struct balance {
    const struct rw_consumer_protocol_subscription *members;
    int n_members;
    struct rw_positions *partitions;
    struct rw_lookup *subscribed; /* by member: its topics */
    int *load;                    /* by member: how many partitions it has */
    int *subscribers;             /* of the topic in hand */
    int n_subscribers;
    bool moved;
};

static struct rw_lookup_key name_at(const void *names, size_t i)
{
    return (struct rw_lookup_key){.name = ((const struct rw_str *)names)[i]};
}

static bool subscribes(const struct balance *b, int member, const char *topic)
{
    const struct rw_consumer_protocol_subscription *s = &b->members[member];
    const struct rw_lookup_items all = {s->topics, s->n_topics > 0 ? (size_t)s->n_topics : 0,
                                        name_at};
    rw_lookup_extend(&b->subscribed[member], all);
    return rw_lookup_find(&b->subscribed[member], all,
                          (struct rw_lookup_key){.name = rw_str(topic)}) < all.n;
}

static void for_each_topic(struct balance *b,
                           void (*divide)(struct balance *b, struct rw_position *p, int n))
{
    for (int i = 0, n; i < b->partitions->n; i += n) {
        n = rw_positions_of_topic(b->partitions, i);
        b->n_subscribers = 0;
        for (int m = 0; m < b->n_members; m++)
            if (subscribes(b, m, b->partitions->v[i].topic))
                b->subscribers[b->n_subscribers++] = m;
        if (b->n_subscribers > 0)
            divide(b, &b->partitions->v[i], n);
    }
}

static void give_partition(struct balance *b, struct rw_position *p, int member)
{
    if (p->member >= 0)
        b->load[p->member]--;
    b->load[member]++;
    p->member = member;
    b->moved = true;
}

static int least_loaded(const struct balance *b)
{
    int least = b->subscribers[0];
    for (int i = 1; i < b->n_subscribers; i++)
        if (b->load[b->subscribers[i]] < b->load[least])
            least = b->subscribers[i];
    return least;
}

static void give_ranges(struct balance *b, struct rw_position *p, int n)
{
    for (int i = 0; i < b->n_subscribers; i++)
        for (int k = n / b->n_subscribers + (i < n % b->n_subscribers); k > 0; k--)
            give_partition(b, p++, b->subscribers[i]);
}

static void give_unowned(struct balance *b, struct rw_position *p, int n)
{
    for (int i = 0; i < n; i++)
        if (p[i].member < 0)
            give_partition(b, &p[i], least_loaded(b));
}

static void even_out(struct balance *b, struct rw_position *p, int n)
{
    for (int i = 0; i < n; i++) {
        int least = least_loaded(b);
        if (b->load[p[i].member] > b->load[least] + 1)
            give_partition(b, &p[i], least);
    }
}

/* A claim is a partition that a member reads on during the rebalance. */
static void for_each_claim(struct balance *b,
                           void (*visit)(struct balance *b, struct rw_position *p, int member))
{
    for (int m = 0; m < b->n_members; m++) {
        for (int32_t t = 0; t < b->members[m].n_owned_partitions; t++) {
            const struct rw_consumer_protocol_subscription_owned_partition *o =
                &b->members[m].owned_partitions[t];
            for (int32_t k = 0; k < o->n_partitions; k++) {
                struct rw_position *p =
                    rw_positions_find(b->partitions, o->topic, o->partitions[k]);
                if (p)
                    visit(b, p, m);
            }
        }
    }
}

static void keep_claim(struct balance *b, struct rw_position *p, int member)
{
    if (subscribes(b, member, p->topic))
        give_partition(b, p, member);
}

/* KIP-429: a partition that moves has no owner for one generation. Its old owner gives it up and
 * joins again, and only then the new one gets it. */
static void withhold_moved(struct balance *b, struct rw_position *p, int member)
{
    (void)b;
    if (p->member != member)
        p->member = -1;
}

static void give_stickily(struct balance *b)
{
    for_each_claim(b, keep_claim);
    for_each_topic(b, give_unowned);
    while (b->moved) {
        b->moved = false;
        for_each_topic(b, even_out);
    }
    for_each_claim(b, withhold_moved);
}

int rw_balance(struct rw_str strategy, const struct rw_consumer_protocol_subscription *members,
               int n_members, struct rw_arena *arena, struct rw_positions *partitions)
{
    struct balance b = {.members = members, .n_members = n_members, .partitions = partitions};
    b.load = rw_arena_array(arena, (size_t)n_members + 1, sizeof(*b.load));
    b.subscribers = rw_arena_array(arena, (size_t)n_members + 1, sizeof(*b.subscribers));
    b.subscribed = rw_arena_array(arena, (size_t)n_members + 1, sizeof(*b.subscribed));
    if (!b.load || !b.subscribers || !b.subscribed)
        return RW_E_NOMEM;
    if (rw_str_is(strategy, "cooperative-sticky"))
        give_stickily(&b);
    else
        for_each_topic(&b, rw_str_is(strategy, "range") ? give_ranges : give_unowned);
    for (int m = 0; m < n_members; m++)
        rw_lookup_deinit(&b.subscribed[m]);
    return RW_OK;
}
