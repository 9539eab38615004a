#!/usr/bin/env python3
"""A single broker whose logs are damaged: damage.py ROLLWAY. Speaks TAP."""

import glob
import json
import os
import random
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor

from kit import PATIENCE, Broker, errors, main, same, scenario, stays, step, text_of, until, values
from kit.ailments import SYNCS, ailing, take
from kit.broker import NO_SCRUBBER
from kit.group_requests import commit
from kit.kwire import batch
from kit.logs import Web
from kit.schemas import record, register
from kit.secured import Secured
from kit.txn_requests import Producer, corrupt_marker_after, fetch_committed, read_committed
from kit.txn_requests import visible

OFFSETS = "__consumer_offsets"
WRITTEN = [f"value-{i}-".ljust(3000, ".") for i in range(12)]


def with_records(*settings, **keys):
    """A batch for each record, and five of them in a segment. All are read from the files."""
    b = Broker("rollway.log.pool.bytes=0", *settings, http=True)
    b.create("t", segment_bytes=16384, **keys)
    for number, value in enumerate(WRITTEN):
        b.write("t", [value], key=str(number))
    return b


def flip(b, text, topic="t"):
    for path in b.segments(topic):
        with open(path, "r+b") as f:
            found = f.read()
            if text.encode() in found:
                at = found.index(text.encode())
                f.seek(at)
                f.write(bytes([found[at] ^ 1]))
                return
    raise AssertionError(f"no segment has {text}")


def is_named(b, offsets):
    until(
        lambda: f"offsets {offsets} are damaged" in b.try_rollway("cluster", "health").stdout,
        lambda: b.try_rollway("cluster", "health").stdout,
    )


def is_healthy(b):
    until(lambda: b.try_rollway("cluster", "health").returncode == 0, "the trouble stays")


def give_up(b, offsets, *more, **how):
    return b.rollway("topic", "give-up", "t", "-p", 0, f"--offsets={offsets}", "-y", *more, **how)


def without(*lost):
    return [v for i, v in enumerate(WRITTEN) if i not in lost]


@scenario("a wrong bit among the newest records costs one batch, and no offset is given twice")
def _():
    b = with_records()
    b.stop(signal.SIGKILL)
    flip(b, "value-10-")
    b.start()
    is_named(b, "10-10")
    same("CORRUPT_MESSAGE", b.fetch("t", 0, 10)[0])
    same(WRITTEN[11:], values(b.fetch("t", 0, 11)[1]))
    same(12, b.write("t", ["next"]))


@scenario("a reader gets the records up to damage that nobody has found yet, and then an error")
def _():
    b = with_records(NO_SCRUBBER)
    b.stop()
    flip(b, "value-2-")
    b.start()
    same(WRITTEN[:2], values(b.fetch("t")[1]))
    same("CORRUPT_MESSAGE", b.fetch("t", 0, 2)[0])
    is_named(b, "2-2")
    done = b.try_rollway("consume", "t", "-o", "start", "-e")
    assert done.returncode and "corrupt at offset 2" in done.stderr, done.stderr
    step("it is not forgotten, though nothing reads it again")
    b.restart(signal.SIGKILL)
    is_named(b, "2-2")


@scenario("a lost manifest is reported once, and costs no record")
def _():
    b = with_records()
    b.stop(signal.SIGKILL)
    os.remove(f"{b.data}/t-0/.rollway-manifest")
    for _ in range(2):
        b.start()
        same(WRITTEN, values(b.read("t")))
        b.stop()
    same(1, b.log().count("the manifest is missing or corrupt"), "warnings")


def lose_a_compacted_segment_and_the_manifest():
    b = with_records("log.cleaner.enable=false", cleanup_policy="compact")
    b.stop()
    for path in glob.glob(b.segments("t")[1].replace(".log", ".*")):
        os.remove(path)
    os.remove(f"{b.data}/t-0/.rollway-manifest")
    return b


@scenario("without a manifest, the closing entry shows that a compacted log has lost a segment")
def _():
    b = lose_a_compacted_segment_and_the_manifest()
    b.start()
    b.says("cause=log_damaged.*offsets 5-9")


@scenario("without batch indexes either, the offsets between the segments are named as unknown")
def _():
    b = lose_a_compacted_segment_and_the_manifest()
    for path in glob.glob(f"{b.data}/t-0/*.batchindex"):
        os.remove(path)
    b.start()
    same(without(*range(5, 10)), values(b.read("t")))
    warnings = [line for line in b.log().splitlines() if "were compacted or lost" in line]
    assert len(warnings) == 1 and "from=5 below=10" in warnings[0], b.log()


