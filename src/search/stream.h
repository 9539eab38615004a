/* What a record's headers say about the stream that it is of. Pure. */
#pragma once

#include "line/routed_label.h"
#include "line/text.h"
#include "line/wrapper.h"
#include "search/record.h"

/* To be added to rw_line_stream(). A level is no part of it, even as a label: shippers find it in
 * the first line of an entry only. */
static inline uint64_t rw_search_stream_of_headers(struct rw_slice headers)
{
    const int32_t n = (int32_t)strlen(RW_SEARCH_HEADER_META);
    struct rw_record_header h;
    uint64_t sum = 0;
    while (headers.n && rw_record_next_header(&headers, &h) == 1) {
        const bool is_metadata = h.key.n > n && !memcmp(h.key.p, RW_SEARCH_HEADER_META, (size_t)n);
        if (is_metadata ? rw_line_names_stream((struct rw_str){h.key.p + n, h.key.n - n})
                        : !rw_str_is(h.key, RW_SEARCH_HEADER_NS) &&
                              !rw_str_is(h.key, RW_SEARCH_HEADER_LEVEL) &&
                              !rw_str_is(h.key, RW_LINE_ROUTED_LABEL) &&
                              !rw_str_is(h.key, "detected_level") && !rw_line_is_level(h.key))
            sum += rw_line_stream_part(h.key, rw_text_of(h.value));
    }
    return sum;
}
