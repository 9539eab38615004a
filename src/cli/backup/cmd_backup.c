/*
 * rollway log backup: consistent copies of logs, only what is new, with a manifest
 * (manifest.h).
 *
 *     DEST/rollway-backup.manifest
 *     DEST/00000000000000000000.log.89abcdef         of one log
 *     DEST/t-0/00000000000000000000.log.89abcdef     of the logs of a directory
 *
 * - A backup may run beside a writer: of each log it takes what was whole when it came to it.
 *   Transactions are taken as they were at one moment (moment.h).
 * - The manifest is replaced last, and no file that it names is touched before: whatever interrupts
 *   a backup, the one before stays what it was. What no manifest names is removed by the next one.
 * - Nothing is believed unseen: a segment that is in the backup already is compared byte by byte,
 *   and every batch is checked. Damage is copied as it is, told, and leads to exit status 8.
 *
 * Indexes are not copied: rollway log restore makes them again.
 */
#include "cli/commands.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include "backup/create/cluster.h"
#include "backup/files.h"
#include "backup/origin.h"
#include "base/crc32c.h"
#include "base/order.h"
#include "cli/backup/dir_moment.h"
#include "cli/backup/missing.h"
#include "cli/backup/place.h"
#include "cli/backup/plan.h"
#include "cli/backup/set_aside.h"
#include "cli/log/absent.h"
#include "cli/log/common.h"
#include "cli/log/journal_check.h"
#include "cli/private_files.h"
#include "log/format/checkpoint.h"
#include "log/log.h"
#include "log/format/reader_name.h"
#include "metalog/stored_topics.h"
#include "os/os.h"

#define TRIES_MAX 10

struct backup {
    struct rw_backup_copy copy;
    struct rw_progress progress;
    struct rw_cli *cli;
    const char *dest;
    struct rw_backup before, now;
    struct rw_moment moment;
    struct rw_log_home home;
    bool lacks_snapshot; /* why the last attempt to copy a log failed */
};

/* ---- one log ---- */

/* What a directory has besides segments that records alone do not say. */
static bool is_state(const char *name)
{
    int64_t offset;
    const char *suffix;
    return strcmp(name, RW_EPOCHS_NAME) == 0 || strcmp(name, RW_METADATA_NAME) == 0 ||
           strcmp(name, RW_CONTIGUOUS_NAME) == 0 || strcmp(name, RW_BACKUP_QUORUM_STATE) == 0 ||
           rw_backup_is_metadata_snapshot(name) || rw_reader_is_backed_up(name) ||
           (rw_name_parse(name, &offset, &suffix) && strcmp(suffix, RW_SUFFIX_SNAPSHOT) == 0);
}

/* A commit overwrites its file in place, so the file is read only once. That happens after the plan
 * was made, since an earlier offset could lie below the start of the copy. An offset above its end
 * is rewound when the restored log is opened. */
static int store_reader(struct rw_backup_copy *c, const char *from, const char *to,
                        struct rw_backup_file *file, bool *ret_copied)
{
    struct rw_buf bytes = {0};
    struct rw_path path;
    char stored[80];
    int rc = rw_backup_load_file(c, from, file->name, &bytes);
    if (!rc) {
        file->size = bytes.n;
        file->crc = rw_crc32c(0, bytes.p, bytes.n);
        rw_backup_stored_name(file, stored);
        rc = rw_path_join(&path, to, stored, NULL);
    }
    if (!rc) { /* an equal checksum does not prove an equal offset */
        *ret_copied = !rw_file_is_in(c->env, to, stored);
        rc = rw_file_place(c->env, path.s, bytes.p, bytes.n);
        c->target_failed = rc != RW_OK;
    }
    rw_buf_deinit(&bytes);
    return rc;
}

static int store(struct backup *b, const char *from, const char *to, const char *name,
                 uint64_t size, struct rw_backup_files *files, size_t *ret_copied)
{
    struct rw_backup_file f = {.size = size};
    bool copied = false;
    if (strlen(name) >= sizeof(f.name))
        return RW_E_TOO_BIG;
    memcpy(f.name, name, strlen(name) + 1);
    int rc = rw_reader_is_backed_up(name) ? store_reader(&b->copy, from, to, &f, &copied)
                                          : rw_backup_store(&b->copy, from, to, &f, &copied);
    if (!rc)
        rw_backup_add_file(files, &f);
    *ret_copied += !rc && copied;
    return rc;
}

