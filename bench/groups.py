#!/usr/bin/env python3
"""Groups and transactions beside Apache Kafka (KAFKA_HOME): see groups/README.md."""

import os
import subprocess
import tempfile
import time
import uuid
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any, Callable

from common import (KAFKA_JVM, KAFKA_WARM_UP_S, LEAVE_TO_OS, Figures, begin, figures_of, keep,
                    new_parser, span, warm_up_kafka)
from kit import Broker, here, options, until
from kit.daemon import ApacheKafka
from kit.usage import cpu_seconds

NO_DELAY = "group.initial.rebalance.delay.ms=0"
NO_SYNCS = f"log.flush.interval.messages={LEAVE_TO_OS}"
RECORDS = 5_000_000


class Side:
    """A broker with the topics that the loads use. program: None for Apache Kafka."""

    def __init__(self, program: str | None, *settings: str) -> None:
        self.server: Any = (
            Broker(NO_DELAY, *settings, command="server", program=program) if program
            else ApacheKafka(os.environ["KAFKA_HOME"] + "/libs", [NO_DELAY], KAFKA_JVM))
        until(lambda: self.server.view().brokers, "the broker does not answer")
        for name, partitions in ("four", "4"), ("hundred", "100"), ("bulk", "4"):
            subprocess.run(self.cli("topic", "create", name, "-p", partitions), check=True)

    def cli(self, *words: str) -> list[str]:
        return [options.program, "-qb", self.server.address, *words]

    def load(self, kind: str, count: int, topic: str = "four", prefix: str = "",
             seconds: float = 0) -> Figures:
        pid = self.server.process.pid
        before = cpu_seconds(pid)
        figures = figures_of("groups/bench_group_load", kind, self.server.address, topic,
                             prefix or uuid.uuid4().hex[:8], count, seconds or options.seconds,
                             timeout=120)
        if "count" in figures:
            figures["broker_cpu_us"] = (cpu_seconds(pid) - before) * 1e6 / figures.pop("count")
        return figures

    def restart(self) -> Figures:
        self.server.stop()
        began = time.monotonic()
        self.server.start(wait=False)
        self.load("await-groups", 1000, prefix="kept")
        return {"ms": (time.monotonic() - began) * 1000}

    def transfer(self, *words: str) -> Figures:
        began = time.monotonic()
        subprocess.run(self.cli(*words), stdout=subprocess.DEVNULL, check=True)
        return {"per_s": RECORDS / (time.monotonic() - began)}

    def consume(self, group: bool = False) -> Figures:
        options = ["-g", uuid.uuid4().hex] if group else []
        return self.transfer("consume", "bulk", "-n", str(RECORDS), *options)


def synced_writes() -> Figures:
    """What bounds one client that waits for each durable commit."""
    with tempfile.TemporaryFile(dir=here()) as file:
        began, count = time.monotonic(), 0
        while time.monotonic() < began + options.seconds:
            os.pwrite(file.fileno(), bytes(300), 0)
            os.fdatasync(file.fileno())
            count += 1
    return {"per_s": count / (time.monotonic() - began)}


def compare(case: str, beside: str, sides: list[Callable[[], Figures]],
            rounds: int, warm_up: int) -> None:
    """The two sides take turns, each first in every other round."""
    results: list[list[Figures]] = [[], []]
    for number in range(warm_up + rounds):
        for side in number % 2, 1 - number % 2:
            results[side].append(sides[side]())
    for figure in results[1][0]:
        ours, theirs = ([r[figure] for r in side[warm_up:]] for side in results)
        ratios = [a / b for a, b in zip(ours, theirs)]
        print(f"{case:28} {figure:13} {median(ours):14,.2f}  {beside:8} {median(theirs):14,.2f}"
              f"  {median(ratios):6.2f}x [{min(ratios):.2f} .. {max(ratios):.2f}]", flush=True)
        keep({"case": case, "figure": figure, "rollway": median(ours), beside: median(theirs),
              "ratio": median(ratios), "range": span(ratios), "spans": [span(ours), span(theirs)]})


