/*
 * logrotate creates a copy before it reads the moved log, and removes that log when the copy is
 * complete. So after the write was undone, either no copy exists and none will ever have the write,
 * or the finished copy shows how much of it was read.
 *
 * A lease (F_SETLEASE) is no way to hold the reader back: logrotate opens with O_NONBLOCK and would
 * fail.
 */
#include "logger/sink/late_write.h"

#include <time.h>
#include "logger/sink/find_rotated.h"

enum { PAUSE_NS = 5000000, PAUSES_MAX = 2000 };
/* More than a compressor buffers. A copy that grows by this much had not reached the end of the
 * log, so a large log does not hold up the appender. */
enum { GROWTH_BYTES = 1 << 20 };

/* False: no copy was begun. */
static bool wait_for_copy(const struct rw_lg_late_write *w, unsigned *pauses)
{
    uint64_t first, bytes;
    if (!rw_lg_find_growing_copy(w, &first))
        return !rw_os_append_is_linked(w->file);
    while (++*pauses < PAUSES_MAX && rw_lg_find_growing_copy(w, &bytes) &&
           bytes < first + GROWTH_BYTES)
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
    return true;
}

size_t rw_lg_undo_late_write(const struct rw_lg_late_write *w)
{
    unsigned pauses = 0;
    uint64_t size;
    (void)wait_for_copy(w, &pauses); /* truncating under a reader would tear its last line */
    if (rw_os_append_size(w->file, &size, NULL))
        return 0;
    if (size == w->offset + w->n) /* or others have written behind it */
        (void)!rw_os_append_cut(w->file, w->offset);
    return wait_for_copy(w, &pauses) ? rw_lg_find_copied_lines(w, size) : 0;
}
