"""Lines in wrappers are unwrapped, joined by stream, and then read. So are other servers' logs."""

import json
import socket
import time

from kit import free_port, main, rollway, same, scenario, until
from kit.logs import Web
from kit.web import refused

SYSLOG = ("127.0.0.1", free_port())
AT = "2024-06-25T12:54:28.1Z"
TRACE = ["2024-06-25 12:54:28 ERROR failed", "java.io.IOException: full", "\tat a.B.c(B.java:7)"]
CUT = 16384


def cri(pod, text, is_piece=False):
    return "%s %s %s %s" % (AT, {"a": "stdout", "b": "stderr"}[pod], "FP"[is_piece], text)


def docker(pod, text, is_piece=False):
    log = text + "\n" * (not is_piece)
    return json.dumps({"log": log, "stream": "stdout", "attrs": {"tag": pod}, "time": AT})


def journal(pod, text, is_piece=False):
    mark = {"CONTAINER_PARTIAL_MESSAGE": "true"} if is_piece else {}
    head = {"__REALTIME_TIMESTAMP": "1719320068100000", "PRIORITY": "6", "CONTAINER_ID": pod}
    return json.dumps({**head, **mark, "MESSAGE": text})


def fluent_bit(pod, text, is_piece=False):
    head = {"time": AT, "stream": "stdout", "logtag": "FP"[is_piece]}
    return json.dumps({**head, "log": text, "kubernetes": {"pod_name": pod}})


def filebeat(pod, text, is_piece=False):
    head = {"@timestamp": AT, "log": {"file": {"path": pod}}, "agent": {"type": "filebeat"}}
    return json.dumps({**head, "message": cri("a", text, is_piece)})


WRAPPERS = (cri, docker, journal, fluent_bit, filebeat)


def as_lines(topic, lines, **params):
    b.send(topic, "\n".join(lines), **params)


def as_bulk(topic, lines, **params):
    body = "".join('{"create":{}}\n%s\n' % one for one in lines)
    same(False, b.json("/_bulk", body, topic=topic, **params)["errors"])


def as_loki(topic, lines, labels=None, **params):
    stream = {"stream": labels or {}, "values": [["0", one] for one in lines]}
    same(204, b.call("/loki/api/v1/push", {"streams": [stream]}, topic=topic, **params)[0])


def as_otlp(topic, lines, **params):
    logs = [{"logRecords": [{"body": {"stringValue": one}} for one in lines]}]
    same({}, b.json("/v1/logs", {"resourceLogs": [{"scopeLogs": logs}]}, topic=topic, **params))


def found(topic, query):
    return sorted(r["offset"] for r in b.search(query, topic=topic))


def pieces(wrap, pod, line):
    return [wrap(pod, line[i:][:CUT], i + CUT < len(line)) for i in range(0, len(line), CUT)]


@scenario("the pieces of a long line are one line, "
          "whatever wraps them and whichever door they take")
def _():
    line = json.dumps({"body": "x" * 33000, "level": "error", "user": "bob", "password": "SECRET"})
    for door in (as_lines, as_bulk, as_loki, as_otlp):
        lines = []
        for wrap in WRAPPERS:
            first, *rest = pieces(wrap, "a", line)
            lines += [first, wrap("b", "between"), *rest]
        door(door.__name__, lines, ignore_fields="password")
        same([1, 3, 5, 7, 9], found(door.__name__, "level:error user:=bob"), door.__name__)
        same(10, b.count(door.__name__))
        assert "SECRET" not in str(b.lines(door.__name__))


