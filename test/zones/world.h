/* What kit/zones.py, links.c and machine.c share, in the file that ZONES_WORLD names. Times are
 * microseconds of CLOCK_MONOTONIC. A rate of 0 is no limit. */
#pragma once

#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum { MACHINES = 8, SECOND_US = 1000000 };
/* The third byte of an address. */
enum { LIVE_ADDRESS = 1, SILENT_ADDRESS = 2 };

/* One direction. */
struct link {
    _Atomic int64_t delay_us, bytes_per_s;
    _Atomic int64_t dark_until_us; /* all packets are dropped until then */
    _Atomic int64_t forgot_us;     /* those of older connections are dropped */
};

struct machine {
    _Atomic int64_t sync_us, bytes_per_s, stalled_until_us; /* its disk */
    _Atomic int64_t lookup_us;                              /* its resolver */
    _Atomic int64_t has_silent_address;                     /* its name has that one first */
};

struct world {
    struct link links[MACHINES][MACHINES];
    struct machine machines[MACHINES];
};

static inline struct world *map_world(void)
{
    const char *path = getenv("ZONES_WORLD");
    const int fd = path ? open(path, O_RDWR) : -1;
    struct world *w = mmap(NULL, sizeof(*w), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (w == MAP_FAILED)
        abort();
    close(fd);
    return w;
}

static inline int64_t now_us(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * SECOND_US + t.tv_nsec / 1000;
}

static inline struct timespec as_timespec(int64_t us)
{
    return (struct timespec){us / SECOND_US, us % SECOND_US * 1000};
}

static inline int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static inline int64_t time_for(int64_t bytes, int64_t bytes_per_s)
{
    return bytes_per_s ? bytes * SECOND_US / bytes_per_s : 0;
}
