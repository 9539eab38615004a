/* See directory.h. */
#include "cli/secure/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>
#include "base/trim.h"
#include "os/os.h"
#include "tls/authority.h"
#include "tls/web.h"

#define DEFAULT_DIR "rollway-secure"

/* ---- files ---- */

const char *rw_secure_path(const struct rw_securing *s, int id, const char *name,
                           struct rw_path *path)
{
    const int n = id ? snprintf(path->s, sizeof(path->s), "%s/node-%d/%s", s->dir.s, id, name)
                     : snprintf(path->s, sizeof(path->s), "%s/%s", s->dir.s, name);
    return (size_t)n < sizeof(path->s) ? path->s : "";
}

bool rw_secure_has(const struct rw_securing *s, int id, const char *name)
{
    struct rw_path path;
    return access(rw_secure_path(s, id, name, &path), F_OK) == 0;
}

static int cannot_write(const struct rw_securing *s, const char *path)
{
    return rw_cli_fail(s->cli, RW_EXIT_FAILED, NULL, "cannot write %s: %s", path, strerror(errno));
}

int rw_secure_write(const struct rw_securing *s, int id, const char *name, mode_t mode,
                    const struct rw_buf *text)
{
    struct rw_path path, draft;
    struct stat old;
    if (id && mkdir(rw_secure_path(s, id, "", &path), 0700) != 0 && errno != EEXIST)
        return cannot_write(s, path.s);
    const char *to = rw_secure_path(s, id, name, &path),
               *from = rw_secure_path(s, id, ".new", &draft);
    unlink(from);
    const int fd = open(from, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    const bool is_written =
        fd >= 0 &&
        (stat(to, &old) != 0 ||
         (fchown(fd, old.st_uid, old.st_gid) == 0 && fchmod(fd, old.st_mode) == 0)) &&
        write(fd, text->p, text->n) == (ssize_t)text->n && fsync(fd) == 0 && rename(from, to) == 0;
    const int rc = is_written ? RW_EXIT_OK : cannot_write(s, to);
    if (fd >= 0)
        close(fd);
    return rc;
}

int rw_secure_find_directory(struct rw_securing *s, bool creates)
{
    const char *dir = rw_cli_string(s->cli, "dir", DEFAULT_DIR);
    if (creates && mkdir(dir, 0700) != 0 && errno != EEXIST)
        return cannot_write(s, dir);
    if (rw_os_real_path(dir, s->dir.s, sizeof(s->dir.s)))
        return rw_cli_fail(s->cli, RW_EXIT_NOT_FOUND, "choose the directory with --dir",
                           "there is no directory %s", dir);
    s->plan.dir = s->dir.s;
    return RW_EXIT_OK;
}

bool rw_secure_is_in_use(const struct rw_securing *s)
{
    static const char *const marks[] = {"ca.key", "ca.crt", "hosts", NULL};
    struct rw_buf path = {0};
    bool is_found = false;
    for (const char *const *mark = marks; *mark && !is_found; mark++) {
        path.n = 0;
        rw_buf_printf(&path, "%s/%s", rw_cli_string(s->cli, "dir", DEFAULT_DIR), *mark);
        is_found = access(rw_buf_cstr(&path), F_OK) == 0;
    }
    rw_buf_deinit(&path);
    return is_found;
}

/* ---- hosts and names ---- */

bool rw_secure_is_host(const char *text)
{
    const char *colon = strchr(text, ':');
    return colon ? colon != strrchr(text, ':') &&
                       rw_secure_is_made_of(text, "0123456789abcdefABCDEF:.")
                 : rw_secure_is_made_of(text, RW_SECURE_LETTERS ".-_") &&
                       strcmp(text, "0.0.0.0") != 0;
}

static bool is_for_host(const struct rw_secure_name *name, const char *host)
{
    return !name->host || (host && strcasecmp(name->host, host) == 0);
}

/* `text` is NAME or HOST=NAME. A name that the certificates have already is skipped. */
static int add_name(struct rw_securing *s, const char *text)
{
    const char *sign = strchr(text, '=');
    const struct rw_secure_name added = {
        sign ? rw_arena_printf(&s->arena, "%.*s", (int)(sign - text), text) : NULL,
        sign ? sign + 1 : text};
    bool has_node = false;
    for (int node = 0; node < s->plan.n; node++)
        has_node |= is_for_host(&added, s->plan.hosts[node]);
    if (!rw_secure_is_host(added.name))
        return rw_cli_usage(s->cli, "\"%s\" is not a host name or address", added.name);
    if (!has_node)
        return rw_cli_usage(s->cli, "no node is on \"%s\", so it cannot get the name %s",
                            added.host, added.name);
    for (int i = 0; i < s->n_names; i++)
        if (is_for_host(&s->names[i], added.host) && strcasecmp(s->names[i].name, added.name) == 0)
            return RW_EXIT_OK;
    if (s->n_names == RW_SECURE_NAMES_MAX)
        return rw_cli_usage(s->cli, "there can be at most %d further names", RW_SECURE_NAMES_MAX);
    s->names[s->n_names++] = added;
    return RW_EXIT_OK;
}

int rw_secure_take_names(struct rw_securing *s)
{
    const int known = s->n_names;
    int rc = RW_EXIT_OK;
    for (int i = 0; i < rw_cli_count(s->cli, "name") && rc == RW_EXIT_OK; i++)
        rc = add_name(s, rw_cli_list(s->cli, "name", i));
    for (int i = known; i < s->n_names; i++)
        for (int node = 0; node < s->plan.n; node++)
            if (s->changes[node] == RW_SECURE_KEPT &&
                is_for_host(&s->names[i], s->plan.hosts[node]))
                s->changes[node] = RW_SECURE_CERTIFIED;
    return rc;
}

static int add_host(struct rw_securing *s, const char *host)
{
    if (s->plan.n == RW_SECURE_NODES_MAX)
        return rw_cli_fail(s->cli, RW_EXIT_FAILED, NULL, "%s/hosts lists more than %d nodes",
                           s->dir.s, RW_SECURE_NODES_MAX);
    s->plan.hosts[s->plan.n++] = host;
    return RW_EXIT_OK;
}

static int read_file(const struct rw_securing *s, const char *name, struct rw_buf *text)
{
    struct rw_path path;
    struct rw_err err;
    if (rw_small_file_read(rw_os_env()->vfs, rw_secure_path(s, 0, name, &path), text, &err))
        return rw_cli_fail(s->cli, RW_EXIT_NOT_FOUND,
                           "the directory needs ca.key, ca.crt and hosts from the first run; "
                           "restore them, or choose the directory with --dir",
                           "%s", err.text);
    return RW_EXIT_OK;
}

static int read_list(struct rw_securing *s, const char *name,
                     int (*add)(struct rw_securing *s, const char *line))
{
    struct rw_buf text = {0};
    int rc = read_file(s, name, &text);
    struct rw_str rest = rw_str(rw_buf_cstr(&text));
    (void)rw_text_skip(&rest, "\xef\xbb\xbf");
    while (rc == RW_EXIT_OK && rest.n > 0) {
        const struct rw_str line = rw_trim(rw_text_cut(&rest, '\n'), " \t\r");
        if (line.n > 0)
            rc = add(s, rw_arena_cstr(&s->arena, line));
    }
    rw_buf_deinit(&text);
    return rc;
}

int rw_secure_load(struct rw_securing *s)
{
    int rc = rw_secure_find_directory(s, false);
    if (rc == RW_EXIT_OK)
        rc = read_file(s, "ca.key", &s->ca_key);
    if (rc == RW_EXIT_OK)
        rc = read_file(s, "ca.crt", &s->ca_certificate);
    if (rc == RW_EXIT_OK)
        rc = read_list(s, "hosts", add_host);
    if (rc == RW_EXIT_OK && s->plan.n == 0)
        rc = rw_cli_fail(s->cli, RW_EXIT_FAILED, "list the host of each node, in the order of ids",
                         "%s/hosts is empty", s->dir.s);
    if (rc == RW_EXIT_OK && rw_secure_has(s, 0, "names"))
        rc = read_list(s, "names", add_name);
    return rc;
}

int rw_secure_save_lists(const struct rw_securing *s)
{
    struct rw_buf hosts = {0}, names = {0};
    for (int node = 0; node < s->plan.n; node++)
        rw_buf_printf(&hosts, "%s\n", s->plan.hosts[node]);
    for (const struct rw_secure_name *it = s->names; it < s->names + s->n_names; it++)
        rw_buf_printf(&names, "%s%s%s\n", it->host ? it->host : "", it->host ? "=" : "", it->name);
    int rc = rw_secure_write(s, 0, "hosts", 0644, &hosts);
    if (rc == RW_EXIT_OK && s->n_names > 0)
        rc = rw_secure_write(s, 0, "names", 0644, &names);
    rw_buf_deinit(&hosts);
    rw_buf_deinit(&names);
    return rc;
}

/* ---- nodes ---- */

int rw_secure_write_certificate(const struct rw_securing *s, int node)
{
    struct rw_buf authority = {0}, hosts = {0}, pem = {0};
    struct rw_err err;
    rw_buf_add(&authority, s->ca_key.p, s->ca_key.n);
    rw_buf_add(&authority, s->ca_certificate.p, s->ca_certificate.n);
    rw_buf_printf(&hosts, "%s,localhost,127.0.0.1,::1", s->plan.hosts[node]);
    for (int i = 0; i < s->n_names; i++)
        if (is_for_host(&s->names[i], s->plan.hosts[node]))
            rw_buf_printf(&hosts, ",%s", s->names[i].name);
    const struct rw_certificate_order order = {RW_SECURE_NODE_NAME, rw_buf_cstr(&hosts), s->days,
                                               rw_slice(rw_buf_cstr(&authority), authority.n)};
    const int rc = rw_certificate_make(&order, &pem, &pem, &err)
                       ? rw_cli_fail(s->cli, RW_EXIT_FAILED, NULL, "%s", err.text)
                       : rw_secure_write(s, node + 1, "node.pem", 0600, &pem);
    rw_buf_deinit(&authority);
    rw_buf_deinit(&hosts);
    rw_buf_deinit(&pem);
    return rc || rw_secure_has(s, node + 1, "ca.crt")
               ? rc
               : rw_secure_write(s, node + 1, "ca.crt", 0644, &s->ca_certificate);
}

int rw_secure_write_node(const struct rw_securing *s, int node, const struct rw_buf *settings)
{
    int rc = rw_secure_write(s, node + 1, "ca.crt", 0644, &s->ca_certificate);
    if (rc == RW_EXIT_OK)
        rc = rw_secure_write_certificate(s, node);
    return rc ? rc : rw_secure_write(s, node + 1, "server.properties", 0600, settings);
}
