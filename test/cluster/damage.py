#!/usr/bin/python3
"""Replicas whose files are damaged, trimmed or missing."""

import contextlib
import glob
import os
import re
import shutil
import time

from kit import PATIENCE, Cluster, errors, main, numbered, same, scenario, stays, step, until
from kit import batch, values
from kit.ailments import FAIL, HANG, NO_SPACE, READS, SYNCS, WRITES, ailing, full_disk
from kit.clients import Writer, check
from kit.ending import remove
from kit.group_requests import commit
from kit.health import health, is_healthy, is_missed, is_named, is_reported
from kit.relays import Relays


def content(node):
    with open(node.segments("t")[0], "rb") as f:
        return f.read().rstrip(b"\0")


def overwrite(node, near, shift, length):
    at = content(node).index(near.encode()) + shift
    with open(node.segments("t")[0], "r+b") as f:
        f.seek(at)
        f.write(b"\xa5" * length)


def remove_with_its_entries(segment):
    """Then the repair cannot write the batches into their old places."""
    os.remove(segment)
    os.remove(segment.replace(".log", ".batchindex"))


def write_batches(c):
    for i in range(10):
        c.write("t", numbered(f"batch{i}", 5))
    return [v for i in range(10) for v in numbered(f"batch{i}", 5)]


@scenario("damage in a leader and in a follower is found and repaired before anybody reads")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)])
    written = write_batches(c)
    whole = content(c[3])
    step("a bit of a record on the leader; several batches with their headers on a follower")
    overwrite(c[1], "batch2-3", 0, 1)
    overwrite(c[2], "batch5-0", 0, 400)
    until(lambda: content(c[1]) == whole == content(c[2]), "the replicas are not repaired")
    same(written, values(c.equal_replicas("t")[0]), "the records")


@scenario("a lone leader stores no retry of a corrupt batch twice, whatever its timestamp")
def _():
    once = batch([b"stored once"], None, [int(time.time() * 1000) + 1800000], 7, 0, 0)
    c = Cluster()
    c.create("t", [(1, 2)], min_insync_replicas=1)
    c.at_leader("t", 0, lambda node: node.produce("t", 0, once))
    c[2].stop()
    c.write("t", ["later"])
    c[1].stop()
    with open(c[1].segments("t")[0], "r+b") as f:
        f.seek(50)  # the last byte of the producer id
        f.write(b"\x09")
    for path in glob.glob(c[1].data + "/t-0/*.snapshot") + glob.glob(c[1].data + "/t-0/.*resume"):
        os.remove(path)
    c[1].start()
    is_named(c, "idempotent producers .* wait for the repair")
    same("NOT_ENOUGH_REPLICAS", c[1].produce("t", 0, once)[0], "a retry while node 2 is down")
    c[2].start()
    same(("NONE", 0), until(lambda: (got := c[1].produce("t", 0, once))[0] == "NONE" and got,
                            "the retry waits for ever"))


@scenario("a consumer retries corruption in the leader until the other replicas have been asked")
def _():
    def final_error(offset):
        def attempt():
            error = c[1].fetch("t", 0, offset)[0]
            return error != "NOT_LEADER_OR_FOLLOWER" and error

        return until(attempt, "the consumer retries for ever")

    c = Cluster(rollway_scrub_bytes_per_second=0)
    c.create("t", [(1, 2)], rollway_search="off", index_interval_bytes=200)
    write_batches(c)
    for node in (c[2], c[1]):
        node.stop()
        overwrite(node, "batch4-3", 0, 1)
    overwrite(c[1], "batch1-3", 0, 1)
    for node in (c[1], c[2]):
        node.start()
    c.settled("t")
    c.lead("t", {0: 1})
    same("NONE", final_error(5), "the batch that node 2 has")
    same("CORRUPT_MESSAGE", final_error(20), "the batch that no replica has")


