#!/usr/bin/python3
"""Three nodes, each on its own model of an AWS gp3 volume, which caps bytes and writes per second.
Needs root, FUSE, loop devices and 16 GB of memory. README.md describes the rows."""

import os
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from functools import partial
from typing import NamedTuple

from capped_volume import Volume
from common import Figures
from kafka_tools import RECORD_BYTES, producing, spread_topic, stored_bytes
from kit import apache, here, options, write_file
from kit.process import scope
from three_nodes import (Sides, Target, led_by_each, limit, load, print_rounds, report, run_rows,
                         side_names, take_turns, three_nodes)

RAMP_UP_S = 1.5  # until the producer's buffer is full
# Kafka writes to the page cache, so the volume does not slow its producer down. This multiple of
# the bandwidth saturates the volume without filling the machine's memory.
KAFKA_OFFERED_SHARE = 1.5


class CappedCluster:
    def __init__(self, side: str, file_system: str) -> None:
        self.is_kafka, self.cluster = side == "Kafka", three_nodes(side)
        slowdown = options.kafka_slowdown if self.is_kafka else options.slowdown
        self.volumes = [Volume(node, file_system.lower(), slowdown) for node in self.cluster.nodes]
        self.caps = self.volumes[0]
        self.cluster.start()

    def _set_capped(self, is_capped: bool) -> None:
        for volume in self.volumes:
            volume.counters.is_capped = is_capped

    def _totals(self) -> tuple[int, int, int]:
        os.sync()
        return (stored_bytes(self.cluster), sum(v.counters.bytes for v in self.volumes),
                sum(v.counters.writes for v in self.volumes))

    def measure(self, run_load: Callable[[], Figures]) -> Figures:
        """The figures of `run_load` include "accepted": its throughput over the bandwidth."""
        before = self._totals()
        self._set_capped(True)
        try:
            figures = run_load()
        finally:
            self._set_capped(False)
        stored, written, writes = (b - a for a, b in zip(before, self._totals()))
        # A short round fits in the page cache. No broker can sustain more than the rate at which
        # the volume would complete all of the round's writes.
        busy_s = max(written / self.caps.bytes_per_s, writes / self.caps.writes_per_s)
        share = min(figures["accepted"], stored / busy_s / self.caps.bytes_per_s)
        return {"share": share, "amplification": written / stored,
                "writes_per_mb": writes / stored * 1e6, **figures}


# ---- the Java producer with its defaults ----


