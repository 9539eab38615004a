#!/usr/bin/env python3
"""The broker appender in a real program, with the real broker coming and going: broker_appender.py ROLLWAY LOG_NUMBERS. Speaks TAP.
LOGGER_SECONDS, LOGGER_RATE and LOGGER_KILLS make the races longer."""

import collections
import glob
import json
import os
import re
import socket
import struct
import time

from kit import Broker, Skip, main, parse, same, scenario, until
from kit.needs import sanitizers
from kit.process import in_memory
from world import World

LOG_NUMBERS = parse("program", "log_numbers").log_numbers
THREADS = 4
NO_BROKER = "appender.b.close.drain = 100ms"


class Shipping(World):
    """With a broker, which the test starts when it wants one."""

    def __init__(self):
        super().__init__()
        self.broker = Broker("num.partitions=3", start=False)

    def __exit__(self, *_):
        self.broker.kill()
        super().__exit__()

    def program(self, per_thread, rate, *settings, threads=THREADS, positions="positions", **env):
        lines = ["rings.dir = %s/rings" % self.dir, "overflow = block", "appender.b.overflow = block", "appender.b.type = broker", "appender.b.topic = logs",
                 "appender.b.brokers = 127.0.0.1:%d" % self.broker.port, "appender.b.spool.dir = %s/spool" % self.dir,
                 "appender.b.flush.interval = 200ms", "appender.b.close.drain = 60s"] + list(settings)
        env["LOG_NUMBERS_FILE"] = os.path.join(self.dir, positions)
        return self.launch(LOG_NUMBERS, threads, per_thread, rate, "\n".join(lines), **env)

    @staticmethod
    def result(p, timeout=90):
        out, err = p.communicate(timeout=timeout)
        same(0, p.returncode, err)
        found = re.search(r"logged (\d+) flush (-?\d+) failed (\d+) lost (-?\d+) rescued (\d+)", out)
        assert found, out + err
        return collections.namedtuple("Result", "logged flush failed lost rescued err")(*map(int, found.groups()), err)

    def lines(self, topic="logs"):
        """(thread, number) of every record, in the order of the partitions."""
        found = []
        for line in self.broker.rollway("consume", topic, "-e", "-f", "%p %v\\n", "-q").splitlines():
            partition, value = line.split(" ", 1)
            record = json.loads(value)
            if "n" in record:
                found.append((int(record["t"]), int(record["n"]), int(partition)))
        return found

    def wait_lines(self, n):
        return until(lambda: len(found := self.lines()) >= n and found, f"{n} lines", every=0.5)


def check(found, per_thread, may_lack=(), ordered=True):
    """Everything, once, in the order of each thread."""
    by_thread = collections.defaultdict(list)
    for t, n, _ in found:
        by_thread[t].append(n)
    for t in range(THREADS):
        got = by_thread[t]
        counts = collections.Counter(got)
        twice = [n for n, c in counts.items() if c > 1]
        assert not twice, "thread %d: %d numbers twice, first %d" % (t, len(twice), min(twice))
        lost = [n for n in range(per_thread) if n not in counts and (t, n) not in may_lack]
        assert not lost, "thread %d: %d numbers lost, first %d" % (t, len(lost), lost[0])
        if ordered:
            assert got == sorted(got), "thread %d: out of order" % t


@scenario("all lines arrive, in order, by service in one partition and by thread in several")
def _():
    for target, partitions in (("service", 1), ("thread", 2), ("1", 1)):
        with Shipping() as w:
            w.broker.start()
            # Where a thread's lines go is its number's hash: few threads may well meet in one partition.
            threads = 3 * THREADS if target == "thread" else THREADS
            r = w.result(w.program(5000, 0, "appender.b.partition = " + target, threads=threads))
            same((threads * 5000, 0, 0, 0), (r.logged, r.flush, r.failed, r.lost), r.err)
            found = w.lines()
            check(found, 5000)
            assert len({p for _, _, p in found}) >= partitions, "partitions"
            if target == "1":
                same({1}, {p for _, _, p in found})
            if target == "thread":
                keyed = w.broker.rollway("consume", "logs", "-e", "-f", "%k %v\\n", "-q").splitlines()
                pairs = {(key, json.loads(value).get("self")) for key, value in (line.split(" ", 1) for line in keyed)}
                same(set(), {(key, own) for key, own in pairs if own and key != str(own)}, "keys that are not their thread's id")


