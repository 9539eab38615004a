/*
 * Finds the files that are wanted: those that a pattern matches, the rotated files of those, and
 * any that a trail has under another name now. It lists first, and then lets collect/claims.h
 * decide.
 */
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include "base/mem.h"
#include "collect/engine/collect.h"
#include "collect/claims.h"
#include "collect/labels.h"
#include "line/text.h"
#include "log/format/path.h"

struct listing {
    struct rw_collector *c;
    struct rw_map listed; /* hashes of folders */
    uint32_t pattern;
    bool is_new_pattern, has_matched;
    struct entry *entries; /* listed, and not decided yet */
    size_t n_entries, entries_cap;
    /* The folder that is being listed. */
    const char *folder;
    const char *names; /* NULL: only the files of known logs */
    bool is_dockers;
};

/* What a name in the folder is. */
struct sighting {
    struct rw_collect_log *log; /* NULL: it is wanted only if a trail has it */
    bool is_rotated, is_matched;
};

struct entry {
    char *path;
    struct rw_collect_file file;
    uint64_t device;
    struct rw_collect_log *log;
    struct rw_collect_listed listed;
};

/* ---- which log a name belongs to ---- */

static bool matches(const struct listing *l, const char *name)
{
    struct rw_path path;
    if (!l->names || fnmatch(l->names, name, FNM_PERIOD) != 0)
        return false;
    /* Docker and the kubelet make such copies, and Docker's other files have secrets. */
    if ((rw_name_ends(name, ".tmp") && !rw_name_ends(l->names, ".tmp")) ||
        (l->is_dockers && !strstr(name, ".log")))
        return false;
    return rw_path_join(&path, l->folder, name, NULL) == RW_OK &&
           !rw_collect_is_excluded(l->c, path.s);
}

static struct rw_collect_log *want_log(struct listing *l, const char *path, const char *label)
{
    struct rw_collect_log *log = rw_collect_find_log(l->c, path);
    if (!log && (log = rw_collect_add_log(l->c, path, label)) && l->is_new_pattern)
        log->is_new = true;
    if (log && !log->is_wanted) {
        log->is_wanted = true;
        log->pattern = l->pattern;
    }
    l->has_matched = true;
    return log;
}

/* Else a name such as node.1 or postgresql-2026-11-23.log is that of a log of its own. */
static bool is_origin(const struct listing *l, const char *name, bool is_matched,
                      const char *origin, const char *origin_path)
{
    if (!is_matched && !matches(l, origin))
        return false;
    if (!strncmp(name, origin, strlen(origin)) && (!is_matched || rw_name_ends(origin, ".log")))
        return true;
    return rw_collect_exists(origin_path);
}

static struct sighting place_name(struct listing *l, const char *name, bool is_matched)
{
    char origins[RW_COLLECT_ORIGINS][RW_COLLECT_NAME];
    struct rw_path path;
    const struct rw_str plain = rw_collect_unpacked_name(rw_str(name));
    const int n = rw_collect_origins(rw_str(name), origins);
    for (int i = 0; i <= n; i++) {
        if (i == n)
            snprintf(origins[0], sizeof(origins[0]), "%.*s", plain.n, plain.p);
        if (rw_path_join(&path, l->folder, origins[i < n ? i : 0], NULL))
            continue;
        const bool is_rotated = i < n || name[plain.n];
        struct rw_collect_log *log = rw_collect_find_log(l->c, path.s);
        if (log && log->is_wanted) {
            l->has_matched |= is_matched;
            return (struct sighting){log, is_rotated, is_matched};
        }
        if (i < n ? is_origin(l, name, is_matched, origins[i], path.s)
                  : is_matched || (is_rotated && matches(l, origins[0])))
            return (struct sighting){want_log(l, path.s, path.s), is_rotated, is_matched};
    }
    return (struct sighting){0};
}

/* ---- files ---- */

