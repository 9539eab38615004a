#!/usr/bin/env python3
"""Changes at awkward moments: moments.py ROLLWAY

Topics are deleted and changed while their logs are still being recovered, can not be opened, or are on their way out.
Each test starts brokers of its own on free ports. Speaks TAP.
"""
import itertools
import os
import resource
import signal
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "support"), os.path.join(HERE, "..", "interop")]
import broker  # noqa: E402
from broker import alter, create, delete, fetch, produce  # noqa: E402
from kwire import ERRORS, batch  # noqa: E402
from tap import main, same, test  # noqa: E402

ROLLWAY = sys.argv[1]


class Broker(broker.Broker):
    """One shard, so that one recovery runs after the other."""

    def __init__(self, *settings):
        super().__init__(ROLLWAY, *broker.ONE_SHARD, *settings)

    def files(self, soft):
        """Nothing can be opened when `soft` is below what is open. Returns the limit as it was."""
        before, hard = resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE, (soft, hard))
        return before

    def directories(self, name):
        return [d for d in os.listdir(self.data) if d.startswith(name + "-")]


@test("a topic deleted while its logs wait to be recovered leaves nothing, and can be made again")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t", 200)
            for i in range(0, 200, 20):
                same((0, 0), produce(c, "t", i, batch([b"old"])))
        b.stop(signal.SIGKILL)
        b.start()
        with b.client() as c:
            delete(c, "t")
            same([], b.directories("t"), "directories of the deleted topic")
            create(c, "t", 200)
            for i in range(200):
                same((0, 0), produce(c, "t", i, batch([b"new"])), "partition %d" % i)
        b.stop()


@test("a log that can not be opened does not keep its topic from being deleted, nor the broker from starting")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "bad")
            same((0, 0), produce(c, "bad", 0, batch([b"old"])))
        b.stop()
        segment = os.path.join(b.data, "bad-0", "0" * 20 + ".log")
        os.remove(segment)
        os.mkdir(segment)
        b.start()
        with b.client() as c:
            delete(c, "bad")
            create(c, "bad")
            same((0, 0), produce(c, "bad", 0, batch([b"new"])))
        b.stop()
        b.start()
        with b.client() as c:
            same((0, 1), produce(c, "bad", 0, batch([b"newer"])))


@test("settings that change while the logs are being recovered hold when they are open")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t", 40, flush_messages="1000000")
            large = batch([bytes(1000000)])
            for i in range(120):
                same(0, produce(c, "t", i % 40, large)[0])
        b.stop(signal.SIGKILL)
        b.start()
        with b.client() as c:
            alter(c, "t", max_message_bytes=1000)
            for i in range(40):
                same((ERRORS["MESSAGE_TOO_LARGE"], -1), produce(c, "t", i, batch([bytes(5000)])), "partition %d" % i)
        b.stop()


@test("a sync that finds no descriptor is done when there is one; the log stays online")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t", flush_messages="1000000", segment_bytes="1024")
            for i in range(3):  # rolls, and nothing syncs the directory yet
                same((0, i), produce(c, "t", 0, batch([os.urandom(900)])))
            before = b.files(4)
            alter(c, "t", flush_messages=1)
            until = time.time() + 60
            while "once more" not in b.log():
                assert "offline" not in b.log() and time.time() < until, b.log()[-900:]
                time.sleep(0.1)
            b.files(before)
            same((0, 3), produce(c, "t", 0, batch([bytes(10)])))
        b.stop()
        b.start()
        with b.client() as c:
            same((0, 4), produce(c, "t", 0, batch([bytes(10)])))


