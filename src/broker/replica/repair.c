/* When a partition's repair makes an attempt, and what that reads. See repair.h. */
#include "broker/replica/repair.h"

#include "base/mem.h"
#include "base/order.h"
#include "broker/partition/cold.h"
#include "broker/partition/troubles.h"
#include "log/state/damage.h"
#include "log/repair/reopen.h"

enum { RUNNING_MAX = 4, STEP_BYTES = 16 << 20, RETRY_MIN_US = 1000000, RETRY_MAX_US = 300000000 };
enum { NOT_TRIED = -2 }; /* no partition has this leader epoch */

static void begin_attempt(struct rw_repair *r);
static void read_next_range(struct rw_repair *r);

/* ---- turns ---- */

static void attempt_due(struct rw_timer *t)
{
    struct rw_repair *r = RW_CONTAINER(t, struct rw_repair, due);
    struct rw_replicas *rs = r->shard->replicas;
    if (rs->repairs_running >= RUNNING_MAX) {
        rw_list_push(&rs->repairs_waiting, &r->queue);
        return;
    }
    rs->repairs_running++;
    r->is_running = true;
    rw_repair_run(r, NULL, begin_attempt);
}

static void try_in(struct rw_repair *r, int64_t us)
{
    if (!r->is_running && rw_list_empty(&r->queue) &&
        (!r->due.armed || r->due.at_us > rw_shard_now_us(r->shard) + us))
        rw_timer_start_in(r->shard->loop, &r->due, us);
}

static void end_attempt(struct rw_repair *r)
{
    struct rw_replicas *rs = r->shard->replicas;
    rw_list_remove(&r->for_log.link);
    rw_repair_end_stretch(r);
    rw_scrub_deinit(&r->scrub);
    if (r->partition)
        r->partition->damage.holds_log = false;
    r->is_void = false;
    r->ended_us = rw_shard_now_us(r->shard);
    if (!r->is_running)
        return;
    r->is_running = false;
    struct rw_link *next = rs ? rw_list_pop(&rs->repairs_waiting) : NULL;
    if (rs)
        rs->repairs_running--;
    if (next)
        try_in(RW_CONTAINER(next, struct rw_repair, queue), 0);
}

/* The pause is as long as it has been failing: readers cause attempts too, so those do not count.
 */
static void fail_attempt(struct rw_repair *r)
{
    end_attempt(r);
    r->filled.n = 0;
    try_in(r, rw_min(rw_max(r->ended_us - r->began_us, RETRY_MIN_US), RETRY_MAX_US));
}

void rw_repair_forget(struct rw_partition *p)
{
    struct rw_repair *r = p->damage.repair;
    if (!r)
        return;
    p->damage.repair = NULL;
    p->damage.below = p->damage.lacked_below = 0;
    p->damage.holds_log = false;
    p->damage.is_untried = p->damage.is_awaited = p->damage.may_lack_producers = false;
    r->partition = NULL;
    rw_list_remove(&r->queue);
    rw_timer_stop(r->shard->loop, &r->due);
    if (r->has_job)
        return;
    end_attempt(r);
    rw_arena_deinit(&r->arena);
    rw_free(r);
}

/* ---- steps that need the log ---- */

static void run_work(struct rw_partition_job *job)
{
    struct rw_repair *r = RW_CONTAINER(job, struct rw_repair, job);
    r->work(r, job->partition->log);
}

static void work_done(struct rw_partition_job *job)
{
    struct rw_repair *r = RW_CONTAINER(job, struct rw_repair, job);
    struct rw_partition *p = job->partition;
    if (r->partition && rw_log_state(p->log))
        rw_partition_failed(p, rw_log_state(p->log));
    r->has_job = false;
    if (!r->partition) {
        end_attempt(r);
        rw_arena_deinit(&r->arena);
        rw_free(r);
    } else if (r->is_void || rw_partition_log_error(p)) {
        fail_attempt(r);
    } else {
        r->then(r);
    }
}

static void log_opened(struct rw_waiter *w)
{
    struct rw_repair *r = RW_CONTAINER(w, struct rw_repair, for_log);
    rw_repair_run(r, r->work, r->then);
}

