/* Reads all of another registry by Confluent's API. */
#pragma once

#include "cli/command.h"
#include "registry/set.h"

/* With the command's options for TLS. Returns an exit code, and has told what went wrong. */
int rw_other_registry_read(struct rw_cli *cli, const char *url, struct rw_schema_set *into);
