#!/usr/bin/env python3
"""The context of a match is its stream's, in time order: context.py ROLLWAY. Speaks TAP."""

import json
import random
from typing import Any, NamedTuple

from kit import main, same, scenario
from kit.logs import Web
from searching import batch_of, connect, create, search, start

BEGIN = 1700000000000
TOPICS = ("logs", "logs-errors", "logs.a")


class Record(NamedTuple):
    time: int
    line: str
    headers: dict[str, str]
    key: None = None


def append(b: Web, topic: str, partition: int, records: list[Record]) -> None:
    with b.client() as c:
        same("NONE", c.produce(topic, partition, batch_of(records, 0))[0])


def place(row: Any) -> tuple[Any, ...]:
    return row["time"], row["topic"], row["partition"], row["offset"]


def stream(row: Any) -> tuple[str, ...]:
    return tuple(row["labels"][name] for name in ("host", "service_name", "container"))


def expected(rows: list[Any], matches: list[Any], before: int, after: int, step: int) -> list[Any]:
    """`rows` are in time order, and `matches` in the answer's."""
    streams: dict[Any, list[Any]] = {}
    for row in rows:
        streams.setdefault(stream(row), []).append(place(row))
    taken, answer = set(map(place, matches)), []
    for match in matches:
        own = streams[stream(match)]
        first = last = at = own.index(place(match))
        while first > max(at - before, 0) and own[first - 1] not in taken:
            first -= 1
        while last < min(at + after, len(own) - 1) and own[last + 1] not in taken:
            last += 1
        answer += [(one, one != own[at]) for one in own[first:last + 1][::step]]
        taken.update(own[first:last + 1])
    return answer


@scenario("neighbours come from all partitions and topics, once each, also at equal times")
def _() -> None:
    rng = random.Random(1)
    with start() as b:
        for topic in TOPICS:
            create(b, topic, 2)
            for partition in range(2):
                append(b, topic, partition, [
                    Record(BEGIN + n // 20, f"n={n} luck={rng.randrange(100)}",
                           {"host": rng.choice("ab"), "service": rng.choice("st"),
                            "container": rng.choice("cd"), "level": rng.choice(("info", "warn"))})
                    for n in range(300)])
        for topics in (TOPICS, TOPICS[:2]):
            named = ",".join(topics)
            rows = search(b, "*", order="oldest", topic=named)[0]
            for query, before, after in (("luck:<2", 2, 2), ("luck:<30", 1, 3), ("n:=7", 40, 0),
                                         ('| extract "luck=<x>" | filter x:=5', 0, 30)):
                for order, step in (("oldest", 1), ("newest", -1)):
                    matches = search(b, query, order=order, topic=named)[0]
                    found, end = search(b, f"{query} | context {before} {after}", order=order,
                                        topic=named)
                    same(expected(rows, matches, before, after, step),
                         [(place(row), "context" in row) for row in found], f"{query} {order}")
                    same(len(matches), end["matches"])


def lines_of(b: Web, query: str, **params: Any) -> list[str]:
    return [row["line"] for row in search(b, query, order="oldest", **params)[0]]


@scenario("a line's own fields name its stream, and the command separates what does not adjoin")
def _() -> None:
    def line(host: str, pod: str, msg: str) -> str:
        return json.dumps({"host": host, "app": "pay", "kubernetes": {"pod_name": pod}, "msg": msg})

    own = [line("a", "p", msg) for msg in ("one", "hit", "three", "four", "five", "hit", "hit")]
    mixed = [x for one in own for x in (one, line("b", "p", "host"), line("a", "q", "pod"))]
    with start() as b:
        create(b, "logs")
        create(b, "more-logs")
        append(b, "logs", 0, [Record(BEGIN + n, one, {}) for n, one in enumerate(mixed)])
        append(b, "more-logs", 0, [Record(BEGIN - ms, line("a", "p", "far"), {})
                                   for ms in (86400000, 1)])
        same([*own[:3], "--", *own[4:]], b.rollway("search", "hit", "-C1", "-r").splitlines())
        same(own, b.rollway("search", "hit", "-C2", "-r", "-t", "logs").splitlines())
        adjacent = b.rollway("search", "three", "-C1", "-r", "--partition-context")
        same(mixed[5:8], adjacent.splitlines())
        record = "topic:logs _offset:0 | context 5 0"
        same(own[:1], lines_of(b, record))
        same([line("a", "p", "far")] * 2 + own[:1], lines_of(b, record, context_query="hit"))
        same(own[:1], lines_of(b, record, context_query="hit -topic:more-logs"))
        same(1, sum("far" in one for one in lines_of(b, "hit | limit 1 | context 9 0")), "a day")


@scenario("a stream goes on in the topics that its lines were routed to")
def _() -> None:
    levels = ("info", "debug", "error", "debug", "info")
    own = [f"level={level} n={n}" for n, level in enumerate(levels)]
    with start() as b:
        for topic in ("logs", "debug", "errors"):
            create(b, topic)
        b.rollway("topic", "alter", "logs", "--set",
                  "rollway.routes=level:debug -> debug\nlevel:error -> errors")
        for n, line in enumerate(own):
            for host in "ab":
                values = [[f"{BEGIN + n}000000", line]]
                push = {"streams": [{"stream": {"host": host}, "values": values}]}
                same(204, b.call("/loki/api/v1/push", push, topic="logs")[0])
        same(3, len(search(b, "topic:logs | uniq topic")[0]))
        same(own, lines_of(b, "host:a level:error | context 2", topic="logs"))
        record = "topic:=errors _partition:0 _offset:0 | context 2"
        same(own, lines_of(b, record, context_query="topic:logs level:error"))
        same(own[2:3], lines_of(b, record))
        same(2, len(lines_of(b, "topic:in(topic:logs level:error | fields topic)")))


@scenario("a search that follows has the context too, and resumes without repeating a line")
def _() -> None:
    def until_position(answer: Any, n: int) -> tuple[list[str], str]:
        lines = []
        for message in map(json.loads, answer):
            if message["type"] == "record":
                lines.append(message["line"])
            elif message["type"] != "heartbeat" and len(lines) >= n:
                return lines, message["position"]
        raise AssertionError(f"it ended after {lines}")

    def write(n: int) -> None:
        for partition, host, text in ((0, "a", "before"), (0, "b", "other"), (1, "a", "hit")):
            append(b, "logs", partition, [Record(BEGIN + n, f"{text} {n}", {"host": host})])

    with start() as b:
        create(b, "logs", 2)
        write(1)
        with connect(b, "hit | context 1 0", follow=1, limit=5) as answer:
            same(["before 1", "hit 1"], until_position(answer, 2)[0])
            write(2)
            lines, position = until_position(answer, 2)
            same(["before 2", "hit 2"], lines)
        write(3)
        with connect(b, "hit | context 1 0", follow=1, position=position) as answer:
            same(["before 3", "hit 3"], until_position(answer, 2)[0])


main()
