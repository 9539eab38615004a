/* rollway cluster maintenance: on, off, status. */
#include "cli/commands.h"

#include "admin/nodes.h"
#include "base/json.h"
#include "base/units.h"
#include "cli/cluster/examination.h"
#include "cli/move/maintenance.h"
#include "cli/omission.h"
#include "cli/table.h"
#include "client/admin/one_topic.h"

enum { TIMEOUT_MS = 60000, PAUSE_US = 100000, ANSWER_US = 5000000 };

typedef struct rw_describe_cluster_response answer;

/* What a broker leads. */
struct duties {
    int32_t leads;
    int32_t kept; /* of those: no other replica can */
    const char *kept_topic;
    int32_t kept_index;
};

static bool has_heir(struct rw_cluster *c, const answer *told, const struct rw_topic_partition *p)
{
    for (int32_t i = 0; i < p->n_isr; i++)
        if (p->isr[i] != p->leader && rw_cluster_node(c, p->isr[i]) &&
            !rw_cli_in_maintenance(told, p->isr[i]))
            return true;
    return false;
}

static struct duties duties_of(struct rw_cluster *c, const answer *told, int32_t broker)
{
    struct duties d = {0};
    for (int t = 0; t < c->n_topics; t++)
        for (int32_t i = 0; i < c->topics[t]->n_partitions; i++) {
            const struct rw_topic_partition *p = &c->topics[t]->partitions[i];
            d.leads += p->leader == broker;
            if (p->leader == broker && !has_heir(c, told, p) && d.kept++ == 0) {
                d.kept_topic = c->topics[t]->name;
                d.kept_index = i;
            }
        }
    return d;
}

static int look_at_cluster(struct rw_cli_client *c, struct rw_arena *arena, const answer **ret_told)
{
    for (int i = 0; i < c->cluster->n_topics; i++)
        c->cluster->topics[i]->n_partitions = 0; /* it may have been deleted since the last look */
    const int rc = rw_cluster_refresh(c->cluster, NULL, -1, false, &c->err);
    if (rc || (*ret_told = rw_cli_ask_maintenance(c, true, arena)))
        return rc;
    return rw_client_fail(&c->err, RW_E_UNSUPPORTED,
                          "no reachable broker supports maintenance mode: they run Apache Kafka, "
                          "or an older Rollway");
}

#define HIDDEN_TOPICS "topics that this user may not describe are not counted"
#define HIDDEN_HINT   "it needs the Describe permission on all topics"

/* The metadata leaves such topics out in silence. Also true if the user may not find that out. */
static bool has_hidden_topic(struct rw_cli_client *c, int32_t broker, struct rw_arena *arena)
{
    void *response = NULL;
    c->cluster->options.request_timeout_us = ANSWER_US;
    if (!rw_cluster_node(c->cluster, broker) ||
        rw_admin_ask(&c->admin, broker, rw_build_describe_disks(arena, false), &response))
        return false;
    const struct rw_describe_log_dirs_response *m = response;
    for (int32_t d = 0; d < m->n_results; d++)
        for (int32_t i = 0; i < m->results[d].n_topics; i++) {
            const struct rw_str name = m->results[d].topics[i].name;
            if (!rw_cluster_topic(c->cluster, rw_arena_cstr(arena, name)) &&
                rw_admin_topic_is_hidden(&c->admin, name, arena))
                return true;
        }
    return m->error_code == RW_KERR_CLUSTER_AUTHORIZATION_FAILED;
}

/* ---- on and off ---- */

/* An exit code. */
static int change_mode(struct rw_cli_client *c, struct rw_arena *arena, bool is_on,
                       int32_t *ret_broker)
{
    const answer *told = NULL;
    int64_t id;
    if (!rw_units_parse_int(rw_str(rw_cli_operand(c->cli, 0)), &id) || id < 0 || id > INT32_MAX)
        return rw_cli_usage(c->cli, "'%s' is not a node id", rw_cli_operand(c->cli, 0));
    int rc = look_at_cluster(c, arena, &told);
    bool is_known = false;
    for (int32_t i = 0; told && i < told->n_brokers; i++)
        is_known |= told->brokers[i].broker_id == id;
    if (rc == RW_OK && !is_known)
        return rw_cli_fail(c->cli, RW_EXIT_NOT_FOUND,
                           "`rollway cluster maintenance status` lists the brokers",
                           "the cluster has no broker %d", (int32_t)id);
    rc = rc ? rc : rw_cli_set_maintenance(c, told, (int32_t)id, is_on, arena);
    *ret_broker = (int32_t)id;
    return rc ? rw_cli_client_fail(c, rc) : RW_EXIT_OK;
}

static void print_duties(struct rw_cli *cli, int32_t broker, struct duties d)
{
    struct rw_buf *out = rw_cli_out(cli);
    if (rw_cli_json(cli))
        rw_buf_printf(out, "{\"node\":%d,\"maintenance\":true,\"leads\":%d}\n", broker, d.leads);
    else if (d.leads == 0)
        rw_buf_printf(out, "broker %d is in maintenance, and leads no partition\n", broker);
    else
        rw_buf_printf(out,
                      "broker %d is in maintenance; partitions that no other replica in sync can "
                      "lead: %d, such as %s-%d\n",
                      broker, d.kept, d.kept_topic, d.kept_index);
}

