/*
 * Files that are only ever appended to, by one process or by several: every write goes to the end
 * wherever that is by then (O_APPEND), and what must be seen together is done under a lock (flock)
 * of the file itself.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "base/code.h"
#include "os/folder.h"

/* Who may do what with a file. */
struct rw_os_access {
    unsigned mode;
    int64_t owner, group; /* -1: as the system gives them */
};

struct rw_os_append {
    int fd; /* -1: not open */
    bool regular;
    bool made; /* by the call that opened it */
    uint64_t device, inode;
    struct rw_os_access access; /* when it was opened */
    /* Somebody may have read it since this was cleared, and not all of it: told by whoever asks for
     * its size or place. True as well where the file system does not say. */
    bool was_read;
    bool notes_reads;
    bool is_local;               /* a regular file whose writes wait for no network */
    int64_t born_ns, written_ns; /* when it was made and last written to, as far as was seen */
};

/* Opens, and creates (with exactly this mode) when it is not there; its folder too, when only that
 * is missing; mode 0: it is not created. Never waits, not for the reader of a pipe either. */
RW_MUST int rw_os_append_open(const char *path, unsigned mode, struct rw_os_append *ret_file);
/* The same in a folder (NULL: `name` is a path). `access` NULL: it is not created. Where the group
 * can not be given, nobody gets its rights. */
RW_MUST int rw_os_append_open_in(const struct rw_os_folder *folder, const char *name,
                                 const struct rw_os_access *access, struct rw_os_append *ret_file);
void rw_os_append_close(struct rw_os_append *f);
/* As it is by now; untouched when that can not be told. */
void rw_os_append_access(const struct rw_os_append *f, struct rw_os_access *ret_access);
/* *ret_n: how much went out, on errors too. RW_E_AGAIN: a pipe has not taken it all in 100 ms. */
RW_MUST int rw_os_append_write(struct rw_os_append *f, const char *p, size_t n, size_t *ret_n);
/* Where the last write ended. */
RW_MUST int rw_os_append_position(const struct rw_os_append *f, uint64_t *ret_position);
/* An error as well when the descriptor is somebody else's file now: ask before each write. */
RW_MUST int rw_os_append_size(struct rw_os_append *f, uint64_t *ret_size, int64_t *ret_modified_ms);
RW_MUST int rw_os_append_read(const struct rw_os_append *f, uint64_t at, char *p, size_t n,
                              size_t *ret_n);
/* Reads one byte; for the file's owner and root, without setting `was_read`. */
bool rw_os_append_peek(const struct rw_os_append *f, uint64_t at, char *ret_byte);
RW_MUST int rw_os_append_cut(struct rw_os_append *f, uint64_t size);
/* Its time of change as that of another file, if the system lets us. */
void rw_os_append_date_as(struct rw_os_append *f, const struct rw_os_append *other);
/* Data and what is needed to find it. */
RW_MUST int rw_os_append_sync(struct rw_os_append *f);
/* Whether a name in a folder (NULL: a path) leads to this very file. RW_OS_AT_UNSEEN: the process
 * may not look. */
enum rw_os_at { RW_OS_AT_HERE, RW_OS_AT_ELSEWHERE, RW_OS_AT_UNSEEN };
enum rw_os_at rw_os_append_at(struct rw_os_append *f, const struct rw_os_folder *folder,
                              const char *name);
/* It has a name somewhere: what is written to it can still be found. */
bool rw_os_append_is_linked(const struct rw_os_append *f);
/* Among processes (and among opens). RW_E_TIMEOUT when somebody holds it for longer than `wait_ms`.
 * Where the file system knows no locks, nobody is kept out. */
RW_MUST int rw_os_append_lock(struct rw_os_append *f, int wait_ms);
void rw_os_append_unlock(struct rw_os_append *f);

/* "user", "user:group", ":group", by name or number. RW_E_NOT_FOUND: there is none of this name. */
RW_MUST int rw_os_owner(const char *text, int64_t *ret_owner, int64_t *ret_group);
