/*
 * The manifest has a sentence for each thing that is left out, and its beginning tells the kind.
 * Sentences of no kind below are only notes: they are about settings that belong to the old
 * machines or that Rollway lacks, or about state that an old Kafka cannot list.
 */
#include "cli/backup/left_out.h"

#include "backup/generations.h"
#include "base/assert.h"
#include "cli/omission.h"
#include "meta/alerts.h"
#include "meta/schemas.h"

static bool wants_topic(const struct rw_restore_args *wanted, struct rw_str topic)
{
    if (rw_str_is(topic, "__consumer_offsets") || rw_str_is(topic, "__share_group_state"))
        return !wanted->no_groups && !wanted->suffix;
    if (rw_str_is(topic, RW_ALERTS_TOPIC) && wanted->no_alerts)
        return false;
    return wanted->n_topics == 0 || rw_restore_names(wanted, topic);
}

/* The restore then adds nothing to the topic, and at most repairs it. */
static bool has_original(const struct rw_restore_plan *plan, struct rw_str topic)
{
    for (size_t i = 0; plan && i < plan->n_topics; i++) {
        const struct rw_planned_topic *t = &plan->topics[i];
        if (rw_str_is(topic, t->was->name))
            return t->fate == RW_TOPIC_KEPT && rw_uuid_eq(t->is->id, t->was->id);
    }
    return false;
}

/* "[the present ]PARTITION, which ...", or a topic that was being restored and has no copy. */
static bool lacks_wanted_records(const char *text, const struct rw_restore_args *wanted,
                                 const struct rw_restore_plan *plan)
{
    const bool is_present = rw_text_begins(rw_str(text), RW_LEFT_OUT_PRESENT);
    const char *name = text + (is_present ? strlen(RW_LEFT_OUT_PRESENT) : 0);
    const char *which = name + strcspn(name, ", ");
    if (rw_text_begins(rw_str(which), RW_LEFT_OUT_RESTORING))
        return strcmp(which, RW_LEFT_OUT_RESTORING) == 0 && wanted->n_topics == 0;
    const char *dash = memrchr(name, '-', (size_t)(which - name));
    if (!dash || !rw_text_begins(rw_str(which), RW_LEFT_OUT_WHICH) ||
        (is_present && rw_text_begins(rw_str(which), RW_LEFT_OUT_WHICH RW_LEFT_OUT_SHRUNK)))
        return false;
    const struct rw_str topic = {name, (int32_t)(dash - name)};
    return wants_topic(wanted, topic) && !has_original(plan, topic);
}

static bool is_hidden_by_source(struct rw_str text)
{
    static const char *const kinds[] = {RW_LEFT_OUT_HIDDEN, RW_LEFT_OUT_OFFSETS, RW_LEFT_OUT_QUEUES,
                                        RW_LEFT_OUT_SCHEMAS, RW_LEFT_OUT_ALERTS};
    for (size_t i = 0; i < RW_COUNT(kinds); i++)
        if (rw_text_begins(text, kinds[i]))
            return true;
    return false;
}

struct request {
    const struct rw_restore_args *wanted; /* NULL: nothing is an omission */
    const struct rw_restore_plan *plan;
    bool wants_users, wants_hidden;
};

/* NULL: it is no omission. */
static const char *hint_for_omission(const char *text, const struct request *r)
{
    if (lacks_wanted_records(text, r->wanted, r->plan))
        return "rollway backup list shows what each generation lacks";
    if (rw_text_begins(rw_str(text), RW_LEFT_OUT_NEEDED) && !r->wanted->no_schemas &&
        r->wanted->n_topics == 0)
        return "the backup's user needs Read and DescribeConfigs on the topic " RW_SCHEMAS_TOPIC
               ", by its name";
    if (r->wants_users && rw_text_begins(rw_str(text), RW_LEFT_OUT_USERS " ("))
        return "--no-users skips them";
    if (r->wants_hidden && is_hidden_by_source(rw_str(text)))
        return "back up as a super user, or with --visible-only to skip what the source hides";
    return NULL;
}

static void report(struct rw_cli *cli, const struct rw_backup *manifest, struct request r)
{
    const char *text, *last_hint = NULL;
    for (size_t at = 0; (text = rw_backup_next_fact(manifest, RW_FACT_LEFT_OUT, &at));) {
        const char *hint = r.wanted ? hint_for_omission(text, &r) : NULL;
        if (hint)
            rw_cli_omit(cli, hint == last_hint ? NULL : hint, "not in this generation: %s", text);
        else
            rw_cli_note(cli, "not in this generation: %s", text);
        last_hint = hint;
    }
    for (size_t at = 0; (text = rw_backup_next_fact(manifest, RW_FACT_LOST, &at));)
        rw_cli_note(cli, "only in earlier generations: %s", text);
}

void rw_generation_tell_gaps(struct rw_cli *cli, const struct rw_backup *manifest)
{
    report(cli, manifest, (struct request){0});
}

void rw_generation_report_backup(struct rw_cli *cli, const struct rw_backup *manifest)
{
    report(cli, manifest,
           (struct request){&(struct rw_restore_args){0},
                            .wants_users = !rw_cli_has(cli, "no-users"),
                            .wants_hidden = !rw_cli_has(cli, "visible-only")});
}

void rw_generation_report_restore(struct rw_cli *cli, const struct rw_backup *manifest,
                                  const struct rw_restore_args *wanted,
                                  const struct rw_restore_plan *plan)
{
    report(cli, manifest, (struct request){wanted, .plan = plan});
}
