/*
 * Fetches the batches that damage has taken from the other replicas, one after the other, and
 * writes them over it. A replica shows only committed records, so whichever answers has the right
 * ones, and no role changes.
 */
#include "broker/replica/scrubber.h"

#include <inttypes.h>
#include "base/order.h"
#include "broker/metrics/metrics.h"
#include "wire/error.h"
#include "broker/partition/troubles.h"

enum { FETCH_VERSION = 17, ANY_REPLICA = -2, TIMEOUT_US = 10000000, BYTES_MAX = 16 << 20 };

static void ask_next_replica(struct rw_scrubber *s);
static void fetch_batches(struct rw_scrubber *s);

static void report(const struct rw_scrubber *s, enum rw_level level, const char *words)
{
    rw_diag(s->shard->env->diag, level, "scrubber", words,
            rw_kv_str("dir", s->current->partition->dir), rw_kv_int("offset", s->scrub.offset),
            rw_kv_int("below", s->scrub.damage_below), rw_kv_uint("bytes", s->scrub.damage_bytes));
}

void rw_repair_end(struct rw_scrubber *s)
{
    rw_list_remove(&s->to_patch.link);
    rw_peer_free(s->peer);
    s->peer = NULL;
    rw_buf_deinit(&s->batches);
    rw_arena_deinit(&s->arena);
    rw_arena_init(&s->arena, 0);
}

/* What the others have does not fit in: bytes are missing here, or they have compacted further. */
static void copy_anew(struct rw_scrubber *s)
{
    struct rw_partition *p = s->current->partition;
    rw_partition_trouble_begin(p, RW_TROUBLE_LOG_DAMAGED,
                               "the damage at offset %" PRId64 " cannot be repaired in place; the "
                               "log is copied anew when the other replicas can do without it",
                               s->scrub.offset);
    rw_repair_end(s);
    rw_scrubber_leave_damage(s);
    rw_partition_step(p, (struct rw_part_event){.kind = RW_PART_HOLE_FOUND});
    if (p->replica->fetcher)
        rw_fetcher_changed(p->replica);
}

static void try_later(struct rw_scrubber *s)
{
    rw_repair_end(s);
    rw_scrubber_put_off_damage(s);
}

static void report_failure(const struct rw_scrubber *s)
{
    rw_partition_trouble_begin(
        s->current->partition, RW_TROUBLE_LOG_DAMAGED,
        "no other replica has given the batches from offset %" PRId64
        " on; trying on. If it stays so while others are in sync, stop this broker and move the "
        "directory away: it is copied anew",
        s->scrub.offset);
}

static void patch(struct rw_job *job)
{
    struct rw_scrubber *s = RW_CONTAINER(job, struct rw_scrubber, job);
    s->code =
        rw_scrub_patch(s->held->log, &s->scrub, rw_slice(s->batches.p, s->batches.n), &s->next);
}

static void patch_done(struct rw_job *job)
{
    struct rw_scrubber *s = RW_CONTAINER(job, struct rw_scrubber, job);
    if (!rw_scrubber_job_ended(s))
        return;
    if (s->code == RW_E_SHORT && s->scrub.damage_bytes <= BYTES_MAX) {
        fetch_batches(s);
        return;
    }
    if (s->code) {
        struct rw_batch first;
        s->is_intact_elsewhere |= (s->code == RW_E_RANGE || s->code == RW_E_SHORT) &&
                                  rw_batch_check(s->batches.p, s->batches.n, &first) == RW_OK;
        ask_next_replica(s);
        return;
    }
    rw_metric_add(s->shard->metrics, RW_METRIC_REPAIRED_BATCHES, 1);
    report(s, RW_WARN, "repaired damage with the batches of another replica");
    rw_repair_end(s);
    rw_scrubber_go_on(s, s->scrub.damage_bytes); /* it reads them again */
}

static void begin_patch(struct rw_waiter *w)
{
    struct rw_scrubber *s = RW_CONTAINER(w, struct rw_scrubber, to_patch);
    const struct rw_partition *p = s->current->partition;
    if (p->log && !rw_partition_log_error(p))
        rw_scrubber_submit(s, patch, patch_done);
    else
        ask_next_replica(s);
}

