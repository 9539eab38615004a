/*
 * Workers of one share group (KIP-932) on partition 0 of RW_SIM_MIXED. A record that was accepted
 * never comes again; from the first that anybody got, each comes until it is accepted or given up.
 */
#include <inttypes.h>
#include <stdio.h>
#include "base/assert.h"
#include "share/state.h"
#include "sim/checks/replicas.h"
#include "sim/clients/work.h"

enum { RECORDS_MAX = 1 << 13, TOGETHER = 4, ACCEPT = 1, RELEASE = 2 };

static struct {
    int64_t first;    /* that anybody got */
    int n_unanswered; /* fetches, which may have used up deliveries */
    struct job {
        int deliveries;
        bool may_be_accepted;
        int64_t accepted_us; /* 0: nobody was told so */
        int64_t stale_us;    /* when a deposed keeper of the queue last gave it out */
    } jobs[RECORDS_MAX];
    int64_t end; /* of those that were touched */
} queue;

struct worker {
    char id[32];
    bool has_joined;
    int32_t session_epoch;
    int node; /* of the session */
};

void rw_sim_queue_begin(void)
{
    memset(queue.jobs, 0, (size_t)queue.end * sizeof(queue.jobs[0]));
    queue.first = INT64_MAX;
    queue.end = queue.n_unanswered = 0;
}

static bool join_group(struct rw_sim_client *c, struct worker *w)
{
    struct rw_str topic = rw_str(rw_sim_topics[RW_SIM_MIXED].name);
    struct rw_share_group_heartbeat_request request;
    rw_share_group_heartbeat_request_init(&request);
    request.group_id = RW_STR_LIT("queue");
    request.member_id = rw_str(w->id);
    request.n_subscribed_topic_names = 1;
    request.subscribed_topic_names = &topic;
    const struct rw_share_group_heartbeat_response *r = rw_sim_call(
        c, rw_sim_coordinator(c, RW_SIM_GROUP, "queue"), RW_API_SHARE_GROUP_HEARTBEAT, 1, &request);
    return !RW_SIM_ERROR("ShareGroupHeartbeat", r, error_code);
}

static struct job *touch_job(int64_t offset)
{
    RW_ASSERT(offset < RECORDS_MAX);
    queue.end = offset >= queue.end ? offset + 1 : queue.end;
    return &queue.jobs[offset];
}

/* The linker puts this in between: a deposed keeper delivers what its successor has finished. */
/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's names */
__typeof__(rw_share_acquire) __real_rw_share_acquire, __wrap_rw_share_acquire;

size_t __wrap_rw_share_acquire(struct rw_machine *m, struct rw_share_queue *q,
                               struct rw_share_session *s, struct rw_share_budget *budget,
                               struct rw_share_entry **ret_entries)
{
    const size_t n = __real_rw_share_acquire(m, q, s, budget, ret_entries);
    if (rw_sim_is_true_leader(rw_sim_running()->host, rw_sim_history_find(RW_SIM_SHARE_STATE, 0)))
        return n;
    for (size_t i = 0; i < n; i++)
        touch_job((*ret_entries)[i].offset)->stale_us = rw_sim_now_us();
    return n;
}

static void check_delivery(const struct rw_sim_history *h, int64_t offset, int64_t asked_us)
{
    RW_SIM_CHECK(offset < h->end, "read early: a queue delivers %" PRId64 " of %s", offset,
                 h->name);
    struct job *job = touch_job(offset);
    RW_SIM_CHECK(!job->accepted_us || job->accepted_us >= asked_us || job->stale_us >= asked_us,
                 "came back: a queue delivers %" PRId64 ", which was accepted", offset);
    job->deliveries++;
    queue.first = offset < queue.first ? offset : queue.first;
}

/* NULL: an error. */
static const struct rw_share_fetch_response *fetch_jobs(struct rw_sim_client *c, struct worker *w)
{
    const struct rw_uuid topic_id = c->routes[RW_SIM_MIXED].id;
    struct rw_share_fetch_request request = {
        .group_id = RW_STR_LIT("queue"),
        .member_id = rw_str(w->id),
        .share_session_epoch = w->session_epoch++,
        .max_wait_ms = (int32_t)rw_sim_plan.session_ms / 5,
        .max_bytes = 1 << 20,
        .max_records = TOGETHER,
        .batch_size = TOGETHER,
        .n_topics = 1,
        .topics = &(struct rw_share_fetch_request_topic){
            .topic_id = topic_id,
            .n_partitions = 1,
            .partitions = &(struct rw_share_fetch_request_partition){0}}};
    const int64_t asked_us = rw_sim_now_us();
    queue.n_unanswered++;
    const struct rw_share_fetch_response *r =
        rw_sim_call(c, w->node, RW_API_SHARE_FETCH, 1, &request);
    if (RW_SIM_ERROR("ShareFetch", r, error_code) ||
        (r->n_responses && RW_SIM_ERROR("ShareFetch", r, responses[0].partitions[0].error_code)))
        return NULL;
    queue.n_unanswered--;
    for (int32_t i = 0; r->n_responses && i < r->responses[0].partitions[0].n_acquired_records;
         i++) {
        const struct rw_share_fetch_response_acquired_range *got =
            &r->responses[0].partitions[0].acquired_records[i];
        rw_sim_tell("got %" PRId64 " to %" PRId64 " of the queue from %d, delivery %d",
                    got->first_offset, got->last_offset, w->node, got->delivery_count);
        for (int64_t at = got->first_offset; at <= got->last_offset; at++)
            check_delivery(rw_sim_history(RW_SIM_MIXED, topic_id, 0), at, asked_us);
    }
    return r;
}

