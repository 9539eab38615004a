/*
 * Makes a shard's partitions match its image. A delta only says where to look: what happens follows
 * from comparing the image with what is there, so changes that were skipped do no harm.
 */
#include "broker/replica/replicas_private.h"

#include "base/mem.h"
#include "broker/metrics/metrics.h"
#include "broker/partition/lack_of_room.h"
#include "broker/replica/trash.h"
#include "meta/rollback.h"
#include "meta/trash.h"

enum { RENEW_US = 1000000 };

/* A topic and its settings, worked out once for all of its partitions. */
struct settings {
    const struct rw_meta_topic *topic;
    struct rw_topic_config config;
};

static int resolve(const struct rw_shard *s, const struct rw_meta_topic *t, struct settings *of)
{
    if (of->topic == t)
        return RW_OK;
    int rc = rw_topic_config_of(s->config, t, &of->config);
    of->topic = rc ? NULL : t;
    return rc;
}

/* ---- one partition ---- */

static int add_replica_state(struct rw_partition *p)
{
    struct rw_replica *r = rw_zalloc(sizeof(*r));
    if (!r)
        return RW_E_NOMEM;
    r->partition = p;
    rw_list_init(&r->member);
    rw_list_init(&r->changed);
    rw_list_init(&r->throttled);
    rw_list_init(&r->lost);
    rw_list_init(&r->waiter.link);
    rw_list_init(&r->for_sync.link);
    rw_list_init(&r->acknowledging);
    rw_list_init(&r->proposing);
    rw_list_init(&r->misplaced);
    rw_list_init(&r->fitness.watched);
    rw_list_init(&r->storing);
    rw_list_init(&r->reporting);
    rw_list_init(&r->for_epochs.link);
    rw_follower_init(&r->follower);
    r->prefix.settled_epoch = r->prefix.led_epoch = -1;
    r->copy_number = p->shard->replicas->copy_number;
    r->is_renewed = r->copy_number > 0;
    p->replica = r;
    return RW_OK;
}

static void drop_replica_state(struct rw_partition *p)
{
    struct rw_replica *r = p->replica;
    if (!r)
        return;
    rw_fetcher_leave(r);
    rw_list_remove(&r->proposing);
    rw_list_remove(&r->misplaced);
    rw_fitness_forget(r);
    rw_prefix_forget(r);
    rw_list_remove(&r->storing);
    rw_list_remove(&r->reporting);
    rw_list_remove(&r->for_epochs.link);
    rw_free(r);
    p->replica = NULL;
}

static int list_followers(const struct rw_replicas *rs, const struct rw_meta_partition *m,
                          struct rw_isr *isr)
{
    *isr = (struct rw_isr){.n_adding = m->n_adding,
                           .partition_epoch = m->partition_epoch,
                           .recovering = m->recovery_state == RW_META_RECOVERING};
    if (m->n_replicas == 1)
        return RW_OK;
    isr->followers = rw_alloc_array((size_t)m->n_replicas, sizeof(*isr->followers));
    if (!isr->followers)
        return RW_E_NOMEM;
    for (int32_t i = 0; i < m->n_replicas; i++) {
        const int32_t id = m->replicas[i];
        const struct rw_meta_broker *b = rw_meta_broker(&rs->shard->view->meta, id);
        if (id != rs->self)
            isr->followers[isr->n_followers++] = (struct rw_part_follower){
                .id = id,
                .in_sync = rw_meta_has_id(m->isr, m->n_isr, id),
                .is_doubted = rw_meta_has_id(m->last_known, m->n_last_known, id),
                .live_epoch = rw_meta_is_active(b) && !rw_directory_is_lost(m, i) ? b->epoch : -1};
    }
    return RW_OK;
}

static void count_changes(const struct rw_partition *p, const struct rw_part_event *next)
{
    struct rw_metrics *metrics = p->shard->metrics;
    if (next->role != RW_PART_LEADER)
        return;
    const int32_t growth = rw_isr_size(next->isr) - rw_isr_size(&p->part.isr);
    if (p->part.role != RW_PART_LEADER)
        rw_metric_add(metrics, RW_METRIC_LEADER_CHANGES, p->part.leader_epoch >= 0);
    else if (growth != 0)
        rw_metric_add(metrics, growth > 0 ? RW_METRIC_ISR_EXPANDS : RW_METRIC_ISR_SHRINKS, 1);
}

