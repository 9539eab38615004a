/* A follower's metadata log, which is cut or replaced by a snapshot; the state file; and a leader
 * that gets no fetches. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>
#include "metalog/metalog.h"
#include "metalog/reserve.h"
#include "metalog/state_file.h"
#include "log/format/checkpoint.h"
#include "meta/replay.h"
#include "quorum/raft.h"
#include "sim/env.h"
#include "wire/messages.h"

struct node {
    struct rw_sim_env sim;
    struct rw_metalog store;
    struct rw_meta image;
};

/* The last change that the batches hold; frees them. */
static int64_t last_change(struct rw_buf *batches)
{
    struct rw_meta image;
    rw_meta_init(&image);
    assert_int_equal(rw_meta_replay_batches(&image, rw_slice(batches->p, batches->n), NULL), RW_OK);
    const int64_t last = image.next_producer_id;
    rw_meta_deinit(&image);
    rw_buf_deinit(batches);
    return last;
}

static int64_t open_store(struct node *n)
{
    struct rw_buf batches = {0};
    assert_int_equal(
        rw_metalog_open(&n->store, &n->sim.env, "/data", (struct rw_log_open_args){0}, &batches),
        RW_OK);
    return last_change(&batches);
}

static void node_init(struct node *n)
{
    rw_sim_env_init(&n->sim, 11, NULL);
    rw_meta_init(&n->image);
    assert_int_equal(n->sim.env.vfs->ops->mkdir(n->sim.env.vfs, "/data"), RW_OK);
    assert_int_equal(n->sim.env.vfs->ops->sync_dir(n->sim.env.vfs, "/"), RW_OK);
    assert_int_equal(open_store(n), 0);
}

static void node_deinit(struct node *n)
{
    (void)rw_metalog_close(&n->store);
    rw_meta_deinit(&n->image);
    rw_sim_env_deinit(&n->sim);
}

static void append_change(struct node *n, int32_t epoch, int64_t change)
{
    struct rw_producer_ids_record ids = {.next_producer_id = change};
    struct rw_meta_record record = {.type = RW_PRODUCER_IDS_RECORD, .m = &ids};
    n->store.leader_epoch = epoch;
    assert_int_equal(
        rw_metalog_append(&n->store, &(struct rw_meta_records){.items = &record, .n = 1}, 1),
        RW_OK);
    assert_int_equal(rw_meta_replay_batches(&n->image, n->store.batch, NULL), RW_OK);
    assert_int_equal(rw_log_flush(n->store.log, NULL), RW_OK);
}

static void a_cut_takes_records_back_and_the_leaders_follow(void **state)
{
    struct node leader, follower;
    struct rw_buf batches = {0};
    (void)state;
    node_init(&leader);
    node_init(&follower);
    append_change(&leader, 1, 1);
    assert_int_equal(rw_metalog_take(&follower.store, leader.store.batch), RW_OK);
    append_change(&follower, 1, 99);
    append_change(&leader, 2, 2);
    assert_int_equal(rw_metalog_cut(&follower.store, 1, &batches), RW_OK);
    assert_int_equal(last_change(&batches), 1);
    assert_int_equal(rw_metalog_take(&follower.store, leader.store.batch), RW_OK);
    assert_int_equal(rw_metalog_close(&follower.store), RW_OK);
    assert_int_equal(open_store(&follower), 2);
    node_deinit(&leader);
    node_deinit(&follower);
}

/* The follower's log is longer than the snapshot, with records that were never committed. */
static void a_power_cut_leaves_the_old_log_or_the_snapshot_alone(void **state)
{
    struct node leader, follower;
    struct rw_snapshot s;
    (void)state;
    node_init(&leader);
    append_change(&leader, 1, 1);
    append_change(&leader, 2, 2);
    assert_int_equal(rw_metalog_capture(&leader.store, &leader.image, 1, &s), RW_OK);
    bool is_cut = true;
    for (unsigned at = 1; is_cut; at++) {
        struct rw_buf batches = {0};
        node_init(&follower);
        for (int i = 0; i < 3; i++)
            append_change(&follower, 1, i ? 98 + i : 1);
        rw_sim_disk_arm(follower.sim.disk, &(struct rw_sim_faults){.cut_at = at});
        const int rc = rw_metalog_install(&follower.store, &s, &batches);
        is_cut = rw_sim_disk_is_cut(follower.sim.disk);
        rw_buf_deinit(&batches);
        (void)rw_metalog_close(&follower.store);
        rw_sim_disk_restart(follower.sim.disk, at);
        const int64_t last = open_store(&follower);
        assert_true(is_cut || rc == RW_OK);
        assert_int_equal(last, rc == RW_OK || follower.store.snapshot > 0 ? 2 : 100);
        node_deinit(&follower);
    }
    rw_buf_deinit(&s.bytes);
    node_deinit(&leader);
}

