/*
 * Step 4 of fetch.c, on the partitions' shard: where each partition stands for this client, and
 * which range of its log the client gets. Logs at rest are opened only if there is something to
 * read, and small ones not even then (partition/small_log.h).
 */
#include "base/mem.h"
#include "broker/api/fetch.h"
#include "broker/api/successor.h"
#include "broker/cold/loads.h"
#include "broker/metrics/metrics.h"
#include "broker/metrics/traffic.h"
#include "broker/partition/shared_start.h"
#include "broker/replica/fitness.h"
#include "broker/replica/throttle.h"
#include "log/read/unsent.h"
#include "meta/apache.h"

/* Of one leg. Each costs a descriptor, and time for which the hot partitions beside it wait. */
enum { COLD_READS_MAX = 16 };
/* Of one leg too. Their records are copied into the answer. */
enum { CLOSED_READS_MAX = 1024, CLOSED_BYTES_MAX = 4 << 20 };

void rw_fetch_item_drop_range(struct rw_fetch_item *item)
{
    if (item->range.file)
        rw_log_range_release(&item->range);
    if (item->aborted.at)
        rw_txn_index_deinit(&item->aborted);
    rw_free(item->copy);
    item->copy = NULL;
    item->range = (struct rw_log_range){0};
}

/* ---- positions ---- */

static void note_positions(const struct rw_fetch *f, struct rw_fetch_item *item)
{
    const struct rw_part *part = &item->base.partition->part;
    const bool is_follower = f->follower >= 0;
    item->at = (struct rw_fetch_positions){
        .high_watermark = part->high_watermark,
        .last_stable = rw_part_last_stable(part),
        .log_start = is_follower ? rw_shared_start(item->base.partition) : part->start,
        .everywhere = is_follower ? part->everywhere : -1};
    item->leader_epoch = part->leader_epoch;
    /* Followers copy while the leader's own sync still runs. */
    item->readable = is_follower ? part->end : rw_part_readable(part, f->committed);
}

static bool is_undecided(const struct rw_partition *p, int64_t offset)
{
    return p->damage.repair && p->log && rw_log_first_undecided(p->log, offset) == offset;
}

/* KIP-595 style: the client's last epoch ended elsewhere in our log. True: there is nothing to
 * read. */
static bool check_divergence(struct rw_fetch_item *item, const struct rw_partition *p)
{
    if (item->last_epoch < 0)
        return false;
    rw_partition_epoch_end(p, item->last_epoch, &item->diverging_epoch, &item->diverging_end);
    if (item->diverging_epoch < 0) { /* never heard of it: nothing to compare with */
        item->base.error = RW_KERR_OFFSET_OUT_OF_RANGE;
        return true;
    }
    item->diverges = item->diverging_end < item->offset || item->diverging_epoch < item->last_epoch;
    return item->diverges;
}

/* Of an epoch that ends at the log start, the log has forgotten where it really ended: a follower
 * that was away may have records there that were never committed. It has to begin anew.
 * Apache Kafka's would not, and would ask again for ever. */
static bool is_beyond_comparing(const struct rw_fetch *f, const struct rw_fetch_item *item,
                                const struct rw_partition *p)
{
    const struct rw_part_follower *follower = rw_isr_follower(&p->part.isr, f->follower);
    return follower && !follower->in_sync && !follower->proposed && item->last_epoch >= 0 &&
           item->last_epoch < p->part.leader_epoch && item->diverging_end <= p->part.local_start &&
           p->part.local_start > 0 &&
           !rw_meta_is_apache(rw_meta_broker(&p->shard->view->meta, f->follower));
}

/* Replicas do not copy from the bucket: they begin anew behind it (cold/follow.c). */
static int16_t range_error(const struct rw_fetch *f, const struct rw_fetch_item *item,
                           const struct rw_partition *p)
{
    const bool is_replica = f->follower >= 0 || f->any_replica;
    if (!is_replica && item->offset < p->part.start && rw_shared_start_is_unsure(p))
        return RW_KERR_NOT_LEADER_OR_FOLLOWER;
    /* The consumer may have that offset from the successor, and would reset it. */
    if (!is_replica && item->offset > p->part.end && rw_may_have_successor(p))
        return RW_KERR_NOT_LEADER_OR_FOLLOWER;
    if ((item->offset < p->part.start && f->follower < 0) || item->offset > p->part.end)
        return RW_KERR_OFFSET_OUT_OF_RANGE;
    if (!is_replica || (item->offset >= p->part.local_start && !is_beyond_comparing(f, item, p)))
        return RW_KERR_NONE;
    return p->part.start < p->part.local_start ? RW_KERR_OFFSET_MOVED_TO_TIERED_STORAGE
                                               : RW_KERR_OFFSET_OUT_OF_RANGE;
}

