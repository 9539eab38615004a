/* rollway log compare: each replica of a partition against the first one that can be read. */
#include "cli/commands.h"

#include <inttypes.h>
#include <string.h>
#include "base/json.h"
#include "cli/gone.h"
#include "cli/log/common.h"
#include "cli/log/difference.h"
#include "cli/ranges.h"
#include "client/admin/configure.h"

/* One partition: on brokers if `topic` is set, else in the operands or in their folder `name`. */
struct subject {
    struct rw_cli_client *client;
    const char *name;
    struct rw_topic *topic;
    int32_t partition;
    bool is_compacted, is_in_data_dirs;
    int n; /* replicas */
};

struct opened {
    struct rw_replica_reader reader;
    struct rw_path name;
};

static int open_replica(const struct subject *s, int i, struct opened *o, struct rw_client_err *err)
{
    int rc;
    if (s->topic) {
        const int32_t node = s->topic->partitions[s->partition].replicas[i];
        snprintf(o->name.s, sizeof(o->name.s), "broker %" PRId32, node);
        rc = rw_replica_open_remote(&o->reader, s->client->cluster, s->topic, s->partition, node,
                                    err);
    } else {
        snprintf(o->name.s, sizeof(o->name.s), "%s%s%s", rw_cli_operand(s->client->cli, i),
                 s->is_in_data_dirs ? "/" : "", s->is_in_data_dirs ? s->name : "");
        rc = rw_replica_open_folder(&o->reader, NULL, o->name.s, err);
        if (!rc)
            rc = rw_replica_check_end(&o->reader, err);
    }
    o->reader.name = o->name.s;
    const struct rw_client_err why = *err;
    return rc ? rw_client_fail(err, rc, "%s: %s", o->name.s, why.text) : RW_OK;
}

struct verdict {
    int compared;       /* replicas that were found equal */
    int64_t start, end; /* what all of them cover */
    int64_t furthest;
    struct rw_client_err err; /* a difference, else the first failure */
};

static void narrow(struct verdict *v, const struct rw_replica_reader *r)
{
    v->start = r->start > v->start ? r->start : v->start;
    v->end = r->end < v->end ? r->end : v->end;
    v->furthest = r->end > v->furthest ? r->end : v->furthest;
}

/* A data directory without the partition is no replica of it. */
static bool is_replica(const struct subject *s, int i)
{
    struct rw_path path;
    return !s->is_in_data_dirs ||
           (!rw_path_join(&path, rw_cli_operand(s->client->cli, i), s->name, NULL) &&
            rw_log_is_log_dir(path.s));
}

static struct verdict judge(const struct subject *s)
{
    struct verdict v = {.end = INT64_MAX};
    for (int i = 0, first = -1; i < s->n && v.err.code != RW_E_CORRUPT && !rw_cli_interrupted();
         i++) {
        struct opened a = {0}, b = {0};
        struct rw_client_err err = {0};
        if (!is_replica(s, i))
            continue;
        int rc = open_replica(s, i, &b, &err);
        if (!rc && first >= 0 && !(rc = open_replica(s, first, &a, &err)))
            rc = rw_replicas_compare(
                &a.reader, &b.reader,
                s->is_compacted || a.reader.is_compacted || b.reader.is_compacted, &err);
        if (!rc) {
            first = first < 0 ? i : first;
            v.compared++;
            narrow(&v, &b.reader);
        } else if (!v.err.code || rc == RW_E_CORRUPT) {
            v.err = err;
        }
        rw_replica_close(&a.reader);
        rw_replica_close(&b.reader);
    }
    v.start = v.start < v.end ? v.start : v.end;
    return v;
}

static void print_json(struct rw_buf *out, const char *name, const struct verdict *v)
{
    struct rw_json j = rw_json_begin_object(out, 0);
    rw_json_cstr(&j, "log", name);
    rw_json_cstr(&j, "result",
                 v->err.code == RW_E_CORRUPT ? "different"
                 : v->err.code               ? "unknown"
                                             : "equal");
    rw_json_int(&j, "replicas", v->compared);
    rw_json_int(&j, "start_offset", v->compared ? v->start : -1);
    rw_json_int(&j, "end_offset", v->compared ? v->end : -1);
    rw_json_int(&j, "furthest_offset", v->compared ? v->furthest : -1);
    rw_json_cstr(&j, "problem", v->err.code ? v->err.text : NULL);
    rw_json_end(&j);
}

