/* The transaction machine without a broker: the last epochs, waiting, and replay equals live. */
#include "../../property/property.h"

#include "base/mem.h"
#include "txn/state.h"
#include "wire/record.h"

enum { TIMEOUT_MS = 60000, EXPIRY_MS = 200000, PARTITIONS = 3, CLIENTS = 4 };

struct rig {
    struct rw_meta meta;
    struct rw_machine m;
    struct rw_buf log;
    int64_t next_id;
};

/* One request at a time; `ask.slot` is set while it is parked. */
struct client {
    struct rw_txn_producer is;
    bool v2;
    struct rw_ask ask;
    struct rw_init_producer_id_request init;
    struct rw_init_producer_id_response inited;
    struct rw_end_txn_request end;
    struct rw_end_txn_response ended;
    struct rw_txn_add add;
    struct rw_txn_partition partition;
    int16_t error;
};

static struct client client_of(const char *id, bool v2)
{
    return (struct client){.is = {rw_str(id), -1, -1}, .v2 = v2};
}

static void replay_into(struct rig *r, struct rw_machine *m)
{
    assert_int_equal(rw_machine_init(m, &rw_txn_machine, (uint64_t)r->next_id++ << 32), RW_OK);
    assert_int_equal(rw_machine_replay(m, rw_slice(r->log.p, r->log.n)), RW_OK);
}

static void drop_machine(struct rw_machine *m)
{
    struct rw_link orphans;
    rw_list_init(&orphans);
    rw_machine_deinit(m, &orphans);
}

static void restart(struct rig *r)
{
    const int64_t now = r->m.now_ms;
    if (r->m.state)
        drop_machine(&r->m);
    replay_into(r, &r->m);
    r->m.meta = &r->meta;
    r->m.now_ms = r->m.wall_ms = now;
    rw_txn_configure(&r->m, &(struct rw_txn_settings){TIMEOUT_MS, 100, EXPIRY_MS, 100});
    rw_machine_loaded(&r->m);
}

static void rig_init(struct rig *r)
{
    const struct rw_topic_record topic = {.name = RW_STR_LIT("t"), .topic_id = {{1}}};
    int32_t node = 1;
    *r = (struct rig){0};
    rw_meta_init(&r->meta);
    assert_int_equal(rw_meta_apply(&r->meta, RW_TOPIC_RECORD, &topic, NULL), RW_OK);
    for (int32_t i = 0; i < PARTITIONS; i++) {
        const struct rw_partition_record p = {.partition_id = i,
                                              .topic_id = topic.topic_id,
                                              .n_replicas = 1,
                                              .replicas = &node,
                                              .n_isr = 1,
                                              .isr = &node};
        assert_int_equal(rw_meta_apply(&r->meta, RW_PARTITION_RECORD, &p, NULL), RW_OK);
    }
    restart(r);
}

static void rig_deinit(struct rig *r)
{
    drop_machine(&r->m);
    rw_meta_deinit(&r->meta);
    rw_buf_deinit(&r->log);
}

static void take_answer(struct client *c, int16_t error, int64_t id, int16_t epoch)
{
    c->error = error;
    if (error)
        return;
    assert_true(id >= 0 && epoch >= 0 && epoch <= RW_TXN_EPOCH_LAST);
    c->is.id = id;
    c->is.epoch = epoch;
}

/* What the cell does after a decision. */
static void commit_decision(struct rig *r)
{
    rw_machine_seal(&r->m);
    rw_mem_fail_at(0, 0);
    if (r->m.code) {
        assert_int_equal(r->m.code, RW_E_NOMEM);
        restart(r);
        return;
    }
    rw_buf_add(&r->log, r->m.batches.p, r->m.batches.n);
    rw_buf_clear(&r->m.batches);
    for (struct rw_link *it; (it = rw_list_pop(&r->m.answered));) {
        struct client *c = RW_CONTAINER(it, struct client, ask.link);
        if (c->ask.decide == rw_txn_init_producer_id)
            take_answer(c, c->inited.error_code, c->inited.producer_id, c->inited.producer_epoch);
        if (c->ask.decide == rw_txn_end)
            take_answer(c, c->ended.error_code, c->ended.producer_id, c->ended.producer_epoch);
    }
}

