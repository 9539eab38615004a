/* rollway topic list and describe. */
#include "cli/commands.h"

#include <inttypes.h>
#include <string.h>
#include "admin/reassignments.h"
#include "cli/admin/describe_configs.h"
#include "cli/admin/replica_states.h"
#include "cli/admin/trash.h"
#include "base/json.h"
#include "cli/gone.h"
#include "cli/ranges.h"
#include "cli/table.h"
#include "client/consumer.h"
#include "client/lag.h"
#include "health/replicas.h"
#include "wire/error.h"

static int min_replicas(const struct rw_topic *t)
{
    int n = t->n_partitions ? INT32_MAX : 0;
    for (int32_t i = 0; i < t->n_partitions; i++)
        if (t->partitions[i].n_replicas < n)
            n = t->partitions[i].n_replicas;
    return n;
}

/* ---- list ---- */

struct ailing {
    int leaderless, under; /* partitions */
};

/* NULL: they are not known. The list must come also while no controller answers. */
static const struct rw_list_partition_reassignments_response *ask_for_moves(struct rw_cli_client *c,
                                                                            struct rw_arena *arena)
{
    void *response = NULL;
    const int rc =
        rw_admin_ask_once(&c->admin, RW_CONTROLLER, rw_build_list_moves(arena, 2000), &response);
    const struct rw_list_partition_reassignments_response *m = response;
    if (rc == RW_OK && !m->error_code)
        return m;
    rw_cli_note(c->cli,
                "cannot list reassignments, so partitions that are being reassigned may be counted "
                "as under-replicated: %s",
                rc ? c->err.text : rw_kerr_name(m->error_code));
    return NULL;
}

/* For each topic of the list. */
static struct ailing *count_ailing(struct rw_cli_client *c, const struct rw_name_list *l,
                                   bool is_shown, struct rw_arena *arena)
{
    const struct rw_list_partition_reassignments_response *moves =
        is_shown && rw_cli_lacks_replicas(c->cluster) ? ask_for_moves(c, arena) : NULL;
    struct ailing *counts = rw_arena_array(arena, (size_t)l->n + 1, sizeof(*counts));
    struct rw_health_facts f = {.topics =
                                    rw_arena_array(arena, (size_t)l->n + 1, sizeof(*f.topics))};
    for (int i = 0; is_shown && i < l->n; i++) {
        const struct rw_topic *t = rw_cluster_topic(c->cluster, l->v[i]);
        f.topics[f.n_topics++] =
            (struct rw_health_topic){.name = t->name,
                                     .n_partitions = t->n_partitions,
                                     .partitions = rw_cli_replica_states(t, arena)};
    }
    rw_cli_mark_moves(&f, moves);
    for (int i = 0; i < f.n_topics; i++)
        for (int32_t k = 0; k < f.topics[i].n_partitions; k++) {
            counts[i].leaderless += f.topics[i].partitions[k].leader < 0;
            counts[i].under += rw_is_under_replicated(&f.topics[i].partitions[k]);
        }
    return counts;
}

static void list_json(struct rw_cli_client *c, const struct rw_name_list *l,
                      const struct ailing *counts)
{
    struct rw_json j = rw_json_begin_array(rw_cli_out(c->cli), 2);
    for (int i = 0; i < l->n; i++) {
        const struct rw_topic *t = rw_cluster_topic(c->cluster, l->v[i]);
        char id[RW_UUID_TEXT_SIZE];
        rw_uuid_format(t->id, id);
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "topic", t->name);
        rw_json_cstr(&j, "id", rw_uuid_is_zero(t->id) ? NULL : id);
        rw_json_int(&j, "partitions", t->n_partitions);
        rw_json_int(&j, "replicas", min_replicas(t));
        rw_json_bool(&j, "internal", t->internal);
        rw_json_int(&j, "leaderless_partitions", counts[i].leaderless);
        rw_json_int(&j, "under_replicated_partitions", counts[i].under);
        rw_json_end(&j);
    }
    rw_json_finish(&j);
}

