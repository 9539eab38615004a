/*
 * Before a batch opens a transaction in a partition, the coordinator must know that partition
 * (KIP-890); otherwise nobody would ever write its marker.
 *
 * A shard has one question under way for each producer, about all partitions that one round of
 * appends needed. Later batches of that producer queue behind it, so their order is kept.
 *
 * While the coordinator moves, batches are held and asked about again. If one were refused and the
 * next let in, a log that does not know the producer yet would not notice the gap.
 */
#include "broker/coordinator/transactions.h"

#include "base/hash.h"
#include "base/mem.h"
#include "broker/partition/partitions_private.h"
#include "wire/error.h"

enum { ASK_AGAIN_US = 50000 };

struct question {
    struct rw_shard *shard;
    struct rw_txn_add_ask ask;
    struct rw_link held; /* struct rw_txn_held, in order of arrival */
    size_t n_held;       /* at most; some may have given up */
    struct rw_msg turn;
    struct rw_timer pause;
    struct rw_arena arena; /* the question outlives requests that give up */
};

static uint64_t hash_producer(const struct rw_shard *s, const struct rw_txn_producer *p)
{
    const uint64_t seed = rw_hash_int((uint64_t)s->broker->started_us, p->id) + (uint64_t)p->epoch;
    return rw_hash_seeded(seed, p->transactional_id.p, (size_t)p->transactional_id.n);
}

static bool is_about(const void *question, const void *key)
{
    const struct rw_txn_add *x = &((const struct question *)question)->ask.add, *y = key;
    return x->producer.id == y->producer.id && x->producer.epoch == y->producer.epoch &&
           x->mode == y->mode &&
           rw_str_eq(x->producer.transactional_id, y->producer.transactional_id);
}

/* ---- the answer ---- */

/* A single broker has nothing to wait for but its own disk. */
static bool will_pass(const struct rw_shard *s, int16_t error)
{
    return rw_config_broker(s->config)->is_clustered &&
           (error == RW_KERR_NOT_COORDINATOR || error == RW_KERR_CONCURRENT_TRANSACTIONS ||
            error == RW_KERR_COORDINATOR_NOT_AVAILABLE ||
            error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION);
}

static void release_batch(const struct question *q, struct rw_txn_held *h)
{
    struct rw_partition *p = rw_partition_find(q->shard, h->topic_id, h->index);
    if (!p) {
        h->refused(h, RW_KERR_UNKNOWN_TOPIC_OR_PARTITION);
        return;
    }
    int16_t error = RW_KERR_OPERATION_NOT_ATTEMPTED;
    if (h->asked_as >= 0 && h->leader_epoch == p->part.leader_epoch)
        error = q->ask.add.errors[h->asked_as];
    /* A batch without an answer goes back unverified, and returns here if it still has to. */
    if (error && error != RW_KERR_OPERATION_NOT_ATTEMPTED &&
        error != RW_KERR_COORDINATOR_LOAD_IN_PROGRESS && !will_pass(q->shard, error)) {
        h->refused(h, error);
        return;
    }
    if (!error)
        h->append->append.args.txn_token = h->token;
    rw_list_insert_before(p->appends.next, &h->append->link);
    rw_partition_write_soon(p);
}

/* From the last batch to the first, because each goes to the front of its partition's queue. */
static void end_question(struct question *q, int16_t error)
{
    rw_map_remove(&q->shard->partitions->txn_questions,
                  hash_producer(q->shard, &q->ask.add.producer), q);
    while (!rw_list_empty(&q->held)) {
        struct rw_txn_held *h = RW_CONTAINER(q->held.prev, struct rw_txn_held, link);
        rw_list_remove(&h->link);
        if (error)
            h->refused(h, error);
        else
            release_batch(q, h);
    }
    rw_cells_release(q->shard);
    rw_arena_deinit(&q->arena);
    rw_free(q);
}

