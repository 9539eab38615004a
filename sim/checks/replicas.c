/*
 * A log is compared with the history as its high watermark moves, and from its start whenever its
 * node has started or it begins to lead.
 */
#include "sim/checks/replicas.h"

#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "base/mem.h"
#include "broker/partition/cleaner.h"
#include "broker/partition/journal_file.h"
#include "log/invariants.h"
#include "meta/decide.h"
#include "sim/checks/cold.h"
#include "sim/cluster/decay.h"
#include "sim/cluster/trimming.h"
#include "wire/error.h"

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static struct rw_sim_history *history_of(const struct rw_partition *p)
{
    return rw_sim_history_named(p->topic, p->topic_id, p->index);
}

struct rw_partition *rw_sim_replica_at(int node, const struct rw_sim_history *h)
{
    const struct rw_sim_node *n = rw_sim_node(node);
    for (int i = 0; i < n->n_shards; i++) {
        const struct rw_shard *s = n->shards[i];
        struct rw_partition *p =
            s && s->partitions ? rw_partition_find(s, h->topic_id, h->index) : NULL;
        if (p)
            return p;
    }
    return NULL;
}

bool rw_sim_is_true_leader(int node, const struct rw_sim_history *h)
{
    const struct rw_partition *p = rw_sim_replica_at(node, h);
    return p && p->part.role == RW_PART_LEADER && p->part.leader_epoch >= h->epoch;
}

/* ---- logs ---- */

struct walk {
    struct rw_sim_history *history;
    int64_t at, below; /* the next offset, and where to stop */
    bool *is_present;  /* by offset; may be NULL */
};

static void compare_batch(struct walk *w, const uint8_t *bytes, const struct rw_batch *b)
{
    struct rw_records records = {0};
    struct rw_record r;
    RW_SIM_CHECK(rw_records_open(&records, bytes, rw_batch_size(b)) == RW_OK, "a bad batch");
    while (rw_records_next(&records, &r) == 1 && r.offset < w->below) {
        if (r.offset < w->at)
            continue;
        rw_sim_history_miss(w->history, w->at, r.offset);
        rw_sim_history_meet(w->history, b, &r);
        if (w->is_present)
            w->is_present[r.offset] = true;
        w->at = r.offset + 1;
    }
    rw_records_deinit(&records);
    int64_t end = least(rw_batch_last_offset(b) + 1, w->below);
    rw_sim_history_miss(w->history, w->at, end);
    if (end > w->at)
        w->at = end;
}

static void compare_range(struct walk *w, const struct rw_log_range *range)
{
    uint8_t *bytes = rw_alloc(range->n);
    size_t n;
    RW_ASSERT(bytes);
    RW_SIM_CHECK(rw_file_read_at(range->file, range->at, bytes, range->n, &n) == RW_OK &&
                     n == range->n,
                 "%s cannot be read at %" PRId64, w->history->name, w->at);
    RW_SIM_CHECK(!range->bytes || memcmp(range->bytes, bytes, n) == 0,
                 "changed: %s has other bytes in memory than in its file at %" PRId64,
                 w->history->name, w->at);
    struct rw_batch b;
    for (size_t at = 0; at < n && w->at < w->below; at += rw_batch_size(&b)) {
        RW_SIM_CHECK(rw_batch_check(bytes + at, n - at, &b) == RW_OK, "%s is damaged at %" PRId64,
                     w->history->name, w->at);
        compare_batch(w, bytes + at, &b);
    }
    rw_free(bytes);
}

