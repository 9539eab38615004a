#!/usr/bin/env python3
"""When and how the broker compacts topics: compaction.py ROLLWAY. Speaks TAP."""

import json
import os
import signal
import subprocess
import time

from kit import Broker, batch, main, same, scenario, stays, until
from kit.ailments import fill_small_disk, give_small_disk
from kit.broker import NO_SCRUBBER
from kit.logs import Web

BUDGET = "log.cleaner.io.max.bytes.per.second"
EAGER = {"cleanup_policy": "compact", "max_compaction_lag_ms": 50}
LARGE = batch([b"x" * 100000], key=b"large")


def start(*settings):
    return Web("log.cleaner.backoff.ms=20", *settings)


def kcat(b, *words, text=""):
    command = ["kcat", "-q", "-b", b.address, "-K:", "-Z", *words]
    return subprocess.check_output(command, input=text, text=True, timeout=60).split()


def write(b, topic, pairs, codec="none"):
    kcat(b, "-P", "-t", topic, "-z", codec, text="\n".join(pairs.split()) + "\n")


def read(b, topic, form="%k:%s "):
    options = ("-X", "fetch.wait.max.ms=10", "-X", "check.crcs=true")
    return kcat(b, "-C", "-e", "-t", topic, "-f", form, *options)


def write_large(b, topic, n=25):
    with b.client() as c:
        for _ in range(n):
            same("NONE", c.produce(topic, 0, LARGE)[0])


def metric(b, name):
    return b.sample("rollway_storage_compaction_" + name)


@scenario("the latest value of each key stays, in each codec; tombstones go later")
def _():
    codecs = ("none", "gzip", "snappy", "lz4", "zstd")
    long = "9" * 300
    b = start()
    for codec in codecs:
        b.create(codec, delete_retention_ms=100 if codec != "none" else 10**7, **EAGER)
        write(b, codec, f"a:1 b:1 a:{long} c:1 b:", codec)
    for codec in codecs:
        want = ["a:" + long, "c:1"] + (["b:NULL"] if codec == "none" else [])
        until(lambda: read(b, codec) == want, codec)
    same([long, "1"], b.rollway("consume", "zstd", "-o", "start", "-e").split())


@scenario("consumers reach the end of a topic whose records are all gone")
def _():
    b = start()
    b.create("t", delete_retention_ms=0, **EAGER)
    write(b, "t", "a:1 a:")
    until(lambda: read(b, "t") == [], "empty")
    same("", b.rollway("consume", "t", "-o", "start", "-e"))
    b.restart(signal.SIGKILL)
    write(b, "t", "a:2")
    same(["2"], read(b, "t", "%o "))


@scenario("a timestamp in the future holds up neither the minimum nor the maximum lag")
def _():
    b = start()
    b.create("t", min_compaction_lag_ms=10, **EAGER)
    b.produce("t", 0, batch([b"1"], b"a", timestamps=[int(time.time() + 3000) * 1000]))
    write(b, "t", "a:2")
    until(lambda: read(b, "t") == ["a:2"], "compacted")


@scenario("idle logs are compacted: after a restart, a change of policy, and their minimum lag")
def _():
    b = start("rollway.log.idle.ms=30", "log.cleaner.enable=false")
    b.create("t", cleanup_policy="compact", segment_bytes=1 << 20)
    b.create("later", segment_bytes=1 << 20)
    write_large(b, "t")
    write_large(b, "later")
    same(0, metric(b, "passes"))
    b.restart(signal.SIGTERM, "log.cleaner.enable=true")
    b.says("compacted a log.*t-0")
    b.configure("later", cleanup_policy="compact")
    b.says("compacted a log.*later-0")
    same([str(n) for n in range(19, 25)], read(b, "later", "%o "))
    b.create("lag", cleanup_policy="compact", segment_ms=1, min_compaction_lag_ms=700)
    began = time.time()
    for age in (0, 10, 20):
        b.produce("lag", 0, batch(key=b"k", timestamps=[int(began * 1000) + 1 + age]))
    b.says("compacted a log.*lag-0")
    assert time.time() - began >= 0.7


@scenario("the I/O budget holds; a stop, a deletion or a new budget does not wait for it")
def _():
    b = start(BUDGET + "=1")
    for end in (lambda: b.delete("t"), b.restart):
        b.create("t", cleanup_policy="compact", segment_bytes=1 << 20)
        write_large(b, "t")
        until(lambda: metric(b, "running") == 1 and metric(b, "backlog") > 0, "running")
        end()
    until(lambda: metric(b, "read") > 0, "running again")
    began = time.time()
    b.rollway("cluster", "config", "set", BUDGET + "=2000000")
    until(lambda: metric(b, "passes") == 1, "a pass")
    assert time.time() - began > 0.8
    assert metric(b, "freed") > 1800000


@scenario("compact and delete: DeleteRecords during a pass, then retention")
def _():
    b = start(BUDGET + "=1", "log.retention.check.interval.ms=20")
    b.create("t", cleanup_policy="compact,delete", segment_bytes=1 << 20)
    write_large(b, "t")
    until(lambda: metric(b, "read") > 0, "running")
    same(("NONE", 12), b.delete_records("t", 0, 12))
    b.rollway("cluster", "config", "set", BUDGET + "=1e9")
    until(lambda: read(b, "t", "%o ")[0] == "19", "compacted")
    b.configure("t", retention_ms=1)
    until(lambda: read(b, "t") == [], "deleted")