static int store_state(struct backup *b, const struct rw_backup_plan *p, const char *to,
                       struct rw_backup_log *log, size_t *ret_copied)
{
    struct log_names names;
    int rc = rw_log_names(p->beside.real.s, is_state, &names);
    if (rc)
        return rc;
    for (size_t i = 0; i < names.n && !rc; i++) {
        int64_t offset;
        const char *suffix;
        /* Producers' state of the future: from before a truncation, or of records not copied
         * here. */
        if (rw_name_parse(names.at[i], &offset, &suffix) && offset > p->end)
            continue;
        rc = store(b, p->beside.real.s, to, names.at[i], UINT64_MAX, &log->files, ret_copied);
        if (rc == RW_E_NOT_FOUND && !b->copy.target_failed)
            rc = RW_OK; /* the writer has a newer one */
    }
    rw_log_names_free(&names);
    return rc;
}

static int store_segments(struct backup *b, const struct rw_backup_plan *p, const char *to,
                          struct rw_backup_log *log, size_t *ret_copied)
{
    const size_t n = p->segments;
    int rc = RW_OK;
    for (size_t i = 0; i < n && !rc; i++) {
        int64_t base, next = INT64_MAX;
        bool copied = false;
        struct rw_file *in = rw_log_segment_file(p->log, i, &base);
        if (i + 1 < n)
            (void)rw_log_segment_file(p->log, i + 1, &next);
        if (next <= log->start)
            continue; /* deleted, and only not removed yet */
        struct rw_backup_file f = {.size = i + 1 < n ? UINT64_MAX : p->last_size};
        snprintf(f.name, sizeof(f.name), "%020" PRId64 RW_SUFFIX_LOG, base);
        rc = rw_backup_store_open(&b->copy, in, to, &f, &copied);
        if (!rc)
            rw_backup_add_file(&log->files, &f);
        *ret_copied += copied;
    }
    return rc;
}

/* Where the files of that log lie in the backup. */
static int place_of(const char *dest, const struct rw_backup *b, const char *name,
                    struct rw_path *ret)
{
    if (b->data)
        return rw_path_join(ret, dest, name, NULL);
    int n = snprintf(ret->s, sizeof(ret->s), "%s", dest);
    return n >= 0 && (size_t)n < sizeof(ret->s) ? RW_OK : RW_E_TOO_BIG;
}

static int copy_log(struct backup *b, const struct rw_backup_plan *p, struct rw_backup_log *log,
                    size_t *ret_copied)
{
    struct rw_path to;
    snprintf(log->name, sizeof(log->name), "%s", p->beside.name);
    int rc = place_of(b->dest, &b->now, log->name, &to);
    if (!rc)
        rc = rw_backup_make_dir(&b->copy, to.s);
    b->copy.target_failed = rc != RW_OK;
    if (!rc)
        rc = store_segments(b, p, to.s, log, ret_copied);
    if (!rc)
        rc = store_state(b, p, to.s, log, ret_copied);
    if (rc)
        return rc;
    rc = rw_backup_sync_dir(&b->copy, to.s);
    b->copy.target_failed = rc != RW_OK;
    return rc;
}

static int report(struct backup *b, const char *dir, int code)
{
    if (code == RW_E_CANCELED)
        return rw_cli_fail(b->cli, RW_EXIT_INTERRUPTED,
                           b->before.n ? "the previous backup is unchanged" : NULL,
                           "interrupted; run the command again to resume");
    return rw_cli_fail(b->cli, rw_cli_exit_of(code),
                       b->before.n ? "the previous backup is unchanged" : NULL,
                       "backup of %s: %s %s", dir, rw_code_text(code), rw_os_last_error());
}

