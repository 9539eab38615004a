/* No id and no GUID ever gets a second meaning. The writer asks here, and so does a plan. */
#pragma once

#include "registry/set.h"

/* For a linked schema whose id is not in `there`. */
enum rw_schema_clash rw_schema_find_clash(struct rw_subjects *there, int32_t id,
                                          struct rw_uuid guid,
                                          const struct rw_stored_schema *schema);
/* Makes each version what it would be in `there`: linked if it can be, and with a GUID. Sets its
 * `clash`. All must fit there and with each other: rw_schema_set_version_fits(). RW_E_NOMEM. */
RW_MUST int rw_schema_set_judge(struct rw_schema_set *s, struct rw_subjects *there);
