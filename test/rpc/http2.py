#!/usr/bin/python3
"""The routes of HTTP/1.1 over HTTP/2. listener.py has the cases that need frames made by hand."""

import gzip
import json
import signal
import subprocess

from kit import PATIENCE, main, same, scenario
from kit.logs import Web
from kit.secured import Secured, basic

CURL = ["curl", "-s", "--noproxy", "*", "--http2-prior-knowledge"]
FRONTS = "rollway.cores=16"  # so that requests move between front shards
JSON = "-Hcontent-type:application/json"


def call(b: Web, path: str, *options: str, body: bytes | None = None) -> tuple[int, bytes]:
    command = [*CURL, "-w%{http_version}%{http_code}", b.url + path, *options]
    command += ["--data-binary", "@-"] * (body is not None and "-T-" not in options)
    response = subprocess.check_output(command, input=body or b"", timeout=PATIENCE)
    same(b"2", response[-4:-3])
    return int(response[-3:]), response[:-4]


@scenario("lines, Loki and bulk are stored, with their parameters and headers")
def _() -> None:
    push = json.dumps({"streams": [{"stream": {"app": "a"}, "values": [["0", "pushed"]]}]})
    with Web() as b:
        same((204, b""), call(b, "/api/v1/ingest?topic=t&ignore_fields=pin", body=b"a=1 pin=2"))
        same(204, call(b, "/loki/api/v1/push", JSON, "-Hx-rollway-topic:t",
                       "-Hcontent-encoding:gzip", body=gzip.compress(push.encode()))[0])
        status, response = call(b, "/_bulk?topic=t", JSON, body=b'{"index":{}}\n{"n":1}\n')
        same((200, False), (status, json.loads(response)["errors"]))
        same(204, call(b, "/api/v1/ingest?topic=t", "-Hexpect:100-continue", body=b"waited")[0])
        same(["a=1", "pushed", "waited", '{"n":1}'], sorted(b.lines("t")))


@scenario("bodies and responses may exceed the windows, with or without a length")
def _() -> None:
    body = b"".join(b"%d %s\n" % (i, b"x" * 1000) for i in range(2500))
    with Web(FRONTS) as b:
        same(204, call(b, "/api/v1/ingest?topic=t", body=body)[0])
        same(204, call(b, "/api/v1/ingest?topic=t", "-XPOST", "-T-", body=body)[0])
        status, response = call(b, "/api/v1/search?topic=t&query=*&limit=5000")
        rows = [json.loads(line) for line in response.splitlines()]
        same((200, "end"), (status, rows[-1]["type"]))
        same(sorted(body.decode().splitlines() * 2), sorted(r["line"] for r in rows if "line" in r))


@scenario("queries, monitoring and JSON calls get what they get over HTTP/1.1")
def _() -> None:
    with Web(FRONTS) as b:
        b.send("t", "one")
        for path in ("/livez", "/loki/api/v1/labels", "/subjects", "/missing", "/v1/logs"):
            same(b.call(path), call(b, path), path)
        same(200, call(b, "/metrics", "-I")[0])
        assert b'"t"' in call(b, "/rollway.v1.AdminService/ListTopics", JSON, body=b"{}")[1]
        same(426, call(b, "/loki/api/v1/tail?query=%7Btopic%3D%22t%22%7D")[0])


@scenario("the same guards and limits apply")
def _() -> None:
    path, token = "/api/v1/ingest?topic=t", "-Hauthorization:Bearer secret"
    with Web("rollway.http.ingest.token=secret", "rollway.ingest.request.max.bytes=100000") as b:
        same(401, call(b, path, body=b"x" * 3000000)[0])
        b.says("refused logs.*status=401")
        same(413, call(b, path, token, body=b"x" * 3000000)[0])
        same(204, call(b, path, token, body=b"paid")[0])
        for header in ("host:rebound.example", "origin:http://other.example",
                       "x-forwarded-for:192.0.2.1"):
            same(403, call(b, "/api/v1/search?topic=t&query=*", "-H" + header)[0], header)
        same(["paid"], b.lines("t"))


@scenario("each request has its own user")
def _() -> None:
    with Secured(users=["ann"]) as b:
        path = "/api/v1/ingest?topic=t"
        for user, status in ((None, 401), ("ann", 403), ("admin", 204)):
            options = ["-Hauthorization:" + basic(user)["Authorization"]] if user else []
            same(status, call(b, path, *options, body=b"line")[0])


@scenario("a search that follows gets new lines, and does not hold up a stop")
def _() -> None:
    with Web(FRONTS) as b:
        b.send("t", "first")
        command = [*CURL, "-N", f"-m{PATIENCE}", b.url + "/api/v1/search?topic=t&query=*&follow=1"]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as curl:
            assert any(b"position" in line for line in curl.stdout)
            b.send("t", "second")
            assert any(b"second" in line for line in curl.stdout)
            b.restart(signal.SIGTERM)
            curl.communicate(timeout=PATIENCE)


main()
