"""What LogQL and alert rules see of collected lines: rules.py ROLLWAY"""

import itertools
import json
import os
import time
from datetime import datetime
from zoneinfo import ZoneInfo

from kit import here, main, same, scenario, until, write_file
from kit.alerts import becomes, group, put
from kit.collector import Collector, append
from kit.logs import Web

broker, topics = Web(), itertools.count()
FAILED, PAID = '{"status":500,"msg":"failed"}', '{"status":200,"msg":"paid"}'
LOG = "logs/app.log"


def clock(ago=0, zone="UTC"):
    return datetime.fromtimestamp(time.time() - ago, ZoneInfo(zone)).strftime("%FT%T")


def collect(*words, **env):
    c = Collector(broker, *words, topic=f"t{next(topics)}", env=env, start=False)
    c.once()
    return c


def lines(query):
    """Counting takes another way than listing, and must agree."""
    streams = broker.json("/loki/api/v1/query_range", query=query)["data"]["result"]
    found = sorted(line for stream in streams for _, line in stream["values"])
    same([len(found)] if found else [], numbers(f"sum(count_over_time({query} [1h]))"), query)
    return found


def numbers(query):
    series = broker.json("/loki/api/v1/query", query=query)["data"]["result"]
    return [int(one["value"][1]) for one in series]


def fields(c, *names):
    return [tuple(r["fields"].get(name) for name in names) for r in broker.records(c.topic)]


def cri(text, stream="stderr"):
    return f"{clock(5)}Z {stream} F {text}"


def docker(text, stream="stderr"):
    return json.dumps({"log": text + "\n", "stream": stream, "time": clock(5) + "Z"})


def sees_the_program(wrap, *own_ways):
    stored = [wrap(FAILED), wrap(PAID), wrap("plain", "stdout")]
    append(LOG, stored)
    c = collect(here(LOG))
    same(stored, c.stored())
    all_of_them = '{topic="%s"} ' % c.topic
    for stages in ("| json | status >= 500", '|~ "(?i)err|failed"', '|= `"status":500`',
                   '!= "stderr" |~ `^{.*led"}$`', '| stream="stderr" != "paid"',
                   '| pattern `{"status":<s>,<_>` | s="500"'):
        same([FAILED], lines(all_of_them + stages), stages)
    same(sorted(stored), lines(all_of_them))
    for stages in own_ways:
        same(1, len(lines(all_of_them + stages)), stages)
    count = f"count_over_time({all_of_them} | drop detected_level [1h])"
    same(([3], [1, 2]), (numbers(count), sorted(numbers(f"sum by (stream) ({count})"))))
    same(1, len(broker.search("_line:=" + json.dumps(stored[2]), topic=c.topic)))
    found = broker.json("/loki/api/v1/detected_fields", query=all_of_them)["fields"]
    same([["status"]], [f["jsonPath"] for f in found if f["label"] == "status"])


INNER = ' | line_format "{{.log}}" | json | status >= 500'
scenario("LogQL sees a pod's own line, unless it deals with the prefix", cri, '|= "stdout F"',
         '| pattern "<_> <_> <_> <log>"' + INNER, '| pattern "<t> <stream> <f> <log>"' + INNER,
         r"| regexp `^\S+ \S+ \S+ (?P<log>.*)`" + INNER)(sees_the_program)
scenario("LogQL sees the line in Docker's JSON, and still has its members", docker,
         '| json | __error__="" | stream="stdout"', "| json" + INNER, "| json log" + INNER,
         r'|= `\"status\":500`')(sees_the_program)


@scenario("a query or rule that matches only stored lines gets a warning, and can select them")
def _():
    def warns(query):
        return [any("__line__" in w for w in broker.json(route, query=q).get("warnings", []))
                for route, q in (("/loki/api/v1/query_range", query),
                                 ("/loki/api/v1/query", f"count_over_time({query} [1h])"))]

    stored = [cri(FAILED), docker(PAID), cri("plain", "stdout")]
    append(LOG, stored)
    selector = '{topic="%s"%%s} ' % collect(here(LOG)).topic
    default = selector % ""
    whole, inner = (selector % f', __line__="{form}"' for form in ("stored", "unwrapped"))
    for stages, wanted in (('|= "stderr"', stored[:2]),
                           ('| pattern "<_> F <log>"' + INNER, [FAILED])):
        same(([], [True] * 2), (lines(default + stages), warns(default + stages)))
        same((wanted, [False] * 2), (lines(whole + stages), warns(whole + stages)))
        same(([], [False] * 2), (lines(inner + stages), warns(inner + stages)))
    same(stored[:2], lines(whole + '| stream="stderr"'))
    same([False] * 4, warns(default + '|= "absent"') + warns(default + '|= "plain"'))
    same((sorted([FAILED, PAID, "plain"]), []), (lines(inner), lines(inner + '|= "stderr F"')))
    expr = 'count_over_time(%s |= "stderr" [1h])' % default
    rules = group("g", {"alert": "A", "expr": expr})
    tried = broker.try_rollway("alert", "try", write_file(here("rules.yaml"), rules), "--since=2s")
    assert "silence this warning" in tried.stderr, tried
    put(broker, rules)
    becomes(broker, "A", warning="matches only stored lines")