@scenario("lines are spread by a field's value, and by time")
def _():
    with Shipping() as w:
        w.broker.start()
        r = w.result(w.program(200, 0, "appender.b.partition = key:n"))
        same((THREADS * 200, 0, 0, 0), (r.logged, r.flush, r.failed, r.lost), r.err)
        found = w.lines()
        check(found, 200, ordered=False)
        same(200, len({(n, p) for _, n, p in found}), "a value has one partition")
        same({0, 1, 2}, {p for _, _, p in found})
    with Shipping() as w:
        w.broker.start()
        r = w.result(w.program(500, 1000, "appender.b.partition = time:1ms"))
        same((THREADS * 500, 0, 0, 0), (r.logged, r.flush, r.failed, r.lost), r.err)
        found = w.lines()
        check(found, 500, ordered=False)
        assert len({p for _, _, p in found}) > 1, "partitions"


@scenario("every compression can be read")
def _():
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        with Shipping() as w:
            w.broker.start()
            w.result(w.program(300, 0, "appender.b.compression = " + codec))
            check(w.lines(), 300)


@scenario("a program that exits without a close waits for a broker that is slow to answer")
def _():
    with Shipping() as w:
        w.broker.data = in_memory()  # exit() waits for two seconds only
        os.symlink(in_memory(), w.dir + "/spool")
        w.broker.start()
        w.broker.rollway("topic", "create", "logs")
        w.broker.pause()
        p = w.program(10, 0, LOG_NUMBERS_EXIT="1")
        time.sleep(0.3)
        w.broker.resume()
        same(0, p.wait(90), "its exit status")
        check(w.lines(), 10)


@scenario("the broker is away from the start and comes later")
def _():
    with Shipping() as w:
        p = w.program(10000, 20000)
        time.sleep(2)
        w.broker.start()
        same(0, w.result(p).failed)
        check(w.wait_lines(THREADS * 10000), 10000)


@scenario("what a program without a broker has left, the next one ships")
def _():
    with Shipping() as w:
        same(0, w.result(w.program(3000, 0, NO_BROKER)).failed)
        w.broker.start()
        w.result(w.program(3000, 0))
        check(w.lines(), 3000)


@scenario("the broker is killed and started again every 2 s: nothing lost, nothing twice, all in order")
def _():
    seconds, rate = int(os.environ.get("LOGGER_SECONDS", "10")), int(os.environ.get("LOGGER_RATE", "20000"))
    per_thread = seconds * rate // THREADS
    with Shipping() as w:
        w.broker.start()
        p = w.program(per_thread, rate, "appender.b.partition = thread")
        kills = 0
        while p.poll() is None and kills < seconds // 2:
            time.sleep(1.6)
            w.broker.kill()
            kills += 1
            time.sleep(0.4)
            w.broker.start()
        r = w.result(p)
        same((THREADS * per_thread, 0, 0), (r.logged, r.failed, r.lost), r.err)
        check(w.wait_lines(THREADS * per_thread), per_thread)
        print("# %d lines, %d kills" % (r.logged, kills))


@scenario("the broker is stopped and started again: nothing twice although it remembers less")
def _():
    with Shipping() as w:
        w.broker.start()
        p = w.program(20000, 16000)
        for _ in range(3):
            time.sleep(1)
            w.broker.stop()
            w.broker.start()
        same(0, w.result(p).failed)
        check(w.wait_lines(THREADS * 20000), 20000)


@scenario("the program is killed in between and started again: every line once")
def _():
    kills = int(os.environ.get("LOGGER_KILLS", "8"))
    doubtful, per_thread = set(), 5000 * kills
    with Shipping() as w:
        w.broker.start()
        with open(w.dir + "/positions", "wb") as f:  # it may be killed before it has made them
            f.write(bytes(128))
        for kill in range(kills):
            p = w.program(per_thread, 40000, "appender.b.partition = " + ("thread" if kill % 2 else "service"))
            time.sleep(0.3 + kill * 0.07 % 0.5)
            p.kill()
            p.wait()
            # The call that was under way has returned or not: it is not made again, and may be there or not.
            with open(w.dir + "/positions", "r+b") as f:
                done = list(struct.unpack("16q", f.read(128)))
                for t in range(THREADS):
                    if done[t] < per_thread:
                        doubtful.add((t, done[t]))
                        done[t] += 1
                f.seek(0)
                f.write(struct.pack("16q", *done))
            if kill % 4 == 3:
                w.broker.kill()
                w.broker.start()
        r = w.result(w.program(per_thread, 0))
        check(w.wait_lines(THREADS * per_thread - len(doubtful)), per_thread, doubtful, ordered=False)
        print("# rescued by the last: %d" % r.rescued)


