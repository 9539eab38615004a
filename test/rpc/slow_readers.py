#!/usr/bin/python3
"""Every stream with a slow reader behind a backlog: directly, and through nginx as the manual sets
it up. Give --quick or --long. With --long the readers crawl for longer than a silent connection
is kept, beside members that commit late or never.
"""

import contextlib
import http.client
import json
import os
import re
import shutil
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from grpc_broker import GrpcBroker
from kit import TOP, Skip, free_port, here, main, parse, same, scenario, write_file
from kit.calls import METHODS, Calls, fails, grpc, records_of
from kit.daemon import Daemon

IS_LONG = parse("program").long
RECORDS, BYTES = 1600, 10000  # more than the sockets between broker and proxy hold
CRAWL_S, PAUSE_S = (70, 5) if IS_LONG else (0.6, 0.2)


def directly(b):
    return b.http


def through_nginx(b):
    program = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")
    if not program:
        raise Skip("nginx is not installed")
    with open(TOP + "/docs/use/grpc.md") as page:
        server = re.search(r"```nginx\n(.*?)```", page.read(), re.S)[1]
    port = free_port()
    server = server.replace("9645", "127.0.0.1:%d" % port)
    server = server.replace("broker:9644", "127.0.0.1:%d" % b.http)
    assert "127.0.0.1:%d;" % b.http in server
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    paths = "".join("%s_temp_path %s;" % (kind, here()) for kind in kinds)
    head = "daemon off; master_process off; pid pid; events {}\n"
    write_file(here("conf"), head + "http { access_log off; %s\n%s }" % (paths, server))
    return Daemon("nginx", program, "-p", here(), "-c", "conf", "-e", "stderr", port=port).port


def client(port):
    """With a window that does not grow, so that the backlog stays outside the library."""
    c = Calls(port, timeout=200)
    c.channel.close()
    options = ("enable_http_proxy", 0), ("http2.bdp_probe", 0), ("use_local_subchannel_pool", 1)
    c.channel = grpc.insecure_channel("127.0.0.1:%d" % port, [("grpc." + k, v) for k, v in options])
    return c


def slowly(messages):
    until = time.monotonic() + CRAWL_S
    for m in messages:
        yield m
        if time.monotonic() < until:
            time.sleep(PAUSE_S)


def consume(c, name):
    stream = c.Consume(topic="t", until_end=True)
    return [r.offset for m in slowly(stream) for r in m.records]


def consume_and_follow(c, name):
    got = []
    for m in slowly(c.Consume(topic="t")):
        got += [r.offset for r in m.records]
        if len(got) >= RECORDS:
            return got


def consume_group(c, name):
    member, got = c.ConsumeGroup(group=name, topic="t"), []
    for m in slowly(member):
        got += [r.offset for r in m.records]
        if m.records:
            member.send(commit=m.next)
        if m.committed.get(0) == RECORDS:
            member.cancel()
            return got


def receive(c, name):
    c.ResetOffsets(group=name, topic="t", to={"edge": "EDGE_OLDEST"}, queue=True)
    worker, done = c.Receive(group=name, topic="t", max_held=200), []
    for m in slowly(worker):
        same([], list(m.lost), "lost")
        if m.deliveries:
            worker.send(acknowledgements=[{"offset": d.record.offset} for d in m.deliveries])
        done += [a.offset for a in m.confirmed]
        if len(done) >= RECORDS:
            worker.cancel()
            return sorted(done)


def search(c, name):
    stream = c.Search(query="*", topics=["t"], oldest_first=True)
    return [match.record.offset for m in slowly(stream) for match in m.matches]


def search_and_follow(c, name):
    (before,), got = c.all("position"), []
    for m in slowly(c.Search(query="*", topics=["t"], follow=True, position=before.value)):
        got += [match.record.offset for match in m.matches]
        if len(got) >= RECORDS:
            return got


