#!/usr/bin/python3
"""What masks match reaches the disk of a broker by no route."""

import base64
import gzip
import json
import socket
import time

import confluent_kafka
from disks import BINARY, LINES, MASKED, MASKS, SECRET, TEXT
from disks import is_nowhere, lines_in, places, stored
from kit import batch, errors, free_port, here, main, same, scenario, until, write_file
from kit.calls import Calls, fails
from kit.letters import reject_all
from kit.logs import Web
from kit.permits import CLUSTER
from kit.requests import DELETE, OF_BROKER, OF_TOPIC, SET
from kit.schemas import framed, record, register
from kit.secured import Secured
from kit.web import refused

APPEND, SUBTRACT = 2, 3
FEW = [
    f"{name}.num.partitions=1"
    for name in ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")
]
JSON = {"Content-Type": "application/json"}


def masked(*settings, topic="t", **keys):
    b = Web(*FEW, *settings)
    b.create(topic, **MASKS, **keys)
    return b


def headers_of(record):
    return {h["key"]: h["value"] for h in record["headers"]}


def replace(c, topic, keys):
    rows = [{"name": k, "value": v} for k, v in keys.items()]
    resource = {"resource_type": OF_TOPIC, "resource_name": topic, "configs": rows}
    return errors(c.ask("AlterConfigs", 2, resources=[resource]))


@scenario("without masks the secret is found, also in compressed records")
def _():
    b = Web()
    b.send("t", (SECRET[:7] + " ") * 50 + SECRET)
    assert any("the records of" in place for place in places(b)), places(b)


@scenario("Kafka producers: each codec, keys and headers, idempotent and in transactions")
def _():
    b, failures = masked(), []
    codecs = "none", "gzip", "snappy", "lz4", "zstd"
    for codec in codecs:
        keys = {
            "bootstrap.servers": b.bootstrap,
            "compression.type": codec,
            "enable.idempotence": True,
        }
        is_transactional = codec in ("none", "zstd")
        p = confluent_kafka.Producer(
            {**keys, "transactional.id": codec} if is_transactional else keys
        )
        if is_transactional:
            p.init_transactions(60)
            p.begin_transaction()
        for line in LINES * 10:
            headers = {"X-Api-Key": SECRET, "note": f"by key-{SECRET}", "host": "web1"}
            p.produce(
                "t",
                line,
                f"key-{SECRET}",
                headers=headers,
                on_delivery=lambda e, _: e and failures.append(e),
            )
        same((0, []), (p.flush(60), failures))
        if is_transactional:
            p.commit_transaction(60)
    until(
        lambda: lines_in(b, "t", "--read-committed") == MASKED * 10 * len(codecs),
        "other lines are stored",
    )
    first = stored(b, "t")[0]
    same(
        ("***", {"X-Api-Key": "***", "note": "by ***", "host": "web1"}),
        (first["key"], headers_of(first)),
    )
    again = batch([LINES[0].encode()], pid=77, epoch=0, sequence=0)
    same(b.produce("t", 0, again), b.produce("t", 0, again), "a repeated batch")
    b.configure("t", compression_type="lz4")
    b.produce("t", 0, LINES, acks=1)
    same(MASKED, lines_in(b, "t")[-4:])
    is_nowhere(b)


@scenario("a batch without a match is stored as it came")
def _():
    b, sent = masked(), batch([b"nothing of it"], b"key")
    b.produce("t", 0, sent)
    same(sent[16:], b.fetch_batches("t", 0, 0)[1][16:])


@scenario("the records before and behind the only match of a batch stay")
def _():
    b, wanted = masked(), []
    for at in range(3):
        b.produce("t", 0, [LINES[0] if i == at else f"line {i}" for i in range(3)])
        wanted += [MASKED[0] if i == at else f"line {i}" for i in range(3)]
    same(wanted, lines_in(b, "t"))


@scenario("a bad batch gets the same answer with masks as without")
def _():
    rules = {"cleanup_policy": "compact", "max_message_bytes": 1000}
    b, line = masked(**rules), LINES[0].encode()
    b.create("plain", **rules)
    good = batch([line], b"key")
    late, keyless = batch([line], b"key", timestamps=[2**50]), batch([line])
    for bad in good[:30], good[:-1], good[:-1] + b"x", good * 2, batch([line] * 99), late, keyless:
        with_masks, without = (b.produce_rows(topic, {0: bad})[0] for topic in ("t", "plain"))
        assert errors(without) != ["NONE"]
        same(errors(without), errors(with_masks))
        same(len(without["record_errors"]), len(with_masks["record_errors"]))
        same(without["error_message"][:30], with_masks["error_message"][:30])
    is_nowhere(b)


