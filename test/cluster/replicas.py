#!/usr/bin/python3
"""What a replica holds after it was away: what its leader has, and nothing else."""

import time

from kit import Cluster, batch, errors, main, numbered, same, scenario, stays, step, until, values
from kit.ailments import HANG, SYNCS, ailing
from kit.clients import Writer, check, fill
from kit.health import is_missed, is_named
from kit.relays import Relays


@scenario("a tail that no follower got is seen by nobody, and is cut")
def _():
    c = Cluster(network=Relays())
    c.create("t", [(1, 2, 3)] * 3)
    for i in range(3):
        c.write("t", numbered("old", 10), i)
    step("the followers get nothing any more; the leader takes records with acks=1")
    c.network.cut(c[1], [c[2], c[3]], ["INNER"])
    for i in range(3):
        for first in (0, 10):
            same("NONE", c[1].produce("t", i, numbered("tail", 10, first), acks=1)[0], "acks=1")
    for i in range(3):
        same(numbered("old", 10), values(c[1].fetch("t", i, 0)[1]), "what a consumer gets")
        same(10, c[1].offset("t", i)[1], "the end that a consumer is told")
    step("the leader is killed; its successor takes more than the tail, less, and nothing")
    c[1].kill()
    c.mend()
    c.settled("t")
    is_missed(c, c[1])
    new = [numbered("new", 35), numbered("new", 5), []]
    for i in range(2):
        c.write("t", new[i], i)
    step("the old leader comes back")
    c[1].start()
    for i, log in c.equal_replicas("t").items():
        same(numbered("old", 10) + new[i], values(log), f"partition {i}")


@scenario("a follower rolls no faster than it flushes")
def _():
    c = Cluster(start=False)
    for node in c.brokers:  # Kafka's controller refuses such a size for a topic
        node.keys["log.segment.bytes"] = 1024
    c.start()
    c.create("t", [(1, 2)], flush_messages=1000000, rollway_search="off")
    c.write("t", ["x" * 900])
    with ailing(c[2], SYNCS, HANG, [f"{c[2].data}/t-0/{1:020}.log"]):
        for _ in range(12):
            same("NONE", c[1].produce("t", 0, ["x" * 900], acks=1)[0])
        until(lambda: len(c[2].segments("t")) >= 4, "the follower rolls")
        stays(lambda: len(c[2].segments("t")) <= 6, "one flushed, four that wait, one active", 0.5)
    c.write("t", ["last"])  # commits all before it
    c.equal_replicas("t")


@scenario("with too few replicas in sync, acks=all is refused and leaves nothing")
def _():
    c = Cluster()
    c.create("all-three", min_insync_replicas=3)
    c.create("both", [(1, 3)])
    c.create("two-of-three")
    for topic in ("all-three", "both"):
        c.write(topic, ["before"])
    step("node 3 is stopped")
    c[3].stop()
    c.write("two-of-three", ["goes on"])
    is_missed(c, c[3])
    is_named(c, "^all-three-0: fewer")
    for topic in ("all-three", "both"):
        c.settled(topic, {0: 1})
        same("NOT_ENOUGH_REPLICAS", c[1].produce(topic, 0, ["refused"])[0], "acks=all")
        same(("NONE", 1), c[1].produce(topic, 0, ["acks=1"], acks=1), "acks=1")
        same(["before"], values(c.read(topic))[:1], "what was there before")
    writer = Writer(c, "all-three", pause=0.05)
    stays(lambda: not writer.acked, "two of three demanded replicas acknowledge", 1)
    step("the operator lowers min.insync.replicas of one topic")
    c.configure("both", min_insync_replicas=1)
    c.write("both", ["lowered"])
    step("node 3 comes back")
    c[3].start()
    writer.goes_on(5)
    same(["before", "acks=1", "lowered"], values(c.equal_replicas("both")[0]), "both")
    check(c, "all-three", [writer], by_hand=["before", "acks=1"])


@scenario("a follower that retention has passed starts anew where the leader starts")
def _():
    c = Cluster(log_retention_check_interval_ms=200, log_initial_task_delay_ms=0)
    c.create("t", segment_bytes=1 << 20, retention_bytes=2 << 20)
    c.write("t", numbered("old", 20))
    step("node 3 is stopped, and retention passes its end")
    c[3].stop()
    is_missed(c, c[3])
    c.settled("t")
    fill(c, "t", 8)
    until(lambda: c.start_of("t") > 400, lambda: "the log starts at %d" % c.start_of("t"))
    c.configure("t", retention_bytes=-1)
    step("node 3 comes back")
    c[3].start()
    c.settled("t")
    kept = c.read("t")
    same(list(range(620, 820)), [r.offset for r in kept[-200:]], "the last 2 MB at the leader")
    c.lead("t", {0: 3})
    same(kept, c.read("t"), "node 3 as the leader")
    same("OFFSET_OUT_OF_RANGE", c[3].fetch("t", 0, 10)[0], "a fetch of a deleted offset")
    same(820, c.write("t", ["next"]), "the next offset")