void rw_repair_run(struct rw_repair *r, void (*work)(struct rw_repair *, struct rw_log *),
                   void (*then)(struct rw_repair *))
{
    struct rw_partition *p = r->partition;
    r->work = work;
    r->then = then;
    p->used = true;
    if (rw_partition_is_resting(p)) {
        rw_partition_wait_log(p, &r->for_log);
    } else if (rw_partition_log_error(p)) {
        fail_attempt(r);
    } else if (!work) {
        then(r);
    } else {
        r->has_job = true;
        r->job_ms = 0;
        if (p->replica)
            rw_watch_add(p->replica);
        rw_partition_run(p, RW_JOB_READ, &r->job, run_work, work_done);
    }
}

/* ---- the end of an attempt ---- */

/* It may take a retry for a new batch, or withhold a transaction. That lasts moments if
 * another replica has what is damaged; if none does, it is better than no leader. */
static void review_service(struct rw_repair *r)
{
    struct rw_partition *p = r->partition;
    const bool was_awaited = p->damage.is_awaited;
    p->damage.is_untried = p->found.has_replicas && r->tried_epoch != p->part.leader_epoch;
    p->damage.is_awaited = r->has_unread_producers && p->damage.is_untried;
    if (was_awaited && !p->damage.is_awaited)
        rw_partition_wake_readers(p);
}

static void note_damage(struct rw_repair *r, struct rw_ranges *ret_damage)
{
    struct rw_partition *p = r->partition;
    rw_log_damage(p->log, ret_damage);
    p->damage.below = rw_ranges_end(ret_damage);
    r->has_unread_producers = rw_log_has_unread_producers(p->log);
    review_service(r);
}

static void end_repair(struct rw_partition *p)
{
    rw_repair_forget(p);
    p->compaction.next_ms = p->compaction.retry_us = 0;
    if (!p->part.has_hole)
        rw_partition_trouble_end(p, RW_TROUBLE_LOG_DAMAGED);
}

static void leave_damage(struct rw_repair *r, const struct rw_ranges *damage)
{
    struct rw_partition *p = r->partition;
    const bool has_news = r->suspect >= 0 || r->leader_epoch != p->part.leader_epoch ||
                          r->start != p->part.local_start;
    if (r->is_ordered && r->given_up.from < r->given_up.below) {
        r->refusal = (struct rw_repair_refusal){true, r->silent, r->last_error};
        r->given_up = (struct rw_range){0};
    }
    rw_repair_end_offer(r);
    r->tried_epoch = r->leader_epoch;
    p->damage.lacked_below = r->lacked_below;
    /* A retry may be stored only if the original cannot come back from another replica. Batches
     * whose epoch this log cannot confirm are accepted once they are committed. */
    p->damage.may_lack_producers = r->has_unread_producers && p->found.has_replicas &&
                                   (r->silent >= 0 || r->lacked_below > p->part.high_watermark ||
                                    p->part.has_hole || r->could_revive || r->last_error);
    review_service(r);
    rw_repair_report(r, damage);
    if (p->replica && p->part.role == RW_PART_LEADER &&
        (r->steps_back || (r->has_unread_producers && r->last_error)))
        rw_fitness_read_failed(p, damage->at[0].from);
    if (p->replica)
        rw_log_reports_check(p->replica);
    fail_attempt(r);
    if (has_news || r->given_up.from < r->given_up.below)
        try_in(r, 0);
    if (damage->at[0].from < p->cold.copied_below) /* the bucket has these records */
        rw_retention_apply(p);
}

static void store_damage(struct rw_repair *r, struct rw_log *log)
{
    r->code = rw_log_store_damage(log);
}

static void conclude(struct rw_repair *r)
{
    struct rw_partition *p = r->partition;
    struct rw_ranges damage;
    note_damage(r, &damage);
    if (r->has_unread_producers && (r->has_patched || damage.n == 0)) {
        r->has_patched = false;
        end_attempt(r);
        rw_partition_mend(p, NULL, p->part.end);
    } else if (damage.n) {
        leave_damage(r, &damage);
    } else if (r->code || r->last_error) {
        fail_attempt(r);
    } else if (r->suspect >= 0) {
        end_attempt(r);
        try_in(r, 0);
    } else {
        end_repair(p);
    }
}

/* ---- reading the ranges ---- */

static struct rw_range first_offset(const struct rw_repair *r)
{
    return (struct rw_range){r->scrub.offset, r->scrub.offset + 1};
}

