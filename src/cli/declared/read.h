/* From YAML files to items. */
#pragma once

#include "cli/command.h"
#include "cli/declared/items.h"

/* Reads the files that the operands name, and sorts the items. An exit code. */
int rw_declared_read(struct rw_cli *cli, struct rw_items *all);
