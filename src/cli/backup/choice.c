/* See choice.h. */
#include "cli/backup/choice.h"

#include "base/order.h"
#include "cli/times.h"

static void raise_end(struct rw_backup *ends, const struct rw_backup_log *log)
{
    const struct rw_backup_log *known = rw_backup_find(ends, log->name);
    struct rw_backup_log added = {.end = log->end, .high_watermark = -1};
    if (known) {
        ends->logs[known - ends->logs].end = rw_max(known->end, log->end);
        return;
    }
    memcpy(added.name, log->name, sizeof(added.name));
    rw_backup_add_log(ends, &added);
}

void rw_generations_later_ends(struct rw_cli *cli, const struct rw_backup_copy *c, const char *dest,
                               const struct rw_generations *all, const struct rw_generation *chosen,
                               struct rw_backup *ret_ends)
{
    *ret_ends = (struct rw_backup){0};
    for (size_t i = all->n; i-- > 0 && all->at[i].made_ms > chosen->made_ms;) {
        struct rw_loaded_generation g;
        if (rw_generation_load(c, dest, &all->at[i], &g))
            rw_cli_note(cli, "generation %s cannot be read: new records may get its offsets",
                        g.name.id);
        for (size_t k = 0; k < g.manifest.n; k++)
            raise_end(ret_ends, &g.manifest.logs[k]);
        rw_backup_deinit(&g.manifest);
    }
}

int rw_generations_find(const struct rw_backup_place *place, struct rw_generations *ret_all)
{
    const int rc = rw_generations_list(&place->copy, place->path.s, ret_all);
    if (rc)
        return rw_backup_place_fail(place, "its generations", rc);
    if (ret_all->n > 0)
        return RW_EXIT_OK;
    return rw_cli_fail(place->cli, RW_EXIT_NOT_FOUND,
                       "give the DEST that was passed to `rollway cluster backup`",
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
    const int status = rw_cli_time(cli, "at", RW_POINT_OF_OPTION, &until_ms);
    if (status)
        return status;
    while (n > 0 && all->at[n - 1].made_ms > until_ms)
        n--;
    if (n == 0)
        return rw_cli_fail(cli, RW_EXIT_NOT_FOUND, "rollway backup list shows them",
                           "the backup has no generation up to %s", at);
    *ret_index = n - 1;
    return RW_EXIT_OK;
}