@test("after a clean stop, and after a crash, the last five batches of a producer are known, and repetitions get their offsets")
def _():
    for how in (signal.SIGTERM, signal.SIGKILL):
        for segment_bytes in ("1048576", "1024"):
            with Broker() as b:
                with b.client() as c:
                    create(c, "t", segment_bytes=segment_bytes)
                    for i in range(7):
                        for pid in (5, 6):
                            same((0, 3 * i + 2 * (pid - 5)), produce(c, "t", 0, batch(
                                [bytes(300)] * (7 - pid), pid=pid, epoch=0, sequence=i * (7 - pid))))
                b.stop(how)
                b.start()
                with b.client() as c:
                    for i in range(2, 7):
                        for pid in (5, 6):
                            same((0, 3 * i + 2 * (pid - 5)), produce(c, "t", 0, batch(
                                [bytes(300)] * (7 - pid), pid=pid, epoch=0, sequence=i * (7 - pid))),
                                "%s: batch %d of %d" % (how, i, pid))
                    same(ERRORS["OUT_OF_ORDER_SEQUENCE_NUMBER"], produce(c, "t", 0, batch(
                        [bytes(300)], pid=6, epoch=0, sequence=8))[0])
                    same((0, 21), produce(c, "t", 0, batch([bytes(300)], pid=6, epoch=0, sequence=7)))
                b.stop()


@test("a topic that is not created on the fly is told in the log, with client and reason, not each time")
def _():
    def ask(c, *names):
        c.ask("Metadata", 9, topics=[{"name": n} for n in names], allow_auto_topic_creation=True)

    def told(b):
        return [line for line in b.log().splitlines() if "was not created" in line]

    for settings, names, reason in (
            ((), ("no/name",), "name"), (("auto.create.topics.enable=false",), ("t",), "auto.create.topics.enable"),
            (("rollway.partitions.max=1",), ("one", "two"), "partitions")):
        with Broker(*settings) as b:
            with b.client() as c:
                c.ask("Metadata", 9, topics=[{"name": "quiet"}], allow_auto_topic_creation=False)
                same([], told(b))
                for _ in range(5):
                    ask(c, *names)
            lines = told(b)
            same(1, len(lines), "lines in %s" % b.log()[-900:])
            assert names[-1] in lines[0] and reason in lines[0].split("reason=")[1] and "client_id=" in lines[0], lines
            with b.client() as c:
                got = c.ask("Metadata", 9, topics=None, allow_auto_topic_creation=False)["topics"]
            same(["one"] if len(names) > 1 else [], [t["name"] for t in got])


@test("syncs that wait for a descriptor hold up no others")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "ready", flush_messages="1")
            same((0, 0), produce(c, "ready", 0, batch([b"x"])))  # its directory is synced
            create(c, "t", 20, flush_messages="1000000", segment_bytes="1024")
            for partition in range(20):
                for i in range(2):  # rolls, and nothing syncs the directory yet
                    same((0, i), produce(c, "t", partition, batch([os.urandom(900)])))
            before = b.files(4)
            alter(c, "t", flush_messages=1)
            b.says("begin a sync: once more")
            # Each would wait up to ten seconds for a worker, if the others held them.
            appended = itertools.count(1)

            def fifty_are_appended():
                offset = next(appended)
                same((0, offset), produce(c, "ready", 0, batch([b"x"])))
                return offset == 50

            b.until(fifty_are_appended, "the other log goes on")
            b.files(before)
            for partition in range(20):
                same((0, 2), produce(c, "t", partition, batch([b"x"])))
        b.stop()


@test("new topics need no descriptors; their first records wait until there are some")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "s")
            one_more = max(int(n) for n in os.listdir("/proc/%d/fd" % b.process.pid)) + 2
            before = b.files(one_more)  # behind the broker's back: it counts, and believes that there are many more
            create(c, "t", 3)
            same(0, c.ask("CreatePartitions", 3, topics=[
                {"name": "s", "count": 2, "assignments": None}], timeout_ms=60000, validate_only=False)
                ["results"][0]["error_code"])
            new = (("t", 0), ("t", 1), ("t", 2), ("s", 1))
            for name, partition in new:
                c.send("Produce", 8, acks=-1, timeout_ms=3600000, topic_data=[
                    {"name": name, "partition_data": [{"index": partition, "records": batch([b"x"])}]}])
            b.says("open files")
            b.files(before)
            last = c.correlation
            for i, (name, partition) in enumerate(new):
                c.correlation = last - len(new) + 1 + i
                got = c.receive("Produce", 8)["responses"][0]["partition_responses"][0]
                same((0, 0), (got["error_code"], got["base_offset"]), "%s-%d" % (name, partition))
            assert "offline" not in b.log(), b.log()[-900:]


