#!/usr/bin/python3
"""Nodes that start on real file systems without a free block."""

import contextlib
import errno
import glob
import itertools
import os
import pathlib
import struct

from kit import Broker, Cluster, batch, main, same, scenario, step, until, values
from kit.disks import run, small_disk
from kit.kwire import crc32c

SMALLEST_MIB = {"ext4": 64, "xfs": 300, "btrfs": 128}
numbers = itertools.count()


@contextlib.contextmanager
def on_own_disks(nodes, kind):
    with contextlib.ExitStack() as stack:
        for i, node in enumerate(nodes):
            disk = stack.enter_context(small_disk(SMALLEST_MIB[kind], kind, f"disk{i}"))
            node.data = disk + "/data"
            stack.callback(node.kill)
        yield


def fill(node):
    """Takes ever smaller pieces, since a file system that refuses one may grant the next."""
    for size in (16 << 20, 1 << 20, 64 << 10, 4096):
        try:
            with open(f"{node.data}/../other{next(numbers)}", "wb", buffering=0) as f:
                for at in itertools.count(0, size):
                    if size > 4096:
                        os.posix_fallocate(f.fileno(), at, size)
                    else:
                        f.write(bytes(size))
        except OSError as e:
            same(errno.ENOSPC, e.errno)


def reserve(node):
    return glob.glob(node.data + "/rollway-reserve-*")


def write_topics(c):
    for topic in ("orders", "large", "begun"):
        c.create(topic)
    c.write("orders", ["before"])
    for node in c.running():  # as if the disk had filled while this log was being made
        os.makedirs(node.data + "/begun-0", exist_ok=True)
    data = batch([bytes(900000)])
    for _ in range(24):
        c.at_leader("large", 0, lambda node: node.produce("large", 0, data))


def goes_on_after_deleting(c):
    step("the large topic is deleted")
    c.delete("large")
    for node in c.running():
        until(lambda: not glob.glob(node.data + "/large-*"), f"its files stay at {node}")
        run("sync", "-f", node.data)  # btrfs would show the space after 30 s
        until(lambda: node.metric("rollway_storage_disk_free_space_alert") < 2, "no room")
    c.settled("orders")
    for topic in ("orders", "begun"):
        until(lambda: any(n.produce(topic, 0, ["after"])[0] == "NONE" for n in c.running()), topic)
    same(["before", "after"], values(c.read("orders"))[:2])


def cluster_returns(kind, end, voters=3, has_reserve=True):
    c = Cluster(start=False, voters=voters, rollway_shards=1)
    with on_own_disks(c.nodes, kind):
        c.start()
        write_topics(c)
        step("the disks are filled, and the nodes restarted")
        if end == "killed":
            c.kill()
        for node in c.nodes:
            fill(node)
            if end == "stopped":
                node.stop()
            for path in [] if has_reserve else reserve(node):
                os.remove(path)
            fill(node)
        c.start()
        goes_on_after_deleting(c)


def broker_returns(kind):
    with (small_disk(SMALLEST_MIB[kind], kind) as disk,
          Broker("rollway.shards=1", command="server", http=True, data=disk + "/data") as b):
        write_topics(b)
        for end in (b.kill, b.stop):
            end()
            fill(b)
            b.start()
        goes_on_after_deleting(b)
        until(lambda: len(reserve(b)) == 8, "the reserve is not made again")


def move_end_to_journal(node, topic_id, size):
    """As after a power cut: only the journal has the last batch, which has this size."""
    with open(node.segments("t")[-1], "r+b") as f:
        end = len(f.read().rstrip(b"\0")) + 1  # a record ends with its count of headers
        f.seek(end - size)
        entry = topic_id + struct.pack(">i", 0) + f.read(size)
        f.truncate(end - size)
    with open(f"{node.data}/rollway-journal-{1 << 32:016x}", "wb") as f:
        f.write(struct.pack(">I", crc32c(entry)) + entry)
    for pattern in ("recovery-point-*", "t-0/.rollway-resume"):
        for path in glob.glob(f"{node.data}/{pattern}"):
            os.remove(path)


def power_fails(lost_bytes, free):
    c = Cluster(start=False, combined=True, rollway_shards=1)
    with on_own_disks(c.nodes, "ext4"):
        c.start()
        c.create("t", segment_bytes=2 << 20, min_insync_replicas=3)
        last = batch([b"x" * lost_bytes])
        for data in [batch([bytes(900000)])] * 11 + [last]:
            c.at_leader("t", 0, lambda node: node.produce("t", 0, data))
        topic_id = c[1].ask("Metadata", 12, topics=[{"name": "t"}])["topics"][0]["topic_id"]
        for node in c.nodes:
            checkpoint = pathlib.Path(node.data, "replication-offset-checkpoint")
            until(lambda: checkpoint.exists() and "\nt 0 12\n" in checkpoint.read_text(),
                  "the high watermark is not stored")
        c.kill()
        for node in c.nodes:
            move_end_to_journal(node, topic_id, len(last))
            fill(node)
        c.start()
        until(lambda: free(c) or all(len(node.segments("t")) == 1 for node in c.nodes),
              "no space is freed")
        for node in c.nodes:
            until(lambda: node.metric("rollway_storage_disk_free_space_alert") < 2, "no room")
        c.settled("t")
        c.write("t", ["after"])
        same([lost_bytes, 5], [len(v) for v in values(c.equal_replicas("t")[0])[-2:]])


def trim(c):
    for node in c.nodes:
        node.delete_records("t", 0, 10)


def shorten_retention(c):
    c[1].configure("t", retention_bytes=800000)


scenario("after a power cut, trimming frees a full disk", 100000, trim, long=True)(power_fails)
scenario("so does retention, when the journal has more than the reserve", 800000, shorten_retention,
         long=True)(power_fails)
for fs in SMALLEST_MIB:
    scenario(f"{fs}: a broker restarts and deletes a topic", fs, long=True)(broker_returns)
    scenario(f"{fs}: so do three voters that were killed", fs, "killed", long=True)(cluster_returns)
scenario("btrfs: so do brokers without a vote", "btrfs", "stopped", 1, long=True)(cluster_returns)
scenario("ext4: an election needs no new block", "ext4", "stopped", 3, False)(cluster_returns)

main()
