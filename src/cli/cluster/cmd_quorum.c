/* rollway cluster quorum: show, add, remove. */
#include "cli/commands.h"

#include "base/human.h"
#include "base/json.h"
#include "base/units.h"
#include "cli/cluster/views.h"
#include "cli/cluster/voters.h"
#include "cli/table.h"

enum { TIMEOUT_MS = 60000, LEADER_WITHIN_US = 3000000 };

static const char *role_of(const struct rw_described_quorum *q, const struct rw_quorum_member *m)
{
    return !m->is_voter ? "observer" : m->id == q->leader ? "leader" : "voter";
}

void rw_cli_quorum_print_json(struct rw_cli *cli, const struct rw_described_quorum *q)
{
    char directory[RW_UUID_TEXT_SIZE];
    struct rw_json j = rw_json_begin_object(rw_cli_out(cli), 2);
    rw_json_int(&j, "leader", q->leader);
    rw_json_int(&j, "epoch", q->epoch);
    rw_json_int(&j, "high_watermark", q->committed);
    rw_json_array(&j, "members");
    for (const struct rw_quorum_member *m = q->members; m < q->members + q->n; m++) {
        rw_uuid_format(m->directory, directory);
        rw_json_object(&j, NULL);
        rw_json_int(&j, "node", m->id);
        rw_json_cstr(&j, "role", role_of(q, m));
        rw_json_int(&j, "lag", m->lag);
        rw_json_int(&j, "silent_ms", m->silent_ms);
        rw_json_cstr(&j, "directory_id", directory);
        rw_json_str(&j, "host", m->host);
        rw_json_int(&j, "port", m->port);
        rw_json_end(&j);
    }
    rw_json_end(&j);
    rw_json_finish(&j);
}

static void print_quorum_table(struct rw_cli *cli, const struct rw_described_quorum *q)
{
    static const char *const columns[] = {">NODE",   "ROLE",      ">LAG", ">SILENT-FOR",
                                          "ADDRESS", "DIRECTORY", NULL};
    struct rw_table table;
    char text[RW_HUMAN_SIZE], directory[RW_UUID_TEXT_SIZE];
    rw_table_init(&table, columns);
    for (const struct rw_quorum_member *m = q->members; m < q->members + q->n; m++) {
        rw_uuid_format(m->directory, directory);
        rw_table_cell(&table, "%d", m->id);
        rw_table_cell(&table, "%s", role_of(q, m));
        rw_table_cell_known(&table, m->lag);
        rw_table_cell(&table, "%s", m->silent_ms < 0 ? "-" : rw_human_ms(text, m->silent_ms));
        if (m->host.n < 0)
            rw_table_cell(&table, "-");
        else
            rw_table_cell(&table, "%.*s:%d", m->host.n, m->host.p, m->port);
        rw_table_cell(&table, "%s", rw_uuid_is_zero(m->directory) ? "-" : directory);
    }
    rw_cli_print_table(cli, &table);
    rw_table_deinit(&table);
}

static int show_views(struct rw_cli *cli, const struct rw_cli_views *views)
{
    rw_cli_views_print(cli, views);
    if (views->has_leader)
        return RW_EXIT_OK;
    return rw_cli_fail(cli, RW_EXIT_UNHEALTHY,
                       "start the other voters, and check that they reach each other; if a "
                       "majority have lost their data, see 'rollway cluster quorum recover'",
                       "no reachable voter leads the quorum");
}

static int show_quorum(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    struct rw_described_quorum q;
    struct rw_cli_views views = {0};
    int rc = rw_admin_describe_quorum_within(&c->admin, LEADER_WITHIN_US, arena, &q);
    if (rc && rc != RW_E_CANCELED)
        rw_cli_views_gather(c, arena, &views);
    if (rc == RW_E_TIMEOUT && (views.n == 0 || views.has_leader))
        rc = rw_admin_describe_quorum(&c->admin, arena, &q);
    if (rc && views.n > 0)
        return show_views(cli, &views);
    if (rc)
        return rw_cli_client_fail(c, rc);
    if (rw_cli_json(cli))
        rw_cli_quorum_print_json(cli, &q);
    else
        print_quorum_table(cli, &q);
    return RW_EXIT_OK;
}

