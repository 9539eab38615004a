/* Compares a record of a backup with that of a running cluster. */
#pragma once

#include "backup/record_reader.h"
#include "client/admin/admin.h"

/* With the cluster's record at its offset; unknown if either is missing or damaged. Sets
 * admin->err. */
RW_MUST int rw_record_sample_compare(struct rw_record_sample saved, struct rw_admin *admin,
                                     struct rw_topic *there, int32_t partition,
                                     enum rw_likeness *ret);
