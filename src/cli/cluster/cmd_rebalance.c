/* rollway cluster rebalance, drain and remove. */
#include "cli/commands.h"

#include "admin/nodes.h"
#include "base/out_of_memory.h"
#include "cli/move/maintenance.h"
#include "cli/move/moves.h"
#include "cli/omission.h"
#include "client/admin/voters.h"
#include "client/admin/configure.h"
#include "meta/drained.h"

static int fail_with(const struct rw_survey *s, int rc)
{
    return rc ? rw_cli_client_fail(s->client, rc) : RW_EXIT_OK;
}

/* ---- rebalance ---- */

static int rebalance(struct rw_survey *s)
{
    struct rw_cli *cli = s->client->cli;
    if (rw_cli_has(cli, "cancel"))
        return rw_moves_cancel(s);
    if (s->drained.n < 0)
        rw_cli_note(cli, "brokers were drained, but no Rollway broker is running to list them");
    for (struct rw_host *h = s->layout.hosts; h < s->layout.hosts + s->layout.n_hosts; h++)
        if (rw_drained_has(s->drained, h->id))
            h->state = RW_HOST_LEAVES;
        else if (rw_cli_in_maintenance(s->registered, h->id))
            rw_cli_note(cli, "broker %d is in maintenance, and is left as it is", h->id);
        else if (h->state == RW_HOST_AWAY)
            return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, "start it, or `rollway cluster remove` it",
                               "broker %d is down", h->id);
    RW_SURVEY_EACH (p, s)
        p->is_awaited = true;
    int exit_code = rw_moves_plan(s, s->topics, s->n_topics);
    if (s->lacks_topics)
        rw_cli_omit(cli, "it needs the Describe permission on all topics",
                    "topics that this user may not describe are left as they are");
    if (exit_code == RW_EXIT_OK)
        rw_assert_allocated(rw_layout_even(&s->layout, s->topics, s->n_topics, &s->arena));
    exit_code = exit_code ? exit_code : rw_moves_check(s);
    return exit_code ? exit_code : rw_moves_carry_out(s);
}

/* ---- drain ---- */

static int read_brokers(struct rw_cli *cli, struct rw_ids *ret_ids)
{
    for (ret_ids->n = 0; ret_ids->n < rw_cli_operand_count(cli); ret_ids->n++) {
        const char *text = rw_cli_operand(cli, ret_ids->n);
        int64_t id;
        if (!rw_units_parse_int(rw_str(text), &id) || id < 0 || id > INT32_MAX)
            return rw_cli_usage(cli, "a broker is identified by its node.id, not \"%s\"", text);
        ret_ids->id[ret_ids->n] = (int32_t)id;
    }
    return RW_EXIT_OK;
}

/* Stores the list of drained brokers with these, or without them. */
static int mark_drained(struct rw_survey *s, const struct rw_ids *brokers, bool are_drained)
{
    const struct rw_str old = s->drained;
    struct rw_buf list;
    int64_t id;
    if (rw_cli_has(s->client->cli, "dry"))
        return RW_OK;
    rw_buf_init(&list);
    for (int32_t at = 0; rw_drained_next(old, &at, &id);)
        if (!rw_ids_have(brokers, (int32_t)id))
            rw_buf_printf(&list, ",%d", (int32_t)id);
    for (int32_t i = 0; are_drained && i < brokers->n; i++)
        rw_buf_printf(&list, ",%d", brokers->id[i]);
    const char *text = list.n ? rw_arena_printf(&s->arena, "%s", rw_buf_cstr(&list) + 1) : "";
    rw_buf_deinit(&list);
    s->drained = rw_str(text);
    const struct rw_setting_change change = rw_setting_becomes(
        RW_OF_ALL_BROKERS, RW_STR_LIT(RW_DRAINED_KEY), rw_str(*text ? text : NULL));
    return rw_str_eq(old, s->drained)
               ? RW_OK
               : rw_admin_apply_changes(&s->client->admin, &change, 1, &s->scratch);
}