static void see_again(struct rw_collector *c, struct rw_collect_trail *t, const char *path,
                      const struct rw_collect_file *file, struct sighting s)
{
    const bool has_changed =
        file->size != t->at.file.size || file->changed_ns != t->at.file.changed_ns;
    const bool is_rotated = s.is_rotated || !s.log;
    /* A file that has had at most a heading shows no sign of a truncation. */
    if (t->role == RW_COLLECT_FOLLOWED && rw_collect_was_live(t) &&
        (!s.log || (has_changed && rw_collect_mark_is_weak(&t->at.mark))))
        rw_collect_want_seek(t);
    t->log->has_rotated |= strcmp(path, t->path) != 0;
    t->may_be_missed |= !s.log && !t->is_stray;
    t->is_stray = !s.log;
    rw_collect_move_trail(c, t, s.log ? s.log : t->log, path);
    if (t->at.lost_ms || is_rotated != t->at.is_rotated) {
        c->is_unsorted = true;
        t->due_ms = c->now_ms;
        rw_collect_changed(c, t);
    }
    if (t->at.is_finished && file->size > t->read.size && t->at.mark.first_n &&
        rw_collect_is_text(t->at.form) && !rw_collect_is_unproven(t)) {
        t->at.is_finished = false; /* `gzip >>` has added to it, or a slow copy has gone on */
        t->due_ms = c->now_ms;
    }
    t->is_unverified |= has_changed || t->at.lost_ms;
    t->at.lost_ms = 0;
    t->at.is_rotated = is_rotated;
    t->is_gone = t->is_sought = false;
    if (t->is_unverified || !t->device)
        t->due_ms = c->now_ms;
    if (has_changed) {
        t->at.file = *file;
        t->end = (struct rw_collect_mark){0};
        t->grown_ms = c->now_ms;
        t->role = t->role == RW_COLLECT_COPY ? RW_COLLECT_UNDECIDED : t->role;
    }
}

static enum rw_collect_progress progress_of(const struct rw_collect_trail *t, const char *path,
                                            struct sighting s)
{
    if (!t || !(s.log || t->log->is_wanted))
        return RW_COLLECT_UNTRACKED;
    return t->at.mark.position > 0 || t->is_stray || strcmp(t->path, path) != 0 ? RW_COLLECT_BEGUN
                                                                                : RW_COLLECT_UNREAD;
}

/* Without a birth time or generation, a closed file that was modified and has another log's name
 * cannot be told from a new file on a reused inode. */
static bool may_be_other_file(const struct rw_collect_trail *t, const struct rw_collect_file *file,
                              struct sighting s)
{
    return !file->born_ns && !t->at.file.generation && !t->content.is_open && s.log &&
           s.log != t->log && !t->is_stray && file->changed_ns != t->at.file.changed_ns;
}

static void list_file(struct listing *l, int folder, const char *path, struct sighting s)
{
    struct rw_collector *c = l->c;
    struct entry e = {.log = s.log, .listed = {s.log != NULL, s.is_rotated, s.is_matched}};
    const int rc = rw_collect_stat(folder, folder == AT_FDCWD ? path : rw_collect_name_of(path).p,
                                   &e.file, &e.device);
    c->wants_scan |= rc == RW_E_NOT_FOUND && s.log;
    if (rc && rc != RW_E_NOT_FOUND && rc != RW_E_INVAL) {
        rw_collect_tell(c, "%s cannot be read: %s", path, rw_code_text(rc));
        c->has_skipped = true;
    }
    if (rc)
        return;
    e.listed.is_excluded = !s.is_matched && (s.log ? rw_collect_is_barred(c, s.log, path)
                                                   : rw_collect_is_excluded(c, path));
    e.listed.is_behind_link = s.log && strcmp(s.log->path, s.log->label) != 0;
    e.path = rw_strdup(path);
    l->entries = rw_array_grow(l->entries, l->n_entries, &l->entries_cap, sizeof(e));
    l->entries[l->n_entries++] = e;
}