static int16_t send_ask(struct rig *r, struct client *c, struct rw_ask ask)
{
    c->ask = ask;
    c->ask.version = c->v2 ? 5 : 4;
    rw_machine_ask(&r->m, &c->ask);
    commit_decision(r);
    return c->error;
}

static int16_t init_id(struct rig *r, struct client *c)
{
    c->init = (struct rw_init_producer_id_request){.transactional_id = c->is.transactional_id,
                                                   .transaction_timeout_ms = TIMEOUT_MS,
                                                   .producer_id = c->is.id,
                                                   .producer_epoch = c->is.epoch};
    c->inited.producer_id = r->next_id++;
    return send_ask(
        r, c,
        (struct rw_ask){.decide = rw_txn_init_producer_id, .in = &c->init, .out = &c->inited});
}

static int16_t add_partition(struct rig *r, struct client *c, int32_t index)
{
    c->partition = (struct rw_txn_partition){RW_STR_LIT("t"), index};
    c->add = (struct rw_txn_add){c->is, c->v2 ? RW_TXN_ADD_BY_WRITE : RW_TXN_ADD, 1, &c->partition,
                                 &c->error};
    return send_ask(r, c, (struct rw_ask){.decide = rw_txn_add_partitions, .out = &c->add});
}

static int16_t end_txn(struct rig *r, struct client *c, bool commit)
{
    c->end = (struct rw_end_txn_request){.transactional_id = c->is.transactional_id,
                                         .producer_id = c->is.id,
                                         .producer_epoch = c->is.epoch,
                                         .committed = commit};
    c->ended.producer_id = c->is.epoch == RW_TXN_EPOCH_LAST ? r->next_id++ : -1;
    return send_ask(r, c, (struct rw_ask){.decide = rw_txn_end, .in = &c->end, .out = &c->ended});
}

static struct rw_txn_markers *take_markers(struct rig *r)
{
    assert_false(rw_list_empty(&r->m.effects));
    return RW_CONTAINER(rw_list_pop(&r->m.effects), struct rw_txn_markers, effect.link);
}

/* failing: a bit for each partition. */
static void report_markers(struct rig *r, struct rw_txn_markers *k, uint64_t failing)
{
    struct client shell = {0};
    for (size_t i = 0; i < k->n; i++)
        k->targets[i].settled = !(failing >> k->targets[i].partition.index & 1);
    send_ask(r, &shell, (struct rw_ask){.decide = rw_txn_markers_attempted, .in = k});
    rw_free(k);
}

static void pass_time(struct rig *r, int64_t ms)
{
    r->m.wall_ms = r->m.now_ms += ms;
    rw_machine_tick(&r->m);
    commit_decision(r);
}

static const struct rw_txn_stored *stored_of(struct rig *r, const struct client *c)
{
    return &rw_txn_find(&r->m, c->is.transactional_id)->stored;
}

/* A rig in which the client has an ongoing transaction in this epoch. */
static void begin_at_epoch(struct rig *r, struct client *c, int16_t epoch)
{
    rig_init(r);
    assert_int_equal(init_id(r, c), 0);
    struct rw_txn_stored next = *stored_of(r, c);
    next.epoch = c->is.epoch = epoch;
    assert_true(rw_txn_store(&r->m, c->is.transactional_id, &next));
    assert_int_equal(add_partition(r, c, 0), 0);
}

static void last_epoch_ends_with_a_new_id_even_for_a_retry(void **state)
{
    struct rig r;
    struct client c = client_of("a", true);
    (void)state;
    begin_at_epoch(&r, &c, RW_TXN_EPOCH_LAST);
    struct client retry = c;
    assert_int_equal(end_txn(&r, &c, true), 0);
    assert_true(c.is.id != retry.is.id && c.is.epoch == 0);
    restart(&r);
    struct rw_txn_markers *k = take_markers(&r);
    assert_true(k->commit && k->producer.id == retry.is.id && k->producer.epoch == INT16_MAX);
    report_markers(&r, k, 0);
    restart(&r);
    assert_int_equal(end_txn(&r, &retry, false), RW_KERR_INVALID_TXN_STATE);
    assert_int_equal(end_txn(&r, &retry, true), 0);
    assert_true(retry.is.id == c.is.id && retry.is.epoch == 0);
    assert_int_equal(add_partition(&r, &c, 1), 0);
    rig_deinit(&r);
}

