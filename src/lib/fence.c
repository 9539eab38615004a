/*
 * Rejects commits of positions from before a truncation, whose offsets now belong to other records.
 *
 * The log's generation is the size of a sparse file, which changes atomically and needs no disk
 * block. It is not synced, because only open handles compare it. Each handle remembers in which
 * generation it fetched each reader's offset, so a lookup through another handle lifts no fence.
 */
#include "lib/lib.h"

#include <stdio.h>

#include "base/mem.h"
#include "log/format/reader_name.h"
#include "log/format/checkpoint.h"

#define GENERATION_NAME ".truncations"

struct rollway_fetch {
    char reader[RW_READER_BYTES_MAX + 1];
    uint64_t generation;
};

int rollway_fence_generation(const struct rollway_log *log, uint64_t *ret_generation)
{
    struct rw_path path;
    struct rw_stat st = {0};
    int rc = rw_path_join(&path, log->dir, GENERATION_NAME, NULL);
    if (!rc)
        rc = log->env->vfs->ops->stat(log->env->vfs, path.s, &st);
    if (rc && rc != RW_E_NOT_FOUND)
        return rollway_fail_code(log, rc, log->dir);
    *ret_generation = st.size;
    return RW_OK;
}

int rollway_fence_open(struct rollway_log *log)
{
    const int rc = rollway_identity_open(log);
    return rc ? rc : rollway_fence_generation(log, &log->fence.at_open);
}

void rollway_fence_close(struct rollway_log *log)
{
    rw_file_close(log->fence.identity.file);
    rw_free(log->fence.fetches);
}

int rollway_fence_lock(struct rollway_log *log, struct rw_file **ret_lock)
{
    if (log->is_partition)
        return RW_OK;
    const int rc = rw_file_open_in(log->env, log->dir, GENERATION_NAME,
                                   RW_OPEN_WRITE | RW_OPEN_CREATE, ret_lock);
    return rc ? rc : rollway_lock_file(log, *ret_lock, ROLLWAY_FILE_LOCK_MS);
}

int rollway_fence_raise(const struct rollway_log *log)
{
    struct rw_file *file = NULL;
    uint64_t generation;
    int rc =
        rw_file_open_in(log->env, log->dir, GENERATION_NAME, RW_OPEN_WRITE | RW_OPEN_CREATE, &file);
    if (!rc)
        rc = file->ops->size(file, &generation);
    if (!rc)
        rc = file->ops->truncate(file, generation + 1);
    rw_file_close(file);
    return rc;
}

static struct rollway_fetch *find_fetch(const struct rollway_fence *fence, const char *reader)
{
    for (size_t i = 0; i < fence->n; i++)
        if (strcmp(fence->fetches[i].reader, reader) == 0)
            return &fence->fetches[i];
    return NULL;
}

static struct rollway_fetch *find_or_add(struct rollway_fence *fence, const char *reader)
{
    struct rollway_fetch *found = find_fetch(fence, reader);
    if (found)
        return found;
    struct rollway_fetch *all = rw_array_grow(fence->fetches, fence->n, &fence->cap, sizeof(*all));
    if (!all)
        return NULL;
    fence->fetches = all;
    snprintf(all[fence->n].reader, sizeof(all->reader), "%s", reader);
    return &all[fence->n++];
}

int rollway_fence_lift(struct rollway_log *log, const char *reader, uint64_t generation)
{
    if (generation == rollway_fence_known(log, reader))
        return RW_OK;
    rollway_lock_append(log);
    struct rollway_fetch *fetch = find_or_add(&log->fence, reader);
    if (fetch)
        fetch->generation = generation;
    rollway_unlock_append(log);
    return fetch ? RW_OK : RW_E_NOMEM;
}

uint64_t rollway_fence_known(struct rollway_log *log, const char *reader)
{
    rollway_lock_append(log);
    const struct rollway_fetch *fetch = find_fetch(&log->fence, reader);
    const uint64_t generation = fetch ? fetch->generation : log->fence.at_open;
    rollway_unlock_append(log);
    return generation;
}