@scenario("a consumer does not retry corruption for as long as a repair waits for silent replicas")
def _():
    c = Cluster(size=4, rollway_scrub_bytes_per_second=0, broker_session_timeout_ms=120000)
    c.create("t", [(1, 2, 3, 4)], rollway_search="off", index_interval_bytes=200)
    write_batches(c)
    c[1].stop()
    overwrite(c[1], "batch1-3", 0, 1)
    c[1].start()
    c.settled("t")
    c.lead("t", {0: 1})
    for i in (2, 3, 4):
        c[i].pause()
    same("NOT_LEADER_OR_FOLLOWER", c[1].fetch("t", 0, 5)[0], "the first response")
    until(lambda: c[1].fetch("t", 0, 5)[0] == "CORRUPT_MESSAGE", "the consumer retries for ever")
    same(False, "cause=log_damaged" in c[1].log(), "the attempt to repair the batch has ended")
    for i in (2, 3, 4):
        c[i].resume()
    until(lambda: c[1].fetch("t", 0, 5)[0] == "NONE", "the batch is not repaired")


@scenario("old segments that are removed from a running leader are copied from the other replicas")
def _():
    c = Cluster(rollway_scrub_bytes_per_second=0)
    c.create("t", [(1, 2, 3)], segment_bytes=1024)
    written = numbered("x" * 600, 40)  # so many segments that the first ones have no descriptors
    for value in written:
        c.write("t", [value])
    removed = c[1].segments("t")[0:3:2]
    for segment in removed:
        for path in glob.glob(segment.removesuffix("log") + "*"):
            os.remove(path)
    c[1].fetch("t", 0, 2)
    until(lambda: all(os.path.exists(path) and os.path.getsize(path) for path in removed),
          "the segments are not repaired")
    c.settled("t")
    same(written, values(c.equal_replicas("t")[0]), "the records")
    assert "cause=log_failed" not in c[1].log()


@scenario("a leader resigns if the end of its log is unreadable when a repair reopens it")
def _():
    c = Cluster(rollway_scrub_bytes_per_second=0)
    c.create("t", [(1, 2, 3)], segment_bytes=1024)
    written = numbered("x" * 600, 40)
    for value in written:
        c.write("t", [value])
    first, *_, last = c[1].segments("t")
    os.truncate(last, 100)
    os.remove(first)
    c[1].fetch("t", 0, 0)
    c[1].says("records are missing that were on the disk")
    c.write("t", ["next"])
    same([*written, "next"], values(c.read("t")), "the records")
    c.settled("t")


@scenario("a leader resigns if it has no space for a repair", long=True)
def _():
    c = Cluster(rollway_scrub_bytes_per_second=0)
    c.create("t", [(1, 2, 3)], segment_bytes=1024)
    written = numbered("x" * 600, 3)
    for value in written:
        c.write("t", [value])
    first = c[1].segments("t")[0]
    with ailing(c[1], WRITES, NO_SPACE, [first]):
        os.truncate(first, 100)
        c[1].fetch("t", 0, 0)
        until(lambda: c.partitions("t")[0].leader in (2, 3), "broker 1 keeps the leadership")
        same(written, values(c.read("t")), "the records")


@scenario("a backup repairs replicas that are all damaged in the same place")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)])
    write_batches(c)
    c[1].rollway("cluster", "backup", "backup")
    whole = content(c[1])
    for node in c.brokers:
        node.stop()
        overwrite(node, "batch2-3", 0, 100 * node.id)
    for node in c.brokers:
        node.start()
    for node in c.brokers:
        node.says("cause=log_damaged")
    c.settled("t")
    c[1].rollway("cluster", "restore", "backup", "t", "-y")
    same([whole] * 3, [content(node) for node in c.brokers])


@scenario("replicas that are all damaged, each in another place, repair each other")
def _():
    c = Cluster()
    topics = {"t": "delete", "compacted": "compact"}
    written = [v.ljust(3000, ".") for v in numbered("v", 21)]
    for topic, policy in topics.items():
        c.create(topic, [(1, 2, 3)], segment_bytes=16384, cleanup_policy=policy)
        for number, value in enumerate(written):
            c.write(topic, [value], key=str(number))
    c.kill()
    for node in c.brokers:
        overwrite(node, f"v-{node.id}.", 0, 1)
        os.remove(node.segments("t")[node.id])
        remove_with_its_entries(node.segments("compacted")[node.id])
    c.start()
    for topic in topics:
        for node in c.brokers:
            verify = ("log", "verify", f"{node.data}/{topic}-0")
            until(lambda: node.try_rollway(*verify).returncode == 0, f"{topic} of {node}")
    is_healthy(c)
    for topic in topics:
        same(written, values(c.equal_replicas(topic)[0]), topic)


