/*
 * A term is the time for which one host writes a shared log. Terms are numbered, and any other
 * writer between two hosts takes a number too. So a host knows which host wrote directly before it,
 * and from the end of the log, which of that host's promises (request.h) were kept.
 */
#pragma once

#include "lib/lib.h"

struct rollway_term {
    uint64_t number;
    int64_t first_offset; /* the end of the log when it began */
};

enum rollway_fate { ROLLWAY_NOT_STORED, ROLLWAY_STORED, ROLLWAY_UNKNOWN };

/* Every writer that opens ends the previous term, if the log was ever shared. */
RW_MUST int rollway_term_end(struct rollway_log *log);
/* For a host, after it has opened its writer. */
RW_MUST int rollway_term_begin(struct rollway_log *log, struct rollway_term *ret_term);
/* What became of an append whose connection broke after this promise. */
enum rollway_fate rollway_term_judge(const struct rollway_term *term,
                                     struct rollway_promise promise);
