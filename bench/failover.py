#!/usr/bin/python3
"""Three nodes that are brokers and controllers, with default settings, beside three such nodes of
Apache Kafka: how long clients wait when one fails. README.md tells what each row is."""

import itertools
import json
import logging
import os
import random
import subprocess
import threading
import time
from collections.abc import Callable
from functools import cache, partial

import confluent_kafka
from common import Figures, tool, warm_up_kafka
from kit import Cluster, Node, apache, new_topic, options, spawn, text_of, until, write_file
from kit.clients import Writer
from kit.usage import children_cpu_seconds
from three_nodes import (LARGE, SMALL, Results, Sides, add_row, cluster_of, led_by_each, limit,
                         load, names, processor_seconds, report, run_rows, side_names, take_turns,
                         three_nodes)

LINES_PER_S = 1_000_000
# The kit's Writer comes back sooner than librdkafka does by default.
STOCK = {"reconnect.backoff.max.ms": 10000, "topic.metadata.refresh.interval.ms": 300000}


def seconds_until(holds: Callable[[], object], what: str, since: float) -> float:
    until(holds, what, every=0.005)
    return time.monotonic() - since


# ---- a leader fails ----


class JavaWriter:
    """Java's producer with its defaults, 200 records a second."""

    def __init__(self, c: Cluster, topic: str) -> None:
        self.output = f"{topic}.out"
        words = ["--bootstrap-server", c.bootstrap, "--topic", topic, "--throughput", 200]
        keys = write_file("java.properties", "enable.idempotence=true\nretries=2147483647\n")
        java = apache.tool("kafka-verifiable-producer")
        self.process = spawn([*java, *words, "--command-config", keys], self.output)
        self.times: list[float] = []
        self.lines_seen = 0

    def acknowledgements(self) -> list[float]:
        lines = text_of(self.output).split("\n")[self.lines_seen:-1]
        self.lines_seen += len(lines)
        self.times += [json.loads(x)["timestamp"] / 1000 for x in lines if "send_success" in x]
        return self.times

    def goes_on(self) -> None:
        since = time.time() + 0.5
        until(lambda: sum(t > since for t in self.acknowledgements()), "Java is stuck")

    def gap(self, since: float) -> float:
        times = self.acknowledgements()
        return max(b - a for a, b in zip(times, times[1:]) if b > since)


def prepare_leader(c: Cluster, topic: str, leads_quorum: bool) -> tuple[Node, Node]:
    """The partition's leader, and another node."""
    active = c.active_controller()
    leader = active if leads_quorum else next(n for n in c.brokers if n is not active)
    c.lead(topic, {0: leader.id})
    return leader, next(n for n in c.brokers if n is not leader)


def has_new_leader(asked: Node, topic: str, old: Node) -> bool:
    return asked.view().topics[topic][0].leader not in (old.id, -1)


@cache
def topic_of(c: Cluster) -> str:
    return led_by_each(c, (1,))[0][1]


@cache
def java_writer(c: Cluster) -> JavaWriter:
    java = JavaWriter(c, topic_of(c))
    for _ in range(4):  # until its code is compiled
        java.goes_on()
    return java


def ended(c: Cluster, topic: str, leads_quorum: bool, how: str = "kill") -> Figures:
    leader, other = prepare_leader(c, topic, leads_quorum)
    java = java_writer(c)
    writer = Writer(c, topic, logger=logging.getLogger("quiet"), **STOCK)
    java.goes_on()
    time.sleep(random.random())  # to anywhere in librdkafka's tick of one second
    since, wall = time.monotonic(), time.time()
    getattr(leader, how)()
    elected = seconds_until(partial(has_new_leader, other, topic, leader), "no new leader", since)
    writer.goes_on()
    java.goes_on()
    writer.finish()
    figures = {"leader_s": elected, "librdkafka_s": writer.gap(since), "java_s": java.gap(wall)}
    leader.start()
    c.settled(topic)
    return figures


@cache
def warm_cluster(side: str) -> Cluster:
    c = cluster_of(side)
    if side == "Kafka":
        targets = led_by_each(c, (1, 1, 1))
        warm_up_kafka(partial(load, targets, *SMALL))
        for _, topic, _ in targets:  # a killed node would have to recover them
            c.delete(topic)
    return c


def each_side(measure: Callable[..., Figures], ours: int, **how: object) -> Results:
    """Rollway gets so many rounds, and Kafka, which takes half a minute for one, --rounds."""
    both = {side: warm_cluster(side) for side in side_names()}
    turns: Sides = {side: partial(measure, c, topic_of(c), **how) for side, c in both.items()}
    return take_turns(turns, warm_up=0, rounds={"Rollway": ours})


def report_pauses(case: str, results: Results, java_goal: str = "") -> None:
    note = f"librdkafka {confluent_kafka.libversion()[0]}; for each case "
    note += " and ".join(f"{len(got)} signals to {side}" for side, got in results.items()) + "."
    results = limit(limit(results, "1 s", "librdkafka_s", 1), "100 ms", "leader_s", 0.1)
    worst = {side: [{"worst_" + key: max(one[key] for one in rounds) for key in rounds[0]}]
             for side, rounds in results.items()}
    for beside in "Kafka", "1 s":
        report(case, "librdkafka_s", results, beside, note=note)
        report(case, "worst_librdkafka_s", worst, beside, note=note)
    report(case, "java_s", results, "Kafka", java_goal, note)
    report(case, "worst_java_s", worst, "Kafka", note=note)
    report(case, "leader_s", results, "100 ms", "<=1" if java_goal else "")


def kill() -> None:
    results = each_side(ended, options.kills, leads_quorum=False)
    report_pauses("SIGKILL of a leader", results, "<=0.05")


