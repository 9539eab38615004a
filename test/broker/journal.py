#!/usr/bin/env python3
"""The journal in the real broker: journal.py ROLLWAY. Speaks TAP."""

import contextlib
import glob
import os
import pathlib
import shutil
import struct
import threading

from kit import Broker, main, rollway, same, scenario, try_rollway, until
from kit.ailments import FAIL, SYNCS, ailing
from kit.group_requests import commit
from kit.kwire import batch, crc32c
from kit.requests import Connection, produce_request

GROUPS = ["a", "b", "c"]  # one in each partition
SETTINGS = ("rollway.shards=1", "offsets.topic.num.partitions=3", "rollway.log.idle.ms=3600000",
            "log.flush.offset.checkpoint.interval.ms=3600000")


def journals(b):
    return glob.glob(b.data + "/rollway-journal-*")


def groups(b):
    return [g["group_id"] for g in b.ask("ListGroups", 5)["groups"]]


def write_together(b):
    """One request that deletes groups writes to all their partitions in the same turn."""
    for group in GROUPS:
        got = b.ask("OffsetCommit", 8, **commit(group, "t", {0: 7}))
        same(0, got["topics"][0]["partitions"][0]["error_code"])
    got = b.ask("DeleteGroups", 2, groups_names=GROUPS)
    same([0, 0, 0], [row["error_code"] for row in got["results"]])


def entries(path):
    """The partition and the batch of each. The id in the name continues the checksum, which is the
    same as changing the first four bytes by it."""
    with open(path, "rb") as f:
        rest, found, seed = f.read(), [], int(path[-8:], 16)
    while len(rest) >= 36:
        checksum, partition, size = struct.unpack_from(">I16xi8xI", rest)
        seeded = struct.pack("<I", struct.unpack_from("<I", rest, 4)[0] ^ seed) + rest[8:36 + size]
        if crc32c(seeded) != checksum:
            break
        found.append((partition, rest[24:36 + size]))
        rest = rest[36 + size:]
    return found


def pause_with_entries(b):
    """Entries are erased after a second. Returns those that the paused broker has."""

    def has_some():
        b.resume()
        write_together(b)
        b.pause()
        return [entry for path in journals(b) for entry in entries(path)]

    return until(has_some, "the journal has entries")


def take_from_logs(b, found):
    folders = []
    for partition, data in found:
        folders.append("%s/__consumer_offsets-%d" % (b.data, partition))
        with open("%s/%020d.log" % (folders[-1], 0), "r+b") as log:
            if (at := log.read().find(data)) >= 0:
                log.truncate(at)
    return folders


def cut_the_power(b):
    """Kills the broker and takes from the logs what is in the journal. Returns their folders."""
    found = pause_with_entries(b)
    b.kill()
    return take_from_logs(b, found)


@scenario("what only the journal holds is restored, also with other shards; then its file goes")
def _():
    b = Broker(*SETTINGS)
    b.create("t")
    cut_the_power(b)
    b.start("rollway.shards=3")
    b.says("records restored from the journal")
    until(lambda: not journals(b), "the journal is deleted")
    same([], groups(b))


@scenario("the journal waits for a partition that cannot be opened, also over a clean stop")
def _():
    b = Broker(*SETTINGS)
    b.create("t")
    segment = "%s/%020d.log" % (cut_the_power(b)[0], 0)
    os.rename(segment, b.dir + "/segment")
    os.mkdir(segment)
    b.start()
    b.says("partition is offline")
    b.stop()
    os.rmdir(segment)
    os.rename(b.dir + "/segment", segment)
    b.start()
    until(lambda: not journals(b), "the journal is deleted")
    same([], groups(b))


@scenario("a partition that is deleted before it is restored lets the old journal go")
def _():
    b = Broker(*SETTINGS)
    b.create("t")
    segment = "%s/%020d.log" % (cut_the_power(b)[0], 0)
    os.remove(segment)
    os.mkdir(segment)
    b.start()
    b.says("partition is offline")
    assert journals(b)
    os.rmdir(segment)
    b.delete("__consumer_offsets")
    until(lambda: not journals(b), "the journal is deleted")


@scenario("a topic may be deleted while it uses the journal; a clean stop leaves no journal")
def _():
    b = Broker(*SETTINGS)
    b.create("t")
    write_together(b)
    b.delete("__consumer_offsets")
    pause_with_entries(b)
    b.resume()
    b.stop()
    same([], journals(b))


@scenario("when the journal cannot be written, requests succeed without it")
def _():
    b = Broker(*SETTINGS)
    b.create("t")

    def fails():
        write_together(b)
        with ailing(b, SYNCS, FAIL, journals(b) or [b.dir]):
            write_together(b)
        return "cannot write the journal" in b.log()

    until(fails, "it fails")
    write_together(b)
    until(lambda: not journals(b), "the journal is deleted")


