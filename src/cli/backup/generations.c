/* See generations.h. */
#include "cli/backup/generations.h"

#include <stdlib.h>
#include "base/datetime.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/text.h"
#include "cli/time_parse.h"
#include "os/os.h"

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

static int add_generation(struct rw_generations *all, struct rw_generation g)
{
    struct rw_generation *at = rw_array_grow(all->at, all->n, &all->cap, sizeof(*at));
    if (!at)
        return RW_E_NOMEM;
    all->at = at;
    at[all->n++] = g;
    return RW_OK;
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
    return strncmp(g.id, name, n) == 0 ? add_generation(arg, g) : RW_OK;
}

static int by_time(const void *left, const void *right)
{
    const struct rw_generation *a = left, *b = right;
    return (a->made_ms > b->made_ms) - (a->made_ms < b->made_ms);
}

int rw_generations_list(const char *dest, struct rw_generations *ret_all)
{
    struct rw_generations all = {0};
    struct rw_backup single;
    struct rw_path folder;
    int rc = rw_backup_load(dest, RW_BACKUP_MANIFEST, &single);
    if (rc == RW_OK || rc == RW_E_CORRUPT || rc == RW_E_UNSUPPORTED)
        rc = add_generation(&all, (struct rw_generation){SINGLE, single.made_ms});
    rw_backup_deinit(&single);
    if (rc == RW_OK || rc == RW_E_NOT_FOUND)
        rc = rw_path_join(&folder, dest, RW_GENERATIONS_FOLDER, NULL);
    rc = rc ? rc : rw_backup_list(folder.s, add_if_manifest, &all);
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

int rw_generation_load(const char *dest, const struct rw_generation *name,
                       struct rw_loaded_generation *ret_loaded)
{
    struct manifest_path path;
    *ret_loaded = (struct rw_loaded_generation){.name = *name};
    int rc = find_manifest(dest, name, &path);
    if (rc)
        return rc;
    if (rw_generation_is_single(name))
        ret_loaded->data = path.dir;
    else
        rc = rw_path_join(&ret_loaded->data, dest, RW_GENERATIONS_DATA_FOLDER, NULL);
    return rc ? rc : rw_backup_load(path.dir.s, path.name, &ret_loaded->manifest);
}

int rw_generation_save(const char *dest, struct rw_loaded_generation *g)
{
    struct manifest_path path;
    g->name = named_by(g->manifest.made_ms);
    int rc = find_manifest(dest, &g->name, &path);
    rc = rc ? rc : rw_backup_sync_dir(g->data.s);
    rc = rc ? rc : rw_backup_make_dir(path.dir.s);
    return rc ? rc : rw_backup_save(path.dir.s, path.name, &g->manifest);
}

int rw_generation_remove(const char *dest, const struct rw_generation *name)
{
    struct manifest_path path;
    int rc = find_manifest(dest, name, &path);
    rc = rc ? rc : rw_backup_remove(path.dir.s, path.name);
    return rc ? rc : rw_backup_sync_dir(path.dir.s);
}

bool rw_generation_leaves_out(const struct rw_backup *manifest, const char *beginning)
{
    const char *text;
    for (size_t at = 0; (text = rw_backup_next_fact(manifest, RW_FACT_LEFT_OUT, &at));)
        if (rw_text_begins(rw_str(text), beginning))
            return true;
    return false;
}

/* ---- for commands ---- */

static int raise_end(struct rw_backup *ends, const struct rw_backup_log *log)
{
    const struct rw_backup_log *known = rw_backup_find(ends, log->name);
    struct rw_backup_log added = {.end = log->end, .high_watermark = -1};
    if (known) {
        ends->logs[known - ends->logs].end = rw_max(known->end, log->end);
        return RW_OK;
    }
    memcpy(added.name, log->name, sizeof(added.name));
    return rw_backup_add_log(ends, &added);
}

int rw_generations_later_ends(struct rw_cli *cli, const char *dest,
                              const struct rw_generations *all, const struct rw_generation *chosen,
                              struct rw_backup *ret_ends)
{
    int rc = RW_OK;
    *ret_ends = (struct rw_backup){0};
    for (size_t i = all->n; !rc && i-- > 0 && all->at[i].made_ms > chosen->made_ms;) {
        struct rw_loaded_generation g;
        if (rw_generation_load(dest, &all->at[i], &g))
            rw_cli_note(cli, "generation %s cannot be read: new records may get its offsets",
                        g.name.id);
        for (size_t k = 0; !rc && k < g.manifest.n; k++)
            rc = raise_end(ret_ends, &g.manifest.logs[k]);
        rw_backup_deinit(&g.manifest);
    }
    return rc;
}

int rw_generations_find(const struct rw_backup_place *place, struct rw_generations *ret_all)
{
    const int rc = rw_generations_list(place->path.s, ret_all);
    if (rc)
        return rw_backup_place_fail(place, "its generations", rc);
    if (ret_all->n > 0)
        return RW_EXIT_OK;
    return rw_cli_fail(place->copy.cli, RW_EXIT_NOT_FOUND,
                       "give what `rollway cluster backup` had as its DEST",
                       "%s holds no manifest of a backup", place->path.s);
}

int rw_generation_find(struct rw_cli *cli, const struct rw_generations *all, const char *id,
                       size_t *ret_index)
{
    for (size_t i = 0; i < all->n; i++)
        if (strcmp(all->at[i].id, id) == 0) {
            *ret_index = i;
            return RW_EXIT_OK;
        }
    return rw_cli_fail(cli, RW_EXIT_NOT_FOUND, "rollway backup list shows them",
                       "the backup has no generation %s", id);
}

int rw_generation_choose(struct rw_cli *cli, const struct rw_generations *all, size_t *ret_index)
{
    const char *id = rw_cli_string(cli, "generation", NULL), *at = rw_cli_string(cli, "at", NULL);
    int64_t until_ms = INT64_MAX;
    size_t n = all->n;
    if (id && at)
        return rw_cli_usage(cli, "give either --generation or --at");
    if (id)
        return rw_generation_find(cli, all, id, ret_index);
    if (at && !rw_parse_time(at, strlen(at), rw_wall_ms(rw_os_env()->clock), &until_ms))
        return rw_cli_usage(cli, "--at is a time such as 2026-11-22T10:00 or -48h, not '%s'", at);
    while (n > 0 && all->at[n - 1].made_ms > until_ms)
        n--;
    if (n == 0)
        return rw_cli_fail(cli, RW_EXIT_NOT_FOUND, "rollway backup list shows them",
                           "the backup has no generation up to %s", at);
    *ret_index = n - 1;
    return RW_EXIT_OK;
}

void rw_generation_tell_gaps(struct rw_cli *cli, const struct rw_backup *manifest)
{
    const char *text;
    for (size_t at = 0; (text = rw_backup_next_fact(manifest, RW_FACT_LEFT_OUT, &at));)
        rw_cli_note(cli, "not in this generation: %s", text);
    for (size_t at = 0; (text = rw_backup_next_fact(manifest, RW_FACT_LOST, &at));)
        rw_cli_note(cli, "only in earlier generations: %s", text);
}
