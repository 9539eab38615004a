/* Decides which broker serves each of the fetcher's partitions, and how long a failure is retried.
 */
#include "client/fetcher_private.h"

#include <stdlib.h>
#include "base/mem.h"
#include "base/order.h"
#include "wire/error.h"

enum {
    TRIES_MIN = 5, /* however much time the caller lets pass between them */
    TIMEOUTS_MAX = 2,
    REPAIR_US = 3000000,
    ELECTION_US = 22000000,
    OUTAGE_US = 30000000,
    LATE_US = 1000000
};

void rw_fetcher_detach(struct rw_fetch_state *p, struct rw_link *list)
{
    if (p->broker)
        p->broker->needs_full_request = true;
    p->broker = NULL;
    p->is_requested = p->needs_metadata = p->needs_probe = false;
    rw_list_remove(&p->link);
    rw_list_push(list, &p->link);
}

void rw_fetcher_mark_ready(struct rw_fetch_state *p)
{
    if (rw_list_empty(&p->ready))
        rw_list_push(&p->fetcher->ready, &p->ready);
}

void rw_fetcher_finish(struct rw_fetch_state *p, const struct rw_client_err *why)
{
    if (why)
        p->pub.err = *why;
    p->is_finished = true;
    rw_fetcher_detach(p, &p->fetcher->paused);
    rw_fetcher_mark_ready(p);
}

static struct rw_topic_partition metadata_of(const struct rw_fetch_state *p)
{
    const struct rw_fetcher_options *o = &p->fetcher->options;
    const struct rw_fetch_range *r = &p->pub.range;
    if (!o->reads_replica && r->partition < r->topic->n_partitions)
        return r->topic->partitions[r->partition];
    return (struct rw_topic_partition){o->reads_replica ? o->replica : -1, .leader_epoch = -1};
}

bool rw_fetcher_has_moved(const struct rw_fetch_state *p)
{
    const struct rw_topic_partition now = metadata_of(p);
    return now.leader != p->leader || now.leader_epoch != p->leader_epoch;
}

/* ---- retries ---- */

static bool may_retry(const struct rw_fetch_state *p, const struct rw_client_err *why, int64_t now)
{
    const struct rw_fetcher *f = p->fetcher;
    const bool is_transient =
        why->kafka ? rw_kerr_retriable(why->kafka) : rw_code_is_connection(why->code);
    if (!is_transient || f->options.never_retries || p->timeouts >= TIMEOUTS_MAX)
        return false;
    if (f->options.reads_replica)
        return why->code == RW_E_CLOSED && p->failures < TRIES_MIN;
    if (p->failures < TRIES_MIN)
        return true;
    /* What a broker can repair without another replica, it repairs at once. */
    if (why->code == RW_E_CORRUPT && (!rw_fetch_has_end(p) || metadata_of(p).n_replicas == 1))
        return now - p->damaged_since_us < REPAIR_US;
    if (rw_fetch_has_end(p))
        return now - p->failing_since_us < ELECTION_US;
    /* A reader without an end continues as long as any of its partitions is served. */
    return now - rw_max(p->failing_since_us, f->served_us) < OUTAGE_US;
}

void rw_fetcher_retry(struct rw_fetch_state *p, const struct rw_client_err *why)
{
    struct rw_fetcher *f = p->fetcher;
    const int64_t now = rw_cluster_now(f->cluster);
    if (p->failures == 0)
        p->failing_since_us = now;
    if (!may_retry(p, why, now)) {
        rw_fetcher_finish(p, why);
        return;
    }
    rw_fetcher_detach(p, &f->unrouted);
    p->needs_metadata = true;
    f->refresh_at_us = rw_min(f->refresh_at_us, now + rw_cluster_pause_us(f->cluster, p->failures));
    p->failures += p->failures < INT16_MAX;
}

/* ---- metadata ---- */

static int refresh_topics(struct rw_fetcher *f, struct rw_link *partitions,
                          struct rw_client_err *err)
{
    size_t n_partitions = 0;
    int n = 0;
    RW_LIST_EACH (it, partitions)
        n_partitions++;
    rw_arena_reset(&f->scratch);
    const char **names = rw_arena_array(&f->scratch, n_partitions, sizeof(*names));
    if (!names)
        return rw_client_no_memory(err);
    n_partitions = 0;
    RW_LIST_EACH (it, partitions)
        names[n_partitions++] = rw_fetch_state_of(it)->pub.range.topic->name;
    qsort((void *)names, n_partitions, sizeof(*names), rw_order_strings);
    for (size_t i = 0; i < n_partitions; i++)
        if (n == 0 || names[i] != names[n - 1])
            names[n++] = names[i];
    return n > 0 ? rw_cluster_refresh(f->cluster, names, n, false, err) : RW_OK;
}

