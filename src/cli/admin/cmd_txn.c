/* rollway txn: list, describe, producers, find-hanging, abort. */
#include <inttypes.h>
#include "base/human.h"
#include "base/json.h"
#include "cli/admin/txn_survey.h"
#include "cli/commands.h"
#include "cli/table.h"
#include "client/admin/abort.h"

enum { TIMEOUT_MS = 60000 };

/* ---- output ---- */

static void print_table(struct rw_cli *cli, struct rw_table *table)
{
    rw_cli_print_table(cli, table);
    rw_table_deinit(table);
}

/* since_ms < 0: there is none. */
static void age_cell(struct rw_table *table, const struct rw_txn_survey *s, int64_t since_ms)
{
    char text[RW_HUMAN_SIZE];
    const int64_t now_ms = rw_wall_ms(s->client->cluster->env->clock);
    rw_table_cell(table, "%s",
                  since_ms < 0 ? "-"
                               : rw_human_ms(text, now_ms > since_ms ? now_ms - since_ms : 0));
}

static void partitions_cell(struct rw_table *table, const struct rw_listed_txn *t, bool by_name)
{
    struct rw_buf names = {0};
    int n = 0;
    for (int32_t i = 0; i < t->is.n_topics; i++)
        for (int32_t k = 0; k < t->is.topics[i].n_partitions; k++)
            rw_buf_printf(&names, "%s%s-%d", n++ ? "," : "", t->is.topics[i].topic.p,
                          t->is.topics[i].partitions[k]);
    if (by_name)
        rw_table_cell(table, "%s", n ? rw_buf_cstr(&names) : "-");
    else
        rw_table_cell(table, "%d", n);
    rw_buf_deinit(&names);
}

static void txn_to_json(struct rw_json *j, const struct rw_listed_txn *t)
{
    rw_json_object(j, NULL);
    rw_json_str(j, "transactional_id", t->is.transactional_id);
    rw_json_str(j, "state", t->is.transaction_state);
    rw_json_int(j, "coordinator", t->coordinator);
    rw_json_int(j, "producer_id", t->is.producer_id);
    rw_json_int(j, "producer_epoch", t->is.producer_epoch);
    rw_json_int(j, "timeout_ms", t->is.transaction_timeout_ms);
    rw_json_int(j, "start_time_ms", t->is.transaction_start_time_ms);
    rw_json_array(j, "partitions");
    for (int32_t i = 0; i < t->is.n_topics; i++)
        for (int32_t k = 0; k < t->is.topics[i].n_partitions; k++) {
            rw_json_object(j, NULL);
            rw_json_str(j, "topic", t->is.topics[i].topic);
            rw_json_int(j, "partition", t->is.topics[i].partitions[k]);
            rw_json_end(j);
        }
    rw_json_end(j);
    rw_json_end(j);
}

static void producer_to_json(struct rw_json *j, const struct rw_listed_producer *p)
{
    rw_json_object(j, NULL);
    rw_json_cstr(j, "topic", p->topic);
    rw_json_int(j, "partition", p->partition);
    rw_json_int(j, "producer_id", p->is.producer_id);
    rw_json_int(j, "producer_epoch", p->is.producer_epoch);
    rw_json_int(j, "last_sequence", p->is.last_sequence);
    rw_json_int(j, "last_timestamp_ms", p->is.last_timestamp);
    rw_json_int(j, "txn_start_offset", p->is.current_txn_start_offset);
    rw_json_end(j);
}

/* One array, of transactions or of producers. False: no JSON is wanted. */
static bool print_json(const struct rw_txn_survey *s)
{
    if (!rw_cli_json(s->client->cli))
        return false;
    struct rw_json j = rw_json_begin_array(rw_cli_out(s->client->cli), 2);
    for (size_t i = 0; i < s->n_txns; i++)
        txn_to_json(&j, &s->txns[i]);
    for (size_t i = 0; i < s->n_producers; i++)
        producer_to_json(&j, &s->producers[i]);
    rw_json_finish(&j);
    return true;
}

static void print_txns(const struct rw_txn_survey *s, bool name_partitions)
{
    static const char *const columns[] = {"TRANSACTIONAL-ID", "STATE",    ">PRODUCER",  ">EPOCH",
                                          ">OPEN-FOR",        ">TIMEOUT", "PARTITIONS", NULL};
    struct rw_table table;
    char text[RW_HUMAN_SIZE];
    if (print_json(s))
        return;
    rw_table_init(&table, columns);
    for (size_t i = 0; i < s->n_txns; i++) {
        const struct rw_listed_txn *t = &s->txns[i];
        rw_table_cell_n(&table, t->is.transactional_id.p, t->is.transactional_id.n);
        rw_table_cell(&table, "%s", t->is.transaction_state.p);
        rw_table_cell(&table, "%" PRId64, t->is.producer_id);
        rw_table_cell(&table, "%d", t->is.producer_epoch);
        age_cell(&table, s, rw_listed_txn_is_open(t) ? t->is.transaction_start_time_ms : -1);
        rw_table_cell(&table, "%s", rw_exact_ms(text, t->is.transaction_timeout_ms));
        partitions_cell(&table, t, name_partitions);
    }
    print_table(s->client->cli, &table);
}

