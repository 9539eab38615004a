/* The causes of a node's troubles. A new one also gets a row in causes.c and one in
 * docs/operations/monitoring.md. Only the names leave the process, never the numbers. */
#pragma once

#include "base/diag.h"

enum rw_trouble {
    RW_TROUBLE_SYNC_OVERDUE,
    RW_TROUBLE_LOG_FAILED,
    RW_TROUBLE_DISK_FULL,
    RW_TROUBLE_METADATA_STALLED,
    RW_TROUBLE_SHARD_HANGS,
    RW_TROUBLE_FOLLOWERS_CUT_OFF,
    RW_TROUBLE_LEADER_UNREACHABLE,
    RW_TROUBLE_FOLLOWER_SLOW,
    RW_TROUBLE_LOG_SHORT,
    RW_TROUBLE_CUT_REFUSED,
    RW_TROUBLE_SET_ASIDE,
    RW_TROUBLE_LOG_DAMAGED,
    RW_TROUBLE_STORE_REFUSED,
    RW_TROUBLE_CERTIFICATE_EXPIRED,
    RW_TROUBLE_CLOCK_DIFFERS,
    RW_TROUBLE_METADATA_FORKED,
    RW_TROUBLE_METADATA_DAMAGED,
    RW_TROUBLE_TOPIC_UNKNOWN,
    RW_TROUBLE_CUT_OFF,
    RW_TROUBLE_LINK_BROKEN,
    RW_TROUBLE_AUDIT_STALLED,
    RW_TROUBLE_SYSLOG_REFUSED,
    RW_TROUBLE_COLD_STALLED,
    RW_TROUBLE_COLD_MISSING,
    RW_TROUBLE_REPLICAS_NOT_REPLACED,
    RW_TROUBLE_COLD_UNREADABLE,
    RW_TROUBLE_MOVES_STUCK,
    RW_TROUBLE_ALERT_RULES_FAIL,
    RW_TROUBLE_ALERTS_UNDELIVERED,
    RW_TROUBLE_DELETED_EARLY,
    RW_TROUBLE_COLD_BEHIND,
    RW_TROUBLE_INDEX_BEHIND,
    RW_TROUBLE_LEADER_LACKS_RECORDS,
    RW_TROUBLE_REPLICA_LACKS_RECORDS,
    RW_TROUBLE_PRODUCERS_WAIT,
    RW_TROUBLE_COUNT
};

struct rw_trouble_cause {
    const char *name; /* in the log, the gauge's label and answers; it never changes */
    enum rw_level level;
    const char *words;  /* what is the matter */
    const char *advice; /* what to do */
};

/* Nothing has failed, so the cluster counts as healthy. */
static inline bool rw_trouble_is_warning(enum rw_trouble cause)
{
    return cause == RW_TROUBLE_COLD_BEHIND || cause == RW_TROUBLE_INDEX_BEHIND ||
           cause == RW_TROUBLE_LEADER_LACKS_RECORDS || cause == RW_TROUBLE_REPLICA_LACKS_RECORDS;
}

extern const struct rw_trouble_cause rw_trouble_causes[RW_TROUBLE_COUNT];
