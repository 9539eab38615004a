/* rollway cluster promote: asks, waits for the last records, opens the topics, and shows their
 * ends. */
#include "base/json.h"
#include "cli/backup/mirroring.h"
#include "cli/commands.h"
#include "cli/table.h"
#include "cli/times.h"

enum { WAIT_MS = 60000, IDLE_MS = 5000 };

static void print_json(struct rw_cli *cli, const struct rw_promotion *p)
{
    struct rw_json j = rw_json_begin_array(rw_cli_out(cli), 2);
    for (size_t i = 0; i < p->n_partitions; i++) {
        const struct rw_promoted_partition *row = &p->partitions[i];
        rw_json_object(&j, NULL);
        rw_json_cstr(&j, "topic", row->topic);
        rw_json_int(&j, "partition", row->index);
        rw_json_known(&j, "end", row->end);
        rw_json_known(&j, "missing", row->missing);
        rw_json_known(&j, "last_record_ms", row->last_record_ms);
        rw_json_end(&j);
    }
    rw_json_finish(&j);
}

static void print_table(struct rw_cli *cli, const struct rw_promotion *p)
{
    static const char *const columns[] = {"TOPIC",    ">PARTITION",  ">END",
                                          ">MISSING", "LAST RECORD", NULL};
    struct rw_table table;
    char time[RW_TIME_TEXT];
    rw_table_init(&table, columns);
    for (size_t i = 0; i < p->n_partitions; i++) {
        const struct rw_promoted_partition *row = &p->partitions[i];
        rw_table_cell(&table, "%s", row->topic);
        rw_table_cell_known(&table, row->index);
        rw_table_cell_known(&table, row->end);
        rw_table_cell_known(&table, row->missing);
        rw_table_cell(&table, "%s",
                      row->last_record_ms < 0 ? "-" : rw_format_time(row->last_record_ms, time));
    }
    rw_cli_print_table(cli, &table);
    rw_table_deinit(&table);
}

static int print_partitions(struct rw_cli *cli, struct rw_cli_mirror *c,
                            const struct rw_promotion *p)
{
    rw_progress_end(&c->run.progress);
    (rw_cli_json(cli) ? print_json : print_table)(cli, p);
    return rw_cli_flush(cli) ? RW_EXIT_FAILED : RW_EXIT_OK;
}

static int show(struct rw_cli *cli, struct rw_cli_mirror *c, struct rw_promotion *p)
{
    int rc = rw_mirror_plan(&c->mirror);
    if (c->mirror.is_source_gone) {
        rw_restore_fault(&c->run.caller, NULL, "%s; later records may be missing",
                         c->run.client->err.text);
        rc = RW_OK;
    }
    const struct rw_restore_plan *plan = rc ? NULL : &c->mirror.round->restore.plan;
    for (size_t i = 0; plan && i < plan->n_topics; i++)
        if (plan->topics[i].fate == RW_TOPIC_CREATED)
            rw_admin_tell(&c->run.admin, "%s is not here yet, and would be copied first",
                          plan->topics[i].is->name);
    rc = rc ? rc : rw_promotion_measure(p, &c->mirror);
    return !rc && print_partitions(cli, c, p) ? RW_EXIT_FAILED : rw_cli_restore_status(&c->run, rc);
}

static const char *choose_hint(const struct rw_mirror *m)
{
    if (m->is_source_gone)
        return "run this command where the mirror runs, or name a reachable broker with --from";
    return m->n_faults > 0
               ? "fix that, or leave the topic out with --exclude; --force accepts missing records"
               : "stop the source's clients, or give a longer --wait; --force accepts missing "
                 "records";
}

