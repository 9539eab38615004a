/*
 * The rule for partial results: a command that left out something that nobody asked it to leave
 * out has not succeeded. The command reports each omission here, and continues with the rest of its
 * work. main.c then turns exit code 0 into 7. What an option excludes (--exclude, --on-error skip)
 * is no omission. Thread-safe.
 */
#pragma once

#include "cli/command.h"

/* Prints what is missing and why, as rw_cli_fail() does: also with --quiet, and as an error
 * document with --json. `hint` may be NULL. */
void rw_cli_omit(struct rw_cli *cli, const char *hint, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The omission of a reader that was at offset `next` when the log start offset passed it. */
void rw_cli_omit_deleted(struct rw_cli *cli, const char *topic, int32_t partition, int64_t next,
                         int64_t start);
/* `exit_code`, or RW_EXIT_PARTLY in place of RW_EXIT_OK after an omission. A command asks before it
 * records a success anywhere else, such as in a metric. */
int rw_cli_outcome(int exit_code);
