/*
 * Applies a Fetch response to the fetcher's partitions.
 *
 * A partition may get no records although it is behind. Skipping its offsets by mistake would lose
 * records, so every other explanation is ruled out first:
 *
 *   observation                            explanation             action
 *   it has a preferred_read_replica        a redirect (KIP-392)    fetch from that follower
 *   no earlier response had that end       the records are new     none
 *   the response is throttled              a quota                 wait for the throttle time
 *   it is large                            no room                 the others go to the back
 *   it is from a follower                  that may lag            double max_wait_ms
 *   a partition before it got records      a limit of the broker   those go to the back
 *   the request was no probe               unknown                 probe: fetch it alone, at once
 *   the probe was slow                     the log is not open     retry
 *   the offset is below the local start    a slow tiered read      double max_wait_ms
 *   none of these                          a gap from compaction   skip to the earlier end
 *
 * Kafka cancels a tiered read (KIP-405) when the fetch expires, so the same wait would never do.
 * That read also uses up the byte limit, so even an entirely empty response may have had no room.
 *
 * A follower is trusted only with the records that it sends. Only the leader can show that offsets
 * are empty or out of range, or where the partition ends.
 */
#include "client/fetcher_private.h"

#include <stdatomic.h>
#include "base/order.h"
#include "client/consumer.h"
#include "wire/error.h"

enum { EARLIEST_LOCAL = -4 };
enum { SMALL_BYTES = 512 << 10 }; /* a larger response may have reached a limit of the broker */
enum { CLIENT_THROTTLES = 8 };    /* before this version the broker delays its response (KIP-219) */
enum { SLOW_PROBE_US = 5000000 }; /* a broker waits 10 s for a log to open, then sends nothing */
enum { FOLLOWER_US = 10000000 };  /* longer than COLD_WAIT_MAX_MS */
enum { COLD_WAIT_MIN_MS = 1000, COLD_WAIT_MAX_MS = 8000, STALLS_MIN = 5, STALL_US = 45000000 };

_Static_assert(sizeof(struct rw_fetch_aborted) ==
                       sizeof(struct rw_fetch_response_aborted_transaction) &&
                   offsetof(struct rw_fetch_response_aborted_transaction, producer_id) == 0,
               "the cursor uses the response's array in place");

struct response {
    struct rw_fetch_broker *broker;
    size_t bytes; /* of records */
    bool is_throttled, had_room, was_slow;
    bool has_cold, has_served;
};

static size_t size_of(const struct rw_fetch_response_partition *row)
{
    return row && row->records.p ? row->records.n : 0;
}

/* Rows mostly come in the order of the request, so each search starts where the last one ended. */
static void match_rows(struct response *r, const struct rw_fetch_response_topic *t,
                       struct rw_link **at)
{
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const struct rw_link *first = *at;
        r->bytes += size_of(&t->partitions[i]);
        do {
            *at = (*at)->next;
            if (*at == &r->broker->partitions)
                continue;
            struct rw_fetch_state *p = rw_fetch_state_of(*at);
            if (p->is_requested && p->pub.range.partition == t->partitions[i].partition_index &&
                (t->topic.n > 0 ? rw_str_is(t->topic, p->pub.range.topic->name)
                                : rw_uuid_eq(t->topic_id, p->topic_id))) {
                p->row = &t->partitions[i];
                break;
            }
        } while (*at != first);
    }
}

/* ---- a partition without records ---- */

static void wait_longer(struct response *r, struct rw_fetch_state *p)
{
    r->has_cold = true;
    p->cold_wait_ms =
        (int32_t)rw_min(rw_max(COLD_WAIT_MIN_MS, INT64_C(2) * p->cold_wait_ms), COLD_WAIT_MAX_MS);
}

