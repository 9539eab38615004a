#!/usr/bin/python3
"""Three nodes with default time-outs, with a round trip R between them and syncs that take S:
writes beside the limits that these set. README.md tells what each row is."""

import contextlib
import random
import socket
import threading
import time
from collections.abc import Iterator, Sequence
from functools import cache
from statistics import median

from kit import SPREAD, Cluster, batch, free_port, options, until
from kit.zones import Zones
from three_nodes import create, limit, report, run_rows

MB = 1000000


@cache
def cluster() -> Cluster:
    """Its data lies in memory, so that the real disk adds nothing to S."""
    c = Cluster(start=False, network=Zones(), voters=3)
    c.keys = {"auto.leader.rebalance.enable": "false", "rollway.shards": 2}
    for node in c.nodes:
        mount = 'mount -t tmpfs none "$0" && exec "$@"'
        node.wrap = ["unshare", "--mount", "sh", "-c", mount, node.data]
    c.start()
    return c


def set_up(r_ms: float, s_ms: float, link: float = 0, disk: float = 0) -> Cluster:
    """link, disk: MB/s"""
    c = cluster()
    c.network.distance(r_ms / 1000, link * MB)
    c.network.disks(s_ms / 1000, disk * MB)
    return c


@contextlib.contextmanager
def writers(topic: str, clients: int, size: int, pause: float) -> Iterator[list[float]]:
    """Each writes one batch at a time to any partition, and pauses so long on average. Yields the
    milliseconds of the writes as they end."""
    c, data, ending = cluster(), batch((b"x" * size,)), threading.Event()
    leaders = [c[p.leader] for p in c.partitions(topic)]
    times: list[float] = []
    errors: list[str] = []

    def work() -> None:
        with contextlib.ExitStack() as stack:
            connections = {n: stack.enter_context(n.client()) for n in set(leaders)}
            while not ending.wait(random.uniform(0, 2 * pause)):
                partition, began = random.randrange(len(leaders)), time.monotonic()
                errors.append(connections[leaders[partition]].produce(topic, partition, data)[0])
                times.append((time.monotonic() - began) * 1000)

    threads = [threading.Thread(target=work, daemon=True) for _ in range(clients)]
    for thread in threads:
        thread.start()
    try:
        time.sleep(2 * options.seconds)  # TCP opens its window
        times.clear()
        yield times
    finally:
        ending.set()
        for thread in threads:
            thread.join()
    assert set(errors) == {"NONE"}, f"writes end with {set(errors)}"


def rounds_of(times: list[float], seconds: float) -> Iterator[list[float]]:
    for _ in range(options.rounds):
        first = len(times)
        time.sleep(seconds)
        yield times[first:]


def plain_tcp() -> float:
    """MB/s of one connection between two nodes."""
    c, port, room = cluster(), free_port(), bytearray(MB)
    began = time.monotonic()

    def send() -> None:
        address = c.network.address(c[1], c[2]), port
        with contextlib.suppress(OSError), socket.create_connection(address) as s:
            while True:
                s.sendall(bytes(MB))

    with socket.create_server(("127.0.0.1", port)) as server:
        threading.Thread(target=send, daemon=True).start()
        got = 0
        with server.accept()[0] as s:
            while time.monotonic() < began + 6:
                got += s.recv_into(room) * (time.monotonic() > began + 2)
    return got / 4 / MB


def latency() -> None:
    def row(case: str, r_ms: int, s_ms: int, goal: str, replicas: Sequence[tuple[int, ...]],
            size: int = 100, pause: float = 0.05) -> None:
        topic = create(set_up(r_ms, s_ms), list(replicas))
        with writers(topic, len(replicas), size, pause) as times:
            ours = [{"median_ms": median(t)} for t in rounds_of(times, options.seconds)]
        results = limit({"Rollway": ours}, "R + S", "median_ms", r_ms + s_ms)
        report(f"{case} (R {r_ms} ms, S {s_ms} ms)", "median_ms", results, "R + S", goal)

    row("one write", 60, 20, "<=1.1", SPREAD[:1])
    row("one write of 300 kB", 60, 5, "<=1.15", SPREAD[:1], 300000, 0)
    row("24 clients", 60, 5, "<=1.25", SPREAD * 8)
    row("24 clients", 10, 8, "<=1.8", SPREAD * 8)


def throughput() -> None:
    def row(case: str, r_ms: int, disk: int, goal: str) -> None:
        c, seconds = set_up(r_ms, 5, 25, disk), 2 * options.seconds
        tcp, topic = plain_tcp(), create(c, [SPREAD[0]])
        with writers(topic, 5, MB, 0) as times:
            ours = [{"mb_per_s": len(t) / seconds} for t in rounds_of(times, seconds)]
        c.delete(topic)
        report(case, "mb_per_s", limit({"Rollway": ours}, "plain TCP", "mb_per_s", tcp),
               "plain TCP", goal)

    row("one partition (R 60 ms)", 60, 0, ">=0.85")
    row("one partition, disks as slow as the link", 10, 25, ">=0.8")


def copying() -> None:
    c, partitions, megabytes = set_up(0, 0), 4, 40
    old, live = create(c, [(1, 2)] * partitions), create(c, [(1, 3)] * partitions)
    for partition in list(range(partitions)) * megabytes:
        assert c[1].produce(old, partition, batch((b"x" * MB,)))[0] == "NONE"
    set_up(10, 5, 12.5)
    tcp = plain_tcp()
    with writers(live, partitions, 100, 0.2) as times:
        began = time.monotonic()
        c.reassign(old, {i: [1, 2, 3] for i in range(partitions)})
        until(lambda: all(3 in p.isr for p in c.partitions(old)), "no copy is made", 120, 0.2)
        ours = {"Rollway": [{"mb_per_s": partitions * megabytes / (time.monotonic() - began),
                             "median_ms": median(times)}]}
    c.delete(old)
    report("a replica is filled (R 10 ms, S 5 ms)", "mb_per_s",
           limit(ours, "plain TCP", "mb_per_s", tcp), "plain TCP", ">=0.75")
    report("a write meanwhile", "median_ms", limit(ours, "R + S", "median_ms", 15), "R + S", "<=5")


def black_outs() -> None:
    c, tries, moved = set_up(2, 2), 8, 0
    topic = create(c, list(SPREAD))
    for _ in range(tries):
        before = [p.epoch for p in c.settled(topic)]
        time.sleep(random.uniform(2, 3))
        c.network.black_out(1)
        time.sleep(5)
        moved += before != [p.epoch for p in c.settled(topic)]
    verdict = "MISSED" if moved else "met"
    print(f"leaders move after 1 s without packets: {moved} of {tries}  goal 0: {verdict}")


if __name__ == "__main__":
    run_rows(latency, throughput, copying, black_outs)
