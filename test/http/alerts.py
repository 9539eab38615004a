#!/usr/bin/python3
"""Alert rules on one broker: Loki's files and routes, receivers, rights, failures, the command."""

import json
import re
import secrets
import signal
import ssl
import time
from datetime import datetime, timezone
from urllib.parse import parse_qs, urlsplit

import yaml

from kit import here, main, same, scenario, stays, step, until, write_file
from kit.alerts import RULES, Alertmanager, Hook, becomes, group, put, rules
from kit.certificates import Certificate
from kit.logs import Web
from kit.permits import remove_acl
from kit.secured import Secured, basic
from kit.web import refused

TOPIC = "__rollway_alerts"
ERRORS = {"alert": "Errors", "expr": "level:error _time:1h | count by app"}
ALWAYS = {"alert": "Always", "expr": "vector(1)"}
LOKI_FILE = """\
groups:
  - name: web
    interval: 1s
    labels: &team {team: shop}
    rules:
      - alert: HighPercentageError
        expr: |
          sum(rate({env="production"} |= "error" [1h])) by (job)  # the failures
            /
          sum(rate({env="production"}[1h])) by (job)
            > 0.05
        for: 1s
        labels:
          <<: *team
          severity: '{{ if gt $value 0.5 }}page{{ else }}ticket{{ end }}'
        annotations:
          summary: "{{ $labels.job | toUpper }}: {{ $value | humanizePercentage }} of {{ $labels }}"
      - alert: Slow
        expr: >
          max_over_time({env="production"} | logfmt | unwrap took | __error__="" [1h]) by (path) > 9
      - record: web:lines:rate1m
        expr: sum(rate({env="production"}[1m]))
"""


def push(b, labels, *lines, at=None, headers=()):
    values = [[str(int((at or time.time()) * 1e9) + i), line] for i, line in enumerate(lines)]
    body = {"streams": [{"stream": labels, "values": values}]}
    same((204, b""), b.call("/loki/api/v1/push", body, headers))


def with_webhook(*settings):
    hook = Hook()
    return Web(f"rollway.alerts.webhook.urls={hook.url}/secret?token=hush", *settings), hook


def wait_until_stored(b, headers=()):
    """What the rules have found so far is stored between two changes at the latest."""
    for name in "one", "two":
        put(b, group(name), headers=headers)


def has_trouble(b, cause):
    return b.metric(f'rollway_node_troubles{{rollway_cause="{cause}"}}') > 0


@scenario("a file of Loki's fires at Alertmanager with three lines and a link, and resolves")
def _():
    manager = Alertmanager()
    b = Web(f"rollway.alerts.alertmanager.urls={manager.url}/",
            "rollway.http.advertised.url=https://logs.example/")
    push(b, {"env": "production", "job": "cart"}, *(f"error {i}" for i in range(6)), "ok", "ok")
    push(b, {"env": "production", "job": "till"}, "took=12 path=/pay", "took=3 path=/", "error")
    push(b, {"env": "production", "job": "calm"}, "ok")
    done = b.try_rollway("alert", "load", write_file("shop.yaml", LOKI_FILE))
    assert done.returncode == 0 and "recording rules are kept but not" in done.stderr, done
    until(lambda: sum("lines" in a["annotations"] for a in manager.active()) == 3, manager.active)
    cart = manager.has(job="cart")
    same({"alertname": "HighPercentageError", "job": "cart", "severity": "page", "team": "shop"},
         cart["labels"])
    link = "https://logs.example/?page=alerts&rule=HighPercentageError"
    same({"summary": "CART: 75% of map[job:cart]", "lines": "error 5\nerror 4\nerror 3",
          "console": link}, cart["annotations"])
    same(link, cart["generatorURL"])
    same("ticket", manager.has(job="till")["labels"]["severity"])
    same("took=12 path=/pay", manager.has(alertname="Slow")["annotations"]["lines"])
    same(3, len(manager.active()))
    same(3, len(b.json("/prometheus/api/v1/alerts")["data"]["alerts"]))
    same(3, b.metric("rollway_alerts_firing "))
    assert re.search(r"shop +web +Slow +firing +1", b.rollway("alert", "list"))

    step("an Alertmanager that has forgotten hears again")
    manager.stop()
    until(lambda: has_trouble(b, "alerts_undelivered"), "no trouble")
    b.rollway("cluster", "health", status=8)
    manager.start()
    same(cart["startsAt"], manager.has(job="cart")["startsAt"])
    until(lambda: not has_trouble(b, "alerts_undelivered"), "the trouble stays")

    step("the condition ends for one, and then the rules are deleted")
    manager.people.posts.clear()
    push(b, {"env": "production", "job": "till"}, *["ok"] * 50)
    until(lambda: not manager.active(job="till"), "it goes on firing")
    assert manager.active(job="cart")
    b.rollway("alert", "delete", "shop", "--yes")
    until(lambda: not manager.active(), "deleted rules fire")