static void note_adding(struct rw_replica *r, const struct rw_meta_partition *m, int32_t self)
{
    const bool is_adding = rw_meta_has_id(m->adding, m->n_adding, self);
    rw_copy_step(r,
                 (struct rw_follower_event){.kind = RW_FOLLOWER_ASSIGNED, .is_adding = is_adding});
}

/* It would keep the journal of its shard from being emptied, and so all others from being cut. */
static void excuse_if_failed(const struct rw_replicas *rs, struct rw_partition *p,
                             const struct rw_meta_partition *m)
{
    if (m && p->part.offline && !rw_meta_has_id(m->isr, m->n_isr, rs->self))
        rw_partition_excuse(p);
}

/* Apache Kafka's controller also lists replicas that a reassignment has removed. */
static bool has_candidates_out_of_sync(const struct rw_meta_partition *m)
{
    for (int32_t i = 0; i < m->n_replicas && m->n_eligible + m->n_last_known > 0; i++)
        if (rw_meta_is_candidate(m, m->replicas[i]) &&
            !rw_meta_has_id(m->isr, m->n_isr, m->replicas[i]))
            return true;
    return false;
}

static int take_role(struct rw_replicas *rs, struct rw_partition *p,
                     const struct rw_meta_partition *m)
{
    struct rw_isr isr = {0};
    const enum rw_part_role role = m->leader == rs->self ? RW_PART_LEADER
                                   : m->leader < 0       ? RW_PART_NONE
                                                         : RW_PART_FOLLOWER;
    const struct rw_part_event event = {
        .role = role,
        .leader = m->leader,
        .leader_epoch = m->leader_epoch,
        .is_outside = !rw_meta_is_candidate(m, rs->self),
        .is_doubted = rw_meta_has_id(m->last_known, m->n_last_known, rs->self),
        .awaits_others = has_candidates_out_of_sync(m),
        .isr = &isr};
    const bool is_new_epoch = m->leader_epoch != p->part.leader_epoch;
    if (!p->replica &&
        (m->n_replicas > 1 || m->n_isr == 0 || m->recovery_state == RW_META_RECOVERING) &&
        add_replica_state(p))
        return RW_E_NOMEM;
    if (role == RW_PART_LEADER && list_followers(rs, m, &isr))
        return RW_E_NOMEM;
    if (p->replica && is_new_epoch)
        rw_copy_reset(p->replica);
    count_changes(p, &event);
    rw_isr_log_changes(p, m);
    rw_partition_assign(p, event);
    if (!p->replica)
        return RW_OK;
    note_adding(p->replica, m, rs->self);
    rw_fitness_take_state(p->replica, m);
    excuse_if_failed(rs, p, m);
    rw_directories_check(p->replica);
    rw_former_check(p->replica);
    if (role != RW_PART_FOLLOWER)
        rw_fetcher_leave(p->replica);
    else if (p->replica->fetcher)
        rw_fetcher_review(p->replica);
    return role == RW_PART_FOLLOWER && is_new_epoch ? rw_fetcher_follow(p->replica, m->leader)
                                                    : RW_OK;
}

/* is_kept: no order that is newer than its records is known, so they are set aside. */
static void remove_partition(struct rw_partition *p, bool is_kept)
{
    p->files.is_kept = is_kept;
    p->metrics = NULL;
    drop_replica_state(p);
    rw_partition_remove(p);
}

static void trash_partition(struct rw_partition *p)
{
    drop_replica_state(p);
    rw_partition_trash(p);
}

static enum rw_partition_origin origin_of(const struct rw_shard *s, const struct rw_meta_topic *t,
                                          int32_t index, bool is_start)
{
    if (is_start ? rw_is_misplaced(s->broker, t->id, index) : t->undeleted.epoch > 0)
        return RW_PARTITION_UNDELETED;
    if (!is_start)
        return RW_PARTITION_NEW;
    return t->partitions[index].n_replicas == 1 ? RW_PARTITION_FOUND : RW_PARTITION_REFILLED;
}

