#!/usr/bin/python3
"""Access, limits, the stop, and the JSON mapping."""

import contextlib
import json
import signal
import struct
from concurrent.futures import ThreadPoolExecutor

from grpc_broker import GrpcBroker
from kit import here, main, same, scenario, until, values
from kit.calls import METHODS, Calls, fails, grpc, records_of
from kit.certificates import Certificate
from kit.logins import AUTHORIZER

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, END_HEADERS, CANCEL, ENHANCE_YOUR_CALM, HTTP_1_1_REQUIRED = 1, 4, 8, 11, 13


class Frames:
    """HTTP/2 by hand, for what no gRPC library would do. It never gives a window back."""

    def __init__(self, b, tls=None):
        self.socket, self.next_id = b.connect(), 1
        if tls:
            tls.set_alpn_protocols(["h2"])
            self.socket = tls.wrap_socket(self.socket, server_hostname=b.host)
        self.input = self.socket.makefile("rb")
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS, 0, 0)

    def send(self, kind, flags, stream, data=b""):
        self.socket.sendall(struct.pack(">IBBI", len(data), kind, flags, stream)[1:] + data)

    def open(self, method):
        return self.request("POST", METHODS[method][0], ("content-type", "application/grpc"))

    def request(self, verb, path, *more, flags=0):
        head = [(":method", verb), (":scheme", "http"), (":authority", "localhost"),
                (":path", path), *more]
        block = "".join("\0%c%s%c%s" % (len(k), k, len(v), v) for k, v in head)
        self.send(HEADERS, END_HEADERS | flags, self.next_id, block.encode())
        self.next_id += 2
        return self.next_id - 2

    def put(self, stream, method, flags=0, **fields):
        data = METHODS[method][1](**fields).SerializeToString()
        self.send(DATA, flags, stream, struct.pack(">BI", 0, len(data)) + data)

    def call(self, method, **fields):
        self.put(self.open(method), method, END_STREAM, **fields)

    def cancel(self, stream):
        self.send(RST_STREAM, 0, stream, struct.pack(">I", CANCEL))

    def take(self, wanted):
        """-> (stream, data) of the next frame of that kind"""
        while True:
            n, kind, _, stream = struct.unpack(">IBBI", b"\0" + self.input.read(9))
            data = self.input.read(n)
            if kind == wanted:
                return stream, data

    def close(self):
        self.input.close()
        self.socket.close()


def post(b, method, body, **headers):
    status, text = b.call(METHODS[method][0], body, {"Content-Type": "application/json", **headers})
    return status, json.loads(text)


@scenario("rollway server serves only health until it is told to, and a token guards the rest")
def _():
    with GrpcBroker(command="server") as b:
        until(lambda: b.rpc.Check().status == 1, "it serves")
        same(1, next(b.rpc.Watch(service="rollway.v1.BrokerService")).status)
        fails("NOT_FOUND", "service", b.rpc.Check, service="other")
        fails("PERMISSION_DENIED", "rollway.http.rpc", b.rpc.ListTopics)
        same(403, post(b, "ListTopics", "")[0])
        b.restart(signal.SIGTERM, "rollway.http.rpc=on", "rollway.http.rpc.token=secret")
        fails("UNAUTHENTICATED", "token", b.rpc.ListTopics)
        fails(
            "UNAUTHENTICATED",
            "token",
            Calls(b.http, metadata=[("authorization", "Bearer x")]).ListTopics,
        )
        Calls(b.http, metadata=[("authorization", "Bearer secret")]).CreateTopic(topic="t")
        fails("UNAUTHENTICATED", "token", b.rpc.ListTopics)


@scenario("without a login, no client changes anything or reads what search would not show it")
def _():
    for mode in ("on", "local"):
        with GrpcBroker("rollway.http.rpc=" + mode, "rollway.http.search=on",
                        command="server") as b:
            b.create("t")
            same(False, post(b, "GetCluster", "")[1]["canChange"])
            same(403, post(b, "DeleteTopic", {"topic": "t"})[0])
            fails("PERMISSION_DENIED", "need a login", b.rpc.DeleteTopic, topic="t")
            b.rpc.Read(topic="t")
            b.restart(signal.SIGTERM, "rollway.http.search.token=reader")
            same(401, post(b, "Read", {"topic": "t"})[0])
            for name, request in (("Consume", {"topic": "t"}), ("Search", {"query": "*"})):
                fails("UNAUTHENTICATED", "search.token", getattr(b.rpc, name), **request)
            reader = Calls(b.http, metadata=[("authorization", "Bearer reader")])
            reader.Read(topic="t")
            fails("PERMISSION_DENIED", "need a login", reader.DeleteTopic, topic="t")
            b.restart(signal.SIGTERM, "rollway.http.anonymous=rpc")
            b.rpc.Read(topic="t")
            b.rpc.DeleteTopic(topic="t")


