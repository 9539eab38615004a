/* In-sync sets, elections, reassignments and placement. */
#include "cluster.h"
#include "meta/plan.h"
#include "random.h"

/* Some of the brokers 1 to 5, in any order. */
static void pick_brokers(char ret_digits[6])
{
    memcpy(ret_digits, "12345", 6);
    for (uint32_t i = 0; i < 4; i++) {
        const uint32_t k = i + random_below(5 - i);
        const char digit = ret_digits[k];
        ret_digits[k] = ret_digits[i];
        ret_digits[i] = digit;
    }
    ret_digits[1 + random_below(4)] = 0;
}

static void take_random_step(struct cluster *c)
{
    const int32_t id = 1 + (int32_t)random_below(5);
    const uint32_t step = random_below(16);
    char digits[6];
    pick_brokers(digits);
    if (broker(c, id)->fenced) {
        c->disks[id] = (uint8_t)(c->disks[id] + (step == 0));
        start(c, id);
    } else if (step == 0) {
        crash(c, id);
    } else if (step == 1) {
        (void)heartbeat(c, id, true);
    } else if (step < 4) {
        (void)reassign(c, step == 2 ? digits : NULL);
    } else if (step < 6) {
        (void)elect(c, step == 4 ? PREFERRED : UNCLEAN);
    } else if (step < 8) {
        (void)assign(c, id, step == 6 ? rw_lost_directory() : disk_of(c, id));
    } else if (step < 15 && topic(c)->partitions[0].leader >= 0) {
        (void)alter_isr(c, digits);
    } else {
        (void)heartbeat(c, id, false);
    }
}

static void check_invariants(const struct cluster *c, const struct rw_plan *before, int32_t epoch)
{
    const struct rw_meta_partition *p = &topic(c)->partitions[0];
    assert_true(p->n_isr > 0);
    for (int32_t i = 0; i < p->n_isr; i++) {
        const int32_t at = rw_meta_index_of(p->replicas, p->n_replicas, p->isr[i]);
        assert_true(at >= 0);
        if (p->leader < 0)
            continue;
        assert_true(rw_meta_is_active(broker(c, p->isr[i])));
        assert_true(rw_uuid_eq(p->directories[at], disk_of(c, p->isr[i])));
    }
    assert_true(p->leader < 0 ? p->n_isr == 1 : rw_meta_has_id(p->isr, p->n_isr, p->leader));
    bool needs_epoch = p->leader != before->leader;
    for (int32_t i = 0; i < before->replicas.n; i++)
        needs_epoch |= !rw_meta_has_id(p->replicas, p->n_replicas, before->replicas.id[i]);
    assert_int_equal(p->leader_epoch, epoch + needs_epoch);
    if (p->leader >= 0 && !rw_ids_have(&before->isr, p->leader) && before->leader < 0)
        assert_int_equal(p->recovery_state, RW_META_RECOVERING);
}

static void a_leader_must_know_the_partition_as_it_is(void **test_state)
{
    struct cluster *c = *test_state;
    struct rw_alter_partition_request in = isr_request(c, "12");
    assert_int_equal(alter_with(c, in), 0);
    assert_int_equal(alter_with(c, in), RW_KERR_INVALID_UPDATE_VERSION);
    in = isr_request(c, "123");
    in.topics->partitions->new_isr_with_epochs[2]
        .broker_epoch--; /* it fetched before its restart */
    assert_int_equal(alter_with(c, in), RW_KERR_INELIGIBLE_REPLICA);
    in = isr_request(c, "123");
    in.broker_epoch--;
    assert_int_equal(alter_with(c, in), RW_KERR_STALE_BROKER_EPOCH);
    in = isr_request(c, "1");
    in.topics->partitions->leader_epoch++;
    assert_int_equal(alter_with(c, in), RW_KERR_NOT_CONTROLLER);
    assert_int_equal(alter_isr(c, "23"), RW_KERR_INVALID_REQUEST);
    assert_int_equal(alter_isr(c, "11"), RW_KERR_INVALID_REQUEST);
    assert_int_equal(alter_isr(c, ""), RW_KERR_INVALID_REQUEST);
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 12");
    in = isr_request(c, "1");
    crash(c, 1);
    assert_int_equal(alter_with(c, in), RW_KERR_FENCED_LEADER_EPOCH);
    in = isr_request(c, "23");
    in.topics->partitions[in.topics->n_partitions++] = in.topics->partitions[0];
    assert_int_equal(alter_with(c, in), RW_KERR_INVALID_REQUEST);
    assert_int_equal(c->written, 1);
}