static int match_partition(struct rw_replicas *rs, const struct rw_meta_topic *t, int32_t index,
                           bool is_start, struct settings *of)
{
    struct rw_shard *s = rs->shard;
    if (rw_partition_shard(s->broker, t->id, index) != s->index)
        return RW_OK;
    const struct rw_meta_partition *m = &t->partitions[index];
    struct rw_partition *p = rw_partition_find(s, t->id, index);
    if (!rw_meta_has_id(m->replicas, m->n_replicas, rs->self)) {
        if (p)
            remove_partition(p, !rw_rollback_is_order_newer(m, p->part.leader_epoch));
        return RW_OK;
    }
    if (!p && resolve(s, t, of) == RW_OK)
        p = rw_partition_add(s, t, index, origin_of(s, t, index, is_start), &of->config);
    if (!p)
        return RW_E_NOMEM;
    p->trash.undeleted_epoch = t->undeleted.epoch;
    return take_role(rs, p, m);
}

/* ---- topics ---- */

static int match_all(struct rw_replicas *rs, bool is_start)
{
    const struct rw_meta_topic *t;
    struct settings of = {0};
    int rc = RW_OK;
    for (size_t at = 0; rc == RW_OK && (t = rw_map_next(&rs->shard->view->meta.by_id, &at));)
        for (int32_t i = 0; rc == RW_OK && i < t->n_partitions; i++)
            rc = match_partition(rs, t, i, is_start, &of);
    return rc;
}

static void remove_topic(struct rw_shard *s, struct rw_uuid id, int32_t n)
{
    struct rw_partition *p;
    const char *topic = NULL;
    /* If it is back already, its new partitions fetch the logs from the trash. */
    const bool is_trashed =
        rw_meta_trashed(&s->view->meta, id) || rw_meta_topic_by_id(&s->view->meta, id);
    /* A snapshot may simply lack the topic. */
    const bool is_kept = !is_trashed && !rw_meta_was_removed(&s->view->meta, id);
    /* First of all nobody counts any more: waking readers below may read their neighbours. */
    for (int32_t i = 0; i < n; i++)
        if ((p = rw_partition_find(s, id, i))) {
            p->metrics = NULL;
            topic = p->topic;
        }
    if (topic)
        rw_metrics_topic_forget(s->metrics, topic);
    for (int32_t i = 0; i < n; i++) {
        p = rw_partition_find(s, id, i);
        if (p && is_trashed)
            trash_partition(p);
        else if (p)
            remove_partition(p, is_kept);
    }
    rw_partitions_settings_changed(s, &id);
    rw_partitions_topics_removed(s);
}

static int configure_topic(struct rw_shard *s, const struct rw_meta_topic *t)
{
    struct settings of = {0};
    int rc = resolve(s, t, &of);
    for (int32_t i = 0; i < t->n_partitions && rc == RW_OK; i++) {
        struct rw_partition *p = rw_partition_find(s, t->id, i);
        if (p)
            rw_throttle_forget(p);
        if (p)
            rw_partition_configure(p, &of.config);
    }
    rw_partitions_settings_changed(s, &t->id);
    return rc;
}

/* Topics inherit what they do not set themselves. */
static int configure_all(struct rw_shard *s)
{
    const struct rw_meta_topic *t;
    int rc = RW_OK;
    rw_partitions_settings_changed(s, NULL);
    rw_throttle_refresh(s);
    for (size_t at = 0; rc == RW_OK && (t = rw_map_next(&s->view->meta.by_id, &at));)
        rc = configure_topic(s, t);
    return rc;
}

static bool topic_exists(void *meta, const char *topic)
{
    return rw_meta_topic(meta, rw_str(topic));
}

