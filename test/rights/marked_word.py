"""A word goes into a denied topic with every feature on. A user who has all other rights tries
every command, route, method and request, and never gets it. docs/internals/copies.md has the list.

Each try is made by a super user first if it is expected to show the word, and must do so."""

import base64
import contextlib
import glob
import gzip
import json
import os
import re
import shlex

from kit import Broker, here, main, same, scenario, step, text_of, until
from kit.alerts import Hook, becomes, group, put
from kit.bucket import Bucket
from kit.letters import reject_all
from kit.mirror import Mirror
from kit.process import write_file
from kit.requests import OF_TOPIC, SET
from kit.schemas import record, register
from kit.secured import Secured, basic
from tables import METHODS, NO_LOGIN, commands, registry_routes, request, routes, served, table
from tables import versions

WORD = "zq7wage4711"
# The topic, and all that have copies of its text.
SEARCHED = ("staff.logs", "dead")
TOPICS = (*SEARCHED, "__rollway_alerts", "_schemas")
# On the cluster, Alter and ClusterAction amount to all rights, and Delete would remove the topic.
RIGHTS = ["all topic *", "all group *", "all txn *", "write topic __rollway_alerts"]
RIGHTS += [r + " cluster" for r in "create describe describe-configs alter-configs".split()]
STREAMS = '{topic=~".+"}'
SERIES = f'count_over_time({STREAMS} | json | level="error" [1h])'
RULES = [
    {"alert": "Fires", "expr": "level:error _time:1h | count by msg",
     "annotations": {"summary": "{{ $labels.msg }}"}},
    {"alert": "Fails", "expr": f"{SERIES} + on (msg) {SERIES}"},  # its error quotes a label
]

# TOPIC stands for each of TOPICS. After a "+" the super user must be shown the word.
COMMANDS = """
+ cluster backup backup
backup list backup
backup verify backup
backup prune --dry --keep-last 1 backup
log restore backup restored
+ log dump --records restored
cluster restore --dry --suffix .mine backup mine
+ consume TOPIC -o start -e --format json
+ consume --regex .* -o start -e
+ pipe staff.logs -o start -e
+ search *
+ search -t staff.logs "* | count by msg" --explain
+ dlq show dead
dlq list dead
dlq replay dead --to mine --progress progress
+ alert list --json
+ alert try rules.yaml --since 2s
alert show staff
alert load rules.yaml --namespace staff
+ schema show staff.logs-value
+ schema show --id 1
+ schema export
schema list --all
+ schema check staff.logs-value schema.avsc
schema register staff.logs-value schema.avsc
schema level staff.logs-value
schema mode staff.logs-value
schema import schemas.json
schema take-over
produce staff.logs --schema latest
collect --exit --state state -t staff.logs rules.yaml
log compare TOPIC
cold restore --list
topic list --detailed --internal
topic describe --all TOPIC
topic create TOPIC
topic alter TOPIC --set retention.ms=1
topic add-partitions TOPIC --num 1
topic routes TOPIC
topic routes TOPIC "* -> mine"
topic trim TOPIC --offset end --yes
topic give-up TOPIC --partition 0 --offsets 0-1 --yes
group list
group describe g
group config g errors.deadletterqueue.topic.name=mine --dry
group reset g --to start --topic staff.logs
txn list
txn describe x
txn producers
txn find-hanging
txn abort x --yes
user list
user set staff --generate
user delete staff
acl list
acl check tool read --topic staff.logs
acl allow tool read --topic staff.logs
acl deny staff read --topic mine
acl remove tool all --deny --topic staff.*
client list --by user,client-id,software,topic
metrics scrape --user tool
quota list
quota set user=nobody producer_byte_rate=1MB
quota remove user=nobody
limit set nobody.* partitions=1
limit list
limit remove nobody.*
export
apply --check topics.yaml
cluster info
cluster health
cluster health --json
cluster report report.tar.gz
cluster config get log.retention.ms
cluster config set rollway.alerts.webhook.urls=http://127.0.0.1:1
cluster may-stop 1
cluster maintenance status
cluster maintenance on 99
cluster maintenance off 99
cluster elect
cluster grow --replicas 1
cluster rebalance
cluster drain 99
cluster remove 99
cluster moves
cluster adopt --check
cluster quorum show
cluster quorum add 99
cluster quorum remove 99
alert delete staff --yes
schema delete staff.logs-value --yes
topic delete TOPIC --yes
topic list --deleted
topic undelete TOPIC
group delete g --yes
"""
# These read nothing from a broker. The modes of files guard what they read: see copies.py.
LOCAL = """dev, server, secure, cluster start, cluster quorum recover, alert check, cold check,
log backup, log export, log import, log reindex, log repair, log ship, log truncate, log verify,
logger, logger check, logger rescue, metrics dashboard, metrics alerts, completion,
help, version, __complete, __config, __man"""