@scenario("a developer's machine changes things without a login, but no proxy and no other site")
def _():
    page = {"Sec-Fetch-Site": "same-origin"}
    with GrpcBroker() as b:
        same(200, post(b, "CreateTopic", {"topic": "t"}, **page)[0])
        same(403, post(b, "DeleteTopic", {"topic": "t"}, Origin="http://other.example")[0])
        same(403, post(b, "DeleteTopic", {"topic": "t"}, Host="other.example")[0])
        same(415, post(b, "DeleteTopic", '{"topic": "t"}', **{"Content-Type": "text/plain"})[0])
        same(405, b.call(METHODS["DeleteTopic"][0], topic="t")[0])
        fails(
            "PERMISSION_DENIED",
            "own machine",
            Calls(b.http, metadata=[("x-forwarded-for", "192.0.2.1")]).ListTopics,
        )
        as_nginx = b.connect()
        as_nginx.sendall(f"POST {METHODS['DeleteTopic'][0]} HTTP/1.0\r\nHost: 127.0.0.1\r\n"
                         "Content-Type: application/json\r\nContent-Length: 13\r\n\r\n"
                         '{"topic":"t"}'.encode())
        assert b" 403 " in as_nginx.makefile("rb").readline()
        b.restart(signal.SIGTERM, "rollway.http.rpc=on")
        same([False, False], [post(b, "GetCluster", "", **h)[1]["canChange"] for h in (page, {})])
        same("permission_denied", post(b, "DeleteTopic", {"topic": "t"}, **page)[1]["code"])
        b.restart(signal.SIGTERM, "rollway.http.rpc.read.only=true")
        for name in (
            "Produce",
            "ProduceStream",
            "ConsumeGroup",
            "Receive",
            "CreateTopic",
            "AlterTopic",
            "TrimTopic",
            "DeleteTopic",
        ):
            fails("PERMISSION_DENIED", "read.only", getattr(b.rpc, name), topic="t")
        fails("PERMISSION_DENIED", "read.only", b.rpc.DeleteGroup, group="g")
        fails(
            "PERMISSION_DENIED",
            "read.only",
            b.rpc.ResetOffsets,
            group="g",
            topic="t",
            to={"last": 0},
        )
        same([], b.rpc.all("t"))


@scenario("JSON: both names of a field, numbers with or without quotes, and words for each mistake")
def _():
    with GrpcBroker("log.retention.ms=-1") as b:
        records = [
            {"key": None, "value": "-_8", "time_ms": 5, "headers": [{"name": '"é'}]},
            {"value": "+/8=", "timeMs": "6"},
        ]
        same(
            (200, {"partitions": [0, 0], "offsets": ["0", "1"]}),
            post(b, "Produce", {"topic": "t", "records": records}),
        )
        same(
            {
                "value": "+/8=",
                "headers": [{"name": '"é'}],
                "timeMs": "5",
                "partition": 0,
                "offset": "0",
            },
            post(b, "Read", {"topic": "t", "offsets": {"0": 0}, "start": {"edge": 2}})[1][
                "records"
            ][0],
        )
        for body, words in (
            ("[]", "must be an object"),
            ("{", "the body"),
            ('{"topic": "t"} {}', "one message"),
            ({"topc": "t"}, "no field 'topc'"),
            ({"topic": 1}, "topic must be a string"),
            ({"topic": "t\0"}, "NUL"),
            ({"limit": 2**31}, "limit must be a whole number"),
            ({"limit": 1.5}, "whole number"),
            ({"uncommitted": 1}, "true or false"),
            ({"partitions": 0}, "an array"),
            ({"offsets": {"a": 1}}, "key must be"),
            ({"start": {"edge": "oldest"}}, "EDGE_OLDEST"),
            ({"start": {"last": 1, "offset": 1}}, "once"),
        ):
            status, got = post(b, "Read", body)
            assert (status, got["code"]) == (400, "invalid_argument") and words in got[
                "message"
            ], got
        assert "base64" in post(b, "Produce", {"records": [{"value": "a b"}]})[1]["message"]
        same(
            (404, "not_found"),
            (lambda s, got: (s, got["code"]))(*post(b, "Consume", {"topic": "u"})),
        )
        same(501, b.call("/rollway.v1.AdminService/Nothing", {})[0])
        two = '{"topic": "t", "records": [{}]}\n{"records": [{}]}\n'
        text = b.call(METHODS["ProduceStream"][0], two, {"Content-Type": "application/json"})[1]
        same([["2"], ["3"]], [json.loads(line)["result"]["offsets"] for line in text.splitlines()])