/* Its log is a prefix of ours, and durable up to the offset that it has named. */
static void count_follower(const struct rw_fetch *f, struct rw_fetch_item *item)
{
    const struct rw_part_follower *known =
        item->must_agree ? rw_isr_follower(&item->base.partition->part.isr, f->follower) : NULL;
    const int64_t end = known && known->end < item->named_offset ? known->end : item->named_offset;
    item->base.error =
        rw_partition_follower_fetched(item->base.partition, f->follower, f->follower_epoch,
                                      item->copy_number, end, item->follower_start);
    note_positions(f, item); /* that may have moved the high watermark */
}

/* A follower that has all that is committed is in sync, or about to be: writers wait for it. */
static void check_throttle(const struct rw_fetch *f, struct rw_fetch_item *item)
{
    struct rw_partition *p = item->base.partition;
    item->is_throttled = f->follower >= 0 && item->offset < p->part.high_watermark &&
                         rw_throttle_holds_follower(p, f->follower);
    item->credit = item->is_throttled ? rw_throttle_credit(p->shard, RW_THROTTLE_LEADER) : 0;
    if (item->is_throttled && item->credit == 0)
        item->readable = item->offset;
}

/* True: the cache has the records. */
static bool check_cold(struct rw_fetch_item *item)
{
    item->is_cold = true;
    item->is_loading = rw_cold_ask(item->base.partition, item->offset, true) == item->offset;
    if (item->is_loading && rw_partition_sends_readers_away(item->base.partition))
        item->base.error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
    return !item->is_loading;
}

bool rw_fetch_check(struct rw_shard *owner, const struct rw_fetch *f, struct rw_fetch_item *item)
{
    item->at = (struct rw_fetch_positions){-1, -1, -1, -1, 0};
    item->diverges = item->more = item->is_unchecked = item->is_throttled = false;
    item->is_cold = item->is_loading = item->is_closed = false;
    item->nearer = -1;
    item->warm = 0;
    item->code = RW_OK;
    item->base.any_role = f->any_replica || f->rack;
    if (!rw_fan_resolve(owner, &item->base))
        return false;
    struct rw_partition *p = item->base.partition;
    note_positions(f, item);
    if (f->rack)
        rw_fetch_choose_replica(f, item);
    if (item->base.error || item->nearer >= 0)
        return false;
    if (p->config.compression == RW_COMPRESSION_ZSTD && f->version < 10) {
        item->base.error = RW_KERR_UNSUPPORTED_COMPRESSION_TYPE;
        return false;
    }
    item->is_unchecked =
        !p->log && item->last_epoch >= 0 && !rw_partition_is_late_epoch(p, item->last_epoch);
    if (item->is_unchecked)
        return true; /* its epochs have to be read first */
    /* First of all: an offset beyond the end may be one that was cut off, which the epoch tells. */
    if (check_divergence(item, p))
        return false;
    item->base.error = range_error(f, item, p);
    if (item->base.error) { /* a follower has to start again where this log does */
        item->at.lacked = p->part.start - item->at.log_start;
        item->at.log_start = p->part.start;
    }
    if (f->any_replica) /* tools that compare or repair replicas see only their disks */
        item->at.log_start = p->part.local_start;
    if (item->base.error)
        return false;
    if (item->offset < p->part.local_start)
        return check_cold(item);
    if (item->is_named && f->follower >= 0)
        count_follower(f, item);
    item->is_named &= item->base.error != 0;
    check_throttle(f, item);
    if (item->offset >= item->readable && f->follower < 0 && !f->any_replica &&
        rw_partition_sends_readers_away(p))
        item->base.error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
    else if (item->offset >= item->readable && f->committed && is_undecided(p, item->readable))
        item->base.error = RW_KERR_CORRUPT_MESSAGE; /* the awaited marker may never come */
    return !item->base.error && item->offset < item->readable;
}

