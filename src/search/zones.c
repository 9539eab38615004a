/* The files of the package tzdata. line/zone.c has checked that a name stays inside the folder. */
#include "search/zones.h"

#include <stdio.h>
#include "env/vfs.h"

#define FOLDER "/usr/share/zoneinfo/"

enum { FILE_BYTES_MAX = 16384 }; /* the largest has 4 KB */

static int read_zone(const void *arg, const char *name, struct rw_buf *out)
{
    const struct rw_env *env = arg;
    char path[sizeof(FOLDER) + RW_ZONE_NAME];
    struct rw_file *file = NULL;
    size_t n = 0;
    snprintf(path, sizeof(path), FOLDER "%s", name);
    int rc = rw_buf_reserve(out, FILE_BYTES_MAX) ? rw_vfs_open(env->vfs, path, RW_OPEN_READ, &file)
                                                 : RW_E_NOMEM;
    if (!rc)
        rc = rw_file_read_at(file, 0, out->p + out->n, FILE_BYTES_MAX, &n);
    rw_file_close(file);
    out->n += n;
    return rc;
}

struct rw_zone_files rw_search_zone_files(const struct rw_env *env)
{
    return (struct rw_zone_files){read_zone, env};
}
