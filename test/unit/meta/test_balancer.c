/* What a cluster that balances itself moves, and when; and how far a move has come. */
#include "meta/balancer.h"
#include "meta/move_progress.h"
#include "orders.h"

#define SECOND INT64_C(1000000)
#define GB     INT64_C(1000000000)

static struct rw_balancer b;
static struct rw_balance_rules rules;
static bool is_full[BROKERS_MAX];
static int32_t ordered; /* moves and cancellations */
static struct rw_stuck_moves stuck;

static int set_up(void **test_state)
{
    rw_balancer_init(&b);
    rules = (struct rw_balance_rules){false, 2, 60 * SECOND, 10 * SECOND};
    memset(is_full, 0, sizeof(is_full));
    ordered = 0;
    return three_brokers(test_state);
}

static int tear_down(void **test_state)
{
    rw_balancer_deinit(&b);
    return end_cluster(test_state);
}

static void take_census(struct cluster *c, struct rw_arena *arena, struct rw_census *census)
{
    assert_int_equal(rw_census_take(census, &c->rig.meta, arena), RW_OK);
    for (int32_t id = 1; id < BROKERS_MAX; id++) {
        struct rw_describe_log_dirs_response_dir dir = {.writable_bytes = 100 * GB,
                                                        .room_bytes = is_full[id] ? 0 : 90 * GB};
        const struct rw_describe_log_dirs_response told = {.n_results = 1, .results = &dir};
        rw_census_add_sizes(census, id, rw_meta_is_active(broker(c, id)) ? &told : NULL);
    }
}

/* What the broker does in that time, with a look each second. */
static void pass(struct cluster *c, int seconds)
{
    for (; seconds > 0; seconds--) {
        struct rw_arena arena = {0};
        struct rw_census census;
        struct rw_orders o;
        assert_int_equal(rw_balancer_look(&b, &c->rig.meta, &rules, SECOND), RW_OK);
        take_census(c, &arena, &census);
        stuck = rw_balancer_find_stuck(&b, &c->rig.meta, &rules, &census);
        if (rw_balancer_task(&b) == RW_BALANCE_PLAN) {
            assert_int_equal(rw_balancer_plan(&b, &rules, &census), RW_OK);
        } else if (rw_balancer_task(&b) == RW_BALANCE_ORDER) {
            rw_orders_init(&o, &arena);
            rw_balancer_order(&b, &c->rig.meta, &rules, &census, &o);
            obey(c, &o);
            ordered += o.n_moves;
        }
        rw_arena_deinit(&arena);
    }
}

/* The new replicas catch up. Returns how many partitions were being moved. */
static int finish_moves(struct cluster *c, const struct rw_meta_topic *t)
{
    int n = 0;
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const struct rw_meta_partition *p = &t->partitions[i];
        int32_t isr[BROKERS_MAX];
        struct rw_alter_partition_request_partition row = {i, p->leader_epoch, .new_isr = isr,
                                                           .partition_epoch = p->partition_epoch};
        if (!rw_partition_is_moving(p))
            continue;
        for (int32_t k = 0; k < p->n_replicas; k++)
            if (rw_meta_is_active(broker(c, p->replicas[k])))
                isr[row.n_new_isr++] = p->replicas[k];
        const struct rw_alter_partition_request in = {
            p->leader, broker(c, p->leader)->epoch, 1,
            &(struct rw_alter_partition_request_topic){t->id, 1, &row}};
        struct rw_alter_partition_response out = {0};
        commit(c, rw_decide_alter_partition(&c->rig.meta, &c->rig.policy, &in, &out, &c->rig.list));
        n++;
    }
    return n;
}