@scenario("the routes answer as Loki's do, with tenants and awkward names")
def _():
    b = Web()
    refused(404, "no rule groups found", b.call(RULES))
    same({"status": "success", "data": {"groups": []}}, b.json("/prometheus/api/v1/rules"))
    refused(404, "no rule groups", b.call(RULES + "/a", method="DELETE"))
    assert TOPIC not in b.rollway("topic", "list", "--internal")
    odd = {"alert": "no", "expr": 'sum(count_over_time({a="b: #c"}[5m]))\n  > 0\n', "for": "90s",
           "keep_firing_for": "1h", "labels": {"n": "007", "t": "true", "e": "", "z": "null"},
           "annotations": {"text": " é \"q\" 'r'\n\ttab \u2028"}}
    written = {"name": "g/1 +%", "interval": "2m", "query_offset": "30s", "limit": 5,
               "rules": [odd, {**ALWAYS, "labels": {"team": "a"}}]}
    put(b, yaml.dump(written), "a+b/c")
    put(b, group("other", ERRORS), "a+b/c", {"X-Scope-OrgID": "acme"})
    for prefix in RULES, "/api/prom/rules":
        same({"a+b/c": [written]}, yaml.safe_load(b.get(prefix)[1]))
        same(written, yaml.safe_load(b.get(prefix + "/a+b%2Fc/g%2F1%20+%25")[1]))
    refused(404, "group does not exist", b.call(RULES + "/a+b%2Fc/other"))
    same(["Always"], [r["alert"] for r in
                      yaml.safe_load(b.call(RULES, labels="team:a")[1])["a+b/c"][0]["rules"]])
    same(["Errors"], list(rules(b, {"X-Scope-OrgID": "acme"})))
    same(["Always"], list(rules(b, rule_name="Always", type="alert")))
    same([], list(rules(b, file="none")))
    refused(400, "one tenant", b.call(RULES, None, {"X-Scope-OrgID": "a|b"}))
    refused(409, "exists already", b.call(RULES + "/a+b%2Fc", yaml.dump(written), create=1))

    for words in ("show",), ("delete", "--yes"):
        assert "--tenant" in b.rollway("alert", *words, "a+b/c", "other", status=5)

    step("a tenant's rule sees its lines only")
    push(b, {"app": "theirs"}, "level=error", headers={"X-Scope-OrgID": "other"})
    push(b, {"app": "ours"}, "level=error", headers={"X-Scope-OrgID": "acme"})
    same([{"alertname": "Errors", "app": "ours", "tenant": "acme"}],
         [a["labels"] for a in becomes(b, "Errors", state="firing")["alerts"]])

    step("without a receiver no rule is called well")
    becomes(b, "Always", health="err", lastError="alerts go nowhere")
    until(lambda: has_trouble(b, "alerts_undelivered"), "no trouble")
    assert re.search("warning: .*alerts go nowhere", b.rollway("cluster", "health", "-e"))

    step("what is shown can be loaded, and a large group too")
    b.rollway("alert", "load", "-n", "copy", "-", stdin=b.rollway("alert", "show", "a+b/c"))
    same({"copy": [written]}, yaml.safe_load(b.get(RULES + "/copy")[1]))
    many = [{**ALWAYS, "for": "1h", "annotations": {"text": "x" * 2000}}] * 100
    put(b, group("many", *many, interval="1h"))
    for path in "/a+b%2Fc/g%2F1%20+%25", "/copy", "/tests":
        same(202, b.call(RULES + path, method="DELETE")[0])
    b.restart()
    same(["Errors"], list(rules(b)))