static int promote(struct rw_cli *cli, struct rw_cli_mirror *c, struct rw_promotion *p)
{
    rw_cli_note(cli, "%s%s will accept writes here, and no longer follow %s", p->topics[0],
                p->n_topics == 1 ? ""
                : p->is_of_all   ? " and all other mirrored topics"
                                 : " and the others",
                c->mirror.source_cluster->options.brokers);
    const int status = rw_cli_confirm(cli, "Promote?");
    if (status)
        return status;
    int rc = rw_promotion_await(p, &c->mirror);
    rw_progress_end(&c->run.progress);
    if (!rc && p->obstacle && !p->is_source_gone && !p->is_forced)
        return rw_cli_fail(cli, RW_EXIT_FAILED, choose_hint(&c->mirror),
                           "nothing was promoted, because %s", p->obstacle);
    rc = rc ? rc : rw_promotion_measure(p, &c->mirror);
    if (!rc)
        rw_promotion_tell_risks(p, &c->mirror);
    rc = rc ? rc : rw_promotion_open(p, &c->mirror);
    if (rc)
        return rw_cli_restore_status(&c->run, rc);
    if (print_partitions(cli, c, p))
        return RW_EXIT_FAILED;
    return !p->obstacle
               ? rw_cli_mirror_outcome(c)
               : rw_cli_fail(
                     cli, RW_EXIT_PARTLY, "keep clients away from the source",
                     "the topics are promoted, but %s: records after these end offsets may be "
                     "missing, including parts of transactions, and groups may read records again",
                     p->obstacle);
}

static int run_cluster_promote(struct rw_cli *cli, struct rw_cli_client *client,
                               struct rw_arena *arena)
{
    struct rw_cli_mirror c = {.mirror.promotes = true};
    struct rw_promotion p = {arena, rw_cli_int(cli, "wait", WAIT_MS),
                             rw_cli_int(cli, "idle", IDLE_MS),
                             .is_forced = rw_cli_has(cli, "force")};
    struct rw_restore_args *args = &c.run.restore.args;
    int status = rw_cli_mirror_begin(&c, client, arena);
    status =
        status ? status : rw_cli_client_status(client, rw_promotion_find(&p, &c.run.admin, args));
    if (status)
        return status;
    if (p.n_topics == 0) {
        rw_cli_note(cli, "the topics were promoted before");
        return print_partitions(cli, &c, &p);
    }
    args->topics = p.topics;
    args->n_topics = p.is_of_all ? 0 : p.n_topics;
    args->no_acls = true;
    status = rw_cli_mirror_open(&c, rw_cli_string(cli, "from", p.brokers), arena);
    status = status ? status : (rw_cli_has(cli, "dry") ? show : promote)(cli, &c, &p);
    rw_cli_mirror_close(&c);
    return status;
}

static const struct rw_option options[] = {
    {"from", 0, RW_OPT_STRING, "HOST:PORT,...", "brokers of the source; default: the mirror's",
     NULL},
    RW_OPTIONS_OF_MIRROR,
    {"wait", 0, RW_OPT_DURATION, "TIME",
     "how long to wait for the source to become idle; default: 1m", NULL},
    {"idle", 0, RW_OPT_DURATION, "TIME", "how long the source must stay idle; default: 5s", NULL},
    {"force", 0, RW_OPT_FLAG, NULL, "promote even if the source is in use, or records are missing",
     NULL},
    {"dry", 0, RW_OPT_FLAG, NULL, "only show what the copies have and lack", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {0}};

static const struct rw_example examples[] = {
    {"rollway -b new:9092 cluster promote --yes", "all mirrored topics"},
    {"rollway cluster promote --force orders", "one topic, as a drill; the source stays in use"},
    {0}};

const struct rw_command rw_cmd_cluster_promote = {
    .name = "cluster promote",
    .operands = "TOPIC...",
    .operands_complete = "topic",
    .operands_max = -1,
    .summary = "end a mirror, and open its topics to producers",
    .text = "Copies the last records and committed offsets of the topics that `rollway cluster "
            "mirror` replicates, and makes them writable. Stop their clients at the source first, "
            "and restart them against this cluster afterwards. A running mirror stops copying "
            "these topics, and exits if it has no others.\n\n"
            "If the source stays in use or a partition is stopped, nothing is promoted. If no "
            "source broker responds and no copy grows, or with --force, the topics are promoted as "
            "they are. The exit code is then 7, the table shows each partition's end offset, and "
            "warnings list the groups at risk. The mirror's --exclude applies here too. Without "
            "--visible-only, the exit code is also 7 if the source may hide topics, groups or "
            "schemas from this user.",
    .options = options,
    .examples = examples,
    .run_with_client = run_cluster_promote,
};
