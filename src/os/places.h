/*
 * Folders of this user for memory that outlives a process. What is there must survive the end of a
 * session too: systemd empties $XDG_RUNTIME_DIR then, and takes from /dev/shm what belongs to an
 * ordinary user (RemoveIPC), but for those of the system.
 */
#pragma once

#include <stddef.h>
#include "base/code.h"

/* The i-th one, the best first: where such memory may have been left. It need not be there.
 * RW_E_NOT_FOUND: there are no more. RW_E_TOO_BIG: this one can not be named. */
RW_MUST int rw_os_place(unsigned i, char *ret, size_t n);
/* The best that can be had, and has room. It is made when it is not there. RW_E_TOO_BIG, RW_E_PERM
 * (it is somebody else's), RW_E_IO ... */
RW_MUST int rw_os_place_make(char *ret, size_t n);

/* Creates the directory that the first n bytes of `path` name, and its missing parents. */
RW_MUST int rw_os_make_folders(const char *path, size_t n, unsigned mode);
/* Gives it the mode 0700, where its file system has modes. */
void rw_os_close_folder_to_others(const char *path);
