/* See dir_watch.h. */
#include "os/dir_watch.h"

#include <poll.h>
#include <sys/inotify.h>
#include <unistd.h>

bool rw_os_dir_watch_arm(struct rw_os_dir_watch *watch, const char *dir)
{
    char events[1024];
    if (!watch->is_open) {
        watch->fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
        watch->is_open = watch->fd >= 0;
    }
    if (!watch->is_open || watch->is_armed)
        return watch->is_armed;
    while (read(watch->fd, events, sizeof(events)) > 0)
        continue;
    watch->is_armed =
        inotify_add_watch(watch->fd, dir, IN_MODIFY | IN_CREATE | IN_MOVED_TO | IN_ONESHOT) >= 0;
    return watch->is_armed;
}

void rw_os_dir_watch_wait(struct rw_os_dir_watch *watch, int timeout_ms)
{
    struct pollfd ready = {.fd = watch->fd, .events = POLLIN};
    if (poll(&ready, 1, timeout_ms) != 0)
        watch->is_armed = false;
}

void rw_os_dir_watch_close(struct rw_os_dir_watch *watch)
{
    if (watch->is_open)
        (void)close(watch->fd);
    *watch = (struct rw_os_dir_watch){0};
}
