#!/usr/bin/python3
"""Three nodes beside three of Apache Kafka, three of an earlier commit, and plain baselines:
README.md tells what each row is. Replication 3, min.insync.replicas=2, acks=all."""

import itertools
import json
import mmap
import os
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from functools import cache, partial

import rpc
from common import KAFKA_JVM, Figures, figures_of, tool, warm_up_kafka
from groups import Side, synced_writes
from kit import SPREAD, Cluster, Node, apache, here, new_topic, options, text_of, until
from kit.daemon import Daemon
from kit.process import TOP
from kit.usage import bytes_read, memory_kib
from three_nodes import (BEFORE, LARGE, SMALL, Sides, Target, cluster_of, create, disk_statistics,
                         led_by_each, limit, load, names, processor_seconds, report, run_rows,
                         take_turns, three_nodes, with_kafka)

THIRDS = (22, 21, 21)
IDLE_LEAST = 10  # percent of the machine that Kafka has to leave
LINGERS_MS = (5, 10, 20, 40)
PACED_WARM_UP_S = 3  # as in paced_load.c


def divided() -> Cluster:
    """As `rollway cluster start` shares a machine among three nodes."""
    return cluster_of("Rollway", rollway_shards=max(1, len(os.sched_getaffinity(0)) // 3))


def clusters(*others: str) -> dict[str, Cluster]:
    wanted = (side for side in others if (with_kafka() if side == "Kafka" else options.before))
    return {"Rollway": divided(), **{side: cluster_of(side) for side in wanted}}


def plain_server(*mode: str) -> str:
    return Daemon("limit", tool("bench_net_limit"), "{port}", *mode).address


# ---- idle nodes ----


def idle() -> None:
    def resident(c: Cluster) -> list[Figures]:
        return [{"mb": max(memory_kib(n.process.pid) for n in c.brokers) / 1000}]

    results = {"Kafka": resident(cluster_of("Kafka"))} if with_kafka() else {}
    ours = cluster_of("Rollway")
    time.sleep(2)
    results = limit({**results, "Rollway": resident(ours)}, "10 MB", "mb", 10)
    report("three idle nodes, the largest", "mb", results, "10 MB", "<=1")
    report("three idle nodes, the largest", "mb", results, "Kafka")


def idle_partitions() -> None:
    c = three_nodes("Rollway")
    c.start()
    for topic in itertools.islice(names, 30):
        c.admin("CreateTopics", 4, **new_topic(topic, partitions=1000, factor=3))
    time.sleep(10)  # for the followers to name each partition once
    before = processor_seconds(c.brokers)
    time.sleep(5)
    results = {"Rollway": [{"percent_of_core": (processor_seconds(c.brokers) - before) / 5 * 100}]}
    report("30,000 idle partitions, all nodes", "percent_of_core",
           limit(results, "2 %", "percent_of_core", 2), "2 %", "<=1")
    c.kill()


# ---- small records, as fast as they go ----


def latency() -> None:
    def syncs_and_trips() -> Figures:
        synced = load([(address, "t", 1) for address in writers], *SMALL)
        return {"p50_us": synced["p50_us"] + load([(echo, "-", 1)], kind="tiny")["p50_us"]}

    echo = plain_server("echo")
    writers = [plain_server("produce", f"limit-{i}.dat", "sync") for i in range(3)]
    sides: Sides = {"3 syncs, 2 round trips": syncs_and_trips}
    for name, c in clusters("Kafka").items():
        sides[name] = partial(load, led_by_each(c, (1,)), *SMALL)
    if with_kafka():
        warm_up_kafka(sides["Kafka"])
    results = take_turns(sides)
    report("one small record outstanding", "p50_us", results, "3 syncs, 2 round trips", "<=1.2")
    report("one small record outstanding", "p50_us", results, "Kafka")


def partitions() -> None:
    sides: Sides = {
        name: partial(load, led_by_each(c, THIRDS), *SMALL) for name, c in clusters(BEFORE).items()
    }
    if with_kafka():
        targets = led_by_each(cluster_of("Kafka"), THIRDS, flush_messages=1)
        sides["Kafka, synced"] = partial(load, targets, *SMALL)
        warm_up_kafka(sides["Kafka, synced"])
    results = take_turns(sides)
    report("64 clients, 64 partitions", "requests_per_s", results, BEFORE, ">=2.2")
    report("64 clients, 64 partitions", "requests_per_s", results, "Kafka, synced")


def spread() -> None:
    wide = partial(load, led_by_each(cluster_of("Rollway"), THIRDS), *SMALL)
    results = take_turns({"Rollway": wide, "one partition a broker": partial(wide, "-p", "1")})
    case = "64 clients, 64 partitions, default shards"
    report(case, "requests_per_s", results, "one partition a broker", ">=0.65")


def disk_flushes() -> int:
    return disk_statistics()[15]


def flushes() -> None:
    def counted(targets: list[Target]) -> Figures:
        before = disk_flushes()
        requests = load(targets, *SMALL)["requests"]
        return {"flushes": (disk_flushes() - before) / requests}

    both = {"Rollway": three_nodes("Rollway", rollway_shards=8),
            "2 shards": three_nodes("Rollway", rollway_shards=2)}
    for c in both.values():
        c.start()
    sides: Sides = {name: partial(counted, led_by_each(c, THIRDS)) for name, c in both.items()}
    report("64 clients, 64 partitions, 8 shards", "flushes", take_turns(sides), "2 shards", "<=1.5")
    for c in both.values():
        c.kill()


@cache
def one_node() -> Side:
    return Side(options.program)


def partitions_on_one_node() -> None:
    wide = partial(load, [(one_node().server.address, "hundred", 64)], *SMALL)
    results = take_turns({"Rollway": wide, "one partition": partial(wide, "-p", "1")})
    case = "64 clients, 64 partitions, one node"
    report(case, "requests_per_s", results, "one partition", ">=0.7")


def commits() -> None:
    ours = partial(one_node().load, "commits", 1)
    results = take_turns({"Rollway": ours, "serial syncs": synced_writes})
    report("commits of one group, one node", "per_s", results, "serial syncs", ">=0.5")


# ---- from producer to consumer, at a fixed rate ----


@cache
def java_client() -> "subprocess.Popen[str]":
    """One for all sides, so that its code is compiled once. It ends with its input."""
    command = apache.java(TOP + "/bench/EndToEnd.java", "error", KAFKA_JVM)
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


@cache
def hundred_partitions(c: Cluster) -> str:
    return create(c, [SPREAD[i % 3] for i in range(100)])


def machine_ticks() -> tuple[int, int]:
    """Those in which a core had nothing to run, and all."""
    ticks = [int(word) for word in text_of("/proc/stat").split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)


def end_to_end(c: Cluster, rate: int) -> Figures:
    java, topic = java_client(), hundred_partitions(c)
    assert java.stdin and java.stdout
    spent = processor_seconds(c.brokers)
    print(c.bootstrap, topic, rate, 3 * options.seconds, file=java.stdin, flush=True)
    while not (line := java.stdout.readline()).startswith("{"):
        assert line, "Java's client has ended"
    spent = processor_seconds(c.brokers) - spent
    figures: Figures = json.loads(line)
    return {**figures, "broker_cpu_us": spent * 1e6 / figures["records"]}


def steady() -> None:
    sides: Sides = {name: partial(end_to_end, c, 2000) for name, c in clusters(BEFORE).items()}
    results, case = take_turns(sides), "2,000 records a second, 100 partitions"
    report(case, "p99_ms", results, BEFORE, "<=0.4")
    report(case, "broker_cpu_us", results, BEFORE, "<=0.65")


def drop_from_cache(node: Node, topic: str) -> None:
    for path in node.segments(topic):
        with open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def fixed_rate() -> None:
    """Kafka's processor time follows requests and partitions far more than records. So where it
    fills the machine, both sides get larger batches, and the rate stays."""

    def paced(c: Cluster, linger_ms: int) -> Figures:
        idle_before, all_before = machine_ticks()
        figures = figures_of("bench_paced_load", c.bootstrap, topics[c], len(SPREAD), rate, seconds,
                             linger_ms)
        idle_now, all_now = machine_ticks()
        return {**figures, "idle": 100 * (idle_now - idle_before) / (all_now - all_before)}

    def beside_reader(c: Cluster, backlog: list[Target]) -> Figures:
        drop_from_cache(c[1], backlog[0][1])
        with ThreadPoolExecutor() as pool:
            reader = pool.submit(read_after_warm_up, backlog)
            figures = paced(c, linger)
            reader.result()
        return figures

    def read_after_warm_up(backlog: list[Target]) -> None:
        time.sleep(PACED_WARM_UP_S)
        load(backlog, "-s", seconds, kind="fetch")

    assert with_kafka(), "this row compares with Kafka"
    both, rate, seconds = clusters("Kafka"), options.rate, 7.5 * options.seconds
    topics = {c: create(c, list(SPREAD)) for c in both.values()}
    warm_up_kafka(partial(paced, both["Kafka"], LINGERS_MS[0]))
    linger = next((ms for ms in LINGERS_MS if paced(both["Kafka"], ms)["idle"] >= IDLE_LEAST), 0)
    assert linger, "the machine stays full: stop what else runs, or lower --rate"
    calm = take_turns({name: partial(paced, c, linger) for name, c in both.items()}, warm_up=0)
    ours, kafka = (min(one["idle"] for one in calm[name]) for name in ("Rollway", "Kafka"))
    backlogs = {name: led_by_each(c, (1,)) for name, c in both.items()}
    for backlog in backlogs.values():
        load(backlog, *LARGE)
    busy = take_turns({n: partial(beside_reader, c, backlogs[n]) for n, c in both.items()}, 0)
    note = (f"End to end: {rate:,} records a second and {rate * seconds:,.0f} in a round, with "
            f"`linger.ms={linger}`. Of the machine, Rollway left {ours:.0f} % idle or more, "
            f"and Kafka {kafka:.0f} %.")
    for case, results in ("end to end", calm), ("end to end, a reader catches up", busy):
        for figure in "p50_ms", "p99_ms", "p999_ms":
            report(case, figure, results, "Kafka", note=note)


# ---- large amounts ----


def write_directly(path: str) -> int:
    """A new file, synced after as many megabytes as a client has under way. Returns its size."""
    megabyte, end, size = mmap.mmap(-1, 1 << 20), time.monotonic() + options.seconds, 0
    megabyte.write(b"x" * len(megabyte))
    fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_DIRECT)
    while time.monotonic() < end:
        size += sum(os.write(fd, megabyte) for _ in range(4))
        os.fdatasync(fd)
    os.close(fd)
    return size


def large() -> None:
    def replicated(c: Cluster, targets: list[Target]) -> Figures:
        before = processor_seconds(c.brokers)
        figures = load(targets, *LARGE)
        spent, gb = processor_seconds(c.brokers) - before, figures["bytes"] / 1e9
        return {**figures, "gb_per_cpu_s": gb / spent, "cpu_s_a_gb": spent / gb}

    def three_writers() -> Figures:
        """They stand for three replicas, so a third of their bytes counts."""
        began = time.monotonic()
        with ThreadPoolExecutor() as pool:
            size = sum(pool.map(write_directly, [here(next(names)) for _ in range(3)]))
        return {"gb_per_s": size / 3e9 / (time.monotonic() - began)}

    sides: Sides = {"three direct writers": three_writers}
    for name, c in clusters(BEFORE, "Kafka").items():
        sides[name] = partial(replicated, c, led_by_each(c, (1, 1, 1)))
    if with_kafka():
        warm_up_kafka(sides["Kafka"])
    results = take_turns(sides)
    report("large batches", "gb_per_s", results, "three direct writers", ">=0.85")
    report("large batches", "gb_per_s", results, BEFORE, ">=1")
    report("large batches", "cpu_s_a_gb", results, BEFORE, "<=0.55")
    report("large batches", "gb_per_s", results, "Kafka")
    report("large batches", "gb_per_cpu_s", results, "Kafka", ">=5")


def comeback() -> None:
    """Two replicas, so that it takes less of the disk."""

    def log_megabytes() -> float:
        return sum(c[1].sizes().values()) / 1e6

    c = three_nodes("Rollway")
    c.start()
    topic = create(c, [(1, 2)] * 100, min_insync_replicas=1)
    while log_megabytes() < 100 * options.megabytes:
        load([(c[1].address, topic, 100)], "-b", 64000, "-r", 1000)
    results = {"the logs": [{"read_mb": log_megabytes()}]}
    c[1].kill()
    until(lambda: all(p.isr == [2] for p in c.partitions(topic)), "it stays in sync")
    c[1].start()
    until(lambda: all(1 in p.isr for p in c.partitions(topic)), "it does not return")
    pid = c[1].process.pid
    from_disk = int(re.findall(r"^read_bytes: (\d+)", text_of(f"/proc/{pid}/io"), re.M)[0])
    results["Rollway"] = [{"read_mb": max(bytes_read(pid), from_disk) / 1e6}]
    report("return after a kill, 100 partitions", "read_mb", results, "the logs", "<=0.02")
    c.kill()


def grpc() -> None:
    def per_second(side: str) -> Figures:
        return {"records_per_cpu_s": rpc.consume(broker, side)[1]}

    with rpc.new_broker() as broker:
        rpc.fill(broker, 100)
        results = take_turns({"Rollway": partial(per_second, "gRPC"),
                              "the Kafka protocol": partial(per_second, "Kafka")})
    case = "gRPC, records of 100 B, server and client"
    report(case, "records_per_cpu_s", results, "the Kafka protocol", ">=0.6")


if __name__ == "__main__":
    # Idle comes first, while nobody has done anything. Last comes what leaves the disk busy.
    run_rows(idle, idle_partitions, grpc, commits, partitions_on_one_node, latency, flushes, spread,
             partitions, steady, fixed_rate, large, comeback, rate=3000, megabytes=100.0)