@scenario("after a restart the scrubber goes on where it was, and then reads what lies before")
def _():
    def stored_offset():
        with open(place, "rb") as f:
            return int.from_bytes(f.read()[20:28], "big")

    b = Broker("rollway.shards=1", NO_SCRUBBER)
    place = b.data + "/.rollway-scrubber"
    b.create("t", rollway_search="off")
    for number in range(16):
        b.write("t", [f"value-{number}-".ljust(600000, ".")])
    b.stop()
    b.start("rollway.scrub.bytes.per.second=400KiB")
    until(lambda: os.path.exists(place) and stored_offset() > 0, "no place is stored")
    b.stop()
    flip(b, "value-1-")
    flip(b, "value-14-")
    b.start("rollway.scrub.bytes.per.second=8MiB")
    is_named(b, "1-1, 14-14")
    assert b.log().index("14-14") < (b.log() + " 1-1").index(" 1-1"), b.log()


@scenario("the scrubber finds damage, and only that is given up while the broker runs")
def _():
    b = with_records()
    flip(b, "value-1-")
    flip(b, "value-7-")
    is_named(b, "1-1, 7-7")
    same(2, json.loads(give_up(b, "0-9", "--json"))["damaged_offsets"])
    same(without(1, 7), values(b.read("t")))
    same(2, len(glob.glob(f"{b.data}/t-0/*.log.removed")))
    is_healthy(b)
    b.restart(signal.SIGKILL)
    same(without(1, 7), values(b.read("t")))
    b.rollway("log", "verify", b.data)


@scenario("a missing segment is damage, and is given up only as a whole")
def _():
    for policy, segment in ("delete", 0), ("delete", 1), ("compact", 1):
        step(f"segment {segment} with the policy {policy}")
        with with_records("log.cleaner.enable=false", cleanup_policy=policy) as b:
            lost = range(5 * segment, 5 * segment + 5)
            b.stop()
            os.remove(b.segments("t")[segment])
            same(8, b.try_rollway("log", "verify", b.data).returncode)
            b.start()
            is_named(b, f"{lost[0]}-{lost[-1]}")
            give_up(b, lost[1], status=1)
            give_up(b, f"{lost[0]}-{lost[-1]}")
            same(without(*lost), values(b.read("t")))
            is_healthy(b)


@scenario("groups go on when the damage among their offsets is given up")
def _():
    b = with_records("offsets.topic.num.partitions=1")
    for group in ("first-group", "second-group"):
        offset = commit(group, "t", {0: 7})
        until(lambda: not errors(b.coordinator(group).ask("OffsetCommit", 8, **offset)), "commit")
    b.stop()
    flip(b, "first-group", OFFSETS)
    b.start()
    is_named(b, "0-0")
    b.rollway("topic", "give-up", OFFSETS, "-p", 0, "--offsets", 0, "--yes")
    asked = {"group_id": "second-group", "topics": None}
    until(lambda: not errors(b.ask("OffsetFetch", 7, **asked)), "no coordinator", PATIENCE / 2)
    same({0: 7}, b.committed("second-group", "t", [0]))


@scenario("intact records and nonsense are not given up")
def _():
    b = with_records()
    give_up(b, "0-11", status=1)
    for offsets in ("", "5-2", "-1", "1-", "1-2-3", "9" * 30):
        give_up(b, offsets, status=2)
    same(WRITTEN, values(b.read("t")))


@scenario("a wrong offset in a header is corrected without another copy")
def _():
    b = with_records()
    b.stop()
    with open(b.segments("t")[1], "r+b") as f:
        f.write(b"\0\0\0\0\1")
    b.start()
    b.says("restored the corrupt header of a batch")
    same(WRITTEN, values(b.read("t")))
    is_healthy(b)


@scenario("so is a wrong length of the last batch, which has no neighbour")
def _():
    for how, at, bit in (signal.SIGTERM, 10, 8), (signal.SIGTERM, 10, 4), (signal.SIGKILL, 11, 1):
        step(f"{bit} in byte {at} after {how.name}")
        with with_records() as b:
            b.restart()
            b.stop(how)
            with open(b.segments("t")[-1], "r+b") as f:
                data = f.read()
                at += len(data) // 2
                os.pwrite(f.fileno(), bytes([data[at] ^ bit]), at)
            b.start()
            b.says("restored the corrupt header of a batch")
            same(WRITTEN, values(b.read("t")))
            is_healthy(b)


