/* rollway cluster restore: opens a generation, shows the plan, asks, and has it carried out. */
#include "backup/restore/history.h"
#include "backup/schemas/ids.h"
#include "base/assert.h"
#include "base/human.h"
#include "base/mem.h"
#include "base/order.h"
#include "cli/backup/left_out.h"
#include "cli/backup/pins.h"
#include "cli/backup/threads.h"
#include "cli/backup/users.h"
#include "cli/backup/verify.h"
#include "cli/cold/restoring.h"
#include "cli/commands.h"
#include "meta/alerts.h"

struct command {
    struct rw_cli *cli;
    struct rw_arena *arena;
    struct rw_backup_place place;
    struct rw_backup_history history;
    struct rw_topic_history *named; /* for each operand; NULL: an option chose the generation */
    struct rw_generation_source source;
    struct rw_cli_restore run;
    int n_copiers;
};

/* ---- the generation ---- */

/* A topic that was deleted is no longer in the newest generation. */
static int refuse_unknown(struct command *c, const char *topic)
{
    const size_t last = rw_history_last_with(&c->history, c->history.all.n, topic);
    const char *hint = last == SIZE_MAX
                           ? NULL
                           : rw_arena_printf(c->arena, "the last that has it is --generation %s",
                                             c->history.all.at[last].id);
    return rw_cli_fail(c->cli, RW_EXIT_NOT_FOUND, hint, "generation %s has no topic %s",
                       c->source.generation.name.id, topic);
}

static int check_operands(struct command *c)
{
    for (int i = 1; i < rw_cli_operand_count(c->cli); i++) {
        const char *topic = rw_cli_operand(c->cli, i);
        if (rw_restore_is_of_coordinators(topic))
            return rw_cli_usage(
                c->cli, "%s is restored as the committed offsets of the other topics", topic);
        if (strcmp(topic, RW_ALERTS_TOPIC) == 0)
            return rw_cli_usage(c->cli, "alert rules are restored only when no topic is given");
        if (!rw_meta_topic(&c->source.meta, rw_str(topic)))
            return refuse_unknown(c, topic);
    }
    return RW_EXIT_OK;
}

/* The newest generation may have been made after the accident, or during the restore. */
static int follow_topics(struct command *c, size_t *index)
{
    struct rw_restore *r = &c->run.restore;
    size_t unfinished = SIZE_MAX;
    c->named = rw_arena_array(c->arena, (size_t)r->args.n_topics + 1, sizeof(*c->named));
    int rc = rw_cluster_refresh(c->run.admin.cluster, NULL, -1, false, c->run.admin.err);
    for (int i = 0; !rc && i < r->args.n_topics; i++)
        rc = rw_history_of_topic(r, &c->history, r->args.topics[i], &c->named[i]);
    rc = rc ? rc : rw_history_of_unfinished(r, &c->history, &unfinished);
    if (rc)
        return rw_cli_restore_status(&c->run, rc);
    if (unfinished != SIZE_MAX) {
        *index = unfinished;
        return RW_EXIT_OK;
    }
    for (int i = 0; r->args.replaces && i < r->args.n_topics; i++) {
        const size_t wanted = c->named[i].wants_deleted ? c->named[i].of_deleted : c->named[i].last;
        if (wanted == SIZE_MAX)
            break; /* check_operands() reports it */
        if (i > 0 && wanted != *index)
            return rw_cli_usage(
                c->cli,
                "%s and %s need different generations: restore one at a time, or give --generation",
                r->args.topics[0], r->args.topics[i]);
        *index = wanted;
    }
    return RW_EXIT_OK;
}

static int open_generation(struct command *c)
{
    struct rw_generation_source *s = &c->source;
    const char *path = c->place.path.s;
    size_t index = 0;
    c->history = (struct rw_backup_history){&c->place.copy, .path = path};
    int status = rw_generations_find(&c->place, &c->history.all);
    status = status ? status : rw_generation_choose(c->cli, &c->history.all, &index);
    if (status)
        return status;
    const size_t pinned = index; /* before the cluster can delay the command */
    rw_backup_pin(path, &c->history.all.at[pinned]);
    if (!rw_cli_has(c->cli, "generation") && !rw_cli_has(c->cli, "at") &&
        !c->run.restore.args.only_repairs)
        status = follow_topics(c, &index);
    if (status)
        return status;
    s->history = &c->history;
    s->index = index;
    const struct rw_generation *name = &c->history.all.at[index];
    if (index != pinned)
        rw_backup_pin(path, name);
    int rc = rw_generation_load(&c->place.copy, path, name, &s->generation);
    if (rc)
        return rw_backup_place_fail(&c->place, name->id, rc);
    rc = rw_generation_source_read(s);
    if (rc == RW_E_INVAL)
        return rw_cli_fail(c->cli, RW_EXIT_FAILED, "restore it with rollway log restore",
                           "%s is the backup of a directory, not of a running cluster", path);
    status = rc ? rw_backup_place_fail(&c->place, RW_BACKUP_METADATA_LOG, rc) : check_operands(c);
    if (status)
        return status;
    rw_generations_later_ends(c->cli, &c->place.copy, path, &c->history.all, name, &s->later_ends);
    if (!c->run.restore.args.no_schemas)
        s->later_schema_id = rw_generations_later_id(&c->run.client->admin, &c->place.copy, path,
                                                     &c->history.all, name);
    return c->run.restore.args.n_topics > 0 || c->run.restore.args.only_repairs
               ? RW_EXIT_OK
               : rw_backup_read_users(&c->place, &s->generation, &s->users);
}

