#!/usr/bin/env python3
"""The broker next to its physical limit (and next to Apache Kafka when KAFKA_HOME names one).

Limit and broker alternate, --rounds times, in one run on one machine; what counts is the median of
the per-round ratios. Absolute numbers move with the machine and are printed only for orientation.

  bench/broker.py --bin BUILD_DIR [--rounds 5] [--seconds 2] [--only NAME] [--json FILE]
"""

import itertools
import os
import statistics
import subprocess
import tempfile
import time
import types
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any, Callable

from common import KAFKA_WARM_UP_S, LEAVE_TO_OS, begin, figures_of, keep, new_parser, tool, warm_up_kafka
from kit import Broker, here, options
from kit.daemon import ApacheKafka, Daemon
from kit.usage import cpu_seconds

TOPICS = itertools.count(1)
CHECKED_S = 10  # RW_CHECKED_US


def start_rollway(name="rollway", program=""):
    broker = Broker(command="server", http=True, program=program)
    broker.name = name
    return broker


def start_kafka(*settings, port=0):
    home = os.environ.get("KAFKA_HOME")
    return ApacheKafka(home + "/libs", settings, "-Xmx1g -Xms1g", port) if home else None


def start_limit(*mode):
    return Daemon("limit", tool("bench_net_limit"), "{port}", *mode)


def make_topic(server, partitions, **config):
    name = f"bench-{next(TOPICS)}"
    server.create(name, partitions, **config)
    time.sleep(0.3)
    return name


def net_load(server, kind, topic, *words, seconds=None):
    before = cpu_seconds(server.process.pid)
    result = figures_of("bench_net_load", server.address, kind, topic, *words, "-s", seconds or options.seconds)
    result["cpu_s"] = cpu_seconds(server.process.pid) - before
    if result["bytes"]:
        result["cpu_s_per_gb"] = result["cpu_s"] / (result["bytes"] / 1e9)
    result["cpu_us_per_request"] = result["cpu_s"] / max(1, result["requests"]) * 1e6
    return result


def wanted(name):
    return not options.only or options.only in name


# name, load options, option of the limit (see net_limit.c; "disk": disk_limit.c), figure, better, target ratio (performance targets, see bench/README.md)
PRODUCE = [
    ("produce 1 MB, not synced", ["-c", 1, "-d", 4, "-b", 1000000], None, "gb_per_s", 0.85),
    ("produce 1 MB of 1 KB records, not synced", ["-c", 1, "-d", 4, "-b", 1000000, "-r", 1000], None,
     "gb_per_s", 0.85),
    ("produce 1 MB, not synced, limit writes new pages", ["-c", 1, "-d", 4, "-b", 1000000], "fresh",
     "gb_per_s", 0.85),
    ("produce 64 KB, not synced", ["-c", 1, "-d", 16, "-b", 65536], None, "gb_per_s", 0.85),
    ("produce 64 KB, not synced, limit writes new pages", ["-c", 1, "-d", 16, "-b", 65536], "fresh",
     "gb_per_s", 0.85),
    ("produce 16 KB, not synced", ["-c", 1, "-d", 32, "-b", 16384], None, "gb_per_s", 0.80),
    ("produce 16 KB, not synced, limit writes new pages", ["-c", 1, "-d", 32, "-b", 16384], "fresh",
     "gb_per_s", 0.80),
    ("produce 4 KB, not synced", ["-c", 1, "-d", 64, "-b", 4096], None, "gb_per_s", 0.70),
    ("produce 4 KB, not synced, limit writes new pages", ["-c", 1, "-d", 64, "-b", 4096], "fresh",
     "gb_per_s", 0.70),
    ("produce 100 B, one outstanding, not synced", ["-c", 1, "-d", 1, "-b", 200], None, "p50_us", 1.15),
    ("produce 1 MB, durable", ["-c", 4, "-d", 4, "-b", 1000000], "sync", "gb_per_s", 0.80),
    ("produce 100 B, one outstanding, durable", ["-c", 1, "-d", 1, "-b", 200], "sync", "p50_us", 1.2),
    ("produce 100 B, 64 clients, one partition, durable", ["-c", 64, "-d", 1, "-b", 200, "-p", 1], "sync",
     "requests_per_s", 0.7),
    ("produce 100 B, 512 clients, one partition, durable", ["-c", 512, "-d", 1, "-b", 200, "-p", 1], "sync",
     "requests_per_s", 0.7),
    ("produce 100 B, 12 partitions, durable, limit has a thread for each", ["-c", 12, "-d", 1, "-b", 200], "own",
     "requests_per_s", 0.75),
    ("produce 100 B, 64 partitions, durable, limit has a thread for each", ["-c", 64, "-d", 1, "-b", 200], "own",
     "requests_per_s", 0.75),
    ("produce 100 B, 12 partitions, durable", ["-c", 12, "-d", 1, "-b", 200], "disk", "requests_per_s", 0.75),
    ("produce 100 B, 64 partitions, durable", ["-c", 64, "-d", 1, "-b", 200], "disk", "requests_per_s", 0.75),
]


DISK = types.SimpleNamespace(name="disk")  # bench_disk_limit instead of a server


