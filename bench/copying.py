#!/usr/bin/env python3
"""Backup and restore over a long link, each as a ratio to the mirror's time for the same records.

The distant broker advertises a relay that delays each direction by half the round trip.
"""

import contextlib
import functools
import queue
import socket
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Any

from common import begin, keep, new_parser
from kit import Broker, free_port, here, options, rollway
from kit.kwire import batch
from kit.mirror import Mirror
from kit.process import scope
from kit.relay import Relay


class Link(Relay):
    def __init__(self, broker_port: int) -> None:
        super().__init__(broker_port, bytes)
        self.bootstrap = f"127.0.0.1:{self.port}"

    def finish_request(self, client: Any, _: object) -> None:
        with socket.create_connection(("127.0.0.1", self.broker_port)) as broker:
            threading.Thread(target=forward, args=(client, broker), daemon=True).start()
            forward(broker, client)


def forward(source: socket.socket, target: socket.socket) -> None:
    in_flight: queue.Queue[Any] = queue.Queue()

    def receive() -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 20):
                in_flight.put((time.monotonic() + options.ms / 2000, data))
        in_flight.put(None)

    threading.Thread(target=receive, daemon=True).start()
    with contextlib.suppress(OSError):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while chunk := in_flight.get():
            due, data = chunk
            time.sleep(max(0, due - time.monotonic()))
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)


def distant_broker(links: contextlib.ExitStack) -> tuple[Broker, Link]:
    link = links.enter_context(Link(free_port()))
    return Broker("advertised.listeners=PLAINTEXT://" + link.bootstrap, port=link.broker_port), link


def fill(broker: Broker, topics: int) -> None:
    for t in range(topics):
        broker.create(f"t{t}", options.partitions // topics)
        for i in range(options.partitions // topics):
            broker.produce(f"t{t}", i, batch([b"value"] * 20))


def fill_with_append_times(broker: Broker) -> None:
    broker.create("t", message_timestamp_type="LogAppendTime")
    for _ in range(400):
        broker.produce("t", 0, batch([b"value"]))
        time.sleep(0.002)  # so that no two batches have the same timestamp


def ends(broker: Broker, topic: str) -> list[Any]:
    asked = [(i, -1) for i in range(len(broker.partitions(topic)))]
    return broker.offsets(topic, *asked) if asked else []


def mirror_seconds(source: Broker, target: Broker, *addressed: Broker | Link) -> float:
    wanted = {topic: ends(source, topic) for topic in source.topics()}

    def is_copied(topic: str) -> bool:
        return ends(target, topic) == wanted[topic]

    began, mirror = time.monotonic(), Mirror(*addressed)
    for topic in wanted:
        mirror.until(functools.partial(is_copied, topic), f"{topic} is not copied")
    mirror.kill()
    return time.monotonic() - began


def compare(case: str, mirror: float, link: Link, *words: str) -> None:
    began = time.monotonic()
    rollway("-b", link.bootstrap, "cluster", *words, here("backup"), "--threads", 2)
    ours = time.monotonic() - began
    print(f"{case:58}{ours:7.2f} s   mirror {mirror:5.2f} s   ratio {ours / mirror:.2f}, goal 2",
          flush=True)
    keep({"case": case + ", s", "rollway": ours, "mirror": mirror, "goal": 2 * mirror})


def reading(links: contextlib.ExitStack, what: str, write: Callable[[Broker], None]) -> None:
    (far, link), near = distant_broker(links), Broker()
    write(far)
    mirror = mirror_seconds(far, near, link, near)
    compare(f"backup of {what}", mirror, link, "backup")
    compare(f"backup of {what}, nothing new", mirror, link, "backup")


def writing(links: contextlib.ExitStack, what: str, write: Callable[[Broker], None]) -> None:
    (far, link), near = distant_broker(links), Broker()
    write(near)
    near.rollway("cluster", "backup", here("backup"))
    mirror = mirror_seconds(near, far, near, link)
    compare(f"restore of {what}", mirror, distant_broker(links)[1], "restore", "--yes")


def measure() -> None:
    n = options.partitions
    for row, what, write in (
        (reading, f"{n} partitions", lambda broker: fill(broker, 1)),
        (reading, f"{n} topics", lambda broker: fill(broker, n)),
        (writing, f"{n} partitions", lambda broker: fill(broker, 1)),
        (writing, "400 records with LogAppendTime", fill_with_append_times),
    ):
        with tempfile.TemporaryDirectory() as tmp, scope(tmp), contextlib.ExitStack() as links:
            row(links, what, write)


if __name__ == "__main__":
    begin(new_parser("build-bench", partitions=200, ms=60))
    measure()
