/* rollway cluster backup: adds a generation. Until its manifest is written, nothing has changed for
 * a restore. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include "backup/create/cluster.h"
#include "backup/origin.h"
#include "base/mem.h"
#include "base/order.h"
#include "cli/backup/left_out.h"
#include "cli/omission.h"
#include "cli/backup/in_bucket.h"
#include "cli/backup/prune.h"
#include "cli/backup/threads.h"
#include "cli/backup/users.h"
#include "cli/commands.h"
#include "cli/log/common.h"
#include "cli/private_files.h"
#include "log/format/checkpoint.h"
#include "os/os.h"
#include "os/word.h"

#define STAGE_NAME ".fetching"

struct backup {
    struct rw_cli_client *client;
    struct rw_backup_place place;
    struct rw_cluster_copy run;
    int status; /* of a failure that has been printed */
};

static void print_log(void *arg, const struct rw_backup_log *log, size_t copied)
{
    const struct backup *b = arg;
    rw_backup_print_log(b->place.cli, b->place.path.s, log->name, log, copied);
}

static void print_file_failure(void *arg, const char *what, int code)
{
    struct backup *b = arg;
    b->status = rw_backup_place_fail(&b->place, what, code);
}

static int status_of(const struct backup *b, int code)
{
    return b->status ? b->status : rw_cli_client_status(b->client, code);
}

static int open_stage(struct backup *b)
{
    const char *tmp = getenv("TMPDIR"), *dest = b->place.path.s;
    struct rw_path stage;
    int rc = rw_path_join(&b->run.now.data, dest, RW_GENERATIONS_DATA_FOLDER, NULL);
    if (!rc && rw_in_bucket(dest))
        rc = rw_path_join(&stage, tmp && *tmp ? tmp : "/var/tmp", "rollway-backup.XXXXXX", NULL);
    else if (!rc)
        rc = rw_path_join(&stage, dest, STAGE_NAME, NULL);
    if (rc)
        return rw_backup_place_fail(&b->place, "its path", rc);
    if (rw_in_bucket(dest) && !mkdtemp(stage.s))
        return rw_cli_fail(b->place.cli, RW_EXIT_FAILED, "set TMPDIR to another directory",
                           "cannot make %s: %s", stage.s, strerror(errno));
    b->run.stage = stage;
    return RW_EXIT_OK;
}

static int remove_staged_log(void *arg, const char *name)
{
    struct rw_path path;
    const struct backup *b = arg;
    const int rc = rw_path_join(&path, b->run.stage.s, name, NULL);
    return rc || !rw_log_is_log_dir(path.s) ? rc : rw_backup_remove_dir(&b->place.copy, path.s);
}

/* With the log that a killed run may have left. */
static void remove_stage(struct backup *b)
{
    for (int i = 0; i < b->run.n_copiers; i++)
        rw_file_close(b->run.pieces[i]);
    if (rw_backup_list(&b->place.copy, b->run.stage.s, remove_staged_log, b) ||
        rw_backup_remove_dir(&b->place.copy, b->run.stage.s))
        rw_cli_note(b->place.cli, "%s is left over, and may be deleted", b->run.stage.s);
}

/* The newest generation that can be read. */
static int load_before(struct backup *b)
{
    struct rw_generations all = {0};
    int rc = rw_generations_list(&b->place.copy, b->place.path.s, &all);
    if (!rc && all.n > 0) /* also if the clock was set back */
        b->run.now.manifest.made_ms = all.at[all.n - 1].made_ms + 1;
    for (size_t i = all.n; !rc && i-- > 0;) {
        if ((rc = rw_generation_load(&b->place.copy, b->place.path.s, &all.at[i],
                                     &b->run.before)) != RW_E_CORRUPT)
            break;
        rw_cli_note(b->place.cli, "the manifest of generation %s is corrupt", all.at[i].id);
        rc = RW_OK;
    }
    rw_free(all.at);
    return rc ? rw_backup_place_fail(&b->place, "its last generation", rc) : RW_EXIT_OK;
}

/* A piece that is older than the last manifest was read by an earlier run. */
static void choose_care(struct backup *b)
{
    struct rw_backup_copy *copy = &b->place.copy;
    struct rw_vfs *vfs = copy->env->vfs;
    struct rw_path path;
    struct rw_stat st;
    copy->care = rw_cli_has(b->place.cli, "verify") ? RW_READ_ALL : RW_READ_CHANGED;
    if (!rw_in_bucket(b->place.path.s) &&
        !rw_generation_path(b->place.path.s, &b->run.before.name, &path) &&
        !vfs->ops->stat(vfs, path.s, &st))
        copy->checked_ms = st.mtime_ms;
}

static int check_life(struct backup *b)
{
    const struct rw_client_err *err = &b->client->err;
    const int rc = rw_cluster_copy_check_life(&b->run);
    return b->run.reports_loss
               ? rw_cli_fail(b->place.cli, RW_EXIT_UNHEALTHY, err->hint, "%s", err->text)
               : status_of(b, rc);
}

