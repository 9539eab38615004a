/* Which kinds of a cluster's state a copy has in full, and the warning for each that it lacks.
 * Pure. */
#pragma once

#include <stdbool.h>

enum rw_state_kind {
    RW_STATE_OFFSETS,
    RW_STATE_OFFSETS_TOPIC, /* the same, for a copy that reads the coordinators' log */
    RW_STATE_GROUP_SETTINGS,
    RW_STATE_TOPICS, /* those that this user sees, with their settings and offset ranges */
    RW_STATE_ACLS,
    RW_STATE_QUOTAS,
    RW_STATE_HIDDEN_TOPICS, /* needs RW_STATE_ACLS */
    RW_STATE_USERS,
    RW_STATE_ALERT_RULES,
    RW_STATE_SCHEMAS
};

enum { RW_STATE_KINDS = RW_STATE_SCHEMAS + 1 };

/* For sets of kinds. */
#define RW_STATE(kind) (1U << RW_STATE_##kind)

enum rw_state_outcome {
    RW_STATE_COMPLETE,      /* also if the source has nothing of that kind */
    RW_STATE_NOT_REQUESTED, /* the source may have some, but the caller does not copy it */
    RW_STATE_DENIED,
    RW_STATE_UNSUPPORTED,
    RW_STATE_UNVERIFIED, /* nothing was denied, but the source may have hidden a part */
    RW_STATE_OUTCOMES
};

static inline bool rw_state_is_hidden(enum rw_state_outcome outcome)
{
    return outcome == RW_STATE_DENIED || outcome == RW_STATE_UNVERIFIED;
}

/* What the copy lacks, as a noun phrase with the reason. NULL for RW_STATE_COMPLETE, and for an
 * outcome that no copy may proceed with. */
const char *rw_state_warning(enum rw_state_kind kind, enum rw_state_outcome outcome);
