/*
 * See missing.h. A line in the checkpoint of recovery points proves no loss, since it outlasts its
 * partition until the next checkpoint. A partition that has a line and no log is
 *
 *   deleted                if the metadata does not have it
 *   moved away             if the metadata gives this node no replica, or one still to be copied
 *   empty, or a namesake   if no summary has records under today's topic id
 *   lost                   otherwise
 *
 * The metadata is read last: a broker records a deletion or a move before it removes the files. A
 * node that is only a broker has no metadata log, so nothing can be said of its partitions.
 */
#include "cli/backup/missing.h"

#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "broker/partition/summaries.h"
#include "cli/data_dir.h"
#include "cli/log/common.h"
#include "log/checkpoint.h"
#include "log/dir.h"
#include "meta/image.h"
#include "os/os.h"

struct absent {
    char topic[256];
    int32_t partition;
    int64_t recovery;
};

struct search {
    const char *dir;
    const struct rw_backup *backup;
    struct absent *absent;
    size_t n, cap;
    bool is_out_of_memory;
};

/* A log that could not be copied and a link that leads nowhere were reported already. */
static bool is_absent(const struct search *s, const char *name)
{
    struct rw_path path;
    return !rw_path_join(&path, s->dir, name, NULL) && !rw_log_is_log_dir(path.s) &&
           !rw_log_is_dangling(path.s) && !rw_backup_find(s->backup, name);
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

static int report_metadata_log(struct rw_cli *cli, const char *dir)
{
    if (had_metadata_log(dir))
        return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, "restore an earlier backup, if there is one",
                           "the metadata log of %s is missing: the backup has records, but not "
                           "their topics",
                           dir);
    rw_cli_note(cli, "%s has no metadata log, which is right only for a node that is no controller",
                dir);
    return RW_EXIT_OK;
}

/* ---- partitions ---- */

static int see_line(void *arg, char *line)
{
    struct search *s = arg;
    struct absent a;
    char name[sizeof(a.topic) + 16];
    const int rc = rw_checkpoint_line(line, &a.partition, &a.recovery);
    if (rc || strlen(line) >= sizeof(a.topic))
        return rc;
    memcpy(a.topic, line, strlen(line) + 1);
    snprintf(name, sizeof(name), "%s-%d", a.topic, a.partition);
    if (!is_absent(s, name))
        return RW_OK;
    struct absent *grown = rw_array_grow(s->absent, s->n, &s->cap, sizeof(*grown));
    s->is_out_of_memory = !grown;
    if (!grown)
        return RW_E_NOMEM;
    s->absent = grown;
    s->absent[s->n++] = a;
    return RW_OK;
}

/* A checkpoint that is missing or damaged says nothing, as it does to a broker. */
static void find_absent(struct search *s)
{
    struct rw_path path;
    struct rw_buf text = {0};
    if (rw_path_join(&path, s->dir, RW_RECOVERY_NAME, NULL) ||
        rw_file_load(rw_os_env(), path.s, &text) ||
        rw_checkpoint_parse((const char *)text.p, text.n, see_line, s))
        s->n = 0;
    rw_buf_deinit(&text);
}

static bool has_whole_replica(const struct rw_meta_partition *p, int32_t node)
{
    return rw_meta_has_id(p->replicas, p->n_replicas, node) &&
           !rw_meta_has_id(p->adding, p->n_adding, node);
}

bool rw_backup_has_moved_away(const struct rw_stored_topics *topics, const char *dir,
                              const char *name)
{
    const struct rw_meta *meta = rw_stored_topics_image(topics);
    struct rw_log_dir_identity identity;
    struct rw_err err;
    char topic[256];
    int32_t index;
    if (strlen(name) >= sizeof(topic) || !rw_name_partition(name, topic, &index) ||
        rw_identity_read(rw_os_env(), dir, &identity, &err))
        return false;
    const struct rw_meta_topic *t = rw_meta_topic(meta, rw_str(topic));
    const struct rw_meta_partition *p = t ? rw_meta_partition(meta, t->id, index) : NULL;
    return p && !has_whole_replica(p, identity.node_id);
}

static bool is_lost(const struct absent *a, const struct rw_meta *meta, int32_t node,
                    const struct rw_summaries *summaries)
{
    struct rw_log_summary summary = {0};
    const struct rw_meta_topic *t = rw_meta_topic(meta, rw_str(a->topic));
    const struct rw_meta_partition *p = t ? rw_meta_partition(meta, t->id, a->partition) : NULL;
    if (!p || !has_whole_replica(p, node))
        return false;
    if (rw_summaries_find(summaries, t->id, a->partition, &summary) == RW_SUMMARY_GONE)
        return true;
    /* Without summaries, as after a restore, the line may be that of any deleted topic. */
    return !rw_summaries_are_whole(summaries) && a->recovery > 0 && meta->n_removed == 0;
}

static int report_partitions(struct rw_cli *cli, const struct search *s)
{
    const struct rw_env *env = rw_os_env();
    struct rw_log_dir_identity identity;
    struct rw_summaries *summaries;
    struct rw_stored_topics *topics = NULL;
    struct rw_err err;
    if (rw_summaries_load(env, s->dir, 1, &summaries))
        return rw_cli_out_of_memory(cli);
    const bool is_known = !rw_identity_read(env, s->dir, &identity, &err) &&
                          !rw_stored_topics_read(env, s->dir, &topics);
    int exit_code = RW_EXIT_OK;
    for (const struct absent *a = s->absent; a < s->absent + s->n; a++)
        if (!is_known || is_lost(a, rw_stored_topics_image(topics), identity.node_id, summaries))
            exit_code = rw_cli_fail(cli, RW_EXIT_UNHEALTHY,
                                    "restore it from an earlier backup, or let the broker copy it "
                                    "from another replica",
                                    "%s/%s-%d is missing, and %s: the backup has no copy of it",
                                    s->dir, a->topic, a->partition,
                                    is_known ? "its topic still exists"
                                             : "the metadata log cannot be read");
    rw_stored_topics_free(topics);
    rw_summaries_free(summaries);
    return exit_code;
}

int rw_backup_report_missing(struct rw_cli *cli, const char *dir, const struct rw_backup *backup)
{
    struct search s = {.dir = dir, .backup = backup};
    if (is_absent(&s, RW_BACKUP_METADATA_LOG))
        return report_metadata_log(cli, dir);
    find_absent(&s);
    const int exit_code = s.is_out_of_memory ? rw_cli_out_of_memory(cli)
                          : s.n > 0          ? report_partitions(cli, &s)
                                             : RW_EXIT_OK;
    rw_free(s.absent);
    return exit_code;
}
