/* rollway cluster mirror: shows the first plan, and makes rounds until the topics are promoted. */
#include "cli/backup/mirroring.h"
#include "cli/commands.h"

static int make_rounds(struct rw_cli *cli, struct rw_cli_mirror *c)
{
    struct rw_mirror *m = &c->mirror;
    int rc = rw_mirror_plan(m);
    c->run.caller.needs_choice = rc == RW_E_INVAL;
    if (rc)
        return rw_cli_restore_status(&c->run, rc);
    rw_progress_end(&c->run.progress);
    rw_cli_restore_print_plan(cli, &m->round->restore.plan);
    if (rw_cli_flush(cli))
        return RW_EXIT_FAILED;
    if (rw_cli_has(cli, "dry") && !m->is_over)
        return rw_cli_restore_status(&c->run, rw_mirror_preflight(m));
    for (; !m->is_over; rc = rw_mirror_plan(m))
        if ((rc = rw_mirror_carry_out(m, rc)) != RW_OK)
            return rw_cli_restore_status(&c->run, rc);
    rw_admin_tell(&c->run.admin, "the topics are promoted, so the mirror ends");
    return rw_cli_mirror_outcome(c);
}

static int run_cluster_mirror(struct rw_cli *cli, struct rw_cli_client *client,
                              struct rw_arena *arena)
{
    struct rw_cli_mirror c = {0};
    const char *metrics = rw_cli_string(cli, "metrics", NULL);
    int status = rw_cli_mirror_begin(&c, client, arena);
    c.run.restore.args.no_acls = !rw_cli_has(cli, "acls");
    status = status ? status : rw_cli_restore_read_replicas(&c.run);
    status = status || !metrics ? status : rw_metrics_server_open(cli, metrics, &c.metrics);
    status = status ? status : rw_cli_mirror_open(&c, rw_cli_string(cli, "from", NULL), arena);
    status = status ? status : make_rounds(cli, &c);
    rw_cli_mirror_close(&c);
    return status;
}

static const struct rw_option options[] = {
    {"from", 0, RW_OPT_STRING, "HOST:PORT,...", "brokers of the source", NULL},
    RW_OPTIONS_OF_MIRROR,
    {"acls", 0, RW_OPT_FLAG, NULL, "add the source's ACLs; none is ever removed", NULL},
    {"replicas", 'r', RW_OPT_INT, "N", "replicas of each new topic; default: as at the source",
     NULL},
    {"metrics", 0, RW_OPT_STRING, "HOST:PORT", "serve GET /metrics at this address, for Prometheus",
     NULL},
    {"dry", 0, RW_OPT_FLAG, NULL, "only show the plan, and check permissions and formats", NULL},
    {0}};

static const struct rw_example examples[] = {
    {"rollway -b new:9092 cluster mirror --from old:9092", "all topics, including future ones"},
    {"rollway cluster mirror --from old:9093 --from-config old.properties orders",
     "one topic, with authentication at the source"},
    {0}};

const struct rw_command rw_cmd_cluster_mirror = {
    .name = "cluster mirror",
    .operands = "TOPIC...",
    .operands_max = -1,
    .summary = "replicate another cluster, preserving offsets",
    .text =
        "Copies committed records from Rollway, or from Apache Kafka 2.1 or later, and preserves "
        "their offsets. New topics and partitions, start offsets, settings, schemas and the "
        "committed offsets of groups are mirrored too. The source is only read. Consumers can read "
        "the copies, but producers wait until `rollway cluster promote`, which also ends this "
        "command.\n\n"
        "The mirror keeps no state of its own, so it may be killed at any time, and two may run at "
        "once. Once it has reached both clusters, it reports each error and retries.\n\n"
        "Records that the source deletes before they are copied are skipped, with a warning. A "
        "partition is stopped if the source was truncated or recreated, or has removed tombstones "
        "that the copy lacks. A topic that exists in this cluster with different records is not "
        "changed. With --dry, the exit code is 7 if a topic could not be mirrored. It is also 7 if "
        "the source may hide something from this user, unless --visible-only is given.",
    .options = options,
    .examples = examples,
    .run_with_client = run_cluster_mirror,
};
