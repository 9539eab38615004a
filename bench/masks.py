#!/usr/bin/env python3
"""What five masks cost: the broker's processor time for the same lines in a topic with masks and in
one without. Indexing is off, so that it hides nothing. FILES are measured as well."""

import contextlib
import http.client
import re
import statistics
import tempfile
from pathlib import Path
from typing import Any, Callable

from common import begin, new_parser
from indexing import as_bulk, as_loki
from kit import here, options
from kit.logs import Web
from kit.usage import exact_cpu_seconds
from search import report, write_lines

MASKS: dict[str, Any] = {
    "rollway.mask.fields": "password,api_key",
    "rollway.mask.patterns": "\n".join(
        [r"[\w.+-]+@[\w-]+\.[\w.-]+", r"\b\d{4}[ -]?\d{4}[ -]?\d{4}[ -]?\d{4}\b", r"Bearer \K\S+"]
    ),
}
SECRETS = [b"password=hunter2 ", b"to=ann@example.org ", b"card=4111-1111-1111-1111 "]
BODY_LINES = 5000
Sender = Callable[[str], object]


def with_secrets(lines: list[bytes], every: int) -> list[bytes]:
    return [
        line if i % every else line.replace(b"id=", SECRETS[i % 3] + b"id=")
        for i, line in enumerate(lines)
    ]


def by_http(
    b: Web, path: str, encode: Callable[[list[bytes]], bytes], lines: list[bytes],
    each: int = BODY_LINES,
) -> Sender:
    bodies = [encode(lines[i:i + each]) for i in range(0, len(lines), each)]

    def send(topic: str) -> None:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", b.http)) as connection:
            for body in bodies:
                connection.request("POST", f"{path}?topic={topic}", body)
                answer = connection.getresponse()
                text = answer.read()
                assert answer.status < 300, text

    return send


def by_kafka(b: Web, codec: str, lines: list[bytes]) -> Sender:
    text = b"".join(lines).decode()
    return lambda topic: b.rollway("produce", topic, "-z", codec, stdin=text)


def by_collector(b: Web, lines: list[bytes]) -> Sender:
    log = Path(here("app.log"))
    log.write_bytes(b"".join(lines))

    def send(topic: str) -> None:
        with tempfile.TemporaryDirectory(dir=log.parent) as state:
            b.rollway("collect", str(log), "--topic", topic, "--state", state, "--exit")

    return send


def measure(b: Web, name: str, send: Sender, lines: int) -> None:
    if not name.startswith(options.route):
        return

    def nanoseconds(topic: str) -> float:
        before = exact_cpu_seconds(b.process.pid)
        send(topic)
        return (exact_cpu_seconds(b.process.pid) - before) * 1e9 / lines

    orders = [("plain", "masked"), ("masked", "plain")]
    rounds = [{t: nanoseconds(t) for t in orders[i % 2]} for i in range(options.rounds)]
    plain = statistics.median(r["plain"] for r in rounds)
    ratio = statistics.median(r["masked"] / r["plain"] for r in rounds)
    report(name + ", ns a line", plain * ratio, "without masks", plain)


def main() -> None:
    parser = new_parser("build", lines=20000, rounds=61)
    parser.add_argument("files", nargs="*", type=Path)
    parser.add_argument("--route", default="", help="only the rows that begin with this")
    begin(parser)
    write_lines(Path(here("lines")), options.lines)
    clean = Path(here("lines")).read_bytes().splitlines(True)
    few, n = with_secrets(clean, 100), options.lines
    with Web() as b:
        b.create("plain", rollway_search="off", retention_ms=-1)
        b.create("masked", rollway_search="off", retention_ms=-1, **MASKS)
        measure(b, "JSON lines, 1 % secret", by_http(b, "/api/v1/ingest", b"".join, few), n)
        measure(b, "_bulk, 1 % secret", by_http(b, "/_bulk", as_bulk, few), n)
        measure(b, "Loki push, 1 % secret", by_http(b, "/loki/api/v1/push", as_loki, few), n)
        measure(
            b,
            "JSON lines, all secret",
            by_http(b, "/api/v1/ingest", b"".join, with_secrets(clean, 1)),
            n,
        )
        for codec in "none", "zstd":
            measure(b, f"Kafka, {codec}, 1 % secret", by_kafka(b, codec, few), n)
        # Now and then an id has only digits, and is masked as a card number.
        unmatched = [line for line in clean if not re.search(rb"\d{16}", line)]
        measure(b, "collector, no match", by_collector(b, unmatched), len(unmatched))
        measure(b, "collector, 1 % secret", by_collector(b, few), n)
        for file in options.files:
            lines = (file.read_bytes().rstrip(b"\r\n") + b"\n").splitlines(True)
            lines *= n // 2 // len(lines) + 1
            measure(b, file.name, by_http(b, "/api/v1/ingest", b"".join, lines), len(lines))


if __name__ == "__main__":
    main()
