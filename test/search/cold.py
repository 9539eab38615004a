#!/usr/bin/env python3
"""Lines that are in the bucket alone, through every door, and with a store that fails."""

import json
import threading

from kit import main, same, scenario, until
from kit.bucket import Bucket, refusal
from searching import Refused, connect, count, restart, search, start

LOCAL_START, FIRST_MS = -4, 1766000000000
LINES = [
    json.dumps({"_time": FIRST_MS + 10 * i, "service": f"app{i % 3}",
                "level": "info" if i % 5 else "error", "_msg": f"job {i * 7919:012x} done"})
    for i in range(3000)
]
ALL_THE_TIME = {"start": FIRST_MS * 10**6, "end": (FIRST_MS + 60000) * 10**6}


def gone_cold(bucket):
    """The topic's name does not say that it has logs, and the disk is left with no line to tell."""
    b = start(*bucket.settings(), "log.retention.check.interval.ms=100")
    b.create("app", remote_storage_enable="true", local_retention_ms=1, retention_ms=-1)
    for at in range(0, len(LINES), 1000):
        b.send("app", "\n".join(LINES[at:at + 1000]), _time_field="_time")
        until(lambda: b.offset("app", which=LOCAL_START)[1] == at + 1000, "the lines stay local")
    restart(b)
    return b


def lines_of(b, query, **params):
    return [one["line"] for one in search(b, query, no_cache=1, **params)[0]]


@scenario("search, Loki's API and a follow find cold lines")
def _():
    bucket = Bucket()
    b = gone_cold(bucket)
    mark = len(bucket.requests)
    for _ in range(2):  # the second search knows how old the log is
        same([], lines_of(b, "job _time:5m"))
    same([], bucket.reads_since(mark))
    same([LINES[1234]], lines_of(b, f"{1234 * 7919:012x} _time:>=2025-12-01"))
    same(LINES[::-1], lines_of(b, "*"))
    same(LINES[998:1003], sorted(lines_of(b, f"{1000 * 7919:012x} | context partition 2")))
    same(LINES[994:1007:3], sorted(lines_of(b, f"{1000 * 7919:012x} | context 2")))
    same(600, count(b, "level:error"))

    loki = "/loki/api/v1/"
    same(["app"], b.json(loki + "label/topic/values", **ALL_THE_TIME)["data"])
    streams = b.json(loki + "query_range", query='{topic="app"} |= "error"', limit=1000,
                     **ALL_THE_TIME)["data"]["result"]
    same(LINES[::5], sorted(line for one in streams for _, line, *_ in one["values"]))
    counts = b.json(loki + "query", query='sum(count_over_time({topic="app"}[1h]))',
                    time=ALL_THE_TIME["end"])["data"]["result"]
    same("3000", counts[0]["value"][1])

    with connect(b, "level:error", follow=1, position="1") as answer:
        rows = (json.loads(line) for line in answer)
        lines = (row["line"] for row in rows if row["type"] == "record")
        same(LINES[::5], [next(lines) for _ in LINES[::5]])
        b.send("app", "level=error new")
        same("level=error new", next(lines))


@scenario("a store that refuses or is wrong fails a search, and one that hangs stops nothing else")
def _():
    bucket = Bucket()
    b = gone_cold(bucket)
    for fault, words in (refusal(403, "AccessDenied"), "AccessDenied"), ("flip", "corrupt data"):
        with bucket.spoiled(fault):
            try:
                raise AssertionError(f"it counts {count(b, '~don.', no_cache=1)}")
            except Refused as e:
                assert words in str(e) and "app-0" in str(e), e
    same(3000, count(b, "~don."))

    b.send("other-logs", "level=info local")
    with bucket.spoiled("hang"):
        ended = []
        waiting = threading.Thread(
            target=lambda: ended.append(b.call("/api/v1/search", query="~jo. | count")[1])
        )
        waiting.start()
        until(lambda: bucket.held, "the search asks the store for nothing")
        same(["level=info local"], lines_of(b, "* | limit 1"))
        b.stop()
        waiting.join()
    assert all(b"stopping" in body for body in ended), ended


main()
