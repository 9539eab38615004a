/* rollway group reset, delete. A reset is planned whole before one request commits it. */
#include "cli/commands.h"

#include <inttypes.h>
#include "base/mem.h"
#include "base/order.h"
#include "cli/admin/results.h"
#include "cli/group/queues.h"
#include "cli/offsets.h"
#include "cli/ranges.h"
#include "cli/table.h"
#include "cli/times.h"
#include "client/consumer.h"
#include "client/admin/group_admin.h"
#include "client/group_offsets.h"
#include "client/lag.h"
#include "os/os.h"

static int report_failure(struct rw_cli_client *client, int rc)
{
    return rc == RW_E_INVAL ? rw_cli_usage(client->cli, "%s", client->err.text)
                            : rw_cli_client_fail(client, rc);
}

/* ---- --topic ---- */

/* "orders" or "orders:0,2-3". */
static int select_topic(struct rw_cli_client *client, const char *text, struct rw_arena *arena,
                        struct rw_positions *list)
{
    struct rw_str name = {text, (int32_t)strcspn(text, ":")};
    const char *topic = rw_arena_cstr(arena, name);
    struct rw_int_list given = {NULL, 0};
    struct rw_topic *t = NULL;
    int rc = RW_OK;
    if (name.n == 0 || (text[name.n] && !rw_parse_partitions(text + name.n + 1, &given)))
        rc = rw_client_fail(&client->err, RW_E_INVAL,
                            "--topic must be TOPIC or TOPIC:0,2,5-7, not \"%s\"", text);
    if (rc == RW_OK)
        rc = rw_cluster_get_topic(client->cluster, topic, false, &t, &client->err);
    for (int i = 0; rc == RW_OK && i < (given.n ? given.n : t->n_partitions); i++) {
        int32_t partition = given.n ? given.v[i] : i;
        if (partition >= t->n_partitions)
            rc = rw_client_fail(&client->err, RW_E_NOT_FOUND,
                                "topic %s has no partition %d (it has %d)", topic, partition,
                                t->n_partitions);
        else
            (void)rw_positions_add(list, arena, name, partition);
    }
    rw_free(given.v);
    return rc;
}

static int select_topics(struct rw_cli_client *client, struct rw_arena *arena,
                         struct rw_positions *list)
{
    int rc = RW_OK;
    for (int i = 0; rc == RW_OK && i < rw_cli_count(client->cli, "topic"); i++)
        rc = select_topic(client, rw_cli_list(client->cli, "topic", i), arena, list);
    rw_positions_sort(list);
    return rc;
}

/* ---- reset ---- */

struct reset {
    struct rw_cli_client *client;
    struct rw_arena *arena;
    struct rw_offset_point to;        /* RW_POINT_NONE: `shift` from the offsets of `source` */
    struct rw_described_group before; /* the group that is reset */
    struct rw_described_group source; /* of --to-group, else the same */
    int64_t shift;
    struct rw_positions plan;
    int64_t *ends;
};

static int read_target(struct rw_cli *cli, struct reset *r)
{
    const char *to = rw_cli_string(cli, "to", NULL);
    struct rw_offset_range range;
    if ((to != NULL) + rw_cli_has(cli, "shift") + rw_cli_has(cli, "to-group") != 1)
        return rw_cli_usage(cli, "give one of --to, --shift and --to-group");
    r->shift = rw_cli_int(cli, "shift", 0);
    if (!to)
        return RW_EXIT_OK;
    if (!rw_parse_offsets(to, rw_wall_ms(rw_os_env()->clock), &range) ||
        range.to.kind != RW_POINT_NONE)
        return rw_cli_usage(
            cli,
            "\"%s\" is not a valid offset; examples: start, end, 47, +10, -10, @-1h, @2026-01-31",
            to);
    r->to = range.from;
    return RW_EXIT_OK;
}

/* The reset makes the group. A consumer group would lock out the workers of an intended queue. */
static int choose_type(struct reset *r)
{
    bool is_queue = rw_str_is(r->source.type, "share");
    int rc = is_queue ? RW_OK
                      : rw_group_has_queue_settings(r->client, r->before.name, r->arena, &is_queue);
    if (is_queue)
        r->before.type = rw_str("share");
    return rc;
}

static int describe_both(struct reset *r, struct rw_remote_group *g)
{
    const char *other = rw_cli_string(r->client->cli, "to-group", NULL);
    int rc = rw_remote_group_describe(g, r->arena, &r->before, &r->client->err);
    const bool is_new = rc == RW_E_NOT_FOUND && (other || rw_cli_has(r->client->cli, "topic"));
    r->source = r->before;
    if (rc != RW_OK && !is_new)
        return rc;
    struct rw_remote_group source = rw_remote_group(g->cluster, other ? other : g->name);
    rc = other ? rw_remote_group_describe(&source, r->arena, &r->source, &r->client->err) : RW_OK;
    return rc == RW_OK && is_new ? choose_type(r) : rc;
}

