/*
 * Looks for a lost trail's file where no pattern leads: under an unusual name in its folder, or in
 * a folder below or beside that one, as logrotate's "olddir" is. Such a folder becomes a log with
 * the same label, so that it is listed from then on.
 */
#include <fcntl.h>
#include <unistd.h>
#include "cli/collect/collect.h"
#include "log/path.h"

enum { FOLDERS_MAX = 256 };

struct search {
    struct rw_collector *c;
    const struct rw_collect_trail *lost;
    struct rw_str log_name;
    int folders;
};

static bool is_sequel(const struct search *s, const char *path, const struct rw_collect_file *file)
{
    struct rw_collect_content content;
    struct rw_collect_mark mark;
    bool continues = false;
    if (rw_collect_content_open(&content, path))
        return false;
    const int rc = rw_collect_continues(s->lost, &content, file, &mark, &continues);
    rw_collect_content_close(&content);
    return !rc && continues;
}

static struct rw_collect_log *log_in(const struct search *s, const char *folder)
{
    struct rw_path path;
    const struct rw_collect_log *own = s->lost->log;
    if (rw_path_join(&path, folder, s->log_name.p, NULL))
        return NULL;
    struct rw_collect_log *log = rw_collect_find_log(s->c, path.s);
    if (!log && (log = rw_collect_add_log(s->c, path.s, own->label))) {
        log->pattern = own->pattern;
        log->is_wanted = true;
        log->history_ns = s->lost->at.file.changed_ns;
    }
    return log && log->is_wanted ? log : NULL;
}

static bool try_file(const struct search *s, const char *folder, const char *name)
{
    struct rw_path path;
    struct rw_collect_file file;
    uint64_t device;
    if (!rw_collect_is_related(s->log_name, rw_str(name)) ||
        rw_path_join(&path, folder, name, NULL) || rw_name_ends(name, ".tmp") ||
        rw_collect_stat(AT_FDCWD, path.s, &file, &device))
        return false;
    struct rw_collect_trail *t = rw_collect_find_trail(s->c, &file, device);
    if (t ? t != s->lost : rw_str_is(s->log_name, name) || !is_sequel(s, path.s, &file))
        return false;
    struct rw_collect_log *log = log_in(s, folder);
    if (log && t)
        rw_collect_move_trail(s->c, t, log, path.s);
    else if (log && (t = rw_collect_add_trail(s->c, log, path.s, &file)))
        t->at.is_rotated = true;
    return log && t;
}

static bool try_folder(struct search *s, const char *path)
{
    DIR *folder = s->folders++ < FOLDERS_MAX ? opendir(*path ? path : "/") : NULL;
    bool is_found = false;
    for (const struct dirent *e; folder && !is_found && (e = readdir(folder));)
        is_found = e->d_type != DT_LNK && try_file(s, path, e->d_name);
    if (folder)
        closedir(folder);
    return is_found;
}

static bool try_folders_in(struct search *s, const char *path)
{
    struct rw_path inner;
    DIR *folder = opendir(*path ? path : "/");
    bool is_found = false;
    for (const struct dirent *e; folder && !is_found && (e = readdir(folder));)
        is_found = e->d_type != DT_REG && e->d_name[0] != '.' &&
                   rw_path_join(&inner, path, e->d_name, NULL) == RW_OK && try_folder(s, inner.s);
    if (folder)
        closedir(folder);
    return is_found;
}

bool rw_collect_seek(struct rw_collector *c, const struct rw_collect_trail *lost)
{
    struct search s = {c, lost, rw_collect_name_of(lost->log->path), 0};
    struct rw_path folder;
    const struct rw_str own = rw_collect_folder_of(lost->log->path);
    snprintf(folder.s, sizeof(folder.s), "%.*s", own.n, own.p);
    /* A pod's folder goes with its files. */
    if (lost->at.is_finished || access(own.n ? folder.s : "/", F_OK) != 0)
        return false;
    if (try_folder(&s, folder.s) || try_folders_in(&s, folder.s))
        return true;
    folder.s[rw_collect_folder_of(folder.s).n] = 0;
    return try_folders_in(&s, folder.s);
}
