#!/usr/bin/env python3
"""What security costs: TLS beside a bare loop of OpenSSL and beside Apache Kafka (KAFKA_HOME),
ACLs, and the start of a node that has neither.

  bench/security.py --bin BUILD_DIR [--rounds 5] [--seconds 2] [--only tls|idle|acls] [--json FILE]
"""

import functools
import itertools
import json
import os
import statistics
import struct
import subprocess
import sys
import time
from typing import Any, Iterator

import acls
from broker import make_topic, read_options, start_kafka
from common import LEAVE_TO_OS, keep, tool, warm_up_kafka
from kit import Broker, adopt, batch, free_port, here, options, until
from kit.certificates import Certificate
from kit.daemon import Daemon, listens
from kit.kwire import frame
from kit.logins import connect
from kit.requests import fetch_request, produce_request
from kit.usage import cpu_seconds, memory_kib

BATCHES, OUTSTANDING = 60, 3


@functools.cache
def megabyte() -> bytes:
    return bytes(batch([os.urandom(10000) for _ in range(99)]))


def produce_frames(topic: str) -> list[bytes]:
    return [frame("Produce", 8, **produce_request(topic, {0: megabyte()}, acks=1, ms=60000))]


def fetch_frames(topic: str) -> list[bytes]:
    def at(offset: int) -> bytes:
        fields = fetch_request(topic, 0, offset, len(megabyte()), min_bytes=0)
        return frame("Fetch", 11, **{**fields, "max_bytes": 1 << 30})

    return [at(99 * i) for i in range(BATCHES)]


def load(root: Certificate, server: Any, frames: list[bytes], seconds: float, most: int) -> float:
    """The server's processor seconds for a GB, either way."""
    room = memoryview(bytearray(4 << 20))
    with connect(server.tls_port, root.context()) as c:

        def receive() -> int:
            size, at = struct.unpack(">i", c.exactly(4))[0], 0
            while at < size:
                at += c.s.recv_into(room[at:size]) or sys.exit("the server has closed")
            return int(size)

        before, end = cpu_seconds(server.process.pid), time.monotonic() + seconds
        moved = sent = 0
        for sent, one in enumerate(itertools.islice(itertools.cycle(frames), most), 1):
            c.s.sendall(one)
            moved += len(one) + (receive() if sent > OUTSTANDING else 0)
            if time.monotonic() > end:
                break
        moved += sum(receive() for _ in range(min(sent, OUTSTANDING)))
        assert moved >= sent * len(megabyte()), f"{server.name} has answered with errors"
        return float(cpu_seconds(server.process.pid) - before) / moved * 1e9


def start_subjects(pem: str) -> Iterator[Any]:
    for name in ["rollway"] + ["kafka"] * bool(os.environ.get("KAFKA_HOME")):
        port, tls_port, controller = free_port(), free_port(), free_port()
        listeners = f"PLAINTEXT://127.0.0.1:{port},SSL://127.0.0.1:{tls_port}"
        settings = (
            f"process.roles=broker,controller node.id=1 advertised.listeners={listeners} "
            f"listeners={listeners},C://127.0.0.1:{controller} controller.listener.names=C "
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,C:PLAINTEXT "
            f"controller.quorum.voters=1@127.0.0.1:{controller} ssl.keystore.type=PEM "
            "ssl.cipher.suites=TLS_AES_128_GCM_SHA256 log.retention.check.interval.ms=1000 "
            "log.initial.task.delay.ms=0"
        ).split() + ["ssl.keystore.location=" + pem]
        server: Any = (start_kafka(*settings, port=port) if name == "kafka" else
                       Broker(*settings, command="server", port=port))
        server.name, server.tls_port = name, tls_port
        yield server


def tell(row: dict[str, Any]) -> None:
    keep(row)
    print(json.dumps(row), flush=True)


