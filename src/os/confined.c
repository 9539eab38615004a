/* Asks /proc, because filters allow open(2) and read(2), and seldom prctl(2). */
#include "os/confined.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "os/task.h"

static long filters_at_start;

static long number_behind(const char *status, const char *key)
{
    const char *at = strstr(status, key);
    return at ? strtol(at + strlen(key), NULL, 10) : 0;
}

/* Before Linux 5.9 there is no count, only whether there is one. */
static long count_filters(void)
{
    RW_OS_NOT_CANCELLED;
    char status[3072];
    const int saved = errno, fd = open("/proc/thread-self/status", O_RDONLY | O_CLOEXEC);
    const ssize_t n = fd >= 0 ? read(fd, status, sizeof(status) - 1) : 0;
    if (fd >= 0)
        close(fd);
    status[n > 0 ? n : 0] = 0;
    const long count = number_behind(status, "\nSeccomp_filters:");
    const bool has_one = number_behind(status, "\nSeccomp:") != 0;
    errno = saved;
    return count ? count : has_one;
}

__attribute__((constructor)) static void note_filters(void)
{
    filters_at_start = count_filters();
}

bool rw_os_is_confined(void)
{
    return count_filters() > filters_at_start;
}
