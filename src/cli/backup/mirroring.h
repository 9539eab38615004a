/* What `cluster mirror` and `cluster promote` share: the source's client, and the lanes' threads.
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include "backup/mirror/mirror.h"
#include "cli/cold/restoring.h"
#include "cli/metrics_server.h"

#define RW_OPTIONS_OF_MIRROR                                                                       \
    {                                                                                              \
        "from-config", 0, RW_OPT_STRING, "FILE", "source's SASL and TLS, as --command-config",     \
        "file"},                                                                                   \
        {"exclude", 0, RW_OPT_LIST, "PATTERN", "skip these topics; * matches any text", NULL},     \
        {"visible-only", 0, RW_OPT_FLAG, NULL, "skip what the source hides from this user", NULL}, \
        {"no-groups", 0, RW_OPT_FLAG, NULL, "skip groups and queues", NULL},                       \
    {                                                                                              \
        "no-schemas", 0, RW_OPT_FLAG, NULL, "skip schemas", NULL                                   \
    }

struct rw_mirror_client {
    struct rw_dialer dialer;
    struct rw_client_err err;
    struct rw_admin admin;
};

/* Zero it, call rw_cli_mirror_begin(), and do not move it. */
struct rw_cli_mirror {
    struct rw_cli_restore run;
    struct rw_mirror mirror;
    struct rw_metrics_server *metrics; /* may be NULL */

    struct rw_client_security *source_security;
    struct rw_mirror_client source, of_lanes[RW_LANES][2];
    pthread_t threads[RW_LANES];
    int n_threads;
    atomic_bool is_ending;
    int64_t shown_us;
    char unit[80]; /* of the progress */
};

/* Reads which topics are wanted. Returns an exit code. */
int rw_cli_mirror_begin(struct rw_cli_mirror *c, struct rw_cli_client *client,
                        struct rw_arena *arena);
/* Does not connect to the source yet. brokers NULL: those of --from-config. Returns an exit code.
 */
int rw_cli_mirror_open(struct rw_cli_mirror *c, const char *brokers, struct rw_arena *arena);
/* The exit code of a command that has otherwise succeeded. */
int rw_cli_mirror_outcome(const struct rw_cli_mirror *c);
/* Also after a failure, or without rw_cli_mirror_open(). */
void rw_cli_mirror_close(struct rw_cli_mirror *c);
