#!/usr/bin/env python3
"""Compaction beside Apache Kafka (when KAFKA_HOME names one), one broker after the other.

Each gets the same records with uniformly random keys in one partition of about ten segments. Then
cleanup.policy becomes compact. The time runs until the broker's checkpoint reaches the active
segment. Before and meanwhile, one client produces 200 bytes at a time to another topic, with each
broker's default durability. Its p99 is the median of windows of 250 ms, and the worst window is
shown too. Needs free space of 1.2 times --gb.
"""

import random
import re
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from broker import make_topic, net_load, start_kafka, start_rollway
from common import KAFKA_WARM_UP_S, Figures, begin, keep, new_parser
from kit import options, until
from kit.server import Server

CHECKPOINTS = {"rollway": "{}-0/.rollway-compacted", "kafka": "cleaner-offset-checkpoint"}
LINES_PER_WRITE = 10000


def fill(server: Server, topic: str) -> None:
    keys = [b"key-%012d:" % i for i in range(options.keys)]
    value = b"v" * (options.record_bytes - 16) + b"\n"
    chooser = random.Random(1)
    command = [options.program, "produce", "-q", topic, "-f", "%k:%v\n",
               "-z", "none", "-b", server.address]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as producer:
        assert producer.stdin
        for _ in range(int(options.gb * 1e9 / options.record_bytes / LINES_PER_WRITE)):
            producer.stdin.write(value.join(chooser.choices(keys, k=LINES_PER_WRITE)) + value)
    if producer.returncode:
        raise SystemExit("could not write the records")
    subprocess.run(["sync", *server.segments(topic)], check=True)


def wait_until_clean(server: Server, checkpoint: Path, offset: int) -> tuple[float, float]:
    """Returns the seconds that it took, and the most memory that was seen."""

    def is_clean() -> object:
        resident.append(server.resident_bytes() / 2**20)
        return re.search(rf"\b{offset}\b", checkpoint.read_text())

    began, resident = time.monotonic(), list[float]()
    until(is_clean, f"{server.name} does not finish compacting", 3600, every=0.01)
    return time.monotonic() - began, max(resident)


def produce(server: Server, topic: str, seconds: float = 0.25) -> Figures:
    return net_load(server, "produce", topic, "-c", 1, "-d", 1, "-b", 200, seconds=seconds)


def measure(server: Server) -> Figures:
    data = Path(server.data)
    table = make_topic(server, 1, segment_bytes=min(1 << 30, max(1 << 20, int(options.gb * 1e8))))
    other = make_topic(server, 1)
    server.rollway("cluster", "config", "set", "log.cleaner.backoff.ms=10")
    print(server.name + ": writing", file=sys.stderr)
    fill(server, table)
    produce(server, other, seconds=options.warm_up if server.name == "kafka" else 5)
    quiet = statistics.median(produce(server, other)["p99_us"] for _ in range(9))
    *sealed, active = sorted(data.glob(f"{table}-0/*.log"))
    dirty = sum(f.stat().st_size for f in sealed)
    memory = server.resident_bytes() / 2**20

    print(server.name + ": compacting", file=sys.stderr)
    server.rollway("topic", "alter", table, "--set", "cleanup.policy=compact")
    with ThreadPoolExecutor() as pool:
        checkpoint = data / CHECKPOINTS[server.name].format(table)
        waiting = pool.submit(wait_until_clean, server, checkpoint, int(active.stem))
        busy = [produce(server, other)]
        while not waiting.done():
            busy.append(produce(server, other))
    seconds, peak = waiting.result()
    left = sum(f.stat().st_size for f in data.glob(f"{table}-0/*.log") if f != active)
    figures = {"dirty_mb": dirty / 1e6, "left_mb": left / 1e6, "mb_per_s": dirty / 1e6 / seconds,
               "memory_before_mib": memory,
               "more_memory_mib": peak - memory, "produce_p99_before_us": quiet,
               "produce_p99_ratio": statistics.median(w["p99_us"] for w in busy) / quiet,
               "worst_window_p99_us": max(w["p99_us"] for w in busy)}
    server.stop()
    server.wipe()
    return figures


def report(results: dict[str, Figures]) -> None:
    print(f"{'':24}" + "".join(f"{name:>12}" for name in results))
    for figure in results["rollway"]:
        print(f"{figure:24}" + "".join(f"{r[figure]:12.2f}" for r in results.values()))
    if "kafka" in results:
        ratio = results["rollway"]["mb_per_s"] / results["kafka"]["mb_per_s"]
        print(f"rate: {ratio:.2f} times Kafka's")
    print("goals: 2 times Kafka's rate, more_memory_mib <= 64, produce_p99_ratio <= 1.2")
    for name, figures in results.items():
        keep({"name": "compaction", "subject": name, **figures})


begin(new_parser(gb=10.0, keys=1000000, record_bytes=200, warm_up=KAFKA_WARM_UP_S))
results = {"rollway": measure(start_rollway())}
if kafka := start_kafka():
    results["kafka"] = measure(kafka)
report(results)
