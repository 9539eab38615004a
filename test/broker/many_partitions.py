#!/usr/bin/env python3
"""Many partitions: many_partitions.py ROLLWAY

Partitions cost files while they are used and not otherwise; what was written is there again when it
is asked for, whoever touched the files meanwhile. Counts descriptors and directories, never
seconds."""

import os
import re
import shutil
import signal
import threading

from kit import Broker, batch, main, same, scenario, text_of, until
from kit.broker import NO_SCRUBBER


class Resting(Broker):
    """Closes idle logs soon."""

    def __init__(self, *settings, **how):
        soon = ("rollway.log.idle.ms=100", "log.flush.offset.checkpoint.interval.ms=200")
        super().__init__(*soon, NO_SCRUBBER, *settings, command="server", **how)

    def open_logs(self):
        """Files of partitions that the broker has open."""
        inside = re.escape(self.data) + "/(?!__cluster).+/"
        return [f for f in self.open_files() if re.match(inside, f)]

    def rests(self):
        until(lambda: not self.open_logs(), "all logs are closed")

    def summaries(self, n):
        """Waits until those of so many closed logs are on the disk: they name the inode of a
        directory."""

        def written():
            lines = text_of(self.data + "/rollway-partition-summaries").splitlines()[2:]
            return sum(line.split()[9] != "0" for line in lines)

        until(lambda: written() == n, "%d summaries" % n)

    def directories(self):
        return [d.name for d in os.scandir(self.data) if d.is_dir() and d.name[0] != "_"]


def to_each(c, name, partitions, value=b"x", **producer):
    return c.produce_all(name, {i: batch([value], **producer) for i in partitions})


def of_each(c, name, partitions, timestamp):
    return c.offsets(name, *((i, timestamp) for i in partitions))


@scenario("partitions that nobody wrote to have no files, whatever happens to the broker")
def _():
    b = Resting()
    b.create("t", 1000)
    same([("NONE", 0)] * 1000, of_each(b, "t", range(1000), -1))
    same([("NONE", 0)] * 1000, of_each(b, "t", range(1000), -2))
    same([("NONE", -1)] * 1000, of_each(b, "t", range(1000), 0))
    same(("NONE", b""), b.fetch_batches("t", 999))
    same([("NONE", 0)] * 2, [b.delete_records("t", 998, offset) for offset in (0, -1)])
    same(([], []), (b.open_logs(), b.directories()))
    for how in (signal.SIGTERM, signal.SIGKILL, signal.SIGTERM):
        b.restart(how)
        same(([], []), (b.open_logs(), b.directories()))
    same([("NONE", 0)], to_each(b, "t", [7]))
    same(["t-7"], b.directories())
    b.delete("t", now=True)
    same([], b.directories())


@scenario("an idle log is closed, and can be written and read again; numbers go on")
def _():
    b = Resting()
    b.create("t", 30)
    for n in range(4):
        same([("NONE", n)] * 30,
             to_each(b, "t", range(30), b"value %d" % n, pid=5, epoch=0, sequence=n))
        b.rests()
    same([("NONE", 4)] * 30, of_each(b, "t", range(30), -1))
    same(("NONE", b""), b.fetch_batches("t", 3, 4))
    sizes = b.sizes()
    same([True] * 30, [size > 4 * 61 for size in sizes.values()], "sizes in %s" % sizes)
    same([], b.open_logs(), "after questions that need no file")
    same([("NONE", 0)] * 30, of_each(b, "t", range(30), 0))
    b.rests()
    error, records = b.fetch_batches("t", 3, 1)
    assert error == "NONE" and b"value 1" in records and b"value 3" in records, (error, records)
    b.rests()
    same([("NONE", 3)], to_each(b, "t", [3], b"value 3", pid=5, epoch=0, sequence=3),
         "a repetition")
    same("OUT_OF_ORDER_SEQUENCE_NUMBER", to_each(b, "t", [3], pid=5, epoch=0, sequence=9)[0][0])