static void list_text(struct rw_cli_client *c, const struct rw_name_list *l,
                      const struct ailing *counts, bool everything)
{
    static const char *const names[] = {"TOPIC", ">PARTITIONS", ">REPLICAS", NULL};
    static const char *const detailed[] = {"TOPIC",       ">PARTITIONS",       ">REPLICAS",
                                           ">LEADERLESS", ">UNDER-REPLICATED", NULL};
    static const char *const wide[] = {
        "TOPIC",    ">PARTITIONS", ">REPLICAS", ">LEADERLESS", ">UNDER-REPLICATED",
        "INTERNAL", "ID",          NULL};
    struct rw_table t;
    bool all = everything || rw_cli_has(c->cli, "detailed");
    rw_table_init(&t, everything ? wide : all ? detailed : names);
    for (int i = 0; i < l->n; i++) {
        const struct rw_topic *topic = rw_cluster_topic(c->cluster, l->v[i]);
        rw_table_cell(&t, "%s", topic->name);
        rw_table_cell(&t, "%d", topic->n_partitions);
        rw_table_cell(&t, "%d", min_replicas(topic));
        if (all) {
            rw_table_cell(&t, "%d", counts[i].leaderless);
            rw_table_cell(&t, "%d", counts[i].under);
        }
        if (everything) {
            char id[RW_UUID_TEXT_SIZE];
            rw_uuid_format(topic->id, id);
            rw_table_cell(&t, "%s", topic->internal ? "yes" : "-");
            rw_table_cell(&t, "%s", rw_uuid_is_zero(topic->id) ? "-" : id);
        }
    }
    rw_cli_print_table(c->cli, &t);
    rw_table_deinit(&t);
}

static int list_topics(struct rw_cli *cli, struct rw_cli_client *c, struct rw_arena *arena)
{
    struct rw_name_list l = {NULL, 0};
    bool wide = false;
    int rc = rw_cli_wide(cli, &wide);
    if (rc == RW_EXIT_OK && rw_cli_has(cli, "deleted"))
        return rw_cli_list_deleted(c, arena);
    if (rc == RW_EXIT_OK)
        rc = rw_cli_topics(c, 0, rw_cli_has(cli, "regex"), rw_cli_has(cli, "internal"), &l);
    int named = rw_cli_has(cli, "regex") ? 0 : rw_cli_operand_count(cli);
    for (int i = 0; rc == RW_EXIT_OK && i < named; i++) {
        struct rw_topic *t;
        int code = rw_cluster_get_topic(c->cluster, l.v[i], false, &t, &c->err);
        if (code != RW_OK)
            rc = rw_cli_client_fail(c, code);
    }
    const bool has_counts = wide || rw_cli_json(cli) || rw_cli_has(cli, "detailed");
    const struct ailing *counts = rc == RW_EXIT_OK ? count_ailing(c, &l, has_counts, arena) : NULL;
    if (rc == RW_EXIT_OK && rw_cli_json(cli))
        list_json(c, &l, counts);
    else if (rc == RW_EXIT_OK && (l.n > 0 || rw_cli_plain(cli)))
        list_text(c, &l, counts, wide);
    else if (rc == RW_EXIT_OK)
        rw_cli_note(cli, "no topics yet; rollway topic create NAME creates one");
    rw_name_list_deinit(&l);
    return rc;
}

/* ---- describe ---- */

struct describe {
    struct rw_cli_client *client;
    struct rw_topic *topic;
    bool summary, configs, partitions, wide;
    int64_t *starts, *ends, *stable; /* of `topic` */
    struct rw_arena arena;
    struct rw_positions all; /* the partitions of all topics, which are asked for together */
    int64_t *all_starts, *all_ends, *all_stable;
};

