#!/usr/bin/env python3
"""A single broker whose logs are damaged: damage.py ROLLWAY. Speaks TAP."""

import glob
import json
import os
import signal

from kit import PATIENCE, Broker, errors, main, same, scenario, stays, step, text_of, until, values
from kit.broker import NO_SCRUBBER
from kit.group_requests import commit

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
    assert done.returncode and "damaged at offset 2" in done.stderr, done.stderr
    step("it is not forgotten, though nothing reads it again")
    b.restart(signal.SIGKILL)
    is_named(b, "2-2")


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
    b.says("repaired the header of a batch")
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
            b.says("repaired the header of a batch")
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


main()
