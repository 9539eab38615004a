/* Formats of the warnings and notes that `rollway cluster health` and the console both show. */
#pragma once

#include "meta/levels.h"

/* The node's role and id, and the text of its RW_CAUSE_OPEN_PORTS. */
#define RW_REMARK_OPEN_PORTS "%s %d lets in whoever reaches %.*s, without a login"
#define RW_REMARK_TWO_VOTERS                                                                       \
    "the quorum has two voters, %d and %d, and without either no leader can move: "                \
    "add a third with `rollway cluster quorum add`"
#define RW_REMARK_LEVEL                                                                            \
    RW_OWN_FEATURE " is %d and could be %d: it is raised when all brokers and controllers "        \
                   "run a Rollway that has it, unless rollway.version.auto.upgrade is false"
/* The count, and "partition is" or "partitions are". */
#define RW_REMARK_MOVES "%d %s being moved"
/* The broker, and how many partitions it leads. */
#define RW_REMARK_MAINTENANCE "broker %d is in maintenance; partitions that it leads: %d"
