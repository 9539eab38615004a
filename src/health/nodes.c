/* The rules about single nodes: whether they are there, what they report, and what they serve. */
#include "health/judge_private.h"

#include "health/topic_lookup.h"
#include "wire/error.h"

/* ---- brokers that are fenced ---- */

static bool has_replicas(const struct rw_health_facts *f, int32_t broker)
{
    for (int32_t i = 0; i < f->n_topics; i++)
        for (int32_t k = 0; k < f->topics[i].n_partitions; k++) {
            const struct rw_meta_partition *p = &f->topics[i].partitions[k];
            if (rw_meta_has_id(p->replicas, p->n_replicas, broker))
                return true;
        }
    return false;
}

void rw_health_judge_fenced(struct rw_judging *j, const struct rw_health_broker *b)
{
    const bool is_needed = has_replicas(j->facts, b->id);
    j->health.brokers += is_needed;
    j->health.unreachable += is_needed;
    if (b->told && !b->is_stranger)
        rw_health_add(j, is_needed ? RW_HEALTH_PROBLEM : RW_HEALTH_WARNING, "broker_fenced", b->id,
                      "broker %d runs, but the controller has fenced it", b->id);
    else if (is_needed)
        rw_health_add(j, RW_HEALTH_PROBLEM, "broker_down", b->id, "broker %d is down, %s", b->id,
                      b->is_silent ? "hung or isolated: it does not respond"
                                   : "or isolated from the controller");
    else
        rw_health_add(j, RW_HEALTH_WARNING, "broker_down", b->id,
                      "broker %d is down, and has no replica of a topic that you can see: "
                      "start it, or run rollway cluster remove %d",
                      b->id, b->id);
}

/* ---- what nodes report about themselves ---- */

static void warn_of_open_ports(struct rw_judging *j, const char *role, int32_t node,
                               struct rw_str ports)
{
    rw_health_add(j, RW_HEALTH_WARNING, RW_CAUSE_OPEN_PORTS, node,
                  "%s %d accepts any client on %.*s, without authentication", role, node, ports.n,
                  ports.p);
}

/* Their cause is a receiver, a rule or a sender, and restarting the next node does no harm. */
static bool is_beside_nodes_and_records(struct rw_str cause)
{
    return rw_str_is(cause, "alerts_undelivered") || rw_str_is(cause, "alert_rules_fail") ||
           rw_str_is(cause, "syslog_refused");
}

static bool is_warning(const struct rw_judging *j,
                       const struct rw_describe_cluster_response_trouble *t)
{
    if (j->facts->is_between_restarts && is_beside_nodes_and_records(t->cause))
        return true;
    return rw_str_is(t->cause, "alerts_undelivered") && t->text.n > 0 &&
           memmem(t->text.p, (size_t)t->text.n, RW_NO_RECEIVER_TEXT, strlen(RW_NO_RECEIVER_TEXT));
}

static void judge_trouble(struct rw_judging *j, const char *role,
                          const struct rw_describe_cluster_response_trouble *t)
{
    const char *cause = rw_health_text(j, "%.*s", t->cause.n, t->cause.p);
    if (rw_str_is(t->cause, RW_CAUSE_OPEN_PORTS))
        warn_of_open_ports(j, role, t->node_id, t->text);
    else
        rw_health_add(j, is_warning(j, t) ? RW_HEALTH_WARNING : RW_HEALTH_PROBLEM, cause,
                      t->node_id, "%s %d: %.*s [%s]", role, t->node_id, t->text.n, t->text.p,
                      cause);
}

/* A node may be asked twice, and then its sentence may have other figures. */
static bool has_warned(const struct rw_judging *j, int32_t node, struct rw_str cause)
{
    const struct rw_health_findings *all = &j->health.warnings;
    for (int i = 0; node != RW_HEALTH_NO_NODE && i < all->n; i++)
        if (all->of[i].node == node && rw_str_is(cause, all->of[i].cause))
            return true;
    return false;
}

static void take_warnings(struct rw_judging *j, const struct rw_describe_cluster_response *told)
{
    for (int32_t i = 0; told && i < told->n_report; i++) {
        const struct rw_describe_cluster_response_part *w = &told->report[i];
        if (has_warned(j, w->node_id, w->name))
            continue;
        rw_health_add(j, RW_HEALTH_WARNING, rw_health_text(j, "%.*s", w->name.n, w->name.p),
                      w->node_id, "%.*s", (int)w->text.n, (const char *)w->text.p);
    }
}

