/* Finds the files that a symbolic link pointed to between two scans, as with cronolog. */
#include <fcntl.h>
#include <glob.h>
#include "collect/engine/collect.h"
#include "collect/claims.h"
#include "log/format/path.h"

static void copy_uncompressed_path(struct rw_path *to, const char *path)
{
    const struct rw_str plain = rw_collect_unpacked_name(rw_str(path));
    snprintf(to->s, sizeof(to->s), "%.*s", plain.n, plain.p);
}

static const struct rw_collect_trail *previous_target(const struct rw_collector *c,
                                                      const struct rw_collect_log *log)
{
    const struct rw_collect_trail *newest = NULL;
    for (size_t i = 0; i < c->n_trails; i++) {
        const struct rw_collect_trail *t = c->trails[i];
        if (t->log && t->log != log && t->role == RW_COLLECT_FOLLOWED &&
            !strcmp(t->log->label, log->label) && strcmp(t->log->path, t->log->label) != 0 &&
            (!newest || t->read.changed_ns > newest->read.changed_ns))
            newest = t;
    }
    return newest;
}

static void consider_target(struct rw_collector *c, const struct rw_collect_log *log,
                            const struct rw_collect_trail *previous, const char *path)
{
    struct rw_path plain;
    struct rw_collect_file file;
    uint64_t device;
    copy_uncompressed_path(&plain, path);
    if (rw_collect_find_log(c, plain.s) || rw_collect_is_barred(c, log, path) ||
        rw_collect_stat(AT_FDCWD, path, &file, &device) ||
        rw_collect_find_trail(c, path, &file, device))
        return;
    const enum rw_collect_target_verdict verdict = rw_collect_judge_target(
        previous->log->path, log->path, plain.s, file.changed_ns >= previous->read.changed_ns);
    if (verdict == RW_COLLECT_POSSIBLE_TARGET)
        rw_collect_tell(c,
                        "%s is not read, though the link %s may have pointed to it: if it did, "
                        "add a pattern that matches the file",
                        path, log->label);
    struct rw_collect_log *missed =
        verdict == RW_COLLECT_MISSED_TARGET ? rw_collect_add_log(c, plain.s, log->label) : NULL;
    if (!missed)
        return;
    missed->is_wanted = missed->is_unlisted = true;
    missed->pattern = log->pattern;
    missed->linked_by = log->linked_by;
    (void)rw_collect_add_trail(c, missed, path, &file); /* this makes its directory be listed */
}

void rw_collect_add_missed_targets(struct rw_collector *c, const struct rw_collect_log *log)
{
    const struct rw_collect_trail *previous = previous_target(c, log);
    struct rw_buf pattern = {0};
    glob_t found = {0};
    if (!previous)
        return;
    if (!rw_collect_differ_in_digits(rw_str(previous->log->path), rw_str(log->path))) {
        if (c->scan == 1)
            rw_collect_tell(c,
                            "the link %s has moved from %s to %s: if it had other targets in "
                            "between, add a pattern that matches them",
                            log->label, previous->log->path, log->path);
        return;
    }
    rw_collect_put_target_pattern(&pattern, previous->log->path, log->path);
    const char *text = rw_buf_cstr(&pattern);
    if (pattern.failed || glob(text, 0, NULL, &found) == GLOB_NOSPACE)
        rw_collect_fail(c, RW_E_NOMEM);
    for (size_t i = 0; i < found.gl_pathc; i++)
        consider_target(c, log, previous, found.gl_pathv[i]);
    globfree(&found);
    rw_buf_deinit(&pattern);
}
