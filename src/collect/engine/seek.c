/*
 * Looks for a log's rotated files where no operand leads: under an unusual name in its folder, or
 * in a folder below or beside that one. What may be one becomes a stray trail, which is read only
 * if it proves to be a sequel, or lies beside one in logrotate's "olddir". Others are named at
 * most. An excluded file is read only as a sequel.
 */
#include <fcntl.h>
#include "collect/engine/collect.h"
#include "collect/labels.h"
#include "log/format/path.h"

enum {
    FOLDERS_MAX = 256,
    EARLIER_NS = 2000000000 /* some compressors round the time that they keep */
};

struct search {
    struct rw_collector *c;
    struct rw_collect_log *log;
    struct rw_collect_wish wish;
    struct rw_str log_name;
    char stray_name[RW_COLLECT_NAME]; /* that one of its files was given; may be empty */
    int folders;
    bool has_found;
};

static struct rw_str plain_name(const char *path)
{
    return rw_collect_unpacked_name(rw_collect_name_of(path));
}

static void lower_to(int64_t *since_ns, int64_t ns)
{
    ns = ns > 0 ? ns : 1;
    *since_ns = *since_ns && *since_ns < ns ? *since_ns : ns;
}

void rw_collect_want_seek(const struct rw_collect_trail *t)
{
    lower_to(&t->log->wish.sequels_ns, t->at.file.changed_ns);
    if (rw_collect_was_live(t) || t->is_stray)
        lower_to(&t->log->wish.missed_ns, t->at.file.changed_ns);
}

/* ---- the search ---- */

static bool is_other_log(const struct search *s, const char *folder, const char *name)
{
    struct rw_path path;
    return rw_path_join(&path, folder, name, NULL) == RW_OK && strcmp(path.s, s->log->path) != 0 &&
           rw_collect_exists(path.s);
}

static bool may_be_rotated(const struct search *s, const char *folder, const char *name)
{
    char origins[RW_COLLECT_ORIGINS][RW_COLLECT_NAME];
    if (rw_str_is(s->log_name, name) || rw_name_ends(name, ".tmp") ||
        !(rw_collect_is_related(s->log_name, rw_str(name)) ||
          (s->stray_name[0] &&
           rw_collect_differ_in_digits(rw_str(s->stray_name), plain_name(name)))))
        return false;
    return !is_other_log(s, folder, s->log_name.p) &&
           !(rw_collect_origins(rw_str(name), origins) > 0 && is_other_log(s, folder, origins[0]));
}

static void try_file(struct search *s, const char *folder, const struct dirent *e)
{
    struct rw_path path;
    struct rw_collect_file file;
    uint64_t device;
    const bool is_candidate = may_be_rotated(s, folder, e->d_name);
    if (!(is_candidate || rw_collect_misses_inode(s->c, e->d_ino)) ||
        rw_path_join(&path, folder, e->d_name, NULL) ||
        rw_collect_stat(AT_FDCWD, path.s, &file, &device))
        return;
    struct rw_collect_trail *t = rw_collect_find_trail(s->c, path.s, &file, device);
    /* Without a birth time or generation, a stranger that was given the inode would pass for it. */
    if (t && t->seen_scan != s->c->scan && (is_candidate || file.born_ns || file.generation)) {
        rw_collect_see_stray(s->c, path.s);
        s->has_found = true;
    } else if (!t && is_candidate && file.size > 0 &&
               file.changed_ns >= s->wish.sequels_ns - EARLIER_NS &&
               (t = rw_collect_add_trail(s->c, s->log, path.s, &file))) {
        t->at.is_rotated = t->is_stray = s->has_found = true;
    }
    if (t && t->role != RW_COLLECT_FOLLOWED && s->wish.missed_ns)
        t->may_be_missed |= rw_collect_may_be_later(file.changed_ns, s->wish.missed_ns);
}

static DIR *open_folder(const char *path)
{
    return opendir(*path ? path : "/");
}

static void try_folder(struct search *s, const char *path)
{
    DIR *folder = s->folders++ < FOLDERS_MAX ? open_folder(path) : NULL;
    for (const struct dirent *e; folder && (e = readdir(folder));)
        if (e->d_type == DT_REG || e->d_type == DT_UNKNOWN)
            try_file(s, path, e);
    if (folder)
        closedir(folder);
}