def beside_kafka(both: list[Side]) -> None:
    for broker in both:  # waits until the partitions and the coordinator are in service
        subprocess.run(broker.cli("consume", "four", "hundred", "-eg", "first"), check=True)
    if "restart" in options.only:  # first, while these are all the groups there are
        for broker in both:
            broker.load("make-groups", 1000, prefix="kept")
        compare("restart, 1,000 groups", "Kafka", [b.restart for b in both], 1, 0)
    ours, kafka = both
    loads = {"commits": partial(kafka.load, "commits", 2),  # few clients leave the compiler a core
             "transactions": partial(kafka.load, "transactions", 2),
             "members": partial(kafka.load, "members", 100, "hundred")}
    if wanted := [load for kind, load in loads.items() if kind in options.only]:
        warm_up_kafka(*wanted)
    for kind, many, client in ("commits", 100, "group"), ("transactions", 16, "producer"):
        if kind not in options.only:
            continue
        for count, case in (many, f"{kind}, {many} {client}s"), (1, f"{kind}, 1 {client}"):
            compare(case, "Kafka", [partial(b.load, kind, count) for b in both],
                    options.rounds, 1)
    if "commits" in options.only:
        compare("commits, 1 group", "disk",
                [partial(ours.load, "commits", 1), synced_writes], options.rounds, 0)
    if "members" in options.only:
        compare("100 members", "Kafka",
                [partial(b.load, "members", 100, "hundred") for b in both], 2 * options.rounds, 8)


def without_syncs(both: list[Side]) -> None:
    """What the machine allows when Rollway promises no more than Kafka."""
    for count, case in (100, "100 groups"), (1, "1 group"):
        compare(f"unsynced commits, {case}", "Kafka",
                [partial(b.load, "commits", count, seconds=1) for b in both], options.rounds, 1)


def beside_itself(lines: Path, now: Side, old: Side | None) -> None:
    with lines.open("w") as out:
        out.writelines(f"{n:0100}\n" for n in range(RECORDS))
        os.fsync(out.fileno())
    produce = ("produce", "bulk", "-z", "none", str(lines))
    now.transfer(*produce)
    compare("consume in a group", "no group", [partial(now.consume, True), now.consume],
            2 * options.rounds, 1)
    if old:
        compare("produce", "before", [partial(b.transfer, *produce) for b in (now, old)],
                rounds=3, warm_up=0)
        compare("fetch", "before", [now.consume, old.consume], 2 * options.rounds, 1)


def main() -> None:
    rows = ["restart", "commits", "members", "transactions", "consume"]
    parser = new_parser(rounds=4, warm_up=KAFKA_WARM_UP_S)
    parser.add_argument("--before", help="an older rollway, to compare produce and fetch with")
    parser.add_argument("--set", action="append", default=[], help="KEY=VALUE for Rollway")
    parser.add_argument("--only", nargs="+", choices=rows, default=rows)
    parser.add_argument("--seconds", type=float, default=2,
                        help="of a round; over 1, so that it includes draining the journal")
    begin(parser)
    needs_kafka = options.only != ["consume"]
    if needs_kafka and not os.environ.get("KAFKA_HOME"):
        parser.error("no Apache Kafka: install Java and Maven, or set KAFKA_HOME")
    ours = Side(options.program, *options.set)
    if needs_kafka:
        kafka = Side(None)
        beside_kafka([ours, kafka])
        if "commits" in options.only:
            without_syncs([Side(options.program, *options.set, NO_SYNCS), kafka])
        kafka.server.stop()
    if "consume" in options.only:
        old = Side(options.before, *options.set) if options.before else None
        beside_itself(Path(here("lines")), ours, old)


if __name__ == "__main__":
    main()
