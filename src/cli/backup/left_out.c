/*
 * The manifest has a sentence for each thing that is left out, and its beginning tells the kind.
 * Sentences of no kind below are only notes: they are about settings that belong to the old
 * machines or that Rollway lacks, or about state that an old Kafka cannot list.
 */
#include "cli/backup/left_out.h"

#include "backup/generations.h"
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

/* "[the present ]PARTITION, which ...", or a topic that was being restored and has no copy. */
static bool lacks_wanted_records(const char *text, const struct rw_restore_args *wanted)
{
    const bool is_present = rw_text_begins(rw_str(text), RW_LEFT_OUT_PRESENT);
    const char *name = text + (is_present ? strlen(RW_LEFT_OUT_PRESENT) : 0);
    const char *which = name + strcspn(name, ", ");
    if (rw_text_begins(rw_str(which), RW_LEFT_OUT_RESTORING))
        return strcmp(which, RW_LEFT_OUT_RESTORING) == 0 && wanted->n_topics == 0;
    const char *dash = memrchr(name, '-', (size_t)(which - name));
    return dash && rw_text_begins(rw_str(which), RW_LEFT_OUT_WHICH) &&
           wants_topic(wanted, (struct rw_str){name, (int32_t)(dash - name)});
}

static bool hides_wanted_state(struct rw_str text, const struct rw_restore_args *wanted)
{
    if (rw_text_begins(text, RW_LEFT_OUT_OFFSETS) || rw_text_begins(text, RW_LEFT_OUT_QUEUES))
        return !wanted->no_groups && !wanted->suffix;
    return wanted->n_topics == 0 &&
           (rw_text_begins(text, RW_LEFT_OUT_HIDDEN) ||
            (rw_text_begins(text, RW_LEFT_OUT_SCHEMAS) && !wanted->no_schemas) ||
            (rw_text_begins(text, RW_LEFT_OUT_ALERTS) && !wanted->no_alerts));
}

/* NULL: it is no omission. */
static const char *hint_for_omission(struct rw_cli *cli, const struct rw_backup *manifest,
                                     const char *text, const struct rw_restore_args *wanted)
{
    if (lacks_wanted_records(text, wanted))
        return "rollway backup list shows what each generation lacks";
    if (rw_text_begins(rw_str(text), RW_LEFT_OUT_NEEDED) && !wanted->no_schemas &&
        wanted->n_topics == 0)
        return "the backup's user needs Read and DescribeConfigs on the topic " RW_SCHEMAS_TOPIC
               ", by its name";
    if (rw_text_begins(rw_str(text), RW_LEFT_OUT_USERS " (") && wanted->n_topics == 0 &&
        !rw_cli_has(cli, "no-users"))
        return "--no-users skips them";
    if (hides_wanted_state(rw_str(text), wanted) &&
        !rw_generation_leaves_out(manifest, RW_LEFT_OUT_INVISIBLE))
        return "back up as a super user, or with --visible-only to skip what the source hides";
    return NULL;
}

void rw_generation_report_gaps(struct rw_cli *cli, const struct rw_backup *manifest,
                               const struct rw_restore_args *wanted)
{
    const char *text, *last_hint = NULL;
    for (size_t at = 0; (text = rw_backup_next_fact(manifest, RW_FACT_LEFT_OUT, &at));) {
        const char *hint = wanted ? hint_for_omission(cli, manifest, text, wanted) : NULL;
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
    rw_generation_report_gaps(cli, manifest, NULL);
}
