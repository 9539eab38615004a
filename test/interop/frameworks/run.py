#!/usr/bin/env python3
"""Frameworks on top of the clients: run.py ROLLWAY CACHE [PATTERN]. Prints TAP."""

import json
import random
import signal
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

from kit import Broker, free_port, main, parse, same, scenario, try_rollway
from kit.daemon import ApacheKafka
from kit.logs import Web
from kit.programs import Program, Programs
from kit.web import call

cache = parse("program", "cache").cache
JAVA = ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
STORES = ("config", "offset", "status")


def streams(broker, p):
    """Kafka Streams counts each word exactly once across kills of broker and application"""
    written, draw = Counter(), random.Random(1)

    def start(state):
        return p.start(*JAVA, f"-Djava.io.tmpdir={broker.dir}", "-cp",
                       f"{cache}/java/libs/*:{cache}/java/classes", "WordCount", p.broker,
                       f"{broker.dir}/{state}")

    def counts():
        return p.read("counts", "--read-committed", "-f", r"%k %v\n")

    def write_lines():
        lines = [[f"w{draw.randrange(50)}" for _ in range(5)] for _ in range(40)]
        written.update(word for line in lines for word in line)
        p.rollway("produce", "lines", "-f", r"%p %v\n",
                  stdin="".join(f"{i % 3} {' '.join(line)}\n" for i, line in enumerate(lines)))

    def in_transaction():
        ends = p.read("counts", "-n", 1, "-f", "%| %]")
        last_stable_offset, high_watermark = ends[0].split()
        return last_stable_offset != high_watermark

    def keep_busy():
        """Until it has counted what came after the last kill, and is inside a transaction."""
        before = written.total()
        p.until(lambda: write_lines() or len(counts()) > before, "it counts on")
        p.until(lambda: write_lines() or in_transaction(), "a transaction is open")

    p.rollway("topic", "create", "lines", "counts", "-p", 3)
    application = start("first")
    # The second state folder is empty: all counts come back from the changelog topic.
    for kill_broker, state in (True, None), (False, "first"), (True, "second"), (True, None):
        keep_busy()
        if state:
            application.kill()
            application = start(state)
        if kill_broker:
            broker.restart(signal.SIGKILL)
    keep_busy()
    p.until(lambda: len(counts()) >= written.total(), "all is counted")
    seen = Counter()
    for word, count in map(str.split, counts()):
        seen[word] += 1
        same(seen[word], int(count), word)
    same(written, seen)
    assert len(p.read("counts")) > written.total(), "no kill came inside a transaction"


def start_connect(p, main_class, path, settings):
    settings |= {f"{store}.storage.replication.factor": 1 for store in STORES}
    settings |= {"plugin.discovery": "service_load", "offset.flush.interval.ms": 500}
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return p.start(*JAVA, "-cp", f"{cache}/connect/libs/*",
                   f"org.apache.kafka.connect.{main_class}", path)


def rest(port, path, body=None):
    """None while the server is not ready."""
    status, answer = call(port, "/" + path, body, method="PUT" if body else "GET")
    return json.loads(answer) if status < 300 else None


def connect(broker, p):
    """two Connect workers copy a file through a topic across kills of a worker and the broker"""
    source, sink, lines = Path(broker.dir, "source"), Path(broker.dir, "sink"), []

    def start_worker(port):
        text = "org.apache.kafka.connect.storage.StringConverter"
        return start_connect(p, "cli.ConnectDistributed", Path(broker.dir, f"worker-{port}"), {
            "bootstrap.servers": p.broker, "listeners": f"http://127.0.0.1:{port}",
            "group.id": "workers", "key.converter": text, "value.converter": text,
            "exactly.once.source.support": "enabled", "scheduled.rebalance.max.delay.ms": 0,
            "consumer.session.timeout.ms": 10000, "consumer.isolation.level": "read_committed",
            **{f"{store}.storage.topic": f"connect-{store}" for store in STORES}})

    def copy_more():
        lines.extend(f"line {n}" for n in range(len(lines), len(lines) + 1000))
        with source.open("a") as out:
            print(*lines[-1000:], sep="\n", file=out)
        p.until(lambda: sink.exists() and lines[-1] in sink.read_text().splitlines(), "it copies")
        p.until(lambda: p.group("connect-sink")["lag_ms"] == 0, "the sink commits")
        same(lines, sink.read_text().splitlines())

    p.rollway("topic", "create", "copied", "-p", 1)
    workers = {port: start_worker(port) for port in (free_port(), free_port())}
    port = min(workers)
    p.until(lambda: p.group("workers").get("member_count") == 2, "both workers join")
    for file in source, sink:
        name, kind = file.name, f"FileStream{file.name.title()}"
        config = {"connector.class": kind, "file": str(file), "topic": "copied", "topics": "copied"}
        p.until(lambda: rest(port, f"connectors/{name}/config", config), f"the {name} is accepted")
    copy_more()
    task, = rest(port, "connectors/source/status")["tasks"]
    workers[int(task["worker_id"].split(":")[1])].kill()
    copy_more()
    broker.restart(signal.SIGKILL)
    copy_more()


