/* What a stream of text is encoded in, by its first bytes, and UTF-16 and Windows-1252 as UTF-8.
 * Pure. */
#pragma once

#include "base/buf.h"
#include "base/slice.h"

enum rw_encoding {
    RW_ENCODING_UNKNOWN, /* too few bytes to tell */
    RW_ENCODING_BYTES,   /* UTF-8, or whatever has no NUL between its letters: taken as it is */
    RW_ENCODING_UTF16LE,
    RW_ENCODING_UTF16BE,
    RW_ENCODING_UTF32
};

/* end: there are no more. */
enum rw_encoding rw_encoding_of(struct rw_slice first, bool end);
/*
 * Appends what `in` says, without the mark at its beginning; returns how many bytes of it were
 * taken: all but the last 3 at most, which may be half of a character. What is no character becomes
 * U+FFFD. end: there are no more, and all are taken. Errors are sticky in out.
 */
size_t rw_utf16_to_utf8(enum rw_encoding encoding, struct rw_slice in, bool end,
                        struct rw_buf *out);
/* Is it text with the accented letters of Windows-1252 or Latin-1, and nothing of UTF-8? Other
 * alphabets have longer runs of high bytes, and binary data has NULs. */
bool rw_looks_like_latin(struct rw_slice all);
void rw_latin_to_utf8(struct rw_slice in, struct rw_buf *out);