def kill_both() -> None:
    results = each_side(ended, options.kills, leads_quorum=True)
    report_pauses("SIGKILL, it also leads the quorum", results, "<=0.05")


def term() -> None:
    results = each_side(ended, options.kills, leads_quorum=False, how="stop")
    report_pauses("SIGTERM of a leader", results)


def paused(c: Cluster, topic: str, leads_quorum: bool) -> Figures:
    """A stock client would wait for its own time-out, so this one only asks the other nodes."""

    def is_written() -> bool:
        new = other.view().topics[topic][0].leader
        return new not in (leader.id, -1) and c[new].produce(topic, 0, ["x"])[0] == "NONE"

    leader, other = prepare_leader(c, topic, leads_quorum)
    since = time.monotonic()
    leader.pause()
    figures = {"seconds": seconds_until(is_written, "nothing is acknowledged", since)}
    leader.resume()
    c.settled(topic)
    return figures


def silent() -> None:
    for case, both in ("a leader falls silent", False), ("silent, it also leads the quorum", True):
        results = each_side(paused, options.rounds, leads_quorum=both)
        report(case, "seconds", results, "Kafka", "<=0.6")


# ---- start, size and load ----


def start() -> None:
    def first_acknowledgement(side: str) -> Figures:
        c = three_nodes(side)
        for node in c.nodes:
            node.format()
        since = time.monotonic()
        c.start()
        c.create("first")
        c.write("first", ["x"])
        figures = {"start_s": time.monotonic() - since}
        c.kill()
        return figures

    results = take_turns(
        {side: partial(first_acknowledgement, side) for side in side_names()}, warm_up=0)
    report("three empty nodes to an acknowledgement", "start_s", results, "Kafka", "<=0.1")


def has_forgotten(asked: Node, dead: Node) -> bool:
    return all(b["node_id"] != dead.id for b in asked.ask("Metadata", 12, topics=[])["brokers"])


def many() -> None:
    def led_again() -> Figures:
        def leaders() -> float:
            return sum(n.metric("rollway_replica_leaders ") for n in c.running())

        until(lambda: leaders() == total, "not all are led")
        victim = next(n for n in c.brokers if n is not c.active_controller())
        since = time.monotonic()
        victim.kill()
        # A scrape looks at every partition, and would take the time that is measured.
        for node in c.running():
            seconds_until(partial(has_forgotten, node, victim), "it is not fenced", since)
        return {"seconds": seconds_until(lambda: leaders() == total, "not all are led", since)}

    total, c = 100_000, three_nodes("Rollway")
    c.start()
    for topic in itertools.islice(names, total // 1000):
        c.admin("CreateTopics", 4, **new_topic(topic, partitions=1000, factor=3))
    time.sleep(10)  # for the followers to name each partition once
    results = limit({"Rollway": [led_again()]}, "1 s", "seconds", 1.0)
    report("100,000 partitions, a node is killed", "seconds", results, "1 s", "<=1")
    c.kill()


def lines() -> None:
    c, program, seconds = three_nodes("Rollway"), tool("loggers/log_steady"), 60
    c.start()
    c.create("lines", **{"rollway.search": "off"})
    leader, _ = prepare_leader(c, "lines", leads_quorum=True)
    appender = {"type": "broker", "brokers": c.bootstrap, "topic": "lines", "overflow": "block"}
    appender |= {"spool.dir": os.path.abspath("spool"), "spool.overflow": "block"}
    appender |= {"close.drain": "600s"}
    settings = "overflow=block\n" + "".join(f"appender.a.{k}={v}\n" for k, v in appender.items())
    brokers_s: list[float] = []

    def kill_leader() -> None:
        brokers_s.append(processor_seconds([leader]))
        leader.kill()

    threading.Timer(seconds / 2, kill_leader).start()
    before = children_cpu_seconds()
    count = int(subprocess.check_output([program, settings, str(LINES_PER_S), str(seconds)]))
    program_s = children_cpu_seconds() - before - brokers_s[0]  # the leader was a child too
    brokers_s.append(processor_seconds(c.running()))
    words = ["consume", "lines", "-e", "-b", c.running()[0].address]
    with subprocess.Popen([options.program, *words], stdout=subprocess.PIPE) as records:
        subprocess.run([program, str(count)], stdin=records.stdout, check=True)
    results = limit({"Rollway": [{"per_s": count / seconds}]}, "offered", "per_s", LINES_PER_S)
    each = f"program {program_s / count * 1e6:.3f}, three nodes {sum(brokers_s) / count * 1e6:.3f}"
    report("log lines, a node is killed", "per_s", results, "offered", ">=0.99",
           f"Processor seconds for a million lines: {each}.")
    c.kill()


def calm() -> None:
    def epochs() -> list[int]:
        rows = (p for _, topic, _ in small + large for p in c.partitions(topic))
        return [c.quorum()["leader_epoch"], *(p.epoch for p in rows)]

    c = three_nodes("Rollway", log_retention_check_interval_ms=1000, log_segment_delete_delay_ms=0,
                    log_retention_bytes=128 << 20, log_segment_bytes=64 << 20)
    c.start()
    small, large = led_by_each(c, (22, 21, 21)), led_by_each(c, (1, 1, 1))
    before, end = epochs(), time.monotonic() + 60 * options.minutes
    while time.monotonic() < end:
        load(small, *SMALL)
        load(large, *LARGE)
    elections = sum(epochs()) - sum(before)
    add_row({"case": f"{options.minutes:g} minutes of full load", "figure": "elections",
             "rollway": elections, "beside": "none", "theirs": 0, "goal": "0",
             "met": elections == 0})
    c.kill()


if __name__ == "__main__":
    run_rows(many, lines, calm, start, kill, kill_both, term, silent, kills=10, minutes=2.0)
