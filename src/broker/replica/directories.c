/*
 * The controller makes a replica the leader only if the directory that it has on record is one of
 * its broker's (KIP-858). That is how a single replica steps back while its broker goes on:
 *
 *   the replica                                          tells the controller
 *   is in sync, but its log has failed or is short       "lost": it leaves the set and the lead
 *   leads on a full disk, and the set can do without it  the same
 *   follows, and has no room for what the leader sends   the same
 *   is not fit for its work (fitness.c)                  the same
 *   has a hole, and the set can do without it            the same, until it is being copied anew
 *   needs a new epoch, and cannot report (reports.c)     "lost", also as the last in sync
 *   works, and follows or is outside of the set          this broker's directory
 *
 * The last one in sync with another directory on record has a new disk and says nothing: it must
 * not lead with a log that it no longer has.
 */
#include "broker/replica/replicas_private.h"

#include "meta/reports.h"
#include "wire/error.h"
#include "broker/partition/lack_of_room.h"

#define TOGETHER 1000

/* Kafka's id is asked for first. Rollway's controllers refuse it and have their own, which Kafka's
 * would take for "not assigned yet". */
static const struct rw_uuid lost = {.b[15] = 2}, lost_at_rollway = {.b[15] = 1};

bool rw_directory_is_lost(const struct rw_meta_partition *m, int32_t at)
{
    return m->directories && (rw_uuid_eq(m->directories[at], lost) ||
                              rw_uuid_eq(m->directories[at], lost_at_rollway));
}

/* A leader goes at once: readers and followers would stop at its hole. */
static bool can_be_copied_anew(const struct rw_partition *p, const struct rw_meta_partition *m)
{
    if (m->leader == p->shard->replicas->self)
        return m->n_isr + m->n_eligible > 1;
    return m->leader >= 0 &&
           (p->part.is_outside || m->n_isr > p->part.in_sync_min || m->n_isr == m->n_replicas);
}

/* False: the record is right. */
static bool directory_to_tell(const struct rw_partition *p, struct rw_uuid *ret_id)
{
    const struct rw_shard *s = p->shard;
    const struct rw_meta_partition *m = rw_meta_partition(&s->view->meta, p->topic_id, p->index);
    const int32_t self = s->replicas->self,
                  at = m ? rw_meta_index_of(m->replicas, m->n_replicas, self) : -1;
    if (at < 0 || !m->directories)
        return false;
    const struct rw_uuid recorded = m->directories[at];
    const bool is_lost = rw_directory_is_lost(m, at);
    if (p->part.needs_new_epoch && !rw_log_reports_are_possible(p)) {
        *ret_id = lost;
        return !is_lost;
    }
    if (p->part.has_hole && can_be_copied_anew(p, m)) {
        *ret_id = lost;
        return !is_lost;
    }
    /* Its leader would take it into the set for what the former log had. */
    if (is_lost && p->replica->is_renewed && p->part.role == RW_PART_FOLLOWER)
        return false;
    const bool is_full = rw_partition_lacks_room(p) &&
                         (m->leader == self || p->replica->follower.lacks_room) &&
                         m->n_isr > p->part.in_sync_min;
    const bool steps_back = is_full || rw_fitness_should_leave(p->replica, m);
    const bool has_rejoined =
        p->part.role == RW_PART_FOLLOWER && !p->part.offline && !steps_back && !is_lost;
    /* Kafka's controllers take "lost" also from the last one in sync, and let such a replica into
     * the set. They elect it only when its directory is named once more after that is put right. */
    if (!p->part.offline && !steps_back && !rw_part_is_short(&p->part) &&
        (p->replica->fitness.is_stranded || (is_lost && rw_meta_has_id(m->isr, m->n_isr, self)))) {
        *ret_id = s->broker->store->identity.directory_id;
        return true;
    }
    if (has_rejoined || !rw_meta_has_id(m->isr, m->n_isr, self)) {
        *ret_id = s->broker->store->identity.directory_id;
        return !p->part.offline && !rw_partition_lacks_room(p) && !rw_uuid_is_zero(recorded) &&
               !rw_uuid_eq(recorded, *ret_id) &&
               (has_rejoined || !rw_fitness_should_stay_out(p->replica, m));
    }
    *ret_id = lost;
    return m->n_isr + m->n_eligible > 1 &&
           (p->part.offline || steps_back || rw_part_is_short(&p->part)) && !is_lost;
}