@scenario("a producer is told which records cannot be checked, and why")
def _():
    b = masked()
    b.configure("t", rollway_mask_patterns="(a|aa)+!$")
    piece = b"2026-11-23T06:32:30.1Z stdout P password=" + SECRET.encode()
    values = [
        b"fine",
        BINARY,
        gzip.compress(LINES[0].encode()),
        piece,
        b"a" * 200 + b"!?" + SECRET.encode(),
    ]
    (row,) = b.produce_rows("t", {0: batch(values)})
    same(["INVALID_RECORD"], errors(row))
    told = {e["batch_index"]: e["batch_index_error_message"] for e in row["record_errors"]}
    same([1, 2, 3, 4], sorted(told))
    for index, words in enumerate(("binary", "compressed", "piece", "takes too long"), 1):
        assert words in told[index], told
    same("INVALID_TIMESTAMP", b.produce("t", 0, batch([piece], timestamps=[2**50]))[0])
    b.create("latest", cleanup_policy="compact", **MASKS)
    (row,) = b.produce_rows("latest", {0: ["v"]}, key="key-" + SECRET)
    assert "compaction" in row["error_message"], row
    same((0, 0), (b.end("t"), b.end("latest")))
    is_nowhere(b)


@scenario("HTTP: lines in any encoding, Loki, OTLP and Elasticsearch, with labels and attributes")
def _():
    b, now = masked(rollway_search="on"), str(time.time_ns())
    for body in TEXT, TEXT.encode("utf-16"), gzip.compress(TEXT.encode()):
        b.send("t", body)
    same(MASKED * 3, lines_in(b, "t"))
    b.send(
        "t", f"caf\xe9 password=\xfc{SECRET}".encode("latin-1"), extra_fields=f"password={SECRET}"
    )
    b.send(
        "t",
        json.dumps({"password": {"old": SECRET}, "n": 1}, indent=2),
        _stream_fields="password.old",
    )
    b.configure("t", rollway_mask_patterns=MASKS["rollway.mask.patterns"] + "\npin=\\K\\w+")
    b.send("t", f"msg=kept pin={SECRET}", _stream_fields="pin")
    values = [[now, line, {"api_key": SECRET}] for line in LINES]
    streams = [{"stream": {"job": "a", "who": SECRET + "@example.org"}, "values": values}]
    same(204, b.call("/loki/api/v1/push", {"streams": streams}, topic="t")[0])
    pair = {"key": "password", "value": {"stringValue": SECRET}}
    inner = {"key": "old", "value": {"stringValue": SECRET}}
    maps = [
        {"key": name, "value": {"kvlistValue": {"values": [member]}}}
        for name, member in (("user", pair), ("password", inner))
    ]
    record = {"body": {"kvlistValue": {"values": maps}}, "attributes": [pair, *maps]}
    logs = {"resource": {"attributes": maps}, "scopeLogs": [{"logRecords": [record]}]}
    same(200, b.call("/v1/logs", {"resourceLogs": [logs]}, topic="t")[0])
    bulk = "".join('{"create":{}}\n' + line + "\n" for line in LINES[:2])
    same(200, b.call("/_bulk", bulk, JSON, topic="t")[0])
    same(201, b.call("/i/_doc", LINES[0], JSON, topic="t")[0])
    same(400, b.call("/loki/api/v1/push", '{"streams":[{"password":' + SECRET, JSON, topic="t")[0])
    w3c = f"#Fields: date time cs-password sc-status\n2026-11-23 06:32:30 {SECRET} 200\n"
    refused(
        422,
        "1 stored, 1 rejected: the topic's masks cannot be checked",
        b.call("/api/v1/ingest", w3c, topic="t"),
    )
    same((24, []), (b.end("t"), b.search(SECRET, topic="t")))
    is_nowhere(b)


@scenario("pieces are masked when they are joined, and all refused when they are not")
def _():
    def piece(mark, text):
        return f"2026-11-23T06:32:30.1Z stdout {mark} {text}\n"

    def push(text):
        return b.call("/api/v1/ingest", text, topic="t")

    b = masked()
    b.send("t", piece("P", "kept pass") + piece("P", "word=") + piece("F", SECRET))
    refused(422, "1 stored, 1 rejected", push(piece("F", "before") + piece("P", "password=")))
    refused(422, "join the pieces", push(piece("P", SECRET)))
    refused(422, "1 stored, 1 rejected", push(piece("F", SECRET) + piece("F", "behind")))
    same(
        ["kept password=***", "before", "behind"],
        [line.split(" F ")[1] for line in lines_in(b, "t")],
    )
    documents = [
        {"log": "password=", "logtag": "P", "stream": "stdout"},
        {"log": "whole", "logtag": "F", "stream": "stderr"},
    ]
    bulk = "".join('{"create":{}}\n' + json.dumps(d) + "\n" for d in documents)
    items = b.json("/_bulk", bulk, JSON, topic="t")["items"]
    same([400, 201], [item["create"]["status"] for item in items])
    rest = json.dumps({"log": SECRET, "logtag": "F", "stream": "stdout"})
    refused(422, "join the pieces", push(rest))
    is_nowhere(b)


