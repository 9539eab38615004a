/* Each operation is the disk's own, between enter_disk() and leave_disk(). */
#include "sim/world/volume.h"

#include "base/mem.h"

struct volume_file {
    struct rw_file file; /* first: the interface */
    struct rw_file *inner;
    struct rw_link link;
};

/* The heap of the process that calls. What the disk allocates is the world's. */
static struct rw_sim_heap *callers_heap;

static struct rw_sim_volume *volume_of(struct rw_vfs *vfs)
{
    return (struct rw_sim_volume *)vfs;
}

static struct rw_vfs *enter_disk(struct rw_vfs *vfs)
{
    callers_heap = rw_sim_heap_use(rw_sim_world_heap());
    return rw_sim_disk_vfs(volume_of(vfs)->disk);
}

static struct rw_file *enter_file(struct rw_file *f)
{
    enter_disk(f->vfs);
    return ((struct volume_file *)f)->inner;
}

static int leave_disk(struct rw_vfs *vfs, int code)
{
    rw_sim_heap_use(callers_heap);
    if (rw_sim_disk_is_cut(volume_of(vfs)->disk))
        rw_sim_die();
    return code;
}

static int volume_open(struct rw_vfs *vfs, const char *path, unsigned flags,
                       struct rw_file **ret_file)
{
    struct rw_file *inner;
    int code = rw_vfs_open(enter_disk(vfs), path, flags, &inner);
    if (code == RW_OK) {
        struct volume_file *f = rw_sim_new(sizeof(*f));
        *f = (struct volume_file){.file = {.ops = vfs->ops, .vfs = vfs}, .inner = inner};
        rw_list_push(&volume_of(vfs)->files, &f->link);
        *ret_file = &f->file;
    }
    return leave_disk(vfs, code);
}

static void volume_close(struct rw_file *file)
{
    struct volume_file *f = (struct volume_file *)file;
    rw_file_close(f->inner);
    rw_list_remove(&f->link);
    rw_free(f);
}

static void volume_advise(struct rw_file *f, uint64_t at, uint64_t n, bool will_need)
{
    struct rw_file *inner = enter_file(f);
    inner->ops->advise(inner, at, n, will_need);
    leave_disk(f->vfs, RW_OK);
}

static bool volume_is_cached(struct rw_file *f, uint64_t at, uint64_t n)
{
    struct rw_file *inner = ((struct volume_file *)f)->inner;
    return inner->ops->is_cached(inner, at, n) && !rw_sim_chance(volume_of(f->vfs)->cold_percent);
}

/* With the caller's heap: the disk keeps nothing, and each() is the caller's. */
static int volume_list(struct rw_vfs *vfs, const char *path,
                       int (*each)(void *arg, const char *name), void *arg)
{
    struct rw_vfs *disk = rw_sim_disk_vfs(volume_of(vfs)->disk);
    return disk->ops->list(disk, path, each, arg);
}

static int volume_read_at(struct rw_file *f, uint64_t at, void *p, size_t n, size_t *ret_n)
{
    const struct rw_sim_volume *v = volume_of(f->vfs);
    if (v->reads != RW_SIM_AS_PROCESS) {
        *ret_n = rw_sim_disk_peek(((struct volume_file *)f)->inner, at, p, n,
                                  v->reads == RW_SIM_AS_WRITTEN);
        return RW_OK;
    }
    if (v->fails_reads)
        return RW_E_IO;
    struct rw_file *inner = enter_file(f);
    return leave_disk(f->vfs, inner->ops->read_at(inner, at, p, n, ret_n));
}

static int volume_write_at(struct rw_file *f, uint64_t at, const struct rw_iov *iov, size_t n_iov)
{
    struct rw_file *inner = enter_file(f);
    return leave_disk(f->vfs, inner->ops->write_at(inner, at, iov, n_iov));
}

static void count_sync(struct rw_sim_volume *v)
{
    RW_SIM_CHECK(!v->refuses_syncs, "blocks: an event loop waits for a sync");
    v->n_syncs++;
}

/* It waits for the disk as a sync does, and hangs with it. */
static int volume_write_direct(struct rw_file *f, uint64_t at, const void *p, size_t n)
{
    count_sync(volume_of(f->vfs));
    struct rw_file *inner = enter_file(f);
    return leave_disk(f->vfs, inner->ops->write_direct(inner, at, p, n));
}

static int volume_sync_data(struct rw_file *f)
{
    count_sync(volume_of(f->vfs));
    struct rw_file *inner = enter_file(f);
    return leave_disk(f->vfs, inner->ops->sync_data(inner));
}