static void judge_report(struct rw_judging *j, const struct rw_health_broker *b)
{
    if (b->is_stranger) {
        rw_health_add(
            j, RW_HEALTH_PROBLEM, "other_cluster", b->id,
            "the address of broker %d is used by a node of another cluster, %.*s: stop that node",
            b->id, b->told->cluster_id.n, b->told->cluster_id.p);
        return;
    }
    for (int32_t i = 0; i < b->told->n_troubles; i++)
        if (b->told->troubles[i].node_id == b->id)
            judge_trouble(j, "broker", &b->told->troubles[i]);
    take_warnings(j, b->told);
}

void rw_health_judge_troubles(struct rw_judging *j)
{
    const struct rw_health_facts *f = j->facts;
    for (int32_t i = 0; i < f->n_brokers; i++)
        if (f->brokers[i].told)
            judge_report(j, &f->brokers[i]);
    for (int32_t i = 0; f->of_controllers && i < f->of_controllers->n_troubles; i++)
        if (!rw_health_broker(f, f->of_controllers->troubles[i].node_id))
            judge_trouble(j, "controller", &f->of_controllers->troubles[i]);
    take_warnings(j, f->of_controllers);
}

/* ---- brokers that should serve ---- */

static void judge_disks(struct rw_judging *j, const struct rw_health_broker *b)
{
    if (rw_health_has_trouble(b->told, b->id, "disk_full") ||
        rw_health_has_trouble(b->told, b->id, "sync_overdue"))
        return; /* that finding says more */
    for (int32_t i = 0; b->disks && i < b->disks->n_results; i++) {
        const struct rw_describe_log_dirs_response_dir *d = &b->disks->results[i];
        if (d->error_code || d->is_cordoned)
            rw_health_add(j, RW_HEALTH_PROBLEM, "writes_refused", b->id,
                          "broker %d rejects writes to %.*s: %s", b->id, d->log_dir.n, d->log_dir.p,
                          d->error_code ? rw_kerr_name(d->error_code) : "its disk is too full");
    }
}

static void judge_offsets(struct rw_judging *j, struct rw_lookup *topics, int32_t broker,
                          const struct rw_list_offsets_response_topic *t)
{
    for (int32_t k = 0; k < t->n_partitions; k++) {
        const struct rw_list_offsets_response_partition *p = &t->partitions[k];
        if (!p->error_code || p->error_code == RW_KERR_TOPIC_AUTHORIZATION_FAILED)
            continue;
        if (!rw_health_find_topic(j->facts, topics, t->name))
            return; /* it was deleted after the leader was asked */
        j->health.offline++;
        rw_health_add(j, RW_HEALTH_PROBLEM, "offline", broker,
                      "%.*s-%d is offline: its leader, broker %d, returns %s; its log says why",
                      t->name.n, t->name.p, p->partition_index, broker,
                      rw_kerr_name(p->error_code));
    }
}

static void judge_coordinator(struct rw_judging *j, int32_t broker, const char *what, int16_t error,
                              const struct rw_str *left_out, int32_t n)
{
    if (error && error != RW_KERR_CLUSTER_AUTHORIZATION_FAILED)
        rw_health_add(j, RW_HEALTH_PROBLEM, "coordinator", broker,
                      "broker %d cannot serve all its %s: %s", broker, what, rw_kerr_name(error));
    for (int32_t i = 0; i < n; i++) /* of one without a leader, every broker tells */
        rw_health_add(j, RW_HEALTH_PROBLEM, "coordinator", RW_HEALTH_NO_NODE, "%.*s", left_out[i].n,
                      left_out[i].p);
}

void rw_health_judge_serving(struct rw_judging *j, const struct rw_health_broker *b)
{
    if (b->why_unreachable) {
        j->health.unreachable++;
        rw_health_add(j, RW_HEALTH_PROBLEM, "broker_unreachable", b->id,
                      "broker %d cannot be reached: %s", b->id, b->why_unreachable);
        return;
    }
    if (b->open_listeners)
        warn_of_open_ports(j, "broker", b->id, rw_str(b->open_listeners));
    judge_disks(j, b);
    if (b->why_no_offsets)
        rw_health_add(j, RW_HEALTH_PROBLEM, "no_answer", b->id,
                      "broker %d does not return its offsets: %s", b->id, b->why_no_offsets);
    struct rw_lookup topics = {0};
    for (int32_t i = 0; b->offsets && i < b->offsets->n_topics; i++)
        judge_offsets(j, &topics, b->id, &b->offsets->topics[i]);
    rw_lookup_deinit(&topics);
    if (b->groups)
        judge_coordinator(j, b->id, "groups", b->groups->error_code, b->groups->left_out,
                          b->groups->n_left_out);
    if (b->transactions)
        judge_coordinator(j, b->id, "transactions", b->transactions->error_code,
                          b->transactions->left_out, b->transactions->n_left_out);
}
