/* rollway group list, describe: members, committed offsets, and lag in records and in time. */
#include "cli/commands.h"

#include <inttypes.h>
#include <strings.h>
#include "base/human.h"
#include "base/json.h"
#include "cli/connect.h"
#include "cli/table.h"
#include "client/admin/group_list.h"
#include "client/lag.h"

/* Numbers that are not known are -1: "-" in tables, null in JSON. */
struct report {
    struct rw_described_group group;
    struct rw_offset_lag *lags; /* one for each of the group's partitions */
    int64_t members, lag, lag_ms;
    int64_t uncommitted; /* the part of `lag` in partitions without a commit */
    int64_t deleted;     /* the part of `lag` that can no longer be read */
};

/* A sum that lacks a partition is not known either. Without a commit, only the member knows where
 * it is: the sum counts all records there, so that a member that is stuck at the first one shows.
 * A group without any commit may be one that never commits. */
static void sum_up(struct report *r)
{
    bool lacks_records = false, lacks_time = false, has_commit = false;
    r->members = r->group.members ? r->group.n_members : -1;
    r->lag = r->lag_ms = -1;
    for (int i = 0; i < r->group.partitions.n; i++) {
        const struct rw_position *p = &r->group.partitions.v[i];
        const struct rw_position *unfinished =
            rw_positions_find(&r->group.unfinished, rw_str(p->topic), p->partition);
        struct rw_offset_lag *l = &r->lags[i];
        if (unfinished && p->offset >= 0)
            l->records = unfinished->offset;
        if (unfinished || l->records < 0) /* a queue counts its expired records itself */
            l->deleted = 0;
        lacks_time |= l->records > 0 && l->ms < 0;
        l->records += l->deleted;
        r->deleted += l->deleted;
        if (l->records >= 0)
            r->lag = (r->lag < 0 ? 0 : r->lag) + l->records;
        if (l->ms > r->lag_ms)
            r->lag_ms = l->ms;
        lacks_records |= l->records < 0;
        has_commit |= p->offset >= 0;
        if (p->offset < 0) {
            r->uncommitted += l->records > 0 ? l->records : 0;
            l->records = l->ms = -1;
        }
    }
    lacks_records |= !has_commit;
    r->lag = lacks_records ? -1 : r->lag;
    r->lag_ms = lacks_records || (lacks_time && r->lag_ms == 0) ? -1 : r->lag_ms;
}

/* r->group has its name. */
static int fill_report(struct rw_cli_client *client, struct rw_arena *arena, struct report *r)
{
    struct rw_remote_group g = rw_remote_group(client->cluster, r->group.name);
    int rc = rw_remote_group_describe(&g, arena, &r->group, &client->err);
    if (rc == RW_OK && rw_described_subscribes(&r->group))
        rc = rw_positions_complete_topics(client->cluster, &r->group.partitions, arena,
                                          &client->err);
    if (rc == RW_OK)
        rc = rw_positions_lag(client->cluster, &r->group.partitions, arena, &r->lags, &client->err);
    if (rc == RW_OK)
        sum_up(r);
    return rc;
}

/* ---- JSON ---- */

static void json_summary(struct rw_json *j, const struct report *r)
{
    rw_json_cstr(j, "group", r->group.name);
    rw_json_str(j, "type", r->group.type);
    rw_json_str(j, "protocol_type", r->group.protocol_type);
    rw_json_str(j, "state", r->group.state);
    rw_json_str(j, "assignor", r->group.assignor.n > 0 ? r->group.assignor : RW_STR_NULL);
    rw_json_known(j, "member_count", r->members);
    rw_json_known(j, "lag", r->lag);
    rw_json_known(j, "lag_ms", r->lag_ms);
    rw_json_int(j, "deleted", r->deleted);
}

static void json_details(struct rw_json *j, const struct report *r)
{
    const struct rw_described_group *g = &r->group;
    rw_json_array(j, "members");
    for (int i = 0; i < g->n_members; i++) {
        rw_json_object(j, NULL);
        rw_json_str(j, "member_id", g->members[i].id);
        rw_json_str(j, "instance_id", g->members[i].instance_id);
        rw_json_str(j, "client_id", g->members[i].client_id);
        rw_json_str(j, "host", g->members[i].host);
        rw_json_end(j);
    }
    rw_json_end(j);
    rw_json_array(j, "partitions");
    for (int i = 0; i < g->partitions.n; i++) {
        const struct rw_position *p = &g->partitions.v[i];
        rw_json_object(j, NULL);
        rw_json_cstr(j, "topic", p->topic);
        rw_json_int(j, "partition", p->partition);
        rw_json_known(j, "committed", p->offset);
        rw_json_known(j, "start", r->lags[i].start);
        rw_json_known(j, "end", r->lags[i].end);
        rw_json_known(j, "lag", r->lags[i].records);
        rw_json_known(j, "lag_ms", r->lags[i].ms);
        rw_json_int(j, "deleted", r->lags[i].deleted);
        rw_json_str(j, "member_id", p->member < 0 ? RW_STR_NULL : g->members[p->member].id);
        rw_json_end(j);
    }
    rw_json_end(j);
}

