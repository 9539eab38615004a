#!/usr/bin/env python3
"""What hostile and broken peers do, done to a broker: bad_clients.py ROLLWAY

Each test starts a broker of its own, throws something at it, and then wants three things: an
ordinary client is served, the memory did not grow without bound, and SIGTERM ends the broker with
status 0. ATTACK_SECONDS makes the race of topics longer.
"""

import concurrent.futures
import contextlib
import itertools
import os
import random
import select
import signal
import socket
import struct
import threading
import time

from kit import LATEST, PATIENCE, Broker, batch, errors, main, new_topic, parse, same, scenario
from kit import until
from kit.kwire import APIS, frame, uvarint
from kit.needs import sanitizers
from kit.own_time import own_seconds, thread_states
from kit.requests import fetch_request, produce_request

MIB, ALL = 1 << 20, 0x7fffffff
SANITIZED = bool(sanitizers(parse("program").program))
FOREVER_MS = 2 ** 31 - 1  # a long poll that outlasts every wait
SLOWER = 6 if SANITIZED else 1  # memory and time that instrumented code takes
HOG = "holds some without progress"  # logged when a peer is closed to free its memory


class Target(Broker):
    """Before it is stopped, it has to serve an ordinary client."""

    def __init__(self, *settings, **how):
        super().__init__("rollway.shards=3", "num.partitions=3", *settings, **how)

    def close(self):
        try:
            if self.state == "up":
                self.works()
        finally:
            super().close()

    def parked(self, n):
        until(lambda: self.metric("rollway_kafka_parked_requests ") >= n, f"{n} requests wait")

    def raw(self, seconds=PATIENCE):
        return self.client(seconds).s

    def works(self):
        software = {"client_software_name": "t", "client_software_version": "1"}
        with self.client() as c:
            same(0, c.ask("ApiVersions", 3, **software)["error_code"])
            same(1, len(c.view().brokers))

    def topic(self, name, partitions=3, **configs):
        """A new one, whose logs are open."""
        self.create(name, partitions, **configs)
        ends = [(i, LATEST) for i in range(partitions)]
        until(lambda: not errors(self.offset_rows(name, *ends)), "the topic opens")


def memory(mib):
    return "queued.max.request.bytes=%d" % (mib * MIB)


def produce_frame(topic, records, index=0, acks=1):
    return frame("Produce", 7, **produce_request(topic, {index: records}, acks=acks, ms=FOREVER_MS))


def store(c, records, index=0, topic="t"):
    same("NONE", c.produce(topic, index, records, acks=1, version=7)[0])


def fetch_frame(topic, offset=0, wait=0, min_bytes=1, max_bytes=ALL, partition_max=ALL, index=0):
    limits = {"max_wait_ms": wait, "min_bytes": min_bytes, "max_bytes": max_bytes}
    return frame("Fetch", 11, **fetch_request(topic, index, offset, partition_max, **limits))


def rows(topic, partitions):
    """For a Fetch."""
    asked = [{"partition": i, "partition_max_bytes": MIB} for i in partitions]
    return {"topic": topic, "partitions": asked}


def end_input(s):
    with contextlib.suppress(OSError):  # the broker may have closed first
        s.shutdown(socket.SHUT_WR)


def closed(s):
    """True when the broker ends the connection in time; what it sends before is thrown away."""
    s.settimeout(PATIENCE)
    try:
        while s.recv(MIB):
            pass
        return True
    except ConnectionError:
        return True
    except TimeoutError:
        return False


def flood(s, data, seconds):
    """Sends data again and again without reading, until the broker takes none for half a second."""
    s.settimeout(0.5)
    end, sent = time.time() + seconds, 0
    try:
        while time.time() < end:
            sent += s.send(data)
    except OSError:
        pass
    return sent


def bounded(before, now, mib):
    grown = (now - before) // MIB
    print("# resident memory grew by %d MiB" % grown)
    # Sanitizers keep freed memory and shadow bytes; what is without bound shows there too, later.
    limit = mib * SLOWER
    if grown > limit:
        raise AssertionError("memory grew by %d MiB, more than %d" % (grown, limit))


# How a frame of 100 MiB begins.
HUGE_FRAME = struct.pack(">i", 100 * MIB) + frame("Metadata", 9, topics=None)[4:14]


