/* The operands: patterns as a shell has them, with ** for any number of folders. A folder that is
 * named in full stands for all that is below it. */
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>
#include "base/crc32c.h"
#include "collect/engine/collect.h"
#include "collect/labels.h"
#include "collect/names.h"
#include "line/text.h"
#include "log/format/path.h"
#include "os/os.h"

enum { DEPTH_MAX = 32 };

/* ---- the list ---- */

const char *rw_collect_next_pattern(const struct rw_buf *patterns, size_t *at)
{
    if (*at >= patterns->n)
        return NULL;
    const char *pattern = (const char *)patterns->p + *at;
    *at += strlen(pattern) + 1;
    return pattern;
}

static int add_working_folder(struct rw_buf *out)
{
    struct rw_path folder;
    if (!getcwd(folder.s, sizeof(folder.s)))
        return rw_os_code(errno);
    for (const char *p = folder.s[1] ? folder.s : ""; *p; p++) {
        if (rw_text_is_among(*p, "*?[\\"))
            rw_buf_add_u8(out, '\\');
        rw_buf_add_u8(out, (uint8_t)*p);
    }
    return RW_OK;
}

int rw_collect_add_pattern(struct rw_buf *patterns, const char *given, bool excludes)
{
    int rc = RW_OK;
    if (excludes) /* one that is not absolute matches in every folder */
        rw_buf_add_str(patterns, given[0] == '/' ? "!" : "!*");
    else if (given[0] != '/')
        rc = add_working_folder(patterns);
    for (struct rw_str rest = rw_str(given); rest.p;) {
        const struct rw_str part = rw_text_cut(&rest, '/');
        if (part.n > 0 && !rw_str_is(part, "."))
            rw_buf_printf(patterns, "/%.*s", part.n, part.p);
    }
    rw_buf_add_u8(patterns, 0);
    return rc;
}

uint32_t rw_collect_pattern_id(const char *pattern)
{
    return rw_crc32c(0, pattern, strlen(pattern));
}

bool rw_collect_has_pattern(const struct rw_buf *patterns, uint32_t id)
{
    const char *pattern;
    for (size_t at = 0; (pattern = rw_collect_next_pattern(patterns, &at));)
        if (rw_collect_pattern_id(pattern) == id)
            return true;
    return false;
}

static bool matches_exclusion(const struct rw_buf *patterns, const char *path)
{
    const char *pattern;
    for (size_t at = 0; (pattern = rw_collect_next_pattern(patterns, &at));)
        if (pattern[0] == '!' && fnmatch(pattern + 1, path, FNM_LEADING_DIR) == 0)
            return true;
    return false;
}

/* A rotated file has the lines of its log, so excluding auth.log excludes auth.log.1 too. */
bool rw_collect_is_excluded(const struct rw_collector *c, const char *path)
{
    char names[RW_COLLECT_ORIGINS + 1][RW_COLLECT_NAME];
    struct rw_path origin;
    const struct rw_str name = rw_collect_name_of(path), plain = rw_collect_unpacked_name(name);
    int n = rw_collect_origins(name, names);
    if (plain.n < name.n)
        snprintf(names[n++], RW_COLLECT_NAME, "%.*s", plain.n, plain.p);
    for (int i = 0; i < n; i++)
        if ((size_t)snprintf(origin.s, sizeof(origin.s), "%.*s%s", (int)(name.p - path), path,
                             names[i]) < sizeof(origin.s) &&
            matches_exclusion(&c->o.patterns, origin.s))
            return true;
    return matches_exclusion(&c->o.patterns, path);
}

bool rw_collect_is_declared_text(const struct rw_collector *c, const struct rw_collect_trail *t)
{
    return matches_exclusion(&c->o.text_patterns, t->log->label) ||
           matches_exclusion(&c->o.text_patterns, t->path);
}

bool rw_collect_is_barred(const struct rw_collector *c, const struct rw_collect_log *log,
                          const char *path)
{
    return rw_collect_is_excluded(c, path) &&
           !(strcmp(log->path, log->label) != 0 && rw_collect_is_excluded(c, log->path));
}

/* ---- walking ---- */

