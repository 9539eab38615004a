#!/usr/bin/env python3
"""What security costs: TLS beside a bare loop of OpenSSL and beside Apache Kafka (KAFKA_HOME),
ACLs, and the start of a node that has neither.

  bench/security.py --bin BUILD_DIR [--rounds 5] [--seconds 2] [--only tls|idle|acls] [--json FILE]
"""
import argparse
import functools
import itertools
import json
import os
import re
import socket
import statistics
import struct
import subprocess
import sys
import time
import types
from pathlib import Path
from typing import Any, Iterator

from broker import LEAVE_TO_OS, Bench, Server, cpu_seconds, free_port, run

from certificates import Certificate
from kwire import Client, batch
from logins import connect

Rows = list[dict[str, Any]]
BATCHES, OUTSTANDING = 60, 3


def frame(name: str, version: int, **fields: Any) -> bytes:
    sent: list[bytes] = []
    client = Client.__new__(Client)
    client.correlation, client.s = 0, types.SimpleNamespace(sendall=sent.append)
    client.send(name, version, **fields)
    return sent[0]


@functools.cache
def megabyte() -> bytes:
    return bytes(batch([os.urandom(10000) for _ in range(99)]))


def produce_frames(topic: str) -> list[bytes]:
    data = [{"name": topic, "partition_data": [{"index": 0, "records": megabyte()}]}]
    return [frame("Produce", 8, acks=1, timeout_ms=60000, topic_data=data)]


def fetch_frames(topic: str) -> list[bytes]:
    def at(offset: int) -> bytes:
        rows = [{"partition": 0, "fetch_offset": offset, "partition_max_bytes": len(megabyte())}]
        topics = [{"topic": topic, "partitions": rows}]
        return frame("Fetch", 11, max_wait_ms=0, max_bytes=1 << 30, topics=topics)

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


def start_subjects(b: Bench, pem: str) -> Iterator[Any]:
    for name in ["rollway"] + ["kafka"] * bool(os.environ.get("KAFKA_HOME")):
        port, tls_port, controller = free_port(), free_port(), free_port()
        file = Path(b.dir, name + ".properties")
        file.write_text(
            f"process.roles=broker,controller\nnode.id=1\nlog.dirs={b.dir}/{name}\n"
            f"listeners=PLAINTEXT://127.0.0.1:{port},SSL://127.0.0.1:{tls_port},"
            f"C://127.0.0.1:{controller}\ncontroller.listener.names=C\n"
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,C:PLAINTEXT\n"
            f"controller.quorum.voters=1@127.0.0.1:{controller}\nrollway.http.listen=off\n"
            f"ssl.keystore.type=PEM\nssl.keystore.location={pem}\n"
            "ssl.cipher.suites=TLS_AES_128_GCM_SHA256\nlog.retention.check.interval.ms=1000\n"
            "log.initial.task.delay.ms=0\nlog.segment.delete.delay.ms=0\n"
        )
        command = [os.path.join(b.args.bin, "rollway"), "server", str(file)]
        if name == "kafka":
            java = ["java", "-Xmx1g", "-Xms1g", "-cp", os.environ["KAFKA_HOME"] + "/libs/*"]
            words = ["kafka.tools.StorageTool", "format", "-t", "cm9sbHdheS1jbHVzdGVyMQ", "-c"]
            subprocess.run([*java, *words, str(file)], check=True, stdout=b.log, stderr=b.log)
            command = [*java, "kafka.Kafka", str(file)]
        server = b.keep(Server(name, command, tls_port, b.log))
        yield types.SimpleNamespace(name=name, process=server.process, port=port, tls_port=tls_port)


def tell(rows: Rows, row: dict[str, Any]) -> None:
    rows.append(row)
    print(json.dumps(row), flush=True)


