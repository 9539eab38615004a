#!/usr/bin/env python3
"""Many partitions: many.py ROLLWAY

Partitions cost files while they are used and not otherwise; what was written is there again when it
is asked for, whoever touched the files meanwhile. Counts descriptors and directories, never
seconds. Speaks TAP."""

import os
import shutil
import signal
import sys
import threading

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "support"), os.path.join(HERE, "..", "interop")]
import broker  # noqa: E402
from broker import alter, create, delete, delete_records, fetch  # noqa: E402
from kwire import ERRORS, batch  # noqa: E402
from tap import main, same, test  # noqa: E402

ROLLWAY = sys.argv[1]


class Broker(broker.Broker):
    def __init__(self, *settings, **how):
        super().__init__(
            ROLLWAY,
            "rollway.log.idle.ms=100",
            "log.flush.offset.checkpoint.interval.ms=200",
            *settings,
            command="server",
            **how
        )

    def open(self):
        """Files of partitions that the broker has open."""
        found = []
        for fd in os.listdir("/proc/%d/fd" % self.process.pid):
            try:
                found.append(os.readlink("/proc/%d/fd/%s" % (self.process.pid, fd)))
            except OSError:
                pass
        return [
            f
            for f in found
            if f.startswith(self.data + "/")
            and "__cluster" not in f
            and f.count("/") > self.data.count("/") + 1
        ]

    def rests(self):
        self.until(lambda: not self.open(), "all logs are closed")

    def summaries(self, n):
        """Waits until those of so many closed logs are on the disk: they name the inode of a
        directory."""

        def there():
            try:
                with open(
                    os.path.join(self.data, "rollway-partition-summaries"), encoding="ascii"
                ) as f:
                    return sum(line.split()[9] != "0" for line in f.readlines()[2:]) == n
            except OSError:
                return False

        self.until(there, "%d summaries" % n)

    def directories(self):
        return [
            d
            for d in os.listdir(self.data)
            if os.path.isdir(os.path.join(self.data, d)) and d[0] != "_"
        ]


def produce(c, name, partitions, value=b"x", **producer):
    return broker.produce_all(c, name, {i: batch([value], **producer) for i in partitions})


def offsets(c, name, partitions, timestamp):
    return broker.offsets(c, name, *((i, timestamp) for i in partitions))


@test("partitions that nobody wrote to have no files, whatever happens to the broker")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t", 1000)
            same([(0, 0)] * 1000, offsets(c, "t", range(1000), -1))
            same([(0, 0)] * 1000, offsets(c, "t", range(1000), -2))
            same([(0, -1)] * 1000, offsets(c, "t", range(1000), 0))
            same((0, b""), fetch(c, "t", 999))
        same(([], []), (b.open(), b.directories()))
        for how in (signal.SIGTERM, signal.SIGKILL, signal.SIGTERM):
            b.stop(how)
            b.start()
            same(([], []), (b.open(), b.directories()))
        with b.client() as c:
            same([(0, 0)], produce(c, "t", [7]))
            same(["t-7"], b.directories())
            delete(c, "t")
        same([], b.directories())


@test("an idle log is closed, and opened again by who writes and who reads; numbers go on")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t", 30)
            for n in range(4):
                same(
                    [(0, n)] * 30,
                    produce(c, "t", range(30), b"value %d" % n, pid=5, epoch=0, sequence=n),
                )
                b.rests()
            same([(0, 4)] * 30, offsets(c, "t", range(30), -1))
            same((0, b""), fetch(c, "t", 3, 4))
            sizes = c.ask("DescribeLogDirs", 1, topics=None)["results"][0]["topics"][0][
                "partitions"
            ]
            same([True] * 30, [p["partition_size"] > 4 * 61 for p in sizes], "sizes in %s" % sizes)
            same([], b.open(), "after questions that need no file")
            same([(0, 0)] * 30, offsets(c, "t", range(30), 0))
            b.rests()
            error, records = fetch(c, "t", 3, 1)
            assert error == 0 and b"value 1" in records and b"value 3" in records, (error, records)
            b.rests()
            same(
                [(0, 3)],
                produce(c, "t", [3], b"value 3", pid=5, epoch=0, sequence=3),
                "a repetition",
            )
            same(
                ERRORS["OUT_OF_ORDER_SEQUENCE_NUMBER"],
                produce(c, "t", [3], pid=5, epoch=0, sequence=9)[0][0],
            )


