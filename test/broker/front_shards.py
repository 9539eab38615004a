#!/usr/bin/python3
"""A node with several front shards is still one server. They get new connections in turn."""

import contextlib
import http.client
import itertools
import select
import socket
from concurrent.futures import ThreadPoolExecutor

from kit import main, same, scenario, until
from kit.calls import Calls, fails, grpc
from kit.checks import PATIENCE
from kit.logs import Web
from kit.ports import free_port
from kit.secured import basic
from kit.usage import sleeps

FRONTS = 4
MANY = (f"rollway.cores={4 * FRONTS}", "rollway.shards=2", f"rollway.memory.bytes={1 << 30}")


def on_every_front(act, count=FRONTS):
    with ThreadPoolExecutor(count) as pool:
        return list(pool.map(act, range(count)))


def ask(connection, path, body=None, headers=()):
    connection.request("POST" if body else "GET", path, body, dict(headers))
    response = connection.getresponse()
    text = response.read().decode()
    assert response.status < 300, (path, response.status, text)
    return text


@scenario("ignore_fields holds in a line whose pieces come to different front shards")
def _():
    b = Web(*MANY)
    b.create("t")
    same(FRONTS, sum("front" in name for name, _ in sleeps(b.process.pid)))
    for piece in ["P a=1 pass", "P word=SECRET", "F SECRET z=2"] * FRONTS:
        line = "2026-06-25T12:54:28Z stdout " + piece
        same(422, b.call("/api/v1/ingest", line, topic="t", ignore_fields="password")[0], piece)
    same([], b.lines("t"))


@scenario("a connection with a login writes, searches, lists schemas and scrapes")
def _():
    def work(i):
        web = http.client.HTTPConnection(b.host, b.http, timeout=PATIENCE)
        with contextlib.closing(web):
            for n in range(5):
                ask(web, "/api/v1/ingest?topic=t", f"sender{i} {n}", ann)
                found = ask(web, f"/api/v1/search?topic=t&query=sender{i}", None, ann)
                same(n + 1, found.count(f'"sender{i} '), found)
            ask(web, "/subjects", None, ann)
            assert "rollway_ingest_records_total" in ask(web, "/metrics", None, ann)

    ann = basic("ann")
    b = Web(*MANY, "listener.name.http.sasl.enabled.mechanisms=SCRAM-SHA-256",
            "rollway.initial.users=SCRAM-SHA-256=[name=ann,password=ann-secret]")
    b.create("t")
    on_every_front(work, 2 * FRONTS)


@scenario("requests that are sent ahead move with their connection, and are answered in order")
def _():
    b = Web(*MANY)
    b.create("t")
    write = b"POST /api/v1/ingest?topic=t HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx"
    probe = b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n"
    for _ in range(FRONTS):
        with b.connect() as s, s.makefile("rb") as answers:
            s.sendall((write + probe) * 3)
            statuses = (int(line.split()[1]) for line in answers if line.startswith(b"HTTP/"))
            same([204, 200] * 3, list(itertools.islice(statuses, 6)))


@scenario("the limit of connections is the node's, and a probe still comes through")
def _():
    b = Web(*MANY, files=1024)
    with contextlib.ExitStack() as stack:
        idle = [stack.enter_context(b.connect()) for _ in range(128 + 20)]
        until(lambda: len(select.select(idle, [], [], 0)[0]) >= 20, "those beyond it stay open")
        same([200] * FRONTS, [b.call("/livez")[0] for _ in range(FRONTS)])


@scenario("Search by gRPC answers, fails, follows and is cancelled on any connection")
def _():
    def work(i):
        c = clients[i]
        until(lambda: c.Check().status == 1, "it does not serve")
        found = list(c.Search(query="*", topics=["t"], oldest_first=True))
        same(values, [m.record.value for answer in found for m in answer.matches])
        same(len(values), found[-1].summary.matches)
        fails("NOT_FOUND", "does not exist", c.Search, query="*", topics=["missing"])
        streams = [c.Search(query=f"by{i}", topics=["new"], follow=True) for _ in range(2)]
        for stream in streams:
            next(stream)
        streams.pop().cancel()
        c.write("new", b"by%d" % i)
        same(b"by%d" % i, next(m for m in streams[0] if m.matches).matches[0].record.value)
        return streams[0]

    b = Web(*MANY)
    b.create("new")
    clients = [Calls(b.http, compression=grpc.Compression.Gzip if i % 2 else None)
               for i in range(FRONTS)]
    values = [b"%d %s" % (n, b"x" * 9000) for n in range(80)]
    clients[0].write("t", *values)
    following = on_every_front(work)
    until(lambda: b.sample("rollway_rpc_open_calls") == FRONTS, "other calls are open")
    same(FRONTS, b.sample("rollway_rpc_failures_total"))
    b.stop()
    for stream, client in zip(following, clients):
        fails("UNAVAILABLE", "", lambda: stream)
        client.channel.close()


@scenario("syslog keeps the order of each sender through new connections, and stores all at a stop")
def _():
    def send(host):
        source = f"127.0.0.{host + 1}", 0
        for n in range(10):
            with socket.create_connection((b.host, port), PATIENCE, source) as s:
                s.sendall(b"<14>1 - h app - - - from%d number%d\n" % (host, n))
                s.shutdown(socket.SHUT_WR)
                same(b"", s.recv(1))  # it has been read

    port, hosts = free_port(), 8
    b = Web(*MANY, f"rollway.syslog.listen=127.0.0.1:{port}")
    b.create("syslog")
    on_every_front(send, hosts)
    b.restart()
    lines = b.lines("syslog")
    for host in range(hosts):
        numbers = [one.split("number")[1][0] for one in lines if f"from{host}" in one]
        same("0123456789", "".join(numbers))


@scenario("a stop ends in order while connections come and move")
def _():
    def knock():
        with contextlib.suppress(OSError, http.client.HTTPException):
            while True:
                answers.append(b.call("/livez")[0])

    b, answers = Web(*MANY), []
    with ThreadPoolExecutor(FRONTS) as pool:
        for _ in range(FRONTS):
            pool.submit(knock)
        with b:
            until(lambda: len(answers) > 20, "nobody is answered")
    same({200}, set(answers))


main()