static bool acknowledge_jobs(struct rw_sim_client *c, struct worker *w,
                             const struct rw_share_fetch_response_acquired_range *got)
{
    int8_t type = rw_sim_chance(85) ? ACCEPT : RELEASE;
    struct rw_share_acknowledge_request_acknowledgement_batch batch = {
        .first_offset = got->first_offset,
        .last_offset = got->last_offset,
        .n_acknowledge_types = 1,
        .acknowledge_types = &type};
    struct rw_share_acknowledge_request request = {
        .group_id = RW_STR_LIT("queue"),
        .member_id = rw_str(w->id),
        .share_session_epoch = w->session_epoch++,
        .n_topics = 1,
        .topics = &(struct rw_share_acknowledge_request_topic){
            .topic_id = c->routes[RW_SIM_MIXED].id,
            .n_partitions = 1,
            .partitions = &(struct rw_share_acknowledge_request_partition){
                .n_acknowledgement_batches = 1, .acknowledgement_batches = &batch}}};
    struct job *const first = &queue.jobs[got->first_offset], *last = &queue.jobs[got->last_offset];
    for (struct job *job = first; job <= last; job++)
        job->may_be_accepted |= type == ACCEPT;
    const struct rw_share_acknowledge_response *r =
        rw_sim_call(c, w->node, RW_API_SHARE_ACKNOWLEDGE, 1, &request);
    if (RW_SIM_ERROR("ShareAcknowledge", r, error_code) ||
        RW_SIM_ERROR("ShareAcknowledge", r, responses[0].partitions[0].error_code))
        return false;
    rw_sim_tell("has %s %" PRId64 " to %" PRId64, type == ACCEPT ? "accepted" : "released",
                got->first_offset, got->last_offset);
    for (struct job *job = first; job <= last && type == ACCEPT; job++) {
        RW_SIM_CHECK(!job->accepted_us, "doubled: %td of a queue is accepted twice",
                     job - queue.jobs);
        job->accepted_us = rw_sim_now_us();
    }
    return true;
}

static bool is_all_done(void)
{
    const struct rw_sim_history *h = rw_sim_history_find(RW_SIM_MIXED, 0);
    for (int64_t at = queue.first; at < h->end; at++) {
        const struct job *job = &queue.jobs[at];
        if (!h->entries[at].is_marker && !h->entries[at].is_given_up && !job->may_be_accepted &&
            job->deliveries + queue.n_unanswered < RW_SIM_DELIVERIES_MAX)
            return false;
    }
    return true;
}

static bool take_jobs(struct rw_sim_client *c, struct worker *w)
{
    if (!w->has_joined && !(w->has_joined = join_group(c, w)))
        return false;
    if (w->session_epoch == 0)
        w->node = rw_sim_leader(c, RW_SIM_MIXED, 0);
    const struct rw_share_fetch_response *r = w->node > 0 ? fetch_jobs(c, w) : NULL;
    const struct rw_share_fetch_response_partition *p =
        r && r->n_responses ? &r->responses[0].partitions[0] : NULL;
    for (int32_t i = 0; p && i < p->n_acquired_records; i++)
        if (!acknowledge_jobs(c, w, &p->acquired_records[i]))
            return false;
    return r != NULL;
}

static bool work_step(struct rw_sim_client *c, void *state)
{
    struct worker *w = state;
    if (take_jobs(c, w))
        return is_all_done();
    w->session_epoch = 0;
    w->has_joined = false;
    return rw_sim_back_off(c);
}

void rw_sim_work_off_queue(struct rw_sim_client *c)
{
    struct worker w = {0};
    snprintf(w.id, sizeof(w.id), "worker-%d", rw_sim_next_serial());
    rw_sim_take_steps(c, work_step, &w);
}
