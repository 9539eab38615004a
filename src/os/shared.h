/*
 * Memory that is mapped shared from a file, writable: what a process leaves there is still there
 * after it was killed. The file is locked by its creator (flock), so that others can tell whether
 * it still lives; the mapping has the lock, and no descriptor is left that a program which closes
 * all of them could take away.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "base/code.h"

struct rw_os_shared {
    int fd;    /* -1: none. It is kept only before Linux 5.14, and in an overlay file system. */
    bool file; /* false: memory of this process alone */
    uint8_t *p;
    size_t n;
};

/* Creates the file `path` (mode 0600; RW_E_EXISTS: try another name) with n bytes that take no
 * space yet, locks and maps it. path NULL: no file. */
RW_MUST int rw_os_shared_create(const char *path, size_t n, struct rw_os_shared *ret_shared);
/* Maps all of a file that is there. RW_E_LOCKED: its creator lives. RW_E_SHORT: smaller than
 * `least`. */
RW_MUST int rw_os_shared_open(const char *path, size_t least, struct rw_os_shared *ret_shared);
/* What is in such a file now, in memory of this process: nothing in the file changes, and nobody is
 * kept from it for longer than the copy takes. Holes take no memory. Errors as of
 * rw_os_shared_open(). */
RW_MUST int rw_os_shared_copy(const char *path, size_t least, struct rw_os_shared *ret_shared);
/* Maps all of a file whose creator lives. Its first page is a copy, of which this process can be
 * sure; *ret_live is that page as the others see it. RW_E_SHORT as above, or it begins with
 * zeros. */
RW_MUST int rw_os_shared_attach(const char *path, size_t least, struct rw_os_shared *ret_shared,
                                void **ret_live);
/* `live` may be NULL: then it is rw_os_shared_close(). */
void rw_os_shared_detach(struct rw_os_shared *s, void *live);
/* A page of zeros that the process shares with those that it forks from now on. NULL: there is none
 * to be had. */
void *rw_os_shared_page(void);
/* The first page of a file, read-only and without its lock. NULL: it can not be had. */
const void *rw_os_shared_view(const char *path);
void rw_os_shared_end_view(const void *view);
/* The first n bytes of the file of a view, without any right to open it. Read-only, but for the
 * first page, which is a copy. */
RW_MUST int rw_os_shared_widen_view(const void *view, size_t n, struct rw_os_shared *ret_shared);
/* A file of one 64-bit word, at first 0, mapped shared and writable until rw_os_shared_end_view().
 * NULL: it can not be had. */
void *rw_os_shared_word_new(const char *path);
void *rw_os_shared_word_open(const char *path);
/* Somebody has the file: its creator, or who looks at it. False too when there is no such file. */
bool rw_os_shared_is_owned(const char *path);
/* Nobody has it. False too when that can not be told: without rights, or a free descriptor. */
bool rw_os_shared_is_abandoned(const char *path);
/* It can not be opened by this user, or from this root. A lack of descriptors does not count. */
bool rw_os_shared_is_out_of_reach(const char *path);
/* In a child after fork(): the memory is the parent's business, and so is the lock, which a mapping
 * would keep. The addresses stay, with zeros behind them; with keep_mapped the memory stays as
 * well. */
void rw_os_shared_forget(struct rw_os_shared *s, bool keep_mapped);
/* Gives the file back, with its lock. The addresses stay: the first n bytes as they are, in memory
 * of this process, zeros behind them. */
void rw_os_shared_withdraw(struct rw_os_shared *s, size_t n);
/* Removes a file that begins with zeros, or has no bytes: its creator was killed before it wrote
 * anything. Not when he lives. */
void rw_os_shared_tidy(const char *path);
void rw_os_shared_close(struct rw_os_shared *s);
/* What of memory can be had or given back at once. */
size_t rw_os_page_bytes(void);
/* Makes pages of [at, at+n) available for writing. False: there is no space; touching them would be
 * fatal. */
bool rw_os_shared_populate(struct rw_os_shared *s, size_t at, size_t n);
/* Gives pages of [at, at+n) back; they read as zeros then. */
void rw_os_shared_release(struct rw_os_shared *s, size_t at, size_t n);
