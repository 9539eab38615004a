/* Help texts out of the command table. Pure: they append to a buffer. `width`: columns of the
 * terminal. `bold`: headings in bold type. */
#pragma once

#include "cli/command.h"

/* What `rollway` alone says: twelve lines, examples first. */
void rw_help_overview(struct rw_buf *out);
/* What the program is for, and all commands by subject. The short form has a line for each family,
 * the long form for each command. */
void rw_help_program(struct rw_buf *out, const struct rw_command_row *table, bool long_form,
                     int width, bool bold);
/* The commands whose names begin with the words of `family`. */
void rw_help_family(struct rw_buf *out, const struct rw_command_row *table, const char *family,
                    bool bold);
void rw_help_command(struct rw_buf *out, const struct rw_command *c, bool long_form, int width,
                     bool bold);

/* "-p, --partitions N" */
void rw_help_option_label(struct rw_buf *out, const struct rw_option *o);
/* " TOPIC...", in one pair of brackets if they are optional; nothing if there are none. */
void rw_help_operands(struct rw_buf *out, const struct rw_command *c);
/* "rollway topic create [OPTIONS] TOPIC..." */
void rw_help_synopsis(struct rw_buf *out, const struct rw_command *c);

struct rw_exit_text {
    enum rw_exit code;
    const char *text;
};

/* Every exit code with its meaning; text NULL ends the table. */
extern const struct rw_exit_text rw_exit_texts[];