@scenario("mistakes are refused with their line, and files as people save them are read")
def _():
    b = Web()
    for expr, words in {
        '{app="a"} |= "x"': "has to give numbers",
        'sum(count_over_time({app="a"}[5m]) > 0': "expected",
        "level:error": "needs a window",
        "a _time:5m OR b": "needs a window",
        "_time:2020-01-01": "needs a window",
        "_time:5m | count by _time:1m": "one window",
        "_time:5m | limit 3": "leave out",
        '_time:5m ~"("': "parenthes",
    }.items():
        refused(400, words, b.call(RULES + "/n", group("g", {"alert": "A", "expr": expr})))
    head = "groups:\n- name: g\n  rules:\n  - alert: A\n    expr: vector(1)\n"
    for tail, words in {
        "    for: 5\n": "line 6: for must be a duration",
        "    lables: {}\n": "line 6: a rule has no key",
        "    expr: vector(2)\n": "line 6: expr is a duplicate key",
        "    labels: {a.b: c}\n": "line 6: a.b is not a valid name",
        "    labels:\n      a: {{ $value }}\n": "line 7: a key is not a string",
        "    annotations: {a: '{{ $lables.x }}'}\n": "line 4: rule A: the template of a",
        "\tfor: 5m\n": "line 6",
        "- name: g\n": "g is the name of two groups",
        "    labels: " + "[" * 100000: "nested too deeply",
    }.items():
        refused(400, words, b.call(RULES + "/n", head + tail))
        assert words in b.rollway("alert", "check", write_file("bad.yml", head + tail), status=1)
    refused(400, "no group", b.call(RULES + "/n", "# nothing\n"))
    refused(404, "no rule groups", b.call(RULES))
    text = "---\n\n" + head.replace("A", "Größe") + "    labels:\n\n...\n---\n"
    for encoding in "utf-8-sig", "utf-16", "utf-16-be", "cp1252":
        put(b, text.replace("\n", "\r\n").encode(encoding), encoding)
        assert "Größe" in b.get(f"{RULES}/{encoding}")[1], encoding


@scenario("a webhook hears once of the beginning and once of the end, and the link finds the lines")
def _():
    b, hook = with_webhook()
    awkward = 'a" OR * | {{ x }} \\'
    query = 'level:error _time:1h | extract "code <code>;"'
    query += " | count by http.app, code | filter count:>1"
    line = json.dumps({"level": "error", "http": {"app": awkward}, "msg": "code 7;" + "ü" * 400})
    b.send("logs", "\n".join([line, line, '{"level":"error","msg":"code 8;"}']))
    put(b, group("g", {"alert": "Codes", "expr": query, "annotations": {"n": "{{ $value }}"}},
                 {"alert": "Silence", "expr": "heartbeat _time:1h | count | filter count:<1"},
                 {"alert": "Quiet", "expr": "topic:lgos _time:1h"}))
    becomes(b, "Quiet", warning="searched nothing")
    alert = hook.hears("firing", alertname="Codes")
    same({"alertname": "Codes", "code": "7", "http_app": awkward}, alert["labels"])
    lines = alert["annotations"]["lines"].split("\n")
    assert len(lines) == 2 and lines[0].endswith("…") and len(lines[0].encode()) < 510, lines
    link = parse_qs(urlsplit(alert["generatorURL"]).query)
    start, end = link["range"][0].split("-")
    assert "_time" not in link["q"][0] and alert["generatorURL"].startswith(b.url), link
    same([line, line], [r["line"] for r in b.search(link["q"][0], start=start, end=end)])
    hook.hears("firing", alertname="Silence")
    b.send("logs", "heartbeat")
    hook.hears("resolved", alertname="Silence")
    post = hook.posts[-1]
    same("/secret?token=hush", post["path"])
    same("application/json", post["headers"]["Content-Type"])
    same(("4", "resolved", {"alertname": "Silence"}),
         tuple(post["body"][key] for key in ("version", "status", "groupLabels")))
    same((1, 2, 0), tuple(len(hook.alerts(alertname=n)) for n in ("Codes", "Silence", "Quiet")))