/* ---- ranges ---- */

static size_t byte_limit(const struct rw_fetch_item *item, size_t budget)
{
    size_t max = item->max_bytes > 0 ? (size_t)item->max_bytes : 0;
    return max < budget ? max : budget;
}

/* A follower needs the batches that compaction has emptied, too. */
static int find_range(const struct rw_fetch *f, const struct rw_fetch_item *item, size_t max,
                      bool min_one, struct rw_log_range *ret_range)
{
    struct rw_log *log = item->base.partition->log;
    if (f->follower >= 0)
        return rw_log_read(log, item->offset, item->readable, max, min_one, ret_range);
    const int64_t undecided = f->committed ? rw_log_first_undecided(log, item->offset) : INT64_MAX;
    const int64_t below = undecided < item->readable ? undecided : item->readable;
    const int rc = rw_log_read_records(log, item->offset, below, max, min_one, ret_range);
    const bool has_reached_it = !rc && !ret_range->n && (min_one || item->offset == below);
    return has_reached_it && below < item->readable ? RW_E_CORRUPT : rc;
}

int64_t rw_fetch_measure(struct rw_shard *owner, const struct rw_fetch *f,
                         const struct rw_fetch_item *item)
{
    struct rw_log *log = item->base.partition->log;
    struct rw_log_range range;
    size_t max = byte_limit(item, (size_t)f->max_bytes);
    if (!log || !rw_log_is_warm(log, item->offset, max) || find_range(f, item, max, true, &range))
        return -1; /* a job's work, or a failure that reading will report */
    rw_metric_add(owner->metrics, RW_METRIC_FETCH_READS, 1);
    int64_t bytes = range.more ? -1 : (int64_t)range.n;
    rw_log_range_release(&range);
    return bytes;
}

int64_t rw_fetch_measure_unreadable(const struct rw_fetch_item *item, int64_t max)
{
    const struct rw_partition *p = item->base.partition;
    struct rw_log_range range;
    if (item->readable == p->part.end && !p->direct)
        return 0;
    if (!p->log || item->readable >= p->part.end ||
        !rw_log_is_warm(p->log, item->readable, (size_t)max) ||
        rw_log_read_unchecked(p->log, item->readable, INT64_MAX, (size_t)max, false, &range))
        return -1;
    const int64_t bytes = range.more ? -1 : (int64_t)range.n;
    rw_log_range_release(&range);
    return bytes;
}

/* A limit that is smaller than the batch gives the beginning of it: of no use to anybody. */
static int drop_partial(struct rw_log_range *range, size_t max)
{
    uint8_t head[RW_BATCH_PREFIX_SIZE];
    size_t got = 0;
    if (range->n < max || !range->file)
        return RW_OK; /* whole batches end below the limit */
    int rc = rw_log_range_read(range, head, sizeof(head), &got);
    bool whole = rc == RW_OK && got == sizeof(head) && range->n >= sizeof(head) &&
                 (size_t)rw_load_be32(head + 8) + sizeof(head) <= range->n;
    if (whole)
        return RW_OK;
    rw_log_range_release(range);
    *range = (struct rw_log_range){0};
    return rc;
}

static void read_local(const struct rw_fetch *f, struct rw_fetch_item *item, size_t max, bool first)
{
    item->code = find_range(f, item, max, first, &item->range);
    if (item->code == RW_OK && rw_log_range_was_unsent(&item->range))
        item->code = RW_E_IO;
    item->more = item->code == RW_OK && item->range.more;
    if (item->range.first_offset > item->offset)
        item->warm = 0; /* behind a gap: it may be another file */
    if (item->code == RW_OK && !first)
        item->code = drop_partial(&item->range, max);
    if (item->code == RW_OK && item->range.n && f->committed)
        item->code = rw_log_aborted_in(item->base.partition->log, &item->range, item->readable,
                                       &item->aborted);
}

static void read_cold(const struct rw_fetch *f, struct rw_fetch_item *item, size_t max, bool first)
{
    item->code = rw_cold_read_range(&item->cold, item->offset, item->readable, max, first,
                                    f->committed ? &item->aborted : NULL, &item->range);
    item->more = item->code == RW_OK && item->range.more;
    item->warm = item->range.n; /* it was read just now */
}

