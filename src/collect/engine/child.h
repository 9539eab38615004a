/* A program whose output is read: journalctl, or one that decompresses. */
#pragma once

#include <sys/types.h>
#include "base/code.h"

/* All zero: there is none. */
struct rw_collect_child {
    pid_t pid;
    int output;
};

/* It is looked up in PATH, and ends with the calling thread. `input` < 0: it gets none, may
 * write to our standard error, and reads of its output do not block. */
RW_MUST int rw_collect_child_start(struct rw_collect_child *child, const char *const *argv,
                                   int input);
/* After the end of its output. RW_E_NOT_FOUND: it is not installed. RW_E_IO: it has failed. */
RW_MUST int rw_collect_child_wait(struct rw_collect_child *child);
void rw_collect_child_kill(struct rw_collect_child *child);