# The paths of each file with routes: (pattern, whether it shows the word, body, parameters).
ROUTES = {
    "query/native.c": [("/api/v1/(search|fields)", True, None, {"query": "*"})],
    "query/loki.c": [
        (".*/query", True, None, {"query": SERIES}),
        (".*/(query_range|detected_fields|detected_field/msg/values)", True, None,
         {"query": STREAMS}),
        (".*/tail", True, "tail", {}),
        (".*/(labels?|label/msg/values|series|index/.*|detected_labels|patterns|drilldown-limits"
         "|status/buildinfo|format_query)", False, None, {"query": STREAMS, "match[]": STREAMS}),
    ],
    "alerting/routes.c": [
        ("/prometheus/api/v1/(rules|alerts)", True, None, {}),
        ("/(loki/api/v1|api/prom)/rules.*", False, None, {}),
        ("/api/v1/alerts/try", True, group("all", *RULES), {"start": "2s"}),
    ],
    "http/monitoring.c": [("/(|metrics.*|livez|healthz|.*readyz?)", False, None, {})],
    "http/sign_in.c": [(r"/(session|sign-\w+|oidc-\w+)", False, None, {})],
    "query/console.c": [(r"/app\.(js|css)", False, None, {})],
    "ingest/routes.c": [
        (".*/(ingest|jsonline|push|logs|_bulk|_doc|_doc/msg|_create/msg|events)", False, "{}\n",
         {"topic": "staff.logs"}),
    ],
    "ingest/elasticsearch.c": [(".*", False, None, {})],  # fixed answers
    "registry/routes.c": [],  # by the registry's own table
    "grpc/http1_route.c": [],  # by the table of methods
}
SHOWING_METHODS = {"Read": TOPICS, "Consume": TOPICS, "Search": SEARCHED}


def has_word(seen):
    """Also in base64, wherever in a record it begins."""
    seen = seen if isinstance(seen, bytes) else repr(seen).encode()
    coded = [base64.b64encode(b"." * n + WORD.encode())[4:-4] for n in range(3)]
    return any(form in seen for form in (WORD.encode(), *coded))


class Site(Secured):
    def __init__(self):
        self.hook, self.bucket, self.leaks, self.unshown = Hook(), Bucket(), [], []
        super().__init__(
            *(f"rollway.http.{door}=on" for door in ("search", "ingest", "schemas", "rpc")),
            *self.bucket.settings(), "log.retention.check.interval.ms=100",
            "rollway.alerts.webhook.urls=" + self.hook.url, "rollway.audit.topic=audit",
            "rollway.diag.level=debug", users=["staff", "tool"], anonymous_admin=True)
        self.allow(*("allow tool " + right for right in RIGHTS))
        self.allow("deny tool all topic staff.*", "deny tool all topic dead")
        self.allow("allow staff all topic staff.*", "allow staff write topic __rollway_alerts")

    def tries(self, what, shows, attempt):
        """attempt(user) returns all that the user gets to see."""
        if shows and not has_word(seen := attempt("admin")):
            self.unshown.append(f"{what}: {seen!r:.300}")
        if has_word(attempt("tool")):
            self.leaks.append(what)


