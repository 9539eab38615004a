#!/usr/bin/python3
"""Routes for HTTP, OTLP and syslog, searches that cover them, and the age of segments."""

import json
import random
import socket
import time

from kit import batch, free_port, here, main, options, same, scenario, spawn, text_of, until
from kit.logs import Web
from kit.permits import CLUSTER
from kit.requests import OF_TOPIC, SET
from kit.secured import Secured, basic
from kit.web import refused
from routed import ROUTES, TOPICS, all_of, body, line, records, sample, stored, values
from routed import with_routes

JSON = {"Content-Type": "application/json"}
DAY_MS = 86400000


def found(b, query, headers=(), **params):
    status, text = b.call("/api/v1/search", None, headers, query=query, **params)
    same(200, status, text)
    return sorted(r["line"] for r in map(json.loads, text.splitlines()) if "line" in r)


def send_syslog(address, *messages):
    with socket.create_connection(address) as s:
        s.sendall(body(messages).encode())


@scenario("each line is stored once, in the topic of the first route that it matches")
def _():
    b, wanted = with_routes(Web()), sample()
    b.send("logs", body(all_of(wanted)))
    same(wanted, stored(b))
    trace = ["2026-01-01 ERROR boom", "\tat Shop.pay(Shop.java:1)"]
    b.send("logs", body(trace))
    same(wanted["errors"] + trace, values(b, "errors"))
    b.write("logs", wanted["debug"])
    same(wanted["logs"] + wanted["debug"], values(b, "logs"), "a Kafka producer is not routed")
    b.configure("errors", rollway_routes="* -> debug")
    b.rollway("topic", "routes", "logs", "tick -> logs", "* -> errors")
    b.send("logs", "level=debug tick\nlast\n")
    same(["level=debug tick", "last"], [values(b, topic)[-1] for topic in ("logs", "errors")])


@scenario("a route takes the lines that a search with its filter finds")
def _():
    some, b = random.Random(1), Web()
    forms = ["2026-01-01 10:00:00 {0} {1} {2}", "\x1b[31m{0}\x1b[0m {1} {2}", "\tat {1}({2})",
             '{{"level":"{0}","msg":"{1}","n":"{2}"}}', 'level={0} team={1} n="{2}"',
             '{{"log":"{0} team={1} {2}\\n","stream":"stderr"}}', "{1} {2} " + "x" * 900]
    words = "shop", "Shop", "workshop", "sh\\u006fp", "audit trail", "audit", "hr"
    lines = [some.choice(forms).format(some.choice(["DEBUG", "info", "ERROR", "loud"]),
                                       some.choice(words), i) for i in range(2000)]
    filters = ["team:shop level:error", '"audit trail"', "level:debug", "shop OR n:<50",
               "level:>=error", "hr ~'[13]5'"]
    for i in range(len(filters)):
        b.create(f"t{i}")
    b.create("logs", rollway_routes="\n".join(f"{f} -> t{i}" for i, f in enumerate(filters)))
    for labels in "", "env=prod":
        for topic in "logs", "all":
            b.send(topic, body(lines), extra_fields=labels)
    for i, one in enumerate(filters):
        wanted = found(b, f"topic:all ({one})" + "".join(f" NOT ({f})" for f in filters[:i]))
        assert wanted, one
        same(wanted, found(b, f"topic:t{i}"), one)


@scenario("Loki's labels, OTLP's attributes, bulk documents and syslog are routed")
def _():
    address = "127.0.0.1", free_port()
    b = with_routes(Web("rollway.syslog.listen=%s:%d" % address, "rollway.syslog.topic=logs"))
    streams = [{"stream": {"team": t}, "values": [["0", "loki " + t]]} for t in ("shop", "hr")]
    same(204, b.call("/loki/api/v1/push", json.dumps({"streams": streams}), JSON)[0])
    team = {"key": "team", "value": {"stringValue": "shop"}}
    entries = [{"body": {"stringValue": "otlp debug"}, "severityNumber": 5},
               {"body": {"stringValue": "otlp shop"}, "attributes": [team]}]
    logs = {"resourceLogs": [{"scopeLogs": [{"logRecords": entries}]}]}
    same(200, b.call("/v1/logs", json.dumps(logs), JSON)[0])
    same(200, b.call("/_bulk", body(['{"create":{}}', line("bulk", "error")]), JSON)[0])
    send_syslog(address, "<11>1 - web app - - - syslog error", "<14>1 - web app - - - syslog info")
    wanted = {"logs": ["loki hr", "syslog info"], "shop": ["loki shop", "otlp shop"],
              "debug": ["otlp debug"], "errors": [line("bulk", "error"), "syslog error"]}
    until(lambda: stored(b) == wanted, lambda: stored(b))