@scenario("syslog: text, structured data, datagrams, and a message that would be cut")
def _():
    address = "127.0.0.1", free_port()
    b = masked("rollway.syslog.listen=%s:%d" % address, topic="syslog")
    long = "<14>" + "x" * ((256 << 10) - 14) + " password=" + SECRET
    messages = [
        f'<14>1 - web app - - [a@1 password="{SECRET}"] {LINES[2]}',
        long,
        f"<14>password: {SECRET}",
        "<14>last",
    ]
    with socket.create_connection(address) as s:
        s.sendall(
            (
                "".join(m + "\n" for m in messages[:2])
                + "".join(f"{len(m)} {m}" for m in messages[1:])
            ).encode()
        )
    until(lambda: "last" in lines_in(b, "syslog"), "the messages do not come")
    with socket.socket(type=socket.SOCK_DGRAM) as s:
        s.sendto(("<14>" + LINES[3]).encode(), address)
    until(lambda: b.end("syslog") == 4, "the datagram does not come")
    b.says("longer than 256 KiB")
    is_nowhere(b)


@scenario("gRPC: records, a repeated request, and OTLP")
def _():
    def field(number, data):
        return bytes([number << 3 | 2, len(data)]) + data

    b = masked(topic="logs")
    rpc = Calls(b.http)
    for _ in range(2):
        same([0], list(rpc.write("logs", LINES[0].encode(), producer="p", sequence=1).offsets))
    fails(
        "FAILED_PRECONDITION",
        "for others",
        rpc.Produce,
        topic="logs",
        records=[{"value": b"other"}],
        producer="p",
        sequence=1,
    )
    fails("INVALID_ARGUMENT", "binary", rpc.Produce, topic="logs", records=[{"value": BINARY}])
    export = field(1, field(2, field(2, field(5, field(1, LINES[2].encode())))))
    rpc.raw("/opentelemetry.proto.collector.logs.v1.LogsService/Export", export)
    rpc.channel.close()
    same([MASKED[0], MASKED[2]], lines_in(b, "logs"))
    is_nowhere(b)


@scenario("the logging library in each format, and its dead letters")
def _():
    b = masked(max_message_bytes=2000)
    for form in "json", "logfmt", "%d %p %m%k":
        keys = {
            "type": "broker",
            "brokers": b.bootstrap,
            "topic": "t",
            "format": form,
            "spool.dir": here("spool"),
            "compression": "none",
            "close.drain": "60s",
        }
        config = write_file(
            here("logger.conf"), "".join(f"appender.b.{k} = {v}\n" for k, v in keys.items())
        )
        b.rollway(
            "logger",
            "--config",
            config,
            "-t",
            "app",
            stdin=TEXT + LINES[2] + " n=" + "x" * 3000 + "\n",
        )
    until(
        lambda: b.end("t") == 12 and "t.dlq" in b.topics() and b.end("t.dlq") == 3,
        "lines are missing",
    )
    assert all("kept" in line for line in lines_in(b, "t") + lines_in(b, "t.dlq"))
    is_nowhere(b)


@scenario("a queue's dead letters pass the masks of their topic")
def _():
    b = masked(topic="dead")
    b.create("t")
    b.produce("t", 0, batch([LINES[0].encode(), BINARY]))
    reject_all(b, "t")
    until(lambda: b.end("dead") == 2, "no dead letters")
    same([MASKED[0], "***"], lines_in(b, "dead"))
    assert "binary" in headers_of(stored(b, "dead")[1])["rollway.withheld"]


@scenario("a backup has the masks, and a restore applies them to records from before")
def _():
    old = Web(*FEW)
    old.create("t")
    old.write("t", ["deleted"])
    old.rollway("produce", "t", "-z", "zstd", stdin=TEXT)
    old.produce("t", 0, batch([BINARY]))
    old.delete_records("t", 0, 1)
    old.configure("t", **MASKS)
    old.rollway("cluster", "backup", "backup")
    new = Web(*FEW)
    plan = new.try_rollway("cluster", "restore", "backup", "--dry")
    assert plan.returncode == 0 and "t: its masks apply" in plan.stderr, plan
    words = new.rollway("cluster", "restore", "backup", "-y", status=7)
    assert "t: its masks withheld 1 of" in words, words
    assert "t: its records are restored" not in words, words
    new.restart()
    new.send("t", TEXT)
    same(MASKED + ["***"] + MASKED, lines_in(new, "t"))
    same(list(range(1, 10)), [r["offset"] for r in stored(new, "t")])
    is_nowhere(new)