def errors_with_lease(ask):
    """A leader reports no gap while it has no lease, which a busy machine can end at any time."""

    def response():
        got = ask()
        return "a newer leader may have" not in str(got) and got

    return errors(until(response, "the leader has no lease"))


@scenario("a leader that may have been replaced reports no gap in a producer's sequence")
def _():
    def send(node, sequence):
        rows = [{"index": 0, "records": batch([b"v"], pid=7, epoch=0, sequence=sequence)}]
        topics = [{"name": "t", "partition_data": rows}]
        return errors(c[node].ask("Produce", 8, acks=-1, timeout_ms=60000, topic_data=topics))

    c = Cluster(network=Relays())
    c.create("t", [(1, 2, 3)])
    until(lambda: not send(1, 0), "the first batch is refused")
    c.cut_off(c[1])
    c.settled("t")
    successor = c.partitions("t")[0].leader
    until(lambda: not send(successor, 1), "the second batch is refused")
    same(["NOT_ENOUGH_REPLICAS"] * 6, [e for _ in range(6) for e in send(1, 2)], "the old leader")
    same([], send(successor, 2), "the new leader")


@scenario("a gap that a refusal has made is no error of the producer; a real one is")
def _():
    def send(producer, sequence, value=b"v", node=2):
        rows = [{"index": 0, "records": batch([value], pid=producer, epoch=0, sequence=sequence)}]
        topics = [{"name": "t", "partition_data": rows}]
        request = {"acks": -1, "timeout_ms": 60000, "topic_data": topics}
        return errors_with_lease(lambda: c[node].ask("Produce", 8, **request))

    def is_real_when_repeated(sequence):
        same(behind * 3 + real, [e for _ in range(4) for e in send(7, sequence)], "the answers")

    c, behind, real = Cluster(), ["NOT_ENOUGH_REPLICAS"], ["OUT_OF_ORDER_SEQUENCE_NUMBER"]
    c.create("t", [(1, 2)], max_message_bytes=200)
    until(lambda: not send(7, 0, node=1), "the first batch is refused")
    step("another broker has refused the batch before; each comes on a new connection")
    c.lead("t", {0: 2})
    same(["NOT_LEADER_OR_FOLLOWER"], send(7, 1, node=1), "at the old leader")
    time.sleep(1.1)  # the answers do not depend on time
    same(behind * 2, send(8, 2) + send(8, 1), "a producer that the log does not know")
    is_real_when_repeated(2)
    same([], send(7, 1) + send(7, 2) + send(8, 0) + send(8, 1) + send(8, 2), "in order")
    same(real, send(7, 4), "a gap behind what this leader has written")
    step("this one has")
    same(["MESSAGE_TOO_LARGE"], send(7, 3, bytes(300)), "a large batch")
    same(real, send(8, 5), "another producer's gap")
    is_real_when_repeated(4)


@scenario("no batch takes the place of a refused one, however late it comes")
def _():
    def request(topic, producer, sequence, value=b"v"):
        rows = [{"index": 0, "records": batch([value], pid=producer, epoch=0, sequence=sequence)}]
        topics = [{"name": topic, "partition_data": rows}]
        return {"acks": -1, "timeout_ms": 60000, "topic_data": topics}

    def send(*what):
        return errors_with_lease(lambda: client.ask("Produce", 8, **request(*what)))

    c, behind = Cluster(), ["NOT_ENOUGH_REPLICAS"]
    client = c[2].client()
    c.create("follows", [(1, 2)])
    c.create("absent", [(1, 3)])
    c.create("large", [(2,)], max_message_bytes=200)
    firsts = {"follows": "NOT_LEADER_OR_FOLLOWER", "absent": "NOT_LEADER_OR_FOLLOWER"}
    firsts |= {"unknown": "UNKNOWN_TOPIC_OR_PARTITION", "large": "MESSAGE_TOO_LARGE"}
    for topic, error in firsts.items():
        same([error] * 2, send(topic, 7, 0, bytes(300)) + send(topic, 8, 5, bytes(300)), topic)
    c.lead("follows", {0: 2})
    c.reassign("absent", {0: (2,)})
    c.settled("absent", {0: 2})
    c.create("unknown", [(2,)])
    for topic in firsts:
        same(behind * 2, send(topic, 7, 1) + send(topic, 7, 2), f"{topic}: behind the gap")
        same([], send(topic, 7, 0) + send(topic, 7, 1) + send(topic, 7, 2), f"{topic}: in order")
        same(["OUT_OF_ORDER_SEQUENCE_NUMBER"], send(topic, 7, 9), f"{topic}: a real gap")
        same(behind, send(topic, 8, 6), f"{topic}: another producer")
        until(lambda: not send(topic, 8, 6), f"{topic}: who has given up a batch is stuck")
    step("two batches arrive together, and the first is too large")
    client.send("Produce", 8, **request("large", 9, 0, bytes(300)))
    client.send("Produce", 8, **request("large", 9, 1))
    answers = [errors(client.receive("Produce", 8, later)) for later in (1, 0)]
    same([["MESSAGE_TOO_LARGE"], behind], answers, "their answers")