@scenario("gzip both ways, a limit before and after it, deadlines, and unknown methods")
def _():
    with GrpcBroker("rollway.http.rpc.message.max.bytes=100000") as b:
        packed = Calls(b.http, compression=grpc.Compression.Gzip)
        packed.write("t", b"a" * 90000)
        same([b"a" * 90000], values(packed.all("t")))
        for c in (b.rpc, packed):
            fails(
                "RESOURCE_EXHAUSTED",
                "message.max.bytes",
                c.Produce,
                topic="t",
                records=[{"value": b"a" * 100000}],
            )
        fails(
            "UNIMPLEMENTED", "gzip", Calls(b.http, compression=grpc.Compression.Deflate).ListTopics
        )
        fails(
            "UNIMPLEMENTED",
            "no such method",
            b.rpc.raw,
            path="/rollway.v1.AdminService/X",
            data=b"",
        )
        fails("DEADLINE_EXCEEDED", "", Calls(b.http, timeout=0.1).Consume, topic="t")
        h2 = Frames(b)  # refused by what it announces
        h2.send(DATA, 0, h2.open("Produce"), struct.pack(">BI", 0, 2**32 - 1))
        same((1, bytes(4)), h2.take(RST_STREAM))
        h2.send(PING, 0, 0, b"12345678")
        same((0, b"12345678"), h2.take(PING))
        h2.close()


@scenario("reflection names the services and hands out their files")
def _():
    with GrpcBroker() as b:
        for version in ("v1", "v1alpha"):
            path = "/grpc.reflection.%s.ServerReflection/ServerReflectionInfo" % version
            asked = [
                b"\x3a\0",
                b"\x22\x20rollway.v1.BrokerService.Produce",
                b"\x22\x0crollway.v1.X",
            ]
            services, files, error = b.rpc.channel.stream_stream(path)(iter(asked), **b.rpc.how)
            same(4, services.count(b".v1."))
            assert b"rollway/v1/broker.proto" in files and b"EDGE_OLDEST" in files
            assert b"no such file or symbol" in error


@scenario("streams beyond the limits are refused, and all are forgotten with their connections")
def _():
    with GrpcBroker() as b:

        def open_calls():
            return b.sample("rollway_rpc_open_calls")

        connections = [Frames(b) for _ in range(16)]
        for h2 in connections:
            for _ in range(256):
                h2.open("ProduceStream")
        until(lambda: open_calls() == 4096, "they are open")
        same(connections[0].open("ProduceStream"), connections[0].take(RST_STREAM)[0])
        fails("RESOURCE_EXHAUSTED", "4096 calls", b.rpc.ListTopics)
        for h2 in connections:
            h2.close()
        until(lambda: open_calls() == 0, "they are gone")
        b.rpc.ListTopics()


@scenario("other requests share a connection, store nothing if cancelled, and may need HTTP/1.1")
def _():
    with GrpcBroker() as b, contextlib.closing(Frames(b)) as frames:
        b.create("t")
        streams = [frames.request("POST", "/api/v1/ingest?topic=t") for _ in range(20)]
        for stream in streams:
            frames.send(DATA, 0, stream, b"line ")
        for stream in streams[10:]:
            frames.cancel(stream)
        for stream in streams[:10]:
            frames.send(DATA, END_STREAM, stream, b"%d" % stream)
        same(streams[:10], sorted(frames.take(DATA)[0] for _ in range(10)))
        same(sorted("line %d" % stream for stream in streams[:10]), sorted(b.lines("t")))
        large = frames.request("GET", "/livez", *[("a", "x" * 100)] * 130, flags=END_STREAM)
        same((large, struct.pack(">I", HTTP_1_1_REQUIRED)), frames.take(RST_STREAM))


@scenario("with TLS, the client's certificate names the user of those requests too")
def _():
    root = Certificate(here(), "root")
    tls = ("rollway.http.ssl=true", "ssl.keystore.location=" + root.issue("node").pem,
           "ssl.truststore.location=" + root.crt, "ssl.client.auth=required",
           AUTHORIZER, "super.users=User:CN=ann;User:ANONYMOUS")
    with (
        GrpcBroker(*tls) as b,
        contextlib.closing(Frames(b, root.context(root.issue("ann")))) as frames,
    ):
        frames.request("POST", METHODS["GetCluster"][0], ("content-type", "application/json"),
                       flags=END_STREAM)
        same("CN=ann", json.loads(frames.take(DATA)[1])["user"])


@scenario("cancelled calls, however many, end no connection and take no places")
def _():
    with GrpcBroker() as b:
        h2 = Frames(b)
        for _ in range(6000):
            h2.cancel(h2.open("Consume"))
        h2.call("Check")
        same((h2.next_id - 2, b"\0\0\0\0\2\x08\1"), h2.take(DATA))
        same(0, b.sample("rollway_rpc_failures_total"))
        h2.close()


