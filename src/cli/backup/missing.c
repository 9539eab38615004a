/*
 * See missing.h. A line in a checkpoint proves no loss, since it outlasts its partition until the
 * next checkpoint. A partition that has a line and no log is
 *
 *   deleted      if the metadata does not have it
 *   moved away   if the metadata gives this node no replica, or one still to be copied
 *   lost         if a summary has records under today's topic id, or no topic was ever deleted
 *   empty        if the summaries are as new as the line, which then is a deleted namesake's
 *   in doubt     otherwise
 *
 * The metadata is read last: a broker records a deletion or a move before it removes the files. A
 * node that is only a broker has no metadata log. Its checkpoints are final after a clean stop, and
 * leave doubt at any other time.
 */
#include "cli/backup/missing.h"

#include <string.h>
#include "broker/partition/summaries.h"
#include "cli/data_dir.h"
#include "cli/log/common.h"
#include "cli/log/listed.h"
#include "log/checkpoint.h"
#include "log/dir.h"
#include "meta/image.h"
#include "os/os.h"

enum verdict { NO_LOSS, IN_DOUBT, LOST };

struct search {
    struct rw_cli *cli;
    const char *dir;
    const struct rw_backup *before;
    struct rw_backup *now;
    struct rw_listed recovery_points, high_watermarks;
    /* Read when the first absent partition is found. */
    struct rw_summaries *summaries;
    struct rw_stored_topics *topics; /* NULL: they cannot be read */
    int32_t node;
};

/* A log that could not be copied and a link that leads nowhere were reported already. */
static bool is_absent(const struct search *s, const char *name)
{
    return rw_log_is_absent(s->dir, name) && !rw_backup_find(s->now, name);
}

/* ---- the metadata log ---- */

/* The checkpoint has a line for it only after a restore. */
static bool had_metadata_log(const char *dir)
{
    const struct rw_env *env = rw_os_env();
    return rw_file_is_in(env, dir, RW_CONTROLLER_MARK) ||
           rw_file_is_in(env, dir, RW_BACKUP_METADATA_LOG) ||
           rw_checkpoint_find(env, dir, RW_RECOVERY_NAME, "__cluster_metadata", 0).offset > 0;
}

static bool has_records_but_no_metadata(const struct rw_backup *now)
{
    const struct rw_backup_log *metadata = rw_backup_find(now, RW_BACKUP_METADATA_LOG);
    for (size_t i = 0; metadata && metadata->end == 0 && i < now->n; i++)
        if (now->logs[i].end > 0)
            return true;
    return false;
}

/* ---- partitions ---- */

static bool has_whole_replica(const struct rw_meta_partition *p, int32_t node)
{
    return rw_meta_has_id(p->replicas, p->n_replicas, node) &&
           !rw_meta_has_id(p->adding, p->n_adding, node);
}

/* NULL: the metadata has no partition with this directory. */
static const struct rw_meta_partition *partition_named(const struct rw_meta *meta, const char *name,
                                                       struct rw_uuid *ret_id, int32_t *ret_index)
{
    char topic[RW_LISTED_NAME_BYTES];
    if (strlen(name) >= sizeof(topic) || !rw_name_partition(name, topic, ret_index))
        return NULL;
    const struct rw_meta_topic *t = rw_meta_topic(meta, rw_str(topic));
    if (!t)
        return NULL;
    *ret_id = t->id;
    return rw_meta_partition(meta, t->id, *ret_index);
}

bool rw_backup_has_moved_away(const struct rw_stored_topics *topics, const char *dir,
                              const char *name)
{
    struct rw_log_dir_identity identity;
    struct rw_err err;
    struct rw_uuid id;
    int32_t index;
    const struct rw_meta_partition *p =
        partition_named(rw_stored_topics_image(topics), name, &id, &index);
    return p && !rw_identity_read(rw_os_env(), dir, &identity, &err) &&
           !has_whole_replica(p, identity.node_id);
}

static int read_metadata(struct search *s)
{
    struct rw_log_dir_identity identity;
    struct rw_err err;
    if (!rw_identity_read(rw_os_env(), s->dir, &identity, &err) &&
        !rw_stored_topics_read(rw_os_env(), s->dir, &s->topics))
        s->node = identity.node_id;
    return rw_summaries_load(rw_os_env(), s->dir, 1, &s->summaries);
}