static void read_closed(struct rw_fetch_item *item, size_t max, bool first)
{
    item->copy = rw_alloc(item->closed.bytes);
    item->needs_log =
        !item->copy || !rw_small_log_read(item->base.partition, &item->closed, item->copy);
    if (item->needs_log)
        return;
    item->range = rw_small_log_range(rw_slice(item->copy, item->closed.bytes), item->offset,
                                     item->readable, max, first);
    item->more = item->range.more;
}

/* On the owner's shard, or in a job when that may wait for the disk. */
static void read_items(struct rw_fan_leg *leg)
{
    const struct rw_fetch *f = rw_fetch_of(leg);
    size_t budget = (size_t)f->max_bytes;
    int64_t throttled = 0;
    int n_cold = 0;
    bool first = true;
    RW_FETCH_EACH (item, leg) {
        size_t max = byte_limit(item, budget);
        if (!item->base.reads)
            continue;
        if (item->is_throttled && item->credit - throttled < (int64_t)max)
            max = item->credit > throttled ? (size_t)(item->credit - throttled) : 0;
        item->more = (max == 0 && !first) || (item->is_cold && n_cold++ >= COLD_READS_MAX);
        if (item->more)
            continue;
        if (item->is_cold)
            read_cold(f, item, max, first);
        else if (item->is_closed)
            read_closed(item, max, first);
        else
            read_local(f, item, max, first);
        if (item->code)
            rw_fetch_item_drop_range(item);
        budget -= item->range.n < budget ? item->range.n : budget;
        throttled += item->is_throttled ? (int64_t)item->range.n : 0;
        first &= item->range.n == 0;
    }
}

/* Most consumers stop at CORRUPT_MESSAGE. They should retry until a repair has been attempted, but
 * not for ever if the attempt does not end or finds nothing. */
static void report_corruption(const struct rw_fetch *f, struct rw_fetch_item *item)
{
    enum { RETRY_MAX_US = 15000000 }; /* longer than a repair waits for one replica */
    struct rw_partition *p = item->base.partition;
    const int64_t now_us = rw_shard_now_us(p->shard);
    rw_tell_damage(p, item->offset);
    if (f->follower >= 0 || f->any_replica)
        return;
    if (!p->damage.last_met_us || now_us - p->damage.last_met_us > RETRY_MAX_US)
        p->damage.first_met_us = now_us;
    p->damage.last_met_us = now_us;
    if (p->damage.is_untried && now_us - p->damage.first_met_us < RETRY_MAX_US)
        item->base.error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
}

static void report_read_error(struct rw_shard *owner, const struct rw_fetch *f,
                              struct rw_fetch_item *item)
{
    int rc = item->code;
    item->base.error = (int16_t)(rc == RW_E_CORRUPT ? RW_KERR_CORRUPT_MESSAGE
                                 : rc == RW_E_RANGE ? RW_KERR_OFFSET_OUT_OF_RANGE
                                                    : RW_KERR_KAFKA_STORAGE_ERROR);
    struct rw_partition *p = item->base.partition;
    if (!p && rc == RW_E_RANGE) /* the records may be where the partition has moved to */
        item->base.error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
    if (rc == RW_E_RANGE || !p)
        return; /* trimmed or deleted meanwhile */
    rw_diag(owner->env->diag, RW_ERROR, "fetch", "cannot read", rw_kv_str("topic", p->topic),
            rw_kv_int("partition", p->index), rw_kv_int("offset", item->offset),
            rw_kv_code("error", rc));
    if (rc == RW_E_CORRUPT && !item->is_cold)
        report_corruption(f, item);
    if (rc == RW_E_IO)
        rw_fitness_read_failed(p, item->offset);
}

static void read_finished(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    const struct rw_fetch *f = rw_fetch_of(leg);
    RW_FETCH_EACH (item, leg) {
        const struct rw_partition *p = item->base.partition;
        item->base.reads = false;
        if (item->code)
            report_read_error(owner, f, item);
        else if (item->range.n && p && p->metrics && f->follower < 0)
            p->metrics->fetch_bytes += item->range.n;
        if (!item->code && f->follower < 0)
            rw_traffic_now(owner->metrics, rw_shard_now_us(owner))->bytes_out +=
                (int64_t)item->range.n;
        if (item->base.error)
            rw_list_remove(&item->link); /* it goes back to the request's shard for good */
    }
    rw_fan_leg_done(owner, leg);
}

