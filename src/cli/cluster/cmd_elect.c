/* rollway cluster elect: gives partitions back to their first replicas, or a leader to those that
 * have none. */
#include "cli/commands.h"

#include "admin/reassignments.h"
#include "cli/admin/results.h"

/* Without topics it is about all partitions, and *ret_n is -1. */
static int name_partitions(struct rw_cli_client *c, struct rw_arena *arena,
                           struct rw_admin_partition **ret_list, int32_t *ret_n)
{
    const int n_topics = rw_cli_operand_count(c->cli);
    struct rw_topic *t;
    int32_t n = 0;
    for (int i = 0; i < n_topics; i++) {
        const int rc =
            rw_cluster_get_topic(c->cluster, rw_cli_operand(c->cli, i), false, &t, &c->err);
        if (rc)
            return rc;
    }
    for (int i = 0; i < c->cluster->n_topics; i++) /* it knows no others */
        n += c->cluster->topics[i]->n_partitions;
    struct rw_admin_partition *to = *ret_list = rw_admin_rows(arena, n, sizeof(*to));
    for (int i = 0; i < c->cluster->n_topics; i++)
        for (int32_t k = 0; k < c->cluster->topics[i]->n_partitions; k++)
            *to++ = (struct rw_admin_partition){rw_str(c->cluster->topics[i]->name), .index = k};
    *ret_n = n_topics ? n : -1;
    return RW_OK;
}

static int elect(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const bool is_unclean = rw_cli_has(cli, "unclean");
    struct rw_admin_partition *list = NULL;
    struct rw_outcomes all = {0};
    struct rw_results results;
    int32_t n = 0;
    int rc = name_partitions(client, arena, &list, &n);
    if (!rc)
        rc = rw_admin_ask_each(&client->admin, RW_CONTROLLER,
                               rw_build_elect(arena, list, n, is_unclean, RW_ADMIN_ANSWER_MS),
                               "the election", &all);
    if (rc)
        return rw_cli_client_fail(client, rc);
    rw_results_begin(&results, client, "partition");
    for (const struct rw_outcome *o = all.of; o < all.of + all.n; o++) {
        char name[300];
        snprintf(name, sizeof(name), "%.*s-%d", o->name.n, o->name.p, o->partition);
        if (o->error != RW_KERR_ELECTION_NOT_NEEDED)
            rw_results_add(&results, rw_str(name), is_unclean ? "elected" : "moved", o->error,
                           o->why);
    }
    if (results.n == 0)
        rw_cli_note(cli, is_unclean ? "every partition has a leader"
                                    : "every partition is led by its first replica");
    return rw_results_end(&results);
}

static int run_elect(struct rw_cli *cli)
{
    const int status =
        rw_cli_has(cli, "unclean")
            ? rw_cli_confirm(
                  cli, "accept the loss of records that exist only on replicas that are down?")
            : RW_EXIT_OK;
    return status ? status : rw_cli_with_client(cli, RW_CLI_TIMEOUT_MS, elect);
}

static const struct rw_option options[] = {
    {"unclean", 0, RW_OPT_FLAG, NULL,
     "elect the most complete running replica of each leaderless partition", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway cluster elect", "after a broker has come back and caught up"},
    {"rollway cluster elect --unclean orders", "when all eligible replicas are permanently lost"},
    {NULL, NULL}};

const struct rw_command rw_cmd_cluster_elect = {
    .name = "cluster elect",
    .operands = "TOPIC...",
    .operands_complete = "topic",
    .operands_max = -1,
    .summary = "let the preferred replicas lead again",
    .text = "Makes the preferred (first) replica of each partition its leader, if it is in sync. "
            "No records are lost. With auto.leader.rebalance.enable the controller does this "
            "periodically.\n\n"
            "With --unclean, each partition without a leader elects the running replica that has "
            "the most records. Records that this replica lacks are lost. If another replica "
            "returns with those records, it moves them to a *-stray directory.",
    .options = options,
    .examples = examples,
    .run = run_elect,
};
