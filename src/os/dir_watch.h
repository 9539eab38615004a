/* Sleeps until a file in a directory changes (inotify). Changes that other hosts make on a network
 * file system are not reported. A watch belongs to one thread at a time. */
#pragma once

#include <stdbool.h>

/* Zero-initialized, it is closed. */
struct rw_os_dir_watch {
    int fd;
    bool is_open, is_armed;
};

/* The first change after this call ends a wait. False: the system has no watch to spare. */
bool rw_os_dir_watch_arm(struct rw_os_dir_watch *watch, const char *dir);
/* A change disarms the watch, so that it costs a busy writer nothing. */
void rw_os_dir_watch_wait(struct rw_os_dir_watch *watch, int timeout_ms);
void rw_os_dir_watch_close(struct rw_os_dir_watch *watch);