@contextlib.contextmanager
def peers(b, says):
    """As many connections, each of which says what it is given; closed in the end."""
    socks = []
    try:
        for what in says:
            s = b.raw()
            socks.append(s)
            s.send(what)
        yield socks
    finally:
        for s in socks:
            s.close()


@scenario("two thousand half frames that stall")
def _():
    b = Target()
    whole, before = frame("Metadata", 9, topics=None), b.resident_bytes()
    with peers(b, (whole[:1 + i % (len(whole) - 1)] for i in range(2000))):
        b.works()
        bounded(before, b.resident_bytes(), 100)


@scenario("frames of 100 MiB that are announced and dripped do not lock others out")
def _():
    b = Target(memory(64))
    b.topic("t")
    before = b.resident_bytes()
    with peers(b, [HUGE_FRAME] * 60) as socks:
        time.sleep(0.5)
        for s in socks:
            with contextlib.suppress(ConnectionError):
                s.send(b"\0" * 1000)
        for _ in range(5):
            b.works()
            with b.client() as c:
                store(c, batch([b"x" * 100000] * 10))
        bounded(before, b.resident_bytes(), 100)


@scenario("frames of 100 MiB that are sent for real stay within the memory of requests")
def _():
    b = Target(memory(64))
    before = b.resident_bytes()
    with peers(b, [HUGE_FRAME] * 12) as socks:
        threads = [threading.Thread(target=flood, args=(s, b"\0" * MIB, 2)) for s in socks]
        for t in threads:
            t.start()
        most = 0
        while any(t.is_alive() for t in threads):
            most = max(most, b.resident_bytes())
            time.sleep(0.05)
        # Three shards, each with its share and one largest request, whose chunk is a quarter
        # step of a power of two.
        bounded(before, most, 64 + 3 * 112 + 40)
    time.sleep(0.2)


@scenario("array counts that no frame can hold")
def _():
    b = Target()
    for name, api in sorted(APIS.items()):
        if name in ("Produce", "ApiVersions"):
            continue
        for version in (0, api.flexible):
            for count in (b"\x7f\xff\xff\xff", b"\xff\xff\xff\xfe", b"\xfe\xff\xff\xff\x07",
                          b"\xff\xff\xff\xff\x0f"):
                head = struct.pack(">hhih", api.key, version, 1,
                                   0) + (b"\0" if version >= api.flexible else b"")
                for pad in range(0, 12, 3):
                    body = head + b"\0" * pad + count * 3
                    s = b.raw()
                    s.sendall(struct.pack(">i", len(body)) + body)
                    end_input(s)
                    if not closed(s):
                        raise AssertionError("%s v%d: neither answered nor closed" % (name,
                                                                                      version))
                    s.close()


@scenario("metadata of 100000 topic names, pipelined and unread")
def _():
    b = Target(memory(64), "auto.create.topics.enable=false")
    names = [{"name": "n%d" % i} for i in range(100000)]
    request = frame("Metadata", 8, topics=names, allow_auto_topic_creation=False)
    with b.client() as c:
        c.correlation = 1
        c.s.sendall(request)
        same(100000, len(c.receive("Metadata", 8)["topics"]))
    before, socks = b.resident_bytes(), [b.raw() for _ in range(20)]
    threads = [threading.Thread(target=flood, args=(s, request, 3)) for s in socks]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    bounded(before, b.resident_bytes(), 400)
    for s in socks:
        s.close()
    time.sleep(0.5)


@scenario("floods of requests whose answers nobody reads")
def _():
    b = Target(memory(64))
    b.topic("t")
    with b.client() as c:
        for _ in range(50):
            store(c, batch([b"x" * 50000] * 10))
    kinds = [frame("Metadata", 9, topics=None) * 50,
             produce_frame("t", batch([b"y" * 1000] * 10)) * 10, fetch_frame("t") * 20,
             fetch_frame("t", wait=60000, offset=500, min_bytes=1 << 30) * 20]
    before, socks = b.resident_bytes(), [b.raw() for _ in range(200)]
    threads = [threading.Thread(target=flood, args=(s, kinds[i % 4], 2))
               for i, s in enumerate(socks)]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    bounded(before, b.resident_bytes(), 500)
    for s in socks:
        s.close()
    time.sleep(0.5)


