/* Where replicas go: even, over racks, and with little movement. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "meta/drained.h"
#include "meta/layout.h"

enum { HOSTS_MAX = 16, TOPICS_MAX = 200, ROOM = 4 };

struct world {
    struct rw_arena arena;
    struct rw_layout layout;
    struct rw_host hosts[HOSTS_MAX];
    struct rw_placed_topic topics[TOPICS_MAX];
    int32_t n_topics;
    uint32_t *was[TOPICS_MAX]; /* a bit for each broker of a partition */
};

static int set_up(void **state)
{
    static struct world w;
    w = (struct world){0};
    rw_arena_init(&w.arena, 0);
    *state = &w;
    return 0;
}

static int tear_down(void **state)
{
    rw_arena_deinit(&((struct world *)*state)->arena);
    return 0;
}

static uint32_t bits_of(const struct rw_placed *p)
{
    uint32_t bits = 0;
    for (int32_t i = 0; i < p->n; i++)
        bits |= 1u << p->ids[i];
    return bits;
}

/* A letter for each broker, from 1 on: its rack, '-' for none, 'x' for one that leaves. */
static void set_hosts(struct world *w, const char *racks)
{
    const int32_t n = (int32_t)strlen(racks);
    for (int32_t i = 0; i < n; i++)
        w->hosts[i] = (struct rw_host){
            .id = i + 1,
            .rack = racks[i] == '-' ? NULL : rw_arena_printf(&w->arena, "%c", racks[i]),
            .state = racks[i] == 'x' ? RW_HOST_LEAVES : RW_HOST_SERVES};
    rw_layout_init(&w->layout, w->hosts, n);
    for (int32_t t = 0; t < w->n_topics; t++)
        for (int32_t i = 0; i < w->topics[t].n; i++) {
            const struct rw_placed *p = &w->topics[t].partitions[i];
            rw_layout_count(&w->layout, p->ids, p->n);
            w->was[t][i] = bits_of(p);
        }
}

static void create(struct world *w, int32_t partitions, int32_t replicas)
{
    struct rw_placed_topic *t = &w->topics[w->n_topics];
    *t = (struct rw_placed_topic){
        rw_arena_printf(&w->arena, "t%d", w->n_topics),
        rw_arena_array(&w->arena, (size_t)partitions, sizeof(struct rw_placed)), 0, partitions};
    w->was[w->n_topics++] = rw_arena_array(&w->arena, (size_t)partitions, sizeof(uint32_t));
    for (int32_t i = 0; i < partitions; i++)
        t->partitions[i] = (struct rw_placed){rw_arena_array(&w->arena, ROOM, sizeof(int32_t)),
                                              .wanted = replicas};
    assert_int_equal(rw_layout_create(&w->layout, t, &w->arena), RW_OK);
}

/* Returns how many replicas have to be copied. */
static int change(struct world *w, const char *racks, bool even)
{
    int copies = 0;
    set_hosts(w, racks);
    for (int32_t t = 0; t < w->n_topics; t++)
        rw_layout_fill(&w->layout, &w->topics[t]);
    if (even)
        assert_int_equal(rw_layout_even(&w->layout, w->topics, w->n_topics, &w->arena), RW_OK);
    for (int32_t t = 0; t < w->n_topics; t++)
        for (int32_t i = 0; i < w->topics[t].n; i++) {
            const struct rw_placed *p = &w->topics[t].partitions[i];
            assert_int_equal(__builtin_popcount(bits_of(p)), p->wanted);
            copies += __builtin_popcount(bits_of(p) & ~w->was[t][i]);
        }
    return copies;
}

static int held_by(const struct world *w, int32_t id, enum rw_load load)
{
    int n = 0;
    for (int32_t t = 0; t < w->n_topics; t++)
        for (int32_t i = 0; i < w->topics[t].n; i++) {
            const struct rw_placed *p = &w->topics[t].partitions[i];
            n += load == RW_LOAD_LEADERS ? p->ids[0] == id : (bits_of(p) >> id & 1) != 0;
        }
    return n;
}

/* Between the broker that has most and the one that has least. */
static int gap(const struct world *w, enum rw_load load)
{
    int least = INT32_MAX, most = 0;
    for (int32_t i = 0; i < w->layout.n_hosts; i++) {
        const int n = held_by(w, w->hosts[i].id, load);
        least = n < least && w->hosts[i].state == RW_HOST_SERVES ? n : least;
        most = n > most ? n : most;
    }
    return most - least;
}

