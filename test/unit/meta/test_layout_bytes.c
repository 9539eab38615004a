/* Where replicas go when they have sizes, and disks have limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "meta/image.h"
#include "meta/layout.h"
#include "random.h"

enum { HOSTS_MAX = 8, TOPICS_MAX = 40, PARTITIONS_MAX = 16, ROOM = 4 };
#define GB INT64_C(1000000000)

struct world {
    struct rw_arena arena;
    struct rw_layout layout;
    struct rw_host hosts[HOSTS_MAX];
    int32_t n_hosts, n_topics;
    int64_t sizes[HOSTS_MAX], others[HOSTS_MAX]; /* of the disks, and of other files on them */
    struct rw_placed_topic topics[TOPICS_MAX];
    struct rw_placed partitions[TOPICS_MAX][PARTITIONS_MAX];
    int32_t ids[TOPICS_MAX][PARTITIONS_MAX][ROOM], holders[TOPICS_MAX][PARTITIONS_MAX][ROOM];
};

static struct world w;

#define EACH(p)                                                                                    \
    for (int32_t t_ = 0; t_ < w.n_topics; t_++)                                                    \
        for (struct rw_placed * (p) = w.partitions[t_]; (p) < w.partitions[t_] + w.topics[t_].n;   \
             (p)++)

static int tear_down(void **state)
{
    (void)state;
    rw_arena_deinit(&w.arena);
    w = (struct world){0};
    return 0;
}

static void add_topic(void)
{
    w.topics[w.n_topics] = (struct rw_placed_topic){rw_arena_printf(&w.arena, "t%d", w.n_topics),
                                                    w.partitions[w.n_topics], 0, 0};
    w.n_topics++;
}

/* To the last topic. "13" is brokers 1 and 3. */
static struct rw_placed *add_partition(const char *brokers, int64_t bytes)
{
    const int32_t t = w.n_topics - 1, i = w.topics[t].n++;
    struct rw_placed *p = &w.partitions[t][i];
    *p = (struct rw_placed){w.ids[t][i], .bytes = bytes, .holders = w.holders[t][i]};
    for (; brokers[p->n]; p->n++)
        p->ids[p->n] = brokers[p->n] - '0';
    p->wanted = p->n;
    return p;
}

static int64_t bytes_at(int32_t id)
{
    int64_t sum = 0;
    EACH(p)
    sum += rw_meta_has_id(p->ids, p->n, id) ? p->bytes : 0;
    return sum;
}

static int32_t replicas_at(int32_t id)
{
    int32_t n = 0;
    EACH(p)
    n += rw_meta_has_id(p->ids, p->n, id);
    return n;
}

/* All that was planned has moved. A letter for each broker: its rack, '-' for none, 'x' for one
 * that leaves. A disk has 1000 GB unless told, of which 5 % are no room. */
static void survey(const char *racks)
{
    w.n_hosts = (int32_t)strlen(racks);
    for (int32_t i = 0; i < w.n_hosts; i++) {
        const int64_t size = w.sizes[i] ? w.sizes[i] : 1000 * GB;
        w.hosts[i] = (struct rw_host){
            i + 1, racks[i] == '-' ? NULL : rw_arena_printf(&w.arena, "%c", racks[i]),
            racks[i] == 'x' ? RW_HOST_LEAVES : RW_HOST_SERVES,
            .disk = {size, size - size / 20 - w.others[i] - bytes_at(i + 1)}};
    }
    rw_layout_init(&w.layout, w.hosts, w.n_hosts);
    EACH(p)
    {
        memcpy(w.holders[t_][p - w.partitions[t_]], p->ids, sizeof(w.holders[0][0]));
        p->n_holders = p->n;
        rw_layout_count(&w.layout, p->ids, p->n);
    }
    rw_layout_weigh(&w.layout, w.topics, w.n_topics);
}

/* Returns how many replicas are copied. */
static int rebalance(const char *racks)
{
    int copies = 0;
    survey(racks);
    assert_int_equal(rw_layout_even(&w.layout, w.topics, w.n_topics, &w.arena), RW_OK);
    EACH(p)
    for (int32_t i = 0; i < p->n; i++) {
        assert_int_equal(rw_meta_index_of(p->ids, p->n, p->ids[i]), i);
        copies += !rw_meta_has_id(p->holders, p->n_holders, p->ids[i]);
    }
    for (const struct rw_host *h = w.hosts; h < w.hosts + w.n_hosts; h++) {
        assert_int_equal(h->planned, bytes_at(h->id));
        assert_true(h->arriving == 0 || h->arriving < h->disk.room);
    }
    return copies;
}

static void a_full_disk_gets_nothing(void **state)
{
    (void)state;
    add_topic();
    for (int i = 0; i < 8; i++)
        add_partition("123", i % 2 * GB);
    w.others[3] = 960 * GB;
    assert_int_equal(rebalance("abcd"), 0);

    add_topic();
    for (int i = 0; i < 12; i++)
        add_partition("", 0)->wanted = 3;
    survey("aabc");
    assert_int_equal(rw_layout_create(&w.layout, &w.topics[1], &w.arena), RW_OK);
    assert_int_equal(replicas_at(4), 0);
}

