/* What the quorum's leader answers to observers, and its state file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>
#include "base/mem.h"
#include "broker/quorum/serve.h"
#include "broker/quorum/state_file.h"
#include "log/checkpoint.h"
#include "meta/replay.h"
#include "sim/env.h"
#include "wire/error.h"

struct world {
    struct rw_sim_env sim;
    struct rw_log_dir_identity self;
    struct rw_quorum quorum;
    struct rw_meta image;
    struct rw_arena arena;
};

static void commit_log(struct world *w)
{
    assert_int_equal(rw_log_flush(w->quorum.store.log, &w->quorum.committed), RW_OK);
}

static void append_change(struct world *w)
{
    struct rw_meta_records list = {.arena = &w->arena};
    struct rw_producer_ids_record *r = rw_meta_add(&list, RW_PRODUCER_IDS_RECORD);
    r->next_producer_id = w->image.next_producer_id + 1;
    assert_int_equal(rw_metalog_append(&w->quorum.store, &list, 1), RW_OK);
    assert_int_equal(rw_meta_replay_batches(&w->image, w->quorum.store.batch, NULL), RW_OK);
}

/* Offsets 0 and 1 in epoch 1, 2 and 3 in epoch 2. */
static int setup(void **state)
{
    struct world *w = *state = calloc(1, sizeof(*w));
    struct rw_buf none = {0};
    rw_sim_env_init(&w->sim, 11, NULL);
    w->self = (struct rw_log_dir_identity){.cluster_id = "ours", .node_id = 100};
    w->quorum.self = &w->self;
    rw_meta_init(&w->image);
    rw_arena_init(&w->arena, 0);
    assert_int_equal(w->sim.env.vfs->ops->mkdir(w->sim.env.vfs, "/data"), RW_OK);
    assert_int_equal(rw_metalog_open(&w->quorum.store, &w->sim.env, "/data", false, &none), RW_OK);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(rw_metalog_begin_epoch(&w->quorum.store, 100, 0, 1), RW_OK);
        append_change(w);
    }
    commit_log(w);
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;
    int rc = rw_metalog_close(&w->quorum.store);
    rw_free(w->quorum.observers);
    rw_meta_deinit(&w->image);
    rw_arena_deinit(&w->arena);
    rw_sim_env_deinit(&w->sim);
    free(w);
    return rc;
}

static struct rw_fetch_request fetch_of(struct world *w, int64_t offset, int32_t last_epoch)
{
    struct rw_fetch_request in;
    rw_fetch_request_init(&in);
    in.replica_state.replica_id = 1;
    in.n_topics = 1;
    in.topics = rw_arena_zalloc(&w->arena, sizeof(*in.topics));
    in.topics->topic_id.b[15] = 1;
    in.topics->n_partitions = 1;
    in.topics->partitions = rw_arena_zalloc(&w->arena, sizeof(*in.topics->partitions));
    *in.topics->partitions = (struct rw_fetch_request_partition){
        .current_leader_epoch = 2, .fetch_offset = offset, .last_fetched_epoch = last_epoch};
    return in;
}

static struct rw_fetch_response_partition answer_to(struct world *w, struct rw_fetch_request in)
{
    struct rw_fetch_response out;
    rw_fetch_response_init(&out);
    assert_int_equal(rw_quorum_fetch(&w->quorum, &in, &w->arena, &out), RW_OK);
    if (out.error_code)
        return (struct rw_fetch_response_partition){.error_code = out.error_code};
    return *out.responses->partitions;
}

static int64_t changes_in(const uint8_t *p, size_t n)
{
    struct rw_meta image;
    rw_meta_init(&image);
    assert_int_equal(rw_meta_replay_batches(&image, rw_slice(p, n), NULL), RW_OK);
    const int64_t changes = image.next_producer_id;
    rw_meta_deinit(&image);
    return changes;
}

static void only_committed_records_are_sent(void **state)
{
    struct world *w = *state;
    const struct rw_fetch_request at_end = fetch_of(w, 4, 2);
    append_change(w);
    struct rw_wire_records all = answer_to(w, fetch_of(w, 0, 0)).records;
    assert_int_equal(changes_in(all.p, all.n), 2);
    assert_true(rw_quorum_has_no_news(&w->quorum, &at_end));
    commit_log(w);
    assert_false(rw_quorum_has_no_news(&w->quorum, &at_end));
    all = answer_to(w, at_end).records;
    assert_int_equal(changes_in(all.p, all.n), 3);
}