static void track_entry(struct rw_collector *c, struct entry *e)
{
    const struct sighting s = {e->listed.is_excluded ? NULL : e->log, e->listed.is_rotated,
                               e->listed.is_matched};
    struct rw_collect_trail *t = rw_collect_find_trail(c, e->path, &e->file, e->device);
    if ((t && t->seen_scan == c->scan && !(t->is_stray && s.log)) ||
        !rw_collect_is_wanted(e->listed, progress_of(t, e->path, s)))
        return;
    if (t && may_be_other_file(t, &e->file, s)) {
        rw_collect_release_inode(c, t);
        t = NULL;
    }
    if (t) {
        see_again(c, t, e->path, &e->file, s);
    } else if (s.log) {
        t = rw_collect_add_trail(c, s.log, e->path, &e->file);
        t->at.is_rotated = s.is_rotated;
        t->is_history = s.is_rotated && !s.is_matched && s.log->is_new;
    } else {
        return;
    }
    t->device = e->device;
    t->seen_scan = c->scan;
}

/* The first entry that reaches a file takes it, so the strongest claims go first. */
static void track_entries(struct listing *l)
{
    for (int claim = RW_COLLECT_CLAIM_MATCHED_LIVE; claim >= 0; claim--)
        for (size_t i = 0; i < l->n_entries; i++)
            if ((int)rw_collect_claim_of(l->entries[i].listed) == claim)
                track_entry(l->c, &l->entries[i]);
    while (l->n_entries > 0)
        rw_free(l->entries[--l->n_entries].path);
    rw_free(l->entries);
    l->entries = NULL;
    l->entries_cap = 0;
}

void rw_collect_see_stray(struct rw_collector *c, const char *path)
{
    struct listing l = {.c = c};
    list_file(&l, AT_FDCWD, path, (struct sighting){0});
    track_entries(&l);
}

/* A file is rotated where it lies, not where a link to it is. */
static void see_link(struct listing *l, const char *path)
{
    struct rw_path real;
    struct rw_collect_file file;
    struct rw_collect_target target;
    uint64_t device;
    if (!realpath(path, real.s) || rw_collect_stat(AT_FDCWD, real.s, &file, &device))
        return;
    const int rc = rw_collect_follow(path, &target);
    if (rc == RW_COLLECT_REFUSED) {
        rw_collect_refuse(l->c, path);
        l->has_matched = true;
    }
    if (rc || target.status.st_ino != file.inode || target.status.st_dev != device)
        return;
    const bool is_known = rw_collect_find_log(l->c, real.s);
    struct rw_collect_log *log = want_log(l, real.s, path);
    if (!log)
        return;
    log->is_unlisted |= !is_known;
    if (!is_known || log->linked_by) /* a user's link takes nothing from a log that is known */
        log->linked_by = target.linked_by;
    list_file(l, AT_FDCWD, real.s, (struct sighting){log, .is_matched = true});
}

static void see_name(struct listing *l, int folder, const struct dirent *e)
{
    struct rw_path path;
    if (e->d_type == DT_DIR || rw_path_join(&path, l->folder, e->d_name, NULL))
        return;
    const bool is_matched = matches(l, e->d_name);
    if (e->d_type == DT_LNK && is_matched)
        see_link(l, path.s);
    if (e->d_type != DT_REG && e->d_type != DT_UNKNOWN)
        return;
    const struct sighting s = place_name(l, e->d_name, is_matched);
    if (s.log && s.is_matched && !s.is_rotated) /* it is wanted without any link */
        s.log->linked_by = 0;
    if (s.log || rw_collect_knows_inode(l->c, e->d_ino))
        list_file(l, folder, path.s, s);
}

/* ---- folders ---- */