def keys_of(c):
    """Also writes, so that the cleaner has a reason to run."""
    c.write("t", ["x" * 500], key="filler")
    return [(r.key, r.value) for r in c.read("t") if r.key != "filler"]


def make_former_copy(node):
    folder = node.data + "/t-0"
    with open(folder + "/partition.metadata") as f:
        os.rename(folder, f"{folder}.{f.read().split()[-1]}-stray")


def leave_only_a_former_copy(delete_retention_ms, compacted):
    """Broker 1 compacts a key away, and loses the segment that had its value. Broker 2 has never
    compacted, and is copied anew."""
    c = Cluster(start=False, log_cleaner_backoff_ms=50)
    c[2].keys["log.cleaner.enable"] = "false"
    c.start()
    eager = {"min_cleanable_dirty_ratio": 0.01, "delete_retention_ms": delete_retention_ms}
    small = {"segment_bytes": 16384, "min_insync_replicas": 1}
    c.create("t", [(1, 2)], cleanup_policy="compact", segment_ms=100, **eager, **small)
    c.write("t", ["doomed"], key="deleted")
    c.write("t", ["alive"], key="kept")
    for key in "ab":  # they keep the tombstone out of the first segment
        c.write("t", ["x" * 10000], key=key)
    c.write("t", [None], key="deleted")
    until(lambda: [k for k in keys_of(c) if k[0] == "deleted"] == compacted, "no compaction")
    c[2].stop()
    c.settled("t")
    c[1].stop()
    os.remove(c[1].segments("t")[0])
    make_former_copy(c[2])
    c[1].start()
    c.formed()
    c.settled("t", {0: 1})  # only a leader takes a former copy's batches
    c[2].start()
    return c


@scenario("a former copy that could bring a deleted key back is taken only on the operator's order")
def _():
    c = leave_only_a_former_copy(100, [])
    is_named(c, "deleted keys could come back")
    assert "repaired damage" not in c[1].log()
    order = re.search(r"topic give-up t -p 0 --offsets 0-\d+", str(health(c)["problems"]))
    c.rollway(*order[0].split(), "--yes")
    assert ("kept", "alive") in keys_of(c)


@scenario("a corrupt former copy does not keep a leader from being copied again", long=True)
def _():
    c = Cluster(start=False, log_cleaner_backoff_ms=50)
    c[1].keys["log.cleaner.enable"] = c[2].keys["log.cleaner.enable"] = "false"
    c.start()
    c.create("t", [(1, 2, 3)], cleanup_policy="compact", segment_bytes=16384,
             min_cleanable_dirty_ratio=0.01, delete_retention_ms=100, min_insync_replicas=1)
    for key, value in [("deleted", "x" * 500), ("kept", "alive"), ("deleted", None)]:
        c.write("t", [value], key=key)

    def has_dropped_tombstone():
        c.write("t", ["x" * 10000], key="filler")
        return b"deleted" not in content(c[3])
    until(has_dropped_tombstone, "no compaction")
    for node in (3, 2, 1):
        c[node].stop()
    step("the leader loses two batches, of which the former copy has only the first")
    remainder = content(c[1]).partition(b"alive")[2] + b"\0"
    with open(c[1].segments("t")[0], "wb") as f:
        f.write(b"\xa5" * 100 + remainder)
    os.remove(c[1].segments("t")[0].replace(".log", ".batchindex"))
    overwrite(c[2], "alive", 0, 1)
    make_former_copy(c[2])
    c[1].start()
    c[2].start()
    c[2].says("cannot copy a partition")
    c[3].start()
    c[1].says("began a log anew")
    c.settled("t")
    same([("kept", "alive")], keys_of(c))


