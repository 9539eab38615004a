/* How a file is encoded and ends its lines, and which of its bytes are whole lines. Pure. */
#pragma once

#include "base/buf.h"

enum { RW_COLLECT_JUDGED_BYTES = 2048 }; /* a shorter file that looks binary may yet be text */

/* The numbers are stored. */
enum rw_collect_form {
    RW_COLLECT_UNJUDGED = 0,
    RW_COLLECT_WITHOUT_LF = 1, /* so far: a CR ends a line too, as on old Macs */
    RW_COLLECT_WITH_LF = 2,
    RW_COLLECT_UTF16LE = 3,
    RW_COLLECT_UTF16BE = 4,
    RW_COLLECT_UTF32 = 5, /* this and the next are not read */
    RW_COLLECT_BINARY = 6
};

static inline bool rw_collect_is_text(enum rw_collect_form form)
{
    return form < RW_COLLECT_UTF32;
}

/* Why a file of this form is not read. NULL: it is. */
static inline const char *rw_collect_refusal(enum rw_collect_form form)
{
    return form == RW_COLLECT_BINARY  ? "it is binary"
           : form == RW_COLLECT_UTF32 ? "it is UTF-32"
                                      : NULL;
}

static inline bool rw_collect_is_utf16(enum rw_collect_form form)
{
    return form == RW_COLLECT_UTF16LE || form == RW_COLLECT_UTF16BE;
}

/* The form after these next bytes of the file. `is_all`: no more will come. `is_text`: the user
 * has said so, and control characters do not count. */
enum rw_collect_form rw_collect_judge(enum rw_collect_form before, struct rw_slice bytes,
                                      bool is_all, bool is_text);
/* tar, zip, or gzip under another ending, such as .tgz. */
bool rw_collect_is_archive(struct rw_slice head);
/* The length of the hole that they begin with. A writer that does not append leaves one when its
 * file is truncated, and so does a power cut. */
size_t rw_collect_hole(enum rw_collect_form form, struct rw_slice bytes);
/* Up to and with the last line end. */
size_t rw_collect_whole_lines(enum rw_collect_form form, struct rw_slice bytes);
/* Whether what follows these bytes is the rest of a line. */
bool rw_collect_ends_inside(enum rw_collect_form form, struct rw_slice bytes);
/* Up to the last character that is surely whole. */
size_t rw_collect_whole_characters(enum rw_collect_form form, struct rw_slice bytes);