static void the_state_file_tells_who_wrote_it(void **state)
{
    static const char kafkas[] = "{\"leaderId\":100,\"leaderEpoch\":9,"
                                 "\"currentVoters\":[{\"voterId\":100},{\"voterId\":101}]}";
    struct node n;
    const struct rw_env *env = &n.sim.env;
    struct rw_quorum_state s, again;
    (void)state;
    node_init(&n);
    assert_int_equal(rw_quorum_state_read(env, "/data", 100, &s), RW_OK);
    assert_true(s.writer == RW_STATE_NONE && !s.was_kafkas);
    assert_int_equal(rw_file_replace(env, "/data/quorum-state", kafkas, sizeof(kafkas) - 1, true),
                     0);
    assert_int_equal(rw_quorum_state_read(env, "/data", 100, &s), RW_OK);
    assert_true(s.writer == RW_STATE_KAFKAS && s.other_voter == 101 && s.other_broker == -1);
    s.other_broker = 2;
    s.vote = (struct rw_raft_key){101, {{7}}};
    assert_int_equal(rw_quorum_state_write(env, "/data", &s), RW_OK);
    assert_int_equal(rw_quorum_state_read(env, "/data", 100, &again), RW_OK);
    assert_true(again.writer == RW_STATE_OURS && again.was_kafkas);
    assert_true(again.leader_epoch == 9 && again.n_voters == 2 && again.other_broker == 2);
    assert_true(again.vote.id == 101 && rw_uuid_eq(again.vote.directory, s.vote.directory));
    assert_int_equal(rw_file_replace(env, "/data/quorum-state", kafkas, 20, true), RW_OK);
    assert_int_equal(rw_quorum_state_read(env, "/data", 100, &s), RW_E_CORRUPT);
    node_deinit(&n);
}

static void a_full_disk_takes_a_vote_in_place_and_a_new_file_from_the_reserve(void **state)
{
    struct node n;
    const struct rw_env *env = &n.sim.env;
    const struct rw_space empty = {.total = 1 << 30, .available = 1 << 30},
                          tight = {.total = 1 << 30, .available = 8 << 20};
    struct rw_quorum_state s = {.leader_epoch = 9, .vote.id = -1}, again;
    struct rw_sim_disk_stats stats;
    (void)state;
    node_init(&n);
    const char *dir = n.store.dir;
    assert_int_equal(rw_reserve_fill(env, "/data", tight), RW_OK);
    assert_false(rw_reserve_spend(env, dir, RW_E_FULL));
    assert_int_equal(rw_reserve_fill(env, "/data", empty), RW_OK);
    assert_false(rw_reserve_spend(env, dir, RW_E_IO));
    for (; s.leader_epoch < 12; s.leader_epoch++, s.vote.id = -s.vote.id) {
        rw_sim_disk_stats(n.sim.disk, &stats);
        rw_sim_disk_set_capacity(n.sim.disk, stats.used);
        assert_int_equal(rw_quorum_state_replace(env, dir, &s), RW_E_FULL);
        assert_int_equal(rw_quorum_state_write(env, dir, &s), RW_OK);
        assert_int_equal(rw_quorum_state_read(env, dir, 1, &again), RW_OK);
        assert_true(again.leader_epoch == s.leader_epoch && again.vote.id == s.vote.id);
    }
    int left = 0;
    while (rw_reserve_spend(env, dir, RW_E_FULL))
        left++;
    assert_int_equal(left, 7);
    node_deinit(&n);
}

static uint32_t checksum(const struct node *n, int64_t from, int64_t to)
{
    uint32_t sum = 0;
    assert_true(rw_checksums_between(&n->store.checksums, from, to, &sum));
    return sum;
}