int rw_replicas_apply(struct rw_shard *s, const struct rw_meta_delta *delta)
{
    struct settings of = {0};
    /* Leaders know of each follower whether its broker is fenced. */
    const bool all_roles = rw_view_touches(delta, RW_META_BROKER_CHANGED);
    int rc = RW_OK;
    if (!s->replicas)
        return RW_OK;
    for (size_t i = 0; i < delta->n && rc == RW_OK; i++) {
        const struct rw_meta_change *c = &delta->changes[i];
        const struct rw_meta_topic *t = rw_meta_topic_by_id(&s->view->meta, c->topic_id);
        if (c->kind == RW_META_TOPIC_REMOVED)
            remove_topic(s, c->topic_id, c->partition);
        else if (c->kind == RW_META_TRASH_ERASED)
            rc = rw_trash_follow_erasure(s, c);
        else if (t && !all_roles &&
                 (c->kind == RW_META_PARTITION_CREATED || c->kind == RW_META_PARTITION_CHANGED))
            rc = match_partition(s->replicas, t, c->partition, false, &of);
        else if (t && c->kind == RW_META_TOPIC_CONFIGURED)
            rc = configure_topic(s, t);
    }
    /* A topic whose replicas have moved away has left its counters here. */
    if (rc == RW_OK && rw_view_touches(delta, RW_META_TOPIC_REMOVED))
        rw_metrics_keep_topics(s->metrics, topic_exists, &s->view->meta);
    if (rc == RW_OK && rw_view_touches(delta, RW_META_BROKERS_CONFIGURED))
        rc = configure_all(s);
    return rc == RW_OK && all_roles ? match_all(s->replicas, false) : rc;
}

/* ---- news of partitions ---- */

static void partition_moved(struct rw_partition *p)
{
    if (!p->replica)
        return;
    rw_watch_add(p->replica);
    if (p->part.isr.proposal == RW_PROPOSAL_DUE)
        rw_errand_add(p->shard->replicas->proposals, &p->replica->proposing);
    rw_log_reports_check(p->replica);
    rw_former_check(p->replica);
    rw_prefix_check(p->replica);
    if (p->replica->told_must_agree && !p->part.must_agree && p->replica->fetcher)
        rw_fetcher_changed(p->replica);
    if (!p->part.offline && !p->part.needs_new_epoch && !rw_part_is_short(&p->part) &&
        !p->part.has_hole)
        return;
    excuse_if_failed(p->shard->replicas, p,
                     rw_meta_partition(&p->shard->view->meta, p->topic_id, p->index));
    rw_directories_check(p->replica);
}

/* A log that failed while it began anew, as on a full disk, is deleted, or set aside if its records
 * were to be kept. The replica starts again as a new one, which waits for room. */
static void renew_failed_logs(struct rw_timer *t)
{
    struct rw_replicas *rs = RW_CONTAINER(t, struct rw_replicas, renewal);
    struct rw_partition *p;
    bool is_left = false;
    for (size_t at = 0; (p = rw_partitions_each(rs->shard, &at));) {
        if (!p->replica || !p->replica->is_to_renew)
            continue;
        is_left |= !p->part.is_outside;
        if (p->part.is_outside) {
            remove_partition(p, p->damage.has_former ||
                                    rw_cut_rule(p->work.cut.reason).keeps != RW_KEEPS_NOTHING);
            at--; /* another one may have moved to its place */
        }
    }
    if (match_all(rs, false) || is_left)
        rw_timer_start_in(rs->shard->loop, t, RENEW_US);
}

static void partition_cut(struct rw_partition *p)
{
    struct rw_replicas *rs = p->shard->replicas;
    struct rw_replica *r = p->replica;
    if (!r)
        return;
    r->stored_start = r->storing_start = 0;
    if (p->work.cut.everything)
        r->copy_number = ++rs->copy_number;
    r->is_to_renew = p->part.offline && p->work.cut.everything;
    if (r->is_to_renew && !rs->renewal.armed)
        rw_timer_start_in(p->shard->loop, &rs->renewal, RENEW_US);
}

static void partition_reopened(struct rw_partition *p)
{
    if (!p->replica)
        return;
    rw_directories_check(p->replica);
    if (p->replica->fetcher)
        rw_fetcher_changed(p->replica);
}

