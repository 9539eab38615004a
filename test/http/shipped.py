"""What shippers send keeps its fields and levels, and their mistakes are reported."""

import gzip
import json
import socket
import time

from kit import free_port, main, rollway, same, scenario, until
from kit.logs import Web
from kit.web import refused

SYSLOG = ("127.0.0.1", free_port())
WRITTEN, WRITTEN_S = "2024-06-25T14:54:28+02:00", 1719320068
READ, READ_S = "2024-06-25T18:00:00Z", 1719338400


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


def filebeat(line: str) -> str:
    return json.dumps({"@timestamp": READ, "log": {"file": {"path": "a"}}, "message": line,
                       "agent": {"type": "filebeat"}})


def docker(line: str, at: str = READ) -> str:
    return json.dumps({"log": line + "\n", "stream": "stdout", "time": at})


def seconds(topic: str) -> list[float]:
    rows = b.search("* | fields _offset, _time_ns", topic=topic)
    return [int(r["fields"]["_time_ns"]) / 10**9
            for r in sorted(rows, key=lambda r: int(r["fields"]["_offset"]))]


def levels(topic: str) -> list[str]:
    return [r["level"] for r in b.records(topic)]


def send_otlp(topic: str, *records: object, **params: str) -> None:
    b.json("/v1/logs", {"resourceLogs": [{"scopeLogs": [{"logRecords": records}]}]}, topic=topic,
           **params)


def send_loki(topic: str, labels: dict[str, str], *lines: str, **params: str) -> None:
    stream = {"stream": labels, "values": [[str(READ_S * 10**9), one] for one in lines]}
    same(204, b.call("/loki/api/v1/push", {"streams": [stream]}, topic=topic, **params)[0])


@scenario("a line's own time wins over the time of reading, if it has a zone")
def _() -> None:
    lines = [f"{WRITTEN} INFO up", json.dumps({"time": WRITTEN, "msg": "up"}),
             json.dumps({"ts": WRITTEN_S, "msg": "up"}), f"time={WRITTEN} msg=up",
             '10.0.0.1 - - [25/Jun/2024:14:54:28 +0200] "GET / HTTP/1.1" 200 5',
             "2024-06-25 14:54:28 INFO no zone", "2200-01-01T00:00:00Z INFO ahead",
             f"INFO the lease ends at time={WRITTEN}"]
    wanted = [WRITTEN_S] * 5 + [READ_S] * 3
    wrappers = [
        filebeat, docker, lambda line: filebeat(docker(line)),
        lambda line: f"{READ} stdout F {line}", lambda line: f"{READ} web1 shop[7]: {line}",
        lambda line: json.dumps({"message": line, "priority": "info", "timereported": READ}),
        lambda line: json.dumps({"@timestamp": READ, "measurement_name": "tail",
                                 "tail": {"value": line}})]
    b.send("read", "\n".join(wrap(line) for wrap in wrappers for line in lines))
    same(wanted * len(wrappers), seconds("read"))
    send_loki("telegraf", {"__name": "tail"}, *(f'n="1" message="{one}" ' for one in lines))
    send_otlp("observed", *({"observedTimeUnixNano": READ_S * 10**9, "body": {"stringValue": one}}
                            for one in lines))
    with socket.create_connection(SYSLOG) as s:
        s.sendall("".join(f"<14>1 {READ} web1 shop - - - {one}\n" for one in lines).encode())
    until(lambda: b.count("syslog") == len(lines), "all messages")
    for topic in ("telegraf", "observed", "syslog"):
        same(wanted, seconds(topic), topic)


@scenario("a time that the sender has chosen stays, and so does a runtime's finer time")
def _() -> None:
    line = f"{WRITTEN} INFO up"
    b.send("chosen", filebeat(line), _time_field="@timestamp")
    send_loki("chosen", {"app": "shop"}, line, f'message="{line}"')
    send_otlp("chosen", {"timeUnixNano": READ_S * 10**9, "body": {"stringValue": line}})
    same([READ_S] * 4, seconds("chosen"))
    fine = "2024-06-25T12:54:28.5Z"
    b.send("finer", "\n".join([docker(line, fine), f"{fine} stdout F {line}",
                               filebeat(f"{fine} stdout F {line}"),
                               filebeat(f"{fine} stdout F no time")]))
    same([WRITTEN_S + 0.5] * 4, seconds("finer"))


@scenario("a stack trace in a backlog has the time of its error")
def _() -> None:
    lines = [f"{WRITTEN} ERROR failed", "java.io.IOException: full", "\tat a.B.c(B.java:7)",
             "2024-06-25 14:54:29 INFO no zone", "\tmore"]
    b.send("trace", "\n".join(map(filebeat, lines)))
    same([WRITTEN_S] * 3 + [READ_S] * 2, seconds("trace"))


