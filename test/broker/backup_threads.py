"""A backup and a restore copy several partitions at once: backup_threads.py ROLLWAY"""

import glob
import itertools
import os
import socket
import threading

from kit import PATIENCE, Broker, free_port, main, numbered, same, scenario, text_of, until
from kit import write_file
from kit.bucket import NAME, Bucket, refusal
from kit.kwire import batch
from kit.relay import Relay, read_frame

MANY = ("--threads", 4)


def filled(**partitions):
    b = Broker()
    for topic, count in partitions.items():
        b.create(topic, count, cleanup_policy="compact" if topic == "keyed" else "delete")
        for i in range(count):
            b.write(topic, numbered(f"{topic}{i}", 3 + i), partition=i, key="k")
    return b


def records(b):
    return {(t, i): b.read(t, i) for t in b.topics() for i in range(len(b.partitions(t)))}


def in_bucket(bucket):
    return [f"s3://{NAME}/backup", *(f"--set={one}" for one in bucket.settings()[2:])]


def four_meet(counts, fault=None):
    """The first four requests that count are answered only when all of them have come."""
    meeting, numbers = threading.Barrier(4, timeout=PATIENCE), itertools.count()

    def hold(kind):
        if counts(kind) and next(numbers) < 4:
            meeting.wait()
            return fault

    return meeting, hold


@scenario("any number of threads makes the same generation, and restores the same records")
def _():
    def made(threads):
        old.rollway("cluster", "backup", f"by{threads}", "--threads", threads)
        lines = text_of(*glob.glob(f"by{threads}/generations/*")).splitlines()
        return ([line for line in lines if any(topic in line for topic in old.topics())],
                sorted(glob.glob("[a-z]*/*", root_dir=f"by{threads}/data")))

    old, new = filled(wide=9, single=1, keyed=3, opened=5), Broker()
    old.write("wide", ["the first one takes longest" * 30000])
    same(made(1), made(8))
    new.create("opened", 5)
    new.rollway("cluster", "restore", "by8", "-y", "--threads", 8)
    same(records(old), records(new))
    assert "from 1 to" in old.rollway("cluster", "backup", "by0", "--threads", 0, status=2)


@scenario("a backup of many small partitions and topics takes few requests")
def _():
    port, requests = free_port(), []
    with Relay(port, lambda request: requests.append(request) or request) as relay:
        address = f"127.0.0.1:{relay.port}"
        b = Broker("advertised.listeners=PLAINTEXT://" + address, port=port)
        b.create("wide", 260)  # more than one request covers
        b.rollway("topic", "create", *numbered("t", 20))
        ends = [(i, -1) for i in range(260)]  # retries for a missing leader would count too
        until(lambda: all(end == 0 for _, end in b.offsets("wide", *ends)), "no leaders")
        written = [("wide", i) for i in (0, 255, 256, 259)] + [(t, 0) for t in numbered("t", 20)]
        for end in 1, 2:
            for topic, i in written:
                b.write(topic, ["v"], partition=i)
            requests.clear()
            said = b.try_rollway("cluster", "backup", "backup", "-b", address).stderr
            same([], [(t, i) for t, i in written if f"{t}-{i}: offsets 0 to {end}," not in said])
            assert len(requests) < 260, len(requests)


@scenario("partitions of several topics are under way at once, and a failure is told once")
def _():
    old, new, bucket = filled(t1=2, t2=1, t3=2), Broker(), Bucket()
    for b, words, counts in (
        (old, ["backup"], lambda kind: kind == "PUT" and any(
            "/data/t" in r.key for r in bucket.since(mark, "LIST"))),
        (new, ["restore", "-y"], lambda kind: kind == "GET" and "t3" in new.topics()),
    ):
        for fault, status in (refusal(403, "AccessDenied"), 4), (None, 0):
            mark, (meeting, hold) = len(bucket.requests), four_meet(counts, fault)
            for topic in new.topics():
                new.delete(topic)
            with bucket.spoiled(hold):
                done = b.try_rollway("cluster", *words, *in_bucket(bucket), *MANY,
                                     env={"TMPDIR": b.dir})
            same((status, bool(fault), False),
                 (done.returncode, done.stderr.count("AccessDenied"), meeting.broken), done.stderr)
    same(1, sum("/generations/" in key for key in bucket.objects))
    same(records(old), records(new))


@scenario("a thread that cannot write ends the backup, with the system's words")
def _():
    b = filled(t=6)
    os.makedirs("backup/data")
    write_file("backup/data/t-2", "in the way")
    assert "data/t-2: File exists" in b.rollway("cluster", "backup", "backup", *MANY, status=6)
    same([], glob.glob("backup/generations/*") + glob.glob("backup/.fetching"))


@scenario("what masks withhold is counted over all partitions")
def _():
    old = filled(t=5)
    for i in range(5):
        old.produce("t", i, batch([b"\0\1\xff\xfe binary"]))
    old.configure("t", rollway_mask_fields="password")
    old.rollway("cluster", "backup", "backup")
    said = Broker().rollway("cluster", "restore", "backup", "-y", *MANY, status=7)
    assert "t: its masks withheld 5 of" in said, said


@scenario("after a lost write and a lost response, each withheld value counts once")
def _():
    def lose_two(request):
        number = next(writes) if request[4:6] == bytes(2) else None
        if number == 1:
            with socket.create_connection(("127.0.0.1", port)) as s, s.makefile("rb") as responses:
                s.sendall(request)
                read_frame(responses)
        if number in (0, 1):
            raise ConnectionError
        return request

    old, port, writes = filled(t=8), free_port(), itertools.count()
    for i in range(8):
        old.produce("t", i, batch([b"\0\1\xff\xfe binary"]))
        old.delete_records("t", i, i % 3)
    old.configure("t", rollway_mask_fields="password")
    old.rollway("cluster", "backup", "backup")
    with Relay(port, lose_two) as relay:
        new = Broker(f"advertised.listeners=PLAINTEXT://127.0.0.1:{relay.port}", port=port)
        said = new.rollway("cluster", "restore", "backup", "-y", "--threads", 1, status=7)
    assert "t: its masks withheld 8 of" in said, said
    assert next(writes) > 2
    for i in range(8):
        same((i % 3, old.read("t", i)[:-1]), (new.start_of("t", i), new.read("t", i)[:-1]))


@scenario("the threads share a quota, and wait for it")
def _():
    old, new = Broker("quota.window.num=2"), Broker("quota.window.num=2")
    old.create("t", 8)
    for i in range(8):
        old.write("t", ["x" * 300000], partition=i)
    for b, rate in (old, "consumer_byte_rate"), (new, "producer_byte_rate"):
        b.rollway("quota", "set", "client-id=rollway", rate + "=1000000")
    old.rollway("cluster", "backup", "backup", *MANY)
    new.rollway("cluster", "restore", "backup", "-y", *MANY)
    same(records(old), records(new))


main()
