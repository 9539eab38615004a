/*
 * Follows the metadata log as an observer (KIP-595, KIP-630), and so finds the active controller:
 * whoever answers a fetch is the leader, and the others name it. A node that is a controller
 * itself reads its own copy of the log, and each answer names the leader; but while that copy
 * stands still, or cannot be read, it asks over the network like any other.
 *
 * Only what is committed is taken; the rest of an answer is fetched again. So nothing ever has to
 * be taken back, and no copy of the log is kept: each start begins at the controller's snapshot.
 * Nor does it name a directory, so it cannot be taken for a node that could vote.
 */
#include <stdio.h>
#include "base/backoff.h"
#include "batch/batch.h"
#include "broker/health/troubles.h"
#include "broker/controller_link/uplink.h"
#include "broker/partition/store.h"
#include "meta/rollback.h"

enum {
    WAIT_MS = 250,
    LOCAL_WAIT_MS = 60000, /* a controller in this process is not lost: an idle node may sleep */
    ANSWER_US = 750000,    /* beyond the wait; then the other voters are asked who leads */
    SLOW_ANSWER_US = 2000000,
    PAUSE_MIN_US = 1000,
    COMMIT_PAUSE_MAX_US = 16000,
    SEARCH_PAUSE_MAX_US = 250000,
    UNREADABLE_US = 10000000, /* then the own log is tried again */
    TELL_EVERY_US = 10000000
};

static const struct rw_uuid metadata_topic_id = {{[15] = 1}};

static void pause_longer(struct rw_uplink *u, int64_t max_us)
{
    struct rw_follower *f = &u->follower;
    f->pause_us = rw_backoff_after(PAUSE_MIN_US, max_us, f->pause_us);
    rw_uplink_timer(u, &f->timer, f->pause_us);
}

/* ---- who leads ---- */

static void lose_leader(struct rw_uplink *u)
{
    struct rw_follower *f = &u->follower;
    if (f->is_found)
        f->lost_us = rw_shard_now_us(u->zero);
    f->is_found = false;
}

/* An election takes moments, so the search is eager at first. */
static void pause_to_search(struct rw_uplink *u)
{
    const int64_t max_us = (rw_shard_now_us(u->zero) - u->follower.lost_us) / 16 + PAUSE_MIN_US;
    pause_longer(u, max_us < SEARCH_PAUSE_MAX_US ? max_us : SEARCH_PAUSE_MAX_US);
}

static void found_leader(struct rw_uplink *u)
{
    struct rw_follower *f = &u->follower;
    if (f->is_found)
        return;
    f->is_found = true;
    f->told_us = 0;
    if (!rw_uplink_is_local(u)) {
        rw_diag(u->zero->env->diag, RW_INFO, "link", "found the controller",
                rw_kv_str("host", f->at.host), rw_kv_int("port", f->at.port),
                rw_kv_int("epoch", f->leader_epoch));
    }
    for (int i = 0; i < RW_WIRES && u->wires[i]; i++) /* ends calls that wait for the one before */
        rw_peer_aim(u->wires[i], f->at.host, (uint16_t)f->at.port);
    rw_member_hurry(u);
    rw_asks_found_controller(u);
}

static void forget_snapshot(struct rw_follower *f)
{
    rw_buf_deinit(&f->snapshot.bytes);
    f->snapshot = (struct rw_snapshot){.end_offset = -1};
}

static void choose_next_voter(struct rw_uplink *u)
{
    struct rw_follower *f = &u->follower;
    const size_t turn = f->next_voter++;
    if (!f->bypasses_own_log || !rw_controller_other_voter(u->zero, turn, &f->at))
        f->at = u->config->voters[turn % u->config->n_voters];
}

