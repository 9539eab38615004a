/* rollway cluster may-stop: yes or no, and what would stop with the node. */
#include "cli/commands.h"

#include "base/json.h"
#include "base/units.h"
#include "cli/cluster/may_stop.h"

enum { TIMEOUT_MS = 30000, WAIT_MS = 600000, PAUSE_US = 500000, LINES_MAX = 50 };

static const char *remark_on(bool is_unavoidable)
{
    return is_unavoidable ? "; there are no more, so waiting does not help" : "";
}

static void print_text(struct rw_buf *out, int32_t node, bool yes, const struct rw_stop_verdict *v)
{
    rw_buf_printf(out, "%s: node %d %s stop\n", yes ? "yes" : "no", node, yes ? "may" : "may not");
    if (v->doubt)
        rw_buf_printf(out, "  %s\n", v->doubt);
    if (v->voters_left < v->voters_needed)
        rw_buf_printf(out, "  the quorum would stop: voters left %d, needed %d%s\n", v->voters_left,
                      v->voters_needed, remark_on(v->is_quorum_unavoidable));
    for (int32_t i = 0; i < v->n_partitions && i < LINES_MAX; i++) {
        const struct rw_stopped_partition *p = &v->partitions[i];
        rw_buf_printf(out, "  %s-%d would take no writes: replicas left %d, needed %d%s\n",
                      p->topic, p->index, p->left, p->needed, remark_on(p->is_unavoidable));
    }
    if (v->n_partitions > LINES_MAX)
        rw_buf_printf(out, "  and %d more partitions, which --json lists\n",
                      v->n_partitions - LINES_MAX);
    if (!yes && rw_stop_has_unavoidable(v))
        rw_buf_add_str(out, "  where waiting does not help, add replicas or voters, or accept the "
                            "outage with --accept-unavoidable\n");
}

static void print_json(struct rw_buf *out, int32_t node, bool yes, const struct rw_stop_verdict *v)
{
    struct rw_json j;
    rw_json_init(&j, out, 0);
    rw_json_object(&j, NULL);
    rw_json_int(&j, "node", node);
    rw_json_bool(&j, "may_stop", yes);
    rw_json_str(&j, "unknown", v->doubt ? rw_str(v->doubt) : RW_STR_NULL);
    rw_json_object(&j, "quorum");
    rw_json_int(&j, "voters", v->voters);
    rw_json_int(&j, "left", v->voters_left);
    rw_json_int(&j, "needed", v->voters_needed);
    rw_json_bool(&j, "unavoidable", v->is_quorum_unavoidable);
    rw_json_end(&j);
    rw_json_array(&j, "partitions");
    for (int32_t i = 0; i < v->n_partitions; i++) {
        const struct rw_stopped_partition *p = &v->partitions[i];
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "topic", p->topic);
        rw_json_int(&j, "partition", p->index);
        rw_json_int(&j, "left", p->left);
        rw_json_int(&j, "needed", p->needed);
        rw_json_bool(&j, "unavoidable", p->is_unavoidable);
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_end(&j);
    rw_buf_add_u8(out, '\n');
}

/* The answer of the last look that ended in time stays in `answer`. */
static int look_until_yes(struct rw_cli_client *c, struct rw_arena *arena, int32_t node,
                          struct rw_buf *answer)
{
    for (;; rw_arena_reset(arena)) {
        struct rw_stop_verdict v = {0};
        size_t none;
        const int rc = rw_stop_examine(c, arena, node, &v);
        const bool is_late = c->cluster->deadline_us - PAUSE_US <= rw_cluster_now(c->cluster);
        const bool is_last = is_late || !rw_cli_has(c->cli, "wait");
        if (is_late && answer->n > 0 && (rc || v.doubt))
            return RW_EXIT_UNHEALTHY;
        if (rc && (is_last || !rw_code_is_connection(rc)))
            return rw_cli_client_fail(c, rc);
        if (rc == RW_OK && !v.doubt && !v.is_member)
            return rw_cli_fail(c->cli, RW_EXIT_NOT_FOUND,
                               "`rollway cluster info` lists the brokers",
                               "the cluster has no node %d", node);
        if (rc == RW_OK) {
            const bool accepts = rw_cli_has(c->cli, "accept-unavoidable");
            const bool yes = rw_stop_is_allowed(&v, accepts);
            answer->n = 0;
            (rw_cli_json(c->cli) ? print_json : print_text)(answer, node, yes, &v);
            if (yes || is_last || (!accepts && rw_stop_has_unavoidable(&v)))
                return yes ? RW_EXIT_OK : RW_EXIT_UNHEALTHY;
        }
        if (rw_dial_wait(&c->dialer, NULL, 0, PAUSE_US, &none) == RW_E_CANCELED)
            return RW_EXIT_INTERRUPTED;
    }
}

static int answer_may_stop(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    int64_t node;
    if (!rw_units_parse_int(rw_str(rw_cli_operand(cli, 0)), &node) || node < 0 || node > INT32_MAX)
        return rw_cli_usage(cli, "'%s' is not a node id", rw_cli_operand(cli, 0));
    return look_until_yes(c, arena, (int32_t)node, rw_cli_out(cli));
}

static int run_may_stop(struct rw_cli *cli)
{
    return rw_cli_with_client(cli, rw_cli_has(cli, "wait") ? WAIT_MS : TIMEOUT_MS, answer_may_stop);
}

static const struct rw_option options[] = {
    {"wait", 'w', RW_OPT_FLAG, NULL,
     "wait until the node may stop (at most --timeout, or ten minutes)", NULL},
    {"accept-unavoidable", 0, RW_OPT_FLAG, NULL,
     "accept an outage of partitions or a quorum that have too few replicas or voters to avoid one",
     NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway cluster may-stop 2 --wait && systemctl restart rollway",
     "one step of a rolling restart"},
    {NULL, NULL}};

const struct rw_command rw_cmd_cluster_may_stop = {
    .name = "cluster may-stop",
    .operands = "NODE",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "check whether a node can stop without an outage",
    .text = "Exit code 0: yes, 8: no, 5: there is no such node, 3: no broker can be reached. The "
            "answer is yes if each partition of the node keeps min.insync.replicas replicas in "
            "sync, and the quorum keeps a majority of its voters. Only nodes that respond while "
            "the command runs are counted. If something cannot be determined, the answer is no. A "
            "yes reserves nothing, so ask about one node at a time. --wait ends at once if a "
            "partition or the quorum has too few members to do without the node.",
    .options = options,
    .examples = examples,
    .run = run_may_stop,
};