/* Docker makes a container's log when it first starts, and only with the driver json-file. */
static void check_driver(struct rw_collector *c, const char *folder)
{
    struct rw_path path;
    struct rw_buf config = {0};
    struct rw_collect_content content;
    if (rw_path_join(&path, folder, "hostconfig.json", NULL) ||
        rw_collect_content_open(&content, path.s, 0))
        return;
    const int rc = rw_collect_content_read(&content, 0, RW_COLLECT_READ_BYTES, &config);
    const struct rw_str driver =
        rc ? RW_STR_NULL : rw_collect_docker_driver(rw_text_of(rw_slice(config.p, config.n)));
    if (driver.n > 0 && !rw_str_is(driver, "json-file") && !rw_str_is(driver, "none") &&
        !(rw_str_is(driver, "journald") && c->o.reads_journal)) {
        rw_collect_tell(c,
                        "the container %.12s is not read, because it uses the logging driver %.*s: "
                        "switch to json-file, or --exclude its directory",
                        rw_collect_name_of(folder).p, driver.n, driver.p);
        c->has_skipped = true;
    }
    rw_collect_content_close(&content);
    rw_buf_deinit(&config);
}

static void list_folder(void *arg, const char *path, const char *names)
{
    struct listing *l = arg;
    l->folder = path;
    l->names = names;
    l->is_dockers = rw_collect_is_container_id(rw_collect_name_of(path));
    if (!rw_collect_has_hash(&l->listed, rw_hash_str(rw_str(path))))
        rw_collect_fail(l->c, rw_map_put(&l->listed, rw_hash_str(rw_str(path)), l));
    DIR *folder = rw_collect_open_folder(l->c, path);
    bool lacks_log = l->is_dockers && names && !l->c->o.only_looks;
    for (const struct dirent *e; folder && (e = readdir(folder));) {
        see_name(l, dirfd(folder), e);
        lacks_log = lacks_log && !rw_name_ends(e->d_name, "-json.log");
    }
    if (folder)
        closedir(folder);
    if (lacks_log)
        check_driver(l->c, path);
}

static void list_folder_of(struct listing *l, const char *path, bool again)
{
    struct rw_path copy;
    const struct rw_str folder = rw_collect_folder_of(path);
    if (rw_collect_has_hash(&l->listed, rw_hash_str(folder)) && !again)
        return;
    snprintf(copy.s, sizeof(copy.s), "%.*s", folder.n, folder.p);
    list_folder(l, copy.s, NULL);
    track_entries(l);
}

void rw_collect_list(struct rw_collector *c)
{
    struct listing l = {.c = c};
    const char *pattern;
    for (size_t at = 0; (pattern = rw_collect_next_pattern(&c->o.patterns, &at));) {
        if (pattern[0] == '!')
            continue;
        l.pattern = rw_collect_pattern_id(pattern);
        l.is_new_pattern = c->scan == 1 && !rw_collect_has_pattern(&c->earlier_patterns, l.pattern);
        l.has_matched = false;
        rw_collect_walk(c, pattern, list_folder, &l);
        if (!l.has_matched && c->scan == 1)
            rw_collect_tell(c, "no file matches %s%s", pattern, c->o.exits ? "" : " yet");
        c->has_skipped |= !l.has_matched && c->scan == 1;
    }
    track_entries(&l);
    for (size_t i = 0, n = c->n_trails; i < n; i++) {
        const struct rw_collect_log *log = c->trails[i]->log;
        if (log && log->is_unlisted && !log->is_new) /* a link has a new target */
            rw_collect_add_missed_targets(c, log);
    }
    for (size_t i = 0; i < c->n_trails; i++) {
        const struct rw_collect_trail *t = c->trails[i];
        struct rw_collect_log *log = t->log;
        /* Thousands of pods may be gone. A pattern finds the folder of one that comes back. */
        if (!log || !log->is_wanted ||
            (t->at.lost_ms && !(t->is_sought && c->scan - t->end_scan <= 1)))
            continue;
        list_folder_of(&l, log->path, log->is_unlisted);
        log->is_unlisted = false;
        if (t->is_stray && t->role == RW_COLLECT_UNDECIDED) /* its folder may be another's */
            rw_collect_see_stray(c, t->path);
        if (t->seen_scan != c->scan && !t->at.lost_ms)
            list_folder_of(&l, t->path, false);
    }
    rw_map_deinit(&l.listed);
}