def ratio_of(figure, subject, limit):
    return subject[figure] / limit[figure] if limit[figure] else float("nan")


def warm_up(kafka: ApacheKafka) -> None:
    """Sends every kind of request that the rows send."""
    run, loads = partial(net_load, kafka, seconds=1), []
    for flush_messages in 1, LEAVE_TO_OS:
        topic = make_topic(kafka, 2, flush_messages=flush_messages)
        loads += [partial(run, "produce", topic, "-c", 2, "-d", 4, "-b", size) for size in (200, 16384, 1000000)]
    loads += [partial(run, "fetch", topic, "-c", 2), partial(run, "tiny", "-", "-c", 8)]
    if os.path.exists(tool("bench_rdkafka_load")):
        loads.append(partial(figures_of, "bench_rdkafka_load", kafka.address, make_topic(kafka, 1), 100, 1))
    warm_up_kafka(*loads)


def run_produce(rollway, kafka):
    for name, words, limit_option, figure, target in PRODUCE:
        if not wanted(name):
            continue
        disk = limit_option == "disk"
        limit = DISK if disk else start_limit("produce", here("limit.dat"), *([limit_option] if limit_option else []))
        config = {"flush_messages": 1 if limit_option in ("sync", "own", "disk") else LEAVE_TO_OS, "retention_bytes": 1 << 30,
                  "segment_bytes": 256 << 20}
        conns = words[words.index("-c") + 1]
        # One partition holds what one limit file holds; clients share partitions beyond that.
        subjects = [(rollway, make_topic(rollway, conns, **config))]
        if kafka:
            subjects.append((kafka, make_topic(kafka, conns, **config)))
        measure(name, figure, target, limit, subjects,
                lambda s, t: figures_of("bench_disk_limit", here("limit.dat"), options.seconds) if s is DISK else
                net_load(s, "produce", t, *words))
        if not disk:
            limit.stop()


def run_fetch(rollway, kafka):
    name, size = "fetch 1 MB, page cache", 1 << 20
    if not wanted(name):
        return
    limit = start_limit("fetch", here("limit.dat"), str(size))
    subjects = []
    for s in [rollway] + ([kafka] if kafka else []):
        topic = make_topic(s, 2, flush_messages=LEAVE_TO_OS, segment_bytes=1 << 30)
        net_load(s, "produce", topic, "-c", 2, "-d", 4, "-b", 100000, seconds=0.5)
        subjects.append((s, topic))
    measure(name, "gb_per_s", 0.92, limit, subjects,
            lambda s, t: net_load(s, "fetch", t, "-c", 2, "-m", size))
    limit.stop()