/* A stretch that was filled and is damaged again, as on a disk that does not keep what it is given,
 * waits for the pause. That holds also for an attempt that follows a reopening at once. */
static void read_some(struct rw_repair *r, struct rw_log *log)
{
    if (!r->scrub.segment)
        rw_scrub_seek(log, &r->scrub, r->range.from);
    r->code = rw_scrub_step(log, &r->scrub, r->range.below, STEP_BYTES);
    if (r->code != RW_E_CORRUPT)
        return;
    const bool is_passed = r->only_looks || r->scrub.offset < r->at;
    if (is_passed || rw_ranges_contain(&r->filled, first_offset(r))) {
        r->last_error = is_passed ? r->last_error : RW_E_CORRUPT;
        rw_scrub_skip_damage(&r->scrub);
        r->code = 1;
    }
}

static void read_done(struct rw_repair *r)
{
    if (r->code == RW_E_CORRUPT) {
        rw_repair_fill(r);
        return;
    }
    if (r->code == 1) {
        rw_repair_run(r, read_some, read_done);
        return;
    }
    if (r->code == RW_E_IO)
        rw_fitness_read_failed(r->partition, r->scrub.offset);
    r->last_error = r->code ? r->code : r->last_error;
    r->done_below = r->only_looks ? 0 : r->range.below;
    read_next_range(r);
}

static void read_range(struct rw_repair *r, struct rw_range range, bool only_looks)
{
    rw_scrub_deinit(&r->scrub);
    r->range = range;
    r->only_looks = only_looks;
    rw_repair_run(r, read_some, read_done);
}

static void read_next_range(struct rw_repair *r)
{
    const int64_t from = rw_max(r->done_below, r->partition->part.local_start);
    struct rw_ranges damage;
    note_damage(r, &damage);
    const struct rw_range *next = rw_ranges_from(&damage, from);
    if (next)
        read_range(r, (struct rw_range){rw_max(next->from, from), next->below}, false);
    else
        rw_repair_run(r, store_damage, conclude);
}

/* Offsets below the segments have nothing to fill. Cold storage sees to those that it has. */
static void forget_below_segments(const struct rw_repair *r)
{
    const struct rw_partition *p = r->partition;
    const int64_t first = p->part.local_start;
    /* A replica's manifest can still list damage from before it was reset. */
    const int64_t from = p->found.has_replicas ? 0 : p->part.start;
    rw_log_forget_damage(p->log, (struct rw_range){from, first});
    rw_log_forget_damage(p->log,
                         (struct rw_range){r->given_up.from, rw_min(r->given_up.below, first)});
}

static void begin_attempt(struct rw_repair *r)
{
    const struct rw_part *part = &r->partition->part;
    const int64_t suspect = r->suspect;
    r->partition->damage.holds_log = true;
    r->start = part->local_start;
    r->leader_epoch = part->leader_epoch;
    if (rw_log_has_lost_segment(r->partition->log)) {
        end_attempt(r);
        rw_partition_mend(r->partition, NULL, part->end);
        return;
    }
    r->is_ordered = r->given_up.from < r->given_up.below;
    r->suspect = r->silent = -1;
    r->at = r->done_below = r->lacked_below = 0;
    r->last_error = RW_OK;
    r->steps_back = r->could_revive = false;
    r->backup.why = NULL;
    if (r->backup.state == RW_OFFER_NEW)
        r->backup.state = RW_OFFER_IN_USE;
    forget_below_segments(r);
    if (suspect >= 0)
        read_range(r, (struct rw_range){suspect, suspect + 1}, true);
    else
        read_next_range(r);
}

/* The batches are read again. */
void rw_repair_patched(struct rw_repair *r)
{
    r->has_patched = true;
    (void)rw_ranges_add(&r->filled, first_offset(r));
    r->range.below = rw_max(r->range.below, r->scrub.damage_below);
    rw_repair_end_stretch(r);
    rw_repair_run(r, read_some, read_done);
}

void rw_repair_spliced(struct rw_repair *r)
{
    struct rw_splice *splice = r->splice;
    r->splice = NULL;
    (void)rw_ranges_add(&r->filled, first_offset(r));
    end_attempt(r);
    rw_partition_mend(r->partition, splice, splice->damage.from);
}