/* Sets the local start, which must be looked up after the empty response, at the same leader. */
static int check_empty_probe(const struct response *r, struct rw_fetch_state *p,
                             struct rw_client_err *err)
{
    const struct rw_fetch_range *of = &p->pub.range;
    if (r->was_slow)
        return rw_client_fail(err, RW_E_TIMEOUT, "the broker does not read its log in time");
    if (p->fetcher->options.reads_replica)
        return RW_OK;
    const int rc = rw_list_offsets(p->fetcher->cluster, of->topic, &of->partition, 1,
                                   EARLIEST_LOCAL, false, &p->local_start, err);
    if (rc && err->kafka != RW_KERR_UNSUPPORTED_VERSION)
        return rc;
    return rw_fetcher_has_moved(p)
               ? rw_client_fail_kafka(err, RW_KERR_FENCED_LEADER_EPOCH, NULL, 0, "Fetch")
               : RW_OK;
}

static bool may_be_at_gap(const struct rw_fetch_state *p)
{
    return !p->pub.has_no_gaps && !rw_fetch_is_at_follower(p) && p->fetch_at >= p->local_start;
}

static void explain_empty(struct response *r, struct rw_fetch_state *p, int64_t earlier_end)
{
    struct rw_client_err why;
    if (p->fetch_at >= earlier_end || earlier_end > p->known_end || r->is_throttled || !r->had_room)
        return;
    if (may_be_at_gap(p) && !r->broker->is_probe)
        p->needs_probe = !r->has_served;
    else if (may_be_at_gap(p) && check_empty_probe(r, p, &why))
        rw_fetcher_retry(p, &why);
    else if (may_be_at_gap(p))
        p->fetch_at = rw_min(earlier_end, p->pub.range.end);
    else
        wait_longer(r, p);
}

/* ---- one partition ---- */

static void handle_error(struct rw_fetch_state *p, const struct rw_fetch_response_partition *row)
{
    struct rw_fetcher *f = p->fetcher;
    struct rw_client_err why;
    rw_client_fail_kafka(&why, row->error_code, NULL, 0, "Fetch");
    if (row->error_code == RW_KERR_OFFSET_MOVED_TO_TIERED_STORAGE)
        why.code = RW_E_RANGE;
    if (rw_fetch_is_at_follower(p) && !rw_kerr_retriable(row->error_code)) {
        rw_client_fail(&why, RW_E_BROKER,
                       "broker %d, to which its leader sends readers, reports %s", p->broker->node,
                       rw_kerr_name(row->error_code));
        why.kafka = RW_KERR_REPLICA_NOT_AVAILABLE; /* so that the leader is asked */
    }
    if (row->error_code == RW_KERR_CORRUPT_MESSAGE) {
        why.code = RW_E_CORRUPT;
        if (!p->damaged_since_us)
            p->damaged_since_us = rw_cluster_now(f->cluster);
    }
    rw_fetcher_retry(p, &why);
    rw_fetcher_mark_ready(p);
    if (rw_cluster_note_leader(f->cluster, p->pub.range.topic, p->pub.range.partition,
                               row->current_leader.leader_id, row->current_leader.leader_epoch))
        p->needs_metadata = false;
}

static void buffer_batches(const struct response *r, struct rw_fetch_state *p)
{
    struct rw_fetch_cursor batches = {rw_slice(p->row->records.p, p->row->records.n),
                                      (struct rw_fetch_aborted *)p->row->aborted_transactions,
                                      p->row->n_aborted_transactions,
                                      p->fetcher->options.skips_crcs};
    struct rw_fetched_batch first;
    struct rw_client_err why;
    p->batches = batches;
    p->fetch_at = rw_fetch_cursor_end(&batches, p->fetch_at);
    if (p->fetch_at > p->requested_at || batches.left.n < r->bytes ||
        rw_fetch_cursor_next(&batches, &first) < 0)
        return;
    /* The first batch of a probe is never truncated (KIP-74), so a retry would not help. */
    p->needs_probe = !r->broker->is_probe;
    if (r->broker->is_probe) {
        rw_client_fail(&why, RW_E_CORRUPT, "the batch is corrupt");
        rw_fetcher_finish(p, &why);
    }
}