@scenario("pods get job and app, which hide no field and rename no service")
def _():
    pods = {"a-web-7d9f8b6c54-x2k9p": "a-web", "b-x2k9p": "b", "c-29012345-x2k9p": "c", "d-0": "d",
            "e-proxy": "e-proxy"}
    for pod in pods:
        append(f"pods/shop_{pod}_0a1b/main/0.log", [cri("a happy job")])
    append("pods/shop_f_0a1b/main/0.log", [cri('{"app":"own","job":7}')])
    same([(app, "shop/main", "main") for app in pods.values()] + [("own", "7", "main")],
         sorted(fields(collect(here("pods")), "app", "job", "service_name")))
    same(["a happy job"], lines('{job="shop/main", app="a-web"} |= ""'))
    same(1, len(lines('{app="own"}')))
    named = collect(here("pods"), "--label", "job=j", "--label", "app=a")
    same({("a", "j", "a")}, set(fields(named, "app", "job", "service_name")))


@scenario("the journal gets job and unit, and who selects by them sees the message")
def _():
    entries = [json.dumps({"__CURSOR": f"c{i}", "MESSAGE": message, "SYSLOG_IDENTIFIER": "tilld",
                           "_SYSTEMD_UNIT": "till.service"})
               for i, message in enumerate((FAILED, list(b"in bytes")))]
    append("bin/journalctl", ["#!/bin/sh", "cat <<'END'", *entries, "END"])
    os.chmod(here("bin/journalctl"), 0o755)
    collect("--journal", PATH=here("bin") + ":" + os.environ["PATH"])
    same([FAILED], lines('{unit="till.service"} | json | status >= 500'))
    same(["in bytes"], lines('{job="systemd-journal"} |~ "^in bytes"'))
    same(entries, lines('{service_name="tilld"} |= "tilld"'))


@scenario("lines past the retention are stored, and no rule takes them for new")
def _():
    old = clock(30 * 86400) + "Z"
    append(LOG, [old + " ERROR old", "\tat a.B.c(B.java:7)",
                 json.dumps({"time": old, "level": "error"}), clock(5) + "Z ERROR new"])
    topic = collect(here(LOG)).topic
    same(4, len(broker.search("level:error _time:1h", topic=topic)))
    for expr in f"topic:{topic} _time:1h", 'sum(count_over_time({topic="%s"}[1h]))' % topic:
        rule = {"alert": "A", "expr": expr, "annotations": {"n": "{{ $value }}"}}
        alerts = broker.json("/api/v1/alerts/try", group("g", rule, interval="1m"), start="1s")
        said = alerts["alerts"][0]["annotations"]
        same(("1", "ERROR new"), (said["n"], said["lines"].split(" ", 1)[1]))


@scenario("times are in the host's zone, but a live program in another one is not hidden")
def _():
    append(LOG, [clock(7200, "Asia/Tokyo") + " ERROR earlier"])
    for zone in ":/usr/share/zoneinfo/Asia/Tokyo", "Asia/Tokyo":
        c = collect(here(LOG), TZ=zone)
        same([0, 1], [len(broker.search("_time:" + t, topic=c.topic)) for t in ("119m", "130m")])
    c.start()

    def is_seen():
        append(LOG, [clock() + " ERROR now"])
        return broker.search("now _time:5m", topic=c.topic)

    until(is_seen, "lines in UTC are nine hours old", every=0.5)
    c.stop()


@scenario("a backlog in UTC is recognized by the file's modification time")
def _():
    written = int(time.time()) - 600
    for host, program in itertools.product(("Asia/Tokyo", "America/Lima"), ("UTC", "Asia/Tokyo")):
        log = here(f"{host}/{program}/app.log")
        for path, at in (log + ".1", written - 100), (log, written):
            append(path, [datetime.fromtimestamp(at, ZoneInfo(program)).strftime("%F %T INFO x")])
        os.utime(log, (written, written))
        c = Collector(broker, log + "*", topic=f"t{next(topics)}", env={"TZ": host}, start=False)
        said = c.once()
        same(host != program, "--time-zone" in said, said)
        if program in (host, "UTC"):
            same([written - 100, written],
                 [datetime.fromisoformat(r["time"]).timestamp() for r in broker.records(c.topic)])


@scenario("in the hour that comes twice, a line follows the one before")
def _():
    broker.create("autumn", retention_ms=-1, rollway_search="on")
    clocks = "02:10", "02:35", "02:55", "02:05", "02:04", "02:30", "03:00"
    append(LOG, [f"2023-10-29 {at}:00 INFO x" for at in clocks])
    Collector(broker, here(LOG), "--time-zone", "Europe/Berlin", topic="autumn", start=False).once()
    same(["00:10", "00:35", "00:55", "01:05", "01:04", "01:30", "02:00"],
         [r["time"][11:16] for r in broker.records("autumn")])


main(shared=True)