@scenario("commits and acknowledgements are stored while the client reads nothing, "
          "and when it cancels")
def _():
    with GrpcBroker() as b:
        b.rpc.write("t", *[b"x" * 100000] * 20)
        b.rpc.ResetOffsets(group="q", topic="t", to={"edge": "EDGE_OLDEST"}, queue=True)
        for method, group, done in (
            ("ConsumeGroup", "g", lambda offset: {"commit": {0: offset + 1}}),
            ("Receive", "q", lambda offset: {"acknowledgements": [{"offset": offset}]}),
        ):

            def stored():
                return [o.committed for o in b.rpc.GetGroup(group=group).offsets]

            h2 = Frames(b)
            stream = h2.open(method)
            h2.put(stream, method, group=group, topic="t")
            while len(h2.take(DATA)[1]) < 1000:
                pass
            h2.put(stream, method, **done(0))
            until(lambda: stored() == [1], "the first is stored")
            h2.put(stream, method, **done(1))
            h2.put(stream, method, **done(2))
            h2.cancel(stream)
            until(lambda: b.rpc.GetGroup(group=group).group.members == 0, "it has left")
            until(lambda: stored() == [3], "the last are stored")
            h2.close()


@scenario("pings travel among the answers, so that a proxy tells how far it has read")
def _():
    with GrpcBroker() as b:
        b.rpc.write("t", *[b"x" * 100000] * 20)
        h2 = Frames(b)
        h2.send(SETTINGS, 0, 0, struct.pack(">HI", 4, 1 << 30))
        h2.send(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))
        h2.call("Consume", topic="t")
        assert 0 < int.from_bytes(h2.take(PING)[1], "big") < 2000000
        h2.close()


@scenario("readers that stall are ended when memory is short, and one that reads gets everything")
def _():
    with GrpcBroker() as b:
        for _ in range(4):
            b.rpc.write("t", *[b"x" * 10000] * 90)
        h2 = Frames(b)
        for _ in range(120):
            h2.call("Consume", topic="t")
        same(struct.pack(">I", ENHANCE_YOUR_CALM), h2.take(RST_STREAM)[1])
        assert b.sample("rollway_rpc_memory_bytes") < 130 << 20

        def reads_all():
            with contextlib.suppress(grpc.RpcError):  # on a busy machine it may stall too
                return len(b.rpc.all("t")) == 360

        until(reads_all, "one that reads gets everything")
        h2.close()
        until(lambda: b.sample("rollway_rpc_memory_bytes") == 0, "the memory is back")


@scenario("streams that have caught up hold no memory, and pages do not wait for each other's")
def _():
    with GrpcBroker() as b:
        for _ in range(12):
            b.rpc.write("t", *[b"x" * 10000] * 90)
        idle = [b.rpc.Consume(topic="t", start={"last": 90}) for _ in range(8)]
        for stream in idle:
            records_of(stream, 90)
        until(lambda: b.sample("rollway_rpc_memory_bytes") < 100000, "the memory is back")
        with ThreadPoolExecutor(8) as pool:
            page = {"topic": "t", "limit": 9999, "maxBytes": 8 << 20}
            answers = list(pool.map(lambda _: b.call(METHODS["Read"][0], page)[0], range(8)))
        assert 200 in answers and set(answers) <= {200, 429}, answers


@scenario("a stop says GOAWAY, ends streams with UNAVAILABLE, and has stored what it has answered")
def _():
    with GrpcBroker() as b:
        b.rpc.write("t", b"first")
        h2 = Frames(b)
        h2.call("Check")
        h2.take(DATA)
        streams = [
            b.rpc.Consume(topic="t"),
            b.rpc.Search(query="*", topics=["t"], follow=True),
            b.rpc.ConsumeGroup(group="g", topic="t"),
            b.rpc.Receive(group="q", topic="t"),
        ]
        lines = b.open(METHODS["Consume"][0], {"topic": "t"})
        for stream in streams:
            next(iter(stream))
        writer, answered = b.rpc.ProduceStream(topic="w"), []
        next(iter(writer))
        for i in range(300):
            writer.send(records=[{"value": b"v"}], producer="p", sequence=i + 1)
        b.process.send_signal(signal.SIGTERM)
        same(bytes(4), h2.take(GOAWAY)[1][4:8])
        h2.close()
        for stream in streams:
            fails("UNAVAILABLE", "", lambda: stream)
        fails("UNAVAILABLE", "", lambda: (answered.append(m) for m in writer))
        same("unavailable", json.loads(lines.read().splitlines()[-1])["error"]["code"])
        same(0, b.ends())
        b.start()
        assert len(b.rpc.all("w")) >= len(answered)
        same(0, b.rpc.GetGroup(group="g").group.members)


main()
