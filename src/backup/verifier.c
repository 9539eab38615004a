/* See verifier.h. */
#include "backup/verifier.h"

#include "base/mem.h"
#include "base/out_of_memory.h"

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
    rw_assert_allocated(rw_map_put(&set->paths, rw_hash_str(rw_str(copy)), copy));
    return 1;
}

void rw_file_set_deinit(struct rw_file_set *set)
{
    void *path;
    for (size_t at = 0; (path = rw_map_next(&set->paths, &at));)
        rw_free(path);
    rw_map_deinit(&set->paths);
}

void rw_verifier_deinit(struct rw_verifier *v)
{
    rw_file_set_deinit(&v->seen);
    rw_file_set_deinit(&v->bad);
}

/* ---- presence ---- */

static int tell_damage(const struct rw_verifier *v, const char *dir,
                       const struct rw_backup_file *file)
{
    struct rw_path path;
    const int rc = path_of(dir, file, &path);
    if (!rc)
        v->on_damage(v->arg, path.s);
    return rc ? rc : RW_HAS_DAMAGE;
}

int rw_verify_log(const struct rw_verifier *v, const struct rw_loaded_generation *g,
                  const struct rw_backup_log *log)
{
    struct rw_path dir;
    size_t n = 0;
    int rc = rw_generation_dir_of(g, log, &dir);
    rc = rc ? rc : rw_backup_count_intact(v->copy, dir.s, log->files.at, log->files.n, &n);
    return !rc && n < log->files.n ? tell_damage(v, dir.s, &log->files.at[n]) : rc;
}

static int check_one(const struct rw_verifier *v, const char *dir,
                     const struct rw_backup_file *file)
{
    const int rc = rw_backup_check_file(v->copy, dir, file);
    return rw_backup_is_damage(v->copy, rc) ? tell_damage(v, dir, file) : rc;
}

int rw_verify_presence(const struct rw_verifier *v, const struct rw_loaded_generation *g)
{
    const struct rw_backup *m = &g->manifest;
    int rc = m->users.name[0] ? check_one(v, g->data.s, &m->users) : RW_OK;
    for (size_t i = 0; !rc && i < m->files.n; i++)
        rc = check_one(v, g->data.s, &m->files.at[i]);
    for (size_t i = 0; !rc && i < m->n; i++)
        rc = rw_verify_log(v, g, &m->logs[i]);
    return rc;
}

/* ---- contents ---- */

struct reading {
    struct rw_verifier *verifier;
    bool is_whole;
};

static int read_file(void *arg, const char *dir, const struct rw_backup_file *file)
{
    struct reading *r = arg;
    struct rw_verifier *v = r->verifier;
    struct rw_path path;
    int rc = path_of(dir, file, &path);
    rc = rc ? rc : rw_file_set_add(&v->seen, dir, file);
    if (rc == 1 && rw_backup_is_damage(v->copy, rc = rw_backup_read_file(v->copy, dir, file))) {
        v->on_damage(v->arg, path.s);
        rc = rw_file_set_add(&v->bad, dir, file);
    }
    if (rc < 0)
        return rc;
    r->is_whole &= !rw_file_set_has(&v->bad, path.s);
    return RW_OK;
}

int rw_verify_contents(struct rw_verifier *v, const struct rw_loaded_generation *g)
{
    struct reading r = {v, true};
    const int rc = rw_generation_each_file(g, read_file, &r);
    return rc || r.is_whole ? rc : RW_HAS_DAMAGE;
}
