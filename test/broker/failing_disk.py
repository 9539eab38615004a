#!/usr/bin/env python3
"""Logs return by themselves when their disk works again: failing_disk.py ROLLWAY. Speaks TAP."""

import glob
import os
import signal

from kit import Broker, batch, errors, main, new_topic, same, scenario, stays, until, values
from kit.ailments import FAIL, READS, SYNCS, WRITES, ailing
from kit.broker import NO_SCRUBBER
from kit.group_requests import commit
from kit.process import here, write_file
from kit.txn_requests import Producer, read_committed

FAILED = "KAFKA_STORAGE_ERROR"
ONE_OF_EACH = ("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")


def start(*settings):
    return Broker("rollway.shards=1", *settings, http=True)


def offline(b):
    return b.metric("rollway_kafka_partitions_offline")


def is_well(b):
    until(lambda: offline(b) == 0, "a partition stays offline")
    b.rollway("cluster", "health")


def fails(b, topic):
    until(lambda: b.produce(topic, 0, ["unknown"])[0] == FAILED, "the log does not fail")


def acknowledged(b, topic):
    return [v for v in values(b.read(topic)) if v != "unknown"]


def zero_from(path, words):
    """As the disk has it when the page cache gives up what a sync has failed to write.
    Reads have to fail meanwhile, or the broker may write again what it has read just before."""
    with open(path, "r+b") as f:
        at = f.read().index(words)
        size = f.tell()
        f.seek(at)
        f.write(bytes(size - at))


def goes_on_after(calls, how):
    b = start()
    b.create("t")
    b.write("t", ["before"])
    with ailing(b, calls, how, b.segments("t")):
        fails(b, "t")
        assert "t-0" in b.try_rollway("cluster", "health").stdout
        stays(lambda: offline(b) == 1, "it returns to a disk that fails", 1)
    is_well(b)
    b.write("t", ["after"])
    b.restart(signal.SIGKILL)
    same(["before", "after"], acknowledged(b, "t"))


@scenario("syncs fail for a while")
def _():
    goes_on_after(SYNCS, FAIL)


@scenario("syncs find no space for a while, as on a network volume")
def _():
    goes_on_after(SYNCS, "error=ENOSPC")


@scenario("writes fail for a while, as on a file system that has turned read-only")
def _():
    goes_on_after(WRITES, "error=EROFS")


@scenario("a log at rest cannot be opened for a while")
def _():
    b = start(NO_SCRUBBER)
    b.create("t")
    b.write("t", ["before"])
    b.restart()
    with ailing(b, READS, FAIL, b.segments("t")):
        fails(b, "t")
    is_well(b)
    b.write("t", ["after"])
    same(["before", "after"], acknowledged(b, "t"))


@scenario("a new log cannot be made for a while")
def _():
    b = start()
    b.create("t")
    with ailing(b, SYNCS, FAIL, [b.data + "/t-0"]):
        fails(b, "t")
    is_well(b)
    same(("NONE", 0), b.produce("t", 0, ["first"]))


@scenario("a folder that could not be deleted is not in the way of a new topic of its name")
def _():
    b = start()
    b.create("t")
    b.write("t", ["old", "older"])
    with ailing(b, "/^rename", FAIL, [b.data + "/t-0"]):
        b.delete("t", now=True)
        b.says("could not delete a log")
    b.create("t")
    same(0, b.write("t", ["new"]), "the first offset")
    same(["new"], values(b.read("t")))
    [aside] = glob.glob(b.data + "/t-0.*-stray")
    assert "older" in b.rollway("log", "dump", "--records", aside)


@scenario("a deleted topic's folder that the start cannot read is not in the way of a new topic")
def _():
    b = start()
    folder = b.data + "/t-0"
    b.create("t")
    b.write("t", ["old", "older"])
    b.delete("t")
    b.create("t")
    until(lambda: not os.path.exists(folder), "the folder stays")
    b.stop()
    os.rename(*glob.glob(b.data + "/*.trash-delete"), folder)
    b.wrap = ["sh", "-c", 'until [ -e "$0" ]; do sleep 0.05; done; exec "$@"', here("go")]
    b.start(wait=False)
    with ailing(b, READS, FAIL, [folder + "/partition.metadata"]):
        write_file(here("go"), "")
        b.says("partition is offline")
    is_well(b)
    same(0, b.write("t", ["new"]), "the first offset")
    same(["new"], values(b.read("t")))
    [aside] = glob.glob(folder + ".*-stray")
    assert "older" in b.rollway("log", "dump", "--records", aside)
    b.rollway("topic", "undelete", "t", "--as", "u", "--timeout", "1s", status=7)