@scenario("a batch of a former copy replaces one that compaction has emptied", long=True)
def _():
    c = Cluster(start=False, log_cleaner_backoff_ms=50)
    c[2].keys["log.cleaner.enable"] = "false"
    c.start()
    c.create("t", [(1, 2, 3)], cleanup_policy="compact", segment_bytes=16384,
             min_cleanable_dirty_ratio=0.01, min_insync_replicas=1)
    c.write("t", ["outdated"], key="kept")
    c[2].stop()
    for value in ("outdated", "alive"):
        c.write("t", [value], key="kept")

    def are_compacted():
        c.write("t", ["x" * 10000], key="filler")
        return b"outdated" not in content(c[1]) + content(c[3])
    until(are_compacted, "no compaction")
    for node in (3, 1):
        c[node].stop()
    step("the leader's emptied first batch is corrupt")
    with open(c[1].segments("t")[0], "r+b") as f:
        f.seek(27)  # the first byte of a timestamp, which does not depend on the date
        f.write(b"\xa5")
    make_former_copy(c[2])
    c[1].start()
    c[2].start()
    c[1].says("repaired damage with the batches of another replica")
    c[3].start()
    c.settled("t")
    until(lambda: keys_of(c) == [("kept", "alive")], "the outdated value stays")


def stop_with_a_gap():
    """The first segment of each replica has records at the offsets 0, 2 and 3."""
    c = Cluster(log_cleaner_backoff_ms=50)
    c.create("t", [(1, 2, 3)], cleanup_policy="compact", segment_bytes=16384,
             min_cleanable_dirty_ratio=0.01, min_insync_replicas=1)
    for key, value in [("a", "first"), ("b", "outdated"), ("b", "alive"), ("c", "last")]:
        c.write("t", [value], key=key)

    def are_compacted():
        c.write("t", ["x" * 10000], key="filler")
        return all(b"outdated" not in content(node) for node in c.brokers)
    until(are_compacted, "no compaction")
    for node in (3, 2, 1):
        c[node].stop()
    return c


def has_all_records(c):
    c.settled("t")
    records = [(r.offset, r.value) for r in c.read("t") if r.key != "filler"]
    same([(0, "first"), (2, "alive"), (3, "last")], records)


def offer_a_corrupt_offset(offset):
    """Broker 3 stays down."""
    c = stop_with_a_gap()
    step("broker 2 has only the first batch, at an offset within the leader's corruption")
    first = content(c[2]).partition(b"first")[0] + b"first\0"
    with open(c[2].segments("t")[0], "wb") as f:
        f.write(offset.to_bytes(8, "big") + first[8:])
    make_former_copy(c[2])
    overwrite(c[1], "alive", 0, 1)
    c[1].start()
    c[2].start()
    c[2].says("cannot copy a partition")
    return c


@scenario("a leader does not take a former copy's unconfirmed offset", long=True)
def _():
    c = offer_a_corrupt_offset(1)
    c[3].start()
    has_all_records(c)


@scenario("a leader does not take a former copy's unconfirmed offset that fits", long=True)
def _():
    c = offer_a_corrupt_offset(2)
    c[3].start()
    has_all_records(c)


@scenario("an unconfirmed last copy is not taken if the corrupt header differs", long=True)
def _():
    c = offer_a_corrupt_offset(2)
    overwrite(c[3], "alive", 0, 1)
    c[3].start()
    is_named(c, "^broker 1: .*no replica has them")
    assert "repaired damage" not in c[1].log()


@scenario("the last batch of a former copy is taken, because its entry confirms it", long=True)
def _():
    c = stop_with_a_gap()
    step("broker 2 has lost what follows the batch that the leader and broker 3 have lost")
    os.truncate(c[2].segments("t")[0], content(c[2]).index(b"alive") + len("alive") + 1)
    make_former_copy(c[2])
    for node in c[1], c[3]:
        overwrite(node, "alive", -68, 30)
    c[1].start()
    c[2].start()
    c[1].says("repaired damage with the batches of another replica")
    c[3].start()
    has_all_records(c)


@scenario("batches that equal their entries are taken, although a tombstone was dropped", long=True)
def _():
    def are_compacted():
        c.write("t", ["x" * 10000], key="filler")
        return "deleted" not in dict(keys_of(c)) and b"outdated" not in content(c[2])

    c = Cluster(log_cleaner_backoff_ms=50)
    c.create("t", [(1, 2)], cleanup_policy="compact", segment_bytes=16384, delete_retention_ms=100,
             min_cleanable_dirty_ratio=0.01, min_insync_replicas=1)
    alive = "alive".ljust(10000, ".")
    for key, value in [("a", "first"), ("b", "outdated"), ("b", alive), ("c", "x" * 10000)]:
        c.write("t", [value], key=key)
    c.write("t", [None], key="deleted")
    until(are_compacted, "no compaction")
    for node in (2, 1):
        c[node].stop()
    step("broker 2 has the offsets 0 and 2, and has lost the segment after them")
    os.remove(c[2].segments("t")[1])
    make_former_copy(c[2])
    os.truncate(c[1].segments("t")[0], 0)
    c[1].start()
    c[2].start()
    c[1].says("repaired damage with the batches of another replica")
    same([(0, "a"), (2, "b"), (3, "c")], [(r.offset, r.key) for r in c.read("t")][:3])