/* A hole, or an object that has been deleted since, is the business of cold.c. */
static void compare_cold(struct walk *w, const struct rw_partition *p, int64_t below)
{
    const int64_t all_below = w->below;
    while (w->at < below) {
        const struct rw_cold_row *row = rw_cold_rows_find(p->rows, w->at);
        struct rw_buf batches = {0};
        struct rw_batch b;
        w->below = row ? least(row->to, below) : w->at + 1;
        if (!row || !rw_sim_unpack_object(&row->object.name, &batches)) {
            rw_sim_history_skip(w->history, w->below);
            w->at = w->below;
        }
        for (size_t at = 0; at < batches.n && w->at < w->below; at += rw_batch_size(&b)) {
            RW_ASSERT(rw_batch_decode(batches.p + at, batches.n - at, &b) == RW_OK);
            compare_batch(w, batches.p + at, &b);
        }
        rw_buf_deinit(&batches);
        RW_SIM_CHECK(w->at == w->below, "lost: an object of %s ends at %" PRId64, w->history->name,
                     w->at);
    }
    w->below = all_below;
}

static void compare_log(struct walk *w, struct rw_log *log)
{
    while (w->at < w->below) {
        struct rw_log_range range;
        int code = rw_log_read_unchecked(log, w->at, INT64_MAX, 1 << 16, true, &range);
        RW_SIM_CHECK(code == RW_OK, "%s cannot be read at %" PRId64 ": %s", w->history->name, w->at,
                     rw_code_text(code));
        if (range.n) {
            compare_range(w, &range);
        } else {
            rw_sim_history_miss(w->history, w->at, w->below);
            w->at = w->below;
        }
        rw_log_range_release(&range);
    }
}

/* Of a key whose tombstone is gone nothing older may be left, and nothing of a transaction whose
 * marker of abort is. */
static void check_removals(const struct walk *w, int64_t start)
{
    const struct rw_sim_entry *entries = w->history->entries;
    for (int64_t gone = start; gone < w->below; gone++) {
        const struct rw_sim_entry *e = &entries[gone];
        if (w->is_present[gone] || e->is_given_up ||
            !(e->is_marker || (e->is_tombstone && e->fate == RW_SIM_COMMITTED)))
            continue;
        bool has_later = false;
        for (int64_t at = gone + 1; at < w->history->end && !e->is_marker; at++)
            has_later |= entries[at].key == e->key && entries[at].fate == RW_SIM_COMMITTED &&
                         (at >= w->below || w->is_present[at]);
        for (int64_t at = gone - 1; at >= start && !has_later; at--) {
            const struct rw_sim_entry *older = &entries[at];
            if (e->is_marker && older->is_marker && older->producer_id == e->producer_id)
                break;
            bool is_its = e->is_marker ? older->producer_id == e->producer_id
                                       : older->key == e->key && older->fate == RW_SIM_COMMITTED &&
                                             !older->is_tombstone;
            RW_SIM_CHECK(!is_its || !w->is_present[at],
                         "came back: %s has the record at %" PRId64 " without the %s at %" PRId64,
                         w->history->name, at, e->is_marker ? "marker" : "tombstone", gone);
        }
    }
}

/* Of a replica whose own is closed. */
static struct rw_log *open_for_reading(const struct rw_sim_history *h, const struct rw_partition *p)
{
    struct rw_log *log;
    struct rw_log_open_args args = {.read_only = true,
                                    .recovery_point = p->found.recovery_point,
                                    .start_offset = p->part.local_start};
    int code = rw_log_open(p->shard->env, p->dir, &p->config.log, &args, &log);
    RW_SIM_CHECK(code == RW_OK, "%s cannot be opened: %s", h->name, rw_code_text(code));
    return log;
}

static void compare_replica(struct rw_sim_history *h, struct rw_sim_replica *seen,
                            struct rw_partition *p)
{
    struct rw_log *log = p->log ? p->log : open_for_reading(h, p);
    const int64_t local_start = rw_log_start(log);
    const int64_t start = rw_partition_has_cold(p) ? p->part.start : local_start;
    struct walk w = {.history = h, .at = seen->compared, .below = p->part.high_watermark};
    if (w.at <= start) {
        w.at = start;
        w.is_present = rw_zalloc((size_t)w.below + 1);
        RW_ASSERT(w.is_present);
    }
    if (h->topic == RW_SIM_TRIMMED)
        rw_sim_history_skip(h, start);
    else if (seen->compared < start)
        rw_sim_history_miss(h, seen->compared, start);
    compare_cold(&w, p, local_start);
    compare_log(&w, log);
    if (log != p->log)
        rw_log_close(log, false);
    if (w.is_present && rw_sim_topics[h->topic].is_compacted)
        check_removals(&w, start);
    rw_free(w.is_present);
    seen->compared = w.below;
}