@scenario("a line that its shipper has joined still has the mark of a piece, and is whole")
def _():
    whole = ["x" * 20000, "short", "x" * (CUT + 1)]
    cut = ["x" * CUT, "x" * 2 * CUT, "x" * (CUT // 2), "x" * (CUT - 1) + "\ufffd"]
    for topic, member, mark in (("p", "log", {"_p": "P"}), ("v", "message", {"_partial": True})):
        head = {"stream": "stdout", "kubernetes": {"pod_name": "a"}}
        pairs = [({**mark, member: text}, {member: "next"}) for text in whole + cut]
        as_bulk(topic, [json.dumps({**head, **one}) for pair in pairs for one in pair])
        wanted = [n for text in whole for n in (len(text), 4)] + [len(text) + 4 for text in cut]
        same(wanted, [len(json.loads(one)[member]) for one in b.lines(topic)], topic)


@scenario("a character that is cut in two is whole again")
def _():
    head, tail = b"caf\xc3", b"\xa9 au lait"
    b.send("cut", cri("a", "", True).encode() + head + b"\n" + cri("a", "").encode() + tail)
    as_lines("cut", [journal("a", list(head), True), journal("a", list(tail))])
    same([cri("a", "café au lait")], b.lines("cut")[:1])
    same([0, 1], found("cut", '"café au lait"'))


@scenario("pieces that can not be joined are stored")
def _():
    as_loki("apart", [cri("a", "one ", True), cri("a", "two", True)], {"pod": "p"})
    (record,) = b.records("apart")
    same((cri("a", "one two", True), "p"), (record["line"], record["labels"]["pod"]))
    b.create("small", max_message_bytes=40000)
    as_lines("small", pieces(cri, "a", "x" * 5 * CUT))
    same([2 * CUT, 2 * CUT, CUT], [one.count("x") for one in b.lines("small")])
    as_bulk("many", [fluent_bit(str(pod), "x", True) for pod in range(100) for _ in "12"])
    same(["xx"] * 100, [json.loads(one)["log"] for one in b.lines("many")])


SECRETS = (
    '{"a":"x y","password":"## \\"#","u": {"pin": 999, "n": 1},"z":"end"}',
    '{"a":"x y","password":{"k":["#}",{"l":"#"}],"m":"#"},"z":"end","u":{"pin":"##"}}',
    '{"a":"x y","msg":"{\\"password\\":\\"# #\\"}","z":"end"}',
)


@scenario("ignore_fields rejects every piece of a line that is not joined")
def _():
    def push(topic, *lines):
        return b.call("/api/v1/ingest", "\n".join(lines), topic=topic, ignore_fields="password")

    for wrap in (cri, journal, fluent_bit, filebeat):
        topic = "cut" + wrap.__name__
        refused(422, "1 stored, 1 rejected", push(topic, wrap("a", "a=1"), wrap("a", "pass", True)))
        refused(422, "ignore_fields cannot be applied", push(topic, wrap("a", "word=#", True)))
        refused(422, "1 stored, 1 rejected", push(topic, wrap("a", "## z=2"), wrap("a", "next")))
        same([wrap("a", "a=1"), wrap("a", "next")], b.lines(topic))
    body = '{"create":{}}\n%s\n' % fluent_bit("a", "password=#", True)
    (item,) = b.json("/_bulk", body, topic="cutbulk", ignore_fields="password")["items"]
    assert "ignore_fields" in item["create"]["error"]["reason"], item
    b.create("parts", max_message_bytes=40000)
    refused(422, "0 stored", push("parts", *pieces(cri, "a", "password=" + "#" * 3 * CUT)))


@scenario("the end of JSON whose beginning went elsewhere is rejected")
def _():
    ends = "\n".join(cri("a", line[i:]) for line in SECRETS for i in range(1, len(line)))
    answer = b.call("/api/v1/ingest", ends, topic="ends", ignore_fields="password,u.pin")
    refused(422, "join the pieces", answer)
    same([], [one for one in b.lines("ends") if "#" in one or "99" in one])
    whole = ['got {"a":1,"b":{}}', 'User{roles: {"a":1,"b":2}}', "  }", '  "a": {}', "at {x}", "}"]
    whole += ['up{job="a"}', 'x={"a":1,"b":2}', '{:a=>"x", :b=>{"c"=>1}}', "expected }", '"q" ${x}']
    as_lines("whole", [cri("a", one) for one in whole], ignore_fields="password")
    same([cri("a", one) for one in whole], b.lines("whole"))


@scenario("a stack trace stays with its own stream, and has its level")
def _():
    for door in (as_lines, as_bulk):
        for wrap in WRAPPERS:
            topic = wrap.__name__ + door.__name__
            other = wrap("b", "2024-06-25 12:54:28 INFO served")
            lines = [wrap("a", TRACE[0]), other, wrap("a", TRACE[1]), wrap("a", TRACE[2])]
            door(topic, lines + [wrap("a", "2024-06-25 12:54:29 INFO next")])
            for query in ("failed | context entry", "java:7 | context entry", "level:error"):
                same([0, 2, 3], found(topic, query), topic + " " + query)
            same([1], found(topic, "served | context entry"), topic)
            if door is as_lines:
                got = rollway("pipe", "-", "--where", "level = error", stdin="\n".join(lines))
                same([lines[0], *lines[2:]], got.splitlines(), topic)


@scenario("labels tell streams apart, but not by their level")
def _():
    as_loki("pods", TRACE[:1], {"pod": "pay", "level": "error"})
    as_loki("pods", ["2024-06-25 12:54:28 INFO served"], {"pod": "web"})
    as_loki("pods", TRACE[1:], {"pod": "pay"})
    same([0, 2, 3], found("pods", "failed | context entry"))
    same([1], found("pods", "served | context entry"))
    as_lines("labelled", [TRACE[0] + " app=pay", *TRACE[1:]], _stream_fields="app")
    same([0, 1, 2], found("labelled", "failed | context entry"))


@scenario("on the syslog port too, a line's own level comes first")
def _():
    with socket.create_connection(SYSLOG) as s:
        s.sendall(b"<11>1 - h a - - - level=info msg=up\n<11>1 - h a - - - cannot read info: x\n")
    until(lambda: b.count("syslog") == 2, "two messages")
    got = [(r["level"], r["fields"].get("syslog_severity")) for r in b.records("syslog")]
    same([("info", "error"), ("error", None)], got)


@scenario("HAProxy, AWS and IIS have the fields and times of access logs")
def _():
    lately = time.strftime("%F %T", time.gmtime(time.time() - 7200))
    lines = [
        "Jun 25 12:54:28 lb haproxy[2]: 10.0.0.5:4 [25/Jun/2024:12:54:28.063] web api/a 0/0/0/1/1 "
        '503 18 - - ---- 2/2/0/0/0 0/0 "GET /a HTTP/1.1"',
        "https 2024-06-25T12:54:28.186641Z app/lb/5 10.0.0.5:4 10.0.0.1:80 0.0 0.1 0.0 503 503 3 6 "
        '"GET https://shop:443/a HTTP/1.1" "curl/8" - -',
        lately + " 10.0.0.1 GET /a - 443 - 10.0.0.5 curl/8 - 503 0 0 15",
        "#Fields: date time c-ip sc-status cs-uri-stem cs(Cookie)",
        lately + " 10.0.0.5 503 /a -",
    ]
    as_lines("access", lines)
    same([0, 1, 2, 4], found("access", "status:>=500 ip:10.0.0.0/29 path:=/a"))
    same([1], found("access", "elb:* _time:2024-06-25"))
    same([2, 4], found("access", "status:503 _time:[now-3h, now-1h)"))
    secret = "%s\n%s 10.0.0.5 503 /a SECRET" % (lines[3], lately)
    refused(422, "ignore_fields", b.call("/api/v1/ingest", secret, ignore_fields="cookie"))
    as_lines("query", ["#Fields: date time cs-uri-query", lately + " pin=#"], ignore_fields="pin")
    same([], found("query", '"pin="'))
    names = "date time s-ip cs-method cs-uri-stem cs-uri-query s-port cs-username c-ip a b"
    as_lines("alike", ["#Fields: %s sc-status sc-bytes cs-bytes time-taken" % names, lines[2]])
    same(([1], []), (found("alike", "status:503 bytes:0"), found("alike", "substatus:*")))


@scenario("an entry of MySQL's slow log has one time, and is shown as a whole")
def _():
    entry = ["# User@Host: a[a] @  [10.0.0.5]", "# Query_time: %d.5", "SET timestamp=1;", "do %d;"]
    first, second = ("\n".join(entry) % (n, n) for n in (1, 15))
    as_lines("slow", ["# Time: 2024-06-25T12:54:28.100000Z", first, second])
    same(9, len(found("slow", "_time:2024-06-25")))
    same([5, 6, 7, 8], found("slow", "Query_time:>10 | context entry"))


@scenario('LogQL finds lines without a level by level="unknown"')
def _():
    as_lines("levels", ['{"level":"warn"}', '{"msg":"none"}', '{"level":"info"}'])
    for condition, wanted in (
        ('level="unknown"', 1),
        ('level!="unknown"', 2),
        ('level=~"warn|unknown"', 2),
        ('level=""', 1),
        ('level=~".+"', 2),
    ):
        for query in ('{topic="levels",%s}', '{topic="levels"} | json | %s'):
            data = b.json("/loki/api/v1/query_range", query=query % condition)["data"]
            same(wanted, sum(len(s["values"]) for s in data["result"]), query % condition)


@scenario("a valid query that finds nothing gets an empty answer, with advice beside it")
def _():
    def last_line(route, query):
        status, body = b.call("/api/v1/" + route, query=query, topic="advice")
        same(200, status, query)
        return json.loads(body.splitlines()[-1])

    as_lines("advice", ['{"@level":"info","index":"orders"}'])
    assert "advice" not in last_line("search", "@level:info")
    assert "advice" not in last_line("search", "index=orders | count")
    assert "no @" in last_line("search", "@level:error")["advice"]
    assert "no @" in last_line("fields", "@level:error")["advice"]
    assert "Splunk" in last_line("search", "index=payments | count")["advice"]
    for query in ("index=payments", "index=payments | count"):
        with b.open("/api/v1/search", query=query, topic="advice", format="csv") as response:
            assert "Splunk" in response.headers["Rollway-Advice"]
    assert "fuzzy" in last_line("search", "info OR eror~")["advice"]


@scenario("SQL that may be text gets its advice beside matches too")
def _():
    as_lines("sql", ["user=bob app=web", "app=db"])
    for query, n, advice in (("user IS NULL", 1, "user:*"), ("NOT (user is null)", 2, "user:*"),
                             ("db OR user is not null|count", 1, "user:*"),
                             ("db OR SELECT a FROM logs", 1, "SQL is not supported")):
        with b.open("/api/v1/search", query=query, topic="sql") as response:
            end = json.loads(response.read().splitlines()[-1])
            same(n, end["matches"], query)
            assert advice in end["advice"] and advice in response.headers["Rollway-Advice"]
    assert b"advice" not in b.call("/api/v1/search", query='db OR "a IS NULL"', topic="sql")[1]


b = Web("log.retention.ms=-1", "rollway.syslog.listen=%s:%d" % SYSLOG)
main(shared=True)
