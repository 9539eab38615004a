/* rollway cluster backup: adds a generation. Until its manifest is written, nothing has changed for
 * a restore. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include "base/mem.h"
#include "base/order.h"
#include "backup/create/cluster.h"
#include "cli/backup/in_bucket.h"
#include "backup/origin.h"
#include "cli/backup/prune.h"
#include "cli/backup/users.h"
#include "cli/commands.h"
#include "cli/log/common.h"
#include "cli/private_files.h"
#include "log/checkpoint.h"
#include "os/os.h"

#define STAGE_NAME ".fetching"

static int open_stage(struct rw_cluster_copy *c)
{
    const char *tmp = getenv("TMPDIR"), *dest = c->place.path.s;
    struct rw_path stage;
    int rc = rw_path_join(&c->now.data, dest, RW_GENERATIONS_DATA_FOLDER, NULL);
    if (!rc && rw_in_bucket(dest))
        rc = rw_path_join(&stage, tmp && *tmp ? tmp : "/var/tmp", "rollway-backup.XXXXXX", NULL);
    else if (!rc)
        rc = rw_path_join(&stage, dest, STAGE_NAME, NULL);
    if (rc)
        return rw_backup_place_fail(&c->place, "its path", rc);
    if (rw_in_bucket(dest) && !mkdtemp(stage.s))
        return rw_cli_fail(c->client->cli, RW_EXIT_FAILED, "name another directory in TMPDIR",
                           "cannot make %s: %s", stage.s, strerror(errno));
    c->stage = stage;
    return RW_EXIT_OK;
}

static int remove_staged_log(void *arg, const char *name)
{
    struct rw_path path;
    const struct rw_cluster_copy *c = arg;
    const int rc = rw_path_join(&path, c->stage.s, name, NULL);
    return rc || !rw_log_is_log_dir(path.s) ? rc : rw_backup_remove_dir(&c->place.copy, path.s);
}

/* With the log that a killed run may have left. */
static void remove_stage(struct rw_cluster_copy *c)
{
    for (int i = 0; i < c->n_copiers; i++)
        rw_file_close(c->pieces[i]);
    if (rw_backup_list(&c->place.copy, c->stage.s, remove_staged_log, c) ||
        rw_backup_remove_dir(&c->place.copy, c->stage.s))
        rw_cli_note(c->client->cli, "%s is left over, and may be deleted", c->stage.s);
}

/* The newest generation that can be read. */
static int load_before(struct rw_cluster_copy *c)
{
    struct rw_generations all = {0};
    int rc = rw_generations_list(&c->place.copy, c->place.path.s, &all);
    if (!rc && all.n > 0) /* also if the clock was set back */
        c->now.manifest.made_ms = all.at[all.n - 1].made_ms + 1;
    for (size_t i = all.n; !rc && i-- > 0;) {
        if ((rc = rw_generation_load(&c->place.copy, c->place.path.s, &all.at[i], &c->before)) !=
            RW_E_CORRUPT)
            break;
        rw_cli_note(c->client->cli, "the manifest of generation %s is damaged", all.at[i].id);
        rc = RW_OK;
    }
    rw_free(all.at);
    return rc ? rw_backup_place_fail(&c->place, "its last generation", rc) : RW_EXIT_OK;
}

/* A piece that is older than the last manifest was read by an earlier run. */
static void choose_care(struct rw_cluster_copy *c)
{
    struct rw_backup_copy *copy = &c->place.copy;
    struct rw_vfs *vfs = copy->env->vfs;
    struct rw_path path;
    struct rw_stat st;
    copy->care = rw_cli_has(c->client->cli, "verify") ? RW_READ_ALL : RW_READ_CHANGED;
    if (!rw_in_bucket(c->place.path.s) &&
        !rw_generation_path(c->place.path.s, &c->before.name, &path) &&
        !vfs->ops->stat(vfs, path.s, &st))
        copy->checked_ms = st.mtime_ms;
}