@scenario("a receiver that hangs, refuses or redirects loses no alert, and delays nothing")
def _():
    sick, well = Hook(), Hook()
    sick.goes_on.clear()
    sick.status = 302
    b = Web(f"rollway.alerts.webhook.urls={sick.url}/secret?token=hush, {well.url}")
    put(b, group("g", {"alert": "Brief", "expr": "absent_over_time({app=\"a\"}[1h])"}))
    until(lambda: sick.posts, "no post")
    well.hears("firing")
    push(b, {"app": "a"}, "it is back")
    well.hears("resolved")
    sick.goes_on.set()
    becomes(b, "Brief", health="err", lastError="HTTP 302, and redirections are not followed")
    sick.status = 503
    assert "HTTP 503" in becomes(b, "Brief", lastError="503")["lastError"]
    b.rollway("alert", "list", status=8)
    wait_until_stored(b)
    b.restart(signal.SIGKILL)
    sick.status = 200
    sick.hears("resolved")
    same(["firing", "resolved"], [a["status"] for a in sick.alerts()])
    same({"/secret?token=hush"}, {post["path"] for post in sick.posts})
    assert "hush" not in b.log() + b.rollway("cluster", "config", "get", "--json")

    step("a stop does not wait for a post")
    sick.goes_on.clear()
    put(b, group("h", ALWAYS))
    sick.hears("firing", alertname="Always")
    b.stop()


@scenario("a receiver behind TLS and a password")
def _():
    root = Certificate(here(), "root")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(root.issue("hook").pem)
    hook = Hook(tls)
    b = Web("rollway.alerts.alertmanager.urls=" + hook.url.replace("//", "//ann:p%40ss@") + "/am")
    put(b, group("g", ALWAYS))
    becomes(b, "Always", health="err", lastError="certificate")
    b.restart(signal.SIGTERM, "rollway.alerts.ssl.ca.location=" + root.crt)
    hook.hears()
    same(("/am/api/v2/alerts", basic("ann", "p@ss")["Authorization"]),
         (hook.posts[0]["path"], hook.posts[0]["headers"]["Authorization"]))
    for url in "hook:80", "ftp://a/hush", "http://a:b/hush", "http://a/hush x":
        told = b.rollway("server", "--check-config", "-s", "rollway.alerts.webhook.urls=" + url,
                         status=2)
        assert "URLs that begin" in told and "hush" not in told, told


@scenario("a query that fails resolves nothing, and its author learns of it")
def _():
    tap = Hook()
    b = Web("rollway.alerts.alertmanager.urls=" + tap.url)
    push(b, {"app": "a"}, "level=error")
    put(b, group("g", {**ERRORS, "labels": {"team": "x"}}, limit=1))
    tap.hears(app="a")
    push(b, {"app": "b"}, "level=error")
    same("firing", becomes(b, "Errors", health="err", lastError="the limit is 1")["state"])
    same(1, b.metric("rollway_alert_rules_failing "))
    done = b.try_rollway("alert", "list")
    assert done.returncode == 8 and "the limit is 1" in done.stdout, done
    failure = tap.hears(alertname="RollwayRuleFails", rule_name="Errors", team="x")
    assert "the limit is 1" in failure["annotations"]["summary"]
    ends = [datetime.fromisoformat(a["endsAt"]).timestamp() - a["time"]
            for a in tap.alerts(app="a")]
    assert len(ends) > 1 and min(ends) > 120, ends
    put(b, group("g", {**ERRORS, "labels": {"team": "x"}}))
    tap.hears(app="b")
    until(lambda: b.metric("rollway_alert_rules_failing ") == 0, "it goes on failing")
    same(1, len({a["startsAt"] for a in tap.alerts(app="a")}), "the alert that was kept")
    same(2, len(b.json("/prometheus/api/v1/alerts")["data"]["alerts"]))


