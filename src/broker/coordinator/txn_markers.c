/*
 * One marker's way to its partition and back. Markers are written even while producers are refused
 * for lack of disk space: they are small, and read_committed consumers wait for them.
 */
#include "broker/coordinator/transactions.h"

#include "broker/metadata/view.h"
#include "broker/partition/partitions_private.h"
#include "wire/error.h"

static int append_marker(const struct rw_marker_write *w, struct rw_partition *p)
{
    return rw_log_append_marker(p->log, &w->marker, p->part.leader_epoch,
                                rw_shard_wall_ms(p->shard));
}

static int16_t error_of(int code)
{
    return code == RW_E_REFUSED     ? RW_KERR_TRANSACTION_COORDINATOR_FENCED
           : code == RW_E_NOT_FOUND ? RW_KERR_KAFKA_STORAGE_ERROR
                                    : rw_kerr_from_code(code);
}

static void marker_returned(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_marker_write *w = RW_CONTAINER(m, struct rw_marker_write, msg);
    w->done(w);
    rw_cells_release(s);
}

static void send_back(struct rw_marker_write *w, int16_t error)
{
    w->error = error;
    w->msg.run = marker_returned;
    rw_shard_send(w->origin, &w->msg);
}

/* ---- ordinary partitions ---- */

/* A partition that closes because the broker stops still needs its marker. */
static int16_t partition_error(const struct rw_partition *p)
{
    return p->files.fate == RW_FATE_CLOSE ? RW_KERR_NOT_LEADER_OR_FOLLOWER : rw_partition_error(p);
}

static void marker_acked(struct rw_waiter *waiter)
{
    struct rw_marker_write *w = RW_CONTAINER(waiter, struct rw_marker_write, waiter);
    send_back(w, partition_error(w->partition));
}

static void write_when_open(struct rw_waiter *waiter)
{
    struct rw_marker_write *w = RW_CONTAINER(waiter, struct rw_marker_write, waiter);
    struct rw_partition *p = w->partition;
    waiter->wake = write_when_open;
    if (rw_partition_is_recovering(p)) {
        rw_partition_wait_log(p, waiter);
        return;
    }
    if (rw_partition_is_resting(p)) {
        rw_partition_wait_log(p, waiter);
        return;
    }
    int16_t error = partition_error(p);
    if (!error) {
        int rc = append_marker(w, p);
        rw_partition_wrote_directly(p, rc);
        error = rc ? error_of(rc) : partition_error(p);
    }
    if (error || rw_partition_has_reached(p, RW_MARK_COMMITTED, p->part.end)) {
        send_back(w, error);
        return;
    }
    waiter->offset = p->part.end;
    waiter->wake = marker_acked;
    rw_partition_wait(p, RW_MARK_COMMITTED, waiter);
}

static void marker_arrived(struct rw_shard *s, struct rw_msg *m)
{
    struct rw_marker_write *w = RW_CONTAINER(m, struct rw_marker_write, msg);
    w->partition = rw_cells_stopping(s) ? NULL : rw_partition_find(s, w->topic_id, w->index);
    if (w->partition)
        write_when_open(&w->waiter);
    else
        send_back(w, RW_KERR_NOT_LEADER_OR_FOLLOWER);
}

/* ---- internal topics: their cell is the only writer ---- */

static int16_t write_in_cell(struct rw_cell_ask *a, struct rw_partition *p)
{
    return error_of(append_marker(RW_CONTAINER(a, struct rw_marker_write, cell), p));
}

static void cell_answered(struct rw_cell_ask *a)
{
    struct rw_marker_write *w = RW_CONTAINER(a, struct rw_marker_write, cell);
    w->error = rw_kerr_retriable(a->ask.error) ? RW_KERR_NOT_LEADER_OR_FOLLOWER : a->ask.error;
    marker_returned(w->origin, &w->msg);
}

void rw_marker_send(struct rw_shard *s, struct rw_txn_partition to, struct rw_marker_write *w)
{
    const struct rw_meta_topic *topic = rw_meta_topic(&s->view->meta, to.topic);
    w->origin = s;
    rw_cells_hold(s);
    if (!topic || to.index < 0 || to.index >= topic->n_partitions) {
        send_back(w, RW_KERR_UNKNOWN_TOPIC_OR_PARTITION);
        return;
    }
    for (int kind = 0; kind < RW_COORDINATORS; kind++)
        if (rw_str_is(to.topic, rw_coordinator_topic(kind))) {
            w->cell = (struct rw_cell_ask){.kind = (enum rw_coordinator)kind,
                                           .index = to.index,
                                           .with_log = write_in_cell,
                                           .done = cell_answered};
            rw_cell_ask(s, &w->cell);
            return;
        }
    w->topic_id = topic->id;
    w->index = to.index;
    w->msg.run = marker_arrived;
    rw_shard_send(s->broker->shards[rw_partition_shard(s->broker, topic->id, to.index)], &w->msg);
}
