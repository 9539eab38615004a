#!/usr/bin/env python3
"""Records with a schema are searched as JSON: schemas.py ROLLWAY. Speaks TAP."""

import json
import socket
import struct
from types import SimpleNamespace

from kit import Cluster, main, same, scenario, step, until
from kit.alerts import becomes, group, put
from kit.bucket import Bucket
from kit.kwire import batch, varint
from kit.schemas import TOPIC, answered, ask, framed, record, register
from kit.tail import open_tail
from searching import (Refused, batch_of, connect, count, patiently, restart, search, start,
                       stripes, write)

ON, LOCAL_START = "rollway.http.schemas=local", -4
ORDER, RENAMED = record("amount", "serial"), record("price", "serial")
PROTO = {"schemaType": "PROTOBUF",
         "schema": 'syntax = "proto3"; message Order { sint32 amount = 1; sint32 serial = 2; }'}
FORMATS = {
    "avro": (ORDER, lambda amount, serial: varint(amount) + varint(serial)),
    "proto": (PROTO, lambda amount, serial: b"\0\x08" + varint(amount) + b"\x10" + varint(serial)),
    "json": ({"schemaType": "JSON", "schema": "{}"},
             lambda amount, serial: b'{"amount":%d,"serial":%d}' % (amount, serial)),
}
N, LARGE = 10000, 4950  # orders, and those with an amount above 100


def orders(number, n=N, kind="avro"):
    return [framed(number, FORMATS[kind][1](i % 200, 700000 + i)) for i in range(n)]


def send(b, topic, values):
    for at in range(0, len(values), 500):
        same("NONE", b.produce(topic, 0, batch(values[at:at + 500]))[0])


def outcome(b, query, **params):
    """-> (matches, records that were not decoded), the same by the caches, the index and a scan"""
    ends = [search(b, query + pipe, **params, **way)[1] for pipe in (" | count", "")
            for way in ({}, {}, {"no_cache": 1}, {"no_index": 1})]
    outcomes = {(end["matches"], end["records_undecoded"]) for end in ends}
    same(1, len(outcomes), str(outcomes))
    for end in ends:
        same(end["records_undecoded"] > 0, "not decoded" in end.get("warning", ""))
    return outcomes.pop()


def is_by_index(b, query):
    found, end = search(b, query, no_cache=1)
    same(1, len(found), query)
    return end["records_scanned"] < N * 0.7


def layout_of(path):
    try:
        with open(path, "rb") as f:
            return struct.unpack(">10xH", f.read(12))[0]
    except FileNotFoundError:  # merged into another
        return None


def restart_and_load(b):
    restart(b)
    answered(b, "GET /subjects")


def import_as(b, subject, body, number):
    answered(b, f"PUT /mode/{subject}", {"mode": "IMPORT"})
    same(number, register(b, subject, {**body, "id": number, "version": 1}))


@scenario("three formats are found by the index and by every door; what does not decode is counted")
def _():
    with start(ON) as b:
        for kind, (schema, _) in FORMATS.items():
            number = register(b, kind + "-value", schema)
            b.create(kind, rollway_search="on")
            send(b, kind, [framed(number, b"\xff"), b"amount=101", None, framed(99, b" needle")])
            send(b, kind, orders(number, kind=kind))
            patiently(lambda: is_by_index(b, f"topic:{kind} serial:=700017"), "indexed")
            same((LARGE + 1, 2), outcome(b, "amount:>100", topic=kind), kind)
            same((1, 2), outcome(b, "needle", topic=kind), kind)
        rows = search(b, "topic:avro serial:=700017 | context 1")[0]
        same([16, 17, 18], sorted(json.loads(row["line"])["amount"] for row in rows))

        answer = b.json("/loki/api/v1/query",
                        query='sum(count_over_time({topic="proto"} | json | amount > 100 '
                              '| __error__="" [1h]))')
        same(str(LARGE), answer["data"]["result"][0]["value"][1])
        assert "2 records were not decoded" in answer["warnings"][0]
        ran = b.try_rollway("search", "--url", b.url, "-t", "avro", "serial:=700017")
        assert "700017" in ran.stdout and "2 records were not decoded" in ran.stderr, ran
        same(7, ran.returncode)

        rule = 'sum(count_over_time({topic="avro"} |= "700017" [1h])) > 0'
        put(b, group("orders", {"alert": "Found", "expr": rule}))
        becomes(b, "Found", state="firing", warning="could not decode")

        with connect(b, "topic:avro price:7", follow=1) as answer:
            lines = map(json.loads, answer)
            next(one for one in lines if one["type"] == "position")
            send(b, "avro", [framed(99, b""), *orders(register(b, "other", RENAMED), 10)])
            same('{"price":7,"serial":700007}', next(o for o in lines if "line" in o)["line"])
            assert "1 record was not" in next(o for o in lines if "warning" in o)["warning"]