@scenario("a digit is a level only if the line shows its scale")
def _() -> None:
    loguru = {"text": "x\n", "record": {"level": {"name": "WARNING", "no": 30}, "message": "slow",
                                        "time": {"repr": "", "timestamp": WRITTEN_S + 0.25}}}
    lines = [loguru, *({"reqId": "a", "level": n, "app": "core"} for n in range(5)),
             {"level": 0}, {"severity": 3}, {"level": 3, "short_message": "x"},
             {"severity": 4, "facility": 1}, {"PRIORITY": "7"}, {"level": 30}]
    wanted = ["warn", "debug", "info", "warn", "error", "fatal", "unknown", "unknown", "error",
              "warn", "debug", "info"]
    b.send("digits", "\n".join(map(json.dumps, lines)))
    b.send("digits", documents(map(json.dumps, lines)))
    same(wanted * 2, levels("digits"))
    same(WRITTEN_S + 0.25, seconds("digits")[0])
    same(1, count("digits", "_msg:=slow"))


@scenario("a sender names the level's field and scale")
def _() -> None:
    lines = ['{"time":"%s","p":%s,"level":"info"}' % (WRITTEN, p) for p in (0, 2, -1, '"warn"')]
    lines += ['{"a":{"q":2}}', '{"level":"debug"}']
    how = {"_level_field": "p,a.q", "_level_scale": "0:debug,2:error"}
    b.send("named-level", "\n".join(lines), **how)
    b.send("named-level", documents(lines), **how)
    send_loki("named-level", {"app": "a"}, *lines, **how)
    send_otlp("named-level", *({"body": {"stringValue": one}} for one in lines), **how)
    b.rollway("pipe", "-", "--to-topic", "named-level", "--level-field", "p,a.q",
              "--level-scale", how["_level_scale"], stdin="\n".join(lines))
    same(["debug", "error", "unknown", "warn", "error", "debug"] * 5, levels("named-level"))
    b.send("scaled", '{"level":30}\nlvl=40 msg=failed\n\tat a.B.c(B.java:7)', _level_scale="python")
    same(["warn", "error", "error"], levels("scaled"))
    refused(400, "0:debug,1:info", b.call("/api/v1/ingest", "a", _level_scale="loud"))


@scenario("an attribute of the resource, the scope and the record keeps all three values")
def _() -> None:
    def region(value: str) -> dict[str, object]:
        return {"attributes": [{"key": "region", "value": {"stringValue": value}}]}

    scopes = [{"logRecords": [region("us"), region("eu")]},
              {"scope": region("asia"), "logRecords": [region("us")]}]
    b.json("/v1/logs", {"resourceLogs": [{"resource": region("eu"), "scopeLogs": scopes}]},
           topic="regions")
    same([["eu", "us"], ["eu"], ["eu", "asia", "us"]],
         [[v for k, v in r["fields"].items() if "region" in k] for r in b.records("regions")])
    same([3, 1, 1], [count("regions", query) for query in (
        "region:=eu", "region_extracted:=us", "region_extracted_extracted:=us")])


@scenario("LogQL finds the fields that a search finds, inside every wrapper")
def _() -> None:
    def ask(topic: str, stages: str) -> tuple[int, bool]:
        answer = b.json("/loki/api/v1/query_range", query='{topic="%s"} %s' % (topic, stages),
                        start=0, end=time.time_ns() + 10**11)
        return sum(len(s["values"]) for s in answer["data"]["result"]), "warnings" in answer

    removed = [docker, filebeat, lambda line: documents([line], log_file_path="/app/cart.log"),
               lambda line: filebeat(docker(line)),
               lambda line: filebeat(f"{READ} stdout F {line}"),
               lambda line: json.dumps({"textPayload": line, "resource": {}})]
    kept = [lambda line: json.dumps({"__CURSOR": "c", "MESSAGE": line}),
            lambda line: f"{READ} web1 shop[7]: {line}", lambda line: f"[pod/web/app] {line}",
            lambda line: filebeat(f"{READ} web1 shop[7]: {line}")]
    for topic, wrappers in (("removed", removed), ("kept", kept)):
        lines = ['{"status":503}', '{"status":200}', "code=503 n=1", "code=200 n=1"]
        b.send(topic, "\n".join(wrap(line) for wrap in wrappers for line in lines))
        for query, stages in (("status:>=500", "| json | status>=500"),
                              ("code:>=500", "| logfmt | code>=500")):
            same((count(topic, query), False), ask(topic, stages), topic + stages)
            same(len(wrappers), count(topic, query))
    same((len(removed), False), ask("removed", '|~ `^{"status":503}$`'))
    same((4, False), ask("removed", '| json | log_file_path="/app/cart.log"'))
    same((2, False), ask("removed", '| json | line_format "{{.log}}" | logfmt | log=~"code=5.*"'))
    same((0, True), ask("removed", '|= "cart.log"'))
    same((8, False), ask("kept", '|= "shop[7]"'))


@scenario("Filebeat's modules find the processors that they ask for")
def _() -> None:
    [node] = b.json("/_nodes/ingest")["nodes"].values()
    same([{"type": "geoip"}, {"type": "user_agent"}], node["ingest"]["processors"])


b = Web("log.retention.ms=-1", "rollway.syslog.listen=%s:%d" % SYSLOG)
main(shared=True)