@scenario("a batch whose sync has failed is stored once when its producer sends it again")
def _():
    b = start()
    b.create("t")
    first, second = (batch([b"%d" % i], pid=7, epoch=0, sequence=i) for i in range(2))
    same(("NONE", 0), b.produce("t", 0, first))
    with ailing(b, SYNCS, FAIL, b.segments("t")):
        same(FAILED, b.produce("t", 0, second)[0])
    is_well(b)
    same(("NONE", 1), b.produce("t", 0, second))
    same(["0", "1"], values(b.read("t")))


@scenario("under a lazy flush, a log that fails when it is closed keeps its records")
def _():
    b = start("rollway.log.idle.ms=200")
    b.create("t", flush_messages=1000000)
    b.write("t", ["first"])

    def has_failed():
        with ailing(b, SYNCS, FAIL, b.segments("t")):
            written = b.produce("t", 0, ["unsynced"])[0] == "NONE"
            until(lambda: offline(b) == 1, "the log does not fail")
        is_well(b)
        return written

    until(has_failed, "nothing is written")
    same(["first", "unsynced"], acknowledged(b, "t"))


@scenario("under a lazy flush, the offsets of records that the disk has lost are not given again")
def _():
    b = start(NO_SCRUBBER)
    b.create("t", flush_messages=3)
    b.write("t", ["kept"])
    with ailing(b, f"{SYNCS},{READS}", FAIL, b.segments("t")):
        b.write("t", ["lost"])
        same(("NONE", 2), b.produce("t", 0, ["lost too"]))
        until(lambda: offline(b) == 1, "the log does not fail")
        zero_from(b.first_segment("t"), b"lost")
    until(lambda: offline(b) == 0, "it stays offline")
    b.says("records are missing")
    same(("NONE", 3), b.produce("t", 0, ["after"]))
    b.restart(signal.SIGKILL)
    same(("NONE", 4), b.produce("t", 0, ["later"]))


@scenario("what only the journal has made durable comes back from there")
def _():
    b = start(NO_SCRUBBER)
    b.create("t", 8)
    written = []

    def fails_as_member():
        for _ in range(3):  # the first find that the journal is needed
            written.append(f"record {len(written)}.")
            b.produce_all("t", {p: [written[-1]] for p in range(8)})
        with ailing(b, f"{SYNCS},{READS}", FAIL, b.segments("t")):
            until(lambda: offline(b) or not glob.glob(b.data + "/rollway-journal-*"), "a sync")
            if not offline(b):
                return False
            zero_from(b.first_segment("t"), written[-1].encode())
        return True

    until(fails_as_member, "the log is synced before its disk fails")
    is_well(b)
    b.says("records restored from the journal")
    same(written, values(b.read("t")))
    same([], glob.glob(b.data + "/t-0.*-stray"), "what is set aside")
    until(lambda: not glob.glob(b.data + "/rollway-journal-*"), "the journal stays")


@scenario("groups commit again, and keep what they had")
def _():
    def commits(group):
        return not errors(b.ask("OffsetCommit", 8, **commit(group, "t", {0: 7})))

    b = start(*ONE_OF_EACH)
    b.create("t")
    until(lambda: commits("before"), "no commit")
    with ailing(b, SYNCS, FAIL, b.segments("__consumer_offsets")):
        until(lambda: not commits("unknown"), "the log does not fail")
    until(lambda: commits("after"), "the coordinator does not return")
    same({0: 7}, b.committed("before", "t", [0]))
    is_well(b)


@scenario("a transaction that its producer has left ends, although nobody asks its coordinator")
def _():
    b = start(*ONE_OF_EACH)
    b.create("t")
    p = Producer(b, "left")
    until(lambda: p.init() == "NONE", "no producer id")
    p.write("t", 0, b"committed")
    with ailing(b, SYNCS, FAIL, b.segments("__transaction_state")):
        same("COORDINATOR_NOT_AVAILABLE", p.end(True))
    until(lambda: read_committed(b, "t") == [b"committed"], "the transaction stays open")


@scenario("a log whose files are gone is not made anew")
def _():
    b = start()
    b.create("t")
    b.write("t", ["moved"])
    os.rename(b.data + "/t-0", b.dir + "/away")
    fails(b, "t")
    until(lambda: "needs a restart" in b.try_rollway("cluster", "health").stdout, "no advice")
    same([], glob.glob(b.data + "/t-0*"))


@scenario("a broker whose metadata log fails ends with an error, so that it is started again")
def _():
    b = start()
    b.create("t")
    with ailing(b, SYNCS, FAIL, b.segments("__cluster_metadata")), b.client() as c:
        c.send("CreateTopics", 7, **new_topic("unknown"))
        b.ends_saying("the metadata log failed")
    b.start()
    b.write("t", ["after"])


main()