def mirror(broker, p):
    """MirrorMaker 2 copies topics and group offsets from Apache Kafka, and to it"""
    kafka = Programs(ApacheKafka(f"{cache}/java/libs").address)
    p.until(lambda: not try_rollway("-b", kafka.broker, "cluster", "info").returncode,
            "Apache Kafka starts")
    flows = [("kafka", kafka, p), ("rollway", p, kafka)]
    for name, source, _ in flows:
        source.rollway("topic", "create", "orders", "-p", 3, "-c", "retention.ms=7654321")
        source.rollway("produce", "orders", "-K", ":", "-H", f"from:{name}",
                       stdin="".join(f"k{n}:{n}\n" for n in range(300)))
        source.rollway("consume", "orders", "-e", "-g", f"reader-{name}")
    start_connect(p, "mirror.MirrorMaker", Path(broker.dir, "mirror"), {
        "clusters": "kafka,rollway", "topics": "orders", "replication.factor": 1,
        "kafka.bootstrap.servers": kafka.broker, "rollway.bootstrap.servers": p.broker,
        "kafka->rollway.enabled": "true", "rollway->kafka.enabled": "true",
        "sync.group.offsets.enabled": "true", "sync.group.offsets.interval.seconds": 1,
        "emit.checkpoints.interval.seconds": 1, "offset.lag.max": 0,
        **{f"{t}.topic.replication.factor": 1
           for t in ("checkpoints", "heartbeats", "offset-syncs")}})
    fields = ("-f", r"%p %d %k %v %h{%k=%v}\n")
    for name, source, target in flows:
        copy, records = f"{name}.orders", set(source.read("orders", *fields))
        p.until(lambda: set(target.read(copy, *fields)) == records, f"records of {name} arrive")
        p.until(lambda: target.group(f"reader-{name}").get("lag") == 0, f"offsets of {name} arrive")
        assert "7654321" in target.rollway("topic", "describe", copy, "-c", "--json")


def check_dead_letters(broker: Web, p: Programs, start: Callable[[], Program], letters: str,
                       reason: str) -> None:
    """The program fails on the one record of `orders`. The command and the console's calls then
    read its dead letter alike, and send the same record back."""
    fields = ("-f", r"%p %d %k %v %h{%k=%v,}\n")
    p.rollway("topic", "create", "orders", letters, "-p", 3)
    p.rollway("produce", "orders", "-p", 2, "-K", ":", "-H", "trace:7", stdin="k:not JSON\n")
    original, = p.read("orders", *fields)
    program = start()
    p.until(lambda: p.read(letters), "a dead letter is written")
    program.kill()
    same([letters], [t["topic"] for t in json.loads(p.rollway("dlq", "list", "--json"))])
    shown = json.loads(p.rollway("dlq", "show", letters, "--json"))
    same(["orders", 2, 0], [shown["source"][key] for key in ("topic", "partition", "offset")])
    assert reason in shown["reason"], shown

    def ask(method: str, **request: object) -> Any:
        status, answer = broker.call(f"/rollway.v1.BrokerService/{method}", json.dumps(request),
                                     {"Content-Type": "application/json"})
        same(200, status, answer)
        return json.loads(answer)

    letter, = ask("Read", topic=letters, decode=True)["records"]
    same(shown["reason"], letter["deadLetter"]["reason"])
    replay, = ask("Read", topic=letters, replay=True)["replays"]
    ask("Produce", topic=replay["topic"], partition=replay["partition"], records=[replay["record"]])
    p.rollway("dlq", "replay", letters, "--progress", Path(broker.dir, "progress"))
    _, by_calls, by_command = p.read("orders", *fields)
    same(by_command, by_calls)
    same(["2", *original.split()[2:-1], "trace=7,rollway.dlq.replayed=1,"],
         [by_command.split()[0], *by_command.split()[2:]])


def spring_letters(broker: Web, p: Programs) -> None:
    """dead letters that Spring Kafka has written are shown and replayed"""
    source = Path(__file__).parent / "spring/FailingListener.java"
    command = *JAVA, "-cp", f"{cache}/spring/libs/*", source, p.broker, "orders"
    check_dead_letters(broker, p, lambda: p.start(*command), "orders-dlt", "card declined")


def connect_letters(broker: Web, p: Programs) -> None:
    """dead letters that Kafka Connect has written are shown and replayed"""

    def start() -> Program:
        port = free_port()
        worker = start_connect(p, "cli.ConnectDistributed", Path(broker.dir, "worker"), {
            "bootstrap.servers": p.broker, "listeners": f"http://127.0.0.1:{port}",
            "group.id": "workers",
            "key.converter": "org.apache.kafka.connect.storage.StringConverter",
            "value.converter": "org.apache.kafka.connect.json.JsonConverter",
            **{f"{store}.storage.topic": f"connect-{store}" for store in STORES}})
        config = {"connector.class": "FileStreamSink", "file": f"{broker.dir}/sink",
                  "topics": "orders", "errors.tolerance": "all",
                  "errors.deadletterqueue.topic.name": "orders-dlq",
                  "errors.deadletterqueue.context.headers.enable": "true"}
        p.until(lambda: rest(port, "connectors/sink/config", config), "the sink is accepted")
        return worker

    check_dead_letters(broker, p, start, "orders-dlq", "serialization error")


def with_own_broker(function):
    with (Web if function in LETTERS else Broker)() as broker, Programs(broker.address) as programs:
        function(broker, programs)


LETTERS = spring_letters, connect_letters
for each in streams, connect, mirror, *LETTERS:
    scenario(each.__doc__, each)(with_own_broker)
main()
