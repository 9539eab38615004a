/* Data directories, backups and exports hold what ACLs guard, so other users of the machine must
 * not read them. */
#pragma once

#include <sys/types.h>

/* Narrows the umask of the process, and returns the one before. Whatever exists keeps its mode. If
 * `folder` exists and lets its group in but no others, that is taken as meant, and the group keeps
 * what the umask leaves it. `folder` may be NULL. */
mode_t rw_cli_make_files_private(const char *folder);