static void checksums_outlast_snapshots_and_restarts_and_show_a_fork(void **state)
{
    struct node leader, follower;
    uint32_t sum;
    (void)state;
    node_init(&leader);
    node_init(&follower);
    for (int change = 1; change <= 4; change++) {
        append_change(&leader, 1, change);
        assert_int_equal(rw_metalog_take(&follower.store, leader.store.batch), RW_OK);
        if (change == 2)
            assert_int_equal(rw_metalog_snapshot(&leader.store, &leader.image, 1), RW_OK);
    }
    assert_false(rw_checksums_between(&leader.store.checksums, 0, 4, &sum));
    assert_int_equal(checksum(&leader, 2, 4), checksum(&follower, 2, 4));
    append_change(&leader, 1, 5);
    append_change(&follower, 1, 99);
    assert_int_equal(rw_metalog_close(&leader.store), RW_OK);
    assert_int_equal(open_store(&leader), 5);
    assert_int_equal(checksum(&leader, 3, 4), checksum(&follower, 3, 4));
    assert_int_not_equal(checksum(&leader, 3, 5), checksum(&follower, 3, 5));
    assert_false(rw_checksums_between(&leader.store.checksums, 3, 6, &sum));
    node_deinit(&leader);
    node_deinit(&follower);
}

/* One step, and all that follows from it when the disk and the other voters agree at once. */
static void step_among_willing(struct rw_raft *r, struct rw_raft_event e)
{
    struct rw_raft_out out;
    assert_int_equal(rw_raft_step(r, &e, &out), RW_OK);
    for (size_t i = out.n; i-- > 0;) { /* the report of a write comes first */
        const struct rw_raft_action *a = &out.actions[i];
        const struct rw_raft_entry entry = {.mark = {rw_raft_end(r) + 1, r->ballot.epoch}};
        const struct rw_raft_reply yes = {
            .epoch = a->request.epoch, .leader = RW_RAFT_NOBODY, .is_granted = true};
        if (a->kind == RW_RAFT_WRITE_EPOCH)
            step_among_willing(r, (struct rw_raft_event){RW_RAFT_WRITTEN, e.now_us,
                                                         .entries = &entry, .n_entries = 1});
        else if (a->kind == RW_RAFT_SEND)
            step_among_willing(r, (struct rw_raft_event){RW_RAFT_REPLY, e.now_us,
                                                         .number = a->number, .reply = &yes});
    }
}

/* Behind a firewall that lets only its own calls pass, it would never commit anything. */
static void a_leader_whose_voters_answer_but_never_fetch_gives_way(void **state)
{
    const int64_t timeout_us = 1000000;
    const struct rw_raft_voters voters = {3, {{.key.id = 1}, {.key.id = 2}, {.key.id = 3}}};
    const struct rw_raft_settings settings = {
        .self = voters.items[0], .fetch_timeout_us = timeout_us, .election_timeout_us = timeout_us};
    struct rw_raft_outline log;
    struct rw_raft r;
    (void)state;
    assert_int_equal(rw_raft_outline_init(&log, &voters), RW_OK);
    assert_int_equal(rw_raft_outline_append(&log, (struct rw_raft_mark){1, 1}, NULL), RW_OK);
    rw_raft_init(&r, &settings, (struct rw_raft_ballot){1, voters.items[0].key}, &log);
    step_among_willing(&r, (struct rw_raft_event){.kind = RW_RAFT_TICK});
    assert_int_equal(r.role, RW_RAFT_LEADER);
    while (r.role == RW_RAFT_LEADER && r.now_us < 20 * timeout_us)
        step_among_willing(&r, (struct rw_raft_event){RW_RAFT_TICK, .now_us = r.wake_us});
    assert_int_not_equal(r.role, RW_RAFT_LEADER);
    assert_true(r.now_us > 4 * timeout_us); /* their disks may only be slow */
    rw_raft_deinit(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cut_takes_records_back_and_the_leaders_follow),
        cmocka_unit_test(a_power_cut_leaves_the_old_log_or_the_snapshot_alone),
        cmocka_unit_test(the_state_file_tells_who_wrote_it),
        cmocka_unit_test(a_full_disk_takes_a_vote_in_place_and_a_new_file_from_the_reserve),
        cmocka_unit_test(checksums_outlast_snapshots_and_restarts_and_show_a_fork),
        cmocka_unit_test(a_leader_whose_voters_answer_but_never_fetch_gives_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
