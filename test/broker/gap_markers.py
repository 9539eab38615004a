"""The markers with which restore and mirror fill offsets: gap_markers.py ROLLWAY"""

import struct

from kit import Broker, main, same, scenario, until, values
from kit.kwire import batch, batches
from kit.mirror import Mirror
from kit.requests import CONTROL, TRANSACTIONAL
from kit.txn_requests import Producer

FEW = ("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")
GAP_PRODUCER = (1 << 62) - 1


def mirrored(*settings, **of_topic):
    """A committed and two aborted transactions, which are copied one by one."""
    old, new = Broker(*FEW), Broker(*FEW, *settings)
    old.create("t", **of_topic)
    mirror, p = Mirror(old, new), Producer(old, "p")
    p.init()
    for end, commits in (2, True), (4, False), (6, False):
        p.write("t", 0, b"kept" if commits else b"aborted")
        same("NONE", p.end(commits))
        mirror.reaches("t", end)
    mirror.stop()
    return old, new


def stored(b):
    """(last offset, timestamp, number of records) of each batch."""
    found = []
    while (at := found[-1][0] + 1 if found else 0) < b.end("t"):
        data = b.fetch_batches("t", 0, at)[1]
        found += [(last, time, count) for _, last, _, time, count in batches(data)]
    return found


@scenario("a copy has the source's markers, also behind masks, after a crash, and in its copies")
def _():
    old, new = mirrored(rollway_mask_fields="password")
    original = stored(old)
    new.kill()
    new.start()
    same([original[i] for i in (0, 1, 3, 5)], stored(new))
    assert new.fetch_batches("t", 0, 5)[1].endswith(old.fetch_batches("t", 0, 5)[1][-13:])
    restored, chained = Broker(*FEW), Broker(*FEW)
    new.rollway("cluster", "backup", "backup")
    restored.rollway("cluster", "restore", "backup", "--yes")
    Mirror(restored, chained).reaches("t", 6)
    for b in restored, chained:
        same([original[0], original[5]], stored(b))
    for b in new, restored, chained:
        same("kept\n", b.rollway("consume", "t", "-o", "start", "-e", "--read-committed"))


@scenario("compaction removes all gap markers but the last")
def _():
    _, new = mirrored("log.cleaner.backoff.ms=20", cleanup_policy="compact")
    new.rollway("cluster", "promote", "--yes", "--idle", "0")
    new.configure("t", max_compaction_lag_ms=50, delete_retention_ms=1)
    until(lambda: [last for last, _, count in stored(new) if count] == [0, 5],
          lambda: f"markers stay: {stored(new)}")
    same(["kept"], values(new.read("t")))


@scenario("a restore can write no other control batch")
def _():
    b = Broker()
    topic_id = b.create("t", max_message_bytes=0)

    def write(value=bytes(6), key=bytes(4), pid=GAP_PRODUCER, attributes=CONTROL | TRANSACTIONAL):
        data = batch([value], key, pid=pid, epoch=0, attributes=attributes)
        data = data[:12] + struct.pack(">i", -2) + data[16:]
        rows = [{"topic_id": topic_id, "partition_data": [{"index": 0, "records": data}]}]
        got = b.ask("Produce", 13, acks=-1, timeout_ms=60000, topic_data=rows, unlimited=True)
        return got["responses"][0]["partition_responses"][0]["error_message"]

    for said in (write(pid=7), write(key=b"\0\0\0\2"), write(value=bytes(7)),
                 write(attributes=TRANSACTIONAL)):
        assert "only plain records" in said, said
    same(None, write())


main()