@test("after a clean stop, and after a crash, logs at rest are not opened")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t", 50)
            produce(c, "t", range(40))
            b.rests()
            b.summaries(40)
        for how in (signal.SIGKILL, signal.SIGTERM):
            b.stop(how)
            os.rename(b.data + "/t-39", b.data + "/t-39.away")  # opening it would make it again
            os.rename(b.data + "/t-39.away", b.data + "/t-39")
            b.start()
            same([], b.open())
            assert "is being recovered" not in b.log()
            with b.client() as c:
                same([(0, 1)] * 40 + [(0, 0)] * 10, offsets(c, "t", range(50), -1))
                same([], b.open())
                assert b"x" in fetch(c, "t", 20)[1]


@test("a log that was written to behind the broker's back is believed, not the summary of it")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t", 3)
            create(c, "longer", 1)
            produce(c, "t", range(3))
            for _ in range(5):
                produce(c, "longer", [0])
        b.stop()
        segment = "0" * 20 + ".log"
        with open(os.path.join(b.data, "longer-0", segment), "rb") as f:
            records = f.read()
        with open(os.path.join(b.data, "t-1", segment), "wb") as f:  # another program appended four
            f.write(records)
        b.start()
        with b.client() as c:
            b.until(lambda: offsets(c, "t", range(3), -1) == [(0, 1), (0, 5), (0, 1)], "5 records")
            same([(0, 5)], produce(c, "t", [1]))


@test(
    "a directory that is missing at the start: its partition stays offline until it is back, or an"
    " empty one is made"
)
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t", 4)
            produce(c, "t", range(3))
            b.rests()
            b.summaries(3)
            produce(c, "t", [1])
        lost = ERRORS["KAFKA_STORAGE_ERROR"]
        away = b.data + ".away"
        for how in (
            signal.SIGKILL,
            signal.SIGTERM,
            signal.SIGKILL,
        ):  # of an open log; then of one that was offline
            b.stop(how)
            if not os.path.exists(away):
                os.rename(b.data + "/t-1", away)
            b.start()
            b.says("directory of a partition is missing.*/t-1")
            with b.client() as c:
                b.until(lambda: offsets(c, "t", [1], -1)[0][0] == lost, "offline")
                same([(0, 1), (lost, -1), (0, 1), (0, 0)], offsets(c, "t", range(4), -1))
                same([(lost, -1)], produce(c, "t", [1]))
            same(["t-0", "t-2"], sorted(b.directories()))
        b.stop()
        os.rename(away, b.data + "/t-1")
        shutil.rmtree(b.data + "/t-2")
        os.mkdir(b.data + "/t-2")
        b.start()
        with b.client() as c:
            b.until(
                lambda: offsets(c, "t", range(4), -1) == [(0, 1), (0, 2), (0, 0), (0, 0)],
                "all are back",
            )
            same([(0, 2), (0, 0)], produce(c, "t", [1, 2]))


