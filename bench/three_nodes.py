"""What the cluster benchmarks share: clusters of three nodes that are brokers and controllers,
load on them, sides that take turns, and the rows of the result."""

import itertools
import json
import logging
import os
import subprocess
import sys
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from statistics import mean, median
from typing import Any

from common import KAFKA_JVM, KAFKA_WARM_UP_S, Figures, begin, figures_of, new_parser, span
from kit import SPREAD, Cluster, Node, Skip, here, new_topic, options, text_of, until, write_file
from kit.requests import dotted
from kit.usage import cpu_seconds

Target = tuple[str, str, int]  # address, topic, connections
Sides = dict[str, Callable[[], Figures]]
Results = dict[str, list[Figures]]
Row = dict[str, Any]

BEFORE = "303ae70"
LARGE, SMALL = ("-d", "4", "-b", "1000000", "-r", "1000"), ("-d", "1", "-b", "200")
names = (f"bench-{n}" for n in itertools.count())
rows: list[Row] = []
own_figures: dict[tuple[str, str], float] = {}  # by case and figure, also without a side beside


# ---- clusters and load ----


def three_nodes(side: str, **keys: Any) -> Cluster:
    """Not started. docs/reference/performance.md names every setting that is not a default."""
    options.controller = options.brokers = "kafka" if side == "Kafka" else "rollway"
    c = Cluster(start=False, voters=3)
    c.keys = {"auto.leader.rebalance.enable": "false", **dotted(keys)}  # a row says who leads
    for node in c.nodes:
        node.java_options = KAFKA_JVM
    return c


@cache
def cluster_of(side: str, **keys: Any) -> Cluster:
    """side: "Rollway", "Kafka" or BEFORE. It runs until the end."""
    c, ours = three_nodes(side, **keys), options.program
    options.program = options.before if side == BEFORE else ours
    try:
        c.start()
    finally:
        options.program = ours
    return c


def create(c: Cluster, replicas: list[tuple[int, ...]], **keys: int) -> str:
    """A new topic that takes writes. The kit's way asks for all metadata for each partition."""
    name = next(names)
    c.admin("CreateTopics", 4, again=["TOPIC_ALREADY_EXISTS"],
            **new_topic(name, replicas, **{"min_insync_replicas": 2, **keys}))
    c.lead(name, {i: leader for i, (leader, *_) in enumerate(replicas)})
    for i, (leader, *_) in enumerate(replicas):
        until(lambda: c[leader].offset(name, i)[0] == "NONE", f"{name}-{i} is not served")
    return name


def led_by_each(c: Cluster, partitions: tuple[int, ...], **keys: int) -> list[Target]:
    """A topic for each broker in turn, with a connection for each of its partitions."""
    return [(c[replicas[0]].address, create(c, [replicas] * count, **keys), count)
            for replicas, count in zip(SPREAD, partitions)]


def processor_seconds(nodes: list[Node]) -> float:
    return sum(cpu_seconds(n.process.pid) for n in nodes)


def disk_statistics() -> list[int]:
    """The kernel's counters for the disk that has the data. They include all other processes."""
    device = os.stat(".").st_dev
    folder = f"/sys/dev/block/{os.major(device)}:{os.minor(device)}"
    folder += "/.." * os.path.exists(folder + "/partition")
    assert os.path.exists(folder), "the data is on no block device"
    return list(map(int, text_of(folder + "/stat").split()))


def load(targets: list[Target], *more: object, kind: str = "produce") -> Figures:
    """One generator for each target, all at once."""

    def generate(target: Target) -> Figures:
        address, topic, connections = target
        words = [address, kind, topic, "-c", connections, "-s", options.seconds, *more]
        return dict(figures_of("bench_net_load", *words))

    with ThreadPoolExecutor() as pool:
        each = list(pool.map(generate, targets))
    summed = ("bytes", "gb_per_s", "requests", "requests_per_s")
    sums = {key: sum(one[key] for one in each) for key in summed}
    return {**sums, "p50_us": mean(one["p50_us"] for one in each),
            "p99_us": max(one["p99_us"] for one in each)}


# ---- rounds ----


def with_kafka() -> bool:
    return not options.without_kafka


def side_names() -> list[str]:
    return ["Rollway"] + ["Kafka"] * with_kafka()


def take_turns(sides: Sides, warm_up: int = 1, rounds: dict[str, int] | None = None) -> Results:
    """rounds: for the sides that do not get --rounds."""
    results: Results = {name: [] for name in sides}
    wanted = {name: options.rounds for name in sides} | (rounds or {})
    for number in range(warm_up + max(wanted.values())):
        for name in list(sides)[:: -1 if number % 2 else 1]:
            if number < warm_up + wanted[name]:
                os.sync()  # what Kafka has left to the system is not the next side's to write
                figures = sides[name]()
                results[name] += [figures] * (number >= warm_up)
    return results