@scenario("all shards share two files, which take turns, and go when the writing has ended")
def _():
    b = Broker(*SETTINGS, "rollway.shards=4")
    b.create("t", 16)
    names = set()

    def has_recycled():
        b.produce_all("t", {p: ["x"] for p in range(16)})
        names.update(int(path[-16:], 16) for path in journals(b))
        return any(name + 1 in names for name in names)

    until(has_recycled, "a file is used again", every=0)
    b.pause()
    assert len(journals(b)) <= 2, journals(b)
    b.resume()
    until(lambda: not journals(b), "the journal is deleted")


@scenario("an erased topic's records leave the files of a journal that never rests")
def _():
    def journal_has_secret():
        with contextlib.suppress(FileNotFoundError):  # recycled meanwhile
            return any(b"secret" in pathlib.Path(path).read_bytes() for path in journals(b))
        return None

    def write_secrets():
        for _ in range(100):  # further into the file than the small records ever reach
            b.produce_all("s", {p: ["secret" * 2000] for p in range(4)})
        return journal_has_secret()

    def write_on():
        with Connection(b.port) as c:
            while not done.is_set():
                c.ask("Produce", 9, **produce_request("t", {p: batch([b"x"]) for p in range(4)}))

    b, done = Broker(*SETTINGS), threading.Event()
    b.create("t", 4)
    b.create("s", 4)
    writer = threading.Thread(target=write_on)
    writer.start()
    try:
        until(write_secrets, "the journal is not used")
        b.delete("s", now=True)
        until(lambda: journal_has_secret() is False, "the journal keeps the records")
    finally:
        done.set()
        writer.join()


@scenario("a log that cannot be synced keeps its entries for the next start, and stops no other")
def _():
    b = Broker(*SETTINGS)
    b.create("t")

    def only_entries_of(failed):
        b.pause()
        found = [entry for path in journals(b) for entry in entries(path)]
        b.resume()
        return {partition for partition, _ in found} == {failed} and found

    def has_failed_as_member():
        b.restart()
        partition, _ = pause_with_entries(b)[-1]
        with ailing(b, SYNCS, FAIL, b.segments("__consumer_offsets", partition)):
            b.resume()
            until(lambda: "partition is offline" in b.log() or not journals(b), "nothing happens")
            if not journals(b):
                return None
            kept = until(lambda: only_entries_of(partition), "the other entries are erased")
            b.kill()
        return kept

    found = until(has_failed_as_member, "the log fails")
    take_from_logs(b, found)
    b.start()
    b.says("records restored from the journal")
    same([], groups(b))


@scenario("rollway log truncate refuses a cut that the journal would undo")
def _():
    b = Broker(*SETTINGS)
    b.create("t")
    partition, _ = pause_with_entries(b)[0]
    b.kill()
    cut = ("log", "truncate", "--yes", "--to", "0",
           "%s/__consumer_offsets-%d" % (b.data, partition))
    assert "would put them back" in rollway(*cut, status=1)
    path = journals(b)[0]
    os.rename(path, b.dir + "/journal")
    os.mkdir(path)
    refused = try_rollway(*cut)
    assert refused.returncode and "cannot read" in refused.stderr, refused
    os.rmdir(path)
    os.rename(b.dir + "/journal", path)
    b.start()
    until(lambda: not journals(b), "the journal is deleted")
    b.stop()
    rollway(*cut)


@scenario("a backup says when it lacks what only the journal holds, and only then")
def _():
    b = Broker(*SETTINGS)
    b.create("t")
    write_together(b)
    rollway("log", "backup", b.data, "backup")
    cut_the_power(b)
    assert "start the broker once" in rollway("log", "backup", b.data, "other", status=8)
    assert "was incomplete" in rollway("log", "restore", "other", "partial", status=8)
    b.start()
    until(lambda: not journals(b), "the journal is deleted")
    rollway("log", "backup", b.data, "other")
    rollway("log", "restore", "other", "whole")


@scenario("no command takes a log for whole whose end is only in the journal, nor writes to it",
          False)
@scenario("a partition behind a link is compared with the journal too", True)
def _(is_linked):
    b = Broker(*SETTINGS)
    b.create("t")
    found = pause_with_entries(b)
    b.kill()
    folder = "%s/__consumer_offsets-%d" % (b.data, found[0][0])
    if is_linked:
        os.symlink(shutil.move(folder, b.dir), folder)
    reading = [("export", "--json", folder), ("dump", folder), ("verify", folder),
               ("verify", b.data), ("backup", folder, "backup")]
    for command in reading:
        rollway("log", *command)
    take_from_logs(b, found)
    for command in reading + [("import", "--file", __file__, folder), ("repair", "--yes", folder)]:
        status = 8 if command[0] in ("dump", "verify", "backup") else 1
        assert "only in the broker's journal" in rollway("log", *command, status=status), command
    b.start()
    until(lambda: not journals(b), "the journal is deleted")
    same([], groups(b))
    for command in reading:
        rollway("log", *command)


main()
