#!/usr/bin/env python3
"""When and how the broker compacts topics: compaction.py ROLLWAY. Speaks TAP."""

import glob
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "support"), os.path.join(HERE, "..", "interop")]
from broker import Broker, alter, create, delete, delete_records, fetch, produce  # noqa: E402
from kwire import batch  # noqa: E402
from tap import Skip, main, same, test  # noqa: E402

ROLLWAY = sys.argv[1]
BUDGET = "log.cleaner.io.max.bytes.per.second"
EAGER = {"cleanup_policy": "compact", "max_compaction_lag_ms": 50}
LARGE = batch([b"x" * 100000], key=b"large")


def start(*settings):
    return Broker(ROLLWAY, "log.cleaner.backoff.ms=20", *settings, http=True)


def rollway(b, *words):
    env = dict(os.environ, ROLLWAY_BROKERS=f"127.0.0.1:{b.port}")
    return subprocess.check_output([ROLLWAY, *words], env=env, text=True, timeout=60)


def kcat(b, *words, text=""):
    command = ["kcat", "-q", "-b", f"127.0.0.1:{b.port}", "-K:", "-Z", *words]
    return subprocess.check_output(command, input=text, text=True, timeout=60).split()


def write(b, topic, pairs, codec="none"):
    kcat(b, "-P", "-t", topic, "-z", codec, text="\n".join(pairs.split()) + "\n")


def read(b, topic, form="%k:%s "):
    options = ("-X", "fetch.wait.max.ms=10", "-X", "check.crcs=true")
    return kcat(b, "-C", "-e", "-t", topic, "-f", form, *options)


def write_large(b, topic, n=25):
    with b.client() as c:
        for _ in range(n):
            same(0, produce(c, topic, 0, LARGE)[0])


def metric(b, name):
    with urllib.request.urlopen(f"http://127.0.0.1:{b.http}/metrics", timeout=60) as answer:
        text = answer.read().decode()
    return float(re.search(rf"^rollway_storage_compaction_{name}\S* (\S+)", text, re.M)[1])


def files(b, topic, pattern):
    return sorted(glob.glob(os.path.join(b.data, topic + "-0", pattern)))


@test("the latest value of each key stays, in each codec; tombstones go later")
def _():
    codecs = ("none", "gzip", "snappy", "lz4", "zstd")
    long = "9" * 300
    with start() as b:
        for codec in codecs:
            create(b, codec, delete_retention_ms=100 if codec != "none" else 10**7, **EAGER)
            write(b, codec, f"a:1 b:1 a:{long} c:1 b:", codec)
        for codec in codecs:
            want = ["a:" + long, "c:1"] + (["b:NULL"] if codec == "none" else [])
            b.until(lambda: read(b, codec) == want, codec)
        same([long, "1"], rollway(b, "consume", "zstd", "-o", "start", "-e").split())


@test("consumers reach the end of a topic whose records are all gone")
def _():
    with start() as b:
        create(b, "t", delete_retention_ms=0, **EAGER)
        write(b, "t", "a:1 a:")
        b.until(lambda: read(b, "t") == [], "empty")
        same("", rollway(b, "consume", "t", "-o", "start", "-e"))
        b.restart(signal.SIGKILL)
        write(b, "t", "a:2")
        same(["2"], read(b, "t", "%o "))


@test("a timestamp in the future holds up neither the minimum nor the maximum lag")
def _():
    with start() as b:
        create(b, "t", min_compaction_lag_ms=10, **EAGER)
        produce(b, "t", 0, batch([b"1"], b"a", timestamps=[int(time.time() + 3000) * 1000]))
        write(b, "t", "a:2")
        b.until(lambda: read(b, "t") == ["a:2"], "compacted")


@test("idle logs are compacted: after a restart, a change of policy, and their minimum lag")
def _():
    with start("rollway.log.idle.ms=30", "log.cleaner.enable=false") as b:
        create(b, "t", cleanup_policy="compact", segment_bytes=1 << 20)
        create(b, "later", segment_bytes=1 << 20)
        write_large(b, "t")
        write_large(b, "later")
        same(0, metric(b, "passes"))
        b.restart(signal.SIGTERM, "log.cleaner.enable=true")
        b.says("compacted a log.*t-0")
        alter(b, "later", cleanup_policy="compact")
        b.says("compacted a log.*later-0")
        same([str(n) for n in range(19, 25)], read(b, "later", "%o "))
        create(b, "lag", cleanup_policy="compact", segment_ms=1, min_compaction_lag_ms=700)
        began = time.time()
        for age in (0, 10, 20):
            produce(b, "lag", 0, batch(key=b"k", timestamps=[int(began * 1000) + 1 + age]))
        b.says("compacted a log.*lag-0")
        assert time.time() - began >= 0.7


@test("the I/O budget holds; a stop, a deletion or a new budget does not wait for it")
def _():
    with start(BUDGET + "=1") as b:
        for end in (lambda: delete(b, "t"), b.restart):
            create(b, "t", cleanup_policy="compact", segment_bytes=1 << 20)
            write_large(b, "t")
            b.until(lambda: metric(b, "running") == 1 and metric(b, "backlog") > 0, "running")
            end()
        b.until(lambda: metric(b, "read") > 0, "running again")
        began = time.time()
        rollway(b, "cluster", "config", "set", BUDGET + "=2000000")
        b.until(lambda: metric(b, "passes") == 1, "a pass")
        assert time.time() - began > 0.8
        assert metric(b, "freed") > 1800000