def limit(results: Results, name: str, figure: str, value: float) -> Results:
    return {**results, name: [{figure: value}] * len(results["Rollway"])}


# ---- the result ----


def print_rounds(case: str, results: Results) -> None:
    for side, rounds in results.items():
        for figures in rounds:
            print(f"{case}, {side:8}", *(f" {k} {v:.2f}" for k, v in figures.items()), flush=True)


def print_row(r: Row) -> None:
    verdict = f"goal {r['goal']}: {'met' if r['met'] else 'MISSED'}" if "met" in r else ""
    ratio = f"{r['ratio']:6.2f}x" if "ratio" in r else ""
    spread = "[{:.2f} .. {:.2f}]".format(*r["range"]) if "range" in r else ""
    remarks = [verdict, r.get("note"), f"measured at {r['commit']}" if "commit" in r else None]
    print(
        f"{r['case']:44} {r['figure']:18} {r['rollway']:12,.3f}  {r['beside']:24}"
        f" {r['theirs']:12,.3f}  {ratio} {spread}  {'; '.join(filter(None, remarks))}",
        flush=True,
    )


def add_row(row: Row) -> None:
    rows.append(row)
    print_row(row)


def report(case: str, figure: str, results: Results, beside: str, goal: str = "",
           note: str = "") -> None:
    """Rollway's figure, the other's, and the median of the rounds' ratios, which `goal` bounds.
    A side that was left out gives no row."""
    own_figures[case, figure] = median(r[figure] for r in results["Rollway"])
    if beside not in results:
        return
    ours, theirs = ([r[figure] for r in results[side]] for side in ("Rollway", beside))
    paired = theirs if len(theirs) == len(ours) else [median(theirs)] * len(ours)
    ratios = [a / b for a, b in zip(ours, paired)]
    row: Row = {"case": case, "figure": figure, "rollway": median(ours), "beside": beside}
    row |= {"theirs": median(theirs), "ratio": median(ratios), "range": span(ratios)}
    row["spans"] = [span(ours), span(theirs)]
    if goal:
        bound = float(goal[2:])
        met = row["ratio"] >= bound if goal[0] == ">" else row["ratio"] <= bound
        row |= {"goal": goal, "met": met}
    add_row({**row, "note": note} if note else row)


def key_of(row: Row) -> tuple[str, str, str]:
    return row["case"], row["figure"], row["beside"]


def store_rows() -> None:
    """Rows of --earlier that this run has not measured keep their place, and name their commit."""
    with open(options.earlier, encoding="utf-8") as file:
        machine, *earlier = [json.loads(line) for line in file] or [{}]
    new = {key_of(r): r for r in rows}
    merged = {key_of(r): {"commit": machine["commit"], **r} for r in earlier} | new
    with open(options.json, "a", encoding="utf-8") as out:
        for key, row in merged.items():
            print(json.dumps(row), file=out)
            if key not in new:
                print_row(row)


def run_rows(*functions: Callable[[], None], **numbers: float) -> None:
    """numbers: further options, with their defaults."""
    parts = {part.__name__.replace("_", "-"): part for part in functions}
    numbers.setdefault("warm_up", KAFKA_WARM_UP_S)
    parser = new_parser("", rounds=3, **numbers)
    parser.add_argument("--only", nargs="+", choices=parts, default=parts)
    parser.add_argument("--seconds", type=float, default=2, help="of a round")
    parser.add_argument("--without-kafka", action="store_true")
    parser.add_argument("--before", type=lambda path: os.path.abspath(path),
                        help=f"the program of commit {BEFORE}")
    parser.add_argument("--earlier", type=lambda path: os.path.abspath(path), default=os.devnull,
                        help="the last run's --json")
    parser.add_argument("--program", dest="instead", help="takes the place of the build's rollway")
    parser.add_argument("--figures", default=os.devnull, help="gets Rollway's own figures")
    begin(parser)
    options.program = options.instead or options.program
    logging.disable()  # the client tells of every lost connection
    os.chdir(here())
    failed = False
    for name in (name for name in parts if name in options.only):
        began = time.monotonic()
        try:
            parts[name]()
        except (AssertionError, OSError, ArithmeticError, subprocess.SubprocessError, Skip):
            failed = True
            print(f"{name}: FAILED\n{traceback.format_exc(limit=-2)}", flush=True)
        print(f"({name} took {time.monotonic() - began:.0f} s)", file=sys.stderr)
    store_rows()
    write_file(options.figures, json.dumps([(*key, value) for key, value in own_figures.items()]))
    sys.exit(failed)