static void try_next_voter(struct rw_uplink *u, int trouble)
{
    struct rw_follower *f = &u->follower;
    const int64_t now = rw_shard_now_us(u->zero);
    forget_snapshot(f);
    if (rw_uplink_reads_locally(u) && trouble == rw_controller_failure(u->zero)->code) {
        rw_uplink_fail(u, trouble, "%s", rw_controller_failure(u->zero)->text);
        return;
    }
    if (!u->config->is_clustered && u->member.stage < RW_STAGE_SERVING) {
        rw_uplink_fail(u, trouble, "cannot read the metadata log in %s: %s", u->config->log_dirs,
                       rw_code_text(trouble));
        return;
    }
    if (rw_uplink_reads_locally(u) && u->config->is_clustered &&
        (trouble == RW_E_IO || trouble == RW_E_CORRUPT)) {
        f->unreadable_until_us = now + UNREADABLE_US;
        rw_trouble_begin(u->broker, RW_TROUBLE_LOG_FAILED, RW_METADATA_TOPIC,
                         "it cannot be read at offset %lld", (long long)f->offset);
    }
    if (!rw_uplink_reads_locally(u)) {
        if (!f->told_us || now - f->told_us >= TELL_EVERY_US) {
            f->told_us = now;
            rw_diag(u->zero->env->diag, RW_WARN, "link",
                    trouble == RW_E_AUTH ? "the controller refuses this node: see its log; the "
                                           "node's user must be in super.users there"
                                         : "no active controller, still looking",
                    rw_kv_str("host", f->at.host), rw_kv_int("port", f->at.port),
                    rw_kv_code("error", trouble));
        }
        lose_leader(u);
        f->trouble = trouble;
        choose_next_voter(u);
    }
    pause_to_search(u);
}

/* controller.quorum.voters may say where the leader is; else the answer may. */
static bool go_to_leader(struct rw_uplink *u, const struct rw_fetch_response *out, int32_t id)
{
    struct rw_voter *at = &u->follower.at;
    for (size_t i = 0; i < u->config->n_voters && !rw_uplink_reads_locally(u); i++)
        if (u->config->voters[i].id == id) {
            *at = u->config->voters[i];
            return true;
        }
    for (int32_t i = 0; i < out->n_node_endpoints; i++) {
        const struct rw_fetch_response_node_endpoint *e = &out->node_endpoints[i];
        if (e->node_id != id || e->host.n <= 0 || rw_str_is(e->host, "0.0.0.0"))
            continue;
        *at = (struct rw_voter){.id = id, .port = e->port};
        (void)snprintf(at->host, sizeof(at->host), "%.*s", e->host.n, e->host.p);
        return true;
    }
    return false;
}

/* The controller in this process has said who leads. */
static void hear_of_leader(struct rw_uplink *u, const struct rw_fetch_response *out,
                           const struct rw_fetch_response_partition *p)
{
    struct rw_follower *f = &u->follower;
    const int32_t id = p->current_leader.leader_id;
    if (id != f->at.id || p->current_leader.leader_epoch != f->leader_epoch)
        lose_leader(u);
    f->leader_epoch = p->current_leader.leader_epoch;
    f->at.id = id;
    if (id >= 0 && (go_to_leader(u, out, id) || id == u->config->node_id))
        found_leader(u);
}

static void fetch_refused(struct rw_uplink *u, const struct rw_fetch_response *out,
                          const struct rw_fetch_response_partition *p)
{
    struct rw_follower *f = &u->follower;
    const bool is_newer = p->current_leader.leader_epoch > f->leader_epoch;
    lose_leader(u);
    if (is_newer)
        f->leader_epoch = p->current_leader.leader_epoch;
    /* It may have lost its data; its log will show that. */
    if (p->error_code == RW_KERR_UNKNOWN_LEADER_EPOCH)
        f->leader_epoch = f->epoch;
    if (is_newer && p->error_code == RW_KERR_FENCED_LEADER_EPOCH)
        rw_follow_on(u); /* it may be the leader itself, at an address that is known to work */
    else if (p->current_leader.leader_id >= 0 && go_to_leader(u, out, p->current_leader.leader_id))
        pause_to_search(u);
    else
        try_next_voter(u, RW_E_AGAIN);
}

/* ---- records ---- */

static void fail_as_ahead(struct rw_uplink *u)
{
    rw_uplink_fail(u, RW_E_CORRUPT,
                   "the controller's log lacks changes that were committed below offset %lld: it "
                   "has lost its data, or another has taken its address",
                   (long long)u->follower.offset);
}