static int check_origin(struct rw_cluster_copy *c)
{
    const struct rw_backup *before = &c->before.manifest;
    const bool is_other =
        (before->n > 0 && !before->data) ||
        rw_backup_is_of_other_dir(&c->place.copy, c->before.data.s, before, c->stage.s);
    if (rw_in_bucket_failure())
        return rw_backup_place_fail(&c->place, RW_IDENTITY_FILE, RW_E_IO);
    if (!is_other || (before->is_generation && c->accepts_loss))
        return rw_cluster_copy_check_life(c);
    return rw_cli_fail(c->client->cli, RW_EXIT_EXISTS,
                       before->is_generation
                           ? "give another DEST; if this cluster has taken that one's place, back "
                             "up once with --accept-loss"
                           : "give another DEST",
                       "%s holds a backup of another data directory or cluster", c->place.path.s);
}

/* A generation has the time of its beginning: it has all that was written before. */
static int add_generation(struct rw_cluster_copy *c)
{
    struct rw_cli *cli = c->client->cli;
    struct rw_backup *now = &c->now.manifest;
    int status = rw_cluster_copy_begin(c);
    status = status ? status : load_before(c);
    status = status ? status : check_origin(c);
    choose_care(c);
    now->made_ms = rw_max(now->made_ms, rw_wall_ms(rw_os_env()->clock));
    rw_progress_start(&c->place.progress, cli, "bytes", 0);
    status = status ? status : rw_cluster_copy_all(c);
    rw_progress_end(&c->place.progress);
    if (status)
        return status;
    const int rc = rw_generation_save(c->place.path.s, &c->now);
    if (rc)
        return rw_backup_place_fail(&c->place, "the new manifest", rc);
    if (!rw_cli_json(cli))
        rw_cli_note(cli, "generation %s is in %s", c->now.name.id, c->place.path.s);
    rw_cluster_copy_tell_missing(c);
    rw_generation_tell_gaps(cli, now);
    if (!c->reports_loss && c->n_faults > 0)
        return rw_cli_fail(
            cli, RW_EXIT_PARTLY,
            "rollway cluster health tells what to do, and rollway backup list names them",
            "generation %s lacks the present records of %zu partition%s", c->now.name.id,
            c->n_faults, c->n_faults == 1 ? "" : "s");
    if (!c->reports_loss)
        return RW_EXIT_OK;
    return rw_cli_fail(cli, RW_EXIT_UNHEALTHY,
                       "rollway cluster restore brings them back; to go on without them, back up "
                       "once with --accept-loss",
                       "the cluster has lost records that generation %s has", c->before.name.id);
}

/* For the textfile collector of Prometheus' node exporter. */
static int write_metrics(const struct rw_cluster_copy *c, const char *path)
{
    struct rw_buf text = {0};
    rw_buf_printf(&text,
                  "# HELP rollway_backup_last_success_timestamp_seconds When the last backup that "
                  "ended well began.\n"
                  "# TYPE rollway_backup_last_success_timestamp_seconds gauge\n"
                  "rollway_backup_last_success_timestamp_seconds{cluster_id=\"%s\"} %" PRId64 "\n",
                  c->client->cluster->cluster_id,
                  rw_min(c->now.manifest.made_ms, rw_wall_ms(rw_os_env()->clock)) / 1000);
    const int rc =
        text.failed ? RW_E_NOMEM : rw_file_replace(rw_os_env(), path, text.p, text.n, true);
    rw_buf_deinit(&text);
    return rc ? rw_cli_fail(c->client->cli, rw_cli_exit_of(rc), NULL,
                            "the backup is made, but %s is not written: %s", path,
                            rw_os_last_error())
              : RW_EXIT_OK;
}

static void tell_removed(void *arg, const struct rw_generation *g, const char *why)
{
    if (!why)
        rw_cli_note(arg, "generation %s was removed by the rule of what to keep", g->id);
    else if (strcmp(why, RW_KEEP_LAST_COPY) == 0)
        rw_cli_note(arg, "generation %s stays: it is the last copy of some topics or users", g->id);
}

