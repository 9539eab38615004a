/*
 * See may_stop.h. A broker's metadata may be old, so the in-sync sets are taken from one that has
 * all that the quorum has committed. The node's own list of its replicas shows whether ACLs hide a
 * topic from us.
 */
#include "cli/cluster/may_stop.h"

#include "admin/nodes.h"
#include "admin/reassignments.h"
#include "admin/settings.h"
#include "admin/topics.h"
#include "cli/admin/replica_states.h"
#include "cli/cluster/examination.h"
#include "client/admin/one_topic.h"
#include "client/admin/voters.h"

/* An idle node fetches from the quorum twice a second. */
enum { ANSWER_US = 10000000, FETCH_US = 3000000, PAUSE_US = 100000, METADATA_LOOKS = 20 };

struct inquiry {
    struct rw_examination x;
    struct rw_stop_facts facts;
    int64_t since_us; /* the quorum's first answer */
    struct rw_stop_verdict verdict;
};

/* Always false, with which the steps end the inquiry. */
static bool doubt(struct inquiry *q, const char *what, const char *why)
{
    q->verdict.doubt = rw_arena_printf(q->x.arena, "%s: %s", what, why);
    return false;
}

static bool pause_briefly(struct inquiry *q)
{
    size_t none;
    if (rw_dial_wait(&q->x.client->dialer, NULL, 0, PAUSE_US, &none) == RW_E_CANCELED)
        q->x.fatal = RW_E_CANCELED;
    return !q->x.fatal;
}

/* ---- the quorum ---- */

static bool ask_quorum(struct inquiry *q)
{
    const int rc = rw_admin_describe_quorum_within(&q->x.client->admin, ANSWER_US, q->x.arena,
                                                   &q->facts.quorum);
    if (rc == RW_E_CANCELED || rc == RW_E_NOMEM)
        q->x.fatal = rc;
    return rc == RW_OK || doubt(q, "the quorum does not report its state", q->x.client->err.text);
}

static bool ask_quorum_again(struct inquiry *q)
{
    if (!pause_briefly(q))
        return false;
    q->facts.waited_us = rw_cluster_now(q->x.cluster) - q->since_us;
    return ask_quorum(q);
}

static bool hear_voters(struct inquiry *q)
{
    const struct rw_stop_verdict *v = &q->verdict;
    if (!ask_quorum(q))
        return false;
    q->since_us = rw_cluster_now(q->x.cluster);
    q->facts.committed = q->facts.quorum.committed;
    if (q->facts.committed <= 0)
        return doubt(q, "the quorum does not report its state", "its leader is new");
    do {
        rw_stop_judge_quorum(&q->facts, &q->verdict);
        if (v->voters_left >= v->voters_needed || v->is_quorum_unavoidable ||
            q->facts.waited_us > FETCH_US)
            return true;
    } while (ask_quorum_again(q));
    return false;
}

static bool hear_brokers(struct inquiry *q)
{
    for (int i = 0; i < q->x.n_patients; i++) {
        const struct rw_patient *p = &q->x.patients[i];
        const bool matters =
            p->id != q->facts.node && p->has_answered && rw_cluster_node(q->x.cluster, p->id);
        while (matters && !rw_stop_has_heard(&q->facts, p->id) && q->facts.waited_us <= FETCH_US)
            if (!ask_quorum_again(q))
                return false;
    }
    return true;
}

/* ---- current metadata ---- */

static bool has_all_metadata(const struct inquiry *q, const struct rw_patient *p)
{
    if (!p->has_answered || p->is_stranger || !rw_cluster_node(q->x.cluster, p->id))
        return false;
    if (p->told->metadata_offset >= 0)
        return p->told->metadata_offset >= q->facts.quorum.committed;
    /* Apache Kafka's nodes do not tell, but the quorum knows what they have fetched. */
    for (int32_t i = 0; i < q->facts.quorum.n; i++)
        if (q->facts.quorum.members[i].id == p->id && q->facts.quorum.members[i].lag == 0)
            return true;
    return false;
}

static bool find_witness(struct inquiry *q)
{
    for (int look = 0; look < METADATA_LOOKS; look++) {
        if (rw_exam_call_roll(&q->x))
            return doubt(q, "the brokers cannot be listed", q->x.client->err.text);
        for (int i = 0; i < q->x.n_patients; i++)
            if (has_all_metadata(q, &q->x.patients[i])) {
                q->x.witness = q->x.patients[i].id;
                return true;
            }
        if (!(look % 4 == 3 ? ask_quorum_again(q) : pause_briefly(q)))
            return false;
    }
    return doubt(q, "the ISRs are not known", "no broker with current metadata responds");
}

