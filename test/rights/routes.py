"""Every HTTP route without a login, without its right and with it; and the doors' own rules."""

import json
import re
import socket

from kit import free_port, main, same, scenario, until
from kit.permits import remove_acl
from kit.secured import Secured, basic
from tables import PROBES, routes

DOORS = ("rollway.http.search=on", "rollway.http.ingest=on", "rollway.http.schemas=on")
LOGS = '{topic="secret"}'
ASKS = {  # a search that names the topic "secret"
    "/api/v1/(search|fields)": {"query": "*", "topic": "secret"},
    "/loki/api/v1/query": {"query": f"count_over_time({LOGS}[1h])"},
    "/loki/api/v1/series": {"match[]": LOGS},
    "/loki/api/v1/(query_range|label.*|index/.*|detected_.*|patterns)": {"query": LOGS},
}
FIXED = "/loki/api/v1/(drilldown-limits|status/buildinfo|format_query)"  # nothing of topics


def statuses(b, path, body=None, **params):
    """Of nobody, of a wrong password, of who has no right, of who has it."""
    logins = ({}, basic("ann", "wrong"), basic("bob"), basic("ann"))
    return [b.call(path, body, login, **params)[0] for login in logins]


def check_route(b, file, path):
    asked = next((p for pattern, p in ASKS.items() if re.fullmatch(pattern, path)), None)
    if path in PROBES or file == "query/console.c":
        status, body = b.call(path)
        assert status in (200, 404) and b"zq7secret" not in body, path
    elif file == "http/sign_in.c":  # see test/login/sign_in.py
        same(405 if path == "/session" else 403, b.call(path, "")[0], path)
    elif path.startswith("/metrics"):
        same([401, 401, 403, 200], statuses(b, path), path)
    elif asked:
        same([401, 401, 403, 200], statuses(b, path, **asked), path)
    elif re.fullmatch(FIXED, path):
        same([401, 401, 200, 200], statuses(b, path, query=LOGS), path)
    elif file == "ingest/routes.c":
        *refused, allowed = statuses(b, path, "{}\n", topic="secret")
        assert refused == [401, 401, 403] and allowed not in (401, 403), (path, refused, allowed)
    elif file == "ingest/elasticsearch.c":  # fixed answers
        same([401, 401], statuses(b, "/insert/elasticsearch" * (path == "/x") + path)[:2], path)
    elif file == "alerting/routes.c":  # each user has rules of their own: see test/http/alerts.py
        same([401, 401], statuses(b, path, "" if path.endswith("/try") else None)[:2], path)
    elif file == "registry/routes.c":  # by subject: see test/http/schemas.py
        same([401, 401], statuses(b, path)[:2], path)
    elif path == "/loki/api/v1/tail":
        same([401, 401], statuses(b, path, query=LOGS)[:2], path)
        assert b"may not read" in tail(b, "bob") and b"zq7secret" in tail(b, "ann")
    else:
        assert file.startswith(("rpc/", "grpc/")), f"{path} in {file} has no row"  # see methods.py


def tail(b, user):
    """The first frame."""
    head = "GET /loki/api/v1/tail?query=%7Btopic%3D%22secret%22%7D HTTP/1.1\r\nHost: localhost\r\n"
    head += "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
    head += "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nAuthorization: LOGIN\r\n\r\n"
    with b.connect() as s, s.makefile("rb") as f:
        s.sendall(head.replace("LOGIN", basic(user)["Authorization"]).encode())
        while f.readline().strip():
            pass
        n = f.read(2)[1]
        return f.read(int.from_bytes(f.read(2), "big") if n == 126 else n)


@scenario("every route")
def _():
    b = Secured(*DOORS, users=["ann", "bob"])
    b.send("secret", "zq7secret", basic("admin"))
    b.allow("allow ann read topic secret", "allow ann write topic secret")
    b.allow("allow ann describe cluster", "allow bob describe topic secret")
    found = list(routes())
    assert len(found) > 60, found
    for file, path in found:
        check_route(b, file, path)


def search(b, user, query, **params):
    status, body = b.call("/api/v1/search", headers=basic(user), query=query, **params)
    return [json.loads(line) for line in body.splitlines()] if status == 200 else (status, body)