def produce_stream(c, name):
    """It sends more than nginx takes by default, and reads the answers late."""
    writer = c.ProduceStream(topic=name)
    for _ in range(RECORDS // 10):
        writer.send(records=[{"value": b"x" * 1000}] * 10)
    writer.finish()
    return [offset for m in slowly(writer) for offset in m.offsets]


def reflect(c, name):
    path = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"
    asked = [b"\x22\x17rollway.v1.AdminService"] * RECORDS
    answers = c.channel.stream_stream(path)(iter(asked), **c.how)
    return [i for i, answer in enumerate(slowly(answers)) if b"admin.proto" in answer]


def watch_health(c, name):
    """It has no backlog: it must outlast the silence."""
    stream = c.Watch()
    same(1, next(stream).status)
    time.sleep(CRAWL_S)
    return list(range(RECORDS)) if stream.is_active() else stream.details()


READERS = (consume, consume_and_follow, consume_group, receive, search, search_and_follow)
READERS += (produce_stream, reflect, watch_health)


def read_by(reader, port, name):
    c = client(port)
    with c.channel:
        same(list(range(RECORDS)), reader(c, name), name)


def read_json(port, method, field, request):
    """A line is a message. The small socket keeps the backlog in the broker."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as c:
        c.sock = socket.socket()
        c.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 17)
        c.sock.settimeout(200)
        c.sock.connect(("127.0.0.1", port))
        body = json.dumps(request)
        c.request("POST", METHODS[method][0], body, {"Content-Type": "application/json"})
        got = []
        for line in slowly(c.getresponse()):
            got += [int(x.get("record", x)["offset"]) for x in json.loads(line)["result"][field]]
            if len(got) >= RECORDS:
                break
        same(list(range(RECORDS)), got, method + " as JSON")


JSON_READERS = (
    ("Consume", "records", {"topic": "t"}),
    ("ConsumeGroup", "records", {"topic": "t", "group": "json"}),
    ("Search", "matches", {"query": "*", "topics": ["t"], "oldestFirst": True}),
)


def collects_many(c):
    member = c.ConsumeGroup(group="collects", topic="small")
    records_of(member, 3000)
    member.send(commit={0: 1, 1: 1})
    same({0: 1, 1: 1}, dict(member.take("committed")))


def never_commits_alone(c):
    member = c.ConsumeGroup(group="alone", topic="small")
    records_of(member, 3000)
    time.sleep(CRAWL_S - 5)
    assert member.call.is_active(), member.call.details()


def never_commits_beside_another(c):
    hung = c.ConsumeGroup(group="hung", topic="position", max_uncommitted=10)
    records_of(hung, 1)
    records_of(c.ConsumeGroup(group="hung", topic="position"), 1)
    fails("ABORTED", "none of its 1 records", lambda: hung)


def commits_late_beside_another(c):
    member = c.ConsumeGroup(group="rarely", topic="position")
    records_of(member, 1)
    other = c.ConsumeGroup(group="rarely", topic="position")
    time.sleep(CRAWL_S - 5)
    member.send(commit={0: 1})
    same({0: 1}, dict(member.take("committed")))
    other.cancel()


def hands_over_late(c):
    old = c.ConsumeGroup(group="late", topic="small", max_uncommitted=3000)
    records_of(old, 3000)
    new = c.ConsumeGroup(group="late", topic="small")
    old.take("assignment")
    time.sleep(15)
    old.send(commit={0: 1499, 1: 1499})
    old.take("committed")
    old.cancel()
    same(1499, records_of(new, 1)[0].offset, "where the successor begins")


MEMBERS = (collects_many, never_commits_alone, never_commits_beside_another, hands_over_late)
MEMBERS += (commits_late_beside_another,)


@scenario("readers that crawl for over a minute get all", directly, through_nginx, long=True)
@scenario("so they do through nginx", through_nginx)
@scenario("slow readers get all, in order and once", directly)
def _(*ways):
    locks = ("group.share.%srecord.lock.duration.ms=300000" % most for most in ("", "max."))
    with GrpcBroker(*locks) as b:
        b.rpc.CreateTopic(topic="t")
        before = next(m for m in b.rpc.Search(query="*", topics=["t"], follow=True) if m.position)
        b.rpc.write("position", before.position.encode())
        for _ in range(16):
            b.rpc.write("t", *[b"x" * BYTES] * (RECORDS // 16))
        b.rpc.CreateTopic(topic="small", partitions=2)
        for p in (0, 1):
            b.rpc.write("small", *[b"x"] * 1500, partition=p)
        ports = {way.__name__: way(b) for way in ways}
        with ThreadPoolExecutor(64) as pool:
            runs = [
                pool.submit(read_by, reader, port, reader.__name__ + "_" + way)
                for way, port in ports.items()
                for reader in READERS
            ]
            if directly in ways:
                runs += [pool.submit(read_json, b.http, *reader) for reader in JSON_READERS]
            if IS_LONG:
                runs += [pool.submit(member, client(b.http)) for member in MEMBERS]
        for run in runs:
            run.result()


main()
