#!/usr/bin/env python3
"""`cluster mirror` from one broker to another: its lag, its processor time beside MirrorMaker 2,
its memory with many partitions, and how it fills a long link. README.md tells what each row is."""

import functools
import os
import random
import re
import subprocess
import tempfile
import threading
import time
from typing import Any

from common import KAFKA_JVM, KAFKA_WARM_UP_S, begin, keep, new_parser, warm_up_kafka
from kit import TOP, Broker, apache, errors, free_port, here, options, spawn, until, write_file
from kit.group_requests import commit
from kit.mirror import Mirror
from kit.process import scope
from kit.sources import RELEASES, Kafka
from kit.usage import cpu_seconds, memory_kib
from kit.zones import Zones

MB = 1000000
RECORD_BYTES = 1000
FILE_MB = 50
PARTITIONS = 6


def report(case: str, ours: float, **beside: float) -> None:
    """The case ends with its unit."""
    print(f"{case:70}{ours:10.2f}", *(f"  {k} {v:.2f}" for k, v in beside.items()), flush=True)
    keep({"case": case, "rollway": ours, **beside})


@functools.cache
def lines() -> str:
    """A file of records that lz4 about halves."""
    words = [os.urandom(5).hex()[1:] for _ in range(500)]
    records = (" ".join(random.choices(words, k=RECORD_BYTES // 10)) + "\n"
               for _ in range(FILE_MB * MB // RECORD_BYTES))
    return write_file(here("lines"), "".join(records))


def new_source() -> Any:
    return Broker() if options.source == "rollway" else Kafka(options.source, jvm=KAFKA_JVM)


def write(source: Any, topic: str, *words: object) -> int:
    """Returns the number of records."""
    files = max(1, options.mb // FILE_MB)
    source.rollway("produce", topic, *words, *[lines()] * files)
    return files * FILE_MB * MB // RECORD_BYTES


def await_records(target: Broker, topic: str, wanted: int) -> int:
    def count() -> int:
        asked = [(i, -1) for i in range(len(target.partitions(topic)))]
        found = sum(end for _, end in target.offsets(topic, *asked)) if asked else 0
        return found if found >= wanted else 0

    return until(count, f"{topic} does not get {wanted} records", 300, every=0.1)


def lag() -> None:
    source, target = new_source(), Broker()
    source.create("t", PARTITIONS, message_timestamp_type="LogAppendTime")
    Mirror(source, target).reaches("t", 0)
    count, step = options.rate * options.seconds, options.rate // 100
    producer: Any = spawn([options.program, "-b", source.bootstrap, "produce", "t", "-K", " "],
                          here("producer"), stdin=subprocess.PIPE)
    consumer: Any = spawn([options.program, "-b", target.bootstrap, "consume", "t", "-n", count,
                           "-f", r"%d\n"], here("consumer"), stdout=subprocess.PIPE)

    def offer() -> None:
        began = time.monotonic()
        with producer.stdin as out:
            for number in range(count):
                if number % step == 0:
                    out.flush()
                    time.sleep(max(0, began + number / options.rate - time.monotonic()))
                out.write((b"%d " % number).ljust(RECORD_BYTES, b"x") + b"\n")

    thread = threading.Thread(target=offer)
    thread.start()
    lags = [time.time() - int(line) / 1000 for line in consumer.stdout]
    thread.join()
    lags = sorted(lags[count // 5:])  # the source warms up
    case = f"lag at {options.rate} records of 1 kB a second"
    report(case + ": median, ms", 1000 * lags[len(lags) // 2])
    report(case + ": p99, ms", 1000 * lags[len(lags) * 99 // 100], goal=1000)


def mirror_maker(source: Any, target: Broker, topic: str, codec: str) -> subprocess.Popen:
    own_topics = ("checkpoints.topic", "heartbeats.topic", "offset-syncs.topic", "offset.storage",
                  "status.storage", "config.storage")
    settings = {
        "clusters": "old,new", "old->new.enabled": "true", "old->new.topics": topic,
        "old.bootstrap.servers": source.bootstrap, "new.bootstrap.servers": target.bootstrap,
        "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
        "new.producer.compression.type": codec, "new.producer.batch.size": 262144,
        "replication.factor": 1, **{name + ".replication.factor": 1 for name in own_topics},
    }
    file = write_file(here("mm2.properties"), "".join("%s=%s\n" % p for p in settings.items()))
    jars = apache.fetch_jars("mirror-maker", TOP + "/bench/mirror-pom.xml")
    return spawn(["java", *KAFKA_JVM.split(), "-cp", jars + "/*",
                  "org.apache.kafka.connect.mirror.MirrorMaker", file, "--clusters", "new"],
                 here("mm2.out"))


def seconds_for_a_gb(source: Any, codec: str, is_ours: bool) -> float:
    """The best round."""
    topic, records = f"{codec}-{is_ours}", 0

    def one_round() -> float:
        nonlocal records
        before, more = cpu_seconds(process.pid), write(source, topic, "-z", codec)
        records = await_records(target, topic, records + more)
        return (cpu_seconds(process.pid) - before) / (more * RECORD_BYTES / 1e9)

    source.create(topic, PARTITIONS)
    with Broker() as target:
        process = (Mirror(source, target, topic).process if is_ours
                   else mirror_maker(source, target, topic, codec))
        if not is_ours:
            warm_up_kafka(one_round)
        rounds = [one_round() for _ in range(options.rounds)]
        process.kill()
    source.delete(topic)
    return min(rounds)


def processor() -> None:
    source = new_source()
    for codec in "none", "lz4":
        ours, peers = (seconds_for_a_gb(source, codec, is_ours) for is_ours in (True, False))
        report(f"a GB of records with compression {codec}, processor s", ours, goal=peers / 5,
               MirrorMaker=peers)


def memory() -> None:
    source, target = new_source(), Broker()
    source.create("t", 1000)
    records = write(source, "t", "--batch-size", "64KiB")
    pid = Mirror(source, target).process.pid
    await_records(target, "t", records)
    before = cpu_seconds(pid)
    time.sleep(5)
    report("1,000 partitions: peak memory, MB", memory_kib(pid, "VmHWM") * 1024 / MB, goal=100)
    report("1,000 partitions: idle, % of a core", 100 * (cpu_seconds(pid) - before) / 5)


def idle() -> None:
    """Always from Rollway. The kernel counts the bytes of the mirror's connections."""
    source, target = Broker(), Broker()
    topics = [f"application.topic-{i}" for i in range(300)]
    for topic in topics:
        source.create(topic)
        source.write(topic, ["x"])
    for i in range(500):
        source.coordinator(f"application-{i}")
        request = commit(f"application-{i}", topics[i % len(topics)], {0: 1})
        until(lambda: not errors(source.ask("OffsetCommit", 8, **request)), "the commit fails")
    mirror = Mirror(source, target)
    mirror.until(lambda: target.committed("application-99", topics[99], [0])[0] == 1, "no offset")

    def transferred() -> int:
        sockets = subprocess.check_output(["ss", "-Hti", f"dport = {source.port}"], text=True)
        return sum(map(int, re.findall(r"bytes_(?:sent|received):(\d+)", sockets)))

    time.sleep(10)
    before, seconds = transferred(), 2 * options.seconds
    time.sleep(seconds)
    report("300 idle topics and 500 groups: traffic to the source, kB/s",
           (transferred() - before) / seconds / 1000, goal=125)


def distance() -> None:
    """Always from Rollway. It leaves this program in a network of its own, and so comes last."""
    zones, port = Zones(), free_port()
    near: Any = Broker(start=False)
    far: Any = Broker(port=port, start=False)
    zones.attach(near)
    zones.attach(far)
    address = f"{zones.address(near, far)}:{port}"
    near.start()
    far.start("advertised.listeners=PLAINTEXT://" + address)
    for partitions in 1, PARTITIONS:
        topic = f"t{partitions}"
        zones.distance(0)
        far.create(topic, partitions)
        records = write(far, topic)
        zones.distance(0.06, options.link * MB)
        mirror = Mirror(far, near, topic)
        first, began = await_records(near, topic, records // 5), time.monotonic()
        rest = (await_records(near, topic, records) - first) * RECORD_BYTES / MB
        report(f"catching up over 60 ms (partitions: {partitions}), MB/s",
               rest / (time.monotonic() - began), goal=0.7 * options.link, link=options.link)
        mirror.kill()


def measure() -> None:
    rows = {row.__name__: row for row in (lag, processor, memory, idle, distance)}
    parser = new_parser("build-bench", mb=1000, rounds=4, rate=5000, seconds=30, link=25,
                        warm_up=KAFKA_WARM_UP_S)
    parser.add_argument("--source", choices=("rollway", *RELEASES), default="3.9")
    parser.add_argument("--only", nargs="+", choices=rows, default=rows)
    begin(parser)
    lines()
    for name, row in rows.items():
        if name in options.only:
            with tempfile.TemporaryDirectory() as folder, scope(folder):
                row()


if __name__ == "__main__":
    measure()