static int take_plan(struct backup *b, const char *dir, const struct rw_backup_plan *p)
{
    struct rw_backup_log log = {.start = p->start,
                                .end = p->end,
                                .recovery = p->tail ? p->beside.recovery : p->end,
                                .high_watermark = p->beside.facts.high_watermark,
                                .damaged = p->damaged};
    size_t copied = 0;
    if (log.high_watermark > log.end)
        log.high_watermark = log.end;
    if (strlen(p->beside.name) >= sizeof(log.name) || strchr(p->beside.name, '\n'))
        return RW_E_INVAL;
    int rc = copy_log(b, p, &log, &copied);
    if ((!rc || rc == RW_E_NOT_FOUND) && !rw_backup_plan_is_current(p))
        rc = RW_E_AGAIN;
    b->lacks_snapshot = !rc && rw_backup_lacks_snapshot(&log);
    if (b->lacks_snapshot)
        rc = RW_E_AGAIN; /* the broker may have replaced it after the directory was listed */
    if (rc) {
        rw_backup_log_deinit(&log);
        return rc;
    }
    rw_backup_print_log(b->cli, b->dest, dir, &log, copied);
    if (p->local_start > p->start)
        rw_cli_note(b->cli,
                    "%s: offsets below %" PRId64 " are only in tiered storage, and not copied", dir,
                    p->local_start);
    rw_backup_add_log(&b->now, &log);
    return RW_OK;
}

/* The copy in the backup before, if that has records and is no deleted namesake's. */
static const struct rw_backup_log *last_copy_of(const struct backup *b,
                                                const struct rw_backup_plan *p,
                                                struct rw_path *ret_place)
{
    const struct rw_backup_log *old = rw_backup_find(&b->before, p->beside.name);
    return old && old->end > old->start && !place_of(b->dest, &b->before, old->name, ret_place) &&
                   rw_uuid_eq(p->topic_id, rw_backup_topic_id(&b->copy, ret_place->s, old))
               ? old
               : NULL;
}

/* The same, if it goes further than the log does now. */
static const struct rw_backup_log *longer_copy_of(const struct backup *b,
                                                  const struct rw_backup_plan *p)
{
    struct rw_path place;
    const struct rw_backup_log *old = last_copy_of(b, p, &place);
    return old && old->end > p->end ? old : NULL;
}

static int set_aside_if_less_damaged(struct backup *b, const char *dir,
                                     const struct rw_backup_plan *p)
{
    struct rw_path place, aside;
    const struct rw_backup_log *old =
        p->damaged || p->has_lost_start ? last_copy_of(b, p, &place) : NULL;
    if (!old || !rw_backup_is_worse_than(&b->copy, p, old))
        return RW_OK;
    const int rc = rw_backup_set_aside(b->cli, &b->copy, &b->before, old, place.s, &aside);
    b->copy.target_failed = rc != RW_OK;
    if (!rc)
        rw_cli_note(b->cli,
                    "%s: its copy from before the corruption, offsets %" PRId64 " to %" PRId64
                    ", is kept in %s",
                    dir, old->start, old->end, aside.s);
    return rc;
}

/* A broker begins a partition anew when its files are gone. keep_lost_logs() deals with it. */
static bool has_lost_all_records(const struct backup *b, const struct rw_backup_plan *p)
{
    return p->end <= p->start && b->before.files.n &&
           rw_backup_find(&b->before, RW_BACKUP_METADATA_LOG) && longer_copy_of(b, p);
}

/* Whoever cuts a log on purpose lowers its checkpoints first, and leaves no damage. */
static bool is_cut_by_accident(struct backup *b, const char *dir, const struct rw_backup_plan *p)
{
    struct rw_log_beside now;
    return p->is_short || p->damaged ||
           (p->beside.facts.high_watermark > p->end &&
            rw_log_beside_read(&b->home, dir, &now) == RW_OK &&
            now.facts.high_watermark >= p->beside.facts.high_watermark);
}

/* A log that has lost records does not replace the copy that still has them. Then *ret_kept is that
 * copy. keep_lost_logs() judges the metadata log. */
static int take_or_keep(struct backup *b, const char *dir, struct rw_backup_plan *p,
                        const struct rw_backup_log **ret_kept)
{
    const struct rw_backup_log *longer =
        b->now.data && strcmp(p->beside.name, RW_BACKUP_METADATA_LOG) == 0 ? NULL
                                                                           : longer_copy_of(b, p);
    if (longer && is_cut_by_accident(b, dir, p)) {
        *ret_kept = longer;
        rw_backup_keep(&b->now, &b->before, p->beside.name);
        return RW_OK;
    }
    int rc = set_aside_if_less_damaged(b, dir, p);
    if (!rc)
        rc = rw_backup_plan_cut(p, &b->moment);
    if (!rc)
        rc = take_plan(b, dir, p);
    if (!rc && longer)
        rw_cli_note(b->cli,
                    "%s was truncated since the last backup, whose copy went up to offset %" PRId64,
                    dir, longer->end);
    return rc;
}