@scenario("Loki's tail tells of records that it has not decoded, though none of them matches")
def _():
    with start(ON) as b, socket.create_connection(("127.0.0.1", b.http), 60) as s:
        b.create("t")
        send(b, "t", [b"needle"])
        frames = open_tail(s, '{topic="t"} |= "needle"')
        assert b"needle" in next(frames)[1]
        send(b, "t", [framed(99, b"")])
        (stream,) = json.loads(next(frames)[1])["streams"]
        same("SchemaDecodeErr", stream["stream"]["__error__"])
        assert "1 record was not decoded" in stream["values"][0][1], stream


@scenario("text is looked through for schemas once, and one such record among it is found")
def _():
    with start(ON) as b:
        number, text = register(b, "any", ORDER), [b"some text %d" % n for n in range(200)]
        for topic, value in ("text", b"more"), ("mixed", orders(number, 18)[17]):
            b.create(topic)
            send(b, topic, [*text, value, *text])
        same((1, 0), outcome(b, "700017", topic="mixed"))
        same((0, 0), outcome(b, "700017", topic="text"))
        send(b, "text", [*text, orders(number, 18)[17], framed(99, b""), *text])
        same((1, 1), outcome(b, "700017", topic="text"))


@scenario("index and caches follow a schema that comes late or is replaced; text keeps its index")
def _():
    with start(ON) as b:
        b.create("orders", rollway_search="on")
        write(b, "logs", [f"level=info took={i} text of a usual length" for i in range(5000)])
        send(b, "orders", orders(7))
        patiently(lambda: stripes(b, "orders-0") and stripes(b, "logs-0"), "indexed")
        same((0, N), outcome(b, "amount:>100", topic="orders"))
        import_as(b, "com.example.Order", ORDER, 7)
        same((LARGE, 0), outcome(b, "amount:>100", topic="orders"))
        patiently(lambda: is_by_index(b, "topic:orders serial:=700017"), "indexed again")

        step("another registry gives the id to another schema")
        b.rollway("topic", "alter", TOPIC, "--delete", "rollway.schemas.writer")
        b.rollway("topic", "delete", TOPIC, "--yes")
        until(lambda: ask(b, "GET /subjects") == [], "the schemas stay")
        import_as(b, "com.example.Order", RENAMED, 7)
        restart_and_load(b)
        same((LARGE, 0), outcome(b, "price:>100", topic="orders"))
        same((0, 0), outcome(b, "amount:>100", topic="orders"))
        patiently(lambda: set(map(layout_of, stripes(b, "logs-0"))) == {6}, "text has notes")


