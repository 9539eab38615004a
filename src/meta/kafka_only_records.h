/*
 * Records that this broker does not act on, but must not lose: Apache Kafka wrote them before this
 * broker took its data directory over, and reads them when it gets the directory back. Kept as the
 * bytes they are; a later one about the same thing takes the place of the earlier.
 */
#pragma once

#include "base/code.h"
#include "base/slice.h"
#include "meta/image.h"

#define RW_META_LAST_KNOWN_TYPE 29 /* of records, as of Kafka 4.4 */

/* What operators relied on. ACLs and users count only if this broker is set up for them; the quotas
 * here are those of unknown kinds. */
struct rw_meta_unserved {
    size_t acls, users, tokens, quotas; /* users: SCRAM credentials; tokens: delegation tokens */
    size_t unknown;                     /* of types from a later version of Kafka */
};

/* value: the whole record, which is copied. RW_E_NOMEM, RW_E_SHORT, RW_E_CORRUPT. */
RW_MUST int rw_meta_keep(struct rw_meta *meta, int16_t type, struct rw_slice value);
/* Only the shard that makes snapshots needs them. */
void rw_meta_forget_kept(struct rw_meta *meta);
struct rw_meta_unserved rw_meta_unserved(const struct rw_meta *meta);
