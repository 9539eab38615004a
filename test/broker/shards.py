#!/usr/bin/env python3
"""A data directory under another count of shards: shards.py ROLLWAY. Speaks TAP."""

import glob
import os
import signal
import struct

from kit import LATEST, Broker, batch, errors, main, same, scenario, until
from kit.ailments import HANG, ailing
from kit.group_requests import commit
from kit.schemas import record, register
from kit.txn_requests import Producer, read_committed, stable_offset

NEVER = ("rollway.log.idle.ms", "log.flush.offset.checkpoint.interval.ms",
         "log.flush.start.offset.checkpoint.interval.ms",
         "replica.high.watermark.checkpoint.interval.ms")
SETTINGS = ("offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3",
            "rollway.search.default=off", *(key + "=3600000" for key in NEVER))
NAMES = ("a", "b", "c")  # of groups and transactions; one in each partition of their topics
WIDE = 64
# Sixty of these in each partition put 30 MB into the two files of the journal. No log gets a
# resume point, which would prove that the disk had what take_from_logs() takes.
LARGE = batch([b"x" * 7900])  # larger ones may bypass the journal


class Store:
    """A broker, and what it has acknowledged."""

    def __init__(self, shards):
        self.b = Broker(*SETTINGS, start=False)
        self.b.start(f"rollway.shards={shards}")
        self.b.create("wide", WIDE)
        self.b.create("t", 3)
        self.producers = [Producer(self.b, name, v2=True) for name in NAMES]
        same(["NONE"] * 3, [p.init() for p in self.producers])
        self.wide, self.values = [], []

    def write_wide(self, records):
        got = self.b.produce_all("wide", dict.fromkeys(range(WIDE), records), ms=60000)
        same([("NONE", len(self.wide))] * WIDE, got)
        self.wide.append(records)

    def work(self):
        """Of three transactions, one is committed, one is aborted and one stays open."""
        self.write_wide(batch())
        self.values.append(b"%d" % len(self.values))
        for i, p in enumerate(self.producers):
            p.write("t", i, self.values[-1])
            got = self.b.ask("OffsetCommit", 8, **commit(p.name, "wide", {0: len(self.values)}))
            same([], errors(got))
            same("NONE", p.commit_offset(p.name, "t", len(self.values)))
        same(["NONE"] * 2, [self.producers[0].end(True), self.producers[1].end(False)])
        self.reach("CompleteCommit", "CompleteAbort", "Ongoing")

    def reach(self, *states):
        until(lambda: tuple(p.state() for p in self.producers) == states, f"not {states}")

    def end_the_open_one(self):
        same("NONE", self.producers[2].end(True))
        self.reach("CompleteCommit", "CompleteAbort", "CompleteCommit")

    def is_open(self, topic, partitions):
        got = self.b.offsets(topic, *((p, LATEST) for p in range(partitions)))
        return all(error == "NONE" for error, _ in got)

    def opens_whole(self, shards):
        b, count = self.b, len(self.values)
        b.start(f"rollway.shards={shards}")
        until(lambda: self.is_open("wide", WIDE) and self.is_open("t", 3), "the logs stay closed")
        for p in range(WIDE):
            got = split(b.fetch_batches("wide", p, 0)[1])
            assert [x[16:] for x in got] == [x[16:] for x in self.wide], f"wide-{p} differs"
        until(lambda: all(stable_offset(b, g, "wide") == count for g in NAMES), "offsets are lost")
        self.reach("CompleteCommit", "CompleteAbort", "Ongoing")
        same([count, -1, "UNSTABLE_OFFSET_COMMIT"], [stable_offset(b, g, "t") for g in NAMES])
        same([self.values, [], self.values[:-1]], [read_committed(b, "t", p) for p in range(3)])
        same("NONE", self.producers[2].produce("t", 2, b"a repetition", sequence=0))
        self.end_the_open_one()
        same(self.values, read_committed(b, "t", 2))
        until(lambda: stable_offset(b, "c", "t") == count, "the transaction's offset is lost")


def split(data, before=0):
    """Into batches, each with so many bytes before it, up to the end or to zeros."""
    found, at = [], 0
    while at + before + 12 <= len(data):
        (size,) = struct.unpack_from(">I", data, at + before + 8)
        if not size:
            break
        found.append(data[at:at + before + 12 + size])
        at += len(found[-1])
    return found


def journals(b):
    return glob.glob(b.data + "/rollway-journal-*")


def take_from_logs(b, topic_ids):
    """As a power cut may, takes from the end of each log what the journal has, whose files must
    be new ones. Returns the topics that have lost something."""
    entries, shortened = set(), set()
    for path in journals(b):
        with open(path, "rb") as f:
            entries.update(entry[4:] for entry in split(f.read(), before=24))
    for topic, topic_id in topic_ids.items():
        for p in range(len(glob.glob(f"{b.data}/{topic}-*"))):
            path = b.segments(topic, p)[-1]
            with open(path, "rb") as f:
                kept = split(f.read())
            while kept and topic_id + struct.pack(">i", p) + kept[-1] in entries:
                kept.pop()
                shortened.add(topic)
            os.truncate(path, sum(map(len, kept)))
    return shortened


@scenario("records, offsets and transactions are whole after clean stops, with more and fewer")
def _():
    store = Store(2)
    for shards in 7, 1:
        store.work()
        store.b.stop()
        store.opens_whole(shards)


@scenario("they are restored from a full journal, with more shards", 2, 7)
@scenario("they are restored from a full journal, with fewer shards", 8, 3)
def _(before, after):
    def has_restored_all_topics(large_writes):
        store = Store(before)
        with store.b as b:
            store.work()
            store.end_the_open_one()
            topic_ids = b.view().ids
            until(lambda: not journals(b), "the first journal stays")
            with ailing(b, "/^(rename|unlink)", HANG):  # so nothing is erased
                for _ in range(large_writes):
                    store.write_wide(LARGE)
                store.work()
                b.process.send_signal(signal.SIGKILL)
            b.kill()
            old = journals(b)
            shortened = take_from_logs(b, topic_ids)
            store.opens_whole(after)
            until(lambda: not any(map(os.path.exists, old)), "the old journal stays")
        return shortened == {"wide", "t", "__consumer_offsets", "__transaction_state"}

    # A journal that is not erased is given up after 30 s, which filling it may take on a busy
    # machine. Nothing may be lost then either.
    assert any(map(has_restored_all_topics, (60, 1, 1, 1, 1))), "the journal is not used"


@scenario("a broker stops cleanly while the schema registry waits for another shard's closed log")
def _():
    for _ in range(6):  # the shards race
        with Broker("rollway.shards=4", "rollway.log.idle.ms=20", "rollway.search.default=off",
                    http=True) as b:
            register(b, "a", record("f"))
            until(lambda: glob.glob(b.data + "/_schemas-0/*.snapshot"), "the log stays open")
            b.stop()


main()
