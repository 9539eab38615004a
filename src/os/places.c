/*
 * Chooses the folder for memory-mapped files. Copy-on-write file systems are unsuitable: rewriting
 * a page needs new space there, and a full disk would end the process with SIGBUS.
 */
#include "os/places.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include "base/crc32c.h"
#include "os/os.h"

enum { SYSTEM_USERS = 1000 };
#define ROOM_BYTES (4 * 1024 * 1024)

static const char *absolute(const char *variable)
{
    const char *value = getenv(variable);
    return value && value[0] == '/' ? value : NULL;
}

/* A service has $STATE_DIRECTORY, with colons between several; that of a dynamic user
 * (DynamicUser=) keeps nothing else. */
static int in_state(char *ret, size_t n)
{
    const char *state = absolute("XDG_STATE_HOME"), *home = absolute("HOME");
    const char *service = absolute("STATE_DIRECTORY");
    bool system = geteuid() < SYSTEM_USERS;
    /* System users keep their files in /dev/shm at logout, and the variable may be inherited (sudo
     * -E): they do not create somebody's state folder. */
    if (state && (!system || access(state, F_OK) == 0))
        return snprintf(ret, n, "%s/rollway/rings", state);
    if (service && !system)
        return snprintf(ret, n, "%.*s/rollway-rings", (int)strcspn(service, ":"), service);
    return home && !system ? snprintf(ret, n, "%s/.local/state/rollway/rings", home) : 0;
}

/* Programs with different $XDG_STATE_HOME stay apart here, too. */
static int in_shared(const char *top, char *ret, size_t n)
{
    const char *state = absolute("XDG_STATE_HOME");
    unsigned user = (unsigned)geteuid();
    return state ? snprintf(ret, n, "%s/rollway-%u-%08x", top, user,
                            rw_crc32c(0, state, strlen(state)))
                 : snprintf(ret, n, "%s/rollway-%u", top, user);
}

static int name(unsigned i, char *ret, size_t n)
{
    const char *run = absolute("XDG_RUNTIME_DIR");
    switch (i) {
    case 0:
        return in_state(ret, n);
    case 1:
        return in_shared("/dev/shm", ret, n);
    case 2:
        return in_shared("/tmp", ret, n);
    case 3: /* of version 0.1 */
        return run ? snprintf(ret, n, "%s/rollway", run) : 0;
    default:
        return -1;
    }
}

int rw_os_place(unsigned i, char *ret, size_t n)
{
    int size = name(i, ret, n);
    return size < 0 ? RW_E_NOT_FOUND : size == 0 || (size_t)size >= n ? RW_E_TOO_BIG : RW_OK;
}

int rw_os_make_folders(const char *path, size_t n, unsigned mode)
{
    char part[512];
    if (n >= sizeof(part))
        return RW_E_TOO_BIG;
    for (size_t i = 1; i <= n; i++) {
        if (i < n && path[i] != '/')
            continue;
        memcpy(part, path, i);
        part[i] = 0;
        if (mkdir(part, mode) != 0 && errno != EEXIST && (errno != EACCES || i == n))
            return rw_os_fail(errno, "create", part);
    }
    return RW_OK;
}

/* Ours, and nobody else can put files there. */
static int is_own(const char *path)
{
    struct stat st;
    if (lstat(path, &st) != 0)
        return rw_os_fail(errno, "stat", path);
    return S_ISDIR(st.st_mode) && st.st_uid == geteuid() && !(st.st_mode & 0022) ? RW_OK
                                                                                 : RW_E_PERM;
}

static int is_fit(const char *path)
{
    static const unsigned long types[] = {0x01021994, 0xef53, 0x58465342,
                                          0x794c7630}; /* tmpfs, ext2 to ext4, xfs, overlay */
    struct statfs fs;
    if (statfs(path, &fs) != 0)
        return rw_os_fail(errno, "stat", path);
    bool known = false;
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
        known |= (unsigned long)fs.f_type == types[i];
    if (!known)
        return RW_E_UNSUPPORTED;
    return (uint64_t)fs.f_bavail * (uint64_t)fs.f_bsize >= ROOM_BYTES ? RW_OK : RW_E_FULL;
}

int rw_os_place_make(char *ret, size_t n)
{
    int rc = RW_E_NOT_FOUND, first = RW_OK; /* what was wrong with the best one */
    for (unsigned i = 0; rc; i++) {
        int size = name(i, ret, n);
        if (size < 0)
            break;
        if (size == 0)
            continue;
        rc = (size_t)size >= n ? RW_E_TOO_BIG : rw_os_make_folders(ret, strlen(ret), 0700);
        if (!rc)
            rc = is_own(ret);
        if (!rc)
            rc = is_fit(ret);
        first = first ? first : rc;
    }
    return rc && first ? first : rc;
}

void rw_os_close_folder_to_others(const char *path)
{
    (void)chmod(path, S_IRWXU);
}