static int64_t committed(const struct rw_described_group *g, const struct rw_position *p)
{
    const struct rw_position *found =
        rw_positions_find(&g->partitions, rw_str(p->topic), p->partition);
    return found ? found->offset : -1;
}

static int choose_partitions(struct reset *r)
{
    const struct rw_positions *known = &r->source.partitions;
    int rc = select_topics(r->client, r->arena, &r->plan), n = 0;
    if (rc == RW_OK)
        rc = rw_positions_learn_topics(r->client->cluster, known, r->arena, &r->client->err);
    if (!rw_cli_has(r->client->cli, "topic"))
        for (int i = 0; rc == RW_OK && i < known->n; i += rw_positions_of_topic(known, i))
            rc = select_topic(r->client, known->v[i].topic, r->arena, &r->plan);
    for (int i = 0; i < r->plan.n; i++)
        if (r->to.kind != RW_POINT_NONE || committed(&r->source, &r->plan.v[i]) >= 0)
            r->plan.v[n++] = r->plan.v[i];
    r->plan.n = n;
    if (rc == RW_OK && n == 0) {
        rc = rw_client_fail(&r->client->err, RW_E_NOT_FOUND, "group %s has no committed offsets",
                            r->source.name);
        rw_client_hint(&r->client->err, "set initial offsets with --topic and --to");
    }
    return rc;
}

static int look_up(struct reset *r, int64_t timestamp, int64_t **ret_offsets)
{
    return rw_positions_look_up(r->client->cluster, &r->plan, timestamp, r->arena, ret_offsets,
                                &r->client->err);
}

/* Seconds, milliseconds, microseconds or nanoseconds of the years 2010 to 2099. -1: it is none. */
static int64_t as_time_ms(int64_t number)
{
    const int64_t first_s = 1262304000, end_s = 4102444800;
    for (int64_t per_second = 1; per_second <= 1000000000; per_second *= 1000)
        if (number / per_second >= first_s && number / per_second < end_s)
            return per_second == 1 ? number * 1000 : number / (per_second / 1000);
    return -1;
}

/* `rpk group seek` takes a number for a time. As an offset it would skip all that is unread. */
static int judge_number(struct reset *r)
{
    const int64_t number = r->to.value, ms = as_time_ms(number);
    int64_t end = 0;
    char time[RW_TIME_TEXT];
    for (int i = 0; i < r->plan.n; i++)
        end = rw_max(end, r->ends[i]);
    if (number <= end || ms < 0)
        return RW_OK;
    if (end > number / 2)
        return rw_client_fail(
            &r->client->err, RW_E_INVAL,
            "%" PRId64 " may be a time, or an offset beyond the end: use --to @%s or --to end",
            number, rw_format_time(ms, time));
    rw_cli_note(r->client->cli, "%" PRId64 " is interpreted as the time %s", number,
                rw_format_time(ms, time));
    r->to = (struct rw_offset_point){RW_POINT_TIME, ms};
    return RW_OK;
}

static int choose_offsets(struct reset *r)
{
    int64_t *starts, *at_time = NULL;
    int rc = look_up(r, RW_OFFSET_EARLIEST, &starts);
    if (rc == RW_OK)
        rc = look_up(r, RW_OFFSET_LATEST, &r->ends);
    if (rc == RW_OK && r->to.kind == RW_POINT_EXACT)
        rc = judge_number(r);
    if (rc == RW_OK && r->to.kind == RW_POINT_TIME)
        rc = look_up(r, r->to.value, &at_time);
    for (int i = 0; rc == RW_OK && i < r->plan.n; i++) {
        struct rw_position *p = &r->plan.v[i];
        int64_t start = starts[i], end = r->ends[i], offset = committed(&r->source, p);
        if (start < 0 || end < 0)
            return rw_client_fail(&r->client->err, RW_E_BROKER, "%s, partition %d has no leader",
                                  p->topic, p->partition);
        if (at_time)
            offset = at_time[i] < 0 ? end : at_time[i];
        else if (r->to.kind != RW_POINT_NONE)
            offset = rw_offset_at(r->to, start, end);
        else
            offset = r->shift < 0 ? offset + r->shift : rw_offset_add(offset, r->shift);
        p->offset = rw_offset_within(offset, start, end);
        /* Kafka Streams and others keep state in the metadata, which holds for that offset. */
        const struct rw_position *origin =
            rw_positions_find(&r->source.partitions, rw_str(p->topic), p->partition);
        if (origin && origin->offset == p->offset)
            p->metadata = origin->metadata;
    }
    return rc;
}