static enum verdict judge(const struct search *s, const char *name)
{
    const struct rw_meta *meta = rw_stored_topics_image(s->topics);
    struct rw_log_summary summary = {0};
    struct rw_uuid id;
    int32_t index;
    const struct rw_meta_partition *p = partition_named(meta, name, &id, &index);
    if (!p || !has_whole_replica(p, s->node))
        return NO_LOSS;
    if (rw_summaries_find(s->summaries, id, index, &summary) == RW_SUMMARY_GONE)
        return LOST;
    if (rw_summaries_are_whole(s->summaries) && rw_listed_offset(&s->recovery_points, name) > 0)
        return NO_LOSS;
    return meta->n_removed == 0 ? LOST : IN_DOUBT;
}

static int report_loss(const struct search *s, const char *name, const char *why)
{
    s->now->is_incomplete |= !rw_backup_find(s->now, name);
    return rw_cli_fail(s->cli, RW_EXIT_UNHEALTHY, RW_LOST_HINT,
                       "%s/%s is missing, and %s: the backup %s", s->dir, name, why,
                       rw_backup_find(s->now, name) ? "keeps its last copy" : "has no copy of it");
}

static int report_doubt(const struct search *s, const char *name, const char *unless)
{
    rw_cli_note(s->cli, "%s/%s had records and is missing, which is right only if %s%s", s->dir,
                name, unless, rw_backup_find(s->now, name) ? "; its last copy is kept" : "");
    return RW_EXIT_OK;
}

static int report_by_metadata(struct search *s, const char *name)
{
    if (!s->summaries && read_metadata(s))
        return rw_cli_out_of_memory(s->cli);
    if (!s->topics)
        return report_loss(s, name, "the metadata log cannot be read");
    const enum verdict verdict = judge(s, name);
    return verdict == LOST       ? report_loss(s, name, "its topic still exists")
           : verdict == IN_DOUBT ? report_doubt(s, name, "its topic was deleted and made again")
                                 : RW_EXIT_OK;
}

static int report_without_metadata(struct search *s, const char *name)
{
    if (rw_backup_keep(s->now, s->before, name))
        return rw_cli_out_of_memory(s->cli);
    return rw_file_is_in(rw_os_env(), s->dir, RW_CLEAN_NAME)
               ? report_loss(s, name, "the broker had it when it stopped")
               : report_doubt(s, name, "its topic was deleted or its replica has moved away");
}

/* High watermarks are written far more often, so they may list what is too new for the other. */
static int report_partitions(struct search *s, int (*report)(struct search *s, const char *name))
{
    struct rw_listed *first = &s->recovery_points, *second = &s->high_watermarks;
    int worst = RW_EXIT_OK;
    if (rw_listed_read(first, s->dir, RW_RECOVERY_NAME) ||
        rw_listed_read(second, s->dir, RW_HIGH_WATERMARK_NAME))
        return rw_cli_out_of_memory(s->cli);
    for (size_t i = 0; i < first->n + second->n; i++) {
        const char *name = i < first->n ? first->at[i].name : second->at[i - first->n].name;
        if ((i >= first->n && rw_listed_offset(first, name) > 0) || !is_absent(s, name))
            continue;
        const int exit_code = report(s, name);
        if (exit_code != RW_EXIT_OK && exit_code != RW_EXIT_UNHEALTHY)
            return exit_code;
        worst = exit_code ? exit_code : worst;
    }
    return worst;
}

int rw_backup_report_missing(struct rw_cli *cli, const char *dir, const struct rw_backup *before,
                             struct rw_backup *now)
{
    struct search s = {.cli = cli, .dir = dir, .before = before, .now = now};
    const bool has_metadata = !is_absent(&s, RW_BACKUP_METADATA_LOG);
    if (has_metadata ? has_records_but_no_metadata(now) : had_metadata_log(dir)) {
        now->is_incomplete = true;
        return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, "restore an earlier backup, if there is one",
                           "the metadata log of %s is missing: the backup has records, but not "
                           "their topics",
                           dir);
    }
    if (!has_metadata)
        rw_cli_note(cli,
                    "%s has no metadata log, which is right only for a node that is no controller",
                    dir);
    const int exit_code =
        report_partitions(&s, has_metadata ? report_by_metadata : report_without_metadata);
    rw_listed_deinit(&s.recovery_points);
    rw_listed_deinit(&s.high_watermarks);
    rw_stored_topics_free(s.topics);
    rw_summaries_free(s.summaries);
    return exit_code;
}