@scenario("what senders write disables no rule, and each alert has its own lines")
def _():
    b, hook = with_webhook()
    long = [b"user=" + b"x" * 100000 + b"%d" % i for i in range(50)]
    wide = b"user=wide " + b" ".join(b"w%d=1" % i for i in range(300))
    b.rollway("topic", "create", "v")
    lines = [b"user=m\xfcller", b"user=m\xf6ller", b"user=bob", b"nobody=1", wide, *long,
             b"user=two a.b=1 a_b=3", b"user=two a.b=2 a_b=3"]
    b.send("v", b"\n".join(lines))
    count = 'count_over_time({topic="v"} %s | logfmt [1h])'
    exprs = {"Own": "topic:v _time:1h | count by user, a.b, a_b",
             "By": "sum by (user) (%s)" % (count % '!= "xxx"'),
             "All": count % '!= "xxx"', "Sum": "sum(%s)" % (count % '|= "bob"')}
    put(b, group("g", *({"alert": name, "expr": expr} for name, expr in exprs.items())))
    for name in "Own", "By", "All":
        hook.hears("firing", alertname=name, user="bob")
    users = [a["labels"].get("user", "") for a in becomes(b, "Own", health="ok")["alerts"]]
    same(50, sum(user.startswith("xxx") and len(user) < 520 for user in users))

    def lines_without_user(name):
        return [a["annotations"].get("lines") for a in rules(b)[name]["alerts"]
                if "user" not in a["labels"]]

    for name, wanted in ("By", "nobody=1"), ("All", "nobody=1"), ("Sum", "user=bob"):
        until(lambda: lines_without_user(name) == [wanted], lambda: lines_without_user(name))


@scenario("a rule does not go silent unnoticed, and a quiet one has no warning")
def _():
    b, hook = with_webhook()
    b.rollway("topic", "create", "never", "-c", "rollway.search=off")
    b.send("logs", "level=error app=a")
    b.send("other", "level=info")
    text = group("g", ERRORS, {"alert": "Other", "expr": "topic:other _time:1h"})
    put(b, text)
    hook.hears("firing", app="a")
    for name in "Errors", "Other":
        becomes(b, name, health="ok")
    b.rollway("topic", "alter", "logs", "-s", "rollway.search=off")
    same("firing", becomes(b, "Errors", health="err", lastError="turned off for logs")["state"])
    same(("ok", []), (rules(b)["Other"]["health"], hook.alerts("resolved")))
    put(b, text)
    hook.hears("resolved", app="a")

    step("a topic that looks like logs no more")
    for topic, how in ("events", {}), ("forced", {"rollway_search": "on"}), ("never-such", {}):
        b.create(topic, **how)
    b.write("events", ["level=error app=b"])
    b.write("forced", ["plain"])
    b.write("never-such", ["plain"])
    hook.hears("firing", app="b")
    b.write("events", ["plain"] * 70)
    b.rollway("topic", "trim", "events", "--offset", "1", "--yes")
    hook.hears("resolved", app="b")
    b.write("events", ["level=error app=c"])
    hook.hears("firing", app="c")
    b.restart()
    b.write("events", ["level=error app=d"])
    hook.hears("firing", app="d")
    becomes(b, "Errors", health="ok")
    b.rollway("topic", "alter", "events", "--delete", "rollway.search.detected")
    same("firing", becomes(b, "Errors", health="err", lastError="events does not look")["state"])
    b.configure("events", rollway_search="on")
    same("firing", becomes(b, "Errors", health="ok")["state"])
    b.rollway("topic", "alter", "forced", "--delete", "rollway.search")
    becomes(b, "Errors", health="err", lastError="forced does not look")
    same(("ok", []), (becomes(b, "Other", health="ok")["health"], hook.alerts("resolved", app="c")))

    step("a count of 0 by groups")
    for end in "count by host | filter count:<1", "stats count() as n by host | filter n:0":
        never = group("n", {"alert": "Never", "expr": "beat _time:1m | " + end})
        refused(400, "can never fire", b.call(RULES + "/n", never))
    never = group("n", {"alert": "Never", "expr": 'sum(count_over_time({a="b"}[1m])) == 0'})
    assert "can never fire" in b.try_rollway("alert", "check", write_file("n.yaml", never)).stderr
    put(b, group("n", {"alert": "Few", "expr": "beat _time:1m | count by host | filter count:<2"}))

    step("an indexed topic with only older lines")
    b.send("other", "\n".join(f"level=info n={i} {secrets.token_hex(40)}" for i in range(3000)))
    b.restart(signal.SIGTERM, "rollway.log.idle.ms=20")
    put(b, group("q", {"alert": "Quiet", "expr": "topic:other _time:1s"}))
    until(lambda: json.loads(b.call("/api/v1/search", query="topic:other _time:1s")[1]
                             .splitlines()[-1])["partitions"] == 0, "the log is not left alone")
    becomes(b, "Quiet", health="ok")
    seen = set()

    def was_often_quiet():
        rule = rules(b)["Quiet"]
        assert "warning" not in rule, rule
        seen.add(rule["lastEvaluation"])
        return len(seen) > 2

    until(was_often_quiet, "it is not evaluated")