struct walk {
    struct rw_collector *c;
    void (*each)(void *arg, const char *folder, const char *names);
    void *arg;
    struct rw_path folder; /* "" is the root */
    struct stat state;
    int depth;
};

static void walk_on(struct walk *w, const char *rest);

static bool has_wildcard(const char *part)
{
    for (const char *p = part; *p; p += *p == '\\' && p[1] ? 2 : 1)
        if (rw_text_is_among(*p, "*?["))
            return true;
    return false;
}

static void unescape(const char *part, char name[RW_COLLECT_NAME])
{
    size_t n = 0;
    for (const char *p = part; *p; p++) {
        p += *p == '\\' && p[1];
        name[n++] = *p;
    }
    name[n] = 0;
}

/* False: it is no folder. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static bool enter(struct walk *w, const char *name, const char *rest, bool follows_link)
{
    struct stat st;
    char *end = w->folder.s + strlen(w->folder.s);
    const size_t room = sizeof(w->folder.s) - (size_t)(end - w->folder.s);
    const bool is_folder = (size_t)snprintf(end, room, "/%s", name) < room &&
                           (follows_link ? stat : lstat)(w->folder.s, &st) == 0 &&
                           S_ISDIR(st.st_mode);
    const bool is_state = is_folder && st.st_dev == w->state.st_dev && st.st_ino == w->state.st_ino;
    if (is_folder && w->depth >= DEPTH_MAX) {
        rw_collect_tell(w->c, "%s is not read: it is nested too deeply", w->folder.s);
    } else if (is_folder && !is_state && !matches_exclusion(&w->c->o.patterns, w->folder.s)) {
        w->depth++;
        walk_on(w, rest);
        w->depth--;
    }
    *end = 0;
    return is_folder;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static void enter_matching(struct walk *w, const char *part, const char *rest, bool follows_links)
{
    /* Below a container's folder are its mounts and secrets. */
    if (rw_collect_is_container_id(rw_collect_name_of(w->folder.s)))
        return;
    DIR *folder = rw_collect_open_folder(w->c, w->folder.s);
    for (const struct dirent *e; folder && (e = readdir(folder));)
        if (e->d_type != DT_REG && strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
            fnmatch(part, e->d_name, FNM_PERIOD) == 0)
            (void)enter(w, e->d_name, rest, follows_links);
    if (folder)
        closedir(folder);
}

/* `rest` is empty, or begins with a slash. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static void walk_on(struct walk *w, const char *rest)
{
    char part[RW_COLLECT_NAME], name[RW_COLLECT_NAME];
    rest = *rest ? rest : "/**";
    const char *next = strchrnul(rest + 1, '/');
    snprintf(part, sizeof(part), "%.*s", (int)(next - rest - 1), rest + 1);
    unescape(part, name);
    if (!strcmp(part, "**")) {
        walk_on(w, *next ? next : "/*");
        enter_matching(w, "*", rest, false);
    } else if (*next && has_wildcard(part)) {
        enter_matching(w, part, next, true);
    } else if ((has_wildcard(part) || !enter(w, name, next, true)) && !*next) {
        w->each(w->arg, w->folder.s, part);
    }
}

void rw_collect_walk(struct rw_collector *c, const char *pattern,
                     void (*each)(void *arg, const char *folder, const char *names), void *arg)
{
    struct walk w = {.c = c, .each = each, .arg = arg};
    (void)stat(c->o.state, &w.state);
    walk_on(&w, pattern);
}

/* ---- folders ---- */

DIR *rw_collect_open_folder(struct rw_collector *c, const char *path)
{
    struct rw_collect_target target;
    path = *path ? path : "/";
    if (rw_collect_follow(path, &target) == RW_COLLECT_REFUSED) {
        rw_collect_refuse(c, path);
        return NULL;
    }
    rw_collect_watch_folder(c, path);
    DIR *folder = opendir(path);
    if (!folder && errno != ENOENT && errno != ENOTDIR) {
        rw_collect_tell(c, "the directory %s cannot be read: %s", path,
                        rw_code_text(rw_os_code(errno)));
        c->has_skipped = true;
    }
    return folder;
}