/* *ret_fatal: no more logs are tried, and the backup before stays what counts. */
static int backup_records(struct backup *b, const char *dir, bool *ret_fatal)
{
    struct rw_backup_plan p;
    const int checked = rw_journal_check_log(b->cli, &b->home, dir);
    int rc = RW_E_AGAIN;
    const struct rw_backup_log *kept = NULL;
    int64_t end = 0;
    for (int i = 0; i < TRIES_MAX && rc == RW_E_AGAIN; i++) {
        b->copy.target_failed = b->lacks_snapshot = false;
        rc = rw_backup_plan_make(&b->home, dir, &p);
        end = p.end;
        if (!rc && has_lost_all_records(b, &p))
            p.is_short = false; /* it is told once */
        else if (!rc)
            rc = take_or_keep(b, dir, &p, &kept);
        (void)rw_log_close(p.log, false); /* read-only: nothing to lose */
    }
    if (b->now.data && rc == RW_E_NOT_FOUND && !b->copy.target_failed && !rw_log_is_log_dir(dir))
        return RW_EXIT_OK; /* deleted meanwhile */
    if (!rc && kept && !checked)
        return rw_cli_fail(b->cli, RW_EXIT_UNHEALTHY, "restore them with rollway log restore",
                           "%s: offsets %" PRId64 " to %" PRId64
                           " are missing or corrupt: its last copy has them, and is kept in %s",
                           dir, end, kept->end - 1, b->dest);
    b->now.is_incomplete |= rc || checked || p.is_short || p.is_past_moment;
    if (!rc && p.is_short)
        return rw_log_report_short(b->cli, dir, end, p.beside.recovery);
    if (!rc && checked)
        return checked;
    if (!rc && p.is_past_moment)
        return rw_cli_fail(b->cli, RW_EXIT_UNHEALTHY,
                           "back up again, or set min.compaction.lag.ms above a backup's duration",
                           "%s: compacted meanwhile, so it has parts of transactions that the "
                           "other logs of the backup lack",
                           dir);
    if (!rc && p.damaged)
        return rw_cli_fail(b->cli, RW_EXIT_UNHEALTHY,
                           strcmp(p.beside.name, RW_BACKUP_METADATA_LOG) == 0
                               ? "rollway log dump of its *.log and *.checkpoint shows where"
                               : "rollway log verify shows where",
                           "%s: copied with its corruption; corrupt ranges: %" PRIu64, dir,
                           p.damaged);
    if (!rc)
        return RW_EXIT_OK;
    int exit_code =
        b->lacks_snapshot
            ? rw_cli_fail(b->cli, RW_EXIT_UNHEALTHY, NULL,
                          "%s: not copied, because its snapshot (*.checkpoint) is missing", dir)
            : report(b, dir, rc);
    *ret_fatal = !b->now.data || b->copy.target_failed || rc == RW_E_CANCELED || rc == RW_E_NOMEM;
    if (!*ret_fatal)
        rw_backup_keep(&b->now, &b->before, p.beside.name ? p.beside.name : dir);
    return exit_code;
}

static int backup_log(struct backup *b, const char *dir, bool *ret_fatal)
{
    const int copied = backup_records(b, dir, ret_fatal);
    const int beside = rw_log_beside_report(b->cli, &b->home, dir, RW_HOME_LOSS_FAILS);
    b->now.is_incomplete |= beside != RW_EXIT_OK;
    return copied ? copied : beside;
}

/* ---- which logs ---- */

static int check_link(struct backup *b, const char *path)
{
    if (!rw_log_is_dangling(path))
        return RW_EXIT_OK;
    b->now.is_incomplete = true;
    return rw_cli_fail(b->cli, RW_EXIT_UNHEALTHY, RW_DANGLING_HINT,
                       "%s: not copied, because the symbolic link is broken", path);
}

