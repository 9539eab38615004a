#!/usr/bin/env python3
"""What five routes cost: processor time for the same lines in a topic with routes and in one
without. Indexing is off, so that it hides nothing. FILES are measured as well."""

import resource
import statistics
from pathlib import Path

from common import begin, new_parser
from indexing import as_bulk, as_loki
from kit import here, options
from kit.logs import Web
from kit.usage import exact_cpu_seconds
from masks import Sender, by_collector, by_http
from search import report, write_lines

ROUTES = {
    "team:shop": "shop",
    '"audit trail"': "audit",
    "level:debug": "debug",
    "level:>=error": "errors",
    "service:billing": "billing",
}


def measure(b: Web, name: str, send: Sender, lines: int) -> None:
    if not name.startswith(options.route):
        return

    def seconds() -> float:
        """The collector is a child that has ended, and does the routing itself."""
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        return exact_cpu_seconds(b.process.pid) + children.ru_utime + children.ru_stime

    def nanoseconds(topic: str) -> float:
        before = seconds()
        send(topic)
        return (seconds() - before) * 1e9 / lines

    orders = [("plain", "routed"), ("routed", "plain")]
    rounds = [{t: nanoseconds(t) for t in orders[i % 2]} for i in range(options.rounds)]
    plain = statistics.median(r["plain"] for r in rounds)
    ratio = statistics.median(r["routed"] / r["plain"] for r in rounds)
    report(name + ", ns a line", plain * ratio, "without routes", plain)


def main() -> None:
    parser = new_parser("build", lines=20000, rounds=61)
    parser.add_argument("files", nargs="*", type=Path)
    parser.add_argument("--route", default="", help="only the rows that begin with this")
    begin(parser)
    write_lines(Path(here("lines")), options.lines)
    lines, n = Path(here("lines")).read_bytes().splitlines(True), options.lines
    routes = "\n".join(f"{test} -> {topic}" for test, topic in ROUTES.items())
    with Web() as b:
        for topic in "plain", *ROUTES.values():
            b.create(topic, rollway_search="off", retention_ms=-1)
        b.create("routed", rollway_search="off", retention_ms=-1, rollway_routes=routes)
        measure(b, "JSON lines", by_http(b, "/api/v1/ingest", b"".join, lines), n)
        measure(b, "_bulk", by_http(b, "/_bulk", as_bulk, lines), n)
        measure(b, "Loki push", by_http(b, "/loki/api/v1/push", as_loki, lines), n)
        few = lines[:n // 10]
        measure(b, "10 lines a request", by_http(b, "/api/v1/ingest", b"".join, few, 10), len(few))
        measure(b, "collector", by_collector(b, lines), n)
        for file in options.files:
            lines = (file.read_bytes().rstrip(b"\r\n") + b"\n").splitlines(True)
            lines = (lines * (n // len(lines) + 1))[:n]
            measure(b, file.name, by_http(b, "/api/v1/ingest", b"".join, lines), n)


if __name__ == "__main__":
    main()
