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

from kit import Broker, Cluster, batch, free_port, here, options, spawn, until
from kit.ending import clean_up_at_signals
from kit.kwire import frame, varint
from kit.requests import produce_request
from kit.schemas import TOPIC, answered, ask, framed, record, register
from kit.usage import cpu_seconds, exact_cpu_seconds, memory_kib
from kit.web import call

FIELDS = [f"field_{n}" for n in range(8)]
ROUNDS = 3
SCANS = 5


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


def order(n: int) -> dict[str, Any]:
    return {"order_id": f"{n * 2654435761:016x}", "customer": f"customer-{n % 9973}@example.org",
            "amount": n * 7 % 200, "quantity": n % 5, "placed_ms": 1766000000000 + n,
            "state": ("new", "paid", "sent")[n % 3], "town": ("Oslo", "Lima", "Accra")[n % 3],
            "note": f"leave parcel {n} with the neighbour on the second floor if nobody is at home"}


def as_avro(values: dict[str, Any]) -> bytes:
    return b"".join(varint(v) if isinstance(v, int) else varint(len(v)) + v.encode()
                    for v in values.values())


def scanned_per_processor_second(b: Broker, topic: str, query: str, count: int,
                                 scans: int = SCANS) -> float:
    before = exact_cpu_seconds(b.process.pid)
    for _ in range(scans):
        answer = b.call("/api/v1/search", topic=topic, query=query, no_index=1, no_cache=1)[1]
        end = json.loads(answer.splitlines()[-1])
        assert end["records_scanned"] >= count and end["matches"] and "warning" not in end, end
    return scans * count / (exact_cpu_seconds(b.process.pid) - before)


def scanning(count: int) -> None:
    with Broker("rollway.http.schemas=local", http=True) as b:
        fields = [{"name": name, "type": "long" if isinstance(v, int) else "string"}
                  for name, v in order(0).items()]
        schema = json.dumps({"type": "record", "name": "Order", "fields": fields})
        number = register(b, "orders-value", {"schema": schema})
        orders = [order(n) for n in range(count)]
        values = {"avro": [framed(number, as_avro(one)) for one in orders],
                  "json": [json.dumps(one, separators=(",", ":")).encode() for one in orders]}
        for codec in "none", "lz4", "zstd":
            producer = Producer({"bootstrap.servers": b.bootstrap, "compression.type": codec,
                                 "queue.buffering.max.messages": 0, "batch.size": 65536,
                                 "linger.ms": 50})
            for kind in values:
                b.create(f"{kind}-{codec}")
                for value in values[kind]:
                    producer.produce(f"{kind}-{codec}", value)
            producer.flush()
            for query in "amount:>100 | count", order(17)["order_id"] + " | count":
                pairs = [[scanned_per_processor_second(b, f"{kind}-{codec}", query, count)
                          for kind in values] for _ in range(ROUNDS)]
                avro, plain = sorted(pairs, key=lambda pair: pair[0] / pair[1])[ROUNDS // 2]
                row(f"scanning Avro beside JSON for `{query.split()[0]}`, codec {codec}",
                    f"{avro:,.0f} and {plain:,.0f} a processor second: {avro / plain:.2f}", "≥ 0.5")


def scanning_text(count: int) -> None:
    """One broker, so that the two sides differ in nothing but `_schemas`. It restarts for each
    round, since it remembers where it has found only text."""
    with Broker("rollway.http.schemas=local", http=True) as b:
        b.create("text")
        producer = Producer({"bootstrap.servers": b.bootstrap, "queue.buffering.max.messages": 0,
                             "batch.size": 65536, "linger.ms": 50})
        for n in range(count):
            producer.produce("text", json.dumps(order(n), separators=(",", ":")))
        producer.flush()
        del producer

        def rate(scans: int) -> float:
            word = order(17)["order_id"] + " | count"
            return scanned_per_processor_second(b, "text", word, count, scans)

        def ratios() -> tuple[float, float]:
            b.restart()
            rate(2)
            without = rate(SCANS)
            b.create(TOPIC, cleanup_policy="compact")
            answered(b, "GET /subjects")
            first, later = rate(1), rate(SCANS)
            b.rollway("topic", "delete", TOPIC, "-y")
            return without / first, without / later

        for which, all_ratios in zip(("first", "later"), zip(*(ratios() for _ in range(21)))):
            row(f"a {which} scan of text for a rare word with `_schemas`, in processor time",
                f"{100 * (statistics.median(all_ratios) - 1):+.1f} %", "none")


def checking(size: int) -> None:
    """Nothing is synced or indexed, so that the broker's other work is as small as it can be."""
    with Broker(http=True) as b:
        b.create("t", rollway_search="off", flush_messages=2**63 - 1)
        value = framed(register(b, "t-value", record("a")), b"x" * (size - 5))
        fields = produce_request("t", {0: batch([value] * (65536 // size))}, acks=1)
        request, client = frame("Produce", 8, **fields), b.client()

        def seconds(is_checked: bool) -> float:
            b.configure("t", confluent_value_schema_validation=is_checked)
            before = exact_cpu_seconds(b.process.pid)
            for _ in range(50):
                client.s.sendall(request)
                answer = client.exactly(int.from_bytes(client.exactly(4), "big"))
                assert answer[19:21] == b"\0\0", answer  # the error code
            return exact_cpu_seconds(b.process.pid) - before

        orders = [(False, True), (True, False)]
        rounds = [{how: seconds(how) for how in orders[n % 2]} for n in range(101)]
        ratio = statistics.median(r[True] / r[False] for r in rounds)
        row(f"checking ids of uncompressed values of {size} bytes, in processor time",
            f"{100 * (ratio - 1):+.1f} %", "≤ 5 %")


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
    for size in 1000, 100, 20:
        checking(size)
    after_kill()
    scanning(200000)
    scanning_text(200000)
    loading(int(sys.argv[2]) if len(sys.argv) > 2 else 100000)
    if "KARAPACE_PYTHON" in os.environ:
        reads(os.environ["KARAPACE_PYTHON"])


if __name__ == "__main__":
    main()
