/*
 * Preloaded into the node that ZONES_MACHINE names: a disk that is attached over a network, and a
 * resolver. A sync, or a write with O_DIRECT or O_DSYNC, waits for its turn under the disk's rate,
 * and then for one latency. Any number of them can wait side by side.
 */
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include "world.h"

enum { FILES = 1 << 16 };

static struct world *world;
static struct machine *self;
static _Atomic int64_t busy_until_us, unsynced_bytes[FILES];

static struct {
    __typeof__(fsync) *fsync, *fdatasync, *syncfs;
    __typeof__(pwrite64) *pwrite64;
    __typeof__(pwritev64) *pwritev64;
    __typeof__(getaddrinfo) *getaddrinfo;
} real;

#define FIND_REAL(name) (*(void **)&real.name = dlsym(RTLD_NEXT, #name))

__attribute__((constructor)) static void join_world(void)
{
    const char *number = getenv("ZONES_MACHINE");
    world = map_world();
    self = &world->machines[number ? strtoul(number, NULL, 10) % MACHINES : 0];
    FIND_REAL(fsync);
    FIND_REAL(fdatasync);
    FIND_REAL(syncfs);
    FIND_REAL(pwrite64);
    FIND_REAL(pwritev64);
    FIND_REAL(getaddrinfo);
}

static void sleep_until(int64_t us)
{
    const struct timespec t = as_timespec(us);
    while (now_us() < us)
        clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &t, NULL);
}

/* ---- the disk ---- */

static void wait_for_disk(int64_t bytes)
{
    int64_t before_us = busy_until_us, end_us;
    do
        end_us = later(later(before_us, now_us()), self->stalled_until_us) +
                 time_for(bytes, self->bytes_per_s);
    while (!atomic_compare_exchange_weak(&busy_until_us, &before_us, end_us));
    sleep_until(end_us + self->sync_us);
}

static ssize_t note_write(int fd, ssize_t n)
{
    if (n > 0 && fcntl(fd, F_GETFL) & (O_DIRECT | O_DSYNC))
        wait_for_disk(n);
    else if (n > 0)
        unsynced_bytes[fd % FILES] += n;
    return n;
}

static int note_sync(int fd, int result)
{
    if (result == 0)
        wait_for_disk(atomic_exchange(&unsynced_bytes[fd % FILES], 0));
    return result;
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): the C library's are reserved */
int fsync(int fd)
{
    return note_sync(fd, real.fsync(fd));
}

int fdatasync(int fd)
{
    return note_sync(fd, real.fdatasync(fd));
}

int syncfs(int fd)
{
    return note_sync(fd, real.syncfs(fd));
}

ssize_t pwrite64(int fd, const void *bytes, size_t n, off64_t at)
{
    return note_write(fd, real.pwrite64(fd, bytes, n, at));
}

ssize_t pwritev64(int fd, const struct iovec *parts, int n, off64_t at)
{
    return note_write(fd, real.pwritev64(fd, parts, n, at));
}

/* ---- the resolver ---- */

/* "machine-B" has the addresses that links.c describes. Every other name is 127.0.0.1, so that no
 * name server is asked. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **ret_found)
{
    static const char prefix[] = "machine-";
    if (!name || strncmp(name, prefix, strlen(prefix)) != 0)
        return real.getaddrinfo("127.0.0.1", service, hints, ret_found);
    const unsigned long other = strtoul(name + strlen(prefix), NULL, 10) % MACHINES;
    for (const int64_t began_us = now_us(); now_us() < began_us + self->lookup_us;)
        sleep_until(now_us() + 10000); /* the test may end the wait */
    int result = 0;
    for (int x = world->machines[other].has_silent_address ? SILENT_ADDRESS : LIVE_ADDRESS;
         result == 0 && x >= LIVE_ADDRESS; x--) {
        char address[48];
        (void)snprintf(address, sizeof(address), "127.%td.%d.%lu", self - world->machines, x,
                       other);
        result = real.getaddrinfo(address, service, hints, ret_found);
        while (result == 0 && *ret_found)
            ret_found = &(*ret_found)->ai_next;
    }
    return result;
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
