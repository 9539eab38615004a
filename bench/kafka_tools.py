#!/usr/bin/python3
"""Kafka's own kafka-producer-perf-test and kafka-consumer-perf-test, with the Java client's
defaults, against three Rollway nodes and three Kafka nodes. README.md describes the rows."""

import contextlib
import glob
import math
import os
import re
import subprocess
import time
from collections.abc import Iterator
from functools import cache, partial

from common import KAFKA_GC, LEAVE_TO_OS, Figures
from kit import SPREAD, Cluster, apache, here, options, spawn, text_of, until
from three_nodes import (cluster_of, create, disk_statistics, names, print_rounds,
                         processor_seconds, report, run_rows, side_names, take_turns)

RECORD_BYTES = 1000
TOOL_JVM = "-Xmx512m " + KAFKA_GC  # as in the tools' start scripts
FLAT_OUT = ("--record-size", RECORD_BYTES, "--throughput", -1)
WARM_GAIN = 0.05  # Kafka is warm once a round lowers its CPU time by less than this


def spread_topic(c: Cluster, partitions: int, **keys: int) -> str:
    return create(c, [SPREAD[i % 3] for i in range(partitions)], **keys)


def stored_bytes(c: Cluster) -> int:
    """The size of all replicas of the benchmark's topics."""
    return sum(size for node in c.brokers for (topic, _), size in node.sizes().items()
               if not topic.startswith("_"))


def tool_command(name: str, c: Cluster, topic: str, records: int, jvm: str) -> list[str]:
    return [*apache.java(f"org.apache.kafka.tools.{name}Performance", "error", jvm),
            "--bootstrap-server", c.bootstrap, "--topic", topic, "--num-records", str(records)]


@contextlib.contextmanager
def producing(c: Cluster, topic: str, *arguments: object, jvm: str = TOOL_JVM) -> Iterator[None]:
    """Runs the producer during the block, which begins once records arrive."""
    output, before = here(next(names)), stored_bytes(c)
    process = spawn([*tool_command("Producer", c, topic, 10**9, jvm), *arguments], output)
    try:
        until(lambda: process.poll() is not None or stored_bytes(c) > before, "no record arrives",
              every=0.2)
        yield
        assert process.poll() is None, "the producer has exited: " + text_of(output)[-600:]
    finally:
        process.kill()
        process.wait()


def run_tool(name: str, c: Cluster, topic: str, records: int,
             *arguments: object) -> tuple[str, float]:
    """Returns the tool's output, and the brokers' CPU seconds per GB of records."""
    before = processor_seconds(c.brokers)
    command = [*tool_command(name, c, topic, records, TOOL_JVM), *map(str, arguments)]
    output = subprocess.check_output(command, text=True, timeout=600)
    return output, (processor_seconds(c.brokers) - before) / (records * RECORD_BYTES / 1e9)


def produce(c: Cluster, topic: str, *arguments: str) -> Figures:
    def device_bytes() -> int:
        os.sync()  # data left in the page cache counts too
        return disk_statistics()[6] * 512

    written, stored = device_bytes(), stored_bytes(c)
    output, cpu = run_tool("Producer", c, topic, options.records, *FLAT_OUT,
                           "--warmup-records", options.records // 3, *arguments)
    steady = re.search(r"steady state records sent, ([\d.]+) records/sec", output)
    # Both tools exit with status 0 even if records are missing.
    assert steady and f"\n{options.records} records sent" in output, output[-600:]
    return {"produce_mb_per_s": float(steady[1]) * RECORD_BYTES / 1e6, "produce_cpu_s": cpu,
            "amplification": (device_bytes() - written) / (stored_bytes(c) - stored)}


def consume(c: Cluster, topic: str, records: int) -> Figures:
    output, cpu = run_tool("Consumer", c, topic, records, "--timeout", 60_000)
    lines = output.splitlines()
    columns = dict(zip(lines[0].split(", "), lines[-1].split(", ")))
    assert int(columns.get("data.consumed.in.nMsg", 0)) >= records, output[-600:]
    return {"consume_mb_per_s": float(columns["fetch.nMsg.sec"]) * RECORD_BYTES / 1e6,
            "consume_cpu_s": cpu}


def delete(c: Cluster, topic: str) -> None:
    """Waits for the files to disappear, so that the next round does not pay for their removal."""
    c.delete(topic)
    until(lambda: not any(glob.glob(f"{node.data}/{topic}-*") for node in c.brokers),
          f"the files of {topic} remain")


def one_round(c: Cluster, partitions: int, *arguments: str, **keys: int) -> Figures:
    topic = spread_topic(c, partitions, **keys)
    figures = produce(c, topic, *arguments) | consume(c, topic, options.records)
    delete(c, topic)
    return figures


def warm_up(c: Cluster) -> None:
    """Runs rounds until Kafka stops improving. One long load is not enough: Kafka still became
    faster in each of the three rounds that followed 180 s of it."""
    end, lowest = time.monotonic() + options.warm_up, math.inf
    while True:
        cpu = one_round(c, 12)["produce_cpu_s"]
        print(f"warming up Kafka: {cpu:.1f} CPU s per GB", flush=True)
        if cpu > lowest * (1 - WARM_GAIN) and time.monotonic() >= end:
            return
        lowest = min(lowest, cpu)


@cache
def warm_cluster(side: str) -> Cluster:
    # These settings only shorten the pauses between rounds.
    c = cluster_of(side, group_initial_rebalance_delay_ms=0, log_segment_delete_delay_ms=1000)
    if side == "Kafka":
        warm_up(c)
    else:
        one_round(c, 12)
    return c


def compare(case: str, partitions: int, *arguments: str, **keys: int) -> None:
    """arguments: for the producer. keys: the settings of the topic."""
    results = take_turns({side: partial(one_round, warm_cluster(side), partitions, *arguments,
                                        **keys)
                          for side in side_names()}, warm_up=0)
    print_rounds(case, results)
    for figure in results["Rollway"][0]:
        report(case, figure, results, "Kafka")


def partitions_12() -> None:
    compare("12 partitions", 12)


def both_sync() -> None:
    compare("12 partitions, both sync", 12, flush_messages=1)


def neither_syncs() -> None:
    compare("12 partitions, neither syncs", 12, flush_messages=LEAVE_TO_OS)


def partitions_1() -> None:
    compare("1 partition", 1)


def partitions_300() -> None:
    compare("300 partitions", 300)


def large_batches() -> None:
    compare("12 partitions, 256 KiB batches", 12, "--command-property", "batch.size=262144")


if __name__ == "__main__":
    # Three JVMs share the cores with the tool, and compile slowly.
    run_rows(partitions_12, both_sync, neither_syncs, partitions_1, partitions_300, large_batches,
             records=400_000, warm_up=180)