@scenario("a routed line gets the masks of both topics, also in the parts that are copied from it")
def _():
    address = "127.0.0.1", free_port()
    b = with_routes(
        Web("rollway.syslog.listen=%s:%d" % address, "rollway.syslog.topic=logs"),
        logs={"rollway_mask_fields": "password"},
        shop={"rollway_mask_fields": "pin"},
        errors={"rollway_mask_fields": "pin", "rollway_mask_patterns": r"card=\K\d+"},
    )
    b.send("logs", "level=error password=p1 pin=p2 card=4711\nlevel=info password=p3 pin=p4\n",
           _stream_fields="card")
    same(["level=error password=*** pin=*** card=***"], values(b, "errors"))
    same(["level=info password=*** pin=p4"], values(b, "logs"))
    same([], found(b, "topic:errors 4711"))
    send_syslog(address, '<11>1 - web app - - [a@1 pin="p5"] password=p6')
    until(lambda: b.end("errors") == 2, "the message does not come")
    same(("password=***", []), (values(b, "errors")[1], found(b, "topic:errors p5")))
    piece = "2026-01-01T00:00:00Z stderr P ERROR pin="
    refused(422, "piece of a longer line", b.call("/api/v1/ingest", piece + "\n"))
    columns = "#Fields: date time cs-method team pin\n2026-01-01 00:00:00 GET shop 1234\n"
    refused(422, "column", b.call("/api/v1/ingest", columns))
    same((2, 0), (b.end("errors"), b.end("shop")))


@scenario("a line keeps its time if the chosen topic's retention allows it")
def _():
    b = with_routes(Web(), debug={"retention_ms": DAY_MS}, errors={"retention_ms": 365 * DAY_MS})
    now = int(time.time() * 1000)
    b.send("logs", body([line("old", "error", ts=now - 30 * DAY_MS),
                         line("old", "debug", ts=now - 2 * DAY_MS)]))
    same(now - 30 * DAY_MS, records(b, "errors")[0]["timestamp"])
    assert records(b, "debug")[0]["timestamp"] >= now


@scenario("while a line's topic cannot take it, nothing of the request is stored")
def _():
    b, wanted = with_routes(Web()), sample()
    b.delete("errors")
    refused(503, "routed to topic 'errors': it does not exist",
            b.call("/api/v1/ingest", body(all_of(wanted))))
    b.create("errors", cleanup_policy="compact")
    refused(503, "it is compacted", b.call("/api/v1/ingest", body(all_of(wanted))))
    same([0] * 4, [b.end(topic) for topic in TOPICS])
    b.send("logs", body(wanted["debug"]))


@scenario("a route gives a sender no right to write, and a reader no right to read")
def _():
    address = "127.0.0.1", free_port()
    b = with_routes(Secured("rollway.syslog.listen=%s:%d" % address, "rollway.syslog.topic=logs",
                            "rollway.syslog.user=ann", users=["ann"], anonymous_admin=True))
    wanted, ann = sample(), basic("ann")
    b.allow(*(f"allow ann all topic {topic}" for topic in ("logs", "debug", "errors")))
    refused(503, "topic 'shop': the sender may not write",
            b.call("/api/v1/ingest", body(all_of(wanted)), ann))
    same([0] * 4, [b.end(topic) for topic in TOPICS])
    send_syslog(address, "<14>team=shop forged", "<14>allowed")
    b.says("may not write to the topic of its route")
    same({"logs": ["allowed"], "shop": [], "debug": [], "errors": []}, stored(b))
    b.allow("allow ann write topic shop")
    b.send("logs", body(all_of(wanted)), ann)
    everything = all_of(wanted) + ["allowed"]
    same(sorted(everything), found(b, "topic:logs", basic("admin")))
    same(sorted(set(everything) - set(wanted["shop"])), found(b, "topic:logs", ann))
    with b.log_in("ann") as c:
        same(CLUSTER, c.alter(OF_TOPIC, "logs", ("rollway.routes", SET, "* -> debug"))[0])