static int begin_maintenance(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    int32_t broker = -1;
    const int exit_code = change_mode(c, arena, true, &broker);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    for (;; rw_arena_reset(arena)) {
        const answer *told = NULL;
        size_t none;
        const int rc = look_at_cluster(c, arena, &told);
        if (rc)
            return rw_cli_client_fail(c, rc);
        const struct duties d = duties_of(c->cluster, told, broker);
        if (d.leads == d.kept) {
            print_duties(cli, broker, d);
            if (has_hidden_topic(c, broker, arena))
                rw_cli_omit(cli, HIDDEN_HINT, HIDDEN_TOPICS ", and were not waited for");
            return RW_EXIT_OK;
        }
        if (c->cluster->deadline_us - INT64_C(5) * PAUSE_US <= rw_cluster_now(c->cluster))
            return rw_cli_fail(cli, RW_EXIT_PARTLY,
                               "the mode stays on; see `rollway cluster health` and `rollway "
                               "cluster moves`, and run this again to wait",
                               "broker %d has yet to hand over %d of its leaders", broker,
                               d.leads - d.kept);
        if (rw_dial_wait(&c->dialer, NULL, 0, PAUSE_US, &none) == RW_E_CANCELED)
            return RW_EXIT_INTERRUPTED;
    }
}

static int end_maintenance(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    int32_t broker = -1;
    const int exit_code = change_mode(c, arena, false, &broker);
    if (exit_code == RW_EXIT_OK && rw_cli_json(cli))
        rw_buf_printf(rw_cli_out(cli), "{\"node\":%d,\"maintenance\":false}\n", broker);
    else if (exit_code == RW_EXIT_OK)
        rw_buf_printf(rw_cli_out(cli), "broker %d may lead again\n", broker);
    return exit_code;
}

/* ---- status ---- */

/* Without a controller, a broker that has died is not fenced. */
static bool is_running(const struct rw_examination *x,
                       const struct rw_describe_cluster_response_broker *b)
{
    const struct rw_patient *p = rw_exam_patient(x, b->broker_id);
    return !b->is_fenced && (!p || (p->has_answered && !p->is_stranger));
}

static void print_status_json(const struct rw_examination *x, const answer *told)
{
    struct rw_cli_client *c = x->client;
    struct rw_json j = rw_json_begin_object(rw_cli_out(c->cli), 2);
    rw_json_array(&j, "brokers");
    for (int32_t i = 0; i < told->n_brokers; i++) {
        const int32_t id = told->brokers[i].broker_id;
        rw_json_object(&j, NULL);
        rw_json_int(&j, "node", id);
        rw_json_bool(&j, "maintenance", rw_cli_in_maintenance(told, id));
        rw_json_bool(&j, "running", is_running(x, &told->brokers[i]));
        rw_json_int(&j, "leads", duties_of(c->cluster, told, id).leads);
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

static void print_status_table(const struct rw_examination *x, const answer *told)
{
    struct rw_cli_client *c = x->client;
    static const char *const columns[] = {">NODE", "MAINTENANCE", "RUNNING", ">LEADS", NULL};
    struct rw_table t;
    rw_table_init(&t, columns);
    for (int32_t i = 0; i < told->n_brokers; i++) {
        const int32_t id = told->brokers[i].broker_id;
        rw_table_cell(&t, "%d", id);
        rw_table_cell(&t, "%s", rw_cli_in_maintenance(told, id) ? "yes" : "-");
        rw_table_cell(&t, "%s", is_running(x, &told->brokers[i]) ? "yes" : "-");
        rw_table_cell(&t, "%d", duties_of(c->cluster, told, id).leads);
    }
    rw_cli_print_table(c->cli, &t);
    rw_table_deinit(&t);
}

static int show_status(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    const answer *told = NULL;
    struct rw_examination x = {c, c->cluster, arena, .fatal = RW_OK};
    int rc = rw_exam_call_roll(&x);
    if (x.fatal)
        rc = rw_client_fail(&c->err, x.fatal, "%s", rw_code_text(x.fatal));
    rc = rc ? rc : look_at_cluster(c, arena, &told);
    if (rc)
        return rw_cli_client_fail(c, rc);
    (rw_cli_json(cli) ? print_status_json : print_status_table)(&x, told);
    bool lacks_topics = false;
    for (int32_t i = 0; i < told->n_brokers && !lacks_topics; i++)
        lacks_topics = is_running(&x, &told->brokers[i]) &&
                       has_hidden_topic(c, told->brokers[i].broker_id, arena);
    if (lacks_topics)
        rw_cli_omit(cli, HIDDEN_HINT, HIDDEN_TOPICS);
    return RW_EXIT_OK;
}

/* ---- the commands ---- */

static const struct rw_example examples[] = {
    {"rollway cluster maintenance on 2 && rollway cluster may-stop 2 --wait",
     "before work on the machine of broker 2"},
    {NULL, NULL}};

const struct rw_command rw_cmd_cluster_maintenance_on = {
    .name = "cluster maintenance on",
    .aliases = "cluster maintenance enable",
    .operands = "NODE",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "move leadership off a broker, and keep its replicas",
    .text = "The broker continues to replicate, and leads only partitions that no other in-sync "
            "replica can lead. The mode persists across restarts, until `rollway cluster "
            "maintenance off`. The command waits for leadership to move, and exits with code 7 on "
            "a timeout. Use `rollway cluster may-stop` to check whether the broker can be stopped.",
    .examples = examples,
    .run_with_client = begin_maintenance,
    .timeout_ms = TIMEOUT_MS,
};

const struct rw_command rw_cmd_cluster_maintenance_off = {
    .name = "cluster maintenance off",
    .aliases = "cluster maintenance disable",
    .operands = "NODE",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "let a broker lead again",
    .text = "The broker becomes the leader of each partition for which it is the preferred replica "
            "and is in sync.",
    .run_with_client = end_maintenance,
    .timeout_ms = TIMEOUT_MS,
};

const struct rw_command rw_cmd_cluster_maintenance_status = {
    .name = "cluster maintenance status",
    .summary = "show which brokers are in maintenance, and what they lead",
    .run_with_client = show_status,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
