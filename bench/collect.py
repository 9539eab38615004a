#!/usr/bin/env python3
"""rollway collect: lines for a processor second, idle files, and the delay until a search.

The peer is Debian's rsyslog with imfile and omkafka, which --rsyslog names the root of:

    apt-get download rsyslog rsyslog-kafka libestr0 libfastjson4 liblognorm5
    for deb in *.deb; do dpkg -x $deb root; done

Both read the same file into the same broker with acks=all, in turn. rsyslog takes no line apart,
adds no labels and has no spool; its batches are large, as its manual advises for speed.
"""

import glob
import json
import random
import statistics
import time
from typing import Callable

from common import begin, keep, new_parser

from kit import here, options, spawn, until
from kit.collector import Collector, append
from kit.logs import Web
from kit.usage import exact_cpu_seconds, memory_kib

RSYSLOG = """global(workDirectory="{folder}")
main_queue(queue.size="100000" queue.dequeueBatchSize="4096")
module(load="imfile")
module(load="omkafka")
template(name="line" type="string" string="%msg%")
input(type="imfile" file="{file}" tag="app")
action(type="omkafka" broker="{broker}" topic="{topic}" template="line" topicConfParam=["acks=all"]
  confParam=["compression.codec={codec}", "linger.ms=100", "queue.buffering.max.messages=10000000"])
"""
chance = random.Random(1)


def access_line(when: time.struct_time) -> str:
    return (
        f"10.0.{chance.randrange(256)}.{chance.randrange(256)} - - "
        f"[{time.strftime('%d/%b/%Y:%H:%M:%S +0000', when)}] "
        f'"GET /orders/{chance.randrange(10**6)} HTTP/1.1" {chance.choice((200, 200, 404))} '
        f'{chance.randrange(9999)} "-" "Mozilla/5.0 (X11; Linux x86_64) Firefox/128.0"'
    )


def json_line(when: time.struct_time) -> str:
    return json.dumps(
        {
            "time": time.strftime("%Y-%m-%dT%H:%M:%SZ", when),
            "level": "info",
            "msg": "order accepted",
            "order": chance.randrange(10**6),
            "trace": chance.randbytes(8).hex(),
            "took_ms": chance.randrange(500),
        }
    )


def pod_line(when: time.struct_time) -> str:
    return (
        f"{time.strftime('%Y-%m-%dT%H:%M:%S', when)}.{chance.randrange(10**9):09}Z stdout F "
        f"INFO shop.orders: order {chance.randrange(10**6)} accepted "
        f"in {chance.randrange(500)} ms"
    )


def ours(broker: Web, file: str, topic: str, codec: str) -> float:
    with Collector(broker, file, "--compression", codec, topic=topic) as c:
        c.reaches(options.lines)
        return exact_cpu_seconds(c.process.pid)


def theirs(broker: Web, file: str, topic: str, codec: str) -> float:
    append(
        topic + "/config",
        [
            RSYSLOG.format(
                folder=here(topic), file=file, broker=broker.address, topic=topic, codec=codec
            )
        ],
    )
    (modules,) = glob.glob(options.rsyslog + "/usr/lib/*-gnu*/rsyslog")
    command = [options.rsyslog + "/usr/sbin/rsyslogd", "-n", "-iNONE", "-M" + modules]
    process = spawn(
        [*command, "-f" + here(topic + "/config")],
        here(topic + "/log"),
        {"LD_LIBRARY_PATH": modules + "/.."},
    )
    until(lambda: broker.end(topic) >= options.lines, "rsyslog does not deliver", 300)
    seconds = exact_cpu_seconds(process.pid)
    process.kill()
    return seconds


def speed(broker: Web, name: str, make: Callable[[time.struct_time], str]) -> None:
    start = int(time.time()) - options.lines // 100
    append(name + ".log", (make(time.gmtime(start + i // 100)) for i in range(options.lines)))
    for codec in options.codecs.split(","):
        rates: dict[str, list[float]] = {"ours": [], "theirs": []}
        for turn in range(options.rounds):
            for side in (ours, theirs)[: 2 if options.rsyslog else 1][:: 1 if turn % 2 else -1]:
                topic = f"{name}-{codec}-{side.__name__}-{turn}"
                broker.create(topic)
                seconds = side(broker, here(name + ".log"), topic, codec)
                rates[side.__name__].append(options.lines / seconds)
        row = {side: round(statistics.median(some)) for side, some in rates.items() if some}
        ratios = sorted(round(a / b, 2) for a, b in zip(*rates.values()))
        report(f"lines for a processor second, {name}, {codec}", **row, ratios=ratios)


def idle(broker: Web, name: str, path: str) -> None:
    for i in range(1000):
        append(f"{name}/{path.format(i)}", [pod_line(time.gmtime()) for _ in range(20)])
    with Collector(broker, here(name), topic=name) as c:
        c.reaches(20000)
        before = exact_cpu_seconds(c.process.pid)
        time.sleep(options.seconds)
        share = (exact_cpu_seconds(c.process.pid) - before) / options.seconds
        report(
            f"1,000 idle files, {name}",
            percent_of_a_core=round(100 * share, 3),
            megabytes=round(memory_kib(c.process.pid) * 1024 / 1e6, 1),
        )


def delay(broker: Web, name: str, path: str) -> None:
    append(name + "/first.log", ["first"])
    with Collector(broker, here(name), topic=name) as c:
        c.reaches(1)
        took = []
        for i in range(50):
            time.sleep(chance.uniform(0, 0.2))
            began = time.monotonic()
            append(f"{name}/{path.format(i)}", [f"needle{i}x"])
            until(lambda: broker.search(f"needle{i}x", topic=name), "not found", every=0.005)
            took.append(round(1000 * (time.monotonic() - began)))
        report(
            f"until a search finds it, {name}", median_ms=statistics.median(took), max_ms=max(took)
        )


def report(case: str, **figures: object) -> None:
    keep({"case": case, **figures})
    print(case + ":", *(f"{name}={value}" for name, value in figures.items()), flush=True)


def main() -> None:
    parser = new_parser("build", lines=500000, rounds=3, seconds=30)
    parser.add_argument("--rsyslog", default="", help="without it there is no peer")
    parser.add_argument("--codecs", default="zstd,lz4")
    parser.add_argument("--only", nargs="+", default=["speed", "idle", "delay"])
    begin(parser)
    with Web() as broker:
        if "speed" in options.only:
            for name, make in {"nginx": access_line, "json": json_line, "pod": pod_line}.items():
                speed(broker, name, make)
        if "idle" in options.only:
            idle(broker, "one-folder", "{}.log")
            idle(broker, "pods", "shop_web-{}_0b1c2d3e/app/0.log")
        if "delay" in options.only:
            delay(broker, "a-known-file", "first.log")
            delay(broker, "a-new-file", "{}.log")


main()