@scenario("the spool is full: what was dropped is counted exactly")
def _():
    for policy in ("drop_oldest", "drop_newest"):
        with Shipping() as w:
            r = w.result(w.program(50000, 0, "appender.b.spool.bytes = 4MiB", "appender.b.compression = none",
                                   "appender.b.spool.overflow = " + policy, NO_BROKER))
            same((THREADS * 50000, r.failed), (r.logged, r.lost))
            assert r.failed > 0, "nothing was dropped"
            w.broker.start()
            r2 = w.result(w.program(50000, 0))
            found = w.lines()
            same(THREADS * 50000 - r.failed, len(found), policy)
            same(len(found), len(set(found)), "twice")
            assert "spool is full" in r.err, r.err
            same(0, r2.failed)


@scenario("the spool is full and the policy is to block: nothing is lost once the broker is there")
def _():
    with Shipping() as w:
        p = w.program(30000, 0, "appender.b.spool.bytes = 4MiB", "appender.b.compression = none",
                      "appender.b.spool.overflow = block", "level.rollway = off")  # what it says of the full spool
        time.sleep(2)
        w.broker.start()
        r = w.result(p)
        same((THREADS * 30000, 0), (r.logged, r.failed), r.err)
        check(w.wait_lines(THREADS * 30000), 30000)


@scenario("a listener that accepts and never answers holds up nobody")
def _():
    with Shipping() as w, socket.socket() as s:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        s.bind(("127.0.0.1", w.broker.port))
        s.listen(100)
        r = w.result(w.program(2000, 0, "appender.b.request.timeout = 1h", NO_BROKER))
        same((THREADS * 2000, 0, 0), (r.logged, r.flush, r.lost))
        impatient = "appender.b.request.timeout = 300ms", "appender.b.breaker.failures = 1"
        assert any("wait in the spool" in line for line in w.program(4000, 0, *impatient).stderr)


@scenario("batches that are too large for the topic go record by record")
def _():
    with Shipping() as w:
        w.broker.start()
        w.broker.create("logs", max_message_bytes=400)
        same(0, w.result(w.program(50, 0)).failed)
        check(w.wait_lines(THREADS * 50), 50)


@scenario("lines that are too large for the topic go to the dead letters, with the reason")
def _():
    with Shipping() as w:
        w.broker.start()
        w.broker.create("logs", max_message_bytes=100)
        r = w.result(w.program(5, 0))
        assert "dead letters" in r.err, r.err
        same([], w.lines())
        check(w.lines("logs.dlq"), 5)
        out = w.broker.rollway("consume", "logs.dlq", "-e", "--json", "-q")
        assert out.count("MESSAGE_TOO_LARGE") == THREADS * 5, out[:400]
        ages = [letter["timestamp"] - int(header["value"])
                for letter in map(json.loads, out.splitlines())
                for header in letter["headers"] if header["key"] == "rollway.dlq.timestamp"]
        assert len(ages) == THREADS * 5 and max(ages) > 0, ages


@scenario("two processes of one application have a spool each, and both arrive")
def _():
    with Shipping() as w:
        # Without a broker neither ends, so that they do run at the same time.
        a, b = (w.program(4000, 8000, threads=2, positions=name) for name in "ab")
        until(lambda: len(glob.glob(w.dir + "/spool/*")) >= 2 or a.poll() is not None, "two spools")
        w.broker.start()
        ra, rb = w.result(a), w.result(b)
        same((0, 0), (ra.failed, rb.failed))
        found = w.lines()
        same(ra.logged + rb.logged, len(found))
        spools = set(os.listdir(w.dir + "/spool"))
        # Who starts looks whether a spool was left behind, and has it for that moment: the other one takes the next.
        assert len(spools) >= 2 and spools <= {"log_numbers-b", "log_numbers-b.1", "log_numbers-b.2"}, spools


@scenario("a child has a spool of its own, and what its parent has is not sent twice")
def _():
    if sanitizers(LOG_NUMBERS):
        raise Skip("a sanitizer's own locks are not safe over the fork of a program with threads")
    with Shipping() as w:
        w.broker.start()
        same(0, w.result(w.program(4000, 8000, threads=THREADS - 1, LOG_NUMBERS_FORK="1")).failed)
        check(w.lines(), 4000)


main()