static int volume_truncate(struct rw_file *f, uint64_t size)
{
    struct rw_file *inner = enter_file(f);
    return leave_disk(f->vfs, inner->ops->truncate(inner, size));
}

static int volume_reserve(struct rw_file *f, uint64_t size)
{
    struct rw_file *inner = enter_file(f);
    return leave_disk(f->vfs, inner->ops->reserve(inner, size));
}

static int volume_size(struct rw_file *f, uint64_t *ret_size)
{
    struct rw_file *inner = enter_file(f);
    return leave_disk(f->vfs, inner->ops->size(inner, ret_size));
}

static int volume_lock(struct rw_file *f)
{
    struct rw_file *inner = enter_file(f);
    return leave_disk(f->vfs, inner->ops->lock(inner));
}

static int volume_rename(struct rw_vfs *vfs, const char *from, const char *to)
{
    struct rw_vfs *disk = enter_disk(vfs);
    return leave_disk(vfs, disk->ops->rename(disk, from, to));
}

static int volume_unlink(struct rw_vfs *vfs, const char *path)
{
    struct rw_vfs *disk = enter_disk(vfs);
    return leave_disk(vfs, disk->ops->unlink(disk, path));
}

static int volume_mkdir(struct rw_vfs *vfs, const char *path)
{
    struct rw_vfs *disk = enter_disk(vfs);
    return leave_disk(vfs, disk->ops->mkdir(disk, path));
}

static int volume_rmdir(struct rw_vfs *vfs, const char *path)
{
    struct rw_vfs *disk = enter_disk(vfs);
    return leave_disk(vfs, disk->ops->rmdir(disk, path));
}

static int volume_sync_dir(struct rw_vfs *vfs, const char *path)
{
    count_sync(volume_of(vfs));
    struct rw_vfs *disk = enter_disk(vfs);
    return leave_disk(vfs, disk->ops->sync_dir(disk, path));
}

static int volume_stat(struct rw_vfs *vfs, const char *path, struct rw_stat *ret_stat)
{
    struct rw_vfs *disk = enter_disk(vfs);
    return leave_disk(vfs, disk->ops->stat(disk, path, ret_stat));
}

static int volume_path_size(struct rw_vfs *vfs, const char *path, uint64_t *ret_size)
{
    struct rw_vfs *disk = enter_disk(vfs);
    return leave_disk(vfs, disk->ops->path_size(disk, path, ret_size));
}

static int volume_space(struct rw_vfs *vfs, const char *path, struct rw_space *ret_space)
{
    struct rw_vfs *disk = enter_disk(vfs);
    return leave_disk(vfs, disk->ops->space(disk, path, ret_space));
}

static const struct rw_vfs_ops ops = {.open = volume_open,
                                      .close = volume_close,
                                      .advise = volume_advise,
                                      .is_cached = volume_is_cached,
                                      .list = volume_list,
                                      .read_at = volume_read_at,
                                      .write_at = volume_write_at,
                                      .write_direct = volume_write_direct,
                                      .sync_data = volume_sync_data,
                                      .truncate = volume_truncate,
                                      .reserve = volume_reserve,
                                      .size = volume_size,
                                      .lock = volume_lock,
                                      .rename = volume_rename,
                                      .unlink = volume_unlink,
                                      .mkdir = volume_mkdir,
                                      .rmdir = volume_rmdir,
                                      .sync_dir = volume_sync_dir,
                                      .stat = volume_stat,
                                      .path_size = volume_path_size,
                                      .space = volume_space,
                                      .sync_full = volume_sync_data};

void rw_sim_volume_init(struct rw_sim_volume *v)
{
    *v = (struct rw_sim_volume){.vfs = {&ops}, .disk = rw_sim_disk_new(rw_sim_random(), NULL)};
    rw_list_init(&v->files);
}

size_t rw_sim_volume_release(struct rw_sim_volume *v, bool lost_power)
{
    size_t n = 0;
    RW_LIST_EACH_SAFE (link, next, &v->files) {
        volume_close(&RW_CONTAINER(link, struct volume_file, link)->file);
        n++;
    }
    struct rw_sim_disk_stats stats;
    rw_sim_disk_stats(v->disk, &stats);
    rw_sim_trace(stats.trace);
    if (lost_power)
        rw_sim_disk_restart(v->disk, rw_sim_random());
    else
        rw_sim_disk_revive(v->disk);
    return n;
}