static int check_files(struct command *c, const struct rw_restore_plan *plan)
{
    int status = RW_EXIT_OK;
    for (const struct rw_planned_topic *t = plan->topics; t < plan->topics + plan->n_topics; t++)
        for (int32_t i = 0; !status && rw_topic_is_written(t) && i < t->was->n_partitions; i++)
            if (t->was->partitions[i].log)
                status = rw_verify_log_presence(&c->place, &c->source.generation,
                                                t->was->partitions[i].log);
    return status;
}

/* ---- the plan ---- */

static void print_tiered(struct rw_cli *cli, const struct rw_restore *r, bool is_done)
{
    if (r->newer && !rw_cli_json(cli))
        rw_cli_restore_print_tiered(cli, r->newer, is_done);
}

static void tell_the_rest(struct rw_cli *cli, const struct rw_restore *r)
{
    const struct rw_saved_access *a = &r->saved.access;
    size_t n_users = 0;
    char age[RW_HUMAN_SIZE];
    for (size_t i = 0; i < a->n_users; i++)
        n_users += i == 0 || !rw_str_eq(a->users[i - 1].name, a->users[i].name);
    rw_cli_note(cli, "from generation %s, made %s ago; with %zu users, %zu ACLs and %zu quotas",
                r->saved.moment, rw_human_ms(age, rw_max(r->present.now_ms - r->saved.time_ms, 0)),
                n_users, r->args.no_acls ? 0 : a->n_acls, r->args.no_acls ? 0 : a->n_quotas);
    rw_generation_report_restore(cli, &r->source->generation.manifest, &r->args, &r->plan);
    rw_cli_note(cli,
                "not restored: topic ids, producer ids, the records of aborted and open "
                "transactions, and queue acknowledgements after the first unacknowledged record");
}

/* `reported`: the topics of an earlier plan, whose errors are not repeated; may be NULL. */
static int report_refused(struct rw_cli *cli, const struct rw_restore_plan *plan,
                          const struct rw_planned_topic *reported)
{
    int status = RW_EXIT_OK;
    for (const struct rw_planned_topic *t = plan->topics; t < plan->topics + plan->n_topics; t++)
        if (t->fate == RW_TOPIC_REFUSED && reported && reported[t - plan->topics].fate == t->fate)
            status = RW_EXIT_PARTLY;
        else if (t->fate == RW_TOPIC_REFUSED)
            status = rw_cli_fail(
                cli, RW_EXIT_PARTLY,
                rw_topic_is_replaceable(t->was, t->is) ? RW_REPLACE_HINT
                    "; --suffix restores it under another name"
                : t->is->exists ? "delete that topic, or restore under another name with --suffix"
                                : NULL,
                "%s is not restored: %s", t->is->name, t->why);
    return status;
}

/* A restore that finds only the recreated topic, and has nothing to do for it, is no success. */
static int report_recreated(struct command *c, const struct rw_restore *r)
{
    int status = RW_EXIT_OK;
    for (int i = 0; c->named && i < r->args.n_topics; i++) {
        const struct rw_saved_topic *was = rw_saved_topic(&r->saved, r->args.topics[i]);
        if (!was || c->named[i].of_deleted >= c->source.index)
            continue;
        const struct rw_planned_topic *t = &r->plan.topics[was - r->saved.topics];
        const char *id = c->history.all.at[c->named[i].of_deleted].id;
        if (c->named[i].is_recreated && t->fate == RW_TOPIC_KEPT && !t->is_repaired &&
            !r->args.suffix)
            status = rw_cli_fail(c->cli, RW_EXIT_PARTLY, RW_REPLACE_HINT,
                                 "%s is not restored: it was deleted and recreated, and generation "
                                 "%s is the last with the deleted topic",
                                 was->name, id);
        else
            rw_cli_note(c->cli,
                        "warning: this generation has a recreated %s; --generation %s has the "
                        "topic that was deleted before",
                        was->name, id);
    }
    return status;
}