/* The job did not find the records where the shard had seen them: they have left the cache, or
 * their segment the disk; or there is a gap, behind which the item goes on. */
static bool has_missed(struct rw_fetch_item *item)
{
    const struct rw_partition *p = item->base.partition;
    if (item->is_closed)
        return item->needs_log;
    if (!item->is_cold)
        return p && rw_cold_has(p, item->offset) &&
               (item->code || item->range.first_offset > item->offset);
    if (item->code == RW_OK && !item->more && !item->range.n) {
        item->offset = item->range.first_offset;
        return true;
    }
    return item->code == RW_E_AGAIN;
}

/* A replica that has lost the lead while the job read may be about to cut those records off. */
static void job_finished(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    bool any_missed = false;
    RW_FETCH_EACH (item, leg) {
        if (item->is_in_job && item->base.partition)
            rw_fitness_read_ends(item->base.partition);
        any_missed |= item->is_in_job && has_missed(item);
        rw_cold_view_deinit(&item->cold);
        item->is_in_job = false;
        if (item->range.n == 0)
            continue;
        if (rw_fan_resolve(owner, &item->base) &&
            item->base.partition->part.leader_epoch != item->leader_epoch)
            item->base.error = RW_KERR_NOT_LEADER_OR_FOLLOWER;
        if (item->base.error)
            rw_fetch_item_drop_range(item);
    }
    if (!any_missed) {
        read_finished(owner, leg);
        return;
    }
    RW_FETCH_EACH (item, leg)
        rw_fetch_item_drop_range(item);
    rw_fetch_read(owner, leg);
}

/* Takes the logs that can be read while they are closed from those that are to be opened. */
static void choose_closed_logs(const struct rw_fetch *f, struct rw_fan_leg *leg)
{
    size_t n = 0, bytes = 0;
    if (f->follower >= 0 || f->any_replica)
        return;
    RW_FETCH_EACH (item, leg) {
        if (!item->base.reads || item->is_unchecked || item->needs_log ||
            !rw_small_log_find(item->base.partition, &item->closed))
            continue;
        item->base.reads = false;
        item->is_closed = n++ < CLOSED_READS_MAX && bytes < CLOSED_BYTES_MAX;
        bytes += item->closed.bytes;
    }
}

void rw_fetch_read(struct rw_shard *owner, struct rw_fan_leg *leg)
{
    const struct rw_fetch *f = rw_fetch_of(leg);
    size_t budget = (size_t)f->max_bytes;
    bool warm = true;
    RW_FETCH_EACH (item, leg)
        item->base.reads = rw_fetch_check(owner, f, item);
    choose_closed_logs(f, leg);
    if (rw_fan_leg_open(leg, rw_fetch_read))
        return;
    RW_FETCH_EACH (item, leg) {
        const struct rw_fan_item *i = &item->base;
        item->base.reads |= item->is_closed;
        warm &= !item->is_closed;
        if (i->reads)
            rw_metric_add(owner->metrics, RW_METRIC_FETCH_READS, 1);
        else if (i->error == 0 && !i->partition->log &&
                 !item->is_loading) /* too many logs to open at once */
            item->more = item->offset < item->readable || item->is_unchecked;
        if (i->reads && item->is_cold) {
            rw_cold_view_init(&item->cold, i->partition);
            warm = false;
        }
        if (!i->reads || !warm)
            continue;
        size_t max = byte_limit(item, budget);
        warm = rw_log_is_warm(i->partition->log, item->offset, max);
        item->warm = warm ? max : 0;
        /* As if it took all that it may: what others give is seldom looked at twice. */
        budget -= max;
    }
    if (!warm) {
        RW_FETCH_EACH (item, leg)
            if ((item->is_in_job = item->base.reads))
                rw_fitness_read_begins(item->base.partition);
        rw_fan_leg_read(owner, leg, read_items, job_finished);
        return;
    }
    read_items(leg);
    read_finished(owner, leg);
}