@scenario("a query that names a topic covers the lines that were routed from it, and no others")
def _():
    b, wanted, other = with_routes(Web()), sample(), sample(" of another")
    b.create("sys-logs", rollway_routes="\n".join(ROUTES))
    b.send("logs", body(all_of(wanted)))
    b.send("sys-logs", body(all_of(other)))
    b.send("errors", "direct\n")
    mine = sorted(all_of(wanted))
    same(mine, found(b, "topic:logs"))
    same(mine, found(b, "*", topic="logs"))
    same(mine, found(b, "topic:~'^l'"))
    same(mine, found(b, "service_name:=logs"))
    same(sorted(all_of(other) + ["direct"]), found(b, "-topic:logs"))
    same(sorted(set(mine) - set(wanted["debug"])), found(b, "topic:logs -topic:debug"))
    same(wanted["logs"][:1], found(b, "topic:logs _offset:0"))
    same([], found(b, "sys"), "the label of a routed line is none of its words")
    same(len(mine), b.count("logs"))
    result = b.json("/loki/api/v1/query", query='sum(count_over_time({topic="logs"}[1h]))',
                    time=int(time.time()) + 60)
    same(str(len(mine)), result["data"]["result"][0]["value"][1])


@scenario("a search that follows goes on at its position when routes change")
def _():
    def rows(answer):
        return (json.loads(text) for text in iter(answer.readline, b""))

    b = Web()
    b.create("logs")
    b.create("debug")
    with b.open("/api/v1/search", query="topic:logs", follow=1) as answer:
        position = next(r for r in rows(answer) if r["type"] == "position")["position"]
        b.configure("logs", rollway_routes="level:debug -> debug")
        b.send("logs", "level=debug tick\n")
        assert "routes have changed" in str(list(rows(answer))[-1])
    with b.open("/api/v1/search", query="topic:logs", follow=1, position=position) as answer:
        same("level=debug tick", next(r for r in rows(answer) if "line" in r)["line"])
    b.create("errors")
    words = [options.program, "search", "topic:logs", "--follow", "-n", 9]
    follower = spawn(words, here("out"), env=b.aim())
    until(lambda: "tick" in text_of(here("out")), "the command does not follow")
    b.configure("logs", rollway_routes="level:error -> errors")
    b.send("logs", "level=error boom\n")
    until(lambda: "boom" in text_of(here("out")), lambda: text_of(here("out")))
    follower.kill()


@scenario("the command shows, tries and checks routes")
def _():
    def routes(*words, **how):
        return json.loads(b.rollway("topic", "routes", "logs", *words, "--json", **how))

    b, wanted = with_routes(Web()), sample()
    same(list(ROUTES), ["{filter} -> {topic}".format(**r) for r in routes()])
    tried = routes("--dry", "-", stdin=body(all_of(wanted)))
    same([(t, one) for t in TOPICS for one in wanted[t]], [(r["topic"], r["line"]) for r in tried])
    same([None, None, 1, 1, 2, 3], [r["route"] for r in tried])
    same("new", routes('"a->b" env:prod -> new', "--dry=-", "--label", "env=prod",
                       stdin="a->b\n")[0]["topic"])
    for text, words in (
        ("level:debug", "FILTER -> TOPIC"), ("(a -> debug", "route 1: character"),
        ("a | count -> debug", "only a filter"), ("a OR _time:1h -> debug", "_time"),
        ("# note\n\n* -> debug\n* -> __consumer_offsets", "route 2: only brokers"),
        ("* -> a b", "route 1"), ("a -> debug\n" * 65, "at most 64 routes"),
        ("\n".join(f"a -> t{i}" for i in range(16)), "at most 15 topics"),
    ):
        error, why = b.alter(OF_TOPIC, "logs", ("rollway.routes", SET, text))
        assert error == "INVALID_CONFIG" and words in why, (text, why)
    b.rollway("topic", "routes", "logs", "* -> missing", status=5)
    b.create("table", cleanup_policy="compact")
    b.rollway("topic", "routes", "logs", "* -> table", status=1)
    same(len(ROUTES), len(routes()))
    same(([], []), (routes("--clear"), routes()))


@scenario("a topic of logs starts a segment after a tenth of its retention, unless an age is set")
def _():
    def segments(broker, topic, is_routed=False, **keys):
        broker.create(topic, retention_ms=3 * DAY_MS, **keys)
        if is_routed:
            mark = "rollway.search.detected"
            until(lambda: b.describe(OF_TOPIC, topic, [mark])[1][mark]["value"] == "true", mark)
            b.stop()  # every shard then has the mark
            b.start()
        for hours in 20, 14, 12, 6, 0:
            broker.produce(topic, 0, batch([b"x"], timestamps=[now - hours * 3600000]))
        return len(broker.segments(topic))

    b, now = Web(), int(time.time() * 1000)
    same(3, segments(b, "app-logs"))
    same(3, segments(b, "indexed", rollway_search="on"))
    same(1, segments(b, "orders"))
    b.configure("app-logs", rollway_routes="level:debug -> routed")
    same(3, segments(b, "routed", is_routed=True))
    same(1, segments(b, "own-logs", segment_ms=7 * DAY_MS))
    same(1, segments(Web("log.roll.hours=168"), "app-logs"))


main()