/* A restore removes nothing, so it cannot take a topic back in time. */
static void warn_of_newer_records(struct rw_cli *cli, const struct rw_restore_plan *plan)
{
    for (const struct rw_planned_topic *t = plan->topics; t < plan->topics + plan->n_topics; t++) {
        bool is_newer = false;
        for (int32_t i = 0; i < t->was->n_partitions; i++)
            is_newer |= t->is->ends[i] > t->was->partitions[i].end;
        if (is_newer && t->fate != RW_TOPIC_REFUSED)
            rw_cli_note(cli, "warning: %s exists, and keeps any records after that point in time",
                        t->is->name);
    }
}

/* ---- the command ---- */

static int status_of(struct command *c, int rc)
{
    const char *unreadable = c->run.caller.unreadable;
    return rc && unreadable ? rw_backup_place_fail(&c->place, unreadable, rc)
                            : rw_cli_restore_status(&c->run, rc);
}

static int show_plan(struct command *c, struct rw_restore *r)
{
    const bool is_point_in_time = rw_cli_has(c->cli, "point-in-time");
    int rc = rw_restore_load_generation(r, &c->source);
    rc = rc || !is_point_in_time ? rc : rw_restore_check_point_in_time(r);
    rc = rc ? rc : rw_restore_prepare(r);
    const int status = rc ? status_of(c, rc) : check_files(c, &r->plan);
    if (status)
        return status;
    print_tiered(c->cli, r, false);
    rw_cli_restore_print_plan(c->cli, &r->plan);
    if (rw_cli_flush(c->cli))
        return RW_EXIT_FAILED;
    if (!r->args.only_repairs)
        tell_the_rest(c->cli, r);
    else if (!r->present.damaged && !r->caller->is_partial)
        rw_cli_note(c->cli, "there is nothing to repair");
    if (is_point_in_time)
        warn_of_newer_records(c->cli, &r->plan);
    rc = rw_restore_tell_warnings(r);
    if (!rc && c->named && r->args.n_topics == 0)
        rw_history_warn_of_recreated(r);
    rc = rc ? rc : rw_restore_check_groups(r);
    return rc ? status_of(c, rc) : RW_EXIT_OK;
}

static int ask_and_restore(struct command *c, struct rw_restore *r)
{
    const int recreated = report_recreated(c, r);
    const struct rw_planned_topic *shown = r->plan.topics;
    int refused = report_refused(c->cli, &r->plan, NULL);
    if (rw_cli_has(c->cli, "dry"))
        return refused ? refused : recreated ? recreated : status_of(c, RW_OK);
    int status = rw_cli_confirm(c->cli, "Restore this?");
    if (!status)
        status = rw_copiers_open(c->run.client, &c->place.copy, c->n_copiers, &r->caller->copiers);
    if (status)
        return status;
    /* A consumer may have started while the question waited. */
    int rc = r->args.replaces && !rw_cli_has(c->cli, "yes") ? rw_restore_check_groups(r) : RW_OK;
    rc = rc ? rc : rw_restore_carry_out(r);
    rw_copiers_close(r->caller->copiers);
    status = status_of(c, rc);
    if (rc)
        return status;
    print_tiered(c->cli, r, true);
    refused = report_refused(c->cli, &r->plan, shown);
    return status ? status : refused ? refused : recreated;
}

static int read_mode(struct rw_cli *cli, struct rw_restore_args *args)
{
    static const char *const conflicts[][2] = {{"replace", "suffix"},
                                               {"repair-only", "suffix"},
                                               {"repair-only", "replace"},
                                               {"repair-only", "take-over"},
                                               {"repair-only", "point-in-time"},
                                               {"point-in-time", "take-over"}};
    for (size_t i = 0; i < RW_COUNT(conflicts); i++)
        if (rw_cli_has(cli, conflicts[i][0]) && rw_cli_has(cli, conflicts[i][1]))
            return rw_cli_usage(cli, "give either --%s or --%s", conflicts[i][0], conflicts[i][1]);
    args->no_cold |= rw_cli_has(cli, "point-in-time");
    args->only_repairs = rw_cli_has(cli, "repair-only");
    if (args->only_repairs)
        args->no_cold = args->no_groups = args->no_schemas = args->no_acls = true;
    return RW_EXIT_OK;
}

