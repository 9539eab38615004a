/*
 * A word in memory at which threads wait for each other (futex(2)), in other processes, too, when
 * the memory is shared. Unlike a condition variable it may be rung from a signal handler, and
 * nobody has to hold a lock.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* Waits as long as the word is `seen`, until `until_ns` (monotonic) at the latest; may return for
 * no reason. */
void rw_os_word_wait(_Atomic uint32_t *word, uint32_t seen, int64_t until_ns);
/* Sleeps. Filters of system calls allow futex(2), but often not nanosleep(2). */
void rw_os_pause(int64_t ns);
/* Reads through the kernel, for a word whose memory may be gone: false then, and for NULL. */
bool rw_os_word_equals(const uint32_t *word, uint32_t value);
/* Wakes all who wait there now. Leaves errno alone. */
void rw_os_word_wake(_Atomic uint32_t *word);
/* Changes the word, and wakes all who wait there. Leaves errno alone. */
void rw_os_word_ring(_Atomic uint32_t *word);
/* The same, with a value that means something. */
void rw_os_word_set(_Atomic uint32_t *word, uint32_t value);
