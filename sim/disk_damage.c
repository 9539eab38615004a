/* What happens to the simulated disk without its user's doing: damage, and snapshots. */
#include "sim/disk_impl.h"

#include <string.h>

#include "base/assert.h"

/* ---- wrong bytes ---- */

int rw_sim_disk_rot(struct rw_sim_disk *d, const char *path, uint64_t at, uint8_t mask)
{
    struct sim_inode *i = sim_inode_at(d, path);
    if (!i || i->is_dir)
        return RW_E_NOT_FOUND;
    if (at >= i->current.n)
        return RW_E_RANGE;
    sim_changes_commit(i);
    i->current.p[at] ^= mask;
    if (at < i->durable.n)
        i->durable.p[at] = i->current.p[at];
    if (i->n_rots < SIM_ROTS_MAX)
        i->rots[i->n_rots++] = (struct sim_rot){at, mask};
    return RW_OK;
}

void sim_rots_forget(struct sim_inode *i, uint64_t from, uint64_t to)
{
    for (unsigned k = i->n_rots; k-- > 0;)
        if (i->rots[k].at >= from && i->rots[k].at < to)
            i->rots[k] = i->rots[--i->n_rots];
}

void rw_sim_disk_write_back(struct rw_sim_disk *d, const char *path)
{
    sim_changes_commit(sim_inode_at(d, path));
}

bool rw_sim_disk_has_rot(const struct rw_sim_disk *d)
{
    RW_LIST_EACH (l, &d->inodes) {
        const struct sim_inode *i = RW_CONTAINER(l, struct sim_inode, link);
        if (i->n_rots && i->names)
            return true;
    }
    return false;
}

size_t rw_sim_disk_peek(struct rw_file *f, uint64_t at, void *p, size_t n, bool undoes_rot)
{
    const struct sim_inode *i = sim_inode_of(f);
    if (at >= i->current.n)
        return 0;
    if (n > i->current.n - at)
        n = i->current.n - (size_t)at;
    memcpy(p, i->current.p + at, n);
    for (unsigned k = 0; undoes_rot && k < i->n_rots; k++)
        if (i->rots[k].at >= at && i->rots[k].at < at + n)
            ((uint8_t *)p)[i->rots[k].at - at] ^= i->rots[k].mask;
    return n;
}

void rw_sim_disk_copy_without_rot(struct rw_sim_disk *d, const char *path, struct rw_buf *ret_copy)
{
    const struct sim_inode *i = sim_inode_at(d, path);
    *ret_copy = (struct rw_buf){0};
    rw_buf_add(ret_copy, i->current.p, i->current.n);
    RW_ASSERT(!ret_copy->failed);
    for (unsigned k = 0; k < i->n_rots; k++)
        if (i->rots[k].at < ret_copy->n)
            ret_copy->p[i->rots[k].at] ^= i->rots[k].mask;
}

struct rw_slice rw_sim_disk_written(struct rw_sim_disk *d, const char *path)
{
    const struct rw_buf *content = &sim_inode_at(d, path)->current;
    size_t n = content->n;
    while (n > 0 && content->p[n - 1] == 0)
        n--;
    return rw_slice(content->p, n);
}

bool rw_sim_disk_is_synced(struct rw_sim_disk *d, const char *path, uint64_t n)
{
    const struct sim_inode *i = sim_inode_at(d, path);
    return i->durable.n >= n && i->current.n >= n && memcmp(i->durable.p, i->current.p, n) == 0;
}

/* ---- what is missing ---- */

void rw_sim_disk_shorten(struct rw_sim_disk *d, const char *path, uint64_t size)
{
    struct sim_inode *i = sim_inode_at(d, path);
    RW_ASSERT(d->handles == 0 && size <= i->current.n);
    sim_content_resize(&i->current, size);
    sim_changes_commit(i);
    sim_rots_forget(i, size, UINT64_MAX);
}

/* As when the machine was shut down in order before somebody laid hands on its disk. */
static void make_all_durable(struct rw_sim_disk *d)
{
    RW_LIST_EACH (l, &d->inodes) {
        struct sim_inode *i = RW_CONTAINER(l, struct sim_inode, link);
        if (i->is_dir)
            sim_names_commit(d, i);
        else
            sim_changes_commit(i);
    }
}

void rw_sim_disk_lose(struct rw_sim_disk *d, const char *path)
{
    const struct sim_inode *lost = sim_inode_at(d, path);
    RW_ASSERT(d->handles == 0 && lost);
    make_all_durable(d);
    RW_LIST_EACH (l, &d->inodes)
        RW_LIST_EACH_SAFE (m, next, &RW_CONTAINER(l, struct sim_inode, link)->entries_durable)
            if (RW_CONTAINER(m, struct sim_entry, link)->inode == lost)
                sim_entry_remove(RW_CONTAINER(m, struct sim_entry, link));
    sim_reload(d);
}

/* ---- snapshots ---- */

static struct sim_inode *copy_durably(struct rw_sim_disk *d, const struct sim_inode *from)
{
    struct sim_inode *i = sim_inode_new(d, from->is_dir);
    i->id = from->id;
    i->mtime_ms = i->mtime_durable_ms = from->mtime_ms;
    i->n_rots = from->n_rots;
    memcpy(i->rots, from->rots, sizeof(i->rots));
    sim_content_write(&i->durable, 0, from->current.p, from->current.n);
    RW_LIST_EACH (l, &from->entries_current) {
        const struct sim_entry *e = RW_CONTAINER(l, struct sim_entry, link);
        sim_entry_add(&i->entries_durable, e->name, copy_durably(d, e->inode));
    }
    return i;
}

void rw_sim_disk_restore(struct rw_sim_disk *d, const struct rw_sim_disk *from)
{
    RW_ASSERT(d->handles == 0);
    sim_names_gamble(d); /* they name inodes that go */
    d->root = copy_durably(d, from->root);
    if (d->next_id < from->next_id)
        d->next_id = from->next_id;
    sim_reload(d);
}
