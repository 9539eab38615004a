/* journalctl follows every link in the folder that it is given, so those are judged for it. What
 * cannot be opened is left to journalctl, which says why. */
#include "collect/engine/collect.h"

#include <fcntl.h>
#include <time.h>
#include "log/format/path.h"

enum { MACHINE_ID_CHARS = 32 };

struct check {
    struct rw_collector *c;
    uint64_t stamp;
    bool is_refused;
};

static bool passes(struct check *k, const char *path)
{
    struct rw_collect_target target;
    if (rw_collect_follow(path, &target) != RW_COLLECT_REFUSED)
        return true;
    rw_collect_refuse(k->c, path);
    k->is_refused = true;
    return false;
}

static void stamp_folder(struct check *k, DIR *folder)
{
    struct stat s;
    if (fstat(dirfd(folder), &s) != 0 ||
        (rw_collect_trusts(s.st_uid) && !(s.st_mode & (S_IWGRP | S_IWOTH))))
        return;
    /* A time in whole seconds hides further changes until its second is over. */
    if (s.st_ctim.tv_nsec == 0 && s.st_ctim.tv_sec == time(NULL))
        clock_gettime(CLOCK_MONOTONIC, &s.st_ctim);
    const int64_t facts[] = {(int64_t)s.st_ino, s.st_ctim.tv_sec, s.st_ctim.tv_nsec};
    k->stamp += rw_hash(facts, sizeof(facts));
}

/* Most files are, and this costs less than following their paths. */
static bool is_only_name(DIR *folder, const char *name)
{
    struct stat s;
    return fstatat(dirfd(folder), name, &s, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(s.st_mode) &&
           s.st_nlink == 1;
}

/* NOLINTNEXTLINE(misc-no-recursion): two levels */
static void check_folder(struct check *k, const char *path, bool is_top)
{
    DIR *folder = passes(k, path) ? opendir(path) : NULL;
    if (!folder)
        return;
    stamp_folder(k, folder);
    for (const struct dirent *e; (e = readdir(folder));) {
        struct rw_path inner;
        if (is_only_name(folder, e->d_name))
            continue;
        const bool is_machine = strspn(e->d_name, "0123456789abcdefABCDEF-") >= MACHINE_ID_CHARS;
        if (rw_path_join(&inner, path, e->d_name, NULL))
            k->is_refused = true;
        else if (is_top && is_machine)
            check_folder(k, inner.s, false);
        else if (strstr(e->d_name, ".journal"))
            passes(k, inner.s);
    }
    closedir(folder);
}

bool rw_collect_check_journal_folder(struct rw_collector *c, uint64_t *ret_stamp)
{
    struct check k = {.c = c};
    if (c->o.journal_folder)
        check_folder(&k, c->o.journal_folder, true);
    *ret_stamp = k.stamp;
    return !k.is_refused;
}