static void print_producers(const struct rw_txn_survey *s)
{
    static const char *const columns[] = {"TOPIC",     ">PARTITION", ">PRODUCER",  ">EPOCH",
                                          ">SEQUENCE", ">IDLE-FOR",  ">OPEN-FROM", NULL};
    struct rw_table table;
    if (print_json(s) || s->n_producers == 0)
        return;
    rw_table_init(&table, columns);
    for (size_t i = 0; i < s->n_producers; i++) {
        const struct rw_listed_producer *p = &s->producers[i];
        rw_table_cell(&table, "%s", p->topic);
        rw_table_cell(&table, "%d", p->partition);
        rw_table_cell(&table, "%" PRId64, p->is.producer_id);
        rw_table_cell(&table, "%d", p->is.producer_epoch);
        rw_table_cell(&table, "%d", p->is.last_sequence);
        age_cell(&table, s, p->is.last_timestamp);
        rw_table_cell_known(&table, p->is.current_txn_start_offset);
    }
    print_table(s->client->cli, &table);
}

/* ---- looking ---- */

static int list_txns(struct rw_cli *cli, struct rw_txn_survey *s)
{
    int status = rw_survey_txns(s, rw_cli_has(cli, "open") ? RW_TXNS_OPEN : RW_TXNS_ALL);
    if (rw_survey_has_rows(status))
        print_txns(s, false);
    return status;
}

static int describe_txns(struct rw_cli *cli, struct rw_txn_survey *s)
{
    int status = rw_survey_txns(s, RW_TXNS_OPERANDS);
    for (int i = 0; !status && i < rw_cli_operand_count(cli); i++) {
        size_t at = 0;
        while (at < s->n_txns &&
               !rw_str_is(s->txns[at].is.transactional_id, rw_cli_operand(cli, i)))
            at++;
        if (at == s->n_txns)
            status = rw_cli_fail(cli, RW_EXIT_NOT_FOUND, "rollway txn list shows the ids",
                                 "no transactional id %s", rw_cli_operand(cli, i));
    }
    if (rw_survey_has_rows(status))
        print_txns(s, true);
    return status;
}

static int list_producers(struct rw_cli *cli, struct rw_txn_survey *s)
{
    int status = rw_survey_producers(s, rw_cli_has(cli, "open"));
    if (rw_survey_has_rows(status))
        print_producers(s);
    return status;
}

static int show_hanging(struct rw_cli *cli, struct rw_txn_survey *s)
{
    int status = rw_survey_hanging(s);
    if (rw_survey_has_rows(status))
        print_producers(s);
    if (!status && s->n_producers == 0)
        rw_cli_note(cli, "no hanging transactions");
    return status;
}

static int find_hanging(struct rw_cli *cli, struct rw_txn_survey *s)
{
    int status = show_hanging(cli, s);
    if (!rw_survey_has_rows(status) || s->n_producers == 0)
        return status;
    if (rw_cli_flush(cli))
        return RW_EXIT_FAILED;
    return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, "rollway txn abort --hanging ends them",
                       "hanging transactions: %zu", s->n_producers);
}

/* ---- aborting ---- */

static int fence_producer(struct rw_txn_survey *s, const struct rw_listed_txn *t)
{
    const int rc = rw_admin_fence_producer(&s->client->admin, t->coordinator, &t->is, s->arena);
    return rw_cli_client_status(s->client, rc);
}

static int write_abort_marker(struct rw_txn_survey *s, struct rw_listed_producer *p)
{
    const struct rw_admin_request request =
        rw_build_abort_marker(s->arena, rw_str(p->topic), p->partition, &p->is);
    const int rc = rw_admin_demand(&s->client->admin, p->leader, request, p->topic, NULL);
    return rw_cli_client_status(s->client, rc);
}

/* The time that the user takes does not count against --timeout. */
static int confirm_abort(struct rw_cli *cli, struct rw_cluster *cluster)
{
    const int64_t asked_us = rw_cluster_now(cluster);
    if (rw_cli_flush(cli))
        return RW_EXIT_FAILED;
    int status = rw_cli_confirm(cli, "abort these transactions?");
    if (cluster->deadline_us != INT64_MAX)
        cluster->deadline_us += rw_cluster_now(cluster) - asked_us;
    return status;
}