/* A topic that is missing is reported in its turn. */
static int ask_for_offsets(struct describe *d, const struct rw_name_list *names)
{
    struct rw_cluster *c = d->client->cluster;
    struct rw_client_err *err = &d->client->err;
    struct rw_topic *t;
    int rc = rw_cluster_refresh(c, (const char *const *)names->v, names->n, false, err);
    for (int i = 0; rc == RW_OK && i < names->n; i++) {
        if (rw_cluster_get_topic(c, names->v[i], false, &t, err) != RW_OK)
            continue;
        for (int32_t k = 0; k < t->n_partitions; k++)
            (void)rw_positions_add(&d->all, &d->arena, rw_str(t->name), k);
    }
    rw_positions_sort(&d->all);
    int64_t **const into[] = {&d->all_starts, &d->all_ends, &d->all_stable};
    for (int k = 0; k < 3 && rc == RW_OK; k++)
        rc =
            rw_positions_look_up_briefly(c, &d->all, k == 0 ? RW_OFFSET_EARLIEST : RW_OFFSET_LATEST,
                                         k == 2, &d->arena, into[k], err);
    return rc;
}

/* A partition without a leader has no offsets to tell; the others shall be shown. */
static int take_offsets(struct describe *d)
{
    const int n = d->topic->n_partitions;
    d->starts = rw_arena_array(&d->arena, (size_t)n * 3 + 1, sizeof(*d->starts));
    d->ends = d->starts + n;
    d->stable = d->ends + n;
    for (int i = 0; i < n; i++) {
        const struct rw_position *p = rw_positions_find(&d->all, rw_str(d->topic->name), i);
        const ptrdiff_t at = p ? p - d->all.v : 0;
        const bool is_known = p && d->all_starts[at] >= 0 && d->all_ends[at] >= 0;
        d->starts[i] = is_known ? d->all_starts[at] : -1;
        d->ends[i] = is_known ? d->all_ends[at] : -1;
        d->stable[i] = is_known ? d->all_stable[at] : -1;
        if (!is_known)
            rw_cli_note(d->client->cli, "the offsets of %s-%d are not known: %s", d->topic->name, i,
                        d->topic->partitions[i].leader < 0 ? "it has no leader"
                                                           : "its leader did not return them");
    }
    return RW_OK;
}

static void partitions_json(struct describe *d, struct rw_json *j)
{
    rw_json_array(j, "partitions");
    for (int32_t i = 0; i < d->topic->n_partitions; i++) {
        const struct rw_topic_partition *p = &d->topic->partitions[i];
        rw_json_object(j, NULL);
        rw_json_int(j, "partition", i);
        rw_json_int(j, "leader", p->leader);
        rw_json_int(j, "leader_epoch", p->leader_epoch);
        rw_json_ids(j, "replicas", p->replicas, p->n_replicas);
        rw_json_ids(j, "isr", p->isr, p->n_isr);
        rw_json_int(j, "log_start_offset", d->starts[i]);
        rw_json_int(j, "last_stable_offset", d->stable[i]);
        rw_json_int(j, "high_watermark", d->ends[i]);
        rw_json_ids(j, "offline", p->offline, p->n_offline);
        const struct rw_node *leader = rw_cluster_node(d->client->cluster, p->leader);
        rw_json_cstr(j, "leader_host", leader ? leader->host : NULL);
        rw_json_known(j, "leader_port", leader ? leader->port : -1);
        rw_json_end(j);
    }
    rw_json_end(j);
}

static void wide_cells(struct describe *d, struct rw_table *t, int32_t i)
{
    const struct rw_topic_partition *p = &d->topic->partitions[i];
    const struct rw_node *leader = rw_cluster_node(d->client->cluster, p->leader);
    rw_table_cell(t, "%" PRId64, d->ends[i] > 0 ? d->ends[i] - d->starts[i] : 0);
    if (p->n_offline > 0)
        rw_table_cell_ids(t, p->offline, p->n_offline);
    else
        rw_table_cell(t, "-");
    if (leader)
        rw_table_cell(t, strchr(leader->host, ':') ? "[%s]:%d" : "%s:%d", leader->host,
                      leader->port);
    else
        rw_table_cell(t, "-");
}

