/* Loads the module around libprotobuf, once, for good. See protobuf_loader.h. */
#include "cli/protobuf_loader.h"

#include <dlfcn.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

#include "base/version.h"
#include "serde/protobuf_module.h"

#define MODULE    "rollway-protobuf.so"
#define INSTALLED "../lib/rollway"

static const char *in_build_tree;
static const struct rw_proto_module *module;
static pthread_mutex_t loading = PTHREAD_MUTEX_INITIALIZER;

static int find_module(char *ret_path, size_t size, struct rw_err *ret_err)
{
    char folder[PATH_MAX] = "";
    char *slash =
        readlink("/proc/self/exe", folder, sizeof(folder) - 1) > 0 ? strrchr(folder, '/') : NULL;
    if (!slash)
        return rw_err_set(ret_err, RW_E_UNSUPPORTED,
                          "Protobuf needs the module " MODULE ", which is not found without /proc");
    *slash = 0;
    const char *const ways[] = {in_build_tree, INSTALLED};
    for (size_t i = 0; i < sizeof(ways) / sizeof(*ways); i++)
        if ((size_t)snprintf(ret_path, size, "%s/%s/" MODULE, folder, ways[i]) < size &&
            access(ret_path, F_OK) == 0)
            return RW_OK;
    return rw_err_set(ret_err, RW_E_UNSUPPORTED,
                      "Protobuf needs the module " MODULE ", which is not in %s/" INSTALLED
                      "; building it requires a C++ compiler and libprotobuf 3",
                      folder);
}

static int open_module(struct rw_err *ret_err)
{
    char path[PATH_MAX];
    const int rc = find_module(path, sizeof(path), ret_err);
    if (rc != RW_OK)
        return rc;
    void *library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    const struct rw_proto_module *found = library ? dlsym(library, "rw_libprotobuf") : NULL;
    if (!found)
        return rw_err_set(ret_err, RW_E_UNSUPPORTED, "cannot load the Protobuf module: %s",
                          dlerror());
    if (strcmp(found->version, ROLLWAY_VERSION) != 0)
        return rw_err_set(ret_err, RW_E_UNSUPPORTED,
                          "the Protobuf module is from Rollway %s, but " ROLLWAY_VERSION
                          " is running: restart it after an upgrade",
                          found->version);
    module = found;
    return RW_OK;
}

/* A failure is not remembered: it may have been for want of memory or descriptors. */
static int load(const struct rw_proto_module **ret_module, struct rw_err *ret_err)
{
    pthread_mutex_lock(&loading);
    const int rc = module ? RW_OK : open_module(ret_err);
    if (rc == RW_OK)
        *ret_module = module;
    pthread_mutex_unlock(&loading);
    return rc;
}

void rw_protobuf_loader_offer(const char *build_top)
{
    in_build_tree = build_top;
    rw_proto_set_loader(load);
}