@scenario("auto judges decoded records; keys need their subject; a batch is decoded in parts")
def _():
    with start(ON) as b:
        b.create("events")
        send(b, "events", orders(50, 100))
        same(0, count(b, "*"))
        import_as(b, "events-value", record("@timestamp", "serial"), 50)
        same(100, count(b, "*"))

        key = register(b, "keyed-key", {"schema": '"string"'})
        for topic, found in ("keyed", 1), ("plain", 0):
            b.create(topic)
            b.produce(topic, 0, batch([None], framed(key, b"\6abc")))
            same((found, 0), outcome(b, "_key:=abc", topic=topic))

        b.create("named")
        header = {"__value_schema_id": framed(register(b, "named-value", ORDER), b"").decode()}
        line = SimpleNamespace(time=1, key=None, line="\x02\x04", headers=header)
        b.produce("named", 0, batch_of([line, line], 1))
        same((2, 0), outcome(b, "amount:=1 serial:=2", topic="named"))

        b.create("wide")
        number = register(b, "wide-value", record("x" * 250, "serial"))
        b.produce("wide", 0, batch([*orders(number, 1500), framed(99, b""), *orders(number, 100)]))
        same((1600, 1), outcome(b, "serial:>0", topic="wide"))
        send(b, "wide", [framed(1000 + i, b"") for i in range(300)])
        same((1600, 301), outcome(b, "serial:>0", topic="wide"))


@scenario("cold objects have an index of decoded records, and are scanned if it is outdated")
def _():
    b = start(ON, *Bucket().settings(), "log.retention.check.interval.ms=100")
    for topic, number in ("early", register(b, "early-value", ORDER)), ("late", 7):
        b.create(topic, rollway_search="on", remote_storage_enable="true", local_retention_ms=1,
                 retention_ms=-1)
        send(b, topic, orders(number, 2000))
        until(lambda: b.offset(topic, which=LOCAL_START)[1] == 2000, "the records stay local")
    restart_and_load(b)
    same((990, 0), outcome(b, "amount:>100", topic="early"))
    same(0, search(b, "topic:early serial:=912345")[1]["records_scanned"])
    same((0, 2000), outcome(b, "price:>100", topic="late"))
    import_as(b, "late-value", RENAMED, 7)
    same((990, 0), outcome(b, "price:>100", topic="late"))


@scenario("every node finds records of a schema that is a moment old, or says that it has none")
def _():
    c = Cluster(rollway_http_schemas="local", rollway_http_search="local")
    c.create("orders", ((2,),))
    c.create("logs", ((2,),))
    c.write("logs", ["text"])
    for n in range(6):
        number = register(c[1], f"s{n}", record(f"f{n}", "serial"))
        until(lambda: c[2].produce("orders", 0, batch(orders(number, 10)))[0] == "NONE", "written")
        end = search(c[n % 3 + 1], f"topic:orders f{n}:=7 | count")[1]
        assert end["matches"] or (end["records_undecoded"] and end["elapsed_us"] > 5e6), end
    c.reassign(TOPIC, {0: [1]})
    until(lambda: list(c.settled(TOPIC)[0].replicas) == [1], "the other replicas stay")

    step("a leader starts while the schemas are away")
    c[1].stop()
    c[2].stop()
    c[2].start()

    def attempt(query):
        try:
            return str(count(c[2], query))
        except (Refused, OSError) as e:
            return str(e)

    patiently(lambda: attempt("topic:logs") == "1", "text waits for the schemas")

    def is_refused():
        answer = attempt("topic:orders f0:=7")
        assert not answer.isdigit(), "it answers without the schemas"
        return "not loaded yet" in answer

    patiently(is_refused, "the reason is not named")
    c[1].start()
    patiently(lambda: attempt("topic:orders f0:=7") == "1", "the schemas do not come back")


@scenario("words inside an Any are found, with its type and without")
def _():
    b = start(ON)
    b.create("t")
    number = register(b, "t-value", {"schemaType": "PROTOBUF", "schema": """
        syntax = "proto3"; import "google/protobuf/any.proto";
        message M { google.protobuf.Any load = 1; } message O { string town = 1; }"""})
    send(b, "t", [framed(number, b"\0\n\x0c\n\2/%s\x12\6\n\4Oslo" % name) for name in (b"O", b"X")])
    same((2, 0), outcome(b, "Oslo", topic="t"))
    same((1, 0), outcome(b, "load.unpacked.town:=Oslo", topic="t"))


main()
