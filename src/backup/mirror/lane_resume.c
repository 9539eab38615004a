/* Finds out where a copy goes on. It trusts nothing that was known before the interruption. */
#include "backup/mirror/lane_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "backup/mirror/reader.h"
#include "base/mem.h"
#include "base/order.h"
#include "client/admin/configure.h"
#include "client/offsets.h"
#include "wire/offsets.h"

/* A stop is judged again and again, as a mirror that starts would do it. */
enum { STOPPED_US = 10000000, RESUME_US = 100000 };

void rw_lane_interrupt(struct rw_lane *l, struct rw_copy *c, const char *why)
{
    const struct rw_cluster *cluster = l->source->cluster;
    const enum rw_mirror_stop stop = c->transcript.stop;
    rw_fetcher_remove(c->from);
    c->from = NULL;
    c->transcript.stop = RW_MIRROR_GOES_ON;
    c->resume_us =
        rw_cluster_now(cluster) + (stop ? STOPPED_US : rw_cluster_pause_us(cluster, c->failures));
    c->failures += c->failures < INT16_MAX;
    rw_lanes_lock(l->shared);
    c->progress.stop = stop ? stop : c->progress.stop;
    if (why) {
        c->progress.failing_since_ms =
            c->progress.failing_since_ms ? c->progress.failing_since_ms : rw_lane_wall_ms(l);
        (void)snprintf(c->progress.error, RW_LANE_TEXT_SIZE, "%.*s", RW_LANE_TEXT_SIZE - 1, why);
    }
    rw_lanes_unlock(l->shared);
}

/* ---- a partition in one of the clusters ---- */

struct side {
    struct rw_admin *admin;
    struct rw_link *peers;
    const char *name;
    struct rw_offset_lookup *starts, *ends;
};

static struct rw_peer *find_peer(struct rw_link *peers, int32_t node)
{
    RW_LIST_EACH (it, peers)
        if (rw_peer_of(it)->node == node)
            return rw_peer_of(it);
    struct rw_peer *p = rw_zalloc(sizeof(*p));
    p->node = node;
    rw_list_push(peers, &p->link);
    return p;
}

/* NULL, with the admin's err: it cannot be had now. */
static struct rw_peer *reach_leader(const struct rw_lane *l, const struct side *s,
                                    const struct rw_copy *c)
{
    struct rw_cluster *cluster = s->admin->cluster;
    const struct rw_topic *t = rw_cluster_topic(cluster, c->topic);
    const struct rw_uuid id = s->admin == l->source ? c->source_id : c->target_id;
    const bool is_there = t && !t->error && c->index < t->n_partitions && rw_uuid_eq(t->id, id);
    const struct rw_node *n =
        is_there ? rw_cluster_node(cluster, t->partitions[c->index].leader) : NULL;
    struct rw_peer *p = n ? find_peer(s->peers, n->id) : NULL;
    if (!p || p->failed_us >= l->resumed_us) {
        rw_client_fail(s->admin->err, RW_E_REFUSED, "no leader responds for it in %s", s->name);
        return NULL;
    }
    struct rw_client_conn *conn = NULL;
    if (rw_cluster_conn(cluster, n->id, &conn, s->admin->err))
        p->failed_us = rw_cluster_now(cluster);
    return conn ? p : NULL;
}

/* ---- all that are due ---- */

struct resuming {
    struct rw_lane *lane;
    struct rw_copy **due;
    int n;
    struct side target, source;
};

static void give_up(struct resuming *r, const char *why)
{
    while (r->n > 0)
        rw_lane_interrupt(r->lane, r->due[--r->n], why);
}

static int refresh(struct resuming *r, struct rw_admin *a)
{
    const char **names = rw_arena_array(&r->lane->scratch, (size_t)r->n, sizeof(*names));
    int n = 0;
    for (int i = 0; i < r->n; i++)
        names[i] = r->due[i]->topic;
    qsort(names, (size_t)r->n, sizeof(*names), rw_order_strings);
    for (int i = 0; i < r->n; i++)
        if (n == 0 || strcmp(names[n - 1], names[i]) != 0)
            names[n++] = names[i];
    return rw_cluster_refresh(a->cluster, names, n, false, a->err);
}

static void keep_reachable(struct resuming *r, const struct side *s)
{
    int n = 0;
    if (r->n > 0 && refresh(r, s->admin))
        give_up(r, s->admin->err->text);
    for (int i = 0; i < r->n; i++)
        if (reach_leader(r->lane, s, r->due[i]))
            r->due[n++] = r->due[i];
        else
            rw_lane_interrupt(r->lane, r->due[i], s->admin->err->text);
    r->n = n;
}

static struct rw_offset_lookup *look_up(struct resuming *r, struct rw_admin *a, int64_t which)
{
    struct rw_offset_lookup *all =
        rw_arena_array(&r->lane->scratch, (size_t)r->n + 1, sizeof(*all));
    for (int i = 0; i < r->n; i++)
        all[i] = (struct rw_offset_lookup){rw_cluster_topic(a->cluster, r->due[i]->topic),
                                           r->due[i]->index, -1};
    if (rw_look_up_offsets(a->cluster, all, r->n, which, false, true, a->err))
        give_up(r, a->err->text);
    return all;
}