def run_tls(b: Bench, rows: Rows) -> None:
    root = Certificate(b.dir, "root")
    pem = root.issue("node").pem
    subjects = list(start_subjects(b, pem))
    for case, frames_of in (("fetch", fetch_frames), ("produce", produce_frames)):
        port = free_port()
        words = [b.tool("bench_tls_limit"), str(port), pem, b.dir + "/limit.dat", case]
        words += [str(len(megabyte()))] * (case == "fetch")
        limit = b.keep(Server("limit", words, port, b.log))
        limit.tls_port = port
        frames = {"limit": frames_of("t")}
        for s in subjects:
            topic = b.topic(
                s, 1, flush_messages=LEAVE_TO_OS, retention_bytes=256 << 20, segment_bytes=128 << 20
            )
            load(root, s, produce_frames(topic), 600, BATCHES)
            frames[s.name] = frames_of(topic)
        # The first two rounds warm caches, and Java compiles.
        everybody = [limit, *subjects]
        rounds = [
            {s.name: load(root, s, frames[s.name], b.args.seconds, 10**9) for s in everybody}
            for _ in range(b.args.rounds + 2)
        ][2:]
        for other, goal in [("limit", 1.2)] + [(s.name, 0.5) for s in subjects[1:]]:
            ratios = sorted(r["rollway"] / r[other] for r in rounds)
            row = {"case": f"{case} 1 MB over TLS, processor time", "beside": other, "goal": goal}
            row["s_per_gb"] = [
                round(statistics.median(r[who] for r in rounds), 2) for who in ("rollway", other)
            ]
            row["ratio"] = round(statistics.median(ratios), 2)
            tell(rows, {**row, "range": [round(ratios[0], 2), round(ratios[-1], 2)]})
        b.stop(limit)


def start_once(b: Bench, settings: list[str], preload: str) -> tuple[float, int]:
    """Milliseconds until it takes a connection, and KiB resident."""
    port = free_port()
    words = [os.path.join(b.args.bin, "rollway"), "server", "--data", b.dir + "/idle"]
    for setting in ["rollway.http.listen=127.0.0.1:0", *settings]:
        words += ["--set", setting.replace("PORT", str(port))]
    began = time.monotonic()
    env = {**os.environ, "LD_PRELOAD": preload}
    with subprocess.Popen(words, stdout=b.log, stderr=b.log, env=env) as process:
        try:
            while True:
                assert process.poll() is None, "the node does not start"
                with socket.socket() as s:
                    if s.connect_ex(("127.0.0.1", port)) == 0:
                        break
                time.sleep(0.0002)
            ms = (time.monotonic() - began) * 1000
            time.sleep(0.1)
            status = Path(f"/proc/{process.pid}/status").read_text()
            return ms, int(re.findall(r"VmRSS:\s*(\d+)", status)[0])
        finally:
            process.terminate()


def run_idle(b: Bench, rows: Rows) -> None:
    pem = Certificate(b.dir, "idle").pem
    plain = ["listeners=PLAINTEXT://127.0.0.1:PORT"]
    cases = {
        "no security": (plain, ""),
        "no security, if OpenSSL were linked": (plain, "libssl.so.3"),
        "TLS": (["listeners=SSL://127.0.0.1:PORT", "ssl.keystore.location=" + pem], ""),
    }
    rounds = [[start_once(b, *how) for how in cases.values()] for _ in range(3 * b.args.rounds)]
    for i, case in enumerate(cases):
        ms, kib = (statistics.median(r[i][k] for r in rounds) for k in (0, 1))
        row = {"case": "idle, " + case, "start_ms": round(ms, 1), "mb": round(kib * 1024 / 1e6, 1)}
        tell(rows, {**row, "goal_mb": 10} if i == 0 else row)


def run_acls(b: Bench, rows: Rows) -> None:
    program = [sys.executable, str(Path(__file__).with_name("acls.py")), "--bin", b.args.bin]
    program += ["--rounds", str(4 * b.args.rounds + 1)]
    for line in subprocess.check_output(program).splitlines():
        tell(rows, json.loads(line))


def run_all(b: Bench, rows: Rows) -> None:
    args: argparse.Namespace = b.args
    for name, part in (("idle", run_idle), ("acls", run_acls), ("tls", run_tls)):
        if args.only in (None, "", name):
            part(b, rows)


if __name__ == "__main__":
    run(2, run_all)
