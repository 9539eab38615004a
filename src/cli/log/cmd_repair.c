/* rollway log reindex, repair and truncate: changes by hand, on logs that nobody has open. */
#include "cli/commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "metalog/stored_topics.h"
#include "cli/log/checkpoints.h"
#include "cli/log/common.h"
#include "lib/lib.h"
#include "log/repair/repair.h"
#include "os/os.h"

static bool is_index(const char *name)
{
    int64_t base;
    const char *suffix;
    return rw_name_parse(name, &base, &suffix) &&
           (strcmp(suffix, RW_SUFFIX_INDEX) == 0 || strcmp(suffix, RW_SUFFIX_TIMEINDEX) == 0);
}

static int remove_indexes(const char *dir, size_t *ret_n)
{
    struct log_names names;
    struct rw_vfs *vfs = rw_os_env()->vfs;
    int rc = rw_log_names(dir, is_index, &names);
    for (size_t i = 0; i < names.n && !rc; i++) {
        struct rw_path path;
        rc = rw_path_join(&path, dir, names.at[i], NULL);
        if (!rc)
            rc = vfs->ops->unlink(vfs, path.s);
    }
    *ret_n = names.n;
    rw_log_names_free(&names);
    return rc;
}

/* Opening for writing makes sure that nobody else writes, and makes the indexes that are missing.
 * Records are not to be touched: a log that has something to cut off is left as it is. */
static int reindex_dir(struct rw_cli *cli, const char *dir, void *arg)
{
    const struct rollway_log_options options = {
        .size = sizeof(options), .must_exist = 1, .durability = ROLLWAY_DURABLE_OS, .no_cut = 1};
    int exit_code;
    size_t n = 0;
    (void)arg;
    struct rollway_log *log = rw_log_cli_open(cli, dir, &options, &exit_code);
    if (!log)
        return exit_code;
    int rc = rollway_log_close(log);
    if (rc)
        return rw_log_cli_fail(cli, NULL, rc);
    rc = remove_indexes(dir, &n);
    if (rc)
        return rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s", rw_os_last_error());
    log = rw_log_cli_open(cli, dir, &options, &exit_code);
    if (!log)
        return exit_code;
    rc = rollway_log_close(log);
    if (rc)
        return rw_log_cli_fail(cli, NULL, rc);
    if (rw_cli_json(cli))
        rw_log_answer(cli, dir, "index_files", (int64_t)n);
    else
        rw_cli_note(cli, "%s: %zu index files rebuilt", dir, n);
    return RW_EXIT_OK;
}

static int run_reindex(struct rw_cli *cli)
{
    return rw_log_each_dir(cli, rw_cli_operand(cli, 0), reindex_dir, NULL);
}

struct damage {
    struct rw_cli *cli;
    int64_t stretches, offsets;
};

static void report_damage(void *arg, int64_t from, int64_t below, uint64_t bytes)
{
    struct damage *d = arg;
    d->stretches++;
    d->offsets += below - from;
    if (from < below)
        rw_cli_note(d->cli, "offsets %" PRId64 " to %" PRId64 " cannot be read (%" PRIu64 " bytes)",
                    from, below - 1, bytes);
    else
        rw_cli_note(d->cli, "%" PRIu64 " bytes before offset %" PRId64 " are out of place", bytes,
                    below);
}

static int repair_log(struct rw_cli *cli, const char *dir, struct rw_log *log, struct damage *d)
{
    int rc = rw_log_find_damage(log, report_damage, d);
    if (!rc && d->stretches) {
        const int refused = rw_cli_confirm(cli, "Remove the corrupt batches?");
        if (refused)
            return refused;
        rc = rw_log_repair(log);
    }
    return rc ? rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "cannot repair %s: %s", dir,
                            rw_code_text(rc))
              : RW_EXIT_OK;
}

/* Other replicas would keep what is removed here, and nobody would notice. A broker that is no
 * controller has no metadata log, so it cannot be told how many there are. */
static int refuse_if_replicated(struct rw_cli *cli, const char *dir)
{
    struct rw_log_beside beside;
    struct rw_stored_topics *topics = NULL;
    if (rw_cli_has(cli, "only-replica") || rw_log_beside_read(NULL, dir, &beside) ||
        !beside.partition)
        return RW_EXIT_OK;
    const int rc = rw_stored_topics_read(rw_os_env(), beside.parent.s, &topics);
    const bool is_replicated = rc ? rc == RW_E_NOT_FOUND && beside.facts.high_watermark >= 0
                                  : rw_stored_topics_replicas(topics, beside.name) > 1;
    rw_stored_topics_free(topics);
    if (!is_replicated)
        return RW_EXIT_OK;
    return rw_cli_fail(
        cli, RW_EXIT_FAILED,
        "corruption is repaired from the other replicas; if there are none, add --only-replica",
        "%s is a replica in a cluster, and must not be changed independently of the other replicas",
        dir);
}