struct proxy {
    struct walk walk;
    struct rw_sim_node *node;
    struct rw_partition *partition;
};

static void compare_proxy(void *arg)
{
    struct proxy *x = arg;
    const struct rw_partition *p = x->partition;
    x->node->volume.reads = RW_SIM_AS_WRITTEN;
    struct rw_log *log = p->log ? p->log : open_for_reading(x->walk.history, p);
    compare_log(&x->walk, log);
    if (log != p->log)
        rw_log_close(log, false);
    x->node->volume.reads = RW_SIM_AS_PROCESS;
}

/* A leader may commit what lay in its hole, or in files that it has yet to open, since its
 * followers have that. It is read there. */
static void compare_at_follower(struct rw_sim_history *h, const struct rw_part *leader)
{
    for (int32_t i = 0; i < leader->isr.n_followers; i++) {
        const struct rw_part_follower *f = &leader->isr.followers[i];
        struct proxy x = {{.history = h, .at = h->end, .below = leader->high_watermark},
                          rw_sim_node(f->id),
                          rw_sim_replica_at(f->id, h)};
        const struct rw_partition *p = x.partition;
        if (p && p->part.recovered && !p->part.offline &&
            p->part.leader_epoch == leader->leader_epoch && f->end >= x.walk.below &&
            p->part.end >= x.walk.below && p->part.local_start <= h->end && h->end < x.walk.below)
            rw_sim_process_call(&x.node->process, compare_proxy, &x);
    }
}

static bool may_be_trimmed(const struct rw_sim_history *h)
{
    return h->topic == RW_SIM_TRIMMED || rw_sim_topics[h->topic].is_compacted;
}

/* A replica that has not heard of its topic's deletion finds the objects gone. */
static void check_start(const struct rw_sim_history *h, const struct rw_part *p)
{
    RW_SIM_CHECK(p->start == 0 || may_be_trimmed(h) || (h->is_doomed && rw_sim_has(RW_SIM_TIERED)),
                 "lost: %s starts at %" PRId64, h->name, p->start);
}

void rw_sim_audit_replica(struct rw_sim_node *n, struct rw_partition *p)
{
    struct rw_sim_history *h = history_of(p);
    check_start(h, &p->part);
    h->replicas[n->id].compared = 0;
    n->volume.reads = RW_SIM_AS_STORED;
    if (p->part.high_watermark > p->part.start)
        compare_replica(h, &h->replicas[n->id], p);
    n->volume.reads = RW_SIM_AS_PROCESS;
}

/* ---- states ---- */

static void check_new_leader(struct rw_sim_history *h, int node, const struct rw_part *p)
{
    int8_t *leader = &h->leaders[p->leader_epoch % RW_SIM_EPOCHS];
    RW_SIM_CHECK(p->leader_epoch >= RW_SIM_EPOCHS || !*leader || *leader == node,
                 "two leaders: %d leads %s in epoch %d too", *leader, h->name, p->leader_epoch);
    *leader = (int8_t)node;
    if (p->leader_epoch < RW_SIM_EPOCHS)
        h->inherited[p->leader_epoch] = p->epoch_start;
    rw_sim_tell("leads %s in epoch %d: %" PRId64 " to %" PRId64 ", high watermark %" PRId64,
                h->name, p->leader_epoch, p->start, p->end, p->high_watermark);
}

