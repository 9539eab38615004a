/* See window.h. */
#include "part/window.h"

#include "base/order.h"

enum { ANSWER_EVERY_US = 3000, SMOOTHING = 4 };

void rw_window_note(struct rw_window *w, struct rw_window_answer answer)
{
    w->round_trip_us += (rw_max(answer.round_trip_us, 0) - w->round_trip_us) / SMOOTHING;
    const int64_t most = rw_min(2 + w->round_trip_us / ANSWER_EVERY_US, RW_WINDOW_MAX);
    const int32_t change = answer.has_records ? 1 : answer.has_expired ? -1 : 0;
    w->fetches = (int32_t)rw_max(rw_min(w->fetches + change, most), 1);
}
