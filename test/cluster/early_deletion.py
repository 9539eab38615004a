#!/usr/bin/python3
"""Topics that give up their oldest segments when a real file system fills."""

import contextlib
import glob
import os
import random
import time

from kit import Broker, Cluster, batch, errors, main, same, scenario, stays, step, until
from kit.bucket import Bucket
from kit.disks import small_disk
from kit.health import health, is_reported
from kit.process import text_of
from kit.requests import produce_request

MIB, HOUR_MS = 1 << 20, 3600000
SEGMENTS = {"segment_bytes": MIB}
MARKED = {**SEGMENTS, "rollway_pressure_retention_ms": HOUR_MS}
RECORD = random.randbytes(600000)  # each gets a segment of its own
DELETED = "rollway_storage_deleted_early_bytes_total"
DISK_FULL = 'rollway_node_troubles{rollway_cause="disk_full"}'
# The disk is measured each second. Only records take space.
KEYS = {"rollway.disk.warn.percent": 2, "rollway.search.default": "off", "rollway.shards": 2}


@contextlib.contextmanager
def broker(*settings):
    own = [f"{key}={value}" for key, value in KEYS.items()]
    with (small_disk(64) as disk,
          Broker(*own, *settings, command="server", http=True, data=disk + "/data") as b):
        yield b


def write(c, topic, hours, count=1):
    data = batch([RECORD], b"key", [int(time.time() * 1000) - hours * HOUR_MS])
    for _ in range(count):
        c.at_leader(topic, 0, lambda node: node.produce(topic, 0, data))


