#!/usr/bin/python3
"""A topic that demands schemas takes no other records, by any route."""

import json
import socket
import uuid

from confluent_kafka import Producer

from kit import batch, errors, free_port, here, main, same, scenario, until
from kit.calls import Calls, fails
from kit.letters import reject_all
from kit.logs import Web
from kit.requests import OF_TOPIC, produce_request
from kit.schemas import ask, framed, record, register
from kit.web import refused

VALUES = {"confluent.value.schema.validation": "true"}
CONTENT = {"rollway.schemas.validate.content": "true"}
FEW = [f"{name}.num.partitions=1"
       for name in ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")]


def validating(*settings, topic="t", partitions=1):
    """The id 1 is the topic's, and 2 another's."""
    b = Web("rollway.http.schemas=local", *FEW, *settings)
    b.create(topic, partitions, **VALUES)
    register(b, topic + "-value", record("a"))
    register(b, "other-value", record("b"))
    return b


def refusals(b, values, key=None, topic="t"):
    """{index: reason}"""
    (row,) = b.produce_rows(topic, {0: batch(values, key)})
    same(["INVALID_RECORD"] if row["record_errors"] else [], errors(row), row["error_message"])
    return {e["batch_index"]: e["batch_index_error_message"] for e in row["record_errors"]}


def are_refused(wanted, told):
    same(sorted(wanted), sorted(told), told)
    assert all(words in told[index] for index, words in wanted.items()), told


def stored(b, topic):
    lines = b.rollway("consume", topic, "-o", "start", "-e", "-f", "json").splitlines()
    return [json.loads(line) for line in lines]


def deliver(producer, value, **more):
    """The error's name, or None."""
    told = []
    producer.produce("t", value, on_delivery=lambda e, _: told.append(e and e.name()), **more)
    same(0, producer.flush(60))
    return told[0]


@scenario("each refused record is named with its reason, and none of its batch is stored")
def _():
    b = validating()
    values = [framed(1), None, b"{}", framed(2), framed(1), framed(99), b"", framed(1)[:4]]
    are_refused({2: "no schema id", 3: "id 2 is not registered in the subject t-value", 5: "id 99",
                 6: "no schema id", 7: "no schema id"}, refusals(b, values))
    same((0, 1), (b.end("t"), b.metric("rollway_schema_refused_writes")))
    same({}, refusals(b, [framed(1), None, framed(1, b"")], b"any key"))
    many = [framed(register(b, "t-value", record(f"f{n}"))) for n in range(10)] * 10
    same({}, refusals(b, many))
    are_refused({100: "id 2"}, refusals(b, many + [framed(2)]))
    ask(b, "DELETE /subjects/t-value")
    same({}, refusals(b, [framed(1)]), "a soft-deleted version")
    ask(b, "DELETE /subjects/t-value?permanent=true")
    are_refused({0: "id 1"}, refusals(b, [framed(1)]))
    b.configure("t", confluent_value_schema_validation="false")
    same({}, refusals(b, [b"{}"]))


@scenario("keys, the content, and the strategies in both spellings")
def _():
    b = validating()
    b.create("k", redpanda_key_schema_id_validation="true", **CONTENT)
    register(b, "k-key", record("a"))
    for key in None, framed(1):
        same({}, refusals(b, [b"any value"], key, "k"))
    are_refused({0: "the key has no"}, refusals(b, [None], b"key", "k"))
    are_refused({0: "does not fit"}, refusals(b, [None], framed(1, b"\x80"), "k"))
    b.create("alone", **CONTENT)
    register(b, "alone-value", record("a"))
    are_refused({1: "no schema id", 2: "does not fit"},
                refusals(b, [framed(1), b"text", framed(1, b"")], b"any key", "alone"))
    b.configure("t", **CONTENT)
    are_refused({1: "does not fit", 2: "does not fit"},
                refusals(b, [framed(1), framed(1, b""), framed(1, b"\2\2")]))
    b.configure("t", rollway_schemas_validate_content="false",
                redpanda_value_subject_name_strategy="RecordNameStrategy")
    proto = 'syntax = "proto3"; package p; message A { message B {} } message C {}'
    avro = register(b, "shop.Paid", record("a", name="shop.Paid"))
    nested = register(b, "p.A.B", {"schemaType": "PROTOBUF", "schema": proto})
    titled = register(b, "Sent", {"schemaType": "JSON", "schema": '{"title": "Sent"}'})
    bare = register(b, "bare", {"schemaType": "JSON", "schema": "{}"})
    good = [framed(avro), framed(nested, b"\4\0\0"), framed(titled, b"{}")]
    same({}, refusals(b, good))
    are_refused({2: "subject p.C"}, refusals(b, good[:2] + [framed(nested, b"\2\2")]))
    are_refused({0: "subject Order", 1: "no title", 2: "indexes", 3: "not registered"},
                refusals(b, [framed(1), framed(bare), framed(nested, b"\2\10"), framed(99)]))
    strategy = "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy"
    b.configure("t", confluent_value_subject_name_strategy=strategy)
    are_refused({0: "subject t-shop.Paid"}, refusals(b, good[:1]))
    register(b, "t-shop.Paid", record("a", name="shop.Paid"))
    same({}, refusals(b, good[:1]))


@scenario("librdkafka: each codec, ids in headers, transactions, and a topic with a codec")
def _():
    b = validating()
    guid = b"\1" + uuid.UUID(ask(b, "GET /schemas/ids/1")["guid"]).bytes
    for codec in "none", "gzip", "snappy", "lz4", "zstd":
        p = Producer({"bootstrap.servers": b.bootstrap, "compression.type": codec})
        same([None, "INVALID_RECORD"], [deliver(p, framed(n, b"x" * 999)) for n in (1, 2)], codec)
    b.configure("t", compression_type="lz4")
    for name, wanted in (guid, None), (framed(1, b""), None), (framed(2, b""), "INVALID_RECORD"):
        same(wanted, deliver(p, framed(1), headers={"a": "b", "__value_schema_id": name}))
    same("INVALID_RECORD", deliver(p, b"\2", headers={"__key_schema_id": guid}))
    p = Producer({"bootstrap.servers": b.bootstrap, "transactional.id": "x"})
    p.init_transactions(60)
    p.begin_transaction()
    same(None, deliver(p, framed(1)))
    p.commit_transaction(60)
    p.begin_transaction()
    same("INVALID_RECORD", deliver(p, b"text"))
    p.abort_transaction(60)
    until(lambda: len(b.rollway("consume", "t", "-o", "start", "-e", "-f", "json",
                                "--read-committed").splitlines()) == 8, "other records are stored")


@scenario("requests in flight keep their order, whether they need a job or not")
def _():
    b = validating()
    many = [framed(register(b, "t-value", record(f"f{n}"))) for n in range(10)] * 500
    c, sequence, firsts = b.client(), 0, []
    for values in many, [framed(1)], many, [framed(1)], [None]:
        c.send("Produce", 8, **produce_request("t", {0: batch(values, pid=7, epoch=0,
                                                              sequence=sequence)}))
        firsts.append(sequence)
        sequence += len(values)
    rows = [c.receive("Produce", 8, later)["responses"][0]["partition_responses"][0]
            for later in range(4, -1, -1)]
    same(firsts, [row["base_offset"] for row in rows])


@scenario("gRPC names the record by its place in the request; lines of logs are refused")
def _():
    b = validating(topic="logs", partitions=3)
    rpc = Calls(b.http)
    rpc.Produce(topic="logs", records=[{"value": framed(1)}], partition=0)
    for path, body in (
        ("/api/v1/ingest", "line\n"), ("/_bulk", '{"create":{}}\n{"a":1}\n'),
        ("/loki/api/v1/push", {"streams": [{"stream": {"a": "b"}, "values": [["1", "line"]]}]}),
        ("/v1/logs", {"resourceLogs": [{"scopeLogs": [{"logRecords": [{}]}]}]}),
    ):
        refused(400, "no schema id", b.call(path, body, topic="logs"))
    assert "no schema id" in b.try_rollway("produce", "logs", stdin="line\n").stderr
    same(1, sum(b.end("logs", n) for n in range(3)))
    records = [{"key": b"%d" % n, "value": framed(2 if n == 7 else 1)} for n in range(9)]
    fails("INVALID_ARGUMENT", "record 7: the value's schema id 2", rpc.Produce, topic="logs",
          records=records)
    rpc.channel.close()


@scenario("lines of syslog and of the audit log go into a header, and are found there")
def _():
    address = "127.0.0.1", free_port()
    b = validating("rollway.syslog.listen=%s:%d" % address, "rollway.syslog.topic=logs",
                   "rollway.audit.topic=logs", topic="other")
    until(lambda: "logs" in b.topics(), "no audit line")
    b.configure("logs", **VALUES, rollway_mask_fields="password")
    b.create("audited")
    with socket.create_connection(address) as s:
        s.sendall(b"<11>needle password=hush\n")
    for word in "needle", "name:=audited":
        (row,) = until(lambda: b.search(f"topic:logs {word}"), f"no line with {word}")
        assert "rollway.line" not in str(row) and "hush" not in str(row), row
    b.says("stored in the header rollway.line")
    same([None, None], [r["value"] for r in stored(b, "logs")
                        if "needle" in str(r) or "audited" in str(r)])


@scenario("dead letters that their topic refuses go there in headers, and can be replayed")
def _():
    b = validating(topic="dead")
    b.configure("dead", **CONTENT)
    b.create("t")
    b.create("again")
    values = [framed(1), framed(2), b"text", framed(1, b"")]
    b.produce("t", 0, batch(values, b"key"))
    reject_all(b, "t")
    until(lambda: b.end("dead") >= 4, "no dead letters")
    b.says("dead letters lack their topic's schema.*id 2 is not registered in the subject dead")
    letters = stored(b, "dead")[:4]
    same([False, True, True, True], [one["value"] is None for one in letters])
    assert "no schema id" in json.dumps(letters[2]["headers"]), letters[2]
    b.rollway("dlq", "replay", "dead", "--to", "again", "--progress", here("replayed"))
    sent, back = ([(r["key"], r["value"]) for r in stored(b, t)[:4]] for t in ("t", "again"))
    same(sent, back)
    assert "rollway.dlq.value" not in str(stored(b, "again"))


@scenario("a restore brings back older records, and the settings, which are shown and checked")
def _():
    old, new = Web(*FEW), Web(*FEW)
    old.create("t")
    old.write("t", ["from before"])
    assert not set(VALUES) & set(old.configs("t"))
    old.configure("t", **VALUES, **CONTENT)
    assert VALUES.items() <= old.configs("t").items()
    shown = old.rollway("topic", "describe", "t", "--configs")
    assert all(key in shown for key in {**VALUES, **CONTENT}), shown
    wrong = "confluent.value.subject.name.strategy", 0, "com.example.OwnStrategy"
    assert "RecordNameStrategy" in old.alter(OF_TOPIC, "t", wrong)[1]
    old.rollway("cluster", "backup", "backup")
    new.rollway("cluster", "restore", "backup", "-y")
    new.restart()
    same(1, new.end("t"))
    are_refused({0: "no schema id", 1: "id 1"}, refusals(new, [b"text", framed(1)]))


main()