/* ---- tables ---- */

static void text_cell(struct rw_table *t, struct rw_str text)
{
    rw_table_cell_n(t, text.p, text.n > 0 ? text.n : -1);
}

static void time_cell(struct rw_cli *cli, struct rw_table *t, int64_t ms)
{
    char text[RW_HUMAN_SIZE];
    if (ms <= 0 || rw_cli_plain(cli))
        rw_table_cell_known(t, ms);
    else
        rw_table_cell(t, "%s", rw_human_ms(text, ms));
}

/* Tables with headings are set apart by an empty line. */
static void print_table(struct rw_cli *cli, struct rw_table *t)
{
    if (t->n_cells > 0 && rw_cli_out(cli)->n > 0 && !rw_cli_plain(cli))
        rw_buf_add_u8(rw_cli_out(cli), '\n');
    if (t->n_cells > 0)
        rw_cli_print_table(cli, t);
    rw_table_deinit(t);
}

static const char *const summary_columns[] = {"GROUP",    "TYPE", "STATE",     "ASSIGNOR",
                                              ">MEMBERS", ">LAG", ">TIME-LAG", NULL};

static void summary_row(struct rw_cli *cli, struct rw_table *t, const struct report *r)
{
    text_cell(t, rw_str(r->group.name));
    text_cell(t, r->group.type);
    text_cell(t, r->group.state);
    text_cell(t, r->group.assignor);
    rw_table_cell_known(t, r->members);
    rw_table_cell_known(t, r->lag);
    time_cell(cli, t, r->lag_ms);
}

static void note_deleted(struct rw_cli *cli, const struct report *r)
{
    if (r->deleted > 0)
        rw_cli_note(cli,
                    "group %s: %" PRId64 " records of its LAG were deleted before it read them",
                    r->group.name, r->deleted);
}

static void print_members(struct rw_cli *cli, const struct rw_described_group *g)
{
    struct rw_table t;
    rw_table_init(&t,
                  (const char *[]){"MEMBER", "INSTANCE", "CLIENT", "HOST", ">PARTITIONS", NULL});
    for (int i = 0; i < g->n_members; i++) {
        int owned = 0;
        for (int k = 0; k < g->partitions.n; k++)
            owned += g->partitions.v[k].member == i;
        text_cell(&t, g->members[i].id);
        text_cell(&t, g->members[i].instance_id);
        text_cell(&t, g->members[i].client_id);
        text_cell(&t, g->members[i].host);
        rw_table_cell_known(&t, rw_str_is(g->type, "share") ? -1 : owned);
    }
    print_table(cli, &t);
}

static void print_partitions(struct rw_cli *cli, const struct report *r)
{
    struct rw_table t;
    rw_table_init(&t, (const char *[]){"TOPIC", ">PARTITION", ">COMMITTED", ">START", ">END",
                                       ">LAG", ">TIME-LAG", "MEMBER", NULL});
    for (int i = 0; i < r->group.partitions.n; i++) {
        const struct rw_position *p = &r->group.partitions.v[i];
        text_cell(&t, rw_str(p->topic));
        rw_table_cell_known(&t, p->partition);
        rw_table_cell_known(&t, p->offset);
        rw_table_cell_known(&t, r->lags[i].start);
        rw_table_cell_known(&t, r->lags[i].end);
        rw_table_cell_known(&t, r->lags[i].records);
        time_cell(cli, &t, r->lags[i].ms);
        text_cell(&t, p->member < 0 ? RW_STR_NULL : r->group.members[p->member].id);
    }
    print_table(cli, &t);
}

/* ---- list ---- */

#define STATES                                                                                     \
    "Stable|Empty|PreparingRebalance|CompletingRebalance|Assigning|Reconciling|NotReady|Dead"

static bool is_a_state(const char *name)
{
    const size_t n = strlen(name);
    for (const char *state = STATES; *state; state += strcspn(state, "|"), state += *state == '|')
        if (strcspn(state, "|") == n && strncasecmp(state, name, n) == 0)
            return true;
    return false;
}

static void keep_in_state(struct rw_group_list *l, const char *state)
{
    const size_t n = strlen(state);
    int kept = 0;
    for (int i = 0; i < l->n; i++)
        if ((size_t)l->groups[i].state.n == n && strncasecmp(l->groups[i].state.p, state, n) == 0)
            l->groups[kept++] = l->groups[i];
    l->n = kept;
}

static bool reads_topic(const struct rw_described_group *g, const char *topic)
{
    for (int i = 0; i < g->partitions.n; i++)
        if (strcmp(g->partitions.v[i].topic, topic) == 0)
            return true;
    return false;
}

