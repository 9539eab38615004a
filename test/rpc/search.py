#!/usr/bin/python3
"""Search, and OpenTelemetry's logs."""

from grpc_broker import GrpcBroker
from kit import main, same, scenario, until
from kit.calls import Calls, fails
from kit.txn_requests import Producer

EXPORT = "/opentelemetry.proto.collector.logs.v1.LogsService/Export"


def lines(messages):
    return [m.record.value for message in messages for m in message.matches]


@scenario("matches with their fields, counts, and a summary")
def _():
    with GrpcBroker("log.retention.ms=-1") as b:
        sent = [
            b'{"level":"%s","msg":"request","ms":%d}' % (b"warn" if i % 4 == 0 else b"info", i)
            for i in range(8000)
        ]
        b.rpc.Produce(
            topic="t", records=[{"value": v, "time_ms": 1000 + i} for i, v in enumerate(sent)]
        )

        def search(query, **more):
            return list(b.rpc.Search(query=query, topics=["t"], **more))

        everything = search("*", oldest_first=True)
        same((sent, 8000), (lines(everything), everything[-1].summary.matches))
        assert "a field has no @" in search("@level:error")[-1].summary.advice
        assert "user:*" in search("NOT (user is null)", limit=1)[-1].summary.advice
        same([sent[7996], sent[7992]], lines(search("level:warn", limit=2)))
        same(sent[10:12], lines(search("request", start_ms=1010, end_ms=1012, oldest_first=True)))
        (m,) = search("ms:=4", with_fields=True)[0].matches
        same(("t", 4, "warn", "request"), (m.topic, m.record.offset, m.level, m.fields["msg"]))
        same({"ms": "4"}, dict(search("ms:=4 | fields ms")[0].matches[0].fields))
        buckets = search("* | stats by (level) max(ms) as most")[0].buckets
        same(
            {("info", 6000, 7999.0), ("warn", 2000, 7996.0)},
            {(g.by["level"], g.count, g.stats["most"]) for g in buckets},
        )
        fails("INVALID_ARGUMENT", "", search, query="(")
        fails("INVALID_ARGUMENT", "query is missing", search, query="")
        fails("NOT_FOUND", "does not exist", b.rpc.Search, query="*", topics=["u"])


@scenario("sum, min and max of long whole numbers keep their digits, by every door")
def _():
    base = 1763556497161513791
    ids = {"a": [base + 2, base], "b": [base + 1, base + 3], "c": [2**64 - 1], "d": [-base, 2]}
    ids |= {"e": [1763556497161513], "f": [2**53, 1, 1, 1]}
    with GrpcBroker("num.partitions=2") as b:
        for job, numbers in ids.items():
            for i, n in enumerate(numbers):
                b.rpc.write("t", b'{"job":"%s","id":%d}' % (job.encode(), n), partition=i % 2)
        for stat in (min, max, sum):
            query = "* | stats by (job) %s(id) as n | sort by n desc" % stat.__name__
            wanted = sorted(((job, stat(ns)) for job, ns in ids.items()), key=lambda row: -row[1])
            same(wanted, [(g["by"]["job"], g["stats"]["n"]) for g in b.search(query, topic="t")])
            buckets = next(b.rpc.Search(query=query, topics=["t"])).buckets
            same(
                wanted, [(g.by["job"], int(g.exact_stats["n"] or g.stats["n"])) for g in buckets]
            )
        query = "* | stats by (job) max(id) as n | filter n:>%d n:<%d" % (base + 2, base + 4)
        csv = b.call("/api/v1/search", query=query, topic="t", format="csv")[1]
        same([b'"b","%d"' % (base + 3)], csv.split()[1:])
        same(str(base + 3), b.rollway("search", query, "-t", "t").split()[-1])


@scenario("a search follows, and another goes on from its position")
def _():
    with GrpcBroker() as b:

        def take(stream, n):
            found = []
            for message in stream:
                found += lines([message])
                if len(found) >= n and message.position:
                    return found, message.position

        b.rpc.write("t", b"hit old")
        stream = b.rpc.Search(query="hit", topics=["t"], follow=True)
        take(stream, 0)
        b.rpc.write("t", b"miss", b"hit one")
        found, position = take(stream, 1)
        stream.cancel()
        b.rpc.write("t", b"hit two")
        stream = b.rpc.Search(query="hit", topics=["t"], follow=True, position=position)
        same([b"hit one", b"hit two"], found + take(stream, 1)[0])
        stream.cancel()
        until(lambda: b.sample("rollway_rpc_open_calls") == 0, "canceled calls end")


@scenario("OTLP goes to the topic of its header, as by HTTP")
def _():
    def field(number, data):
        return bytes([number << 3 | 2, len(data)]) + data

    request = field(1, field(2, field(2, field(5, field(1, b"hello by gRPC")))))
    with GrpcBroker() as b:
        same(b"", b.rpc.raw(EXPORT, request))
        Calls(b.http, metadata=[("x-rollway-topic", "app")]).raw(EXPORT, request)
        same([["hello by gRPC"]] * 2, [b.lines("logs"), b.lines("app")])
        fails("INVALID_ARGUMENT", "", b.rpc.raw, path=EXPORT, data=request[:-1])
    with GrpcBroker("rollway.http.ingest=off") as b:
        fails("PERMISSION_DENIED", "rollway.http.ingest", b.rpc.raw, path=EXPORT, data=request)


@scenario("a tenant reads its own lines, and no whole partitions")
def _():
    with GrpcBroker() as b:
        for name in "121":
            b.send("t", "of " + name, {"X-Scope-OrgID": name})
        for header in ("x-scope-orgid", "accountid"):
            own = Calls(b.http, metadata=[(header, "1")])
            same([b"of 1"] * 2, lines(own.Search(query="_offset:0 | context 1", topics=["t"])))
            both = "_line:in(_offset:<2 | fields _line)"
            same([b"of 1"] * 2, lines(own.Search(query=both, topics=["t"])))
            fails("PERMISSION_DENIED", "tenant", own.Read, topic="t")
        other = Calls(b.http, metadata=[("x-tenant-id", "1")])
        fails("INVALID_ARGUMENT", "X-Scope-OrgID", other.Search, query="*")


@scenario("a search warns of an open transaction")
def _():
    with GrpcBroker() as b, b.client() as c:
        b.create("logs")
        p = Producer(c, "job")
        p.init()
        p.write("logs", 0, b"open")
        for follow in (False, True):
            assert "open transaction" in next(b.rpc.Search(query="*", follow=follow)).warning


main()