static int abort_txns(struct rw_cli *cli, struct rw_txn_survey *s)
{
    const bool hanging = rw_cli_has(cli, "hanging");
    if (!hanging && rw_cli_operand_count(cli) == 0)
        return rw_cli_usage(cli, "specify a transactional id or --hanging");
    const int found = hanging ? show_hanging(cli, s) : describe_txns(cli, s);
    int status = hanging && found == RW_EXIT_PARTLY ? RW_EXIT_OK : found;
    for (size_t i = 0; !status && i < s->n_txns; i++)
        if (!rw_str_is(s->txns[i].is.transaction_state, "Ongoing"))
            status = rw_cli_fail(cli, RW_EXIT_FAILED, NULL, "%s has no ongoing transaction",
                                 s->txns[i].is.transactional_id.p);
    if (status || s->n_txns + s->n_producers == 0)
        return status ? status : found;
    status = confirm_abort(cli, s->client->cluster);
    for (size_t i = 0; !status && i < s->n_txns; i++)
        status = fence_producer(s, &s->txns[i]);
    for (size_t i = 0; !status && i < s->n_producers; i++)
        status = write_abort_marker(s, &s->producers[i]);
    if (!status)
        rw_cli_note(cli, "aborted: %zu", s->n_txns + s->n_producers);
    return status ? status : found;
}

/* ---- the commands ---- */

static int run_subcommand(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const struct rw_command *command = rw_cli_command(cli);
    struct rw_txn_survey s = {.client = client, .arena = arena};
    int status = command == &rw_cmd_txn_list           ? list_txns(cli, &s)
                 : command == &rw_cmd_txn_describe     ? describe_txns(cli, &s)
                 : command == &rw_cmd_txn_producers    ? list_producers(cli, &s)
                 : command == &rw_cmd_txn_find_hanging ? find_hanging(cli, &s)
                                                       : abort_txns(cli, &s);
    rw_txn_survey_deinit(&s);
    return status;
}

static int run_txn(struct rw_cli *cli)
{
    return rw_cli_with_client(cli, TIMEOUT_MS, run_subcommand);
}

static const struct rw_option open_options[] = {
    {"open", 0, RW_OPT_FLAG, NULL, "only ids with an open transaction", NULL}, {0}};

static const struct rw_example list_examples[] = {
    {"rollway txn list --open", "list transactions that may block read_committed consumers"}, {0}};

const struct rw_command rw_cmd_txn_list = {
    .name = "txn list",
    .aliases = "txn ls",
    .summary = "list transactional ids and their state",
    .options = open_options,
    .examples = list_examples,
    .run = run_txn,
};

static const struct rw_example describe_examples[] = {
    {"rollway txn describe billing-1 --json", "for a script"}, {0}};

const struct rw_command rw_cmd_txn_describe = {
    .name = "txn describe",
    .operands = "ID...",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "show transactions with their partitions",
    .examples = describe_examples,
    .run = run_txn,
};

static const struct rw_example producers_examples[] = {
    {"rollway txn producers orders --open",
     "find the producer that blocks the consumers of orders"},
    {0}};

const struct rw_command rw_cmd_txn_producers = {
    .name = "txn producers",
    .operands = "[TOPIC...]",
    .operands_complete = "topic",
    .operands_max = -1,
    .summary = "list the active producers of partitions",
    .text = "OPEN-FROM is the first offset of the producer's open transaction. Partitions that do "
            "not respond are reported on standard error, and the exit status is then 7.",
    .options = open_options,
    .examples = producers_examples,
    .run = run_txn,
};

static const struct rw_example find_hanging_examples[] = {
    {"rollway txn find-hanging", "check all topics, including internal ones"}, {0}};

const struct rw_command rw_cmd_txn_find_hanging = {
    .name = "txn find-hanging",
    .operands = "[TOPIC...]",
    .operands_complete = "topic",
    .operands_max = -1,
    .summary = "find transactions that will never end",
    .text = "A transaction is hanging if it is open in a partition but unknown to its coordinator. "
            "It blocks read_committed consumers and compaction. The exit status is 8 if a hanging "
            "transaction is found.",
    .examples = find_hanging_examples,
    .run = run_txn,
};

static const struct rw_option abort_options[] = {
    {"hanging", 0, RW_OPT_FLAG, NULL,
     "abort the transactions that find-hanging reports; the operands are topics", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {0}};

static const struct rw_example abort_examples[] = {
    {"rollway txn abort billing-1", "abort a transaction without waiting for its timeout"},
    {"rollway txn abort --hanging orders", "the hanging transactions of one topic"},
    {0}};

const struct rw_command rw_cmd_txn_abort = {
    .name = "txn abort",
    .operands = "[ID...]",
    .operands_max = -1,
    .summary = "abort ongoing or hanging transactions",
    .text = "Lists the transactions to abort and asks for confirmation. Aborting by id fences the "
            "producer, which must be restarted if it is still running.",
    .options = abort_options,
    .examples = abort_examples,
    .run = run_txn,
};
