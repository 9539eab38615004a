#!/usr/bin/python3
"""One broker's clock is wrong by a month, and nothing expires by it."""

import glob
import os
import subprocess

from kit import Cluster, batch, errors, main, numbered, same, scenario, stays, step, until, values
from kit.bucket import Bucket
from kit.group_requests import commit
from kit.health import is_reported
from kit.relays import Relays
from kit.transactions import Anywhere, surely
from kit.txn_requests import Producer

MONTH = 30 * 86400
CLOCK = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "compat", "clock.c")
EAGER = {
    "log_retention_check_interval_ms": 50,
    "log_cleaner_backoff_ms": 50,
    "offsets_retention_check_interval_ms": 50,
    "offsets_topic_num_partitions": 1,
    "transaction_remove_expired_transaction_cleanup_interval_ms": 50,
    "transaction_state_log_num_partitions": 1,
}


def start_ahead(node, seconds_ahead):
    library = os.path.abspath("clock.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, CLOCK, "-ldl"], check=True)
    node.wrap = ["env", f"LD_PRELOAD={library}", f"COMPAT_SECONDS={seconds_ahead}"]
    node.wrap.append("ASAN_OPTIONS=verify_asan_link_order=0")
    node.start()


def complains(node):
    return "cause=clock_differs" in node.log()


@scenario("records, tombstones, offsets and transactional ids outlive a clock that is ahead")
def _():
    def all_is_there():
        ids = c[2].ask("ListTransactions", 0)["transaction_states"]
        return (
            [c.start_of("t"), c.start_of("alone")] == [0, 0]
            and values(c.read("table")) == [None, "filler"]
            and c.committed("g", "t", [0]) == {0: 7}
            and [t["transactional_id"] for t in ids] == ["id"]
        )

    c = Cluster(**EAGER)
    c.create("t")
    c.create("alone", [(2,)])
    c.create("table", [(2, 1, 3)], cleanup_policy="compact", max_compaction_lag_ms=1)
    for topic in ("t", "alone"):
        c.write(topic, numbered("r", 10))
    for key, value in (("gone", "old"), ("gone", None), ("other", "filler")):
        c.write("table", [value], key=key)
    offset = commit("g", "t", {0: 7})
    until(lambda: not errors(c.coordinator("g").ask("OffsetCommit", 8, **offset)), "no commit")
    surely(Producer(Anywhere(c), "id").init)
    until(lambda: values(c.read("table")) == [None, "filler"], "the table is not compacted")
    step("node 2 comes back a month ahead, and leads everything")
    c[2].stop()
    start_ahead(c[2], MONTH)
    is_reported(c, c[2], "clock_differs")
    for topic in ("t", "alone", "table", "__consumer_offsets", "__transaction_state"):
        c.settled(topic)
        c.lead(topic, {0: 2})
    until(all_is_there, "something is gone")
    stays(all_is_there, "something has expired", 1)
    same([False, False], [complains(c[1]), complains(c[3])], "the others complain")
    step("what is old by every clock goes, on every replica")
    c.configure("t", retention_ms=1)
    until(lambda: c.start_of("t") == 10, "the leader deletes nothing")
    for node in c.brokers:
        until(lambda: not any(map(os.path.getsize, node.segments("t"))), f"{node} keeps them")


@scenario("a broker that was the only one deletes nothing until it has asked those that join")
def _():
    c = Cluster(start=False, network=Relays(), **EAGER)
    c.network.cuts = {(caller, c[2], "INNER") for caller in (c[1], None)}
    c.controller.start()
    start_ahead(c[1], MONTH)
    c.formed()
    step("node 2 joins, and the question for its clock does not arrive")
    c[2].start()
    c.formed()
    c.create("t", [(1,)], min_insync_replicas=1)
    c.write("t", numbered("r", 10))
    stays(lambda: c.start_of("t") == 0, "new records have expired", 1.5)
    c.mend()
    until(lambda: complains(c[1]), "it does not ask again")
    same(numbered("r", 10), values(c.read("t")), "the records")


def retry_of_a_tiered_batch_is_known(ahead_at_upload, ahead_at_retry):
    def send():
        c.settled("t")
        return until(lambda: (got := c[1].produce("t", 0, once))[0] == "NONE" and got, "no ack")[1]

    bucket, once = Bucket(), batch([b"once"], pid=7, epoch=0, sequence=0)
    c = Cluster(**EAGER, **dict(line.split("=", 1) for line in bucket.settings()))
    if ahead_at_upload:
        c[1].stop()
        start_ahead(c[1], ahead_at_upload)
        is_reported(c, c[1], "clock_differs")
    tiered = {"remote_storage_enable": "true", "local_retention_bytes": 1, "segment_bytes": 1 << 20}
    c.create("t", [(1,)], min_insync_replicas=1, message_timestamp_after_max_ms=1 << 62, **tiered)
    same(0, send())
    for _ in range(3):
        c.write("t", ["x" * 600_000])
    until(lambda: len(c[1].segments("t")) == 1, "segments stay on the disk")
    step("the replica loses its producer snapshots")
    c[1].stop()
    for name in "*.snapshot", ".rollway-resume":
        for path in glob.glob(f"{c[1].data}/t-0/{name}"):
            os.truncate(path, 7)
    start_ahead(c[1], ahead_at_retry)
    same(0, send(), "the offset of the retry")


@scenario("a broker whose clock is ahead reads its lost producer state from the bucket")
def _():
    retry_of_a_tiered_batch_is_known(0, MONTH)


@scenario("lost producer state is read from objects that were uploaded while the clock was behind")
def _():
    retry_of_a_tiered_batch_is_known(-MONTH, 0)


main()
