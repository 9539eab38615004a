#!/usr/bin/env python3
"""A broker that runs out of file descriptors without knowing it: descriptors.py ROLLWAY"""

import os
import time

from kit import ONE_SHARD, PATIENCE, Broker, batch, main, same, scenario, until
from kit.broker import NO_SCRUBBER
from kit.requests import produce_request


@scenario("a sync that finds no descriptor is done when there is one; the log stays online")
def _():
    b = Broker(*ONE_SHARD)
    with b.client() as c:
        c.create("t", flush_messages="1000000", segment_bytes="1024")
        for i in range(3):  # rolls, and nothing syncs the directory yet
            same(("NONE", i), c.produce("t", 0, batch([os.urandom(900)])))
        with b.files_at_most(4):
            c.configure("t", flush_messages=1)
            b.says("once more|offline")
            assert "offline" not in b.log()
        same(("NONE", 3), c.produce("t", 0, batch([bytes(10)])))
    b.restart()
    same(("NONE", 4), b.produce("t", 0, batch([bytes(10)])))


@scenario("syncs that wait for a descriptor hold up no others")
def _():
    b = Broker(*ONE_SHARD, "num.io.threads=16")
    c = b.client()
    c.create("ready", flush_messages="1")
    same(("NONE", 0), c.produce("ready", 0, batch([b"x"])))  # its directory is synced
    c.create("t", 20, flush_messages="1000000", segment_bytes="1024")
    for partition in range(20):
        for i in range(2):  # rolls, and nothing syncs the directory yet
            same(("NONE", i), c.produce("t", partition, batch([os.urandom(900)])))
    with b.files_at_most(4):
        c.configure("t", flush_messages=1)
        b.says("begin a sync: once more")
        # Each would wait up to ten seconds for a worker, if the others held them.
        deadline = time.monotonic() + PATIENCE
        for offset in range(1, 51):
            same(("NONE", offset), c.produce("ready", 0, batch([b"x"])))
            assert time.monotonic() < deadline, "the other log does not go on"
    for partition in range(20):
        same(("NONE", 2), c.produce("t", partition, batch([b"x"])))


@scenario("a flush gets its descriptor from the segments that wait for it")
def _():
    b = Broker(*ONE_SHARD, NO_SCRUBBER)
    c = b.client()
    c.create("t", flush_messages="1000000", segment_bytes="1024", rollway_search="off")
    for i in range(3):
        same(("NONE", i), c.produce("t", 0, batch([os.urandom(900)])))
    with b.files_at_most(4):
        c.configure("t", flush_messages=1)
        until(lambda: sum("/t-0/" in f for f in b.open_files()) == 4, "only the active segment")
    same(("NONE", 3), c.produce("t", 0, batch([b"x"])))


@scenario("batches that each roll wait for the flushes, and none is refused")
def _():
    b = Broker(*ONE_SHARD, files=128)
    c = b.client()
    for name, every in (("durable", "1"), ("lazy", "1000000")):
        c.create(name, flush_messages=every, segment_bytes="1024", rollway_search="off")
        for _ in range(60):
            c.send("Produce", 8, **produce_request(name, {0: ["x" * 900]}, ms=3600000))
        for offset, got in enumerate(c.answers("Produce", 8, 60)):
            (row,) = got["responses"][0]["partition_responses"]
            same((0, offset), (row["error_code"], row["base_offset"]), got)
        same(60, len(b.segments(name)))


@scenario("new topics need no descriptors; their first records wait until there are some")
def _():
    b = Broker(*ONE_SHARD)
    c = b.client()
    c.create("s")
    # The broker counts, and believes that there are many more.
    with b.files_at_most(max(map(int, os.listdir(f"/proc/{b.process.pid}/fd"))) + 2):
        c.create("t", 3)
        same("NONE", c.grow("s", 2))
        for name, partition in (("t", 0), ("t", 1), ("t", 2), ("s", 1)):
            c.send("Produce", 8, **produce_request(name, {partition: ["x"]}, ms=3600000))
        b.says("open files")
    for got in c.answers("Produce", 8, 4):
        (row,) = got["responses"][0]["partition_responses"]
        same((0, 0), (row["error_code"], row["base_offset"]), got)
    assert "offline" not in b.log(), b.log()[-900:]


@scenario("a fetch is answered even if its log finds no descriptors")
def _():
    b = Broker(*ONE_SHARD, NO_SCRUBBER)
    b.create("t", rollway_search="off")  # the indexer would open the log
    same(("NONE", 0), b.produce("t", 0, batch([b"a"])))
    whole, nothing = b.fetch_batches("t"), b.fetch_batches("t", offset=1)
    b.restart()
    c = b.client()
    same(nothing, c.fetch_batches("t", offset=1))
    with b.files_at_most(3):
        same(nothing, c.fetch_batches("t"))
    until(lambda: c.fetch_batches("t") == whole, "the record")


main()