static void pause_ended(struct rw_timer *t)
{
    end_question(RW_CONTAINER(t, struct question, pause), RW_KERR_NONE);
}

static void question_answered(struct rw_txn_add_ask *a)
{
    struct question *q = RW_CONTAINER(a, struct question, ask);
    bool again = false;
    for (size_t i = 0; i < a->add.n; i++)
        again |= will_pass(q->shard, a->add.errors[i]);
    q->pause.fire = pause_ended;
    if (again)
        rw_timer_start_in(q->shard->loop, &q->pause, ASK_AGAIN_US);
    else
        end_question(q, RW_KERR_NONE);
}

/* ---- the question ---- */

static bool list_partitions(struct question *q)
{
    struct rw_txn_add *add = &q->ask.add;
    add->partitions = rw_arena_array(&q->arena, q->n_held, sizeof(*add->partitions));
    add->errors = rw_arena_array(&q->arena, q->n_held, sizeof(*add->errors));
    if (!add->partitions || !add->errors)
        return false;
    RW_LIST_EACH (it, &q->held) {
        struct rw_txn_held *h = RW_CONTAINER(it, struct rw_txn_held, link);
        const struct rw_partition *p = rw_partition_find(q->shard, h->topic_id, h->index);
        if (!p)
            continue;
        const struct rw_str topic = rw_arena_str(&q->arena, p->topic);
        if (!topic.p)
            return false;
        h->token = p->part.end;
        h->leader_epoch = p->part.leader_epoch;
        h->asked_as = (int32_t)add->n;
        add->partitions[add->n++] = (struct rw_txn_partition){topic, h->index};
    }
    return true;
}

static void send_question(struct rw_shard *s, struct rw_msg *m)
{
    struct question *q = RW_CONTAINER(m, struct question, turn);
    if (list_partitions(q))
        rw_txn_ask_add_anywhere(s, &q->ask);
    else
        end_question(q, RW_KERR_COORDINATOR_NOT_AVAILABLE);
}

/* NULL: no memory. */
static struct question *find_or_begin_question(struct rw_shard *s, const struct rw_txn_add *about)
{
    const uint64_t hash = hash_producer(s, &about->producer);
    const struct rw_str id = about->producer.transactional_id;
    struct question *q = rw_map_get(&s->partitions->txn_questions, hash, is_about, about);
    if (q)
        return q;
    q = rw_alloc(sizeof(*q) + (size_t)id.n);
    if (!q || rw_map_put(&s->partitions->txn_questions, hash, q)) {
        rw_free(q);
        return NULL;
    }
    *q = (struct question){
        .shard = s, .ask = {.add = *about, .done = question_answered}, .turn.run = send_question};
    q->ask.add.producer.transactional_id.p = memcpy(q + 1, id.p, (size_t)id.n);
    rw_list_init(&q->held);
    rw_arena_init(&q->arena, 0);
    rw_cells_hold(s);
    rw_shard_send(s, &q->turn);
    return q;
}

void rw_txn_verify(struct rw_partition *p, struct rw_str transactional_id, struct rw_txn_held *h)
{
    const struct rw_append *a = &h->append->append;
    struct rw_batch batch;
    struct question *q = NULL;
    if (!rw_cells_stopping(p->shard) && rw_batch_decode(a->bytes, a->n, &batch) == RW_OK) {
        const struct rw_txn_add about = {
            .producer = {transactional_id, batch.producer_id, batch.producer_epoch},
            .mode = a->args.txn_v2 ? RW_TXN_ADD_BY_WRITE : RW_TXN_VERIFY};
        q = find_or_begin_question(p->shard, &about);
    }
    if (!q) {
        h->refused(h, RW_KERR_COORDINATOR_NOT_AVAILABLE);
        return;
    }
    h->topic_id = p->topic_id;
    h->index = p->index;
    h->asked_as = -1;
    rw_list_push(&q->held, &h->link);
    q->n_held++;
}
