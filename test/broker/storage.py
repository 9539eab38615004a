#!/usr/bin/env python3
"""Offsets, and files that change or break under a running broker: storage.py ROLLWAY"""

import os
import signal
import threading
import time

from kit import EARLIEST, LATEST, NEWEST, ONE_SHARD, Broker, batch, batches, main, same, scenario
from kit import until
from kit.broker import NO_SCRUBBER
from kit.kwire import ERRORS


def start(*settings):
    return Broker(*ONE_SHARD, NO_SCRUBBER, *settings)


@scenario("ListOffsets: a kind of offset that is not known is UNSUPPORTED_VERSION, upon which "
          "clients do without")
def _():
    b = start()
    b.create("t")
    for kind in (-7, -8, -99, -(2**63)):
        same([("UNSUPPORTED_VERSION", -1)], b.offsets("t", (0, kind)), "kind %d" % kind)


@scenario("ListOffsets: a partition that is named twice has one answer, an error; its neighbours "
          "have theirs")
def _():
    b = start()
    b.create("t", 3)
    twice = ("INVALID_REQUEST", -1)
    same([twice], b.offsets("t", (0, LATEST), (0, EARLIEST)))
    same([("NONE", 0), twice, ("NONE", 0)],
         b.offsets("t", (2, LATEST), (1, LATEST), (1, LATEST), (1, 5), (0, EARLIEST)))
    topic = {"name": "t", "partitions": [{"partition_index": 1, "timestamp": LATEST}]}
    got = b.ask("ListOffsets", 9, replica_id=-1, topics=[topic, topic])["topics"]
    same([[ERRORS[twice[0]]], []], [[p["error_code"] for p in t["partitions"]] for t in got],
         "in two topics")


@scenario("ListOffsets: the newest record lies below the end, however quickly others write")
def _():
    b = start()
    b.create("t")
    writer = threading.Thread(
        target=lambda: [
            b.produce("t", 0, batch(timestamps=[1000000 + i]), acks=1) for i in range(150)
        ]
    )
    writer.start()
    while writer.is_alive():
        newest, end = b.offsets("t", (0, NEWEST))[0][1], b.offsets("t", (0, LATEST))[0][1]
        assert newest < max(end, 1), "%d is not below %d" % (newest, end)
    writer.join()
    same([("NONE", 149)], b.offsets("t", (0, NEWEST)))


@scenario("records from before 1970 are taken, returned and kept, also by retention and over a "
          "restart")
def _():
    moon, now = -14182940000, int(time.time() * 1000)
    b = start("log.retention.check.interval.ms=100")
    b.create("t", retention_ms="3600000", segment_bytes="1048576")
    for t in (moon, moon + 5, now):
        same("NONE", b.produce("t", 0, batch([bytes(700000)], timestamps=[t]))[0], "time %d" % t)
    for how in (signal.SIGTERM, signal.SIGKILL):
        time.sleep(0.3)
        same([("NONE", 0)], b.offsets("t", (0, EARLIEST)), "the segments are as old as their files")
        same([("NONE", 2)], b.offsets("t", (0, 0)), "the first after 1970")
        same([("NONE", 2)], b.offsets("t", (0, NEWEST)))
        data = b.fetch_batches("t")[1]
        same(moon, int.from_bytes(data[27:35], "big", signed=True))
        b.restart(how)


@scenario("offsets are asked for while the logs are being recovered: the answer waits for them")
def _():
    b = start()
    b.create("t", 30, flush_messages="1000000")
    large = batch([bytes(1000000)])
    for i in range(90):
        same("NONE", b.produce("t", i % 30, large)[0])
    b.restart(signal.SIGKILL)
    same([("NONE", 3)] * 30, b.offsets("t", *[(i, LATEST) for i in range(30)]))
    b.restart(signal.SIGKILL)
    got = b.ask(
        "OffsetForLeaderEpoch",
        3,
        replica_id=-1,
        topics=[{
            "topic": "t",
            "partitions": [{"partition": 29, "current_leader_epoch": -1, "leader_epoch": 0}],
        }],
    )["topics"][0]["partitions"][0]
    same((0, 3), (got["error_code"], got["end_offset"]))
    b.restart(signal.SIGKILL)
    same(("NONE", 2), b.delete_records("t", 29, 2))


# ---- files that change or break ----


