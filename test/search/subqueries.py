#!/usr/bin/env python3
"""name:in(query), and its limits: subqueries.py ROLLWAY. Speaks TAP."""

import json
from typing import Any

from kit import main, same, scenario
from kit.logs import Web
from searching import Refused, count, create, search, start, wait_for_index, write

FAILED = "trace:in(level:error | fields trace)"


def line(n: int) -> str:
    level = "error" if n % 1000 == 0 else "info"
    trace = f"t{n // 4 * 7919:x}"
    return json.dumps({"level": level, "n": n, "trace": trace, "user": f"u{n // 8}"})


def numbers(b: Web, query: str, **params: Any) -> list[int]:
    return sorted(json.loads(row["line"])["n"] for row in search(b, query, **params)[0])


def refusal(b: Web, query: str, **params: Any) -> str:
    try:
        search(b, query, **params)
    except Refused as error:
        return str(error)
    raise AssertionError(f"{query} was answered")


@scenario("all lines of the traces that had an error")
def _() -> None:
    wanted = [first + n for first in range(0, 8000, 1000) for n in range(4)]
    with start() as b:
        create(b, "logs", 2)
        write(b, "logs", [line(n) for n in range(8000)])
        write(b, "logs", ['{"level":"error","n":-1}', '{"n":-2}', '{"n":-3,"ids":["u3","u5"]}'])
        wait_for_index(b)
        for how in ({}, {"no_index": 1}):
            same(wanted, numbers(b, FAILED, **how))
            same(8003 - len(wanted), count(b, "NOT " + FAILED, **how))
            same(8000, count(b, "trace:in(* | uniq trace)", **how))
            same(0, count(b, "trace:in(nothing | fields trace)", **how))
        assert search(b, "trace:in(n:=5 | fields trace)")[1]["bytes_skipped"] > 0
        last = "trace:in(level:error | sort by n desc | limit 1 | fields trace)"
        same(wanted[-4:], numbers(b, last))
        same(64, count(b, f"user:in({FAILED} | uniq user)"), "nested")
        same(16, count(b, "user:in(ids:* | fields ids)"), "elements of an array")
        same([4, 5, 6, 7], numbers(b, 'trace:in(n:[5, 6) | extract `"trace": "<t>"` | uniq t)'))
        same([0, 1, 2, 3, 4], numbers(b, f"n:[0, 9] {FAILED} | context 0 1", order="oldest")[:5])
        same("32", b.rollway("search", FAILED, "-c").strip())


@scenario("a subquery sees the request's topics, time range and tenant, not the outer filters")
def _() -> None:
    def send(topic: str, year: int, level: str, trace: str, tenant: str) -> None:
        text = json.dumps({"time": f"{year}-01-01T00:00:00Z", "level": level, "trace": trace})
        b.send(topic, text, {"X-Scope-OrgID": tenant})

    def traces(query: str, **params: Any) -> str:
        return "".join(sorted(row["by"]["trace"] for row in b.search(query, **params)))

    with start() as b:
        for topic in ("logs", "other-logs"):
            create(b, topic)
        for trace in "abc":
            send("logs", 2025, "info", trace, "own")
        send("other-logs", 2025, "error", "a", "own")
        send("logs", 2024, "error", "b", "own")
        send("logs", 2025, "error", "c", "other")
        query = f"topic:logs level:info _time:>=2025-01-01 {FAILED} | uniq trace"
        same("abc", traces(query))
        same("bc", traces(query, topic="logs"))
        same("ac", traces(query, start="2024-06-01T00:00:00Z"))
        same("ab", traces(query, headers={"X-Scope-OrgID": "own"}))


@scenario("too many values, and a subquery where it cannot work, are errors")
def _() -> None:
    with start() as b:
        create(b, "logs")
        write(b, "logs", [f"id={n}" for n in range(100001)])
        write(b, "logs", [f"long={n}{'x' * 100000}" for n in range(45)], "--batch-size=1MiB")
        same(100000, count(b, "id:in(-id:=7 | fields id)"))
        for query, words in {
            "id:in(* | fields id)": "more than 100000 values",
            "id:in(* | limit 200000 | fields id)": "more than 100000 values",
            "long:in(long:* | fields long)": "more than 4 MiB",
            "id:in(* | fields id, long)": "must give one field",
            "id:in(* | count)": "must give one field",
            "id:in(* | fields id": "to end the subquery",
            'id:in(~"(" | fields id)': "bad regular expression",
            "id:in(level:>loud | fields id)": "character 14: expected a level",
            "id:in(" * 4 + "*" + " | fields id)" * 4: "nested 3 deep",
            "id:in(* | fields id) " * 9: "at most 8 subqueries",
            "| uniq id | filter id:in(* | fields id)": "cannot be used here",
            '| extract "d=<x>" | filter x:in(* | fields id)': "cannot be used here",
        }.items():
            assert words in refusal(b, query), refusal(b, query)
        assert "cannot be followed" in refusal(b, "id:in(* | fields id)", follow=1)


main()