/* A leader may propose a follower and lose its log in the same turn. */
static void note_proposals(struct rw_sim_history *h, const struct rw_part *p)
{
    for (int32_t i = 0; i < p->isr.n_followers; i++) {
        const struct rw_part_follower *f = &p->isr.followers[i];
        if (f->proposed && f->proposed_epoch > h->replicas[f->id].proposed_epoch)
            h->replicas[f->id].proposed_epoch = f->proposed_epoch;
        if (f->proposed && p->isr.partition_epoch < RW_SIM_EPOCHS)
            h->proposed[p->isr.partition_epoch] |= (uint8_t)(1u << f->id);
    }
}

static void check_follower(struct rw_sim_history *h, const struct rw_part *p,
                           const struct rw_part_follower *f)
{
    const int32_t state = p->isr.partition_epoch;
    RW_SIM_CHECK(
        f->in_sync || f->proposed || state >= RW_SIM_EPOCHS || !(h->proposed[state] >> f->id & 1) ||
            h->is_refused[state],
        "not in sync: the leader of %s has withdrawn %d, whom the controller may still take",
        h->name, f->id);
    RW_SIM_CHECK(f->end < 0 || h->replicas[f->id].leader_epoch >= p->leader_epoch,
                 "not in sync: the leader of %s counts on %d, which has not been in its epoch %d",
                 h->name, f->id, p->leader_epoch);
    const bool is_outdated = h->state.leader_epoch == p->leader_epoch &&
                             h->state.partition_epoch > p->isr.partition_epoch;
    RW_SIM_CHECK(!is_outdated || !(h->state.isr >> f->id & 1) || f->in_sync || f->proposed,
                 "not in sync: %d is in the in-sync set of %s, and its leader does not wait for it",
                 f->id, h->name);
}

static void check_leader(struct rw_sim_history *h, const struct rw_part *p)
{
    for (int32_t i = 0; i < p->isr.n_followers; i++)
        check_follower(h, p, &p->isr.followers[i]);
    if (p->leader_epoch < h->epoch)
        return;
    for (int32_t i = 0; i < p->isr.n_followers; i++) {
        const struct rw_part_follower *f = &p->isr.followers[i];
        RW_SIM_CHECK(!f->proposed || f->in_sync ||
                         h->replicas[f->id].start >= least(h->deleted_below, p->start),
                     "taken back: %d may join the in-sync set of %s with deleted records", f->id,
                     h->name);
    }
    RW_SIM_CHECK(p->end >= h->end,
                 "lost: the leader of %s in epoch %d ends at %" PRId64 ", but all below %" PRId64
                 " was committed",
                 h->name, p->leader_epoch, p->end, h->end);
}

/* As far as others can know. Whether a leader really has it is asked in check_leader(). */
static bool has_all(const struct rw_sim_history *h, int node)
{
    return h->replicas[node].durable >= h->end || h->replicas[node].promised >= h->end;
}

/* The winner of an unclean election may still be syncing records that others know as committed. */
static bool is_syncing_old_history(const struct rw_sim_history *h, int node)
{
    return h->replicas[node].end >= h->end && h->entries[h->end - 1].leader_epoch < h->first_epoch;
}

void rw_sim_check_in_sync(const struct rw_sim_history *h)
{
    for (int node = 1; node <= rw_sim_plan.n_brokers; node++)
        RW_SIM_CHECK(
            !(h->state.isr >> node & 1) || has_all(h, node) || is_syncing_old_history(h, node),
            "not in sync: %d is in the in-sync set of %s with %" PRId64 " of %" PRId64 " records",
            node, h->name, h->replicas[node].durable, h->end);
}

static void check_commit(const struct rw_sim_history *h)
{
    int copies = 0;
    for (int node = 1; node <= rw_sim_plan.n_brokers; node++)
        copies += has_all(h, node);
    RW_SIM_CHECK(
        copies >= rw_sim_plan.in_sync_min || h->entries[h->end - 1].leader_epoch < h->first_epoch,
        "committed early: %d replicas of %s have synced up to %" PRId64, copies, h->name, h->end);
}