/* A broker that hangs never reports that its partitions have a new leader. */
void rw_fetcher_check_late(struct rw_fetcher *f, struct rw_fetch_broker *b)
{
    const int64_t due_us = rw_max(b->heard_us + b->wait_ms * INT64_C(1000), b->checked_us);
    if (f->cluster->n_nodes == 1 || f->options.never_retries || f->options.reads_replica ||
        rw_cluster_now(f->cluster) < due_us + LATE_US)
        return;
    if (refresh_topics(f, &b->partitions, NULL) == RW_OK)
        RW_LIST_EACH_SAFE (it, later, &b->partitions)
            if (rw_fetcher_has_moved(rw_fetch_state_of(it)))
                rw_fetcher_detach(rw_fetch_state_of(it), &f->unrouted);
    b->checked_us = rw_cluster_now(f->cluster);
}

/* ---- routing ---- */

/* NULL: no memory. */
static struct rw_fetch_broker *find_broker(struct rw_fetcher *f, int32_t node)
{
    RW_LIST_EACH (it, &f->brokers)
        if (rw_fetch_broker_of(it)->node == node)
            return rw_fetch_broker_of(it);
    struct rw_fetch_broker *b = rw_zalloc(sizeof(*b));
    if (b) {
        b->node = node;
        rw_list_init(&b->partitions);
        rw_list_push(&f->brokers, &b->link);
    }
    return b;
}

static int attach(struct rw_fetch_state *p, int32_t node, struct rw_client_err *err)
{
    struct rw_fetch_broker *b = find_broker(p->fetcher, node);
    if (!b)
        return rw_client_no_memory(err);
    rw_fetcher_detach(p, &b->partitions);
    b->needs_full_request = true;
    p->broker = b;
    p->local_start = p->known_end = -1;
    return RW_OK;
}

void rw_fetcher_redirect(struct rw_fetch_state *p, int32_t node)
{
    struct rw_client_err why;
    p->redirected_us = rw_cluster_now(p->fetcher->cluster);
    p->redirected_at = p->fetch_at;
    if (attach(p, node, &why))
        rw_fetcher_finish(p, &why);
}

static int route_partition(struct rw_fetch_state *p, struct rw_client_err *err)
{
    struct rw_fetcher *f = p->fetcher;
    const struct rw_topic *t = p->pub.range.topic;
    const struct rw_topic_partition where = metadata_of(p);
    const bool has_ids = !rw_uuid_is_zero(t->id) && !rw_uuid_is_zero(p->topic_id);
    if ((has_ids && !rw_uuid_eq(t->id, p->topic_id)) ||
        (p->failures > 0 && rw_fetch_has_end(p) && t->error == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION))
        return rw_client_fail(err, RW_E_NOT_FOUND, "its topic was deleted meanwhile");
    if (!rw_cluster_node(f->cluster, where.leader)) {
        if (!rw_fetch_has_end(p)) /* it waits for a leader without a limit */
            p->failing_since_us = rw_cluster_now(f->cluster);
        return rw_client_fail(err, RW_E_REFUSED, "%s",
                              where.leader < 0 ? "it has no leader" : "the broker is down");
    }
    p->leader = where.leader;
    p->leader_epoch = where.leader_epoch;
    return attach(p, where.leader, err);
}

/* A reader without an end has its own loop, and checks the command's deadline itself. */
static void expire(struct rw_link *partitions)
{
    struct rw_client_err why;
    rw_client_fail(&why, RW_E_TIMEOUT, "Fetch: no response in time");
    RW_LIST_EACH_SAFE (it, later, partitions)
        if (rw_fetch_has_end(rw_fetch_state_of(it)))
            rw_fetcher_finish(rw_fetch_state_of(it), &why);
}

void rw_fetcher_route(struct rw_fetcher *f)
{
    const bool refreshes = rw_cluster_now(f->cluster) >= f->refresh_at_us;
    struct rw_client_err why;
    struct rw_link due;
    rw_list_init(&due);
    RW_LIST_EACH_SAFE (it, later, &f->unrouted)
        if (refreshes || !rw_fetch_state_of(it)->needs_metadata)
            rw_fetcher_detach(rw_fetch_state_of(it), &due);
    if (refreshes)
        f->refresh_at_us = INT64_MAX;
    const int rc = refreshes ? refresh_topics(f, &due, &why) : RW_OK;
    RW_LIST_EACH_SAFE (it, later, &due) {
        struct rw_fetch_state *p = rw_fetch_state_of(it);
        if (rc && rw_fetch_has_end(p)) /* no broker at all can be reached */
            rw_fetcher_finish(p, &why);
        else if (rc || route_partition(p, &why))
            rw_fetcher_retry(p, &why);
    }
    if (rw_cluster_now(f->cluster) < f->cluster->deadline_us)
        return;
    expire(&f->unrouted);
    RW_LIST_EACH (it, &f->brokers)
        expire(&rw_fetch_broker_of(it)->partitions);
}