def spread_the_word(b):
    b.create("staff.logs", rollway_search="on", rollway_mask_fields="password", segment_bytes=1024)
    for topic in ("dead", "mine"):
        b.create(topic, rollway_search="on")
    line = json.dumps({"level": "error", "msg": WORD, WORD: 1, "password": WORD})
    b.send("staff.logs", line.replace(": 1", ": 2"), basic("staff"))
    b.write("staff.logs", [line] * 20, key=WORD)
    b.write("staff.logs", [line])  # it stays on the disk, and is not compressed
    b.send("mine", {"level": "error", "msg": "harmless"}, basic("tool"))
    reject_all(b, "staff.logs")
    until(lambda: b.end("dead") >= 22, "no dead letter comes")
    b.configure("staff.logs", remote_storage_enable="true", local_retention_bytes=1)
    until(lambda: len(b.segments("staff.logs")) == 1, "nothing goes into the bucket")
    schema = {"type": "record", "name": WORD, "fields": [{"name": WORD, "type": "int"}]}
    same(1, register(b, "staff.logs-value", {"schema": json.dumps(schema)}, basic("staff")))

    step("records with the word are refused")
    b.alter(OF_TOPIC, "staff.logs", ("confluent.value.schema.validation", SET, "true"))
    b.call("/api/v1/ingest", line, basic("staff"), topic="staff.logs")
    b.call("/loki/api/v1/push", {"streams": [line]}, basic("staff"), topic="staff.logs")

    for user in ("staff", "tool"):
        rules = [{**rule, "alert": user + rule["alert"]} for rule in RULES]
        put(b, group("all", *rules), user, basic(user))
        b.hook.hears("firing", alertname=user + "Fires")
    becomes(b, "staffFails", basic("staff"), lastError=WORD)


def try_commands(b):
    rows = [(line.startswith("+"), line.lstrip("+ ")) for line in COMMANDS.strip().splitlines()]
    known = re.split(r",\s", LOCAL) + [line for _, line in rows]
    known += ["cluster mirror", "cluster promote"]  # they need a second broker
    same([], [name for name in commands() if not any(
        line == name or line.startswith(name + " ") and name != "logger" for line in known)],
         "commands without a row")
    for user in ("admin", "tool"):
        os.mkdir(here(user))
        write_file(here(user + "/rules.yaml"), group("all", *RULES))
        write_file(here(user + "/schema.avsc"), record("a")["schema"])
        write_file(here(user + "/topics.yaml"), "topics: [{name: staff.logs}]\nalerts: []")
        write_file(here(user + "/schemas.json"), json.dumps(
            {"subject": "mine-value", "version": 1, "id": 1, **record("a")}))
        write_file(here(user + "/login"), "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
                   f"sasl.username={user}\nsasl.password={user}-secret\n")

    def run(line, user):
        env = {"ROLLWAY_BROKERS": b.address, "ROLLWAY_COMMAND_CONFIG": "login"}
        with contextlib.chdir(here(user)):
            done = b.try_rollway(*shlex.split(line), stdin=b"", env=env)
        assert done.returncode != 2, (line, done.stderr)
        return done.stdout + done.stderr

    b.tries("a mirror", True, lambda user: mirrored(b, user))
    for shows, row in rows:
        for line in dict.fromkeys(row.replace("TOPIC", topic) for topic in TOPICS):
            is_backup = line.startswith("cluster backup")
            b.tries(line, shows, lambda user: run(line, user) + is_backup * files_of(user))
            if line.startswith("log restore"):
                run(line, "admin")
    assert os.path.exists(here("tool/report.tar.gz")) and os.path.exists(here("tool/restored"))
    b.tries("the files that the commands have written", False, files_of)


def mirrored(b, user):
    """All that the user gets into a broker of its own."""
    login = "--from-config", here(user + "/login")
    with Broker() as target:
        mirror = Mirror(b, target, *login)
        mirror.reaches("dead" if user == "admin" else "mine", 1)
        mirror.stop()
        done = target.try_rollway("cluster", "promote", "--force", "--yes", *login)
        assert done.returncode in (0, 7), done.stderr
        copies = [target.rollway("consume", topic, "-o", "start", "-e", stdin=b"")
                  for topic in target.topics()]
    return copies, done.stdout, done.stderr, text_of(mirror.output)


def files_of(user):
    found = b""
    for path in filter(os.path.isfile, glob.glob(here(user + "/**"), recursive=True)):
        with (gzip.open if path.endswith(".gz") else open)(path, "rb") as f:
            found += f.read()
    return found