static int check_origin(struct backup *b)
{
    const struct rw_backup *before = &b->run.before.manifest;
    const bool is_other =
        (before->n > 0 && !before->data) ||
        rw_backup_is_of_other_dir(&b->place.copy, b->run.before.data.s, before, b->run.stage.s);
    if (rw_in_bucket_failure())
        return rw_backup_place_fail(&b->place, RW_IDENTITY_FILE, RW_E_IO);
    if (!is_other || (before->is_generation && b->run.accepts_loss))
        return check_life(b);
    return rw_cli_fail(
        b->place.cli, RW_EXIT_EXISTS,
        before->is_generation
            ? "give another DEST; if this cluster replaces that one, first run `rollway cluster "
              "restore` unless that is done, and then back up once with --accept-loss"
            : "give another DEST",
        "%s holds a backup of another data directory or cluster", b->place.path.s);
}

/* A generation has the time of its beginning: it has all that was written before. */
static int add_generation(struct backup *b)
{
    struct rw_cli *cli = b->place.cli;
    struct rw_backup *now = &b->run.now.manifest;
    int status = status_of(b, rw_cluster_copy_begin(&b->run));
    status = status ? status : load_before(b);
    status = status ? status : check_origin(b);
    choose_care(b);
    now->made_ms = rw_max(now->made_ms, rw_wall_ms(rw_os_env()->clock));
    rw_progress_start(&b->place.progress, cli, "bytes", 0);
    if (!status)
        status = rw_copiers_open(b->client, &b->place.copy, b->run.n_copiers, &b->run.copiers);
    status = status ? status : status_of(b, rw_cluster_copy_all(&b->run));
    rw_copiers_close(b->run.copiers);
    rw_progress_end(&b->place.progress);
    if (status)
        return status;
    const int rc = rw_generation_save(b->place.path.s, &b->run.now);
    if (rc)
        return rw_backup_place_fail(&b->place, "the new manifest", rc);
    if (!rw_cli_json(cli))
        rw_cli_note(cli, "generation %s is in %s", b->run.now.name.id, b->place.path.s);
    rw_cluster_copy_tell_missing(&b->run);
    rw_generation_report_backup(cli, now);
    if (!b->run.reports_loss && b->run.n_faults > 0)
        return rw_cli_fail(cli, RW_EXIT_PARTLY,
                           "a denied topic needs Read; otherwise rollway cluster health shows what "
                           "to do, and rollway backup list lists the partitions",
                           "generation %s lacks the current records of %zu partition%s",
                           b->run.now.name.id, b->run.n_faults, b->run.n_faults == 1 ? "" : "s");
    if (!b->run.reports_loss) /* a partial generation displaces none, and is no success */
        return rw_cli_outcome(RW_EXIT_OK);
    return rw_cli_fail(cli, RW_EXIT_UNHEALTHY,
                       "rollway cluster restore recovers them; to continue without them, back up "
                       "once with --accept-loss",
                       "the cluster has lost records that generation %s has",
                       b->run.before.name.id);
}

/* For the textfile collector of Prometheus' node exporter. */
static int write_metrics(const struct backup *b, const char *path)
{
    struct rw_buf text = {0};
    rw_buf_printf(&text,
                  "# HELP rollway_backup_last_success_timestamp_seconds Start time of the last "
                  "successful backup.\n"
                  "# TYPE rollway_backup_last_success_timestamp_seconds gauge\n"
                  "rollway_backup_last_success_timestamp_seconds{cluster_id=\"%s\"} %" PRId64 "\n",
                  b->client->cluster->cluster_id,
                  rw_min(b->run.now.manifest.made_ms, rw_wall_ms(rw_os_env()->clock)) / 1000);
    const int rc = rw_file_replace(rw_os_env(), path, text.p, text.n, true);
    rw_buf_deinit(&text);
    return rc ? rw_cli_fail(b->place.cli, rw_cli_exit_of(rc), NULL,
                            "the backup is made, but %s is not written: %s", path,
                            rw_os_last_error())
              : RW_EXIT_OK;
}

static void tell_removed(void *arg, const struct rw_generation *g, const char *why)
{
    if (!why)
        rw_cli_note(arg, "generation %s was removed by the --keep options", g->id);
    else if (strcmp(why, RW_KEEP_LAST_COPY) == 0)
        rw_cli_note(arg, "generation %s stays: it is the last copy of some topics or users", g->id);
}

/* A restore that was interrupted pins nothing, and needs its generation to go on. */
static int apply_rule(struct backup *b, const struct rw_prune_args *pruning)
{
    struct rw_cli *cli = b->place.cli;
    if (rw_keep_rule_is_empty(&pruning->rule))
        rw_cli_note(cli,
                    "the backup grows with each run; a rule such as --keep-daily 14 bounds it");
    else if (b->run.has_met_restore)
        rw_cli_note(cli, "no generation is removed while a topic is being restored");
    else
        return rw_prune(&b->place, pruning);
    return RW_EXIT_OK;
}