static int backup_data_dir(struct backup *b, const char *dir, bool *ret_fatal)
{
    struct log_names names;
    struct rw_client_err err;
    int worst = RW_EXIT_OK;
    if (rw_log_is_data_dir(dir) && rw_moment_fix_in(&b->moment, &b->home, dir, &err))
        worst = rw_cli_fail(b->cli, RW_EXIT_UNHEALTHY,
                            "after a restore of it, run rollway txn abort --hanging",
                            "open transactions may be copied in part: %s", err.text);
    int rc = rw_log_names(dir, rw_log_name_may_be_log, &names);
    if (rc)
        return rw_cli_fail(b->cli, rw_cli_exit_of(rc), NULL, "%s", rw_os_last_error());
    size_t found = 0, copied = 0;
    for (int r = 0; r < RW_BACKUP_RANKS; r++)
        for (size_t i = 0; i < names.n && !*ret_fatal; i++) {
            struct rw_path path;
            if (rw_backup_rank(names.at[i]) != r || rw_path_join(&path, dir, names.at[i], NULL))
                continue;
            const bool is_log = rw_log_is_log_dir(path.s);
            found += is_log;
            int exit_code = is_log ? backup_log(b, path.s, ret_fatal) : check_link(b, path.s);
            worst = exit_code > worst ? exit_code : worst;
        }
    rw_log_names_free(&names);
    if (!found) {
        *ret_fatal = true;
        return rw_cli_fail(b->cli, RW_EXIT_NOT_FOUND,
                           "a log is a directory with files like 00000000000000000000.log",
                           "%s holds no log", dir);
    }
    if (!*ret_fatal && rw_log_is_data_dir(dir) &&
        (rc = store(b, dir, b->dest, RW_IDENTITY_FILE, UINT64_MAX, &b->now.files, &copied)) != 0) {
        *ret_fatal = true;
        return report(b, dir, rc);
    }
    return worst;
}

/* ---- logs that are gone ---- */

/* Keeps the last copy of a log that is gone, unless its topic was deleted or its replica has moved
 * away. topics: NULL if they are unknown. */
static int keep_if_lost(struct backup *b, const char *dir, const struct rw_backup_log *old,
                        const struct rw_stored_topics *topics, bool *ret_fatal)
{
    struct rw_path stored;
    int rc = place_of(b->dest, &b->before, old->name, &stored);
    if (!rc && topics &&
        (!rw_stored_topics_have(topics, old->name, rw_backup_topic_id(&b->copy, stored.s, old)) ||
         rw_absent_has_moved_away(topics, b->home.inventory.node_id, old->name)))
        return RW_EXIT_OK;
    if (!rc)
        rw_backup_keep(&b->now, &b->before, old->name);
    *ret_fatal = rc != RW_OK;
    if (rc)
        return report(b, dir, rc);
    return rw_cli_fail(
        b->cli, RW_EXIT_UNHEALTHY, "restore it with rollway log restore",
        "%s/%s is missing or empty, and %s: its last copy is kept in %s", dir, old->name,
        topics ? "its topic still exists" : "the metadata log cannot be read", stored.s);
}

/* Runs after the logs were copied: a broker records a deletion before it removes the files. */
static int keep_lost_logs(struct backup *b, const char *dir, bool *ret_fatal)
{
    const struct rw_backup_log *before = rw_backup_find(&b->before, RW_BACKUP_METADATA_LOG);
    const struct rw_backup_log *now = rw_backup_find(&b->now, RW_BACKUP_METADATA_LOG);
    struct rw_stored_topics *topics = NULL;
    if (!before)
        return RW_EXIT_OK;
    if (!now || now->end < before->end) {
        *ret_fatal = true;
        return rw_cli_fail(b->cli, RW_EXIT_UNHEALTHY,
                           "restore the backup, or give another directory",
                           "the metadata log of %s is missing or older than that in %s: "
                           "the previous backup is kept",
                           dir, b->dest);
    }
    if (now->damaged || rw_stored_topics_read(rw_os_env(), dir, &topics))
        topics = NULL;
    int worst = RW_EXIT_OK;
    for (size_t i = 0; i < b->before.n && !*ret_fatal; i++) {
        const struct rw_backup_log *old = &b->before.logs[i];
        if (old->end == 0 || rw_backup_find(&b->now, old->name))
            continue;
        int exit_code = keep_if_lost(b, dir, old, topics, ret_fatal);
        worst = exit_code > worst ? exit_code : worst;
    }
    rw_stored_topics_free(topics);
    return worst;
}