@scenario("a value that a repair brings back goes again before its tombstone")
def _():
    c = leave_only_a_former_copy(3600000, [("deleted", None)])
    c[1].says("repaired damage with the batches of another replica")
    c.settled("t", {0: 1})
    until(lambda: ("deleted", "doomed") not in keys_of(c), "the value stays")
    assert ("kept", "alive") in keys_of(c)


@scenario("a repair that the disk does not keep is reported, and not repeated without a pause")
def _():
    c = Cluster()
    c.create("t", [(1, 2)], min_insync_replicas=1)
    write_batches(c)
    size = 12 + int.from_bytes(content(c[1])[8:12], "big")
    c[2].stop()
    c.settled("t")
    c[1].stop()
    overwrite(c[1], "batch0-3", 0, 1)
    for snapshot in glob.glob(c[1].data + "/t-0/*.snapshot"):  # each repair then reopens the log
        os.remove(snapshot)
    c[1].start()
    is_reported(c, c[1], "log_damaged")
    with ailing(c[1], WRITES, f"retval={size}", c[1].segments("t")[:1]):
        c[2].start()
        is_named(c, "the repair has failed: corrupt data")
    is_healthy(c)


@scenario("damage is not given up while a replica that may have the records is away")
def _():
    c = Cluster(rollway_log_pool_bytes=0)
    c.create("t", [(1, 2, 3)])
    written = write_batches(c)
    c[3].stop()
    for node in c.brokers:
        overwrite(node, "batch2-3", 0, 1)
    is_reported(c, c[1], "log_damaged")
    order = ("topic", "give-up", "t", "-p", 0, "--offsets", "10-14", "--yes")
    assert "broker 3 may have" in c[1].try_rollway(*order).stderr
    c[3].start()
    c.settled("t")
    c.rollway(*order)
    for node in c[2], c[3]:  # a follower may find its own damage only now
        node.says("repaired damage with the batches of another replica")
    is_healthy(c)
    same(written[:10] + written[15:], values(c.equal_replicas("t")[0]), "the records")


@scenario("the lead does not wander when all replicas lack the same segment")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)], segment_bytes=16384)
    for value in numbered("v", 12):
        c.write("t", [value.ljust(3000, ".")])
    for node in c.brokers:
        node.stop()
    for node in c.brokers:
        os.remove(node.segments("t")[0])
        node.start()
    c.formed()
    before = c.settled("t")
    is_reported(c, c[before[0].leader], "log_damaged")
    stays(lambda: c.partitions("t") == before, "the partition changes", 3)


@scenario("a coordinator that meets damage goes on when it is repaired")
def _():
    c = Cluster(offsets_topic_num_partitions=1)
    c.create("t")
    for group in ("first-group", "second-group"):
        offset = commit(group, "t", {0: 7})
        until(lambda: not errors(c.coordinator(group).ask("OffsetCommit", 8, **offset)), "commit")
    p = c.settled("__consumer_offsets")[0]
    node = next(n for n in c.brokers if n.id != p.leader)
    with open(node.segments("__consumer_offsets")[0], "r+b") as f:
        f.seek(f.read().index(b"first-group"))
        f.write(b"?")
    c.lead("__consumer_offsets", {0: node.id})
    until(
        lambda: not errors(node.ask("OffsetFetch", 7, 5, group_id="first-group", topics=None)),
        "the coordinator does not load its log again",
        PATIENCE / 2,
    )
    same({0: 7}, c.committed("first-group", "t", [0]), "the offset")


@scenario("damage that no other replica can repair is reported")
def _():
    c = Cluster(rollway_log_pool_bytes=0)  # a log's tail in memory would be an intact copy
    c.create("t", [(1, 2)])
    write_batches(c)
    for node in (c[1], c[2]):
        overwrite(node, "batch2-3", 0, 1)
    is_reported(c, c[1], "log_damaged")
    c.delete("t")
    is_healthy(c)


