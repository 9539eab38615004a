/* What struct rw_cli is made of; for src/cli only. Commands use command.h. */
#pragma once

#include "cli/command.h"
#include "cli/parse.h"

/* For a command with duties that go on while rw_cli_flush() waits for a slow reader. */
struct rw_cli_output_watch {
    int interval_us;            /* below a second */
    void (*blocked)(void *arg); /* at each interval */
    void (*closed)(void *arg);  /* the reader went away, and the program is about to end */
    void *arg;
};

struct rw_cli {
    const struct rw_command_row *table;
    const char *program; /* argv[0] */
    struct rw_parsed parsed;
    struct rw_buf out; /* standard output, not yet written */
    bool stdout_tty, stderr_tty;
    bool stdout_failed;
    const struct rw_cli_output_watch *watch; /* may be NULL */
    int width;                               /* columns of the terminal */
};

void rw_cli_init(struct rw_cli *cli, const struct rw_command_row *table, int argc, char **argv);
void rw_cli_deinit(struct rw_cli *cli);
/* Shows text on the terminal through $PAGER, or appends it to standard output. */
void rw_cli_page(struct rw_cli *cli, struct rw_buf *text);
void rw_cli_catch_signals(void);
/* NULL ends it. Uses SIGALRM. */
void rw_cli_watch_output(struct rw_cli *cli, const struct rw_cli_output_watch *watch);