@test("compact and delete: DeleteRecords during a pass, then retention")
def _():
    with start(BUDGET + "=1", "log.retention.check.interval.ms=20") as b:
        create(b, "t", cleanup_policy="compact,delete", segment_bytes=1 << 20)
        write_large(b, "t")
        b.until(lambda: metric(b, "read") > 0, "running")
        same((0, 12), delete_records(b, "t", 0, 12))
        rollway(b, "cluster", "config", "set", BUDGET + "=1e9")
        b.until(lambda: read(b, "t", "%o ")[0] == "19", "compacted")
        alter(b, "t", retention_ms=1)
        b.until(lambda: read(b, "t") == [], "deleted")


@test("a damaged log is reported, does not hold up the others, and is compacted after a repair")
def _():
    with start() as b:
        create(b, "bad", segment_bytes=1 << 20)
        write_large(b, "bad")
        with open(files(b, "bad", "*.log")[0], "r+b") as f:
            f.seek(5000)
            f.write(b"!")
        alter(b, "bad", cleanup_policy="compact")
        b.says("could not compact.*log repair.*bad-0")
        b.until(lambda: metric(b, "failing") == 1, "the metric")
        create(b, "good", **EAGER)
        write(b, "good", "a:1 a:2")
        b.until(lambda: read(b, "good") == ["a:2"], "compacted")
        same(3, len(files(b, "bad", "*.log")))
        b.stop()
        assert '"lost_offsets":1' in rollway(b, "log", "repair", "-y", "--json", b.data + "/bad-0")
        b.start()
        b.says("compacted a log.*bad-0")
        same([str(n) for n in range(19, 25)], read(b, "bad", "%o "))


@test("a pass fails cleanly without a free block, and frees a disk that refuses producers")
def _():
    private = ["unshare", "--user", "--map-root-user", "--mount", "sh", "-c",
               'mount -t tmpfs -o size=32m none "$0" && exec "$@"']
    with start() as b:
        if not shutil.which("unshare") or subprocess.call(private + [b.data, "true"]):
            raise Skip("no mount namespaces")
        b.command = private + [b.data] + b.command
        b.restart()
        create(b, "t", cleanup_policy="compact", segment_bytes=1 << 20, min_cleanable_dirty_ratio=1)
        write_large(b, "t", 45)
        ballast = f"/proc/{b.process.pid}/root{b.data}/ballast"
        b.process.send_signal(signal.SIGSTOP)
        subprocess.run(["dd", "if=/dev/zero", "of=" + ballast, "bs=4K", "count=8192"],
                       capture_output=True)
        b.process.send_signal(signal.SIGCONT)
        b.says("could not compact")
        same(45, len(read(b, "t", "%o ")))
        os.truncate(ballast, os.path.getsize(ballast) - 100000)
        b.says("compacted a log")
        b.until(lambda: produce(b, "t", 0, LARGE)[0] == 0, "accepted again")


@test("kills, backups and verify while the cleaner works lose no key")
def _():
    with start("log.cleaner.threads=2") as b:
        create(b, "t", segment_ms=1, **EAGER)
        backup, want = os.path.join(b.dir, "backup"), {}
        for turn in range(6):
            with b.client() as c:
                for i in range(30):
                    key = f"k{i % 7}" if i % 3 else f"once{turn}.{i}"
                    want[key] = f"{turn}.{i}"
                    same(0, produce(c, "t", 0, batch([want[key].encode()], key.encode()))[0])
            if turn % 2 == 0:
                b.restart(signal.SIGKILL)
            rollway(b, "log", "backup", "-q", b.data, backup)
            rollway(b, "log", "verify", "-q", os.path.join(b.data, "t-0"))
            same(want, dict(pair.split(":") for pair in read(b, "t")))
        b.stop()
        os.rename(b.data, b.data + ".old")
        rollway(b, "log", "restore", "-q", backup, b.data)
        b.start()
        b.until(lambda: sorted(read(b, "t")) == sorted(map(":".join, want.items())), "restored")


@test("other logs open while a log with most of the descriptors is compacted")
def _():
    settings = ("log.cleaner.backoff.ms=20", BUDGET + "=1000", "rollway.shards=1")
    with Broker(ROLLWAY, *settings, files=512) as b:
        create(b, "large", segment_bytes=110000)
        create(b, "other")
        write_large(b, "large", 100)
        alter(b, "large", cleanup_policy="compact")
        time.sleep(1)  # the pass begins, and would take hours
        same(0, produce(b, "other", 0, batch())[0])


@test("a fetch does not answer with only the empty batch that is left of a segment")
def _():
    with start() as b:
        create(b, "t", segment_bytes=100000)
        for _ in range(4):
            same(0, produce(b, "t", 0, batch([b"x" * 99900], key=b"k"))[0])
        alter(b, "t", cleanup_policy="compact")
        b.until(lambda: read(b, "t", "%o ") == ["2", "3"], "compacted")
        same(61, os.path.getsize(files(b, "t", "*.log")[0]))
        same(fetch(b, "t", offset=2), fetch(b, "t", offset=0))


@test("an internal topic that somebody creates by hand is compacted too")
def _():
    with start() as b:
        rollway(b, "topic", "create", "__consumer_offsets", "-c", "segment.bytes=2000000")
        topic = json.loads(rollway(b, "topic", "describe", "__consumer_offsets", "-a", "--json"))[0]
        same(50, len(topic["partitions"]))
        same("compact", topic["configs"]["cleanup.policy"]["value"])
        same("2000000", topic["configs"]["segment.bytes"]["value"])


main()