def filled_topic(root: Certificate, server: Any) -> str:
    topic: str = make_topic(server, 1, flush_messages=LEAVE_TO_OS, retention_bytes=256 << 20,
                            segment_bytes=128 << 20, file_delete_delay_ms=0)
    load(root, server, produce_frames(topic), 600, BATCHES)
    return topic


def run_tls() -> None:
    root = Certificate(here(), "root")
    pem = root.issue("node").pem
    subjects = list(start_subjects(pem))
    for kafka in subjects[1:]:
        both = fetch_frames(filled_topic(root, kafka)), produce_frames(filled_topic(root, kafka))
        warm_up_kafka(*(functools.partial(load, root, kafka, one, 1, 10**9) for one in both))
    for case, frames_of in (("fetch", fetch_frames), ("produce", produce_frames)):
        words = [pem, here("limit.dat"), case] + [len(megabyte())] * (case == "fetch")
        limit: Any = Daemon("limit", tool("bench_tls_limit"), "{port}", *words)
        limit.tls_port = limit.port
        frames = {"limit": frames_of("t")}
        for s in subjects:
            frames[s.name] = frames_of(filled_topic(root, s))
        # The first two rounds warm caches.
        everybody = [limit, *subjects]
        rounds = [
            {s.name: load(root, s, frames[s.name], options.seconds, 10**9) for s in everybody}
            for _ in range(options.rounds + 2)
        ][2:]
        for other, goal in [("limit", 1.2)] + [(s.name, 0.5) for s in subjects[1:]]:
            ratios = sorted(r["rollway"] / r[other] for r in rounds)
            row = {"case": f"{case} 1 MB over TLS, processor time", "beside": other, "goal": goal}
            row["s_per_gb"] = [
                round(statistics.median(r[who] for r in rounds), 2) for who in ("rollway", other)
            ]
            row["ratio"] = round(statistics.median(ratios), 2)
            tell({**row, "range": [round(ratios[0], 2), round(ratios[-1], 2)]})
        limit.stop()


def start_once(settings: list[str], preload: str) -> tuple[float, int]:
    """Milliseconds until it takes a connection, and KiB resident. It is started directly, since
    the kit's wrapper would add to the time."""
    port = free_port()
    settings = ["rollway.http.listen=127.0.0.1:0", *settings]
    settings = [s.replace("PORT", str(port)) for s in settings]
    words = Broker(*settings, command="server", data=here("idle"), start=False).command()
    env, began = {**os.environ, "LD_PRELOAD": preload}, time.monotonic()
    process = adopt(subprocess.Popen(words, stderr=subprocess.DEVNULL, env=env))
    until(lambda: listens(port), "the node does not start", every=0.0002)
    ms = (time.monotonic() - began) * 1000
    time.sleep(0.1)
    kib = memory_kib(process.pid)
    process.terminate()
    process.wait()
    return ms, kib


def run_idle() -> None:
    pem = Certificate(here(), "idle").pem
    plain = ["listeners=PLAINTEXT://127.0.0.1:PORT"]
    cases = {
        "no security": (plain, ""),
        "no security, if OpenSSL were linked": (plain, "libssl.so.3"),
        "TLS": (["listeners=SSL://127.0.0.1:PORT", "ssl.keystore.location=" + pem], ""),
    }
    rounds = [[start_once(*how) for how in cases.values()] for _ in range(3 * options.rounds)]
    for i, case in enumerate(cases):
        ms, kib = (statistics.median(r[i][k] for r in rounds) for k in (0, 1))
        row = {"case": "idle, " + case, "start_ms": round(ms, 1), "mb": round(kib * 1024 / 1e6, 1)}
        tell({**row, "goal_mb": 10} if i == 0 else row)


def run_acls() -> None:
    for row in acls.rows(4 * options.rounds + 1, 0.5):
        tell(row)


read_options(2)
for name, part in (("idle", run_idle), ("acls", run_acls), ("tls", run_tls)):
    if options.only in (None, "", name):
        part()