/* Those that the backup before has are kept; the data directory may know of others. */
static int check_for_losses(struct backup *b, const char *dir, bool *ret_fatal)
{
    const int unread = rw_log_home_read(b->cli, &b->home, dir);
    *ret_fatal = unread != RW_EXIT_OK;
    const int beside = unread ? unread : rw_log_home_report(b->cli, &b->home, RW_HOME_LOSS_FAILS);
    b->now.is_incomplete |= beside != RW_EXIT_OK;
    if (unread || !b->now.files.n)
        return beside;
    const int kept = keep_lost_logs(b, dir, ret_fatal);
    const int missing =
        *ret_fatal ? RW_EXIT_OK
                   : rw_backup_report_missing(b->cli, dir, &b->home.inventory, &b->before, &b->now);
    *ret_fatal |= missing != RW_EXIT_OK && missing != RW_EXIT_UNHEALTHY;
    return (int)rw_max(beside, rw_max(missing, kept));
}

/* ---- the backup as a whole ---- */

static int remove_unnamed(const char *dir, const struct rw_backup_files *files)
{
    struct log_names names;
    int rc = rw_log_names(dir, rw_backup_is_stored_name, &names);
    if (rc)
        return rc == RW_E_NOT_FOUND ? RW_OK : rc;
    for (size_t i = 0; i < names.n && !rc; i++) {
        if (rw_backup_files_have(files, names.at[i]))
            continue;
        rc = rw_file_unlink_in(rw_os_env(), dir, names.at[i]);
    }
    rw_log_names_free(&names);
    return rc;
}

/* What the new manifest does not name. After it was replaced. */
static int remove_stale(struct backup *b)
{
    static const struct rw_backup_files none = {0};
    struct rw_vfs *vfs = rw_os_env()->vfs;
    struct rw_path path;
    int rc = b->now.data ? remove_unnamed(b->dest, &b->now.files) : RW_OK;
    for (size_t i = 0; i < b->now.n && !rc; i++) {
        rc = place_of(b->dest, &b->now, b->now.logs[i].name, &path);
        if (!rc)
            rc = remove_unnamed(path.s, &b->now.logs[i].files);
    }
    for (size_t i = 0; i < b->before.n && !rc && b->now.data; i++) {
        if (rw_backup_find(&b->now, b->before.logs[i].name))
            continue;
        rc = place_of(b->dest, &b->now, b->before.logs[i].name, &path);
        if (!rc)
            rc = remove_unnamed(path.s, &none);
        if (!rc)
            (void)vfs->ops->rmdir(vfs, path.s); /* somebody else's files in it may stay */
    }
    return rc;
}

/* Is there a backup already, and one that this one may follow? */
static int load_before(struct backup *b, const char *dir)
{
    struct rw_log_beside beside;
    if (rw_file_is_in(rw_os_env(), b->dest, RW_GENERATIONS_FOLDER))
        return rw_cli_fail(b->cli, RW_EXIT_EXISTS, "give another directory",
                           "%s holds the backups of a cluster", b->dest);
    int rc = rw_backup_load(&b->copy, b->dest, RW_BACKUP_MANIFEST, &b->before);
    if (rc == RW_E_NOT_FOUND)
        return RW_EXIT_OK;
    if (rc == RW_E_CORRUPT) {
        rw_cli_note(b->cli, "%s: the manifest is corrupt; everything is copied again", b->dest);
        return RW_EXIT_OK;
    }
    if (!rc && b->now.data && rw_backup_is_of_other_dir(&b->copy, b->dest, &b->before, dir))
        return rw_cli_fail(b->cli, RW_EXIT_EXISTS, "restore the backup, or give another directory",
                           "%s holds a backup of another data directory: %s/" RW_IDENTITY_FILE
                           " is unreadable or has a different cluster.id or directory.id",
                           b->dest, dir);
    if (!rc && b->before.data == b->now.data) {
        rc = b->now.data ? RW_OK : rw_log_beside_find(dir, &beside);
        if (!rc && (b->now.data || strcmp(b->before.logs[0].name, beside.name) == 0))
            return RW_EXIT_OK;
    }
    if (rc && rc != RW_E_UNSUPPORTED)
        return rw_cli_fail(b->cli, rw_cli_exit_of(rc), NULL, "%s: %s", b->dest, rw_code_text(rc));
    return rw_cli_fail(b->cli, RW_EXIT_EXISTS, "give another directory",
                       rc ? "%s holds a backup that another version made"
                          : "%s holds a backup of something else",
                       b->dest);
}

