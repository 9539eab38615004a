/* See missing.h. */
#include "cli/backup/missing.h"

#include "cli/log/absent.h"
#include "cli/log/common.h"

struct search {
    struct rw_cli *cli;
    const char *dir;
    const struct rw_backup *before;
    struct rw_backup *now;
    bool has_metadata;
};

static bool has_records_but_no_metadata(const struct rw_backup *now)
{
    const struct rw_backup_log *metadata = rw_backup_find(now, RW_BACKUP_METADATA_LOG);
    for (size_t i = 0; metadata && metadata->end == 0 && i < now->n; i++)
        if (now->logs[i].end > 0)
            return true;
    return false;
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
    rw_cli_note(s->cli, "%s/%s had records and is missing, which is expected only if %s%s", s->dir,
                name, unless, rw_backup_find(s->now, name) ? "; its last copy is kept" : "");
    return RW_EXIT_OK;
}

static int report_absent(void *arg, const char *name, struct rw_log_verdict verdict)
{
    const struct search *s = arg;
    if (rw_backup_find(s->now, name)) /* it was copied, or reported when its last copy was kept */
        return RW_EXIT_OK;
    if (!s->has_metadata)
        rw_backup_keep(s->now, s->before, name);
    return verdict.kind == RW_LOG_IS_MISSING ? report_loss(s, name, verdict.reason)
                                             : report_doubt(s, name, verdict.reason);
}

int rw_backup_report_missing(struct rw_cli *cli, const char *dir, const struct rw_inventory *inv,
                             const struct rw_backup *before, struct rw_backup *now)
{
    const bool has_metadata = !rw_log_is_absent(dir, RW_BACKUP_METADATA_LOG) ||
                              rw_backup_find(now, RW_BACKUP_METADATA_LOG);
    struct search s = {cli, dir, before, now, has_metadata};
    if (has_metadata ? has_records_but_no_metadata(now) : rw_absent_had_metadata_log(inv)) {
        now->is_incomplete = true;
        return rw_cli_fail(cli, RW_EXIT_UNHEALTHY, "restore an earlier backup, if there is one",
                           "the metadata log of %s is missing: the backup has records, but not "
                           "their topics",
                           dir);
    }
    if (!has_metadata)
        rw_cli_note(
            cli,
            "%s has no metadata log, which is expected only for a node that is not a controller",
            dir);
    return rw_absent_report(cli, inv, has_metadata, report_absent, &s);
}