def run_older_fetch(*servers: Any) -> None:
    """Rollway checks the CRC of what it has neither written nor checked in the last seconds. The
    row above reads the same records again and again, and so leaves that out."""
    name, size, total = "fetch 1 MB, page cache, older records", 1 << 20, int(options.older_mb * 1e6)
    if not wanted(name):
        return

    def read_once(server: Any, topic: str, pause: float) -> dict[str, float]:
        time.sleep(pause if server is limit else 0)  # the limit begins each round
        result = net_load(server, "fetch", topic, "-m", size, "-n", total, seconds=600)
        return {**result, "gb_per_cpu_s": 1 / result["cpu_s_per_gb"]}

    limit = start_limit("fetch", here("limit.dat"), str(size))
    subjects = [(s, make_topic(s, 1, flush_messages=LEAVE_TO_OS)) for s in servers if s]
    for server, topic in subjects:
        net_load(server, "produce", topic, "-d", 4, "-b", 100000, "-n", total * 11 // 10, seconds=600)
    os.sync()
    for title, pause in (name, CHECKED_S + 1), (name + " read again", 0):
        measure(title, "gb_per_cpu_s", None, limit, subjects, partial(read_once, pause=pause))
    limit.stop()


def run_tiny(rollway, kafka):
    for name, words, target in [("tiny requests, 64 connections x 1", ["-c", 64, "-d", 1], 0.85),
                                  ("tiny requests, 8 connections x 64", ["-c", 8, "-d", 64], 0.40)]:
        if not wanted(name):
            continue
        limit = start_limit("echo")
        subjects = [(s, "-") for s in [rollway] + ([kafka] if kafka else [])]
        measure(name, "requests_per_s", target, limit, subjects,
                lambda s, t: net_load(s, "tiny", t, *words))
        limit.stop()


RDKAFKA = [("librdkafka 100 B, acks=all, not synced", 100, False), ("librdkafka 1 KB, acks=all, not synced", 1000, False),
           ("librdkafka 100 B, acks=all, durable", 100, True), ("librdkafka 1 KB, acks=all, durable", 1000, True)]


def write_and_sync(record_bytes: int) -> dict[str, float]:
    """Records a second that the disk makes durable with no client and no broker beside it."""
    chunk, framing_bytes = b"x" * (8 << 20), 10
    with tempfile.TemporaryFile(dir=here(), buffering=0) as f:
        began = time.monotonic()
        while (seconds := time.monotonic() - began) < options.seconds:
            f.write(chunk)
            os.fdatasync(f.fileno())
        return {"messages_per_s": f.tell() / (record_bytes + framing_bytes) / seconds}


def beside_writes(load: Callable[[], dict[str, float]], bytes_per_s: float,
                  durable: bool) -> dict[str, float]:
    """The result of `load` while files are written at this rate, or as fast as the disk allows."""
    chunk, chunks_per_sync, chunks_per_file = b"x" * (1 << 20), 8, 64
    with ThreadPoolExecutor() as pool:
        result, due = pool.submit(load), time.monotonic()
        while not result.done():
            with tempfile.TemporaryFile(dir=here(), buffering=0) as f:
                for n in range(1, chunks_per_file + 1):
                    due += f.write(chunk) / bytes_per_s
                    if durable and n % chunks_per_sync == 0:
                        os.fdatasync(f.fileno())
                    time.sleep(max(0, due - time.monotonic()))
    return result.result()


def run_rdkafka(rollway, kafka):
    """The limit is librdkafka's own mock broker, in the client's process; it keeps nothing."""
    if not os.path.exists(tool("bench_rdkafka_load")):
        print("librdkafka rows: skipped, built without librdkafka-dev", flush=True)
        return
    mock = types.SimpleNamespace(name="mock", address="mock", port=None)

    def load(server, topic, size):
        before = cpu_seconds(server.process.pid) if server.port else 0
        result = figures_of("bench_rdkafka_load", server.address, topic, size, options.seconds, stderr=subprocess.DEVNULL)
        if server.port:
            result["cpu_s_per_gb"] = (cpu_seconds(server.process.pid) - before) / (result["bytes"] / 1e9)
        return result

    for name, size, durable in RDKAFKA:
        if not wanted(name):
            continue
        # Small enough to be at its size when the first round ends: a log that runs for long deletes as much as it writes.
        config = {"flush_messages": 1 if durable else LEAVE_TO_OS, "retention_bytes": 256 << 20,
                  "segment_bytes": 64 << 20}
        subjects = [(s, make_topic(s, 1, **config)) for s in [rollway] + ([kafka] if kafka else [])]
        rows = measure(name, "messages_per_s", 0.85 if durable else 0.90, mock, subjects, lambda s, t: load(s, t, size))
        stored_per_s = rows[0]["value"] * size
        measure(name + ", mock beside as many writes", "messages_per_s", None, mock,
                subjects[:1],
                lambda s, t: load(s, t, size) if s is rollway else
                beside_writes(lambda: load(s, t, size), stored_per_s, durable))
        if durable:
            measure(name + ", limit is the disk", "messages_per_s", None, DISK, subjects,
                    lambda s, t: write_and_sync(size) if s is DISK else load(s, t, size))


def measure(name, figure, target, limit, subjects, load):
    rounds = {s.name: [] for s, _ in subjects}
    limits, ratios, cpu = [], {s.name: [] for s, _ in subjects}, {s.name: [] for s, _ in subjects}
    for r in range(options.rounds + 1):
        base = load(limit, "t")
        for s, topic in subjects:
            result = load(s, topic)
            if r == 0:
                continue  # the first round warms caches and memory
            rounds[s.name].append(result)
            ratios[s.name].append(ratio_of(figure, result, base))
            key = "cpu_s_per_gb" if result["bytes"] else "cpu_us_per_request"
            if base.get(key):
                cpu[s.name].append(result[key] / base[key])
        if r:
            limits.append(base)
    rows = []
    for s, _ in subjects:
        row = {"name": name, "subject": s.name, "figure": figure, "target": target,
               "ratio": round(statistics.median(ratios[s.name]), 3),
               "cpu_ratio": round(statistics.median(cpu[s.name]), 3) if cpu[s.name] else None,
               "value": statistics.median(x[figure] for x in rounds[s.name]),
               "rounds": [x[figure] for x in rounds[s.name]],
               "limit": statistics.median(x[figure] for x in limits),
               "p50_us": statistics.median(x["p50_us"] for x in rounds[s.name]),
               "p99_us": statistics.median(x["p99_us"] for x in rounds[s.name])}
        rows.append(row)
        keep(row)
        print(f"{name:66} {s.name:8} {figure:15} {row['value']:>12.4g} of {row['limit']:>10.4g}"
              f"  ratio {row['ratio']:>6}  target {target or '-':>5}  cpu ratio {row['cpu_ratio']}", flush=True)
    return rows


def read_options(seconds):
    parser = new_parser("build", rounds=5, seconds=float(seconds), older_mb=900.0, warm_up=KAFKA_WARM_UP_S)
    parser.add_argument("--before", help="an earlier rollway binary, measured in place of Apache Kafka")
    parser.add_argument("--only", help="only rows whose name contains this")
    begin(parser)


if __name__ == "__main__":
    read_options(2)
    subjects = start_rollway(), start_rollway("before", options.before) if options.before else start_kafka()
    if isinstance(subjects[1], ApacheKafka):
        warm_up(subjects[1])
    for step in (run_tiny, run_produce, run_fetch, run_older_fetch, run_rdkafka):
        step(*subjects)
