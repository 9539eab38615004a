/* rollway cluster grow: gives what one node has stored the replicas of a cluster. */
#include "base/out_of_memory.h"
#include "cli/commands.h"

#include <string.h>
#include "cli/move/moves.h"
#include "client/admin/moves.h"
#include "client/admin/voters.h"
#include "client/admin/configure.h"

enum { REPLICAS = 3, VOTERS = 3, BROKERS_WITHIN_MS = 30000 };

#define FOUNDER_TEXT                                                                               \
    "node %d must not bootstrap a second cluster when it loses its disk: give it cluster.id=%s "   \
    "and "                                                                                         \
    "all voters in controller.quorum.bootstrap.servers, in place of controller.quorum.voters"

/* The new nodes may have been started a moment ago. */
static int await_brokers(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    const int64_t wanted = rw_cli_int(cli, "replicas", REPLICAS);
    int rc = rw_cluster_refresh(c->cluster, NULL, 0, false, &c->err);
    (void)arena;
    if (rc == RW_OK && c->cluster->n_nodes < wanted) {
        rc = rw_cli_has(cli, "dry") ? RW_E_TIMEOUT : rw_admin_await_brokers(&c->admin, wanted);
        if (rc == RW_E_TIMEOUT)
            return rw_cli_fail(cli, RW_EXIT_FAILED,
                               "start the new nodes first; their logs show why they do not join",
                               "%d replicas need as many brokers, and the cluster has %d",
                               (int)wanted, c->cluster->n_nodes);
    }
    return rc ? rw_cli_client_fail(c, rc) : RW_EXIT_OK;
}

static bool can_become_voter(const struct rw_survey *s, const struct rw_quorum_member *m)
{
    return !m->is_voter && !rw_uuid_is_zero(m->directory) && rw_survey_is_up(s, m->id);
}

static bool names_several(const struct rw_describe_configs_response_config *list)
{
    return list && list->value.n > 0 && memchr(list->value.p, ',', (size_t)list->value.n);
}

/* A voter whose settings name no others would found a second cluster if it lost its disk. */
static int check_no_founder(struct rw_survey *s, int32_t id)
{
    struct rw_cli *cli = s->client->cli;
    const struct rw_describe_configs_response_resource *settings = NULL;
    const int rc = rw_survey_is_up(s, id)
                       ? rw_admin_settings_of_broker(&s->client->admin, id, &s->scratch, &settings)
                       : RW_OK;
    if (rc || (settings &&
               (names_several(rw_settings_find(settings, "controller.quorum.voters")) ||
                names_several(rw_settings_find(settings, "controller.quorum.bootstrap.servers")))))
        return rc;
    if (settings && !rw_cli_has(cli, "dry"))
        return rw_client_fail(&s->client->err, RW_E_BROKER, FOUNDER_TEXT ", and restart it", id,
                              s->client->cluster->cluster_id);
    /* Only a running broker tells its settings. */
    rw_cli_note(cli, FOUNDER_TEXT "%s", id, s->client->cluster->cluster_id,
                settings ? ", and restart it" : ", unless it has them");
    return RW_OK;
}

/* Three, or it stays as it is: two voters stop when either does. */
static int add_voters(struct rw_survey *s)
{
    struct rw_cli *cli = s->client->cli;
    struct rw_described_quorum q;
    int32_t voters = 0, willing = 0;
    int rc = rw_admin_describe_quorum(&s->client->admin, &s->arena, &q);
    if (rc)
        return rc;
    for (int32_t i = 0; i < q.n; i++) {
        voters += q.members[i].is_voter;
        willing += can_become_voter(s, &q.members[i]);
    }
    if (voters + willing < VOTERS) {
        rw_cli_note(cli, "the metadata will not survive the loss of a node: that needs three nodes "
                         "with controller in their process.roles");
        return RW_OK;
    }
    for (int32_t i = 0; i < q.n && q.members[i].is_voter && rc == RW_OK; i++)
        if (voters < VOTERS || rw_survey_is_up(s, q.members[i].id))
            rc = check_no_founder(s, q.members[i].id);
    for (int32_t i = 0; i < q.n && voters < VOTERS && rc == RW_OK; i++) {
        if (!can_become_voter(s, &q.members[i]))
            continue;
        rw_cli_note(cli, "node %d %s a voter", q.members[i].id,
                    rw_cli_has(cli, "dry") ? "would become" : "becomes");
        rc = rw_cli_has(cli, "dry")
                 ? RW_OK
                 : rw_admin_set_voter(&s->client->admin, &s->arena, q.members[i].id, true);
        voters++;
    }
    return rc;
}

