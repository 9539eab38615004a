/* Files in a child of fork(). (vfs_posix.c) */
#pragma once

#include "env/vfs.h"

/* Closes the child's descriptor and leaves the file's lock to the parent alone. Afterwards the file
 * can only be closed. Async-signal-safe. */
void rw_os_file_drop_inherited(struct rw_file *f);
