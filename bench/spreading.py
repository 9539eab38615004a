#!/usr/bin/env python3
"""The table of docs/internals/choices/spreading.md: spreading.py ROLLWAY. All are counts."""

import collections
import http.client
import json
import random
import sys
from typing import Any, Callable
from urllib.parse import urlencode

from kit import Broker, batches
from kit.ending import clean_up_at_signals

PARTITIONS, SERVICES, USERS, SHIPPERS = 6, 30, 5000, 4
SECONDS, PER_SECOND = 60, 2000
START = 1700000000
SPREADS = ("connection", "service", "key:user", "time")

Line = dict[str, Any]


def make_lines() -> list[Line]:
    """Service n writes 1/n as much as the first, and has words of its own."""
    luck = random.Random(1)
    names = [f"service{n}" for n in range(1, SERVICES + 1)]
    texts = {
        name: [" ".join(f"{luck.getrandbits(24):x}" for _ in range(8)) for _ in range(10)]
        for name in names
    }
    chosen = luck.choices(names, [1 / n for n in range(1, SERVICES + 1)], k=SECONDS * PER_SECOND)
    return [
        {
            "ts": (START * 1000 + n * 1000 // PER_SECOND),
            "service": name,
            "user": f"user{luck.randrange(USERS)}",
            "msg": luck.choice(texts[name]),
        }
        for n, name in enumerate(chosen)
    ]


def send(broker: Broker, topic: str, spread: str, lines: list[Line]) -> None:
    """Each shipper keeps its connection, and sends its lines of one second in one request."""
    shippers = [http.client.HTTPConnection("127.0.0.1", broker.http, 60) for _ in range(SHIPPERS)]
    path = "/api/v1/ingest?" + urlencode({"topic": topic, "spread": spread})
    for first in range(0, len(lines), PER_SECOND):
        second = lines[first:][:PER_SECOND]
        for i, shipper in enumerate(shippers):
            shipper.request("POST", path, "\n".join(map(json.dumps, second[i::SHIPPERS])))
            answer = shipper.getresponse()
            assert answer.status == 204, answer.read()
            answer.read()


def stored(broker: Broker, topic: str) -> list[Line]:
    text = broker.rollway("consume", topic, "-e", "-q", "-f", r"%p %v\n")
    rows = (line.split(" ", 1) for line in text.splitlines())
    return [{**json.loads(value), "partition": int(partition)} for partition, value in rows]


def fullest(lines: list[Line]) -> float:
    """Of the mean."""
    counts = collections.Counter(line["partition"] for line in lines)
    return max(counts.values()) * PARTITIONS / len(lines)


def groups(lines: list[Line], by: Callable[[Line], object]) -> list[list[Line]]:
    found = collections.defaultdict(list)
    for line in lines:
        found[by(line)].append(line)
    return list(found.values())


def partitions_of_one(lines: list[Line], field: str) -> float:
    alike = groups(lines, lambda line: line[field])
    return sum(len({line["partition"] for line in some}) for some in alike) / len(alike)


def batches_and_bytes(broker: Broker, topic: str) -> tuple[int, int]:
    logs = [broker.fetch_batches(topic, p, 0, 1 << 25)[1] or b"" for p in range(PARTITIONS)]
    return sum(len(batches(data)) for data in logs), sum(map(len, logs))


def main() -> None:
    clean_up_at_signals()
    lines = make_lines()
    print(
        "| `spread` | fullest partition / mean | the same within a second | batches for a request "
        "| bytes for a line | partitions with one service | with one user |"
    )
    print("|---|--:|--:|--:|--:|--:|--:|")
    with Broker("log.retention.ms=-1", program=sys.argv[1], http=True) as broker:
        for number, spread in enumerate(SPREADS):
            topic = f"logs{number}"
            broker.create(topic, PARTITIONS)
            send(broker, topic, spread, lines)
            found = stored(broker, topic)
            assert len(found) == len(lines), f"{len(found)} of {len(lines)} lines are stored"
            seconds = groups(found, lambda line: line["ts"] // 1000)
            count, size = batches_and_bytes(broker, topic)
            figures = (
                fullest(found),
                sum(map(fullest, seconds)) / len(seconds),
                count / SECONDS / SHIPPERS,
                size / len(found),
                partitions_of_one(found, "service"),
                partitions_of_one(found, "user"),
            )
            print(f"| `{spread}` | " + " | ".join(f"{x:.2f}" for x in figures) + " |")


main()
