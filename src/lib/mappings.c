/* See mappings.h. */
#include "lib/mappings.h"

#include "base/order.h"
#include "os/mapping.h"

/* The mapping also covers what the active segment will grow to. */
static void map_segment(struct rollway_mapping *slot, const struct rollway_log *log, int64_t base)
{
    struct rw_path path;
    struct rw_file *file = NULL;
    uint64_t size;
    if (rw_path_of(&path, log->dir, base, RW_SUFFIX_LOG, NULL) == RW_OK &&
        rw_vfs_open(log->env->vfs, path.s, RW_OPEN_READ, &file) == RW_OK &&
        file->ops->size(file, &size) == RW_OK) {
        const size_t n = (size_t)rw_max((int64_t)size, log->config.segment_bytes);
        *slot = (struct rollway_mapping){base, rw_os_mapping_open(file, n), n};
    }
    rw_file_close(file);
}

int rollway_mappings_add(struct rollway_mappings *m, const struct rollway_log *log, int64_t base)
{
    int free_slot = -1;
    for (int i = 0; i < ROLLWAY_MAPPINGS_MAX; i++) {
        if (m->slots[i].p && m->slots[i].base == base)
            return i;
        if (!m->slots[i].p && free_slot < 0)
            free_slot = i;
    }
    if (free_slot >= 0)
        map_segment(&m->slots[free_slot], log, base);
    return free_slot >= 0 && m->slots[free_slot].p ? free_slot : -1;
}

void rollway_mappings_drop_below(struct rollway_mappings *m, int64_t base)
{
    for (struct rollway_mapping *s = m->slots; s < m->slots + ROLLWAY_MAPPINGS_MAX; s++) {
        if (s->base < base) {
            rw_os_mapping_close(s->p, s->n);
            s->p = NULL;
        }
    }
}
