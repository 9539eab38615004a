#!/usr/bin/env python3
"""The time from an empty directory to librdkafka's first acknowledged record in a new topic, as a
test suite sees it: rollway_server.Cluster beside one node of Apache Kafka from KAFKA_HOME.

The sides alternate, after one round that only fills the page cache. Kafka's time includes
formatting its directory, and its JVM has options that favour a quick start.
"""

import os
import statistics
import sys
import time
from collections.abc import Callable
from functools import partial

from common import begin, keep, new_parser
from confluent_kafka import Producer
from kit import options
from kit.daemon import ApacheKafka
from rollway_server import Cluster


def first_acknowledgement(bootstrap: str) -> float:
    errors: list[object] = []
    producer = Producer({"bootstrap.servers": bootstrap})
    producer.produce("orders", b"one", on_delivery=lambda error, _: errors.append(error))
    producer.flush(60)
    assert errors == [None], errors
    return time.monotonic()


def rollway(nodes: int) -> float:
    began = time.monotonic()
    with Cluster(nodes, program=options.program) as cluster:
        return first_acknowledgement(cluster.bootstrap_servers) - began


def kafka() -> float:
    began = time.monotonic()
    broker = ApacheKafka(os.environ["KAFKA_HOME"] + "/libs")
    seconds = first_acknowledgement(broker.address) - began
    broker.kill()
    return seconds


def main() -> None:
    begin(new_parser("build-bench", rounds=7))
    if not os.environ.get("KAFKA_HOME"):
        sys.exit("Apache Kafka is missing: install a JDK and Maven, or set KAFKA_HOME")
    sides: dict[str, Callable[[], float]] = {
        "Rollway, one node": partial(rollway, 1), "Rollway, three nodes": partial(rollway, 3),
        "Kafka, one node": kafka}
    rounds = [[side() for side in sides.values()] for _ in range(options.rounds + 1)][1:]
    for case, times in zip(sides, zip(*rounds)):
        row = {"median": statistics.median(times), "min": min(times), "max": max(times)}
        print(f"{case:22}", *(f"{name} {value:.3f} s" for name, value in row.items()), sep="  ")
        keep({"case": case, **{name: round(value, 4) for name, value in row.items()}})


if __name__ == "__main__":
    main()
