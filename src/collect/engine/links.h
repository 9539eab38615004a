/*
 * The collector may read all files, and applications own their log folders. So a link is followed
 * only if root, the collector's user, or the owner of what it leads to has made it.
 */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <sys/stat.h>
#include "base/code.h"

/* The result for a path that this rule refuses. */
#define RW_COLLECT_REFUSED RW_E_AUTH

struct rw_collect_target {
    struct stat status;
    /* The user, other than root and the collector's, whose link leads to this very file; 0: none */
    uid_t linked_by;
};

struct rw_collect_blame {
    const char *why;     /* static */
    char link[PATH_MAX]; /* the symbolic link whose maker is not trusted; empty: none is known */
};

/* Root and the collector's user. */
bool rw_collect_trusts(uid_t user);
/* Follows a path, one name at a time. The target is also filled in if it is refused. */
RW_MUST int rw_collect_follow(const char *path, struct rw_collect_target *ret_target);
/* For a path that was refused. If it passes by itself, it is a rotated file of the log `label`, and
 * a link in that is to blame. `label` may be NULL. */
void rw_collect_find_blame(const char *path, const char *label, struct rw_collect_blame *ret_blame);
/* Opens it for reading, and returns the descriptor. RW_E_AGAIN: the path has changed meanwhile. */
RW_MUST int rw_collect_open_followed(const char *path, struct stat *ret_status);