@scenario("a kill keeps `for` and what fires, and the lines of the pause are seen afterwards")
def _():
    b, hook = with_webhook()
    put(b, group("g", {**ALWAYS, "for": "1h"}, {"alert": "Fires", "expr": "vector(2)"},
                 {"alert": "Brief", "expr": "boom _time:2s"}))
    hook.hears("firing", alertname="Fires")
    since = becomes(b, "Always", state="pending")["alerts"][0]["activeAt"]
    becomes(b, "Brief", health="ok")
    wait_until_stored(b)

    def stores_a_line_ahead():
        at = time.time() + 1
        push(b, {"app": "a"}, "boom", at=at)
        return time.time() < at and at

    at = until(stores_a_line_ahead, "writes are slow")
    b.kill()
    until(lambda: time.time() > at + 3, "the line does not leave its window")
    b.start()
    assert "boom" in hook.hears("firing", alertname="Brief")["annotations"]["lines"]
    hook.hears("resolved", alertname="Brief")
    same(since, becomes(b, "Always", health="ok")["alerts"][0]["activeAt"])
    assert not hook.alerts("resolved", alertname="Fires")


@scenario("rules are tried on past lines")
def _():
    b, hook = with_webhook()
    noon = (time.time() // 3600 - 3) * 3600
    for minute in 10, 11, 12, 13, 40:
        push(b, {"app": "a"}, f"level=error minute={minute}", at=noon + minute * 60 + 1)
    own = {"alert": "Own", "expr": "level:error _time:1m | count by app", "for": "2m"}
    logql = {"alert": "LogQL", "keep_firing_for": "5m", "annotations": {"u": "?a&step=x&b"},
             "expr": 'label_replace(count_over_time({app="a"}[1m]), "b", "$1", "app", "(.*)")'}
    file = write_file("r.yml", group("g", own, logql, interval="1m"))

    def at(minute):
        return datetime.fromtimestamp(noon + minute * 60, timezone.utc).strftime("%FT%T.000Z")

    period = "--since", at(0), "--until", at(45)
    tried = json.loads(b.rollway("alert", "try", file, *period, "--json"))
    same([("Own", at(13), at(15)), ("LogQL", at(11), at(20)), ("LogQL", at(41), None)],
         [(a["rule"], a["startsAt"], a["endsAt"]) for a in tried["alerts"]])
    assert "  | level=error minute=40" in b.rollway("alert", "try", file, *period)
    assert "larger step" in b.rollway("alert", "try", file, "--since", "300d", status=1)
    same(({}, []), (rules(b), hook.posts))


@scenario("rules have their author's rights, and losing one is a failure")
def _():
    hook = Hook()
    b = Secured("rollway.alerts.webhook.urls=" + hook.url, "rollway.search.default=on",
                users=("ann", "bob"))
    ann, bob, admin = basic("ann"), basic("bob"), basic("admin")
    for topic in "mine", "spare", "wages":
        b.send(topic, f"level=error app={topic}", admin)
    b.allow("allow ann read topic mine", "allow ann read topic spare", "allow bob read topic wages")
    refused(403, "Write on the topic", b.call(RULES + "/n", group("g", ERRORS), ann))
    b.allow(f"allow ann write topic {TOPIC}", f"allow bob write topic {TOPIC}")
    put(b, group("g", ERRORS), "n", ann)
    alerts = becomes(b, "Errors", ann, state="firing")["alerts"]
    same(["mine", "spare"], [a["labels"]["app"] for a in alerts])
    tried = b.json("/api/v1/alerts/try", group("g", ERRORS), bob, start="2s")
    same(["wages"], [a["labels"]["app"] for a in tried["alerts"]])

    step("others neither see nor change them, and nobody writes to the topic")
    same(({}, 404), (rules(b, bob), b.call(RULES + "/n/g", None, bob)[0]))
    refused(403, "another user", b.call(RULES + "/n", group("g", ALWAYS), bob))
    refused(403, "another user", b.call(RULES + "/n", None, bob, "DELETE"))
    with b.log_in("bob") as c:
        same("INVALID_TOPIC_EXCEPTION", c.produce(TOPIC, 0, ["forged"])[0])
    b.allow(f"allow bob read topic {TOPIC}")
    same(["Errors"], list(rules(b, bob)))
    b.says("SetAlertRules.*ann|ann.*SetAlertRules")

    step("a lost right is known also after a restart, until the group is loaded again")
    hook.hears("firing", app="mine")
    with b.client() as c:
        remove_acl(c, "allow ann read topic mine")
    becomes(b, "Errors", ann, health="err", lastError="ann may no longer read mine")
    wait_until_stored(b, ann)
    b.restart()
    becomes(b, "Errors", ann, health="err", lastError="ann may no longer read mine")
    stays(lambda: not hook.alerts("resolved"), "it is resolved", 1.5)
    put(b, group("g", ERRORS), "n", ann)
    hook.hears("resolved", app="mine")
    with b.client() as c:
        remove_acl(c, f"allow ann write topic {TOPIC}")
    becomes(b, "Errors", ann, health="err", lastError="lacks Write")
    b.allow(f"allow bob alter topic {TOPIC}")
    same(202, b.call(RULES + "/n", None, bob, "DELETE")[0])


@scenario("who may only search from afar changes no rule")
def _():
    afar = {"X-Forwarded-For": "192.0.2.7"}
    b = Web("rollway.http.search=on")
    refused(403, "rollway.alerts.open", b.call(RULES + "/n", group("g", ALWAYS), afar))
    b.restart(signal.SIGTERM, "rollway.alerts.open=true")
    put(b, group("g", ALWAYS), "n", afar)
    b.restart(signal.SIGTERM, "rollway.http.rpc.read.only=true")
    refused(403, "read.only", b.call(RULES + "/n", method="DELETE"))
    same(["Always"], list(rules(b, afar)))


@scenario("a backup of the directory has the rules")
def _():
    b, hook = with_webhook()
    put(b, group("g", ALWAYS))
    hook.hears("firing")
    b.stop()
    b.rollway("log", "backup", b.data, here("backup"))
    b.wipe()
    b.rollway("log", "restore", here("backup"), b.data)
    b.start()
    becomes(b, "Always", state="firing", health="ok")


main()
