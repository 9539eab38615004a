/*
 * Tells the controller what a log has while its partition has no leader, and that a log is short
 * or has failed while the controller still takes it at its word. meta/reports.h says what is made
 * of it.
 *
 * A leader that is alone in sync cannot step back as others do (directories.c): its successor may
 * have crashed, and only a comparison of the logs can tell. So it calls itself unfit, whatever the
 * cause, when no follower gets on for rollway.recovery.wait.ms though a candidate lives.
 */
#include "broker/replica/replicas_private.h"

#include <inttypes.h>
#include "base/order.h"
#include "broker/partition/troubles.h"
#include "log/state/damage.h"
#include "meta/apache.h"
#include "meta/levels.h"
#include "meta/reports.h"

enum { TOGETHER = 1000 };

static const struct rw_meta_partition *metadata_of(const struct rw_partition *p)
{
    return rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index);
}

static bool could_hand_over(const struct rw_partition *p)
{
    const struct rw_isr *isr = &p->part.isr;
    const struct rw_meta_partition *m =
        p->part.awaits_others && rw_isr_size(isr) == 1 ? metadata_of(p) : NULL;
    for (int32_t i = 0; m && i < isr->n_followers; i++)
        if (isr->followers[i].live_epoch >= 0 && rw_meta_is_candidate(m, isr->followers[i].id))
            return true;
    return false;
}

/* Damage is repaired whoever leads, unless it lies among uncommitted records that others lack. */
static bool has_lasting_damage(const struct rw_partition *p)
{
    return p->part.has_hole || p->damage.lacked_below > p->part.high_watermark;
}

/* Also in the leader epoch after it has given up, in which the controller compares. */
static bool is_unfit(const struct rw_partition *p)
{
    const struct rw_replica *r = p->replica;
    const int32_t epoch = p->part.leader_epoch - (p->part.role == RW_PART_NONE);
    return has_lasting_damage(p) || rw_fitness_should_hand_over(r) ||
           (r->stranded.has_lasted && r->stranded.leader_epoch == epoch);
}

void rw_log_reports_look_at_followers(struct rw_replica *r)
{
    const struct rw_partition *p = r->partition;
    const int64_t now_us = rw_shard_now_us(p->shard);
    if (!could_hand_over(p)) {
        r->stranded.since_us = 0;
        r->stranded.has_lasted = false;
        return;
    }
    int64_t copied = 0;
    for (int32_t i = 0; i < p->part.isr.n_followers; i++)
        copied += p->part.isr.followers[i].end;
    if (!r->stranded.since_us || r->stranded.leader_epoch != p->part.leader_epoch ||
        r->stranded.copied != copied)
        r->stranded.since_us = now_us;
    r->stranded.leader_epoch = p->part.leader_epoch;
    r->stranded.copied = copied;
    r->stranded.has_lasted =
        now_us - r->stranded.since_us > rw_config_broker(p->shard->config)->recovery_wait_ms * 1000;
    rw_log_reports_check(r);
}

/* Elected for want of a better one, it would give up and be elected again without a pause. */
static bool gives_up_the_lead(const struct rw_partition *p)
{
    const struct rw_replica *r = p->replica;
    const bool was_chosen_unfit = r->unfit_choice > 0 && r->unfit_choice == p->part.leader_epoch;
    return is_unfit(p) && could_hand_over(p) &&
           (!was_chosen_unfit ||
            (r->stranded.has_lasted && r->stranded.leader_epoch == p->part.leader_epoch));
}

static bool has_to_report(const struct rw_partition *p)
{
    const struct rw_part *part = &p->part;
    const bool is_trusted = !part->is_outside && !part->is_doubted;
    return (part->role == RW_PART_NONE || part->needs_new_epoch ||
            (is_trusted && (part->offline || rw_part_is_short(part))) || gives_up_the_lead(p) ||
            rw_fitness_should_hand_over(p->replica)) &&
           metadata_of(p);
}

/* With another directory on record, Apache Kafka's controller would take the row for a move. */
bool rw_log_reports_are_possible(const struct rw_partition *p)
{
    const struct rw_shard *s = p->shard;
    const struct rw_meta_partition *m = metadata_of(p);
    const int32_t at = rw_meta_index_of(m->replicas, m->n_replicas, s->replicas->self);
    for (int32_t i = 0; i < m->n_replicas; i++)
        if (rw_meta_is_apache(rw_meta_broker(&s->view->meta, m->replicas[i])))
            return false;
    return rw_meta_level(&s->view->meta) >= RW_LEVEL_TRUST && at >= 0 &&
           (rw_uuid_is_zero(m->directories[at]) ||
            rw_uuid_eq(m->directories[at], s->broker->store->identity.directory_id));
}