/* Metadata leaves out in silence what the user may not describe. A fenced node takes no writes. */
static bool sees_all_topics(struct inquiry *q)
{
    const char *what = "the node does not list its replicas";
    if (!rw_cluster_node(q->x.cluster, q->facts.node))
        return true;
    const struct rw_describe_log_dirs_response *m =
        rw_exam_ask(&q->x, q->facts.node, rw_build_describe_disks(q->x.arena, false));
    if (!m || m->error_code)
        return doubt(q, what, m ? rw_kerr_name(m->error_code) : q->x.client->err.text);
    for (int32_t d = 0; d < m->n_results; d++)
        for (int32_t i = 0; i < m->results[d].n_topics; i++) {
            const char *name = rw_arena_cstr(q->x.arena, m->results[d].topics[i].name);
            const struct rw_topic *t = rw_cluster_topic(q->x.cluster, name);
            if ((!t || t->n_partitions == 0) &&
                rw_admin_topic_is_hidden(&q->x.client->admin, m->results[d].topics[i].name,
                                         q->x.arena))
                return doubt(q, "the node has a topic that is not listed",
                             "this user may not describe it");
        }
    return true;
}

/* ---- partitions ---- */

static bool take_topic(struct inquiry *q, const struct rw_metadata_response_topic *from,
                       struct rw_health_topic *t)
{
    if (from->error_code)
        return doubt(q, "a topic is not described", rw_kerr_name(from->error_code));
    t->name = rw_exam_text(&q->x, "%.*s", from->name.n, from->name.p);
    t->partitions = rw_exam_array(&q->x, from->n_partitions, sizeof(*t->partitions));
    t->n_partitions = from->n_partitions;
    for (int32_t i = 0; i < t->n_partitions; i++) {
        const struct rw_metadata_response_partition *p = &from->partitions[i];
        if (p->partition_index < 0 || p->partition_index >= t->n_partitions)
            return doubt(q, "a topic is not described", "some of its partitions are left out");
        t->partitions[p->partition_index] =
            (struct rw_meta_partition){.leader = p->leader_id,
                                       .n_replicas = p->n_replica_nodes,
                                       .n_isr = p->n_isr_nodes,
                                       .replicas = p->replica_nodes,
                                       .isr = p->isr_nodes};
    }
    return !q->x.fatal;
}

static bool ask_topics(struct inquiry *q)
{
    struct rw_health_facts *f = &q->facts.cluster;
    const struct rw_metadata_response *m =
        rw_exam_ask(&q->x, q->x.witness, rw_build_describe_topics(q->x.arena, NULL, -1, false));
    if (!m)
        return doubt(q, "the topics cannot be listed", q->x.client->err.text);
    bool fine = true;
    f->topics = rw_exam_array(&q->x, m->n_topics, sizeof(*f->topics));
    for (; fine && f->n_topics < m->n_topics; f->n_topics++)
        fine = take_topic(q, &m->topics[f->n_topics], &f->topics[f->n_topics]);
    return fine;
}

/* After the topics: a move that has ended in between then makes the verdict only stricter. */
static bool ask_moves(struct inquiry *q)
{
    const struct rw_health_facts *f = &q->facts.cluster;
    const struct rw_list_partition_reassignments_response *m =
        rw_exam_ask(&q->x, q->x.witness, rw_build_list_moves(q->x.arena, ANSWER_US / 1000));
    if (!m || m->error_code)
        return doubt(q, "the reassignments cannot be listed",
                     m ? rw_kerr_name(m->error_code) : q->x.client->err.text);
    rw_cli_mark_moves(f, m);
    return true;
}

/* The results are in the order of the request, except that Apache Kafka puts refusals last. */
static bool ask_minimums(struct inquiry *q)
{
    struct rw_health_facts *f = &q->facts.cluster;
    struct rw_str key = RW_STR_LIT("min.insync.replicas");
    const struct rw_describe_configs_response *m = rw_exam_settings(&q->x, f, &key, 1);
    if (!m)
        return doubt(q, "min.insync.replicas is not known", q->x.client->err.text);
    for (int32_t i = 0; i < f->n_topics; i++) {
        const bool is_described =
            i < m->n_results && rw_str_is(m->results[i].resource_name, f->topics[i].name);
        if (is_described && m->results[i].error_code == RW_KERR_UNKNOWN_TOPIC_OR_PARTITION) {
            f->topics[i].n_partitions = 0; /* the broker that listed it has seen its deletion */
            continue;
        }
        if (is_described)
            f->topics[i].in_sync_min = (int32_t)rw_settings_number(&m->results[i], key.p, 0);
        if (f->topics[i].in_sync_min <= 0)
            doubt(q, "min.insync.replicas is not known",
                  "this user may not describe the settings of a topic");
    }
    return true;
}

int rw_stop_examine(struct rw_cli_client *c, struct rw_arena *arena, int32_t node,
                    struct rw_stop_verdict *ret_verdict)
{
    struct inquiry q = {.x = {c, c->cluster, arena}, .facts.node = node};
    c->cluster->options.request_timeout_us = ANSWER_US;
    const int rc = rw_exam_refresh(&q.x);
    if (rc)
        return rc;
    if (hear_voters(&q) && find_witness(&q) && sees_all_topics(&q) && hear_brokers(&q) &&
        ask_topics(&q) && ask_moves(&q) && ask_minimums(&q)) {
        rw_exam_brokers(&q.x, &q.facts.cluster);
        q.x.fatal = q.x.fatal ? q.x.fatal : rw_stop_judge(&q.facts, arena, &q.verdict);
    }
    if (q.x.fatal)
        return rw_client_fail(&c->err, q.x.fatal, "%s", rw_code_text(q.x.fatal));
    *ret_verdict = q.verdict;
    return RW_OK;
}