static void print_plan_json(struct rw_cli *cli, const struct reset *r)
{
    struct rw_json j = rw_json_begin_array(rw_cli_out(cli), 2);
    for (int i = 0; i < r->plan.n; i++) {
        const struct rw_position *p = &r->plan.v[i];
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "topic", p->topic);
        rw_json_int(&j, "partition", p->partition);
        rw_json_known(&j, "before", committed(&r->before, p));
        rw_json_int(&j, "after", p->offset);
        rw_json_int(&j, "lag", r->ends[i] - p->offset);
        rw_json_end(&j);
    }
    rw_json_finish(&j);
}

static void print_plan_table(struct rw_cli *cli, const struct reset *r)
{
    struct rw_table t;
    rw_table_init(&t, (const char *[]){"TOPIC", ">PARTITION", ">BEFORE", ">AFTER", ">LAG", NULL});
    for (int i = 0; i < r->plan.n; i++) {
        const struct rw_position *p = &r->plan.v[i];
        rw_table_cell(&t, "%s", p->topic);
        rw_table_cell(&t, "%d", p->partition);
        rw_table_cell_known(&t, committed(&r->before, p));
        rw_table_cell(&t, "%" PRId64, p->offset);
        rw_table_cell(&t, "%" PRId64, r->ends[i] - p->offset);
    }
    rw_cli_print_table(cli, &t);
    rw_table_deinit(&t);
}

static int reset_group(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct rw_remote_group g = rw_remote_group(client->cluster, rw_cli_operand(cli, 0));
    struct reset r = {.client = client, .arena = arena, .before.name = g.name};
    int usage = read_target(cli, &r);
    if (usage != RW_EXIT_OK)
        return usage;
    int rc = describe_both(&r, &g);
    if (rc == RW_OK)
        rc = choose_partitions(&r);
    if (rc == RW_OK)
        rc = choose_offsets(&r);
    if (rc == RW_OK && !rw_cli_has(cli, "dry"))
        rc = rw_str_is(r.before.type, "share")
                 ? rw_remote_group_reset_share(&g, &r.plan, arena, &client->err)
                 : rw_committed_store(&g, NULL, &r.plan, arena, &client->err);
    if (rc != RW_OK)
        return report_failure(client, rc);
    if (rw_cli_json(cli))
        print_plan_json(cli, &r);
    else
        print_plan_table(cli, &r);
    if (rw_cli_has(cli, "to-group") && rw_str_is(r.source.type, "share"))
        rw_cli_note(cli,
                    "%s starts at the oldest unfinished records of %s, so later records that were "
                    "finished are delivered again; settings are not copied (rollway group config)",
                    g.name, r.source.name);
    if (rw_cli_has(cli, "dry"))
        rw_cli_note(cli, "nothing is changed (--dry)%s",
                    r.before.n_members ? "; the group's members have to stop before a reset" : "");
    return RW_EXIT_OK;
}

/* ---- delete ---- */

/* For --dry: fails as the broker would. */
static int check_deletable(const struct rw_described_group *d, const struct rw_positions *only,
                           struct rw_client_err *err)
{
    int rc = RW_OK;
    if ((only->n == 0 || rw_str_is(d->type, "share")) && d->n_members > 0)
        return rw_client_fail_kafka(err, RW_KERR_NON_EMPTY_GROUP, NULL, 0, d->name);
    for (int i = 0; rc == RW_OK && i < only->n; i++) {
        const struct rw_position *p =
            rw_positions_find(&d->partitions, rw_str(only->v[i].topic), only->v[i].partition);
        if (p && p->member >= 0)
            rc = rw_client_fail_kafka(err, RW_KERR_GROUP_SUBSCRIBED_TO_TOPIC, NULL, 0, d->name);
    }
    return rc;
}

static int delete_group(struct rw_cli_client *client, struct rw_remote_group *g,
                        const struct rw_positions *only, struct rw_arena *arena)
{
    const bool dry = rw_cli_has(client->cli, "dry");
    struct rw_described_group d;
    if (!dry && only->n == 0)
        return rw_remote_group_delete(g, arena, &client->err);
    int rc = rw_remote_group_describe(g, arena, &d, &client->err);
    const bool is_queue = rc == RW_OK && rw_str_is(d.type, "share");
    if (is_queue)
        rc = rw_group_check_whole_topics(client, only);
    if (rc != RW_OK)
        return rc;
    return dry        ? check_deletable(&d, only, &client->err)
           : is_queue ? rw_remote_group_delete_queues(g, only, arena, &client->err)
                      : rw_committed_delete(g, only, arena, &client->err);
}