static void note_shortness(struct rw_replica *r)
{
    const struct rw_partition *p = r->partition;
    if (r->is_short == rw_part_is_short(&p->part))
        return;
    r->is_short = !r->is_short;
    if (r->is_short)
        rw_partition_trouble_begin(p, RW_TROUBLE_LOG_SHORT,
                                   "what is left has the offsets from %" PRId64
                                   " to below %" PRId64,
                                   p->part.start, p->part.end);
    else
        rw_partition_trouble_end(p, RW_TROUBLE_LOG_SHORT);
}

void rw_log_reports_check(struct rw_replica *r)
{
    note_shortness(r);
    if (!has_to_report(r->partition))
        return;
    rw_list_remove(&r->reporting);
    rw_errand_add(r->partition->shard->replicas->reports, &r->reporting);
}

/* ---- one report ---- */

static void log_opened(struct rw_waiter *w)
{
    rw_log_reports_check(RW_CONTAINER(w, struct rw_replica, for_epochs));
}

/* Returns how many there are, and writes them unless `to` is NULL. */
static int32_t list_epochs(const struct rw_partition *p,
                           struct rw_assign_replicas_to_dirs_request_epoch_end *to)
{
    const int64_t durable = rw_part_mark(&p->part, RW_MARK_DURABLE);
    const int64_t committed = rw_min(p->part.high_watermark, durable);
    int32_t n = 0, epoch = rw_partition_latest_epoch(p);
    int64_t end = p->part.end;
    while (epoch >= 0 && rw_min(end, durable) > p->part.local_start && end >= committed) {
        if (end >= durable && durable < p->part.end)
            n = 0; /* the later epochs have no durable record */
        if (to)
            to[n] =
                (struct rw_assign_replicas_to_dirs_request_epoch_end){epoch, rw_min(end, durable)};
        n++;
        if (end == committed)
            break;
        const int64_t later_end = end;
        const bool is_latest = epoch == rw_partition_latest_epoch(p);
        rw_log_epoch_end(p->log, epoch - 1, &epoch, &end);
        if (end == later_end &&
            !is_latest) /* below the first epoch, which may be in the millions */
            break;
    }
    return n;
}

/* Recovery reads epochs from the batches, so those of a corrupt range may be a neighbor's. */
static bool are_epochs_proven(const struct rw_partition *p)
{
    struct rw_ranges damage = {0};
    if (p->log)
        rw_log_damage(p->log, &damage);
    const int64_t damaged_below = p->log ? rw_ranges_end(&damage) : p->damage.below;
    return p->part.local_start == p->part.end ||
           (rw_partition_latest_epoch(p) >= 0 &&
            (damaged_below <= p->part.local_start || damaged_below < p->part.high_watermark));
}

/* A leader that no follower has reached may never have learned which of its records an earlier
 * leader committed. Its timeout must not hand the partition to a disk that was rolled back. */
static bool is_only_unreached(const struct rw_partition *p)
{
    const struct rw_replica *r = p->replica;
    const bool has_sound_disk = !has_lasting_damage(p) && !p->part.was_short &&
                                r->fitness.ailment != RW_AILMENT_UNREADABLE &&
                                r->fitness.ailment != RW_AILMENT_STUCK && are_epochs_proven(p);
    return p->part.role == RW_PART_NONE && has_sound_disk &&
           r->exact_watermark_epoch != p->part.leader_epoch;
}

static enum rw_log_report_state state_of(const struct rw_partition *p)
{
    if (rw_part_is_short(&p->part) || p->part.needs_new_epoch)
        return RW_LOG_SHORT;
    if (is_unfit(p))
        return is_only_unreached(p) ? RW_LOG_UNREACHED : RW_LOG_UNFIT;
    if (p->part.was_short)
        return RW_LOG_SHORT;
    return are_epochs_proven(p) ? RW_LOG_KNOWN : RW_LOG_UNPROVEN;
}

/* The summary of a closed log has only the epoch of its last record. Uncommitted records need all
 * epochs and a sync. The last epoch of an emptied log is in its manifest, and serves only to
 * disqualify other replicas. */
static bool is_summary_enough(const struct rw_partition *p)
{
    const int64_t committed =
        rw_min(p->part.high_watermark, rw_part_mark(&p->part, RW_MARK_DURABLE));
    const bool is_emptied = p->part.end > 0 && p->part.local_start == p->part.end;
    return committed == p->part.end && (!is_emptied || metadata_of(p)->n_replicas == 1);
}

