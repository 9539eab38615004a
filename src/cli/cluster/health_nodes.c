/*
 * What the nodes say about themselves, in tagged fields of DescribeCluster. Apache Kafka's brokers
 * and older ones of ours ignore the question, and so tell no troubles.
 *
 * A sick broker is often fenced, and then missing from the metadata: it is asked all the same.
 */
#include "cli/cluster/examination.h"

#include "broker/health/causes.h"
#include "broker/health/remarks.h"
#include "wire/error.h"

/* The first connection may have landed on a shard that hangs; the next gets another. */
enum { FIRST_TRY_US = 1500000, SECOND_TRY_US = 6000000 };

typedef struct rw_describe_cluster_response answer;

static struct rw_describe_cluster_request question(void)
{
    struct rw_describe_cluster_request q;
    rw_describe_cluster_request_init(&q);
    q.include_metadata_offset = q.include_maintenance = true;
    return q;
}

/* NULL: the cluster is too old to tell. */
static const answer *list_brokers(struct rw_examination *x)
{
    struct rw_describe_cluster_request q = question();
    q.include_fenced_brokers = true;
    const answer *m = rw_exam_ask(x, RW_ANY_NODE, RW_API_DESCRIBE_CLUSTER, INT16_MAX, &q);
    return m && !m->error_code ? m : NULL;
}

static int call_once(struct rw_examination *x, const struct rw_describe_cluster_response_broker *b,
                     int64_t timeout_us, struct rw_patient *p, struct rw_client_conn **ret_conn)
{
    struct rw_cluster *c = x->cluster;
    struct rw_describe_cluster_request q = question();
    struct rw_client_conn *conn = NULL;
    void *response = NULL;
    const char *host = rw_arena_cstr(x->arena, b->host);
    q.include_troubles = true;
    if (timeout_us > rw_cluster_request_us(c))
        timeout_us = rw_cluster_request_us(c);
    int rc = host ? rw_conn_open(c->env, c->dialer, host, (uint16_t)b->port, c->options.client_id,
                                 timeout_us, &conn, NULL)
                  : RW_E_NOMEM;
    if (rc == RW_OK)
        rc = rw_conn_call(conn, RW_API_DESCRIBE_CLUSTER, INT16_MAX, &q, x->arena, timeout_us,
                          &response, NULL);
    if (rc) {
        rw_conn_close(conn);
        return rc;
    }
    p->told = response;
    *ret_conn = conn;
    return RW_OK;
}

/* The connection, if it has answered. */
static struct rw_client_conn *call_broker(struct rw_examination *x,
                                          const struct rw_describe_cluster_response_broker *b,
                                          struct rw_patient *p)
{
    struct rw_client_conn *conn = NULL;
    *p = (struct rw_patient){.id = b->broker_id};
    if (x->fatal || b->port <= 0)
        return NULL;
    int rc = call_once(x, b, FIRST_TRY_US, p, &conn);
    if (rc == RW_E_TIMEOUT) /* a machine that is off must not cost each look much */
        rc = call_once(x, b, b->is_fenced ? FIRST_TRY_US : SECOND_TRY_US, p, &conn);
    if (rc == RW_E_NOMEM || rc == RW_E_CANCELED)
        x->fatal = rc;
    p->is_silent = rc == RW_E_TIMEOUT;
    p->has_answered = rc == RW_OK;
    p->is_stranger = rc == RW_OK && !p->told->error_code &&
                     !rw_str_is(p->told->cluster_id, x->cluster->cluster_id);
    return conn;
}

/* True: one of them knows more than the broker that listed them, and is asked from now on. */
static bool call_brokers(struct rw_examination *x, const answer *list)
{
    int64_t newest = list->metadata_offset;
    x->witness = list->controller_id; /* a broker that lives; ours name themselves */
    x->patients = rw_exam_array(x, list->n_brokers, sizeof(*x->patients));
    for (x->n_patients = 0; x->patients && x->n_patients < list->n_brokers; x->n_patients++) {
        struct rw_patient *p = &x->patients[x->n_patients];
        struct rw_client_conn *conn = call_broker(x, &list->brokers[x->n_patients], p);
        if (conn && !p->is_stranger && p->told->metadata_offset > newest) {
            newest = p->told->metadata_offset;
            x->witness = p->id;
            rw_conn_close(x->cluster->bootstrap);
            x->cluster->bootstrap = conn;
        } else {
            rw_conn_close(conn);
        }
    }
    return newest > list->metadata_offset;
}