static void a_dead_brokers_replicas_are_replaced_in_another_rack(void **test_state)
{
    struct cluster *c = *test_state;
    c->racks[1] = c->racks[4] = "a";
    c->racks[2] = "b";
    c->racks[3] = c->racks[5] = "c";
    for (int32_t id = 1; id <= 5; id++) {
        if (id <= 3)
            crash(c, id);
        start(c, id);
    }
    assert_int_equal(alter_isr(c, "123"), 0);
    crash(c, 3);
    pass(c, 59);
    assert_int_equal(ordered, 0);
    pass(c, 4);
    assert_int_equal(finish_moves(c, topic(c)), 1);
    assert_int_equal(holds(topic(c), 5), 1);
    assert_int_equal(holds(topic(c), 3), 0);
    pass(c, 100);
    assert_int_equal(ordered, 1);
}

static void its_time_begins_anew_when_it_serves_or_leaves_maintenance(void **test_state)
{
    struct cluster *c = *test_state;
    start(c, 4);
    crash(c, 3);
    pass(c, 50);
    start(c, 3);
    pass(c, 1);
    crash(c, 3);
    pass(c, 50);
    mark_maintenance(c, 3, true);
    pass(c, 500);
    mark_maintenance(c, 3, false);
    pass(c, 50);
    assert_int_equal(ordered, 0);
    pass(c, 15);
    assert_int_equal(ordered, 1);
}

static void nothing_moves_while_half_are_down(void **test_state)
{
    struct cluster *c = *test_state;
    start(c, 4);
    crash(c, 2);
    crash(c, 3);
    pass(c, 100);
    assert_true(b.is_half_down);
    assert_int_equal(ordered, 0);
    start(c, 5);
    pass(c, 3);
    assert_false(b.is_half_down);
    assert_int_equal(topic(c)->partitions->n_adding, 2);
}

static void the_only_replica_is_waited_for(void **test_state)
{
    struct cluster *c = *test_state;
    start(c, 4);
    assert_int_equal(alter_isr(c, "1"), 0);
    crash(c, 1);
    pass(c, 100);
    assert_int_equal(ordered, 0);
    assert_string_equal(state(c), "leader -1 epoch 1 replicas 123 isr 1");
}

static void without_a_disk_to_take_them_they_stay(void **test_state)
{
    struct cluster *c = *test_state;
    start(c, 4);
    is_full[4] = true;
    crash(c, 3);
    pass(c, 100);
    assert_int_equal(b.n_stranded, 1);
    assert_int_equal(ordered, 0);
    is_full[4] = false;
    pass(c, 12);
    assert_int_equal(b.n_stranded, 0);
    assert_int_equal(ordered, 1);
}

static void a_move_to_a_broker_that_dies_or_fills_up_goes_elsewhere(void **test_state)
{
    struct cluster *c = *test_state;
    for (int32_t id = 4; id <= 6; id++)
        start(c, id);
    crash(c, 3);
    pass(c, 65);
    const int32_t first = topic(c)->partitions->adding[0];
    crash(c, first);
    pass(c, 70);
    const int32_t second = topic(c)->partitions->adding[0];
    is_full[second] = true;
    pass(c, 10);
    assert_int_equal(finish_moves(c, topic(c)), 1);
    assert_int_equal(holds(topic(c), 4 + 5 + 6 - first - second), 1);
    assert_int_equal(topic(c)->partitions->n_replicas, 3);
}

static void a_stuck_move_stays_while_a_new_replica_has_the_second_copy(void **test_state)
{
    struct cluster *c = *test_state;
    start(c, 4);
    start(c, 5);
    assert_int_equal(reassign(c, "145"), 0);
    assert_int_equal(alter_isr(c, "14"), 0);
    pass(c, 1);
    assert_int_equal(stuck.n, 0);
    is_full[5] = true;
    pass(c, 30);
    assert_int_equal(ordered, 0);
    assert_int_equal(stuck.n, 1);
    assert_int_equal(stuck.broker, 5);
    assert_false(stuck.is_dead);
    assert_int_equal(alter_isr(c, "124"), 0);
    pass(c, 1);
    assert_int_equal(stuck.n, 0);
    pass(c, 29);
    assert_int_equal(ordered, 1);
}