static void advance_partition(struct response *r, struct rw_fetch_state *p)
{
    struct rw_fetcher *f = p->fetcher;
    const int64_t earlier_end = p->known_end;
    const bool is_empty = size_of(p->row) == 0;
    p->known_end = f->options.read_committed ? p->pub.last_stable_offset : p->pub.high_watermark;
    p->pub.requested_ms = r->broker->requested_ms;
    f->served_us = r->broker->heard_us;
    rw_fetcher_mark_ready(p);
    if (is_empty)
        explain_empty(r, p, earlier_end);
    else
        buffer_batches(r, p);
    if (!p->broker)
        return;
    const bool has_caught_up = p->known_end >= 0 && p->fetch_at >= p->known_end;
    if (has_caught_up || !is_empty)
        p->failures = p->timeouts = 0;
    if (has_caught_up)
        p->cold_wait_ms = 0;
    if (rw_fetch_has_end(p) && (p->fetch_at >= p->pub.range.end || (is_empty && has_caught_up)))
        rw_fetcher_finish(p, NULL);
}

static void follow_redirect(struct rw_fetch_state *p, int32_t node)
{
    struct rw_client_err why;
    if (!p->fetcher->options.reads_replica && !rw_fetch_is_at_follower(p)) {
        rw_fetcher_redirect(p, node);
        return;
    }
    rw_client_fail(&why, RW_E_REFUSED, "broker %d sends readers to broker %d", p->broker->node,
                   node);
    rw_fetcher_retry(p, &why);
}

static void apply_row(struct response *r, struct rw_fetch_state *p)
{
    const struct rw_fetch_response_partition *row = p->row;
    struct rw_client_err why;
    p->pub.kafka_error = row->error_code;
    if (row->error_code != RW_KERR_CORRUPT_MESSAGE)
        p->damaged_since_us = 0;
    const bool lags = rw_fetch_is_at_follower(p) &&
                      (row->error_code || row->high_watermark < p->pub.high_watermark);
    if (row->high_watermark >= 0 && !lags) {
        p->pub.high_watermark = row->high_watermark;
        p->pub.last_stable_offset = row->last_stable_offset;
        p->pub.log_start_offset = row->log_start_offset;
    }
    if (row->error_code) {
        handle_error(p, row);
    } else if (row->preferred_read_replica >= 0 && size_of(row) == 0) {
        follow_redirect(p, row->preferred_read_replica);
    } else if (row->high_watermark < 0 && size_of(row) == 0) { /* see wire/own_reader.h */
        r->broker->needs_full_request = true;
        if (!r->is_throttled && r->had_room)
            wait_longer(r, p);
    } else if (rw_fetch_has_end(p) && p->pub.high_watermark < p->pub.range.end) {
        rw_client_fail(&why, RW_E_BROKER, "the partition was truncated");
        why.kafka = RW_KERR_OFFSET_NOT_AVAILABLE; /* a new leader's high watermark may lag */
        rw_fetcher_retry(p, &why);
    } else {
        advance_partition(r, p);
    }
}

/* A session omits unchanged partitions. A throttled response may omit any. */
static void apply_omission(struct response *r, struct rw_fetch_state *p)
{
    struct rw_client_err why;
    if (!p->is_requested || r->is_throttled)
        return;
    if (r->broker->session_epoch > 0) {
        advance_partition(r, p);
    } else {
        rw_client_fail(&why, RW_E_CLOSED, "the broker's Fetch response lacks the partition");
        rw_fetcher_retry(p, &why);
    }
}

/* An isolated follower never reports that it is behind, so the leader is asked again. */
static void leave_follower_if_due(const struct response *r, struct rw_fetch_state *p)
{
    struct rw_client_err why;
    if (r->broker->heard_us - p->redirected_us < FOLLOWER_US || r->is_throttled)
        return;
    if (p->fetch_at > p->redirected_at || p->fetch_at >= p->known_end) {
        rw_fetcher_redirect(p, p->leader);
        return;
    }
    rw_client_fail(&why, RW_E_TIMEOUT,
                   "broker %d, to which its leader sends readers, returns no records; check that "
                   "replica, or unset replica.selector.class",
                   p->broker->node);
    rw_fetcher_retry(p, &why);
}

/* ---- the whole response ---- */

