/* Extended attributes of files, as text (xattr(7)). */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include "base/code.h"

/* Whether the file system supports attributes in the user namespace. */
bool rw_os_has_attributes(int fd);
RW_MUST int rw_os_attribute_set(int fd, const char *key, const char *value);
/* False: the attribute is missing, unreadable or too long. */
bool rw_os_attribute_get(int dir_fd, const char *name, const char *key, char *out, size_t size);