@scenario("the directory of a young partition is missed after a kill")
def _():
    b = with_records("replica.high.watermark.checkpoint.interval.ms=50")
    summaries = b.data + "/rollway-partition-summaries"
    until(lambda: os.path.exists(summaries) and text_of(summaries).count("\n") > 2, "none", 30)
    b.stop(signal.SIGKILL)
    os.rename(b.data + "/t-0", b.dir + "/away")
    b.start()
    b.says("directory of a partition is missing")


@scenario("what retention, trimming and compaction take is no damage")
def _():
    b = with_records("log.retention.check.interval.ms=100", cleanup_policy="compact,delete")
    b.rollway("topic", "trim", "t", "-o", 6, "--yes")
    until(lambda: len(b.segments("t")) < 3, "no segment is deleted")
    b.restart(signal.SIGKILL)
    until(lambda: b.metric("rollway_storage_scrubbed_bytes_total") > 0, "nothing is scrubbed")
    stays(lambda: b.try_rollway("cluster", "health").returncode == 0, "damage is imagined", 0.5)


def back_up(b):
    b.rollway("cluster", "backup", "backup")


def restore(b, *words, status=0):
    done = b.try_rollway("cluster", "restore", "backup", "-y", *words)
    same(status, done.returncode, done.stderr)
    return done.stdout + done.stderr


def lose_segment(b, number):
    b.stop()
    os.remove(b.segments("t")[number])
    b.start()


@scenario("a backup repairs what it has, and the newer records stay")
def _():
    b = with_records()
    back_up(b)
    for value in "newer", "newest":
        b.write("t", [value])
    lose_segment(b, 1)
    b.stop()
    for text in "value-1-", "value-11-", "newer":
        flip(b, text)
    b.start()
    is_named(b, "1-1, 5-9, 11-12")
    assert '"repair"' in restore(b, "t", "--dry", "--json")
    same("CORRUPT_MESSAGE", b.fetch("t", 0, 1)[0])
    assert "the backup has none of them" in restore(b, "t", status=7)
    give_up(b, "12")
    b.restart(signal.SIGKILL)
    same([*WRITTEN, "newest"], values(b.read("t")))
    b.rollway("log", "verify", b.data)


@scenario("a backup brings back a segment of many offers, an abort, and the offsets of groups")
def _():
    b = Broker("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")
    b.create("t", segment_bytes=5 << 20)
    large = [random.randbytes(450000).hex() for _ in range(11)]
    producer = Producer(b, "job")
    producer.init()
    for number, value in enumerate(large):
        b.write("t", [value] if number != 9 else [value, "and one"])
        if number == 8:
            producer.write("t", 0, b"aborted")
            producer.end(False)
            until(lambda: b.end("t") == 11, "no marker")
    offset = commit("the-group", "t", {0: 7})
    until(lambda: not errors(b.coordinator("the-group").ask("OffsetCommit", 8, **offset)), "commit")
    back_up(b)
    b.stop()
    flip(b, "the-group", OFFSETS)
    os.remove(b.segments("t")[1])
    b.start()
    b.says("offsets 0-0 are damaged")
    b.says("offsets 5-12 are damaged")
    restore(b)
    is_healthy(b)
    seen = b.rollway("consume", "t", "-o", "start", "-e", "--read-committed")
    assert seen.splitlines() == [*large[:10], "and one", large[10]]
    same({0: 7}, b.committed("the-group", "t", [0]))


@scenario("a backup repairs the schemas, although the registry cannot answer before")
def _():
    b = Web("rollway.http.schemas=on")
    ids = [register(b, name, record(name)) for name in ("harmed", "behind")]
    back_up(b)
    b.stop()
    flip(b, "harmed", "_schemas")
    b.start()
    b.says("are damaged")
    restore(b)
    same(ids[0], register(b, "harmed", record("harmed")))


@scenario("records from a backup pass the masks that the topic has got since")
def _():
    b = with_records()
    back_up(b)
    b.rollway("topic", "alter", "t", "-s", "rollway.mask.patterns=value-[23]")
    b.stop()
    flip(b, "value-2-")
    b.start()
    is_named(b, "2-2")
    restore(b, "t")
    same([v.replace("value-2", "***") for v in WRITTEN], values(b.read("t")))


@scenario("a backup of another history repairs nothing, even if it has the same leader epoch")
def _():
    b = with_records()
    b.stop()
    shutil.copytree(b.data, b.data + ".snapshot")
    b.start()
    b.write("t", ["history-a"])
    back_up(b)
    b.stop()
    shutil.rmtree(b.data)
    os.rename(b.data + ".snapshot", b.data)
    b.start()
    for value in "history-b", "behind":
        b.write("t", [value])
    b.stop()
    flip(b, "history-b")
    b.start()
    is_named(b, "12-12")
    assert "cannot be shown to be this log's" in restore(b, "t", status=7)