static void a_late_copy_of_a_refused_proposal_is_not_taken(void **test_state)
{
    struct cluster *c = *test_state;
    crash(c, 3);
    start(c, 3);
    const struct rw_alter_partition_request late = isr_request(c, "123");
    struct rw_alter_partition_request refused = isr_request(c, "123");
    refused.topics->partitions->new_isr_with_epochs[2].broker_epoch--;
    assert_int_equal(alter_with(c, refused), RW_KERR_INELIGIBLE_REPLICA);
    assert_int_equal(alter_with(c, late), RW_KERR_INVALID_UPDATE_VERSION);
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 123 isr 12");
    assert_int_equal(alter_isr(c, "123"), 0);
}

static void the_preferred_replica_leads_once_it_is_in_sync(void **test_state)
{
    struct cluster *c = *test_state;
    assert_int_equal(elect(c, PREFERRED), RW_KERR_ELECTION_NOT_NEEDED);
    crash(c, 1);
    start(c, 1);
    assert_int_equal(elect(c, PREFERRED), RW_KERR_PREFERRED_LEADER_NOT_AVAILABLE);
    assert_int_equal(alter_isr(c, "231"), 0);
    commit(c, rw_decide_elections(&c->rig.meta, &c->rig.policy, false, 10, &c->rig.list));
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 231");
    commit(c, rw_decide_elections(&c->rig.meta, &c->rig.policy, true, 10, &c->rig.list));
    assert_string_equal(state(c), "leader 1 epoch 2 replicas 123 isr 231");
}

static void unclean_only_when_allowed_and_nobody_joins_a_recovery(void **test_state)
{
    struct cluster *c = *test_state;
    assert_int_equal(alter_isr(c, "1"), 0);
    crash(c, 1);
    commit(c, rw_decide_elections(&c->rig.meta, &c->rig.policy, true, 10, &c->rig.list));
    assert_string_equal(state(c), "leader -1 epoch 1 replicas 123 isr 1");
    c->rig.policy.unclean_by_default = true;
    commit(c, rw_decide_elections(&c->rig.meta, &c->rig.policy, false, 10, &c->rig.list));
    assert_string_equal(state(c), "leader 2 epoch 2 replicas 123 isr 2 recovering");
    struct rw_alter_partition_request in = isr_request(c, "23");
    in.topics->partitions->leader_recovery_state = RW_META_RECOVERING;
    assert_int_equal(alter_with(c, in), RW_KERR_INVALID_REQUEST);
    assert_int_equal(alter_isr(c, "2"), 0);
    assert_string_equal(state(c), "leader 2 epoch 2 replicas 123 isr 2");
}

static void a_reassignment_ends_when_the_new_replicas_are_in_sync(void **test_state)
{
    struct cluster *c = *test_state;
    const struct rw_list_partition_reassignments_request all = {.n_topics = -1};
    struct rw_list_partition_reassignments_response moving = {0};
    assert_int_equal(reassign(c, "423"), RW_KERR_INVALID_REPLICA_ASSIGNMENT);
    start(c, 4);
    assert_int_equal(reassign(c, "423"), 0);
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 4231 isr 123 adding 4 removing 1");
    commit(c,
           rw_decide_list_reassignments(&c->rig.meta, &c->rig.policy, &all, &moving, &c->rig.list));
    assert_int_equal(moving.n_topics, 1);
    assert_int_equal(moving.topics->partitions->adding_replicas[0], 4);
    assert_int_equal(alter_isr(c, "1234"), RW_KERR_NEW_LEADER_ELECTED);
    assert_string_equal(state(c), "leader 4 epoch 1 replicas 423 isr 234");
    assert_int_equal(reassign(c, "324"), 0);
    assert_string_equal(state(c), "leader 4 epoch 1 replicas 324 isr 234");
}

static void a_reassignment_gives_no_good_copy_for_a_bad_one(void **test_state)
{
    struct cluster *c = *test_state;
    assert_int_equal(alter_isr(c, "12"), 0);
    assert_int_equal(reassign(c, "13"), 0);
    assert_string_equal(state(c), "leader 1 epoch 0 replicas 132 isr 12 removing 2");
    assert_int_equal(alter_isr(c, "123"), RW_KERR_FENCED_LEADER_EPOCH);
    assert_string_equal(state(c), "leader 1 epoch 1 replicas 13 isr 13");
}

