/*
 * EndTxn. The Prepare record decides the outcome, so the answer does not wait for the markers.
 * Under transaction version 2 every end raises the epoch, and the answer carries the next one.
 */
#include "txn/state.h"

enum { END_TXN_FENCED_SINCE = 2, END_TXN_ABORTABLE_SINCE = 4, END_TXN_V2_SINCE = 5 };

static bool store_prepared(struct rw_machine *m, const struct rw_txn *t, struct rw_txn_stored *next,
                           bool commit)
{
    struct rw_txn_counts *counts = &rw_txn_state(m)->counts;
    counts->committed += commit;
    counts->aborted += !commit;
    next->status = commit ? RW_TXN_PREPARE_COMMIT : RW_TXN_PREPARE_ABORT;
    return rw_txn_store(m, t->id, next);
}

bool rw_txn_force_abort(struct rw_machine *m, const struct rw_txn *t, bool may_resume)
{
    struct rw_txn_stored next = t->stored;
    next.last_epoch = may_resume ? next.epoch : RW_NO_PRODUCER_EPOCH;
    if (next.epoch <= RW_TXN_EPOCH_LAST)
        next.epoch++;
    else /* Kafka can leave such a transaction; only a marker of the same epoch can end it */
        next.client_version = 0;
    return store_prepared(m, t, &next, false);
}

static int16_t check_same_outcome(const struct rw_txn *t, bool commit)
{
    return t->stored.status == (commit ? RW_TXN_COMPLETE_COMMIT : RW_TXN_COMPLETE_ABORT)
               ? RW_KERR_NONE
               : RW_KERR_INVALID_TXN_STATE;
}

static int16_t end_in_same_epoch(struct rw_machine *m, const struct rw_txn *t, bool commit)
{
    struct rw_txn_stored next = t->stored;
    if (next.status != RW_TXN_ONGOING) {
        const int16_t error = check_same_outcome(t, commit);
        if (!error) /* it may only look like a retry: see README.md */
            rw_txn_store(m, t->id, &next);
        return error;
    }
    next.client_version = 0;
    store_prepared(m, t, &next, commit);
    return RW_KERR_NONE;
}

static int16_t end_with_new_epoch(struct rw_machine *m, const struct rw_txn *t, bool commit,
                                  int64_t unused_id)
{
    struct rw_txn_stored next = t->stored;
    if (next.status != RW_TXN_ONGOING) {
        /* An abort of nothing is legal: the client can not know whether its first write arrived. */
        if (commit)
            return RW_KERR_INVALID_TXN_STATE;
        next.started_ms = m->wall_ms;
    }
    next.client_version = 2;
    next.last_epoch = next.epoch++;
    if (next.epoch > RW_TXN_EPOCH_LAST)
        next.next_producer_id = unused_id;
    store_prepared(m, t, &next, commit);
    return RW_KERR_NONE;
}

/* The answer to an end was lost, or the transaction has timed out. */
static int16_t repeat_end(struct rw_machine *m, const struct rw_txn *t, bool commit,
                          int64_t unused_id)
{
    struct rw_txn_stored next = t->stored;
    if (next.status == RW_TXN_EMPTY || next.status == RW_TXN_ONGOING)
        return RW_KERR_PRODUCER_FENCED;
    const int16_t error = check_same_outcome(t, commit);
    if (!error && next.epoch > RW_TXN_EPOCH_LAST) { /* the time-out used up the last epoch */
        rw_txn_change_producer_id(&next, unused_id);
        rw_txn_store(m, t->id, &next);
    }
    return error;
}

/* The leaders of an undeleted topic abort what was written to it before the deletion. */
static bool spans_undeletion(const struct rw_machine *m, const struct rw_txn_stored *s)
{
    for (size_t i = 0; s->status == RW_TXN_ONGOING && i < s->n_partitions; i++) {
        const struct rw_meta_topic *topic = rw_meta_topic(m->meta, s->partitions[i].topic);
        if (topic && topic->undeleted.epoch > 0 && s->started_ms <= topic->undeleted.ms)
            return true;
    }
    return false;
}

static int16_t decide_end(struct rw_machine *m, struct rw_ask *a, const struct rw_txn *t,
                          int64_t unused_id)
{
    const struct rw_end_txn_request *in = a->in;
    const bool v2 = a->version >= END_TXN_V2_SINCE;
    if (!t)
        return in->transactional_id.n ? RW_KERR_INVALID_PRODUCER_ID_MAPPING
                                      : RW_KERR_INVALID_REQUEST;
    if (rw_txn_is_prepared(&t->stored))
        return rw_txn_await_markers(m, t, a);
    if (v2 && rw_txn_is_retry(&t->stored, in->producer_id, in->producer_epoch))
        return repeat_end(m, t, in->committed, unused_id);
    if (in->producer_id != t->stored.producer_id)
        return RW_KERR_INVALID_PRODUCER_ID_MAPPING;
    if (in->producer_epoch != t->stored.epoch || in->producer_epoch > RW_TXN_EPOCH_LAST)
        return a->version < END_TXN_FENCED_SINCE ? RW_KERR_INVALID_PRODUCER_EPOCH
                                                 : RW_KERR_PRODUCER_FENCED;
    if (in->committed && spans_undeletion(m, &t->stored))
        return a->version < END_TXN_ABORTABLE_SINCE ? RW_KERR_INVALID_TXN_STATE
                                                    : RW_KERR_TRANSACTION_ABORTABLE;
    return v2 ? end_with_new_epoch(m, t, in->committed, unused_id)
              : end_in_same_epoch(m, t, in->committed);
}

void rw_txn_end(struct rw_machine *m, struct rw_ask *a)
{
    const struct rw_end_txn_request *in = a->in;
    struct rw_end_txn_response *out = a->out;
    const struct rw_txn *t = rw_txn_find(m, in->transactional_id);
    out->error_code = decide_end(m, a, t, out->producer_id);
    if (a->slot)
        return;
    if (out->error_code) {
        out->producer_id = RW_NO_PRODUCER_ID;
        return;
    }
    const bool changes_id = t->stored.next_producer_id >= 0;
    out->producer_id = changes_id ? t->stored.next_producer_id : t->stored.producer_id;
    out->producer_epoch = changes_id ? 0 : t->stored.epoch;
}
