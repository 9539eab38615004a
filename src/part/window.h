/*
 * How many fetches a follower leaves with a leader that streams. Each is good for one answer, so a
 * record need not wait for the next round trip. Pure.
 *
 * An answer with records opens the window, and a fetch that expires closes it: an idle stream has
 * one fetch, like a plain session. A short round trip keeps it small, since many small answers cost
 * more processor time than few large ones.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum {
    RW_WINDOW_MAX = 24,
    /* With those that only carry acknowledgements or names. A leader streams if it takes so many.
     */
    RW_STREAM_FETCHES_MAX = 64
};

struct rw_window {
    int32_t fetches;
    int64_t round_trip_us; /* smoothed */
};

struct rw_window_answer {
    int64_t round_trip_us; /* without the leader's wait */
    bool has_records, has_expired;
};

static inline struct rw_window rw_window_new(void)
{
    return (struct rw_window){.fetches = 1};
}

void rw_window_note(struct rw_window *w, struct rw_window_answer answer);
