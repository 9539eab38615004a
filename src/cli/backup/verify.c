/* See verify.h. */
#include "cli/backup/verify.h"

#include "base/hash.h"
#include "base/mem.h"
#include "cli/backup/in_bucket.h"

static int path_of(const char *dir, const struct rw_backup_file *file, struct rw_path *ret_path)
{
    char name[80];
    rw_backup_stored_name(file, name);
    return rw_path_join(ret_path, dir, name, NULL);
}

static bool is_path(const void *item, const void *path)
{
    return strcmp(item, path) == 0;
}

bool rw_file_set_has(const struct rw_file_set *set, const char *path)
{
    return rw_map_get(&set->paths, rw_hash_str(rw_str(path)), is_path, path);
}

int rw_file_set_add(struct rw_file_set *set, const char *dir, const struct rw_backup_file *file)
{
    struct rw_path path;
    const int rc = path_of(dir, file, &path);
    if (rc || rw_file_set_has(set, path.s))
        return rc;
    char *copy = rw_strdup(path.s);
    if (copy && rw_map_put(&set->paths, rw_hash_str(rw_str(copy)), copy) == RW_OK)
        return 1;
    rw_free(copy);
    return RW_E_NOMEM;
}

void rw_file_set_deinit(struct rw_file_set *set)
{
    void *path;
    for (size_t at = 0; (path = rw_map_next(&set->paths, &at));)
        rw_free(path);
    rw_map_deinit(&set->paths);
}

int rw_generation_dir_of(const struct rw_loaded_generation *g, const struct rw_backup_log *log,
                         struct rw_path *ret_dir)
{
    if (g->manifest.data)
        return rw_path_join(ret_dir, g->data.s, log->name, NULL);
    *ret_dir = g->data;
    return RW_OK;
}

int rw_generation_each_file(const struct rw_loaded_generation *g,
                            int (*each)(void *arg, const char *dir,
                                        const struct rw_backup_file *file),
                            void *arg)
{
    const struct rw_backup *m = &g->manifest;
    int rc = m->users.name[0] ? each(arg, g->data.s, &m->users) : RW_OK;
    for (size_t i = 0; !rc && i < m->files.n; i++)
        rc = each(arg, g->data.s, &m->files.at[i]);
    for (size_t i = 0; !rc && i < m->n; i++) {
        struct rw_path dir;
        rc = rw_generation_dir_of(g, &m->logs[i], &dir);
        for (size_t k = 0; !rc && k < m->logs[i].files.n; k++)
            rc = each(arg, dir.s, &m->logs[i].files.at[k]);
    }
    return rc;
}

/* ---- presence ---- */

static int tell_bad(struct rw_backup_place *place, const char *dir,
                    const struct rw_backup_file *file)
{
    char name[80];
    rw_backup_stored_name(file, name);
    return rw_cli_fail(place->copy.cli, RW_EXIT_UNHEALTHY, NULL, "%s/%s is damaged or missing", dir,
                       name);
}

int rw_verify_log_presence(struct rw_backup_place *place, const struct rw_loaded_generation *g,
                           const struct rw_backup_log *log)
{
    struct rw_path dir;
    size_t n = 0;
    int rc = rw_generation_dir_of(g, log, &dir);
    rc = rc ? rc : rw_backup_count_intact(&place->copy, dir.s, log->files.at, log->files.n, &n);
    if (rc)
        return rw_backup_place_fail(place, log->name, rc);
    return n < log->files.n ? tell_bad(place, dir.s, &log->files.at[n]) : RW_EXIT_OK;
}

static bool is_damage(int code)
{
    return !rw_in_bucket_failure() &&
           (code == RW_E_CORRUPT || code == RW_E_NOT_FOUND || code == RW_E_SHORT);
}

static int check_one(struct rw_backup_place *place, const char *dir,
                     const struct rw_backup_file *file)
{
    const int rc = rw_backup_check_file(&place->copy, dir, file);
    return !rc             ? RW_EXIT_OK
           : is_damage(rc) ? tell_bad(place, dir, file)
                           : rw_backup_place_fail(place, file->name, rc);
}

int rw_verify_presence(struct rw_backup_place *place, const struct rw_loaded_generation *g)
{
    const struct rw_backup *m = &g->manifest;
    int status = m->users.name[0] ? check_one(place, g->data.s, &m->users) : RW_EXIT_OK;
    for (size_t i = 0; !status && i < m->files.n; i++)
        status = check_one(place, g->data.s, &m->files.at[i]);
    for (size_t i = 0; !status && i < m->n; i++)
        status = rw_verify_log_presence(place, g, &m->logs[i]);
    return status;
}

/* ---- contents ---- */

struct reading {
    struct rw_backup_place *place;
    struct rw_verified *so_far;
    bool is_whole;
};

static int read_file(void *arg, const char *dir, const struct rw_backup_file *file)
{
    struct reading *r = arg;
    struct rw_path path;
    int rc = path_of(dir, file, &path);
    rc = rc ? rc : rw_file_set_add(&r->so_far->seen, dir, file);
    if (rc == 1 && is_damage(rc = rw_backup_read_file(&r->place->copy, dir, file))) {
        (void)tell_bad(r->place, dir, file);
        rc = rw_file_set_add(&r->so_far->bad, dir, file);
    }
    if (rc < 0)
        return rc;
    r->is_whole &= !rw_file_set_has(&r->so_far->bad, path.s);
    return RW_OK;
}

int rw_verify_contents(struct rw_backup_place *place, const struct rw_loaded_generation *g,
                       struct rw_verified *so_far)
{
    struct reading r = {place, so_far, true};
    const int rc = rw_generation_each_file(g, read_file, &r);
    if (rc)
        return rw_backup_place_fail(place, g->name.id, rc);
    return r.is_whole ? RW_EXIT_OK : RW_EXIT_UNHEALTHY;
}