static void print_list(struct rw_cli *cli, const struct rw_group_list *l)
{
    const char *topic = rw_cli_string(cli, "topic", NULL);
    struct rw_table table;
    struct rw_json json;
    rw_table_init(&table, summary_columns);
    if (rw_cli_json(cli))
        json = rw_json_begin_array(rw_cli_out(cli), 2);
    for (int i = 0; i < l->n; i++) {
        struct report r = {l->groups[i], .lags = l->lags[i]};
        if (topic && !reads_topic(&r.group, topic))
            continue;
        sum_up(&r);
        if (!rw_cli_json(cli)) {
            summary_row(cli, &table, &r);
            note_deleted(cli, &r);
            continue;
        }
        rw_json_object(&json, NULL);
        json_summary(&json, &r);
        rw_json_end(&json);
    }
    if (rw_cli_json(cli)) {
        rw_json_finish(&json);
    } else if (table.n_cells == 0 && l->n_gaps == 0) {
        rw_cli_note(cli, "%s",
                    topic || rw_cli_has(cli, "state")
                        ? "no group matches"
                        : "no groups; rollway consume TOPIC -g GROUP creates one");
    }
    print_table(cli, &table);
}

static int list_groups(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    const char *state = rw_cli_string(cli, "state", NULL);
    struct rw_group_list l;
    if (state && !is_a_state(state))
        return rw_cli_usage(cli, "--state must be one of " STATES ", not '%s'", state);
    int rc = rw_group_list_ask(client->cluster, arena, &l, &client->err);
    if (rc == RW_OK && state)
        keep_in_state(&l, state);
    if (rc == RW_OK)
        rc = rw_group_list_describe(&l, &client->err);
    if (rc != RW_OK)
        return rw_cli_client_fail(client, rc);
    print_list(cli, &l);
    for (int i = 0; i < l.n_gaps; i++)
        rw_cli_fail(cli, RW_EXIT_PARTLY, NULL, "%s", l.gaps[i]);
    return l.n_gaps ? RW_EXIT_PARTLY : RW_EXIT_OK;
}

/* ---- describe ---- */

static int describe_group(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct report r = {.group.name = rw_cli_operand(cli, 0)};
    int rc = fill_report(client, arena, &r);
    if (rc != RW_OK)
        return rw_cli_client_fail(client, rc);
    if (rw_cli_json(cli)) {
        struct rw_json json = rw_json_begin_object(rw_cli_out(cli), 2);
        json_summary(&json, &r);
        json_details(&json, &r);
        rw_json_finish(&json);
        return RW_EXIT_OK;
    }
    if (!rw_cli_plain(cli)) {
        struct rw_table summary;
        rw_table_init(&summary, summary_columns);
        summary_row(cli, &summary, &r);
        print_table(cli, &summary);
        print_members(cli, &r.group);
    }
    print_partitions(cli, &r);
    note_deleted(cli, &r);
    if (r.lag >= 0 && r.uncommitted > 0 && !rw_cli_plain(cli))
        rw_cli_note(cli,
                    "the group's LAG includes all %" PRId64
                    " records of the partitions without a commit",
                    r.uncommitted);
    return RW_EXIT_OK;
}

/* ---- the commands ---- */

static const struct rw_option list_options[] = {
    {"topic", 't', RW_OPT_STRING, "TOPIC", "only groups that read this topic", "topic"},
    {"state", 's', RW_OPT_STRING, "STATE", "only groups in this state, e.g. Stable, Empty", STATES},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

static const struct rw_example list_examples[] = {
    {"rollway group list -t orders", "the groups that read orders, with their lag"},
    {"rollway group list -s empty", "groups without members"},
    {NULL, NULL}};

const struct rw_command rw_cmd_group_list = {
    .name = "group list",
    .aliases = "groups list, group ls",
    .summary = "list consumer groups with their lag",
    .text =
        "LAG is the sum over a group's partitions, and TIME-LAG is the maximum. The lag of a "
        "partition without a committed offset is counted from its start. A value that cannot be "
        "determined is shown as - and reported on standard error, and the exit status is then 7.",
    .options = list_options,
    .examples = list_examples,
    .run_with_client = list_groups,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

static const struct rw_example describe_examples[] = {
    {"rollway group describe billing",
     "show the members, and the committed offset in each partition"},
    {NULL, NULL}};

const struct rw_command rw_cmd_group_describe = {
    .name = "group describe",
    .aliases = "groups describe",
    .operands = "GROUP",
    .operands_complete = "group",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "show a group's members, offsets and lag",
    .text = "LAG is the number of offsets from the committed offset to the end of the partition. "
            "It includes the offsets of transaction markers, of records removed by compaction, and "
            "of records that were deleted unread, which --json counts as deleted. TIME-LAG is the "
            "age of the "
            "first remaining unread record according to its timestamp, or 0 if there is none. Both "
            "are shown "
            "as - for a partition without a committed offset. The group's total counts such a "
            "partition from its start, unless the group has no committed offsets at all.\n\n"
            "--plain prints the partitions only, with TIME-LAG in milliseconds.",
    .examples = describe_examples,
    .run_with_client = describe_group,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