static void time_out_in_the_last_epoch_is_survived(void **state)
{
    (void)state;
    for (int v2 = 0; v2 < 2; v2++) {
        struct rig r;
        struct client c = client_of("a", v2);
        begin_at_epoch(&r, &c, RW_TXN_EPOCH_LAST);
        struct client retry = c;
        pass_time(&r, TIMEOUT_MS - 1);
        restart(&r);
        assert_int_equal(add_partition(&r, &c, 1), 0); /* neither restarts the time-out */
        pass_time(&r, 101);
        report_markers(&r, take_markers(&r), 0);
        assert_int_equal(v2 ? end_txn(&r, &c, false) : init_id(&r, &c), 0);
        assert_true(c.is.id != retry.is.id && c.is.epoch == 0);
        restart(&r);
        assert_int_equal(init_id(&r, &retry), 0);
        assert_true(retry.is.id == c.is.id && retry.is.epoch == 0);
        rig_deinit(&r);
    }
}

static void fencing_raises_the_epoch_once_while_markers_fail(void **state)
{
    struct rig r;
    struct client old = client_of("a", true), successor = old;
    (void)state;
    begin_at_epoch(&r, &old, 5);
    for (int i = 0; i < 10; i++) {
        init_id(&r, &successor);
        report_markers(&r, take_markers(&r), 1);
        assert_int_equal(successor.error, RW_KERR_CONCURRENT_TRANSACTIONS);
        pass_time(&r, 1000);
    }
    report_markers(&r, take_markers(&r), 0);
    assert_int_equal(end_txn(&r, &old, false), RW_KERR_PRODUCER_FENCED);
    assert_int_equal(init_id(&r, &successor), 0);
    assert_int_equal(successor.is.epoch, 7);
    rig_deinit(&r);
}

static void next_transaction_waits_for_the_latest_markers(void **state)
{
    struct rig r;
    struct client c = client_of("a", false);
    (void)state;
    begin_at_epoch(&r, &c, 0);
    assert_int_equal(end_txn(&r, &c, true), 0);
    struct rw_txn_markers *outdated = take_markers(&r);
    restart(&r);
    add_partition(&r, &c, 1);
    report_markers(&r, outdated, 0);
    assert_non_null(c.ask.slot);
    report_markers(&r, take_markers(&r), 0);
    assert_true(!c.ask.slot && c.error == 0 && stored_of(&r, &c)->n_partitions == 1);

    assert_int_equal(end_txn(&r, &c, true), 0);
    add_partition(&r, &c, 1);
    pass_time(&r, 5000);
    assert_true(!c.ask.slot && c.error == RW_KERR_CONCURRENT_TRANSACTIONS);
    rig_deinit(&r);
}

/* ---- random histories ---- */

static void assert_same_state(const struct rw_machine *live, const struct rw_machine *replayed)
{
    const struct rw_txn *t;
    assert_int_equal(rw_txn_count(live).ids, rw_txn_count(replayed).ids);
    assert_int_equal(rw_txn_count(live).open, rw_txn_count(replayed).open);
    for (size_t at = 0; (t = rw_map_next(&rw_txn_state(live)->txns, &at));) {
        const struct rw_txn_stored *x = &t->stored, *y = &rw_txn_find(replayed, t->id)->stored;
        assert_true(
            x->status == y->status && x->producer_id == y->producer_id && x->epoch == y->epoch &&
            x->last_epoch == y->last_epoch && x->previous_producer_id == y->previous_producer_id &&
            x->next_producer_id == y->next_producer_id && x->client_version == y->client_version &&
            x->timeout_ms == y->timeout_ms && x->started_ms == y->started_ms &&
            x->updated_ms == y->updated_ms && x->n_partitions == y->n_partitions);
        for (size_t i = 0; i < x->n_partitions; i++)
            assert_non_null(rw_txn_find_partition(y, &x->partitions[i]));
    }
}