static void try_folders_in(struct search *s, const char *path)
{
    struct rw_path inner;
    DIR *folder = open_folder(path);
    for (const struct dirent *e; folder && (e = readdir(folder));)
        if (e->d_type != DT_REG && e->d_name[0] != '.' &&
            rw_path_join(&inner, path, e->d_name, NULL) == RW_OK &&
            !rw_str_is(rw_collect_folder_of(s->log->path), inner.s))
            try_folder(s, inner.s);
    if (folder)
        closedir(folder);
}

bool rw_collect_seek(struct rw_collector *c, struct rw_collect_log *log)
{
    struct search s = {c, log, log->wish, .log_name = rw_collect_name_of(log->path)};
    struct rw_path folder;
    const struct rw_str own = rw_collect_folder_of(log->path);
    snprintf(folder.s, sizeof(folder.s), "%.*s", own.n, own.p);
    log->wish = (struct rw_collect_wish){0};
    if (own.n && !rw_collect_exists(folder.s)) /* a pod's folder goes with its files */
        return false;
    for (size_t i = 0; i < c->n_trails; i++) {
        const struct rw_collect_trail *t = c->trails[i];
        if (t->log != log || t->role != RW_COLLECT_FOLLOWED)
            continue;
        const struct rw_str name = plain_name(t->path);
        if (!rw_collect_is_related(s.log_name, name))
            snprintf(s.stray_name, sizeof(s.stray_name), "%.*s", name.n, name.p);
    }
    try_folder(&s, folder.s);
    /* Below a container's folder are its mounts and secrets, and beside it other containers. */
    if (rw_collect_is_container_id(rw_collect_name_of(folder.s)))
        return s.has_found;
    try_folders_in(&s, folder.s);
    folder.s[rw_collect_folder_of(folder.s).n] = 0;
    try_folders_in(&s, folder.s);
    return s.has_found;
}

/* ---- strays that are neither sequels nor copies ---- */

static bool is_followed_stray(const struct rw_collect_trail *t)
{
    return t->log && t->log->is_wanted && t->is_stray && t->role == RW_COLLECT_FOLLOWED;
}

struct rw_collect_log *rw_collect_owner_of_stray(struct rw_collector *c,
                                                 const struct rw_collect_trail *t)
{
    if (!t->may_be_missed || rw_collect_is_barred(c, t->log, t->path))
        return NULL;
    for (size_t i = 0; i < c->n_trails; i++) {
        const struct rw_collect_trail *other = c->trails[i];
        if (is_followed_stray(other) && !rw_collect_is_unproven(other) &&
            rw_str_eq(rw_collect_folder_of(other->path), rw_collect_folder_of(t->path)) &&
            rw_collect_is_rotated_name(rw_collect_name_of(other->log->path),
                                       rw_collect_name_of(t->path)))
            return other->log;
    }
    return NULL;
}

/* The log whose rotated files are named like it. Where none are known, a number in the name is
 * reason enough. NULL: it seems to be another program's. */
static const struct rw_collect_log *suspected_owner(const struct rw_collector *c,
                                                    const struct rw_collect_trail *t)
{
    const struct rw_str name = plain_name(t->path);
    for (size_t i = 0; i < c->n_trails; i++) {
        const struct rw_collect_trail *other = c->trails[i];
        if (is_followed_stray(other) &&
            (rw_collect_differ_in_digits(plain_name(other->path), name) ||
             (other->log == t->log && plain_name(other->path).n == name.n)) &&
            (other->log == t->log ||
             rw_str_eq(rw_collect_folder_of(other->path), rw_collect_folder_of(t->path))))
            return other->log;
    }
    return !rw_collect_has_rotated_file(c, t->log) &&
                   (rw_collect_ending_of(t->path) || strpbrk(name.p, "0123456789"))
               ? t->log
               : NULL;
}

void rw_collect_drop_stray(struct rw_collector *c, struct rw_collect_trail *t)
{
    const struct rw_collect_log *log = t->may_be_missed ? suspected_owner(c, t) : NULL;
    if (rw_collect_is_barred(c, t->log, t->path)) {
        if (t->may_be_missed && rw_collect_is_rotated_name(rw_collect_name_of(t->log->path),
                                                           rw_collect_name_of(t->path)))
            rw_collect_tell(c, "%s is excluded, but may have lines of %s that were never read",
                            t->path, t->log->label);
    } else if (log) {
        c->has_skipped = true;
        c->files_lost += rw_collect_tell(
            c,
            "%s is not read, though it may be a rotated file of %s: if it is, add a pattern "
            "that matches it, else --exclude it",
            t->path, log->label);
    }
    rw_collect_forget(c, t);
}
