/* rollway topic give-up: lets consumers go on behind damage that no replica can repair. */
#include "cli/commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "base/json.h"
#include "cli/connect.h"
#include "client/admin/one_topic.h"

struct order {
    struct rw_cli *cli;
    const char *topic;
    int32_t partition;
    int64_t start, end;
    int64_t given_up; /* offsets */
};

/* 47, or 47-50 with both ends. */
static bool parse_range(const char *text, struct order *o)
{
    char *end = NULL;
    if (*text < '0' || *text > '9')
        return false;
    int64_t last = o->start = strtoll(text, &end, 10);
    if (end[0] == '-' && end[1] >= '0' && end[1] <= '9')
        last = strtoll(end + 1, &end, 10);
    if (*end || last < o->start || last == INT64_MAX)
        return false;
    o->end = last + 1;
    return true;
}

static int print_result(const struct order *o)
{
    if (o->given_up == 0)
        return rw_cli_fail(
            o->cli, RW_EXIT_FAILED, "`rollway cluster health` lists the known corruption",
            "the leader of %s-%d has found no corruption at these offsets", o->topic, o->partition);
    if (!rw_cli_json(o->cli)) {
        rw_cli_note(
            o->cli,
            "%s-%d: no corruption remains in this range; number of offsets affected: %" PRId64,
            o->topic, o->partition, o->given_up);
        return RW_EXIT_OK;
    }
    struct rw_json j = rw_json_begin_object(rw_cli_out(o->cli), 0);
    rw_json_cstr(&j, "topic", o->topic);
    rw_json_int(&j, "partition", o->partition);
    rw_json_int(&j, "damaged_offsets", o->given_up);
    rw_json_finish(&j);
    return RW_EXIT_OK;
}

static int give_up(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct order o = {.cli = cli, .topic = rw_cli_operand(cli, 0)};
    const int64_t partition = rw_cli_int(cli, "partition", -1);
    const char *offsets = rw_cli_string(cli, "offsets", "");
    char question[500];
    if (partition < 0 || partition > INT32_MAX || !parse_range(offsets, &o))
        return rw_cli_usage(cli, "specify the corrupt range as `rollway cluster health` reports "
                                 "it, such as --partition 0 --offsets 47-50");
    o.partition = (int32_t)partition;
    (void)snprintf(question, sizeof(question),
                   "permanently discard the corrupt records of %.250s-%d at offsets %.50s, "
                   "even if that changes the outcome of a transaction whose marker is among them?",
                   o.topic, o.partition, offsets);
    const int refused = rw_cli_confirm(cli, question);
    if (refused)
        return refused;
    const int rc =
        rw_admin_give_up(&client->admin, o.topic, o.partition, o.start, o.end, arena, &o.given_up);
    return rc ? rw_cli_client_fail(client, rc) : print_result(&o);
}

static const struct rw_option options[] = {
    {"partition", 'p', RW_OPT_INT, "N", "the corrupt partition", NULL},
    {"offsets", 0, RW_OPT_STRING, "FIRST-LAST", "the corrupt offsets", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example examples[] = {
    {"rollway topic give-up orders -p 0 --offsets 47-50", "let consumers continue at offset 51"},
    {NULL, NULL}};

const struct rw_command rw_cmd_topic_give_up = {
    .name = "topic give-up",
    .aliases = "topics give-up",
    .operands = "TOPIC",
    .operands_complete = "topic",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "discard corrupt records that no replica can repair",
    .text = "Consumers stop at corrupt records, and `rollway cluster health` reports their "
            "offsets. This command discards those records while the broker runs, so that consumers "
            "can continue. Intact records in the range are kept, and so are records that another "
            "replica has. The corrupt bytes are saved next to their segment as *.log.removed. "
            "Requires free disk space for one segment.",
    .options = options,
    .examples = examples,
    .run_with_client = give_up,
    .timeout_ms = 300000,
};