/* A restore that was interrupted pins nothing, and needs its generation to go on. */
static int apply_rule(struct rw_cluster_copy *c, const struct rw_prune_args *pruning)
{
    struct rw_cli *cli = c->client->cli;
    if (rw_keep_rule_is_empty(&pruning->rule))
        rw_cli_note(cli,
                    "the backup grows with each run; a rule such as --keep-daily 14 bounds it");
    else if (c->has_met_restore)
        rw_cli_note(cli, "no generation is removed while a topic is being restored");
    else
        return rw_prune(&c->place, pruning);
    return RW_EXIT_OK;
}

static int back_up(struct rw_cluster_copy *c)
{
    struct rw_cli *cli = c->client->cli;
    struct rw_prune_args pruning = {.tell = tell_removed, .arg = cli};
    const char *metrics = rw_cli_string(cli, "metrics-file", NULL);
    const mode_t usual_mask = rw_cli_make_files_private(c->place.path.s);
    int status = rw_keep_rule_read(cli, &pruning.rule);
    status = status ? status : rw_copiers_count(cli, &c->n_copiers);
    status = status ? status : rw_backup_passphrase(cli, &c->passphrase);
    if (!status && !rw_in_bucket(c->place.path.s))
        status = rw_backup_prepare_folder(cli, &c->place.copy, c->place.path.s);
    status = status ? status : rw_backup_place_lock(&c->place, rw_cli_has(cli, "wait-for-lock"));
    status = status ? status : open_stage(c);
    if (status)
        return status;
    status = add_generation(c);
    remove_stage(c);
    status = status ? status : apply_rule(c, &pruning);
    (void)umask(usual_mask); /* an exporter reads the metrics */
    return status || !metrics ? status : write_metrics(c, metrics);
}

static int run_cluster_backup(struct rw_cli *cli, struct rw_cli_client *client,
                              struct rw_arena *arena)
{
    struct rw_cluster_copy c = {.client = client,
                                .now.copy = &c.place.copy,
                                .now.manifest = {.data = true, .is_generation = true},
                                .skips_cold = rw_cli_has(cli, "no-cold"),
                                .accepts_loss = rw_cli_has(cli, "accept-loss")};
    (void)arena;
    int status = rw_backup_place_open(cli, rw_cli_operand(cli, 0), &c.place);
    status = status ? status : back_up(&c);
    rw_backup_place_close(&c.place);
    rw_moment_deinit(&c.moment);
    rw_backup_deinit(&c.before.manifest);
    rw_backup_deinit(&c.now.manifest);
    rw_buf_deinit(&c.passphrase);
    return status;
}

static const struct rw_option options[] = {
    RW_OPTION_PASSPHRASE,
    RW_OPTIONS_OF_KEEPING,
    {"no-cold", 0, RW_OPT_FLAG, NULL, "leave out the records that are only in cold storage", NULL},
    {"accept-loss", 0, RW_OPT_FLAG, NULL, "go on although the cluster has lost records", NULL},
    {"verify", 0, RW_OPT_FLAG, NULL, "read the old records too, and fetch damaged ones again",
     NULL},
    {"wait-for-lock", 0, RW_OPT_FLAG, NULL, "for s3://: wait out the lock of a killed run", NULL},
    {"metrics-file", 0, RW_OPT_STRING, "FILE", "write the time of a success there, for Prometheus",
     "file"},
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
    .summary = "back up a running cluster, adding what is new",
    .text = "Adds a generation to DEST, with all topics, their settings and replica counts, the "
            "positions of groups and queues, ACLs and quotas, and with a passphrase the users. It "
            "names what it leaves out. Only new records are fetched, and compacted topics that "
            "have some. Earlier "
            "generations stay, unless a --keep option states a rule; see `rollway backup prune`.\n"
            "\n"
            "A cluster that has lost records leads to status 8, and replaces nothing. If a "
            "partition cannot be read, its older copy stays, and the status is 7.\n"
            "\n"
            "DEST is a folder, or s3://BUCKET/PREFIX with the store and credentials of the "
            "settings rollway.cold.*. Each thread needs up to 64 MiB for what it fetches: in the "
            "folder, or for a bucket in TMPDIR or /var/tmp.\n"
            "\n"
            "The cold records of tiered topics are fetched too, unless --no-cold leaves them to "
            "their bucket. A restore then needs that bucket.",
    .options = options,
    .examples = examples,
    .run_with_client = run_cluster_backup,
};