static void a_new_topic_that_needs_a_full_disk_is_not_led_there(void **state)
{
    (void)state;
    add_topic();
    for (int i = 0; i < 6; i++)
        add_partition("", 0)->wanted = 3;
    w.others[0] = 960 * GB;
    survey("---");
    assert_int_equal(rw_layout_create(&w.layout, w.topics, &w.arena), RW_OK);
    int leads[4] = {0};
    EACH(p)
    leads[p->ids[0]] += p->n == 3;
    assert_memory_equal(leads, ((int[]){0, 0, 3, 3}), sizeof(leads));
}

static void a_small_disk_gets_what_fits(void **state)
{
    (void)state;
    add_topic();
    for (int i = 0; i < 12; i++)
        add_partition(i % 2 ? "1" : "2", 40 * GB);
    w.sizes[2] = 120 * GB;
    assert_in_range(rebalance("---"), 1, 2);
    assert_in_range(bytes_at(3), 40 * GB, 80 * GB);
}

static void large_replicas_are_exchanged_for_small_ones(void **state)
{
    (void)state;
    add_topic();
    for (int i = 0; i < 6; i++)
        add_partition(i < 3 ? "1" : "2", i < 2 ? 100 * GB : GB);
    assert_int_equal(rebalance("--"), 2);
    assert_int_equal(bytes_at(1), bytes_at(2));
    assert_int_equal(replicas_at(1), 3);
}

static void so_are_topics_of_one_partition(void **state)
{
    (void)state;
    for (int i = 0; i < 9; i++) {
        add_topic();
        add_partition((const char *[]){"1", "2", "3"}[i % 3], i % 3 ? GB : 100 * GB);
    }
    assert_int_equal(rebalance("---"), 4);
    for (int32_t id = 1; id <= 3; id++)
        assert_int_equal(bytes_at(id), 102 * GB);
}

static void nothing_moves_for_a_small_difference_or_one_large_replica(void **state)
{
    (void)state;
    add_topic();
    struct rw_placed *first = add_partition("1", 12 * GB);
    add_partition("1", 10 * GB);
    add_partition("2", 10 * GB);
    add_partition("2", 9 * GB);
    assert_int_equal(rebalance("--"), 0);
    first->bytes = 500 * GB;
    assert_int_equal(rebalance("--"), 0);
}

static void a_crowded_disk_gives_away_and_does_not_take_back(void **state)
{
    (void)state;
    add_topic();
    for (int i = 0; i < 12; i++)
        add_partition((const char *[]){"1", "2", "3"}[i % 3], 20 * GB);
    w.others[0] = 750 * GB;
    survey("---");
    rw_layout_relieve(&w.layout, w.topics, w.n_topics);
    assert_int_equal(replicas_at(1), 2);
    assert_int_equal(rebalance("---"), 0);
    w.others[0] -= 30 * GB;
    assert_int_equal(rebalance("---"), 0);
    w.others[0] = 0;
    assert_int_equal(rebalance("---"), 2);
}

static void a_replica_that_no_disk_can_take_stays(void **state)
{
    (void)state;
    add_topic();
    struct rw_placed *fits = add_partition("13", 300 * GB), *other = add_partition("13", 300 * GB);
    w.others[1] = 500 * GB;
    survey("--x");
    assert_int_equal(rw_layout_replace(&w.layout, w.topics), 1);
    assert_int_equal(fits->ids[1], 2);
    assert_int_equal(other->ids[1], 3);
}

static void any_cluster_comes_to_rest_within_its_racks(void **state)
{
    static const char *const racks[] = {"----", "aabbcc", "abcabca", "-----"};
    for (int round = 0; round < 200; round++) {
        const char *these = racks[round % 4];
        for (int t = 0; t < 10; t++) {
            add_topic();
            for (uint64_t n = 1 + random_below(8); n > 0; n--)
                add_partition("123", (INT64_C(1) << random_below(15)) * (GB / 1000));
        }
        for (size_t i = 3; these[i]; i++)
            w.sizes[i] = (int64_t)(1 + random_below(10)) * 200 * GB;
        w.others[random_below(3)] = (int64_t)random_below(700) * GB;
        rebalance(these);
        EACH(p)
        for (int32_t i = 0; *these != '-' && i < 3; i++)
            assert_int_not_equal(these[p->ids[i] - 1], these[p->ids[(i + 1) % 3] - 1]);
        rebalance(these); /* what has left has made room */
        assert_int_equal(rebalance(these), 0);
        tear_down(state);
    }
}

#define T(f) cmocka_unit_test_teardown(f, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_full_disk_gets_nothing),
        T(a_new_topic_that_needs_a_full_disk_is_not_led_there),
        T(a_small_disk_gets_what_fits),
        T(large_replicas_are_exchanged_for_small_ones),
        T(so_are_topics_of_one_partition),
        T(nothing_moves_for_a_small_difference_or_one_large_replica),
        T(a_crowded_disk_gives_away_and_does_not_take_back),
        T(a_replica_that_no_disk_can_take_stays),
        T(any_cluster_comes_to_rest_within_its_racks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
