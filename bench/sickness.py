#!/usr/bin/python3
"""Three nodes that are brokers and controllers, with default settings, of which one has a bad disk:
what a stock producer notices. README.md tells what each row is."""

import contextlib
import logging
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager

from common import Figures
from kit import SPREAD, Cluster, Node, options, until
from kit.ailments import FAIL, HANG, SYNCS, ailing, full_disk, take
from kit.clients import Writer
from kit.requests import produce_request
from three_nodes import Results, limit, names, report, run_rows, three_nodes

SETTLE_S, MEASURE_S = 10, 5


@contextlib.contextmanager
def written_to() -> Iterator[tuple[Cluster, str, Writer]]:
    """A new cluster. Each node leads one partition, and one producer writes to all three."""
    c, topic = three_nodes("Rollway"), next(names)
    c.start()
    c.create(topic, SPREAD, min_insync_replicas=2)
    writer = Writer(c, topic, 3, linger_ms=0, logger=logging.getLogger("quiet"))
    try:
        writer.goes_on()
        yield c, topic, writer
        writer.finish()
    finally:
        c.kill()


def pause_by(case: str, fault: Callable[[Node], AbstractContextManager[None]]) -> None:
    def pause(leads_quorum: bool) -> Figures:
        with written_to() as (c, topic, writer):
            active = c.active_controller()
            sick = active if leads_quorum else next(n for n in c.brokers if n is not active)
            sick.may_end, since = True, time.monotonic()
            with fault(sick):
                c.away.add(sick)
                until(lambda: all(p.leader != sick.id for p in c.partitions(topic)), "it leads")
                writer.goes_on()
            return {"seconds": writer.gap(since)}

    for name, both in (case, False), (f"{case}, and it leads the quorum", True):
        results = {"Rollway": [pause(both) for _ in range(options.rounds)]}
        report(name, "seconds", limit(results, "5 s", "seconds", 5), "5 s", "<=1")


def hangs() -> None:
    pause_by("a leader's syncs hang", lambda node: ailing(node, SYNCS, HANG))


def fails() -> None:
    pause_by("a leader's syncs fail", lambda node: ailing(node, SYNCS, FAIL))


def full() -> None:
    pause_by("a leader's disk is full", full_disk)


def p99(node: Node, topic: str, partition: int) -> Figures:
    """Of single records with acks=all, one after the other."""
    times, end = [], time.monotonic() + MEASURE_S
    request = produce_request(topic, {partition: ["x" * 200]})
    with node.client() as client:
        while (began := time.monotonic()) < end:
            answer = client.ask("Produce", 8, **request)
            times.append(time.monotonic() - began)
            assert not answer["responses"][0]["partition_responses"][0]["error_code"], answer
    return {"p99_ms": sorted(times)[len(times) * 99 // 100] * 1000}


def slow_follower() -> None:
    results: Results = {"Rollway": [], "healthy": []}
    for _ in range(options.rounds):
        with written_to() as (c, topic, _writer):
            results["healthy"].append(p99(c[1], topic, 0))
            with ailing(c[3], SYNCS, take(500)):
                time.sleep(SETTLE_S)
                results["Rollway"].append(p99(c[1], topic, 0))
    report("a follower's syncs take 500 ms", "p99_ms", results, "healthy", "<=2")


def slow_alike() -> None:
    with written_to() as (c, topic, _), contextlib.ExitStack() as faults:
        before = sum(p.epoch for p in c.partitions(topic))
        for node in c.brokers:
            faults.enter_context(ailing(node, SYNCS, take(1000)))
        time.sleep(SETTLE_S + MEASURE_S)
        moves = sum(p.epoch for p in c.partitions(topic)) - before
    verdict = "MISSED" if moves else "met"
    print(f"leaders that move while all syncs take 1 s: {moves}  goal 0: {verdict}")


if __name__ == "__main__":
    run_rows(hangs, fails, full, slow_follower, slow_alike)
