#!/usr/bin/python3
"""The schema registry's figures: schemas.py ROLLWAY [VERSIONS]

With KARAPACE_PYTHON, a Python that has Karapace, its reads by id are measured beside ours."""

import http.client
import json
import os
import statistics
import sys
import time
from typing import Any

from confluent_kafka import Producer

from kit import Broker, Cluster, free_port, here, options, spawn, until
from kit.ending import clean_up_at_signals
from kit.schemas import TOPIC, answered, ask, record, register
from kit.usage import cpu_seconds, exact_cpu_seconds, memory_kib
from kit.web import call

FIELDS = [f"field_{n}" for n in range(8)]
ROUNDS = 3


def row(what: str, figure: str, goal: str) -> None:
    print(f"| {what} | {figure} | {goal} |", flush=True)


def unused() -> None:
    def heap_kib(mode: str) -> int:
        with Broker("rollway.http.schemas=" + mode, http=True) as b:
            b.call("/subjects")
            assert not b.topics()
            return memory_kib(b.process.pid, "RssAnon")

    more = statistics.median(heap_kib("local") - heap_kib("off") for _ in range(ROUNDS))
    row("on, asked and empty, beside off", f"no topic, {more:+.0f} kB", "no topic, ≤ 100 kB")


def after_kill() -> None:
    c, times = Cluster(voters=3, rollway_http_schemas="local"), []
    register(c[1], "a", record())
    for n in range(ROUNDS):
        leader = c[c.settled(TOPIC)[0].leader]
        leader.kill()
        began = time.monotonic()
        register(c.running()[0], "a", record(f"f{n}"))
        times.append(time.monotonic() - began)
        leader.start()
        c.formed()
    c.kill()
    row("registering after a kill of the writer", f"at most {max(times):.2f} s", "≤ 2 s")


def loading(count: int) -> None:
    with Broker(http=True) as b:
        b.create(TOPIC, cleanup_policy="compact")
        producer = Producer({"bootstrap.servers": b.bootstrap, "queue.buffering.max.messages": 0})
        for n in range(count):
            names: dict[str, Any] = {"subject": f"topic-{n // 10}-value", "version": n % 10 + 1}
            value = {**names, "id": n + 1, **record(f"f{n}", *FIELDS), "deleted": False}
            key = json.dumps({"keytype": "SCHEMA", **names, "magic": 1}, separators=(",", ":"))
            producer.produce(TOPIC, json.dumps(value), key)
        producer.flush()
        del producer
        b.rollway("schema", "take-over")
        b.stop()
        began = time.monotonic()
        b.start()
        answered(b, "GET /mode")
        wall, used = time.monotonic() - began, exact_cpu_seconds(b.process.pid)
        assert "schema" in ask(b, f"GET /schemas/ids/{count}")
        row(f"from a start to an answer, with {count:,} versions",
            f"{wall:.2f} s; {used:.2f} processor s; {b.resident_bytes() >> 20} MiB", "≤ 2 s")


def reads_per_processor_second(port: int, pid: int, count: int) -> float:
    connection, before = http.client.HTTPConnection("127.0.0.1", port), cpu_seconds(pid)
    for _ in range(count):
        connection.request("GET", "/schemas/ids/1")
        assert b"field_7" in connection.getresponse().read()
    return count / (cpu_seconds(pid) - before)


def reads(python: str) -> None:
    with Broker(http=True) as b:
        register(b, "a", record(*FIELDS))
        port = free_port()
        keys = {"BOOTSTRAP_URI": b.bootstrap, "KARAPACE_REGISTRY": "true", "PORT": port,
                "HOST": "127.0.0.1", "LOG_LEVEL": "WARNING", "MASTER_ELIGIBILITY": "false"}
        words = [f"KARAPACE_{name}={value}" for name, value in keys.items()]
        peer = spawn(["env", *words, python, "-m", "karapace"], here("karapace.log"))
        until(lambda: is_known(port), "Karapace does not start", 120)
        pairs = [(reads_per_processor_second(b.http, b.process.pid, 10000),
                  reads_per_processor_second(port, peer.pid, 200)) for _ in range(ROUNDS)]
        ours, theirs = sorted(pairs, key=lambda pair: pair[0] / pair[1])[ROUNDS // 2]
        peer.kill()
        row("reads by id in a processor second, beside Karapace",
            f"{ours:,.0f} and {theirs:,.0f}: {ours / theirs:.0f}x", "≥ 10x")


def is_known(port: int) -> bool:
    try:
        return call(port, "/schemas/ids/1")[0] == 200
    except OSError:
        return False


def main() -> None:
    clean_up_at_signals()
    options.program = os.path.abspath(sys.argv[1])
    print("| case | measured | goal |\n|---|---|---|")
    unused()
    after_kill()
    loading(int(sys.argv[2]) if len(sys.argv) > 2 else 100000)
    if "KARAPACE_PYTHON" in os.environ:
        reads(os.environ["KARAPACE_PYTHON"])


if __name__ == "__main__":
    main()