int rw_exam_call_roll(struct rw_examination *x)
{
    int rc = rw_exam_refresh(x);
    const answer *list = rc ? NULL : list_brokers(x);
    x->witness = RW_ANY_NODE;
    if (list && call_brokers(x, list))
        rc = rw_exam_refresh(x);
    if (!rw_cluster_node(x->cluster, x->witness))
        x->witness = RW_ANY_NODE;
    return rc;
}

const struct rw_patient *rw_exam_patient(const struct rw_examination *x, int32_t id)
{
    for (int i = 0; i < x->n_patients; i++)
        if (x->patients[i].id == id)
            return &x->patients[i];
    return NULL;
}

bool rw_patient_has(const struct rw_patient *p, const char *cause)
{
    for (int32_t i = 0; p && p->told && i < p->told->n_troubles; i++)
        if (rw_str_is(p->told->troubles[i].cause, cause))
            return true;
    return false;
}

static void tell_trouble(struct rw_examination *x, const char *role,
                         const struct rw_describe_cluster_response_trouble *t)
{
    if (rw_str_is(t->cause, RW_CAUSE_OPEN_PORTS))
        rw_exam_warning(x, RW_REMARK_OPEN_PORTS, role, t->node_id, t->text.n, t->text.p);
    else
        rw_exam_problem(x, "%s %d: %.*s [%.*s]", role, t->node_id, t->text.n, t->text.p, t->cause.n,
                        t->cause.p);
}

static void tell_controllers_troubles(struct rw_examination *x)
{
    struct rw_describe_cluster_request q = question();
    q.include_troubles = q.include_controllers_troubles = true;
    const answer *m = rw_exam_ask(x, x->witness, RW_API_DESCRIBE_CLUSTER, INT16_MAX, &q);
    for (int32_t i = 0; m && i < m->n_troubles; i++)
        if (m->troubles[i].node_id != m->controller_id)
            tell_trouble(x, "controller", &m->troubles[i]);
}

void rw_exam_tell_troubles(struct rw_examination *x)
{
    bool is_denied = false, is_told = false;
    for (int i = 0; i < x->n_patients; i++) {
        const struct rw_patient *p = &x->patients[i];
        if (p->is_stranger)
            rw_exam_problem(
                x, "at the address of broker %d answers another cluster, %.*s: stop that node",
                p->id, p->told->cluster_id.n, p->told->cluster_id.p);
        if (!p->has_answered || p->is_stranger)
            continue;
        is_denied |= p->told->troubles_error_code == RW_KERR_CLUSTER_AUTHORIZATION_FAILED;
        is_told |= p->told->troubles_error_code == RW_KERR_NONE;
        for (int32_t k = 0; k < p->told->n_troubles; k++)
            tell_trouble(x, "broker", &p->told->troubles[k]);
    }
    if (is_denied)
        rw_exam_warning(
            x,
            "the nodes' own troubles are not shown: that needs the right to describe the cluster");
    else if (is_told)
        tell_controllers_troubles(x);
}

void rw_exam_tell_maintenance(struct rw_examination *x)
{
    const struct rw_cluster *c = x->cluster;
    const answer *newest = NULL;
    for (const struct rw_patient *p = x->patients; p && p < x->patients + x->n_patients; p++)
        if (p->has_answered && !p->is_stranger && p->told->n_in_maintenance >= 0 &&
            (!newest || p->told->metadata_offset > newest->metadata_offset))
            newest = p->told;
    for (int32_t i = 0; newest && i < newest->n_in_maintenance; i++) {
        int32_t leads = 0;
        for (int t = 0; t < c->n_topics; t++)
            for (int32_t k = 0; k < c->topics[t]->n_partitions; k++)
                leads += c->topics[t]->partitions[k].leader == newest->in_maintenance[i];
        rw_exam_note(x, RW_REMARK_MAINTENANCE, newest->in_maintenance[i], leads);
    }
}