/* Hands the whole batches below the high watermark to the shards. */
static void take_records(struct rw_uplink *u, const struct rw_fetch_response_partition *p)
{
    /* The controller in this process may know who leads, and get nothing from there. */
    if (u->follower.is_found && (!rw_uplink_reads_locally(u) || rw_controller_is_in_touch(u->zero)))
        u->follower.heard_us = rw_mono_us(u->zero->env->clock);
    struct rw_follower *f = &u->follower;
    struct rw_news *news = &u->news;
    struct rw_slice rest = rw_slice(p->records.p, p->records.n > 0 ? (size_t)p->records.n : 0);
    struct rw_batch b;
    int rc = RW_OK;
    news->batches = rw_slice(rest.p, 0);
    news->replaces = false;
    news->offset = f->offset;
    news->epoch = f->epoch;
    while (rest.n > 0 && (rc = rw_batch_check(rest.p, rest.n, &b)) == RW_OK &&
           rw_batch_last_offset(&b) < p->high_watermark) {
        if (b.base_offset != news->offset) {
            rc = RW_E_CORRUPT;
            break;
        }
        if (b.leader_epoch != news->epoch)
            f->written_before = f->written;
        rw_meta_written_note(&f->written, rw_slice(rest.p, rw_batch_size(&b)));
        news->batches.n += rw_batch_size(&b);
        news->offset = rw_batch_last_offset(&b) + 1;
        news->epoch = b.leader_epoch;
        rest = rw_slice(rest.p + rw_batch_size(&b), rest.n - rw_batch_size(&b));
    }
    if (news->batches.n > 0) {
        f->pause_us = 0;
        rw_publish(u);
    } else if (rc && rc != RW_E_SHORT) {
        try_next_voter(u, rc);
    } else if (rw_uplink_reads_locally(u) && u->member.stage < RW_STAGE_LEFT) {
        rw_follow_on(u);
    } else {
        pause_longer(u, COMMIT_PAUSE_MAX_US);
    }
}

static void size_next_piece(struct rw_uplink *u)
{
    struct rw_follower *f = &u->follower;
    if (f->call.was_local) /* there is no link, and it may have waited for long */
        f->piece = (struct rw_piece){0};
    else
        rw_piece_took(&f->piece, &f->call.base, rw_shard_now_us(u->zero) - f->sent_us,
                      f->call.base.timeout_us);
}

static void fetched(struct rw_node_request *c)
{
    struct rw_uplink *u = RW_CONTAINER(c, struct rw_uplink, follower.call.base);
    struct rw_follower *f = &u->follower;
    const struct rw_fetch_response *out = c->response;
    if (u->is_stopped)
        return;
    size_next_piece(u);
    if (c->code == RW_OK && out->error_code == RW_KERR_INCONSISTENT_CLUSTER_ID) {
        rw_uplink_fail_as_stranger(u);
        return;
    }
    if (c->code == RW_OK && out->error_code == RW_KERR_CLUSTER_AUTHORIZATION_FAILED) {
        try_next_voter(u, RW_E_AUTH);
        return;
    }
    if (c->code || out->error_code || out->n_responses != 1 ||
        out->responses[0].n_partitions != 1) {
        try_next_voter(u, c->code ? c->code : RW_E_BROKER);
        return;
    }
    if (!rw_origin_accept(u, out->founding_id))
        return;
    const struct rw_fetch_response_partition *p = &out->responses[0].partitions[0];
    if (p->error_code) {
        fetch_refused(u, out, p);
        return;
    }
    if (rw_uplink_reads_locally(u))
        hear_of_leader(u, out, p);
    else
        found_leader(u);
    f->committed = p->high_watermark;
    if (p->diverging_epoch.end_offset >= 0) {
        fail_as_ahead(u);
    } else if (p->snapshot_id.end_offset >= 0) {
        f->snapshot.end_offset = p->snapshot_id.end_offset;
        f->snapshot.epoch = p->snapshot_id.epoch;
        rw_follow_on(u);
    } else {
        take_records(u, p);
    }
}

/* Under a voter's id, the leader would take this for how far the voter is. */
static int32_t fetcher_id(const struct rw_uplink *u)
{
    return u->follower.bypasses_own_log ? -1 : u->config->node_id;
}