static void a_new_broker_gets_its_share_a_few_at_a_time_and_then_all_rests(void **test_state)
{
    struct cluster *c = *test_state;
    const struct rw_meta_topic *u = create(c, "u", 12, 3);
    rules.evens_out = true;
    pass(c, 30);
    start(c, 4);
    pass(c, 9);
    assert_int_equal(ordered, 0);
    for (int i = 0; i < 12; i++) {
        pass(c, 3);
        assert_in_range(finish_moves(c, u) + finish_moves(c, topic(c)), 0, 2);
    }
    for (int32_t id = 1; id <= 4; id++) {
        assert_int_equal(holds(u, id), 9);
        assert_int_equal(leads(u, id), 3);
    }
    ordered = 0;
    pass(c, 4000);
    assert_int_equal(ordered, 0);
}

static void nothing_is_evened_out_while_a_broker_is_down(void **test_state)
{
    struct cluster *c = *test_state;
    create(c, "u", 12, 2);
    rules = (struct rw_balance_rules){true, 2, -1, 10 * SECOND};
    start(c, 4);
    crash(c, 3);
    pass(c, 100);
    assert_int_equal(ordered, 0);
    mark_maintenance(c, 3, true);
    pass(c, 15);
    assert_int_not_equal(ordered, 0);
}

static void a_step_is_dropped_when_somebody_has_changed_its_partition(void **test_state)
{
    struct cluster *c = *test_state;
    start(c, 4);
    crash(c, 3);
    while (b.n_waiting == 0)
        pass(c, 1);
    assert_int_equal(reassign(c, "12"), 0);
    pass(c, 30);
    assert_int_equal(ordered, 0);
}

/* ---- progress ---- */

static const struct rw_describe_log_dirs_response *sizes_of(void *bytes, int32_t id)
{
    static struct rw_describe_log_dirs_response_partition partition;
    static struct rw_describe_log_dirs_response_topic t = {{"t", 1}, 1, &partition};
    static struct rw_describe_log_dirs_response_dir dir = {.n_topics = 1, .topics = &t};
    static const struct rw_describe_log_dirs_response told = {.n_results = 1, .results = &dir};
    partition.partition_size = ((int64_t *)bytes)[id];
    dir.is_cordoned = is_full[id];
    return partition.partition_size < 0 ? NULL : &told;
}

static void progress_is_the_new_replicas_against_the_leader(void **test_state)
{
    (void)test_state;
    int64_t bytes[] = {0, 100, 90, 30};
    const struct rw_move m = {{"t", 1}, 0, 1, 2, 2, (int32_t[]){2, 3}, (int32_t[]){1, 2}};
    struct rw_move_progress p = rw_move_progress(&m, sizes_of, bytes);
    assert_int_equal(p.bytes, 200);
    assert_int_equal(p.copied, 130);
    assert_string_equal(p.obstacle, "");
    is_full[3] = true;
    p = rw_move_progress(&m, sizes_of, bytes);
    assert_string_equal(p.obstacle, "broker 3 has a full disk");
    bytes[3] = -1;
    p = rw_move_progress(&m, sizes_of, bytes);
    assert_int_equal(p.copied, -1);
    assert_string_equal(p.obstacle, "broker 3 is down or does not answer");
}

#define T(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_dead_brokers_replicas_are_replaced_in_another_rack),
        T(its_time_begins_anew_when_it_serves_or_leaves_maintenance),
        T(nothing_moves_while_half_are_down),
        T(the_only_replica_is_waited_for),
        T(without_a_disk_to_take_them_they_stay),
        T(a_move_to_a_broker_that_dies_or_fills_up_goes_elsewhere),
        T(a_stuck_move_stays_while_a_new_replica_has_the_second_copy),
        T(a_new_broker_gets_its_share_a_few_at_a_time_and_then_all_rests),
        T(nothing_is_evened_out_while_a_broker_is_down),
        T(a_step_is_dropped_when_somebody_has_changed_its_partition),
        T(progress_is_the_new_replicas_against_the_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