/* Only the last record of each of the ids "a" and "b". */
static void replay_compacted(struct rig *r, struct rw_machine *m)
{
    struct rw_machine_record last[2] = {0};
    struct rw_records records = {0};
    struct rw_record record;
    struct rw_batch b;
    for (size_t at = 0; at < r->log.n; at += rw_batch_size(&b)) {
        assert_int_equal(rw_batch_decode(r->log.p + at, r->log.n - at, &b), RW_OK);
        assert_int_equal(rw_records_open(&records, r->log.p + at, rw_batch_size(&b)), RW_OK);
        while (rw_records_next(&records, &record) == 1)
            last[record.key.p[record.key.n - 1] - 'a'] =
                (struct rw_machine_record){.key = record.key, .value = record.value};
    }
    assert_int_equal(rw_machine_init(m, &rw_txn_machine, 1), RW_OK);
    for (int i = 0; i < 2; i++)
        assert_int_equal(rw_txn_machine.apply(m, &last[i]), RW_OK);
    rw_records_deinit(&records);
}

static void random_step(struct rig *r, struct client *c, struct rw_random *random)
{
    const uint64_t choice = rw_random_below(random, 20);
    if (choice == 0) {
        restart(r);
        return;
    }
    if (rw_random_below(random, 10) == 0)
        rw_mem_fail_at(1 + rw_random_below(random, 4), 0);
    if (choice < 7 && !rw_list_empty(&r->m.effects)) {
        report_markers(r, take_markers(r), choice == 1 ? rw_random_next(random) : 0);
    } else if (choice < 3 || c->ask.slot) {
        pass_time(r, 1 << rw_random_below(random, 19));
    } else if (choice < 6) {
        if (choice == 3)
            c->is.id = c->is.epoch = -1;
        init_id(r, c);
    } else if (choice < 15) {
        add_partition(r, c, (int32_t)rw_random_below(random, PARTITIONS + 1));
    } else {
        end_txn(r, c, choice & 1);
    }
}

static void random_history(struct rw_random *random)
{
    struct rig r;
    struct rw_machine other;
    struct client c[CLIENTS] = {client_of("a", true), client_of("a", false), client_of("b", true),
                                client_of("b", false)};
    begin_at_epoch(&r, &c[0], (int16_t)(RW_TXN_EPOCH_LAST - rw_random_below(random, 5)));
    for (int step = 1; step <= 200; step++) {
        random_step(&r, &c[rw_random_below(random, CLIENTS)], random);
        for (int i = 0; i < CLIENTS; i += 2) /* two instances never share an epoch */
            assert_true(c[i].is.id < 0 || c[i].is.id != c[i + 1].is.id ||
                        c[i].is.epoch != c[i + 1].is.epoch);
        if (step % 5)
            continue;
        (step % 2 ? replay_into : replay_compacted)(&r, &other);
        assert_same_state(&r.m, &other);
        drop_machine(&other);
    }
    for (int round = 0; round < 4; round++) { /* left alone, everything ends and expires */
        while (!rw_list_empty(&r.m.effects))
            report_markers(&r, take_markers(&r), 0);
        pass_time(&r, 2 * EXPIRY_MS);
    }
    assert_int_equal(rw_txn_count(&r.m).ids, 0);
    rig_deinit(&r);
}

static void a_retry_before_version_2_is_confirmed_by_a_record(void **state)
{
    struct rig r;
    struct client c = client_of("a", false);
    (void)state;
    begin_at_epoch(&r, &c, 0);
    int64_t end = r.m.end;
    assert_int_equal(add_partition(&r, &c, 0), 0);
    assert_int_equal(r.m.end, end + 1);
    assert_int_equal(end_txn(&r, &c, true), 0);
    report_markers(&r, take_markers(&r), 0);
    end = r.m.end;
    assert_int_equal(end_txn(&r, &c, false), RW_KERR_INVALID_TXN_STATE);
    assert_int_equal(r.m.end, end);
    assert_int_equal(end_txn(&r, &c, true), 0);
    assert_int_equal(r.m.end, end + 1);
    assert_int_equal(stored_of(&r, &c)->status, RW_TXN_COMPLETE_COMMIT);
    assert_true(rw_list_empty(&r.m.effects));
    rig_deinit(&r);
}

static void replay_equals_live(void **state)
{
    (void)state;
    for_each_seed(random_history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(last_epoch_ends_with_a_new_id_even_for_a_retry),
        cmocka_unit_test(time_out_in_the_last_epoch_is_survived),
        cmocka_unit_test(fencing_raises_the_epoch_once_while_markers_fail),
        cmocka_unit_test(next_transaction_waits_for_the_latest_markers),
        cmocka_unit_test(a_retry_before_version_2_is_confirmed_by_a_record),
        property_test(replay_equals_live),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
