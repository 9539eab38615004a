"""The cases of interfaces.py that store the lines. Each round writes a new topic or log."""

import gzip
import json
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from functools import partial

from costs import (JSON, as_produce_request, as_text, check_lines, cpu_ms, in_parts, new_broker,
                   post, printed)
from indexing import as_bulk, as_loki
from interface_setup import Case, Setup, new_name, new_path
from kit import TOP, options, until
from kit.mirror import Mirror
from kit.process import environment

Lines = Sequence[bytes]
Write = Callable[[], object]
PROTOBUF = {"Content-Type": "application/x-protobuf"}
OTLP_EXPORT = "/opentelemetry.proto.collector.logs.v1.LogsService/Export"


# ---- request bodies ----


def varint(n: int) -> bytes:
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def field(number: int, content: bytes) -> bytes:
    return varint(number << 3 | 2) + varint(len(content)) + content


def as_otlp(lines: Lines) -> bytes:
    stamp = b"\x09" + time.time_ns().to_bytes(8, "little")
    return field(1, field(2, b"".join(field(2, stamp + field(5, field(1, one))) for one in lines)))


def as_otlp_json(lines: Lines) -> bytes:
    now = str(time.time_ns())
    records = [{"timeUnixNano": now, "body": {"stringValue": one.decode()}} for one in lines]
    return json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": records}]}]}).encode()


def as_loki_protobuf(lines: Lines) -> bytes:
    """In a Snappy block of one literal, which needs no library."""
    stamp = field(1, b"\x08" + varint(int(time.time())))
    entries = b"".join(field(2, stamp + field(2, one)) for one in lines)
    push = field(1, field(1, b'{job="a"}') + entries)
    return varint(len(push)) + b"\xfc" + (len(push) - 1).to_bytes(4, "little") + push


# ---- into a topic ----


def into_topic(s: Setup, prepare: Callable[[str], Write], *, tls: bool = False, exact: bool = True,
               topic: str = "") -> float:
    broker, topic = s.secure if tls else s.broker, topic or new_name()
    broker.create(topic, rollway_search="off")
    ms = s.cpu_ms(prepare(topic))[0]
    s.check_topic(broker, topic, exact)
    broker.delete(topic)
    return ms


def command(words: Callable[[Setup, str], list[str]], exact: bool = True) -> Case:
    return lambda s: into_topic(s, lambda topic: partial(s.broker.rollway, *words(s, topic)),
                                exact=exact)


def produce(*more: str) -> Case:
    return command(lambda s, topic: ["produce", topic, s.file, *more])


def produce_by_tls(s: Setup) -> float:
    return into_topic(s, lambda topic: partial(s.secure.rollway, "produce", topic, s.file,
                                               *s.by_tls), tls=True)


def produce_encoded(kind: str) -> Case:
    return lambda s: into_topic(s, lambda topic: partial(s.encode, topic, kind), exact=False)


def pipe(*more: str) -> Case:
    return command(lambda s, topic: ["pipe", "lines", "-e", "--to-topic", topic, "--checkpoint",
                                     new_path(), *more], exact=not more)


def http(path: str, encode: Callable[[Lines], bytes], headers: dict[str, str] = JSON,
         tls: bool = False) -> Case:
    def prepare(s: Setup, topic: str) -> Write:
        return partial(post, s.secure if tls else s.broker, f"{path}?topic={topic}",
                       [encode(part) for part in in_parts(s.lines)], headers,
                       s.root.context() if tls else None)

    return lambda s: into_topic(s, partial(prepare, s), tls=tls)


def json_api(s: Setup) -> float:
    return into_topic(s, lambda topic: partial(
        post, s.broker, "/rollway.v1.BrokerService/Produce",
        [as_produce_request(topic, part) for part in in_parts(s.lines)]))


def by_grpc(s: Setup, tls: bool) -> float:
    calls = s.calls(tls)
    with calls.channel:
        return into_topic(s, lambda topic: lambda: [calls.write(topic, *part)
                                                    for part in in_parts(s.lines)], tls=tls)


def otlp_by_grpc(s: Setup) -> float:
    calls, bodies = s.calls(), [as_otlp(part) for part in in_parts(s.lines)]
    with calls.channel:
        return into_topic(s, lambda _: lambda: [calls.raw(OTLP_EXPORT, one) for one in bodies],
                          topic="logs")


def syslog(s: Setup) -> float:
    head = time.strftime("<14>1 %FT%TZ web1 shop 7 - - ", time.gmtime()).encode()
    text = as_text(head + line for line in s.lines)

    def send() -> None:
        with socket.create_connection((s.broker.host, s.syslog_port)) as connection:
            connection.sendall(text)
        until(lambda: s.broker.end("syslog") == len(s.lines), "lines are missing", every=0.2)

    return into_topic(s, lambda _: send, exact=False, topic="syslog")