@scenario("a deleted key does not come back from a follower that was away for long")
def _():
    def table():
        return {r.key: r.value for r in c.read("t") if r.key != "filler"}

    def churn():
        c.write("t", ["x" * 500], key="filler")
        return table()

    c = Cluster(log_cleaner_backoff_ms=50)
    eager = {"segment_ms": 100, "min_cleanable_dirty_ratio": 0.01, "max_compaction_lag_ms": 100}
    c.create("t", cleanup_policy="compact", delete_retention_ms=100, **eager)
    for key in ("kept", "deleted", "changed"):
        c.write("t", ["old"], key=key)
    step("node 3 is stopped; a key is deleted, and its tombstone outlives delete.retention.ms")
    c[3].stop()
    is_missed(c, c[3])
    c.write("t", [None], key="deleted")
    c.write("t", ["new"], key="changed")
    stays(lambda: churn().get("deleted") is None, "the key is back", 3)
    same(None, table().get("deleted", "gone"), "the tombstone that node 3 lacks")
    step("node 3 comes back and leads")
    c[3].start()
    c.lead("t", {0: 3})
    wanted = {"kept": "old", "changed": "new"}
    step("now that all replicas have it, the tombstone goes, and the old value with it")
    until(lambda: churn() == wanted, lambda: f"the table is {table()}")


@scenario("a new replica of a compacted topic begins anew at a leader that may lack its tombstones")
def _():
    c = Cluster()
    throttled = {"follower.replication.throttled.replicas": "0:3"}
    c.create("t", [(1, 2)], cleanup_policy="compact", min_insync_replicas=1, **throttled)
    for i in range(100):
        c.write("t", ["x" * 10000], key=str(i))
    c.rollway("cluster", "config", "set", "follower.replication.throttled.rate=10000")
    c.reassign("t", {0: [1, 2, 3]})
    until(lambda: c[3].sizes().get(("t", 0)), "node 3 copies nothing")
    assert "anew" not in c[3].log()
    c[1].stop()
    until(lambda: "began a log anew" in c[3].log(), "node 3 goes on with what it has")
    c.rollway("cluster", "config", "set", "follower.replication.throttled.rate=1000000000")
    same(100, len(c.equal_replicas("t")[0]), "records")


@scenario("a young compacted log is kept over a restart")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)], cleanup_policy="compact")
    c.write("t", ["value"], key="key")
    c[3].kill()
    until(lambda: 3 not in c.partitions("t")[0].isr, "it stays in sync")
    c[3].start()
    c.settled("t")
    assert "began a log anew" not in c[3].log()


@scenario("a topic that was made again while a broker was down has nothing of the old one")
def _():
    c = Cluster()
    c.create("t", [(3, 1, 2)] * 2, max_message_bytes=200, retention_ms=123456789)
    c.create("gone")
    for topic in ("t", "gone"):
        c.write(topic, ["old", "old"])
    step("node 3 is killed; the topics are deleted, and one is made again")
    c[3].kill()
    c.formed()
    is_missed(c, c[3])
    c.delete("t")
    c.delete("gone")
    c.create("t")
    c.write("t", ["new"])
    step("node 3 comes back and leads")
    c[3].start()
    c.lead("t", {0: 3})
    same(c[1].configs("t"), c[3].configs("t"), "the settings")
    same(1, c.write("t", ["x" * 1000]), "the offset of a record above the old limit")
    same(["new", "x" * 1000], values(c.equal_replicas("t")[0]), "the records")
    until(lambda: not c[3].segments("t", 1) + c[3].segments("gone"), "the old files stay")


@scenario("a broker with a new disk leads nothing before it has copied everything")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3), (2, 1, 3)])
    fill(c, "t", 2)
    writer = Writer(c, "t", 2)
    writer.goes_on()
    step("node 1 is killed, and is back at once with an empty folder")
    c[1].kill()
    c[1].wipe()
    c[1].start()
    writer.goes_on()
    c.formed()
    check(c, "t", [writer], by_hand=[value.ljust(10000) for value in numbered("fill", 200)])
    same(200, sum(value.startswith("fill") for value in values(c.read("t"))), "old records")


main()