@scenario("a repair that finds the other replica down does not wait for the next round")
def _():
    c = Cluster(rollway_scrub_bytes_per_second=4000)  # it rests for minutes
    c.create("t", [(1, 2)], index_interval_bytes=200)  # a start reads only the last batches
    write_batches(c)
    c[2].stop()
    c[1].stop()
    overwrite(c[1], "batch0-3", 0, 1)
    c[1].start()
    is_reported(c, c[1], "log_damaged")
    c[2].start()
    c[1].says("repaired damage with the batches of another replica")


@scenario("a leader that could not read its producer state repairs it before writes resume")
def _():
    c = Cluster()
    c.create("t", [(1, 2)], min_insync_replicas=2)
    write_batches(c)
    whole = content(c[1])
    for node in c[2], c[1]:
        node.stop()
    for snapshot in glob.glob(c[1].data + "/t-0/*.snapshot"):
        os.remove(snapshot)
    overwrite(c[1], "batch2-3", 0, 1)
    c[1].start()
    until(lambda: c[1].get("/readyz")[0] == 200, "node 1 does not start")
    until(lambda: c[1].produce("t", 0, ["alone"], acks=1)[0] == "NONE", "node 1 does not lead")
    c[2].start()
    c.write("t", ["next"])
    assert content(c[1]).startswith(whole), "it accepted a write before the repair"


@scenario("a log is not closed as idle while its repair waits for a slow replica")
def _():
    c = Cluster(rollway_log_idle_ms=200)
    c.create("t", [(1, 2)], segment_bytes=1024)
    for value in numbered("x" * 600, 4):
        c.write("t", [value])
    c[1].stop()
    lost = c[1].segments("t")[1]
    remove_with_its_entries(lost)
    c[1].start()
    c[2].pause()
    c[1].says("found damage in a log")
    time.sleep(1.5)  # an idle log would be closed by now
    c[2].resume()
    until(lambda: os.path.exists(lost), "the segment is not repaired")
    assert "could not mend a log" not in c[1].log()


@scenario("a leader with damage resigns when it cannot connect to its in-sync follower", long=True)
def _():
    relays = Relays()
    c = Cluster(network=relays, rollway_log_pool_bytes=0)
    c.create("t", [(1, 2)], min_insync_replicas=1)
    written = write_batches(c)
    relays.cuts = {(c[1], c[2], "INNER")}
    overwrite(c[1], "batch1-3", 0, 1)
    c[1].says("found damage in a log")
    c[1].says("broker 2 may have them")
    until(lambda: c[1].fetch("t", 0, 5) and c.partitions("t")[0].leader == 2, "broker 1 leads on")
    same(written, values(c.read("t")), "the records")


@scenario("a leader hands over when its damage is in records that the others have deleted")
def _():
    c = Cluster(rollway_log_pool_bytes=0)
    c.create("t", [(1, 2)], min_insync_replicas=1)
    written = write_batches(c)
    step("node 1 misses the deletion, and is elected all the same")
    c[1].stop()
    c.settled("t")
    c.at_leader("t", 0, lambda node: node.delete_records("t", 0, 15))
    c[2].stop()
    c[1].start()
    c.formed()
    until(lambda: c.elect("t", [0], unclean=True) and c.partitions("t")[0].leader == 1, "no leader")
    c[2].start()
    c.settled("t")
    overwrite(c[1], "batch1-3", 0, 1)
    until(lambda: c[1].fetch("t", 0, 5) and c.start_of("t") == 15, "consumers stay at the damage")
    same(written[15:], values(c.read("t")), "the records")


@scenario("a replica that cannot cut its log for the damage in it is copied anew")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)], index_interval_bytes=200)
    written = write_batches(c)
    for node in c[2], c[3]:
        node.stop()
    for i in range(20):
        same("NONE", c[1].produce("t", 0, numbered(f"alone{i}", 5), acks=1)[0])
    c[1].stop()
    overwrite(c[1], "batch9-0", -67, 400)  # from the header of the last batch that stays
    with open(c[1].segments("t")[0].replace(".log", ".batchindex"), "r+b") as f:
        os.pwrite(f.fileno(), bytes(3 * 32), 9 * 32)  # or their entries would show where to cut
    for node in c[2], c[3]:
        node.start()
    c.settled("t")
    c.write("t", ["after"])
    c[1].start()
    same([*written, "after"], values(c.equal_replicas("t")[0]), "the records")