static void partitions_text(struct describe *d)
{
    static const char *const names[] = {">PARTITION", ">LEADER",    ">EPOCH", "REPLICAS",
                                        "ISR",        ">LOG START", ">LSO",   ">HIGH WATERMARK",
                                        NULL};
    static const char *const all[] = {
        ">PARTITION",      ">LEADER",  ">EPOCH",  "REPLICAS",       "ISR", ">LOG START", ">LSO",
        ">HIGH WATERMARK", ">OFFSETS", "OFFLINE", "LEADER ADDRESS", NULL};
    struct rw_table t;
    struct rw_cli *cli = d->client->cli;
    rw_table_init(&t, d->wide ? all : names);
    for (int32_t i = 0; i < d->topic->n_partitions; i++) {
        const struct rw_topic_partition *p = &d->topic->partitions[i];
        rw_table_cell(&t, "%d", i);
        rw_table_cell(&t, "%d", p->leader);
        rw_table_cell(&t, "%d", p->leader_epoch);
        rw_table_cell_ids(&t, p->replicas, p->n_replicas);
        rw_table_cell_ids(&t, p->isr, p->n_isr);
        rw_table_cell(&t, "%" PRId64, d->starts[i]);
        rw_table_cell(&t, "%" PRId64, d->stable[i]);
        rw_table_cell(&t, "%" PRId64, d->ends[i]);
        if (d->wide)
            wide_cells(d, &t, i);
    }
    rw_cli_print_table(cli, &t);
    rw_table_deinit(&t);
}

static void summary_text(struct describe *d)
{
    char id[RW_UUID_TEXT_SIZE];
    int64_t records = 0;
    bool is_whole = true;
    rw_uuid_format(d->topic->id, id);
    for (int32_t i = 0; i < d->topic->n_partitions; i++) {
        records += d->ends[i] - d->starts[i];
        is_whole &= d->ends[i] >= 0;
    }
    rw_buf_printf(rw_cli_out(d->client->cli),
                  "topic       %s\nid          %s\npartitions  %d\nreplicas    %d\n"
                  "offsets     %s%" PRId64 "\n",
                  d->topic->name, id, d->topic->n_partitions, min_replicas(d->topic),
                  is_whole ? "" : "at least ", records);
    if (d->topic->internal)
        rw_buf_add_str(rw_cli_out(d->client->cli), "internal    yes\n");
}

static int describe_text(struct describe *d)
{
    struct rw_buf *out = rw_cli_out(d->client->cli);
    int code = RW_OK;
    if (d->summary)
        summary_text(d);
    if (d->partitions) {
        rw_buf_add_str(out, d->summary ? "\n" : "");
        partitions_text(d);
    }
    if (d->configs) {
        rw_buf_add_str(out, d->summary || d->partitions ? "\n" : "");
        code = rw_cli_configs(d->client, RW_RESOURCE_TOPIC, d->topic->name, NULL, d->wide, NULL);
    }
    return code;
}

static int describe_json(struct describe *d, struct rw_json *j)
{
    char id[RW_UUID_TEXT_SIZE];
    int code = RW_OK;
    rw_uuid_format(d->topic->id, id);
    rw_json_object(j, NULL);
    rw_json_cstr(j, "topic", d->topic->name);
    rw_json_cstr(j, "id", rw_uuid_is_zero(d->topic->id) ? NULL : id);
    rw_json_bool(j, "internal", d->topic->internal);
    rw_json_int(j, "replicas", min_replicas(d->topic));
    partitions_json(d, j);
    if (d->configs)
        code = rw_cli_configs(d->client, RW_RESOURCE_TOPIC, d->topic->name, NULL, false, j);
    rw_json_end(j);
    return code;
}

static int describe_topic(struct describe *d, const char *name, struct rw_json *j)
{
    int code = rw_cluster_get_topic(d->client->cluster, name, false, &d->topic, &d->client->err);
    if (code == RW_OK)
        code = take_offsets(d);
    if (code == RW_OK)
        code = j ? describe_json(d, j) : describe_text(d);
    return code;
}

