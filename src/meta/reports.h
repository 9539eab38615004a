/*
 * What the replicas of a partition without a leader say of their logs. They say it unasked, and
 * again every second, in tagged fields of AssignReplicasToDirs. Like sessions, none of it is
 * stored. A log does not change while its partition has no leader, so a report holds for one leader
 * epoch and one run of its broker.
 *
 * A row without a leader epoch is no report, but a move. With RW_LOG_UNFIT it holds only if the
 * in-sync set can spare that replica.
 */
#pragma once

#include "meta/image.h"
#include "wire/messages.h"

enum rw_log_report_state {
    RW_LOG_KNOWN = 0,
    RW_LOG_PENDING = 1, /* it is being recovered */
    RW_LOG_FAILED = 2,
    RW_LOG_SHORT = 3,    /* known, and it has lost records, or needs a new leader epoch */
    RW_LOG_UNFIT = 4,    /* known, but it has a hole, or no follower could copy from it */
    RW_LOG_UNPROVEN = 5, /* its offsets are known, but its epochs are missing or may be wrong */
    /* Unfit, but intact, and records above its high watermark may be committed. A leader never
     * reports this. */
    RW_LOG_UNREACHED = 6
};

enum { RW_REPORT_EVERY_US = 1000000 };

/*
 * log_end is the durable offset, and nothing above it is described.
 * epoch_ends names the epochs of the records from the high watermark on, and that of the record
 * before it, the latest first. A high watermark above log_end says that records are missing.
 * agreed_epoch is the one that it has stored (part/part.h); 0: none; -1: its release stores none.
 * last_epoch is the epoch of the record before log_end, or -1. It replaces epoch_ends if all
 * records were deleted, and in a short log with a hole, where a corrupt epoch could win the
 * election. was_short says that the log may have lost synced records, which RW_LOG_UNFIT would
 * hide.
 */
typedef struct rw_assign_replicas_to_dirs_request_partition rw_log_report;

struct rw_report {
    int32_t broker_id;
    int64_t broker_epoch;
    int64_t first_us, last_us; /* when it said this first, and last */
    rw_log_report log;
};

/* All zero is none. */
struct rw_reports {
    struct rw_map partitions;
    int64_t now_us; /* of the latest report */
    int64_t swept_us;
};

void rw_reports_deinit(struct rw_reports *all);
/* Takes the place of that broker's last one; all->now_us is its time. RW_E_NOMEM. */
RW_MUST int rw_reports_put(struct rw_reports *all, struct rw_uuid topic_id, int32_t broker_id,
                           int64_t broker_epoch, const rw_log_report *log);
/* NULL: there is none of this leader epoch. */
const struct rw_report *rw_report_of(const struct rw_reports *all, struct rw_uuid topic_id,
                                     int32_t index, int32_t leader_epoch, int32_t broker_id);
/* Forgets those that are no longer renewed. Cheap when it is called often. */
void rw_reports_sweep(struct rw_reports *all);

/* Below this offset the two logs are known to have the same records. */
int64_t rw_logs_agree_below(const rw_log_report *a, const rw_log_report *b);