static int run_repair(struct rw_cli *cli)
{
    const char *dir = rw_cli_operand(cli, 0);
    const struct rollway_log_options options = {
        .size = sizeof(options), .must_exist = 1, .durability = ROLLWAY_DURABLE_OS, .no_cut = 1};
    struct damage damage = {.cli = cli};
    int exit_code = refuse_if_replicated(cli, dir);
    struct rollway_log *log = exit_code ? NULL : rw_log_cli_open(cli, dir, &options, &exit_code);
    if (!log)
        return exit_code;
    exit_code = repair_log(cli, dir, log->log, &damage);
    const int rc = rollway_log_close(log);
    if (exit_code || rc)
        return exit_code ? exit_code : rw_log_cli_fail(cli, NULL, rc);
    if (rw_cli_json(cli))
        rw_log_answer(cli, dir, "lost_offsets", damage.offsets);
    else
        rw_cli_note(cli, "%s: %s", dir,
                    damage.stretches ? "repaired; the corrupt bytes are in *.log.removed"
                                     : "no batch is corrupt");
    return RW_EXIT_OK;
}

static int run_truncate(struct rw_cli *cli)
{
    const char *dir = rw_cli_operand(cli, 0);
    const struct rollway_log_options options = {
        .size = sizeof(options), .must_exist = 1, .durability = ROLLWAY_DURABLE_OS};
    int exit_code;
    if (!rw_cli_has(cli, "to"))
        return rw_cli_usage(cli, "specify where to truncate with --to OFFSET");
    int64_t to = rw_cli_int(cli, "to", 0);
    exit_code = refuse_if_replicated(cli, dir);
    struct rollway_log *log = exit_code ? NULL : rw_log_cli_open(cli, dir, &options, &exit_code);
    if (!log)
        return exit_code;
    int64_t end = rollway_log_end_offset(log);
    char question[256];
    snprintf(question, sizeof(question), "Remove offsets %" PRId64 " to %" PRId64 " of %.120s?", to,
             end - 1, dir);
    if (to < end && to >= log->journal_end) /* otherwise nothing is removed */
        exit_code = rw_cli_confirm(cli, question);
    if (exit_code != RW_EXIT_OK) {
        int closed = rollway_log_close(log);
        return closed ? rw_log_cli_fail(cli, NULL, closed) : exit_code;
    }
    int rc = rollway_log_truncate(log, to);
    exit_code = rc ? rw_log_cli_fail(cli, log, rc) : RW_EXIT_OK;
    rc = rollway_log_close(log);
    if (!exit_code && rc)
        exit_code = rw_log_cli_fail(cli, NULL, rc);
    if (!exit_code && rw_cli_json(cli))
        rw_log_answer(cli, dir, "end_offset", to);
    else if (!exit_code)
        rw_cli_note(cli, "%s: the next offset is %" PRId64 ", it was %" PRId64, dir, to, end);
    return exit_code;
}

static const struct rw_example reindex_examples[] = {
    {"rollway log reindex events-0", "rebuild the indexes of one log"},
    {NULL, NULL},
};

const struct rw_command rw_cmd_log_reindex = {
    .name = "log reindex",
    .operands = "DIR",
    .operands_complete = "dir",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "rebuild the indexes of logs from their records",
    .text = "The log must not be open for writing. Reads work without indexes, but are slower. "
            "Missing or invalid indexes are also rebuilt automatically when they are detected. "
            "This command never changes records. If a log would have to be truncated, because of "
            "an incomplete write or corruption, it is left unchanged and the exit status is 8.",
    .examples = reindex_examples,
    .local = true,
    .run = run_reindex,
};

static const struct rw_option repair_options[] = {
    {"only-replica", 0, RW_OPT_FLAG, NULL,
     "in a cluster: confirm that the partition has no other replica", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL},
};

static const struct rw_example repair_examples[] = {
    {"rollway log repair events-0", "list the corrupt offsets, and remove them after confirmation"},
    {NULL, NULL},
};

const struct rw_command rw_cmd_log_repair = {
    .name = "log repair",
    .operands = "DIR",
    .operands_complete = "dir",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "remove corrupt batches from a log",
    .text =
        "Lets consumers, queues and compaction continue past corruption. The records in corrupt "
        "batches are lost, and all other records keep their offsets. The removed bytes are saved "
        "next to their segment as *.log.removed. Stop the broker first, and run this command as "
        "the broker's user. Requires free disk space for one segment. Asks for confirmation.",
    .options = repair_options,
    .examples = repair_examples,
    .local = true,
    .run = run_repair,
};

static const struct rw_option truncate_options[] = {
    {"to", 0, RW_OPT_INT, "OFFSET", "remove this offset and everything after it", NULL},
    {"only-replica", 0, RW_OPT_FLAG, NULL,
     "in a cluster: confirm that the partition has no other replica", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {NULL, 0, RW_OPT_FLAG, NULL, NULL, NULL},
};

static const struct rw_example truncate_examples[] = {
    {"rollway log truncate --to 1000 events-0", "keep offsets below 1000"},
    {NULL, NULL},
};

const struct rw_command rw_cmd_log_truncate = {
    .name = "log truncate",
    .operands = "DIR",
    .operands_complete = "dir",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "remove the end of a log",
    .text = "Removes OFFSET and everything after it, from records and indexes. The next record "
            "that is appended gets OFFSET. Asks for confirmation.",
    .options = truncate_options,
    .examples = truncate_examples,
    .local = true,
    .run = run_truncate,
};
