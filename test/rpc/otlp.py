#!/usr/bin/python3
"""OTLP has the same limits, codecs and warnings over HTTP/1.1, HTTP/2 and gRPC."""

import contextlib
import gzip
import json
import re
import struct
import subprocess
import threading
import zlib

from grpc_broker import GrpcBroker
from kit import PATIENCE, main, same, scenario, until
from kit.calls import fails

EXPORT = "/opentelemetry.proto.collector.logs.v1.LogsService/Export"
TRANSPORTS = ("http1", "http2", "grpc", "grpc-http1")
LIMITS = ("rollway.ingest.request.max.bytes=2000000", "rollway.http.rpc.message.max.bytes=65536")


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def field(number, data):
    return bytes([number << 3 | 2]) + varint(len(data)) + data


def logs(*lines):
    return field(1, field(2, b"".join(field(2, field(5, field(1, one))) for one in lines)))


def export(b, transport, body, codec="", headers=(), path="/v1/logs", kind="x-protobuf"):
    """Returns the status, which for gRPC is its own, and the whole response."""
    is_grpc = transport.startswith("grpc")
    if is_grpc:
        body, path, kind = struct.pack(">BI", bool(codec), len(body)) + body, EXPORT, "grpc"
    encoding = ("grpc" if is_grpc else "content") + "-encoding:" + codec
    command = ["curl", "-si", "--noproxy", "*", "--data-binary", "@-", b.url + path]
    headers = ("expect:", "content-type:application/" + kind, encoding, *headers)
    command += ["-H" + header for header in headers]
    command += ["--http2-prior-knowledge"] * (not transport.endswith("http1"))
    response = subprocess.run(command, input=body, capture_output=True, timeout=PATIENCE).stdout
    status = rb"grpc-status: (\d+)" if is_grpc else rb"HTTP/\S+ (\d+)"
    return int(re.search(status, response)[1]), response


@scenario("every transport takes every codec, and a batch above the limit of other calls")
def _():
    small, large = logs(b"hello"), logs(*[b"x" * 1000] * 1500)
    bodies = {"": large, "gzip": gzip.compress(large), "deflate": zlib.compress(small),
              "zstd": subprocess.check_output("zstd", input=small),
              "snappy": bytes([len(small), len(small) - 1 << 2]) + small}
    with GrpcBroker(*LIMITS) as b:
        for transport, ok in zip(TRANSPORTS, (200, 200, 0, 0)):
            for codec, body in bodies.items():
                same(ok, export(b, transport, body, codec, ["x-rollway-topic:" + transport])[0])
            same(3003, b.count(transport))
        same(0, export(b, "grpc", small, headers=["vl-debug:1"])[0], "metadata is no parameter")
        fails("RESOURCE_EXHAUSTED", "ingest.request.max", b.rpc.raw, path=EXPORT, data=large * 2)
        same(413, export(b, "http2", large * 2)[0])


@scenario("HTTP/2 rejects and logs", "http2", [413, 415, 400])
@scenario("gRPC rejects and logs", "grpc", [8, 12, 3])
@scenario("gRPC over HTTP/1.1 rejects and logs", "grpc-http1", [8, 12, 3])
def _(transport, statuses):
    bad = ((gzip.compress(logs(b"x" * 2000000)), "gzip"), (b"x", "br"), (logs(b"cut")[:-1], ""))
    with GrpcBroker(*LIMITS) as b:
        same(statuses, [export(b, transport, *one)[0] for one in bad])
        b.says("refused logs.*status=413.*rollway.ingest.request.max.bytes")


@scenario("HTTP/2 needs the token, and obeys parameters")
def _():
    records = [{"body": {"stringValue": "a=1 pin=2"}}]
    body = json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": records}]}]}).encode()
    how = {"path": "/otlp/v1/logs?topic=t&ignore_fields=pin", "kind": "json"}
    with GrpcBroker("rollway.http.ingest.token=secret") as b:
        same(401, export(b, "http2", body, **how)[0])
        b.says("refused logs.*status=401")
        status, response = export(b, "http2", body, headers=["authorization:Bearer secret"], **how)
        same((200, b"{}"), (status, response.split()[-1]))
        same(["a=1"], b.lines("t"))


@scenario("gRPC over HTTP/1.1 has every service, and a status in the headers if it fails early")
def _() -> None:
    def call(path: str, body: bytes = bytes(5), *headers: str) -> tuple[int, bytes]:
        command = ["curl", "-si", "--noproxy", "*", "--data-binary", "@-", b.url + path,
                   "-Hcontent-type:application/grpc", *("-H" + one for one in headers)]
        response = subprocess.check_output(command, input=body, timeout=PATIENCE)
        return int(re.findall(rb"grpc-status: (\d+)", response)[0]), response

    def framed(message: bytes) -> bytes:
        return struct.pack(">BI", 0, len(message)) + message

    topics = "/rollway.v1.AdminService/ListTopics"
    with GrpcBroker("rollway.http.ingest.token=secret") as b:
        same(16, call(EXPORT)[0])
        b.says("refused logs.*status=401")
        same(0, call(EXPORT, framed(logs(b"paid")), "authorization:Bearer secret",
                     "x-scope-orgid:shop")[0])
        same(["shop"], [r["labels"]["__tenant_id__"] for r in b.records("logs")])
        status, response = call(topics)
        assert status == 0 and response.index(b"logs") < response.index(b"grpc-status"), response
        assert framed(b"\x08\x01") in call("/grpc.health.v1.Health/Check")[1]
        same(5, call("/grpc.health.v1.Health/Check", framed(field(1, b"none")))[0])
        status, response = call("/grpc.health.v1.Health/Watch", bytes(5), "grpc-timeout:100m")
        same(4, status)
        for version in ("v1", "v1alpha"):
            path = f"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo"
            same(2, call(path, framed(field(7, b"")) * 2)[1].count(b"rollway.v1.AdminService"))
        same([12, 3, 3, 3, 12], [call(*one)[0] for one in (
            (topics + "s",), (topics, bytes(4)), (topics, bytes(10)),
            (topics, bytes(5), "grpc-timeout:soon"), (topics, bytes(5), "grpc-encoding:br"))])


@scenario("a partial success is logged")
def _():
    with GrpcBroker() as b:
        b.create("logs", max_message_bytes=1000)
        assert b.rpc.raw(EXPORT, logs(b"short", b"x" * 2000))
        b.says("refused logs.*max.message.bytes")


@scenario("when memory is short, exporters get a status that they retry")
def _():
    done = threading.Event()

    def unfinished():
        yield bytes(20 << 20)
        done.wait()

    with GrpcBroker("rollway.memory.bytes=256m", LIMITS[1]) as b, contextlib.ExitStack() as stack:
        stack.callback(done.set)
        calls = [b.rpc.channel.stream_unary(EXPORT).future(unfinished()) for _ in range(2)]
        failed = until(lambda: [call for call in calls if call.done()], "both messages are held")
        same("UNAVAILABLE", failed[0].code().name)
        assert "memory" in failed[0].details(), failed[0].details()


main()