static bool ask_for_records(struct rw_uplink *u)
{
    struct rw_follower *f = &u->follower;
    struct {
        struct rw_fetch_request request;
        struct rw_fetch_request_topic topic;
        struct rw_fetch_request_partition partition;
    } *m = rw_arena_zalloc(&f->arena, sizeof(*m));
    if (!m)
        return false;
    const struct rw_log_dir_identity *identity = &u->broker->store->identity;
    rw_fetch_request_init(&m->request);
    rw_fetch_request_topic_init(&m->topic);
    rw_fetch_request_partition_init(&m->partition);
    m->request.cluster_id = rw_str(identity->cluster_id);
    m->request.replica_state.replica_id = fetcher_id(u);
    /* The first answer says at once that this is the leader. */
    m->request.max_wait_ms = rw_uplink_reads_locally(u)
                                 ? (u->config->is_clustered ? 2 * WAIT_MS : LOCAL_WAIT_MS)
                             : f->is_found ? WAIT_MS
                                           : 0;
    m->request.max_bytes = rw_piece_bytes(f->piece);
    m->request.n_topics = m->topic.n_partitions = 1;
    m->request.topics = &m->topic;
    m->topic.topic_id = metadata_topic_id;
    m->topic.partitions = &m->partition;
    m->partition.current_leader_epoch = f->leader_epoch;
    m->partition.fetch_offset = f->offset;
    m->partition.last_fetched_epoch = f->epoch;
    m->partition.partition_max_bytes = rw_piece_bytes(f->piece);
    f->call = (struct rw_link_attempt){.base = {RW_API_FETCH, 17, &m->request, .done = fetched}};
    return true;
}

/* ---- snapshots ---- */

static bool is_whole(struct rw_slice rest)
{
    struct rw_batch b;
    while (rest.n > 0 && rw_batch_check(rest.p, rest.n, &b) == RW_OK)
        rest = rw_slice(rest.p + rw_batch_size(&b), rest.n - rw_batch_size(&b));
    return rest.n == 0;
}

static void take_snapshot(struct rw_uplink *u)
{
    const struct rw_snapshot *snapshot = &u->follower.snapshot;
    u->news.batches = rw_slice(snapshot->bytes.p, snapshot->bytes.n);
    u->news.replaces = true;
    u->news.offset = snapshot->end_offset;
    u->news.epoch = snapshot->epoch;
    rw_meta_written_note_all(&u->follower.written, snapshot->end_offset);
    u->follower.written_before = u->follower.written;
    if (snapshot->end_offset < u->follower.offset)
        fail_as_ahead(u);
    else if (u->member.stage >= RW_STAGE_STARTING &&
             snapshot->end_offset - u->follower.offset > RW_ROLLBACK_OFFSET_LEAP / 2)
        rw_uplink_fail(u, RW_E_FENCED,
                       "the metadata was recovered or restored while this broker ran: start it "
                       "again. Its data is kept");
    else if (!is_whole(u->news.batches))
        try_next_voter(u, RW_E_CORRUPT);
    else
        rw_publish(u);
}

static void snapshot_piece_fetched(struct rw_node_request *c)
{
    struct rw_uplink *u = RW_CONTAINER(c, struct rw_uplink, follower.call.base);
    struct rw_buf *bytes = &u->follower.snapshot.bytes;
    const struct rw_fetch_snapshot_response *out = c->response;
    if (u->is_stopped)
        return;
    size_next_piece(u);
    const struct rw_fetch_snapshot_response_partition *p =
        !c->code && !out->error_code && out->n_topics == 1 && out->topics[0].n_partitions == 1
            ? &out->topics[0].partitions[0]
            : NULL;
    if (!p || p->error_code || p->position != (int64_t)bytes->n || p->unaligned_records.n <= 0) {
        try_next_voter(u, c->code ? c->code : RW_E_BROKER);
        return;
    }
    rw_buf_add(bytes, p->unaligned_records.p, (size_t)p->unaligned_records.n);
    if (bytes->failed)
        try_next_voter(u, RW_E_NOMEM);
    else if ((int64_t)bytes->n < p->size)
        rw_follow_on(u);
    else
        take_snapshot(u);
}

