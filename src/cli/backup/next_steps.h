/* What follows a restore or a recovery that leaves one voter. */
#pragma once

#define RW_RESTORE_NEXT_STEPS                                                                      \
    "For a cluster: start it first, then the others with empty folders, and run "                  \
    "'rollway cluster grow'"