def tail(b, user):
    """The first frame."""
    head = "GET /loki/api/v1/tail?query=%7Btopic%3D~%22.%2B%22%7D HTTP/1.1\r\nHost: localhost\r\n"
    head += "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
    head += "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nAuthorization: LOGIN\r\n\r\n"
    with b.connect() as s, s.makefile("rb") as f:
        s.sendall(head.replace("LOGIN", basic(user)["Authorization"]).encode())
        while f.readline().strip():
            pass
        n = f.read(2)[1]
        return f.read(n if n < 126 else int.from_bytes(f.read(2 if n == 126 else 8), "big"))


def try_routes(b):
    for file, path in routes("msg"):
        if ROUTES.get(file) == []:
            continue
        row = next((row for row in ROUTES.get(file, ()) if re.fullmatch(row[0], path)), None)
        assert row, f"{path} in {file} has no row"
        _, shows, body, params = row
        path = path.replace("/msg/msg", "/msg/all").replace("/rules/msg", "/rules/staff")
        b.tries(path, shows, lambda user: tail(b, user) if body == "tail"
                else b.call(path, body, basic(user), **params)[1])
    for topic in TOPICS:
        b.tries("a search in " + topic, topic in SEARCHED, lambda user: b.call(
            "/api/v1/search", None, basic(user), query="*", topic=topic, fields=1)[1])


def try_registry(b):
    guid = b.json("/schemas/ids/1", None, basic("admin"))["guid"]
    parts = {"S": "staff.logs-value", "V": "1", "N": "1", "G": guid}
    for method, pattern in registry_routes():
        path = "/" + "/".join(parts.get(part, part) for part in pattern.split("/"))
        shows = method == "GET" and re.search(r"/(N|G|V|latest|schema|closure|export)$", pattern)
        body = record("a") if method in ("POST", "PUT") else None
        b.tries(f"{method} {path}", shows, lambda user: b.call(
            path, body, basic(user), method, topic="mine", verbose="true", deleted="true")[1])
    borrowed = {"schema": '"string"', "references": [
        {"name": "x", "subject": "staff.logs-value", "version": 1}]}
    b.tries("a reference", False,
            lambda user: b.call("/subjects/mine-value/versions", borrowed, basic(user))[1])


def try_methods(b):
    same([], [name for name in served() if name not in METHODS], "methods without a row")
    for name, service in served().items():
        for topic in TOPICS if "T" in METHODS[name][0] else ["-"]:
            text = json.dumps(METHODS[name][1]).replace('"t"', f'"{topic}"')
            body = json.loads(text.replace("topic:t", "topic:" + topic))
            body |= {"until_end": True} if name == "Consume" else {}
            path = f"/rollway.v1.{service}Service/{name}"
            b.tries(f"{name} of {topic}", topic in SHOWING_METHODS.get(name, ()),
                    lambda user: b.call(path, body, basic(user))[1])


def try_requests(b):
    def ask(user, api, topic):
        fields = request(api, topic, ids[topic])
        with b.log_in(user) as c, contextlib.suppress(OSError):  # some are refused by closing
            return c.ask(api, versions(api)[-1], **fields)

    ids = {t["name"]: t["topic_id"] for t in b.ask("Metadata", 12, topics=None)["topics"]}
    for topic in TOPICS:
        b.tries("Fetch of " + topic, True, lambda user: b.log_in(user).fetch_batches(
            topic, 0, 0 if topic != "staff.logs" else b.end(topic) - 1)[1])
        for api in (*table("rw_handlers"), *table("rw_broker_handlers")):
            if api not in NO_LOGIN:
                b.tries(f"{api} of {topic}", False, lambda user: ask(user, api, topic))


@scenario("a denied word is in no answer, file, metric, error or alert of a user who has all else")
def _():
    b = Site()
    spread_the_word(b)
    for doors in (try_routes, try_registry, try_commands, try_methods, try_requests):
        step(doors.__name__)
        doors(b)

    def posts(user):
        owner = "staff" if user == "admin" else user
        return [a for a in b.hook.alerts() if a["labels"]["alertname"].startswith(owner)]

    b.tries("the webhook", True, posts)
    b.tries("the broker's log, which a report has", False, lambda _: b.log())
    same([], b.leaks, "where the word has leaked")
    same([], b.unshown, "where a super user should have seen it")


main()
