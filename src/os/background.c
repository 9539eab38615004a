/*
 * A low priority alone protects neither the latency of the processor nor that of the disk:
 *
 * - A thread that wakes may wait for the next tick behind one with any niceness.
 * - A producer's sync waits for all reads and writes that the disk got before it.
 * - It also waits while the disk discards the blocks of a deleted file.
 *
 * SCHED_IDLE would solve the first, but starve a thread that holds a log's mutex.
 *
 * Small steps on the disk cost throughput. They are taken only while somebody would notice large
 * ones: while other threads' syncs are quick. A slow sync among quick ones means that the disk has
 * a backlog, and the next step waits for as long again.
 */
#include "os/background.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/order.h"
#include "os/os.h"

#define SLICE_NS                 (5 * 1000 * 1000) /* above every default */
#define YIELD_EVERY_US           50
#define WAIT_PER_RUN             8
#define BUSY_CORE_WAIT_US        2000
#define BUSY_CORE_YIELD_EVERY_US 200000
#define BUSY_CORE_SCORE          8
#define CORES_APART              512
#define WRITE_STEP               (UINT64_C(256) << 10)
#define FREE_STEP                (INT64_C(16) << 20)
#define SMALL_FREE_STEP          (INT64_C(2) << 20)
#define SMALL_READ_STEP          (UINT64_C(128) << 10)
#define FREE_BYTES_PER_PAUSE_US  (16 << 10)
#define QUICK_SYNC_US            2000
#define SMALL_STEPS_FOR_US       1000000 /* outlasts a stall of the disk */
#define REST_MAX_US              50000

static _Thread_local enum rw_os_restraint own_restraint;
static _Thread_local int64_t next_yield_us;
static _Thread_local int64_t busy_score; /* a long wait adds two, and a short one takes one off */
static _Thread_local int64_t rested_at_us;
static _Atomic int64_t small_steps_until_us, rest_until_us;

/* Since Linux 6.12, threads with a shorter time slice preempt this one when they wake. */
static void become_preemptible(void)
{
    const struct { /* struct sched_attr, which glibc has only since 2.41 */
        uint32_t size, policy;
        uint64_t flags;
        int32_t niceness;
        uint32_t priority;
        uint64_t slice_ns, deadline_ns, period_ns;
    } attr = {.size = sizeof(attr),
              .policy = SCHED_BATCH,
              .niceness = getpriority(PRIO_PROCESS, 0),
              .slice_ns = SLICE_NS};
    (void)syscall(SYS_sched_setattr, 0, &attr, 0);
}

void rw_os_background_enter(enum rw_os_restraint restraint, int niceness)
{
    own_restraint = restraint;
    if (niceness)
        (void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + niceness);
    /* A policy that the operator chose stays. */
    if (restraint == RW_OS_GIVES_WAY && sched_getscheduler(0) == SCHED_OTHER)
        become_preemptible();
}

void rw_os_background_note_sync(int64_t began_us)
{
    const int64_t now_us = rw_mono_us(rw_os_env()->clock);
    const int64_t took_us = now_us - began_us;
    if (own_restraint != RW_OS_UNRESTRAINED)
        return;
    if (took_us < QUICK_SYNC_US)
        atomic_store(&small_steps_until_us, now_us + SMALL_STEPS_FOR_US);
    else
        atomic_store(&rest_until_us, now_us + rw_min(took_us, REST_MAX_US));
}

static bool takes_small_steps(void)
{
    return own_restraint == RW_OS_GIVES_WAY &&
           rw_mono_us(rw_os_env()->clock) < atomic_load(&small_steps_until_us);
}

/* For no longer than this thread has worked since its last rest, so it keeps half of its time. */
static void rest_after_slow_sync(void)
{
    const int64_t now_us = rw_mono_us(rw_os_env()->clock);
    const int64_t rest_us = rw_min(atomic_load(&rest_until_us) - now_us, now_us - rested_at_us);
    if (rest_us <= 0)
        return;
    usleep((useconds_t)rest_us);
    rested_at_us = rw_mono_us(rw_os_env()->clock);
}