/* Returns the worse of `worst` and its own exit code. */
static int compare(const struct subject *s, int worst)
{
    struct rw_cli *cli = s->client->cli;
    struct rw_buf *out = rw_cli_out(cli);
    const struct verdict v = judge(s);
    if (rw_cli_interrupted())
        return RW_EXIT_INTERRUPTED;
    if (v.err.code && s->topic && rw_cli_operand_count(cli) == 0 &&
        rw_cli_topic_is_gone(s->client, s->topic->name))
        return worst;
    if (rw_cli_json(cli))
        print_json(out, s->name, &v);
    else if (v.err.code)
        rw_buf_printf(out, "%s: %s: %s", s->name,
                      v.err.code == RW_E_CORRUPT ? "DIFFERENT" : "not all compared", v.err.text);
    else if (v.compared < 2)
        rw_buf_printf(out, "%s: only one replica", s->name);
    else
        rw_buf_printf(out, "%s: %d replicas are equal from offset %" PRId64 " to %" PRId64, s->name,
                      v.compared, v.start, v.end);
    if (!rw_cli_json(cli) && !v.err.code && v.furthest > v.end)
        rw_buf_printf(out, "; one is %" PRId64 " behind", v.furthest - v.end);
    rw_buf_add_u8(out, '\n');
    const int exit_code = rw_cli_flush(cli)            ? RW_EXIT_FAILED
                          : v.err.code == RW_E_CORRUPT ? RW_EXIT_UNHEALTHY
                          : v.err.code                 ? RW_EXIT_PARTLY
                                                       : RW_EXIT_OK;
    return exit_code > worst ? exit_code : worst;
}

/* ---- on brokers ---- */

static int ask_compaction(struct subject *s, struct rw_arena *arena)
{
    struct rw_str key = RW_STR_LIT("cleanup.policy");
    const struct rw_settings_query query = {RW_OF_TOPIC(s->topic->name), &key, 1};
    const struct rw_describe_configs_response_resource *all = NULL;
    rw_arena_reset(arena);
    const int rc = rw_admin_ask_settings(&s->client->admin, RW_ANY_NODE, query, arena, &all);
    s->is_compacted = !rc && rw_settings_are_compacting(all);
    return rc;
}

static int compare_topics(struct rw_cli_client *client, struct rw_arena *arena)
{
    struct rw_name_list topics = {NULL, 0};
    char name[300];
    int worst = RW_EXIT_OK, rc = rw_cli_topics(client, 0, false, true, &topics);
    for (int i = 0; !rc && i < topics.n && worst != RW_EXIT_INTERRUPTED; i++) {
        struct subject s = {.client = client, .name = name};
        int code =
            rw_cluster_get_topic(client->cluster, topics.v[i], false, &s.topic, &client->err);
        if (!code)
            code = ask_compaction(&s, arena);
        rc = code ? rw_cli_client_fail(client, code) : RW_EXIT_OK;
        for (; !rc && s.partition < s.topic->n_partitions; s.partition++) {
            snprintf(name, sizeof(name), "%s-%" PRId32, s.topic->name, s.partition);
            s.n = s.topic->partitions[s.partition].n_replicas;
            worst = compare(&s, worst);
        }
    }
    rw_name_list_deinit(&topics);
    return rc ? rc : worst;
}

/* ---- in folders ---- */

static int compare_data_dirs(struct subject *s)
{
    struct rw_cli *cli = s->client->cli;
    int worst = RW_EXIT_OK, found = 0;
    s->is_in_data_dirs = true;
    for (int i = 0; i < s->n; i++) {
        struct log_names names;
        const int rc = rw_log_names(rw_cli_operand(cli, i), rw_log_name_may_be_log, &names);
        if (rc)
            return rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "cannot list %s: %s",
                               rw_cli_operand(cli, i), rw_code_text(rc));
        for (size_t k = 0; k < names.n; k++) {
            int first = 0;
            for (s->name = names.at[k]; first <= i && !is_replica(s, first);)
                first++;
            found += first == i;
            worst = first == i ? compare(s, worst) : worst;
        }
        rw_log_names_free(&names);
    }
    return found
               ? worst
               : rw_cli_fail(cli, RW_EXIT_NOT_FOUND, NULL, "there is no log in these directories");
}

static int compare_operands(struct rw_cli *cli, struct rw_cli_client *client,
                            struct rw_arena *arena)
{
    struct subject s = {.client = client, .n = rw_cli_operand_count(cli)};
    int paths = 0, logs = 0;
    for (int i = 0; i < s.n; i++) {
        paths += strchr(rw_cli_operand(cli, i), '/') != NULL;
        logs += rw_log_is_log_dir(rw_cli_operand(cli, i));
    }
    if (paths == 0)
        return compare_topics(client, arena);
    if (s.n < 2 || (logs > 0 && logs < s.n))
        return rw_cli_usage(cli, "give two or more logs, or two or more data directories");
    s.name = rw_cli_operand(cli, 0);
    return logs ? compare(&s, RW_EXIT_OK) : compare_data_dirs(&s);
}

static const struct rw_example examples[] = {
    {"rollway log compare orders", "the replicas of one topic, on running brokers"},
    {"rollway log compare ./node-1 ./node-2 ./node-3", "all partitions in these data directories"},
    {NULL, NULL}};

const struct rw_command rw_cmd_log_compare = {
    .name = "log compare",
    .operands = "TOPIC...",
    .operands_complete = "topic",
    .operands_max = -1,
    .summary = "check that the replicas of partitions are identical",
    .text = "Reads every replica of the given topics (default: all topics) up to its high "
            "watermark, and compares them record by record. An operand that contains a slash is "
            "treated as a log directory or data directory.\n\n"
            "Differences caused by segment rolling, compaction, retention or replication lag are "
            "allowed. The exit status is 8 if replicas differ or one is corrupt, and 7 if one "
            "could not be read.",
    .examples = examples,
    .run_with_client = compare_operands,
};