static int empty_brokers(struct rw_survey *s, const struct rw_ids *brokers)
{
    struct rw_ids known = {0};
    for (struct rw_host *h = s->layout.hosts; h < s->layout.hosts + s->layout.n_hosts; h++)
        if (rw_ids_have(brokers, h->id)) {
            h->state = RW_HOST_LEAVES;
            known.id[known.n++] = h->id;
        }
    if (rw_layout_staying(&s->layout) == 0)
        return rw_cli_fail(s->client->cli, RW_EXIT_FAILED, "start another one first",
                           "no broker would be left");
    RW_SURVEY_EACH (p, s)
        for (int32_t i = 0; i < known.n; i++)
            p->is_awaited |= rw_ids_have(&p->holders, known.id[i]);
    int exit_code = rw_moves_plan_all(s);
    exit_code = exit_code ? exit_code : rw_moves_check(s);
    if (exit_code == RW_EXIT_OK && known.n > 0)
        exit_code = fail_with(s, mark_drained(s, &known, true));
    return exit_code ? exit_code : rw_moves_carry_out(s);
}

static int undo_drain(struct rw_survey *s, const struct rw_ids *brokers)
{
    struct rw_buf *out = rw_cli_out(s->client->cli);
    const int rc = mark_drained(s, brokers, false);
    if (rc || !rw_cli_json(s->client->cli))
        return fail_with(s, rc);
    rw_buf_add_str(out, "{\"undrained\":[");
    for (int32_t i = 0; i < brokers->n; i++)
        rw_buf_printf(out, "%s%d", i ? "," : "", brokers->id[i]);
    rw_buf_add_str(out, "]}\n");
    return RW_EXIT_OK;
}

static int drain(struct rw_survey *s)
{
    struct rw_cli *cli = s->client->cli;
    struct rw_ids brokers;
    const int exit_code = read_brokers(cli, &brokers);
    if (exit_code != RW_EXIT_OK)
        return exit_code;
    if (rw_cli_has(cli, "undo"))
        return undo_drain(s, &brokers);
    for (int32_t i = 0; i < brokers.n; i++)
        if (!rw_layout_host(&s->layout, brokers.id[i]))
            return rw_cli_fail(cli, RW_EXIT_NOT_FOUND, "`rollway cluster info` lists the brokers",
                               "broker %d does not run and has no replicas", brokers.id[i]);
    return empty_brokers(s, &brokers);
}

/* ---- remove ---- */

static int unregister(struct rw_survey *s, int32_t broker)
{
    void *response;
    const int rc = rw_admin_ask(&s->client->admin, RW_CONTROLLER,
                                rw_build_unregister(&s->scratch, broker), &response);
    if (rc)
        return rc;
    const struct rw_unregister_broker_response *m = response;
    const bool was_known = rw_layout_host(&s->layout, broker) || rw_drained_has(s->drained, broker);
    if (m->error_code == RW_KERR_BROKER_ID_NOT_REGISTERED && !was_known)
        return rw_client_fail(&s->client->err, RW_E_NOT_FOUND, "there is no broker %d", broker);
    if (m->error_code && m->error_code != RW_KERR_BROKER_ID_NOT_REGISTERED)
        return rw_client_fail_kafka(&s->client->err, m->error_code, m->error_message.p,
                                    m->error_message.n, "remove the broker");
    rw_cli_note(s->client->cli, "broker %d is removed; its directory may be deleted", broker);
    return RW_OK;
}

/* A voter that is gone for good only makes the majority harder to reach. */
static int take_vote(struct rw_survey *s, int32_t broker)
{
    struct rw_described_quorum q;
    int32_t voters = 0;
    bool votes = false;
    int rc = rw_admin_describe_quorum(&s->client->admin, &s->scratch, &q);
    for (int32_t i = 0; rc == RW_OK && i < q.n; i++) {
        voters += q.members[i].is_voter;
        votes |= q.members[i].is_voter && q.members[i].id == broker;
    }
    rc = votes ? rw_admin_set_voter(&s->client->admin, &s->scratch, broker, false) : rc;
    if (votes && rc == RW_OK)
        rw_cli_note(
            s->client->cli,
            "node %d was a voter, and %d are left: `rollway cluster quorum add` adds another",
            broker, voters - 1);
    return rc;
}