static int describe_topics(struct rw_cli *cli, struct rw_cli_client *client, struct rw_arena *arena)
{
    struct describe d = {.client = client};
    struct rw_name_list l = {NULL, 0};
    struct rw_json j = {0};
    bool json = rw_cli_json(cli), all = rw_cli_has(cli, "all");
    int code = RW_OK;
    (void)arena;
    int rc = rw_cli_wide(cli, &d.wide);
    d.configs = all || rw_cli_has(cli, "configs");
    d.partitions = all || rw_cli_has(cli, "partitions") ||
                   (!rw_cli_has(cli, "configs") && !rw_cli_has(cli, "summary"));
    d.summary =
        all || rw_cli_has(cli, "summary") ||
        (!rw_cli_has(cli, "configs") && !rw_cli_has(cli, "partitions") && !rw_cli_plain(cli));
    if (rc == RW_EXIT_OK)
        rc = rw_cli_topics(client, 0, rw_cli_has(cli, "regex"), false, &l);
    if (rc == RW_EXIT_OK)
        code = ask_for_offsets(&d, &l);
    if (rc == RW_EXIT_OK && json)
        j = rw_json_begin_array(rw_cli_out(cli), 2);
    for (int i = 0; rc == RW_EXIT_OK && code == RW_OK && i < l.n; i++) {
        const struct rw_json before = j;
        const size_t printed = rw_cli_out(cli)->n;
        if (printed > 0 && !json)
            rw_buf_add_u8(rw_cli_out(cli), '\n');
        code = describe_topic(&d, l.v[i], json ? &j : NULL);
        if (code && rw_cli_has(cli, "regex") && rw_cli_topic_is_gone(client, l.v[i])) {
            rw_cli_out(cli)->n = printed;
            j = before;
            code = RW_OK;
        }
    }
    if (code != RW_OK) {
        rw_buf_clear(rw_cli_out(cli)); /* half a document helps nobody */
        rc = rw_cli_client_fail(client, code);
    } else if (rc == RW_EXIT_OK && json) {
        rw_json_finish(&j);
    }
    rw_arena_deinit(&d.arena);
    rw_name_list_deinit(&l);
    return rc;
}

static const struct rw_option list_options[] = {
    {"deleted", 0, RW_OPT_FLAG, NULL, "show the deleted topics that can be undeleted", NULL},
    {"detailed", 'd', RW_OPT_FLAG, NULL, "also show unhealthy partitions", NULL},
    RW_OPTION_OUTPUT,
    {"internal", 'i', RW_OPT_FLAG, NULL, "show internal topics too", NULL},
    {"regex", 'r', RW_OPT_FLAG, NULL, "TOPIC is a regular expression", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_topic_list = {
    .name = "topic list",
    .aliases = "topics list, topics, topic ls",
    .operands = "TOPIC...",
    .operands_complete = "topic",
    .operands_max = -1,
    .summary = "list topics",
    .options = list_options,
    .run_with_client = list_topics,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};

static const struct rw_option describe_options[] = {
    {"summary", 's', RW_OPT_FLAG, NULL, "only the summary", NULL},
    {"configs", 'c', RW_OPT_FLAG, NULL, "the configuration", NULL},
    {"partitions", 'p', RW_OPT_FLAG, NULL, "only the partitions", NULL},
    {"all", 'a', RW_OPT_FLAG, NULL, "everything", NULL},
    RW_OPTION_OUTPUT,
    {"regex", 'r', RW_OPT_FLAG, NULL, "TOPIC is a regular expression", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL}};

const struct rw_command rw_cmd_topic_describe = {
    .name = "topic describe",
    .aliases = "topics describe, topic info",
    .operands = "TOPIC...",
    .operands_complete = "topic",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "show a topic's partitions, offsets and configuration",
    .options = describe_options,
    .run_with_client = describe_topics,
    .timeout_ms = RW_CLI_TIMEOUT_MS,
};