@scenario("a damaged log is reported, does not hold up the others, and is compacted after a repair")
def _():
    b = start(NO_SCRUBBER)  # the cleaner leaves alone what is known to be damaged
    b.create("bad", segment_bytes=1 << 20)
    write_large(b, "bad")
    with open(b.segments("bad")[0], "r+b") as f:
        f.seek(5000)
        f.write(b"!")
    b.configure("bad", cleanup_policy="compact")
    b.says("could not compact.*cluster health.*bad-0")
    until(lambda: metric(b, "failing") == 1, "the metric")
    b.create("good", **EAGER)
    write(b, "good", "a:1 a:2")
    until(lambda: read(b, "good") == ["a:2"], "compacted")
    same(3, len(b.segments("bad")))
    b.stop()
    assert '"lost_offsets":1' in b.rollway("log", "repair", "-y", "--json", b.data + "/bad-0")
    b.start()
    b.says("compacted a log.*bad-0")
    same([str(n) for n in range(19, 25)], read(b, "bad", "%o "))


@scenario("a pass fails cleanly without a free block, and frees a disk that refuses producers")
def _():
    b = start()
    give_small_disk(b)
    b.restart()
    b.create("t", cleanup_policy="compact", segment_bytes=1 << 20, min_cleanable_dirty_ratio=1)
    write_large(b, "t", 45)
    ballast = fill_small_disk(b)
    b.says("could not compact")
    same(45, len(read(b, "t", "%o ")))
    os.truncate(ballast, os.path.getsize(ballast) - 100000)
    b.says("compacted a log")
    until(lambda: b.produce("t", 0, LARGE)[0] == "NONE", "accepted again")


@scenario("kills, backups and verify while the cleaner works lose no key")
def _():
    b = start("log.cleaner.threads=2")
    b.create("t", segment_ms=1, **EAGER)
    backup, want = os.path.join(b.dir, "backup"), {}
    for turn in range(6):
        with b.client() as c:
            for i in range(30):
                key = f"k{i % 7}" if i % 3 else f"once{turn}.{i}"
                want[key] = f"{turn}.{i}"
                same("NONE", c.produce("t", 0, batch([want[key].encode()], key.encode()))[0])
        if turn % 2 == 0:
            b.restart(signal.SIGKILL)
        b.rollway("log", "backup", "-q", b.data, backup)
        b.rollway("log", "verify", "-q", os.path.join(b.data, "t-0"))
        same(want, dict(pair.split(":") for pair in read(b, "t")))
    b.stop()
    os.rename(b.data, b.data + ".old")
    b.rollway("log", "restore", "-q", backup, b.data)
    b.start()
    until(lambda: sorted(read(b, "t")) == sorted(map(":".join, want.items())), "restored")


@scenario("a quarter of the cores compact at once", 4)
@scenario("fewer compact at once with little memory", 2, ["rollway.memory.bytes=4GiB"])
@scenario("fewer compact at once on a disk with little room", 2, ["log.segment.bytes=11MiB"], True)
@scenario("as many compact at once as is set", 5, ["log.cleaner.threads=5"])
def _(wanted, settings=(), has_small_disk=False):
    b = start(BUDGET + "=1", "rollway.cores=16", "rollway.memory.bytes=16GiB",
              "log.segment.bytes=1MiB", *settings)
    if has_small_disk:
        give_small_disk(b)
        b.restart()
    b.create("t", 6, segment_bytes=15000)
    for _ in range(3):
        b.produce_all("t", {p: ["x" * 10000] for p in range(6)}, key="k")
    b.configure("t", cleanup_policy="compact")
    until(lambda: metric(b, "running") == wanted, "so many run")
    stays(lambda: metric(b, "running") == wanted, "more run", 0.3)
    b.rollway("cluster", "config", "set", BUDGET + "=1e9")
    until(lambda: sorted(read(b, "t", "%o ")) == ["1"] * 6 + ["2"] * 6, "compacted")


@scenario("other logs open while a log with most of the descriptors is compacted")
def _():
    settings = ("log.cleaner.backoff.ms=20", BUDGET + "=1000", "rollway.shards=1")
    b = Broker(*settings, files=512)
    b.create("large", segment_bytes=110000)
    b.create("other")
    write_large(b, "large", 100)
    b.configure("large", cleanup_policy="compact")
    time.sleep(1)  # the pass begins, and would take hours
    same("NONE", b.produce("other", 0, batch())[0])


@scenario("a fetch does not answer with only the empty batch that is left of a segment")
def _():
    b = start()
    b.create("t", segment_bytes=100000)
    for _ in range(4):
        same("NONE", b.produce("t", 0, batch([b"x" * 99900], key=b"k"))[0])
    b.configure("t", cleanup_policy="compact")
    until(lambda: read(b, "t", "%o ") == ["2", "3"], "compacted")
    same(61, os.path.getsize(b.segments("t")[0]))
    same(b.fetch_batches("t", offset=2), b.fetch_batches("t", offset=0))


@scenario("an internal topic that somebody creates by hand is compacted too")
def _():
    b = start()
    b.rollway("topic", "create", "__consumer_offsets", "-c", "segment.bytes=2000000")
    topic = json.loads(b.rollway("topic", "describe", "__consumer_offsets", "-a", "--json"))[0]
    same(50, len(topic["partitions"]))
    same("compact", topic["configs"]["cleanup.policy"]["value"])
    same("2000000", topic["configs"]["segment.bytes"]["value"])


main()
