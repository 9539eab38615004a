#!/usr/bin/env python3
"""Stops and kills while everything goes on at once: restarts_under_load.py ROLLWAY

Logs are written, read, rolled, trimmed, closed when they are idle, and opened again, while topics
come and go and the broker is stopped and killed. Each writer has a partition for itself, so that a
record's offset is its number. ROLLWAY_SEED repeats a run, as far as threads can be repeated."""

import os
import random
import signal
import threading
import time

from kit import EARLIEST, LATEST, Broker, arguments, batch, main, parse, same, scenario, until

parser = arguments()
parser.add_argument("--seconds", type=float, default=8)
SECONDS = parse("program", parser=parser).seconds
SEED = int(os.environ.get("ROLLWAY_SEED", time.time()))
print("# ROLLWAY_SEED=%d" % SEED)
PARTITIONS = 3
TOPICS = {
    "kept": {},
    "small": {"retention_bytes": 6000},
    "brief": {"retention_ms": 300},
    "lazy": {"flush_messages": 1 << 62},
    "small-lazy": {"flush_messages": 1 << 62, "retention_bytes": 6000},
}


class Crowd:
    """Threads that go on until the time is up, or one of them fails. What they do is done again
    when the broker went away meanwhile."""

    def __init__(self, broker):
        self.broker, self.over, self.faults, self.threads = broker, threading.Event(), [], []

    def add(self, step, *args):
        def run():
            rand = random.Random("%d %s %s" % (SEED, step.__name__, args))
            try:
                while not self.over.is_set():
                    step(self, rand, *args)
            except Exception as e:  # a thread has nobody to raise it to
                self.faults.append("%s %s: %r" % (step.__name__, args, e))
                self.over.set()

        self.threads.append(threading.Thread(target=run))
        self.threads[-1].start()

    def patiently(self, act, *args):
        """The result, when it is no error that says "again"."""

        def answer():
            got = act(self.broker, *args)
            return got[0] != "NOT_LEADER_OR_FOLLOWER" and got

        return until(answer, "%s %s" % (act.__name__, args[:2]), every=0.01)

    def end(self):
        self.over.set()
        for t in self.threads:
            t.join()
        same([], self.faults)


def write(crowd, rand, topic, partition, numbers):
    """A repetition is known by its sequence number, and gets the offset that it had."""
    n = numbers[topic, partition]
    value = b"x" * rand.choice((10, 100, 400)) + b" %d" % n
    data = batch([value], pid=1000 + partition, epoch=0, sequence=n)
    same(("NONE", n), crowd.patiently(Broker.produce, topic, partition, data))
    numbers[topic, partition] = n + 1
    time.sleep(rand.choice((0, 0, 0.01, 0.05)))


def first(b, topic, partition):
    return b.offsets(topic, (partition, EARLIEST))[0]


def last(b, topic, partition):
    return b.offsets(topic, (partition, LATEST))[0]


def read(crowd, rand):
    topic, partition = rand.choice(list(TOPICS)), rand.randrange(PARTITIONS)
    start, end = (crowd.patiently(which, topic, partition)[1] for which in (first, last))
    if start >= end:
        return
    offset = rand.randrange(start, end)
    limit, name = rand.choice((1, 2000, 1 << 20)), f"{topic}-{partition}"
    while True:
        process = crowd.broker.process
        error, records = crowd.patiently(Broker.fetch_batches, topic, partition, offset, limit)
        if error != "OFFSET_OUT_OF_RANGE":
            break
        if crowd.patiently(first, topic, partition)[1] > offset:
            return
        # A restart undoes a trim that was not yet acknowledged. The record must then be back.
        assert crowd.broker.process is not process, f"{name} lacks {offset}"
    same("NONE", error, "Fetch")
    same(offset, int.from_bytes(records[:8], "big"), name)
    while records:
        one, records = (records[: (n := 12 + int.from_bytes(records[8:12], "big"))], records[n:])
        assert one.endswith(b" %d\0" % offset), "%s has %r at %d" % (name, one[-20:], offset)
        offset += 1


def trim(crowd, rand, topic):
    partition = rand.randrange(PARTITIONS)
    offset = rand.randint(0, crowd.patiently(last, topic, partition)[1])
    error, low = crowd.patiently(Broker.delete_records, topic, partition, offset)
    if error == "KAFKA_STORAGE_ERROR":  # a broker that stops does not write it down any more
        return
    same("NONE", error, "DeleteRecords")
    assert offset <= low <= crowd.patiently(first, topic, partition)[1], (low, offset)
    time.sleep(rand.random() / 5)


def remake(crowd, rand, name):
    """A topic of its own name each time: whether a broker that went away had made it is not
    known."""
    name = "%s-%d" % (name, rand.getrandbits(40))
    try:
        crowd.broker.create(name, rand.choice((1, 5, 20)))
        same(("NONE", 0), crowd.broker.produce(name, 0, batch()))
        same("NONE", crowd.broker.fetch_batches(name)[0])
        crowd.broker.delete(name)
    except OSError:
        time.sleep(0.01)


@scenario("no record is lost, moved or there twice")
def _():
    rand = random.Random(SEED)
    b = Broker("rollway.shards=3", "rollway.log.idle.ms=3", "log.retention.check.interval.ms=40",
               "log.flush.offset.checkpoint.interval.ms=50",
               "log.segment.delete.delay.ms=%d" % rand.choice((0, 50, 60000)))
    for name, configs in TOPICS.items():
        b.create(name, PARTITIONS, segment_bytes=1500, **configs)
    crowd, numbers = Crowd(b), {(t, p): 0 for t in TOPICS for p in range(PARTITIONS)}
    for topic, partition in numbers:
        crowd.add(write, topic, partition, numbers)
    for reader in (read, read, remake, remake):
        crowd.add(reader, *(["made%d" % len(crowd.threads)] if reader is remake else []))
    crowd.add(trim, "kept")
    crowd.add(trim, "lazy")
    try:
        end = time.time() + SECONDS
        while time.time() < end and not crowd.over.wait(rand.random() * 2):
            b.restart(rand.choice((signal.SIGTERM, signal.SIGKILL)))
    finally:
        crowd.end()
    for (topic, partition), n in numbers.items():
        same(("NONE", n), crowd.patiently(last, topic, partition), "%s-%d" % (topic, partition))


main()
