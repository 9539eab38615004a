/* What the commands on subjects share. Functions that return an int print their failure, and return
 * an exit code. */
#pragma once

#include "cli/schema/registry.h"

/* Calls the target `before`, the escaped subject, `after`. Without a subject, `before` loses its
 * last slash. */
int rw_cli_ask_subject(struct rw_cli_client *client, const char *method, const char *before,
                       const char *subject, const char *after, struct rw_str body,
                       struct rw_arena *arena, struct rw_registry_reply *ret_reply);
/* It must be a number from 1, or "latest". */
int rw_cli_check_version(struct rw_cli *cli, const char *version);
int rw_cli_get_version(struct rw_cli_client *client, const char *subject, const char *version,
                       bool or_deleted, struct rw_arena *arena,
                       struct rw_registry_reply *ret_reply);
int rw_cli_registry_garbled(struct rw_cli_client *client);
/* With --json, prints the registry's answer as it is and returns true. */
bool rw_cli_print_reply(struct rw_cli *cli, const struct rw_registry_reply *reply);
/* The text of a member of an object, or its digits. Null: there is none. */
struct rw_str rw_cli_member_of(struct rw_str object, const char *name, struct rw_arena *arena);