@scenario("the registry tells keys with a schema from numbers and hashes, also for a restore")
def _():
    b = masked("rollway.http.schemas=local")
    b.create("keyed", **MASKS)
    b.create("plain")
    register(b, "keyed-key", record("a"))
    short, as_uuid = framed(1, b"\4ab"), framed(1, b"\x14\x45a\x87bcdefgh")
    hashes = [b"\0\0\x12\x34\x56" + b"h" * 27, b"\1\x9f" + b"h" * 26]
    for topic, wanted, keys in (
        ("t", "NONE", [short, *hashes]), ("keyed", "NONE", hashes),
        ("keyed", "INVALID_RECORD", [short]),
        ("t", "INVALID_RECORD", [as_uuid, framed(1, b"h" * 27), framed(2, b"not known yet")]),
    ):
        for key in keys:
            same(wanted, b.produce(topic, 0, batch([b"text"], key))[0], f"{key} in {topic}")
    for key in as_uuid, *hashes:
        b.produce("plain", 0, batch([b"text"], key))
    b.configure("plain", **MASKS)
    b.rollway("cluster", "backup", "of-keys")
    words = b.rollway("cluster", "restore", "of-keys", "plain", "--suffix", "2", "-y", status=7)
    assert "withheld 1 of" in words, words
    same(["***", "text", "text"], lines_in(b, "plain2"))


@scenario("a restore counts what the cluster's own masks withhold, and leaves the backup whole")
def _():
    b = Web(*FEW)
    names = "t", "t.dlq"
    for name in names:
        b.create(name)
        b.produce(name, 0, batch([BINARY, b"text", BINARY]))
    b.rollway("cluster", "backup", "backup")
    new = Web(*FEW)
    new.create("t", **MASKS)
    words = new.rollway("cluster", "restore", "backup", "-y", status=7)
    for name in names:
        assert f"{name}: its masks withheld 2 of" in words, words
        same(["***", "text", "***"], lines_in(new, name))
    done = new.try_rollway("cluster", "restore", "backup", "t", "t.dlq", "--suffix", "2", "-y")
    assert done.returncode == 0 and "masks" not in done.stderr, done
    same(lines_in(b, "t"), lines_in(new, "t2"))
    new.rollway("topic", "delete", "t.dlq", "-y")
    assert "withheld 2 of" in new.rollway("cluster", "restore", "backup", "t.dlq", "-y", status=7)
    new.rollway("topic", "delete", "t.dlq", "t", "-y")
    new.rollway("cluster", "restore", "backup", "t.dlq", "-y")


@scenario("settings are checked, shown, and kept by tools that do not know them")
def _():
    b = Web()
    for setting, words in ("fields=user.pin", "is a path"), ("patterns=a\n(", "pattern 2"):
        done = b.try_rollway("topic", "create", "t", "-c", "rollway.mask." + setting)
        assert done.returncode and words in done.stderr, done.stderr
    b.rollway("topic", "create", "t", *(f"-c{key}={value}" for key, value in MASKS.items()))
    assert "password,api_key" in b.rollway("topic", "describe", "t", "--configs")
    same([], replace(b, "t", {"retention.ms": "100000"}))
    b.write("t", LINES)
    b.alter(OF_TOPIC, "t", *((key, DELETE, None) for key in MASKS))
    b.write("t", LINES)
    same(MASKED + LINES, lines_in(b, "t"))


@scenario("the owner of a topic cannot change its masks")
def _():
    b = Secured(users=["ann"], clustered=True)
    topic_id = base64.urlsafe_b64encode(b.client().create("t", **MASKS)).decode().rstrip("=")
    b.allow("allow ann all topic t", "allow ann alter-configs cluster")
    ann = b.log_in("ann")
    for key, value in MASKS.items():
        for change in (SET, ""), (DELETE, value), (SUBTRACT, value), (APPEND, "more"):
            same(CLUSTER, ann.alter(OF_TOPIC, "t", (key, *change))[0], change)
            same(CLUSTER, ann.alter(OF_BROKER, "", (f"{key}@topic:{topic_id}", *change))[0])
        same([CLUSTER], replace(ann, "t", {key: ""}))
    same([], replace(ann, "t", {"retention.ms": "100000"}))
    same("NONE", ann.produce("t", 0, LINES)[0])
    is_nowhere(b)


main()