void rw_repair_left(struct rw_repair *r)
{
    r->last_error = r->code ? r->code : r->last_error;
    /* It cannot store what another replica has, as on a full disk. A successor can. */
    r->steps_back |= r->code && (r->source == RW_FROM_REPLICA || r->source == RW_FROM_FORMER_COPY);
    rw_repair_end_stretch(r);
    r->at = r->scrub.damage_below;
    rw_scrub_skip_damage(&r->scrub);
    rw_repair_run(r, read_some, read_done);
}

/* ---- news of the partition ---- */

struct rw_repair *rw_repair_of(struct rw_partition *p)
{
    struct rw_repair *r = p->damage.repair;
    if (r || !p->shard->replicas || rw_partition_is_leaving(p) || !(r = rw_alloc(sizeof(*r))))
        return r;
    *r = (struct rw_repair){.shard = p->shard,
                            .partition = p,
                            .due.fire = attempt_due,
                            .for_log.wake = log_opened,
                            .began_us = rw_shard_now_us(p->shard),
                            .suspect = -1,
                            .backup.wanted = -1,
                            .isr_size = rw_isr_size(&p->part.isr),
                            .tried_epoch = NOT_TRIED};
    rw_list_init(&r->queue);
    rw_list_init(&r->for_log.link);
    rw_arena_init(&r->arena, 0);
    p->damage.repair = r;
    return r;
}

/* Readers come back again and again. Only where another replica may have come up is that news. */
static void damage_met(struct rw_partition *p, int64_t offset)
{
    const bool is_new = !p->damage.repair;
    struct rw_repair *r = rw_repair_of(p);
    struct rw_ranges damage = {0};
    if (!r)
        return;
    if (p->log)
        note_damage(r, &damage);
    const struct rw_range met = {offset, offset + 1};
    const bool is_unknown = offset >= 0 && !rw_ranges_contain(&damage, met);
    if (is_unknown)
        r->suspect = offset;
    if (is_new || is_unknown || p->replica || !rw_ranges_contain(&r->counted, met))
        try_in(r, is_new ? 0 : rw_max(r->ended_us + RETRY_MIN_US - rw_shard_now_us(p->shard), 0));
}

bool rw_repair_lost_segment(struct rw_partition *p)
{
    if (!p->log || !rw_log_has_lost_segment(p->log))
        return false;
    damage_met(p, -1);
    return p->damage.repair && !p->damage.repair->last_error;
}

/* A follower that joins the ISR has the corrupt offsets, and may be what allows writes again. So
 * the leader waits for one more attempt, as it does after its election. */
static void note_isr(struct rw_repair *r)
{
    const int32_t size = rw_isr_size(&r->partition->part.isr);
    if (size > r->isr_size && r->has_unread_producers)
        r->leader_epoch = r->tried_epoch = NOT_TRIED;
    r->isr_size = size;
}

static void partition_moved(struct rw_partition *p)
{
    struct rw_repair *r = p->damage.repair;
    if (!r)
        return;
    note_isr(r);
    review_service(r);
    if (p->part.offline && r->has_job)
        r->is_void = true;
    else if (p->part.offline && r->is_running)
        fail_attempt(r);
    else if (r->leader_epoch != p->part.leader_epoch || r->start != p->part.local_start)
        try_in(r, rw_partition_log_error(p) ? RETRY_MIN_US : 0);
}

static void partition_cut(struct rw_partition *p)
{
    struct rw_repair *r = p->damage.repair;
    if (!r)
        return;
    r->last_error = p->work.code;
    if (p->work.code) {
        rw_repair_end_offer(r);
        fail_attempt(r);
        return;
    }
    end_attempt(r);
    r->suspect = -1;
    try_in(r, 0);
}

const struct rw_partition_listener rw_repair_listener = {.damaged = damage_met,
                                                         .moved = partition_moved,
                                                         .cut = partition_cut,
                                                         .leaving = rw_repair_forget};

void rw_repair_hurry(struct rw_repair *r)
{
    try_in(r, r->backup.state == RW_OFFER_NEW ? 0 : RETRY_MIN_US);
}

void rw_repair_order(struct rw_partition *p, struct rw_range range)
{
    struct rw_repair *r = rw_repair_of(p);
    if (!r || r->given_up.from < r->given_up.below)
        return;
    r->given_up = range;
    r->is_ordered = false;
    try_in(r, 0);
}