void rw_directories_check(struct rw_replica *r)
{
    struct rw_uuid id;
    r->partition->shard->replicas->was_full |= rw_partitions_may_lack_room(r->partition->shard);
    if (directory_to_tell(r->partition, &id))
        rw_errand_add(r->partition->shard->replicas->directories, &r->misplaced);
}

/* It steps back only because the set can do without it, which the controller knows best. */
static bool leaves_as_spare(const struct rw_partition *p)
{
    const enum rw_ailment ailment = p->replica->fitness.ailment;
    const bool has_more_than_enough = rw_isr_size(&p->part.isr) > rw_part_in_sync_min(&p->part);
    return !p->part.offline && !p->part.needs_new_epoch && !p->part.has_hole &&
           !rw_part_is_short(&p->part) &&
           (p->part.role != RW_PART_LEADER || !ailment || ailment == RW_AILMENT_UNWRITABLE ||
            (ailment == RW_AILMENT_ALONE && has_more_than_enough));
}

/* Replicas stay on the list until the image shows what they asked for. */
static bool prepare_request(struct rw_errand *e)
{
    struct rw_assign_replicas_to_dirs_request *q = rw_arena_zalloc(&e->arena, sizeof(*q));
    struct rw_assign_replicas_to_dirs_request_directory *dirs =
        rw_arena_alloc(&e->arena, TOGETHER * sizeof(*dirs));
    struct rw_assign_replicas_to_dirs_request_topic *topics =
        rw_arena_alloc(&e->arena, TOGETHER * sizeof(*topics));
    struct rw_assign_replicas_to_dirs_request_partition *rows =
        rw_arena_alloc(&e->arena, TOGETHER * sizeof(*rows));
    int32_t n = 0;
    if (!q || !dirs || !topics || !rows)
        return false;
    RW_LIST_EACH_SAFE (it, next, &e->due) {
        const struct rw_partition *p = RW_CONTAINER(it, struct rw_replica, misplaced)->partition;
        if (n == TOGETHER)
            break;
        rw_assign_replicas_to_dirs_request_directory_init(&dirs[n]);
        if (!directory_to_tell(p, &dirs[n].id)) {
            rw_list_remove(it);
            continue;
        }
        rw_assign_replicas_to_dirs_request_partition_init(&rows[n]);
        if (rw_uuid_eq(dirs[n].id, lost) && leaves_as_spare(p))
            rows[n].log_state = RW_LOG_UNFIT;
        if (rw_uuid_eq(dirs[n].id, lost) && e->shard->replicas->watch.was_lost_refused)
            dirs[n].id = lost_at_rollway;
        rows[n].partition_index = p->index;
        topics[n] = (struct rw_assign_replicas_to_dirs_request_topic){
            .topic_id = p->topic_id, .n_partitions = 1, .partitions = &rows[n]};
        dirs[n].topics = &topics[n];
        dirs[n++].n_topics = 1;
    }
    *q = (struct rw_assign_replicas_to_dirs_request){.broker_id = e->shard->replicas->self,
                                                     .broker_epoch = e->shard->view->broker_epoch,
                                                     .n_directories = n,
                                                     .directories = dirs};
    e->ask.base.api_key = RW_API_ASSIGN_REPLICAS_TO_DIRS;
    e->ask.base.body = q;
    return n > 0;
}

static bool has_refused_lost(const struct rw_assign_replicas_to_dirs_response *answer)
{
    for (int32_t i = 0; i < answer->n_directories; i++) {
        const struct rw_assign_replicas_to_dirs_response_directory *d = &answer->directories[i];
        if (rw_uuid_eq(d->id, lost) && d->n_topics > 0 && d->topics->n_partitions > 0 &&
            d->topics->partitions->error_code == RW_KERR_LOG_DIR_NOT_FOUND)
            return true;
    }
    return false;
}

/* After anything but that refusal, the image is waited for. */
static bool take_answer(struct rw_errand *e)
{
    e->shard->replicas->watch.was_lost_refused =
        !e->ask.base.code && has_refused_lost(e->ask.base.response);
    return e->shard->replicas->watch.was_lost_refused;
}

struct rw_errand *rw_directories_new(struct rw_shard *s)
{
    return rw_errand_new(s, prepare_request, take_answer);
}
