/* Strings and integers as JSON text: the inner loops of json.h and of the schema decoders. Pure. */
#pragma once

#include "base/buf.h"
#include "base/lanes.h"

/* A bit for each byte that is not ASCII, or needs an escape. */
static inline uint32_t rw_json_unplain_lanes(rw_lanes v)
{
    return rw_lanes_mask(~rw_lanes_between(v, ' ', '~') | (rw_lanes)((v == '"') | (v == '\\')));
}

/* Appends a string with its quotes. False: it is not UTF-8, and got U+FFFD for each bad byte. */
bool rw_json_add_string(struct rw_buf *out, const void *p, size_t n);

enum { RW_INT_TEXT_SIZE = 20 };

/* The result is a view of the end of `room`. */
struct rw_str rw_json_int_text(int64_t v, char room[RW_INT_TEXT_SIZE]);
void rw_json_add_int(struct rw_buf *out, int64_t v);
void rw_json_add_uint(struct rw_buf *out, uint64_t v);
