/* rollway topic give-up: a DeleteRecords that deletes nothing, with our own fields for the range.
 */
#include "cli/commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/json.h"
#include "cli/connect.h"
#include "wire/error.h"

struct order {
    struct rw_cli *cli;
    struct rw_cli_client *client;
    const char *topic;
    struct rw_delete_records_request_partition row;
    int64_t given_up; /* offsets; -1: the leader has not answered yet */
};

/* 47, or 47-50 with both ends. */
static bool parse_range(const char *text, struct rw_delete_records_request_partition *row)
{
    char *end = NULL;
    if (*text < '0' || *text > '9')
        return false;
    int64_t last = row->damage_from = strtoll(text, &end, 10);
    if (end[0] == '-' && end[1] >= '0' && end[1] <= '9')
        last = strtoll(end + 1, &end, 10);
    if (*end || last < row->damage_from || last == INT64_MAX)
        return false;
    row->damage_below = last + 1;
    return true;
}

static int ask_leader(struct order *o, struct rw_arena *arena,
                      const struct rw_delete_records_response_partition **ret_row)
{
    struct rw_cli_client *c = o->client;
    struct rw_delete_records_request_topic wanted = {
        .name = rw_str(o->topic), .n_partitions = 1, .partitions = &o->row};
    const struct rw_delete_records_request request = {.n_topics = 1, .topics = &wanted};
    struct rw_topic *topic;
    void *response;
    int rc = rw_cluster_get_topic(c->cluster, o->topic, false, &topic, &c->err);
    if (rc)
        return rc;
    if (o->row.partition_index >= topic->n_partitions)
        return rw_client_fail(&c->err, RW_E_NOT_FOUND, "%s has no partition %d", o->topic,
                              o->row.partition_index);
    const int32_t leader = topic->partitions[o->row.partition_index].leader;
    if (leader < 0)
        return rw_client_fail(&c->err, RW_E_OFFLINE, "%s-%d has no leader", o->topic,
                              o->row.partition_index);
    rc =
        rw_cli_client_call(c, leader, RW_API_DELETE_RECORDS, INT16_MAX, &request, arena, &response);
    if (rc)
        return rc;
    const struct rw_delete_records_response *answer = response;
    if (answer->n_topics != 1 || answer->topics->n_partitions != 1)
        return rw_client_fail(&c->err, RW_E_CORRUPT, "broker %d has not answered that", leader);
    *ret_row = answer->topics->partitions;
    return RW_OK;
}

static int print_result(const struct order *o)
{
    if (o->given_up == 0)
        return rw_cli_fail(o->cli, RW_EXIT_FAILED,
                           "`rollway cluster health` names the damage that is known",
                           "the leader of %s-%d knows of no damage at these offsets", o->topic,
                           o->row.partition_index);
    if (!rw_cli_json(o->cli)) {
        rw_cli_note(o->cli, "%s-%d: no damage is left there; damaged offsets: %" PRId64, o->topic,
                    o->row.partition_index, o->given_up);
        return RW_EXIT_OK;
    }
    struct rw_json j = rw_json_begin_object(rw_cli_out(o->cli), 0);
    rw_json_cstr(&j, "topic", o->topic);
    rw_json_int(&j, "partition", o->row.partition_index);
    rw_json_int(&j, "damaged_offsets", o->given_up);
    rw_json_finish(&j);
    return RW_EXIT_OK;
}

/* The leader turns clients away while it opens the mended log. */
static int repeat_until_done(struct order *o, struct rw_arena *arena)
{
    for (int attempt = 0;; attempt++) {
        const struct rw_delete_records_response_partition *row = NULL;
        int rc = ask_leader(o, arena, &row);
        if (rc || !row)
            return rw_cli_client_fail(o->client, rc);
        const bool is_busy = row->error_code == RW_KERR_NOT_LEADER_OR_FOLLOWER;
        if (row->message.n > 0)
            return rw_cli_fail(o->cli, RW_EXIT_FAILED, NULL, "%s-%d: %.*s", o->topic,
                               o->row.partition_index, row->message.n, row->message.p);
        if (row->error_code && !is_busy)
            return rw_cli_client_fail_kafka(o->client, row->error_code, RW_STR_NULL, o->topic);
        if (!is_busy && row->damaged_offsets < 0)
            return rw_cli_fail(o->cli, RW_EXIT_FAILED, "stop it, and use `rollway log repair`",
                               "the leader is an older release, or no Rollway");
        if (!is_busy && o->given_up < 0)
            o->given_up = row->damaged_offsets;
        if (!is_busy && row->damaged_offsets == 0)
            return print_result(o);
        rc = rw_cluster_backoff(o->client->cluster, attempt);
        if (rc)
            return rw_cli_fail(o->cli, rw_cli_exit_of(rc), "run the command again",
                               "the leader has not finished: %s", rw_code_text(rc));
    }
}

static int give_up(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct order o = {
        .cli = cli, .client = client, .topic = rw_cli_operand(cli, 0), .given_up = -1};
    const int64_t partition = rw_cli_int(cli, "partition", -1);
    const char *offsets = rw_cli_string(cli, "offsets", "");
    char question[400];
    if (partition < 0 || partition > INT32_MAX || !parse_range(offsets, &o.row))
        return rw_cli_usage(cli, "name the damage as `rollway cluster health` does, such as "
                                 "--partition 0 --offsets 47-50");
    o.row.partition_index = (int32_t)partition;
    (void)snprintf(question, sizeof(question),
                   "give up the damaged records of %.250s-%d at offsets %.50s for ever?", o.topic,
                   o.row.partition_index, offsets);
    const int refused = rw_cli_confirm(cli, question);
    return refused ? refused : repeat_until_done(&o, arena);
}

static const struct rw_option options[] = {
    {"partition", 'p', RW_OPT_INT, "N", "the damaged partition", NULL},
    {"offsets", 0, RW_OPT_STRING, "FIRST-LAST", "the damaged offsets", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway topic give-up orders -p 0 --offsets 47-50", "let consumers go on at offset 51"},
    {NULL, NULL}};

const struct rw_command rw_cmd_topic_give_up = {
    .name = "topic give-up",
    .aliases = "topics give-up",
    .operands = "TOPIC",
    .operands_complete = "topic",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "go on without damaged records that no replica has",
    .text = "Consumers stop at damage, and `rollway cluster health` names its offsets. This lets "
            "them go on behind it, while the broker runs. Intact records among the offsets stay, "
            "and so does whatever another replica has. The damaged bytes are kept beside their "
            "segment as *.log.removed. Needs free space for one segment.",
    .options = options,
    .examples = examples,
    .run_with_client = give_up,
    .timeout_ms = 300000,
};
