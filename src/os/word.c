/* Waiting on a word of memory and waking its waiters, by futex(2). */
#include "os/word.h"

#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include "os/ticks.h"

/* FUTEX_WAIT_BITSET takes the time as it is on the clock, FUTEX_WAIT how long from now. */
void rw_os_word_wait(_Atomic uint32_t *word, uint32_t seen, int64_t until_ns)
{
    int saved = errno;
    struct timespec until = {.tv_sec = until_ns / 1000000000, .tv_nsec = until_ns % 1000000000};
    (void)syscall(SYS_futex, word, FUTEX_WAIT_BITSET, seen, &until, NULL, FUTEX_BITSET_MATCH_ANY);
    errno = saved;
}

void rw_os_pause(int64_t ns)
{
    _Atomic uint32_t nobodys = 0;
    for (int64_t until = rw_os_mono_ns() + ns; rw_os_mono_ns() < until;)
        rw_os_word_wait(&nobodys, 0, until);
}

/* A wait of no time: EAGAIN if the word differs, EFAULT if it is not mapped. */
bool rw_os_word_equals(const uint32_t *word, uint32_t value)
{
    int saved = errno;
    long rc = syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, value, &(struct timespec){0}, NULL, 0);
    bool equals = rc == 0 || errno == ETIMEDOUT || errno == EINTR;
    errno = saved;
    return equals;
}

void rw_os_word_wake(_Atomic uint32_t *word)
{
    int saved = errno;
    (void)syscall(SYS_futex, word, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
    errno = saved;
}

void rw_os_word_ring(_Atomic uint32_t *word)
{
    atomic_fetch_add(word, 1);
    rw_os_word_wake(word);
}

void rw_os_word_set(_Atomic uint32_t *word, uint32_t value)
{
    atomic_store(word, value);
    rw_os_word_wake(word);
}
