/*
 * The ailments of one replica, and when they end. watch.c finds most of them, and part/ailing.h
 * decides whether it steps back for them. directories.c tells the controller that it leaves, and
 * reports.c that it hands over.
 */
#include "broker/replica/replicas_private.h"

#include "base/mem.h"
#include "broker/partition/troubles.h"
#include "meta/apache.h"
#include "meta/levels.h"
#include "meta/maintenance.h"
#include "part/pace.h"

enum {
    AILS_US = 5000000, /* after the last sign of it */
    REREAD_BYTES = 64 << 10
};

static const struct {
    enum rw_trouble trouble;
    const char *words;
} ailments[] = {
    [RW_AILMENT_UNREADABLE] = {RW_TROUBLE_LOG_FAILED, "a read fails or does not end"},
    [RW_AILMENT_UNWRITABLE] = {RW_TROUBLE_DISK_FULL, "a write finds no space"},
    [RW_AILMENT_STUCK] = {RW_TROUBLE_SYNC_OVERDUE, "its log is not opened or synced"},
    [RW_AILMENT_ALONE] = {RW_TROUBLE_FOLLOWERS_CUT_OFF, "no follower takes its records"},
    [RW_AILMENT_SHORTENED] = {RW_TROUBLE_REPLICA_LACKS_RECORDS,
                              "another replica has older records"}};

/* ---- beginning and end ---- */

static void end_ailment(struct rw_replica *r)
{
    struct rw_fitness *f = &r->fitness;
    const enum rw_trouble trouble = ailments[f->ailment].trouble;
    if (f->ailment && !(trouble == RW_TROUBLE_LOG_FAILED && r->partition->part.offline))
        rw_partition_trouble_end(r->partition, trouble);
    f->ailment = RW_AILMENT_NONE;
}

void rw_fitness_ail(struct rw_replica *r, enum rw_ailment ailment)
{
    struct rw_fitness *f = &r->fitness;
    if (r->partition->part.offline || (f->ailment && f->ailment != ailment))
        return;
    rw_partition_trouble_begin(r->partition, ailments[ailment].trouble, "%s",
                               ailments[ailment].words);
    f->ailment = ailment;
    f->until_us = rw_shard_now_us(r->partition->shard) + AILS_US;
    rw_watch_add(r);
    rw_directories_check(r);
    if (rw_fitness_should_hand_over(r))
        rw_log_reports_check(r);
}

/* ---- reading ---- */

struct rw_reread {
    struct rw_partition_job job;
    struct rw_replica *replica; /* NULL: it has gone */
    int64_t offset;
    int code;
};

/* On a worker. */
static void reread(struct rw_partition_job *job)
{
    struct rw_reread *again = RW_CONTAINER(job, struct rw_reread, job);
    struct rw_log_range range = {0};
    uint8_t *bytes = rw_alloc(REREAD_BYTES);
    int rc = bytes ? rw_log_read_unchecked(job->partition->log, again->offset, INT64_MAX,
                                           REREAD_BYTES, true, &range)
                   : RW_E_NOMEM;
    for (size_t done = 0, got = 1; rc == RW_OK && got > 0 && done < range.n; done += got)
        rc = rw_file_read_at(range.file, range.at + done, bytes,
                             range.n - done < REREAD_BYTES ? range.n - done : REREAD_BYTES, &got);
    if (range.file)
        rw_log_range_release(&range);
    rw_free(bytes);
    again->code = rc;
}

static void reread_done(struct rw_partition_job *job)
{
    struct rw_reread *again = RW_CONTAINER(job, struct rw_reread, job);
    struct rw_replica *r = again->replica;
    if (r) {
        r->fitness.reread = NULL;
        if (again->code == RW_E_IO || again->code == RW_E_NOMEM)
            rw_fitness_ail(r, RW_AILMENT_UNREADABLE);
        else
            end_ailment(r);
        rw_directories_check(r);
    }
    rw_free(again);
}

static void begin_reread(struct rw_replica *r)
{
    struct rw_reread *again = rw_alloc(sizeof(*again));
    if (!again)
        return;
    *again = (struct rw_reread){.replica = r, .offset = r->fitness.unreadable};
    r->fitness.reread = again;
    rw_partition_run(r->partition, RW_JOB_READ, &again->job, reread, reread_done);
}

