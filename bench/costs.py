"""What workloads.py and interfaces.py share: seeded log lines, and the CPU time of an action."""

import base64
import contextlib
import http.client
import json
import random
import ssl
import string
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, NamedTuple, TypeVar

from kit import PATIENCE, same, until
from kit.broker import NO_SCRUBBER
from kit.logs import Web
from kit.usage import children_cpu_seconds

T = TypeVar("T")
JSON = {"Content-Type": "application/json"}
BODY_LINES = 1000
UNINDEXED_BYTES_MAX = 70_000  # a partition's tail stays without an index


# ---- inputs ----


def new_words(rand: random.Random, count: int) -> list[str]:
    """Without vowels, so that none is a word of the query language or a known field."""
    letters = [c for c in string.ascii_lowercase if c not in "aeiouy"]
    words: dict[str, None] = {}
    while len(words) < count:
        words["".join(rand.choices(letters, k=rand.randrange(6, 10)))] = None
    return list(words)


def recent_times(count: int) -> list[str]:
    """Ascending, within the last hour."""
    first = int(time.time()) - 3000
    seconds = [time.strftime("%FT%T", time.gmtime(first + i)) for i in range(2000)]
    return [f"{seconds[ms // 1000]}.{ms % 1000:03}Z"
            for ms in (i * 2_000_000 // count for i in range(count))]


class Requests(NamedTuple):
    """The log of a web service. The seed also chooses the names of three fields."""
    lines: list[bytes]
    service: str  # has 16 values
    user: str  # has 65,536 values
    took: str  # a number


def new_requests(rand: random.Random, count: int) -> Requests:
    service, user, took, *vocabulary = new_words(rand, 2500)
    messages = [" ".join(rand.sample(vocabulary, rand.randrange(4, 13))) for _ in range(1 << 12)]
    bits = rand.getrandbits
    lines = [f'{{"time":"{at}","level":"{"info" if bits(5) else "warn"}","{service}":"s{bits(4)}",'
             f'"{user}":"u{bits(16)}","trace":"{bits(64):016x}","path":"/orders/{bits(12)}",'
             f'"{took}":{bits(16) / 4:.2f},"msg":"{messages[bits(12)]}"}}'.encode()
             for at in recent_times(count)]
    return Requests(lines, service, user, took)


def in_parts(items: Sequence[T], size: int = BODY_LINES) -> Iterator[Sequence[T]]:
    return (items[i:i + size] for i in range(0, len(items), size))


def as_text(lines: Iterable[bytes]) -> bytes:
    return b"".join(line + b"\n" for line in lines)


def as_produce_request(topic: str, lines: Iterable[bytes]) -> bytes:
    records = [{"value": base64.b64encode(line).decode()} for line in lines]
    return json.dumps({"topic": topic, "records": records}).encode()


# ---- servers ----


def new_broker(*settings: str) -> Web:
    """It does nothing in the background that it was not asked for."""
    return Web(NO_SCRUBBER, *settings)


def process_seconds(pid: int) -> float:
    """As clock_getcpuclockid(3): to the nanosecond, and with the threads that have ended."""
    return time.clock_gettime((~pid << 3) | 2)


def wait_until_idle(server: Any) -> None:
    def is_idle() -> bool:
        before = process_seconds(server.process.pid)
        time.sleep(0.5)
        return process_seconds(server.process.pid) - before < 0.005

    until(is_idle, f"{server} stays busy", 5 * PATIENCE)


def wait_for_index(broker: Web, partitions: int) -> None:
    time.sleep(1)  # until the indexer has seen the last write
    most = partitions * UNINDEXED_BYTES_MAX
    until(lambda: broker.metric("rollway_search_index_lag_bytes") <= most,
          "the index stays incomplete", 10 * PATIENCE, every=0.5)
    wait_until_idle(broker)


def post(server: Any, path: str, bodies: Iterable[bytes], headers: dict[str, str] = JSON,
         tls: ssl.SSLContext | None = None) -> bytes:
    """On one connection. Returns the last response."""
    connection = (http.client.HTTPSConnection(server.host, server.http, context=tls) if tls else
                  http.client.HTTPConnection(server.host, server.http))
    text = b""
    with contextlib.closing(connection):
        for body in bodies:
            connection.request("POST", path, body, headers)
            response = connection.getresponse()
            text = response.read()
            assert response.status < 300, f"{path}: {response.status} {text[:300]!r}"
    return text


def printed(broker: Web, *words: object) -> bytes:
    output: bytes = broker.rollway(*words, stdin=b"")
    return output


# ---- measuring ----


def cpu_ms(action: Callable[[], T], *servers: Any) -> tuple[float, T]:
    """Of the servers, and of the commands that end during the action. This program's own work as a
    client does not count. Also returns the action's result."""

    def used() -> float:
        return children_cpu_seconds() + sum(process_seconds(s.process.pid) for s in servers)

    before = used()
    result = action()
    return (used() - before) * 1000, result


def check_lines(wanted: Sequence[bytes], output: bytes, what: str) -> None:
    same(len(wanted), output.count(b"\n"), f"the number of lines of {what}")
    assert output == as_text(wanted), f"{what} has other lines"