class Gather:
    """Takes what a client sends, so that it can be sent together."""

    def __init__(self):
        self.data = b""

    def sendall(self, data):
        self.data += data


@test("a log that fails between batches that came together: each of them is answered, at once and with an error")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t", 2)
            same((0, 0), produce(c, "t", 1, batch([bytes(250000)])))  # the next receive takes as much at once
            n, sock, first = 50, c.s, c.correlation + 1
            c.s = Gather()
            for _ in range(n):
                c.send("Produce", 8, acks=-1, timeout_ms=3600000, topic_data=[
                    {"name": "t", "partition_data": [{"index": 0, "records": batch([bytes(400)])}]}])
            # All frames are there with one receive. The first batch of a segment is written alone (pwrite64);
            # the second write, of all others, fails.
            strace = subprocess.Popen(["strace", "-f", "-p", str(b.process.pid), "-e", "trace=pwritev", "-e",
                                       "inject=pwritev:error=EIO:when=1"], stderr=subprocess.PIPE)
            assert b"attached" in strace.stderr.readline(), "strace does not attach"
            b.process.send_signal(signal.SIGSTOP)
            sock.sendall(c.s.data)
            b.process.send_signal(signal.SIGCONT)
            c.s = sock
            errors = []
            for i in range(n):
                c.correlation = first + i
                errors.append(c.receive("Produce", 8)["responses"][0]["partition_responses"][0]["error_code"])
            same([ERRORS["KAFKA_STORAGE_ERROR"]] * n, errors)
        b.stop(signal.SIGKILL)
        strace.communicate()


@test("a topic named twice in DeleteTopics: both rows are refused, and say what was named")
def _():
    with Broker() as b:
        with b.client() as c:
            name = "a-name-long-enough-to-lie-on-the-heap-by-itself"
            create(c, name)
            for row in c.ask("DeleteTopics", 4, topic_names=[name, name], timeout_ms=9000)["responses"]:
                same(name, row["name"])
                same(ERRORS["INVALID_REQUEST"], row["error_code"])
            delete(c, name)


@test("a list setting grows as far as an answer can say it")
def _():
    with Broker() as b:
        with b.client() as c:
            create(c, "t")
            key = "leader.replication.throttled.replicas"
            errors = []
            for n in range(3):
                more = ",".join("%d:%d" % (i, n) for i in range(2500))
                errors.append(c.ask("IncrementalAlterConfigs", 0, validate_only=False, resources=[{
                    "resource_type": 2, "resource_name": "t", "configs": [
                        {"name": key, "config_operation": 2, "value": more}]}])["responses"][0]["error_code"])
            same([0, ERRORS["INVALID_CONFIG"], ERRORS["INVALID_CONFIG"]], errors)


@test("a fetch is answered even if its log finds no descriptors")
def _():
    with Broker() as b:
        create(b, "t", rollway_search="off")  # the indexer would open the log
        same((0, 0), produce(b, "t", 0, batch([b"a"])))
        whole, nothing = fetch(b, "t"), fetch(b, "t", offset=1)
        b.restart()
        with b.client() as c:
            same(nothing, fetch(c, "t", offset=1))
            limit = b.files(3)
            same(nothing, fetch(c, "t"))
            b.files(limit)
            b.until(lambda: fetch(c, "t") == whole, "the record")


main()
