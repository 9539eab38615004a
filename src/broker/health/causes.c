/* See causes.h. */
#include "broker/health/causes.h"

const struct rw_trouble_cause rw_trouble_causes[RW_TROUBLE_COUNT] = {
    [RW_TROUBLE_SYNC_OVERDUE] = {"sync_overdue", RW_ERROR, "a sync of the disk is overdue",
                                 "look at the disk or volume of log.dirs"},
    [RW_TROUBLE_LOG_FAILED] = {"log_failed", RW_ERROR, "a log has failed or cannot be read",
                               "see the node's log and dmesg, and mend or replace the disk"},
    [RW_TROUBLE_DISK_FULL] = {"disk_full", RW_WARN, "the disk is full",
                              "free space, enlarge the disk or shorten retention"},
    [RW_TROUBLE_DELETED_EARLY] = {"deleted_early", RW_WARN,
                                  "records were deleted early to make room",
                                  "find what fills the disk, enlarge it or shorten retention"},
    [RW_TROUBLE_LEADER_LACKS_RECORDS] =
        {"leader_lacks_records", RW_WARN,
         "a leader lacks old records, after early deletion or the loss of a segment",
         "start the replicas that still have them, or "
         "delete them on all replicas with `rollway topic trim`"},
    [RW_TROUBLE_REPLICA_LACKS_RECORDS] =
        {"replica_lacks_records", RW_WARN, "a replica steps back because it lacks old records",
         "wait until it is copied again, and make room on its disk if that does not happen"},
    [RW_TROUBLE_PRODUCERS_WAIT] =
        {"producers_wait", RW_WARN,
         "idempotent producers wait while their lost state is read from the bucket",
         "run `rollway cold check`, or move the leadership to another replica"},
    [RW_TROUBLE_METADATA_STALLED] = {"metadata_stalled", RW_WARN, "the metadata stands still",
                                     "look at this node's disk and its way to the controllers"},
    [RW_TROUBLE_SHARD_HANGS] = {"shard_hangs", RW_ERROR, "a shard hangs",
                                "look at the disk, and restart the node if it stays so"},
    [RW_TROUBLE_FOLLOWERS_CUT_OFF] = {"followers_cut_off", RW_WARN,
                                      "followers cannot reach this leader",
                                      "look at the network to its listener for brokers"},
    [RW_TROUBLE_LEADER_UNREACHABLE] = {"leader_unreachable", RW_WARN, "cannot fetch from a leader",
                                       "look at that broker and the network to it"},
    [RW_TROUBLE_FOLLOWER_SLOW] = {"follower_slow", RW_WARN, "a follower is slow",
                                  "look at the follower's disk and network"},
    [RW_TROUBLE_LOG_SHORT] = {"log_short", RW_ERROR, "a log is shorter than its high watermark",
                              "start the other replicas, from which it is filled, and check the "
                              "disk"},
    [RW_TROUBLE_CUT_REFUSED] =
        {"cut_refused", RW_ERROR, "a follower refuses to cut committed records",
         "keep this replica's files; to get the records back, stop all other replicas (run voters "
         "with process.roles=controller meanwhile) and run `rollway cluster elect --unclean "
         "TOPIC`"},
    [RW_TROUBLE_SET_ASIDE] =
        {"records_set_aside", RW_WARN, "records that may exist nowhere else are set aside",
         "if the broker is copying the partition again, wait until it is in sync; if the directory "
         "remains, read it with `rollway log dump --records`, produce missing records again, and "
         "delete it or move it out of log.dirs"},
    [RW_TROUBLE_LOG_DAMAGED] = {"log_damaged", RW_ERROR, "a log has damage that is not repaired",
                                "check the disk, and start any replica that is down; if no replica "
                                "has the records, run `rollway cluster restore "
                                "--repair-only BACKUP`, or `rollway topic give-up`"},
    [RW_TROUBLE_STORE_REFUSED] = {"store_refused", RW_ERROR,
                                  "a store has changed, but the old one stays in use",
                                  "mend the key store or trust store before this node restarts"},
    [RW_TROUBLE_CERTIFICATE_EXPIRED] = {"certificate_expired", RW_WARN,
                                        "a certificate in use, or an authority, has expired",
                                        "replace it in the key store or trust store"},
    [RW_TROUBLE_CLOCK_DIFFERS] = {"clock_differs", RW_WARN, "the clock differs from the others'",
                                  "set the clock, and keep it by NTP"},
    [RW_TROUBLE_METADATA_FORKED] =
        {"metadata_forked", RW_ERROR, "the metadata log has forked",
         "stop this node; if no other has this fault, move "
         "__cluster_metadata-0 out of its data directory, keep that, and start it"},
    [RW_TROUBLE_METADATA_DAMAGED] =
        {"metadata_damaged", RW_ERROR, "the metadata log has damage that is not repaired",
         "keep this node running, start the other voters, and check the disk; if no voter has the "
         "records, see `rollway cluster quorum recover`"},
    [RW_TROUBLE_TOPIC_UNKNOWN] =
        {"topic_unknown", RW_WARN, "records on the disk belong to no topic that the metadata has",
         "stop the node; run `rollway cluster quorum recover` to serve them again, or move the "
         "directory away"},
    [RW_TROUBLE_CUT_OFF] = {"cut_off", RW_WARN, "this node is cut off from the cluster",
                            "look at its network, or start the other nodes"},
    [RW_TROUBLE_LINK_BROKEN] =
        {"link_broken", RW_WARN, "brokers cannot reach each other",
         "start the other broker if it is down; else look at the network and the firewalls between "
         "their listeners for brokers"},
    [RW_TROUBLE_AUDIT_STALLED] =
        {"audit_stalled", RW_WARN, "the audit log does not reach its topic",
         "look at the partitions of rollway.audit.topic; the lines are in this node's log"},
    [RW_TROUBLE_ALERT_RULES_FAIL] =
        {"alert_rules_fail", RW_WARN, "alert rules on log lines fail",
         "run `rollway alert list`; meanwhile their alerts stay as they were"},
    [RW_TROUBLE_ALERTS_UNDELIVERED] =
        {"alerts_undelivered", RW_WARN, "alerts on log lines do not reach a receiver",
         "look at the receiver and at rollway.alerts.*.urls; the alerts are sent again"},
    [RW_TROUBLE_SYSLOG_REFUSED] =
        {"syslog_refused", RW_ERROR, "syslog messages are refused and lost",
         "give the senders certificates or set rollway.syslog.user, and let that user write"},
    [RW_TROUBLE_COLD_STALLED] =
        {"cold_stalled", RW_WARN, "objects cannot be put into the bucket, or removed from it",
         "if the store is at fault, run `rollway cold check`; meanwhile records stay on the disks"},
    [RW_TROUBLE_COLD_MISSING] = {"cold_missing", RW_ERROR,
                                 "the bucket lacks records that have left the disk",
                                 "check rollway.cold.bucket and .prefix, and put the objects back; "
                                 "or move readers past the gap, or give up all before its end with "
                                 "DeleteRecords"},
    [RW_TROUBLE_REPLICAS_NOT_REPLACED] = {"replicas_not_replaced", RW_WARN,
                                          "the replicas of dead brokers are not replaced",
                                          "start those brokers or new ones"},
    [RW_TROUBLE_COLD_UNREADABLE] =
        {"cold_unreadable", RW_WARN, "cold records cannot be read from the bucket",
         "run `rollway cold check`; until it is mended, the readers of these records wait"},
    [RW_TROUBLE_MOVES_STUCK] =
        {"moves_stuck", RW_WARN, "moves can neither end nor be canceled safely",
         "start the brokers of their replicas, make room on a full disk, or drain the broker that "
         "they wait for"},
    [RW_TROUBLE_COLD_BEHIND] =
        {"cold_behind", RW_WARN,
         "records come faster than they go to the bucket, so the disk fills",
         "look at the store and at remote.log.manager.copy.max.bytes.per.second, or add "
         "partitions, cores or brokers"},
    [RW_TROUBLE_INDEX_BEHIND] = {"index_behind", RW_WARN,
                                 "lines come faster than they are indexed, so searches get slower",
                                 "raise rollway.search.index.threads, add cores, or set "
                                 "rollway.search=off on topics that nobody searches"},
};