def bytes_until(node, percent):
    s = os.statvfs(node.data)
    used = s.f_blocks - s.f_bfree
    return int((used + s.f_bavail) * percent // 100 - used) * s.f_frsize


def fill(node, percent):
    with open(node.data + "/../other", "ab") as f:
        os.posix_fallocate(f.fileno(), f.tell(), bytes_until(node, percent))


def is_relieved(node, percent=90):
    until(lambda: bytes_until(node, percent) >= -4096, f"the disk stays above {percent} %")


@scenario("the oldest segments of marked topics go, as few as needed and none that is too young")
def _():
    spared = {"orders": SEGMENTS, "compacted": {**MARKED, "cleanup_policy": "compact,delete"},
              "kept": {**MARKED, "cleanup_policy": ""}}
    with broker("log.cleaner.enable=false") as b:
        for topic, keys in spared.items():
            b.create(topic, **keys)
            write(b, topic, 100, 2)
        for topic, hours, count in (("older", 50, 8), ("old", 2, 2)):
            b.create(topic, **MARKED)
            write(b, topic, hours, count)
        write(b, "old", 0, 2)
        write(b, "old", 2)
        step("after a restart the logs are closed, and only indexes tell their ages")
        b.restart()
        fill(b, 93)
        is_relieved(b)
        until(lambda: "last of older-0" in b.try_rollway("cluster", "health").stdout, "silence")
        assert 2 <= b.start_of("older") <= 5, b.start_of("older")
        same(0, b.start_of("old"))

        step("no deletion is enough")
        b.restart()
        before = b.start_of("older")
        b.rollway("cluster", "config", "set", "rollway.disk.free.bytes.min=1000000000")
        until(lambda: [b.start_of("older"), b.start_of("old")] == [8, 2], "old records stay")
        stays(lambda: b.start_of("old") == 2, "a young record is deleted", 1)
        same([0, 0, 0], [b.start_of(topic) for topic in spared])
        same(10 - before, b.metric(DELETED) // len(RECORD))


@scenario("neither the default segment size nor a future timestamp keeps old records")
def _():
    with broker() as b:
        b.create("logs", rollway_pressure_retention_ms=HOUR_MS,
                 message_timestamp_after_max_ms=1000 * HOUR_MS)
        write(b, "logs", -100)
        write(b, "logs", 2, 6)
        write(b, "logs", 0)
        b.stop()
        os.utime(b.segments("logs")[0], (0, time.time() - 7200))
        b.start()
        write(b, "logs", 0)
        fill(b, 92)
        is_relieved(b)
        assert 0 < b.start_of("logs") <= 7


@scenario("a marked topic with nothing to delete is throttled and rejected before other topics")
def _():
    def response(topic):
        got = b.ask("Produce", 8, **produce_request(topic, {0: ["record"]}))
        return errors(got), got["throttle_time_ms"] > 0

    with broker() as b:
        b.create("orders")
        b.create("logs", **MARKED)
        for topic in ("orders", "logs"):
            write(b, topic, 0)
        for percent, wanted in ((92, []), (94.1, ["KAFKA_STORAGE_ERROR"])):
            fill(b, percent)
            until(lambda: response("logs") == (wanted, True), f"no effect at {percent} %")
            same(([], False), response("orders"))
        until(lambda: b.metric(DISK_FULL), "health does not report it")
        os.remove(b.data + "/../other")
        until(lambda: response("logs") == ([], False) and not b.metric(DISK_FULL), "no end")


@scenario("a flood into a marked topic is stopped in time, however fast it comes")
def _():
    data = batch([RECORD[:60000]])
    with broker("rollway.disk.warn.percent=80") as b:
        b.create("orders")
        b.create("logs", **MARKED)
        fill(b, 70)
        while not errors(b.ask("Produce", 8, **produce_request("logs", {0: data}))):
            assert bytes_until(b, 97) > 0, "the flood has passed the brake"
        write(b, "orders", 0)


@scenario("what the bucket has goes first, and a tiered topic loses nothing")
def _():
    bucket = Bucket()
    with broker(*bucket.settings()) as b:
        b.create("logs", **MARKED)
        write(b, "logs", 50, 8)
        b.create("tiered", remote_storage_enable="true", **MARKED)
        write(b, "tiered", 2, 8)
        until(lambda: bucket.records() and b.metric("rollway_cold_lag_bytes ") < MIB, "no upload")
        fill(b, 93)
        is_relieved(b)
        same(0, b.metric(DELETED))
        b.restart()  # or it would wait for the space that the next filling takes
        with bucket.spoiled("away"):
            write(b, "tiered", 100, 2)
            fill(b, 94)
            is_relieved(b)
        assert b.start_of("logs") > 0
        same(10, len(b.read("tiered")))


@scenario("a flood of logs on a follower's small disk stops no orders")
def _():
    c = Cluster(start=False, combined=True, **KEYS)
    with small_disk(64) as disk, contextlib.ExitStack() as stack:
        c[3].data = disk + "/data"
        stack.callback(c[3].kill)
        c.start()
        c.create("orders", min_insync_replicas=3)
        c.create("logs", min_insync_replicas=3, **MARKED)
        fill(c[3], 80)
        for _ in range(10):
            write(c, "logs", 2, 2)
            c.write("orders", ["order"])
            is_relieved(c[3], 93)
        is_reported(c, c[3], "deleted_early")
        same([0, 0], [c.start_of("logs"), c[1].metric(DELETED)], "what the leader has deleted")
        step("DeleteRecords waits until the follower has stored it, though it lacks the records")
        same(("NONE", 1), c[1].delete_records("logs", 0, 1))
        step("the follower crashes, is elected, and hands over to a replica with all records")
        c[3].kill()
        assert "\nlogs 0 1\n" in text_of(c[3].data + "/log-start-offset-checkpoint")
        c[3].start()
        c.settled("logs")
        c.reassign("logs", {0: [3, 1, 2]})
        until(lambda: c.elect("logs", [0]) == {0: "NONE"}, "it is not elected")
        stays(lambda: c.start_of("logs") == 1, "consumers skip records that others have", 2)
        c[3].says("cause=replica_lacks_records")
        c.settled("logs")
        same(10, len(c.equal_replicas("orders")[0]))
        step("with room on its disk, it is copied again")
        c.configure("logs", min_insync_replicas=2)
        os.remove(disk + "/other")
        c[3].says("copying a log again")
        c.settled("logs")
        c.lead("logs", {0: 3})
        same(1, c.start_of("logs"))
        until(lambda: "lacks_records" not in str(health(c)), "health still warns")
        c[3].stop()


@scenario("the lead passes two shortened replicas, and reaches the one with all records")
def _():
    c = Cluster(auto_leader_rebalance_enable="false")
    c.create("logs", [(1, 2, 3)], min_insync_replicas=2, **SEGMENTS)
    write(c, "logs", 2, 4)
    c.reassign("logs", {0: [3, 2, 1]})
    for node in c[2], c[3]:
        node.stop()
        for name in f"{0:020}.*", ".rollway-*":
            for path in glob.glob(f"{node.data}/logs-0/{name}"):
                os.remove(path)
        with open(node.data + "/logs-0/leader-epoch-checkpoint", "w") as f:
            f.write("0\n1\n0 1\n")
        node.start()
        c.settled("logs")
    until(lambda: c.elect("logs", [0]) == {0: "NONE"}, "node 3 is not elected")
    stays(lambda: c.start_of("logs") == 0, "consumers skip records that node 1 has", 2)


@scenario("a shortened leader costs the other replicas nothing, also after the setting is removed")
def _():
    c = Cluster(start=False, **KEYS)
    with small_disk(64) as disk, contextlib.ExitStack() as stack:
        c[3].data = disk + "/data"
        stack.callback(c[3].kill)
        c.start()
        c.create("logs", [(1, 2, 3)], **MARKED)
        write(c, "logs", 2)
        c[2].stop()
        write(c, "logs", 2, 7)
        fill(c[3], 93)
        is_relieved(c[3])
        os.remove(disk + "/other")
        c.rollway("topic", "alter", "logs", "--delete", "rollway.pressure.retention.ms")
        c[3].stop()
        c[3].start()
        c.formed()
        until(lambda: 3 in c.partitions("logs")[0].isr, "node 3 does not rejoin")
        c[1].stop()
        step("a follower returns whose log ends below the leader's start")
        c[2].start()
        c.formed()
        is_reported(c, c[2], "records_set_aside")
        [aside] = glob.glob(c[2].data + "/logs-0.*-stray")
        with open(f"{aside}/{0:020}.log", "rb") as f:
            assert RECORD in f.read()
        step("that follower does not pass the start on either, even after a crash")
        c[1].start()
        c.formed()
        c.settled("logs")
        c[2].kill()
        c[2].start()
        c.formed()
        for leader in (2, 1):
            c.settled("logs")
            c.lead("logs", {0: leader})
            c.write("logs", ["new"])
        same(0, c.start_of("logs"))
        c[3].stop()


main()