static int commit_backup(struct backup *b)
{
    int rc = rw_backup_sync_dir(&b->copy, b->dest);
    b->now.made_ms = rw_wall_ms(rw_os_env()->clock);
    if (!rc)
        rc = rw_backup_save(&b->copy, b->dest, RW_BACKUP_MANIFEST, &b->now);
    if (!rc)
        rc = remove_stale(b);
    return rc ? report(b, b->dest, rc) : RW_EXIT_OK;
}

static int backup_to(struct backup *b, const char *dir)
{
    struct rw_file *lock = NULL;
    bool fatal = false;
    int exit_code = rw_backup_lock_folder(b->cli, b->dest, &lock);
    if (!exit_code)
        exit_code = load_before(b, dir);
    if (!exit_code) {
        rw_progress_start(&b->progress, b->cli, "bytes", 0);
        exit_code = b->now.data ? backup_data_dir(b, dir, &fatal) : backup_log(b, dir, &fatal);
        rw_progress_end(&b->progress);
        int lost = fatal || !b->now.data ? RW_EXIT_OK : check_for_losses(b, dir, &fatal);
        exit_code = lost > exit_code ? lost : exit_code;
        int last = fatal || !b->now.n ? RW_EXIT_OK : commit_backup(b);
        exit_code = last ? last : exit_code;
    }
    rw_file_close(lock);
    return exit_code;
}

static int prepare_dest(struct backup *b)
{
    (void)rw_cli_make_files_private(b->dest);
    rw_backup_copy_of_command(&b->copy, &b->progress);
    return rw_backup_prepare_folder(b->cli, &b->copy, b->dest);
}

static void backup_deinit(struct backup *b)
{
    rw_log_home_deinit(&b->home);
    rw_moment_deinit(&b->moment);
    rw_backup_copy_deinit(&b->copy);
    rw_backup_deinit(&b->before);
    rw_backup_deinit(&b->now);
}

static int run_backup(struct rw_cli *cli)
{
    const char *dir = rw_cli_operand(cli, 0);
    struct backup b = {.cli = cli, .dest = rw_cli_operand(cli, 1)};
    struct rw_vfs *vfs = rw_os_env()->vfs;
    struct rw_stat st;
    if (rw_in_bucket(b.dest))
        return rw_cli_usage(cli, "DEST must be a directory; rollway cluster backup takes a bucket");
    int rc = vfs->ops->stat(vfs, dir, &st);
    if (rc)
        return rw_cli_fail(cli, rw_cli_exit_of(rc), NULL, "%s", rw_os_last_error());
    b.now.data = !rw_log_is_log_dir(dir);
    int exit_code = prepare_dest(&b);
    if (!exit_code)
        exit_code = backup_to(&b, dir);
    backup_deinit(&b);
    return exit_code;
}

static const struct rw_example backup_examples[] = {
    {"rollway log backup /var/lib/rollway /backup/rollway", "all logs of a data directory"},
    {"rollway log backup events-0 /backup/events-0", "later runs copy only new data"},
    {NULL, NULL},
};

const struct rw_command rw_cmd_log_backup = {
    .name = "log backup",
    .operands = "DIR DEST",
    .operands_complete = "dir",
    .operands_min = 2,
    .operands_max = 2,
    .summary = "make a consistent, incremental copy of logs",
    .text =
        "DIR is a log or a data directory. The broker may be running. The command copies each "
        "log's complete batches, start offset, producer state and leader epochs, and its entries "
        "in the data directory's checkpoints. For a data directory, all transactions are captured "
        "at one point in time.\n\n"
        "A later run with the same DEST copies new data and removes deleted data. The previous "
        "backup can be restored until the new one is complete. Files are named after their "
        "content; DEST/" RW_BACKUP_MANIFEST " lists the backup's files with their checksums.\n\n"
        "All data is read and verified. Corrupt data is copied unchanged, with the intact records "
        "around it; the exit code is then 8, and the copy from before the corruption is kept "
        "separately. If a log cannot be read, or a partition of an existing topic is missing, its "
        "copy from the last backup is kept. A missing partition or metadata log gives exit code 8 "
        "even in a first backup. A DEST that holds the backup of another data directory is "
        "rejected.",
    .examples = backup_examples,
    .local = true,
    .run = run_backup,
};
