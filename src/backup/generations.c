/* See generations.h. */
#include "backup/generations.h"

#include <stdio.h>
#include <stdlib.h>
#include "base/datetime.h"
#include "base/mem.h"
#include "base/text.h"
#include "meta/alerts.h"
#include "meta/schemas.h"

#define SUFFIX ".manifest"
#define SINGLE "single"

/* ISO 8601 without the separators, which not every file system and store takes. */
static struct rw_generation named_by(int64_t made_ms)
{
    struct rw_generation g = {.made_ms = made_ms};
    char time[RW_TIME_SIZE];
    size_t n = 0;
    for (const char *c = rw_time_format(time, made_ms); *c && n + 1 < sizeof(g.id); c++)
        if (*c != '-' && *c != ':')
            g.id[n++] = *c;
    return g;
}

bool rw_generation_is_single(const struct rw_generation *name)
{
    return strcmp(name->id, SINGLE) == 0;
}

static void add_generation(struct rw_generations *all, struct rw_generation g)
{
    all->at = rw_array_grow(all->at, all->n, &all->cap, sizeof(*all->at));
    all->at[all->n++] = g;
}

/* Other names are passed over: an unfinished manifest, or somebody else's file. */
static int add_if_manifest(void *arg, const char *name)
{
    const size_t n = sizeof("20261122T154001.123Z") - 1;
    char time[RW_TIME_SIZE];
    int64_t ms;
    if (strlen(name) != n + strlen(SUFFIX) || strcmp(name + n, SUFFIX) != 0)
        return RW_OK;
    (void)snprintf(time, sizeof(time), "%.4s-%.2s-%.5s:%.2s:%.7s", name, name + 4, name + 6,
                   name + 11, name + 13);
    if (!rw_time_parse(rw_str(time), &ms))
        return RW_OK;
    const struct rw_generation g = named_by(ms);
    if (strncmp(g.id, name, n) == 0)
        add_generation(arg, g);
    return RW_OK;
}

static int by_time(const void *left, const void *right)
{
    const struct rw_generation *a = left, *b = right;
    return (a->made_ms > b->made_ms) - (a->made_ms < b->made_ms);
}

int rw_generations_list(const struct rw_backup_copy *c, const char *dest,
                        struct rw_generations *ret_all)
{
    struct rw_generations all = {0};
    struct rw_backup single;
    struct rw_path folder;
    int rc = rw_backup_load(c, dest, RW_BACKUP_MANIFEST, &single);
    if (rc == RW_OK || rc == RW_E_CORRUPT || rc == RW_E_UNSUPPORTED) {
        add_generation(&all, (struct rw_generation){SINGLE, single.made_ms});
        rc = RW_OK;
    }
    rw_backup_deinit(&single);
    if (rc == RW_OK || rc == RW_E_NOT_FOUND)
        rc = rw_path_join(&folder, dest, RW_GENERATIONS_FOLDER, NULL);
    rc = rc ? rc : rw_backup_list(c, folder.s, add_if_manifest, &all);
    if (rc) {
        rw_free(all.at);
        return rc;
    }
    if (all.n > 0)
        qsort(all.at, all.n, sizeof(*all.at), by_time);
    *ret_all = all;
    return RW_OK;
}

struct manifest_path {
    struct rw_path dir;
    char name[48];
};

static int find_manifest(const char *dest, const struct rw_generation *g, struct manifest_path *ret)
{
    if (!rw_generation_is_single(g)) {
        (void)snprintf(ret->name, sizeof(ret->name), "%s" SUFFIX, g->id);
        return rw_path_join(&ret->dir, dest, RW_GENERATIONS_FOLDER, NULL);
    }
    (void)snprintf(ret->name, sizeof(ret->name), RW_BACKUP_MANIFEST);
    const int n = snprintf(ret->dir.s, sizeof(ret->dir.s), "%s", dest);
    return (size_t)n < sizeof(ret->dir.s) ? RW_OK : RW_E_TOO_BIG;
}

int rw_generation_path(const char *dest, const struct rw_generation *name,
                       struct rw_path *ret_manifest)
{
    struct manifest_path path;
    const int rc = find_manifest(dest, name, &path);
    return rc ? rc : rw_path_join(ret_manifest, path.dir.s, path.name, NULL);
}

int rw_generation_load(const struct rw_backup_copy *c, const char *dest,
                       const struct rw_generation *name, struct rw_loaded_generation *ret_loaded)
{
    struct manifest_path path;
    *ret_loaded = (struct rw_loaded_generation){.copy = c, .name = *name};
    int rc = find_manifest(dest, name, &path);
    if (rc)
        return rc;
    if (rw_generation_is_single(name))
        ret_loaded->data = path.dir;
    else
        rc = rw_path_join(&ret_loaded->data, dest, RW_GENERATIONS_DATA_FOLDER, NULL);
    return rc ? rc : rw_backup_load(c, path.dir.s, path.name, &ret_loaded->manifest);
}

int rw_generation_save(const char *dest, struct rw_loaded_generation *g)
{
    struct manifest_path path;
    const struct rw_backup_copy *c = g->copy;
    g->name = named_by(g->manifest.made_ms);
    int rc = find_manifest(dest, &g->name, &path);
    rc = rc ? rc : rw_backup_sync_dir(c, g->data.s);
    rc = rc ? rc : rw_backup_make_dir(c, path.dir.s);
    return rc ? rc : rw_backup_save(c, path.dir.s, path.name, &g->manifest);
}

int rw_generation_remove(const struct rw_backup_copy *c, const char *dest,
                         const struct rw_generation *name)
{
    struct manifest_path path;
    int rc = find_manifest(dest, name, &path);
    rc = rc ? rc : rw_backup_remove(c, path.dir.s, path.name);
    return rc ? rc : rw_backup_sync_dir(c, path.dir.s);
}

bool rw_generation_leaves_out(const struct rw_backup *manifest, const char *beginning)
{
    const char *text;
    for (size_t at = 0; (text = rw_backup_next_fact(manifest, RW_FACT_LEFT_OUT, &at));)
        if (rw_text_begins(rw_str(text), beginning))
            return true;
    return false;
}

bool rw_generation_may_miss(const struct rw_backup *manifest, struct rw_str topic)
{
    return rw_generation_leaves_out(manifest, RW_LEFT_OUT_HIDDEN) ||
           ((topic.n < 0 || rw_str_is(topic, RW_SCHEMAS_TOPIC)) &&
            rw_generation_leaves_out(manifest, RW_LEFT_OUT_SCHEMAS)) ||
           ((topic.n < 0 || rw_str_is(topic, RW_ALERTS_TOPIC)) &&
            rw_generation_leaves_out(manifest, RW_LEFT_OUT_ALERTS));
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