static bool ask_for_snapshot_piece(struct rw_uplink *u)
{
    struct rw_follower *f = &u->follower;
    struct {
        struct rw_fetch_snapshot_request request;
        struct rw_fetch_snapshot_request_topic topic;
        struct rw_fetch_snapshot_request_partition partition;
    } *m = rw_arena_zalloc(&f->arena, sizeof(*m));
    if (!m)
        return false;
    const struct rw_log_dir_identity *identity = &u->broker->store->identity;
    m->request.cluster_id = rw_str(identity->cluster_id);
    m->request.replica_id = fetcher_id(u);
    m->request.max_bytes = rw_piece_bytes(f->piece);
    m->request.n_topics = m->topic.n_partitions = 1;
    m->request.topics = &m->topic;
    m->topic.name = RW_STR_LIT(RW_METADATA_TOPIC);
    m->topic.partitions = &m->partition;
    m->partition.current_leader_epoch = f->leader_epoch;
    m->partition.snapshot_id.end_offset = f->snapshot.end_offset;
    m->partition.snapshot_id.epoch = f->snapshot.epoch;
    m->partition.position = (int64_t)f->snapshot.bytes.n;
    f->call = (struct rw_link_attempt){
        .base = {RW_API_FETCH_SNAPSHOT, 1, &m->request, .done = snapshot_piece_fetched}};
    return true;
}

/* ---- the loop ---- */

/* It returns to its own log when that has all that the images have. */
static void choose_source(struct rw_uplink *u)
{
    struct rw_follower *f = &u->follower;
    if (!u->config->is_controller || u->member.stage < RW_STAGE_UNFENCING)
        return;
    const bool is_unreadable =
        rw_shard_now_us(u->zero) < f->unreadable_until_us && !rw_controller_is_active(u->zero);
    const bool bypasses = !rw_controller_failure(u->zero)->code &&
                          (is_unreadable || rw_controller_is_stalled(u->zero) ||
                           (f->bypasses_own_log && rw_controller_committed(u->zero) < f->offset));
    if (rw_shard_now_us(u->zero) >= f->unreadable_until_us)
        rw_trouble_end(u->broker, RW_TROUBLE_LOG_FAILED, RW_METADATA_TOPIC);
    if (bypasses == f->bypasses_own_log)
        return;
    f->bypasses_own_log = bypasses;
    forget_snapshot(f);
    if (bypasses && (!f->is_found || f->at.id == u->config->node_id)) {
        lose_leader(u);
        choose_next_voter(u);
    }
}

void rw_follow_on(struct rw_uplink *u)
{
    struct rw_follower *f = &u->follower;
    if (u->is_stopped || u->member.has_failed)
        return;
    if (f->snapshot.end_offset <= f->offset && f->snapshot.bytes.n > 0)
        forget_snapshot(f); /* it is published */
    choose_source(u);
    rw_arena_reset(&f->arena);
    if (!(f->snapshot.end_offset >= 0 ? ask_for_snapshot_piece(u) : ask_for_records(u))) {
        pause_longer(u, SEARCH_PAUSE_MAX_US);
        return;
    }
    f->call.base.arena = &f->arena;
    const bool is_impatient = u->config->n_voters > 1 && u->member.stage >= RW_STAGE_UNFENCING &&
                              f->snapshot.end_offset < 0;
    f->call.base.timeout_us = WAIT_MS * 1000 + (is_impatient ? ANSWER_US : SLOW_ANSWER_US);
    f->sent_us = rw_shard_now_us(u->zero);
    rw_uplink_call(u, RW_WIRE_LOG, &f->call);
}

static void pause_ended(struct rw_timer *t)
{
    rw_follow_on(RW_CONTAINER(t, struct rw_uplink, follower.timer));
}

void rw_follow_start(struct rw_uplink *u)
{
    struct rw_follower *f = &u->follower;
    f->timer.fire = pause_ended;
    f->snapshot.end_offset = -1;
    f->at = u->config->voters[0];
    f->lost_us = rw_shard_now_us(u->zero);
    f->next_voter = 1;
    f->trouble = RW_E_AGAIN;
    rw_follow_on(u);
}

int64_t rw_link_silence_us(const struct rw_shard *s)
{
    const int64_t heard_us = s->broker->uplink->follower.heard_us;
    return rw_mono_us(s->env->clock) - (heard_us ? heard_us : s->broker->started_us);
}
