"""The rows of the data loss tables in docs/operations/durability.md, each by its first cell without
markup. A Row is one by which the ledger excuses a record. For every other row, SHOWN names a test
by its file and by words in it. rules.py holds the page to both."""

import enum


class Row(enum.Enum):
    DAMAGED = "Stored data is corrupted."
    ALL_DISKS = "All disks are lost."
    DELETED = "A topic is deleted by mistake."
    RETENTION = "retention.ms (7 days by default), retention.bytes"
    NAMED = "rollway topic delete, topic trim, log truncate"
    LOST_SPOOL = "a program whose spool is rolled back to a snapshot"
    HTTP_REPEAT = "A shipper retries an HTTP request."
    IN_DOUBT = "A topic is lost and restored while a sender waits for an acknowledgement."
    TIERED_OUTPUT = "A job's output is restored from tiered storage, and its offsets from a backup."
    COPIED_STATE = "A sender's state is cloned, or rolled back to a snapshot."


UNSAFE = "cluster/failover.py", "unsafe settings lose, double and take back records"
REUSED = "together/rules.py", "a new record with a stored one's sequence number"
WAITING = "together/rules.py", "a kill loses the lines of syslog and of the audit log"
SURVIVOR = "cluster/metadata_damage.py", "a partition has moved since the survivor left"
SHOWN = {
    "The process crashes or is killed.": ("cluster/failover.py", "all nodes are killed at once"),
    "The power fails, even on all nodes at once.": ("cluster/chaos.py", "def power_cut"),
    "The disk is full, or fails a write or sync.": ("faults/run.py", "full-disk"),
    "The network is partitioned.":
        ("cluster/failover.py", "a leader that is cut off acknowledges nothing"),
    "One disk, machine or zone is permanently lost.":
        ("cluster/replicas.py", "a broker with a new disk leads nothing"),
    "Two of them are permanently lost.": SURVIVOR,
    "rollway.pressure.retention.ms":
        ("cluster/early_deletion.py", "the oldest segments of marked topics go"),
    "cleanup.policy=compact": ("broker/compaction.py", "the latest value of each key stays"),
    "offsets.retention.minutes (7 days)":
        ("unit/group/test_deadlines.c", "stay_until_the_group_was_empty_for_the_retention"),
    "a producer's acks=0": ("interop/raw.py", "acks=0 is not answered"),
    "a producer's acks=1": UNSAFE,
    "one replica": ("together/rules.py", "a partition with one replica"),
    "min.insync.replicas=1, the default for fewer than three replicas": UNSAFE,
    "a lazy flush policy": ("cluster/recovery.py", "comes back shorter under a lazy flush"),
    "unclean.leader.election.enable=true": ("together/rules.py", "an unclean leader"),
    "rollway topic give-up, log repair": ("broker/damage.py", "only that is given up"),
    "rollway cluster elect --unclean":
        ("cluster/recovery.py", "an unclean election takes the best replica"),
    "rollway cluster quorum recover": SURVIVOR,
    "rollway cluster promote": ("broker/mirror.py", "promote says what may be missing"),
    "rollway backup prune, cluster backup with a --keep option":
        ("broker/generations.py", "the rule removes only what no generation needs"),
    "switching remote.storage.enable off":
        ("broker/tiering.py", "switching off deletes the cold records"),
    "downgrading by restoring a backup":
        ("compat/check.py", "backup: restored, and a broker over it"),
    "KafkaJS's idempotent: true": REUSED,
    "syslog": WAITING,
    "rollway collect": ("together/rules.py", "a file that is deleted while no collector runs"),
    "the logging library": ("unit/logger/test_engine.c", "the_oldest_is_dropped"),
    "the audit log": WAITING,
    "A batch is corrupt on every replica, and its producer retries it.":
        ("unit/log/test_evidence.c", "only_a_possible_retry_of_a_skipped_batch_waits"),
    "After a power failure, the synced mark can be five seconds old. Invalid bytes above it may be "
    "an incomplete write, or acknowledged records that were corrupted.":
        ("unit/log/test_cut_file.c", "the_cut_file_has_the_torn_batch_and_all_after_it"),
    "Those newest records vanish without a trace, or the whole disk is rolled back.":
        ("together/rules.py", "a single broker whose disk is rolled back"),
    "A batch's header is corrupt, and its entry in the batch index is lost or was never written.":
        ("unit/log/test_batch_index.c", "a_replica_that_adopts_a_break_is_no_witness"),
}