static int run_cluster_restore(struct rw_cli *cli, struct rw_cli_client *client,
                               struct rw_arena *arena)
{
    struct command c = {.cli = cli, .arena = arena, .source.users.arena = arena};
    struct rw_restore *r = &c.run.restore;
    int status = rw_cli_restore_init(&c.run, client, 1, arena);
    status = status ? status : rw_copiers_count(cli, &c.n_copiers);
    if (status)
        return status;
    r->args.suffix = rw_cli_string(cli, "suffix", NULL);
    r->args.keeps_expired = rw_cli_has(cli, "keep-expired");
    r->args.no_groups = rw_cli_has(cli, "no-groups");
    r->args.no_alerts = rw_cli_has(cli, "no-alerts");
    r->args.no_cold = rw_cli_has(cli, "no-cold");
    if (r->args.suffix && r->args.n_topics == 0)
        return rw_cli_usage(cli, "--suffix needs the names of topics");
    if ((status = read_mode(cli, &r->args)))
        return status;
    rw_meta_init(&c.source.meta);
    status = rw_backup_place_open(cli, rw_cli_operand(cli, 0), &c.place);
    status = status ? status : open_generation(&c);
    status = status ? status : show_plan(&c, r);
    status = status ? status : ask_and_restore(&c, r);
    rw_restore_deinit(r);
    rw_backup_place_close(&c.place);
    rw_backup_deinit(&c.source.generation.manifest);
    rw_backup_deinit(&c.source.later_ends);
    rw_meta_deinit(&c.source.meta);
    rw_free(c.history.all.at);
    return status;
}

static const struct rw_option options[] = {
    RW_OPTIONS_OF_GENERATION,
    RW_OPTION_PASSPHRASE,
    {"dry", 0, RW_OPT_FLAG, NULL, "only show what would be restored", NULL},
    {"yes", 'y', RW_OPT_FLAG, NULL, "do not ask for confirmation", NULL},
    {"suffix", 0, RW_OPT_STRING, "TEXT", "append this to the topic names, and skip groups", NULL},
    {"replace", 0, RW_OPT_FLAG, NULL,
     "replace a recreated topic; its records move to TOPIC.recreated", NULL},
    {"repair-only", 0, RW_OPT_FLAG, NULL, "repair corrupt records, and restore nothing else", NULL},
    {"point-in-time", 0, RW_OPT_FLAG, NULL,
     "restore the generation only, without the bucket's newer records", NULL},
    {"replicas", 'r', RW_OPT_INT, "N", "replicas of each topic; default: as before", NULL},
    {"keep-expired", 0, RW_OPT_FLAG, NULL, "give the topics retention.ms=-1", NULL},
    {"no-users", 0, RW_OPT_FLAG, NULL, "skip users", NULL},
    {"no-acls", 0, RW_OPT_FLAG, NULL, "skip ACLs and quotas", NULL},
    {"no-groups", 0, RW_OPT_FLAG, NULL, "skip the backup's committed offsets of groups and queues",
     NULL},
    {"no-alerts", 0, RW_OPT_FLAG, NULL, "skip alert rules", NULL},
    {"no-schemas", 0, RW_OPT_FLAG, NULL, "skip schemas", NULL},
    {"no-cold", 0, RW_OPT_FLAG, NULL, "restore nothing from tiered storage", NULL},
    {"take-over", 0, RW_OPT_FLAG, NULL,
     "take ownership of the lost cluster's objects in tiered storage", NULL},
    {"force", 0, RW_OPT_FLAG, NULL, "take over even if the old cluster may still be running", NULL},
    RW_OPTION_COPIERS,
    RW_OPTIONS_OF_BUCKET,
    {0}};

static const struct rw_example examples[] = {
    {"rollway cluster restore --passphrase-file backup.key /backup/rollway", "everything"},
    {"rollway cluster restore --at -24h /backup/rollway orders", "one topic, as of yesterday"},
    {"rollway cluster restore --replace /backup/rollway orders", "while its producers run"},
    {"rollway cluster restore --suffix .old /backup/rollway orders", "under another name"},
    {0}};

const struct rw_command rw_cmd_cluster_restore = {
    .name = "cluster restore",
    .operands = "BACKUP [TOPIC...]",
    .operands_complete = "dir",
    .operands_min = 1,
    .operands_max = -1,
    .summary = "restore a backup into a running cluster",
    .text = "Restores topics from a generation of `rollway cluster backup`: their settings and "
            "replication factors, their committed records at the original offsets, their schemas, "
            "and the committed offsets of groups and queues. Without TOPIC it restores all topics, "
            "and also users, ACLs, quotas, settings and alert rules. The cluster may be empty or "
            "in use. The command first shows its plan and asks for confirmation.\n\n"
            "If the cluster uses the old cluster's tiered storage bucket, newer records and tiered "
            "topics in the bucket are added, as by `rollway cold restore`.\n\n"
            "Corrupt records of which no replica has an intact copy are repaired while the topic "
            "stays in use. If some remain corrupt, the exit code is 7.\n\n"
            "Producers wait until a topic is completely restored. If the command is interrupted, "
            "run it again. Without --replace, a topic that exists with different records is not "
            "changed, and the exit code is 7. It is also 7 if a topic's masks withhold records "
            "that they cannot check, or if the generation lacks records that are to be restored.",
    .options = options,
    .examples = examples,
    .run_with_client = run_cluster_restore,
};