/* The broker fills a response from the front, so partitions that were served go to the back. */
static void apply_to_partitions(struct response *r)
{
    struct rw_link unserved, served;
    rw_list_init(&unserved);
    rw_list_init(&served);
    RW_LIST_EACH_SAFE (it, later, &r->broker->partitions) {
        struct rw_fetch_state *p = rw_fetch_state_of(it);
        if (r->broker->is_window && !p->is_requested)
            break;
        if (p->row)
            apply_row(r, p);
        else
            apply_omission(r, p);
        if (p->broker == r->broker && rw_fetch_is_at_follower(p))
            leave_follower_if_due(r, p);
        const bool is_served = size_of(p->row) > 0;
        if (p->broker == r->broker && (is_served || r->broker->is_window)) {
            rw_list_remove(it);
            rw_list_push(is_served ? &served : &unserved, it);
        }
        r->has_served |= is_served;
        p->row = NULL;
    }
    rw_list_push_all(&r->broker->partitions, &unserved);
    rw_list_push_all(&r->broker->partitions, &served);
}

/* The threads of a command share its quota, and do not get their turns in order. So none gives up
 * while the fetches of another get through. */
static void check_stall(struct rw_fetcher *f, const struct response *r)
{
    static atomic_uint progress;
    struct rw_fetch_broker *b = r->broker;
    struct rw_client_err why;
    progress += r->bytes > 0;
    if (r->bytes > 0 || (!r->is_throttled && !r->has_cold)) {
        b->stalls = 0;
        return;
    }
    if (b->stalls == 0 || (r->is_throttled && b->progress_seen != progress))
        b->stalled_since_us = b->heard_us;
    b->progress_seen = progress;
    b->send_at_us = rw_max(b->send_at_us, b->sent_us + f->cluster->options.backoff_us);
    b->stalls += b->stalls < STALLS_MIN;
    if (b->stalls < STALLS_MIN || b->heard_us - b->stalled_since_us < STALL_US)
        return;
    b->stalls = 0;
    rw_client_fail(&why, RW_E_TIMEOUT,
                   "it is in tiered storage, and the leader cannot read it from the bucket");
    if (r->is_throttled)
        rw_client_fail(&why, RW_E_BROKER,
                       "a quota throttles every fetch; raise its consumer_byte_rate");
    RW_LIST_EACH_SAFE (it, later, &b->partitions) {
        struct rw_fetch_state *p = rw_fetch_state_of(it);
        const bool is_cold = p->cold_wait_ms > 0 && !rw_fetch_is_at_follower(p);
        if (rw_fetch_has_end(p) && p->is_requested && (r->is_throttled || is_cold))
            rw_fetcher_finish(p, &why);
    }
}

int rw_fetcher_process(struct rw_fetcher *f, struct rw_fetch_broker *b, struct rw_conn_reply *reply,
                       struct rw_client_err *err)
{
    void *decoded = NULL;
    const int rc = rw_conn_decode(b->conn, reply, &decoded, err);
    if (rc)
        return rc;
    const struct rw_fetch_response *m = decoded;
    struct response r = {b, .is_throttled = m->throttle_time_ms > 0};
    struct rw_link *at = &b->partitions;
    if (reply->request.version >= CLIENT_THROTTLES)
        b->send_at_us = b->heard_us + m->throttle_time_ms * INT64_C(1000);
    b->has_quota |= r.is_throttled;
    b->needs_full_request |= r.is_throttled;
    b->session_id = m->error_code || b->session_epoch < 0 ? 0 : m->session_id;
    if (m->error_code) /* The broker may evict a session at any time. A full request follows. */
        return b->session_epoch > 0 ? RW_OK
                                    : rw_client_fail_kafka(err, m->error_code, NULL, 0, "Fetch");
    for (int32_t i = 0; i < m->n_responses; i++)
        match_rows(&r, &m->responses[i], &at);
    r.had_room = r.bytes <= (size_t)rw_min(b->max_bytes / 2, SMALL_BYTES);
    r.was_slow = b->heard_us - b->sent_us > SLOW_PROBE_US;
    apply_to_partitions(&r);
    check_stall(f, &r);
    return RW_OK;
}