/* A power cut would put such an entry back. Few schedules go that far, so the files are asked. */
static void check_journal_before_cut(const struct rw_partition *p)
{
    struct rw_journal_recovery *journal;
    if (rw_journal_recovery_load(p->shard->env, "/data", 1, &journal))
        return; /* the disk is being cut off */
    const bool has_entries = rw_journal_recovery_claim(journal, p->topic_id, p->index);
    rw_journal_recovery_free(journal);
    RW_SIM_CHECK(!has_entries, "came back: %s-%d is cut while the journal has records of it",
                 p->topic, p->index);
}

/* What another node has sent may be cut again before it does harm, so the copying is watched. */
static void check_copied(const struct rw_sim_history *h, struct rw_sim_replica *seen,
                         const struct rw_partition *p)
{
    const struct rw_part *part = &p->part;
    const int32_t epoch = part->role == RW_PART_FOLLOWER ? part->leader_epoch : -1;
    if (epoch >= 0 && epoch == seen->followed_epoch && part->end > seen->end &&
        part->end > part->local_start && !part->has_hole) {
        const bool is_known = epoch < RW_SIM_EPOCHS && h->leaders[epoch];
        RW_SIM_CHECK(h->replicas[part->leader].leader_epoch >= epoch &&
                         (!is_known || rw_partition_latest_epoch(p) == epoch ||
                          part->end <= h->inherited[epoch]),
                     "changed: %s has copied records below %" PRId64
                     " that are not from its leader of epoch %d",
                     h->name, part->end, epoch);
    }
    seen->followed_epoch = epoch;
    seen->end = part->end;
}

/* The last guard, which is needed only when a leader lacks committed records. */
static void check_cut(const struct rw_sim_node *n, const struct rw_partition *p)
{
    const struct rw_sim_history *h = history_of(p);
    const bool may_lose = n->has_bad_disk || rw_sim_has(RW_SIM_LAZY_FLUSH) || h->first_epoch ||
                          rw_sim_topics[h->topic].is_compacted;
    RW_SIM_CHECK(may_lose || p->work.cut.everything ||
                     p->work.cut.offset >= p->part.high_watermark ||
                     p->part.high_watermark <= p->part.start,
                 "lost: a follower of %s cuts committed records, from %" PRId64 " on", h->name,
                 p->work.cut.offset);
    check_journal_before_cut(p);
}

static void note_durable(struct rw_sim_replica *seen, const struct rw_part *p)
{
    seen->durable = rw_sim_has(RW_SIM_LAZY_FLUSH) ? rw_part_mark(p, RW_MARK_DURABLE) : p->durable;
    if (seen->durable >= seen->promised)
        seen->promised = 0;
}

/* After an unclean election a replica has records of the old history until it has cut them. */
static bool is_of_this_history(const struct rw_sim_history *h, const struct rw_partition *p)
{
    return !h->first_epoch ||
           (p->part.role == RW_PART_LEADER ? p->part.leader_epoch : rw_partition_latest_epoch(p)) >=
               h->first_epoch;
}

/* As far as the history has these records from others. */
static void pass_over(const struct rw_sim_history *h, struct rw_sim_replica *seen, int64_t below)
{
    if (seen->compared < least(h->end, below))
        seen->compared = least(h->end, below);
}

static void check_offline(struct rw_sim_node *n, const struct rw_partition *p)
{
    const unsigned damaging = RW_SIM_LIES & ~(1u << RW_SIM_IO_ERRORS | 1u << RW_SIM_LAZY_FLUSH);
    history_of(p)->replicas[n->id].incarnation = 0; /* it returns as after a crash */
    if (!p->reopen.needs_restart)
        return;
    RW_SIM_CHECK(rw_sim_plan.kinds & damaging, "%s-%d needs a restart, though its files are whole",
                 p->topic, p->index);
    if (n->is_tended && !n->is_starved)
        rw_sim_node_stop(n); /* as its operator is told to */
}