/* False: there is nothing to say yet, or no memory. */
static bool describe_log(struct rw_replica *r, struct rw_arena *arena, rw_log_report *row)
{
    struct rw_partition *p = r->partition;
    *row = (rw_log_report){.partition_index = p->index,
                           .leader_epoch = p->part.leader_epoch,
                           .agreed_epoch = -1,
                           .last_epoch = -1};
    const bool is_stuck = r->fitness.ailment == RW_AILMENT_STUCK && (!p->log || p->files.to_cut);
    const bool has_failed = p->part.offline || (is_unfit(p) && is_stuck);
    if (has_failed || rw_partition_is_recovering(p)) {
        row->log_state = has_failed ? RW_LOG_FAILED : RW_LOG_PENDING;
        return true;
    }
    row->log_end = rw_part_mark(&p->part, RW_MARK_DURABLE);
    if (!p->log && !is_summary_enough(p)) {
        r->for_epochs.wake = log_opened;
        if (rw_list_empty(&r->for_epochs.link))
            rw_partition_wait_log(p, &r->for_epochs);
        return false;
    }
    row->log_start = p->part.local_start; /* below it no epochs are known */
    row->cold_offsets = p->part.local_start - p->part.start;
    row->agreed_epoch = p->log && rw_log_agreed_epoch(p->log) > 0 ? rw_log_agreed_epoch(p->log) : 0;
    row->log_state = (int8_t)state_of(p);
    row->was_short = p->part.was_short;
    row->last_epoch = p->log ? rw_log_emptied_epoch(p->log) : -1;
    if ((row->log_state == RW_LOG_UNFIT && p->part.role == RW_PART_NONE) ||
        row->log_state == RW_LOG_UNREACHED)
        r->unfit_choice = p->part.leader_epoch + 1;
    if (p->part.role == RW_PART_LEADER && rw_part_knows_high_watermark(&p->part))
        r->exact_watermark_epoch = p->part.leader_epoch + 1;
    row->high_watermark = p->part.had > p->part.end ? p->part.had : p->part.high_watermark;
    row->epoch_ends =
        rw_arena_array(arena, (size_t)list_epochs(p, NULL) + 1, sizeof(*row->epoch_ends));
    row->n_epoch_ends = row->epoch_ends ? list_epochs(p, row->epoch_ends) : 0;
    if (row->n_epoch_ends > 0 && row->log_state == RW_LOG_SHORT && p->part.has_hole &&
        p->part.role == RW_PART_NONE) {
        row->last_epoch = row->epoch_ends[0].epoch;
        row->n_epoch_ends = 0;
    }
    return row->epoch_ends != NULL;
}

/* ---- the request ---- */

/* The controller stores no report, and decides on its waits when one arrives. */
static void report_again(struct rw_timer *t)
{
    struct rw_replicas *rs = RW_CONTAINER(t, struct rw_replicas, next_reports);
    for (struct rw_link *it; (it = rw_list_pop(&rs->reported));)
        rw_errand_add(rs->reports, it);
}

static bool prepare_request(struct rw_errand *e)
{
    struct rw_replicas *rs = e->shard->replicas;
    struct {
        struct rw_assign_replicas_to_dirs_request request;
        struct rw_assign_replicas_to_dirs_request_directory own;
        struct rw_assign_replicas_to_dirs_request_topic topics[TOGETHER];
        rw_log_report rows[TOGETHER];
    } *q = rw_arena_alloc(&e->arena, sizeof(*q));
    int32_t n = 0;
    for (struct rw_link *it; q && n < TOGETHER && (it = rw_list_pop(&e->due));) {
        struct rw_replica *r = RW_CONTAINER(it, struct rw_replica, reporting);
        if (!has_to_report(r->partition))
            continue;
        rw_list_push(&rs->reported, it);
        q->topics[n] = (struct rw_assign_replicas_to_dirs_request_topic){
            .topic_id = r->partition->topic_id, .n_partitions = 1, .partitions = &q->rows[n]};
        n += rw_log_reports_are_possible(r->partition) && describe_log(r, &e->arena, &q->rows[n]);
    }
    rs->next_reports.fire = report_again;
    if (!rw_list_empty(&rs->reported) && !rs->next_reports.armed)
        rw_timer_start_in(e->shard->loop, &rs->next_reports, RW_REPORT_EVERY_US);
    if (n == 0)
        return false;
    q->own = (struct rw_assign_replicas_to_dirs_request_directory){
        .id = e->shard->broker->store->identity.directory_id, .n_topics = n, .topics = q->topics};
    q->request =
        (struct rw_assign_replicas_to_dirs_request){.broker_id = rs->self,
                                                    .broker_epoch = e->shard->view->broker_epoch,
                                                    .n_directories = 1,
                                                    .directories = &q->own};
    e->ask.base.api_key = RW_API_ASSIGN_REPLICAS_TO_DIRS;
    e->ask.base.body = &q->request;
    return true;
}

static bool take_answer(struct rw_errand *e)
{
    return e->ask.base.code == RW_OK;
}

struct rw_errand *rw_log_reports_new(struct rw_shard *s)
{
    return rw_errand_new(s, prepare_request, take_answer);
}