static void create_a_mix(struct world *w)
{
    for (int32_t t = 0; t < TOPICS_MAX; t++)
        create(w, t % 10 == 0 ? 50 : 1 + t % 7, 3);
}

static void a_new_topic_is_even(void **state)
{
    struct world *w = *state;
    for (int hosts = 1; hosts <= 8; hosts++)
        for (int replicas = 1; replicas <= hosts && replicas <= ROOM; replicas++)
            for (int partitions = 1; partitions <= 25; partitions++) {
                w->n_topics = 0;
                set_hosts(w, &"--------"[8 - hosts]);
                create(w, partitions, replicas);
                assert_in_range(gap(w, RW_LOAD_LEADERS), 0, 1);
                assert_in_range(gap(w, RW_LOAD_REPLICAS), 0, 1);
            }
}

static void new_brokers_take_their_share_and_little_else_moves(void **state)
{
    struct world *w = *state;
    set_hosts(w, "-----");
    create_a_mix(w);
    for (const char *const *racks = (const char *const[]){"------", "----------", NULL}; *racks;
         racks++) {
        const int32_t old = w->layout.n_hosts;
        const int copies = change(w, *racks, true);
        int share = 0;
        for (int32_t id = old + 1; id <= w->layout.n_hosts; id++)
            share += held_by(w, id, RW_LOAD_REPLICAS);
        print_message("%d brokers: %d copies for a share of %d\n", w->layout.n_hosts, copies,
                      share);
        assert_in_range(copies, share, share + share / 100);
        assert_in_range(gap(w, RW_LOAD_REPLICAS), 0, 1);
        assert_in_range(gap(w, RW_LOAD_LEADERS), 0, 2);
        assert_int_equal(change(w, *racks, true), 0);
    }
}

static void only_the_replicas_of_a_broker_that_leaves_move(void **state)
{
    struct world *w = *state;
    set_hosts(w, "------");
    create_a_mix(w);
    const int held = held_by(w, 2, RW_LOAD_REPLICAS);
    assert_int_equal(change(w, "-x----", false), held);
    assert_int_equal(held_by(w, 2, RW_LOAD_REPLICAS), 0);
    assert_in_range(gap(w, RW_LOAD_REPLICAS), 0, held / 50);
}

static void racks_weigh_more_than_load(void **state)
{
    struct world *w = *state;
    set_hosts(w, "aaaa");
    create(w, 60, 3);
    assert_int_equal(change(w, "aaaabbc", true) >= 120, true);
    for (int32_t id = 1; id <= 7; id++)
        assert_int_equal(held_by(w, id, RW_LOAD_REPLICAS), id <= 4 ? 15 : id <= 6 ? 30 : 60);
    assert_int_equal(change(w, "aaaabbc", true), 0);
}

static void the_first_replica_stays_when_their_number_changes(void **state)
{
    struct world *w = *state;
    int32_t first[12];
    set_hosts(w, "----");
    create(w, 12, 2);
    struct rw_placed *p = w->topics[0].partitions;
    for (int i = 0; i < 12; i++)
        first[i] = p[i].ids[0];
    for (int32_t wanted = 4; wanted > 0; wanted--) {
        for (int i = 0; i < 12; i++)
            p[i].wanted = wanted;
        assert_int_equal(change(w, "----", false), wanted == 4 ? 24 : 0);
        for (int i = 0; i < 12; i++)
            assert_int_equal(p[i].ids[0], first[i]);
    }
}

static void drained_brokers_are_found_in_their_list(void **state)
{
    (void)state;
    assert_true(rw_drained_has(RW_STR_LIT("4,15"), 15));
    assert_true(rw_drained_has(RW_STR_LIT("4,15"), 4));
    assert_false(rw_drained_has(RW_STR_LIT("4,15"), 5));
    assert_false(rw_drained_has(RW_STR_NULL, 0));
}

#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_new_topic_is_even),
        T(new_brokers_take_their_share_and_little_else_moves),
        T(only_the_replicas_of_a_broker_that_leaves_move),
        T(racks_weigh_more_than_load),
        T(the_first_replica_stays_when_their_number_changes),
        T(drained_brokers_are_found_in_their_list),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
