/* See attribute.h. */
#include "os/attribute.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "os/os.h"

bool rw_os_has_attributes(int fd)
{
    return fgetxattr(fd, "user.rollway", NULL, 0) >= 0 || errno != ENOTSUP;
}

int rw_os_attribute_set(int fd, const char *key, const char *value)
{
    if (fsetxattr(fd, key, value, strlen(value), 0) == 0)
        return RW_OK;
    return rw_os_fail(errno, "set the extended attribute", key);
}

bool rw_os_attribute_get(int dir_fd, const char *name, const char *key, char *out, size_t size)
{
    const int fd =
        rw_os_fd_apart(openat(dir_fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
    if (fd < 0)
        return false;
    const ssize_t n = fgetxattr(fd, key, out, size - 1);
    close(fd);
    if (n >= 0)
        out[n] = 0;
    return n >= 0;
}
