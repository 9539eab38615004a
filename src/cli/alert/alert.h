/* What the commands of `rollway alert` share. A function that returns an exit code has told what
 * went wrong. */
#pragma once

#include "alert/rules.h"
#include "cli/command.h"
#include "cli/search/request.h"

/* clang-format off */
#define RW_OPTIONS_OF_RULER                                                                        \
    {"tenant", 0, RW_OPT_STRING, "NAME", "the tenant that owns the rules (X-Scope-OrgID)", NULL},\
    {"url", 0, RW_OPT_STRING, "URL",                                                               \
     "the broker's HTTP address (default $ROLLWAY_URL, or what the broker reports)", NULL}
/* clang-format on */

/* ---- files.c ---- */

/* Reads and checks a file; "-" is standard input. A group that names no namespace gets that of the
 * file's name. */
int rw_alert_read_file(struct rw_cli *cli, const char *path, struct rw_arena *arena,
                       struct rw_rule_file *ret_file);

/* ---- ruler.c ---- */

struct rw_ruler_client {
    struct rw_cli *cli;
    struct rw_arena arena;
    struct rw_search_request request; /* its call has the body, and then the answer */
    struct rw_buf path;
    bool may_be_missing; /* the status 404 is no failure */
};

/* Contacts nobody yet. It is closed also after a failure. */
int rw_alert_open_ruler(struct rw_ruler_client *c, struct rw_cli *cli);
void rw_alert_close_ruler(struct rw_ruler_client *c);
/* Runs `work` with a client, and returns its exit code. */
int rw_alert_with_ruler(struct rw_cli *cli, int (*work)(struct rw_ruler_client *c));
/* Sets the path of a namespace, or of a group in it if that is not NULL. */
void rw_alert_aim_at(struct rw_ruler_client *c, const char *space, const char *group);
/* Sends a request for c->path. A status above 299 is a failure. */
int rw_alert_ask(struct rw_ruler_client *c, const char *method);

/* ---- selectors.c ---- */

/* Only warns, also when the broker cannot be asked. */
void rw_alert_check_selectors(struct rw_ruler_client *c, const struct rw_rule_file *files, int n);