static void replica_answered(struct rw_node_request *c)
{
    struct rw_scrubber *s = RW_CONTAINER(c, struct rw_scrubber, call.base);
    const struct rw_fetch_response *answer = c->response;
    const struct rw_fetch_response_partition *row =
        !c->code && answer->n_responses == 1 && answer->responses[0].n_partitions == 1
            ? answer->responses[0].partitions
            : NULL;
    struct rw_partition *p = s->current->partition;
    s->met_election |= row && (row->error_code == RW_KERR_FENCED_LEADER_EPOCH ||
                               row->error_code == RW_KERR_UNKNOWN_LEADER_EPOCH);
    /* The damage begins below a log start, so that replica does not give all of it. The other's
     * start is the higher one when this replica has missed a deletion and has come to lead. */
    s->is_intact_elsewhere |= row && row->error_code == RW_KERR_OFFSET_OUT_OF_RANGE &&
                              s->scrub.offset < rw_max(p->part.start, row->log_start_offset);
    s->is_intact_elsewhere |= row && row->error_code == RW_KERR_OFFSET_MOVED_TO_TIERED_STORAGE;
    if (!row || row->error_code || row->records.n == 0 ||
        !rw_buf_reserve(&s->batches, row->records.n)) {
        ask_next_replica(s);
        return;
    }
    rw_buf_add(&s->batches, row->records.p, row->records.n);
    s->to_patch.wake = begin_patch;
    if (rw_partition_is_resting(p)) /* it was closed while a silent replica was waited for */
        rw_partition_wait_log(p, &s->to_patch);
    else
        begin_patch(&s->to_patch);
}

static void fetch_batches(struct rw_scrubber *s)
{
    const struct rw_partition *p = s->current->partition;
    struct rw_fetch_request q;
    struct rw_fetch_request_topic topic;
    struct rw_fetch_request_partition row;
    rw_fetch_request_init(&q);
    rw_fetch_request_topic_init(&topic);
    rw_fetch_request_partition_init(&row);
    row.partition = p->index;
    row.current_leader_epoch = p->part.leader_epoch;
    row.fetch_offset = s->next;
    row.partition_max_bytes =
        s->scrub.damage_bytes < BYTES_MAX ? (int32_t)s->scrub.damage_bytes : BYTES_MAX;
    topic.topic_id = p->topic_id;
    topic.n_partitions = q.n_topics = 1;
    topic.partitions = &row;
    q.topics = &topic;
    q.replica_state.replica_id = ANY_REPLICA;
    s->call = (struct rw_peer_request){
        .base = {RW_API_FETCH, FETCH_VERSION, &q, &s->arena, TIMEOUT_US, .done = replica_answered}};
    rw_peer_call(s->peer, &s->call);
}

/* After an unclean election, one that is no candidate may still have what was replaced. */
static void ask_next_replica(struct rw_scrubber *s)
{
    const struct rw_partition *p = s->current->partition;
    const struct rw_meta_partition *m =
        rw_meta_partition(&s->shard->view->meta, p->topic_id, p->index);
    const char *host;
    uint16_t port;
    while (s->peer && m && s->asked < m->n_replicas) {
        const int32_t id = m->replicas[s->asked++];
        if (id == s->shard->replicas->self ||
            (m->unclean_epoch > 0 && !rw_meta_is_candidate(m, id)) ||
            !rw_view_peer_address(s->shard, id, &host, &port))
            continue;
        rw_peer_aim(s->peer, host, port);
        rw_buf_clear(&s->batches);
        s->next = s->scrub.offset;
        fetch_batches(s);
        return;
    }
    if (s->met_election && s->current->damage.failed_repairs == 0) {
        try_later(s);
    } else if (s->is_intact_elsewhere) {
        copy_anew(s);
    } else {
        report_failure(s);
        try_later(s);
    }
}

void rw_repair_begin(struct rw_scrubber *s)
{
    rw_metric_add(s->shard->metrics, RW_METRIC_DAMAGED_BATCHES, 1);
    report(s, RW_ERROR, "found damage in a log");
    rw_repair_end(s);
    s->peer = rw_peer_new(s->shard, "repair");
    s->asked = 0;
    s->is_intact_elsewhere = s->met_election = false;
    ask_next_replica(s);
}