@scenario("nothing tells of a topic that may not be read; nobody is a user like any other")
def _():
    b = Secured(*DOORS, "rollway.http.anonymous=search", users=["ann"])
    b.send("mine", "level=error hello app=a", basic("admin"))
    b.send("wages", "level=error hello zq7=1 app=a\nlevel=info zq7=2 app=a", basic("admin"))
    b.allow("allow ann read topic mine", "allow ann write topic new")
    same(3, search(b, "admin", "* | count")[0]["count"], "which is in the cache now")
    count, end = search(b, "ann", "* | count", explain=1)
    assert count["count"] == 1 and "wages" not in json.dumps(end), (count, end)
    for path in ("label/topic/values", "series", "detected_fields", "index/volume"):
        asked = {"query": '{topic=~".+"}', "match[]": '{topic=~".+"}'}
        seen, unseen = (b.call("/loki/api/v1/" + path, headers=basic(user), **asked)[1]
                        for user in ("admin", "ann"))
        assert re.search(b"wages|zq7", seen) and not re.search(b"wages|zq7", unseen), path
    for topic in ("wages", "nowhere"):
        status, words = search(b, "ann", "*", topic=topic)
        same(403, status)
        same(f"user ann may not read topic '{topic}'", json.loads(words)["error"])
        same((status, words), search(b, "ann", "topic:" + topic))
    same(2, len(search(b, "ann", "hello -topic:wages")), "to exclude needs no right")

    same(2, len(search(b, "ann", "hello | context 5")), "its own line, and the end")
    in_wages = "level:in(zq7:=1 | fields level)"
    same((3, 1), tuple(len(search(b, user, in_wages)) for user in ("admin", "ann")), "a subquery")
    same(403, search(b, "ann", "level:in(topic:wages | fields level)")[0])
    same(403, search(b, "ann", "hello | context 5", context_query="topic:wages")[0])

    assert b"may not create" in b.call("/api/v1/ingest", "x", basic("ann"), topic="new")[1]
    b.allow("allow ann create topic new", "allow ANONYMOUS read topic mine 127.0.0.1")
    b.send("new", "x", basic("ann"))
    same(["level=error hello app=a"], [row["line"] for row in b.search("hello")])
    with b.open("/api/v1/search", query="*", topic="wages") as asked:
        assert asked.status == 401 and "Basic" in asked.headers["WWW-Authenticate"]


def next_row(stream):
    rows = map(json.loads, stream)
    return next(row for row in rows if row["type"] not in ("position", "heartbeat"))


@scenario("who follows gets a topic with its right, and is stopped without it or without the user")
def _():
    first = "rollway.initial.users=SCRAM-SHA-512=[name=bob,password=bob-secret]"
    b = Secured(*DOORS, first, users=["ann"])
    admin = b.client()
    for topic in ("a", "b"):
        admin.create(topic, rollway_search="on")
    b.allow("allow ann read topic a", "allow bob read topic a")
    with b.open("/api/v1/search", headers=basic("ann"), query="*", follow=1) as stream:
        b.send("b", "later", basic("admin"))
        b.send("a", "first", basic("admin"))
        same("first", next_row(stream)["line"])
        b.allow("allow ann read topic b")
        same("later", next_row(stream)["line"])
        remove_acl(admin, "allow ann read topic a")
        b.send("a", "never", basic("admin"))
        assert "may not read topic 'a'" in next_row(stream)["error"]
    with b.open("/api/v1/search", headers=basic("bob"), query="*", follow=1) as stream:
        admin.ask("AlterUserScramCredentials", 0, deletions=[{"name": "bob", "mechanism": 2}])
        assert "log in again" in next_row(stream)["error"]


@scenario("tokens and syslog are configured users; metrics can be opened")
def _():
    port = free_port()
    settings = ["rollway.http.search.token=r", "rollway.http.search.user=reader"]
    settings += ["rollway.http.ingest.token=w", "rollway.http.metrics.open=true"]
    settings += [f"rollway.syslog.listen=127.0.0.1:{port}", "rollway.syslog.user=relay"]
    b = Secured(*DOORS, *settings)
    admin = b.client()
    admin.create("syslog", rollway_search="on")
    b.allow("allow relay write topic syslog 127.0.0.2", "allow reader read topic syslog")
    for source in ("127.0.0.3", "127.0.0.2"):
        with socket.create_connection(("127.0.0.1", port), 60, (source, 0)) as s:
            s.sendall(b"<14>from %s\n" % source.encode())
        b.says("denied.*relay.*127.0.0.3")

    def found():
        return b.call("/api/v1/search", None, {"Authorization": "Bearer r"}, query="from")[1]

    until(lambda: b"127.0.0.2" in found(), "the message")
    assert b"127.0.0.3" not in found()
    b.allow("allow ANONYMOUS describe cluster")
    out = b.try_rollway("cluster", "health")
    same(8, out.returncode)
    assert "relay may not write" in out.stdout and "[syslog_refused]" in out.stdout, out
    same(1, b.metric("rollway_ingest_rejected_records_total"))
    same(401, b.call("/api/v1/search", query="*")[0])
    same(401, b.call("/api/v1/search", None, {"Authorization": "Bearer w"}, query="*")[0])
    same(401, b.call("/api/v1/ingest", "x", {"Authorization": "Bearer w"}, topic="syslog")[0])
    same(200, b.call("/api/v1/search", None, basic("admin"), query="*")[0])
    same(200, b.call("/metrics")[0])


main()
