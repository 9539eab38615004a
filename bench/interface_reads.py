"""The cases of interfaces.py that read all the lines."""

import json
import shutil
import time
from collections.abc import Callable
from functools import partial
from urllib.parse import urlencode

from costs import JSON, check_lines, cpu_ms, post, printed
from interface_setup import Case, Setup, new_name, new_path
from interface_writes import python_ms
from kit import same

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
LOKI_PAGE_LINES = 5000
Words = Callable[[Setup], list[str]]


def check_each_line(s: Setup, output: bytes) -> None:
    """For output that has each line's path once, in whatever form."""
    same(len(s.lines), output.count(b"/orders/"), "the number of lines")


def command(words: Words, exact: bool = False) -> Case:
    def read(s: Setup) -> float:
        ms, output = s.cpu_ms(partial(printed, s.broker, *words(s)))
        if exact:
            check_lines(s.lines, output, "the output")
        else:
            check_each_line(s, output)
        return ms

    return read


def consume(*more: str) -> Case:
    return command(lambda _: ["consume", "-e", "lines", *more], exact=not more)


def decode(kind: str) -> Case:
    return command(lambda s: ["consume", "-e", s.encoded(kind), "--decode"])


def pipe(*more: str) -> Case:
    return command(lambda _: ["pipe", "-e", "lines", "--checkpoint", new_path(), *more], not more)


def search(*more: str) -> Case:
    return command(lambda s: ["search", "--no-cache", "--oldest-first", "-t", s.searched, "*",
                              *more], exact=not more)


def search_by_http(**params: str) -> Case:
    def read(s: Setup) -> float:
        form = urlencode({"query": "*", "topic": s.searched, "no_cache": 1, **params}).encode()
        ms, output = s.cpu_ms(partial(post, s.broker, "/api/v1/search", [form], FORM))
        same(len(s.lines) * (2 if "fields" in params else 1), output.count(b"/orders/"))
        return ms

    return read


def loki_query(s: Setup) -> float:
    topic, now = s.searched, time.time_ns()

    def page(first: int) -> bytes:
        form = {"query": f'{{topic="{topic}"}}', "limit": LOKI_PAGE_LINES, "direction": "forward",
                "start": json.loads(s.lines[first])["time"], "end": now}
        return post(s.broker, "/loki/api/v1/query_range", [urlencode(form).encode()], FORM)

    ms, output = s.cpu_ms(lambda: b"".join(map(page, range(0, len(s.lines), LOKI_PAGE_LINES))))
    check_each_line(s, output)
    return ms


def grpc_consume(s: Setup, tls: bool) -> float:
    calls = s.calls(tls)
    with calls.channel:
        ms, records = s.cpu_ms(partial(calls.all, "lines", start={"edge": "EDGE_OLDEST"}))
    assert [r.value for r in records] == s.lines, "Consume has other records"
    return ms


def grpc_search(s: Setup) -> float:
    calls, topics = s.calls(), [s.searched]
    with calls.channel:
        ms, responses = s.cpu_ms(lambda: list(calls.Search(query="*", topics=topics,
                                                           limit=len(s.lines))))
    same(len(s.lines), sum(len(r.matches) for r in responses), "the number of matches")
    return ms


def json_api(s: Setup, method: str, request: dict[str, object], member: bytes) -> float:
    body = json.dumps(request).encode()
    ms, output = s.cpu_ms(partial(post, s.broker, "/rollway.v1." + method, [body], JSON))
    same(len(s.lines), output.count(member), "the number of records")
    return ms


def backup(s: Setup) -> float:
    path, source = new_path(), s.alone
    ms = cpu_ms(partial(source.rollway, "cluster", "backup", path), source)[0]
    source.rollway("backup", "verify", path)
    shutil.rmtree(path)
    return ms


def verdict(words: Words) -> Case:
    """A command whose exit status is its result."""
    return lambda s: cpu_ms(partial(s.broker.rollway, *words(s)))[0]


CASES: dict[str, Case] = {
    "`consume`": consume(),
    "`consume`, TLS": command(lambda s: ["consume", "-e", "lines", *s.by_tls], exact=True),
    "`consume -g`": command(lambda _: ["consume", "-e", "lines", "-g", new_name()], exact=True),
    "`consume -f`, with offset and time": consume("-f", r"%t %p %o %d %v\n"),
    "`consume --json`": consume("--json"),
    **{f"`consume --decode`, {kind}": decode(kind) for kind in ("Avro", "Protobuf", "JSON Schema")},
    "gRPC Consume": partial(grpc_consume, tls=False),
    "gRPC Consume, TLS": partial(grpc_consume, tls=True),
    "JSON API Consume": lambda s: json_api(
        s, "BrokerService/Consume",
        {"topic": "lines", "untilEnd": True, "start": {"edge": "EDGE_OLDEST"}}, b'"value"'),
    "`pipe`": pipe(),
    "`pipe -w`": pipe("-w", "level >= info"),
    "`pipe -f json`": pipe("-f", "json"),
    "`pipe -f logfmt`": pipe("-f", "logfmt"),
    "`search`": search(),
    "`search --long`": search("--long"),
    "`search --json`": search("--json"),
    "`search --csv`": search("--csv"),
    "HTTP search, text": search_by_http(format="text"),
    "HTTP search, NDJSON": search_by_http(),
    "HTTP search, NDJSON with fields": search_by_http(fields="1"),
    "gRPC Search": grpc_search,
    "JSON API Search": lambda s: json_api(
        s, "SearchService/Search", {"query": "*", "topics": [s.searched], "limit": len(s.lines)},
        b'"offset"'),
    "Loki `query_range`": loki_query,
    "`cluster backup`": backup,
    "`backup verify`": verdict(lambda s: ["backup", "verify", s.backup]),
    "`log export`": command(lambda s: ["log", "export", s.log], exact=True),
    "`log export -f json`": command(lambda s: ["log", "export", "-f", "json", s.log]),
    "`log verify`": verdict(lambda s: ["log", "verify", s.log]),
    "Python `Log.read`": lambda s: python_ms(
        s, s.log, "assert [record.value for record in log.read(0)] == lines"),
}