@scenario("a replica whose directory was deleted is copied anew")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)])
    written = write_batches(c)
    c[2].stop()
    shutil.rmtree(os.path.join(c[2].data, "t-0"))
    c[2].start()
    same(written, values(c.equal_replicas("t")[0]), "the records")


@scenario("replicas whose files vanish step back, as leaders and as followers, until a restart")
def _():
    def goes_on_without(node, partition):
        c[c.partitions("t")[partition].leader].produce("t", partition, ["probe"], ms=200)
        return node.id not in c.partitions("t")[partition].isr

    c = Cluster(replica_lag_time_max_ms=3600000)
    c.create("t", [(1, 2, 3), (2, 1, 3)])
    for partition in (0, 1):
        c.write("t", ["before"], partition)
        remove(os.path.join(c[1].data, f"t-{partition}"))
        until(lambda: goes_on_without(c[1], partition), f"node 1 stays in sync in {partition}")
        c.write("t", ["after"], partition)
    is_reported(c, c[1], "log_failed")
    c[1].kill()
    c[1].start()
    for records in c.equal_replicas("t").values():
        same(["before", "after"], [v for v in values(records) if v != "probe"], "the records")


@scenario("replicas whose syncs fail for a while return by themselves, and lead again")
def _():
    c = Cluster(replica_lag_time_max_ms=3600000)
    c.create("t", [(1, 2, 3), (2, 1, 3)])
    writer = Writer(c, "t", 2)
    writer.goes_on()
    with ailing(c[1], SYNCS, FAIL, c[1].segments("t", 0) + c[1].segments("t", 1)):
        until(lambda: all(1 not in p.isr for p in c.partitions("t")), "node 1 stays in sync")
        is_reported(c, c[1], "log_failed")
        writer.goes_on()
    c.settled("t")
    c.lead("t", {0: 1})
    writer.goes_on()
    check(c, "t", [writer])
    is_healthy(c)


@scenario("a partition returns by itself when the syncs of all its replicas have failed", FAIL)
@scenario("it also returns when the file systems had called those syncs unknown", "error=ENOSYS")
def _(failure):
    c = Cluster()
    c.create("t", [(1, 2, 3)])
    writer = Writer(c, "t", 1)
    writer.goes_on()
    with contextlib.ExitStack() as stack:
        for node in c.brokers:
            stack.enter_context(ailing(node, SYNCS, failure, node.segments("t")))
        until(lambda: len(c.partitions("t")[0].isr) < 2, "the logs do not fail")
    writer.goes_on()
    c.settled("t")
    check(c, "t", [writer])
    # If a log was still down at the election, a follower keeps the unacknowledged end that it cuts.
    for node in c.brokers:
        for aside in glob.glob(node.data + "/t-0.*-stray"):
            node.says("the leader was elected while a replica was away")
            shutil.rmtree(aside)
    is_healthy(c)


@scenario("a follower that cannot read its log leaves the in-sync set before anybody reads")
def _():
    c = Cluster(replica_lag_time_max_ms=3600000, rollway_search_default="off")
    c.create("t", [(1, 2, 3)])
    c.write("t", ["before"])
    with ailing(c[2], READS, FAIL, [c[2].first_segment("t")]):
        c[2].says("cannot read a log")
        until(lambda: 2 not in c.partitions("t")[0].isr, "it stays in sync")
        is_reported(c, c[2], "log_failed")


@scenario("a leader whose repair hangs in a sync resigns, although other reads succeed", long=True)
def _():
    def has_resigned():
        with open(c[1].first_segment("t"), "rb") as f:  # only reads from the disk are timed
            os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        c[1].fetch("t", 0, 15)
        return c.partitions("t")[0].leader in (2, 3)

    c = Cluster(rollway_search_default="off")
    c.create("t", [(1, 2, 3)])
    written = write_batches(c)
    for large in numbered("x" * 500_000, 4):
        c.write("t", [large])
        written.append(large)
    with ailing(c[1], SYNCS, HANG, [c[1].first_segment("t")]):
        overwrite(c[1], "batch2-3", 0, 1)
        until(has_resigned, "it stays the leader")
        same(written, values(c.read("t")))