@scenario("after a clean stop, and after a crash, logs at rest are not opened")
def _():
    b = Resting()
    b.create("t", 50)
    to_each(b, "t", range(40))
    b.rests()
    b.summaries(40)
    for how in (signal.SIGKILL, signal.SIGTERM):
        b.stop(how)
        os.rename(b.data + "/t-39", b.data + "/t-39.away")  # opening it would make it again
        os.rename(b.data + "/t-39.away", b.data + "/t-39")
        b.start()
        same([], b.open_logs())
        assert "is being recovered" not in b.log()
        same([("NONE", 1)] * 40 + [("NONE", 0)] * 10, of_each(b, "t", range(50), -1))
        same([], b.open_logs())
        assert b"x" in b.fetch_batches("t", 20)[1]


@scenario("a log that was written to behind the broker's back is believed, not the summary of it")
def _():
    b = Resting()
    b.create("t", 3)
    b.create("longer", 1)
    to_each(b, "t", range(3))
    for _ in range(5):
        to_each(b, "longer", [0])
    b.stop()
    shutil.copyfile(b.first_segment("longer"), b.first_segment("t", 1))  # four were appended
    b.start()
    until(lambda: of_each(b, "t", range(3), -1) == [("NONE", 1), ("NONE", 5), ("NONE", 1)],
          "5 records")
    same([("NONE", 5)], to_each(b, "t", [1]))


@scenario("a directory that is missing at the start: its partition stays offline until it is back,"
          " or an empty one is made")
def _():
    b = Resting()
    b.create("t", 4)
    to_each(b, "t", range(3))
    b.rests()
    b.summaries(3)
    to_each(b, "t", [1])
    lost = "KAFKA_STORAGE_ERROR"
    away = b.data + ".away"
    # Of an open log; then of one that was offline.
    for how in (signal.SIGKILL, signal.SIGTERM, signal.SIGKILL):
        b.stop(how)
        if not os.path.exists(away):
            os.rename(b.data + "/t-1", away)
        b.start()
        b.says("directory of a partition is missing.*/t-1")
        until(lambda: of_each(b, "t", [1], -1)[0][0] == lost, "offline")
        same([("NONE", 1), (lost, -1), ("NONE", 1), ("NONE", 0)], of_each(b, "t", range(4), -1))
        same([(lost, -1)], to_each(b, "t", [1]))
        same(["t-0", "t-2"], sorted(b.directories()))
    b.stop()
    os.rename(away, b.data + "/t-1")
    shutil.rmtree(b.data + "/t-2")
    os.mkdir(b.data + "/t-2")
    b.start()
    until(lambda: of_each(b, "t", range(4), -1) == [("NONE", 1), ("NONE", 2),
                                                    ("NONE", 1), ("NONE", 0)], "all are back")
    same([("NONE", 2), ("NONE", 1)], to_each(b, "t", [1, 2]))


