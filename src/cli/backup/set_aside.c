/* See set_aside.h. */
#include "cli/backup/set_aside.h"

#include <errno.h>
#include <unistd.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "base/bisect.h"

static int64_t base_of(const struct rw_log *log, size_t segment)
{
    int64_t base;
    (void)rw_log_segment_file(log, segment, &base);
    return base;
}

/* Has the log lost or changed bytes of that file? Not so for a segment before its first. */
static bool is_changed(struct rw_backup_copy *c, const struct rw_backup_plan *p,
                       const struct rw_backup_file *file)
{
    int64_t base, found;
    const char *suffix;
    if (!rw_name_parse(file->name, &base, &suffix) || strcmp(suffix, RW_SUFFIX_LOG) != 0 ||
        base < base_of(p->log, 0))
        return false;
    const size_t at = RW_BISECT(i, p->segments, base_of(p->log, i) < base);
    if (at == p->segments)
        return true;
    struct rw_file *in = rw_log_segment_file(p->log, at, &found);
    return found != base || !rw_backup_begins_with(c, in, file);
}

bool rw_backup_is_worse_than(struct rw_backup_copy *c, const struct rw_backup_plan *p,
                             const struct rw_backup_log *old)
{
    if (p->damaged > old->damaged || (p->has_lost_start && old->start < p->start))
        return true;
    /* The count stays when a gap grows, or when retention has taken the earlier damage. */
    for (size_t i = 0; p->damaged && i < old->files.n; i++)
        if (is_changed(c, p, &old->files.at[i]))
            return true;
    return false;
}

static int link_or_copy(struct rw_backup_copy *c, const char *dir, const char *to_dir,
                        const struct rw_backup_file *file)
{
    char name[80];
    struct rw_path from, to;
    rw_backup_stored_name(file, name);
    if (rw_path_join(&from, dir, name, NULL) || rw_path_join(&to, to_dir, name, NULL))
        return RW_E_TOO_BIG;
    return link(from.s, to.s) == 0 || errno == EEXIST ? RW_OK
                                                      : rw_backup_duplicate(c, dir, to_dir, file);
}

int rw_backup_set_aside(struct rw_cli *cli, struct rw_backup_copy *c,
                        const struct rw_backup *backup, const struct rw_backup_log *log,
                        const char *dir, struct rw_path *ret_path)
{
    char name[40];
    snprintf(name, sizeof(name), "before-damage-%" PRId64, backup->made_ms);
    int rc = rw_path_join(ret_path, dir, name, NULL);
    if (!rc)
        rc = rw_backup_make_dir(c, ret_path->s);
    for (size_t i = 0; i < log->files.n && !rc; i++) {
        rc = link_or_copy(c, dir, ret_path->s, &log->files.at[i]);
        /* A file that the backup itself has lost must not stop all later backups. */
        if (rc == RW_E_NOT_FOUND || rc == RW_E_CORRUPT) {
            rw_cli_note(cli, "%s lacks %s, which is missing or corrupt in the last backup",
                        ret_path->s, log->files.at[i].name);
            rc = RW_OK;
        }
    }
    if (!rc)
        rc = rw_backup_sync_dir(c, ret_path->s);
    struct rw_backup_log only = *log;
    const struct rw_backup alone = {.made_ms = backup->made_ms, .logs = &only, .n = 1};
    return rc ? rc : rw_backup_save(c, ret_path->s, RW_BACKUP_MANIFEST, &alone);
}