static void partition_works(struct rw_partition *p)
{
    if (p->replica)
        rw_watch_add(p->replica);
}

static void partition_cache_failed(struct rw_partition *p)
{
    rw_fitness_read_failed(p, p->part.local_start);
}

static void partition_found_full(struct rw_partition *p)
{
    if (!p->replica)
        return;
    if (rw_partition_lacks_room(p) && p->part.role == RW_PART_LEADER)
        rw_directories_check(p->replica);
    else /* a quota, or a reserve that is used up */
        rw_fitness_ail(p->replica, RW_AILMENT_UNWRITABLE);
}

/* Only a fetch tells the leader of a log start. */
static void partition_deleted_early(struct rw_partition *p)
{
    if (p->replica && p->replica->fetcher)
        rw_fetcher_changed(p->replica);
}

const struct rw_partition_listener rw_replicas_listener = {.working = partition_works,
                                                           .found_full = partition_found_full,
                                                           .cache_failed = partition_cache_failed,
                                                           .moved = partition_moved,
                                                           .cut = partition_cut,
                                                           .deleted_early = partition_deleted_early,
                                                           .make_room = rw_trash_make_room,
                                                           .reopened = partition_reopened};

/* ---- start and stop ---- */

static bool is_in_image(const struct rw_shard *s, struct rw_uuid topic_id, int32_t index)
{
    return rw_meta_partition(&s->view->meta, topic_id, index) != NULL;
}

int rw_replicas_start(struct rw_shard *s)
{
    struct rw_replicas *rs = s->replicas = rw_zalloc(sizeof(*rs));
    if (!rs)
        return RW_E_NOMEM;
    rs->shard = s;
    rs->self = rw_config_broker(s->config)->node_id;
    rw_list_init(&rs->fetchers);
    rw_list_init(&rs->repairs_waiting);
    rw_watch_init(rs);
    rw_throttle_refresh(s);
    rs->proposals = rw_proposals_new(s);
    rs->directories = rw_directories_new(s);
    rs->reports = rw_log_reports_new(s);
    rs->starts = rw_starts_new(s);
    rs->renewal.fire = renew_failed_logs;
    rw_list_init(&rs->reported);
    int rc = rs->proposals && rs->directories && rs->reports && rs->starts ? rw_trash_start(s)
                                                                           : RW_E_NOMEM;
    rc = rc ? rc : match_all(rs, true);
    if (rc)
        return rc;
    rw_partitions_start(s, is_in_image);
    if (rw_config_broker(s->config)->is_clustered)
        rw_proposals_watch_lag(rs);
    if (rw_config_broker(s->config)->scrub_bytes_per_second == 0)
        return RW_OK;
    rs->scrubber = rw_scrubber_new(s);
    return rs->scrubber ? RW_OK : RW_E_NOMEM;
}

void rw_replicas_stop(struct rw_shard *s)
{
    struct rw_replicas *rs = s->replicas;
    struct rw_partition *p;
    if (!rs)
        return;
    for (size_t at = 0; (p = rw_partitions_each(s, &at));) {
        rw_repair_forget(p);
        if (!p->replica)
            continue;
        drop_replica_state(p);
        /* Nobody fetches any more: who waits for a commit would wait in vain. */
        rw_partition_assign(p, (struct rw_part_event){.leader = -1,
                                                      .leader_epoch = p->part.leader_epoch,
                                                      .is_outside = p->part.is_outside,
                                                      .isr = &(struct rw_isr){0}});
    }
    rw_fetchers_free(rs);
    rw_scrubber_free(rs->scrubber);
    rw_errand_free(rs->proposals);
    rw_errand_free(rs->directories);
    rw_errand_free(rs->reports);
    rw_starts_free(rs->starts);
    rw_timer_stop(s->loop, &rs->next_reports);
    rw_timer_stop(s->loop, &rs->renewal);
    rw_timer_stop(s->loop, &rs->lag_check);
    rw_timer_stop(s->loop, &rs->watch.timer);
    rw_isr_log_stop(rs);
    rw_free(rs);
    s->replicas = NULL;
}