@scenario("records that vanish from a log while the broker is stopped are told")
def _():
    b = Resting()
    b.create("t")
    for _ in range(3):
        to_each(b, "t", [0])
    b.stop()
    log = b.first_segment("t")
    os.truncate(log, os.path.getsize(log) // 3 * 2)
    b.start()
    same([("NONE", 3)], to_each(b, "t", [0]), "no offset is given twice")
    b.says("cause=log_damaged.*offsets 2-2")


@scenario("records that vanish while their log is at rest: it goes offline, nothing is made in its"
          " place, the topic can go")
def _():
    b = Resting()
    b.create("t", 3)
    to_each(b, "t", range(3))
    b.restart()  # from here on these logs were never open
    shutil.rmtree(os.path.join(b.data, "t-1"))
    os.remove(b.first_segment("t", 2))
    lost = "KAFKA_STORAGE_ERROR"
    same(["NONE", lost, lost], [b.fetch_batches("t", i)[0] for i in range(3)])
    same([(lost, -1)] * 2, to_each(b, "t", [1, 2]))
    same(["t-0", "t-2"], sorted(b.directories()))
    same(2, b.log().count("directory of a partition is missing, or the newest of its files"))
    b.delete("t", now=True)
    same([], b.directories())


@scenario("retention opens what is at rest, deletes, and closes it again")
def _():
    b = Resting("log.retention.check.interval.ms=100", "log.segment.delete.delay.ms=0")
    b.create("t", 20, retention_ms="3600000")
    to_each(b, "t", range(20))
    b.rests()
    b.configure("t", retention_ms=1)
    until(lambda: of_each(b, "t", range(20), -2) == [("NONE", 1)] * 20, "all is deleted")
    b.rests()
    same([("NONE", 1)] * 20, to_each(b, "t", range(20)))


@scenario("DeleteRecords of a log at rest holds after a crash")
def _():
    b = Resting()
    b.create("t", 1)
    for _ in range(5):
        to_each(b, "t", [0])
    b.rests()
    same(("NONE", 3), b.delete_records("t", 0, 3))
    b.restart(signal.SIGKILL)
    until(lambda: of_each(b, "t", [0], -2) == [("NONE", 3)], "the log starts at 3")


@scenario("more logs in use than there are descriptors: they take turns")
def _():
    b = Resting(files=256)
    for n in (0, 2, 4):
        if n == 4:  # all have to be recovered
            os.remove(os.path.join(b.data, "rollway-partition-summaries"))
        with b.client() as c:
            if n == 0:
                c.create("t", 200)
            same([("NONE", n)] * 200, to_each(c, "t", range(200)))
            same([("NONE", n + 1)] * 200, to_each(c, "t", range(200)))
            same([("NONE", 0)] * 200, of_each(c, "t", range(200), 0))
        b.restart(signal.SIGKILL)
    assert "offline" not in b.log() and "no open files" in b.log(), b.log()[-900:]


@scenario("as many logs in use all the time as there are descriptors for: others have their turn, "
          "too")
def _():
    busy, rounds, done = 256 // 2 // 3 + 1, [], threading.Event()

    def write():
        with b.client() as c:
            while not done.is_set():
                rounds.append({error for error, _ in to_each(c, "t", range(busy))})

    b = Resting("rollway.shards=1", "rollway.log.idle.ms=3600000", files=256)
    c = b.client()
    c.create("t", busy + 1)
    writer = threading.Thread(target=write)
    writer.start()
    try:
        until(lambda: len(rounds) > 10, "some rounds")
        same([("NONE", 0)], to_each(c, "t", [busy]), "while the writer never pauses")
    finally:
        done.set()
        writer.join()
    same([{"NONE"}] * len(rounds), rounds)


@scenario("logs of many segments leave descriptors to the clients")
def _():
    b = Resting("rollway.log.idle.ms=3600000", files=400)
    b.create("t", 20, segment_bytes=1024)
    for n in range(8):
        same([("NONE", n)] * 20, to_each(b, "t", range(20), os.urandom(900)))
        until(lambda: len(b.open_logs()) <= 200, "half of them are free")
    same(["NONE"] * 20, [b.fetch_batches("t", i)[0] for i in range(20)])


@scenario("deleting a wide topic of the longest name frees its directories and checkpoint lines")
def _():
    name = "x" * 249
    b = Resting("log.flush.offset.checkpoint.interval.ms=3600000")
    for topic, n in ((name, 40), ("other", 1)):
        b.create(topic, n)
        same([("NONE", 0)] * n, to_each(b, topic, range(n)))
    b.restart()
    b.delete(name, now=True)
    same(["other-0"], b.directories())
    with open(os.path.join(b.data, "recovery-point-offset-checkpoint")) as f:
        same(["other 0 1\n"], [line for line in f if line[0].isalpha()])
    b.create(name, 40)
    same([("NONE", 0)] * 40, to_each(b, name, range(40)))


@scenario("a log may have more files than may be open, also one that is never flushed")
def _():
    b = Resting()
    b.files = 200
    b.restart()
    b.create("t", segment_bytes=1024, flush_messages=1000000)
    for n in range(70):
        same([("NONE", n)], to_each(b, "t", [0], os.urandom(900)))
        until(lambda: len(b.open_logs()) <= 27, "old segments are closed")
    written = [b.fetch_batches("t", offset=n) for n in range(70)]
    same(["NONE"] * 70, [answer[0] for answer in written])
    b.restart()
    same(written, [b.fetch_batches("t", offset=n) for n in range(70)])
    same([("NONE", 70)], to_each(b, "t", [0]))


main()
