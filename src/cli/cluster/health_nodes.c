/*
 * What the nodes say about themselves, in tagged fields of DescribeCluster. Apache Kafka's brokers
 * and older ones of ours ignore the question, and so tell no troubles.
 *
 * A sick broker is often fenced, and then missing from the metadata: it is asked all the same.
 */
#include "cli/cluster/examination.h"

#include "admin/nodes.h"

/* The first connection may have landed on a shard that hangs; the next gets another. */
enum { FIRST_TRY_US = 1500000, SECOND_TRY_US = 6000000 };

typedef struct rw_describe_cluster_response answer;

static struct rw_admin_request question(struct rw_examination *x, unsigned with)
{
    return rw_build_describe_cluster(x->arena,
                                     with | RW_WITH_METADATA_OFFSET | RW_WITH_MAINTENANCE);
}

/* NULL: the cluster is too old to tell. */
static const answer *list_brokers(struct rw_examination *x)
{
    const answer *m = rw_exam_ask(x, RW_ANY_NODE, question(x, RW_WITH_FENCED));
    return m && !m->error_code ? m : NULL;
}

static int call_once(struct rw_examination *x, const struct rw_describe_cluster_response_broker *b,
                     int64_t timeout_us, struct rw_patient *p, struct rw_client_conn **ret_conn)
{
    struct rw_cluster *c = x->cluster;
    struct rw_client_conn *conn = NULL;
    void *response = NULL;
    const char *host = rw_arena_cstr(x->arena, b->host);
    if (timeout_us > rw_cluster_request_us(c))
        timeout_us = rw_cluster_request_us(c);
    int rc = rw_conn_open(c->env, c->dialer, host, (uint16_t)b->port, c->options.client_id,
                          timeout_us, &conn, NULL);
    if (rc == RW_OK)
        rc = rw_admin_ask_over(conn, question(x, RW_WITH_FAULTS), timeout_us, &response, NULL);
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
    *p = (struct rw_patient){.id = b->broker_id, .rack = b->rack};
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
    for (x->n_patients = 0; x->n_patients < list->n_brokers; x->n_patients++) {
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
    return p && rw_health_has_trouble(p->told, p->id, cause);
}

static void add_broker(struct rw_examination *x, struct rw_health_facts *f, int32_t id)
{
    const struct rw_patient *p = rw_exam_patient(x, id);
    const struct rw_node *node = rw_cluster_node(x->cluster, id);
    struct rw_health_broker *b = &f->brokers[f->n_brokers++];
    *b = (struct rw_health_broker){.id = id, .is_fenced = !node};
    if (p) {
        b->rack = p->rack;
        b->told = p->told;
        b->is_silent = p->is_silent;
        b->is_stranger = p->is_stranger;
    } else if (node) {
        b->rack = rw_str(rw_exam_text(x, "%s", node->rack));
    }
}

/* The metadata names only brokers that are alive; in an old cluster the others show as replicas. */
void rw_exam_brokers(struct rw_examination *x, struct rw_health_facts *f)
{
    const int room = x->n_patients + x->cluster->n_nodes + RW_HEALTH_FINDINGS_MAX;
    f->brokers = rw_exam_array(x, room, sizeof(*f->brokers));
    for (int i = 0; i < x->n_patients; i++)
        add_broker(x, f, x->patients[i].id);
    for (int i = 0; i < x->cluster->n_nodes; i++)
        if (!rw_health_broker(f, x->cluster->nodes[i].id))
            add_broker(x, f, x->cluster->nodes[i].id);
    for (int32_t i = 0; i < f->n_topics; i++)
        for (int32_t k = 0; k < f->topics[i].n_partitions; k++) {
            const struct rw_meta_partition *p = &f->topics[i].partitions[k];
            for (int32_t r = 0; r < p->n_replicas && f->n_brokers < room; r++)
                if (!rw_health_broker(f, p->replicas[r]))
                    add_broker(x, f, p->replicas[r]);
        }
}

void rw_exam_nodes(struct rw_examination *x, struct rw_health_facts *f)
{
    const answer *newest = NULL;
    bool tells_troubles = false;
    rw_exam_brokers(x, f);
    for (const struct rw_patient *p = x->patients; p && p < x->patients + x->n_patients; p++) {
        if (!p->has_answered || p->is_stranger)
            continue;
        tells_troubles |= p->told->troubles_error_code == RW_KERR_NONE;
        if (p->told->n_in_maintenance >= 0 &&
            (!newest || p->told->metadata_offset > newest->metadata_offset))
            newest = p->told;
    }
    for (int32_t i = 0; newest && i < f->n_brokers; i++)
        f->brokers[i].is_in_maintenance =
            rw_meta_has_id(newest->in_maintenance, newest->n_in_maintenance, f->brokers[i].id);
    if (tells_troubles)
        f->of_controllers =
            rw_exam_ask(x, x->witness, question(x, RW_WITH_FAULTS | RW_WITH_CONTROLLERS_FAULTS));
}
