"""Each route's statuses, judged by what its shippers do with them (docs/logs/ingestion.md)."""

import json
import select

from kit import main, same, scenario
from kit.logs import Web

# After which of our statuses a shipper sends its request again, by default.
REPEATS = {
    "Vector": {429, 503},
    "Fluent Bit": {429, 503},
    "Fluentd": {503},
    "Logstash": {429, 503},
    "OpenTelemetry Collector": {429, 503},
    "syslog-ng": {400, 413, 415, 429, 503},
}
OF_LINES = set(REPEATS) - {"OpenTelemetry Collector"}


def as_loki(lines):
    return {"streams": [{"stream": {"app": "shop"}, "values": [["0", line] for line in lines]}]}


def as_otlp(lines):
    records = [{"body": {"stringValue": line}} for line in lines]
    return {"resourceLogs": [{"scopeLogs": [{"logRecords": records}]}]}


def as_bulk(lines):
    return "".join('{"create":{}}\n{"message":"%s"}\n' % line for line in lines)


def status_when_busy(b, path):
    head = f"POST {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2000000\r\n\r\n"
    senders = [b.connect() for _ in range(6)]
    for s in senders:
        s.sendall(head.encode() + b"x" * 1999999)
    answer = select.select(senders, [], [], 60)[0][0].recv(1000)
    for s in senders:
        s.close()
    assert b"Retry-After: " in answer, answer
    return int(answer.split()[1])


@scenario("lines", "/api/v1/ingest", "\n".join, OF_LINES, (503, 422, 503))
@scenario("lines, as for VictoriaLogs", "/insert/jsonline", "\n".join, OF_LINES, (503, 422, 503))
@scenario("Loki", "/loki/api/v1/push", as_loki, {"Vector", "Fluent Bit"}, (503, 400, 429))
@scenario("OTLP", "/v1/logs", as_otlp, {"OpenTelemetry Collector"}, (503, 200, 429))
@scenario("Elasticsearch", "/_bulk", as_bulk, {"Vector", "Logstash"}, (503, 200, 429))
def _(path, encode, shippers, wanted):
    body = encode(["first", "x" * 2000, "last"])
    with Web("auto.create.topics.enable=false", "rollway.ingest.request.max.bytes=2097152") as b:
        no_topic = b.call(path, body)[0]
        b.create("logs", max_message_bytes=1000)
        partly_stored = b.call(path, body)[0]
        same(2, b.count("logs"))
        busy = status_when_busy(b, path)
    same([], [s for s in shippers if not {no_topic, busy} <= REPEATS[s]], "who loses lines")
    same([], [s for s in shippers if partly_stored in REPEATS[s]], "who doubles lines")
    same(wanted, (no_topic, partly_stored, busy))


@scenario("GET / tells Ruby's client of Elasticsearch a version, and curl the paths")
def _():
    with Web() as b:
        of_ruby = {"Accept": "*/*", "Content-Type": "application/json"}
        same("8.9.0", json.loads(b.call("/", None, of_ruby)[1])["version"]["number"])
        assert b"/metrics" in b.call("/", None, {"Accept": "*/*"})[1]


main()