static void another_history_gets_no_records(void **state)
{
    struct world *w = *state;
    struct rw_fetch_request in = fetch_of(w, 0, 0);
    in.topics->partitions->current_leader_epoch = 0;
    assert_int_equal(answer_to(w, in).error_code, RW_KERR_FENCED_LEADER_EPOCH);
    assert_int_equal(answer_to(w, in).current_leader.leader_epoch, 2);
    in.cluster_id = RW_STR_LIT("theirs");
    assert_int_equal(answer_to(w, in).error_code, RW_KERR_INCONSISTENT_CLUSTER_ID);
    assert_int_equal(answer_to(w, fetch_of(w, 2, 1)).diverging_epoch.end_offset, -1);
    assert_int_equal(answer_to(w, fetch_of(w, 3, 1)).diverging_epoch.end_offset, 2);
    assert_int_equal(answer_to(w, fetch_of(w, 3, 1)).records.n, 0);
    assert_int_equal(answer_to(w, fetch_of(w, 9, 2)).diverging_epoch.end_offset, 4);
    assert_true(answer_to(w, fetch_of(w, 3, 7)).diverging_epoch.end_offset >= 0);
}

static void a_snapshot_comes_in_pieces_and_the_log_goes_on_from_it(void **state)
{
    struct world *w = *state;
    struct rw_metalog *m = &w->quorum.store;
    const struct rw_fetch_request behind = fetch_of(w, 2, 1);
    struct rw_snapshot s;
    assert_int_equal(rw_metalog_capture(m, &w->image, 1, &s), RW_OK);
    append_change(w);
    commit_log(w);
    assert_int_equal(rw_metalog_store(m, &s), RW_OK);
    rw_metalog_adopt(m, &s);
    assert_non_null(rw_quorum_note_fetch(&w->quorum, &behind, 50));
    assert_true(rw_quorum_is_needed(&w->quorum, s.offset, 50));
    assert_false(rw_quorum_is_needed(&w->quorum, s.offset, 51));
    assert_int_equal(rw_metalog_trim(m), RW_OK);
    assert_int_equal(answer_to(w, behind).snapshot_id.end_offset, 4);

    struct rw_fetch_snapshot_request_partition p = {.current_leader_epoch = 2,
                                                    .snapshot_id = {4, 2}};
    struct rw_fetch_snapshot_request_topic t = {RW_STR_LIT("__cluster_metadata"), 1, &p};
    const struct rw_fetch_snapshot_request in = {RW_STR_NULL, 1, .max_bytes = 50, 1, &t};
    struct rw_buf bytes = {0};
    for (int16_t error = 0; error != RW_KERR_POSITION_OUT_OF_RANGE; p.position = (int64_t)bytes.n) {
        struct rw_fetch_snapshot_response out = {0};
        assert_int_equal(rw_quorum_fetch_snapshot(&w->quorum, &in, &w->arena, &out), RW_OK);
        const struct rw_wire_records piece = out.topics->partitions->unaligned_records;
        error = out.topics->partitions->error_code;
        assert_true(error == RW_KERR_POSITION_OUT_OF_RANGE || (piece.n > 0 && piece.n <= 50));
        rw_buf_add(&bytes, piece.p, piece.n);
    }
    assert_int_equal(changes_in(bytes.p, bytes.n), 2);
    rw_buf_deinit(&bytes);
    const struct rw_wire_records rest = answer_to(w, fetch_of(w, 4, 2)).records;
    assert_int_equal(changes_in(rest.p, rest.n), 3);
}

static void the_state_file_tells_who_wrote_it(void **state)
{
    static const char kafkas[] = "{\"leaderId\":100,\"leaderEpoch\":9,"
                                 "\"currentVoters\":[{\"voterId\":100},{\"voterId\":101}]}";
    const struct rw_env *env = &((struct world *)*state)->sim.env;
    struct rw_quorum_state s, again;
    assert_int_equal(rw_quorum_state_read(env, "/data", 100, &s), RW_OK);
    assert_true(s.writer == RW_STATE_NONE && !s.was_kafkas);
    assert_int_equal(rw_file_replace(env, "/data/quorum-state", kafkas, sizeof(kafkas) - 1, true),
                     0);
    assert_int_equal(rw_quorum_state_read(env, "/data", 100, &s), RW_OK);
    assert_true(s.writer == RW_STATE_KAFKAS && s.other_voter == 101 && s.other_broker == -1);
    s.other_broker = 2;
    assert_int_equal(rw_quorum_state_write(env, "/data", &s), RW_OK);
    assert_int_equal(rw_quorum_state_read(env, "/data", 100, &again), RW_OK);
    assert_true(again.writer == RW_STATE_OURS && again.was_kafkas);
    assert_true(again.leader_epoch == 9 && again.other_voter == -1 && again.other_broker == 2);
    assert_int_equal(rw_file_replace(env, "/data/quorum-state", kafkas, 20, true), RW_OK);
    assert_int_equal(rw_quorum_state_read(env, "/data", 100, &s), RW_E_CORRUPT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_committed_records_are_sent, setup, teardown),
        cmocka_unit_test_setup_teardown(another_history_gets_no_records, setup, teardown),
        cmocka_unit_test_setup_teardown(a_snapshot_comes_in_pieces_and_the_log_goes_on_from_it,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(the_state_file_tells_who_wrote_it, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