static void a_reassignment_is_canceled_unless_that_loses_records(void **test_state)
{
    struct cluster *c = *test_state;
    start(c, 4);
    start(c, 5);
    assert_int_equal(reassign(c, NULL), RW_KERR_NO_REASSIGNMENT_IN_PROGRESS);
    assert_int_equal(reassign(c, "145"), 0);
    assert_int_equal(reassign(c, NULL), 0);
    assert_string_equal(state(c), "leader 1 epoch 1 replicas 123 isr 123");
    assert_int_equal(reassign(c, "145"), 0);
    assert_int_equal(alter_isr(c, "14"), 0);
    crash(c, 1);
    assert_int_equal(reassign(c, NULL), RW_KERR_INVALID_REPLICA_ASSIGNMENT);
    assert_string_equal(state(c), "leader 4 epoch 2 replicas 14523 isr 4 adding 45 removing 23");
}

static void a_lost_replica_is_out_until_it_is_found(void **test_state)
{
    struct cluster *c = *test_state;
    assert_int_equal(assign(c, 1, rw_lost_directory()), 0);
    assert_string_equal(state(c), "leader 2 epoch 1 replicas 123 isr 23");
    assert_int_equal(alter_isr(c, "123"), RW_KERR_INELIGIBLE_REPLICA);
    assert_int_equal(assign(c, 1, disk_of(c, 2)), RW_KERR_LOG_DIR_NOT_FOUND);
    assert_int_equal(assign(c, 1, disk_of(c, 1)), 0);
    assert_int_equal(alter_isr(c, "123"), 0);
}

static void leaders_are_even_and_replicas_in_different_racks(void **test_state)
{
    struct cluster *c = *test_state;
    static const char *const racks[] = {NULL, "a", "a", "b", "b", "c", "c"};
    int led[BROKERS_MAX] = {0}, held[BROKERS_MAX] = {0};
    memcpy(c->racks, racks, sizeof(racks));
    for (int32_t id = 1; id <= 6; id++)
        start(c, id);
    for (int i = 0; i < 30; i++) {
        const char *name = rw_arena_printf(&c->rig.arena, "t%d", i);
        assert_int_equal(rig_create(&c->rig, name, 1, 3), 0);
        const struct rw_meta_partition *p = rw_meta_topic(&c->rig.meta, rw_str(name))->partitions;
        led[p->leader]++;
        for (int k = 0; k < 3; k++) {
            held[p->replicas[k]]++;
            assert_string_not_equal(racks[p->replicas[k]], racks[p->replicas[(k + 1) % 3]]);
        }
    }
    for (int32_t id = 1; id <= 6; id++) {
        assert_int_equal(led[id], 5);
        assert_in_range(held[id], 14, 16);
    }
}

static void a_fenced_broker_gets_replicas_only_where_it_must(void **test_state)
{
    struct cluster *c = *test_state;
    for (int32_t id = 1; id <= 3; id++)
        start(c, id);
    crash(c, 1);
    assert_int_equal(rig_create(&c->rig, "two", 4, 2), 0);
    for (int i = 0; i < 4; i++)
        assert_int_equal(rw_meta_topic(&c->rig.meta, RW_STR_LIT("two"))->partitions[i].n_isr, 2);
    assert_int_equal(rig_create(&c->rig, "t", 1, 3), 0);
    assert_int_equal(topic(c)->partitions[0].n_isr, 2);
    assert_int_equal(topic(c)->partitions[0].replicas[2], 1);
}

static void invariants_hold_whatever_is_asked(void **test_state)
{
    struct cluster *c = *test_state;
    start(c, 4);
    start(c, 5);
    for (int i = 0; i < 30000; i++) {
        struct rw_plan before;
        rw_plan_begin(&before, &c->rig.meta, &c->rig.policy, topic(c), 0);
        const int32_t epoch = before.was->leader_epoch;
        take_random_step(c);
        check_invariants(c, &before, epoch);
    }
    assert_true(topic(c)->partitions[0].leader_epoch > 500);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH(three_brokers, a_leader_must_know_the_partition_as_it_is),
        WITH(three_brokers, a_late_copy_of_a_refused_proposal_is_not_taken),
        WITH(three_brokers, the_preferred_replica_leads_once_it_is_in_sync),
        WITH(three_brokers, unclean_only_when_allowed_and_nobody_joins_a_recovery),
        WITH(three_brokers, a_reassignment_ends_when_the_new_replicas_are_in_sync),
        WITH(three_brokers, a_reassignment_gives_no_good_copy_for_a_bad_one),
        WITH(three_brokers, a_reassignment_is_canceled_unless_that_loses_records),
        WITH(three_brokers, a_lost_replica_is_out_until_it_is_found),
        WITH(no_brokers, leaders_are_even_and_replicas_in_different_racks),
        WITH(no_brokers, a_fenced_broker_gets_replicas_only_where_it_must),
        WITH(three_brokers, invariants_hold_whatever_is_asked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
