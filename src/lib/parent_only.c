/* See parent_only.h. */
#include "lib/parent_only.h"

#include <pthread.h>

#include "base/list.h"
#include "base/mem.h"
#include "os/inherited.h"
#include "os/os.h"

struct open_file {
    struct rw_file *file;
    struct rw_link link;
};

static pthread_mutex_t files_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct rw_link files = {&files, &files};
static struct rw_vfs_ops ops;
static struct rw_vfs vfs = {.ops = &ops};
static struct rw_env env;

void rollway_parent_only_lock(void)
{
    pthread_mutex_lock(&files_mutex);
}

void rollway_parent_only_unlock(void)
{
    pthread_mutex_unlock(&files_mutex);
}

void rollway_parent_only_drop(void)
{
    struct rw_link *it;
    while ((it = rw_list_pop(&files)))
        rw_os_file_drop_inherited(RW_CONTAINER(it, struct open_file, link)->file);
    rollway_parent_only_unlock();
}

static int open_listed(struct rw_vfs *v, const char *path, unsigned flags,
                       struct rw_file **ret_file)
{
    struct open_file *entry = rw_alloc(sizeof(*entry));
    if (!entry)
        return RW_E_NOMEM;
    rollway_parent_only_lock();
    const int rc = rw_os_env()->vfs->ops->open(v, path, flags, &entry->file);
    if (!rc) {
        rw_list_push(&files, &entry->link);
        *ret_file = entry->file;
    }
    rollway_parent_only_unlock();
    if (rc)
        rw_free(entry);
    return rc;
}

/* Closing a deleted segment takes long, so fork() does not wait for it. */
static void close_listed(struct rw_file *file)
{
    struct open_file *entry = NULL;
    rollway_parent_only_lock();
    RW_LIST_EACH (it, &files)
        if (RW_CONTAINER(it, struct open_file, link)->file == file)
            entry = RW_CONTAINER(it, struct open_file, link);
    if (entry)
        rw_list_remove(&entry->link);
    rollway_parent_only_unlock();
    rw_free(entry);
    rw_os_env()->vfs->ops->close(file);
}

static void build_env(void)
{
    env = *rw_os_env();
    ops = *env.vfs->ops;
    ops.open = open_listed;
    ops.close = close_listed;
    env.vfs = &vfs;
}

const struct rw_env *rollway_parent_only_env(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, build_env);
    return &env;
}