/* -1: the operand is no node id. */
static int32_t node_named(const struct rw_cli *cli, int i)
{
    int64_t id;
    return rw_units_parse_int(rw_str(rw_cli_operand(cli, i)), &id) && id >= 0 && id <= INT32_MAX
               ? (int32_t)id
               : -1;
}

static int change_each(struct rw_cli_client *c, struct rw_arena *arena, bool is_voter)
{
    const int n = rw_cli_operand_count(c->cli);
    for (int i = 0; i < n; i++)
        if (node_named(c->cli, i) < 0)
            return rw_cli_usage(c->cli, "'%s' is not a node id", rw_cli_operand(c->cli, i));
    struct rw_json j;
    int rc = RW_OK;
    if (rw_cli_json(c->cli))
        j = rw_json_begin_array(rw_cli_out(c->cli), 2);
    for (int i = 0; i < n; i++) {
        if ((rc = rw_admin_set_voter(&c->admin, arena, node_named(c->cli, i), is_voter)))
            break;
        if (!rw_cli_json(c->cli)) {
            rw_cli_note(c->cli, "node %d is %s", node_named(c->cli, i),
                        is_voter ? "a voter" : "no voter");
            continue;
        }
        rw_json_object(&j, NULL);
        rw_json_int(&j, "node", node_named(c->cli, i));
        rw_json_bool(&j, "voter", is_voter);
        rw_json_end(&j);
    }
    if (rw_cli_json(c->cli))
        rw_json_finish(&j);
    return rc ? rw_cli_client_fail(c, rc) : RW_EXIT_OK;
}

static int add_voters(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    (void)cli;
    return change_each(c, arena, true);
}

static int remove_voters(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    (void)cli;
    return change_each(c, arena, false);
}

const struct rw_command rw_cmd_cluster_quorum_show = {
    .name = "cluster quorum show",
    .summary = "show the metadata quorum's voters and leader",
    .text = "Lists the voters of the metadata quorum, and the observers that only follow its log. "
            "LAG counts the committed records that a node lacks.\n\n"
            "Without a leader it shows each voter's local state, and exits with code 8. A node "
            "that was started while there is no leader serves no clients: give the address of its "
            "controller listener.",
    .examples = (const struct rw_example[]){{"rollway cluster quorum show", "before a restart"},
                                            {NULL, NULL}},
    .run_with_client = show_quorum,
    .timeout_ms = TIMEOUT_MS,
};

const struct rw_command rw_cmd_cluster_quorum_add = {
    .name = "cluster quorum add",
    .operands = "NODE...",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "make nodes voters of the metadata quorum",
    .text = "Each node must be running with controller in its process.roles, and list the voters "
            "in controller.quorum.bootstrap.servers. It becomes a voter when it has caught up. "
            "Three voters tolerate one failure, and five tolerate two. Two voters tolerate none.",
    .examples =
        (const struct rw_example[]){{"rollway cluster quorum add 2 3", "from one voter to three"},
                                    {NULL, NULL}},
    .run_with_client = add_voters,
    .timeout_ms = TIMEOUT_MS,
};

const struct rw_command rw_cmd_cluster_quorum_remove = {
    .name = "cluster quorum remove",
    .operands = "NODE...",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "remove voters from the metadata quorum",
    .text = "The node may be running or stopped, and may be the leader. A running node continues "
            "as an observer, and its broker role is not affected.",
    .examples =
        (const struct rw_example[]){
            {"rollway cluster quorum remove 3", "before decommissioning node 3"}, {NULL, NULL}},
    .run_with_client = remove_voters,
    .timeout_ms = TIMEOUT_MS,
};