static bool disk_may_lie(const struct rw_sim_node *n)
{
    return (n->id == rw_sim_plan.odd_node && rw_sim_plan.kinds & RW_SIM_LIES) || rw_sim_has_decay();
}

static void check_replica(struct rw_sim_node *n, struct rw_partition *p)
{
    const struct rw_part *part = &p->part;
    RW_SIM_CHECK(!part->offline || rw_sim_node_excuse_failure(n), "%s-%d is offline", p->topic,
                 p->index);
    if (part->offline)
        check_offline(n, p);
    if (p->files.state == RW_FILES_CUTTING)
        check_cut(n, p);
    if (!part->recovered && p->work.cut.reason == RW_CUT_MENDING && part->role == RW_PART_LEADER)
        history_of(p)->mended_below = part->durable;
    if (!part->recovered || part->offline)
        return;
    const char *broken = p->log ? rw_log_check_invariants(p->log) : NULL;
    RW_SIM_CHECK(!broken, "engine: in %s-%d it is not true that %s", p->topic, p->index, broken);
    struct rw_sim_history *h = history_of(p);
    struct rw_sim_replica *seen = &h->replicas[n->id];
    /* Its leader counts on what it had, until it hears of the loss or of the hole. */
    if (disk_may_lie(n) &&
        (seen->incarnation != n->incarnation || part->has_hole || part->has_lost ||
         part->has_lost_outside) &&
        seen->durable > seen->promised)
        seen->promised = seen->durable;
    if (seen->incarnation != n->incarnation) {
        seen->incarnation = n->incarnation;
        seen->led_epoch = seen->followed_epoch = -1;
        seen->compared = 0;
        seen->was_open = false;
        seen->found_end = part->end;
    }
    seen->was_open |= p->log != NULL;
    seen->found_end = least(seen->found_end, part->end);
    note_durable(seen, part);
    check_copied(h, seen, p);
    if (part->start > seen->start)
        seen->start = part->start;
    if (part->leader_epoch > seen->leader_epoch)
        seen->leader_epoch = part->leader_epoch;
    if (p->cold.floor > h->floor)
        h->floor = p->cold.floor;
    if (!is_of_this_history(h, p))
        return;
    seen->compared = least(seen->compared, part->high_watermark);
    if (!n->has_bad_disk)
        check_start(h, part);
    if (part->start > h->start && may_be_trimmed(h))
        h->start = part->start;
    rw_sim_check_rows(n, h, p);
    if (part->role == RW_PART_LEADER && seen->led_epoch != part->leader_epoch) {
        check_new_leader(h, n->id, part);
        seen->led_epoch = part->leader_epoch;
        seen->compared = 0;
    }
    if (part->role == RW_PART_LEADER && !rw_part_is_short(part))
        note_proposals(h, part);
    if (part->role == RW_PART_LEADER && !rw_part_is_short(part) && !part->needs_new_epoch)
        check_leader(h, part); /* the others serve nobody */
    /* What it has found on such a disk may have holes until the audit. Who reads from it meanwhile
     * is checked too. Under a lazy flush, a power cut can take tombstones that the leader has
     * dropped; a follower that has reported this is about to be copied again. */
    const bool may_have_holes =
        n->has_bad_disk ? part->has_hole || p->damage.repair || !seen->was_open
                        : part->has_hole && !part->durable_policy && part->role == RW_PART_FOLLOWER;
    if (n->has_bad_disk || may_have_holes)
        pass_over(h, seen,
                  may_have_holes ? part->high_watermark
                                 : least(seen->found_end, part->high_watermark));
    if (seen->compared == part->high_watermark || (!p->log && part->high_watermark <= h->end))
        return;
    int64_t end = h->end;
    if (may_have_holes) {
        compare_at_follower(h, part);
        pass_over(h, seen, part->high_watermark);
    }
    if (p->log || seen->compared < part->high_watermark)
        compare_replica(h, seen, p);
    if (h->end == end)
        return;
    check_commit(h);
    rw_sim_check_in_sync(h);
    if (part->leader_epoch > h->epoch)
        h->epoch = part->leader_epoch;
}