def three_segments(b, **configs):
    """A topic of 90 batches with 10 records each; three segments, all entries of their indexes in
    the files."""
    b.create("t", segment_bytes="1048576", retention_ms="-1", **configs)
    for i in range(90):
        same(("NONE", i * 10),
             b.produce("t", 0, batch([bytes(3000)] * 10, timestamps=[1000000 + i] * 10)))
    b.restart()
    same("NONE", b.fetch_batches("t", 0, 899)[0])  # the log is open from here on
    logs = b.segments("t")
    same(3, len(logs), "segments")
    return logs


def read(b, offset=0):
    """Reads on to the first error: (error, offset)."""
    end = b.offsets("t", (0, LATEST))[0][1]
    while offset < end:
        error, data = b.fetch_batches("t", 0, offset, 100000)
        if error != "NONE":
            return error, offset
        got = batches(data)
        assert got[0][0] <= offset <= got[-1][1], "offset %d: %s" % (offset, got)
        offset = got[-1][1] + 1
    return "NONE", offset


def cut(path):
    os.truncate(path, 0)


def fill_with(byte):
    def fill(path):
        size = os.path.getsize(path)
        with open(path, "r+b") as f:
            f.write(byte * size)

    return fill


def replace_by_a_directory(path):
    os.remove(path)
    os.mkdir(path)


@scenario("an index that is cut, overwritten, deleted or replaced costs time, but no record and "
          "not the broker")
def _():
    for harm in (cut, fill_with(b"\0"), fill_with(b"\xff"), os.remove, replace_by_a_directory):
        with start() as b:
            for log in three_segments(b):
                for suffix in (".index", ".timeindex"):
                    harm(log[:-4] + suffix)
            for _ in range(2):
                same(("NONE", 900), read(b))
                same([("NONE", 500)], b.offsets("t", (0, 1000050)), "by time")
                b.restart()
            same(("NONE", 900), b.produce("t", 0, batch()))
            if harm is cut:
                same(3, b.log().count("its entries are made again"), "lines in the log")


@scenario("a segment that is cut: what is left of it is read, then clients are told, and what "
          "follows is read")
def _():
    b = start()
    logs = three_segments(b)
    second = int(os.path.basename(logs[1])[:-4])
    os.truncate(logs[0], os.path.getsize(logs[0]) // 2)
    error, offset = read(b)
    same("CORRUPT_MESSAGE", error)
    assert second * 0.4 < offset < second * 0.6, offset
    same(("NONE", 900), read(b, second))
    same(("NONE", 900), b.produce("t", 0, batch()))


@scenario("a log whose files are deleted under the broker takes no more records, for they would be"
          " lost")
def _():
    b = start()
    os.remove(three_segments(b)[-1])
    recent = batch(timestamps=[1000100])  # no new segment for its age
    same("KAFKA_STORAGE_ERROR", b.produce("t", 0, recent)[0])
    b.says("its files were deleted or moved")


def five_records(b, **configs):
    """A topic with five batches; the file they are in."""
    b.create("t", **configs)
    for i in range(5):
        same(("NONE", i), b.produce("t", 0, batch()))
    return b.first_segment("t")


@scenario("the newest segment is cut to nothing: readers are told, in the log too, and what comes "
          "afterwards is kept")
def _():
    b = start()
    cut(five_records(b))
    same(("CORRUPT_MESSAGE", 0), read(b))
    b.says("cannot read.* topic=t partition=0 offset=0")
    same(("NONE", 5), b.produce("t", 0, batch()))
    for _ in range(2):
        same(("NONE", 6), read(b, 5))
        b.restart()
    same(("NONE", 5), b.delete_records("t", 0, 5), "what is gone can be left behind")
    same([("NONE", 5)], b.offsets("t", (0, EARLIEST)))


@scenario("all records of a log are cut off before its file is closed: they are reported, and "
          "their offsets are not used again")
def _():
    b = start()
    cut(five_records(b))
    b.restart()
    b.says("cause=log_damaged.*offsets 0-4")
    same([("NONE", 5)], b.offsets("t", (0, LATEST)))
    same("CORRUPT_MESSAGE", b.fetch_batches("t", 0, 4)[0])
    same(("NONE", 5), b.produce("t", 0, batch()))


@scenario("a segment that somebody deleted does not keep retention from deleting the others")
def _():
    b = start("log.retention.check.interval.ms=100")
    os.remove(three_segments(b, file_delete_delay_ms="0")[0])
    b.configure("t", retention_ms=1000)
    until(lambda: b.offsets("t", (0, EARLIEST)) == [("NONE", 900)], "all is deleted")
    same(("NONE", 900), b.produce("t", 0, batch()))


main()