static int delete_groups(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct rw_positions only = {0};
    struct rw_results results;
    bool dry = rw_cli_has(cli, "dry");
    int rc = select_topics(client, arena, &only);
    if (rc != RW_OK)
        return report_failure(client, rc);
    const char *outcome = only.n ? dry ? "could delete offsets of" : "deleted offsets of"
                          : dry  ? "could delete"
                                 : "deleted";
    rw_results_begin(&results, client, "group");
    for (int i = 0; rc == RW_OK && i < rw_cli_operand_count(cli); i++) {
        struct rw_remote_group g = rw_remote_group(client->cluster, rw_cli_operand(cli, i));
        rc = delete_group(client, &g, &only, arena);
        if (rc != RW_OK && client->err.kafka == 0)
            break;
        rw_results_add(&results, rw_str(g.name), outcome, rc ? client->err.kafka : 0, RW_STR_NULL);
        rc = RW_OK;
    }
    int exit_code = rw_results_end(&results);
    return rc == RW_OK ? exit_code : report_failure(client, rc);
}

/* ---- the commands ---- */

static int run_delete(struct rw_cli *cli)
{
    char question[400];
    snprintf(question, sizeof(question), "delete %s offsets of group %s%s?",
             rw_cli_has(cli, "topic") ? "these" : "all", rw_cli_operand(cli, 0),
             rw_cli_operand_count(cli) > 1 ? " and the other groups given" : "");
    int rc = rw_cli_has(cli, "dry") ? RW_EXIT_OK : rw_cli_confirm(cli, question);
    return rc == RW_EXIT_OK ? rw_cli_with_client(cli, RW_CLI_TIMEOUT_MS, delete_groups) : rc;
}

static const struct rw_option reset_options[] = {
    {"to", 0, RW_OPT_STRING, "OFFSET", "start, end, 47, +10, -10, @-1h, @2026-01-31", "start|end"},
    {"shift", 0, RW_OPT_INT, "N", "move the committed offset by N; negative values move it back",
     NULL},
    {"to-group", 0, RW_OPT_STRING, "GROUP", "copy the committed offsets of this group", "group"},
    {"topic", 't', RW_OPT_LIST, "TOPIC[:LIST]",
     "only this topic or these partitions, e.g. orders:0,2; may be repeated", "topic"},
    {"dry", 0, RW_OPT_FLAG, NULL, "only show what would change", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example reset_examples[] = {
    {"rollway group reset billing --to @-2h --dry", "preview a rewind by two hours"},
    {"rollway group reset billing -t orders:3 --shift 1", "skip one record"},
    {"rollway group reset saved --to-group billing", "keep a copy of billing's offsets"},
    {NULL, NULL}};

const struct rw_command rw_cmd_group_reset = {
    .name = "group reset",
    .aliases = "groups reset, group seek",
    .operands = "GROUP",
    .operands_complete = "group",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "reset a group's committed offsets",
    .text =
        "The group must have no members. Without --topic, all topics in which it has committed "
        "offsets are reset. With --topic or --to-group, a missing group is created. It is created "
        "as a share group if it has share group settings or is copied from a share group.\n\n"
        "--to has the syntax of rollway consume -o: +10 counts from the start, -10 from the end. "
        "An out-of-range offset is clamped to the partition's start or end. However, a number far "
        "beyond all end offsets that is a valid Unix time, such as 1622505600 or 1622505600000, is "
        "treated as a time, as in rpk. --shift and --to-group skip partitions without a committed "
        "offset.",
    .options = reset_options,
    .examples = reset_examples,
    .run_with_client = reset_group,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

static const struct rw_option delete_options[] = {
    {"topic", 't', RW_OPT_LIST, "TOPIC[:LIST]",
     "delete only the offsets for this topic; may be repeated", "topic"},
    {"dry", 0, RW_OPT_FLAG, NULL, "validate the request without changing anything", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example delete_examples[] = {
    {"rollway group delete billing -t refunds",
     "clear the lag for a topic that the group no longer reads"},
    {NULL, NULL}};

const struct rw_command rw_cmd_group_delete = {
    .name = "group delete",
    .aliases = "groups delete, group rm",
    .operands = "GROUP...",
    .operands_complete = "group",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "delete groups, or their offsets in some topics",
    .text = "The group must have no members. With --topic, it must have no members that subscribe "
            "to that topic. Asks for confirmation on a terminal. Otherwise, --yes is required.",
    .options = delete_options,
    .examples = delete_examples,
    .run = run_delete,
};
