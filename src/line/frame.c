/*
 * Recognizes octet-counted syslog messages. A count is believed only if a line end, another frame
 * or nothing follows the message, so that numbered lines stay lines.
 */
#include "line/frame.h"

enum { COUNT_DIGITS = 6, PRIORITY_DIGITS = 3 };

static size_t read_number(struct rw_slice in, size_t *at, size_t digits_max)
{
    size_t value = 0;
    for (; digits_max && *at < in.n && in.p[*at] >= '0' && in.p[*at] <= '9'; digits_max--)
        value = value * 10 + (size_t)(in.p[(*at)++] - '0');
    return value;
}

static bool skip_byte(struct rw_slice in, size_t *at, uint8_t byte)
{
    bool there = *at < in.n && in.p[*at] == byte;
    *at += there;
    return there;
}

/* "COUNT <PRI>" at `at`, and where it says that the message starts and ends. */
static enum rw_line_frame read_header(struct rw_slice in, size_t at, size_t *ret_start,
                                      size_t *ret_end)
{
    size_t count = read_number(in, &at, COUNT_DIGITS), start = at + 1;
    if (count && skip_byte(in, &at, ' ') && skip_byte(in, &at, '<')) {
        (void)read_number(in, &at, PRIORITY_DIGITS);
        if (at > start + 1 && skip_byte(in, &at, '>') && at <= start + count) {
            *ret_start = start;
            *ret_end = start + count;
            return RW_LINE_FRAME;
        }
    }
    return at == in.n ? RW_LINE_FRAME_INCOMPLETE : RW_LINE_NO_FRAME;
}

enum rw_line_frame rw_line_frame(struct rw_slice in, struct rw_slice *ret_message, size_t *ret_used)
{
    size_t start = 0, end = 0, unused;
    enum rw_line_frame header = read_header(in, 0, &start, &end);
    if (header != RW_LINE_FRAME)
        return header;
    if (end > in.n)
        return RW_LINE_FRAME_INCOMPLETE;
    size_t used = end;
    bool has_line_end = in.p[end - 1] == '\n';
    (void)skip_byte(in, &used, '\r');
    if (!skip_byte(in, &used, '\n') && !has_line_end &&
        read_header(in, used, &unused, &unused) == RW_LINE_NO_FRAME)
        return RW_LINE_NO_FRAME;
    *ret_message = rw_slice(in.p + start, end - start - has_line_end);
    *ret_used = used;
    return RW_LINE_FRAME;
}
