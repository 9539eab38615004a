"""What shippers send keeps its fields and levels, and their mistakes are reported."""

import gzip
import json

from kit import main, rollway, same, scenario
from kit.logs import Web
from kit.web import refused


def documents(lines, **members):
    return "\n".join(json.dumps({**members, "log": line}) for line in lines)


def count(topic, query):
    return len(b.search(query, topic=topic))


@scenario("a wrapped line has the fields, level and service of the bare line")
def _():
    lines = ["Nov 23 06:32:30 web1 sshd[7]: failed for user=bob",
             '<11>1 2024-06-25T12:54:28Z web1 shop 7 ID1 [a@1 b="c"] no disk',
             'Nov 23 06:32:30 web1 nginx: 10.0.0.1 - - [25/Jun/2024:12:54:28 +0000] '
             '"GET /a HTTP/1.1" 200 5',
             'level=warn service=pay msg="slow took=3s"',
             '{"level":"info","app":"cart","msg":"calling service=db"}']
    b.send("bare", "\n".join(lines))
    b.send("wrapped", documents(lines))
    for bare, wrapped in zip(b.records("bare"), b.records("wrapped"), strict=True):
        for name in bare["fields"].keys() - {"topic", "time"}:  # nginx's line has two times
            same(bare["fields"][name], wrapped["fields"].get(name), name)
        same(bare["level"], wrapped["level"])
    same(1, count("wrapped", "service_name:=sshd pid:=7"))
    piped = rollway("pipe", "-", "--where", "host == web1", stdin=documents(lines))
    same(3, len(piped.splitlines()))


@scenario("without a known stream, only stack traces inherit a level")
def _():
    error = "2024-06-25 12:54:28 ERROR failed"
    trace = [error, "java.io.IOException: full", "\tat a.B.c(B.java:7)", "goroutine 1 [running]:",
             "main.main()", "\t/src/main.go:8"]
    lines = [*trace, "GET /health 200", error, "Nov 23 06:32:30 web1 cron[7]: started", error,
             "- 1117838570 2005.06.03 R02-M1 RAS KERNEL FATAL no memory"]
    for topic, members, level in (("mixed", {}, "unknown"), ("one", {"file": "a.log"}, "error")):
        b.send(topic, documents(lines, **members))
        same(["error"] * len(trace) + [level, "error", "unknown", "error", "fatal"],
             [r["level"] for r in b.records(topic)])


@scenario("_msg_field and VL-Msg-Field choose the message")
def _():
    line = json.dumps({"message": "other", "event": {"text": "ERROR no disk n=1"}})
    b.send("named", line, _msg_field="missing,event.text")
    b.send("named", line + '\n{"msg":"usual"}', {"VL-Msg-Field": "event.text"})
    same(2, count("named", '_msg:="ERROR no disk n=1" level:error n:=1'))
    same((1, 0), (count("named", "_msg:=usual"), count("named", "missing")))
    same(line, b.lines("named")[0])
    streams = b.json("/loki/api/v1/query_range", query='{topic="named"}')
    assert "msg_field" not in json.dumps([streams, b.records("named")[0]["fields"]]), streams


@scenario("the attribute topic is topic_extracted")
def _():
    record = {"attributes": [{"key": "topic", "value": {"stringValue": "orders"}}]}
    b.json("/v1/logs", {"resourceLogs": [{"scopeLogs": [{"logRecords": [record]}]}]}, topic="otlp")
    same(1, count("otlp", "topic_extracted:=orders"))


@scenario("routes for text reject protobuf, but not mislabelled text or control characters")
def _():
    message, protobuf = b"\n\x06\x12\x04\x12\x02\x10\x09", {"Content-Type": "application/protobuf"}
    for path in ("/api/v1/ingest", "/_bulk", "/app/_doc"):
        for body in (message, gzip.compress(message)):
            refused(415, "/v1/logs", b.call(path, body, protobuf, topic="text"))
    b.send("text", gzip.compress(b"text"), protobuf)
    b.send("text", "8=FIX.4.2\x019=5\x01")
    same(2, b.count("text"))


@scenario("a client that keeps resending a body is reported")
def _():
    for line in "abcaa":
        assert "resending" not in b.log()
        b.send("resent", line * 1000)
    b.says("keeps resending.*times=3")


b = Web("log.retention.ms=-1")
main(shared=True)