@scenario("the only replica reports that it cannot read its log before anybody reads")
def _():
    c = Cluster(rollway_search_default="off")
    c.create("t", [(1,)])
    c.write("t", ["before"])
    with ailing(c[1], READS, FAIL, c[1].segments("t")):
        c[1].says("cannot read a log")
        is_reported(c, c[1], "log_failed")


@scenario("a broker with a full disk steps back, and returns when there is room")
def _():
    def must_stay_free(size):
        key = {"name": "rollway.disk.free.bytes.min", "value": str(size)}
        broker = {"resource_type": 4, "resource_name": "1", "configs": [key]}
        same([], errors(c[1].ask("IncrementalAlterConfigs", 0, resources=[broker])), "errors")

    c = Cluster(replica_lag_time_max_ms=3600000)
    c.create("t", [(1, 2, 3), (2, 1, 3)])
    must_stay_free(1 << 60)
    until(lambda: c.partitions("t")[0].isr == [2, 3], "the full leader stays")
    for partition in (0, 1):
        c.write("t", ["meanwhile"], partition)
    is_reported(c, c[1], "disk_full")
    must_stay_free(0)
    is_healthy(c)
    for records in c.equal_replicas("t").values():
        same(["meanwhile"], values(records), "the records")


@scenario("a replica returns although its log was being cut when the disk got room", long=True)
def _():
    def has_deleted():
        topic = {"name": "t", "partitions": [{"partition_index": 0, "offset": 3}]}
        c[c.partitions("t")[0].leader].ask("DeleteRecords", 1, topics=[topic], timeout_ms=100)
        return c.start_of("t") == 3

    c = Cluster(replica_lag_time_max_ms=3600000, rollway_shards=1)
    for topic in ("t", "idle"):
        c.create(topic, [(1, 2, 3)])
    c.write("t", ["before"])
    with ailing(c[1], "/^(rename|unlink)", HANG, c[1].segments("t")):
        with full_disk(c[1]):
            c[1].says("cause=disk_full ")
            for topic in ("t", "idle"):
                until(lambda: c.partitions(topic)[0].isr == [2, 3], "the full leader stays")
            step("the others delete more than node 1 has, so it begins anew")
            c.write("t", ["missed", "missed too"])
            until(has_deleted, "the records are not deleted")
            until(lambda: glob.glob(f"{c[1].data}/t-0/{3:020}.*"), "the cut does not begin")
        step("the shard has seen the room when its other replica is back")
        c.settled("idle")
    c.settled("t")


@scenario("deleted records are gone from every replica, also from one that was away")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)])
    c.write("t", ["first"])
    c[3].stop()
    written = write_batches(c)
    is_missed(c, c[3])
    step("the log start moves into a batch, and the leader is killed at once")
    topic = {"name": "t", "partitions": [{"partition_index": 0, "offset": 13}]}
    answer = c[1].ask("DeleteRecords", 1, topics=[topic], timeout_ms=30000)
    same(0, answer["topics"][0]["partitions"][0]["error_code"], "the answer")
    c[1].kill()
    c[3].start()
    c[1].start()
    for leader in (2, 3, 1):
        c.lead("t", {0: leader})
        until(lambda: c[leader].offset("t", 0, -2)[1] == 13, f"node {leader} has another start")
        same(written[12:], values(c.read("t")), f"the records of node {leader}")


@scenario("what an unclean election gives up is put aside, also above a forgotten high watermark")
def _():
    c = Cluster(replica_high_watermark_checkpoint_interval_ms=3600000)
    topics = ("behind", "empty")
    for topic in topics:
        c.create(topic, [(1, 2)], min_insync_replicas=1)
    c.write("behind", ["on both"])
    c[2].stop()
    for topic in topics:
        c.write(topic, ["only on node 1"])
    c[1].kill()
    c[2].start()
    c.formed()
    for topic in topics:
        until(lambda: c.elect(topic, [0], unclean=True)[0] == "NONE", "no election")
    c[1].start()
    c.formed()
    for topic in topics:
        c.settled(topic)
        copies = glob.glob(f"{c[1].data}/{topic}-0.*-stray")
        same(1, len(copies), f"the copies of {topic}")
        assert "only on node 1" in c.rollway("log", "dump", "--records", copies[0])


main()