/* With min.insync.replicas at 1, a leader that is alone acknowledges what only it has. */
static int raise_defaults(struct rw_survey *s, int32_t replicas)
{
    const struct rw_cluster *c = s->client->cluster;
    const struct rw_setting_change two =
        rw_setting_becomes(RW_OF_ALL_BROKERS, RW_STR_LIT("min.insync.replicas"), RW_STR_LIT("2"));
    bool is_unset = replicas >= 3;
    for (int i = 0; i < c->n_nodes; i++) {
        const struct rw_describe_configs_response_resource *settings;
        const int rc =
            rw_admin_settings_of_broker(&s->client->admin, c->nodes[i].id, &s->scratch, &settings);
        if (rc)
            return rc;
        const struct rw_describe_configs_response_config *least =
            rw_settings_find(settings, two.key.p);
        is_unset &= least && least->config_source == RW_SOURCE_DEFAULT;
        if (rw_settings_number(settings, "default.replication.factor", replicas) < replicas)
            rw_cli_note(s->client->cli,
                        "new topics may get fewer replicas: node %d needs "
                        "default.replication.factor=%d in its file",
                        c->nodes[i].id, replicas);
    }
    if (!is_unset)
        return RW_OK;
    rw_cli_note(s->client->cli, "min.insync.replicas is 2 from now on");
    return rw_admin_apply_changes(&s->client->admin, &two, 1, &s->scratch);
}

static int grow(struct rw_survey *s)
{
    struct rw_cli *cli = s->client->cli;
    const int32_t replicas = (int32_t)rw_cli_int(cli, "replicas", REPLICAS);
    RW_SURVEY_EACH (p, s) {
        p->plan->wanted = p->plan->n > replicas ? p->plan->n : replicas;
        p->is_awaited = true;
    }
    int exit_code = rw_moves_plan_all(s);
    if (exit_code == RW_EXIT_OK)
        rw_assert_allocated(rw_layout_even(&s->layout, s->topics, s->n_topics, &s->arena));
    exit_code = exit_code ? exit_code : rw_moves_check(s);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    int rc = add_voters(s);
    exit_code = rc ? rw_cli_client_fail(s->client, rc) : rw_moves_carry_out(s);
    if (exit_code != RW_EXIT_OK || rw_cli_has(cli, "dry"))
        return exit_code;
    rc = raise_defaults(s, replicas);
    return rc ? rw_cli_client_fail(s->client, rc) : RW_EXIT_OK;
}

static int run_grow(struct rw_cli *cli)
{
    const int64_t replicas = rw_cli_int(cli, "replicas", REPLICAS);
    if (replicas < 1 || replicas > RW_REPLICAS_MAX)
        return rw_cli_usage(cli, "--replicas must be from 1 to %d", RW_REPLICAS_MAX);
    const int exit_code = rw_cli_with_client(cli, BROKERS_WITHIN_MS, await_brokers);
    return exit_code ? exit_code : rw_with_survey(cli, grow);
}

static const struct rw_option options[] = {
    {"replicas", 'r', RW_OPT_INT, "N", "minimum replicas of every partition (default 3)", NULL},
    RW_OPTION_DRY_MOVES,
    RW_OPTION_LIMIT,
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway cluster grow --limit 50MiB", "after two empty nodes have joined a single one"},
    {NULL, NULL}};

const struct rw_command rw_cmd_cluster_grow = {
    .name = "cluster grow",
    .summary = "expand a single node into a replicated cluster",
    .text =
        "Makes the newly joined nodes voters of the metadata quorum, gives every partition three "
        "replicas, and balances the leaders. This includes the internal topics of groups, "
        "transactions and queues. Finally it sets min.insync.replicas to 2, unless that is already "
        "set. The command fails if a voter's settings list no other voter.\n\n" RW_MOVES_TEXT,
    .options = options,
    .examples = examples,
    .run = run_grow,
};
