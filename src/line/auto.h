/* The automatic parser, for a line and for a line inside another (parse.c). Pure. */
#pragma once

#include "line/record.h"

/* JSON, syslog, logfmt or text, by how the line begins. */
enum rw_line_parser rw_line_guess(struct rw_str line);
/* Appends the fields of a line with that guess. RW_E_INVAL, with nothing added: it is text after
 * all. RW_E_NOMEM. */
RW_MUST int rw_line_add_guessed(enum rw_line_parser guess, struct rw_str line,
                                struct rw_line_record *r);