@test("records that vanish from a log while the broker is stopped are told")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t")
            for _ in range(3):
                produce(c, "t", [0])
        b.stop()
        log = os.path.join(b.data, "t-0", "0" * 20 + ".log")
        os.truncate(log, os.path.getsize(log) // 3 * 2)
        b.start()
        b.says("records are missing that were on the disk.*from=2 to=3")
        with b.client() as c:
            same([(0, 3)], produce(c, "t", [0]), "no offset is given twice")
        b.restart()
        same(1, b.log().count("records are missing"))


@test(
    "records that vanish while their log is at rest: it goes offline, nothing is made in its place,"
    " the topic can go"
)
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t", 3)
            produce(c, "t", range(3))
        b.restart()  # from here on these logs were never open
        with b.client() as c:
            shutil.rmtree(os.path.join(b.data, "t-1"))
            os.remove(os.path.join(b.data, "t-2", "0" * 20 + ".log"))
            lost = ERRORS["KAFKA_STORAGE_ERROR"]
            same([0, lost, lost], [fetch(c, "t", i)[0] for i in range(3)])
            same([(lost, -1)] * 2, produce(c, "t", [1, 2]))
            same(["t-0", "t-2"], sorted(b.directories()))
            same(
                2, b.log().count("directory of a partition is missing, or the newest of its files")
            )
            delete(c, "t")
            same([], b.directories())


@test("retention opens what is at rest, deletes, and closes it again")
def _():
    with Broker("log.retention.check.interval.ms=100", "log.segment.delete.delay.ms=0") as b:
        with b.client() as c:
            create(c, "t", 20, retention_ms="3600000")
            produce(c, "t", range(20))
            b.rests()
            alter(c, "t", retention_ms=1)
            b.until(lambda: offsets(c, "t", range(20), -2) == [(0, 1)] * 20, "all is deleted")
            b.rests()
            same([(0, 1)] * 20, produce(c, "t", range(20)))


@test("DeleteRecords of a log at rest holds after a crash")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t", 1)
            for _ in range(5):
                produce(c, "t", [0])
            b.rests()
            same((0, 3), delete_records(c, "t", 0, 3))
        b.stop(signal.SIGKILL)
        b.start()
        with b.client() as c:
            b.until(lambda: offsets(c, "t", [0], -2) == [(0, 3)], "the log starts at 3")


@test("more logs in use than there are descriptors: they take turns")
def _():
    with Broker(files=256) as b:
        for n in (0, 2, 4):
            if n == 4:  # all have to be recovered
                os.remove(os.path.join(b.data, "rollway-partition-summaries"))
            with b.client() as c:
                if n == 0:
                    create(c, "t", 200)
                same([(0, n)] * 200, produce(c, "t", range(200)))
                same([(0, n + 1)] * 200, produce(c, "t", range(200)))
                same([(0, 0)] * 200, offsets(c, "t", range(200), 0))
            b.restart(signal.SIGKILL)
        assert "offline" not in b.log() and "no open files" in b.log(), b.log()[-900:]


@test("as many logs in use all the time as there are descriptors for: others have their turn, too")
def _():
    busy, rounds, done = 256 // 2 // 3 + 1, [], threading.Event()

    def write():
        with b.client() as c:
            while not done.is_set():
                rounds.append({error for error, _ in produce(c, "t", range(busy))})

    with Broker("rollway.shards=1", "rollway.log.idle.ms=3600000", files=256) as b, b.client() as c:
        create(c, "t", busy + 1)
        writer = threading.Thread(target=write)
        writer.start()
        try:
            b.until(lambda: len(rounds) > 10, "some rounds")
            same([(0, 0)], produce(c, "t", [busy]), "while the writer never pauses")
        finally:
            done.set()
            writer.join()
        same([{0}] * len(rounds), rounds)


@test("logs of many segments leave descriptors to the clients")
def _():
    with Broker("rollway.log.idle.ms=3600000", files=400) as b:
        create(b, "t", 20, segment_bytes=1024)
        for n in range(8):
            same([(0, n)] * 20, produce(b, "t", range(20), os.urandom(900)))
            b.until(lambda: len(b.open()) <= 200, "half of them are free")
        same([0] * 20, [fetch(b, "t", i)[0] for i in range(20)])


@test("deleting a wide topic of the longest name frees its directories and checkpoint lines")
def _():
    name = "x" * 249
    with Broker("log.flush.offset.checkpoint.interval.ms=3600000") as b:
        for topic, n in ((name, 40), ("other", 1)):
            create(b, topic, n)
            same([(0, 0)] * n, produce(b, topic, range(n)))
        b.restart()
        delete(b, name)
        same(["other-0"], b.directories())
        with open(os.path.join(b.data, "recovery-point-offset-checkpoint")) as f:
            same(["other 0 1\n"], [line for line in f if line[0].isalpha()])
        create(b, name, 40)
        same([(0, 0)] * 40, produce(b, name, range(40)))


@test("a log with more files than may be open goes offline, says why, and harms no other")
def _():
    with Broker() as b:
        create(b, "t", 2, segment_bytes=1024)
        for n in range(70):
            same([(0, n)], produce(b, "t", [0], os.urandom(900)))
        usual, b.command = b.command, ["prlimit", "--nofile=200", "--"] + b.command
        b.restart()
        same(ERRORS["KAFKA_STORAGE_ERROR"], fetch(b, "t")[0])
        b.says("raise ulimit -n")
        same([(0, 0)], produce(b, "t", [1]))
        b.command = usual
        b.restart()
        same([(0, 70)], produce(b, "t", [0]))


main()