static int remove_brokers(struct rw_survey *s)
{
    struct rw_cli *cli = s->client->cli;
    struct rw_ids brokers;
    int exit_code = read_brokers(cli, &brokers);
    exit_code = exit_code ? exit_code : empty_brokers(s, &brokers);
    if (exit_code != RW_EXIT_OK || rw_cli_has(cli, "dry"))
        return exit_code;
    int rc = RW_OK;
    for (int32_t i = 0; i < brokers.n; i++)
        if (rw_survey_is_up(s, brokers.id[i]))
            return rw_cli_fail(
                cli, RW_EXIT_PARTLY,
                "stop it, then run this again; or keep it by `rollway cluster drain --undo NODE`",
                "broker %d is empty, but it runs and would register again", brokers.id[i]);
    for (int32_t i = 0; i < brokers.n && rc == RW_OK; i++) {
        rc = take_vote(s, brokers.id[i]);
        if (rc == RW_OK &&
            rw_cli_in_maintenance(s->registered, brokers.id[i])) /* for its id's heir */
            rc =
                rw_cli_set_maintenance(s->client, s->registered, brokers.id[i], false, &s->scratch);
        rc = rc ? rc : unregister(s, brokers.id[i]);
    }
    return fail_with(s, rc ? rc : mark_drained(s, &brokers, false));
}

/* ---- the commands ---- */

static int run_rebalance(struct rw_cli *cli)
{
    return rw_with_survey(cli, rebalance);
}

static int run_drain(struct rw_cli *cli)
{
    return rw_with_survey(cli, drain);
}

static int run_remove(struct rw_cli *cli)
{
    return rw_with_survey(cli, remove_brokers);
}

static const struct rw_option rebalance_options[] = {
    RW_OPTION_DRY_MOVES,
    RW_OPTION_LIMIT,
    {"cancel", 0, RW_OPT_FLAG, NULL,
     "cancel all unfinished reassignments; exit code 7 if any cancellation is rejected", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example rebalance_examples[] = {
    {"rollway cluster rebalance --dry", "preview the reassignments"},
    {"rollway cluster rebalance --limit 50MiB", "run them"},
    {NULL, NULL}};

const struct rw_command rw_cmd_cluster_rebalance = {
    .name = "cluster rebalance",
    .summary = "spread replicas, leaders and bytes evenly over brokers and racks",
    .text =
        "Gives every broker the same number of each topic's replicas and leaders, as far as racks "
        "allow, and moves little else. It then exchanges large replicas for small ones until all "
        "brokers use about the same share of their disks. Replicas are moved off a nearly full "
        "disk, and never onto a full one. Traffic is not considered.\n\n" RW_MOVES_TEXT,
    .options = rebalance_options,
    .examples = rebalance_examples,
    .run = run_rebalance,
};

static const struct rw_option drain_options[] = {
    RW_OPTION_DRY_MOVES,
    RW_OPTION_LIMIT,
    {"undo", 0, RW_OPT_FLAG, NULL, "allow replicas on the brokers again", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_cluster_drain = {
    .name = "cluster drain",
    .operands = "NODE...",
    .operands_min = 1,
    .operands_max = RW_REPLICAS_MAX,
    .summary = "move all replicas off brokers",
    .text = "The brokers may be running or down. They stay empty until --undo: neither a rebalance "
            "nor Rollway's controller assigns replicas to them.\n\n" RW_MOVES_TEXT,
    .options = drain_options,
    .run = run_drain,
};

static const struct rw_option remove_options[] = {
    RW_OPTION_DRY_MOVES, RW_OPTION_LIMIT, {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_cluster_remove = {
    .name = "cluster remove",
    .operands = "NODE...",
    .operands_min = 1,
    .operands_max = RW_REPLICAS_MAX,
    .summary = "drain brokers and unregister them",
    .text = "A broker that still runs is only drained, with exit code 7: stop it, and run this "
            "again. A broker that is a voter is also removed from the quorum.\n\n" RW_MOVES_TEXT,
    .options = remove_options,
    .run = run_remove,
};