@scenario("a backup repairs a compacted topic, unless a deleted key could come back")
def _():
    b = with_records("log.cleaner.backoff.ms=20", cleanup_policy="compact")
    b.rollway("produce", "t", "-f", "%k %v\n", stdin="gone deleted\nstays neighbour\n")
    back_up(b)
    lose_segment(b, 1)
    is_named(b, "5-9")
    restore(b, "t")
    same("NONE", b.produce("t", 0, batch([None], key=b"gone"))[0])
    b.write("t", ["last"], key="last")
    b.rollway("topic", "alter", "t", "-s", "delete.retention.ms=0",
              "-s", "max.compaction.lag.ms=50")
    until(lambda: values(b.read("t")) == [*WRITTEN, "neighbour", "last"], "it is not compacted")
    b.stop()
    for text in "value-2-", "neighbour":
        flip(b, text)
    b.start()
    until(lambda: "2-2, 12-" in b.try_rollway("cluster", "health").stdout, "damage is not named")
    assert "deleted keys could come back" in restore(b, "t", status=7)
    same(WRITTEN[2], values(b.fetch("t", 0, 2)[1])[0])
    same("CORRUPT_MESSAGE", b.fetch("t", 0, 12)[0])


@scenario("to offer a backup needs Write on the topic, and ClusterAction")
def _():
    b = Secured(users=["ann"])
    rows = [{"topic_id": b.client().create("t"), "partition_data": [{"index": 0}]}]
    offer = {"acks": -1, "topic_data": rows, "unlimited": True, "repair_id": 1}
    ann = b.log_in("ann")
    same(["TOPIC_AUTHORIZATION_FAILED"], errors(ann.ask("Produce", 13, **offer)))
    b.allow("allow ann write topic t")
    same(["CLUSTER_AUTHORIZATION_FAILED"], errors(ann.ask("Produce", 13, **offer)))
    b.allow("allow ann cluster-action cluster")
    same([], errors(ann.ask("Produce", 13, **offer)))


@scenario("an aborted batch that was corrupt at startup stays hidden during its repair")
def _():
    b = Broker()
    b.create("t")
    p = Producer(b, "one")
    same("NONE", p.init())
    for value, commits in (b"aborted", False), (b"committed", True):
        p.write("t", 0, value)
        same("NONE", p.end(commits))
    until(lambda: read_committed(b, "t"), "the transaction stays open")
    back_up(b)
    b.stop()
    flip(b, "aborted")
    for snapshot in glob.glob(b.data + "/t-0/*.snapshot"):
        os.remove(snapshot)
    b.start()
    is_named(b, "0-0")
    with ailing(b, SYNCS, take(300), b.segments("t")), ThreadPoolExecutor() as pool:
        restored = pool.submit(restore, b, "t")
        row = until(lambda: (r := fetch_committed(b, "t"))["records"] and r, "no repair")
        restored.result()
    same([b"committed"], [value for _, value in visible(row) if value])


@scenario("a transaction with a corrupt marker does not take the outcome of the next one")
def _():
    b = Broker()
    b.create("t")
    b.write("t", ["plain"])
    p = Producer(b, "one")
    same("NONE", p.init())
    for value, commits in (b"committed", True), (b"aborted", False), (b"last", True):
        p.write("t", 0, value)
        same("NONE", p.end(commits))
    until(lambda: len(read_committed(b, "t")) == 3, "a transaction stays open")
    expected = read_committed(b, "t")
    back_up(b)
    corrupt_marker_after(b, b"committed")
    is_named(b, "2-2")
    assert "marker of a transaction at offset 1," in b.try_rollway("cluster", "health").stdout
    same([(0, b"plain")], list(visible(fetch_committed(b, "t"))))
    same(["CORRUPT_MESSAGE"], errors(fetch_committed(b, "t", offset=1)))
    same([b"last"], read_committed(b, "t", offset=3))
    restore(b, "t")
    is_healthy(b)
    same(expected, read_committed(b, "t"))
    step("without a later marker, the transaction does not pass for the end of the log")
    b.write("t", ["after"])
    corrupt_marker_after(b, b"last")
    is_named(b, "6-6")
    same(["CORRUPT_MESSAGE"], errors(fetch_committed(b, "t", offset=5)))
    for more, is_cut_short in ((), True), (("-g", "g"), True), (("-n", 1), False):
        done = b.try_rollway("consume", "t", "-o", "start", "-e", "--read-committed", *more)
        assert done.stdout.startswith("plain\n"), done
        same(is_cut_short, "open transaction" in done.stderr, done.stderr)


main()
