/* Read-only mappings of files, for random access. */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include "env/vfs.h"

/* Maps the first n bytes of a file of rw_os_env(), which may be closed afterwards. Touching a page
 * that is beyond the end of the file, or cannot be read, raises SIGBUS. NULL: it cannot be mapped.
 */
const uint8_t *rw_os_mapping_open(const struct rw_file *file, size_t n);
/* p may be NULL. */
void rw_os_mapping_close(const uint8_t *p, size_t n);