static int back_up(struct backup *b)
{
    struct rw_cli *cli = b->place.cli;
    struct rw_prune_args pruning = {.tell = tell_removed, .arg = cli};
    const char *metrics = rw_cli_string(cli, "metrics-file", NULL);
    const mode_t usual_mask = rw_cli_make_files_private(b->place.path.s);
    int status = rw_keep_rule_read(cli, &pruning.rule);
    status = status ? status : rw_copiers_count(cli, &b->run.n_copiers);
    status = status ? status : rw_backup_passphrase(cli, &b->run.passphrase);
    if (!status && !rw_in_bucket(b->place.path.s))
        status = rw_backup_prepare_folder(cli, &b->place.copy, b->place.path.s);
    status = status ? status : rw_backup_place_lock(&b->place, rw_cli_has(cli, "wait-for-lock"));
    status = status ? status : open_stage(b);
    if (status)
        return status;
    status = add_generation(b);
    remove_stage(b);
    status = status ? status : apply_rule(b, &pruning);
    (void)umask(usual_mask); /* an exporter reads the metrics */
    return status || !metrics ? status : write_metrics(b, metrics);
}

static int run_cluster_backup(struct rw_cli *cli, struct rw_cli_client *client,
                              struct rw_arena *arena)
{
    struct backup b = {.client = client};
    b.run = (struct rw_cluster_copy){.caller = {print_log, print_file_failure, rw_os_pause, &b},
                                     .admin = &client->admin,
                                     .files = &b.place.copy,
                                     .now.copy = &b.place.copy,
                                     .now.manifest = {.data = true, .is_generation = true},
                                     .skips_cold = rw_cli_has(cli, "no-cold"),
                                     .skips_users = rw_cli_has(cli, "no-users"),
                                     .accepts_loss = rw_cli_has(cli, "accept-loss")};
    (void)arena;
    int status = rw_backup_place_open(cli, rw_cli_operand(cli, 0), &b.place);
    status = status ? status : back_up(&b);
    rw_backup_place_close(&b.place);
    rw_moment_deinit(&b.run.moment);
    rw_backup_deinit(&b.run.before.manifest);
    rw_backup_deinit(&b.run.now.manifest);
    rw_buf_deinit(&b.run.passphrase);
    return status;
}

static const struct rw_option options[] = {
    RW_OPTION_PASSPHRASE,
    RW_OPTIONS_OF_KEEPING,
    {"no-cold", 0, RW_OPT_FLAG, NULL, "skip records that are only in tiered storage", NULL},
    {"no-users", 0, RW_OPT_FLAG, NULL, "skip users", NULL},
    {"visible-only", 0, RW_OPT_FLAG, NULL, "skip what the source hides from this user", NULL},
    {"accept-loss", 0, RW_OPT_FLAG, NULL, "continue even if the cluster has lost records", NULL},
    {"verify", 0, RW_OPT_FLAG, NULL, "also verify old records, and fetch corrupt ones again", NULL},
    {"wait-for-lock", 0, RW_OPT_FLAG, NULL, "for s3://: wait for a killed run's lock to expire",
     NULL},
    {"metrics-file", 0, RW_OPT_STRING, "FILE",
     "write the time of the last success to this file, for Prometheus", "file"},
    RW_OPTION_COPIERS,
    RW_OPTIONS_OF_BUCKET,
    {0}};

static const struct rw_example examples[] = {
    {"rollway cluster backup --keep-daily 14 /backup/rollway", "add a generation, keep two weeks"},
    {"rollway cluster backup -c server.properties s3://backups/rollway", "into a bucket"},
    {0}};

const struct rw_command rw_cmd_cluster_backup = {
    .name = "cluster backup",
    .operands = "DEST",
    .operands_complete = "dir",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "back up a running cluster incrementally",
    .text =
        "Adds a generation (one restore point) to DEST. It contains all topics with their settings "
        "and replication factors, the committed offsets of groups and queues, ACLs, quotas and, "
        "with a passphrase, the users. The command reports anything that it omits. It fetches only "
        "new records, except that a compacted topic with new records is fetched again. Earlier "
        "generations are kept unless a --keep option is given; see `rollway backup prune`.\n\n"
        "If the cluster has lost records, nothing is replaced and the exit code is 8. If a "
        "partition cannot be read, its older copy is kept and the exit code is 7. It is also 7 if "
        "users are left out without --no-users, or if the source may hide topics, committed "
        "offsets, schemas or alert rules and --visible-only is not given.\n\n"
        "DEST is a directory or s3://BUCKET/PREFIX. A bucket uses the endpoint and credentials of "
        "the rollway.cold.* settings. Each thread needs up to 64 MiB of temporary space: in the "
        "directory, or for a bucket in TMPDIR or /var/tmp.\n\n"
        "Records in tiered storage are fetched too. With --no-cold they are skipped, and a restore "
        "then needs the tiered storage bucket.",
    .options = options,
    .examples = examples,
    .run_with_client = run_cluster_backup,
};