def java_producer(c: CappedCluster, topic: str) -> AbstractContextManager[None]:
    """A fixed payload and the JVM's quick compiler leave the cores to the brokers and volumes."""
    rate = int(KAFKA_OFFERED_SHARE * c.caps.bytes_per_s / RECORD_BYTES) if c.is_kafka else -1
    payload = write_file(here("payload"), os.urandom(RECORD_BYTES // 2).hex())
    return producing(c.cluster, topic, "--payload-file", payload, "--throughput", rate,
                     jvm=apache.quick_start())


def java_load(c: CappedCluster, topic: str) -> Figures:
    with java_producer(c, topic):
        time.sleep(RAMP_UP_S)
        before, began = stored_bytes(c.cluster), time.monotonic()
        time.sleep(2 * options.seconds)
        per_volume = (stored_bytes(c.cluster) - before) / len(c.volumes)
        return {"accepted": per_volume / (time.monotonic() - began) / c.caps.bytes_per_s}


def java_row(case: str, clusters: dict[str, CappedCluster], partitions: int) -> None:
    sides: Sides = {
        side: partial(c.measure, partial(java_load, c, spread_topic(c.cluster, partitions)))
        for side, c in clusters.items()}
    results = take_turns(sides)
    print_rounds(case, results)
    is_short = any(r["accepted"] <= r["share"] for r in results.get("Kafka", []))
    note = f"{case}: Kafka did not saturate its volume in every round, which understates its share."
    for figure in "share", "amplification", "writes_per_mb":
        report(case, figure, results, "Kafka", note=note if is_short else "")


def java_rows(file_system: str) -> None:
    with scope(here()):
        clusters = {side: CappedCluster(side, file_system) for side in side_names()}
        if kafka := clusters.get("Kafka"):
            with java_producer(kafka, spread_topic(kafka.cluster, 12)):
                time.sleep(options.warm_up)
        java_row(f"{file_system}, 12 partitions", clusters, 12)
        java_row(f"{file_system}, 1 partition", clusters, 1)


# ---- fixed batches from net_load.c, without Kafka ----


class Batches(NamedTuple):
    case: str
    partitions: int
    in_flight: int  # per partition
    size: int
    ext4_goals: dict[str, str]
    xfs_goals: dict[str, str] = {}
    has_probe: bool = False  # the latency is that of small writes to another topic


BATCHES = (
    Batches("16 KB, 1 partition", 1, 5, 16000, {"share": ">=0.18", "p99": "<=8"},
            {"share": ">=0.18"}),
    Batches("16 KB, 12 partitions", 12, 5, 16000, {"share": ">=0.52", "amplification": "<=1.45"},
            {"share": ">=0.52"}),
    Batches("16 KB, 12 partitions, 4 producers", 12, 20, 16000, {"share": ">=0.83"}),
    Batches("16 KB, 48 partitions", 48, 5, 16000, {"share": ">=0.78"}, {"share": ">=0.7"}),
    Batches("16 KB, 300 partitions", 300, 3, 16000, {"share": ">=0.58"}),
    Batches("40 KB, 48 partitions", 48, 1, 40000, {"share": ">=0.6"}, {"share": ">=0.35"}),
    Batches("256 KB, 12 partitions", 12, 5, 256000, {"share": ">=0.9"}),
    Batches("small writes beside 12 partitions", 12, 5, 16000, {"p50": "<=10"}, has_probe=True),
    Batches("1 KB, 1 partition", 1, 1, 1100, {"p50": "<=1.7"}, {"p50": "<=1.7"}),
    Batches("1 KB, 48 partitions", 48, 1, 1100, {"p50": "<=5.5"}, {"p50": "<=5.5"}),
)


def batch_load(c: CappedCluster, row: Batches, targets: list[Target],
               probe: list[Target]) -> Figures:
    shared = "-r", RECORD_BYTES, "-s", 2 * options.seconds
    with ThreadPoolExecutor() as pool:
        bulk = pool.submit(load, targets, "-d", row.in_flight, "-b", row.size, *shared)
        timed = load(probe, "-b", 1100, *shared) if probe else bulk.result()
    return {"accepted": bulk.result()["gb_per_s"] * 1e9 / c.caps.bytes_per_s,
            **{p: timed[p + "_us"] / c.caps.latency_us for p in ("p50", "p99")}}


def batch_rows(file_system: str) -> None:
    for row in BATCHES:
        with scope(here()):  # a volume frees its memory only when it is removed
            c, leaders = CappedCluster("Rollway", file_system), min(3, row.partitions)
            targets = led_by_each(c.cluster, (row.partitions // leaders,) * leaders)
            probe = led_by_each(c.cluster, (1,)) if row.has_probe else []
            load(targets + probe, "-b", 1100, "-s", 0.5)  # creates the segments without the caps
            run_load = partial(batch_load, c, row, targets, probe)
            results = take_turns({"Rollway": partial(c.measure, run_load)})
        goals = row.ext4_goals if file_system == "ext4" else row.xfs_goals
        for figure in "share", "amplification", "writes_per_mb", "p50", "p99":
            unit = c.caps.writes_per_s / c.caps.bytes_per_s * 1e6 if "writes" in figure else 1
            report(f"{file_system}, {row.case}", figure, limit(results, "the volume", figure, unit),
                   "the volume", goals.get(figure, ""))


def java_ext4() -> None:
    java_rows("ext4")


def java_xfs() -> None:
    java_rows("XFS")


def batches_ext4() -> None:
    batch_rows("ext4")


def batches_xfs() -> None:
    batch_rows("XFS")


if __name__ == "__main__":
    run_rows(java_ext4, java_xfs, batches_ext4, batches_xfs, slowdown=4.0, kafka_slowdown=12.0)
