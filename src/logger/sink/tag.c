/* See tag.h. */
#include "logger/sink/tag.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "os/attribute.h"

#define KEY "user.rollway.log"
enum { TAG_SIZE = RW_OS_NAME + 64 };

int rw_lg_tag_write(const struct rw_os_append *file, const char *name, int64_t rotated_ms)
{
    char tag[TAG_SIZE];
    snprintf(tag, sizeof(tag), "%" PRId64 " %s", rotated_ms, name);
    return rw_os_attribute_set(file->fd, KEY, tag);
}

bool rw_lg_tag_read(const struct rw_os_folder *folder, const char *name, size_t n,
                    int64_t *ret_rotated_ms)
{
    char tag[TAG_SIZE], *end;
    if (!rw_os_attribute_get(folder->fd, name, KEY, tag, sizeof(tag)))
        return false;
    const int64_t ms = strtoll(tag, &end, 10);
    if (ms < 0 || ms > INT64_MAX / 2 || *end != ' ' || strlen(end + 1) != n ||
        strncmp(end + 1, name, n) != 0)
        return false;
    *ret_rotated_ms = ms;
    return true;
}