# ---- into another broker ----


def restore(s: Setup) -> float:
    backup = s.backup
    with new_broker() as target:
        ms = cpu_ms(partial(target.rollway, "cluster", "restore", "--yes", backup), target)[0]
        s.check_topic(target, "lines")
    return ms


def mirror(s: Setup) -> float:
    source = s.alone
    with new_broker() as target:

        def copy() -> None:
            running = Mirror(source, target, "lines")
            running.reaches("lines", len(s.lines))
            running.stop()

        ms = cpu_ms(copy, source, target)[0]
        s.check_topic(target, "lines")
    return ms


# ---- into an embedded log ----


def into_log(s: Setup, write: Callable[[str], float]) -> float:
    path = new_path()
    ms = write(path)
    check_lines(s.lines, printed(s.broker, "log", "export", path), "the log")
    shutil.rmtree(path)
    return ms


def log_import(s: Setup, is_json: bool) -> float:
    words = ["-f", "json", "--file", s.json_file] if is_json else ["--file", s.file]
    run = partial(s.broker.rollway, "log", "import", *words)
    return into_log(s, lambda path: cpu_ms(partial(run, path))[0])


def python_ms(s: Setup, path: str, statement: str) -> float:
    """Only the statement counts. It has `lines`, and the open `log` in `path`."""
    program = ("import sys, time, rollway\n"
               "lines = open(sys.argv[1], 'rb').read().splitlines()\n"
               "with rollway.Log(sys.argv[2], durability='os') as log:\n"
               f"    began = time.process_time()\n    {statement}\n"
               "    print(1000 * (time.process_time() - began))\n")
    env = environment({"PYTHONPATH": TOP + "/python", "LD_LIBRARY_PATH": options.bin + "/src/lib"})
    return float(subprocess.check_output([sys.executable, "-Bc", program, s.file, path], env=env))


def python(statement: str) -> Case:
    return lambda s: into_log(s, lambda path: python_ms(s, path, statement))


CASES: dict[str, Case] = {
    "`produce`": produce(),
    "`produce`, TLS": produce_by_tls,
    "`produce -z lz4`": produce("-z", "lz4"),
    "`produce -z zstd`": produce("-z", "zstd"),
    "`produce -z gzip`": produce("-z", "gzip"),
    "`produce -f json`": command(lambda s, topic: ["produce", topic, s.json_file, "-f", "json"]),
    **{f"`produce --schema`, {kind}": produce_encoded(kind)
       for kind in ("Avro", "Protobuf", "JSON Schema")},
    "gRPC Produce": partial(by_grpc, tls=False),
    "gRPC Produce, TLS": partial(by_grpc, tls=True),
    "JSON API Produce": json_api,
    "HTTP lines": http("/api/v1/ingest", as_text),
    "HTTP lines, gzip": http("/api/v1/ingest", lambda lines: gzip.compress(as_text(lines), 1),
                             {"Content-Encoding": "gzip"}),
    "HTTP lines, TLS": http("/api/v1/ingest", as_text, tls=True),
    "OTLP, protobuf": http("/v1/logs", as_otlp, PROTOBUF),
    "OTLP, JSON": http("/v1/logs", as_otlp_json),
    "OTLP, gRPC": otlp_by_grpc,
    "Loki push, protobuf": http("/loki/api/v1/push", as_loki_protobuf, PROTOBUF),
    "Loki push, JSON": http("/loki/api/v1/push", lambda lines: as_loki(list(lines))),
    "Elasticsearch bulk": http("/_bulk", lambda lines: as_bulk([one + b"\n" for one in lines])),
    "syslog, TCP": syslog,
    "`collect`": command(lambda s, topic: ["collect", s.file, "--topic", topic, "--state",
                                           new_path(), "--exit"]),
    "`pipe --to-topic`": pipe(),
    "`pipe --to-topic -f logfmt`": pipe("-f", "logfmt"),
    "`cluster restore`": restore,
    "`cluster mirror`": mirror,
    "`log import`": partial(log_import, is_json=False),
    "`log import -f json`": partial(log_import, is_json=True),
    "`log ship`": command(lambda s, topic: ["log", "ship", s.log, topic]),
    "Python `Log.extend`": python(
        "for i in range(0, len(lines), 1000): log.extend(lines[i:i + 1000])"),
    "Python `Log.append`": python("for line in lines: log.append(line)"),
}