void rw_sim_check_replicas(struct rw_sim_node *n, struct rw_shard *s)
{
    struct rw_partition *p;
    n->volume.reads = RW_SIM_AS_WRITTEN;
    for (size_t at = 0; s->partitions && (p = rw_partitions_each(s, &at));) {
        check_replica(n, p);
        rw_sim_decay_tend(n, p);
        rw_sim_trimming_tend(n, p);
    }
    n->volume.reads = RW_SIM_AS_PROCESS;
}

static void check_leader_now(struct rw_partition *p)
{
    struct rw_sim_node *n = rw_sim_node(rw_sim_running()->host);
    n->volume.reads = RW_SIM_AS_WRITTEN;
    /* The scripts of sim/stalls keep no history. */
    if (p->part.role == RW_PART_LEADER && rw_sim_history_known(p->topic_id, p->index))
        check_replica(n, p);
    n->volume.reads = RW_SIM_AS_PROCESS;
}

static bool is_checked_each_turn(const struct rw_partition *p)
{
    return rw_sim_node(rw_sim_running()->host)->shards[p->shard->index] != NULL;
}

/* The linker puts this in between: a leader may commit in the turn that takes its replica away. */
/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's names */
__typeof__(rw_partition_remove) __real_rw_partition_remove, __wrap_rw_partition_remove;

void __wrap_rw_partition_remove(struct rw_partition *p)
{
    if (is_checked_each_turn(p))
        check_leader_now(p);
    __real_rw_partition_remove(p);
}

/* It may also commit in the turn in which its log fails. */
/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's names */
__typeof__(rw_partition_failed) __real_rw_partition_failed, __wrap_rw_partition_failed;

void __wrap_rw_partition_failed(struct rw_partition *p, int code)
{
    const struct rw_sim_history *h = rw_sim_history_known(p->topic_id, p->index);
    if (h && p->log && !p->part.offline && p->part.high_watermark > h->end)
        check_leader_now(p);
    __real_rw_partition_failed(p, code);
}

/* A stopping shard can still commit. The history must see those records before compaction does. */
/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's names */
__typeof__(rw_cleaner_task_start) __real_rw_cleaner_task_start, __wrap_rw_cleaner_task_start;

int __wrap_rw_cleaner_task_start(struct rw_partition *p)
{
    if (!is_checked_each_turn(p))
        check_leader_now(p);
    return __real_rw_cleaner_task_start(p);
}

/* And this: a leader may hear of a refusal before any image shows it. */
/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
__typeof__(rw_decide_alter_partition) __real_rw_decide_alter_partition,
    __wrap_rw_decide_alter_partition;
/* NOLINTEND(bugprone-reserved-identifier) */

int __wrap_rw_decide_alter_partition(const struct rw_meta *meta,
                                     const struct rw_meta_policy *policy,
                                     const struct rw_alter_partition_request *in,
                                     struct rw_alter_partition_response *out,
                                     struct rw_meta_records *list)
{
    const int code = __real_rw_decide_alter_partition(meta, policy, in, out, list);
    for (int32_t t = 0; t < out->n_topics; t++) {
        for (int32_t i = 0; i < out->topics[t].n_partitions; i++) {
            const struct rw_alter_partition_request_partition *row = &in->topics[t].partitions[i];
            if (out->topics[t].partitions[i].error_code != RW_KERR_INELIGIBLE_REPLICA ||
                row->partition_epoch >= RW_SIM_EPOCHS)
                continue;
            const struct rw_meta_topic *topic = rw_meta_topic_by_id(meta, in->topics[t].topic_id);
            rw_sim_history_named(topic->name, topic->id, row->partition_index)
                ->is_refused[row->partition_epoch] = true;
        }
    }
    return code;
}