/* Before the copy crosses the gap, which cannot be detected afterwards. */
static int record_gap(struct rw_lane *l, struct rw_copy *c)
{
    struct rw_transcript *t = &c->transcript;
    const int64_t skipped = t->at - rw_max(t->end, c->gap_end);
    char text[sizeof(c->progress.gap)];
    if (t->stop || t->end == 0 || skipped <= 0)
        return RW_OK;
    (void)snprintf(text, sizeof(text), "%" PRId64 " to %" PRId64 " of partition %d", t->end,
                   t->at - 1, c->index);
    const struct rw_pair mark = {RW_STR_LIT(RW_MIRROR_GAP_KEY), rw_str(text)};
    const int rc = rw_admin_alter_settings(l->target, RW_OF_TOPIC(c->topic), &mark, 1,
                                           "recording a gap", &l->scratch);
    if (rc)
        return rc;
    c->gap_end = t->at;
    rw_lanes_lock(l->shared);
    c->progress.skipped += skipped;
    memcpy(c->progress.gap, text, sizeof(text));
    rw_lanes_unlock(l->shared);
    return RW_OK;
}

/* A log loses committed records only when its leader epoch changes. Once the source has deleted
 * the offsets in question, its epochs no longer show whether it has. One step is safe with replicas
 * and clean elections: a forced election takes two, since the partition first loses its leader. */
static bool may_be_truncated(const struct rw_lane *l, const struct rw_copy *c)
{
    rw_lanes_lock(l->shared);
    const int64_t matched = rw_max(c->progress.epoch, c->stored_epoch);
    const bool is_same = c->from_epoch == c->progress.epoch || c->from_epoch == c->stored_epoch;
    const bool result =
        matched >= 0 && !is_same && (c->can_lose_records || c->from_epoch != matched + 1);
    rw_lanes_unlock(l->shared);
    return result;
}

/* Returns why it has failed, or NULL. */
static const char *resume_copy(struct resuming *r, int i)
{
    struct rw_lane *l = r->lane;
    struct rw_copy *c = r->due[i];
    const struct rw_live_range has = {l->target, r->target.ends[i].topic, c->index,
                                      r->target.starts[i].offset, r->target.ends[i].offset};
    const int64_t start = r->source.starts[i].offset, end = r->source.ends[i].offset;
    if (has.start < 0 || has.end < 0 || start < 0 || end < 0)
        return "a leader does not return its offsets";
    if (!reach_leader(l, &r->target, c))
        return l->target->err->text;
    rw_write_partition_open(&c->to, has.topic, c->index, has.end);
    if (rw_live_last_record(has, &c->transcript.last))
        return l->target->err->text;
    if (!reach_leader(l, &r->source, c))
        return l->source->err->text;
    c->from_epoch = r->source.ends[i].topic->partitions[c->index].leader_epoch;
    c->transcript.may_be_truncated = may_be_truncated(l, c);
    c->transcript.end = has.end;
    rw_transcript_resume(&c->transcript, start, end, rw_lane_wall_ms(l));
    if (record_gap(l, c))
        return l->target->err->text;
    const struct rw_fetch_range rest = {r->source.ends[i].topic, c->index, c->transcript.at,
                                        RW_FETCH_NO_END, c};
    if (rw_fetcher_assign(l->fetcher, &rest, &c->from, l->source->err))
        return l->source->err->text;
    c->from->has_no_gaps = !c->transcript.rules.is_compacted;
    return NULL;
}

void rw_lane_resume(struct rw_lane *l)
{
    struct resuming r = {l, .target = {l->target, &l->targets, .name = "this cluster"},
                         .source = {l->source, &l->sources, .name = "the source"}};
    const int64_t now_us = rw_cluster_now(l->source->cluster);
    size_t n = 0;
    bool is_due = false;
    RW_LIST_EACH (it, &l->copies) {
        is_due |= !rw_copy_of(it)->from && rw_copy_of(it)->resume_us <= now_us;
        n++;
    }
    rw_arena_reset(&l->scratch);
    if (!is_due || now_us < l->resumed_us + RESUME_US)
        return;
    r.due = rw_arena_array(&l->scratch, n, sizeof(struct rw_copy *));
    l->resumed_us = now_us;
    RW_LIST_EACH (it, &l->copies)
        if (!rw_copy_of(it)->from && rw_copy_of(it)->resume_us <= now_us)
            r.due[r.n++] = rw_copy_of(it);
    keep_reachable(&r, &r.target);
    keep_reachable(&r, &r.source);
    /* In this order, the writes of a second mirror look like no reason to stop. */
    r.source.starts = look_up(&r, l->source, RW_OFFSET_EARLIEST);
    r.target.ends = look_up(&r, l->target, RW_OFFSET_LATEST);
    r.target.starts = look_up(&r, l->target, RW_OFFSET_EARLIEST);
    r.source.ends = look_up(&r, l->source, RW_OFFSET_LATEST);
    for (int i = 0; i < r.n; i++) {
        const char *why = resume_copy(&r, i);
        if (why || r.due[i]->transcript.stop)
            rw_lane_interrupt(l, r.due[i], why);
    }
    /* A broker that is silent takes at most half of the time from the others' partitions. */
    l->resumed_us += 2 * (rw_cluster_now(l->source->cluster) - now_us);
}