def cool(directory):
    """Writes the logs back and gives their pages up: what is read next comes from the disk."""
    for where, _, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(FileNotFoundError), open(os.path.join(where, name), "rb") as f:
                os.fsync(f.fileno())
                os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


@scenario("two hundred consumers that ask for 50 MiB of cold data and stop reading")
def _():
    b = Target(memory(64), "log.segment.bytes=%d" % (64 * MIB), http=True)
    b.topic("t")
    data = batch([b"x" * 1000000])
    with b.client() as c:
        for i in range(180):
            store(c, data, i % 3)
    cool(b.dir)
    before, most = b.resident_bytes(), 0
    # The broker checks the CRCs of all that it hands out, which is slow in instrumented code.
    ask, socks = (8 if SANITIZED else 50) * MIB, []
    for i in range(200):
        s = b.raw()
        s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        s.sendall(fetch_frame("t", max_bytes=ask, partition_max=ask, index=i % 3) * 3)
        socks.append(s)
    for _ in range(100):
        most = max(most, b.resident_bytes())
        b.works()
        time.sleep(0.02)
    bounded(before, most, 48)
    assert HOG not in b.log(), "others had to wait for memory"
    # One that goes on gets everything, byte by byte what was stored.
    s = socks[0]
    need = struct.unpack(">i", s.recv(4, socket.MSG_WAITALL))[0]
    got = s.makefile("rb").read(need)
    same(need, len(got), "bytes")
    assert need > 0.9 * ask, need
    same(need // len(data), got.count(data[61:200]))
    for s in socks:
        s.close()


@scenario("batches that grow a thousandfold in another codec, from many connections")
def _():
    b = Target(memory(64))
    b.topic("t", compression_type="uncompressed", max_message_bytes=str(4 * MIB))
    b.topic("z", compression_type="gzip", max_message_bytes=4 * MIB)
    store(b, batch([bytes(2 * MIB)]), topic="z")
    small = b.fetch_batches("z")[1]
    assert len(small) < 10000
    one = produce_frame("t", small)
    before, most = b.resident_bytes(), 0
    socks = [b.raw() for _ in range(60)]
    threads = [threading.Thread(target=flood, args=(s, one * 20, 2)) for s in socks]
    for t in threads:
        t.start()
    while any(t.is_alive() for t in threads):
        most = max(most, b.resident_bytes())
        time.sleep(0.02)
    # The limit, and what the workers hold: a batch as it was, as it becomes, and the copy of it.
    bounded(before, most, 64 + 64 + 100)
    for s in socks:
        s.close()


@scenario("connections that die at every point")
def _():
    b = Target()
    b.topic("t")
    big = produce_frame("t", batch([os.urandom(100000)] * 20))
    rng = random.Random(1)
    for i in range(1500):
        s = b.raw()
        kind = i % 6
        if kind == 0:
            s.send(big[:rng.randrange(len(big))])
        elif kind == 1:
            s.sendall(produce_frame("t", batch([b"x"]), acks=-1, index=i % 3))
        elif kind == 2:
            s.sendall(fetch_frame("t", offset=i, wait=30000, index=i % 3))
        elif kind == 3:
            s.sendall(fetch_frame("t") * 3)
            s.recv(rng.randrange(1, 5000))
        elif kind == 4:
            s.sendall(fetch_frame("t", wait=30000, min_bytes=1 << 30,
                                  index=2) + produce_frame("t", batch([b"z"])))
        else:
            s.sendall(big)
            end_input(s)
        if i % 2:
            s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        s.close()


@scenario("a peer that sends FIN while its long poll waits is answered and let go")
def _():
    b = Target(http=True)
    b.topic("t")
    s = b.raw()
    s.sendall(fetch_frame("t", wait=FOREVER_MS))
    b.parked(1)
    s.shutdown(socket.SHUT_WR)
    assert s.recv(4), "closed by a time-out, without an answer"
    assert closed(s), "not closed"


@scenario("what was asked before FIN is answered")
def _():
    b = Target()
    b.topic("t")
    s = b.raw()
    s.sendall(frame("Metadata", 9, topics=None) + produce_frame("t", batch([b"x"]), acks=-1))
    s.shutdown(socket.SHUT_WR)
    data = b""
    while True:
        got = s.recv(65536)
        if not got:
            break
        data += got
    n = struct.unpack(">i", data[:4])[0]
    assert len(data) > n + 8, "one answer only"


@scenario("SIGTERM does not wait for long polls")
def _():
    b = Target(http=True)
    b.topic("t")
    socks = [b.raw() for _ in range(20)]
    for s in socks:
        s.sendall(fetch_frame("t", wait=FOREVER_MS))
    b.parked(len(socks))
    b.works()
    b.stop()
    assert "was not done in time" not in b.log(), b.log()[-500:]


@scenario("limits of fetch: INT_MAX, zero and negative")
def _():
    b = Target()
    b.topic("t", 1)
    c = b.client()
    for _ in range(20):
        store(c, batch([b"x" * 50000] * 10))
    odd = (-2147483648, -1, 0, 1, 2147483647)
    for max_bytes in odd:
        for partition_max in odd:
            for offset in (-2 ** 63, -1, 0, 2 ** 63 - 1):
                for index in (0, -1, -2147483648, 2147483647):
                    c.s.sendall(fetch_frame("t", offset, 0, -1, max_bytes, partition_max, index))
                    c.correlation = 1
                    got = c.receive("Fetch", 11)
                    same(index, got["responses"][0]["partitions"][0]["partition_index"])


def fetch_many(topic, partitions, wait=0, min_bytes=1, max_bytes=ALL, padding=0):
    """Version 12; padding lies in a tagged field that nobody knows, and is part of the frame."""
    fields = {"max_wait_ms": wait, "min_bytes": min_bytes, "max_bytes": max_bytes}
    data = frame("Fetch", 12, topics=[rows(topic, partitions)], **fields)[4:]
    if padding:
        data = data[:-1] + b"\1" + uvarint(99) + uvarint(padding) + bytes(padding)
    return struct.pack(">i", len(data)) + data


@scenario("long polls that fill the memory of requests are answered early, and others are served")
def _():
    b = Target(memory(96))
    b.topic("t", 1)
    peers = []
    for size in [20] * 3 + [5] * 12 + [1] * 30 + [0] * 150:
        s = b.raw(0.3)
        peers.append(s)
        try:
            s.sendall(fetch_many("t", [0], FOREVER_MS, MIB, padding=size * MIB))
        except OSError:
            pass  # not read any more: the memory is full
    for _ in range(9):  # every shard
        with b.client() as c:
            same(0, c.ask("ApiVersions", 0)["error_code"])
    for s in peers:
        s.close()


@scenario("what long polls hold besides their frames counts as memory of requests")
def _():
    b = Target(memory(48))
    b.topic("t", 1)
    before, peers = b.resident_bytes(), []
    # An unknown partition would end the wait. Without the limit these would hold 350 MiB.
    many = fetch_many("t", [0] * 40000, FOREVER_MS, ALL)
    for _ in range(40):
        s = b.raw(0.3)
        peers.append(s)
        try:
            s.sendall(many)
        except OSError:
            pass
    time.sleep(2)
    bounded(before, b.resident_bytes(), 240)
    for s in peers:
        s.close()


@scenario("long polls do not keep their frames")
def _():
    b = Target(memory(24), http=True)
    b.topic("t", 1)
    with contextlib.ExitStack() as ends:
        clients = [ends.enter_context(b.client()) for _ in range(60)]
        for n, c in enumerate(clients):
            c.s.sendall(fetch_many("t", [0], FOREVER_MS, 10, padding=MIB))
            c.correlation = 1
            # With more at once than there is room for, those that wait are answered early.
            if n % 10 == 9:
                b.parked(n + 1)
        held = "rollway_kafka_request_memory_bytes "  # it is measured once a second
        until(lambda: b.metric(held) <= MIB, lambda: "%d bytes" % b.metric(held), every=0.1)
        ends.enter_context(b.raw()).sendall(produce_frame("t", batch([b"x"])))
        for c in clients:
            topic = c.receive("Fetch", 12)["responses"][0]
            same("t", topic["topic"])
            assert topic["partitions"][0]["records"]


@scenario("long polls that come back as soon as they are answered do not keep others waiting for "
          "memory")
def _():
    b = Target(memory(48), http=True)
    b.topic("t", 1)
    before, stop = b.resident_bytes(), threading.Event()
    many = fetch_many("t", [0] * 40000, FOREVER_MS, ALL)

    answers = []

    def poll(s):
        with contextlib.suppress(OSError, struct.error):  # cut off at the end
            while not stop.is_set():
                s.sendall(many)
                left = struct.unpack(">i", s.recv(4, socket.MSG_WAITALL))[0]
                while left:
                    part = s.recv(min(left, MIB))
                    if not part:
                        return
                    left -= len(part)
                answers.append(s)

    def newcomer():
        with b.client() as c:
            c.ask("Metadata", 9, topics=None)
            store(c, batch([bytes(100)]))

    socks = [b.raw() for _ in range(60)]
    with concurrent.futures.ThreadPoolExecutor(len(socks)) as pool:
        polls = [pool.submit(poll, s) for s in socks]
        most, worst, charged, begin = 0, 0, 0, time.time()
        try:
            while time.time() < begin + 3 or len(answers) <= len(socks):
                assert time.time() < begin + 2 * PATIENCE, "long polls are not answered early"
                worst = max(worst, own_seconds(b.process.pid, newcomer))
                most = max(most, b.resident_bytes())
                charged = max(charged, b.metric("rollway_kafka_request_memory_bytes "))
                time.sleep(0.05)
        finally:
            stop.set()
            for s in socks:
                with contextlib.suppress(OSError):  # closed already, if its thread stalled
                    s.shutdown(socket.SHUT_RDWR)
        for p in polls:
            p.result()
    print("# %d answers; %d MiB counted" % (len(answers), charged // MIB))
    # Sanitizers make the polls ahead of a newcomer so costly that the processor's speed counts.
    per_poll = sum(used for _, used in thread_states(b.process.pid).values()) / len(answers)
    limit = max(12, 100 * per_poll) if SANITIZED else 4
    print("# newcomers waited %.2f s of the broker's own time; limit %.1f s" % (worst, limit))
    assert worst < limit, "a newcomer waited %.1f s" % worst
    # Each of three shards lets one request of 10 MiB, its frame and its answer through.
    assert charged < (48 + 3 * 16) * MIB, "%d MiB are counted" % (charged // MIB)
    bounded(before, most, 160)
    for s in socks:
        s.close()


@scenario("a partition named very often in long polls is read once with each batch, and has one "
          "row")
def _():
    b = Target(http=True)
    b.topic("t", 2)
    peers = [b.raw() for _ in range(10)]
    for s in peers:
        s.sendall(fetch_many("t", [0] * 40000, FOREVER_MS, ALL, ALL))
    b.parked(len(peers))
    with b.client() as c:
        for _ in range(20):
            store(c, batch([b"x"]))
        reads = b.metric("rollway_kafka_fetch_reads_total ")
        assert 0 < reads <= len(peers) * (20 + 2), "%d reads for 20 batches" % reads
        topics = [rows("t", (1, 0, 1)), rows("t", (0, 1))]
        got = c.ask("Fetch", 11, max_bytes=MIB, topics=topics)
        same([[1, 0], []],
             [[p["partition_index"] for p in t["partitions"]] for t in got["responses"]])
    for s in peers:
        s.close()


@scenario("a long poll that waits for many bytes reads what changed, and adds up over all shards")
def _():
    b = Target(http=True)
    waiting = b.client()
    c = b.client()
    b.topic("t", 60)
    limits = {"max_wait_ms": FOREVER_MS, "min_bytes": 100000, "max_bytes": MIB}
    waiting.send("Fetch", 11, **limits, topics=[rows("t", range(60))])
    b.parked(3)
    before = b.metric("rollway_kafka_fetch_reads_total ")

    for i in list(range(60)) + [0] * 100:
        store(c, batch([bytes(10)]), i)
    reads = b.metric("rollway_kafka_fetch_reads_total ") - before
    assert 0 < reads <= 160, "%d reads for 160 batches" % reads
    same([], select.select([waiting.s], [], [], 0)[0], "answered with too little")
    for i in range(4):
        store(c, batch([bytes(25000)]), i * 7)
    got = waiting.receive("Fetch", 11)
    found = sum(len(p["records"]) for p in got["responses"][0]["partitions"])
    assert found >= 100000, found
    same(60, sum(bool(p["records"]) for p in got["responses"][0]["partitions"]))


@scenario("a fetch with a limit gives the partition that was named first, whichever shard has it")
def _():
    b = Target()
    b.topic("t", 6)
    c = b.client()
    for i in range(6):
        for _ in range(2):
            store(c, batch([bytes(100000)]), i)
    for first in range(6):
        for second in set(range(6)) - {first}:
            topics = [rows("t", (first, second))]
            (got,) = c.ask("Fetch", 11, max_bytes=100200, topics=topics)["responses"]
            assert got["partitions"][0]["records"], f"nothing of {first}, before {second}"


@scenario("produce without a timeout is not answered before it could be stored")
def _():
    b = Target()
    b.topic("t", 1)
    for acks, ms in itertools.product((1, -1), (0, -1)):
        same("NONE", b.produce("t", 0, batch(), acks=acks, ms=ms, version=7)[0])


@scenario("out of descriptors: what is open is served, and what waits comes in later")
def _():
    b = Target(files=128)
    b.topic("t", 1)
    inside = b.client()
    socks = [b.raw() for _ in range(200)]
    time.sleep(0.5)
    inside.ask("Metadata", 9, topics=None)
    before = b.processor_seconds()
    time.sleep(1)
    assert b.processor_seconds() - before < 0.5, "it spins"
    inside.create("u", 9)
    for s in socks:
        s.close()
    assert "open files" in b.log(), "nothing in the log: " + b.log()[-500:]
    assert "offline" not in b.log(), b.log()[-500:]
    same([("NONE", 0)] * 9, inside.produce_all("u", dict.fromkeys(range(9), batch())))


@scenario("TLS and HTTP on the plain port")
def _():
    b = Target()
    hello = bytes.fromhex("16030100c8010000c4030357c0") + os.urandom(190)
    for what in (hello, b"GET / HTTP/1.1\r\nHost: x\r\n\r\n", b"\0\0\0\0",
                 b"\0\0\0\1\0", b"\xff" * 100, b"SSH-2.0-x\r\n"):
        s = b.raw()
        s.send(what)
        assert closed(s), "still open after %r" % what[:20]
        s.close()
    log = b.log()
    assert "TLS" in log, log[-500:]


@scenario("topics that come and go under producers and consumers")
def _():
    seconds = float(os.environ.get("ATTACK_SECONDS", "4"))
    b = Target()
    end = time.time() + seconds
    failures = []

    def work(seed):
        rng = random.Random(seed)
        try:
            c = b.client()
            while time.time() < end:
                name = "r%d" % rng.randrange(4)
                kind = rng.randrange(8)
                c.correlation = 1
                if kind == 0:
                    fields = new_topic(name, (), rng.randrange(1, 6), 1)
                    c.ask("CreateTopics", 5, **{**fields, "timeout_ms": 1000})
                elif kind == 1:
                    c.ask("DeleteTopics", 3, timeout_ms=1000, topic_names=[name])
                elif kind < 5:
                    c.s.sendall(produce_frame(name, batch([b"v" * rng.randrange(2000)] * 5),
                                              rng.randrange(3), rng.choice((1, -1))))
                    c.receive("Produce", 7)
                else:
                    c.s.sendall(fetch_frame(name, 0, rng.choice((0, 50)), index=rng.randrange(3)))
                    if rng.randrange(20) == 0:
                        c.s.close()
                        c = b.client()
                    else:
                        c.receive("Fetch", 11)
        except Exception as e:  # told below
            failures.append(e)

    threads = [threading.Thread(target=work, args=(i,)) for i in range(12)]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    if failures:
        raise failures[0]


@scenario("signals in the middle of work: SIGHUP changes nothing, SIGTERM finishes, the second "
          "ends at once")
def _():
    for second in (False, True):
        # The second SIGTERM ends the broker at once, without waiting for its threads: no leak.
        tsan = {"TSAN_OPTIONS": os.environ.get("TSAN_OPTIONS", "") + ":report_thread_leaks=0"}
        with Target(env=tsan if second else None) as b:
            b.topic("t")
            stop = threading.Event()

            def work():
                try:
                    c = b.client()
                    while not stop.is_set():
                        c.correlation = 1
                        c.s.sendall(produce_frame("t", batch([b"v" * 1000] * 10)))
                        c.receive("Produce", 7)
                except OSError:
                    pass  # the broker has gone

            threads = [threading.Thread(target=work) for _ in range(4)]
            for t in threads:
                t.start()
            time.sleep(0.3)
            for _ in range(20):
                b.process.send_signal(signal.SIGHUP)
            b.works()
            b.process.send_signal(signal.SIGTERM)
            if second:
                b.process.send_signal(signal.SIGTERM)
            code = b.ends()
            stop.set()
            assert code in ((0, 130) if second else (0,)), "status %d: %s" % (code, b.log()[-800:])
            for t in threads:
                t.join()


# ---- HTTP ----

def http(b, data):
    with socket.create_connection(("127.0.0.1", b.http), PATIENCE) as s:
        with contextlib.suppress(ConnectionError):  # refused before all of it was sent
            s.sendall(data)
        out = b""
        try:
            while True:
                got = s.recv(65536)
                if not got:
                    break
                out += got
        except ConnectionError:
            pass
        return out


@scenario("HTTP: requests that are ambiguous, too large or not meant for us")
def _():
    b = Target(http=True)
    host, close = b"Host: localhost\r\n", b"Connection: close\r\n"
    line, chunks = b"GET /livez HTTP/1.1\r\n", b"\r\n\r\n0\r\n\r\n"
    for wanted, request in (
        (b"400", line + host + b"Content-Length: 5\r\nTransfer-Encoding: chunked" + chunks),
        (b"400", line + host + b"Content-Length: 5\r\nContent-Length: 6\r\n\r\nhello"),
        (b"400", line + host + b"Content-Length: +5\r\n\r\nhello"),
        (b"400", line + host + b"Transfer-Encoding: xchunked" + chunks),
        (b"400", line + host + b"Transfer-Encoding : chunked" + chunks),
        (b"400", line + host + host + b"\r\n"),
        (b"400", line + b"\r\n"),
        (b"403", line + b"Host: evil.example\r\n" + close + b"\r\n"),
        (b"403", line + b"Host: localhost.evil.example\r\n" + close + b"\r\n"),
        (b"400", line + b"Host: \r\n\r\n"),
        (b"403", line + b"Host: 127.0.0.1:1@evil\r\n" + close + b"\r\n"),
        (b"414", b"GET /" + b"a" * 2000 + b" HTTP/1.1\r\n" + host + b"\r\n"),
        (b"431", line + host + b"X: " + b"a" * 20000 + b"\r\n\r\n"),
        (b"431", line + host + b"A: b\r\n" * 20000 + b"\r\n"),
        (b"413", line + host + b"Content-Length: 100000\r\n\r\n" + b"a" * 100000),
        (b"405", b"POST /metrics HTTP/1.1\r\n" + host + close + b"Content-Length: 0\r\n\r\n"),
        (b"400", b"\x16\x03\x01\x00\xc8\x01\x00\x00"),
        (b"400", b"GET /livez\r\n\r\n"),
        (b"404", b"GET /../../etc/passwd HTTP/1.1\r\n" + host + close + b"\r\n"),
    ):
        got = http(b, request)
        assert got.split(b" ", 2)[1:2] == [wanted], "%r: %r" % (request[:90], got[:80])
        assert got.count(b"HTTP/1.1 ") == 1, "two answers to %r" % request[:90]


@scenario("HTTP: pipelined requests are answered in order")
def _():
    b = Target(http=True)
    one = b"GET /%s HTTP/1.1\r\nHost: localhost\r\n%s\r\n"
    data = (one % (b"livez", b"") + one % (b"metrics", b"") + one % (b"nothing", b"")) * 30 \
        + one % (b"livez", b"Connection: close\r\n")
    got = http(b, data)
    same(91, got.count(b"HTTP/1.1 "))
    same([b"200", b"200", b"404"] * 30 + [b"200"],
         [p.split(b" ", 1)[0] for p in got.split(b"HTTP/1.1 ")[1:]])


@scenario("HTTP: slow peers do not keep probes out")
def _():
    b = Target(http=True)
    socks = []
    for i in range(400):
        s = socket.create_connection(("127.0.0.1", b.http), PATIENCE)
        if i % 2:
            s.send(b"GET /livez HT")
        socks.append(s)
        if i % 50 == 49:
            time.sleep(0.1)
    got = http(b, b"GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
    assert b" 200 " in got, "the probe got %r" % got[:60]
    for s in socks:
        s.close()


main()
