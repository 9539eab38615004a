/* Octet counting (RFC 6587), as in a capture of syslog over TCP: "12 <13>app: one". Pure. */
#pragma once

#include "base/slice.h"

enum rw_line_frame { RW_LINE_NO_FRAME, RW_LINE_FRAME_INCOMPLETE, RW_LINE_FRAME };

/* Whether `in` begins with a frame. If so: its message without a line end, and how many bytes of
 * `in` it takes. */
enum rw_line_frame rw_line_frame(struct rw_slice in, struct rw_slice *ret_message,
                                 size_t *ret_used);