/* A wait earns a longer run. If most are very long, they are for a busy program, not for requests;
 * each yield would give that the rest of a time slice, and starve the work. */
static int64_t us_until_next_yield(int64_t waited_us)
{
    busy_score = waited_us > BUSY_CORE_WAIT_US ? rw_min(busy_score + 2, BUSY_CORE_SCORE)
                                               : rw_max(busy_score - 1, 0);
    return busy_score == BUSY_CORE_SCORE ? BUSY_CORE_YIELD_EVERY_US
                                         : YIELD_EVERY_US + waited_us / WAIT_PER_RUN;
}

/* When a thread that gives way was last at work on the caller's core. */
static _Atomic int64_t *last_work_here_us(void)
{
    static struct {
        _Alignas(64) _Atomic int64_t us;
    } cores[CORES_APART];
    return &cores[(unsigned)sched_getcpu() % CORES_APART].us;
}

/* A wait for its own kind does not count. Two such threads on one core would take each other for
 * busy programs, and neither would yield again. */
void rw_os_background_yield(void)
{
    if (own_restraint != RW_OS_GIVES_WAY)
        return;
    struct rw_clock *clock = rw_os_env()->clock;
    const int64_t before_us = rw_mono_us(clock);
    atomic_store_explicit(last_work_here_us(), before_us, memory_order_relaxed);
    if (before_us < next_yield_us)
        return;
    (void)sched_yield();
    const int64_t since_us = rw_max(before_us, atomic_load(last_work_here_us()));
    const int64_t now_us = rw_mono_us(clock);
    next_yield_us = now_us + us_until_next_yield(now_us - since_us);
}

size_t rw_os_background_reading(int fd, uint64_t at, size_t n)
{
    rw_os_background_yield();
    if (!takes_small_steps())
        return n;
    rest_after_slow_sync();
    /* Pages that were asked for start no read-ahead, which may be megabytes. Turning it off for the
     * file would slow down consumers, which use the same descriptor. */
    const size_t step = SMALL_READ_STEP - at % SMALL_READ_STEP;
    const size_t ahead = n < step ? SMALL_READ_STEP : 0; /* arrives while the caller computes */
    (void)posix_fadvise(fd, (off_t)at, (off_t)(step + ahead), POSIX_FADV_WILLNEED);
    return n < step ? n : step;
}

int rw_os_background_wrote(int fd, uint64_t at, size_t n)
{
    if (own_restraint != RW_OS_GIVES_WAY)
        return 0;
    for (uint64_t step = at / WRITE_STEP; step < (at + n) / WRITE_STEP; step++)
        if (sync_file_range(fd, (off_t)(step * WRITE_STEP), (off_t)WRITE_STEP,
                            SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) < 0)
            return errno == ENOSYS || errno == EPERM ? 0 : -1;
    return 0;
}

/* A backup may still read a deleted file. Only its sole user gets a write lease. */
static bool is_open_elsewhere(int fd)
{
    /* A broken lease sends SIGIO, which would end the process; SIGURG is ignored. */
    return fcntl(fd, F_SETSIG, SIGURG) < 0 || fcntl(fd, F_SETLEASE, F_WRLCK) < 0 ||
           fcntl(fd, F_SETLEASE, F_UNLCK) < 0;
}

void rw_os_background_closing(int fd)
{
    struct stat st;
    /* A cut inside a folio zeroes pages that sendfile may still hold. With pages of 4 KiB, folios
     * are no larger than a step. */
    if (own_restraint == RW_OS_UNRESTRAINED || fstat(fd, &st) < 0 || st.st_nlink > 0 ||
        st.st_size <= FREE_STEP || getpagesize() > 4096 || is_open_elsewhere(fd))
        return;
    for (off_t size = st.st_size; size > 0;) {
        const off_t step = takes_small_steps() ? SMALL_FREE_STEP : FREE_STEP;
        if (step == SMALL_FREE_STEP)
            rest_after_slow_sync();
        size = (size - 1) / step * step;
        if (ftruncate(fd, size) < 0)
            return;
        usleep((useconds_t)(step / FREE_BYTES_PER_PAUSE_US));
    }
}
