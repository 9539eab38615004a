/*
 * From Prepare to Complete: attempts to write the markers, until every partition has its own.
 *
 * The producer's next request usually arrives meanwhile. Kafka refuses it, and the client backs
 * off. Here it waits, and its record shares one sync with the Complete record.
 *
 * Only the report of the latest attempt counts. A marker of an earlier one may still be on its way
 * when the next transaction begins; the partition knows it by the effect's offset
 * (log/write/txn.c).
 */
#include "base/backoff.h"
#include "base/text.h"
#include "txn/state.h"

#include "base/mem.h"

enum {
    WAITING_MAX = 64,
    WAIT_MS = 2000,
    FIRST_RETRY_MS = 20,
    RETRY_MS = 500,
    NO_REPORT_MS = 30000
};

struct rw_txn_ending {
    uint64_t attempt;
    int64_t retry_ms;
    bool is_slow; /* requests no longer wait */
    size_t n_waiting;
    struct rw_ask *waiting[WAITING_MAX];
    bool settled[]; /* by the transaction's partitions */
};

int16_t rw_txn_await_markers(struct rw_machine *m, const struct rw_txn *t, struct rw_ask *a)
{
    struct rw_txn_ending *e = t->ending;
    if (!e->is_slow && e->n_waiting < WAITING_MAX)
        rw_ask_park(m, a, &e->waiting[e->n_waiting++]);
    return RW_KERR_CONCURRENT_TRANSACTIONS;
}

static void decide_waiting(struct rw_machine *m, struct rw_txn_ending *e)
{
    e->is_slow = true;
    for (size_t i = 0; i < e->n_waiting; i++) {
        struct rw_ask *a = e->waiting[i];
        if (!a)
            continue;
        rw_ask_answer(m, a);
        if (m->code == RW_OK)
            a->decide(m, a);
    }
}

/* ---- attempts ---- */

static void emit_markers(struct rw_machine *m, const struct rw_txn *t)
{
    const struct rw_txn_stored *s = &t->stored;
    size_t size = sizeof(struct rw_txn_markers) + (size_t)t->id.n;
    for (size_t i = 0; i < s->n_partitions; i++)
        size += sizeof(struct rw_txn_target) + (size_t)s->partitions[i].topic.n;
    struct rw_txn_markers *k = rw_zalloc(size);
    if (!k) {
        rw_machine_fail(m, RW_E_NOMEM);
        return;
    }
    char *names = (char *)&k->targets[s->n_partitions];
    k->producer = (struct rw_txn_producer){rw_text_move(t->id, &names), s->producer_id, s->epoch};
    k->coordinator_epoch = m->epoch;
    k->commit = s->status == RW_TXN_PREPARE_COMMIT;
    k->raises_epoch = s->client_version >= 2;
    k->timed_out = t->is_timing_out;
    /* The seed tells it from attempts that began before the machine was loaded again. */
    k->attempt = t->ending->attempt = m->seed + ++rw_txn_state(m)->attempts;
    for (size_t i = 0; i < s->n_partitions; i++)
        if (!t->ending->settled[i])
            k->targets[k->n++].partition = (struct rw_txn_partition){
                rw_text_move(s->partitions[i].topic, &names), s->partitions[i].index};
    rw_machine_emit(m, &k->effect);
}

static void retry_markers(struct rw_machine *m, struct rw_deadline *d)
{
    emit_markers(m, RW_CONTAINER(d, struct rw_txn, deadline));
    rw_deadline_start(m, d, NO_REPORT_MS, retry_markers);
}

static void stop_waiting(struct rw_machine *m, struct rw_deadline *d)
{
    decide_waiting(m, RW_CONTAINER(d, struct rw_txn, deadline)->ending);
    rw_deadline_start(m, d, NO_REPORT_MS, retry_markers);
}

void rw_txn_begin_markers(struct rw_machine *m, struct rw_txn *t)
{
    t->ending = rw_zalloc(sizeof(*t->ending) + t->stored.n_partitions * sizeof(bool));
    if (!t->ending) {
        rw_machine_fail(m, RW_E_NOMEM);
        return;
    }
    emit_markers(m, t);
    rw_deadline_start(m, &t->deadline, WAIT_MS, stop_waiting);
}

/* ---- reports ---- */

static void complete_txn(struct rw_machine *m, struct rw_txn *t)
{
    struct rw_txn_ending *ending = t->ending;
    struct rw_txn_stored next = t->stored;
    next.status =
        next.status == RW_TXN_PREPARE_COMMIT ? RW_TXN_COMPLETE_COMMIT : RW_TXN_COMPLETE_ABORT;
    next.n_partitions = 0;
    if (next.next_producer_id >= 0)
        rw_txn_change_producer_id(&next, next.next_producer_id);
    t->ending = NULL;
    rw_txn_store(m, t->id, &next);
    decide_waiting(m, ending);
    rw_free(ending);
}

void rw_txn_markers_attempted(struct rw_machine *m, struct rw_ask *a)
{
    const struct rw_txn_markers *k = a->in;
    struct rw_txn *t = rw_txn_find(m, k->producer.transactional_id);
    if (!t || !t->ending || t->ending->attempt != k->attempt)
        return;
    bool all = true;
    for (size_t i = 0, target = 0; i < t->stored.n_partitions; i++) {
        if (!t->ending->settled[i])
            t->ending->settled[i] = k->targets[target++].settled;
        all &= t->ending->settled[i];
    }
    if (all) {
        complete_txn(m, t);
        return;
    }
    decide_waiting(m, t->ending);
    /* Soon at first: as a rule a partition has only changed its leader. */
    t->ending->retry_ms = rw_backoff_after(FIRST_RETRY_MS, RETRY_MS, t->ending->retry_ms);
    rw_deadline_start(m, &t->deadline, t->ending->retry_ms, retry_markers);
}