void rw_fitness_read_failed(struct rw_partition *p, int64_t offset)
{
    if (rw_repair_lost_segment(p) || !p->replica)
        return;
    p->replica->fitness.unreadable = offset;
    rw_fitness_ail(p->replica, RW_AILMENT_UNREADABLE);
}

void rw_fitness_read_begins(struct rw_partition *p)
{
    if (!p->replica)
        return;
    p->replica->fitness.reads++;
    rw_watch_add(p->replica);
}

void rw_fitness_read_ends(struct rw_partition *p)
{
    if (!p->replica || p->replica->fitness.reads == 0)
        return;
    p->replica->fitness.reads--;
    p->replica->fitness.read_ms = 0;
}

/* ---- time passes ---- */

void rw_fitness_review(struct rw_replica *r)
{
    struct rw_fitness *f = &r->fitness;
    const struct rw_partition *p = r->partition;
    const int64_t now_us = rw_shard_now_us(p->shard);
    if (!f->ailment)
        return;
    if (now_us >= f->until_us && !f->reread) {
        if (f->ailment == RW_AILMENT_UNREADABLE && p->log && !rw_partition_log_error(p) &&
            !p->files.to_cut)
            begin_reread(r);
        else
            end_ailment(r);
    }
    rw_directories_check(r);
}

void rw_fitness_forget(struct rw_replica *r)
{
    end_ailment(r);
    rw_list_remove(&r->fitness.watched);
    if (r->fitness.reread)
        r->fitness.reread->replica = NULL;
}

/* ---- stepping back ---- */

void rw_fitness_take_state(struct rw_replica *r, const struct rw_meta_partition *m)
{
    struct rw_fitness *f = &r->fitness;
    const struct rw_shard *s = r->partition->shard;
    const int32_t self = s->replicas->self;
    const bool is_in_sync = rw_meta_has_id(m->isr, m->n_isr, self);
    if (f->ailment && f->is_in_sync && !is_in_sync)
        f->left_us = rw_shard_now_us(s);
    f->is_in_sync = is_in_sync;
    f->is_stranded = m->leader < 0 &&
                     (is_in_sync || rw_meta_has_id(m->eligible, m->n_eligible, self)) &&
                     (f->is_stranded ||
                      rw_directory_is_lost(m, rw_meta_index_of(m->replicas, m->n_replicas, self)));
    f->has_led_cut_off &= m->leader == self;
}

/* m may be NULL where the metadata does not count. */
static struct rw_ailing facts_of(const struct rw_replica *r, const struct rw_meta_partition *m)
{
    const struct rw_part *part = &r->partition->part;
    const struct rw_shard *s = r->partition->shard;
    const struct rw_condition *node = &s->replicas->watch.known;
    struct rw_ailing facts = {.ailment = r->fitness.ailment,
                              .now_us = r->fitness.ailment ? rw_shard_now_us(s) : 0,
                              .left_us = r->fitness.left_us,
                              .is_node_slow = node->is_slow,
                              .has_led_cut_off = node->is_cut_off && r->fitness.has_led_cut_off};
    if (facts.ailment == RW_AILMENT_ALONE) {
        facts.own_in_sync = rw_isr_size(&part->isr);
        facts.in_sync_min = rw_part_in_sync_min(part);
        facts.can_hand_over =
            rw_meta_level(&s->view->meta) >= RW_LEVEL_TRUST && !rw_meta_any_apache(&s->view->meta);
    }
    if (m) {
        facts.leads = m->leader == s->replicas->self;
        facts.would_lead = facts.ailment && rw_meta_in_maintenance(&s->view->meta, m->leader) &&
                           !rw_meta_in_maintenance(&s->view->meta, s->replicas->self);
        facts.in_sync = m->n_isr;
        facts.enough = rw_pace_enough(part->in_sync_min, m->n_replicas - m->n_adding);
    }
    return facts;
}

bool rw_fitness_should_hand_over(const struct rw_replica *r)
{
    const struct rw_ailing facts = facts_of(r, NULL);
    return rw_ailing_hands_over(&facts);
}

bool rw_fitness_should_leave(const struct rw_replica *r, const struct rw_meta_partition *m)
{
    const struct rw_ailing facts = facts_of(r, m);
    return rw_ailing_leaves(&facts);
}

bool rw_fitness_should_stay_out(const struct rw_replica *r, const struct rw_meta_partition *m)
{
    const struct rw_ailing facts = facts_of(r, m);
    return rw_ailing_stays_out(&facts);
}
